/* SPDX-License-Identifier: Apache-2.0 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { journey, finish, accessible, pages, show, wait, dcos, node, base } from './journey.mjs';

const settled = () => wait('the deployment ends', () => !dcos('marathon', 'deployment', 'list', '--json').includes('/web'));
const app = id => JSON.parse(dcos('marathon', 'app', 'show', id));
const press = (page, ...names) => names.reduce((done, name) => done.then(() => page.getByRole('button', { name, exact: true }).first().click()), Promise.resolve());
const choose = async (page, menu, item) => { await press(page, menu); await page.getByRole('menuitem', { name: item }).click(); };

journey('from an empty cluster to a running, scaled, exposed service with its log open', async page => {
	await press(page, 'DC/OS views');
	await page.getByRole('link', { name: 'Services', exact: true }).click();
	await page.getByRole('link', { name: 'Run a service' }).first().click();
	await page.getByLabel('Name', { exact: true }).fill('/Web_1');
	await page.getByRole('textbox', { name: 'Command' }).fill('echo so it begins; exec python3 -m http.server $PORT0');
	await press(page, 'Add a port');
	await page.getByLabel('Expose publicly').check();
	await page.getByText('It will be installed together with the service').waitFor();      /* Marathon-LB */
	await press(page, 'Run service');
	await page.locator('#-id-note.wrong').waitFor();                       /* the API's word at the field; nothing is lost */
	await page.getByLabel('Name', { exact: true }).fill('/web');
	await press(page, 'Run service');
	await page.locator('.pagehead').getByText('1 of 1 instance').waitFor();
	await press(page, 'Scale…');
	await page.getByRole('spinbutton', { name: 'Instances' }).fill('2');
	await page.keyboard.press('Enter');
	await page.locator('.pagehead').getByText('2 of 2 instances').waitFor();
	await page.getByRole('table', { name: 'Instances' }).getByRole('link', { name: /^Log of/ }).nth(1).waitFor();
	if (app('web').instances !== 2) throw new Error('Marathon does not know of it');
	const outside = await page.locator('.reach a').first().getAttribute('href');
	await wait('it answers outside', async () => (await page.request.get(outside).catch(() => null))?.ok());
	await page.getByRole('table', { name: 'Instances' }).getByRole('link', { name: /^Log of/ }).first().click();
	await page.getByRole('log').getByText('so it begins').waitFor();
});

journey('the dashboard shows the last hour, day and week', async page => {
	const AGES = { '1h': 1800, '1day': 43200, '1week': 302400 }, SHARES = { '1h': 0.1, '1day': 0.2, '1week': 0.3 };
	/* The cluster is minutes old: each real answer gets samples that only its span has. */
	await page.route('**/metrics/v0/history/node?since=*', async route => {
		const response = await route.fetch(), h = await response.json(), span = new URL(route.request().url()).searchParams.get('since');
		const sample = age => [Math.floor(Date.now() / 1000) - age, 4 * SHARES[span], 0, null, null, null];
		await route.fulfill({ response, json: { ...h, cpus: 4, samples: [sample(AGES[span]), sample(0)] } });
	});
	await show(page, 'dashboard');
	const spans = page.getByRole('group', { name: 'Show the last' });
	for (const [name, label] of [['Day', /^CPU used: 20 % now/], ['Week', /^CPU used: 30 % now.* since .*\p{L}/u], ['Hour', /^CPU used: 10 % now.* since \d+:\d+$/]]) {
		await spans.getByRole('button', { name }).click();
		await page.getByRole('img', { name: label }).waitFor();
		assert.deepEqual(await spans.getByRole('button', { pressed: true }).allTextContents(), [name]);
	}
	await page.unrouteAll({ behavior: 'ignoreErrors' });
});

journey('search a log, look at its folder, type into a terminal', async page => {
	await page.goto(base + '/#/tasks?find=web.');
	await page.getByRole('link', { name: /^Log of/ }).first().click();
	await page.getByPlaceholder('Search').fill('BEGINS');
	await page.getByText('1 line').waitFor();
	await page.getByRole('button', { name: 'so it begins' }).click();
	await page.getByText('following').waitFor();
	await page.getByRole('link', { name: 'Files' }).click();
	await page.getByRole('table', { name: 'Files' }).getByRole('link', { name: 'stderr', exact: true }).waitFor();
	await page.getByRole('link', { name: 'Terminal' }).click();
	await page.getByText('connected', { exact: true }).waitFor();
	await page.keyboard.type('echo $((6 * 7)) | sed s/^/it.is./\n');
	await page.locator('.xterm-rows').getByText('it.is.42').waitFor();
	await page.keyboard.type('n=43; sleep 4456 & echo after.$n\n');
	await page.locator('.xterm-rows').getByText('after.43').waitFor();
	for (const p of JSON.parse(node('status', '--json')).processes)
		if (p.role === 'agent') process.kill(p.pid, 'SIGKILL');
	await page.keyboard.type('echo still.$n\n');
	await page.locator('.xterm-rows').getByText('still.43').waitFor();
	await page.goto('about:blank');
	await wait('the shell ends with the page', () => spawnSync('pgrep', ['-fx', 'sleep 4456']).status === 1);
});

journey('suspend, resume, restart, change and remove a service', async page => {
	await page.goto(base + '/#/services/detail/%2Fweb');
	await choose(page, 'More actions', 'Suspend');
	await press(page, 'Suspend');
	await page.locator('.pagehead').getByText('suspended').waitFor();
	await press(page, 'Resume…');
	await page.getByRole('spinbutton', { name: 'Instances' }).fill('1');
	await press(page, 'Resume');
	await page.locator('.pagehead').getByText('1 of 1 instance').waitFor();
	await settled();
	await choose(page, 'More actions', 'Restart');
	await press(page, 'Restart');
	await wait('it restarts', () => app('web').deployments.length > 0 || app('web').versionInfo);
	await settled();
	await press(page, 'Edit…');
	await page.getByRole('tab', { name: 'JSON' }).click();
	const text = page.getByLabel('Definition as JSON');
	await text.fill((await text.inputValue()).replace('so it begins', 'and so on'));
	await page.getByText('1 instance will be replaced').waitFor();
	await press(page, 'Save changes');
	await wait('Marathon has the change', () => app('web').cmd.includes('and so on'));
	await choose(page, 'More actions', 'Remove');
	await press(page, 'Remove');
	await wait('it is gone', () => !dcos('marathon', 'app', 'list').includes('/web'));
	await page.locator('main h1', { hasText: 'Services' }).waitFor();
});

journey('fields can be emptied before something else is typed', async page => {
	const keys = page.keyboard, type = async (field, text) => {
		await field.press('Control+a');
		await keys.press('Backspace');
		if (await field.inputValue() !== '') throw new Error('it is filled in again');
		await keys.type(text);
		if (await field.inputValue() !== text) throw new Error(`${await field.inputValue()} instead of ${text}`);
	};
	await show(page, 'services/create');
	await type(page.getByLabel('Name', { exact: true }), '/emptied');
	await type(page.getByLabel('CPUs per instance'), '0.35');
	await page.getByText('Volumes and placement').click();
	await press(page, 'Add a persistent volume');
	await type(page.getByLabel("Folder in the sandbox"), 'store');
	await type(page.getByLabel('Size (MiB)'), '50');
	await page.getByRole('tab', { name: 'JSON' }).click();
	const { volumes } = JSON.parse(await page.getByLabel('Definition as JSON').inputValue()).container;
	if (volumes.length !== 1 || volumes[0].containerPath !== 'store' || volumes[0].persistent.size !== 50) throw new Error(JSON.stringify(volumes));
	await page.getByLabel('Definition as JSON').fill('{}');
	await page.getByRole('tab', { name: 'Form' }).click();
	await press(page, 'Add a port');
	await show(page, 'jobs/create');
	await type(page.getByLabel('Name', { exact: true }), 'tidy');
	await show(page, 'catalog/marathon-lb');
	await page.locator('details').evaluateAll(all => all.forEach(one => { one.open = true; }));       /* the form for another one */
	await type(page.getByLabel('CPUs', { exact: true }), '0.3');
});

