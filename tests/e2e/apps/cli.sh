#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The dcos command against a cluster: what it prints, where, and how it exits.
. tests/lib/e2e.sh

fails() {                                    # TEXT COMMAND...: exit code 1, nothing on stdout, TEXT on stderr
	local text=$1 out status=0
	shift
	out=$("$@" 2>"$WORK/stderr" </dev/null) || status=$?
	printf '%s: stdout [%s] stderr [%s]\n' "$status" "$out" "$(cat "$WORK/stderr")"
	[ "$status" = 1 ] && [ -z "$out" ] && grep -Fq -- "$text" "$WORK/stderr"
}
header() { head -1 | tr -s ' ' | sed 's/ $//'; }
running() { [ "$(dcos marathon app show "$1" | jq .tasksRunning)" = "$2" ]; }
settled() { ! dcos marathon deployment list >/dev/null 2>&1; }
ids_of() { dcos marathon task list -q "$1"; }
app() {                                      # ID CMD INSTANCES
	printf '{"id": "%s", "cmd": "%s", "cpus": 0.05, "mem": 16, "instances": %s}' "$1" "$2" "$3"
}

test_case 'without a cluster it says how to get one' '
	fails "no cluster is attached" dcos task
	fails "no cluster is attached" dcos config show core.dcos_url
	dcos --version | grep -qx "dcoscli.version=.*"
'
test_case 'help lists commands; unknown ones fail' '
	dcos help | grep -q "^  marathon  *Manage apps"
	dcos | grep -q "^Usage: dcos"
	dcos marathon app add --help | grep -q "Usage: dcos marathon app add"
	[ "$(dcos help marathon app add)" = "$(dcos marathon app add -h)" ]
	dcos task log --help | grep -q -- --follow
	dcos security secrets update --help | grep -q "files at once, variables in new tasks"
	dcos marathon --help | grep -q "^  ping "
	dcos marathon app | grep -q "^  version list <app-id>"
	[ "$(dcos task --info)" = "List and inspect the tasks of the cluster" ]
	dcos marathon --version | grep -q "^dcos-marathon version "
	fails "Error: unknown command nosuch" dcos nosuch
	fails "Error: unknown command nosuch; \`dcos help marathon app\` lists them" dcos marathon app nosuch
	fails "Error: unknown command nosuch" dcos help marathon nosuch
	fails "These topics mention it:" dcos help restic
	dcos help password | grep "dcos compose password"
	fails "Error: unknown command nosuch; \`dcos help task\` lists them" dcos task nosuch sise ls
	fails "Usage: dcos marathon app list" dcos marathon app list superfluous
	fails "Unexpected argument '\''refused'\''; put quotes" dcos log search connection refused
	fails "unknown flag --folow, did you mean --follow" dcos task log --folow
	fails "expected bash, zsh or fish" dcos completion ksh
'

test_case 'a cluster for the rest' 'start_cluster'
e2e_cluster=1

