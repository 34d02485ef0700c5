/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The state of the cluster as the leading master tells it: rows of nodes, apps and tasks by id, and deployments (GET /dcos/v1/live).
 * Views read `rows` and are drawn again at most once a frame, less often when drawing takes long.
 */
import { useState, useEffect, memory } from './lib.js';

export const rows = { nodes: new Map(), apps: new Map(), tasks: new Map() };
/* The newest task of each service that ended by itself: services are to go on. */
export const failures = new Map();
/* Services with tasks on nodes that do not answer: ids of those tasks. The masters may still count them as running. */
const lost = new Map();
const isAway = n => ['disconnected', 'lost', 'unreachable'].includes(n?.state);
const away = new Set();                    /* ids of agents that do not answer */
export const isLost = t => !t.ended && !!(t.lost || (away.size > 0 && away.has(t.agent)));
/* Tasks that have ended, of which only the newest are kept */
const ended = new Set();
export const cluster = { name: '', leader: '', version: '', edge: false, deployments: [], state: 'connecting', loaded: false };
/* Counts changes of each kind: what useMemo depends on. */
export const changes = { nodes: 0, apps: 0, tasks: 0, deployments: 0, state: 0 };

const ENDED_KEPT = 500;                    /* tasks */
const SILENCE_MS = 16000;                  /* three heartbeats */
const HIDDEN_MS = 2000;                    /* a hidden tab keeps its stream this long */
const listeners = new Set();
let drawn = false, earliest = 0, heardAt = 0, source = null;
let told = null;                           /* ids since `begin`; null: all rows have been told */

function drawSoon(kind) {
	changes[kind]++;
	if (drawn || (told && !cluster.loaded && kind !== 'state')) return;        /* the first time, all rows are drawn together */
	drawn = true;
	setTimeout(() => requestAnimationFrame(() => {
		const start = performance.now();
		drawn = false;
		for (const listener of [...listeners]) listener();
		earliest = performance.now() + 4 * (performance.now() - start);
	}), Math.max(0, earliest - performance.now()));
}

/* Draw the calling component again when rows of these kinds change. */
export function useLive(...kinds) {
	const [, set] = useState(0), sum = () => kinds.reduce((n, kind) => n + changes[kind], 0), drawnAt = sum();
	useEffect(() => {
		let seen = drawnAt;                /* rows may have changed between the first drawing and this */
		const listener = () => { if (sum() !== seen) set(seen = sum()); };
		listeners.add(listener);
		listener();
		return () => listeners.delete(listener);
	}, []);
	return rows;
}

function setState(state) {
	if (cluster.state === state) return;
	if (cluster.state === 'live') Object.assign(cluster, { heardAt, lostAt: Date.now() });
	cluster.state = state;
	if (state === 'live') dispatchEvent(new Event('live'));
	drawSoon('state');
}

/* [job, run] of a job's task, else []. Its name is reversed: "RUN.backup.db" for "db.backup". */
const RUN = /^(\d{14}\w{5})\.(.+)$/;
export function runOf(t) {
	const [, run, job] = RUN.exec(t.name) || [];
	return run ? [job.split('.').reverse().join('.'), run] : [];
}

/* The scheduled service of a project that a task is a run of: "shop_nightly_RUN.UUID" */
export function scheduledOf(task = '') {
	const [, name = ''] = /([\w-]+)_\d{14}\w{5}\./.exec(task) || [], a = rows.apps.get('/' + name.replaceAll('_', '/'));
	return a?.project && a.schedule ? a : undefined;
}

/* The service that a task of Marathon belongs to: "group_web.UUID", "group_pod.instance-UUID.container" */
export function appOf(task, name) {
	if (RUN.test(name)) return '';
	const at = task.search(/\.(instance-|marathon-)?[0-9a-f]{8}-[0-9a-f]{4}-/);
	return at > 0 ? '/' + task.slice(0, at).replaceAll('_', '/') : '';
}

