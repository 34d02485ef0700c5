/* SPDX-License-Identifier: Apache-2.0 */
/* What the cluster uses: over time, and which tasks use the most now. */
import { html, useMemo, byText, amount, memory } from '../lib.js';
import { useLive, changes, namesOf, agentOf, nodeName, cluster } from '../live.js';
import { link, amend } from '../router.js';
import { Page, Bar, Filter, Copy, fits } from '../parts.js';
import { Table } from '../table.js';
import { mayNotDo } from '../access.js';
import { ClusterGraphs, useHistory, ofAgent, someOf, memoryLimit } from '../graph.js';

const bytesText = n => memory(n / 1048576), share = ([used, limit]) => limit > 0 ? used / limit : 0;
const Use = ({ pair, text, what }) => html`<span title="${text(pair[0])} of ${text(pair[1])} ${what} used">${text(pair[0])} / ${text(pair[1])}</span>
	<${Bar} whole=${pair[1]} parts=${[[pair[0], share(pair) > .9 ? 'wait' : '']]} />`;
const nodeOf = t => agentOf(t) ? nodeName(agentOf(t)) : t.agent;

const columns = [
	{ name: 'Task', kind: 'first', width: '36%', by: (a, b) => byText(namesOf(a)[0], namesOf(b)[0]), cell: t => html`<a href=${link('tasks', t.id, 'details')} title=${t.task}>${namesOf(t)[0]}</a> <span class="quiet">${namesOf(t)[1]}</span>` },
	{ name: 'Node', width: '14%', by: (a, b) => byText(nodeOf(a), nodeOf(b)), cell: t => html`<a href=${link('nodes', t.agent)}>${nodeOf(t)}</a>` },
	{ name: 'CPU', kind: 'num', width: '20%', by: (a, b) => a.used.cpus[0] - b.used.cpus[0], cell: t => html`<${Use} pair=${t.used.cpus} text=${amount} what="CPUs" />` },
	{ name: 'Memory', kind: 'num', by: (a, b) => a.used.memory[0] - b.used.memory[0], cell: t => memoryLimit(t.used.memory[1]) ? html`<${Use} pair=${t.used.memory} text=${bytesText} what="memory" />` : `${bytesText(t.used.memory[0])} / no limit` },
];

/* The containers of those agents by executor. */
async function containers(agents) {
	const all = await Promise.all(agents.map(id => ofAgent(id, 'containers').catch(() => [])));
	return new Map(all.flatMap((list, i) => list.map(c => [agents[i] + ' ' + c.executor_id, c])));
}

export default function Metrics({ query }) {
	const { nodes, tasks } = useLive('nodes', 'tasks', 'state'), typed = query.get('find') || '', find = typed.trim().toLowerCase();
	const agents = useMemo(() => [...nodes.values()].filter(n => n.cpus), [changes.nodes]), asked = someOf(agents.map(n => n.id.slice(6)));
	const used = useHistory(() => containers(asked), asked.join());
	const rows = useMemo(() => [...tasks.values()].filter(t => !t.ended && t.sandbox && fits(find, [t.app, t.name, t.id, nodeOf(t)])).map(t => ({ ...t, used: used?.get(t.agent + ' ' + t.sandbox.split('/')[4]) }))
		.filter(t => t.used).sort((a, b) => b.used.cpus[0] - a.used.cpus[0]), [changes.tasks, used, find]);
	const scrape = `${location.protocol}//${location.host}/mesos/metrics/snapshot`;
	return html`
		<${Page} title="Metrics" actions=${html`<${Filter} label="Filter tasks" value=${typed} onInput=${text => amend({ find: text })} />`}>
			<${ClusterGraphs} nodes=${agents} />
			<section><h2>Usage by task ${asked.length < agents.length && html`<span class="quiet">at ${asked.length} of ${agents.length} agents</span>`}</h2>
				${!used ? html`<p class="quiet">Loading…</p>` : cluster.loaded && html`<${Table} label="Usage by task" columns=${columns} rows=${rows} sorted=${{ name: 'CPU', down: true }} none=${find ? 'No task matches the filter.' : mayNotDo('see nodes') || 'No task has been measured yet. New ones appear within a minute.'} />`}
				${rows.length > 0 && html`<p class="quiet">Limits include the task's executor, by default
					${' '}0.1 CPUs and 32 MiB. The containers of a pod each show the whole pod.</p>`}</section>
			<section><h2>For monitoring systems</h2><div class="card pad">
				<div class="reach"><span class="quiet">Prometheus</span><span class="mono">http://NODE:61091/metrics</span> <span>each node and its containers</span></div>
				<div class="reach"><span class="quiet">Mesos</span><span class="mono">${scrape}</span> <${Copy} text=${scrape} /></div></div></section>
		<//>`;
}
