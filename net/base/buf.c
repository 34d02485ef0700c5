/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/buf.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>

#include "net/base/format.h"
#include "net/base/large.h"

#define BUF_FIRST 512                    /* most messages take one block */
#define BUF_ROUNDED 4096                 /* up to here a block has one of the cached sizes, as for a head with a token */
#define SPARE_SIZES 7                    /* BUF_FIRST and its doublings */
#define SPARE_BYTES ((size_t)(512 * KIB))      /* of each size: a turn may hold many buffers until its end */

/* Cached blocks, by size. musl would often unmap a freed block and map a new one for the next buffer. */
static thread_local struct buf_spares {
	void **head;                     /* each block starts with the address of the next */
	size_t count;
} spares[SPARE_SIZES];
static thread_local bool keeps_spares;

/* NULL: blocks of this size are not cached. */
static struct buf_spares *spares_of(size_t cap)
{
	for (size_t i = 0; keeps_spares && i < SPARE_SIZES; i++)
		if (cap == (size_t)BUF_FIRST << i)
			return &spares[i];
	return NULL;
}

static void *spare_take(struct buf_spares *s)
{
	void **block = s->head;
	s->head = *block;
	s->count--;
	return block;
}

void buf_keep_spares(bool on)
{
#ifndef __GLIBC__                        /* the sanitizers must see when a block is used after its end */
	keeps_spares = on;
	large_keep_spares(on);
#endif
	for (size_t i = 0; i < SPARE_SIZES && !on; i++)
		while (spares[i].count > 0)
			free(spare_take(&spares[i]));
}

static void block_free(struct buf *b)
{
	struct buf_spares *s = b->data ? spares_of(b->cap) : NULL;
	if (!s || s->count * b->cap >= SPARE_BYTES) {
		large_free(b->data, b->cap);
		return;
	}
	memcpy(b->data, (void *)&s->head, sizeof(s->head));
	s->head = (void **)b->data;
	s->count++;
}

static void block_resize(struct buf *b, size_t cap)
{
	struct buf_spares *s = spares_of(cap);
	if (s) {
		uint8_t *block = s->count > 0 ? spare_take(s) : xmalloc(cap);
		if (b->data)
			memcpy(block, b->data, b->cap);
		block_free(b);
		b->data = block;
	} else {
		b->data = large_resize(b->data, b->cap, cap);
	}
	b->cap = cap;
}

void buf_init(struct buf *b, size_t max) { *b = (struct buf){ .max = max }; }

void buf_fini(struct buf *b)
{
	block_free(b);
	*b = (struct buf){ .max = b->max };
}

void buf_reset(struct buf *b)
{
	b->len = 0;
	b->failed = false;
}

uint8_t *buf_room(struct buf *b, size_t len)
{
	size_t want;
	if (b->failed || ckd_add(&want, b->len, len) || want > b->max) {
		b->failed = true;
		return NULL;
	}
	if (want > b->cap || !b->data) {
		size_t cap = MAX(b->cap * 2, (size_t)BUF_FIRST);
		while (cap < want && want <= BUF_ROUNDED)
			cap *= 2;
		block_resize(b, MIN(MAX(cap, want), b->max));
	}
	return b->data + b->len;
}

void buf_grew(struct buf *b, size_t len)
{
	assert(len <= b->cap - b->len);
	b->len += len;
}

bool buf_append(struct buf *b, const void *data, size_t len)
{
	if (len == 0)
		return buf_ok(b);
	uint8_t *at = buf_room(b, len);
	if (!at)
		return false;
	memcpy(at, data, len);
	b->len += len;
	return true;
}

bool buf_puts(struct buf *b, const char *s) { return buf_append(b, s, strlen(s)); }
bool buf_str(struct buf *b, struct str s) { return buf_append(b, s.p, s.len); }
bool buf_putc(struct buf *b, char c) { return buf_append(b, &c, 1); }

bool buf_printf(struct buf *b, const char *fmt, ...)
{
	va_list ap, again;
	size_t spare = b->failed ? 0 : b->cap - b->len;
	va_start(ap, fmt);
	va_copy(again, ap);
	int n = format_list(spare > 0 ? (char *)b->data + b->len : NULL, spare, fmt, ap);    /* usually it fits */
	va_end(ap);
	uint8_t *at = n < 0 ? NULL : buf_room(b, (size_t)n + 1);
	if (at && (size_t)n >= spare)
		(void)format_list((char *)at, (size_t)n + 1, fmt, again);
	if (at)
		b->len += (size_t)n;
	va_end(again);
	return at != NULL;
}

#define DIGITS_MAX 20

/* Write the digits of `n` backwards, ending before `at`. Returns their start. */
static char *digits_before(char *at, uint64_t n)
{
	do
		*--at = (char)('0' + n % 10);
	while ((n /= 10) > 0);
	return at;
}

