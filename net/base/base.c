/* SPDX-License-Identifier: Apache-2.0 */
/* Allocators that abort when memory runs out. */
#include "net/base/base.h"

#include <stdarg.h>
#include <stdio.h>
#include <sys/mman.h>

#define PAGE_BYTES 4096
#define LARGE_BYTES (4 * 1024 * 1024)      /* holds at least one aligned huge page */

static void *or_die(void *p)
{
	static const char text[] = "dcos-node: out of memory\n";
	if (p)
		return p;
	(void)!write(STDERR_FILENO, text, sizeof(text) - 1);
	abort();
}

/*
 * malloc maps each large block anew, and faulting it in page by page costs several times as much as
 * filling it. The advice covers the whole mapping, since realloc cannot move a split one.
 */
static void *with_huge_pages(void *p, size_t size)
{
	size_t before = (uintptr_t)p % PAGE_BYTES;
	if (size >= LARGE_BYTES)
		(void)madvise((char *)p - before, before + size, MADV_HUGEPAGE);
	return p;
}

void *xmalloc(size_t size) { return with_huge_pages(or_die(malloc(size ? size : 1)), size); }
void *xcalloc(size_t count, size_t size) { return or_die(calloc(count ? count : 1, size ? size : 1)); }
void *xrealloc(void *p, size_t size) { return with_huge_pages(or_die(realloc(p, size ? size : 1)), size); }
char *xstrdup(const char *s) { return or_die(strdup(s)); }
char *xstrndup(const char *s, size_t len) { return or_die(strndup(s, len)); }

/*
 * musl unmaps a page as soon as it is unused and maps a new one for the next allocation. One live
 * allocation per size prevents that.
 */
void malloc_keep_pages(bool on)
{
	static void *kept[3];
	static const size_t sizes[ARRAY_LEN(kept)] = { 100, 2072, 4096 };      /* typical for strings, DIR and file buffers */
	for (size_t i = 0; i < ARRAY_LEN(kept); i++)
		if (on)
			kept[i] = xmalloc(sizes[i]);
		else
			free(MOVE(kept[i]));
}

char *xasprintf(const char *fmt, ...)
{
	char *text = NULL;
	va_list ap;
	va_start(ap, fmt);
	int n = vasprintf(&text, fmt, ap);
	va_end(ap);
	return or_die(n < 0 ? NULL : text);
}
