/* SPDX-License-Identifier: Apache-2.0 */
/* The names at which visitors reach a project, with their certificates. */
import { html } from '../lib.js';
import { get } from '../api.js';
import { Section, Act, Ask, Menu, State, openDialog, refresh, toast, usePoll } from '../parts.js';
import { mayNotDo } from '../access.js';
import { Choice, Field, useFields } from '../form.js';
import { Table } from '../table.js';
import { RenewDialog, SettingsDialog, certificateState, failure } from '../views/domains.js';
import { review } from './deploy.js';
import { addressOf, mayNotChange, siteLink } from './model.js';

/** @typedef {import('./model.js').Project} Project */
/** @typedef {import('./model.js').Service} Service */
/** @typedef {import('../views/domains.js').Domain} Domain */
/** @typedef {{ id: string, host: string, of: Service, certificate?: Domain }} Row */

const POLL_MS = 3000;

export const HttpsOff =
	() => html`<div class="hint between"><span>Automatic HTTPS is off, so no certificate is ordered.</span>
		<${Act} why=${mayNotDo('administer the cluster')} run=${() => openDialog(SettingsDialog, { done: refresh })}>Turn it on…<//></div>`;

/** The list of `up --domain` that is in effect. @type {(project: Project, s: Service) => string[]} */
const givenTo = (project, s) => project.current?.services?.[s.service]?.domains ?? [];

/** @type {(project: Project, s: Service, names: string[]) => Promise<void>} */
async function setDomains(project, s, names) {
	const domains = (names.length > 0 ? names : ['']).map((name) => `${s.service}=${name}`);
	await review({ ...addressOf(project), domains });
}

/** @param {import('./model.js').DialogProps} props */
export function Add({ project, close }) {
	const lasting = project.services.filter((s) => !s.schedule && !s.runOnce);
	const [typed, bind] = useFields({
		service:
			(lasting.find((s) => s.sites?.length) ?? (lasting[1] ? null : lasting[0]))?.service ?? '',
	});
	async function run() {
		const [s] = lasting.filter((one) => one.service === typed.service);
		const host = typed.host
			.trim()
			.toLowerCase()
			.replace(/^https?:\/\/|\/$/g, '');
		const kept = givenTo(project, s);
		// The list would replace the file's names, and lack the guards of Traefik's labels.
		if (kept.length === 0 && s.sites?.length)
			throw new Error(
				`The Compose file has the domains of ${s.service}. Add ${host} beside ${s.sites[0]} in the tab Files.`,
			);
		const port = typed.port || /:(\d+)/.exec(kept[0])?.[1];
		await setDomains(project, s, [...kept, port ? `${host}:${port}` : host]);
	}
	return html`<${Ask} title="Add a domain" yes="Review…" fields close=${close} run=${run}>
		<${Field} label="Domain" required autofocus ...${bind('host')} placeholder="shop.example.com" hint="In DNS, point it at the public addresses of your servers." />
		<div class="pair"><${Choice} label="Service" required ...${bind('service')} options=${[['', 'Choose…'], ...lasting.map((s) => [s.service])]} />
			<${Field} label="Port in the container" type="number" min="1" max="65535" ...${bind('port')} placeholder="Automatic" /></div><//>`;
}

/** @type {(project: Project, row: Row) => unknown[]} */
function actionsOf(project, { host, of, certificate }) {
	const given = givenTo(project, of);
	const rest = given.filter((name) => name.split(/[:/]/)[0] !== host);
	const order = {
		name: 'Order a certificate…',
		why: mayNotDo('administer the cluster'),
		run: () => openDialog(RenewDialog, { name: host, done: refresh }),
	};
	return [
		...(certificate?.failure ? [order] : []),
		{
			name: 'Remove…',
			danger: true,
			why:
				mayNotChange(project) ||
				(rest.length === given.length &&
					'The Compose file has this name. Remove it in the tab Files.'),
			run: () => setDomains(project, of, rest).catch((error) => toast(error.message, 'bad')),
		},
	];
}

/** @param {import('./model.js').TabProps} props */
export default function Domains({ project }) {
	/** @type {{ enabled?: boolean, domains?: Domain[] }} */
	const { enabled, domains } = usePoll(() => get('/dcos/v1/domains'), POLL_MS).value ?? {};
	const rows = project.services.flatMap((of) =>
		[...new Set(of.sites)].map((host) => ({
			id: host + of.id,
			host,
			of,
			certificate: domains?.find((d) => d.name === host),
		})),
	);
	/** @type {import('./model.js').Column<Row>[]} */
	const columns = [
		{ name: 'Domain', kind: 'first', width: '40%', cell: (r) => siteLink(r.host) },
		{ name: 'Service', cell: (r) => r.of.service },
		{
			name: 'Certificate',
			kind: 'num',
			cell: (r) => r.certificate && html`<${State} of=${certificateState(r.certificate)} />`,
		},
		{
			name: 'Actions',
			kind: 'tool',
			hidden: true,
			cell: (r) =>
				html`<${Menu} label="Actions for ${r.host}" items=${() => actionsOf(project, r)} />`,
		},
	];
	return html`<${Section} title="Domains" note="The names at which visitors reach the project."
			actions=${html`<${Act} why=${mayNotChange(project)} run=${() => openDialog(Add, { project })}>Add a domain…<//>`}>
		${enabled === false && rows.length > 0 && html`<${HttpsOff} />`}
		${rows.map((r) => r.certificate?.failure && failure(r.certificate))}
		<${Table} label="Domains" columns=${columns} rows=${rows} empty=${{ icon: 'link', title: 'No domains yet' }} none="Add a domain to put a service on the web." /><//>`;
}
