/* SPDX-License-Identifier: Apache-2.0 */
/* What a service's first page says beside its instances: version, real use and volumes. */
import { html, ago, amount, bytes, count, when } from '../lib.js';
import { get } from '../api.js';
import { rows, useLive, placeName } from '../live.js';
import { link } from '../router.js';
import { mayNotOpenTerminal } from '../access.js';
import { Facts } from '../parts.js';
import { sourcesOf } from '../lists.js';
import { ofAgent, useHistory } from '../graph.js';
import { imageName } from '../project/model.js';
import { shownName } from '../names.js';

/** @typedef {{name: string, node: string, users?: string[], used_bytes: number, backup_us: number}} Volume */

const MEASURED_MAX = 5; /* instances; each is one request */
const VARIABLES_MAX = 12;

/**
 * The newest sample of a task: seconds, CPUs and bytes. None while it is not measured.
 * @param {{agent: string, sandbox: string}} task
 * @returns {Promise<number[][]>}
 */
async function lastSample({ agent, sandbox }) {
	const container = 'containers/' + encodeURIComponent(sandbox.split('/')[4]);
	const history = await ofAgent(agent, container, '5mins').catch(() => null);
	return history?.samples.slice(-1) ?? [];
}

/** @param {{agent: string, sandbox: string}[]} tasks */
async function useOf(tasks) {
	const samples = (await Promise.all(tasks.map(lastSample))).flat();
	/** @param {number} i */
	const mean = (i) => samples.reduce((sum, sample) => sum + sample[i], 0) / samples.length;
	const of = samples.length > 1 ? `, the mean of ${count(samples.length, 'container')}` : '';
	return samples.length > 0 && `${amount(mean(1))} CPUs and ${bytes(mean(2))}${of}`;
}

/** @param {string} id */
async function volumesOf(id) {
	/** @type {{volumes?: Volume[]}} */
	const { volumes = [] } = await get('/dcos/v1/volumes');
	const own = volumes.filter((v) => v.users?.includes(id));
	return (
		own.length > 0 &&
		own.map((v) => {
			const backup = v.backup_us ? `backed up ${ago(v.backup_us / 1000)} ago` : 'never backed up';
			return html`<div>${shownName(v.name)} on ${placeName(v.node)}: ${v.used_bytes ? bytes(v.used_bytes) : 'size unknown'}, ${backup}</div>`;
		})
	);
}

/** @param {string} name */
function secretButton(name) {
	const show = async () => (await import('./secrets.js')).showSecret(name);
	return html`<div><button class="plain" onClick=${show}>${name}</button></div>`;
}

/** Others may see this page over a shoulder, so only short, harmless values. @param {[string, unknown]} pair */
const variableText = ([name, value]) =>
	/pass|pw|secret|token|key|auth|salt/i.test(name) || !/^[\w./:-]{0,24}$/.test(String(value))
		? `${name}=…`
		: `${name}=${value}`;

/** @param {Record<string, unknown>} env */
function variablesOf(env) {
	const plain = Object.entries(env).filter(([, value]) => typeof value === 'string');
	const shown = plain.slice(0, VARIABLES_MAX).map(variableText).join(', ');
	const more = plain.length - VARIABLES_MAX;
	return shown && html`<code>${shown}</code>${more > 0 && ` and ${more} more`}`;
}

/** @param {{id: string, env?: Record<string, any>, image?: string, since: string, hasVolumes: boolean, secrets?: Record<string, {source?: string}>}} props */
export function Overview({ id, env = {}, image, since, hasVolumes, secrets }) {
	useLive('tasks');
	const running = [...rows.tasks.values()].filter((t) => t.app === id && t.sandbox && !t.ended);
	const measured = running.slice(0, MEASURED_MAX);
	const use = useHistory(() => useOf(measured), measured.map((t) => t.id).join());
	const volumes = useHistory(() => hasVolumes && volumesOf(id), id + since);
	const stored = [...new Set(sourcesOf(secrets))].filter(
		(name) => !/^(identity|sealed):/.test(name),
	);
	const hidden = Object.keys(secrets ?? {}).filter((key) =>
		secrets?.[key].source?.startsWith('sealed:'),
	);
	const sealed = Object.keys(env).filter((name) => hidden.includes(env[name]?.secret));
	const others = hidden.filter((key) => !sealed.some((name) => env[name].secret === key));
	const shell =
		running.length > 0 &&
		!mayNotOpenTerminal('service', id) &&
		link('tasks', running[0].id, 'terminal');
	const facts = [
		[
			'Image',
			image &&
				html`<code title=${image}>${rows.apps.get(id)?.project ? imageName(image) : image}</code>`,
		],
		['Last changed', since && when(since)],
		['In use', use],
		['Data', volumes],
		[
			'Variables',
			variablesOf({ ...env, ...Object.fromEntries(sealed.map((name) => [name, '…'])) }),
		],
		['Secrets', stored.length > 0 && stored.map(secretButton)],
		['Secrets in files or commands', others.join(', ')],
		['Look inside', shell && html`<a href=${shell}>Open a shell</a>`],
	];
	return html`<section class="card pad"><${Facts} facts=${facts} /></section>`;
}
