/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Parses JSON with yyjson, and writes it with yyjson (documents) or struct jw (streaming). yyjson's
 * parser does not recurse, but code that walks documents does, so the depth is checked before
 * parsing.
 */
#include "net/json.h"

#include <math.h>

#include "net/base/map.h"
#include "net/base/text_file.h"
#include "net/base/time.h"
#include "net/json_cause.h"
#include "net/limits.h"

static int broken(const char *text, size_t len, size_t pos, const char *what, struct err *e)
{
	size_t line = 1, column = 1;
	for (size_t i = 0; i < MIN(pos, len); i++) {
		if (text[i] == '\n') {
			line++;
			column = 1;
		} else if (((uint8_t)text[i] & 0xc0) != 0x80) {   /* a column is a character, not a byte of UTF-8 */
			column++;
		}
	}
	return err_set(e, E_MALFORMED, "invalid JSON at line %zu column %zu: %s", line, column, what);
}

size_t json_string_end(struct str text, size_t open)
{
	for (size_t from = open + 1; from < text.len; ) {
		const char *quote = memchr(text.p + from, '"', text.len - from), *escapes = quote;
		if (!quote)
			break;
		while (escapes[-1] == '\\')
			escapes--;
		from = (size_t)(quote - text.p) + 1;
		if ((quote - escapes) % 2 == 0)
			return from - 1;
	}
	return text.len;
}

/* Offset of the bracket that goes too deep, or -1. Brackets in strings do not count. */
static ssize_t too_deep_at(const char *text, size_t len)
{
	int depth = 0;
	for (size_t i = 0; i < len; i++) {
		char c = text[i];
		if (c == '"')
			i = json_string_end(str_n(text, len), i);
		else if ((c == '{' || c == '[') && ++depth > LIMIT_JSON_DEPTH)
			return (ssize_t)i;
		else if (c == '}' || c == ']')
			depth--;
	}
	return -1;
}

static int parse(const char *text, size_t len, const yyjson_alc *memory, yyjson_doc **out, struct err *e)
{
	const struct str plain = text_file_without_bom(str_n(text, len));
	text = plain.p;
	len = plain.len;
	if (len == 0)
		return err_set(e, E_MALFORMED, "invalid JSON: the text is empty");
	ssize_t deep = too_deep_at(text, len);
	if (deep >= 0)
		return broken(text, len, (size_t)deep, "nested too deeply", e);
	yyjson_read_err re = { 0 };
	/* yyjson leaves the text alone unless YYJSON_READ_INSITU is given */
	yyjson_doc *doc = yyjson_read_opts((char *)(uintptr_t)text, len, YYJSON_READ_NOFLAG, memory, &re);
	if (!doc) {
		const char *cause = json_cause(str_n(text, len), re.pos);
		return broken(text, len, re.pos, cause ? cause : re.msg, e);
	}
	*out = doc;
	return 0;
}

static void *heap_malloc(void *ctx UNUSED, size_t size) { return xmalloc(size); }
static void *heap_realloc(void *ctx UNUSED, void *p, size_t old_size UNUSED, size_t size) { return xrealloc(p, size); }
static void heap_free(void *ctx UNUSED, void *p) { free(p); }

int json_parse(const char *text, size_t len, yyjson_doc **out, struct err *e)
{
	static const yyjson_alc heap = { .malloc = heap_malloc, .realloc = heap_realloc, .free = heap_free };
	return parse(text, len, &heap, out, e);
}

/* ---- in an arena ---- */

static void *arena_malloc(void *arena, size_t size) { return arena_try(arena, size); }
static void *arena_realloc(void *arena, void *p, size_t old_size, size_t size) { return arena_grow(arena, p, old_size, size); }
static void arena_no_free(void *arena UNUSED, void *p UNUSED) { }

yyjson_alc json_memory(struct arena *a)
{
	return (yyjson_alc){ .malloc = arena_malloc, .realloc = arena_realloc, .free = arena_no_free, .ctx = a };
}

int json_parse_in(struct arena *a, struct str text, yyjson_val **out, struct err *e)
{
	yyjson_alc memory = json_memory(a);
	yyjson_doc *doc = NULL;
	int rc = parse(text.p, text.len, &memory, &doc, e);
	if (rc == 0)
		*out = yyjson_doc_get_root(doc);
	return rc;
}

