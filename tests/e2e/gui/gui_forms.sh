#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The rarer ways through the page's forms, in Chromium: tests/gui/forms.mjs. ONLY=PATTERN: those whose name fits.
# deep: gui.sh uses the same forms
. tests/lib/e2e.sh

test_case 'a cluster' 'start_cluster --masters 3 --agents 1 --public-agents 1'
e2e_cluster=1
JOURNEYS=gui_forms node tests/gui/forms.mjs "$(dcos config show core.dcos_url)" || e2e_failed=$((e2e_failed + 1))
