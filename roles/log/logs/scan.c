/* SPDX-License-Identifier: Apache-2.0 */
/* See scan.h. */
#include "roles/log/logs/scan.h"

#include <ctype.h>
#include <emmintrin.h>
#include <stdio.h>
#include <time.h>

#include "net/base/time.h"
#include "net/json.h"

#define HEAD_BYTES 200                   /* the level must be within this prefix */
#define TIME_BYTES 64                    /* the timestamp must start within this prefix */
#define TIME_SLACK_US HOUR               /* tolerance for local time without a zone */
#define ZONE_STEP_US (15 * MINUTE)       /* time zones differ by multiples of this */
#define ZONE_APART_US (26 * HOUR)        /* and by at most this */
#define EARLY_US (2 * SEC)               /* mtime may lag the program's clock */
#define LATE_US (30 * SEC)               /* a line may wait in the program's buffer */
#define EARLIEST_US (946684800 * SEC)    /* 2000: earlier dates are data, such as Go's zero time */
#define SHORT_YEAR_US (90 * DAY)         /* an older yy/mm/dd is probably dd/mm/yy */
#define PATH_BYTES_MAX 256               /* of a nested field's name; bounds the recursion */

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

/* ---- levels ---- */

#define WORD(text) { text, sizeof(text) - 1 }
static const struct { struct str word; enum log_severity severity; } severities[] = {
	{ WORD("error"), SEVERITY_ERROR }, { WORD("err"), SEVERITY_ERROR }, { WORD("fatal"), SEVERITY_ERROR }, { WORD("critical"), SEVERITY_ERROR },
	{ WORD("crit"), SEVERITY_ERROR }, { WORD("panic"), SEVERITY_ERROR }, { WORD("severe"), SEVERITY_ERROR }, { WORD("emerg"), SEVERITY_ERROR },
	{ WORD("alert"), SEVERITY_ERROR },
	{ WORD("warn"), SEVERITY_WARN }, { WORD("warning"), SEVERITY_WARN },
	{ WORD("info"), SEVERITY_INFO }, { WORD("notice"), SEVERITY_INFO },
	{ WORD("debug"), SEVERITY_DEBUG }, { WORD("trace"), SEVERITY_DEBUG },
	/* .NET, Serilog, zerolog */
	{ WORD("ftl"), SEVERITY_ERROR }, { WORD("wrn"), SEVERITY_WARN },
	{ WORD("inf"), SEVERITY_INFO }, { WORD("dbg"), SEVERITY_DEBUG },
	{ WORD("dbug"), SEVERITY_DEBUG }, { WORD("trce"), SEVERITY_DEBUG },
	/* logrus, log15 */
	{ WORD("erro"), SEVERITY_ERROR }, { WORD("eror"), SEVERITY_ERROR }, { WORD("fata"), SEVERITY_ERROR },
	{ WORD("pani"), SEVERITY_ERROR }, { WORD("debu"), SEVERITY_DEBUG },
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

static enum log_severity severity_of_letter(char letter)
{
	switch (letter) {
	case 'D': return SEVERITY_DEBUG;
	case 'I': return SEVERITY_INFO;
	case 'W': return SEVERITY_WARN;
	case 'E':
	case 'F': return SEVERITY_ERROR;
	default: return SEVERITY_NONE;
	}
}

/* "W1224 07:21:24.123456 …" */
static enum log_severity glog_severity(struct str line)
{
	if (line.len < 6 || line.p[5] != ' ')
		return SEVERITY_NONE;
	for (size_t i = 1; i < 5; i++)
		if (!isdigit((unsigned char)line.p[i]))
			return SEVERITY_NONE;
	return severity_of_letter(line.p[0]);
}

/* {"t":{"$date":"…"},"s":"W",… */
static enum log_severity mongodb_severity(struct str line)
{
	const struct str key = STR("\"s\":\"");
	ssize_t at = str_starts(line, STR("{\"t\":{\"$date\"")) ? scan_find(line, key, false) : -1;
	if (at < 0 || (size_t)at + key.len == line.len)
		return SEVERITY_NONE;
	return severity_of_letter(line.p[(size_t)at + key.len]);
}

/* A warning is 40 for pino and Bunyan, and 300 for Monolog. */
static enum log_severity severity_of_number(uint64_t n)
{
	n = n >= 100 ? n / 10 + 10 : n;
	return n >= 50 ? SEVERITY_ERROR : n >= 40 ? SEVERITY_WARN : n >= 30 ? SEVERITY_INFO : SEVERITY_DEBUG;
}

/* Returns the level that the value of a field names, as a word or a number. */
static enum log_severity value_severity(struct str value)
{
	uint64_t n;
	size_t len = 0;
	value = skip(value, " \"");
	while (len < value.len && isalnum((unsigned char)value.p[len]))
		len++;
	value.len = len;
	if (str_ieq(value, STR("information")))
		return SEVERITY_INFO;
	return str_u64(value, &n) && n >= 10 ? severity_of_number(n) : scan_severity_of(value);
}

/* {"level": "warn", … */
static enum log_severity json_severity(struct str line)
{
	static const struct str keys[] = {
		WORD("\"level\":"), WORD("\"severity\":"), WORD("\"LogLevel\":"), WORD("\"levelname\":"),
		WORD("\"log.level\":"), WORD("\"@level\":"), WORD("\"@l\":"), WORD("\"lvl\":"),
	};
	for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
		ssize_t at = scan_find(line, keys[i], false);
		if (at >= 0)
			return value_severity(str_from(line, (size_t)at + keys[i].len));
	}
	return mongodb_severity(line);
}

