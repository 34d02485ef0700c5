/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Every route of every role, requested without a login, by users of the wrong and of the right
 * group, with an expired and with a revoked token, and by an administrator. These fail: a row with
 * an unknown permission, an open row that open_paths lacks, and a table that `tables` lacks.
 */
#include <stdio.h>

#include "net/http/recheck.h"
#include "net/http/util.h"
#include "net/protobuf/pb_util.h"
#include "net/jwt.h"
#include "net/tls/tls.h"
#include "roles/agent/agent.h"
#include "roles/agent/layer_share.h"
#include "roles/agent/statsd.h"
#include "roles/dns/dns.h"
#include "roles/lb/edge_feed.h"
#include "roles/lb/lb.h"
#include "roles/log/logs/journal.h"
#include "roles/log/log_int.h"
#include "roles/log/metrics/tallies.h"
#include "roles/master/adminrouter/adminrouter.h"
#include "roles/master/alerts/alerts.h"
#include "roles/master/builds/builds.h"
#include "roles/master/cosmos/cosmos.h"
#include "roles/master/domains/domains.h"
#include "roles/master/exhibitor/exhibitor.h"
#include "roles/master/explain/explain.h"
#include "roles/master/history/history.h"
#include "roles/master/git/git.h"
#include "roles/master/iam/iam.h"
#include "roles/master/kv/keyval.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/mesos/mesos.h"
#include "roles/master/metronome/api.h"
#include "roles/master/overlay/overlay.h"
#include "roles/master/page/page.h"
#include "roles/master/projects/projects.h"
#include "roles/master/reboot/reboot.h"
#include "roles/master/status/reported.h"
#include "roles/master/status/safeguards_api.h"
#include "roles/master/status/status.h"
#include "roles/master/secrets/secrets.h"
#include "roles/master/storage/storage.h"
#include "roles/master/tenants/tenants.h"
#include "roles/master/upgrade/upgrade.h"
#include "roles/master/visitors/visitors.h"
#include "roles/node/access/access.h"
#include "roles/node/access/pass.h"
#include "roles/node/identity/identity_files.h"
#include "roles/node/identity/node_token.h"
#include "roles/node/machine/pkgpanda.h"
#include "roles/registry/registry.h"
#include "roles/router/path.h"
#include "roles/router/router.h"
#include "roles/runtime/image/names.h"
#include "tests/lib/net.h"
#include "tests/lib/policies.h"
#include "tests/lib/test.h"

enum who { NOBODY, WRONG_GROUP, RIGHT_GROUP, EXPIRED, REVOKED, ADMINISTRATOR, WHOS };
static const char *const who_names[] = { "nobody", "of the wrong group", "of the right group", "with an expired token",
					      "with a revoked token", "an administrator" };

/* Filled by make_access, as the routers fill theirs. */
static struct route adminrouter_routes[128], agent_router_routes[128];

/* front: Admin Router serves the table itself. */
#define FRONT(table) { #table, table, true }
#define INNER(table) { #table, table, false }
static const struct { const char *name; const struct route *rows; bool front; } tables[] = {
	FRONT(adminrouter_routes), FRONT(cosmos_routes), FRONT(explain_routes), FRONT(history_routes), FRONT(upgrade_routes),
	FRONT(alert_routes), FRONT(reboot_routes), FRONT(status_routes), FRONT(safeguard_routes), FRONT(storage_routes), FRONT(tenant_routes),
	FRONT(address_hook_routes),
	FRONT(git_routes), FRONT(iam_ca_routes), FRONT(iam_group_routes), FRONT(iam_routes), FRONT(keyval_routes),
	FRONT(page_routes), FRONT(project_routes), FRONT(build_routes), FRONT(secret_store_routes), FRONT(domains_routes),
	/* the other ports of masters */
	INNER(adminrouter_metrics_routes), INNER(exhibitor_metrics_routes), INNER(exhibitor_routes), INNER(keyval_routes),
	INNER(marathon_rebalance_routes), INNER(marathon_routes), INNER(mesos_routes),
	INNER(metronome_routes), INNER(overlay_routes), INNER(domains_node_routes), INNER(reported_routes),
	/* agents */
	INNER(agent_routes), INNER(files_routes), INNER(layer_share_routes), INNER(statsd_routes), INNER(pkgpanda_change_routes),
	/* the roles of all nodes */
	INNER(agent_router_routes), INNER(bundle_routes), INNER(checks_routes), INNER(edge_feed_routes),
	INNER(health_routes), INNER(journal_routes), INNER(lb_routes), INNER(log_routes),
	INNER(mesos_dns_routes), INNER(metrics_routes), INNER(node_facts_routes), INNER(registry_routes),
	INNER(scrape_routes), INNER(search_routes), INNER(task_log_routes), INNER(usage_routes),
	INNER(project_history_routes), INNER(tally_routes),
};

