/* SPDX-License-Identifier: Apache-2.0 */
/* What needs somebody first, each with its remedy; then how full the cluster is, and what changes. */
import { html, useMemo, useState, useEffect, amount, memory, count } from '../lib.js';
import { useLive, cluster, changes, appState, answering } from '../live.js';
import { link } from '../router.js';
import { Page, Bar, Act, Empty, State, Since } from '../parts.js';
import { Table } from '../table.js';
import { mayNotCreate, mayNotSee, mayNotDo } from '../access.js';
import { Deployment } from './deployments.js';
import { Problems, useProblems } from '../problems.js';

const RECENT = 6;                          /* services */

const Tile = ({ to, name, value, note, children }) => html`
	<a class="card" href=${to}><span class="quiet">${name}</span><b class="num">${value}</b><small class="quiet">${note}</small>${children}</a>`;

/* The services that changed last. */
function Recent({ apps }) {
	const newest = useMemo(() => [...apps.values()].sort((a, b) => a.version < b.version ? 1 : -1).slice(0, RECENT), [changes.apps]);
	return html`<section><div class="between"><h2>Recently changed</h2><a href="#/services">All services</a></div>
		<${Table} label="Recently changed services" rows=${newest} columns=${recentColumns} /></section>`;
}
const recentColumns = [
	{ name: 'Service', kind: 'first', width: '40%', cell: a => html`<a href=${link('services', 'detail', a.id)}>${a.id}</a>` },
	{ name: 'Status', cell: a => html`<${State} of=${appState(a)} />${a.rolledBack && html`<span class="why">last change rolled back</span>`}` },
	{ name: 'Instances', kind: 'num', cell: a => `${answering(a)} / ${a.instances}` },
	{ name: 'Changed', kind: 'num rare', cell: a => a.version && html`<${Since} at=${Date.parse(a.version)} /> ago` },
];

function Resource({ name, nodes, what, text }) {
	const sum = i => nodes.reduce((n, x) => n + x[what][i], 0), used = sum(0), all = sum(1), share = all > 0 ? Math.round(100 * used / all) : 0;
	return html`<${Tile} to="#/nodes" name="${name} allocated" value="${share} %" note="${text(used)} of ${text(all)}"><${Bar} whole=${all} parts=${[[used, share > 90 ? 'wait' : '']]} /><//>`;
}

/* Loaded behind the first view, which it is no part of. */
function Usage({ nodes }) {
	const [module, set] = useState(null);
	useEffect(() => { import('../graph.js').then(set, () => { /* the page does without */ }); }, []);
	return module && nodes.length > 0 && html`<${module.ClusterGraphs} nodes=${nodes} />`;
}

export default function Dashboard() {
	const { nodes, apps, tasks } = useLive('nodes', 'apps', 'tasks', 'deployments', 'state');
	const problems = useProblems(''), list = problems ?? [];
	const agents = useMemo(() => [...nodes.values()].filter(n => n.cpus && n.state !== 'unreachable'), [changes.nodes]), masterCount = [...nodes.values()].filter(n => !n.cpus).length;
	const running = useMemo(() => [...tasks.values()].filter(t => t.state === 'TASK_RUNNING').length, [changes.tasks]);
	const undone = useMemo(() => [...apps.values()].filter(a => a.rolledBack).length, [changes.apps]);
	const troubled = list.filter(p => apps.has(p.object)).length;
	if (!cluster.loaded) return html`<${Page} title="Dashboard"><p class="quiet">Loading…</p><//>`;
	return html`
		<${Page} title="Dashboard" actions=${html`<${Act} primary why=${mayNotCreate('service')} to="#/services/create">Run a service<//>`}>
			<${Problems} list=${list} />
			<div class="sum">
				<${Tile} to="#/services" name="Services" value=${apps.size} note=${troubled > 0 ? `${troubled} with problems` : undone > 0 ? `${undone} rolled back` : problems && apps.size > 0 && 'no problems'} />
				<${Tile} to="#/tasks" name="Tasks" value=${running} note="running" />
				${!mayNotDo('see nodes') && html`<${Tile} to="#/nodes" name="Agents" value=${agents.length} note="and ${count(masterCount, 'master')}" />
				<${Resource} name="CPU" nodes=${agents} what="cpus" text=${amount} />
				<${Resource} name="Memory" nodes=${agents} what="mem" text=${memory} />
				<${Resource} name="Disk" nodes=${agents} what="disk" text=${memory} />`}
			</div>
			${cluster.deployments.length > 0 && html`<section><h2>Running deployments <span class="quiet">${cluster.deployments.length}</span></h2>${cluster.deployments.slice(0, 5).map(d => html`<${Deployment} key=${d.id} d=${d} brief=${d.affectedApps.every(id => list.some(p => p.object === id))} />`)}
				${cluster.deployments.length > 5 && html`<p><a href="#/deployments">All deployments</a></p>`}</section>`}
			${apps.size > 0 && html`<${Usage} nodes=${agents} /><${Recent} apps=${apps} />`}
			${apps.size === 0 && html`<${Empty} icon="services" title="The cluster is ready">${mayNotSee('service') || html`<p>Run your first service: a command, a container image, a <a href="#/new">project with a compose.yaml</a>, or a package from the <a href="#/catalog">catalogue</a>.</p><p><${Act} primary why=${mayNotCreate('service')} to="#/services/create">Run a service<//> <${Act} why=${mayNotCreate('service')} to="#/services/create?example=yes">Try an example<//></p>`}<//>`}
		<//>`;
}
