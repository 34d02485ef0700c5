# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash
# The world around the servers: a name server, an ACME authority, a mirror of Docker Hub, and the observers with their verdicts.
SITE=shop.example.com

daemon() { # NAME COMMAND...
	"${@:2}" >"$WORK/$1.log" 2>"$WORK/$1.err" </dev/null &
	echo $! >"$WORK/$1.pid"
}

site_points_to() { # SERVER...
	local host
	for host; do echo "$(public_ip "$host") $SITE"; done >"$WORK/hosts.new"
	mv "$WORK/hosts.new" "$WORK/hosts"
	kill -HUP "$(<"$WORK/names.pid")"
}

start_authority() {
	openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=pebble -addext "subjectAltName=IP:$INTERNET" \
		-keyout "$WORK/pebble.key" -out "$WORK/pebble.pem"
	jq -n '{pebble: {listenAddress: "\(env.INTERNET):14000", managementListenAddress: "\(env.INTERNET):15000", httpPort: 80, tlsPort: 443,
		certificate: "\(env.WORK)/pebble.pem", privateKey: "\(env.WORK)/pebble.key"}}' >"$WORK/pebble.json"
	PEBBLE_VA_NOSLEEP=1 daemon pebble pebble -config "$WORK/pebble.json" -dnsserver "$INTERNET:53"
	eventually 20 curl -sSf --cacert "$WORK/pebble.pem" -o "$WORK/authority.pem" "https://$INTERNET:15000/roots/0"
}

start_empty_mirror() {
	jq -n '{version: 0.1, storage: {filesystem: {rootdirectory: "\(env.WORK)/mirror"}}, http: {addr: "\(env.INTERNET):5000"}}' >"$WORK/mirror.yaml"
	daemon mirror docker-registry serve "$WORK/mirror.yaml"
	eventually 10 curl -sSf "http://$INTERNET:5000/v2/"
}

