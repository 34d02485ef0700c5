/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/api/clones.h"

#include "roles/compose/translate/target.h"
#include "roles/master/kv/table.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/change.h"
#include "roles/master/marathon/definition/ids.h"

static bool is_clone(const struct marathon *ma, struct arena *a, const char *group)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	keyval_Item item;
	return store_read(ma->store, &txn, &e) == 0 &&
	       table_get(txn, a, arena_printf(a, PROJECT_CLONE_KEYS "%s", group), &item, &e) == 0;
}

void api_check_clones(const struct change *c, struct faults *f)
{
	for (size_t i = 0; i < c->count; i++) {
		const struct spec *s = c->rows[i].after;
		if (!s || !strstr(s->json, "\"" COMPOSE_PROJECT_LABEL "\":") ||
		    strstr(s->json, "\"" COMPOSE_CLONE_LABEL "\":"))
			continue;
		const char *group = path_parent(f->arena, s->id);
		if (!is_clone(c->ma, f->arena, group))
			continue;
		fault_add(
			f, "/",
			"%s is a clone, and this client would not keep it apart from its original; "
			"use `dcos` 0.4.0 or later, with the right to update the whole group",
			group);
		return;
	}
}
