#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A project's releases: what is stored, who sees it, and what happens without the client.
# shellcheck disable=SC2016
. tests/lib/e2e.sh
. tests/lib/app_fields.sh
. tests/lib/compose.sh
exec </dev/null

e2e_cluster=1
start_cluster --agents 2 --public-agents 0 >/dev/null
push_box >/dev/null 2>&1
export WEB=master.mesos:5000/web
API=/dcos/v1/compose

push_web() { # VERSION, always under one tag
	MESOS_DOCKER_STORE_DIR=$WORK/pushed dcos-node image build -t $WEB --env "VERSION=$1" --cmd '["sleep", "100000"]' \
		--push --own-registry 192.168.65.90:5000 "$WORK/box"
}
by_name() { env -C / dcos compose -p shop "$@" 2>&1 | tee "$WORK/said"; }
web_shows() { [ "$(by_name exec web sh -c 'echo $VERSION $COLOUR $(cat /page)')" = "$1" ]; }
states_are() { [ "$(dcos compose -p "$1" releases --json | jq -r 'map(.state) | join(" ")')" = "$2" ]; }
request() { # [MEMBERS]: the project of this directory, as a browser sends it
	jq -n --arg name "${PWD##*/}" --rawfile file compose.yaml --rawfile env .env \
		"{\$name, source: {files: {\"compose.yaml\": \$file, \".env\": \$env}}} + ${1:-null}"
}

test_a_rollback_restores_image_files_and_variables_together() {
	project shop <<'END'
x-web: &web {image: $WEB, init: true, healthcheck: {test: "true"}, environment: [COLOUR]}
services:
  migrate: {<<: *web, command: sh -c 'echo $$VERSION >>/rows/steps', volumes: [rows:/rows]}
  web:
    <<: *web
    volumes: ["./page:/page:ro"]
    depends_on: {migrate: {condition: service_completed_successfully}}
volumes: {rows: }
END
	push_web 1
	echo one >page
	git init -q
	git -c user.name=a -c user.email=a@example.com commit -qm first --allow-empty
	COLOUR=red up
	said 'This is release 1 of shop'
	said '^\+ /shop/web$'
	said '^Done: .*/shop/web runs'
	COLOUR=red up
	not said 'This is release'
	said '^Done: .*/shop/web runs'
	by_name env set COLOUR=blue
	web_shows '1 blue one'

	push_web 2
	echo two >page
	dcos compose pull
	web_shows '1 blue one'
	COLOUR=green up
	web_shows '2 green two'
	by_name rollback
	said 'Returning to release 2'
	said 'what migrate has done since release 2, such as a migration, is not undone'
	said '/shop/rows keeps its contents'
	web_shows '1 blue one'
	[ "$(dcos compose run --no-deps migrate cat /rows/steps | xargs)" = '1 1 2' ]
	by_name rollback
	web_shows '1 red one'
	refused 'has no earlier good release' by_name rollback
	said 'rollback 4` undoes'
	by_name ls
	by_name releases
	by_name releases --json
	jq -e --arg commit "$(git rev-parse HEAD)" 'map(.kind) == ["files", "variables", "files", "rollback", "rollback"] and
		all(.commit == $commit and .state == "succeeded") and (.[-1] | .current and .restores == 1)' "$WORK/said"
}

test_a_failed_release_is_not_followed_by_a_rollback_too_many() {
	cd "$WORK/shop"
	echo 'services: {web: {command: cat /no-code, healthcheck: {test: "false"}}}' >broken.yaml
	refused 'Release 6 has failed: the deployment was rolled back' up -f compose.yaml -f broken.yaml --no-deps web
	said no-code
	by_name rollback
	said 'Release 5 runs already'
	web_shows '1 red one'
}

test_a_change_by_hand_is_shown_and_can_be_returned_to() {
	local digest
	cd "$WORK/shop"
	dcos marathon app update --wait /shop/web mem=48
	refused 'web was changed after release 5' by_name env set COLOUR=black
	refused 'name the release' by_name rollback
	by_name rollback 5
	said 'web was changed by hand .* replaces that: mem_reservation'
	by_name rollback 7
	dcos marathon app show /shop/web | jq -e '.mem == 48'
	by_name down -v
	said '^- /shop/web$'
	dcos volume list --json | jq -e 'length > 0 and all(.state == "TRASH")'
	digest=$(by_name releases --json | jq -r '.[0].services.web.digest')
	refused 'belongs to a release' dcos image remove "web@$digest"
}

