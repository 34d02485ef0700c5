/* SPDX-License-Identifier: Apache-2.0 */
/* What can be done with services: the same in lists, on their pages and in the command palette. */
import { html, useLayoutEffect, useMemo, useState, count, memory } from './lib.js';
import { call, marathon, appPath, podPath, groupPath, definitionsIn, mayBeApplied } from './api.js';
import { open, Ask, toast, useLoad, isOwnLock } from './parts.js';
import { rows, runOf, groupOf } from './live.js';
import { go, route } from './router.js';
import { mayNot, mayNotCreate, mayNotOnNodes, mayNotOpenTerminal } from './access.js';
import { shownName } from './names.js';

const forced = force => force ? '?force=true' : '';

/* An app or a pod: { pod, spec } */
export async function definition(id) {
	try {
		return { pod: false, spec: (await marathon('GET', appPath(id))).app };
	} catch (e) {
		if (e.status !== 404) throw e;
		try { return { pod: true, spec: await marathon('GET', podPath(id)) }; } catch (second) { throw second.status === 404 ? e : second; }
	}
}

/* Send changed(spec) in place of a definition. If someone else was faster, change the new one. */
async function replace({ pod, spec }, force, changed) {
	const path = '/service/marathon/v2/' + (pod ? podPath : appPath)(spec.id) + forced(force);
	try { await call('PUT', path, changed(spec), { 'If-Match': `"${spec.version}"` }); } catch (e) {
		const now = e.status === 412 && await definition(spec.id);
		if (!now || now.spec.version === spec.version) throw e;
		await replace(now, force, changed);
	}
}

export async function scale(id, instances, force) {
	try {
		await marathon('PUT', appPath(id) + forced(force), { instances });
	} catch (e) {
		if (e.body?.deployments || e.status === 0) throw e;             /* locked; else it may be a pod */
		const now = await definition(id);
		if (!now.pod) throw e;
		await replace(now, force, spec => ({ ...spec, scaling: { ...spec.scaling, instances } }));
	}
}

/* Versions of an app or a pod, the newest first; one of them */
export const versionPath = (id, pod, version = '') => pod ? podPath(id, '::versions' + (version && '/' + version)) : appPath(id, '/versions' + (version && '/' + version));
export async function versionsOf(id, pod) {
	const all = await marathon('GET', versionPath(id, pod));
	return (all.versions || all).sort().reverse();
}
export const instancesOf = spec => spec.instances ?? spec.scaling?.instances ?? 1;

/* How many instances a suspended service had, by the versions before. */
async function beforeSuspended(id) {
	let pod = false;
	const all = await versionsOf(id, pod).catch(() => versionsOf(id, pod = true));
	for (const version of all.slice(1)) {
		const instances = instancesOf(await marathon('GET', versionPath(id, pod, version)));
		if (instances > 0) return instances;
	}
	return 1;
}

function Scale({ id, close }) {
	const now = rows.apps.get(id)?.instances ?? 0, [typed, set] = useState(null), before = useLoad(() => now > 0 ? now : beforeSuspended(id), [id]);
	const to = typed ?? String(now || before.value || 1);
	useLayoutEffect(() => { if (typed === null) document.getElementById('instances').select(); }, [to]);       /* at once: the next key is in its place */
	const step = by => { set(String(Math.max(0, (Number(to) || 0) + by))); document.getElementById('instances').focus(); };
	return html`
		<${Ask} title=${now > 0 ? `Scale ${id}` : `Resume ${id}`} yes=${now > 0 ? 'Scale' : 'Resume'} close=${close} fields
				run=${async force => { await scale(id, Number(to), force); toast(`Scaling ${id} to ${count(Number(to), 'instance')}`); }}>
			<div class="field"><label for="instances">Instances <span class="quiet">currently ${now}</span></label>
				<span class="stepper"><button type="button" aria-label="One less" onClick=${() => step(-1)}>−</button>
				<input id="instances" type="number" min="0" step="1" required value=${to} autofocus onFocus=${e => e.target.select()} onInput=${e => set(e.target.value)} />
				<button type="button" aria-label="One more" onClick=${() => step(1)}>+</button></span></div>
		<//>`;
}

async function remove(id, force) {
	try { await marathon('DELETE', appPath(id) + forced(force)); } catch (e) {
		if (e.status !== 404) throw e;
		await marathon('DELETE', podPath(id) + forced(force)).catch(second => {
			if (second.status !== 404 || rows.apps.has(id)) throw second;       /* else it is removed already */
		});
	}
}

