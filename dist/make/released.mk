# SPDX-License-Identifier: Apache-2.0
#
# Tests against the released executables. They are built from their commits, once for all checkouts of this user.
RELEASES = 7eda56f 8d0dbe67 86a8e349 69f58262 9fdf9178
RELEASED_DIR = $(or $(XDG_CACHE_HOME),$(HOME)/.cache)/dcos-node/released
released = $(1:%=$(RELEASED_DIR)/%/dcos-node)
LAST_RELEASE = $(call released,$(lastword $(RELEASES)))
$(RELEASED_DIR)/%/dcos-node: | $(UNPACKED)
	@$(call say,BUILD,release $*)
	$(Q)dist/scripts/install-packages musl-tools
	$(Q)dist/scripts/build-released $* $(D)/tar $@

prepare-tests: $(call released,$(RELEASES))
test-production: $(LAST_RELEASE)
test-compose: $(call released,8d0dbe67)

# A run is a file of tests/released with one release: RELEASE/FILE. The files in a release's folder are only for that release.
# CI runs each common file with the last release, and one with the older ones. The other runs repeat these, so test-deep has them.
COMMON_FILES = $(notdir $(wildcard tests/released/*.sh))
ALL_RUNS = $(foreach r,$(RELEASES),$(addprefix $(r)/,$(COMMON_FILES) $(notdir $(wildcard tests/released/$(r)/*.sh))))
DEEP_RUNS = $(foreach r,$(filter-out $(lastword $(RELEASES)),$(RELEASES)),$(r)/mixed.sh $(r)/takeover.sh) \
	86a8e349/permissive.sh 69f58262/moves.sh 69f58262/permissive.sh 69f58262/protected.sh 69f58262/without_btrfs.sh \
	69f58262/projects.sh 9fdf9178/host_names.sh 9fdf9178/production.sh
runs = $(1:%=$(B)/released/%)
$(B)/released/%.sh: dist/make/released.mk FORCE
	$(Q)mkdir -p $(@D) && echo 'E2E_NAME=$(*F)-$(*D) RELEASED=$(call released,$(*D))' \
		'exec bash $(firstword $(wildcard tests/released/$*.sh) tests/released/$(*F).sh)' > $@
RELEASED_DEPS = all $(call released,$(RELEASES)) $(D)/.packages-test $(call runs,$(ALL_RUNS))

##@ Test
test-released: $(RELEASED_DEPS) $(SERVER_ROOT) ## take over what the releases run and store; STATES=DIR: also the states saved there
	$(Q)RELEASES='$(call released,$(RELEASES))' STATES=$(abspath $(STATES)) tests/run tests/released/all/programs.sh \
		$(call runs,$(filter-out $(DEEP_RUNS),$(ALL_RUNS))) $(if $(STATES),tests/released/all/saved_states.sh)
test-released-deep: $(RELEASED_DEPS) $(SERVER_ROOT) $(SERVER_IMAGES)
	$(Q)RELEASED=$(call released,8d0dbe67) E2E_SECONDS=3300 tests/run tests/production/from_8d0dbe67.sh $(call runs,$(DEEP_RUNS))
	$(Q)RELEASED=$(call released,86a8e349) E2E_SECONDS=3300 tests/run tests/production/from_86a8e349.sh
	$(Q)RELEASES='$(call released,$(filter-out 7eda56f 8d0dbe67,$(RELEASES)))' E2E_SECONDS=1500 tests/run tests/released/all/old_backups.sh
test-deep: test-released-deep
.PHONY: test-released test-released-deep