test_a_stored_variable_counts_as_a_line_of_dot_env() {
	project envs <<<'services: {a: {image: $BOX, init: true, healthcheck: {test: "true"}, env_file: .env, command: "sleep ${LONG:?}"}}'
	echo LONG=100000 >"$WORK/production.env"
	WORD="it's #1" dcos compose env set --env-file "$WORK/production.env" WORD
	up
	[ "$(inside a sh -c 'echo $WORD')" = "it's #1" ]
	echo WORD=stale >.env
	up
	said 'stored value of WORD replaces this one'
	said 'Nothing to change'
	dcos compose env list | grep -E '^WORD +stored *$'
	dcos compose env unset WORD
	[ "$(inside a sh -c 'echo $WORD')" = stale ]
	sed -i 's#^services: {#&b: {image: $BOX, init: true, healthcheck: {test: "true"}}, #' compose.yaml
	up
	sed -i 's#a: {image: $BOX#a: {image: $WEB#' compose.yaml
	up --force-recreate --no-deps b
	refused 'no release has deployed' dcos compose env set WORD=new
	refused 'has no stored variable WORD' dcos compose env unset WORD
	refused 'LONG is required' dcos compose env unset LONG
	dcos compose down --purge
	refused 'has no releases' dcos compose releases
	expect 200 GET '/kv/v1/keys/?prefix=dcos/projects/&recurse=true'
	grep /shop "$WORK/body"
	not grep /envs "$WORK/body"
}

test_a_checkout_without_dot_env_is_told_what_it_drops() {
	project fresh <<<'services: {a: {image: $BOX, scale: 0, environment: [GREETING, WORD, KEPT]}}'
	printf '%s\n' GREETING=hush WORD=hush KEPT=hush >.env
	up
	mv .env elsewhere
	KEPT=shell up
	said 'Warning: .* from .env: GREETING, WORD; .* env set --env-file .env'
	not said hush
	up --env-file elsewhere
	dcos compose env set --env-file elsewhere 2>"$WORK/said"
	not said Warning
	up
	not said Warning
	echo WORD=stale >.env
	dcos compose down 2>"$WORK/said"
	not said Warning
}

test_a_rollback_under_way_is_no_change_by_hand_and_each_release_has_its_log() {
	project undone <<'END'
services:
  a:
    image: $BOX
    init: true
    command: sh -c 'echo $$WORD; test $$WORD != bad && exec sleep 100000'
    environment: [WORD]
    healthcheck: {test: 'test -e /gate/$$WORD', retries: 500, interval: 1s}
    volumes: ["$WORK/healthy:/gate:ro"]
    deploy: {update_config: {order: stop-first}}
END
	logged() { [ "$(dcos compose logs --no-log-prefix "${@:2}" | xargs)" = "$1" ]; }
	is_returning() { dcos compose releases --json | grep 'returning to the earlier version'; }
	dcos volume create /undone/project.node.host-path
	install -D /dev/null "$WORK/healthy/first" # outside the project, whose files a rollback brings back
	WORD=first up
	mv "$WORK"/healthy/{first,third}
	WORD=bad refused continues up --wait-timeout 0.1s
	eventually 30 is_returning
	WORD=third up --dry-run
	not said 'by hand'
	dcos compose env set --dry-run WORD=third >"$WORK/said" 2>&1
	not said 'by hand'
	eventually 10 logged 'first first' --release 1
	WORD=third up --force
	not said 'by hand'
	states_are undone 'succeeded rolled-back succeeded'
	logged first --release 1 --tail 1
	logged bad --release 2 --tail 1
	logged third --release 3
	refused 'has run no release' dcos compose logs --release 4
	dcos compose logs --since 1h | grep -E '^a-[0-9] +\| bad$'
	DCOS_COMPOSE_NAMES=services dcos compose logs --since 1h | grep -E '^a \(release 2\) +\| bad$'

	cat >>compose.yaml <<'END' # a new database outlasts the rollback
    depends_on: {db: {condition: service_healthy}}
  db: {image: $BOX, init: true, healthcheck: {test: "true"}, volumes: [rows:/rows]}
volumes: {rows: }
END
	mv "$WORK"/healthy/{third,fifth}
	WORD=bad refused continues up --wait-timeout 0.1s
	eventually 30 is_returning
	WORD=fifth up --force
	not said 'by hand'
	states_are undone 'succeeded rolled-back succeeded cancelled succeeded'
	dcos compose down
}

