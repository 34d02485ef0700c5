/* SPDX-License-Identifier: Apache-2.0 */
/* The steps of the installer: setup writes config.yaml, each other step is started and then looked at until it has ended. */
const steps = [['begin', 'Begin'], ['setup', 'Setup'], ['preflight', 'Pre-Flight'], ['deploy', 'Deploy'], ['postflight', 'Post-Flight'], ['success', 'Success']];
const main = document.querySelector('main');
let shown = 0;                         /* counts views: what an old one still waits for is dropped */

function el(name, properties = {}, ...children) {
	const e = document.createElement(name);
	for (const [key, value] of Object.entries(properties)) {
		if (key === 'class') e.className = value;
		else if (key.startsWith('on')) e.addEventListener(key.slice(2), value);
		else if (value === true) e.setAttribute(key, '');
		else if (value !== false && value != null) e.setAttribute(key, value);
	}
	e.append(...children.flat().filter(c => c != null));
	return e;
}

async function ask(method, path, body) {
	const answer = await fetch('/api/v1/' + path, { method, body, headers: body ? { 'Content-Type': 'application/json' } : {} });
	if (answer.status === 403) location.reload();          /* the installer was started again, and wants a code */
	return { ok: answer.ok, body: await answer.json() };
}

function show(step, title, ...content) {
	const at = steps.findIndex(s => s[0] === step);
	document.querySelector('.steps').replaceChildren(...steps.map(([, text], i) =>
		el('li', { class: i < at ? 'done' : '', 'aria-current': i === at ? 'step' : null }, text)));
	const heading = el('h1', { tabindex: -1 }, title);
	main.replaceChildren(heading, ...content.filter(c => c != null));
	heading.focus();
	return ++shown;
}

const button = (text, onclick, kind = '') => el('button', { type: 'button', class: kind, onclick }, text);

/* ---- begin ---- */

function begin() {
	show('begin', 'Install DC/OS on your machines',
		el('p', { class: 'quiet' }, 'Three steps: check the machines, install them, and see whether all services are ready. Each can be repeated.'),
		el('section', { class: 'card' },
			el('h2', {}, 'What you need'),
			el('ul', {},
				el('li', {}, 'machines with Linux 5.3 or newer that reach each other: one, three or five servers or masters, and any number of agents'),
				el('li', {}, 'a user who may log in to all of them over SSH: root, or one who can use sudo without a password'),
				el('li', {}, 'the private key of this user, or an ssh-agent that the installer was started with')),
			el('div', { class: 'buttons' }, button('Begin Installation', setup, 'primary'))));
}

/* ---- setup ---- */

const presets = {
	'': ['Find it automatically', ''],
	aws: ['AWS', "#!/bin/sh\nip -4 -o route get 192.0.2.1 | sed 's/.* src \\([^ ]*\\).*/\\1/'\n"],
	azure: ['Azure', "#!/bin/sh\nip -4 -o addr show dev eth0 | awk '{ sub(\"/.*\", \"\", $4); print $4; exit }'\n"],
	gce: ['Google Cloud', "#!/bin/sh\ncurl -fsSL -H 'Metadata-Flavor: Google' http://169.254.169.254/computeMetadata/v1/instance/network-interfaces/0/ip\n"],
	own: ['A script of your own', '#!/bin/sh\n'],
};
/* config.yaml may have lists as JSON in a string, and booleans as strings. */
const list = value => Array.isArray(value) ? value.join(', ') : String(value ?? '').replace(/^\[\s*("[^]*")?\s*\]$/, '$1').replaceAll('"', '');
const isOn = value => String(value) !== 'false';
const modes = {
	strict: 'Strict: everybody logs in',
	permissive: 'Permissive: users log in, frameworks need not',
	disabled: 'Disabled: whoever reaches the cluster controls it',
};
const modeOf = config => config.security || (isOn(config.oauth_enabled) || config.superuser_username ? 'strict' : 'disabled');

/* The file that config.yaml names as its script, unless it is the one whose text the API returns. */
function scriptFile(config) {
	const file = config.ip_detect_filename ?? config.ip_detect_path ?? '';
	return config.ip_detect_contents != null || file.split('/').pop() === 'ip-detect' ? '' : file;
}
const scriptOf = config => config.ip_detect_contents ?? (scriptFile(config) ? '' : config.ip_detect_script ?? '');
const words = text => text.split(/[\s,]+/).filter(Boolean);