/* "ts=… msg=… level=warn", where other fields may hold the name of a level */
static enum log_severity logfmt_severity(struct str line)
{
	static const struct str keys[] = { WORD(" level="), WORD(" lvl=") };
	size_t key_len = 0;
	while (key_len < line.len && (isalpha((unsigned char)line.p[key_len]) || line.p[key_len] == '_'))
		key_len++;
	if (!str_starts(str_from(line, key_len), STR("=")) || str_starts(line, STR("level=")))
		return SEVERITY_NONE;
	for (size_t i = 0; i < ARRAY_LEN(keys); i++) {
		ssize_t at = scan_find(line, keys[i], false);
		if (at >= 0)
			return value_severity(str_from(line, (size_t)at + keys[i].len));
	}
	return SEVERITY_NONE;
}

/* "1:M 24 Dec 2026 07:21:24.123 # ": '#' marks both warnings and errors. */
static enum log_severity redis_severity(struct str line)
{
	static const char form[] = ":a dd aaa dddd dd:dd:dd.ddd ";
	struct str rest = line;
	while (rest.len > 0 && isdigit((unsigned char)*rest.p))
		rest = str_from(rest, 1);
	if (!has_form(rest.p, rest.len, form) || rest.len == strlen(form))
		return SEVERITY_NONE;
	char mark = rest.p[strlen(form)];
	return mark == '#' ? SEVERITY_WARN : mark == '*' ? SEVERITY_INFO : SEVERITY_DEBUG;
}

/* Whether a word is part of a path or a name, as in "/error", "trace_id" or "alert.go". */
static bool is_in_name(struct str line, size_t start, size_t end)
{
	struct str rest = str_from(line, end);
	if (isupper((unsigned char)line.p[end - 1]))     /* "[main/ERROR]", "INFO-started" */
		return false;
	if (start > 0 && (line.p[start - 1] == '/' || line.p[start - 1] == '_'))
		return true;
	return rest.len > 1 && rest.p[0] && strchr("_.-/", rest.p[0]) && isalnum((unsigned char)rest.p[1]);
}

/*
 * Returns the level of the word from `start` to `end`. Some words are levels only in a context:
 * "E! " of Telegraf, "+0000 E  NETWORK" of MongoDB before 4.4, and "fail: Category[7]" of .NET.
 */
