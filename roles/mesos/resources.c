/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Arithmetic on Mesos resources. Scalars are int64 thousandths from decoding on, so sums and comparisons are exact; ports are
 * kept sorted, disjoint and coalesced. cpus, mem, disk, gpus and ports have fields; others are in a short list. Pure.
 * Specification: Mesos' Resources class (three decimals, inclusive ranges merged on addition).
 */
#include "roles/mesos/resources.h"

#include <math.h>

#include "net/base/array.h"
#include "net/limits.h"

#define MILLI_MAX 1e15                 /* of one scalar: sums of a million of them still fit in int64 */

/* Scalars by name: one row for reading, writing and comparing. */
static const struct scalar_row { const char *name; size_t offset; } scalar_rows[] = {
	{ "cpus", offsetof(struct resources, cpus_milli) },
	{ "mem",  offsetof(struct resources, mem_milli) },
	{ "disk", offsetof(struct resources, disk_milli) },
	{ "gpus", offsetof(struct resources, gpus_milli) },
};

static int64_t *scalar_at(struct resources *r, size_t i) { return (int64_t *)((char *)r + scalar_rows[i].offset); }

static int64_t scalar_of(const struct resources *r, size_t i)
{
	return *(const int64_t *)((const char *)r + scalar_rows[i].offset);
}

/* ---- ranges ---- */

static int range_cmp(const void *a, const void *b)
{
	const struct range *x = a, *y = b;
	return x->begin < y->begin ? -1 : x->begin > y->begin;
}

/* Sort and merge what overlaps or touches. Returns the new count. */
static size_t ranges_coalesce(struct range *v, size_t count)
{
	size_t n = 0;
	if (count == 0)
		return 0;
	qsort(v, count, sizeof(*v), range_cmp);
	for (size_t i = 1; i < count; i++) {
		if (v[n].end == UINT64_MAX || v[i].begin <= v[n].end + 1)
			v[n].end = MAX(v[n].end, v[i].end);
		else
			v[++n] = v[i];
	}
	return n + 1;
}

/* Merge two sorted, disjoint lists. Returns the resulting count; if out is NULL, only counts. */
static size_t ranges_merge(const struct range *a, size_t a_count, const struct range *b, size_t b_count, struct range *out)
{
	struct range last = { 0 };
	size_t n = 0;
	while (a_count + b_count > 0) {
		bool from_a = b_count == 0 || (a_count > 0 && a->begin <= b->begin);
		struct range next = from_a ? *a++ : *b++;
		*(from_a ? &a_count : &b_count) -= 1;
		bool joins = n > 0 && (last.end == UINT64_MAX || next.begin <= last.end + 1);
		last = joins ? (struct range){ last.begin, MAX(last.end, next.end) } : next;
		n += !joins;
		if (out)
			out[n - 1] = last;
	}
	return n;
}

static void ranges_add(struct range **to, size_t *to_count, const struct range *v, size_t count)
{
	if (count == 0)
		return;
	struct range *out = xcalloc(ranges_merge(*to, *to_count, v, count, NULL), sizeof(*out));
	*to_count = ranges_merge(*to, *to_count, v, count, out);
	free(*to);
	*to = out;
}

static bool ranges_contain(const struct range *in, size_t in_count, const struct range *v, size_t count)
{
	size_t at = 0;
	for (size_t i = 0; i < count; i++) {
		while (at < in_count && in[at].end < v[i].begin)
			at++;
		if (at == in_count || v[i].begin < in[at].begin || v[i].end > in[at].end)
			return false;
	}
	return true;
}

/*
 * Subtract v from `from` (both sorted and disjoint), splitting ranges as needed. The caller owns
 * the result.
 */
