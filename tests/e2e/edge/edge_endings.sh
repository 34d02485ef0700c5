#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A peer that makes progress gets all its bytes, a stalled one is cut off, and a cut never looks like a clean end.
. tests/lib/e2e.sh
. tests/lib/edge.sh

python3 tests/data/edge-lb.py 62080 &
started=$!
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -keyout "$WORK/key" -out "$WORK/crt" -days 2 \
	-subj /CN=h2.example -addext subjectAltName=DNS:h2.example 2>/dev/null
cat "$WORK/crt" "$WORK/key" >"$WORK/pem"
eventually 20 applied 0 >/dev/null

edge() {                                     # GROUP FLAG...
	dcos-node lb --edge --lb-url $LB --workers 1 --dont-bind-http-https --keep-alive 4secs --server-timeout 4secs \
		--tunnel-timeout 4secs --group "$@" 2>"$WORK/$1.log" &
	started="$started $!"
}
rows() {                                     # GROUP FIRST-PORT
	local http
	http="$(label GROUP "$1")$(label MODE http)$(label BACKEND_HEAD "timeout server 1s")"
	echo "$(row "$1-h" "$1-h" 31040 "$2" "$http"), $(row "$1-s" "$1-s" 31040 $(($2 + 1)) "$http$(label SSL_CERT "$WORK/pem")"),"
	row "$1-t" "$1-t" 31040 $(($2 + 2)) "$(label GROUP "$1")$(label MODE tcp)"
}
listens() { [ "$(ss -Hltn "( sport >= 10040 and sport <= 10052 )" | wc -l)" = 6 ]; }

# The first process of an edge outlives its retirement, so the second one has to serve.
cp "$E2E_BIN" "$WORK/next"
ln -s "$WORK/next" "$WORK/active"
edge stays --stats-port 9097
edge retires --stats-port 9098 --executable "$WORK/active"

test_case 'every protocol, with slow and stalled clients, half closes, servers that end or reset, and an edge that retires' '
	eventually 20 feed "{\"rows\": [$(rows stays 10040), $(rows retires 10050)]}"
	eventually 20 listens
	eventually 20 grep "the new executable serves" "$WORK/retires.log"
	python3 tests/data/edge-endings.py "$WORK/crt" "ln -s $E2E_BIN $WORK/new && mv -T $WORK/new $WORK/active"
	[ "$(grep -c "the new executable serves" "$WORK/retires.log")" = 2 ]
'
# shellcheck disable=SC2086
kill $started
wait
