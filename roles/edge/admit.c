/* SPDX-License-Identifier: Apache-2.0 */
/* Finds the service of a request, and decides whether the request may reach it. */
#include <stdio.h>

#include "net/http/util.h"
#include "roles/edge/conn_int.h"

static void conn_judged(struct edge_conn *c, bool admitted, const struct http_answer *refusal)
{
	if (admitted) {
		if (!edge_hold(c))
			edge_conn_forward(c);
	} else if (refusal) {
		c->svc->counts->refused++;
		edge_reply_whole(c, refusal->status, &refusal->headers, refusal->body);
	} else {
		edge_reply(c, 503, "",
			   "The app that checks access to this service does not answer, is not "
			   "exposed, or is restricted itself");
	}
}

void edge_conn_judged(struct edge_conn *c, bool admitted, const struct http_answer *refusal)
{
	edge_conn_wake(c);
	conn_judged(c, admitted, refusal);
	edge_conn_go_on(c);
}

static void conn_await_check(struct edge_conn *c)
{
	c->state = CONN_CHECK;
	loop_timer_stop(&c->timer);
}

static void conn_password(struct edge_conn *c, enum edge_password p)
{
	switch (p) {
	case EDGE_FITS:
		if (c->svc->rules.auth_app && edge_forward_auth(c))
			conn_await_check(c);
		else
			conn_judged(c, !c->svc->rules.auth_app, NULL);
		break;
	case EDGE_WRONG:
		c->svc->counts->refused++;
		edge_reply(c, 401,
			   arena_printf(&c->arena, "WWW-Authenticate: Basic realm=\"%s\"\r\n",
					c->realm),
			   "A user name and password are required");
		break;
	case EDGE_BUSY:
		edge_reply(c, 503, "Retry-After: 1\r\n",
			   "Too many password checks are in progress");
		break;
	case EDGE_LATER:
		conn_await_check(c);
		break;
	}
}

static struct str path_of(struct str target)
{
	return str_cut(&target, '?');
}

/* A canary gets only requests that the route's own service admits. */
static bool may_try_canary(struct edge_conn *c, const struct edge_route *r)
{
	const struct edge_rules *own = &r->service->rules, *other = &r->canary->rules;
	const bool same_judge = cstr_eq(own->auth_app, other->auth_app) &&
				cstr_eq(own->auth_path, other->auth_path) &&
				str_eq(str_of(own->auth_headers), str_of(other->auth_headers));
	edge_site_find_visitor(c, own);
	return edge_client_allowed(&c->visitor, own) && !own->maintenance && !own->passes_tls &&
	       (!own->auth_app || same_judge);
}

static struct edge_svc *route_by_name(struct edge_conn *c, const struct edge_service **out_guard)
{
	struct edge *e = c->edge;
	const struct edge_route *r = edge_table_route(&e->table, c->host, path_of(c->target));
	if (!r)
		return NULL;
	*out_guard = edge_table_guard(&e->table, r, path_of(c->target));
	if (r->canary && !may_try_canary(c, r))
		return edge_svc_of(r);
	return edge_svc_for(e, r, &c->head.headers);
}

static struct edge_svc *route(struct edge_conn *c, const struct edge_service **out_guard)
{
	struct edge *e = c->edge;
	if (c->front->kind == FRONT_SERVICE)
		return c->front->svc;
	if (c->front->kind == FRONT_VHOST)
		return route_by_name(c, out_guard);
	char id[256];
	struct str lower;
	struct str name = http_header_get(&c->head.headers, "X-Marathon-App-Id");
	return name.p && edge_host(name, id, sizeof(id), &lower) ? map_find(&e->app_ids_map, lower)
								 : NULL;
}

static void conn_checked(struct edge_conn *c, enum edge_password p)
{
	edge_conn_wake(c);
	conn_password(c, p);
	edge_conn_go_on(c);
}

static bool is_loopback(const struct in6_addr *ip)
{
	return IN6_IS_ADDR_LOOPBACK(ip) ||
	       (IN6_IS_ADDR_V4MAPPED(ip) && ip->s6_addr[12] == IN_LOOPBACKNET);
}

bool edge_too_large(const struct edge_conn *c, uint64_t bytes)
{
	return c->svc->rules.body_max > 0 && bytes > c->svc->rules.body_max;
}

/*
 * Apply the service's ACL, rate limit, redirects and authentication. A service without a password
 * takes that of `guard`, which may be NULL, and its redirect to HTTPS.
 */
