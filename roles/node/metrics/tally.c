/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/metrics/tally.h"

#include <ctype.h>
#include <math.h>

#define BUCKETS_PER_DOUBLING 4
#define ERROR_WEIGHT_MS      1000
#define VALUE_MAX            1e18 /* keeps sums finite */

static_assert(FIGURE_COUNT <= TALLY_SLOTS, "each figure has a slot");

#define TALLY_ROW(name, key, kind) { key, kind },
static const struct {
	const char *key;
	enum { SUM, MEAN, PEAK } kind;
} figures[] = { TALLY_FIGURES(TALLY_ROW) };

/* ---- paths ---- */

/* Words such as "v2", "oauth2" and "getUser" are no ids. */
static bool is_id(struct str segment)
{
	size_t digits = 0, capitals = 0;
	for (size_t i = 0; i < segment.len; i++) {
		const unsigned char c = (unsigned char)segment.p[i];
		if (!isalnum(c) && c != '-' && c != '_' && c != '.')
			return true;
		digits += isdigit(c) != 0;
		capitals += isupper(c) != 0;
	}
	const size_t ending = str_ends(segment, STR(".php")) ? strlen(".php") : 0;
	return segment.len - ending >= 20 || capitals >= 3 || digits >= 2 ||
	       (digits == 1 && (segment.len == 1 || segment.len >= 8));
}

static void append(struct tally_path *p, size_t *len, struct str text)
{
	for (size_t i = 0; i < text.len && *len + 1 < sizeof(p->name); i++)
		p->name[(*len)++] = text.p[i];
}

static void name_path(struct tally_path *p, struct str method, struct str target)
{
	size_t len = 0;
	append(p, &len, method);
	append(p, &len, STR(" "));
	for (struct str rest = str_cut(&target, '?'); rest.p && len + 1 < sizeof(p->name);) {
		const struct str segment = str_cut(&rest, '/');
		append(p, &len, is_id(segment) ? STR(":id") : segment);
		if (rest.p)
			append(p, &len, STR("/"));
	}
}

/* On a path that takes a second or more, each second of waiting weighs as much as an error. */
static float badness(const struct tally_path *p)
{
	if (p->requests <= 0)
		return -1;
	const float mean_ms = p->wait_ms / p->requests;
	return (mean_ms < ERROR_WEIGHT_MS ? mean_ms : p->wait_ms) + p->errors * ERROR_WEIGHT_MS;
}

static void merge_path(struct tally_path *into, const struct tally_path *p)
{
	into->requests += p->requests;
	into->errors += p->errors;
	into->wait_ms += p->wait_ms;
}

static bool mostly_fails(const struct tally_path *p)
{
	return 2 * p->errors > p->requests;
}

/* Failing paths are ranked by their errors, however fast they fail. */
static bool is_milder(const struct tally_path *p, const struct tally_path *than)
{
	return !than || (mostly_fails(p) ? p->errors < than->errors : badness(p) < badness(than));
}

/* The length of "GET /tag/" in "GET /tag/a/b", and of "GET /" in "GET /tag". */
static size_t folder_len(const struct tally_path *p)
{
	size_t len = 0, slashes = 0;
	for (size_t i = 0; i + sizeof("*") < sizeof(p->name) && p->name[i] && slashes < 2; i++)
		if (p->name[i] == '/') {
			len = i + 1;
			slashes++;
		}
	return len;
}

/* A full table and a newcomer, of which one row has to go. */
struct path_contest {
	struct tally_path *rows[TALLY_PATHS + 1];
	size_t folder_len[TALLY_PATHS + 1];
	bool is_among_failing; /* those may keep half of the rows, and so may the others */
};

/* The rows of one folder. All but `rest` are of the kind that has to give up a row. */
struct path_folder {
	struct tally_path *rest; /* ends in a star, and counts the paths without a row */
	struct tally_path *mildest, *second;
	size_t count;
	float rarity; /* a crawler asks for each path once, which adds 1 */
};

