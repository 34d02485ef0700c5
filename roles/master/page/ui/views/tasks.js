/* SPDX-License-Identifier: Apache-2.0 */
/* All tasks, of Marathon and of other frameworks; and one task with its logs, files and terminal. */
import { html, useMemo, useState, useEffect, byText, bytes, cpus, memory, when } from '../lib.js';
import { useLive, changes, taskState, messageOf, nodeState, namesOf, agentOf, nodeName, bySort, tasksInOrder, appOf, scheduledOf, groupOf, OF_POD, cluster, rows } from '../live.js';
import { get } from '../api.js';
import { link, projectLink, amend } from '../router.js';
import { Page, Tabs, State, Menu, Copy, Since, Filter, Facts, Loaded, Problem, Icon, useLoad, fits } from '../parts.js';
import { Table } from '../table.js';
import { mayNotSee, mayNotDo } from '../access.js';
import { definition, taskActions, mayNotEnter } from '../actions.js';
import { Log } from '../log.js';
import { filesUrl } from '../reasons.js';
import { Graphs, SpanSwitch, useHistory, ofAgent, memoryLimit } from '../graph.js';
import { isProject } from '../names.js';

/* Without a port if the service has asked for none, unless it uses the one that Marathon gave it. */
export const address = (t, usesPort) => !t.ip ? '' : t.ip + (t.ports?.length && (usesPort || !t.defaultPort) ? ':' + t.ports[0] : '');
/* '': it has left the cluster, or one may not see nodes. */
const nodeOf = t => agentOf(t) ? nodeName(agentOf(t)) : '';

export const addressColumn = usesPort => ({ name: 'Address', width: '21%', kind: 'mono', cell: t => address(t, usesPort) && html`${address(t, usesPort)} <${Copy} text=${address(t, usesPort)} />` });

/* A check that fails while a task starts or drains is no fault. */
const needsReason = t => t.message && taskState(t)[0] !== 'good' && !['checking', 'draining'].includes(taskState(t)[1]);

export const taskColumns = [
	{ name: 'Task', kind: 'first', width: '31%', by: bySort,
		cell: t => html`<a href=${link('tasks', t.id)} title=${t.task}>${namesOf(t)[0]}</a> <span class="quiet">${namesOf(t)[1]}</span>` },
	{ name: 'Status', width: '25%', wide: t => !address(t) && !!t.message, by: (a, b) => byText(taskState(a)[1], taskState(b)[1]),
		cell: t => html`<${State} of=${taskState(t)} />${needsReason(t) && html`<span class="why" title=${t.message}>${messageOf(t)}</span>`}` },
	addressColumn(false),
	{ name: 'Node', width: '10%', by: (a, b) => byText(nodeOf(a), nodeOf(b)), cell: t => agentOf(t) ? html`<a href=${link('nodes', t.agent)}>${nodeOf(t)}</a>` : nodeOf(t) },
	{ name: 'Since', width: '8%', kind: 'num rare', by: (a, b) => b.since - a.since, cell: t => html`<${Since} at=${t.since} />` },
	{ name: 'Log', width: '4.5rem', cell: t => t.sandbox && html`<a href=${link('tasks', t.id, 'log')} aria-label="Log of ${t.task}">Log</a>` },
	{ name: 'Actions', kind: 'tool', hidden: true, cell: t => !t.ended && html`<${Menu} label="Actions for ${t.task}" items=${() => taskActions(t)} />` },
];

function Overview({ query }) {
	useLive('tasks', 'nodes', 'state');
	const typed = query.get('find') || '', find = typed.trim().toLowerCase(), past = query.get('ended') === 'yes';
	const shown = useMemo(() => tasksInOrder().filter(t => (past || !t.ended) && (!find || fits(find, [t.name, t.id, t.ip, t.app, nodeOf(t), taskState(t)[1], (t.ports || []).join(' ')]))), [changes.tasks, find, past]);
	return html`
		<${Page} title="Tasks" actions=${html`
			<label class="check"><input type="checkbox" checked=${past} onChange=${e => amend({ ended: e.target.checked && 'yes' })} />Show ended tasks</label>
			<${Filter} label="Filter tasks" value=${typed} onInput=${text => amend({ find: text })} />`}>
			${cluster.loaded && html`<${Table} label="Tasks" columns=${taskColumns} rows=${shown} none=${find ? 'No task matches the filter.' : mayNotSee('job') && mayNotSee('service') || 'No tasks are running.'} />`}
		<//>`;
}

/* ---- one task ---- */

const name = f => f.path.split('/').at(-1);

/*
 * A task's files with their sizes, as many programs write to one of them only: the first one shown is stderr while stdout is empty. Sizes are
 * looked at again, more often while the shown file is empty.
 */
