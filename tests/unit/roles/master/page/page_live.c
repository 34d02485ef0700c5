/* SPDX-License-Identifier: Apache-2.0 */
/* The stream of the live page: everything, then what changes; readers that do not keep up; rows as they are shown. */
#include "net/http/http.h"
#include "net/protobuf/pb_util.h"
#include "roles/master/marathon/model.h"
#include "roles/master/page/live.h"
#include "roles/master/page/rows.h"
#include "tests/lib/net.h"

/* A master with a view and a Marathon without apps. */
struct world {
	struct master master;
	struct node_config config;
	struct marathon marathon;
	struct live *live;
	struct http_routes routes;
	struct http_server *server;
	struct loop *loop;
};

static void serve(struct http_req *r) { live_serve(((struct world *)r->arg)->live, r); }

static const struct route routes[] = { { GET, "/live", serve, NULL, 0, "" }, ROUTE_END };

static void world_open(struct world *w)
{
	struct sock_addr at = net_local(0);
	*w = (struct world){ .loop = loop_new(), .config = { .cluster = "test" } };
	w->master.node.loop = w->loop;
	w->master.node.config = &w->config;
	w->master.marathon = &w->marathon;
	list_init(&w->marathon.queue);
	list_init(&w->marathon.deployments);
	EQ_INT(view_open(w->loop, test_dir(), &w->master.node.view, NULL), 0);
	TRUE(view_try_lock(w->master.node.view));
	view_new_term(w->master.node.view, 1);
	w->live = live_new(&w->master);
	http_routes_add(&w->routes, routes, w);
	EQ_INT(http_listen(w->loop, &at, NULL, &w->routes, &w->server, NULL), 0);
}

static void world_close(struct world *w)
{
	live_free(w->live);
	http_server_free(w->server);
	view_close(w->master.node.view);
	loop_free(w->loop);
}

static void put_master(struct world *w, const char *ip, const char *name)
{
	dcos_ViewMaster row = { .ip = (char *)ip, .node = (char *)name, .has_leader = true, .leader = true };
	AUTO_BUF struct buf bytes = BUF_INIT;
	EQ_INT(pb_write(dcos_ViewMaster_fields, &row, &bytes, NULL), 0);
	view_put(w->master.node.view, dcos_ViewTable_VIEW_MASTER, str_of(ip), buf_view(&bytes));
	EQ_INT(view_flush(w->master.node.view, NULL), 0);
}

static void put_task(struct world *w, const char *id, mesos_v1_TaskState state, const char *message)
{
	mesos_v1_TaskID task_id = { .value = (char *)id };
	mesos_v1_AgentID agent_id = { .value = "S0" };
	mesos_v1_TaskInfo info = { .name = "web", .task_id = &task_id, .agent_id = &agent_id };
	mesos_v1_TaskStatus status = { .task_id = &task_id, .state = state, .message = (char *)message };
	dcos_ViewTask row = { .info = &info, .framework_id = "F", .has_state = true, .state = (int32_t)state, .statuses = &status,
			      .statuses_count = 1, .has_status_update_us = true, .status_update_us = loop_unix_us(w->loop) };
	AUTO_BUF struct buf bytes = BUF_INIT;
	EQ_INT(pb_write(dcos_ViewTask_fields, &row, &bytes, NULL), 0);
	AUTO_FREE char *key = xasprintf("F/%s", id);
	view_put(w->master.node.view, dcos_ViewTable_VIEW_TASK, str_of(key), buf_view(&bytes));
}

static struct peer *reader(struct world *w)
{
	struct peer *p = peer_new(w->loop, http_server_port(w->server));
	peer_send(p, "GET /live HTTP/1.1\r\nHost: x\r\n\r\n");
	return p;
}

