/* SPDX-License-Identifier: Apache-2.0 */
/* Ctrl-K: to every page and object, and every action on one, by typing some of its letters. */
import { html, useState, useMemo, useRef, useEffect } from './lib.js';
import { rows, cluster, appState, nodeState, taskState, nodeName, groupOf } from './live.js';
import { get, cosmos } from './api.js';
import { go } from './router.js';
import { PageDialog, open, copyText, toast, switchTheme } from './parts.js';
import { views } from './views.js';
import { appActions, groupActions, taskActions, rollBack, mayNotRollBack } from './actions.js';
import { mayNotFollow, openWay } from './remedies.js';
import { TASKS, placed } from './ways.js';
import { containerActions } from './project/overview.js';
import { mayNotCreate, mayNotDo, secretNames, accountActions } from './access.js';
import { qualifiedName } from './names.js';

const SHOWN = 40, OF_A_KIND = 200;
const TAGGED = 5, PARENTS = 30;            /* images whose tags, ZooKeeper nodes whose children are loaded */
const to = (...parts) => () => go(...parts);
const again = () => dispatchEvent(new Event('changed'));        /* for the page behind */

/* What else people call an action. */
const synonyms = { Scale: 'instances', Edit: 'change configure', Duplicate: 'copy clone', Restart: 'redeploy', Suspend: 'stop', Resume: 'start', Remove: 'delete destroy', Delete: 'remove', Logs: 'output stdout stderr', Terminal: 'shell console exec ssh',
	Kill: 'stop', Drain: 'maintenance', Run: 'start create new deploy launch', New: 'create add', Explain: 'why timeline events', Versions: 'history diff restore', Switch: 'theme', Log: 'sign logout login',
	Use: 'security login', Turn: 'security', Uninstall: 'remove delete', Change: 'edit configure update', Stop: 'kill' };
const alsoOf = x => `${x.also ?? ''} ${synonyms[x.name.split(/[ …]/)[0]] ?? ''}`.trim();
/* Those of one row, and those that only rows in another state have. */
const verbsOf = actions => 'resume suspend reactivate deactivate pause cancel remove ' + actions.map(x => `${x.name} ${alsoOf(x)}`).join(' ').toLowerCase();

const serviceTabs = { Logs: 'log', Explain: 'explain', Configuration: 'configuration', Versions: 'versions' };
const serviceActions = a => [...appActions(a),
	...Object.entries(serviceTabs).map(([name, tab]) => ({ name, run: to('services', 'detail', a.id, tab) }))];

/* The view behind a dialog shows its result. */
const actionOf = way => ({ name: way.name, also: way.also, why: mayNotFollow(way), run() { go(...way.at); if (way.dialog) openWay(way); } });
const labelled = x => ({ ...x, name: x.name.replace(/(?<= (?:a \w+|to \w+|data|token))…?$/, ':') });      /* "Add a domain: shop" */
const projectActions = project => TASKS.filter(way => way.tab).map(way => labelled(actionOf(placed(way, project.id))));

/* Pages below a view: [title, view, part] */
const subpages = [['Repositories', 'catalog', 'repositories'], ['DNS names', 'networking', 'names'],
	['Virtual networks', 'networking', 'networks'], ['User groups', 'users', 'groups'], ['Service accounts', 'users', 'services'], ['Tenants', 'users', 'tenants'],
	['Virtual addresses', 'networking', 'addresses'], ['Map of nodes', 'nodes', { as: 'map' }], ['Ended tasks', 'tasks', { ended: 'yes' }]];

/* "Scale…", "Run now", "Remove group…", each with what it is done to. */
function phrase(name, of) {
	const [, verb, now = ''] = /^(.*?)( now| permanently)?…?$/.exec(name);
	return [verb, of].filter(Boolean).join(' ') + now;
}

