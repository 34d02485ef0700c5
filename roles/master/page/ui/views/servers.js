/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The machines, each once whatever its roles. Only root on a server can admit a machine or replace
 * the executable (roles/master/upgrade/upgrade.h), so those dialogs give the command and watch its effect.
 */
import { html, useState, byText, count, memory } from '../lib.js';
import { link } from '../router.js';
import { useLive, rows, cluster, nodeName, nodeState } from '../live.js';
import { Page, Act, Tell, Menu, Snippet, State, Words, openDialog } from '../parts.js';
import { agentId } from '../actions.js';
import { Choice, useFields } from '../form.js';
import { Table } from '../table.js';
import { ClusterGraphs } from '../graph.js';
import { Problems, useProblems } from '../problems.js';
import { Use, nodeActions } from './nodes.js';
import { Reboots, reboot } from './reboot.js';

/** @typedef {{ id: string, agent?: any, master?: any }} Server its address, and its rows of live.js */

const ENOUGH = 3; /* masters, to survive the loss of one */
const KINDS = [
	['server', 'Run services, serve visitors and keep the cluster alive'],
	['agent', 'Only run services'],
];

function listServers() {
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
const nameOf = ({ agent, master }) => nodeName(agent ?? master);
/** @param {Server} server */
const addressOf = ({ id, agent }) => agent?.publicIp || id;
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
	const joined = all.filter((s) => !before.includes(s.id)).map(nameOf);
	return html`<${Tell} title="Add a server" close=${close}>
		<${Choice} label="The new machine is to" ...${bind('kind')} options=${KINDS} hint="To survive the loss of any machine, three must keep the cluster alive." />
		<ol class="howto">
			<li>Get an invitation. Only root on a server can make one.
				<${Snippet} text="ssh -t ${loginTo(all)} dcos-node install token ${kind}" /></li>
			<li>Paste the commands that it prints on the new machine, as root.</li>
			${kind === 'server' && html`<li>Add the machine's public address to your domains in DNS.</li>`}</ol>
		<p role="status"><${State} of=${joined.length > 0 ? ['good', `Joined: ${joined.join(', ')}`] : ['busy', 'Waiting for the new machine']} /></p><//>`;
}

/** @param {{ close: () => void }} props */
export function Upgrade({ close }) {
	useLive('nodes', 'state');
	const all = listServers();
	const [login] = useState(loginTo(all));
	const versions = all.flatMap((s) => s.agent?.version ?? []);
	const stopped = useProblems()?.find((p) => p.code === 'upgrade-stopped');
	/** @param {string} version */
	const line = (version) =>
		html`<li>${count(versions.filter((v) => v === version).length, 'server runs', 'servers run')} ${version}</li>`;
	return html`<${Tell} title="Upgrade the cluster" close=${close}>
		<p>The servers switch one at a time, and your containers keep running. Only root on a server can begin that.</p>
		<ol class="howto">
			<li>Make a backup, and read <code>./dcos-node help upgrade-notes</code> of the new version.</li>
			<li>In the folder with the new <code>dcos-node</code>, run:
				<${Snippet} text=${`scp dcos-node ${login}: &&\nssh ${login} dcos-node upgrade ./dcos-node --all`} /></li></ol>
		<div role="status"><ul class="plan">${[...new Set(versions)].sort(byText).map(line)}</ul></div>
		${stopped && html`<p class="problem">${stopped.object}: <${Words} text=${stopped.cause} /></p>`}
		<p class="quiet"><code>dcos-node upgrade --all --revert</code> returns to the previous version.</p><//>`;
}

/** @param {Server} server */
const workOf = ({ agent, master }) =>
	[agent && 'services', master && (master.state === 'leading' ? 'control (leads)' : 'control')]
		.filter(Boolean)
		.join(', ');

/** @type {import('../project/model.js').Column<Server>[]} */
const COLUMNS = [
	{
		name: 'Server',
		kind: 'first',
		cell: (s) =>
			html`<a href=${s.agent ? link('nodes', agentId(s.agent)) : '#/masters'}>${nameOf(s)}</a>`,
	},
	{
		name: 'Status',
		cell: (s) =>
			html`<${State} of=${s.agent ? nodeState(s.agent) : [nodeState(s.master)[0], 'active']} />`,
	},
	{ name: 'Address', kind: 'mono', cell: addressOf },
	{ name: 'Runs', kind: 'rare', width: '20%', cell: workOf },
	{
		name: 'Memory reserved',
		kind: 'num rare',
		width: '18%',
		cell: (s) => s.agent && html`<${Use} pair=${s.agent.mem} text=${memory} what="memory" />`,
	},
	{ name: 'Version', kind: 'rare', width: '9%', cell: (s) => s.agent?.version?.split(' ')[0] },
	{
		name: 'Actions',
		kind: 'tool',
		hidden: true,
		cell: (s) =>
			html`<${Menu} label="Actions for ${nameOf(s)}" items=${() => (s.agent ? nodeActions(s.agent) : [reboot(s.id)])} />`,
	},
];

export default function Servers() {
	useLive('nodes', 'state');
	const all = listServers();
	const problems = useProblems()?.filter((p) => p.kind === 'node' || p.kind === 'master');
	const actions = html`<${Act} ...${reboot()}>Reboot all…<//><${Act} run=${() => openDialog(Upgrade)}>Upgrade…<//>
		<${Act} primary run=${() => openDialog(AddServer)}>Add a server…<//>`;
	if (!cluster.loaded) return html`<${Page} title="Servers"><p class="quiet">Loading…</p><//>`;
	return html`<${Page} title="Servers" actions=${actions}>
		<${Reboots} /><${Problems} list=${problems ?? []} />
		<${Table} label="Servers" columns=${COLUMNS} rows=${all} none="You may not see the servers." />
		<${ClusterGraphs} nodes=${all.flatMap((s) => s.agent ?? [])} /><//>`;
}
