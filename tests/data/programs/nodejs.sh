#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
exec node - <<'END'
const fs = require('fs');
process.on('SIGTERM', () => process.exit());
require('http').createServer((request, answer) => {
	if (request.method === 'PUT') request.pipe(fs.createWriteStream('/data/kept')).on('close', () => answer.end());
	else if (request.url === '/heap') answer.end(String(require('v8').getHeapStatistics().heap_size_limit));
	else answer.end(fs.readFileSync('/data/kept'));
}).listen(process.env.PORT0);
END
