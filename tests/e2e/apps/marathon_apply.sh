#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Definitions kept in files: dcos apply, dcos marathon app diff, and what a change would do before it is made.
. tests/lib/e2e.sh

M=/service/marathon
idle() { expect 200 GET "$M/v2/deployments" && json '. == []'; }
running() { expect 200 GET "$M/v2/apps/$1" && json ".app.tasksRunning == $2"; }
task_ids() { expect 200 GET "$M/v2/apps/$1/tasks" && jq -r '.tasks[].id' <"$WORK/body" | sort; }
app() { echo "{\"id\": \"$1\", \"cmd\": \"sleep 1000\", \"cpus\": 0.01, \"mem\": 16, \"taskKillGracePeriodSeconds\": 1${2:-}}"; }
set=$WORK/shop
mkdir -p "$set/data"

test_case 'a cluster' 'start_cluster --agents 1 --public-agents 0'
e2e_cluster=1

test_case 'a directory becomes apps, in one deployment and in the order of dependencies' '
	app /shop/web ", \"dependencies\": [\"/shop/db\"], \"env\": {\"A\": \"1\"}" >"$set/web.json"
	app /shop/db >"$set/data/db.json"
	echo "{\"id\": \"/shop/pair\", \"containers\": [{\"name\": \"one\", \"exec\": {\"command\": {\"shell\": \"sleep 1000\"}}, \"resources\": {\"cpus\": 0.01, \"mem\": 16}}]}" >"$set/pair.json"
	echo "no definition" >"$set/README.md"
	expect 201 POST $M/v2/apps "$(app /other)"
	dcos apply -f "$set" --dry-run | tee "$WORK/out"
	diff "$WORK/out" <(printf "+ /shop/db\n+ /shop/web\n+ /shop/pair\n")
	expect 404 GET $M/v2/apps/shop/web
	dcos apply -f "$set" --wait
	running shop/web 1
	json ".app.managedBy == \"shop\""
	running shop/db 1
	expect 200 GET $M/v2/pods/shop/pair
	json ".managedBy == \"shop\""
	eventually 10 running other 1
	json ".app | has(\"managedBy\") | not"
	[ "$(dcos apply -f "$set")" = "Nothing to change" ]
'

test_case 'fields that nobody knows are named before anything is changed' '
	mkdir "$WORK/typos"
	app /typo ", \"instance\": 2" >"$WORK/typos/app.json"
	echo "{\"id\": \"/typos\", \"app\": [], \"groups\": []}" >"$WORK/typos/group.json"
	echo "{\"id\": \"/typo2\", \"containers\": [{\"name\": \"one\", \"resource\": {}, \"exec\": {\"command\": {\"shell\": \"sleep 1000\"}}}]}" >"$WORK/typos/pod.json"
	dcos apply -f "$WORK/typos" --dry-run 2>&1 >/dev/null | sort >"$WORK/out"
	sort <<-END | diff "$WORK/out" -
		Warning: /typo2: containers[0].resource is not a known field and was ignored; did you mean resources?
		Warning: /typo: instance is not a known field and was ignored; did you mean instances?
		Warning: /typos: app is not a known field and was ignored; did you mean apps?
	END
	expect 404 GET $M/v2/apps/typo
'

test_case 'only what a file changed is changed' '
	before=$(task_ids shop/db)
	app /shop/web ", \"dependencies\": [\"/shop/db\"], \"env\": {\"A\": \"2\", \"B\": \"3\"}, \"instances\": 2" >"$set/web.json"
	dcos marathon app diff "$set/web.json" | tee "$WORK/out"
	diff "$WORK/out" - <<-END
		~ /shop/web
		    ~ env.A: "1" -> "2"
		    + env.B: "3"
		    ~ instances: 1 -> 2
	END
	dcos apply -f "$set" --wait
	running shop/web 2
	json ".app.env == {A: \"2\", B: \"3\"}"
	[ "$(task_ids shop/db)" = "$before" ]
'

