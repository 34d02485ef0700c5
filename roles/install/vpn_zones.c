/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/vpn_zones.h"

#include "net/sock.h"
#include "roles/node/machine/program_output.h"

#define ASK_US       (5 * SEC)
#define ANSWER_BYTES (64 * KIB)
#define ZONES_MAX    16 /* half of the name server's upstreams */

static bool next_word(struct str *rest, struct str *out)
{
	*rest = str_trim(*rest);
	struct str word = str_cut(rest, ' ');
	*out = str_cut(&word, '\n');
	return out->len > 0;
}

/* Cuts off the next "Link 5 (vpn0): ITEM...", whose items may go on in further lines. */
static bool next_link(struct str *rest, struct str *out_name, struct str *out_items)
{
	while (rest->len > 0 && !str_starts(*rest, STR("Link ")))
		(void)str_cut(rest, '\n');
	if (rest->len == 0)
		return false;
	*out_name = str_cut(rest, ':');
	*out_items = *rest;
	do
		(void)str_cut(rest, '\n');
	while (str_starts(*rest, STR(" ")));
	out_items->len -= rest->len;
	return true;
}

/* Its first plain IPv4 address, or an empty string. */
static struct str server_of(struct str servers, struct str link)
{
	for (struct str name, items, item; next_link(&servers, &name, &items);)
		while (str_eq(name, link) && next_word(&items, &item)) {
			AUTO_FREE char *text = str_dup(item);
			struct sock_addr address;
			if (sock_addr_parse(&address, text, 53, NULL) == 0 &&
			    address.sa.sa_family == AF_INET)
				return item;
		}
	return STR("");
}

/* A link without a routing domain is an ordinary one. Tailscale has over 60 reverse zones. */
void vpn_zones_read(struct str domains, struct str servers, struct buf *out)
{
	size_t count = 0;
	for (struct str link, items, zone; next_link(&domains, &link, &items);) {
		const struct str server =
			str_find(items, '~') >= 0 ? server_of(servers, link) : STR("");
		while (server.len > 0 && next_word(&items, &zone)) {
			zone = str_from(zone, str_starts(zone, STR("~")));
			if (zone.len > 1 && !str_ends(zone, STR("in-addr.arpa")) &&
			    !str_ends(zone, STR("ip6.arpa")) && count++ < ZONES_MAX)
				buf_printf(out, STR_FMT "=" STR_FMT "\n", STR_ARG(zone),
					   STR_ARG(server));
		}
	}
}

static bool ask(char *verb, struct buf *out)
{
	int status = -1;
	return program_output((char *[]){ "resolvectl", verb, NULL }, NULL, ASK_US, out, &status,
			      &(struct err){ 0 }) == 0 &&
	       status == 0;
}

void vpn_zones_find(struct buf *out)
{
	AUTO_BUF struct buf domains = { .max = ANSWER_BYTES }, servers = { .max = ANSWER_BYTES };
	if (ask("domain", &domains) && ask("dns", &servers))
		vpn_zones_read(buf_view(&domains), buf_view(&servers), out);
}
