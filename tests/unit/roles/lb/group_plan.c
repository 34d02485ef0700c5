/* SPDX-License-Identifier: Apache-2.0 */
/* Names in groups' networks, and where an app's address leads. */
#include "roles/lb/group_plan.h"

#include <arpa/inet.h>

#include "roles/discovery/group_lookup.h"
#include "roles/runtime/network/group_rules.h"
#include "tests/lib/test.h"

#define HERE "192.0.2.1"
#define NET  0x09000000u

enum condition { SERVES, UNHEALTHY, DRAINS, LOST, GIVEN_UP };

/* The task 9.0.0.1 is on this node. */
static bool put(struct group_tasks *g, const char *app, char *network, int host, enum condition c)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const dcos_ViewName row = {
		.task_id = arena_printf(&a, "%s.00000000-0000-0000-%04d-%012d", app, c, host),
		.agent_ip = host == 1 ? HERE : "192.0.2.2",
		.container_ips = (char *[]){ arena_printf(&a, "9.0.0.%d", host) },
		.container_ips_count = 1,
		.group_networks = &(mesos_v1_NetworkInfo){ .name = network },
		.group_networks_count = 1,
		.labels = (mesos_v1_Label[]){ { "DCOS_COMPOSE_PROJECT", "shop" },
					      { "DCOS_COMPOSE_SERVICE", strrchr(app, '_') + 1 } },
		.labels_count = 2,
		.state = mesos_v1_TaskState_TASK_RUNNING,
		.has_healthy = c == UNHEALTHY,
		.has_draining = true,
		.draining = c == DRAINS || c == GIVEN_UP,
		.has_lost = true,
		.lost = c == LOST || c == GIVEN_UP,
	};
	return group_tasks_put(g, str_of(row.task_id), &row, 0);
}

/* A bit for each host that gets connections. */
static int backends(const struct group_tasks *g)
{
	struct nft_mirror m = { .maps = group_sets, .map_count = GROUP_SETS };
	struct map addresses = { 0 };
	int hosts = 0;
	group_plan(g, &m, &addresses);
	map_each(&m.wanted, entry) {
		if (entry->key[0] == GROUP_BACKENDS)
			hosts |= 1 << (ntohl((uint32_t)((uintptr_t)entry->value - 1)) - NET);
	}
	map_fini(&addresses);
	nft_mirror_fini(&m);
	return hosts;
}

static uint32_t resolve(const struct group_tasks *g, const char *name)
{
	uint32_t ip4 = 0;
	(void)group_lookup_name(g, group_tasks_local(g, NET + 1), str_of(name), &ip4, 1);
	return ip4;
}

TEST(group_plan, an_address_leads_to_the_best_tasks_that_there_are)
{
	struct group_tasks g = { .node_ip = HERE };
	put(&g, "shop_web", "/shop/a", 1, SERVES);
	for (int c = LOST; c >= SERVES; c--) {
		put(&g, "shop_db", "/shop/a", 2 + c, (enum condition)c);
		EQ_INT(backends(&g), 1 << (2 + c));
	}
	put(&g, "shop_db", "/shop/a", 3, SERVES); /* in a pod with the unhealthy one */
	EQ_INT(backends(&g), 1 << 2);
	for (int host = 8; host < 20; host++)
		put(&g, "shop_db", "/shop/a", host, SERVES);
	EQ_INT(backends(&g), 0xfff04);
	group_tasks_fini(&g);
}

TEST(group_plan, other_networks_cost_a_node_nothing)
{
	struct group_tasks g = { .node_ip = HERE };
	EQ_INT(put(&g, "shop_web", "/shop/a", 1, SERVES), true);
	EQ_INT(put(&g, "bank_db", "/bank/a", 2, SERVES), false);
	EQ_INT(backends(&g), 0);
	EQ_INT(resolve(&g, "db"), 0);
	group_tasks_fini(&g);
}

TEST(group_plan, a_name_is_relative_to_the_group_of_the_network)
{
	struct group_tasks g = { .node_ip = HERE };
	put(&g, "shop_web", "/shop/a", 1, SERVES);
	put(&g, "shop_eu_db", "/shop/a", 2, SERVES);
	put(&g, "shopping_cart", "/shop/a", 3, SERVES);
	EQ_INT(resolve(&g, "db"), 0);
	EQ_INT(resolve(&g, "db.eu"), group_app_address("/shop/eu/db"));
	EQ_INT(resolve(&g, "tasks.cart"), NET + 3);
	EQ_INT(resolve(&g, "web"), NET + 1);
	group_tasks_fini(&g);
}