static void conn_admit(struct edge_conn *c, const struct edge_service *guard)
{
	const struct edge_rules *r = &c->svc->rules, *auth = guard && !r->realm ? &guard->rules : r;
	bool wants_https = c->svc->redirect_to_https || (auth != r && guard->redirect_to_https);
	bool by_name = c->front->kind == FRONT_VHOST && c->host.len > 0;
	const bool claims_https = http_header_lists(&c->head.headers, "X-Forwarded-Proto", "https");
	edge_site_find_visitor(c, r);
	/* A redirect would loop behind a CDN that nobody has named. A visitor who lies harms nobody else. */
	wants_https |= r->wants_https && !claims_https;
	c->secure |= claims_https && edge_rules_are_modern(r);
	/* Behind a trusted proxy, it is the proxy that has the certificate. */
	bool has_https = c->edge->certified || !IN6_ARE_ADDR_EQUAL(&c->visitor.ip, &c->from.ip);
	bool to_https = wants_https && !c->secure && has_https;
	if (!edge_client_allowed(&c->visitor, r)) {
		c->svc->counts->refused++;
		edge_reply(c, 403, "", "Your address is not allowed to use this service");
	} else if (c->state != CONN_HELD && /* that request was counted when it came */
		   !edge_guard_rate(c->svc, edge_client_id(&c->visitor),
				    loop_now_us(c->edge->loop))) {
		c->svc->counts->refused++;
		edge_reply(c, 429, "Retry-After: 1\r\n", "Too many requests from your address");
	} else if (edge_redirect_by_regex(c)) {
		return;
	} else if (by_name && r->canonical_host && !str_ieq(c->host, str_of(r->canonical_host)) &&
		   (!r->moved_host || str_ieq(c->host, str_of(r->moved_host)))) {
		edge_redirect(c, c->secure || to_https, str_of(r->canonical_host));
	} else if (to_https && by_name) {
		edge_redirect(c, true, c->host);
	} else if (to_https && c->edge->router_fd >= 0 && !is_loopback(&c->from.to)) {
		edge_redirect(c, true, r->host ? str_of(r->host) : c->host);
	} else if (r->maintenance) {
		edge_reply(c, 503, "Retry-After: 60\r\n", "This site is closed for maintenance");
	} else if (edge_too_large(c, (uint64_t)MAX(c->body_length, 0))) {
		edge_refuse(c, 413, "The body of the request is too large");
	} else if (r->root && by_name && str_eq(path_of(c->target), STR("/"))) {
		edge_reply_moved(c, 301, r->root);
	} else if (edge_rewrite_path(c)) {
		conn_password(c,
			      auth->realm ? edge_guard_password(c, auth, conn_checked) : EDGE_FITS);
	}
}

static const char *thumbprint_of(const struct edge *e)
{
	return e->thumbprint[0] ? e->thumbprint : e->bundle.thumbprint;
}

/* Answer an ACME http-01 challenge. */
static void conn_prove(struct edge_conn *c)
{
	AUTO_BUF struct buf out = BUF_INIT;
	char head[200];
	struct err e;
	if (acme_answer_for(thumbprint_of(c->edge), str_from(c->target, sizeof(ACME_CHALLENGE) - 1),
			    &out, &e) != 0) {
		edge_reply(c, 404, "", "The ACME challenge token is invalid");
		return;
	}
	int n = snprintf(head, sizeof(head),
			 "HTTP/1.1 200 OK\r\nContent-Type: "
			 "application/octet-stream\r\nContent-Length: %zu\r\n\r\n",
			 out.len);
	edge_conn_give(c, str_n(head, (size_t)n));
	if (!c->is_head)
		edge_conn_give(c, buf_view(&out));
	edge_conn_count(c, 200);
	edge_conn_answered(c);
}

/* An app that has opted out of ACME may answer challenges itself. */
static bool is_our_challenge(const struct edge_conn *c)
{
	if (!thumbprint_of(c->edge) || !str_starts(c->target, STR(ACME_CHALLENGE)))
		return false;
	const struct edge_route *r = edge_table_route(&c->edge->table, c->host, c->target);
	return !r || r->service->rules.acme != EDGE_NO;
}

static enum edge_owner owner_of(const struct edge_conn *c)
{
	const struct edge *e = c->edge;
	return e->router_fd >= 0 && c->front->kind == FRONT_VHOST
		       ? edge_bundle_owner(&e->bundle, c->host)
		       : EDGE_OWNER_APPS;
}

/* Admin Router takes whole connections (greeting.c), and this one stayed here. */
static void conn_miss_router(struct edge_conn *c)
{
	if (c->front->tls || c->given_bytes > 0)
		edge_refuse(c, 421, "The cluster's own names need a connection of their own");
	else
		edge_refuse(c, 503, "The master of this server does not answer");
}

/* Answer a request on the virtual hosts' ports that is for no app. Returns false for all others. */
static bool conn_answer_own(struct edge_conn *c)
{
	const char *not_ready = edge_not_ready(c->edge);
	if (is_our_challenge(c))
		conn_prove(c);
	else if (edge_is_ready_path(c->target))
		edge_reply(c, not_ready ? 503 : 200, "", not_ready ? not_ready : "Ready");
	else if (owner_of(c) == EDGE_OWNER_CLUSTER)
		conn_miss_router(c);
	else
		return false;
	return true;
}

void edge_admit(struct edge_conn *c)
{
	if (c->front->kind == FRONT_VHOST && conn_answer_own(c))
		return;
	if (c->front->kind == FRONT_APP_ID && edge_is_stranger(c->edge, &c->from)) {
		c->edge->counts->refused++;
		edge_reply(c, 403, "", EDGE_STRANGER_TEXT);
		return;
	}
	if (c->front->kind == FRONT_VHOST &&
	    edge_table_is_ambiguous(&c->edge->table, c->host, path_of(c->target))) {
		c->edge->counts->refused++;
		edge_reply(c, 400, "",
			   "This path can be read as that of another service; spell it plainly");
		return;
	}
	const struct edge_service *guard = NULL;
	struct edge_svc *s = route(c, &guard);
	if (!s && owner_of(c) == EDGE_OWNER_MACHINE) {
		conn_miss_router(c);
		return;
	}
	if (s && s->rules.passes_tls) {
		c->front->tls ? edge_refuse(c, 421, "This name needs a connection of its own")
			      : edge_redirect(c, true, c->host);
		return;
	}
	if (!s || !s->http) {
		c->edge->counts->refused++;
		edge_reply(c, 503, "", "No running service has this name");
		return;
	}
	if (s->http2)
		c->upgrade.p = NULL; /* HTTP/2 has no Upgrade */
	edge_svc_ref(s);
	c->svc = s;
	s->counts->requests++;
	conn_admit(c, guard);
}
