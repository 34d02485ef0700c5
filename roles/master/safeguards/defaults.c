/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/safeguards/defaults.h"

#include "net/dom_json.h"
#include "net/protobuf/pb_util.h"
#include "roles/master/kv/table.h"

struct dom *safeguards_read(const struct master *m, struct arena *a, uint64_t *out_revision)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	keyval_Item item;
	yyjson_val *json = NULL;
	const bool is_stored = m->keyval && store_read(m->store, &txn, &e) == 0 &&
			       table_get(txn, a, SAFEGUARDS_KEY, &item, &e) == 0;
	if (is_stored)
		(void)json_parse_in(a, pb_bytes_view(item.value), &json,
				    &e); /* a leader wrote it */
	if (out_revision)
		*out_revision = is_stored ? item.revision : 0;
	return dom_json_read(a, json);
}

bool safeguards_hold(const struct dom *defaults, enum safeguard_id id, const char *project)
{
	assert(safeguards[id].kind == GUARD_IS_DEFAULT);
	return dom_find(dom_find(defaults, "on"), safeguards[id].name) &&
	       !(project && dom_find(dom_find(defaults, "except"), project));
}

bool safeguards_hold_now(const struct master *m, enum safeguard_id id, const char *project)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	return safeguards_hold(safeguards_read(m, &a, NULL), id, project);
}
