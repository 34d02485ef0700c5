/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Figures of the web page in Chromium, for tests/bench/page.sh: measure.mjs URL WHAT prints one line of numbers.
 *
 *   paint   milliseconds until something is seen, in a new tab with an empty cache: the browser's first load; median of 9 loads, that one
 *           included; the same median until the largest element is seen. A further argument is the path to load.
 *   change  milliseconds from Marathon's answer to a scaling until the page shows it, median of 15
 *   memory  MiB with the list of all tasks open: JavaScript heap; private memory of the renderer, which is what the browser's task manager
 *           shows for a tab; resident size of the renderer, which includes the code that all of Chromium's processes share
 *   size    KiB of the page's own files that the first view needs, as they come over the wire
 *   home    milliseconds until the home lists its projects; until a filter's result shows; then as for scroll
 *   month   milliseconds from a click on "Month" until the charts of the project shop are drawn, median of 7
 *   scroll  milliseconds of a frame in that list: 95th percentile while it scrolls as by a wheel; longest while it is dragged to its end
 */
import fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { launch, base, show } from './journey.mjs';

const median = list => list.sort((a, b) => a - b)[Math.floor(list.length / 2)];

/* Nothing else runs during a load: the tab has settled before, and Playwright injects its scripts afterwards. */
async function paintTimes(context) {
	const tab = await context.newPage();
	await (await context.newCDPSession(tab)).send('Network.clearBrowserCache');
	await sleep(1000);
	await tab.goto(base + (process.argv[4] ?? '/'), { waitUntil: 'commit' });
	await sleep(1500);
	await tab.locator('main h1, body > pre').waitFor();
	const times = await tab.evaluate(() => new Promise(done => new PerformanceObserver(largest =>
		done([performance.getEntriesByName('first-contentful-paint')[0].startTime, largest.getEntries().at(-1).startTime]))
		.observe({ type: 'largest-contentful-paint', buffered: true })));
	await tab.close();
	return times;
}

async function paint(page) {
	const all = [];
	while (all.length < 9) all.push(await paintTimes(page.context()));
	return [all[0][0], median(all.map(times => times[0])), median(all.map(times => times[1]))];
}

async function change(page) {
	await page.request.post(base + '/service/marathon/v2/apps', { data: { id: '/measured', cmd: 'sleep 1000', instances: 0, cpus: 0.01, mem: 32, constraints: [['hostname', 'LIKE', 'none']] } });
	await show(page, 'services');
	await page.getByRole('link', { name: 'measured', exact: true }).waitFor();
	const all = [];
	for (let n = 1; n <= 15; n++)
		all.push(await page.evaluate(async n => {
			const shown = () => [...document.querySelectorAll('td.num')].some(td => td.textContent.includes('/ ' + n));
			await fetch('/service/marathon/v2/apps/measured?force=true', { method: 'PUT', headers: { 'Content-Type': 'application/json' }, body: JSON.stringify({ instances: n }) });
			const begin = performance.now();
			while (!shown()) await new Promise(requestAnimationFrame);
			return performance.now() - begin;
		}, n));
	await page.request.delete(base + '/service/marathon/v2/apps/measured?force=true');
	return median(all);
}

/* Of the largest renderer: Chromium keeps a spare one. */
async function renderer() {
	const { processInfo } = await (await browser.newBrowserCDPSession()).send('SystemInfo.getProcessInfo');
	return processInfo.filter(p => p.type === 'renderer').map(p => {
		const status = fs.readFileSync(`/proc/${p.id}/status`, 'utf8'), mib = field => new RegExp(`^${field}:\\s*(\\d+)`, 'm').exec(status)[1] / 1024;
		return [mib('RssAnon') + mib('VmSwap'), mib('VmRSS')];
	}).sort((a, b) => b[0] - a[0])[0];
}

async function memory(page) {
	await show(page, 'tasks');
	await page.getByRole('table').waitFor({ timeout: 120000 });
	const devtools = await page.context().newCDPSession(page);
	await devtools.send('HeapProfiler.collectGarbage');
	return [(await devtools.send('Runtime.getHeapUsage')).usedSize / 1048576, ...await renderer()];
}

async function scroll(page, at = 'tasks') {
	await show(page, at);
	await page.getByRole('table').waitFor({ timeout: 120000 });
	return page.evaluate(async () => {
		const frames = async step => {
			const all = [];
			for (let last = await new Promise(requestAnimationFrame); all.length < 200; last += all.at(-1)) {
				scrollBy(0, step);
				all.push(await new Promise(requestAnimationFrame) - last);
			}
			return all.sort((a, b) => a - b);
		};
		return [(await frames(100))[189], (await frames(document.documentElement.scrollHeight / 200)).at(-1)];
	});
}

/* The palette is loaded later, behind the first view. */
async function size(page) {
	await show(page, 'projects');
	return page.evaluate(() => performance.getEntries().filter(e => e.entryType === 'navigation' || /\/assets\/(?!.*palette)/.test(e.name))
		.reduce((sum, e) => sum + e.encodedBodySize, 0) / 1024);
}

async function home(page) {
	await show(page, 'projects');
	const times = await page.evaluate(async () => {
		const listed = performance.now(), find = document.querySelector('.find');
		Object.assign(find, { value: 'shop77.' }).dispatchEvent(new Event('input'));
		while (!document.querySelector('.project')) await new Promise(requestAnimationFrame);
		return [listed, performance.now() - listed];
	});
	return [...times, ...await scroll(page, 'projects')];
}

async function month(page) {
	await show(page, 'projects/shop/usage');
	await page.locator('.u-over').first().waitFor();
	const press = name => page.evaluate(async name => {
		const chart = () => document.querySelector('.u-over'), old = chart(), begin = performance.now();
		[...document.querySelectorAll('.switch button')].find(b => b.textContent === name).click();
		while (!chart() || chart() === old) await new Promise(requestAnimationFrame);
		return performance.now() - begin;
	}, name);
	const all = [];
	while (all.length < 7) {
		await press('Hour');
		all.push(await press('Month'));
	}
	return median(all);
}

const browser = await launch(), page = await (await browser.newContext({ viewport: { width: 1280, height: 850 } })).newPage();
page.setDefaultTimeout(120000);
console.log([await { paint, change, memory, scroll, size, home, month }[process.argv[3]](page)].flat().map(n => n.toFixed(1)).join(' '));
await browser.close();