/* All words are in the text; those at the beginning of it or of a part count more. NaN: it does not fit. */
function score(text, words) {
	const low = text.toLowerCase();
	let sum = 0;
	for (const word of words) {
		const at = low.indexOf(word);
		if (at < 0) return NaN;
		sum += (at === 0 || /[\s/.-]/.test(low[at - 1]) ? 10 : 1) - low.length / 1000;
	}
	return sum;
}

/* "run backup" asks for "Run backup now", not for "Stop run 1 of backup". */
const verbPoints = ({ kind, name }, words) =>
	kind === 'action' && words.length > 1 && name.toLowerCase().startsWith(words[0] + ' ') ? 3 : 0;

/* "restart shop" asks for the group /shop, not for /shop/db. */
const wholePoints = ({ name }, words) => `${name.toLowerCase()} `.includes(words.at(-1) + ' ') ? 1.5 : 0;

/* Rows worth a closer look: those with the most words in their text; any, if all words name actions. */
function near(list, words, text, verbs) {
	const any = words.every(w => verbs.includes(w)), out = [];
	for (const row of list) {
		const low = text(row).toLowerCase(), hits = words.filter(w => low.includes(w)).length;
		if (any || hits > 0) out.push({ row, rank: hits - low.length / 1000 });
	}
	return out.sort((a, b) => b.rank - a.rank).slice(0, OF_A_KIND).map(one => one.row);
}

/*
 * What the live rows don't have. Returns known(key, load): the result of load(), or that of the
 * last search (at first []) until it is there. Each is loaded once per search, and only if needed.
 * `pending` has the keys that are being loaded.
 */
const cache = new Map();
function loader(pending, loaded) {
	const asked = new Set();
	return (key, load) => {
		if (!asked.has(key)) {
			asked.add(key);
			pending.add(key);
			Promise.resolve().then(load).catch(() => [])       /* without permission, or now */
				.then(value => { cache.set(key, value); pending.delete(key); loaded(); });
		}
		return cache.get(key) ?? [];
	};
}

/* The modules that know what can be done with objects. */
const modules = async () => Object.assign({}, ...await Promise.all(
	['nodes', 'jobs', 'secrets', 'masters', 'users', 'tenants', 'catalog', 'images', 'zookeeper'].map(name => import(`./views/${name}.js`))));

const serviceName = a => a.project ? qualifiedName(a.id) : a.id;
const copyAddress = n => ({ name: 'Copy the address of', run: () => copyText(n.ip) });

/*
 * Each source adds what one part of the page has. Its arguments:
 *   object(kind, name, run, first, note, also), action(x, of, first)   add a result; first: its rank
 *   all(kind, list, { text, name, actions, add })                add the rows that may fit
 *   words  what is typed, in lower case; known: see loader();  m: the exports of `modules`
 */
function basics({ object, action, all, known, words }, m) {
	for (const v of views) if (!v.needs?.()) object('page', v.title, to(v.path), 5);
	action({ name: 'Run a service', why: mayNotCreate('service'), run: to('services', 'create') }, '', 4);
	const projects = new Map([...rows.apps.values()].filter(a => a.project).map(a => [groupOf(a.id), { id: groupOf(a.id), name: a.project }]));
	all('project', [...projects.values()], { text: p => p.id.slice(1), actions: projectActions, add: p => object('project', p.id.slice(1), to('projects', p.id.slice(1)), 4) });
	all('service', [...rows.apps.values()].filter(a => a.project && !a.schedule), { text: a => qualifiedName(a.id), actions: a => containerActions(a).map(labelled) });
	all('service', [...rows.apps.values()], { text: a => a.project ? `${a.id} ${a.service}` : a.id, name: serviceName, actions: serviceActions, add: a => object('service', serviceName(a), to('services', 'detail', a.id), 3, appState(a)[1], a.project && a.id) });
	const plan = m.schedule && words.length > 0 && !mayNotDo('see nodes') ? known('maintenance', m.schedule) : {};
	all('server node', [...rows.nodes.values()].filter(n => n.cpus), { text: n => `${nodeName(n)} ${n.ip}`, name: nodeName,
		actions: m.nodeActions && (n => [...m.nodeActions(n), copyAddress(n), ...m.windowOf(plan, n) ? [m.cancelMaintenance(n, again)] : []]),
		add: n => object('server', nodeName(n), to('nodes', n.id.slice(6)), 2, `${n.ip}, ${nodeState(n)[1]}`, n.role) });
}