function field(name, label, hint, input) {
	input.id = input.name = name;
	input.setAttribute('aria-describedby', `${name}-hint ${name}-error`);
	return el('div', { class: input.localName === 'textarea' ? 'wide' : '' }, el('label', { for: name }, label), input,
		el('span', { class: 'hint', id: name + '-hint' }, hint), el('span', { class: 'error', id: name + '-error', role: 'alert' }));
}

function check(name, label, hint, checked) {
	return el('div', {}, el('label', {}, el('input', { type: 'checkbox', name, checked }), label), el('span', { class: 'hint' }, hint));
}

function area(value, properties = {}) {
	const t = el('textarea', { spellcheck: 'false', autocomplete: 'off', ...properties });
	t.value = value ?? '';
	return t;
}

function keyField(config) {
	const text = area(config.ssh_key, { placeholder: '-----BEGIN OPENSSH PRIVATE KEY-----' });
	const file = el('input', { type: 'file', 'aria-label': 'Read the key from a file', onchange: async () => { text.value = await file.files[0].text(); } });
	const whole = field('ssh_key', 'Private SSH key', 'Without a passphrase. Leave it empty to use the ssh-agent of the installer.', text);
	whole.insertBefore(file, whole.querySelector('.error'));
	return whole;
}

function addressFields(config) {
	const script = area(scriptOf(config)), file = scriptFile(config);
	const select = el('select', { 'aria-label': 'How machines find their own address', onchange: () => { script.value = presets[select.value][1]; reveal(); } },
		Object.entries(presets).map(([value, [text]]) => el('option', { value }, file && !value ? `The script ${file}` : text)));
	const whole = field('ip_detect_script', 'Address of each machine',
		'A script that prints the one IPv4 address by which other machines reach this one.', script);
	const reveal = () => { script.hidden = select.value === ''; };
	select.value = script.value ? 'own' : '';
	whole.insertBefore(select, script);
	reveal();
	return whole;
}

/* Keys that would override a changed field have to change with it. */
function scriptValues(script, config) {
	if (script === scriptOf(config)) return {};
	if (!script.trim()) return { ip_detect_contents: '' };
	const overriding = ['ip_detect_contents', 'ip_detect_filename'].filter(key => key in config);
	return { ip_detect_script: script, ...Object.fromEntries(overriding.map(key => [key, null])) };
}

function securityField(config) {
	const select = el('select', {}, Object.entries(modes).map(([value, text]) => el('option', { value }, text)));
	select.value = modeOf(config);
	return field('security', 'Security', 'With logins, the password of the administrator is shown after the installation.', select);
}

/* DC/OS' open installer lacks the key `security`, so the key is written only where it is needed. */
function securityValues(mode, config) {
	const values = { oauth_enabled: mode !== 'disabled' };
	return modeOf({ ...config, ...values }) === mode ? values : { ...values, security: mode };
}

/* config.yaml stays valid for DC/OS' own installer while these fields are empty. */
function serverValues(f, config) {
	const given = { server_list: words(f.server_list.value), acme_contact: f.acme_contact.value.trim() };
	return Object.fromEntries(Object.entries(given).filter(([key, value]) => value.length > 0 || key in config));
}

function values(form, config) {
	const f = form.elements;
	return {
		master_list: words(f.master_list.value), agent_list: words(f.agent_list.value), public_agent_list: words(f.public_agent_list.value),
		public_ip_address: f.public_ip_address.value.trim(), ssh_user: f.ssh_user.value.trim(), ssh_port: Number(f.ssh_port.value) || f.ssh_port.value,
		ssh_key: f.ssh_key.value, resolvers: words(f.resolvers.value), telemetry_enabled: f.telemetry_enabled.checked,
		...serverValues(f, config), ...scriptValues(f.ip_detect_script.value, config), ...securityValues(f.security.value, config),
	};
}

function showErrors(form, errors) {
	const unknown = [];
	for (const e of form.querySelectorAll('.error')) e.textContent = '';
	for (const e of form.querySelectorAll('[aria-invalid]')) e.removeAttribute('aria-invalid');
	for (const [key, message] of Object.entries(errors)) {
		const place = document.getElementById(key + '-error');
		if (!place) unknown.push(`${key}: ${message}`);
		else {
			place.textContent = message[0].toUpperCase() + message.slice(1);
			form.elements[key].setAttribute('aria-invalid', 'true');
		}
	}
	form.querySelector('#other-error').textContent = unknown.join('\n');
	(form.querySelector('[aria-invalid]') ?? form.querySelector('.primary')).focus();
}

