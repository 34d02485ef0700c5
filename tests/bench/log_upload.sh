#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Requests to a restic repository for the 100th and the 1,000th upload of a database's log; see log_upload.py.
# Each figure is the mean of ten uploads.
. tests/lib/bench.sh
. tests/lib/e2e.sh
exec </dev/null 3>&1 >&2
UPLOADS=${UPLOADS:-1000}

mean_until() { head -n "$1" "$WORK/requests" | tail | awk '{ sum += $1 } END { print sum / NR }'; }

measure() {
	python3 -Bu tests/bench/log_upload.py build/musl/bench/log_upload "$WORK/store" "$UPLOADS" >"$WORK/requests"
	figure "upload $UPLOADS of the log" "$(mean_until "$UPLOADS")" requests "upload $((UPLOADS / 10))" "$(mean_until $((UPLOADS / 10)))" '<= 2 x' >&3
}

test_case 'the uploads are counted' measure
