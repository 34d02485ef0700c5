/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A shell in a task's container, as `dcos task exec -it TASK sh` opens it: the agent's LAUNCH_NESTED_CONTAINER_SESSION streams what it
 * writes, and each bit that is typed is a request ATTACH_CONTAINER_INPUT of its own, one after the other.
 * The session is resumable, so it survives restarts of the agent and the masters: see roles/mesos/resume.h.
 */
import { html, useEffect, useRef, useState } from './lib.js';
import { send, get } from './api.js';
import { Terminal as Xterm } from './xterm.js';
import { FitAddon } from './xterm-fit.js';

/*
 * xterm.js writes style elements and attributes, which our policy refuses as it does those of HTML. The same said by a script is allowed:
 * while there is a terminal, elements become constructed style sheets and attributes properties.
 */
function styled(tag, ...rest) {
	const element = Document.prototype.createElement.call(document, tag === 'style' ? 'span' : tag, ...rest);
	if (tag !== 'style') {
		element.setAttribute = (key, value) => { if (key === 'style') element.style.cssText = value; else Element.prototype.setAttribute.call(element, key, value); };
		return element;
	}
	const sheet = new CSSStyleSheet();
	element.hidden = true;
	document.adoptedStyleSheets = [...document.adoptedStyleSheets, sheet];
	element.remove = () => { document.adoptedStyleSheets = document.adoptedStyleSheets.filter(s => s !== sheet); Element.prototype.remove.call(element); };
	Object.defineProperty(element, 'textContent', { set: text => sheet.replaceSync(text), get: () => '' });
	return element;
}

const encoder = new TextEncoder(), decoder = new TextDecoder();
const record = value => { const text = JSON.stringify(value); return encoder.encode(text).length + '\n' + text; };
const base64 = bytes => btoa(String.fromCharCode(...bytes));
const unbase64 = text => Uint8Array.from(atob(text), c => c.charCodeAt(0));

/* Records of a stream: their length in digits, a newline, their bytes. */
async function* records(body) {
	const reader = body.getReader();
	let have = new Uint8Array();
	for (let piece; !(piece = await reader.read()).done;) {
		const more = new Uint8Array(have.length + piece.value.length);
		more.set(have);
		more.set(piece.value, have.length);
		have = more;
		for (let cut; (cut = have.indexOf(10)) >= 0;) {
			const length = Number(decoder.decode(have.subarray(0, cut)));
			if (have.length < cut + 1 + length) break;
			yield JSON.parse(decoder.decode(have.subarray(cut + 1, cut + 1 + length)));
			have = have.subarray(cut + 1 + length);
		}
	}
}

/* The task's own container, which in a pod is not the executor's. Users of one group may read only the master's state. */
async function containerOf(t) {
	const state = await get(`/agent/${encodeURIComponent(t.agent)}/state`).catch(e => { if (e.status !== 403) throw e; return get('/mesos/state'); });
	const tasks = state.frameworks.flatMap(f => f.tasks || f.executors.flatMap(e => e.tasks));
	const statuses = tasks.find(x => `${x.framework_id}/${x.id}` === t.id)?.statuses || [];
	const id = statuses.findLast(s => s.container_status?.container_id)?.container_status.container_id;
	if (!id) throw new Error('The container is not running yet.');
	return id;
}

const explained = text => /'\/bin\/sh': No such file/.test(text) ? 'This image has no shell (/bin/sh), so it cannot have a terminal. Use the Logs and Files tabs.' : text;

const random = () => Array.from(crypto.getRandomValues(new Uint8Array(16)), b => b.toString(16).padStart(2, '0')).join('');
const pause = () => new Promise(done => setTimeout(done, RETRY_MS));
/* Whether the error can come from a restart. The 404 of a master means that it does not know the agent yet. */
const passes = e => [0, 502, 503, 504].includes(e.status) || e.code === 'agent-unknown';
const RETRY_MS = 250, RETURN_MS = 60000;
/* Input stays within the window of 4 MiB, and output is confirmed after a quarter of it. */
const PIECE_BYTES = 32768, PIECES_MAX = 100, RECORD_BYTES = 128, CONFIRM_BYTES = 1 << 20;

