/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Names and virtual IPs are kept in place, row by row. Whatever has happened, they must be those that the present rows alone give, and a
 * data plane that was told only of changes must hold the same table.
 */
#include "roles/discovery/records.h"

#include <stdio.h>
#include <time.h>

#include "net/base/rnd.h"
#include "net/base/time.h"
#include "roles/discovery/vips.h"
#include "tests/lib/test.h"

#define TASKS 24
#define AGENTS 5
#define MASTERS 3
#define OWN_IP4 0x0a000001

/* What a row of the view says; 0: there is none. */
struct rows {
	unsigned tasks[TASKS], agents[AGENTS], masters[MASTERS];
};

struct table {
	struct records records;
	struct vips vips;
	struct map plane;              /* address, port and protocol -> backends as text: what the events said */
};

/* ---- rows out of a number ---- */

static void put_task(struct table *t, size_t i, unsigned what)
{
	static char *const names[] = { "web", "db.shop", "DB.shop", "web_1", "x", "web.", "a.b.c" }, *const frameworks[] = { "marathon", "dev.marathon" };
	/* "vip-447" and "vip-4258" want the same address */
	static char *const vip_labels[] = { "/web:80", "/db:5432", "1.2.3.4:80", "vip-447:80", "vip-4258:80", "11.0.0.5:80", "broken" };
	char key[32], id[48], agent_ip[32], agent_id[16], *vips[2], *ips[] = { "9.0.1.7", "fd01:b::7" };
	dcos_ViewPort ports[3];
	(void)snprintf(key, sizeof(key), "f/t%zu", i);
	if (what == 0) {
		records_put_task(&t->records, str_of(key), NULL);
		vips_put(&t->vips, str_of(key), NULL);
		return;
	}
	struct rnd rnd;
	rnd_seed(&rnd, what);
	(void)snprintf(id, sizeof(id), "t%zu.%u", i, what);
	(void)snprintf(agent_ip, sizeof(agent_ip), "10.0.0.%u", (unsigned)rnd_below(&rnd, AGENTS));
	(void)snprintf(agent_id, sizeof(agent_id), "m-S%u", (unsigned)rnd_below(&rnd, AGENTS));
	for (size_t p = 0; p < ARRAY_LEN(ports); p++) {
		vips[p % 2] = vip_labels[rnd_below(&rnd, ARRAY_LEN(vip_labels))];
		ports[p] = (dcos_ViewPort){
			.has_number = true, .number = (uint32_t)rnd_below(&rnd, 3) * 1000, .protocol = rnd_below(&rnd, 2) ? "tcp" : "udp,tcp",
			.name = rnd_below(&rnd, 2) ? "http" : NULL, .vips = vips, .vips_count = (pb_size_t)rnd_below(&rnd, 2),
		};
	}
	dcos_ViewName row = {
		.task_id = id, .name = names[rnd_below(&rnd, ARRAY_LEN(names))], .framework = frameworks[rnd_below(&rnd, 2)],
		.agent_ip = agent_ip, .agent_id = agent_id, .ports = ports, .ports_count = (pb_size_t)rnd_below(&rnd, 4), .container_ips = ips,
		.container_ips_count = (pb_size_t)rnd_below(&rnd, 3), .has_has_discovery = true, .has_discovery = rnd_below(&rnd, 3) > 0,
		.has_state = true, .state = rnd_below(&rnd, 5) ? mesos_v1_TaskState_TASK_RUNNING : mesos_v1_TaskState_TASK_STAGING,
		.has_draining = true, .draining = rnd_below(&rnd, 6) == 0, .has_healthy = true, .healthy = rnd_below(&rnd, 5) > 0,
		.has_lost = true, .lost = rnd_below(&rnd, 3) == 0, .has_suspect = true, .suspect = rnd_below(&rnd, 3) == 0,
	};
	records_put_task(&t->records, str_of(key), &row);
	vips_put(&t->vips, str_of(key), &row);
}

