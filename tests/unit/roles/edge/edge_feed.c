/* SPDX-License-Identifier: Apache-2.0 */
#include <stdio.h>

#include "net/protobuf/pb_util.h"
#include "roles/lb/edge_feed.h"
#include "tests/lib/net.h"

static struct loop *l;
static struct edge_feed *feed;
static struct http_routes routes;
static struct http_server *server;
static int moves;

static void on_moved(void *arg UNUSED) { moves++; }

static void begin(void)
{
	struct sock_addr a = net_local(0);
	struct err e;
	l = loop_new();
	feed = edge_feed_new(l, "127.0.0.1", on_moved, NULL);
	http_routes_add(&routes, edge_feed_routes, feed);
	EQ_INT(http_listen(l, &a, NULL, &routes, &server, &e), 0);
}

static void end(void)
{
	edge_feed_free(feed);
	http_server_free(server);
	loop_free(l);
}

static void row(const char *key, int32_t state)
{
	mesos_v1_Label labels[] = { { .key = (char *)"HAPROXY_GROUP", .value = (char *)"x" }, { .key = (char *)"secret", .value = (char *)"y" } };
	dcos_ViewName task = { .task_id = (char *)(uintptr_t)key, .labels = labels, .labels_count = 2, .has_state = true, .state = state };
	AUTO_BUF struct buf bytes = BUF_INIT;
	EQ_INT(pb_write(dcos_ViewName_fields, &task, &bytes, NULL), 0);
	edge_feed_row(feed, str_of(key), buf_view(&bytes), &task);
}

static void pass(uint64_t seq, int32_t state)
{
	if (state >= 0)
		row("f/a", state);
	else
		edge_feed_row(feed, STR("f/a"), (struct str){ NULL, 0 }, NULL);
	edge_feed_end(feed, (struct view_version){ 1, seq });
}

static struct peer *subscriber(void)
{
	struct peer *p = peer_new(l, http_server_port(server));
	peer_send(p, "GET /edge/v1/stream HTTP/1.1\r\nHost: x\r\n\r\n");
	UNTIL(l, strstr(peer_got(p), "text/event-stream"));      /* subscribers are numbered in this order */
	return p;
}

static void applied(int id, int seq)
{
	char text[256], body[128];
	struct peer *p = peer_new(l, http_server_port(server));
	int n = snprintf(body, sizeof(body), "{\"subscriber\": %d, \"term\": 1, \"seq\": %d}", id, seq);
	(void)snprintf(text, sizeof(text), "POST /edge/v1/applied HTTP/1.1\r\nHost: x\r\nContent-Length: %d\r\n\r\n%s", n, body);
	peer_send(p, text);
	UNTIL(l, strstr(peer_got(p), "HTTP/1.1 204"));
	peer_free(p);
}

TEST(edge_feed, without_edges_a_version_is_applied_at_once)
{
	begin();
	pass(1, 1);
	EQ_INT(edge_feed_applied(feed).seq, 1);
	pass(2, 2);
	EQ_INT(edge_feed_applied(feed).seq, 2);
	end();
}

TEST(edge_feed, an_edge_is_told_nothing_before_the_first_pass_and_then_everything)
{
	begin();
	struct peer *p = subscriber();
	EQ_INT(peer_count(p, "data:"), 0);
	pass(1, 1);
	UNTIL(l, strstr(peer_got(p), "\"term\":1,\"seq\":1}"));
	HAS(peer_got(p), "\"snapshot\":true,\"subscriber\":1,\"rows\":[{\"key\":\"f/a\",\"row\":{");
	HAS(peer_got(p), "HAPROXY_GROUP");
	TRUE(!strstr(peer_got(p), "secret"));
	pass(2, 1);
	pass(3, -1);
	UNTIL(l, strstr(peer_got(p), "\"rows\":[],\"gone\":[\"f/a\"],\"namedProxies\":true,\"term\":1,\"seq\":3}"));
	EQ_INT(peer_count(p, "data:"), 2);               /* nothing had changed in the second */
	peer_free(p);
	end();
}

TEST(edge_feed, a_snapshot_may_be_larger_than_the_backlog_of_other_streams)
{
	AUTO_FREE char *value = xasprintf("%0100000d", 0);
	AUTO_BUF struct buf bytes = BUF_INIT;
	mesos_v1_Label label = { .key = (char *)"HAPROXY_GROUP", .value = value };
	dcos_ViewName task = { .task_id = (char *)"a", .labels = &label, .labels_count = 1 };
	char key[16];
	EQ_INT(pb_write(dcos_ViewName_fields, &task, &bytes, NULL), 0);
	begin();
	struct peer *p = subscriber();
	for (int i = 0; i < 2 * LIMIT_SSE_BACKLOG_BYTES / 100000; i++) {
		(void)snprintf(key, sizeof(key), "f/%d", i);
		edge_feed_row(feed, str_of(key), buf_view(&bytes), &task);
	}
	edge_feed_end(feed, (struct view_version){ 1, 1 });
	UNTIL(l, p->ended || strstr(peer_got(p) + p->got.len - 20, "\"seq\":1}"));
	FALSE(p->ended);
	peer_free(p);
	end();
}

TEST(edge_feed, a_change_counts_when_all_edges_have_applied_it)
{
	begin();
	struct peer *a = subscriber(), *b = subscriber();
	pass(1, 1);
	UNTIL(l, strstr(peer_got(a), "seq") && strstr(peer_got(b), "seq"));
	pass(2, 2);
	pass(3, 2);
	EQ_INT(edge_feed_applied(feed).seq, 1);
	applied(1, 2);
	EQ_INT(edge_feed_applied(feed).seq, 1);
	applied(2, 2);
	EQ_INT(edge_feed_applied(feed).seq, 3);          /* the third had nothing for edges */
	EQ_INT(moves, 1);
	peer_free(a);
	peer_free(b);
	end();
}

TEST(edge_feed, who_leaves_or_is_late_is_not_waited_for)
{
	begin();
	struct peer *a = subscriber(), *b = subscriber();
	pass(1, 1);
	UNTIL(l, strstr(peer_got(a), "seq") && strstr(peer_got(b), "seq"));
	pass(2, 2);
	applied(1, 2);
	peer_free(b);
	UNTIL(l, edge_feed_applied(feed).seq == 2);
	int64_t before = time_now_us();
	pass(3, 3);
	UNTIL(l, edge_feed_applied(feed).seq == 3);      /* after a second */
	TRUE(time_now_us() - before >= 900 * MSEC);
	pass(4, 4);
	UNTIL(l, edge_feed_applied(feed).seq == 4);
	applied(1, 4);
	pass(5, 5);
	EQ_INT(edge_feed_applied(feed).seq, 4);          /* it is waited for again */
	peer_free(a);
	end();
}
