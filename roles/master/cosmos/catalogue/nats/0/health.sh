#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# A member must catch up once, so an update waits for it. Later elections do not count, but a member that has lost all others restarts.
set -eu
ask() { wget -qO- "http://127.0.0.1:8222/$1"; }
[ -e /tmp/caught-up ] || ask healthz >/dev/null
touch /tmp/caught-up
ask 'healthz?js-enabled-only=true' >/dev/null
[ "$(cat /data/members)" = 1 ] || ask routez | grep -q remote_id
