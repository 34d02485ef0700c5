/* SPDX-License-Identifier: Apache-2.0 */
/* The pure parts of CNI: configurations, what plugins are told, results, ranges of addresses. */
#include "net/limits.h"
#include "net/protobuf/pb_json.h"
#include "roles/runtime/network/config.h"
#include "roles/agent/network.h"
#include "roles/runtime/network/plugins.h"
#include "roles/runtime/network/pool.h"
#include "tests/lib/test.h"

static struct arena a = ARENA_INIT;
static struct err e;

static int parse(const char *json, struct cni_network *out) { return cni_network_parse(&a, str_of(json), out, &e); }

static const char *told(const char *config, const struct cni_told *t)
{
	static struct buf out = BUF_INIT;
	struct cni_network n;
	buf_reset(&out);
	EQ_INT(parse(config, &n), 0);
	EQ_INT(cni_request(&out, &n, n.plugin_count - 1, t, &e), 0);
	return buf_cstr(&out);
}

TEST(network_cni, a_plugin_is_told_its_own_configuration_and_what_it_can_use)
{
	const struct cni_told t = { STR("[{\"hostPort\":1}]"), STR("{\"name\":\"n\"}"), STR("{\"ips\":[]}") }, nothing = { 0 };
	EQ_STR(told("{\"cniVersion\":\"0.4.0\",\"name\":\"n\",\"plugins\":[{\"type\":\"a\"},{\"type\":\"b\",\"x\":[1],"
		    "\"capabilities\":{\"portMappings\":true}}]}", &t),
	       "{\"cniVersion\":\"0.4.0\",\"name\":\"n\",\"type\":\"b\",\"x\":[1],\"args\":{\"org.apache.mesos\":{\"network_info\":{\"name\":\"n\"}}},"
	       "\"runtimeConfig\":{\"portMappings\":[{\"hostPort\":1}]},\"prevResult\":{\"ips\":[]}}");
	EQ_STR(told("{\"name\":\"n\",\"type\":\"a\",\"args\":{\"k\":\"v\"}}", &nothing), "{\"name\":\"n\",\"type\":\"a\",\"args\":{\"k\":\"v\"}}");
}

TEST(network_cni, the_newest_version_that_both_know_is_spoken)
{
	struct cni_network n;
	EQ_INT(parse("{\"cniVersion\":\"0.3.1\",\"cniVersions\":[\"0.4.0\",\"1.0.0\",\"7.0.0\"],\"name\":\"n\",\"type\":\"a\"}", &n), 0);
	EQ_STR(n.version, "1.0.0");
	EQ_INT(parse("{\"name\":\"n\",\"type\":\"a\"}", &n), 0);
	EQ_STR(n.version, NULL);
}

TEST(network_cni, configurations_that_cannot_be_meant_are_refused)
{
	static const struct { const char *json, *why; } rows[] = {
		{ "{\"type\":\"a\"}", "its 'name' must begin" },
		{ "{\"name\":\"../x\",\"type\":\"a\"}", "its 'name' must begin" },
		{ "{\"name\":\"n\"}", "the 'type' of a plugin is missing" },
		{ "{\"name\":\"n\",\"type\":\"/bin/sh\"}", "is not a plain file name" },
		{ "{\"name\":\"n\",\"plugins\":[]}", "it has no plugins" },
		{ "{\"name\":\"n\",\"type\":\"a\",\"args\":{\"org.apache.mesos\":{}}}", "which is reserved for the agent" },
		{ "[1", "invalid JSON" },
	};
	struct cni_network n;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		TRUE(parse(rows[i].json, &n) != 0);
		HAS(e.text, rows[i].why);
	}
}

