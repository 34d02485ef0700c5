/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose up` for a folder or a pasted file: a master plans, the user sees the plan. */
import { html, useEffect, useState, when } from '../lib.js';
import { call, get, secretPath } from '../api.js';
import { ownGroup } from '../access.js';
import { link, go } from '../router.js';
import { Page, Ask, Problem, Words, open, toast } from '../parts.js';
import { Field } from '../form.js';
import { openFolder, planWith, RELEASES } from './composefolder.js';

/** @typedef {Record<'name' | 'group' | 'file' | 'env' | 'domains' | 'profiles', string>} Texts */
/** @typedef {Texts & { folder?: import('./composefolder.js').Folder, chosen?: number }} Input */
/** @typedef {{ level: string, message: string, file?: string, line?: number }} Note */
/** @typedef {{ id: string, change: keyof typeof VERBS, fields: { field: string }[] }} Change */
/** @typedef {{ refused: boolean, notes: Note[], changes: Change[], restarts: string[], pauses: string[] }} Plan */
/** @typedef {{ id: string, plan: Plan, request: Record<string, unknown> }} Planned */

const VERBS = { create: 'Create', update: 'Update', remove: 'Remove' };

/** What this tab has deployed, by group. It has passwords, so it is not stored. @type {Map<string, Input>} */
const deployed = new Map();

/** @param {string} group */
const envSecret = (group) => secretPath(`${group}/compose-env`);

/** Keeps .env for the next update, for those who may read the group's secrets. @type {(group: string, value: string) => Promise<void>} */
const keepEnv = (group, value) =>
	call('PUT', envSecret(group), { value })
		.catch((/** @type {Error & {status: number}} */ error) =>
			error.status === 409 ? call('PATCH', envSecret(group), { value }) : Promise.reject(error),
		)
		.catch((/** @type {Error & {status: number}} */ error) =>
			toast(`.env was not saved, so the next update needs it again. ${error.message}`, 'bad'),
		);

/** @param {string} text */
const words = (text) => text.split(/[\s,]+/).filter(Boolean);

/** The plan also lists the services that are no longer in the file. @param {Input} input */
const requestOf = ({ name, group, file, env, domains, profiles }) => ({
	name: name.trim(),
	group: group.trim(),
	domains: words(domains),
	removeOrphans: true,
	source: { profiles: words(profiles), files: { 'compose.yaml': file, '.env': env } },
});

/** @param {Note} note */
const noteLine = ({ level, message, file, line }) => html`
	<p class=${level === 'error' ? 'problem' : 'hint'} role=${level === 'error' ? 'alert' : null}>
		${level === 'warning' && html`<b>Warning: </b>`}
		${level !== 'info' && file && `${file}, line ${line}: `}<${Words} text=${message} /></p>`;

/** @type {(change: Change, pauses: boolean) => unknown} */
function changeLine({ id, change, fields }, pauses) {
	return html`<li>${VERBS[change]} <b>${id}</b> ${fields.map((f) => f.field).join(', ')}
		${pauses && html`<div class="wait-text">It stops first, and is unavailable until it has started again.</div>`}</li>`;
}

/** @param {Planned & { input: Input, close: () => void }} props */
function Review({ input, id, plan, request, close }) {
	const [prune, setPrune] = useState(false);
	const orphans = plan.changes.filter((c) => c.change === 'remove');
	const planned = [
		...plan.changes
			.filter((c) => prune || !orphans.includes(c))
			.map((c) => changeLine(c, plan.pauses.includes(c.id))),
		...plan.restarts.map((service) => html`<li>Restart <b>${service}</b></li>`),
	];
	/** @type {(force: boolean, wanted: () => boolean) => Promise<void>} */
	async function run(force, wanted) {
		await call('POST', RELEASES, { ...request, removeOrphans: prune, force: Boolean(force) });
		if (input.env.trim()) await keepEnv(id, input.env);
		deployed.set(id, input);
		if (wanted()) go('compose', 'detail', id);
		else toast(`${id} is being deployed`);
	}
	return html`
		<${Ask} title="Deploy ${id}?" yes="Deploy" close=${close} run=${run}>
			${planned.length > 0 ? html`<ul>${planned}</ul>` : html`<p>Nothing changes.</p>`}
			${
				orphans.length > 0 &&
				html`<label class="check"><input type="checkbox" checked=${prune}
				onChange=${() => setPrune(!prune)} />Remove the others: ${orphans.map((c) => c.id).join(', ')}</label>`
			}
			${plan.notes.map(noteLine)}
		<//>`;
}

