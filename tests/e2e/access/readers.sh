#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The right to read apps, pods and jobs shows the names of their variables and files, and no values.
# tests/production/canaries.sh asks all routes about a Compose project.
. tests/lib/e2e.sh
export DCOS_PLAIN_HTTP=192.168.65.1 # curl uses HTTP here, also in strict mode

e2e_cluster=1
front=http://192.168.65.90
M=/service/marathon/v2
ask() { curl -sS -m 30 -H "Authorization: token=$(<"$WORK/token.$1")" "${@:3}" "$front$2"; } # UID PATH [OPTION...]
# The same request must show the value to the writer, and only its name to the reader.
hides() { # NAME PATH [OPTION...]
	ask writer "${@:2}" >"$WORK/body"
	grep -q made-up "$WORK/body"
	ask reader "${@:2}" >"$WORK/body"
	grep -q "$1" "$WORK/body"
	not grep made-up "$WORK/body"
}

test_a_group_has_values_a_reader_and_a_writer() {
	local user
	start_cluster --agents 1 --public-agents 0
	dcos marathon app add --wait <<-'END'
		{"id": "/shop/web", "cpus": 0.1, "mem": 32, "cmd": "exec sleep 100000", "env": {"KEY": "made-up"},
		 "labels": {"DCOS_PACKAGE_OPTIONS": "made-up"},
		 "files": [{"containerPath": "key", "text": "made-up"}, {"containerPath": "conf", "entries": [{"path": "a", "text": "made-up"}]}]}
	END
	dcos marathon app add <<<'{"id": "/shop/huge", "mem": 1000000, "cmd": "true", "env": {"KEY": "made-up"}}'
	dcos marathon pod add <<-'END'
		{"id": "/shop/pod", "networks": [{"mode": "host"}], "environment": {"KEY": "made-up"},
		 "containers": [{"name": "inner", "resources": {"cpus": 0.1, "mem": 32}, "environment": {"OWN": "made-up"},
		   "exec": {"command": {"shell": "exec sleep 100000"}}}]}
	END
	dcos job add <<<'{"id": "shop.mail", "run": {"cpus": 0.1, "mem": 32, "disk": 0, "cmd": "true", "env": {"KEY": "made-up"}}}'
	dcos security enable strict
	for user in reader writer; do
		dcos security org users create --password "secret-$user" $user
		curl -sS -m 30 --json "{\"uid\": \"$user\", \"password\": \"secret-$user\"}" $front/acs/api/v1/auth/login |
			jq -er .token >"$WORK/token.$user"
		dcos security org users grant $user dcos:mesos:agent:task:app_id:/shop read
	done
	dcos security org users grant reader /shop read
	dcos security org users grant reader dcos:service:metronome:metronome:jobs:shop read
	dcos security org users grant writer /shop full
	dcos security org users grant writer dcos:service:metronome:metronome:jobs:shop full
}

test_marathon_and_metronome_hide_them() {
	local path version
	version=$(dcos marathon app show /shop/web | jq -r .version)
	for path in apps apps/shop/web 'apps/shop/*' "apps/shop/web/versions/$version" groups groups/shop groups/shop/apps \
		"groups/shop/versions/$version" queue pods pods/::status pods/shop/pod pods/shop/pod::status; do
		hides KEY "$M/$path"
	done
	hides KEY "$M/apps/shop/web?dialect=1.4"
	hides KEY $M/apps -A python-requests/2 -H 'Accept: application/json'
	hides KEY /service/metronome/v1/jobs
	hides KEY /service/metronome/v1/jobs/shop.mail
	ask reader $M/apps/shop/web | jq -e '.app | .env == {KEY: "(hidden)"} and .files[1].entries[0].path == "a"'
}

test_the_copy_of_a_reader_is_not_stored() {
	ask reader $M/apps/shop/web | jq '.app | {id, cmd, env}' | refused 'in place of a value' dcos marathon app update /shop/web
	ask reader $M/pods/shop/pod | jq '.id = "/shop/copy" | del(.version)' | refused 'in place of a value' dcos marathon pod add
	ask reader /service/metronome/v1/jobs/shop.mail | jq '.id = "shop.copy"' | refused 'in place of a value' dcos job add
}

test_mesos_hides_them() {
	local agent
	agent=$(dcos node --json | jq -er '.[] | select(.type == "agent").id')
	hides KEY "/agent/$agent/api/v1" --json '{"type": "GET_STATE"}'
	hides DCOS_PACKAGE_OPTIONS "/agent/$agent/state"
	ask reader /mesos/state >"$WORK/body"
	grep -q DCOS_PACKAGE_OPTIONS "$WORK/body"
	not grep made-up "$WORK/body"
}

test_a_guess_is_not_confirmed() {
	local guess
	for guess in made-up wrong; do
		ask reader "$M/apps/shop/web?dryRun=true" -X PUT --json "{\"env\": {\"KEY\": \"$guess\"}}" | jq -e '.missing.action == "update"'
	done
}

test_the_events_hide_them() {
	curl -sSN -m 60 -H "Authorization: token=$(<"$WORK/token.reader")" -H 'Accept: text/event-stream' $front$M/events >"$WORK/events" &
	listener=$!
	trap 'kill $listener' EXIT
	has_heard() {
		dcos marathon app update --force /shop/huge env.KEY="made-up-$RANDOM" && grep -q 'api_post_event.*KEY' "$WORK/events"
	}
	eventually 5 has_heard
	not grep made-up "$WORK/events"
}

test_a_plan_names_a_file_without_its_lines() {
	dcos apply --dry-run --force -f - >"$WORK/said" <<<'{"id": "/shop/web", "cmd": "true", "files": [{"containerPath": "key", "text": "made-up too"}]}'
	grep -F '~ files[key].text' "$WORK/said"
	grep -F -- '- files[conf]' "$WORK/said"
	not grep 'files.*made-up' "$WORK/said"
}

test_only_a_grant_on_the_registry_pulls() {
	python3 tests/lib/mkimage.py oci "$WORK/image" shop/web:1 1
	skopeo --insecure-policy copy --dest-tls-verify=false --dest-creds "writer:$(<"$WORK/token.writer")" \
		"oci:$WORK/image:shop/web:1" docker://192.168.65.90:5000/shop/web:1
	[ "$(ask reader /v2/shop/web/manifests/1 -o /dev/null -w '%{http_code}')" = 403 ]
	dcos security org users grant reader dcos:registry:/shop read
	ask reader /v2/shop/web/manifests/1 -H 'Accept: application/vnd.oci.image.manifest.v1+json' | jq -e .layers
}

run_tests