TEST(network_cni, results_of_old_and_new_plugins_say_the_same)
{
	static const char *const rows[] = {
		"{\"ip4\":{\"ip\":\"10.1.0.5/16\",\"gateway\":\"10.1.0.1\",\"routes\":[{\"dst\":\"0.0.0.0/0\"}]},\"dns\":{\"nameservers\":[\"10.1.0.1\"]}}",
		"{\"cniVersion\":\"0.4.0\",\"interfaces\":[{\"name\":\"eth0\"}],\"ips\":[{\"version\":\"4\",\"address\":\"10.1.0.5/16\","
		"\"gateway\":\"10.1.0.1\",\"interface\":0}],\"routes\":[{\"dst\":\"0.0.0.0/0\"}],\"dns\":{\"nameservers\":[\"10.1.0.1\"]}}",
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct cni_result r;
		uint32_t ip4;
		int prefix;
		EQ_INT(cni_result_parse(&a, str_of(rows[i]), &r, &e), 0);
		TRUE(cni_result_ip4(&r, &ip4, &prefix));
		EQ_INT(ip4, 0x0a010005);
		EQ_INT(prefix, 16);
		EQ_STR(r.ips[0].gateway, "10.1.0.1");
		EQ_STR(r.routes[0].target, "0.0.0.0/0");
		EQ_STR(r.nameservers.rows[0], "10.1.0.1");
	}
}

TEST(network_cni, a_result_is_written_as_its_version_wants_it)
{
	struct cni_ip ip = { "10.1.0.5/16", "10.1.0.1", 0 };
	struct cni_interface eth0 = { "eth0", NULL, "/ns" };
	struct cni_result r = { .ips = &ip, .ip_count = 1, .interfaces = &eth0, .interface_count = 1 };
	struct buf out = BUF_INIT;
	cni_result_write(&out, "0.2.0", &r);
	EQ_STR(buf_cstr(&out), "{\"cniVersion\":\"0.2.0\",\"ip4\":{\"ip\":\"10.1.0.5/16\",\"gateway\":\"10.1.0.1\"},\"dns\":{}}");
	buf_reset(&out);
	cni_result_write(&out, "0.4.0", &r);
	HAS(buf_cstr(&out), "\"ips\":[{\"version\":\"4\",\"address\":\"10.1.0.5/16\",\"gateway\":\"10.1.0.1\",\"interface\":0}]");
	buf_reset(&out);
	cni_result_write(&out, "1.0.0", &r);
	EQ_STR(buf_cstr(&out), "{\"cniVersion\":\"1.0.0\",\"interfaces\":[{\"name\":\"eth0\",\"sandbox\":\"/ns\"}],"
	       "\"ips\":[{\"address\":\"10.1.0.5/16\",\"gateway\":\"10.1.0.1\",\"interface\":0}],\"dns\":{}}");
	buf_fini(&out);
}

TEST(network_cni, a_result_with_too_many_rows_is_refused)
{
	struct cni_result r;
	for (int extra = 0; extra < 2; extra++) {
		struct buf json = BUF_INIT;
		buf_puts(&json, "{\"ips\":[");
		for (int i = 0; i < LIMIT_CNI_ROWS + extra; i++)
			buf_printf(&json, "%s{\"address\":\"10.0.0.1/8\"}", i ? "," : "");
		buf_puts(&json, "]}");
		EQ_INT(cni_result_parse(&a, buf_view(&json), &r, &e), extra ? E_TOOBIG : 0);
		buf_fini(&json);
	}
}

/* ---- what a container asks for ---- */

static const char *wanted(const char *json)
{
	mesos_v1_ContainerInfo c;
	mesos_v1_NetworkInfo *rows;
	pb_size_t count;
	AUTO_BUF struct buf out = BUF_INIT;
	EQ_INT(pb_json_parse(&a, &mesos_v1_ContainerInfo_json, json, strlen(json), &c, &e), 0);
	if (!network_wanted(&a, &c, &rows, &count))
		return "host";
	for (size_t i = 0; i < count; i++) {
		buf_printf(&out, "%s ", rows[i].name);
		for (size_t k = 0; k < rows[i].port_mappings_count; k++) {
			const mesos_v1_NetworkInfo_PortMapping *m = &rows[i].port_mappings[k];
			buf_printf(&out, "%u:%u/%s ", m->host_port, m->container_port, m->protocol);
		}
	}
	return arena_str(&a, buf_view(&out));
}

