/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Heads from clients and from servers as the edge sends them on: what comes out is one message again, framed as the edge understood
 * it, and says nothing of hops, whatever stood in it. The first byte chooses request or answer and what is known of the connection.
 */
#include "net/http/parser.h"
#include "roles/edge/head.h"

/* The text is one head, and its body has that length. */
static void check(const struct buf *out, bool answer, bool no_body, int64_t length)
{
	struct http_parser p = { 0 };
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct http_head head;
	size_t taken;
	http_parser_init(&p, answer, no_body);
	p.forwards = !answer;
	enum http_parsed ev = http_parser_step(&p, out->data, out->len, &taken);
	if (ev == PARSED_BROKEN && out->len > LIMIT_HTTP_HEAD_BYTES - 1024) {
		http_parser_fini(&p);           /* our own fields made it too long for the next one */
		return;
	}
	if (ev == PARSED_BROKEN) {
		const char *why;
		int status = http_parser_refusal(&p, &why);
		assert(status == 431);          /* as many fields as may be, and ours */
		http_parser_fini(&p);
		return;
	}
	assert(ev == PARSED_HEAD);
	assert(taken == out->len);
	assert(no_body || http_parser_body_length(&p) == length);
	http_parser_head(&p, &a, &head);
	assert(!http_header_get(&head.headers, "Keep-Alive").p);
	assert(!http_header_get(&head.headers, "Proxy-Connection").p);
	assert(!http_header_get(&head.headers, "TE").p);
	http_parser_fini(&p);
}

static void request(struct http_parser *p, struct arena *a, uint8_t how)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct http_head head;
	char room[256];
	struct str host_lower;
	http_parser_head(p, a, &head);
	struct str target = head.target, host = http_header_get(&head.headers, "Host");
	if (!edge_target(a, &target, &host) || !host.p || !edge_host(host, room, sizeof(room), &host_lower))
		return;
	struct edge_request r = {
		.method = str_of(http_parser_method(p)), .target = target, .host = host_lower, .headers = &head.headers,
		.body_length = http_parser_body_length(p), .peer = STR("10.0.0.1"), .port = STR("80"), .tls = how & 2, .sticky = how & 4,
	};
	if (p->ll.method == HTTP_CONNECT || p->ll.http_major != 1)       /* conn.c refuses these */
		return;
	edge_head_request(&out, &r);
	check(&out, false, false, r.body_length);
}

static void answer(struct http_parser *p, struct arena *a, uint8_t how)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct http_head head;
	http_parser_head(p, a, &head);
	struct edge_answer r = { .status = p->ll.status_code, .headers = &head.headers, .keep_alive = how & 2, .cookie = how & 4 ? "abc" : NULL };
	r.length = http_parser_body_length(p);
	r.framing = r.status == 204 || r.status == 304 ? EDGE_NO_BODY : r.length >= 0 ? EDGE_LENGTH : EDGE_CHUNKED;
	if (r.status < 200 || r.status > 999)
		return;
	edge_head_answer(&out, &r);
	check(&out, true, r.framing == EDGE_NO_BODY, r.framing == EDGE_LENGTH ? r.length : -1);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct http_parser p = { 0 };
	AUTO_ARENA struct arena a = ARENA_INIT;
	size_t taken;
	if (size < 1)
		return 0;
	http_parser_init(&p, data[0] & 1, false);
	p.forwards = !(data[0] & 1) && (data[0] & 8);
	if (http_parser_step(&p, data + 1, size - 1, &taken) == PARSED_HEAD) {
		if (data[0] & 1)
			answer(&p, &a, data[0]);
		else
			request(&p, &a, data[0]);
	}
	http_parser_fini(&p);
	return 0;
}
