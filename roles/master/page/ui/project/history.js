/* SPDX-License-Identifier: Apache-2.0 */
/* A project's history as charts, for its overview and its tab Usage. The period is part of the address. */
import { html, amount, bytes } from '../lib.js';
import { go } from '../router.js';
import { Graph, useHistory } from '../graph.js';
import { COMPOSE, getIfAny } from './model.js';

/** @typedef {Record<string, number>} Figures Zeros are left out. */
/** @typedef {{ path: string, requests: number, errors: number, meanMilliseconds: number }} Path */
/** @typedef {{ total: Figures, points: Figures[], paths?: Path[], worstPath?: string }} Measured */
/** @typedef {{ since: number, until: number, step: number, missing: string[], neighbours?: { server: string, app: string, cpus: number }[], services: Record<string, Measured> }} History */
/** @typedef {import('./model.js').Project} Project */
/** @typedef {import('../chart.js').Mark} Mark */
/**
 * @typedef {object} Chart
 * @property {string} title
 * @property {string} figure
 * @property {(value: number) => string} text
 * @property {string} [needs] a point without this figure is a gap
 * @property {string} [onlyWith] a service without this figure has no such chart
 * @property {string} [limitedBy]
 * @property {boolean} [perMinute]
 * @property {object} [look] more properties of the Graph
 */

const LATE_SEC = 15; /* edges report their requests every ten seconds */
const ENOUGH_SEC = 600; /* of a longer step, to tell its rate */

/** @param {number} ms */
export const latency = (ms) =>
	ms >= 1000 ? `${amount(ms / 1000)} s` : `${Number(ms.toPrecision(2))} ms`;
/** @param {number} share */
const percent = (share) => Math.round(100 * share) + ' %';
/** @param {number} count */
const cpus = (count) => String(Number(count.toFixed(count < 0.1 ? 3 : 2)));
const SHARE = { text: percent, look: { share: true, limit: 1 } };
const BYTES = { text: bytes, look: { inBytes: true } };

/** @type {Chart[]} */
// prettier-ignore
export const TRAFFIC = [
	{ title: 'Requests a minute',        figure: 'requests', onlyWith: 'requests', text: amount, perMinute: true },
	{ title: 'Errors a minute',          figure: 'errors',   onlyWith: 'requests', text: amount, perMinute: true, look: { kind: 'bad' } },
	{ title: 'Latency, 95th percentile', figure: 'p95',      onlyWith: 'requests', text: latency, needs: 'p95' },
];

/** @type {Chart[]} */
// prettier-ignore
export const RESOURCES = [
	{ title: 'Seconds failing a minute', figure: 'failingSeconds', onlyWith: 'failingSeconds', text: amount, perMinute: true, look: { kind: 'bad' } },
	{ title: 'CPUs per container',      figure: 'cpus',        needs: 'samples',     text: cpus },
	{ title: 'Slowed by the CPU limit', figure: 'throttled',   needs: 'samples',     ...SHARE, onlyWith: 'throttled' },
	{ title: 'Memory peak',             figure: 'memoryPeak',  needs: 'memoryPeak',  ...BYTES, limitedBy: 'memoryLimit' },
	{ title: 'Size of the volumes',     figure: 'volumeBytes', needs: 'volumeBytes', ...BYTES, onlyWith: 'volumeBytes' },
];

/** @type {Chart[]} */
// prettier-ignore
export const SERVERS = [
	{ title: 'CPUs busy',   figure: 'serverCpu',    needs: 'samples',      ...SHARE },
	{ title: 'Memory used', figure: 'serverMemory', needs: 'serverMemory', ...SHARE, onlyWith: 'serverMemory' },
	{ title: 'Disk used',   figure: 'serverDisk',   needs: 'serverDisk',   ...SHARE, onlyWith: 'serverDisk' },
];

