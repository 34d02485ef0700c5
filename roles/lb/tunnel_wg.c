/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/lb/tunnel_wg.h"

#include <arpa/inet.h>
#include <net/if.h>

#include "net/base/base64.h"
#include "net/linux/netlink.h"
#include "roles/node/identity/identity_files.h"

#define KEY_FILE "wireguard.key"             /* in the node's identity directory */

static_assert(OVERLAY_NETWORKS_MAX + 5 <= WG_ALLOWED_MAX, "a peer has room for all its networks");

/* ---- the private key ---- */

static int make_key(struct node *n, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct wg_key key;
	rnd_bytes(key.bytes, sizeof(key.bytes));
	base64_write(&text, str_n((const char *)key.bytes, sizeof(key.bytes)));
	(void)buf_putc(&text, '\n');
	int rc = identity_write(n, KEY_FILE, buf_cstr(&text), 0600, e);
	explicit_bzero(&key, sizeof(key));
	explicit_bzero(text.data, text.len);
	return rc;
}

static int load_key(struct node *n, struct wg_key *out, struct err *e)
{
	AUTO_FREE char *text = NULL;
	int rc = identity_have(n, KEY_FILE) ? 0 : make_key(n, e);
	if (rc == 0)
		rc = identity_read(n, KEY_FILE, &text, e);
	if (rc != 0)
		return rc;
	if (!wg_key_parse(str_n(text, strcspn(text, " \r\n")), out))
		rc = err_set(e, E_CORRUPT, "%s/identity/" KEY_FILE " is damaged; delete it to get a new key",
			     n->config->state_dir);
	explicit_bzero(text, strlen(text));
	return rc;
}

/* ---- interfaces and routes ---- */

/* Best effort: without IPv6 on the interface the node has no IPv6 in the overlay. */
static bool route_ip6(const struct tunnel_wg_config *c, const char *device)
{
	uint8_t ip6[16];
	struct err e;
	if (!overlay_has6(c->networks, c->network_count))
		return false;
	overlay_tunnel_ip6(c->number, ip6);
	(void)nl_addr6_add(device, ip6, OVERLAY6_TUNNEL_PREFIX, &e);
	return nl_route6_add(c->networks->six.ip6, c->networks->six.prefix, NULL, device, &e) == 0;
}

int tunnel_set_addresses(const struct tunnel_wg_config *c, const char *device, struct err *e)
{
	const struct overlay_network *last = &c->networks[c->network_count - 1];
	char holder[IFNAMSIZ];
	uint32_t mtu;
	int rc = nl_addr_set(device, overlay_tunnel_ip(c->number), OVERLAY_TUNNEL_PREFIX, e);
	if (rc != 0 || c->private_gateway == 0)
		return rc;
	if (nl_link_of_addr(c->private_gateway, holder, &mtu, e) != 0)       /* the node may have had another number */
		rc = nl_addr_del_within(device, last->ip4, last->prefix, e);
	return rc == 0 ? nl_addr_add(device, c->private_gateway, 32, e) : rc;
}

struct route_sweep { const struct tunnel_wg_config *config; const char *device; };

static void remove_if_unused(void *arg, uint32_t ip4, int prefix, uint32_t gateway UNUSED)
{
	const struct route_sweep *s = arg;
	for (size_t i = 0; i < s->config->network_count; i++) {
		const struct overlay_network *n = &s->config->networks[i];
		if (ip4 == n->ip4 && prefix != overlay_used_prefix(n, s->config->highest))
			(void)nl_route_del(ip4, prefix, s->device, &(struct err){ 0 });      /* it hides only unused addresses */
	}
}

static int route_used(const struct tunnel_wg_config *c, const struct overlay_network *n, const char *device, struct err *e)
{
	const struct nl_route_options from = { .source4 = overlay_has(n, c->private_gateway) ? c->private_gateway : 0 };
	return nl_route_add_with(n->ip4, overlay_used_prefix(n, c->highest), 0, device, from, e);
}

/* Route the networks to the device. The local bridges have longer prefixes and win. */
static int route_all(const struct tunnel_wg_config *c, const char *device, bool *out_six, struct err *e)
{
	int rc = nl_link_mtu(device, c->mtu, e);
	if (rc == 0)
		rc = nl_link_up(device, e);
	if (rc == 0)
		rc = tunnel_set_addresses(c, device, e);
	for (size_t i = 0; i < c->network_count && rc == 0; i++)
		rc = route_used(c, &c->networks[i], device, e);
	if (rc == 0)
		(void)nl_routes(device, remove_if_unused, &(struct route_sweep){ c, device });
	*out_six = rc == 0 && route_ip6(c, device);
	return rc;
}

