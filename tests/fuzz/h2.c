/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A client of HTTP/2 that sends anything: what comes out as HTTP/1.1 has to be whole requests, whose answers go back. The first byte says in
 * which steps the rest arrives, and whether the preface and SETTINGS stand in front of it.
 */
#include "net/http/h2.h"
#include "net/http/parser.h"

/* Serves HTTP/1.1: answers each request with its body. */
struct server {
	struct stream *s;
	struct http_parser parser;
	struct buf body;
};

static void server_free(struct server *v)
{
	stream_free(v->s);
	http_parser_fini(&v->parser);
	buf_fini(&v->body);
	free(v);
}

static void answer(struct server *v)
{
	AUTO_BUF struct buf out = BUF_INIT;
	bool chunked = v->body.len % 2;
	(void)buf_puts(&out, "HTTP/1.1 103 Early Hints\r\nLink: x\r\n\r\nHTTP/1.1 200 OK\r\nX-Any: y\r\n");
	if (chunked)
		(void)buf_printf(&out, "Transfer-Encoding: chunked\r\n\r\n%zx\r\n", v->body.len);
	else
		(void)buf_printf(&out, "Content-Length: %zu\r\n\r\n", v->body.len);
	(void)buf_str(&out, buf_view(&v->body));
	if (chunked)
		(void)buf_puts(&out, "\r\n0\r\nX-Trailer: z\r\n\r\n");
	stream_write(v->s, out.data, out.len);
	buf_reset(&v->body);
	http_parser_next(&v->parser, false, false);
}

static void server_data(struct stream *s)
{
	struct server *v = stream_arg(s);
	struct buf *in = stream_in(s);
	enum http_parsed ev = PARSED_BODY;
	size_t at = 0, taken;
	while (ev != PARSED_MORE && ev != PARSED_BROKEN) {
		ev = http_parser_step(&v->parser, at < in->len ? in->data + at : NULL, in->len - at, &taken);
		at += taken;
		if (ev == PARSED_HEAD) {
			AUTO_ARENA struct arena a = ARENA_INIT;
			struct http_head head;
			http_parser_head(&v->parser, &a, &head);
		} else if (ev == PARSED_BODY) {
			(void)buf_str(&v->body, v->parser.piece);
		} else if (ev == PARSED_END) {
			answer(v);
		}
	}
	buf_drop(in, at);
	if (ev == PARSED_BROKEN)
		server_free(v);                  /* what the parser refuses, servers refuse too */
}

static void server_eof(struct stream *s) { server_free(stream_arg(s)); }
static void server_closed(struct stream *s, const struct err *e UNUSED) { server_free(stream_arg(s)); }

static void on_request(void *arg UNUSED, struct stream *client)
{
	static const struct stream_events events = { .data = server_data, .eof = server_eof, .closed = server_closed };
	struct server *v = xcalloc(1, sizeof(*v));
	v->s = client;
	buf_init(&v->body, MIB);
	http_parser_init(&v->parser, false, false);
	stream_set(client, &events, v);
}

static void on_gone(void *arg) { *(bool *)arg = true; }

static void client_data(struct stream *s) { buf_drop(stream_in(s), stream_in(s)->len); }
static void client_closed(struct stream *s UNUSED, const struct err *e UNUSED) { }

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	static const struct h2_events events = { .request = on_request, .closed = on_gone };
	static const struct stream_events client_events = { .data = client_data, .closed = client_closed };
	static const char begin[] = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\4\0\0\0\0\0";
	struct loop_virtual v = { .now_us = SEC, .unix_us = SEC };
	bool gone = false;
	if (len < 1)
		return 0;
	struct loop *l = loop_new_virtual(&v, 1);
	struct stream *net, *client = stream_pair(l, false, &client_events, NULL, &net);
	struct h2 *h = h2_server(net, MINUTE, MINUTE, &events, &gone);
	size_t step = 1 + (data[0] & 127);
	if (data[0] & 128)
		stream_write(client, begin, sizeof(begin) - 1);
	for (size_t at = 1; at < len; at += step) {
		stream_write(client, data + at, MIN(step, len - at));
		loop_virtual_turn(l);
	}
	for (int i = 0; i < 5; i++) {
		v.now_us += MINUTE;
		loop_virtual_turn(l);
		loop_virtual_turn(l);
	}
	if (!gone)
		h2_free(h);
	stream_free(client);
	for (int i = 0; i < 3; i++)
		loop_virtual_turn(l);            /* servers hear of it */
	loop_free(l);
	return 0;
}