/** A field in which Enter always begins a line. @param {string} minHeight */
const area = (minHeight) => ({
	lines: true,
	style: { minHeight },
	onKeyDownCapture: (/** @type {KeyboardEvent} */ e) =>
		e.key === 'Enter' && e.stopImmediatePropagation(),
});

/** Opens the review, or returns why not. @type {(input: Input) => Promise<Note[]>} */
async function review(input) {
	/** @type {Planned} */
	const planned = await planWith(requestOf(input), input.folder);
	if (planned.plan.refused) return planned.plan.notes.filter((n) => n.level !== 'info');
	open((/** @type {() => void} */ close) => html`<${Review} ...${{ input, ...planned, close }} />`);
	return [];
}

/** @param {{ chosen?: number, choose: (files: File[]) => void }} props */
function FolderField({ chosen, choose }) {
	/** @param {{ target: HTMLInputElement }} event */
	function changed({ target }) {
		if (target.files?.length) choose(Array.from(target.files));
		target.value = ''; // the same folder may be chosen again
	}
	const note = chosen
		? `Using the folder as of ${when(chosen)}. Choose it again after you change its files.`
		: 'Only the files that the project names are sent. If it names none, you can paste it below.';
	return html`<div class="field">
		<input id="folder" type="file" webkitdirectory hidden onChange=${changed} />
		<div><button type="button" onClick=${() => document.getElementById('folder')?.click()}>Choose the project's folder…</button></div>
		<small>${note}</small></div>`;
}

/** @param {{ query: URLSearchParams }} props */
export default function ComposeUp({ query }) {
	const [typed, setInput] = useState({
		name: query.get('name') ?? '',
		group: query.get('group') ?? (query.has('id') ? '' : null),
		file: '',
		env: '',
		domains: '',
		profiles: '',
		...deployed.get(query.get('id') ?? ''),
	});
	const input = { ...typed, group: typed.group ?? ownGroup() };
	const [{ busy, notes, error }, setResult] = useState(
		/** @type {{ busy?: boolean, notes?: Note[], error?: Error }} */ ({}),
	);
	useEffect(() => {
		const group = query.get('id');
		if (!group) return;
		get(envSecret(group)).then(
			(/** @type {{value: string}} */ { value }) =>
				setInput((/** @type {Input} */ was) => ({ ...was, env: was.env || value })),
			() => {}, // it has none, or not for this user: the review names what is missing
		);
	}, []);
	/** @param {keyof Texts} at */
	const bound = (at) => ({
		at,
		errors: [],
		value: input[at],
		onInput: (text = '') => setInput((/** @type {Input} */ was) => ({ ...was, [at]: text })),
	});
	/** @param {File[]} files */
	async function choose(files) {
		const { folder, file, name, env } = await openFolder(files);
		setInput((/** @type {Input} */ was) => ({
			...was,
			folder,
			file,
			env: env ?? was.env,
			name: was.name || name,
			chosen: Date.now(),
		}));
		setResult({});
	}
	/** @param {Event} event */
	function submit(event) {
		event.preventDefault();
		setResult({ busy: true });
		review(input).then(
			(found) => setResult({ notes: found }),
			(cause) => setResult({ error: cause }),
		);
	}
	return html`
		<${Page} title=${query.has('name') ? 'Update a project' : 'Run a project'} path=${[['Compose', link('compose')]]}>
			<form onSubmit=${submit}>
				<${FolderField} chosen=${input.chosen}
					choose=${(/** @type {File[]} */ files) => choose(files).catch((cause) => setResult({ error: cause }))} />
				<${Field} label="Project name" required autofocus ...${bound('name')} />
				<${Field} label="compose.yaml" ...${area('14rem')} required ...${bound('file')}
					hint="For builds, use dcos compose up." />
				<${Field} label=".env" ...${area('4rem')} ...${bound('env')} hint="Kept for the next update in this page, as the secret compose-env in the project's group. Its jobs and services can use that." />
				<div class="line schedule">
					<${Field} label="Domains" ...${bound('domains')} hint="Such as web=shop.example.com" />
					<${Field} label="Profiles" ...${bound('profiles')} />
					<${Field} label="Parent group" ...${bound('group')} hint="Such as /team" />
				</div>
				${notes?.map(noteLine)}${error && html`<${Problem} error=${error} />`}
				<div class="buttons"><button class="primary" disabled=${busy}>Review…</button></div>
			</form>
		<//>`;
}
