/* SPDX-License-Identifier: Apache-2.0 */
/* The tree of ZooKeeper's nodes, a level at a time. */
import { html, useEffect, useState, bytes, when } from '../lib.js';
import { get } from '../api.js';
import { link } from '../router.js';
import { Page, Facts, Loaded, useLoad, Copy } from '../parts.js';

const explorer = (what, key) => get(`/exhibitor/exhibitor/v1/explorer/${what}?key=${encodeURIComponent(key)}`);

export const childrenOf = key => explorer('node', key);

function Branch({ at, chosen }) {
	const children = useLoad(() => childrenOf(at), [at]);
	return html`<${Loaded} from=${children}>${list => html`<ul class="branch">${list.length === 0 && html`<li class="quiet">No child nodes</li>`}${list.map(n => html`<${Twig} key=${n.key} n=${n} chosen=${chosen} />`)}</ul>`}<//>`;
}
function Twig({ n, chosen }) {
	const [shown, show] = useState(chosen.startsWith(n.key + '/'));
	useEffect(() => { if (chosen.startsWith(n.key + '/')) show(true); }, [chosen]);
	return html`<li>
		${n.isLazy ? html`<button class="round" aria-expanded=${shown} aria-label="Children of ${n.key}" onClick=${() => show(!shown)}>${shown ? '−' : '+'}</button>` : html`<span class="leaf"></span>`}
		<a href=${link('zookeeper', n.key)} aria-current=${chosen === n.key ? 'true' : null}>${n.title}</a>
		${shown && html`<${Branch} at=${n.key} chosen=${chosen} />`}</li>`;
}

function Data({ at }) {
	const data = useLoad(() => explorer('node-data', at), [at]);
	return html`<${Loaded} from=${data}>${d => {
		if (!d.stat.includes('dataLength'))                /* then it is the error */
			return html`<p class="problem" role="alert">${d.stat.includes('* not found *') ? `The node ${at} does not exist.` : d.stat}</p>`;
		const stat = Object.fromEntries(d.stat.split(', ').map(pair => pair.split(': ')));
		return html`<div class="card pad">
			<div class="between"><h2 class="mono">${at}</h2><${Copy} text=${at} what="the path" /></div>
			${d.str ? html`<pre class="code" tabindex="0" aria-label="Data">${d.str}</pre>` : html`<p class="quiet">This node has no data.</p>`}
			<h3>Details</h3><${Facts} facts=${[['Size', bytes(Number(stat.dataLength) || 0)], ['Changed', stat.mtime && when(Number(stat.mtime))], ['Created', stat.ctime && when(Number(stat.ctime))], ['Version', stat.version], ['Children', stat.numChildren],
				['Ephemeral owner', stat.ephemeralOwner !== '0' && '0x' + BigInt(stat.ephemeralOwner || 0).toString(16)]]} /></div>`;
	}}<//>`;
}

export default function ZooKeeper({ parts: [, at = ''] }) {
	return html`
		<${Page} title="ZooKeeper">
			<div class="split tree"><div class="card pad"><${Branch} at="/" chosen=${at} /></div>${at ? html`<${Data} key=${at} at=${at} />` : html`<p class="quiet">Choose a node to see its data.</p>`}</div>
		<//>`;
}
