/* SPDX-License-Identifier: Apache-2.0 */
/* The frame around all views: navigation, connection, command palette. */
import { html, render, useState, useEffect, useRef, useErrorBoundary, store, when } from './lib.js';
import { cluster, rows, useLive, start, connect, groupOf, scheduledOf } from './live.js';
import { useRoute, link } from './router.js';
import { Icon, Copy, Toasts, Problem, switchTheme, toast } from './parts.js';
import { views } from './views.js';
import { Account } from './access.js';
import { isProject } from './names.js';

const states = { live: ['good', 'live'], connecting: ['busy', 'connecting'], reconnecting: ['wait', 'reconnecting'], 'logged out': ['wait', 'logged out'] };

/* The entry of the navigation that an address belongs to. The services of a project and their instances belong to "Projects". */
function entryOf([at, what, id]) {
	const service = at === 'services' ? id : at === 'tasks' && (rows.tasks.get(what)?.app || scheduledOf(what)?.id);
	return rows.apps.has(service) && isProject(groupOf(service)) ? 'projects' : views.find(v => v.path === at)?.within ?? at;
}

function Side({ parts }) {
	const [shown, show] = useState(false), [chosen, setMore] = useState(null), allowed = views.filter(v => !v.within && !v.needs?.());
	const at = entryOf(parts), more = chosen ?? allowed.some(v => v.section && v.path === at);
	useLive('state', 'deployments');
	useEffect(() => show(false), [parts.join()]);
	const entry = v => html`<a href=${link(v.path)} aria-current=${v.path === at ? 'page' : null}><${Icon} name=${v.icon} />${v.title}
		${v.path === 'deployments' && cluster.deployments.length > 0 && html`<span class="badge">${cluster.deployments.length}</span>`}</a>`;
	const [kind, word] = states[cluster.state];
	return html`
		<header class="side ${shown ? 'shown' : ''}">
			<div class="brand">
				<a class="cluster" href="#/projects" title="dcos-node ${cluster.version}">
					<svg viewBox="0 0 16 16" aria-hidden="true"><path d="M8 1l6 3.500v7L8 15l-6-3.500v-7z" /></svg>${cluster.name || 'DC/OS'}</a>
				<button class="round burger" aria-label="Navigation" aria-expanded=${shown} onClick=${() => show(!shown)}><${Icon} name=${shown ? 'close' : 'menu'} /></button>
				<div class="master"><span>${location.host}</span><${Copy} text=${location.origin} what="the cluster's address" /></div>
				<div class="link" role="status" title=${cluster.leader && `Led by ${cluster.leader}`}><span class="dot ${kind}"></span>${word}</div>
			</div>
			<nav aria-label="Views">
				${allowed.filter(v => !v.section).map(entry)}
				<button class="fold" aria-expanded=${more} onClick=${() => setMore(!more)}><${Icon} name="unfold" />DC/OS views</button>
				${more && allowed.filter(v => v.section).map((v, i, all) => html`${v.section !== all[i - 1]?.section && html`<span class="section">${v.section}</span>`}${entry(v)}`)}
			</nav>
			<${Account} />
			<div class="foot">
				<button class="quick" onClick=${openPalette}><${Icon} name="search" />Search<kbd>Ctrl K</kbd></button>
				<button class="round" aria-label="Switch between light and dark" title="Light or dark" onClick=${switchTheme}><${Icon} name="sun" /></button>
			</div>
		</header>`;
}

let palette = null, open = false;          /* its module, loaded behind the first view: then it opens before the next key */
setTimeout(() => import('./palette.js').then(module => { palette = module; }, () => { /* when it is asked for */ }), 1000);
async function openPalette() {
	if (open) return;
	open = true;
	try {
		if (!palette) palette = await import('./palette.js');
		palette.openPalette(() => { open = false; });
	} catch {
		open = false;
		toast('The search could not be loaded. Reload the page.', 'bad');
	}
}

