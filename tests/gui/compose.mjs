/* SPDX-License-Identifier: Apache-2.0 */
/* In the cluster of tests/e2e/apps/compose.sh. */
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { journey, finish, show, accessible, dcos, wait } from './journey.mjs';

const FILE = `services:
  web:
    image: ${process.env.BOX}
    init: true
    environment: [WORD]
    volumes: [/cache]
`;

const released = (name) =>
	wait('it is released', () =>
		JSON.parse(dcos('compose', '-p', name, 'releases', '--json')).some(
			(release) => release.state === 'succeeded',
		),
	);

journey('a pasted file is checked, deployed, shown as a project and taken down', async (page) => {
	const press = (name) => page.getByRole('button', { name, exact: true }).click();
	const picture = (name) => page.screenshot({ path: `${process.env.WORK}/${name}.png` });
	await show(page, 'new/file');
	await page.getByLabel('Project name').fill('pasted');
	await page.getByLabel('.env').fill('WORD=<b>');
	await page.getByLabel('compose.yaml').fill(FILE + '    prots: [80]\n');
	await press('Review…');
	await page.getByText(/line 7: 'prots' is not a key.*'ports'/).waitFor();
	await accessible(page, 'the form');
	await picture('form');

	await page.getByLabel('compose.yaml').fill(FILE);
	await press('Review…');
	await page.getByText('/cache is the volume pasted/web.cache').waitFor();
	await picture('review');
	await press('Deploy');
	await page.getByRole('row', { name: /web running/i }).waitFor();
	await released('pasted');
	await picture('project');
	assert.match(dcos('compose', '-p', 'pasted', 'exec', 'web', 'env'), /^WORD=<b>$/m);

	await show(page, 'services/edit/%2Fpasted%2Fweb');
	assert.equal(await page.getByLabel('Value', { exact: true }).inputValue(), 'Stored encrypted');
	assert.equal(await page.getByLabel('Instances', { exact: true }).isDisabled(), true);
	await page.getByRole('link', { name: 'Edit the files' }).click();
	await page.getByText('Files of release 1').waitFor();
	assert.equal(await page.getByLabel('compose.yaml').inputValue(), FILE);
	await page.getByLabel('compose.yaml').fill(FILE.replace('[WORD]', '[WORD, MORE=1]'));
	await press('Review…');
	await page.getByText('It stops first').waitFor();
	await picture('update');
	await press('Cancel');
	await press('Discard');

	await page.getByRole('link', { name: 'Upload a folder' }).click();
	assert.equal(await page.getByLabel('.env').inputValue(), 'WORD=<b>');
	await page.getByLabel('compose.yaml').fill(FILE);
	await press('Review…');
	await page.getByText('No service changes.').waitFor();
	await press('Deploy');
	await page.getByRole('row', { name: /web running/i }).waitFor();

	const tabs =
		'overview releases logs variables files domains data schedules builds previews usage settings';
	for (const tab of tabs.split(' ')) {
		await show(page, `projects/pasted/${tab}`);
		await accessible(page, tab);
	}
	await press('Take down…');
	await page.getByLabel('Also delete its releases').check();
	await press('Take down');
	await page.getByRole('link', { name: 'New project' }).waitFor();
	assert.doesNotMatch(dcos('compose', 'ls'), /pasted/);
});

const STEPS = `x-all: &all {image: ${process.env.BOX}, init: true}
services:
  migrate: {<<: *all, command: busybox echo migrated}
  cache: *all
  web:
    <<: *all
    environment: {VERSION: 7, DB_PASSWORD: hush}
    depends_on: {migrate: {condition: service_completed_successfully}}
`;

