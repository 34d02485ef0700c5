/* SPDX-License-Identifier: Apache-2.0 */
/* See options.h. Schemas are JSON Schema draft 4. net/json.h limits the nesting depth. */
#include "roles/master/cosmos/options.h"

#include <math.h>
#include <stdarg.h>
#include <stdio.h>

#include "net/base/closest.h"
#include "net/base/map.h"
#include "net/pattern.h"

/* ---- defaults and merging ---- */

yyjson_mut_val *options_defaults(yyjson_mut_doc *doc, yyjson_val *schema)
{
	yyjson_mut_val *out = yyjson_mut_obj(doc);
	yyjson_obj_iter it;
	yyjson_val *key;
	yyjson_obj_iter_init(yyjson_obj_get(schema, "properties"), &it);
	while ((key = yyjson_obj_iter_next(&it))) {
		yyjson_val *row = yyjson_obj_iter_get_val(key), *def = yyjson_obj_get(row, "default");
		yyjson_mut_val *v = def ? yyjson_val_mut_copy(doc, def) : options_defaults(doc, row);
		if (def || yyjson_mut_obj_size(v) > 0)
			yyjson_mut_obj_add(out, yyjson_val_mut_copy(doc, key), v);
	}
	return out;
}

yyjson_mut_val *options_merge(yyjson_mut_doc *doc, yyjson_mut_val *under, yyjson_mut_val *over)
{
	yyjson_mut_obj_iter it;
	yyjson_mut_val *key, *v;
	struct map given = { 0 };                /* unmerged members of `over`; keeps the merge linear */
	if (!over || !yyjson_mut_is_obj(under) || !yyjson_mut_is_obj(over))
		return yyjson_mut_val_mut_copy(doc, over ? over : under);
	yyjson_mut_val *out = yyjson_mut_obj(doc);
	yyjson_mut_obj_iter_init(over, &it);
	while ((key = yyjson_mut_obj_iter_next(&it)))
		(void)map_put_c(&given, yyjson_mut_get_str(key), yyjson_mut_obj_iter_get_val(key));
	yyjson_mut_obj_iter_init(under, &it);
	while ((key = yyjson_mut_obj_iter_next(&it))) {
		v = options_merge(doc, yyjson_mut_obj_iter_get_val(key), map_remove_c(&given, yyjson_mut_get_str(key)));
		yyjson_mut_obj_add(out, yyjson_mut_val_mut_copy(doc, key), v);
	}
	yyjson_mut_obj_iter_init(over, &it);
	while ((key = yyjson_mut_obj_iter_next(&it)))
		if ((v = map_remove_c(&given, yyjson_mut_get_str(key))))
			yyjson_mut_obj_add(out, yyjson_mut_val_mut_copy(doc, key), yyjson_mut_val_mut_copy(doc, v));
	map_fini(&given);
	return out;
}

void options_forget(yyjson_mut_val *merged, yyjson_val *given)
{
	yyjson_val *key, *value;
	size_t i, n;
	yyjson_obj_foreach(given, i, n, key, value)
		if (yyjson_is_null(value))
			(void)yyjson_mut_obj_remove_key(merged, yyjson_get_str(key));
		else
			options_forget(yyjson_mut_obj_get(merged, yyjson_get_str(key)), value);
}

/* ---- checking ---- */

/* Converts a JSON pointer to an option name: "/marathon-lb/cpus" -> "marathon-lb.cpus". */
static const char *spoken(struct arena *a, const char *pointer)
{
	char *name = arena_strdup(a, *pointer ? pointer + 1 : "options");
	for (char *p = name; *p; p++)
		*p = *p == '/' ? '.' : *p;
	return name;
}

/* Adds a fault and returns it, or NULL if the list is full. */
static struct option_fault *fault(struct option_faults *f, const char *pointer, const char *keyword, const char *fmt, ...) PRINTF(4, 5);

