/* SPDX-License-Identifier: Apache-2.0 */
/* See scan.h. */
#include "roles/log/scan.h"

#include <ctype.h>
#include <emmintrin.h>
#include <stdio.h>

#include "net/base/time.h"

#define HEAD_BYTES 200                   /* the level must be within this prefix */
#define TIME_BYTES 64                    /* the timestamp must start within this prefix */
#define TIME_SLACK_US HOUR               /* tolerance for local time without a zone */
#define ZONE_STEP_US (15 * MINUTE)       /* time zones differ by multiples of this */
#define ZONE_APART_US (26 * HOUR)        /* and by at most this */
#define EARLY_US (2 * SEC)               /* mtime may lag the program's clock */
#define LATE_US (30 * SEC)               /* a line may wait in the program's buffer */

/* ---- text ---- */

bool scan_folds(struct str text)
{
	for (size_t i = 0; i < text.len; i++)
		if (isupper((unsigned char)text.p[i]))
			return false;
	return true;
}

static char folded(char c, bool fold) { return fold && c >= 'A' && c <= 'Z' ? (char)(c + 32) : c; }

static bool same_at(const char *at, struct str needle, bool fold)
{
	size_t i = 0;
	while (i < needle.len && folded(at[i], fold) == needle.p[i])
		i++;
	return i == needle.len;
}

/* Returns the ASCII case bit if `c` is a letter to fold. same_at rejects false matches. */
static char case_bit(char c, bool fold) { return fold && c >= 'a' && c <= 'z' ? 0x20 : 0; }

/* The first and last byte of a needle, each broadcast to 16 lanes. */
struct ends { __m128i first, first_case, last, last_case; };

/* Tests 16 positions: a lane is 0xff where the needle's first and last byte both match. */
static __m128i ends_fit(const char *at, size_t last, const struct ends *e)
{
	__m128i a = _mm_or_si128(_mm_loadu_si128((const __m128i *)(const void *)at), e->first_case);
	__m128i b = _mm_or_si128(_mm_loadu_si128((const __m128i *)(const void *)(at + last)), e->last_case);
	return _mm_and_si128(_mm_cmpeq_epi8(a, e->first), _mm_cmpeq_epi8(b, e->last));
}

/* Tests 64 positions and returns a bit for each. One comparison detects the usual case of none. */
static uint64_t places_that_fit(const char *at, size_t last, const struct ends *e)
{
	__m128i a = ends_fit(at, last, e), b = ends_fit(at + 16, last, e), c = ends_fit(at + 32, last, e), d = ends_fit(at + 48, last, e);
	if (_mm_movemask_epi8(_mm_or_si128(_mm_or_si128(a, b), _mm_or_si128(c, d))) == 0)
		return 0;
	return (uint64_t)(unsigned)_mm_movemask_epi8(a) | (uint64_t)(unsigned)_mm_movemask_epi8(b) << 16 |
	       (uint64_t)(unsigned)_mm_movemask_epi8(c) << 32 | (uint64_t)(unsigned)_mm_movemask_epi8(d) << 48;
}

/* Returns the first candidate in `fits` (bits relative to `at`) that matches fully, or -1. */
static ssize_t first_same(struct str text, size_t at, uint64_t fits, struct str needle, bool fold)
{
	for (; fits != 0; fits &= fits - 1) {
		size_t place = at + (size_t)__builtin_ctzll(fits);
		if (same_at(text.p + place, needle, fold))
			return (ssize_t)place;
	}
	return -1;
}