/* pull: let its instances pull their image each time from now on */
async function restart(id, force, pull) {
	const now = await definition(id);
	if (now.pod) await replace(now, force, spec => ({ ...spec, environment: { ...spec.environment, RESTARTED_AT: new Date().toISOString() } }));
	else if (pull) await replace(now, force, ({ container }) => ({ container: { ...container, docker: { ...container.docker, forcePullImage: true } } }));
	else await marathon('POST', appPath(id, '/restart') + forced(force), {});
}

/* Persistent volumes of an app or a pod */
export const persistent = spec => (spec.container?.volumes || spec.volumes || []).filter(v => v.persistent);

/* Which data is deleted with a service, with all services of a group, or with `several` (ids) of it: that of persistent volumes. */
export function Lost({ id, group, several, uninstalls }) {
	const { value = [], error } = useLoad(async () => group ? (await definitionsIn(id)).filter(spec => !several || several.includes(spec.id)) : [(await definition(id)).spec], [id]);
	const lost = value.flatMap(spec => persistent(spec).map(v => {
		const n = instancesOf(spec);
		return `${group ? spec.id + ' ' : ''}${v.containerPath || v.name} (${memory(v.persistent.size)}${n > 1 ? ` for each of ${n} instances` : ''})`;
	}));
	if (error) return html`<p class="problem">Could not check for persistent volumes, whose data would be deleted: ${error.message}</p>`;
	const schedulers = value.filter(spec => !uninstalls && spec.labels?.DCOS_PACKAGE_FRAMEWORK_NAME);
	return html`
		${lost.length > 0 && html`<p class="problem">The data in these volumes will also be deleted: ${lost.join(', ')}. Unless it is on a whole disk, it stays in the trash for 7 days.</p>`}
		${schedulers.length > 0 && html`<p class="problem">The tasks that ${names(schedulers)}
			${' '}started will keep running. To remove them too, uninstall the package in the
			${' '}<a href="#/catalog">catalogue</a> instead.</p>`}`;
}

/* What becomes of n running instances when the service changes. With persistent volumes, or if its strategy leaves no room for more, old ones stop first. */
export function replacement(spec, n) {
	const { minimumHealthCapacity: least = 1, maximumOverCapacity: over = 1 } = spec.upgradeStrategy || spec.scheduling?.upgrade || {};
	const oldFirst = persistent(spec).length > 0 || (Math.ceil(n * least) < n && Math.floor(n * over) < 1);
	return `${count(n, 'instance')} will be replaced. ${!oldFirst ? 'Old instances stop when new ones are ready.'
		: n === 1 ? 'The old one stops first: the service is unavailable until the new one is ready.' : 'Old instances stop before new ones start.'}`;
}

/* A node that has an image runs that one again, unless it is told to pull: the tag may name a newer build. */
function Restart({ id, n, close }) {
	const { value } = useLoad(() => definition(id), [id]), [pull, setPull] = useState(false), docker = value?.spec.container?.docker;
	return html`
		<${Ask} title="Restart ${shownName(id)}?" yes="Restart" close=${close} run=${async force => { await restart(id, force, pull); toast(`Restarting ${shownName(id)}`); }}>
			<p>${n === 0 ? 'Its program will run again.' : value ? replacement(value.spec, n) : `${count(n, 'instance')} will be replaced.`}</p>
			${docker && !rows.apps.get(id)?.project && !docker.forcePullImage && !docker.image.includes('@') && html`<label class="check"><input type="checkbox" checked=${pull} onChange=${e => setPull(e.target.checked)} />Pull ${docker.image} again, now and each time an instance starts</label>`}
		<//>`;
}

const ask = props => open(close => html`<${Ask} ...${props} close=${close} />`);

/* As `dcos compose restart`, `stop` and `start`. All other changes go through the project's files. */
function composeActions(a) {
	const { id } = a, why = mayNot('update', 'service', id) && mayNot('update', 'service', groupOf(id));       /* access is given by the project */
	const lasts = !a.runOnce && !a.ended && !a.schedule;
	const change = (yes, text, instances) => ({ name: yes + '…', why, run: () => ask({ title: `${yes} ${a.service}?`, yes, text, run: async force => scale(id, await instances(), force) }) });
	return [
		{ name: 'Edit the files', why, run: () => go('projects', groupOf(id).slice(1), 'files') },
		{ name: 'Variables', why, run: () => go('projects', groupOf(id).slice(1), 'variables') },
		{ name: 'Restart…', why: why || (a.schedule && 'The service runs on a schedule') || (lasts && a.instances === 0 && 'The service is stopped'), run: () => open(close => html`<${Restart} id=${id} n=${a.instances} close=${close} />`) },
		...!lasts ? [] : a.instances > 0 ? [change('Stop', 'Its containers stop. Its volumes are kept.', () => 0)] : [change('Start', 'It gets as many containers as it had before.', () => beforeSuspended(id))],
	];
}

