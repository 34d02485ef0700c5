/* SPDX-License-Identifier: Apache-2.0 */
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import fs from 'node:fs';
import { journey, finish, accessible, narrow, pages, show, tabTo, wait, dcos, node, base } from './journey.mjs';

const press = (page, name) => page.getByRole('button', { name, exact: true }).first().click();
const publicKey = () => generateKeyPairSync('rsa', { modulusLength: 2048 }).publicKey.export({ type: 'spki', format: 'pem' });

for (const [scheme, width] of [['dark', 1280], ['dark', 320], ['light', 390], ['light', 3840]])
	journey(`every page is accessible and fits: ${scheme}, ${width} pixels wide`, async page => {
		for (const at of pages) {
			await show(page, at);
			await narrow(page, at);
			await accessible(page, at);
		}
	}, { colorScheme: scheme, viewport: { width, height: 850 } });

journey('plan maintenance of a node, drain it, take it back', async page => {
	await show(page, 'nodes');
	await page.getByRole('table').getByRole('link', { name: 'a1', exact: true }).click();
	await press(page, 'Schedule maintenance…');
	await press(page, 'Schedule');
	await page.locator('dialog').waitFor({ state: 'detached' });
	await page.reload();
	await page.getByText('Maintenance from').waitFor();
	await press(page, 'Cancel maintenance');
	await page.getByText('Maintenance from').waitFor({ state: 'detached' });
	await press(page, 'Drain…');
	await page.getByLabel('Seconds').fill('1');
	await press(page, 'Drain');
	await page.locator('.pagehead').getByText('drained').waitFor();
	const { slaves } = await (await page.request.get(base + '/mesos/slaves')).json();
	assert.equal(slaves.find(a => a.drain_info).drain_info.config.max_grace_period.nanoseconds, 1e9);
	await press(page, 'Reactivate');
	await page.locator('.pagehead').getByText('active', { exact: true }).waitFor();
});

