# SPDX-License-Identifier: Apache-2.0
#
# The team test: tests/sim/team.c and projects.c in the simulator, and tests/team on a local cluster.
TEAM_IMAGES = $(D)/buildah/image.tar $(patsubst %,$(D)/servers/%/index.json,django node-red postgres redis traefik)

test-team: all $(B)/musl/sim $(TEAM_IMAGES)  ## several people change one project, by seed; SEEDS=from-to
	$(Q)for suite in team projects; do $(B)/musl/sim $$suite $(or $(SEEDS),1-10000) || exit; done
	$(Q)E2E_SECONDS=3600 tests/run tests/team/team.sh
	$(Q)E2E_SECONDS=3600 SEEDS=phases tests/run tests/team/team.sh tests/team/pushed_programs.sh
mutants-team:                                ## put mended faults of releases back, see that the simulator finds them
	$(Q)tests/mutants/run tests/mutants/team.list $(B)/mutants $(D) $(MUTANTS)
test-deep: test-team mutants-team
.PHONY: test-team mutants-team
