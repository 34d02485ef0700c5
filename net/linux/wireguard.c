/* SPDX-License-Identifier: Apache-2.0 */
/* <linux/wireguard.h> describes the messages. The kernel requires NLA_F_NESTED on every nest. */
#include "net/linux/wireguard.h"

#include <errno.h>
#include <linux/genetlink.h>
#include <linux/wireguard.h>

#include "net/base/base64.h"

#define REQUEST_BYTES 1024               /* a peer with WG_ALLOWED_MAX IPv6 networks takes 760 */
#define KEY_TEXT_BYTES 44

static_assert(WG_KEY_BYTES == WG_KEY_LEN, "our key size must match the kernel's");

bool wg_key_parse(struct str text, struct wg_key *out)
{
	uint8_t bytes[KEY_TEXT_BYTES];
	size_t len = 0;
	bool ok = text.len == KEY_TEXT_BYTES && base64_read(text, bytes, &len) && len == WG_KEY_BYTES;
	if (ok)
		memcpy(out->bytes, bytes, WG_KEY_BYTES);
	explicit_bzero(bytes, sizeof(bytes));
	return ok;
}

/* ---- messages ---- */

static void begin(struct nl_msg *m, const struct wg_device *d, uint8_t command)
{
	uint16_t flags = command == WG_CMD_GET_DEVICE ? NLM_F_DUMP : NLM_F_ACK;
	struct genlmsghdr *g = nl_begin(m, d->family, flags, sizeof(*g));
	*g = (struct genlmsghdr){ .cmd = command, .version = WG_GENL_VERSION };
	nl_put_text(m, WGDEVICE_A_IFNAME, d->name);
}

static void put_network(struct nl_msg *m, const struct wg_network *n)
{
	struct nlattr *one = nl_nest(m, NLA_F_NESTED);
	(void)nl_put(m, WGALLOWEDIP_A_FAMILY, &n->family, sizeof(n->family));
	(void)nl_put(m, WGALLOWEDIP_A_IPADDR, n->ip, n->family == AF_INET6 ? 16 : 4);
	(void)nl_put(m, WGALLOWEDIP_A_CIDR_MASK, &n->prefix, sizeof(n->prefix));
	nl_nest_end(m, one);
}

/* p NULL: remove the peer with that key. */
static void put_peer(struct nl_msg *m, const struct wg_key *key, const struct wg_peer *p)
{
	struct nlattr *peers = nl_nest(m, WGDEVICE_A_PEERS | NLA_F_NESTED);
	struct nlattr *peer = nl_nest(m, NLA_F_NESTED);
	(void)nl_put(m, WGPEER_A_PUBLIC_KEY, key, sizeof(*key));
	nl_put_u32(m, WGPEER_A_FLAGS, !p ? WGPEER_F_REMOVE_ME : p->adds ? 0 : WGPEER_F_REPLACE_ALLOWEDIPS);
	if (p) {
		(void)nl_put(m, WGPEER_A_ENDPOINT, &p->endpoint, sizeof(p->endpoint));
		struct nlattr *allowed = nl_nest(m, WGPEER_A_ALLOWEDIPS | NLA_F_NESTED);
		for (size_t i = 0; i < p->allowed_count; i++)
			put_network(m, &p->allowed[i]);
		nl_nest_end(m, allowed);
	}
	nl_nest_end(m, peer);
	nl_nest_end(m, peers);
}

void wg_peer_message(struct nl_msg *m, const struct wg_device *d, const struct wg_peer *p)
{
	assert(p->allowed_count <= WG_ALLOWED_MAX);
	begin(m, d, WG_CMD_SET_DEVICE);
	put_peer(m, &p->key, p);
}

