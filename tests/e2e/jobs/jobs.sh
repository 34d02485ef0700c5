#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# shellcheck disable=SC2016
# Scheduled jobs by Metronome's API and by `dcos job`: definitions, schedules, runs, retries, dependencies, what survives the master.
. tests/lib/e2e.sh
unset DCOS_STEADY

J=/service/metronome/v1/jobs
tiny='"cpus":0.1,"mem":32,"disk":0'
add() { expect 201 POST $J "{\"id\":\"$1\",\"run\":{$tiny,$2}${3:+,$3}}"; }                    # ID RUN-MEMBERS [MEMBERS]
run() { expect 201 POST "$J/$1/runs" "${2-}" && jq -r 'if type == "array" then .[0] else . end | .id' <"$WORK/body"; }
history() { expect 200 GET "$J/$1?embed=history&embed=missedRuns" && json "$2"; }

start_cluster --agents 1 >"$WORK/up.log" || { cat "$WORK/up.log"; exit 1; }

test_case 'a job is answered with all its defaults, and its id is taken' '
	add prod.hello "\"cmd\":\"echo hi \$WHO; sleep 0.2\",\"env\":{\"WHO\":\"you\"}"
	json ".run.restart == {\"policy\":\"NEVER\"} and .schedules == [] and .run.maxLaunchDelay == 3600 and .dependencies == []"
	expect 409 POST $J "{\"id\":\"prod.hello\",\"run\":{$tiny,\"cmd\":\"true\"}}"
	json ".message == \"Job with this id already exists\""
	expect 200 GET $J
	json "length == 1 and .[0].schedules == []"
	expect 200 GET "$J?embed=activeRuns&embed=schedules"
	json ".[0] | .schedules == [] and (has(\"activeRuns\") | not)"
	expect 400 POST $J "{" && json "(.message | startswith(\"Invalid Json: \")) and .requestPath == \"/v1/jobs\""
'

test_case 'a run is active until its task ends, then part of the history' '
	id=$(run prod.hello | tail -1)
	eventually 10 expect 404 GET "$J/prod.hello/runs/$id"
	json ".message == \"Job Run not found\""
	history prod.hello ".history | .successCount == 1 and .failureCount == 0 and .successfulFinishedRuns[0].id == \"$id\""
	task=$(jq -r ".history.successfulFinishedRuns[0].tasks[0]" <"$WORK/body")
	dcos task log --completed "$task" | grep "hi you"
'

test_case 'definitions that Metronome refuses are refused with the field and the reason' '
	while IFS="|" read -r body path text; do
		expect 422 POST $J "$body"
		json ".details[] | select(.path == \"$path\") | .errors[0] | contains(\"$text\")"
	done <<END
{"id":"Bad_Id","run":{"cpus":1,"mem":32,"disk":0,"cmd":"x"}}|/id|lowercase letters
{"id":"a","run":{"cpus":1,"mem":32,"disk":0}}|/run|Cmd, Docker or UCR image must be specified
{"id":"a","run":{"cpus":1,"mem":32,"disk":0,"cmd":"x","comand":"y"}}|/run/comand|Additional properties are not allowed
{"id":"a","run":{"cpu":1,"mem":32,"disk":0,"cmd":"x"}}|/run/cpu|Did you mean
{"id":"a","run":{"cpus":1,"mem":32,"disk":0,"cmd":"x","networks":[{"mode":"host","name":"n"}]}}|/run/networks/0|Host networks may not have names
{"id":"a","run":{"cpus":1,"mem":32,"disk":0,"cmd":"x"},"dependencies":[{"id":"nobody"}]}|/dependencies|unknown=[nobody]
{"id":"a","run":{"cpus":1,"mem":32,"disk":0,"cmd":"x","env":{"A":{"secret":"s"}}}}|/run/secrets|undefined: s
{"id":"a","run":{"cpus":1,"mem":32,"disk":0,"cmd":"x"},"schedules":[{"id":"s","cron":"0 0 31 2 *"}]}|/schedules/0/cron|must exist in the provided month
{"id":"a","run":{"cpus":1,"mem":32,"disk":0,"cmd":"x"},"schedules":[{"id":"s","cron":"0 0 12 * * ?"}]}|/schedules/0/cron|without seconds it is 0 12 * * ?
{"id":"a","run":{"cpus":1,"mem":32,"disk":0,"cmd":"x"},"schedules":[{"id":"s","cron":"* * * * *","timezone":"Mars/Base"}]}|/schedules/0/timezone|No time zone found
{"id":"a","run":{"cmd":"x"},"schedules":[{"id":"s","cron":"0 9 * * *","time_zone":"Asia/Tokyo"}]}|/schedules/0/time_zone|timezone
{"id":"a","run":{"cmd":"x"},"schedules":[{"id":"s","cron":"0 9 * * *","suspend":true}]}|/schedules/0/suspend|enabled
END
'

