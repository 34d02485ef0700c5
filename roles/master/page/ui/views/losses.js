/* SPDX-License-Identifier: Apache-2.0 */
/* What the loss of each server would stop or lose, as `dcos status --if-lost` shows it. */
import { html } from '../lib.js';
import { get } from '../api.js';
import { Loaded, Tell, Words, useLoad } from '../parts.js';
import { placeName } from '../live.js';
import { shownName } from '../names.js';
import { isOriginal, listVolumes } from '../volumes.js';
import { fateOf } from './protection.js';

/** @typedef {{ node: string, object: string, effect: string, message: string, breaksPromise: boolean }} Outcome */

/** By the effects of roles/master/problems/next_loss.h. All others are bad. @type {Record<string, string>} */
const COLOURS = {
	majority: 'good',
	continues: 'good',
	standby: 'good',
	restarts: 'wait',
	copy: 'wait',
};

/** @param {Outcome} outcome */
const line = ({ object, effect, message, breaksPromise }) => html`<li>
	<span class="state"><span class="dot ${COLOURS[effect] ?? 'bad'}"></span><b>${object.startsWith('/') ? shownName(object) : object}</b></span>
	<div>${breaksPromise && html`<b>Warning: </b>`}<${Words} text=${message} /></div></li>`;

/** @param {{ outcomes: Outcome[] }} answer */
const byServer = ({ outcomes }) =>
	[...Map.groupBy(outcomes, (o) => o.node)].map(
		([node, own]) =>
			html`<h3>If ${placeName(node)} is lost</h3><ul class="plan">${own.map(line)}</ul>`,
	);

/** The cluster foresees only the next loss. A silent server's data is at risk already. */
async function loadOutcomes() {
	/** @type {[{ outcomes: Outcome[] }, import('../volumes.js').Volume[]]} */
	const [{ outcomes }, volumes] = await Promise.all([get('/dcos/v1/if-lost'), listVolumes()]);
	const stranded = volumes
		.filter((v) => v.state === 'UNREACHABLE' && isOriginal(v))
		.map((v) => ({ node: v.node, object: v.name, message: `Its server is silent. ${fateOf(v)}` }));
	return { outcomes: [...stranded, ...outcomes] };
}

/** @param {{ close: () => void }} props */
export function Losses({ close }) {
	const answer = useLoad(loadOutcomes);
	return html`<${Tell} title="If a server is lost" close=${close}><${Loaded} from=${answer}>${byServer}<//><//>`;
}
