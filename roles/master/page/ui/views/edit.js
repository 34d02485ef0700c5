/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Create or change a service, by a form or as JSON. Both show one definition, so what the form does not know stays. The browser keeps
 * what was typed until it has been sent.
 */
import { html, useState, useEffect, useLayoutEffect, useRef, count, store, cpus, memory } from '../lib.js';
import { call, get, marathon, appPath, podPath, cosmos } from '../api.js';
import { rows, groupOf } from '../live.js';
import { link, go, projectLink } from '../router.js';
import { Page, Problem, useLoad, Loaded, toast, useChange, Waiting } from '../parts.js';
import { definition, persistent, replacement } from '../actions.js';
import { SiteOptions } from './site.js';
import { portsOf, publicPort, usesPort, exposed, balanced } from '../endpoints.js';
import { mayNot, mayNotCreate, mayNotDo, ownGroup } from '../access.js';
import { Code, parse } from '../code.js';
import { Diff, asText } from '../diff.js';
import { Field, Guarded, NumberInput, Wrong, RemoveLine, commandHint, fieldsOf, getIn, put, number, norm, useRetyping, without, CHECK_TIMING } from '../form.js';
import { rebase, rebaseAll, Restored } from '../draft.js';
import { Environment, SecretNames } from './environment.js';
import { Exposure, spliceLabels } from './exposure.js';
import { Updates } from './updates.js';
import { Labels } from './labels.js';
import { Placement } from './placement.js';
import { NoNewVolume } from './podvolumes.js';
import { PodForm, podOf, appOfPod } from './pod.js';
import { REGISTRY, imageNames } from './images.js';

const fresh = (group, image) => ({ id: (group || '') + '/' + (image ? image.split('/').at(-1).split(':')[0] : ''), ...(image ? { networks: [{ mode: 'container/bridge' }], container: { type: 'MESOS', docker: { image, ...(image.startsWith(REGISTRY) && { forcePullImage: true }) } } } : { cmd: '' }),
	cpus: 0.1, mem: 128, instances: 1 });

/* Its image is part of dcos-node, so it runs without a registry. */
const example = () => ({ id: ownGroup() + '/hello', container: { type: 'MESOS', docker: { image: 'mhausenblas/simpleservice:0.3.0' } }, cpus: 0.1, mem: 32, instances: 2,
	portDefinitions: [{ port: 0, protocol: 'tcp', labels: { VIP_0: ownGroup() + '/hello:80' } }],
	healthChecks: [{ protocol: 'MESOS_HTTP', portIndex: 0, path: '/health', delaySeconds: 2, gracePeriodSeconds: 60, intervalSeconds: 10, timeoutSeconds: 5, maxConsecutiveFailures: 3 }] });

/* ---- ports ---- */

const bridged = s => s.networks?.some?.(n => n.mode !== 'host') || /bridge|user/i.test(s.container?.docker?.network || '');
const portsPath = s => !bridged(s) ? ['portDefinitions'] : s.container?.docker?.portMappings ? ['container', 'docker', 'portMappings'] : ['container', 'portMappings'];
const vipKey = p => Object.keys(p.labels || {}).find(k => /^VIP_/.test(k));
/* With its groups: two services may have one short name. */
const vipName = s => '/' + ((s.id || '').split('/').filter(Boolean).join('/') || 'service');

/* Names inside the cluster that were made from that of the service follow it. */
function rename(spec, id) {
	const old = `${vipName(spec)}:`, name = `${vipName({ id })}:`;
	const follow = p => {
		const key = vipKey(p), value = key && p.labels[key];
		return value?.startsWith(old) ? put(p, ['labels', key], name + value.slice(old.length)) : p;
	};
	const paths = spec.containers?.map((_, i) => ['containers', i, 'endpoints']) ?? [portsPath(spec)];
	return paths.filter(path => getIn(spec, path))
		.reduce((next, path) => put(next, path, getIn(spec, path).map(follow)), { ...spec, id });
}

/* The index of the port that a health check uses; undefined: it uses none of the app's ports. */
const checkedPort = c => c.protocol === 'COMMAND' || c.port ? undefined : c.portIndex ?? 0;

/* An app's general "check" after its port i is removed. */
function checkWithout(check, i) {
	const kind = check?.http ? 'http' : 'tcp', index = check?.[kind]?.portIndex;
	if (index === i) return undefined;
	return index > i ? put(check, [kind, 'portIndex'], index - 1) : check;
}

/* The app without its port i and the checks of it. Labels and checks name ports by their index. */
function withoutPort(spec, i) {
	const path = portsPath(spec), next = put(spec, path, without(getIn(spec, path), i));
	const follow = c => c.portIndex > i ? { ...c, portIndex: c.portIndex - 1 } : c;
	const left = spec.healthChecks?.filter(c => checkedPort(c) !== i).map(follow);
	const checked = put(put(next, ['healthChecks'], left), ['check'], checkWithout(spec.check, i));
	return spliceLabels(checked, i, 1);
}

/* Marathon gives a port named "default" to an app without any. */
const isUnused = (p, spec) => p.name === 'default' && !p.containerPort && !p.hostPort
	&& !spec.requirePorts && Object.keys(p.labels || {}).length === 0;

