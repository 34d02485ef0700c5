#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A password in the address of the backups' repository is sealed and masked, and still reaches restic.
. tests/lib/e2e.sh
exec </dev/null

SHOWN='rest:http://user:***@192.168.65.1:8000/'
e2e_cluster=1
start_cluster --agents 1 --public-agents 0 >/dev/null
python3 tests/lib/restic_rest.py 192.168.65.1 8000 user:made-up-word &
repository=$!
e2e_before_end() { kill $repository; }

schedule() { dcos backup schedule "$@" 2>&1 | tee -a "$WORK/said"; }

test_only_restic_and_the_recovery_file_get_the_password() {
	eventually 20 curl -sS http://192.168.65.1:8000/
	echo 'a passphrase' >"$WORK/pass"
	schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/pass" --restic "${SHOWN/\*\*\*/made-up-word}" | grep 'The repository works'
	schedule --json | grep -F "$SHOWN"
	schedule --restic "$SHOWN" --now # as a form sends it back
	eventually 20 curl -fsS -u user:made-up-word http://192.168.65.1:8000/snapshots/ -o "$WORK/body"
	json 'length > 0'
	dcos backup recovery-file | grep made-up-word
	not grep -r made-up-word "$WORK/said" "$WORK/state/m1" "$WORK"/state/a1/*.log "$WORK/backups"
}

run_tests