/* The task of a pod's container. If the pod is exposed, its row names POD/CONTAINER as its app. */
export const OF_POD = /\.instance-[-0-9a-f]{36}\.(?!_app)/;

/*
 * What tells apart the tasks of one service: [the beginning of the unique part of its id, the name of a pod's container].
 * "web.4102b8d4-…": ["4102b8d4"]; "pair.instance-750c74ae-….front": ["750c74ae", "front"]
 */
export function instanceOf(task) {
	const [, id, container] = /\.(?:instance-|marathon-)?([0-9a-f]{8})-[-0-9a-f]+(?:\.([^.]+))?/.exec(task) || [];
	return id ? [id, container?.startsWith('_app') ? undefined : container] : [task];
}
/*
 * How tasks are shown: [what they belong to, which one of it]. Those of services and of jobs ("20261224175645gylbg.nightly") by their names,
 * others as their framework names them.
 */
export function namesOf(t) {
	const [id, container] = instanceOf(t.task || ''), [job, run] = runOf(t);
	return run ? [job, run] : [t.app || t.name || t.task, container ? `${container} ${id}` : id];
}

function noteLost(app, id, isLost) {
	const ids = lost.get(app), a = rows.apps.get(app);
	if (isLost && ids) ids.add(id);
	else if (isLost) lost.set(app, new Set([id]));
	else if (!ids?.delete(id)) return;
	else if (ids.size === 0) lost.delete(app);
	if (a) { rows.apps.set(app, { ...a }); drawSoon('apps'); }         /* its state is another one */
}

const activeRuns = new Map();              /* row's id -> task, for the runs of jobs that have not ended */
function noteRun({ id, task }, isActive) {
	if (activeRuns.has(id) === isActive) return;
	if (isActive) activeRuns.set(id, task); else activeRuns.delete(id);
	const a = scheduledOf(task);
	if (a) { rows.apps.set(a.id, { ...a }); drawSoon('apps'); }
}

/* A container could not be launched, and now all run: unlike a program that ends again and again, that is over at once. */
const isMended = a => !a.waitingFor && a.tasksRunning >= a.instances && failures.get(a.id)?.cause === 'launch';

/* What was reported of a task, in one line. */
export function messageOf(t) {
	const app = rows.apps.get(t.app);
	if (t.cause === 'health') return `Health check failed: ${t.detail}`;
	if (t.cause === 'memory') return `Out of memory${app ? `: the limit is ${memory(app.mem)}` : ''}`;
	return (t.detail ?? t.message ?? '').split('\n')[0].replace(/^./, c => c.toUpperCase());
}

/* A number of seconds would stand still here. */
const plain = ({ waiting, waitingFor }) => waiting?.reason === 'Backoff' ? waiting.brief : waitingFor;

/* What is on an agent that begins or ends to answer has another state, too. */
function noteAway(agent, isNow) {
	if (away.has(agent) === isNow) return;
	if (isNow) away.add(agent); else away.delete(agent);
	for (const t of rows.tasks.values()) if (t.agent === agent) { noteLost(t.app, t.id, isLost(t)); rows.tasks.set(t.id, { ...t }); drawSoon('tasks'); }
}

export function forgetNode(id) { rows.nodes.delete(id); drawSoon('nodes'); }

function forgetOldest() {
	if (ended.size <= ENDED_KEPT + 100) return;        /* not at each one */
	for (const t of [...ended].map(id => rows.tasks.get(id)).sort((a, b) => b.since - a.since).slice(ENDED_KEPT)) { rows.tasks.delete(t.id); ended.delete(t.id); }
}

/* All tasks by their names. There may be 100,000: the last order is a good start for the next. */
let inOrder = [], orderOf = -1;
const added = new Set();                   /* ids that it does not have yet */
export function tasksInOrder() {
	if (orderOf === changes.tasks) return inOrder;
	const next = [], put = id => { const t = rows.tasks.get(id); if (t) next.push(t); };
	for (const { id } of inOrder) if (!added.has(id)) put(id);
	added.forEach(put);
	added.clear();
	orderOf = changes.tasks;
	return inOrder = next.sort(bySort);
}