/* Reports through write(bytes, stream) and state(kind, text). */
export class Session {
	constructor(t, write, state) {
		Object.assign(this, { api: `/agent/${encodeURIComponent(t.agent)}/api/v1`, t, write, state, key: random(), abort: new AbortController() });
		/* queue: input that is not confirmed; last, sent, received: numbers of records; owed: bytes of output that we have not confirmed */
		Object.assign(this, { queue: [], last: 0, sent: 0, received: 0, owed: 0 });
	}
	open(call) {
		return send('POST', this.api, call, { Accept: 'application/recordio', 'Message-Accept': 'application/json', 'Dcos-Session': this.key }, { signal: this.abort.signal });
	}
	runShell(size) {
		return this.run('export LANG="${LANG:-C.UTF-8}" PROMPT_DIRTRIM=1; command -v bash >/dev/null && exec bash; exec sh',
			{ type: 'MESOS', tty_info: { window_size: size } }, { variables: [{ name: 'TERM', value: 'xterm-256color' }] });
	}
	/* Without a terminal or input. Returns the wait status; undefined: it is not known. */
	async runCommand(line) {
		await this.run(`exec </dev/null; ${line}`);
		return this.status;
	}
	run(line, container, environment) {
		return this.launch({ value: '/bin/sh', arguments: ['sh', '-c', line], environment }, container);
	}
	async launch(command, container) {
		const parent = await containerOf(this.t);
		this.id = { value: random(), parent };
		let answer = await this.open({ type: 'LAUNCH_NESTED_CONTAINER_SESSION', launch_nested_container_session: {
			container_id: this.id, container, command: { shell: false, ...command } } });
		this.resumable = answer.headers.has('Dcos-Session');
		while (!await this.show(answer) && !this.closed)
			answer = await this.reopen();
		if (!this.closed) this.state('idle', 'the shell has ended');
		this.close();
	}
	/* Shows the output of one connection. Returns whether the shell has ended. */
	async show(answer) {
		this.state('good', 'connected');
		this.connected = true;
		this.flush();
		try {
			for await (const io of records(answer.body)) {
				if (io.dcos_received) this.confirm(Number(io.dcos_received));
				if (this.resumable && Number(io.dcos_number) !== this.received + 1) continue;
				if ('dcos_wait_status' in io) { this.status = Number(io.dcos_wait_status); return true; }
				const bytes = unbase64(io.data?.data || '');
				this.write(bytes, io.data?.type);
				this.received++;
				this.owed += bytes.length + RECORD_BYTES;
				this.flush();
			}
		} catch (e) { if (!this.resumable) throw e; }
		this.connected = false;
		return !this.resumable;
	}
	async reopen() {
		this.state('busy', 'reconnecting');
		for (const until = Date.now() + RETURN_MS; ;) {
			await pause();
			const answer = await this.open({ type: 'ATTACH_CONTAINER_OUTPUT', attach_container_output: { container_id: this.id } }).catch(e => {
				if (!passes(e) || Date.now() > until) throw e.status === 404 ? new Error('The shell ended while the connection was lost.') : e;
			});
			if (!answer) continue;
			this.rewind();
			return answer;
		}
	}
	confirm(number) { this.queue = this.queue.filter(io => io.dcos_number > number); this.flush(); }
	rewind() { this.sent = 0; this.owed = CONFIRM_BYTES; }
	put(io) { this.queue.push({ ...io, dcos_number: ++this.last }); this.flush(); }
	type(text) { this.input(encoder.encode(text)); }
	input(bytes) {
		for (let at = 0; at < bytes.length; at += PIECE_BYTES)
			this.put({ type: 'DATA', data: { type: 'STDIN', data: base64(bytes.subarray(at, at + PIECE_BYTES)) } });
	}
	resize(size) { this.put({ type: 'CONTROL', control: { type: 'TTY_INFO', tty_info: { window_size: size } } }); }
	/* Sends records, and a heartbeat that confirms the output. */
	post(list, leave = false) {
		const input = body => record({ type: 'ATTACH_CONTAINER_INPUT', attach_container_input: body });
		const all = [...list, { type: 'CONTROL', control: { type: 'HEARTBEAT' }, dcos_received: this.received, dcos_leave: leave }];
		const body = input({ type: 'CONTAINER_ID', container_id: this.id }) + all.map(process_io => input({ type: 'PROCESS_IO', process_io })).join('');
		return send('POST', this.api, body, { 'Content-Type': 'application/recordio', 'Message-Content-Type': 'application/json', 'Dcos-Session': this.key }, { keepalive: leave });
	}
	async flush() {
		const due = this.queue.slice(0, PIECES_MAX).filter(io => io.dcos_number > this.sent);
		if (this.sending || !this.connected || this.closed || (due.length === 0 && !(this.resumable && this.owed >= CONFIRM_BYTES))) return;
		Object.assign(this, { sending: true, owed: 0, sent: due.at(-1)?.dcos_number ?? this.sent });
		if (!this.resumable) this.confirm(this.sent);
		try { await this.post(due); }
		catch (e) {
			if (!this.closed && (!this.resumable || [400, 401, 403].includes(e.status))) this.state('bad', e.message);
			else await pause().then(() => this.rewind());
		}
		this.sending = false;
		this.flush();
	}
	close() {
		if (this.closed) return;
		this.closed = true;
		this.abort.abort();
		if (this.resumable) this.post([], true).catch(() => {});
	}
}

