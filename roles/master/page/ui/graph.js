/* SPDX-License-Identifier: Apache-2.0 */
/* What was used over time: a line below its limit, read by pointing at it. Histories come from each node (roles/log/metrics/usage.c). */
import { html, useState, useEffect, useRef, amount, memory } from './lib.js';
import { get } from './api.js';

const REFRESH_MS = 20000;
const SPANS = [['1h', 'Hour'], ['1day', 'Day'], ['1week', 'Week'], ['30days', 'Month']];
const time = new Intl.DateTimeFormat(undefined, { hour: '2-digit', minute: '2-digit', hourCycle: 'h23' });
const day = new Intl.DateTimeFormat(undefined, { weekday: 'short', day: 'numeric', hour: '2-digit', minute: '2-digit', hourCycle: 'h23' });
const clock = (seconds, now = Date.now() / 1000) => (now - seconds > 20 * 3600 ? day : time).format(new Date(seconds * 1000));

/* drawing: as chart.js describes it */
function Plot({ label, drawing }) {
	const box = useRef(), chart = useRef(), newest = useRef(), [failed, fail] = useState(false);
	newest.current = drawing;
	useEffect(() => {
		/* A project has dozens of charts, so each is drawn when it comes near the screen. */
		const near = new IntersectionObserver(entries => {
			if (!entries.some(e => e.isIntersecting)) return;
			near.disconnect();
			import('./chart.js').then(m => { if (box.current) chart.current = m.draw(box.current, () => newest.current); }, fail);
		}, { rootMargin: '50%' });
		near.observe(box.current);
		return () => { near.disconnect(); chart.current?.remove(); };
	}, []);
	useEffect(() => { chart.current?.update(); }, [JSON.stringify(drawing)]);
	return html`<div class="plot" ref=${box} role="img" aria-label=${label}>${failed && 'The chart could not be loaded. Reload the page.'}</div>`;
}

/*
 * limit   what can be used at most, 0: not known      share  values are shares: the limit goes without saying
 * marked  [value, word]: a dashed line      The other properties are those of a drawing in chart.js.
 */
export function Graph({ title, points, limit = 0, step = 0, text, marked, share, range, events = [], ...more }) {
	const [at, onPoint] = useState(null);
	const last = points.at(-1), whole = limit > 0 && !share ? ' of ' + text(limit) : '';
	if (!last) return html`<figure class="graph card pad"><figcaption><span>${title}</span></figcaption><p class="quiet">${range ? 'Nothing was measured in that time.' : 'The first data appears within a minute.'}</p></figure>`;
	const highest = Math.max(...points.map(p => p[1])), peak = Math.max(highest, marked?.[0] || 0);
	const top = limit > 0 && peak > limit / 4 ? Math.max(limit, peak) : Math.max(peak || limit || 1, share ? .04 : .004);
	const [from, until] = range || [Math.min(points[0][0], last[0] - 60), last[0]], marks = events.filter(e => e.time >= from && e.time <= until);
	const shown = at === null ? last : points.reduce((best, p) => Math.abs(p[0] - at) < Math.abs(best[0] - at) ? p : best);
	const near = [...new Set(marks.filter(e => Math.abs(e.time - at) < (until - from) / 50).map(e => e.text))].join(', ');
	return html`
		<figure class="graph card pad">
			<figcaption><span>${title}</span><b class="num">${text(shown[1])}</b>${whole && html`<span class="quiet">${whole}</span>`}</figcaption>
			<${Plot} label="${title}: ${text(last[1])}${whole} ${range ? 'at ' + clock(last[0]) : 'now'}, at most ${text(highest)} since ${clock(points[0][0])}"
				drawing=${{ points, step, text, top, range: [from, until], level: marked?.[0], events: marks, onPoint, ...more }} />
			<div class="reading">${at !== null ? `at ${clock(shown[0])}${near && ': ' + near}` : marked ? html`<span class="dashed">${marked[1]}</span>` : `highest ${text(highest)}${until - last[0] > 3 * Math.max(step, 60) ? `; last measured at ${clock(last[0])}` : ''}`}</div>
		</figure>`;
}

