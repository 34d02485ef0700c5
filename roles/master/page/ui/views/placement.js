/* SPDX-License-Identifier: Apache-2.0 */
/* Placement rules in the forms of apps, pods and jobs, which each write them in their own way. */
import { html } from '../lib.js';
import { Wrong, RemoveLine, getIn, put, without } from '../form.js';

const words = { UNIQUE: 'is unique per instance', GROUP_BY: 'spreads instances evenly',
	CLUSTER: 'is', IS: 'is exactly', LIKE: 'matches', UNLIKE: 'does not match',
	MAX_PER: 'has at most N instances' };
const ofServices = ['UNIQUE', 'GROUP_BY', 'CLUSTER', 'LIKE', 'UNLIKE', 'MAX_PER'];

/* field: the key of the attribute in a rule; without one, a rule is a list. */
const dialects = {
	app: { path: ['constraints'], operators: ofServices },
	pod: { path: ['scheduling', 'placement', 'constraints'], operators: ofServices,
		field: 'fieldName' },
	job: { path: ['run', 'placement', 'constraints'], operators: ['IS', 'LIKE', 'UNLIKE'],
		field: 'attribute' },
};

/* The rules of a definition, each as [attribute, operator, value]. */
export function rulesOf(spec, of) {
	const { path, field } = dialects[of];
	return (getIn(spec, path) || []).map(c => field ? [c[field], c.operator, c.value] : c);
}

export function withRules(spec, of, rules) {
	const { path, field } = dialects[of];
	const written = rules.map(([name, operator, text]) => {
		const value = operator !== 'UNIQUE' && text;
		return field ? { [field]: name, operator, ...(value && { value }) }
			: [name, operator, ...(value ? [value] : [])];
	});
	return put(spec, path, written.length > 0 ? written : undefined);
}

/* of: 'app', 'pod' or 'job' */
export function Placement({ of, spec, set, errors }) {
	const { path, operators } = dialects[of], list = rulesOf(spec, of);
	const change = next => set(withRules(spec, of, next));
	const line = ([name, operator, value], i) => {
		const typed = k => e =>
			change(list.with(i, [name, operator, value].with(k, e.target.value)));
		return html`<div class="line" key=${i}>
			<label><span>Attribute</span>
				<input list="attributes" required value=${name} onInput=${typed(0)} /></label>
			<label><span>Rule</span><select value=${operator} onChange=${typed(1)}>
				${[...new Set([...operators, operator])]
					.map(k => html`<option value=${k}>${words[k] || k}</option>`)}
			</select></label>
			${operator !== 'UNIQUE' && html`<label><span>Value</span>
				<input required=${!['GROUP_BY', 'CLUSTER'].includes(operator)}
					value=${value ?? ''} onInput=${typed(2)} /></label>`}
			<${RemoveLine} what="rule ${i + 1}" onClick=${() => change(without(list, i))} />
			<${Wrong} errors=${errors} at="/${path.join('/')}/${i}" /></div>`;
	};
	const add = () => change([...list, ['hostname', operators[0]]]);
	return html`
		<fieldset><legend>Placement</legend>
			${list.map(line)}
			<datalist id="attributes">${['hostname', '@zone', '@region']
				.map(name => html`<option value=${name} />`)}</datalist>
			<p><button type="button" onClick=${add}>Add a rule</button></p>
		</fieldset>`;
}
