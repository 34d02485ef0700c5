/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every route of masters, asked for by somebody without a login, of the wrong group, of the right one, with an expired and with a revoked token,
 * and by an administrator. A row whose permission is not in roles/node/access/permissions.c fails. Routes of other roles: access_apps.c.
 */
#include <stdio.h>

#include "net/protobuf/pb_util.h"
#include "net/jwt.h"
#include "net/tls/tls.h"
#include "roles/master/adminrouter/adminrouter.h"
#include "roles/master/cosmos/cosmos.h"
#include "roles/master/exhibitor/exhibitor.h"
#include "roles/master/explain/explain.h"
#include "roles/master/iam/iam.h"
#include "roles/master/kv/keyval.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/mesos/mesos.h"
#include "roles/master/page/page.h"
#include "roles/master/secrets/secrets.h"
#include "roles/node/access/access.h"
#include "tests/lib/test.h"

enum who { NOBODY, WRONG_GROUP, RIGHT_GROUP, EXPIRED, REVOKED, ADMINISTRATOR, WHOS };
static const char *const who_names[] = { "nobody", "of the wrong group", "of the right group", "with an expired token",
					      "with a revoked token", "an administrator" };

static const struct route *const tables[] = {
	adminrouter_routes, cosmos_routes, explain_routes, iam_routes, iam_ca_routes, iam_group_routes, keyval_routes, marathon_routes, mesos_routes,
	page_routes, secret_store_routes,
};

static const bool tokens_good[WHOS] = { [WRONG_GROUP] = true, [RIGHT_GROUP] = true, [ADMINISTRATOR] = true };

static struct arena arena = ARENA_INIT;
static struct node node;
static struct node_config config;
static char *tokens[WHOS];

static char *make_token(struct jwt_key *key, const char *uid, int64_t until_us)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	char *claims = arena_printf(&arena, "{\"uid\":\"%s\",\"exp\":%lld}", uid, (long long)(until_us / SEC));
	if (jwt_sign(key, "k", str_of(claims), &out, &e) != 0)
		FAIL("%s", e.text);
	return arena_strdup(&arena, buf_cstr(&out));
}

static void fill(struct http_req *r, const struct route *row, const char *token)
{
	static const struct str params[] = { { "a", 1 }, { "b", 1 }, { "c", 1 }, { "d", 1 } };
	*r = (struct http_req){ .loop = node.loop, .path = str_of(row->path), .target = str_of(row->path), .route = row };
	r->method = row->methods & GET ? GET : row->methods & POST ? POST : row->methods & PUT ? PUT : DELETE;
	memcpy(r->params, params, sizeof(params));
	arena_init(&r->arena, ARENA_MAX_DEFAULT);
	(void)sock_addr_parse(&r->peer, "127.0.0.1", 1, NULL);
	if (!token)
		return;
	r->headers.rows = arena_new(&r->arena, struct http_header);
	r->headers.rows[0] = (struct http_header){ STR("Authorization"), str_of(arena_printf(&r->arena, "token=%s", token)) };
	r->headers.count = 1;
}

/* What each route needs, granted to the right group. */
static size_t grant_all(iam_Resource *rows, iam_Grant *grant)
{
	size_t n = 0;
	for (size_t t = 0; t < ARRAY_LEN(tables); t++) {
		for (const struct route *row = tables[t]; row->path; row++) {
			const struct permission *p = permission_find(row->permission);
			struct http_req r;
			if (!p)
				FAIL("%s: the permission '%s' is unknown", row->path, row->permission ? row->permission : "NULL");
			if (!p->rid || strcmp(p->rid, SUPERUSER_RID) == 0)
				continue;
			fill(&r, row, NULL);
			rows[n++] = (iam_Resource){ .rid = arena_strdup(&arena, permission_rid(p, &r)), .grants = grant, .grants_count = 1 };
			arena_fini(&r.arena);
		}
	}
	return n;
}

