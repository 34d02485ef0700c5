/* SPDX-License-Identifier: Apache-2.0 */
/* Updates in the page. For tests/e2e/gui/gui_points.sh. */
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { finish, dcos, wait } from './journey.mjs';
import { task } from './owner.mjs';

task('a rollback states the loss, and returns the data', 'projects/wiki', async (hands) => {
	await hands.press('Roll back…');
	await hands.page.getByLabel('Return the data too').check();
	await hands.see('when release 2 began, is lost');
	await hands.confirm('Roll back');
	await hands.released('wiki');
	assert.equal(
		dcos('compose', '-p', 'wiki', 'exec', '-T', 'web', 'cat', '/data/page').trim(),
		'old',
	);
});

task('the tab Data says which copies include each place', 'projects/album/data', async (hands) => {
	const row = hands.page.getByRole('table', { name: 'Places of data' }).getByRole('row');
	await row.filter({ hasText: /data\s*A volume of the project(\s*Included){3}/ }).waitFor();
	await row
		.filter({ hasText: /photos\s*A path of the server\s*Included(\s*Left out){2}/ })
		.waitFor();
	await hands.look('places');
});

task('a release waits until an import is cancelled', 'projects/wiki', async (hands) => {
	const importer = spawn('dcos', ['volume', 'import', '--yes', '/wiki/data']);
	await hands.see('wiki: an import');
	spawn('dcos', ['compose', '-p', 'wiki', 'env', 'set', 'V=3'], { stdio: 'ignore' });
	await hands.see('Waits for an import');
	await hands.look('operations');
	await hands.press('Cancel an import');
	await hands.confirm('Stop it');
	await hands.released('wiki');
	importer.kill();
});

const wiki = (...words) => dcos('compose', '-p', 'wiki', ...words).trim();

function moveTag(edition) {
	const image = 'docker://192.168.65.90:5000/wiki';
	const token = dcos('config', 'show', 'core.dcos_acs_token').trim();
	const login = (side) => [`--${side}-tls-verify=false`, `--${side}-creds=admin:${token}`];
	const flags = ['--insecure-policy', ...login('src'), ...login('dest')];
	execFileSync('skopeo', ['copy', ...flags, `${image}:${edition}`, `${image}:1`]);
}

task('a moved tag is tried, and then deployed', 'projects/wiki/updates', async (hands) => {
	moveTag('tried');
	await hands.press('Check now');
	await hands.press('Take the moved tags…');
	await hands.page.getByLabel('Try it on a copy').check();
	await hands.look('trial-dialog');
	await hands.confirm('Deploy');
	await hands.see(/^passed$/);
	await hands.released('wiki');
	await hands.see('Trial passed');
	await hands.look('trial');
	assert.match(wiki('exec', '-T', 'web', 'env'), /EDITION=tried/);
});

task('the weekly window takes a moved tag', 'projects/wiki/updates', async (hands) => {
	moveTag('weekly');
	await hands.press('Turn on…');
	await hands.field('A new image waits').selectOption('0');
	await hands.look('window-dialog');
	await hands.confirm('Save');
	await hands.press('Open the window now');
	const report = hands.page.getByRole('status').filter({ hasText: /^\s*Update of/ });
	await report.getByText('deployed', { exact: true }).waitFor();
	await hands.row(`Release ${await hands.released('wiki')}`);
	await hands.look('window');
	assert.match(wiki('exec', '-T', 'web', 'env'), /EDITION=weekly/);
	await hands.press('Turn off');
	await wait('the token is revoked', () => !wiki('token', 'list').includes('auto-update'));
});

task('a new major version converts the database', 'projects/shop/files', async (hands) => {
	const file = hands.field('compose.yaml');
	const text = await file.inputValue();
	await file.fill(text.replace('$POSTGRES_IMAGE', 'master.mesos:5000/postgres:17'));
	await hands.press('Review…');
	await hands.see('is converted to PostgreSQL 17');
	await hands.look('upgrade-dialog');
	await hands.confirm('Deploy');
	await hands.released('shop');
	const psql = ['psql', '-Ushop', '-Atc', 'SELECT id, version() FROM orders'];
	assert.match(dcos('compose', '-p', 'shop', 'exec', '-T', 'db', ...psql), /^7\|PostgreSQL 17/);
});

await finish();
