/* SPDX-License-Identifier: Apache-2.0 */
/* Plans of deployments, and label selectors. */
#include "roles/master/marathon/definition/labels.h"
#include "roles/master/marathon/scheduler/plan.h"
#include "tests/lib/test.h"

/* Of an app whose groups depend on nothing. */
#define CHANGE(id_, before_, after_) { .id = (id_), .before = (before_), .after = (after_) }
#define V1 "2026-01-01T00:00:00.000Z"
#define V2 "2026-01-02T00:00:00.000Z"

static struct spec version(const char *id, const char *config, int64_t instances)
{
	return (struct spec){ .id = id, .version = config, .last_config_change_at = config, .instances = instances };
}

/* "0 StartApplication /x; 1 ScaleApplication /x" */
static const char *plan(const struct app_change *changes, size_t count)
{
	static struct arena a = ARENA_INIT;
	struct action actions[32];
	uint32_t steps;
	size_t n = plan_make(changes, count, actions, &steps);
	const char *out = "";
	for (size_t i = 0; i < n; i++)
		out = arena_printf(&a, "%s%s%u %s %s", out, i ? "; " : "", actions[i].step, action_name(&actions[i]), actions[i].app);
	return out;
}

static const char *circle(const struct app_change *changes, size_t count)
{
	static struct arena a = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	bool found = plan_circle(changes, count, &out);
	EQ_INT(found, out.len > 0);
	return arena_strdup(&a, buf_cstr(&out));
}

TEST(marathon_plan, one_app_starts_scales_restarts_and_stops)
{
	struct spec one = version("/x", V1, 1), three = version("/x", V1, 3), next = version("/x", V2, 3), none = version("/x", V2, 0);
	EQ_STR(plan(&(struct app_change)CHANGE("/x", NULL, &one), 1), "0 StartApplication /x; 1 ScaleApplication /x");
	EQ_STR(plan(&(struct app_change)CHANGE("/x", &one, &three), 1), "0 ScaleApplication /x");
	EQ_STR(plan(&(struct app_change)CHANGE("/x", &three, &next), 1), "0 RestartApplication /x");
	EQ_STR(plan(&(struct app_change)CHANGE("/x", &three, &none), 1), "0 ScaleApplication /x");
	EQ_STR(plan(&(struct app_change)CHANGE("/x", &three, NULL), 1), "0 StopApplication /x");
	EQ_STR(plan(&(struct app_change)CHANGE("/x", &three, &three), 1), "");
}

TEST(marathon_plan, volumes_are_removed_last_if_a_rollback_may_need_them)
{
	struct spec db = version("/db", V1, 1), web = version("/web", V1, 1), next = version("/web", V2, 1);
	struct app_change changes[] = { CHANGE("/db", &db, NULL), CHANGE("/web", &web, &next) };
	db.volume_count = 1;
	EQ_STR(plan(changes, 2), "0 StopApplication /db; 1 RestartApplication /web");
	next.rolls_back = true;
	EQ_STR(plan(changes, 2), "0 StopApplication /db; 1 RestartApplication /web; 2 StopApplication /db");
	db.volume_count = 0;
	EQ_STR(plan(changes, 2), "0 StopApplication /db; 1 RestartApplication /web");
}

TEST(marathon_plan, dependencies_order_the_steps)
{
	const char *on_db[] = { "/db" }, *on_api[] = { "/api", "/elsewhere" };
	struct spec db = version("/db", V1, 1), api = version("/api", V1, 1), web = version("/web", V1, 1), old = version("/old", V1, 1);
	api.dependencies = on_db;
	api.dependency_count = 1;
	web.dependencies = on_api;
	web.dependency_count = 2;
	struct app_change changes[] = { CHANGE("/web", NULL, &web), CHANGE("/api", NULL, &api), CHANGE("/db", NULL, &db), CHANGE("/old", &old, NULL) };
	EQ_STR(plan(changes, 4), "0 StopApplication /old; 1 StartApplication /web; 1 StartApplication /api; 1 StartApplication /db; "
	       "2 ScaleApplication /db; 3 ScaleApplication /api; 4 ScaleApplication /web");
	EQ_STR(circle(changes, 4), "");
	db.dependencies = on_api;
	db.dependency_count = 1;
	EQ_STR(circle(changes, 4), "/api -> /db -> /api");
}

TEST(marathon_plan, an_unchanged_app_passes_on_the_order_without_a_step)
{
	struct spec db = version("/db", V1, 1), api = version("/api", V1, 1), web = version("/web", V1, 1);
	struct spec db2 = version("/db", V2, 1), web2 = version("/web", V2, 1);
	api.dependencies = (const char *[]){ "/db" };
	web2.dependencies = (const char *[]){ "/api" };
	api.dependency_count = web2.dependency_count = 1;
	struct app_change changes[] = { CHANGE("/web", &web, &web2), CHANGE("/db", &db, &db2), CHANGE("/api", &api, &api) };
	EQ_STR(plan(changes, 3), "0 RestartApplication /db; 1 RestartApplication /web");
	api.dependency_count = 0;
	EQ_STR(plan(changes, 3), "0 RestartApplication /web; 0 RestartApplication /db");
}

