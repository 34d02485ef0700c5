#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The page at / of Admin Router: its files, and its stream on the leader and through a follower. gui.sh shows it in Chromium.
. tests/lib/e2e.sh
unset DCOS_STEADY

test_case 'a cluster' 'start_cluster --masters 3 --agents 1 --public-agents 0'
e2e_cluster=1

url() { dcos config show core.dcos_url; }
follower() { dcos-node status --json --state-dir "$WORK/state" | jq -r '.leader as $l | [.masters[].ip | select(. != $l)][0]'; }
listen() {                                   # MASTER FILE: on and on, as a page does: the stream ends when another master leads
	(
		trap "kill \$! 2>/dev/null; exit" TERM
		while :; do
			curl -sSN "http://$1/dcos/v1/live" >>"$WORK/$2" &
			wait $!
			sleep 0.2                    # between two tries
		done
	) &
}
told() { grep -qF -e "$2" "$WORK/$1" || { echo "'$2' was not told:"; tail -n 20 "$WORK/$1"; return 1; }; }

head_has() { grep -i "^$1" "$WORK/head" || { cat "$WORK/head"; return 1; }; }
get() { curl -sS -D "$WORK/head" -o "$WORK/got" -H "Accept-Encoding: ${2:-gzip}" "$(url)$1"; }
size() { get "$1"; stat -c %s "$WORK/got"; }

test_case 'the page may load its own files only, which browsers keep until they change' '
	get / identity
	head_has "content-security-policy: default-src .none.; script-src .self. .sha256-[^ ]*.; style-src .self. .sha256-[^ ]*.;"
	head_has "content-type: text/html"
	head_has "cache-control: no-cache"
	script=$(grep -o "/assets/[^\"]*/app.js" "$WORK/got")
	get "$script"
	head_has "content-encoding: gzip"
	head_has "cache-control: .*immutable"
	gunzip <"$WORK/got" | grep "The frame around all views"
	tag=$(sed -n "s/^etag: *\\([^ ]*\\)\r$/\\1/Ip" "$WORK/head")
	[ "$(curl -sS -o /dev/null -w "%{http_code}" -H "If-None-Match: $tag" "$(url)$script")" = 304 ]
	get /assets/other/app.js identity
	head_has "cache-control: no-cache"
	grep "The frame around all views" "$WORK/got"
	expect 404 GET /assets/x/none.js
	expect 302 GET /mesos/
'

# A module, and all that it imports before it runs.
add_module() {                               # NAME
	case " $modules " in *" $1 "*) return ;; esac
	modules="$modules $1"
	get "/assets/x/$1" identity
	for next in $(sed -n "s/^\(import.*\|}\) from '\(\.[^']*\)';.*/\2/p" "$WORK/got"); do
		add_module "$(realpath -m --relative-to=/ "/$(dirname "$1")/$next")"
	done
}
test_case 'what is loaded first is at most 100 KiB, everything 500 KB' '
	first=$(($(size /) + $(size /assets/x/style.css)))
	modules=""
	add_module app.js
	add_module views/home.js
	for file in $modules; do first=$((first + $(size "/assets/x/$file"))); done
	echo "first view: $first bytes in$modules"
	[ "$first" -lt 102400 ]
	[ "$(stat -c %s build/gen/page.bundle)" -lt 500000 ]
'

test_case 'the leader reads pasted env files as people save them' '
	printf "\xef\xbb\xbfA=1\r\n\r\n # note\r\nexport B = x#y \$A # note\nC=\"\\\\\$A\"\nCOMPOSE_FILE=x\nD=" >"$WORK/env"
	expect 200 POST /dcos/v1/compose/env "@$WORK/env"
	json ". == {variables: {A: \"1\", B: \"x#y 1\", C: \"\$A\", D: \"\"}, notes: []}"
	expect 200 POST "/dcos/v1/compose/env?literal=true" "KEY=a\$b"
	json ".variables.KEY == \"a\$b\""
	expect 200 POST "/dcos/v1/compose/env?previews=true" "URL=\${DCOS_PREVIEW_URL}/a"
	json ".variables.URL == \"\${DCOS_PREVIEW_URL}/a\""
	expect 200 POST /dcos/v1/compose/env "$(printf "A=1\n\nB=\"open")"
	json ".notes[0] | .level == \"error\" and .line == 3"
'
test_case 'commands in messages become links, and log lines get their release' 'node tests/gui/rules.mjs'

test_case 'the stream tells all rows, then what changes, on any master' '
	listen "$(follower)" stream
	eventually 10 told stream "event: end"
	told stream "\"kind\":\"nodes\""
	for name in m1 m2 m3; do eventually 10 told stream "\"name\":\"$name\""; done
	told stream "\"role\":\"agent\",\"state\":\"active\""
	echo "{\"id\": \"/web\", \"cmd\": \"echo so it begins; sleep 1000\", \"cpus\": 0.01, \"mem\": 32, \"instances\": 2}" >"$WORK/web.json"
	dcos marathon app add "$WORK/web.json"
	eventually 10 told stream "\"id\":\"/web\",\"instances\":2,\"tasksStaged\":0,\"tasksRunning\":2"
	echo "{\"id\": \"/stuck\", \"cmd\": \"true\", \"cpus\": 1000}" | dcos marathon app add        # a deployment that lasts: others may end unseen
	eventually 10 told stream "\"affectedApps\":[\"/stuck\"]"
	dcos marathon app remove --force stuck
	eventually 10 told stream "\"gone\":[\"/stuck\"]"        # or one batch could name both apps
	eventually 10 told stream "\"state\":\"TASK_RUNNING\""
	dcos marathon app remove --force web
	eventually 15 told stream "\"gone\":[\"/web\"]"
	eventually 10 told stream "\"state\":\"TASK_KILLED\""
	eventually 10 sh -c "dcos marathon deployment list --json | jq -e \"length == 0\""
	kill %1
'

test_case 'a node remembers what it and its containers used' '
	echo "{\"id\": \"/used\", \"cmd\": \"sleep 1000\", \"cpus\": 0.01, \"mem\": 32}" >"$WORK/used.json"
	dcos marathon app add --wait "$WORK/used.json"
	task=$(dcos task --json used | jq -r ".[0].id")
	node=$(dcos task --json used | jq -r ".[0].slave_id")
	used() { expect 200 GET "/system/v1/agent/$node/metrics/v0/history/$1" && json "$2"; }
	eventually 60 used "containers/$task" ".memory > 0 and (.samples[0] | length == 6 and .[2] > 0)"
	used node ".cpus >= 1 and .samples[0][2] > 0"
	used containers ".[] | select(.executor_id == \"$task\").cpus[1] > 0"
	expect 404 GET "/system/v1/agent/$node/metrics/v0/history/containers/none"
	dcos marathon app remove --force used
'