/*
 * Route the overlay to a bridge without ports, which drops the packets. They would otherwise follow
 * the default route.
 */
static void block(const struct tunnel_wg_config *c)
{
	struct err e;
	bool six;
	if (nl_bridge_add(OVERLAY_BLOCK_DEVICE, &e) == 0)
		(void)route_all(c, OVERLAY_BLOCK_DEVICE, &six, &e);
	(void)nl_link_del(OVERLAY_DEVICE, &e);
	(void)nl_link_del(OVERLAY_WG_DEVICE, &e);
}

static int read_public_key(struct tunnel_wg *w, struct err *e)
{
	struct wg_state s = { .peers = BUF_INIT };
	int rc = wg_read(&w->device, &s, e);
	w->public_key = s.public_key;
	buf_fini(&s.peers);
	return rc;
}

int tunnel_wg_open(struct tunnel_wg *w, struct node *n, const struct tunnel_wg_config *c,
		   struct err *e)
{
	struct wg_key secret;
	int rc = nl_wireguard_add(OVERLAY_WG_DEVICE, e);
	if (rc == E_UNSUPPORTED)
		(void)err_set(e, rc, "this kernel has no WireGuard; " OVERLAY_WG_REMEDY);
	if (rc == 0)
		rc = wg_open(OVERLAY_WG_DEVICE, &w->device, e);
	if (rc == 0)
		rc = load_key(n, &secret, e);
	if (rc == 0)
		rc = route_all(c, OVERLAY_WG_DEVICE, &w->six, e);
	if (rc == 0)
		rc = nl_link_del(OVERLAY_DEVICE, e);         /* frees the UDP port */
	if (rc == 0)
		rc = wg_listen(&w->device, &secret, OVERLAY_PORT, e);
	if (rc == 0)
		rc = read_public_key(w, e);
	if (rc == 0)
		rc = nl_link_del(OVERLAY_BLOCK_DEVICE, e);
	explicit_bzero(&secret, sizeof(secret));
	if (rc != 0)
		block(c);
	return rc;
}

int tunnel_wg_delete(struct err *e)
{
	int rc = nl_link_del(OVERLAY_WG_DEVICE, e);
	return rc == 0 ? nl_link_del(OVERLAY_BLOCK_DEVICE, e) : rc;
}

/* ---- peers ---- */

static uint8_t *allow(struct wg_peer *p, uint16_t family, uint8_t prefix)
{
	struct wg_network *n = &p->allowed[p->allowed_count++];
	*n = (struct wg_network){ .family = family, .prefix = prefix };
	return n->ip;
}

static void allow4(struct wg_peer *p, uint32_t ip4, uint8_t prefix)
{
	memcpy(allow(p, AF_INET, prefix), &(uint32_t){ htonl(ip4) }, sizeof(ip4));
}

struct wg_peer tunnel_wg_peer(const struct tunnel_wg_config *c, uint32_t number, uint32_t ip4,
			      const struct wg_key *key)
{
	struct wg_peer p = {
		.key = *key,
		.endpoint = { .sin_family = AF_INET, .sin_port = htons(OVERLAY_PORT), .sin_addr = { htonl(ip4) } },
	};
	allow4(&p, overlay_tunnel_ip(number), 32);
	for (size_t i = 0; i < c->network_count && overlay_fits(&c->networks[i], number); i++)
		allow4(&p, overlay_subnet(&c->networks[i], number), c->networks[i].node_prefix);
	overlay_tunnel_ip6(number, allow(&p, AF_INET6, 128));
	overlay_ip6(c->networks, number, 0, allow(&p, AF_INET6, (uint8_t)c->networks->six.node_prefix));
	allow4(&p, ip4, 32);                 /* tunnel_ports.h */
	return p;
}

int tunnel_wg_keep_only(const struct tunnel_wg *w, const struct map *wanted, struct err *e)
{
	struct wg_state s = { .peers = BUF_INIT };
	int rc = wg_read(&w->device, &s, e);
	for (size_t at = 0; at < s.peers.len && rc == 0; at += WG_KEY_BYTES) {
		const struct wg_key *key = (const struct wg_key *)(s.peers.data + at);
		if (!map_find(wanted, str_n((const char *)key->bytes, WG_KEY_BYTES)))
			rc = wg_peer_remove(&w->device, key, e);
	}
	buf_fini(&s.peers);
	return rc;
}