journey('a check follows its port, and a terminal gets clicks', async page => {
	const apps = base + '/service/marathon/v2/apps', check = { tcp: { portIndex: 1 } };
	const app = async () => (await (await page.request.get(apps + '/ports')).json()).app;
	await page.request.post(apps, { data: { id: '/ports', instances: 0, cpus: 0.1, mem: 64,
		cmd: 'exec sleep 1000', portDefinitions: [{}, {}, {}], check } });
	await show(page, 'services/edit/%2Fports');
	await page.getByLabel('Instances', { exact: true }).fill('1');
	await press(page, 'Remove port 1');
	await press(page, 'Save changes');
	await page.locator('main[data-at="#/services/detail/%2Fports"]').waitFor();
	await wait('it runs', async () => (await app()).tasksRunning === 1);
	const { tasks: [task], check: saved } = await app();
	assert.equal(saved.tcp.portIndex, 0);
	await show(page, `tasks/${task.id}/terminal`);
	await page.getByText('connected', { exact: true }).waitFor();
	await page.keyboard.type("stty raw; printf '\\033[?1000h%s' on.$((6 * 7)); head -c 3 | od -c\n");
	await page.locator('.xterm-rows').getByText('on.42').waitFor();
	await page.locator('.xterm-screen').click();
	await page.locator('.xterm-rows').getByText(/033\s+\[\s+M/).waitFor();
	await page.request.delete(apps + '/ports?force=true');
});

journey('by keyboard alone: run a service, scale it, read its log, remove it', async page => {
	const keys = page.keyboard, go = async words => {
		await keys.press('Control+k');
		await page.getByLabel('A page, project, service').waitFor();
		await keys.type(words);
		await keys.press('Enter');
		await page.getByLabel('A page, project, service').waitFor({ state: 'detached' });
	};
	await page.locator('main h1').waitFor();
	await go('run a service');
	await page.getByLabel('Name', { exact: true }).waitFor();
	await tabTo(page, 'Name');
	await keys.press('End');
	await keys.type('keys');
	await tabTo(page, 'Command');
	await keys.type('echo typed it; sleep 1000');
	await keys.press('Enter');
	await page.locator('.pagehead').getByText('1 of 1 instance').waitFor();
	await tabTo(page, 'Scale…');
	await keys.press('Enter');
	await page.locator('dialog').waitFor();
	await tabTo(page, /^Instances/);
	await keys.press('ArrowUp');
	await keys.press('Enter');
	await page.locator('.pagehead').getByText('2 of 2 instances').waitFor();
	await page.getByRole('link', { name: /^Log of/ }).nth(1).waitFor();
	await tabTo(page, /^Log of/);
	await keys.press('Enter');
	await page.getByRole('log').getByText('typed it').waitFor();
	await go('remove keys');
	await page.locator('dialog').waitFor();
	await tabTo(page, 'Remove');
	await keys.press('Enter');
	await wait('it is gone', () => !dcos('marathon', 'app', 'list').includes('/keys'));
});

journey('a failing service: the dashboard says so, its log says why, and after an edit it runs', async page => {
	await page.request.post(base + '/service/marathon/v2/apps', { data: { id: '/ill', cmd: 'echo the disk is full >&2; exit 7', mem: 32, backoffSeconds: 1, maxLaunchDelaySeconds: 2 } });
	await show(page, 'dashboard');
	const problem = page.getByRole('listitem').filter({ hasText: '/ill' });
	await problem.getByText('exited with status 7').waitFor({ timeout: 30000 });
	await problem.getByText('the disk is full').waitFor();
	await problem.getByRole('link', { name: /^View log/ }).click();
	await page.getByRole('log').getByText('the disk is full').waitFor();
	await show(page, 'dashboard');
	await problem.getByRole('link', { name: 'Edit' }).click();
	await page.getByRole('textbox', { name: 'Command' }).fill('exec sleep 100000');
	await press(page, 'Save changes');
	await page.locator('.pagehead').getByText('1 of 1 instance').waitFor({ timeout: 30000 });
	await show(page, 'dashboard');
	await problem.waitFor({ state: 'detached', timeout: 30000 });
	dcos('marathon', 'app', 'remove', '--force', 'ill');
});

journey('on a slow connection the first view comes, stays usable, and follows the cluster', async (page, context) => {
	const wire = await context.newCDPSession(page);
	await wire.send('Network.enable');
	await wire.send('Network.emulateNetworkConditions', { offline: false, latency: 400, downloadThroughput: 50000, uploadThroughput: 20000 });
	await page.reload();
	await press(page, 'DC/OS views');
	await page.getByRole('link', { name: 'Services', exact: true }).click();
	await page.locator('main h1', { hasText: 'Services' }).waitFor();
	await page.request.post(base + '/service/marathon/v2/apps', { data: { id: '/slowly', cmd: 'sleep 1000', instances: 0, mem: 32 } });
	await page.getByRole('link', { name: 'slowly', exact: true }).click();
	await page.getByRole('button', { name: 'Scale…' }).or(page.getByRole('button', { name: 'Resume…' })).first().click();
	await page.getByRole('spinbutton', { name: 'Instances' }).fill('1');
	await page.keyboard.press('Enter');
	await page.locator('.pagehead').getByText('1 of 1 instance').waitFor();
	dcos('marathon', 'app', 'remove', '--force', 'slowly');
});

journey('by Ctrl-K to any page, object and action', async page => {
	await page.request.post(base + '/service/marathon/v2/apps', { data: { id: '/deep/down/here', cmd: 'sleep 1000', instances: 0, mem: 32 } });
	const go = async words => { await page.keyboard.press('Control+k'); await page.getByRole('combobox', { name: 'A page' }).waitFor(); await page.keyboard.type(words); await page.getByRole('option').first().waitFor(); };
	await show(page, 'services?find=deep');
	await page.getByLabel('Select /deep/down/here').waitFor();             /* a search sees the rows that have come */
	await go('deep here');
	await page.getByRole('option', { name: /deep\/down\/here/ }).first().waitFor();
	await page.keyboard.press('Enter');
	await page.locator('main h1', { hasText: 'here' }).waitFor();
	await go('zookeeper');
	await page.keyboard.press('Enter');
	await page.locator('main h1', { hasText: 'ZooKeeper' }).waitFor();
	await go('scale');
	await page.getByRole('option', { name: 'Scale /deep/down/here' }).waitFor();
	await page.keyboard.press('Escape');
	await go('remove /deep/down/here');
	await page.keyboard.press('Enter');
	await page.locator('dialog').getByRole('button', { name: 'Remove', exact: true }).click();
	await wait('it is gone', () => !dcos('marathon', 'app', 'list').includes('/deep'));
});

async function choose(page, words, name) {
	await page.keyboard.press('Control+k');
	await page.getByRole('combobox', { name: 'A page' }).fill(words);
	await page.getByRole('dialog').getByRole('option', { name }).first().click();
}

journey('Ctrl-K finds frameworks and accounts, and creates and deletes them', async page => {
	await show(page, 'users');
	await choose(page, 'metronome', /^metronome\s*framework/);
	await page.waitForURL(/#\/tasks\?find=/);
	await choose(page, 'new user', /^New user\s*action/);
	await page.getByLabel('Name').fill('quinn');
	await page.getByLabel('Password').fill('secret-quinn');
	await press(page, 'Create');
	await page.getByText('Created quinn').waitFor();
	await choose(page, 'superusers', /^superusers\s*user group/);
	await page.getByRole('heading', { name: 'superusers' }).waitFor();
	await page.request.put(base + '/acs/api/v1/users/robot', { data: { description: '', public_key: publicKey() } });
	await choose(page, 'robot', /^robot\s*service account/);
	await page.getByRole('heading', { name: 'robot' }).waitFor();
	for (const name of ['user quinn', 'service account robot']) {
		await choose(page, 'delete ' + name, 'Delete ' + name);
		await press(page, 'Delete');
		await page.getByText('Deleted ' + name.split(' ').at(-1)).waitFor();
	}
});

journey('a component leads to its log on each of its nodes', async page => {
	await show(page, 'components');
	await page.getByRole('link', { name: 'Marathon', exact: true }).click();
	await page.getByRole('log').getByText('master:').first().waitFor();
	await page.request.post(base + '/service/marathon/v2/apps', { data: { id: '/logged', cmd: 'sleep 1000', cpus: 0.01, mem: 32 } });
	await page.getByRole('log').getByText('task=logged').first().waitFor();
	await page.request.delete(base + '/service/marathon/v2/apps/logged?force=true');
	await choose(page, 'dc/os net', /^DC\/OS Net/);
	await page.getByRole('heading', { name: 'DC/OS Net' }).waitFor();
	await page.getByRole('combobox', { name: 'Log on' }).selectOption(await page.getByRole('option', { name: /^a1,/ }).getAttribute('value'));
	await page.reload();
	await page.getByRole('log').getByText('node=a1').first().waitFor();
	await show(page, 'components/nothing');
	await page.getByText('This component does not exist.').waitFor();
});

journey('a pushed image is listed, runs and is removed', async page => {
	const tree = process.env.WORK + '/image', image = new URL(base).hostname + ':5000/shop/greeter:1';
	const run = (...args) => execFileSync('dcos-node', ['image', ...args], { stdio: 'pipe', env: { ...process.env, MESOS_DOCKER_STORE_DIR: tree + '-store' } });
	fs.mkdirSync(tree, { recursive: true });
	fs.copyFileSync('/bin/busybox', tree + '/busybox');
	await show(page, 'images');
	run('build', '-t', image, '--cmd', JSON.stringify(['/busybox', 'sh', '-c', 'echo from the image; /busybox sleep 1000']), tree);
	run('push', image);
	await page.getByRole('link', { name: 'shop/greeter' }).click();
	await page.getByRole('link', { name: 'Run shop/greeter:1' }).click();
	await page.getByLabel('Name', { exact: true }).fill('/greeter');
	await press(page, 'Run service');
	await page.locator('.pagehead').getByText('1 of 1 instance').waitFor();
	await page.getByRole('link', { name: /^Log of/ }).click();
	await page.getByRole('log').getByText('from the image').waitFor();
	dcos('marathon', 'app', 'remove', '--force', '/greeter');
	await choose(page, 'run greeter:1', 'Run shop/greeter:1');
	await page.waitForURL(/create\?image=.*greeter%3A1$/);
	await choose(page, 'shop/greeter', /^shop\/greeter\s*image/);
	await press(page, 'Actions for 1');
	await page.getByRole('menuitem', { name: 'Remove…' }).click();
	await press(page, 'Remove');
	await page.getByText('The tag is removed').waitFor();
	await page.getByRole('heading', { name: 'Images', exact: true }).waitFor();
	assert.equal((await page.request.get(base + '/dcos/v1/registry/shop/greeter/manifests/1')).status(), 404);
});

journey('an interrupted connection loses nothing that was typed', async (page, context) => {
	await show(page, 'services/create');
	await page.getByLabel('Name', { exact: true }).fill('/cut');
	await page.getByRole('textbox', { name: 'Command' }).fill('sleep 1000');
	await context.setOffline(true);
	await press(page, 'Run service');
	await page.getByText('The cluster cannot be reached now').waitFor();
	if (await page.getByLabel('Name', { exact: true }).inputValue() !== '/cut') throw new Error('what was typed is lost');
	await context.setOffline(false);
	await press(page, 'Run service');
	await page.locator('.pagehead').getByText('1 of 1 instance').waitFor({ timeout: 30000 });
	dcos('marathon', 'app', 'remove', '--force', 'cut');
});

journey('run a pod of two containers, made in the form', async page => {
	await show(page, 'services/create');
	await page.getByLabel('Name', { exact: true }).fill('/pair');
	await page.getByLabel('A pod (several containers)').check();
	await page.getByRole('textbox', { name: 'Command' }).fill('echo one; sleep 1000');
	await press(page, 'Add a container');
	await page.getByRole('textbox', { name: 'Command' }).nth(1).fill('echo two; sleep 1000');
	await press(page, 'Run service');
	await page.locator('.pagehead').getByText('1 of 1 instance').waitFor();
	await press(page, 'Scale…');
	await page.getByRole('spinbutton', { name: 'Instances' }).fill('2');
	await page.keyboard.press('Enter');
	await page.locator('.pagehead').getByText('2 of 2 instances').waitFor({ timeout: 30000 });
	await page.getByRole('link', { name: 'Edit' }).or(page.getByRole('button', { name: 'Edit…' })).first().click();
	await page.getByLabel('Container name').nth(1).waitFor();
	dcos('marathon', 'pod', 'remove', '--force', 'pair');
});

journey('install a package by its form, and uninstall it', async page => {
	await show(page, 'catalog/marathon-lb');
	await page.getByLabel('CPUs', { exact: true }).fill('0.1');
	await page.getByText('Preview the service definition').click();
	await page.getByLabel('Definition').getByText('"cpus": 0.1').waitFor();
	await press(page, 'Install');
	await page.getByRole('dialog').getByRole('button', { name: 'Show the service' }).click();
	await page.locator('main h1', { hasText: 'marathon-lb' }).waitFor();
	await show(page, 'catalog/marathon-lb');
	await press(page, 'Uninstall…');
	await press(page, 'Uninstall');
	await wait('it is gone', () => !dcos('marathon', 'app', 'list').includes('/marathon-lb'));
});

journey('a database is installed in one step, with a generated password', async page => {
	await show(page, 'catalog/postgresql');
	await press(page, 'Install');
	await page.getByRole('dialog').getByRole('button', { name: 'postgresql/password' }).click();
	await press(page, 'Show value');
	await page.getByLabel('Value', { exact: true }).getByText(/^\w{16,}$/).waitFor();
	await page.keyboard.press('Escape');
	await show(page, 'catalog/redis');
	await page.keyboard.press('Escape');
	await page.getByLabel('Password secret').fill('redis/password');
	await press(page, 'Install');
	await page.getByRole('dialog').getByRole('button', { name: 'redis/password' }).waitFor();
	for (const name of ['postgresql', 'redis']) {
		dcos('security', 'secrets', 'delete', name + '/password');
		dcos('package', 'uninstall', '--yes', '--wait', name);
	}
});

journey('change the options of an installed package', async page => {
	dcos('package', 'install', '--yes', 'marathon-lb');
	await wait('it has started', () => JSON.parse(dcos('marathon', 'app', 'show', 'marathon-lb')).deployments.length === 0, 60);
	await show(page, 'catalog/marathon-lb');
	await page.getByRole('link', { name: 'Change…' }).click();
	await page.getByRole('button', { name: 'Update' }).waitFor();
	await narrow(page, 'the form');
	await accessible(page, 'the form');
	await page.evaluate(() => {              /* as a browser that fills in a form: all at once */
		for (const [id, value] of [['option-marathon-lb-cpus', '0.2'], ['option-marathon-lb-mem', '200']]) {
			const input = document.getElementById(id);
			input.value = value;
			input.dispatchEvent(new Event('input', { bubbles: true }));
		}
	});
	await press(page, 'Update');
	await page.locator('main h1', { hasText: 'marathon-lb' }).waitFor();
	await wait('it has other CPUs and memory', () => { const app = JSON.parse(dcos('marathon', 'app', 'show', 'marathon-lb')); return app.cpus === 0.2 && app.mem === 200; });
	dcos('package', 'uninstall', '--yes', 'marathon-lb');
});

journey('keep a secret, see it, and give it to a service', async page => {
	await show(page, 'secrets');
	await press(page, 'New secret…');
	await page.getByLabel('Name').fill('shop/key');
	await page.getByLabel('Value').fill('s3cret');
	await press(page, 'Create');
	await press(page, 'shop/key');
	await press(page, 'Show value');
	await page.getByText('s3cret').waitFor();
	await page.keyboard.press('Escape');
	await show(page, 'services/create');
	await page.getByLabel('Name', { exact: true }).fill('/shop/reader');
	await page.getByRole('textbox', { name: 'Command' }).fill('echo it is $KEY; exec sleep 1000');
	await press(page, 'Add a secret');
	await page.getByLabel('Variable', { exact: true }).fill('KEY');
	await page.getByLabel('Secret', { exact: true }).fill('shop/key');
	await press(page, 'Run service');
	await page.locator('.pagehead').getByText('1 of 1 instance').waitFor({ timeout: 30000 });
	await page.getByRole('table', { name: 'Instances' }).getByRole('link', { name: /^Log of/ }).first().click();
	await page.getByRole('log').getByText('it is s3cret').waitFor();
	dcos('marathon', 'app', 'remove', '--force', 'shop/reader');
});

journey('a secret that is missing is created where it is missed, and the service starts', async page => {
	await page.request.post(base + '/service/marathon/v2/apps', { data: { id: '/forgot', cmd: 'echo it is $KEY; exec sleep 1000', mem: 32, cpus: 0.1, env: { KEY: { secret: 'key' } }, secrets: { key: { source: 'forgotten' } } } });
	await show(page, 'services/detail/%2Fforgot');
	await page.getByRole('button', { name: 'Create the secret forgotten' }).click();
	await page.getByLabel('Value').fill('found');
	await press(page, 'Create');
	await page.locator('.pagehead').getByText('1 of 1 instance').waitFor();
	await page.locator('.problem').waitFor({ state: 'detached' });
	dcos('marathon', 'app', 'remove', '--force', 'forgot');
	dcos('security', 'secrets', 'delete', 'forgotten');
});

journey('versions are marked good or failed', async page => {
	const put = cmd => page.request.put(base + '/service/marathon/v2/apps/judged?force=true', { data: { cmd, cpus: 0.1, mem: 32, healthChecks: [{ protocol: 'COMMAND', delaySeconds: 0, command: { value: 'test -e up' } }] } });
	await put('touch up; sleep 1000');
	await show(page, 'services/detail/%2Fjudged/versions');
	await page.locator('.versions .state.good').waitFor();
	await put('exit 3');
	await page.locator('.versions .state.bad').waitFor();
	await page.request.delete(base + '/service/marathon/v2/apps/judged?force=true');
});

journey('go back to an earlier version of a service', async page => {
	await page.request.post(base + '/service/marathon/v2/apps', { data: { id: '/old', cmd: 'sleep 1000', instances: 0, mem: 32 } });
	await show(page, 'services/edit/%2Fold');
	await page.getByLabel('Memory per instance').fill('40');
	await press(page, 'Save changes');
	await page.getByRole('link', { name: 'Versions' }).click();
	await page.locator('.versions a').nth(1).click();
	await page.locator('.diff .added', { hasText: '"mem": 40' }).waitFor();
	await page.getByRole('link', { name: 'Restore this version' }).click();
	await page.locator('.diff .added', { hasText: '"mem": 32' }).waitFor();
	await press(page, 'Save changes');
	await wait('the old memory is back', () => JSON.parse(dcos('marathon', 'app', 'show', 'old')).mem === 32);
});

journey('two people change a service: the second one is told, and nothing is lost', async page => {
	const url = base + '/service/marathon/v2/apps', mem = () => JSON.parse(dcos('marathon', 'app', 'show', 'both'));
	await page.request.post(url, { data: { id: '/both', cmd: 'sleep 1000', instances: 0, mem: 32, cpus: 0.1 } });
	await show(page, 'services/edit/%2Fboth');
	await page.getByLabel('CPUs per instance').fill('0.2');
	await page.request.put(url + '/both', { data: { mem: 64 } });
	await press(page, 'Save changes');
	await page.getByRole('alert').getByText('Someone else changed /both').waitFor();
	await wait('the form has the change of the other one', async () => await page.getByLabel('Memory per instance').inputValue() === '64');
	await page.locator('.diff .added', { hasText: '"cpus": 0.2' }).waitFor();
	await press(page, 'Save changes');
	await wait('both changes are there', () => mem().mem === 64 && mem().cpus === 0.2);
	dcos('marathon', 'app', 'remove', '--force', 'both');
});

journey('slips are told before they do harm', async page => {
	await page.request.post(base + '/service/marathon/v2/apps', { data: { id: '/slips', cmd: 'sleep 1000', instances: 0, mem: 32, cpus: 0.1, container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 50 } }] } } });
	await show(page, 'services/edit/%2Fslips');
	await press(page, 'Add a variable');
	await press(page, 'Add a variable');
	for (const i of [0, 1]) await page.getByLabel('Variable', { exact: true }).nth(i).fill('TWICE');
	await page.getByText('TWICE is defined twice.').waitFor();
	await press(page, 'Save changes');                                     /* the browser refuses to send it */
	await page.getByRole('tab', { name: 'JSON' }).click();
	const text = page.getByRole('textbox', { name: 'Definition as JSON' });
	await text.fill((await text.inputValue()).replace('"labels"', '"lables"'));
	await page.getByText('did you mean labels').waitFor();
	await press(page, 'Cancel');
	await text.waitFor({ state: 'detached' });
	await show(page, 'services/detail/%2Fslips');
	await press(page, 'Resume…');
	await page.getByRole('spinbutton', { name: 'Instances' }).press('2');  /* in the place of the number there */
	if (await page.getByRole('spinbutton', { name: 'Instances' }).inputValue() !== '2') throw new Error('the old number was not selected');
	await page.keyboard.press('Escape');
	await press(page, 'More actions');
	await page.getByRole('menuitem', { name: 'Remove…' }).click();
	await page.locator('dialog').getByText('The data in these volumes will also be deleted').waitFor();
	await page.locator('dialog').getByRole('button', { name: 'Remove', exact: true }).click();
	await wait('it is gone', () => !dcos('marathon', 'app', 'list').includes('/slips'));
});

