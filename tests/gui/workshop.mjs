/* SPDX-License-Identifier: Apache-2.0 */
/* The workshop (tests/e2e/apps/workshop.sh) on the web page: once with the mouse, once with the keyboard alone. */
import { execFileSync } from 'node:child_process';
import { journey, finish, show, accessible, tabTo, wait, dcos, node, base } from './journey.mjs';

const mouse = page => ({
	press: name => page.getByRole('button', { name, exact: true }).or(page.getByRole('link', { name, exact: true })).first().click(),
	fill: (label, text) => page.getByLabel(label, { exact: true }).and(page.locator('input')).first().fill(text),
	tick: label => page.getByLabel(label).first().check(),
	second: label => page.getByLabel(label, { exact: true }).check(),
	choose: async (menu, item) => { await page.getByRole('button', { name: menu }).first().click(); await page.getByRole('menuitem', { name: item }).click(); },
});

const keyboard = page => {
	const keys = page.keyboard, to = name => tabTo(page, name);
	return {
		press: async name => { await to(name); await keys.press('Enter'); },
		fill: async (label, text) => { await to(label); await keys.press('Control+a'); await keys.type(text); },
		tick: async label => { await to(new RegExp(`^${label}`)); await keys.press('Space'); },
		/* Tab reaches the chosen one of a group, arrows the others. */
		second: async () => { await to('A command'); await keys.press('ArrowRight'); },
		choose: async (menu, item) => {
			await to(menu);
			await keys.press('Enter');
			const wanted = page.getByRole('menuitem', { name: item }), at = () => wanted.evaluate(e => e === document.activeElement);
			await wanted.waitFor();
			await wait('the menu has the focus', () => page.evaluate(() => document.activeElement.role === 'menuitem' || document.activeElement.getAttribute('role') === 'menuitem'));
			for (let i = 0; i < 20 && !await at(); i++) await keys.press('ArrowDown');
			await keys.press('Enter');
		},
	};
};

const state = () => JSON.parse(dcos('marathon', 'app', 'show', 'sise'));
const settled = () => wait('its deployment ends', () => state().deployments.length === 0, 60);
/* The menu of an instance closes when it ends. */
const listed = page => wait('the page lists the instances of now', async () => {
	const rows = await page.getByRole('button', { name: /^Actions for / }).evaluateAll(all => all.map(one => one.getAttribute('aria-label').split(' ').at(-1)));
	return rows.sort().join() === state().tasks.map(t => t.id).sort().join();
});
const running = (page, n) => page.locator('.pagehead').getByText(`${n} of ${n} instance`).waitFor({ timeout: 60000 });

for (const [how, handsOf] of [['the mouse', mouse], ['the keyboard alone', keyboard]])
	journey(`the workshop with ${how}`, async page => {
		const { press, fill, tick, second, choose } = handsOf(page);
		await page.locator('main h1').waitFor();

		await press('Run a service');
		await page.getByLabel('Name', { exact: true }).waitFor();
		await fill('Name', '/sise');
		await second('A container image');
		await fill('Image', 'mhausenblas/simpleservice:0.3.0');
		await press('Add a port');
		await fill('Container port', '0');
		await press('Run service');
		await running(page, 1);

		await press('Scale…');
		await page.locator('dialog').waitFor();
		await fill(/^Instances/, '3');
		await page.keyboard.press('Enter');
		await running(page, 3);
		await settled();
		await press('Logs');
		await page.getByText('following 3 instances').waitFor({ timeout: 30000 });

		await press('Catalogue');
		await press('marathon-lb');
		await press('Install');
		await page.getByRole('dialog').getByRole('button', { name: 'Show the service' }).waitFor();
		await press('Show the service');
		await running(page, 1);

		await show(page, 'services/detail/%2Fsise');
		await press('Edit…');
		await page.getByLabel('Name', { exact: true }).waitFor();
		await tick('Expose publicly');
		await press('Save changes');
		await running(page, 3);
		await settled();
		const outside = await page.locator('.reach a').first().getAttribute('href');
		await wait('it answers outside', async () => (await (await page.request.get(outside + 'endpoint0').catch(() => null))?.text() || '').includes('all is well'), 60);

		await listed(page);
		const before = (await page.getByRole('table', { name: 'Instances' }).getByRole('link').first().textContent()).trim();
		await choose(/^Actions for /, /^Kill/);
		await page.locator('dialog').waitFor();
		await press('Kill');
		await wait('another one is there in its place', async () => !(await page.getByRole('table', { name: 'Instances' }).textContent()).includes(before), 60);
		await running(page, 3);

		await choose('More actions', /^Remove/);
		await page.locator('dialog').waitFor();
		await press('Remove');
		await wait('it is gone', () => !dcos('marathon', 'app', 'list').includes('/sise'), 60);
		await page.locator('main h1', { hasText: 'Services' }).waitFor();
		await press('Catalogue');
		await page.locator('main h1', { hasText: 'Catalogue' }).waitFor();      /* the services have a marathon-lb, too */
		await press('marathon-lb');
		await press('Uninstall…');
		await page.locator('dialog').waitFor();
		await press('Uninstall');
		await wait('that, too', () => !dcos('marathon', 'app', 'list').includes('/marathon-lb'), 60);
	});

