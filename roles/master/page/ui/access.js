/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Who is logged in and what they may do. In a cluster that is open nobody has to log in, and everything is allowed. The cluster decides
 * in any case; here it is only known beforehand, so that the page can say why something is not offered.
 */
import { html, useState, useEffect, store } from './lib.js';
import { get, call, send, secretPath } from './api.js';
import { open, Ask, Dialog, Problem, keep, toast, Icon, useLoad } from './parts.js';
import { useRoute } from './router.js';

const me = { mode: 'disabled', uid: null, grants: new Map(), known: false,
	open: false };                           /* the cluster has said that it needs no login */

function cookie() {
	const text = /(?:^|; )dcos-acs-info-cookie=([^;]*)/.exec(document.cookie)?.[1];
	try { return JSON.parse(atob(decodeURIComponent(text).replace(/^"|"$/g, ''))).uid; } catch { return null; }
}

/*
 * Drafts can hold passwords, so they end at a logout in any tab, even while this one was closed,
 * and when another user logs in. Returns whether they did.
 */
function dropForeignDrafts() {
	const owner = store.get('owner'), now = { uid: cookie() ?? owner?.uid };
	try { now.logout = localStorage.logout; } catch { /* no storage */ }
	const foreign = owner && (owner.logout !== now.logout || (owner.uid && owner.uid !== now.uid));
	if (foreign) store.dropAll('draft:');
	store.set('owner', now);
	return foreign;
}
dropForeignDrafts();
addEventListener('storage', e => { if (e.key === 'logout') location.reload(); });

/* As plain_rid of roles/node/access/policy.c: "jobs:db.backup" is "jobs:/db/backup", "/dev/*" is "/dev". */
const plainRid = rid => rid
	.replace(/(:metronome:jobs:)\/?(.*)/, (_, head, id) => `${head}/${id.replaceAll('.', '/')}`)
	.replace(/^(dcos:secrets:default:)\/?/, '$1/').replace(/\/\*$/, '/').replace(/([^:])\/$/, '$1');

export async function learn() {
	const before = JSON.stringify([me.mode, me.open, me.uid, [...me.grants]]);
	try {
		me.mode = (await get('/dcos/v1/security', { asksNoLogin: true })).mode;
		me.open = me.mode === 'disabled';
	} catch (e) { if (e.status === 404) me.mode = 'disabled'; }
	me.uid = cookie();
	const grants = new Map();
	if (me.mode !== 'disabled' && me.uid) {
		try {
			const all = await get(`/acs/api/v1/users/${encodeURIComponent(me.uid)}/permissions`, { asksNoLogin: true });
			for (const grant of [...all.direct, ...all.groups]) {
				const rid = plainRid(grant.rid), names = grant.actions.map(a => a.name);
				grants.set(rid, [...(grants.get(rid) || []), ...names]);
			}
			me.known = true;
		} catch { me.known = false; }        /* then everything is offered, and the cluster says no */
	}
	me.grants = grants;
	if (JSON.stringify([me.mode, me.open, me.uid, [...me.grants]]) === before) return false;
	dispatchEvent(new Event('access'));
	return true;
}
/* Permissions may come and go while the page is open: then the stream of rows begins again. */
setInterval(async () => { if (me.uid && !document.hidden && await learn()) dispatchEvent(new Event('signed-in')); }, 20000);

/* The resources that cover one: "x:/dev/web", "x:/dev", "x:/", "x" … */
function* covering(rid) {
	for (let at = rid; at;) {
		yield at;
		const colon = at.lastIndexOf(':'), path = at.slice(colon + 1);
		at = path.length > 1 && path.startsWith('/') ? at.slice(0, Math.max(at.lastIndexOf('/'), colon + 2)) : at.slice(0, Math.max(0, colon));
	}
}

const has = (rid, action) => me.grants.get(rid)?.some(a => a === action || a === 'full');
const granted = (action, rid) =>
	has('dcos:superuser', 'full') || [...covering(rid)].some(id => has(id, action));

/* false: it is allowed. Else a sentence that says why not, and what to ask an administrator for. */
function denied(action, rid, what) {
	if (me.mode === 'disabled' || !me.uid || !me.known || (me.mode === 'permissive' && rid.startsWith('dcos:mesos:'))) return false;
	if (granted(action, rid)) return false;
	return `${me.uid} may not ${what}. This requires the permission ${rid} ${action}.`;
}

