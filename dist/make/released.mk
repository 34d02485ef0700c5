# SPDX-License-Identifier: Apache-2.0
#
# Tests against the previous release. It is built from its commit, once for all checkouts of this user.
RELEASE_COMMIT = 0bb52088
LAST_RELEASE = $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/dcos-node/released/$(RELEASE_COMMIT)/dcos-node
$(LAST_RELEASE): | $(UNPACKED)
	@$(call say,BUILD,release $(RELEASE_COMMIT))
	$(Q)dist/scripts/install-packages musl-tools
	$(Q)dist/scripts/build-released $(RELEASE_COMMIT) $(D)/tar $@

prepare-tests: $(LAST_RELEASE)
test-production: $(LAST_RELEASE)
bench bench-backup_pause bench-operations: $(LAST_RELEASE)
bench bench-backup_pause bench-operations: export RELEASED = $(LAST_RELEASE)

RELEASED_DEEP := $(shell grep -l '^. deep:' tests/released/*.sh)
RELEASED_FILES = $(filter-out $(RELEASED_DEEP) $(if $(STATES),,%/saved_states.sh),$(wildcard tests/released/*.sh))
# CI empties this, since it runs the file beside the year.
ON_SERVERS = tests/production/from_release.sh

##@ Test
test-released: all $(LAST_RELEASE) $(D)/.packages-test $(SERVER_ROOT) $(SERVER_IMAGES) ## upgrade from the previous release; STATES=DIR: also open the states saved there
	$(Q)RELEASED=$(LAST_RELEASE) STATES=$(abspath $(STATES)) E2E_SECONDS=$${E2E_SECONDS:-1800} tests/run $(ON_SERVERS) $(RELEASED_FILES)
test-released-deep: all $(B)/musl/clock $(LAST_RELEASE) $(D)/.packages-test $(SERVER_IMAGES)
	$(Q)RELEASED=$(LAST_RELEASE) E2E_SECONDS=1500 tests/run $(RELEASED_DEEP)
test-deep: test-released-deep
.PHONY: test-released test-released-deep
bench bench-copies: $(LAST_RELEASE)
bench bench-copies: export RELEASED = $(LAST_RELEASE)
