/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/project_rules.h"

#include "net/protobuf/pb_util.h"
#include "roles/master/kv/table.h"

bool project_rule_holds(const struct app *app, enum compose_rule rule)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_TXN struct kv_txn *txn = NULL;
	const char *key = arena_printf(&a, PROJECT_BEGAN_KEYS "%s", path_parent(&a, app->id));
	struct err e = { 0 };
	keyval_Item item;
	uint64_t began;
	if (store_read(app->ma->store, &txn, &e) != 0 || table_get(txn, &a, key, &item, &e) != 0 ||
	    !str_u64(pb_bytes_view(item.value), &began))
		return true;
	return compose_rule_holds((uint32_t)began, rule);
}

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
