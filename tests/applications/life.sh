#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Takes the application APP through its life on installed servers. After each stage, a user logs in and reads back
# all that was written, and no outage may have been silent. STAGES="NAME..." runs only these stages after the set-up.
# SERVERS_MEMORY_MB=1950 is what a server with 2 GB has.
#
# An application is a folder with project/, in the shape that its makers publish, and user.sh:
#
#   IMAGES          its stand-in images (dist/make/applications.mk). The first is that of SERVICE, and gets updated
#   SERVICE         the service that has the variable TZ
#   DATABASE        the service with its SQL database, if it has one
#   OWN_STAGES      further stages on one server, as functions stage_NAME
#   CLONE_FLAGS     an array of further flags for its clone
#   VISITED         the page that a visitor keeps asking for, if not /
#   CALLS_OUT       set if the set-up makes it call the listener of stages.sh
#   app_start       the first `up`
#   app_set_up      what its manual says to do next
#   app_write WORD  log in, and store the word in a record and in an upload
#   app_read        log in, and print each word whose record and upload agree
#   app_dump        print its records by its makers' command for dumps
# shellcheck disable=SC1090
export APP=${APP:-wordpress}
export E2E_NAME=application-$APP SERVERS_HAVE_LOOPS=1
. tests/lib/e2e.sh
. tests/lib/servers.sh
. tests/production/outside.sh
. tests/production/team.sh
. tests/applications/mirror.sh
. tests/applications/stages.sh
. tests/applications/releases.sh
. "tests/applications/$APP/user.sh"
exec </dev/null
unset DCOS_STEADY DCOS_SAFEGUARDS

e2e_before_end() {
	[ "$e2e_failed" = 0 ] || COMMAND_SECONDS=30 dcos compose logs --since 1h >"$WORK/services.log" 2>&1
	outside_end
}

run_stage() { # NAME [CHECK]
	[ "$e2e_failed" != 0 ] || test_case "${1//_/ }" "set -o pipefail -E; trap e2e_where ERR; stage_$1; ${2:-}"
}

run_stage install
run_stage https
for stage in set_up ${STAGES:-$ONE_SERVER $OF_DATA ${OWN_STAGES:-} $THREE_SERVERS}; do
	run_stage "$stage" "application_works $stage; no_silent_outage $stage"
	[ "$stage" != set_up ] || daemon visitor keep_visiting
done