/* a: a row of live.js */
export function appActions(a) {
	if (a.project) return composeActions(a);
	const { id } = a, left = () => { const [, what, shown] = route().parts; if (shown === id && what !== 'overview') go('services'); };
	const no = mayNot('update', 'service', id);
	return [
		{ name: a.instances > 0 ? 'Scale…' : 'Resume…', why: no, run: () => open(close => html`<${Scale} id=${id} close=${close} />`) },
		{ name: 'Edit…', why: no, run: () => go('services', 'edit', id) },
		{ name: 'Duplicate…', why: mayNotCreate('service'), run: () => go('services', 'create', { like: id }) },
		{ name: 'Restart…', why: no || (a.instances === 0 && !a.runOnce && !a.ended && 'The service is suspended'), run: () => open(close => html`<${Restart} id=${id} n=${a.instances} close=${close} />`) },
		a.instances === 0 ? { name: 'Scale…', why: no, run: () => open(close => html`<${Scale} id=${id} close=${close} />`) }
			: { name: 'Suspend…', why: no, run: () => ask({ title: `Suspend ${id}?`, yes: 'Suspend', text: 'All instances will stop. The definition is kept, so you can resume the service later.',
				run: async force => { await scale(id, 0, force); toast(`Suspended ${id}`); } }) },
		{ name: 'Remove…', danger: true, why: mayNot('delete', 'service', id), run: () => ask({ title: `Remove ${id}?`, yes: 'Remove', danger: true,
			text: `This stops ${count(a.instances, 'instance')} and deletes the definition with all its versions. You cannot undo this.`, children: html`<${Lost} id=${id} />`,
			run: async force => { await remove(id, force); toast(`Removed ${id}`); left(); } }) },
	];
}

/* ---- several services at once ---- */

/*
 * run(id, force) for each, in turn. When one has to wait, those before it are not done again.
 * Overriding one service's own deployment must not override those of the next services.
 * "Cancel" and "Stop waiting" spare those that have not had their turn. An error's note names them.
 */
function each(list, run) {
	const left = new Set(list);
	return async (force, wanted) => {
		for (const a of left) {
			if (!wanted()) throw new Error(`Not changed: ${names([...left])}`);
			try {
				await run(a.id, force).catch(e => isOwnLock(e) && wanted() ? run(a.id, true) : Promise.reject(e));
			} catch (e) {
				const rest = [...left].slice(mayBeApplied(e) ? 1 : 0);
				throw Object.assign(e, { note: rest.length > 0 ? `Not changed: ${names(rest)}` : '' });
			}
			left.delete(a);
		}
	};
}
const names = list => list.slice(0, 8).map(a => a.id).join(', ') + (list.length > 8 ? ` and ${list.length - 8} more` : '');

function ScaleAll({ list, close }) {
	const [to, set] = useState(String(list[0].instances || 1));
	const all = useMemo(() => each(list, (id, force) => scale(id, Number(to), force)), [to]);
	return html`
		<${Ask} title="Scale ${count(list.length, 'service')}" text=${names(list)} yes="Scale" close=${close} fields
				run=${async (...how) => { await all(...how); toast(`Scaling ${count(list.length, 'service')} to ${count(Number(to), 'instance')} each`); }}>
			<div class="field"><label for="instances">Instances of each</label><input id="instances" type="number" min="0" step="1" required value=${to} autofocus onFocus=${e => e.target.select()} onInput=${e => set(e.target.value)} /></div>
		<//>`;
}

export function manyActions(ids) {
	const list = ids.flatMap(id => rows.apps.get(id) || []);
	const active = list.filter(a => a.instances > 0), suspended = list.filter(a => a.instances === 0);
	const why = (verb, of) => of.length === 0 ? 'The services are suspended' : of.map(a => mayNot(verb, 'service', a.id)).find(Boolean);
	const action = (name, of, verb, run, said, more) => ({ name: name + '…', why: why(verb, of), run: () => {
		const all = each(of, run);
		ask({ title: `${name} ${count(of.length, 'service')}?`, yes: name, text: names(of), run: async (...how) => { await all(...how); toast(`${count(of.length, 'service')} ${said}`); }, ...more });
	} });
	return [
		{ name: 'Scale…', why: why('update', list), run: () => open(close => html`<${ScaleAll} list=${list} close=${close} />`) },
		action('Restart', active, 'update', (id, force) => restart(id, force), 'being restarted'),
		...(suspended.length > 0 ? [action('Resume', suspended, 'update', async (id, force) => scale(id, await beforeSuspended(id), force), 'resumed')] : []),
		...(active.length > 0 ? [action('Suspend', active, 'update', (id, force) => scale(id, 0, force), 'suspended')] : []),
		action('Remove', list, 'delete', remove, 'removed', { danger: true, children: html`<p>This stops their instances and deletes their definitions with all versions. You cannot undo this.</p><${Lost} id="/" group several=${list.map(a => a.id)} />` }),
	];
}

