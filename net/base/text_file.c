/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/text_file.h"

#include "net/base/array.h"
#include "net/base/buf.h"
#include "net/base/parse.h"

#define APOSTROPHE "'\\''"

static struct str without_prefix(struct str s, struct str prefix)
{
	return str_starts(s, prefix) ? str_from(s, prefix.len) : s;
}

struct str text_file_without_bom(struct str text)
{
	return without_prefix(text, STR(TEXT_FILE_BOM));
}

struct str text_file_bare_value(struct str rest_of_line)
{
	const char *comment = memmem(rest_of_line.p, rest_of_line.len, " #", 2);
	return str_trim(comment ? str_head(rest_of_line, (size_t)(comment - rest_of_line.p))
				: rest_of_line);
}

static bool is_empty_or_comment(struct str rest)
{
	size_t blanks = 0;
	while (blanks < rest.len && (rest.p[blanks] == ' ' || rest.p[blanks] == '\t'))
		blanks++;
	return blanks == rest.len || (blanks > 0 && rest.p[blanks] == '#');
}

/* Returns false if the quote is not closed. */
static bool put_quoted(struct buf *out, struct str value)
{
	for (struct str rest = str_from(value, 1); rest.len > 0;) {
		const bool is_escape = str_starts(rest, STR(APOSTROPHE));
		if (!is_escape && rest.p[0] == value.p[0] && is_empty_or_comment(str_from(rest, 1)))
			return true;
		buf_putc(out, rest.p[0]);
		rest = str_from(rest, is_escape ? strlen(APOSTROPHE) : 1);
	}
	return false;
}

static bool put_assignment(struct buf *out, struct str line)
{
	struct str name, value;
	if (!parse_pair(without_prefix(line, STR("export ")), &name, &value))
		return false;
	buf_printf(out, STR_FMT "=", STR_ARG(name));
	if (str_starts(str_trim(value), STR("'")) || str_starts(str_trim(value), STR("\"")))
		return put_quoted(out, str_trim(value));
	buf_str(out, text_file_bare_value(value));
	return true;
}

int text_file_assignments(struct arena *a, struct str text, struct assignments *out, struct err *e)
{
	struct assignments all = { 0 };
	size_t room = 0;
	if (!str_is_text(text))
		return err_set(e, E_INVALID, "it is not text; save it as UTF-8");
	struct str rest = text_file_without_bom(text);
	const char line_end = str_find(rest, '\n') >= 0 ? '\n' : '\r';
	for (int number = 1; rest.len > 0; number++) {
		AUTO_BUF struct buf row = BUF_INIT;
		struct str line = str_cut(&rest, line_end);
		line = str_trim(str_head(line, line.len - str_ends(line, STR("\r"))));
		if (line.len == 0 || line.p[0] == '#')
			continue;
		if (!put_assignment(&row, line))
			return err_set(e, E_INVALID, "line %d is not NAME='VALUE'; correct it",
				       number);
		ARRAY_GROW_IN(a, all.rows, all.count, room, 8);
		all.rows[all.count++] = arena_str(a, buf_view(&row));
	}
	*out = all;
	return 0;
}
