/* SPDX-License-Identifier: Apache-2.0 */
/* The server s1 gets two more machines, and all are upgraded. For tests/e2e/gui/gui_servers.sh. */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import fs from 'node:fs';
import { finish, tabTo } from './journey.mjs';
import { task } from './owner.mjs';

const NEXT = `${process.env.WORK}/next`;
const PACKAGES = '/opt/mesosphere/packages';
const on = (server, line) =>
	execFileSync('bash', ['-c', 'on "$0" sh -c "$1"', server, line], {
		encoding: 'utf8',
		stdio: 'pipe',
	});
const runsNext = (server) =>
	on(
		server,
		'sha256sum /proc/$(systemctl show -p MainPID --value dcos-mesos-slave)/exe',
	).startsWith(createHash('sha256').update(fs.readFileSync(NEXT)).digest('hex'));

async function enter(page, name) {
	await tabTo(page, name);
	await page.keyboard.press('Enter');
}

async function upload(page, file) {
	const chooser = page.waitForEvent('filechooser');
	await tabTo(page, 'The new dcos-node');
	await page.keyboard.press('Space');
	await (await chooser).setFiles(file);
	await enter(page, 'Upgrade');
}

for (const [server, kind] of Object.entries({ s2: 'server', s3: 'agent' }))
	task(
		`one pasted line adds the ${kind} ${server}`,
		'servers',
		async ({ page, field, look, see }) => {
			await enter(page, 'Add a server…');
			await field('The new server is to').selectOption(kind);
			await look('add-choice');
			await enter(page, 'Get the command');
			const line = await page.locator('dialog pre').innerText();
			assert.match(line, /^curl .* --registry-mirror \S+$/);
			await see(
				/^This firewall lets machines join from: 10.9.0.0.* dcos-node install --cluster-network/,
			);
			await look(`add-${kind}`);
			const timed = JSON.parse(on('s1', 'dcos-node master tokens --json')).filter(
				(t) => Date.parse(t.expires) < Date.now() + 3600000,
			);
			assert.deepEqual(
				timed.map((t) => t.admits),
				[kind === 'server' ? 'master' : 'agents'],
			);
			on(server, `rm /usr/local/bin/dcos-node; ${line}`);
			await see(`Joined: ${server}`);
		},
	);

task(
	'an upgrade says why it does not begin, and where it stops',
	'servers',
	async ({ page, look, see, press }) => {
		on('s3', `mount --bind -o ro ${PACKAGES} ${PACKAGES}`);
		await enter(page, 'Upgrade…');
		await see('3 servers run');
		await upload(page, '/bin/true');
		await see('The file is not a dcos-node executable');
		await look('upgrade-refused');
		await upload(page, NEXT);
		await see('switching');
		await see(/Fix that, and upgrade again/);
		assert.match(
			await page.getByRole('dialog').innerText(),
			/stopped at s3: .*Read-only file system/,
		);
		await look('upgrade-stopped');
		assert.deepEqual(['s1', 's2', 's3'].map(runsNext), [true, true, false]);
		await press('Upgrade no more');
		await see('3 servers run');
		on('s3', `umount ${PACKAGES}`);
	},
);

task(
	'an upgrade goes on without the page, and the tasks stay',
	'servers',
	async ({ page, look, see }) => {
		const sleeper = on('s1', 'dcos marathon task list --quiet');
		/* It keeps the plan at s3, as another command on that machine would. */
		const lock =
			"import fcntl, time; f = open('/run/dcos-install.lock', 'w'); fcntl.lockf(f, fcntl.LOCK_EX); time.sleep(600)";
		on('s3', `systemd-run --unit other python3 -c "${lock}"`);
		await enter(page, 'Upgrade…');
		await upload(page, NEXT);
		await see('switching');
		await page.reload();
		await enter(page, 'Upgrade…');
		await see('Waiting for s3: an install, upgrade or uninstall runs on it');
		await look('upgrade-running');
		on('s3', 'systemctl stop other');
		await see('3 servers are upgraded');
		await look('upgrade-done');
		assert.ok(runsNext('s3'));
		assert.equal(on('s1', 'dcos marathon task list --quiet'), sleeper);
	},
);

task(
	'a lost server is removed by its problems',
	'servers',
	async ({ page, look, press, confirm }) => {
		execFileSync('bash', ['-c', 'server_cut s2']);
		await page.getByText('controlling servers are left').waitFor();
		assert.equal(await page.getByRole('button', { name: /^Remove/ }).count(), 1);
		await look('server-lost');
		await press('Remove the server…: Server s2');
		await confirm('Remove the server');
		await page.getByRole('row', { name: 's2' }).waitFor({ state: 'detached' });
		const { members } = JSON.parse(on('s1', 'dcos-node master members --json'));
		assert.deepEqual(
			members.map((m) => m.ip),
			['10.9.0.11'],
		);
	},
);

await finish();
