/* SPDX-License-Identifier: Apache-2.0 */
/* New images, the weekly window that takes them, the reports of trials, and restore points. */
import { html, when, count } from '../lib.js';
import { call, get } from '../api.js';
import {
	Section,
	Act,
	Ask,
	Loaded,
	State,
	Words,
	openDialog,
	refresh,
	toast,
	usePoll,
} from '../parts.js';
import { Choice, Field, useFields } from '../form.js';
import { Table } from '../table.js';
import { Rollback, review } from './deploy.js';
import { COMPOSE, addressOf, imageName, savedNames } from './model.js';

/** @typedef {import('./model.js').Project} Project */
/** @typedef {{ Service: string, Image: string, Tag: string, Available?: string, Update?: string, SameMajor?: string, Highest?: string }} Image */
/** @typedef {{ time: number, verdict?: string, reason?: string, log?: string }} Run */
/** @typedef {{ images: Image[], busy: boolean, checked?: number, error?: string, cron?: string, waitSeconds?: number, window?: number, run?: Run, trial?: Run }} Known */
/** @typedef {{ project: Project, known: Known }} Props */

const POLL_MS = 1500;
const DAY_SECONDS = 86400;
const TOKEN_PREFIX = 'auto-update-';
/** @type {Record<string, string>} */
const COLOURS = {
	passed: 'good',
	deployed: 'good',
	current: 'good',
	failed: 'bad',
	unknown: 'bad',
	moved: 'wait',
	'not judged': 'wait',
	running: 'busy',
};

const stateOf = (word = 'running', more = '') =>
	html`<${State} of=${[COLOURS[word] ?? 'idle', word + more]} />`;
const timeOf = (seconds = 0) => when(new Date(seconds * 1000).toISOString());
const ageOf = (seconds = 0) => count(Math.ceil(seconds / DAY_SECONDS), 'day');
/** @param {Error} error */
const complain = (error) => toast(error.message, 'bad');

/** @type {(project: Project, action: string, more?: object) => Promise<unknown>} */
const act = (project, action, more) =>
	call('POST', `${COMPOSE}/updates`, { ...addressOf(project), action, ...more }).then(refresh);

/** As `dcos compose auto-update on`, or without settings `off`. @type {(project: Project, settings?: object) => Promise<void>} */
async function setWindow(project, settings) {
	const path = `${COMPOSE}/tokens${project.id}`;
	const revoke = (name = '') => call('DELETE', `${path}?name=${name}`);
	/** @type {{ tokens: { name: string, allow: string[] }[] }} */
	const { tokens } = await get(path);
	const earlier = tokens.filter((t) => t.name.startsWith(TOKEN_PREFIX));
	if (settings) {
		const name = TOKEN_PREFIX + Date.now().toString(16);
		const allow = earlier.at(-1)?.allow ?? [`${project.id}-trial`];
		const { token } = await call('POST', path, { name, expiresSeconds: 0, allow });
		await act(project, 'on', { ...settings, token }).catch((error) =>
			revoke(name).then(() => Promise.reject(error)),
		);
	} else await act(project, 'off');
	await Promise.all(earlier.map((t) => revoke(t.name)));
}

/** @param {Props & { close: () => void }} props */
function WindowForm({ project, known, close }) {
	const first = { cron: known.cron ?? '0 3 * * 2', wait: known.waitSeconds ?? 3 * DAY_SECONDS };
	const [{ cron, wait }, bind] = useFields(first);
	const waits = new Set([...[0, 1, 3, 7, 14].map((days) => days * DAY_SECONDS), first.wait]);
	return html`<${Ask} title="Update ${project.name} automatically?" yes="Save" fields close=${close} run=${() => setWindow(project, { cron, waitSeconds: Number(wait) })}
			text="The cluster tries each moved tag on a copy of the data. After a pass, it saves the data and deploys. An alert tells the outcome.">
		<div class="pair"><${Field} label="Window" required hint="As in cron: 0 3 * * 2 is Tuesday at 03:00 UTC." ...${bind('cron')} />
			<${Choice} label="A new image waits" ...${bind('wait')} options=${[...waits].map((s) => [s, ageOf(s)])} /></div><//>`;
}

/** @param {{ title: string, run: Run, children?: unknown }} props */
const Report = ({ title, run, children }) => html`<div class="card pad" role="status">
	<div class="between"><b>${title} of ${timeOf(run.time)}</b><span>${stateOf(run.verdict)} ${children}</span></div>
	${run.reason && html`<p><${Words} text=${run.reason} /></p>`}
	${run.log && html`<details open=${run.verdict !== 'deployed'}><summary>Report</summary><div class="snippet"><pre>${run.log}</pre></div></details>`}</div>`;

