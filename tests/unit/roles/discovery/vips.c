/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/buf.h"
#include "roles/discovery/vips.h"
#include "tests/lib/test.h"

TEST(vips, phash2_gives_the_vectors_of_dcos_l4lb)
{
	EQ_INT(phash2("foo.bar", 7) % 254, 37);
	EQ_INT(phash2("baz.qux", 7) % 254, 39);
	EQ_INT(phash2("sise.marathon", 13), 0xf4350897u);
}

static const struct vip_events quiet;

/* The only one. */
static const struct vip *first(const struct vips *v)
{
	size_t n;
	AUTO_FREE struct vip **all = vips_sorted(v, &n);
	EQ_INT(n, 1);
	return all[0];
}

static dcos_ViewName task_on(const char *agent_ip, const char *label, dcos_ViewPort *port, char **labels)
{
	labels[0] = (char *)label;
	*port = (dcos_ViewPort){ .has_number = true, .number = 31000, .protocol = "tcp", .vips_count = 1, .vips = labels };
	return (dcos_ViewName){
		.task_id = "t", .name = "sise", .framework = "marathon", .agent_ip = (char *)agent_ip, .ports_count = 1, .ports = port,
		.has_state = true, .state = mesos_v1_TaskState_TASK_RUNNING,
	};
}

TEST(vips, a_named_vip_gets_the_address_of_its_name)
{
	struct vips v;
	dcos_ViewPort port;
	char *labels[1];
	dcos_ViewName t = task_on("10.0.0.1", "/sise:80", &port, labels);
	vips_init(&v);
	vips_put(&v, STR("t"), &t);
	vips_settle(&v, &quiet, NULL);
	EQ_INT(vip_names_address(&v.names, STR("sise.marathon")), 0x0b35098b);   /* 11.53.9.139 */
	EQ_INT(map_count(&v.by_key), 1);
	EQ_INT(first(&v)->port, 80);
	EQ_INT(first(&v)->backend_count, 1);
	EQ_INT(first(&v)->backends[0].ip4, 0x0a000001);
	EQ_INT(first(&v)->backends[0].port, 31000);
	vips_fini(&v);
}

TEST(vips, draining_unhealthy_starting_and_opening_tasks_take_no_connections_but_keep_the_vip)
{
	for (int i = 0; i < 4; i++) {
		struct vips v;
		dcos_ViewPort port;
		char *labels[1];
		dcos_ViewName t = task_on("10.0.0.1", "1.2.3.4:5000", &port, labels);
		if (i == 0)
			t.has_draining = t.draining = true;
		if (i == 1)
			t.has_healthy = true;
		if (i == 2)
			t.state = mesos_v1_TaskState_TASK_STAGING;
		if (i == 3)
			t.has_opening = t.opening = true;
		vips_init(&v);
		vips_put(&v, STR("t"), &t);
		vips_settle(&v, &quiet, NULL);
		EQ_INT(map_count(&v.by_key), 1);
		EQ_INT(first(&v)->ip4, 0x01020304);
		EQ_INT(first(&v)->draining_count, i == 0);
		EQ_INT(first(&v)->backend_count, 0);
		vips_fini(&v);
	}
}

TEST(vips, damaged_labels_are_left_out)
{
	static const char *const bad[] = { "", ":80", "sise", "sise:", "sise:0", "sise:65536", "sise:8a", "//:80",
					   "::1:80", "[::]:80", "fe80::1:80", "ff02::1:80", "::ffff:1.2.3.4:80", "fd01:c::b35:98b:80" };
	for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
		struct vips v;
		dcos_ViewPort port;
		char *labels[1];
		dcos_ViewName t = task_on("10.0.0.1", bad[i], &port, labels);
		vips_init(&v);
		vips_put(&v, STR("t"), &t);
		vips_settle(&v, &quiet, NULL);
		EQ_INT(map_count(&v.by_key), 0);
		vips_fini(&v);
	}
}

static void on_left(void *arg, const struct vip_front *front) { *(struct vip_front *)arg = *front; }

TEST(vips, a_label_may_give_an_ipv6_address_in_any_spelling)
{
	static const char *const spellings[] = { "fd01:c::2:80", "[FD01:C:0::2]:80" };
	const struct vip_front want = { .ip.s6_addr = { 0xfd, 1, 0, 0xc, [15] = 2 }, .port = 80 };
	struct vip_front left = { 0 };
	struct vips v;
	dcos_ViewPort port;
	char *labels[1];
	vips_init(&v);
	for (size_t i = 0; i < ARRAY_LEN(spellings); i++) {
		dcos_ViewName t = task_on("10.0.0.1", spellings[i], &port, labels);
		vips_put(&v, str_of(spellings[i]), &t);
	}
	vips_settle(&v, &quiet, NULL);
	const struct vip_front front = vip_front(first(&v));
	EQ_MEM(&front, &want, sizeof(want));
	EQ_INT(first(&v)->backend_count, 2);
	for (size_t i = 0; i < ARRAY_LEN(spellings); i++)
		vips_put(&v, str_of(spellings[i]), NULL);
	vips_settle(&v, &(struct vip_events){ .left = on_left }, &left);
	EQ_MEM(&left, &want, sizeof(want));
	EQ_INT(map_count(&v.by_key), 0);
	vips_fini(&v);
}

