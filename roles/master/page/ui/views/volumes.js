/* SPDX-License-Identifier: Apache-2.0 */
/* Volumes with their use and last backup, and the trash. */
import { html, useState, ago, bytes, byText, memory } from '../lib.js';
import { link } from '../router.js';
import { Page, Loaded, usePoll, Menu, Act, State, openDialog, Ask, toast } from '../parts.js';
import { mayNot, mayNotCreate, mayNotDo } from '../access.js';
import { FilteredTable } from '../lists.js';
import { listVolumes, operate } from '../volumes.js';
import { BackupLine, backUp } from './backups.js';
import { Restore } from './protection.js';

/** @typedef {import('../volumes.js').Volume} Volume */
/**
 * @typedef {object} Question
 * @property {string} title
 * @property {string} text
 * @property {string} yes
 * @property {boolean} [danger]
 * @property {object} operation
 * @property {{ key: string, label: string, placeholder: string, required?: boolean }} [field]
 */

const FOLLOW_MS = 5000;
const notAdministrator = () => mayNotDo('administer the cluster');

/** @param {Question & { close: () => void }} props */
function Operation({ operation, field, ...rest }) {
	const [typed, setTyped] = useState('');
	/** @param {{ target: HTMLInputElement }} e */
	const onInput = (e) => setTyped(e.target.value);
	const run = async () => {
		const more = field && typed.trim() ? { [field.key]: typed.trim() } : {};
		toast(await operate({ ...operation, ...more }));
		dispatchEvent(new Event('changed'));
	};
	const input =
		field &&
		html`
		<div class="field"><label for="answer">${field.label}</label>
			<input id="answer" autofocus required=${field.required} placeholder=${field.placeholder}
				value=${typed} onInput=${onInput} /></div>`;
	return html`<${Ask} ...${rest} fields=${!!field} run=${run}>${input}<//>`;
}

/** @param {Question} question */
const ask = (question) => openDialog(Operation, question);

const ACTIONS = [
	{
		yes: 'Move',
		type: 'MOVE',
		states: ['READY'],
		needs: 'update',
		text: 'Its services run while it is copied, and then restart on the other node.',
		field: { key: 'node', label: 'Node', placeholder: 'The one with the most room' },
	},
	{
		yes: 'Resize',
		type: 'RESIZE',
		states: ['READY'],
		kind: 'NAMED',
		needs: 'update',
		text: 'This much is reserved on its node. Its services are stopped if they write more.',
		field: { key: 'size_mb', label: 'Size in MiB', placeholder: '0 for no size', required: true },
	},
	{
		yes: 'Restore',
		type: 'RESTORE',
		states: ['TRASH', 'UNKNOWN'],
		needs: 'update',
		danger: true,
		text: 'If a volume of this name exists, its services restart on this copy, and its present files go to the trash.',
	},
	{
		yes: 'Restore from backup',
		type: 'BACKUP_RESTORE',
		states: ['READY', 'UNREACHABLE', 'MISSING'],
		danger: true,
		dialog: Restore,
	},
	{
		yes: 'Remove',
		type: 'REMOVE',
		states: ['READY', 'UNKNOWN', 'UNMANAGED'],
		needs: 'delete',
		danger: true,
		text: 'It stays in the trash for 7 days.',
	},
	{
		yes: 'Give up',
		type: 'REMOVE',
		states: ['UNREACHABLE', 'MISSING'],
		needs: 'delete',
		danger: true,
		text: 'Its services stop waiting for it, and start on an empty volume.',
	},
	{
		yes: 'Delete',
		type: 'PURGE',
		states: ['TRASH'],
		needs: 'delete',
		danger: true,
		text: 'This copy is deleted for good.',
	},
];

