/* SPDX-License-Identifier: Apache-2.0 */
/* Secrets: their names are listed; a value is fetched only when somebody asks to see it. */
import { html, useState, byText, bytes, when } from '../lib.js';
import { call, send, secretPath } from '../api.js';
import { Page, Loaded, useLoad, Menu, Act, Copy, open, Ask, PageDialog, toast } from '../parts.js';
import { mayNot, mayNotCreate, secretNames } from '../access.js';
import { FilteredTable, idAndUsers, loadUsers, usedBy } from '../lists.js';

/* The browser would resolve "." and ".." in the URL, and so create another secret. */
function checkName(name) {
	if (!/^[!-~]+$/.test(name) || name.split('/').some(part => /^\.{0,2}$/.test(part)))
		throw new Error('A name can have ASCII letters, digits and punctuation, but no spaces. '
			+ 'Use single slashes between folders, as in shop/db-password; '
			+ '"." and ".." are not allowed as folders.');
}

/* known: an existing one; wanted: the name that a new one begins with */
function Edit({ name: known, wanted = '', close, done }) {
	const [name, setName] = useState(known || wanted), [value, setValue] = useState('');
	const save = async () => {
		const id = known || name.trim().replace(/^\//, '');
		if (!known) checkName(id);
		await call(known ? 'PATCH' : 'PUT', secretPath(id),
			{ value: value.replace(/^(.+)\n+$/, '$1') });
		toast(!known ? `Created ${id}` : `Saved ${id}. `
			+ 'Restart services that use it as a variable to give them the new value.');
		done();
	};
	return html`
		<${Ask} title=${known ? `Edit ${known}` : 'New secret'} yes=${known ? 'Save changes' : 'Create'} close=${close} fields
				run=${save}>
			<div class="field"><label for="secret">Name</label><input id="secret" required disabled=${!!known} autofocus=${!known && !wanted} placeholder="shop/db-password" value=${name} onInput=${e => setName(e.target.value)} />
				<small>The path limits access: only services in the group /shop can use shop/db-password.</small></div>
			<div class="field"><label for="value">Value</label><textarea id="value" class="mono" rows="5" required autofocus=${!!known || !!wanted} autocomplete="off" spellcheck=${false} value=${value} onInput=${e => setValue(e.target.value)}></textarea>
				<small>A trailing line break is removed from a one-line value.</small></div>
		<//>`;
}

/* { value }, or { size } of bytes that are not text. Secrets made from files come as bytes. */
async function read(name) {
	const answer = await send('GET', secretPath(name));
	if (answer.headers.get('Content-Type')?.includes('json')) return answer.json();
	const data = await answer.arrayBuffer();
	try {
		return { value: new TextDecoder('utf-8', { fatal: true }).decode(data) };
	} catch {
		return { size: data.byteLength };
	}
}

export function Show({ name, close }) {
	const secret = useLoad(() => read(name), [name]), [shown, show] = useState(false);
	if (secret.value?.size) return html`<${PageDialog} title=${name} onClose=${close}>
		<p>This secret is a binary file of ${bytes(secret.value.size)}.</p>
		<div class="buttons"><button onClick=${close}>Close</button><a class="primary"
			href=${secretPath(name)} download=${name.split('/').at(-1)}>Download</a></div><//>`;
	return html`<${PageDialog} title=${name} onClose=${close}>
		<${Loaded} from=${secret}>${s => html`<div class="between"><pre class="code" tabindex="0" aria-label="Value">${shown ? s.value : '••••••••'}</pre><${Copy} text=${s.value} what="the value" /></div>`}<//>
		<div class="buttons"><button onClick=${close}>Close</button><button class="primary" autofocus onClick=${() => show(!shown)}>${shown ? 'Hide value' : 'Show value'}</button></div><//>`;
}

/* The ids of the services and jobs that use a secret, as far as the user may see them. */
const usersOf = async name => (await loadUsers()).filter(u => u.secrets.includes(name)).map(u => u.id);

function Users({ name }) {
	const { value } = useLoad(() => usersOf(name), [name]);
	return html`<p class=${value?.length > 0 ? 'problem' : ''}>${!value ? 'Services that use it will not be able to start.' : value.length === 0 ? 'No service or job that you can see uses it.' : `${value.slice(0, 10).join(', ')}${value.length > 10 ? ` and ${value.length - 10} more` : ''} will not be able to start without it.`}</p>`;
}

const edit = (again, name, wanted) => open(close => html`<${Edit} name=${name} wanted=${wanted} close=${close} done=${again} />`);
const remove = (again, name) => open(close => html`<${Ask} close=${close} title="Delete ${name}?" yes="Delete" danger run=${async () => { await call('DELETE', secretPath(name)); toast(`Deleted ${name}`); again(); }}><${Users} name=${name} /><//>`);
export const secretActions = (name, again) => [
	{ name: 'Change…', why: mayNot('update', 'secret', name), run: () => edit(again, name) },
	{ name: 'Delete…', danger: true, why: mayNot('delete', 'secret', name), run: () => remove(again, name) },
];
export const newSecret = (again, wanted) => ({ name: 'New secret…', why: mayNotCreate('secret'), run: () => edit(again, null, wanted) });
export const showSecret = name => open(close => html`<${Show} name=${name} close=${close} />`);

async function listSecrets() {
	const details = new Map();
	return (await secretNames(details)).sort(byText).map(id => ({ id, ...details.get(id) }));
}

export default function Secrets() {
	const list = useLoad(listSecrets);
	const users = useLoad(loadUsers).value, withUsers = s => ({ ...s, users: users?.filter(u => u.secrets.includes(s.id)) });
	const create = newSecret(list.again);
	const columns = [
		{ name: 'Secret', kind: 'first', by: (a, b) => byText(a.id, b.id), cell: s => html`<button class="plain" onClick=${() => showSecret(s.id)}>${s.id}</button>` },
		usedBy,
		{ name: 'Changed', width: '20%', by: (a, b) => byText(a.changed ?? '', b.changed ?? ''), cell: s => s.changed && when(s.changed) },
		{ name: 'Size', kind: 'num rare', width: '10%', cell: s => s.bytes >= 0 && bytes(s.bytes) },
		{ name: 'Actions', kind: 'tool', hidden: true, cell: s => html`<${Menu} label="Actions for ${s.id}" items=${() => secretActions(s.id, list.again)} />` },
	];
	return html`
		<${Page} title="Secrets" actions=${html`<${Act} primary why=${create.why} run=${create.run}>${create.name}<//>`}>
			<${Loaded} from=${list}>${all => html`<${FilteredTable} label="Secrets" texts=${idAndUsers} columns=${columns} rows=${all.map(withUsers)} sorted=${{ name: 'Secret' }} empty=${{ icon: 'secrets', title: 'No secrets yet' }}
				none="Store passwords and keys here, encrypted, and give them to services as variables or files." />`}<//>
		<//>`;
}
