/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/edge/head.h"
#include "tests/lib/test.h"

static const char *request(struct buf *out, const struct http_header *rows, size_t count, struct edge_request r)
{
	struct http_headers headers = { (struct http_header *)(uintptr_t)rows, count };
	r.method = STR("GET");
	r.target = STR("/x?y");
	r.host = STR("a.example");
	r.headers = &headers;
	r.peer = STR("10.1.1.1");
	r.port = STR("80");
	edge_head_request(out, &r);
	return buf_cstr(out);
}
#define H(name, value) { { name, sizeof(name) - 1 }, { value, sizeof(value) - 1 } }
#define REQUEST(out, spec, ...) \
	({ \
		const struct http_header rows_[] = { __VA_ARGS__ }; \
		request((out), rows_, ARRAY_LEN(rows_), (struct edge_request)spec); \
	})
#define SPEC(...) { __VA_ARGS__ }

TEST(edge_head, hop_by_hop_fields_and_those_named_by_connection_end_here)
{
	AUTO_BUF struct buf out = BUF_INIT;
	const char *got = REQUEST(&out, SPEC(.body_length = 0), H("Host", "a.example"), H("Connection", "close, X-Hop"), H("x-hop", "1"),
				  H("Keep-Alive", "5"), H("TE", "trailers"), H("Proxy-Connection", "x"), H("Transfer-Encoding", "chunked"),
				  H("Upgrade", "h2c"), H("HTTP2-Settings", "x"), H("Trailer", "x"), H("Accept", "*/*"));
	EQ_STR(got, "GET /x?y HTTP/1.1\r\nHost: a.example\r\nTrailer: x\r\nAccept: */*\r\nX-Forwarded-For: 10.1.1.1\r\nX-Forwarded-Port: 80\r\n\r\n");
}

TEST(edge_head, forwarded_fields_are_those_of_marathon_lb)
{
	AUTO_BUF struct buf out = BUF_INIT, tls = BUF_INIT;
	const char *got = REQUEST(&out, SPEC(.body_length = 0), H("X-Forwarded-For", "9.9.9.9"), H("X-Forwarded-Port", "1"),
				  H("X-Forwarded-Proto", "https"));
	EQ_STR(got, "GET /x?y HTTP/1.1\r\nHost: a.example\r\nX-Forwarded-For: 9.9.9.9\r\nX-Forwarded-Proto: https\r\n"
		    "X-Forwarded-For: 10.1.1.1\r\nX-Forwarded-Port: 80\r\n\r\n");
	got = REQUEST(&tls, SPEC(.tls = true), H("X-Forwarded-Proto", "http"));
	EQ_STR(got, "GET /x?y HTTP/1.1\r\nHost: a.example\r\nX-Forwarded-For: 10.1.1.1\r\nX-Forwarded-Port: 80\r\nX-Forwarded-Proto: https\r\n\r\n");
}

TEST(edge_head, framing_is_written_anew)
{
	AUTO_BUF struct buf a = BUF_INIT, b = BUF_INIT, c = BUF_INIT;
	HAS(REQUEST(&a, SPEC(.body_length = 12), H("Content-Length", "012")), "\r\nContent-Length: 12\r\n\r\n");
	HAS(REQUEST(&b, SPEC(.body_length = -1), H("Transfer-Encoding", "gzip, chunked")), "\r\nTransfer-Encoding: chunked\r\n\r\n");
	HAS(REQUEST(&c, SPEC(.body_length = 0), H("Content-Length", "0")), "\r\nContent-Length: 0\r\n\r\n");
}

TEST(edge_head, our_cookie_stays_between_client_and_edge)
{
	AUTO_BUF struct buf a = BUF_INIT, b = BUF_INIT, c = BUF_INIT;
	const struct http_header rows[] = { H("Cookie", "x=1; mesosphere_server_id=abc; y=2") };
	struct http_headers headers = { (struct http_header *)(uintptr_t)rows, 1 };
	EQ_STR(edge_cookie(&headers), "abc");
	HAS(REQUEST(&a, SPEC(.sticky = true), H("Cookie", "x=1; mesosphere_server_id=abc; y=2")), "\r\nCookie: x=1; y=2\r\n");
	EQ_STR(REQUEST(&b, SPEC(.sticky = true), H("Cookie", "mesosphere_server_id=abc")),
	       "GET /x?y HTTP/1.1\r\nHost: a.example\r\nX-Forwarded-For: 10.1.1.1\r\nX-Forwarded-Port: 80\r\n\r\n");
	HAS(REQUEST(&c, SPEC(.sticky = false), H("Cookie", "mesosphere_server_id=abc")), "\r\nCookie: mesosphere_server_id=abc\r\n");
}

static const char *answer(struct buf *out, const struct http_header *rows, size_t count, struct edge_answer a)
{
	struct http_headers headers = { (struct http_header *)(uintptr_t)rows, count };
	a.headers = &headers;
	edge_head_answer(out, &a);
	return buf_cstr(out);
}

