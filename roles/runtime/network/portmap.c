/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The built-in `portmap` plugin, which maps host ports to a container (see rules.h), and DC/OS'
 * port mapper, whose configuration embeds that of the plugin that creates the network.
 */
#include <netinet/in.h>
#include <strings.h>

#include "net/limits.h"
#include "roles/runtime/network/plugins.h"
#include "roles/runtime/network/rules.h"

/* The JSON keys of a port mapping. */
struct mapping_names { const char *host, *container; };
static const struct mapping_names cni_names = { "hostPort", "containerPort" }, mesos_names = { "host_port", "container_port" };

static int read_mapping(yyjson_val *in, const struct mapping_names *names, struct rules_port *out, struct err *e)
{
	int64_t host = json_int(in, names->host, 0), inside = json_int(in, names->container, 0);
	const char *protocol = json_str(in, "protocol", "tcp"), *ip = json_str(in, "hostIP", "");
	bool udp = strcasecmp(protocol, "udp") == 0;
	uint32_t ip4 = 0;
	if (host <= 0 || host > UINT16_MAX || inside <= 0 || inside > UINT16_MAX)
		return err_set(e, E_INVALID,
			       "invalid port mapping from %lld to %lld (ports range from 1 to "
			       "65535)",
			       (long long)host, (long long)inside);
	if (!udp && strcasecmp(protocol, "tcp") != 0)
		return err_set(e, E_UNSUPPORTED,
			       "ports of protocol '%s' cannot be mapped (expected tcp or udp)",
			       protocol);
	if (ip[0] && !cni_ip4(ip, &ip4))
		return err_set(e, E_UNSUPPORTED,
			       "the built-in 'portmap' requires an IPv4 address as 'hostIP', not "
			       "'%s'",
			       ip);
	*out = (struct rules_port){ udp ? IPPROTO_UDP : IPPROTO_TCP, (uint16_t)host, (uint16_t)inside, ip4 };
	return 0;
}

static int map(struct arena *a, const struct cni_call *c, yyjson_val *list, const struct mapping_names *names, const struct cni_result *r, struct err *e)
{
	const char *owner = arena_printf(a, "%s/%s", c->container_id, c->interface);
	struct rules_port *ports = arena_array(a, struct rules_port, yyjson_arr_size(list) + 1);
	size_t count = 0, mapped = 0, i, n;
	yyjson_val *row;
	uint32_t ip4 = 0;
	int prefix = 0, rc = 0;
	if (cni_is(c, "DEL"))
		return rules_ports(owner, 0, 0, NULL, 0, e);
	if (yyjson_arr_size(list) > LIMIT_PORT_MAPPINGS)
		return err_set(e, E_TOOBIG, "a container cannot have more than %d port mappings",
			       LIMIT_PORT_MAPPINGS);
	yyjson_arr_foreach(list, i, n, row)
		if (rc == 0)
			rc = read_mapping(row, names, &ports[count++], e);
	if (rc != 0 || count == 0)
		return rc;
	if (cni_is(c, "CHECK")) {
		rc = rules_count_ports(owner, &mapped, e);
		return rc != 0 || mapped == count
			       ? rc
			       : err_set(e, E_NOTFOUND, "only %zu of its %zu port mappings exist",
					 mapped, count);
	}
	if (!cni_result_ip4(r, &ip4, &prefix))
		return err_set(e, E_INVALID, "the container has no IPv4 address to map ports to");
	rc = rules_ports(owner, ip4, prefix, ports, count, e);
	if (rc == 0)
		rules_forget_flows(ports, count);
	return rc;
}

int plugin_portmap(struct arena *a, const struct cni_call *c, yyjson_val *request, struct str text UNUSED, struct cni_result *r, struct err *e)
{
	static const char *const unknown[] = { "conditionsV4", "conditionsV6", NULL };
	int rc = cni_is(c, "DEL") ? 0 : cni_refuse(request, "portmap", unknown, e);
	return rc != 0 ? rc : map(a, c, json_at(request, "runtimeConfig.portMappings"), &cni_names, r, e);
}

/* Build the delegate's input: its own configuration plus the shared members of the outer one. */
static void write_delegate(struct buf *out, yyjson_val *request, yyjson_val *delegate)
{
	static const char *const shared[] = { "cniVersion", "name", "args", "prevResult" };
	struct jw w = jw_start(out);
	yyjson_obj_iter it;
	yyjson_val *key;
	jw_obj(&w, NULL);
	yyjson_obj_iter_init(delegate, &it);
	while ((key = yyjson_obj_iter_next(&it))) {
		AUTO_BUF struct buf value = BUF_INIT;
		json_write(&value, yyjson_obj_iter_get_val(key), false);
		jw_raw(&w, yyjson_get_str(key), buf_view(&value));
	}
	for (size_t i = 0; i < ARRAY_LEN(shared); i++) {
		AUTO_BUF struct buf value = BUF_INIT;
		yyjson_val *v = yyjson_obj_get(request, shared[i]);
		if (!v || yyjson_obj_get(delegate, shared[i]))
			continue;
		json_write(&value, v, false);
		jw_raw(&w, shared[i], buf_view(&value));
	}
	jw_end(&w);
}

int plugin_mesos_port_mapper(struct arena *a, const struct cni_call *c, yyjson_val *request, struct str text UNUSED, struct cni_result *r,
			     struct err *e)
{
	yyjson_val *delegate = yyjson_obj_get(request, "delegate"), *args = yyjson_obj_get(yyjson_obj_get(request, "args"), "org.apache.mesos");
	yyjson_val *mappings = json_at(args, "network_info.port_mappings");
	const char *type = json_str(delegate, "type", NULL);
	AUTO_BUF struct buf inner = BUF_INIT;
	struct str result;
	int rc = 0;
	if (!type || strchr(type, '/'))
		return err_set(e, E_INVALID,
			       "'delegate' must be the configuration of the plugin that creates "
			       "the network");
	write_delegate(&inner, request, delegate);
	if (cni_is(c, "DEL"))
		rc = map(a, c, mappings, &mesos_names, r, e);
	if (rc == 0)
		rc = c->delegate(a, c, type, buf_view(&inner), &result, e);
	if (rc == 0 && cni_is(c, "ADD"))
		rc = cni_result_parse(a, result, r, e);
	return rc != 0 || cni_is(c, "DEL") ? rc : map(a, c, mappings, &mesos_names, r, e);
}