static struct option_fault *fault(struct option_faults *f, const char *pointer, const char *keyword, const char *fmt, ...)
{
	char text[256];
	va_list ap;
	if (f->count == OPTION_FAULTS_MAX)
		return NULL;
	va_start(ap, fmt);
	(void)vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	f->rows[f->count++] = (struct option_fault){
		.pointer = pointer, .keyword = keyword, .text = arena_printf(f->arena, "%s %s", spoken(f->arena, pointer), text),
	};
	return &f->rows[f->count - 1];
}

static void add_details(struct option_fault *row, const char *member, const char *json)
{
	size_t at = row && row->details[0].member ? 1 : 0;
	if (row) {
		row->details[at].member = member;
		row->details[at].json = json;
	}
}

static bool whole(yyjson_val *v)
{
	return yyjson_is_int(v) || (yyjson_is_real(v) && yyjson_get_real(v) == trunc(yyjson_get_real(v)));
}

static const char *type_of(yyjson_val *v)
{
	if (yyjson_is_bool(v))
		return "boolean";
	if (yyjson_is_num(v))
		return whole(v) ? "integer" : "number";
	return yyjson_is_str(v) ? "string" : yyjson_is_obj(v) ? "object" : yyjson_is_arr(v) ? "array" : "null";
}

static bool of_type(yyjson_val *v, const char *type)
{
	return cstr_eq(type_of(v), type) || cstr_eq(type, "any") ||
	       (yyjson_is_num(v) && cstr_eq(type, "number"));
}

static bool of_types(yyjson_val *v, yyjson_val *types)
{
	yyjson_arr_iter it;
	yyjson_val *type;
	if (yyjson_is_str(types))
		return of_type(v, yyjson_get_str(types));
	yyjson_arr_iter_init(types, &it);
	while ((type = yyjson_arr_iter_next(&it)))
		if (of_type(v, yyjson_get_str(type)))
			return true;
	return false;
}

static bool in_list(yyjson_val *v, yyjson_val *list)
{
	yyjson_arr_iter it;
	yyjson_val *row;
	yyjson_arr_iter_init(list, &it);
	while ((row = yyjson_arr_iter_next(&it)))
		if (yyjson_equals(row, v))
			return true;
	return false;
}

static const char *as_text(struct arena *a, yyjson_val *v)
{
	AUTO_BUF struct buf out = BUF_INIT;
	json_write(&out, v, false);
	return arena_str(a, buf_view(&out));
}

struct schema_check {
	struct option_faults *faults;
	const char *pointer;
	yyjson_val *schema, *rule, *v;       /* rule: the keyword's value */
};

static void check_value(struct option_faults *f, const char *pointer, yyjson_val *schema, yyjson_val *v);

static void check_type(const struct schema_check *c, const char *keyword)
{
	if (of_types(c->v, c->rule))
		return;
	const char *rule = as_text(c->faults->arena, c->rule), *type = yyjson_is_str(c->rule) ? yyjson_get_str(c->rule) : rule;
	struct option_fault *row = fault(c->faults, c->pointer, keyword,
					 "must be of type %s, not %s", type, type_of(c->v));
	add_details(row, "found", arena_printf(c->faults->arena, "\"%s\"", type_of(c->v)));
	add_details(row, "expected", yyjson_is_str(c->rule) ? arena_printf(c->faults->arena, "[%s]", rule) : rule);
}

static void check_enum(const struct schema_check *c, const char *keyword)
{
	if (!in_list(c->v, c->rule))
		fault(c->faults, c->pointer, keyword, "must be one of %.100s, not %.60s",
		      as_text(c->faults->arena, c->rule), as_text(c->faults->arena, c->v));
}

