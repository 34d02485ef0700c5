/* SPDX-License-Identifier: Apache-2.0 */
/* A project's everyday tasks, all done in the page. Each builds on those before it. For tests/e2e/gui/gui_project.sh. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { finish, show, tabTo, wait, dcos, node, base } from './journey.mjs';
import { task } from './owner.mjs';

const FILE = `services:
  web:
    image: ${process.env.BOX}
    init: true
    restart: always
    command: sh -c 'echo "version 1 of $$TITLE"; echo "ERROR <b>no mail</b>"; exec httpd -f'
    expose: [80]
    env_file: .env
  db:
    image: ${process.env.POSTGRES_IMAGE}
    command: postgres -c shared_buffers=16MB
    restart: always
    stop_signal: SIGINT
    environment: {POSTGRES_USER: shop, POSTGRES_PASSWORD: secret}
    volumes: ["rows:${process.env.POSTGRES_MOUNT}"]
volumes: {rows: }
`;

const inside = (project, ...command) =>
	dcos('compose', '-p', project, 'exec', '-T', ...command).trim();
const sql = (query, project = 'shop') =>
	inside(project, 'db', 'psql', '-XqAt', '-U', 'shop', '-c', query);
const pins = (expected, project) =>
	wait(
		`the database has ${expected}`,
		() => {
			try {
				return sql('SELECT count(*) FROM pins', project) === String(expected);
			} catch {
				return false;
			}
		},
		180,
	);
const volume = async (page) =>
	(await (await page.request.get(`${base}/dcos/v1/volumes?volume=/shop/rows`)).json()).volumes.find(
		(v) => v.state !== 'TRASH',
	);

async function ship({ field, press, confirm }, from, to) {
	const file = field('compose.yaml');
	await file.fill((await file.inputValue()).replace(from, to));
	await press('Review…');
	await confirm('Deploy');
}

task(
	'a pasted file goes live',
	'projects',
	async ({ page, look, follow, fill, press, confirm, released, see, row }) => {
		assert.equal(
			await page.getByRole('navigation', { name: 'Views' }).getByRole('link').count(),
			8,
		);
		await look('home-empty');
		await follow('A Compose file');
		await fill({
			'Project name': 'shop',
			'compose.yaml': FILE,
			'.env': 'TITLE=Pins',
			Domains: 'web=shop.example.test',
		});
		await see('Automatic HTTPS is off');
		await look('new-file');
		await press('Review…');
		await see('Create web');
		await look('first-review');
		await confirm('Deploy');
		await released('shop');
		await row(/web running/);
		await look('overview');
		for (const tab of ['schedules', 'builds', 'previews', 'data']) {
			await show(page, `projects/shop/${tab}`);
			await look(`${tab}-empty`);
		}
		await show(page, 'projects');
		await page
			.getByRole('listitem')
			.filter({ hasText: /shop.example.test.*running.*Release 1.*no backup/ })
			.waitFor();
	},
);

task(
	'the main menu needs no word of DC/OS',
	'projects/shop',
	async ({ page, look, choose, confirm, see }) => {
		await choose('Actions for db', 'Restart…');
		await see('Restart db?');
		await confirm('Cancel');
		for (const view of ['catalog', 'domains', 'alerts', 'users', 'servers']) {
			await show(page, view);
			await look(`menu-${view}`);
		}
		const { node: holder } = await volume(page);
		await choose(
			`Actions for ${await page.getByRole('row', { name: holder }).getByRole('link').innerText()}`,
			'Drain…',
		);
		await see(': shop/rows.');
		await look('drain-dialog');
	},
);

task(
	'a package answers at the address that the catalogue shows',
	'catalog/postgresql',
	async ({ page, look, field, fill, press, see, row }) => {
		await field('For the project').selectOption('shop');
		await fill({ Image: process.env.POSTGRES_IMAGE, CPUs: '0.1' });
		await look('package-form');
		await press('Install');
		await see('The services of shop reach it at postgresql:5432.');
		await look('package-notes');
		await press('Show the service');
		await page.getByText('postgresql:5432', { exact: true }).waitFor();
		for (const host of ['postgresql', 'shoppostgresql.marathon.l4lb.thisdcos.directory'])
			await wait(
				`${host} answers`,
				() => inside('shop', 'db', 'sh', '-c', `pg_isready -h ${host}; true`).includes('accepting'),
				90,
			);
		await show(page, 'projects/shop');
		await row(/postgresql running/);
		dcos('marathon', 'app', 'update', '--force', '/shop/postgresql', 'instances=0');
		await see('partly stopped');
		const large = `${process.env.WORK}/large.json`;
		fs.writeFileSync(large, JSON.stringify({ id: '/shop/large', cmd: 'true', cpus: 900 }));
		dcos('marathon', 'app', 'add', large);
		await row(/large waiting/);
		await page.locator('.pagehead').getByText('waiting').waitFor();
		const status = page.getByRole('cell', { name: /^waiting/ });
		assert.ok(await status.evaluate((cell) => cell.scrollWidth <= cell.clientWidth));
		await look('package-waiting');
		await show(page, 'projects');
		await page.getByRole('list', { name: 'Projects' }).getByText('waiting').waitFor();
		assert.equal(await page.getByText('Other services').count(), 0);
		dcos('marathon', 'app', 'remove', '--force', '/shop/large');
		dcos('package', 'uninstall', '--yes', '--wait', '--app-id=/shop/postgresql', 'postgresql');
	},
);

task('a shell reaches psql', 'projects/shop', async ({ page, choose, see, look, follow }) => {
	await choose('Actions for db', 'Open a shell');
	await see(/^connected$/);
	await page.keyboard.type(
		'until pg_isready -h 127.0.0.1; do sleep 1; done; psql -U shop -c "CREATE TABLE pins AS SELECT generate_series(1, 42)"\n',
	);
	await see('SELECT 42');
	await look('shell');
	await follow('Details');
	await page.getByRole('img', { name: /^CPU used: [\d.]+ now/ }).waitFor();
	assert.equal(await page.getByText('The limits include').count(), 0);
	await show(page, 'services/detail/%2Fshop%2Fweb');
	await see('TITLE=…');
});

task(
	'a dump is downloaded whole, or not at all',
	'projects/shop',
	async ({ page, choose, fill, press, confirm, see, look }) => {
		const files = [];
		page.on('download', (file) => files.push(file));
		async function download() {
			await confirm('Download');
			await wait('one file has come', () => files.length === 1);
			return fs.readFileSync(await files.pop().path());
		}
		await choose('Actions for db', 'Download a dump…');
		await look('dump-dialog');
		assert.match(String(await download()), /CREATE TABLE public.pins/);
		await choose('Actions for web', 'Download a dump…');
		await fill({ Command: 'echo half; cat /typo' });
		await press('Download');
		await see(/nothing was saved.*typo/);
		await fill({
			Command: 'echo noise >&2; busybox head -c 10000000 /dev/urandom | busybox tee /random',
		});
		const digest = createHash('sha256')
			.update(await download())
			.digest('hex');
		assert.equal(inside('shop', 'web', 'busybox', 'sha256sum', '/random'), `${digest}  /random`);
	},
);

task('variables change, by keyboard alone', 'projects', async ({ page, look, see, released }) => {
	const enter = async (name) => {
		await tabTo(page, name);
		await page.keyboard.press('Enter');
	};
	for (const name of ['shop', 'Configuration', 'Change TITLE']) await enter(name);
	await tabTo(page, 'Value');
	await page.keyboard.press('Control+a');
	await page.keyboard.type('My <i>pins\n');
	await see('1 change is not deployed');
	await enter('Paste .env…');
	await tabTo(page, 'Lines of NAME=VALUE');
	await page.keyboard.insertText(
		'\uFEFF# mail\r\nexport SMTP="a #b\\$c" # the server\r\n\r\nEMPTY=\r\n',
	);
	await enter('Add');
	await see('3 changes are not deployed');
	await look('variables');
	await enter('Review…');
	await see('environment.TITLE');
	await look('review');
	await enter('Deploy');
	await see('has begun');
	await released('shop');
	const env = inside('shop', 'web', 'env').split('\n');
	for (const line of ['TITLE=My <i>pins', 'SMTP=a #b$c', 'EMPTY='])
		assert.ok(env.includes(line), line);
});

task('strict releases have a switch', 'projects/shop/settings', async ({ press, confirm, see }) => {
	await press('Turn on…'); // the tests' clusters begin without the safeguards
	await confirm('Turn on');
	assert.match(dcos('compose', '-p', 'shop', 'strict'), /is strict/);
	await press('Turn off…');
	await confirm('Turn off');
	await see('Turn on…');
	assert.match(dcos('compose', '-p', 'shop', 'strict'), /is not strict/);
	await press('Turn on…');
	await confirm('Turn on');
});

task('a change ships, shows its difference, and is rolled back', 'projects/shop', async (hands) => {
	const { follow, look, see, press, confirm, released } = hands;
	await follow('Deploy a change');
	await see('Files of release');
	await look('files');
	await ship(hands, 'version 1', 'version 2');
	const number = await released('shop');
	await follow('Releases');
	await see(/^\+ .*version 2/);
	await look('releases');
	await press('Roll back…');
	await see(`Return shop to release ${number - 1}?`);
	await confirm('Roll back');
	await released('shop');
	await see(/^- .*version 2/);
	assert.match(dcos('marathon', 'app', 'show', '/shop/web'), /version 1/);
});

task(
	'Ctrl-K finds each task by the words that people use',
	'projects',
	async ({ page, look, see }) => {
		for (const [words, title] of [
			['rollback', /^Return shop to/],
			['new cron shop', 'Add a schedule'],
			['add domain', 'Add a domain'],
			['staging', 'Copy shop'],
			['ci token', 'New deploy token'],
			['dump db', /dump/],
			['take down', 'Take shop down?'],
			['invite', 'Add a colleague'],
			['backup now', 'Back up the cluster now?'],
			['new alert', /receiver/],
			['add server', 'Add a server'],
			['upgrade', 'Upgrade the cluster'],
			['psql db'],
		]) {
			await page.keyboard.press('Control+k');
			await page.getByRole('combobox', { name: 'A page' }).fill(words);
			if (words === 'dump db') await look('search');
			await page.keyboard.press('Enter');
			if (!title) break;
			await page.getByRole('dialog', { name: title }).waitFor();
			await page.keyboard.press('Escape');
		}
		await see(/^connected$/);
	},
);

task(
	'a plan has a button in place of a command',
	'projects/shop/data',
	async ({ page, press, look, see }) => {
		await press('Protect…');
		const plan = page.locator('.planned');
		assert.doesNotMatch(await plan.innerText(), /dcos |192\.168/);
		assert.equal(await page.getByRole('checkbox').count(), 0);
		await see('Protect rows?');
		await see(/by the programs of db$/);
		await look('protect-without-backups');
		await press('“Schedule backups…”');
		await page.getByRole('dialog', { name: 'Schedule backups' }).waitFor();
		await page.keyboard.press('Escape');
		assert.ok(await plan.isVisible());
	},
);

task('a broken change says why', 'projects/shop/files', async (hands) => {
	const { page, look, see, released } = hands;
	await ship(hands, 'exec httpd -f', 'cat /typo');
	const number = await released('shop', 'rolled-back');
	await see(/typo.*No such file/);
	await look('overview-failed');
	await hands.press('Roll back…');
	await see(`Return shop to release ${number - 1}?`);
	await see('the failed release is undone already');
	await hands.press('a rollback to release 1'); /* 4 runs again, and has restored 2 */
	await see('Return shop to release 1?');
	await see('which “Stay as they are today” would keep');
	await see('Update web');
	await look('rollback-dialog');
	await hands.confirm('Cancel');
	await hands.follow('Deploy a change');
	await hands.press('Bring back my last edit');
	assert.match(await hands.field('compose.yaml').inputValue(), /typo/);
	await show(page, 'projects');
	await see(`release ${number} failed`);
});

