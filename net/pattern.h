/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Matches untrusted regular expressions against a whole text, or replaces their matches. Supports the common subset of RE2 and
 * Java: literals, `.`, [classes], \d \w \s and their negations, groups, `|`, `*` `+` `?` `{n,m}`
 * (also lazy), `^` and `$`. Rejects features that need more than linear time (\1, look-around), as
 * well as flags and \b. Works on bytes. Pure.
 *
 * The pattern runs as an NFA, so a match always costs at most the text's length times the pattern's
 * steps.
 */
#pragma once

#include "net/base/buf.h"
#include "net/base/err.h"

struct pattern_step {
	uint8_t kind;                /* enum in pattern.c */
	int16_t to, or_to;           /* relative */
	uint16_t set;                /* index into pattern.sets, or of the group's bound that it marks */
};

struct pattern {
	struct pattern_step *steps;  /* owned, like `sets` */
	uint32_t (*sets)[8];         /* bitmaps of the accepted bytes */
	size_t step_count, set_count;
};

/* Compile a pattern. E_INVALID; E_TOOBIG over LIMIT_PATTERN_STEPS. On error *out is unchanged. */
int pattern_compile(const char *text, struct pattern *out, struct err *e);
bool pattern_matches(const struct pattern *p, const char *text);
void pattern_fini(struct pattern *p);

/*
 * Append `text` to `out` with each match of `regex` replaced, as Go's ReplaceAllString does. In
 * `replacement`, $1 or ${1} is a group up to 9, and $$ a dollar sign. Returns 1, or 0 if nothing
 * matches. E_INVALID; E_TOOBIG over LIMIT_PATTERN_WORK or the limit of `out`.
 */
int pattern_replace(const char *regex, struct str replacement, struct str text, struct buf *out, struct err *e);
