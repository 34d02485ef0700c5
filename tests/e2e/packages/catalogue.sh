#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Every package of the built-in catalogue is installed, upgraded, killed, drained, copied and removed. ONLY="redis nginx": only those.
needs_static=1
. tests/lib/package_images.sh
packages=${ONLY:-redis postgresql nginx prometheus minio seaweedfs gitea mosquitto mysql}
[ -n "${E2E_INSIDE:-}" ] || programs_fetch $packages
. tests/lib/e2e.sh
. tests/lib/package_data.sh
export DCOS_PLAIN_HTTP=192.168.65.1             # curl uses HTTP here, also in strict mode

export MESOS_DOCKER_STORE_DIR=$WORK/store DCOS_OWN_REGISTRY=192.168.65.90:5000 OWN=registry.component.thisdcos.directory:5000
test_case 'a cluster whose agents ask its own registry for images of Docker Hub, started with a strict umask' '
	(umask 077 && start_cluster --agents 1 --public-agents 0 --role-flag agent.registry-mirror=http://192.168.65.90:5000)
'
e2e_cluster=1
e2e_before_end() { kill "$(cat "$WORK/www.pid" 2>/dev/null)" 2>/dev/null; }

test_case 'MinIO comes from an archive, unless an option names another image' '
	image_of() { dcos package describe --app --render "$@" minio | jq -r .container.docker.image; }
	image_of | grep "^bitnamilegacy/minio:"
	[ "$(image_of --options="{\"minio\": {\"image\": \"own/minio:1\"}}")" = own/minio:1 ]
'

test_case 'MinIO, Mosquitto and nginx give their group a URL' '
	for row in "minio http://admin:word@ 9000" "mosquitto mqtt://mqtt:word@ 1883" "nginx http:// 80"; do
		read -r name login port <<<"$row"
		dcos security secrets create --value word "team/$name/password"
		dcos package install --yes --app-id "/team/$name" --options "{\"service\": {\"cpus\": 1000}}" "$name"      # it never starts
		[ "$(dcos security secrets get "team/$name-url")" = "${login}team$name.marathon.l4lb.thisdcos.directory:$port/" ]
	done
	dcos marathon group remove --force --wait /team
'

copy_data() {
	case $1 in
	redis | postgresql | mysql) dcos package dump "$1" "$WORK/copy" && grep -a kept "$WORK/copy" ;;
	nginx) ;;
	*) dcos volume export "/$1" "$WORK/copy" ;;
	esac
}
restore_dump() {                             # PACKAGE COMMAND...: that empties the database
	not dcos package restore "$1" "$WORK/copy" 2>"$WORK/err"
	grep "is not empty" "$WORK/err"
	"${@:2}"
	not dcos package restore "$1" /dev/null
	head -c 60 "$WORK/copy" | not dcos package restore "$1"
	dcos package restore "$1" "$WORK/copy"
}
restore_volume() {
	dcos volume import --yes "/$1" "$WORK/copy"
	eventually 180 healthy "$1"
}
# As for another major version: a new installation with another password, which its group finds in one secret.
restore_elsewhere() {
	dcos package install --yes --wait --app-id=/shop/db --options='{"service": {"cpus": 0.5}}' postgresql | grep shop/db-url
	dcos package restore --app-id=/shop/db postgresql "$WORK/copy"
	dcos marathon app show postgresql | jq '{id: "/shop/web", cpus: 0.1, mem: 64, cmd: "exec sleep 1000", container: {type: "MESOS", docker: {image: .container.docker.image}},
		secrets: {db: {source: "shop/db-url"}}, env: {DATABASE_URL: {secret: "db"}}}' | dcos marathon app add --wait
	eventually 10 in_task shop/web 'psql "$DATABASE_URL" -c "table t" | grep kept'
	not dcos package update --app-id=/shop/db --options='{"postgresql": {"image": "postgres:18.1"}}' postgresql 2>"$WORK/err"
	grep "dcos package dump" "$WORK/err"
	echo several words >"$WORK/pass"
	dcos backup create --store "$WORK/backups" --passphrase-file "$WORK/pass"
	grep -x kept "$WORK"/backups/*/shop-db-data.*.dump
	dcos package update --app-id=/shop/db --options='{"service": {"share_url": false}}' postgresql
	not dcos security secrets get shop/db-url
	not dcos security secrets get postgresql-url
	dcos marathon group remove --force --wait /shop
	eventually 20 sh -c 'dcos volume show /shop/db | grep trash'
	dcos package install --yes --app-id=/shop/db postgresql 2>"$WORK/err"
	grep "dcos volume restore /shop/db" "$WORK/err"
	dcos marathon group remove --force --wait /shop
}
# Lose what was written, and bring the copy back.
restore_data() {
	case $1 in
	redis)
		in_task redis "redis-cli config get maxmemory-policy" | grep noeviction
		restore_dump redis in_task redis "redis-cli del k"
		;;
	postgresql)
		restore_dump postgresql in_task postgresql "psql -U postgres -c 'drop table t'"
		restore_elsewhere
		;;
	mysql)
		restore_dump mysql sql "drop table t; drop user reader"
		in_task mysql "MYSQL_PWD=word mysql -h 127.0.0.1 -u reader app -e 'table t'"
		;;
	minio | seaweedfs)
		s3 bucket/object -X DELETE
		not s3 bucket/object
		restore_volume "$1"
		;;
	gitea)
		in_task gitea "su git -c 'gitea admin user create --username later --password secret-gitea --email b@example.com'"
		in_task gitea "rm -rf /data/git/lfs/ab"
		restore_volume gitea
		restored() { in_task gitea "su git -c 'gitea admin user list'" >"$WORK/users" && not grep later "$WORK/users"; }
		eventually 60 restored
		eventually 60 in_task gitea "ls /data/git/lfs/ab/object"
		;;
	mosquitto)
		in_task mosquitto "mosquitto_pub -u mqtt -P $(password mosquitto) -r -n -t kept"
		restore_volume mosquitto
		;;
	prometheus)
		in_task prometheus "touch /prometheus/wal/new"
		dcos security enable strict      # it collects there, too, by the login that its tasks have
		restore_volume prometheus
		eventually 60 in_task prometheus "[ ! -e /prometheus/wal/new ]"
		closed=$(date +%s)
		collects() { prometheus_api "query?query=timestamp(up%7Bdcos_role!=%27%27%7D==1)%3E$closed" | grep "\"job\":\"cluster\""; }
		eventually 120 collects
		dcos security disable
		;;
	nginx)                               # a site of one's own: nothing else of the sandbox is served
		mkdir -p "$WORK/site/.well-known"
		touch "$WORK/site/.well-known/security.txt"
		echo "a page for nginx" >"$WORK/site/index.html"
		tar -C "$WORK/site" -czf "$WORK/site.tar.gz" index.html .well-known
		python3 -m http.server --bind 192.168.65.1 --directory "$WORK" 8099 >"$WORK/www.log" 2>&1 &
		echo $! >"$WORK/www.pid"
		echo "{\"nginx\": {\"content_url\": \"http://192.168.65.1:8099/site.tar.gz?signature=1\"}}" >"$WORK/options.json"
		dcos package update --options="$WORK/options.json" nginx
		eventually 180 healthy nginx
		own_page() { in_task nginx "wget -qO- http://127.0.0.1/" | grep -x "a page for nginx"; }
		eventually 60 own_page
		in_task nginx "wget -qO- http://127.0.0.1/.well-known/security.txt"
		not in_task nginx "wget -qO- http://127.0.0.1/stderr"
		not in_task nginx "wget -qO- http://127.0.0.1/.site.tar"
		;;
	esac
}
healthy() { dcos marathon app show "$1" | jq -e '.tasksHealthy == 1 and (.deployments | length) == 0'; }
gone() { ! dcos marathon app show "$1" 2>/dev/null; }

for package in $packages; do
	test_case "$package is installed, upgraded, killed, drained, copied and removed" '
		versions=$(dcos package describe --package-versions "$package" | jq -r "reverse | .[]")
		built=
		for version in $versions; do
			image=$(dcos package describe --app --render --package-version="$version" "$package" | jq -r .container.docker.image)
			case $image in */*) image=$OWN/$image ;; *) image=$OWN/library/$image ;; esac
			if [ "$built" ]; then dcos-node image tag "$built" "$image"; else package_image "$package" "$image"; built=$image; fi
			dcos-node image push "$image"
		done
		rm -rf "$WORK/images/$package" "$WORK/store"
		choose_password "$package"
		dcos package install --yes --package-version="$(echo "$versions" | head -1)" "$package"
		eventually 180 healthy "$package"
		eventually 20 write_data "$package"
		eventually 60 read_data "$package"
		dcos package update --package-version="$(echo "$versions" | tail -1)" "$package"
		eventually 180 healthy "$package"
		eventually 60 read_data "$package"
		case $package in redis | gitea)              # their older versions cannot read the data
			not dcos package update --package-version="$(echo "$versions" | head -1)" "$package" 2>"$WORK/err"
			grep "does not support a change from version" "$WORK/err"
		esac
		before=$(dcos marathon app show "$package" | jq -r ".tasks[0].id")
		expect 200 DELETE "/service/marathon/v2/apps/$package/tasks/$before"
		replaced() { dcos marathon app show "$package" | jq -e --arg before "$before" ".tasks | length == 1 and .[0].id != \$before"; }
		eventually 60 replaced
		eventually 180 healthy "$package"
		eventually 60 read_data "$package"
		agent=$(dcos node --json | jq -r ".[0].id")
		dcos node drain --force --wait "$agent"
		dcos node reactivate "$agent"
		eventually 180 healthy "$package"
		eventually 60 read_data "$package"
		eventually 20 copy_data "$package"
		restore_data "$package"
		eventually 60 read_data "$package"
		dcos package uninstall --yes "$package"
		eventually 60 gone "$package"
	'
done