/* A new program may take this long to answer its checks: until then they are no news. */
const STARTS_MS = 20000;
const isStarting = at => Date.now() - at < STARTS_MS;
function lookAgain(kind, row, startedAt) {
	setTimeout(() => { if (rows[kind].get(row.id) === row) { rows[kind].set(row.id, { ...row }); drawSoon(kind); } }, Math.max(0, startedAt + STARTS_MS - Date.now()) + 50);
}

/* For the page, pods are services as apps are. */
function withPods(d) {
	const named = list => list.map(x => ({ ...x, app: x.app || x.pod, ...(x.waitingFor && { waitingFor: plain(x) }) }));
	return { ...d, affectedApps: [...new Set([...d.affectedApps, ...(d.affectedPods || [])])], currentActions: named(d.currentActions),
		steps: d.steps.map(s => ({ ...s, actions: named(s.actions || []) })) };
}

function forgetRow(kind, id) {
	if (kind === 'tasks' && lost.size > 0) noteLost(rows.tasks.get(id)?.app, id, false);
	if (kind === 'tasks') noteRun({ id, task: activeRuns.get(id) }, false);
	rows[kind].delete(id);
	ended.delete(id);
	if (kind === 'nodes') noteAway(id.slice(6), false);
}

const events = {
	begin(d) {
		told = { nodes: new Set(), apps: new Set(), tasks: new Set() };
		Object.assign(cluster, { name: d.cluster, leader: d.leader, version: d.version, edge: !!d.edge });
		drawSoon('state');
	},
	rows({ kind, rows: fresh, gone }) {
		for (const row of fresh) {
			if (kind === 'tasks') {
				if (!row.app || OF_POD.test(row.task)) row.app = appOf(row.task || '', row.name);
				if (lost.size > 0 || isLost(row)) noteLost(row.app, row.id, isLost(row));
				noteRun(row, !row.ended && RUN.test(row.name));
				const ill = row.cause === 'health';
				if (row.ended && row.app && (ill || row.state !== 'TASK_KILLED') && row.cause !== 'machine' && !(failures.get(row.app)?.since > row.since)) failures.set(row.app, row);
				row.sort = (row.ended ? '1' : '0') + namesOf(row).join(' ').replace(/^\//, '');        /* compared very often */
			}
			if (kind === 'apps' && row.failing && isMended(row)) row.failing = '';
			if (kind === 'apps' && row.waitingFor) {
				if (row.waiting?.replaceAt) row.replacedAt = Date.parse(row.waiting.replaceAt);
				row.waitingFor = plain(row);
				if (row.waitingForReason === 'Health' && isStarting(Date.parse(row.version))) lookAgain(kind, row, Date.parse(row.version));
			}
			if (kind === 'tasks') {
				if (!rows.tasks.has(row.id)) added.add(row.id);
				if (row.ended) ended.add(row.id);
				else if (row.healthy === false && row.message && isStarting(row.since)) lookAgain(kind, row, row.since);
			}
			rows[kind].set(row.id, row);
			if (kind === 'nodes') noteAway(row.id.slice(6), isAway(row));
			if (told) told[kind].add(row.id);
		}
		for (const id of gone) forgetRow(kind, id);
		if (kind === 'tasks') forgetOldest();
		drawSoon(kind);
	},
	deployments(d) { cluster.deployments = d.map(withPods); drawSoon('deployments'); },
	end() {
		for (const kind in rows)
			for (const id of rows[kind].keys())
				if (told && !told[kind].has(id)) { forgetRow(kind, id); drawSoon(kind); }
		told = null;
		cluster.loaded = true;
		setState('live');
		drawSoon('state');
	},
	beat() {},
};

/*
 * A browser opens six connections to a server for all its tabs together, and further requests wait.
 * So a hidden tab closes its stream, and gets all rows again when it is shown.
 */
let hiddenTimer = null;
function closeIfHidden() {
	clearTimeout(hiddenTimer);
	if (!document.hidden) return;
	hiddenTimer = setTimeout(() => {
		source?.close();
		source = null;
		if (cluster.state === 'live') setState('connecting');
	}, HIDDEN_MS);
}

export function connect() {
	closeIfHidden();
	if (source) source.close();
	heardAt = Date.now();
	source = new EventSource('/dcos/v1/live');
	for (const name in events)
		source.addEventListener(name, e => { heardAt = Date.now(); events[name](JSON.parse(e.data)); });
	const mine = source;
	mine.onerror = async () => {
		if (mine.readyState !== EventSource.CLOSED) { setState('reconnecting'); return; }
		const asked = new AbortController();     /* an answer that is no stream: nobody leads, or one has to log in */
		const status = await fetch('/dcos/v1/live', { signal: asked.signal }).then(answer => { asked.abort(); return answer.status; }, () => 0);
		if (mine !== source) return;
		if (status !== 401) {
			setState('reconnecting');
			setTimeout(() => { if (mine === source) connect(); }, 2000);
		} else if (cluster.state !== 'logged out') {
			setState('logged out');
			dispatchEvent(new Event('signed-out'));
		}
	};
}

export function start() {
	connect();
	document.addEventListener('visibilitychange', () => source ? closeIfHidden() : connect());
	setInterval(() => {
		if (!source || Date.now() - heardAt <= SILENCE_MS) return;
		if (cluster.state !== 'logged out') setState('reconnecting');
		connect();
	}, 5000);
}

/* ---- what the rows mean ---- */

/* Whether a job's last run failed, by its history */
export const lastFailed = h => h.itemFailed || (h.lastFailureAt || '') > (h.lastSuccessAt || '');

/* Instances on their way; all other reasons to wait need somebody or something else. */
const onTheWay = new Set(['EarlierStep', 'Dependency', 'Launch', 'Offer', 'Running', 'Health', 'Readiness', 'Visibility', 'Standby', 'Replacement', 'Termination']);
export const needsHelp = reason => reason && !onTheWay.has(reason);

/* Why instances are missing, or new ones don't replace the old: the task that ended last, if that was after the newest change of the service. */
export function failure(a) {
	const last = failures.get(a.id);
	return last && (a.tasksRunning < a.instances || a.waitingFor || a.failing) && (a.failing || last.since > Date.parse(a.version || 0)) && Date.now() - last.since < 600000 ? last : null;
}

/* Instances of a service that run since before its newest version */
export const oldOnes = a => !a.deployment ? 0 : [...rows.tasks.values()].filter(t => t.app === a.id && t.state === 'TASK_RUNNING' && t.healthy !== false && !t.draining && t.since < Date.parse(a.version)).length;

/* Whether an instance fails its check that neither starts nor stops */
const hasSickTask = a => [...rows.tasks.values()].some(t => t.app === a.id && t.state === 'TASK_RUNNING' && t.healthy === false && !t.draining && !isStarting(t.since));

/* What the checks of new instances got, once these had time to start */
export function checksFail(a) {
	const cause = !isStarting(Date.parse(a.version)) && a.waiting?.failedCheck;
	return cause ? `Health check failed: ${cause}` : '';
}

/* The evidence of a verdict that Marathon's own facts do not explain */
const doubtOf = a => ['unaskable', 'incomparable', 'doubtful', 'probe', 'visitors'].includes(a.judged?.evidence) ? a.judged.reason : '';

/* Why it fails, in one line; '': it does not */
export const failingWhy = (a, last = failure(a)) => (a.failing || (last ? messageOf(last) || last.state : checksFail(a))).replace(/^./, c => c.toUpperCase()) || doubtOf(a);

/* How many instances of a service are known to run */
export function answering(a) {
	const silent = [...(lost.get(a.id) || [])].filter(id => { const t = rows.tasks.get(id); return t?.state === 'TASK_RUNNING' && !t.lost; }).length;
	return Math.max(0, a.tasksRunning - silent);
}
/* Names of the nodes that they are on */
export const awayNodes = a => [...new Set([...(lost.get(a.id) || [])].map(id => agentOf(rows.tasks.get(id) || {})).filter(Boolean).map(nodeName))];
export const unreachable = a => lost.has(a.id) && answering(a) < a.instances;

/* The apps outside projects whose sites fail by the leader's verdict; problems.js keeps it current. */
export const failingSites = new Set();

/* Marathon's word for what is wrong with an app; '': nothing */
function troubleOf(a) {
	if (unreachable(a)) return 'unreachable';
	if ((a.tasksUnhealthy > 0 && (!a.deployment || hasSickTask(a))) || checksFail(a)) return 'unhealthy';
	return a.failing || failure(a) || failingSites.has(a.id) ? 'failing' : '';
}

/* [colour, word]. The leader's verdict decides for a service of a project that is meant to run. */
export function appState(a) {
	const { verdict, evidence } = a.judged || {};
	if (!verdict || evidence === 'idle') return troubleOf(a) ? ['bad', troubleOf(a)] : progressOf(a);
	if (verdict === 'failing') return ['bad', troubleOf(a) || 'failing'];
	if (unreachable(a)) return ['wait', 'unreachable'];
	const progress = progressOf(a);
	if (verdict === 'working' || progress[0] !== 'good') return progress;
	return ['starting', 'unasked'].includes(evidence) ? ['busy', 'starting'] : ['wait', 'unknown'];
}

function progressOf(a) {
	if (a.waitingFor && needsHelp(a.waitingForReason)) return ['wait', 'waiting'];
	if (a.deployment && (a.waitingFor || a.tasksRunning !== a.instances)) return ['busy', 'deploying'];      /* its part of a larger deployment may be done */
	if (a.ended && a.instances === 0) return a.ended.exitCode === 0 ? ['idle', 'finished'] : ['bad', 'failed'];
	if (a.schedule) return [...activeRuns.values()].some(task => scheduledOf(task)?.id === a.id) ? ['good', 'running'] : ['idle', 'scheduled'];
	return a.instances === 0 ? ['idle', a.runOnce ? 'finished' : a.project ? 'stopped' : 'suspended'] : a.tasksRunning < a.instances ? ['busy', 'starting'] : ['good', 'running'];
}

const taskKinds = { TASK_RUNNING: 'good', TASK_STAGING: 'busy', TASK_STARTING: 'busy', TASK_KILLING: 'wait', TASK_FINISHED: 'idle',
	TASK_KILLED: 'idle', TASK_UNREACHABLE: 'wait' };
export function taskState(t) {
	if (isLost(t)) return ['bad', 'unreachable'];
	if (t.draining) return ['wait', 'draining'];
	if (t.state === 'TASK_RUNNING' && t.healthy === false) return t.message && !isStarting(t.since) ? ['bad', 'unhealthy'] : ['busy', 'checking'];
	const word = t.state.replace('TASK_', '').toLowerCase().replaceAll('_', ' ');
	return [taskKinds[t.state] || 'bad', t.state === 'TASK_RUNNING' && t.healthy ? 'healthy' : word];
}

const nodeKinds = { leading: 'good', following: 'good', active: 'good', disconnected: 'bad', lost: 'bad', unreachable: 'bad', draining: 'busy', drained: 'wait', deactivated: 'wait' };
export const nodeState = n => [nodeKinds[n.state] || 'idle', n.state];

/* The group of a service. That of a Compose service is the id of its project. */
export const groupOf = id => id.slice(0, id.lastIndexOf('/'));
export const agentOf = task => rows.nodes.get('agent:' + task.agent);
export const nodeName = n => n.name || n.ip;
export const bySort = (a, b) => a.sort < b.sort ? -1 : a.sort > b.sort ? 1 : 0;
/* "10.0.0.2" or "10.0.0.2:/backups", with the server's name where that is known. */
export const placeName = (place = '') => place.replace(/^[\d.]+(?=:|$)/, ip => nodeName([...rows.nodes.values()].find(n => n.ip === ip) ?? { ip }));