static uint64_t magnitude(int64_t n) { return n < 0 ? -(uint64_t)n : (uint64_t)n; }

bool buf_int(struct buf *b, int64_t n)
{
	char text[1 + DIGITS_MAX], *end = text + sizeof(text), *at = digits_before(end, magnitude(n));
	if (n < 0)
		*--at = '-';
	return buf_append(b, at, (size_t)(end - at));
}

void buf_drop(struct buf *b, size_t len)
{
	assert(len <= b->len);
	if (len == 0)
		return;
	memmove(b->data, b->data + len, b->len - len);
	b->len -= len;
}

const char *buf_cstr(struct buf *b)
{
	bool failed = b->failed;
	b->failed = false;
	size_t max = b->max;
	b->max = MAX(max, b->len + 1);
	uint8_t *at = buf_room(b, 1);
	b->max = max;
	b->failed = failed;
	*at = '\0';
	return (const char *)b->data;
}

char *buf_take(struct buf *b)
{
	(void)buf_cstr(b);
	char *text = (char *)b->data;
	*b = (struct buf){ .max = b->max };
	return text;
}

/* Whether c is ASCII that needs no escape in JSON. */
static bool is_plain(uint8_t c) { return c >= 0x20 && c < 0x80 && c != '"' && c != '\\'; }

static bool put_quoted(struct buf *b, struct str s)
{
	uint8_t *at = buf_room(b, s.len + 2);
	if (!at)
		return false;
	at[0] = at[s.len + 1] = '"';
	memcpy(at + 1, s.p ? s.p : "", s.len);
	b->len += s.len + 2;
	return true;
}

bool buf_json_str(struct buf *b, struct str s)
{
	static const char escapes[] = "\"\"\\\\\bb\ff\nn\rr\tt";
	const uint8_t *p = (const uint8_t *)s.p;
	size_t start = 0, plain_len = 0;
	while (plain_len < s.len && is_plain(p[plain_len]))
		plain_len++;
	if (plain_len == s.len)                 /* the common case */
		return put_quoted(b, s);
	buf_putc(b, '"');
	for (size_t i = 0; i < s.len;) {
		bool plain = p[i] >= 0x20 && p[i] != '"' && p[i] != '\\';
		size_t len = p[i] < 0x80 ? 1 : str_utf8_len(str_from(s, i));
		if (plain && len > 0) {
			i += len;
			continue;
		}
		buf_append(b, p + start, i - start);
		const char *esc = NULL;
		for (const char *e = escapes; *e && !esc; e += 2)
			if (p[i] == (uint8_t)*e)
				esc = e + 1;
		if (len == 0)
			buf_puts(b, "\xef\xbf\xbd");
		else if (esc)
			buf_append(b, (const char[]){ '\\', *esc }, 2);
		else
			buf_printf(b, "\\u%04x", p[i]);
		start = ++i;
	}
	if (s.len > start)
		buf_append(b, p + start, s.len - start);
	return buf_putc(b, '"');
}

bool buf_json_cstr(struct buf *b, const char *s) { return s ? buf_json_str(b, str_of(s)) : buf_puts(b, "null"); }

/*
 * Fast path (a hundred times faster) for numbers with few decimals: resource amounts have three,
 * and times have six. Below `most`, doubles are spaced more finely than such decimals, so no
 * shorter text reads back as the same value.
 */
static bool put_decimals(struct buf *b, double v, int decimals, int64_t unit, double most)
{
	char text[2 + 2 * DIGITS_MAX], *end = text + sizeof(text), *at = end;
	if (!(fabs(v) < most))
		return false;
	int64_t n = llround(v * (double)unit);
	if ((double)n / (double)unit != v || (n == 0 && signbit(v)))
		return false;
	uint64_t part = magnitude(n) % (uint64_t)unit;
	for (; decimals > 1 && part % 10 == 0; part /= 10)
		decimals--;
	for (; decimals > 0; part /= 10, decimals--)
		*--at = (char)('0' + part % 10);
	*--at = '.';
	at = digits_before(at, magnitude(n) / (uint64_t)unit);
	if (n < 0)
		*--at = '-';
	return buf_append(b, at, (size_t)(end - at));
}

bool buf_json_num(struct buf *b, double v)
{
	char text[40];
	if (isnan(v) || isinf(v))
		return buf_puts(b, "null");     /* JSON has no such number */
	if (put_decimals(b, v, 3, 1000, 1e12) || put_decimals(b, v, 6, 1000000, 4e9))
		return true;
	for (int digits = 15; digits <= 17; digits++) {
		(void)snprintf(text, sizeof(text), "%.*g", digits, v);
		if (strtod(text, NULL) == v)
			break;
	}
	buf_puts(b, text);
	return strpbrk(text, ".eE") ? buf_ok(b) : buf_puts(b, ".0");
}
