/* SPDX-License-Identifier: Apache-2.0 */
/* A new project: from a repository, from a Compose file, or from the catalogue. */
import { html } from '../lib.js';
import { call, readEnv } from '../api.js';
import { go } from '../router.js';
import { ownGroup } from '../access.js';
import { Page, Section, Problem, Waiting, useChange, useLoad } from '../parts.js';
import { Field, FileField, useFields } from '../form.js';
import { HttpsOff } from './domains.js';
import { RepositoryFields, saveGit, settingsOf } from './git.js';
import { COMPOSE, GIT, NAME_RULE, addressOf, getIfAny, refuseTaken, wordsOf } from './model.js';
import { Starts } from './starts.js';
import { Upload } from './upload.js';

const nameIn = (url = '') =>
	(/([^/]+?)(\.git)?\/*$/.exec(url.trim())?.[1] ?? '').toLowerCase().replace(/[^a-z0-9]+/g, '-');

function FromRepository() {
	const [typed, bind] = useFields({});
	const name = typed.name ?? nameIn(typed.url);
	const id = `${ownGroup()}/${name}`;
	async function create() {
		const variables = await readEnv(typed.env);
		await refuseTaken(id);
		const settings = { ...settingsOf(typed), domains: wordsOf(typed.domains) };
		// The variables must precede the first commit, but a refused form is to leave no project.
		await call('PUT', `${GIT}/projects${id}?dryRun=true`, settings);
		if (Object.keys(variables).length > 0)
			await call('POST', `${COMPOSE}/releases`, {
				...addressOf({ id, name }),
				variables,
			});
		await saveGit(id, settings);
	}
	const change = useChange(create, () => go('projects', id.slice(1)), {});
	return html`<form onSubmit=${change.submit}>
		<div inert=${change.busy}><${RepositoryFields} bind=${bind}>
			<div class="pair"><${Field} label="Project name" ...${bind('name')} value=${name} ...${NAME_RULE} />
				<${Field} label="Domains" ...${bind('domains')} hint="Optional, such as web=shop.example.com" /></div>
			<${FileField} label="Variables" height="4rem" ...${bind('env')} hint="Optional: paste your .env. The cluster stores it encrypted." />
		<//></div>
		${change.error && html`<${Problem} error=${change.error} />`}<${Waiting} change=${change} />
		<div class="buttons"><button class="primary" disabled=${change.busy}>Deploy</button></div></form>`;
}

/** @type {Record<string, [string, Function]>} */
const FORMS = {
	repository: ['Deploy a Git repository', FromRepository],
	file: ['Deploy a Compose file', Upload],
};

/** @param {{ parts: string[] }} props */
export default function NewProject({ parts: [, from] }) {
	const https = useLoad(() => getIfAny('/dcos/v1/domains')).value;
	const path = [['Projects', '#/projects']];
	if (!Object.hasOwn(FORMS, from))
		return html`<${Page} title="New project" path=${path}><${Section} title="Start from"><${Starts} /><//><//>`;
	const [title, Form] = FORMS[from];
	return html`<${Page} title=${title} path=${[...path, ['New project', '#/new']]}><div class="card pad edit">
		${https?.enabled === false && html`<${HttpsOff} />`}<${Form} /></div><//>`;
}
