/* SPDX-License-Identifier: Apache-2.0 */
/* Packages: search, install and change with a form made from the package's option schema, uninstall; and the repositories they come from. */
import { html, useState, useMemo, byText, count } from '../lib.js';
import { cosmos } from '../api.js';
import { rows, useLive, appState, groupOf } from '../live.js';
import { link, go, amend } from '../router.js';
import { Page, Loaded, useLoad, Filter, Facts, Problem, Empty, Copy, PageDialog, toast, fits, open, Ask, Act, State, useChange, Waiting, Words } from '../parts.js';
import { mayNot, mayNotCreate, mayNotDo, ownGroup } from '../access.js';
import { Table } from '../table.js';
import { Lost } from '../actions.js';
import { SecretNames } from './environment.js';
import { Choice, errorsAt, getIn, put, number, useTyped } from '../form.js';
import { rebaseAll, useDraft, Restored } from '../draft.js';
import { hostInProject } from '../endpoints.js';
import { asText } from '../diff.js';
import { shownName } from '../names.js';

export const packageNameOf = p => p.packageInformation?.packageDefinition?.name || p.packageInformation?.name;

/* The page only loads images of the cluster, which fetches those of other servers. */
function iconUrl(images) {
	const url = images?.['icon-medium'] || images?.['icon-small'] || images?.['icon-large'];
	if (!url || url.startsWith('data:') || url.startsWith('/')) return url;
	try { if (new URL(url).origin === location.origin) return url; } catch { return null; }
	return '/package/resource?url=' + encodeURIComponent(url);
}
function PackageIcon({ name, images }) {
	const url = iconUrl(images), [broken, set] = useState(false);
	return url && !broken ? html`<img class="pkgicon" src=${url} alt="" width="40" height="40" loading="lazy" onError=${() => set(true)} />` : html`<span class="pkgicon letter" aria-hidden="true">${name.slice(0, 1).toUpperCase()}</span>`;
}

/* Installed, and how it does when it does not run */
function stateOf(appId) {
	const a = rows.apps.get('/' + (appId || '').replace(/^\/+/, '')), state = a && appState(a);
	return !state || state[0] === 'good' ? ['good', 'installed'] : state;
}

function Packages({ query }) {
	const typed = query.get('find') || '', find = typed.trim().toLowerCase();
	const state = useLoad(async () => { const [all, have] = await Promise.all([cosmos('package/search'), cosmos('package/list')]); return { all: all.packages, have: new Map(have.packages.map(p => [packageNameOf(p), p.appId])) }; });
	useLive('apps');
	return html`
		<${Page} title="Catalogue" actions=${html`<${Filter} label="Filter packages" value=${typed} onInput=${text => amend({ find: text })} /><a class="button" href="#/catalog/repositories">Repositories</a>`}>
			<${Loaded} from=${state}>${({ all, have }) => {
				const shown = all.filter(p => fits(find, [p.name, p.description, ...(p.tags || [])])).sort((a, b) => have.has(b.name) - have.has(a.name) || !!b.selected - !!a.selected || byText(a.name, b.name));
				return shown.length === 0 ? html`<${Empty}>${all.length > 0 ? 'No package matches the filter.' : 'No packages: add a repository.'}<//>` : html`<ul class="grid packages">${shown.map(p => html`
					<li key=${p.name} class="card pad"><div class="pkghead"><${PackageIcon} name=${p.name} images=${p.images} /><div><a href=${link('catalog', p.name)}><b>${p.name}</b></a><div class="quiet">${p.currentVersion}</div></div>
						${have.has(p.name) && html`<${State} of=${stateOf(have.get(p.name))} />`}</div><p title=${p.description}>${p.description}</p></li>`)}</ul>`;
			}}<//>
		<//>`;
}

/* ---- options, by the package's JSON schema ---- */

