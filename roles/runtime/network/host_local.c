/* SPDX-License-Identifier: Apache-2.0 */
/* The built-in plugins `host-local` (allocates IPv4 addresses, see pool.h) and `loopback`. */
#include "net/linux/netlink.h"
#include "roles/runtime/network/plugins.h"
#include "roles/runtime/network/pool.h"

/* Read the address ranges: one in `ipam` itself, or a single list in "ranges". */
static int read_ranges(struct arena *a, yyjson_val *ipam, struct pool_range **out, size_t *out_count, struct err *e)
{
	yyjson_val *sets = yyjson_obj_get(ipam, "ranges"), *set = yyjson_arr_get_first(sets), *row;
	size_t i, n, count = 0;
	if (yyjson_arr_size(sets) > 1)
		return err_set(e, E_UNSUPPORTED,
			       "the built-in 'host-local' assigns one address, but 'ranges' "
			       "requests %zu",
			       yyjson_arr_size(sets));
	struct pool_range *rows = arena_array(a, struct pool_range, yyjson_arr_size(set) + 1);
	int rc = set ? 0 : pool_range_read(ipam, &rows[count++], e);
	yyjson_arr_foreach(set, i, n, row)
		if (rc == 0)
			rc = pool_range_read(row, &rows[count++], e);
	*out = rows;
	*out_count = count;
	return rc;
}

static int add(struct arena *a, const struct cni_call *c, yyjson_val *ipam, const char *dir, const char *network, struct cni_result *r,
	       struct err *e)
{
	const struct pool_range *range;
	struct pool_range *ranges = NULL;
	yyjson_val *routes = yyjson_obj_get(ipam, "routes"), *row;
	size_t count = 0, i, n;
	uint32_t ip4;
	int rc = read_ranges(a, ipam, &ranges, &count, e);
	if (rc == 0)
		rc = pool_take(dir, network, c->container_id, c->interface, ranges, count, &ip4, &range, e);
	if (rc != 0)
		return rc;
	r->ips = arena_new(a, struct cni_ip);
	r->ip_count = 1;
	*r->ips = (struct cni_ip){ arena_printf(a, "%s/%d", cni_ip4_text(a, ip4), range->prefix), cni_ip4_text(a, range->gateway), -1 };
	r->routes = arena_array(a, struct cni_route, yyjson_arr_size(routes) + 1);
	yyjson_arr_foreach(routes, i, n, row)
		r->routes[r->route_count++] = (struct cni_route){ arena_strdup(a, json_str(row, "dst", NULL)), arena_strdup(a, json_str(row, "gw", NULL)) };
	return 0;
}

int plugin_host_local(struct arena *a, const struct cni_call *c, yyjson_val *request, struct str text UNUSED, struct cni_result *r, struct err *e)
{
	static const char *const unknown[] = { "resolvConf", NULL }, *const unknown_wishes[] = { "ips", "ipRanges", NULL };
	yyjson_val *ipam = yyjson_obj_get(request, "ipam");
	const char *network = json_str(request, "name", ""), *dir = json_str(ipam, "dataDir", c->data_dir ? c->data_dir : POOL_SHARED_DIR);
	if (cni_is(c, "DEL"))
		return pool_give_back(dir, network, c->container_id, c->interface, e);
	if (cni_is(c, "CHECK"))
		return pool_has(dir, network, c->container_id, c->interface) ? 0 : err_set(e, E_NOTFOUND, "the container has no address any more");
	int rc = cni_refuse(ipam, "host-local", unknown, e);
	if (rc == 0)
		rc = cni_refuse(yyjson_obj_get(request, "runtimeConfig"), "host-local", unknown_wishes, e);
	if (rc == 0)
		rc = cni_refuse(json_at(request, "args.cni"), "host-local", unknown_wishes, e);
	return rc != 0 ? rc : add(a, c, ipam, dir, network, r, e);
}

/* ---- loopback ---- */

static int lo_up(void *arg, struct err *e) { return nl_link_up(arg, e); }

int plugin_loopback(struct arena *a, const struct cni_call *c, yyjson_val *request UNUSED, struct str text UNUSED, struct cni_result *r, struct err *e)
{
	if (cni_is(c, "DEL") || !c->netns)
		return 0;
	int rc = netns_run(c->netns, lo_up, "lo", e);
	if (rc != 0 || r->ip_count > 0)
		return rc;
	r->interfaces = arena_new(a, struct cni_interface);
	r->interface_count = 1;
	*r->interfaces = (struct cni_interface){ "lo", "00:00:00:00:00:00", arena_strdup(a, c->netns) };
	r->ips = arena_new(a, struct cni_ip);
	r->ip_count = 1;
	*r->ips = (struct cni_ip){ "127.0.0.1/8", NULL, 0 };
	return 0;
}