journey('the pages tell of variables, a finished step and a stopped service', async (page) => {
	const press = (name) => page.getByRole('button', { name, exact: true }).click();
	const file = `${process.env.WORK}/steps.yaml`;
	const compose = (...args) => dcos('compose', '-p', 'told', '-f', file, ...args);
	fs.writeFileSync(file, STEPS);
	compose('up', '-d');
	await show(page, 'services/detail/%2Ftold%2Fweb');
	await page.getByText('VERSION=7').getByText('DB_PASSWORD=…').waitFor();
	await page.getByRole('link', { name: 'Open a shell' }).waitFor();
	await page.getByRole('cell', { name: /^10\.232\./ }).waitFor();
	await page.screenshot({ path: `${process.env.WORK}/told.png` });

	await show(page, 'services/detail/%2Ftold%2Fmigrate/log');
	const runs = page.getByRole('log').getByText('migrated');
	await runs.waitFor();
	await press('More actions');
	await page.getByRole('menuitem', { name: 'Restart…' }).click();
	await press('Restart');
	await runs.nth(1).waitFor();

	compose('stop', 'cache');
	await show(page, 'projects/told');
	await page.getByText('partly stopped').waitFor();
	compose('down');
});

const BYTES = Buffer.from([0, 255, 10, 128]);
const FOLDER = {
	'docker-compose.yml': FILE.replace(
		'[/cache]',
		'["./app:/app:ro"]\n    command: /app/bin/run\n    x-dcos: chosen.example:80',
	),
	'app/bin/run': '#!/bin/sh\nexec httpd -f\n',
	'.env': 'WORD=hush',
	'app/logo': BYTES,
	unused: Buffer.alloc(3000000),
};

journey('the tutorial is done in forms, from a folder', async (page) => {
	const press = (name) => page.getByRole('button', { name, exact: true }).click();
	const fill = (name, text) => page.getByLabel(name, { exact: true }).fill(text);
	const picture = (name) => page.screenshot({ path: `${process.env.WORK}/${name}.png` });
	const top = `${process.env.WORK}/chosen`;
	fs.mkdirSync(`${top}/app/bin`, { recursive: true });
	for (const [name, content] of Object.entries(FOLDER)) fs.writeFileSync(`${top}/${name}`, content);
	await show(page, 'new/file');
	await page.locator('#folder').setInputFiles(top);
	await page.getByText('Using the folder').waitFor();
	await picture('folder');
	await press('Review…');
	await press('Deploy');
	await page.getByRole('row', { name: /web running/i }).waitFor();
	await released('chosen');
	const logo = dcos('task', 'exec', 'chosen/web', 'busybox', 'base64', '/app/logo');
	assert.equal(logo.trim(), BYTES.toString('base64'));

	await page.getByRole('link', { name: 'Deploy a change' }).click();
	await fill('compose.yaml', FOLDER['docker-compose.yml'].replace('/app/bin/run', 'cat /typo'));
	await press('Review…');
	await press('Deploy');
	await page
		.getByRole('alert')
		.getByText(/typo.*No such file/)
		.waitFor();
	await picture('failed');

	await page
		.getByRole('table', { name: 'Services' })
		.getByRole('link', { name: 'web', exact: true })
		.click();
	await page.getByRole('link', { name: 'chosen.example' }).waitFor();
	await page.getByText('web:80', { exact: true }).waitFor();
	await page.getByText('WORD=…', { exact: true }).waitFor();
	await page.getByText('has failed and was rolled back').waitFor();
	await picture('service');
	await show(page, 'dashboard');
	await page.getByText('last change rolled back').waitFor();
	await picture('dashboard');

	await show(page, 'jobs/create');
	await fill('Name', 'chosen.report');
	await fill('Command', 'getent hosts web');
	await fill('Network', '/chosen/default');
	await press('Create');
	await page.getByText('Created chosen.report').waitFor();
	dcos('job', 'run', '--wait', 'chosen.report');

	await show(page, 'volumes');
	await press('Schedule backups…');
	await fill('Directory', `${process.env.WORK}/backups`);
	await fill('Passphrase', 'several words');
	await page.getByLabel('I keep the passphrase').check();
	await accessible(page, 'the schedule');
	await picture('backups');
	await press('Save');
	await page.getByText(/Backups go to .*backups/).waitFor();
	await press('Actions for /pasted/web.cache');
	await page.getByText('Restore from backup…').click();
	await page.getByText('The newest backup: ').waitFor({ state: 'attached' });
	await picture('restore');
	await press('Restore');
	await page.getByRole('dialog').waitFor({ state: 'detached' });
	dcos('compose', '-p', 'chosen', 'down');
});

await finish();
