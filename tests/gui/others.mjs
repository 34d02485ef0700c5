/* SPDX-License-Identifier: Apache-2.0 */
/* Journeys through dcos-ui 6.2, the Mesos UI and Marathon UI 1.3, served as `dcos-node help web` says: see tests/e2e/gui/gui_others.sh. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import http from 'node:http';
import path from 'node:path';
import { journey, finish, wait, base } from './journey.mjs';

const master = new URL(base).hostname, marathon = '/service/marathon/v2/', jobs = '/service/metronome/v1/jobs/';
const types = { '.html': 'text/html', '.js': 'text/javascript; charset=utf-8', '.css': 'text/css', '.svg': 'image/svg+xml' };
const api = async at => (await fetch(base + at)).json();

function forward(request, response, port) {
	const onward = http.request({ host: master, port, path: request.url, method: request.method, headers: request.headers }, answer => {
		response.writeHead(answer.statusCode, answer.headers).flushHeaders();
		answer.pipe(response);
	});
	onward.on('error', () => response.destroy());
	response.on('close', () => onward.destroy());
	request.pipe(onward);
}

/* Serves a directory below `prefix`, and forwards the other requests to a port of the master. Returns the page's address. */
async function serve(directory, prefix, port) {
	const server = http.createServer((request, response) => {
		const { pathname } = new URL(request.url, base), file = path.join(directory, pathname.slice(prefix.length) || 'index.html');
		if (!pathname.startsWith(prefix) || !fs.statSync(file, { throwIfNoEntry: false })?.isFile()) return forward(request, response, port);
		response.setHeader('Content-Type', types[path.extname(file)] || 'application/octet-stream');
		fs.createReadStream(file).pipe(response);
	});
	await once(server.listen(0, '127.0.0.1'), 'listening');
	return `http://127.0.0.1:${server.address().port}${prefix}`;
}

/* The journeys of one page: { title: run }. Each also fails if an API refuses a request, unless it has lost an app just removed. */
async function through(name, directory, prefix, port, all) {
	const files = path.join(process.env.OTHER_PAGES, directory);
	if (!fs.existsSync(files + '/index.html')) return console.log(`skip gui_others: ${name} is not in ${files}`);
	const baseURL = await serve(files, prefix, port);
	for (const [title, run] of Object.entries(all))
		journey(`${name}: ${title}`, async page => {
			const refused = [];
			page.setDefaultTimeout(90000);         /* dcos-ui has megabytes of scripts */
			page.on('response', r => {
				const harmless = r.status() === 404 && (/image|font|other/.test(r.request().resourceType()) || r.url().includes('made'));
				if (r.status() >= 400 && !harmless) refused.push(`${r.status()} ${r.request().method()} ${r.url()}`);
			});
			await run(page);
			assert.deepEqual(refused, []);
		}, { baseURL, viewport: { width: 1400, height: 1000 }, proxy: CLUSTER_ONLY });
}

/* The pages know addresses of their makers. Requests for those end at a server here, which refuses them. */
const nowhere = http.createServer((_, response) => response.destroy());
await once(nowhere.listen(0, '127.0.0.1'), 'listening');
const { slaves } = await api('/mesos/slaves');
const CLUSTER_ONLY = { server: '127.0.0.1:' + nowhere.address().port, bypass: ['127.0.0.1', master, ...slaves.map(a => a.hostname)].join() };

const visible = (page, text) => page.getByText(text).locator('visible=true').first();
const click = (page, text) => page.getByText(text, { exact: true }).locator('visible=true').last().click();

/* Goes to a view, and waits for these texts. */
async function see(page, at, ...texts) {
	await page.evaluate(at => { location.hash = at; }, at);
	for (const text of texts) await visible(page, text).waitFor();
}

async function popUp(page, link, text) {
	const [window] = await Promise.all([page.waitForEvent('popup'), link.click()]);
	await visible(window, text).waitFor();
	await window.close();
}

