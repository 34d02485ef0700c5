#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Random definitions of apps and pods, compared with tables of what Marathon takes. SEED=7 COUNT=100000 tries others.
. tests/lib/e2e.sh

test_case 'a cluster' 'start_cluster --agents 1 --public-agents 0'
e2e_cluster=1

compare() { python3 tests/lib/marathon_rules.py "$(dcos config show core.dcos_url)/service/marathon" "tests/data/$1" "${SEED:-1}" "${COUNT:-2000}"; }

test_case 'apps are taken and refused as Marathon does it' 'compare marathon_rules'
test_case 'pods too' 'compare marathon_pod_rules'
