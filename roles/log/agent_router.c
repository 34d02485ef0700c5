/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The agents' Admin Router (DC/OS port 61001). Serves this node's logs, metrics, health and checks
 * under the same paths as on masters. The log role's route tables check permissions.
 *
 * Collectors for DC/OS ask localhost, so this file also serves the role's three ports there.
 */
#include "net/base/log.h"
#include "roles/log/log_int.h"
#include "roles/node/access/access.h"
#include "roles/node/dcos_version.h"
#include "roles/node/machine/pkgpanda.h"
#include "roles/node/metrics/traffic.h"

struct agent_router {
	struct logs *logs;           /* borrowed */
	struct http_routes routes;
	struct http_server *http;
	struct http_server *local, *local_api, *local_scrape;        /* may be NULL */
	struct traffic *traffic;
};

static void to_tables(struct http_req *r)
{
	struct agent_router *ar = r->arg;
	http_routes_serve(&ar->logs->routes, r);
}

/* Strips the path prefix, which the role's route tables do not have. */
static void to_tables_below(struct http_req *r)
{
	r->path = str_of(arena_printf(&r->arena, "/" STR_FMT, STR_ARG(r->params[0])));
	to_tables(r);
}

/* The row also matches its path with the slash, where the tables have nothing. */
static void add_slash(struct http_req *r)
{
	if (str_ends(r->path, STR("/")))
		to_tables(r);
	else
		http_redirect(r, 301, arena_printf(&r->arena, "%s/", r->route->path));
}

static void get_traffic(struct http_req *r)
{
	struct agent_router *ar = r->arg;
	traffic_reply_metrics(ar->traffic, r);
}

const struct route agent_router_routes[] = {
	/* method     path                               handler          permission body               help */
	{ GET,        "/system/v1/logs",                 add_slash,       "public",  0,                 "To /system/v1/logs/" },
	{ GET,        "/system/v1/logs/{*rest}",         to_tables_below, "public",  0,                 "Logs of this node" },
	{ GET,        "/system/v1/metrics",              add_slash,       "public",  0,                 "To /system/v1/metrics/" },
	{ GET,        "/system/v1/metrics/{*rest}",      to_tables_below, "public",  0,                 "Metrics of this machine and its containers" },
	{ GET,        "/system/health/v1",               to_tables,       "public",  0,                 "Health of this node's components" },
	{ GET,        "/system/health/v1/{*rest}",       to_tables,       "public",  0,                 "Health of all nodes" },
	{ PUT | DELETE, "/system/health/v1/node/{*rest}", to_tables,      "public",  HTTP_BODY_STREAM,  "Diagnostics bundles of this node" },
	{ GET | POST, "/system/checks/v1/{*rest}",       to_tables,       "public",  HTTP_BODY_STREAM,  "Checks of this node: GET lists them, POST runs them" },
	{ GET,        "/dcos-metadata/dcos-version.json", dcos_version_get, "public", 0,                "Version of this node" },
	{ GET,        "/nginx/metrics",                  get_traffic,     "public",  0,                 "Request metrics of this router, for Prometheus" },
	{ GET,        "/pkgpanda/repository/",           pkgpanda_list,   "login",   0,                 "Ids of the installed components" },
	{ GET,        "/pkgpanda/repository/{id}",       pkgpanda_get,    "login",   0,                 "Name and version of one" },
	{ POST,       "/pkgpanda/repository/{id}",       pkgpanda_fetch,  "dcos:superuser", PKGPANDA_BODY_MAX, "Fetch a version of this executable: {\"repository_url\"}" },
	{ DELETE,     "/pkgpanda/repository/{id}",       pkgpanda_remove, "dcos:superuser", 0,          "Delete a version that is not active" },
	{ PUT,        "/pkgpanda/active/",               pkgpanda_activate, "dcos:superuser", PKGPANDA_BODY_MAX, "Activate the version in this list of ids; tasks keep running" },
	{ GET,        "/pkgpanda/active/",               pkgpanda_list_active, "login", 0,              "Ids of the active components" },
	{ GET,        "/pkgpanda/active/{id}",           pkgpanda_get_active, "login", 0,               "Name and version of one" },
	ROUTE_END,
};

static struct http_server *listen_local(struct logs *lg, uint16_t port, const struct http_routes *routes)
{
	struct sock_addr a;
	struct http_server *server = NULL;
	struct err e = { 0 };
	if (cstr_starts(lg->node.ip, "127."))            /* such nodes share 127.0.0.1 */
		return NULL;
	if (sock_addr_parse(&a, "127.0.0.1", port, &e) != 0 ||
	    http_listen(lg->node.loop, &a, NULL, routes, &server, &e) != 0)
		LOG(WARN, "cannot listen on localhost; use the node's address", "reason=\"%s\"", e.text);
	return server;
}

struct agent_router *agent_router_new(struct logs *lg, uint16_t port)
{
	struct agent_router *ar = xcalloc(1, sizeof(*ar));
	struct sock_addr a;
	struct err e = { 0 };
	ar->logs = lg;
	ar->traffic = traffic_new(lg->node.loop);
	http_routes_add(&ar->routes, agent_router_routes, ar);
	access_guard(&ar->routes, access_door_of(&lg->routes));
	ar->local_api = listen_local(lg, lg->config.http_port, &lg->routes);
	ar->local_scrape = listen_local(lg, lg->config.metrics_port, &lg->scrape_routes);
	if (port == 0)
		return ar;
	/* Not fatal: earlier versions did not use this port, so another program may have it. */
	if (sock_addr_parse(&a, lg->node.ip, port, &e) != 0 || http_listen(lg->node.loop, &a, NULL, &ar->routes, &ar->http, &e) != 0)
		LOG(WARN, "no Admin Router on this node", "port=%u reason=%s", port, e.text);
	ar->local = ar->http ? listen_local(lg, port, &ar->routes) : NULL;
	traffic_watch(ar->traffic, ar->http);
	traffic_watch(ar->traffic, ar->local);
	return ar;
}

void agent_router_free(struct agent_router *ar)
{
	if (!ar)
		return;
	http_server_free(ar->local_scrape);
	http_server_free(ar->local_api);
	http_server_free(ar->local);
	http_server_free(ar->http);
	traffic_free(ar->traffic);
	free(ar);
}
