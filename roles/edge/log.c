/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The access log: one line per request, in the format of HAProxy's `option httplog`, which halog,
 * GoAccess and log collectors read:
 *
 *   10.0.1.2:33317 [24/Dec/2026:14:08:11.655] marathon_http_in web_10000/10_0_0_1_31005 10/0/1/69/80 200 2750 - - ---- 9/9/2/1/0 0/0 "GET / HTTP/1.1"
 *
 * A request with a traceparent (W3C Trace Context) has it in braces before the request, where
 * HAProxy puts captured headers. Times in ms: request head, queue (always 0), connect, response
 * head, total; -1: not reached. The lines of one loop iteration are written together. A file that
 * was renamed, e.g. by logrotate(8), is reopened within a second.
 */
#include <arpa/inet.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>
#include <time.h>

#include "net/base/log.h"
#include "roles/edge/conn_int.h"

#define LINES_BYTES_MAX ((size_t)(4 * MIB))      /* per loop iteration; the excess is dropped */

struct edge_log {
	struct loop *loop;
	const struct edge_shared *shared;        /* borrowed */
	char *path;                      /* "-": standard output */
	int fd;
	struct buf lines;
	struct loop_hook flush;
	int64_t looked_us;               /* time of the last check for rotation */
	bool regular;                    /* a regular file, so appends are atomic */
	bool unopened;                   /* the last attempt to open `path` failed */
	bool failed;                     /* a write failed and was logged */
};

static int log_open(struct edge_log *l, struct err *e)
{
	if (strcmp(l->path, "-") == 0) {
		l->fd = STDOUT_FILENO;
		return 0;
	}
	int fd = open(l->path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0640);
	if (fd < 0)
		return err_sys(e, "open the access log '%s'", l->path);
	if (l->fd >= 0)
		(void)close(l->fd);
	struct stat st;
	l->fd = fd;
	l->regular = fstat(fd, &st) == 0 && S_ISREG(st.st_mode);
	return 0;
}

/* Says only once that the file cannot be opened. Lines go to the former file, if there is one. */
static void log_try_open(struct edge_log *l)
{
	struct err e = { 0 };
	bool failed_before = l->unopened;
	l->unopened = log_open(l, &e) != 0;
	if (l->unopened && !failed_before)
		LOG(ERROR, "the edge serves without its access log, and keeps trying", "reason=%s", e.text);
}

struct edge_log *edge_log_new(struct edge *edge, const char *path)
{
	struct edge_log *l = xcalloc(1, sizeof(*l));
	*l = (struct edge_log){ .loop = edge->loop, .shared = &edge->shared, .path = xstrdup(path), .fd = -1 };
	buf_init(&l->lines, LINES_BYTES_MAX);
	log_try_open(l);
	return l;
}

/* Appends to a file are atomic. Long writes to a pipe are not, so workers take turns there. */
static void write_lines(struct edge_log *l)
{
	size_t at = 0;
	ssize_t n = 1;
	if (!l->regular)
		edge_shared_lock(l->shared, EDGE_LOCK_LOG);
	for (; at < l->lines.len && n > 0; at += (size_t)MAX(n, 0))
		n = write(l->fd, l->lines.data + at, l->lines.len - at);
	if (!l->regular)
		edge_shared_unlock(l->shared, EDGE_LOCK_LOG);
	if (n <= 0 && !l->failed)
		LOG(ERROR, "the access log is not complete", "file=%s", l->path);
	l->failed = n <= 0;
	buf_reset(&l->lines);
}

void edge_log_free(struct edge_log *l)
{
	if (!l)
		return;
	if (l->lines.len > 0)
		write_lines(l);
	loop_hook_remove(&l->flush);
	if (l->fd > STDOUT_FILENO)
		(void)close(l->fd);
	buf_fini(&l->lines);
	free(l->path);
	free(l);
}

/* Reopen the log if its path was removed or now refers to another file. */
static void follow_name(struct edge_log *l)
{
	struct stat named, open_one;
	int64_t now = loop_now_us(l->loop);
	if (now - l->looked_us < SEC || l->fd == STDOUT_FILENO)
		return;
	l->looked_us = now;
	if (stat(l->path, &named) == 0 && fstat(l->fd, &open_one) == 0 && named.st_ino == open_one.st_ino && named.st_dev == open_one.st_dev)
		return;
	log_try_open(l);
}

