/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Groups. A group exists while it has apps; an explicitly created one exists even when empty. A
 * top-level group is also a role: with enforceRole, new apps in it at any depth run in that role,
 * so its quota applies to them.
 * Source: Marathon 1.9's RoleSettings.
 */
#include "roles/master/marathon/groups.h"

#include "roles/master/marathon/model.h"

struct group *group_find(const struct marathon *ma, const char *id) { return map_find_c(&ma->groups, id); }

struct group *group_new(const rec_Group *r)
{
	struct group *g = xcalloc(1, sizeof(*g));
	g->id = xstrdup(r->id);
	g->enforce_role = r->enforce_role;
	g->dependencies = xcalloc(r->dependencies_count + 1u, sizeof(char *));
	for (; g->dependency_count < r->dependencies_count; g->dependency_count++)
		g->dependencies[g->dependency_count] = xstrdup(r->dependencies[g->dependency_count]);
	return g;
}

void group_free(struct group *g)
{
	if (!g)
		return;
	for (size_t i = 0; i < g->dependency_count; i++)
		free(g->dependencies[i]);
	free(g->dependencies);
	free(g->id);
	free(g);
}

rec_Group group_record(const struct group *g)
{
	return (rec_Group){ .id = g->id, .has_enforce_role = true, .enforce_role = g->enforce_role, .dependencies = g->dependencies,
			    .dependencies_count = (pb_size_t)g->dependency_count };
}

void group_put(struct marathon *ma, struct group *g) { group_free(map_put_c(&ma->groups, g->id, g)); }
void group_forget(struct marathon *ma, const char *id) { group_free(map_remove_c(&ma->groups, id)); }

void groups_clear(struct marathon *ma)
{
	map_each(&ma->groups, entry)
		group_free(entry->value);
	map_clear(&ma->groups);
}

bool group_exists(const struct marathon *ma, const char *id)
{
	if (group_find(ma, id) || strcmp(id, "/") == 0)
		return true;
	map_each(&ma->groups, entry)
		if (path_within(entry->key, id))
			return true;
	map_each(&ma->apps, entry) {
		const struct app *app = entry->value;
		if (app->spec && path_within(app->id, id) && strcmp(app->id, id) != 0)
			return true;
	}
	return false;
}

bool group_enforces(const struct marathon *ma, const char *id)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *top = path_top(&a, id);
	const struct group *g = group_find(ma, top);
	return g ? g->enforce_role : ma->master->config.enforces_role && !group_exists(ma, top);
}

static void allow(struct app_roles *to, const char *role)
{
	size_t i = 0;
	while (to->valid[i] && strcmp(to->valid[i], role) != 0)
		i++;
	to->valid[i] = role;
}

struct app_roles group_roles(struct marathon *ma, struct arena *a, const char *id, bool enforces, bool force)
{
	const char *standard = ma->master->config.mesos_role;
	const char *own = strcmp(path_parent(a, id), "/") == 0 ? standard : path_top(a, id) + 1;
	const struct app *app = app_find(ma, id);
	struct app_roles out = { .usual = enforces ? own : standard, .force = force };
	allow(&out, out.usual);
	allow(&out, own);
	if (app && app->spec)
		allow(&out, app->spec->role);
	return out;
}

struct app **apps_within(struct marathon *ma, struct arena *a, const char *group, size_t *out_count)
{
	size_t all, first = 0, n = 0;
	struct app *const *list = apps_by_id(ma, &all);
	for (size_t beyond = all; first < beyond;) {
		const size_t middle = first + (beyond - first) / 2;
		if (path_compare(list[middle]->id, group) < 0)
			first = middle + 1;
		else
			beyond = middle;
	}
	size_t end = first;
	while (end < all && path_within(list[end]->id, group))
		end++;
	struct app **out = arena_array(a, struct app *, end - first + 1);
	for (size_t i = first; i < end; i++)
		if (list[i]->spec)
			out[n++] = list[i];
	*out_count = n;
	return out;
}
