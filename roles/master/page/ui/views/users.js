/* SPDX-License-Identifier: Apache-2.0 */
/* Users, groups and what they may do (DC/OS' identity and access management). */
import { html, useState, byText, count } from '../lib.js';
import { get, call } from '../api.js';
import { link } from '../router.js';
import { Page, Tabs, Loaded, useLoad, Menu, Act, State, open, Ask, toast, Icon } from '../parts.js';
import { Table } from '../table.js';
import { FilteredTable } from '../lists.js';
import { rows } from '../live.js';
import { learn, hasMoved, mayNotDo, tryLogin, Authority } from '../access.js';
import { addColleague } from './colleague.js';
import { Tenants } from './tenants.js';

const acs = path => '/acs/api/v1/' + path, part = encodeURIComponent, resource = rid => part(part(rid));
const ask = props => open(close => html`<${Ask} ...${props} close=${close} />`);

/* Checked here because a slash in a name would change the request's route. */
function newId(typed) {
	const id = typed.trim();
	if (!/^[\w@.-]+$/.test(id) || /^\.\.?$/.test(id))
		throw new Error('A name can have only ASCII letters, digits and the characters - _ @ .');
	return id;
}

function Form({ close, done, group, user }) {
	const [id, setId] = useState(user || ''), [description, setDescription] = useState(''), [password, setPassword] = useState('');
	const kind = group ? 'groups' : 'users';
	return html`
		<${Ask} title=${user ? `New password for ${user}` : group ? 'New group' : 'New user'} yes=${user ? 'Change password' : 'Create'} close=${close} fields
				run=${async () => { await call(user ? 'PATCH' : 'PUT', acs(`${kind}/${part(user || newId(id))}`), { ...(!user && { description }), ...(!group && { password }) }); toast(user ? `${id} has a new password` : `Created ${id}`); done(); }}>
			${!user && html`<div class="field"><label for="id">Name</label><input id="id" required autofocus autocomplete="off" value=${id} onInput=${e => setId(e.target.value)} /></div>
				<div class="field"><label for="about">Description</label><input id="about" value=${description} onInput=${e => setDescription(e.target.value)} /></div>`}
			${!group && html`<div class="field"><label for="new">Password</label><input id="new" type="password" required minlength="5" autofocus=${!!user} autocomplete="new-password" value=${password} onInput=${e => setPassword(e.target.value)} /></div>`}
		<//>`;
}

const form = props => open(close => html`<${Form} ...${props} close=${close} />`);

export const newAccount = (group, done) => ({ name: group ? 'New group…' : 'New user…',
	why: mayNotDo('manage users'), run: () => form({ group, done }) });

/* kind: users, groups or services */
export function userActions(kind, id, done) {
	const remove = () => ask({ title: `Delete ${id}?`, yes: 'Delete', danger: true, text: 'Its permissions will also be deleted.' + (kind === 'groups' ? '' : ' Deploy tokens that this user has made end too.'), run: async () => {
		await call('DELETE', acs(`${kind === 'groups' ? kind : 'users'}/${part(id)}`));
		toast(`Deleted ${id}`);
		done();
	} });
	const reset = () => ask({ title: `Reset the second factor of ${id}?`, yes: 'Reset', danger: true, text: 'This user then logs in with the password alone, and can set up a new one.',
		run: () => call('DELETE', acs(`users/${part(id)}/totp`)).then(() => toast(`${id} has no second factor now`)) });
	return [...kind === 'users' ? [{ name: 'New password…', run: () => form({ user: id, done }) }, { name: 'Reset the second factor…', run: reset }] : [],
		{ name: 'Delete…', danger: true, run: remove }];
}

export const accountsOf = async kind => (await get(acs(kind === 'services' ? 'users?type=service' : kind))).array;

