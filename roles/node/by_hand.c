/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/by_hand.h"

#include <arpa/inet.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "roles/node/presence.h"

#define ROUTER_DIR   "/run/dcos" /* of BY_HAND_ROUTER */
#define ADDRESS_FILE "%s.ip"
#define SETTLE_US    (5 * SEC) /* roles that were started together are ready by then */

/* clang-format off */
static const struct companion {
	const char *role, *purpose;
	const char *flags_on_master;
	bool asks_masters;
} companions[] = {
	{ "dns",            "names of tasks and virtual IPs",        " --mesos-dns", true },
	{ "gen-resolvconf", "those names in this machine's programs", "",            false },
	{ "lb",             "virtual IPs and containers' networks",  "",             true },
	{ "log",            "logs and metrics of this node",         "",             true },
};
/* clang-format on */

/* A process runs one role. */
static const struct node *ready_node;
static struct loop_timer settling;

static void log_missing(const struct node *n, const struct companion *c, bool on_master)
{
	AUTO_BUF struct buf command = BUF_INIT;
	buf_printf(&command, "dcos-node %s%s --ip %s --state-dir %s", c->role,
		   on_master ? c->flags_on_master : "", n->ip, n->config->state_dir);
	struct str masters = str_of(on_master ? n->ip : n->config->masters);
	while (c->asks_masters && masters.len > 0) {
		const struct str master = str_cut(&masters, '\n');
		buf_printf(&command, " --masters " STR_FMT, STR_ARG(master));
	}
	LOG(INFO, "a role is still missing on this machine", "for=\"%s\" run=\"%s\"", c->purpose,
	    buf_cstr(&command));
}

static void on_settled(struct loop_timer *t UNUSED)
{
	const char *dir = ready_node->config->state_dir;
	const bool on_master = presence_of(dir, "master").alive;
	for (size_t i = 0; i < ARRAY_LEN(companions); i++)
		if (!cstr_eq(ready_node->role, companions[i].role) &&
		    !presence_of(dir, companions[i].role).alive)
			log_missing(ready_node, &companions[i], on_master);
}

static bool is_of_this_machine(const char *ip)
{
	struct sockaddr_in own = { .sin_family = AF_INET };
	AUTO_FD int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	return fd >= 0 && inet_pton(AF_INET, ip, &own.sin_addr) == 1 &&
	       bind(fd, (const struct sockaddr *)&own, sizeof(own)) == 0;
}

bool by_hand_is_started(void)
{
	return !getenv("DCOS_READY_FD") && !getenv("INVOCATION_ID");
}

void by_hand_recall_address(struct node *n)
{
	AUTO_FREE char *path = node_path(n, ADDRESS_FILE, n->role), *ip = NULL;
	if (n->config->ip || file_read(path, &ip, &(struct err){ 0 }) != 0 ||
	    !is_of_this_machine(ip))
		return;
	LOG(INFO, "chose the address of its previous start; --ip chooses another", "ip=%s", ip);
	n->config->ip = MOVE(ip);
}

void by_hand_log_address(const struct node *n)
{
	if (!n->config->ip)
		LOG(INFO, "chose the address of the default route; --ip chooses another",
		    "ip=%s help=\"dcos-node help roles\"", n->ip);
}

void by_hand_ready(const struct node *n)
{
	AUTO_FREE char *path = node_path(n, ADDRESS_FILE, n->role);
	struct err e = { 0 };
	if (n->config->ip && file_write_text(path, 0644, n->ip, &e) != 0)
		LOG(INFO, "the next start needs --ip again", "reason=%s", e.text);
	ready_node = n;
	loop_timer_start(n->loop, &settling, SETTLE_US, on_settled);
}

void by_hand_tell_router(const struct node *n, uint16_t port)
{
	AUTO_FREE char *address = port == 80 ? xstrdup(n->ip) : xasprintf("%s:%u", n->ip, port);
	struct err e = { 0 };
	if (port != 0 && by_hand_is_started() &&
	    (node_mkdirs(ROUTER_DIR, 0755, &e) != 0 ||
	     file_write_text(BY_HAND_ROUTER, 0600, address, &e) != 0))
		LOG(INFO, "`dcos` on this machine needs `dcos cluster setup`", "reason=%s", e.text);
}

void by_hand_end(void)
{
	loop_timer_stop(&settling);
}
