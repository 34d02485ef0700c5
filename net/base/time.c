/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/time.h"

#include <math.h>
#include <stdio.h>
#include <time.h>

static int64_t clock_us(clockid_t id)
{
	struct timespec ts;
	(void)clock_gettime(id, &ts);     /* these clocks always exist */
	return (int64_t)ts.tv_sec * SEC + ts.tv_nsec / 1000;
}

int64_t time_now_us(void) { return clock_us(CLOCK_MONOTONIC); }
int64_t time_unix_us(void) { return clock_us(CLOCK_REALTIME); }

void time_duration(int64_t us, char out[32])
{
	static const struct { const char *name; int64_t us; } units[] = {
		{ "weeks", WEEK }, { "days", DAY }, { "hrs", HOUR }, { "mins", MINUTE }, { "secs", SEC }, { "ms", MSEC }, { "us", 1 },
	};
	size_t i = 0;
	while (us == 0 ? units[i].us != SEC : us % units[i].us != 0)
		i++;
	(void)snprintf(out, 32, "%lld%s", (long long)(us / units[i].us), units[i].name);
}

/* The length of a unit in microseconds; 0 if unknown. */
static double unit_us(struct str name)
{
	static const struct { const char *name; double us; } units[] = {
		{ "ns", 0.001 }, { "us", 1 }, { "\u00b5s", 1 }, { "\u03bcs", 1 }, { "ms", 1e3 },
		{ "s", 1e6 }, { "sec", 1e6 }, { "secs", 1e6 }, { "second", 1e6 }, { "seconds", 1e6 },
		{ "m", 60e6 }, { "min", 60e6 }, { "mins", 60e6 }, { "minute", 60e6 }, { "minutes", 60e6 },
		{ "h", 3600e6 }, { "hr", 3600e6 }, { "hrs", 3600e6 }, { "hour", 3600e6 }, { "hours", 3600e6 },
		{ "d", 86400e6 }, { "day", 86400e6 }, { "days", 86400e6 }, { "w", 604800e6 }, { "week", 604800e6 }, { "weeks", 604800e6 },
		{ "mo", 30 * 86400e6 }, { "month", 30 * 86400e6 }, { "months", 30 * 86400e6 },
		{ "y", 365 * 86400e6 }, { "year", 365 * 86400e6 }, { "years", 365 * 86400e6 },
	};
	for (size_t i = 0; i < ARRAY_LEN(units); i++)
		if (str_ieq(name, str_of(units[i].name)))
			return units[i].us;
	return 0;
}

static bool is_digit(char c) { return c >= '0' && c <= '9'; }

/* Consume the number at the start of *s. Returns false if there is none. */
static bool take_number(struct str *s, double *out)
{
	size_t n = 0;
	while (n < s->len && (is_digit(s->p[n]) || s->p[n] == '.'))
		n++;
	struct str digits = str_head(*s, n);
	*s = str_trim(str_from(*s, n));
	return str_f64(digits, out);
}

bool time_parse_duration(struct str s, int64_t *out_us)
{
	double sum = 0, value;
	s = str_trim(s);
	if (!take_number(&s, &value))
		return false;
	if (s.len == 0)
		sum = value * 1e6;
	while (s.len > 0) {
		size_t n = 0;
		while (n < s.len && !is_digit(s.p[n]) && s.p[n] != ' ')
			n++;
		double us = unit_us(str_head(s, n));
		s = str_trim(str_from(s, n));
		sum += value * us;
		if (us == 0 || (s.len > 0 && (!take_number(&s, &value) || s.len == 0)))
			return false;
	}
	if (sum > 9e18)
		return false;
	*out_us = llround(sum);
	return true;
}

void time_iso(int64_t unix_us, char out[32])
{
	struct tm tm;
	time_t sec = (time_t)(unix_us / SEC);
	int ms = (int)(unix_us % SEC / 1000);
	(void)gmtime_r(&sec, &tm);
	size_t n = strftime(out, 24, "%Y-%m-%dT%H:%M:%S", &tm);
	(void)snprintf(out + n, 32 - n, ".%03dZ", ms);
}

/* "Z", "UTC", "+02:00", "-0700" as seconds east of UTC. */
static bool read_zone(const char *text, int *out_seconds)
{
	unsigned hours, minutes;
	int end = 0;
	bool utc = strcmp(text, "Z") == 0 || strcmp(text, "z") == 0 || strcmp(text, "UTC") == 0;
	*out_seconds = 0;
	if (utc)
		return true;
	if ((text[0] != '+' && text[0] != '-') ||
	    (sscanf(text + 1, "%2u:%2u%n", &hours, &minutes, &end) != 2 && sscanf(text + 1, "%2u%2u%n", &hours, &minutes, &end) != 2))
		return false;
	int seconds = (int)(hours * 3600 + minutes * 60);
	*out_seconds = text[0] == '-' ? -seconds : seconds;
	return text[1 + end] == '\0' && hours < 24 && minutes < 60;
}

/* Consume a fraction of a second (".123456") and return it in microseconds. */
static int64_t take_fraction(const char **rest)
{
	int64_t us = 0, unit = 100000;
	if (**rest != '.')
		return 0;
	for ((*rest)++; is_digit(**rest); (*rest)++, unit /= 10)
		us += (**rest - '0') * unit;
	return us;
}

bool time_parse_iso(struct str s, int64_t *out_unix_us)
{
	char text[64];
	struct tm tm = { .tm_isdst = -1 };
	int64_t us = 0;
	int zone;
	s = str_trim(s);
	/* Require YYYY-MM-DD: strptime would read "24-1-1" as the year 24. */
	if (s.len < 10 || s.p[4] != '-' || s.p[7] != '-' || !str_put(text, sizeof(text), s))
		return false;
	const char *rest = strptime(text, "%Y-%m-%d", &tm);
	if (rest != text + 10)
		return false;
	if (*rest == 'T' || *rest == 't' || *rest == ' ') {
		const char *minutes = strptime(rest + 1, "%H:%M", &tm);
		if (!minutes)
			return false;
		const char *seconds = *minutes == ':' ? strptime(minutes, ":%S", &tm) : minutes;
		if (!seconds)
			return false;
		rest = seconds;
		us = take_fraction(&rest);
		while (*rest == ' ')
			rest++;
	}
	if (*rest == '\0') {
		*out_unix_us = (int64_t)mktime(&tm) * SEC + us;
		return true;
	}
	if (!read_zone(rest, &zone))
		return false;
	*out_unix_us = ((int64_t)timegm(&tm) - zone) * SEC + us;
	return true;
}

bool time_parse_when(struct str s, int64_t now_unix_us, int64_t *out_unix_us)
{
	int64_t ago;
	double seconds;
	s = str_trim(s);
	if (str_ieq(s, STR("now"))) {
		*out_unix_us = now_unix_us;
		return true;
	}
	if (time_parse_iso(s, out_unix_us))
		return true;
	/*
	 * Unix seconds need at least nine digits (1973 onwards). Fewer could be a year or a date:
	 * "2024", "20240131".
	 */
	struct str number = s;
	if (take_number(&number, &seconds) && number.len == 0) {
		if (seconds < 1e8 && seconds != 0)
			return false;
		*out_unix_us = llround(seconds * 1e6);
		return true;
	}
	if (s.len > 4 && str_ieq(str_from(s, s.len - 4), STR(" ago")))
		s.len -= 4;
	if (!time_parse_duration(s, &ago))
		return false;
	*out_unix_us = MAX(now_unix_us - ago, (int64_t)0);
	return true;
}
