/* SPDX-License-Identifier: Apache-2.0 */
/* Who is told of problems, and what is silenced. A receiver's address is never shown again. */
import { html, useState, when } from '../lib.js';
import { get, call } from '../api.js';
import { Page, Loaded, useLoad, Act, Menu, open, Ask, State, toast } from '../parts.js';
import { rows } from '../live.js';
import { Table } from '../table.js';
import { shownName } from '../names.js';

/**
 * @typedef {{name: string, format: string, host: string, group: ?string, severity: string,
 *   lastSent?: string, error?: string}} Receiver
 * @typedef {{object: string, until: string}} Silence
 * @typedef {{close: () => void, done: () => void}} DialogProps
 * @typedef {{hint?: string, choices?: string[][], required?: boolean}} FieldOptions
 */

const API = '/dcos/v1/alerts';
const FORMATS = [
	['', 'Choose by the address'],
	['json', 'Webhook (JSON)'],
	['slack', 'Slack or Mattermost'],
	['discord', 'Discord'],
	['teams', 'Microsoft Teams'],
	['telegram', 'Telegram'],
	['ntfy', 'ntfy'],
	['alertmanager', 'Alertmanager'],
	['email', 'E-mail'],
	['heartbeat', 'Heartbeat'],
];
const SEVERITIES = [
	['', 'Warnings and critical problems'],
	['critical', 'Critical problems only'],
];
const RELEASES = [
	['', 'Failed ones, as warnings'],
	['all', 'All'],
];
const DURATIONS = [
	['3600', '1 hour'],
	['28800', '8 hours'],
	['86400', '1 day'],
	['604800', '1 week'],
];

/**
 * The values of a dialog, and a function that renders the field of one.
 * @param {Record<string, string>} initial
 */
function useFields(initial) {
	const [values, set] = useState(initial);
	/** @type {(name: string, label: string, options: FieldOptions) => unknown} */
	const field = (name, label, { hint, choices, required }) => {
		/** @param {{target: HTMLInputElement}} e */
		const onInput = (e) => set({ ...values, [name]: e.target.value });
		const props = { id: 'alert-' + name, value: values[name], onInput, required };
		const options = choices?.map(([id, text]) => html`<option value=${id}>${text}</option>`);
		return html`<div class="field" key=${name}><label for=${props.id}>${label}</label>
			${options ? html`<select ...${props}>${options}</select>` : html`<input ...${props} autocomplete="off" />`}
			${hint && html`<small>${hint}</small>`}</div>`;
	};
	return { values, field };
}

/** A group may get its services later, so a typing error is only pointed out. @type {(typed: string, usual: string) => string} */
function hintOf(typed, usual) {
	const id = typed.trim().replace(/^\/?/, '/');
	const names = [
		...rows.apps.keys(),
		...[...rows.nodes.values()].flatMap((n) => [`/${n.ip}`, `/${n.name}`]),
	];
	const isKnown = id === '/' || names.some((name) => `${name}/`.startsWith(`${id}/`));
	return isKnown ? usual : `No project, service or server is called ${typed.trim()} now.`;
}

/** @param {string} name */
const pathOf = (name) => `${API}/receivers/${encodeURIComponent(name)}`;

/** @param {string} name */
function test(name) {
	call('POST', pathOf(name) + '/test').then(
		() => toast(`${name} took the test`),
		(/** @type {Error} */ error) => toast(error.message, 'bad'),
	);
}

/** @param {DialogProps} props */
export function Add({ close, done }) {
	const { values, field } = useFields({
		url: '',
		format: '',
		to: '',
		group: '',
		severity: '',
		releases: '',
		name: '',
	});
	const mails = values.url.trim().startsWith('smtp');
	const save = async () => {
		const typed = Object.entries({ ...values, name: '', to: mails ? values.to : '' });
		const given = typed.map(([key, text]) => [key, text.trim()]).filter(([, text]) => text);
		const path = `${API}/receivers?name=${encodeURIComponent(values.name.trim())}`;
		const { name } = await call('POST', path, {
			...Object.fromEntries(given),
			releases: values.releases ? true : undefined,
		});
		try {
			await call('POST', `${pathOf(name)}/test`);
		} catch (/** @type {any} */ error) {
			await call('DELETE', pathOf(name));
			throw Object.assign(error, { note: 'The receiver was not added.' });
		}
		toast(`${name} took the test`);
		done();
	};
	return html`<${Ask} title="New receiver" yes="Add and test" close=${close} run=${save} fields>
		${field('url', 'Address', { required: true, hint: 'The URL of a webhook, or smtp://USER:PASSWORD@HOST:587.' })}
		${mails && field('to', 'Recipients', { required: true, hint: 'Separated by commas.' })}
		${field('format', 'Format', { choices: FORMATS })}
		${field('severity', 'Send', { choices: SEVERITIES })}
		${field('releases', 'Releases', { choices: RELEASES })}
		${field('group', 'Group', { hint: hintOf(values.group, 'Such as /shop. Empty: the whole cluster.') })}
		${field('name', 'Name', { hint: 'Empty: that of its format.' })}
	<//>`;
}