journey('text of users is only ever text', async page => {
	await page.goto(base + '/#/services/create');
	await page.getByRole('tab', { name: 'JSON' }).click();
	await page.getByLabel('Definition as JSON').fill(JSON.stringify({ id: '/x', cmd: 'echo "<img id=evil src=x>"; exit 1', cpus: 0.01, mem: 32, labels: { '<b id=evil>': '<b id=evil>' } }));
	await press(page, 'Run service');
	await page.getByRole('link', { name: 'Configuration' }).click();
	await page.getByLabel('Definition', { exact: true }).getByText('<img id=evil src=x>').waitFor();
	if (await page.locator('#evil').count()) throw new Error('it became an element');
	dcos('marathon', 'app', 'remove', '--force', 'x');
});

const post = (page, path, data) => page.request.post(`${base}/service/${path}`, { data });
const api = async (page, path) => (await page.request.get(`${base}/${path}`)).json();
async function paste(page, at, definition) {
	await show(page, at);
	await page.getByRole('tab', { name: 'JSON' }).click();
	await page.getByLabel('Definition as JSON').fill(JSON.stringify(definition));
}

journey('the form keeps line breaks, further health checks and changes by others', async page => {
	const healthChecks = [{ protocol: 'COMMAND', command: { value: 'true' }, intervalSeconds: 77 }, { protocol: 'TCP' }];
	await post(page, 'marathon/v2/apps', { id: '/kept', instances: 0, cmd: 'cd /\nsleep 9', env: { PEM: 'a\nb' }, healthChecks });
	await show(page, 'services/edit/%2Fkept');
	for (const name of ['Command', 'Value']) {
		await page.getByRole('textbox', { name, exact: true }).press('Control+End');
		await page.keyboard.type('9');
	}
	await page.getByLabel('Type').selectOption('MESOS_HTTP');
	await page.request.put(base + '/service/marathon/v2/apps/kept', { data: { env: { PEM: 'a\nb', THEIRS: '1' } } });
	await press(page, 'Save changes');
	await page.getByRole('alert').waitFor();
	await press(page, 'Save changes');
	await wait('it is saved', () => app('kept').cmd === 'cd /\nsleep 99');
	await page.getByRole('button', { name: 'More actions' }).waitFor();    /* the page has its answer, too */
	assert.deepEqual(app('kept').env, { PEM: 'a\nb9', THEIRS: '1' });
	assert.deepEqual(app('kept').healthChecks.map(c => c.protocol), ['MESOS_HTTP', 'TCP']);
	assert.equal(app('kept').healthChecks[0].intervalSeconds, 77);
	await paste(page, 'services/edit/%2Fkept', { id: '/other', cmd: 'true' });
	await press(page, 'Save changes');
	await page.getByText('A service cannot be renamed').waitFor();
});

journey('the form takes pasted nulls, old ports and jobs of dcos-ui; a wrong type loses nothing', async page => {
	const toForm = () => page.getByRole('tab', { name: 'Form' }).click();
	await paste(page, 'services/create', { id: '/aged', cmd: 'true', constraints: 'hostname:UNIQUE' });
	await toForm();
	await page.getByText('The form cannot show this definition').waitFor();
	await page.getByRole('tab', { name: 'JSON' }).click();
	const text = page.getByLabel('Definition as JSON');
	assert.match(await text.inputValue(), /hostname:UNIQUE/);
	await text.fill(JSON.stringify({ id: '/aged', cmd: 'true', instances: 0, ports: [10101], container: { type: 'MESOS', docker: null } }));
	await toForm();
	await press(page, 'Add a port', 'Run service');
	await wait('it is created', () => dcos('marathon', 'app', 'list').includes('/aged'));
	assert.deepEqual(app('aged').portDefinitions.map(p => p.port === 10101), [true, false]);
	const job = { id: 'wrapped', run: { cmd: 'true', cpus: 0.01, mem: 32, disk: 0 } };
	await paste(page, 'jobs/create', { job, schedule: { id: 'yearly', cron: '0 1 1 1 *', enabled: false } });
	await press(page, 'Create');
	await wait('it has its schedule', async () => (await api(page, 'service/metronome/v1/jobs/wrapped/schedules'))[0]?.id === 'yearly');
});

journey('a pasted group leaves existing services alone', async page => {
	const idle = id => ({ id, cmd: 'true', instances: 0 });
	await post(page, 'marathon/v2/apps', idle('/a/b/old'));
	for (const taken of [[idle('/a/b/old')], { id: 'a', groups: [{ id: 'b', apps: [idle('old')] }] }]) {
		await paste(page, 'services/create', taken);
		await press(page, 'Run service');
		await page.getByText('/a/b/old already exists').waitFor();
		await show(page, 'services');
	}
	await paste(page, 'services/create', { id: '/a/b', apps: [idle('new')] });
	await press(page, 'Run service');
	await wait('it is created', () => dcos('marathon', 'app', 'list').includes('/a/b/new'));
	assert.equal(app('a/b/old').cmd, 'true');
	const old = page.getByRole('link', { name: 'old', exact: true });
	await old.waitFor();
	await press(page, 'Services in /a/b');
	await old.waitFor({ state: 'detached' });
});

journey('a container of a pod has its own terminal; pods and runs of jobs can be killed', async page => {
	const containers = ['one', 'two'].map(name => ({ name, resources: { cpus: 0.3, mem: 64 }, environment: { WHO: name }, exec: { command: { shell: 'exec sleep 1000' } } }));
	const running = async name => (await api(page, 'mesos/tasks')).tasks.find(t => t.name.endsWith(name) && t.state === 'TASK_RUNNING');
	await post(page, 'marathon/v2/pods', { id: '/pair', containers });
	await post(page, 'metronome/v1/jobs', { id: 'very.slow', run: { cmd: 'exec sleep 1000', cpus: 0.3, mem: 32, disk: 0 } });
	await post(page, 'metronome/v1/jobs/very.slow/runs', {});
	for (const name of ['two', '.very']) {
		await wait(name + ' runs', () => running(name));
		const task = await running(name);
		await show(page, `tasks/${encodeURIComponent(task.framework_id + '/' + task.id)}/terminal`);
		await page.getByText('connected', { exact: true }).waitFor();
		await page.locator('.xterm-helper-textarea').pressSequentially('echo in.$WHO.$((6 * 7))\n');
		await page.locator('.xterm-rows').getByText(name === 'two' ? 'in.two.42' : 'in..42').waitFor();
		await choose(page, 'More actions', 'Kill');
		await press(page, 'Kill');
		await wait(name + ' is killed', async () => (await running(name))?.id !== task.id);
	}
	dcos('marathon', 'pod', 'remove', '--force', 'pair');
});

journey('a job form that was only opened does not undo later changes', async page => {
	const job = { id: 'looked', run: { cmd: 'true', cpus: 0.01, mem: 32, disk: 0 } };
	await post(page, 'metronome/v1/jobs', job);
	await show(page, 'jobs/edit/looked');
	await show(page, 'jobs');
	await page.request.put(base + '/service/metronome/v1/jobs/looked', { data: { ...job, run: { ...job.run, cmd: 'date' } } });
	await show(page, 'jobs/edit/looked');
	assert.equal(await page.getByRole('textbox', { name: 'Command' }).inputValue(), 'date');
});

journey('the log of a crashing service shows its last output', async page => {
	await post(page, 'marathon/v2/apps', { id: '/crash', cmd: 'printf "\\033[38;5;31mlast\\033(B words\\n"; exit 1', cpus: 0.01, mem: 32, backoffSeconds: 300 });
	await wait('it has failed', () => app('crash').lastTaskFailure);
	await show(page, 'services/detail/%2Fcrash/log');
	await page.getByRole('log').getByText('last words').first().waitFor();
	assert.equal(await page.getByRole('log').locator('.red').count(), 0);      /* colour 31 of 256 is blue */
	dcos('marathon', 'app', 'remove', '--force', 'crash');
});

journey('a failing version is explained and rolled back; a new service is removed', async page => {
	const rollBack = async yes => {
		await press(page, 'Roll back…');
		await page.getByRole('dialog').getByRole('button', { name: yes, exact: true }).click();
	};
	const good = { id: '/undo', cmd: 'sleep 1000', cpus: 0.01, mem: 32 };
	await post(page, 'marathon/v2/apps', good);
	await wait('it runs', () => app('undo').deployments.length === 0);
	const healthChecks = [{ protocol: 'COMMAND', command: { value: 'false' } }];
	await page.request.put(base + '/service/marathon/v2/apps/undo',
		{ data: { cmd: 'exit 3', healthChecks, backoffSeconds: 300 } });
	await show(page, 'services/detail/%2Fundo/explain');
	await page.locator('.timeline').getByText(/TASK_FAILED.*status 3/).first().waitFor();
	await page.locator('.timeline').getByText('the app was defined').waitFor();
	await rollBack('Roll back');
	await wait('the old version is back', () => app('undo').cmd === good.cmd);
	dcos('marathon', 'app', 'remove', '--force', 'undo');

	await post(page, 'marathon/v2/apps', { ...good, id: '/huge', cpus: 999 });
	await show(page, 'services/detail/%2Fhuge/explain');
	await page.locator('.rules li', { hasText: 'CPUs' }).getByText('not met by').waitFor();
	await rollBack('Roll back and remove');
	await page.getByText('The service /huge does not exist.').waitFor();
	await show(page, 'deployments');
	await page.getByRole('row', { name: /undo.*failed.*status 3/ }).waitFor();
});

