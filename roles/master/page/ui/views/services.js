/* SPDX-License-Identifier: Apache-2.0 */
/* The tree of groups with its apps and pods. Pages of one service and the form are modules of their own. */
import { html, useMemo, byText, amount, memory, count, when } from '../lib.js';
import { useLive, appState, failingWhy, answering, changes, cluster } from '../live.js';
import { link, amend, route } from '../router.js';
import { Page, State, Bar, Menu, Act, Icon, Filter, Empty, Later, fits, inWords } from '../parts.js';
import { In } from '../reasons.js';
import { Table } from '../table.js';
import { appActions, groupActions, manyActions } from '../actions.js';
import { mayNotCreate, mayNotSee } from '../access.js';

const UNFOLDED_MAX = 30;                   /* services; with more, groups start folded */

function groupRow(id, name, members) {
	const sum = of => members.reduce((n, a) => n + of(a), 0), states = {};
	for (const [kind] of members.map(appState).filter(([, word]) => word !== 'finished')) states[kind] = (states[kind] || 0) + 1;
	return { id, name, ids: members.map(a => a.id), group: true, apps: members.length, states, instances: sum(a => a.instances), tasksRunning: sum(a => a.tasksRunning),
		tasksUnhealthy: sum(a => a.tasksUnhealthy), cpus: sum(a => a.cpus * a.instances), mem: sum(a => a.mem * a.instances) };
}

const byName = (a, b) => byText(a.name, b.name);

/* Rows of the groups and services right below `prefix`. An unfolded group has its own rows in `inside`. */
function tree(apps, prefix, isOpen, depth = 0) {
	const groups = new Map(), own = [];
	for (const a of apps) {
		const [name, ...below] = a.id.slice(prefix.length).split('/');
		if (below.length === 0) own.push({ ...a, name, depth });
		else if (groups.has(name)) groups.get(name).push(a);
		else groups.set(name, [a]);
	}
	const rowOf = ([name, members]) => ({ ...groupRow(prefix + name, name, members), depth,
		inside: isOpen(prefix + name) && tree(members, prefix + name + '/', isOpen, depth + 1) });
	return [...[...groups].map(rowOf).sort(byName), ...own.sort(byName)];
}

/* The address lists the groups that the user has folded or unfolded. */
const toggled = (query = route().query) => new Set((query.get('toggled') || '').split(',').filter(Boolean));
function toggle(id) {
	const ids = toggled();
	if (!ids.delete(id)) ids.add(id);
	amend({ toggled: [...ids].join() });
}

/* The tree below `group`; with a filter, a flat list of the services that match. */
function listed(apps, group, find, flipped) {
	const prefix = group === '/' ? '/' : group + '/', below = [...apps.values()].filter(a => a.id.startsWith(prefix));
	if (!find) return tree(below, prefix, id => flipped.has(id) !== (below.length <= UNFOLDED_MAX));
	return below.filter(a => fits(find, [a.id, a.image, appState(a)[1]])).map(a => ({ ...a, name: a.id.slice(prefix.length), depth: 0 })).sort(byName);
}

/* The worst state in a group, with how many have it. */
function groupState(g) {
	const words = { bad: 'failing', wait: 'waiting', busy: 'deploying', good: 'running', idle: 'suspended' };
	const kind = Object.keys(words).find(k => g.states[k]), all = Object.values(g.states).reduce((a, b) => a + b, 0);
	if (!kind) return ['idle', 'finished'];
	return [kind, g.states[kind] === all ? words[kind] : `${g.states[kind]} of ${all} ${words[kind]}`];
}
const stateOf = a => a.group ? groupState(a) : appState(a);
const total = (a, what) => a.group ? a[what] : a[what] * a.instances;

const release = a => !a.group && `${a.image ? a.image.split('/').at(-1) + ' ' : ''}since ${when(a.configured ?? a.version)}`;

const nameCell = a => html`<span class="twig" style=${{ marginLeft: 1.4 * a.depth + 'rem' }}>${a.group
	? html`<button class="round" aria-expanded=${!!a.inside} aria-label="Services in ${a.id}" onClick=${() => toggle(a.id)}><${Icon} name="unfold" /></button>`
	: html`<${Icon} name="services" />`}</span><a href=${link('services', a.group ? 'overview' : 'detail', a.id)} title=${a.id}>${a.name}</a>
	${a.group && html`<span class="why">${count(a.apps, 'service')}</span>`}`;

