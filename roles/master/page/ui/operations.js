/* SPDX-License-Identifier: Apache-2.0 */
/* The leader's operations on projects; see proto/project.proto. */
import { call, get } from './api.js';

/** @typedef {import('./warnings.js').Warning} Item */
/** @typedef {{ id: string, type: string, result?: { error?: string, items?: Item[] } }} Progress */

export const OPERATIONS = '/dcos/v1/compose/operations';
const LOOK_MS = 200;

/** The operation goes on without the page. @type {(operation: object) => Promise<Progress>} */
export const begin = (operation) => call('POST', OPERATIONS, operation);

/** Runs an operation to its end, and returns its items. @type {(operation: object) => Promise<Item[]>} */
export async function perform(operation) {
	let progress = await begin(operation);
	while (!progress.result) {
		await new Promise((wake) => setTimeout(wake, LOOK_MS));
		progress = await get(`${OPERATIONS}/${progress.id}`);
	}
	if (progress.result.error) throw new Error(progress.result.error);
	return progress.result.items ?? [];
}

/** @type {(type: string) => Promise<boolean>} */
export const isRunning = async (type) =>
	((await get(OPERATIONS)).operations ?? []).some(
		(/** @type {Progress} */ p) => p.type === type && !p.result,
	);