test_case 'without --prune a removed file changes nothing; with it, its app goes' '
	rm "$set/pair.json"
	[ "$(dcos apply -f "$set")" = "Nothing to change" ]
	not dcos apply -f "$set" --prune --yes 2>"$WORK/said"
	grep -q -- "add --name $(basename "$set")" "$WORK/said"
	[ "$(dcos apply -f "$set" --name "$(basename "$set")" --prune --dry-run)" = "- /shop/pair" ]
	mkdir "$WORK/empty"
	not dcos apply -f "$WORK/empty" --name "$(basename "$set")" --prune --yes 2>"$WORK/said"
	grep -q "nothing is removed" "$WORK/said"
	ln -s "$WORK/moved" "$set/team"
	not dcos apply -f "$set" --name "$(basename "$set")" --prune --yes 2>"$WORK/said"
	grep -q "follow the link .*/team" "$WORK/said"
	rm "$set/team"
	not dcos apply -f "$set" --name "$(basename "$set")" --prune </dev/null
	dcos apply -f "$set" --name "$(basename "$set")" --prune --yes --wait
	expect 404 GET $M/v2/pods/shop/pair
	running shop/web 2
	running other 1
'

test_case 'an app that only changes hands is not restarted' '
	before=$(task_ids other)
	app /other >"$set/other.json"
	[ "$(dcos apply -f "$set" --dry-run)" = "$(printf "~ /other\n    + managedBy: \"shop\"")" ]
	dcos apply -f "$set" --wait
	[ "$(task_ids other)" = "$before" ]
'

test_case 'each -f and each argument counts' '
	app /first >"$WORK/first.json"
	app /second >"$WORK/second.json"
	[ "$(dcos apply -f "$WORK/first.json" --file "$WORK/second.json" --dry-run | xargs)" = "+ /first + /second" ]
	for flag in "" -f; do
		[ "$(dcos apply $flag "$WORK/first.json" "$WORK/second.json" --dry-run | xargs)" = "+ /first + /second" ]
	done
	not dcos apply -f "$set" -f "$WORK/empty" --name shop --prune --yes
'

test_case 'mistakes are told with the file or the app, and nothing is changed' '
	echo "{\"cmd\": \"true\"}" >"$set/bad.json"
	not dcos apply -f "$set" 2>"$WORK/err"
	grep -q "bad.json. has a definition without .id." "$WORK/err"
	app /shop/api ", \"dependencies\": [\"/shop/web\"]" >"$set/bad.json"
	app /shop/db ", \"dependencies\": [\"/shop/api\"]" >"$set/data/db.json"
	not dcos apply -f "$set" 2>"$WORK/err"
	grep -q "apps depend on each other in a circle: /shop/.* -> /shop/.* -> /shop/" "$WORK/err"
	expect 404 GET $M/v2/apps/shop/api
'

test_case 'a request that is read in several turns is one change, or none' '
	many() { jq -cn "{apps: [range(900) | {id: \"/many/a\(.)\", cmd: \"true\", instances: 0, portDefinitions: []}]} | $1" >"$WORK/many.json"; }
	many ".apps[-1].cpus = -1"
	expect 422 PUT $M/v2/groups/many "@$WORK/many.json"
	expect 404 GET $M/v2/groups/many
	many .
	expect 200 PUT $M/v2/groups/many "@$WORK/many.json"
	many ".apps | map(.mem = 64)"
	expect 200 PUT "$M/v2/apps?force=true" "@$WORK/many.json"
	expect 200 GET $M/v2/groups/many/versions
	json "length == 2"
	expect 200 GET "$M/v2/apps?id=/many/" && json "[.apps[] | select(.mem == 64)] | length == 900"
'

test_case 'bodies of megabytes wait for their turn, and each gets its own answer' '
	url=${DCOS_URL:-$(dcos config show core.dcos_url)}$M/v2/groups
	padded() { head -c 3000000 /dev/zero | tr "\0" " "; echo "$1"; }
	app="{\"apps\": [{\"id\": \"a\", \"cmd\": \"x\", \"cmd\": \"true\", \"instances\": 0}]}" n=0 pids=
	for body in "$app" "{" 7 "$app"; do
		n=$((n + 1))
		padded "$body" | curl -sS -X PUT -H "Content-Type: application/json" --data-binary @- "$url/padded$n" >"$WORK/padded$n" &
		pids+=" $!"
	done
	wait $pids
	for n in 1 4; do jq -e ".deploymentId and (.warnings[0] | test(\"cmd is given twice\"))" "$WORK/padded$n"; done
	grep "Invalid JSON" "$WORK/padded2" && grep "an object or an array" "$WORK/padded3"
