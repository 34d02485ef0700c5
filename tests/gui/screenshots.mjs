/* SPDX-License-Identifier: Apache-2.0 */
/* For tests/gui/screenshots.sh: screenshots.mjs URL DIRECTORY writes LOOK/PAGE.png, and LOOK-1.png and so on with 12 pages each. */
import fs from 'node:fs';
import { launch, base, pages, show } from './journey.mjs';

const looks = {
	light: { colorScheme: 'light', viewport: { width: 1280, height: 850 } },
	dark: { colorScheme: 'dark', viewport: { width: 1280, height: 850 } },
	phone: { colorScheme: 'light', viewport: { width: 390, height: 850 } },
	'4k': { colorScheme: 'light', viewport: { width: 3840, height: 2160 } },
};
const ON_A_SHEET = 12, SHEET_WIDTH = 2400;
const directory = process.argv[3], wanted = (process.env.LOOKS || 'light dark phone').split(' '), only = new RegExp(process.env.ONLY || '');

/* The pages of the objects that screenshots.sh has made. */
async function details() {
	const { tasks } = await (await fetch(base + '/mesos/tasks')).json(), web = tasks.find(t => t.name === 'web.shop');
	const service = 'services/detail/%2Fshop%2Fweb', task = 'tasks/' + encodeURIComponent(`${web.framework_id}/${web.id}`);
	return [service, ...['configuration', 'versions', 'log', 'explain'].map(tab => `${service}/${tab}`), 'services/detail/%2Fcrash',
		task, task + '/files', 'nodes/' + web.slave_id, 'jobs/detail/backup', 'users/group/superusers'];
}

async function sheets(browser, look, files) {
	const page = await browser.newPage({ viewport: { width: SHEET_WIDTH, height: 100 } }), columns = look === 'phone' ? 6 : 3;
	for (let at = 0; at < files.length; at += ON_A_SHEET) {
		const images = files.slice(at, at + ON_A_SHEET).map(file => `<img width="100%" src="data:image/png;base64,${fs.readFileSync(file, 'base64')}">`);
		await page.setContent(`<body style="display: grid; grid-template-columns: repeat(${columns}, 1fr); gap: 8px; background: gray">${images.join('')}`);
		await page.screenshot({ path: `${directory}/${look}-${at / ON_A_SHEET + 1}.png`, fullPage: true });
	}
	await page.close();
}

const browser = await launch(), all = [...pages, ...await details()].filter(at => only.test(at));
for (const look of wanted) {
	const page = await browser.newPage(looks[look]), files = [];
	for (const at of all) {
		files.push(`${directory}/${look}/${decodeURIComponent(at).replace(/[\da-f-]{36}/g, '').replace(/\W+/g, '-')}.png`);
		await show(page, at);
		await page.screenshot({ path: files.at(-1), animations: 'disabled' });
	}
	await page.close();
	await sheets(browser, look, files);
}
await browser.close();
