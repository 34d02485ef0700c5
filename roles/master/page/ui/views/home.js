/* SPDX-License-Identifier: Apache-2.0 */
/* The first view: what needs somebody, then each project and each other service at a glance. */
import { html, useMemo, byText } from '../lib.js';
import { link, projectLink, amend } from '../router.js';
import { useLive, rows, cluster, changes, appState, groupOf } from '../live.js';
import {
	Page,
	Section,
	Later,
	Act,
	State,
	Since,
	Icon,
	Filter,
	Empty,
	Problem,
	fits,
	usePoll,
} from '../parts.js';
import { mayNotCreate, mayNotSee } from '../access.js';
import { Table } from '../table.js';
import { Problems, useProblems } from '../problems.js';
import { Work } from '../work.js';
import { listVolumes, isOriginal, standbysOf } from '../volumes.js';
import { Starts } from '../project/starts.js';
import {
	COMPOSE,
	GIT,
	getIfAny,
	stateOf,
	safetyOfAll,
	addressesOf,
	titleOf,
	hasFailed,
	worstFirst,
} from '../project/model.js';

/** @typedef {import('../project/model.js').Release} Release */
/** @typedef {import('../volumes.js').Volume} Volume */
/** @typedef {{ id: string, cloneOf?: string, current?: Release, newest?: Release }} Stored */
/** @typedef {Stored & { to: string, services: import('../project/model.js').Service[], state: string[], data?: string[] }} Entry */

const POLL_MS = 3000;
const CARDS_MAX = 24; /* more projects are rows of a table, which draws only those in sight */
const FILTER_FROM = 7;

/** A project that follows a repository has no release until its first build has ended. */
async function loadStored() {
	const lists = await Promise.all(
		[`${GIT}/projects`, `${COMPOSE}/projects?brief=true`].map(getIfAny),
	);
	return lists.flatMap((list) => list?.projects ?? []);
}

/** By the services that use them, and by their groups. @param {Volume[]} volumes */
function byOwner(volumes) {
	/** @type {Map<string, Volume[]>} */
	const index = new Map();
	for (const v of volumes.filter(isOriginal)) {
		const users = v.users ?? [];
		for (const id of new Set([...users, ...[v.name, ...users].map(groupOf)]))
			if (!index.get(id)?.push(v)) index.set(id, [v]);
	}
	return index;
}

/** The projects and the other services, troubled ones first. @type {(stored: Stored[], volumes?: Volume[]) => Entry[][]} */
function entriesOf(stored, volumes) {
	/** @type {Map<string, Stored & Pick<Entry, 'services'>>} */
	const projects = new Map(stored.map((p) => [p.id, { ...p, services: [] }]));
	const owned = byOwner(volumes ?? []);
	const standbys = standbysOf(volumes ?? []);
	const dataOf = (id = '') => volumes && safetyOfAll(owned.get(id) ?? []);
	const plain = [];
	for (const a of rows.apps.values()) {
		const id = groupOf(a.id);
		if (standbys.has(a.id)) continue;
		if (!a.project) plain.push(a);
		else if (!projects.get(id)?.services.push(a)) projects.set(id, { id, services: [a] });
	}
	const others = [];
	for (const a of plain) {
		const members = projects.get(groupOf(a.id))?.services;
		if (members?.length) members.push(a); /* as in useMembers */
		else others.push(a);
	}
	const rank = (/** @type {Entry} */ { state }) => (state[0] === 'busy' ? ['good'] : state);
	return [
		[...projects.values()].map((p) => ({
			...p,
			to: projectLink(p.id),
			state: stateOf(p.services, p.newest),
			data: dataOf(p.id),
		})),
		others.map((a) => ({
			id: a.id,
			services: [a],
			to: link('services', 'detail', a.id),
			state: appState(a),
			data: dataOf(a.id),
		})),
	].map((list) => list.sort((a, b) => worstFirst(rank(a), rank(b)) || byText(a.id, b.id)));
}

/** @param {Entry} entry */
function addressOf({ services }) {
	const [first, ...more] = addressesOf(services);
	if (!first) return html`<span class="quiet">No domain or published port</span>`;
	return html`${first}${more.length > 0 && html`<span class="quiet"> +${more.length}</span>`}`;
}

/** @param {Entry} entry */
function releaseOf({ current, newest, services: [first] }) {
	const failed =
		hasFailed(newest) && html`<span class="bad-text"> · release ${newest?.number} failed</span>`;
	const age = (time = '') =>
		html`<span class="quiet"> · <${Since} at=${Date.parse(time)} /> ago</span>`;
	if (current) return html`Release ${current.number}${failed || age(current.created)}`;
	if (!first || first.project) return html`No release yet${failed}`;
	return html`${first.image?.split('@')[0].split('/').at(-1) ?? 'A command'}${age(first.configured ?? first.version)}`;
}