'

test_case 'of two large requests with the same If-Match, one is refused' '
	url=${DCOS_URL:-$(dcos config show core.dcos_url)}$M/v2/groups/many
	tag=$(curl -fsS -o /dev/null -w "%header{etag}" "$url")
	for mem in 40 50; do jq -c "{apps: map(.mem = $mem)}" "$WORK/many.json" >"$WORK/many$mem.json"; done
	put=(-sS -o /dev/null -w "%{http_code}\n" -X PUT -H "If-Match: $tag" "$url?force=true")
	curl -Z --parallel-immediate "${put[@]}" --data-binary "@$WORK/many40.json" --next "${put[@]}" --data-binary "@$WORK/many50.json" >"$WORK/codes"
	[ "$(sort "$WORK/codes" | xargs)" = "200 412" ]
	expect 200 DELETE "$M/v2/groups/many?force=true"
	eventually 30 idle
'

test_case 'an exported list of apps can be applied again' '
	expect 200 GET $M/v2/apps
	[ "$(dcos apply -f - <"$WORK/body")" = "Nothing to change" ]
'

test_case 'a change of a group alone is shown and applied' '
	team() { dcos apply -f "{\"id\": \"/team\", \"groups\": []$1}"; }
	[ "$(team "" | grep -v "^Created")" = "+ /team" ]
	eventually 30 idle
	team ", \"dependencies\": [\"/shop\"]" | grep -qF "~ dependencies: [] -> [\"/shop\"]"
	expect 200 GET $M/v2/groups/team
	json ".dependencies == [\"/shop\"]"
	[ "$(team ", \"dependencies\": [\"/shop\"]")" = "Nothing to change" ]
	eventually 30 idle
	expect 200 PUT "$M/v2/groups/team?partialUpdate=true&dryRun=true" "{\"apps\": []}"
	json ".groupChanges == []"
	team "" | grep -F "~ dependencies: [\"/shop\"] -> []"
	expect 200 GET $M/v2/groups/team && json ".dependencies == []"
'

test_case 'a group that two files name has the dependencies that one of them gives' '
	both="[{\"id\": \"/twice\", \"groups\": [], \"dependencies\": [\"/shop\"]}, {\"id\": \"/twice\", \"groups\": []}]"
	dcos apply -f - <<<"$both"
	expect 200 GET $M/v2/groups/twice
	json ".dependencies == [\"/shop\"]"
	[ "$(dcos apply -f - <<<"$both")" = "Nothing to change" ]
	dcos marathon group remove --force twice
'

test_case 'scaling a group gives no second instance to an app that may have only one' '
	volume="{\"containerPath\": \"d\", \"mode\": \"RW\", \"external\": {\"provider\": \"ceph\", \"name\": \"d\"}}"
	for only in "\"labels\": {\"MARATHON_SINGLE_INSTANCE_APP\": \"true\"}" "\"container\": {\"type\": \"MESOS\", \"volumes\": [$volume]}"; do
		expect 201 POST "$M/v2/apps?force=true" "{\"id\": \"/one/db\", \"cmd\": \"true\", \"cpus\": 1000, $only}"
		not dcos marathon group scale --force one 2 2>"$WORK/err"
		grep -q "/one/db is limited to one instance" "$WORK/err"
		dcos marathon group scale --force one 0
		dcos marathon app remove --force one/db
	done
'

test_case 'a complete replacement ignores its version, and a list names each app once' '
	expect 200 PUT "$M/v2/apps/other?partialUpdate=false" "$(app /other ", \"version\": \"2020-01-01T00:00:00.000Z\"")"
	expect 422 PUT $M/v2/apps "[{\"id\": \"/other\", \"mem\": 17}, {\"id\": \"/other\", \"instances\": 2}]"
'

test_case 'a final slash does not turn tasks or versions into the id of an app' '
	expect 200 GET $M/v2/apps/other/tasks/
	json ".tasks"
	expect 200 GET $M/v2/apps/other/versions/
	json ".versions"
	expect 200 DELETE "$M/v2/apps/other/tasks/?host=none"
