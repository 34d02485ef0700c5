#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# deep: it needs a browser
# The list of safeguards in the page: tests/gui/safeguards.mjs.
[ -n "${E2E_INSIDE:-}" ] || MAKEFLAGS='' make -s build/npm/node_modules/{playwright,axe}-core || exit 1
. tests/lib/e2e.sh

test_case 'a cluster' 'start_cluster --agents 1 --public-agents 0'
e2e_cluster=1
JOURNEYS=gui_safeguards node tests/gui/safeguards.mjs "$(dcos config show core.dcos_url)" || e2e_failed=$((e2e_failed + 1))