TEST(marathon_plan, apps_wait_for_what_their_group_depends_on)
{
	static const char *const on_data[] = { "/data" };
	struct spec db = version("/data/db", V1, 1), web = version("/shop/web", V1, 1);
	struct app_change changes[] = {
		{ .id = "/shop/web", .after = &web, .group_dependencies = on_data, .group_dependency_count = 1 }, { .id = "/data/db", .after = &db },
	};
	EQ_STR(plan(changes, 2), "0 StartApplication /shop/web; 0 StartApplication /data/db; 1 ScaleApplication /data/db; 2 ScaleApplication /shop/web");
	changes[1] = (struct app_change){ .id = "/data/db", .after = &db, .group_dependencies = (const char *const[]){ "/shop" }, .group_dependency_count = 1 };
	EQ_STR(circle(changes, 2), "/data/db -> /shop/web -> /data/db");
}

TEST(marathon_plan, a_dependency_on_a_group_is_one_on_all_its_apps)
{
	const char *on_group[] = { "/db" }, *on_web[] = { "/web" };
	struct spec one = version("/db/one", V1, 1), two = version("/db/two", V1, 1), web = version("/web", V1, 1);
	web.dependencies = on_group;
	web.dependency_count = 1;
	struct app_change changes[] = { CHANGE("/web", &web, &web), CHANGE("/db/one", NULL, &one), CHANGE("/db/two", NULL, &two) };
	struct spec next = version("/web", V2, 1);
	next.dependencies = on_group;
	next.dependency_count = 1;
	changes[0].after = &next;
	EQ_STR(plan(changes, 3), "0 StartApplication /db/one; 0 StartApplication /db/two; 1 ScaleApplication /db/one; 1 ScaleApplication /db/two; "
	       "2 RestartApplication /web");
	two.dependencies = on_web;
	two.dependency_count = 1;
	EQ_STR(circle(changes, 3), "/db/two -> /web -> /db/two");
}

TEST(marathon_labels, selectors_match_as_marathons_do)
{
	static const struct { const char *selector; bool matches; } table[] = {
		{ "env", true }, { "nope", false }, { "env==prod", true }, { "env == test", false }, { "env!=test", true }, { "nope!=x", false },
		{ "env in (test, prod)", true }, { "env notin (test,prod)", false }, { "env notin (test)", true }, { "env==prod,tier==web", true },
		{ "env==prod, tier==db", false }, { "a\\:b==c", true },
	};
	static const char app[] = "{\"labels\":{\"env\":\"prod\",\"tier\":\"web\",\"a:b\":\"c\"}}";
	for (size_t i = 0; i < ARRAY_LEN(table); i++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		struct label_selector *s;
		struct err e = { 0 };
		if (label_selector_parse(&a, str_of(table[i].selector), &s, &e) != 0)
			FAIL("%s", e.text);
		if (label_selector_matches(s, app) != table[i].matches)
			FAIL("%s", table[i].selector);
	}
}

TEST(marathon_labels, broken_selectors_are_refused)
{
	static const char *const bad[] = { "", "env==", "env in", "env in (a", "env prod", ",", "env==a b", "==" };
	for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		struct label_selector *s;
		struct err e = { 0 };
		if (label_selector_parse(&a, str_of(bad[i]), &s, &e) != E_INVALID)
			FAIL("'%s' is taken", bad[i]);
		HAS(e.text, "Can not parse label selector");
	}
}

/* A chain of apps, each in a group of its own, the last one first; closed: the first depends on the last. */
static const char *chain(size_t count, bool closed, uint32_t *out_steps)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct spec *specs = arena_array(&a, struct spec, count);
	struct app_change *changes = arena_array(&a, struct app_change, count);
	struct action *actions = arena_array(&a, struct action, 2 * count);
	for (size_t i = 0; i < count; i++) {
		const char **on = arena_array(&a, const char *, 1);
		on[0] = arena_printf(&a, "/g%zu", (i + 1) % count);      /* a group: all that is in it */
		specs[i] = version(arena_printf(&a, "/g%zu/a", i), V1, 1);
		specs[i].dependencies = on;
		specs[i].dependency_count = i + 1 < count || closed;
		changes[i] = (struct app_change)CHANGE(specs[i].id, NULL, &specs[i]);
	}
	(void)plan_make(changes, count, actions, out_steps);
	return circle(changes, count);
}

TEST(marathon_plan, long_chains_take_no_longer_than_their_length)
{
	uint32_t steps;
	EQ_STR(chain(20000, false, &steps), "");      /* minutes, were each app looked for among all others */
	EQ_INT(steps, 20001);
	HAS(chain(20000, true, &steps), " -> /g10/a -> ... -> /g1/a");
}
