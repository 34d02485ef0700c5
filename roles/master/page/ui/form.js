/* SPDX-License-Identifier: Apache-2.0 */
/* Parts of forms that edit a JSON document: values by their path, errors of the API at the field they speak of. */
import { html, useEffect, useErrorBoundary, useLayoutEffect, useRef, useState } from './lib.js';
import { Icon } from './parts.js';

export const getIn = (o, path) => path.reduce((x, key) => x?.[key], o);

/* A copy with the value at that path. undefined and '' remove it, and objects that become empty; those in lists keep their place. */
export function put(o, [key, ...rest], value) {
	const copy = Array.isArray(o) ? [...o] : { ...o };
	const next = rest.length > 0 ? put(copy[key] ?? (typeof rest[0] === 'number' ? [] : {}), rest, value) : value;
	if (Array.isArray(copy) && rest.length > 0) copy[key] = next;
	else if (next === undefined || next === '' || (rest.length > 0 && !Array.isArray(next) && typeof next === 'object' && Object.keys(next).length === 0)) delete copy[key];
	else copy[key] = next;
	return copy;
}
export const without = (list, i) => list.filter((_, k) => k !== i);
export const number = text => text === '' ? undefined : Number.isFinite(Number(text)) ? Number(text) : text;

/*
 * A number's field shows what is typed as long as that means the value: "0." on the way to "0.5", or nothing. otherwise: what it shows else.
 * As text: a number would be put into the field at each drawing, and what is selected there lost.
 * Returns [what to show, typed(text)].
 */
export function useTyped(value, otherwise = value) {
	const [text, typed] = useState(null);
	return [text !== null && number(text) === (value === '' ? undefined : value) ? text : String(otherwise ?? ''), typed];
}
/* onInput gets the text. */
export function NumberInput({ value, onInput, ...rest }) {
	const [shown, typed] = useTyped(value);
	return html`<input type="number" ...${rest} value=${shown} onInput=${e => { typed(e.target.value); onInput(e.target.value); }} />`;
}

/* "/container/docker/image" and "/portDefinitions(0)/port" as one form */
export const norm = path => path.replace(/\((\d+)\)/g, '/$1').replace(/^\/?/, '/').replace(/\/+/g, '/');
export const errorsAt = (errors, path) => errors.filter(e => { const p = norm(e.path); return p === path || p.startsWith(path + '/'); });
export const Wrong = ({ errors, at }) => {
	const wrong = errorsAt(errors, norm(at));
	return wrong.length > 0 && html`<small class="wrong">${wrong.map(e => e.text).join('; ')}</small>`;
};

/*
 * A field for text that may have line breaks, which <input> would drop. While it has one line,
 * Enter submits the form and Shift-Enter starts a second line.
 */
export function Lines({ value, ...rest }) {
	const text = String(value ?? ''), lines = text.split('\n').length;
	const keys = e => {
		if (e.key !== 'Enter' || e.shiftKey || e.isComposing || lines > 1) return;
		e.preventDefault();
		e.target.form.querySelector('.buttons .primary').click();
	};
	return html`<textarea ...${rest} class="mono grows" rows=${Math.min(lines, 12)} value=${text}
		spellcheck=${false} autocapitalize="off" onKeyDown=${keys}></textarea>`;
}

/* A labelled input; `at` is the path of its value. lines: the value may have line breaks. */
export function Field({ label, at, errors, hint, value, onInput, lines, type = lines ? null : 'text', id = at.replace(/\W/g, '-'), ...rest }) {
	const wrong = errorsAt(errors, at), input = useRef(), [shown, typed] = useTyped(value);
	useEffect(() => { if (rest.autofocus) input.current.focus(); }, []);       /* browsers do that only once for each page loaded */
	return html`
		<div class="field">
			<label for=${id}>${label}</label>
			<${lines ? Lines : 'input'} ref=${lines ? null : input} id=${id} type=${type} value=${type === 'number' ? shown : value ?? ''} aria-invalid=${wrong.length > 0 ? 'true' : null} aria-describedby=${id + '-note'} onInput=${e => { typed(e.target.value); onInput(e.target.value); }} ...${rest} />
			<small id=${id + '-note'} class=${wrong.length > 0 ? 'wrong' : ''}>${wrong.length > 0 ? wrong.map(e => e.text).join('; ') : hint}</small>
		</div>`;
}

/* Fields of a document: text(['cmd']) and num(['cpus']) give the properties of a Field. */
export function fieldsOf(spec, set, errors) {
	const text = (path, extra) => ({ at: '/' + path.join('/'), errors, value: getIn(spec, path), onInput: v => set(put(spec, path, v)), ...extra });
	const num = (path, extra) => text(path, { type: 'number', min: 0, step: 'any', onInput: v => set(put(spec, path, number(v))), ...extra });
	return { text, num };
}

