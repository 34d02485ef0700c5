/* SPDX-License-Identifier: Apache-2.0 */
/* Where a service is reached, as its definition says: names inside the cluster, and the public agents' ports for those led outside. */
import { rows, cluster, groupOf } from './live.js';
import { mayNot, mayNotDo } from './access.js';
import { isProject } from './names.js';

const DOMAIN = '.marathon.l4lb.thisdcos.directory';

export function portsOf(spec) {
	return spec.container?.portMappings || spec.container?.docker?.portMappings || spec.portDefinitions
		|| (spec.containers || []).flatMap(c => c.endpoints || []);
}

/* Marathon-LB leads to it from outside. */
export const edgeGroups = spec => String(spec.labels?.HAPROXY_GROUP ?? '').split(',').filter(Boolean);
/* The labels that expose a single port, as Compose writes them. */
export const portExposures = spec => Object.keys(spec.labels ?? {}).filter(key => /^HAPROXY_\d+_GROUP$/.test(key) && spec.labels[key] === 'external');
export const exposed = spec => edgeGroups(spec).includes('external') || portExposures(spec).length > 0;
/* Servers have an edge of their own. Who may not see Marathon-LB cannot tell that it is missing. */
export const balanced = () => cluster.edge || [...rows.apps.keys()].some(id => id.endsWith('marathon-lb')) || !!mayNot('read', 'service', '/marathon-lb');

/* The port of the public agents for port p, which has index i. A pod's has no service port. */
export const publicPort = (spec, p, i) =>
	Number({ ...spec.labels, ...p.labels }[`HAPROXY_${i}_PORT`]) || p.servicePort || p.port;

/* Its command listens on the port that Marathon gave it, though it has asked for none. */
export const usesPort = spec => /\$\{?PORT0?\b/.test(spec?.cmd || '');

/* As dcos_name of roles/discovery makes it: "/shop/web_1" is "shopweb-1". */
const nameOf = text => text.replace(/[^\w.-]/g, '').toLowerCase().replaceAll('_', '-').split('.').map(part => part.replace(/^-+/, '').slice(0, 63).replace(/-+$/, '')).filter(Boolean).join('.');

/* VIP_0: "10.1.2.3:80" is an address, "/web:80" or "web:80" a name */
function vipText(value) {
	const [, host, port] = /^(.+):(\d+)$/.exec(value) || [], name = host && nameOf(host);
	return name && (/^\d+(\.\d+){3}$/.test(host) ? host : name + DOMAIN) + ':' + port;
}

/* In a network of its group, /wiki/eu/db is db.eu, on every port. */
const shortNames = (spec, ports) => (spec.networks || []).filter(n => n.name?.startsWith('/')).flatMap(({ name, labels }) => {
	const group = name.slice(0, name.lastIndexOf('/') + 1), port = ports.length === 1 && ports[0].containerPort;
	const own = spec.id.startsWith(group) ? [spec.id.slice(group.length).split('/').reverse().join('.')] : [];
	return [...new Set([...own, ...labels?.aliases?.split(',') ?? []])].map(host => ({ from: 'Internal', network: name, text: port ? `${host}:${port}` : host }));
});

/* The services of a Compose project reach the first virtual address of /PROJECT/cache as "cache": see group_lookup_package. */
export function hostInProject(id) {
	const name = id.split('/').at(-1);
	return !name.includes('.') && isProject(groupOf(id)) && name;
}

export function endpoints(spec) {
	const ports = portsOf(spec) || [], labels = spec.labels || {}, out = [];
	const edges = [...rows.nodes.values()].filter(n => n.role === 'public agent');
	const short = labels.DCOS_PACKAGE_NAME && hostInProject(spec.id), first = vipText(ports[0]?.labels?.VIP_0 ?? '');
	if (short && first?.includes(DOMAIN)) out.push({ from: 'Project', text: first.replace(/^[^:]+/, short) });
	ports.forEach((p, i) => {
		const mine = { ...labels, ...p.labels }, outside = exposed({ labels: { HAPROXY_GROUP: mine[`HAPROXY_${i}_GROUP`] ?? labels.HAPROXY_GROUP } });
		for (const name in p.labels || {})
			if (/^VIP_/.test(name) && vipText(p.labels[name])) out.push({ from: 'Internal', text: vipText(p.labels[name]) });
		const port = publicPort(spec, p, i);
		if (outside && port && mine[`HAPROXY_${i}_ENABLED`] !== 'false')
			for (const edge of edges.slice(0, 3)) out.push({ from: 'Public', text: `${edge.ip}:${port}`, url: `http://${edge.ip}:${port}/`, open: p.protocol !== 'udp' });
		if (outside && port && !cluster.edge && mayNotDo('see nodes')) out.push({ from: 'Public', text: `port ${port} of the public agents` });
		const host = labels[`HAPROXY_${i}_VHOST`];
		const scheme = labels[`HAPROXY_${i}_REDIRECT_TO_HTTPS`] === 'true' ? 'https' : 'http';
		if (outside && host)
			for (const name of host.replace(/https?:\/\//g, '').split(',')) out.push({ from: 'Public', text: name, url: `${scheme}://${name}/`, open: true });
	});
	return [...out, ...shortNames(spec, ports)];
}