TEST(page_live, a_reader_is_told_everything_and_then_what_changes)
{
	struct world w;
	world_open(&w);
	put_master(&w, "10.0.0.1", "m1");
	put_task(&w, "t1", mesos_v1_TaskState_TASK_RUNNING, NULL);
	struct peer *p = reader(&w);
	UNTIL(w.loop, peer_count(p, "event: end") == 1);
	HAS(peer_got(p), "event: begin\ndata: {\"cluster\":\"test\"");
	HAS(peer_got(p), "{\"id\":\"master:10.0.0.1\",\"name\":\"m1\",\"ip\":\"10.0.0.1\",\"role\":\"master\",\"state\":\"leading\"}");
	HAS(peer_got(p), "\"id\":\"F/t1\",\"task\":\"t1\",\"name\":\"web\",\"agent\":\"S0\",\"sandbox\":\"/frameworks/F/executors/t1/runs/latest\","
	    "\"state\":\"TASK_RUNNING\"");
	put_task(&w, "t1", mesos_v1_TaskState_TASK_FAILED, "exit 1");
	UNTIL(w.loop, peer_count(p, "\"ended\":true,\"message\":\"exit 1\"") == 1);
	view_del(w.master.node.view, dcos_ViewTable_VIEW_TASK, STR("F/t1"));
	UNTIL(w.loop, peer_count(p, "{\"kind\":\"tasks\",\"rows\":[],\"gone\":[\"F/t1\"]}") == 1);
	EQ_INT(peer_count(p, "event: begin"), 1);
	peer_free(p);
	world_close(&w);
}

TEST(page_live, what_looks_the_same_is_not_told_again)
{
	struct world w;
	world_open(&w);
	struct peer *p = reader(&w);
	UNTIL(w.loop, peer_count(p, "event: end") == 1);
	put_master(&w, "10.0.0.1", "m1");
	UNTIL(w.loop, peer_count(p, "\"m1\"") == 1);
	dcos_ViewMaster row = { .ip = "10.0.0.1", .node = "m1", .has_leader = true, .leader = true, .has_port = true, .port = 7 };
	AUTO_BUF struct buf bytes = BUF_INIT;
	EQ_INT(pb_write(dcos_ViewMaster_fields, &row, &bytes, NULL), 0);
	view_put(w.master.node.view, dcos_ViewTable_VIEW_MASTER, STR("10.0.0.1"), buf_view(&bytes));
	put_master(&w, "10.0.0.2", "m2");
	UNTIL(w.loop, peer_count(p, "\"m2\"") == 1);
	EQ_INT(peer_count(p, "\"m1\""), 1);
	peer_free(p);
	world_close(&w);
}

/* Rounds of changes, so many that no socket takes them all. */
static void storm(struct world *w, int rounds)
{
	AUTO_FREE char *message = xcalloc(1, 12001);
	for (int i = 0; i < rounds; i++) {
		for (int k = 0; k < 20; k++) {
			AUTO_FREE char *id = xasprintf("t%d", k);
			memset(message, 'a' + i % 26, 12000);
			put_task(w, id, mesos_v1_TaskState_TASK_RUNNING, message);
		}
		EQ_INT(view_flush(w->master.node.view, NULL), 0);
		for (int64_t until = time_now_us() + 120 * MSEC; time_now_us() < until; )
			net_turn(w->loop);
	}
}

/* Among the last bytes that came: looking through all of them would take longer than a turn. */
static bool came_last(struct peer *p, const char *text)
{
	size_t len = MIN(p->got.len, (size_t)(MIB / 2));
	return len > 0 && memmem(p->got.data + p->got.len - len, len, text, strlen(text)) != NULL;
}

TEST(page_live, a_reader_that_does_not_keep_up_gets_everything_anew)
{
	struct world w;
	world_open(&w);
	struct peer *p = reader(&w), *quick = reader(&w);
	UNTIL(w.loop, peer_count(p, "event: end") == 1 && peer_count(quick, "event: end") == 1);
	peer_read(p, false);
	storm(&w, 30);
	put_task(&w, "last", mesos_v1_TaskState_TASK_RUNNING, NULL);
	UNTIL(w.loop, came_last(quick, "\"F/last\""));
	FALSE(came_last(quick, "event: begin"));
	peer_read(p, true);
	UNTIL(w.loop, came_last(p, "event: begin") && came_last(p, "\"F/last\"") && came_last(p, "event: end"));
	TRUE(p->got.len < quick->got.len);
	peer_free(p);
	peer_free(quick);
	world_close(&w);
}