const colour = name => { const probe = document.createElement('span'); probe.style.color = `var(--${name})`; document.body.append(probe); const value = getComputedStyle(probe).color; probe.remove(); return value; };
const theme = () => ({ background: colour('card'), foreground: colour('text'), cursor: colour('accent'), selectionBackground: colour('accent').replace('rgb(', 'rgba(').replace(')', ', .35)') });

/* Its size is known when the style sheet is there. */
const styles = new Promise(done => {
	const sheet = document.createElement('link');
	Object.assign(sheet, { rel: 'stylesheet', href: new URL('./xterm.css', import.meta.url).href, onload: done, onerror: done });
	document.head.append(sheet);
});

/* Emoji and the like, put in without a key: xterm.js leaves them out in the mode for screen readers. */
function typeWithoutKeys(area, type) {
	let key = false;
	area.addEventListener('keydown', () => { key = true; }, true);
	area.addEventListener('keyup', () => { key = false; }, true);
	area.addEventListener('input', e => { if (!key && e.inputType === 'insertText' && e.data) type(e.data); });
}

export function Terminal({ t }) {
	const box = useRef(), [state, setState] = useState(['busy', 'connecting']), [again, setAgain] = useState(0), [ready, setReady] = useState(false);
	useEffect(() => { styles.then(() => setReady(true)); }, []);
	useEffect(() => {
		if (!ready) return;
		document.createElement = styled;
		const term = new Xterm({ screenReaderMode: true, fontSize: 13, fontFamily: 'ui-monospace, Menlo, Consolas, monospace', theme: theme(), allowProposedApi: true });
		const fit = new FitAddon(), size = () => ({ rows: term.rows, columns: term.cols });
		term.loadAddon(fit);
		term.open(box.current);
		fit.fit();
		const session = new Session(t, data => term.write(data), (kind, text) => setState([kind, text]));
		setState(['busy', 'connecting']);
		session.runShell(size()).catch(e => { if (!session.closed) setState(['bad', explained(e.message)]); session.close(); });
		term.onData(text => session.type(text));
		/* Mouse reports are bytes, not text. */
		term.onBinary(report => session.input(Uint8Array.from(report, c => c.charCodeAt(0))));
		typeWithoutKeys(term.textarea, text => session.type(text));
		term.onResize(() => session.resize(size()));
		term.focus();
		const watch = new ResizeObserver(() => fit.fit()), recolour = () => { term.options.theme = theme(); };
		watch.observe(box.current);
		const close = () => session.close();
		addEventListener('theme', recolour);
		addEventListener('pagehide', close);
		return () => { watch.disconnect(); removeEventListener('theme', recolour); removeEventListener('pagehide', close); close(); term.dispose(); delete document.createElement; };
	}, [t.id, again, ready]);
	return html`
		<div class="logtop"><span class="link" role="status"><span class="dot ${state[0]}"></span>${state[1]}</span><span class="space"></span>
			${(state[0] === 'idle' || state[0] === 'bad') && html`<button onClick=${() => setAgain(again + 1)}>Reconnect</button>`}</div>
		<div class="terminal" ref=${box}></div>`;
}
