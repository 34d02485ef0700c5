/* SPDX-License-Identifier: Apache-2.0 */
/* Why something does not run: what an ended task wrote last, and what would let waiting instances start. */
import { html } from './lib.js';
import { rows, changes, answering, awayNodes } from './live.js';
import { get, marathon } from './api.js';
import { link } from './router.js';
import { useLoad, useCalm, useClock, toast, Words } from './parts.js';
import { definition, persistent } from './actions.js';
import { shownName } from './names.js';

const BYTES = 2000;
export const filesUrl = (t, verb, path) => `/agent/${encodeURIComponent(t.agent)}/files/${verb}?path=${encodeURIComponent(path)}`;

/* { file, text }, of stderr unless that is empty; null: it wrote nothing. */
async function lastLines(t, lines) {
	const all = t.sandbox ? await get(filesUrl(t, 'browse', t.sandbox)) : [];
	for (const file of ['stderr', 'stdout']) {
		const f = all.find(x => x.path.endsWith('/' + file)), from = Math.max(0, (f?.size || 0) - BYTES);
		if (!f?.size) continue;
		const { data } = await get(`${filesUrl(t, 'read', f.path)}&offset=${from}&length=${BYTES}`);
		return { file, text: data.trimEnd().split('\n').slice(-lines).join('\n').replace(/\x1b\[[\d;]*[A-Za-z]/g, '') };
	}
	return null;
}

/* " in 40 s", until a service's instances on a lost node are replaced */
export function In({ at }) {
	useClock();
	const left = Math.ceil((at - Date.now()) / 1000);
	return left > 0 && left < Infinity && ` in ${left} s`;
}

/* Nodes of a service do not answer. Instances with persistent volumes wait for them. */
export function Away({ a }) {
	const names = awayNodes(a), one = names.length < 2, missing = a.instances - answering(a), { value } = useLoad(() => definition(a.id), [a.id, a.version]);
	const silent = html`${names.slice(0, 5).join(', ') || 'A server'}${names.length > 5 && ` and ${names.length - 5} more`} ${one ? 'is' : 'are'} not responding.`;
	if (!value) return silent;
	const { spec } = value, strategy = spec.unreachableStrategy ?? spec.scheduling?.unreachableStrategy;
	if (strategy === 'disabled') return html`${silent} ${missing === 1 ? 'The missing instance waits' : `The ${missing} missing instances wait`} for ${one ? 'it' : 'them'}${persistent(spec).length > 0 && ', as the data of persistent volumes is there'}. If ${one ? 'it never comes' : 'they never come'} back, ${persistent(spec).length > 0 && 'restore a backup of the data, or '}remove ${one ? 'it' : 'them'} on the <a href="#/servers">Servers</a> page.`;
	if (spec.container?.volumes?.some(v => v.external?.name?.startsWith('/')))
		return html`${silent} The service's data is there, so the service waits until that server is back, a copy takes over, or you restore a backup.`;
	return html`${silent} Unless ${one ? 'it comes' : 'they come'} back, ${missing === 1 ? 'the missing instance is started on another server' : `the ${missing} missing instances are started on other servers`}<${In} at=${a.replacedAt} />.`;
}

/* Ask for the value of a secret that is missing; done() follows when it is stored. */
export async function createSecret(name, done = () => {}) {
	const { newSecret } = await import('./views/secrets.js'), { why, run } = newSecret(() => { dispatchEvent(new Event('changed')); done(); }, name);
	if (why) toast(why, 'wait'); else run();
}

/* What mends a failure at once. The service need not wait for its next attempt then. */
export function Mend({ id, task }) {
	const name = task?.missingSecret;
	const retry = () => marathon('DELETE', `queue/${id}/delay`).catch(() => { /* it follows by itself */ });
	return name && html`<button class="plain" aria-label="Create the secret ${name}" onClick=${() => createSecret(name, retry)}>Create secret…</button>`;
}

/* What the API calls the smallest change with which a waiting instance would start; the form opens with it. */
export function Smallest({ id, why, kind = 'hint' }) {
	const change = why.smallestChange, to = why.waiting?.change ?? {};
	return html`<div class=${kind}>Smallest change that would help: <${Words} text=${change} />. ${(to.cpus || to.mem) && html`<a href=${link('services', 'edit', id, to)}>Apply…</a>`}</div>`;
}

export function Remedy({ id }) {
	const { value } = useLoad(() => get('/dcos/v1/explain?id=' + encodeURIComponent(id)), [id, useCalm(changes.apps)]);
	return value?.smallestChange && html`<${Smallest} id=${id} why=${value} />`;
}

export function LastLines({ t, lines = 1 }) {
	const { value } = useLoad(() => lastLines(t, lines), [t.id]);
	return value && html`<div class="last"><pre tabindex=${lines > 1 ? 0 : null}>${value.text}</pre><a href=${link('tasks', t.id, 'log', value.file)} aria-label="View log: ${rows.apps.get(t.app)?.project ? shownName(t.app) : t.task}">View log</a></div>`;
}
