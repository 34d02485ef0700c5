/* SPDX-License-Identifier: Apache-2.0 */
/* Steps that services.mjs and forms.mjs share. */
import { show, wait, dcos, base } from './journey.mjs';

export const app = (id) => JSON.parse(dcos('marathon', 'app', 'show', id));
export const press = (page, ...names) =>
	names.reduce(
		(done, name) =>
			done.then(() => page.getByRole('button', { name, exact: true }).first().click()),
		Promise.resolve(),
	);
export const choose = async (page, menu, item) => {
	await press(page, menu);
	await page.getByRole('menuitem', { name: item }).click();
};
export const post = (page, path, data) => page.request.post(`${base}/service/${path}`, { data });
export const api = async (page, path) => (await page.request.get(`${base}/${path}`)).json();
export async function paste(page, at, definition) {
	await show(page, at);
	await page.getByRole('tab', { name: 'JSON' }).click();
	await page.getByLabel('Definition as JSON').fill(JSON.stringify(definition));
}

export const field = (page, name) => page.getByLabel(name, { exact: true });
export async function formAsJson(page) {
	await page.getByRole('tab', { name: 'JSON' }).click();
	return JSON.parse(await page.getByLabel('Definition as JSON').inputValue());
}

export const put = (page, path, data) => page.request.put(`${base}/service/${path}`, { data });
export const resources = { cpus: 0.1, mem: 32 },
	sleeps = { command: { shell: 'exec sleep 1000' } };

/* The cluster gets the first change that is sent to `request`; the page gets no answer until the result is called. */
export async function withhold(page, request) {
	let release;
	await page.route(request, async (route) => {
		if (release || route.request().method() === 'GET') return route.continue();
		const response = await route.fetch();
		release = () => route.fulfill({ response });
	});
	return async () => {
		await wait('it is applied', () => release);
		await release();
	};
}
