/* SPDX-License-Identifier: Apache-2.0 */
/* Prints --json output, coloured on a terminal. */
#include <stdio.h>

#include "roles/cli/cli.h"

/* Returns the offset after the JSON string that starts at `at`. */
static size_t string_end(struct str s, size_t at)
{
	for (at++; at < s.len && s.p[at] != '"'; at++)
		at += s.p[at] == '\\';
	return MIN(at + 1, s.len);
}

void json_paint(struct str text, struct buf *out)
{
	size_t at = 0;
	while (at < text.len) {
		size_t end = at + 1;
		enum colour colour = COLOUR_NONE;
		if (text.p[at] == '"') {
			end = string_end(text, at);
			colour = end < text.len && text.p[end] == ':' ? COLOUR_BLUE : COLOUR_GREEN;
		} else if (!strchr(" \n{}[],:", text.p[at])) {
			while (end < text.len && !strchr(" \n{}[],:", text.p[end]))
				end++;
			colour = COLOUR_YELLOW;
		}
		AUTO_FREE char *piece = str_dup(str_head(str_from(text, at), end - at));
		term_paint(out, true, colour, piece);
		at = end;
	}
}

static void put_json(struct buf *text)
{
	AUTO_BUF struct buf painted = BUF_INIT;
	if (!term_coloured(STDOUT_FILENO)) {
		puts(buf_cstr(text));
		return;
	}
	AUTO_FREE char *escaped = text_escape(buf_view(text));
	json_paint(str_of(escaped), &painted);
	buf_putc(&painted, '\n');
	(void)fwrite(painted.data, 1, painted.len, stdout);
}

void print_json(const yyjson_val *v)
{
	AUTO_BUF struct buf out = BUF_INIT;
	if (v)
		json_write(&out, v, true);
	else
		buf_puts(&out, "null");
	put_json(&out);
}

void json_list_add(struct json_list *l, const yyjson_val *v)
{
	buf_puts(&l->out, l->count++ > 0 ? ",\n" : "[\n");
	json_write(&l->out, v, true);
}

void json_list_print(struct json_list *l)
{
	buf_puts(&l->out, l->count > 0 ? "\n]" : "[]");
	put_json(&l->out);
}
