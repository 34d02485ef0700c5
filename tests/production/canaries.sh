#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Who can see a secret, or act as production? A project has a random word in each place where users keep secrets.
# s1 is installed; with BY_HAND=yes, s1 and s2 run the roles as dist/docs/roles-single.md starts them, and a registry.
# shellcheck disable=SC2016
needs_static=1
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/lib/builder.sh
. tests/production/outside.sh
. tests/production/team.sh
. tests/production/push_step.sh
exec </dev/null

HOSTS=(s1 ${BY_HAND:+s2}) WORKER=${HOSTS[-1]} MASTER=10.9.0.11 NEIGHBOUR=10.9.0.99
LOOKERS=(reader other previews)
for place in environment dotenv env_file stored secret mounted argument copied login receiver row; do
	echo "$place $(openssl rand -hex 12)"
done >"$WORK/words"
mkdir "$WORK"/{seen,output}
echo s1 >"$WORK/terminal"

word() { awk -v place="$1" '$1 == place { print $2 }' "$WORK/words"; }
canaries() { python3 -B "$E2E_TOP/tests/production/canaries.py" "$@"; }
holds_no_word() { # PATH...
	canaries find "$WORK/words" "$@" >"$WORK/found"
	not grep . "$WORK/found"
}
holds_only_images_and_data() { canaries find "$WORK/words" "$@" | not grep -Ev '^(argument|copied|row) '; } # PATH...
holds() { # PATH PLACE...
	local place
	canaries find "$WORK/words" "$1" >"$WORK/found"
	for place in "${@:2}"; do grep -q "^$place " "$WORK/found" || { echo "$place is not in $1"; return 1; }; done
}
type_in() { on s1 env -C shop DCOS_INSECURE_REGISTRY="$INTERNET" DCOS_REGISTRY_MIRROR="http://$INTERNET:5000" DCOS_BUILDER=cluster "$@"; }
as() { type_in env DCOS_DIR=/root/guest DCOS_ACS_TOKEN="$(<"$WORK/token.$1")" timeout 20 dcos "${@:2}"; } # USER ARGUMENT...
kept() { "$@" 2>&1 | tee -a "$WORK/output/commands"; }
init_of() { cat "$SERVERS/$1.init"; }
from() { nsenter --net --target "$1" python3 -B tests/production/canaries.py "${@:2}"; } # PID ARGUMENT...
inside() { dcos compose --group "/$(dirname "$1")" -p "${1##*/}" exec -T "${@:2}"; }     # PROJECT SERVICE COMMAND...
address_of() { dcos marathon task list --json "$1" | jq -er '.[0].ipAddresses[0].ipAddress'; }
pid_of() { pgrep -x httpd | sed 's,.*,/proc/&/environ,' | xargs grep -lzsFx "MARATHON_APP_ID=$1" | sed -n 1p | cut -d/ -f3; }

start_by_hand() { # SERVER SECTION
	awk -v title="## $2" '/^## / { here = $0 == title } /^```/ { inside = /bash/; next } here && inside' dist/docs/roles-single.md |
		sed "s,dcos-node agent,& --registry-mirror http://$INTERNET:5000 --insecure-registry $INTERNET,; s/lb log/& registry/" >"$WORK/commands"
	on "$1" bash -eux -c "$(<"$WORK/commands")"
}

start_cluster_of_servers() {
	local host
	for host in "${HOSTS[@]}"; do server "$host"; done
	if [ -z "${BY_HAND:-}" ]; then
		put s1 "$WORK/pebble.pem"
		on s1 env -u DCOS_HTTPS dcos-node install server "${OWN_SERVICES[@]}" --role-flag "agent.insecure-registry=$INTERNET"
		return
	fi
	for host in s1 s2; do start_by_hand $host 'On each server'; done
	start_by_hand s1 'On the master' >"$WORK/welcome"
	eventually 20 grep '>token' "$WORK/welcome"
	on s2 sh -c "$(grep '>token' "$WORK/welcome")"
	start_by_hand s2 'On the agent'
	eventually 20 on s1 sh -c 'dcos node | grep 10.9.0.12'
}

