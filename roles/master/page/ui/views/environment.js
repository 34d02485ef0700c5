/* SPDX-License-Identifier: Apache-2.0 */
import { html, useEffect } from '../lib.js';
import { Lines, PairName, RemoveLine, repeated, usePairs, without, norm } from '../form.js';
import { useLoad } from '../parts.js';
import { createSecret } from '../reasons.js';
import { mayNot, secretNames } from '../access.js';

/*
 * Secrets that a service may use, offered while one is typed: those in folders above `owner`, or all. Of those `wanted`, missing ones can be
 * created; the form of the field `needed`, an id, cannot be sent without them.
 */
export function SecretNames({ id, owner, wanted = [], needed }) {
	const names = useLoad(secretNames);
	const absent = name => !/^(identity|sealed):/.test(name)
		&& !names.value.includes(name.replace(/^\//, ''));
	const missing = names.value ? wanted.filter(name => name && absent(name) && !mayNot('read', 'secret', name)) : [];
	useEffect(() => { addEventListener('focus', names.again); return () => removeEventListener('focus', names.again); }, []);       /* made on another page */
	useEffect(() => { if (needed) document.getElementById(needed).setCustomValidity(missing.length > 0 ? 'There is no such secret yet. Create it first.' : ''); });
	const fits = name => !owner || !name.includes('/') || (owner.replace(/^\/*/, '') + '/').startsWith(name.slice(0, name.lastIndexOf('/') + 1));
	return html`<datalist id=${id}>${(names.value || []).filter(fits).map(name => html`<option value=${name}></option>`)}</datalist>
		${missing.map(name => html`<small class="wait-text" role="status">${name}: there is no such secret yet. <button type="button" class="plain" aria-label="Create the secret ${name}" onClick=${() => createSecret(name, names.again)}>Create secret…</button></small>`)}`;
}

const isSecret = value => typeof value === 'object' && value !== null;
/* How many variables and volumes refer to the secret `name`. */
const uses = (value, name) => !isSecret(value) ? 0
	: Object.values(value).reduce((n, part) => n + uses(part, name), Number(value.secret === name));

/*
 * Environment variables, without a frame: set(env, secrets). The value of a secret one has a name in the definition's `secrets`, which says
 * where it is kept. whole: the definition, in which volumes and other containers may use it too.
 */
export function Environment({ env, secrets = {}, set, whole, owner, errors = [], id = '' }) {
	const [list, keep] = usePairs(env || {});
	const change = (next, kept = secrets) => {
		const named = keep(next);
		set(next.some(([name]) => name) ? named : undefined, Object.keys(kept).length > 0 ? kept : undefined);
	};
	useEffect(() => {                          /* a draft keeps the secret of a line without a name, but not that line */
		const kept = Object.entries(secrets).filter(([name, secret]) => secret?.source !== '' || uses(whole, name) > 0);
		if (kept.length < Object.keys(secrets).length) change(list, Object.fromEntries(kept));
	}, []);
	const typed = (i, k, text) => change(list.map((line, n) => n === i ? k ? [line[0], text] : [text, line[1]] : line));
	const addSecret = () => {
		let n = 0;
		while (secrets['secret' + n]) n++;
		change([...list, ['', { secret: 'secret' + n }]], { ...secrets, ['secret' + n]: { source: '' } });
	};
	const remove = i => {
		const kept = { ...secrets };
		if (isSecret(list[i][1]) && uses(whole, list[i][1].secret) <= 1) delete kept[list[i][1].secret];
		change(without(list, i), kept);
	};
	const isSealed = value => String(secrets[value?.secret]?.source).startsWith('sealed:');
	const refused = value => isSecret(value) ? errors.filter(e => norm(e.path).includes(`/secrets/${value.secret}`)).map(e => e.text).join('; ') : '';
	return html`
		${list.map(([name, value], i) => html`<div class="line" key=${i}>
			<${PairName} label="Variable" value=${name} required=${value !== ''} wrong=${repeated(list, i)} onInput=${text => typed(i, 0, text)} />
			<label><span>${isSecret(value) && !isSealed(value) ? 'Secret' : 'Value'}</span>${isSealed(value) ? html`<input disabled value="Stored encrypted" />` : isSecret(value)
				? html`<input class="mono" required list=${'secret-names' + id} placeholder="shop/db-password" value=${secrets[value.secret]?.source || ''} onInput=${e => change(list, { ...secrets, [value.secret]: { source: e.target.value } })} />`
				: html`<${Lines} value=${value} onInput=${e => typed(i, 1, e.target.value)} />`}</label>
			<${RemoveLine} what=${name || 'this variable'} onClick=${() => remove(i)} />
			${(repeated(list, i) || refused(value)) && html`<small class="wrong" role="status">${repeated(list, i) || refused(value)}</small>`}</div>`)}
		<p><button type="button" onClick=${() => change([...list, ['', '']])}>Add a variable</button> <button type="button" onClick=${addSecret}>Add a secret</button></p>
		${list.some(([, value]) => isSecret(value) && !isSealed(value)) && html`<${SecretNames} id=${'secret-names' + id} owner=${owner} wanted=${list.map(([, value]) => secrets[value?.secret]?.source)} />
			<p class="quiet">Manage secrets on the <a href="#/secrets">Secrets</a> page. Only services in /shop can use shop/key; all services can use a name without a slash.</p>`}`;
}