/* "minimumHealthCapacity", "haproxy-group" as words */
const known = { cpu: 'CPU', cpus: 'CPUs', mem: 'memory', http: 'HTTP', https: 'HTTPS', ssl: 'SSL', tls: 'TLS', id: 'ID', url: 'URL', uri: 'URI', dns: 'DNS', vip: 'VIP', ip: 'IP', mb: '(MB)', maxmemory: 'maximum memory' };
function words(name) {
	const all = name.replace(/([a-z])([A-Z])/g, '$1 $2').split(/[-_ ]+/).map(w => known[w.toLowerCase()] || w.toLowerCase());
	return all.join(' ').replace(/^./, c => c.toUpperCase());
}
/* Some packages of the Universe give a group of options no type. */
const typeOf = ({ type, properties }) =>
	Array.isArray(type) ? type.find(t => t !== 'null') : type ?? (properties && 'object');

/* Text that is JSON once it is whole: lists and free objects. */
function JsonInput({ value, onInput, ...rest }) {
	const [text, set] = useState(value === undefined ? '' : JSON.stringify(value)), [wrong, setWrong] = useState(false);
	const typed = t => {
		set(t);
		try { onInput(t.trim() === '' ? undefined : JSON.parse(t)); setWrong(false); } catch { setWrong(true); }
	};
	return html`<input class="mono" value=${text} onInput=${e => typed(e.target.value)} ...${rest} aria-invalid=${wrong ? 'true' : rest['aria-invalid']}
		ref=${input => input?.setCustomValidity(wrong ? 'Enter valid JSON, such as ["a", "b"].' : '')} />`;
}

/* "password_secret" is the name of a secret, which nobody has to hide; "password" is one. */
const isSecretName = name => /secret([-_ ]?name)?$/i.test(name), isHidden = (name, schema) => schema.media?.type === 'password' || /password$|passphrase$/i.test(name);

/* The paths of all password options in a schema. */
const passwordsIn = (schema, path = []) => Object.entries(schema?.properties || {})
	.flatMap(([key, s]) => s.properties ? passwordsIn(s, [...path, key])
		: (typeOf(s) ?? 'string') === 'string' && isHidden(key, s) ? [[...path, key]] : []);

/* Text of several lines, such as certificates. */
const isLong = (name, schema, value) => /(^|[-_ ])(certs?|certificates?|pem)$/i.test(name) || /^text\/|pem|x509/.test(schema.media?.type || '') || String(value ?? '').includes('\n');

/* Configuration files are stored in base64. As on DC/OS' page, people edit their text. */
const isEncoded = ({ media }) =>
	media?.type === 'application/x-yaml' && media.binaryEncoding === 'base64';
const encode = text =>
	btoa(Array.from(new TextEncoder().encode(text), b => String.fromCharCode(b)).join(''));
function decode(value) {
	try {
		return new TextDecoder().decode(Uint8Array.from(atob(value), c => c.charCodeAt(0)));
	} catch { return value; }
}

