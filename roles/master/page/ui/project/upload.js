/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose up` for a folder or a pasted file. */
import { html, useState, when } from '../lib.js';
import { ownGroup } from '../access.js';
import { go } from '../router.js';
import { Problem } from '../parts.js';
import { Field, FileField, useFields } from '../form.js';
import { ReleaseForm } from './deploy.js';
import { openFolder, planWith } from './folder.js';
import { addressOf, wordsOf } from './model.js';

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
	const [typed, bind, change] = useFields({
		name: '',
		file: '',
		env,
		...(project && addressOf(project)),
	});
	const [error, setError] = useState(null);
	const group = typed.group ?? ownGroup();
	/** @param {File[]} files */
	async function choose(files) {
		const found = await openFolder(files);
		change({
			...found,
			env: found.env ?? typed.env,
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
	return html`
		<${ReleaseForm} plan=${() => planWith(request, typed.folder)} done=${(id = '') => go('projects', id.slice(1))}>
			<${FolderField} chosen=${typed.chosen} choose=${(/** @type {File[]} */ files) => choose(files).then(setError, setError)} />
			${error && html`<${Problem} error=${error} />`}
			${!project && html`<${Field} label="Project name" required autofocus ...${bind('name')} />`}
			<${FileField} label="compose.yaml" height="12rem" required placeholder=${EXAMPLE} ...${bind('file')}
				hint="To build images, deploy from a repository or with dcos compose up." />
			<${FileField} label=".env" height="4rem" ...${bind('env')} hint="Optional. The cluster stores it encrypted." />
			<${Field} label="Domains" ...${bind('domains')} hint="Optional, such as web=shop.example.com" />
			<details><summary>More options</summary><div class="pair">
				<${Field} label="Profiles" ...${bind('profiles')} />
				${!project && html`<${Field} label="Parent group" ...${bind('group')} value=${group} hint="Such as /team" />`}
			</div></details>
		<//>`;
}