function Logs({ t, item, to }) {
	const [round, again] = useState(0), [chosen, choose] = useState(item), file = item || chosen;
	const list = useLoad(() => get(filesUrl(t, 'browse', t.sandbox)), [t.id, item, round]), parts = f => list.value?.filter(x => name(x) === f || name(x).replace(/\.\d+$/, '') === f) || [];
	const size = f => parts(f).length > 0 ? parts(f).reduce((n, x) => n + x.size, 0) : undefined;      /* with what it was rotated to */
	useEffect(() => { if (!item && (list.value || list.error)) choose(size('stdout') === 0 && size('stderr') > 0 ? 'stderr' : 'stdout'); }, [list.value, list.error, item]);
	useEffect(() => {
		if (t.ended) return;
		const timer = setTimeout(() => again(round + 1), size(file) > 0 ? 10000 : 2000);
		return () => clearTimeout(timer);
	}, [list.value, list.error, file, t.ended]);
	return file && html`<${LogFiles} file=${file} size=${size} to=${to} /><${Log} agent=${t.agent} path=${t.sandbox + '/' + file} name=${file.split('/').at(-1)} ended=${t.ended} />`;
}
const LogFiles = ({ file, size, to }) => html`<nav class="switch" aria-label="File">${[...new Set(['stdout', 'stderr', file])].map(f => html`
		<a href=${to('log', f)} aria-current=${f === file ? 'page' : null}>${f}${size(f) !== undefined && html` <span class="quiet">${size(f) > 0 ? bytes(size(f)) : 'empty'}</span>`}</a>`)}</nav>`;

function Files({ t, at }) {
	const here = t.sandbox + (at ? '/' + at : ''), url = (verb, path) => filesUrl(t, verb, path);
	const list = useLoad(() => get(url('browse', here)), [t.id, at]);
	const directory = f => f.mode.startsWith('d'), to = (...more) => link('tasks', t.id, ...more);
	const parts = at ? at.split('/') : [];
	return html`
		<nav class="path" aria-label="Folder"><a href=${to('files')}>Sandbox</a>${parts.map((p, i) => html`<a href=${to('files', parts.slice(0, i + 1).join('/'))}>${p}</a>`)}</nav>
		<${Loaded} from=${list}>${files => html`<${Table} label="Files" id=${f => f.path} rows=${files} none="This folder is empty." columns=${[
			{ name: 'Name', kind: 'first', width: '45%', by: (a, b) => byText(a.path, b.path), cell: f => directory(f)
				? html`<${Icon} name="folder" /><a href=${to('files', [...parts, name(f)].join('/'))}>${name(f)}</a>`
				: html`<${Icon} name="file" /><a href=${to('log', [...parts, name(f)].join('/'))}>${name(f)}</a>` },
			{ name: 'Size', kind: 'num', width: '12%', by: (a, b) => a.size - b.size, cell: f => directory(f) ? '' : bytes(f.size) },
			{ name: 'Changed', kind: 'num', width: '20%', by: (a, b) => a.mtime - b.mtime, cell: f => when(f.mtime * 1000) },
			{ name: 'Owner', kind: 'rare', width: '10%', cell: f => f.uid },
			{ name: 'Download', width: '8rem', cell: f => !directory(f) && html`<a href=${url('download', f.path)} download=${name(f)} aria-label="Download ${name(f)}">Download</a>` },
		]} />`}<//>`;
}

/* Of its container, which the containers of a pod share. */
function Usage({ t }) {
	const [span, set] = useState('1h'), executor = t.sandbox?.split('/')[4];
	const used = useHistory(() => ofAgent(t.agent, 'containers/' + encodeURIComponent(executor), span), t.id + span);
	const a = rows.apps.get(t.app) ?? scheduledOf(t.task), defined = useLoad(() => a && definition(a.id), [a?.version]);
	/* Agents report the reserved CPUs as the limit, even if the service has another limit or none. */
	const limits = defined.value?.spec.resourceLimits ?? (a?.project ? { cpus: 'unlimited' } : {});
	const cpuLimit = limits.cpus === 'unlimited' ? 0 : limits.cpus ?? used?.cpus;
	const more = used && a && !limits.cpus && !limits.mem && [used.cpus - a.cpus, memoryLimit(used.memory) / 1048576 - a.mem];       /* than the service asks for */
	return used ? html`<${SpanSwitch} span=${span} set=${set} /><${Graphs} of=${{ ...used, cpus: cpuLimit }} />
		${more && more[0] > 0 && more[1] > 0 && html`<p class="quiet">The limits include ${cpus(more[0])} and ${memory(more[1])} for the task's executor.</p>`}`
		: !t.ended && html`<p class="quiet">Usage is measured every 10 seconds. The first data appears within a minute.</p>`;
}

function Details({ t }) {
	return html`
		${t.message && html`<p class=${taskState(t)[0] === 'good' ? '' : 'hint'}>${messageOf(t)}</p>`}
		${t.message?.includes('\n') && html`<details><summary>Full status message</summary><pre class="card pad code" tabindex="0" aria-label="Full status message">${t.message}</pre></details>`}
		<div class="card pad">
			<${Facts} facts=${[['Service', t.app && rows.apps.has(t.app) && html`<a href=${link('services', 'detail', t.app)}>${t.app}</a>`],
				['Node', agentOf(t) && html`<a href=${link('nodes', t.agent)}>${nodeOf(t)}</a>`],
				['Address', t.ip && html`<span class="mono">${t.ip}</span> <${Copy} text=${t.ip} />`], ['Ports', (t.ports || []).join(', ')],
				['Since', when(t.since)], ['Task', html`<span class="mono">${t.task}</span> <${Copy} text=${t.task} what="the task's id" />`]]} />
		</div>
		<section><h2>Resource usage</h2><${Usage} t=${t} /></section>`;
}