/* Loaded again while somebody looks: null until the first answer. */
export function useHistory(load, key) {
	const [value, set] = useState(null);
	useEffect(() => {
		let timer, gone = false;
		const ask = async () => {
			if (!document.hidden) try { const now = await load(); if (!gone) set(now); } catch { /* the last figures stay */ }
			if (!gone) timer = setTimeout(ask, REFRESH_MS);
		};
		set(null);
		ask();
		return () => { gone = true; clearTimeout(timer); };
	}, [key]);
	return value;
}

export const ofAgent = (id, what, span) => get(`/system/v1/agent/${encodeURIComponent(id)}/metrics/v0/history/${what}${span ? '?since=' + span : ''}`);
const column = (history, i) => history.samples.map(s => [s[0], s[i]]).filter(s => s[1] !== null);

/* How far back graphs show: a value of SPANS. */
export const SpanSwitch = ({ span, set }) => html`
	<div class="switch" role="group" aria-label="Show the last">${SPANS.map(([value, name]) => html`<button aria-pressed=${span === value} onClick=${() => set(value)}>${name}</button>`)}</div>`;


/* A container without a memory limit reports one of a petabyte. Returns 0 for that. */
export const memoryLimit = bytes => bytes < 2 ** 49 ? bytes : 0;

/* Both graphs of a node or a container. */
export const Graphs = ({ of: h }) => html`
	<div class="graphs">
		<${Graph} title="CPU used" points=${column(h, 1)} step=${h.step} limit=${h.cpus} text=${amount} />
		<${Graph} title="Memory used" points=${column(h, 2)} step=${h.step} limit=${memoryLimit(h.memory)} inBytes text=${n => memory(n / 1048576)} />
	</div>`;

/* ---- the cluster ---- */

const ASKED_MAX = 40;                      /* agents: of more, evenly chosen ones stand for all */
export const someOf = ids => ids.length <= ASKED_MAX ? ids : Array.from({ length: ASKED_MAX }, (_, i) => ids[Math.floor(i * ids.length / ASKED_MAX)]);

/* Shares of what the agents have, by the minute at most: { cpus, memory: [[seconds, 0 … 1]], step, asked } */
async function ofCluster(agents, span) {
	const all = (await Promise.all(someOf(agents).map(id => ofAgent(id, 'node', span).catch(() => null)))).filter(Boolean), sums = new Map(), step = Math.max(60, ...all.map(h => h.step || 0));
	for (const h of all)
		for (const [t, cpus, bytes] of h.samples) {
			const at = Math.floor(t / step) * step, m = sums.get(at) || [0, 0, 0, 0];
			sums.set(at, [m[0] + cpus, m[1] + h.cpus, m[2] + bytes, m[3] + h.memory]);
		}
	const sorted = [...sums].sort((a, b) => a[0] - b[0]), shares = i => sorted.map(([t, m]) => [t, m[i + 1] > 0 ? m[i] / m[i + 1] : 0]);
	return { cpus: shares(0), memory: shares(2), step, asked: all.length };
}

const percent = n => Math.round(100 * n) + ' %';
/* nodes: rows of agents */
export function ClusterGraphs({ nodes }) {
	const [span, set] = useState('1h'), ids = nodes.map(n => n.id.slice(6)), h = useHistory(() => ofCluster(ids, span), span + ids.join());
	const allocated = what => { const sum = i => nodes.reduce((n, x) => n + x[what][i], 0), share = sum(0) / (sum(1) || 1); return [share, percent(share) + ' allocated']; };
	const graph = (title, points, what) => html`<${Graph} title=${title} points=${points} step=${h.step} limit=${1} share text=${percent} marked=${allocated(what)} />`;
	const some = h?.asked < nodes.length && html`<span class="quiet">at ${h.asked} of ${nodes.length} servers</span>`;
	return h?.asked !== 0 && html`<section><div class="between"><h2>Cluster usage ${some}</h2><${SpanSwitch} span=${span} set=${set} /></div>
		<div class="graphs">${h ? [graph('CPU used', h.cpus, 'cpus'), graph('Memory used', h.memory, 'mem')] : [1, 2].map(() => html`<div class="graph card pad quiet">Loading…</div>`)}</div></section>`;
}