test_a_domain_follows_the_expose_of_the_dockerfile_that_was_built() {
	project exposed <<<'services: {a: {build: ., scale: 0, environment: [WORD], x-dcos: exposed.example}}'
	printf 'FROM %s\nEXPOSE 8000 9000\n' "$BOX" >Dockerfile
	refused "as in 'expose: " up
	sed -i 's/ 9000//' Dockerfile
	WEB=master.mesos:5000/exposed/a push_web 1
	DCOS_COMMIT=aaaa up
	said 'its domain leads to port 8000'
	sed -i s/8000/9000/ Dockerfile
	DCOS_COMMIT=bbbb up
	said 'a keeps its image.*add --build'
	dcos compose releases | grep -E 'bbbb +the images of release 1'
	dcos compose env set WORD=new
	dcos marathon app show /exposed/a | jq -e '.container.portMappings | map(.containerPort) == [8000]'
	dcos compose down
}

test_a_domain_from_outside_the_files_follows_the_expose_too() {
	leads_to_8000() { dcos marathon app show "/flagged/$1" | jq -e '.container.portMappings | map(.containerPort) == [8000]'; }
	project flagged <<<'services: {a: {build: ., scale: 0, environment: [WORD]}, b: {build: b, scale: 0}}'
	mkdir b
	printf 'FROM %s\nEXPOSE 8000\n' "$BOX" | tee Dockerfile >b/Dockerfile
	for one in a b; do WEB=master.mesos:5000/flagged/$one push_web 1; done
	for command in 'up -d --domain a=a.example' 'up -d' 'env set WORD=new' rollback; do
		# shellcheck disable=SC2086
		dcos compose $command
		leads_to_8000 a
	done
	expect 201 POST $API/releases '{"name": "flagged", "domains": ["b=b.example"]}'
	eventually 10 leads_to_8000 b
	dcos compose down
}

test_services_start_in_order_after_a_restore() {
	project ordered <<'END'
services:
  db:
    image: $BOX
    init: true
    command: sh -c 'sleep 3; echo db >>/log/starts; touch /dev/shm/up; sleep 1000'
    healthcheck: {test: test -e /dev/shm/up, interval: 1s, retries: 30}
    volumes: [log:/log]
  web:
    image: $BOX
    init: true
    command: sh -c 'echo web >>/log/starts; sleep 1000'
    depends_on: {db: {condition: service_healthy}}
    volumes: [log:/log]
volumes: {log: }
END
	starts_are() { [ "$(inside db cat /log/starts | xargs)" = "$1" ]; }
	up
	echo 'several words' >pass
	dcos backup create --store "a1:$WORK/store" --passphrase-file pass
	dcos backup restore --store "a1:$WORK/store" --yes /ordered
	eventually 30 starts_are 'db web db web'
	dcos compose down -v
}

test_all_nodes_run_the_digest_of_the_release() {
	export PINNED=master.mesos:5000/pinned
	project pinned <<<'services: {a: {image: $PINNED, init: true, healthcheck: {test: "true"}}}'
	WEB=$PINNED push_web 1
	up
	WEB=$PINNED push_web 2
	up --scale a=2
	dcos compose ps --format json | jq -se '.[0].Node != .[1].Node'
	[ "$(for i in 1 2; do inside --index "$i" a sh -c 'echo $VERSION'; done | xargs)" = '1 1' ]
	dcos compose down
}

test_a_pull_policy_with_a_period_pulls_when_that_has_passed() {
	export DAILY=master.mesos:5000/daily
	project daily <<<'services: {a: {image: $DAILY, init: true, healthcheck: {test: "true"}, pull_policy: $POLICY}}'
	runs_after_up() { POLICY=$1 up && [ "$(inside a sh -c 'echo $VERSION')" = "$2" ]; }
	WEB=$DAILY push_web 1
	runs_after_up daily 1
	WEB=$DAILY push_web 2
	for policy in daily weekly every_1w2d12h; do
		runs_after_up $policy 1
		not said 'has no effect'
	done
	eventually 10 runs_after_up every_1s 2
	dcos compose -p daily down
}

test_a_refused_release_renews_no_volume() {
	project renewed <<<'services: {a: {image: $BOX, init: true, healthcheck: {test: "true"}, volumes: [/data]}}'
	up
	inside a sh -c 'echo kept >/data/file'
	echo 'services: {b: {image: $BOX, x-dcos: {schedule: never}}}' >compose.override.yaml
	refused 'the schedule of b' up -V
	[ "$(inside a cat /data/file)" = kept ]
	dcos compose down
}

