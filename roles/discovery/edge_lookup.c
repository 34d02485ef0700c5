/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the route and the guard of a request in a finished table (edge_labels.h). Pure. */
#include "roles/discovery/edge_labels.h"
#include "roles/discovery/edge_paths.h"

typedef bool fits_fn(const struct edge_route *r, struct str path);

/*
 * Whether the route takes a path in which `rest` follows its own. With Caddy's defaults /api does
 * not take /apiary. But a restriction on /admin must still cover /admin.php.
 */
static bool takes_rest(const struct edge_route *r, struct str rest)
{
	const struct edge_rules *rules = &r->service->rules;
	return rules->defaults != EDGE_LIKE_CADDY || rest.len == 0 || rest.p[0] == '/' ||
	       rest.p[0] == ';' || str_ends(str_of(r->path), STR("/")) ||
	       edge_rules_restrict(rules);
}

static bool fits_as_written(const struct edge_route *r, struct str path)
{
	if (!r->path)
		return true;
	const struct str own = str_of(r->path), head = str_head(path, MIN(own.len, path.len));
	return (r->service->any_case ? str_ieq(head, own) : str_eq(head, own)) &&
	       takes_rest(r, str_from(path, own.len));
}

/* Express and ASP.NET ignore case, so a restriction on /admin must cover /ADMIN. */
static bool fits_as_read(const struct edge_route *r, struct str path)
{
	if (!r->path)
		return true;
	const bool any_case = r->service->any_case || edge_rules_restrict(&r->service->rules);
	const struct str rest = edge_path_after(path, str_of(r->path), any_case);
	return rest.p && takes_rest(r, rest);
}

static const struct edge_route *first_fit(const struct edge_route *r, struct str host,
					  struct str path, fits_fn *fits)
{
	while (r && (!fits(r, path) || (r->host[0] == '*' && !str_ends(host, str_of(r->host + 1)))))
		r = r->next_alike;
	return r;
}

static const struct edge_route *route_of_name(const struct edge_table *t, struct str host,
					      struct str path, fits_fn *fits)
{
	const struct edge_route *r = first_fit(map_find(&t->by_host, host), host, path, fits);
	return r ? r : first_fit(map_find(&t->by_host, STR("*")), host, path, fits);
}

/* "shop.example." is the absolute form of "shop.example", unless a label names it with the dot. */
static const struct edge_route *route_of(const struct edge_table *t, struct str host,
					 struct str path, fits_fn *fits)
{
	const struct edge_route *r = route_of_name(t, host, path, fits);
	return r || !str_ends(host, STR("."))
		       ? r
		       : route_of_name(t, str_head(host, host.len - 1), path, fits);
}

static const struct edge_service *guard_of(const struct edge_table *t, const struct edge_route *r,
					   struct str path, fits_fn *fits)
{
	const struct edge_service *first = NULL;
	if (map_count(&t->guards) == 0)
		return NULL;
	for (const struct edge_route *g = map_find_c(&t->guards, r->host); g; g = g->next_guard)
		if (fits(g, path))
			first = g->service;
	return first;
}

const struct edge_route *edge_table_route(const struct edge_table *t, struct str host,
					  struct str path)
{
	return route_of(t, host, path, fits_as_written);
}

const struct edge_route *edge_table_find(const struct edge_table *t, struct str host, fits_fn *fits)
{
	return route_of(t, host, STR("/"), fits);
}

const struct edge_service *edge_table_guard(const struct edge_table *t, const struct edge_route *r,
					    struct str path)
{
	return guard_of(t, r, path, fits_as_written);
}

/* ---- other spellings of a path ---- */

/* Where a request goes. Both are NULL if it has no route. */
struct edge_destination {
	const struct edge_service *service, *guard;
};

static struct edge_destination destination_of(const struct edge_table *t, struct str host,
					      struct str path, fits_fn *fits)
{
	const struct edge_route *r = route_of(t, host, path, fits);
	return r ? (struct edge_destination){ r->service, guard_of(t, r, path, fits) }
		 : (struct edge_destination){ 0 };
}

static bool is_same(struct edge_destination a, struct edge_destination b)
{
	return a.service == b.service && a.guard == b.guard;
}

static bool has_path(const struct edge_route *r, struct str path UNUSED)
{
	return r->path;
}

/* Whether all readings of what follows the first `kept` bytes of the path lead to `to`. */
static bool readings_agree(const struct edge_table *t, struct str host, struct str path,
			   size_t kept, struct edge_destination to)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct edge_readings readings;
	if (!edge_path_readings(&a, str_from(path, kept), &readings))
		return false;
	for (size_t i = 0; i < readings.count; i++) {
		struct str whole = readings.paths[i];
		if (kept > 0)
			whole = str_of(arena_printf(&a, "%.*s" STR_FMT, (int)kept, path.p,
						    STR_ARG(whole)));
		const struct edge_destination other = destination_of(t, host, whole, fits_as_read);
		if (!is_same(other, to))
			return false;
	}
	return true;
}

bool edge_table_is_ambiguous(const struct edge_table *t, struct str host, struct str path)
{
	if (!t->has_paths || !route_of(t, host, path, has_path))
		return false;
	const struct edge_destination to = destination_of(t, host, path, fits_as_written);
	if (!readings_agree(t, host, path, 0, to))
		return true;
	/* Below a prefix that the edge removes, the app reads the rest as a path of its own. */
	const struct str prefix = str_of(to.service ? to.service->rules.strip : NULL);
	return prefix.len > 0 && path.len > prefix.len &&
	       str_ieq(str_head(path, prefix.len), prefix) &&
	       !readings_agree(t, host, path, prefix.len, to);
}

/* ---- rewritten paths ---- */

/* Whether the app of `own` has this path, and a request that names it directly is restricted. */
static bool is_restricted_for(const struct edge_route *own, struct str path,
			      struct edge_destination to)
{
	return to.service && (to.guard || edge_rules_restrict(&to.service->rules)) &&
	       (cstr_eq(to.service->app, own->service->app) || fits_as_read(own, path));
}

bool edge_table_may_rewrite(const struct edge_table *t, struct str host, struct str from,
			    struct str to, struct str fixed)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct edge_readings readings;
	if (!edge_path_readings(&a, to, &readings))
		return false;
	const struct edge_route *own = route_of(t, host, from, fits_as_written);
	const struct edge_destination passed = destination_of(t, host, from, fits_as_written);
	const struct edge_destination meant = destination_of(t, host, fixed, fits_as_read);
	const struct str directory = str_head(fixed, (size_t)(str_rfind(fixed, '/') + 1));
	for (size_t i = 0; i < readings.count; i++) {
		const struct str path = readings.paths[i];
		const struct edge_destination found = destination_of(t, host, path, fits_as_read);
		if (!edge_path_after(path, directory, false).p)
			return false;
		if (own && !is_same(found, passed) && !is_same(found, meant) &&
		    is_restricted_for(own, path, found))
			return false;
	}
	return true;
}
