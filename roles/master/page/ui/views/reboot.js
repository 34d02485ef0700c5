/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos node reboot`: shows the plan, asks about downtime, and follows the masters' progress. */
import { html, useEffect } from '../lib.js';
import { call, get } from '../api.js';
import { go, route } from '../router.js';
import { placeName } from '../live.js';
import { Act, Ask, Words, open, toast, useLoad } from '../parts.js';
import { mayNotDo } from '../access.js';
import { shownName } from '../names.js';

/** @typedef {{ id: string, messageForCompose: string, downtime?: boolean, blocked?: boolean, movesPort?: boolean, leavesPath?: string }} Affected */
/** @typedef {{ ip: string, pausesMasters: boolean, staysDrained: boolean, apps: Affected[] }} Planned */
/** @typedef {{ code: string, object: string, cause: string }} Listed */

const PATH = '/dcos/v1/reboot';
const FOLLOW_MS = 3000;
const IMPAIRED = ['component-down', 'reboot-stopped'];
const notAdministrator = () => mayNotDo('administer the cluster');
/** @param {Error} error */
const complain = (error) => toast(error.message, 'bad');

/** @param {Affected} app */
function harmTo({ id, messageForCompose, downtime, blocked, movesPort, leavesPath }) {
	const name = shownName(id);
	if (leavesPath) return `${name} would start on another server without its files in ${leavesPath}`;
	if (downtime) return `${name} will be down: ${messageForCompose}`;
	return (blocked || movesPort) && `${name}: ${messageForCompose}`;
}

/** @param {Planned} node */
const harmsOn = ({ ip, apps, pausesMasters, staysDrained }) =>
	[
		...apps.map(harmTo),
		pausesMasters && 'without this server, nothing can be changed and no container is replaced',
		staysDrained && 'it stays drained until you reactivate it',
	].flatMap((harm) => (harm ? `${placeName(ip)}: ${harm}` : []));

/** @param {{ nodes: Planned[], problems: Listed[], close: () => void }} props */
function Plan({ nodes, problems, close }) {
	const harms = [
		...problems
			.filter((p) => IMPAIRED.includes(p.code))
			.map((p) => `${placeName(p.object)}: ${p.cause}`),
		...nodes.flatMap(harmsOn),
	];
	/** @param {keyof Affected} harm */
	const having = (harm) => nodes.flatMap((n) => n.apps.filter((a) => a[harm]).map((a) => a.id));
	/** @type {(force: boolean, wanted: () => boolean) => Promise<void>} */
	async function run(_force, wanted) {
		const accepted = { accept: having('downtime'), acceptFewer: having('blocked') };
		await call('POST', PATH, { nodes: nodes.map((n) => n.ip), noticeSeconds: 10, ...accepted });
		dispatchEvent(new Event('changed'));
		if (wanted()) go(route().parts[0] === 'nodes' ? 'nodes' : 'servers');
		else toast('The reboot has begun');
	}
	const warning = html`
		<div class="problem"><ul>${harms.map((harm) => html`<li><${Words} text=${harm} /></li>`)}</ul></div>
		<label class="check"><input type="checkbox" required />Reboot anyway</label>`;
	return html`
		<${Ask} title="Reboot ${nodes.length > 1 ? `${nodes.length} servers` : placeName(nodes[0].ip)}?" yes="Reboot" danger close=${close} run=${run}
			text="The cluster drains, reboots and reactivates one server at a time, and stops at the first problem. You can close this page.">
			${harms.length > 0 && warning}
		<//>`;
}

/** @param {{ all: true } | { nodes: string[] }} which */
async function preview(which) {
	const { nodes } = await call('POST', `${PATH}?dryRun=true`, which);
	const { problems } = await get('/dcos/v1/problems?words=compose');
	open((/** @type {() => void} */ close) => html`<${Plan} ...${{ nodes, problems, close }} />`);
}

/** The action for one node, or for all. @param {string} [ip] */
export const reboot = (ip) => ({
	name: 'Reboot…',
	why: notAdministrator(),
	run: () => preview(ip ? { nodes: [ip] } : { all: true }).catch(complain),
});

export function Reboots() {
	const { value, again } = useLoad(() => (notAdministrator() ? null : get(PATH)));
	const running = value?.state === 'running';
	useEffect(() => {
		const timer = running ? setInterval(again, FOLLOW_MS) : undefined;
		return () => clearInterval(timer);
	}, [running]);
	if (!value?.node) return null;
	const { node, nodes, finished, phase, message } = value;
	const text = `${running ? 'Reboots are' : 'Reboots stopped'} at server ${finished + 1} of ${nodes.length}, ${phase} ${placeName(node)}${message ? `: ${message}` : ''}`;
	const cancel = () => call('DELETE', PATH).then(again, complain);
	return html`<p class="between ${running ? 'hint' : 'problem'}" role="status">
		<span><${Words} text=${text} /></span><${Act} run=${cancel}>Reboot no more<//></p>`;
}