static void check_minimum(const struct schema_check *c, const char *keyword)
{
	double least = yyjson_get_num(c->rule), v = yyjson_get_num(c->v);
	bool exclusive = yyjson_is_true(yyjson_obj_get(c->schema, "exclusiveMinimum"));
	if (!yyjson_is_num(c->v) || v > least || (v == least && !exclusive))
		return;
	struct option_fault *row =
		fault(c->faults, c->pointer, keyword, "must be %s %.10g, not %.10g",
		      exclusive ? "more than" : "at least", least, v);
	add_details(row, "found", as_text(c->faults->arena, c->v));
	add_details(row, "minimum", as_text(c->faults->arena, c->rule));
}

static void check_maximum(const struct schema_check *c, const char *keyword)
{
	double most = yyjson_get_num(c->rule), v = yyjson_get_num(c->v);
	bool exclusive = yyjson_is_true(yyjson_obj_get(c->schema, "exclusiveMaximum"));
	if (yyjson_is_num(c->v) && (v > most || (exclusive && v == most)))
		fault(c->faults, c->pointer, keyword, "must be %s %.10g, not %.10g",
		      exclusive ? "less than" : "at most", most, v);
}

static void check_multiple(const struct schema_check *c, const char *keyword)
{
	double unit = yyjson_get_num(c->rule), parts = unit > 0 ? yyjson_get_num(c->v) / unit : 0;
	if (yyjson_is_num(c->v) && fabs(parts - round(parts)) > 1e-9)
		fault(c->faults, c->pointer, keyword, "must be a multiple of %.10g, not %.10g",
		      unit, yyjson_get_num(c->v));
}

/*
 * Returns the first example or the default, which is clearer than a regex. NULL if neither helps.
 */
static const char *example_of(const struct schema_check *c)
{
	yyjson_val *given = json_at(c->schema, "examples.0"), *v = given ? given : yyjson_obj_get(c->schema, "default");
	bool helps = yyjson_get_len(v) > 0 && !yyjson_equals(v, c->v);
	return helps ? as_text(c->faults->arena, v) : NULL;
}

static bool matches_anywhere(const char *expression, const char *text)
{
	struct pattern pattern;
	/* Schema patterns are unanchored; pattern_matches() matches the whole text. */
	AUTO_FREE char *anywhere = xasprintf("[\\s\\S]*(?:%s)[\\s\\S]*", expression);
	if (pattern_compile(anywhere, &pattern, NULL) != 0)
		return true;             /* unsupported syntax: leave it to the app */
	bool fits = pattern_matches(&pattern, text);
	pattern_fini(&pattern);
	return fits;
}

static void check_pattern(const struct schema_check *c, const char *keyword)
{
	const char *text = yyjson_get_str(c->rule), *example = example_of(c);
	if (text && yyjson_is_str(c->v) && !matches_anywhere(text, yyjson_get_str(c->v)))
		fault(c->faults, c->pointer, keyword, "must %s %.100s, not %.60s",
		      example ? "look like" : "match", example ? example : text,
		      as_text(c->faults->arena, c->v));
}

static size_t characters(yyjson_val *v)
{
	size_t n = 0;
	for (const char *p = yyjson_get_str(v); *p; p++)
		n += ((unsigned char)*p & 0xc0) != 0x80;
	return n;
}

static void check_min_length(const struct schema_check *c, const char *keyword)
{
	if (yyjson_is_str(c->v) && characters(c->v) < yyjson_get_uint(c->rule))
		fault(c->faults, c->pointer, keyword, "must have at least %llu characters",
		      (unsigned long long)yyjson_get_uint(c->rule));
}

static void check_max_length(const struct schema_check *c, const char *keyword)
{
	if (yyjson_is_str(c->v) && characters(c->v) > yyjson_get_uint(c->rule))
		fault(c->faults, c->pointer, keyword, "must have at most %llu characters",
		      (unsigned long long)yyjson_get_uint(c->rule));
}

static const char *below(const struct schema_check *c, const char *member)
{
	return arena_printf(c->faults->arena, "%s/%s", c->pointer, member);
}

