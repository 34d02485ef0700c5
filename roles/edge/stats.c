/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Port 9090: the endpoints that Marathon-LB's users, zdd.py and monitoring expect, in HAProxy's
 * formats. The "configuration" is generated from the current table, for display only.
 */
#include <inttypes.h>
#include <stdio.h>

#include "net/http/inherit.h"
#include "net/http/local_user.h"
#include "roles/edge/edge_int.h"

/* zdd.py reads MAINT as "draining". */
static const char *server_status(const struct edge_server *s) { return s->draining ? "MAINT" : s->up ? "UP" : "DOWN"; }

static struct edge_svc *svc_of(const struct edge_service *s) { return s->user; }

/* ---- CSV ---- */

struct csv_row {
	const char *px, *sv, *status;
	const struct edge_slot *slot;
	unsigned type, weight, active;     /* type: 0 frontend, 1 backend, 2 server */
	unsigned proxy, server;
};

/* HAProxy 1.6's columns, in order. The value -1 gives an empty cell, and -2 the status. */
#define CSV_COLUMNS(X) \
	X("qcur", 0) X("qmax", 0) X("scur", c.current) X("smax", c.current_max) X("slim", -1) X("stot", c.sessions) \
	X("bin", c.bytes_in) X("bout", c.bytes_out) X("dreq", 0) X("dresp", 0) X("ereq", c.refused) \
	X("econ", c.connect_errors) X("eresp", c.answer_errors) X("wretr", c.retries) X("wredis", c.redispatches) \
	X("status", -2) X("weight", r->weight) X("act", r->active) X("bck", 0) X("chkfail", -1) X("chkdown", -1) X("lastchg", -1) \
	X("downtime", -1) X("qlimit", -1) X("pid", 1) X("iid", r->proxy) X("sid", r->server) X("throttle", -1) \
	X("lbtot", c.sessions) X("tracked", -1) X("type", r->type) X("rate", rate) X("rate_lim", -1) X("rate_max", -1) \
	X("check_status", -1) X("check_code", -1) X("check_duration", -1) X("hrsp_1xx", c.answers[1]) X("hrsp_2xx", c.answers[2]) \
	X("hrsp_3xx", c.answers[3]) X("hrsp_4xx", c.answers[4]) X("hrsp_5xx", c.answers[5]) X("hrsp_other", c.answers[0]) \
	X("hanafail", -1) X("req_rate", r->type == 0 ? rate : -1) X("req_rate_max", -1) X("req_tot", c.requests) X("cli_abrt", -1) X("srv_abrt", -1)

/* Write a cell, quoted if it needs to be (RFC 4180). */
static void csv_text(struct buf *out, const char *s)
{
	const char *quote = strpbrk(s, ",\"\r\n") ? "\"" : "";
	(void)buf_puts(out, quote);
	for (; *s; s++) {
		if (*s == '"')
			(void)buf_putc(out, '"');
		(void)buf_putc(out, *s);
	}
	(void)buf_puts(out, quote);
}

static void csv_put(const struct edge *e, struct buf *out, const struct csv_row *r)
{
	const struct edge_counts c = edge_slot_sum(&e->shared, r->slot);
	const int64_t rate = (int64_t)edge_slot_rate(&e->shared, r->slot, loop_now_us(e->loop));
	csv_text(out, r->px);
	(void)buf_printf(out, ",%s,", r->sv);
#define CELL(name, value) (int64_t)(value),
	const int64_t cells[] = { CSV_COLUMNS(CELL) };
#undef CELL
	for (size_t i = 0; i < ARRAY_LEN(cells); i++) {
		if (cells[i] >= 0)
			(void)buf_printf(out, "%" PRId64 ",", cells[i]);
		else
			(void)buf_printf(out, "%s,", cells[i] == -2 ? r->status : "");
	}
	(void)buf_putc(out, '\n');
}

static void csv(struct edge *e, struct buf *out)
{
	unsigned proxy = 1;
#define NAME(name, value) name ","
	(void)buf_puts(out, "# pxname,svname," CSV_COLUMNS(NAME) "\n");
#undef NAME
	csv_put(e, out, &(struct csv_row){ "marathon_http_in", "FRONTEND", "OPEN", e->slot, 0, 0, 0, proxy, 0 });
	for (const struct edge_service *t = e->table.services; t; t = t->next) {
		const struct edge_svc *s = svc_of(t);
		unsigned active = 0;
		proxy++;
		if (t->port)
			csv_put(e, out, &(struct csv_row){ s->name, "FRONTEND", "OPEN", s->slot, 0, 0, 0, proxy, 0 });
		for (size_t i = 0; i < s->server_count; i++) {
			const struct edge_server *one = s->servers[i];
			active += one->up && !one->draining;
			csv_put(e, out, &(struct csv_row){ s->name, one->name, server_status(one), one->slot, 2, 1, 1, proxy, (unsigned)i + 1 });
		}
		csv_put(e, out, &(struct csv_row){ s->name, "BACKEND", edge_svc_up(s) > 0 ? "UP" : "DOWN", s->slot, 1, active, active, proxy, 0 });
	}
}

