/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/adminrouter/behind_edge.h"

#include <ifaddrs.h>
#include <net/if.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/http/inherit.h"
#include "net/tls/issue.h"
#include "roles/master/domains/domains.h"
#include "roles/master/iam/iam.h"
#include "roles/node/machine/public_ip.h"

#define ADDRESSES_MAX 24 /* a certificate has room for 64 names */
#define RETRY_US      (10 * SEC)

struct behind_edge {
	struct master *master;         /* borrowed */
	const struct http_routes *own; /* borrowed; of Admin Router's own ports */
	struct http_routes routes;
	struct access_door door; /* Admin Router's, but it redirects to port 443 */
	struct http_server *server;
	char *names; /* owned; as in the last bundle */
	struct loop_timer retry;
};

static void misdirected(struct http_req *r)
{
	http_reply_message(r, 421,
			   "This connection leads to the cluster itself. For a site, open another "
			   "one, and send its name by SNI");
}

/* Clients reuse a connection for other names of its certificate, and balancers for any name. */
static const struct route *only_own_names(void *arg, const struct http_req *r)
{
	static const struct route row = {
		.path = "/", .fn = misdirected, .permission = "public", .body_max = HTTP_BODY_STREAM
	};
	const struct behind_edge *b = arg;
	const struct edge_bundle own = { .names = b->names, .machine = b->master->node.hostname };
	if (edge_bundle_owner(&own, http_req_header(r, "Host")) == EDGE_OWNER_APPS)
		return &row;
	return b->own->gate ? b->own->gate(b->own->gate_arg, r) : NULL;
}

static void behind_edge_on_retry(struct loop_timer *t)
{
	behind_edge_publish(container_of(t, struct behind_edge, retry));
}

/* The names of --tls-cert. */
static const char *given_names(const struct master *m, struct arena *a)
{
	AUTO_FREE char *pem = NULL;
	struct issue_facts facts;
	struct err e;
	bool read = m->config.tls_cert && file_read(m->config.tls_cert, &pem, &e) == 0 &&
		    issue_read(a, pem, &facts, &e) == 0;
	return read ? facts.hosts : "";
}

void behind_edge_publish(struct behind_edge *b)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf text = BUF_INIT;
	const struct master *m = b->master;
	const char *path = arena_printf(&a, "%s/" EDGE_BUNDLE_FILE, m->config.edge_dir);
	struct edge_bundle bundle = *domains_bundle(m->domains);
	struct err e;
	free(b->names);
	bundle.names = b->names =
		xasprintf("%s,%s", bundle.names ? bundle.names : "", given_names(m, &a));
	bundle.machine = m->node.hostname;
	edge_bundle_write(&bundle, &text);
	int rc = file_replace(arena_printf(&a, "%s.next", path), path, 0400, buf_view(&text), &e);
	if (rc == 0 && chown(path, EDGE_USER_ID, EDGE_USER_ID) != 0)
		rc = err_sys(&e, "give '%s' to the edge", path);
	explicit_bzero(text.data, text.len);
	if (rc == 0)
		return;
	LOG(ERROR, "the edge does not get its certificates", "reason=\"%s\"", e.text);
	loop_timer_start(m->node.loop, &b->retry, RETRY_US, behind_edge_on_retry);
}

void behind_edge_addresses(const struct node *n, struct buf *out)
{
	char text[SOCK_ADDR_TEXT];
	struct ifaddrs *all;
	size_t count = 0;
	if (public_ip_read(n, text))
		(void)buf_printf(out, ",%s", text);
	if (getifaddrs(&all) != 0)
		return;
	for (const struct ifaddrs *i = all; i && count < ADDRESSES_MAX; i = i->ifa_next) {
		const struct sockaddr_in *in = (const void *)i->ifa_addr;
		const struct sockaddr_in6 *in6 = (const void *)i->ifa_addr;
		if (!in || (i->ifa_flags & IFF_LOOPBACK))
			continue;
		const bool six = in->sin_family == AF_INET6;
		if (six && IN6_IS_ADDR_LINKLOCAL(&in6->sin6_addr))
			continue;
		if (inet_ntop(in->sin_family, six ? (const void *)&in6->sin6_addr : &in->sin_addr,
			      text, sizeof(text)))
			count += buf_printf(out, ",%s", text);
	}
	freeifaddrs(all);
}

int behind_edge_listen(struct master *m, const struct http_routes *routes, struct behind_edge **out,
		       struct err *e)
{
	const char *dir = m->config.edge_dir;
	AUTO_FREE char *path = xasprintf("%s/" EDGE_ROUTER_SOCKET, dir);
	AUTO_FD int fd = -1;
	struct sock_addr a;
	if (node_mkdirs(dir, 0755, e) != 0 || sock_addr_parse(&a, path, 0, e) != 0 ||
	    sock_listen(&a, SOCK_DGRAM, &fd, e) != 0)
		return err_wrap(e, "--edge-dir");
	if (chmod(dir, 0755) != 0 || chmod(path, 0600) != 0 ||
	    chown(path, EDGE_USER_ID, EDGE_USER_ID) != 0)
		return err_sys(e, "give '%s' to the edge", path);
	struct behind_edge *b = *out = xmalloc(sizeof(*b));
	*b = (struct behind_edge){ .master = m,
				   .own = routes,
				   .routes = *routes,
				   .door = *iam_door(m->iam, IAM_ADMINROUTER) };
	b->door.tls_port = 443;
	access_guard(&b->routes, &b->door);
	b->routes.gate = only_own_names;
	b->routes.gate_arg = b;
	b->server = http_server_behind(m->node.loop, MOVE_FD(fd), &b->routes);
	return 0;
}

struct http_server *behind_edge_server(struct behind_edge *b)
{
	return b->server;
}

void behind_edge_free(struct behind_edge *b)
{
	if (!b)
		return;
	loop_timer_stop(&b->retry);
	http_server_free(b->server);
	free(b->names);
	free(b);
}
