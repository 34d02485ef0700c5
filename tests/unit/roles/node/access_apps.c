/* SPDX-License-Identifier: Apache-2.0 */
/* Users of single apps: which app a task and a file belong to, and what of an agent's API they may use. */
#include "net/protobuf/pb_util.h"
#include "roles/agent/agent.h"
#include "roles/log/log_int.h"
#include "roles/node/access/access.h"
#include "tests/lib/policies.h"
#include "tests/lib/test.h"

#define UUID "0f8fad5b-d9cb-469f-a165-70867728950e"
#define OTHER "7c9e6679-7425-40de-944b-e07fc1f90ae7"

TEST(access_apps, ids_of_tasks_tell_their_app)
{
	static const struct { const char *id, *app; } rows[] = {
		{ "web." UUID,                               "/web" },
		{ "shop_web." UUID,                          "/shop/web" },
		{ "shop_web.instance-" UUID "._app.1",       "/shop/web" },
		{ "shop_pod.instance-" UUID,                 "/shop/pod" },
		{ "shop_pod.instance-" UUID ".nginx",        "/shop/pod" },
		{ "shop_web.marathon-" UUID,                 "/shop/web" },
		{ "shop_v1.2." UUID,                         "/shop/v1.2" },
		{ "shop_web." OTHER "." UUID,                "/shop/web." OTHER },      /* an app may be called so; its neighbour is another's */
		{ "shop_report_20260101120000abcde." UUID,   "/shop/report/20260101120000abcde" },
		{ "kafka-0-broker__" UUID,                   NULL },
		{ "shop_web",                                NULL },
		{ "shop_web.1",                              NULL },
		{ "." UUID,                                  NULL },
		{ "_prod." UUID,                             NULL },
		{ "a/b." UUID,                               NULL },
		{ UUID,                                      NULL },
		{ "",                                        NULL },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		const char *app = permission_app_of_task(&a, str_of(rows[i].id));
		if (!cstr_eq(app ? app : "", rows[i].app ? rows[i].app : ""))
			FAIL("%s belongs to %s, not %s", rows[i].id, rows[i].app ? rows[i].app : "no app", app ? app : "none");
	}
}

TEST(access_apps, paths_of_sandboxes_tell_their_executor)
{
	static const struct { const char *path, *executor; } rows[] = {
		{ "/frameworks/f/executors/x/runs/latest/stdout",                       "x" },
		{ "/slaves/a/frameworks/f/executors/x/runs/latest",                     "x" },
		{ "/var/lib/dcos/slaves/a/frameworks/f/executors/x/runs/r/stdout",      "x" },
		{ "/frameworks/f/executors/x",                                          "x" },
		{ "/frameworks/f/executors/x/runs/r/frameworks/g/executors/y/runs/s",   "x" },
		{ "/slaves/a/frameworks/f/executors/x/slaves/b/frameworks/g/executors/y", "x" },
		{ "/slaves/a/x/frameworks/f/executors/y",                               NULL },
		{ "/slave/log",                                                         NULL },
		{ "frameworks/f/executors/x",                                           NULL },
		{ "/frameworks/f/executors/",                                           NULL },
		{ "/frameworks//executors/x",                                           NULL },
		{ "",                                                                   NULL },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct str got = permission_executor_of_path(str_of(rows[i].path));
		if (rows[i].executor ? !got.p || !str_eq_c(got, rows[i].executor) : got.p != NULL)
			FAIL("%s: executor '" STR_FMT "'", rows[i].path, STR_ARG(got));
	}
}

/* ---- what is allowed ---- */

static struct node node;
static struct node_config config;

static struct access *make_access(iam_Mode mode)
{
	static iam_User users[] = { { .uid = (char *)"owner" }, { .uid = (char *)"viewer" }, { .uid = (char *)"reader" }, { .uid = (char *)"operator" } };
	static iam_Grant reader = { .uid = (char *)"reader", .has_actions = true, .actions = MAY_READ };
	static iam_Grant operator = { .uid = (char *)"operator", .has_actions = true, .actions = MAY_FULL };
	static iam_Grant apps[] = { { .uid = (char *)"owner", .has_actions = true, .actions = MAY_FULL },
				    { .uid = (char *)"viewer", .has_actions = true, .actions = MAY_READ } };
	static iam_Resource resources[] = {
		{ .rid = (char *)PERMISSION_APPS ":/shop", .grants = apps, .grants_count = 2 },
		{ .rid = (char *)"dcos:mesos:agent:sandbox:app_id:/shop", .grants = &reader, .grants_count = 1 },
		{ .rid = (char *)"dcos:mesos:agent", .grants = &operator, .grants_count = 1 },
		{ .rid = (char *)"dcos:adminrouter:ops:system-metrics", .grants = &operator, .grants_count = 1 },
	};
	iam_Policy p = { .has_mode = true, .mode = mode, .users = users, .users_count = ARRAY_LEN(users), .resources = resources,
			 .resources_count = ARRAY_LEN(resources) };
	node.config = &config;
	config.state_dir = (char *)test_dir();
	node.loop = node.loop ? node.loop : loop_new();
	struct access *a = access_new(&node);
	stage_policy(access_facts(a), &p);
	access_commit(a);
	return a;
}

