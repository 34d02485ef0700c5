/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's list of protections, as `dcos safeguards` shows it. */
import { html } from '../lib.js';
import { get, call } from '../api.js';
import { Page, Loaded, usePoll, Act, Ask, State, Section, openDialog, refresh } from '../parts.js';
import { Table } from '../table.js';

/**
 * @typedef {{name: string, kind: string, title: string, state: string, isDefault?: boolean,
 *   notes: string[], missing: ?string, cost: string, plan: ?string, command: string}} Safeguard
 */

const API = '/dcos/v1/safeguards';
/** @type {Record<string, string>} */
const COLOURS = { on: 'good', partly: 'wait', starting: 'busy' };
/** @type {Record<string, string>} */
const VIEWS = {
	backups: '#/backups',
	'off-site': '#/backups',
	proofs: '#/backups',
	alerts: '#/alerts',
	heartbeat: '#/alerts',
};

/** @param {Safeguard} row */
const notesOf = (row) => (row.missing ? [...row.notes, row.missing] : row.notes);

/** @param {{rows: Safeguard[], isOn: boolean, close: () => void}} props */
function Switch({ rows, isOn, close }) {
	const verb = isOn ? 'Switch on' : 'Switch off';
	const on = Object.fromEntries(rows.map((row) => [row.name, isOn]));
	const plan = rows.map(
		(row) => html`<p><strong>${row.name}</strong>: ${[row.plan, ...row.notes].join(' ')}</p>`,
	);
	return html`<${Ask} title="${verb} ${rows.length > 1 ? 'these safeguards' : rows[0].name}?" yes=${verb}
		close=${close} run=${() => call('POST', API, { on }).then(refresh)}>
		${isOn ? plan : html`<p>Projects return to the switches that they had. Saved WALs stay.</p>`}
	<//>`;
}

/** @param {Safeguard} row */
function actionOf(row) {
	if (row.kind === 'default') {
		const run = () => openDialog(Switch, { rows: [row], isOn: !row.isDefault });
		const verb = row.isDefault ? 'Switch off' : 'Switch on';
		return html`<${Act} run=${run} label="${verb} ${row.name}">${verb}…<//>`;
	}
	if (row.state === 'on') return '';
	return VIEWS[row.name]
		? html`<${Act} to=${VIEWS[row.name]} label="Set up ${row.name}">Set up<//>`
		: html`<code>${row.command}</code>`;
}

/** @param {{label: string, rows: Safeguard[]}} props */
function List({ label, rows }) {
	/** @type {{name: string, kind?: string, width?: string, cell: (row: Safeguard) => unknown}[]} */
	const columns = [
		{ name: 'Safeguard', kind: 'first', width: '15%', cell: (row) => row.name },
		{
			name: 'State',
			width: '11%',
			cell: (row) => html`<${State} of=${[COLOURS[row.state] ?? '', row.state]} />`,
		},
		{
			name: 'Protection',
			kind: 'wraps',
			cell: (row) =>
				html`${row.title}${notesOf(row).map((n) => html`<div class="quiet">${n}</div>`)}`,
		},
		{ name: 'Cost', kind: 'rare wraps', width: '19%', cell: (row) => row.cost },
		{ name: 'How', kind: 'wraps', width: '21%', cell: actionOf },
	];
	return html`<${Table} label=${label} columns=${columns} rows=${rows} id=${(/** @type {Safeguard} */ row) => row.name} />`;
}

export default function Safeguards() {
	const state = usePoll(() => get(`${API}?ask=true`), 5000);
	/** @param {{safeguards: Safeguard[], except: string[]}} all */
	const content = ({ safeguards, except }) => {
		const missing = safeguards.filter((row) => row.kind === 'default' && !row.isDefault);
		const run = () => openDialog(Switch, { rows: missing, isOn: true });
		const action = missing.length > 0 && html`<${Act} primary run=${run}>Switch on…<//>`;
		const note = except.length > 0 ? `Opted out: ${except.join(', ')}` : undefined;
		/** @param {string} kind */
		const of = (kind) => safeguards.filter((row) => row.kind === kind);
		return html`
			<${Section} title="Backups and alerts"><${List} label="Backups and alerts" rows=${of('setting')} /><//>
			<${Section} title="For existing and future projects" note=${note} actions=${action}>
				<${List} label="Defaults" rows=${of('default')} /><//>
			<${Section} title="Your choice"><${List} label="Choices" rows=${of('choice')} /><//>`;
	};
	return html`<${Page} title="Safeguards"><${Loaded} from=${state}>${content}<//><//>`;
}
