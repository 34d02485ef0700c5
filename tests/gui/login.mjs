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

await finish();
