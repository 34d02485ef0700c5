/* SPDX-License-Identifier: Apache-2.0 */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { journey, finish, accessible, pages, show, wait, dcos, node, base } from './journey.mjs';
import { app, press, choose, post, api, paste, put } from './steps.mjs';

const settled = () => wait('the deployment ends', () => !dcos('marathon', 'deployment', 'list', '--json').includes('/web'));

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