/** @type {(object: string, seconds: number) => Promise<unknown>} */
const silence = (object, seconds) => call('POST', API + '/silences', { object, seconds });

/** @param {DialogProps} props */
function NewSilence({ close, done }) {
	const { values, field } = useFields({ object: '', seconds: '3600' });
	const save = () => silence(values.object.trim(), Number(values.seconds)).then(done);
	return html`<${Ask} title="Silence alerts" yes="Silence" close=${close} run=${save} fields>
		${field('object', 'About', { hint: hintOf(values.object, 'A service, group, job or server. Empty: everything.') })}
		${field('seconds', 'For', { choices: DURATIONS })}
	<//>`;
}

/** @param {DialogProps & {name: string}} props */
function Remove({ name, close, done }) {
	return html`<${Ask} title="Remove ${name}?" text="It will get no more alerts." yes="Remove"
		danger close=${close} run=${() => call('DELETE', pathOf(name)).then(done)} />`;
}

/** @type {(Dialog: Function, done: () => void, name?: string) => () => void} */
const opener = (Dialog, done, name) => () =>
	open(
		(/** @type {() => void} */ close) =>
			html`<${Dialog} name=${name} close=${close} done=${done} />`,
	);

/** @param {Receiver} r */
function stateOf(r) {
	if (r.error) return ['bad', r.error];
	return r.lastSent ? ['good', `last sent ${when(r.lastSent)}`] : ['', 'no alerts lately'];
}

/** @param {{list: Receiver[], again: () => void}} props */
function Receivers({ list, again }) {
	/** @param {Receiver} r */
	const actions = (r) => [
		{ name: 'Send a test', run: () => test(r.name) },
		{ name: 'Remove…', danger: true, run: opener(Remove, again, r.name) },
	];
	/** @type {{name: string, kind?: string, hidden?: boolean, cell: (r: Receiver) => unknown}[]} */
	const columns = [
		{ name: 'Receiver', kind: 'first', cell: (r) => r.name },
		{ name: 'Format', kind: 'rare', cell: (r) => `${r.format} at ${r.host}` },
		{ name: 'About', kind: 'rare', cell: (r) => `${r.group || 'the cluster'}, from ${r.severity}` },
		{ name: 'Status', cell: (r) => html`<${State} of=${stateOf(r)} />` },
		{
			name: 'Actions',
			kind: 'tool',
			hidden: true,
			cell: (r) => html`<${Menu} label="Actions for ${r.name}" items=${() => actions(r)} />`,
		},
	];
	return html`<${Table} label="Receivers" columns=${columns}
		rows=${list.map((r) => ({ ...r, id: r.name }))}
		empty=${{ icon: 'bell', title: 'Nobody is told of problems' }}
		none="Add a chat, a mail server or a webhook. It gets one message when a problem begins, and one when it ends." />`;
}

/** @param {{one: Silence, again: () => void}} props */
function Silenced({ one, again }) {
	const end = () => silence(one.object, 0).then(again, (error) => toast(error.message, 'bad'));
	return html`<p class="hint">${shownName(one.object) || 'Everything'} is silenced until ${when(one.until)}.
		${' '}<button class="plain" onClick=${end}>End the silence</button></p>`;
}

export default function Alerts() {
	const state = useLoad(() => get(API));
	const actions = html`<${Act} run=${opener(NewSilence, state.again)}>Silence…<//>
		<${Act} primary run=${opener(Add, state.again)}>New receiver…<//>`;
	/** @param {{receivers: Receiver[], silences: Silence[]}} all */
	const content = (all) => html`
		${all.silences.map((one) => html`<${Silenced} one=${one} again=${state.again} />`)}
		<${Receivers} list=${all.receivers} again=${state.again} />`;
	return html`<${Page} title="Alerts" actions=${actions}><${Loaded} from=${state}>${content}<//><//>`;
}
