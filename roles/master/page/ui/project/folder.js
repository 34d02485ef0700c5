/* SPDX-License-Identifier: Apache-2.0 */
/* A project's folder on the user's machine. Only the files that the project names leave it. */
import { bytes } from '../lib.js';
import { get } from '../api.js';
import { dryRun } from './deploy.js';
import { COMPOSE } from './model.js';

/** @typedef {Map<string, File | null>} Folder by path, parents first; null is a directory */

const COMPOSE_NAMES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml'];

/** @type {(chosen: File[]) => Folder} */
function folderOf(chosen) {
	/** @type {Folder} */
	const found = new Map();
	for (const file of chosen) {
		const parts = file.webkitRelativePath.split('/').slice(1);
		if (parts.includes('.git')) continue;
		for (let n = 1; n < parts.length; n++) found.set(parts.slice(0, n).join('/'), null);
		found.set(parts.join('/'), file);
	}
	/** As in `dcos compose`, so that neither sees a change after the other. @param {string} path */
	const order = (path) => path.replaceAll('/', '\0');
	return new Map([...found].sort(([a], [b]) => (order(a) < order(b) ? -1 : 1)));
}

/** @param {File[]} chosen */
export async function openFolder(chosen) {
	const folder = folderOf(chosen);
	const top = chosen[0].webkitRelativePath.split('/')[0];
	const main = COMPOSE_NAMES.map((name) => folder.get(name)).find(Boolean);
	if (!main) throw new Error(`${top} has no compose.yaml. Choose the folder that has it.`);
	const file = await main.text();
	const named = /^name: *["']?([\w-]+)["']?\s*(#.*)?$/m.exec(file)?.[1];
	const name = named ?? top.toLowerCase().replace(/[^\w-]/g, '');
	return { folder, name, file, env: await folder.get('.env')?.text() };
}

/** @param {File} file */
async function encode(file) {
	const data = await file.arrayBuffer().catch(() => {
		throw new Error(`${file.name} has changed or cannot be read. Choose the folder again.`);
	});
	return btoa(Array.from(new Uint8Array(data), (byte) => String.fromCharCode(byte)).join(''));
}

/** @type {(answer: { read: string[], listed: string[] }, path: string) => boolean} */
const isWanted = ({ read, listed }, path) =>
	read.includes(path) || listed.some((top) => top === '' || `${path}/`.startsWith(`${top}/`));

/**
 * Has a master plan the release, again and again until it has all the files that it looks for.
 * Returns the plan with the request that has them.
 * @type {(request: { source: { files: Record<string, string> } }, folder?: Folder) => Promise<any>}
 */
export async function planWith(request, folder = new Map()) {
	let room =
		folder.size > 0 ? (await get(COMPOSE)).releaseBytes - JSON.stringify(request).length : 0;
	const sent = new Map(/** @type {[string, unknown][]} */ (Object.entries(request.source.files)));
	if (folder.size > 0) sent.set('.', null);
	for (;;) {
		const paths = [...folder.keys(), ...sent.keys()].filter((path) => sent.has(path));
		const files = Object.fromEntries(paths.map((path) => [path, sent.get(path)]));
		const whole = { ...request, source: { ...request.source, files } };
		const planned = await dryRun(whole);
		const more = [...folder].filter(([path]) => !sent.has(path) && isWanted(planned.plan, path));
		if (more.length === 0) return planned;
		for (const [path, file] of more) {
			room -= ((file?.size ?? 0) * 4) / 3 + path.length + 24;
			if (room < 0)
				throw new Error(
					`With ${path} (${bytes(file?.size ?? 0)}) the project's files are too large for a release. Put them into the image or into a volume.`,
				);
			sent.set(path, file && { base64: await encode(file) });
		}
	}
}
