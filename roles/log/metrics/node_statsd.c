/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The statsd listener on localhost, for programs of this machine that are not tasks. DC/OS has it
 * in Telegraf. Each task has its own listener in the agent.
 */
#include <unistd.h>

#include "net/base/log.h"
#include "roles/log/log_int.h"
#include "roles/node/metrics/statsd_socket.h"

struct node_statsd {
	int fd;
	struct loop_fd *watch;
	struct statsd_metrics metrics;
};

static void on_datagrams(struct loop_fd *w, int events UNUSED)
{
	struct node_statsd *s = loop_fd_arg(w);
	statsd_socket_read(s->fd, &s->metrics);
}

struct node_statsd *node_statsd_new(struct loop *l, uint16_t port)
{
	struct err e = { 0 };
	int fd = -1;
	if (port == 0)
		return NULL;
	if (statsd_socket_open("127.0.0.1", port, &fd, &e) != 0) {
		LOG(WARN, "cannot listen for statsd; choose another --statsd-port, or 0 for none",
		    "reason=\"%s\"", e.text);
		return NULL;
	}
	struct node_statsd *s = xcalloc(1, sizeof(*s));
	s->fd = fd;
	s->watch = loop_fd_new(l, fd, LOOP_READ, on_datagrams, s);
	return s;
}

yyjson_val *node_statsd_metrics(const struct node_statsd *s, struct arena *a)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct jw w = jw_start(&text);
	yyjson_val *list = NULL;
	jw_arr(&w, NULL);
	if (s)
		statsd_write(&s->metrics, &w);
	jw_end(&w);
	(void)json_parse_in(a, buf_view(&text), &list, NULL);
	return list;
}

void node_statsd_free(struct node_statsd *s)
{
	if (!s)
		return;
	loop_fd_free(s->watch);
	(void)close(s->fd);
	statsd_fini(&s->metrics);
	free(s);
}
