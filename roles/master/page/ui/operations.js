/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's operations on projects; see proto/project.proto. */
import { call, get, pauseSince, send } from './api.js';
import { itemOf } from './warnings.js';

/** @typedef {import('./warnings.js').Warning} Item */
/** @typedef {{ id: string, type: string, lines?: { text: string }[], result?: { error?: string, items?: Item[] } }} Progress */

export const OPERATIONS = '/dcos/v1/compose/operations';
const SMALL_BYTES = 512 * 1024; // half of what the leader holds
const GATHER_MS = 25;

/** The operation goes on without the page. @type {(operation: object) => Promise<Progress>} */
export const begin = (operation) => call('POST', OPERATIONS, operation);

/** @param {Progress['result']} result */
function throwError({ error, items } = {}) {
	const item = itemOf(error, items);
	if (error) throw Object.assign(new Error(item?.text ?? error), { item });
}

/** @param {Progress} progress */
const lastLineOf = ({ lines }) => lines?.at(-1)?.text ?? 'The cluster is working on it.';

/** Runs an operation to its end, and returns its items. @type {(operation: object, tell?: (line: string) => void) => Promise<Item[]>} */
export async function perform(operation, tell) {
	const since = performance.now();
	let progress = await begin(operation);
	while (!progress.result) {
		tell?.(lastLineOf(progress));
		await pauseSince(since);
		progress = await get(`${OPERATIONS}/${progress.id}`);
	}
	throwError(progress.result);
	return progress.result.items ?? [];
}

/** A request costs the browser some milliseconds, so more output may gather after a small piece. @type {(path: string) => Promise<Blob>} */
async function takePiece(path) {
	const piece = await (await send('POST', `${path}/output`)).blob();
	if (piece.size > 0 && piece.size < SMALL_BYTES)
		await new Promise((wake) => setTimeout(wake, GATHER_MS));
	return piece;
}

/**
 * Runs an operation to its end, and returns its output. Once that is not wanted, it is cancelled.
 * @type {(operation: object, tell: (line: string) => void, isWanted: () => boolean) => Promise<Blob | null>}
 */
export async function fetchOutput(operation, tell, isWanted) {
	const path = `${OPERATIONS}/${(await begin(operation)).id}`;
	const pieces = [];
	let since = performance.now();
	while (isWanted()) {
		/** @type {Progress} */
		const progress = await get(path);
		const { result } = progress;
		throwError(result);
		tell(lastLineOf(progress));
		for (let piece; isWanted() && (piece = await takePiece(path)).size > 0;) {
			pieces.push(piece);
			since = performance.now(); // the dump stands still while its pipe is full
		}
		if (result && isWanted()) return new Blob(pieces, { type: 'application/octet-stream' });
		await pauseSince(since);
	}
	await call('DELETE', path);
	return null;
}

/** @type {(type: string) => Promise<boolean>} */
export const isRunning = async (type) =>
	((await get(OPERATIONS)).operations ?? []).some(
		(/** @type {Progress} */ p) => p.type === type && !p.result,
	);