journey('services of a group: their address, their deployment, the data lost with them', async page => {
	const make = (kind, data) => page.request.post(base + '/service/marathon/v2/' + kind, { data });
	await make('apps', { id: '/shelf/web-1', cmd: 'sleep 1000', mem: 32, cpus: 0.1, portDefinitions: [{ port: 0, labels: { VIP_0: '/shelf/web_1:80' } }] });
	await make('apps', { id: '/shelf/db', cmd: 'sleep 1000', instances: 0, mem: 32, cpus: 0.1, container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 50 } }] } });
	await make('pods', { id: '/shelf/pod', scaling: { kind: 'fixed', instances: 1 }, networks: [{ mode: 'host' }], containers: [{ name: 'huge', exec: { command: { shell: 'true' } }, resources: { cpus: 1000, mem: 32 } }] });
	await show(page, 'services/detail/%2Fshelf%2Fweb-1');
	const address = await page.locator('.reach .mono').first().textContent();
	await wait('the cluster has that address', async () => (await (await page.request.get(base + '/net/v1/vips')).json()).some(v => v.vip === address), 60);
	await show(page, 'deployments');
	await page.locator('.deployment').getByRole('link', { name: '/shelf/pod' }).waitFor();
	await page.getByText('scale /shelf/pod: ').waitFor();
	await show(page, 'services');
	await press(page, 'Actions for /shelf');
	await page.getByRole('menuitem', { name: 'Remove group…' }).click();
	await page.locator('dialog').getByText('/shelf/db data (50 MiB)').waitFor();
	await press(page, 'Remove all');
	await wait('they are gone', () => !dcos('marathon', 'app', 'list').includes('/shelf'), 60);
});

