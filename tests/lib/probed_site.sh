# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2016
# Sites that fail on demand, behind an edge; after `. tests/lib/compose.sh`.

start_edge_cluster() {
	start_cluster --agents 1 --public-agents 1 "$@"
	push_box
	dcos package install --yes --wait marathon-lb
}

# NAME [MOUNT [PROBE]]. The site listens only on its own address, and its health check always passes.
# / sets a cookie and redirects to a page, which answers with the file /tmp/status or else with $STATUS; 0 hangs.
site() {
	project "$1" <<END
services:
  web:
    image: $BOX
    command: sh -c '/site/cgi-bin/serve & sleep \${LIFE:-100000}; exit 1'
    restart: always
    stop_signal: SIGKILL
    expose: [80]
    healthcheck: {test: "true"}
    environment: ["STATUS=\${STATUS:-200}", "WORD=\${WORD:-welcome}"]
    volumes: ["./site:/site:ro", ${2:-}]
    x-dcos: {domain: $1.test, edge: {REDIRECT_TO_HTTPS: false, ACME: false}, ${3:+probe: $3}}
END
	script index.cgi 'printf "Status: 302 Found\r\nSet-Cookie: seen=1\r\nLocation: https://$HTTP_HOST/cgi-bin/page\r\n\r\n"'
	script page '[ "$HTTP_COOKIE" = seen=1 ] || exec /site/cgi-bin/index.cgi
		[ ! -e /tmp/status ] || STATUS=$(cat /tmp/status)
		[ "$STATUS" != 0 ] || sleep 60
		printf "Status: $STATUS Said\r\n\r\n$WORD\n"'
	script serve 'set -- $(busybox ip -o -4 address show scope global); exec httpd -f -h /site -p "${4%/*}:80"'
	script poll 'sleep 20'
	echo other >site/other
	up
	eventually 10 answers "$1" /other 200
}
script() { printf '#!/bin/sh\n%s\n' "$2" | install -D /dev/stdin "site/cgi-bin/$1"; }

status_of() { curl -s -m "${PATIENCE:-20}" -b seen=1 -o /dev/null -w '%{http_code}\n' -H "Host: $1.test" "http://192.168.65.60$2" || true; }
answers() { [ "$(status_of "$1" "$2")" = "$3" ]; } # SITE PATH STATUS
set_status() { dcos compose -p "$1" exec -T web sh -c "echo $2 >/tmp/status"; }
progress_is() { curl -fsS "http://192.168.65.90/dcos/v1/compose/projects/${PWD##*/}" | jq -r '.releases[-1].progress' | grep -- "$1"; }
