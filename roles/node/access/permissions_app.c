/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Finds the app that a request for a task's files, logs or metrics concerns. Marathon and Metronome
 * build task and executor ids from the app's name and a UUID. Tasks of other frameworks belong to
 * no app.
 */
#include "roles/node/access/permissions.h"

#define UUID_LEN 36
#define RUN_TIME_DIGITS 14               /* a run's id is its time and five random characters */
#define RUN_ID_LEN 19

static bool is_uuid(struct str s)
{
	if (s.len != UUID_LEN)
		return false;
	for (size_t i = 0; i < s.len; i++) {
		bool dash = i == 8 || i == 13 || i == 18 || i == 23;
		bool hex = (s.p[i] >= '0' && s.p[i] <= '9') || (s.p[i] >= 'a' && s.p[i] <= 'f') || (s.p[i] >= 'A' && s.p[i] <= 'F');
		if (dash ? s.p[i] != '-' : !hex)
			return false;
	}
	return true;
}

/*
 * Return the length of "shop_web" in "shop_web.UUID", "shop_web.instance-UUID[.CONTAINER]" or
 * "shop_web.marathon-UUID", or 0 for any other id. App ids may contain dots and even look like
 * these, so the last UUID counts.
 */
static size_t app_length(struct str id)
{
	static const struct str marks[] = { { "instance-", 9 }, { "marathon-", 9 }, { "", 0 } };
	for (size_t dot = id.len; dot-- > 1;) {
		if (id.p[dot] != '.')
			continue;
		struct str rest = str_from(id, dot + 1);
		for (size_t i = 0; i < ARRAY_LEN(marks); i++) {
			if (!str_starts(rest, marks[i]))
				continue;
			struct str uuid = str_from(rest, marks[i].len);
			if (is_uuid(str_head(uuid, MIN(uuid.len, (size_t)UUID_LEN))) && (uuid.len == UUID_LEN || uuid.p[UUID_LEN] == '.'))
				return dot;
		}
	}
	return 0;
}

char *permission_app_of_task(struct arena *a, struct str id)
{
	size_t len = app_length(id);
	if (len == 0 || id.p[0] == '_' || memchr(id.p, '/', len) || memchr(id.p, '\0', len))
		return NULL;
	char *app = arena_printf(a, "/%.*s", (int)len, id.p);
	for (char *p = app; *p; p++)
		*p = *p == '_' ? '/' : *p;
	return app;
}

bool permission_app_is_run(const char *app)
{
	const char *slash = strrchr(app, '/');
	return slash && slash != app && strlen(slash + 1) == RUN_ID_LEN &&
	       strspn(slash + 1, "0123456789") >= RUN_TIME_DIGITS;
}

/* "…/slaves/AGENT/frameworks/FRAMEWORK/executors/EXECUTOR/…", or the same from "/frameworks/" on. */
struct str permission_executor_of_path(struct str path)
{
	static const char *const fixed[] = { "frameworks", NULL, "executors", NULL };
	static const struct str slaves = { "/slaves/", 8 };
	struct str rest = path, part = str_n(NULL, 0);
	if (!path.p || path.len == 0 || path.p[0] != '/')
		return str_n(NULL, 0);
	if (!str_starts(path, STR("/frameworks/"))) {
		const char *at = memmem(path.p, path.len, slaves.p, slaves.len);
		if (!at)
			return str_n(NULL, 0);
		rest = str_from(path, (size_t)(at - path.p) + slaves.len);
		(void)str_cut(&rest, '/');           /* the agent's id */
	} else {
		rest = str_from(path, 1);
	}
	for (size_t i = 0; i < ARRAY_LEN(fixed); i++) {
		part = rest.p ? str_cut(&rest, '/') : str_n(NULL, 0);
		if (part.len == 0 || (fixed[i] && !str_eq_c(part, fixed[i])))
			return str_n(NULL, 0);
	}
	return part;
}

/* Routes that name the task in a path parameter ignore ?path=. */
char *permission_app(struct http_req *r)
{
	struct str id = r->params[0], below = id;
	(void)str_cut(&below, '/');
	if (!id.p)
		id = permission_executor_of_path(http_query(r, "path"));
	else if (str_eq(str_cut(&below, '/'), STR("executor")))      /* version 1 of dcos-log */
		id = str_cut(&below, '/');
	else if (memchr(id.p, '/', id.len))
		id = permission_executor_of_path(str_of(arena_printf(&r->arena, "/frameworks/" STR_FMT, STR_ARG(id))));
	return id.p ? permission_app_of_task(&r->arena, id) : NULL;
}