static struct range *ranges_less(const struct range *from, size_t from_count, const struct range *v, size_t count, size_t *out_count)
{
	struct range *out = from_count > 0 ? xcalloc(from_count + count, sizeof(*out)) : NULL;
	size_t n = 0, cut = 0;
	for (size_t i = 0; i < from_count; i++) {
		uint64_t begin = from[i].begin, end = from[i].end;
		bool rest = true;
		while (cut < count && v[cut].end < begin)
			cut++;
		for (size_t k = cut; k < count && v[k].begin <= end && rest; k++) {
			if (v[k].begin > begin)
				out[n++] = (struct range){ begin, v[k].begin - 1 };
			rest = v[k].end < end;
			begin = rest ? v[k].end + 1 : begin;
		}
		if (rest)
			out[n++] = (struct range){ begin, end };
	}
	*out_count = n;
	if (n > 0)
		return out;
	free(out);
	return NULL;
}

static void ranges_sub(struct range **from, size_t *from_count, const struct range *v, size_t count)
{
	if (count == 0 || *from_count == 0)
		return;
	struct range *out = ranges_less(*from, *from_count, v, count, from_count);
	free(*from);
	*from = out;
}

/* ---- resources of other names ---- */

static void named_fini(struct named *n)
{
	for (size_t i = 0; i < n->item_count; i++)
		free(n->items[i]);
	free(n->items);
	free(n->ranges);
	free(n->name);
}

static bool named_empty(const struct named *n) { return n->milli == 0 && n->range_count == 0 && n->item_count == 0; }

static struct named *named_find(const struct resources *r, const char *name)
{
	for (size_t i = 0; i < r->other_count; i++)
		if (strcmp(r->others[i].name, name) == 0)
			return &r->others[i];
	return NULL;
}

static struct named *named_get(struct resources *r, const char *name, mesos_v1_Value_Type type)
{
	struct named *found = named_find(r, name);
	size_t at = r->other_count;
	if (found)
		return found;
	ARRAY_GROW_ONE(r->others, r->other_count);
	for (; at > 0 && strcmp(r->others[at - 1].name, name) > 0; at--)
		r->others[at] = r->others[at - 1];
	r->others[at] = (struct named){ .name = xstrdup(name), .type = type };
	r->other_count++;
	return &r->others[at];
}

/* The item's index, or its insertion point. */
static size_t item_at(const struct named *n, const char *item, bool *out_there)
{
	size_t at = 0;
	while (at < n->item_count && strcmp(n->items[at], item) < 0)
		at++;
	*out_there = at < n->item_count && strcmp(n->items[at], item) == 0;
	return at;
}

static void item_add(struct named *n, const char *item)
{
	bool there;
	size_t at = item_at(n, item, &there);
	if (there)
		return;
	ARRAY_GROW_ONE(n->items, n->item_count);
	memmove(n->items + at + 1, n->items + at, (n->item_count - at) * sizeof(char *));
	n->items[at] = xstrdup(item);
	n->item_count++;
}

static void item_remove(struct named *n, const char *item)
{
	bool there;
	size_t at = item_at(n, item, &there);
	if (!there)
		return;
	free(n->items[at]);
	memmove(n->items + at, n->items + at + 1, (--n->item_count - at) * sizeof(char *));
}

static void named_add(struct named *a, const struct named *b)
{
	a->milli += b->milli;
	ranges_add(&a->ranges, &a->range_count, b->ranges, b->range_count);
	for (size_t i = 0; i < b->item_count; i++)
		item_add(a, b->items[i]);
}

static bool named_contains(const struct named *a, const struct named *b)
{
	bool there = true;
	for (size_t i = 0; i < b->item_count && there; i++)
		(void)item_at(a, b->items[i], &there);
	return there && a->milli >= b->milli && ranges_contain(a->ranges, a->range_count, b->ranges, b->range_count);
}

static void named_sub(struct named *a, const struct named *b)
{
	a->milli = MAX(a->milli - b->milli, (int64_t)0);
	ranges_sub(&a->ranges, &a->range_count, b->ranges, b->range_count);
	for (size_t i = 0; i < b->item_count; i++)
		item_remove(a, b->items[i]);
}