journey('a job gets a volume in the form, and its secret shows who uses it', async page => {
	for (const n of [1, 2, 3, 4, 5, 6]) dcos('security', 'secrets', 'create', `lists/key${n}`, '--value', 'x');
	await post(page, 'metronome/v1/jobs', { id: 'lists.report', run: { cmd: 'true', cpus: 0.1, mem: 32, disk: 0,
		env: { KEY: { secret: 'key' } }, secrets: { key: { source: 'lists/key2' } } } });
	await show(page, 'jobs/edit/lists.report');
	await press(page, 'Add a volume');
	await page.getByLabel('Volume name').fill('/lists/reports');
	await page.getByLabel('Path in the container').fill('data');
	await press(page, 'Save changes');
	await page.getByText('Saved lists.report').waitFor();
	await wait('it is saved', () => dcos('job', 'show', 'lists.report').includes('/lists/reports'));
	await show(page, 'secrets');
	await page.getByLabel('Filter secrets').fill('report');
	await page.getByRole('row', { name: /key2.*lists.report/ }).waitFor();
	await page.getByRole('row', { name: /key1/ }).waitFor({ state: 'detached' });
	await accessible(page, 'filtered secrets');
	dcos('job', 'remove', 'lists.report');
	for (const n of [1, 2, 3, 4, 5, 6]) dcos('security', 'secrets', 'delete', `lists/key${n}`);
});

journey('an open cluster warns that login is off', async page => {
	await page.getByRole('banner').getByRole('link', { name: 'Login is off' }).click();
	await page.getByRole('button', { name: 'Use strict mode…' }).waitFor();
});

journey('a secret is copied without being shown', async page => {
	dcos('security', 'secrets', 'create', '--value', 'hush', 'copied');
	await show(page, 'secrets');
	await press(page, 'copied', 'Copy the value');
	await page.getByText('Copied the value').waitFor();
	await show(page, 'services');
	await page.reload();
	await page.getByLabel('Filter services').press('Control+v');
	assert.equal(await page.getByLabel('Filter services').inputValue(), 'hush');
});

const field = (page, name) => page.getByLabel(name, { exact: true });
async function formAsJson(page) {
	await page.getByRole('tab', { name: 'JSON' }).click();
	return JSON.parse(await page.getByLabel('Definition as JSON').inputValue());
}

journey('labels are edited in the form and follow their ports', async page => {
	const labels = { DCOS_PACKAGE_X: 'x', HAPROXY_0_VHOST: 'a.test', HAPROXY_1_MODE: 'tcp' };
	await post(page, 'marathon/v2/apps', { id: '/tagged', instances: 0, cmd: 'true', labels,
		portDefinitions: [{}, {}], healthChecks: [{ protocol: 'TCP', portIndex: 1 }] });
	await show(page, 'services/edit/%2Ftagged');
	await press(page, 'Add a label');
	await field(page, 'Label').nth(2).fill('team');
	await page.getByRole('textbox', { name: 'Label value' }).nth(2).fill('<b>ä b</b>');
	await press(page, 'Remove port 1', 'Save changes');
	await wait('it is saved', () => app('tagged').labels.team);
	assert.deepEqual(app('tagged').labels,
		{ DCOS_PACKAGE_X: 'x', HAPROXY_0_MODE: 'tcp', team: '<b>ä b</b>' });
	assert.equal(app('tagged').healthChecks[0].portIndex, 0);
});

journey('a pod is exposed and checked by its form', async page => {
	await show(page, 'services/create');
	await field(page, 'Name').fill('/front');
	await page.getByLabel('A pod (several containers)').check();
	await field(page, 'Command').fill('exec python3 -m http.server $ENDPOINT_WEB');
	await press(page, 'Add a port');
	await field(page, 'Health check').selectOption('http');
	await field(page, 'Port name').fill('web');
	await page.getByLabel('Expose publicly').check();
	await field(page, 'Public port for web').fill('8088');
	await accessible(page, 'the form of a pod');
	await press(page, 'Run service');
	const outside = await page.locator('.reach a').first().getAttribute('href');
	assert.match(outside, /:8088\/$/);
	await wait('it answers', async () => (await page.request.get(outside).catch(() => null))?.ok());
	await page.getByRole('table', { name: 'Instances' }).getByRole('link', { name: /^Log of/ })
		.first().waitFor();
	const { containers } = await api(page, 'service/marathon/v2/pods/front');
	assert.equal(containers[0].healthCheck.http.endpoint, 'web');
	dcos('marathon', 'pod', 'remove', '--force', 'front');
});

journey('labels of a pod follow their ports', async page => {
	const containers = ['a', 'b'].map(name => ({ name, endpoints: [{ name }] }));
	const labels = { HAPROXY_0_PORT: '81', HAPROXY_1_PORT: '82' };
	await paste(page, 'services/create', { id: '/moved', labels, containers });
	await page.getByRole('tab', { name: 'Form' }).click();
	await press(page, 'Add a port');
	assert.deepEqual((await formAsJson(page)).labels, { HAPROXY_0_PORT: '81', HAPROXY_2_PORT: '82' });
	await page.getByRole('tab', { name: 'Form' }).click();
	await press(page, 'Remove container a');
	assert.deepEqual((await formAsJson(page)).labels, { HAPROXY_0_PORT: '82' });
});

journey('schedules get a time zone, and pausing keeps changes by others', async page => {
	const at = 'metronome/v1/jobs/timed/schedules', now = () => api(page, 'service/' + at);
	await show(page, 'jobs/create');
	await field(page, 'Name').fill('timed');
	await field(page, 'Command').fill('true');
	await field(page, 'Schedule').fill('0 3 29 2 *');
	await field(page, 'Time zone').fill('Asia/Tokyo');
	await press(page, 'Create');
	await page.getByText('Asia/Tokyo').waitFor();
	await post(page, at, { id: 'second', cron: '0 4 29 2 *' });
	await page.reload();
	await press(page, 'More actions');
	await page.request.put(`${base}/service/${at}/second`,
		{ data: { id: 'second', cron: '0 5 29 2 *' } });
	await page.getByRole('menuitem', { name: 'Pause schedules' }).click();
	await wait('both are paused', async () => (await now()).every(s => !s.enabled));
	assert.deepEqual((await now()).map(s => s.cron), ['0 3 29 2 *', '0 5 29 2 *']);
});

journey('what a pod would lose is said; a service named like a group is ticked alone', async page => {
	dcos('security', 'secrets', 'create', '--value', 'x', 'depot/key');
	await post(page, 'marathon/v2/pods', { id: '/depot/pod', scaling: { kind: 'fixed', instances: 0 },
		secrets: { key: { source: 'depot/key' } }, volumes: [{ name: 'v', persistent: { size: 10 } }],
		containers: [{ name: 'a', resources: { cpus: 0.1, mem: 32 }, exec: { command: { shell: 'true' } },
			environment: { KEY: { secret: 'key' } }, volumeMounts: [{ name: 'v', mountPath: 'v' }] }] });
	await show(page, 'secrets');
	await choose(page, 'Actions for depot/key', 'Delete');
	await page.getByText('/depot/pod will not be able to start').waitFor();
	await press(page, 'Delete');
	await page.getByText('Deleted depot/key').waitFor();
	await show(page, 'services');
	await choose(page, 'Actions for /depot', 'Remove group');
	await page.getByText('will also be deleted: /depot/pod v').waitFor();
	await press(page, 'Cancel');
	await post(page, 'marathon/v2/apps', { id: '/depot', cmd: 'true', instances: 0 });
	await field(page, 'Select /depot').nth(1).check();
	await page.getByText('1 selected').waitFor();
	await field(page, 'Select /depot').first().check();
	await press(page, 'Remove…');
	await page.getByText('will also be deleted: /depot/pod v').waitFor();
	await press(page, 'Remove');
	await page.getByText('2 services removed').waitFor();
});

