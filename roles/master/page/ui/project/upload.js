/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose up` for a folder or a pasted file. */
import { html, useState, when } from '../lib.js';
import { ownGroup } from '../access.js';
import { go } from '../router.js';
import { Problem } from '../parts.js';
import { Field, FileField } from '../form.js';
import { ReleaseForm, useUnsent } from './deploy.js';
import { openFolder, planWith } from './folder.js';
import { addressOf, refuseTaken, wordsOf } from './model.js';

const EXAMPLE = 'services:\n  web:\n    image: nginx\n    expose: [80]';

/** @param {{ chosen?: number, choose: (files: File[]) => void }} props */
function FolderField({ chosen, choose }) {
	/** @param {{ target: HTMLInputElement }} event */
	function changed({ target }) {
		if (target.files?.length) choose(Array.from(target.files));
		target.value = ''; // the same folder may be chosen again
	}
	const note = chosen
		? `Using the folder as of ${when(chosen)}. Choose it again after you change its files.`
		: 'Only the files that the project names are sent. If it names none, you can paste it below.';
	return html`<div class="field">
		<input id="folder" type="file" webkitdirectory hidden onChange=${changed} />
		<div><button type="button" onClick=${() => document.getElementById('folder')?.click()}>Choose the project's folder…</button></div>
		<small>${note}</small></div>`;
}

/** Without a project, it makes a new one. @param {{ project?: import('./model.js').Project, env?: string }} props */
export function Upload({ project, env = '' }) {
	const [edits, setEdits, change] = useUnsent(`upload ${project?.id}`);
	const typed = { name: '', file: '', env, ...(project && addressOf(project)), ...edits };
	const bind = (name = '') => ({
		at: `field-${name}`,
		errors: [],
		value: typed[name],
		onInput: (value = '') => change({ [name]: value }),
	});
	const [error, setError] = useState(null);
	const group = typed.group ?? ownGroup();
	/** @param {File[]} files */
	async function choose(files) {
		const found = await openFolder(files);
		change({
			...found,
			env: env ? typed.env : (found.env ?? typed.env), // a laptop's .env is not production's
			name: typed.name || found.name,
			chosen: Date.now(),
		});
	}
	const request = {
		name: typed.name.trim(),
		group: group.trim(),
		domains: wordsOf(typed.domains),
		removeOrphans: true,
		source: {
			profiles: wordsOf(typed.profiles),
			files: { 'compose.yaml': typed.file, '.env': typed.env },
		},
	};
	async function plan() {
		const planned = await planWith(request, typed.folder);
		if (!project && planned.id) await refuseTaken(planned.id);
		return planned;
	}
	function done(id = '') {
		setEdits({});
		go('projects', id.slice(1));
	}
	return html`
		<${ReleaseForm} plan=${plan} done=${done}>
			<${FolderField} chosen=${typed.chosen} choose=${(/** @type {File[]} */ files) => choose(files).then(setError, setError)} />
			${error && html`<${Problem} error=${error} />`}
			${!project && html`<${Field} label="Project name" required autofocus ...${bind('name')} />`}
			<${FileField} label="compose.yaml" height="12rem" required placeholder=${EXAMPLE} ...${bind('file')}
				hint="To build images, deploy from a repository or with dcos compose up." />
			<${FileField} label=".env" height="4rem" ...${bind('env')} hint=${env ? "That of the current release. The folder's own is not taken." : 'Optional. The cluster stores it encrypted.'} />
			<${Field} label="Domains" ...${bind('domains')} hint="Optional, such as web=shop.example.com" />
			<details><summary>More options</summary><div class="pair">
				<${Field} label="Profiles" ...${bind('profiles')} />
				${!project && html`<${Field} label="Parent group" ...${bind('group')} value=${group} hint="Such as /team" />`}
			</div></details>
		<//>`;
}
