/* SPDX-License-Identifier: Apache-2.0 */
/* The rarer ways through the forms: pods, changes by others, half-typed text and late answers. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { journey, finish, accessible, show, wait, dcos, base } from './journey.mjs';
import {
	app,
	press,
	choose,
	post,
	api,
	paste,
	field,
	formAsJson,
	put,
	resources,
	sleeps,
	withhold,
} from './steps.mjs';

journey('labels are edited in the form and follow their ports', async (page) => {
	const labels = { DCOS_PACKAGE_X: 'x', HAPROXY_0_VHOST: 'a.test', HAPROXY_1_MODE: 'tcp' };
	await post(page, 'marathon/v2/apps', {
		id: '/tagged',
		instances: 0,
		cmd: 'true',
		labels,
		portDefinitions: [{}, {}],
		healthChecks: [{ protocol: 'TCP', portIndex: 1 }],
	});
	await show(page, 'services/edit/%2Ftagged');
	await press(page, 'Add a label');
	await field(page, 'Label').nth(2).fill('team');
	await page.getByRole('textbox', { name: 'Label value' }).nth(2).fill('<b>ä b</b>');
	await press(page, 'Remove port 1', 'Save changes');
	await wait('it is saved', () => app('tagged').labels.team);
	assert.deepEqual(app('tagged').labels, {
		DCOS_PACKAGE_X: 'x',
		HAPROXY_0_MODE: 'tcp',
		team: '<b>ä b</b>',
	});
	assert.equal(app('tagged').healthChecks[0].portIndex, 0);
});

journey('a pod is exposed and checked by its form', async (page) => {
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
	await page
		.getByRole('table', { name: 'Instances' })
		.getByRole('link', { name: /^Log of/ })
		.first()
		.waitFor();
	const { containers } = await api(page, 'service/marathon/v2/pods/front');
	assert.equal(containers[0].healthCheck.http.endpoint, 'web');
	dcos('marathon', 'pod', 'remove', '--force', 'front');
});

journey('labels of a pod follow their ports', async (page) => {
	const containers = ['a', 'b'].map((name) => ({ name, endpoints: [{ name }] }));
	const labels = { HAPROXY_0_PORT: '81', HAPROXY_1_PORT: '82' };
	await paste(page, 'services/create', { id: '/moved', labels, containers });
	await page.getByRole('tab', { name: 'Form' }).click();
	await press(page, 'Add a port');
	assert.deepEqual((await formAsJson(page)).labels, { HAPROXY_0_PORT: '81', HAPROXY_2_PORT: '82' });
	await page.getByRole('tab', { name: 'Form' }).click();
	await press(page, 'Remove container a');
	assert.deepEqual((await formAsJson(page)).labels, { HAPROXY_0_PORT: '82' });
});

journey('schedules get a time zone, and pausing keeps changes by others', async (page) => {
	const at = 'metronome/v1/jobs/timed/schedules',
		now = () => api(page, 'service/' + at);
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
	await page.request.put(`${base}/service/${at}/second`, {
		data: { id: 'second', cron: '0 5 29 2 *' },
	});
	await page.getByRole('menuitem', { name: 'Pause schedules' }).click();
	await wait('both are paused', async () => (await now()).every((s) => !s.enabled));
	assert.deepEqual(
		(await now()).map((s) => s.cron),
		['0 3 29 2 *', '0 5 29 2 *'],
	);
});

journey(
	'what a pod would lose is said; a service named like a group is ticked alone',
	async (page) => {
		dcos('security', 'secrets', 'create', '--value', 'x', 'depot/key');
		await post(page, 'marathon/v2/pods', {
			id: '/depot/pod',
			scaling: { kind: 'fixed', instances: 0 },
			secrets: { key: { source: 'depot/key' } },
			volumes: [{ name: 'v', persistent: { size: 10 } }],
			containers: [
				{
					name: 'a',
					resources: { cpus: 0.1, mem: 32 },
					exec: { command: { shell: 'true' } },
					environment: { KEY: { secret: 'key' } },
					volumeMounts: [{ name: 'v', mountPath: 'v' }],
				},
			],
		});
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
	},
);

journey('secrets: bad names, files, and jobs that use one', async (page) => {
	const file = process.env.WORK + '/secret';
	for (const [name, data] of [
		['pem', 'some text'],
		['der', Buffer.from([255, 0])],
	]) {
		fs.writeFileSync(file, data);
		dcos('security', 'secrets', 'create', '--file', file, name);
	}
	await post(page, 'metronome/v1/jobs', {
		id: 'reader',
		run: {
			cmd: 'true',
			cpus: 0.01,
			mem: 32,
			disk: 0,
			env: { A: { secret: 'a' } },
			secrets: { a: { source: '/pem' } },
		},
	});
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

journey('maintenance that names a host can be cancelled', async (page) => {
	const [{ id, hostname }] = (await api(page, 'mesos/slaves')).slaves;
	const unavailability = { start: { nanoseconds: (Date.now() + 86400000) * 1e6 } };
	await page.request.post(base + '/mesos/maintenance/schedule', {
		data: { windows: [{ machine_ids: [{ hostname }], unavailability }] },
	});
	await show(page, 'nodes/' + id);
	await press(page, 'Cancel maintenance');
	await wait(
		'it is gone',
		async () => !(await api(page, 'mesos/maintenance/schedule')).windows?.length,
	);
});

journey('a pod gets volumes and placement by its form', async (page) => {
	await show(page, 'services/create');
	await field(page, 'Name').fill('/sharing');
	await page.getByLabel('A pod (several containers)').check();
	await field(page, 'Command').fill('echo shared | tee out/file >disk/file; exec sleep 1000');
	await press(page, 'Add a container', 'Add a shared folder', 'Add a persistent volume');
	await field(page, 'Command').nth(1).fill('until grep . in/file; do sleep 1; done; sleep 1000');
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
	await page
		.getByRole('log')
		.getByText(/container2.*shared/)
		.waitFor();
	const pod = await api(page, 'service/marathon/v2/pods/sharing');
	assert.deepEqual(pod.containers[1].volumeMounts, [
		{ name: 'volume1', mountPath: 'in', readOnly: true },
	]);
	assert.equal(pod.volumes[1].persistent.size, 10);
	assert.deepEqual(pod.scheduling.placement.constraints, [
		{ fieldName: 'hostname', operator: 'UNIQUE' },
	]);
	dcos('marathon', 'pod', 'remove', '--force', 'sharing');
});

journey('two people change containers of a pod; a shared secret stays', async (page) => {
	const containers = ['a', 'b'].map((name) => ({
		name,
		resources,
		exec: sleeps,
		environment: { KEY: { secret: 'key' } },
	}));
	const pod = {
		id: '/two',
		scaling: { instances: 0 },
		containers,
		secrets: { key: { source: 'key' } },
	};
	await post(page, 'marathon/v2/pods', pod);
	await show(page, 'services/edit/%2Ftwo');
	await press(page, 'Remove KEY');
	const theirs = { ...containers[1], resources: { ...resources, mem: 99 } };
	await put(page, 'marathon/v2/pods/two?force=true', {
		...pod,
		containers: [containers[0], theirs],
	});
	await press(page, 'Save changes');
	await page.getByText('Someone else changed /two').waitFor();
	await press(page, 'Save changes');
	await page.getByText('/two is being updated').waitFor();
	const {
		containers: [a, b],
		secrets,
	} = await api(page, 'service/marathon/v2/pods/two');
	assert.deepEqual([a.environment?.KEY, b.resources.mem, secrets], [undefined, 99, pod.secrets]);
});

journey('ports: the default one is kept, and checks go with theirs', async (page) => {
	await post(page, 'marathon/v2/apps', {
		id: '/ported',
		instances: 0,
		cmd: 'true',
		portDefinitions: [{ name: 'default', port: 10777 }],
		healthChecks: [{ protocol: 'TCP' }],
	});
	await show(page, 'services/edit/%2Fported');
	await press(page, 'Add a port', 'Add a port');
	assert.equal((await formAsJson(page)).portDefinitions[0].port, 10777);
	await page.getByRole('tab', { name: 'Form' }).click();
	await field(page, 'Port to check').selectOption('1');
	await press(page, 'Remove port 2');
	assert.deepEqual((await formAsJson(page)).healthChecks, []);
});

journey('a copy gets a persistent volume, and a copied pod its own address', async (page) => {
	await post(page, 'marathon/v2/pods', {
		id: '/first',
		scaling: { instances: 0 },
		containers: [
			{
				name: 'a',
				resources,
				exec: sleeps,
				endpoints: [{ name: 'web', hostPort: 0, labels: { VIP_0: '/first:80' } }],
			},
		],
	});
	await show(page, 'services/edit/%2Ffirst');
	await page.getByRole('link', { name: 'duplicate this service' }).click();
	await press(page, 'Add a persistent volume', 'Run service');
	await page.getByText('first-copy.marathon.l4lb').waitFor();
});

journey('broken JSON in a draft does not undo later changes', async (page) => {
	await post(page, 'marathon/v2/apps', { id: '/half', instances: 0, cmd: 'true', mem: 32 });
	await show(page, 'services/edit/%2Fhalf');
	const text = JSON.stringify({ ...(await formAsJson(page)), cmd: 'date' });
	await page.getByLabel('Definition as JSON').fill(text + ',');
	await put(page, 'marathon/v2/apps/half?force=true', { mem: 64 });
	await page.reload();
	await page.getByLabel('Definition as JSON').fill(text);
	await press(page, 'Save changes');
	await page.getByText('Someone else changed /half').waitFor();
	await press(page, 'Save changes');
	await wait('both changes are there', () => app('half').cmd === 'date' && app('half').mem === 64);
});

journey('the job form edits every schedule and keeps changes by others', async (page) => {
	const at = 'metronome/v1/jobs/db.dump',
		now = () => api(page, `service/${at}/schedules`);
	const schedules = ['a', 'b', 'c'].map((id) => ({
		id,
		cron: '0 3 29 2 *',
		startingDeadlineSeconds: 77,
	}));
	await post(page, 'metronome/v0/scheduled-jobs', {
		id: 'db.dump',
		schedules,
		run: { ...resources, disk: 0, cmd: 'true', docker: { image: 'none' } },
	});
	await show(page, 'jobs/edit/db.dump');
	await field(page, 'Image').fill('');
	await field(page, 'Schedule').nth(1).fill('0 4 29 2 *');
	await press(page, 'Remove schedule c', 'Add a schedule');
	await field(page, 'Schedule').nth(2).fill('0 5 29 2 *');
	await accessible(page, 'the schedules of a job');
	await put(page, at + '/schedules/a', { ...schedules[0], enabled: false });
	await press(page, 'Save changes');
	await page.getByText('Saved db.dump').waitFor();
	assert.deepEqual(
		(await now()).map((s) => [s.id, s.cron[2], s.enabled, s.startingDeadlineSeconds]),
		[
			['a', '3', false, 77],
			['b', '4', true, 77],
			['default', '5', true, 900],
		],
	);
	const job = { id: 'other', run: { ...resources, disk: 0, cmd: 'date' } };
	await paste(page, 'jobs/edit/db.dump', job);
	await press(page, 'Save changes');
	await page.getByText('A job cannot be renamed').waitFor();
	await page.getByLabel('Definition as JSON').fill(JSON.stringify({ ...job, id: 'db.dump' }));
	await press(page, 'Save changes');
	await page.getByText('date', { exact: true }).waitFor();
	assert.equal((await now()).length, 3);
});

journey('the log of a run opens after its task has left the live rows', async (page) => {
	await post(page, 'metronome/v1/jobs', {
		id: 'create',
		run: { ...resources, disk: 0, cmd: 'echo last night' },
	});
	await post(page, 'metronome/v1/jobs/create/runs', {});
	await wait(
		'it has run',
		async () =>
			(await api(page, 'service/metronome/v1/jobs/create?embed=history')).history.successCount,
	);
	await page.addInitScript(() => {
		/* as ten minutes later */
		const { parse } = JSON;
		JSON.parse = (text) => {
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

journey('package forms keep changes by others, with or without a draft', async (page) => {
	const form = 'catalog/redis?change=%2Fredis';
	const update = (service) =>
		dcos('package', 'update', '--options', JSON.stringify({ service }), 'redis');
	const memory = field(page, 'Memory'),
		cpus = field(page, 'CPUs');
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

journey('a package form shows a group of options that has no type', async (page) => {
	await page.route('**/package/describe', async (route) => {
		const response = await route.fetch(),
			json = await response.json();
		delete json.package.config.properties.service.type;
		await route.fulfill({ response, json });
	});
	await show(page, 'catalog/nginx');
	assert.equal(await field(page, 'Memory').inputValue(), '64');
});

journey('a package form edits YAML as text and sends it in base64', async (page) => {
	const encoded = (text) => Buffer.from(text).toString('base64');
	await page.route('**/package/describe', async (route) => {
		const response = await route.fetch(),
			json = await response.json();
		json.package.config.properties.nginx.properties.rules = {
			type: 'string',
			default: encoded('a: 1\n'),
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

const slowForms = [
	[
		'service',
		'services/create',
		'#-cmd',
		'**/v2/apps',
		(page) => page.locator('#-id').fill('/late'),
	],
	[
		'JSON',
		'services/create',
		'.editor textarea',
		'**/v2/apps',
		(page) => page.getByRole('tab', { name: 'JSON' }).click(),
	],
	[
		'job',
		'jobs/create',
		'#-run-cmd',
		'**/scheduled-jobs',
		(page) => page.locator('#-id').fill('late'),
	],
	[
		'package',
		'catalog/marathon-lb',
		'.edit input[type=text] >> nth=0',
		'**/package/install',
		() => {},
	],
	[
		'dialog',
		'secrets',
		'#secret',
		'**/secret/default/*',
		async (page) => {
			await press(page, 'New secret…');
			await page.locator('#value').fill('x');
		},
	],
];
for (const [kind, at, selector, request, prepare] of slowForms)
	journey(`a slow save takes no text that it would drop: ${kind}`, async (page) => {
		const field = page.locator(selector),
			text = kind === 'JSON' ? '{"id": "/late"}' : 'late',
			held = [];
		const save = () => field.evaluate((e) => e.form.requestSubmit());
		await page.route(request, (route) =>
			route.request().method() === 'GET' ? route.continue() : held.push(route),
		);
		await page.route('**/package/list', (route) => route.fulfill({ json: { packages: [] } }));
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
		await page.keyboard.type(' '); /* the focus is back */
		assert.equal(await field.inputValue(), text + ' ');
		await save();
		await press(page, 'Stop waiting');
		await field.fill(text + '  ');
		await Promise.all([page.waitForResponse(request), held[1].fulfill({ json: { id: 'late' } })]);
		await page.evaluate(() => new Promise(requestIdleCallback));
		assert.equal(await field.inputValue(), text + '  ');
		if (kind !== 'dialog')
			assert.match(await page.evaluate(() => Object.keys(sessionStorage).join()), /draft:/);
	});

journey('a save that ends after its form was left reports its result', async (page) => {
	const held = [],
		answers = [
			[{ status: 500, body: 'Out of order' }, 'did not complete. Out of order'],
			[{ json: { id: 'late' } }, 'was applied'],
		];
	await page.route('**/scheduled-jobs', (route) => held.push(route));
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

journey('a save that ends just as its form is left does not change the address', async (page) => {
	const held = [];
	await page.route('**/scheduled-jobs', (route) => held.push(route));
	await show(page, 'jobs/create');
	await page.locator('#-id').fill('late');
	await page.locator('#-run-cmd').fill('true');
	await press(page, 'Create');
	await wait('it is sent', () => held.length > 0);
	await page.evaluate(() =>
		history.pushState(null, '', '#/nodes'),
	); /* as before hashchange is dispatched */
	await held.pop().fulfill({ json: { id: 'late' } });
	await page.getByText('was applied').waitFor();
	assert.equal(await page.evaluate(() => location.hash), '#/nodes');
});

journey('a field that is set back undoes a late save: job', async (page) => {
	const api = base + '/service/metronome/v1/jobs',
		run = { cmd: 'true', cpus: 0.01, mem: 32, disk: 0 };
	await page.request.post(api, { data: { id: 'undone', run } });
	const answer = await withhold(page, '**/scheduled-jobs/undone');
	await show(page, 'jobs/edit/undone');
	await page.locator('#-run-cmd').fill('false');
	await press(page, 'Save changes', 'Stop waiting');
	await page.locator('#-run-cmd').fill('true');
	await page.request.put(api + '/undone', {
		data: { id: 'undone', run: { ...run, cmd: 'false', mem: 64 } },
	});
	await press(page, 'Save changes');
	await answer();
	await page.getByText('Saved undone').waitFor();
	const { cmd, mem } = (await (await page.request.get(api + '/undone')).json()).run;
	assert.deepEqual([cmd, mem], ['true', 64]);
	await page.request.delete(api + '/undone');
});

journey('a field that is set back undoes a late save: service', async (page) => {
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

journey('saving again after a lost answer adds no list item twice', async (page) => {
	const api = base + '/service/metronome/v1/jobs',
		run = { cmd: 'true', cpus: 0.01, mem: 32, disk: 0 };
	await page.request.post(api, { data: { id: 'lost', run } });
	await page.route('**/scheduled-jobs/lost', (route) => route.fetch().then(() => route.abort()), {
		times: 1,
	});
	await show(page, 'jobs/edit/lost');
	await page.getByRole('tab', { name: 'JSON' }).click();
	const type = (...uris) =>
		page.getByLabel('Definition as JSON').fill(
			JSON.stringify({
				id: 'lost',
				run: {
					...run,
					artifacts: uris.map((uri) => ({ uri })),
					volumes: [{ mode: 'RO', hostPath: '/tmp', containerPath: '/t' }],
				},
			}),
		);
	await type('file:///kept', 'file:///typo');
	await press(page, 'Save changes');
	await page.getByText('cannot be reached').waitFor();
	await type('file:///kept', 'file:///right');
	await press(page, 'Save changes');
	await page.getByText('Saved lost').waitFor();
	const { artifacts, volumes } = (await (await page.request.get(api + '/lost')).json()).run;
	assert.deepEqual(
		[artifacts.map((a) => a.uri), volumes.length],
		[['file:///kept', 'file:///right'], 1],
	);
	await page.request.delete(api + '/lost');
});

journey('saving again after a lost answer adds no port twice', async (page) => {
	const api = base + '/service/marathon/v2/apps/ported';
	await page.request.put(api, {
		data: { cmd: 'true', instances: 0, portDefinitions: [{ port: 0, name: 'http' }] },
	});
	await page.route('**/v2/apps/ported?*', (route) => route.fetch().then(() => route.abort()), {
		times: 1,
	});
	await show(page, 'services/edit/%2Fported');
	await press(page, 'Add a port', 'Save changes');
	await page.getByText('cannot be reached').waitFor();
	await press(page, 'Save changes');
	await page.getByText('/ported is being updated').waitFor();
	assert.equal(app('/ported').portDefinitions.length, 2);
	await page.request.delete(api + '?force=true');
});

journey('removing again after a lost answer goes on with the next service', async (page) => {
	await page.request.put(base + '/service/marathon/v2/apps', {
		data: ['/gone-a', '/gone-b'].map((id) => ({ id, cmd: 'true', instances: 0 })),
	});
	await page.route('**/v2/apps/gone-a', (route) => route.fetch().then(() => route.abort()), {
		times: 1,
	});
	await show(page, 'services?find=gone-');
	for (const id of ['/gone-a', '/gone-b']) await page.getByLabel('Select ' + id).check();
	await press(page, 'Remove…', 'Remove');
	await page.getByText('cannot be reached').waitFor();
	await page.getByLabel('Select /gone-a').waitFor({ state: 'detached' });
	await press(page, 'Remove');
	await page.getByText('2 services removed').waitFor();
});

journey('keys that come faster than frames all reach variables and labels', async (page) => {
	const text = 'postgres://shop@db:5432/orders';
	await show(page, 'services/create');
	for (const [add, name, value] of [
		['Add a variable', 'Variable', 'Value'],
		['Add a label', 'Label', 'Label value'],
	]) {
		await press(page, add);
		await page.waitForFunction(() => document.activeElement.matches('.line input'));
		for (const label of [name, value]) {
			const field = page.getByRole('textbox', { name: label, exact: true });
			await field.focus();
			await Promise.all([...text].map((key) => page.keyboard.press(key)));
			assert.equal(await field.inputValue(), text);
		}
	}
});

journey('a late installation tells its notes', async (page) => {
	const held = [];
	await page.route('**/package/install', (route) => held.push(route));
	await page.route('**/package/list', (route) => route.fulfill({ json: { packages: [] } }));
	await show(page, 'catalog/marathon-lb');
	await press(page, 'Install', 'Stop waiting');
	await held[0].fulfill({
		json: { postInstallNotes: 'It is at port 9090.', warnings: ['It has no password.'] },
	});
	await page.getByText('It is at port 9090. It has no password.').waitFor();
});

journey(
	'Cancel keeps the security mode and grants nothing; a new attempt takes its account',
	async (page) => {
		const acs = base + '/acs/api/v1/',
			modes = [],
			joins = [];
		await page.route('**/dcos/v1/security', (route) =>
			route.request().method() === 'GET' ? route.continue() : modes.push(route),
		);
		await page.route('**/users/chief', (route) => route.fetch().then(() => route.abort()), {
			times: 1,
		});
		await page.route('**/groups/superusers/users/chief', (route) =>
			joins.push(route),
		); /* the last superuser could not be deleted */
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
	},
);

journey(
	'a removed volume leaves the ports; the editor follows its address; menus have no stray titles',
	async (page) => {
		const api = base + '/service/marathon/v2/apps/mapped';
		await page.request.put(api, {
			data: {
				cmd: 'true',
				instances: 0,
				mem: 32,
				networks: [{ mode: 'container/bridge' }],
				container: {
					type: 'MESOS',
					portMappings: [{ containerPort: 81 }],
					volumes: [{ containerPath: 'd', hostPath: '/tmp', mode: 'RO' }],
				},
			},
		});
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
	},
);

const retype = async (input, text) => {
	await input.fill('');
	await input.pressSequentially(text);
};
async function formOf(page, definition) {
	await paste(page, 'services/create', definition);
	await page.getByRole('tab', { name: 'Form' }).click();
}

journey('half-typed text changes no other field of a pod', async (page) => {
	const endpoints = [{ name: 'http' }, { name: 'other', labels: { VIP_0: '/shop:80' } }];
	await formOf(page, {
		id: '/x',
		volumes: [{ name: 'v' }],
		containers: [
			{
				name: 'main',
				endpoints,
				healthCheck: { tcp: { endpoint: 'http' } },
				volumeMounts: [{ name: 'v', mountPath: 'a', readOnly: true }],
			},
		],
	});
	await retype(field(page, 'Name'), '/shop-green');
	await retype(field(page, 'Port name').nth(1), 'https');
	await retype(field(page, 'Path in main'), 'data');
	const shown = async () => [
		await field(page, 'Internal address (name:port)').nth(1).inputValue(),
		await page.getByLabel('Port to check').inputValue(),
		await page.getByLabel('Read-only: v in main').isChecked(),
	];
	assert.deepEqual(await shown(), ['/shop:80', 'http', true]);
	await retype(field(page, 'Port name').first(), 'https-admin');
	assert.deepEqual(await shown(), ['/shop:80', 'https-admin', true]);
});

journey('half-typed text keeps the line of a port', async (page) => {
	await formOf(page, {
		id: '/x',
		cmd: 'true',
		portDefinitions: [{ port: 0, name: 'default', labels: { VIP_0: '/x:80' } }],
	});
	await field(page, 'Internal address (name:port)').fill('');
	await page.keyboard.type('/y:81');
	assert.deepEqual(
		await field(page, 'Internal address (name:port)').evaluateAll((all) => all.map((e) => e.value)),
		['/y:81'],
	);
});

journey(
	'half-typed text keeps the line of a volume; a network without a mode is virtual',
	async (page) => {
		await formOf(page, {
			id: '/x',
			networks: [{ name: 'dcos' }],
			container: {
				docker: { image: 'db' },
				volumes: [
					{ containerPath: '/old', hostPath: 'data', mode: 'RW' },
					{ containerPath: 'data', persistent: { size: 9 }, mode: 'RW' },
				],
			},
		});
		await field(page, 'Path in the container').fill('');
		await page.keyboard.type('/var/db');
		assert.deepEqual(
			[
				await field(page, 'Path in the container').inputValue(),
				await page.getByLabel('Mode').inputValue(),
			],
			['/var/db', 'dcos'],
		);
	},
);

journey('the draft of an advice stays with its service', async (page) => {
	const api = base + '/service/marathon/v2/apps';
	await page.request.put(api, {
		data: ['/advised', '/advised2'].map((id) => ({ id, cmd: 'true', instances: 0 })),
	});
	await show(page, 'services/edit/%2Fadvised?cpus=2');
	await show(page, 'services/edit/%2Fadvised2');
	await page.getByRole('heading', { name: 'Edit /advised2' }).waitFor();
	assert.equal(await page.getByLabel('CPUs per instance').inputValue(), '1');
	for (const id of ['/advised', '/advised2']) await page.request.delete(api + id + '?force=true');
});

journey('a double click removes one member of a group', async (page) => {
	const acs = base + '/acs/api/v1/',
		paths = ['groups/crew', 'users/ann', 'users/bob'],
		removed = [];
	for (const path of paths)
		await page.request.put(acs + path, {
			data: { description: '', ...(path[0] === 'u' && { password: 'secret-word' }) },
		});
	for (const uid of ['ann', 'bob']) await page.request.put(acs + 'groups/crew/users/' + uid);
	page.on('request', (r) => r.method() === 'DELETE' && removed.push(r.url().split('/').at(-1)));
	await show(page, 'users/group/crew');
	await page.getByLabel('Remove ann').click();
	await page.getByRole('heading', { name: '1 user' }).waitFor();
	await page.keyboard.press('Enter');
	await page.getByLabel('Remove bob').dispatchEvent('click', { detail: 2 });
	await show(page, 'users');
	assert.deepEqual(removed, ['ann']);
	for (const path of paths) await page.request.delete(acs + path);
});

journey('a second save does not overtake a late save', async (page) => {
	const api = base + '/service/metronome/v1/jobs',
		held = [];
	await page.request.post(api, {
		data: { id: 'twice', run: { cmd: 'true', cpus: 0.01, mem: 32, disk: 0 } },
	});
	await page.route('**/scheduled-jobs/twice', (route) => held.push(route), { times: 1 });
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

journey('a conflict of a late save keeps what was typed since', async (page) => {
	const api = base + '/service/marathon/v2/apps/crossed',
		held = [];
	await page.request.put(api, { data: { cmd: 'true', instances: 0 } });
	await page.route('**/v2/apps/crossed?partial*', (route) => held.push(route));
	await show(page, 'services/edit/%2Fcrossed');
	await page.locator('#-cmd').fill('first');
	await press(page, 'Save changes', 'Stop waiting');
	await page.locator('#-cmd').fill('second');
	await held[0].fulfill({ status: 412 });
	await page.getByText('did not complete').waitFor();
	assert.equal(await page.locator('#-cmd').inputValue(), 'second');
	await page.request.delete(api + '?force=true');
});

journey(
	'a group action that waits changes each service once, and Cancel names the rest',
	async (page) => {
		const api = base + '/service/marathon/v2/',
			sent = [];
		await page.request.put(api + 'apps', {
			data: ['a', 'b', 'c'].map((id) => ({ id: '/queued/' + id, cmd: 'true', instances: 0 })),
		});
		await page.route('**/v2/apps/queued/*', (route) => {
			sent.push(route.request().url());
			return route.fulfill(
				sent.at(-1) === sent[0]
					? { json: {} }
					: { status: 409, json: { deployments: [{ id: 'other' }] } },
			);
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
	},
);

await finish();
