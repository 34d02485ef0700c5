/* SPDX-License-Identifier: Apache-2.0 */
/* Form fields that expose an app or a pod through Marathon-LB on the public agents. */
import { html } from '../lib.js';
import { useLive, cluster } from '../live.js';
import { mayNotDo } from '../access.js';
import { edgeGroups, portExposures, exposed, balanced } from '../endpoints.js';
import { put } from '../form.js';

/*
 * Labels such as HAPROXY_1_VHOST name a port by its index, so they must move with their port.
 * Returns `spec` with its labels after `removed` ports at index `at` gave way to `added` new ones.
 */
export function spliceLabels(spec, at, removed, added = 0) {
	const move = ([name, value]) => {
		const [, index, rest] = /^HAPROXY_(\d+)(_.*)$/.exec(name) || [], n = Number(index);
		if (!rest || n < at) return [[name, value]];
		return n < at + removed ? [] : [[`HAPROXY_${n - removed + added}${rest}`, value]];
	};
	if (!spec.labels) return spec;
	return { ...spec, labels: Object.fromEntries(Object.entries(spec.labels).flatMap(move)) };
}

/* What the cluster still needs before the service can be reached from outside. */
function Needs() {
	const { nodes } = useLive('apps', 'nodes');
	if (cluster.edge)
		return html`<p class="hint">Give it a host name that leads to your servers. Its
			${' '}certificate for HTTPS follows by itself.</p>`;
	if (mayNotDo('see nodes'))
		return html`<p class="hint">This needs a public agent with the load balancer
			${' '}Marathon-LB. You have no permission to see nodes, so ask an
			${' '}administrator for its address.</p>`;
	if (![...nodes.values()].some(n => n.role === 'public agent'))
		return html`<p class="hint">This cluster has no public agent yet, so nothing can
			${' '}be reached from outside. <code>dcos-node agent --help</code> explains
			${' '}how to add one.</p>`;
	return !balanced() && mayNotDo('use packages') && html`<p class="hint">This needs the load
		${' '}balancer Marathon-LB. Ask an administrator to install it.</p>`;
}

/* children: the fields that appear once the service is exposed. */
export function Exposure({ spec, set, children }) {
	const on = exposed(spec), others = edgeGroups(spec).filter(g => g !== 'external');
	const closed = portExposures(spec).reduce((rest, key) => put(rest, ['labels', key], undefined), spec);
	const toggle = e => set(put(closed, ['labels', 'HAPROXY_GROUP'],
		[...others, ...(e.target.checked ? ['external'] : [])].join()));
	return html`
		<label class="check"><input type="checkbox" checked=${on} onChange=${toggle} />
			${cluster.edge ? 'Expose publicly' : 'Expose publicly through the public agents'}</label>
		${on && html`${children}<${Needs} />`}`;
}