TEST(group_plan, the_names_of_tasks_leave_out_a_task_that_was_given_up)
{
	struct group_tasks g = { .node_ip = HERE };
	put(&g, "shop_web", "/shop/a", 1, SERVES);
	put(&g, "shop_db", "/shop/a", 2, GIVEN_UP);
	EQ_INT(resolve(&g, "tasks.db"), 0);
	EQ_INT(resolve(&g, "db"), group_app_address("/shop/db"));
	put(&g, "shop_db", "/shop/a", 3, LOST);
	EQ_INT(resolve(&g, "tasks.db"), NET + 3);
	group_tasks_fini(&g);
}

static void put_package(struct group_tasks *g, char *task_id, char *vip)
{
	const dcos_ViewName row = {
		.task_id = task_id,
		.framework = "marathon",
		.agent_ip = HERE,
		.ports =
			&(dcos_ViewPort){
				.number = 1, .protocol = "tcp", .vips = &vip, .vips_count = 1 },
		.ports_count = 1,
		.state = mesos_v1_TaskState_TASK_RUNNING,
	};
	(void)group_tasks_put(g, str_of(task_id), &row, 0);
}

TEST(group_plan, only_a_package_of_the_same_group_has_a_short_name)
{
	struct group_tasks g = { .node_ip = HERE };
	put(&g, "shop_web", "/shop/a", 1, SERVES);
	put_package(&g, "shop_db.00000000-0000-0000-0000-000000000001", "/orders:5432");
	put_package(&g, "bank_cache.00000000-0000-0000-0000-000000000002", "/bank/cache:6379");
	put_package(&g, "shop_eu_queue.00000000-0000-0000-0000-000000000003", "/queue:4222");
	struct group_task web = *group_tasks_local(&g, NET + 1);
	EQ_STR(group_lookup_package(&g, &web, STR("db")), "orders.marathon");
	FALSE(group_lookup_package(&g, &web, STR("cache")));
	FALSE(group_lookup_package(&g, &web, STR("queue")));
	web.reach = 0;
	FALSE(group_lookup_package(&g, &web, STR("db")));
	group_tasks_fini(&g);
}

/* The value that the plan has in a map for this key, or 0. */
static uint32_t planned(const struct group_tasks *g, enum group_set set, const uint32_t *key)
{
	struct nft_mirror m = { .maps = group_sets, .map_count = GROUP_SETS };
	struct map addresses = { 0 };
	uint32_t value = 0;
	group_plan(g, &m, &addresses);
	map_each(&m.wanted, entry) {
		if (entry->key[0] == (char)set &&
		    memcmp(entry->key + 1, key, entry->key_len - 1) == 0)
			value = ntohl((uint32_t)((uintptr_t)entry->value - 1));
	}
	map_fini(&addresses);
	nft_mirror_fini(&m);
	return value;
}

static uint32_t seen_as(const struct group_tasks *g, uint32_t host)
{
	return planned(g, GROUP_SENDERS, (uint32_t[]){ htonl(NET + host), htonl(NET + 1) });
}

static uint32_t only_backend(const struct group_tasks *g, uint32_t address)
{
	return planned(g, GROUP_BACKENDS, (uint32_t[]){ htonl(NET + 1), htonl(address), 1 << 8 });
}

static void expect_name(const struct group_tasks *g, uint32_t ip4, const char *wanted)
{
	AUTO_FREE char *name = group_lookup_address(g, group_tasks_local(g, NET + 1), ip4);
	EQ_STR(name ? name : "none", wanted);
}

TEST(group_plan, a_service_sends_from_the_private_address_of_its_name)
{
	struct group_tasks g = { .node_ip = HERE };
	put(&g, "shop_web", "/shop/a", 1, SERVES);
	put(&g, "shop_db", "/shop/a", 2, SERVES);
	EQ_INT(resolve(&g, "db") >> 27, 0xf0 >> 3);
	EQ_INT(seen_as(&g, 2), 0); /* a cluster without a private range keeps its addresses */
	g.range = private_range_of("10.232.0.0/13");
	EQ_INT(resolve(&g, "db") >> 18, 0x0aec0000 >> 18);
	EQ_INT(seen_as(&g, 2), resolve(&g, "db"));
	EQ_INT(only_backend(&g, resolve(&g, "db")), NET + 2);
	group_tasks_fini(&g);
}