start_mirror() {
	local image postgres
	start_empty_mirror
	postgres=$(jq -r .assets.container.docker.image roles/master/cosmos/catalogue/postgresql/*/resource.json | sort -u)
	for image in python:3.13-slim $postgres; do
		skopeo copy --quiet --dest-tls-verify=false "oci:build/deps/servers/${image%:*}:1" "docker://$INTERNET:5000/library/$image"
	done
}

start_internet() {
	servers_start
	: >"$WORK/hosts"
	daemon names dnsmasq --keep-in-foreground --conf-file=/dev/null --user=root --no-resolv --no-hosts --local=/#/ --addn-hosts="$WORK/hosts"
	start_authority
}

start_observers() { # [OBSERVERS]
	echo 0 | tee "$WORK/judged" >"$WORK/excused"
	PYTHONPATH=tests/lib daemon observers python3 -B "${1:-tests/production/observers.py}"
}

outside_start() { # [OBSERVERS]
	start_internet
	start_mirror
	start_observers "$@"
}

outside_end() {
	cat "$WORK"/*.pid | xargs kill
	servers_end
	rm -rf "$WORK/mirror"
}

shop() { curl -sSf -m 20 --connect-timeout 5 --cacert "$WORK/authority.pem" "https://$SITE$1"; }
certificates_ordered() { grep -c 'Added order' "$WORK/pebble.log"; }
remark() { echo "#   $*" >>"$WORK/figures"; }

# ---- Verdicts. Each covers the attempts that have ended since the step before. ----

# While steps overlap, only orders, the stranger and the healing are judged.
is_mixed() { [ -n "${SEED:-}" ]; }
if_alone() { is_mixed || "$@"; }

seen() { # WHO FILTER: jq over the attempts of the observers that match
	command jq -nRr --arg who "$1" --argjson judged "$(<"$WORK/judged")" --argjson excused "$(<"$WORK/excused")" \
		"[inputs | fromjson? | select((.who | test(\$who)) and .end > \$judged and .start > \$excused)] | $2" "$WORK/observers.log"
}

succeeds_after() { [ "$(seen "$1" "any(.start > $2 and .error == null)")" = true ]; }

shop_works() {
	local now=$EPOCHREALTIME
	eventually 30 succeeds_after visitor "$now"
	eventually 30 succeeds_after buyer "$now"
}

none_failed() { # WHO [CONDITION]
	seen "$1" "map(select(.error and (${2:-true}))) | select(length > 0) | \"\(length) failed:\", (.[:4] + .[4:][-4:] | .[] |
		\"\(.who) \(.start | todate[11:19]) to \(.end | todate[11:19]) \(.address // \"\") \(.error)\")" >"$WORK/failures"
	not grep . "$WORK/failures"
}

ended_orders() { grep -oP '"order": \K\d+(?=[,}])' "$WORK/observers.log" | sort -n; }
orders_have_ended() { ended_orders | awk -v last="$1" 'NR > 1 && $1 <= last && $1 != before + 1 { gap = 1 } { before = $1 } END { exit gap }'; }

no_request_failed() {
	shop_works
	# An order that still waits for a stopped database must not fail in the next step.
	eventually 10 orders_have_ended "$(ended_orders | tail -n 1)"
	if_alone none_failed 'visitor|download'
}

nothing_failed() {
	no_request_failed
	if_alone none_failed buyer
}

longest_pause() { seen "$1" 'map(select(.error == null).end) | [range(1; length) as $i | .[$i] - .[$i - 1]] | max // 0 | round'; }

# Prints a time. Only `make bench-production`, on a quiet machine, holds it against its limit.
time_is() { # WHAT SECONDS LIMIT
	remark "$1: $2 s (limit: $3 s)"
	[ -z "${JUDGE_TIMES:-}" ] || [ "$2" -le "$3" ]
}

# What has begun until now may still fail in the next step.
outage_is_over() {
	shop_works
	echo "$EPOCHREALTIME" >"$WORK/excused.next"
}

# A step that may lose orders lists them in $WORK/given-up.
no_order_is_lost() {
	touch "$WORK/given-up"
	command jq -R 'fromjson? | select(.order and .error == null).order' "$WORK/observers.log" | sort >"$WORK/acknowledged"
	eventually 30 shop /orders | sort >"$WORK/stored"
	[ -s "$WORK/acknowledged" ]
	uniq -d "$WORK/stored" | sed 's/^/doubled: /' | not grep .
	sort "$WORK/stored" "$WORK/given-up" | comm -23 "$WORK/acknowledged" - | sed 's/^/lost: /' | not grep .
}

alerts() { seen pager '.[].message | fromjson.alerts[] | "\(.status) \(.code) \(.object): \(.cause)"'; }
pager_is_silent() { is_mixed || alerts | not grep ^firing; }
pager_has() { alerts | grep -E "^firing $1"; }

alert_comes() { # CODE SINCE
	eventually 30 pager_has "$1"
	time_is "alert $1" "$(seen pager "map(select(.message | test(\"$1\")))[0].end - $2 | round")" 90
}

# With the safeguards, a lost server makes one calm message, which tells trouble from an outage.
loss_is_reported() { # trouble|outage SINCE
	if [ "${DCOS_SAFEGUARDS:-on}" != off ]; then alert_comes "server-$1" "$2"; else alert_comes node-lost "$2"; fi
}

all_alerts_have_ended() {
	command jq -nRc '[inputs | fromjson? | select(.who == "pager").message | fromjson.alerts[]] |
		group_by(.kind, .object, .topic)[][-1] | select(.status == "firing")' "$WORK/observers.log" | not grep .
}

step() { # NAME: run step_NAME, and judge what must always hold
	local start=$SECONDS run=step_$1
	! is_mixed || run="mixed_step ${1//+/ }"
	: >"$WORK/figures"
	test_case "$1" "set -o pipefail -E; trap e2e_where ERR; date; $run; no_order_is_lost; none_failed stranger"
	remark "$((SECONDS - start)) s, $(seen 'visitor|download' '"\(map(select(.error)) | length) of \(length)"') requests failed," \
		"orders paused for $(longest_pause buyer) s at most"
	cat "$WORK/figures"
	echo "$EPOCHREALTIME" >"$WORK/judged"
	[ ! -e "$WORK/excused.next" ] || mv "$WORK/excused.next" "$WORK/excused"
}
