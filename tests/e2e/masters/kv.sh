#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The key-value service on three real masters: by HTTP at the leader and at a follower, by `dcos-node kv`, and through failovers.
# shellcheck disable=SC2034
. tests/lib/e2e.sh
quorum_loopback=1
. tests/lib/quorum.sh
quorum_flags=(--compare-masters-every 1secs)

ip_of() { echo "$quorum_prefix.${1#m}"; }
at() { echo "http://$(ip_of "$1"):5050/kv/v1$2"; }                         # MASTER PATH
http() { curl -sS -m 15 -o "$WORK/body" -D "$WORK/head" -w '%{http_code}' "$@"; }
header() { tr -d '\r' <"$WORK/head" | sed -n "s/^$1: //Ip"; }
body_is() { [ "$(cat "$WORK/body")" = "$1" ] || { cat "$WORK/body"; return 1; }; }
kv() { dcos-node kv "$1" --state-dir "$WORK/m1" --masters "$(ip_of m1)" --masters "$(ip_of m2)" --masters "$(ip_of m3)" "${@:2}"; }
exits() { local want=$1 got=0; shift; "$@" || got=$?; [ $got = "$want" ] || { echo "exit $got, expected $want"; return 1; }; }
other() { for m in m1 m2 m3; do [ $m = "$1" ] || { echo $m; return; }; done; }

test_case 'three masters agree' 'quorum_start'
leader=$(quorum_leader) follower=$(other "$leader")

