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

/** As one word of a shell. @param {string} text */
export const quoted = (text) =>
	/^[\w./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;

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

/** @typedef {{ service: import('./model.js').Service, task: object, close: () => void }} Props */

/** @param {{ task: object, command: string, file: string, mayBeEmpty?: boolean, children: unknown }} props */
function Download({ task, command, file, mayBeEmpty, children, ...question }) {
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
		if (output.whole().size === 0 && !mayBeEmpty)
			throw new Error(`The command has printed nothing, so nothing was saved. ${output.complaint}`);
		saveFile(file, output.whole());
	}
	return html`<${Ask} ...${question} yes="Download" fields run=${run}>${children}
		${size > 0 && html`<p class="quiet">Received ${bytes(size)}</p>`}<//>`;
}

/** @param {Props} props */
export function Dump({ service: { project, service, image = '' }, task, close }) {
	const [typed, bind] = useFields({
		command: isPostgres(image) ? POSTGRES : '',
		file: `${project}-${service}.${isPostgres(image) ? 'sql' : 'dump'}`,
	});
	return html`<${Download} title="Download a dump of ${service}" ...${typed} task=${task} close=${close}
			text="The command runs in the service's container, and your browser saves what it prints.">
		<${Field} label="Command" class="mono" required autofocus ...${bind('command')} placeholder="tar -cz /uploads" />
		<${Field} label="File name" required ...${bind('file')} /><//>`;
}

/** @param {Props} props */
export function File({ service: { service }, task, close }) {
	const [{ path }, bind] = useFields({ path: '' });
	return html`<${Download} title="Download a file of ${service}" task=${task} close=${close} mayBeEmpty
			command=${`cat <${quoted(path.trim())}`} file=${path.trim().split('/').at(-1)}>
		<${Field} label="Path in the container" class="mono" required autofocus ...${bind('path')} placeholder="/uploads/photo.jpg" /><//>`;
}
