#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# From the power cut of the leader of three servers until its address has left a zone in Knot.
set -e
. tests/lib/bench.sh
E2E_NAME=dead_address ONLY='one_command|new_servers|death_of_the_leader' bash tests/faults/visitors_follow.sh >&2
seconds=$(grep -ohP 'left DNS after \K\d+' build/e2e/dead_address/visitors_follow_after_the_death_of_the_leader.log)
figure 'a dead address leaves DNS' "$seconds" s - - '<= 20 s'
