/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/edge/detour.h"

#include "tests/lib/test.h"

#define VISITOR 0xc6336407

static const uint8_t secret[32] = { 1 }, foreign[32] = { 2 };

static struct buf line_at(int64_t unix_us)
{
	struct buf line = BUF_INIT;
	struct edge_client visitor = edge_client_new(VISITOR, 4711);
	visitor.to = edge_client_new(0xcb007101, 443).ip;
	visitor.to_port = 443;
	edge_detour_write(secret, unix_us, &visitor, &line);
	return line;
}

TEST(edge_detour, the_line_names_the_visitor_once_it_is_whole)
{
	AUTO_BUF struct buf line = line_at(DAY);
	struct edge_client seen = { 0 };
	const size_t length = line.len;
	buf_printf(&line, "GET / HTTP/1.1\r\n");
	for (size_t part = 1; part < length; part++)
		EQ_INT(edge_detour_read(secret, DAY, str_head(buf_view(&line), part), &seen), 0);
	EQ_INT(edge_detour_read(secret, DAY, buf_view(&line), &seen), length);
	EQ_INT(edge_client_ip4(&seen), VISITOR);
	EQ_INT(seen.port, 4711);
}

TEST(edge_detour, a_changed_foreign_or_old_line_does_not_count)
{
	AUTO_BUF struct buf line = line_at(DAY);
	struct edge_client seen = { 0 };
	EQ_INT(edge_detour_read(foreign, DAY, buf_view(&line), &seen), -1);
	EQ_INT(edge_detour_read(secret, DAY + 61 * SEC, buf_view(&line), &seen), -1);
	EQ_INT(edge_detour_read(secret, DAY - 61 * SEC, buf_view(&line), &seen), -1);
	for (size_t i = 0; i + 1 < line.len; i++) {
		line.data[i] ^= 1;
		EQ_INT(edge_detour_read(secret, DAY, buf_view(&line), &seen), -1);
		line.data[i] ^= 1;
	}
	EQ_INT(seen.port, 0);
}
