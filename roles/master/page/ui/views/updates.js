/* SPDX-License-Identifier: Apache-2.0 */
/* Form fields for how a new version of an app replaces the old one. */
import { html } from '../lib.js';

/** @typedef {{kind?: string, rollback?: boolean, observeSeconds?: number, canaryInstances?: number}} Strategy */

const KINDS = [
	['rolling', 'Rolling: a few at a time'],
	['canary', 'Canary: watch one new instance first'],
	['blueGreen', 'Blue/green: watch all new ones beside the old'],
];

/** @param {{strategy?: Strategy, set: (strategy: Strategy) => void}} props */
export function Updates({ strategy = {}, set }) {
	const kind = strategy.kind ?? 'rolling';
	/** @param {{target: HTMLSelectElement}} e */
	const choose = ({ target: { value } }) => {
		const unused =
			value === 'rolling' ? { observeSeconds: undefined, canaryInstances: undefined } : {};
		set({ ...strategy, kind: value, ...unused });
	};
	/** @param {{target: HTMLInputElement}} e */
	const toggle = (e) => set({ ...strategy, rollback: e.target.checked });
	return html`<details open=${kind !== 'rolling' || 'rollback' in strategy}><summary>Updates</summary>
		<fieldset><legend>New versions</legend>
			<div class="field"><label for="strategy">Strategy</label>
				<select id="strategy" value=${kind} onChange=${choose}>
					${KINDS.map(([id, text]) => html`<option value=${id}>${text}</option>`)}</select></div>
			<label class="check"><input type="checkbox" onChange=${toggle}
				checked=${strategy.rollback ?? kind !== 'rolling'} />Roll back if it fails</label>
		</fieldset></details>`;
}
