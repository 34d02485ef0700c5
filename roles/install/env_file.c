/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/install/env_file.h"

#include "net/base/buf.h"

static struct str trimmed(struct str line)
{
	line.len -= str_ends(line, STR("\r"));
	return str_trim(line);
}

/* Append one line of a value. Returns whether it ends with a backslash that continues it. */
static bool add_line(struct buf *out, struct str line, char quote, bool *open)
{
	for (size_t i = 0; i < line.len; i++) {
		bool escape = line.p[i] == '\\' && quote != '\'';
		if (escape && i + 1 == line.len)
			return true;
		if (escape && quote && strchr("\"\\$`", line.p[i + 1]))
			i++;
		else if (quote && line.p[i] == quote)
			*open = out->len == 0 || (!*open && i + 1 < line.len);
		buf_putc(out, line.p[i]);
	}
	return false;
}

/* A value goes on in the next line after a backslash, or while its quote is open. */
static struct str read_value(struct buf *out, struct str line, struct str *rest)
{
	char quote = line.len > 0 && (line.p[0] == '"' || line.p[0] == '\'') ? line.p[0] : '\0';
	for (bool open = false;;) {
		bool joined = add_line(out, line, quote, &open);
		if ((!joined && !open) || !rest->p)
			break;
		if (!joined)
			buf_putc(out, '\n');
		line = str_cut(rest, '\n');
		line.len -= str_ends(line, STR("\r"));
	}
	struct str value = str_trim(buf_view(out));
	bool quoted = quote && value.len >= 2 && value.p[value.len - 1] == quote;
	return quoted ? str_n(value.p + 1, value.len - 2) : value;
}

char *env_file_next(struct arena *a, struct str *rest)
{
	AUTO_BUF struct buf text = BUF_INIT;
	while (rest->p && rest->len > 0) {
		struct str line = trimmed(str_cut(rest, '\n'));
		if (str_find(line, '=') <= 0 || line.p[0] == '#' || line.p[0] == ';')
			continue;
		struct str name = str_trim(str_cut(&line, '='));
		struct str value = read_value(&text, str_trim(line), rest);
		return arena_printf(a, STR_FMT "=" STR_FMT, STR_ARG(name), STR_ARG(value));
	}
	return NULL;
}
