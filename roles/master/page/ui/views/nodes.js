/* SPDX-License-Identifier: Apache-2.0 */
/* Agents as a table or as a map, and one agent with its tasks; drain, deactivate, plan maintenance. */
import { html, useMemo, useState, byText, amount, memory, count, when } from '../lib.js';
import { useLive, forgetNode, changes, nodeState, nodeName, bySort, cluster } from '../live.js';
import { call, get, marathon } from '../api.js';
import { link, go, amend, route } from '../router.js';
import { Page, State, Bar, Menu, Act, Copy, Filter, Facts, Ask, open, toast, fits, useLoad } from '../parts.js';
import { mayNotDo, mayNotOnNodes } from '../access.js';
import { agentId, operator, reactivate } from '../actions.js';
import { listVolumes, operate } from '../volumes.js';
import { Table } from '../table.js';
import { taskColumns } from './tasks.js';
import { Reboots, reboot } from './reboot.js';
import { In } from '../reasons.js';
import { Graphs, SpanSwitch, useHistory, ofAgent } from '../graph.js';
import { shownName } from '../names.js';

/* ---- what can be done with an agent ---- */

/* fate: what happens to them */
function Volumes({ n, fate, inTrash = false }) {
	const { value = [], error } = useLoad(async () => (await listVolumes()).filter(v => v.agent_id === agentId(n) && (v.state === 'TRASH') === inTrash).map(v => shownName(v.name)), [n.id]);
	if (error) return html`<p class="problem">Could not check for persistent volumes: ${error.message}</p>`;
	return value.length > 0 && html`<p class="problem">${fate}: ${value.slice(0, 10).join(', ')}${value.length > 10 && ` and ${value.length - 10} more`}.</p>`;
}

function Drain({ n, close }) {
	const [grace, setGrace] = useState('60'), [gone, setGone] = useState(false);
	const path = 'drain?agent=' + encodeURIComponent(agentId(n)), [force, setForce] = useState(false);
	const apps = useLoad(() => marathon('GET', path), [n.id]).value?.apps || [];
	const blocked = apps.filter(a => a.blocked).map(a => shownName(a.id)), bereft = apps.filter(a => a.leavesPath).map(a => `${shownName(a.id)} (${a.leavesPath})`);
	return html`
		<${Ask} title="Drain ${nodeName(n)}?" yes="Drain" close=${close} fields
				text="Services that can move start on other servers before they stop here. The server accepts no new containers until you reactivate it."
				run=${async () => { if (gone) await operate({ type: 'EVACUATE', node: agentId(n), retire: true }); await operator('DRAIN_AGENT', { agent_id: { value: agentId(n) }, max_grace_period: { seconds: Number(grace) }, mark_gone: gone, dcos_await_replacements: true }); if (force) await marathon('POST', path); toast(`${nodeName(n)} is being drained`); }}>
			<div class="field"><label for="grace">Maximum grace period (seconds)</label><input id="grace" type="number" min="0" required autofocus value=${grace} onInput=${e => setGrace(e.target.value)} />
				<small>Caps the time that a container gets to shut down, and that a job gets to finish.</small></div>
			<label class="check"><input type="checkbox" checked=${gone} onChange=${e => setGone(e.target.checked)} />Remove the server permanently after draining</label>
			<${Volumes} n=${n} fate=${gone ? 'These volumes first move to other servers, with their services' : 'Instances with these volumes stay down until the server is reactivated'} />
			${gone && html`<${Volumes} n=${n} inTrash fate="Its trash does not move, so these removed volumes and restore points are lost" />`}
			${bereft.length > 0 && html`
				<p class="problem">These services would start on another server without their files: ${bereft.join(', ')}.</p>
				<label class="check"><input type="checkbox" required />Move them anyway</label>`}
			${blocked.length > 0 && html`
				<p class="problem">These services cannot be replaced on another server, so the drain will wait: ${blocked.slice(0, 10).join(', ')}${blocked.length > 10 && ` and ${blocked.length - 10} more`}.</p>
				<label class="check"><input type="checkbox" checked=${force} onChange=${e => setForce(e.target.checked)} />Stop them anyway</label>`}
		<//>`;
}

