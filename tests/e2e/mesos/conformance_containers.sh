#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Containers that calls to the agent launch, and task groups, line by line of tests/conformance/scope.
. tests/lib/e2e.sh
. tests/lib/conformance.sh
mkdir "$WORK/images"
python3 tests/lib/mkimage.py docker "$WORK/images/small.tar" test/small:1
conformance containers groups hidden pictures --image-dir "$WORK/images"
