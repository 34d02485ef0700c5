/* SPDX-License-Identifier: Apache-2.0 */
/* Turns the user's own second factor on or off, as `dcos auth totp` does. */
import { html, useState } from '../lib.js';
import { call, get } from '../api.js';
import { Ask, Loaded, Snippet, Tell, toast, useLoad } from '../parts.js';
import { Field, useFields } from '../form.js';
import { generate } from '../lean-qr.js';

/** @typedef {{ uid: string, close: () => void }} Props */

const TITLE = 'Second factor';
const SECRET_BYTES = 20;
const BASE32 = 'ABCDEFGHIJKLMNOPQRSTUVWXYZ234567';

const pathOf = (uid = '') => `/acs/api/v1/users/${encodeURIComponent(uid)}`;

/** The cluster takes the secret in hex, and authenticators take it in base 32. */
function newSecret() {
	const random = [...crypto.getRandomValues(new Uint8Array(SECRET_BYTES))];
	/** @type {(base: number, width: number) => string} */
	const digits = (base, width) =>
		random.map((byte) => byte.toString(base).padStart(width, '0')).join('');
	return {
		secret: digits(16, 2),
		key: digits(2, 8).replace(/.{5}/g, (bits) => BASE32[parseInt(bits, 2)]),
	};
}

/** Black on white in both themes, as scanners expect. @param {{ text: string }} props */
function QrCode({ text }) {
	/** @param {HTMLCanvasElement | null} canvas */
	function draw(canvas) {
		if (canvas) generate(text).toCanvas(canvas);
	}
	return html`<canvas class="qr" ref=${draw} role="img" aria-label="The key as a QR code" />`;
}

/** @param {Props} props */
function Enable({ uid, close }) {
	const [{ secret, key }] = useState(newSecret);
	const [typed, bind] = useFields({ password: '', code: '' });
	const [answer, setAnswer] = useState();
	if (answer)
		return html`<${Tell} title="Logins now need a code" close=${close}>
			<p>Keep these recovery codes safe. Each replaces the authenticator once, and they are not shown again.</p>
			<${Snippet} text=${answer.recovery_codes.join('\n')} what="the recovery codes" /><//>`;
	const link = `otpauth://totp/dcos:${encodeURIComponent(uid)}?secret=${key}&issuer=dcos`;
	const run = () => call('PUT', `${pathOf(uid)}/totp`, { secret, ...typed }).then(setAnswer);
	return html`<${Ask} title=${TITLE} yes="Turn on" close=${close} run=${run} fields stays>
		<p>Scan this code with your authenticator, enter the key there, or <a href=${link}>open the authenticator on this device</a>.</p>
		<${QrCode} text=${link} />
		<${Snippet} text=${key} what="the key" />
		<${Field} label="Your password" type="password" autocomplete="current-password" required autofocus ...${bind('password')} />
		<${Field} label="Code" autocomplete="one-time-code" inputmode="numeric" required hint="The six digits that the authenticator shows." ...${bind('code')} /><//>`;
}

/** @param {Props} props */
function Disable({ uid, close }) {
	const [typed, bind] = useFields({ code: '' });
	async function run() {
		await call('POST', `${pathOf(uid)}/totp/disable`, typed);
		toast('You now log in with the password alone');
	}
	return html`<${Ask} title=${TITLE} text="Your logins need a code." yes="Turn off" close=${close} run=${run} fields>
		<${Field} label="Code" autocomplete="one-time-code" required autofocus hint="From your authenticator, or a recovery code." ...${bind('code')} /><//>`;
}

/** @param {Props} props */
export function Factor(props) {
	const user = useLoad(() => get(pathOf(props.uid)));
	/** @param {unknown} content */
	const tell = (content) => html`<${Tell} title=${TITLE} close=${props.close}>${content}<//>`;
	if (!user.value) return user.error && tell(html`<${Loaded} from=${user} />`);
	const { totp, is_remote } = user.value;
	if (is_remote)
		return tell(html`<p>You log in through a provider. Set up a second factor there.</p>`);
	if (totp?.enabled && totp.required)
		return tell(html`<p>Your logins need a code, as an administrator requires.</p>`);
	return html`<${totp?.enabled ? Disable : Enable} ...${props} />`;
}
