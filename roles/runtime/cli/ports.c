/* SPDX-License-Identifier: Apache-2.0 */
/* Published ports of local containers: parses `--publish`, allocates host ports and prints them. */
#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>

#include "net/limits.h"
#include "roles/runtime/network/result.h"
#include "roles/runtime/network/rules.h"
#include "roles/runtime/cli/container_cli.h"

#define ANY_TRIES 100

/* ---- parsing ---- */

struct port_range { uint32_t first, last; };

static bool read_range(struct str text, struct port_range *out)
{
	uint64_t first, last;
	struct str end = text, begin = str_cut(&end, '-');
	if (!str_u64(begin, &first) || !str_u64(end.p ? end : begin, &last) || first > last || last > UINT16_MAX || (first == 0 && last > 0))
		return false;
	*out = (struct port_range){ (uint32_t)first, (uint32_t)last };
	return true;
}

/* Cuts off and returns the part after the last ':', or the whole string. */
static struct str cut_last(struct str *rest)
{
	ssize_t colon = str_rfind(*rest, ':');
	struct str last = str_from(*rest, (size_t)(colon + 1));
	*rest = str_head(*rest, colon < 0 ? 0 : (size_t)colon);
	return last;
}

static int read_address(struct arena *a, struct str text, char **out, struct err *e)
{
	struct in6_addr six;
	uint32_t ip4;
	bool framed = str_starts(text, STR("[")) && str_ends(text, STR("]"));
	char *ip = arena_str(a, framed ? str_head(str_from(text, 1), text.len - 2) : text);
	*out = cni_ip4(ip, &ip4) && ip4 != 0 ? ip : NULL;
	if (!ip[0] || cni_ip4(ip, &ip4))
		return 0;
	return inet_pton(AF_INET6, ip, &six) == 1
		       ? err_set(e, E_UNSUPPORTED,
				 "--publish: cannot publish on '%s' because containers have no IPv6", ip)
		       : err_set(e, E_USAGE,
				 "--publish: expected an address such as 127.0.0.1, got '%s'", ip);
}

/*
 * Examples: "127.0.0.1:8080:80/udp", "8000-8010:80-90", "8000-8010:80" (any host port of the
 * range), "80" (any host port).
 */
int ports_publish(struct arena *a, const char *given, dcos_StandaloneContainer *row, struct err *e)
{
	struct str protocol = str_of(given), rest = str_cut(&protocol, '/'), inside = cut_last(&rest), outside = cut_last(&rest);
	struct port_range in, out = { 0, 0 };
	bool udp = str_ieq(protocol, STR("udp"));
	char *ip;
	if (!read_range(inside, &in) || in.first == 0 || (outside.len > 0 && !read_range(outside, &out)) ||
	    (!udp && protocol.len > 0 && !str_ieq(protocol, STR("tcp"))))
		return err_set(e, E_USAGE,
			       "--publish: expected [ADDRESS:]PORT:PORT[/udp] with ports or port "
			       "ranges, got '%s'",
			       given);
	uint32_t count = in.last - in.first + 1;
	if (count > 1 && outside.len > 0 && out.last - out.first + 1 != count)
		return err_set(e, E_USAGE, "--publish %s: the ranges must have the same length", given);
	if (row->ports_count + count > LIMIT_PORT_MAPPINGS)
		return err_set(e, E_TOOBIG, "a container can publish at most %d ports", LIMIT_PORT_MAPPINGS);
	int rc = read_address(a, rest, &ip, e);
	if (rc != 0)
		return rc;
	if (!row->ports)
		row->ports = arena_array(a, dcos_PublishedPort, LIMIT_PORT_MAPPINGS);
	for (uint32_t i = 0; i < count; i++)
		row->ports[row->ports_count++] = (dcos_PublishedPort){
			.host_ip = ip, .protocol = udp ? "udp" : "tcp", .has_container_port = true, .container_port = in.first + i,
			.has_first = out.first > 0, .first = out.first + (out.first > 0 ? i : 0),
			.has_last = out.first > 0, .last = count > 1 && out.first > 0 ? out.first + i : out.last,
		};
	return 0;
}

/* ---- allocation ---- */

/* Test-binds the port, replacing port 0 by a free one. Returns 0 or an errno value. */
static int try_port(struct rules_port *p)
{
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_port = htons(p->host), .sin_addr.s_addr = htonl(p->ip4) };
	socklen_t len = sizeof(at);
	bool udp = p->protocol == IPPROTO_UDP;
	AUTO_FD int fd = socket(AF_INET, (udp ? SOCK_DGRAM : SOCK_STREAM) | SOCK_CLOEXEC, 0);
	int on = 1;
	if (!udp)
		(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));     /* ignore connections in TIME_WAIT */
	if (fd < 0 || bind(fd, (struct sockaddr *)&at, len) != 0 || getsockname(fd, (struct sockaddr *)&at, &len) != 0)
		return errno;
	p->host = ntohs(at.sin_port);
	return 0;
}

static bool is_among(const struct rules_port *p, const struct rules_port *others, size_t count)
{
	bool found = false;
	for (size_t i = 0; i < count; i++)
		found |= rules_ports_clash(p, &others[i]);
	return found;
}