/* Things with names, and the cluster itself: as roles/node/access/permissions.c has them. */
const NAMED = { service: 'dcos:service:marathon:marathon:services:/', job: 'dcos:service:metronome:metronome:jobs:/', secret: 'dcos:secrets:default:/',
	image: 'dcos:registry:/', 'secret name': 'dcos:secrets:list:default:/' };
const DOORS = { service: 'dcos:adminrouter:service:marathon', job: 'dcos:adminrouter:service:metronome' };      /* all requests to one pass it */
const POWERS = {
	'administer the cluster': ['full', 'dcos:superuser'], 'use packages': ['full', 'dcos:adminrouter:package'], 'see nodes': ['full', 'dcos:adminrouter:ops:mesos'],
	'see networks': ['full', 'dcos:adminrouter:ops:networking'], 'see components': ['full', 'dcos:adminrouter:ops:system-health'], 'see ZooKeeper': ['full', 'dcos:adminrouter:ops:exhibitor'],
	'manage users': ['full', 'dcos:adminrouter:acs'],
	'transfer leadership': ['update', 'dcos:service:marathon:marathon:admin:leader'],
	'change repositories': ['update', 'dcos:registry:/dcos/packages'],
	'drain or remove nodes': ['delete', 'dcos:mesos:master:agent'],
	'activate or deactivate nodes': ['update', 'dcos:mesos:master:agent'],
	'schedule maintenance': ['update', 'dcos:mesos:master:maintenance'],
};
const atDoor = (kind, what) => DOORS[kind] ? denied('full', DOORS[kind], what) : false;
export function mayNot(action, kind, id) {
	const what = `${action} ${id}`;
	return atDoor(kind, what) || denied(action, plainRid(NAMED[kind] + id.replace(/^\/+/, '')), what);
}
/* What is allowed where there is any place for it. */
function mayNotAnywhere(action, kind, what) {
	const somewhere = [...me.grants].some(([rid, actions]) => rid.startsWith(NAMED[kind]) && actions.some(a => a === action || a === 'full'));
	return atDoor(kind, what) || (!somewhere && denied(action, NAMED[kind], what));
}
export const mayNotCreate = kind => mayNotAnywhere('create', kind, `create a ${kind}`);
/* The group for new services of a user who may create them nowhere else; or ''. */
export function ownGroup() {
	const places = [...me.grants.keys()].filter(rid => rid.startsWith(NAMED.service) && has(rid, 'create'));
	return places.length === 1 && mayNot('create', 'service', '/') ? '/' + places[0].slice(NAMED.service.length) : '';
}
export const mayNotSee = kind => mayNotAnywhere('read', kind, `see ${kind}s`);
/* The readers of a service see the job of its schedule. */
export const mayNotSeeJobs = () => (atDoor('job', '') || mayNotSee('service')) && mayNotSee('job');
export const mayNotListSecrets = () => mayNotSee('secret name') && mayNotSee('secret');
export const loginIsOff = () => me.open;
export const mayNotDo = what => denied(...POWERS[what], what);
export const mayNotOnNodes = what => mayNotDo('see nodes') || mayNotDo(what);

/*
 * A terminal in a task of a service or job, as roles/agent/rights.c decides it. The page does not
 * know a task's role, so a grant for any role counts.
 */
const SESSION = 'dcos:mesos:agent:nested_container_session';
export function mayNotOpenTerminal(kind, id) {
	const rid = plainRid(NAMED[kind] + id.replace(/^\/+/, '')), path = rid.slice(NAMED[kind].length);
	const onAgents = granted('create', `${SESSION}:app_id:/${path}`)
		|| [...me.grants.keys()].some(one => one.startsWith(SESSION + ':role'))
		|| (me.mode === 'permissive' && granted('full', 'dcos:adminrouter:ops:slave'));
	return !onAgents && denied('update', rid, `open a terminal in ${id}`);
}

/* The paths below which the user may read objects of a kind. */
const readable = kind => [...me.grants.keys()].filter(rid => rid.startsWith(NAMED[kind]))
	.map(rid => rid.slice(NAMED[kind].length)).filter(path => path && !mayNot('read', kind, path));

