/* SPDX-License-Identifier: Apache-2.0 */
/* Compose projects. A project is the apps of one group that carry its label. */
import { html, byText, count } from '../lib.js';
import { call, marathon } from '../api.js';
import { link, go } from '../router.js';
import { useLive, appState, failingWhy, changes } from '../live.js';
import {
	Page,
	Loaded,
	Later,
	Menu,
	Act,
	Ask,
	State,
	Facts,
	useLoad,
	useCalm,
	open,
	toast,
} from '../parts.js';
import { mayNot, mayNotCreate } from '../access.js';
import { appActions } from '../actions.js';
import { Table } from '../table.js';
import { LastFailure } from './history.js';

/** @typedef {{ id: string, labels: Record<string, string>, container: any, live: any }} Service */
/** @typedef {{ id: string, name: string, services: Service[] }} Project */

const LABEL = 'DCOS_COMPOSE_PROJECT';
const WORST_FIRST = ['bad', 'wait', 'busy', 'good', 'idle'];

/** @type {(apps: Service[], live: Map<string, unknown>) => Project[]} */
function projectsOf(apps, live) {
	const projects = new Map();
	for (const app of apps.filter((a) => live.has(a.id))) {
		const id = app.id.slice(0, app.id.lastIndexOf('/'));
		if (!projects.has(id)) projects.set(id, { id, name: app.labels[LABEL], services: [] });
		projects.get(id).services.push({ ...app, live: live.get(app.id) });
	}
	return [...projects.values()].sort((a, b) => byText(a.id, b.id));
}

/** @param {Service[]} services */
function stateOf(services) {
	const [worst] = services
		.map((s) => appState(s.live))
		.sort((a, b) => WORST_FIRST.indexOf(a[0]) - WORST_FIRST.indexOf(b[0]));
	const stopped = services.some(({ live }) => live.instances === 0 && !live.runOnce && !live.ended);
	return worst[0] === 'good' && stopped ? ['wait', 'partly stopped'] : worst;
}

/** @param {Service[]} services */
function sitesOf(services) {
	const hosts = services
		.flatMap((s) => Object.entries(s.labels))
		.filter(([key]) => /^HAPROXY_\d+_VHOST$/.test(key))
		.flatMap(([, names]) => names.split(','));
	return [...new Set(hosts)].map(
		(host) => html`<a href="//${host}" target="_blank" rel="noreferrer">${host}</a>${' '}`,
	);
}

/** @type {(services: Service[], list: string, pick: (row: any) => unknown) => string} */
const gather = (services, list, pick) =>
	[
		...new Set(
			services.flatMap((s) => s.container?.[list] ?? []).flatMap((row) => pick(row) ?? []),
		),
	].join(', ');

/** @type {{ cell: (p: Project) => unknown, [more: string]: unknown }[]} */
const projectColumns = [
	{
		name: 'Project',
		kind: 'first',
		cell: (p) => html`<a href=${link('compose', 'detail', p.id)}>${p.id.slice(1)}</a>`,
	},
	{ name: 'Status', cell: (p) => html`<${State} of=${stateOf(p.services)} />` },
	{ name: 'Services', cell: (p) => count(p.services.length, 'service') },
	{ name: 'Sites', cell: (p) => sitesOf(p.services) },
];

/** @type {{ cell: (s: Service) => unknown, [more: string]: unknown }[]} */
const serviceColumns = [
	{
		name: 'Service',
		kind: 'first',
		cell: (s) =>
			html`<a href=${link('services', 'detail', s.id)}>${s.labels.DCOS_COMPOSE_SERVICE}</a>`,
	},
	{
		name: 'Status',
		width: '36%',
		cell: ({ live }) => html`<${State} of=${appState(live)} />
			<span class="why">${failingWhy(live) || live.waitingFor}</span>`,
	},
	{ name: 'Running', cell: (s) => s.live.tasksRunning },
	{ name: 'Image', width: '30%', cell: (s) => s.container?.docker?.image.split('@')[0] },
	{
		name: 'Actions',
		kind: 'tool',
		hidden: true,
		cell: (s) => html`<${Menu} label="Actions for ${s.id}" items=${() => appActions(s.live)} />`,
	},
];

/** @param {Project} project */
function askDown({ id, name, services }) {
	const query = new URLSearchParams({
		partialUpdate: 'true',
		prune: 'true',
		force: 'true',
		managedBy: 'compose:' + id,
	});
	/** @type {(force: boolean, wanted: () => boolean) => Promise<void>} */
	async function run(_force, wanted) {
		// A release that waits would bring the services back. An older project has no releases.
		await call('DELETE', '/dcos/v1/compose/releases' + id).catch(() => {});
		await marathon('PUT', `groups?${query}`, { apps: [] });
		if (wanted()) go('compose');
		else toast(`${name} is being taken down`);
	}
	open(
		(/** @type {() => void} */ close) => html`
		<${Ask} title="Take ${name} down?" yes="Take down" danger close=${close} run=${run}
			text="This removes ${count(services.length, 'service')}. The volumes are kept." />`,
	);
}

/** @param {{ project: Project }} props */
function Detail({ project }) {
	const { id, name, services } = project;
	const sites = sitesOf(services);
	const update = link('compose', 'up', { id, name, group: id.slice(0, id.lastIndexOf('/')) });
	const actions = html`
		<${Act} why=${mayNot('delete', 'service', id)} run=${() => askDown(project)}>Take down…<//>
		<${Act} primary why=${mayNot('update', 'service', id)} to=${update}>Update<//>`;
	const facts = [
		['Status', html`<${State} of=${stateOf(services)} />`],
		['Sites', sites.length > 0 ? sites : ''],
		['Published ports', gather(services, 'portMappings', (port) => port.publish)],
		['Volumes', gather(services, 'volumes', (volume) => volume.external?.name)],
	];
	return html`
		<${Page} title=${name} path=${[['Compose', link('compose')]]} actions=${actions}>
			<${LastFailure} group=${id} />
			<section><${Facts} facts=${facts} /></section>
			<h2>Services</h2>
			<${Table} label="Services" columns=${serviceColumns} rows=${services} />
		<//>`;
}

/** @param {{ id?: string }} props */
function Projects({ id }) {
	const { apps } = useLive('apps', 'tasks');
	const list = useLoad(() => marathon('GET', 'apps?label=' + LABEL), [useCalm(changes.apps)]);
	const projects = projectsOf(list.value?.apps ?? [], apps);
	const project = projects.find((p) => p.id === id);
	if (project) return html`<${Detail} project=${project} />`;
	const actions = html`<${Act} primary why=${mayNotCreate('service')} to=${id ? link('compose', 'up', { id }) : link('compose', 'up')}>Run a project<//>`;
	const table = () => html`
		${id && html`<p class="hint">No project runs in ${id}.</p><${LastFailure} group=${id} />`}
		<${Table} label="Projects" columns=${projectColumns} rows=${projects}
			empty=${{ icon: 'catalog', title: 'No projects yet' }}
			none="Choose a folder with a compose.yaml, or run dcos compose up beside it." />`;
	return html`<${Page} title="Compose" actions=${actions}><${Loaded} from=${list}>${table}<//><//>`;
}

const form = () => import('./composeup.js');

/** @param {{ parts: string[], query: URLSearchParams }} props */
export default function Compose({ parts: [, what, id], query }) {
	return what === 'up'
		? html`<${Later} key=${String(query)} load=${form} query=${query} />`
		: html`<${Projects} id=${id} />`;
}
