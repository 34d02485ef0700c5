/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/log/metrics/mesos_series.h"

#include "net/http/http.h"

/* In a pattern, ":NAME" is the label NAME, and "*" is the part between `name` and `suffix`. */
#define FRAMEWORK "master/frameworks/:framework_name/:framework_id/"
#define ALLOCATOR "allocator/mesos/"
static const struct shape { const char *pattern, *name, *suffix; } shapes[] = {
	{ FRAMEWORK "*",                                  "master_frameworks_",             "_total" },
	{ FRAMEWORK "offers/*",                           "master_frameworks_offers_",      "" },
	{ FRAMEWORK "calls/:call_type",                   "master_frameworks_calls",        "" },
	{ FRAMEWORK "events/:event_type",                 "master_frameworks_events",       "" },
	{ FRAMEWORK "tasks/*/:task_state",                "master_frameworks_tasks_",       "" },
	{ FRAMEWORK "roles/:role_name/*",                 "master_frameworks_roles_",       "" },
	{ ALLOCATOR "roles/:role_name/shares/*",          "allocator_roles_shares_",        "" },
	{ ALLOCATOR "offer_filters/roles/:role_name/*",   "allocator_offer_filters_roles_", "" },
	{ ALLOCATOR "quota/roles/:role_name/resources/:resource/*",
	  "allocator_quota_roles_resources_", "" },
};

/* Cuts off a role, which may contain slashes: all but as many parts as `pattern` has left. */
static struct str cut_role(struct str *path, struct str pattern)
{
	struct str role = *path;
	while (pattern.p) {
		(void)str_cut(&pattern, '/');
		role = str_head(role, (size_t)MAX(str_rfind(role, '/'), 0));
	}
	*path = str_from(*path, role.len + 1);
	return role;
}

/* If `path` has that shape, appends its labels and returns the name of its family; else NULL. */
static const char *match(const struct shape *s, struct str path, struct arena *a,
			 struct buf *labels)
{
	struct str pattern = str_of(s->pattern), starred = STR("");
	while (pattern.p && path.len > 0) {
		struct str want = str_cut(&pattern, '/');
		struct str part = str_eq_c(want, ":role_name") ? cut_role(&path, pattern)
							       : str_cut(&path, '/');
		if (str_eq_c(want, ":framework_name") && !url_decode(a, part, false, &part))
			return NULL;
		if (want.p[0] == ':')
			families_label(labels, "", arena_str(a, str_from(want, 1)), arena_str(a, part));
		else if (want.p[0] == '*')
			starred = part;
		else if (!str_eq(want, part))
			return NULL;
	}
	if (pattern.p || path.p)
		return NULL;
	return arena_printf(a, "mesos_%s" STR_FMT "%s", s->name, STR_ARG(starred), s->suffix);
}

/* Returns the name of a metric's family, and appends the labels that its path contains. */
static const char *family_of(const char *path, struct arena *a, struct buf *labels)
{
	size_t common = labels->len;
	for (size_t i = 0; i < ARRAY_LEN(shapes); i++) {
		const char *name = match(&shapes[i], str_of(path), a, labels);
		if (name)
			return name;
		labels->len = common;
	}
	return cstr_starts(path, "marathon.") ? path : arena_printf(a, "mesos_%s", path);
}

/* A master of 0.6.0 repeats a framework's calls, events and task states in capitals. */
static bool is_repeated(struct str path)
{
	return str_starts(path, STR("master/frameworks/")) && path.p[path.len - 1] >= 'A' &&
	       path.p[path.len - 1] <= 'Z';
}

void mesos_series_add(struct families *fs, yyjson_val *snapshot, const char *host,
		      const char *type)
{
	yyjson_val *elected = yyjson_obj_get(snapshot, "master/elected"), *key, *v;
	size_t i, n;
	yyjson_obj_foreach(snapshot, i, n, key, v) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		AUTO_BUF struct buf labels = BUF_INIT;
		if (!yyjson_is_num(v) || is_repeated(str_of(yyjson_get_str(key))))
			continue;
		families_label(&labels, "", "dcos_component_name", elected ? "Mesos Master" : "Mesos Agent");
		families_label(&labels, "", "host", host);
		if (elected)
			families_label(&labels, "", "state", yyjson_get_num(elected) > 0 ? "leader" : "standby");
		const char *name = family_of(yyjson_get_str(key), &a, &labels);
		families_add(fs, name, type, buf_cstr(&labels), yyjson_get_num(v));
	}
}
