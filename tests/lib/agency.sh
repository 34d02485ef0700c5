# SPDX-License-Identifier: Apache-2.0
# shellcheck shell=bash disable=SC2016,SC2034
#
# One server with many small projects, and the safeguards on. After `. tests/lib/e2e.sh`.
#
#   agency_start [FLAG...]
#   agency_add FIRST LAST [WORKERS]   the projects pFIRST to pLAST. Each has a site with a volume, two of five have
#                                     PostgreSQL unless AGENCY_DATABASES is 0, and workers make up four containers unless WORKERS is 0
#   agency_has_logs COUNT             whether so many databases save their WAL, and have a base backup
#   release_anew PROJECT              changes its site, which takes a restore point
#   pid_of ROLE
. tests/lib/compose.sh
. tests/lib/postgres.sh
e2e_cluster=1
export GIT_CEILING_DIRECTORIES=$WORK
DATABASE_IMAGE=127.0.0.1:5999/postgres:small

# Each container copies one prepared database, which is quicker than initdb. Segments of 1 MB save the disk.
make_database_image() {
	copy_postgres
	install -d -o 999 -g 999 /run/seed
	echo seed:x:999:999::/:/bin/sh >>/etc/passwd
	(cd / && setpriv --reuid 999 --regid 999 --clear-groups initdb -D /run/seed -U shop -A trust --no-locale --no-sync --wal-segsize 1)
	sed -i '/timezone =/d' /run/seed/postgresql.conf
	cp -a /run/seed "$WORK/postgres-image/seed"
	chmod -R a+rX "$WORK/postgres-image/seed"
	sed -i 's,^if \[ ! -s ,[ -s "$PGDATA/PG_VERSION" ] || busybox cp -r /seed/. "$PGDATA"; chmod 700 "$PGDATA"\n&,' \
		"$WORK/postgres-image/usr/local/bin/docker-entrypoint.sh"
	dcos-node image build -t $DATABASE_IMAGE -e "PATH=/usr/local/bin:$POSTGRES_PREFIX/bin:/usr/sbin:/bin" -e "PGDATA=$POSTGRES_DATA" \
		--entrypoint '["docker-entrypoint.sh"]' --cmd '["postgres"]' "$WORK/postgres-image"
	mkdir "$WORK/images"
	dcos-node image save -o "$WORK/images/postgres.tar" $DATABASE_IMAGE
}

agency_start() {
	make_database_image
	start_cluster --agents 1 --public-agents 0 --image-dir "$WORK/images" --upstream 127.0.0.1:5399 \
		--role-flag agent.registry-mirror=http://127.0.0.1:5999 --role-flag master.acme-directory=https://127.0.0.1:14000/dir "$@"
	push_box
	dcos safeguards on --yes --store "$WORK/backups" --passphrase-file "$WORK/pass"
}

write_project() { # NUMBER WORKERS
	local has_database=$((${AGENCY_DATABASES:-1} && ($1 % 5 == 2 || $1 % 5 == 3)))
	mkdir "$WORK/p$1"
	echo first >"$WORK/p$1/code"
	jq -n --argjson n "$1" --argjson db $has_database --argjson workers "$2" --arg image $DATABASE_IMAGE '
		{services: {web: {image: env.BOX, stop_signal: "SIGKILL", volumes: ["data:/data", "./code:/code"], ports: ["\(20000 + $n):80"],
			command: ["sh", "-c", "test -e /data/index.html || echo p\($n) >/data/index.html; exec httpd -f -h /data"]}}, volumes: {data: {}}}
		| if $workers > 0 then .services.worker = {image: env.BOX, stop_signal: "SIGKILL", scale: ($workers - $db)} else . end
		| if $db == 1 then .volumes.rows = {} | .services.db = {image: $image, stop_signal: "SIGINT", volumes: ["rows:\(env.POSTGRES_MOUNT)"],
			command: "postgres -c shared_buffers=1MB -c max_connections=10", environment: {POSTGRES_USER: "shop", POSTGRES_DB: "postgres"}}
		  else . end' >"$WORK/p$1/compose.yaml"
}

agency_add() { # FIRST LAST [WORKERS]
	local n
	for n in $(seq "$1" "$2"); do write_project "$n" "${3:-3}"; done
	seq "$1" "$2" | DCOS_STEADY=0 xargs -P 6 -I@ sh -c 'cd "$WORK/p@" && dcos compose up -d >said 2>&1 || { tail said; exit 1; }'
}

agency_has_logs() { # COUNT
	dcos volume list --json | jq -e "[.[].replicas[]? | select(.kind == \"LOG\" and .state == \"FOLLOWING\")] | length == $1"
}

release_anew() { # PROJECT
	(cd "$WORK/$1" && echo "$RANDOM$RANDOM" >code && DCOS_STEADY=0 dcos compose up -d)
}

pid_of() { dcos-node status --json --state-dir "$WORK/state" | jq -r --arg role "$1" 'first(.processes[] | select(.role == $role)).pid'; }
