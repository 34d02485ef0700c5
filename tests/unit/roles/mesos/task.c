/* SPDX-License-Identifier: Apache-2.0 */
/* Task states, and the row of a task for names and VIPs. */
#include "roles/discovery/records.h"
#include "roles/mesos/task.h"

#include "net/protobuf/pb_json.h"
#include "tests/lib/test.h"

static mesos_v1_TaskInfo task(struct arena *a, const char *json)
{
	mesos_v1_TaskInfo t;
	struct err e = { 0 };
	pb_json_parse(a, &mesos_v1_TaskInfo_json, json, strlen(json), &t, &e);
	EQ_STR(e.text, "");
	return t;
}

#define COMMON "\"name\":\"b.a\",\"task_id\":{\"value\":\"b_a.1\"},\"agent_id\":{\"value\":\"m-S0\"}"

TEST(task, states_have_names_and_some_are_the_end)
{
	EQ_STR(task_state_name(mesos_v1_TaskState_TASK_RUNNING), "TASK_RUNNING");
	EQ_STR(task_state_name(mesos_v1_TaskState_TASK_GONE_BY_OPERATOR), "TASK_GONE_BY_OPERATOR");
	FALSE(task_state_terminal(mesos_v1_TaskState_TASK_UNREACHABLE));
	FALSE(task_state_terminal(mesos_v1_TaskState_TASK_KILLING));
	TRUE(task_state_terminal(mesos_v1_TaskState_TASK_LOST));
	TRUE(task_state_terminal(mesos_v1_TaskState_TASK_FINISHED));
}

TEST(task, a_vip_label_of_a_discovery_port_is_its_vip)
{
	struct arena a = ARENA_INIT;
	mesos_v1_TaskInfo t = task(&a, "{" COMMON ",\"discovery\":{\"visibility\":\"FRAMEWORK\",\"name\":\"sise\",\"ports\":{\"ports\":["
		"{\"number\":31005,\"name\":\"http\",\"protocol\":\"tcp\",\"labels\":{\"labels\":["
		"{\"key\":\"VIP_0\",\"value\":\"/sise:80\"},{\"key\":\"other\",\"value\":\"x\"}]}}]}}}");
	mesos_v1_TaskStatus s = mesos_v1_TaskStatus_init_zero;
	dcos_ViewName n;
	s.state = mesos_v1_TaskState_TASK_RUNNING;
	task_view_name(&a, &t, "marathon", "192.0.2.9", &s, false, &n);
	EQ_STR(n.name, "sise");
	TRUE(n.has_discovery);
	EQ_INT(n.ports_count, 1);
	EQ_INT(n.ports[0].number, 31005);
	EQ_INT(n.ports[0].vips_count, 1);
	EQ_STR(n.ports[0].vips[0], "/sise:80");
	EQ_INT(n.state, mesos_v1_TaskState_TASK_RUNNING);
	FALSE(n.has_healthy);
	arena_fini(&a);
}

TEST(task, without_discovery_the_ports_are_those_of_its_resources)
{
	struct arena a = ARENA_INIT;
	mesos_v1_TaskInfo t = task(&a, "{" COMMON ",\"resources\":[{\"name\":\"ports\",\"type\":\"RANGES\",\"ranges\":{\"range\":["
		"{\"begin\":31000,\"end\":31001}]}}],\"labels\":{\"labels\":[{\"key\":\"vip_PORT1\",\"value\":\"udp://1.2.3.4:5000\"}]}}");
	dcos_ViewName n;
	task_view_name(&a, &t, "f", "192.0.2.9", NULL, true, &n);
	EQ_STR(n.name, "b.a");
	FALSE(n.has_discovery);
	EQ_INT(n.ports_count, 2);
	EQ_INT(n.ports[1].number, 31001);
	EQ_STR(n.ports[1].vips[0], "1.2.3.4:5000");
	EQ_STR(n.ports[1].protocol, "udp");
	EQ_INT(n.state, mesos_v1_TaskState_TASK_STAGING);
	TRUE(n.draining);
	arena_fini(&a);
}