journey('secrets: bad names, files, and jobs that use one', async page => {
	const file = process.env.WORK + '/secret';
	for (const [name, data] of [['pem', 'some text'], ['der', Buffer.from([255, 0])]]) {
		fs.writeFileSync(file, data);
		dcos('security', 'secrets', 'create', '--file', file, name);
	}
	await post(page, 'metronome/v1/jobs', { id: 'reader', run: { cmd: 'true', cpus: 0.01, mem: 32,
		disk: 0, env: { A: { secret: 'a' } }, secrets: { a: { source: '/pem' } } } });
	await show(page, 'secrets');
	await press(page, 'pem', 'Show value');
	await page.getByText('some text').waitFor();
	await press(page, 'Close', 'der');
	await page.getByRole('link', { name: 'Download' }).waitFor();
	await press(page, 'Close');
	await choose(page, 'Actions for pem', 'Delete');
	await page.getByText('reader will not be able to start').waitFor();
	await press(page, 'Cancel', 'New secret…');
	await field(page, 'Name').fill('shop/../key');
	await field(page, 'Value').fill('x');
	await press(page, 'Create');
	await page.getByText('are not allowed as folders').waitFor();
});

journey('maintenance that names a host can be cancelled', async page => {
	const [{ id, hostname }] = (await api(page, 'mesos/slaves')).slaves;
	const unavailability = { start: { nanoseconds: (Date.now() + 86400000) * 1e6 } };
	await page.request.post(base + '/mesos/maintenance/schedule',
		{ data: { windows: [{ machine_ids: [{ hostname }], unavailability }] } });
	await show(page, 'nodes/' + id);
	await press(page, 'Cancel maintenance');
	await wait('it is gone', async () => !(await api(page, 'mesos/maintenance/schedule')).windows?.length);
});

const put = (page, path, data) => page.request.put(`${base}/service/${path}`, { data });
const resources = { cpus: 0.1, mem: 32 }, sleeps = { command: { shell: 'exec sleep 1000' } };

journey('a pod gets volumes and placement by its form', async page => {
	await show(page, 'services/create');
	await field(page, 'Name').fill('/sharing');
	await page.getByLabel('A pod (several containers)').check();
	await field(page, 'Command').fill('echo shared | tee out/file >disk/file; exec sleep 1000');
	await press(page, 'Add a container', 'Add a shared folder', 'Add a persistent volume');
	await field(page, 'Command').nth(1).fill('until cat in/file; do sleep 1; done; sleep 1000');
	await field(page, 'Path in main').first().fill('out');
	await field(page, 'Path in main').nth(1).fill('disk');
	await field(page, 'Path in container2').first().fill('in');
	await field(page, 'Path in container2').nth(1).fill('');
	await field(page, 'Read-only: volume1 in container2').check();
	await field(page, 'Size (MiB)').fill('10');
	await press(page, 'Add a rule');
	await accessible(page, 'the volumes of a pod');
	await press(page, 'Run service');
	await page.getByRole('link', { name: 'Logs' }).click();
	await page.getByRole('log').getByText(/container2.*shared/).waitFor();
	const pod = await api(page, 'service/marathon/v2/pods/sharing');
	assert.deepEqual(pod.containers[1].volumeMounts,
		[{ name: 'volume1', mountPath: 'in', readOnly: true }]);
	assert.equal(pod.volumes[1].persistent.size, 10);
	assert.deepEqual(pod.scheduling.placement.constraints,
		[{ fieldName: 'hostname', operator: 'UNIQUE' }]);
	dcos('marathon', 'pod', 'remove', '--force', 'sharing');
});

journey('two people change containers of a pod; a shared secret stays', async page => {
	const containers = ['a', 'b'].map(name =>
		({ name, resources, exec: sleeps, environment: { KEY: { secret: 'key' } } }));
	const pod = { id: '/two', scaling: { instances: 0 }, containers,
		secrets: { key: { source: 'key' } } };
	await post(page, 'marathon/v2/pods', pod);
	await show(page, 'services/edit/%2Ftwo');
	await press(page, 'Remove KEY');
	const theirs = { ...containers[1], resources: { ...resources, mem: 99 } };
	await put(page, 'marathon/v2/pods/two?force=true', { ...pod, containers: [containers[0], theirs] });
	await press(page, 'Save changes');
	await page.getByText('Someone else changed /two').waitFor();
	await press(page, 'Save changes');
	await page.getByText('/two is being updated').waitFor();
	const { containers: [a, b], secrets } = await api(page, 'service/marathon/v2/pods/two');
	assert.deepEqual([a.environment?.KEY, b.resources.mem, secrets], [undefined, 99, pod.secrets]);
});

journey('ports: the default one is kept, and checks go with theirs', async page => {
	await post(page, 'marathon/v2/apps', { id: '/ported', instances: 0, cmd: 'true',
		portDefinitions: [{ name: 'default', port: 10777 }], healthChecks: [{ protocol: 'TCP' }] });
	await show(page, 'services/edit/%2Fported');
	await press(page, 'Add a port', 'Add a port');
	assert.equal((await formAsJson(page)).portDefinitions[0].port, 10777);
	await page.getByRole('tab', { name: 'Form' }).click();
	await field(page, 'Port to check').selectOption('1');
	await press(page, 'Remove port 2');
	assert.deepEqual((await formAsJson(page)).healthChecks, []);
});

journey('a copy gets a persistent volume, and a copied pod its own address', async page => {
	await post(page, 'marathon/v2/pods', { id: '/first', scaling: { instances: 0 }, containers: [{
		name: 'a', resources, exec: sleeps,
		endpoints: [{ name: 'web', hostPort: 0, labels: { VIP_0: '/first:80' } }] }] });
	await show(page, 'services/edit/%2Ffirst');
	await page.getByRole('link', { name: 'duplicate this service' }).click();
	await press(page, 'Add a persistent volume', 'Run service');
	await page.getByText('first-copy.marathon.l4lb').waitFor();
});

journey('broken JSON in a draft does not undo later changes', async page => {
	await post(page, 'marathon/v2/apps', { id: '/half', instances: 0, cmd: 'true', mem: 32 });
	await show(page, 'services/edit/%2Fhalf');
	const text = JSON.stringify({ ...await formAsJson(page), cmd: 'date' });
	await page.getByLabel('Definition as JSON').fill(text + ',');
	await put(page, 'marathon/v2/apps/half?force=true', { mem: 64 });
	await page.reload();
	await page.getByLabel('Definition as JSON').fill(text);
	await press(page, 'Save changes');
	await page.getByText('Someone else changed /half').waitFor();
	await press(page, 'Save changes');
	await wait('both changes are there', () => app('half').cmd === 'date' && app('half').mem === 64);
});

journey('the job form edits every schedule and keeps changes by others', async page => {
	const at = 'metronome/v1/jobs/db.dump', now = () => api(page, `service/${at}/schedules`);
	const schedules = ['a', 'b', 'c'].map(id =>
		({ id, cron: '0 3 29 2 *', startingDeadlineSeconds: 77 }));
	await post(page, 'metronome/v0/scheduled-jobs', { id: 'db.dump', schedules,
		run: { ...resources, disk: 0, cmd: 'true', docker: { image: 'none' } } });
	await show(page, 'jobs/edit/db.dump');
	await field(page, 'Image').fill('');
	await field(page, 'Schedule').nth(1).fill('0 4 29 2 *');
	await press(page, 'Remove schedule c', 'Add a schedule');
	await field(page, 'Schedule').nth(2).fill('0 5 29 2 *');
	await accessible(page, 'the schedules of a job');
	await put(page, at + '/schedules/a', { ...schedules[0], enabled: false });
	await press(page, 'Save changes');
	await page.getByText('Saved db.dump').waitFor();
	assert.deepEqual((await now()).map(s => [s.id, s.cron[2], s.enabled, s.startingDeadlineSeconds]),
		[['a', '3', false, 77], ['b', '4', true, 77], ['default', '5', true, 900]]);
	const job = { id: 'other', run: { ...resources, disk: 0, cmd: 'date' } };
	await paste(page, 'jobs/edit/db.dump', job);
	await press(page, 'Save changes');
	await page.getByText('A job cannot be renamed').waitFor();
	await page.getByLabel('Definition as JSON').fill(JSON.stringify({ ...job, id: 'db.dump' }));
	await press(page, 'Save changes');
	await page.getByText('date', { exact: true }).waitFor();
	assert.equal((await now()).length, 3);
});

