/* SPDX-License-Identifier: Apache-2.0 */
/* Jobs: programs that run to their end, now or by a schedule (Metronome). */
import { html, useMemo, byText, count, when, cpus, memory, ago } from '../lib.js';
import { call, get } from '../api.js';
import { useLive, changes, groupOf, lastFailed } from '../live.js';
import { link, go, amend, route } from '../router.js';
import { Page, Loaded, usePoll, useCalm, Filter, Facts, Menu, Act, State, Words, Later, open, Ask, refresh, toast, fits } from '../parts.js';
import { mayNot, mayNotCreate } from '../access.js';
import { Table } from '../table.js';

const jobs = (method, path = '', body) => call(method, '/service/metronome/v1/jobs' + path, body);
const part = encodeURIComponent, ask = props => open(close => html`<${Ask} ...${props} close=${close} />`);

/* [colour, word] */
export function jobState(j) {
	const h = j.historySummary || j.history || {}, last = lastFailed(h);
	if (j.activeRuns?.length > 0) return j.activeRuns.some(r => r.status === 'ACTIVE') ? ['busy', 'running'] : ['busy', 'starting'];
	return last ? ['bad', 'last run failed'] : h.lastSuccessAt ? ['good', 'last run succeeded'] : ['idle', 'never run'];
}
export const nextRun = j => (j.schedules || []).filter(s => s.enabled && s.nextRunAt).map(s => s.nextRunAt).sort()[0];

/* A double click starts one run. */
const DOUBLE_CLICK_MS = 700, begun = new Map();
function run(j, again) {
	if (Date.now() - begun.get(j.id) < DOUBLE_CLICK_MS) return;
	begun.set(j.id, Date.now());
	jobs('POST', `/${part(j.id)}/runs`).then(() => { toast(`Started ${j.service ?? j.id}`); again(); }, e => toast(e.message, 'bad'));
}

/* Change fields of a schedule. Read it first: somebody may have changed others since it was shown. */
async function changeSchedule(job, id, changed) {
	const at = `/${part(job)}/schedules/${part(id)}`, { nextRunAt, ...now } = await jobs('GET', at);
	await jobs('PUT', at, { ...now, ...changed });
}

/* Pause all schedules of a job if any is active; else resume all. */
function pauseAction(j, again, why) {
	const enabled = !j.schedules.some(s => s.enabled);
	const what = j.schedules.length > 1 ? 'schedules' : 'schedule';
	const change = async () => {
		for (const s of j.schedules) await changeSchedule(j.id, s.id, { enabled });
		toast(`${enabled ? 'Resumed' : 'Paused'} the ${what} of ${j.id}`);
	};
	return { name: `${enabled ? 'Resume' : 'Pause'} ${what}`, why,
		run: () => change().catch(e => toast(e.message, 'bad')).then(again) };
}

export const jobActions = (j, again, no = mayNot('update', 'job', j.id)) => [
	{ name: 'Run now', why: no, run: () => run(j, again) }, { name: 'Edit…', why: no, run: () => go('jobs', 'edit', j.id) },
	...(j.schedules?.length > 0 ? [pauseAction(j, again, no)] : []),
	{ name: 'Remove…', danger: true, why: mayNot('delete', 'job', j.id), run: () => ask({ title: `Remove ${j.id}?`, yes: 'Remove', danger: true, text: 'This stops its runs and deletes its schedules and history.',
		run: async () => { await jobs('DELETE', `/${part(j.id)}?stopCurrentJobRuns=true`); toast(`Removed ${j.id}`); if (route().parts[0] === 'jobs' && route().parts[2] === j.id) go('jobs'); again(); } }) },
];

/* The job of a project's scheduled service, and "Run now" for it. */
export const jobIdOf = id => id.slice(1).replaceAll('/', '.');
export const runNow = ({ id, service }) => jobActions({ id: jobIdOf(id), service }, refresh,
	mayNot('update', 'job', id) && mayNot('update', 'job', groupOf(id)))[0];

export const stopRun = (job, id, again, name = job) => ({ name: 'Stop…', danger: true, why: mayNot('update', 'job', job),
	run: () => ask({ title: `Stop this run of ${name}?`, yes: 'Stop', danger: true, text: `Run ${id} will end without finishing its work.`,
		run: async () => { await jobs('POST', `/${part(job)}/runs/${part(id)}/actions/stop`); toast(`Stopping a run of ${name}`); again(); } }) });

/* Loaded again while tasks come and go: runs are tasks. A skipped run has none. */
const POLL_MS = 10000, WAITS_MS = 3000;
function useJobs(load, keys) {
	useLive('tasks');
	return usePoll(load, POLL_MS, [...keys, useCalm(changes.tasks)]);
}

export const listJobs = () => jobs('GET', '?embed=activeRuns&embed=schedules&embed=historySummary');