ssize_t scan_find(struct str text, struct str needle, bool fold)
{
	size_t i = 0, last = needle.len - 1;
	ssize_t found = -1;
	if (needle.len == 0 || needle.len > text.len)
		return needle.len == 0 ? 0 : -1;
	const struct ends ends = { _mm_set1_epi8(needle.p[0]), _mm_set1_epi8(case_bit(needle.p[0], fold)),
				   _mm_set1_epi8(needle.p[last]), _mm_set1_epi8(case_bit(needle.p[last], fold)) };
	for (; found < 0 && i + last + 64 <= text.len; i += 64)
		found = first_same(text, i, places_that_fit(text.p + i, last, &ends), needle, fold);
	for (; found < 0 && i + last + 16 <= text.len; i += 16)
		found = first_same(text, i, (unsigned)_mm_movemask_epi8(ends_fit(text.p + i, last, &ends)), needle, fold);
	for (; found < 0 && i + last < text.len; i++)
		found = same_at(text.p + i, needle, fold) ? (ssize_t)i : -1;
	return found;
}

static struct str skip(struct str s, const char *chars)
{
	while (s.len > 0 && strchr(chars, *s.p) && *s.p)
		s = str_from(s, 1);
	return s;
}

/* ---- levels ---- */

#define WORD(text) { text, sizeof(text) - 1 }
static const struct { struct str word; enum log_severity severity; } severities[] = {
	{ WORD("error"), SEVERITY_ERROR }, { WORD("err"), SEVERITY_ERROR }, { WORD("fatal"), SEVERITY_ERROR }, { WORD("critical"), SEVERITY_ERROR },
	{ WORD("crit"), SEVERITY_ERROR }, { WORD("panic"), SEVERITY_ERROR }, { WORD("severe"), SEVERITY_ERROR }, { WORD("emerg"), SEVERITY_ERROR },
	{ WORD("alert"), SEVERITY_ERROR },
	{ WORD("warn"), SEVERITY_WARN }, { WORD("warning"), SEVERITY_WARN },
	{ WORD("info"), SEVERITY_INFO }, { WORD("notice"), SEVERITY_INFO },
	{ WORD("debug"), SEVERITY_DEBUG }, { WORD("trace"), SEVERITY_DEBUG },
};

/* Called for nearly every word of a log, so it checks length and first letter first. */
enum log_severity scan_severity_of(struct str word)
{
	for (size_t i = 0; i < ARRAY_LEN(severities); i++) {
		struct str known = severities[i].word;
		if (word.len == known.len && (word.p[0] | 0x20) == known.p[0] && str_ieq(word, known))
			return severities[i].severity;
	}
	return SEVERITY_NONE;
}

/* "W1224 07:21:24.123456 …" */
static enum log_severity glog_severity(struct str line)
{
	static const struct { char letter; enum log_severity severity; } letters[] = {
		{ 'I', SEVERITY_INFO }, { 'W', SEVERITY_WARN }, { 'E', SEVERITY_ERROR }, { 'F', SEVERITY_ERROR },
	};
	if (line.len < 6 || line.p[5] != ' ')
		return SEVERITY_NONE;
	for (size_t i = 1; i < 5; i++)
		if (!isdigit((unsigned char)line.p[i]))
			return SEVERITY_NONE;
	for (size_t i = 0; i < ARRAY_LEN(letters); i++)
		if (letters[i].letter == line.p[0])
			return letters[i].severity;
	return SEVERITY_NONE;
}

/* Parses "level": "warn", or a numeric level of pino and Bunyan, where 40 is a warning. */
static enum log_severity json_severity(struct str line)
{
	static const struct str keys[] = { WORD("\"level\":"), WORD("\"severity\":") };
	for (size_t i = 0; i < ARRAY_LEN(keys) && str_starts(line, STR("{")); i++) {
		ssize_t at = scan_find(line, keys[i], false);
		uint64_t n;
		size_t len = 0;
		if (at < 0)
			continue;
		struct str value = skip(str_from(line, (size_t)at + keys[i].len), " \"");
		while (len < value.len && isalnum((unsigned char)value.p[len]))
			len++;
		if (!str_u64(str_head(value, len), &n) || n < 10)
			return scan_severity_of(str_head(value, len));
		return n >= 50 ? SEVERITY_ERROR : n >= 40 ? SEVERITY_WARN : n >= 30 ? SEVERITY_INFO
										    : SEVERITY_DEBUG;
	}
	return SEVERITY_NONE;
}