async function secretsBelow(path, details) {
	const answer = await get(secretPath(path) + '?list=true' + (details ? '&details=true' : ''));
	for (const [name, facts] of Object.entries(answer.details ?? {})) details.set(name, facts);
	return answer.array;
}

/* The secrets that a permission on `path` covers: those below it, and the one with that name. */
async function secretsAt(path, details) {
	const array = await secretsBelow(path, details);
	const itself = await send('HEAD', secretPath(path)).then(() => [path], () => []);
	return [...itself, ...array.map(name => `${path}/${name}`)];
}

/* Listing all secrets needs a permission on all. Without it, list each path that is granted. details: a Map for their dates and sizes. */
export async function secretNames(details) {
	try {
		return await secretsBelow('', details);
	} catch (e) {
		if (e.status !== 403) throw e;
		await learn();
		const paths = [...readable('secret'), ...readable('secret name')];
		if (paths.length === 0) throw e;
		return [...new Set((await Promise.all(paths.map(path => secretsAt(path, details)))).flat())];
	}
}

/* ---- logging in: in front of the page, so that what was typed there stays ---- */

/* Browsers don't know who signed the masters' certificates. */
export const Authority = () => html`<p class="hint">Your browser will show a certificate warning unless the cluster has a public certificate. To avoid it, import <a href="/ca/dcos-ca.crt" download="dcos-ca.crt">the cluster's CA certificate</a>.</p>`;

/* Whether the cluster sends browsers to HTTPS by now */
export const hasMoved = async () => location.protocol === 'http:' && (await fetch('/', { headers: { Accept: 'text/html' }, redirect: 'manual' })).type === 'opaqueredirect';

/* Links to the OpenID Connect providers. Each leads back to the present view. */
function Providers() {
	const all = useLoad(() => get('/acs/api/v1/auth/providers'));
	useRoute();       /* the address can change behind the dialog */
	const back = encodeURIComponent('/' + location.hash);
	return Object.entries(all.value ?? {})
		.filter(([, provider]) => provider['client-method'] === 'browser-prompt-authtoken')
		.map(([id, provider]) => html`<p><a href="/acs/api/v1/auth/login?oidc-provider=${id}&target=${back}">
			Log in with ${provider.description || id}</a></p>`);
}

function Login({ close }) {
	const [uid, setUid] = useState(''), [password, setPassword] = useState(''), [error, setError] = useState(null), [busy, setBusy] = useState(false);
	const [code, setCode] = useState();       /* undefined until the cluster asks for one */
	const submit = async e => {
		e.preventDefault();
		setBusy(true);
		try {
			await call('POST', '/acs/api/v1/auth/login', { uid: uid.trim(), password, code });
			if (dropForeignDrafts()) { location.reload(); return; }
			close(true);
			await learn();
			dispatchEvent(new Event('signed-in'));
			dispatchEvent(new Event('changed'));
		} catch (failure) {
			const lacksCode = ['ERR_CODE_REQUIRED', 'ERR_INVALID_CODE'].includes(failure.body?.code);
			if (lacksCode) setCode('');
			setError(lacksCode ? new Error(failure.message) : failure.status === 401 ? new Error('The name or the password is wrong.') : failure);
			setBusy(false);
			if (lacksCode) setTimeout(() => document.getElementById('code')?.focus());
			else document.getElementById('password')?.select();
		}
	};
	const moved = useLoad(hasMoved);
	if (moved.value) return html`
		<${Dialog} title="This cluster now requires a login" onClose=${close}>
			<p>The page will switch to HTTPS to protect your password. Unsaved changes will not carry over, so copy them first.</p>
			<${Authority} />
			<div class="buttons"><button onClick=${close}>Cancel</button><button class="primary" autofocus onClick=${() => location.reload()}>Continue</button></div>
		<//>`;
	return html`
		<${Dialog} title="Log in" onClose=${close}>
			<form onSubmit=${submit}>
				<div class="field"><label for="uid">Name</label><input id="uid" required autofocus autocomplete="username" autocapitalize="off" value=${uid} onInput=${e => setUid(e.target.value)} /></div>
				<div class="field"><label for="password">Password</label><input id="password" type="password" required autocomplete="current-password" value=${password} onInput=${e => setPassword(e.target.value)} /></div>
				${code !== undefined && html`<div class="field"><label for="code">Code</label><input id="code" autocomplete="one-time-code" value=${code} onInput=${e => setCode(e.target.value)} /></div>`}
				${error && html`<${Problem} error=${error} />`}
				<div class="buttons"><button type="button" onClick=${close}>Cancel</button><button class="primary" disabled=${busy}>Log in</button></div>
			</form>
			<${Providers} />
		<//>`;
}