journey('several services are scaled and removed at once', async page => {
	for (const id of ['/many/one', '/many/two']) await page.request.post(base + '/service/marathon/v2/apps', { data: { id, cmd: 'exec sleep 1000', instances: 0, mem: 32, cpus: 0.1 } });
	await show(page, 'services/overview/%2Fmany');
	await page.getByLabel('Select /many/two').waitFor();
	await page.getByLabel('Select all').check();
	const selected = page.getByRole('group', { name: 'Selected' });
	await selected.getByText('2 selected').waitFor();
	await selected.getByRole('button', { name: 'Scale…' }).click();
	await page.getByLabel('Instances of each').fill('1');
	await page.keyboard.press('Enter');
	await wait('both run', () => JSON.parse(dcos('marathon', 'app', 'list', '--json')).filter(a => a.id.startsWith('/many/') && a.tasksRunning === 1).length === 2, 60);
	await page.locator('dialog').waitFor({ state: 'detached' });
	await selected.getByRole('button', { name: 'Remove…' }).click();
	await page.locator('dialog').getByRole('button', { name: 'Remove', exact: true }).click();
	await wait('they are gone', () => !dcos('marathon', 'app', 'list').includes('/many'), 60);
});

const marathon = (page, method, path, data) =>
	page.request.fetch(`${base}/service/marathon/v2/${path}`, { method, data });
const idle = id => ({ id, cmd: 'true', instances: 0 });

journey('a service that is deselected in a selected group is not removed', async page => {
	const ids = ['/pick/old', '/pick/in/old', '/pick/in/keep', '/pick/out/keep'];
	await marathon(page, 'PUT', 'apps', ids.map(idle));
	await show(page, 'services/overview/%2Fpick');
	const box = id => page.getByLabel('Select ' + id, { exact: true });
	await box('/pick/in/keep').waitFor();
	await page.getByLabel('Select all').check();
	await box('/pick/in/keep').uncheck();
	await box('/pick/out').uncheck();
	await page.getByRole('group', { name: 'Selected' }).getByText('Remove…').click();
	await press(page, 'Remove');
	await page.locator('dialog').waitFor({ state: 'detached' });
	const { apps } = await (await marathon(page, 'GET', 'apps?id=/pick/')).json();
	assert.deepEqual(apps.map(a => a.id), ['/pick/in/keep', '/pick/out/keep']);
	await box('/pick/out').check();
	assert.ok(await box('/pick/out/keep').isChecked());
	await marathon(page, 'DELETE', 'groups/pick?force=true');
});

journey('a service that is deselected under a filter is not removed', async page => {
	await marathon(page, 'PUT', 'apps', ['/sift/in/old', '/sift/in/keep', '/sift/old'].map(idle));
	await show(page, 'services/overview/%2Fsift');
	const box = id => page.getByLabel('Select ' + id, { exact: true });
	await box('/sift/in/keep').waitFor();
	await page.getByLabel('Select all').check();
	await page.getByLabel('Filter services').fill('keep');
	await box('/sift/old').waitFor({ state: 'detached' });
	await box('/sift/in/keep').uncheck();
	await page.getByLabel('Filter services').fill('');
	await page.getByLabel('Services in /sift/in').click();
	await box('/sift/in/keep').waitFor({ state: 'detached' });
	assert.ok(await box('/sift/in').evaluate(input => input.indeterminate));
	await page.getByRole('group', { name: 'Selected' }).getByText('Remove…').click();
	await press(page, 'Remove');
	await page.locator('dialog').waitFor({ state: 'detached' });
	const { apps } = await (await marathon(page, 'GET', 'apps?id=/sift/')).json();
	assert.deepEqual(apps.map(a => a.id), ['/sift/in/keep']);
	await marathon(page, 'DELETE', 'groups/sift?force=true');
});

journey('apply --prune leaves the copy of an applied service alone', async page => {
	const folder = process.env.WORK + '/applied';
	const apply = () => dcos('apply', '-f', folder, '--name', 'applied', '--prune', '--yes');
	fs.mkdirSync(folder);
	fs.writeFileSync(folder + '/app.json', JSON.stringify(idle('/applied/one')));
	apply();
	await show(page, 'services/create?like=%2Fapplied%2Fone');
	await press(page, 'Run service');
	await page.getByRole('heading', { name: 'one-copy' }).waitFor();
	apply();
	assert.match(dcos('marathon', 'app', 'list'), /one-copy/);
	await marathon(page, 'DELETE', 'groups/applied?force=true');
});

