/* SPDX-License-Identifier: Apache-2.0 */
#include <arpa/inet.h>

#include "net/base/buf.h"
#include "net/http/util.h"
#include "net/limits.h"
#include "roles/discovery/edge_labels.h"
#include "tests/lib/test.h"

#define L(k, v) { .key = (char *)"HAPROXY_" k, .value = (char *)(v) }

static struct edge_table table;

static void begin(const char *groups)
{
	struct edge_options o = { .groups = groups };
	edge_table_init(&table, &o);
}

static void app(const char *id, int64_t since_us, uint16_t port, const mesos_v1_Label *labels, size_t count)
{
	edge_table_app(&table, &(struct edge_app_in){ .id = id, .since_us = since_us, .labels = labels, .label_count = count, .ports = &port,
						  .port_count = 1 });
}
#define APP(id, since, port, ...) \
	do { \
		const mesos_v1_Label labels_[] = { __VA_ARGS__ }; \
		app((id), (since), (port), labels_, ARRAY_LEN(labels_)); \
	} while (0)

static const struct edge_service *service(const char *name)
{
	for (const struct edge_service *s = table.services; s; s = s->next)
		if (cstr_eq(s->name, name))
			return s;
	return NULL;
}

static const char *routed(const char *host, const char *path)
{
	const struct edge_route *r = edge_table_route(&table, str_of(host), str_of(path));
	return r ? r->service->name : "nobody";
}

static const char *warned(const char *app_id)
{
	const struct edge_warning *w = edge_table_warning(&table, app_id, NULL);
	return w ? w->text : "";
}

TEST(edge_labels, a_virtual_host_is_lower_case_without_scheme_port_and_path)
{
	begin("external");
	APP("/sise", 1, 10010, L("GROUP", "external"), L("0_VHOST", "http://Ec2.Example.COM:80/x, second.example"));
	edge_table_finish(&table);
	EQ_INT(table.service_count, 1);
	EQ_STR(table.services->name, "sise_10010");
	EQ_INT(table.services->port, 10010);
	TRUE(table.services->http);
	EQ_STR(routed("ec2.example.com", "/"), "sise_10010");
	EQ_STR(routed("second.example", "/any"), "sise_10010");
	EQ_STR(routed("third.example", "/"), "nobody");
	EQ_STR(warned("/sise"), "");
	edge_table_fini(&table);
}

TEST(edge_labels, send_proxy_with_http2_gets_a_warning_unless_the_mode_is_tcp)
{
	begin("*");
	APP("/a", 1, 10000, L("0_BACKEND_PROTO", "h2"), L("0_BACKEND_SEND_PROXY", "true"));
	APP("/b", 1, 10001, L("0_BACKEND_PROTO", "h2"), L("0_BACKEND_SEND_PROXY", "true"), L("0_MODE", "tcp"));
	edge_table_finish(&table);
	TRUE(strstr(warned("/a"), "HAPROXY_0_BACKEND_SEND_PROXY is ignored"));
	FALSE(service("a_10000")->rules.send_proxy);
	EQ_STR(warned("/b"), "");
	TRUE(service("b_10001")->rules.send_proxy);
	edge_table_fini(&table);
}

TEST(edge_labels, a_port_bound_to_one_interface_is_not_opened_on_all)
{
	begin("*");
	APP("/a", 1, 10000, L("0_BIND_OPTIONS", "interface eth1"));
	edge_table_finish(&table);
	EQ_INT(table.service_count, 0);
	edge_table_fini(&table);
}

TEST(edge_labels, a_host_may_be_listed_with_and_without_a_port)
{
	begin("*");
	APP("/a", 1, 10000, L("0_VHOST", "one,two,One:9000"));
	edge_table_finish(&table);
	EQ_STR(routed("one", "/"), "a_10000");
	EQ_STR(warned("/a"), "");
	edge_table_fini(&table);
}

TEST(edge_labels, regular_expressions_do_not_become_part_of_a_prefix)
{
	begin("*");
	APP("/a", 1, 10000, L("0_HTTP_BACKEND_REVPROXY_PATH", "/app\\3"));
	APP("/b", 1, 10001, L("0_HTTP_BACKEND_REVPROXY_PATH", "/app\\1/x"));
	edge_table_finish(&table);
	EQ_STR(service("a_10000")->rules.below, "/app");
	EQ_STR(warned("/a"), "");
	TRUE(!service("b_10001")->rules.below);
	HAS(warned("/b"), "REVPROXY_PATH has an invalid value");
	edge_table_fini(&table);
}

TEST(edge_labels, groups_say_whom_an_edge_serves)
{
	static const struct { const char *edge, *app, *port; bool served; } rows[] = {
		{ "external", "external", NULL, true },        { "external", "internal", NULL, false },
		{ "internal,external", "external", NULL, true }, { "external", "a, external ,b", NULL, true },
		{ "external", "internal", "external", true },  { "external", "external", "internal", false },
		{ "*", "anything", NULL, true },               { "external", "externals", NULL, false },
		{ "external", "", NULL, false },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		begin(rows[i].edge);
		if (rows[i].port)
			APP("/a", 1, 10000, L("GROUP", rows[i].app), L("0_GROUP", rows[i].port));
		else
			APP("/a", 1, 10000, L("GROUP", rows[i].app));
		edge_table_finish(&table);
		EQ_INT(table.service_count, rows[i].served);
		edge_table_fini(&table);
	}
}

TEST(edge_labels, a_port_is_tcp_unless_a_label_says_otherwise)
{
	begin("*");
	APP("/plain", 1, 10000, L("GROUP", "x"));
	APP("/http", 1, 10001, L("0_MODE", "http"));
	APP("/tcp", 1, 10002, L("0_MODE", "TCP"), L("0_VHOST", "a.example"));
	APP("/moved", 1, 10003, L("0_PORT", "9000"));
	APP("/wrong", 1, 10004, L("0_MODE", "udp"), L("0_PORT", "70000"));
	edge_table_finish(&table);
	FALSE(service("plain_10000")->http);
	TRUE(service("http_10001")->http);
	FALSE(service("tcp_10002")->http);
	EQ_STR(routed("a.example", "/"), "nobody");
	HAS(warned("/tcp"), "HAPROXY_0_VHOST needs mode http");
	EQ_INT(service("moved_9000")->port, 9000);
	HAS(warned("/wrong"), "HAPROXY_0_MODE has an invalid value: 'udp'");
	edge_table_fini(&table);
}

#define HASH "$6$saltstring$svn8UoSVapNtMuq1ukKS4tPQd8iKwSMHWjl/O817G3uBnIFNjnQJuesI68u4OTLiBFdcbYEdFCoEOfaS35inz1"