TEST(network_cni, a_container_is_in_the_networks_it_names)
{
#define DOCKER(more) "{\"type\":\"DOCKER\",\"docker\":{\"image\":\"i\"" more "}"
	EQ_STR(wanted(DOCKER("") "}"), "host");
	EQ_STR(wanted(DOCKER(",\"network\":\"HOST\"") "}"), "host");
	EQ_STR(wanted(DOCKER(",\"network\":\"NONE\"") "}"), "");
	EQ_STR(wanted(DOCKER(",\"network\":\"BRIDGE\",\"port_mappings\":[{\"host_port\":1,\"container_port\":2,\"protocol\":\"udp,tcp\"}]") "}"),
	       "mesos-bridge 1:2/udp 1:2/tcp ");
	EQ_STR(wanted(DOCKER(",\"network\":\"USER\"") ",\"network_infos\":[{\"name\":\"dcos\"}]}"), "dcos ");
	EQ_STR(wanted("{\"type\":\"MESOS\",\"network_infos\":[{\"name\":\"a\"},{\"name\":\"b\"}]}"), "a b ");
	EQ_STR(wanted("{\"type\":\"MESOS\",\"network_infos\":[{\"groups\":[\"old\"]}]}"), "host");
}

/* ---- addresses ---- */

static int range(const char *json, struct pool_range *out)
{
	yyjson_val *v;
	EQ_INT(json_parse_in(&a, str_of(json), &v, &e), 0);
	return pool_range_read(v, out, &e);
}

TEST(network_cni, addresses_are_tried_round_and_round_without_the_gateway)
{
	struct pool_range r;
	EQ_INT(range("{\"subnet\":\"10.0.0.0/29\"}", &r), 0);      /* .1 is the gateway, .7 for all */
	EQ_INT(pool_next(&r, 0), 0x0a000002);
	EQ_INT(pool_next(&r, 0x0a000002), 0x0a000003);
	EQ_INT(pool_next(&r, 0x0a000006), 0x0a000002);
	EQ_INT(range("{\"subnet\":\"10.0.0.0/29\",\"rangeStart\":\"10.0.0.3\",\"rangeEnd\":\"10.0.0.4\",\"gateway\":\"10.0.0.4\"}", &r), 0);
	EQ_INT(pool_next(&r, 0x0a000003), 0x0a000003);
	EQ_INT(range("{\"subnet\":\"10.0.0.0/31\"}", &r), E_INVALID);
	EQ_INT(range("{\"subnet\":\"10.0.0.0/24\",\"rangeStart\":\"10.0.1.3\"}", &r), E_INVALID);
	HAS(e.text, "'rangeStart' is '10.0.1.3', which is not an address in the subnet");
}

TEST(network_cni, an_address_is_one_containers_until_it_is_given_back)
{
	const char *dir = test_dir();
	const struct pool_range *of;
	struct pool_range r;
	uint32_t ip;
	char owner[] = "c0";
	EQ_INT(range("{\"subnet\":\"10.0.0.0/29\"}", &r), 0);
	for (int i = 0; i < 5; i++) {
		owner[1] = (char)('0' + i);
		EQ_INT(pool_take(dir, "n", owner, "eth0", &r, 1, &ip, &of, &e), 0);
		EQ_INT(ip, 0x0a000002 + i);
	}
	EQ_INT(pool_take(dir, "n", "c5", "eth0", &r, 1, &ip, &of, &e), E_NOSPACE);
	EQ_STR(e.text, "all addresses of network 'n' are taken");
	TRUE(pool_has(dir, "n", "c1", "eth0"));
	EQ_INT(pool_give_back(dir, "n", "c1", "eth0", &e), 0);
	EQ_INT(pool_give_back(dir, "n", "c1", "eth0", &e), 0);
	FALSE(pool_has(dir, "n", "c1", "eth0"));
	EQ_INT(pool_take(dir, "n", "c5", "eth0", &r, 1, &ip, &of, &e), 0);
	EQ_INT(ip, 0x0a000003);
}