/* Whether uid gets an answer. limited: Admin Router let him through, though he lacks the permission for the whole agent. */
static bool answers(const struct access_door *door, const struct http_routes *rs, const char *uid, const char *path, const char *query, bool limited)
{
	struct http_header mark = { STR(ACCESS_LIMITED), STR("true") };
	struct http_req r = { .loop = node.loop, .method = GET, .path = str_of(path), .target = str_of(path), .query = str_of(query), .uid = uid,
			      .headers = { .rows = &mark, .count = limited } };
	arena_init(&r.arena, ARENA_MAX_DEFAULT);
	(void)sock_addr_parse(&r.peer, "127.0.0.1", 1, NULL);
	r.route = http_routes_find(rs, &r);
	if (!r.route)
		FAIL("there is no route %s", path);
	bool allowed = !rs->authorize((void *)door, r.route, &r);
	arena_fini(&r.arena);
	return allowed;
}

#define SHOP "path=/frameworks/f/executors/shop_web." UUID "/runs/latest/stdout"
#define SHOP2 "path=/frameworks/f/executors/shop2_web." UUID "/runs/latest/stdout"
TEST(access_apps, users_of_an_app_get_its_files_and_metrics_alone)
{
	static const struct { const char *path, *query; bool owner, viewer, reader; } rows[] = {
		{ "/files/read",     SHOP,                                         true,  false, true },
		{ "/files/browse",   SHOP,                                         true,  false, true },
		{ "/files/download", SHOP,                                         true,  false, true },
		{ "/files/follow",   SHOP,                                         true,  false, true },
		{ "/files/read",     SHOP2,                                        false, false, false },
		{ "/files/read",     SHOP2 "&" SHOP,                               false, false, false },
		{ "/files/read",     "path=/slave/log",                            false, false, false },
		{ "/files/read",     "",                                           false, false, false },
		{ "/files/debug",    SHOP,                                         true,  true,  true },      /* filtered */
		{ "/state",          SHOP,                                         false, false, false },
		{ "/flags",          "",                                           false, false, false },
		{ "/v2/search/tasks", "",                                          true,  true,  true },      /* filtered */
		{ "/v2/task/frameworks/f/executors/shop_web." UUID "/runs/r/stdout", "", true, false, true },
		{ "/v2/task/frameworks/f/executors/shop2_web." UUID "/runs/r/stdout", SHOP, false, false, false },
		{ "/v0/history/containers/shop_web." UUID, "",                     true,  true,  false },
		{ "/v0/history/containers/shop2_web." UUID, SHOP,                  false, false, false },
		{ "/v0/history/node", SHOP,                                        false, false, false },
	};
	for (iam_Mode mode = iam_Mode_PERMISSIVE; mode <= iam_Mode_STRICT; mode++) {
		struct access_door door = { .access = make_access(mode), .name = "test" };
		struct http_routes rs = { .count = 0 };
		http_routes_add(&rs, files_routes, NULL);
		http_routes_add(&rs, task_log_routes, NULL);
		http_routes_add(&rs, usage_routes, NULL);
		http_routes_add(&rs, search_routes, NULL);
		http_routes_add(&rs, agent_routes, NULL);
		access_guard(&rs, &door);
		for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
			const char *users[] = { "owner", "viewer", "reader", "operator" };
			const bool wanted[] = { rows[i].owner, rows[i].viewer, rows[i].reader, true };
			for (size_t u = 0; u < ARRAY_LEN(users); u++)
				if (answers(&door, &rs, users[u], rows[i].path, rows[i].query, true) != wanted[u])
					FAIL("%s?%s in mode %d: %s should %sget an answer", rows[i].path, rows[i].query, mode, users[u], wanted[u] ? "" : "not ");
		}
		/* Executors prove who they are by a token of their own. They are inside of the cluster, and do not come through Admin Router. */
		EQ_INT(answers(&door, &rs, "owner", "/state", "", false), mode == iam_Mode_PERMISSIVE);
		access_free(door.access);
	}
}

TEST(access_apps, tasks_without_an_app_are_for_operators)
{
	struct access_door door = { .access = make_access(iam_Mode_STRICT), .name = "test" };
	struct http_req r = { .loop = node.loop, .uid = "owner" };
	arena_init(&r.arena, ARENA_MAX_DEFAULT);
	TRUE(access_sees_task(&door, &r, "task:terminal", "shop_web." UUID));
	TRUE(!access_sees_task(&door, &r, "task:terminal", "shop2_web." UUID));
	TRUE(!access_sees_task(&door, &r, "task:terminal", "kafka-0-broker__" UUID));
	TRUE(!access_sees_task(&door, &r, "task:terminal", NULL));
	r.uid = "reader";
	TRUE(!access_sees_task(&door, &r, "task:terminal", "shop_web." UUID));
	r.uid = "operator";
	TRUE(access_sees_task(&door, &r, "task:terminal", "kafka-0-broker__" UUID));
	arena_fini(&r.arena);
	access_free(door.access);
}