static void check_properties(const struct schema_check *c, const char *keyword UNUSED)
{
	yyjson_obj_iter it;
	yyjson_val *key;
	yyjson_obj_iter_init(c->rule, &it);
	while ((key = yyjson_obj_iter_next(&it))) {
		yyjson_val *v = yyjson_obj_get(c->v, yyjson_get_str(key));
		if (v)
			check_value(c->faults, below(c, yyjson_get_str(key)), yyjson_obj_iter_get_val(key), v);
	}
}

static void check_required(const struct schema_check *c, const char *keyword)
{
	yyjson_arr_iter it;
	yyjson_val *name;
	if (!yyjson_is_obj(c->v))
		return;
	yyjson_arr_iter_init(c->rule, &it);      /* a bool, as in draft 3, has no elements */
	while ((name = yyjson_arr_iter_next(&it))) {
		if (!yyjson_is_str(name) || yyjson_obj_get(c->v, yyjson_get_str(name)))
			continue;
		struct option_fault *row = fault(c->faults, below(c, yyjson_get_str(name)), keyword, "is missing");
		add_details(row, "missing", arena_printf(c->faults->arena, "[%s]", as_text(c->faults->arena, name)));
	}
}

/* Checks v against each "patternProperties" entry that matches name. Returns whether any did. */
static bool check_by_pattern(const struct schema_check *c, const char *name, yyjson_val *v)
{
	yyjson_val *key, *schema;
	size_t i, n;
	bool found = false;
	yyjson_obj_foreach(yyjson_obj_get(c->schema, "patternProperties"), i, n, key, schema) {
		if (!matches_anywhere(yyjson_get_str(key), name))
			continue;
		found = true;
		check_value(c->faults, below(c, name), schema, v);
	}
	return found;
}

static void check_additional(const struct schema_check *c, const char *keyword)
{
	yyjson_obj_iter it;
	yyjson_val *key, *known = yyjson_obj_get(c->schema, "properties");
	if (yyjson_is_true(c->rule))
		return;
	yyjson_obj_iter_init(c->v, &it);
	while ((key = yyjson_obj_iter_next(&it))) {
		const char *name = yyjson_get_str(key);
		if (yyjson_obj_get(known, name) || check_by_pattern(c, name, yyjson_obj_iter_get_val(key)))
			continue;
		if (yyjson_is_obj(c->rule)) {
			check_value(c->faults, below(c, name), c->rule, yyjson_obj_iter_get_val(key));
			continue;
		}
		struct option_fault *row = fault(c->faults, below(c, name), keyword,
						 "is not an option of this package");
		add_details(row, "unwanted", arena_printf(c->faults->arena, "[%s]", as_text(c->faults->arena, key)));
	}
}

static void check_items(const struct schema_check *c, const char *keyword UNUSED)
{
	yyjson_val *v;
	size_t i, n;
	yyjson_arr_foreach(c->v, i, n, v) {
		yyjson_val *schema = yyjson_is_arr(c->rule) ? yyjson_arr_get(c->rule, i) : c->rule;
		check_value(c->faults, arena_printf(c->faults->arena, "%s/%zu", c->pointer, i), schema, v);
	}
}

static void check_min_items(const struct schema_check *c, const char *keyword)
{
	if (yyjson_is_arr(c->v) && yyjson_arr_size(c->v) < yyjson_get_uint(c->rule))
		fault(c->faults, c->pointer, keyword, "must have at least %llu elements",
		      (unsigned long long)yyjson_get_uint(c->rule));
}

static void check_max_items(const struct schema_check *c, const char *keyword)
{
	if (yyjson_is_arr(c->v) && yyjson_arr_size(c->v) > yyjson_get_uint(c->rule))
		fault(c->faults, c->pointer, keyword, "must have at most %llu elements",
		      (unsigned long long)yyjson_get_uint(c->rule));
}