journey('a copy warns of shared addresses and belongs to no package', async page => {
	await marathon(page, 'POST', 'apps', { ...idle('/twin/one'),
		labels: { HAPROXY_0_VHOST: 'twin.example', DCOS_PACKAGE_NAME: 'twin', DCOS_PACKAGE_FRAMEWORK_NAME: 'twin',
			DCOS_MIGRATION_API_VERSION: 'v1', DCOS_MIGRATION_API_PATH: '/v1/plan' },
		portDefinitions: [{ port: 0, labels: { VIP_0: '/custom:80' } }] });
	await show(page, 'services/create?like=%2Ftwin%2Fone');
	await page.getByText(/also uses .*twin.example/).waitFor();
	await page.getByText(/also uses .*custom:80/).waitFor();
	await page.getByLabel('Internal address').fill('/other:80');
	await page.getByText('/twin/one also uses twin.example, so').waitFor();
	await press(page, 'Run service');
	await page.getByRole('heading', { name: 'one-copy' }).waitFor();
	const { app } = await (await marathon(page, 'GET', 'apps/twin/one-copy')).json();
	assert.deepEqual(app.labels, { HAPROXY_0_VHOST: 'twin.example' });
	await marathon(page, 'DELETE', 'groups/twin?force=true');
});

journey('a form that waits for a deployment takes no text until the wait is stopped', async page => {
	const stuck = id => ({ id, cmd: 'true', disk: 1e8 }), command = page.locator('#-cmd');
	await marathon(page, 'PUT', 'apps', ['/held/one', '/held/two'].map(stuck));
	await show(page, 'services/edit/%2Fheld%2Fone');
	await command.fill('date');
	await press(page, 'Save changes');
	await page.getByText('Another deployment').waitFor();
	await command.focus();
	await page.keyboard.type('x');
	assert.equal(await command.inputValue(), 'date');
	await accessible(page, 'a waiting form');
	await press(page, 'Stop waiting');
	await page.getByText('Another deployment').waitFor({ state: 'detached' });
	await command.fill('date -u');
	await press(page, 'Save changes');
	await press(page, 'Override it and apply now');
	await page.getByText('/held/one is being updated').waitFor();
	assert.equal((await (await marathon(page, 'GET', 'apps/held/one')).json()).app.cmd, 'date -u');
	await marathon(page, 'DELETE', 'groups/held?force=true');
});

journey('Ctrl-K finds ZooKeeper nodes, by name and by path', async page => {
	const deep = '/Pal/ette' + '/d'.repeat(40) + '/Leaf', znode = base + '/exhibitor/exhibitor/v1/explorer/znode';
	await page.request.put(znode + deep, { data: '68 69' });
	await choose(page, 'ette', /^\/Pal\/ette\s*ZooKeeper node/);
	await page.getByRole('heading', { name: '/Pal/ette' }).waitFor();
	await choose(page, deep.slice(0, -2), /Leaf\s*ZooKeeper node/);
	await page.getByLabel('Data').getByText('hi').waitFor();
	await page.locator('.branch [aria-current]', { hasText: 'Leaf' }).waitFor();
	await page.request.delete(znode + '/Pal');
});

journey('Ctrl-K has the actions of repositories, packages, runs, accounts and nodes, and network names', async page => {
	const dialog = async (words, name, title) => {
		await choose(page, words, name);
		await page.getByRole('dialog', { name: title }).waitFor();
		await press(page, 'Cancel');
	};
	await page.route('**/package/list', route => route.fulfill({ json: { packages: [{ appId: '/cache', packageInformation: { name: 'redis' } }] } }));
	await page.route('**/repository/list', route => route.fulfill({ json: { repositories: [{ name: 'Ours', uri: '' }] } }));
	await page.route('**/net/v1/vips', route => route.fulfill({ json: [{ vip: 'shop.marathon.l4lb.thisdcos.directory:80', backend: [] }] }));
	await dialog('add repo', 'Add a repository', 'Add a repository');
	await dialog('remove ours', 'Remove repository Ours', 'Remove the repository Ours?');
	await dialog('uninstall', 'Uninstall /cache', 'Uninstall cache?');
	await dialog('grant superusers', 'Grant a permission to user group superusers', 'Grant a permission');
	await dialog('add superusers', 'Add a user to user group superusers', 'Add a user to superusers');
	await dialog('strict', 'Use strict mode', 'Use strict mode?');
	await choose(page, 'maintenance a1', 'Schedule maintenance a1');
	await press(page, 'Schedule');
	await page.getByText('Maintenance is scheduled').waitFor();
	await choose(page, 'cancel a1', 'Cancel maintenance a1');
	await page.getByText('Maintenance cancelled').waitFor();
	await choose(page, 'shop', /^shop.marathon.*virtual address/);
	await page.waitForURL(/networking\/addresses\?find=shop/);
	await choose(page, 'dns', /DNS name$/);
	await page.waitForURL(/networking\/names\?find=/);
	const jobs = base + '/service/metronome/v1/jobs';
	await page.request.post(jobs, { data: { id: 'endless', run: { cmd: 'sleep 1000', cpus: 0.01, mem: 32, disk: 0 } } });
	await page.request.post(jobs + '/endless/runs');
	await choose(page, 'stop endless', /^Stop run .* of endless/);
	await press(page, 'Stop');
	await page.getByText('Stopping a run of endless').waitFor();
	await page.request.delete(jobs + '/endless?stopCurrentJobRuns=true');
});

journey('Ctrl-K finds one service among hundreds with similar names', async page => {
	await marathon(page, 'PUT', 'apps', Array.from({ length: 300 }, (_, i) => idle(`/crowd/n${i}`)));
	await show(page, 'services');
	await page.getByRole('row', { name: /crowd.*300 services/ }).waitFor();
	await choose(page, 'crowd n299', /^\/crowd\/n299/);
	await page.getByRole('heading', { name: 'n299' }).waitFor();
	await marathon(page, 'DELETE', 'groups/crowd?force=true');
});

journey('a group is scaled, suspended and removed, but not a service of its name', async page => {
	const counts = async () => (await (await marathon(page, 'GET', 'apps?id=/pair')).json()).apps
		.map(a => `${a.id} ${a.instances}`).sort().join();
	const act = async name => {
		await page.getByRole('button', { name: 'Actions for /pair', exact: true }).first().click();
		await page.getByRole('menuitem', { name }).click();
	};
	for (const id of ['/pair/a', '/pair/b', '/pair']) await marathon(page, 'POST', 'apps', { ...idle(id), disk: 1e8 });
	await show(page, 'services?find=pair');
	await page.getByRole('link', { name: 'pair', exact: true }).waitFor();
	await show(page, 'services');
	await act('Scale group…');
	await page.getByLabel('Instances of each').fill('2');
	await press(page, 'Scale');
	await wait('both are scaled', async () => await counts() === '/pair 0,/pair/a 2,/pair/b 2');
	await page.getByRole('row', { name: '0 / 4' }).waitFor();
	await choose(page, 'suspend pair', 'Suspend group /pair');
	await press(page, 'Suspend');
	await page.getByText('2 services suspended').waitFor();
	await act('Remove group…');
	await press(page, 'Remove');
	await wait('the service stays', async () => await counts() === '/pair 0');
	await marathon(page, 'DELETE', 'apps/pair?force=true');
});

journey('scaling a pod keeps a change that came between', async page => {
	const pod = { id: '/raced', scaling: { kind: 'fixed', instances: 0 },
		containers: [{ name: 'a', resources: { cpus: 0.01, mem: 32 }, exec: { command: { shell: 'sleep 1000' } } }] };
	let raced = false;
	await marathon(page, 'POST', 'pods', pod);
	await page.route('**/v2/pods/raced*', async route => {
		if (route.request().method() === 'PUT' && !raced) raced = await marathon(page, 'PUT', 'pods/raced?force=true', { ...pod, labels: { by: 'ann' } });
		await route.continue();
	});
	await show(page, 'services/detail/%2Fraced');
	await press(page, 'Resume…');
	await press(page, 'Resume');
	await page.getByText('Scaling /raced').waitFor();
	const { labels, scaling } = await (await marathon(page, 'GET', 'pods/raced')).json();
	assert.deepEqual([labels, scaling.instances], [{ by: 'ann' }, 1]);
	await marathon(page, 'DELETE', 'pods/raced?force=true');
});

