// SPDX-License-Identifier: Apache-2.0
// compare.mjs MUSTACHE REPOSITORY URL: render every package of REPOSITORY (a JSON document) with its default options by the cluster at URL,
// and by mustache.js; then give the app to Marathon, with no instances. Prints differences, and why apps are refused.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { isDeepStrictEqual } from 'node:util';

const [, , mustachePath, repositoryPath, url] = process.argv;
const Mustache = createRequire(import.meta.url)(mustachePath);
const { packages } = JSON.parse(readFileSync(repositoryPath, 'utf8'));

function defaults(schema) {
	const out = {};
	for (const [name, row] of Object.entries(schema?.properties ?? {})) {
		const value = 'default' in row ? row.default : defaults(row);
		if ('default' in row || Object.keys(value).length > 0)
			out[name] = value;
	}
	return out;
}

// To mustache.java, which the original uses, 0 is true; to mustache.js it is not, but "0" is. A list inserted as a value is JSON.
// Cosmos inserts the strings of a list with their quotes.
const quoted = v => ({ toString: () => JSON.stringify(v) });
const asJava = (v, inList) => typeof v === 'number' ? String(v).replace('e+', 'e')
	: Array.isArray(v) ? Object.assign(v.map(x => typeof x === 'string' ? inList(x) : asJava(x, inList)), { toString: () => JSON.stringify(v), isEmpty: v.length === 0 })
	: v && typeof v === 'object' ? Object.fromEntries(Object.entries(v).map(([k, x]) => [k, asJava(x, inList)])) : v;
const escape = v => typeof v === 'string' ? JSON.stringify(v).slice(1, -1) : String(v);

const isObject = v => v && typeof v === 'object' && !Array.isArray(v);
const merge = (a, b) => isObject(a) && isObject(b) ? Object.fromEntries([...new Set([...Object.keys(a), ...Object.keys(b)])].map(k => [k, k in b ? merge(a[k], b[k]) : a[k]])) : b;

function expected(p) {
	const context = merge(defaults(p.config), { resource: p.resource ?? {} });          // some packages have options of that name
	const template = Buffer.from(p.marathon.v2AppMustacheTemplate, 'base64').toString().replace(/\{\{\{([^{}]*)\}\}\}|\{\{&([^{}]*)\}\}/g, '{{$1$2}}');
	const render = inList => JSON.parse(Mustache.render(template, asJava(context, inList), {}, { escape }));
	try {
		return render(quoted);
	} catch {
		return render(String);               // Cosmos fails if such a string is inside another; we omit the quotes
	}
}

async function ask(path, body, type) {
	const headers = { 'Content-Type': type ? `application/vnd.dcos.package.${type}-request+json;charset=utf-8;version=v1` : 'application/json', Accept: '*/*' };
	const answer = await fetch(url + path, { method: 'POST', headers, body: JSON.stringify(body) });
	return { status: answer.status, json: await answer.json().catch(() => null) };
}

function firstDifference(a, b, path = '') {
	if (a && b && typeof a === 'object' && typeof b === 'object')
		for (const key of new Set([...Object.keys(a), ...Object.keys(b)]))
			if (!isDeepStrictEqual(a[key], b[key]))
				return firstDifference(a[key], b[key], `${path}/${key}`);
	return `${path} is ${JSON.stringify(a)}, not ${JSON.stringify(b)}`;
}

const strip = app => ({ ...app, labels: Object.fromEntries(Object.entries(app.labels ?? {}).filter(([k, v]) => typeof v === 'string' && !/^DCOS_PACKAGE_(NAME|VERSION|SOURCE|OPTIONS|DEFINITION|IS_FRAMEWORK|RELEASE|REGISTRY_VERSION)$/.test(k))) });
const count = { equal: 0, different: 0, 'both refuse': 0, 'without an app': 0, accepted: 0, refused: 0 }, reasons = new Map();
const note = (reason, p) => reasons.set(reason, [...(reasons.get(reason) ?? []), `${p.name}-${p.version}`]);
const seen = new Set();
for (const p of packages.sort((a, b) => b.releaseVersion - a.releaseVersion)) {
	if (seen.has(`${p.name} ${p.version}`))
		continue;                                // an older release of the same version, which clients cannot name
	seen.add(`${p.name} ${p.version}`);
	if (!p.marathon) {
		count['without an app']++;
		continue;
	}
	const { status, json } = await ask('/package/render', { packageName: p.name, packageVersion: p.version }, 'render');
	let want = null, why = '';
	try { want = expected(p); } catch (e) { why = e.message; }
	if (status !== 200 && (!want || json.type === 'JsonSchemaMismatch')) {
		count['both refuse'] += !want;
		note(json.data?.errors?.[0]?.message ?? json.message, p);
		count.refused++;
		continue;
	}
	if (status !== 200 || !isDeepStrictEqual(strip(json.marathonJson), strip(want ?? {}))) {
		count.different++;
		console.log(`DIFFERENT ${p.name} ${p.version}: ${status !== 200 ? json.message : want ? firstDifference(strip(json.marathonJson), strip(want)) : why}`);
		continue;
	}
	count.equal++;
	const made = await ask('/service/marathon/v2/apps', { ...json.marathonJson, id: `${json.marathonJson.id}/${p.name}-${p.releaseVersion}`, instances: 0 });
	if (made.status === 201) {
		count.accepted++;
		await fetch(`${url}/service/marathon/v2/apps${made.json.id}?force=true`, { method: 'DELETE' });    // frees the names of its volumes
	} else {
		count.refused++;
		note(`${made.json?.message ?? made.status} ${JSON.stringify(made.json?.details ?? '')}`, p);
	}
}
for (const [reason, names] of reasons)
	console.log(`REFUSED ${names.length}: ${reason}\n        ${names.slice(0, 5).join(' ')}${names.length > 5 ? ' …' : ''}`);
console.log(JSON.stringify(count));
process.exit(count.different > 0 ? 1 : 0);
