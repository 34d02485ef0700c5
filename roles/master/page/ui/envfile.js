/* SPDX-License-Identifier: Apache-2.0 */
/* Lines of NAME=VALUE, as people paste them from an env file. ${…} is not replaced. */

const SKIPPED = /\s*(?:#.*)?(?:\n|$)/y;
const PAIR =
	/\s*(?:export +)?([\w.-]+) *= *(?:"((?:\\.|[^"\\])*)"|'([^']*)'|(?![ "'])(.*?))(?:[ \t]+#.*|[ \t]*)(?:\n|$)/y;
/** @type {Record<string, string>} */
const ESCAPES = { n: '\n', r: '\r', t: '\t', '"': '"', '\\': '\\', $: '$' };

/** Returns [name, value] for each variable. Throws an error that names a bad line. */
export function parseEnv(pasted = '') {
	const text = pasted.replace(/\r\n?/g, '\n');
	const pairs = [];
	for (let at = 0; at < text.length;) {
		SKIPPED.lastIndex = PAIR.lastIndex = at;
		const [line, name, double, single, bare] = SKIPPED.exec(text) ?? PAIR.exec(text) ?? [];
		if (!line)
			throw new Error(
				`Line ${text.slice(0, at).split('\n').length} is not NAME=VALUE. Correct or remove it.`,
			);
		if (name)
			pairs.push([
				name,
				double?.replace(/\\(.)/g, (all, c) => ESCAPES[c] ?? all) ?? single ?? bare,
			]);
		at += line.length;
	}
	return pairs;
}
