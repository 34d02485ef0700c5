/* SPDX-License-Identifier: Apache-2.0 */
/* Where a project keeps data, and how safe each place is. */
import { html } from '../lib.js';
import { shownName } from '../names.js';
import { mayNotDo } from '../access.js';
import { Section, Act, Empty, Loaded, State, inWords, openDialog, usePoll } from '../parts.js';
import { useProblems } from '../problems.js';
import { Table } from '../table.js';
import { BackupLine } from '../views/backups.js';
import { Restore, VolumeCard } from '../views/protection.js';
import { Earlier } from './earlier.js';
import { COMPOSE, getIfAny, useVolumes } from './model.js';
import { OwnBackups } from './ownbackups.js';

/** @typedef {{ name: string, place: string, backup: boolean, whyNoBackup?: string, trial: boolean, restorePoint: boolean }} Place */

const POLL_MS = 10000;
const UNCOVERED = { backup: false, trial: false, restorePoint: false };
/** @type {Record<string, string>} */
const KINDS = {
	volume: 'A volume of the project',
	'named-volume': 'A volume with a name of its own',
	'shared-volume': 'A volume that another project uses',
	package: 'The database of a package',
	'other-app': 'The volume of something else in its group',
	'server-path': 'A path of the server',
	external: 'A network share',
	container: 'A database in the container, which a release would discard',
};

/** @param {boolean} isCovered */
const coverage = (isCovered) =>
	html`<${State} of=${isCovered ? ['good', 'Included'] : ['wait', 'Left out']} />`;

/** @type {import('./model.js').Column<Place>[]} */
const COLUMNS = [
	{
		name: 'Place',
		kind: 'first',
		width: '30%',
		cell: (p) => (p.backup ? shownName(p.name) : html`<span title=${p.name}>${p.name}</span>`),
	},
	{ name: 'Kind', width: '25%', cell: (p) => KINDS[p.place] },
	{
		name: 'Backups',
		cell: (p) =>
			html`${coverage(p.backup)}${p.whyNoBackup && html`<p class="hint">${inWords(p.whyNoBackup)}</p>`}`,
	},
	{ name: 'Trials and proofs', cell: (p) => coverage(p.trial) },
	{ name: 'Restore points', cell: (p) => coverage(p.restorePoint) },
];

/** @param {import('./model.js').TabProps} props */
export default function Data({ project }) {
	const { id } = project;
	/** @type {Place[]} */
	const mounted = usePoll(() => getIfAny(`${COMPOSE}/data${id}`), POLL_MS).value?.data ?? [];
	// Only the servers see these, and report them as notices.
	const strays = (useProblems() ?? [])
		.filter((p) => p.code === 'database-in-container' && p.object.startsWith(`${id}/`))
		.map((p) => ({ ...UNCOVERED, name: shownName(p.object), place: 'container' }));
	const places = [...mounted, ...strays];
	const hasPath = mounted.some((p) => p.place === 'server-path');
	/** @param {import('../volumes.js').Volume[]} all */
	const cards = (all) =>
		all.length === 0 && !hasPath
			? html`<${Empty} icon="shield" title="No stored data">The project has no volumes. Files outside of a volume are in no backup, and a release moves them to the trash.<//>`
			: html`${all.map((v) => html`<${VolumeCard} key=${v.id} volume=${v} />`)}<${BackupLine} offersNow /><${OwnBackups} project=${project} />`;
	const state = useVolumes(id);
	const volumes = state.value ?? [];
	const hasLog = volumes.some((/** @type {import('../volumes.js').Volume} */ v) =>
		v.replicas?.some((copy) => copy.kind === 'LOG'),
	);
	const actions =
		(volumes.length > 1 || hasPath) &&
		html`<${Act} why=${mayNotDo('administer the cluster')} run=${() => openDialog(Restore, { volumes, project: id })}>Restore all…<//>`;
	return html`<${Section} title="Data" actions=${actions} note="Protection keeps a second copy on another server. A backup lets you return to an earlier state.">
		<${Loaded} from=${state}>${cards}<//><//>
		${(volumes.length > 0 || hasPath) && html`<${Earlier} project=${project} hasLog=${hasLog} />`}
		${
			places.length > 0 &&
			html`<${Section} title="What each copy includes" note="A copy protects a place only once you have switched that kind of copy on.">
				<${Table} label="Places of data" columns=${COLUMNS} rows=${places} id=${(/** @type {Place} */ p) => p.name} /><//>`
		}`;
}
