/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/api/clones.h"

#include "roles/compose/translate/target.h"
#include "roles/master/kv/table.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/change.h"
#include "roles/master/marathon/definition/ids.h"

static bool find_clone(const struct marathon *ma, struct arena *a, const char *group,
		       bool *out_sealed)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	keyval_Item item;
	if (store_read(ma->store, &txn, &e) != 0 ||
	    table_get(txn, a, arena_printf(a, PROJECT_CLONE_KEYS "%s", group), &item, &e) != 0)
		return false;
	*out_sealed = item.value && item.value->size > 0;
	return true;
}

static bool is_sealed(struct arena *a, const struct spec *s)
{
	yyjson_val *app = NULL;
	(void)json_parse_in(a, str_n(s->json, s->json_len), &app, NULL); /* it was parsed before */
	return compose_is_sealed(app);
}

void api_check_clones(const struct change *c, struct faults *f)
{
	for (size_t i = 0; i < c->count; i++) {
		const struct spec *s = c->rows[i].after;
		bool needs_seal;
		if (!s || !strstr(s->json, "\"" COMPOSE_PROJECT_LABEL "\":"))
			continue;
		const char *group = path_parent(f->arena, s->id);
		if (!find_clone(c->ma, f->arena, group, &needs_seal) ||
		    (needs_seal ? is_sealed(f->arena, s)
				: strstr(s->json, "\"" COMPOSE_CLONE_LABEL "\":") != NULL))
			continue;
		fault_add(
			f, "/",
			"%s is a clone, and this client would not keep it apart from its original; "
			"use the `dcos` of this cluster's version, with the right to update the "
			"whole group",
			group);
		return;
	}
}
