/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/machine/resolv_conf.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "net/base/file.h"
#include "net/dns_wire.h"
#include "net/linux/uplink.h"
#include "net/linux/way.h"
#include "net/resolv.h"
#include "net/sock.h"

#define MARK "# Written by dcos-node while its name server answers. The file of before: "
#define RESOLVED_VARLINK "/run/systemd/resolve/io.systemd.Resolve"
#define RESOLVED_WAIT_MS 1000
#define LINK_LOCAL 0xa9fe                /* 169.254.0.0/16, as for caches */
#define TAILSCALE_SERVER 0x64646464u     /* 100.100.100.100; at boot, its file may precede its tunnel */

void resolv_conf_text(struct str before, const char *servers, const char *search, struct buf *out)
{
	buf_puts(out, MARK RESOLV_CONF RESOLV_CONF_BEFORE "\n");
	for (struct resolv_entry one; resolv_next(&before, &one); ) {
		bool replaced = one.kind == RESOLV_SERVER || (search && one.kind == RESOLV_SEARCH);
		if (!replaced && one.kind != RESOLV_COMMENT)
			buf_printf(out, STR_FMT "\n", STR_ARG(one.line));
	}
	if (search)
		buf_printf(out, "search %s\n", search);
	/* For musl the timeout covers all attempts. It must outlast the wait for a stale answer. */
	buf_puts(out, "options timeout:2 attempts:3\n");
	for (struct str rest = str_of(servers); rest.p && rest.len > 0;) {
		struct str server = str_cut(&rest, '\n');
		buf_printf(out, "nameserver " STR_FMT "\n", STR_ARG(server));
	}
}

bool resolv_conf_is_needed(const char *upstreams)
{
	for (struct str rest = str_of(upstreams); rest.p && rest.len > 0;)
		if (str_find(str_cut(&rest, '\n'), '=') < 0)
			return false;
	return true;
}

bool resolv_conf_is_ours(const char *path)
{
	AUTO_FREE char *text = NULL;
	return file_read(path, &text, NULL) == 0 && cstr_starts(text, MARK);
}

static bool is_our_server(const struct sock_addr *server) { return sock_addr_ip4(server) >> 8 == 0xc63364; }

static bool is_loopback6(const struct sock_addr *server)
{
	return server->sa.sa_family == AF_INET6 && IN6_IS_ADDR_LOOPBACK(&server->in6.sin6_addr);
}

/* Only a name server on this machine can watch the file. A VPN client gives it an address of its own. */
static bool is_vpn_server(const struct sock_addr *server)
{
	struct way way;
	if (sock_addr_ip4(server) == TAILSCALE_SERVER)
		return true;
	if (sock_addr_ip4(server) >> 24 == IN_LOOPBACKNET || is_loopback6(server) || is_our_server(server) ||
	    sock_addr_ip4(server) >> 16 == LINK_LOCAL || !way_find(server, &way) || !way.is_local)
		return false;
	AUTO_FREE char *uplink = uplink_name();
	if (way.link_flags & IFF_POINTOPOINT)
		return !uplink || !cstr_starts(way.link, uplink);
	return way.link_flags & IFF_LOOPBACK;
}

bool resolv_conf_is_of_vpn(const char *path)
{
	AUTO_FREE char *text = NULL;
	struct sock_addr server;
	if (file_read(path, &text, NULL) != 0 || cstr_starts(text, MARK))
		return false;
	for (struct str rest = str_of(text); resolv_next_server(&rest, &server);)
		if (is_vpn_server(&server))
			return true;
	return false;
}

/* A VPN that has replaced our file forwards to us, so the saved file still has the real servers. */
static bool leads_to_us(const char *path, const char *aside)
{
	return resolv_conf_is_ours(path) ||
	       (access(aside, F_OK) == 0 && resolv_conf_is_of_vpn(path) && !resolv_conf_is_of_vpn(aside));
}

static void read_servers(const char *path, struct buf *out)
{
	AUTO_FREE char *text = NULL;
	struct sock_addr server;
	if (file_read(path, &text, NULL) != 0)
		return;
	for (struct str rest = str_of(text); resolv_next_server(&rest, &server);) {
		char ip[SOCK_ADDR_TEXT];
		sock_addr_host(&server, ip);
		if (!is_loopback6(&server) && !is_our_server(&server))
			buf_printf(out, server.sa.sa_family == AF_INET6 ? "%s[%s]" : "%s%s", out->len > 0 ? "\n" : "", ip);
	}
}

/* systemd-resolved adopts the name servers of our file, so the servers behind its stub count. */
void resolv_conf_machine_servers(struct buf *out)
{
	static const char aside[] = RESOLV_CONF RESOLV_CONF_BEFORE;
	AUTO_BUF struct buf listed = BUF_INIT, behind_stub = BUF_INIT;
	read_servers(leads_to_us(RESOLV_CONF, aside) ? aside : RESOLV_CONF, &listed);
	if (cstr_eq(buf_cstr(&listed), RESOLVED_STUB))
		read_servers(RESOLVED_CONF, &behind_stub);
	buf_puts(out, buf_cstr(behind_stub.len > 0 ? &behind_stub : &listed));
}