/* ---- page ---- */

static void text(struct buf *out, const char *s)
{
	for (; *s; s++) {
		switch (*s) {
		case '<': (void)buf_puts(out, "&lt;"); break;
		case '>': (void)buf_puts(out, "&gt;"); break;
		case '&': (void)buf_puts(out, "&amp;"); break;
		default: (void)buf_putc(out, *s);
		}
	}
}

static void page_service(struct buf *out, const struct edge_service *t)
{
	const struct edge_svc *s = svc_of(t);
	(void)buf_puts(out, "<h2>");
	text(out, s->name);
	(void)buf_printf(out, "</h2><p>mode %s", t->http ? "http" : "tcp");
	if (t->port)
		(void)buf_printf(out, ", port %u", t->port);
	for (size_t i = 0; i < t->host_count; i++) {
		(void)buf_puts(out, ", ");
		text(out, t->hosts[i]);
	}
	(void)buf_puts(out, "</p><table><tr><th>server<th>address<th>status<th>now<th>max<th>total<th>2xx<th>4xx<th>5xx<th>errors</tr>");
	for (size_t i = 0; i < s->server_count; i++) {
		const struct edge_server *one = s->servers[i];
		const struct edge_counts c = edge_slot_sum(&s->edge->shared, one->slot);
		char addr[SOCK_ADDR_TEXT];
		sock_addr_text(&one->addr, addr);
		(void)buf_printf(out, "<tr><td>%s<td>%s<td>%s", one->name, addr, server_status(one));
		const uint64_t cells[] = { c.current, c.current_max, c.sessions, c.answers[2], c.answers[4], c.answers[5],
					   c.connect_errors + c.answer_errors };
		for (size_t j = 0; j < ARRAY_LEN(cells); j++)
			(void)buf_printf(out, "<td>%" PRIu64, cells[j]);
		(void)buf_puts(out, "</tr>");
	}
	(void)buf_puts(out, "</table>");
}

static void page(struct edge *e, struct buf *out)
{
	struct edge_sub_state st = edge_sub_state(e->sub);
	(void)buf_puts(out, "<!doctype html><meta charset=utf-8><title>edge</title><style>body{font:14px sans-serif;margin:2em}"
		       "table{border-collapse:collapse}td,th{padding:.2em .8em;border-bottom:1px solid #ccc;text-align:left}</style><h1>Edge: groups ");
	text(out, e->groups);
	(void)buf_printf(out, "</h1><p>%s lb at ", st.connected ? "follows" : "does not reach");
	text(out, st.url);
	if (st.age_us < 0)
		(void)buf_puts(out, "; has no table yet");
	else
		(void)buf_printf(out, "; the table was last known to be current %.1f s ago",
				 (double)st.age_us / SEC);
	const struct edge_counts all = edge_slot_sum(&e->shared, e->slot);
	(void)buf_printf(out, "; %" PRIu64 " connections, %" PRIu64 " requests; workers: %u</p>", all.connections,
			 all.requests, e->shared.workers);
	for (const struct edge_warning *w = e->table.warnings; w; w = w->next) {
		(void)buf_puts(out, "<p>&#9888; ");
		text(out, w->app);
		(void)buf_puts(out, ": ");
		text(out, w->text);
		(void)buf_puts(out, "</p>");
	}
	for (const struct edge_service *s = e->table.services; s; s = s->next)
		page_service(out, s);
}

static void get_stats(struct http_req *r)
{
	AUTO_BUF struct buf out = BUF_INIT;
	bool as_csv = false;
	for (struct str rest = http_query_whole(r); rest.p; )
		as_csv |= str_eq(str_cut(&rest, ';'), STR("csv"));
	if (as_csv)
		csv(r->arg, &out);
	else
		page(r->arg, &out);
	http_reply(r, 200, as_csv ? "text/plain" : "text/html; charset=utf-8", buf_view(&out));
}

/* ---- configuration ---- */

