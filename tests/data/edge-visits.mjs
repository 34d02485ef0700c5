// SPDX-License-Identifier: Apache-2.0
// edge-visits.mjs PORT COUNT new|returning GROUP: one request on each of COUNT connections.
// The key exchange is named, because a machine's default may cost ten times as much as a browser's.
import assert from 'node:assert';
import { once } from 'node:events';
import tls from 'node:tls';

const [port, count, kind, group] = process.argv.slice(2);
const others = ['X25519', 'P-256', 'P-384'].filter((name) => name !== group);
const secureContext = tls.createSecureContext({ ecdhCurve: [group, ...others].join(':') });
const options = { servername: 'photos.test', rejectUnauthorized: false, secureContext };
let session;
for (let i = 0; i < Number(count); i++) {
	const client = tls.connect(Number(port), '127.0.0.1', { ...options, session }).setNoDelay();
	if (kind === 'returning') client.on('session', (next) => (session = next));
	await once(client, 'secureConnect');
	assert.equal(client.isSessionReused(), kind === 'returning' && i > 0);
	client.write('GET / HTTP/1.1\r\nHost: photos.test\r\n\r\n');
	assert.match(String(await once(client, 'data')), / 200 /);
	client.destroy();
}
