/* SPDX-License-Identifier: Apache-2.0 */
/* Checks the dependencies of a change: refuses cycles, and warns of those that do not exist. */
#include "net/limits.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/change.h"
#include "roles/master/marathon/groups.h"

/* Whether the change would create a dependency cycle, which is written to *out. */
static bool has_circle(const struct change *c, struct buf *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	size_t count;
	AUTO_FREE struct app_change *all = change_graph(c, &a, &count);
	return plan_circle(all, count, out);
}

static size_t inherited_count(const struct change *c, struct arena *a, const char *id)
{
	size_t count = 0;
	for (const char *at = path_parent(a, id); strcmp(at, "/") != 0; at = path_parent(a, at)) {
		const struct change_group *coming = change_find_group(c, at);
		const struct group *g = coming ? coming->group : group_find(c->ma, at);
		count += g ? g->dependency_count : 0;
	}
	return count;
}

/* Estimates the dependencies that the change sets. Those of a group count for each of its apps. */
static size_t dependency_count(const struct change *c)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	size_t count = 0, of_groups = 0;
	for (size_t i = 0; i < c->count; i++)
		if (c->rows[i].after)
			count += c->rows[i].after->dependency_count + inherited_count(c, &a, c->rows[i].id);
	for (size_t i = 0; i < c->group_count; i++)
		of_groups += c->groups[i].group->dependency_count;
	if (of_groups == 0)
		return count;
	map_each(&c->ma->apps, entry)
		count += inherited_count(c, &a, entry->key);
	return count;
}

static bool refuse_too_many(struct change *c)
{
	struct http_req *r = c->req;
	struct err e;
	if (!r || dependency_count(c) <= LIMIT_CHANGE_DEPENDENCIES)
		return false;
	change_free(c);
	(void)err_set(&e, E_TOOBIG, "these apps have more than %d dependencies, with those of their "
		      "groups; depend on a group instead of each of its apps", LIMIT_CHANGE_DEPENDENCIES);
	http_reply_err(r, &e);
	return true;
}

bool api_refuse_circle(struct change *c)
{
	struct http_req *r = c->req;
	AUTO_BUF struct buf circle = BUF_INIT;
	struct faults f = { .arena = r ? &r->arena : NULL };
	if (refuse_too_many(c))
		return true;
	if (!r || !has_circle(c, &circle))
		return false;
	change_free(c);
	fault_add_plain(&f, "/", "Dependency graph has cyclic dependencies.",
			arena_printf(&r->arena, "apps depend on each other in a circle: %s", buf_cstr(&circle)));
	api_faults(r, &f);
	return true;
}

#define DEPENDENCIES_LOOKED_UP 100      /* per change: each lookup may scan all apps */

void api_warn_of_missing(struct change *c)
{
	struct map coming = { 0 };
	size_t looked_up = 0;
	for (size_t i = 0; i < c->count; i++)
		(void)map_put_c(&coming, c->rows[i].id, c);
	for (size_t i = 0; i < c->count; i++) {
		const struct spec *s = c->rows[i].after;
		struct faults f = { .arena = &c->req->arena, .id = c->rows[i].id };
		for (size_t k = 0; s && k < s->dependency_count && looked_up < DEPENDENCIES_LOOKED_UP; k++) {
			const struct app *app = app_find(c->ma, s->dependencies[k]);
			if ((app && app->spec) || map_find_c(&coming, s->dependencies[k]))
				continue;
			looked_up++;
			bool in_change = false;      /* a group that this change adds apps to */
			for (size_t m = 0; m < c->count && !in_change; m++)
				in_change = path_within(c->rows[m].id, s->dependencies[k]);
			if (!in_change && !group_exists(c->ma, s->dependencies[k]))
				fault_warn(&f, "depends on %s, which does not exist", s->dependencies[k]);
		}
		change_warn(c, &f);
	}
	map_fini(&coming);
}
