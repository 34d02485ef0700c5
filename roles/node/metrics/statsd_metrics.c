/* SPDX-License-Identifier: Apache-2.0 */
/* Parses and aggregates statsd lines, see statsd_metrics.h. */
#include "roles/node/metrics/statsd_metrics.h"

#include <math.h>
#include <stdio.h>

#include "net/limits.h"

#define DISTRIBUTION_VALUES 6            /* that write_distribution() writes */

struct statsd_metric {
	char kind;
	double value;                    /* current value of a gauge, else the sum */
	double count, lowest, highest;   /* for timers and histograms */
	double squares;                  /* their sum of squared distances from the mean */
	struct map members;              /* for sets */
};

/* ---- parsing ---- */

static bool read_kind(struct str s, char *out)
{
	static const struct { const char *text; char kind; } kinds[] = {
		{ "c", 'c' }, { "m", 'c' }, { "g", 'g' }, { "s", 's' },      /* "m" is a meter */
		{ "ms", 'm' }, { "h", 'h' }, { "d", 'h' },
	};
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		if (str_eq_c(s, kinds[i].text)) {
			*out = kinds[i].kind;
			return true;
		}
	return false;
}

static struct str tags_of(struct str rest)
{
	while (rest.p) {
		struct str part = str_cut(&rest, '|');
		if (str_starts(part, STR("#")))
			return str_from(part, 1);
	}
	return STR("");
}

/*
 * Cuts the first sample off "1|c|@0.5:2|c". A colon ends a sample only after its type or rate;
 * those in tags and in other fields of DogStatsD do not.
 */
static struct str cut_sample(struct str *rest)
{
	struct str all = *rest, fields = all;
	(void)str_cut(&fields, '|');
	for (bool type = true; fields.p && (type || str_starts(fields, STR("@"))); type = false) {
		struct str field = str_cut(&fields, '|');
		ssize_t colon = str_find(field, ':');
		if (colon < 0)
			continue;
		size_t len = (size_t)(field.p + colon - all.p);
		*rest = str_from(all, len + 1);
		return str_head(all, len);
	}
	*rest = str_n(NULL, 0);
	return all;
}

/* Parses "TYPE|@RATE|…". Returns false if it is malformed. */
static bool read_type(struct str rest, struct statsd_line *out)
{
	out->rate = 1;
	if (!rest.p || !read_kind(str_cut(&rest, '|'), &out->kind))
		return false;
	while (rest.p) {
		struct str part = str_cut(&rest, '|');
		if (str_starts(part, STR("@")) && !str_f64(str_from(part, 1), &out->rate))
			return false;
	}
	return out->rate > 0 && out->rate <= 1;
}

/* Cuts the first value off DogStatsD's "1:2:3". The member of a set may contain colons. */
static bool read_value(struct str *values, struct statsd_line *out)
{
	out->text = str_cut(values, out->kind == 's' ? '|' : ':');
	bool plus = str_starts(out->text, STR("+"));
	out->relative = out->kind == 'g' && (plus || str_starts(out->text, STR("-")));
	return out->kind == 's' || (str_f64(str_from(out->text, plus), &out->value) && isfinite(out->value));
}

/* ---- aggregation ---- */

static void metric_free(struct statsd_metric *m)
{
	map_fini(&m->members);
	free(m);
}

/* Counts more bytes. Returns false if they are over a limit. */
static bool reserve(struct statsd_metrics *m, size_t bytes)
{
	bool node_full = m->node_bytes && *m->node_bytes + bytes > LIMIT_STATSD_NODE_BYTES;
	if (m->bytes + bytes > LIMIT_STATSD_BYTES ||
	    (node_full && map_count(&m->rows) >= LIMIT_STATSD_METRICS))
		return false;
	m->bytes += bytes;
	if (m->node_bytes)
		*m->node_bytes += bytes;
	return true;
}

/* Returns false if there is no room for a new member. */
static bool add_member(struct statsd_metrics *m, struct statsd_metric *set, struct str member)
{
	if (map_find(&set->members, member))
		return true;
	if (map_count(&set->members) >= LIMIT_STATSD_METRICS ||
	    !reserve(m, member.len + 2 * sizeof(struct map_entry)))
		return false;
	(void)map_put(&set->members, member, set);
	return true;
}

static void add(struct statsd_metric *m, const struct statsd_line *l)
{
	double times = 1 / l->rate;
	if (l->kind == 'g') {
		m->value = l->relative ? m->value + l->value : l->value;
		return;
	}
	double distance = m->count > 0 ? l->value - m->value / m->count : 0;
	m->squares += distance * distance * times * m->count / (m->count + times);
	m->value += l->value * times;
	m->lowest = m->count > 0 ? fmin(m->lowest, l->value) : l->value;
	m->highest = m->count > 0 ? fmax(m->highest, l->value) : l->value;
	m->count += times;
}

static int by_text(const void *a, const void *b)
{
	const struct str *x = a, *y = b;
	int order = memcmp(x->p, y->p, MIN(x->len, y->len));
	return order != 0 ? order : (int)x->len - (int)y->len;
}

/* Cuts InfluxDB's tags off "name,a=1,b=2", and returns them in `text` as "a:1,b:2". */
static struct str cut_name_tags(struct str *name, char text[LIMIT_STATSD_NAME_BYTES])
{
	struct str all = *name, bare = str_cut(&all, ',');
	if (all.len == 0 || bare.len == 0)
		return STR("");
	memcpy(text, all.p, all.len);
	for (struct str rest = all; rest.len > 0;) {
		struct str tag = str_cut(&rest, ',');
		ssize_t equals = str_find(tag, '=');
		if (equals <= 0)
			return STR("");          /* the comma belongs to the name */
		text[tag.p - all.p + equals] = ':';
	}
	*name = bare;
	return str_n(text, all.len);
}

