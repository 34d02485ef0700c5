/* SPDX-License-Identifier: Apache-2.0 */
/* See https.h. Open connections keep their certificate across renewals. */
#include "roles/master/adminrouter/https.h"

#include "net/base/log.h"
#include "net/http/both.h"
#include "net/http/peers.h"
#include "net/tls/alpn_proof.h"
#include "net/tls/public.h"
#include "roles/master/adminrouter/behind_edge.h"
#include "roles/master/domains/domains.h"
#include "roles/master/iam/iam.h"
#include "roles/node/identity/server_cert.h"
#include "roles/node/machine/public_ip.h"

#define RENEW_US (SERVER_CERT_DAYS / 3 * DAY)
#define LOOK_US HOUR                     /* also the interval for reloading certificate files */

struct strict_port {
	uint16_t port;                       /* 0: none, or tried already */
	const struct http_routes *routes;    /* borrowed */
	struct http_server *server;          /* owned; NULL: not open */
};

struct https {
	struct master *master;               /* borrowed */
	struct https_config config;          /* strings are borrowed from the flags */
	struct http_server *server;
	struct http_server *others[8];       /* https_also */
	size_t other_count;
	struct strict_port strict[2];        /* https_when_strict */
	size_t strict_count;
	struct tls_ctx *tls;
	struct public_cert *public;          /* owned; NULL: ACME is off */
	struct behind_edge *edge;            /* owned; NULL: this is no server */
	bool named;                          /* `tls` was made for names of the cluster */
	struct loop_timer timer;
	int64_t made_us;                     /* wall clock, as the certificate expires by it */
};

/* Add the certificates that the cluster keeps for its own names. The operator's file wins. */
static void add_cluster_names(const struct https *h, struct tls_ctx *tls)
{
	const struct domains *d = h->master->domains;
	for (struct str rest = str_of(domains_bundle(d)->names); rest.len > 0; ) {
		AUTO_FREE char *name = str_dup(str_trim(str_cut(&rest, ',')));
		const char *pem = domains_pem(d, name);
		struct err e;
		if (!pem || (h->config.cert_file && tls_ctx_covers(tls, str_of(name))))
			continue;
		if (tls_ctx_share_cert(tls, h->tls, pem, &e) != 0)
			LOG(WARN, "cannot use the certificate of a name", "name=%s reason=\"%s\"", name, e.text);
	}
}

/* Create the TLS context. Our own certificate covers DC/OS' names and this machine's. */
static int make_tls(const struct https *h, struct tls_ctx **out, struct err *e)
{
	struct node *n = &h->master->node;
	AUTO_BUF struct buf all = BUF_INIT;
	(void)buf_printf(&all, "%s,%s,master.mesos,leader.mesos,marathon.mesos,localhost,127.0.0.1," HTTP_PEER_NAME,
			 n->ip, n->hostname);
	char public_ip[INET_ADDRSTRLEN];
	if (h->master->config.edge_dir || h->master->config.adminrouter_ip)
		behind_edge_addresses(n, &all);
	else if (public_ip_read(n, public_ip))       /* a provider may forward it to the node's address */
		(void)buf_printf(&all, ",%s", public_ip);
	const char *names = buf_cstr(&all);
	int rc = h->config.cert_file ? server_cert_both(n, names, h->config.cert_file, h->config.key_file, out, e)
				     : server_cert_new(n, names, out, e);
	struct err why = { 0 };
	if (rc == 0 && public_cert_add(h->public, *out, &why) != 0)
		LOG(WARN, "cannot use the certificate from ACME", "reason=\"%s\"", why.text);
	if (rc == 0)
		add_cluster_names(h, *out);
	return rc;
}

static void renew(void *arg)
{
	struct https *h = arg;
	struct tls_ctx *fresh;
	struct err e = { 0 };
	if (make_tls(h, &fresh, &e) != 0) {
		LOG(WARN, "cannot renew the HTTPS certificate; keeping the old one", "reason=%s", e.text);
		return;
	}
	http_server_set_tls(h->server, fresh);
	for (size_t i = 0; i < h->other_count; i++)
		http_server_take_tls(h->others[i], fresh);
	tls_ctx_free(h->tls);
	h->tls = fresh;
	h->made_us = loop_unix_us(h->master->node.loop);
}

static void on_domains(void *arg)
{
	struct https *h = arg;
	const bool named = domains_bundle(h->master->domains)->names != NULL;
	tls_admit_old_clients(h->master->config.tls_old_clients);
	if (named || h->named)
		renew(h);
	h->named = named;
	if (h->edge && domains_are_current(h->master->domains))
		behind_edge_publish(h->edge);
}

