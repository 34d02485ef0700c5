#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# The safeguards of a catalogue's PostgreSQL that belongs to no project.
# deep: it waits for the leader's looks for databases
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1
export DCOS_SAFEGUARDS=on

sql() { dcos task exec "$(dcos marathon task list --json /crm/db | jq -er '.[0].id')" psql -XqAt -v ON_ERROR_STOP=1 -U postgres -c "$1"; }
install_db() { dcos package install postgresql --yes --wait --app-id "$1" --options "{\"postgresql\": {\"image\": \"$POSTGRES_IMAGE\"}, \"service\": {\"cpus\": 0.1}}"; }
guard_is() { dcos safeguards --json | jq -e --arg name "$1" ".safeguards[] | select(.name == \$name) | [.state] + .notes == $2"; }

test_its_wal_is_saved_without_a_command() {
	has_log_after() { dcos volume show --json /crm/db | jq -e "any(.[].replicas[]?; .state == \"FOLLOWING\" and .as_of_us > $1 * 1e6)"; }
	start_cluster --agents 1 --public-agents 0
	push_postgres "$POSTGRES_PREFIX"/bin/{pg_dump,pg_dumpall}
	install_db /crm/db
	eventually 30 copy_is LOG FOLLOWING /crm/db
	eventually 30 guard_is wal '["on"]'
	eventually 30 dcos backup verify
	sql 'CREATE TABLE orders AS SELECT 1'
	sleep 2
	before=$EPOCHSECONDS
	sleep 2
	sql 'DROP TABLE orders'
	eventually 20 has_log_after "$EPOCHSECONDS"
	dcos backup restore /crm/db --at "$(date -u -d "@$before" +%FT%TZ)" --yes
	eventually 20 sql_is 'TABLE orders' 1
}

test_what_it_lacks_is_named() {
	eventually 30 guard_is restore-points '["on"]'
	guard_is proofs '["partly", "/crm/db belongs to no project"]'
	eventually 30 copy_is LOG FOLLOWING /crm/db
	eventually 30 dcos volume unprotect --yes /crm/db
	eventually 30 guard_is restore-points '["partly", "/crm/db belongs to no project"]'
}

test_an_unprotect_outlasts_the_next_look() {
	install_db /postgresql
	eventually 30 copy_is LOG FOLLOWING /postgresql
	eventually 30 guard_is wal '["partly", "/crm/db:data was unprotected"]'
}

test_a_project_in_its_group_brings_the_rest() {
	dcos package uninstall postgresql --yes --wait --app-id /postgresql
	dcos compose -p crm -f - up -d <<<"services: {web: {image: '$POSTGRES_IMAGE', entrypoint: [sleep, '1000'], stop_signal: SIGKILL}}"
	guard_is proofs '["on"]'
	guard_is restore-points '["on"]'
	eventually 30 dcos backup create
	dcos backup prove /crm
}

run_tests