/* Appends the tags of a list to `tags` and returns the new count. */
static size_t split_tags(struct str list, struct str *tags, size_t count)
{
	while (list.len > 0) {
		tags[count] = str_cut(&list, ',');
		count += tags[count].len > 0;
	}
	return count;
}

#define KEY_BYTES (2 * LIMIT_STATSD_NAME_BYTES + 4)

/* Writes "name|#tags". The tags are sorted and unique: some clients shuffle or repeat them. */
static void key_of(const struct statsd_line *l, char out[KEY_BYTES])
{
	struct str tags[LIMIT_STATSD_NAME_BYTES + 1], name = l->name;
	char text[LIMIT_STATSD_NAME_BYTES];
	size_t count = split_tags(cut_name_tags(&name, text), tags, 0);
	count = split_tags(l->tags, tags, count);
	qsort(tags, count, sizeof(*tags), by_text);
	int len = snprintf(out, KEY_BYTES, STR_FMT "|#", STR_ARG(name));
	for (size_t i = 0; i < count; i++)
		if (i == 0 || !str_eq(tags[i], tags[i - 1]))
			len += snprintf(out + len, KEY_BYTES - (size_t)len, "%s" STR_FMT,
					i > 0 ? "," : "", STR_ARG(tags[i]));
}

static bool take_value(struct statsd_metrics *m, const char *key, const struct statsd_line *l)
{
	struct statsd_metric *row = map_find_c(&m->rows, key);
	if (!row) {
		size_t values = l->kind == 'm' || l->kind == 'h' ? DISTRIBUTION_VALUES : 1;
		if (!reserve(m, values * (strlen(key) + STATSD_VALUE_BYTES)))
			return false;
		row = xcalloc(1, sizeof(*row));
		row->kind = l->kind;
		(void)map_put_c(&m->rows, key, row);
	}
	if (row->kind != l->kind)
		return false;
	if (l->kind == 's')
		return add_member(m, row, l->text);
	add(row, l);
	return true;
}

/* Takes each value of a line, up to the first that is malformed or over a limit. */
static bool take_line(struct statsd_metrics *m, struct str line)
{
	struct str rest = line;
	struct statsd_line l = { .name = str_cut(&rest, ':') };
	char key[KEY_BYTES];
	l.tags = tags_of(rest);
	if (!rest.p || l.name.len == 0 || MAX(l.name.len, l.tags.len) > LIMIT_STATSD_NAME_BYTES ||
	    !str_is_text(line))
		return false;
	key_of(&l, key);
	while (rest.p) {
		struct str type = cut_sample(&rest), values = str_cut(&type, '|');
		if (!read_type(type, &l))
			return false;
		while (values.p)
			if (!read_value(&values, &l) || !take_value(m, key, &l))
				return false;
	}
	return true;
}

void statsd_take(struct statsd_metrics *m, struct str datagram)
{
	while (datagram.p) {
		struct str line = str_cut(&datagram, '\n');
		if (line.len > 0 && line.p[line.len - 1] == '\r')
			line.len--;
		if (line.len > 0 && !take_line(m, line))
			m->refused++;
	}
}

void statsd_fini(struct statsd_metrics *m)
{
	map_each(&m->rows, entry)
		metric_free(entry->value);
	map_fini(&m->rows);
	if (m->node_bytes)
		*m->node_bytes -= m->bytes;
}

/* ---- JSON output ---- */

/* key: "name|#tag:value,tag". */
static void write_value(struct jw *w, const char *key, const char *suffix, double value, const char *unit, bool counts)
{
	struct str tags = str_of(strstr(key, "|#") + 2);
	AUTO_FREE char *name = xasprintf("%.*s%s", (int)(strstr(key, "|#") - key), key, suffix);
	jw_obj(w, NULL);
	jw_str(w, "name", name);
	jw_num(w, "value", value);
	jw_str(w, "unit", unit);
	jw_bool(w, "counts", counts);
	if (tags.len > 0) {
		jw_obj(w, "tags");
		while (tags.p) {
			struct str v = str_cut(&tags, ','), tag = str_cut(&v, ':');
			AUTO_FREE char *tag_name = str_dup(tag);
			if (tag.len > 0)         /* Prometheus ignores labels without a value */
				jw_strn(w, tag_name, v.p ? v : STR("true"));
		}
		jw_end(w);
	}
	jw_end(w);
}

static void write_distribution(struct jw *w, const char *key, const struct statsd_metric *m)
{
	const char *unit = m->kind == 'm' ? "ms" : "";
	write_value(w, key, ".count", m->count, "count", true);
	write_value(w, key, ".sum", m->value, unit, true);
	write_value(w, key, ".mean", m->value / m->count, unit, false);
	write_value(w, key, ".stddev", sqrt(m->squares / m->count), unit, false);
	write_value(w, key, ".lower", m->lowest, unit, false);
	write_value(w, key, ".upper", m->highest, unit, false);
}

void statsd_write(const struct statsd_metrics *m, struct jw *w)
{
	map_each(&m->rows, entry) {
		const struct statsd_metric *row = entry->value;
		if (row->kind == 'm' || row->kind == 'h')
			write_distribution(w, entry->key, row);
		else if (row->kind == 's')
			write_value(w, entry->key, "", (double)map_count(&row->members), "count", false);
		else
			write_value(w, entry->key, "", row->value, row->kind == 'c' ? "count" : "", row->kind == 'c');
	}
	if (m->refused > 0)
		write_value(w, "statsd.refused|#", "", (double)m->refused, "count", true);
	if (m->dropped > 0)
		write_value(w, "statsd.dropped|#", "", (double)m->dropped, "count", true);
}
