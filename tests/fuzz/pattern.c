/* SPDX-License-Identifier: Apache-2.0 */
/* A regular expression, a NUL, and a text. What matches p also matches (p)|x and, twice in a row, (p){2}. */
#include "net/pattern.h"

#include "net/base/arena.h"

static bool matches(const char *pattern, const char *text, bool *out_ok)
{
	struct pattern p;
	*out_ok = pattern_compile(pattern, &p, NULL) == 0;
	bool yes = *out_ok && pattern_matches(&p, text);
	if (*out_ok)
		pattern_fini(&p);
	return yes;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const uint8_t *end = memchr(data, '\0', size);
	size_t len = end ? (size_t)(end - data) : size;
	const char *pattern = arena_str(&a, str_n((const char *)data, len));
	const char *text = end ? arena_str(&a, str_n((const char *)end + 1, MIN(size - len - 1, (size_t)1000))) : "";
	bool ok, also;
	if (!matches(pattern, text, &ok))
		return 0;
	AUTO_BUF struct buf same = BUF_INIT;
	const int found = pattern_replace(pattern, STR("$0"), str_of(text), &same, &(struct err){ 0 });
	assert(found != 0);
	assert(found < 0 || cstr_eq(buf_cstr(&same), text));
	bool yes = matches(arena_printf(&a, "(%s)|x", pattern), text, &also);
	assert(yes || !also);
	if (strpbrk(pattern, "^$"))
		return 0;
	yes = matches(arena_printf(&a, "(%s){2}", pattern), arena_printf(&a, "%s%s", text, text), &also);
	assert(yes || !also);
	return 0;
}