journey('the draft of a package has no password', async page => {
	const text = { type: 'string' }, login = { properties: { owner: text, password: text } };
	await page.route('**/package/describe', route => route.fulfill({
		json: { package: { name: 'redis', version: '1', config: { properties: { login } } } } }));
	await show(page, 'catalog/redis');
	await page.getByLabel('Password').fill('hunter2');
	await page.getByLabel('Owner').fill('ann');
	await page.reload();
	await page.getByText('Passwords that you typed were not kept').waitFor();
	assert.equal(await page.getByLabel('Owner').inputValue(), 'ann');
	assert.doesNotMatch(await page.evaluate(() => JSON.stringify(sessionStorage)), /hunter2/);
});

journey("a pod's image keeps its options while its name is retyped", async page => {
	const image = { kind: 'DOCKER', id: 'old', forcePull: true }, resources = { cpus: 0.1, mem: 32 };
	const exec = { command: { shell: 'true' } };
	await marathon(page, 'POST', 'pods', { id: '/retyped', scaling: { instances: 0 },
		containers: ['one', 'two'].map(name => ({ name, image, resources, exec })) });
	await show(page, 'services/edit/%2Fretyped');
	const names = page.getByLabel('Image', { exact: true });
	for (const i of [0, 1]) await names.nth(i).fill('');
	await names.first().fill('new');
	await press(page, 'Save changes');
	await page.getByText('/retyped is being updated').waitFor();
	const { containers } = await (await marathon(page, 'GET', 'pods/retyped')).json();
	assert.deepEqual(containers.map(c => c.image), [{ ...image, id: 'new' }, undefined]);
	await marathon(page, 'DELETE', 'pods/retyped?force=true');
});

journey('a job whose schedule is refused can be corrected', async page => {
	await show(page, 'jobs/create');
	await page.getByLabel('Name', { exact: true }).fill('nightly');
	await page.getByLabel('Command').fill('true');
	await page.getByLabel('Schedule', { exact: true }).fill('every day');
	await press(page, 'Create');
	await page.getByRole('alert').waitFor();
	await page.reload();                                                   /* nothing was made yet */
	await page.getByLabel('Schedule', { exact: true }).fill('0 3 * * *');
	await press(page, 'Create');
	await page.locator('main h1', { hasText: 'nightly' }).waitFor();
	dcos('job', 'remove', 'nightly');
});

journey('a found line of a log is shown in its place', async page => {
	await page.request.post(base + '/service/marathon/v2/apps', { data: { id: '/lines', cmd: 'seq 5000; echo needle; seq 20; exec sleep 1000', mem: 32, cpus: 0.1 } });
	await wait('it runs', () => JSON.parse(dcos('marathon', 'app', 'show', 'lines')).tasksRunning === 1, 60);
	await wait('it is written', () => spawnSync('dcos', ['task', 'log', '--lines=30', 'lines']).stdout.includes('needle'));
	await show(page, 'tasks?find=lines.');
	await page.route('**/files/browse*', route => route.fulfill({ json: [] }));    /* as while the task starts */
	await page.getByRole('link', { name: /^Log of/ }).first().click();
	await page.getByText('there is no such file').waitFor();
	await page.unroute('**/files/browse*');
	await page.getByRole('log').getByText('needle', { exact: true }).waitFor();
	await page.getByPlaceholder('Search').fill('needle');
	await page.getByRole('button', { name: 'needle' }).click();
	await page.getByRole('log').getByText('needle', { exact: true }).waitFor();
	await page.getByRole('log').getByText('5000', { exact: true }).waitFor();
	await show(page, 'services/detail/%2Flines/log');                      /* of all instances together */
	await page.getByText('following 1 instance').waitFor();
	await page.getByRole('log').getByText('needle').waitFor();
	await accessible(page, 'the log of a service');
	dcos('marathon', 'app', 'remove', '--force', 'lines');
});

journey('a log of a million lines: follow, search, colours and time range', async page => {
	const cmd = "echo 2020-01-01T12:00:00Z early; echo 2021-01-01T12:00:00Z later; seq 1000000; "
		+ "printf '\\033[32mthe end\\033[0m\\n'; exec sleep 1000";
	await page.request.post(base + '/service/marathon/v2/apps',
		{ data: { id: '/million', cmd, mem: 32, cpus: 0.5 } });
	await show(page, 'tasks?find=million.');
	await page.getByRole('row').filter({ hasText: 'running' })
		.getByRole('link', { name: /^Log of/ }).click();
	const log = page.getByRole('log');
	await log.locator('.green', { hasText: 'the end' }).waitFor();
	assert.ok(await log.locator('div div div').count() < 200);
	await page.getByPlaceholder('Search').fill('777777');
	await page.getByText('1 line', { exact: true }).waitFor();
	await page.getByPlaceholder('Search').fill('');
	await page.getByText('Time range').click();
	await page.getByLabel('To', { exact: true }).fill('2020-06-01T00:00:01');
	await log.getByRole('button', { name: 'early' }).waitFor();
	await page.getByText('1 line', { exact: true }).waitFor();
	dcos('marathon', 'app', 'remove', '--force', 'million');
});

/* Runs an app that writes "start", and runs `then` when write() is called. Its log rotates. */
async function counter(page, name, then = 'seq 40000', size = '100KB') {
	const go = `${process.env.WORK}/${name}.go`;
	const cmd = `echo start; until [ -e ${go} ]; do sleep 0.1; done; ${then}; exec sleep 1000`;
	const env = { CONTAINER_LOGGER_MAX_STDOUT_SIZE: size };
	await page.request.post(base + '/service/marathon/v2/apps',
		{ data: { id: name, cmd, env, mem: 32, cpus: 0.1 } });
	await wait('it runs', () => JSON.parse(dcos('marathon', 'app', 'show', name)).tasksRunning === 1);
	return () => fs.writeFileSync(go, '');
}
const logLine = (page, text) => page.getByRole('log').getByText(text, { exact: true });

journey("a service's log keeps every line of a burst, across rotations", async page => {
	const write = await counter(page, 'burst');
	await show(page, 'services/detail/%2Fburst/log');
	await page.getByRole('log').getByText('start').waitFor();
	write();
	await page.getByRole('log').getByText('40000').waitFor();
	const [saved] = await Promise.all([page.waitForEvent('download'), press(page, 'Download')]);
	const numbers = fs.readFileSync(await saved.path(), 'utf8').match(/\d+$/gm).map(Number);
	assert.deepEqual([numbers.length, numbers.findIndex((n, i) => n !== 20001 + i)], [20000, -1]);
	dcos('marathon', 'app', 'remove', '--force', 'burst');
});

journey("a task's log reads on from its oldest file to the newest", async page => {
	const write = await counter(page, 'rotated');
	await show(page, 'tasks?find=rotated.');
	await page.getByRole('link', { name: /^Log of/ }).first().click();
	await logLine(page, 'start').waitFor();
	write();
	await logLine(page, '40000').waitFor();
	await press(page, 'Oldest');
	await logLine(page, 'start').waitFor();
	await wait('the newest line comes', async () => {
		await page.getByRole('log').evaluate(box => { box.scrollTop = box.scrollHeight; });
		return logLine(page, '40000').isVisible();
	}, 20);
	const height = await page.locator('.lines > div').evaluate(all => all.offsetHeight);
	assert.equal(height / 18, 40001);
	dcos('marathon', 'app', 'remove', '--force', 'rotated');
});

