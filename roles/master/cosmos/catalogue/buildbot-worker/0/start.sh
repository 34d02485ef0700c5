#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Starts the image's own command with the master's password. Build logs show the environment, but not WORKERPASS.
set -eu
login=${MASTER_URL%@*}
password=${login##*:}
printf -v WORKERPASS %b "${password//%/\\x}"
export WORKERPASS
unset MASTER_URL
exec /buildbot_venv/bin/twistd --pidfile= -ny /buildbot/buildbot.tac