static struct path_folder folder_of(const struct path_contest *c, size_t row)
{
	const size_t len = c->folder_len[row];
	struct path_folder f = { 0 };
	for (size_t i = 0; i < ARRAY_LEN(c->rows); i++) {
		struct tally_path *p = c->rows[i];
		if (c->folder_len[i] != len || memcmp(p->name, c->rows[row]->name, len) != 0)
			continue;
		if (p->name[len] == '*')
			f.rest = p;
		if (p == f.rest || mostly_fails(p) != c->is_among_failing)
			continue;
		f.count++;
		f.rarity += 1 / p->requests;
		if (is_milder(p, f.mildest)) {
			f.second = f.mildest;
			f.mildest = p;
		} else if (is_milder(p, f.second)) {
			f.second = p;
		}
	}
	return f;
}

/* Returns the row that has become free. The worst path of a folder is never folded. */
static struct tally_path *fold_or_drop(const struct path_contest *c)
{
	struct path_folder crowded = { 0 };
	struct tally_path *mildest = NULL;
	for (size_t i = 0; i < ARRAY_LEN(c->rows); i++) {
		const struct path_folder f = folder_of(c, i);
		if (f.count >= (f.rest ? 2 : 3) && f.rarity > crowded.rarity)
			crowded = f;
		if (mostly_fails(c->rows[i]) == c->is_among_failing &&
		    is_milder(c->rows[i], mildest))
			mildest = c->rows[i];
	}
	if (!crowded.second)
		return mildest;
	if (!crowded.rest) {
		crowded.rest = crowded.second;
		memcpy(crowded.rest->name + folder_len(crowded.rest), "*", sizeof("*"));
	}
	merge_path(crowded.rest, crowded.mildest);
	return crowded.mildest;
}

static void add_to_full(struct app_tally *t, struct tally_path newcomer)
{
	struct path_contest c;
	size_t failing = 0;
	for (size_t i = 0; i < ARRAY_LEN(c.rows); i++) {
		c.rows[i] = i < TALLY_PATHS ? &t->paths[i] : &newcomer;
		c.folder_len[i] = folder_len(c.rows[i]);
		failing += mostly_fails(c.rows[i]);
	}
	c.is_among_failing = failing > TALLY_PATHS / 2;
	struct tally_path *freed = fold_or_drop(&c);
	assert(freed);
	*freed = newcomer;
}

static void add_path(struct app_tally *t, const struct tally_path *p)
{
	if (p->requests <= 0)
		return;
	for (struct tally_path *kept = t->paths; kept < t->paths + TALLY_PATHS; kept++) {
		if (kept->requests <= 0) { /* free rows come last */
			*kept = *p;
			return;
		}
		if (strncmp(kept->name, p->name, sizeof(p->name)) == 0) {
			merge_path(kept, p);
			return;
		}
	}
	add_to_full(t, *p);
}

/* ---- counting ---- */

void tally_count_request(struct app_tally *t, struct str method, struct str target, bool failed,
			 int64_t wait_us)
{
	struct tally_path p = { .requests = 1, .errors = failed, .wait_ms = (float)wait_us / MSEC };
	const int bucket = p.wait_ms > 1 ? (int)(log2f(p.wait_ms) * BUCKETS_PER_DOUBLING) : 0;
	t->figures.of[FIGURE_REQUESTS]++;
	t->figures.of[FIGURE_ERRORS] += p.errors;
	t->figures.latency[MIN(bucket, TALLY_BUCKETS - 1)]++;
	name_path(&p, method, target);
	add_path(t, &p);
}

void tally_merge_figures(struct tally_figures *into, const struct tally_figures *f)
{
	for (size_t i = 0; i < FIGURE_COUNT; i++)
		into->of[i] = figures[i].kind == PEAK ? fmaxf(into->of[i], f->of[i])
						      : into->of[i] + f->of[i];
	for (size_t i = 0; i < TALLY_BUCKETS; i++)
		into->latency[i] += f->latency[i];
}

void tally_merge(struct app_tally *into, const struct app_tally *t)
{
	if (t->first_sec != 0 && (into->first_sec == 0 || t->first_sec < into->first_sec))
		into->first_sec = t->first_sec;
	tally_merge_figures(&into->figures, &t->figures);
	for (size_t i = 0; i < TALLY_PATHS && t->paths[i].requests > 0; i++)
		add_path(into, &t->paths[i]);
}

