/* SPDX-License-Identifier: Apache-2.0 */
#include "net/http/parser.h"

#include "tests/lib/test.h"

/* At some of these offsets the head's buffer moves, which the sanitizers watch. */
TEST(http_parser, a_repeated_length_is_accepted_at_every_offset)
{
	for (int width = 1; width < 2100; width++) {
		AUTO_FREE char *head =
			xasprintf("HTTP/1.1 200 OK\r\nContent-Length: 5\r\nX: %0*d\r\n"
				  "Content-Length: 5\r\n\r\n",
				  width, 0);
		struct http_parser p = { 0 };
		size_t taken;
		http_parser_init(&p, true, false);
		EQ_INT(http_parser_step(&p, (const uint8_t *)head, strlen(head), &taken),
		       PARSED_HEAD);
		EQ_INT(http_parser_body_length(&p), 5);
		http_parser_fini(&p);
	}
}