task(
	'a release that crashes later is rolled back from the home',
	'projects/shop/files',
	async (hands) => {
		const { page, look, press, confirm, released } = hands;
		await ship(
			hands,
			"exec httpd -f'",
			"httpd; until test -e /flag/end; do sleep 1; done; cat /lost'\n    volumes: [/flag]",
		);
		await released('shop');
		inside('shop', 'web', 'busybox', 'touch', '/flag/end');
		await show(page, 'projects');
		const button = page.getByRole('button', { name: 'Roll back…: shop/web' });
		await button.waitFor();
		await look('home-failing');
		await press('Roll back…: shop/web');
		await confirm('Roll back');
		await released('shop');
		await button.waitFor({ state: 'detached' });
		dcos('volume', 'remove', '--yes', '/shop/web.flag');
	},
);

task('a service is shown by its verdict', 'projects', async ({ page, look, row }) => {
	const file = `${process.env.WORK}/blog.yaml`;
	const inBlog = (script) => inside('blog', 'web', 'sh', '-c', script);
	fs.writeFileSync(
		file,
		`services: {web: {image: "${process.env.BOX}", init: true, command: httpd -f -h /tmp, expose: [80],
      x-dcos: {domain: blog.example.test, probe: {path: /news}}}}`,
	);
	dcos('compose', '-p', 'blog', '-f', file, 'up', '-d');
	await show(page, 'projects/blog');
	await row(/web unknown.*answers 404, and was never seen to do better/);
	await look('overview-unknown');
	inBlog('echo news >/tmp/news');
	dcos('compose', '-p', 'blog', 'probe');
	await row(/web running/);
	inBlog('rm /tmp/news');
	assert.equal(spawnSync('dcos', ['compose', '-p', 'blog', 'probe']).status, 1);
	await row(/web failing.*answers 404/);
	dcos('compose', '-p', 'blog', 'down');
});

