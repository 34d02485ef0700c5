/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/definition/like.h"

#include <regex.h>

#include "net/base/str.h"
#include "net/pattern.h"

/* Returns the length of the quantifier {n}, {n,} or {n,m} at `at`, or 0. */
static size_t repetition(const char *at)
{
	static const char digits[] = "0123456789";
	size_t n = 1 + strspn(at + 1, digits);
	if (n > 1 && at[n] == ',')
		n += 1 + strspn(at + n + 1, digits);
	return n > 1 && at[n] == '}' ? n + 1 : 0;
}

/*
 * Skips from just after `[` to its `]`, which must exist. Sets *out_fault only if Java would read
 * the class differently.
 */
static const char *skip_class(const char *at, const char **out_fault)
{
	at += *at == '^';
	for (const char *first = at; *at && (*at != ']' || at == first); at++) {
		if (cstr_starts(at, "[:") && strstr(at, ":]"))
			at = strstr(at, ":]") + 1;      /* POSIX's [:digit:] is unambiguous */
		else if (*at == '[' || cstr_starts(at, "&&"))
			*out_fault = "in [], Java reads [ and && as operations on sets: write \\[ or \\&";
		at += *at == '\\' && at[1];
	}
	return at;
}

/*
 * pattern.h accepts some patterns that Java rejects or reads differently. Returns the error text
 * for those, else NULL.
 */
static const char *java_fault(const char *pattern)
{
	const char *fault = NULL;
	bool repeatable = false;      /* there is something for {n} to repeat */
	for (const char *at = pattern; *at && !fault; at++) {
		size_t repeats = *at == '{' ? repetition(at) : 0;
		if (*at == '{' && (!repeats || !repeatable))
			fault = "a { that repeats nothing has to be written \\{";
		if (cstr_starts(at, "(?P<"))
			fault = "a named group begins with (?<";
		repeatable = !repeats && !strchr("*+?(|", *at);
		if (repeats)
			at += repeats - 1;
		else if (*at == '[')
			at = skip_class(at + 1, &fault);
		else
			at += *at == '\\' && at[1];
	}
	return fault;
}

int like_check(const char *pattern, struct err *e)
{
	struct pattern p;
	if (*pattern == '\0')
		return err_set(e, E_INVALID, "it is empty");
	if (pattern_compile(pattern, &p, e) != 0)
		return -1;
	pattern_fini(&p);
	const char *fault = java_fault(pattern);
	return fault ? err_set(e, E_INVALID, "%s", fault) : 0;
}

/* Older versions accepted POSIX expressions, so stored definitions may have non-Java patterns. */
static bool posix_matches(const char *pattern, const char *value)
{
	regex_t re;
	regmatch_t m;
	if (regcomp(&re, pattern, REG_EXTENDED) != 0)
		return false;
	bool whole = regexec(&re, value, 1, &m, 0) == 0 && m.rm_so == 0 && value[m.rm_eo] == '\0';
	regfree(&re);
	return whole;
}

bool like_matches(const char *pattern, const char *value)
{
	struct pattern p;
	if (pattern_compile(pattern, &p, NULL) != 0)
		return posix_matches(pattern, value);
	bool matches = pattern_matches(&p, value);
	pattern_fini(&p);
	return matches;
}