journey("a service's log shows a burst of very short lines", async page => {
	const write = await counter(page, 'short', 'yes | head -n 400000; echo end', '2MB');
	await show(page, 'services/detail/%2Fshort/log');
	await page.getByRole('log').getByText('start').waitFor();
	await page.route('**/files/browse*', async route => {      /* one round gets all lines */
		write();
		await wait('all is written', async () =>
			(await (await route.fetch()).json()).some(f => f.size > 800009));
		await route.continue();
	}, { times: 1 });
	await page.getByRole('log').getByText('end').waitFor();
	dcos('marathon', 'app', 'remove', '--force', 'short');
});

journey("a task's log survives a master without its agent, and a long line", async page => {
	const lines = String.raw`printf "head%0700000d\n\033[?25l1%%\r2%%\nend\n" 0`;
	const write = await counter(page, 'wide', lines, '2MB');
	await page.route('**/files/read*', route =>
		route.fulfill({ status: 404, headers: { 'Dcos-Error': 'agent-unknown' }, body: '404 Not Found: agent `a` unknown.' }), { times: 1 });
	await show(page, 'tasks?find=wide.');
	await page.getByRole('link', { name: /^Log of/ }).first().click();
	await logLine(page, 'start').waitFor();
	write();
	await logLine(page, 'end').waitFor();
	await page.reload();
	await logLine(page, 'start').waitFor();
	assert.match(await page.getByRole('log').innerText(), /^start\nhead0+ …\n1% 2%\nend/);
	dcos('marathon', 'app', 'remove', '--force', 'wide');
});

/* Playwright keeps all its pages visible. */
const setHidden = (page, value) => page.evaluate(value => {
	Object.defineProperty(document, 'hidden', { value, configurable: true });
	document.dispatchEvent(new Event('visibilitychange'));
}, value);

journey('more tabs than a browser has connections; hidden ones catch up', async (page, context) => {
	const write = await counter(page, 'tabs');
	await show(page, 'tasks?find=tabs.');
	await page.getByRole('link', { name: /^Log of/ }).first().click();
	await logLine(page, 'start').waitFor();
	let tab = page;
	for (let i = 0; i < 6; i++) {
		await setHidden(tab, true);
		await (tab = await context.newPage()).goto(page.url());
		await logLine(tab, 'start').waitFor();
	}
	write();
	await setHidden(page, false);
	await logLine(page, '40000').waitFor();
	await setHidden(tab, true);
	await tab.locator('.brand').getByText('connecting').waitFor();
	dcos('marathon', 'app', 'remove', '--force', 'tabs');
	await setHidden(tab, false);
	await tab.locator('.pagehead').getByText('killed').waitFor();
});

journey('"uris" of a pasted definition stay in the editor', async page => {
	const uris = ['file:///etc/hostname'], text = page.getByLabel('Definition as JSON');
	await show(page, 'services/create');
	await page.getByRole('tab', { name: 'JSON' }).click();
	await text.fill(JSON.stringify({ id: '/uris', cmd: 'true', instances: 0, uris }));
	for (const name of ['Form', 'JSON']) await page.getByRole('tab', { name }).click();
	await text.press('Control+End');
	await text.press('Space');
	await press(page, 'Run service');
	await page.getByRole('link', { name: 'Configuration' }).click();
	const shown = JSON.parse(await page.getByLabel('Definition', { exact: true }).textContent());
	assert.deepEqual([shown.fetch?.map(f => f.uri), shown.uris], [uris, undefined]);
	dcos('marathon', 'app', 'remove', '--force', 'uris');
});

journey('dialogs close when the address changes', async page => {
	dcos('security', 'secrets', 'create', '--value', 'hush', 'left');
	for (const opens of ['left', 'New secret…', 'Search Ctrl K']) {
		await show(page, 'nodes');
		await show(page, 'secrets');
		await press(page, opens);
		await page.getByRole('dialog').waitFor();
		await page.goBack();
		await page.getByRole('dialog').waitFor({ state: 'detached' });
	}
	dcos('security', 'secrets', 'delete', 'left');
});

journey("the bar of a deployment's running step is not full", async page => {
	const path = base + '/service/marathon/v2/apps/stuck';
	await page.request.put(path, { data: { cmd: 'true', cpus: 999 } });
	await show(page, 'services/detail/%2Fstuck');
	const [track, filled] = await page.locator('.steps .busy').evaluate(step =>
		[step.offsetWidth, parseFloat(getComputedStyle(step, '::before').width)]);
	assert.ok(filled > 0 && filled < track / 2);
	await page.request.delete(path + '?force=true');
});

journey('the table and the map show 1,000 nodes', async page => {
	await page.addInitScript(() => {               /* copies of a real agent's row */
		const { parse } = JSON;
		JSON.parse = text => {
			const value = parse(text), agent = value?.kind === 'nodes' && value.rows.find(n => n.cpus);
			const copy = (_, i) => ({ ...agent, id: 'agent:copy' + i, name: 'copy' + i });
			if (agent) value.rows.push(...Array.from({ length: 1000 }, copy));
			return value;
		};
	});
	await page.reload();
	await show(page, 'nodes?find=copy');
	await page.locator('table[aria-rowcount="1001"]').waitFor();
	assert.ok(await page.getByRole('row').count() < 100);
	await press(page, 'Map');
	await wait('all have a tile', async () => await page.locator('.map a').count() === 1000);
	await narrow(page, 'the map');
});

journey('transfer leadership', async page => {
	const leader = () => JSON.parse(node('status', '--json')).leader, old = leader();
	await show(page, 'masters');
	await press(page, 'Transfer leadership…');
	await press(page, 'Transfer');
	await wait('another master leads', () => (leader() || old) !== old);
});

journey('a page whose master is lost finds the next leader, and nothing typed is lost', async page => {
	const state = JSON.parse(node('status', '--json')), old = state.masters.find(m => m.ip === state.leader);
	await page.goto(`http://${state.masters.find(m => m !== old).ip}/#/services/create`);
	await page.getByLabel('Name', { exact: true }).fill('/typed');
	await page.getByTitle(`Led by ${old.ip}`).waitFor();
	const stranded = await page.context().newPage();
	await stranded.goto(`http://${old.ip}/#/servers`);
	await stranded.getByRole('row', { name: new URL(page.url()).hostname }).first().waitFor();
	node('down', '--node', old.node);
	await stranded.locator(`.offline a[href="${new URL(page.url()).origin}/#/servers"]`).waitFor({ timeout: 90000 });
	await accessible(stranded, 'the banner of a lost server');
	await stranded.close();
	await page.getByTitle(`Led by ${old.ip}`).waitFor({ state: 'detached', timeout: 30000 });
	await page.locator('.link', { hasText: 'live' }).waitFor({ timeout: 30000 });
	if (await page.getByLabel('Name', { exact: true }).inputValue() !== '/typed') throw new Error('what was typed is lost');
	await page.reload();
	if (await page.getByLabel('Name', { exact: true }).inputValue() !== '/typed') throw new Error('what was typed is lost after loading the page again');
	if (old.ip === new URL(base).hostname) {                               /* the next journeys start there */
		node('up', '--node', old.node);
		await wait('it is back', async () => (await page.request.get(base + '/mesos/slaves').catch(() => null))?.ok());
	}
});

