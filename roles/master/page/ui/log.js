/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A file of a sandbox as it grows, with those it was rotated to (stdout.1, stdout.2 …) before it. It may be of any size: a part of it is
 * in memory, the lines near the window are in the document, and earlier parts come when one scrolls up. Searching reads all of it and
 * lists the lines that have the words; a click shows one in its place.
 */
import { html, useState, useEffect, useLayoutEffect, useRef, count, when } from './lib.js';
import { send, get, ApiError } from './api.js';

const PIECE = 262144;                      /* bytes read at once */
const SCREEN_LINES = 200, PIECES_MAX = 16;
const KEPT_LINES = 400000, FOUND_MAX = 20000, LINE_MAX = 4000, AHEAD = 20000;
const WAIT_SEC = 5;                        /* one request waits this long for new lines */
const HIDDEN_MS = 2000;                    /* a hidden tab polls, to hold no connection */
const MISSING_MS = 2000;                   /* between looks for a file that is not there */
const SHORT = 16000, BATCH_MS = 100;       /* after fewer characters, let more lines gather */
const LINE = 18;                           /* pixels, as in style.css */

/* ---- text with the colours of terminals ---- */

const palette = ['', 'red', 'green', 'yellow', 'blue', 'magenta', 'cyan', ''];
const ansi = /\x1b\[([\d;:?]*)([A-Za-z])|\x1b\][^\x07]*\x07|\x1b\(B/g;
/* Colours beyond the 16 are not shown, and their numbers are no codes of their own. */
const extended = /\b([345]8);(?:5;\d+|2;\d+;\d+;\d+)/g;
const bare = line => line.includes('\x1b') ? line.replace(ansi, '') : line;

export function coloured(written) {
	const line = written.replaceAll('\r', ' ');      /* keeps the steps of a progress bar apart */
	if (!line.includes('\x1b')) return line;
	const out = [];
	let at = 0, style = '';
	for (const m of line.matchAll(ansi)) {
		if (m.index > at) out.push(html`<span class=${style}>${line.slice(at, m.index)}</span>`);
		at = m.index + m[0].length;
		if (m[2] !== 'm') continue;
		for (const code of (m[1] || '0').replace(extended, '$1').split(';').map(Number)) {
			if (code === 0 || code === 38 || code === 39) style = '';
			else if (code === 1) style += ' bold';
			else if ((code >= 30 && code <= 37) || (code >= 90 && code <= 97)) style = palette[code % 10];
		}
	}
	out.push(html`<span class=${style}>${line.slice(at)}</span>`);
	return out;
}

const encoder = new TextEncoder(), sizeOf = text => encoder.encode(text).length;
const literally = text => text.replace(/[.*+?^${}()|[\]\\]/g, '\\$&');

/* How grave a line is, by the words that loggers use. */
const grave = /\b(ERROR|FATAL|CRITICAL|PANIC|SEVERE|EMERG|ALERT)\b|\b(error|fatal|panic):|level=(error|fatal|panic)|"level":\s*"(error|fatal)"|^E\d{4} |^Traceback|^[\w.]{0,200}(Error|Exception)(:| [[(]| in thread |\r?$)/;
const warning = /\b(WARN|WARNING)\b|\bwarning:|level=warn|"level":\s*"warn|^W\d{4} /;
const notable = [warning, grave].map(expression => expression.source).join('|');
export const rank = line => grave.test(line) ? 2 : warning.test(line) ? 1 : 0;

/* When a line was written, by the time in it; NaN: it has none. */
const iso = /\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:[.,]\d+)?(?:Z|[+-]\d\d:?\d\d)?/, clf = /(\d\d)\/([A-Z][a-z]{2})\/(\d{4})[: ](\d\d:\d\d:\d\d)( [+-]\d{4})?/;
export function timeOf(line) {
	const head = line.slice(0, 200), m = iso.exec(head);
	if (m) return Date.parse(m[0].replace(',', '.').replace(' ', 'T'));
	const c = clf.exec(head);
	return c ? Date.parse(`${c[1]} ${c[2]} ${c[3]} ${c[4]}${c[5] || ''}`) : NaN;
}

/* ---- the file ---- */

const url = (agent, verb, path, query = '') => `/agent/${encodeURIComponent(agent)}/files/${verb}?path=${encodeURIComponent(path)}${query}`;
/* Where a file is in the list by now: its number only grows, its size and time stay. The last one still changes. */
const find = (all, old) => all.findIndex((f, i) => i >= old.number && (old.number === 0 || (f.mtime === old.mtime && f.size === old.size)));

/* The file and what it was rotated to, the newest first: [{ path, size, mtime }] */
async function files(agent, path) {
	const all = await get(url(agent, 'browse', path.slice(0, path.lastIndexOf('/'))));
	const number = f => f.path === path ? 0 : f.path.startsWith(path + '.') ? Number(f.path.slice(path.length + 1)) || NaN : NaN;
	const found = all.filter(f => !Number.isNaN(number(f))).sort((a, b) => number(a) - number(b));
	if (found.length === 0 || found[0].path !== path) throw new ApiError(404, 'there is no such file');
	return found.map((f, i) => ({ ...f, number: i }));
}

/* Lines of a range that grows at both ends. */
class Part {
	/* older: files before the one that the range begins in, as they were called then */
	constructor(agent, file, older) { Object.assign(this, { agent, file, older, lines: [], from: 0, caughtUp: false, rest: '', abort: new AbortController(), wanted: Infinity, wake: null }); }

	/* How many lines somebody may see soon; more are read when that has grown. */
	want(count) { this.wanted = count; this.wake?.(); }
	async room() { while (this.lines.length > this.wanted && !this.abort.signal.aborted) await new Promise(done => { this.wake = done; }); }

	/* Exactly these bytes of the first file. */
	async read(offset, length) {
		const answer = await send('GET', url(this.agent, 'follow', this.file.path, '&offset=' + offset), undefined, {}, { signal: this.abort.signal });
		const reader = answer.body.getReader(), out = new Uint8Array(length);
		let have = 0;
		for (let piece; have < length && !(piece = await reader.read()).done;) {
			out.set(piece.value.subarray(0, length - have), have);
			have += Math.min(piece.value.length, length - have);
		}
		reader.cancel().catch(() => {});
		return out.subarray(0, have);
	}

	/* Go on with the file before; its number may have grown meanwhile. */
	async stepBack() {
		const before = this.older.shift(), now = await files(this.agent, this.path);
		const at = find(now, before);
		if (at < 0) { this.older = []; return false; }       /* deleted */
		this.file = now[at];
		this.from = this.file.size;
		return true;
	}

	get hasEarlier() { return this.from > 0 || this.older.length > 0; }

	/* Put the lines before the first one in front; how many. */
	async earlier() {
		if (this.from === 0 && !(this.older.length > 0 && await this.stepBack())) return 0;
		const start = Math.max(0, this.from - PIECE), piece = await this.read(start, this.from - start);
		/* Skip a line that began earlier, unless it fills the whole piece. */
		const cut = start === 0 ? 0 : piece.subarray(0, -1).indexOf(10) + 1;
		const fresh = new TextDecoder().decode(piece.subarray(cut)).split('\n'), last = fresh.pop();
		if (this.lines.length > 0) this.lines[0] = last + this.lines[0];
		else this.rest = last + this.rest;
		this.from = start + cut;
		this.lines = fresh.concat(this.lines);
		return fresh.length;
	}
	/* Like earlier(), but enough lines to scroll, also if they are long or the file is new. */
	async screenful() {
		let n = await this.earlier();
		for (let i = 1; i < PIECES_MAX && n < SCREEN_LINES && this.hasEarlier; i++)
			n += await this.earlier();
		return n;
	}
	add(text) {
		const fresh = (this.rest + text).split('\n');
		this.rest = fresh.pop();
		for (const line of fresh) this.lines.push(line);
	}
	close() { this.abort.abort(); this.wake?.(); }
}

/*
 * The text of a log after `at`, { offset, file }, which moves on; '' if none comes within
 * `seconds`. The agent finds the file by that id after a rotation, and continues with the next one.
 */
export async function readOn(agent, path, at, seconds, signal) {
	const query = `&offset=${at.offset}&follow=${seconds}${at.file ? '&file=' + at.file : ''}`;
	const { data, next, file } = await get(url(agent, 'read', path, query), { signal });
	Object.assign(at, { offset: next, file });
	return data;
}

const pause = ms => new Promise(done => setTimeout(done, ms));

/* A master that has just started also answers 404, until the agent has registered. */
const isGone = e => e.status === 400 || (e.status === 404 && e.code !== 'agent-unknown');

/* Read from `offset` of `first`, which may be a rotated file, through all later ones. */
async function follow(part, first, offset, changed, say) {
	const { agent, path, abort: { signal } } = part, at = { offset };
	for (let connected = false; !signal.aborted;)
		try {
			const seconds = connected && part.caughtUp && !document.hidden ? WAIT_SEC : 0;
			const text = await readOn(agent, at.file ? path : first.path, at, seconds, signal);
			if (!connected) say('good', 'following');
			connected = true;
			part.caughtUp = !text;
			part.add(text);
			changed();
			await part.room();
			if (text.length < SHORT) await pause(document.hidden ? HIDDEN_MS : BATCH_MS);
		} catch (e) {
			if (signal.aborted) return;
			if (isGone(e)) { say('idle', 'the file no longer exists'); return; }
			connected = false;
			say('wait', 'reconnecting');
			await pause(2000);
		}
}

/* Where lines begin and end that `probe` finds something in; without one: all lines. */
function* candidates(text, probe) {
	for (let from = 0, to; from < text.length; from = to + 1) {
		if (probe) {
			probe.lastIndex = from;
			const m = probe.exec(text);
			if (!m) return;
			from = text.lastIndexOf('\n', Math.max(0, m.index - 1)) + 1;
		}
		to = text.indexOf('\n', from);
		if (to < 0) to = text.length;
		yield [from, to];
	}
}

/*
 * All lines that fit, the oldest first, told as they are found: [{ line, file, offset }]. Looking at each line is slow: `probe` is a global
 * expression that finds those that may fit; null: all may.
 */
async function search(agent, path, { probe, fits }, signal, found) {
	const all = (await files(agent, path)).reverse(), total = all.reduce((n, f) => n + f.size, 0), hits = [];
	let read = 0, since = null;                /* when a log begins that was rotated: earlier lines may have been deleted */
	for (const file of all) {
		const answer = await send('GET', url(agent, 'download', file.path), undefined, {}, { signal }), reader = answer.body.getReader(), decoder = new TextDecoder();
		for (let rest = '', offset = 0, done = false; !done && hits.length < FOUND_MAX;) {
			const piece = await reader.read(), text = rest + decoder.decode(piece.value, { stream: !piece.done }), end = piece.done ? text.length : text.lastIndexOf('\n') + 1;
			const part = text.slice(0, end);
			if (all.length > 1 && file === all[0] && since === null) since = timeOf(part) || file.mtime * 1000;
			let at = 0, bytes = 0;           /* of the last line found, in characters and in bytes */
			for (const [from, to] of candidates(part, probe)) {
				const line = part.slice(from, to);
				if (!fits(line)) continue;
				bytes += sizeOf(part.slice(at, from));
				at = from;
				hits.push({ line, file, offset: offset + bytes });
			}
			done = piece.done;
			read += piece.value?.length || 0;
			rest = text.slice(end);
			offset += bytes + sizeOf(part.slice(at));
			found(hits, total ? read / total : 0, false, since);
		}
		reader.cancel().catch(() => {});
	}
	found(hits, 1, true, since);
}

/* ---- what is seen ---- */

function mark(line, words) {
	const text = bare(line);
	if (!words) return coloured(line);
	const at = text.toLowerCase().indexOf(words.toLowerCase());
	return at < 0 ? text : html`${text.slice(0, at)}<mark>${text.slice(at, at + words.length)}</mark>${text.slice(at + words.length)}`;
}

export function Log({ agent, path, name, ended }) {
	const box = useRef(), part = useRef(null), atEnd = useRef(true), asked = useRef(false), target = useRef(null), [, draw] = useState(0), [top, setTop] = useState(0);
	const [state, setState] = useState(['busy', 'opening']), [words, setWords] = useState(''), [least, setLeast] = useState(0), [span, setSpan] = useState(['', '']), [hits, setHits] = useState(null);
	const say = (kind, text) => setState([kind, text]);
	const pending = useRef(false);
	const changed = () => {
		const p = part.current;
		if (p && atEnd.current && p.lines.length > KEPT_LINES) {       /* hidden tabs too */
			p.lines.splice(0, KEPT_LINES / 2);
			Object.assign(p, { from: 0, older: [] });      /* only `Oldest` leads back */
		}
		if (pending.current) return;
		pending.current = true;
		requestAnimationFrame(() => {
			pending.current = false;
			draw(n => n + 1);
		});
	};

	/* Open the file at its end, at its start, or where a line was found. */
	const openAt = async where => {
		part.current?.close();
		asked.current = true;            /* no earlier lines before these are shown */
		const p = part.current = new Part(agent, null, []);
		try {
			const all = await files(agent, path), at = where === 'start' ? all.length - 1 : where ? find(all, where.file) : 0;
			if (at < 0) throw new ApiError(404, 'that part of the log has been deleted');
			Object.assign(p, { path, file: all[at], older: all.slice(at + 1) });
			const offset = p.from = where === 'start' ? 0 : where ? where.offset : all[0].size;
			const before = where === 'start' ? 0 : await p.screenful();
			if (p !== part.current) return;
			atEnd.current = !where;
			p.want(where ? before + AHEAD : Infinity);
			changed();
			follow(p, all[at], offset, changed, say);
			target.current = where ? Math.max(0, before - 8) : null;
			asked.current = !!where;
		} catch (e) {
			if (!p.abort.signal.aborted) say('idle', e.message);
			/* A task that is starting has no file yet. */
			if (!where && e.status === 404) setTimeout(() => p.abort.signal.aborted || openAt(), MISSING_MS);
		}
	};
	useEffect(() => { setHits(null); openAt(); return () => part.current?.close(); }, [agent, path]);

	/* Words are looked for in the whole file, a moment after the last key. */
	useEffect(() => {
		if (!words && !least && !span[0] && !span[1]) { setHits(null); return; }
		const abort = new AbortController(), low = words.toLowerCase(), [after, before] = span.map(t => t ? new Date(t).getTime() : NaN), timed = !!(span[0] || span[1]);
		let at = NaN;                    /* of the last line that had a time: those behind it are as old */
		const inTime = line => { const t = timeOf(line); if (!Number.isNaN(t)) at = t; return !(at < after) && !(at > before) && !Number.isNaN(at); };
		const fits = line => (!timed || inTime(line)) && (!low || line.toLowerCase().includes(low)) && (!least || rank(line) >= least);
		const timer = setTimeout(() => {
			let shown = 0;
			const probe = timed ? null : low ? new RegExp(literally(words), 'gi') : new RegExp(least > 1 ? grave.source : notable, 'gm');
			search(agent, path, { probe, fits }, abort.signal, (list, share, done, since) => {
				if (abort.signal.aborted || (!done && performance.now() - shown < 150)) return;
				shown = performance.now();
				setHits({ list: [...list], share, done, since });
			}).catch(e => { if (!abort.signal.aborted) say('bad', e.message); });
		}, 250);
		return () => { clearTimeout(timer); abort.abort(); };
	}, [words, least, path, ...span]);

	const p = part.current, total = hits ? hits.list.length : p ? p.lines.length + (p.rest ? 1 : 0) : 0;
	const height = box.current?.clientHeight || 600, first = Math.max(0, Math.floor(top / LINE) - 30), last = Math.min(total, Math.ceil((top + height) / LINE) + 30);
	const shown = hits ? hits.list.slice(first, last) : p ? p.lines.slice(first, last) : [];
	if (!hits && p?.rest && last === total) shown.push(p.rest);
	useLayoutEffect(() => {
		if (hits || !box.current) return;
		if (target.current !== null && (total > target.current + 60 || (total > target.current && p.caughtUp))) {
			box.current.scrollTop = target.current * LINE;
			target.current = null;
			asked.current = false;
		} else if (atEnd.current) box.current.scrollTop = box.current.scrollHeight;
	});
	const scrolled = async () => {
		const b = box.current;
		if (!b) return;
		setTop(b.scrollTop);
		if (target.current !== null) return;     /* the box only shrank while the lines load */
		atEnd.current = b.scrollHeight - b.scrollTop - b.clientHeight < 2 * LINE && !(p?.lines.length > p?.wanted);
		if (p && !hits) p.want(atEnd.current ? Infinity : Math.ceil((b.scrollTop + b.clientHeight) / LINE) + AHEAD);
		if (hits || !p || !p.file || !p.hasEarlier || b.scrollTop > 40 * LINE || asked.current) return;
		asked.current = true;                    /* the lines that are seen stay where they are */
		try { const n = await p.screenful(), old = b.scrollTop; draw(x => x + 1); requestAnimationFrame(() => { b.scrollTop = old + n * LINE; asked.current = false; }); } catch { asked.current = false; }
	};
	const all = () => { setWords(''); setLeast(0); setSpan(['', '']); setHits(null); };
	const show = hit => { all(); openAt(hit); };
	const time = (i, label) => html`<label>${label}<input type="datetime-local" step="1" value=${span[i]} onInput=${e => setSpan(i ? [span[0], e.target.value] : [e.target.value, span[1]])} /></label>`;
	return html`
		<div class="log">
			<div class="logtop">
				<input class="find" type="search" placeholder="Search the log  ( / )" aria-label="Search ${name}" value=${words} onInput=${e => setWords(e.target.value)} />
				<select aria-label="Lines" value=${least} onChange=${e => setLeast(Number(e.target.value))}>
					<option value="0">All lines</option><option value="1">Warnings and errors</option><option value="2">Errors</option></select>
				<details class="times" open=${!!(span[0] || span[1])}><summary>Time range</summary>${time(0, 'From')}${time(1, 'To')}</details>
				<span class="link" role="status"><span class="dot ${hits ? 'good' : ended && state[0] === 'good' ? 'idle' : state[0]}"></span>${hits
					? count(hits.list.length, 'line') + (hits.list.length >= FOUND_MAX ? ', and more' : '') + (hits.done ? '' : `, ${Math.round(100 * hits.share)} % searched`) : ended && state[0] === 'good' ? 'the container has ended' : state[1]}</span>
				<span class="space"></span>
				${!hits && html`<button onClick=${() => openAt('start')}>Oldest</button>`}
				<button onClick=${() => { all(); openAt(); }}>Newest</button>
				<a href=${url(agent, 'download', path)} download=${name}>Download</a>
			</div>
			<div class="lines" ref=${box} tabindex="0" role="log" aria-live="off" aria-label=${name} onScroll=${scrolled}>
				${total === 0 && html`<p class="quiet">${hits ? hits.done ? 'No line matches.' + (hits.since ? ` The log begins ${when(hits.since)}; earlier lines have been deleted or were never written.` : '') : 'Searching…' : state[0] === 'good' ? ended ? 'This file is empty.' : 'This file is empty so far.' : ''}</p>`}
				<div style=${{ height: total * LINE + 'px' }}><div style=${{ transform: `translateY(${first * LINE}px)` }}>
					${shown.map((l, i) => {
						const line = hits ? l.line : l, text = line.length > LINE_MAX ? line.slice(0, LINE_MAX) + ' …' : line, grade = rank(line);
						return html`<div key=${first + i} class=${grade === 2 ? 'grave' : grade === 1 ? 'warned' : ''}>${hits
							? html`<button class="plain" onClick=${() => show(l)} title="Show in context">${mark(text, words) || ' '}</button>` : coloured(text) || ' '}</div>`;
					})}
				</div></div>
			</div>
		</div>`;
}
