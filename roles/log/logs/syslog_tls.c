/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/log/logs/syslog_tls.h"

#include <sys/ioctl.h>

#include "net/tls/conn.h"

#define CONNECT_US (10 * SEC)
#define TIMEOUT_US MINUTE

void syslog_tls_cancel(struct syslog_tls *s)
{
	if (!s->to)
		return;
	s->to = NULL;
	sock_lookup_cancel(&s->lookup);
	loop_timer_stop(&s->deadline);
	stream_free(MOVE(s->stream));
}

/* The error is a copy, since it may belong to the stream. */
static void finish(struct syslog_tls *s, struct err e)
{
	syslog_tls_cancel(s);
	s->done(s, &e);
}

static void syslog_on_opened(struct stream *stream)
{
	struct syslog_tls *s = stream_arg(stream);
	stream_write(stream, s->batch.p, s->batch.len);
	s->batch.len = 0;
	stream_shutdown(stream);
}

static void syslog_on_data(struct stream *stream)
{
	buf_drop(stream_in(stream), stream_in(stream)->len);
}

/* Whether the server's machine has acknowledged all but our FIN, which counts as a byte. */
static bool has_arrived(const struct stream *stream)
{
	int unacknowledged = 0;
	(void)ioctl(stream_fd(stream), TIOCOUTQ, &unacknowledged);
	return stream_backlog(stream) == 0 && unacknowledged <= 1;
}

static void syslog_on_closed(struct stream *stream, const struct err *failure)
{
	struct syslog_tls *s = stream_arg(stream);
	/* Many servers close without a close_notify of their own. */
	struct err e = tls_ended_by_fin(stream_tls(stream)) ? (struct err){ 0 } : *failure;
	if (e.code == 0 && (s->batch.len > 0 || !has_arrived(stream)))
		(void)err_set(&e, E_CLOSED,
			      "the server closed the connection before the batch ended");
	finish(s, e);
}

static void syslog_on_found(struct sock_lookup *lookup)
{
	static const struct stream_events events = {
		.opened = syslog_on_opened,
		.data = syslog_on_data,
		.closed = syslog_on_closed,
	};
	struct syslog_tls *s = container_of(lookup, struct syslog_tls, lookup);
	if (lookup->err.code != 0)
		finish(s, lookup->err);
	else
		s->stream = stream_connect(lookup->loop, &lookup->addr, s->to->tls,
					   s->to->syslog_host, CONNECT_US, &events, s);
}

static void syslog_on_deadline(struct loop_timer *t)
{
	finish(container_of(t, struct syslog_tls, deadline),
	       (struct err){ E_TIMEOUT, "the server did not take the batch within a minute" });
}

void syslog_tls_start(struct syslog_tls *s, struct loop *loop, const struct log_collector *to,
		      struct str batch, void (*done)(struct syslog_tls *s, const struct err *e))
{
	*s = (struct syslog_tls){ .to = to, .batch = batch, .done = done };
	loop_timer_start(loop, &s->deadline, TIMEOUT_US, syslog_on_deadline);
	sock_lookup_start(loop, &s->lookup, to->syslog_host, to->syslog_port, syslog_on_found);
}
