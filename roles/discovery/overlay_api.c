/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/discovery/overlay_api.h"

#include <arpa/inet.h>
#include <net/if.h>

#include "net/linux/netlink.h"
#include "net/protobuf/pb_util.h"

const char *overlay_net_text(struct arena *a, uint32_t ip4, int prefix)
{
	char ip[INET_ADDRSTRLEN];
	return arena_printf(a, "%s/%d", inet_ntop(AF_INET, &(struct in_addr){ htonl(ip4) }, ip, sizeof(ip)), prefix);
}

void overlay_write_info(struct jw *w, struct arena *a, const char *key, const struct overlay_network *n)
{
	jw_obj(w, key);
	jw_str(w, "name", n->name);
	jw_str(w, "subnet", overlay_net_text(a, n->ip4, n->prefix));
	jw_int(w, "prefix", n->node_prefix);
	jw_end(w);
}

static const char *net6_text(struct arena *a, const uint8_t ip6[16], int prefix)
{
	char ip[INET6_ADDRSTRLEN];
	return arena_printf(a, "%s/%d", inet_ntop(AF_INET6, ip6, ip, sizeof(ip)), prefix);
}

void overlay_write_info6(struct jw *w, const char *key, const struct overlay_network *networks, size_t count)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (!overlay_has6(networks, count))
		return;
	jw_obj(w, key);
	jw_str(w, "name", networks->six.name);
	jw_str(w, "subnet6", net6_text(&a, networks->six.ip6, networks->six.prefix));
	jw_int(w, "prefix6", networks->six.node_prefix);
	jw_end(w);
}

static void put_state(struct jw *w, const struct overlay_node *node, bool six)
{
	const char *error = six || !node->row.only_ipv6 ? node->row.error : NULL;
	jw_obj(w, "state");
	jw_str(w, "status", error ? "STATUS_FAILED" : node->pending ? "STATUS_CONFIGURING" : "STATUS_OK");
	if (error || node->pending)
		jw_str(w, "error", error ? error : node->pending);
	jw_end(w);
}

static void put_tunnel(struct jw *w, struct arena *a, uint32_t number, bool six)
{
	uint8_t mac[6], ip6[16];
	overlay_tunnel_mac(number, mac);
	overlay_tunnel_ip6(number, ip6);
	jw_obj(w, "backend");
	jw_obj(w, "vxlan");
	jw_int(w, "vni", OVERLAY_VNI);
	jw_str(w, "vtep_name", OVERLAY_DEVICE);
	jw_str(w, "vtep_ip", overlay_net_text(a, overlay_tunnel_ip(number), OVERLAY_TUNNEL_PREFIX));
	if (six)
		jw_str(w, "vtep_ip6", net6_text(a, ip6, OVERLAY6_TUNNEL_PREFIX));
	jw_str(w, "vtep_mac", arena_printf(a, "%02x:%02x:%02x:%02x:%02x:%02x", mac[0], mac[1], mac[2], mac[3], mac[4], mac[5]));
	jw_end(w);
	jw_end(w);
}

static void put_network(struct jw *w, struct arena *a, const struct overlay_network *n, const struct overlay_node *node)
{
	uint32_t subnet = overlay_subnet(n, node->row.number);
	jw_obj(w, NULL);
	overlay_write_info(w, a, "info", n);
	jw_str(w, "subnet", overlay_net_text(a, subnet, n->node_prefix));
	jw_obj(w, "mesos_bridge");
	jw_str(w, "name", arena_printf(a, "m-%s", n->name));
	jw_str(w, "ip", overlay_net_text(a, subnet, n->node_prefix + 1));
	jw_end(w);
	put_tunnel(w, a, node->row.number, false);
	put_state(w, node, false);
	jw_end(w);
}

