/* SPDX-License-Identifier: Apache-2.0 */
/* A service's requests, errors and latency at the edges. Nothing shows until it has had a visitor. */
import { html, amount } from '../lib.js';
import { get } from '../api.js';
import { Graph, useHistory } from '../graph.js';

/** @typedef {{ time: number, requests: number, errors: number, meanMilliseconds: number }} Minute */

/** @param {number} n */
const milliseconds = (n) => amount(n) + ' ms';

/** @param {{ id: string }} props */
export default function Traffic({ id }) {
	/** @type {Minute[] | null} */
	const all = useHistory(() => get('/dcos/v1/traffic' + encodeURI(id)), id);
	if (!all?.length) return null;
	/* The current minute is incomplete, and would look like a drop. */
	const minutes = all.length > 1 ? all.slice(0, -1) : all;
	const requests = minutes.map((m) => [m.time, m.requests]);
	const errors = minutes.map((m) => [m.time, m.errors]);
	const waits = minutes.filter((m) => m.requests > 0).map((m) => [m.time, m.meanMilliseconds]);
	return html`
		<section><h2>Traffic</h2><div class="graphs">
			<${Graph} title="Requests a minute" points=${requests} step=${60} text=${amount} />
			<${Graph} title="Errors (5xx) a minute" points=${errors} step=${60} text=${amount} />
			<${Graph} title="Mean latency" points=${waits} step=${60} text=${milliseconds} />
		</div></section>`;
}
