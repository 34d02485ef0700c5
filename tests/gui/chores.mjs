/* SPDX-License-Identifier: Apache-2.0 */
/*
 * For tests/bench/chores.sh: chores.mjs URL PROJECT prints each chore with the milliseconds of its command, and of the page
 * from the last click to the result. The two take turns, and each time is a median of ROUNDS. CHORES=REGEX selects chores.
 */
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { launch, show } from './journey.mjs';
import { press } from './steps.mjs';

const project = process.argv[3];
const out = `${process.env.WORK}/out`;
const rounds = Number(process.env.ROUNDS ?? 3);
const browser = await launch();
const page = await browser.newPage({ reducedMotion: 'reduce' });
page.setDefaultTimeout(300000);

/* Unlike a locator, which looks less and less often, this looks at each frame. */
const shows = (selector, text) =>
	page.waitForFunction(
		([where, what]) =>
			[...document.querySelectorAll(where)].some((e) => e.textContent.includes(what)),
		[selector, text],
	);
const saved = async () => (await page.waitForEvent('download')).path();
async function closed() {
	await page.waitForFunction(
		() => !document.querySelector('dialog[open]') || document.querySelector('dialog [role=alert]'),
	);
	assert.deepEqual(await page.getByRole('dialog').allTextContents(), []);
}
const listed = () => shows('td code', 'aaaa');

const DATA = `${project}/data`;
const UPLOADS = [DATA, 'Browse files', 'uploads'];
const PASSWORD = ["Change a database's password…", 'Change'];
const COMPOSE = `compose -p ${project}`;

/* A chore's name, its command, the page's address with the buttons to press, and the page's result. */
// prettier-ignore
const CHORES = [
	['backup create',      `backup create ${project}`,                             [DATA, 'Back up this project…', 'Back up'], closed],
	['backup schedule',    `backup schedule ${project} --keep 24`,                 [DATA, 'Its own schedule…', 'Save'], closed],
	['backup files',       `backup files ${project} web:/uploads/photos`,          [...UPLOADS, 'photos'], listed],
	['backup get, a file', `backup get ${project} web:/uploads/photos/aaaa ${out}`, [...UPLOADS, 'photos', 'Download aaaa'], saved],
	['backup get, all',    `backup get ${project} web:/uploads/photos ${out}`,     [...UPLOADS, 'Download photos'], saved],
	['backup dump',        `backup dump ${project} ${out}`,                        [DATA, 'Dump a database…', 'Download'], saved],
	['compose written list', `${COMPOSE} written list`],
	['compose written keep', `${COMPOSE} written keep web /photos`],
	['compose leave',      `${COMPOSE} leave ${out}`],
	['compose password',   `${COMPOSE} password`,                                  [`${project}/variables`, ...PASSWORD], closed],
	['package password',   `package password postgresql --app-id /${project}-catalogue/db`, [`${project}-catalogue/variables`, ...PASSWORD], closed],
	['operation list',     'operation list'],
];

async function timed(run) {
	const begin = performance.now();
	await run();
	return Math.round(performance.now() - begin);
}

async function byCommand(line) {
	await page.goto('about:blank');
	rmSync(out, { recursive: true, force: true });
	return timed(() => execFileSync('dcos', line.split(' '), { stdio: ['ignore', 'ignore', 2] }));
}

async function byPage([address, ...buttons], result) {
	await show(page, `projects/${address}`);
	await press(page, ...buttons.slice(0, -1));
	const last = page.getByRole('button', { name: buttons.at(-1), exact: true }).last();
	await last.focus();
	return timed(() => Promise.all([result(), page.keyboard.press('Enter')]));
}

const median = (list) => list.sort((a, b) => a - b)[Math.floor(list.length / 2)] ?? '';

for (const [name, line, way, result] of CHORES) {
	if (!new RegExp(process.env.CHORES ?? '').test(name)) continue;
	const [ofCommand, ofPage] = [[], []];
	const count = name.endsWith('keep') ? 1 : rounds; // a second one would find nothing to do
	while (ofCommand.length < count) {
		ofCommand.push(await byCommand(line));
		if (way) ofPage.push(await byPage(way, result));
	}
	console.log([name, median(ofCommand), median(ofPage)].join('\t'));
}
await browser.close();