static void put_front(struct buf *out, const struct edge *e, const struct edge_front *f)
{
	static const char *const names[] = { NULL, "marathon_http_in", "marathon_http_appid_in" };
	const char *name = f->kind == FRONT_SERVICE ? f->svc->name : f->tls ? "marathon_https_in" : names[f->kind];
	(void)buf_printf(out, "frontend %s\n  bind *:%u%s\n  mode %s\n", name, f->port, f->tls ? " ssl" : "",
			 f->kind == FRONT_SERVICE && !f->svc->http ? "tcp" : "http");
	if (f->failed)
		(void)buf_printf(out, "  # port %u cannot be listened on\n", f->port);
	if (f->kind == FRONT_SERVICE)
		(void)buf_printf(out, "  use_backend %s\n", f->svc->name);
	for (const struct edge_route *t = f->kind == FRONT_VHOST ? e->table.routes : NULL; t; t = t->next)
		(void)buf_printf(out, "  use_backend %s if { hdr(host) -i %s }%s%s%s\n", t->service->name, t->host,
				 !t->path ? "" : t->service->any_case ? " { path_beg -i " : " { path_beg ",
				 t->path ? t->path : "", t->path ? " }" : "");
	(void)buf_putc(out, '\n');
}

static void put_rules(struct buf *out, const struct edge_rules *r)
{
	for (size_t i = 0; i < r->allowed_count; i++) {
		const struct edge_net *n = &r->allowed[i];
		char ip[INET6_ADDRSTRLEN];
		edge_client_text(&(struct edge_client){ .ip = n->ip }, ip);
		(void)buf_printf(out, "%s %s/%u", i > 0 ? "" : "  acl network_allowed src", ip,
				 strchr(ip, ':') ? n->prefix : n->prefix - EDGE_MAPPED_PREFIX);
	}
	if (r->allowed_count > 0)
		(void)buf_puts(out, "\n  http-request deny if !network_allowed\n");
	if (r->realm)
		(void)buf_printf(out, "  http-request auth realm \"%s\" if !{ http_auth(user_%.*s) }\n", r->realm,
				 (int)strcspn(r->users, ":"), r->users);
	if (r->rate > 0)
		(void)buf_printf(out, "  http-request deny deny_status 429 if { src_http_req_rate gt %u }\n", r->rate);
	if (r->canary > 0)
		(void)buf_printf(out, "  # canary: gets %u %% of the requests for its virtual hosts\n", r->canary);
	if (r->strip)
		(void)buf_printf(out, "  http-request replace-path %s/?(.*) /\\1\n", r->strip);
}

static void put_backend(struct buf *out, const struct edge_service *t)
{
	static const char *const balances[] = { [BALANCE_ROUND_ROBIN] = "roundrobin", [BALANCE_LEAST] = "leastconn", [BALANCE_SOURCE] = "source" };
	const struct edge_svc *s = svc_of(t);
	(void)buf_printf(out, "backend %s\n  balance %s\n  mode %s\n", s->name, balances[s->rules.balance], s->http ? "http" : "tcp");
	if (s->http)
		(void)buf_puts(out, "  option forwardfor\n");
	if (s->redirect_to_https)
		(void)buf_puts(out, s->edge->certified ? "  redirect scheme https code 301 if !{ ssl_fc }\n"
						       : "  # no redirect to https: this edge has no certificate\n");
	if (s->sticky)
		(void)buf_printf(out, "  cookie %s insert indirect nocache\n", EDGE_COOKIE);
	put_rules(out, &s->rules);
	if (s->canary && s->canary->reverted)
		(void)buf_puts(out, "  # canary: failed, and gets no requests any more\n");
	for (size_t i = 0; i < s->server_count; i++) {
		const struct edge_server *one = s->servers[i];
		char addr[SOCK_ADDR_TEXT];
		sock_addr_text(&one->addr, addr);
		(void)buf_printf(out, "  server %s %s%s%s%s%s%s\n", one->name, addr, s->sticky ? " cookie " : "", s->sticky ? one->cookie : "",
				 s->http2 ? " proto h2" : "", s->rules.send_proxy ? " send-proxy" : "", one->draining || !one->up ? " disabled" : "");
	}
	(void)buf_putc(out, '\n');
}

static void get_config(struct http_req *r)
{
	const struct edge *e = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	for (const struct edge_warning *w = e->table.warnings; w; w = w->next)
		(void)buf_printf(&out, "# %s: %s\n", w->app, w->text);
	list_each(&e->fronts, it)
		put_front(&out, e, list_entry(it, struct edge_front, link));
	for (const struct edge_service *s = e->table.services; s; s = s->next)
		put_backend(&out, s);
	http_reply(r, 200, "text/plain", buf_view(&out));
}

