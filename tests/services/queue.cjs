// SPDX-License-Identifier: Apache-2.0
// A client of the stream "orders" at $QUEUE_URL: `send FIRST LAST` waits for each confirmation, `read` prints all.
const { connect } = require('nats');

async function main(verb, first, last) {
	const url = new URL(process.env.QUEUE_URL);
	const pass = decodeURIComponent(url.password);
	const nats = await connect({ servers: url.host, user: url.username, pass, timeout: 5000 });
	const { streams } = await nats.jetstreamManager();
	if (verb === 'create')
		await streams.add({
			name: 'orders',
			num_replicas: Number(first ?? 3),
			duplicate_window: 3600e9,
		});
	if (verb === 'send')
		for (let n = Number(first); n <= Number(last); n++)
			await nats.jetstream().publish('orders', `${n}`, { msgID: `${n}` });
	const { state, cluster } = await streams.info('orders');
	if (verb === 'members') console.log(JSON.stringify(cluster));
	if (verb === 'forget') {
		const system = await connect({ servers: url.host, user: 'system', pass });
		const peer_id = cluster.replicas.find((member) => member.offline).peer;
		console.log(
			(await system.request('$JS.API.SERVER.REMOVE', JSON.stringify({ peer_id }))).string(),
		);
		await system.close();
	}
	if (verb === 'read')
		for (let seq = 1; seq <= state.last_seq; seq++)
			console.log((await streams.getMessage('orders', { seq })).string());
	await nats.close();
}

main(...process.argv.slice(1));
