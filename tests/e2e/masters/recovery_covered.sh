#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A recovery returns what ran on the data: its variables, its paths of the server, and an image that its registry has deleted.
# deep: it waits for a release to get off site, and recovers
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
exec </dev/null
e2e_cluster=1
OUTSIDE=192.168.65.1:5001

start() { start_cluster --agents 1 --public-agents 0 --role-flag "agent.insecure-registry=$OUTSIDE"; }
publish() { # IMAGE EDITION: prints the digest
	dcos-node image build -t "$OUTSIDE/$1:1" -e "EDITION=$2" --cmd '["sleep", "100000"]' --push --insecure-registry $OUTSIDE "$WORK/box" >&2
	dcos-node image digest --insecure-registry $OUTSIDE "$OUTSIDE/$1:1" | grep -o 'sha256:.*'
}
replace_image() { # IMAGE DIGEST
	publish "$1" second
	curl -sSf -X DELETE "http://$OUTSIDE/v2/$1/manifests/$2"
}
has_state_after() {
	sh -ac '. "$0"; restic --no-cache snapshots --no-lock --json --tag release' "$WORK/recovery" |
		jq -e --arg time "$1" 'any(.paths[0] | sub(".*/"; "") > $time)'
}
in_web() { dcos compose -p "$1" exec -T web sh -c "$2"; }
e2e_before_end() { kill "$(<"$WORK/outside.pid")"; }

test_a_registry_deletes_a_running_image_and_a_password_changes() {
	start
	jq -n '{version: 0.1, storage: {delete: {enabled: true}, filesystem: {rootdirectory: "\(env.WORK)/outside"}}, http: {addr: ":5001"}}' >"$WORK/outside.yaml"
	docker-registry serve "$WORK/outside.yaml" >"$WORK/outside.log" 2>&1 &
	echo $! >"$WORK/outside.pid"
	eventually 10 curl -sSf "http://$OUTSIDE/v2/"
	push_box
	digest=$(publish login first)
	step=$(publish migrate step)
	project login <<-END
		services:
		  migrate: {image: "$OUTSIDE/migrate:1", command: env}
		  web:
		    image: $OUTSIDE/login:1
		    stop_signal: SIGKILL
		    volumes: ["users:/users"]
		    depends_on: {migrate: {condition: service_completed_successfully}}
		volumes: {users: {name: accounts}}
	END
	up
	inside web sh -c 'echo anna >/users/list'
	late=$(publish report own)
	project report <<-END
		services:
		  step: {image: "$OUTSIDE/report:1", command: env}
		  web: {image: $BOX, stop_signal: SIGKILL, depends_on: {step: {condition: service_completed_successfully}}}
	END
	up
	project thumbs <<<"{services: {web: {image: '$BOX', stop_signal: SIGKILL, labels: {DCOS_NO_DATA: /cache}, volumes: ['$WORK/cache:/cache']}}}"
	up
	mkdir "$WORK/photos"
	project album <<<"{services: {web: {image: '$BOX', stop_signal: SIGKILL, environment: [WORD], volumes: ['$WORK/photos:/photos']}}}"
	dcos compose env set WORD=old
	up
	inside web sh -c 'echo picture >/photos/one'
	dcos backup schedule --store "$WORK/backups" --passphrase-file "$WORK/pass" --restic "$WORK/off-site" --cron '0 0 1 1 * 2150'
	dcos backup recovery-file "$WORK/recovery"
	replace_image login "$digest"
	replace_image migrate "$step"
	eventually 10 dcos backup create | tee "$WORK/said"
	said "Saved the image $OUTSIDE/login"
	said "Saved the image $OUTSIDE/migrate"
	dcos backup prove /login
	replace_image report "$late"
	dcos compose env set WORD=new
	eventually 50 has_state_after "$(date -u +%Y%m%dT%H%M%SZ)"
}

test_the_recovery_returns_all_of_it() {
	cd "$E2E_TOP"
	stop_cluster
	rm -rf "$WORK"/{state,backups,photos,cache}
	dcos-node restore --state-dir "$WORK/state/m1" --ip 192.168.65.90 --node m1 "$WORK/recovery"
	start
	dcos backup recover --yes "$WORK/recovery" 2>&1 | tee "$WORK/said"
	said 'web of /login is '
	said 'The data of /album is of release 2, .* The newer release 3 exists'
	[ "$(in_web login 'echo $EDITION; cat /users/list' | xargs)" = 'first anna' ]
	[ "$(in_web album 'echo $WORD; cat /photos/one' | xargs)" = 'old picture' ]
	in_web thumbs 'test -d /cache'
	dcos compose -p login run -T migrate | grep -x EDITION=step
}

test_an_image_that_is_gone_everywhere_names_the_way_to_its_tag() {
	cd "$WORK/report"
	eventually 20 dcos backup create 2>&1 | tee "$WORK/said"
	said "neither its registry nor a node has the image $OUTSIDE/report"
	refused 'dcos compose up -d --pull always' dcos compose run -T step
	export DCOS_INSECURE_REGISTRY=$OUTSIDE
	eval "$(grep -m1 -oP '`\Kdcos compose up -d --pull[^`]*' "$WORK/said")"
	dcos compose run -T step | grep -x EDITION=second
}

run_tests