test_volumes_in_the_trash_do_not_make_a_project_an_old_one() {
	project reborn <<<'services: {a: {image: $BOX, scale: 0, x-dcos: "reborn.example:80", volumes: [rows:/rows]}}
volumes: {rows: }'
	up
	dcos marathon app show /reborn/a | jq .labels >labels
	sed -i 's/scale: 0/init: true, command: httpd -f, healthcheck: {test: "true"}/' compose.yaml
	up
	dcos compose down -v --purge
	up --scale a=0
	dcos marathon app show /reborn/a | jq .labels | diff labels -
	dcos compose down
}

# SITUATION | what brings it about | flags of `up` | the same in a request | the plan says
SITUATIONS='
	nothing new      | :                                               |                      | {}                         | Nothing to change
	a variable       | echo WORD=new >>.env                            |                      | {}                         | ~ /plans/a
	more instances   | :                                               | --scale a=2          | {scale: {a: 2}}            | ~ /plans/a
	a restart        | :                                               | --force-recreate     | {recreate: true}           | a would be restarted
	an orphan        | sed -i 3,5d compose.yaml                        |                      | {}                         | b is no longer in the files
	its removal      | sed -i 3,5d compose.yaml                        | --remove-orphans     | {removeOrphans: true}      | - /plans/b
	a taken name     | :                                               | --domain a=x.example | {domains: ["a=x.example"]} | has the name x.example already
	a wrong key      | echo "    prots: [80]" >>compose.yaml           |                      | {}                         | is not a key
	a wrong schedule | echo "    x-dcos: {schedule: x}" >>compose.yaml |                      | {}                         | the schedule of b
	a change by hand | dcos marathon app update /plans/b mem=48        |                      | {}                         | changed by hand
	an ended service | end_a                                           |                      | {}                         | a would be restarted
'
a_has_ended() { dcos marathon app show /plans/a | jq -e '.ended.exitCode == 0'; }
end_a() {
	inside --detach a sh -c '>/tmp/end'      # the end of a container kills a command that still runs in it
	eventually 30 a_has_ended
}
plan_as_text() {
	jq -r '.plan | (.notes[] | select(.level != "info").message), (select(.refused | not) |
		(.changes[] | {create: "+", update: "~", remove: "-"}[.change] + " " + .id), (.restarts[] + " would be restarted"))' "$WORK/body"
}

test_the_command_and_the_api_make_the_same_plans() {
	local situation command flags members words
	dcos marathon app add <<<'{"id": "/taken", "cmd": "true", "instances": 0, "labels": {"HAPROXY_0_VHOST": "x.example"}}'
	project plans <<'END'
services:
  a: {image: $BOX, init: true, healthcheck: {test: "true"}, environment: [WORD], expose: [80], command: sh -c 'until busybox rm /tmp/end 2>&-; do sleep 0.1; done'}
  b:
    image: $BOX
    scale: 0
END
	cp compose.yaml original
	echo "BOX=$BOX" >.env
	up
	while IFS='|' read -r -u 3 situation command flags members words; do
		[ -n "$words" ] || continue
		echo "# $situation"
		cp original compose.yaml
		echo "BOX=$BOX" >.env
		eval "$command"
		# shellcheck disable=SC2086
		up --dry-run $flags || said '^Error'
		grep -F -- "${words# }" "$WORK/said"
		request "$members" | curl -sS --json @- -o "$WORK/body" "$(dcos config show core.dcos_url)$API/releases?dryRun=true"
		diff <(plan_as_text) <(sed -nE 's/^(Warning|Error): (compose.yaml:[0-9]+: )?//p; /^[~+-] |would be restarted/p' "$WORK/said")
	done 3<<<"$SITUATIONS"
	states_are plans succeeded
}

test_oversized_and_half_sent_releases_change_nothing() {
	cd "$WORK/plans"
	head -c $((32 * 1024 * 1024 + 1)) /dev/zero >huge
	expect 413 POST $API/releases @huge
	head -c 9000000 /dev/urandom | base64 -w0 >noise
	request | jq --rawfile noise noise '.source.files.noise = {base64: $noise}' >large
	expect 413 POST $API/releases @large
	json '.message | contains("8 MB when compressed")'
	request | jq '.source.files += ([range(1999) | {key: tostring, value: ""}] | from_entries)' >many
	expect 413 POST $API/releases @many
	request '{scale: {a: 3}}' >whole
	{ printf 'POST %s/releases HTTP/1.1\r\nHost: x\r\nContent-Length: %s\r\n\r\n' $API "$(wc -c <whole)" && head -c -1 whole; } |
		socat - TCP:192.168.65.90:80
	expect 400 POST $API/releases "$(head -c -2 whole)"
	expect 422 POST $API/releases "$(request '{forse: true}')"
	json '.message | contains("write force")'
	states_are plans succeeded
	dcos marathon app show /plans/a | jq -e '.instances == 1'
}

