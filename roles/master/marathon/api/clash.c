/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Rejects an app or pod with the id of a group that was created as such, because that group could
 * no longer be changed or removed. Unlike in Marathon, the apps /web and /web/canary may both
 * exist. Only additions are checked, so stored state that has such a pair keeps working.
 */
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/change.h"
#include "roles/master/marathon/groups.h"

static const struct spec *spec_now(const struct change *c, const char *id)
{
	const struct app *app = app_find(c->ma, id);
	return app ? app->spec : NULL;
}

/* Returns an app or pod whose id a group would also have after the change, or NULL. */
static const struct spec *find_clash(const struct change *c, struct map *rows)
{
	for (size_t i = 0; i < c->count; i++) {
		const char *id = c->rows[i].id;
		const struct change_group *changed = change_find_group(c, id);
		bool group = changed ? !changed->removed : group_find(c->ma, id) != NULL;
		if (group && c->rows[i].after && !spec_now(c, id))
			return c->rows[i].after;
		(void)map_put_c(rows, id, &c->rows[i]);
	}
	for (size_t i = 0; i < c->group_count; i++) {
		const char *id = c->groups[i].group->id;
		const struct change_row *row = map_find_c(rows, id);
		const struct spec *s = row ? row->after : spec_now(c, id);
		if (s && !c->groups[i].removed && !group_exists(c->ma, id))
			return s;
	}
	return NULL;
}

bool api_refuse_clash(struct change *c)
{
	struct http_req *r = c->req;
	struct map rows = { 0 };      /* id -> its row in the change */
	const struct spec *s = r ? find_clash(c, &rows) : NULL;
	map_fini(&rows);
	if (!s)
		return false;
	struct faults f = { .arena = &r->arena };
	bool pod = spec_is_pod(s);
	fault_add_plain(&f, "/",
			pod ? "Groups and Pods may not have the same identifier."
			    : "Groups and Applications may not have the same identifier.",
			arena_printf(f.arena, "%s would be both %s and a group; rename one of them",
				     s->id, pod ? "a pod" : "an app"));
	change_free(c);
	api_faults(r, &f);
	return true;
}
