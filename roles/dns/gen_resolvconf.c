/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The gen-resolvconf role: probes this node's name server every two seconds and points
 * /etc/resolv.conf at it while it answers. It is a separate process, so that the machine can still
 * resolve names when the server hangs or dies.
 *
 *            answers                      silent twice
 *   AWAY ---------------> IN CHARGE ----------------------> AWAY       on exit: restore the original file
 */
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net/base/log.h"
#include "net/dns_wire.h"
#include "net/sock.h"
#include "roles/node/node.h"
#include "roles/node/machine/resolv_conf.h"
#include "roles/node/machine/versions.h"
#include "roles/roles.h"

#define ASK_EVERY (2 * SEC)
#define FIRST_EVERY (100 * MSEC)      /* the name server may be starting, too */
#define FIRST_MAX (3 * SEC)
#define SILENCES_MAX 2

struct resolvconf_config {
	struct node_config common;      /* first */
	char *file, *servers, *search;
	uint16_t port;
	bool manage, replace_vpn;
};

#define AT(field) offsetof(struct resolvconf_config, field)
static const struct flag own_flags[] = {
	/* name      type         field         default       min max    env              help */
	{ "file",    FLAG_STRING, AT(file),     RESOLV_CONF,  0,  0,     NULL,            FLAG_UNDER("Names") "path of the resolv.conf to manage" },
	{ "manage",  FLAG_BOOL,   AT(manage),   "true",       0,  0,     NULL,            "false leaves that file alone" },
	{ "replace-vpn", FLAG_BOOL, AT(replace_vpn), "false", 0,  0,     NULL,            "replace a VPN's file each time that the VPN writes it" },
	{ "server",  FLAG_LIST,   AT(servers),  NULL,         0,  0,     NULL,            "address of the name server (repeat); default 198.51.100.1, .2 and .3" },
	{ "search",  FLAG_STRING, AT(search),   NULL,         0,  0,     NULL,            "domains to try for short names, separated by blanks" },
	{ "port",    FLAG_PORT,   AT(port),     "53",         1,  65535, "DCOS_DNS_PORT", "its port" },
	FLAG_END,
};
static const struct flag *const flag_tables[] = { node_flags, own_flags, NULL };

static const char default_servers[] = "198.51.100.1\n198.51.100.2\n198.51.100.3";

struct resolvconf {
	struct node node;
	struct resolvconf_config config;
	struct loop_timer timer;
	struct sock_addr server;
	struct loop_fd *watch;
	int fd, silences;
	uint16_t id;
	bool answered;                  /* since the last probe */
	int64_t patience_us;            /* deadline for the first answer; 0: the role is ready */
};

static const char *servers_of(const struct resolvconf *rc) { return rc->config.servers ? rc->config.servers : default_servers; }

/*
 * Send a probe for ready.spartan, which resolves without a master. A failed send counts as no
 * answer.
 */
static void ask(struct resolvconf *rc)
{
	uint8_t query[DNS_UDP_MIN];
	size_t len = dns_query_write(query, sizeof(query), ++rc->id, "ready.spartan", DNS_A);
	rc->answered = false;
	(void)sendto(rc->fd, query, len, MSG_NOSIGNAL, &rc->server.sa, rc->server.len);
}

static void on_first(struct loop_timer *t);

static void on_answer(struct loop_fd *watch, int events)
{
	struct resolvconf *rc = loop_fd_arg(watch);
	uint8_t answer[DNS_UDP_MAX], address[16];
	ssize_t n;
	(void)events;
	while ((n = recv(rc->fd, answer, sizeof(answer), MSG_DONTWAIT)) >= 0)
		if (n > DNS_HEADER && (answer[0] << 8 | answer[1]) == rc->id)
			/* Over its --rate-limit, the server sends empty, truncated answers. */
			rc->answered |= dns_is_cut(answer, (size_t)n) ||
					dns_address(answer, (size_t)n, DNS_A, address);
	if (rc->answered && rc->patience_us > 0)
		loop_timer_start(rc->node.loop, &rc->timer, 0, on_first);
}

