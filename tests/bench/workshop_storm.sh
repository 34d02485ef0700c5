#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Requests that fail while the workshop's service is restarted and scaled and every role dies, as tests/e2e/apps/workshop_storm.sh does it.
STORM_ROWS=1 exec bash tests/e2e/apps/workshop_storm.sh
