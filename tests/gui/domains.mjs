/* SPDX-License-Identifier: Apache-2.0 */
/* In the cluster of tests/e2e/edge/edge_package.sh, whose app /sise has had visitors. */
import assert from 'node:assert/strict';
import { journey, finish, show, accessible, dcos, wait } from './journey.mjs';

const picture = (page, name) =>
	page.screenshot({ path: `${process.env.WORK}/${name}.png`, fullPage: true });

journey('the page of domains shows certificates and failures, and has the switch', async (page) => {
	await show(page, 'domains');
	await page.getByRole('row', { name: /sise.example.com.*Valid/ }).waitFor();
	await page.getByText('a wildcard is verified through DNS').first().waitFor();
	await accessible(page, 'domains');
	for (const on of [false, true]) {
		await page.getByRole('button', { name: 'Automatic HTTPS…' }).click();
		await page.getByLabel('Order and renew').setChecked(on);
		await page.getByLabel('Email address').fill('admin@example.com');
		await picture(page, 'switch');
		await page.getByRole('button', { name: 'Save' }).click();
		await page.getByText('Automatic HTTPS is off').waitFor({ state: on ? 'detached' : 'visible' });
	}
	await picture(page, 'domains');
});

journey('a service shows its traffic, and its form sets the labels of a site', async (page) => {
	const labels = () => JSON.parse(dcos('marathon', 'app', 'show', 'sise')).labels;
	await show(page, 'services/detail/%2Fsise');
	await page.getByRole('img', { name: /Requests a minute/ }).waitFor();
	await picture(page, 'traffic');
	await show(page, 'services/edit/%2Fsise');
	await page.getByText('Compression, headers and access').click();
	await page.getByLabel('Compress text').check();
	await page.getByLabel('Largest upload').fill('20MB');
	await accessible(page, 'the form');
	await picture(page, 'form');
	await page.locator('.buttons .primary').click();
	await wait('the labels', () => labels().HAPROXY_0_GZIP === 'true');
	assert.equal(labels().HAPROXY_0_MAX_BODY, '20MB');
});

await finish();
