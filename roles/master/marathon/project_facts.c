/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/project_facts.h"

#include "net/protobuf/pb_util.h"
#include "roles/master/kv/table.h"

uint64_t project_revision_of(const struct app *app)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_TXN struct kv_txn *txn = NULL;
	const char *key = arena_printf(&a, PROJECT_RECORD_KEYS "%s", path_parent(&a, app->id));
	struct err e = { 0 };
	keyval_RowHead head;
	struct str row;
	if (store_read(app->ma->store, &txn, &e) != 0 ||
	    kv_get(txn, &keyval_rows, str_of(key), &row, &e) != 0 ||
	    pb_read(&a, keyval_RowHead_fields, row, &head, &e) != 0)
		return 0;
	return head.revision;
}
