/* SPDX-License-Identifier: Apache-2.0 */
/* The work that has claimed a project, or waits to. */
import { html } from './lib.js';
import { call, get } from './api.js';
import { OPERATIONS } from './operations.js';
import { Act, Ask, Since, openDialog, refresh, usePoll } from './parts.js';

const POLL_MS = 5000;
const SHOWN_MAX = 20;

/** @typedef {Record<'title' | 'kind' | 'state' | 'since', string> & Partial<Record<'project' | 'user' | 'waitsFor' | 'operation' | 'projectOperation', string>>} Claim */

/** @param {Claim} c @param {string} job */
const askToCancel = (c, job) =>
	openDialog(Ask, {
		title: `Cancel ${c.title}`,
		text: c.operation
			? 'The operation stops, unless its copy is already complete.'
			: 'The operation clears up, and ends.',
		yes: 'Stop it',
		danger: true,
		run: () =>
			call('DELETE', `${c.operation ? '/dcos/v1/volumes/operations' : OPERATIONS}/${job}`).then(
				refresh,
			),
	});

/** @param {Claim} c */
function workItem(c) {
	const state =
		c.state === 'interrupted'
			? 'Interrupted when the controlling server changed; start it again'
			: c.state === 'waiting'
				? `Waits for ${c.waitsFor ?? 'its turn'}`
				: 'Runs';
	const job = c.operation ?? c.projectOperation;
	return html`<li><span class="dot ${c.state === 'running' ? 'busy' : 'wait'}"></span>
		<div><b>${c.project?.slice(1) ?? 'Cluster'}: ${c.title}</b>${c.user && ` by ${c.user}`}
			<div>${state} <span class="quiet"><${Since} at=${Date.parse(c.since)} /></span></div></div>
		<span class="remedies">${job && html`<${Act} label="Cancel ${c.title}" run=${() => askToCancel(c, job)}>Cancel…<//>`}</span></li>`;
}

/** The operations that run, wait or were interrupted. @param {{ project?: string }} props */
export function Work({ project }) {
	/** @type {Claim[]} */
	const all = usePoll(() => get('/dcos/v1/problems'), POLL_MS).value?.work ?? [];
	const list = all
		.filter((c) => !project || c.project === project)
		.filter((c) => c.kind !== 'deploys' || c.state !== 'running'); // its project shows that
	if (list.length === 0) return null;
	return html`<section><h2>Operations <span class="quiet">${list.length}</span></h2>
		<ul class="card problems">${list.slice(0, SHOWN_MAX).map(workItem)}</ul></section>`;
}
