#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The same sequences as for 0.4.0.
exec bash tests/released/69f58262/sequences.sh