function Terminal({ t }) {
	const [module, set] = useState(null), [error, setError] = useState(null);
	useEffect(() => { import('../terminal.js').then(set, () => setError(new Error('The terminal cannot be loaded now.'))); }, []);
	if (t.ended) return html`<p class="quiet">The task has ended.</p>`;
	const why = mayNotEnter(t);
	if (why) return html`<p class="hint">${why}</p>`;
	return error ? html`<${Problem} error=${error} />` : module ? html`<${module.Terminal} t=${t} />` : html`<p class="quiet">Loading…</p>`;
}

/* id: "FRAMEWORK/TASK", or the task's id alone. */
const liveTask = id => rows.tasks.get(id)
	|| (id.includes('/') ? undefined : [...rows.tasks.values()].find(t => t.task === id));

/* The live rows drop a task ten minutes after its end. Mesos and its sandbox keep it longer. */
async function pastTask(id) {
	const task = id.slice(id.indexOf('/') + 1);
	const all = mayNotDo('see nodes')
		? (await get('/mesos/state')).frameworks.flatMap(f => f.completed_tasks || [])
		: (await get('/mesos/tasks?task_id=' + encodeURIComponent(task))).tasks;
	const t = all.find(x => x.id === task), last = t?.statuses.at(-1);
	if (!t || /_(STAGING|STARTING|RUNNING|KILLING|UNREACHABLE)$/.test(t.state)) return null;
	const top = `/frameworks/${t.framework_id}/executors/${t.executor_id || task}/runs/latest`;
	return { id, task, name: t.name, app: appOf(task, t.name), agent: t.slave_id, state: t.state,
		ended: true, since: 1000 * (last?.timestamp ?? 0),
		sandbox: OF_POD.test(task) ? `${top}/tasks/${task}` : top };
}

function pathTo(app) {
	if (!app) return [['Tasks', '#/tasks']];
	const to = link('services', 'detail', app.id), group = groupOf(app.id);
	return isProject(group) ? [['Projects', '#/projects'], [group.slice(1), projectLink(group)], [app.service ?? app.id.split('/').at(-1), to]] : [['Services', '#/services'], [app.id.slice(1), to]];
}

function Task({ id, tab, item }) {
	useLive('tasks', 'nodes', 'state');
	const live = useMemo(() => liveTask(id), [changes.tasks]), [kept, keep] = useState(null);
	const missing = cluster.loaded && !live && !kept;
	const past = useLoad(() => missing ? pastTask(id) : undefined, [missing]);
	const t = live || kept || past.value;
	useEffect(() => { if (live) keep(live); }, [live]);
	const to = (...more) => link('tasks', id, ...more);
	const app = rows.apps.get(t?.app) ?? scheduledOf(id), path = pathTo(app);
	if (!t) return html`<${Page} title=${id.split('/').at(-1)} path=${path}>${past.value === null || past.error ? html`<p>The cluster no longer knows this task, or you may not see it.</p>` : html`<p class="quiet">Loading…</p>`}<//>`;
	const away = !agentOf(t) ? t.lost : nodeState(agentOf(t))[0] === 'bad';
	return html`
		<${Page} title=${app ? `${t.app ? 'Instance' : 'Run'} ${namesOf(t)[1]}` : namesOf(t)[0]} path=${path} note=${html`<${State} of=${taskState(t)} /> ${!app?.project && html`<span class="quiet mono">${t.task}</span>`}`}
			actions=${!t.ended && html`<${Menu} label="More actions" items=${() => taskActions(t)} />`}>
			<${Tabs} label="Parts of the task" tabs=${[['Logs', to('log'), tab === 'log'], ['Details', to('details'), tab === 'details'], ['Files', to('files'), tab === 'files'], ['Terminal', to('terminal'), tab === 'terminal', mayNotEnter(t)]]} />
			${away && tab !== 'details' ? html`<p class="problem">Its server is not responding. Logs, files and the terminal are unavailable until it returns.</p>` : html`
			${tab === 'log' && html`<${Logs} key=${item} t=${t} item=${item} to=${to} />`}
			${tab === 'details' && html`<${Details} t=${t} />`}
			${tab === 'files' && html`<${Files} key=${item} t=${t} at=${item} />`}`}
			${tab === 'terminal' && html`<${Terminal} t=${t} />` /* it stays, because its shell outlives a restart of the agent */}
		<//>`;
}

export default function Tasks({ parts: [, id, tab = 'log', item], query }) {
	return id ? html`<${Task} key=${id} id=${id} tab=${tab} item=${item} />` : html`<${Overview} query=${query} />`;
}
