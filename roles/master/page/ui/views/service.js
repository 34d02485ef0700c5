/* SPDX-License-Identifier: Apache-2.0 */
/* One app or pod: its instances, why it is as it is, its configuration and versions. */
import { html, useMemo, useState, useRef, count, cpus, amount, memory, byText, when, ago } from '../lib.js';
import { useLive, rows, cluster, changes, instanceOf, appState, needsHelp, failure, failingWhy, oldOnes, answering, unreachable, agentOf, groupOf, nodeName } from '../live.js';
import { get, marathon } from '../api.js';
import { mayNot } from '../access.js';
import { link, projectLink } from '../router.js';
import { Page, Tabs, State, Menu, Act, Later, Copy, Facts, Loaded, Words, useLoad, useCalm } from '../parts.js';
import { Table } from '../table.js';
import { appActions, definition, versionPath, versionsOf } from '../actions.js';
import { taskColumns, addressColumn } from './tasks.js';
import { LastLines, Remedy, Smallest, Away, Mend } from '../reasons.js';
import { endpoints, usesPort, exposed, balanced } from '../endpoints.js';
import { Deployment } from './deployments.js';
import { LastFailure } from './history.js';
import { Overview } from './overview.js';
import { coloured } from '../code.js';
import { Diff, asText, summary } from '../diff.js';
import { isProject, shownName, waitingOf } from '../names.js';

/* As in the list of all tasks, but for the name, which is that of the service. */
const widths = { Status: '34%', Address: '21%' };
const columnsFor = port => [{ ...taskColumns[0], name: 'Instance', width: '22%', cell: t => html`<a href=${link('tasks', t.id)} title=${t.task}>${instanceOf(t.task).reverse().join(' ')}</a>` }, ...taskColumns.slice(1).map(c => ({ ...(c.name === 'Address' ? addressColumn(port) : c), width: widths[c.name] || c.width }))];
const columns = columnsFor(false), withPorts = columnsFor(true);
const ofProject = columns.map(c => c.name === 'Node' ? { ...c, name: 'Server' } : c);

const runs = () => import('../project/runs.js');
const allLogs = () => import('./servicelog.js');

const ENDED_SHOWN = 3;                     /* while instances are missing: they tell why */

/* The only node that several instances run on, while others could take some. */
function soleNode(running) {
	const [{ agent } = {}] = running, others = [...rows.nodes.values()].some(n => n.role === 'agent' && n.state === 'active' && n.id !== 'agent:' + agent);
	return new Set(running.map(t => instanceOf(t.task)[0])).size > 1 && others && running.every(t => t.agent === agent) ? agentOf(running[0]) : null;
}

function Instances({ a, spec }) {
	const { tasks } = useLive('tasks', 'nodes'), [past, setPast] = useState(false);
	const all = useMemo(() => [...tasks.values()].filter(t => t.app === a.id).sort((x, y) => !!x.ended - !!y.ended || y.since - x.since || byText(x.id, y.id)), [changes.tasks, a.id]);
	const running = all.filter(t => !t.ended), ended = all.length - running.length, hidden = running.length < a.instances ? Math.max(0, ended - ENDED_SHOWN) : ended;
	const shown = past ? all : all.slice(0, all.length - hidden), only = soleNode(running);
	return html`
		<${Table} label="Instances" columns=${a.project ? ofProject : usesPort(spec) ? withPorts : columns} rows=${shown} none=${a.instances > 0 ? 'No instance is running yet.' : a.runOnce || a.ended ? 'Its program has ended. Restart it to run it again.' : a.project ? 'The service is stopped. Its menu has “Start…”.' : 'The service is suspended. Resume it to start instances.'} />
		${only && html`<p class="quiet">All instances run on ${nodeName(only)}: if that server fails, the service is down until they restart elsewhere.</p>`}
		${hidden > 0 && html`<p><button class="plain" onClick=${() => setPast(!past)}>${past ? 'Hide' : 'Show'} ${count(hidden, 'ended instance')}</button></p>`}`;
}

/* How it is reached, from inside and from outside. */
const traffic = () => import('./traffic.js');

