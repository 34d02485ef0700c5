/* SPDX-License-Identifier: Apache-2.0 */
/* Draws one line over time with uPlot. graph.js loads this module when it first has figures. */
import uPlot from './uplot.js';

/** @typedef {{ time: number, text: string, label?: string, kind?: 'bad' }} Mark `label` is a shorter text. Earlier marks of a list get their labels first. */
/**
 * @typedef {object} Drawing
 * @property {number[][]} points [seconds since 1970, value], oldest first
 * @property {number} step seconds between samples
 * @property {number[]} range of the time axis
 * @property {number} top the scale reaches at least this value
 * @property {(value: number) => string} text
 * @property {Mark[]} events
 * @property {(time: number | null) => void} onPoint
 * @property {(from: number, until: number) => void} [onZoom]
 * @property {number} [level] a dashed line
 * @property {boolean} [inBytes]
 * @property {'bad'} [kind]
 */

const GAP_SEC = 90; /* a longer silence breaks the line; so do two missing samples */
const DRAG_PIXELS = 6;
const ROWS = 4;
const LABEL_PIXELS = 13; /* of each of the two lines above the plot */
const FONT = '11px system-ui, sans-serif';
const hour = new Intl.DateTimeFormat(undefined, { timeStyle: 'short', hourCycle: 'h23' });
const date = new Intl.DateTimeFormat(undefined, { month: 'short', day: 'numeric' });
const TICKS_SEC = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1440, 2880, 7200, 14400, 21600].map(
	(minutes) => 60 * minutes,
);

await new Promise((onload, onerror) => {
	const href = new URL('./uplot.css', import.meta.url).href;
	document.head.append(
		Object.assign(document.createElement('link'), { rel: 'stylesheet', href, onload, onerror }),
	);
});

/** A canvas knows no variables of CSS, so the browser resolves them on an element. @type {(box: HTMLElement, name: string) => string} */
function colourOf(box, name) {
	box.style.color = `var(--${name})`;
	return getComputedStyle(box).color;
}

/** uPlot's columns, with null where nothing was measured. @param {Drawing} drawing */
function columnsOf({ points, step }) {
	const gap = Math.max(GAP_SEC, 2.5 * step);
	const rows = points.flatMap((p, i) =>
		i > 0 && p[0] - points[i - 1][0] > gap ? [[p[0] - 1, null], p] : [p],
	);
	return [rows.map((row) => row[0]), rows.map((row) => row[1])];
}

/** Round values from 0 to the top or above. @param {Drawing} drawing */
function scaleOf({ top, inBytes }) {
	const least = top / ROWS;
	const base = inBytes ? 2 : 10;
	const unit = base ** Math.floor(Math.log(least) / Math.log(base));
	const step = unit * ([1, 2, 5].find((n) => n * unit >= least) ?? 10);
	return Array.from({ length: Math.ceil(top / step) + 1 }, (_, i) => i * step);
}

/** @param {number} seconds */
function tickText(seconds) {
	const at = new Date(seconds * 1000);
	return (at.getHours() + at.getMinutes() === 0 ? date : hour).format(at);
}

/** Samples without a neighbour make no line, and so get a dot. @type {(values: (number | null)[]) => number[]} */
const loneIndexes = (values) =>
	[...values.keys()].filter((i) => (values[i - 1] ?? values[i + 1] ?? null) === null);

/** Writes a label above its mark, unless both lines are taken there. @type {(plot: any, x: number, label: string, taken: number[][][]) => void} */
function drawLabel({ ctx, bbox }, x, label, taken) {
	const half = ctx.measureText(` ${label} `).width / 2;
	const middle = Math.min(x, ctx.canvas.width - half);
	const line = taken.findIndex((all) => all.every(([at, h]) => Math.abs(at - middle) > h + half));
	if (line < 0) return;
	taken[line].push([middle, half]);
	ctx.fillText(label, middle, bbox.top - (3 + line * LABEL_PIXELS) * devicePixelRatio);
}