write_project() {
	local shop=$WORK/shop
	builder_root "$shop/root"
	printf '%s\n' 'FROM scratch' 'COPY root /' 'COPY . /app' 'ARG ARGUMENT' 'RUN echo $ARGUMENT >/built' >"$shop/Dockerfile"
	printf '%s\n' .env '*.txt' '*.yaml' .git >"$shop/.dockerignore"
	word copied >"$shop/settings.py"
	echo "DOTENV=$(word dotenv)" >"$shop/.env"
	echo "FROM_FILE=$(word env_file)" >"$shop/variables.txt"
	word secret >"$shop/secret.txt"
	word mounted >"$shop/mounted.txt"
	cat >"$shop/compose.yaml" <<-END
		services:
		  web:
		    build: {context: ., args: {ARGUMENT: "\${ARGUMENT}"}}
		    command: httpd -f -h /bin
		    init: true
		    healthcheck: {test: "true", interval: 1s}
		    environment: {PLAIN: "$(word environment)", DOTENV: "\${DOTENV}", STORED: "\${STORED}"}
		    env_file: variables.txt
		    secrets: [key]
		    volumes: ["./mounted.txt:/mounted:ro"]
		  db:
		    image: $INTERNET:5002/box:1
		    command: httpd -f -p 5432 -h /data
		    init: true
		    healthcheck: {test: "true", interval: 1s}
		    ports: ["5432:5432"]
		    volumes: ["data:/data"]
		secrets: {key: {file: secret.txt}}
		volumes: {data: }
	END
	cat >"$WORK/plain.yaml" <<-END
		services:
		  web: {image: "box:1", command: httpd -f -h /bin, init: true, expose: [80], healthcheck: {test: "true", interval: 1s}, environment: [STORED]}
	END
	mkdir "$WORK/.docker"
	jq -n --arg login "user:$(word login)" '{auths: {"\(env.INTERNET):5002": {auth: ($login | @base64)}}}' >"$WORK/.docker/config.json"
	put s1 "$shop" "$WORK/plain.yaml" "$WORK/.docker"
}

git_push() { # TOKEN BRANCH: commits all files
	type_in git add -A
	type_in git -c user.name=Developer -c user.email=developer@example.com commit -q --allow-empty -m Change
	kept type_in git -c http.version=HTTP/1.1 -c http.sslCAInfo=/var/lib/dcos/identity/ca.pem push "https://git:$1@$MASTER/git/shop.git" "HEAD:refs/heads/$2"
}

test_a_cluster_starts_with_its_defaults() {
	local name
	start_internet
	start_empty_mirror
	ip addr add $NEIGHBOUR/24 dev private
	builder_root "$WORK/box"
	for name in box library/box; do
		DCOS_INSECURE_REGISTRY=$INTERNET dcos-node image build --store-dir "$WORK/store" -t "$INTERNET:5000/$name:1" --push "$WORK/box"
	done
	REGISTRY_PASSWORD=$(word login) daemon front python3 tests/lib/registry_front.py "$INTERNET:5000" "$WORK/asked" "5002:token+realm=$INTERNET"
	daemon door socat "TCP-LISTEN:5002,bind=$INTERNET,fork" TCP:127.0.0.1:5002
	daemon receiver socat -v "TCP-LISTEN:9099,bind=$INTERNET,fork,reuseaddr" 'SYSTEM:echo HTTP/1.0 200 OK; echo; sleep 1'
	start_cluster_of_servers
	write_project
	use_mirrored_builder
}

test_the_project_has_a_release_and_a_failed_one() {
	kept dcos alert add "http://$INTERNET:9099/$(word receiver)" --name pager
	kept dcos alert test pager
	kept dcos compose env set "STORED=$(word stored)" "ARGUMENT=$(word argument)"
	kept dcos compose up -d --wait
	word row | inside shop db sh -c 'cat >/data/row'
	not kept dcos compose -f compose.yaml -f - up -d --wait <<-END
		services: {web: {command: "false", healthcheck: {test: "false"}, environment: {PLAIN: "$(word environment) again"}}}
	END
}

test_it_is_pushed_and_has_a_backup_a_clone_and_a_preview() {
	dcos compose remote
	dcos compose token create laptop >"$WORK/token.laptop"
	echo "repository $(tail -c 25 "$WORK/token.laptop")" >>"$WORK/words"
	type_in git init -q -b main
	git_push "$(<"$WORK/token.laptop")" main
	on s1 sh -c 'echo a made-up passphrase >passphrase'
	kept dcos backup schedule --store /var/backups/dcos --passphrase-file ../passphrase --now
	kept dcos compose clone shop staging --with-data
	dcos compose previews on preview.example.com
	dcos compose token create outsider --previews >"$WORK/token.previews"
	type_in sh -c 'git checkout -q --orphan topic && git rm -qrf . && cp ../plain.yaml compose.yaml'
	git_push "$(<"$WORK/token.previews")" topic
	type_in git checkout -q main
	[ -n "${BY_HAND:-}" ] || grep 'topic.preview.example.com has no certificate' "$WORK/output/commands"
}

