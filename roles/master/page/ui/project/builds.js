/* SPDX-License-Identifier: Apache-2.0 */
/* The images that the cluster has built for a project, and the log of each build. */
import { html, useLayoutEffect, useMemo, useRef } from '../lib.js';
import { call, get } from '../api.js';
import { projectLink } from '../router.js';
import {
	Section,
	Act,
	Ask,
	State,
	Since,
	Empty,
	Loaded,
	Problem,
	Words,
	openDialog,
	refresh,
	usePoll,
} from '../parts.js';
import { coloured } from '../log.js';
import { COMPOSE, getIfAny, mayNotChange, outcomeOf, signatureOf } from './model.js';

/** @typedef {{ number: number, service: string, state: string, created: string, ended?: string, user?: string, commit?: string, image?: string, reason?: string, progress?: string }} Build */
/** @typedef {{ project: import('./model.js').Project, build: Build }} Props */

const POLL_MS = 1000;
const KEPT_CHARS = 500000;

/** @param {Props} props */
function BuildLog({ project, build }) {
	const read = useRef({ text: '', next: 0, ended: false });
	async function readOn() {
		for (let had = read.current; !had.ended; had = read.current) {
			const piece = await get(
				`${COMPOSE}/build-logs${project.id}?number=${build.number}&offset=${had.next}`,
			);
			const text = (had.text + (piece.skipped ? '\n…\n' : '') + piece.text).slice(-KEPT_CHARS);
			read.current = { text, next: piece.next, ended: piece.ended && !piece.text };
			if (!piece.text) break;
		}
		return read.current.text || 'No output yet.';
	}
	const { value = 'Loading…', error } = usePoll(readOn, POLL_MS);
	const box = useRef();
	const atEnd =
		!box.current ||
		box.current.scrollHeight - box.current.scrollTop - box.current.clientHeight < 30;
	useLayoutEffect(() => {
		if (atEnd) box.current.scrollTop = box.current.scrollHeight;
	}, [value]);
	const lines = useMemo(
		() => value.split('\n').map((line = '') => [coloured(line), '\n']),
		[value],
	);
	return html`${error && html`<${Problem} error=${error} />`}
		<pre ref=${box} class="lines output" tabindex="0" role="log" aria-live="off" aria-label="Log of build ${build.number}">${lines}</pre>`;
}

/** @param {Props} props */
function Detail({ project, build }) {
	const why = mayNotChange(project);
	const release =
		build.image && project.releases.find((r) => r.services?.[build.service]?.image === build.image);
	const cancel = () =>
		openDialog(Ask, {
			title: `Stop build ${build.number}?`,
			text: 'The running release stays as it is.',
			yes: 'Stop the build',
			danger: true,
			run: () =>
				call('DELETE', `${COMPOSE}/builds${project.id}?number=${build.number}`).then(refresh),
		});
	const actions = html`${release && html`<${Act} to=${projectLink(project.id, 'releases', release.number)}>Release ${release.number}<//>`}
		${!build.ended && html`<${Act} why=${why} run=${cancel}>Stop…<//>`}`;
	return html`<${Section} title="Build ${build.number} of ${build.service}" note=${build.progress} actions=${actions}>
		${build.reason && html`<p class="problem"><${Words} text=${build.reason} /></p>`}
		${why ? html`<p class="quiet">A build's log is shown only to those who may change the project.</p>` : html`<${BuildLog} key=${build.number} ...${{ project, build }} />`}<//>`;
}

/** @param {import('./model.js').TabProps} props */
export default function Builds({ project, item }) {
	const state = usePoll(
		async () => (await getIfAny(`${COMPOSE}/builds${project.id}`))?.builds.reverse() ?? [],
		POLL_MS,
	);
	/** @param {Build[]} all */
	function content(all) {
		const build = all.find((b) => b.number === Number(item)) ?? all[0];
		if (!build)
			return html`<${Empty} icon="images" title="No builds yet">The cluster builds the services that have <code>build:</code> when you deploy from Git.<//>`;
		/** @param {Build} b */
		const row = (
			b,
		) => html`<li key=${b.number}><a href=${projectLink(project.id, 'builds', b.number)} aria-current=${b === build ? 'true' : null}>
			<span class="between"><b>Build ${b.number}</b> <${State} of=${outcomeOf(b)} /></span>
			<small>${b.service}</small><small><${Since} at=${Date.parse(b.created)} /> ago${signatureOf(b)}</small></a></li>`;
		return html`<div class="split history"><ol class="card versions" aria-label="Builds">${all.map(row)}</ol><${Detail} ...${{ project, build }} /></div>`;
	}
	return html`<${Loaded} from=${state}>${content}<//>`;
}