function Endpoints({ spec }) {
	useLive('nodes', 'apps');
	const list = endpoints(spec);
	return list.length > 0 && html`<section><h2>Addresses</h2><div class="card pad">${list.map(e => html`
		<div class="reach"><span class="quiet">${e.from}</span> ${e.open ? html`<a class="mono" href=${e.url} target="_blank" rel="noreferrer">${e.text}</a>` : html`<span class="mono">${e.text}</span>`}
			<${Copy} text=${e.text} />${e.network && html`<span>in the network ${shownName(e.network)}, on every port that it listens on</span>`}</div>`)}
		${(spec.warnings || []).map(text => html`<p class="wait-text"><${Words} text=${text} /></p>`)}
		${exposed(spec) && !balanced() && html`<p class="wait-text">The public address does not work yet: the load balancer Marathon-LB is not installed. <a href="#/catalog/marathon-lb">Install it</a></p>`}</div></section>`;
}

const ruleNames = { cpus: 'CPUs', mem: 'memory, MiB', disk: 'disk, MiB' };
/* Instances are named as in their table. */
const withShortIds = text => text.replace(/\S+\.(?:instance-|marathon-)?[0-9a-f-]{36}[\w.-]*/g,
	task => 'instance ' + instanceOf(task).join(' ').trim());

function Explain({ id }) {
	const state = useLoad(() => get('/dcos/v1/explain?id=' + encodeURIComponent(id)), [id, useCalm(changes.apps)]);
	return html`<${Loaded} from=${state}>${why => html`
		<section><h2>Status</h2><div class="card pad">
			<p><b>${why.summary}</b></p>
			${why.waitingFor && html`<p><${Words} text=${why.smallestChange && why.waiting?.brief || why.waitingFor} /></p>`}
			${why.smallestChange && html`<${Smallest} id=${id} why=${why} />`}
			${why.rules?.length > 0 && html`<h3>Requirements</h3><ul class="rules">${why.rules.map(r => html`<li><span class="dot ${r.refused === 0 ? 'good' : r.refused < r.agents ? 'wait' : 'bad'}"></span>
				<b>${ruleNames[r.rule] || r.rule}</b><span class="mono">${r.needs}</span><span class="quiet">${r.refused === 0 ? 'met by all nodes' : `not met by ${r.refused} of ${count(r.agents, 'node')}`}${r.rule === 'role' && r.refused > 0 && ': their resources are reserved for another role'}${r.best && `, at most ${r.best} free`}</span></li>`)}</ul>`}
		</div></section>
		<section><h2>Timeline</h2><ol class="card pad timeline">${[...(why.timeline || [])].reverse().map(e => html`
			<li><time class="quiet" datetime=${e.time} title=${ago(Date.parse(e.time)) + ' ago'}>${when(e.time)}</time><span title=${e.event}>${withShortIds(e.event)}</span></li>`)}</ol></section>`}<//>`;
}

/* ---- versions ---- */

const COMPARED = 20;                       /* the newest ones: each is asked for */
const VERDICTS = { good: ['good', 'good'], failed: ['bad', 'failed'] };
function Versions({ id, pod, current, asked }) {
	const known = useRef(new Map()), read = async version => { if (!known.current.has(version)) known.current.set(version, await marathon('GET', versionPath(id, pod, version))); return known.current.get(version); };
	const list = useLoad(() => versionsOf(id, pod), [id, current.version]), chosen = asked || list.value?.[1];
	const before = useLoad(async () => chosen ? read(chosen) : null, [id, chosen]);
	const specs = useLoad(() => Promise.all((list.value || []).slice(0, COMPARED + 1).map(read)), [list.value?.join()]);
	const judged = useLoad(async () => pod ? {} : marathon('GET', versionPath(id) + '?embed=verdicts'), [id, useCalm(changes.apps)]);
	const verdict = version => VERDICTS[judged.value?.verdicts?.[version]];
	const what = (i, all) => i === all.length - 1 ? 'first version' : i < COMPARED && specs.value?.[i + 1] ? summary(specs.value[i + 1], specs.value[i]) : '';
	return html`<${Loaded} from=${list}>${all => html`
		<div class="split">
			<ol class="card versions">${all.map((v, i) => html`<li><a href=${link('services', 'detail', id, 'versions', v)} aria-current=${v === chosen ? 'true' : null}>
				${when(v)} ${verdict(v) && html`<${State} of=${verdict(v)} />`}<small title=${what(i, all)}>${i === 0 && html`<b>current</b> · `}${what(i, all)}</small></a></li>`)}</ol>
			<div>${!chosen ? html`<p class="quiet">This service has only one version so far.</p>` : html`<${Loaded} from=${before}>${old => old && html`
				<div class="between"><h2>Changes since this version</h2>${chosen !== all[0] && html`
					<${Act} primary why=${mayNot('update', 'service', id)}
						to=${link('services', 'edit', id, { version: chosen })}>Restore this version…<//>`}</div>
				<${Diff} before=${asText(old)} after=${asText(current)} />`}<//>`}</div>
		</div>`}<//>`;
}

