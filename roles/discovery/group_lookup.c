/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/discovery/group_lookup.h"

#include "net/base/parse.h"
#include "roles/mesos/group_network.h"

#define EACH_TASK "tasks."

/* A question within one of the asker's networks. */
struct group_lookup {
	const struct group_tasks *all;
	const struct group_task *asker;
	const struct group_membership *in;
};

static const struct map *members_of(const struct group_lookup *l)
{
	return map_find_c(&l->all->networks, l->in->network);
}

/* ---- addresses ---- */

/* Whether an app with a lesser hash has that private address. roles/lb/group_plan.c agrees. */
static bool is_contested(const struct group_lookup *l, uint32_t app_ip4)
{
	const uint32_t wanted = group_tasks_private_address(l->all, app_ip4);
	for (size_t i = 0; wanted != app_ip4 && i < l->asker->network_count; i++) {
		const struct map *members =
			map_find_c(&l->all->networks, l->asker->networks[i].network);
		map_each(members, entry) {
			const uint32_t other = ((const struct group_task *)entry->value)->app_ip4;
			if (other < app_ip4 && other != l->asker->app_ip4 &&
			    group_tasks_private_address(l->all, other) == wanted)
				return true;
		}
	}
	return false;
}

static uint32_t app_address(const struct group_lookup *l, const struct group_task *t)
{
	if (t->app_ip4 == l->asker->app_ip4)
		return l->asker->ip4;
	return is_contested(l, t->app_ip4) ? t->app_ip4
					   : group_tasks_private_address(l->all, t->app_ip4);
}

/* ---- instances ---- */

static int by_id(const void *a, const void *b)
{
	return strcmp((*(struct group_task *const *)a)->id, (*(struct group_task *const *)b)->id);
}

/* The tasks with this stem that are not on their way out, in order. The caller frees the array. */
static const struct group_task **instances_of(const struct group_lookup *l, struct str stem,
					      size_t *out_count)
{
	const struct map *members = members_of(l);
	const struct group_task **all = xcalloc(map_count(members), sizeof(struct group_task *));
	*out_count = 0;
	map_each(members, entry) {
		const struct group_task *t = entry->value;
		if (t->stem && str_ieq(str_of(t->stem), stem) && t->rank >= GROUP_RANK_STAYS)
			all[(*out_count)++] = t;
	}
	qsort(all, *out_count, sizeof(struct group_task *), by_id);
	return all;
}

/* 0: there is no such instance. */
static uint32_t instance_address(const struct group_lookup *l, struct str name)
{
	const ssize_t dash = str_rfind(name, '-');
	uint64_t number;
	size_t count;
	if (dash < 0 || !str_u64(str_from(name, (size_t)dash + 1), &number) || number == 0)
		return 0;
	AUTO_FREE const struct group_task **all =
		instances_of(l, str_head(name, (size_t)dash), &count);
	if (number > count)
		return 0;
	return count == 1 ? app_address(l, all[0]) : all[number - 1]->ip4;
}

/* ---- from names to addresses ---- */

static const char *names_of(const struct group_lookup *l, const struct group_task *t)
{
	for (size_t i = 0; i < t->network_count; i++)
		if (cstr_eq(t->networks[i].network, l->in->network))
			return t->networks[i].names;
	return "";
}

static bool has_name(const struct group_lookup *l, const struct group_task *t, struct str name)
{
	for (struct str rest = str_of(names_of(l, t)), one; parse_item(&rest, &one);)
		if (str_ieq(one, name))
			return true;
	return false;
}

static bool is_among(const uint32_t *list, size_t count, uint32_t ip4)
{
	for (size_t i = 0; i < count; i++)
		if (list[i] == ip4)
			return true;
	return false;
}

static size_t find_named(const struct group_lookup *l, struct str name, bool each_task,
			 uint32_t *out, size_t max)
{
	const struct map *members = members_of(l);
	uint32_t last_app = 0;
	size_t count = 0;
	map_each(members, entry) {
		const struct group_task *t = entry->value;
		/* Behind a single broken link, a task that was given up may still answer. */
		const bool is_skipped = each_task ? t->given_up : t->app_ip4 == last_app;
		if (count == max || is_skipped || !has_name(l, t, name))
			continue;
		const uint32_t ip4 = each_task ? t->ip4 : app_address(l, t);
		last_app = t->app_ip4;
		if (!is_among(out, count, ip4))
			out[count++] = ip4;
	}
	return count;
}