/* Overwrite in place: a bind-mounted file, as in containers, cannot be replaced. */
static int write_over(const char *path, struct str text, struct err *e)
{
	AUTO_FD int fd = open(path, O_WRONLY | O_TRUNC | O_CLOEXEC);
	if (fd < 0 || file_write_all(fd, text) != 0)
		return err_sys(e, "write '%s'", path);
	return 0;
}

/* Save the file as a hard link, which preserves its owner, mode and type. */
static int set_aside(const char *path, const char *aside, struct str text, struct err *e)
{
	if (unlink(aside) != 0 && errno != ENOENT)
		return err_sys(e, "remove '%s'", aside);
	return linkat(AT_FDCWD, path, AT_FDCWD, aside, 0) == 0 ? 0 : file_write(aside, 0644, text, e);
}

int resolv_conf_take(const char *path, const char *servers, const char *search, struct err *e)
{
	AUTO_FREE char *aside = xasprintf("%s" RESOLV_CONF_BEFORE, path);
	AUTO_FREE char *before = NULL;
	AUTO_BUF struct buf text = BUF_INIT;
	struct err ignored = { 0 };
	struct stat st;
	if (file_read(path, &before, NULL) != 0)
		before = xstrdup("");                     /* missing, or a dangling symlink */
	int rc = lstat(path, &st) != 0 && errno == ENOENT ? 0 : set_aside(path, aside, str_of(before), e);
	if (rc != 0)
		return rc;
	resolv_conf_text(str_of(before), servers, search, &text);
	if (file_write(path, 0644, buf_view(&text), &ignored) == 0)
		return 0;
	rc = file_write(aside, 0644, str_of(before), e);      /* a link would be overwritten too */
	return rc == 0 ? write_over(path, buf_view(&text), e) : rc;
}

/* Send the messages to systemd-resolved, and wait for its first reply. */
static bool resolved_ask(const char *address, int type, const struct str *messages, size_t count)
{
	struct sock_addr a;
	char reply;
	if (sock_addr_parse(&a, address, 53, NULL) != 0)
		return false;
	AUTO_FD int fd = socket(a.sa.sa_family, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (fd < 0 || connect(fd, &a.sa, a.len) != 0)
		return false;
	for (size_t i = 0; i < count; i++)
		(void)send(fd, messages[i].p, messages[i].len, MSG_NOSIGNAL);
	(void)poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, RESOLVED_WAIT_MS);
	return recv(fd, &reply, 1, 0) == 1;
}

/*
 * systemd-resolved adopts our name servers, and keeps them when the file is missing or is its own
 * link again. It would then resolve nothing. So show it a file without them, which it reads when
 * it routes a query. Its stub may be turned off, and Varlink needs version 247.
 */
static void resolved_forget(void)
{
	static const char call[] = "{\"method\":\"io.systemd.Resolve.ResolveHostname\","
				   "\"parameters\":{\"name\":\"dcos.local\",\"flags\":1}}";
	uint8_t routed[DNS_UDP_MIN], local[DNS_UDP_MIN];
	const struct str queries[] = {           /* the second is answered without a network */
		str_n((const char *)routed, dns_query_write(routed, sizeof(routed), 1, "", DNS_SOA)),
		str_n((const char *)local, dns_query_write(local, sizeof(local), 2, "localhost", DNS_A)),
	};
	struct err ignored = { 0 };
	if (access(RESOLVED_CONF, F_OK) != 0 ||
	    file_write_text(RESOLV_CONF, 0644, "nameserver " RESOLVED_STUB "\n", &ignored) != 0)
		return;
	if (!resolved_ask(RESOLVED_STUB, SOCK_DGRAM, queries, ARRAY_LEN(queries)))
		(void)resolved_ask(RESOLVED_VARLINK, SOCK_STREAM, &(struct str){ call, sizeof(call) }, 1);
}

int resolv_conf_give_back(const char *path, struct err *e)
{
	AUTO_FREE char *aside = xasprintf("%s" RESOLV_CONF_BEFORE, path);
	AUTO_FREE char *before = NULL;
	if (!leads_to_us(path, aside)) {
		(void)unlink(aside);                      /* another program has replaced our file */
		return 0;
	}
	struct stat st;
	if (cstr_eq(path, RESOLV_CONF) && (lstat(aside, &st) != 0 || S_ISLNK(st.st_mode)))
		resolved_forget();
	if (rename(aside, path) == 0)
		return 0;
	if (errno == ENOENT)
		return unlink(path) == 0 ? 0 : err_sys(e, "remove '%s'", path);
	int rc = file_read(aside, &before, e);
	if (rc == 0)
		rc = write_over(path, str_of(before), e);
	if (rc == 0)
		(void)unlink(aside);
	return rc;
}