TEST(task, a_mapped_port_knows_its_container_port_and_the_status_the_addresses)
{
	struct arena a = ARENA_INIT;
	mesos_v1_TaskInfo t = task(&a, "{" COMMON ",\"container\":{\"type\":\"DOCKER\",\"docker\":{\"image\":\"i\",\"port_mappings\":["
		"{\"host_port\":31005,\"container_port\":80}]}},\"resources\":[{\"name\":\"ports\",\"type\":\"RANGES\",\"ranges\":{\"range\":["
		"{\"begin\":31005,\"end\":31005}]}}]}");
	mesos_v1_TaskStatus s;
	const char *status = "{\"task_id\":{\"value\":\"b_a.1\"},\"state\":\"TASK_RUNNING\",\"healthy\":false,\"container_status\":"
		"{\"network_infos\":[{\"ip_addresses\":[{\"ip_address\":\"9.0.1.2\"}]}]}}";
	struct err e = { 0 };
	dcos_ViewName n;
	EQ_INT(pb_json_parse(&a, &mesos_v1_TaskStatus_json, status, strlen(status), &s, &e), 0);
	task_view_name(&a, &t, "f", "192.0.2.9", &s, false, &n);
	EQ_INT(n.ports[0].container_port, 80);
	EQ_INT(n.container_ips_count, 1);
	EQ_STR(n.container_ips[0], "9.0.1.2");
	TRUE(n.has_healthy);
	FALSE(n.healthy);
	arena_fini(&a);
}

TEST(task, one_with_checks_is_not_healthy_before_they_say_so)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	mesos_v1_TaskInfo checked = task(&a, "{" COMMON ",\"health_check\":{\"type\":\"TCP\",\"tcp\":{\"port\":80}}}");
	mesos_v1_TaskInfo unchecked = task(&a, "{" COMMON "}");
	mesos_v1_TaskStatus s = mesos_v1_TaskStatus_init_zero;
	dcos_ViewName n;
	s.state = mesos_v1_TaskState_TASK_RUNNING;
	task_view_name(&a, &checked, "marathon", "192.0.2.9", &s, false, &n);
	TRUE(n.has_healthy);
	FALSE(n.healthy);
	task_view_name(&a, &unchecked, "marathon", "192.0.2.9", &s, false, &n);
	FALSE(n.has_healthy);
	s.has_healthy = s.healthy = true;
	task_view_name(&a, &checked, "marathon", "192.0.2.9", &s, false, &n);
	TRUE(n.healthy);
}

TEST(task, a_port_that_is_checked_by_http_says_so)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	static const struct { const char *check; bool http; } rows[] = {
		{ "\"type\":\"HTTP\",\"http\":{\"port\":80,\"scheme\":\"http\"}", true },       /* as the container calls it */
		{ "\"type\":\"HTTP\",\"http\":{\"port\":80}", true },
		{ "\"type\":\"HTTP\",\"http\":{\"port\":80,\"scheme\":\"https\"}", false },
		{ "\"type\":\"HTTP\",\"http\":{\"port\":81}", false },
		{ "\"type\":\"TCP\",\"tcp\":{\"port\":80}", false },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *json = arena_printf(&a, "{" COMMON ",\"health_check\":{%s},\"container\":{\"type\":\"MESOS\","
						"\"network_infos\":[{\"name\":\"n\",\"port_mappings\":[{\"host_port\":31005,\"container_port\":80}]}]},"
						"\"discovery\":{\"visibility\":\"FRAMEWORK\",\"ports\":{\"ports\":[{\"number\":31005}]}}}",
						rows[i].check);
		mesos_v1_TaskInfo t = task(&a, json);
		dcos_ViewName n;
		task_view_name(&a, &t, "marathon", "192.0.2.9", NULL, false, &n);
		EQ_INT(n.ports[0].http, rows[i].http);
	}
}

