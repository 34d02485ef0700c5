/* SPDX-License-Identifier: Apache-2.0 */
/* The API of volumes and backups; see proto/volume.proto. */
import { ago } from './lib.js';
import { get, call, pauseSince, send } from './api.js';
import { appOf } from './live.js';
import { knownVolumes, withNames } from './names.js';
import { itemOf, keepWarnings } from './warnings.js';

/**
 * @typedef {object} Volume
 * @property {string} id
 * @property {string} name
 * @property {string} kind
 * @property {boolean} full
 * @property {'READY' | 'UNREACHABLE' | 'MISSING' | 'UNKNOWN' | 'UNMANAGED' | 'TRASH'} state
 * @property {string} node
 * @property {string} agent_id
 * @property {string[]} [users]
 * @property {string[]} [projects]
 * @property {number} used_bytes
 * @property {number} size_mb
 * @property {number} backup_us
 * @property {number} removed_us
 * @property {boolean} [backup_beside]
 * @property {boolean} [backup_away]
 * @property {string} [backup_fault]
 * @property {boolean} [backup_former]
 * @property {string} [protection]
 * @property {boolean} [failover]
 * @property {string} [follows]
 * @property {string} [point]
 * @property {number} [snapshots_us]
 * @property {number} [log_us] in a backup, with `log_until_us`: the times that its log reaches
 * @property {number} [log_until_us]
 * @property {string} [standby_of]
 * @property {Replica[]} [replicas]
 */
/** @typedef {{ kind: string, state: string, place?: string, behind_us?: number, why?: string, first?: boolean }} Replica */
/** @typedef {{ id: string, unix_us: number, bytes: number, scheduled?: boolean, base_only?: boolean, is_first?: boolean, project?: string, volumes?: Volume[], lacking?: string[], left_out?: { project: string, name: string, skipped?: boolean }[] }} Backup */

const PATH = '/dcos/v1/volumes';

/** @returns {Promise<Volume[]>} */
export async function listVolumes() {
	const { volumes } = await get(PATH);
	for (const v of volumes) knownVolumes.add(v.name);
	return volumes;
}

/** Scripts match the progress of operations, so the API keeps the ids. @param {string} line */
export const reworded = (line) =>
	withNames(line.replace(/\btask ([\w-]+\.\S+)/g, (all, id) => appOf(id, '') || all));

/** The caller of a dry run shows its warnings. @type {(operation: object, tell?: (progress: string) => void) => Promise<any>} */
export async function finish(operation, tell) {
	const since = performance.now();
	let progress = await call('POST', `${PATH}/operations`, operation);
	while (!progress.done) {
		tell?.(reworded(progress.lines?.at(-1) ?? 'The cluster is working on it.'));
		await pauseSince(since);
		progress = await get(`${PATH}/operations/${progress.id}`);
	}
	/** @type {{ lines?: string[], warnings?: import('./warnings.js').Warning[], error?: string }} */
	const { lines = [], warnings = [], error } = progress;
	const item = itemOf(error, warnings);
	const said = item?.text ?? error;
	if (!('dry_run' in operation)) keepWarnings(warnings.filter((w) => w !== item));
	if (error)
		throw Object.assign(new Error(reworded([...lines.slice(-5), said].join('. '))), { said, item });
	return progress;
}

/** Runs an operation to its end, and returns its last message. @type {(operation: object, tell?: (progress: string) => void) => Promise<string>} */
export const operate = async (operation, tell) =>
	(await finish(operation, tell)).lines?.at(-1) || 'Done';

/** Runs an operation that sends data, and returns that. @type {(operation: object) => Promise<Blob>} */
export async function download(operation) {
	const since = performance.now();
	let progress = await call('POST', `${PATH}/operations`, operation);
	const path = `${PATH}/operations/${progress.id}`;
	while (!progress.done && !progress.transfers) {
		await pauseSince(since);
		progress = await get(path);
	}
	const item = itemOf(progress.error, progress.warnings);
	if (progress.error)
		throw Object.assign(new Error(reworded(item?.text ?? progress.error)), { item });
	keepWarnings(progress.warnings ?? []);
	const pieces = [];
	while (pieces.at(-1)?.size !== 0) pieces.push(await (await send('POST', `${path}/data`)).blob());
	return new Blob(pieces, { type: 'application/octet-stream' });
}

/** The newest first. With a project, only its part of each. @type {(project?: string) => Promise<Backup[]>} */
export const listBackups = async (project) =>
	(await finish({ type: 'BACKUP_LIST', project })).backups ?? [];

const BACKUP_OLD_MS = 2 * 86400000;

/** Whether a volume holds a service's present data, and is no copy. @param {Volume} v */
export const isOriginal = (v) => !v.standby_of && v.state !== 'TRASH' && v.state !== 'UNKNOWN';
/** A volume NAME.host-path is empty. It only binds services to the server that has their paths. @param {Volume} v */
export const holdsData = (v) => isOriginal(v) && !v.name.endsWith('.host-path');
/** The ids of the services that only serve a second copy. @param {Volume[]} volumes */
export const standbysOf = (volumes) =>
	new Set(volumes.flatMap((v) => (v.standby_of ? v.users : [])));
/** @param {Volume} v */
export const isProtected = (v) => (v.protection ?? 'NONE') !== 'NONE' || Boolean(v.follows);
/** @param {Replica} copy */
export const keepsUp = (copy) => ['IN_SYNC', 'FOLLOWING', 'IDLE'].includes(copy.state);
/** A first copy passes through troubled states, such as a standby that has yet to start. @param {Replica} copy */
export const isBeingSetUp = (copy) => Boolean(copy.first) && !keepsUp(copy);

/** @type {Record<string, string>} */
const LAGS = {
	FOLLOWERS: 'copy behind',
	STANDBY: 'copy behind',
	LOG: 'log not saved',
	OFF_SITE: 'log not off site',
};

/** Why a restore would not find the last backup after the loss of the volume's server. @param {Volume} v */
export function backupFlaw(v) {
	if (!v.backup_us) return 'no backup';
	if (v.backup_former) return 'no backup in the new store';
	if (v.backup_away) return 'backup unreachable';
	return v.backup_beside ? 'backup on the same server' : '';
}

/** What the loss of its server would do to a volume. @returns {string[]} colour and words @param {Volume} v */
export function safetyOf(v) {
	const copies = v.replicas ?? [];
	if (v.state === 'UNREACHABLE') return ['bad', 'data unreachable'];
	if (v.state === 'MISSING') return ['bad', 'data missing'];
	if (v.full) return ['bad', 'volume full'];
	const late = copies.find((c) => c.state !== 'STARTING' && !c.first && !keepsUp(c));
	if (late) return ['wait', LAGS[late.kind]];
	if (!copies.every(keepsUp)) return ['busy', 'making a copy'];
	/* A log is of no use without the backup that it continues. */
	const useful = copies.filter((c) => c.kind === 'STANDBY' || !v.backup_away);
	if (useful.some((c) => c.place?.split(':')[0] !== v.node)) return ['good', 'protected'];
	if (backupFlaw(v)) return ['wait', backupFlaw(v)];
	const at = v.backup_us / 1000;
	return [Date.now() - at > BACKUP_OLD_MS ? 'wait' : 'good', `backed up ${ago(at)} ago`];
}