async function save(event) {
	event.preventDefault();
	const form = event.target, run = form.querySelector('.primary');
	run.disabled = true;
	try {
		const { body: config } = await ask('GET', 'configure');
		let answer = await ask('POST', 'configure', JSON.stringify(values(form, config)));
		if (answer.ok) answer = await ask('GET', 'configure/status');
		run.disabled = false;
		if (answer.ok) start('preflight');
		else showErrors(form, answer.body);
	} catch {
		run.disabled = false;
		showErrors(form, { installer: 'it does not answer; is it still running?' });
	}
}

async function setup() {
	const { body: config } = await ask('GET', 'configure'), { body: type } = await ask('GET', 'configure/type');
	const input = (value, properties = {}) => el('input', { value, autocomplete: 'off', spellcheck: 'false', ...properties });
	const form = el('form', { novalidate: true, onsubmit: save },
		type.message ? el('p', { class: 'card' }, type.message) : null,
		el('section', { class: 'card' }, el('h2', {}, 'Machines'), el('div', { class: 'fields' },
			field('server_list', 'Server addresses', 'One, three or five, separated by commas or lines. Each is master, agent and edge at once; a small site needs nothing else.', area(list(config.server_list))),
			field('master_list', 'Master addresses', 'Instead of servers, for large clusters: one, three or five that run no apps.', area(list(config.master_list))),
			field('agent_list', 'Private agent addresses', 'They run your apps.', area(list(config.agent_list))),
			field('public_agent_list', 'Public agent addresses', 'They run what is to be reached from outside, such as load balancers.', area(list(config.public_agent_list))),
			field('public_ip_address', 'Public IP of a master', 'Where you log in afterwards, if it differs from the first master’s address.', input(config.public_ip_address ?? '')))),
		el('section', { class: 'card' }, el('h2', {}, 'SSH'), el('div', { class: 'fields' },
			field('ssh_user', 'User', 'root, or a user of sudo.', input(config.ssh_user ?? 'root')),
			field('ssh_port', 'Port', '', input(config.ssh_port ?? 22, { inputmode: 'numeric' })),
			keyField(config))),
		el('section', { class: 'card' }, el('h2', {}, 'Cluster'), el('div', { class: 'fields' },
			field('resolvers', 'Upstream DNS servers', 'For names outside the cluster. None: those of each machine.', input(list(config.resolvers))),
			field('acme_contact', 'Email address for HTTPS', 'Optional. Servers get certificates from Let’s Encrypt for the host names of your apps.', input(config.acme_contact ?? '')),
			addressFields(config),
			securityField(config),
			check('telemetry_enabled', 'Telemetry', 'This version has none to send. The choice is kept in config.yaml.', isOn(config.telemetry_enabled)))),
		el('p', { class: 'error', id: 'other-error', role: 'alert' }),
		el('div', { class: 'buttons' }, el('button', { class: 'primary' }, 'Run Pre-Flight')));
	show('setup', 'Describe the cluster', form);
}

/* ---- the steps on the machines ---- */

const texts = {
	preflight: { title: 'Pre-Flight', busy: 'Checking the machines …', good: 'All machines are ready.', next: ['Deploy', () => start('deploy')], again: 'Check again' },
	deploy: { title: 'Deploy', busy: 'Installing the machines …', good: 'All machines are installed.', next: ['Run Post-Flight', () => start('postflight')], again: 'Retry' },
	postflight: { title: 'Post-Flight', busy: 'Checking the services …', good: 'All services are ready.', next: ['Continue', success], again: 'Look again' },
};
const kinds = { server: 'server', master: 'master', agent: 'agent', public_agent: 'public agent' };
const states = { unstarted: 'waiting', running: 'working …', success: 'done', failed: 'failed', terminated: 'not begun' };

async function start(action, again = false) {
	const answer = await ask('POST', 'action/' + action, JSON.stringify(again ? { retry: true } : {}));
	watch(action, answer.ok ? '' : answer.body.errors);
}

