/* SPDX-License-Identifier: Apache-2.0 */
/* Virtual IPs with the instances behind them, the names that the cluster's name server knows, and networks that span all nodes. */
import { html, useMemo, byText, count } from '../lib.js';
import { get } from '../api.js';
import { useLive, changes, taskState, nodeName, nodeState, isLost } from '../live.js';
import { link, amend } from '../router.js';
import { Page, Tabs, Loaded, useLoad, useCalm, Filter, Copy, State, fits } from '../parts.js';
import { Table } from '../table.js';

const address = b => b.ip + ':' + b.port;

/* Running tasks by "IP:PORT" */
function taskMap(tasks) {
	const out = new Map();
	for (const t of tasks.values())
		if (!t.ended) for (const port of t.ports || []) out.set(t.ip + ':' + port, t);
	return out;
}

/* tasks: of the backends; undefined where the user may not see one. */
function stateOf(tasks) {
	if (tasks.length === 0) return ['bad', 'no backend'];
	return tasks.every(t => t && isLost(t)) ? ['bad', 'not responding'] : ['good', count(tasks.length, 'backend')];
}

function Addresses({ find }) {
	const { tasks } = useLive('tasks'), state = useLoad(() => get('/net/v1/vips'), [useCalm(changes.tasks)]), at = useMemo(() => taskMap(tasks), [changes.tasks]);
	const columns = useMemo(() => [
		{ name: 'Address', kind: 'first mono', width: '42%', by: (a, b) => byText(a.vip, b.vip), cell: v => html`${v.vip} <${Copy} text=${v.vip} />` },
		{ name: 'Protocol', kind: 'rare', width: '10%', cell: v => v.protocol },
		{ name: 'Status', width: '18%', by: (a, b) => a.backend.length - b.backend.length, cell: v => html`<${State} of=${stateOf(v.backend.map(b => at.get(address(b))))} />` },
		{ name: 'Backends', cell: v => v.backend.slice(0, 6).map((b, i) => { const t = at.get(address(b)); return html`${i > 0 && ', '}${t ? html`<a class="mono" href=${link('tasks', t.id)} title="${t.task}: ${taskState(t)[1]}">${address(b)}</a>` : html`<span class="mono">${address(b)}</span>`}`; }) },
	], [at]);
	return html`<${Loaded} from=${state}>${all => html`<${Table} label="Virtual addresses" columns=${columns} sorted=${{ name: 'Address' }} id=${v => v.vip + v.protocol}
		rows=${all.filter(v => fits(find, [v.vip, v.protocol, ...v.backend.map(address)])).sort((a, b) => byText(a.vip, b.vip))}
		none=${find ? 'No address matches the filter.' : 'No service has a virtual address yet. To get one, give a port an internal address in the service form.'} />`}<//>`;
}

const recordColumns = [
	{ name: 'Name', kind: 'first mono', width: '52%', by: (a, b) => byText(a.name, b.name), cell: r => html`${r.name.replace(/\.$/, '')} <${Copy} text=${r.name.replace(/\.$/, '')} />` },
	{ name: 'Type', width: '10%', by: (a, b) => byText(a.rtype, b.rtype), cell: r => r.rtype },
	{ name: 'Target', kind: 'mono', cell: r => r.host },
];
function Names({ find }) {
	useLive('tasks');
	const state = useLoad(() => get('/net/v1/records'), [useCalm(changes.tasks)]);
	const rows = useMemo(() => (state.value || []).filter(r => fits(find, [r.name, r.host, r.rtype])).map(r => ({ ...r, id: [r.name, r.rtype, r.host].join(' ') })), [state.value, find]);
	return html`<${Loaded} from=${state}>${() => html`<${Table} label="Names" columns=${recordColumns} rows=${rows} none="No name matches the filter." />`}<//>`;
}

const overlayStates = { STATUS_OK: ['good', 'ready'], STATUS_FAILED: ['bad', 'failed'], STATUS_CONFIGURING: ['busy', 'configuring'] };
const overlayColumns = [
	{ name: 'Node', kind: 'first', width: '22%', by: (a, b) => byText(a.node, b.node), cell: r => r.to ? html`<a href=${r.to}>${r.node}</a>` : r.node },
	{ name: 'Network', width: '16%', by: (a, b) => byText(a.network, b.network), cell: r => r.network },
	{ name: 'Container subnet', kind: 'mono', width: '24%', by: (a, b) => byText(a.subnet, b.subnet), cell: r => r.subnet },
	{ name: 'Status', by: (a, b) => byText(a.state.status, b.state.status), cell: r => html`<${State} of=${r.isSilent ? ['bad', 'not responding'] : overlayStates[r.state.status] || overlayStates.STATUS_CONFIGURING} /> ${r.state.error}` },
	{ name: 'Tunnel', kind: 'mono rare', cell: r => r.tunnel },
];
function Overlays({ find }) {
	const { nodes } = useLive('nodes'), state = useLoad(() => get('/mesos/overlay-master/state'), [changes.nodes]);
	/* An agent wins over a master on the same machine. */
	const at = useMemo(() => new Map([...nodes.values()].sort((a, b) => !!a.cpus - !!b.cpus).map(n => [n.ip, n])), [changes.nodes]);
	return html`<${Loaded} from=${state}>${({ network, agents = [] }) => {
		const rows = agents.flatMap(a => (a.overlays || []).map(o => {
			const n = at.get(a.ip);
			return { id: a.ip + o.info.name, node: n ? nodeName(n) : a.ip, to: n?.cpus && link('nodes', n.id.slice(6)), network: o.info.name, subnet: o.subnet || o.subnet6, state: o.state || {}, isSilent: n && nodeState(n)[0] === 'bad', tunnel: o.backend?.vxlan?.vtep_ip };
		})).filter(r => fits(find, [r.node, r.network, r.subnet]));
		return html`
			<p>${network.overlays.map(o => html`<b>${o.name}</b> <span class="mono">${o.subnet || o.subnet6}</span> `)}<br /><span class="quiet">Containers in a virtual network reach each other across all nodes. Choose one under Network when you run a container image or a pod.</span></p>
			<${Table} label="Networks" columns=${overlayColumns} rows=${rows.sort((a, b) => byText(a.node, b.node))} none=${find ? 'No node matches the filter.' : 'No node has joined a virtual network yet.'} />`;
	}}<//>`;
}

const tabs = { addresses: ['Virtual addresses', Addresses], names: ['Names', Names], networks: ['Networks', Overlays] };

export default function Networks({ parts: [, tab = 'addresses'], query }) {
	const typed = query.get('find') || '', find = typed.trim().toLowerCase();
	return html`
		<${Page} title="Networking" actions=${html`<${Filter} label="Filter ${tab}" value=${typed} onInput=${text => amend({ find: text })} />`}>
			<${Tabs} label="Parts of networking" tabs=${Object.entries(tabs).map(([name, [title]]) => [title, link('networking', name), name === tab])} />
			<${(tabs[tab] || tabs.addresses)[1]} find=${find} />
		<//>`;
}
