/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/terminal/print.h"

#include <stdarg.h>

/* Returns the number of bytes, or EOF. */
static int put_raw(FILE *to, struct str bytes)
{
	return fwrite(bytes.p, 1, bytes.len, to) == bytes.len ? (int)bytes.len : EOF;
}

static int put(FILE *to, struct str text)
{
	if (to != stdout && to != stderr)
		return put_raw(to, text);
	AUTO_FREE char *escaped = text_escape(text);
	return put_raw(to, str_of(escaped));
}

int term_fputs(const char *text, FILE *to)
{
	return put(to, str_of(text));
}

int term_puts(const char *text)
{
	return put(stdout, str_of(text)) == EOF ? EOF : putchar('\n');
}

int term_fprintf(FILE *to, const char *fmt, ...)
{
	char *text;
	va_list ap;
	va_start(ap, fmt);
	const int len = vasprintf(&text, fmt, ap);
	va_end(ap);
	if (len < 0)
		return EOF;
	const int written = put(to, str_n(text, (size_t)len));
	free(text);
	return written;
}

void term_print(FILE *to, bool on, enum colour c, const char *text)
{
	AUTO_BUF struct buf painted = BUF_INIT;
	AUTO_FREE char *escaped = text_escape(str_of(text));
	term_paint(&painted, on, c, escaped);
	(void)put_raw(to, str_of(buf_cstr(&painted))); /* the stream remembers a failure */
}

void term_erase(FILE *to, size_t rows)
{
	for (size_t row = 1; row < rows; row++)
		(void)put_raw(to, STR("\033[A"));
	if (rows > 0)
		(void)put_raw(to, STR("\r\033[J"));
}