/* Tables that the cluster's access control does not guard, as "FILE:NAME". */
static const char *const other_tables[] = {
	"roles/agent/simpleservice.c:routes",                        /* a task */
	"roles/builder/relay.c:builder_relay_routes",                /* on the loopback of a task */
	"roles/cli/up/control.c:control_routes",                     /* a Unix socket */
	"roles/install/supervisor.c:routes",                         /* a Unix socket */
	"roles/install/web/web.c:routes",                            /* before there is a cluster */
	"roles/edge/stats.c:stats_routes",                        /* a task, as Marathon-LB */
	"roles/master/adminrouter/adminrouter.c:agent_permissions",  /* is not served */
	"roles/master/adminrouter/adminrouter.c:own_routes",         /* tested in adminrouter_routes */
	"roles/log/agent_router.c:own_routes",                       /* tested in agent_router_routes */
};

/* The paths that need no login in a closed cluster, without their prefix "/master" or "/slave(1)". */
static const char *const open_paths[] = {
	"/", "/.well-known/acme-challenge/{token}", "/acs/api/v1/auth/jwks",
	"/acs/api/v1/auth/login", "/acs/api/v1/auth/logout", "/acs/api/v1/auth/oidc/callback",
	"/acs/api/v1/auth/providers", "/acs/api/v1/uiconfig", "/api/v1/executor",
	"/assets/{version}/{*name}", "/ca/cacerts.jks", "/ca/dcos-ca.crt", "/ca/services.crt",
	"/dcos/v1/git/hooks/{*id}", "/dcos-history-service/ping", "/dcos-metadata/bootstrap-config.json",
	"/dcos-metadata/dcos-version.json", "/dcos-metadata/ui-config.json", "/dcos-node",
	"/dcos/v1/security", "/dcos/v1/standing", "/edge/v1/applied", "/edge/v1/stream", "/exhibitor",
	"/exhibitor/exhibitor/v1/cluster/status", "/health", "/help", "/login", "/marathon",
	"/mesos", "/mesos/", "/mesos_dns", "/net", "/nginx/metrics", "/nginx/status",
	"/ping", "/pkgpanda/repository", "/redirect", "/secrets/v1/ping",
	"/secrets/v1/ping/backends/{store}", "/service/marathon", "/service/metronome",
	"/system/v1/logs", "/system/v1/metrics", "/ui", "/v0/ping", "/version",
};

static const bool tokens_good[WHOS] = { [WRONG_GROUP] = true, [RIGHT_GROUP] = true, [ADMINISTRATOR] = true };