const listOf = (items, show) => items?.length > 0 && items.map(x => html`<div>${show(x)}</div>`);
const mono = text => text && html`<code class="notes">${text}</code>`;
const checkText = c => [(c.protocol || 'HTTP').replace('MESOS_', ''), c.path, c.command?.value, `every ${c.intervalSeconds} s`].filter(Boolean).join(' ');
const volumeText = v => `${v.containerPath}: ${v.persistent ? 'persistent, ' + memory(v.persistent.size) : v.hostPath || (v.secret ? 'secret' : 'external')}`;

/* What is common to an app and a container of a pod: [[name, value]] */
const programFacts = (image, command, { cpus: n, mem }) => [['Image', mono(image)], ['Command', mono(command)], ['Resources', `${cpus(n)}, ${memory(mem)}`]];
const appFacts = s => [...programFacts(s.container?.docker?.image, s.cmd || s.args?.join(' '), s),
	['Network', listOf(s.networks, n => n.name ? `Virtual network ${n.name}` : n.mode === 'host' ? 'Host' : 'Bridge')],
	['Health checks', listOf(s.healthChecks, checkText) || 'None'], ['Volumes', listOf(s.container?.volumes, volumeText)],
	['Placement', listOf(s.constraints, c => mono(c.join(' ')))], ['Environment variables', mono(Object.keys(s.env || {}).join(', '))]];
const containerFacts = c => [
	...programFacts(c.image?.id, c.exec?.command?.shell ?? c.exec?.command?.argv?.join(' '), c.resources),
	['Volumes', listOf(c.volumeMounts, m => `${m.mountPath}: ${m.name}`)]];
const Summary = ({ title, facts }) => html`<section><h2>${title}</h2><div class="card pad"><${Facts} facts=${facts} /></div></section>`;

function Configuration({ spec, id }) {
	const text = asText(spec), of = spec.labels?.DCOS_PACKAGE_NAME;
	return html`
		${spec.containers ? spec.containers.map(c => html`<${Summary} title="Container ${c.name}" facts=${containerFacts(c)} />`)
			: html`<${Summary} title="Summary" facts=${appFacts(spec)} />`}
		<div class="between"><h2>Definition</h2><span class="actions"><${Copy} text=${text} what="the definition" />${of && html`<a href=${link('catalog', of, { change: id })}>Package options</a>`}</span></div>
		<pre class="card pad code" tabindex="0" aria-label="Definition">${coloured(text)}</pre>`;
}

const overviewOf = (a, spec) => ({ id: a.id, env: spec.env ?? spec.environment, secrets: spec.secrets, image: spec.container?.docker?.image, since: spec.versionInfo?.lastConfigChangeAt || a.version,
	hasVolumes: (spec.container?.volumes || spec.volumes || []).length > 0 });
const howMany = a => a.tasksRunning > a.instances ? `${count(a.tasksRunning, 'instance')}, ${a.tasksRunning - a.instances} of them to be stopped` : `${answering(a)} of ${count(a.instances, 'instance')}`;

