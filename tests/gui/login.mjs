/* SPDX-License-Identifier: Apache-2.0 */
import assert from 'node:assert/strict';
import { journey, finish, base, dcos, show, accessible, wait } from './journey.mjs';

for (const start of ['/#/nodes', '/login?redirect=' + encodeURIComponent('/#/nodes')])
	journey(`a user of a provider logs in at ${start} and arrives at the nodes`, async page => {
		const provider = page.getByRole('link', { name: 'Log in with Our company' });
		await provider.waitFor();       /* the address changes behind the open dialog */
		await page.goto(base + start);
		await provider.click();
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

journey('the form makes the same tenant as the command', async page => {
	const read = async path => (await (await page.request.get(base + path)).json()).array;
	const made = async name => JSON.stringify([
		(await read(`/acs/api/v1/groups/tenant.${name}/permissions`)).map(g => [g.rid, g.actions]),
		(await read(`/acs/api/v1/groups/tenant.${name}/users`)).map(m => m.user.uid),
		(await read('/dcos/v1/quotas')).find(q => q.group === '/' + name),
		dcos('network', 'show', `/${name}/default`),
	]).replaceAll(name, 'NAME');
	const dialog = page.getByRole('dialog', { name: 'New tenant' });
	const submit = async (group, answer) => {
		await dialog.getByLabel('Group').fill(group);
		await dialog.getByRole('button', { name: 'Create' }).click();
		await page.getByText(answer).waitFor();
	};
	await page.getByRole('link', { name: 'Log in with Our company' }).click();
	await page.getByRole('button', { name: 'eve@example.com' }).waitFor();
	await show(page, 'users/tenants');
	await page.getByRole('button', { name: 'New tenant' }).click();
	await dialog.getByLabel('Users').fill('bob');
	await dialog.getByLabel('CPUs').fill('3');
	await submit('a.b', 'Name a group such as /shop');
	await submit('shop', 'Only strict mode');
	dcos('security', 'enable', 'strict');
	await submit('shop', 'There is no user bob');
	await accessible(page, 'the form');
	dcos('security', 'org', 'users', 'create', '--password', 'secret-bob', 'bob');
	await submit('shop', '0 of 3');
	dcos('security', 'tenant', 'create', '/blog', 'bob', '--cpu', '3');
	assert.equal(await made('shop'), await made('blog'));
	await page.getByRole('button', { name: 'New tenant' }).click();
	await dialog.getByLabel('Group').fill('/shop');
	await dialog.getByLabel('Instances').fill('7');
	await dialog.getByRole('button', { name: 'Change' }).click();
	await page.getByRole('row', { name: /shop.*0 of 3.*0 of 7/ }).waitFor();

	dcos('security', 'org', 'groups', 'del_user', 'tenant.blog', 'bob');
	await page.request.post(base + '/acs/api/v1/auth/login', { data: { uid: 'bob', password: 'secret-bob' } });
	await page.reload();
	await page.getByRole('button', { name: 'bob' }).waitFor();
	await show(page, 'new/file');
	await wait('his group is filled in', async () => await page.getByLabel('Parent group').inputValue() === '/shop');
}, { ignoreHTTPSErrors: true });

await finish();
