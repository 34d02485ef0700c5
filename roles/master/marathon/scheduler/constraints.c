/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/scheduler/constraints.h"

#include "net/base/buf.h"
#include "net/base/map.h"
#include "roles/master/marathon/definition/like.h"

/* ---- places ---- */

/* Formats like Java's "0.###": at most three decimals, without trailing zeros. */
static char *scalar_text(struct arena *a, double v)
{
	char *s = arena_printf(a, "%.3f", v);
	size_t n = strlen(s);
	while (n > 0 && s[n - 1] == '0')
		s[--n] = '\0';
	if (n > 0 && s[n - 1] == '.')
		s[n - 1] = '\0';
	return s;
}

static char *ranges_text(struct arena *a, const mesos_v1_Value_Ranges *ranges)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (size_t i = 0; ranges && i < ranges->range_count; i++)
		buf_printf(&out, "%s%llu-%llu", i ? "," : "", (unsigned long long)ranges->range[i].begin,
			   (unsigned long long)ranges->range[i].end);
	return arena_printf(a, "[%s]", arena_str(a, buf_view(&out)));
}

static char *set_text(struct arena *a, const mesos_v1_Value_Set *set)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (size_t i = 0; set && i < set->item_count; i++)
		buf_printf(&out, "%s%s", i ? "," : "", set->item[i]);
	return arena_printf(a, "{%s}", arena_str(a, buf_view(&out)));
}

static const char *attribute_text(struct arena *a, const mesos_v1_Attribute *row)
{
	switch (row->type) {
	case mesos_v1_Value_Type_SCALAR:
		return row->scalar ? scalar_text(a, row->scalar->value) : NULL;
	case mesos_v1_Value_Type_RANGES:
		return ranges_text(a, row->ranges);
	case mesos_v1_Value_Type_SET:
		return set_text(a, row->set);
	default:
		return row->text ? row->text->value : NULL;
	}
}

static mesos_v1_Attribute text_attribute(struct arena *a, const char *name, const char *value)
{
	mesos_v1_Attribute out = { .name = (char *)name, .type = mesos_v1_Value_Type_TEXT, .text = arena_new(a, mesos_v1_Value_Text) };
	out.text->value = arena_strdup(a, value);
	return out;
}

struct place place_of(struct arena *a, const char *hostname, const mesos_v1_Attribute *attributes, size_t count,
		      const mesos_v1_DomainInfo *domain, const char *region)
{
	const mesos_v1_DomainInfo_FaultDomain *f = domain ? domain->fault_domain : NULL;
	struct place at = { hostname, attributes, count, f && region && strcmp(f->region->name, region) != 0 };
	if (!f)
		return at;
	mesos_v1_Attribute *all = arena_array(a, mesos_v1_Attribute, count + 2);
	all[0] = text_attribute(a, "@region", f->region->name);
	all[1] = text_attribute(a, "@zone", f->zone->name);
	if (count > 0)
		memcpy(all + 2, attributes, count * sizeof(*all));
	at.attributes = all;
	at.attribute_count = count + 2;
	return at;
}

const char *place_value(struct arena *a, struct place at, const char *field)
{
	if (strcmp(field, "hostname") == 0 || strcmp(field, "@hostname") == 0)
		return at.hostname;
	for (size_t i = 0; i < at.attribute_count; i++)
		if (cstr_eq(at.attributes[i].name, field))
			return attribute_text(a, &at.attributes[i]);
	return NULL;
}

/* ---- counting instances ---- */

/* How the instances are distributed over the values of one field. */
struct field_tally {
	struct map counts;          /* value -> number of instances, which is never 0 */
	const char *first;          /* the value of the instance placed first */
	size_t smallest;            /* the smallest of those numbers */
	size_t smallest_values;     /* how many values have it; 0: both are unknown */
};

struct tally {
	const struct spec *spec;
	struct arena arena;
	struct map fields;          /* name -> struct field_tally, in the arena */
};

/* Old instances do not count for constraints, unless their volumes keep their successors there. */
static bool keeps_its_place(const struct instance *in, const struct spec *s)
{
	return in->reservation || instance_stays(in, s);
}

static bool depends_on_instances(const struct constraint *c)
{
	return c->op != OP_LIKE && c->op != OP_UNLIKE && c->op != OP_IS;
}

static size_t count_of(const struct field_tally *f, const char *value)
{
	return (uintptr_t)map_find_c(&f->counts, value);
}

