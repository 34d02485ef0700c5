/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos security tenant create`, `list` and `delete`. roles/cli/commands/tenant.c explains the order of the steps. */
import { html, useState } from '../lib.js';
import { call, get, marathon } from '../api.js';
import { go, link } from '../router.js';
import { Act, Ask, Loaded, Menu, open, openDialog, refresh, toast, useLoad } from '../parts.js';
import { Table } from '../table.js';
import { mayNotDo } from '../access.js';

/** @typedef {'cpus' | 'mem' | 'disk' | 'instances' | 'images'} Limit */
/** @typedef {Partial<Record<Limit, number>>} Amounts */
/** @typedef {Amounts & { group: string, tenant?: boolean, used: Amounts }} Quota */

const ACS = '/acs/api/v1';
const QUOTAS = '/dcos/v1/quotas';
const NAME = /^(\/[a-z0-9]([a-z0-9-]*[a-z0-9])?)+$/;
const NAME_MAX_LEN = 80;
/** @type {{ key: Limit, label: string, usual: number }[]} */
const LIMITS = [
	{ key: 'cpus', label: 'CPUs', usual: 2 },
	{ key: 'mem', label: 'Memory (MiB)', usual: 4096 },
	{ key: 'disk', label: 'Disk (MiB)', usual: 20480 },
	{ key: 'instances', label: 'Instances', usual: 50 },
	{ key: 'images', label: 'Images (MiB)', usual: 10240 },
];

/** @param {string} path */
const grantsOf = (path) => [
	`dcos:service:marathon:marathon:services:${path}`,
	`dcos:service:metronome:metronome:jobs:${path}`,
	`dcos:secrets:default:${path}`,
	`dcos:secrets:list:default:${path}`,
	`dcos:registry:${path}`,
	`dcos:host:volume:${path}`,
	'dcos:adminrouter:service:marathon',
	'dcos:adminrouter:service:metronome',
	'dcos:adminrouter:package',
];
/** @param {string} path */
const gidOf = (path) => 'tenant' + path.replaceAll('/', '.');
/** @param {string} rid */
const resource = (rid) => `${ACS}/acls/${encodeURIComponent(encodeURIComponent(rid))}`;
/** @returns {Promise<Quota[]>} */
const quotas = async () => (await get(`${QUOTAS}?usage=true`)).array;

/** @param {{ status: number }} error */
function unlessDoneBefore(error) {
	if (error.status !== 409) throw error;
}
/** @param {string} url */
const ensure = (url, body = {}) => call('PUT', url, body).catch(unlessDoneBefore);

/** @param {string} uid */
const checkUser = (uid) =>
	get(`${ACS}/users/${encodeURIComponent(uid)}`).catch(
		(/** @type {{ status: number }} */ error) => {
			if (![400, 404].includes(error.status)) throw error;
			throw new Error(`There is no user ${uid}. Choose "New user" under Users first.`);
		},
	);

/** @param {string} path @param {Amounts} quota @param {string[]} uids */
async function check(path, quota, uids) {
	if (path.length - 1 > NAME_MAX_LEN || !NAME.test(path))
		throw new Error(
			`Name a group such as /shop, with at most ${NAME_MAX_LEN} lower-case letters, digits and hyphens.`,
		);
	if (Object.keys(quota).length === 0) throw new Error('Enter at least one limit.');
	if ((await get('/dcos/v1/security')).mode !== 'strict')
		throw new Error(
			'Only strict mode separates tenants. Choose "Use strict mode" under Users first.',
		);
	for (const uid of uids) await checkUser(uid);
}

/** @param {string} path @param {Amounts} quota @param {string[]} uids */
async function create(path, quota, uids) {
	const gid = gidOf(path);
	const described = { description: 'Created for a tenant' };
	await ensure(resource(`dcos:tenant:${path}`), described);
	await call('PUT', QUOTAS + path, quota);
	if (!(await quotas()).some((q) => q.group === path && q.tenant))
		throw new Error("The leader's release has no tenants. Upgrade all servers.");
	await ensure(`${ACS}/groups/${gid}`, described);
	for (const rid of grantsOf(path)) {
		await ensure(resource(rid), described);
		await ensure(`${resource(rid)}/groups/${gid}/full`);
	}
	for (const uid of uids) await ensure(`${ACS}/groups/${gid}/users/${encodeURIComponent(uid)}`);
	await marathon('POST', 'groups', { id: path }).catch(unlessDoneBefore);
	await ensure(`/dcos/v1/networks${path}/default`);
}

/** @param {{ known: Quota[], close: () => void }} props */
function Form({ known, close }) {
	const [typed, setTyped] = useState(
		/** @type {Record<string, string>} */ ({ group: '', users: '' }),
	);
	/** @param {{ currentTarget: HTMLInputElement }} event */
	const note = ({ currentTarget: { name, value } }) => setTyped({ ...typed, [name]: value });
	const path = '/' + typed.group.trim().replace(/^\/|\/$/g, '');
	const before = known.find((q) => q.group === path);
	const limits = LIMITS.map((l) => ({
		...l,
		value: typed[l.key] ?? String(before ? (before[l.key] ?? '') : l.usual),
	}));
	/** @type {(force: boolean, wanted: () => boolean) => Promise<void>} */
	async function run(_force, wanted) {
		const quota = Object.fromEntries(
			limits.filter((l) => l.value).map((l) => [l.key, Number(l.value)]),
		);
		const uids = typed.users.split(/[\s,]+/).filter(Boolean);
		await check(path, quota, uids);
		await create(path, quota, uids);
		toast(`${path} is a tenant`);
		dispatchEvent(new Event('changed'));
		if (wanted()) go('users', 'tenants');
	}
	const fields = limits.map(
		({ key, label, value }) => html`
		<div class="field"><label for="tenant-${key}">${label}</label>
			<input id="tenant-${key}" name=${key} type="number" min="0" step="any" placeholder="no limit" value=${value} onInput=${note} /></div>`,
	);
	return html`
		<${Ask} title="New tenant" yes=${before?.tenant ? 'Change' : 'Create'} fields close=${close} run=${run}
			text="Its users manage the services, jobs, secrets, volumes and images of one group. What they start cannot reach other groups.">
			<div class="field"><label for="tenant-group">Group</label>
				<input id="tenant-group" name="group" class="mono" required autofocus autocomplete="off" placeholder="/shop" value=${typed.group} onInput=${note} />
				<small>Services that it has count toward the limits, and get limits of their own with their next update.</small></div>
			<div class="field"><label for="tenant-users">Users</label>
				<input id="tenant-users" name="users" autocomplete="off" placeholder="ann, bob" value=${typed.users} onInput=${note} /></div>
			<div class="pair">${fields}</div>
		<//>`;
}