let asking = false;
function logIn() {
	if (asking) return;
	asking = true;
	open(close => html`<${Login} close=${done => { asking = false; close(); if (done !== true) dispatchEvent(new Event('not-signed-in')); }} />`);
}
async function logOut() {
	store.dropAll('draft:');
	await call('GET', '/acs/api/v1/auth/logout').catch(e => toast(e.message, 'bad'));
	try { localStorage.logout = Date.now(); } catch { /* no storage */ }
	location.reload();
}
addEventListener('signed-out', () => { if (!asking) learn(); logIn(); });

/* The answer to a login. Without `call`, for which 401 means that one has to log in. */
export const tryLogin = (uid, password) => fetch('/acs/api/v1/auth/login',
	{ method: 'POST', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ uid, password }) });

function OwnPassword({ uid, close }) {
	const [old, setOld] = useState(''), [password, setPassword] = useState(''), [again, setAgain] = useState('');
	return html`<${Ask} title="New password for ${uid}" yes="Change password" close=${close} fields run=${async () => {
			if (password !== again) throw new Error('The passwords do not match.');
			const known = await tryLogin(uid, old);
			const needsCode = known.status === 401 && (await known.json()).code === 'ERR_CODE_REQUIRED';
			if (known.status === 401 && !needsCode) throw new Error('The current password is wrong.');
			if (!known.ok && !needsCode) throw new Error('The current password cannot be checked now. Try again in a minute.');
			await call('PATCH', '/acs/api/v1/users/' + encodeURIComponent(uid), { password, current_password: old });
			if (needsCode) return keep('Password changed. Log in with it and a new code.');
			await call('POST', '/acs/api/v1/auth/login', { uid, password });          /* the old login has ended */
			toast('Password changed'); }}>
		<div class="field"><label for="old">Current password</label><input id="old" type="password" required autofocus autocomplete="current-password" value=${old} onInput=${e => setOld(e.target.value)} /></div>
		<div class="field"><label for="own">New password</label><input id="own" type="password" required minlength="5" autocomplete="new-password" value=${password} onInput=${e => setPassword(e.target.value)} /></div>
		<div class="field"><label for="own2">Repeat new password</label><input id="own2" type="password" required autocomplete="new-password" value=${again} onInput=${e => setAgain(e.target.value)} /></div><//>`;
}

const OpenWarning = () => html`<div class="account"><i class="dot wait"></i>
	<a href="#/users" title="Anyone who reaches this cluster can do everything. Turn on login.">
		Login is off</a></div>`;

const newPassword = () => open(close => html`<${OwnPassword} uid=${me.uid} close=${close} />`);
const secondFactor = () => import('./remedies.js').then(m => m.lazy('./views/factor.js', 'Factor', { uid: me.uid })());
export const accountActions = () => me.mode === 'disabled' ? [] : !me.uid ? [{ name: 'Log in', run: logIn }]
	: [{ name: 'Log out', run: logOut }, { name: 'Change my password', run: newPassword }, { name: 'Second factor (TOTP)', run: secondFactor }];

/* The user's name, or a warning that the cluster is open, at the foot of the navigation. */
export function Account() {
	useEffect(() => { learn(); }, []);
	if (me.mode === 'disabled') return me.open && html`<${OpenWarning} />`;
	return me.uid ? html`<div class="account"><span><button class="plain" title="New password for ${me.uid}" onClick=${newPassword}>${me.uid}</button></span>
			<button class="copy" title="Second factor" aria-label="Second factor" onClick=${secondFactor}><${Icon} name="shield" /></button><button class="plain" onClick=${logOut}>Log out</button></div>`
		: html`<div class="account"><button onClick=${logIn}>Log in</button></div>`;
}