const columns = [
	{ name: 'Name', kind: 'first', width: '28%', by: byName, cell: nameCell },
	{ name: 'Status', width: '32%', by: (a, b) => byText(stateOf(a)[0], stateOf(b)[0]),
		cell: a => { const why = !a.group && failingWhy(a) || inWords(a.waitingFor) || release(a); return html`<${State} of=${stateOf(a)} />${why && html`<span class="why" title=${why}>${a.replacedAt ? html`replaced on another server<${In} at=${a.replacedAt} />` : why}</span>`}`; } },
	{ name: 'Instances', kind: 'num', width: '14%', by: (a, b) => a.instances - b.instances, cell: a => html`${a.group ? a.tasksRunning : answering(a)} / ${a.instances}
		<${Bar} whole=${Math.max(a.instances, a.tasksRunning)} parts=${[[a.tasksRunning - a.tasksUnhealthy, 'good'], [a.tasksUnhealthy, 'bad']]} />` },
	{ name: 'CPU', kind: 'num rare', width: '9%', by: (a, b) => total(a, 'cpus') - total(b, 'cpus'), cell: a => amount(total(a, 'cpus')) },
	{ name: 'Memory', kind: 'num rare', width: '11%', by: (a, b) => total(a, 'mem') - total(b, 'mem'), cell: a => memory(total(a, 'mem')) },
	{ name: 'Actions', kind: 'tool', hidden: true, cell: a => html`<${Menu} label="Actions for ${a.id}" items=${() => a.group ? groupActions(a.id, a.ids) : appActions(a)} />` },
];

const rowId = a => a.group ? a.id + '/' : a.id;       /* a service may have the name of a group */
const choose = { nameOf: a => a.id, members: a => a.group ? a.ids : [a.id], actions: manyActions };

function Overview({ group, query }) {
	const { apps } = useLive('apps', 'state');
	const typed = query.get('find') || '', find = typed.trim().toLowerCase();
	const rows = useMemo(() => listed(apps, group, find, toggled(query)), [changes.apps, group, find, query.get('toggled')]);
	const parts = group.split('/').filter(Boolean);
	const path = group === '/' ? null : [['Services', '#/services'], ...parts.slice(0, -1).map((name, i) => [name, link('services', 'overview', '/' + parts.slice(0, i + 1).join('/'))])];
	return html`
		<${Page} title=${parts.at(-1) || 'Services'} path=${path} actions=${html`
			<${Filter} label="Filter services" value=${typed} onInput=${text => amend({ find: text })} />
			<${Act} primary why=${mayNotCreate('service')} to=${link('services', 'create', { in: group === '/' ? '' : group })}>Run a service<//>`}>
			${rows.length === 0 && !find && group === '/' ? cluster.loaded && html`
				<${Empty} icon="services" title="No services yet">${mayNotSee('service') || html`<p>A service is a command or a container image that the cluster keeps running.</p>
					<p><${Act} primary why=${mayNotCreate('service')} to="#/services/create">Run a service<//> <${Act} why=${mayNotCreate('service')} to="#/services/create?example=yes">Try an example<//></p>`}<//>`
				: html`<${Table} label="Services" id=${rowId} columns=${columns} rows=${rows} choose=${choose} none=${find ? 'No service matches the filter.' : 'This group is empty.'} sorted=${{ name: 'Name' }} />`}
		<//>`;
}

const service = () => import('./service.js'), edit = () => import('./edit.js');

export default function Services({ parts: [, what = 'overview', id = '/', tab, item], query }) {
	if (what === 'detail') return html`<${Later} key=${'s' + id} load=${service} id=${id} tab=${tab} item=${item} query=${query} />`;
	if (what === 'create') return html`<${Later} key=${'create' + query} load=${edit} group=${query.get('in') || ''} image=${query.get('image')} like=${query.get('like')} tried=${query.has('example')} />`;
	if (what === 'edit') return html`<${Later} key=${`e${id}?${query}`} load=${edit} id=${id} version=${query.get('version')} cpus=${query.get('cpus')} mem=${query.get('mem')} />`;
	return html`<${Overview} group=${id} query=${query} />`;
}