journey('who closes the cluster on the page becomes its administrator', async page => {
	await show(page, 'users');
	await press(page, 'Use strict mode…');
	await page.getByLabel('Password', { exact: true }).fill('secret-admin');
	await page.getByLabel('Repeat password').fill('secret-admin');
	await press(page, 'Use strict mode');
	await page.getByText('Login is on: strict mode').waitFor();
	await page.goto(base + '/#/nodes');
	await page.reload();
	await page.getByText('Log out').waitFor();
	await page.getByRole('button', { name: /^Actions for a1/ }).click();
	await page.getByRole('menuitem', { name: /Drain/ }).and(page.locator(':not([aria-disabled=true])')).waitFor();
	dcos('security', 'disable');
}, { ignoreHTTPSErrors: true });

journey('who logs in sees what he may not do, and why', async page => {
	dcos('security', 'org', 'users', 'create', '--password', 'secret-eve', 'eve');
	for (const [resource, action] of [['dcos:adminrouter:service:marathon', 'full'], ['dcos:service:marathon:marathon:services:/', 'read'], ['dcos:service:marathon:marathon:services:/eve', 'full'], ['dcos:adminrouter:ops:metadata', 'full']])
		dcos('security', 'org', 'users', 'grant', 'eve', resource, action);
	for (const id of ['/eve/hers', '/others']) await page.request.post(base + '/service/marathon/v2/apps', { data: { id, cmd: 'sleep 1000', user: 'nobody', instances: 0, mem: 32 } });
	await page.request.put(base + '/service/marathon/v2/apps/others?force=true',
		{ data: { instances: 1, cpus: 0.01 } });
	dcos('security', 'enable', 'permissive');
	await page.reload();
	await page.getByLabel('Name').fill('eve');
	await page.getByLabel('Password').fill('wrong');
	await page.getByRole('dialog').getByRole('button', { name: 'Log in' }).click();
	await page.getByText('The name or the password is wrong.').waitFor();
	await page.getByLabel('Password').fill('secret-eve');
	await page.getByRole('dialog').getByRole('button', { name: 'Log in' }).click();
	await page.getByText('Log out').waitFor();
	await show(page, 'services/detail/%2Fothers');
	await page.getByRole('button', { name: 'More actions' }).click();
	await page.getByRole('menuitem', { name: /Remove/ }).and(page.locator('[aria-disabled=true]')).getByText('eve may not delete /others').waitFor();
	assert.equal(await page.getByRole('link', { name: 'Login is off' }).count(), 0);
	await page.keyboard.press('Escape');
	await page.getByRole('link', { name: /^Log of/ }).click();
	await page.locator('.tabs .denied', { hasText: 'Terminal' }).click();
	await page.getByText('eve may not open a terminal in /others').waitFor();
	await press(page, 'More actions');
	await page.getByRole('menuitem', { name: /^Terminal/, disabled: true }).waitFor();
	await page.keyboard.press('Escape');
	await page.request.put(new URL('/service/marathon/v2/apps/eve/hers', page.url()).href, { data: { instances: 1, cpus: 0.3 } });
	await show(page, 'tasks?find=eve_hers');
	await page.getByRole('row').filter({ hasText: 'running' }).getByRole('link', { name: /^Log of/ }).click();
	dcos('security', 'enable', 'strict');
	await page.getByRole('link', { name: 'Terminal' }).click();            /* needs no rights on agents */
	await page.getByText('connected', { exact: true }).waitFor();
	await page.keyboard.type('echo is.$((6 * 7))\n');
	await page.locator('.xterm-rows').getByText('is.42').waitFor();
	await show(page, 'secrets');
	await page.locator('button[aria-disabled=true]', { hasText: 'New secret' }).click({ force: true });
	await page.getByRole('status').getByText('eve may not create a secret').waitFor();
	await show(page, 'services/detail/%2Feve%2Fhers');
	await page.getByRole('button', { name: 'More actions' }).click();
	await page.getByRole('menuitem', { name: /Remove/ }).click();
	await page.locator('dialog').getByRole('button', { name: 'Remove', exact: true }).click();
	await wait('it is gone', () => !dcos('marathon', 'app', 'list').includes('/eve/hers'));
	dcos('security', 'disable');
}, { ignoreHTTPSErrors: true });

journey('a user with the right to read some secrets and jobs sees them, and no more', async page => {
	dcos('security', 'org', 'users', 'create', '--password', 'secret-ann', 'ann');
	dcos('security', 'org', 'users', 'grant', 'ann', 'dcos:secrets:default:/single', 'read');
	for (const name of ['team/key', 'single', 'other/key'])
		dcos('security', 'secrets', 'create', '--value', 'x', name);
	for (const id of ['hers.backup', 'theirs'])
		await page.request.post(base + '/service/metronome/v1/jobs',
			{ data: { id, run: { cmd: 'echo saved', cpus: 0.1, mem: 32, disk: 0 } } });
	for (const rid of ['adminrouter:service:metronome', 'service:metronome:metronome:jobs:hers'])
		dcos('security', 'org', 'users', 'grant', 'ann', 'dcos:' + rid, 'full');
	await show(page, 'users/user/ann');
	await press(page, 'Grant a permission…');
	await page.getByLabel('Access to').selectOption('secrets');
	await page.getByLabel('Path').fill('team/ ');
	await page.getByLabel('read', { exact: true }).check();
	await press(page, 'Grant');
	await page.getByRole('row', { name: 'dcos:secrets:default:/team read' }).waitFor();
	dcos('security', 'enable', 'permissive', '--password', 'secret-admin');
	await page.goto(base + '/#/secrets');
	await page.reload();
	await page.getByLabel('Name').fill('ann ');
	await page.getByLabel('Password').fill('secret-ann');
	await page.keyboard.press('Enter');
	const names = page.getByRole('table', { name: 'Secrets' }).locator('button.plain');
	await names.first().waitFor();
	assert.deepEqual(await names.allTextContents(), ['single', 'team/key']);
	await press(page, 'Actions for team/key');
	await page.getByText('ann may not delete team/key').waitFor();
	await page.keyboard.press('Escape');
	await page.getByRole('link', { name: 'Jobs', exact: true }).click();
	const jobs = page.getByRole('table', { name: 'Jobs' }).getByRole('link');
	await jobs.first().waitFor();
	assert.deepEqual(await jobs.allTextContents(), ['hers.backup']);
	await page.locator('a.primary', { hasText: 'New job' }).waitFor();
	await jobs.click();
	await press(page, 'Run now');
	const history = new URL('/service/metronome/v1/jobs/hers.backup?embed=history', page.url()).href;
	await wait('it has run', async () => (await (await page.request.get(history)).json()).history.successCount);
	await page.getByRole('link', { name: /^Log of/ }).click();
	await page.getByRole('log').getByText('saved').waitFor();
	await page.getByRole('link', { name: 'Tasks', exact: true }).first().click();
	await page.getByLabel('Show ended tasks').check();
	await page.getByRole('link', { name: 'hers.backup' }).waitFor();
	await page.evaluate(() => { location.hash = '#/components'; });
	await page.getByRole('heading', { name: 'No permission' }).waitFor();
	const tabs = [page, await page.context().newPage(), await page.context().newPage()];
	for (const tab of tabs) {
		await show(tab, 'jobs/create');
		await tab.locator('#-run-cmd').fill('hunter2');
	}
	await tabs[2].goto('about:blank');                     /* it does not hear of the logout */
	await choose(page, 'log out', 'Log out');
	await page.getByRole('dialog').getByRole('button', { name: 'Log in' }).waitFor();
	await tabs[2].goBack();
	for (const tab of tabs) {
		await tab.getByRole('dialog').getByRole('button', { name: 'Log in' }).waitFor();
		assert.doesNotMatch(await tab.evaluate(() => JSON.stringify(sessionStorage)), /hunter2/);
	}
	dcos('security', 'disable');
}, { ignoreHTTPSErrors: true });

await finish();