/* network: of the container; discovery: its port, as the framework calls it */
static dcos_ViewPort port_with(struct arena *a, const char *network, int discovery, const char *fields)
{
	const char *json = arena_printf(a, "{" COMMON ",\"container\":{\"type\":\"MESOS\",\"network_infos\":[%s]},\"discovery\":{\"visibility\":\"FRAMEWORK\","
					"\"ports\":{\"ports\":[{\"number\":%d%s}]}}}", network, discovery, fields);
	mesos_v1_TaskInfo t = task(a, json);
	dcos_ViewName n;
	task_view_name(a, &t, "f", "192.0.2.9", NULL, false, &n);
	return n.ports[0];
}

static dcos_ViewPort port_of(struct arena *a, const char *network, int discovery) { return port_with(a, network, discovery, ""); }

TEST(task, a_container_without_ports_has_the_autoip_of_its_pod)
{
	static const struct { const char *mappings; uint32_t ip4; } rows[] = {
		{ "{\"host_port\":31005,\"container_port\":80}", 0xc0000209 }, { "", 0x09000102 },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *json = arena_printf(&a, "{" COMMON ",\"discovery\":{\"visibility\":\"FRAMEWORK\",\"name\":\"pod\"},"
						"\"executor\":{\"executor_id\":{\"value\":\"e\"},\"container\":{\"type\":\"MESOS\","
						"\"network_infos\":[{\"name\":\"n\",\"port_mappings\":[%s]}]}}}", rows[i].mappings);
		mesos_v1_TaskInfo t = task(&a, json);
		dcos_ViewName n;
		struct records r;
		task_view_name(&a, &t, "f", "192.0.2.9", NULL, false, &n);
		n.state = mesos_v1_TaskState_TASK_RUNNING;
		n.container_ips = (char *[]){ "9.0.1.2" };
		n.container_ips_count = 1;
		records_init(&r, 0, 1);
		records_put_task(&r, STR("t"), &n);
		EQ_INT(records_address(records_find(&r, "pod.f.autoip.dcos.thisdcos.directory")), rows[i].ip4);
		records_fini(&r);
	}
}

TEST(task, the_label_network_scope_says_whose_port_a_number_is)
{
	static const char mapped[] = "{\"name\":\"n\",\"port_mappings\":[{\"host_port\":8080,\"container_port\":80,\"protocol\":\"tcp\"}]}";
	static const struct { const char *scope, *protocol; int given, number; bool inside; } rows[] = {
		{ "container", "tcp", 8080, 8080, true }, { "container", "tcp", 80, 8080, false }, { "container", "udp", 80, 80, true },
		{ "host", "tcp", 8080, 8080, false },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *fields = arena_printf(&a, ",\"protocol\":\"%s\",\"labels\":{\"labels\":[{\"key\":\"network-scope\",\"value\":\"%s\"}]}",
						  rows[i].protocol, rows[i].scope);
		dcos_ViewPort p = port_with(&a, mapped, rows[i].given, fields);
		EQ_INT(p.number, rows[i].number);
		EQ_INT(p.inside, rows[i].inside);
	}
}

TEST(task, a_port_of_a_container_is_the_hosts_where_one_leads_there)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	static const char mapped[] = "{\"name\":\"n\",\"port_mappings\":[{\"host_port\":31005,\"container_port\":80}]}";
	dcos_ViewPort by_host = port_of(&a, mapped, 31005), by_container = port_of(&a, mapped, 80), inside = port_of(&a, mapped, 81);
	EQ_INT(by_host.number, 31005);
	EQ_INT(by_host.container_port, 80);
	EQ_INT(by_container.number, 31005);
	FALSE(by_container.inside);
	EQ_INT(inside.number, 81);
	TRUE(inside.inside);
	FALSE(port_of(&a, "{}", 81).inside);          /* without a name: the host's network */
}