/* Its second port is checked by HTTP. */
static void checked_app(const char *id, uint16_t port, const char *label, const char *value)
{
	const uint16_t ports[] = { port, port + 1 };
	const bool http[] = { false, true };
	const mesos_v1_Label labels[] = { L("GROUP", "x"), { .key = (char *)(uintptr_t)label, .value = (char *)(uintptr_t)value } };
	edge_table_app(&table, &(struct edge_app_in){ .id = id, .since_us = 1, .labels = labels, .label_count = 2, .ports = ports, .http = http,
						  .port_count = 2 });
}

TEST(edge_labels, a_port_that_is_checked_by_http_is_http)
{
	begin("*");
	checked_app("/a", 10000, "HAPROXY_0_STICKY", "true");
	checked_app("/b", 10010, "HAPROXY_1_MODE", "tcp");
	checked_app("/c", 10020, "HAPROXY_0_BACKEND_HEALTHCHECK_PORT_INDEX", "1");
	checked_app("/d", 10030, "HAPROXY_0_BACKEND_HEALTHCHECK_PORT_INDEX", "2");
	edge_table_finish(&table);
	FALSE(service("a_10000")->http);
	TRUE(service("a_10001")->http);
	FALSE(service("b_10011")->http);
	TRUE(service("c_10020")->http);
	FALSE(service("d_10030")->http);
	edge_table_fini(&table);
}

TEST(edge_labels, a_password_is_asked_for_or_the_port_is_closed)
{
	begin("*");
	APP("/asks", 1, 10000, L("0_AUTH", "r:paul:" HASH));
	APP("/wrong", 1, 10001, L("0_AUTH", "r:paul:" HASH), L("0_MODE", "udp"));
	APP("/closed", 1, 10002, L("0_AUTH", "r:paul:" HASH), L("0_MODE", "tcp"));
	APP("/rate", 1, 10003, L("0_RATE_LIMIT", "5"));
	APP("/any_rate", 1, 10004, L("0_RATE_LIMIT", "5"), L("0_MODE", "tcp"));
	edge_table_finish(&table);
	TRUE(service("asks_10000")->http);
	TRUE(service("wrong_10001")->http);
	TRUE(!service("closed_10002"));
	HAS(warned("/closed"), "port 0 is not exposed: label HAPROXY_0_AUTH needs mode http");
	TRUE(service("rate_10003")->http);
	FALSE(service("any_rate_10004")->http);
	HAS(warned("/any_rate"), "HAPROXY_0_RATE_LIMIT needs mode http");
	edge_table_fini(&table);
}

static const char *guard_of(const char *host, const char *path)
{
	const struct edge_service *s = edge_table_guard(&table, edge_table_route(&table, str_of(host), str_of(path)), str_of(path));
	return s ? s->app : "nobody";
}

TEST(edge_labels, the_nearest_password_covers_other_apps_of_its_host)
{
	begin("*");
	APP("/all", 1, 10000, L("0_VHOST", "one"), L("0_AUTH", "r:paul:" HASH));
	APP("/admin", 1, 10001, L("0_VHOST", "one,two"), L("0_PATH", "/admin"), L("0_AUTH", "r:anna:" HASH));
	APP("/api", 1, 10002, L("0_VHOST", "one,two"), L("0_PATH", "/api /admin/api"));
	APP("/heavy", 1, 10003, L("0_VHOST", "two"), L("0_BACKEND_WEIGHT", "5"));
	edge_table_finish(&table);
	EQ_STR(guard_of("one", "/api"), "/all");
	EQ_STR(guard_of("one.", "/admin/api"), "/admin");
	EQ_STR(guard_of("two", "/api"), "nobody");
	EQ_STR(routed("two", "/admin"), "heavy_10003");
	EQ_STR(guard_of("two", "/admin"), "/admin");
	edge_table_fini(&table);
}

TEST(edge_labels, longer_paths_greater_weights_and_whole_names_come_first)
{
	begin("*");
	APP("/a", 1, 10000, L("0_VHOST", "x.example"));
	APP("/b", 1, 10001, L("0_VHOST", "x.example"), L("0_PATH", "/api"));
	APP("/c", 1, 10002, L("0_VHOST", "x.example"), L("0_PATH", "/api/v2 /v3"));
	APP("/d", 1, 10003, L("0_VHOST", "x.example"), L("0_PATH", "/api/v2/light"), L("0_BACKEND_WEIGHT", "-1"));
	APP("/zero", 1, 10005, L("0_VHOST", "x.example"), L("0_PATH", "/api/v2/zero"), L("0_BACKEND_WEIGHT", "0"));
	APP("/heavy", 1, 10006, L("0_VHOST", "heavy.example"), L("0_BACKEND_WEIGHT", "2"));
	APP("/shadowed", 1, 10007, L("0_VHOST", "heavy.example"), L("0_PATH", "/api"));
	APP("/e", 1, 10004, L("0_VHOST", "*.example"));
	edge_table_finish(&table);
	EQ_STR(routed("x.example", "/"), "a_10000");
	EQ_STR(routed("x.example", "/api/v1"), "b_10001");
	EQ_STR(routed("x.example", "/api/v2/y"), "c_10002");
	EQ_STR(routed("x.example", "/v3"), "c_10002");
	EQ_STR(routed("x.example", "/api/v2/light"), "c_10002");
	EQ_STR(routed("x.example", "/api/v2/zero"), "zero_10005");    /* 0 with a path is 1 */
	EQ_STR(routed("heavy.example", "/api"), "heavy_10006");
	EQ_STR(routed("y.example", "/api"), "e_10004");
	EQ_STR(routed("example", "/"), "nobody");
	edge_table_fini(&table);
}

