#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# make universe UNIVERSE=DIR: a clone of Universe (github.com/mesosphere/universe) is added as a repository; all its packages are
# rendered, and compared with mustache.js. MUSTACHE: the unpacked npm package.
. tests/lib/e2e.sh

test_case 'a cluster and a server of Universe' '
	dist/scripts/catalogue "$UNIVERSE"/repo/packages/? | gunzip >"$WORK/universe.json"
	start_cluster --agents 0 --public-agents 0
'
e2e_cluster=1
python3 -m http.server --bind 192.168.65.1 --directory "$WORK" 8099 >"$WORK/server.log" 2>&1 &
server=$!
e2e_before_end() { kill $server; wait $server; }

test_case 'Universe is added as a repository' '
	eventually 20 curl -sfo /dev/null http://192.168.65.1:8099/universe.json
	dcos package repo add --index=0 Universe http://192.168.65.1:8099/universe.json
	dcos package search kafka
'
E2E_TAIL=400
test_case 'every template becomes the app that mustache.js makes of it' '
	node tests/universe/compare.mjs "$MUSTACHE/mustache.js" "$WORK/universe.json" "$(dcos config show core.dcos_url)" >"$WORK/compared"
'
tail -n 400 "$WORK/compared"
