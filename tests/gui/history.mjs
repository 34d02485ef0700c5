/* SPDX-License-Identifier: Apache-2.0 */
/* In the cluster of tests/e2e/gui/gui_history.sh. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { accessible, finish, show } from './journey.mjs';
import { task } from './owner.mjs';

const MIB = 2 ** 20;

/* The cluster is minutes old. This day has a gap, and a leak that ends in a kill at its middle. */
function stagedDay(until) {
	const [since, step] = [until - 86400, 240];
	const points = Array.from({ length: 360 }, (_, i) => ({
		time: since + i * step,
		samples: 24,
		requests: 900 + 500 * Math.sin(i / 40),
		errors: i > 170 && i <= 180 ? 120 : 0,
		p95: i > 150 && i <= 180 ? 1800 : 90,
		cpus: 0.2,
		serverCpu: 0.4,
		memoryPeak: (70 + (i % 181)) * MIB,
		memoryLimit: 256 * MIB,
		oomKills: Number(i === 180),
	})).toSpliced(60, 20);
	const total = { requests: 300000, errors: 1200, p50: 40, oomKills: 1 };
	const paths = [{ path: 'GET /cart/:id', requests: 2400, errors: 1200, meanMilliseconds: 1700 }];
	return { since, until, step, missing: [], services: { '/shop/web': { total, points, paths } } };
}

async function pointAt(page, share) {
	const area = page.locator('.u-over').first();
	await area.scrollIntoViewIfNeeded();
	const { x, y, width, height } = await area.boundingBox();
	await page.mouse.move(x + share * width, y + height / 2, { steps: 2 });
}

task('a drag in the overview leads to events and logs', 'projects/shop', async (hands) => {
	const { page, see, look, follow } = hands;
	await see('Traffic of web');
	await see(/shop\.test\s*leads to\s*web\s*needs\s*db/);
	await page.locator('.connections').scrollIntoViewIfNeeded();
	await look('overview');
	await pointAt(page, 0.05);
	await page.mouse.down();
	await pointAt(page, 0.95);
	await page.mouse.up();
	await page.getByRole('log', { name: 'Events' }).getByText('web is launched').first().waitFor();
	await look('zoomed');
	const period = page.url().split('?')[1];
	assert.match(period, /^since=20.*&until=20/);
	await follow('Logs of this period');
	await see('version 1');
	assert.equal(page.url().split('/').at(-1), `logs?${period}`);
});

task('charts share their cursor, and name a kill', 'projects', async ({ page, look }) => {
	const json = stagedDay(Math.floor(Date.now() / 1000));
	await page.route('**/compose/history/shop?*', (route) => route.fulfill({ json }));
	await show(page, 'projects/shop/usage');
	await page.locator('.u-over').nth(5).waitFor();
	await look('usage');
	await pointAt(page, 0.5);
	await page
		.locator('figure', { hasText: 'Memory peak' })
		.getByText(/^at .*: killed for memory$/)
		.waitFor();
});

