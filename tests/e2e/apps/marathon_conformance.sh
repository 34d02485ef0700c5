#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# What Marathon's and Metronome's own tests pin down of their APIs, phrase by phrase: tests/conformance/marathon.py and metronome.py.
# CONFORMANCE="create kill" runs only those. marathon_model.py compares random changes with a model.
. tests/lib/e2e.sh

test_case 'a cluster' 'start_cluster --agents 2 --public-agents 0'
e2e_cluster=1
conforms() { python3 tests/conformance/rest.py "$1" "http://192.168.65.90:$2" ${CONFORMANCE:-} || e2e_failed=$((e2e_failed + 1)); }
conforms marathon 8080
conforms metronome 9000
CONFORMANCE="" conforms marathon_model 8080