/** @param {Entry} entry */
const dataOf = ({ data }) =>
	data &&
	html`<span class="safety ${data[0]}"><${Icon} name="shield" /><span>${data[1]}</span></span>`;

/** @param {Entry} entry */
const card = (entry) => html`
	<li key=${entry.id} class="card project">
		<div class="head"><span class="pkgicon letter" aria-hidden="true">${entry.id[1].toUpperCase()}</span>
			<div><h2><a href=${entry.to}>${entry.id.slice(1)}</a></h2><p>${addressOf(entry)}</p></div>
			<${State} of=${entry.state} /></div>
		<div><p><${Icon} name="commit" />${releaseOf(entry)}</p>
			<p class="quiet">${entry.current && titleOf(entry.current)}</p></div>
		<div class="between">${dataOf(entry)}${entry.cloneOf && html`<span class="quiet">Copy of ${entry.cloneOf.slice(1)}</span>`}</div>
	</li>`;

/** @type {import('../project/model.js').Column<Entry>[]} */
const COLUMNS = [
	{
		name: 'Name',
		kind: 'first',
		width: '19%',
		cell: (e) => html`<a href=${e.to}>${e.id.slice(1)}</a>`,
	},
	{ name: 'Status', width: '15%', cell: (e) => html`<${State} of=${e.state} />` },
	{ name: 'Address', cell: addressOf },
	{ name: 'Release', kind: 'rare', cell: releaseOf },
	{ name: 'Data', cell: dataOf },
];

/** @param {{ list: Entry[] }} props */
const Projects = ({ list }) =>
	list.length > CARDS_MAX
		? html`<${Table} label="Projects" columns=${COLUMNS} rows=${list} />`
		: html`<ul class="cards" aria-label="Projects">${list.map(card)}</ul>`;

const Welcome = () =>
	mayNotCreate('service')
		? html`<${Empty} icon="components" title="No projects">${mayNotSee('service') || 'Nothing runs that you may see.'}<//>`
		: html`<${Section} title="Deploy your first project"
			note="A project is a compose.yaml, with its releases, variables, domains and data."><${Starts} /><//>`;

/** @param {{ typed: string }} props */
function Overview({ typed }) {
	useLive('apps', 'state');
	const stored = usePoll(loadStored, POLL_MS);
	const volumes = usePoll(listVolumes, POLL_MS).value;
	/** @type {import('../problems.js').Listed[]} */
	const problems = useProblems() ?? [];
	/** @type {Entry[][]} */
	const all = useMemo(
		() => entriesOf(stored.value ?? [], volumes),
		[stored.value, volumes, changes.apps],
	);
	const find = typed.trim().toLowerCase();
	/** @param {Entry} e */
	const matches = (e) => fits(find, [e.id, e.state[1], ...e.services.map((s) => s.sites)]);
	const [projects, others] = useMemo(() => all.map((list) => list.filter(matches)), [all, find]);
	const filter = html`<${Filter} value=${typed} onInput=${(text = '') => amend({ find: text })} />`;
	const actions = html`${(typed || all[0].length + all[1].length >= FILTER_FROM) && filter}
		<${Act} primary why=${mayNotCreate('service')} to="#/new">New project<//>`;
	const content = () => html`
		${stored.error?.status >= 500 && html`<${Problem} error=${stored.error} />`}
		<${Problems} list=${problems.filter((p) => p.severity !== 'notice')} />
		<${Work} />
		${all[0].length === 0 && !find && html`<${Welcome} />`}
		${projects.length > 0 && html`<${Projects} list=${projects} />`}
		${find && projects.length + others.length === 0 && html`<${Empty}>Nothing matches the filter.<//>`}
		${others.length > 0 && html`<${Section} title="Other services"><${Table} label="Other services" columns=${COLUMNS} rows=${others} /><//>`}
		<${Problems} list=${problems.filter((p) => p.severity === 'notice')} />`;
	return html`<${Page} title="Projects" actions=${actions}>
		${cluster.loaded && (stored.value || stored.error) ? content() : html`<p class="quiet">Loading…</p>`}<//>`;
}

const place = () => import('../project/place.js');

/** @param {{ parts: string[], query: URLSearchParams }} props */
export default function Home({ parts: [, name, tab, item], query }) {
	return name
		? html`<${Later} key=${name} load=${place} id=${'/' + name} ...${{ tab, item, query }} />`
		: html`<${Overview} typed=${query.get('find') ?? ''} />`;
}