async function openForm() {
	const known = await quotas();
	open((/** @type {() => void} */ close) => html`<${Form} known=${known} close=${close} />`);
}

export const newTenant = () => ({
	name: 'New tenant…',
	why: mayNotDo('administer the cluster'),
	run: () => openForm().catch((error) => toast(error.message, 'bad')),
});

/** @param {string} path */
async function remove(path) {
	const unlessGone = (/** @type {{ status: number }} */ error) =>
		[400, 404].includes(error.status) || Promise.reject(error);
	await call('DELETE', `${ACS}/groups/${gidOf(path)}`).catch(unlessGone);
	await call('DELETE', QUOTAS + path).catch(unlessGone);
	await call('DELETE', resource(`dcos:tenant:${path}`));
	refresh();
}

/** @param {Quota} tenant */
const removal = ({ group }) => ({
	name: 'Delete…',
	danger: true,
	why: mayNotDo('administer the cluster'),
	run: () =>
		openDialog(Ask, {
			title: `Delete the tenant ${group}?`,
			text: 'Its users lose their rights, and its limits end. Its services, jobs, volumes, secrets and images remain.',
			yes: 'Delete',
			danger: true,
			run: () => remove(group),
		}),
});

const columns = [
	{
		name: 'Tenant',
		kind: 'first',
		cell: (/** @type {Quota} */ q) =>
			html`<a href=${link('users', 'group', gidOf(q.group))}>${q.group}</a>`,
	},
	...LIMITS.map(({ key, label }, i) => ({
		name: label,
		kind: i > 1 ? 'rare' : '',
		cell: (/** @type {Quota} */ q) => (key in q ? `${q.used[key] ?? 0} of ${q[key]}` : 'no limit'),
	})),
	{
		name: 'Actions',
		kind: 'tool',
		hidden: true,
		cell: (/** @type {Quota} */ q) =>
			html`<${Menu} label="Actions for ${q.group}" items=${() => [removal(q)]} />`,
	},
];

export function Tenants() {
	const list = useLoad(async () =>
		(await quotas()).filter((q) => q.tenant).map((q) => ({ ...q, id: q.group })),
	);
	const action = newTenant();
	/** @param {Quota[]} rows */
	const table = (rows) => html`<${Table} label="Tenants" columns=${columns} rows=${rows}
		none="No tenants yet. A tenant is a team with its own group of services, network and quota." />`;
	return html`<p><${Act} primary ...${action}>${action.name}<//></p><${Loaded} from=${list}>${table}<//>`;
}