test_it_has_a_reader_and_a_neighbour() {
	local user
	for user in admin2 reader other; do
		dcos security org users create --password "made-up-$user" $user
		on s1 curl -fsSk --json "{\"uid\": \"$user\", \"password\": \"made-up-$user\"}" https://$MASTER/acs/api/v1/auth/login |
			jq -er .token >"$WORK/token.$user"
	done
	dcos security org groups add-user superusers admin2
	dcos security org users grant reader /shop read
	dcos security org users grant other /blog full
	type_in env DCOS_DIR=/root/guest dcos cluster setup https://$MASTER --no-check --username other --password made-up-other
	dcos compose -p blog -f ../plain.yaml up -d --wait
}

names() { # what fills the placeholders of the routes
	local task image digest
	task=$(dcos task --json shop/web | jq -e 'map(select(.id | startswith("shop_web")))[0]')
	image=$(dcos marathon app show /shop/web | jq -er .container.docker.image)
	digest=$(on s1 curl -fsSk -H "Authorization: token=$(<"$WORK/token.admin2")" -H 'Accept: application/vnd.oci.image.manifest.v1+json' \
		"https://$MASTER/v2/shop/web/manifests/${image#*@}" | jq -er .config.digest)
	echo shop shop/web staging default "${image#*@}" "$digest" shop.git/info/refs
	jq -r '.id, .statuses[-1].container_status.container_id.value' <<<"$task"
	dcos marathon app show /shop/web | jq -r .version
}

sweep() { # read|act USER
	# shellcheck disable=SC2046
	from "$(init_of s1)" "$1" "$(<"$WORK/token.$2")" "$MASTER${BY_HAND:+,10.9.0.12}" $(<"$WORK/names")
}

read_only_commands() { # USER
	local command
	while read -r command; do
		echo "dcos $command"
		# shellcheck disable=SC2086
		as "$1" $command </dev/null 2>&1 || true
	done <<-END
		compose -p shop ps --json
		compose -p shop logs
		compose -p shop env list --values
		compose -p shop releases --json
		compose -p shop releases 1
		compose -p shop images
		compose -p shop explain
		compose -p shop builds --json
		compose -p shop builds log
		compose -p shop follow --json
		compose -p shop production show
		compose -p shop token list --json
		compose -p shop files 1 /root/files-$1
		compose -p shop exec -T web sh -c env;cat</mounted;cat</built;cat</app/settings.py;cat</run/secrets/key
		compose -p shop exec -T db cat /data/row
		compose -p shop cp db:/data/row /root/files-$1/row
		compose ls --json
		marathon app show /shop/web
		marathon app list --json
		marathon group show /shop
		marathon debug list --json
		task --all --json
		task log --all shop stderr
		task ls --all shop
		log search shop --since 1h
		explain /shop/web
		status --json
		alert list --json
		backup list --json
		volume list --json
		export /shop
	END
	on s1 sh -c "find files-$1 -type f -exec cat {} + || true"
}

test_the_administrator_finds_each_word() {
	names >"$WORK/names"
	sweep read admin2 >"$WORK/seen/routes"
	holds "$WORK/seen/routes" environment dotenv env_file stored secret mounted argument
	read_only_commands admin2 >"$WORK/seen/commands"
	holds "$WORK/seen/commands" environment dotenv env_file stored secret mounted argument copied row
	holds "$WORK/asked" login
	holds "$WORK/receiver.err" receiver
	holds "$WORK/token.laptop" repository
}

test_no_route_and_no_command_shows_a_word_to_others() {
	local user
	for user in "${LOOKERS[@]}"; do
		sweep read "$user" >"$WORK/seen/$user"
		read_only_commands "$user" >>"$WORK/seen/$user"
	done
	grep -aq '^200 GET .*/v2/apps/shop/web .*PLAIN' "$WORK/seen/reader"
	inside shop-previews/topic web env >"$WORK/seen/preview"
	holds_no_word "$WORK"/seen/{reader,other,previews,preview}
}

test_no_port_tells_a_container_a_neighbour_or_the_internet() {
	local host app
	for host in "${HOSTS[@]}"; do
		canaries listeners "$(init_of "$host")" "$(public_ip "$host")" "$(private_ip "$host")"
		printf '%s 5432\n' "$(public_ip "$host")" "$(private_ip "$host")"
	done >"$WORK/listeners"
	echo "$(address_of /shop/db) 5432" >>"$WORK/listeners"
	from "$(pid_of /shop/web)" knock "$WORK/listeners" >"$WORK/seen/own"
	holds "$WORK/seen/own" row
	canaries knock "$WORK/listeners" >"$WORK/seen/strangers"
	for app in /blog/web /staging/web /shop-previews/topic/web; do
		from "$(pid_of $app)" knock "$WORK/listeners" >>"$WORK/seen/strangers"
	done
	holds_no_word "$WORK/seen/strangers"
	not grep -aoP '^200 GET \S+(?<!/row) ' "$WORK/seen/strangers"
}

