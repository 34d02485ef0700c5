/* SPDX-License-Identifier: Apache-2.0 */
/* The ways to begin a project. */
import { html } from '../lib.js';
import { Icon } from '../parts.js';

const STARTS = [
	[
		'#/new/repository',
		'branch',
		'A Git repository',
		'The cluster builds it, and deploys each new commit.',
	],
	['#/new/file', 'file', 'A Compose file', 'Paste a compose.yaml, or choose its folder.'],
	['#/catalog', 'catalog', 'The catalogue', 'Databases and applications that are ready to run.'],
];

/** @param {string[]} start */
const card = ([to, icon, title, text]) => html`<li><a class="card start" href=${to}>
	<span class="emblem"><${Icon} name=${icon} /></span><b>${title}</b><span class="quiet">${text}</span></a></li>`;

export const Starts = () => html`
	<ul class="cards" aria-label="Start from">${STARTS.map(card)}</ul>
	<p class="quiet">In a terminal, <code>dcos compose up -d</code> deploys the folder that you are in.
		${' '}Only one image or command? <a href="#/services/create">Run a service</a></p>`;