static enum log_severity word_severity(struct str line, size_t start, size_t end)
{
	struct str word = str_n(line.p + start, end - start), rest = str_from(line, end);
	if (word.len == 1 && (start == 0 || word.p[-1] == ' ')) {
		bool after_zone = start == strlen("2026-12-24T07:21:24.000+0000 ") &&
				  line.p[strlen("2026-12-24")] == 'T';
		if (str_starts(rest, STR("! ")) || (after_zone && str_starts(rest, STR(" "))))
			return severity_of_letter(word.p[0]);
	}
	if (str_eq(word, STR("fail")) && str_starts(rest, STR(": ")) && str_find(rest, '[') >= 0)
		return SEVERITY_ERROR;
	enum log_severity named = scan_severity_of(word);
	return named != SEVERITY_NONE && is_in_name(line, start, end) ? SEVERITY_NONE : named;
}

/* Returns the length of the colour sequence at the start of s, such as ESC [31m, or 0. */
static size_t colour_len(struct str s)
{
	if (s.len < 3 || s.p[0] != '\033' || s.p[1] != '[')
		return 0;
	struct str rest = skip(str_from(s, 2), "0123456789;");
	return str_starts(rest, STR("m")) ? s.len - rest.len + 1 : 0;
}

/* "KeyError: 'id'", "java.io.IOException", or the first line of a trace of Python or Java */
static bool is_exception(struct str line)
{
	size_t len = 0;
	while (len < MIN(line.len, (size_t)HEAD_BYTES) &&
	       (isalnum((unsigned char)line.p[len]) || line.p[len] == '.' || line.p[len] == '_'))
		len++;
	const struct str name = str_head(line, len), rest = str_from(line, len);
	if (str_ends(name, STR("Error")) || str_ends(name, STR("Exception")))
		return rest.len == 0 || *rest.p == ':' || *rest.p == '\r' ||
		       str_starts(rest, STR(" [")) || str_starts(rest, STR(" (")) ||
		       str_starts(rest, STR(" in thread "));
	return str_starts(line, STR("Traceback (most recent call last)"));
}

/* Returns the level of the first word that names one. */
static enum log_severity text_severity(struct str line)
{
	enum log_severity found = SEVERITY_NONE;
	size_t len = MIN(line.len, (size_t)HEAD_BYTES), i = 0;
	while (found == SEVERITY_NONE && i < len) {
		size_t start = i;
		while (i < len && isalpha((unsigned char)line.p[i]))
			i++;
		if (i > start)
			found = word_severity(line, start, i);
		else
			i += MAX(colour_len(str_from(line, i)), (size_t)1);
	}
	return found;
}

enum log_severity scan_severity(struct str line)
{
	enum log_severity stated = redis_severity(line);
	if (stated == SEVERITY_WARN && text_severity(line) == SEVERITY_ERROR)
		return SEVERITY_ERROR;
	if (stated == SEVERITY_NONE)
		stated = glog_severity(line);
	if (stated == SEVERITY_NONE)
		stated = str_starts(line, STR("{")) ? json_severity(line) : logfmt_severity(line);
	if (stated == SEVERITY_NONE && is_exception(line))
		return SEVERITY_ERROR;
	return stated != SEVERITY_NONE ? stated : text_severity(line);
}

/* ---- fields ---- */

static bool ends_value(struct str rest) { return rest.len == 0 || strchr(" \t\r,;}])\"'", *rest.p); }

/* Whether `value` follows a field name, as in `=500`, `="500"`, `": 500` or `":"500"`. */
static bool value_follows(struct str rest, struct str value)
{
	struct str at = skip(skip(rest, "\""), " ");
	if (at.len == 0 || (*at.p != '=' && *at.p != ':'))
		return false;
	at = skip(str_from(at, 1), " ");
	struct str quote = str_head(at, at.len > 0 && (*at.p == '"' || *at.p == '\''));
	at = str_from(at, quote.len);
	if (!str_starts(at, value))
		return false;
	at = str_from(at, value.len);
	return quote.len > 0 ? str_starts(at, quote) : ends_value(at);
}