const deployed = (id, fields) => wait(`${id} has ${JSON.stringify(fields)}`, async () => {
	const { app } = await api(marathon + 'apps' + id);
	return app?.deployments.length === 0 && Object.entries(fields).every(([name, value]) => app[name] === value);
});
const gone = at => wait(at + ' is gone', async () => (await fetch(base + at)).status === 404);

const web = (await api('/mesos/tasks')).tasks.find(t => t.name === 'web.shop');
const agent = slaves.find(a => a.id === web.slave_id);

await through('the Mesos UI', 'mesos', '/', 5050, {
	async 'master, frameworks, roles and agents'(page) {
		await see(page, '/', web.id, 'Healthy', 'FAILED', master + ':5050');
		await popUp(page, page.getByRole('button', { name: 'View' }), 'master:');
		await see(page, '/frameworks', 'dcos_marathon', 'dcos_metronome');
		await see(page, '/frameworks/' + web.framework_id, 'Web UI', web.id);
		await see(page, '/roles', 'Quota Consumption', 'slave_public');
		await see(page, '/offers', 'Outstanding Offers');
		await see(page, '/maintenance', 'Maintenance Schedule');
		await see(page, '/agents', ...slaves.map(a => a.hostname));
	},
	async 'from an agent to the output of a task'(page) {
		await see(page, '/agents/' + agent.id, 'Resource Reservations', 'marathon');
		await popUp(page, page.getByRole('button', { name: 'View' }), 'agent:');
		await see(page, `/agents/${agent.id}/frameworks/${web.framework_id}`, 'Completed Executors', web.id);
		await see(page, `/agents/${agent.id}/frameworks/${web.framework_id}/executors/${web.id}`, 'TASK_RUNNING');
		await click(page, 'Sandbox');
		await popUp(page, page.getByRole('link', { name: 'stdout' }), 'HELLO');
	},
});

await through('Marathon UI', 'marathon', '/service/marathon/ui/', 80, {
	async 'apps, tasks, sandboxes and failures'(page) {
		await see(page, '/apps', 'shop', 'Delayed', 'Waiting');
		await see(page, '/apps/%2Fshop%2Fweb', web.id, '1 Healthy');
		await see(page, '/apps/%2Fshop%2Fweb/configuration', 'Current Version', 'VIP_0');
		await see(page, '/apps/%2Fshop%2Fweb/' + web.id, 'Health Check Result', 'stdout', '-rw-r--r--');
		await see(page, '/apps/%2Fstore/volumes', 'Attached');
		await see(page, '/apps/%2Fcrash/debug', 'Command exited with status 3');
		await see(page, '/deployments', '/huge', 'ScaleApplication');
		await see(page, '/apps?modal=about', web.framework_id);
	},
	async 'create, edit, scale, restart, kill and destroy an app'(page) {
		await click(page, 'Create Application');
		await page.locator('#appId').fill('made');
		await page.locator('#cmd').fill('sleep 1000');
		await page.locator('#cpus').fill('0.1');
		await page.locator('form button', { hasText: 'Create Application' }).click();
		await deployed('/made', { tasksRunning: 1 });
		await see(page, '/apps/%2Fmade/configuration', 'sleep 1000');
		await page.getByRole('button', { name: 'Edit' }).click();
		await page.locator('#mem').fill('40');
		await click(page, 'Change and deploy configuration');
		await deployed('/made', { mem: 40 });
		await click(page, 'Scale Application');
		await page.locator('.dialog input').fill('2');
		await click(page, 'Scale Application');
		await deployed('/made', { tasksRunning: 2 });
		await click(page, 'Restart');
		await Promise.all([page.waitForResponse(/restart/), page.locator('.dialog button', { hasText: 'Restart Application' }).click()]);
		await deployed('/made', { tasksRunning: 2 });
		await see(page, '/apps/%2Fmade', (await api(marathon + 'apps/made')).app.tasks[0].id, '2 of 2 instances');
		await page.locator('tbody input[type=checkbox]').first().click();
		await click(page, 'Kill & Scale');
		await deployed('/made', { instances: 1 });
		await page.locator('.app-controls button').click();
		await click(page, 'Destroy');
		await page.locator('.dialog button', { hasText: 'Destroy Application' }).click();
		await gone(marathon + 'apps/made');
	},
});