test_case 'what the dcos CLI of DC/OS sends is taken as it is meant' '
	expect 201 POST $J "{\"id\":\"cli\",\"description\":\"\",\"run\":{\"cmd\":\"\",\"cpus\":0.1,\"gpus\":0,\"disk\":0,\"mem\":32,
		\"taskKillGracePeriodSeconds\":0,\"docker\":{\"image\":\"mhausenblas/simpleservice:0.3.0\",\"forcePullImage\":false,\"privileged\":false},
		\"env\":{\"S\":{\"secret\":\"s\"}},\"secrets\":{\"s\":{\"source\":\"/mysecret\"}}}}"
	json ".run | has(\"cmd\") | not"
	expect 201 POST $J/cli/schedules "{\"id\":\"s1\",\"cron\":\"0 1 * * *\",\"timeZone\":\"Asia/Tokyo\",\"concurrencyPolicy\":\"\",\"enabled\":true,\"nextRunAt\":\"\"}"
	json ".timezone == \"Asia/Tokyo\""
'

test_case 'the older API, and what is asked for in vain' '
	expect 201 POST /service/metronome/v0/scheduled-jobs "{\"id\":\"old\",\"run\":{$tiny,\"cmd\":\"true\",\"placement\":{\"constraints\":[{\"attribute\":\"hostname\",\"operator\":\"EQ\",\"value\":\"x\"}]}},
		\"schedules\":[{\"id\":\"s1\",\"cron\":\"0 1 * * *\",\"concurrencyPolicy\":\"FORBID\"}]}"
	json ".run.placement.constraints[0].operator == \"IS\""
	expect 200 GET $J/old/schedules
	json ".[0].concurrencyPolicy == \"FORBID\""
	expect 200 PUT /service/metronome/v0/scheduled-jobs/old "{\"id\":\"old\",\"run\":{$tiny,\"cmd\":\"false\"},\"schedules\":[]}"
	expect 200 GET $J/old/schedules
	json ". == []"
	expect 200 GET /service/metronome/v1/queue
	json ". == []"
	expect 400 GET "$J/old?embed=everything"
	json ".message | startswith(\"Unknown embed options\")"
	expect 404 POST $J/old "{}"
	expect 404 GET $J/nobody
	json ".message == \"Job not found\" and .id == \"nobody\""
	expect 404 GET $J/old/runs/none
	json ".message == \"Job Run not found\" and .jobSpec == \"old\" and .id == \"none\""
	add child "\"cmd\":\"true\"" "\"dependencies\":[{\"id\":\"old\"}]"
	expect 409 DELETE $J/old
	json ".message | contains(\"children=[child]\")"
	expect 422 PUT $J/old "{\"id\":\"old\",\"run\":{$tiny,\"cmd\":\"true\"},\"dependencies\":[{\"id\":\"child\"}]}"
	json "tostring | contains(\"cycle\")"
	expect 422 POST $J "{\"id\":\"gpu\",\"run\":{$tiny,\"gpus\":1,\"docker\":{\"image\":\"x\"}}}"
	json ".details[0].path == \"/run/gpus\""
	expect 400 DELETE "$J/child?dryRun=true"
	expect 200 DELETE $J/child && expect 200 DELETE $J/old
'

test_case 'schedules are added, changed and removed; each says when it is due next' '
	add nightly "\"cmd\":\"true\""
	expect 201 POST $J/nightly/schedules "{\"id\":\"night\",\"cron\":\"*/1 3 * * *\",\"timezone\":\"Europe/Berlin\"}"
	json ".cron == \"* 3 * * *\" and .startingDeadlineSeconds == 900 and (.nextRunAt | endswith(\"+0000\"))"
	expect 422 PUT $J/nightly/schedules/night "{\"cron\":\"0 4 * * *\",\"enable\":false}"
	expect 200 PUT $J/nightly/schedules/night "{\"cron\":\"0 4 * * *\",\"comment\":\"ignored\"}"
	expect 409 POST $J/nightly/schedules "{\"id\":\"night\",\"cron\":\"* * * * *\"}"
	expect 200 PUT $J/nightly/schedules/night "{\"cron\":\"0 4 * * *\",\"enabled\":false}"
	json ".enabled == false and .timezone == \"UTC\" and (.nextRunAt | contains(\"T04:00\"))"
	expect 200 PUT $J/nightly "{\"run\":{$tiny,\"cmd\":\"false\"}}"
	json ".run.cmd == \"false\" and .schedules[0].id == \"night\""
	expect 200 PUT $J/nightly "{\"run\":{$tiny,\"cmd\":\"true\"},\"schedules\":[]}"
	json ".run.cmd == \"true\" and .schedules[0].id == \"night\""
	expect 200 DELETE $J/nightly/schedules/night
	expect 404 GET $J/nightly/schedules/night