static void others_add(struct resources *a, const struct resources *b)
{
	for (size_t i = 0; i < b->other_count; i++)
		named_add(named_get(a, b->others[i].name, b->others[i].type), &b->others[i]);
}

static bool others_contain(const struct resources *a, const struct resources *b)
{
	for (size_t i = 0; i < b->other_count; i++) {
		const struct named *mine = named_find(a, b->others[i].name);
		if (mine ? !named_contains(mine, &b->others[i]) : !named_empty(&b->others[i]))
			return false;
	}
	return true;
}

static void others_sub(struct resources *a, const struct resources *b)
{
	for (size_t i = 0; i < b->other_count; i++) {
		struct named *mine = named_find(a, b->others[i].name);
		if (!mine)
			continue;
		named_sub(mine, &b->others[i]);
		if (!named_empty(mine))
			continue;
		named_fini(mine);
		a->other_count--;
		memmove(mine, mine + 1, (size_t)(a->others + a->other_count - mine) * sizeof(*mine));
	}
}

/* ---- sets of resources ---- */

void resources_fini(struct resources *r)
{
	for (size_t i = 0; i < r->other_count; i++)
		named_fini(&r->others[i]);
	free(r->others);
	free(r->ports);
	*r = (struct resources){ 0 };
}

void resources_copy(struct resources *dst, const struct resources *src)
{
	*dst = *src;
	dst->ports = NULL;
	dst->others = NULL;
	dst->port_count = dst->other_count = 0;
	ranges_add(&dst->ports, &dst->port_count, src->ports, src->port_count);
	others_add(dst, src);
}

void resources_add(struct resources *a, const struct resources *b)
{
	for (size_t i = 0; i < ARRAY_LEN(scalar_rows); i++)
		*scalar_at(a, i) += scalar_of(b, i);
	ranges_add(&a->ports, &a->port_count, b->ports, b->port_count);
	others_add(a, b);
}

bool resources_contains(const struct resources *a, const struct resources *b)
{
	for (size_t i = 0; i < ARRAY_LEN(scalar_rows); i++)
		if (scalar_of(a, i) < scalar_of(b, i))
			return false;
	return ranges_contain(a->ports, a->port_count, b->ports, b->port_count) && others_contain(a, b);
}

void resources_sub(struct resources *a, const struct resources *b)
{
	assert(resources_contains(a, b));
	for (size_t i = 0; i < ARRAY_LEN(scalar_rows); i++)
		*scalar_at(a, i) -= scalar_of(b, i);
	ranges_sub(&a->ports, &a->port_count, b->ports, b->port_count);
	others_sub(a, b);
}

void resources_sub_part(struct resources *a, const struct resources *b)
{
	for (size_t i = 0; i < ARRAY_LEN(scalar_rows); i++)
		*scalar_at(a, i) = MAX(scalar_of(a, i) - scalar_of(b, i), 0);
	ranges_sub(&a->ports, &a->port_count, b->ports, b->port_count);
	others_sub(a, b);
}

void resources_less(struct resources *dst, const struct resources *a, const struct resources *b)
{
	*dst = (struct resources){ 0 };
	for (size_t i = 0; i < ARRAY_LEN(scalar_rows); i++)
		*scalar_at(dst, i) = MAX(scalar_of(a, i) - scalar_of(b, i), 0);
	dst->ports = ranges_less(a->ports, a->port_count, b->ports, b->port_count, &dst->port_count);
	others_add(dst, a);
	others_sub(dst, b);
}

bool resources_empty(const struct resources *r)
{
	for (size_t i = 0; i < ARRAY_LEN(scalar_rows); i++)
		if (scalar_of(r, i) != 0)
			return false;
	for (size_t i = 0; i < r->other_count; i++)
		if (!named_empty(&r->others[i]))
			return false;
	return r->port_count == 0;
}

uint64_t resources_port_count(const struct resources *r)
{
	uint64_t n = 0;
	for (size_t i = 0; i < r->port_count; i++)
		n += r->ports[i].end - r->ports[i].begin + 1;
	return n;
}