journey('the log of a run opens after its task has left the live rows', async page => {
	await post(page, 'metronome/v1/jobs',
		{ id: 'create', run: { ...resources, disk: 0, cmd: 'echo last night' } });
	await post(page, 'metronome/v1/jobs/create/runs', {});
	await wait('it has run', async () =>
		(await api(page, 'service/metronome/v1/jobs/create?embed=history')).history.successCount);
	await page.addInitScript(() => {               /* as ten minutes later */
		const { parse } = JSON;
		JSON.parse = text => {
			const value = parse(text);
			return value?.kind === 'tasks' ? { ...value, rows: [] } : value;
		};
	});
	await page.reload();
	await show(page, 'jobs');
	await page.getByRole('link', { name: 'create', exact: true }).click();
	await page.getByRole('link', { name: /^Log of/ }).click();
	await page.getByRole('log').getByText('last night').waitFor();
});

journey('package forms keep changes by others, with or without a draft', async page => {
	const form = 'catalog/redis?change=%2Fredis';
	const update = service =>
		dcos('package', 'update', '--options', JSON.stringify({ service }), 'redis');
	const memory = field(page, 'Memory'), cpus = field(page, 'CPUs');
	dcos('package', 'install', '--yes', 'redis');
	await show(page, form);
	await show(page, 'catalog');
	update({ mem: 201 });
	await show(page, form);
	assert.equal(await memory.inputValue(), '201');
	await cpus.fill('0.21');
	update({ mem: 202 });
	await page.reload();
	await page.getByText('Your unsaved changes were restored').waitFor();
	assert.deepEqual([await cpus.inputValue(), await memory.inputValue()], ['0.21', '202']);
	update({ mem: 203 });
	await press(page, 'Update');
	await wait('both are there', () => app('redis').cpus === 0.21 && app('redis').mem === 203);
	dcos('package', 'uninstall', '--yes', 'redis');
});

journey('a package form shows a group of options that has no type', async page => {
	await page.route('**/package/describe', async route => {
		const response = await route.fetch(), json = await response.json();
		delete json.package.config.properties.service.type;
		await route.fulfill({ response, json });
	});
	await show(page, 'catalog/nginx');
	assert.equal(await field(page, 'Memory').inputValue(), '64');
});

journey('a package form edits YAML as text and sends it in base64', async page => {
	const encoded = text => Buffer.from(text).toString('base64');
	await page.route('**/package/describe', async route => {
		const response = await route.fetch(), json = await response.json();
		json.package.config.properties.nginx.properties.rules = {
			type: 'string', default: encoded('a: 1\n'),
			media: { binaryEncoding: 'base64', type: 'application/x-yaml' },
		};
		await route.fulfill({ response, json });
	});
	await show(page, 'catalog/nginx');
	assert.equal(await field(page, 'Rules').inputValue(), 'a: 1\n');
	await field(page, 'Rules').fill('a: 2\nb: 5 €\n');
	const asked = page.waitForRequest('**/package/render');
	await page.getByText('Preview the service definition').click();
	assert.equal((await asked).postDataJSON().options.nginx.rules, encoded('a: 2\nb: 5 €\n'));
});

journey('the links of the workshop open their views; addresses can be copied', async page => {
	for (const [from, title] of [['frameworks', 'Frameworks'], ['slaves', 'Nodes']]) {
		await page.goto(`${base}/mesos/#/${from}`);
		await page.locator('main h1', { hasText: title }).waitFor();
	}
	assert.match(await page.locator('.brand .master').textContent(), /^\s*\d+(\.\d+){3}/);
	await page.getByRole('table').getByRole('button', { name: /^Copy \d/ }).first().click();
	await page.getByText(/^Copied \d/).waitFor();
});

journey('a link to something that does not exist says so', async page => {
	for (const [at, text] of [['zookeeper/%2Fnone', 'The node /none does not exist.'], ['jobs/detail/none', 'The job none does not exist.'],
		['images/none', "repository 'none' has no tags"]]) {
		await show(page, at);
		await page.getByText(text, { exact: true }).waitFor();
	}
});

journey('a service that is still starting shows no failed check; its pages are accessible and in Ctrl-K', async page => {
	const healthChecks = [{ protocol: 'MESOS_HTTP', delaySeconds: 0, intervalSeconds: 1, gracePeriodSeconds: 300 }];
	const url = base + '/service/marathon/v2/apps', find = async (words, name) => {
		await page.keyboard.press('Control+k');
		await page.getByRole('combobox', { name: 'A page' }).fill(words);
		await page.getByRole('option', { name }).click();
	};
	const start = Date.now();
	await page.clock.setFixedTime(start);
	await page.request.post(url, { data: { id: '/slow', cmd: 'sleep 1000', cpus: 0.01, mem: 32, healthChecks } });
	await wait('a check has failed', () => dcos('marathon', 'deployment', 'list', '--json').includes('Connection refused'));
	await show(page, 'services/detail/%2Fslow');
	await page.getByText('has to become healthy').waitFor();
	await page.getByText('checking', { exact: true }).waitFor();
	assert.doesNotMatch(await page.locator('main').innerText(), /refused/);
	await page.clock.setFixedTime(start + 600000);
	await page.reload();
	await page.locator('.problem', { hasText: 'Connection refused' }).waitFor();
	await find('timeline slow', 'Explain /slow');
	await page.locator('.timeline').getByText(/^instance [0-9a-f]{8} runs$/).waitFor();
	for (const tab of ['explain', 'configuration', 'versions', 'tasks']) {
		await show(page, 'services/detail/%2Fslow/' + tab);
		await accessible(page, tab);
	}
	const links = await page.getByRole('table', { name: 'Instances' }).getByRole('link').evaluateAll(all => all.map(a => a.hash.slice(2)));
	for (const at of [...links, links[0] + '/details', links[0] + '/files']) {      /* the task, its node, its log */
		await show(page, at);
		await accessible(page, at);
	}
	await find('dark', 'Switch between light and dark');
	await page.locator('html[data-theme=dark]').waitFor();
	await find('service accounts', 'Service accounts');
	await page.locator('.tabs [aria-current]', { hasText: 'Service accounts' }).waitFor();
	await page.request.delete(url + '/slow?force=true');
});

journey('the form warns of an instance that fits on no node', async page => {
	await show(page, 'services/create');
	await page.getByLabel('CPUs per instance').fill('900');
	await page.getByText('No node has 900 CPUs; the largest has').waitFor();
});

journey('the virtual networks of each agent are shown as ready', async page => {
	await show(page, 'networking/networks');
	for (const subnet of [/9\.\d+\.\d+\.0\/24/, /fd01:b:/])
		await page.getByRole('row').filter({ has: page.getByRole('link', { name: 'a1' }), hasText: subnet }).getByText('ready').waitFor();
});

const slowForms = [
	['service', 'services/create', '#-cmd', '**/v2/apps', page => page.locator('#-id').fill('/late')],
	['JSON', 'services/create', '.editor textarea', '**/v2/apps', page => page.getByRole('tab', { name: 'JSON' }).click()],
	['job', 'jobs/create', '#-run-cmd', '**/scheduled-jobs', page => page.locator('#-id').fill('late')],
	['package', 'catalog/marathon-lb', '.edit input[type=text] >> nth=0', '**/package/install', () => {}],
	['dialog', 'secrets', '#secret', '**/secret/default/*', async page => { await press(page, 'New secret…'); await page.locator('#value').fill('x'); }],
];
for (const [kind, at, selector, request, prepare] of slowForms)
	journey(`a slow save takes no text that it would drop: ${kind}`, async page => {
		const field = page.locator(selector), text = kind === 'JSON' ? '{"id": "/late"}' : 'late', held = [];
		const save = () => field.evaluate(e => e.form.requestSubmit());
		await page.route(request, route => route.request().method() === 'GET' ? route.continue() : held.push(route));
		await page.route('**/package/list', route => route.fulfill({ json: { packages: [] } }));
		await show(page, at);
		await prepare(page);
		await field.fill(text);
		await save();
		await page.keyboard.type('x');
		await page.getByText('The cluster has not answered yet').waitFor();
		await page.keyboard.type('y');
		assert.equal(await field.inputValue(), text);
		await accessible(page, 'a slow form');
		await held[0].fulfill({ status: 500, body: 'Out of order' });
		await page.getByText('Out of order').waitFor();
		await page.keyboard.type(' ');                     /* the focus is back */
		assert.equal(await field.inputValue(), text + ' ');
		await save();
		await press(page, 'Stop waiting');
		await field.fill(text + '  ');
		await Promise.all([page.waitForResponse(request), held[1].fulfill({ json: { id: 'late' } })]);
		await page.evaluate(() => new Promise(requestIdleCallback));
		assert.equal(await field.inputValue(), text + '  ');
		if (kind !== 'dialog') assert.match(await page.evaluate(() => Object.keys(sessionStorage).join()), /draft:/);
	});

