#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The twin on three servers; see twin.py.
LAYOUT=three
. tests/twin/world.sh

play_seeds 31-50
