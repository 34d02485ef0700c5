/* SPDX-License-Identifier: Apache-2.0 */
/* A user and the permissions for one project, in one dialog. */
import { html, useRef, useState, byText } from '../lib.js';
import { call } from '../api.js';
import { rows, groupOf } from '../live.js';
import { Ask, Tell, Snippet, openDialog, refresh } from '../parts.js';
import { loginIsOff, mayNotDo } from '../access.js';
import { Choice, Field, randomPassword, useFields } from '../form.js';

const ACS = '/acs/api/v1';
const DOORS = ['dcos:adminrouter:service:marathon', 'dcos:adminrouter:service:metronome'];
const SEEN = ['dcos:service:marathon:marathon:services:', 'dcos:service:metronome:metronome:jobs:'];

/** By action, the least first. Each resource gets the project's group. @type {Record<string, { name: string, hint: string, resources: string[] }>} */
const ROLES = {
	read: {
		name: 'Read only',
		hint: 'Sees the state, the releases and the logs, but neither variables nor data.',
		resources: [...SEEN, 'dcos:mesos:agent:sandbox:app_id:'],
	},
	full: {
		name: 'Deploy and change',
		hint: 'Also deploys, rolls back, opens shells, and reads variables and data.',
		resources: [...SEEN, 'dcos:secrets:default:', 'dcos:registry:'],
	},
};

/** Returns false if the thing exists already. @type {(path: string, body?: object) => Promise<boolean>} */
const create = (path, body) =>
	call('PUT', `${ACS}/${path}`, body).then(
		() => true,
		(/** @type {{ status: number }} */ error) =>
			error.status === 409 ? false : Promise.reject(error),
	);

/** @param {{ project?: string, close: () => void }} props */
export function Colleague({ project = '', close }) {
	const [{ uid, group, action, password }, bind] = useFields({
		uid: '',
		group: project,
		action: 'read',
		password: randomPassword(),
	});
	const [done, setDone] = useState(false);
	const made = useRef(new Set()); /* also by an attempt that has failed later */
	const groups = new Set(
		[project, ...[...rows.apps.keys()].map((id) => groupOf(id) || id)].filter(Boolean),
	);
	/** @type {(force: boolean, wanted: () => boolean) => Promise<void>} */
	async function run(_force, wanted) {
		const user = `users/${encodeURIComponent(uid)}`;
		if (await create(user, { description: '', password })) made.current.add(uid);
		for (const rid of [...DOORS, ...ROLES[action].resources.map((head) => head + group)]) {
			const acl = `acls/${encodeURIComponent(encodeURIComponent(rid))}`;
			await create(acl, { description: '' });
			if (!wanted()) throw new Error(`${uid} lacks some of the permissions. See Users.`);
			await create(`${acl}/${user}/${DOORS.includes(rid) ? 'full' : action}`);
		}
		setDone(true);
		refresh();
	}
	const login = html`<p>Pass this on. The password is shown only once; a click on the name in the menu changes it.</p>
		<${Snippet} what="the login" text=${`${location.origin}/\nName: ${uid}\nPassword: ${password}`} />`;
	if (done)
		return html`<${Tell} title="${uid} has access to ${group.slice(1)}" close=${close}>
			${made.current.has(uid) ? login : html`<p>This user existed, and keeps the password and all earlier permissions.</p>`}<//>`;
	return html`<${Ask} title="Add a colleague" yes="Add" fields stays close=${close} run=${run}>
		${loginIsOff() && html`<p class="hint">Login is off, so everybody may do everything. Turn it on under Users.</p>`}
		<${Field} label="Name" required autofocus autocomplete="off" pattern="\\w[\\w@.\\-]*" title="ASCII letters, digits and - _ @ ." ...${bind('uid')} />
		<${Choice} label="Project" required ...${bind('group')} options=${[['', 'Choose…'], ...[...groups].sort(byText).map((id) => [id, id.slice(1)])]} />
		<${Choice} label="Access" ...${bind('action')} options=${Object.entries(ROLES).map(([key, role]) => [key, role.name])} hint=${ROLES[action].hint} /><//>`;
}

/** @param {string} [project] */
export const addColleague = (project) => ({
	name: 'Add a colleague…',
	why: mayNotDo('manage users'),
	run: () => openDialog(Colleague, { project }),
});
