/* SPDX-License-Identifier: Apache-2.0 */
/* The commands with which a laptop reaches a service's private port, or sends it a dump. */
import { html } from '../lib.js';
import { groupOf } from '../live.js';
import { Snippet, Tell } from '../parts.js';
import { isPostgres, quoted } from './dump.js';

const PSQL = 'psql -U "${POSTGRES_USER:-postgres}" $POSTGRES_DB';

/** @param {{ service: import('./model.js').Service, close: () => void }} props */
export function Connect({ service: { id, project, service, image = '' }, close }) {
	const [port, reader] = isPostgres(image) ? [5432, `sh -c ${quoted(PSQL)}`] : ['PORT', 'COMMAND'];
	const group = groupOf(groupOf(id));
	const exec = project
		? `dcos compose ${group ? `--group ${group} ` : ''}-p ${quoted(project)} exec -T ${quoted(service)}`
		: `dcos task exec -i ${id}`; // a package
	return html`<${Tell} title="Reach ${service ?? id.slice(1)} from your laptop" close=${close}>
		<p>For macOS and Windows, see <code>dcos-node help laptop</code>. On Linux, copy the executable from a server to your laptop as <code>dcos</code>, and log in once:</p>
		<${Snippet} text="dcos cluster setup ${location.origin}" what="the command to log in" />
		<p>Bring a private port to 127.0.0.1 of the laptop:</p>
		<${Snippet} text="dcos task port-forward ${id} ${port}:${port}" what="the command for the port" />
		<p>Import a dump:</p>
		<${Snippet} text=${`${exec} ${reader} <dump.sql`} what="the command to import" /><//>`;
}