function workloads({ object, action, all }) {
	action({ name: 'Switch between light and dark', run: switchTheme });
	for (const way of TASKS) if (way.view) action(actionOf(placed(way)), '', 2);
	for (const x of accountActions()) action(x);
	for (const [title, view, part] of subpages)
		if (!views.find(v => v.path === view).needs?.()) object('page', title, to(view, part), 1);
	const groups = new Map();
	for (const id of rows.apps.keys())
		for (let end = id.indexOf('/', 1); end > 0; end = id.indexOf('/', end + 1)) {
			const group = id.slice(0, end);
			(groups.get(group) ?? groups.set(group, []).get(group)).push(id);
		}
	all('group', [...groups.keys()], { text: id => id, actions: id => groupActions(id, groups.get(id)), add: id => object('group', id, to('services', 'overview', id), 2) });
	all('deployment', cluster.deployments, { text: d => d.affectedApps.join(' '), add: d => object('deployment', d.affectedApps.join(' '), to('deployments'), 0),
		actions: d => [{ name: 'Roll back the deployment of', also: 'rollback', why: mayNotRollBack(d), run: () => rollBack(d) }] });
	all('task', [...rows.tasks.values()], { text: t => t.task || t.id, add: t => object('task', t.task || t.id, to('tasks', t.id), t.ended ? -2 : 0, taskState(t)[1]),
		actions: t => t.ended ? [] : [...taskActions(t), { name: 'Details', run: to('tasks', t.id, 'details') }] });
}

function jobs({ object, action, all, known }, m) {
	const list = known('jobs', () => get('/service/metronome/v1/jobs?embed=schedules&embed=activeRuns'));
	action({ name: 'New job', why: mayNotCreate('job'), run: to('jobs', 'create') });
	all('job', list, { text: j => j.id, actions: j => m.jobActions(j, again), add: j => object('job', j.id, to('jobs', 'detail', j.id), 2) });
	all('run', list.flatMap(j => j.activeRuns ?? []), { text: r => `run ${r.id} of ${r.jobId}`, actions: r => [m.stopRun(r.jobId, r.id, again)] });
}

function secrets({ object, action, all, known }, m) {
	action(m.newSecret(again));
	all('secret', known('secrets', secretNames), { text: name => name, actions: name => m.secretActions(name, again), add: name => object('secret', name, () => m.showSecret(name), 1) });
}

function packages({ object, action, all, known }, m) {
	const list = what => known(what, async () => (await cosmos(what)).packages);
	all('package', list('package/search'), { text: p => p.name, actions: p => [{ name: 'Install', run: to('catalog', p.name) }], add: p => object('package', p.name, to('catalog', p.name), 0) });
	all('package', list('package/list'), { text: p => p.appId, actions: p => [m.uninstall(m.packageNameOf(p), p.appId, again),
		{ name: 'Change the package options of', run: to('catalog', m.packageNameOf(p), { change: p.appId }) }] });
	action(m.addRepository(again));
	all('repository', known('repositories', m.repositories), { text: r => r.name, name: r => 'repository ' + r.name,
		actions: r => [m.removeRepository(r, again)], add: r => object('repository', r.name, to('catalog', 'repositories'), 0) });
}

function images({ object, all, known, words }, m) {
	const names = known('images', m.imageNames);
	all('image', names, { text: name => name, add: name => object('image', name, to('images', name), 1) });
	const tags = near(names, words.map(w => w.split(':')[0]), name => name, '').slice(0, TAGGED)
		.flatMap(name => known('tags of ' + name, () => m.tagsOf(name)).map(tag => [name, tag]));
	all('image', tags, { text: t => t.join(':'), actions: t => m.tagActions(...t, again), add: t => object('image', t.join(':'), to('images', t[0]), 0) });
}

