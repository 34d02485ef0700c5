/* SPDX-License-Identifier: Apache-2.0 */
/* Requests to the cluster. They fail with an ApiError, whose text is fit to be shown. */

export class ApiError extends Error {
	/* fields: [{ path, text }]: what the server says of parts of the request */
	constructor(status, message, fields = [], body = null) {
		super(message);
		Object.assign(this, { status, fields, body });
	}
}

/* A request that got no answer, or that of a proxy, may have had its effect all the same. */
export const mayBeApplied = error => error.status === 0 || error.status >= 500;

/* Marathon's names for errors that are the same everywhere. */
const words = { 'error.path.missing': 'is missing', 'error.expected.int': 'must be a whole number', 'error.expected.jsnumber': 'must be a number', 'error.expected.jsstring': 'must be text',
	'error.expected.jsboolean': 'must be true or false', 'error.expected.jsarray': 'must be a list', 'error.expected.jsobject': 'must be an object', 'error.unknown.enum.literal': 'is not an allowed value' };

/* "/web: container.docker.image: is missing" of "/container/docker/image" */
function withoutPlace(text, path) {
	const place = path.replace(/^\/+/, '').replace(/\((\d+)\)/g, '[$1]').replaceAll('/', '.') + ': ', at = path === '/' ? -1 : text.indexOf(place);
	return at < 0 ? text : text.slice(at + place.length);
}

/* Marathon's details, and those of packages, whose options broke their schema. */
function fieldsOf(body) {
	const list = body?.data?.errors || body?.details;      /* a package's service that Marathon refuses has Marathon's details as errors */
	if (!Array.isArray(list)) return [];
	const all = list.flatMap(d => (d.errors || [d]).map(e => ({ path: d.path || d.instance?.pointer || '', text: words[e] || textOf(e) }))), plain = body.explanation;
	return plain?.length === all.length ? all.map((f, i) => ({ ...f, text: withoutPlace(plain[i], f.path) })) : all;
}

/* Text that an API gives as such or in an object */
const textOf = e => typeof e === 'string' ? e : typeof e?.message === 'string' ? e.message : JSON.stringify(e);

async function failure(answer) {
	const text = await answer.text().catch(() => '');
	let body = null;
	try { body = JSON.parse(text); } catch { /* plain text */ }
	if (fieldsOf(body).length > 0 && /^(Object is not valid|Invalid JSON)$/.test(body.message)) body.message = 'The cluster rejected the request:';
	const detail = typeof body?.details === 'string' ? ': ' + body.details : '';
	const said = body?.message || body?.errors?.[0]?.message;      /* the registry sends a list */
	const message = said ? textOf(said) + detail : body?.description ? body.description : text && text.length < 1000 && !text.startsWith('<') ? text : `The request failed with HTTP status ${answer.status}`;
	return Object.assign(new ApiError(answer.status, message, fieldsOf(body), body), { code: answer.headers.get('Dcos-Error') });
}

/* The answer itself. Lost connections are ApiErrors of status 0. */
export async function send(method, path, body, headers = {}, options = {}) {
	const init = { method, headers: { ...headers }, ...options };
	if (body !== undefined) {
		init.body = typeof body === 'string' || body instanceof Blob ? body : JSON.stringify(body);
		init.headers['Content-Type'] ||= 'application/json';
	}
	let answer;
	try {
		answer = await fetch(path, init);
	} catch (e) {
		if (e.name === 'AbortError') throw e;
		throw new ApiError(0, `The cluster cannot be reached now. ${method === 'GET' ? 'T' : 'Nothing you typed is lost; t'}ry again in a moment.`);
	}
	if (answer.status === 401 && !options.asksNoLogin) dispatchEvent(new Event('signed-out'));
	if (!answer.ok) throw await failure(answer);
	return answer;
}

/* The JSON of the answer; null when it has none. To a bare application/json Marathon tells nothing beyond what its old clients know. */
export async function call(method, path, body, headers, options) {
	const text = await (await send(method, path, body, { Accept: 'application/json;charset=utf-8', ...headers }, options)).text();
	return text ? JSON.parse(text) : null;
}
export const get = (path, options) => call('GET', path, undefined, {}, options);

/* The pause before the next look at work that has taken since that performance.now(). It grows with the wait, so short work ends soon. */
const LOOK_FIRST_MS = 10, LOOK_EVERY_MS = 200;
export const pauseSince = since => new Promise(wake => setTimeout(wake, Math.min(LOOK_FIRST_MS + (performance.now() - since) / 8, LOOK_EVERY_MS)));

/* The variables in pasted lines of NAME=VALUE, as the cluster reads an env file. Whatever it remarks on is an error. */
export async function readEnv(text, query = '') {
	if (!text?.trim()) return {};
	const { variables, notes: [note] } = await call('POST', '/dcos/v1/compose/env' + query, text, { 'Content-Type': 'text/plain' });
	if (note) throw new Error(note.line ? `Line ${note.line}: ${note.message}` : note.message);
	return variables;
}

const segments = id => id.split('/').filter(Boolean).map(encodeURIComponent).join('/');
export const marathon = (method, path, body) => call(method, '/service/marathon/v2/' + path, body);
export const appPath = (id, rest = '') => 'apps/' + segments(id) + rest;
export const podPath = (id, rest = '') => 'pods/' + segments(id) + rest;
export const groupPath = id => 'groups/' + segments(id);
export const secretPath = name => '/secrets/v1/secret/default/' + segments(name);

/* The definitions of all apps and pods in a group. A group lists the status of each pod. */
const allIn = ({ apps = [], pods = [], groups = [] }) =>
	[...apps, ...pods.map(status => status.spec), ...groups.flatMap(allIn)];
export const definitionsIn = async id => allIn(await marathon('GET', groupPath(id)));

/* What a package repository's API wants to hear. */
export function cosmos(what, body = {}, version = 1) {
	const media = kind => `application/vnd.dcos.${what.replace(/^cosmos\//, '').replaceAll('/', '.')}-${kind}+json;charset=utf-8;version=v`;
	return call('POST', '/' + what, body, { 'Content-Type': media('request') + '1', Accept: media('response') + version });
}
