/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A text area for JSON or YAML. Colours come from a copy of the text that lies behind it, so typing, undo, selection and screen readers are the
 * browser's own. Enter keeps the indentation, Tab indents; Escape, then Tab leaves it.
 */
import { html, useRef, useMemo } from './lib.js';

const token = /("(?:[^"\\]|\\.)*")(\s*:)?|-?\d+(?:\.\d+)?(?:[eE][+-]?\d+)?|true|false|null/g;
/* The same groups: a key or a string, and a key's colon. Comments and variables have neither. */
const yamlToken = /((?<![^\s{,])[\w./<-]+(?=:(?:\s|$))|"(?:[^"\\\n]|\\.)*"|'[^'\n]*')(:(?=\s|$))?|(?<!\S)#.*|\$\{[^}\n]*\}/g;
export function coloured(text, tokens = token) {
	const out = [];
	let at = 0;
	for (const m of text.matchAll(tokens)) {
		out.push(text.slice(at, m.index), html`<span class=${m[2] ? 'key' : m[1] ? 'string' : m[0][0] === '#' ? 'quiet' : 'value'}>${m[1] || m[0]}</span>`, m[2] || '');
		at = m.index + m[0].length;
	}
	return [...out, text.slice(at), '\n'];
}

/* { value } or { error, line }. The value is an object or an array. */
export function parse(text) {
	try {
		const value = JSON.parse(text.replace(/^\uFEFF/, ''));
		return typeof value === 'object' && value !== null ? { value } : { error: 'A definition must be a JSON object.', line: 1 };
	} catch (e) {
		const at = Number(/position (\d+)/.exec(e.message)?.[1] ?? text.length), line = text.slice(0, at).split('\n').length;
		return { error: `Line ${line}: ${e.message.replace(/ in JSON at position.*| at position.*|^JSON\.parse: /g, '').replace(/^Unexpected end of JSON input$/, 'the text ends too early')}`, line };
	}
}

export function Code({ value, onInput, label, wrong, yaml }) {
	const behind = useRef(), left = useRef(false);
	const colours = useMemo(() => value.length < 100000 ? coloured(value, yaml && yamlToken) : value, [value]);
	const insert = text => document.execCommand('insertText', false, text);       /* keeps the undo history */
	const load = async ({ target }) => {
		if (target.files[0]) onInput(await target.files[0].text());
		target.value = '';
	};
	const keys = e => {
		const area = e.target;
		if (e.key === 'Escape') left.current = true;
		else if (e.key === 'Tab' && !e.shiftKey && !left.current) { e.preventDefault(); insert('  '); }
		else if (e.key === 'Enter' && !e.ctrlKey) {
			const line = area.value.slice(0, area.selectionStart).split('\n').at(-1);
			e.preventDefault();
			insert('\n' + /^\s*/.exec(line)[0] + ((yaml ? /[:{[|]\s*$/ : /[{[]\s*$/).test(line) ? '  ' : ''));
		} else if (e.key !== 'Tab') left.current = false;
	};
	const lines = value.split('\n').length;
	return html`
		<div class="editor">
			<div class="sheet ${yaml ? 'numbered' : ''}" style=${{ minHeight: Math.min(Math.max(lines, 14), 36) * 1.45 + 1.5 + 'em' }}>
				<pre ref=${behind} aria-hidden="true" data-lines=${yaml && Array.from({ length: lines }, (_, i) => i + 1).join('\n')}>${colours}</pre>
				<textarea aria-label=${label} aria-invalid=${wrong ? 'true' : null} aria-describedby="editor-keys" spellcheck=${false} autocapitalize="off" value=${value}
					onInput=${e => onInput(e.target.value)} onKeyDown=${keys}
					onScroll=${e => behind.current?.scrollTo(e.target.scrollLeft, e.target.scrollTop)}></textarea>
			</div>
			<div class="between"><small id="editor-keys" class="quiet">Tab indents. To leave the editor, press Escape, then Tab.</small>
				<label class="upload">Open a file…<input class="sr" type="file" accept=${yaml ? '.yaml,.yml' : '.json,application/json'} onChange=${load} /></label></div>
		</div>`;
}