/** @type {(plot: any, drawing: Drawing, colour: (name: string) => string) => void} */
function drawMarks(plot, { events, level }, colour) {
	const { ctx, bbox } = plot;
	const colours = { bad: colour('bad'), quiet: colour('quiet') };
	ctx.save();
	ctx.lineWidth = devicePixelRatio;
	ctx.setLineDash([4 * devicePixelRatio]);
	ctx.strokeStyle = colours.quiet;
	if (level)
		ctx.stroke(new Path2D(`M${bbox.left},${plot.valToPos(level, 'y', true)}h${bbox.width}`));
	const font = FONT.replace(/\d+/, (size) => String(Number(size) * devicePixelRatio));
	Object.assign(ctx, { font, textAlign: 'center', textBaseline: 'bottom' });
	/** @type {number[][][]} */
	const taken = [[], []];
	for (const { time, kind, text, label = text } of events) {
		const x = plot.valToPos(time, 'x', true);
		ctx.strokeStyle = ctx.fillStyle = colours[kind ?? 'quiet'];
		ctx.stroke(new Path2D(`M${x},${bbox.top}v${bbox.height}`));
		drawLabel(plot, x, label, taken);
	}
	ctx.restore();
}

/** @type {(plot: any, drawing: Drawing) => void} */
function zoomToSelection(plot, { onZoom }) {
	const { left, width } = plot.select;
	plot.setSelect({ width: 0, height: 0 }, false);
	if (width >= DRAG_PIXELS) onZoom?.(plot.posToVal(left, 'x'), plot.posToVal(left + width, 'x'));
}

/** @type {(box: HTMLElement, now: () => Drawing) => object} */
function optionsOf(box, now) {
	const colour = (name = '') => colourOf(box, name);
	const stroke = () => colour(now().kind ?? 'accent');
	const grid = { stroke: () => colour('line'), width: 1 };
	const axis = { font: FONT, stroke: () => colour('quiet'), grid, ticks: { show: false } };
	/** @type {(text: (value: number) => string) => (plot: any, ticks: number[]) => string[]} */
	const labels = (text) => (_, ticks) => ticks.map(text);
	/** @type {Record<string, ((plot: any) => void)[]>} */
	const hooks = {
		draw: [(plot) => drawMarks(plot, now(), colour)],
		setSelect: [(plot) => zoomToSelection(plot, now())],
		setCursor: [
			(plot) => now().onPoint(plot.cursor.left < 0 ? null : plot.posToVal(plot.cursor.left, 'x')),
		],
	};
	const dots = {
		show: false,
		size: 5,
		fill: stroke,
		filter: (/** @type {any} */ plot) => loneIndexes(plot.data[1]),
	};
	return {
		hooks,
		padding: [now().onZoom ? 2 * LABEL_PIXELS + 3 : 8, 16, 0, 0],
		legend: { show: false },
		cursor: {
			y: false,
			drag: { x: Boolean(now().onZoom), setScale: false },
			sync: { key: 'time', filters: { pub: (type = '') => type === 'mousemove' } },
		},
		scales: { x: { range: () => now().range }, y: { range: () => [0, scaleOf(now()).at(-1)] } },
		axes: [
			{ ...axis, size: 22, space: 56, incrs: TICKS_SEC, values: labels(tickText) },
			{ ...axis, size: 58, splits: () => scaleOf(now()), values: labels((n) => now().text(n)) },
		],
		series: [
			{},
			{
				stroke,
				width: 1.5,
				pxAlign: 0,
				fill: () => stroke().replace(')', ', 0.14)'),
				points: dots,
			},
		],
	};
}

/** Fills `box`. Call update() when now() has changed. @type {(box: HTMLElement, now: () => Drawing) => { update: () => void, remove: () => void }} */
export function draw(box, now) {
	const size = () => ({ width: box.clientWidth, height: box.clientHeight });
	const plot = new uPlot({ ...size(), ...optionsOf(box, now) }, columnsOf(now()), box);
	const update = () => plot.setData(columnsOf(now()));
	const observer = new ResizeObserver(() => box.clientWidth > 0 && plot.setSize(size()));
	observer.observe(box);
	addEventListener('theme', update);
	function remove() {
		removeEventListener('theme', update);
		observer.disconnect();
		plot.destroy();
	}
	return { update, remove };
}
