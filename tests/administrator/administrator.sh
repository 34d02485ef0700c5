#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Does each restore give the right rows? Each seed is a day of a database's administrator; see days.py.
# SEEDS="1 2" chooses days, which share one cluster. POSTGRES_PREFIX chooses the version.
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1
export WORK

e2e_before_end() { umount -l "$WORK/backups"; }

# The database cannot run on the public agent, so the store can fail by itself.
test_a_database_is_protected() {
	mkdir "$WORK/backups"
	mount -t tmpfs -o size=4g store "$WORK/backups"
	start_cluster --masters 3 --agents 2 --public-agents 1
	push_postgres
	start_shop
	sql "CREATE ROLE owner SUPERUSER LOGIN PASSWORD 'secret'"
	dcos backup schedule --store "p1:$WORK/backups" --passphrase-file "$WORK/pass" --cron '*/10 * * * *' --keep 2 --now
	dcos compose protect --yes
}

run_tests
for seed in ${SEEDS:-1}; do
	test_case "seed $seed with PostgreSQL $POSTGRES_MAJOR" "python3 -Bu tests/administrator/days.py $seed"
done
