/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/projects/named_images.h"

#include "roles/master/projects/projects_int.h"

void projects_on_purge(struct projects *ps, void (*fn)(void *arg, const char *id), void *arg)
{
	ps->on_purge = fn;
	ps->purge_arg = arg;
}

int projects_name_images(struct projects *ps,
			 void (*fn)(void *arg, const char *id, struct str releases), void *arg,
			 struct err *e)
{
	AUTO_ARENA struct arena names = ARENA_INIT;
	struct dom *ids = dom_new(&names, DOM_LIST);
	if (stored_list(ps, false, ids, e) != 0)
		return e->code;
	dom_each(ids, id) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		struct dom *record = NULL;
		if (slot_read(ps, id->text, &a, &record, e) != 0)
			return e->code;
		fn(arg, id->text, str_of(dom_json_text(&a, dom_find(record, "releases"))));
	}
	return 0;
}
