/* SPDX-License-Identifier: Apache-2.0 */
/* The warnings of an operation; see volume.Warning in proto/volume.proto. */
import { html } from './lib.js';
import { Words, keep } from './parts.js';
import { withNames } from './names.js';

/** @typedef {{ kind: string, subject: string, text: string, remedy?: string }} Warning */

/** In place of the remedies that name a flag or a command. @type {Record<string, string>} */
const REMEDIES = {
	damaged: 'choose another backup under `dcos backup restore`',
	'own-base':
		'if that volume had just begun empty, choose an earlier backup or time under `dcos backup restore`',
	site: 'add it again under Domains after the next release',
	repository: 'correct it under `dcos backup schedule`',
};

/** @param {Warning} warning */
export function warningLine({ kind, text, remedy }) {
	const said = withNames(text) + (remedy ? `; ${REMEDIES[kind] ?? remedy}` : '');
	return html`<p>${!['deleted', 'trashed'].includes(kind) && html`<b>Warning: </b>`}<${Words} text=${said} /></p>`;
}

/** They stay on screen until the user closes them. @param {Warning[]} warnings */
export function keepWarnings(warnings) {
	for (const warning of warnings) keep(warning.text, warningLine(warning));
}