const ofWeb = '/services/detail/%2Fshop%2Fweb';

await through('dcos-ui', 'dcos', '/', 80, {
	async 'dashboard, services, tasks and sandboxes'(page) {
		await see(page, '/dashboard', 'Connected Nodes', 'View all 5 Services');
		await see(page, '/services/overview', 'shop', 'store', 'huge');
		await see(page, ofWeb + '/tasks', web.id);
		await see(page, ofWeb + '/configuration', 'echo hello');
		await see(page, ofWeb + '/endpoints', 'web.marathon.l4lb.thisdcos.directory:80');
		await see(page, `${ofWeb}/tasks/${web.id}/details`, 'Marathon Task Configuration', agent.id);
		await see(page, `${ofWeb}/tasks/${web.id}/files`, 'stdout', '-rw-r--r--');
		await see(page, `${ofWeb}/tasks/${web.id}/logs`);
		await click(page, 'Output (stdout)');
		await visible(page, 'HELLO').waitFor();
		await see(page, '/services/detail/%2Fpod/tasks', '1 Instance', '64 MiB');
		await see(page, '/services/detail/%2Fstore/volumes', 'Attached');
		await see(page, '/services/detail/%2Fcrash/debug', 'Command exited with status 3');
		await see(page, '/services/detail/%2Fhuge/debug', 'Recent Resource Offers', agent.hostname);
	},
	async 'nodes, catalogue, networks and components'(page) {
		await see(page, '/nodes/agents/table', ...slaves.map(a => a.hostname));
		await see(page, '/nodes/masters', master + ':5050');
		await see(page, `/nodes/${agent.id}/tasks`, web.id);
		await see(page, `/nodes/${agent.id}/health`, 'Mesos Agent');
		await see(page, `/nodes/${agent.id}/details`, 'Master Version', agent.id);
		await see(page, '/catalog/packages', 'postgresql');
		await see(page, '/catalog/packages/marathon-lb', 'Review & Run');
		await see(page, '/networking/networks', '9.0.0.0/8');
		await see(page, '/components', 'Admin Router Master');
		await see(page, '/cluster/overview', web.framework_id, (await api('/mesos/version')).version);
	},
	async 'create and edit a service'(page) {
		await see(page, '/services/overview/%2F/create', 'Single Container');
		await click(page, 'Single Container');
		await page.locator('input[name=id]').fill('/made-here');
		await page.locator('textarea[name=cmd]').fill('sleep 1000');
		await click(page, 'Review & Run');
		await click(page, 'Run Service');
		await deployed('/made-here', { tasksRunning: 1 });
		await see(page, '/services/detail/%2Fmade-here/tasks', 'made-here.instance-');
		await click(page, 'Edit');
		await page.locator('input[name=mem]').fill('40');
		await click(page, 'Review & Run');
		await click(page, 'Run Service');
		await deployed('/made-here', { mem: 40, tasksRunning: 1 });
	},
	async 'run and edit a job'(page) {
		await see(page, '/jobs/overview', 'backup');
		await see(page, '/jobs/detail/backup', 'Run History');
		const choose = async item => { await page.locator('.page-header-actions .dropdown button').click(); await click(page, item); };
		await choose('Run Now');
		await visible(page, 'Completed').waitFor();
		await choose('Edit');
		await page.locator('textarea[name$=cmd]').fill('echo saved');
		await click(page, 'Submit');
		await wait('the job has changed', async () => (await api(jobs + 'backup')).run.cmd === 'echo saved');
	},
});

await finish();