function List({ kind }) {
	const group = kind === 'groups', idOf = x => group ? x.gid : x.uid, service = kind === 'services';
	const list = useLoad(() => accountsOf(group || service ? kind : 'users'), [kind]), create = newAccount(group, list.again);
	const columns = [
		{ name: group ? 'Group' : service ? 'Service account' : 'User', kind: 'first', width: '35%', by: (a, b) => byText(idOf(a), idOf(b)), cell: x => html`<a href=${link('users', group ? 'group' : 'user', idOf(x))}>${idOf(x)}</a>` },
		{ name: 'Description', cell: x => x.description },
		{ name: 'Actions', kind: 'tool', hidden: true, cell: x => html`<${Menu} label="Actions for ${idOf(x)}" items=${() => userActions(kind, idOf(x), list.again)} />` },
	];
	return html`${!service && html`<p><${Act} why=${create.why} run=${create.run}>${create.name}<//></p>`}
		<${Loaded} from=${list}>${all => html`<${FilteredTable} texts=${x => [idOf(x), x.description]} label=${kind} id=${idOf} columns=${columns} rows=${all} empty=${{ icon: 'users', title: `No ${service ? 'service accounts' : kind} yet` }} none=${{ users: 'Users log in with a name and a password. They have their own permissions and those of their groups.',
			groups: 'All users in a group share its permissions.', services: html`Programs log in with a service account. Create one with <code>dcos security org service-accounts create</code>` }[kind]} />`}<//>`;
}

/* Groups of services that there are */
const groupsNow = () => [...new Set([...rows.apps.keys()].map(id => id.slice(0, id.lastIndexOf('/')) || '/'))].sort(byText);

/* ---- one user or group: permissions, and who is in it ---- */

const actions = ['create', 'read', 'update', 'delete', 'full'];
const examples = ['dcos:superuser', 'dcos:adminrouter:service:marathon', 'dcos:service:marathon:marathon:services:/', 'dcos:adminrouter:ops:mesos', 'dcos:adminrouter:ops:slave', 'dcos:adminrouter:package', 'dcos:secrets:default:/'];

/* What people mean, and the permissions that it takes; %: a name or group that they give. */
const wishes = {
	services: { name: 'Services of a group, with their logs', ask: 'Group', hint: 'Covers every service in the group. Use / for all services. Their containers can reach other groups, unless you make it a tenant under Users, Tenants.', rids: ['dcos:service:marathon:marathon:services:/%', 'dcos:mesos:agent:sandbox:app_id:/%', '+dcos:adminrouter:service:marathon'] },
	project: { name: 'Services, jobs and secrets of a group', ask: 'Group', hint: 'For a colleague. To keep a team away from other groups, make it a tenant under Users, Tenants.',
		get rids() { return ['services', 'jobs', 'secrets'].flatMap(kind => wishes[kind].rids); } },
	jobs: { name: 'Jobs, with their logs', ask: 'Job', hint: '"db" also covers "db.backup". Leave empty for all jobs.', rids: ['dcos:service:metronome:metronome:jobs:/%', '+dcos:adminrouter:service:metronome'] },
	secrets: { name: 'Secrets below a path', ask: 'Path', hint: 'Leave empty for all.', rids: ['dcos:secrets:default:/%'] },
	nodes: { name: 'Servers, and all containers on them', rids: ['+dcos:adminrouter:ops:mesos', '+dcos:adminrouter:ops:slave'] },
	packages: { name: 'Install packages', rids: ['+dcos:adminrouter:package'] },
	all: { name: 'Everything, as an administrator', rids: ['+dcos:superuser'] },
	other: { name: 'Another resource' },
};

/* "full" includes the other actions: selecting one of those must take it away, and vice versa. */
function toggled(chosen, action, on) {
	if (!on) return chosen.filter(a => a !== action);
	return action === 'full' ? [action] : [...chosen.filter(a => a !== 'full'), action];
}

