#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The master's CPU time for one deployment, and for the list of projects, with 100 and with 1,000 projects
# of RELEASES (50) releases each (compose_projects.py).
. tests/lib/e2e.sh
. tests/lib/bench.sh
. tests/lib/compose.sh

e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null
push_box >/dev/null 2>&1
master=$(pids_of m1 | awk '$1 == "master" { print $2 }')
measure() { python3 -B tests/bench/compose_projects.py "$master" "$1" "${RELEASES:-50}"; }

read -r few_deploy few_list < <(measure 100) || exit
read -r many_deploy many_list < <(measure 1000) || exit
figure 'a deployment among 1,000 projects' "$many_deploy" 'ms of CPU' 'among 100' "$few_deploy" twice
figure 'the list of 1,000 projects' "$many_list" 'ms of CPU' 'of 100' "$few_list" -
