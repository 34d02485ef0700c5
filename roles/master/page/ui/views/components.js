/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of the cluster itself, on which nodes they run and how they are. */
import { html, byText, count, useMemo } from '../lib.js';
import { get } from '../api.js';
import { cluster, useLive, changes } from '../live.js';
import { amend } from '../router.js';
import { Page, Loaded, useLoad, State, Filter, fits } from '../parts.js';
import { Table } from '../table.js';

const stateOf = health => health === 0 ? ['good', 'healthy'] : ['bad', 'unhealthy'];
const columns = [
	{ name: 'Component', kind: 'first', width: '32%', by: (a, b) => byText(a.PrettyName, b.PrettyName), cell: u => html`<b>${u.PrettyName}</b>` },
	{ name: 'Status', width: '18%', by: (a, b) => b.Health - a.Health, cell: u => html`<${State} of=${stateOf(u.Health)} />` },
	{ name: 'Nodes', width: '16%', cell: u => { const bad = u.Nodes.filter(n => n.Health !== 0); return bad.length ? `${bad.length} of ${count(u.Nodes.length, 'node')}` : count(u.Nodes.length, 'node'); } },
	{ name: 'Problem', cell: u => { const bad = u.Nodes.filter(n => n.Health !== 0), text = bad.map(n => `${n.IP}: ${n.Output[u.UnitName] || 'does not answer'}`).join('; '); return html`<span title=${text}>${text}</span>`; } },
];

export default function Components({ query }) {
	useLive('nodes');
	const typed = query.get('find') || '', find = typed.trim().toLowerCase(), report = useLoad(() => get('/system/health/v1/report'), [changes.nodes, cluster.leader]);
	const units = useMemo(() => Object.values(report.value?.Units || {}).map(u => ({ ...u, id: u.UnitName })).sort((a, b) => b.Health - a.Health || byText(a.PrettyName, b.PrettyName)), [report.value]);
	return html`
		<${Page} title="Components" actions=${html`<${Filter} label="Filter components" value=${typed} onInput=${text => amend({ find: text })} /><button onClick=${report.again}>Refresh</button>`}>
			<${Loaded} from=${report}>${() => html`<${Table} label="Components" columns=${columns} rows=${units.filter(u => fits(find, [u.PrettyName, u.UnitName, ...u.Nodes.map(n => n.IP)]))} none="No component matches the filter." />`}<//>
		<//>`;
}
