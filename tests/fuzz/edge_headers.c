/* SPDX-License-Identifier: Apache-2.0 */
/* Any text as a header rule and as a template: the head stays one head, with its framing. */
#include "roles/discovery/edge_headers.h"
#include "roles/discovery/edge_rules.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len);
int LLVMFuzzerTestOneInput(const uint8_t *data, size_t len)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf head = BUF_INIT;
	const struct str text = str_n((const char *)data, len);
	const struct str facts[EDGE_FACTS] = { STR("::1"), STR("80"), STR("a") };
	struct edge_rules r = { 0 };
	(void)edge_headers_add(&a, &r.request_headers, text);
	(void)edge_template_apply(&a, &r, text);
	(void)buf_puts(&head, "GET / HTTP/1.1\r\nContent-Length: 1\r\nA: b\r\n\r\n");
	edge_headers_apply(&head, r.request_headers, facts);
	const char *result = buf_cstr(&head);
	assert(cstr_starts(result, "GET / HTTP/1.1\r\nContent-Length: 1\r\n"));
	assert(strstr(result, "\r\n\r\n") == result + head.len - 4);
	return 0;
}
