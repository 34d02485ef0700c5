/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the instances of a service write, together, as it comes. Their files are read a few at a time, as browsers open few connections to
 * one server. Lines that came together are sorted by the times in them.
 */
import { html, useState, useEffect, useLayoutEffect, useRef, count, saveFile } from '../lib.js';
import { send } from '../api.js';
import { rows, instanceOf, isLost } from '../live.js';
import { link } from '../router.js';
import { filesUrl } from '../reasons.js';
import { coloured, rank, readOn, timeOf } from '../log.js';

const INSTANCES = 20, ENDED = 3, FIRST_BYTES = 16384, KEPT_LINES = 20000, PAUSE_MS = 2000;
const READS_MAX = 16;                      /* of one file in one round; each has at most 64 KB */
const AT_ONCE = 3, PATIENCE_MS = 5000;      /* an agent that hangs must not hold up the others */
const LINE = 18;                           /* pixels, as in style.css */

const get = async url => (await send('GET', url, undefined, {}, { signal: AbortSignal.timeout(PATIENCE_MS) })).json();

/* New lines of one file, whose place is remembered in `at`: { offset, file, rest, whole } */
async function grown(t, { path, size }, at) {
	if (at.offset === undefined)
		Object.assign(at, { offset: Math.max(0, size - FIRST_BYTES), rest: '', whole: size <= FIRST_BYTES });
	const rotated = size < at.offset;
	for (let n = 0; n < READS_MAX && (rotated || at.offset < size); n++) {
		const text = await readOn(t.agent, path, at, 0, AbortSignal.timeout(PATIENCE_MS));
		if (!text) break;
		at.rest += text;                     /* kept if the next request fails */
	}
	const lines = at.rest.split('\n');
	at.rest = t.ended && lines.at(-1) ? '' : lines.pop();
	if (lines.length > 0 && !at.whole) {         /* reading began within the first line */
		lines.shift();
		at.whole = true;
	}
	return lines.slice(-KEPT_LINES);
}

async function linesOf(t, places) {
	const out = [];
	for (const file of await get(filesUrl(t, 'browse', t.sandbox))) {
		const name = file.path.split('/').at(-1), key = t.id + name;
		if (name !== 'stdout' && name !== 'stderr') continue;
		if (!places.has(key)) places.set(key, {});
		let time = 0;
		for (const line of await grown(t, file, places.get(key))) { time = timeOf(line) || time; out.push({ t, who: nameOf(t), line, time }); }
	}
	return out;
}
const nameOf = t => instanceOf(t.task).reverse().join(' ');

/* Each instance is told of as it answers: found(all new lines so far). Returns the errors of those that did not. */
async function round(tasks, places, found) {
	const lines = [], left = [...tasks], errors = [];
	await Promise.all(Array.from({ length: AT_ONCE }, async () => {
		for (let t; (t = left.shift());)
			try {
				const fresh = await linesOf(t, places);
				lines.push(...fresh);
				if (fresh.length > 0) found(lines.sort((a, b) => a.time - b.time));
			} catch (e) { errors.push(e); }
	}));
	return errors;
}

/* Ended instances to read one last time: those that were followed and, if instances are missing, the newest. */
function lastWords(all, missing, places, finished) {
	const ended = all.filter(t => t.ended).sort((a, b) => a.since - b.since);
	const due = ended.filter((t, i) => !finished.has(t.id) && (places.has(t.id + 'stdout') || (missing && i >= ended.length - ENDED)));
	for (const t of due) finished.add(t.id);
	return due;
}

export default function ServiceLog({ id }) {
	const box = useRef(), atEnd = useRef(true), lines = useRef([]), [find, setFind] = useState(''), [only, setOnly] = useState(''), [, draw] = useState(0), [top, setTop] = useState(0);
	const [state, setState] = useState(['busy', 'opening']);
	useEffect(() => {
		const places = new Map(), finished = new Set();
		let timer = null, over = false;
		const look = async () => {
			const all = [...rows.tasks.values()].filter(t => t.app === id && t.sandbox), tasks = all.filter(t => !t.ended);
			const read = tasks.filter(t => !isLost(t)).slice(0, INSTANCES), ended = lastWords(all, tasks.length < (rows.apps.get(id)?.instances || 1), places, finished);
			const add = list => {
				const before = lines.current;
				return round(list, places, fresh => { if (!over) { lines.current = [...before, ...fresh].slice(-KEPT_LINES); draw(n => n + 1); } });
			};
			const past = await add(ended), errors = await add(read), silent = errors.length;
			if (over) return;
			const heard = read.length - silent;
			const unit = tasks.some(t => instanceOf(t.task)[1]) ? 'container' : 'instance';
			const refused = [...past, ...errors].find(e => e.status === 403);
			if (refused) setState(['wait', refused.message]);
			else setState([heard > 0 ? 'good' : tasks.length === 0 ? 'idle' : 'bad', heard < tasks.length ? `following ${heard} of ${count(tasks.length, unit)}${read.length < INSTANCES || silent > 0 ? ': the others are not responding' : ''}` : heard > 0 ? `following ${count(heard, unit)}` : 'no instance is running']);
			draw(n => n + 1);
			timer = setTimeout(look, PAUSE_MS);
		};
		look();
		return () => { over = true; clearTimeout(timer); };
	}, [id]);
	const low = find.toLowerCase(), all = low || only ? lines.current.filter(l => (!only || l.who === only) && (l.who + ' ' + l.line).toLowerCase().includes(low)) : lines.current;
	const names = [...new Set(lines.current.map(l => l.who))].sort();
	const save = () => saveFile(id.slice(1).replaceAll('/', '-') + '.log', new Blob(all.map(l => `${l.who} ${l.line}\n`), { type: 'text/plain' }));
	const first = Math.max(0, Math.floor(top / LINE) - 30), last = Math.min(all.length, Math.ceil((top + (box.current?.clientHeight || 600)) / LINE) + 30);
	useLayoutEffect(() => { if (atEnd.current) box.current.scrollTop = box.current.scrollHeight; });
	const scrolled = ({ target: b }) => { setTop(b.scrollTop); atEnd.current = b.scrollHeight - b.scrollTop - b.clientHeight < 2 * LINE; };
	return html`
		<div class="log">
			<div class="logtop"><input class="find" type="search" placeholder="Filter lines  ( / )" aria-label="Filter the log" value=${find} onInput=${e => setFind(e.target.value)} />
				${names.length > 1 && html`<select aria-label="Instance" value=${only} onChange=${e => setOnly(e.target.value)}><option value="">All instances</option>${names.map(n => html`<option>${n}</option>`)}</select>`}
				<span class="link" role="status"><span class="dot ${state[0]}"></span>${state[1]}</span>
				<span class="space"></span><button onClick=${save} disabled=${all.length === 0}>Download</button></div>
			<div class="lines" ref=${box} tabindex="0" role="log" aria-live="off" aria-label="Log of ${id}" onScroll=${scrolled}>
				${all.length === 0 && html`<p class="quiet">${find ? 'No line matches.' : /good|idle/.test(state[0]) ? 'No output yet.' : ''}</p>`}
				<div style=${{ height: all.length * LINE + 'px' }}><div style=${{ transform: `translateY(${first * LINE}px)` }}>${all.slice(first, last).map(({ t, who, line }, i) => html`
					<div key=${first + i} class=${['', 'warned', 'grave'][rank(line)]}><a href=${link('tasks', t.id, 'log')} title=${t.task}>${who}</a> ${coloured(line.slice(0, 4000))}</div>`)}</div></div>
			</div>
		</div>`;
}