static void prove(void *arg, const char *cert_pem, const char *key_pem)
{
	const struct https *h = arg;
	struct err e;
	if (tls_ctx_add_proof(h->tls, cert_pem, key_pem, &e) != 0)
		LOG(WARN, "cannot prepare the ACME challenge", "reason=\"%s\"", e.text);
}

static void on_timer(struct loop_timer *t)
{
	struct https *h = container_of(t, struct https, timer);
	int64_t age_us = loop_unix_us(t->loop) - h->made_us;     /* negative: the clock was set back */
	loop_timer_start(t->loop, t, LOOK_US, on_timer);
	if (h->config.cert_file || h->named || h->edge || age_us < 0 || age_us >= RENEW_US)
		renew(h);
}

int https_address(const struct master *m, uint16_t port, struct sock_addr *out, struct err *e)
{
	const struct master_config *c = &m->config;
	if (c->adminrouter_ip && !cstr_eq(c->adminrouter_ip, "0.0.0.0") && !cstr_eq(c->adminrouter_ip, m->node.ip))
		return err_set(e, E_USAGE, "other nodes need Admin Router at %s: give --adminrouter-ip 0.0.0.0", m->node.ip);
	if (c->adminrouter_ip && (port == c->adminrouter_port || port == c->adminrouter_tls_port))
		return sock_addr_parse(out, c->adminrouter_ip, port, e);
	return sock_addr_parse(out, m->node.config->ip ? m->node.ip : "0.0.0.0", port, e);
}

int https_listen(struct master *m, const struct http_routes *routes, const struct https_config *c, struct https **out, struct err *e)
{
	struct sock_addr a;
	struct err why = { 0 };
	*out = NULL;
	if (c->port == 0)
		return 0;
	if (!c->cert_file != !c->key_file)
		return err_set(e, E_USAGE, "--tls-cert and --tls-key must be given together");
	struct https *h = xcalloc(1, sizeof(*h));
	*h = (struct https){ .master = m, .config = *c, .made_us = loop_unix_us(m->node.loop) };
	if (c->public.hosts && c->public.hosts[0] && !m->config.edge_dir)
		h->public = public_cert_new(m, &c->public, renew, prove, h);
	int rc = make_tls(h, &h->tls, e);
	if (rc == 0)
		rc = https_address(m, c->port, &a, e);
	if (rc != 0) {
		https_free(h);
		return rc;
	}
	if (http_listen(m->node.loop, &a, h->tls, routes, &h->server, &why) != 0) {
		LOG(WARN, "no HTTPS", "port=%u reason=%s", c->port, why.text);
		https_free(h);
		return 0;
	}
	loop_timer_start(m->node.loop, &h->timer, LOOK_US, on_timer);
	domains_follow(m->domains, on_domains, h);
	*out = h;
	return 0;
}

void https_also(struct https *h, struct http_server *s)
{
	assert(h->other_count < ARRAY_LEN(h->others));
	h->others[h->other_count++] = s;
	http_server_take_tls(s, h->tls);
}

int https_behind_edge(struct https *h, const struct http_routes *routes, struct http_server **out, struct err *e)
{
	int rc = behind_edge_listen(h->master, routes, &h->edge, e);
	if (rc != 0)
		return rc;
	*out = behind_edge_server(h->edge);
	https_also(h, *out);
	return 0;
}

static void open_strict_ports(void *arg)
{
	struct https *h = arg;
	for (size_t i = 0; i < h->strict_count && iam_is_strict(h->master->iam); i++) {
		struct strict_port *p = &h->strict[i];
		struct sock_addr a;
		struct err e = { 0 };
		if (p->port == 0)
			continue;
		if (https_address(h->master, p->port, &a, &e) == 0 &&
		    http_listen(h->master->node.loop, &a, NULL, p->routes, &p->server, &e) == 0)
			https_also(h, p->server);
		else
			LOG(WARN, "no HTTPS", "port=%u reason=%s", p->port, e.text);
		p->port = 0;
	}
}

void https_when_strict(struct https *h, uint16_t port, const struct http_routes *routes)
{
	assert(h->strict_count < ARRAY_LEN(h->strict));
	h->strict[h->strict_count++] = (struct strict_port){ .port = port, .routes = routes };
	iam_on_policy(h->master->iam, open_strict_ports, h);
	open_strict_ports(h);
}

struct http_server *https_server(struct https *h) { return h->server; }

void https_free(struct https *h)
{
	if (!h)
		return;
	loop_timer_stop(&h->timer);
	iam_on_policy(h->master->iam, NULL, NULL);
	for (size_t i = 0; i < h->strict_count; i++)
		http_server_free(h->strict[i].server);
	domains_follow(h->master->domains, NULL, NULL);
	behind_edge_free(h->edge);
	public_cert_free(h->public);
	http_server_free(h->server);
	tls_ctx_free(h->tls);
	free(h);
}
