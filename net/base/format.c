/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/format.h"

#include <limits.h>
#include <stdio.h>

struct formatted {
	char *out;
	size_t size;
	size_t len;                  /* also counts what did not fit */
};

static void put(struct formatted *f, const char *text, size_t len)
{
	if (f->len < f->size)
		memcpy(f->out + f->len, text, MIN(len, f->size - f->len));
	f->len += len;
}

static void put_number(struct formatted *f, unsigned n)
{
	char digits[10], *end = digits + sizeof(digits), *at = end;
	do
		*--at = (char)('0' + n % 10);
	while ((n /= 10) > 0);
	put(f, at, (size_t)(end - at));
}

/* max is negative if there is no limit. */
static void put_string(struct formatted *f, const char *text, int max)
{
	text = text ? text : "(null)";
	put(f, text, max < 0 ? strlen(text) : strnlen(text, (size_t)max));
}

/* Returns false at a conversion that only libc knows. */
static bool put_all(struct formatted *f, const char *fmt, va_list ap)
{
	for (; *fmt; fmt++) {
		if (*fmt != '%') {
			put(f, fmt, 1);
		} else if (*++fmt == 's') {
			put_string(f, va_arg(ap, const char *), -1);
		} else if (*fmt == 'u') {
			put_number(f, va_arg(ap, unsigned));
		} else if (fmt[0] == '.' && fmt[1] == '*' && fmt[2] == 's') {
			int max = va_arg(ap, int);
			put_string(f, va_arg(ap, const char *), max);
			fmt += 2;
		} else {
			return false;
		}
	}
	return f->len <= INT_MAX;
}

int format_list(char *out, size_t size, const char *fmt, va_list ap)
{
	struct formatted f = { out, size, 0 };
	va_list first;
	va_copy(first, ap);
	bool done = put_all(&f, fmt, first);
	va_end(first);
	if (!done)
		return vsnprintf(out, size, fmt, ap);
	if (size > 0)
		out[MIN(f.len, size - 1)] = '\0';
	return (int)f.len;
}

int format_text(char *out, size_t size, const char *fmt, ...)
{
	va_list ap;
	va_start(ap, fmt);
	int n = format_list(out, size, fmt, ap);
	va_end(ap);
	return n;
}
