#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The twin on one server with one address; see twin.py.
. tests/twin/world.sh

test_case 'from-compose.md has the differences of differences.py' 'python3 -B tests/twin/differences.py'
play_seeds 1-30
