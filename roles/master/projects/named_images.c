/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/projects/named_images.h"

#include "roles/master/projects/projects_int.h"

void projects_on_purge(struct projects *ps, void (*fn)(void *arg, const char *id), void *arg)
{
	for (size_t i = 0; i < ps->on_purge_count; i++)
		if (ps->on_purge[i].fn == fn && ps->on_purge[i].arg == arg)
			return; /* builds register each time that this master leads */
	assert(ps->on_purge_count < ARRAY_LEN(ps->on_purge));
	ps->on_purge[ps->on_purge_count].fn = fn;
	ps->on_purge[ps->on_purge_count++].arg = arg;
}

int projects_name_images(struct projects *ps, int64_t since_us,
			 void (*fn)(void *arg, const char *id, struct str releases), void *arg,
			 struct err *e)
{
	AUTO_ARENA struct arena names = ARENA_INIT;
	struct dom *ids = dom_new(&names, DOM_LIST);
	if (stored_list(ps, false, ids, e) != 0)
		return e->code;
	dom_each(ids, id) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		struct project_record *record = NULL;
		if (slot_read(ps, id->text, &a, &record, e) != 0)
			return e->code;
		AUTO_BUF struct buf releases = BUF_INIT;
		struct jw w = jw_start(&releases);
		jw_arr(&w, NULL);
		release_each(record, release) {
			if (project_record_is_outdated(record, release, since_us))
				continue;
			jw_obj(&w, NULL);
			release_write_members(&w, release, RELEASE_AS_STORED);
			jw_end(&w);
		}
		jw_end(&w);
		fn(arg, id->text, str_of(buf_cstr(&releases)));
	}
	return 0;
}