function Overview({ query }) {
	const typed = query.get('find') || '', find = typed.trim().toLowerCase(), list = useJobs(listJobs, []);
	const columns = useMemo(() => [
		{ name: 'Job', kind: 'first', width: '30%', by: (a, b) => byText(a.id, b.id), cell: j => html`<a href=${link('jobs', 'detail', j.id)}>${j.id}</a>` },
		{ name: 'Status', width: '22%', cell: j => html`<${State} of=${jobState(j)} />` },
		{ name: 'Next run', width: '22%', by: (a, b) => byText(nextRun(a) || '~', nextRun(b) || '~'), cell: j => nextRun(j) ? when(nextRun(j)) : html`<span class="quiet">${j.schedules?.length > 0 ? 'paused' : 'on demand'}</span>` },
		{ name: 'Runs', kind: 'num rare', cell: j => html`${j.historySummary.successCount} succeeded, ${j.historySummary.failureCount} failed` },
		{ name: 'Actions', kind: 'tool', hidden: true, cell: j => html`<${Menu} label="Actions for ${j.id}" items=${() => jobActions(j, list.again)} />` },
	], []);
	return html`
		<${Page} title="Jobs" actions=${html`<${Filter} label="Filter jobs" value=${typed} onInput=${text => amend({ find: text })} /><${Act} primary to="#/jobs/create" why=${mayNotCreate('job')}>New job<//>`}>
			<${Loaded} from=${list}>${all => html`<${Table} label="Jobs" columns=${columns} rows=${all.filter(j => fits(find, [j.id, j.description])).sort(columns[0].by)} sorted=${{ name: 'Job' }}
				empty=${!find && { icon: 'jobs', title: 'No jobs yet' }} none=${find ? 'No job matches the filter.' : 'A job runs a command to completion, once or on a schedule.'} />`}<//>
		<//>`;
}

const Time = ({ at }) => at ? html`<time title=${when(at)}>${ago(Date.parse(at))} ago</time>` : '';
const took = ms => ms < 60000 ? (ms / 1000).toFixed(1) + ' s' : ago(Date.now() - ms);

export const loadJob = id => jobs('GET', `/${part(id)}?embed=activeRuns&embed=schedules&embed=history`);

export function Runs({ job: j, name, again, none }) {
	const columns = useMemo(() => [
		{ name: 'Run', kind: 'first mono', width: '30%', cell: r => r.id }, { name: 'Status', width: '30%', cell: r => html`<${State} of=${r.state} />${r.reason && html`<span class="why" title=${r.reason}>${r.reason}</span>`}` },
		{ name: 'Started', width: '14%', cell: r => html`<${Time} at=${r.createdAt} />` },
		{ name: 'Duration', width: '10%', kind: 'rare', cell: r => r.finishedAt && took(Date.parse(r.finishedAt) - Date.parse(r.createdAt)) },
		{ name: 'Log', cell: r => r.tasks.map(t => t.id || t).map(task => html`<a href=${link('tasks', task, 'log')} aria-label="Log of ${task}">Log</a> `) },
		{ name: 'Stop', kind: 'tool', hidden: true, cell: r => r.active && html`<${Menu} label="Actions for ${r.id}" items=${() => [stopRun(j.id, r.id, again, name)]} />` },
	], [j.id]);
	const h = j.history, past = [...h.successfulFinishedRuns.map(r => ({ ...r, state: ['good', 'succeeded'] })), ...h.failedFinishedRuns.map(r => ({ ...r, state: ['bad', 'failed'] }))].sort((a, b) => byText(b.createdAt, a.createdAt));
	const word = r => r.status === 'ACTIVE' ? 'active' : 'starting';
	const waits = j.activeRuns.some(r => r.status !== 'ACTIVE');
	const why = usePoll(() => waits && get('/dcos/v1/explain?id=' + part(j.id)), WAITS_MS, [j.id, waits]).value?.waitingFor;
	const list = [...j.activeRuns.map(r => ({ ...r, active: true, state: ['busy', word(r)] })), ...past];
	return html`<section><h2>${count(list.length, 'run')}</h2>${waits && why && html`<p class="hint">A run waits: <${Words} text=${why} /></p>`}<${Table} label="Runs" columns=${columns} rows=${list} none=${none} /></section>`;
}

function Job({ id }) {
	const state = useJobs(() => loadJob(id), [id]);
	if (state.error?.status === 404)
		return html`<${Page} title=${id} path=${[['Jobs', '#/jobs']]}><p>The job ${id} does not exist.</p><//>`;
	return html`<${Loaded} from=${state}>${j => {
		const all = jobActions(j, state.again);
		return html`<${Page} title=${id} path=${[['Jobs', '#/jobs']]} note=${html`<${State} of=${jobState(j)} /> <span class="quiet">${j.description}</span>`} actions=${html`<${Act} primary why=${all[0].why} run=${all[0].run}>Run now<//><${Menu} label="More actions" items=${() => all.slice(1)} />`}>
			<section><div class="card pad"><${Facts} facts=${[['Command', j.run.cmd && html`<code>${j.run.cmd}</code>`], ['Image', j.run.docker?.image || j.run.ucr?.image?.id], ['Resources per run', `${cpus(j.run.cpus)}, ${memory(j.run.mem)}`],
				['Schedule', j.schedules.length > 0 && j.schedules.map(s => html`<div><code>${s.cron}</code> ${s.timezone}${s.enabled ? '' : ', paused'}</div>`)], ['Next run', nextRun(j) && when(nextRun(j))]]} /></div></section>
			<${Runs} job=${j} again=${state.again} none="This job has not run yet." /><//>`;
	}}<//>`;
}

const editor = () => import('./jobedit.js');

/* #/jobs/ID is short for #/jobs/detail/ID, which also reaches a job named "create". */
export default function Jobs({ parts: [, what, id], query }) {
	if (what === 'create') return html`<${Later} key="new" load=${editor} />`;
	if (what === 'edit' && id) return html`<${Later} key=${'/' + id} load=${editor} id=${id} />`;
	const name = what === 'detail' && id ? id : what;
	return name ? html`<${Job} key=${name} id=${name} />` : html`<${Overview} query=${query} />`;
}
