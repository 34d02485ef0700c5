/* SPDX-License-Identifier: Apache-2.0 */
/* Deploy tokens: logins for CI and `git push` that reach one project. */
import { html, useState, when } from '../lib.js';
import { call, get } from '../api.js';
import {
	Section,
	Act,
	Ask,
	Tell,
	Loaded,
	Snippet,
	State,
	openDialog,
	refresh,
	useLoad,
} from '../parts.js';
import { Check, Choice, Field, useFields } from '../form.js';
import { Table } from '../table.js';
import { GIT_PUSH } from './git.js';
import { COMPOSE, NAME_RULE, addressOf } from './model.js';

/** @typedef {{ name: string, maker?: string, expires?: string, expired: boolean }} Token */

const DAY_SECONDS = 86400;
const LIVES = [
	[30, 'In 30 days'],
	[90, 'In 90 days'],
	[365, 'In a year'],
	[0, 'Never'],
];

/** How CI deploys, and the variable for the cluster's authority. A project that follows a repository takes no push. @param {import('./model.js').Project} project */
function commandFor({ id, name, git }) {
	const { protocol, host, origin } = location;
	const { group } = addressOf({ id, name });
	return git?.repository
		? [
				`DCOS_URL=${origin} dcos compose --group ${group} -p ${name} up --build --wait`,
				'DCOS_SSL_VERIFY',
			]
		: [
				`${GIT_PUSH} "${protocol}//ci:$DCOS_ACS_TOKEN@${host}/git${id}.git" HEAD:refs/heads/${git?.branch ?? 'main'}`,
				'GIT_SSL_CAINFO',
			];
}

/** @param {import('./model.js').DialogProps} props */
export function NewToken({ project, close }) {
	const [{ name, days, previews }, bind] = useFields({ name: 'ci', days: LIVES[0][0] });
	const [token, setToken] = useState('');
	async function run() {
		setToken(
			(
				await call('POST', `${COMPOSE}/tokens${project.id}`, {
					name,
					expiresSeconds: days * DAY_SECONDS,
					allow: previews ? [`${project.id}-previews`] : undefined,
				})
			).token,
		);
		refresh();
	}
	const [command, authority] = commandFor(project);
	if (token)
		return html`<${Tell} title="Copy the token now" close=${close}>
			<p>It is shown only once. Store it in your CI as the secret <code>DCOS_ACS_TOKEN</code>.</p>
			<${Snippet} text=${token} what="the token" /><p>A job then deploys with:</p>
			<${Snippet} text=${command} />
			<p class="quiet">Unless the cluster has a public certificate, set <code>${authority}</code> to <a href="/ca/dcos-ca.crt" download="dcos-ca.crt">its authority</a>.</p><//>`;
	return html`<${Ask} title="New deploy token" yes="Create" fields stays close=${close} run=${run}
			text="The token can deploy ${project.name}, and so read its variables and data. It reaches no other project.">
		<div class="pair"><${Field} label="Name" autofocus ...${bind('name')} ...${NAME_RULE} />
			<${Choice} label="Expires" ...${bind('days')} options=${LIVES} /></div>
		${!project.git?.repository && html`<${Check} label="It may also push previews" ...${bind('previews')} />`}<//>`;
}

/** @param {{ project: import('./model.js').Project }} props */
export function Tokens({ project }) {
	const path = `${COMPOSE}/tokens${project.id}`;
	const state = useLoad(() => get(path));
	/** @param {Token} token */
	const revoke = ({ name }) =>
		openDialog(Ask, {
			title: `Revoke the token ${name}?`,
			text: 'Whatever uses the token can no longer deploy.',
			yes: 'Revoke',
			danger: true,
			run: () => call('DELETE', `${path}?${new URLSearchParams({ name })}`).then(refresh),
		});
	/** @type {import('./model.js').Column<Token>[]} */
	const columns = [
		{ name: 'Name', kind: 'first', cell: (t) => t.name },
		{ name: 'Made by', kind: 'rare', cell: (t) => t.maker },
		{
			name: 'Expires',
			kind: 'num',
			cell: (t) =>
				t.expired
					? html`<${State} of=${['bad', 'expired']} />`
					: t.expires
						? when(t.expires)
						: 'never',
		},
		{
			name: 'Actions',
			hidden: true,
			width: '9rem',
			cell: (t) =>
				html`<span class="remedies"><${Act} label="Revoke ${t.name}" run=${() => revoke(t)}>Revoke<//></span>`,
		},
	];
	return html`<${Section} title="Deploy tokens" note="For CI${project.git?.repository ? '' : ' and git push'}. A token reaches only this project."
			actions=${html`<${Act} run=${() => openDialog(NewToken, { project })}>New token…<//>`}>
		<${Loaded} from=${state}>${() => html`<${Table} label="Deploy tokens" columns=${columns} rows=${state.value.tokens} id=${columns[0].cell} none="There are no tokens." />`}<//><//>`;
}