/* ---- subschemas ---- */

static bool allows(const struct schema_check *c, yyjson_val *schema)
{
	struct option_faults faults = { .arena = c->faults->arena };
	check_value(&faults, c->pointer, schema, c->v);
	return faults.count == 0;
}

static void check_all_of(const struct schema_check *c, const char *keyword UNUSED)
{
	yyjson_val *schema;
	size_t i, n;
	yyjson_arr_foreach(c->rule, i, n, schema)
		check_value(c->faults, c->pointer, schema, c->v);
}

static size_t count_allowing(const struct schema_check *c)
{
	yyjson_val *schema;
	size_t i, n, count = 0;
	yyjson_arr_foreach(c->rule, i, n, schema)
		count += allows(c, schema);
	return count;
}

static void check_any_of(const struct schema_check *c, const char *keyword)
{
	if (count_allowing(c) == 0)
		fault(c->faults, c->pointer, keyword, "matches none of the allowed forms");
}

static void check_one_of(const struct schema_check *c, const char *keyword)
{
	size_t count = count_allowing(c);
	if (count != 1)
		fault(c->faults, c->pointer, keyword,
		      count == 0 ? "matches none of the allowed forms"
				 : "matches more than one of the allowed forms");
}

/* Schemas that forbid a combination usually say why in their title or description. */
static void check_not(const struct schema_check *c, const char *keyword)
{
	if (allows(c, c->rule))
		fault(c->faults, c->pointer, keyword, "has values that are not allowed together: %.150s",
		      json_str(c->rule, "description", json_str(c->rule, "title", as_text(c->faults->arena, c->rule))));
}

/* {"a":["b"]}: a requires b. {"a":{…}}: if a is present, the object must match the schema. */
static void check_dependencies(const struct schema_check *c, const char *keyword)
{
	yyjson_obj_iter it;
	yyjson_val *key, *name;
	size_t i, n;
	yyjson_obj_iter_init(c->rule, &it);
	while ((key = yyjson_obj_iter_next(&it))) {
		yyjson_val *rule = yyjson_obj_iter_get_val(key);
		if (!yyjson_obj_get(c->v, yyjson_get_str(key)))
			continue;
		if (yyjson_is_obj(rule))
			check_value(c->faults, c->pointer, rule, c->v);
		yyjson_arr_foreach(rule, i, n, name)
			if (yyjson_is_str(name) && !yyjson_obj_get(c->v, yyjson_get_str(name)))
				fault(c->faults, below(c, yyjson_get_str(name)), keyword, "is missing; %s needs it", yyjson_get_str(key));
	}
}

static const struct { const char *keyword; void (*fn)(const struct schema_check *c, const char *keyword); } keywords[] = {
	{ "type", check_type },             { "enum", check_enum },             { "minimum", check_minimum },
	{ "maximum", check_maximum },       { "minLength", check_min_length },  { "maxLength", check_max_length },
	{ "properties", check_properties }, { "required", check_required },     { "additionalProperties", check_additional },
	{ "items", check_items },           { "minItems", check_min_items },    { "maxItems", check_max_items },
	{ "multipleOf", check_multiple },   { "pattern", check_pattern },       { "allOf", check_all_of },
	{ "anyOf", check_any_of },          { "oneOf", check_one_of },          { "not", check_not },
	{ "dependencies", check_dependencies },
	/* annotations, and keywords handled elsewhere */
	{ "initialOnly", NULL },                { "patternProperties", NULL },
	{ "default", NULL },                { "description", NULL },            { "title", NULL },
	{ "exclusiveMinimum", NULL },       { "exclusiveMaximum", NULL },       { "media", NULL },
	{ "examples", NULL },               { "generatedSecret", NULL },
};

