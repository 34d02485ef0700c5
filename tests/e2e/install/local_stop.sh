#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# `dcos-node down` lets the services of a local cluster save what they have in memory.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
unset DCOS_UP_STOP_TIMEOUT
e2e_cluster=1

test_a_service_saves_its_data_and_runs_again_after_the_next_up() {
	start_cluster --agents 1 --public-agents 0 --stop-timeout 8s
	push_box
	project shop <<END
services:
  cache:
    image: $BOX
    command: [sh, -c, 'trap "sleep 1; echo saved >/data/dump; exit 0" TERM; echo >/data/ready; sleep 100000 & wait']
    volumes: [data:/data]
  deaf:
    image: $BOX
    command: [sh, -c, 'trap : TERM; while :; do sleep 1; done']
    stop_grace_period: 10m
volumes: {data: {}}
END
	up
	eventually 10 inside cache test -e /data/ready
	stop_cluster
	start_cluster --agents 1 --public-agents 0 --stop-timeout 0
	[ "$(eventually 20 inside cache cat /data/dump)" = saved ]
	eventually 20 inside deaf test -e /bin
}

run_tests