task(
	'a stopped site starts by its notice, and by the advice of dcos status',
	'projects/shop',
	async ({ page, choose, press, confirm, see, row }) => {
		async function byButton() {
			await press('Start…: web');
			await confirm('Start');
		}
		function byAdvice() {
			assert.match(
				spawnSync('dcos', ['status'], { encoding: 'utf8' }).stdout,
				/dcos compose -p shop start web/,
			);
			dcos('compose', '-p', 'shop', 'start', 'web');
		}
		for (const start of [byButton, byAdvice]) {
			await choose('Actions for web', 'Stop…');
			await confirm('Stop');
			await see('but was stopped');
			await start();
			await row(/web running/);
			await page.getByText('but was stopped').waitFor({ state: 'detached' });
		}
	},
);

task(
	'the logs of earlier releases are searched',
	'projects/shop/logs',
	async ({ page, look, see, fill, field, press, confirm }) => {
		await see('ERROR <b>no mail</b>');
		await look('logs');
		await fill({ 'Search the logs': 'of Pins' });
		await see(/^1 line$/);
		assert.match(await page.getByRole('log').innerText(), /release 1\s+web\s+version 1 of Pins/);
		assert.match(await page.locator('.dated time').first().innerText(), /\s\d\d:\d\d\s*$/);
		await see('A time without seconds is approximate');
		await look('logs-hit');
		await press('Surrounding lines');
		await page.getByRole('dialog').getByText('ERROR <b>no mail</b>').waitFor();
		await look('logs-around');
		await confirm('Done');
		await field('Service').selectOption('db');
		await see('No line matches.');
	},
);