/* Whatever the order of the input. */
TEST(edge_labels, paths_may_be_several_in_letters_of_either_case)
{
	begin("*");
	APP("/a", 1, 10000, L("0_VHOST", "a.example"), L("0_PATH", "-i /Shop /cart"));
	APP("/b", 1, 10001, L("0_VHOST", "a.example"));
	edge_table_finish(&table);
	static const struct { const char *path, *service; } rows[] = {
		{ "/shop/x", "a_10000" }, { "/SHOP", "a_10000" }, { "/cart", "a_10000" }, { "/sho", "b_10001" }, { "/", "b_10001" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		EQ_STR(routed("a.example", rows[i].path), rows[i].service);
	edge_table_fini(&table);
}

TEST(edge_labels, of_two_apps_that_want_the_same_the_older_gets_it_and_the_newer_is_told)
{
	for (int turn = 0; turn < 2; turn++) {
		begin("external");
		for (int i = 0; i < 2; i++) {
			if (i == turn)
				APP("/new", 200, 10000, L("GROUP", "external"), L("0_VHOST", "x.example"));
			else
				APP("/old", 100, 10000, L("GROUP", "external"), L("0_VHOST", "x.example"));
		}
		edge_table_finish(&table);
		EQ_STR(routed("x.example", "/"), "old_10000");
		EQ_INT(service("old_10000")->port, 10000);
		EQ_INT(service("new_10000")->port, 0);
		EQ_STR(warned("/old"), "");
		EQ_STR(warned("/new"), "port 10000 is taken by the older app /old; give this one another service port or HAPROXY_0_PORT");
		const struct edge_warning *second = edge_table_warning(&table, "/new", edge_table_warning(&table, "/new", NULL));
		EQ_STR(second->text, "virtual host x.example is taken by the older app /old; change HAPROXY_0_VHOST or HAPROXY_0_PATH");
		TRUE(!edge_table_warning(&table, "/new", second));
		edge_table_fini(&table);
	}
}

TEST(edge_labels, labels_without_a_meaning_are_named)
{
	begin("external");
	APP("/a", 1, 10000, L("GROUP", "external"), L("0_BACKEND_HEAD", "x"), L("1_VHOST", "x.example"), L("STRANGE", "x"));
	APP("/others", 1, 10001, L("GROUP", "internal"), L("0_FOO", "x"));
	edge_table_finish(&table);
	EQ_INT(table.warning_count, 3);
	EQ_STR(warned("/a"), "label HAPROXY_0_BACKEND_HEAD is an HAProxy template, which this edge does not support; look for an equivalent label in "
				"`dcos-node help labels`");
	edge_table_fini(&table);
}

TEST(edge_labels, what_keeps_people_out_is_not_left_out)
{
	begin("*");
	APP("/a", 1, 10000, L("0_VHOST", "x.example"), L("0_AUTH", "realm:user:hash"));
	APP("/b", 1, 10001, L("0_BACKEND_NETWORK_ALLOWED_ACL", "10.0.0.0/33"));
	edge_table_finish(&table);
	EQ_INT(table.service_count, 0);
	EQ_STR(routed("x.example", "/"), "nobody");
	HAS(warned("/a"), "port 0 is not exposed");
	HAS(warned("/b"), "port 0 is not exposed");
	edge_table_fini(&table);
}

TEST(edge_labels, the_edges_own_ports_are_nobodys)
{
	const uint16_t own[] = { 80, 9090 };
	struct edge_options o = { .groups = "*", .reserved = own, .reserved_count = 2 };
	edge_table_init(&table, &o);
	APP("/a", 1, 9090, L("GROUP", "x"));
	edge_table_finish(&table);
	EQ_INT(table.services->port, 0);
	HAS(warned("/a"), "port 9090 is reserved for the edge");
	edge_table_fini(&table);
}

TEST(edge_labels, strict_mode_wants_each_port_enabled)
{
	struct edge_options o = { .groups = "*", .strict = true };
	edge_table_init(&table, &o);
	APP("/a", 1, 10000, L("GROUP", "x"));
	APP("/b", 1, 10001, L("0_ENABLED", "True"));
	edge_table_finish(&table);
	EQ_INT(table.service_count, 1);
	EQ_STR(table.services->app, "/b");
	edge_table_fini(&table);
}

static void task(const char *id, const char *version, uint32_t port, int32_t state, int healthy, bool draining, const char *vhost)
{
	mesos_v1_Label labels[] = { L("0_VHOST", vhost) };
	dcos_ViewPort ports[] = {
		{ .has_number = true, .number = port, .protocol = (char *)"tcp", .has_service_port = true, .service_port = 10000 },
		{ .has_number = true, .number = port, .protocol = (char *)"udp", .has_service_port = true, .service_port = 10000 },
		{ .has_number = true, .number = port + 1, .has_service_port = true, .service_port = 10001 },
	};
	dcos_ViewName row = {
		.task_id = (char *)id, .name = (char *)"web", .app_id = (char *)"/shop/web", .app_version = (char *)version,
		.agent_ip = (char *)"10.0.0.1", .ports = ports, .ports_count = 3, .labels = labels, .labels_count = 1, .has_state = true, .state = state,
		.has_healthy = healthy >= 0, .healthy = healthy > 0, .has_draining = draining, .draining = draining,
	};
	edge_table_task(&table, str_of(id), &row);
}

TEST(edge_labels, tasks_are_backends_of_their_ports_and_the_newest_version_speaks)
{
	begin("*");
	task("b", "2", 31010, mesos_v1_TaskState_TASK_RUNNING, 1, false, "new.example");
	task("a", "1", 31000, mesos_v1_TaskState_TASK_RUNNING, -1, true, "old.example");
	task("c", "1", 31020, mesos_v1_TaskState_TASK_RUNNING, 0, false, "old.example");
	task("d", "1", 31030, mesos_v1_TaskState_TASK_STAGING, -1, false, "old.example");
	edge_table_finish(&table);
	EQ_STR(routed("old.example", "/"), "nobody");
	EQ_STR(routed("new.example", "/"), "shop_web_10000");
	EQ_INT(table.service_count, 2);
	const struct edge_backend *b = table.services->backends;
	EQ_INT(table.services->backend_count, 4);
	EQ_STR(b->key, "a/0");
	EQ_STR(b->name, "10_0_0_1_31000");
	TRUE(b->up);
	TRUE(b->draining);
	TRUE(b->next->up);                       /* b: healthy */
	FALSE(b->next->next->up);                /* c: not healthy */
	FALSE(b->next->next->next->up);          /* d: does not run yet */
	EQ_STR(table.services->next->name, "shop_web_10001");
	EQ_INT(table.services->next->backends->port, 31001);
	edge_table_fini(&table);
}

static bool allows(const struct edge_rules *r, const char *client)
{
	struct in6_addr ip;
	EQ_INT(inet_pton(AF_INET6, client, &ip), 1);
	return edge_rules_allow(r, &ip);
}

TEST(edge_labels, who_may_use_a_port_and_where_its_requests_go)
{
	begin("*");
	APP("/a", 1, 10000, L("0_VHOST", "x.example"), L("0_AUTH", "The realm:paul:" HASH), L("0_BACKEND_NETWORK_ALLOWED_ACL", "10.1.0.0/16 10.2.3.4"),
	    L("0_HTTP_BACKEND_PROXYPASS_PATH", "/app/"), L("0_HTTP_BACKEND_REVPROXY_PATH", "/app"), L("0_HTTP_BACKEND_REDIR", "/app/start"),
	    L("0_BALANCE", "source"), L("0_RATE_LIMIT", "50"), L("0_BIND_ADDR", "127.0.0.1"), L("0_BIND_OPTIONS", "accept-proxy"),
	    L("0_BACKEND_HEALTHCHECK_PORT_INDEX", "1"), L("0_SSL_CERT", "/cert.pem"));
	edge_table_finish(&table);
	EQ_STR(warned("/a"), "");
	const struct edge_rules *r = &service("a_10000")->rules;
	EQ_STR(r->realm, "The realm");
	EQ_STR(r->users, "paul:" HASH);
	EQ_STR(r->strip, "/app");
	EQ_STR(r->below, "/app");
	EQ_STR(r->root, "/app/start");
	EQ_STR(r->host, "x.example");
	EQ_STR(r->tls_file, "/cert.pem");
	EQ_INT(r->balance, BALANCE_SOURCE);
	EQ_INT(r->rate, 50);
	EQ_INT(r->bind_ip4, 0x7f000001);
	TRUE(r->accept_proxy);
	TRUE(allows(r, "::ffff:10.1.255.255") && allows(r, "::ffff:10.2.3.4"));
	TRUE(!allows(r, "::ffff:10.2.3.5") && !allows(r, "::ffff:11.1.0.0"));
	edge_table_fini(&table);
}

TEST(edge_labels, an_access_list_may_have_ipv6_networks)
{
	static const struct { char *list; const char *allowed, *denied; } rows[] = {
		{ "10.0.0.0/9,2001:db8::/33", "2001:db8:7fff::1",  "2001:db8:8000::1" },
		{ "2001:db8::/33 10.0.0.0/9", "::ffff:10.127.0.1", "::ffff:10.128.0.1" },
		{ "2001:db8::7",              "2001:db8::7",       "2001:db8::6" },
		{ "::1",                      "::1",               "::ffff:0.0.0.1" },
		{ "0.0.0.0/1 128.0.0.0/1",    "::ffff:10.0.0.1",   "2001:db8::1" },
		{ "0.0.0.0/0",                "2001:db8::1",       NULL },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		begin("*");
		APP("/a", 1, 10000, L("0_BACKEND_NETWORK_ALLOWED_ACL", rows[i].list));
		APP("/b", 1, 10001, L("0_BACKEND_NETWORK_ALLOWED_ACL", "2001:db8::/129"));
		edge_table_finish(&table);
		EQ_STR(warned("/a"), "");
		HAS(warned("/b"), "port 0 is not exposed");
		TRUE(allows(&service("a_10000")->rules, rows[i].allowed));
		TRUE(!rows[i].denied || !allows(&service("a_10000")->rules, rows[i].denied));
		edge_table_fini(&table);
	}
}

TEST(edge_labels, configuration_of_haproxy_is_named)
{
	begin("*");
	APP("/a", 1, 10000, L("0_BACKEND_HTTP_OPTIONS", "  option forwardfor\n"));
	APP("/b", 1, 10001, L("0_AUTH", "a\r\nX: b:user:" HASH));
	edge_table_finish(&table);
	HAS(warned("/a"), "HAPROXY_0_BACKEND_HTTP_OPTIONS is an HAProxy template");
	HAS(warned("/b"), "port 0 is not exposed");
	edge_table_fini(&table);
}

static void colour_task(const char *id, const char *app, uint16_t port, const char *started, const char *target)
{
	mesos_v1_Label labels[] = {
		L("GROUP", "external"), L("DEPLOYMENT_GROUP", "shop"), L("DEPLOYMENT_STARTED_AT", started), L("DEPLOYMENT_TARGET_INSTANCES", target),
		L("0_PORT", "10000"),
	};
	dcos_ViewPort ports = { .number = port, .service_port = 10000 };
	dcos_ViewName task = {
		.task_id = (char *)(uintptr_t)id, .app_id = (char *)(uintptr_t)app, .app_version = (char *)"1", .agent_ip = (char *)"10.0.0.1",
		.state = mesos_v1_TaskState_TASK_RUNNING, .ports = &ports, .ports_count = 1, .labels = labels, .labels_count = ARRAY_LEN(labels),
	};
	edge_table_task(&table, str_of(id), &task);
}

TEST(edge_labels, a_canary_gets_only_its_share_whatever_its_age)
{
	begin("*");
	APP("/bird", 1, 10001, L("0_VHOST", "shop,own"), L("0_CANARY", "5"));
	APP("/late-bird", 2, 10002, L("0_VHOST", "shop"), L("0_CANARY", "5"));
	APP("/shop", 3, 10003, L("0_VHOST", "shop"));
	edge_table_finish(&table);
	EQ_STR(routed("shop", "/"), "shop_10003");
	TRUE(edge_table_route(&table, STR("shop"), STR("/"))->canary == service("bird_10001"));
	TRUE(!edge_table_route(&table, STR("own"), STR("/")));
	EQ_STR(warned("/bird"), "this canary gets no requests for virtual host own, which no other app serves; remove HAPROXY_0_CANARY");
	EQ_STR(warned("/shop"), "");
	EQ_STR(warned("/late-bird"), "virtual host shop has the canary /bird already; remove one of the two");
	edge_table_fini(&table);
}

TEST(edge_labels, blue_hands_over_to_green_as_with_zdd)
{
	char draining[64] = "";
	begin("external");
	colour_task("green.1", "/shop-green", 31004, "2026-01-02T00:00:00", "3");
	colour_task("green.2", "/shop-green", 31005, "2026-01-02T00:00:00", "3");
	for (int i = 0; i < 3; i++)
		colour_task((const char *[]){ "blue.1", "blue.2", "blue.3" }[i], "/shop-blue", (uint16_t)(31001 + i), "2026-01-01T00:00:00", "3");
	edge_table_finish(&table);
	EQ_INT(table.service_count, 1);
	const struct edge_service *s = service("shop_10000");
	EQ_INT(s->backend_count, 5);
	for (const struct edge_backend *b = s->backends; b; b = b->next)
		if (b->draining)
			(void)strcat(draining, b->key);
	EQ_STR(draining, "blue.1/0blue.2/0");        /* three are left */
	edge_table_fini(&table);
}

TEST(edge_labels, a_task_without_ports_does_not_replace_a_deployment_group)
{
	mesos_v1_Label labels[] = { L("DEPLOYMENT_GROUP", "shop") };
	begin("external");
	colour_task("blue.1", "/shop-blue", 31001, "2026-01-01T00:00:00", "1");
	edge_table_task(&table, STR("job.1"), &(dcos_ViewName){
		.app_id = (char *)"/job", .agent_ip = (char *)"10.0.0.1", .labels = labels, .labels_count = 1,
	});
	edge_table_finish(&table);
	TRUE(service("shop_10000") != NULL);
	edge_table_fini(&table);
}

static void hybrid_task(char *id, char *version)
{
	const bool blue = id[0] == 'b';
	mesos_v1_Label labels[] = {
		L("DEPLOYMENT_GROUP", "shop"), L("DEPLOYMENT_STARTED_AT", blue ? "2026-01-01" : "2026-01-02"),
		L("DEPLOYMENT_TARGET_INSTANCES", "2"), L("DEPLOYMENT_NEW_INSTANCES", blue ? "0" : "1"),
	};
	dcos_ViewPort port = { .number = 31000, .service_port = 10000 };
	dcos_ViewName row = {
		.app_id = blue ? "/shop-blue" : "/shop-green", .app_version = version, .agent_ip = "10.0.0.1",
		.state = mesos_v1_TaskState_TASK_RUNNING, .ports = &port, .ports_count = 1,
		.labels = labels, .labels_count = ARRAY_LEN(labels),
	};
	edge_table_task(&table, str_of(id), &row);
}

TEST(edge_labels, a_split_deployment_goes_to_the_colour_that_grew_last)
{
	for (int back = 0; back < 2; back++) {
		begin("*");
		hybrid_task("blue.1", "1");
		hybrid_task("green.1", "2");
		hybrid_task("blue.2", back ? "3" : "1");
		edge_table_finish(&table);
		for (const struct edge_backend *b = table.services->backends; b; b = b->next)
			EQ_INT(b->draining, cstr_eq(b->key, back ? "green.1/0" : "blue.1/0"));
		edge_table_fini(&table);
	}
}

TEST(edge_labels, a_colour_has_the_name_of_its_group_and_its_own_warnings)
{
	begin("*");
	APP("/shop-blue", 1, 10000, L("DEPLOYMENT_GROUP", "/shop"), L("0_PORT", "x"));
	APP("/shop-green", 2, 10001, L("DEPLOYMENT_GROUP", "shop"));
	edge_table_finish(&table);
	EQ_INT(table.service_count, 1);
	EQ_STR(table.services->app, "/shop");
	EQ_STR(table.services->name, "shop_10000");
	HAS(warned("/shop-blue"), "HAPROXY_0_PORT has an invalid value");
	edge_table_fini(&table);
}

TEST(edge_labels, ports_with_one_number_keep_their_indexes)
{
	mesos_v1_Label labels[] = { L("2_AUTH", "r:paul:" HASH) };
	dcos_ViewPort ports[] = {
		{ .number = 53, .protocol = "tcp", .service_port = 10000 },
		{ .number = 53, .protocol = "udp", .service_port = 10001 },
		{ .number = 80, .protocol = "tcp", .service_port = 10002 },
	};
	dcos_ViewName row = {
		.app_id = "/a", .agent_ip = "10.0.0.1", .labels = labels, .labels_count = 1,
		.ports = ports, .ports_count = 3,
	};
	begin("*");
	edge_table_task(&table, STR("a.1"), &row);
	edge_table_finish(&table);
	TRUE(service("a_10002")->rules.realm);
	EQ_INT(table.service_count, 3);
	edge_table_fini(&table);
}

TEST(edge_labels, the_narrower_wildcard_comes_first)
{
	begin("*");
	APP("/a", 1, 10000, L("0_VHOST", "*.example"));
	APP("/b", 2, 10001, L("0_VHOST", "*.eu.example"));
	edge_table_finish(&table);
	EQ_STR(routed("x.eu.example", "/"), "b_10001");
	EQ_STR(routed("x.us.example", "/"), "a_10000");
	edge_table_fini(&table);
}

TEST(edge_labels, invalid_values_have_no_effect_and_passwords_are_not_shown)
{
	begin("*");
	APP("/loop", 1, 10000, L("0_HTTP_BACKEND_REDIR", "/"));
	APP("/lines", 1, 10001, L("0_HTTP_BACKEND_REDIR", "/a\r\nX: y"),
	    L("0_HTTP_BACKEND_REVPROXY_PATH", "/a\r\nX: y"));
	APP("/away", 1, 10002, L("0_HTTP_BACKEND_REDIR", "https://b.example/"));
	APP("/plain", 1, 10003, L("0_AUTH", "r:paul:hunter2"));
	APP("/options", 1, 10004, L("0_BIND_OPTIONS", "accept-proxy defer-accept"));
	edge_table_finish(&table);
	TRUE(!service("loop_10000")->rules.root);
	TRUE(!service("lines_10001")->rules.root && !service("lines_10001")->rules.below);
	EQ_STR(service("away_10002")->rules.root, "https://b.example/");
	EQ_STR(warned("/away"), "");
	HAS(warned("/plain"), "openssl passwd -6");
	TRUE(!strstr(warned("/plain"), "hunter2"));
	TRUE(service("options_10004")->rules.accept_proxy);
	HAS(warned("/options"), "HAPROXY_0_BIND_OPTIONS");
	edge_table_fini(&table);
}

TEST(edge_labels, haproxy_configuration_that_restricts_access_closes_the_port)
{
	static const struct { mesos_v1_Label label; bool closes; } rows[] = {
		{ L("0_BACKEND_HTTP_OPTIONS", "  option forwardfor\r\n  http-request deny\r\n"), true },
		{ L("0_BACKEND_HEAD", "backend {backend}\n  http-request auth unless ok\n"), true },
		{ L("0_FRONTEND_BACKEND_GLUE", "  acl inner src 10.0.0.0/8\n"), true },
		{ L("0_FRONTEND_BACKEND_GLUE", "  use_backend {backend} if {{ src 10.0.0.0/8 }}\n"), true },
		{ L("0_FRONTEND_BACKEND_GLUE", "  use_backend {backend} if {{ http_auth(staff) }}\n"), true },
		{ L("0_BACKEND_HTTP_OPTIONS", "  reqitarpit ^GET\\ /admin\n"), true },
		{ L("0_BACKEND_HTTP_OPTIONS", "  http-request set-header X-In 1 if {{ src 10.0.0.0/8 }}"), false },
		{ L("0_BIND_OPTIONS", "ca-file /ca.pem verify required"), true },
		{ L("0_BACKEND_SERVER_OPTIONS", "  server {serverName} ssl verify required\n"), false },
		{ L("0_BACKEND_STICKY_OPTIONS", "  stick on src\n  # http-request deny\n"), false },
		{ L("0_BACKEND_HTTP_OPTIONS", "  http-response set-header X-Frame-Options deny"), false },
		{ L("0_FRONTEND_HEAD", "frontend x\n  bind 127.0.0.1:{servicePort}\n"), true },
		{ L("0_FRONTEND_HEAD", "frontend x\n  bind {bindAddr}:{servicePort}\n"), false },
		{ L("0_BACKEND_HTTP_OPTIONS", "  http-request return status 403 if {{ path_beg /admin }}"), true },
		{ L("0_BACKEND_HTTP_OPTIONS", "  http-request return status 200 if {{ path /ping }}"), false },
		{ L("0_BACKEND_HTTP_OPTIONS", "  redirect location /no unless {{ src 10.0.0.0/8 }}"), true },
		{ L("0_BACKEND_HTTP_OPTIONS", "  redirect scheme https unless {{ ssl_fc }}"), false },
		{ L("0_HTTP_BACKEND_NETWORK_ALLOWED_ACL", "  acl in hdr_ip(X-Forwarded-For) {network_allowed}"), true },
		{ L("0_HTTP_FRONTEND_ACL", "  acl in hdr(X-Forwarded-For) -m ip 10.0.0.0/8"), true },
		{ L("0_HTTPS_FRONTEND_ACL", "  use_backend {backend} if {{ ssl_c_used }}"), true },
		{ L("0_BACKEND_HTTP_OPTIONS", "  http-request set-header X-User %[ssl_c_s_dn(cn)]"), true },
		{ L("0_BACKEND_HTTP_OPTIONS", "  # http-request set-header X-User %[ssl_c_s_dn(cn)]"), false },
		{ L("0_FRONTEND_HEAD", "  log-format \"%ci %[ssl_c_err]/%[ssl_c_ca_err]\""), false },
		{ L("0_FRONTEND_HEAD", "  http-request capture ssl_c_s_dn len 64"), false },
		{ L("0_BACKEND_HTTP_OPTIONS", "  http-request set-src hdr_ip(X-Forwarded-For)"), false },
		{ L("1_BACKEND_HTTP_OPTIONS", "  http-request deny\n"), false },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		begin("*");
		app("/a", 1, 10000, &rows[i].label, 1);
		edge_table_finish(&table);
		EQ_INT(table.service_count, !rows[i].closes);
		edge_table_fini(&table);
	}
}

TEST(edge_labels, allowed_networks_for_a_replaced_address_close_the_port)
{
	begin("*");
	APP("/a", 1, 10000, L("0_BACKEND_HTTP_OPTIONS", "  http-request set-src hdr(X-Forwarded-For)"),
	    L("0_BACKEND_NETWORK_ALLOWED_ACL", "10.0.0.0/8"));
	APP("/b", 1, 10001, L("0_FRONTEND_HEAD", "  bind *:{servicePort} accept-proxy"),
	    L("0_BACKEND_NETWORK_ALLOWED_ACL", "10.0.0.0/8"));
	APP("/c", 1, 10002, L("0_BIND_OPTIONS", "accept-proxy"),
	    L("0_BACKEND_NETWORK_ALLOWED_ACL", "10.0.0.0/8"));
	edge_table_finish(&table);
	EQ_INT(table.service_count, 1);
	EQ_INT(table.services->port, 10002);
	edge_table_fini(&table);
}

TEST(edge_labels, timeouts_in_templates_apply)
{
	static const struct { const char *text; int64_t server_us, tunnel_us; const char *warning; } rows[] = {
		{ "backend {backend}\n  timeout server 5m\n  timeout client 1s\n", 5 * MINUTE, 0, "applies only" },
		{ "timeout\tserver  1500\r\n timeout tunnel 2h # long", 1500 * MSEC, 2 * HOUR, NULL },
		{ "mode {mode}\\r\\n timeout server 300s\\r\\n", 300 * SEC, 0, "ignores one with `mode`" },
		{ "timeout server 20ms\ntimeout tunnel 0", 20 * MSEC, 365 * DAY, NULL },
		{ "timeout server 99999999999999999d", 365 * DAY, 0, NULL },
		{ "# timeout server 1s\ntimeout server-fin 1s\ntimeout server x\ntimeout", 0, 0, "does not support" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		begin("*");
		APP("/a", 1, 10000, L("0_BACKEND_HEAD", rows[i].text));
		edge_table_finish(&table);
		EQ_INT(table.services->rules.server_us, rows[i].server_us);
		EQ_INT(table.services->rules.tunnel_us, rows[i].tunnel_us);
		EQ_INT(table.warning_count, rows[i].warning != NULL);
		if (rows[i].warning)
			HAS(warned("/a"), rows[i].warning);
		edge_table_fini(&table);
	}
}

TEST(edge_labels, templates_of_the_whole_edge_may_restrict_access)
{
	static const struct { const char *name, *text; bool restricts; } rows[] = {
		{ "HAPROXY_HEAD", "global\\n  stats socket /s\\n  bind 0.0.0.0:9090\\n", false },
		{ "HAPROXY_HEAD", "listen stats\\n  stats auth a:b\\n", true },
		{ "HAPROXY_HTTP_FRONTEND_APPID_HEAD", "frontend x\n  bind 127.0.0.1:9091\n", true },
		{ "HAPROXY_HTTP_BACKEND_ACL_ALLOW_DENY", "  http-request deny if blocked\n", true },
		{ "HAPROXY_HTTP_FRONTEND_ACL", "  acl a http_auth(staff)\n", true },
		{ "HAPROXY_HTTP_FRONTEND_ACL_WITH_AUTH", "  acl a http_auth(user_x)\n", false },
		{ "HAPROXY_HTTPS_FRONTEND_AUTH_ACL_ONLY", "  acl a http_auth(user_{backend})\n", false },
		{ "HAPROXY_HTTPS_FRONTEND_AUTH_REQUEST_ONLY", "  http-request auth if !a\n", false },
		{ "HAPROXY_HTTPS_FRONTEND_AUTH_REQUEST_ONLY", "  http-request deny if a\n", true },
		{ "HAPROXY_HTTP_BACKEND_ACL_ALLOW_DENY",
		  "  http-request allow if network_allowed\n  http-request deny\n", false },
		{ "HAPROXY_TCP_BACKEND_ACL_ALLOW_DENY",
		  "tcp-request content accept if network_allowed\\ntcp-request content reject", false },
		{ "HAPROXY_HTTP_BACKEND_ACL_ALLOW_DENY", "  http-request deny\n", true },
		{ "HAPROXY_HTTP_FRONTEND_HEAD",
		  "  http-request allow if network_allowed\n  http-request deny\n", true },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		EQ_INT(edge_global_template_restricts(str_of(rows[i].name), str_of(rows[i].text)),
		       rows[i].restricts);
}

TEST(edge_labels, an_invalid_path_does_not_take_the_whole_host)
{
	begin("*");
	APP("/a", 1, 10000, L("0_VHOST", "x.example"), L("0_PATH", "api"));
	edge_table_finish(&table);
	EQ_STR(routed("x.example", "/admin"), "nobody");
	HAS(warned("/a"), "HAPROXY_0_PATH has an invalid value");
	edge_table_fini(&table);
}

TEST(edge_labels, each_port_is_reached_at_its_own_address)
{
	mesos_v1_Label labels[] = { L("GROUP", "external") };
	char *own[] = { (char *)"9.0.0.2" };
	dcos_ViewPort ports[] = {
		{ .number = 31000, .service_port = 10000 },
		{ .number = 80, .service_port = 10001, .has_inside = true, .inside = true },
	};
	dcos_ViewName row = {
		.app_id = (char *)"/a", .agent_ip = (char *)"10.0.0.1", .labels = labels,
		.labels_count = 1, .container_ips = own, .container_ips_count = 1, .ports = ports,
		.ports_count = 2,
	};
	begin("external");
	edge_table_task(&table, STR("a.1"), &row);
	edge_table_finish(&table);
	EQ_STR(service("a_10000")->backends->name, "10_0_0_1_31000");
	EQ_STR(service("a_10001")->backends->name, "9_0_0_2_80");
	edge_table_fini(&table);
}

static void task_of_node(const char *id, bool suspect)
{
	mesos_v1_Label labels[] = { L("GROUP", "external") };
	dcos_ViewPort port = { .number = 31000, .service_port = 10000 };
	dcos_ViewName row = {
		.app_id = "/a", .app_version = "1", .agent_ip = suspect ? "10.0.0.1" : "10.0.0.2",
		.state = mesos_v1_TaskState_TASK_RUNNING, .ports = &port, .ports_count = 1,
		.labels = labels, .labels_count = 1, .has_suspect = true, .suspect = suspect,
	};
	edge_table_task(&table, str_of(id), &row);
}

TEST(edge_labels, a_suspect_node_gets_connections_only_if_there_is_no_other)
{
	begin("external");
	task_of_node("a", true);
	task_of_node("b", false);
	edge_table_finish(&table);
	FALSE(table.services->backends->up);
	TRUE(table.services->backends->next->up);
	edge_table_fini(&table);
	begin("external");
	task_of_node("a", true);
	edge_table_finish(&table);
	TRUE(table.services->backends->up);
	edge_table_fini(&table);
}

TEST(edge_labels, hosts_times_paths_have_a_limit)
{
	AUTO_BUF struct buf hosts = BUF_INIT;
	AUTO_BUF struct buf paths = BUF_INIT;
	for (int i = 0; i < 100; i++) {
		buf_printf(&hosts, "%sh%d.example", i > 0 ? "," : "", i);
		buf_printf(&paths, "/p%d/ ", i);
	}
	begin("*");
	APP("/a", 1, 10000, L("0_VHOST", buf_cstr(&hosts)), L("0_PATH", buf_cstr(&paths)));
	buf_puts(&paths, "/more");
	APP("/b", 2, 10001, L("0_VHOST", buf_cstr(&hosts)), L("0_PATH", buf_cstr(&paths)));
	edge_table_finish(&table);
	EQ_STR(routed("h99.example", "/p99/"), "a_10000");
	EQ_STR(routed("h99.example", "/more"), "nobody");
	TRUE(edge_table_warning(&table, "/a", NULL) == NULL);
	HAS(edge_table_warning(&table, "/b", NULL)->text, "more than 10000 pairs");
	edge_table_fini(&table);
}

/* ---- spellings of a path ---- */

static void begin_with_paths(void)
{
	begin("*");
	APP("/web", 1, 10000, L("0_VHOST", "shop.test,plain.test"));
	APP("/admin", 1, 10001, L("0_VHOST", "shop.test"), L("0_PATH", "/admin"), L("0_BACKEND_NETWORK_ALLOWED_ACL", "192.0.2.0/24"));
	APP("/open", 1, 10002, L("0_VHOST", "shop.test"), L("0_PATH", "/api /caf%C3%A9"));
	APP("/part", 1, 10003, L("0_VHOST", "*.part.test"), L("0_PATH", "/public/"));
	APP("/below", 1, 10004, L("0_VHOST", "below.test"), L("0_PATH", "/shop"), L("0_HTTP_BACKEND_PROXYPASS_PATH", "/shop"));
	APP("/below-admin", 1, 10005, L("0_VHOST", "below.test"), L("0_PATH", "/shop/admin"));
	edge_table_finish(&table);
}

static bool is_ambiguous(const char *host, const char *path) { return edge_table_is_ambiguous(&table, str_of(host), str_of(path)); }

TEST(edge_labels, a_path_that_an_app_may_read_as_another_route_is_ambiguous)
{
	static const char *const paths[] = {
		"//admin/", "/%61dmin/", "/./admin/", "/x/../admin/", "/x/%2e%2E/admin", "/x%2F..%2Fadmin", "/%2Fadmin",
		"/\\admin", "/x\\..\\admin", "/x%5C..%5Cadmin", "/;x/admin", "/x/..;y/admin", "/%2561dmin", "//host/admin",
		"/ADMIN", "/a%2Fb/../admin", "/x//../admin", "/x/y//../../admin", "/admin/../admin/..", "/api/../", "/caf%c3%a9",
	};
	begin_with_paths();
	for (size_t i = 0; i < ARRAY_LEN(paths); i++) {
		if (!is_ambiguous("shop.test", paths[i]) || !is_ambiguous("shop.test.", paths[i]))
			FAIL("%s passes", paths[i]);
		FALSE(is_ambiguous("plain.test", paths[i]));
	}
	TRUE(is_ambiguous("a.part.test", "/public/../secret"));
	TRUE(is_ambiguous("a.part.test", "/public/..#/public/"));
	TRUE(is_ambiguous("a.part.test", "/public/..%00"));
	TRUE(is_ambiguous("below.test", "/shop//host/admin"));
	edge_table_fini(&table);
}

TEST(edge_labels, odd_paths_within_one_route_are_not_ambiguous)
{
	static const char *const paths[] = {
		"*", "/", "//", "/admin", "/admin//x", "/admin/a/../b", "/bucket/a//b%2Fc%20d;v=1", "/x/y/../admin", "/x/admin",
		"/api/group%2Fproject", "/API", "/caf%C3%A9/x", "/100%", "/%zz", "/.well-known/x", "/a/./b",
	};
	begin_with_paths();
	for (size_t i = 0; i < ARRAY_LEN(paths); i++)
		if (is_ambiguous("shop.test", paths[i]))
			FAIL("%s is refused", paths[i]);
	FALSE(is_ambiguous("below.test", "/shop/a//b"));
	edge_table_fini(&table);
}

TEST(edge_labels, readings_of_a_path_have_limits)
{
	AUTO_BUF struct buf path = BUF_INIT;
	buf_puts(&path, "/%");
	for (int i = 1; i < LIMIT_EDGE_PATH_READINGS; i++)     /* each decoding gives one more */
		buf_puts(&path, "25");
	begin_with_paths();
	FALSE(is_ambiguous("shop.test", buf_cstr(&path)));
	buf_puts(&path, "25");
	TRUE(is_ambiguous("shop.test", buf_cstr(&path)));
	FALSE(is_ambiguous("plain.test", buf_cstr(&path)));

	path.len = 0;
	buf_puts(&path, "/%25");                               /* two readings, the second 2 bytes shorter */
	while (path.len < LIMIT_EDGE_READINGS_BYTES / 2 + 1)
		buf_puts(&path, "x");
	FALSE(is_ambiguous("shop.test", buf_cstr(&path)));
	buf_puts(&path, "x");
	TRUE(is_ambiguous("shop.test", buf_cstr(&path)));
	edge_table_fini(&table);
}

/* Our own HTTP server is the app here: it decodes, and then resolves dots. */
TEST(edge_labels, a_path_that_passes_keeps_its_route_when_a_server_resolves_it)
{
	static const char *const pieces[] = { "/", "/", "/", "..", ".", "%2e", "%2F", "admin", "%61dmin", "api", "x" };
	unsigned seed = (unsigned)test_seed();
	size_t passed = 0;
	begin_with_paths();
	for (size_t round = 0; round < test_rounds(20000); round++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		const char *path = "/";
		struct str read, query;
		for (int n = rand_r(&seed) % 10; n > 0; n--)
			path = arena_printf(&a, "%s%s", path, pieces[(size_t)rand_r(&seed) % ARRAY_LEN(pieces)]);
		if (is_ambiguous("shop.test", path))
			continue;
		passed++;
		TRUE(http_target_split(&a, str_of(path), &read, &query));
		if (strcmp(routed("shop.test", path), routed("shop.test", read.p)) != 0)
			FAIL("%s passes, and is read as %s", path, read.p);
	}
	TRUE(passed > 5000);
	edge_table_fini(&table);
}

static bool may_send_line(const char *proxies, const char *sender)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct edge_proxies p = { 0 };
	struct in6_addr ip;
	TRUE(!proxies || edge_proxies_read(&a, str_of(proxies), &p));
	EQ_INT(inet_pton(AF_INET6, sender, &ip), 1);
	return edge_proxies_have(&p, &ip);
}

TEST(edge_labels, a_proxy_line_counts_only_from_named_senders)
{
	TRUE(may_send_line("203.0.113.50", "::ffff:203.0.113.50"));
	FALSE(may_send_line("203.0.113.50", "::ffff:203.0.113.51"));
	FALSE(may_send_line("203.0.113.50", "::ffff:10.0.0.1"));
	FALSE(may_send_line("none", "::ffff:10.0.0.1"));
	FALSE(may_send_line(NULL, "::ffff:10.0.0.1"));
	TRUE(may_send_line("10.0.0.0/8,fc00::/7", "fd00::1"));
}

TEST(edge_labels, another_case_passes_no_limit_of_a_path)
{
	begin("*");
	APP("/web", 1, 10000, L("0_VHOST", "shop.test"));
	APP("/login", 1, 10001, L("0_VHOST", "shop.test"), L("0_PATH", "/login"), L("0_RATE_LIMIT", "5"));
	APP("/upload", 1, 10002, L("0_VHOST", "shop.test"), L("0_PATH", "/upload"), L("0_MAX_BODY", "1M"));
	APP("/desk", 1, 10003, L("0_VHOST", "shop.test"), L("0_PATH", "/desk"), L("0_MAINTENANCE", "true"));
	edge_table_finish(&table);
	FALSE(is_ambiguous("shop.test", "/login"));
	TRUE(is_ambiguous("shop.test", "/LOGIN"));
	TRUE(is_ambiguous("shop.test", "/Upload"));
	TRUE(is_ambiguous("shop.test", "/DESK"));
	TRUE(is_ambiguous("shop.test", "/log%C4%B0n"));
	TRUE(is_ambiguous("shop.test", "/log\xc4\xb1n"));
	TRUE(is_ambiguous("shop.test", "/de%C5%BF%e2%84%aa"));
	FALSE(is_ambiguous("shop.test", "/log%C4%B2n"));
	FALSE(is_ambiguous("shop.test", "/des%E2%84"));
	edge_table_fini(&table);
}

TEST(edge_labels, with_caddys_defaults_a_path_matches_whole_segments_unless_it_is_guarded)
{
	begin("*");
	APP("/root", 1, 10000, L("0_VHOST", "a"));
	APP("/api", 1, 10001, L("0_VHOST", "a"), L("0_PATH", "/api"), L("0_DEFAULTS", "caddy"));
	APP("/admin", 1, 10002, L("0_VHOST", "a"), L("0_PATH", "/admin"), L("0_DEFAULTS", "caddy"),
	    L("0_BACKEND_NETWORK_ALLOWED_ACL", "10.0.0.0/8"));
	APP("/docs", 1, 10003, L("0_VHOST", "a"), L("0_PATH", "/docs"), L("0_DEFAULTS", "traefik"));
	APP("/files", 1, 10004, L("0_VHOST", "a"), L("0_PATH", "/files/"), L("0_DEFAULTS", "caddy"));
	edge_table_finish(&table);
	EQ_STR(routed("a", "/api"), "api_10001");
	EQ_STR(routed("a", "/api/orders"), "api_10001");
	EQ_STR(routed("a", "/api;jsessionid=1"), "api_10001");
	EQ_STR(routed("a", "/apiary"), "root_10000");
	EQ_STR(routed("a", "/admin.php"), "admin_10002");
	EQ_STR(routed("a", "/docset"), "docs_10003");
	EQ_STR(routed("a", "/files/a"), "files_10004");
	FALSE(edge_table_is_ambiguous(&table, STR("a"), STR("/apiary/a%20b")));
	FALSE(edge_table_is_ambiguous(&table, STR("a"), STR("/api;jsessionid=1")));
	TRUE(edge_table_is_ambiguous(&table, STR("a"), STR("/api%2Forders")));
	TRUE(edge_table_is_ambiguous(&table, STR("a"), STR("/api;/../admin")));
	edge_table_fini(&table);
}

static bool may_rewrite(const char *from, const char *to, const char *fixed)
{
	return edge_table_may_rewrite(&table, STR("a"), str_of(from), str_of(to), str_of(fixed));
}

TEST(edge_labels, a_rewrite_lets_no_visitor_choose_a_restricted_path)
{
	const mesos_v1_Label labels[] = {
		L("0_VHOST", "a"), L("0_PATH", "/old"), L("1_VHOST", "a"), L("1_PATH", "/admin"), L("1_AUTH", "r:paul:" HASH),
	};
	begin("*");
	edge_table_app(&table, &(struct edge_app_in){ .id = "/shop", .labels = labels, .label_count = ARRAY_LEN(labels),
						      .ports = (uint16_t[]){ 0, 0 }, .port_count = 2 });
	APP("/root", 1, 0, L("0_VHOST", "a"));
	APP("/office", 1, 0, L("0_VHOST", "a"), L("0_PATH", "/office"), L("0_BACKEND_NETWORK_ALLOWED_ACL", "10.0.0.0/8"));
	edge_table_finish(&table);
	TRUE(may_rewrite("/old/cart", "/cart", "/"));
	FALSE(may_rewrite("/old/admin", "/admin", "/"));
	FALSE(may_rewrite("/old/%41dmin", "/%41dmin", "/"));
	FALSE(may_rewrite("/old./admin", "/./admin", "/"));
	FALSE(may_rewrite("/oldmin", "/admin", "/ad"));
	TRUE(may_rewrite("/old/logo", "/admin/public/logo", "/admin/public/"));      /* the author's choice */
	FALSE(may_rewrite("/old../users", "/admin/public/../users", "/admin/public/"));
	FALSE(may_rewrite("/old..%2Fx", "/static/..%2Fx", "/static/"));
	TRUE(may_rewrite("/old/office", "/office", "/"));        /* the shop's own page, not that of the other app */
	FALSE(may_rewrite("/en/office", "/office", "/"));        /* that route hides this page of the root app */
	edge_table_fini(&table);
}