static int take(const struct resolvconf *rc, struct err *e)
{
	const struct resolvconf_config *c = &rc->config;
	char upstream[256];
	if (c->replace_vpn)
		return resolv_conf_take(c->file, servers_of(rc), c->search, e);
	const bool is_known = installed_setting("dns", "upstream", upstream, sizeof(upstream));
	return resolv_conf_offer(c->file, servers_of(rc), c->search, is_known ? upstream : NULL, e);
}

static void decide(struct resolvconf *rc)
{
	struct err e = { 0 };
	bool ours = resolv_conf_is_ours(rc->config.file);
	rc->silences = rc->answered ? 0 : rc->silences + 1;
	if (rc->silences == SILENCES_MAX && rc->config.manage && resolv_conf_is_of_vpn(rc->config.file)) {
		(void)resolv_conf_give_back(rc->config.file, &e);        /* the VPN may forward to us */
	} else if (rc->answered && !ours && rc->config.manage) {
		if (take(rc, &e) == 0 && resolv_conf_is_ours(rc->config.file))
			LOG(INFO, "resolv.conf now uses this node's name server", "file=%s", rc->config.file);
	} else if (ours && rc->silences >= SILENCES_MAX) {
		if (resolv_conf_give_back(rc->config.file, &e) == 0)
			LOG(WARN, "the name server does not answer; restored the previous resolv.conf", "file=%s", rc->config.file);
	}
	if (e.code != 0)
		LOG(WARN, "cannot update resolv.conf", "reason=%s", e.text);
}

static void on_time(struct loop_timer *t)
{
	struct resolvconf *rc = container_of(t, struct resolvconf, timer);
	decide(rc);
	ask(rc);
	loop_timer_start(rc->node.loop, &rc->timer, ASK_EVERY, on_time);
}

/* Delay readiness until the name server answers or the deadline passes. */
static void on_first(struct loop_timer *t)
{
	struct resolvconf *rc = container_of(t, struct resolvconf, timer);
	if (!rc->answered && loop_now_us(rc->node.loop) < rc->patience_us) {
		ask(rc);
		loop_timer_start(rc->node.loop, &rc->timer, FIRST_EVERY, on_first);
		return;
	}
	rc->patience_us = 0;
	on_time(t);
	node_ready(&rc->node);
}

static int start(struct resolvconf *rc, struct err *e)
{
	struct str servers = str_of(servers_of(rc));
	AUTO_FREE char *first = str_dup(str_cut(&servers, '\n'));
	for (char *at = rc->config.search; at && (at = strchr(at, ','));)
		*at = ' ';
	int status = sock_addr_parse(&rc->server, first, rc->config.port, e);
	if (status != 0)
		return status;
	rc->fd = socket(rc->server.sa.sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (rc->fd < 0)
		return err_sys(e, "open a socket for the name server");
	rc->watch = loop_fd_new(rc->node.loop, rc->fd, LOOP_READ, on_answer, rc);
	rc->patience_us = loop_now_us(rc->node.loop) + (resolv_conf_is_ours(rc->config.file) ? 1 : FIRST_MAX);
	loop_timer_start(rc->node.loop, &rc->timer, 0, on_first);
	return 0;
}

int gen_resolvconf_main(int argc, char **argv)
{
	struct resolvconf *rc = xcalloc(1, sizeof(*rc));
	struct err e = { 0 };
	int code;
	if (node_init(&rc->node, "gen-resolvconf", flag_tables, &rc->config, argc, argv,
		      "Points /etc/resolv.conf at this node's name server while it answers.", &code)) {
		if (start(rc, &e) != 0)
			exit(node_die("gen-resolvconf", &e));
		code = node_run(&rc->node);
		/* In an upgrade, names have to resolve until the next process takes over. */
		if (!versions_switching() && resolv_conf_give_back(rc->config.file, &e) != 0)
			code = node_die("gen-resolvconf", &e);
		loop_fd_free(rc->watch);
		loop_timer_stop(&rc->timer);
		(void)close(rc->fd);
		node_fini(&rc->node);
	}
	flag_free(flag_tables, &rc->config);
	free(rc);
	return code;
}