TEST(page_live, changes_wait_behind_a_long_first_answer)
{
	struct world w;
	AUTO_FREE char *message = xcalloc(1, 12001);
	world_open(&w);
	memset(message, 'a', 12000);
	for (int k = 0; k < 900; k++) {                      /* more than sockets take, and than may wait for other subscribers */
		AUTO_FREE char *id = xasprintf("t%d", k);
		put_task(&w, id, mesos_v1_TaskState_TASK_RUNNING, message);
	}
	EQ_INT(view_flush(w.master.node.view, NULL), 0);
	struct peer *p = reader(&w), *quick = reader(&w);
	peer_read(p, false);
	UNTIL(w.loop, came_last(quick, "event: end"));
	put_task(&w, "last", mesos_v1_TaskState_TASK_RUNNING, NULL);
	EQ_INT(view_flush(w.master.node.view, NULL), 0);
	UNTIL(w.loop, came_last(quick, "\"F/last\""));
	peer_read(p, true);
	UNTIL(w.loop, came_last(p, "\"F/last\""));
	EQ_INT(peer_count(p, "event: begin"), 1);
	peer_free(p);
	peer_free(quick);
	world_close(&w);
}

TEST(page_live, nothing_is_watched_while_nobody_reads)
{
	struct world w;
	world_open(&w);
	struct peer *p = reader(&w);
	UNTIL(w.loop, peer_count(p, "event: end") == 1);
	TRUE(w.marathon.listener != NULL);
	peer_free(p);
	UNTIL(w.loop, w.marathon.listener == NULL);
	p = reader(&w);
	UNTIL(w.loop, peer_count(p, "event: end") == 1);
	live_stop(w.live);
	UNTIL(w.loop, peer_count(p, "\r\n0\r\n\r\n") == 1);
	TRUE(w.marathon.listener == NULL);
	peer_free(p);
	world_close(&w);
}

TEST(page_live, so_many_readers_and_no_more)
{
	struct world w;
	struct peer *all[LIMIT_LIVE_READERS + 1];
	world_open(&w);
	for (size_t i = 0; i < LIMIT_LIVE_READERS; i++) {
		all[i] = reader(&w);
		UNTIL(w.loop, peer_count(all[i], "200 OK") == 1);
	}
	all[LIMIT_LIVE_READERS] = reader(&w);
	UNTIL(w.loop, peer_count(all[LIMIT_LIVE_READERS], "503 Service Unavailable") == 1);
	for (size_t i = 0; i < ARRAY_LEN(all); i++)
		peer_free(all[i]);
	world_close(&w);
}

/* ---- rows ---- */

static mesos_v1_Resource scalar(const char *name, double value, const char *role)
{
	static mesos_v1_Value_Scalar values[8];
	static size_t n;
	mesos_v1_Value_Scalar *v = &values[n++ % ARRAY_LEN(values)];
	v->value = value;
	return (mesos_v1_Resource){ .name = (char *)name, .type = mesos_v1_Value_Type_SCALAR, .scalar = v, .role = (char *)role };
}

TEST(page_live, an_agent_shows_what_of_it_is_used)
{
	mesos_v1_Resource all[] = { scalar("cpus", 4, "slave_public"), scalar("mem", 1024, "slave_public") };
	mesos_v1_Resource used[] = { scalar("cpus", 0.5, "slave_public") };
	mesos_v1_AgentInfo info = { .hostname = "h", .resources = all, .resources_count = 2 };
	dcos_ViewAgent row = { .info = &info, .ip = "10.0.0.9", .has_active = true, .active = true };
	dcos_ViewHolding holding = { .used = used, .used_count = 1 };
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	row_agent(&w, "agent:S0", &row, &holding);
	EQ_STR(buf_cstr(&out), "{\"id\":\"agent:S0\",\"name\":\"h\",\"ip\":\"10.0.0.9\",\"role\":\"public agent\",\"state\":\"active\","
	       "\"cpus\":[0.5,4.0],\"mem\":[0.0,1024.0],\"disk\":[0.0,0.0]}");
}

