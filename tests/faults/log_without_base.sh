#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# A database's saved WAL begins a new history, which has no base backup at first.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1

awaits_base() { dcos volume list --json | jq -e 'any(.[]; .history and any(.replicas[]?; .lacks_base))'; }

test_a_plain_restore_takes_the_newest_backup() {
	start_cluster --agents 2 --public-agents 0
	push_postgres
	start_shop
	home=$(node_of /shop/rows)
	other=$(dcos node --json | jq -r --arg home "$home" 'map(select(.type == "agent" and .ip != $home))[0].ip')
	dcos backup schedule --store "$other:$WORK/backups" --passphrase-file "$WORK/pass"
	sql 'INSERT INTO orders VALUES (1)'
	dcos backup create
	inside db sh -c 'printf "#!/bin/sh\nexit 1\n" >/usr/local/bin/pg_basebackup; chmod +x /usr/local/bin/pg_basebackup'
	dcos safeguards on --yes --store "$other:$WORK/backups" --passphrase-file "$WORK/pass"
	eventually 20 awaits_base
	node_down "$home"
	eventually 30 volume /shop/rows UNREACHABLE id
	dcos backup restore --yes 2>&1 | tee "$WORK/said"
	said 'has no base backup yet'
	eventually 20 sql_is 'TABLE orders' 1
}

# The log's keeper is stopped for a while, so that the backup gets to the database first.
test_the_first_backup_in_another_store_is_a_base_of_the_log_there() {
	local keepers backup history
	other=$(node_of /shop/rows)
	eventually 60 not awaits_base
	keepers=$(pgrep -f '^dcos-node master-job') # the test has a pid namespace of its own
	xargs kill -STOP <<<"$keepers"
	dcos backup schedule --store "$other:$WORK/moved"
	dcos backup create >"$WORK/said" 2>&1 &
	backup=$!
	sleep 8
	xargs kill -CONT <<<"$keepers"
	wait $backup
	backup=$(sed -n 's/^Backup \([^ ]*\) is in.*/\1/p' "$WORK/said")
	history=$(jq -er '.volumes[0].history' "$WORK/moved/$backup/backup.json")
	ls "$WORK"/moved/log-*/"$history"/head
}

run_tests