'

test_case 'a job that fails is tried again as its definition says' '
	add flaky "\"cmd\":\"test -e \$JOB_MARK || { touch \$JOB_MARK; exit 3; }\",\"restart\":{\"policy\":\"ON_FAILURE\"}"
	run flaky "{\"env\":{\"JOB_MARK\":\"$WORK/once\"}}"
	eventually 15 history flaky ".history.successCount == 1 and (.history.successfulFinishedRuns[0].tasks | length) == 2"
	add both "\"cmd\":\"false\",\"args\":[\"true\"]"
	run both
	eventually 20 history both ".history.successCount == 1"
	add hopeless "\"cmd\":\"exit 4\",\"restart\":{\"maxRetries\":1}"
	run hopeless
	eventually 15 history hopeless ".history.failureCount == 1 and (.history.failedFinishedRuns[0].tasks | length) == 2"
'

test_case 'a run that waits for an agent says why' '
	add huge "\"cmd\":\"true\",\"cpus\":1000" "\"schedules\":[{\"id\":\"night\",\"cron\":\"0 3 * * *\"}]"
	run huge
	eventually 20 eval "dcos explain huge | grep \"^waits for: 1000 cpus needed, at most\""
	dcos explain huge | grep "^job huge: 1 run is active, 1 of them waits for an agent; schedule night is due next at"
	dcos explain --json huge | jq -e ".rules | any(.rule == \"cpus\" and .refused > 0)"
	dcos job run huge --wait 2>"$WORK/told" &
	eventually 20 grep "1000 cpus needed" "$WORK/told"
	dcos job remove --stopCurrentJobRuns huge
	wait $! || true
	add patient "\"cmd\":\"exit 4\",\"restart\":{\"maxRetries\":1,\"backoffSeconds\":1000}"
	run patient
	eventually 20 eval "dcos explain patient | grep \"pauses for another [0-9]* s, because its task failed\""
	dcos job remove --stopCurrentJobRuns patient
'

test_case 'a run is stopped; removing a job with runs wants to be asked for' '
	add long "\"cmd\":\"sleep 1000\""
	id=$(run long | tail -1)
	eventually 10 eval "expect 200 GET $J/long/runs && json \".[0].tasks[0].status == \\\"TASK_RUNNING\\\"\""
	expect 409 DELETE $J/long
	expect 200 POST "$J/long/runs/$id/actions/stop"
	eventually 10 history long ".history.failedFinishedRuns[0].reason == \"it was stopped\""
	run long
	expect 200 DELETE "$J/long?stopCurrentJobRuns=true"
	expect 404 GET $J/long
	eventually 10 eval "dcos task --json | jq -e \"length == 0\""
'

test_case 'a job can be removed as soon as its runs are stopped, however slowly their tasks end' '
	add slow "\"cmd\":\"trap : TERM; echo deaf; while :; do sleep 1; done\",\"taskKillGracePeriodSeconds\":4"
	id=$(run slow | tail -1)
	eventually 10 eval "dcos task log $id | grep deaf"
	dcos job kill slow --all
	dcos job remove slow
'

test_case 'a job runs once all that it depends on have succeeded' '
	add first "\"cmd\":\"true\""
	add second "\"cmd\":\"true\""
	add last "\"cmd\":\"true\"" "\"dependencies\":[{\"id\":\"first\"},{\"id\":\"second\"}]"
	expect 422 PUT $J/first "{\"run\":{$tiny,\"cmd\":\"true\"},\"dependencies\":[{\"id\":\"last\"}]}"
	json ".message == \"Dependencies have a cycle.\" and .details[0].errors[0] == .message"
	echo "{\"id\":\"lost\",\"run\":{$tiny,\"cmd\":\"true\"},\"dependencies\":[{\"id\":\"nobody\"}]}" | not dcos job add 2>"$WORK/said"
	[ "$(grep -c "unknown=\[nobody\]" "$WORK/said")" = 1 ]
	run first
	eventually 10 history first ".history.successCount == 1"
	history last ".history.successCount == 0 and (.activeRuns | not)"
	run second
	eventually 10 history last ".history.successCount == 1"
	expect 409 DELETE $J/first
