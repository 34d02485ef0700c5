#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# An extension with WAL records of its own, such as pg_search, makes the check impossible, but not the restore.
. tests/lib/bench.sh
[ -n "${E2E_INSIDE:-}" ] || peer postgres-headers "postgresql-server-dev-$(basename /usr/lib/postgresql/*)" || exit
needs_static=1
. tests/lib/e2e.sh
. tests/lib/compose.sh
. tests/lib/volumes.sh
. tests/lib/postgres.sh
exec </dev/null
e2e_cluster=1

push_postgres_with_extension() {
	copy_postgres
	cc -shared -fPIC -I "$PEERS/postgres-headers/usr/include/postgresql/$POSTGRES_MAJOR/server" -o "$WORK/postgres-image/own.so" -xc - <<-'END'
		#include "postgres.h"
		#include "access/xlog_internal.h"
		#include "access/xloginsert.h"
		#include "fmgr.h"
		PG_MODULE_MAGIC;
		static void redo(XLogReaderState *record) {}
		static RmgrData manager = { .rm_name = "own", .rm_redo = redo };
		PGDLLEXPORT void _PG_init(void) { RegisterCustomRmgr(RM_EXPERIMENTAL_ID, &manager); }
		PG_FUNCTION_INFO_V1(note);
		Datum note(PG_FUNCTION_ARGS)
		{
			XLogBeginInsert();
			XLogRegisterData("note", 4);
			return XLogInsert(RM_EXPERIMENTAL_ID, 0);
		}
	END
	build_postgres
}

test_the_restore_is_not_checked_and_has_the_right_rows() {
	start_cluster --agents 1 --public-agents 0
	push_postgres_with_extension
	CONNECTIONS='30 -c shared_preload_libraries=/own.so' start_shop
	dcos backup schedule --store "a1:$WORK/backups" --passphrase-file "$WORK/pass"
	dcos compose protect --yes
	sql "CREATE FUNCTION note() RETURNS bigint LANGUAGE c AS '/own.so'; INSERT INTO orders VALUES (1)"
	sql 'SELECT note(); INSERT INTO orders VALUES (2)'
	before=$(date -u +%FT%T.%6NZ)
	sql 'INSERT INTO orders VALUES (3)'
	eventually 30 log_is_after "${EPOCHREALTIME/./}"
	dcos backup restore --yes /shop/rows --at "$before" | tee "$WORK/said"
	said 'not checked: .*records of an extension'
	eventually 10 sql_is 'SELECT array_agg(id ORDER BY id) FROM orders' '{1,2}'
}

run_tests