function Grant({ path, close, done }) {
	const [kind, setKind] = useState('services'), [name, setName] = useState(''), [rid, setRid] = useState(''), [chosen, choose] = useState(['read']), wish = wishes[kind], ofGroup = wish.ask === 'Group';
	/* "+": doors, which know no other action than full */
	const grants = wish.rids ? wish.rids.map(r => r[0] === '+' ? [r.slice(1), ['full']] : [r.replace('%', name.trim().replace(/^\/+|\/+$/g, '')), chosen]) : [[rid.trim(), chosen]];
	return html`
		<${Ask} title="Grant a permission" yes="Grant" close=${close} fields run=${async (_, wanted) => {
				if (grants.some(([, list]) => list.length === 0))
					throw new Error('Select at least one action.');
				if (ofGroup && !name.trim())
					throw new Error('Enter a group, or / for all services.');
				const known = e => { if (e.status !== 409) throw e; };
				for (const [r, actions] of grants) {
					await call('PUT', acs('acls/' + resource(r)), { description: '' }).catch(known);
					for (const action of actions) {
						if (!wanted()) { done(); throw new Error(`It ended before ${r} ${action}.`); }
						await call('PUT', acs(`acls/${resource(r)}/${path}/${action}`)).catch(known);
					}
				}
				toast('Permission granted'); done(); }}>
			<div class="field"><label for="wish">Access to</label><select id="wish" autofocus value=${kind} onChange=${e => setKind(e.target.value)}>${Object.entries(wishes).map(([k, w]) => html`<option value=${k}>${w.name}</option>`)}</select></div>
			${wish.ask && html`<div class="field"><label for="of">${wish.ask}</label><input id="of" class="mono" required=${ofGroup} list=${ofGroup ? 'groups' : null} placeholder=${ofGroup ? '/shop' : ''} value=${name} onInput=${e => setName(e.target.value)} /><small>${wish.hint}</small>
				<datalist id="groups">${groupsNow().map(g => html`<option value=${g}></option>`)}</datalist></div>`}
			${!wish.rids && html`<div class="field"><label for="rid">Resource</label><input id="rid" class="mono" required pattern="\\s*dcos:.*" title="dcos:…" list="resources" value=${rid} onInput=${e => setRid(e.target.value)} /><datalist id="resources">${examples.map(e => html`<option value=${e}></option>`)}</datalist>
				<small>It begins with dcos: and covers everything below it.</small></div>`}
			${(wish.ask || !wish.rids) && html`<div class="field" role="group" aria-label="Actions">${actions.map(a => html`<label class="check"><input type="checkbox" checked=${chosen.includes(a)} onChange=${e => choose(toggled(chosen, a, e.target.checked))} />${a}</label>`)}</div>`}
			${wish.rids && html`<p class="quiet">This grants ${grants.map(([r, list], i) => html`${i > 0 && ' and '}<code>${r}</code> ${list.join(', ')}`)}.</p>`}
		<//>`;
}

function Member({ id, group, close, done }) {
	const [other, set] = useState(''), all = useLoad(async () => (await get(acs(group ? 'users' : 'groups'))).array.map(x => x.uid || x.gid));
	return html`<${Ask} title=${group ? `Add a user to ${id}` : `Add ${id} to a group`} yes="Add" close=${close} fields run=${async () => { await call('PUT', acs(`groups/${part(group ? id : other)}/users/${part(group ? other : id)}`)); toast('The user is added to the group'); done(); }}>
		<div class="field"><label for="other">${group ? 'User' : 'Group'}</label><input id="other" required autofocus list="others" value=${other} onInput=${e => set(e.target.value.trim())} /><datalist id="others">${(all.value || []).map(x => html`<option value=${x}></option>`)}</datalist></div><//>`;
}

