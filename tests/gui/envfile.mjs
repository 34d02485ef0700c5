/* SPDX-License-Identifier: Apache-2.0 */
/* The page's reader of env files, without a browser. SEED chooses other random texts. */
import assert from 'node:assert/strict';
import fs from 'node:fs';

const source = fs.readFileSync('roles/master/page/ui/envfile.js', 'base64');
const { parseEnv } = await import(`data:text/javascript;base64,${source}`);

assert.deepEqual(parseEnv("\uFEFFA=1\r\n\r\n # note\r\nexport B = x#y z # note\nC='a\\n\nb'\nD="), [
	['A', '1'],
	['B', 'x#y z'],
	['C', 'a\\n\nb'],
	['D', ''],
]);
assert.throws(() => parseEnv('A=1\n\nB="open'), /Line 3 /);

let state = Number(process.env.SEED ?? 1);
const below = (n) => (state = (state * 48271) % 2147483647) % n;
const ALPHABET = 'an=#"\'\\$ \t\r\né';
const text = () =>
	Array.from({ length: below(12) }, () => ALPHABET[below(ALPHABET.length)]).join('');

for (let round = 0; round < 5000; round++) {
	const pairs = ['A', 'B'].map((name) => [name, text()]);
	assert.deepEqual(
		parseEnv(pairs.map(([name, value]) => `${name}=${JSON.stringify(value)}`).join('\n')),
		pairs,
	);
	try {
		parseEnv(`A=${text()}`);
	} catch (error) {
		assert.match(error.message, /^Line \d+ is not/);
	}
}
