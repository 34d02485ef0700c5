#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The workshop on the web page: tests/gui/workshop.mjs
# deep: slow, and gui.sh uses the same forms
if [ -z "${E2E_INSIDE:-}" ] && ! MAKEFLAGS='' make -s build/npm/node_modules/playwright-core build/npm/node_modules/axe-core; then      # there is no registry inside
	echo "skip gui_workshop: npm cannot fetch playwright-core"
	exit 0
fi
. tests/lib/e2e.sh

test_case 'a cluster' 'start_cluster --masters 3 --agents 2 --public-agents 1'
e2e_cluster=1
JOURNEYS=gui_workshop node tests/gui/workshop.mjs "$(dcos config show core.dcos_url)" || e2e_failed=$((e2e_failed + 1))