'

test_case 'one request runs a job for each item of a list' '
	add each "\"cmd\":\"test \$JOB_ITEM = \$(cut -c1-3 /proc/sys/kernel/ostype | tr LIN lin) || test \$JOB_ITEM_INDEX = 0\""
	run each "{\"items\":[\"a\",\"lin\"]}"
	eventually 15 history each ".history.successCount == 2"
	expect 422 POST $J/each/runs "{\"items\":[1,2]}"
	json ".message | contains(\"items[0]\")"
	expect 422 POST $J/each/runs "{\"items\":\"a\"}"
	expect 422 POST $J/each/runs "{\"item\":[\"a\"]}"
	json ".message | test(\"mean .items.\")"
	expect 422 POST $J/each/runs "{\"environment\":{\"A\":\"1\"}}"
	expect 400 POST $J/each/runs "{\"items\":[\"a\",]}"
	for ignored in each "\"each\"" "{\"id\":\"each\",\"run\":{}}"; do run each "$ignored"; done
	expect 422 POST $J/each/runs "{\"env\":[\"A=1\"]}"
'

test_case 'a dependent job starts once, and only when all items have succeeded' '
	add parts "\"cmd\":\"case \$JOB_ITEM in bad) exit 1;; /*) until test -e \$JOB_ITEM; do sleep 0.1; done;; esac\""
	add merge "\"cmd\":\"true\"" "\"dependencies\":[{\"id\":\"parts\"}]"
	merges() { expect 200 GET "$J/merge?embed=history&embed=activeRuns" && json ".history.successCount + (.activeRuns | length) == $1"; }
	run parts "{\"items\":[\"bad\",\"$WORK/go1\"]}"
	eventually 15 history parts ".history.failureCount == 1"
	touch "$WORK/go1"
	eventually 15 history parts ".history.successCount == 1"
	merges 0
	run parts "{\"items\":[\"quick\",\"$WORK/go2\"]}"
	eventually 15 history parts ".history.successCount == 2"
	merges 0
	touch "$WORK/go2"
	eventually 15 history parts ".history.successCount == 3"
	eventually 15 history merge ".history.successCount == 1"
'

test_case 'a run that takes longer than timeoutSeconds is killed and fails' '
	add hangs "\"cmd\":\"trap \\\"exit 0\\\" TERM; sleep 1000 & wait\",\"timeoutSeconds\":1,\"restart\":{\"policy\":\"ON_FAILURE\"}"
	not dcos job run shop/hangs 2>&1 | grep "have dots"
	not dcos job run hangs --wait --timeout 30s >"$WORK/out"
	grep "failed: it ran for longer than timeoutSeconds" "$WORK/out"
'

test_case 'a run says in one line that it lacked memory or the path of a volume' '
	fails_with() {      # ID RUN-MEMBERS REASON
		add "$1" "$2"
		not dcos job run --wait "$1" >"$WORK/out"
		tail -1 "$WORK/out" | grep -F "$3"
		dcos job history --failures "$1" | tail -1 | grep -F "$3"
		dcos job remove "$1"
	}
	volume() { echo "\"cmd\":\"true\",\"volumes\":[{\"hostPath\":\"$1\",\"containerPath\":\"$2\",\"mode\":\"RO\"}]"; }
	fails_with no-source "$(volume "$WORK/absent" in)" "of a volume does not exist"
	fails_with no-target "$(volume "$WORK" "$WORK/absent")" "use a relative path"
	fails_with greedy "\"cmd\":\"head -c 500m /dev/zero | tail\"" "Memory limit exceeded"
'

test_case 'dcos job prints for scripts what the CLI of DC/OS prints' '
	add scripted "\"cmd\":\"sleep \$FOR\""
	id=$(dcos job run scripted --env FOR=1000 --json | jq -r .id)
	[ "$(dcos job show runs scripted --quiet)" = "$id" ]
	[ "$(dcos job show runs scripted --run-id "$id" --quiet)" = "$id" ]
	not dcos job show runs scripted --run-id ended
	not dcos job remove scripted 2>"$WORK/said"
	grep -e --stop-current-job-runs "$WORK/said"
	dcos job kill scripted "$id"
	eventually 15 history scripted ".history.failureCount == 1"
	dcos job run scripted --env FOR=0 --wait
	[ "$(dcos job history scripted --failures --quiet)" = "$id" ]
	dcos job history scripted --json | jq -e "length == 1 and .[0].id != \"$id\""
	not dcos job run nobody 2>"$WORK/said" && grep "job .nobody. does not exist" "$WORK/said"