function Ports({ spec, set, errors }) {
	const path = portsPath(spec), own = bridged(spec), outside = exposed(spec), given = getIn(spec, path) || [];
	const wasShown = useRef(false);            /* then it stays while its address is retyped */
	const hides = !wasShown.current && !outside && given.length === 1 && isUnused(given[0], spec);
	const ports = hides ? [] : given;
	wasShown.current = ports.length > 0;
	const { text } = fieldsOf(spec, set, errors);
	const change = (i, key, value) => set(put(spec, [...path, i, ...key], value));
	const labels = { ['VIP_' + ports.length]: `${vipName(spec)}:${80 + ports.length}` };
	/* The first port that is added is the unused one: checks and clients may know it. */
	const added = { protocol: 'tcp', ...(!own && { port: 0 }), ...given[ports.length],
		...(own && { containerPort: 80 }), labels };
	const add = () => set(put(spec, path, [...ports, added]));
	return html`
		<fieldset><legend>Ports</legend>
			${own ? html`<p class="quiet">${ports.length === 0 ? 'No ports yet. Add the port that the program listens on.' : 'The container port is the one that the program listens on; 0 if it listens on $PORT0.'}</p>` : html`<p class="quiet">${ports.length === 0 && 'No ports yet. '}The program gets its port numbers in $PORT0, $PORT1 …</p>`}
			${ports.map((p, i) => {
				const key = vipKey(p);
				return html`<div class="line" key=${i}>
					${own && html`<label class="small"><span>Container port</span><${NumberInput} min="0" max="65535" value=${p.containerPort} onInput=${v => change(i, ['containerPort'], number(v))} /></label>`}
					<label><span>Internal address (name:port)</span><input placeholder="${vipName(spec)}:80" value=${key ? p.labels[key] : ''} onInput=${e => change(i, ['labels', key || 'VIP_' + i], e.target.value)} /></label>
					${outside && html`<label class="small"><span>Public port</span><${NumberInput} min="0" max="65535" placeholder="any" value=${(own ? p.servicePort : p.port) || ''}
						onInput=${v => change(i, [own ? 'servicePort' : 'port'], number(v) ?? (own ? undefined : 0))} /></label>`}
					<${RemoveLine} what="port ${i + 1}" onClick=${() => set(withoutPort(spec, i))} />
					<${Wrong} errors=${errors} at=${'/' + [...path, i].join('/')} /></div>`;
			})}
			${ports.length === 0 && usesPort(spec) && html`<p class="hint">The command listens on $PORT0. Add a port to reach it by a name.</p>`}
			<p><button type="button" onClick=${add}>Add a port</button></p>
			${ports.length > 0 && html`<${Exposure} spec=${spec} set=${set}>
				<${Field} label="Host names" ...${text(['labels', 'HAPROXY_0_VHOST'])}
					placeholder="Optional, such as www.example.com" />
				<${SiteOptions} text=${text} /><//>`}
		</fieldset>`;
}

/* Of a container with ports of its own: reached through its node's ports, or at an address of its own. */
function Network({ spec, set }) {
	const { value = ['dcos'] } = useLoad(async () => (await get('/mesos/overlay-master/state')).network.overlays.map(o => o.name)), [now] = spec.networks;
	if (now.mode === 'host') return null;
	const chosen = now.mode === 'container/bridge' ? '' : now.name ?? 'dcos';
	return html`<fieldset><legend>Network</legend><div class="field"><label for="network">Mode</label>
		<select id="network" value=${chosen} onChange=${e => set({ ...spec, networks: [e.target.value ? { mode: 'container', name: e.target.value } : { mode: 'container/bridge' }] })}>
			<option value="">Bridge: ports are mapped to the node</option>${[...new Set([...value, now.name].filter(Boolean))].map(name => html`<option value=${name}>Virtual network ${name}: own IP address</option>`)}</select></div></fieldset>`;
}

/* ---- health ---- */

const checks = { '': 'None', MESOS_HTTP: 'HTTP request', MESOS_TCP: 'TCP connection', COMMAND: 'Command' };

/* A check of another protocol, with the timing and the port of the old one. */
function asProtocol({ command, path, port, portIndex = 0, ipProtocol, ignoreHttp1xx, ...timing } = CHECK_TIMING, protocol) {
	if (protocol === 'COMMAND') return { ...timing, protocol, command: { value: 'true' } };
	return { ...timing, protocol, ...(port ? { port } : { portIndex }), ipProtocol, ...(protocol === 'MESOS_HTTP' && { path: path || '/' }) };
}

/* The form shows the first check and keeps the others. */
function Health({ spec, set, errors }) {
	const [check, ...others] = spec.healthChecks || [], protocol = check ? check.protocol || 'HTTP' : '';
	const kind = 'MESOS_' + protocol in checks ? 'MESOS_' + protocol : protocol, { text } = fieldsOf(spec, set, errors);
	const choose = to => set(put(spec, ['healthChecks'], to ? [asProtocol(check, to), ...others] : undefined));
	const ports = getIn(spec, portsPath(spec)) || [], index = check && checkedPort(check);
	const setPort = e => set(put(spec, ['healthChecks', 0, 'portIndex'], Number(e.target.value)));
	const options = Object.entries({ ...checks, [kind]: checks[kind] || kind.replace('MESOS_', '') });
	return html`
		<fieldset><legend>Health check</legend><div class="pair">
			<div class="field"><label for="health">Type</label>
				<select id="health" value=${kind} onChange=${e => choose(e.target.value)}>${options.map(([k, name]) => html`<option value=${k} disabled=${!k && others.length > 0}>${name}</option>`)}</select></div>
			${kind.includes('HTTP') && html`<${Field} label="Path" ...${text(['healthChecks', 0, 'path'])} />`}
			${index !== undefined && ports.length > 1 && html`<div class="field">
				<label for="health-port">Port to check</label>
				<select id="health-port" value=${index} onChange=${setPort}>${ports.map((p, i) =>
					html`<option value=${i}>${p.name || `Port ${i + 1}`}</option>`)}</select></div>`}
			${kind === 'COMMAND' && html`<${Field} label="Check command" lines at="/healthChecks/0/command" errors=${errors} value=${check.command?.value ?? check.command?.argv?.join(' ')} onInput=${v => set(put(spec, ['healthChecks', 0, 'command'], { value: v }))} />`}
		</div>${others.length > 0 && html`<p class="quiet">The JSON tab has ${count(others.length, 'more health check')}.</p>`}</fieldset>`;
}

/* Images of the cluster's own registry, offered while one is typed. */
function ImageNames({ id }) {
	const { value = [] } = useLoad(imageNames);
	return html`<datalist id=${id}>${value.map(name => html`<option value=${`${REGISTRY}/${name}`}></option>`)}</datalist>`;
}

/* ---- volumes ---- */

/*
 * Marathon keeps a persistent volume as a name in the sandbox; a second volume brings it to a path in the container, such as /var/lib/mysql.
 * The form shows both as one.
 */
const mountOf = (list, v) => v.persistent && v.containerPath && list.find(x => !x.persistent && x.hostPath === v.containerPath);
function withPath(list, i, text) {
	const v = list[i], mount = mountOf(list, v), others = list.filter(x => x !== mount);
	if (!text.startsWith('/')) return others.map(x => x === v ? { ...v, containerPath: text } : x);
	let name = mount ? v.containerPath : 'data';
	for (let n = 2; !mount && list.some(x => x !== v && x.containerPath === name); n++) name = 'data' + n;
	return [...others.map(x => x === v ? { ...v, containerPath: name } : x), { containerPath: text, hostPath: name, mode: mount?.mode ?? 'RW' }];
}

function Volumes({ spec, set, errors, had }) {
	/* Volumes that have data may grow; all else of them stays. */
	const kept = had ? persistent(had) : [], sizeOf = v => v.persistent && kept.find(x => x.containerPath === v.containerPath)?.persistent.size;
	const path = ['container', 'volumes'], list = getIn(spec, path) || [], replace = next => set({ ...spec, container: { ...spec.container, volumes: next } });
	/* An emptied field stays in the definition: its key tells what kind of volume it is. */
	const change = (i, more) => replace(list.map((x, k) => k === i ? { ...x, ...more } : x)), mounts = new Set(list.map(v => mountOf(list, v)).filter(Boolean)), hasImage = !!spec.container?.docker;
	const add = (volume, more) => set({ ...spec, ...more, container: { type: 'MESOS', ...spec.container, volumes: [...list, volume] } });
	const addFile = () => {
		let n = 0;
		while (spec.secrets?.['file' + n]) n++;
		add({ containerPath: '', secret: 'file' + n }, { secrets: { ...spec.secrets, ['file' + n]: { source: '' } } });
	};
	const sourceOf = v => spec.secrets?.[v.secret]?.source, users = name => [...list, ...Object.values(spec.env || {})].filter(x => x?.secret === name).length;
	const remove = i => {
		const { secret } = list[i], rest = secret && users(secret) === 1 ? put(spec, ['secrets', secret], undefined) : spec;
		const left = without(list, i).filter(v => v !== mountOf(list, list[i])), next = put(rest, path, left.length > 0 ? left : undefined);
		const isEmpty = Object.keys(next.container ?? {}).every(key => key === 'type');
		set(isEmpty ? put(next, ['container'], undefined) : next);
	};
	return html`
		<fieldset><legend>Volumes</legend>
			${[...list.entries()].filter(([, v]) => !mounts.has(v)).map(([i, v], n) => html`<div class="line" key=${n}>
				<label><span>${hasImage || !v.persistent ? 'Path in the container' : "Folder in the sandbox"}</span><input class="mono" required placeholder=${hasImage ? '/var/lib/data' : 'data'} disabled=${!!sizeOf(v)} value=${mountOf(list, v)?.containerPath ?? v.containerPath}
					onInput=${e => v.persistent && hasImage ? replace(withPath(list, i, e.target.value)) : change(i, { containerPath: e.target.value })} /></label>
				${v.persistent ? html`<label class="small"><span>Size (MiB)</span><${NumberInput} min=${sizeOf(v) || 1} required value=${v.persistent.size} onInput=${size => change(i, { persistent: { ...v.persistent, size: number(size) ?? '' } })} /></label>`
					: v.secret ? html`<label><span>Contents from the secret</span><input class="mono" required list="file-secrets" placeholder="shop/settings" value=${sourceOf(v)} onInput=${e => set(put(spec, ['secrets', v.secret], { source: e.target.value }))} /></label>`
					: v.hostPath !== undefined && html`<label><span>Path on the node</span><input class="mono" required value=${v.hostPath} onInput=${e => change(i, { hostPath: e.target.value })} /></label>`}
				${!sizeOf(v) && html`<${RemoveLine} what="volume ${v.containerPath || i + 1}" onClick=${() => remove(i)} />`}
				<${Wrong} errors=${errors} at=${'/' + [...path, i].join('/')} /></div>`)}
			<p>${!had && html`<button type="button" onClick=${() => add({ containerPath: 'data', persistent: { size: 1024 }, mode: 'RW' })}>Add a persistent volume</button> `}
				<button type="button" onClick=${() => add({ containerPath: '', hostPath: '', mode: 'RW' })}>Add a host directory</button> <button type="button" onClick=${addFile}>Add a config file</button></p>
			${list.some(v => v.secret) && html`<${SecretNames} id="file-secrets" owner=${spec.id} wanted=${list.map(sourceOf)} />`}
			${had && html`<${NoNewVolume} id=${had.id} />`}
			${!hasImage && list.some(v => v.persistent && v.containerPath?.includes('/')) && html`<p class="hint">Only containers with an image have volumes at paths such as /var/lib/data. For a command, use a folder name without slashes; the folder appears in its working directory.</p>`}
			${list.some(v => v.persistent) && html`<p class="quiet">A persistent volume stays on its node; its instance restarts there with the same data.${kept.length > 0 && ' It can grow, not shrink.'}</p>`}
		</fieldset>`;
}

/* ---- the form ---- */

const kinds = { command: 'A command', image: 'A container image', pod: 'A pod (several containers)' };
const kindOf = spec => spec.containers ? 'pod' : spec.container?.docker !== undefined ? 'image' : 'command';

/* The same service as another kind, with what both kinds have. */
function asKind(spec, kind) {
	const now = kindOf(spec);
	if (kind === now) return spec;
	const { portMappings: older, ...docker } = spec.container?.docker || {};
	if (older) return asKind({ ...spec, container: { ...spec.container, docker, portMappings: older } }, kind);
	if (kind === 'pod') return podOf(spec);
	if (now === 'pod') return asKind(appOfPod(spec), kind);
	if (kind === 'command') {
		const { container: { volumes, portMappings }, networks, ...rest } = spec;
		return { ...rest, ...(volumes?.length > 0 && { container: { type: 'MESOS', volumes } }),
			...(portMappings && { portDefinitions: portMappings.map(({ name, protocol, labels }) => ({ port: 0, name, protocol, labels })) }) };
	}
	const ports = (spec.portDefinitions || []).map(p => ({ containerPort: p.port || 80, protocol: p.protocol || 'tcp', ...(p.labels && { labels: p.labels }) }));
	return { ...put(spec, ['portDefinitions'], undefined), networks: [{ mode: 'container/bridge' }],
		container: { type: 'MESOS', ...spec.container, docker: { image: '' }, ...(ports.length && { portMappings: ports }) } };
}

/* had: the definition that runs */
function AppForm({ spec, set, errors, had }) {
	const image = kindOf(spec) === 'image', { text, num } = fieldsOf(spec, set, errors), more = !!(spec.container?.volumes?.length || spec.constraints?.length);
	return html`
		<fieldset><legend>Program</legend>
			${image && html`<${Field} label="Image" ...${text(['container', 'docker', 'image'], { required: true, list: 'images', placeholder: 'nginx:1.27', hint: 'The same name as for docker run. Without a registry, the image comes from Docker Hub.' })}
				onInput=${v => set({ ...spec, container: { ...spec.container, docker: { ...spec.container.docker, image: v } } })} /><${ImageNames} id="images" />
				<label class="check"><input type="checkbox" checked=${!!spec.container.docker.forcePullImage} onChange=${e => set(put(spec, ['container', 'docker', 'forcePullImage'], e.target.checked))} />Always pull the image when an instance starts</label>`}
			<${Field} label="Command" ...${text(['cmd'], { lines: true, required: !image && !spec.args, placeholder: image ? 'Default: the command of the image' : 'python3 -m http.server $PORT0', hint: commandHint(spec.args) })} />
		</fieldset>
		<fieldset><legend>Resources</legend><div class="pair">
			<${Field} label="Instances" ...${num(['instances'], { step: '1', required: !!had })} />
			<${Field} label="CPUs per instance" ...${num(['cpus'], { required: !!had })} />
			<${Field} label="Memory per instance (MiB)" ...${num(['mem'], { required: !!had })} />
		</div></fieldset>
		${image && spec.networks?.length === 1 && html`<${Network} spec=${spec} set=${set} />`}
		<${Ports} spec=${spec} set=${set} errors=${errors} />
		<${Health} spec=${spec} set=${set} errors=${errors} />
		<fieldset><legend>Environment</legend><${Environment} env=${spec.env} secrets=${spec.secrets} whole=${spec} owner=${spec.id} errors=${errors} set=${(env, secrets) => set(put(put(spec, ['env'], env), ['secrets'], secrets))} /></fieldset>
		<details open=${more}><summary>Volumes and placement</summary>
			<${Volumes} spec=${spec} set=${set} errors=${errors} had=${had} /><${Placement} of="app" spec=${spec} set=${set} errors=${errors} /></details>
		${persistent(spec).length === 0 && html`<${Updates} strategy=${spec.upgradeStrategy} set=${next => set({ ...spec, upgradeStrategy: next })} />`}`;
}

function Form({ spec, set, errors, known, had }) {
	const kind = kindOf(spec), { text } = fieldsOf(spec, set, errors), blank = !known && JSON.stringify(spec) === JSON.stringify(fresh());
	/* Not every field exists in every kind. Switching back without an edit restores them all. */
	const seen = useRef({}), retype = useRetyping(spec, set);
	const choose = to => {
		if (seen.current[kind] !== spec) seen.current = { [kind]: spec };
		set(seen.current[to] ||= asKind(spec, to));
	};
	return html`
		<fieldset><legend>Service</legend>
			<${Field} label="Name" ...${text(['id'], { required: true, disabled: known, autofocus: !known, hint: 'Use slashes for groups: /shop/cart is the service "cart" in the group "shop".' })} onInput=${v => retype(before => rename(before, v))} />
			${!known && html`<div class="field" role="radiogroup" aria-label="What to run"><div class="pair">${Object.entries(kinds).map(([k, name]) => html`
				<label class="check"><input type="radio" name="kind" checked=${kind === k} onChange=${() => choose(k)} />${name}</label>`)}</div></div>`}
			${blank && html`<p class="quiet">New here? <button type="button" class="plain" onClick=${() => set(example())}>Fill in an example</button> that runs without internet access.</p>`}
		</fieldset>
		${kind === 'pod' ? html`<${PodForm} spec=${spec} set=${set} errors=${errors} had=${had} />` : html`<${AppForm} spec=${spec} set=${set} errors=${errors} had=${had} />`}
		<${Labels} spec=${spec} set=${set} errors=${errors} />`;
}

/* ---- sending ---- */

/* A service that was exposed before may have another load balancer: an edit installs none. */
const installsBalancer = (spec, had) =>
	exposed(spec) && !(had && exposed(had)) && !balanced() && !mayNotDo('use packages');

/* Marathon-LB, for a service that is to be reached from outside. It may have been installed a moment ago. */
async function balance(spec, had) {
	if (!installsBalancer(spec, had)) return;
	try { await cosmos('package/install', { packageName: 'marathon-lb' }, 2); } catch (e) { if (e.status !== 409) throw e; }
}

/* Absolute ids of the apps and pods in a group's definition. */
function idsIn(group, parent = '') {
	const at = (id = '', base) => (id.startsWith('/') ? id : `${base}/${id}`).replace(/\/+/g, '/').replace(/\/$/, ''), here = at(group.id, parent);
	return [...[...(group.apps || []), ...(group.pods || [])].map(s => at(s.id, here)), ...(group.groups || []).flatMap(g => idsIn(g, here))];
}
const isGroup = spec => !!(spec.apps || spec.groups || spec.pods);

/*
 * Create an app, a pod, a group or a list of apps. Existing services stay as they are: a PUT of a
 * group would remove those that it does not list, so groups are added to the root group.
 */
async function submit(spec, force) {
	const query = force ? '?force=true' : '', group = Array.isArray(spec) ? { apps: spec } : spec;
	if (!isGroup(group)) {
		await balance(spec);
		return marathon('POST', (spec.containers ? 'pods' : 'apps') + query, spec);
	}
	const taken = idsIn(group).filter(id => rows.apps.has(id));
	if (taken.length > 0) throw new Error(`${taken.join(', ')} already ${taken.length > 1 ? 'exist' : 'exists'}. Choose another name, or edit the existing service.`);
	return marathon('POST', 'groups' + query, (group.id || '/') === '/' ? group : { id: '/', groups: [group] });
}

/* version: that which was changed, so that nobody's later change is lost. */
async function update(spec, { id, pod, version, had }, force) {
	if (Array.isArray(spec) || (spec.id ?? id).replace(/^\/*|\/+$/g, '') !== id.slice(1))
		throw new Error(`A service cannot be renamed. Set "id" to "${id}", or duplicate the service.`);
	await balance(spec, had);
	return call('PUT', '/service/marathon/v2/' + (pod ? podPath(id) + '?' : appPath(id) + '?partialUpdate=false&') + 'force=' + !!force, spec, { 'If-Match': `"${version}"` });
}

/* A pod's container without a command runs that of its image. An image's options go with its name. */
const filledParts = c => ({ ...c, ...(c.exec?.command?.shell === '' && { exec: undefined }),
	...(c.image?.id === '' && { image: undefined }) });
const withoutBlanks = spec => !spec.containers ? spec : { ...spec, containers: spec.containers.map(filledParts) };

/* A copy of `had` that gets a persistent volume needs other strategies: let Marathon choose them. */
function withFittingStrategies(spec, had) {
	if (persistent(had).length > 0 || persistent(spec).length === 0) return spec;
	const paths = spec.containers ? [['scheduling', 'upgrade'], ['scheduling', 'unreachableStrategy']]
		: [['upgradeStrategy'], ['unreachableStrategy']];
	const untouched = path => JSON.stringify(getIn(spec, path)) === JSON.stringify(getIn(had, path));
	return paths.filter(untouched).reduce((next, path) => put(next, path, undefined), spec);
}

/* What a change does to what runs. */
function effect(before, after) {
	const rest = spec => { const { instances, ...other } = spec; return asText({ ...other, scaling: undefined }); };
	const n = rows.apps.get(before.id)?.tasksRunning ?? 0;
	if (asText(before) === asText(after)) return 'No changes yet.';
	if (rest(before) === rest(after)) return 'Only the number of instances changes; running instances are not restarted.';
	return n > 0 ? replacement(after, n) : 'Nothing is running, so nothing is restarted.';
}

/* Ports outside that lead to another service already: Marathon-LB gives each to one. */
async function takenPorts(spec) {
	const outside = s => (portsOf(s) || []).map((p, i) => publicPort(s, p, i)).filter(Boolean);
	const wanted = exposed(spec) ? outside(spec) : [], self = spec.id?.replace(/^\/*/, '/');
	if (wanted.length === 0) return [];
	const [{ apps }, pods] = await Promise.all([
		marathon('GET', 'apps?label=HAPROXY_GROUP'), marathon('GET', 'pods')]);
	return [...apps, ...pods].filter(a => exposed(a) && a.id !== self)
		.flatMap(a => outside(a).filter(port => wanted.includes(port)).map(port => `${a.id} already uses the public port ${port}. Choose another port.`));
}

/* What Marathon would say of a definition. It names fields that it does not know, and ignores, only if all values are right: so ask again without the wrong ones. */
async function tryOut(spec, known) {
	const ask = one => marathon('PUT', 'groups?dryRun=true&partialUpdate=true', { id: '/', [one.containers ? 'pods' : 'apps']: [one] });
	try { return (await ask(spec)).warnings || []; } catch (e) {
		const wrong = e.fields.map(f => norm(f.path).split('/').slice(3)).filter(at => at.length > 0);       /* behind "/apps/0" */
		const right = wrong.length > 0 ? await ask(wrong.reduce((s, at) => put(s, at, undefined), spec)).catch(() => ({})) : {};
		return [...(known ? e.fields.map(f => f.text) : []), ...(right.warnings || [])];
	}
}

/* Resources of an instance that no agent could offer, even an empty one */
function tooLarge(spec) {
	const agents = [...rows.nodes.values()].filter(n => n.cpus);
	const parts = Array.isArray(spec.containers) ? spec.containers.map(c => c?.resources) : [spec];
	return Object.entries({ cpus, mem: memory }).flatMap(([what, text]) => {
		const needed = parts.reduce((sum, p) => sum + (p?.[what] || 0), 0), most = Math.max(...agents.map(n => n[what][1]));
		return agents.length > 0 && needed > most ? [`No node has ${text(needed)}; the largest has ${text(most)}. New instances will wait.`] : [];
	});
}

/* The host names and internal addresses in a definition, which can have any shape. */
const ADDRESS = /"(?:HAPROXY_\d+_VHOST|VIP_\w+|DCOS_SERVICE_NAME)":"([^"]+)"/g;
const addressesOf = spec => [...JSON.stringify(spec).matchAll(ADDRESS)].flatMap(m => m[1].split(','));

/* The warning for a copy that would get requests meant for its original. */
function sharedWith(original, spec) {
	const taken = addressesOf(original);
	const shared = [...new Set(addressesOf(spec))].filter(name => taken.includes(name));
	return shared.length === 0 ? [] : [`${original.id} also uses ${shared.join(', ')}, `
		+ 'so the copy may get its requests. Change this unless you want that.'];
}

function useWarnings(spec, known) {
	const [list, set] = useState([]), text = JSON.stringify(spec);
	useEffect(() => {
		let current = true;
		const timer = setTimeout(async () => {
			const warnings = spec.id?.length > 1 && !isGroup(spec) ? await tryOut(spec, known) : [];
			const taken = await takenPorts(spec).catch(() => []);
			if (current) set([...taken, ...tooLarge(spec), ...warnings.map(w => w.replace(`${spec.id}: `.replace(/^\/*/, '/'), '').replace('was ignored', 'is ignored'))]);
		}, 400);
		return () => { current = false; clearTimeout(timer); };
	}, [text]);
	return list;
}

/*
 * What was typed earlier and not sent. Broken JSON cannot be rebased yet: it keeps its old base
 * and version, so that saving it finds the changes made since.
 */
function draftOf(name, now) {
	const kept = store.get(name);
	if (!kept?.base || Array.isArray(kept.spec) || asText(kept.base) === asText(now)) return kept;
	if (kept.text !== null && parse(kept.text).error)
		return { ...kept, stale: { first: kept.base, version: kept.version } };
	return { ...kept, spec: rebase(kept.base, kept.spec, now), text: null };
}

/* The form takes numbers that were written as text for numbers, and null for a missing field. */
const numeric = /^(cpus|mem|disk|gpus|instances|size|port|\w+Port|portIndex|\w+Seconds|maxConsecutiveFailures)$/, free = /^(env|environment|labels)$/;
function withNumbers(value, key = '') {
	if (typeof value === 'string') return numeric.test(key) && value.trim() !== '' && Number.isFinite(Number(value)) ? Number(value) : value;
	if (!value || typeof value !== 'object' || free.test(key)) return value;
	if (Array.isArray(value)) return value.map(x => withNumbers(x));
	const given = Object.entries(value).filter(([, v]) => v !== null);
	return Object.fromEntries(given.map(([k, v]) => [k, withNumbers(v, k)]));
}

/* Older definitions have "ports", which Marathon refuses beside the form's "portDefinitions". */
function withPortDefinitions(spec) {
	const { ports, ...rest } = spec;
	if (!Array.isArray(ports) || spec.portDefinitions || spec.ipAddress || bridged(spec)) return spec;
	return { ...rest, portDefinitions: ports.map(port => ({ port, protocol: 'tcp' })) };
}

/* "Add a port" goes on in the new line, whose first field is selected: the next key is in its place. */
function toNewLine(e) {
	const button = e.target.closest('button'), box = button?.closest('fieldset');
	if (!box || !/^Add /.test(button.textContent)) return;
	const above = line => line.compareDocumentPosition(button) & Node.DOCUMENT_POSITION_FOLLOWING;
	requestAnimationFrame(() =>
		[...box.querySelectorAll('.line')].findLast(above)?.querySelector('input')?.select());
}

/* Errors of values that are still as they were when they were sent */
const unchanged = (fields, sent, now) => fields.filter(f => { const at = norm(f.path).split('/').filter(Boolean); return JSON.stringify(getIn(sent, at)) === JSON.stringify(getIn(now, at)); });

/* What the form does not say at its fields */
function notAtFields(error) {
	const rest = (error.fields || []).filter(f => !document.getElementById(norm(f.path).replace(/\W/g, '-')));
	return { message: rest.length > 0 || !error.fields?.length ? error.message : 'The definition is not valid. Correct the marked fields.', fields: rest };
}

function Editor({ first: opened, known, pod, old, version, draft, original }) {
	const [kept] = useState(() => draftOf(draft, opened)), [base, setBase] = useState(kept?.stale ?? { first: opened, version }), { first } = base;
	const [restored, setRestored] = useState(!!kept && !old && (asText(kept.spec) !== asText(first) || (kept.text !== null && !!parse(kept.text).error)));
	const [spec, setSpec] = useState(kept?.spec || first), [text, setText] = useState(kept?.text ?? null), [json, setJson] = useState(!!kept?.json);
	const form = useRef(), parsed = text === null ? { value: spec } : parse(text);
	/* Who only looks leaves nothing behind. A layout effect runs even if the user leaves the page at once. */
	useLayoutEffect(() => parsed.error || asText(spec) !== asText(first) ? store.set(draft, { spec, text, json, base: first, version: base.version }) : store.drop(draft), [spec, text, json, first]);
	/* GET /v2/apps/ID wraps the definition in "app". */
	const typed = value => { const p = parse(value); setText(value); if (p.value) setSpec(p.value.app ?? p.value); };
	const filled = next => { setSpec(next); setText(null); };
	const formable = !Array.isArray(spec) && !isGroup(spec);
	const sent = useRef(null);
	const change = useChange(async (force, wanted) => {
		if (parsed.error) throw new Error(parsed.error);
		sent.current = spec;
		if (!known) return submit(withFittingStrategies(withoutBlanks(spec), first), force);
		try { return await update(withoutBlanks(spec), { id: known, pod, version: base.version, had: first }, force); } catch (e) {
			if (e.status !== 412) throw e;
			const { spec: newest } = await definition(known), now = JSON.parse(asText(newest));
			if (!wanted()) throw new Error(`${known} was changed meanwhile. Save again.`);       /* the user may have typed more */
			const earlier = change.unsure.splice(0, change.unsure.length - 1);       /* the last is this save */
			const merged = rebaseAll([first, ...earlier], spec, now);
			if (asText(merged) === asText(now)) return null;       /* it has all these changes already */
			setBase({ first: now, version: newest.version });
			filled(merged);
			throw new Error(`${earlier.length > 0 ? 'Your earlier save or someone' : 'Someone'} else changed ${known} while you were editing. The form now has both sets of changes. Review them and save again.`);
		}
	}, made => {
		const id = known || (formable && made?.id);
		toast(known ? `${known} is being updated` : `${id || 'The service'} is starting`);
		go('services', ...(id ? ['detail', id] : []));
	}, { draft, value: spec });
	const same = known && change.unsure.length === 0 && asText(spec) === asText(first);
	const { error: refused, busy } = change, errors = unchanged(refused?.fields || [], sent.current, spec), error = refused?.fields?.length > 0 && errors.length === 0 ? null : refused;
	const warnings = [...(original ? sharedWith(original, spec) : []), ...useWarnings(spec, known)];
	useEffect(() => { if (refused) (form.current.querySelector('[aria-invalid=true]') || form.current.querySelector('.problem'))?.focus(); }, [refused]);
	const why = known ? mayNot('update', 'service', known) : mayNotCreate('service');
	const discard = () => {
		setRestored(false);
		change.stop();
		setBase({ first: opened, version });
		filled(opened);
	};
	const tab = (name, on) => html`<button type="button" role="tab" aria-selected=${json === on} disabled=${!on && (!formable || !!parsed.error)} onClick=${() => { setJson(on); if (!on && text !== null) filled(withPortDefinitions(withNumbers(spec))); }}>${name}</button>`;
	return html`
		<form ref=${form} class="edit" onSubmit=${change.submit} onClick=${toNewLine}>
			<div class="switch" role="tablist" aria-label="Editor">${tab('Form', false)}${tab('JSON', true)}</div>
			${error && html`<${Problem} error=${json ? error : notAtFields(error)} />`}
			${why && html`<p class="hint">${why}</p>`}
			${original?.labels?.DCOS_PACKAGE_NAME && html`<p class="hint">The copy is a plain service:
				${' '}the catalogue will not list, update or uninstall it.</p>`}
			${restored && html`<${Restored} discard=${discard} />`}
			<div class=${known ? 'beside' : ''} inert=${busy}>
				<div>${json || !formable ? html`<${Code} label="Definition as JSON" value=${text ?? asText(spec)} onInput=${typed} wrong=${!!parsed.error} />`
					: html`<${Guarded}><${Form} spec=${spec} set=${filled} errors=${errors} known=${known} had=${known && first} /><//>`}</div>
				${known && !parsed.error && html`<section><h2>Changes</h2><p>${effect(first, spec)}</p>${asText(first) !== asText(spec) && html`<${Diff} before=${asText(first)} after=${asText(spec)} />`}</section>`}
			</div>
			<${Waiting} change=${change} />
			<div class="buttons sticky">
				<div class="said" role="status">${parsed.error ? html`<div class="bad-text">${parsed.error}</div>` : warnings.filter(t => !refused?.fields?.some(f => f.text === t)).map(t => html`<div class="wait-text">${t}</div>`)}
					${installsBalancer(spec, known && first) && html`<div>This needs the load balancer
						${' '}Marathon-LB. It will be installed together with the service.</div>`}</div>
				<button type="button" onClick=${() => { store.drop(draft); history.length > 1 ? history.back() : go('services'); }}>Cancel</button>
				<button class="primary" disabled=${busy || !!parsed.error || same || !!why}>${busy ? 'Saving…' : known ? 'Save changes' : 'Run service'}</button>
			</div>
		</form>`;
}

/*
 * Another service like an existing one, but without its ports. It has no "managedBy" either:
 * `dcos apply --prune` would find no file for it, and remove it. Nor has it a package's labels,
 * whose options and framework are those of the original; the migration labels need that framework.
 */
function copyOf(spec) {
	const next = JSON.parse(asText(spec)), free = p => ({ ...p, ...(p.port && { port: 0 }), ...(p.servicePort && { servicePort: 0 }) });
	for (const path of [['portDefinitions'], ['container', 'portMappings']]) if (getIn(next, path)) getIn(next, path).forEach((p, i, all) => { all[i] = free(p); });
	for (const name in next.labels) if (/^DCOS_(PACKAGE|MIGRATION_API)_/.test(name)) delete next.labels[name];
	return rename(put(next, ['managedBy'], undefined), spec.id + '-copy');
}

/* The next release would undo a change to a Compose service, so its form only shows what the project's files have made. */
const Derived = ({ spec, project = groupOf(spec.id) }) => html`
	<div class="edit">
		<div class="hint between"><span>This service is made from the files of the project ${project.slice(1)}. Change it there.</span>
			<span class="actions"><a class="button" href=${projectLink(project, 'variables')}>Change variables</a><a class="primary" href=${projectLink(project, 'files')}>Edit the files</a></span></div>
		<fieldset class="bare" disabled><${Guarded}><${Form} spec=${spec} set=${() => {}} errors=${[]} known=${spec.id} had=${spec} /><//></fieldset>
	</div>`;

/* cpus, mem: what a waiting service was advised to have */
export default function Edit({ id, version, group, image, tried, like, cpus, mem }) {
	const state = useLoad(async () => {
		if (like) return definition(like).then(({ spec }) => ({ first: copyOf(spec), original: spec }));
		if (!id) return { first: tried ? example() : fresh(group, image) };
		const { pod, spec } = await definition(id), now = JSON.parse(asText(spec)), newest = spec.version;
		const old = version && JSON.parse(asText(await marathon('GET', pod ? podPath(id, '::versions/' + version) : appPath(id, '/versions/' + version))));
		const advised = !pod && (cpus || mem) && { ...now, ...(cpus && { cpus: Number(cpus) }), ...(mem && { mem: Number(mem) }) };
		return { pod, first: now, old: old || advised, newest };
	}, [id, version, cpus, mem]);
	const draft = 'draft:' + (id || 'new' + (image || '') + (tried ? ' example' : '') + (like ? ' like ' + like : ''))
		+ (version || '') + (cpus ? ' cpus ' + cpus : '') + (mem ? ' mem ' + mem : '');
	return html`
		<${Page} title=${id ? `Edit ${id}` : 'Run a service'} path=${[['Services', '#/services'], ...(id ? [[id.slice(1), link('services', 'detail', id)]] : [])]}>
			<${Loaded} from=${state}>${({ pod, first, old, newest, original }) => {
				if ((original ?? first).managedBy?.startsWith('compose:')) return html`<${Derived} spec=${original ?? first} />`;
				if (old && !store.get(draft)) store.set(draft, { spec: { ...old, ...(pod ? { scaling: first.scaling } : { instances: first.instances }) }, text: null, json: false });
				return html`<${Editor} first=${first} known=${id} pod=${pod} old=${old} version=${newest} draft=${draft} original=${original} />`;
			}}<//>
		<//>`;
}