static struct access *make_access(iam_Mode mode)
{
	static char *wrong[] = { (char *)"wrong" }, *right[] = { (char *)"right" }, *supers[] = { (char *)"boss" };
	static iam_User users[] = { { .uid = (char *)"wrong" }, { .uid = (char *)"right" }, { .uid = (char *)"boss" } };
	static iam_Group groups[] = { { .gid = (char *)"g0", .members = wrong, .members_count = 1 },
				      { .gid = (char *)"g1", .members = right, .members_count = 1 },
				      { .gid = (char *)SUPERUSERS, .members = supers, .members_count = 1 } };
	iam_Grant grant = { .gid = (char *)"g1", .has_actions = true, .actions = MAY_FULL };
	iam_Grant other = { .gid = (char *)"g0", .has_actions = true, .actions = MAY_FULL };
	AUTO_FREE char *private = NULL;
	AUTO_FREE char *public = NULL;
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct jwt_key *key;
	struct err e = { 0 };
	uint8_t digest[32];
	node.config = &config;
	config.state_dir = (char *)test_dir();
	if (!node.loop)                          /* one for all tests of this process */
		node.loop = loop_new();
	if (jwt_key_new(&private, &public, &e) != 0 || jwt_key_read_private(private, &key, &e) != 0)
		FAIL("%s", e.text);
	int64_t now_us = loop_unix_us(node.loop);
	tokens[WRONG_GROUP] = make_token(key, "wrong", now_us + HOUR);
	tokens[RIGHT_GROUP] = make_token(key, "right", now_us + HOUR);
	tokens[EXPIRED] = make_token(key, "boss", now_us - SEC);
	tokens[REVOKED] = make_token(key, "boss", now_us + 2 * HOUR);
	tokens[ADMINISTRATOR] = make_token(key, "boss", now_us + HOUR);
	sha256(tokens[REVOKED], strlen(tokens[REVOKED]), digest);
	iam_Resource *rows = arena_array(&arena, iam_Resource, 1000);
	iam_Key public_key = { .kid = (char *)"k", .public_key = public };
	iam_Revoked revoked = { .digest = pb_bytes_put(&arena, str_n((const char *)digest, 32)) };
	size_t count = grant_all(rows, &grant);
	rows[count++] = (iam_Resource){ .rid = (char *)"dcos:other", .grants = &other, .grants_count = 1 };
	iam_Policy p = { .has_mode = true, .mode = mode, .users = users, .users_count = 3, .groups = groups, .groups_count = 3, .resources = rows,
			 .resources_count = (pb_size_t)count, .keys = &public_key, .keys_count = 1, .revoked = &revoked, .revoked_count = 1 };
	struct access *a = access_new(&node);
	if (pb_write(iam_Policy_fields, &p, &bytes, &e) != 0 || access_load(a, buf_view(&bytes), &e) != 0)
		FAIL("%s", e.text);
	jwt_key_free(key);
	return a;
}

/* What answers instead of the route: 0 nothing, else the status. */
static int refusal(const struct http_routes *rs, const struct route *row, const char *token)
{
	struct http_req r;
	fill(&r, row, token);
	const struct route *instead = rs->authorize(rs->authorize_arg, row, &r);
	int status = !instead ? 0 : r.uid ? 403 : 401;
	arena_fini(&r.arena);
	return status;
}

TEST(access_routes, each_is_for_those_it_is_granted_to)
{
	static const int wanted[WHOS] = { 401, 403, 0, 401, 401, 0 };
	struct access_door door = { .access = make_access(iam_Mode_STRICT), .name = "test", .front = true };
	struct http_routes rs = { .count = 0 };
	access_guard(&rs, &door);
	for (size_t t = 0; t < ARRAY_LEN(tables); t++) {
		for (const struct route *row = tables[t]; row->path; row++) {
			const struct permission *p = permission_find(row->permission);
			for (enum who who = 0; who < WHOS; who++) {
				bool for_root = p->rid && strcmp(p->rid, SUPERUSER_RID) == 0;
				bool passes = who == WRONG_GROUP && permission_passes_limited(p);       /* … to a service that refuses him */
				int want = passes ? 0 : !p->rid ? (p->self && !tokens_good[who] ? 401 : 0) : for_root && who == RIGHT_GROUP ? 403 : wanted[who];
				int got = refusal(&rs, row, tokens[who]);
				if (got != want)
					FAIL("%s (%s): somebody %s got %d, not %d", row->path, row->permission, who_names[who], got, want);
			}
		}
	}
	access_free(door.access);
}

/* Programs inside the cluster that know nothing of logins go on working; the front door is closed to them. */
TEST(access_routes, permissive_mode_leaves_the_inner_ports_to_those_without_a_token)
{
	struct access *a = make_access(iam_Mode_PERMISSIVE);
	struct access_door front = { .access = a, .name = "test", .front = true }, inner = { .access = a, .name = "test" };
	struct http_routes outside = { .count = 0 }, inside = { .count = 0 };
	access_guard(&outside, &front);
	access_guard(&inside, &inner);
	const struct route *app = marathon_routes;
	while (strcmp(app->path, "/v2/apps/{*id}") != 0)
		app++;
	EQ_INT(refusal(&inside, app, NULL), 0);
	EQ_INT(refusal(&inside, app, tokens[WRONG_GROUP]), 403);
	EQ_INT(refusal(&inside, app, tokens[RIGHT_GROUP]), 0);
	EQ_INT(refusal(&inside, &mesos_routes[0], NULL), 0);
	EQ_INT(refusal(&outside, &cosmos_routes[0], NULL), 401);
	EQ_INT(refusal(&outside, &cosmos_routes[0], tokens[RIGHT_GROUP]), 0);
	access_free(a);
}

/* A node that starts while no master answers still knows that the cluster is closed. */
TEST(access_routes, a_closed_cluster_stays_closed_over_a_restart)
{
	access_free(make_access(iam_Mode_STRICT));
	struct access_door door = { .access = access_new(&node), .name = "test" };
	struct http_routes rs = { .count = 0 };
	access_guard(&rs, &door);
	TRUE(refusal(&rs, &marathon_routes[0], tokens[ADMINISTRATOR]) != 0);
	access_free(door.access);
	access_free(make_access(iam_Mode_DISABLED));
	door.access = access_new(&node);
	EQ_INT(refusal(&rs, &marathon_routes[0], NULL), 0);
	access_free(door.access);
}
