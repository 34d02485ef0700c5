/* SPDX-License-Identifier: Apache-2.0 */
/* What the running containers of each service use, and the requests of its visitors. */
import { html, useState, amount, bytes, count } from '../lib.js';
import { rows } from '../live.js';
import { Section, Empty } from '../parts.js';
import { Graph, SpanSwitch, memoryLimit, ofAgent, useHistory } from '../graph.js';
import Traffic from '../views/traffic.js';

/** @typedef {{ step: number, memory: number, samples: number[][] }} History */

const MEASURED_MAX = 10; /* containers of a service; each is one request */

/** Adds up a column. Containers are sampled at different moments, so each counts with its last value. @type {(all: History[], column: number) => number[][]} */
function sumOf(all, column) {
	const last = all.map(() => 0);
	return all
		.flatMap((h, i) => h.samples.map((sample) => [sample[0], i, sample[column] ?? 0]))
		.sort((a, b) => a[0] - b[0])
		.map(([time, i, value]) => {
			last[i] = value;
			return [time, last.reduce((a, b) => a + b)];
		});
}

/** @param {{ of: import('./model.js').Service, span: string }} props */
function OfService({ of, span }) {
	const running = [...rows.tasks.values()].filter((t) => t.app === of.id && t.sandbox && !t.ended);
	const asked = running.slice(0, MEASURED_MAX);
	const load = () =>
		Promise.all(
			asked.map((t) =>
				ofAgent(t.agent, 'containers/' + encodeURIComponent(t.sandbox.split('/')[4]), span).catch(
					() => [],
				),
			),
		);
	/** @type {History[]} */
	const all = useHistory(load, span + asked.map((t) => t.id))?.flat() ?? [];
	const limit = all.reduce((sum, h) => sum + memoryLimit(h.memory), 0);
	const some = all.length > 0 && all.length < running.length ? `${all.length} of ` : '';
	return html`<${Section} title=${of.service} note=${some + count(running.length, 'container')}><div class="graphs">
			<${Graph} title="CPUs" points=${sumOf(all, 1)} step=${all[0]?.step} text=${amount} />
			<${Graph} title="Memory" points=${sumOf(all, 2)} step=${all[0]?.step} limit=${limit} text=${bytes} /></div><//>
		${of.sites?.[0] && html`<${Traffic} id=${of.id} />`}`;
}

/** @param {import('./model.js').TabProps} props */
export default function Usage({ members }) {
	const [span, set] = useState('1h');
	const running = members.filter((s) => s.tasksRunning > 0);
	if (running.length === 0)
		return html`<${Empty} icon="metrics" title="Nothing is running">The use of CPUs and memory appears here.<//>`;
	return html`<div class="between"><span class="quiet">A graph begins when its containers have started.</span><${SpanSwitch} span=${span} set=${set} /></div>
		${running.map((s) => html`<${OfService} key=${s.id} of=${s} span=${span} />`)}`;
}
