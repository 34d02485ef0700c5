/* SPDX-License-Identifier: Apache-2.0 */
/* Definitions as text, and the differences between two of them. */
import { html, useMemo, count } from './lib.js';

/* What Marathon adds to a definition, and nobody writes. */
const hidden = new Set(['version', 'versionInfo', 'tasksStaged', 'tasksRunning', 'tasksWanted', 'ended', 'tasksHealthy', 'tasksUnhealthy', 'deployments', 'tasks', 'waitingFor', 'waitingForReason', 'waiting', 'failing', 'failedTask', 'stuck', 'warnings', 'lastTaskFailure']);
/* Marathon repeats "fetch" as "uris". Other "uris" are the user's. */
const isRepeated = ({ uris, fetch }) =>
	JSON.stringify(uris) === JSON.stringify(Array.isArray(fetch) ? fetch.map(f => f?.uri) : []);
const isShown = (spec, key) => key === 'uris' ? !isRepeated(spec)
	: key === 'fetch' ? spec.fetch?.length !== 0 : !hidden.has(key);
const plain = spec => Object.fromEntries(Object.entries(spec || {}).filter(([k]) => isShown(spec, k)));
export const asText = spec => JSON.stringify(plain(spec), null, 2);

const words = { cmd: 'command', args: 'arguments', cpus: 'CPUs', mem: 'memory', healthChecks: 'health checks', portDefinitions: 'ports', constraints: 'placement', upgradeStrategy: 'replacement of instances', containers: 'containers' };
/* What differs between two definitions, in a few words: "command, 3 instances, env COLOR" */
export function summary(before, after) {
	const a = plain(before), b = plain(after), differ = (x, y) => [...new Set([...Object.keys(x || {}), ...Object.keys(y || {})])].filter(k => JSON.stringify(x?.[k]) !== JSON.stringify(y?.[k]));
	const image = b.container?.docker?.image;
	return differ(a, b).map(key => key === 'instances' ? count(b.instances, 'instance') : key === 'scaling' ? count(b.scaling.instances, 'instance')
		: /^(env|environment|labels)$/.test(key) ? `${key} ${differ(a[key], b[key]).join(', ')}`
		: key === 'container' && image && image !== a.container?.docker?.image ? `image ${image.split('/').at(-1)}` : key === 'container' && differ(a[key], b[key]).join() === 'volumes' ? 'volumes' : words[key] || key).join(', ') || 'restart';
}

/* Lines of both texts: [[mark, line]], mark '+', '-' or ' ' (longest common subsequence) */
function diff(before, after) {
	const [a, b] = [before, after].map(text => text ? text.split('\n') : []), table = Array.from({ length: a.length + 1 }, () => new Uint16Array(b.length + 1)), out = [];
	for (let i = a.length - 1; i >= 0; i--)
		for (let k = b.length - 1; k >= 0; k--) table[i][k] = a[i] === b[k] ? table[i + 1][k + 1] + 1 : Math.max(table[i + 1][k], table[i][k + 1]);
	let i = 0, k = 0;
	while (i < a.length || k < b.length)
		if (i < a.length && k < b.length && a[i] === b[k]) { out.push([' ', a[i]]); i++; k++; }
		else if (k < b.length && (i === a.length || table[i][k + 1] > table[i + 1][k])) out.push(['+', b[k++]]);
		else out.push(['-', a[i++]]);
	return out;
}

/* A config file is one string of the JSON. Its own lines are compared, unless they are too many. */
const LINES_MAX = 3000;
function unfolded(texts) {
	const long = texts.map(text => text.replace(/\\./g, pair => pair === '\\n' ? pair + '\n' : pair));
	return long.every(text => text.split('\n').length <= LINES_MAX) ? long : texts;
}
export function Diff({ before, after }) {
	const large = before.split('\n').length * after.split('\n').length > 4 * LINES_MAX ** 2;
	const lines = useMemo(() => large ? [] : diff(...unfolded([before, after])), [before, after]), near = new Set();
	if (large && before !== after) return html`<p class="quiet">The texts differ, and are too long to compare.</p>`;
	lines.forEach(([mark], i) => { if (mark !== ' ') for (let k = i - 2; k <= i + 2; k++) near.add(k); });
	if (near.size === 0) return html`<p class="quiet">No differences.</p>`;
	return html`<pre class="diff" tabindex="0" aria-label="Changes">${lines.map(([mark, line], i) => near.has(i)
		? html`<span class=${mark === '+' ? 'added' : mark === '-' ? 'gone' : ''}>${mark} ${line}${'\n'}</span>` : near.has(i - 1) && html`<span class="quiet">…${'\n'}</span>`)}</pre>`;
}