static void get_vhost_map(struct http_req *r)
{
	const struct edge *e = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	for (const struct edge_route *t = e->table.routes; t; t = t->next)
		if (!t->path)
			(void)buf_printf(&out, "%s %s\n", t->host, t->service->name);
	http_reply(r, 200, "text/plain", buf_view(&out));
}

static void get_app_map(struct http_req *r)
{
	const struct edge *e = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	map_each(&e->app_ids_map, entry)
		(void)buf_printf(&out, "%s %s\n", entry->key, ((const struct edge_svc *)entry->value)->name);
	http_reply(r, 200, "text/plain", buf_view(&out));
}

static void get_health(struct http_req *r)
{
	http_reply(r, 200, "text/html", STR("<html><body><h1>200 OK</h1>\nService ready.\n</body></html>\n"));
}

static void get_ready(struct http_req *r)
{
	const char *why = edge_not_ready(r->arg);
	http_reply_text(r, why ? 503 : 200, "%s.\n", why ? why : "Ready");
}

/*
 * Report only the workers' parent: zdd.py reads several PIDs as a reload in progress, and waits.
 */
static void get_pids(struct http_req *r) { http_reply_text(r, 200, "%d\n", (int)getppid()); }

/* Scripts call these after changing certificates. They do nothing: the edge watches the files. */
static void answer_hup(struct http_req *r) { http_reply(r, 200, "text/plain", STR("Sent SIGHUP signal to marathon-lb")); }
static void answer_usr1(struct http_req *r) { http_reply(r, 200, "text/plain", STR("Sent SIGUSR1 signal to marathon-lb")); }

static const struct route stats_routes[] = {
	/* method      path                       handler        permission body help */
	{ GET,         "/haproxy",                get_stats,     NULL,      0,   "Statistics; ?stats;csv for CSV" },
	{ GET,         "/_haproxy_health_check",  get_health,    NULL,      0,   "200 while the edge runs" },
	{ GET,         EDGE_READY_PATH,           get_ready,     NULL,      0,   "200 while a balancer should send clients here" },
	{ GET,         "/_haproxy_getconfig",     get_config,    NULL,      0,   "Current configuration in HAProxy's format" },
	{ GET,         "/_haproxy_getvhostmap",   get_vhost_map, NULL,      0,   "Virtual hosts and their services" },
	{ GET,         "/_haproxy_getappmap",     get_app_map,   NULL,      0,   "Apps and their services" },
	{ GET,         "/_haproxy_getpids",       get_pids,      NULL,      0,   "The edge's process" },
	{ GET | POST,  "/_mlb_signal/hup",        answer_hup,    NULL,      0,   "No effect: changed files and apps are applied automatically" },
	{ GET | POST,  "/_mlb_signal/usr1",       answer_usr1,   NULL,      0,   "The same" },
	{ GET,         "/metrics",                edge_metrics_get, NULL,      0,   "Prometheus" },
	ROUTE_END,
};

static void refuse(struct http_req *r) { http_reply_message(r, 403, "On a server only root may read this: use sudo"); }

static void refuse_stranger(struct http_req *r) { http_reply_message(r, 403, EDGE_STRANGER_TEXT); }

static bool is_for_balancers(const struct route *row) { return row->fn == get_health || row->fn == get_ready; }

/* Tasks in the host's network share a server's loopback interface. */
static const struct route *only_root(void *arg UNUSED, const struct route *row, struct http_req *r)
{
	static const struct route refusal = { .fn = refuse };
	return is_for_balancers(row) || http_local_user(r) == 0 ? NULL : &refusal;
}

static const struct route *no_strangers(void *edge, const struct route *row, struct http_req *r)
{
	static const struct route refusal = { .fn = refuse_stranger };
	const struct edge_client client = edge_client_of(&r->peer);
	return is_for_balancers(row) || !edge_is_stranger(edge, &client) ? NULL : &refusal;
}

int edge_stats_listen(struct edge *e, struct err *err)
{
	struct sock_addr a = e->internal;
	a.in.sin_port = htons(e->stats_port);
	http_routes_add(&e->stats_routes, stats_routes, e);
	const bool is_on_loopback = e->router_fd >= 0 && sock_addr_ip4(&a) >> 24 == IN_LOOPBACKNET;
	e->stats_routes.authorize = is_on_loopback ? only_root : no_strangers;
	e->stats_routes.authorize_arg = e;
	int fd = edge_handover_take(&e->handover, &a);
	if (fd < 0)
		return http_listen(e->loop, &a, NULL, &e->stats_routes, &e->stats, err);
	e->stats = http_server_on(e->loop, fd, NULL, &e->stats_routes);
	return 0;
}