journey('a node is lost: the dashboard says so, its instances come back elsewhere, and it is taken in again', async page => {
	await page.request.post(base + '/service/marathon/v2/apps', { data: { id: '/kept', cmd: 'exec sleep 100000', mem: 32, cpus: 0.1, instances: 2, constraints: [['hostname', 'UNIQUE']] } });
	await wait('it runs', () => JSON.parse(dcos('marathon', 'app', 'show', 'kept')).tasksRunning === 2, 60);
	await show(page, 'dashboard');
	node('down', '--node', 'a1');
	const silent = page.getByRole('listitem').filter({ hasText: 'Server a1' }).filter({ hasText: /does not answer|is not connected/ });
	await silent.waitFor({ timeout: 60000 });
	await page.getByRole('listitem').filter({ hasText: '/kept' }).waitFor({ timeout: 60000 });
	await show(page, 'services/detail/%2Fkept');
	node('up', '--node', 'a1');
	await page.locator('.pagehead').getByText('running').waitFor({ timeout: 60000 });
	await show(page, 'dashboard');
	await silent.waitFor({ state: 'detached', timeout: 60000 });
	dcos('marathon', 'app', 'remove', '--force', 'kept');
});

const api = base + '/service/marathon/v2/apps';

journey('a cable is pulled: the open page shows the node as lost and its service as unreachable, until it is back', async page => {
	const cable = state => execFileSync('ip', ['link', 'set', 'dcos0-a1', state]);
	await page.request.post(api, { data: { id: '/wired', cmd: 'exec sleep 100000', mem: 32, cpus: 0.1, instances: 2, constraints: [['hostname', 'UNIQUE']] } });
	await wait('it runs', () => JSON.parse(dcos('marathon', 'app', 'show', 'wired')).tasksRunning === 2, 60);
	await show(page, 'nodes');
	const status = word => page.getByRole('row').filter({ hasText: '192.168.65.111' }).getByText(word, { exact: true }).waitFor({ timeout: 60000 });
	await status('active');
	cable('down');
	try {
		await status('lost');
		await show(page, 'services/detail/%2Fwired');
		await page.locator('.pagehead').getByText('unreachable').waitFor();
		await page.locator('.pagehead').getByText('1 of 2 instance').waitFor();
		await page.getByText('a1 is not responding').first().waitFor();
	} finally {
		cable('up');
	}
	await running(page, 2);
	await show(page, 'nodes');
	await status('active');
	dcos('marathon', 'app', 'remove', '--force', 'wired');
});