/** The highest figures of the servers that ran any service. @type {(history: History) => Measured} */
export function ofServers({ services }) {
	const keys = ['time', 'samples', ...SERVERS.map((chart) => chart.figure)];
	/** @type {(a: Figures, b: Figures) => Figures} */
	const higher = (a, b) => Object.fromEntries(keys.map((k) => [k, Math.max(a[k] ?? 0, b[k] ?? 0)]));
	const byTime = new Map();
	for (const point of Object.values(services).flatMap((s) => s.points))
		byTime.set(point.time, higher(byTime.get(point.time) ?? {}, point));
	const points = [...byTime.values()].sort((a, b) => a.time - b.time);
	return { points, total: points.reduce(higher, {}) };
}

/** null while loading, and false for a project without releases. @type {(project: Project, period: Record<string, string>) => History | Error | false | null} */
export function useProjectHistory({ id }, period) {
	const path = `${COMPOSE}/history${encodeURI(id)}?${new URLSearchParams(period)}`;
	return useHistory(async () => (await getIfAny(path).catch((e) => e)) ?? false, path);
}

/** @type {(project: Project, id: string) => string} */
export const serviceName = (project, id) =>
	project.services.find((s) => s.id === id)?.service ?? id.slice(project.id.length + 1);

/** The most telling first. @type {(project: Project, points: Figures[], logged: Mark[]) => Mark[]} */
function marksOf({ releases }, points, logged) {
	/** @type {(figure: string, mark: Omit<Mark, 'time'>) => Mark[]} */
	const where = (figure, mark) =>
		points.filter((p) => p[figure]).map(({ time }) => ({ time, ...mark }));
	return [
		...where('serverOffSeconds', { text: 'the server went off', label: 'server off', kind: 'bad' }),
		...where('oomKills', { text: 'killed for memory', kind: 'bad' }),
		...releases.map((r) => ({ time: Date.parse(r.created) / 1000, text: `release ${r.number}` })),
		...logged,
		...where('starts', { text: 'a container started', label: 'start' }),
	];
}

/** A step that is still being counted would look like a drop, so it is shown only if it is all there is. @type {(points: Figures[], history: History) => Figures[]} */
function countedSteps(points, { until, step }) {
	const countedUntil = until < Date.now() / 1000 - 60 ? Infinity : until - LATE_SEC;
	const counted = points.filter((p) => p.time + Math.min(step, ENOUGH_SEC) <= countedUntil);
	return counted.some((p) => p.requests) ? counted : points;
}

/** Widens the period to whole minutes, which are the finest figures. @type {(project: Project, from: number, until: number) => void} */
function zoom({ id }, from, until) {
	const iso = (minute = 0) => new Date(minute * 60000).toISOString();
	go('projects', id.slice(1), 'usage', {
		since: iso(Math.floor(from / 60)),
		until: iso(Math.ceil(until / 60)),
	});
}

/** @param {{ project: Project, history: History, of: Measured, charts: Chart[], marks: Mark[] }} props */
export function Charts({ project, history, of: { total, points }, charts, marks }) {
	const { since, until, step } = history;
	const shared = {
		step,
		range: [since, until],
		events: marksOf(project, points, marks),
		onZoom: zoom.bind(null, project),
	};
	/** The last step may be incomplete. @param {Figures} point */
	const minutesOf = (point) => Math.max(60, Math.min(step, until - point.time)) / 60;
	/** @param {Chart} chart */
	function graph({ title, figure, text, needs = 'time', limitedBy = '', perMinute, look }) {
		const measured = (perMinute ? countedSteps(points, history) : points).filter((p) => p[needs]);
		const line = measured.map((p) => [p.time, (p[figure] ?? 0) / (perMinute ? minutesOf(p) : 1)]);
		return html`<${Graph} key=${figure} title=${title} points=${line} text=${text} limit=${measured.at(-1)?.[limitedBy]} ...${shared} ...${look} />`;
	}
	return html`<div class="graphs">${charts.filter((c) => !c.onlyWith || total[c.onlyWith]).map(graph)}</div>`;
}

/** @param {{ history: History }} props */
export const Missing = ({ history: { missing } }) =>
	missing.length > 0 && html`<p class="hint">The figures of ${missing.join(', ')} are missing.</p>`;