static void check_value(struct option_faults *f, const char *pointer, yyjson_val *schema, yyjson_val *v)
{
	struct schema_check c = { .faults = f, .pointer = pointer, .schema = schema, .v = v };
	for (size_t i = 0; i < ARRAY_LEN(keywords); i++) {
		c.rule = yyjson_obj_get(schema, keywords[i].keyword);
		if (c.rule && keywords[i].fn)
			keywords[i].fn(&c, keywords[i].keyword);
	}
}

void options_check(yyjson_val *schema, yyjson_val *options, struct option_faults *out) { check_value(out, "", schema, options); }

/* ---- unknown options ---- */

/* Whether "properties" lists all members, with no other keyword that could allow more. */
static bool names_all_members(yyjson_val *schema)
{
	static const char *const others[] = { "additionalProperties", "patternProperties", "allOf", "anyOf", "oneOf", "$ref" };
	for (size_t i = 0; i < ARRAY_LEN(others); i++)
		if (yyjson_obj_get(schema, others[i]))
			return false;
	return yyjson_obj_size(yyjson_obj_get(schema, "properties")) > 0;
}

static void add_unknown(struct option_faults *out, const char *pointer, const char *name, yyjson_val *properties)
{
	struct closest near = { .to = str_of(name) };
	const char *dot = strchr(name, '.');
	yyjson_obj_iter it;
	yyjson_val *key;
	if (dot && yyjson_obj_getn(properties, name, (size_t)(dot - name))) {
		fault(out, arena_printf(out->arena, "%s/%s", pointer, name), "properties",
		      "is ignored: write it as {\"%.*s\": {\"%s\": …}}",
		      (int)(dot - name), name, dot + 1);
		return;
	}
	yyjson_obj_iter_init(properties, &it);
	while ((key = yyjson_obj_iter_next(&it)))
		closest_try(&near, yyjson_get_str(key));
	fault(out, arena_printf(out->arena, "%s/%s", pointer, name), "properties",
	      "is not an option of this package%s%s%s", near.word ? "; did you mean '" : "",
	      near.word ? near.word : "", near.word ? "'?" : "");
}

static void find_unknown(struct option_faults *out, const char *pointer, yyjson_val *schema, yyjson_val *options)
{
	yyjson_val *properties = yyjson_obj_get(schema, "properties"), *key, *below;
	bool complete = names_all_members(schema);
	yyjson_obj_iter it;
	yyjson_obj_iter_init(options, &it);
	while (out->count < OPTION_FAULTS_MAX && (key = yyjson_obj_iter_next(&it))) {
		const char *name = yyjson_get_str(key);
		if ((below = yyjson_obj_get(properties, name)))
			find_unknown(out, arena_printf(out->arena, "%s/%s", pointer, name), below, yyjson_obj_iter_get_val(key));
		else if (complete)
			add_unknown(out, pointer, name, properties);
	}
}

void options_unknown(yyjson_val *schema, yyjson_val *options, struct option_faults *out) { find_unknown(out, "", schema, options); }

/* ---- options that apply only at first install ---- */

static void find_late(struct option_faults *out, const char *pointer, yyjson_val *schema, yyjson_val *before, yyjson_val *after)
{
	yyjson_obj_iter it;
	yyjson_val *key;
	if (yyjson_is_true(yyjson_obj_get(schema, "initialOnly")) && before && after && !yyjson_equals(before, after))
		fault(out, pointer, "initialOnly",
		      "applies only to an empty volume: an existing database keeps the old value");
	yyjson_obj_iter_init(yyjson_obj_get(schema, "properties"), &it);
	while ((key = yyjson_obj_iter_next(&it))) {
		const char *name = yyjson_get_str(key);
		find_late(out, arena_printf(out->arena, "%s/%s", pointer, name), yyjson_obj_iter_get_val(key), yyjson_obj_get(before, name),
			  yyjson_obj_get(after, name));
	}
}

void options_too_late(yyjson_val *schema, yyjson_val *before, yyjson_val *after, struct option_faults *out)
{
	find_late(out, "", schema, before, after);
}

