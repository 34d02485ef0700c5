/* SPDX-License-Identifier: Apache-2.0 */
/* Ctrl-K: to every page and object, and every action on one, by typing some of its letters. */
import { html, useState, useMemo, useRef, useEffect } from './lib.js';
import { rows, cluster, appState, nodeState, taskState, nodeName } from './live.js';
import { get, cosmos } from './api.js';
import { go } from './router.js';
import { PageDialog, open, copyText, toast, switchTheme } from './parts.js';
import { views } from './views.js';
import { appActions, groupActions, taskActions, rollBack, mayNotRollBack } from './actions.js';
import { mayNotCreate, mayNotDo, secretNames, accountActions } from './access.js';

const SHOWN = 40, OF_A_KIND = 200;
const to = (...parts) => () => go(...parts);
const again = () => dispatchEvent(new Event('changed'));        /* for the page behind */

/* What else people call an action. */
const synonyms = { Scale: 'instances', Edit: 'change configure', Duplicate: 'copy clone', Restart: 'redeploy', Suspend: 'stop', Resume: 'start', Remove: 'delete destroy', Delete: 'remove', Logs: 'output stdout stderr', Terminal: 'shell console exec ssh',
	Kill: 'stop', Drain: 'maintenance', Run: 'start create new deploy launch', New: 'create add', Explain: 'why timeline events', Versions: 'history diff', Switch: 'theme', Log: 'sign logout login' };
const verbsOf = actions => actions.map(x => `${x.name} ${synonyms[x.name.split(/[ …]/)[0]] || ''}`).join(' ').toLowerCase();

const serviceTabs = { Logs: 'log', Explain: 'explain', Configuration: 'configuration', Versions: 'versions' };
const serviceActions = a => [...appActions(a),
	...Object.entries(serviceTabs).map(([name, tab]) => ({ name, run: to('services', 'detail', a.id, tab) }))];

/* Pages below a view: [title, view, part] */
const subpages = [['Repositories', 'catalog', 'repositories'], ['DNS names', 'networking', 'names'],
	['Virtual networks', 'networking', 'networks'], ['User groups', 'users', 'groups'], ['Service accounts', 'users', 'services']];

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

/* Rows worth a closer look: a word is in their text, or all of them name actions. */
function near(list, words, text, verbs) {
	const out = [], any = words.every(w => verbs.includes(w));
	for (const row of list)
		if ((any || words.some(w => text(row).toLowerCase().includes(w))) && out.push(row) >= OF_A_KIND) break;
	return out;
}

const accounts = kind => async () => mayNotDo('manage users') ? []
	: (await (await import('./views/users.js')).accountsOf(kind)).map(x => x.uid || x.gid);
const accountKinds = { users: 'user', groups: 'user group', services: 'service account' };

/* What the live rows don't have: [kind, where its list comes from], with the modules that know what can be done with them. */
const lists = {
	jobs: async () => get('/service/metronome/v1/jobs?embed=schedules'),
	secrets: secretNames,
	packages: async () => (await cosmos('package/search')).packages,
	images: async () => (await get('/dcos/v1/registry/_catalog?n=1000')).repositories,
	users: accounts('users'), groups: accounts('groups'), services: accounts('services'),
	components: async () => mayNotDo('see components') ? [] : (await get('/system/health/v1/units')).units,
	frameworks: async () => mayNotDo('see nodes') ? [] : (await get('/mesos/master/state-summary')).frameworks,
	modules: async () => Object.assign({}, ...await Promise.all([import('./views/nodes.js'), import('./views/jobs.js'), import('./views/secrets.js'), import('./views/masters.js'), import('./views/users.js')])),
};
const more = Object.fromEntries(Object.keys(lists).map(kind => [kind, []]));