function Option({ title, path, schema, options, set, required, errors, installed: had }) {
	const [long] = useState(() => schema.type === 'string' && isLong(path.at(-1), schema, getIn(options, path) ?? schema.default));
	const [shown, keep] = useTyped(getIn(options, path), getIn(options, path) ?? schema.default), id = 'option-' + path.join('-'), name = title || words(path.at(-1)), type = typeOf(schema), pointer = '/' + path.join('/'), value = had && pointer === '/service/name' ? had : getIn(options, path) ?? schema.default;
	if (type === 'object' && schema.properties)
		return html`<fieldset><legend>${name}</legend>${schema.description && html`<p class="quiet">${schema.description}</p>`}
			${Object.entries(schema.properties).map(([key, s]) => html`<${Option} key=${key} path=${[...path, key]} schema=${s} options=${options} set=${set} required=${schema.required?.includes(key)} errors=${errors} installed=${had} />`)}</fieldset>`;
	const wrong = errorsAt(errors, pointer), change = v => set(now => put(now, path, v));      /* of the newest options: a browser may fill in several fields at once */
	const note = wrong.length > 0 ? wrong.map(e => e.text).join('; ') : schema.description;
	const common = { id, disabled: had && (schema.readOnly || pointer === '/service/name'), 'aria-describedby': id + '-note', 'aria-invalid': wrong.length > 0 ? 'true' : null };
	if (type === 'boolean')
		return html`<div class="field"><label class="check"><input ...${common} type="checkbox" checked=${!!value} onChange=${e => change(e.target.checked)} />${name}</label><small id=${id + '-note'} class=${wrong.length > 0 ? 'wrong' : ''}>${note}</small></div>`;
	const numeric = type === 'number' || type === 'integer', must = required && schema.default === undefined;
	/* An empty text overrides a default; an emptied number leaves it to the default. */
	const typed = text => { keep(text); set(now => numeric || schema.default === undefined ? put(now, path, numeric ? number(text) : text) : putText(now, path, text)); };
	const encoded = isEncoded(schema);
	const hidden = isHidden(path.at(-1), schema);      /* with autocomplete="off", browsers fill in the user's login */
	const ofSecret = type === 'string' && isSecretName(path.at(-1));
	const generated = schema.generatedSecret && /\/password$/.test(value);      /* the cluster creates APP/password */
	return html`<div class="field"><label for=${id}>${name}${must && html` <span class="quiet">required</span>`}</label>
		${encoded && html`<small>Enter plain text: the page encodes it in base64.</small>`}
		${schema.enum ? html`<select ...${common} required=${must} value=${value ?? ''} onChange=${e => set(now => putText(now, path, schema.enum.find(v => String(v) === e.target.value)))}>
			${schema.default === undefined && html`<option value="">Not set</option>`}${schema.enum.map(v => html`<option value=${String(v)}>${String(v)}</option>`)}</select>`
			: long || encoded ? html`<textarea ...${common} class="mono" rows="5" spellcheck=${false}
				autocomplete="off" required=${must} value=${encoded ? decode(value ?? '') : value ?? ''}
				onInput=${e => typed(encoded ? encode(e.target.value) : e.target.value)}></textarea>`
			: numeric || type === 'string' || !type ? html`<input ...${common} type=${numeric ? 'number' : hidden ? 'password' : 'text'} list=${ofSecret ? id + '-names' : null} autocomplete=${hidden ? 'new-password' : 'off'}
				step=${type === 'integer' ? '1' : 'any'} min=${schema.minimum} max=${schema.maximum} required=${must} placeholder=${numeric ? schema.default : null} value=${numeric ? shown : value ?? ''} onInput=${e => typed(e.target.value)} />`
			: html`<${JsonInput} ...${common} value=${value} onInput=${change} />`}
		${ofSecret && html`<${SecretNames} id=${id + '-names'} wanted=${generated ? [] : [value]} needed=${id} />`}
		<small id=${id + '-note'} class=${wrong.length > 0 ? 'wrong' : ''}>${note}${ofSecret && html` <a href="#/secrets">Secrets</a>`}</small></div>`;
}
const putText = (o, [key, ...rest], value) => ({ ...o, [key]: rest.length > 0 ? putText(o?.[key], rest, value) : value });

/* ---- one package ---- */

const Notes = ({ text }) => text && html`<p class="hint notes">${text.split(/(https?:\/\/[^\s)]+)/).map((part, i) => i % 2 ? html`<a href=${part} target="_blank" rel="noreferrer">${part}</a>` : html`<${Words} text=${part} />`)}</p>`;

/* The notes of a package in a project give the address that works there. */
function forProject(notes, appId) {
	const host = hostInProject(appId), project = groupOf(appId).slice(1);
	return host ? notes.replace(/(?:Other \w+ reach|Its group reaches)( .*?)[\w-]+\.marathon\.l4lb\.thisdcos\.directory/, (_, how) => `The services of ${project} reach${how}${host}`)
		.replace(/\nA Compose project in its group .*/, '') : notes;
}