/* kind: user or group */
export const rightsActions = (kind, id, done) => [
	{ name: kind === 'group' ? 'Add a user…' : 'Add to a group…',
		run: () => open(close => html`<${Member} id=${id} group=${kind === 'group'} close=${close} done=${done} />`) },
	{ name: 'Grant a permission…', primary: true,
		run: () => open(close => html`<${Grant} path="${kind}s/${part(id)}" close=${close} done=${done} />`) },
];

/* The second click of a double click would hit what has moved into the place of the first. */
const isSecondClick = e => e.detail > 1;

function One({ kind, id }) {
	const group = kind === 'group', base = `${kind}s/${part(id)}`;
	const state = useLoad(async () => {
		const [grants, others] = await Promise.all([get(acs(base + '/permissions')), get(acs(base + (group ? '/users' : '/groups')))]);
		return { grants: [...(grants.direct || grants.array || []).map(g => ({ ...g, own: true })), ...(grants.groups || [])].map((g, i) => ({ ...g, id: i })), others: others.array.map(o => (o.user || o.group || o)).map(o => o.uid || o.gid) };
	}, [id]);
	const revoke = g => ask({ title: 'Revoke this permission?', yes: 'Revoke', danger: true, text: `${id}: ${g.actions.map(a => a.name).join(', ')} of ${g.rid}`,
		run: async () => { for (const a of g.actions) await call('DELETE', acs(`acls/${resource(g.rid)}/${base}/${a.name}`)); toast('The permission is revoked'); state.again(); } });
	const leave = other => call('DELETE', acs(`groups/${part(group ? id : other)}/users/${part(group ? other : id)}`)).then(state.again, e => toast(e.message, 'bad'));
	const columns = [
		{ name: 'Resource', kind: 'first mono', width: '55%', by: (a, b) => byText(a.rid, b.rid), cell: g => g.rid }, { name: 'Actions', width: '22%', cell: g => g.actions.map(a => a.name).join(', ') },
		{ name: 'Granted through', kind: 'rare', cell: g => g.own ? '' : 'group ' + (g.gid || '') },
		{ name: 'Revoke', kind: 'tool', hidden: true, cell: g => g.own && html`<button class="round" aria-label="Revoke ${g.rid}" onClick=${() => revoke(g)}><${Icon} name="close" /></button>` },
	];
	return html`
		<${Page} title=${id} path=${[['Users', link('users', group ? 'groups' : 'users')]]}
			actions=${rightsActions(kind, id, state.again).map(x => html`<${Act} ...${x}>${x.name}<//>`)}>
			<${Loaded} from=${state}>${({ grants, others }) => html`
				<section><h2>${group ? count(others.length, 'user') : count(others.length, 'group')}</h2><div class="card pad">${others.length === 0 ? html`<span class="quiet">None</span>` : others.map(o => html`
					<span key=${o} class="chip"><a href=${link('users', group ? 'user' : 'group', o)}>${o}</a><button class="copy" aria-label="Remove ${o}" onClick=${e => isSecondClick(e) || leave(o)}><${Icon} name="close" /></button></span>`)}</div></section>
				<section><h2>Permissions</h2><${Table} label="Permissions" columns=${columns} rows=${grants} none="No permissions yet: ${id} may not do anything." /></section>`}<//>
		<//>`;
}

const modes = { disabled: 'Anyone who can reach the cluster has full access. To turn on login, choose a mode: strict protects every port.', permissive: 'This page and its API require a login. Other ports, such as 5050 and 8080, stay open and give full access.',
	strict: 'Every port requires a login, and every action requires a permission.' };

/* The page moves to HTTPS as soon as the cluster sends it there. */
async function soon(test) {
	for (let i = 0; i < 20 && location.protocol === 'http:'; i++, await new Promise(next => setTimeout(next, 250)))
		if (await test().catch(() => false)) return true;
	return false;
}

const wish = mode => mode === 'disabled' ? 'Turn off login' : `Use ${mode} mode`;

