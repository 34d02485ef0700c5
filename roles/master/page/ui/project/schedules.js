/* SPDX-License-Identifier: Apache-2.0 */
/* The services of a project that run at given times. */
import { html, when } from '../lib.js';
import { go, link } from '../router.js';
import {
	Section,
	Act,
	Ask,
	Menu,
	State,
	Problem,
	Snippet,
	Tell,
	openDialog,
	useLoad,
	usePoll,
} from '../parts.js';
import { mayNotSeeJobs } from '../access.js';
import { Check, Choice, Field, useFields } from '../form.js';
import { Table } from '../table.js';
import { jobIdOf, jobState, listJobs, nextRun, runNow } from '../views/jobs.js';
import { contentOf, review } from './deploy.js';
import { OWN_COPY, Source, isFromGit } from './source.js';
import { loadProduction } from './production.js';
import { NAME_RULE, addressOf, mayNotChange } from './model.js';

/** @typedef {import('./model.js').Service} Service */

const IN_COPY = 'A copy runs no schedules, so that it sends no nightly mails.';
const POLL_MS = 2000;
/* The key `services`, comments below it, and the indentation of the first service. */
const SERVICES = /^\uFEFF?services: *(?:#.*)?(\r?\n)(?=(?: *(?:#.*)?\r?\n)*( +)[^ #\r\n])/m;

/** A service that is like another one, but serves nothing. @type {(typed: Record<string, string>, indent: string) => string[]} */
function linesOf({ name, like, command, cron, zone }, indent) {
	const quoted = (text = '') => JSON.stringify(text.trim().replaceAll('$', '$$$$'));
	const keys = [
		`extends: ${quoted(like)}`,
		'entrypoint: [sh, -c]',
		`command: [${quoted(command)}]`,
		...['ports', 'labels', 'healthcheck', 'container_name'].map((key) => `${key}: !reset null`),
		`x-dcos: !override {schedule: ${quoted(cron)}, timezone: ${quoted(zone)}}`,
	];
	return [`${name}:`, ...keys.map((key) => indent + key)].map((line) => indent + line);
}

/** @param {import('./model.js').DialogProps} props */
export function Add({ project, close }) {
	const { services, current } = project;
	const like = (services.find((s) => s.sites?.length) ?? services[0])?.service;
	const [typed, bind] = useFields({
		name: 'nightly',
		like,
		cron: '0 3 * * *',
		zone: Intl.DateTimeFormat().resolvedOptions().timeZone,
	});
	const { value, error } = useLoad(() => contentOf(project.id, current?.number));
	const path = value?.source?.composeFiles[0];
	const text = String(value?.source?.files[path]);
	const [found, newline, indent = '  '] = SERVICES.exec(text) ?? [];
	const lines = linesOf(typed, indent);
	const inGit = isFromGit(project);
	const isWhole = useLoad(() => inGit && loadProduction(project.id)).value?.whole;
	const deploys = !inGit || typed.now;
	const snippet = html`<${Snippet} text=${lines.join('\n') + '\n'} what="the service" />`;
	const toSave = {
		title: 'Save these lines',
		children: html`<p>Add the lines below <code>services:</code> in the tab Production.</p>${snippet}`,
	};
	const toCommit = {
		title: 'Commit these lines',
		children: html`<${Source} project=${project}>Add the lines below <code>services:</code> in its ${path ?? 'Compose file'}, and push.<//>${snippet}
			<p>${deploys ? 'A commit without these lines removes the schedule.' : 'The schedule appears here when that commit is deployed.'}</p>`,
	};
	const showLines = () => inGit && openDialog(Tell, isWhole ? toSave : toCommit);
	async function add() {
		if (!found)
			throw new Error(
				'The Compose file has no block "services:" to add to. Add the service in the tab Files.',
			);
		const edit = { [path]: text.replace(SERVICES, (head) => head + lines.join(newline) + newline) };
		// If the other service is built, this one needs no build of its own.
		const image = current?.services?.[typed.like]?.image;
		const images = image?.includes('@') ? { [`${project.name}-${typed.name}`]: image } : undefined;
		await review({ ...addressOf(project), edit, images, basedOn: current?.number }, showLines);
	}
	async function run() {
		if (services.some((s) => s.service === typed.name))
			throw new Error(`The service ${typed.name} exists. Choose another name.`);
		if (deploys) await add();
		else showLines();
	}
	const ending = inGit
		? html`<${Source} project=${project}>A schedule is part of the Compose file, so you get lines ${isWhole ? 'for the production file' : 'to commit there'}.<//>
			<${Check} label="Also deploy it now, until the next commit" ...${bind('now')} />`
		: html`<p class="quiet">This adds a service to the project's files. ${OWN_COPY}</p>${snippet}`;
	return html`<${Ask} title="Add a schedule" yes=${deploys ? 'Review…' : 'Show the lines'} fields close=${close} run=${run} unready=${!value}>
		<div class="pair"><${Field} label="Name" autofocus ...${bind('name')} ...${NAME_RULE} />
			<${Choice} label="Image and variables of" ...${bind('like')} options=${services.map((s) => [s.service])} /></div>
		<${Field} label="Command" class="mono" required ...${bind('command')} />
		<div class="pair"><${Field} label="When" class="mono" required ...${bind('cron')} hint="Minute, hour, day, month, weekday" />
			<${Field} label="Time zone" required ...${bind('zone')} /></div>
		${ending}${error && html`<${Problem} error=${error} />`}<//>`;
}

/** @param {import('./model.js').TabProps} props */
export default function Schedules({ project }) {
	const jobs = usePoll(listJobs, POLL_MS);
	const jobOf = (/** @type {Service} */ s) =>
		jobs.value?.find((/** @type {{ id: string }} */ j) => j.id === jobIdOf(s.id));
	/** @param {Service} s */
	const actionsOf = (s) => [
		runNow(s),
		{
			name: 'Logs',
			run: () => go('projects', project.id.slice(1), 'logs', { service: s.service }),
		},
		{
			name: 'Past runs',
			why: mayNotSeeJobs(),
			run: () => go('services', 'detail', s.id),
		},
		{
			name: 'Edit the files',
			why: mayNotChange(project),
			run: () => go('projects', project.id.slice(1), 'files'),
		},
	];
	/** @type {import('./model.js').Column<Service>[]} */
	const columns = [
		{
			name: 'Service',
			kind: 'first',
			cell: (s) => html`<a href=${link('services', 'detail', s.id)}>${s.service}</a>`,
		},
		{ name: 'Status', cell: (s) => jobOf(s) && html`<${State} of=${jobState(jobOf(s))} />` },
		{ name: 'When', cell: (s) => html`<code>${s.schedule}</code> ${s.timezone ?? 'UTC'}` },
		{
			name: 'Next run',
			kind: 'rare',
			cell: (s) => nextRun(jobOf(s) ?? {}) && when(nextRun(jobOf(s))),
		},
		{
			name: 'Actions',
			kind: 'tool',
			hidden: true,
			cell: (s) => html`<${Menu} label="Actions for ${s.service}" items=${() => actionsOf(s)} />`,
		},
	];
	return html`<${Section} title="Schedules" note="A run has the image and the variables of the current release."
			actions=${html`<${Act} why=${(project.cloneOf && IN_COPY) || mayNotChange(project)} run=${() => openDialog(Add, { project })}>Add a schedule…<//>`}>
		<${Table} label="Schedules" columns=${columns} rows=${project.services.filter((s) => s.schedule)}
			empty=${{ icon: 'jobs', title: 'No schedules yet' }} none=${project.cloneOf ? IN_COPY : 'Run a command each night, or at any other times.'} /><//>`;
}