/* The module of a view stays loaded; while it comes, the last one stays. data-at says what is shown. */
function View({ route }) {
	const at = route.parts[0], view = views.find(v => v.path === at), [state, set] = useState({});
	const main = useRef(), first = useRef(true), wanted = useRef();
	const [broken, mend] = useErrorBoundary(e => console.error(e));       /* one page that fails leaves the others alone */
	const load = () => {
		const done = result => { if (wanted.current === at) set({ at, ...result }); };       /* one may have gone on meanwhile */
		wanted.current = at;
		if (view) view.load().then(module => done({ module }), () => done({ error: new Error('This page could not be loaded: the cluster is not responding.') }));
		else done({});
	};
	useEffect(load, [at]);
	const address = route.parts.join('/');
	useEffect(() => { if (broken) mend(); }, [address, state.at]);
	useEffect(() => {                          /* as after loading a page: at its top, read from its title on */
		if (first.current) { first.current = false; return; }
		if (document.activeElement.closest('.tabs')) return;       /* the next tab may be wanted, too */
		scrollTo(0, 0);
		main.current.querySelector('h1')?.focus({ preventScroll: true });
	}, [address]);
	const Content = state.module?.default;
	return html`<main ref=${main} id="main" data-at=${state.at === at ? location.hash : ''}>
		${state.error || broken ? html`<${Problem} error=${state.error || new Error(`This page has failed: ${broken.message}`)} /><p><button onClick=${() => location.reload()}>Try again</button> ${broken && html`<button onClick=${() => { store.dropAll('draft:'); location.reload(); }}>Discard drafts and reload</button>`}</p>`
			: Content ? html`<${Content} key=${state.at} parts=${state.at === at ? route.parts : [state.at]} query=${route.query} />`
			: state.at && !view ? html`<h1>Page not found</h1><p><a href="#/projects">Go to your projects</a></p>`
			: html`<p class="quiet">Loading…</p>`}
	</main>`;
}

/* This view on the other masters. Who has come by a private address gets private ones. */
function otherServers() {
	const nodes = [...rows.nodes.values()];
	const isInside = nodes.some(n => n.ip === location.hostname);
	const links = nodes.filter(n => n.role === 'master')
		.map(({ ip }) => (!isInside && nodes.find(n => n.ip === ip && n.publicIp)?.publicIp) || ip)
		.filter(host => host !== location.hostname)
		.map(hostname => html` <a href=${Object.assign(new URL(location.href), { hostname }).href}>${hostname}</a>`);
	return links.length > 0 && html` Try another server:${links}`;
}

/* What is shown may be old. Another master takes over sooner than this. */
const PATIENCE_MS = 4000;
function Offline() {
	const [, look] = useState(0);
	useLive('state');
	useEffect(() => { const timer = setTimeout(() => look(n => n + 1), PATIENCE_MS); return () => clearTimeout(timer); }, [cluster.state]);
	if (cluster.state === 'logged out')
		return html`<p class="offline" role="status">This page needs a login to show current data.</p>`;
	return cluster.state === 'reconnecting' && Date.now() - cluster.lostAt >= PATIENCE_MS && html`<p class="offline" role="status">No connection to the cluster since ${when(cluster.heardAt)}. The data shown may be out of date.${otherServers()}</p>`;
}

function App() {
	const route = useRoute(), [, draw] = useState(0);
	useEffect(() => {                          /* other things are offered to other users */
		const changed = () => draw(n => n + 1);
		addEventListener('access', changed);
		return () => removeEventListener('access', changed);
	}, []);
	return html`
		<a class="skip" href="#main" onClick=${e => { e.preventDefault(); document.querySelector('h1')?.focus(); }}>Skip to content</a>
		<${Offline} />
		<div class="frame"><${Side} parts=${route.parts} /><${View} route=${route} /></div>
		<${Toasts} />`;
}

addEventListener('keydown', e => {
	if ((e.ctrlKey || e.metaKey) && e.key.toLowerCase() === 'k') { e.preventDefault(); openPalette(); }
	const typing = /^(INPUT|TEXTAREA|SELECT)$/.test(e.target.tagName) || document.querySelector('dialog[open]');
	if (e.key === '/' && !typing) {
		const find = document.querySelector('.find');
		if (find) { e.preventDefault(); find.focus(); find.select(); }
	}
});
addEventListener('signed-in', connect);
start();
const place = document.getElementById('app');
place.replaceChildren();
render(html`<${App} />`, place);