static void put_agent(struct table *t, size_t i, unsigned what)
{
	char key[32], ip[32];
	(void)snprintf(key, sizeof(key), "a%zu", i);
	(void)snprintf(ip, sizeof(ip), "10.0.0.%u", what % AGENTS);
	dcos_ViewAgent row = { .ip = ip, .has_port = true, .port = 5051 + what % 2, .has_lost = true, .lost = what % 5 < 2 };
	records_put_agent(&t->records, str_of(key), what ? &row : NULL);
}

static void put_master(struct table *t, size_t i, unsigned what)
{
	char key[32], ip[32];
	(void)snprintf(key, sizeof(key), "m%zu", i);
	(void)snprintf(ip, sizeof(ip), "10.0.0.%u", what % 7);
	dcos_ViewMaster row = { .ip = ip, .has_leader = true, .leader = what % 3 == 0 };
	records_put_master(&t->records, str_of(key), what ? &row : NULL);
}

/* ---- the data plane that hears of changes ---- */

static struct str plane_key(char out[64], uint32_t ip4, uint16_t port, bool udp)
{
	return str_n(out, (size_t)snprintf(out, 64, "%08x:%u %s", ip4, port, udp ? "udp" : "tcp"));
}

static int by_backend(const void *a, const void *b) { return memcmp(a, b, sizeof(struct vip_backend)); }

static char *backends_text(const struct vip *v)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct vip_backend *sorted = xcalloc(v->backend_count, sizeof(*sorted));
	for (size_t i = 0; i < v->backend_count; i++) {
		sorted[i].ip4 = v->backends[i].ip4;      /* the padding stays zero */
		sorted[i].port = v->backends[i].port;
	}
	qsort(sorted, v->backend_count, sizeof(*sorted), by_backend);
	for (size_t i = 0; i < v->backend_count; i++)
		buf_printf(&out, " %08x:%u", sorted[i].ip4, sorted[i].port);
	free(sorted);
	return xstrdup(buf_cstr(&out));
}

static void on_left(void *arg, const struct vip_front *front)
{
	struct table *t = arg;
	char key[64];
	free(map_remove(&t->plane, plane_key(key, vip_front_ip4(front), front->port, front->udp)));
}

static void on_set(void *arg, const struct vip *v)
{
	struct table *t = arg;
	char key[64];
	free(map_put(&t->plane, plane_key(key, v->ip4, v->port, v->udp), backends_text(v)));
}

static void settle(struct table *t) { vips_settle(&t->vips, &(struct vip_events){ on_left, on_set }, t); }

/* ---- what a table says, line by line, sorted ---- */

static int by_line(const void *a, const void *b) { return strcmp(*(char *const *)a, *(char *const *)b); }

static char *text_of(struct table *t)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	char **lines = NULL;
	size_t n = 0;
#define LINE(...) (lines = xrealloc(lines, (n + 1) * sizeof(char *)), lines[n++] = arena_printf(&a, __VA_ARGS__))
	map_each(&t->records.names, entry) {
		const struct record_set *set = entry->value;
		LINE("name %s", set->name);
		for (uint32_t i = 0; i < set->count; i++)
			LINE("%s %s %s", set->name, record_type_name(set->records[i]), record_text(&a, set->records[i]));
	}
	map_each(&t->plane, entry)
		LINE("plane %s%s", entry->key, (const char *)entry->value);
	map_each(&t->vips.by_key, entry) {
		const struct vip *v = entry->value;
		AUTO_FREE char *backends = backends_text(v);
		LINE("vip %s %08x:%u %d draining %zu%s", v->name, v->ip4, v->port, v->udp, v->draining_count, backends);
	}
#undef LINE
	qsort(lines, n, sizeof(*lines), by_line);
	for (size_t i = 0; i < n; i++)
		buf_printf(&out, "%s\n", lines[i]);
	free(lines);
	return xstrdup(buf_cstr(&out));
}

static void table_init(struct table *t)
{
	*t = (struct table){ .plane.count = 0 };
	records_init(&t->records, OWN_IP4, 1);
	vips_init(&t->vips);
}