static int claim(dcos_PublishedPort *p, struct rules_port *all, size_t before, struct err *e)
{
	struct rules_port *mine = &all[before];
	uint32_t choices = p->first > 0 ? p->last - p->first + 1 : ANY_TRIES;
	mine->protocol = strcmp(p->protocol, "udp") == 0 ? IPPROTO_UDP : IPPROTO_TCP;
	(void)cni_ip4(p->host_ip, &mine->ip4);
	for (uint32_t i = 0; i < choices; i++) {
		bool taken = true;
		mine->host = (uint16_t)(p->first > 0 ? p->first + i : 0);
		int why = try_port(mine);
		if (why == EADDRNOTAVAIL)
			return err_set(e, E_NOTFOUND, "this machine has no address %s", p->host_ip);
		if (why != 0 || is_among(mine, all, before))
			continue;
		if (rules_port_taken(mine, &taken, e) != 0)
			return e->code;
		p->has_host_port = true;
		p->host_port = mine->host;
		if (!taken)
			return 0;
	}
	return p->first == p->last ? err_set(e, E_CONFLICT, "port %u/%s of this machine is taken", p->first, p->protocol)
				   : err_set(e, E_CONFLICT, "ports %u to %u/%s of this machine are taken", p->first, p->last, p->protocol);
}

int ports_claim(dcos_StandaloneContainer *row, struct err *e)
{
	AUTO_FREE struct rules_port *all = xcalloc(row->ports_count + 1u, sizeof(*all));
	int rc = 0;
	for (size_t i = 0; i < row->ports_count && rc == 0; i++)
		rc = claim(&row->ports[i], all, i, e);
	return rc;
}

/* ---- output ---- */

static const char *address(const dcos_PublishedPort *p) { return p->host_ip ? p->host_ip : "0.0.0.0"; }

static bool follows(const dcos_PublishedPort *p, const dcos_PublishedPort *next)
{
	return cstr_eq(p->host_ip, next->host_ip) && strcmp(p->protocol, next->protocol) == 0 && next->host_port == p->host_port + 1 &&
	       next->container_port == p->container_port + 1;
}

void ports_list(const struct local_container *c, struct buf *out)
{
	if (!c->running || c->row.ports_count == 0)
		return;
	const dcos_PublishedPort *p = c->row.ports, *end = p + c->row.ports_count;
	for (const char *between = ""; p < end; p++, between = ", ") {
		const dcos_PublishedPort *first = p;
		while (p + 1 < end && follows(p, p + 1))
			p++;
		if (p == first)
			(void)buf_printf(out, "%s%s:%u->%u/%s", between, address(p), p->host_port, p->container_port, p->protocol);
		else
			(void)buf_printf(out, "%s%s:%u-%u->%u-%u/%s", between, address(p), first->host_port, p->host_port, first->container_port,
					 p->container_port, p->protocol);
	}
}

static void put_binding(struct jw *w, const dcos_PublishedPort *p, bool wished)
{
	char port[32] = "";
	if (!wished)
		(void)snprintf(port, sizeof(port), "%u", p->host_port);
	else if (p->first > 0)
		(void)snprintf(port, sizeof(port), p->first == p->last ? "%u" : "%u-%u", p->first, p->last);
	jw_obj(w, NULL);
	jw_str(w, "HostIp", wished && !p->host_ip ? "" : address(p));
	jw_str(w, "HostPort", port);
	jw_end(w);
}

static bool same_inside(const dcos_PublishedPort *a, const dcos_PublishedPort *b)
{
	return a->container_port == b->container_port && strcmp(a->protocol, b->protocol) == 0;
}

void ports_put(struct jw *w, const char *key, const struct local_container *c, bool wished)
{
	const dcos_PublishedPort *rows = c->row.ports;
	size_t count = wished || c->running ? c->row.ports_count : 0;
	jw_obj(w, key);
	for (size_t i = 0; i < count; i++) {
		char inside[32];
		size_t first = 0;
		while (!same_inside(&rows[first], &rows[i]))
			first++;
		if (first < i)
			continue;                /* already written */
		(void)snprintf(inside, sizeof(inside), "%u/%s", rows[i].container_port, rows[i].protocol);
		jw_arr(w, inside);
		for (size_t k = i; k < count; k++)
			if (same_inside(&rows[i], &rows[k]))
				put_binding(w, &rows[k], wished);
		jw_end(w);
	}
	jw_end(w);
}

static int by_number(const void *a, const void *b) { return strverscmp(*(char *const *)a, *(char *const *)b); }

int show_ports(const struct local_dirs *dirs, int argc, char **argv, struct err *e)
{
	struct local_container c;
	size_t count = 0;
	if (argc != 2 && argc != 3)
		return err_set(e, E_USAGE,
			       "expected a container name; usage: dcos-node container port NAME "
			       "[PORT[/udp]]");
	if (local_find(dirs->containers, argv[1], &c, e) != 0)
		return e->code;
	char *asked = argc == 3 ? arena_printf(&c.arena, "%s%s", argv[2], strchr(argv[2], '/') ? "" : "/tcp") : NULL;
	char **lines = arena_array(&c.arena, char *, c.row.ports_count + 1u);
	for (size_t i = 0; c.running && i < c.row.ports_count; i++) {
		const dcos_PublishedPort *p = &c.row.ports[i];
		char *inside = arena_printf(&c.arena, "%u/%s", p->container_port, p->protocol);
		char *outside = arena_printf(&c.arena, "%s:%u", address(p), p->host_port);
		if (!asked || strcmp(asked, inside) == 0)
			lines[count++] = asked ? outside : arena_printf(&c.arena, "%s -> %s", inside, outside);
	}
	qsort(lines, count, sizeof(*lines), by_number);
	for (size_t i = 0; i < count; i++)
		printf("%s\n", lines[i]);
	if (asked && count == 0)
		(void)err_set(e, E_NOTFOUND, "port %s of container '%s' is not published", argv[2], c.row.name);
	local_free(&c);
	return e->code;
}