test_case 'a value is set and read at any master; the revision is its entity tag' '
	[ "$(http -X PUT --data-binary "one" "$(at $follower /keys/a/b)")" = 201 ]
	tag=$(header etag)
	[ "$(http "$(at $leader /keys/a/b)")" = 200 ]; body_is one; [ "$(header etag)" = "$tag" ]
	[ "$(http "$(at $follower /keys/a/b)")" = 200 ]; body_is one
	seen() { [ "$(http "$(at $follower "/keys/a/b?consistency=local")")" = 200 ] && body_is one; }
	eventually 5 seen
	[ "$(http -X PUT --data-binary "two" "$(at $leader /keys/a/b)")" = 200 ]
	[ "$(header etag)" != "$tag" ]
	[ "$(http "$(at $follower /keys/a/none)")" = 404 ]; json ".message | test(\"a/none. does not exist\")"
	[ "$(http "$(at $follower "/keys/a/b?consistency=perhaps")")" = 400 ]
	[ "$(http -X PUT --data-binary x "$(at $leader /keys/a//b)")" = 422 ]
'

test_case 'If-Match and If-None-Match are compared where the change is made' '
	[ "$(http -X PUT -H "If-None-Match: *" --data-binary new "$(at $follower /keys/c)")" = 201 ]
	tag=$(header etag)
	[ "$(http -X PUT -H "If-None-Match: *" --data-binary newer "$(at $follower /keys/c)")" = 412 ]
	json ".message | test(\"exists already, at revision\")"
	[ "$(http -X PUT -H "If-Match: $tag" --data-binary next "$(at $follower /keys/c)")" = 200 ]
	[ "$(http -X PUT -H "If-Match: $tag" --data-binary late "$(at $leader /keys/c)")" = 412 ]
	[ "$(http -X DELETE -H "If-Match: $tag" "$(at $leader /keys/c)")" = 412 ]
	[ "$(http "$(at $leader /keys/c)")" = 200 ]; body_is next
	[ "$(http -X DELETE -H "If-Match: $(header etag)" "$(at $follower /keys/c)")" = 200 ]
	[ "$(http -X DELETE "$(at $follower /keys/c)")" = 404 ]
	[ "$(http -X PUT -H "If-Match: \"x\"" --data-binary y "$(at $leader /keys/c)")" = 400 ]
'

test_case 'a change with an Idempotency-Key happens once, and is answered the same again, by another master too' '
	[ "$(http -X PUT -H "Idempotency-Key: 4711:1" --data-binary first "$(at $leader /keys/once)")" = 201 ]
	first=$(cat "$WORK/body")
	[ "$(http -X PUT --data-binary between "$(at $leader /keys/once)")" = 200 ]
	[ "$(http -X PUT -H "Idempotency-Key: 4711:1" --data-binary first "$(at $follower /keys/once)")" = 201 ]
	body_is "$first"
	[ "$(http "$(at $leader /keys/once)")" = 200 ]; body_is between
	[ "$(http -X PUT -H "Idempotency-Key: 4711:2" --data-binary second "$(at $leader /keys/once)")" = 200 ]
	[ "$(http -X PUT -H "Idempotency-Key: 4711:1" --data-binary first "$(at $leader /keys/once)")" = 409 ]
	[ "$(http -X PUT -H "Idempotency-Key: 4711" --data-binary x "$(at $leader /keys/once)")" = 400 ]
'

test_case 'several keys change at once or not at all' '
	call() { http -H "Content-Type: application/json" -d "$2" "$(at "$1" /call)"; }
	[ "$(call $follower "{\"change\": {\"ops\": [{\"key\": \"t/1\", \"text\": \"x\", \"if_revision\": 0}, {\"key\": \"t/2\", \"text\": \"y\"}]}}")" = 200 ]
	json ".changed.done and .changed.before == [0, 0]"
	[ "$(call $leader "{\"change\": {\"ops\": [{\"key\": \"t/1\", \"text\": \"z\"}, {\"kind\": \"CHECK\", \"key\": \"t/2\", \"if_revision\": 1}]}}")" = 200 ]
	json ".changed.done == false and .changed.refused_by == 1"
	[ "$(call $follower "{\"get\": \"t/1\"}")" = 200 ]
	json ".items[0].text == \"x\""
	[ "$(call $leader "{\"get\": \"t/1\", \"list\": {}}")" = 422 ]
	[ "$(call $leader "{\"change\": ")" = 400 ]
'

test_case 'lists go by prefix, directory and limit, and go on where they ended' '
	for k in 1 2 3 4 5; do [ "$(http -X PUT --data-binary $k "$(at $leader /keys/l/$k)")" = 201 ]; done
	[ "$(http -X PUT --data-binary deep "$(at $leader /keys/l/d/e)")" = 201 ]
	[ "$(http "$(at $follower "/keys/?prefix=l/&limit=4")")" = 200 ]
	json "[.items[].key] == [\"l/1\", \"l/2\", \"l/3\", \"l/4\"] and .next == \"l/4\""
	[ "$(http "$(at $follower "/keys/?prefix=l/&limit=4&after=l/4")")" = 200 ]
	json "[.items[].key] == [\"l/5\"] and .directories == [\"l/d/\"] and (has(\"next\") | not)"
	[ "$(http "$(at $leader "/keys/?prefix=l/&recurse=true&values=true")")" = 200 ]
	json "[.items[] | {(.key): .text}] | add == {\"l/1\": \"1\", \"l/2\": \"2\", \"l/3\": \"3\", \"l/4\": \"4\", \"l/5\": \"5\", \"l/d/e\": \"deep\"}"
	[ "$(http "$(at $leader "/keys/?limit=1000000")")" = 400 ]
'

sse() { sed -n 's/^data: //p' "$1" | jq -r '.revision as $r | .changes[]? | "\($r) \(.kind) \(.item.key) \(.item.text // "")"'; }
test_case 'a watch tells every change in order, and goes on from the last event at another master' '
	watch() { curl -sS -N -m 20 "${@:2}" >"$1" 2>/dev/null & watcher=$!; }
	watch "$WORK/w1" "$(at $follower "/watch?prefix=w/")"
	eventually 5 grep -q "^id: " "$WORK/w1"
	for v in 1 2 3; do http -X PUT --data-binary $v "$(at $leader /keys/w/k)" >/dev/null; done
	http -X PUT --data-binary elsewhere "$(at $leader /keys/x)" >/dev/null
	http -X DELETE "$(at $leader /keys/w/k)" >/dev/null
	deleted() { sse "$1" | grep -q "DELETE w/k"; }
	eventually 5 deleted "$WORK/w1"
	kill $watcher
	[ "$(sse "$WORK/w1" | tail -1 | cut -d" " -f2-)" = "DELETE w/k " ]
	not grep -q elsewhere "$WORK/w1"
	first=$(sse "$WORK/w1" | head -1 | cut -d" " -f1)
	http -X PUT --data-binary 4 "$(at $follower /keys/w/k)" >/dev/null
	watch "$WORK/w2" -H "Last-Event-ID: $(sed -n "s/^id: //p" "$WORK/w1" | tail -1)" "$(at $leader "/watch?prefix=w/")"
	told() { sse "$WORK/w2" | grep -q "PUT w/k 4"; }
	eventually 5 told
	kill $watcher
	[ "$(sse "$WORK/w2" | wc -l)" = 1 ]
	watch "$WORK/w3" "$(at $leader "/watch?prefix=w/&since=$((first - 1))")"
	eventually 5 grep -q "PUT.*w/k" "$WORK/w3"
	kill $watcher
'

test_case 'dcos-node kv does the same, with exit codes for scripts' '
	dcos-node kv --help | grep -q "list"
	dcos-node kv put --help | grep -q -- --if-absent
	rev=$(kv put s/one "a value")
	[ "$(kv get s/one)" = "a value" ]
	[ "$(kv get s/one --json | jq -r "\"\(.revision) \(.text)\"")" = "$rev a value" ]
	head -c 5000 /dev/urandom >"$WORK/blob"
	kv put s/blob <"$WORK/blob"
	kv get s/blob --local >"$WORK/blob.back" || kv get s/blob >"$WORK/blob.back"
	cmp "$WORK/blob" "$WORK/blob.back"
	exits 3 kv get s/none
	exits 3 kv put s/one x --if-absent
	exits 3 kv put s/one x --if-revision 1 2>"$WORK/err"
	grep -q "is at revision $rev, not 1" "$WORK/err"
	exits 2 kv put s/one x --if-absent --if-revision 1
	exits 1 kv put s//one x
	kv put s/d/deep x
	[ "$(kv list s/)" = "s/blob
s/d/
s/one" ]
	[ "$(kv list s/ --recurse --values)" = "s/blob	(5000 bytes)
s/d/deep	x
s/one	a value" ]
	[ "$(kv list s/ --recurse --limit 1 --after s/blob)" = s/d/deep ]
	echo "{\"change\": {\"ops\": [{\"kind\": \"DELETE\", \"key\": \"s/one\"}, {\"key\": \"s/two\", \"text\": \"2\"}]}}" | kv call | jq -e .changed.done
	exits 3 kv delete s/one
	kv delete s/two
	kv watch s/ --since "$rev" --count 2 >"$WORK/watched" || { cat "$WORK/watched"; exit 1; }
	[ "$(cut -d" " -f2,3 "$WORK/watched" | tail -1)" = "PUT s/d/deep" ] || { cat "$WORK/watched"; exit 1; }
	rev=$(kv put odd/one "$(printf "a\033[2Jb")")
	kv list odd/ --values | grep -F "a\\u001b[2Jb"
	kv watch odd/ --since "$((rev - 1))" --count 1 | grep -F "a\\u001b[2Jb"
	[ "$(kv get odd/one)" = "$(printf "a\033[2Jb")" ]
	kv delete odd/one
	exits 2 dcos-node kv get
	exits 2 dcos-node kv nothing
	exits 1 dcos-node kv get x --state-dir "$WORK/nowhere" 2>"$WORK/err"
	grep -q "has this node joined a cluster" "$WORK/err"
'

test_case 'a key with a time to live goes when that is over, unless it is renewed' '
	begun=$(date +%s%3N)
	[ "$(http -X PUT --data-binary mine "$(at $leader "/keys/ttl/a?ttl=1secs")")" = 201 ]
	gone() { [ "$(http "$(at $follower /keys/ttl/a)")" = 404 ]; }
	eventually 10 gone
	[ $(($(date +%s%3N) - begun)) -ge 900 ]
	kv put ttl/b x --ttl 5secs
	rev=$(kv get ttl/b --json | jq .revision)
	for i in 1 2 3 4 5 6; do
		sleep 1                      # longer together than it would live
		echo "{\"change\": {\"ops\": [{\"kind\": \"RENEW\", \"key\": \"ttl/b\", \"if_revision\": $rev}]}}" | kv call | jq -e .changed.done
	done
	[ "$(kv get ttl/b)" = x ]
	[ "$(http -X PUT --data-binary x "$(at $leader "/keys/ttl/c?ttl=1ms")")" = 422 ]
'

test_case 'the leader killed: changes under way, watches and times to live go on at the next one' '
	leader=$(quorum_leader)
	born=$(kv put ttl/d x --ttl 2secs)
	since=$(kv put f/begin x)
	: >"$WORK/watched"
	kv watch f/ --since "$since" --count 20 >"$WORK/watched" 2>"$WORK/watched.err" &
	watcher=$!
	(for i in $(seq 20); do kv put "f/$i" "$i" --if-absent || echo "failed $i"; done) >"$WORK/puts" &
	writer=$!
	eventually 10 grep -q "PUT f/3 3" "$WORK/watched"
	master_signal $leader KILL
	wait $writer
	not grep failed "$WORK/puts"
	wait $watcher
	[ "$(cut -d" " -f2- "$WORK/watched")" = "$(for i in $(seq 20); do echo "PUT f/$i $i"; done)" ]
	[ "$(cut -d" " -f1 "$WORK/watched")" = "$(cat "$WORK/puts")" ]
	ended() { exits 3 kv get ttl/d; }
	eventually 15 ended
	kv watch ttl/d --since "$born" --count 1 | grep "DELETE ttl/d"
	master_start $leader
	eventually 20 quorum_whole
'

test_case 'a master whose rows are not those of the others forgets its state and fetches it anew' '
	[ "$(http -X PUT --data-binary right "$(at "$(quorum_leader)" /keys/sum)")" = 201 ]
	not grep -h "state differs" "$WORK"/m?.log
	odd=$(other "$(quorum_leader)")
	eventually 10 quorum_whole
	master_signal $odd TERM
	eventually 10 not master_signal $odd 0
	build/musl/e2e/flip_row "$WORK/$odd/master/kv" sum
	master_start $odd
	wrong() { [ "$(http "$(at $odd "/keys/sum?consistency=local")")" = 200 ] && ! grep -q "^right" "$WORK/body"; }
	was_wrong() { wrong || grep -q "this master.s state differs" "$WORK/$odd.log"; }
	eventually 10 was_wrong
	noticed() { kv put tick "$(date +%s%N)" >/dev/null && grep -q "this master.s state differs.* kv (" "$WORK/$odd.log"; }
	eventually 20 noticed
	grep -h "a master.s state differs" "$WORK"/m?.log | grep "name=$odd"
	eventually 30 quorum_whole
	healed() { [ "$(http "$(at $odd "/keys/sum?consistency=local")")" = 200 ] && body_is right; }
	eventually 10 healed
	ls -d "$WORK/$odd"/master/damaged-*
'

test_case 'all end in order' 'quorum_end'