'

test_case 'with marathon.url or job.url, commands leave the services of the cluster alone' '
	url=$(dcos config show core.dcos_url)
	dcos config set marathon.url "$url/service/marathon-user"
	not dcos marathon app remove --force other
	expect 200 GET $M/v2/apps/other
	dcos config set marathon.url "$url:8080/"
	dcos marathon app list -q | grep -qx /other
	dcos config unset marathon.url
	DCOS_JOB_URL=$url/service/metronome dcos job list
	not env DCOS_JOB_URL="$url/service/metronome-user" dcos job list
'

test_case 'a PUT of a group keeps what it lists at any depth, and stays inside the group' '
	deep() { jq -cn "def app(\$id): {id: \$id, cmd: \"true\", instances: 0}; $1"; }
	apps_are() { expect 200 GET "$M/v2/apps?id=/deep/" && json "[.apps[].id] == $1"; }
	expect 201 POST $M/v2/apps "$(deep "app(\"/deep/b/unlisted\")")"
	for _ in 1 2; do
		expect 200 PUT "$M/v2/groups/deep?force=true" "$(deep "{apps: [app(\"b/c\")], groups: [{id: \"x/y\", apps: [app(\"z\")]}]}")"
		apps_are "[\"/deep/b/c\", \"/deep/x/y/z\"]"
	done
	expect 422 PUT "$M/v2/groups/deep?force=true" "{\"groups\": [{\"id\": \"/shop\", \"apps\": []}]}"
	expect 422 PUT "$M/v2/groups/deep?force=true" "{\"scaleBy\": \"2\"}"
	expect 200 PUT "$M/v2/groups/deep?force=true" "{\"groups\": [{\"id\": \"b\"}]}"
	apps_are "[\"/deep/b/c\"]"
'

test_case 'a group that is sent back as it was read keeps its apps and pods' '
	pod="{\"id\": \"/deep/pod\", \"scaling\": {\"instances\": 0}, \"containers\": [{\"name\": \"c\", \"exec\": {\"command\": {\"shell\": \"true\"}}}]}"
	expect 201 POST $M/v2/pods "$pod"
	for query in "" "?embed=group.apps" "?embed=group.groups" "?embed=group.pods"; do
		expect 200 GET "$M/v2/groups/deep$query"
		cp "$WORK/body" "$WORK/group.json"
		expect 200 PUT "$M/v2/groups/deep?force=true" "@$WORK/group.json"
		expect 200 GET $M/v2/pods/deep/pod
		expect 200 GET $M/v2/apps/deep/b/c
	done
	expect 200 GET $M/v2/groups
	[ "$(dcos apply -f - <"$WORK/body")" = "Nothing to change" ]
'

test_case 'a group that is gone can be restored, also with an app below another app' '
	for id in /site/web /site/web/canary; do app $id ", \"instances\": 0" | dcos marathon app add --wait; done
	dcos marathon group show site >"$WORK/site.json"
	canary_leaves_no_group() {
		dcos marathon app remove --wait site/web/canary &&
			expect 200 GET $M/v2/groups/site && json "[.apps[].id] == [\"/site/web\"] and .groups == []"
	}
	dcos marathon group update --wait site <"$WORK/site.json"
	canary_leaves_no_group
	dcos marathon group remove --wait site
	dcos marathon group update --wait site "version=$(jq -r .version "$WORK/site.json")"
	canary_leaves_no_group
	dcos marathon group remove --wait site
	dcos apply -f "$WORK/site.json" --wait
	canary_leaves_no_group
	dcos marathon group remove --wait site
	not dcos marathon group update nosuch "version=$(jq -r .version "$WORK/site.json")"
'

test_case 'the lists that dcos prints can be applied' '
	for kind in app pod group; do
		[ "$(dcos marathon "$kind" list --json | dcos apply -f -)" = "Nothing to change" ]
	done
	[ "$(echo "[$(app /first), $(app /second)]" | dcos apply -f - --dry-run | xargs)" = "+ /first + /second" ]
	not dcos apply -f "{\"apps\": $(app /first)}" --name shop --prune --yes
'

test_case 'no request with dryRun changes anything' '
	state() { for what in apps pods; do expect 200 GET "$M/v2/$what" && jq -c "[(.apps? // .)[] | .id, .version]" "$WORK/body"; done; }
	would() { expect 200 "$2" "$M/v2/$3?dryRun=true" "${4-}" && json "[.changes[].change] | unique == [$1]"; }
	expect 200 GET $M/v2/pods/deep/pod
	pod=$(cat "$WORK/body")
	before=$(state)
	would \"create\" POST apps "$(app /dry)"
	would \"update\" PUT apps/other "{\"mem\": 33}"
	would \"update\" POST apps/other/restart
	would \"remove\" DELETE apps/other
	would \"create\" POST pods "$(jq ".id = \"/dry\"" <<<"$pod")"
	would \"update\" PUT pods/deep/pod "$(jq ".scaling.instances = 1" <<<"$pod")"
	would "" PUT pods/deep/pod "$pod"
	would \"remove\" DELETE pods/deep/pod
	would \"remove\" DELETE groups
	for path in apps/other/tasks apps/other/tasks/x.y pods/deep/pod::instances/x deployments/x queue/other/delay leader; do
		expect 400 DELETE "$M/v2/$path?dryRun=true"
		json ".message | contains(\"dryRun\")"
	done
	expect 400 POST "$M/v2/tasks/delete?dryRun=true" "{\"ids\": []}"
	expect 400 PATCH "$M/v2/groups/deep?dryRun=true" "{\"enforceRole\": true}"
	[ "$(state)" = "$before" ]
'

test_case 'an empty group ID does not mean all apps' '
	not dcos marathon group remove --force "" 2>"$WORK/err"
	grep -q "group ID is empty" "$WORK/err"
	not dcos marathon group scale --force "" 0
	expect 200 GET $M/v2/apps/other && json ".app.instances == 1"
'

test_case 'scaling a group leaves its pods alone and says so' '
	expect 200 GET $M/v2/pods/deep/pod
	expect 200 PUT "$M/v2/pods/deep/pod?force=true" "$(jq ".scaling.instances = 1 | .containers[0].resources.cpus = 1000" "$WORK/body")"
	dcos marathon group scale --force deep 0 2>"$WORK/err"
	grep -q "/deep/pod is a pod and was not scaled" "$WORK/err"
	expect 200 GET $M/v2/pods/deep/pod && json ".scaling.instances == 1"
'

test_case 'the apps of a group as a list, and groups that are named apps' '
	expect 200 GET $M/v2/groups/deep/apps
	json "[.apps[].id] == [\"/deep/b/c\"]"
	expect 200 GET "$M/v2/groups/deep/apps?dialect=1.9"
	json "map(.id) == [\"/deep/b/c\"]"
	expect 200 GET $M/v2/groups/apps
	json "any(.id == \"/other\")"
	for id in /apps /deep/apps; do
		not dcos marathon group show "$id"
		dcos marathon group add --id "$id"
		dcos marathon group show "$id" | jq -e ".id == \"$id\""
	done
	expect 200 GET $M/v2/groups/apps && json ".id == \"/apps\""
'

# Interrupts the command once it has said why it waits. Background jobs of a script ignore SIGINT.
interrupted() {
	local status=0 pid
	: >"$WORK/said"
	env --default-signal=INT dcos "$@" --wait 2>"$WORK/said" &
	pid=$!
	eventually 30 grep -q cpus "$WORK/said"
	kill -INT "$pid"
	wait "$pid" || status=$?
	[ "$status" = 130 ]
}

test_case 'Ctrl-C during --wait is no success' '
	interrupted apply -f "{\"id\": \"/huge\", \"cmd\": \"true\", \"cpus\": 1000}"
	grep -oP "undo it with .\K[^\`]*" "$WORK/said" | sh -e
	eventually 10 not dcos marathon app show /huge
	dcos job add "{\"id\": \"large\", \"run\": {\"cmd\": \"true\", \"cpus\": 1000}}"
	interrupted job run large
	remedy=$(grep -oP "the run continues; stop it with .\K[^\`]*" "$WORK/said")
	sh -ec "$remedy"
'