/* Whether a name that follows `before` is only the end of a longer one. "--status" is not. */
static bool ends_in_name(struct str before)
{
	if (str_ends(before, STR("-")))
		before.len--;
	if (before.len == 0)
		return false;
	char last = before.p[before.len - 1];
	return isalnum((unsigned char)last) || last == '_' || last == '.';
}

static bool text_has_field(struct str line, struct str field, struct str value)
{
	size_t at = 0;
	for (ssize_t n; (n = scan_find(str_from(line, at), field, false)) >= 0; at += field.len) {
		at += (size_t)n;
		if (!ends_in_name(str_head(line, at)) &&
		    value_follows(str_from(line, at + field.len), value))
			return true;
	}
	return false;
}

/* Returns a JSON scalar as text. Numbers must have been read as raw. */
static struct str scalar_text(yyjson_val *v)
{
	if (yyjson_is_str(v))
		return str_n(yyjson_get_str(v), yyjson_get_len(v));
	if (yyjson_is_raw(v))
		return str_n(yyjson_get_raw(v), yyjson_get_len(v));
	return str_of(yyjson_is_null(v) ? "null" : yyjson_is_true(v) ? "true" : "false");
}

/* Whether `path` leads to `value`. Keys may contain dots themselves. */
static bool object_has_field(yyjson_val *object, struct str path, struct str value)
{
	yyjson_val *key, *v;
	size_t i, n;
	yyjson_obj_foreach(object, i, n, key, v) {
		if (!str_starts(path, scalar_text(key)))
			continue;
		struct str rest = str_from(path, yyjson_get_len(key));
		if (rest.len == 0 && !yyjson_is_ctn(v) && str_eq(scalar_text(v), value))
			return true;
		if (str_starts(rest, STR(".")) && object_has_field(v, str_from(rest, 1), value))
			return true;
	}
	return false;
}

bool scan_has_field(struct str line, struct str field, struct str value)
{
	if (text_has_field(line, field, value))
		return true;
	/* Only nested members and escaped strings need the slower parser. */
	ssize_t brace = str_find(line, '{');
	if (brace < 0 || field.len > PATH_BYTES_MAX ||
	    (str_find(field, '.') < 0 && str_find(line, '\\') < 0))
		return false;
	line = str_from(line, (size_t)brace);
	const yyjson_read_flag flags = YYJSON_READ_NUMBER_AS_RAW | YYJSON_READ_STOP_WHEN_DONE;
	AUTO_JSON yyjson_doc *doc = yyjson_read(line.p, line.len, flags);
	return object_has_field(yyjson_doc_get_root(doc), field, value);
}

struct str scan_plain_part(struct str value)
{
	struct str longest = str_head(value, 0);
	for (size_t start = 0, i = 0; i < value.len; i++) {
		if (!isalnum((unsigned char)value.p[i]) && !strchr(" .-_:", value.p[i]))
			start = i + 1;
		else if (i + 1 - start > longest.len)
			longest = str_n(value.p + start, i + 1 - start);
	}
	return longest;
}

/* ---- times ---- */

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

/* Returns the number of the month whose three letters are at `at`, or 0. */
static int month_of(const char *at)
{
	static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
	for (size_t i = 0; i < 12; i++)
		if (memcmp(months + 3 * i, at, 3) == 0)
			return (int)i + 1;
	return 0;
}