export default function Service({ id, tab = 'tasks', item }) {
	const { apps } = useLive('apps', 'deployments', 'state'), a = apps.get(id);
	const state = useLoad(() => definition(id), [id, a?.version]);
	const parts = id.split('/').filter(Boolean), running = cluster.deployments.filter(d => d.affectedApps.includes(id));
	const path = a && isProject(groupOf(id)) ? [['Projects', '#/projects'], [groupOf(id).slice(1), projectLink(groupOf(id))]] : [['Services', '#/services'], ...parts.slice(0, -1).map((name, i) => [name, link('services', 'overview', '/' + parts.slice(0, i + 1).join('/'))])];
	if (!a) return html`<${Page} title=${parts.at(-1) || id} path=${path}>${cluster.loaded && (!state.value || state.error) ? html`
		<p>${mayNot('read', 'service', id) || `The service ${id} does not exist.`}</p>
		<p><a href="#/services">All services</a></p>` : html`<p class="quiet">Loading…</p>`}<//>`;
	const away = unreachable(a), actions = appActions(a), failed = failure(a), why = failingWhy(a), old = why ? oldOnes(a) : 0, to = (t, ...more) => link('services', 'detail', id, t, ...more);
	const scheduled = a.project && a.schedule;
	const firstTabs = scheduled ? [['Runs', to('tasks'), tab === 'tasks'], ['Logs', projectLink(groupOf(id), 'logs', { service: a.service })]]
		: [['Instances', to('tasks'), tab === 'tasks'], ['Logs', to('log'), tab === 'log'], ['Explain', to('explain'), tab === 'explain']];
	return html`
		<${Page} title=${a.service ?? parts.at(-1)} path=${path} note=${html`<${State} of=${appState(a)} /> <span class="quiet">${!scheduled && `${howMany(a)} · `}${cpus(a.cpus)} and ${memory(a.mem)} each${scheduled && ' run'}</span>`}
			actions=${html`${actions.slice(0, 2).map(x => html`<${Act} why=${x.why} run=${x.run}>${x.name}<//>`)}
				<${Menu} label="More actions" items=${() => actions.slice(2)} />`}>
			${away && html`<p class="problem">${howMany(a)} running: <${Away} a=${a} /></p>`}
			${a.waitingFor && running.length === 0 && !why && !away && html`<p class="hint"><${Words} text=${waitingOf(a)} /> ${['AgentMaintenance', 'NoCorrespondingReservationFound'].includes(a.waitingForReason) && html`<a href="#/servers">Servers</a>`}</p>`}
			${needsHelp(a.waitingForReason) && !why && tab !== 'explain' && html`<${Remedy} id=${id} />`}
			${why && !away && html`<div class="problem">${old > 0 && `The new version fails; ${count(old, 'old instance is', 'old instances are')} still serving. `}${why} <${Mend} id=${id} task=${failed} />${failed && html`<${LastLines} key=${failed.id} t=${failed} lines=${4} />`}</div>`}
			${a.rolledBack && !why && html`<${LastFailure} group=${id} />`}
			${running.map(d => html`<${Deployment} key=${d.id} d=${d} only=${id} brief=${!!why || away} />`)}
			<${Tabs} label="Parts of ${id}" tabs=${[...firstTabs, ['Configuration', to('configuration'), tab === 'configuration'], a.project ? ['Releases', projectLink(groupOf(id), 'releases')] : ['Versions', to('versions'), tab === 'versions']]} />
			${tab === 'tasks' && scheduled && html`<${Later} load=${runs} key=${'runs' + id} service=${a} />`}
			${tab === 'tasks' && !scheduled && html`${state.value && html`<${Overview} ...${overviewOf(a, state.value.spec)} /><${Endpoints} spec=${state.value.spec} />`}<${Instances} a=${a} spec=${state.value?.spec} />`}
			${tab === 'tasks' && Object.keys(state.value?.spec.labels ?? {}).some(key => /^HAPROXY_(\d+_)?GROUP$/.test(key)) && html`<${Later} load=${traffic} key=${'traffic' + id} id=${id} />`}
			${tab === 'log' && html`<${Later} load=${allLogs} key=${id} id=${id} />`}
			${tab === 'explain' && html`<${Explain} id=${id} />`}
			${tab === 'configuration' && html`<${Loaded} from=${state}>${({ spec }) => html`<${Configuration} spec=${spec} id=${id} />`}<//>`}
			${tab === 'versions' && html`<${Loaded} from=${state}>${({ pod, spec }) => html`<${Versions} id=${id} pod=${pod} current=${spec} asked=${item} />`}<//>`}
		<//>`;
}