/** @param {Props} props */
function Images({ project, known }) {
	const moved = known.images.filter((i) => i.Update && i.Update !== 'pinned');
	function take() {
		const images = Object.fromEntries(moved.map((i) => [i.Image, `${i.Image}@${i.Available}`]));
		const { number: basedOn, commit } = project.current ?? {};
		const services = moved.map((i) => i.Service);
		return review({
			...addressOf(project),
			edit: {},
			onlyImages: true,
			basedOn,
			commit,
			images,
			services,
			noDeps: true,
		});
	}
	/** @type {import('./model.js').Column<Image>[]} */
	const columns = [
		{ name: 'Service', kind: 'first', cell: (i) => i.Service },
		{ name: 'Image', cell: (i) => html`<code>${imageName(i.Image)}</code>` },
		{ name: 'Tag', cell: (i) => stateOf(i.Tag, i.Update && known.cron ? `, ${i.Update}` : '') },
		{
			name: 'Higher tags',
			cell: (i) => [...new Set([i.SameMajor, i.Highest])].filter(Boolean).join(', '),
		},
	];
	const actions = html`<${Act} why=${known.busy && 'A check or a trial is running.'} run=${() => act(project, 'check').catch(complain)}>Check now<//>
		${moved.length > 0 && html`<${Act} run=${() => take().catch(complain)}>Take the moved tags…<//>`}`;
	return html`<${Section} title="New images" note=${known.checked && `As of ${timeOf(known.checked)}. For a higher tag, edit the files.`} actions=${actions}>
		${known.error && html`<p class="problem" role="alert">The check has failed: ${known.error}</p>`}
		<${Table} label="Images" columns=${columns} rows=${known.images} id=${columns[0].cell} none="The registries have not been asked about these images." /><//>`;
}

/** @param {Props} props */
function Automatic({ project, known }) {
	const note = known.cron
		? `The next window opens ${timeOf(known.window)}, for images that have waited ${ageOf(known.waitSeconds)}.`
		: 'Off. The cluster can try and deploy moved tags in a weekly window.';
	const actions = html`${
		known.cron &&
		html`<${Act} run=${() => act(project, 'now').catch(complain)}>Open the window now<//>
			<${Act} run=${() => setWindow(project).catch(complain)}>Turn off<//>`
	}
		<${Act} run=${() => openDialog(WindowForm, { project, known })}>${known.cron ? 'Change…' : 'Turn on…'}<//>`;
	return html`<${Section} title="Automatic updates" note=${note} actions=${actions}>${known.run && html`<${Report} title="Update" run=${known.run} />`}<//>`;
}

/** @param {{ project: Project }} props */
function Points({ project }) {
	const saveData = !project.saveData;
	const toggle = () =>
		call('POST', `${COMPOSE}/settings`, { ...addressOf(project), saveData }).then(
			refresh,
			complain,
		);
	/** @type {import('./model.js').Column<import('./model.js').Release>[]} */
	const columns = [
		{ name: 'Before', kind: 'first', cell: (r) => `Release ${r.number}` },
		{ name: 'Saved', cell: (r) => when(r.point?.time) },
		{
			name: 'Volumes',
			kind: 'rare',
			cell: (r) => savedNames(r),
		},
		{
			name: 'Actions',
			hidden: true,
			width: '9rem',
			cell: (r) => html`<span class="remedies"><${Act} label="Return to before release ${r.number}"
			run=${() => openDialog(Rollback, { project, number: r.point?.of, before: r.number })}>Return…<//></span>`,
		},
	];
	const note = `${project.saveData ? 'All' : 'Only protected'} volumes are saved before each update. Copies last 7 days, and two are kept.`;
	return html`<${Section} title="Restore points" note=${note} actions=${html`<${Act} run=${toggle}>Save ${saveData ? 'all' : 'only protected'} volumes<//>`}>
		<${Table} label="Restore points" columns=${columns} rows=${project.releases.filter((r) => r.point?.of).reverse()} id=${columns[0].cell} none="No release has saved one." /><//>`;
}

/** @param {import('./model.js').TabProps} props */
export default function Updates({ project }) {
	const state = usePoll(() => get(`${COMPOSE}/updates${project.id}`), POLL_MS);
	/** @param {Known} known */
	const content = (known) => html`
		${known.trial && html`<${Report} title="Trial" run=${known.trial}>${!known.trial.verdict && html`<${Act} run=${() => act(project, 'stop').catch(complain)}>Stop<//>`}<//>`}
		<${Images} project=${project} known=${known} /><${Automatic} project=${project} known=${known} /><${Points} project=${project} />`;
	return html`<${Loaded} from=${state}>${content}<//>`;
}