static void table_fini(struct table *t)
{
	records_fini(&t->records);
	vips_fini(&t->vips);
	map_each(&t->plane, entry)
		free(entry->value);
	map_fini(&t->plane);
}

static char *text_from_nothing(const struct rows *rows)
{
	struct table t;
	table_init(&t);
	for (size_t i = TASKS; i-- > 0;)             /* another order than the one that they came in */
		if (rows->tasks[i])
			put_task(&t, i, rows->tasks[i]);
	for (size_t i = 0; i < AGENTS; i++)
		if (rows->agents[i])
			put_agent(&t, i, rows->agents[i]);
	for (size_t i = MASTERS; i-- > 0;)
		if (rows->masters[i])
			put_master(&t, i, rows->masters[i]);
	settle(&t);
	char *text = text_of(&t);
	table_fini(&t);
	return text;
}

TEST(records, kept_in_place_they_are_those_built_from_nothing)
{
	struct rnd rnd;
	struct table t;
	struct rows rows = { .tasks = { 0 } };
	rnd_seed(&rnd, test_seed());
	table_init(&t);
	for (size_t round = 0; round < test_rounds(1500); round++) {
		for (uint64_t changes = 1 + rnd_below(&rnd, 4); changes > 0; changes--) {
			size_t i = (size_t)rnd_below(&rnd, TASKS + AGENTS + MASTERS);
			unsigned what = rnd_below(&rnd, 3) ? 1 + (unsigned)rnd_below(&rnd, 1000) : 0;
			if (i < TASKS)
				put_task(&t, i, rows.tasks[i] = what);
			else if ((i -= TASKS) < AGENTS)
				put_agent(&t, i, rows.agents[i] = what);
			else
				put_master(&t, i - AGENTS, rows.masters[i - AGENTS] = what);
		}
		settle(&t);
		AUTO_FREE char *in_place = text_of(&t);
		AUTO_FREE char *fresh = text_from_nothing(&rows);
		EQ_STR(in_place, fresh);
	}
	table_fini(&t);
}

TEST(records, names_that_want_one_address_get_the_same_ones_in_any_order)
{
	static const char *const names[] = { "vip-447.marathon", "vip-4258.marathon" };
	uint32_t first[2] = { 0 };
	for (int order = 0; order < 2; order++) {
		struct vip_names n;
		struct vip_name *held[2];
		vip_names_init(&n);
		for (size_t i = 0; i < 2; i++)
			held[(i + (size_t)order) % 2] = vip_names_ref(&n, str_of(names[(i + (size_t)order) % 2]));
		for (size_t i = 0; i < 2; i++) {
			first[i] = order == 0 ? held[i]->ip4 : first[i];
			EQ_INT(held[i]->ip4, first[i]);
			TRUE(vip_names_at(&n, held[i]->ip4) == held[i]);
		}
		vip_names_unref(&n, held[0]);
		EQ_INT(held[1]->ip4, VIP_NAMED_FIRST + held[1]->home);
		vip_names_unref(&n, held[1]);
		vip_names_fini(&n);
	}
	EQ_INT(first[0], first[1] + 1);          /* the alphabet decides */
}

TEST(records, a_virtual_ip_has_an_ipv6_address_while_one_of_its_tasks_has)
{
	static const char name[] = "web.marathon.l4lb.thisdcos.directory";
	char *vips[] = { "/web:80" }, *ips[] = { "9.0.2.130", "fd01:b::2:0:900:282" };
	dcos_ViewPort port = { .has_number = true, .number = 80, .vips = vips, .vips_count = 1 };
	dcos_ViewName row = {
		.task_id = "t", .name = "web", .framework = "marathon", .agent_ip = "10.0.0.1", .ports = &port, .ports_count = 1,
		.has_state = true, .state = mesos_v1_TaskState_TASK_RUNNING, .container_ips = ips, .container_ips_count = 2,
	};
	struct records r;
	uint8_t ip6[16];
	records_init(&r, OWN_IP4, 1);
	records_put_task(&r, STR("a"), &row);
	records_put_task(&r, STR("b"), &row);
	const struct record_set *set = records_find(&r, name);
	EQ_INT(set->count, 2);
	vip_ip6(records_address(set), ip6);
	EQ_INT(set->records[1]->id.type, DNS_AAAA);
	EQ_MEM(set->records[1]->id.ip6, ip6, sizeof(ip6));
	row.container_ips_count = 1;
	records_put_task(&r, STR("a"), &row);
	EQ_INT(records_find(&r, name)->count, 2);
	records_put_task(&r, STR("b"), &row);
	EQ_INT(records_find(&r, name)->count, 1);
	records_put_task(&r, STR("a"), NULL);
	records_put_task(&r, STR("b"), NULL);
	TRUE(records_find(&r, name) == NULL);
	records_fini(&r);
}

