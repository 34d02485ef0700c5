#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What it costs to hide values: GET /v2/apps with APPS (10000) apps, for a user who may only read and for one who may change them.
. tests/lib/bench.sh
. tests/lib/e2e.sh
export DCOS_PLAIN_HTTP=192.168.65.1 # curl uses HTTP here, also in strict mode

apps=${APPS:-10000} front=http://192.168.65.90
start_cluster --agents 0 --public-agents 0 >&2 || exit
e2e_cluster=1
jq -cn --argjson apps "$apps" '{id: "/many", apps: [range($apps) | {id: "a\(.)", cmd: "sleep 100000", instances: 0, portDefinitions: [],
	env: ([range(5) | {key: "KEY_\(.)", value: "made-up-value"}] | from_entries)}]}' |
	curl -fsS -X PUT --json @- $front/service/marathon/v2/groups/many >&2 || exit
dcos security enable strict >&2
for right in read full; do
	dcos security org users create --password "secret-$right" $right >&2
	dcos security org users grant $right /many $right >&2
	curl -fsS --json "{\"uid\": \"$right\", \"password\": \"secret-$right\"}" $front/acs/api/v1/auth/login | jq -er .token >"$WORK/token.$right"
done

list() { curl -fsS -o "$2" -w '%{time_total}\n' -H "Authorization: token=$(<"$WORK/token.$1")" $front/service/marathon/v2/apps; } # USER FILE
ms() { awk '{ print $1 * 1000 }' "$WORK/$1.times" | median; }

for right in read full; do list $right "$WORK/$right.json" >&2; done
jq -e --argjson apps "$apps" '.apps | length == $apps and all(.env.KEY_0 == "(hidden)")' "$WORK/read.json" >&2 || exit
for _ in $(seq "${ROUNDS:-41}"); do
	for right in read full; do list $right /dev/null >>"$WORK/$right.times"; done
done
figure "GET /v2/apps with $apps apps, values hidden" "$(ms read)" ms 'values shown' "$(ms full)" '<= 1.1 x'
