#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What a restore point and a trial add to a release, and a major upgrade beside a dump and restore by hand.
# PARTS chooses among them. SIZES_MB are those of the protected volume, and SCALE is pgbench's.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1
unset DCOS_STEADY
: "${PARTS:=trial upgrade point}" "${SIZES_MB:=1024 10240}" "${SCALE:=70}" "${ROUNDS:=3}"

timed() { # FILE COMMAND...: adds its milliseconds to the file
	local start
	start=$(now_ms)
	"${@:2}" >&2
	echo $(($(now_ms) - start)) >>"$1"
	echo "$1: $(tail -1 "$1") ms at load $(cut -d' ' -f1 /proc/loadavg)" >&2
}
excess() { paste "$1" "$2" | awk '{ print $1 - $2 }' | median; }

# Its program starts within milliseconds. Another TAG saves a point, and another NOTE does not.
start_site() { # NAME
	project "$1" <<END
services:
  web:
    image: ${BOX%1}\${TAG:-1}
    command: httpd -f -h /data
    stop_signal: SIGKILL
    environment: [NOTE]
    healthcheck: {test: [CMD, test, -d, /data]}
    volumes: [data:/data]
    x-dcos: {domain: "$1.test:80"}
volumes: {data: }
END
	up >&2
}

fill() { # VOLUME MB
	local files
	files=$(files_of "$1")
	while [ "$(du -sm "$files/" | cut -f1)" -lt "$2" ]; do
		dd if="$WORK/noise" of="$files/$EPOCHREALTIME" bs=8M oflag=direct conv=fsync status=none
	done
}

measure_point() {
	local size tag=1 note=0
	start_site wiki
	dcos volume protect --yes --no-standby /wiki/data >&2
	for size in $SIZES_MB; do
		fill /wiki/data "$size"
		for _ in $(seq $((2 * ROUNDS + 1))); do
			note=$((note + 1))
			NOTE=$note TAG=$tag timed "plain$size" up
			tag=$((3 - tag))
			NOTE=$note TAG=$tag timed "saved$size" up
			dcos compose releases --json | jq -e '.[-2].point == null and last.point.volumes == ["/wiki/data"]' >&2
		done
		figure "a point of $size MB adds to a release" "$(excess "saved$size" "plain$size")" ms - - '< 1000'
	done
}

measure_trial() {
	start_site blog
	for _ in $(seq "$ROUNDS"); do TAG=2 timed empty up --try-only; done
	figure 'a whole trial without data' "$(median <empty)" ms - - '<= 5000'
	fill /blog/data 512
	for _ in $(seq "$ROUNDS"); do
		timed copied dcos compose clone blog copy --with-data --sealed --domain copy.test
		dcos compose -p copy down -v --purge >&2
		TAG=2 timed tried up --try-only
	done
	figure 'a trial adds to a clone with 512 MB' "$(excess tried copied)" ms - - '<= 5000'
}

# A second server takes the dump through a pipe. Nothing is compared, and no client is switched over.
by_hand() {
	export COMPOSE_FILE=compose.yaml:new.yaml
	dcos compose up --wait new
	inside new sh -ec 'PGPASSWORD=secret pg_dumpall -h db -U shop | psql -qU other -v ON_ERROR_STOP=1; psql -U shop -c ANALYZE'
	unset COMPOSE_FILE
}

by_command() {
	dcos compose up -d --upgrade-postgres
	eventually 10 sql 'SHOW server_version' | grep ^17
}

measure_upgrade() {
	local size
	{
		push_postgres
		start_shop
		pgbench -qi -I dtGvp -s "$SCALE" -h "$(door)"
		sql CHECKPOINT
		push_upgrade 17
	} >&2
	size=$(sql "SELECT pg_size_pretty(pg_database_size('shop'))")
	for round in $(seq "$ROUNDS"); do
		cat >new.yaml <<END
services:
  new:
    image: $POSTGRES_IMAGE
    stop_signal: SIGKILL
    environment: {POSTGRES_USER: other, POSTGRES_PASSWORD: secret}
    healthcheck: {test: pg_isready -h 127.0.0.1}
    volumes: ["new$round:$POSTGRES_MOUNT"]
volumes: {new$round: }
END
		[ "$round" = 1 ] || dcos compose rollback --with-data --yes >&2
		eventually 10 sql CHECKPOINT
		timed by_hand by_hand
		dcos compose -f compose.yaml -f new.yaml rm -sf new >&2
		eventually 10 dcos volume remove --yes "/shop/new$round" >&2
		dcos volume remove --purge --yes "/shop/new$round" >&2
		POSTGRES_IMAGE=${POSTGRES_IMAGE%17}15 up >&2 # the rollback's target lacks `new`
		timed by_command by_command
	done
	figure "PostgreSQL 15 to 17 with $size" "$(median <by_command)" ms 'by hand' "$(median <by_hand)" '<= 1.2 x'
}

(
	set -eo pipefail
	shopt -s inherit_errexit
	start_cluster --agents 1 --public-agents 0 >&2
	push_box >&2
	dcos-node image build -t "${BOX%1}2" -e NEW=1 --push --own-registry 192.168.65.90:5000 "$WORK/box" >&2
	head -c 128M /dev/urandom >"$WORK/noise"
	for part in $PARTS; do "measure_$part"; done
)
