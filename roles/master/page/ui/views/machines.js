/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The dialogs that add a machine and upgrade all machines. Where the masters leave that to root
 * (roles/master/upgrade/api.c), the dialogs say why and give the command.
 */
import { html, useState, byText, capital, count } from '../lib.js';
import { call, get } from '../api.js';
import { useLive, rows, cluster, nodeName } from '../live.js';
import {
	Act,
	Ask,
	Tell,
	Loaded,
	Snippet,
	State,
	Words,
	Problem,
	useLoad,
	usePoll,
} from '../parts.js';
import { Choice, useFields } from '../form.js';

/** @typedef {{ id: string, agent?: any, master?: any, isDown?: boolean }} Server its address, and its rows of live.js */
/** @typedef {{ state: string, id?: string, nodes: string[], finished: number, message?: string, refusal?: string }} Plan */

const UPGRADE = '/dcos/v1/upgrade';
const FOLLOW_MS = 1000;
const FILE_BYTES_MAX = 64 << 20; /* of roles/master/upgrade/api.c */
const ENOUGH = 3; /* masters, to survive the loss of one */
const KINDS = [
	['server', 'Run services, serve visitors and keep the cluster alive'],
	['agent', 'Only run services'],
];

export function listServers() {
	/** @type {Map<string, Server>} */
	const all = new Map();
	for (const n of rows.nodes.values()) {
		const known = all.get(n.ip);
		if (known?.agent && n.state === 'unreachable') continue; // an earlier life of that machine
		all.set(n.ip, { ...known, id: n.ip, [n.cpus ? 'agent' : 'master']: n });
	}
	return [...all.values()].sort((a, b) => byText(a.id, b.id));
}

/** @param {Server} server */
export const nameOf = ({ agent, master }) => nodeName(agent ?? master);
/** @param {Server} server */
export const addressOf = ({ id, agent }) => agent?.publicIp || id;
/** @param {Server[]} all */
const loginTo = (all) =>
	`root@${addressOf(all.find((s) => s.id === cluster.leader) ?? { id: cluster.leader })}`;

/** @param {{ close: () => void }} props */
export function AddServer({ close }) {
	useLive('nodes');
	const all = listServers();
	const [before] = useState(all.map((s) => s.id));
	const [{ kind }, bind] = useFields({
		kind: all.filter((s) => s.master).length < ENOUGH ? 'server' : 'agent',
	});
	const refusal = useLoad(() => get(UPGRADE)).value?.refusal;
	const [{ command, note }, setInvitation] = useState({ command: '', note: '' });
	const invite = async () => setInvitation(await call('POST', `/dcos/v1/invitations/${kind}`));
	const choice = html`<${Choice} label="The new server is to" ...${bind('kind')} options=${KINDS} hint="To survive the loss of any server, three must keep the cluster alive." />`;
	if (!command && !refusal)
		return html`<${Ask} title="Add a server" yes="Get the command" fields stays close=${close} run=${invite}>${choice}<//>`;

	const joined = all.filter((s) => !before.includes(s.id)).map(nameOf);
	const [firewall, opener] = note.split('\n');
	const steps = command
		? html`<p>Paste this line on the new server, as root. It admits ${kind === 'server' ? 'one server' : 'any server'} within the next hour, so keep it secret.</p>
			<${Snippet} text=${command} />
			${note && html`<p class="quiet">${firewall} <code>${opener?.trim()}</code></p>`}`
		: html`${choice}<p><${Words} text=${refusal} /></p>
			<${Snippet} text="ssh -t ${loginTo(all)} dcos-node install token ${kind}" />
			<p>Paste the commands that it prints on the new server, as root.</p>`;
	return html`<${Tell} title="Add a server" close=${close}>${steps}
		${kind === 'server' && html`<p>Then add the server's public address to your domains in DNS.</p>`}
		<p role="status"><${State} of=${joined.length > 0 ? ['good', `Joined: ${joined.join(', ')}`] : ['busy', 'Waiting for the new server']} /></p><//>`;
}

function Versions() {
	const versions = listServers().flatMap((s) => s.agent?.version ?? []);
	/** @param {string} version */
	const line = (version) =>
		html`<li>${count(versions.filter((v) => v === version).length, 'server runs', 'servers run')} ${version}</li>`;
	return html`<ul class="plan">${[...new Set(versions)].sort(byText).map(line)}</ul>`;
}

