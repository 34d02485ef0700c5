#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: gui.sh and gui_workshop.sh use the same views
# Further journeys through the web page: tests/gui/long.mjs
if [ -z "${E2E_INSIDE:-}" ] && ! MAKEFLAGS='' make -s build/npm/node_modules/playwright-core build/npm/node_modules/axe-core; then      # there is no registry inside
	echo "skip gui_long: npm cannot fetch playwright-core"
	exit 0
fi
. tests/lib/e2e.sh
export DCOS_PLAIN_HTTP=192.168.65.1             # curl uses HTTP here, also in strict mode

test_case 'a cluster' 'start_cluster --masters 3 --agents 1 --public-agents 1'
e2e_cluster=1
JOURNEYS=gui_long node tests/gui/long.mjs "$(dcos config show core.dcos_url)" || e2e_failed=$((e2e_failed + 1))