function everything(words) {
	const out = [], { nodeActions, jobActions, secretActions, newSecret, showSecret, handOn, newAccount, userActions } = more.modules;
	const object = (kind, name, run, first, note) => out.push({ kind, name, run, first, note });
	const action = (x, of = '', first = 1) => out.push({ kind: 'action', name: phrase(x.name, of), run: x.why ? () => toast(x.why, 'wait') : x.run, why: x.why, first: x.why ? first - 5 : first, also: synonyms[x.name.split(/[ …]/)[0]] });
	const all = (kind, list, { text, actions, add, name = text }) => {
		const found = near(list, words, row => `${kind} ${text(row)}`, list.length > 0 && actions ? verbsOf(actions(list[0])) : '');
		found.forEach(add);
		if (words.length > 0 && actions) for (const row of found) for (const x of actions(row)) action(x, name(row));
	};

	const allowed = views.filter(v => !v.needs?.());
	for (const v of allowed) object('page', v.title, to(v.path), 5);
	action({ name: 'Run a service', why: mayNotCreate('service'), run: to('services', 'create') }, '', 4);
	const apps = [...rows.apps.values()];
	all('service', apps, { text: a => a.id, actions: serviceActions, add: a => object('service', a.id, to('services', 'detail', a.id), 3, appState(a)[1]) });
	all('node', [...rows.nodes.values()].filter(n => n.cpus), { text: n => `${nodeName(n)} ${n.ip}`, name: nodeName, actions: nodeActions && (n => [...nodeActions(n), { name: 'Copy the address of', run: () => copyText(n.ip) }]),
		add: n => object(n.role, nodeName(n), to('nodes', n.id.slice(6)), 2, `${n.ip}, ${nodeState(n)[1]}`) });
	if (words.length === 0) return out;

	action({ name: 'New job', why: mayNotCreate('job'), run: to('jobs', 'create') });
	if (newSecret) action(newSecret(again));
	if (newAccount) {
		action(newAccount(false, again));
		action({ ...newAccount(true, again), name: 'New user group' });
	}
	for (const x of accountActions()) action(x);
	if (handOn) action({ name: 'Transfer leadership', why: mayNotDo('transfer leadership'), run: handOn });
	action({ name: 'Switch between light and dark', run: switchTheme });
	for (const [title, view, part] of subpages)
		if (allowed.some(v => v.path === view)) object('page', title, to(view, part), 1);
	const groups = new Set(apps.flatMap(a => a.id.split('/').slice(1, -1).map((_, i, parts) => '/' + parts.slice(0, i + 1).join('/'))));
	all('group', [...groups], { text: id => id, actions: groupActions, add: id => object('group', id, to('services', 'overview', id), 2) });
	all('master', [...rows.nodes.values()].filter(n => !n.cpus), { text: n => `${nodeName(n)} ${n.ip}`, name: nodeName, actions: n => [{ name: 'Copy the address of', run: () => copyText(n.ip) }],
		add: n => object('master', nodeName(n), to('masters'), 2, `${n.ip}, ${nodeState(n)[1]}`) });
	all('job', more.jobs, { text: j => j.id, actions: jobActions && (j => jobActions(j, again)), add: j => object('job', j.id, to('jobs', 'detail', j.id), 2) });
	all('secret', more.secrets, { text: name => name, actions: secretActions && (name => secretActions(name, again)), add: name => object('secret', name, () => showSecret(name), 1) });
	all('package', more.packages, { text: p => p.name, actions: p => [{ name: 'Install', run: to('catalog', p.name) }], add: p => object('package', p.name, to('catalog', p.name), 0) });
	all('image', more.images, { text: name => name, add: name => object('image', name, to('images', name), 1) });
	for (const [kind, word] of Object.entries(accountKinds))
		all(word, more[kind], { text: id => id, name: id => `${word} ${id}`,
			actions: id => userActions?.(kind, id, again).map(x => ({ ...x, name: x.name.replace('password', 'password for') })) || [],
			add: id => object(word, id, to('users', kind === 'groups' ? 'group' : 'user', id), 1) });
	all('component', more.components, { text: u => u.name, add: u => object('component', u.name, to('components', u.id), 0, 'log') });
	all('framework', more.frameworks, { text: f => f.name, add: f => object('framework', f.name, to('tasks', { find: f.id }), 0) });
	all('deployment', cluster.deployments, { text: d => d.affectedApps.join(' '), actions: d => [{ name: 'Roll back the deployment of', why: mayNotRollBack(d), run: () => rollBack(d) }], add: () => {} });
	all('task', [...rows.tasks.values()].filter(t => !t.ended), { text: t => t.task || t.id, actions: taskActions, add: t => object('task', t.task || t.id, to('tasks', t.id), 0, taskState(t)[1]) });
	return out;
}

function Palette({ close }) {
	const [typed, type] = useState(''), [at, set] = useState(0), [loaded, load] = useState(0), list = useRef();
	useEffect(() => { for (const kind in lists) lists[kind]().then(value => { more[kind] = value; load(n => n + 1); }, () => { /* without permission, or now */ }); }, []);
	const found = useMemo(() => {
		const words = typed.toLowerCase().split(/\s+/).filter(Boolean), out = [];
		for (const one of everything(words)) {
			const points = score(`${one.name} ${one.kind} ${one.note || ''} ${one.also || ''}`, words);
			if (!Number.isNaN(points)) out.push({ ...one, points: points + one.first });
		}
		return out.sort((a, b) => b.points - a.points).slice(0, SHOWN);
	}, [typed, loaded]);
	useEffect(() => list.current?.querySelector('[aria-selected=true]')?.scrollIntoView({ block: 'nearest' }), [at]);
	const run = one => { close(); one?.run(); };
	const keys = e => {
		const move = { ArrowDown: 1, ArrowUp: -1 }[e.key];
		if (move) { e.preventDefault(); set((at + move + found.length) % Math.max(1, found.length)); }
		if (e.key === 'Enter') { e.preventDefault(); run(found[at]); }
	};
	return html`
		<${PageDialog} title="Search" onClose=${close}>
			<input autofocus role="combobox" aria-expanded="true" aria-controls="found" aria-activedescendant=${found[at] && 'found-' + at} aria-label="A page, service, task, node or action"
				placeholder="A page, service, task, node or action" autocomplete="off" spellcheck=${false} value=${typed} onInput=${e => { type(e.target.value); set(0); }} onKeyDown=${keys} />
			<ul id="found" class="found" role="listbox" aria-label="Results" ref=${list}>${found.map((one, i) => html`
				<li id=${'found-' + i} role="option" aria-selected=${i === at ? 'true' : 'false'} class=${one.why ? 'quiet' : ''} title=${one.why} onMouseMove=${() => set(i)} onClick=${() => run(one)}>
					<span>${one.name}</span><span class="quiet">${one.why ? 'unavailable' : one.note ? one.note + ' · ' + one.kind : one.kind}</span></li>`)}</ul>
			${found.length === 0 && html`<p class="quiet" role="status">No results.</p>`}
		<//>`;
}

export function openPalette(closed) {
	open(close => html`<${Palette} close=${() => { close(); closed(); }} />`);
}
