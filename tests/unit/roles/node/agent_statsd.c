/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/lib/test.h"

#include <sys/socket.h>

#include "net/limits.h"
#include "roles/node/metrics/statsd_socket.h"

/* What the datagrams add up to. */
static char *after(const char *const *datagrams)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct statsd_metrics m = { .refused = 0 };
	for (; *datagrams; datagrams++)
		statsd_take(&m, str_of(*datagrams));
	struct jw w = jw_start(&out);
	jw_arr(&w, NULL);
	statsd_write(&m, &w);
	jw_end(&w);
	statsd_fini(&m);
	return str_dup(buf_view(&out));
}
#define AFTER(...) after((const char *const[]){ __VA_ARGS__, NULL })

TEST(agent_statsd, counters_add_up_with_their_rate)
{
	AUTO_FREE char *text = AFTER("jobs:1|c\njobs:2|c", "jobs:1|c|@0.1\n");
	EQ_STR(text, "[{\"name\":\"jobs\",\"value\":13.0,\"unit\":\"count\",\"counts\":true}]");
}

TEST(agent_statsd, meters_count_and_lines_may_end_with_crlf)
{
	AUTO_FREE char *text = AFTER("jobs:1|m\r\njobs:2|c\r\n");
	EQ_STR(text, "[{\"name\":\"jobs\",\"value\":3.0,\"unit\":\"count\",\"counts\":true}]");
}

TEST(agent_statsd, gauges_are_set_or_moved)
{
	AUTO_FREE char *text = AFTER("queue:7|g", "queue:+3|g", "queue:-1.5|g");
	EQ_STR(text, "[{\"name\":\"queue\",\"value\":8.5,\"unit\":\"\",\"counts\":false}]");
}

TEST(agent_statsd, times_have_a_count_a_sum_and_bounds)
{
	AUTO_FREE char *text = AFTER("took:10|ms", "took:30|ms");
	HAS(text, "{\"name\":\"took.count\",\"value\":2.0,");
	HAS(text, "{\"name\":\"took.sum\",\"value\":40.0,\"unit\":\"ms\"");
	HAS(text, "{\"name\":\"took.mean\",\"value\":20.0,");
	HAS(text, "{\"name\":\"took.stddev\",\"value\":10.0,");
	HAS(text, "{\"name\":\"took.lower\",\"value\":10.0,");
	HAS(text, "{\"name\":\"took.upper\",\"value\":30.0,");
}

TEST(agent_statsd, a_line_may_have_several_values)
{
	AUTO_FREE char *text = AFTER("took:10:30|d|@0.5", "jobs:1|c|@0.1:2|c:3|c|#a:b", "jobs:1|c|c:id|#a:b",
				     "peers:10.0.0.1:80|s");
	HAS(text, "\"took.count\",\"value\":4.0,");
	HAS(text, "\"took.sum\",\"value\":80.0,");
	HAS(text, "\"jobs\",\"value\":16.0,");
	HAS(text, "\"peers\",\"value\":1.0,");
	FALSE(strstr(text, "refused"));
}

TEST(agent_statsd, a_set_counts_different_values)
{
	AUTO_FREE char *text = AFTER("users:ann|s", "users:bob|s", "users:ann|s");
	HAS(text, "\"name\":\"users\",\"value\":2.0,");
}

TEST(agent_statsd, tags_tell_metrics_of_one_name_apart)
{
	AUTO_FREE char *text = AFTER("hits:1|c|#code:200,path:/", "hits:1|c|#code:500,canary");
	HAS(text, "\"tags\":{\"code\":\"200\",\"path\":\"/\"}");
	HAS(text, "\"tags\":{\"canary\":\"true\",\"code\":\"500\"}");
}

TEST(agent_statsd, the_order_of_tags_does_not_matter)
{
	AUTO_FREE char *text = AFTER("hits:1|c|#b:2,a:1", "hits:1|c|#a:1,b:2,");
	EQ_STR(text, "[{\"name\":\"hits\",\"value\":2.0,\"unit\":\"count\",\"counts\":true,"
		     "\"tags\":{\"a\":\"1\",\"b\":\"2\"}}]");
}

