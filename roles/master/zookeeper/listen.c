/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/zookeeper/listen.h"

#include <errno.h>

#include "net/base/log.h"
#include "net/limits.h"
#include "net/stream.h"
#include "net/tls/tls.h"
#include "roles/master/iam/iam.h"
#include "roles/master/zookeeper/zookeeper_int.h"
#include "roles/node/access/strangers.h"

#define ACCEPTS_A_TURN 64
#define RETRY_US (200 * MSEC)            /* after running out of descriptors */

struct port {
	struct zookeeper *zk;
	int fd;                          /* owned; -1: not used */
	struct loop_fd *watch;
	struct loop_timer retry;
	struct tls_ctx *tls;             /* owned; NULL: plaintext */
};

struct zk_listener {
	struct port plain, secure;
};

/* ---- connections ---- */

static struct buf *wire_out(void *s) { return stream_out(s); }
static void wire_kick(void *s) { stream_kick(s); }
static size_t wire_backlog(void *s) { return stream_backlog(s); }
static void wire_pause(void *s, bool paused) { stream_pause(s, paused); }
static void wire_close(void *s) { stream_close_after_flush(s); }
static const struct zk_wire wire = { wire_out, wire_kick, wire_backlog, wire_pause, wire_close };

static void on_data(struct stream *s)
{
	struct zk_client *c = stream_arg(s);
	struct buf *in = stream_in(s);
	buf_drop(in, zk_client_data(c, buf_view(in)));
}

static void on_drained(struct stream *s) { zk_client_drained(stream_arg(s)); }

static void on_closed(struct stream *s, const struct err *e)
{
	(void)e;
	zk_client_end(stream_arg(s));
}

/* Adds the subject of a client's certificate as its x509 identity. */
static void on_opened(struct stream *s)
{
	struct zk_client *c = stream_arg(s);
	char name[512];
	c->has_key = stream_tls(s) && tls_peer_key_sha256(stream_tls(s), c->key);
	if (stream_tls(s) && tls_peer_subject(stream_tls(s), name, sizeof(name)))
		zk_client_is(c, STR("x509"), str_of(name));
}

static const struct stream_events stream_events = { .opened = on_opened, .data = on_data, .drained = on_drained, .closed = on_closed };

/* ---- ports ---- */

static size_t connections_from(const struct zookeeper *zk, const struct sock_addr *from)
{
	char host[SOCK_ADDR_TEXT];
	size_t n = 0;
	sock_addr_host(from, host);
	list_each(&zk->clients, it)
		n += str_eq_c(list_entry(it, struct zk_client, link)->ids.rows[0].id, host);
	return n;
}

/* Whether another connection is allowed. As with maxClientCnxns, 0 means no limit. */
static bool may_come(const struct zookeeper *zk, const struct sock_addr *from)
{
	int64_t most = zk->config->max_connections;
	return zk->client_count < LIMIT_ZK_CONNECTIONS && (most == 0 || connections_from(zk, from) < (size_t)most);
}

/* The port with TLS asks for certificates, which are a login. */
static bool is_stranger(const struct port *p, const struct sock_addr *from)
{
	struct master *m = p->zk->master;
	struct access *a = iam_access(m->iam);
	return !p->tls && access_mode(a) == iam_Mode_DISABLED && strangers_refuse_peer(access_strangers(a), &m->node, from);
}

static void welcome(struct port *p, int fd, const struct sock_addr *from)
{
	struct sock_addr to;
	struct err ignored = { 0 };
	bool known = sock_local_addr(fd, &to, &ignored) == 0;
	struct stream *s = stream_accepted(p->zk->loop, fd, p->tls, &stream_events, NULL);
	struct zk_client *c = zk_client_new(p->zk, from, &wire, s);
	if (known)
		sock_addr_text(&to, c->server);
	stream_set(s, &stream_events, c);
}

static void on_retry(struct loop_timer *t) { loop_fd_set(container_of(t, struct port, retry)->watch, LOOP_READ); }

static void on_fd(struct loop_fd *w, int events UNUSED)
{
	struct port *p = loop_fd_arg(w);
	for (int i = 0; i < ACCEPTS_A_TURN; i++) {
		struct sock_addr from = { .len = sizeof(from.storage) };
		int fd = accept4(p->fd, &from.sa, &from.len, SOCK_NONBLOCK | SOCK_CLOEXEC);
		if (fd < 0 && (errno == EMFILE || errno == ENFILE || errno == ENOMEM || errno == ENOBUFS)) {
			loop_fd_set(w, 0);
			loop_timer_start(p->zk->loop, &p->retry, RETRY_US, on_retry);
		}
		if (fd < 0)
			return;
		const bool stranger = is_stranger(p, &from);
		if (!stranger && may_come(p->zk, &from)) {
			welcome(p, fd, &from);
			continue;
		}
		char text[SOCK_ADDR_TEXT];
		sock_addr_text(&from, text);
		LOG(WARN, "ZooKeeper client refused", "client=%s reason=\"%s\"", text,
		    stranger ? "the cluster has no login, and --open-to lacks this public address" : "too many connections");
		(void)close(fd);
	}
}

static int port_open(struct port *p, struct zookeeper *zk, uint16_t number, struct err *e)
{
	struct sock_addr a;
	struct master *m = zk->master;
	int rc = sock_addr_parse(&a, m->node.config->ip ? m->node.ip : "0.0.0.0", number, e);
	if (rc == 0)
		rc = sock_listen(&a, SOCK_STREAM, &p->fd, e);
	if (rc != 0)
		return rc;
	p->zk = zk;
	p->watch = loop_fd_new(zk->loop, p->fd, LOOP_READ, on_fd, p);
	return 0;
}

static void port_close(struct port *p)
{
	loop_timer_stop(&p->retry);
	loop_fd_free(p->watch);
	if (p->fd >= 0)
		(void)close(p->fd);
	tls_ctx_free(p->tls);
}

/* Opens the TLS port with this master's certificate. The cluster's CA verifies clients. */
static int secure_open(struct port *p, struct zookeeper *zk, uint16_t number, struct err *e)
{
	const struct identity *id = &zk->master->node.identity;
	struct tls_config c = { .server = true, .verify = TLS_VERIFY_OPTIONAL, .ca_pem = id->ca_pem, .cert_pem = id->cert_pem,
				.key_pem = id->key_pem, .cert_file = id->cert_file };
	int rc = tls_ctx_new(&c, &p->tls, e);
	return rc == 0 ? port_open(p, zk, number, e) : rc;
}

int zk_listen(struct zookeeper *zk, struct zk_listener **out, struct err *e)
{
	const struct zookeeper_config *c = zk->config;
	struct zk_listener *ls = xcalloc(1, sizeof(*ls));
	ls->plain.fd = ls->secure.fd = -1;
	int rc = c->port != 0 ? port_open(&ls->plain, zk, c->port, e) : 0;
	if (rc == 0 && c->tls_port != 0)
		rc = secure_open(&ls->secure, zk, c->tls_port, e);
	*out = ls;
	return rc;
}

void zk_listener_free(struct zk_listener *ls)
{
	if (!ls)
		return;
	port_close(&ls->plain);
	port_close(&ls->secure);
	free(ls);
}