static void on_flush(struct loop_hook *h)
{
	struct edge_log *l = container_of(h, struct edge_log, flush);
	loop_hook_remove(h);
	follow_name(l);
	write_lines(l);
}

/* ---- lines ---- */

static void put_time(struct buf *out, int64_t unix_us)
{
	static const char months[][4] = { "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec" };
	time_t s = (time_t)(unix_us / SEC);
	struct tm t;
	if (!localtime_r(&s, &t))
		return;
	(void)buf_printf(out, "[%02d/%s/%04d:%02d:%02d:%02d.%03d]", t.tm_mday, months[t.tm_mon], t.tm_year + 1900, t.tm_hour, t.tm_min, t.tm_sec,
			 (int)(unix_us % SEC / MSEC));
}

/* Write text with control characters, quotes and non-ASCII bytes escaped as #XX. */
static void put_quoted(struct buf *out, struct str s)
{
	for (size_t i = 0; i < s.len; i++) {
		unsigned char c = (unsigned char)s.p[i];
		if (c < ' ' || c >= 0x7f || c == '"' || c == '#')
			(void)buf_printf(out, "#%02X", c);
		else
			(void)buf_putc(out, (char)c);
	}
}

static int64_t ms(int64_t from_us, int64_t to_us) { return from_us > 0 && to_us >= from_us ? (to_us - from_us) / MSEC : -1; }

static const char *front_name(const struct edge_front *f)
{
	if (f->kind == FRONT_SERVICE && f->svc)
		return f->svc->name;
	return f->kind == FRONT_APP_ID ? "marathon_http_appid_in" : f->tls ? "marathon_https_in" : "marathon_http_in";
}

/* HAProxy's termination state: C: the client left; SH, sH: the server failed, or was too slow. */
static const char *ending(const struct edge_visit *v)
{
	if (v->status == 0)
		return "C---";
	if (v->status < 502 || v->asked_us == 0 || v->answer_us != 0)
		return "----";
	return v->status == 504 ? "sH--" : "SH--";
}

void edge_log_line(struct buf *out, const struct edge_conn *c)
{
	const struct edge_visit *v = &c->visit;
	int64_t now = loop_now_us(c->edge->loop);
	size_t connections = edge_slot_sum(&c->edge->shared, c->edge->slot).connections;
	const char *service = c->svc ? c->svc->name : front_name(c->front);
	char sender[INET6_ADDRSTRLEN];
	if (c->from.unknown)             /* an ignored PROXY line must not hide its sender from the log */
		edge_client_text(&(struct edge_client){ .ip = c->from.ip }, sender);
	(void)buf_printf(out, "%s:%u ", c->from.unknown ? sender : c->peer, c->from.port);
	put_time(out, loop_unix_us(c->edge->loop) - (now - v->begun_us));
	(void)buf_putc(out, ' ');
	put_quoted(out, str_of(front_name(c->front)));
	(void)buf_puts(out, c->front->tls ? "~ " : " ");
	put_quoted(out, str_of(service));
	(void)buf_printf(out, "/%s %lld/0/%lld/%lld/%lld %d %llu - - %s %zu/%zu/%u/%u/%zu 0/0 ",
			 v->server[0] ? v->server : "<NOSRV>", (long long)ms(v->begun_us, v->head_us), (long long)ms(v->head_us, v->asked_us),
			 (long long)ms(v->asked_us, v->answer_us), (long long)ms(v->begun_us, now), v->status != 0 ? v->status : -1,
			 (unsigned long long)(c->given_bytes - v->given_before), ending(v), connections,
			 connections, c->svc ? c->svc->slot->current : 0, c->server ? c->server->slot->current : 0,
			 c->attempts > 0 ? c->attempts - 1 : 0);
	if (v->trace[0]) {
		(void)buf_putc(out, '{');
		put_quoted(out, str_of(v->trace));
		(void)buf_puts(out, "} ");
	}
	(void)buf_putc(out, '"');
	put_quoted(out, c->method);
	(void)buf_putc(out, ' ');
	put_quoted(out, c->head.target);
	(void)buf_printf(out, " HTTP/%s\"\n", c->http10 ? "1.0" : c->h2 ? "2.0" : "1.1");
}

void edge_log_request(struct edge_log *l, const struct edge_conn *c)
{
	edge_log_line(&l->lines, c);
	if (!list_linked(&l->flush.link))
		loop_hook_add(l->loop, &l->flush, on_flush);
}