task(
	'six tabs lead to all parts; a rollback shows its differences',
	'projects/shop',
	async (hands) => {
		const { page, follow, press, see, look, row } = hands;
		await follow('Configuration');
		assert.equal(await page.getByLabel('Parts of the project').getByRole('link').count(), 6);
		await follow('Domains');
		await row(/own\.test.*The service's own/);
		await look('domains');
		await press('Roll back…');
		await see(/^- command: .*version 2/);
		await see(/^\+ command: .*version 1/);
		await see('+ environment.WORD: (the earlier value)');
		await see(/^\+ price = 1/);
		assert.doesNotMatch(await page.getByRole('dialog').innerText(), /hush/);
		await look('rollback');
	},
);

task('the headline is a whole minute, and servers are shown once', 'projects', async ({ page }) => {
	const json = { ...stagedDay(Math.floor(Date.now() / 1000)), step: 60 };
	json.services['/shop/web'].points = [
		{ time: json.until - 125, samples: 6, requests: 180 },
		{ time: json.until - 65, samples: 6, requests: 160 },
		{ time: json.until - 5, samples: 1 },
	];
	json.services['/shop/db'] = {
		total: {},
		points: [{ time: json.until - 5, samples: 1, serverCpu: 0.7 }],
	};
	await page.route('**/compose/history/shop?*', (route) => route.fulfill({ json }));
	await show(page, 'projects/shop/usage');
	const headline = (hasText) => page.locator('figcaption', { hasText }).locator('b').innerText();
	assert.equal(await headline('Requests a minute'), '180');
	assert.equal(await headline('CPUs busy'), '70 %');
});

task('a scheduled service says when it runs', 'projects/shop', async ({ row }) => {
	const dcos = (words) => execFileSync('dcos', words.split(' '), { encoding: 'utf8' });
	await row(/report.*scheduled/);
	dcos('job run shop.report');
	await row(/report.*running/);
	assert.match(dcos('compose -p shop ps report'), /Running \(0 3 29 2 \*\)/);
	dcos('job kill shop.report --all');
	await row(/report.*scheduled/);
});

task('a backup is marked in the charts', 'projects/shop', async ({ page, see }) => {
	const url = new URL('/system/v1/master/192.168.65.90/logs/v2/events?kind=backup', page.url());
	const { lines } = await (await page.request.get(url.href)).json();
	const json = stagedDay(Math.floor(Date.parse(lines[0].time) / 1000) + 86400 / 4);
	await page.route('**/compose/history/shop?*', (route) => route.fulfill({ json }));
	await show(page, 'projects/shop/usage');
	await page.locator('.u-over').nth(5).waitFor();
	await pointAt(page, 0.75);
	await see(/^at .*: release 1, release 2, backup/);
});

task('the editor knows YAML, and a laptop gets its commands', 'projects/shop', async (hands) => {
	const { page, choose, see, look, confirm, field } = hands;
	await choose('Actions for db', 'Connect or import…');
	await see('dcos compose -p shop exec -T db');
	await look('connect');
	await confirm('Done');
	await show(page, 'projects/shop/files');
	await page.locator('.sheet .key', { hasText: 'depends_on' }).waitFor();
	await look('editor');
	await field('compose.yaml').fill('services:');
	await page.keyboard.press('Enter');
	assert.equal(await field('compose.yaml').inputValue(), 'services:\n  ');
	await hands.press('Discard');
});

task('servers tell of their disks and of their loss', 'servers', async (hands) => {
	const { page, press, choose, see, confirm } = hands;
	async function check(name) {
		await page.screenshot({ path: `${process.env.WORK}/pictures/light/${name}.png` });
		await accessible(page, name);
		await confirm('Done');
	}
	await press('If a server is lost…');
	await see(/shop\/data\s*is lost: it has no copy/);
	await check('losses');
	await choose('Actions for a1', 'What fills the disk…');
	await see('unpacked images');
	await check('disk');
});

task('the second factor needs the password, and is turned off again', 'projects', async (hands) => {
	const { page, press, fill, see, look, confirm } = hands;
	const shown = () => page.getByRole('dialog').locator('pre').innerText();
	await press('Second factor');
	const key = await shown();
	await page.getByRole('img', { name: 'The key as a QR code' }).waitFor();
	const code = () => execFileSync('oathtool', ['--totp', '-b', key], { encoding: 'utf8' }).trim();
	await page.route(
		'**/totp',
		(route) =>
			route.continue({ postData: { ...route.request().postDataJSON(), password: undefined } }),
		{ times: 1 },
	);
	await fill({ 'Your password': 'left out', Code: code() });
	await press('Turn on');
	await see("must be the user's current password");
	await fill({ 'Your password': 'mistyped', Code: code() });
	await press('Turn on');
	await see('The password is wrong');
	await look('factor');
	await fill({ 'Your password': 'secret-admin', Code: code() });
	await press('Turn on');
	await see('Logins now need a code');
	const codes = (await shown()).split('\n');
	assert.equal(codes.length, 10);
	await confirm('Done');
	await press('Second factor');
	await fill({ Code: codes[0] });
	await confirm('Turn off');
	await see('with the password alone');
});

await finish();
