/* SPDX-License-Identifier: Apache-2.0 */
/* The parts of the cluster itself, on which nodes they run and how they are. */
import { html, byText, count, useMemo, useEffect, useLayoutEffect, useRef } from '../lib.js';
import { get, send } from '../api.js';
import { cluster, useLive, changes, rows } from '../live.js';
import { amend, link } from '../router.js';
import { Page, Loaded, useLoad, State, Filter, fits } from '../parts.js';
import { Table } from '../table.js';
import { rank } from '../log.js';

const LOG_LINES = 500, FOLLOW_MS = 2000;

const stateOf = health => health === 0 ? ['good', 'healthy'] : ['bad', 'unhealthy'];
const columns = [
	{ name: 'Component', kind: 'first', width: '32%', by: (a, b) => byText(a.PrettyName, b.PrettyName), cell: u => html`<a href=${link('components', u.id)}>${u.PrettyName}</a>` },
	{ name: 'Status', width: '18%', by: (a, b) => b.Health - a.Health, cell: u => html`<${State} of=${stateOf(u.Health)} />` },
	{ name: 'Nodes', width: '16%', cell: u => { const bad = u.Nodes.filter(n => n.Health !== 0); return bad.length ? `${bad.length} of ${count(u.Nodes.length, 'node')}` : count(u.Nodes.length, 'node'); } },
	{ name: 'Problem', cell: u => { const bad = u.Nodes.filter(n => n.Health !== 0), text = bad.map(n => `${n.IP}: ${n.Output[u.UnitName] || 'does not answer'}`).join('; '); return html`<span title=${text}>${text}</span>`; } },
];

/* The end of the component's log on one node. */
function Tail({ unit, node }) {
	const where = node.Role === 'master' ? 'master/' + node.IP : 'agent/' + node.MesosID, box = useRef(), atEnd = useRef(true), busy = useRef(false);
	const log = useLoad(async () => {
		busy.current = true;
		try {
			const answer = await send('GET', `/system/v1/${where}/logs/v2/component/${unit}?skip=-${LOG_LINES}`, undefined, { Accept: 'text/plain' });
			return (await answer.text()).split('\n').filter(Boolean);
		} finally { busy.current = false; }
	});
	useEffect(() => {                          /* lines stay in place while somebody reads earlier ones */
		const timer = setInterval(() => { if (atEnd.current && !busy.current && !document.hidden) log.again(); }, FOLLOW_MS);
		return () => clearInterval(timer);
	}, []);
	useLayoutEffect(() => { if (atEnd.current) box.current?.scrollTo(box.current.scrollLeft, box.current.scrollHeight); }, [log.value]);
	const scrolled = ({ target: b }) => { atEnd.current = b.scrollHeight - b.scrollTop - b.clientHeight < 30; };
	return html`<${Loaded} from=${log}>${lines => html`
		<div class="log"><div class="lines" ref=${box} tabindex="0" role="log" aria-live="off" aria-label="Log on ${node.IP}" onScroll=${scrolled}>
			${lines.length === 0 && html`<p class="quiet">This log is empty so far.</p>`}
			<div><div>${lines.map(line => html`<div class=${['', 'warned', 'grave'][rank(line)]}>${line}</div>`)}</div></div></div></div>`}<//>`;
}

/* Without a choice: a node on which it fails, else the leading master, else any. */
function Component({ unit, ip }) {
	const nodes = unit.Nodes, node = nodes.find(n => n.IP === ip) || nodes.find(n => n.Health !== 0) || nodes.find(n => n.Leader) || nodes[0];
	const names = new Map([...rows.nodes.values()].map(n => [n.ip, n.name]));
	const label = n => [names.get(n.IP), n.IP, n.Health !== 0 && 'unhealthy'].filter(Boolean).join(', ');
	return html`
		<div class="logtop"><label for="node">Log on</label>
			<select id="node" value=${node.IP} onChange=${e => amend({ node: e.target.value })}>${nodes.map(n => html`<option value=${n.IP}>${label(n)}</option>`)}</select>
			<span class="quiet">The last ${LOG_LINES} lines. Components that run in one process share a log.</span></div>
		${node.Health !== 0 && html`<p class="problem">${node.Output[unit.UnitName] || 'This node does not answer.'}</p>`}
		<${Tail} key=${unit.UnitName + node.IP} unit=${unit.UnitName} node=${node} />`;
}

function One({ report, id, query }) {
	const unit = report.value?.Units[id];
	return html`
		<${Page} title=${unit?.PrettyName || id} path=${[['Components', '#/components']]} note=${unit && html`<${State} of=${stateOf(unit.Health)} />`}>
			<${Loaded} from=${report}>${() => unit ? html`<${Component} unit=${unit} ip=${query.get('node')} />` : html`<p>This component does not exist.</p>`}<//>
		<//>`;
}

function List({ report, query }) {
	const typed = query.get('find') || '', find = typed.trim().toLowerCase();
	const units = useMemo(() => Object.values(report.value?.Units || {}).map(u => ({ ...u, id: u.UnitName })).sort((a, b) => b.Health - a.Health || byText(a.PrettyName, b.PrettyName)), [report.value]);
	return html`
		<${Page} title="Components" actions=${html`<${Filter} label="Filter components" value=${typed} onInput=${text => amend({ find: text })} /><button onClick=${report.again}>Refresh</button>`}>
			<${Loaded} from=${report}>${() => html`<${Table} label="Components" columns=${columns} rows=${units.filter(u => fits(find, [u.PrettyName, u.UnitName, ...u.Nodes.map(n => n.IP)]))} none="No component matches the filter." />`}<//>
		<//>`;
}

export default function Components({ parts: [, id], query }) {
	useLive('nodes');
	const report = useLoad(() => get('/system/health/v1/report'), [changes.nodes, cluster.leader]);
	return html`<${id ? One : List} report=${report} id=${id} query=${query} />`;
}