task(
	'a domain is added and removed',
	'projects/shop/domains',
	async ({ page, look, press, fill, confirm, released, row, choose }) => {
		await press('Add a domain…');
		await fill({ Domain: 'https://www.example.test/' });
		await press('Review…');
		await confirm('Deploy');
		await released('shop');
		await row(/www.example.test/);
		await look('domains');
		await page.reload();
		await choose('Actions for www.example.test', 'Remove…');
		await confirm('Deploy');
		await released('shop');
		assert.deepEqual(dcos('domain', 'list').match(/\w+.example.test/g), ['shop.example.test']);
	},
);

task(
	'a nightly command runs with the variables',
	'projects/shop/schedules',
	async ({ page, look, press, fill, follow, confirm, released, row, choose, see }) => {
		await press('Add a schedule…');
		await fill({ Command: 'echo "digest: $TITLE"' });
		await look('schedule-dialog');
		await press('Review…');
		await confirm('Deploy');
		await released('shop');
		await choose('Actions for nightly', 'Run now');
		await see('Started nightly');
		await row(/nightly last run succeeded 0 3 \* \* \* Asia\/Tokyo/);
		await look('schedules');
		await choose('Actions for nightly', 'Logs');
		await see('digest: My <i>pins');
		await follow('Overview');
		await follow(/^nightly$/);
		await see('0 3 * * * Asia/Tokyo');
		await see(/^1 run$/);
		await press('Run now');
		await page
			.getByRole('row', { name: /succeeded/ })
			.nth(1)
			.waitFor();
		assert.doesNotMatch(await page.getByRole('main').innerText(), /instance|suspended|Addresses/);
		await look('runs');
		await follow(/^Log of/);
		await see('digest: My <i>pins');
		const path = page.getByRole('navigation', { name: 'Breadcrumb' }).getByRole('link');
		assert.deepEqual(await path.allTextContents(), ['Projects', 'shop', 'nightly']);
		await show(page, 'projects/shop/schedules');
		await choose('Actions for nightly', 'Past runs');
		await page.getByRole('heading', { name: 'nightly', exact: true }).waitFor();
	},
);