journey('a save that ends after its form was left reports its result', async page => {
	const held = [], answers = [[{ status: 500, body: 'Out of order' }, 'did not complete. Out of order'], [{ json: { id: 'late' } }, 'was applied']];
	await page.route('**/scheduled-jobs', route => held.push(route));
	for (const [answer, said] of answers) {
		await show(page, 'jobs/create');
		await page.locator('#-id').fill('late');
		await page.locator('#-run-cmd').fill('true');
		await press(page, 'Create');
		await wait('it is sent', () => held.length > 0);
		await show(page, 'nodes');
		await held.pop().fulfill(answer);
		await page.getByText(said).waitFor();
		assert.equal(await page.evaluate(() => 'draft:jobs:' in sessionStorage), answer.status === 500);
	}
});

journey('a save that ends just as its form is left does not change the address', async page => {
	const held = [];
	await page.route('**/scheduled-jobs', route => held.push(route));
	await show(page, 'jobs/create');
	await page.locator('#-id').fill('late');
	await page.locator('#-run-cmd').fill('true');
	await press(page, 'Create');
	await wait('it is sent', () => held.length > 0);
	await page.evaluate(() => history.pushState(null, '', '#/nodes'));       /* as before hashchange is dispatched */
	await held.pop().fulfill({ json: { id: 'late' } });
	await page.getByText('was applied').waitFor();
	assert.equal(await page.evaluate(() => location.hash), '#/nodes');
});

/* The cluster gets the first change that is sent to `request`; the page gets no answer until the result is called. */
async function withhold(page, request) {
	let release;
	await page.route(request, async route => {
		if (release || route.request().method() === 'GET') return route.continue();
		const response = await route.fetch();
		release = () => route.fulfill({ response });
	});
	return async () => { await wait('it is applied', () => release); await release(); };
}

journey('a field that is set back undoes a late save: job', async page => {
	const api = base + '/service/metronome/v1/jobs', run = { cmd: 'true', cpus: 0.01, mem: 32, disk: 0 };
	await page.request.post(api, { data: { id: 'undone', run } });
	const answer = await withhold(page, '**/scheduled-jobs/undone');
	await show(page, 'jobs/edit/undone');
	await page.locator('#-run-cmd').fill('false');
	await press(page, 'Save changes', 'Stop waiting');
	await page.locator('#-run-cmd').fill('true');
	await page.request.put(api + '/undone', { data: { id: 'undone', run: { ...run, cmd: 'false', mem: 64 } } });
	await press(page, 'Save changes');
	await answer();
	await page.getByText('Saved undone').waitFor();
	const { cmd, mem } = (await (await page.request.get(api + '/undone')).json()).run;
	assert.deepEqual([cmd, mem], ['true', 64]);
	await page.request.delete(api + '/undone');
});

journey('a field that is set back undoes a late save: service', async page => {
	const api = base + '/service/marathon/v2/apps/undone';
	await page.request.put(api, { data: { cmd: 'true', instances: 0 } });
	const answer = await withhold(page, '**/v2/apps/undone?*');
	await show(page, 'services/edit/%2Fundone');
	await page.locator('#-cmd').fill('false');
	await press(page, 'Save changes', 'Stop waiting');
	await answer();
	await page.locator('#-cmd').fill('true');
	await press(page, 'Save changes');
	await page.getByText('Your earlier save').waitFor();
	await press(page, 'Save changes');
	await page.getByText('/undone is being updated').waitFor();
	assert.equal(app('/undone').cmd, 'true');
	await page.request.delete(api + '?force=true');
});

journey('saving again after a lost answer adds no list item twice', async page => {
	const api = base + '/service/metronome/v1/jobs', run = { cmd: 'true', cpus: 0.01, mem: 32, disk: 0 };
	await page.request.post(api, { data: { id: 'lost', run } });
	await page.route('**/scheduled-jobs/lost', route => route.fetch().then(() => route.abort()), { times: 1 });
	await show(page, 'jobs/edit/lost');
	await page.getByRole('tab', { name: 'JSON' }).click();
	const type = (...uris) => page.getByLabel('Definition as JSON').fill(JSON.stringify({ id: 'lost',
		run: { ...run, artifacts: uris.map(uri => ({ uri })), volumes: [{ mode: 'RO', hostPath: '/tmp', containerPath: '/t' }] } }));
	await type('file:///kept', 'file:///typo');
	await press(page, 'Save changes');
	await page.getByText('cannot be reached').waitFor();
	await type('file:///kept', 'file:///right');
	await press(page, 'Save changes');
	await page.getByText('Saved lost').waitFor();
	const { artifacts, volumes } = (await (await page.request.get(api + '/lost')).json()).run;
	assert.deepEqual([artifacts.map(a => a.uri), volumes.length], [['file:///kept', 'file:///right'], 1]);
	await page.request.delete(api + '/lost');
});

journey('saving again after a lost answer adds no port twice', async page => {
	const api = base + '/service/marathon/v2/apps/ported';
	await page.request.put(api, { data: { cmd: 'true', instances: 0, portDefinitions: [{ port: 0, name: 'http' }] } });
	await page.route('**/v2/apps/ported?*', route => route.fetch().then(() => route.abort()), { times: 1 });
	await show(page, 'services/edit/%2Fported');
	await press(page, 'Add a port', 'Save changes');
	await page.getByText('cannot be reached').waitFor();
	await press(page, 'Save changes');
	await page.getByText('/ported is being updated').waitFor();
	assert.equal(app('/ported').portDefinitions.length, 2);
	await page.request.delete(api + '?force=true');
});

journey('removing again after a lost answer goes on with the next service', async page => {
	await page.request.put(base + '/service/marathon/v2/apps', { data: ['/gone-a', '/gone-b'].map(id => ({ id, cmd: 'true', instances: 0 })) });
	await page.route('**/v2/apps/gone-a', route => route.fetch().then(() => route.abort()), { times: 1 });
	await show(page, 'services?find=gone-');
	for (const id of ['/gone-a', '/gone-b']) await page.getByLabel('Select ' + id).check();
	await press(page, 'Remove…', 'Remove');
	await page.getByText('cannot be reached').waitFor();
	await page.getByLabel('Select /gone-a').waitFor({ state: 'detached' });
	await press(page, 'Remove');
	await page.getByText('2 services removed').waitFor();
});

journey('keys that come faster than frames all reach variables and labels', async page => {
	const text = 'postgres://shop@db:5432/orders';
	await show(page, 'services/create');
	for (const [add, name, value] of [['Add a variable', 'Variable', 'Value'], ['Add a label', 'Label', 'Label value']]) {
		await press(page, add);
		await page.waitForFunction(() => document.activeElement.matches('.line input'));
		for (const label of [name, value]) {
			const field = page.getByRole('textbox', { name: label, exact: true });
			await field.focus();
			await Promise.all([...text].map(key => page.keyboard.press(key)));
			assert.equal(await field.inputValue(), text);
		}
	}
});

journey('a late installation tells its notes', async page => {
	const held = [];
	await page.route('**/package/install', route => held.push(route));
	await page.route('**/package/list', route => route.fulfill({ json: { packages: [] } }));
	await show(page, 'catalog/marathon-lb');
	await press(page, 'Install', 'Stop waiting');
	await held[0].fulfill({ json: { postInstallNotes: 'It is at port 9090.', warnings: ['It has no password.'] } });
	await page.getByText('It is at port 9090. It has no password.').waitFor();
});