struct copy { size_t messages, records, longest; };

static void on_message(void *arg, const uint8_t *msg, size_t len)
{
	struct copy *c = arg;
	c->messages++;
	c->records += (size_t)(msg[6] << 8 | msg[7]);
	c->longest = MAX(c->longest, len);
	EQ_INT(msg[2] & 0x82, 0x80);                 /* an answer, and not cut */
}

TEST(records, the_zone_is_copied_as_a_whole_in_as_many_messages_as_it_takes)
{
	struct records r;
	struct copy c = { 0 };
	struct dns_query q;
	uint8_t question[300], out[512];
	size_t wanted = 3;                           /* SOA at both ends, NS */
	char key[16], ip[16];
	records_init(&r, OWN_IP4, 1);
	for (int i = 0; i < 40; i++) {
		dcos_ViewName row = {
			.task_id = key, .name = key, .framework = "marathon", .agent_ip = ip, .agent_id = "m-S1", .has_state = true,
			.state = mesos_v1_TaskState_TASK_RUNNING,
		};
		(void)snprintf(key, sizeof(key), "web-%d", i);
		(void)snprintf(ip, sizeof(ip), "10.0.1.%d", i);
		records_put_task(&r, str_of(key), &row);
	}
	map_each(&r.names, entry) {
		const struct record_set *set = entry->value;
		wanted += str_ends(str_of(set->name), STR(".mesos")) ? set->count : 0;
	}
	EQ_INT(dns_query_parse(question, dns_query_write(question, sizeof(question), 1, "mesos", DNS_AXFR), &q, NULL), 0);
	TRUE(records_transfer(&r, &q, out, sizeof(out), on_message, &c));
	EQ_INT(c.records, wanted);
	TRUE(c.messages > 10 && c.longest <= sizeof(out));
	EQ_INT(dns_query_parse(question, dns_query_write(question, sizeof(question), 1, "marathon.mesos", DNS_AXFR), &q, NULL), 0);
	FALSE(records_transfer(&r, &q, out, sizeof(out), on_message, &c));
	records_fini(&r);
}

TEST(records, a_long_task_name_has_srv_records_and_does_not_break_the_transfer)
{
	dcos_ViewPort port = { .has_number = true, .number = 31000, .protocol = "tcp" };
	char name[71] = "", service[100];
	uint8_t question[300], out[4096];
	struct dns_query q;
	for (size_t len = 1; len < sizeof(name); len++) {
		dcos_ViewName row = {
			.task_id = "t", .name = name, .framework = "marathon", .agent_ip = "10.0.1.1", .agent_id = "m-S12",
			.has_state = true, .state = mesos_v1_TaskState_TASK_RUNNING, .ports = &port, .ports_count = 1,
			.has_has_discovery = true, .has_discovery = true,
		};
		struct records r;
		name[len - 1] = len == 4 ? '.' : 'w';
		records_init(&r, OWN_IP4, 1);
		records_put_task(&r, STR("t"), &row);
		EQ_INT(dns_query_parse(question, dns_query_write(question, sizeof(question), 1, "mesos", DNS_AXFR), &q, NULL), 0);
		TRUE(records_transfer(&r, &q, out, sizeof(out), on_message, &(struct copy){ 0 }));
		if (len > 4 && len < 63) {
			(void)snprintf(service, sizeof(service), "_www-%s._tcp.marathon.mesos", name + 4);
			EQ_INT(dns_query_parse(question, dns_query_write(question, sizeof(question), 1, service, DNS_SRV), &q, NULL), 0);
			(void)records_answer(&r, &q, 0, UINT32_MAX, out, sizeof(out));
			EQ_INT(out[7], 1);           /* the answer */
			EQ_INT(out[11], 1);          /* the address of its target */
		}
		records_fini(&r);
	}
}

