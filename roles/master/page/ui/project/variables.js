/* SPDX-License-Identifier: Apache-2.0 */
/* A project's variables. Changes gather until the user deploys them as one release. */
import { html, useState, byText, count } from '../lib.js';
import { get, readEnv } from '../api.js';
import { Section, Act, Ask, State, Loaded, openDialog, useLoad } from '../parts.js';
import { Field, FileField, useFields } from '../form.js';
import { Table } from '../table.js';
import { ReleaseForm, dryRun, useUnsent, valuesOf } from './deploy.js';
import { COMPOSE, addressOf } from './model.js';
import { Password } from './password.js';

/** @typedef {Record<string, string | null>} Edits null removes a variable */
/** @typedef {{ edit: (some: Edits) => void, close: () => void }} EditProps */

/** @param {EditProps & { name?: string, value?: string }} props */
function One({ name = '', value = '', edit, close }) {
	const [typed, bind] = useFields({ name, value });
	return html`<${Ask} title=${name ? `Change ${name}` : 'Add a variable'} yes=${name ? 'Change' : 'Add'} fields close=${close}
			run=${async () => edit({ [typed.name.trim()]: typed.value })}>
		${
			!name &&
			html`<${Field} label="Name" ...${bind('name')} class="mono" required autofocus pattern=" *[A-Za-z_][\\w.\\-]* *"
			title="Letters, digits and underscores" hint="A service sees it if its environment names it, or if its env_file is .env." />`
		}
		<${Field} label="Value" ...${bind('value')} lines hint="Without quotes. Shift-Enter adds a line." /><//>`;
}

/** @param {EditProps} props */
function Paste({ edit, close }) {
	const [{ text }, bind] = useFields({ text: '' });
	return html`<${Ask} title="Paste an env file" yes="Add" fields close=${close} run=${async () => edit(await readEnv(text))}>
		<${FileField} label="Lines of NAME=VALUE" height="10rem" required ...${bind('text')} hint=${'As in .env, ${…} is replaced, except in single quotes.'} /><//>`;
}

/** In quotes if a table would hide its line breaks or spaces. @param {string | null} value */
const shown = (value) => (/[\n\t]|^ | $| {2}/.test(value ?? '') ? JSON.stringify(value) : value);

/** @param {{ project: import('./model.js').Project, variables: import('./deploy.js').Variables }} props */
function Editor({ project, variables }) {
	/** @type {[Edits, (all: Edits) => void, (some: Edits) => void]} */
	const [edits, setEdits, edit] = useUnsent(`variables ${project.id}`);
	const [visible, setVisible] = useState(false);
	/** @param {string} name */
	function remove(name) {
		if (name in variables.stored) edit({ [name]: null });
		else setEdits(Object.fromEntries(Object.entries(edits).filter(([other]) => other !== name)));
	}
	const values = { ...valuesOf(variables), ...edits };
	const changed = Object.keys(edits).length;
	/** @param {string} name */
	function originOf(name) {
		if (name in edits)
			return html`<${State} of=${['wait', edits[name] === null ? 'to be removed' : 'not deployed yet']} />`;
		if (name in variables.shell) return 'The shell that deployed';
		return name in variables.stored ? 'Stored in the cluster' : 'An env file';
	}
	/** @param {string} name */
	const buttons = (name) => html`<span class="remedies">
		<${Act} label="Change ${name}" run=${() => openDialog(One, { name, value: values[name] ?? '', edit })}>Change<//>
		${(name in variables.stored || name in edits) && html`<${Act} label="Remove ${name}" run=${() => remove(name)}>Remove<//>`}</span>`;
	/** @type {import('./model.js').Column<string>[]} */
	const columns = [
		{ name: 'Name', kind: 'first mono', cell: (name) => name },
		{ name: 'Value', kind: 'mono', cell: (name) => (visible ? shown(values[name]) : '••••••••') },
		{ name: 'From', kind: 'rare', width: '21%', cell: originOf },
		{ name: 'Actions', hidden: true, width: '13.5rem', cell: buttons },
	];
	const actions = html`<${Act} run=${() => setVisible(!visible)}>${visible ? 'Hide' : 'Show'} values<//>
		<${Act} run=${() => openDialog(Password, { project })}>Change a database's password…<//>
		<${Act} run=${() => openDialog(Paste, { edit })}>Paste .env…<//>
		<${Act} run=${() => openDialog(One, { edit })}>Add a variable…<//>`;
	const pending = html`<span class="said wait-text" role="status">${count(changed, 'change is', 'changes are')} not deployed yet.</span>
		<${Act} run=${() => setEdits({})}>Discard<//>`;
	return html`<${Section} title="Variables" actions=${actions} note="Stored encrypted. A change restarts only the services that use it.">
		${changed > 0 && html`<div class="hint unsent"><${ReleaseForm} buttons=${pending} done=${() => setEdits({})} plan=${() => dryRun({ ...addressOf(project), variables: edits })} /></div>`}
		<${Table} label="Variables" columns=${columns} rows=${Object.keys(values).sort(byText)} id=${String}
			empty=${{ icon: 'secrets', title: 'No variables yet' }} none="Keep passwords and settings here instead of in .env." /><//>`;
}

/** @param {import('./model.js').TabProps} props */
export default function Variables({ project }) {
	const state = useLoad(
		() => get(`${COMPOSE}/projects${project.id}?embed=variables`),
		[project.current?.number],
	);
	return html`<${Loaded} from=${state}>${() => html`<${Editor} project=${project} variables=${state.value.variables} />`}<//>`;
}