journey('Cancel keeps the security mode and grants nothing; a new attempt takes its account', async page => {
	const acs = base + '/acs/api/v1/', modes = [], joins = [];
	await page.route('**/dcos/v1/security', route => route.request().method() === 'GET' ? route.continue() : modes.push(route));
	await page.route('**/users/chief', route => route.fetch().then(() => route.abort()), { times: 1 });
	await page.route('**/groups/superusers/users/chief', route => joins.push(route));       /* the last superuser could not be deleted */
	await show(page, 'users');
	await press(page, 'Use strict mode…');
	await page.getByLabel('Name', { exact: true }).fill('chief');
	for (const id of ['#word', '#word2']) await page.locator(id).fill('secret-chief');
	await press(page, 'Use strict mode');
	await page.getByText('cannot be reached').waitFor();
	await press(page, 'Use strict mode', 'Cancel');
	await wait('it joins the superusers', () => joins.length > 0);
	await joins[0].fulfill({ status: 204 });
	await page.getByText('The mode is unchanged').waitFor();
	assert.equal(modes.length, 0);
	const resource = await withhold(page, '**/acls/*');
	await show(page, 'users/user/chief');
	await press(page, 'Grant a permission…');
	await page.getByLabel('Access to').selectOption('packages');
	await press(page, 'Grant', 'Cancel');
	await resource();
	await page.getByText('It ended before dcos:adminrouter:package').waitFor();
	await page.request.delete(acs + 'users/chief');
});

journey('a removed volume leaves the ports; the editor follows its address; menus have no stray titles', async page => {
	const api = base + '/service/marathon/v2/apps/mapped';
	await page.request.put(api, { data: { cmd: 'true', instances: 0, mem: 32, networks: [{ mode: 'container/bridge' }],
		container: { type: 'MESOS', portMappings: [{ containerPort: 81 }], volumes: [{ containerPath: 'd', hostPath: '/tmp', mode: 'RO' }] } } });
	await show(page, 'services/edit/%2Fmapped?mem=64');
	await show(page, 'services/edit/%2Fmapped');
	await page.getByText('No changes yet').waitFor();
	await press(page, 'Remove volume d', 'Save changes');
	await page.getByText('/mapped is being updated').waitFor();
	assert.equal(app('/mapped').container.portMappings[0].containerPort, 81);
	await press(page, 'More actions');
	await page.getByRole('menuitem').first().waitFor();
	await page.keyboard.press('Control+k');
	await page.getByRole('option').first().waitFor();
	assert.equal(await page.locator('[title=false]').count(), 0);
	await page.request.delete(api + '?force=true');
});

const retype = async (input, text) => { await input.fill(''); await input.pressSequentially(text); };
async function formOf(page, definition) {
	await paste(page, 'services/create', definition);
	await page.getByRole('tab', { name: 'Form' }).click();
}

journey('half-typed text changes no other field of a pod', async page => {
	const endpoints = [{ name: 'http' }, { name: 'other', labels: { VIP_0: '/shop:80' } }];
	await formOf(page, { id: '/x', volumes: [{ name: 'v' }], containers: [{ name: 'main', endpoints,
		healthCheck: { tcp: { endpoint: 'http' } }, volumeMounts: [{ name: 'v', mountPath: 'a', readOnly: true }] }] });
	await retype(field(page, 'Name'), '/shop-green');
	await retype(field(page, 'Port name').nth(1), 'https');
	await retype(field(page, 'Path in main'), 'data');
	const shown = async () => [await field(page, 'Internal address (name:port)').nth(1).inputValue(),
		await page.getByLabel('Port to check').inputValue(), await page.getByLabel('Read-only: v in main').isChecked()];
	assert.deepEqual(await shown(), ['/shop:80', 'http', true]);
	await retype(field(page, 'Port name').first(), 'https-admin');
	assert.deepEqual(await shown(), ['/shop:80', 'https-admin', true]);
});

journey('half-typed text keeps the line of a port', async page => {
	await formOf(page, { id: '/x', cmd: 'true', portDefinitions: [{ port: 0, name: 'default', labels: { VIP_0: '/x:80' } }] });
	await field(page, 'Internal address (name:port)').fill('');
	await page.keyboard.type('/y:81');
	assert.deepEqual(await field(page, 'Internal address (name:port)').evaluateAll(all => all.map(e => e.value)), ['/y:81']);
});

journey('half-typed text keeps the line of a volume; a network without a mode is virtual', async page => {
	await formOf(page, { id: '/x', networks: [{ name: 'dcos' }], container: { docker: { image: 'db' },
		volumes: [{ containerPath: '/old', hostPath: 'data', mode: 'RW' }, { containerPath: 'data', persistent: { size: 9 }, mode: 'RW' }] } });
	await field(page, 'Path in the container').fill('');
	await page.keyboard.type('/var/db');
	assert.deepEqual([await field(page, 'Path in the container').inputValue(), await page.getByLabel('Mode').inputValue()], ['/var/db', 'dcos']);
});

journey('the draft of an advice stays with its service', async page => {
	const api = base + '/service/marathon/v2/apps';
	await page.request.put(api, { data: ['/advised', '/advised2'].map(id => ({ id, cmd: 'true', instances: 0 })) });
	await show(page, 'services/edit/%2Fadvised?cpus=2');
	await show(page, 'services/edit/%2Fadvised2');
	await page.getByRole('heading', { name: 'Edit /advised2' }).waitFor();
	assert.equal(await page.getByLabel('CPUs per instance').inputValue(), '1');
	for (const id of ['/advised', '/advised2']) await page.request.delete(api + id + '?force=true');
});

journey('a double click removes one member of a group', async page => {
	const acs = base + '/acs/api/v1/', paths = ['groups/crew', 'users/ann', 'users/bob'], removed = [];
	for (const path of paths) await page.request.put(acs + path, { data: { description: '', ...(path[0] === 'u' && { password: 'secret-word' }) } });
	for (const uid of ['ann', 'bob']) await page.request.put(acs + 'groups/crew/users/' + uid);
	page.on('request', r => r.method() === 'DELETE' && removed.push(r.url().split('/').at(-1)));
	await show(page, 'users/group/crew');
	await page.getByLabel('Remove ann').click();
	await page.getByRole('heading', { name: '1 user' }).waitFor();
	await page.keyboard.press('Enter');
	await page.getByLabel('Remove bob').dispatchEvent('click', { detail: 2 });
	await show(page, 'users');
	assert.deepEqual(removed, ['ann']);
	for (const path of paths) await page.request.delete(acs + path);
});

journey('the form gives a service a config file and a canary, after a secret was left empty', async page => {
	const press = name => page.getByRole('button', { name, exact: true }).click();
	dcos('security', 'secrets', 'create', '--value', 'debug', 'formed-settings');
	await show(page, 'services/create');
	await press('Add a secret');
	await show(page, 'secrets');
	await show(page, 'services/create');
	await page.getByLabel('Name', { exact: true }).fill('/formed');
	await page.getByRole('textbox', { name: 'Command' }).fill('exec sleep 100000');
	await page.getByText('Volumes and placement').click();
	await press('Add a config file');
	await page.getByLabel('Path in the container').fill('settings');
	await page.getByLabel('Contents from the secret').fill('formed-settings');
	await page.getByText('Updates', { exact: true }).click();
	await page.getByLabel('Strategy').selectOption('canary');
	await press('Run service');
	await page.getByText('Last changed').waitFor();
	await wait('it runs', () => app('formed').tasksRunning === 1);
	assert.equal(dcos('task', 'exec', 'formed', 'cat', 'settings'), 'debug');
	assert.equal(app('formed').upgradeStrategy.kind, 'canary');
	dcos('marathon', 'app', 'remove', '--force', '--wait', 'formed');
	dcos('security', 'secrets', 'delete', 'formed-settings');
});

journey('alerts: a receiver is added, tested and removed, and a silence ends', async page => {
	const press = name => page.getByRole('button', { name, exact: true }).click();
	await show(page, 'alerts');
	await press('New receiver…');
	await page.getByLabel('Address', { exact: true }).fill(base + ':8080/ping');
	await page.getByLabel('Format').selectOption('heartbeat');
	await accessible(page, 'a new receiver');
	await press('Add and test');
	await page.getByText('heartbeat took the test').waitFor();
	await press('Silence…');
	await press('Silence');
	await press('End the silence');
	await press('Actions for heartbeat');
	await page.getByText('Remove…').click();
	await press('Remove');
	await page.getByText('Nobody is told of problems').waitFor();
	assert.deepEqual(JSON.parse(dcos('alert', 'list', '--json')), { receivers: [], silences: [] });
});

