/* SPDX-License-Identifier: Apache-2.0 */
/*
 * An FTP client that runs one event loop per file. Each reply triggers the next command, as shown
 * below. The data connection is always passive and goes to the control connection's address,
 * whatever address the server names.
 *
 *   HELLO -> USER -> PASS -> [PBSZ -> PROT ->] TYPE -> EPSV [-> PASV] -> RETR -> data and final reply received
 */
#include "roles/agent/fetch/ftp.h"

#include <errno.h>
#include <stdio.h>

#include "net/base/file.h"
#include "net/http/http.h"
#include "net/limits.h"
#include "net/stream.h"

#define PROGRESS_US SEC
#define LINE_MAX_BYTES 4096

enum ftp_state { FTP_HELLO, FTP_USER, FTP_PASS, FTP_PBSZ, FTP_PROT, FTP_TYPE, FTP_EPSV, FTP_PASV, FTP_RETR };

struct ftp {
	struct loop *loop;
	const struct ftp_url *url;
	struct tls_ctx *tls;             /* NULL: plain */
	enum ftp_state state;
	struct sock_lookup lookup;
	struct sock_addr server;
	struct stream *control, *data;
	struct loop_timer stall;
	int fd;
	bool told, ended;                /* got the final reply; got EOF on the data */
	int64_t bytes, told_us;
	void (*progress)(void *arg, int64_t bytes, int64_t total);
	void *arg;
	struct err err;
};

/* ---- parsing ---- */

bool ftp_url_parse(struct arena *a, const char *text, struct ftp_url *out)
{
	struct str rest = str_of(text), user, password, path;
	struct url url;
	bool tls = str_starts(rest, STR("ftps://"));
	rest = str_from(rest, tls ? 7 : strlen("ftp://"));
	struct str authority = str_head(rest, strcspn(rest.p, "/"));
	ssize_t at = str_rfind(authority, '@');
	struct str login = str_head(authority, at < 0 ? 0 : (size_t)at);
	if (!url_parse(arena_printf(a, "http://%s", rest.p + at + 1), &url) || url.path_query.len < 2)
		return false;
	struct str name = str_cut(&login, ':');
	if (!url_decode(a, name, false, &user) || !url_decode(a, login.p ? login : STR(""), false, &password) ||
	    !url_decode(a, str_from(url.path_query, 1), false, &path))
		return false;
	bool has_port = url.host.p + url.host.len < url.path_query.p;
	*out = (struct ftp_url){ .tls = tls, .host = arena_str(a, url.host), .port = has_port ? url.port : tls ? 990 : 21,
				 .path = arena_str(a, path), .user = "anonymous", .password = "ftp@example.com" };
	if (user.len > 0) {
		out->user = arena_str(a, user);
		out->password = arena_str(a, password);
	}
	return !strpbrk(out->user, "\r\n") && !strpbrk(out->password, "\r\n") && !strpbrk(out->path, "\r\n") && strlen(out->path) == path.len;
}

uint16_t ftp_data_port(int code, struct str text)
{
	AUTO_FREE char *line = str_dup(text);
	const char *open = strchr(line, '(');
	unsigned n[6] = { 0 }, port = 0;
	if (open && code == 229 && sscanf(open, "(|||%5u|)", &port) == 1)
		return port <= UINT16_MAX ? (uint16_t)port : 0;
	if (open && code == 227 && sscanf(open, "(%3u,%3u,%3u,%3u,%3u,%3u", &n[0], &n[1], &n[2], &n[3], &n[4], &n[5]) == 6 && n[4] < 256 && n[5] < 256)
		return (uint16_t)(n[4] << 8 | n[5]);
	return 0;
}

static void fail(struct ftp *f, int code, const char *what)
{
	if (f->err.code == 0)
		(void)err_set(&f->err, code, "%s", what);
	loop_stop(f->loop);
}

static void on_stall(struct loop_timer *t)
{
	struct ftp *f = container_of(t, struct ftp, stall);
	(void)err_set(&f->err, E_TIMEOUT, "no data received for %d s", (int)(LIMIT_FETCH_STALL_US / SEC));
	loop_stop(f->loop);
}

static void alive(struct ftp *f) { loop_timer_start(f->loop, &f->stall, LIMIT_FETCH_STALL_US, on_stall); }

static void maybe_over(struct ftp *f)
{
	if (f->told && f->ended)
		loop_stop(f->loop);
}

/* ---- data connection ---- */

static void on_data(struct stream *s)
{
	struct ftp *f = stream_arg(s);
	struct buf *in = stream_in(s);
	int64_t now = loop_now_us(f->loop);
	alive(f);
	f->bytes += (int64_t)in->len;
	if (f->bytes > LIMIT_FETCH_BYTES) {
		(void)err_set(&f->err, E_TOOBIG, "the file is larger than %lld bytes", LIMIT_FETCH_BYTES);
		loop_stop(f->loop);
		return;
	}
	if (file_write_all(f->fd, buf_view(in)) != 0) {
		(void)err_sys(&f->err, "write the fetched file");
		loop_stop(f->loop);
		return;
	}
	buf_drop(in, in->len);
	if (now - f->told_us >= PROGRESS_US) {
		f->told_us = now;
		f->progress(f->arg, f->bytes, -1);
	}
}

static void on_data_closed(struct stream *s, const struct err *e)
{
	struct ftp *f = stream_arg(s);
	f->data = NULL;
	stream_free(s);
	f->ended = true;
	if (e->code != 0)
		fail(f, e->code, e->text);
	maybe_over(f);
}

static const struct stream_events data_events = { .data = on_data, .closed = on_data_closed };

/* ---- control connection ---- */