const accountKinds = { users: 'user', groups: 'user group', services: 'service account' };
const withObject = x => ({ ...x, name: x.name.replace(/(password)…/, '$1 for').replace(/(user|permission)…/, '$1 to').replace('group…', 'group:') });

function accounts({ object, action, all, known }, m) {
	action(m.newAccount(false, again));
	action({ ...m.newAccount(true, again), name: 'New user group' });
	action(m.newTenant());
	if (mayNotDo('manage users')) return;
	for (const x of known('modes', async () => m.modeActions(await m.security(), again))) action(x);
	for (const [kind, word] of Object.entries(accountKinds)) {
		const one = kind === 'groups' ? 'group' : 'user';
		const list = known(kind, async () => (await m.accountsOf(kind)).map(x => x.uid || x.gid));
		all(word, list, { text: id => id, name: id => `${word} ${id}`, add: id => object(word, id, to('users', one, id), 1),
			actions: id => [...m.userActions(kind, id, again), ...m.rightsActions(one, id, again),
				{ name: 'Revoke a permission or membership of', run: to('users', one, id) }].map(withObject) });
	}
}

function machinery({ object, action, all, known }, m) {
	action({ name: 'Transfer leadership', why: mayNotDo('transfer leadership'), run: m.handOn });
	all('master', [...rows.nodes.values()].filter(n => !n.cpus), { text: n => `${nodeName(n)} ${n.ip}`, name: nodeName, actions: n => [copyAddress(n)],
		add: n => object('master', nodeName(n), to('masters'), 2, `${n.ip}, ${nodeState(n)[1]}`) });
	const units = known('components', async () => mayNotDo('see components') ? [] : (await get('/system/health/v1/units')).units);
	all('component', units, { text: u => u.name, add: u => object('component', u.name, to('components', u.id), 0, 'log') });
	const frameworks = known('frameworks', async () => mayNotDo('see nodes') ? [] : (await get('/mesos/master/state-summary')).frameworks);
	all('framework', frameworks, { text: f => f.name, add: f => object('framework', f.name, to('tasks', { find: f.id }), 0) });
}

/* There are several DNS names for each task, so they are loaded only for words that ask for one. */
function networking({ object, all, known, words }) {
	if (mayNotDo('see networks')) return;
	const add = (kind, tab, path, namesIn) => all(kind, known(path, async () => [...new Set(namesIn(await get(path)))]),
		{ text: name => name, add: name => object(kind, name, to('networking', tab, { find: name }), -1) });
	add('virtual address', 'addresses', '/net/v1/vips', vips => vips.map(v => v.vip));
	add('virtual network', 'networks', '/mesos/overlay-master/state', state => state.network.overlays.map(o => o.name));
	if (words.some(w => /[a-z]\.|^dns$/.test(w)))
		add('DNS name', 'names', '/net/v1/records', records => records.map(r => r.name.replace(/\.$/, '')));
}

/* The top of the tree is searched by name. Any other node is found by its path. */
function zookeeper({ object, all, known, typed }, m) {
	if (mayNotDo('see ZooKeeper')) return;
	const found = new Set(), parents = ['/'];
	const below = key => known('znode ' + key, () => m.childrenOf(key)).filter(n => n.key !== '*');
	for (let i = 0; i < parents.length && i < PARENTS; i++)
		for (const n of below(parents[i])) {
			found.add(n.key);
			if (n.isLazy) parents.push(n.key);
		}
	const parent = /(?:^|\s)(\/.+)\//.exec(typed)?.[1];
	if (parent) for (const n of below(parent)) found.add(n.key);
	all('ZooKeeper node', [...found], { text: key => key, add: key => object('ZooKeeper node', key, to('zookeeper', key), -1) });
}