journey('a draft from before a colleague\'s change keeps that change', async page => {
	await page.request.post(api, { data: { id: '/draft', cmd: 'sleep 1000', instances: 0, mem: 32, cpus: 0.1 } });
	await show(page, 'services/edit/%2Fdraft');
	await page.getByLabel('CPUs per instance').waitFor();
	await page.evaluate(() => {                                            /* who leaves at once loses nothing */
		const field = [...document.querySelectorAll('label')].find(l => l.textContent.includes('CPUs per instance')).control;
		field.value = '0.2';
		field.dispatchEvent(new Event('input', { bubbles: true }));
		setTimeout(() => { location.hash = '#/services'; });
	});
	await page.getByRole('heading', { name: 'Services', exact: true }).waitFor();     /* until then the form stays */
	await page.request.put(api + '/draft', { data: { mem: 64 } });
	await show(page, 'services/edit/%2Fdraft');
	await page.getByText('Your unsaved changes were restored').waitFor();
	await page.getByRole('button', { name: 'Save changes' }).click();
	await wait('both changes are there', () => { const a = JSON.parse(dcos('marathon', 'app', 'show', 'draft')); return a.mem === 64 && a.cpus === 0.2; });
	await page.getByRole('button', { name: 'More actions' }).waitFor();    /* the page has its answer, too */
	await show(page, 'services/edit/%2Fdraft');                            /* who only looks leaves no draft */
	await page.getByRole('tab', { name: 'JSON' }).click();
	await show(page, 'services');
	await show(page, 'services/edit/%2Fdraft');
	await page.getByText('No changes yet.').waitFor();
	if (await page.getByText('Your unsaved changes').count()) throw new Error('looking made a draft');
	dcos('marathon', 'app', 'remove', '--force', 'draft');
});

journey('a service that cannot start is mended at once, suspended, and resumed with as many instances', async page => {
	await page.request.post(api, { data: { id: '/mended', cmd: 'exit 1', instances: 2, mem: 32, cpus: 0.1 } });
	await show(page, 'services/edit/%2Fmended');
	await page.getByRole('textbox', { name: 'Command' }).fill('exec sleep 100000');
	await page.getByRole('button', { name: 'Save changes' }).click();
	await running(page, 2);
	await page.getByRole('button', { name: 'More actions' }).click();
	await page.getByRole('menuitem', { name: 'Suspend' }).click();
	await page.getByRole('button', { name: 'Suspend', exact: true }).click();
	await page.getByRole('button', { name: 'Resume…' }).click();
	await wait('it offers what there was', async () => await page.getByRole('spinbutton', { name: 'Instances' }).inputValue() === '2');
	await page.keyboard.press('Enter');
	await running(page, 2);
	dcos('marathon', 'app', 'remove', '--force', 'mended');
});

journey('a persistent volume at a path in the container, and a permission for a group', async page => {
	await show(page, 'services/create');
	await page.getByLabel('Name', { exact: true }).fill('/kept');
	await page.getByLabel('A container image').check();
	await page.getByLabel('Image', { exact: true }).fill('mhausenblas/simpleservice:0.3.0');
	await page.getByText('Volumes and placement').click();
	await page.getByRole('button', { name: 'Add a persistent volume' }).click();
	await page.getByLabel('Path in the container').fill('/var/lib/kept');
	await page.getByLabel('Size (MiB)').fill('50');
	await page.getByRole('button', { name: 'Run service' }).click();
	await running(page, 1);
	const { volumes } = JSON.parse(dcos('marathon', 'app', 'show', 'kept')).container;
	if (volumes[1].containerPath !== '/var/lib/kept' || volumes[1].hostPath !== volumes[0].containerPath) throw new Error(JSON.stringify(volumes));
	await show(page, 'services/edit/%2Fkept');
	await page.getByLabel('Memory per instance').fill('150');
	await page.getByLabel('Size (MiB)').fill('60');
	await page.getByRole('button', { name: 'Save changes' }).click();
	await wait('it has more memory and disk', () => { const a = JSON.parse(dcos('marathon', 'app', 'show', 'kept')); return a.mem === 150 && a.container.volumes[0].persistent.size === 60 && a.tasksRunning === 1; });
	dcos('marathon', 'app', 'remove', '--force', 'kept');
	dcos('security', 'org', 'users', 'create', '--password', 'secret-ann', 'ann');
	await show(page, 'users/user/ann');
	await page.getByRole('button', { name: 'Grant a permission…' }).click();
	await page.getByLabel('Group', { exact: true }).fill('/shop');
	await page.getByRole('button', { name: 'Grant', exact: true }).click();
	await page.getByText('dcos:service:marathon:marathon:services:/shop').waitFor();
	await page.getByText('dcos:adminrouter:service:marathon', { exact: true }).waitFor();
});