'

test_case 'a job has the secrets of its own directory, and no others' '
	dcos security secrets create --value deep prod/nightly/db
	add prod.nightly "\"cmd\":\"test \$S = deep\",\"env\":{\"S\":{\"secret\":\"s\"}},\"secrets\":{\"s\":{\"source\":\"prod/nightly/db\"}},\"restart\":{\"policy\":\"NEVER\",\"activeDeadlineSeconds\":0}"
	dcos job run prod.nightly --wait
	echo "{\"id\":\"other\",\"run\":{$tiny,\"cmd\":\"x\",\"secrets\":{\"s\":{\"source\":\"prod/nightly/db\"}}}}" >"$WORK/other.json"
	not dcos job add "$WORK/other.json"
	dcos task log --completed prod.nightly
'

test_case 'dcos job does it all from a shell' '
	echo "{\"id\":\"report\",\"run\":{$tiny,\"cmd\":\"echo for \$WHO\"},\"schedules\":[{\"id\":\"daily\",\"cron\":\"0 6 * * *\"}]}" >"$WORK/job.json"
	dcos job add "$WORK/job.json"
	dcos job list | grep -E "^report +Scheduled +N/A"
	dcos job schedule show report | grep -E "^daily +0 6 \* \* \* +true "
	id=$(dcos job run report --env WHO=me)
	eventually 10 eval "dcos job history report | grep \"^$id *success\""
	dcos job run report --wait | grep " succeeded$"
	echo "{\"id\":\"broken\",\"run\":{$tiny,\"cmd\":\"false\"}}" | dcos job add
	not dcos job run broken --wait >"$WORK/out"
	grep " failed: Command exited with status 1$" "$WORK/out"
	dcos job remove broken
	echo "{\"id\":\"daily\",\"cron\":\"0 7 * * *\",\"enabled\":false}" | dcos job schedule update report
	dcos job schedule show report | grep -E "^daily +0 7 \* \* \* +false +N/A "
	dcos job list | grep -E "^report +Unscheduled "
	dcos job schedule remove report daily
	dcos job list --quiet | grep -x report
	dcos job remove report
	not dcos job show report
'

test_case 'the output of each run can be read after it has ended' '
	add talks "\"cmd\":\"echo out \$JOB_ITEM; echo err \$JOB_ITEM >&2; test \$JOB_ITEM = good\""
	not dcos job run talks --wait --item good --item bad 2>"$WORK/hint"
	good=$(dcos job history talks --quiet) bad=$(dcos job history talks --quiet --failures)
	[ "$(dcos task log --completed "$good" | xargs)" = "out good" ]
	[ "$(dcos task log --completed "$bad" | xargs)" = "out bad" ]
	$(grep -o "dcos task log [^ ]* [^ ]* stderr" "$WORK/hint") | grep -x "err bad"
'

test_case 'a failed item fails the last run, even if another item ends later' '
	add mixed "\"cmd\":\"test \$JOB_ITEM = good && sleep 0.5\""
	not dcos job run mixed --wait --item good --item bad
	dcos job list | grep "^mixed .* Failed"
	dcos job run mixed --wait --item good
	dcos job list | grep "^mixed .* Success"
'

test_case 'jobs, runs and history outlive the master' '
	add keeps "\"cmd\":\"until test -e $WORK/killed; do sleep 0.1; done; test -d /proc\""
	run keeps
	eventually 10 eval "expect 200 GET $J/keeps/runs && json \".[0].tasks[0].status == \\\"TASK_RUNNING\\\"\""
	dcos-node status --state-dir "$WORK/state" | awk "\$2 == \"master\" { print \$4 }" | xargs kill -9
	eventually 20 expect 200 GET $J/keeps/runs
	touch "$WORK/killed"
	eventually 20 history keeps ".history.successCount == 1 and (.history.successfulFinishedRuns[0].tasks | length) == 1"
	history prod.hello ".history.successCount == 1"
	eventually 20 eval "dcos task log --completed talks | grep -x \"out good\""
'
stop_cluster
