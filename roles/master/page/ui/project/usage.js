/* SPDX-License-Identifier: Apache-2.0 */
/* The history of each service: the requests of its visitors, and what its containers have used. */
import { html, when } from '../lib.js';
import { amend, projectLink } from '../router.js';
import { Section, Empty, Act } from '../parts.js';
import { Table } from '../table.js';
import { SpanSwitch } from '../graph.js';
import { Events, useEventMarks } from './events.js';
import {
	Charts,
	Missing,
	RESOURCES,
	SERVERS,
	TRAFFIC,
	latency,
	ofServers,
	serviceName,
	useProjectHistory,
} from './history.js';

/** @typedef {import('./history.js').History} History */
/** @typedef {import('./model.js').Project} Project */

/** @type {import('./model.js').Column<import('./history.js').Path>[]} */
const PATH_COLUMNS = [
	{
		name: 'Slowest and most failing paths',
		kind: 'first',
		width: '50%',
		cell: (p) => html`<code>${p.path}</code>`,
	},
	{ name: 'Requests', kind: 'num', cell: (p) => p.requests },
	{ name: 'Errors', kind: 'num', cell: (p) => p.errors },
	{ name: 'Mean latency', kind: 'num', cell: (p) => latency(p.meanMilliseconds) },
];

/** @param {{ project: Project, history: History, id: string, marks: import('../chart.js').Mark[] }} props */
function OfService({ project, history, id, marks }) {
	const { total, paths, worstPath } = history.services[id];
	const name = serviceName(project, id);
	const note = `starts: ${total.starts ?? 0}, kills for memory: ${total.oomKills ?? 0}`;
	return html`<${Section} title=${name} note=${note}>
		<${Charts} ...${{ project, history, marks }} of=${history.services[id]} charts=${[...TRAFFIC, ...RESOURCES]} />
		${worstPath && html`<p class="hint">The slowest or most failing path in this period was <code>${worstPath}</code>. The table counts whole hours.</p>`}
		${paths?.[0] && html`<${Table} label=${'Paths of ' + name} columns=${PATH_COLUMNS} rows=${paths.map((p) => ({ ...p, id: p.path }))} />`}<//>`;
}

/** Services with visitors come first. @param {{ project: Project, period: Record<string, string> }} props */
function Services({ project, period }) {
	const history = useProjectHistory(project, { ...period, neighbours: String(!!period.until) });
	const marks = useEventMarks(project.id, period);
	if (history === null) return html`<p class="quiet">Loading…</p>`;
	if (history instanceof Error)
		return html`<${Empty} icon="metrics" title="The history cannot be read">${history.message}<//>`;
	if (history === false)
		return html`<${Empty} icon="metrics" title="No history yet">The history begins with the project's next release.<//>`;
	const rank = (id = '') => (history.services[id].total.requests ? 0 : 1);
	const ids = Object.keys(history.services)
		.sort()
		.sort((a, b) => rank(a) - rank(b));
	return html`<${Missing} history=${history} />
		${history.neighbours?.map((n) => html`<p class="hint">The busiest neighbour on ${n.server} was <b>${n.app.replace(/^\//, '')}</b>, with ${n.cpus} CPUs.</p>`)}
		${ids.length === 0 && html`<p class="quiet">Nothing was measured in that time.</p>`}
		${ids.map((id) => html`<${OfService} key=${id} ...${{ project, history, id, marks }} />`)}
		${ids.length > 0 && html`<${Section} title="The project's servers" note="with all that runs there; of several, the highest"><${Charts} ...${{ project, history, marks }} of=${ofServers(history)} charts=${SERVERS} /><//>`}`;
}

/** @param {import('./model.js').TabProps} props */
export default function Usage({ project, query }) {
	const period = { since: query.get('since') ?? '1day', until: query.get('until') ?? '' };
	const isZoomed = Date.parse(period.since) < Date.parse(period.until);
	return html`<div class="between">
			${isZoomed ? html`<b>${when(period.since)} to ${when(period.until)}</b>` : html`<span class="quiet">Drag across a spike to see what happened then.</span>`}
			<div class="actions"><${Act} to=${projectLink(project.id, 'logs', period)}>Logs of this period<//>
				<${SpanSwitch} span=${period.since} set=${(since = '') => amend({ since, until: '' })} /></div></div>
		${isZoomed && html`<${Events} id=${project.id} period=${period} />`}
		<${Services} project=${project} period=${period} />`;
}