/* The state of a small form. Returns [its values, bind(name), change(some values)]; bind gives the properties of a Field, Choice or Check. */
export function useFields(first) {
	const [values, set] = useState(first), change = some => set(old => ({ ...old, ...some }));
	return [values, name => ({ at: 'field-' + name, errors: [], value: values[name], onInput: value => change({ [name]: value }) }), change];
}

/* options: [[value, name]] */
export const Choice = ({ label, at, value, onInput, options, hint, required }) => html`
	<div class="field"><label for=${at}>${label}</label>
		<select id=${at} value=${value} required=${required} onChange=${e => onInput(e.target.value)}>${options.map(([key, name = key]) => html`<option value=${key}>${name}</option>`)}</select>
		${hint && html`<small>${hint}</small>`}</div>`;

export const Check = ({ label, value, onInput, required }) => html`
	<label class="check"><input type="checkbox" checked=${value} required=${required} onChange=${e => onInput(e.target.checked)} />${label}</label>`;

/* A Field for a file, in which Enter always begins a line. */
export const FileField = ({ height, ...rest }) => html`
	<${Field} ...${rest} lines wrap="off" style=${{ minHeight: height, maxHeight: '65vh' }} onKeyDownCapture=${e => e.key === 'Enter' && e.stopImmediatePropagation()} />`;

/* A password that is easy to type: 100 random bits. */
export const randomPassword = () => Array.from(crypto.getRandomValues(new Uint8Array(20)), n => 'abcdefghijkmnpqrstuvwxyz23456789'[n % 32]).join('').match(/.{5}/g).join('-');

/*
 * For a field whose text affects other fields. Returns retype(change, field), which applies
 * change() to the document as it was before the first key: half-typed text leaves no trace.
 */
export function useRetyping(spec, set) {
	const last = useRef({});
	return (change, field) => {
		const goesOn = last.current.result === spec && last.current.field === field;
		const before = goesOn ? last.current.before : spec;
		last.current = { field, before, result: change(before) };
		set(last.current.result);
	};
}

/*
 * The [name, value] lines that edit an object. They keep their place while names are typed, even
 * if two are equal or empty for a moment. Returns [lines, keep]; keep(lines) gives the new object.
 */
export function usePairs(object = {}) {
	const known = JSON.stringify(object), sent = useRef(known);
	const [list, setList] = useState(() => Object.entries(object));
	useLayoutEffect(() => {                    /* a later effect could run after the next key, and undo it */
		if (known !== sent.current) setList(Object.entries(object));
		sent.current = known;
	}, [known]);
	const keep = next => {
		const named = Object.fromEntries(next.filter(([name]) => name));
		setList(next);
		sent.current = JSON.stringify(named);
		return named;
	};
	return [list, keep];
}

/* The error of line i if an earlier line has its name; else ''. */
export function repeated(list, i) {
	const [name] = list[i];
	return name && list.findIndex(line => line[0] === name) < i ? `${name} is defined twice.` : '';
}

/* The name in such a line. The form cannot be sent while `wrong` has a text. */
export function PairName({ label, value, required, wrong, onInput }) {
	const input = useRef();
	useLayoutEffect(() => input.current.setCustomValidity(wrong), [wrong]);
	return html`<label><span>${label}</span><input ref=${input} class="mono"
		required=${required} value=${value} aria-invalid=${wrong ? 'true' : null}
		onInput=${e => onInput(e.target.value)} /></label>`;
}

/* Pasted JSON can have any shape. If its form fails, the editor and what was typed stay. */
export function Guarded({ children }) {
	const [failed] = useErrorBoundary();
	return failed ? html`<p class="hint">The form cannot show this definition, because a field
		${' '}has an unexpected type. Use the JSON tab.</p>` : children;
}

/* Of new health checks: Marathon's defaults would make each deployment wait a minute. */
export const CHECK_TIMING = { delaySeconds: 2, gracePeriodSeconds: 60, intervalSeconds: 10,
	timeoutSeconds: 5, maxConsecutiveFailures: 3 };

/* The hint below a Command field. argv: arguments that only the JSON editor can change. */
export const commandHint = argv => argv?.length > 0
	? html`Runs with the arguments <code>${JSON.stringify(argv)}</code>. Edit them in the JSON tab,
		or remove them there to use a command instead.`
	: 'Runs in /bin/sh. Shift-Enter adds a line.';

export const RemoveLine = ({ what, onClick }) => html`<button type="button" class="round tight" aria-label="Remove ${what}" onClick=${onClick}><${Icon} name="close" /></button>`;