export const schedule = () => get('/mesos/maintenance/schedule');
const isMachine = (m, n) => m.ip ? m.ip === n.ip : m.hostname === n.name || m.hostname === n.ip;
export const windowOf = (plan, n) => plan.windows?.find(w => w.machine_ids.some(m => isMachine(m, n)));

/* The window of one machine; others stay as they are. */
async function plan(n, unavailability) {
	const old = await schedule();
	const windows = (old.windows || []).map(w => ({ ...w, machine_ids: w.machine_ids.filter(m => !isMachine(m, n)) })).filter(w => w.machine_ids.length > 0);
	const host = (await get('/mesos/slaves?slave_id=' + encodeURIComponent(agentId(n)))).slaves[0]?.hostname;
	if (unavailability) windows.push({ machine_ids: [{ hostname: host, ip: n.ip }], unavailability });
	await call('POST', '/mesos/maintenance/schedule', { windows });
}

export const cancelMaintenance = (n, again) => ({ name: 'Cancel maintenance', why: mayNotOnNodes('schedule maintenance'),
	run: () => plan(n, null).then(() => { toast('Maintenance cancelled'); again(); }, e => toast(e.message, 'bad')) });

function Maintenance({ n, close }) {
	const soon = new Date(Date.now() + 3600000 - new Date().getTimezoneOffset() * 60000).toISOString().slice(0, 16);
	const [at, setAt] = useState(soon), [hours, setHours] = useState('2');
	const { value: old } = useLoad(async () => windowOf(await schedule(), n));
	return html`
		<${Ask} title="Maintenance of ${nodeName(n)}" yes="Schedule" close=${close} fields text="Schedulers are notified in advance, so that they can move their containers."
				run=${async () => { await plan(n, { start: { nanoseconds: new Date(at).getTime() * 1e6 }, duration: { nanoseconds: Math.round(Number(hours) * 3600e9) } }); toast('Maintenance is scheduled'); dispatchEvent(new Event('changed')); }}>
			<div class="pair"><div class="field"><label for="at">Start</label><input id="at" type="datetime-local" required autofocus value=${at} onInput=${e => setAt(e.target.value)} /></div>
				<div class="field"><label for="hours">Duration (hours)</label><input id="hours" type="number" min="0.1" step="any" required value=${hours} onInput=${e => setHours(e.target.value)} /></div></div>
			${old && html`<p class="hint">This replaces the maintenance that is scheduled for
				${' '}${when(old.unavailability.start.nanoseconds / 1e6)}.</p>`}
		<//>`;
}

export function nodeActions(n) {
	const away = n.state === 'drained' || n.state === 'draining' || n.state === 'deactivated', silent = nodeState(n)[0] === 'bad';
	const ask = props => open(close => html`<${Ask} ...${props} close=${close} />`);
	const no = mayNotOnNodes('drain or remove nodes');
	const forget = { name: 'Remove permanently…', danger: true, why: no, run: () => ask({ title: `Remove ${nodeName(n)} permanently?`, yes: 'Remove the server', danger: true,
		text: 'Do this only if the server will never return. Its containers will start on other servers. Services with volumes on it wait until you restore those or give them up.',
		children: html`<${Volumes} n=${n} fate="The data in these volumes will be lost" /><${Volumes} n=${n} inTrash fate="These removed volumes and restore points will be lost" />`,
		run: async () => { await operator('MARK_AGENT_GONE', { agent_id: { value: agentId(n) } }); forgetNode(n.id); toast(`Removed ${nodeName(n)}`); if (route().parts[1] === agentId(n)) go('nodes'); } }) };
	if (n.state === 'unreachable') return [forget];
	return [
		...(silent || n.state === 'drained' ? [forget] : []),
		{ name: 'Drain…', why: no || away && n.state !== 'deactivated' && 'The server is already ' + n.state || silent && 'The server is not responding, so its containers cannot be stopped', run: () => open(close => html`<${Drain} n=${n} close=${close} />`) },
		away ? reactivate(n)
			: { name: 'Deactivate…', why: mayNotOnNodes('activate or deactivate nodes'), run: () => ask({ title: `Deactivate ${nodeName(n)}?`, yes: 'Deactivate', text: 'Its containers keep running. The server accepts no new containers until you reactivate it.',
				run: async () => { await operator('DEACTIVATE_AGENT', { agent_id: { value: agentId(n) } }); toast(`${nodeName(n)} is deactivated`); } }) },
		reboot(n.ip),
		{ name: 'Schedule maintenance…', why: mayNotOnNodes('schedule maintenance'), run: () => open(close => html`<${Maintenance} n=${n} close=${close} />`) },
	];
}

