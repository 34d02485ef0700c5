/* SPDX-License-Identifier: Apache-2.0 */
/* The files of the current release. An edit becomes the next release. */
import { html, useState } from '../lib.js';
import { get, secretPath } from '../api.js';
import { go, projectLink } from '../router.js';
import { Section, Act, Loaded, useLoad } from '../parts.js';
import { Code } from '../code.js';
import { Choice, FileField } from '../form.js';
import { ReleaseForm, contentOf, dryRun, useUnsent } from './deploy.js';
import { Edits, OWN_COPY, Source, isFromGit } from './source.js';
import { Upload } from './upload.js';
import { addressOf, isPending } from './model.js';

/** @typedef {import('./model.js').Project} Project */

/** By project. A failed trial or a release that is rolled back leaves no files in the cluster. @type {Map<string, object>} */
const lastSent = new Map();

/** @param {{ project: Project, source: import('./deploy.js').Source, number: number }} props */
function Editor({ project, source: { files, composeFiles }, number }) {
	/** @type {[Record<string, { before: string, after: string }>, (all: object) => void, unknown]} */
	const [edits, setEdits] = useUnsent(`files ${project.id}`);
	const [path, choose] = useState(composeFiles[0]);
	const paths = Object.keys(files).filter((name) => typeof files[name] === 'string');
	const changed = Object.keys(edits).filter((name) => edits[name].after !== files[name]);
	const overtaken = changed.filter((name) => edits[name].before !== files[name]);
	const edit = Object.fromEntries(changed.map((name) => [name, edits[name].after]));
	/** A text area turns CRLF into LF. @param {string} text */
	function onInput(text) {
		const before = edits[path]?.before ?? String(files[path]);
		setEdits({
			...edits,
			[path]: { before, after: before.includes('\r\n') ? text.replaceAll('\n', '\r\n') : text },
		});
	}
	function done() {
		lastSent.set(project.id, edits);
		setEdits({});
		go('projects', project.id.slice(1));
	}
	const sent = lastSent.get(project.id) ?? {};
	const undone =
		changed.length === 0 &&
		Object.entries(sent).some(
			([name, { before, after }]) => before === files[name] && after !== before,
		) &&
		!isPending(project.releases.at(-1)) &&
		sent;
	const actions = html`${undone && html`<${Act} run=${() => setEdits(undone)}>Bring back my last edit<//>`}
		<${Act} to=${projectLink(project.id, 'files', 'upload')}>Upload a folder<//>`;
	const source =
		isFromGit(project) &&
		html`<${Source} project=${project}>Commit your change there, or make it in the <a href=${projectLink(project.id, 'production')}>production file</a>. <b>An edit here lasts only until the next commit.</b><//>`;
	const shown = changed.map((name) => ({
		path: name,
		before: files[name] ?? '',
		after: edit[name],
	}));
	const value = String(edits[path]?.after ?? files[path] ?? '').replaceAll('\r\n', '\n');
	const field = /\.ya?ml$/.test(path)
		? html`${paths.length === 1 && html`<p class="mono">${path}</p>`}<${Code} key=${path} yaml label=${path} ...${{ value, onInput }} />`
		: html`<${FileField} key=${path} label=${path} at="text" errors=${[]} height="20rem" ...${{ value, onInput }} />`;
	return html`<${Section} title="Files of release ${number}" note=${!source && OWN_COPY} actions=${actions}>${source}
		<${ReleaseForm} plan=${() => dryRun({ ...addressOf(project), edit, basedOn: number, removeOrphans: true })} done=${done}
			unchanged=${changed.length === 0} buttons=${changed.length > 0 && html`<${Act} run=${() => setEdits({})}>Discard<//>`}
			shown=${html`${source}<${Edits} edits=${shown} />`}>
			${overtaken.length > 0 && html`<p class="problem" role="alert">Another release has changed ${overtaken.join(', ')} while you were editing. Your text would undo that change; the review shows how.</p>`}
			${paths.length > 1 && html`<${Choice} label="File" at="path" value=${path} onInput=${choose} options=${paths.map((name) => [name])} />`}
			${field}
		<//><//>`;
}

/** Before the cluster stored releases, the page kept .env in a secret. @param {Project} project */
async function load({ id, current }) {
	const content = await contentOf(id, current?.number);
	if (content.source) return { ...content, env: content.source.files['.env'] };
	return { env: (await get(secretPath(`${id}/compose-env`)).catch(() => ({}))).value };
}

/** @param {import('./model.js').TabProps} props */
export default function Files({ project, item }) {
	const state = useLoad(() => load(project), [project.current?.number]);
	const { source, number, env } = state.value ?? {};
	const note = source
		? 'They replace all files of the current release.'
		: 'The cluster has no files of the current release.';
	const content = () =>
		source && item !== 'upload'
			? html`<${Editor} ...${{ project, source, number }} />`
			: html`<${Section} title="Upload the project's files" note=${note}><${Upload} project=${project} env=${env} /><//>`;
	return html`<${Loaded} from=${state}>${content}<//>`;
}
