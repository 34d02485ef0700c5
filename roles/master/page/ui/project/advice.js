/* SPDX-License-Identifier: Apache-2.0 */
/* The edits of the production file that the last plan of a commit has tried. */
import { html } from '../lib.js';
import { Act, Ask, Snippet, openDialog } from '../parts.js';
import { saveGit } from './git.js';
import { mayNotChange } from './model.js';

/** @typedef {{ commit: string, effects: string[], command: string, settings: object }} Edits */

/** @param {{ id: string, advice: Edits, next: string, close: () => void }} props */
const Confirm = ({ id, advice, next, close }) => html`
	<${Ask} title="Edit the production file?" yes="Edit" text="This does what the command below does. ${next}" close=${close} run=${() => saveGit(id, advice.settings)}>
		<${Snippet} text=${advice.command} /><//>`;

/** @param {{ project: import('./model.js').Project }} props */
export function Advice({ project }) {
	/** @type {Edits | undefined} */
	const advice = project.git?.advice;
	if (!advice) return null;
	const next = project.git?.repository ? 'The commit is then deployed again.' : 'Then push again.';
	const confirm = () => openDialog(Confirm, { id: project.id, advice, next });
	return html`<div class="card pad between" role="status">
		<div><b>Commit ${advice.commit.slice(0, 8)} needs edits for production</b>
			<ul>${advice.effects.map((effect) => html`<li>${effect}</li>`)}</ul>
			<p class="quiet">They were tried on a copy of the production file, and lose nothing.</p></div>
		<${Act} why=${mayNotChange(project)} run=${confirm}>Make these edits…<//></div>`;
}
