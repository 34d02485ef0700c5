/* SPDX-License-Identifier: Apache-2.0 */
/* Where a project's files come from, and the edits of the page that the next commit would undo. */
import { html } from '../lib.js';
import { Act, Tell, copyText, openDialog, useLoad } from '../parts.js';
import { Diff } from '../diff.js';
import { contentOf } from './deploy.js';
import { mayNotChange } from './model.js';

/** @typedef {import('./model.js').Project} Project */
/** @typedef {{ path: string, before: string, after: string }} Edit */

/** @param {Project} project */
export const isFromGit = ({ git }) =>
	Boolean(git?.repository || git?.deployments?.some((d) => !d.preview));

export const OWN_COPY =
	'The next deployment from your folder replaces these files, so change your own copy too.';

/** For a project from Git. @param {{ project: Project, children: unknown }} props */
export function Source({ project: { name, git }, children }) {
	const url = git?.repository?.url;
	const shown = /^https?:/.test(url ?? '')
		? html`<a href=${url} target="_blank" rel="noreferrer">${url}</a>`
		: (url ?? 'the repository that you push from');
	return html`<p class="hint source">The source of ${name} is ${shown}${git?.branch && `, branch ${git.branch}`}. ${children}</p>`;
}

/** @param {{ edits: Edit[] }} props */
export const Edits = ({ edits }) =>
	edits.map(
		({ path, before, after }) => html`<div class="between"><h3>${path}</h3>
			<${Act} label="Copy the whole file: ${path}" run=${() => copyText(after, path)}>Copy the whole file<//></div>
			<${Diff} before=${before} after=${after} />`,
	);

/** The release that brought the files, if the current one has later edits of them. @param {Project} project */
function editedRelease({ releases, current }) {
	let next = current?.number ?? 0;
	let isEdited = false;
	for (const r of [...releases].reverse()) {
		if (r.number > next || (r.number < next && r.state !== 'succeeded')) continue;
		if (r.kind === 'files' && !r.via) return isEdited ? r.number : undefined;
		isEdited ||= r.via === 'edit';
		next = r.restores ?? next;
	}
	return undefined;
}

/** @type {(project: Project) => Promise<Edit[]>} */
async function loadEdits(project) {
	const base = isFromGit(project) && !mayNotChange(project) && editedRelease(project);
	if (!base) return [];
	const [old, now] = await Promise.all(
		[base, project.current?.number].map((number) => contentOf(project.id, number)),
	);
	return Object.entries(now.source?.files ?? {}).flatMap(([path, after]) => {
		const before = String(old.source?.files[path] ?? '');
		return typeof after === 'string' && after !== before ? { path, before, after } : [];
	});
}

/** @param {{ project: Project }} props */
export function Uncommitted({ project }) {
	/** @type {Edit[]} */
	const edits = useLoad(() => loadEdits(project), [project.current?.number]).value ?? [];
	if (edits.length === 0) return null;
	const children = html`<${Source} project=${project}>Commit these changes there to keep them.<//><${Edits} edits=${edits} />`;
	return html`<p class="hint between" role="status">
		<span class="said"><b>Not in the repository: </b>the next commit undoes the page's changes to ${edits.map((e) => e.path).join(', ')}.</span>
		<${Act} run=${() => openDialog(Tell, { title: 'Lines to commit', children })}>Lines to commit…<//></p>`;
}
