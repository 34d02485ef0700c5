/* SPDX-License-Identifier: Apache-2.0 */
/* The schedule of one service, and its runs. */
import { html, when } from '../lib.js';
import { Act, Facts, Loaded, Section, State, usePoll } from '../parts.js';
import { Runs, jobIdOf, jobState, loadJob, nextRun, runNow } from '../views/jobs.js';
import { imageName } from './model.js';

const POLL_MS = 2000;

/** @param {{ service: import('./model.js').Service }} props */
export default function Scheduled({ service: s }) {
	const state = usePoll(() => loadJob(jobIdOf(s.id)), POLL_MS);
	const job = state.value;
	const facts = [
		['When', html`<code>${s.schedule}</code> ${s.timezone ?? 'UTC'}`],
		['Next run', job && nextRun(job) && when(nextRun(job))],
		['Status', job && html`<${State} of=${jobState(job)} />`],
		['Image', html`<code>${imageName(s.image)}</code>`],
	];
	return html`<${Section} title="Schedule" actions=${html`<${Act} primary ...${runNow(s)}>Run now<//>`}>
			<div class="card pad"><${Facts} facts=${facts} /></div><//>
		<${Loaded} from=${state}>${() => html`<${Runs} job=${job} name=${s.service} again=${state.again} none="It has not run yet." />`}<//>`;
}