test_releases_take_turns_and_outlast_their_clients_and_the_leader() {
	local word
	project turns <<'END'
services:
  a:
    image: $BOX
    init: true
    command: sh -c 'test $$WORD != bad && exec sleep 100000'
    environment: [WORD]
    healthcheck: {test: 'test -e /gate/$$WORD', retries: 500, interval: 1s}
    volumes: ["$WORK/gate:/gate:ro"]
END
	mkdir "$WORK/gate"
	touch "$WORK/gate/first"
	dcos volume create /turns/project.node.host-path
	WORD=first up
	for word in second bad third; do
		WORD=$word refused 'did not finish in time and continues' up --wait-timeout 0.1s
	done
	said 'waiting for release 2'
	restart_role m1 master
	eventually 10 states_are turns 'succeeded deploying waiting waiting'
	touch "$WORK"/gate/{second,third}
	eventually 30 states_are turns 'succeeded succeeded rolled-back succeeded'
	[ "$(inside a sh -c 'echo $WORD')" = third ]

	for word in never later; do
		WORD=$word refused continues up --wait-timeout 0.1s
	done
	dcos compose down
	states_are turns 'succeeded succeeded rolled-back succeeded cancelled cancelled'
}

test_a_release_that_has_waited_shows_its_plan_while_it_pulls() {
	project queue <<'END'
services:
  web:
    image: ${IMAGE:-$BOX}
    init: true
    scale: ${SCALE:-1}
    healthcheck: {test: 'test -e /tmp/open', retries: 500, interval: 1s}
END
	socat -u TCP-LISTEN:5999,reuseaddr,fork /dev/null & # a registry that never answers
	registry=$!
	trap 'kill $registry' EXIT
	refused continues up --wait-timeout 0.1s
	SCALE=2 IMAGE=192.168.65.1:5999/slow:1 refused 'waiting for release 1' up --wait-timeout 1s
	eventually 10 inside web sh -c ': >/tmp/open'
	eventually 10 eval 'dcos compose releases --json | grep "pulling .*slow"'
	expect 200 GET '/dcos/v1/compose/releases/queue?number=2&embed=plan'
	jq -e .plan.changes "$WORK/body"
	dcos compose down
}

test_an_interrupted_release_names_the_command_that_undoes_it() {
	cd "$WORK/turns"
	WORD=first up
	WORD=never env --default-signal=INT dcos compose up -d >"$WORK/said" 2>&1 &
	eventually 10 said 'waiting for the health check'
	kill -INT $!
	not wait $!
	eval "env -C / $(grep -o 'dcos compose -p turns rollback[^`]*' "$WORK/said")"
	[ "$(inside a sh -c 'echo $WORD')" = first ]
	dcos compose down
}

test_cancel_ends_the_releases_and_undoes_the_one_that_has_begun() {
	local word
	cd "$WORK/turns"
	WORD=never refused continues up --wait-timeout 0.1s
	eventually 10 dcos marathon app show /turns/a
	dcos compose -p turns cancel
	not dcos marathon app show /turns/a
	WORD=first up
	for word in never later; do
		WORD=$word refused continues up --wait-timeout 0.1s
	done
	dcos compose -p turns cancel
	[ "$(inside a sh -c 'echo $WORD')" = first ]
	dcos compose env list --values | grep -w first
	dcos compose -p turns cancel | grep 'Nothing to cancel'
	dcos compose down
}