yyjson_mut_doc *json_new_in(struct arena *a)
{
	yyjson_alc memory = json_memory(a);
	yyjson_mut_doc *doc = yyjson_mut_doc_new(&memory);
	assert(doc);
	return doc;
}

/* ---- duplicate keys ---- */

#define FEW_MEMBERS 8            /* up to this many are compared pairwise; more use a map */

static bool same_key(yyjson_mut_val *a, yyjson_mut_val *b)
{
	return yyjson_mut_get_len(a) == yyjson_mut_get_len(b) && memcmp(yyjson_mut_get_str(a), yyjson_mut_get_str(b), yyjson_mut_get_len(a)) == 0;
}

struct dropping {
	json_dropped_fn *tell;       /* may be NULL */
	void *arg;
	const char *parent;
};

static void drop(const struct dropping *d, yyjson_mut_obj_iter *it, yyjson_mut_val *key)
{
	if (d->tell)
		d->tell(d->arg, yyjson_mut_get_str(key), d->parent);
	(void)yyjson_mut_obj_iter_remove(it);
}

static void drop_among_few(const struct dropping *d, yyjson_mut_val *object)
{
	yyjson_mut_val *keys[FEW_MEMBERS], *key;
	yyjson_mut_obj_iter it;
	size_t n = 0, at = 0;
	yyjson_mut_obj_iter_init(object, &it);
	while ((key = yyjson_mut_obj_iter_next(&it)))
		keys[n++] = key;
	yyjson_mut_obj_iter_init(object, &it);
	for (; (key = yyjson_mut_obj_iter_next(&it)); at++) {
		size_t later = at + 1;
		while (later < n && !same_key(key, keys[later]))
			later++;
		if (later < n)
			drop(d, &it, key);
	}
}

static void drop_among_many(const struct dropping *d, yyjson_mut_val *object)
{
	struct map last = { .borrows = true };
	yyjson_mut_val *key;
	yyjson_mut_obj_iter it;
	bool doubled = false;
	map_reserve(&last, yyjson_mut_obj_size(object));
	yyjson_mut_obj_iter_init(object, &it);
	while ((key = yyjson_mut_obj_iter_next(&it)))
		doubled |= map_put(&last, str_n(yyjson_mut_get_str(key), yyjson_mut_get_len(key)), key) != NULL;
	yyjson_mut_obj_iter_init(object, &it);
	while (doubled && (key = yyjson_mut_obj_iter_next(&it)))
		if (map_find(&last, str_n(yyjson_mut_get_str(key), yyjson_mut_get_len(key))) != key)
			drop(d, &it, key);
	map_fini(&last);
}

static void keep_last(struct dropping d, yyjson_mut_val *v)
{
	yyjson_mut_val *key, *element;
	yyjson_mut_obj_iter it;
	size_t i, n;
	yyjson_mut_arr_foreach(v, i, n, element)
		keep_last(d, element);
	if (!yyjson_mut_is_obj(v))
		return;
	if (yyjson_mut_obj_size(v) <= FEW_MEMBERS)
		drop_among_few(&d, v);
	else
		drop_among_many(&d, v);
	yyjson_mut_obj_iter_init(v, &it);
	while ((key = yyjson_mut_obj_iter_next(&it))) {
		d.parent = yyjson_mut_get_str(key);
		if (yyjson_mut_is_ctn(yyjson_mut_obj_iter_get_val(key)))
			keep_last(d, yyjson_mut_obj_iter_get_val(key));
	}
}

void json_keep_last(yyjson_mut_val *v, json_dropped_fn *tell, void *arg)
{
	keep_last((struct dropping){ .tell = tell, .arg = arg }, v);
}

yyjson_val *json_at(yyjson_val *v, const char *path)
{
	struct str rest = str_of(path);
	while (v && rest.p && rest.len > 0) {
		struct str step = str_cut(&rest, '.');
		uint64_t index;
		if (yyjson_is_obj(v))
			v = yyjson_obj_getn(v, step.p, step.len);
		else if (yyjson_is_arr(v) && str_u64(step, &index))
			v = yyjson_arr_get(v, index);
		else
			return NULL;
	}
	return v;
}