/* The account may exist with this password, as after an attempt whose answer was lost. */
async function becomeAdministrator(uid, password) {
	await call('PUT', acs('users/' + part(newId(uid))), { description: 'Administrator', password })
		.catch(async e => { if (e.status !== 409 || !(await tryLogin(uid, password)).ok) throw e; });
	await call('PUT', acs('groups/superusers/users/' + part(uid)), {}).catch(e => { if (e.status !== 409) throw e; });
	await call('POST', acs('auth/login'), { uid, password });
}

/* Close or open the cluster. The first time somebody has to become its administrator, or nobody could get in any more. */
function Close({ to, first, close, done }) {
	const [uid, setUid] = useState('admin'), [password, setPassword] = useState(''), [again, setAgain] = useState('');
	return html`
		<${Ask} title="${wish(to)}?" yes=${wish(to)} danger=${to === 'disabled'} fields=${first} text=${modes[to]} close=${close} run=${async (_, wanted) => {
				if (first && password !== again) throw new Error('The passwords do not match.');
				if (first) await becomeAdministrator(uid, password);
				if (!wanted()) { done(); throw new Error(`The mode is unchanged, but the administrator ${uid} was created.`); }
				await call('PUT', '/dcos/v1/security', { mode: to });
				if (to !== 'disabled' && await soon(hasMoved)) { location.reload(); return; }
				await learn();
				toast('The mode is changed');
				done(); }}>
			${to !== 'disabled' && location.protocol === 'http:' && html`<p>The page will switch to HTTPS.</p><${Authority} />`}
			${first && html`<p>Create the first administrator account:</p>
				<div class="field"><label for="admin">Name</label><input id="admin" required autocomplete="username" value=${uid} onInput=${e => setUid(e.target.value.trim())} /></div>
				<div class="field"><label for="word">Password</label><input id="word" type="password" required minlength="5" autofocus autocomplete="new-password" value=${password} onInput=${e => setPassword(e.target.value)} /></div>
				<div class="field"><label for="word2">Repeat password</label><input id="word2" type="password" required autocomplete="new-password" value=${again} onInput=${e => setAgain(e.target.value)} /></div>`}
		<//>`;
}

export const security = async () => ({ mode: (await get('/dcos/v1/security')).mode,
	first: (await get(acs('groups/superusers/users'))).array.length === 0 });
export const modeActions = ({ mode, first }, done) => Object.keys(modes).filter(to => to !== mode).map(to => ({
	name: wish(to) + '…', why: mayNotDo('administer the cluster'),
	run: () => open(close => html`<${Close} to=${to} first=${first && to !== 'disabled'} close=${close} done=${done} />`) }));

function Mode({ changed }) {
	const state = useLoad(security), done = () => { state.again(); changed(); };
	const mode = state.value?.mode;
	return mode && html`<div class="card pad between"><div><${State} of=${mode === 'disabled' ? ['wait', 'Login is off'] : ['good', `Login is on: ${mode} mode`]} /><div class="quiet">${modes[mode]}</div></div>
		<span class="actions">${modeActions(state.value, done).map(x => html`<${Act} ...${x}>${x.name}<//>`)}</span></div>`;
}

export default function Users({ parts: [, kind = 'users', id] }) {
	const [round, again] = useState(0);
	if (id) return html`<${One} key=${kind + id} kind=${kind} id=${id} />`;
	return html`
		<${Page} title="Users" actions=${html`<${Act} primary ...${addColleague()}>Add a colleague…<//>`}>
			<${Mode} changed=${() => again(round + 1)} />
			<${Tabs} label="Kinds" tabs=${[['Users', '#/users', kind === 'users'], ['Groups', '#/users/groups', kind === 'groups'], ['Service accounts', '#/users/services', kind === 'services'], ['Tenants', '#/users/tenants', kind === 'tenants']]} />
			<${kind === 'tenants' ? Tenants : List} key=${kind + round} kind=${kind} />
		<//>`;
}