test_the_output_has_only_the_words_of_the_file() {
	project words <<<'services: {my_db: {image: $BOX, init: true, command: "${RUN:-sleep 100000}", environment: [WORD],
  mem_reservation: "${MEM:-32m}", healthcheck: {test: "${CHECK:-true}"}}}'
	{
		script -qec 'dcos compose up -d' /dev/null
		export DCOS_COMPOSE_NAMES=services
		WORD=new up
		RUN='cat /absent' CHECK=false refused 'new instance of my_db failed' up
		for verb in restart stop start releases logs down; do dcos compose $verb; done
		MEM=9000g not up --wait-timeout 1s
		dcos compose ps
		env -u DCOS_COMPOSE_NAMES dcos compose ps >piped
		dcos compose down
	} 2>&1 | sed "s#$BOX##g"'; s/`dcos explain [^`]*`//' | tee output
	grep -F '+ environment.WORD: (hidden)' output
	grep -E '^my_db +/words/my-db ' piped
	grep -F 'The stderr of my_db ends with' output
	[ "$(tail -n1 output)" = 'Done: the services are removed.' ]
	not grep -iE '\b(apps?|tasks?|agents?|offers?|marathon|mesos)\b|my-db' output
}

test_a_schedule_runs_the_current_release() {
	local word
	project jobs <<'END'
services:
  report:
    image: $BOX
    command: sh -c 'echo $$WORD $$(cat /page) | tee -a /out/runs'
    environment: [WORD]
    volumes: ["./page:/page:ro", out:/out]
    x-dcos: {schedule: "0 3 29 2 *", timezone: Europe/Berlin}
volumes: {out: }
END
	for word in one two; do
		echo "page-$word" >page
		WORD=$word up
		dcos job run --wait jobs.report
	done
	dcos job schedule show --json jobs.report | jq -e '.[0] | .cron == "0 3 29 2 *" and .timezone == "Europe/Berlin"'
	dcos compose ps | grep -F 'Scheduled (0 3 29 2 *)'
	dcos compose logs | grep -E '^report-1 +\| two page-two'
	dcos compose logs --help | grep 'includes ended containers'
	dcos compose logs --since 1h report | grep -E '^report-. +\| one page-one'
	dcos compose rollback
	dcos job run --wait jobs.report
	[ "$(dcos compose run report cat /out/runs | xargs)" = 'one page-one two page-two one page-one' ]
	refused 'schedule of the service' dcos job run --env BASH_ENV=/page jobs.report
	refused 'schedule of the service' dcos job remove jobs.report
	dcos compose down
	eventually 10 refused jobs.report dcos job show jobs.report
}

test_a_reader_sees_scheduled_runs_but_no_variable_and_no_login() {
	as_rita() { DCOS_USERNAME=rita DCOS_PASSWORD='only reading' DCOS_URL=http://192.168.65.90 DCOS_DIR=$WORK/rita "$@"; }
	cd "$WORK/plans"
	expect 201 POST $API/releases "$(request '{variables: {WORD: "hush-variable"}, logins: {b: "{\"auths\": {\"hush-login\": {}}}"}}')"
	eventually 20 states_are plans 'succeeded succeeded succeeded'
	expect 200 GET '/kv/v1/keys/?prefix=dcos/projects/&recurse=true&values=true'
	jq -r '.items[] | .text // (.value // "" | @base64d)' "$WORK/body" >seen
	WORD=hush-schedule up -p nightly -f - <<<'services: {a: {image: $BOX, command: sh -c "echo ran", environment: [WORD], x-dcos: {schedule: "0 3 29 2 *"}}}'
	dcos job run --wait nightly.a
	dcos job add <<<'{"id": "nightly.other", "run": {"cmd": "echo hush", "cpus": 0.01, "mem": 32, "disk": 0}}'
	dcos security org users create --password 'only reading' rita
	dcos security org users grant rita /plans read
	dcos security enable permissive
	as_rita dcos compose releases --json | tee -a seen | jq -e 'length == 3'
	as_rita dcos marathon app show /plans/a >>seen
	refused 'not authorized' as_rita dcos job history nightly.a
	dcos security org users grant rita /nightly read
	as_rita dcos job list --json | tee -a seen | jq -e 'map(.id) == ["nightly.a"]'
	as_rita dcos job history nightly.a | grep 'Successful runs: 1'
	as_rita dcos explain nightly.a >>seen
	as_rita dcos compose -p nightly logs --release 1 | grep -w ran
	refused 'not authorized' as_rita dcos job run nightly.a
	refused 'not authorized' as_rita dcos job show nightly.other
	not grep -a hush seen
	refused 'not authorized' as_rita dcos compose env list --values
	refused 'not authorized' as_rita dcos compose rollback
	refused 'not authorized' as_rita dcos compose -p shop releases
	as_rita dcos compose -p shop ps 2>&1 | grep 'may not read /shop'
	dcos compose env list --values | grep hush-variable
	dcos compose env set WORD=closed
	dcos compose releases --json | jq -e '.[-1] | .user and .state == "succeeded"'
}

run_tests