test_a_copy_stays_a_copy() {
	local fetch=(timeout 3 wget -O /dev/null) row
	row=http://$(address_of /shop/db):5432/row
	inside shop web "${fetch[@]}" "http://$INTERNET:9099/provider"
	inside shop web "${fetch[@]}" "$row"
	inside staging web "${fetch[@]}" http://db:5432/row
	not inside staging web "${fetch[@]}" "http://$INTERNET:9099/provider"
	not inside staging web "${fetch[@]}" "$row"
	not inside shop-previews/topic web "${fetch[@]}" "$row"
}

project_state() {
	dcos marathon group show /shop | jq -S '.apps | map({id, version, instances})'
	dcos marathon task list --json | jq 'map(.id | select(startswith("shop_"))) | sort'
	dcos compose releases --json | jq length
	dcos compose env list --values
	dcos compose token list --json | jq 'map(.name)'
	dcos compose follow --json | jq .branch
	inside shop db cat /data/row
}

test_nobody_acts() {
	local user command
	project_state >"$WORK/before"
	for user in "${LOOKERS[@]}"; do
		for command in 'up -d' restart stop 'scale web=2' 'rollback 1' 'env set STORED=x' 'run web true' 'maintenance on' 'down -v --purge'; do
			# shellcheck disable=SC2086
			not as "$user" compose -p shop $command >>"$WORK/seen/acts" 2>&1
		done
		not git_push "$(<"$WORK/token.$user")" main
		sweep act "$user" >>"$WORK/seen/acts"
	done
	project_state | diff "$WORK/before" -
	holds_no_word "$WORK/seen/acts"
}

test_output_alerts_logs_a_bundle_the_state_and_its_backup_hold_no_word() {
	local host
	dcos diagnostics create
	dcos diagnostics download --output /root/bundle.zip
	on s1 cat bundle.zip >"$WORK/output/bundle.zip"
	grep -v "^POST /$(word receiver)" "$WORK/receiver.err" >"$WORK/output/alerts"
	for host in "${HOSTS[@]}"; do
		on "$host" sh -c 'journalctl --no-pager; cat /var/lib/dcos/*.log || true' >"$WORK/output/$host"
	done
	holds_no_word "$WORK/output" "$SERVERS/s1/var/lib/dcos/master"
	# A local store, which only root can read, has the volumes and the images as they are.
	[ "$(on "$WORKER" stat -c %a /var/backups/dcos)" = 700 ]
	holds_only_images_and_data "$SERVERS/$WORKER/var/backups/dcos"
}

# What stays is the volumes in the trash, and the registry's blobs until it collects them.
test_a_purge_leaves_no_variable_and_no_file() {
	local caches=$SERVERS/$WORKER/var/lib/mesos/slave/build-caches
	holds "$caches" copied
	kept dcos compose -p staging down -v --purge
	kept dcos compose down -v --purge
	eventually 20 holds_no_word "$caches"
	holds_no_word "$WORK/output"
	sweep read reader >"$WORK/seen/purged"
	holds_no_word "$WORK/seen/purged"
	holds_only_images_and_data "$SERVERS/$WORKER"/var/lib/{dcos,mesos}
}

# Each edge needs these keys, so the state has them in clear.
test_keys_for_the_edge_reach_no_reader_and_a_checkout_makes_a_sealed_clone() {
	on s1 sh -c 'cat >keyed.yaml' <<-END
		services:
		  web: {image: "box:1", command: httpd -f -h /bin, init: true, expose: [80], healthcheck: {test: "true", interval: 1s},
		    environment: {KEY: "\${KEY}"}, x-dcos: {domain: keyed.example.com, edge: {ACME: false, REQUEST_HEADERS: "X-Key: \${KEY}"}}}
	END
	keyed() { kept type_in env "KEY=$1" dcos compose -f ../keyed.yaml "${@:2}"; } # KEY ARGUMENT...
	keyed "$(word dotenv)" -p shop up -d
	keyed "$(word stored)" -p shop up -d
	printf '%s\n' shop shop/web "$(dcos marathon task list --json /shop/web | jq -r '.[0].id')" >"$WORK/names"
	sweep read admin2 >"$WORK/seen/keyed"
	grep -aq "X-Key: $(word stored)" "$WORK/seen/keyed"
	sweep read reader | grep -av '^data: .*"subscriber":' >"$WORK/seen/keyed" # the edges' feed answers the nodes' addresses, whoever asks
	grep -aq 'REQUEST_HEADERS' "$WORK/seen/keyed"
	holds_no_word "$WORK/seen/keyed" "$WORK/output"

	keyed "$(word stored)" -p branch up -d --clone-of shop
	inside shop web timeout 3 wget -O /dev/null "http://$INTERNET:9099/provider"
	not inside branch web timeout 3 wget -O /dev/null "http://$INTERNET:9099/provider"
}

run_tests
outside_end