/* What went wrong: the checks that failed, or all that was said. */
function reasons(host) {
	const repeated = (c, line) => c.stderr.some(remedy => remedy.startsWith(line.trim() + '; '));
	const lines = host.commands.flatMap(c => [...c.stdout.filter(l => !repeated(c, l)), ...c.stderr]).filter(l => l.trim());
	const failed = lines.filter(l => l.includes('FAIL'));
	return (failed.length > 0 ? failed : lines.slice(-8)).join('\n');
}

function machines(hosts) {
	return el('ul', { class: 'machines' }, hosts.map(([name, host]) => el('li', {},
		el('span', { class: 'address' }, name.replace(/:22$/, '')), el('span', { class: 'quiet' }, kinds[host.tags.role]),
		el('span', { class: host.host_status }, states[host.host_status]),
		host.host_status === 'failed' ? el('pre', {}, reasons(host)) : null)));
}

function result(action, state, current, problem) {
	const text = texts[action], hosts = Object.entries(state.hosts ?? {});
	const running = current.current_action === action;
	const done = hosts.filter(([, h]) => h.host_status !== 'running' && h.host_status !== 'unstarted').length;
	const bad = hosts.filter(([, h]) => h.host_status === 'failed').length;
	const good = !running && !problem && !current.message && hosts.length > 0 && hosts.every(([, h]) => h.host_status === 'success');
	const message = running ? text.busy : good ? text.good : problem || (bad > 0 ? `${bad} of ${hosts.length} machines failed. Mend them, then repeat this step.` : hosts.length === 0 ? 'The setup has changed. Repeat this step.' : current.message || 'It ended before all machines were done.');
	return [
		el('p', { class: running ? 'quiet' : good ? 'success' : 'failed', role: 'status' }, message),
		el('progress', { max: hosts.length || 1, value: running ? done : hosts.length, 'aria-label': text.title }),
		el('section', { class: 'card' }, machines(hosts)),
		running ? null : el('div', { class: 'buttons' },
			el('a', { class: 'button first', href: '/api/v1/logs', download: 'dcos-install.log' }, 'Download logs'),
			good && action !== 'preflight' ? null : button('Back to Setup', setup), good ? null : button(text.again, () => start(action, true), 'primary'),
			good ? button(...text.next, 'primary') : null),
	].filter(Boolean);
}

async function watch(action, problem) {
	const place = el('div'), view = show(action, texts[action].title, place);
	let before = '';
	for (let running = true; running && view === shown; await new Promise(done => setTimeout(done, 400))) {
		try {
			const { body: current } = await ask('GET', 'action/current'), { body: state } = await ask('GET', 'action/' + action);
			const now = JSON.stringify([current, state]);
			running = current.current_action === action;
			if (now !== before && view === shown) place.replaceChildren(...result(action, state, current, problem));
			before = now;
		} catch {
			place.replaceChildren(el('p', { class: 'failed', role: 'status' }, 'The installer does not answer. Is it still running?'));
			before = '';
		}
	}
}

/* ---- success ---- */

async function success() {
	const { body: where } = await ask('GET', 'success'), { body: current } = await ask('GET', 'action/current'), { body: config } = await ask('GET', 'configure');
	const href = where.success || 'http://' + (config.public_ip_address || [config.master_list].flat()[0]);
	show('success', 'DC/OS is installed',
		el('section', { class: 'card' },
			el('p', {}, where.master_count ? `${where.master_count} ${where.master_count === 1 ? 'master' : 'masters'}, ${where.agent_count} ${where.agent_count === 1 ? 'agent' : 'agents'}.` : 'The masters serve. Add agents with `dcos-node install agent`.'),
			current.warning ? el('p', { class: 'failed', role: 'status' }, current.warning) : null,
			current.kept ? el('p', { role: 'status' }, current.kept) : null,
			current.login ? el('p', { class: 'login' }, current.login) : null,
			current.login ? el('p', { class: 'quiet' }, 'Write the password down: it is not stored. The installer’s terminal shows it, too.') : null,
			el('div', { class: 'buttons' }, el('a', { class: 'button first', href: '/api/v1/logs', download: 'dcos-install.log' }, 'Download logs'),
				el('a', { class: 'button primary', href }, 'Log In To DC/OS'))));
}

/* After a reload, go on where the installer is. */
async function resume() {
	for (const action of ['postflight', 'deploy', 'preflight'])
		if ((await ask('GET', 'action/' + action)).body.hosts) return watch(action, '');
	return begin();
}
resume();