function everything(typed, words, known) {
	const out = [], m = known('modules', modules);
	const object = (kind, name, run, first, note, also) => out.push({ kind, name, run, first, note, also });
	const action = (x, of = '', first = 1) => out.push({ kind: 'action', name: phrase(x.name, of), run: x.why ? () => toast(x.why, 'wait') : x.run, why: x.why, first: x.why ? first - 5 : first, also: alsoOf(x) });
	const all = (kind, list, { text, actions, add, name = text }) => {
		const found = near(list, words, row => `${kind} ${text(row)}`, list.length > 0 && actions ? verbsOf(actions(list[0])) : '');
		if (add) found.forEach(add);
		if (words.length > 0 && actions) for (const row of found) for (const x of actions(row)) action(x, name(row));
	};
	const sources = words.length === 0 ? [basics] : !m.schedule ? [basics, workloads]
		: [basics, workloads, jobs, secrets, packages, images, accounts, machinery, networking, zookeeper];
	for (const source of sources) source({ object, action, all, known, typed, words }, m);
	return out;
}

function Palette({ close }) {
	const [typed, type] = useState(''), [picked, pick] = useState(null), [loaded, load] = useState(0), list = useRef();
	const [pending] = useState(() => new Set()), [known] = useState(() => loader(pending, () => load(n => n + 1)));
	const found = useMemo(() => {
		const words = typed.toLowerCase().split(/\s+/).filter(Boolean), out = [], keys = new Set();
		for (const one of everything(typed, words, known)) {
			const points = score(`${one.name} ${one.kind} ${one.note || ''} ${one.also || ''}`, words);
			if (Number.isNaN(points)) continue;
			let key = one.kind + one.name;
			while (keys.has(key)) key += '+';
			keys.add(key);
			out.push({ ...one, key, points: points + one.first + verbPoints(one, words) + wholePoints(one, words) });
		}
		return out.sort((a, b) => b.points - a.points).slice(0, SHOWN);
	}, [typed, loaded]);
	/* The selection stays on its result while others arrive. */
	const at = Math.max(0, found.findIndex(one => one.key === picked)), set = i => pick(found[i]?.key);
	useEffect(() => list.current?.querySelector('[aria-selected=true]')?.scrollIntoView({ block: 'nearest' }), [at]);
	const run = one => { close(); one?.run(); };
	const keys = e => {
		const move = { ArrowDown: 1, ArrowUp: -1 }[e.key];
		if (move) { e.preventDefault(); set((at + move + found.length) % Math.max(1, found.length)); }
		if (e.key === 'Enter') { e.preventDefault(); if (found[at] || pending.size === 0) run(found[at]); }
	};
	return html`
		<${PageDialog} title="Search" onClose=${close}>
			<input autofocus role="combobox" aria-expanded="true" aria-controls="found" aria-activedescendant=${found[at] && 'found-' + at} aria-label="A page, project, service, server or action"
				placeholder="A page, project, service, server or action" autocomplete="off" spellcheck=${false} value=${typed} onInput=${e => { type(e.target.value); pick(null); }} onKeyDown=${keys} />
			<ul id="found" class="found" role="listbox" aria-label="Results" ref=${list}>${found.map((one, i) => html`
				<li key=${one.key} id=${'found-' + i} role="option" aria-selected=${i === at ? 'true' : 'false'} class=${one.why ? 'quiet' : ''} title=${one.why || null} onMouseMove=${() => set(i)} onClick=${() => run(one)}>
					<span>${one.name}</span><span class="quiet">${one.why ? 'unavailable' : one.note ? one.note + ' · ' + one.kind : one.kind}</span></li>`)}</ul>
			${found.length === 0 && html`<p class="quiet" role="status">${pending.size > 0 ? 'Searching…' : 'No results.'}</p>`}
		<//>`;
}

export function openPalette(closed) {
	open(close => html`<${Palette} close=${() => { close(); closed(); }} />`);
}
