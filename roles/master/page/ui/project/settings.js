/* SPDX-License-Identifier: Apache-2.0 */
/* Where a project's code comes from, who may reach the project, and its end. */
import { html, count } from '../lib.js';
import { call, marathon } from '../api.js';
import { go } from '../router.js';
import { Section, Act, Ask, keep, openDialog, toast } from '../parts.js';
import { mayNot } from '../access.js';
import { Check, useFields } from '../form.js';
import { addColleague } from '../views/colleague.js';
import { groupOf, rows } from '../live.js';
import { isOriginal, listVolumes, operate } from '../volumes.js';
import { Repository } from './git.js';
import { Tokens } from './tokens.js';
import { COMPOSE, addressOf, mayNotChange, servicesOf } from './model.js';

const LOOK_MS = 500;

/** Moves a clone's volumes to the trash, once its services have left them. @param {string} id */
async function removeVolumes(id) {
	const list = async () =>
		(await listVolumes()).filter((v) => isOriginal(v) && groupOf(v.name) === id);
	const isUsed = (/** @type {{ users?: string[] }} */ v) =>
		v.users?.some((user) => rows.apps.get(user)?.project && groupOf(user) === id);
	while ((await list()).some(isUsed) || servicesOf(id).length > 0)
		await new Promise((wake) => setTimeout(wake, LOOK_MS));
	for (const v of await list())
		if (v.state === 'READY' && !v.users?.length) await operate({ type: 'REMOVE', volume: v.id });
		else
			keep(
				`The volume ${v.name} is in use or cannot be reached, so it is kept. Remove it under Volumes.`,
			);
}

/** As `dcos compose down`, with or without --purge, and for a clone with -v. @param {import('./model.js').DialogProps} props */
export function Down({ project: { id, name, services, releases, git, cloneOf }, close }) {
	const [{ purge, withData }, bind] = useFields({ purge: false, withData: Boolean(cloneOf) });
	const staying = services.filter((s) => !s.project);
	const query = new URLSearchParams({
		partialUpdate: 'true',
		prune: 'true',
		force: 'true',
		managedBy: 'compose:' + id,
	});
	/** @type {(force: boolean, wanted: () => boolean) => Promise<void>} */
	async function run(_force, wanted) {
		// A release that waits would bring the services back.
		if (releases.length > 0) await call('DELETE', `${COMPOSE}/releases${id}`);
		await marathon('PUT', `groups?${query}`, { apps: [] });
		if (withData) await removeVolumes(id);
		if (purge) await call('DELETE', `${COMPOSE}/projects${id}`);
		toast(`${name} is being taken down`);
		if (wanted()) go('projects');
	}
	return html`<${Ask} title="Take ${name} down?" yes="Take down" danger close=${close} run=${run}
			text="This removes ${count(services.length - staying.length, 'service')}. The volumes ${withData ? 'stay in the trash for 7 days' : 'are kept'}.">
		${cloneOf && html`<${Check} label="Also remove the copy's data" ...${bind('withData')} />`}
		${staying.length > 0 && html`<p class="hint">These are not in the Compose file, and keep running: ${staying.map((s) => s.id.slice(id.length + 1)).join(', ')}.</p>`}
		${purge && html`<p class="hint">Its deploy tokens end too.</p>`}
		<${Check} label="Also delete its releases, variables, previews and settings for good" ...${bind('purge')} />
		${git?.repository && !purge && html`<p class="hint">The next commit in the repository starts the project again.</p>`}<//>`;
}

/** @param {{ project: import('./model.js').Project }} props */
function Maintenance({ project }) {
	const maintenance = !project.maintenance;
	const verb = maintenance ? 'Begin maintenance' : 'End maintenance';
	const question = {
		title: `${verb} of ${project.name}?`,
		text: maintenance
			? 'Visitors get the status 503. Published ports and sites with TLS passthrough stay open.'
			: 'Visitors reach the sites again.',
		yes: verb,
		run: () => call('POST', `${COMPOSE}/settings`, { ...addressOf(project), maintenance }),
	};
	return html`<${Section} title="Maintenance" note="Turns visitors away while the services keep working."
		actions=${html`<${Act} why=${mayNotChange(project)} run=${() => openDialog(Ask, question)}>${verb}…<//>`} />`;
}

/** @param {{ project: import('./model.js').Project }} props */
function Strict({ project }) {
	const strict = !project.strict;
	const verb = strict ? 'Turn on' : 'Turn off';
	const question = {
		title: `${verb} strict releases of ${project.name}?`,
		yes: verb,
		run: () => call('POST', `${COMPOSE}/settings`, { ...addressOf(project), strict }),
	};
	return html`<${Section} title="Strict releases" note="Refuses pushes that undo a colleague's work, and versions whose front page answers only with errors."
		actions=${html`<${Act} why=${mayNotChange(project)} run=${() => openDialog(Ask, question)}>${verb}…<//>`} />`;
}

/** @param {{ project: import('./model.js').Project }} props */
function Probe({ project }) {
	const probe = !project.probe;
	const verb = probe ? 'Start probing' : 'Stop probing';
	const question = {
		title: `${verb} the sites of ${project.name}?`,
		yes: verb,
		run: () => call('POST', `${COMPOSE}/settings`, { ...addressOf(project), probe }),
	};
	return html`<${Section} title="Probe" note="Asks each site every minute, so that a failure is noticed before a visitor comes."
		actions=${html`<${Act} why=${mayNotChange(project)} run=${() => openDialog(Ask, question)}>${verb}…<//>`} />`;
}

/** @param {import('./model.js').TabProps} props */
export default function Settings({ project }) {
	const colleague = addColleague(project.id);
	return html`<${Repository} project=${project} /><${Tokens} project=${project} />
		<${Section} title="Colleagues" note="Let somebody see this project, or deploy it too."
			actions=${html`<${Act} ...${colleague}>${colleague.name}<//>`} />
		<${Strict} project=${project} /><${Probe} project=${project} /><${Maintenance} project=${project} />
		<${Section} title="Take down" note="Stops and removes the services. The data is kept."
			actions=${html`<${Act} danger why=${mayNot('delete', 'service', project.id)} run=${() => openDialog(Down, { project })}>Take down…<//>`} />`;
}