TEST(vips, a_label_of_the_task_names_one_of_its_ports)
{
	struct vips v;
	dcos_ViewPort ports[2] = { { .has_number = true, .number = 31000 }, { .has_number = true, .number = 31001 } };
	mesos_v1_Label labels[] = {
		{ .key = "VIP_PORT1", .value = "udp://1.2.3.4:5000" }, { .key = "vip_port2", .value = "tcp://1.2.3.4:5000" },
		{ .key = "vip_port0", .value = "sctp://1.2.3.4:5000" }, { .key = "vip_port0" }, { .key = "vip_port" },
	};
	dcos_ViewName t = {
		.framework = "marathon", .agent_ip = "10.0.0.1", .ports_count = 2, .ports = ports, .labels_count = ARRAY_LEN(labels),
		.labels = labels, .has_state = true, .state = mesos_v1_TaskState_TASK_RUNNING,
	};
	vips_init(&v);
	vips_put(&v, STR("t"), &t);
	vips_settle(&v, &quiet, NULL);
	EQ_INT(map_count(&v.by_key), 1);
	TRUE(first(&v)->udp);
	EQ_INT(first(&v)->ip4, 0x01020304);
	EQ_INT(first(&v)->backends[0].port, 31001);
	vips_fini(&v);
}

TEST(vips, names_are_normalised_as_dcos_does)
{
	static const struct { const char *in, *out; } rows[] = {
		{ "/sise", "sise" }, { "/foo/bar", "foobar" }, { "Foo_Bar", "foo-bar" }, { "a..b", "a.b" }, { "-x-", "x" },
		{ "app.group", "app.group" }, { "", "" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		AUTO_BUF struct buf out = BUF_INIT;
		dcos_name(&out, str_of(rows[i].in));
		EQ_STR(buf_cstr(&out), rows[i].out);
	}
}

TEST(vips, a_port_that_is_the_containers_alone_is_reached_at_its_address)
{
	struct vips v;
	dcos_ViewPort port;
	char *labels[1], *ips[] = { "9.0.1.2" };
	dcos_ViewName t = task_on("10.0.0.1", "/sise:80", &port, labels);
	port.has_inside = port.inside = true;
	port.number = 8080;
	vips_init(&v);
	vips_put(&v, STR("t"), &t);      /* nobody knows its address yet */
	vips_settle(&v, &quiet, NULL);
	EQ_INT(first(&v)->backend_count, 0);
	t.container_ips = ips;
	t.container_ips_count = 1;
	vips_put(&v, STR("t"), &t);
	vips_settle(&v, &quiet, NULL);
	EQ_INT(first(&v)->backends[0].ip4, 0x09000102);
	EQ_INT(first(&v)->backends[0].port, 8080);
	vips_fini(&v);
}

TEST(vips, a_backend_has_the_ipv6_address_of_its_container_unless_it_uses_a_host_port)
{
	struct vips v;
	dcos_ViewPort port;
	char *labels[1], *ips[] = { "9.0.1.130", "fd01:b::7" };
	dcos_ViewName t = task_on("10.0.0.1", "/sise:80", &port, labels);
	t.container_ips = ips;
	t.container_ips_count = 2;
	vips_init(&v);
	for (int inside = 0; inside < 2; inside++) {
		port.has_inside = port.inside = inside;
		vips_put(&v, STR("t"), &t);
		vips_settle(&v, &quiet, NULL);
		EQ_INT(first(&v)->backends[0].ip6.s6_addr[15], inside ? 7 : 0);
	}
	struct vip here = *first(&v);
	size_t count;
	here.without_ip6 = true;
	AUTO_FREE struct vip_backend *slots = vip_slots(&here, &count);
	TRUE(count == 1 && !vip_backend_has_ip6(&slots[0]));
	vips_fini(&v);
}

TEST(vips, labels_of_the_port_say_how_backends_are_chosen)
{
	struct vips v;
	dcos_ViewPort port[2];
	char *labels[2][1];
	mesos_v1_Label options[] = {
		{ .key = "VIP_0", .value = "/sise:80" }, { .key = "VIP_WEIGHT", .value = "3" }, { .key = "VIP_BALANCE", .value = "leastconn" },
		{ .key = "VIP_LOCALITY", .value = "node" },
	};
	dcos_ViewName one = task_on("10.0.0.1", "/sise:80", &port[0], labels[0]), two = task_on("10.0.0.2", "/sise:80", &port[1], labels[1]);
	size_t count, of[2] = { 0 };
	port[0].labels = options;
	port[0].labels_count = ARRAY_LEN(options);
	vips_init(&v);
	vips_put(&v, STR("one"), &one);
	vips_put(&v, STR("two"), &two);
	vips_settle(&v, &quiet, NULL);
	EQ_INT(first(&v)->choice, VIP_LEAST);
	EQ_INT(first(&v)->locality, VIP_NODE);
	EQ_INT(first(&v)->backend_count, 2);
	AUTO_FREE struct vip_backend *slots = vip_slots(first(&v), &count);
	EQ_INT(count, 4);
	for (size_t i = 0; i < count; i++)
		of[slots[i].node4 - 0x0a000001]++;
	EQ_INT(of[0], 3);
	EQ_INT(of[1], 1);
	TRUE(slots[0].ip4 != slots[1].ip4);          /* one that fails is passed over by its neighbour */
	vips_fini(&v);
}

/* Of 1,000 slots, how many the backends with the second weight get. */
static size_t light_share(size_t heavy_count, uint16_t heavy, size_t light_count, uint16_t light)
{
	AUTO_FREE struct vip_backend *backends = xcalloc(heavy_count + light_count, sizeof(*backends));
	const struct vip vip = { .backends = backends, .backend_count = heavy_count + light_count };
	size_t count, found = 0;
	for (size_t i = 0; i < vip.backend_count; i++)
		backends[i].weight = i < heavy_count ? heavy : light;
	AUTO_FREE struct vip_backend *slots = vip_slots(&vip, &count);
	for (size_t i = 0; i < count; i++)
		found += slots[i].weight == light;
	return (found * 1000 + count / 2) / count;
}

TEST(vips, weights_keep_their_ratio_with_many_backends)
{
	EQ_INT(light_share(1, 19, 1, 1), 50);
	EQ_INT(light_share(100, 90, 100, 10), 100);
	EQ_INT(light_share(100, 100, 100, 50), 333);
	EQ_INT(light_share(100, 100, 100, 0), 0);
	EQ_INT(light_share(1000, 100, 4, 1), 1);     /* no backend is left out */
}

/* Add tasks on these agents, remove the first, and return the address of the first backend. */
static uint32_t first_backend(uint32_t node4, const char *const agents[4])
{
	struct vips v;
	dcos_ViewPort port;
	char *labels[1];
	mesos_v1_Label source = { .key = "VIP_BALANCE", .value = "source" };
	vips_init(&v);
	v.node4 = node4;
	for (size_t i = 0; i < 4; i++) {
		dcos_ViewName t = task_on(agents[i], "/sise:80", &port, labels);
		port.labels = &source;
		port.labels_count = 1;
		vips_put(&v, str_of(agents[i]), &t);
	}
	vips_put(&v, str_of(agents[0]), NULL);
	vips_settle(&v, &quiet, NULL);
	uint32_t ip4 = first(&v)->backends[0].ip4;
	vips_fini(&v);
	return ip4;
}

TEST(vips, with_affinity_the_order_of_backends_depends_on_the_node_and_not_on_history)
{
	static const char *const one[] = { "10.0.0.9", "10.0.0.1", "10.0.0.2", "10.0.0.3" };
	static const char *const other[] = { "10.0.0.8", "10.0.0.3", "10.0.0.1", "10.0.0.2" };
	unsigned seen = 0;
	for (uint32_t node4 = 0x0a000001; node4 < 0x0a000010; node4++) {
		EQ_INT(first_backend(node4, one), first_backend(node4, other));
		seen |= 1u << (first_backend(node4, one) & 3);
	}
	EQ_INT(seen, 0xe);
}

TEST(vips, a_suspect_node_gets_connections_only_if_there_is_no_other)
{
	struct vips v;
	dcos_ViewPort port;
	char *labels[1];
	dcos_ViewName suspect = task_on("10.0.0.1", "/sise:80", &port, labels);
	dcos_ViewName good = task_on("10.0.0.2", "/sise:80", &port, labels);
	suspect.has_suspect = suspect.suspect = true;
	vips_init(&v);
	vips_put(&v, STR("suspect"), &suspect);
	vips_put(&v, STR("good"), &good);
	vips_settle(&v, &quiet, NULL);
	EQ_INT(first(&v)->backend_count, 1);
	EQ_INT(first(&v)->backends[0].ip4, 0x0a000002);
	vips_put(&v, STR("good"), NULL);
	vips_settle(&v, &quiet, NULL);
	EQ_INT(first(&v)->backend_count, 1);
	EQ_INT(first(&v)->backends[0].ip4, 0x0a000001);
	vips_fini(&v);
}