double tally_percentile_ms(const struct tally_figures *f, double share)
{
	double all = 0, below = 0;
	for (int i = 0; i < TALLY_BUCKETS; i++)
		all += (double)f->latency[i];
	for (int i = 0; i < TALLY_BUCKETS && all > 0; i++) {
		below += (double)f->latency[i];
		if (below >= share * all)
			return exp2((i + 0.5) / BUCKETS_PER_DOUBLING);
	}
	return 0;
}

/* ---- JSON ---- */

static double thousandths(double value)
{
	return round(value * 1000) / 1000;
}

static int worst_first(const void *a, const void *b)
{
	return (badness(a) < badness(b)) - (badness(a) > badness(b));
}

void tally_sort_paths(struct app_tally *t)
{
	qsort(t->paths, TALLY_PATHS, sizeof(*t->paths), worst_first);
}

void tally_show_paths(struct jw *w, const struct app_tally *t)
{
	struct app_tally sorted = *t;
	tally_sort_paths(&sorted);
	jw_arr(w, "paths");
	for (const struct tally_path *p = sorted.paths;
	     p < sorted.paths + TALLY_PATHS && p->requests > 0; p++) {
		jw_obj(w, NULL);
		jw_strn(w, "path", str_n(p->name, strnlen(p->name, sizeof(p->name))));
		jw_num(w, "requests", (double)p->requests);
		jw_num(w, "errors", (double)p->errors);
		jw_num(w, "meanMilliseconds", thousandths((double)(p->wait_ms / p->requests)));
		jw_end(w);
	}
	jw_end(w);
}

void tally_show_figures(struct jw *w, const struct tally_figures *f)
{
	for (size_t i = 0; i < FIGURE_COUNT; i++) {
		const float parts = figures[i].kind == MEAN ? fmaxf(f->of[FIGURE_SAMPLES], 1) : 1;
		if (f->of[i] > 0)
			jw_num(w, figures[i].key, thousandths((double)(f->of[i] / parts)));
	}
	if (f->of[FIGURE_REQUESTS] > 0) {
		jw_num(w, "p50", thousandths(tally_percentile_ms(f, 0.50)));
		jw_num(w, "p95", thousandths(tally_percentile_ms(f, 0.95)));
		jw_num(w, "p99", thousandths(tally_percentile_ms(f, 0.99)));
	}
}

void tally_write(struct jw *w, const char *app, const struct app_tally *t)
{
	size_t buckets = TALLY_BUCKETS;
	while (buckets > 0 && t->figures.latency[buckets - 1] <= 0)
		buckets--;
	jw_obj(w, NULL);
	jw_str(w, "app", app);
	jw_int(w, "time", t->first_sec);
	for (size_t i = 0; i < FIGURE_COUNT; i++)
		if (t->figures.of[i] > 0)
			jw_num(w, figures[i].key, thousandths((double)t->figures.of[i]));
	jw_arr(w, "latency");
	for (size_t i = 0; i < buckets; i++)
		jw_num(w, NULL, (double)t->figures.latency[i]);
	jw_end(w);
	tally_show_paths(w, t);
	jw_end(w);
}

static float amount_of(yyjson_val *number)
{
	return (float)fmin(fmax(yyjson_get_num(number), 0), VALUE_MAX);
}

const char *tally_read(yyjson_val *row, struct app_tally *out)
{
	yyjson_val *v;
	size_t i, n;
	*out = (struct app_tally){ .first_sec = (uint32_t)json_int(row, "time", 0) };
	for (i = 0; i < FIGURE_COUNT; i++)
		out->figures.of[i] = amount_of(yyjson_obj_get(row, figures[i].key));
	yyjson_arr_foreach(json_at(row, "latency"), i, n, v)
		if (i < TALLY_BUCKETS)
			out->figures.latency[i] = amount_of(v);
	yyjson_arr_foreach(json_at(row, "paths"), i, n, v) {
		struct tally_path p = { .requests = amount_of(json_at(v, "requests")),
					.errors = amount_of(json_at(v, "errors")) };
		p.wait_ms = p.requests * amount_of(json_at(v, "meanMilliseconds"));
		if (str_put(p.name, sizeof(p.name), str_of(json_str(v, "path", ""))))
			add_path(out, &p);
	}
	return json_str(row, "app", "");
}