/** @param {Volume} v */
const actionsOf = (v) =>
	ACTIONS.filter((a) => a.states.includes(v.state) && (a.kind ?? v.kind) === v.kind).map(
		({ type, needs, yes, text = '', danger, field, dialog }) => ({
			name: `${yes}…`,
			danger,
			why: needs ? mayNot(needs, 'service', v.name.split(':')[0]) : notAdministrator(),
			run: () =>
				dialog
					? openDialog(dialog, { volume: v })
					: ask({
							title: `${yes}: ${v.name}`,
							operation: { type, volume: v.id },
							yes,
							text,
							danger,
							field,
						}),
		}),
	);

/** @param {Volume} v */
function stateOf(v) {
	if (v.full) return ['bad', 'Full'];
	if (v.state === 'READY') return v.users ? ['good', 'In use'] : ['idle', 'Unused'];
	const lost = v.state === 'UNREACHABLE' || v.state === 'MISSING';
	return [lost ? 'bad' : 'idle', v.state[0] + v.state.slice(1).toLowerCase()];
}

/** @param {number} us */
const age = (us) => (us ? `${ago(us / 1000)} ago` : 'never');
/** @param {string} id */
const serviceLink = (id) => html`<a href=${link('services', 'detail', id)}>${id}</a>${' '}`;

/** @type {{ name: string, cell: (v: Volume) => unknown, by?: (a: Volume, b: Volume) => number, inTrash?: boolean, [more: string]: unknown }[]} */
const COLUMNS = [
	{
		name: 'Volume',
		kind: 'first',
		by: (a, b) => byText(a.name, b.name),
		cell: (v) => html`${v.name}${v.point && html` <span class="quiet">restore point</span>`}`,
	},
	{ name: 'State', inTrash: false, cell: (v) => html`<${State} of=${stateOf(v)} />` },
	{ name: 'Node', by: (a, b) => byText(a.node, b.node), cell: (v) => v.node },
	{
		name: 'Used',
		by: (a, b) => a.used_bytes - b.used_bytes,
		cell: (v) =>
			(v.used_bytes ? bytes(v.used_bytes) : '–') + (v.size_mb ? ` of ${memory(v.size_mb)}` : ''),
	},
	{ name: 'Last backup', inTrash: false, cell: (v) => age(v.backup_us) },
	{ name: 'Used by', inTrash: false, cell: (v) => v.users?.map(serviceLink) },
	{ name: 'Removed', inTrash: true, cell: (v) => age(v.removed_us) },
	{
		name: 'Actions',
		kind: 'tool',
		hidden: true,
		cell: (v) => html`<${Menu} label="Actions for ${v.name}" items=${() => actionsOf(v)} />`,
	},
];

/** @param {{ all: Volume[], trash: boolean }} props */
const List = ({ all, trash }) => html`
	<${FilteredTable} texts=${(/** @type {any} */ v) => [v.name, v.node, v.users]}
			label=${trash ? 'Trash' : 'Volumes'} columns=${COLUMNS.filter((c) => (c.inTrash ?? trash) === trash)}
		rows=${all.filter((v) => (v.state === 'TRASH') === trash)}
		none=${trash ? 'Removed volumes stay here for 7 days.' : 'There are no volumes.'} />`;

const create = () =>
	ask({
		title: 'New volume',
		yes: 'Create',
		operation: { type: 'CREATE' },
		text: 'Services and jobs of its group can mount it by its name.',
		field: { key: 'volume', label: 'Name', placeholder: '/shop/uploads', required: true },
	});

export default function Volumes() {
	const list = usePoll(listVolumes, FOLLOW_MS);
	const actions = html`
		<${Act} why=${notAdministrator()} run=${backUp}>Back up now…<//>
		<${Act} primary why=${mayNotCreate('service')} run=${create}>New volume<//>`;
	/** @param {Volume[]} all */
	const lists = (all) =>
		html`<${List} all=${all} trash=${false} />
			<section><h2>Trash</h2><${List} all=${all} trash /></section>`;
	return html`
		<${Page} title="Volumes" actions=${actions}>
			<${BackupLine} />
			<${Loaded} from=${list}>${lists}<//>
		<//>`;
}
