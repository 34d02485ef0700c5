#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The grid: does each promise hold for every shape of project, on every path? Each run has a project and a log.
#
#   SEED=N            runs in which all pairs of values occur, chosen by plan.py; ONLY=REGEX selects some
#   RUNS="SERVICE:CHECK:DATA:PLACE:SOURCE:PATH:TROUBLE:SETTINGS ..."     these instead; plan.py lists the values
#   SIDE_BY_SIDE=N    projects at a time
#   RULES="NAME..."   only these rules:
#
#   outage     no silent outage    after a minute of failures or crashes, `status` is not clean, and `explain` lists that time
#   alarm      no false alarm      without trouble, no command or release fails, and nothing warns of the service
#   harm       guards do no harm   visitors fail no longer than without the safeguards; strict releases and rollbacks return soon
#   vanishes   nothing vanishes    no acknowledged order is gone unless the output names that loss
#   passed     passed is true      after a trial or proof has passed, the real update or restore serves the buyer
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/builder.sh
. tests/lib/git.sh
. tests/lib/postgres.sh
exec </dev/null
unset DCOS_STEADY
export GIT_SSL_CAINFO=$WORK/ca.crt DCOS_BUILDER=cluster PYTHONPATH=tests/lib
export OUTSIDE=203.0.113.1 # the observers' address, in this test's own network

[ -n "${RUNS:-}" ] || echo "# seed ${SEED:-1}"
RUNS=${RUNS:-$(python3 -B tests/grid/plan.py "${SEED:-1}" | grep -E "${ONLY:-.}")} || exit
has_runs() { [[ $RUNS =~ [:-]($1): ]]; }

app_root() { # DATA [CLIENT]
	local root=$WORK/roots/$1
	builder_root "$root"
	install -D -t "$root/app/cgi-bin" tests/grid/app/*
	echo root:x:0:0::/:/bin/sh >"$root/etc/passwd"
	[ $# = 2 ] || return 0
	{ echo "$2" && libraries_of "$2"; } | xargs realpath -s | xargs cp -L --parents -t "$root"
	ln -s "$2" "$root/bin"
}

make_images() {
	local data
	for data in none files redis etcd; do app_root $data; done
	for data in postgres protected; do ! has_runs $data || app_root $data "$POSTGRES_PREFIX/bin/psql"; done
	! has_runs sqlite || app_root sqlite /usr/bin/sqlite3
	! has_runs mariadb || app_root mariadb /usr/bin/mariadb
	! has_runs mongodb || { app_root mongodb "$(realpath build/deps/applications/mongo4/opt/conda/bin/mongo)" && push_real mongo4; }
	for data in etcd mariadb redis; do ! has_runs $data || push_real $data; done
	! has_runs 'postgres|protected' || push_postgres "$POSTGRES_PREFIX"/bin/{pg_dump,pg_dumpall}
}

export AGENTS=1
! has_runs protected || AGENTS=2
start_grid_cluster() {
	DCOS_SAFEGUARDS=on start_cluster --agents $AGENTS --public-agents 1 --image-dir "$WORK/images" --upstream 127.0.0.1:5399 \
		--role-flag agent.registry-mirror=http://127.0.0.1:5999 --role-flag master.acme-directory=https://127.0.0.1:14000/dir
}
# Each task gets its grace period, as when an installed server goes down. stop_cluster is a power cut.
shut_cluster_down() {
	dcos-node status --json --state-dir "$WORK/state" | jq '.processes[] | select(.role == "agent").pid' | xargs kill -USR2
	# shellcheck disable=SC2016
	timeout 300 bash -c 'until curl -sf "$0" | jq -e "[.frameworks[].tasks[]] == []" | grep -qx true; do sleep 1; done' \
		http://192.168.65.90/mesos/state
	stop_cluster
}
export -f shut_cluster_down start_grid_cluster start_cluster stop_cluster # for reboots and recoveries

set_up() {
	mkdir "$WORK/images"
	! has_runs 'build|shared-build|dockerfile' || builder_image "$WORK/images"
	start_grid_cluster
	dcos package install --yes --wait marathon-lb
	curl -fsS -o "$GIT_SSL_CAINFO" http://192.168.65.90/ca/dcos-ca.crt
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/passphrase" --cron '0 3 29 2 *'
	make_images
}

ip address add $OUTSIDE/32 dev lo
e2e_before_end() { ip address del $OUTSIDE/32 dev lo; }
e2e_cluster=1
test_case 'the cluster starts' set_up
# shellcheck disable=SC2086
[ "$e2e_failed" = 0 ] && python3 -B tests/grid/play.py $RUNS
