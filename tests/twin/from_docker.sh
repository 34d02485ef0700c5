#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A project moves from Docker to the cluster on the same server, s1, which is one of three.
# shellcheck disable=SC2016
LAYOUT=three
. tests/twin/world.sh

in_shop() { on s1 env -C shop "$@"; }
docker_compose() { in_shop docker-compose --progress quiet "$@"; }
dcos_compose() { in_shop timeout 400 dcos compose "$@"; }
docker_runs() { [ "$(docker_compose ps --services --status running | sort | xargs)" = "$1" ]; }
docker_state() { on s1 sh -c 'docker ps -aq --no-trunc; docker volume ls -q; docker images --format {{.Repository}} | grep ^dcos-; find /var/lib/docker/volumes/*/_data shop/big shop/small shop/keys -type f | sort | xargs sha256sum'; }
sees() { "$1" exec -T db sh -c 'cd /; cat version; stat -c "%n %u:%g %a %h" rows rows/* declared/mine modules/mine keys/key; cat rows/mine declared/mine modules/mine small/mine keys/key; md5sum big/*'; }

test_a_project_runs_under_docker() {
	on s1 mkdir -p shop/{big,small,keys,app} /srv/uploads
	in_shop chown 70 big small keys
	in_shop tee app/Dockerfile <<<$'FROM box:1\nRUN echo first >/code'
	in_shop docker build --quiet --tag handmade - <<<$'FROM box:1\nRUN echo handmade >/code'
	python3 -B tests/twin/registry.py declared 1 stable
	in_shop tee compose.yaml <<'END'
services:
  db:
    image: declared:stable
    restart: always
    command: sh -c 'trap "echo stopped | tee -a /rows/stops >>/small/stops; exit" TERM; sleep 100000 & wait'
    volumes: [rows:/rows, /modules, ./big:/big, ./small:/small, ./keys:/keys, shared:/shared]
  web: {build: app, restart: unless-stopped, ports: ["8100:8080"], depends_on: [db], volumes: [/srv/uploads:/srv]}
  tool: {image: handmade, pull_policy: never, command: "${TOOL:-program}"}
volumes: {rows: , shared: {external: true}}
END
	on s1 docker volume create shared
	docker_compose up -d
	docker_compose exec -T db sh -c 'for d in rows declared modules small; do echo $d >/$d/mine; done; ln /rows/mine /rows/same
		head -c 5000000 /dev/urandom >/big/file; echo "no real PRIVATE KEY-----" >/keys/key; chmod 600 /keys/key'
	on s1 tee /srv/uploads/picture <<<picture
	in_shop tee app/Dockerfile <<<$'FROM box:1\nRUN echo unreleased >/code'
	python3 -B tests/twin/registry.py declared 2 stable
}

test_a_plain_up_says_that_it_leaves_dockers_data() {
	refused 'Docker on this machine has the project shop too, with the volume shop_rows' dcos_compose up -d
	on s1 dcos volume create /shop/rows
	refused 'has the volume /shop/rows already' dcos_compose up -d --from-docker
	docker_runs 'db tool web'
}

test_nothing_stops_for_a_refusal_or_a_dry_run() {
	local other
	other=$(on s1 docker run -d -v shared:/shared box:1)
	refused 'of another project uses the volume shared' dcos_compose up -d --from-docker --force
	on s1 docker rm -f "$other"
	refused 'Docker has no project typo' on s1 dcos compose -p typo -f - up -d --from-docker <<<'services: {a: {image: box:1}}'
	dcos_compose up --from-docker --force --dry-run | grep "Would copy Docker's volume shop_rows to /shop/rows"
	docker_runs 'db tool web'
}

test_docker_runs_again_after_a_failed_move() {
	refused 'stays with Docker' in_shop TOOL=false timeout 400 dcos compose up -d --from-docker --force
	docker_runs 'db tool web'
	[ -z "$(dcos_compose ps -a --services)" ]
	on s1 dcos volume list --json | jq -e 'all(.state == "TRASH")'
	eventually 10 curl -sSf "$(public_ip s1):8100"
}

test_the_project_moves_with_its_data_and_its_images() {
	sees docker_compose >"$WORK/before"
	dcos_compose up -d --from-docker
	docker_runs ''
	docker_state >"$WORK/docker_state"
	sees dcos_compose | diff "$WORK/before" -
	# Both have what the database wrote as it was stopped.
	[ "$(dcos_compose exec -T db cat /rows/stops /small/stops | wc -l)" = 4 ]
	[ "$(dcos_compose exec -T tool cat /code)" = handmade ]
	[ "$(dcos_compose exec -T web cat /srv/picture)" = picture ]
	eventually 10 curl -sSf "$(public_ip s2):8100" | grep 'code first'
	refused 'runs here already' dcos_compose up -d --from-docker
}

test_the_next_up_changes_nothing_and_docker_stays_down_after_a_reboot() {
	dcos_compose up -d | grep 'Nothing to change'
	dcos_compose exec -T db sh -c 'echo later | tee /rows/mine /big/later /small/mine'
	server_reboot s1
	docker_runs ''
	docker_state | diff "$WORK/docker_state" -
	eventually 30 dcos_compose exec -T db grep later /small/mine
	dcos_compose down
	dcos_compose up -d 2>&1 | not grep 'Docker on this machine'
	[ "$(dcos_compose exec -T db cat /version)" = 1 ]
}

test_volumes_move_after_dockers_down() {
	local yaml='{name: notes, services: {app: {image: "box:1", volumes: [rows:/rows]}}, volumes: {rows: }}'
	on s1 tee notes.yaml <<<"$yaml"
	on s1 docker-compose -f notes.yaml run --rm -T app sh -c 'echo note >/rows/mine'
	on s1 docker-compose -f notes.yaml down
	on s1 dcos compose -f notes.yaml up -d --from-docker
	[ "$(on s1 dcos compose -p notes exec -T app cat /rows/mine)" = note ]
}

test_absolute_paths_are_those_of_the_server_that_gets_the_command() {
	on s3 install -D /dev/stdin /srv/site/page <<<third
	on s3 tee site.yaml <<<'{name: site, services: {web: {image: "box:1", volumes: ["/srv/site:/site:ro"]}}}'
	on s3 dcos compose -f site.yaml up --dry-run | grep '^+ /site/web'
	on s3 dcos compose -f site.yaml up -d | grep 'those of this server'
	[ "$(on s1 dcos compose -p site exec -T web cat /site/page)" = third ]
}

test_case 'three servers, one of them with Docker' start_world
[ "$e2e_failed" != 0 ] || run_tests
end_world