test_case 'up attaches its cluster' '
	[ "$(dcos config show core.dcos_url)" = http://192.168.65.90 ]
	dcos cluster list --attached --json | jq -e ".[0].attached and .[0].status == \"AVAILABLE\""
	[ "$(dcos cluster list | header)" = " NAME ID STATUS VERSION URL" ]
	dcos --version | grep -q "^dcos.version=[0-9]"
'
test_case 'setup attaches a cluster by its URL' '
	dcos cluster setup "http://192.168.65.90/#/dashboard"
	dcos cluster list --attached --json | jq -e "length == 1 and .[0].url == \"http://192.168.65.90\""
	fails "is not a DC/OS cluster" dcos cluster setup http://192.168.65.90:8080
	fails "no match found" dcos cluster attach nosuch
	dcos cluster rename dcos "the workshop"
	dcos cluster list | grep -q "^\*  the workshop  "
	dcos cluster setup --name=dcos 192.168.65.90
	dcos cluster attach dcos
	mkdir -p "$HOME/.dcos/clusters/gone"
	printf "[core]\ndcos_url = \"http://192.168.65.91\"\n[cluster]\nname = \"gone\"\n" >"$HOME/.dcos/clusters/gone/dcos.toml"
	fails "another cluster is named '"'gone'"'" dcos cluster rename dcos gone
	dcos cluster list | grep -q "gone  *UNAVAILABLE  *UNKNOWN  *http://192.168.65.91"
	fails "name one cluster" dcos cluster remove
	dcos cluster remove --unavailable
	[ "$(dcos cluster list --json | jq length)" = 1 ]
'
test_case 'config set, show, unset' '
	[ "$(dcos config set core.timeout 7)" = "[core.timeout]: set to '"'7'"'" ]
	[ "$(dcos config set core.timeout 8)" = "[core.timeout]: changed from '"'7' to '8'"'" ]
	[ "$(dcos config show core.timeout)" = 8 ]
	dcos node >/dev/null
	DCOS_TIMEOUT=soon fails "the timeout must be 1 to 86400 seconds" dcos node
	[ "$(dcos config unset core.timeout)" = "Removed [core.timeout]" ]
	fails "Property '"'core.timeout'"'" dcos config show core.timeout
	dcos config validate
	[ "$(dcos config keys -q | paste -sd,)" = cluster.name,core.dcos_acs_token,core.mesos_principal,core.mesos_secret,core.dcos_url,core.ssl_verify,core.timeout,job.url,marathon.url ]
'
test_case 'a cluster without logins says so' '
	[ "$(dcos auth login)" = "This cluster does not require authenticated requests. Skipping login." ]
	[ "$(dcos config set core.dcos_acs_token secret)" = "[core.dcos_acs_token]: set" ]
	dcos auth logout
	fails "Property" dcos config show core.dcos_acs_token
	[ "$(dcos auth list-providers | header)" = "PROVIDER ID LOGIN METHOD" ]
'
test_case 'nodes' '
	[ "$(dcos node | header)" = "HOSTNAME IP ID TYPE REGION ZONE" ]
	[ "$(dcos node | grep -c agent)" = 3 ]
	dcos node | grep -q "192.168.65.60 .*agent (public)"
	dcos node | grep -q "192.168.65.90 .*master (leader)"
	dcos node list --json | jq -e "length == 3 and .[0].type == \"agent\" and .[0].status == \"ACTIVE\""
	[ "$(dcos node list | header)" = "HOSTNAME IP ID TYPE REGION ZONE STATUS" ]
	id=$(dcos node list -q | head -1)
	[ "$(dcos node list -q --mesos-id="$id")" = "$id" ]
	dcos node dns leader.mesos | grep -q "^leader.mesos.*  192.168.65.90$"
	dcos node metrics summary "$id" | grep -Eq "^[0-9.]+ \([0-9.]+%\)  [0-9.]+GiB \([0-9.]+%\)  (N/A|[0-9.]+GiB \([0-9.]+%\)( of /.*)?)$"
	dcos node metrics details 192.168.65.111 | tr -s " " | grep -q "^mem.total_bytes [0-9.]*GiB ---$"
	dcos node metrics summary leader
	(export DCOS_URL=192.168.65.90 && dcos node) | grep -q "192.168.65.90 .*master (leader)"
'
test_case 'exec takes the task of the app with that name, though other ids contain it' '
	for app in web webshop; do
		echo "{\"id\": \"/$app\", \"cmd\": \"exec sleep 10000\", \"cpus\": 0.01, \"mem\": 32, \"env\": {\"APP\": \"$app\"}}" | dcos marathon app add --wait
	done
	[ "$(dcos task exec web sh -c "echo \$APP")" = web ]
	fails "There are multiple tasks" dcos task exec we true
	dcos marathon app remove web
	dcos marathon app remove webshop
'
test_case 'an archive for a bug report: state and logs, but no passwords' '
	echo "{\"id\": \"/secretive\", \"cmd\": \"sleep 1000\", \"instances\": 0, \"env\": {\"PASSWORD\": \"hunter2\"}}" | dcos marathon app add
	archive=$WORK/$(cd "$WORK" && dcos node diagnostics create)
	mkdir -p "$WORK/unpacked"
	tar -xzf "$archive" -C "$WORK/unpacked" --strip-components=1
	[ ! -s "$WORK/unpacked/errors.txt" ]
	jq -e ".apps | map(select(.id == \"/secretive\"))[0].env.PASSWORD == \"(left out)\"" "$WORK/unpacked/marathon/apps.json"
	not grep -r hunter2 "$WORK/unpacked"
	grep "INFO  master: ready" "$WORK/unpacked/logs/leading-master/master.log"
	grep "INFO  agent: ready" "$WORK/unpacked/logs/192.168.65.111/agent.log"
	fails "no node '"'nosuch'"'" dcos node diagnostics create nosuch
	dcos marathon app remove secretive
'
test_case 'logs of components' '
	dcos node log --leader --lines=1000 | grep -q "INFO  master: ready"
	id=$(dcos node list --json | jq -r ".[0].id")
	dcos node log "$id" --lines=1000 | grep -q "INFO  agent: ready"
	[ "$(dcos node log --mesos-id="$id" --component=dcos-mesos-slave.service --lines=2 | wc -l)" = 2 ]
	dcos node log "$id" --component=dns --lines=1 -o json | jq -e ".fields.UNIT == \"dns\" and (.fields.MESSAGE | length) > 0"
	[ "$(dcos node list-components "$id" | sort | paste -sd,)" = agent,dns,lb,log,registry ]
	[ "$(dcos node log --leader --list-components --json | jq -r "sort | join(\",\")")" = dns,lb,log,master,registry ]
	fails "no component '"'nosuch'"' logs on this node" dcos node log "$id" --component=nosuch
	fails "must be provided" dcos node log
	fails "unknown node '"'nosuch'"'" dcos node log nosuch
	dcos node log --leader --follow --lines=0 >"$WORK/follow" & follower=$!
	seen() { app /seen "sleep 1000" 0 | dcos marathon app add --wait; dcos marathon app remove --force seen; grep "deployment started" "$WORK/follow"; }
	eventually 10 seen
	kill $follower
	eventually 10 settled
'
test_case 'services' '
	dcos service | grep -q "^marathon .*True"
	dcos service list --json | jq -e ".[0].name == \"marathon\""
	dcos service log marathon --lines=1000 | grep -q "INFO  master: ready"
	fails "No marathon apps found for service name [nosuch]" dcos service log nosuch
	fails "No framework found" dcos service shutdown --yes nosuch
	not dcos service shutdown nosuch </dev/null 2>"$WORK/stderr"
	grep -q "No answer on stdin" "$WORK/stderr"
'
test_case 'marathon about, ping, leader' '
	dcos marathon about | jq -e ".name == \"marathon\""
	[ "$(dcos marathon ping)" = "Marathon ping response[1x]: \"pong\"" ]
	dcos marathon leader show | grep -q :
	dcos marathon leader delete | grep -x "This master keeps leading: no other one can"
'

test_case 'apps of a file, of stdin, of no JSON' '
	app /file "echo hello; exec sleep 1000" 1 >"$WORK/file.json"
	dcos marathon app add "$WORK/file.json" | grep -Eqx "Created deployment [0-9a-f-]{36}"
	app stdin "echo out; echo err >&2; exec sleep 1000" 2 | dcos marathon app add | grep -q "Created deployment"
	fails "Application '"'/file'"' already exists" dcos marathon app add "$WORK/file.json"
	echo "{\"id\": " >"$WORK/bad.json"
	fails "bad.json" dcos marathon app add "$WORK/bad.json"
	fails "line 2 column 1" dcos marathon app add "$WORK/bad.json"
	printf "id: /x\nid: /y\n" >"$WORK/app.yaml"
	fails "app.yaml:2" dcos marathon app add "$WORK/app.yaml"
	dcos marathon app add "{\"id\": \"/word\", \"cmd\": \"sleep 1\", \"instances\": 0}" | grep "Created deployment"
	dcos marathon app remove --force word
	fails "No such file" dcos marathon app add "$WORK/absent.json"
	echo "{\"id\": \"/bad\", \"cmd\": \"true\", \"cpus\": -1}" >"$WORK/bad.json"
	fails "cpus: got -1" dcos marathon app add "$WORK/bad.json"
	eventually 10 running file 1
	eventually 10 running /stdin 2
'
test_case 'the list of apps' '
	eventually 5 settled
	[ "$(dcos marathon app list | header)" = "ID MEM CPUS TASKS HEALTH DEPLOYMENT WAITING CONTAINER CMD" ]
	dcos marathon app list | tr -s " " | grep -qx "/stdin 16 0.05 2/2 --- --- False mesos echo out; echo err >&2; exec sleep ..."
	[ "$(dcos marathon app list -q | paste -sd,)" = /file,/stdin ]
	dcos marathon app list --json | jq -e "length == 2"
'
test_case 'update: JSON values, strings, stdin; an absent app stays absent' '
	dcos marathon app update file instances=2 "labels={\"a\": \"b\"}" user=root | grep -q "Created deployment"
	eventually 10 running file 2
	eventually 10 settled
	dcos marathon app show file | jq -e ".labels.a == \"b\" and .user == \"root\" and .id == \"/file\""
	echo "{\"instances\": 1}" | dcos marathon app update /file | grep -q "Created deployment"
	eventually 10 running file 1
	fails "App '"'/absent'"' does not exist" dcos marathon app update absent instances=1
	fails "invalid property" dcos marathon app update file instances
	fails "App '"'/absent'"' does not exist" dcos marathon app show absent
'
test_case 'versions' '
	eventually 10 settled
	[ "$(dcos marathon app version list file | jq length)" -ge 3 ]
	[ "$(dcos marathon app version list --max-count 1 file | jq length)" = 1 ]
	[ "$(dcos marathon app show --app-version=-1 file | jq .instances)" = 2 ]
	fails "only has" dcos marathon app show --app-version=-99 file
	fails "Relative versions must be negative" dcos marathon app show --app-version=2 file
'
test_case 'update: one variable, one label; what goes is named' '
	eventually 20 settled
	dcos marathon app update --wait file labels.b.c=7 env.A=1 env.B=x "env.JSON={\"level\": \"debug\"}" 2>/dev/null
	[ "$(dcos marathon app show file | jq -r .env.JSON)" = "{\"level\": \"debug\"}" ]
	dcos marathon app update --wait file env.JSON=null 2>/dev/null
	dcos marathon app update --wait file env.A=null "labels={\"d\": \"e\"}" 2>"$WORK/err"
	grep -F "this removes labels.a, labels.b.c, because a new env or labels replaces the old one" "$WORK/err"
	dcos marathon app show file | jq -e ".labels == {d: \"e\"} and .env == {B: \"x\"}"
	fails "env.NAME=value" dcos marathon app update file env.A
	dcos marathon app update --wait file upgradeStrategy.maximumOverCapacity=0.9
	dcos marathon app update --wait file upgradeStrategy.minimumHealthCapacity=0.8
	dcos marathon app show file |
		jq -e ".upgradeStrategy | .maximumOverCapacity == 0.9 and .minimumHealthCapacity == 0.8"
	fails "cpus is not an object" dcos marathon app update file cpus.most=1
'
test_case 'stop, start, restart' '
	dcos marathon app stop file | grep -q "Created deployment"
	eventually 10 running file 0
	eventually 10 settled
	fails "Application '"'/file'"' already stopped: 0 instances." dcos marathon app stop file
	fails "because it has no running tasks" dcos marathon app restart file
	dcos marathon app start file | grep -q "Created deployment"
	eventually 10 running file 1
	eventually 10 settled
	fails "Application '"'/file'"' already started: 1 instances." dcos marathon app start file
	before=$(ids_of file)
	dcos marathon app restart file | grep -q "Created deployment"
	replaced() { [ "$(ids_of file | wc -l)" = 1 ] && [ "$(ids_of file)" != "$before" ]; }
	eventually 15 replaced
	eventually 10 settled
'
test_case 'deployments: none is exit code 1' '
	fails "There are no deployments" dcos marathon deployment list
	[ "$(dcos marathon deployment list --json)" = "[]" ]
'
test_case 'an app that waits says why' '
	app /huge true 1 | sed "s/0.05/1000/" | dcos marathon app add
	why() { dcos marathon app list 2>&1 >/dev/null | grep -q "/huge.* waits: .*1000 cpus needed, .* on [123] of 3 agents"; }
	eventually 10 why
	dcos marathon app list | grep "^/huge" | grep -q True
	dcos marathon app show huge 2>&1 >/dev/null | grep -q "1000 cpus needed"
	[ "$(dcos marathon deployment list | header)" = "APP POD ACTION PROGRESS ID" ]
	dcos marathon deployment list /huge | grep -q "^/huge .*scale"
	dcos marathon debug list | grep -q "^/huge .*True"
	[ "$(dcos marathon debug summary huge | header)" = "RESOURCE REQUESTED MATCHED PERCENTAGE" ]
	dcos marathon debug summary huge | tr -s " " | grep -q "^CPUS 1000 0 / [123] 0.00%$"
	[ "$(dcos marathon debug details huge | header)" = "HOSTNAME ROLE CONSTRAINTS CPUS MEM DISK PORTS SCARCE RECEIVED" ]
	dcos marathon debug details huge | tr -s " " | grep -q "^192.168.65.111 ok ok - ok ok ok ok 20"
	fails "'"'/nosuch'"' is not waiting" dcos marathon debug summary nosuch
	deployment=$(dcos marathon deployment list -q huge)
	dcos marathon deployment watch --max-count 1 "$deployment" | grep -q "Deployment update time"
	dcos marathon deployment watch --max-count 1 huge | grep "$deployment"
	dcos marathon deployment watch nosuch 2>"$WORK/stderr"
	grep "no active deployment" "$WORK/stderr"
	dcos marathon deployment stop "$deployment"
	dcos marathon app remove huge
	eventually 10 settled
'
test_case 'tasks' '
	[ "$(dcos task | header)" = "NAME HOST USER STATE ID" ]
	[ "$(dcos task | grep -c " R ")" = 3 ]
	[ "$(dcos task list | header)" = "NAME HOST USER STATE ID AGENT ID REGION ZONE" ]
	[ "$(dcos task list | grep -c " TASK_RUNNING ")" = 3 ]
	dcos task list --json file | jq -er ".[0].slave_id" >"$WORK/agent"
	dcos task list -q --agent-id="$(cat "$WORK/agent")" | grep -q "^file\."
	[ "$(dcos task list -q --agent-id=nosuch)" = "" ]
	dcos task metrics summary file | grep -Eq "^[0-9.]+ \([0-9.]+%\)  [0-9.]+GiB \([0-9.]+%\)  (N/A|[0-9.]+GiB \([0-9.]+%\))$"
	dcos task metrics details file | grep -q "^mem.limit_bytes"
	fails "2 tasks match '"'stdin'"'" dcos task metrics summary stdin
	[ "$(dcos task list -q stdin | wc -l)" = 2 ]
	dcos task --json "file*" | jq -e "length == 1"
	fails "Cannot find a task with ID containing \"nosuch\"" dcos task nosuch
	[ "$(dcos task --json nosuch)" = "[]" ]
	dcos task --completed | grep -q "^file "
	[ "$(dcos marathon task list | header)" = "APP HEALTHY STARTED HOST ID" ]
	dcos marathon task show "$(ids_of file)" | jq -e ".appId == \"/file\""
	fails "Task '"'nosuch'"' does not exist" dcos marathon task show nosuch
'
test_case 'files in sandboxes' '
	dcos task ls file | grep -q "stderr  stdout"
	dcos task ls --long file | grep -Eq "^-rw-r--r-- .* stdout$"
	dcos task ls stdin | grep -q "===> stdin.*<==="
	fails "Cannot access [nosuch]: No such file or directory" dcos task ls file nosuch
	fails "No matching tasks. Exiting." dcos task ls nosuch
	mkdir "$WORK/sandbox"
	dcos task download file --target-dir="$WORK/sandbox"
	[ "$(cat "$WORK/sandbox/stdout")" = hello ]
	[ "$(find "$WORK/sandbox" -type f | wc -l)" -ge 2 ]
	dcos task download file stdout --target-dir="$WORK/new/below"
	[ "$(cat "$WORK/new/below/stdout")" = hello ]
	fails "no file or directory matched '"'nosuch*'"'" dcos task download file "nosuch*"
'
test_case 'a download from a subdirectory arrives without the directories above it' '
	dcos task exec file sh -c "mkdir -p d/e && echo one >d/f && echo two >d/e/g.txt && touch d/e/h"
	gets() {                             # PATH FILES
		local to
		to=$(mktemp -d)
		dcos task download file "$1" --target-dir="$to"
		[ "$(find "$to" -type f -printf "%P\n" | sort | xargs)" = "$2" ]
	}
	for path in d/f /d/f ./d/f; do gets "$path" f; done
	gets "d/e/*.txt" g.txt
	gets d/e/ "e/g.txt e/h"
	gets d/. "e/g.txt e/h f"
	dcos task download file d/f --target-dir="$WORK/sandbox"
	[ "$(cat "$WORK/sandbox/f")" = one ]
	for path in d/nosuch nosuch/f d/f/f; do
		fails "no file or directory matched" dcos task download file "$path" --target-dir="$WORK/sandbox"
	done
'
test_case 'logs' '
	[ "$(dcos task log file)" = hello ]
	[ "$(dcos task log --lines=1 stdin stderr | grep -c "^===> task:stdin.*:stderr <===$")" = 2 ]
	fails "Error parsing string as int" dcos task log --lines=bogus file
	fails "No files exist. Exiting." dcos task log file nosuch
	fails "No matching tasks. Exiting." dcos task log nosuch
	grep -F "dcos task --all" "$WORK/stderr"
	[ "$(dcos task log --lines=1000000 file)" = hello ]
'
test_case 'logs followed side by side, with a header where the source changes; Ctrl-C ends it' '
	cmd="echo 0; until [ -e $WORK/followed ]; do sleep 0.1; done; for i in 1 2 3 4 5 6 7 8 9; do echo \$i; sleep 0.3; done; exec sleep 1000"
	app /many "$cmd" 2 | dcos marathon app add
	eventually 10 running many 2
	cat >"$WORK/follow.sh" <<-END
		trap - INT
		exec dcos task log --follow many
	END
	setsid bash "$WORK/follow.sh" >"$WORK/follow" 2>"$WORK/follow.err" &
	follower=$!
	both() { [ "$(grep -cx "$1" "$WORK/follow")" = 2 ]; }
	eventually 15 both 0
	touch "$WORK/followed"
	eventually 15 both 9
	[ "$(grep -c "^===> task:many.*:stdout <===$" "$WORK/follow")" -ge 3 ]
	[ ! -s "$WORK/follow.err" ]
	dcos marathon app update --wait many instances=3 2>/dev/null
	third() { [ "$(grep -c "^9$" "$WORK/follow")" = 3 ]; }
	eventually 20 third
	dcos marathon task kill --scale "$(ids_of many | head -1)"
	eventually 15 grep "^task many.* ended: TASK_KILLED" "$WORK/follow.err"
	kill -INT $follower
	wait $follower
'
test_case 'following ends with the app of the tasks' '
	dcos task log --follow many >"$WORK/last" 2>"$WORK/follow.err" &
	follower=$!
	eventually 10 test -s "$WORK/last"
	dcos marathon app remove many
	wait $follower
	[ "$(grep -c "^task many.* ended" "$WORK/follow.err")" = 2 ]
'
test_case 'waiting for a deployment says for what' '
	app /slow "exec sleep 1000" 1 | jq ".cpus = 99" >"$WORK/slow.json"
	dcos marathon app add --wait "$WORK/slow.json" 2>"$WORK/wait.err" &
	waiter=$!
	eventually 10 grep "99 cpus needed" "$WORK/wait.err"
	dcos marathon app update --force slow cpus=0.05
	not wait $waiter
	grep "replaced by a forced change" "$WORK/wait.err"
	dcos marathon app remove --force slow
'
test_case 'kill' '
	old=$(ids_of file)
	dcos marathon app kill file | grep -qxF "Killed tasks: ['"'"'$old'"'"']"
	replaced() { [ "$(ids_of file | wc -l)" = 1 ] && [ "$(ids_of file)" != "$old" ] && running file 1; }
	eventually 15 replaced
	dcos marathon task stop "$(ids_of file)" | jq -e ".appId == \"/file\""
	eventually 15 running file 1
	dcos marathon task kill --scale "$(ids_of stdin | head -1)" | grep -q "Started deployment"
	eventually 15 running stdin 1
	fails "no such task is running" dcos marathon task kill nosuch.instance-1
'
test_case 'groups' '
	printf "{\"id\": \"/g\", \"apps\": [%s]}" "$(app x "exec sleep 1000" 1)" | dcos marathon group add | grep -q "Created deployment"
	eventually 10 running g/x 1
	eventually 10 settled
	dcos marathon group list | tr -s " " | grep -qx "/g 1"
	dcos marathon group show g | jq -e ".apps[0].id == \"/g/x\""
	dcos marathon group remove g
	eventually 10 sh -c "! dcos marathon app show g/x"
'
test_case 'remove is silent' '
	[ -z "$(dcos marathon app remove file)" ]
	eventually 10 settled
	dcos marathon app remove --force stdin
	fails "App '"'/file'"' does not exist" dcos marathon app remove file
'
test_case 'a master that does not answer is left for the next, which is asked first from then on' '
	list=$(dirname "$(ls "$HOME"/.dcos/clusters/*/attached)")/masters
	[ "$(cat "$list")" = http://192.168.65.90 ]
	printf "http://192.168.65.90:9\nhttp://192.168.65.90\n" >"$list"
	dcos marathon app list
	[ "$(cat "$list")" = http://192.168.65.90 ]
	printf "http://192.168.65.90:9\nhttp://192.168.65.90\n" >"$list"
	echo "{\"id\": \"/elsewhere\", \"cmd\": \"sleep 1000\", \"instances\": 0}" | dcos marathon app add --wait
	dcos marathon app remove elsewhere
	printf "http://192.168.65.90:9\n" >"$list"
	dcos marathon app list
	dcos cluster setup 192.168.65.90
	[ "$(cat "$list")" = http://192.168.65.90 ]
'

test_case 'a cluster that is not there' '
	DCOS_URL=http://192.168.65.91 fails "is the cluster at http://192.168.65.91 up?" timeout 20 dcos task
	DCOS_URL=http://192.168.65.90:81 fails "is the cluster at http://192.168.65.90:81 up?" dcos task
'