journey('"Reactivate" stays with its node when another problem appears above it', async page => {
	const tell = (type, n) => page.request.post(base + '/mesos/api/v1', { data: { type, [type.toLowerCase()]: { agent_id: { value: n.id } } } });
	const { slaves } = await (await page.request.get(base + '/mesos/slaves')).json();
	const buttons = page.getByRole('button', { name: /^Reactivate…: / });
	for (const n of slaves) await tell('DEACTIVATE_AGENT', n);
	await buttons.nth(slaves.length - 1).waitFor();
	const last = await buttons.last().getAttribute('aria-label');
	await buttons.first().click();
	await press(page, 'Reactivate');
	await page.getByRole('dialog').waitFor({ state: 'detached' });
	await buttons.nth(slaves.length - 1).waitFor({ state: 'detached' });
	await buttons.last().focus();
	for (const n of slaves) await tell('DEACTIVATE_AGENT', n);
	await buttons.nth(slaves.length - 1).waitFor();
	const focused = await page.evaluate(() => document.activeElement.ariaLabel);
	for (const n of slaves) await tell('REACTIVATE_AGENT', n);
	assert.equal(focused, last);
});

journey('the palette does not say "No results" while a list is late', async page => {
	const held = [];
	await page.route('**/v1/jobs?embed=schedules&embed=activeRuns', route => held.push(route));
	await page.keyboard.press('Control+k');
	await page.getByRole('combobox').fill('tardy');
	await page.getByText('Searching…').waitFor();
	await page.keyboard.press('Enter');
	await wait('jobs are requested', () => held.length > 0);
	await held[0].fulfill({ json: [{ id: 'tardy' }] });
	await page.getByRole('option', { name: 'Run tardy now' }).waitFor();
	await page.getByRole('combobox').fill('tardiest');
	await page.getByText('No results.').waitFor();
});

journey('a second save does not overtake a late save', async page => {
	const api = base + '/service/metronome/v1/jobs', held = [];
	await page.request.post(api, { data: { id: 'twice', run: { cmd: 'true', cpus: 0.01, mem: 32, disk: 0 } } });
	await page.route('**/scheduled-jobs/twice', route => held.push(route), { times: 1 });
	await show(page, 'jobs/edit/twice');
	await page.locator('#-run-cmd').fill('first');
	await press(page, 'Save changes', 'Stop waiting');
	await page.locator('#-run-cmd').fill('second');
	await press(page, 'Save changes');
	await page.getByText(/has not answered yet|Saved twice/).waitFor();
	await held[0].fulfill({ response: await held[0].fetch() });
	await page.getByText('Saved twice').waitFor();
	assert.equal((await (await page.request.get(api + '/twice')).json()).run.cmd, 'second');
	await page.request.delete(api + '/twice');
});

journey('a conflict of a late save keeps what was typed since', async page => {
	const api = base + '/service/marathon/v2/apps/crossed', held = [];
	await page.request.put(api, { data: { cmd: 'true', instances: 0 } });
	await page.route('**/v2/apps/crossed?partial*', route => held.push(route));
	await show(page, 'services/edit/%2Fcrossed');
	await page.locator('#-cmd').fill('first');
	await press(page, 'Save changes', 'Stop waiting');
	await page.locator('#-cmd').fill('second');
	await held[0].fulfill({ status: 412 });
	await page.getByText('did not complete').waitFor();
	assert.equal(await page.locator('#-cmd').inputValue(), 'second');
	await page.request.delete(api + '?force=true');
});

journey('a group action that waits changes each service once, and Cancel names the rest', async page => {
	const api = base + '/service/marathon/v2/', sent = [];
	await page.request.put(api + 'apps', { data: ['a', 'b', 'c'].map(id => ({ id: '/queued/' + id, cmd: 'true', instances: 0 })) });
	await page.route('**/v2/apps/queued/*', route => {
		sent.push(route.request().url());
		return route.fulfill(sent.at(-1) === sent[0] ? { json: {} } : { status: 409, json: { deployments: [{ id: 'other' }] } });
	});
	await show(page, 'services');
	await page.getByRole('row', { name: /queued.*3 services/ }).waitFor();
	await choose(page, 'Actions for /queued', 'Scale group…');
	await press(page, 'Scale');
	await wait('it tries again', () => sent.length > 3);
	await press(page, 'Cancel');
	await page.getByText(/Not changed: \/queued\/., \/queued\/.$/).waitFor();
	assert.equal(sent.lastIndexOf(sent[0]), 0);
	await page.request.delete(api + 'groups/queued?force=true');
});

journey('a page whose style does not load says so, and recovers', async page => {
	await page.route('**/style.css', route => route.abort());
	await page.reload();
	await page.getByText('Could not load the files of this page').waitFor();
	await page.unroute('**/style.css');
	await page.locator('#main').waitFor();
});

journey('Ctrl-K puts a whole name first, and removing a job leaves the page alone', async page => {
	const api = base + '/service/marathon/v2/', box = page.getByRole('combobox', { name: 'A page' });
	await page.request.put(api + 'apps', { data: [{ id: '/mall/x', cmd: 'true', instances: 0 }] });
	await page.request.post(base + '/service/metronome/v1/jobs', { data: { id: 'sweep', run: { cmd: 'true', cpus: 0.01, mem: 32, disk: 0 } } });
	await show(page, 'services');
	await page.getByRole('link', { name: 'mall', exact: true }).waitFor();
	await page.keyboard.press('Control+k');
	for (const [words, name] of [['scale mall', 'Scale group /mall'], ['scale mall x', 'Scale /mall/x'], ['remove sweep', 'Remove sweep']]) {
		await box.fill(words);
		await page.getByRole('option', { name, selected: true }).waitFor();
	}
	await page.keyboard.press('Enter');
	await press(page, 'Remove');
	await page.getByText('Removed sweep').waitFor();
	assert.match(page.url(), /#\/services$/);
	await page.request.delete(api + 'groups/mall?force=true');
});

journey('resuming a group restores the instances, also after several edits', async page => {
	const api = base + '/service/marathon/v2/', put = data => page.request.put(api + 'apps/rested/a?force=true', { data });
	await put({ cmd: 'true', instances: 3, disk: 1e8 });
	for (const edit of '1234') await put({ instances: 0, labels: { edit } });
	await show(page, 'services');
	await choose(page, 'Actions for /rested', 'Resume group…');
	await press(page, 'Resume');
	await page.getByText('1 service resumed').waitFor();
	assert.equal(app('/rested/a').instances, 3);
	await page.request.delete(api + 'groups/rested?force=true');
});

journey('cancelling an action on several services spares the rest', async page => {
	const api = base + '/service/marathon/v2/', held = [];
	await page.request.put(api + 'apps', { data: ['/spared/a', '/spared/b'].map(id => ({ id, cmd: 'true', instances: 0 })) });
	await page.route('**/v2/apps/spared/*', route => held.push(route));
	await show(page, 'services');
	await page.getByRole('row', { name: /spared.*2 services/ }).waitFor();
	await choose(page, 'Actions for /spared', 'Scale group…');
	await press(page, 'Scale');
	await wait('the first is sent', () => held.length > 0);
	await press(page, 'Cancel');
	await held[0].fulfill({ json: {} });
	await page.getByText(/Not changed: \/spared\/[ab]$/).waitFor();
	assert.equal(held.length, 1);
	await page.request.delete(api + 'groups/spared?force=true');
});

journey('Ctrl-K puts the typed verb first, and asks before it stops a run', async page => {
	await page.route('**/v1/jobs?*', route => route.fulfill({ json: [{ id: 'backup', historySummary: {}, activeRuns: [{ id: '1', jobId: 'backup' }] }] }));
	await page.keyboard.press('Control+k');
	for (const [words, name] of [['run backup', 'Run backup now'], ['stop backup', 'Stop run 1 of backup']]) {
		await page.getByRole('combobox', { name: 'A page' }).fill(words);
		await page.getByRole('option', { name, selected: true }).waitFor();
	}
	await page.keyboard.press('Enter');
	await page.getByRole('dialog', { name: 'Stop this run of backup?' }).waitFor();
});

journey('the first paint needs only the HTML', async page => {
	await page.addInitScript(() => { window.setTimeout = () => 0; });       /* or a busy machine would not wait for the paint */
	await page.reload();
	await page.locator('#main').waitFor();
	assert.deepEqual(await page.evaluate(() => {
		const [paint] = performance.getEntriesByName('first-contentful-paint');
		return performance.getEntriesByType('resource').filter(r => r.startTime < paint.startTime).map(r => r.name);
	}), []);
});

journey('every page is accessible', async page => {
	for (const at of pages) {
		await show(page, at);
		await accessible(page, at);
	}
});

await finish();