/* Returns the length of the colour sequence at the start of s, such as ESC [31m, or 0. */
static size_t colour_len(struct str s)
{
	if (s.len < 3 || s.p[0] != '\033' || s.p[1] != '[')
		return 0;
	struct str rest = skip(str_from(s, 2), "0123456789;");
	return str_starts(rest, STR("m")) ? s.len - rest.len + 1 : 0;
}

enum log_severity scan_severity(struct str line)
{
	enum log_severity found = MAX(glog_severity(line), json_severity(line));
	size_t len = MIN(line.len, (size_t)HEAD_BYTES), i = 0;
	while (found == SEVERITY_NONE && i < len) {
		size_t start = i;
		while (i < len && isalpha((unsigned char)line.p[i]))
			i++;
		found = scan_severity_of(str_n(line.p + start, i - start));
		if (i == start)
			i += MAX(colour_len(str_from(line, i)), (size_t)1);
	}
	return found;
}

/* ---- fields ---- */

static bool ends_value(struct str rest) { return rest.len == 0 || strchr(" \t\r,;}])\"'", *rest.p); }

/* Whether `value` follows a field name, as in `=500`, `="500"`, `": 500` or `":"500"`. */
static bool value_follows(struct str rest, struct str value)
{
	struct str at = skip(skip(rest, "\""), " ");
	if (at.len == 0 || (*at.p != '=' && *at.p != ':'))
		return false;
	at = skip(skip(str_from(at, 1), " "), "\"'");
	return str_starts(at, value) && ends_value(str_from(at, value.len));
}

bool scan_has_field(struct str line, struct str field, struct str value)
{
	for (ssize_t at; (at = scan_find(line, field, false)) >= 0; line = str_from(line, (size_t)at + field.len)) {
		char before = at > 0 ? line.p[at - 1] : ' ';
		if (!isalnum((unsigned char)before) && before != '_' && before != '.' &&
		    value_follows(str_from(line, (size_t)at + field.len), value))
			return true;
	}
	return false;
}

/* ---- times ---- */

/* Matches a pattern in which 'd' is a digit, 'a' a letter, and '?' is 'T' or a space. */
static bool has_form(const char *at, size_t len, const char *form)
{
	size_t i = 0;
	for (; form[i] && i < len; i++) {
		unsigned char c = (unsigned char)at[i];
		bool fits = form[i] == 'd' ? isdigit(c) : form[i] == 'a' ? isalpha(c) : form[i] == '?' ? c == 'T' || c == ' ' : c == (unsigned char)form[i];
		if (!fits)
			return false;
	}
	return form[i] == '\0';
}

/* Returns the length of an ISO timestamp, including any fraction and zone. */
static size_t time_len(const char *at, size_t len)
{
	size_t i = strlen("2026-12-24T07:21:24");
	if (i < len && (at[i] == '.' || at[i] == ','))
		for (i++; i < len && isdigit((unsigned char)at[i]); i++)
			;
	if (i < len && at[i] == 'Z')
		return i + 1;
	if (i < len && (at[i] == '+' || at[i] == '-') && has_form(at + i + 1, len - i - 1, "dd"))
		for (i++; i < len && (isdigit((unsigned char)at[i]) || at[i] == ':'); i++)
			;
	return i;
}

/* A timestamp parsed from a line. */
struct stamp { int64_t unix_us; bool has_zone; };

static bool read_iso(const char *at, size_t len, struct stamp *out)
{
	char text[64];
	bool fits = has_form(at, len, "dddd-dd-dd?dd:dd:dd") ||
		    has_form(at, len, "dddd/dd/dd dd:dd:dd");                /* nginx, Go */
	if (!fits || !str_put(text, sizeof(text), str_n(at, time_len(at, len))))
		return false;
	text[strlen("2026")] = text[strlen("2026-12")] = '-';
	char *comma = strchr(text, ',');
	if (comma)
		*comma = '.';
	out->has_zone = strpbrk(text + strlen("2026-12-24"), "Z+-") != NULL;
	return time_parse_iso(str_of(text), &out->unix_us);
}