/** @type {(plan: Plan, index: number) => string[]} */
function stateAt({ state, finished }, index) {
	if (index < finished) return ['good', 'upgraded'];
	if (index > finished) return ['idle', 'not upgraded yet'];
	return state === 'stopped' ? ['bad', 'failed'] : ['busy', 'switching'];
}

/** @param {{ plan: Plan, again: () => void }} props */
function Progress({ plan, again }) {
	const { state, id, nodes, finished, message, refusal } = plan;
	const [error, setError] = useState(null);
	const known = new Map(listServers().map((s) => [s.id, nameOf(s)]));
	const names = nodes.map((ip) => known.get(ip) ?? ip);
	const cancel = () => call('DELETE', UPGRADE).then(again, setError);
	return html`<div role="status">
			<ul class="plan">${names.map((name, i) => html`<li class="between">${name} <${State} of=${stateAt(plan, i)} /></li>`)}</ul>
			${state === 'stopped' && html`<p class="problem"><${Words} text="The upgrade stopped at ${names[finished]}: ${message}. Fix that, and upgrade again." /></p>`}
			${state === 'running' && message && html`<p class="quiet">Waiting for ${names[finished]}: ${message}.</p>`}
			${state === 'done' && html`<p>${count(nodes.length, 'server is', 'servers are')} upgraded.</p>`}</div>
		${error && html`<${Problem} error=${error} />`}
		${state === 'done' && html`<p><${Act} run=${() => location.reload()}>Load the new page<//></p>`}
		${state !== 'done' && id && !refusal && html`<p><${Act} run=${cancel}>Upgrade no more<//></p>`}`;
}

/** Returns the id of the plan. @param {File} file */
async function begin(file) {
	if (file.size > FILE_BYTES_MAX)
		throw new Error('The file is too large to be a dcos-node executable.');
	try {
		return (await call('POST', UPGRADE, file, { 'Content-Type': 'application/octet-stream' })).id;
	} catch (error) {
		if (error instanceof Error) error.message = capital(error.message);
		throw error;
	}
}

/** @param {{ close: () => void }} props */
export function Upgrade({ close }) {
	useLive('nodes', 'state');
	const [login] = useState(loginTo(listServers()));
	const [file, setFile] = useState(null);
	const [followed, follow] = useState('');
	/* The masters restart during an upgrade, so a failed poll only leaves the last answer in place. */
	const state = usePoll(async () => ({ ...(await get(UPGRADE)), followed }), FOLLOW_MS, [followed]);
	const plan = state.value;
	const frame = { title: 'Upgrade the cluster', close };
	if (!plan) return html`<${Tell} ...${frame}><${Loaded} from=${state} /><//>`;
	if (plan.state === 'running' && plan.id && plan.id !== followed) follow(plan.id);

	const progress = html`<${Progress} plan=${plan} again=${state.again} />`;
	if (plan.state === 'running' || (plan.state === 'done' && plan.id === followed))
		return html`<${Tell} ...${frame}>
			${plan.state === 'running' && html`<p>The upgrade goes on if you close this page.${state.error && ' The cluster does not answer at the moment.'}</p>`}${progress}
			${plan.state === 'done' && html`<p class="quiet">To go back, run <code>dcos-node upgrade --all --revert</code> as root on a server.</p>`}<//>`;
	if (plan.followed !== followed)
		return html`<${Tell} ...${frame}><p role="status">The upgrade has begun.</p><//>`;

	const before = html`<p>The servers switch one at a time, and your containers keep running.
		${' '}First make a backup, and read <code>./dcos-node help upgrade-notes</code> of the new version.</p>
		${plan.state === 'stopped' ? progress : html`<${Versions} />`}`;
	if (plan.refusal)
		return html`<${Tell} ...${frame}>${before}<p><${Words} text=${plan.refusal} /></p>
			<${Snippet} text=${`scp dcos-node ${login}: &&\nssh ${login} dcos-node upgrade ./dcos-node --all`} /><//>`;
	/** @param {{ target: HTMLInputElement }} event */
	const chosen = ({ target }) => setFile(target.files?.[0]);
	return html`<${Ask} ...${frame} yes="Upgrade" fields stays run=${() => begin(file).then(follow)}>${before}
		<div class="field"><label for="executable">The new dcos-node</label>
			<input id="executable" type="file" required autofocus onChange=${chosen} />
			<small>It runs as root on every server, so take it only from a source that you trust.</small></div><//>`;
}