const char *json_str(yyjson_val *v, const char *path, const char *fallback)
{
	const char *s = yyjson_get_str(json_at(v, path));
	return s ? s : fallback;
}

int64_t json_int(yyjson_val *v, const char *path, int64_t fallback)
{
	yyjson_val *at = json_at(v, path);
	if (yyjson_is_sint(at))
		return yyjson_get_sint(at);
	if (yyjson_is_uint(at))
		return yyjson_get_uint(at) <= INT64_MAX ? (int64_t)yyjson_get_uint(at) : fallback;
	double d = yyjson_is_real(at) ? yyjson_get_real(at) : 0.5;
	return d == floor(d) && fabs(d) < 9007199254740992.0 ? (int64_t)d : fallback;   /* 2^53: whole numbers are exact */
}

double json_num(yyjson_val *v, const char *path, double fallback)
{
	yyjson_val *at = json_at(v, path);
	return yyjson_is_num(at) ? yyjson_get_num(at) : fallback;
}

bool json_bool(yyjson_val *v, const char *path, bool fallback)
{
	yyjson_val *at = json_at(v, path);
	return yyjson_is_bool(at) ? yyjson_get_bool(at) : fallback;
}

void json_write(struct buf *out, const yyjson_val *v, bool pretty)
{
	size_t len = 0;
	yyjson_write_flag flags = pretty ? YYJSON_WRITE_PRETTY_TWO_SPACES : YYJSON_WRITE_NOFLAG;
	AUTO_FREE char *text = yyjson_val_write_opts(v, flags, NULL, &len, NULL);
	assert(text);   /* a parsed document can always be written */
	(void)buf_append(out, text, len);   /* the error sticks in out */
}

/* ---- Streaming writer; errors stick in w->out ---- */

#define JW_DEPTH_MAX 63

struct jw jw_start(struct buf *out) { return (struct jw){ .out = out }; }

/* Write the comma and, in an object, the key that precede a value. */
static void before(struct jw *w, const char *key)
{
	uint64_t here = UINT64_C(1) << w->depth;
	assert((key != NULL) == (w->depth > 0 && !(w->arrays & here)));
	if (w->nonempty & here)
		(void)buf_putc(w->out, ',');
	if (w->depth > 0)
		w->nonempty |= here;
	if (key) {
		(void)buf_json_cstr(w->out, key);
		(void)buf_putc(w->out, ':');
	}
}

static void open_container(struct jw *w, const char *key, bool array)
{
	before(w, key);
	assert(w->depth < JW_DEPTH_MAX);
	uint64_t here = UINT64_C(1) << ++w->depth;
	w->nonempty &= ~here;
	w->arrays = array ? w->arrays | here : w->arrays & ~here;
	(void)buf_putc(w->out, array ? '[' : '{');
}

void jw_obj(struct jw *w, const char *key) { open_container(w, key, false); }
void jw_arr(struct jw *w, const char *key) { open_container(w, key, true); }

void jw_end(struct jw *w)
{
	assert(w->depth > 0);
	(void)buf_putc(w->out, w->arrays & (UINT64_C(1) << w->depth) ? ']' : '}');
	w->depth--;
}

void jw_str(struct jw *w, const char *key, const char *value)
{
	before(w, key);
	(void)buf_json_cstr(w->out, value);
}

void jw_strn(struct jw *w, const char *key, struct str value)
{
	before(w, key);
	(void)buf_json_str(w->out, value);
}

void jw_int(struct jw *w, const char *key, int64_t value)
{
	before(w, key);
	(void)buf_int(w->out, value);
}

void jw_num(struct jw *w, const char *key, double value)
{
	before(w, key);
	(void)buf_json_num(w->out, value);
}

void jw_bool(struct jw *w, const char *key, bool value)
{
	before(w, key);
	(void)buf_puts(w->out, value ? "true" : "false");
}

void jw_null(struct jw *w, const char *key)
{
	before(w, key);
	(void)buf_puts(w->out, "null");
}

void jw_raw(struct jw *w, const char *key, struct str json)
{
	before(w, key);
	(void)buf_str(w->out, json);
}

void jw_time(struct jw *w, const char *key, int64_t unix_us)
{
	char text[32];
	time_iso(unix_us, text);
	jw_str(w, key, text);
}
