# SPDX-License-Identifier: Apache-2.0
#
# The grid (tests/grid): every shape of project, on every path, with every trouble.
PACKAGES_servers += sqlite3 mariadb-client-core
# For CI. They need no build and no database server, and mostly wait.
GRID_FEW = plain:passes:none:none:image:none:hangs:off \
	worker:none:files:relative:image:none:crashes:off \
	plain:real:none:none:image:up:500-front:defaults \
	login:none:none:none:image:trial:500-behind:off \
	polls:real:sqlite:volume:image:page:none:defaults \
	hostname:none:files:named:image:auto:none:defaults
RUN_grid = RUNS="$(GRID_FEW)" bash tests/grid/grid.sh
$(B)/runs/grid.sh: dist/make/grid.mk | $(D)/.packages-servers

##@ Test
test-grid: all $(D)/.packages-servers $(BUILDER_IMAGE) $(patsubst %,$(D)/servers/%/index.json,etcd mariadb mongo4 redis) ## shapes of projects, paths and troubles in all pairs; SEED=N, ONLY=REGEX, RUNS="...", RULES="..."
	$(Q)RULES="$(RULES)" E2E_SECONDS=$${E2E_SECONDS:-10800} tests/run tests/grid/grid.sh
test-deep: test-grid
.PHONY: test-grid
