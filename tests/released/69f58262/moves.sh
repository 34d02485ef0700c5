#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A volume moves while only some roles have left the release ($RELEASED), whose copiers know no key for their digests.
# deep: only a change of the copiers' messages can break it
needs_static=1
. tests/lib/e2e.sh
. tests/lib/replace.sh
. tests/lib/volumes.sh
e2e_cluster=1
e2e_before_end() { replace_end; }

moves_there_and_back() {
	for _ in 1 2; do
		eventually 30 node_of /files
		dcos volume move /files
		cmp "$WORK/file" "$(files_of /files)/file"
	done
}
run_as() { # NODE ROLE EXECUTABLE
	replace_role "$@" TERM
	eventually 30 add_app "/after-$1-$RANDOM" '{instances: 2, constraints: [["hostname", "UNIQUE"]]}'
}

test_new_agents_under_an_old_master() {
	ln -sfn "$RELEASED" "$WORK/bin/dcos-node"
	start_cluster --agents 2 --public-agents 0
	add_app /files "{$(mounting /files)}"
	head -c 1M /dev/urandom | tee "$WORK/file" >"$(files_of /files)/file"
	run_as a1 agent "$E2E_BIN"
	run_as a2 agent "$E2E_BIN"
	moves_there_and_back
}

test_an_old_and_a_new_agent_under_a_new_master() {
	run_as a2 agent "$RELEASED"
	run_as m1 master "$E2E_BIN"
	moves_there_and_back
}

run_tests