TEST(group_plan, apps_whose_private_addresses_collide_stay_apart)
{
	struct group_tasks g = { .node_ip = HERE, .range = private_range_of("10.0.0.0/20") };
	int moved = 0;
	put(&g, "shop_web", "/shop/a", 1, SERVES);
	for (int host = 2; host < 150; host++) {
		AUTO_FREE char *app = xasprintf("shop_s%d", host);
		put(&g, app, "/shop/a", host, SERVES);
	}
	for (uint32_t host = 2; host < 150; host++) {
		AUTO_FREE char *name = xasprintf("s%u", host);
		const uint32_t address = resolve(&g, name);
		moved += address >> 24 != 10;
		EQ_INT(only_backend(&g, address), NET + host);
		EQ_INT(seen_as(&g, host), address);
	}
	EQ_INT(moved > 0, true);
	group_tasks_fini(&g);
}

TEST(group_plan, dockers_names_resolve_in_both_directions)
{
	struct group_tasks g = { .node_ip = HERE, .range = private_range_of("10.232.0.0/13") };
	put(&g, "shop_web", "/shop/a", 1, SERVES);
	put(&g, "shop_db", "/shop/a", 2, SERVES);
	put(&g, "shop_db", "/shop/a", 3, DRAINS);
	put(&g, "bank_db", "/bank/a", 9, SERVES);
	const uint32_t db = resolve(&g, "db");
	EQ_INT(resolve(&g, "db.shop_a"), db);
	EQ_INT(resolve(&g, "db.bank_a"), 0);
	EQ_INT(resolve(&g, "shop-db-1"), db);
	EQ_INT(resolve(&g, "Shop-DB-1.shop_a"), db);
	EQ_INT(resolve(&g, "shop-db-2"), 0);
	EQ_INT(resolve(&g, "shop-db-0"), 0);
	expect_name(&g, db, "shop-db-1.shop_a");
	expect_name(&g, NET + 1, "shop-web-1.shop_a");
	expect_name(&g, NET + 9, "none");
	put(&g, "shop_db", "/shop/a", 4, SERVES);
	EQ_INT(resolve(&g, "shop-db-1"), NET + 2);
	EQ_INT(resolve(&g, "shop-db-2"), NET + 4);
	expect_name(&g, NET + 4, "shop-db-2.shop_a");
	expect_name(&g, db, "db.shop_a");
	group_tasks_fini(&g);
}

/* Whether the task on this node may connect to the proxy for the virtual IP of a bridged app. */
static bool reaches_vip_of(const char *app, char *reach)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct group_tasks g = { .node_ip = HERE };
	struct nft_mirror m = { .maps = group_sets, .map_count = GROUP_SETS };
	struct map addresses = { 0 };
	struct vips vips;
	mesos_v1_Labels labels = { .labels = &(mesos_v1_Label){ "reach", reach },
				   .labels_count = 1 };
	const dcos_ViewName client = {
		.task_id = "shop_web.00000000-0000-0000-0000-000000000001",
		.agent_ip = HERE,
		.container_ips = (char *[]){ "9.0.0.1" },
		.container_ips_count = 1,
		.group_networks = &(mesos_v1_NetworkInfo){ .name = "/shop/a", .labels = &labels },
		.group_networks_count = 1,
	};
	const dcos_ViewName package = {
		.task_id = arena_printf(&a, "%s.00000000-0000-0000-0000-000000000002", app),
		.framework = "marathon",
		.agent_ip = "192.0.2.2",
		.state = mesos_v1_TaskState_TASK_RUNNING,
		.ports = &(dcos_ViewPort){ .number = 4000,
					   .vips = (char *[]){ "/db:5432" },
					   .vips_count = 1 },
		.ports_count = 1,
	};
	vips_init(&vips);
	vips_put(&vips, STR("package"), &package);
	vips_settle(&vips, &(struct vip_events){ 0 }, NULL);
	(void)group_tasks_put(&g, STR("client"), &client, 0);
	(void)group_tasks_put(&g, STR("package"), &package, 0);
	group_plan(&g, &m, &addresses);
	group_plan_proxied(&g, &vips, &m);
	const uint32_t key[] = { htonl(NET + 1),
				 htonl(vip_names_address(&vips.names, STR("db.marathon"))),
				 IPPROTO_TCP, htons(5432) };
	const bool reaches = nft_mirror_wants(&m, GROUP_PORTS, key);
	vips_fini(&vips);
	map_fini(&addresses);
	nft_mirror_fini(&m);
	group_tasks_fini(&g);
	return reaches;
}

TEST(group_plan, the_reach_group_covers_the_packages_of_the_own_group_only)
{
	EQ_INT(reaches_vip_of("shop_db", "group"), true);
	EQ_INT(reaches_vip_of("shop_db", "outside"), false);
	EQ_INT(reaches_vip_of("bank_db", "group"), false);
	EQ_INT(reaches_vip_of("db", "group"), false);
}
