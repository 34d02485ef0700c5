/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/discovery/used_ranges.h"

#include <arpa/inet.h>
#include <ifaddrs.h>

#include "net/base/file.h"
#include "net/json.h"
#include "roles/discovery/overlay.h"

#define DOCKER_CONFIG "/etc/docker/daemon.json"
/* Docker's default pools, and Podman's. */
#define ENGINE_POOLS                                                                               \
	"172.17.0.0/16,172.18.0.0/15,172.20.0.0/14,172.24.0.0/13,192.168.0.0/16,10.88.0.0/13,"
#define ROUTE_WIDEST 8 /* wider routes stand for the default route, as those of VPNs do */

enum { ROUTE_LINK, ROUTE_TARGET, ROUTE_MASK = 7, ROUTE_COLUMNS }; /* of /proc/net/route */

static void add(struct buf *out, struct in_addr ip, int prefix)
{
	char text[INET_ADDRSTRLEN];
	buf_printf(out, "%s/%d,", inet_ntop(AF_INET, &ip, text, sizeof(text)), prefix);
}

static bool is_ours(struct str link)
{
	AUTO_FREE char *name = str_dup(link);
	return cstr_starts(name, "m-") || overlay_is_device(name);
}

static void add_routes(struct buf *out)
{
	AUTO_FREE char *table = NULL;
	(void)file_read("/proc/thread-self/net/route", &table, NULL); /* then there are none */
	for (struct str rest = str_of(table); rest.p;) {
		struct str line = str_cut(&rest, '\n'), columns[ROUTE_COLUMNS];
		for (size_t i = 0; i < ROUTE_COLUMNS && line.p; i++)
			columns[i] = str_cut(&line, '\t');
		if (!line.p || is_ours(columns[ROUTE_LINK]))
			continue;
		const int prefix = __builtin_popcountl(strtoul(columns[ROUTE_MASK].p, NULL, 16));
		const struct in_addr ip = { (uint32_t)strtoul(columns[ROUTE_TARGET].p, NULL, 16) };
		if (prefix >= ROUTE_WIDEST)
			add(out, ip, prefix);
	}
}

/* An address with the prefix /32 has no route in the main table. */
static void add_addresses(struct buf *out)
{
	struct ifaddrs *all;
	if (getifaddrs(&all) != 0)
		return;
	for (const struct ifaddrs *i = all; i; i = i->ifa_next) {
		const struct sockaddr_in *in = (const void *)i->ifa_addr;
		if (in && in->sin_family == AF_INET && !is_ours(str_of(i->ifa_name)))
			add(out, in->sin_addr, 32);
	}
	freeifaddrs(all);
}

static void add_docker_pools(struct buf *out)
{
	AUTO_FREE char *text = NULL;
	AUTO_JSON yyjson_doc *doc = NULL;
	yyjson_val *pool;
	size_t i, n;
	if (file_read(DOCKER_CONFIG, &text, NULL) != 0 ||
	    json_parse(text, strlen(text), &doc, NULL) != 0)
		return;
	yyjson_val *config = yyjson_doc_get_root(doc);
	buf_printf(out, "%s,", json_str(config, "bip", ""));
	yyjson_arr_foreach(yyjson_obj_get(config, "default-address-pools"), i, n, pool)
		buf_printf(out, "%s,", json_str(pool, "base", ""));
}

void used_ranges_list(struct buf *out)
{
	add_routes(out);
	add_addresses(out);
	add_docker_pools(out);
}

void used_ranges_list_defaults(struct buf *out)
{
	buf_puts(out, ENGINE_POOLS);
}
