// SPDX-License-Identifier: Apache-2.0
// No handler for SIGTERM: the process ends at once. A POST takes ?seconds=N, and /crash ends the process.
const server = require('http').createServer((req, res) => {
	const url = new URL(req.url, 'http://here');
	if (url.pathname.endsWith('/crash')) process.exit(1);
	req
		.resume()
		.on('end', () =>
			setTimeout(() => res.end(`${process.env.VERSION}\n`), url.searchParams.get('seconds') * 1000),
		);
});
setTimeout(() => server.listen(8000), (process.env.START_SECONDS ?? 0) * 1000);