journey('an edit that exposes a service installs Marathon-LB; a restart pulls its image again', async page => {
	await page.request.post(api, { data: { id: '/late', cpus: 0.1, mem: 32, container: { type: 'MESOS', docker: { image: 'mhausenblas/simpleservice:0.3.0' } }, portDefinitions: [{ port: 0, labels: { VIP_0: '/late:80' } }] } });
	await show(page, 'services/edit/%2Flate');
	await page.getByLabel('Expose publicly').check();
	await page.getByText('It will be installed together with the service').waitFor();
	await page.getByRole('button', { name: 'Save changes' }).click();
	await wait('Marathon-LB is there', () => dcos('marathon', 'app', 'list').includes('/marathon-lb'));
	await running(page, 1);
	await page.getByText('Public').first().waitFor();
	await page.getByRole('button', { name: 'More actions' }).click();
	await page.getByRole('menuitem', { name: 'Restart' }).click();
	await page.getByLabel(/^Pull .* again/).check();
	await page.getByRole('button', { name: 'Restart', exact: true }).click();
	await wait('it pulls', () => JSON.parse(dcos('marathon', 'app', 'show', 'late')).container.docker.forcePullImage === true);
	dcos('marathon', 'app', 'remove', '--force', 'late');
	dcos('package', 'uninstall', '--yes', 'marathon-lb');
});

journey('a named volume is moved, removed and taken from the trash', async page => {
	execFileSync('sh', ['-c', 'tar -c README.md | dcos volume import /shop/uploads']);
	const live = () => JSON.parse(dcos('volume', 'show', '--json', '/shop/uploads')).find(v => v.state === 'READY');
	const act = async (table, name) => {
		await page.getByRole('table', { name: table }).getByRole('button', { name: 'Actions for /shop/uploads' }).first().click();
		await page.getByRole('menuitem', { name: name + '…', exact: true }).click();
		await page.getByRole('button', { name, exact: true }).click();
		await page.locator('dialog').waitFor({ state: 'hidden' });
	};
	const before = live().node;
	await show(page, 'volumes');
	await act('Volumes', 'Move');
	await wait('it has moved', () => live().node !== before);
	await accessible(page, 'volumes');
	await act('Volumes', 'Remove');
	await wait('it is removed', () => !live());
	await act('Trash', 'Restore');
	await wait('it is back', live);
	dcos('volume', 'remove', '/shop/uploads');
});

/* The last one: that node is gone for good. */
journey('a lost node with a persistent volume: the page says what waits for it, and forgets it', async page => {
	await page.request.post(api, { data: { id: '/stays', cmd: 'exec sleep 100000', mem: 32, cpus: 0.1, container: { type: 'MESOS', volumes: [{ containerPath: 'data', mode: 'RW', persistent: { size: 10 } }] } } });
	const app = () => JSON.parse(dcos('marathon', 'app', 'show', 'stays'));
	await wait('it runs', () => app().tasksRunning === 1, 60);
	const { host } = app().tasks[0];
	await show(page, 'nodes');
	const name = await page.getByRole('row').filter({ hasText: host }).getByRole('link').first().textContent();
	node('down', '--node', name);
	await show(page, 'services/detail/%2Fstays');
	await page.getByText('The missing instance waits for it').waitFor({ timeout: 60000 });
	await show(page, 'nodes');
	await page.getByRole('table').getByRole('link', { name, exact: true }).click();
	await page.getByRole('button', { name: 'Remove permanently…' }).click();
	await page.getByText('/stays:data').waitFor();
	await page.getByRole('button', { name: 'Remove the server', exact: true }).click();
	await page.locator('dialog').waitFor({ state: 'hidden' });
	await show(page, 'volumes');
	await page.getByRole('button', { name: 'Actions for /stays:data' }).click();
	await page.getByRole('menuitem', { name: 'Give up…' }).click();
	await page.getByRole('button', { name: 'Give up', exact: true }).click();
	await wait('it runs elsewhere', () => { const { tasks: [task], tasksRunning } = app(); return tasksRunning === 1 && task.host !== host; }, 60);
	dcos('marathon', 'app', 'remove', '--force', 'stays');
});

await finish();