static void say(struct ftp *f, enum ftp_state next, const char *command, const char *what)
{
	AUTO_FREE char *line = xasprintf("%s%s%s\r\n", command, what[0] ? " " : "", what);
	f->state = next;
	stream_write(f->control, line, strlen(line));
}

static void open_data(struct ftp *f, uint16_t port)
{
	struct sock_addr to;
	char host[SOCK_ADDR_TEXT];
	sock_addr_host(&f->server, host);
	if (port == 0 || sock_addr_parse(&to, host, port, &f->err) != 0) {
		fail(f, E_MALFORMED, "the server's reply has no valid data port");
		return;
	}
	f->data = stream_connect(f->loop, &to, f->tls, f->tls ? f->url->host : NULL, LIMIT_FETCH_STALL_US, &data_events, f);
	say(f, FTP_RETR, "RETR", f->url->path);
}

static void logged_in(struct ftp *f)
{
	if (f->tls)
		say(f, FTP_PBSZ, "PBSZ", "0");
	else
		say(f, FTP_TYPE, "TYPE", "I");
}

/* Handles the final line of a reply. */
static void on_answer(struct ftp *f, int code, struct str text)
{
	int kind = code / 100;
	bool good = kind == 2;
	if (f->state == FTP_HELLO && kind == 1)
		return;                                  /* "ready in a while" */
	if (f->state == FTP_HELLO && good)
		say(f, FTP_USER, "USER", f->url->user);
	else if (f->state == FTP_USER && code == 331)
		say(f, FTP_PASS, "PASS", f->url->password);
	else if ((f->state == FTP_USER || f->state == FTP_PASS) && good)
		logged_in(f);
	else if (f->state == FTP_PBSZ && good)
		say(f, FTP_PROT, "PROT", "P");
	else if (f->state == FTP_PROT && good)
		say(f, FTP_TYPE, "TYPE", "I");
	else if (f->state == FTP_TYPE && good)
		say(f, FTP_EPSV, "EPSV", "");
	else if (f->state == FTP_EPSV && !good)
		say(f, FTP_PASV, "PASV", "");            /* fallback for older servers */
	else if (f->state == FTP_EPSV || (f->state == FTP_PASV && good))
		open_data(f, ftp_data_port(code, text));
	else if (f->state == FTP_RETR && (good || kind == 1))
		f->told = good;                          /* 1xx: the transfer is starting */
	else {
		(void)err_set(&f->err, E_NOTFOUND, "the server answered %d " STR_FMT, code, STR_ARG(text));
		loop_stop(f->loop);
	}
	maybe_over(f);
}

/* Reads replies such as "220-Welcome", …, "220 ready". The final line has no '-' after the code. */
static void on_control(struct stream *s)
{
	struct ftp *f = stream_arg(s);
	struct buf *in = stream_in(s);
	ssize_t end;
	alive(f);
	while (f->err.code == 0 && (end = str_find(buf_view(in), '\n')) >= 0) {
		AUTO_FREE char *line = str_dup(str_head(buf_view(in), (size_t)end));
		uint64_t code;
		line[strcspn(line, "\r")] = '\0';
		buf_drop(in, (size_t)end + 1);
		if (strlen(line) >= 3 && str_u64(str_n(line, 3), &code) && code >= 100 && code < 600 && line[3] != '-')
			on_answer(f, (int)code, str_trim(str_of(line + 3)));
	}
	if (in->len > LINE_MAX_BYTES)
		fail(f, E_MALFORMED, "the server does not speak FTP");
}

static void on_control_closed(struct stream *s, const struct err *e)
{
	struct ftp *f = stream_arg(s);
	f->control = NULL;
	stream_free(s);
	fail(f, e->code ? e->code : E_IO, e->code ? e->text : "the server closed the connection");
}

static const struct stream_events control_events = { .data = on_control, .closed = on_control_closed };

static void on_found(struct sock_lookup *l)
{
	struct ftp *f = container_of(l, struct ftp, lookup);
	if (l->err.code != 0) {
		fail(f, l->err.code, l->err.text);
		return;
	}
	f->server = l->addr;
	f->control = stream_connect(f->loop, &l->addr, f->tls, f->tls ? f->url->host : NULL, LIMIT_FETCH_STALL_US, &control_events, f);
}

int fetch_ftp(const char *url, const char *ca_pem, int fd, void (*progress)(void *arg, int64_t bytes, int64_t total), void *arg,
	      struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct tls_config config = { .verify = TLS_VERIFY_REQUIRED, .ca_pem = ca_pem, .resume = true };
	struct tls_ctx *tls = NULL;
	struct ftp_url u;
	if (!ftp_url_parse(&a, url, &u))
		return err_set(e, E_INVALID, "not a valid URL of a file");
	if (u.tls && (!ca_pem || tls_ctx_new(&config, &tls, e) != 0))
		return err_set(e, E_UNSUPPORTED,
			       "no CA certificates were found to verify '%s'; specify them with "
			       "the agent's --ca-bundle",
			       u.host);
	struct ftp f = { .loop = loop_new(), .url = &u, .tls = tls, .fd = fd, .progress = progress, .arg = arg };
	f.told_us = loop_now_us(f.loop);
	alive(&f);
	sock_lookup_start(f.loop, &f.lookup, u.host, u.port, on_found);
	loop_run(f.loop);
	loop_timer_stop(&f.stall);
	sock_lookup_cancel(&f.lookup);
	stream_free(f.control);
	stream_free(f.data);
	tls_ctx_free(tls);
	loop_free(f.loop);
	return f.err.code ? err_set(e, f.err.code, "%s", f.err.text) : 0;
}