TEST(edge_head, an_answer_says_how_the_clients_connection_goes_on)
{
	AUTO_BUF struct buf a = BUF_INIT, b = BUF_INIT, c = BUF_INIT, d = BUF_INIT;
	const struct http_header rows[] = { H("Server", "x"), H("Connection", "close"), H("Content-Length", "7") };
	EQ_STR(answer(&a, rows, 3, (struct edge_answer){ .status = 200, .framing = EDGE_LENGTH, .length = 7, .keep_alive = true }),
	       "HTTP/1.1 200 OK\r\nServer: x\r\nContent-Length: 7\r\n\r\n");
	EQ_STR(answer(&b, rows, 3, (struct edge_answer){ .status = 200, .framing = EDGE_NO_BODY, .keep_alive = true, .http10 = true }),
	       "HTTP/1.1 200 OK\r\nServer: x\r\nContent-Length: 7\r\nConnection: keep-alive\r\n\r\n");
	EQ_STR(answer(&c, rows, 2, (struct edge_answer){ .status = 404, .framing = EDGE_CHUNKED }),
	       "HTTP/1.1 404 Not Found\r\nServer: x\r\nTransfer-Encoding: chunked\r\nConnection: close\r\n\r\n");
	EQ_STR(answer(&d, rows, 1, (struct edge_answer){ .status = 204, .framing = EDGE_NO_BODY, .keep_alive = true, .cookie = "abc", .hsts = true }),
	       "HTTP/1.1 204 No Content\r\nServer: x\r\nStrict-Transport-Security: max-age=15768000\r\n"
	       "Set-Cookie: mesosphere_server_id=abc; path=/\r\nCache-Control: private\r\n\r\n");
}

TEST(edge_head, targets_are_paths_and_hosts_are_names)
{
	static const struct { const char *target, *path, *host; } good[] = {
		{ "/a", "/a", "" }, { "*", "*", "" }, { "http://b.example:8/c?d", "/c?d", "b.example:8" }, { "HTTPS://b/", "/", "b" },
		{ "http://b", "/", "b" }, { "http://b:8?c=/d", "/?c=/d", "b:8" },
	};
	static const char *const bad[] = { "", "a", "http://", "http://?b", "ftp://b/", "http://u@b/", "http:///x" };
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(good); i++) {
		struct str target = str_of(good[i].target), host = STR("");
		TRUE(edge_target(&a, &target, &host));
		EQ_STR(target, good[i].path);
		EQ_STR(host, good[i].host);
	}
	for (size_t i = 0; i < ARRAY_LEN(bad); i++) {
		struct str target = str_of(bad[i]), host = STR("");
		FALSE(edge_target(&a, &target, &host));
	}
	char room[16];
	struct str host;
	TRUE(edge_host(STR("EXAMPLE.com:80"), room, sizeof(room), &host));
	EQ_STR(host, "example.com");
	TRUE(edge_host(STR("[::1]:80"), room, sizeof(room), &host));
	EQ_STR(host, "[::1]");
	TRUE(edge_host(STR("0123456789abcdef"), room, sizeof(room), &host));
	FALSE(edge_host(STR("0123456789abcdefg"), room, sizeof(room), &host));
	FALSE(edge_host(STR(":80"), room, sizeof(room), &host));
}

TEST(edge_head, a_prefix_is_taken_off_whole_path_segments)
{
	static const struct { const char *target, *prefix, *out; } rows[] = {
		{ "/app/x?y", "/app", "/x?y" }, { "/app", "/app", "/" }, { "/app/", "/app", "/" }, { "/app?q", "/app", "/?q" },
		{ "/apple", "/app", "/apple" }, { "/other", "/app", "/other" }, { "*", "/app", "*" },
		{ "/App/X", "/app", "/X" },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct str out = edge_strip(&a, str_of(rows[i].target), rows[i].prefix);
		if (!str_eq_c(out, rows[i].out))
			FAIL("%s without %s is " STR_FMT, rows[i].target, rows[i].prefix, STR_ARG(out));
	}
}

TEST(edge_head, redirects_of_a_server_stay_below_its_path)
{
	static const struct { const char *location, *out; } rows[] = {
		{ "/login", "/app/login" }, { "/app/login", "/app/login" }, { "/", "/app/" }, { "login", "login" },
		{ "http://a.example/login", "/app/login" }, { "http://a.example:31005/app/x", "/app/x" },
		{ "http://a.example//b.example/", "http://a.example//b.example/" }, { "https://A.example:8443/x", "https://A.example:8443/app/x" },
		{ "http://b.example/login", "http://b.example/login" }, { "//b.example/x", "//b.example/x" }, { "mailto:a@b", "mailto:a@b" },
		{ "http://a.example", "http://a.example" }, { "", "" },
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		struct str out = edge_location(&a, str_of(rows[i].location), "/app", STR("a.example:80"));
		if (!str_eq_c(out, rows[i].out))
			FAIL("%s becomes " STR_FMT, rows[i].location, STR_ARG(out));
	}
}