TEST(agent_statsd, tags_may_be_in_the_name_or_repeated)
{
	AUTO_FREE char *text = AFTER("hits,b=x=y,a=1:1|c", "hits,a=1:1|c|#b:x=y,a:1", "a,b=1,c:1|g");
	HAS(text, "\"hits\",\"value\":2.0,\"unit\":\"count\",\"counts\":true,"
		  "\"tags\":{\"a\":\"1\",\"b\":\"x=y\"}}");
	HAS(text, "\"name\":\"a,b=1,c\"");
}

TEST(agent_statsd, large_datagrams_arrive_whole_or_count_as_dropped)
{
	static const char last[] = "\njobs:1|c";
	static char datagram[60000];
	AUTO_FD int fd = -1;
	AUTO_BUF struct buf out = BUF_INIT;
	struct statsd_metrics m = { .refused = 0 };
	struct sock_addr at;
	memset(datagram, '\n', sizeof(datagram));
	memcpy(datagram + sizeof(datagram) - sizeof(last), last, sizeof(last) - 1);
	EQ_INT(statsd_socket_open("127.0.0.1", 0, &fd, NULL), 0);
	EQ_INT(sock_local_addr(fd, &at, NULL), 0);
	for (int i = 0; i < 200; i++)
		EQ_INT(sendto(fd, datagram, sizeof(datagram), 0, &at.sa, at.len), sizeof(datagram));
	statsd_socket_read(fd, &m);
	struct jw w = jw_start(&out);
	jw_arr(&w, NULL);
	statsd_write(&m, &w);
	jw_end(&w);
	HAS(buf_cstr(&out), "\"jobs\"");
	HAS(buf_cstr(&out), "\"statsd.dropped\"");
	statsd_fini(&m);
}

TEST(agent_statsd, a_full_set_counts_new_values_as_refused)
{
	struct statsd_metrics m = { .refused = 0 };
	for (int i = 0; i <= LIMIT_STATSD_METRICS; i++) {
		AUTO_FREE char *lines = xasprintf("users:%d|s\nusers:0|s", i);
		statsd_take(&m, str_of(lines));
	}
	EQ_INT(m.refused, 1);
	statsd_fini(&m);
}

TEST(agent_statsd, what_is_no_metric_is_counted_as_refused)
{
	AUTO_FREE char *text = AFTER("hello", "a:b|c", "a:1|x", "a:1|c|@2", ":1|c", "a:nan|g", "ok:1|c\nok:1|g");
	HAS(text, "\"name\":\"statsd.refused\",\"value\":7.0,");
	HAS(text, "\"name\":\"ok\",\"value\":1.0,");
}

#define GAUGES_MAX (LIMIT_STATSD_BYTES / (strlen("m00000|#") + STATSD_VALUE_BYTES))

static void take_gauges(struct statsd_metrics *m, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		AUTO_FREE char *line = xasprintf("m%05zu:1|g", i);
		statsd_take(m, str_of(line));
	}
}

TEST(agent_statsd, a_task_has_so_many_metrics_and_no_more)
{
	struct statsd_metrics m = { .refused = 0 };
	take_gauges(&m, GAUGES_MAX + 1);
	statsd_take(&m, STR("m00000:2|g"));
	EQ_INT(map_count(&m.rows), GAUGES_MAX);
	EQ_INT(m.refused, 1);
	statsd_fini(&m);
}

TEST(agent_statsd, a_full_node_leaves_each_task_its_first_metrics)
{
	size_t node_bytes = LIMIT_STATSD_NODE_BYTES;
	struct statsd_metrics m = { .node_bytes = &node_bytes };
	take_gauges(&m, LIMIT_STATSD_METRICS + 1);
	EQ_INT(map_count(&m.rows), LIMIT_STATSD_METRICS);
	EQ_INT(m.refused, 1);
	statsd_fini(&m);
	EQ_INT(node_bytes, LIMIT_STATSD_NODE_BYTES);
}

TEST(agent_statsd, the_members_of_sets_count_as_bytes)
{
	struct statsd_metrics m = { .refused = 0 };
	for (int i = 0; i < 200; i++) {
		AUTO_FREE char *line = xasprintf("users:%060000d|s", i);
		statsd_take(&m, str_of(line));
	}
	EQ_INT(m.refused, 200 - LIMIT_STATSD_BYTES / 60000);
	statsd_fini(&m);
}
