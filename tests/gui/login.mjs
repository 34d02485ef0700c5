/* SPDX-License-Identifier: Apache-2.0 */
import assert from 'node:assert/strict';
import { journey, finish, base } from './journey.mjs';

for (const start of ['/#/nodes', '/login?redirect=' + encodeURIComponent('/#/nodes')])
	journey(`a user of a provider logs in at ${start} and arrives at the nodes`, async page => {
		await page.goto(base + start);
		await page.getByRole('link', { name: 'Log in with Our company' }).click();
		await page.getByRole('button', { name: 'eve@example.com' }).waitFor();
		assert.equal(page.url(), base + '/#/nodes');
	}, { ignoreHTTPSErrors: true });

journey('a login that has ended is asked for again, and not shown as a missing permission', async (page, context) => {
	await page.getByRole('link', { name: 'Log in with Our company' }).click();
	await page.getByRole('button', { name: 'eve@example.com' }).waitFor();
	await context.clearCookies();
	await page.evaluate(() => { location.hash = '#/secrets'; });
	await page.getByRole('dialog', { name: 'Log in' }).waitFor();
	await page.locator('.account button', { hasText: 'Log in' }).waitFor();
	assert.equal(await page.locator('[title*="may not"]').count(), 0);
}, { ignoreHTTPSErrors: true });

await finish();
