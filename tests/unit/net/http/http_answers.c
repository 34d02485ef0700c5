/* SPDX-License-Identifier: Apache-2.0 */
/* What the parser takes of servers: as much as HAProxy, browsers and curl do, which is more than it takes of clients. */
#include "net/http/parser.h"
#include "tests/lib/test.h"

/* "status reason|body|trailers", or "refused"; given a few bytes at a time. */
static const char *read_in(const char *bytes, bool answer, size_t step)
{
	static struct buf out = BUF_INIT;
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct http_parser p = { .no_body = false };
	struct http_head head;
	size_t len = strlen(bytes), at = 0, end = 0;
	enum http_parsed ev = PARSED_MORE;
	buf_reset(&out);
	http_parser_init(&p, answer, false);
	while (ev != PARSED_END && ev != PARSED_BROKEN) {
		size_t taken;
		if (ev == PARSED_MORE && end == len) {
			ev = http_parser_eof(&p);
			continue;
		}
		end = ev == PARSED_MORE ? MIN(len, end + step) : end;
		ev = http_parser_step(&p, (const uint8_t *)bytes + at, end - at, &taken);
		at += taken;
		if (ev == PARSED_HEAD) {
			http_parser_head(&p, &a, &head);
			buf_printf(&out, "%d " STR_FMT "|", p.ll.status_code, STR_ARG(head.target));
		} else if (ev == PARSED_BODY) {
			buf_str(&out, p.piece);
		}
	}
	if (ev == PARSED_BROKEN) {
		buf_reset(&out);
		buf_puts(&out, "refused");
	} else {
		struct http_headers trailers = http_parser_trailers(&p, &a);
		buf_putc(&out, '|');
		for (size_t i = 0; i < trailers.count; i++)
			buf_printf(&out, STR_FMT "=" STR_FMT ";", STR_ARG(trailers.rows[i].name), STR_ARG(trailers.rows[i].value));
	}
	http_parser_fini(&p);
	return buf_cstr(&out);
}

#define OK "HTTP/1.1 200 OK\r\n"

TEST(http_answers, odd_ones_are_taken_as_haproxy_takes_them)
{
	static const struct { const char *bytes, *read; } rows[] = {
		{ OK "Content-Length: 2\r\n\r\nok",                                       "200 OK|ok|" },
		{ OK "Content-Length: 2\r\nContent-Length: 2\r\n\r\nok",                  "200 OK|ok|" },
		{ OK "Content-Length: 2\r\nX: y\r\ncontent-length: 2\r\n\r\nok",          "200 OK|ok|" },
		{ OK "Content-Length: 2\r\nContent-Length: 3\r\n\r\nok",                  "refused" },
		{ OK "Content-Length: 9\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n", "200 OK|ok|" },
		{ OK "Transfer-Encoding: chunked\r\nContent-Length: 9\r\n\r\n2\r\nok\r\n0\r\n\r\n", "200 OK|ok|" },
		{ "HTTP/1.1 200 OK\nContent-Length: 2\nX: y\n\nok",                       "200 OK|ok|" },
		{ "HTTP/1.1 404 No page here\r\nContent-Length: 0\r\n\r\n",               "404 No page here||" },
		{ "HTTP/1.1 200\r\nContent-Length: 2\r\n\r\nok",                          "200 |ok|" },
		{ OK "Transfer-Encoding: chunked\r\n\r\n2 \r\nok\r\n0\r\nA: b\r\nC: d\r\n\r\n", "200 OK|ok|A=b;C=d;" },
		{ OK "\r\nuntil the end",                                                 "200 OK|until the end|" },
		{ "this is no HTTP\r\n\r\n",                                              "refused" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		for (size_t step = 1; step < 200; step = step * 3 + 1)
			EQ_STR(read_in(rows[i].bytes, true, step), rows[i].read);
}

#define POST "POST / HTTP/1.1\r\nHost: x\r\n"

TEST(http_answers, clients_may_not_send_such_things)
{
	static const char *const bad[] = {
		POST "Content-Length: 2\r\nContent-Length: 2\r\n\r\nok",
		POST "Content-Length: 9\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n",
		"POST / HTTP/1.1\nHost: x\nContent-Length: 2\n\nok",
		POST "Transfer-Encoding: chunked\r\n\r\n2 \r\nok\r\n0\r\n\r\n",
	};
	for (size_t i = 0; i < ARRAY_LEN(bad); i++)
		EQ_STR(read_in(bad[i], false, 1000), "refused");
}