/* ---- all of them ---- */

const share = pair => pair[1] > 0 ? pair[0] / pair[1] : 0;
export const Use = ({ pair, text, what }) => pair[1] > 0 && html`<span title="${text(pair[0])} of ${text(pair[1])} ${what} allocated">${text(pair[0])} / ${text(pair[1])}</span>
	<${Bar} whole=${pair[1]} parts=${[[pair[0], share(pair) > .9 ? 'wait' : '']]} />`;

const columns = [
	{ name: 'Node', kind: 'first', width: '20%', by: (a, b) => byText(nodeName(a), nodeName(b)), cell: n => html`<a href=${link('nodes', agentId(n))}>${nodeName(n)}</a>` },
	{ name: 'Address', kind: 'mono', width: '17%', by: (a, b) => byText(a.ip, b.ip), cell: n => html`${n.ip} <${Copy} text=${n.ip} />` },
	{ name: 'Status', width: '14%', by: (a, b) => byText(a.state, b.state), cell: n => html`<${State} of=${nodeState(n)} />` },
	{ name: 'Type', kind: 'rare', width: '12%', by: (a, b) => byText(a.role, b.role), cell: n => n.role },
	{ name: 'Tasks', kind: 'num rare', width: '8%', by: (a, b) => a.tasks - b.tasks, cell: n => n.tasks },
	{ name: 'CPU', kind: 'num', width: '12%', by: (a, b) => share(a.cpus) - share(b.cpus), cell: n => html`<${Use} pair=${n.cpus} text=${amount} what="CPUs" />` },
	{ name: 'Memory', kind: 'num', width: '17%', by: (a, b) => share(a.mem) - share(b.mem), cell: n => html`<${Use} pair=${n.mem} text=${memory} what="memory" />` },
	{ name: 'Actions', kind: 'tool', hidden: true, cell: n => html`<${Menu} label="Actions for ${nodeName(n)}" items=${() => nodeActions(n)} />` },
];

const legend = [['good', 'active'], ['busy', 'draining'], ['wait', 'drained or deactivated'], ['bad', 'not responding']];

/* A tile for each: as full as the node's fullest resource is. */
const Map = ({ nodes }) => html`
	<p class="legend">${legend.map(state => html`<${State} of=${state} />`)}
		<span class="quiet">A tile fills with the allocated share of CPUs or memory, whichever is higher.</span></p>
	<ul class="map ${nodes.length < 80 ? 'few' : ''}" aria-label="Map of nodes">${nodes.map(n => {
		const full = Math.max(share(n.cpus), share(n.mem)), [kind, word] = nodeState(n);
		return html`<li key=${n.id}><a href=${link('nodes', agentId(n))} class=${kind} title="${nodeName(n)}, ${n.ip}: ${word}, ${Math.round(100 * full)} % allocated, ${count(n.tasks, 'task')}">
			<i style=${{ height: 100 * full + '%' }}></i><span>${nodeName(n)}</span>${kind !== 'good' && html`<small aria-hidden="true">${word}</small>`}
			<span class="sr">${word}, ${Math.round(100 * full)} % allocated</span></a></li>`;
	})}</ul>`;

