/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every view has an address: #/VIEW/PART/…?NAME=VALUE. Parts are percent-encoded, so that the id of a service is one of them. Words are
 * those of DC/OS' page, whose links keep working.
 */
import { useState, useEffect } from './lib.js';

/* Links to DC/OS' and Mesos' pages that have another name here. */
const elsewhere = { slaves: 'nodes', agents: 'nodes', universe: 'catalog', catalogue: 'catalog', system: 'components', organization: 'users', login: 'projects', '': 'projects' };

export function route() {
	const [path, query] = location.hash.replace(/^#!?\/?/, '').split('?');
	const parts = path.split('/').filter(Boolean).map(part => { try { return decodeURIComponent(part); } catch { return part; } });
	parts[0] = elsewhere[parts[0] || ''] || parts[0];
	return { parts, query: new URLSearchParams(query || '') };
}

/* link('services', 'detail', '/web'): "#/services/detail/%2Fweb"; an object at the end becomes the query */
export function link(...parts) {
	const query = typeof parts.at(-1) === 'object' ? parts.pop() : {};
	const text = new URLSearchParams(Object.entries(query).filter(([, value]) => value)).toString();
	return '#/' + parts.filter(part => part !== undefined).map(encodeURIComponent).join('/') + (text ? '?' + text : '');
}

/* A project's id is its group: projectLink('/shop', 'logs') is "#/projects/shop/logs". */
export const projectLink = (id, ...more) => link('projects', id.slice(1), ...more);

export const go = (...parts) => { location.hash = link(...parts); };

/* Change the address without a step in the browser's history: what is typed into a filter. */
export function amend(changes) {
	const { parts, query } = route();
	for (const name in changes)
		if (changes[name]) query.set(name, changes[name]);
		else query.delete(name);
	history.replaceState(null, '', link(...parts, Object.fromEntries(query)));
	dispatchEvent(new HashChangeEvent('hashchange'));
}

export function useRoute() {
	const [now, set] = useState(route);
	useEffect(() => {
		const changed = () => set(route());
		addEventListener('hashchange', changed);
		changed();                   // the address may have changed since the first look at it
		return () => removeEventListener('hashchange', changed);
	}, []);
	return now;
}