static struct arena arena = ARENA_INIT;
static struct node node;
static struct node_config config;
static char *tokens[WHOS], *brief_token;
static int64_t brief_until_us;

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
		for (const struct route *row = tables[t].rows; row->path; row++) {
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

static void copy_routes(const struct router_mode *mode, struct route *out)
{
	struct router router;
	router_init(&router, node.loop, mode);
	for (size_t i = 0; router.routes[i].path; i++) {
		TRUE(i + 1 < ARRAY_LEN(adminrouter_routes));
		out[i] = router.routes[i];
	}
	router_fini(&router);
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
	struct jwt_key *key;
	struct err e = { 0 };
	uint8_t digest[32];
	node.config = &config;
	config.state_dir = (char *)test_dir();
	if (!node.loop)                          /* one for all tests of this process */
		node.loop = loop_new();
	copy_routes(&adminrouter_mode, adminrouter_routes);
	copy_routes(&agent_router_mode, agent_router_routes);
	if (jwt_key_new(&private, &public, &e) != 0 || jwt_key_read_private(private, &key, &e) != 0)
		FAIL("%s", e.text);
	int64_t now_us = loop_unix_us(node.loop);
	tokens[WRONG_GROUP] = make_token(key, "wrong", now_us + HOUR);
	tokens[RIGHT_GROUP] = make_token(key, "right", now_us + HOUR);
	tokens[EXPIRED] = make_token(key, "boss", now_us - SEC);
	tokens[REVOKED] = make_token(key, "boss", now_us + 2 * HOUR);
	tokens[ADMINISTRATOR] = make_token(key, "boss", now_us + HOUR);
	brief_until_us = (time_unix_us() / SEC + 2) * SEC;
	brief_token = make_token(key, "boss", brief_until_us);
	sha256(tokens[REVOKED], strlen(tokens[REVOKED]), digest);
	iam_Resource *rows = arena_array(&arena, iam_Resource, 1000);
	iam_Key public_key = { .kid = (char *)"k", .public_key = public };
	iam_Revoked revoked = { .digest = pb_bytes_put(&arena, str_n((const char *)digest, 32)) };
	size_t count = grant_all(rows, &grant);
	rows[count++] = (iam_Resource){ .rid = (char *)"dcos:other", .grants = &other, .grants_count = 1 };
	iam_Policy p = { .has_mode = true, .mode = mode, .users = users, .users_count = 3, .groups = groups, .groups_count = 3, .resources = rows,
			 .resources_count = (pb_size_t)count, .keys = &public_key, .keys_count = 1, .revoked = &revoked, .revoked_count = 1 };
	struct access *a = access_new(&node);
	stage_policy(access_facts(a), &p);
	access_commit(a);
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

static bool is_among(const char *const *list, size_t count, const char *text)
{
	for (size_t i = 0; i < count; i++)
		if (strcmp(list[i], text) == 0)
			return true;
	return false;
}

static bool is_open(const struct route *table, const char *path)
{
	if (table == agent_router_routes && cstr_starts(path, "/system/"))
		return true;                     /* passed on to the log role's tables, which decide */
	if (cstr_starts(path, "/master/") || cstr_starts(path, "/slave(1)/"))
		path = strchr(path + 1, '/');
	return is_among(open_paths, ARRAY_LEN(open_paths), path);
}

/* The status with which strict mode refuses `who`; 0: it does not. */
static int wanted_refusal(const struct route *table, const struct route *row, enum who who)
{
	const struct permission *p = permission_find(row->permission);
	if (!p->rid && !p->self && is_open(table, row->path))
		return 0;
	if (!tokens_good[who])
		return 401;
	if (!p->rid || who == ADMINISTRATOR)
		return 0;
	if (who == WRONG_GROUP)
		return permission_passes_limited(p) ? 0 : 403;       /* the service behind refuses */
	return strcmp(p->rid, SUPERUSER_RID) == 0 ? 403 : 0;
}

TEST(access_routes, each_is_for_those_it_is_granted_to)
{
	struct access_door door = { .access = make_access(iam_Mode_STRICT), .name = "test" };
	struct http_routes rs = { .count = 0 };
	access_guard(&rs, &door);
	for (size_t t = 0; t < ARRAY_LEN(tables); t++) {
		door.front = tables[t].front;
		for (const struct route *row = tables[t].rows; row->path; row++) {
			for (enum who who = 0; who < WHOS; who++) {
				int want = wanted_refusal(tables[t].rows, row, who);
				int got = refusal(&rs, row, tokens[who]);
				if (got != want)
					FAIL("%s (%s): somebody %s got %d, not %d", row->path, row->permission,
					     who_names[who], got, want);
			}
		}
	}
	access_free(door.access);
}

TEST(access_routes, a_token_that_was_seen_before_still_needs_its_signature)
{
	struct access_door door = { .access = make_access(iam_Mode_STRICT), .name = "test" };
	struct http_routes rs = { .count = 0 };
	access_guard(&rs, &door);
	EQ_INT(refusal(&rs, &cosmos_routes[0], tokens[ADMINISTRATOR]), 0);
	char *changed = arena_strdup(&arena, tokens[ADMINISTRATOR]), *signature = strrchr(changed, '.') + 1;
	signature[9] = signature[9] == 'A' ? 'B' : 'A';
	EQ_INT(refusal(&rs, &cosmos_routes[0], changed), 401);
	signature[0] = '\0';
	EQ_INT(refusal(&rs, &cosmos_routes[0], changed), 401);
	EQ_INT(refusal(&rs, &cosmos_routes[0], tokens[ADMINISTRATOR]), 0);
	access_free(door.access);
}

/* ---- spellings of a path ---- */

static const char *random_tail(struct arena *a, unsigned *seed)
{
	static const char *const pieces[] = { "/", "/", "/", "/", "shop", "shop", "%73hop", "blog", "..", ".", "%2e%2E", "%2F",
					      "%252e%252e", "\\", ";", "%3F" };
	const char *tail = "";
	for (int n = rand_r(seed) % 9; n > 0; n--)
		tail = arena_printf(a, "%s%s", tail, pieces[(size_t)rand_r(seed) % ARRAY_LEN(pieces)]);
	return tail;
}

static const char *app_of(struct http_req *r) { return api_app_id(r, r->params[0]); }
static const char *image_of(struct http_req *r)
{
	return names_repo(r->params[0]) ? arena_printf(&r->arena, "/" STR_FMT, STR_ARG(r->params[0])) : NULL;
}

/* object_of: what the handler would work on; NULL: it refuses the name. */
static void try_spellings(const struct route *table, const char *before, const char *after, const char *rid,
			  const char *(*object_of)(struct http_req *r))
{
	struct access_door door = { .access = make_access(iam_Mode_STRICT), .name = "test" };
	iam_User user = { .uid = (char *)"eve" };
	iam_Grant grant = { .uid = (char *)"eve", .has_actions = true, .actions = MAY_FULL };
	iam_Resource resource = { .rid = (char *)rid, .grants = &grant, .grants_count = 1 };
	stage_policy(access_facts(door.access), &(iam_Policy){ .has_mode = true, .mode = iam_Mode_STRICT, .users = &user, .users_count = 1,
							       .resources = &resource, .resources_count = 1 });
	access_commit(door.access);
	struct http_routes rs = { .count = 0 };
	http_routes_add(&rs, table, NULL);
	unsigned seed = (unsigned)test_seed();
	size_t allowed = 0;
	for (size_t round = 0; round < test_rounds(5000); round++) {
		struct http_req r = { .loop = node.loop, .method = DELETE, .arena = ARENA_INIT };
		const char *checked, *object;
		struct reason why;
		r.target = str_of(arena_printf(&r.arena, "%s%s%s", before, random_tail(&r.arena, &seed), after));
		TRUE(http_target_split(&r.arena, r.target, &r.path, &r.query));
		r.route = http_routes_find(&rs, &r);
		if (r.route && access_explain(&door, "eve", r.route, &r, &checked, &why) && (object = object_of(&r))) {
			allowed++;
			if (strcmp(object, "/shop") != 0 && !cstr_starts(object, "/shop/"))
				FAIL("%s reaches %s", r.target.p, object);
		}
		arena_fini(&r.arena);
	}
	TRUE(allowed > 20);
	access_free(door.access);
}

TEST(access_routes, no_spelling_leads_from_a_granted_group_to_another_app)
{
	try_spellings(marathon_routes, "/v2/apps/", "", PERMISSION_APPS ":/shop", app_of);
}

TEST(access_routes, no_spelling_leads_from_a_granted_image_to_another)
{
	try_spellings(registry_routes, "/v2/", "/manifests/1", "dcos:registry:/shop", image_of);
}

/* Without empty segments, which route tables ignore. */
static const char *segments_of(struct arena *a, struct str path)
{
	AUTO_BUF struct buf out = BUF_INIT;
	url_encode_path(&out, path);
	return arena_strdup(a, buf_cstr(&out));
}

TEST(access_routes, admin_router_forwards_the_path_that_it_has_checked)
{
	unsigned seed = (unsigned)test_seed();
	for (size_t round = 0; round < test_rounds(20000); round++) {
		struct http_req r = { .arena = ARENA_INIT };
		const int strip = rand_r(&seed) % 4;
		struct str read, query;
		r.target = str_of(arena_printf(&r.arena, "%s/%s%s", round % 8 ? "" : "http://host", random_tail(&r.arena, &seed),
					       random_tail(&r.arena, &seed)));
		TRUE(http_target_split(&r.arena, r.target, &r.path, &r.query));
		TRUE(http_target_split(&r.arena, str_of(router_path_rest(&r, strip)), &read, &query));
		if (strcmp(segments_of(&r.arena, read), segments_of(&r.arena, router_path_skip(r.path, strip))) != 0)
			FAIL("%s without %d segments arrives as %s", r.target.p, strip, read.p);
		arena_fini(&r.arena);
	}
}

/* ---- requests that last ---- */

static struct http_req *lasting;

static void on_gone(struct http_req *r UNUSED) { lasting = NULL; }

static void keep(struct http_req *r)
{
	lasting = r;
	r->gone = on_gone;
}

static const struct route lasting_routes[] = {
	{ GET | PUT, "/blob",      keep, "registry:read",   HTTP_BODY_STREAM, "" },
	{ GET,       "/scheduler", keep, "mesos:scheduler", 0,                "" },
	ROUTE_END,
};

/* Sends a request and ends its right by `change`, or else by waiting. Returns whether that ended it. */
static bool is_cut(struct access *a, const char *request, const char *header, const iam_Policy *change)
{
	struct access_door door = { .access = a, .name = "test" };
	struct http_routes rs = { .count = 0 };
	struct sock_addr at = net_local(0);
	struct http_server *server;
	http_routes_add(&rs, lasting_routes, NULL);
	access_guard(&rs, &door);
	EQ_INT(http_listen(node.loop, &at, NULL, &rs, &server, NULL), 0);
	struct peer *p = peer_new(node.loop, http_server_port(server));
	peer_send(p, arena_printf(&arena, "%s HTTP/1.1\r\nHost: x\r\n%s\r\n\r\n", request, header));
	UNTIL(node.loop, lasting);
	TRUE(!http_is_revoked(lasting));
	if (change) {
		stage_policy(access_facts(a), change);
		access_commit(a);
	} else {
		UNTIL(node.loop, loop_unix_us(node.loop) > brief_until_us);
	}
	bool cut = !lasting || http_is_revoked(lasting);
	UNTIL(node.loop, p->ended || !cut);
	peer_free(p);
	http_server_free(server);
	return cut;
}

TEST(access_routes, an_upload_from_before_strict_mode_ends)
{
	struct access *a = make_access(iam_Mode_DISABLED);
	TRUE(is_cut(a, "PUT /blob", "Content-Length: 9", &(iam_Policy){ .has_mode = true, .mode = iam_Mode_STRICT }));
	access_free(a);
}

TEST(access_routes, a_request_ends_when_its_token_expires_unless_it_is_a_scheduler_s)
{
	for (int subscribes = 0; subscribes < 2; subscribes++) {
		struct access *a = make_access(iam_Mode_STRICT);
		const char *header = arena_printf(&arena, "Authorization: token=%s", brief_token);
		EQ_INT(is_cut(a, subscribes ? "GET /scheduler" : "GET /blob", header, NULL), !subscribes);
		access_free(a);
	}
}

TEST(access_routes, a_request_of_a_node_ends_when_the_node_is_removed)
{
	struct access *a = make_access(iam_Mode_STRICT);
	AUTO_FREE char *ca = NULL, *ca_key = NULL, *key = NULL, *request = NULL, *cert = NULL;
	struct err e = { 0 };
	uint8_t digest[32];
	if (pki_ca_new("test", &ca, &ca_key, &e) || pki_key_new(&key, &e) || pki_csr_new(key, "a", &request, &e) ||
	    pki_sign(ca, ca_key, request, "node/a", NULL, 1, &cert, &e) || pki_cert_key_sha256(cert, digest, &e) ||
	    identity_make_dir(&node, &e) || identity_write(&node, "ca.pem", ca, 0600, &e) ||
	    identity_write(&node, "cert.pem", cert, 0600, &e) || identity_write(&node, "key.pem", key, 0600, &e))
		FAIL("%s", e.text);
	iam_Revoked removed = { .digest = pb_bytes_put(&arena, str_n((const char *)digest, 32)) };
	TRUE(is_cut(a, "GET /blob", node_token_header(&node, &arena), &(iam_Policy){ .revoked = &removed, .revoked_count = 1 }));
	access_free(a);
}

TEST(access_routes, a_pass_counts_from_a_master_at_one_node_until_the_logout)
{
	static const char token[] = "head.eyJ1aWQiOiJhbm4iLCJleHAiOjEwMH0.signature";      /* ann, until second 100 */
	static const struct { const char *signer, *made_for; int64_t now_us; bool logged_out, valid; } cases[] = {
		{ "master/m",        "192.0.2.1", 0,         false, true },
		{ "node/m/log",      "192.0.2.1", 0,         false, true },
		{ "master/m",        "192.0.2.2", 0,         false, false },
		{ "master/m",        "192.0.2.1", 100 * SEC, false, false },
		{ "master/m",        "192.0.2.1", 0,         true,  false },
		{ "node/a",          "192.0.2.1", 0,         false, false },
		{ "node/m/registry", "192.0.2.1", 0,         false, false },
	};
	struct access *a = make_access(iam_Mode_STRICT);
	struct node n = { .role = "log", .config = node.config, .ip = "192.0.2.1" };
	AUTO_FREE char *ca = NULL, *ca_key = NULL, *key = NULL, *request = NULL;
	struct err e = { 0 };
	uint8_t digest[32];
	sha256(token, strlen(token), digest);
	iam_Revoked logout = { .digest = pb_bytes_put(&arena, str_n((const char *)digest, 32)) };
	if (pki_ca_new("test", &ca, &ca_key, &e) || pki_key_new(&key, &e) || pki_csr_new(key, "a", &request, &e) ||
	    identity_make_dir(&n, &e) || identity_write(&n, "ca.pem", ca, 0600, &e) || identity_write(&n, "key.pem", key, 0600, &e))
		FAIL("%s", e.text);
	for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
		AUTO_FREE char *cert = NULL;
		AUTO_BUF struct buf facts = BUF_INIT;
		struct passes passes = { 0 };
		struct policy *p = policy_new();
		const char *uid = NULL;
		policy_list_facts(&(iam_Policy){ .users = &(iam_User){ .uid = "ann" }, .users_count = 1, .revoked = &logout,
						 .revoked_count = cases[i].logged_out }, &facts);
		facts_stage_lists(policy_facts(p), STR(""), buf_view(&facts));
		p = policy_commit(p);
		if (pki_sign(ca, ca_key, request, cases[i].signer, NULL, 1, &cert, &e) || identity_write(&n, "cert.pem", cert, 0600, &e))
			FAIL("%s", e.text);
		const char *pass = pass_make(&passes, &n, str_of(token), cases[i].made_for);
		TRUE(!strstr(pass, "signature"));
		EQ_INT(pass_identify(&passes, &n, p, str_of(pass), cases[i].now_us, &uid, &e), cases[i].valid ? 0 : E_UNAUTHORIZED);
		EQ_INT(cstr_eq(uid, "ann"), cases[i].valid);
		passes_fini(&passes);
		policy_free(p);
	}
	access_free(a);
}

static bool is_in_tables(const char *name)
{
	for (size_t t = 0; t < ARRAY_LEN(tables); t++)
		if (strcmp(tables[t].name, name) == 0)
			return true;
	return false;
}

TEST(access_routes, no_table_of_the_source_is_left_out)
{
	FILE *found = popen("grep -roP 'struct route \\K\\w+(?=\\[\\] =)' roles", "r");
	char line[256];
	TRUE(found != NULL);
	while (fgets(line, sizeof(line), found)) {
		line[strcspn(line, "\n")] = '\0';
		if (!is_in_tables(strchr(line, ':') + 1) &&
		    !is_among(other_tables, ARRAY_LEN(other_tables), line))
			FAIL("%s is neither in tables[] nor in other_tables[]", line);
	}
	EQ_INT(pclose(found), 0);
}

static bool is_held_by_a_caller(const struct permission *p)
{
	return policy_allows(policy_of_callers(), CALLER_MASTER, p->rid, p->action, NULL) ||
	       policy_allows(policy_of_callers(), CALLER_LOCAL, p->rid, p->action, NULL);
}

/* tests/e2e/access/access_rpc.py calls each method as each kind of caller. */
TEST(access_routes, each_rpc_method_of_the_source_names_a_resource_and_an_action)
{
	FILE *found = popen("grep -rhoP '\\{ *(\\.number = )?dcos_Method_\\w+, +(\\.name = )?\"[^}]*' roles store", "r");
	char line[256], name[64];
	size_t rows = 0;
	TRUE(found != NULL);
	for (; fgets(line, sizeof(line), found); rows++) {
		bool named = sscanf(strrchr(line, ','), "%*[^\"]\"%63[^\"]", name) == 1;
		const struct permission *p = named ? permission_find(name) : NULL;
		if (!p || p->by != BY_RPC || !p->rid || p->action == 0 || !is_held_by_a_caller(p))
			FAIL("this row does not end with a permission for RPC: %s", line);
	}
	EQ_INT(pclose(found), 0);
	TRUE(rows > 60);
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