TEST(page_live, an_agent_with_a_reservation_of_a_service_is_not_public)
{
	mesos_v1_Resource all[] = { scalar("cpus", 4, "*"), scalar("cpus", 0.1, "slave_public") };
	mesos_v1_Resource_ReservationInfo made = { .principal = "marathon" };
	mesos_v1_AgentInfo info = { .hostname = "h", .resources = all, .resources_count = 2 };
	dcos_ViewAgent row = { .info = &info, .ip = "10.0.0.9", .has_active = true, .active = true };
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	all[1].reservation = &made;
	row_agent(&w, "agent:S0", &row, NULL);
	HAS(buf_cstr(&out), "\"role\":\"agent\"");
}

TEST(page_live, an_agent_that_is_lost_while_it_drains_shows_as_lost)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	mesos_v1_DrainInfo drain = { .state = mesos_v1_DrainState_DRAINING };
	dcos_ViewAgent row = { .drain = &drain, .has_lost = true, .lost = true };
	row_agent(&w, "agent:S0", &row, NULL);
	HAS(buf_cstr(&out), "\"state\":\"lost\"");
	drain.state = mesos_v1_DrainState_DRAINED;
	buf_reset(&out);
	w = jw_start(&out);
	row_agent(&w, "agent:S0", &row, NULL);
	HAS(buf_cstr(&out), "\"state\":\"drained\"");
}

TEST(page_live, an_agent_that_was_given_up_has_nothing_to_offer)
{
	const struct unreachable_agent row = { .id = "S0", .name = "a1", .ip = "10.0.0.9", .since_us = 5000 };
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	row_unreachable(&w, &row);
	EQ_STR(buf_cstr(&out), "{\"id\":\"agent:S0\",\"name\":\"a1\",\"ip\":\"10.0.0.9\",\"role\":\"agent\",\"state\":\"unreachable\",\"since\":5,"
	       "\"cpus\":[0.0,0.0],\"mem\":[0.0,0.0],\"disk\":[0.0,0.0]}");
}

TEST(page_live, a_port_that_nobody_asked_for_is_marked)
{
	dcos_PageTask row = { .framework_id = "F", .state = mesos_v1_TaskState_TASK_RUNNING };
	char *vip = "/web:80";
	dcos_ViewPort port = { .number = 31000, .name = "default" };
	dcos_ViewName name = { .agent_ip = "10.0.0.9", .ports = &port, .ports_count = 1 };
	AUTO_BUF struct buf out = BUF_INIT, named = BUF_INIT;
	struct jw w = jw_start(&out);
	row_task(&w, "F/t", &row, &name);
	HAS(buf_cstr(&out), "\"ports\":[31000],\"defaultPort\":true");
	port.vips = &vip;
	port.vips_count = 1;
	w = jw_start(&named);
	row_task(&w, "F/t", &row, &name);
	HAS(buf_cstr(&named), "\"ports\":[31000],\"ip\"");
}

TEST(page_live, a_task_shows_its_address_and_health_from_its_name)
{
	dcos_PageTask row = { .info = { .name = "web", .task_id.value = "t", .agent_id.value = "S0" },
			      .framework_id = "F", .state = mesos_v1_TaskState_TASK_RUNNING, .status_update_us = 5000 };
	dcos_ViewPort port = { .number = 31000 };
	dcos_ViewName name = { .agent_ip = "10.0.0.9", .ports = &port, .ports_count = 1, .has_healthy = true, .healthy = true,
			       .app_id = "/web" };
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	row_task(&w, "F/t", &row, &name);
	EQ_STR(buf_cstr(&out), "{\"id\":\"F/t\",\"task\":\"t\",\"name\":\"web\",\"agent\":\"S0\","
	       "\"sandbox\":\"/frameworks/F/executors/t/runs/latest\",\"state\":\"TASK_RUNNING\",\"since\":5,\"ports\":[31000],"
	       "\"ip\":\"10.0.0.9\",\"healthy\":true,\"app\":\"/web\"}");
	FALSE(row_task_old(&row, HOUR));
	row.state = mesos_v1_TaskState_TASK_FINISHED;
	TRUE(row_task_old(&row, HOUR));
	FALSE(row_task_old(&row, MINUTE));
}