/* ids: all services in it. Marathon knows no group that has the name of a service: its members are removed one by one. */
export function groupActions(id, ids) {
	const whole = { why: mayNot('delete', 'service', id), run: () => ask({ title: `Remove the group ${id}?`, yes: 'Remove all', danger: true,
		text: `${count(ids.length, 'service')} will be removed with it.`, children: html`<${Lost} id=${id} group />`,
		run: async force => { await marathon('DELETE', groupPath(id) + forced(force)); toast(`Removed ${id}`); } }) };
	return manyActions(ids).map(x => ({ ...x, name: x.name.replace('…', ' group…'),
		...(x.name === 'Remove…' && { danger: true, ...(!rows.apps.has(id) && whole) }) }));
}

export const mayNotRollBack = deployment => deployment.affectedApps.map(id => mayNot('update', 'service', id)).find(Boolean);
export function rollBack(deployment) {
	/* Services that it has made have no version before it. */
	const made = deployment.steps.flatMap(s => s.actions || []).filter(x => /^Start/.test(x.action)).map(x => x.app);
	const others = deployment.affectedApps.filter(id => !made.includes(id)), say = (ids, one, many) => `${ids.join(', ')} ${ids.length === 1 ? one : many}`;
	ask({ title: 'Roll this deployment back?', yes: made.length > 0 ? 'Roll back and remove' : 'Roll back', danger: made.length > 0,
		text: others.length > 0 && say(others, 'will return to its previous version.', 'will return to their previous versions.'),
		children: made.length > 0 && html`<p class="problem">${say(made, 'is new and will be removed.', 'are new and will be removed.')} To fix a service instead, edit it.</p>`,
		run: async () => { await marathon('DELETE', 'deployments/' + deployment.id); toast('Rolling back'); } });
}

/* ---- agents, whose rows have the id "agent:ID" ---- */

export const agentId = n => n.id.slice('agent:'.length);
export const operator = (type, body) => call('POST', '/mesos/api/v1', { type, [type.toLowerCase()]: body });
export const reactivate = n => ({ name: 'Reactivate', why: mayNotOnNodes('activate or deactivate nodes'),
	run: () => operator('REACTIVATE_AGENT', { agent_id: { value: agentId(n) } }).then(() => toast(`${n.name || n.ip} accepts containers again`), e => toast(e.message, 'bad')) });

/* ---- tasks ---- */

/* Marathon answers 200 for tasks that it does not know. */
async function killOfApp(t) {
	const { tasks } = await marathon('POST', 'tasks/delete', { ids: [t.task] });
	if (tasks.length === 0)
		throw new Error('Nothing was killed: the task has ended, or another framework runs it.');
}

/* Each scheduler kills its own tasks. Returns { text, why, run }; null: the page has no way to kill it. */
function killer(t) {
	const [job, run] = runOf(t), [, instance] = /^(.+\.instance-[-0-9a-f]{36})\.(?!_app)/.exec(t.task) || [];
	if (job) return { text: `Run ${run} of the job ${job} will be stopped.`, why: mayNot('update', 'job', job),
		run: () => call('POST', `/service/metronome/v1/jobs/${encodeURIComponent(job)}/runs/${run}/actions/stop`) };
	if (!rows.apps.has(t.app)) return null;
	const why = mayNot('update', 'service', t.app);
	if (instance) return { text: `All containers of this instance of ${t.app} will stop, and a new instance will start.`, why,
		run: () => marathon('DELETE', podPath(t.app, '::instances/' + instance)) };
	return { text: `${t.task} will stop, and a new instance will start.`, why, run: () => killOfApp(t) };
}

function killAction(t) {
	const kill = killer(t);
	return { name: 'Kill…', danger: true, why: kill ? kill.why : 'Only its own framework can kill this task.',
		run: () => ask({ title: 'Kill this task?', yes: 'Kill', danger: true, text: kill.text, run: async () => { await kill.run(); toast('Killing the task'); } }) };
}

/* For tasks of other frameworks, only the agent knows. */
export function mayNotEnter(t) {
	const [job] = runOf(t);
	if (job) return mayNotOpenTerminal('job', job);
	return rows.apps.has(t.app) && mayNotOpenTerminal('service', t.app);
}

export const taskActions = t => [
	{ name: 'Logs', run: () => go('tasks', t.id, 'log') },
	{ name: 'Terminal', why: mayNotEnter(t), run: () => go('tasks', t.id, 'terminal') },
	{ name: 'Files', run: () => go('tasks', t.id, 'files') },
	killAction(t),
];