task(
	'staging gets a copy of the data',
	'projects/shop/previews',
	async ({ page, look, press, fill, confirm, released }) => {
		await press('Copy to staging…');
		await fill({ Domain: 'staging.example.test' });
		await page.getByLabel('Copy the data too').check();
		await look('staging-dialog');
		await press('Review…');
		await confirm('Deploy');
		await released('shop-staging');
		await pins(42, 'shop-staging');
	},
);

task(
	'a deploy token reaches one project until it is revoked',
	'projects/shop/settings',
	async ({ page, look, press, confirm, see }) => {
		await press('New token…');
		await press('Create');
		await see('shown only once');
		await look('token-dialog');
		assert.equal(await page.getByText('its authority').getAttribute('download'), 'dcos-ca.crt');
		const headers = {
			Authorization: `token=${await page.locator('dialog pre').first().innerText()}`,
			Cookie: '',
		};
		const status = async (id) =>
			(await page.request.get(`${base}/dcos/v1/compose/projects/${id}`, { headers })).status();
		assert.deepEqual([await status('shop'), await status('other')], [200, 403]);
		await confirm('Done');
		await look('settings');
		await press('Revoke ci');
		await confirm('Revoke');
		assert.equal(await status('shop'), 401);
	},
);

task(
	'a colleague only reads',
	'users',
	async ({ page, look, press, fill, field, confirm, see, logIn, follow }) => {
		await press('Add a colleague…');
		await fill({ Name: 'ann' });
		await field('Project').selectOption('shop');
		await press('Add');
		const [, password] = /Password: (.*)/.exec(await page.locator('dialog pre').innerText());
		await confirm('Done');
		await show(page, 'projects');
		await Promise.all([page.waitForEvent('load'), press('Log out')]);
		await logIn('ann', password);
		await see(/^Release \d/);
		assert.deepEqual(
			await page.getByRole('list', { name: 'Projects' }).getByRole('heading').allTextContents(),
			['shop'],
		);
		await follow(/^shop$/);
		await press('Actions for db');
		for (const name of [
			/^Restart.*services:\/shop update/,
			/^Open a shell.*services:\/shop update/,
		])
			await page.getByRole('menuitem', { name }).waitFor();
		await page.keyboard.press('Escape');
		await follow(/^nightly$/);
		await see(/^2 runs$/);
		await show(page, 'projects/shop');
		await follow('Logs');
		await see('version 1 of Pins');
		await follow('Releases');
		await see('only to those who may change');
		await look('read-only');
		assert.equal(await page.getByRole('button', { name: 'Roll back…' }).isDisabled(), true);
		assert.equal(
			(await page.request.get(`${base}/dcos/v1/compose/projects/shop?embed=variables`)).status(),
			403,
		);
	},
);