/* By default a Compose service reaches only the packages in its project's group. */
function ProjectChoice({ p, options, set }) {
	const path = ['service', 'name'], id = getIn(options, path) ?? p.config?.properties?.service?.properties?.name?.default;
	const projects = [...new Set([...rows.apps.values()].filter(a => a.project).map(a => groupOf(a.id)))].sort(byText);
	if (typeof id !== 'string' || projects.length === 0) return null;
	const group = groupOf(id.replace(/^\/*/, '/')), name = id.split('/').at(-1);
	return html`<${Choice} label="For the project" at="project" value=${projects.includes(group) ? group : ''} options=${[['', 'None'], ...projects.map(to => [to, to.slice(1)])]}
		onInput=${to => set(now => put(now, path, `${to ?? ''}/${name}`))} hint="By default, a project reaches only the packages that were installed for it." />`;
}

const installed = (p, appId, notes) => open(close => html`
	<${PageDialog} title="${p.name} is being installed" onClose=${close}>
		<${Notes} text=${forProject(notes, appId) || 'The service is starting.'} />
		<div class="buttons"><button onClick=${close}>Close</button><button class="primary" autofocus onClick=${() => { close(); go('services', 'detail', appId); }}>Show the service</button></div>
	<//>`);

function Preview({ p, appId, options }) {
	const [state, set] = useState(null);
	const show = async e => {
		if (!e.target.open) return;
		set(null);
		try { set({ text: asText((await cosmos('package/render', { packageName: p.name, packageVersion: p.version, appId, options })).marathonJson) }); } catch (error) { set({ error }); }
	};
	return html`<details onToggle=${show}><summary>Preview the service definition</summary>${state?.error ? html`<${Problem} error=${state.error} />` : state && html`<pre class="card pad code" tabindex="0" aria-label="Definition">${state.text}</pre>`}</details>`;
}

/* What the answer to an installation or an update tells the user. */
const notesOf = ({ postInstallNotes, warnings = [] }) => [postInstallNotes, ...warnings].filter(Boolean);

/* The first options of a user who may install only in one group. */
function inOwnGroup(p) {
	const name = p.config?.properties?.service?.properties?.name?.default;
	return ownGroup() && name ? { service: { name: `${ownGroup()}/${name.split('/').at(-1)}` } } : {};
}

/* A form made from the schema of p; run(options, bases) does what the button says, then done(result). given: options to begin with; appId: of an installed one. */
function OptionsForm({ p, given = inOwnGroup(p), appId, button, doing, run, done }) {
	const draft = `draft:package:${p.name} ${appId || ''}`, passwords = passwordsIn(p.config);
	const storable = all => passwords.reduce((rest, path) => put(rest, path, undefined), all);
	const { base, value: options, set, restored, discard } = useDraft(draft, given, storable);
	const why = appId ? mayNot('update', 'service', appId) : mayNotCreate('service');
	const change = useChange(() => run(options, [base, ...change.unsure]), done, { draft, value: options, notes: notesOf });
	const { error, busy } = change, properties = Object.entries(p.config?.properties || {});
	/* Marathon's errors name the id, which packages take from this option. */
	const errors = (error?.fields || [])
		.map(f => f.path === '/id' ? { ...f, path: '/service/name' } : f);
	return html`
		<form class="edit" onSubmit=${change.submit}>
			${why && html`<p class="hint">${why}</p>`}
			${restored && html`<${Restored} discard=${discard}
				note=${passwords.length > 0 && 'Passwords that you typed were not kept: enter them again.'} />`}
			<div inert=${busy}>${!appId && html`<${ProjectChoice} ...${{ p, options, set }} />`}${properties.map(([key, s]) => html`<${Option} key=${key + restored} title=${key === p.name && 'Options'} path=${[key]} schema=${s} options=${options} set=${set} errors=${errors} installed=${appId} required=${p.config.required?.includes(key)} />`)}</div>
			${p.marathon && html`<${Preview} p=${p} appId=${appId} options=${options} />`}
			${error && html`<${Problem} error=${error} />`}
			<${Waiting} change=${change} />
			<div class="buttons sticky"><button class="primary" disabled=${busy || !!why}>${busy ? doing : button}</button></div>
		</form>`;
}

function Install({ p, again, first }) {
	const install = options => cosmos('package/install', { packageName: p.name, packageVersion: p.version, options }, 2);
	const tell = done => {
		installed(p, done.appId?.replace(/^\/*/, '/') || '/' + p.name,
			notesOf({ postInstallNotes: p.postInstallNotes, ...done }).join('\n'));
		again();
	};
	return html`<${OptionsForm} p=${p} run=${install} done=${tell} button=${first ? 'Install' : 'Install another instance'} doing="Installing…" />`;
}

/* Other options, or another version, for an installed package. */
function Change({ name, appId, version }) {
	const state = useLoad(async () => {
		const now = await cosmos('cosmos/service/describe', { appId });
		const wanted = version && version !== now.package.version ? (await cosmos('package/describe', { packageName: name, packageVersion: version }, 3)).package : now.package;
		return { now, wanted, versions: [...new Set([now.package.version, ...await versionsOf(name).catch(() => [])])].sort((a, b) => byText(b, a)) };
	}, [name, appId, version]);
	const update = p => async (typed, bases) => {
		const newest = await cosmos('cosmos/service/describe', { appId });
		const options = rebaseAll(bases, typed, newest.userProvidedOptions || {});
		const packageVersion = version ? p.version : newest.package.version;
		return cosmos('cosmos/service/update', { appId, packageVersion, options, replace: true });
	};
	const tell = ({ warnings = [] }) => {
		toast([`${shownName(appId)} is being updated`, ...warnings].join('. '));
		go('services', 'detail', appId);
	};
	return html`
		<${Page} title="Change ${shownName(appId)}" path=${[['Catalogue', '#/catalog'], [name, link('catalog', name)]]} actions=${state.value?.versions.length > 1 && html`<label class="check">Version
			<select value=${state.value.wanted.version} onChange=${e => amend({ version: e.target.value })}>${state.value.versions.map(v => html`<option>${v}</option>`)}</select></label>`}>
			<p class="hint">The service is regenerated from these options. Direct edits to the service are kept unless an option overrides them.</p>
			<${Loaded} from=${state}>${({ now, wanted }) => html`<${OptionsForm} key=${wanted.version} p=${wanted} appId=${appId} given=${now.userProvidedOptions || {}} run=${update(wanted)} done=${tell} button="Update" doing="Updating…" />`}<//>
		<//>`;
}

const versionsOf = async name => Object.entries((await cosmos('package/list-versions', { packageName: name, includePackageVersions: true })).results || {}).map(([v]) => v).sort((a, b) => byText(b, a));

export function uninstall(name, appId, again) {
	const run = async () => {
		const { results = [] } = await cosmos('package/uninstall', { packageName: name, appId }), notes = results.map(r => r.postUninstallNotes).filter(Boolean).join('\n');
		toast(`${shownName(appId)} is being uninstalled`);
		again();
		if (notes) open(shut => html`<${PageDialog} title="${shownName(appId)} is being uninstalled" onClose=${shut}><${Notes} text=${notes} /><div class="buttons"><button class="primary" autofocus onClick=${shut}>Close</button></div><//>`);
	};
	return { name: 'Uninstall…', why: mayNot('delete', 'service', appId), run: () => open(close => html`
		<${Ask} close=${close} danger title="Uninstall ${shownName(appId)}?" yes="Uninstall" run=${run}
			text="Its instances stop, and its service is removed.">
			${name === 'marathon-lb' && html`<p class="problem">All sites and public ports that it serves go down.</p>`}<${Lost} id=${appId} uninstalls /><//>`) };
}

function Package({ name, query }) {
	useLive('apps');
	const version = query.get('version') || undefined;
	const state = useLoad(async () => {
		const [{ package: p }, { packages }, versions] = await Promise.all([cosmos('package/describe', { packageName: name, packageVersion: version }, 3), cosmos('package/list', { packageName: name }), versionsOf(name).catch(() => [])]);
		return { p, have: packages, versions };
	}, [name, version]);
	return html`
		<${Page} title=${name} path=${[['Catalogue', '#/catalog']]} actions=${state.value?.versions.length > 1 && html`<label class="check">Version
			<select value=${state.value.p.version} onChange=${e => amend({ version: e.target.value })}>${state.value.versions.map(v => html`<option>${v}</option>`)}</select></label>`}>
			<${Loaded} from=${state}>${({ p, have }) => html`
				<div class="pkghead"><${PackageIcon} name=${p.name} images=${p.resource?.images} /><p>${p.description}</p></div>
				${have.map(i => html`<div key=${i.appId} class="card pad between"><span><${State} of=${stateOf(i.appId)} /> as <a href=${link('services', 'detail', i.appId)}>${shownName(i.appId)}</a>, version ${i.packageInformation?.packageDefinition?.version}</span><span><a class="button" href=${link('catalog', name, { change: i.appId })}>Change…</a> <${Act} danger ...${uninstall(name, i.appId, state.again)}>Uninstall…<//></span></div>`)}
				<section><${Facts} facts=${[['Version', p.version], ['Maintainer', p.maintainer], ['Tags', (p.tags || []).join(', ')], ['Licence', (p.licenses || []).map((l, i) => html`${i > 0 && ', '}<a href=${l.url} target="_blank" rel="noreferrer">${l.name}</a>`)],
					['Website', p.website && html`<a href=${p.website} target="_blank" rel="noreferrer">${p.website}</a>`], ['Source', p.scm && html`<a href=${p.scm} target="_blank" rel="noreferrer">${p.scm}</a>`]]} /></section>
				<${Notes} text=${p.preInstallNotes} />
				<${Notes} text=${p.unsafe && `This version is unsafe: ${p.unsafe.cause}. Install ${p.unsafe.replacement ?? 'its newest version'} instead.`} />
				${have.length > 0 ? html`<details><summary>Install another instance</summary><${Install} key=${p.version} p=${p} again=${state.again} /></details>`
					: html`<${Install} key=${p.version} p=${p} again=${state.again} first />`}`}<//>
		<//>`;
}

/* ---- repositories ---- */

function AddRepository({ close, again }) {
	const [name, setName] = useState(''), [uri, setUri] = useState(''), [first, setFirst] = useState(false);
	return html`<${Ask} title="Add a repository" yes="Add" close=${close} fields run=${async () => { await cosmos('package/repository/add', { name, uri, ...(first && { index: 0 }) }); toast(`${name} is added`); again(); }}>
		<div class="field"><label for="repo-name">Name</label><input id="repo-name" required autofocus value=${name} onInput=${e => setName(e.target.value)} /></div>
		<div class="field"><label for="repo-uri">Address</label><input id="repo-uri" type="url" required placeholder="https://universe.example.com/repo" value=${uri} onInput=${e => setUri(e.target.value)} /></div>
		<label class="check"><input type="checkbox" checked=${first} onChange=${e => setFirst(e.target.checked)} />Prefer its packages to those of the other repositories</label>
	<//>`;
}

export const repositories = async () => (await cosmos('package/repository/list')).repositories;
export const addRepository = again => ({ name: 'Add a repository…', why: mayNotDo('change repositories'),
	run: () => open(close => html`<${AddRepository} close=${close} again=${again} />`) });
export const removeRepository = (r, again) => ({ name: 'Remove…', why: mayNotDo('change repositories'),
	run: () => open(close => html`<${Ask} close=${close} danger title="Remove the repository ${r.name}?" yes="Remove" text="Its packages will disappear from the catalogue. Installed services keep running."
		run=${async () => { await cosmos('package/repository/delete', { name: r.name }); toast(`${r.name} is removed`); again(); }} />`) });

function Repositories() {
	const state = useLoad(repositories);
	const columns = useMemo(() => [
		{ name: 'Repository', kind: 'first', width: '30%', cell: r => html`<b>${r.name}</b>` },
		{ name: 'Address', kind: 'mono', cell: r => html`${r.uri} <${Copy} text=${r.uri} />` },
		{ name: 'Remove', width: '9.5rem', hidden: true, cell: r => html`<${Act} danger label="Remove ${r.name}" ...${removeRepository(r, state.again)}>Remove…<//>` },
	], []);
	return html`
		<${Page} title="Repositories" path=${[['Catalogue', '#/catalog']]} actions=${html`<${Act} primary ...${addRepository(state.again)}>Add a repository…<//>`}>
			<${Loaded} from=${state}>${all => html`<p class="quiet">${count(all.length, 'repository', 'repositories')}. If several have the same package, the first one is used.</p>
				<${Table} label="Repositories" columns=${columns} rows=${all} id=${r => r.name} none="No repository: the catalogue is empty." />`}<//>
		<//>`;
}

export default function Catalog({ parts: [, name, more], query }) {
	if (name === 'repositories') return html`<${Repositories} />`;
	const wanted = name === 'packages' ? more : name;      /* DC/OS' page says #/catalog/packages/NAME */
	if (wanted && query.get('change')) return html`<${Change} key=${query.get('change')} name=${wanted} appId=${query.get('change')} version=${query.get('version') || undefined} />`;
	return wanted ? html`<${Package} key=${wanted} name=${wanted} query=${query} />` : html`<${Packages} query=${query} />`;
}
