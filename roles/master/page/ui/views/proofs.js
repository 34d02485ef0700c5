/* SPDX-License-Identifier: Apache-2.0 */
/* Proofs of backups: their verdicts, the weekly switch, and the start of one. */
import { html, byText, when } from '../lib.js';
import { call, get } from '../api.js';
import { groupOf, rows } from '../live.js';
import { Act, Ask, Section, State, Words, openDialog, refresh, toast, usePoll } from '../parts.js';
import { Choice, useFields } from '../form.js';
import { projectInView } from '../names.js';
import { begin, isRunning } from '../operations.js';

/** @typedef {{ key: string, text: string }} Key */
/** @typedef {{ project: string, verdict: string, reason?: string, backup: string, time: string }} Verdict */

const POLL_MS = 3000;
const WEEKLY = 'dcos/proofs/weekly';
const FLAWS = 'dcos/proofs/flaws';
const PROJECTS = 'dcos/proofs/projects';
/** @type {Record<string, string>} */
const COLOURS = { passed: 'good', failed: 'bad' };

/** @type {(prefix: string) => Promise<Key[]>} */
const keysBelow = async (prefix) =>
	(await get(`/kv/v1/keys/?prefix=${prefix}/&recurse=true&values=true`)).items ?? [];

/** @type {(keys: Key[]) => Verdict[]} */
const verdictsIn = (keys) =>
	keys
		.filter(({ key }) => key.startsWith(`${PROJECTS}/`))
		.map(({ key, text }) => ({ ...JSON.parse(text), project: key.slice(PROJECTS.length) }));

/** Without a project, the backup's files are damaged. @typedef {{ backup: string, project: string }} Flaw */

/** @returns {Promise<Flaw[]>} */
export const loadFlaws = async () =>
	(await keysBelow(FLAWS)).map(({ key }) => {
		const [, backup, project] = /^\/([^/]*)(.*)/.exec(key.slice(FLAWS.length)) ?? [];
		return { backup, project };
	});

/** The mark of a backup that has failed a verification or a proof. @type {(backup: { id: string }, flaws?: Flaw[]) => string | undefined} */
export function flawOf({ id }, flaws = []) {
	const projects = flaws.filter((f) => f.backup === id).map((f) => f.project.slice(1));
	if (projects.includes('')) return 'damaged';
	return projects[0] && `failed the proof of ${projects.join(', ')}`;
}

/** @param {{ close: () => void }} props */
export function Prove({ close }) {
	const projects = [
		...new Set([...rows.apps.values()].filter((a) => a.project).map((a) => groupOf(a.id))),
	].sort(byText);
	const [{ project }, bind] = useFields({ project: projectInView() || projects[0] });
	async function run() {
		await begin({ type: 'PROOF', proof: { project } });
		toast(`The proof of ${project.slice(1)} has begun. Its verdict appears under Backups.`);
	}
	return html`<${Ask} title="Prove the newest backup" yes="Prove" fields close=${close} run=${run} unready=${!project}
			text="A sealed copy of the project starts on the backup, and is checked. Production is not touched.">
		<${Choice} label="Project" ...${bind('project')} options=${projects.map((id) => [id, id.slice(1)])} /><//>`;
}

/** @param {Verdict} one */
const verdictLine = ({
	project,
	verdict,
	reason,
	time,
}) => html`<li><b>${project.slice(1)}</b>${' '}
	<${State} of=${[COLOURS[verdict] ?? 'wait', verdict]} /> <span class="quiet">${when(Date.parse(time))}</span>
	${reason && html`<div><${Words} text=${reason} project=${project} /></div>`}</li>`;

export function Proofs() {
	/** @type {{ value?: Key[] }} */
	const { value: keys } = usePoll(() => keysBelow('dcos/proofs'), POLL_MS);
	const runs = usePoll(() => isRunning('PROOF'), POLL_MS).value;
	if (!keys) return null;
	const isOn = keys.some(({ key }) => key === WEEKLY);
	const verdicts = verdictsIn(keys);
	const text = String(Math.floor(Date.now() / 1000));
	const op = isOn ? { key: WEEKLY, kind: 'DELETE' } : { key: WEEKLY, text };
	const turn = () => call('POST', '/kv/v1/call', { change: { ops: [op] } }).then(() => refresh());
	return html`<${Section} title="Proofs"><div class="card pad"><p class="between">
		<span class="quiet">${isOn ? 'Each week, a sealed copy of each project starts on the newest backup.' : 'Weekly proofs are off.'}</span>
		<span class="actions">${runs ? html`<${State} of=${['busy', 'a proof is running']} />` : html`<${Act} run=${() => openDialog(Prove)}>Prove now…<//>`}
			<${Act} run=${turn}>${isOn ? 'Turn off' : 'Prove weekly'}<//></span></p>
		${verdicts.length > 0 && html`<ul class="plan">${verdicts.map(verdictLine)}</ul>`}</div><//>`;
}