static void put_web(struct records *r, const char *key, const char *ip, bool lost)
{
	dcos_ViewName row = {
		.task_id = (char *)(uintptr_t)key, .name = "web", .framework = "marathon", .agent_ip = (char *)(uintptr_t)ip, .agent_id = "m-S1",
		.has_state = true, .state = mesos_v1_TaskState_TASK_RUNNING, .has_lost = true, .lost = lost,
	};
	records_put_task(r, str_of(key), &row);
}

TEST(records, a_lost_machine_is_named_only_where_a_service_has_no_other)
{
	struct records r;
	records_init(&r, OWN_IP4, 1);
	put_web(&r, "a", "10.0.0.1", false);
	put_web(&r, "b", "10.0.0.2", false);
	EQ_INT(records_find(&r, "web.marathon.mesos")->count, 2);
	put_web(&r, "a", "10.0.0.1", true);
	EQ_INT(records_find(&r, "web.marathon.mesos")->count, 1);
	EQ_INT(records_address(records_find(&r, "web.marathon.mesos")), 0x0a000002);
	put_web(&r, "b", "10.0.0.2", true);
	EQ_INT(records_find(&r, "web.marathon.mesos")->count, 2);
	records_put_task(&r, STR("b"), NULL);
	EQ_INT(records_address(records_find(&r, "web.marathon.mesos")), 0x0a000001);
	put_web(&r, "c", "10.0.0.3", false);
	EQ_INT(records_address(records_find(&r, "web.marathon.mesos")), 0x0a000003);
	records_fini(&r);
}

/* ---- cost ---- */

static dcos_ViewPort many_ports[1000];

static void put_large(struct table *t, int i, size_t ports)
{
	char key[32], ip[32];
	(void)snprintf(key, sizeof(key), "f/large.%d", i);
	(void)snprintf(ip, sizeof(ip), "10.1.%d.%d", i / 250, i % 250);
	for (size_t p = 0; p < ports; p++)
		many_ports[p] = (dcos_ViewPort){ .has_number = true, .number = (uint32_t)(1000 + p), .protocol = "tcp" };
	dcos_ViewName row = {
		.task_id = key, .name = "large", .framework = "marathon", .agent_ip = ip, .agent_id = "m-S1", .ports = many_ports,
		.ports_count = (pb_size_t)ports, .has_has_discovery = true, .has_discovery = true, .has_state = true,
		.state = mesos_v1_TaskState_TASK_RUNNING,
	};
	records_put_task(&t->records, str_of(key), &row);
	vips_put(&t->vips, str_of(key), &row);
}

static int64_t cpu_us(void)
{
	struct timespec t;
	(void)clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return t.tv_sec * SEC + t.tv_nsec / 1000;
}

static int64_t cpu_us_of(int instances, size_t ports)
{
	struct table t;
	table_init(&t);
	int64_t begin = cpu_us();
	for (int i = 0; i < instances; i++)
		put_large(&t, i, ports);
	int64_t took = cpu_us() - begin;
	table_fini(&t);
	return took;
}

TEST(records, ten_instances_of_1000_ports_cost_no_more_than_1000_of_ten)
{
	int64_t wide = INT64_MAX, deep = INT64_MAX;
	for (int i = 0; i < 5; i++) {
		wide = MIN(wide, cpu_us_of(10, 1000));
		deep = MIN(deep, cpu_us_of(1000, 10));
	}
	if (wide > deep * 2)
		FAIL("10 x 1000: %lld us, 1000 x 10: %lld us", (long long)wide, (long long)deep);
}