void options_keep_initial(yyjson_mut_doc *doc, yyjson_val *schema, yyjson_val *before, yyjson_val *after, yyjson_mut_val *options)
{
	yyjson_val *key, *row;
	size_t i, n;
	yyjson_obj_foreach(yyjson_obj_get(schema, "properties"), i, n, key, row) {
		const char *name = yyjson_get_str(key);
		yyjson_val *was = yyjson_obj_get(before, name), *is = yyjson_obj_get(after, name);
		if (!was || !is || yyjson_equals(was, is))
			continue;
		if (yyjson_is_true(yyjson_obj_get(row, "initialOnly"))) {
			(void)yyjson_mut_obj_put(options, yyjson_mut_strcpy(doc, name), yyjson_val_mut_copy(doc, was));
			continue;
		}
		if (yyjson_is_obj(was) && !yyjson_mut_obj_get(options, name))
			(void)yyjson_mut_obj_put(options, yyjson_mut_strcpy(doc, name), yyjson_mut_obj(doc));
		options_keep_initial(doc, row, was, is, yyjson_mut_obj_get(options, name));
	}
}

/* ---- members kept by the merge ---- */

static bool has_null(yyjson_val *object)
{
	yyjson_val *key, *value;
	size_t i, n;
	yyjson_obj_foreach(object, i, n, key, value)
		if (yyjson_is_null(value))
			return true;
	return false;
}

static void find_kept(struct option_faults *out, const char *pointer, yyjson_val *schema, yyjson_val *before, yyjson_val *given)
{
	yyjson_val *properties = yyjson_obj_get(schema, "properties"), *key, *value;
	AUTO_BUF struct buf names = BUF_INIT;
	size_t i, n;
	if (!yyjson_is_obj(before) || !yyjson_is_obj(given))
		return;
	yyjson_obj_foreach(properties, i, n, key, value) {
		const char *name = yyjson_get_str(key);
		find_kept(out, arena_printf(out->arena, "%s/%s", pointer, name), value, yyjson_obj_get(before, name), yyjson_obj_get(given, name));
	}
	yyjson_obj_foreach(properties || has_null(given) ? NULL : before, i, n, key, value)
		if (!yyjson_obj_get(given, yyjson_get_str(key)))
			buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", yyjson_get_str(key));
	if (names.len > 0)
		fault(out, pointer, "additionalProperties",
		      "keeps its existing members %.150s; set a member to null to remove it",
		      buf_cstr(&names));
}

void options_kept(yyjson_val *schema, yyjson_val *before, yyjson_val *given, struct option_faults *out)
{
	find_kept(out, "", schema, before, given);
}

void option_note(struct option_faults *f, const char *text)
{
	if (f->count < OPTION_FAULTS_MAX)
		f->rows[f->count++] = (struct option_fault){ .pointer = "", .keyword = "", .text = text };
}

static bool known(const char *keyword)
{
	for (size_t i = 0; i < ARRAY_LEN(keywords); i++)
		if (cstr_eq(keywords[i].keyword, keyword))
			return true;
	return false;
}

const char *options_unknown_keyword(yyjson_val *schema)
{
	yyjson_obj_iter it;
	yyjson_val *key;
	const char *found = NULL;
	yyjson_obj_iter_init(schema, &it);
	while (!found && (key = yyjson_obj_iter_next(&it)))
		found = known(yyjson_get_str(key)) ? NULL : yyjson_get_str(key);
	yyjson_obj_iter_init(yyjson_obj_get(schema, "properties"), &it);
	while (!found && (key = yyjson_obj_iter_next(&it)))
		found = options_unknown_keyword(yyjson_obj_iter_get_val(key));
	return found ? found : yyjson_obj_get(schema, "items") ? options_unknown_keyword(yyjson_obj_get(schema, "items")) : NULL;
}