void wg_state_add(struct wg_state *s, struct str attributes)
{
	struct str own = nl_within(attributes, WGDEVICE_A_PUBLIC_KEY), peer;
	struct str peers = nl_within(attributes, WGDEVICE_A_PEERS);
	uint16_t index;
	if (own.len == WG_KEY_BYTES)
		memcpy(s->public_key.bytes, own.p, own.len);
	while (nl_next(&peers, &index, &peer)) {
		struct str key = nl_within(peer, WGPEER_A_PUBLIC_KEY);
		if (key.len == WG_KEY_BYTES)
			(void)buf_str(&s->peers, key);
		struct str time = nl_within(peer, WGPEER_A_LAST_HANDSHAKE_TIME);
		int64_t unix_s = 0;
		if (time.len >= sizeof(unix_s))
			memcpy(&unix_s, time.p, sizeof(unix_s));
		if (s->recent && unix_s > s->since_unix_s)
			(void)map_put(s->recent, key, s->recent);
	}
}

/* ---- requests ---- */

static struct str attributes_of(const struct nlmsghdr *h)
{
	return str_from(str_n((const char *)h, h->nlmsg_len), NLMSG_LENGTH(GENL_HDRLEN));
}

static int result(int rc, const char *what, const struct wg_device *d, struct err *e)
{
	errno = -rc;
	return rc == 0 ? 0 : err_sys(e, "%s of WireGuard interface '%s'", what, d->name);
}

static void on_family(void *arg, const struct nlmsghdr *h)
{
	struct wg_device *d = arg;
	struct str id = nl_within(attributes_of(h), CTRL_ATTR_FAMILY_ID);
	if (id.len == sizeof(d->family))
		memcpy(&d->family, id.p, id.len);
}

int wg_open(const char *name, struct wg_device *out, struct err *e)
{
	NL_MSG(m, REQUEST_BYTES);
	struct genlmsghdr *g = nl_begin(&m, GENL_ID_CTRL, NLM_F_ACK, sizeof(*g));
	*g = (struct genlmsghdr){ .cmd = CTRL_CMD_GETFAMILY, .version = 1 };
	nl_put_text(&m, CTRL_ATTR_FAMILY_NAME, WG_GENL_NAME);
	*out = (struct wg_device){ .name = name };
	int rc = nl_dump(NETLINK_GENERIC, &m, on_family, out);       /* the acknowledgement ends the dump */
	if (rc == -ENOENT)
		return err_set(e, E_UNSUPPORTED, "this kernel has no WireGuard");
	return result(rc, "find the driver", out, e);
}

int wg_listen(const struct wg_device *d, const struct wg_key *secret, uint16_t port, struct err *e)
{
	NL_MSG(m, REQUEST_BYTES);
	begin(&m, d, WG_CMD_SET_DEVICE);
	(void)nl_put(&m, WGDEVICE_A_PRIVATE_KEY, secret, sizeof(*secret));
	(void)nl_put(&m, WGDEVICE_A_LISTEN_PORT, &port, sizeof(port));
	int rc = nl_ask(NETLINK_GENERIC, &m);
	explicit_bzero(m.bytes, m.len);
	return result(rc, "set the key and the UDP port", d, e);
}

int wg_peer_set(const struct wg_device *d, const struct wg_peer *p, struct err *e)
{
	NL_MSG(m, REQUEST_BYTES);
	wg_peer_message(&m, d, p);
	return result(nl_ask(NETLINK_GENERIC, &m), "set a peer", d, e);
}

int wg_peer_remove(const struct wg_device *d, const struct wg_key *key, struct err *e)
{
	NL_MSG(m, REQUEST_BYTES);
	begin(&m, d, WG_CMD_SET_DEVICE);
	put_peer(&m, key, NULL);
	return result(nl_ask(NETLINK_GENERIC, &m), "remove a peer", d, e);
}

static void on_state(void *arg, const struct nlmsghdr *h) { wg_state_add(arg, attributes_of(h)); }

int wg_read(const struct wg_device *d, struct wg_state *out, struct err *e)
{
	NL_MSG(m, REQUEST_BYTES);
	begin(&m, d, WG_CMD_GET_DEVICE);
	return result(nl_dump(NETLINK_GENERIC, &m, on_state, out), "read the peers", d, e);
}