/* ---- v1 messages ---- */

static int scalar_from_v1(const mesos_v1_Resource *row, int64_t *out, struct err *e)
{
	if (row->type != mesos_v1_Value_Type_SCALAR || !row->scalar)
		return err_set(e, E_INVALID, "resource '%s' must be a scalar", row->name);
	double milli = row->scalar->value * 1000.0;
	if (!(milli >= 0 && milli <= MILLI_MAX))
		return err_set(e, E_INVALID, "resource '%s' has an impossible amount (%g)", row->name, row->scalar->value);
	*out = llround(milli);
	return 0;
}

static int ranges_from_v1(struct range **out, size_t *out_count, const mesos_v1_Resource *row, struct err *e)
{
	if (row->type != mesos_v1_Value_Type_RANGES || !row->ranges)
		return err_set(e, E_INVALID, "resource '%s' must be ranges", row->name);
	size_t count = row->ranges->range_count;
	if (count > LIMIT_RESOURCE_RANGES)
		return err_set(e, E_TOOBIG, "resource '%s' has more than %d ranges", row->name, LIMIT_RESOURCE_RANGES);
	AUTO_FREE struct range *v = xcalloc(count, sizeof(*v));
	for (size_t i = 0; i < count; i++) {
		v[i] = (struct range){ row->ranges->range[i].begin, row->ranges->range[i].end };
		if (v[i].begin > v[i].end)
			return err_set(e, E_INVALID, "resource '%s' has an inverted range", row->name);
	}
	ranges_add(out, out_count, v, ranges_coalesce(v, count));
	return 0;
}

static int set_from_v1(struct named *out, const mesos_v1_Resource *row, struct err *e)
{
	if (row->type != mesos_v1_Value_Type_SET || !row->set)
		return err_set(e, E_INVALID, "resource '%s' must be a set", row->name);
	if (row->set->item_count > LIMIT_RESOURCE_ITEMS)
		return err_set(e, E_TOOBIG, "resource '%s' has more than %d items", row->name, LIMIT_RESOURCE_ITEMS);
	for (size_t i = 0; i < row->set->item_count; i++)
		item_add(out, row->set->item[i]);
	return 0;
}

static int named_from_v1(struct resources *out, const mesos_v1_Resource *row, struct err *e)
{
	struct named *n = named_get(out, row->name, row->type);
	int64_t milli = 0;
	if (n->type != row->type)
		return err_set(e, E_INVALID, "resource '%s' is given in two types", row->name);
	if (row->type == mesos_v1_Value_Type_RANGES)
		return ranges_from_v1(&n->ranges, &n->range_count, row, e);
	if (row->type == mesos_v1_Value_Type_SET)
		return set_from_v1(n, row, e);
	int rc = scalar_from_v1(row, &milli, e);
	n->milli += milli;
	return rc;
}

static int row_from_v1(struct resources *out, const mesos_v1_Resource *row, struct err *e)
{
	if (!row->name || !row->name[0])
		return err_set(e, E_INVALID, "a resource needs a name");
	if (strcmp(row->name, "ports") == 0)
		return ranges_from_v1(&out->ports, &out->port_count, row, e);
	for (size_t i = 0; i < ARRAY_LEN(scalar_rows); i++) {
		int64_t milli = 0;
		if (strcmp(row->name, scalar_rows[i].name) != 0)
			continue;
		int rc = scalar_from_v1(row, &milli, e);
		*scalar_at(out, i) += milli;
		return rc;
	}
	return named_from_v1(out, row, e);
}

int resources_from_v1(struct resources *out, const mesos_v1_Resource *rows, size_t count, struct err *e)
{
	struct resources sum = { 0 };
	if (count > LIMIT_RESOURCE_ROWS)
		return err_set(e, E_TOOBIG, "more than %d resources in one message", LIMIT_RESOURCE_ROWS);
	for (size_t i = 0; i < count; i++) {
		int rc = row_from_v1(&sum, &rows[i], e);
		if (rc != 0) {
			resources_fini(&sum);
			return rc;
		}
	}
	*out = sum;
	return 0;
}

