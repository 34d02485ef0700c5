/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Wrappers around yyjson: parsing of untrusted text with a depth limit and one-line errors, and
 * accessors.
 */
#pragma once

#include <yyjson.h>

#include "net/base/arena.h"
#include "net/base/buf.h"
#include "net/base/err.h"

/* The library's own loop adds to a null pointer when `obj` is NULL, which C leaves undefined. */
#undef yyjson_obj_foreach
#define yyjson_obj_foreach(obj, idx, max, key, val)                               \
	for ((idx) = 0, (max) = yyjson_obj_size(obj),                             \
	     (key) = (max) ? unsafe_yyjson_get_first(obj) : NULL,                 \
	     (val) = (key) ? (key) + 1 : NULL;                                    \
	     (idx) < (max);                                                       \
	     (idx)++, (key) = unsafe_yyjson_get_next(val), (val) = (key) + 1)

#define AUTO_JSON __attribute__((cleanup(json_doc_free_)))
static inline void json_doc_free_(yyjson_doc **d) { yyjson_doc_free(*d); }

/* Parse strict JSON, depth ≤ LIMIT_JSON_DEPTH. Caller frees *out with yyjson_doc_free. E_MALFORMED names line and column. */
int json_parse(const char *text, size_t len, yyjson_doc **out, struct err *e);
/* Like json_parse, but the document is allocated in the arena and needs no freeing. */
int json_parse_in(struct arena *a, struct str text, yyjson_val **out, struct err *e);
yyjson_mut_doc *json_new_in(struct arena *a);
yyjson_alc json_memory(struct arena *a);
/*
 * Remove all but the last of duplicate keys, recursively. The parser keeps all, and lookups find
 * the first. `tell`, if given, gets each removed key and the member that holds it (NULL: v itself).
 */
typedef void json_dropped_fn(void *arg, const char *key, const char *parent);
void json_keep_last(yyjson_mut_val *v, json_dropped_fn *tell, void *arg);

/* Offset of the quote that closes the string opened at `open`, or text.len. */
size_t json_string_end(struct str text, size_t open);
/* Value at "a.b.0.c" below v, or NULL. */
yyjson_val *json_at(yyjson_val *v, const char *path);
/* Read the scalar at `path` below v, or return the fallback. Strings point into the document. */
const char *json_str(yyjson_val *v, const char *path, const char *fallback);
int64_t json_int(yyjson_val *v, const char *path, int64_t fallback);
double json_num(yyjson_val *v, const char *path, double fallback);
bool json_bool(yyjson_val *v, const char *path, bool fallback);
/* Append v as text; pretty: two-space indent. */
void json_write(struct buf *out, const yyjson_val *v, bool pretty);

/*
 * Streaming writer into a buf: it adds the commas and quotes.
 *   struct jw w = jw_start(out); jw_obj(&w, NULL); jw_str(&w, "id", "/sise"); jw_int(&w, "n", 3); jw_end(&w);
 * `key` is NULL inside arrays and at the top.
 */
struct jw {
	struct buf *out;
	uint64_t arrays;       /* bit d: the container at depth d is an array */
	uint64_t nonempty;
	int depth;
};
struct jw jw_start(struct buf *out);
void jw_obj(struct jw *w, const char *key);
void jw_arr(struct jw *w, const char *key);
void jw_end(struct jw *w);
void jw_str(struct jw *w, const char *key, const char *value);      /* NULL writes null */
void jw_strn(struct jw *w, const char *key, struct str value);
void jw_int(struct jw *w, const char *key, int64_t value);
void jw_num(struct jw *w, const char *key, double value);
void jw_bool(struct jw *w, const char *key, bool value);
void jw_null(struct jw *w, const char *key);
void jw_raw(struct jw *w, const char *key, struct str json);        /* already encoded JSON */
void jw_time(struct jw *w, const char *key, int64_t unix_us);       /* ISO 8601 with milliseconds and Z */