static void put_network6(struct jw *w, struct arena *a, const struct overlay_network *networks, size_t count, const struct overlay_node *node)
{
	uint32_t number = node->row.number;
	uint8_t subnet[16];
	overlay_ip6(networks, number, 0, subnet);
	jw_obj(w, NULL);
	overlay_write_info6(w, "info", networks, count);
	jw_str(w, "subnet6", net6_text(a, subnet, networks->six.node_prefix));
	jw_obj(w, "mesos_bridge");
	jw_str(w, "name", arena_printf(a, "m-%s", networks->six.name));
	jw_str(w, "ip", overlay_net_text(a, overlay_subnet_of6(&networks[0], number), networks[0].node_prefix + 1));
	jw_str(w, "ip6", net6_text(a, subnet, networks->six.node_prefix));
	jw_end(w);
	put_tunnel(w, a, number, true);
	put_state(w, node, true);
	jw_end(w);
}

void overlay_write_node(struct jw *w, struct arena *a, const struct overlay_network *networks, size_t count, const struct overlay_node *node)
{
	jw_obj(w, NULL);
	jw_str(w, "ip", node->ip);
	jw_arr(w, "overlays");
	for (size_t i = 0; i < count; i++)
		put_network(w, a, &networks[i], node);
	if (overlay_has6(networks, count))
		put_network6(w, a, networks, count, node);
	jw_end(w);
	jw_end(w);
}

/* Read an overlay row that the leading master published in the view. */
static int read_row(struct arena *a, struct kv_txn *txn, struct str key, dcos_ViewOverlay *out, struct err *e)
{
	struct str value;
	int rc = view_get(txn, dcos_ViewTable_VIEW_OVERLAY, key, &value, e);
	return rc == 0 ? pb_read(a, dcos_ViewOverlay_fields, value, out, e) : rc;
}

int overlay_read_rows(struct arena *a, struct view *view, const char *ip, dcos_ViewOverlay *out_all, dcos_ViewOverlay *out_own, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	int rc = view_begin(view, &txn, e);
	if (rc == 0)
		rc = read_row(a, txn, STR(OVERLAY_NETWORKS_KEY), out_all, e);
	return rc == 0 ? read_row(a, txn, str_of(ip), out_own, e) : rc;
}

/* Return what this node's end of the tunnel still lacks, or NULL. */
static const char *own_pending(const dcos_ViewOverlay *all, const dcos_ViewOverlay *own)
{
	char device[IFNAMSIZ];
	uint32_t mtu;
	struct err e;
	if (nl_link_of_addr(overlay_tunnel_ip(own->number), device, &mtu, &e) != 0)
		return "this node has no tunnel interface; start or restart its lb";
	return all->encrypted && !own->public_key ? OVERLAY_NO_KEY : NULL;
}

int overlay_write_own(struct jw *w, struct arena *a, struct view *view, const char *ip, struct err *e)
{
	struct overlay_network networks[OVERLAY_NETWORKS_MAX];
	size_t count = 0;
	dcos_ViewOverlay all, own;
	int rc = overlay_read_rows(a, view, ip, &all, &own, e);
	if (rc == 0)
		rc = overlay_read(all.networks ? all.networks : "", networks, &count, e);
	if (rc == 0 && own.number >= overlay_room(networks, count))
		rc = err_set(e, E_NOTFOUND, "the networks have no room for this node");
	if (rc == 0)
		overlay_write_node(w, a, networks, count, &(struct overlay_node){ ip, own, own_pending(&all, &own) });
	return rc;
}

const char *overlay_part_of(struct arena *a, struct view *view, const char *name)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	struct overlay_network networks[OVERLAY_NETWORKS_MAX];
	struct err e = { 0 };
	size_t count = 0;
	dcos_ViewOverlay all;
	if (view_begin(view, &txn, &e) != 0 || read_row(a, txn, STR(OVERLAY_NETWORKS_KEY), &all, &e) != 0 ||
	    overlay_read(all.networks ? all.networks : "", networks, &count, &e) != 0)
		return name;
	bool six = overlay_has6(networks, count) && strcmp(name, networks->six.name) == 0;
	return six ? arena_strdup(a, networks->name) : name;
}