/* "24/Dec/2026:07:21:24 +0000", or "24/Dec/2026:07:21:24.655" as HAProxy writes it */
static bool read_access(const char *at, size_t len, struct stamp *out)
{
	static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
	char month[4], text[64];
	bool zone = has_form(at, len, "dd/aaa/dddd:dd:dd:dd ") && len >= 26;
	if (!zone && !has_form(at, len, "dd/aaa/dddd:dd:dd:dd.ddd]"))
		return false;
	(void)str_put(month, sizeof(month), str_n(at + 3, 3));
	const char *found = strstr(months, month);
	if (!found)
		return false;
	(void)snprintf(text, sizeof(text), "%.4s-%02d-%.2sT%.8s%.*s%s", at + 7, (int)(found - months) / 3 + 1, at, at + 12,
		       zone ? 5 : 4, zone ? at + 21 : at + 20, zone ? "" : "Z");
	out->has_zone = zone;
	return time_parse_iso(str_of(text), &out->unix_us);
}

static bool find_stamp(struct str line, struct stamp *out)
{
	for (size_t i = 0; i < line.len && i < TIME_BYTES; i++) {
		if (!isdigit((unsigned char)line.p[i]) || (i > 0 && isdigit((unsigned char)line.p[i - 1])))
			continue;
		if (read_iso(line.p + i, line.len - i, out) || read_access(line.p + i, line.len - i, out))
			return true;
	}
	return false;
}

bool scan_time_shifted(struct str line, int64_t latest_us, int64_t shift_us, int64_t *out_unix_us)
{
	struct stamp s;
	if (!find_stamp(line, &s))
		return false;
	int64_t at = s.unix_us + (s.has_zone ? 0 : shift_us);
	if (at > latest_us + TIME_SLACK_US)
		return false;
	*out_unix_us = at;
	return true;
}

bool scan_time(struct str line, int64_t latest_us, int64_t *out_unix_us)
{
	return scan_time_shifted(line, latest_us, 0, out_unix_us);
}

int64_t scan_zone_shift(struct str tail, int64_t written_us)
{
	struct stamp s;
	for (;;) {
		ssize_t newline = str_rfind(tail, '\n');
		if (find_stamp(str_from(tail, (size_t)(newline + 1)), &s))
			break;
		if (newline <= 0)
			return 0;
		tail.len = (size_t)newline;
	}
	int64_t apart = written_us + EARLY_US - s.unix_us;
	int64_t rest = (apart % ZONE_STEP_US + ZONE_STEP_US) % ZONE_STEP_US;
	return s.has_zone || llabs(apart) > ZONE_APART_US || rest > LATE_US ? 0 : apart - rest;
}

/* ---- lines ---- */

static bool fits(struct str line, const struct log_query *q)
{
	for (size_t i = 0; i < q->field_count; i++)
		if (!scan_has_field(line, q->fields[i].name, q->fields[i].value))
			return false;
	return q->severity == SEVERITY_NONE || scan_severity(line) >= q->severity;
}

void scan_lines(struct str text, const struct log_query *q, bool (*fn)(void *arg, size_t offset, struct str line), void *arg)
{
	size_t at = 0;
	while (at < text.len) {
		ssize_t found = scan_find(str_from(text, at), q->text, q->fold);
		if (found < 0)
			return;
		const char *before = found > 0 ? memrchr(text.p + at, '\n', (size_t)found) : NULL;
		size_t start = before ? (size_t)(before - text.p) + 1 : at;
		const char *newline = memchr(text.p + at + found, '\n', text.len - at - (size_t)found);
		size_t end = newline ? (size_t)(newline - text.p) : text.len;
		struct str line = str_n(text.p + start, end - start);
		if (fits(line, q) && !fn(arg, start, line))
			return;
		at = end + 1;
	}
}