static size_t smallest_of(struct field_tally *f)
{
	if (f->smallest_values > 0)
		return f->smallest;
	f->smallest = SIZE_MAX;
	map_each(&f->counts, entry) {
		size_t n = (uintptr_t)entry->value;
		f->smallest_values = n < f->smallest ? 1 : f->smallest_values + (n == f->smallest);
		f->smallest = MIN(f->smallest, n);
	}
	return f->smallest;
}

static void count_value(struct field_tally *f, const char *value, int change)
{
	size_t before = count_of(f, value), after = before + (size_t)change;
	if (map_count(&f->counts) == 0)
		f->first = value;
	if (after > 0)
		(void)map_put_c(&f->counts, value, (void *)(uintptr_t)after);
	else
		(void)map_remove_c(&f->counts, value);
	if (f->smallest_values == 0)
		return;
	if (after > 0 && after < f->smallest)
		f->smallest_values = 0;
	else if (after == f->smallest)
		f->smallest_values++;
	else if (before == f->smallest)
		f->smallest_values--;
}

void tally_count(struct tally *t, const struct instance *in, int change)
{
	struct place at = { in->host, in->attributes, in->attribute_count, false };
	if (!keeps_its_place(in, t->spec))
		return;
	map_each(&t->fields, field) {
		const char *value = place_value(&t->arena, at, field->key);
		if (value)
			count_value(field->value, value, change);
	}
}

struct tally *tally_new(const struct spec *s, struct placed placed)
{
	struct tally *t = xcalloc(1, sizeof(*t));
	*t = (struct tally){ .spec = s, .arena = ARENA_INIT, .fields.borrows = true };
	for (size_t i = 0; i < s->constraint_count; i++) {
		const struct constraint *c = &s->constraints[i];
		if (!depends_on_instances(c) || map_find_c(&t->fields, c->field))
			continue;
		struct field_tally *f = arena_new(&t->arena, struct field_tally);
		f->counts.borrows = true;
		(void)map_put_c(&t->fields, c->field, f);
	}
	for (size_t i = 0; map_count(&t->fields) > 0 && i < placed.count; i++)
		tally_count(t, placed.instances[i], 1);
	return t;
}

void tally_free(struct tally *t)
{
	if (!t)
		return;
	map_each(&t->fields, field)
		map_fini(&((struct field_tally *)field->value)->counts);
	map_fini(&t->fields);
	arena_fini(&t->arena);
	free(t);
}

/* ---- deciding ---- */

static bool is_value(struct arena *a, const char *wanted, const char *v)
{
	double x, y;
	if (str_f64(str_of(wanted), &x) && str_f64(str_of(v), &y))
		return strcmp(scalar_text(a, x), scalar_text(a, y)) == 0;
	return strcmp(wanted, v) == 0;
}

/* A value without instances is always allowed; others only once there are enough values. */
static bool keeps_groups_even(const struct constraint *c, struct field_tally *f, size_t same)
{
	int64_t wanted = c->value ? atoll(c->value) : 0;
	return same == 0 || ((int64_t)map_count(&f->counts) >= wanted && same == smallest_of(f));
}

bool constraint_holds(const struct spec *s, size_t which, struct tally *t, struct place at)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct constraint *c = &s->constraints[which];
	struct field_tally none = { 0 }, *f = t ? map_find_c(&t->fields, c->field) : &none;
	const char *v = place_value(&a, at, c->field);
	if (!v)
		return c->op == OP_UNLIKE;
	switch (c->op) {
	case OP_UNIQUE:
		return count_of(f, v) == 0;
	case OP_CLUSTER:
		if (c->value && *c->value)
			return strcmp(v, c->value) == 0;
		return map_count(&f->counts) == 0 || strcmp(f->first, v) == 0;
	case OP_GROUP_BY:
		return keeps_groups_even(c, f, count_of(f, v));
	case OP_LIKE:
		return like_matches(c->value, v);
	case OP_UNLIKE:
		return !like_matches(c->value, v);
	case OP_MAX_PER:
		return (int64_t)count_of(f, v) < atoll(c->value);
	case OP_IS:
		return is_value(&a, c->value ? c->value : "", v);
	}
	return false;
}

static bool names_domains(const struct spec *s)
{
	for (size_t i = 0; i < s->constraint_count; i++)
		if (strcmp(s->constraints[i].field, "@region") == 0 || strcmp(s->constraints[i].field, "@zone") == 0)
			return true;
	return false;
}

bool constraints_hold(const struct spec *s, struct tally *t, struct place at)
{
	if (at.far && !names_domains(s))
		return false;
	for (size_t i = 0; i < s->constraint_count; i++)
		if (!constraint_holds(s, i, t, at))
			return false;
	return true;
}
