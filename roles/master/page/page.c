/* SPDX-License-Identifier: Apache-2.0 */
/* See page.h. */
#include "roles/master/page/page.h"

#include "net/http/http.h"
#include "net/limits.h"
#include "roles/master/quorum/leadership.h"
#include "roles/master/page/assets.h"
#include "roles/master/page/live.h"
#include "roles/master/page/paste.h"
#include "roles/node/access/access.h"
#include "roles/master/quorum/quorum.h"

#define REGISTRY_PORT 5000
#define REGISTRY_PATH "/dcos/v1/registry"
#define FORWARDED "DCOS-Forwarded"       /* marks requests proxied by another master */

extern const unsigned char page_bundle[];
extern const size_t page_bundle_len;

/* The arguments are the hashes of the inline script and style. */
#define POLICY "default-src 'none'; script-src 'self' " STR_FMT "; style-src 'self' " STR_FMT "; connect-src 'self'; img-src 'self' data:; " \
	"base-uri 'none'; form-action 'none'; frame-ancestors 'none'"

struct page {
	struct master *master;
	struct live *live;
	struct assets *assets;
};

struct page *page_new(struct master *m)
{
	struct page *p = xcalloc(1, sizeof(*p));
	p->master = m;
	p->live = live_new(m);
	p->assets = assets_new(str_n((const char *)page_bundle, page_bundle_len));
	return p;
}

void page_free(struct page *p)
{
	if (!p)
		return;
	live_free(p->live);
	assets_free(p->assets);
	free(p);
}

void page_lead(struct page *p, bool leads)
{
	if (!leads)
		live_stop(p->live);
}

static void get_page(struct http_req *r)
{
	struct page *p = r->arg;
	const struct assets_inline *within = assets_inline(p->assets);
	http_set_header(r, "Content-Security-Policy", POLICY, STR_ARG(within->script), STR_ARG(within->style));
	http_set_header(r, "Referrer-Policy", "no-referrer");
	assets_reply(p->assets, r, STR(""), STR("index.html"));
}

static void get_asset(struct http_req *r)
{
	struct page *p = r->arg;
	assets_reply(p->assets, r, r->params[0], r->params[1]);
}

static void nobody_leads(struct http_req *r)
{
	http_set_header(r, "Retry-After", "1");
	http_reply_text(r, 503, "no master is the leader at the moment; try again shortly");
}

/* Serves the stream from the leader, because only its Marathon knows apps and deployments. */
static void get_live(struct http_req *r)
{
	struct page *p = r->arg;
	struct leadership *lead = p->master->lead;
	static const char *const headers[] = { FORWARDED ": true", NULL };
	struct leader_info f;
	if (!leadership_current(lead, &f)) {
		leadership_wait(lead, r, get_live, nobody_leads);
	} else if (f.self) {
		live_serve(p->live, r);
	} else if (str_eq(http_req_header(r, FORWARDED), STR("true"))) {
		nobody_leads(r);             /* avoid a forwarding loop */
	} else {
		struct leader_service to = { LEADER_ADMINROUTER, "/dcos/v1/live", headers, get_live, nobody_leads };
		leadership_proxy(lead, r, &to);
	}
}

/* Proxies to this master's registry; every registry has all images. */
static void pass_to_registry(struct http_req *r, const char *prefix, const char *const *headers)
{
	struct page *p = r->arg;
	struct sock_addr to;
	struct err e = { 0 };
	if (sock_addr_parse(&to, p->master->node.ip, REGISTRY_PORT, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	/* Whoever pushes a manifest chooses its type, so it could be a page that acts as its viewer. */
	http_set_header(r, "Content-Security-Policy", "sandbox");
	struct str rest = str_from(r->target, strlen(prefix));
	struct proxy_spec spec = { .to = &to, .headers = headers,
				   .path_and_query = arena_printf(&r->arena, "/v2" STR_FMT, STR_ARG(rest)) };
	http_proxy(r, &spec);
}

static void to_registry(struct http_req *r)
{
	static const char *const headers[] = { "X-Forwarded-Prefix: " REGISTRY_PATH, NULL };
	pass_to_registry(r, REGISTRY_PATH, headers);
}

/* For `dcos image` where port 5000 is closed. The registry checks the rights to each image. */
static void to_registry_as_is(struct http_req *r)
{
	static const char *const headers[] = { ACCESS_LIMITED ": true", NULL };
	pass_to_registry(r, "/v2", r->uid ? headers : NULL);
}

static void post_compose(struct http_req *r)
{
	const struct page *p = r->arg;
	paste_post(p->master->node.loop, r);
}

const struct route page_routes[] = {
	/* method  path             handler    permission                  body  help */
	{ GET,     "/",             get_page,  "public",                   0,    "The page" },
	{ GET,     "/assets/{version}/{*name}", get_asset, "public",        0,    "Scripts and styles of the page" },
	{ GET,     "/dcos/v1/live", get_live,  "login",                    0,  "The page's data as server-sent events" },
	{ GET,     "/dcos/v1/compose", paste_get_limits, "login",               0,  "The limits of Compose projects" },
	{ POST,    "/dcos/v1/compose", post_compose, "login", LIMIT_YAML_BYTES, "Translate Compose files into apps; changes nothing" },
	{ GET | HEAD | DELETE, "/dcos/v1/registry/{*rest}", to_registry, "dcos:adminrouter:package", HTTP_BODY_STREAM, "Proxy to /v2/ of the cluster's registry" },
	{ GET | HEAD | POST | PUT | PATCH, "/v2/{*rest}", to_registry_as_is, "login", HTTP_BODY_STREAM, "Push to and pull from the cluster's registry" },
	ROUTE_END,
};
