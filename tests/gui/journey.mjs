/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Journeys through the web page in Chromium, for tests/e2e/gui*.sh. A file of journeys says
 *
 *   journey('what a user does', async page => { … });
 *   await finish();
 *
 * Each gets a page of its own and ends as `ok` or `not ok` with a picture in $WORK. An exception in the page, an error on its console or
 * a breach of its policy fails it too. A third argument has Playwright's options for the browser's context; the journey starts at its
 * baseURL, if it has one. SLOW=6 slows the browser down six times, as on a busy machine: to find steps that don't wait.
 */
import { createRequire } from 'node:module';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';

const require = createRequire(path.resolve('build/npm/') + '/');
const { chromium } = require('playwright-core');
const axe = fs.readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8');

export const base = process.argv[2];
const work = process.env.WORK, name = process.env.JOURNEYS, only = process.env.ONLY, slow = Number(process.env.SLOW), all = [];
export const journey = (title, run, options = {}) => all.push({ title, run, options });

export const dcos = (...args) => execFileSync('dcos', args, { encoding: 'utf8', stdio: 'pipe' });
export const node = (...args) => execFileSync('dcos-node', [...args, '--state-dir', work + '/state'], { encoding: 'utf8' });
export const wait = async (what, test, seconds = 40) => {
	for (const end = Date.now() + seconds * 1000; Date.now() < end; await new Promise(done => setTimeout(done, 50)))
		if (await test()) return;
	throw new Error('still not so: ' + what);
};

export const pages = ['projects', 'new', 'new/file', 'new/repository', 'safeguards', 'backups', 'servers', 'dashboard', 'services', 'services/create', 'services/create?example=yes', 'jobs', 'jobs/create', 'deployments', 'tasks', 'nodes', 'nodes?as=map', 'catalog', 'catalog/marathon-lb', 'catalog/repositories', 'images', 'volumes', 'secrets', 'networking', 'networking/names', 'networking/networks', 'masters', 'alerts', 'metrics', 'frameworks', 'components', 'components/dcos-marathon.service', 'zookeeper/%2Fmesos', 'users'];
export async function show(page, at) {
	await page.goto(`${base}/#/${at}`);
	await page.waitForFunction(() => document.querySelector('main')?.dataset.at === location.hash);     /* until then the last page stays */
	await page.locator('main h1').waitFor();
	await page.waitForFunction(() => !document.body.innerText.includes('Loading…'));
}

/* Press Tab until the element with that name has the focus, as those do who have no mouse. */
export async function tabTo(page, name) {
	for (let i = 0, end = Date.now() + 30000; i < 150 || Date.now() < end; i++) {      /* it may still be loading */
		const at = await page.evaluate(() => { const e = document.activeElement; return [e.getAttribute('aria-label'), e.labels?.[0]?.textContent, e.textContent, e.placeholder].find(Boolean)?.trim() || ''; });
		if (name instanceof RegExp ? name.test(at) : at === name) return;
		await page.keyboard.press('Tab');
	}
	throw new Error(`the Tab key does not reach ${name}`);
}

/* No rule of WCAG 2.2 A and AA, nor of good practice, is broken. */
export async function accessible(page, what) {
	await page.evaluate(axe);
	const { violations } = await page.evaluate(() => axe.run(document, { resultTypes: ['violations'] }));
	if (violations.length > 0)
		throw new Error(`${what}:\n` + violations.map(v => `${v.id}: ${v.help}\n` + v.nodes.slice(0, 3).map(n => `   ${n.html.slice(0, 200)}\n   ${n.failureSummary.replace(/\n/g, ' ')}`).join('\n')).join('\n'));
}

/* Nothing has to be scrolled sideways. */
export async function narrow(page, what) {
	const over = await page.evaluate(() => document.documentElement.scrollWidth - document.documentElement.clientWidth);
	if (over > 0) throw new Error(`${what} is too wide by ${over} pixels`);
}

async function travel(browser, { title, run, options }) {
	/* Chromium draws animations in software at a raised priority, which starves the cluster's copiers. */
	const context = await browser.newContext({ viewport: { width: 1280, height: 850 }, bypassCSP: false, reducedMotion: 'reduce', ...options });
	const page = await context.newPage(), complaints = [], lost = [];
	page.setDefaultTimeout(120000);
	if (slow) await (await context.newCDPSession(page)).send('Emulation.setCPUThrottlingRate', { rate: slow });
	page.on('pageerror', e => complaints.push(e.stack || String(e)));
	page.on('console', m => { if (m.type() === 'error' && !/Failed to load resource|net::ERR/.test(m.text())) complaints.push(m.text()); });
	page.on('requestfailed', r => lost.push(`${r.url()}: ${r.failure()?.errorText}`));
	const start = Date.now();
	try {
		await page.goto(options.baseURL || base + '/', { waitUntil: options.baseURL ? 'commit' : 'load' });
		if (!options.baseURL) await page.locator('#main').waitFor();       /* the modules come after the load event */
		await run(page, context);
		if (complaints.length > 0) throw new Error('the page complains:\n' + complaints.join('\n'));
		console.log(`ok ${name}: ${title}`, process.env.TIMES ? `${Date.now() - start} ms` : '');
		return true;
	} catch (e) {
		const picture = `${work}/${title.replace(/\W+/g, '_')}.png`;
		await page.screenshot({ path: picture }).catch(() => {});
		console.log(`not ok ${name}: ${title}`);
		console.log([e.stack || e, ...complaints, ...lost.slice(-10), 'at ' + page.url() + ', see ' + picture].join('\n').replace(/^/gm, '    '));
		return false;
	} finally {
		await context.close();
	}
}

// The first line repeats what Playwright disables, as our flag replaces its own. The second keeps each
// window from rendering an address bar that nobody sees.
const UNWANTED = 'AvoidUnnecessaryBeforeUnloadCheckSync,DestroyProfileOnBrowserClose,HttpsUpgrades,HttpsFirstBalancedModeAutoEnable,LensOverlay,MediaRouter,PaintHolding,OptimizationHints,NetworkTimeServiceQuerying,AimEnabled,PreconnectToSearch,'
	+ 'InitialWebUI,PreloadTopChromeWebUI,WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIReloadButton';

export const launch = () => chromium.launch({ executablePath: execFileSync('sh', ['-c', 'command -v chromium'], { encoding: 'utf8' }).trim(),
	env: { ...process.env, TMPDIR: '/run' },       /* the test's own; below $WORK, the path of Chromium's socket can be too long */
	args: ['--disable-gpu', '--no-first-run', '--disable-background-networking', '--disable-component-update', '--disable-sync', '--disable-features=' + UNWANTED] });

export async function finish() {
	const browser = await launch();
	let failed = 0;
	for (const one of all)
		if (!only || new RegExp(only).test(one.title)) failed += !await travel(browser, one);
	await browser.close();
	process.exit(failed ? 1 : 0);
}
