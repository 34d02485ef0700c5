/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A table of any length: only rows near the window are in the document. All rows are equally high, which style.css says by --row.
 *
 *   columns  [{ name, cell(row), width, by(a, b), kind, wide(row) }]; by: it can be sorted; kind: class of its cells; wide: the cell takes the
 *            place of the next one, too. The first column names the row.
 *   rows     a row with `inside` is followed by those rows, which are sorted among themselves
 *   none     text for a table without rows; empty: { icon, title } above it
 *   choose   rows can be ticked. members(row): the ids that it stands for; actions(ids): what can be
 *            done with all of them, as for a menu; nameOf(row)
 */
import { html, useState, useEffect, useLayoutEffect, useMemo, useRef } from './lib.js';
import { Act, Empty } from './parts.js';

const BEYOND = 12;                         /* rows above and below the window */

/* Which rows are near the window. */
function useNear(body, total) {
	const [near, set] = useState([0, 60]);
	const look = () => {
		if (!body.current) return;
		const row = parseFloat(getComputedStyle(body.current).getPropertyValue('--row')) || 44;
		const top = body.current.getBoundingClientRect().top;
		const from = Math.max(0, Math.floor(-top / row) - BEYOND), to = Math.max(from, Math.ceil((innerHeight - top) / row) + BEYOND);
		set(old => old[0] === from && old[1] === to && old[2] === row ? old : [from, to, row]);
	};
	useLayoutEffect(look, [total]);
	useEffect(() => {
		addEventListener('scroll', look, { passive: true });
		addEventListener('resize', look);
		return () => { removeEventListener('scroll', look); removeEventListener('resize', look); };
	}, []);
	return near;
}

/* Drawn again only when its row has changed, not when others have or when one scrolls. */
const Row = ({ r, columns, at, tick, ticked }) => useMemo(() => html`
	<tr aria-rowindex=${at} class=${r.ended ? 'ended' : ''}>${tick && html`<td class="tick"><input type="checkbox" aria-label="Select ${tick.nameOf(r)}"
			checked=${ticked === 'all'} indeterminate=${ticked === 'some'} onChange=${() => tick.toggle(r)} /></td>`}
		${columns.map((c, i) => !columns[i - 1]?.wide?.(r) && html`<td class=${c.kind} data-name=${c.name} colspan=${c.wide?.(r) ? 2 : null}>${c.cell(r)}</td>`)}</tr>`, [r, columns, at, tick, ticked]);

/*
 * Ticks are kept for members, not for rows, which differ with filters and folded groups. Only
 * members of listed rows are chosen.
 */
function useTicks(choose, rows) {
	const [marked, set] = useState(new Set());
	const listed = useMemo(() => choose ? rows.flatMap(choose.members) : [], [rows]);
	const chosen = useMemo(() => listed.filter(id => marked.has(id)), [listed, marked]);
	const toggle = r => set(old => {
		const ids = choose.members(r), next = new Set([...old, ...ids]);
		if (next.size === old.size) for (const id of ids) next.delete(id);
		return next;
	});
	const tick = useMemo(() => choose && { nameOf: choose.nameOf, toggle }, [!choose]);
	const ticked = r => {
		const ids = choose.members(r), n = ids.filter(id => marked.has(id)).length;
		return n === 0 ? 'none' : n < ids.length ? 'some' : 'all';
	};
	return { listed, chosen, set, tick, ticked };
}

const Chosen = ({ ids, choose, done }) => html`
	<div class="chosen" role="group" aria-label="Selected"><b>${ids.length} selected</b>
		${choose.actions(ids).map(x => html`<${Act} why=${x.why} run=${x.run}>${x.name}<//>`)}<button class="plain" onClick=${done}>Clear</button></div>`;

export function Table({ label, columns, rows, id = r => r.id, none, empty, sorted, choose }) {
	const body = useRef(), [order, setOrder] = useState(null);
	const all = useMemo(() => {
		const column = order && columns.find(c => c.name === order.name);
		const inOrder = list => column ? [...list].sort((a, b) => order.down ? column.by(b, a) : column.by(a, b)) : list;
		const flat = list => list.some(r => r.inside) ? inOrder(list).flatMap(r => [r, ...flat(r.inside || [])]) : inOrder(list);
		return flat(rows);
	}, [rows, order]);
	const { listed, chosen, set, tick, ticked } = useTicks(choose, rows);
	const [from, to, row = 44] = useNear(body, all.length);
	if (rows.length === 0) return html`<${Empty} ...${empty}>${none}<//>`;
	const first = Math.min(from, Math.max(0, all.length - 1)), shown = all.slice(first, to), below = Math.max(0, all.length - to);
	const gap = n => n > 0 && html`<tr class="gap" aria-hidden="true"><td colspan=${columns.length + !!choose} style=${{ height: n * row + 'px' }}></td></tr>`;
	const now = order || sorted || {};
	return html`
		<div class="card"><table aria-label=${label} aria-rowcount=${all.length + 1}>
			<thead><tr aria-rowindex="1">${choose && html`<th class="tick"><input type="checkbox" aria-label="Select all" checked=${chosen.length === listed.length} onChange=${e => set(new Set(e.target.checked ? listed : []))} /></th>`}
				${columns.map(c => html`
				<th scope="col" class=${c.kind} style=${{ width: c.width }} aria-sort=${now.name === c.name ? now.down ? 'descending' : 'ascending' : null}>
					${c.by ? html`<button onClick=${() => setOrder({ name: c.name, down: now.name === c.name && !now.down })}>${c.name}</button>`
						: c.hidden ? html`<span class="sr">${c.name}</span>` : c.name}</th>`)}</tr></thead>
			<tbody ref=${body}>
				${gap(first)}
				${shown.map((r, i) => html`<${Row} key=${id(r)} r=${r} columns=${columns} at=${first + i + 2} tick=${tick} ticked=${tick && ticked(r)} />`)}
				${gap(below)}
			</tbody>
		</table></div>
		${chosen.length > 0 && html`<${Chosen} ids=${chosen} choose=${choose} done=${() => set(new Set())} />`}`;
}