bool resources_any_revocable(const mesos_v1_Resource *rows, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (rows[i].revocable)
			return true;
	return false;
}

/* Sum the rows into `plain` and `revocable`. The two kinds may be interleaved. */
void resources_split(const mesos_v1_Resource *rows, size_t count, struct resources *plain, struct resources *revocable)
{
	struct err e = { 0 };
	for (size_t i = 0; i < count; i++) {
		struct resources one = { 0 };
		if (resources_from_v1(&one, &rows[i], 1, &e) == 0)
			resources_add(rows[i].revocable ? revocable : plain, &one);
		resources_fini(&one);
	}
}

/* ---- to v1 messages ---- */

struct resource_rows {
	struct arena *arena;
	mesos_v1_Resource *v;
	size_t count;
	const char *role, *alloc_role;
};

static mesos_v1_Resource *row_next(struct resource_rows *r, const char *name, mesos_v1_Value_Type type)
{
	mesos_v1_Resource *row = &r->v[r->count++];
	row->name = arena_strdup(r->arena, name);
	row->type = type;
	row->role = arena_strdup(r->arena, r->role);
	if (r->alloc_role) {
		row->allocation_info = arena_new(r->arena, mesos_v1_Resource_AllocationInfo);
		row->allocation_info->role = arena_strdup(r->arena, r->alloc_role);
	}
	return row;
}

static void put_scalar(struct resource_rows *r, const char *name, int64_t milli)
{
	if (milli == 0)
		return;
	mesos_v1_Resource *row = row_next(r, name, mesos_v1_Value_Type_SCALAR);
	row->scalar = arena_new(r->arena, mesos_v1_Value_Scalar);
	row->scalar->value = (double)milli / 1000.0;
}

static void put_ranges(struct resource_rows *r, const char *name, const struct range *v, size_t count)
{
	if (count == 0)
		return;
	mesos_v1_Value_Ranges *ranges = arena_new(r->arena, mesos_v1_Value_Ranges);
	ranges->range_count = (pb_size_t)count;
	ranges->range = arena_array(r->arena, mesos_v1_Value_Range, count);
	for (size_t i = 0; i < count; i++) {
		ranges->range[i].begin = v[i].begin;
		ranges->range[i].end = v[i].end;
	}
	row_next(r, name, mesos_v1_Value_Type_RANGES)->ranges = ranges;
}

static void put_set(struct resource_rows *r, const struct named *n)
{
	if (n->item_count == 0)
		return;
	mesos_v1_Value_Set *set = arena_new(r->arena, mesos_v1_Value_Set);
	set->item_count = (pb_size_t)n->item_count;
	set->item = arena_array(r->arena, char *, n->item_count);
	for (size_t i = 0; i < n->item_count; i++)
		set->item[i] = arena_strdup(r->arena, n->items[i]);
	row_next(r, n->name, mesos_v1_Value_Type_SET)->set = set;
}

mesos_v1_Resource *resources_to_v1(struct arena *a, const struct resources *r, const char *role, const char *alloc_role, size_t *out_count)
{
	struct resource_rows rows = { .arena = a, .role = role, .alloc_role = alloc_role };
	rows.v = arena_array(a, mesos_v1_Resource, ARRAY_LEN(scalar_rows) + 1 + r->other_count);
	for (size_t i = 0; i < ARRAY_LEN(scalar_rows); i++)
		put_scalar(&rows, scalar_rows[i].name, scalar_of(r, i));
	put_ranges(&rows, "ports", r->ports, r->port_count);
	for (size_t i = 0; i < r->other_count; i++) {
		const struct named *n = &r->others[i];
		put_scalar(&rows, n->name, n->milli);
		put_ranges(&rows, n->name, n->ranges, n->range_count);
		put_set(&rows, n);
	}
	*out_count = rows.count;
	return rows.v;
}
