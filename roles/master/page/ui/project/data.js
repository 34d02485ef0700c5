/* SPDX-License-Identifier: Apache-2.0 */
/* A project's volumes, and how safe each is. */
import { html } from '../lib.js';
import { Section, Empty, Loaded } from '../parts.js';
import { BackupLine } from '../views/backups.js';
import { VolumeCard } from '../views/protection.js';
import { useVolumes } from './model.js';

/** @param {import('./model.js').TabProps} props */
export default function Data({ project: { id } }) {
	/** @param {import('../volumes.js').Volume[]} all */
	const cards = (all) =>
		all.length === 0
			? html`<${Empty} icon="shield" title="No stored data">The project has no volumes. Files outside of a volume end with their container.<//>`
			: html`${all.map((v) => html`<${VolumeCard} key=${v.id} volume=${v} />`)}<${BackupLine} offersNow />`;
	return html`<${Section} title="Data" note="Protection keeps a second copy on another server. A backup lets you return to an earlier state.">
		<${Loaded} from=${useVolumes(id)}>${cards}<//><//>`;
}