enum name_form { FORM_APP, FORM_EACH_TASK, FORM_INSTANCE, FORMS };

static size_t find(const struct group_lookup *l, struct str name, enum name_form form,
		   uint32_t *out, size_t max)
{
	if (form == FORM_APP)
		return find_named(l, name, false, out, max);
	if (form == FORM_EACH_TASK)
		return str_starts(name, STR(EACH_TASK))
			       ? find_named(l, str_from(name, strlen(EACH_TASK)), true, out, max)
			       : 0;
	out[0] = instance_address(l, name);
	return out[0] != 0;
}

/* Returns the name without ".NETWORK"; empty if it does not end so. */
static struct str without_network(const struct group_lookup *l, struct str name)
{
	const size_t len = strlen(l->in->docker_name);
	if (name.len <= len + 1 || name.p[name.len - len - 1] != '.' ||
	    !str_ieq(str_from(name, name.len - len), str_of(l->in->docker_name)))
		return STR("");
	return str_head(name, name.len - len - 1);
}

/* Of each form, the first of the asker's networks that has the name decides. */
size_t group_lookup_name(const struct group_tasks *g, const struct group_task *asker,
			 struct str name, uint32_t *out, size_t max)
{
	size_t count = 0;
	assert(max > 0);
	for (int form = 0; form < FORMS && count == 0; form++) {
		for (size_t i = 0; i < asker->network_count && count == 0; i++) {
			const struct group_lookup l = { g, asker, &asker->networks[i] };
			const struct str bare = without_network(&l, name);
			count = find(&l, name, (enum name_form)form, out, max);
			if (count == 0 && bare.len > 0)
				count = find(&l, bare, (enum name_form)form, out, max);
		}
	}
	return count;
}

const char *group_lookup_package(const struct group_tasks *g, const struct group_task *asker,
				 struct str name)
{
	const struct str app = str_of(asker->app);
	const struct str group = str_head(app, (size_t)(str_rfind(app, '/') + 1));
	if (app.p[0] != '/' || group.len == 1 || str_find(name, '.') >= 0 ||
	    !(asker->reach & (REACH_GROUP | REACH_CLUSTER)))
		return NULL;
	map_each(&g->publishers, entry) {
		const struct group_task *t = entry->value;
		const struct str other = str_of(t->app);
		if (t->vip && str_starts(other, group) && str_ieq(str_from(other, group.len), name))
			return t->vip;
	}
	return NULL;
}

/* ---- from addresses to names ---- */

/* Servers check that the name leads back to the address, so an app of several has no number. */
static char *name_at(const struct group_lookup *l, const struct group_task *t, uint32_t ip4)
{
	struct str names = str_of(names_of(l, t));
	const struct str first = str_cut(&names, ',');
	size_t count = 0, at = 0;
	AUTO_FREE const struct group_task **all =
		t->stem ? instances_of(l, str_of(t->stem), &count) : NULL;
	while (at < count && all[at]->ip4 != ip4)
		at++;
	if (count == 1 || at < count)
		return xasprintf("%s-%zu.%s", t->stem, count == 1 ? 1 : at + 1, l->in->docker_name);
	return xasprintf(STR_FMT ".%s", STR_ARG(first), l->in->docker_name);
}

static bool is_at(const struct group_lookup *l, const struct group_task *t, uint32_t ip4)
{
	const bool may_be_app =
		t->app_ip4 == ip4 || group_tasks_private_address(l->all, t->app_ip4) == ip4;
	return t->ip4 == ip4 || (may_be_app && app_address(l, t) == ip4);
}

char *group_lookup_address(const struct group_tasks *g, const struct group_task *asker,
			   uint32_t ip4)
{
	for (size_t i = 0; i < asker->network_count; i++) {
		const struct group_lookup l = { g, asker, &asker->networks[i] };
		const struct map *members = members_of(&l);
		map_each(members, entry)
			if (is_at(&l, entry->value, ip4))
				return name_at(&l, entry->value, ip4);
	}
	return NULL;
}
