/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/cli/log_entry.h"

#include <ctype.h>

/* Pairs of a character and its escape letter. Other control characters become \u00xx. */
static const char escapes[] = "\"\"\\\\\bb\ff\nn\rr\tt";

void log_entry_write(struct buf *out, bool is_err, struct str text, const char *time)
{
	(void)buf_puts(out, "{\"log\":\"");
	size_t start = 0;
	for (size_t i = 0; i < text.len; i++) {
		const char c = text.p[i], *esc = escapes;
		if ((uint8_t)c >= 0x20 && c != '"' && c != '\\')
			continue;
		(void)buf_append(out, text.p + start, i - start);
		while (*esc && *esc != c)
			esc += 2;
		if (*esc)
			(void)buf_append(out, (const char[]){ '\\', esc[1] }, 2);
		else
			(void)buf_printf(out, "\\u%04x", (uint8_t)c);
		start = i + 1;
	}
	(void)buf_append(out, text.p + start, text.len - start);
	(void)buf_printf(out, "\",\"stream\":\"%s\",\"time\":\"%s\"}\n", is_err ? "stderr" : "stdout", time);
}

static int digit(char c) { return isdigit((unsigned char)c) ? c - '0' : isxdigit((unsigned char)c) ? (c | 0x20) - 'a' + 10 : -1; }

/* Decodes an escape such as "\u0007" at text.p[0]. We write these only for control characters. */
static bool read_code(struct str text, struct buf *out)
{
	int value = 0;
	for (size_t i = 2; i < 6; i++) {
		int d = i < text.len ? digit(text.p[i]) : -1;
		if (d < 0)
			return false;
		value = 16 * value + d;
	}
	return value < 0x80 && buf_putc(out, (char)value);
}

/* Unescapes a string. *text starts after the opening quote and is left after the closing one. */
static bool read_text(struct str *text, struct buf *out)
{
	while (text->len > 0 && text->p[0] != '"') {
		size_t plain = 0, used = 2;
		while (plain < text->len && text->p[plain] != '"' && text->p[plain] != '\\')
			plain++;
		(void)buf_append(out, text->p, plain);
		*text = str_from(*text, plain);
		if (text->len > 0 && text->p[0] == '"')
			break;
		if (text->len < 2)
			return false;
		const char *esc = escapes + 1;
		while (esc[-1] && *esc != text->p[1])
			esc += 2;
		if (text->p[1] == 'u' && (used = 6) && !read_code(*text, out))
			return false;
		if (text->p[1] != 'u' && (!esc[-1] || !buf_putc(out, esc[-1])))
			return false;
		*text = str_from(*text, used);
	}
	if (text->len == 0)
		return false;
	*text = str_from(*text, 1);
	return true;
}

static bool skip(struct str *text, struct str word)
{
	bool there = str_starts(*text, word);
	*text = there ? str_from(*text, word.len) : *text;
	return there;
}

bool log_entry_read(struct str line, struct output_entry *out)
{
	buf_reset(&out->text);
	if (!skip(&line, STR("{\"log\":\"")) || !read_text(&line, &out->text) || !skip(&line, STR(",\"stream\":\"")))
		return false;
	out->is_err = str_starts(line, STR("stderr"));
	(void)str_cut(&line, '"');
	if (!line.p || !skip(&line, STR(",\"time\":\"")))
		return false;
	out->time = str_cut(&line, '"');
	return line.p != NULL;
}
