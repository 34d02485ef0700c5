# SPDX-License-Identifier: Apache-2.0
#
# Tests against the released executable, which is built from its commit in this repository.
RELEASED = 7eda56f
$(B)/released/dist/dcos-node:
	@$(call say,BUILD,$(RELEASED))
	$(Q)mkdir -p $(B)/released && git archive $(RELEASED) | tar -x -C $(B)/released
	$(Q)$(MAKE) -C $(B)/released

##@ Test
test-released: all $(B)/released/dist/dcos-node $(D)/.packages-test ## take over what the release runs
	$(Q)RELEASED=$(abspath $(B)/released/dist/dcos-node) tests/run $(wildcard tests/released/*.sh)
