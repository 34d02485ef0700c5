/* SPDX-License-Identifier: Apache-2.0 */
/* As `dcos compose exec -T SERVICE COMMAND >FILE`. No copy stays in the cluster, where readers would see it. */
import { html, useEffect, useRef, useState, bytes, saveFile } from '../lib.js';
import { Ask } from '../parts.js';
import { Field, useFields } from '../form.js';
import { Session } from '../terminal.js';

const COMPLAINT_CHARS = 1000;
const BATCH = 128; /* pieces that become one Blob, which the browser may move to its disk */
const POSTGRES = 'pg_dumpall -U "${POSTGRES_USER:-postgres}"';

export const isPostgres = (image = '') => /(^|\/)(postgres|postgis|pgvector)([:@]|$)/.test(image);

class Output {
	saved = new Blob([], { type: 'application/octet-stream' });
	/** @type {BlobPart[]} */
	pieces = [];
	complaint = '';

	/** @param {Uint8Array} piece @param {string} stream */
	add(piece, stream) {
		if (stream === 'STDERR')
			this.complaint = (this.complaint + new TextDecoder().decode(piece)).slice(-COMPLAINT_CHARS);
		else if (this.pieces.push(piece.slice()) === BATCH) this.whole();
	}

	whole() {
		this.saved = new Blob([this.saved, ...this.pieces.splice(0)], { type: this.saved.type });
		return this.saved;
	}
}

/** @param {{ service: import('./model.js').Service, task: object, close: () => void }} props */
export function Dump({ service: { project, service, image = '' }, task, close }) {
	const [{ command, file }, bind] = useFields({
		command: isPostgres(image) ? POSTGRES : '',
		file: `${project}-${service}.${isPostgres(image) ? 'sql' : 'dump'}`,
	});
	const [size, setSize] = useState(0);
	const session = useRef();
	useEffect(() => () => session.current?.close(), []);
	async function run() {
		const output = new Output();
		/** @type {Output['add']} */
		const write = (piece, stream) => {
			output.add(piece, stream);
			setSize(output.saved.size);
		};
		session.current?.close();
		const mine = (session.current = new Session(task, write, () => {}));
		const status = await mine.runCommand(command).finally(() => mine.close());
		if (status !== 0)
			throw new Error(`The command did not succeed, so nothing was saved. ${output.complaint}`);
		if (output.whole().size === 0)
			throw new Error(`The command has printed nothing, so nothing was saved. ${output.complaint}`);
		saveFile(file, output.whole());
	}
	return html`<${Ask} title="Download a dump of ${service}" yes="Download" fields close=${close} run=${run}
			text="The command runs in the service's container, and your browser saves what it prints.">
		<${Field} label="Command" class="mono" required autofocus ...${bind('command')} placeholder="tar -cz /uploads" />
		<${Field} label="File name" required ...${bind('file')} hint=${size > 0 && `Received ${bytes(size)}`} /><//>`;
}
