/* SPDX-License-Identifier: Apache-2.0 */
/* Terminal helpers. Widths come from tables of the Unicode ranges that take two columns or none. */
#include "roles/terminal/term.h"

#include <stdio.h>
#include <sys/ioctl.h>
#include <termios.h>

bool term_coloured(int fd)
{
	const char *no = getenv("NO_COLOR"), *term = getenv("TERM");
	return isatty(fd) && !(no && no[0]) && !cstr_eq(term, "dumb");
}

size_t term_columns(int fd)
{
	struct winsize size;
	return isatty(fd) && ioctl(fd, TIOCGWINSZ, &size) == 0 ? size.ws_col : 0;
}

int term_ask(const char *question, bool hidden, char **out, struct err *e)
{
	char line[1024];
	struct termios shown, silent;
	hidden = hidden && tcgetattr(STDIN_FILENO, &shown) == 0;
	(void)fprintf(stderr, "%s: ", question);
	if (hidden) {
		silent = shown;
		silent.c_lflag &= ~(tcflag_t)ECHO;
		(void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent);
	}
	const char *got = fgets(line, sizeof(line), stdin);
	if (hidden) {
		(void)tcsetattr(STDIN_FILENO, TCSAFLUSH, &shown);
		(void)fputc('\n', stderr);
	}
	if (!got)
		return err_set(e, E_USAGE, "no input for the prompt '%s'", question);
	line[strcspn(line, "\r\n")] = '\0';
	*out = xstrdup(line);
	return 0;
}

void term_paint(struct buf *out, bool on, enum colour c, const char *s)
{
	static const char *const begin[] = {
		[COLOUR_BOLD] = "\033[1m", [COLOUR_DIM] = "\033[2m", [COLOUR_RED] = "\033[31m", [COLOUR_GREEN] = "\033[32m",
		[COLOUR_YELLOW] = "\033[33m", [COLOUR_BLUE] = "\033[34m",
	};
	bool paint = on && c != COLOUR_NONE;
	buf_printf(out, "%s%s%s", paint ? begin[c] : "", s, paint ? "\033[0m" : "");
}

struct code_range {
	uint32_t first, last;
};

static const struct code_range combining[] = {
	{ 0x0300, 0x036f }, { 0x0483, 0x0489 }, { 0x0591, 0x05bd }, { 0x0610, 0x061a }, { 0x064b, 0x065f }, { 0x0e31, 0x0e31 },
	{ 0x0e34, 0x0e3a }, { 0x0e47, 0x0e4e }, { 0x1ab0, 0x1aff }, { 0x1dc0, 0x1dff }, { 0x200b, 0x200f }, { 0x20d0, 0x20ff },
	{ 0x2060, 0x2064 }, { 0xfe00, 0xfe0f }, { 0xfe20, 0xfe2f }, { 0xfeff, 0xfeff }, { 0x1f3fb, 0x1f3ff }, { 0xe0100, 0xe01ef },
};
static const struct code_range wide[] = {
	{ 0x1100, 0x115f }, { 0x231a, 0x231b }, { 0x23e9, 0x23ec }, { 0x2614, 0x2615 }, { 0x26a1, 0x26a1 }, { 0x2705, 0x2705 },
	{ 0x270a, 0x270b }, { 0x2728, 0x2728 }, { 0x274c, 0x274c }, { 0x2753, 0x2755 }, { 0x2795, 0x2797 }, { 0x2e80, 0x303e },
	{ 0x3041, 0x33ff }, { 0x3400, 0x4dbf }, { 0x4e00, 0x9fff }, { 0xa000, 0xa4cf }, { 0xa960, 0xa97f }, { 0xac00, 0xd7a3 },
	{ 0xf900, 0xfaff }, { 0xfe30, 0xfe6f }, { 0xff00, 0xff60 }, { 0xffe0, 0xffe6 }, { 0x1f300, 0x1f64f }, { 0x1f680, 0x1f6ff },
	{ 0x1f900, 0x1f9ff }, { 0x20000, 0x3fffd },
};

static bool is_in(const struct code_range *ranges, size_t count, uint32_t c)
{
	for (size_t i = 0; i < count; i++)
		if (c >= ranges[i].first && c <= ranges[i].last)
			return true;
	return false;
}

static size_t width_of(uint32_t c)
{
	return is_in(combining, ARRAY_LEN(combining), c) ? 0 : is_in(wide, ARRAY_LEN(wide), c) ? 2 : 1;
}

/*
 * Decode the first character of s and return its length. An invalid UTF-8 byte counts as one
 * character.
 */
static size_t next(const char *s, uint32_t *out)
{
	static const uint8_t lead_bits[] = { 0, 0x7f, 0x1f, 0x0f, 0x07 };
	size_t len = str_utf8_len(str_of(s));
	if (len == 0) {
		*out = '?';
		return 1;
	}
	*out = (uint8_t)s[0] & lead_bits[len];
	for (size_t i = 1; i < len; i++)
		*out = *out << 6 | ((uint8_t)s[i] & 0x3f);
	return len;
}

size_t text_fit(const char *s, size_t columns)
{
	size_t at = 0, used = 0;
	uint32_t c;
	while (s[at]) {
		size_t len = next(s + at, &c);
		used += width_of(c);
		if (used > columns)
			break;
		at += len;
	}
	return at;
}

size_t text_width(const char *s)
{
	size_t n = 0;
	uint32_t c;
	while (*s) {
		s += next(s, &c);
		n += width_of(c);
	}
	return n;
}

size_t text_control_length(struct str s)
{
	const uint8_t first = (uint8_t)s.p[0], second = s.len > 1 ? (uint8_t)s.p[1] : 0;
	if (first == '\t' || first == '\n' || (first == '\r' && second == '\n'))
		return 0;
	if (first < ' ' || first == 0x7f)
		return 1;
	return first == 0xc2 && second >= 0x80 && second < 0xa0 ? 2 : 0;     /* U+009B is ESC [ */
}

static char *escape(struct str text, bool one_line)
{
	const size_t spelled = strlen("\\u001b");
	size_t room = text.len + 1;
	for (size_t i = 0; i < text.len; i++)
		room += (uint8_t)text.p[i] < ' ' || text_control_length(str_from(text, i)) > 0 ? spelled : 0;
	char *out = xmalloc(room), *at = out;
	while (text.len > 0) {
		const char c = text.p[0];
		const size_t len = one_line && c == '\r' ? 1 : text_control_length(text);
		if (len > 0)
			at += snprintf(at, spelled + 1, "\\u%04x", (uint8_t)text.p[len - 1]);
		else if (one_line && (c == '\n' || c == '\t'))
			at = stpcpy(at, c == '\n' ? "\\n" : "\\t");
		else
			*at++ = c;
		text = str_from(text, MAX(len, (size_t)1));
	}
	*at = '\0';
	return out;
}

char *text_escape(struct str text) { return escape(text, false); }
char *text_escape_line(struct str text) { return escape(text, true); }