/* "24/Dec/2026:07:21:24 +0000", HAProxy's "…:24.655]", or Python's "24/Dec/2026 07:21:24]" */
static bool read_access(const char *at, size_t len, struct stamp *out)
{
	char text[64];
	bool zone = has_form(at, len, "dd/aaa/dddd:dd:dd:dd ") && len >= 26;
	bool fraction = has_form(at, len, "dd/aaa/dddd:dd:dd:dd.ddd]");
	if (!zone && !fraction && !has_form(at, len, "dd/aaa/dddd dd:dd:dd]"))
		return false;
	(void)snprintf(text, sizeof(text), "%.4s-%02d-%.2sT%.8s%.*s%s", at + 7, month_of(at + 3), at, at + 12,
		       zone ? 5 : fraction ? 4 : 0, zone ? at + 21 : at + 20, zone ? "" : "Z");
	out->has_zone = zone;
	return time_parse_iso(str_of(text), &out->unix_us);
}

/* Parses "Dec  4 07:21:24" and the `fraction` bytes after it, which the caller has matched. */
static bool read_month_day(const char *at, size_t fraction, int year, struct stamp *out)
{
	char text[64];
	(void)snprintf(text, sizeof(text), "%04d-%02d-%c%cT%.*s", year, month_of(at),
		       at[4] == ' ' ? '0' : at[4], at[5], (int)(strlen("07:21:24") + fraction),
		       at + 7);
	out->has_zone = false;
	return time_parse_iso(str_of(text), &out->unix_us);
}

/* "[Thu Dec 24 07:21:24.655123 2026]", with or without the fraction */
static bool read_apache(struct str line, struct stamp *out)
{
	static const char form[] = "[aaa aaa dd dd:dd:dd";
	uint64_t year;
	if (!has_form(line.p, line.len, form))
		return false;
	struct str after = str_from(line, strlen(form)), rest = skip(after, ".0123456789");
	return has_form(rest.p, rest.len, " dddd]") && str_u64(str_n(rest.p + 1, 4), &year) &&
	       read_month_day(line.p + strlen("[Thu "), after.len - rest.len, (int)year, out);
}

/* "Dec 24 07:21:24 " (RFC 3164), in the last year that does not put it after latest_us */
static bool read_syslog(struct str line, int64_t latest_us, struct stamp *out)
{
	const time_t limit = (latest_us + ZONE_APART_US) / SEC;
	struct tm tm;
	if (!has_form(line.p, line.len, "aaa dd dd:dd:dd ") &&
	    !has_form(line.p, line.len, "aaa  d dd:dd:dd "))
		return false;
	return gmtime_r(&limit, &tm) && read_month_day(line.p, 0, 1900 + tm.tm_year, out) &&
	       (out->unix_us <= limit * SEC || read_month_day(line.p, 0, 1899 + tm.tm_year, out));
}

/* "26/12/24 07:21:24 " */
static bool read_spark(struct str line, int64_t latest_us, struct stamp *out)
{
	char text[32];
	if (!has_form(line.p, line.len, "dd/dd/dd dd:dd:dd "))
		return false;
	(void)snprintf(text, sizeof(text), "20%.17s", line.p);
	return read_iso(text, strlen(text), out) && out->unix_us > latest_us - SHORT_YEAR_US;
}

static bool find_stamp(struct str line, int64_t latest_us, struct stamp *out)
{
	if (read_apache(line, out) || read_syslog(line, latest_us, out) ||
	    read_spark(line, latest_us, out))
		return out->unix_us >= EARLIEST_US;
	for (size_t i = 0; i < line.len && i < TIME_BYTES; i++) {
		if (!isdigit((unsigned char)line.p[i]) || (i > 0 && isdigit((unsigned char)line.p[i - 1])))
			continue;
		struct str s = str_from(line, i);
		if ((read_iso(s.p, s.len, out) || read_access(s.p, s.len, out)) &&
		    out->unix_us >= EARLIEST_US)
			return true;
	}
	return false;
}

bool scan_time_shifted(struct str line, int64_t latest_us, int64_t shift_us, int64_t *out_unix_us)
{
	struct stamp s;
	if (!find_stamp(line, latest_us, &s))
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
		if (find_stamp(str_from(tail, (size_t)(newline + 1)), written_us, &s))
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