function Overview({ query }) {
	const { nodes, tasks } = useLive('nodes', 'tasks', 'state'), typed = query.get('find') || '', find = typed.trim().toLowerCase(), map = query.get('as') === 'map';
	const shown = useMemo(() => {
		const on = {};
		for (const t of tasks.values()) if (!t.ended) on[t.agent] = (on[t.agent] || 0) + 1;
		return [...nodes.values()].filter(n => n.cpus && fits(find, [n.name, n.ip, n.role, n.state])).map(n => ({ ...n, tasks: on[agentId(n)] || 0 })).sort((a, b) => byText(nodeName(a), nodeName(b)));
	}, [changes.nodes, changes.tasks, find]);
	const plans = useLoad(schedule), due = plans.value ? shown.map(n => [n, windowOf(plans.value, n)]).filter(([, span]) => span) : [];
	return html`
		<${Page} title="Nodes" actions=${html`
			<div class="switch" role="group" aria-label="Show as"><button aria-pressed=${!map} onClick=${() => amend({ as: '' })}>Table</button><button aria-pressed=${map} onClick=${() => amend({ as: 'map' })}>Map</button></div>
			<${Filter} label="Filter nodes" value=${typed} onInput=${text => amend({ find: text })} />
			<${Act} ...${reboot()}>Reboot all…<//>`}>
			<${Reboots} />
			${due.length > 0 && html`<p class="hint">Maintenance is scheduled: ${due.slice(0, 5).map(([n, span], i) => html`${i > 0 && ', '}<a href=${link('nodes', agentId(n))}>${nodeName(n)}</a> from ${when(span.unavailability.start.nanoseconds / 1e6)}`)}${due.length > 5 && ` and ${due.length - 5} more`}</p>`}
			${cluster.loaded && (map && shown.length ? html`<${Map} nodes=${shown} />` : html`<${Table} label="Nodes" columns=${columns} rows=${shown} sorted=${{ name: 'Node' }}
				none=${find ? 'No node matches the filter.' : mayNotDo('see nodes') || 'No agent has registered yet. dcos-node agent --help explains how to add one.'} />`)}
		<//>`;
}

/* ---- one ---- */

const hereColumns = taskColumns.filter(c => c.name !== 'Node');

function Node({ id }) {
	const { nodes, tasks, apps } = useLive('nodes', 'tasks', 'apps', 'state'), n = nodes.get('agent:' + id);
	const here = useMemo(() => [...tasks.values()].filter(t => t.agent === id && !t.ended).sort(bySort), [changes.tasks, id]);
	const [since, setSince] = useState('1h');
	const planned = useLoad(schedule, [id]), used = useHistory(() => ofAgent(id, 'node', since), id + since), path = [['Nodes', '#/nodes']];
	if (!n) return html`<${Page} title=${id} path=${path}>${cluster.loaded ? html`<p>This node does not exist.</p>` : html`<p class="quiet">Loading…</p>`}<//>`;
	const span = planned.value && windowOf(planned.value, n);
	return html`
		<${Page} title=${nodeName(n)} path=${path} note=${html`<${State} of=${nodeState(n)} /> <span class="quiet">${n.role}</span> <span class="mono">${n.ip}</span> <${Copy} text=${n.ip} />`}
			actions=${nodeActions(n).map(a => html`<${Act} why=${a.why} run=${a.run}>${a.name}<//>`)}>
			${nodeState(n)[0] === 'bad' && html`<p class="problem">${n.since ? `It has not answered since ${when(n.since)}, and its tasks were given to other nodes; those with persistent volumes wait for it.` : html`This node is not responding. Unless it returns, its tasks are started on other nodes<${In} at=${Math.min(...here.map(t => apps.get(t.app)?.replacedAt).filter(Boolean))} />; those with persistent volumes wait for it.`}
				${' '}Check that the machine is up and that dcos-node runs there: it joins again by itself. If it will never return, remove it permanently.</p>`}
			${span && html`<p class="hint">Maintenance from ${when(span.unavailability.start.nanoseconds / 1e6)}${span.unavailability.duration && `, for ${amount(span.unavailability.duration.nanoseconds / 3600e9)} hours`}
				<${Act} ...${cancelMaintenance(n, planned.again)}>Cancel maintenance<//></p>`}
			<section><div class="card pad"><${Facts} facts=${[['CPUs allocated', html`<${Use} pair=${n.cpus} text=${amount} what="CPUs" />`], ['Memory allocated', html`<${Use} pair=${n.mem} text=${memory} what="memory" />`],
				['Disk allocated', html`<${Use} pair=${n.disk} text=${memory} what="disk" />`], ['ID', html`<span class="mono">${id}</span>`]]} /></div></section>
			<section><div class="between"><h2>Usage</h2><${SpanSwitch} span=${since} set=${setSince} /></div>${used && html`<${Graphs} of=${used} />`}</section>
			<section><h2>${count(here.length, 'task')}</h2><${Table} label="Tasks" columns=${hereColumns} rows=${here} none="No tasks are running on this node." /></section>
		<//>`;
}

export default function Nodes({ parts: [, id], query }) {
	return id ? html`<${Node} key=${id} id=${id} />` : html`<${Overview} query=${query} />`;
}