task(
	"the home's notice schedules backups",
	'projects',
	async ({ page, look, press, fill, confirm, see, row, choose }) => {
		await press('Schedule backups…: backups');
		await fill({ Directory: `${process.env.WORK}/backups` });
		await page.getByLabel('I keep the passphrase').check();
		await look('backups-dialog');
		await confirm('Save');
		await see(/backed up .* ago/);
		await show(page, 'backups');
		await row(/\d volume/);
		await look('backups');
		await choose(/^Actions for \d/, 'Verify…');
		await confirm('Verify');
		await see('is intact');
	},
);

task(
	'a backup brings deleted rows back',
	'projects/shop-staging/data',
	async ({ press, fill, confirm }) => {
		sql('DELETE FROM pins', 'shop-staging');
		await press('Restore…');
		await confirm('Restore');
		await pins(42, 'shop-staging');
		await press('Restore…');
		await fill({ 'Into another volume': 'before' });
		await confirm('Restore');
		dcos('volume', 'remove', '--yes', '/shop-staging/before');
	},
);

task(
	'the database is protected, and returns to a second',
	'projects/shop/data',
	async ({ page, look, press, fill, confirm, see }) => {
		await press('Protect…');
		await see('synchronous on');
		await look('protect-dialog');
		await Promise.all([see('being set up'), confirm('Protect')]);
		await see('The copy takes over by itself.');
		await look('data');
		await show(page, 'projects/shop');
		await look('overview-protected');
		const services = page.getByRole('table', { name: 'Services' }).getByRole('link');
		assert.deepEqual(await services.allTextContents(), ['db', 'nightly', 'web']);
		await show(page, 'projects/shop/data');
		sql('INSERT INTO pins VALUES (43)');
		const second = Math.ceil(Date.now() / 1000) * 1000;
		await wait('that second has passed', () => Date.now() > second + 1000);
		sql('DELETE FROM pins');
		await press('Restore…');
		const inTokyo = new Date(second + 9 * 3600000).toISOString().slice(0, 19);
		await fill({ Time: inTokyo.replace(/:00$/, '') });
		await look('restore-dialog');
		await confirm('Restore');
		await pins(43);
		await show(page, 'projects');
		await see(/^protected$/);
		await look('home');
		await show(page, 'projects/shop/usage');
		await page
			.getByRole('img', { name: /^Memory/ })
			.first()
			.waitFor();
		await look('usage');
	},
);

task(
	"the project survives the loss of the database's server",
	'projects/shop/data',
	async ({ page, look, press, see, confirm }) => {
		await see('The copy takes over by itself.');
		const { node: lost } = await volume(page);
		await show(page, 'servers');
		const name = await page.getByRole('row', { name: lost }).getByRole('link').innerText();
		await show(page, 'projects');
		node('down', '--node', name);
		await see(`Server ${name}`);
		await pins(43);
		assert.notEqual((await volume(page)).node, lost);
		await look('home-server-lost');
		await press(`Remove the server…: Server ${name}`);
		// The staging copy and the package have no standby, and may be on that server.
		const hasVolumes = JSON.parse(dcos('volume', 'list', '--json')).some(
			(v) => v.node === lost && v.state === 'UNREACHABLE' && !v.standby_of,
		);
		await see(`This loses ${hasVolumes ? "the server's volumes" : 'what is left on its disk'}`);
		await look('remove-server-dialog');
		await confirm('Remove the server');
		await page.getByText(`Server ${name}`).waitFor({ state: 'detached' });
	},
);

task(
	'without installed machines, the dialogs of servers give commands',
	'servers',
	async ({ page, look, press, see, confirm }) => {
		for (const path of ['upgrade', 'invitations/server']) {
			const answer = await page.request.post(`${base}/dcos/v1/${path}`);
			assert.equal(answer.status(), 403);
			assert.match(await answer.text(), /was not set up by/);
		}
		await page
			.getByRole('cell', { name: /dcoscli.version=(.*)/.exec(dcos('--version'))[1] })
			.first()
			.waitFor();
		await look('servers');
		await press('Add a server…');
		await see(/ssh -t root@192.168.65.\d+ dcos-node install token agent/);
		await see('was not set up by');
		await look('server-dialog');
		await confirm('Done');
		await press('Upgrade…');
		await see(/\d servers run \d+\.\d+/);
		await see('dcos-node upgrade ./dcos-node --all');
		await look('upgrade-dialog');
	},
);

await finish();
