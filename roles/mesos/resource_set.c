/* SPDX-License-Identifier: Apache-2.0 */
/* Arithmetic on sets of resources, entry by entry; see resource_set.h. */
#include "roles/mesos/resource_set.h"

#include <inttypes.h>

#include "net/base/array.h"
#include "net/base/map.h"
#include "net/limits.h"
#include "net/protobuf/pb_util.h"

/* ---- kinds ---- */

static void kind_unref(struct kind *k)
{
	if (!k || --k->refs > 0)
		return;
	free(k->volume);
	free(k);
}

static struct kind *kind_ref(struct kind *k)
{
	if (k)
		k->refs++;
	return k;
}

/* The mount options of a volume and the principal that created it do not count. */
static bool kind_equal(const struct kind *a, const struct kind *b)
{
	if (a == b || !a || !b)
		return a == b;
	return a->hash == b->hash && a->key_len == b->key_len && memcmp(a->bytes, b->bytes, a->key_len) == 0;
}

/* ---- entries ---- */

static void entry_fini(struct resource_entry *p)
{
	free(p->role);
	kind_unref(p->kind);
	resources_fini(&p->r);
}

void resource_set_fini(struct resource_set *p)
{
	for (size_t i = 0; i < p->count; i++)
		entry_fini(&p->v[i]);
	free(p->v);
	*p = (struct resource_set){ 0 };
}

static struct resource_entry *entry_find(const struct resource_set *p, const char *role,
					 const struct kind *kind)
{
	for (size_t i = 0; i < p->count; i++)
		if (kind_equal(p->v[i].kind, kind) && strcmp(p->v[i].role, role) == 0)
			return &p->v[i];
	return NULL;
}

static struct resource_entry *entry_get(struct resource_set *p, const char *role, struct kind *kind)
{
	struct resource_entry *found = entry_find(p, role, kind);
	if (found)
		return found;
	ARRAY_GROW_ONE(p->v, p->count);
	p->v[p->count] = (struct resource_entry){ .role = xstrdup(role), .kind = kind_ref(kind) };
	return &p->v[p->count++];
}

const struct resources *resource_set_find(const struct resource_set *p, const char *role)
{
	const struct resource_entry *found = entry_find(p, role, NULL);
	return found ? &found->r : NULL;
}

void resource_set_put(struct resource_set *p, const char *role, const struct resources *r)
{
	resources_add(&entry_get(p, role, NULL)->r, r);
}

static bool is_shared(const struct resource_entry *p) { return p->kind && p->kind->shared; }
static bool is_whole(const struct resource_entry *p) { return p->kind && p->kind->whole; }

void resource_set_put_entry(struct resource_set *p, const struct resource_entry *from)
{
	struct resource_entry *to = entry_get(p, from->role, from->kind);
	if (!is_shared(from) || to->copies == 0)
		resources_add(&to->r, &from->r);
	to->copies += from->copies;
}

void resource_set_copy(struct resource_set *dst, const struct resource_set *src)
{
	*dst = (struct resource_set){ src->count > 0 ? xcalloc(src->count, sizeof(*dst->v)) : NULL, src->count };
	for (size_t i = 0; i < src->count; i++) {
		const struct resource_entry *from = &src->v[i];
		dst->v[i] = (struct resource_entry){ .role = xstrdup(from->role), .copies = from->copies,
						     .kind = kind_ref(from->kind) };
		resources_copy(&dst->v[i].r, &from->r);
	}
}

size_t resource_set_rows(const struct resource_set *p)
{
	size_t n = 0;
	for (size_t i = 0; i < p->count; i++) {
		const struct resources *r = &p->v[i].r;
		n += (size_t)(r->cpus_milli > 0) + (r->mem_milli > 0) + (r->disk_milli > 0) + (r->gpus_milli > 0) + (r->port_count > 0) + r->other_count;
	}
	return n;
}

void resource_set_add(struct resource_set *a, const struct resource_set *b)
{
	for (size_t i = 0; i < b->count; i++)
		resource_set_put_entry(a, &b->v[i]);
}

static bool entry_contains(const struct resource_entry *a, const struct resource_entry *b)
{
	return resources_contains(&a->r, &b->r) && (!is_whole(a) || resources_contains(&b->r, &a->r));
}

bool resource_set_contains(const struct resource_set *a, const struct resource_set *b)
{
	for (size_t i = 0; i < b->count; i++) {
		const struct resource_entry *mine = entry_find(a, b->v[i].role, b->v[i].kind);
		if (!resources_empty(&b->v[i].r) && !(mine && entry_contains(mine, &b->v[i])))
			return false;
	}
	return true;
}

/* Release copies of a shared volume; the last one removes it. */
static void leave_shared(struct resource_entry *from, const struct resource_entry *what)
{
	from->copies -= MIN(from->copies, what->copies);
	if (from->copies == 0)
		resources_fini(&from->r);
}

void resource_set_sub(struct resource_set *a, const struct resource_set *b)
{
	assert(resource_set_contains(a, b));
	resource_set_sub_part(a, b);
}

/* Remove an empty entry with a kind, so that the entries of destroyed volumes do not pile up. */
static void drop_empty(struct resource_set *p, struct resource_entry *at)
{
	if (!at->kind || !resources_empty(&at->r))
		return;
	entry_fini(at);
	memmove(at, at + 1, (size_t)(&p->v[--p->count] - at) * sizeof(*at));
}

void resource_set_sub_part(struct resource_set *a, const struct resource_set *b)
{
	for (size_t i = 0; i < b->count; i++) {
		struct resource_entry *mine = entry_find(a, b->v[i].role, b->v[i].kind);
		if (!mine)
			continue;
		if (is_shared(mine))
			leave_shared(mine, &b->v[i]);
		else if (!is_whole(mine) || entry_contains(mine, &b->v[i]))
			resources_sub_part(&mine->r, &b->v[i].r);
		drop_empty(a, mine);
	}
}

bool resource_set_replace(struct resource_set *p, const struct resource_set *from,
			  const struct resource_set *to)
{
	if (!resource_set_contains(p, from))
		return false;
	resource_set_sub(p, from);
	resource_set_add(p, to);
	return true;
}

void resource_set_less(struct resource_set *dst, const struct resource_set *a,
		       const struct resource_set *b)
{
	*dst = (struct resource_set){ .v = a->count > 0 ? xcalloc(a->count, sizeof(*a->v)) : NULL };
	for (size_t i = 0; i < a->count; i++) {
		const struct resource_entry *from = &a->v[i],
			*like = is_shared(from) ? NULL : entry_find(b, from->role, from->kind);
		struct resources left;
		if (like && is_whole(from) && !entry_contains(from, like))
			like = NULL;
		resources_less(&left, &from->r, like ? &like->r : &(struct resources){ 0 });
		if (!resources_empty(&left))
			dst->v[dst->count++] = (struct resource_entry){ xstrdup(from->role), kind_ref(from->kind), from->copies, left };
		else
			resources_fini(&left);
	}
}

static struct resources scalars_of(const struct resources *r)
{
	return (struct resources){ r->cpus_milli, r->mem_milli, r->disk_milli, r->gpus_milli, NULL, 0, NULL, 0 };
}

void resource_set_add_scalars(struct resource_set *a, const struct resource_set *b)
{
	for (size_t i = 0; i < b->count; i++) {
		struct resources r = scalars_of(&b->v[i].r);
		resource_set_put(a, b->v[i].role, &r);
	}
}

void resource_set_sub_scalars(struct resource_set *a, const struct resource_set *b)
{
	for (size_t i = 0; i < b->count; i++) {
		struct resources r = scalars_of(&b->v[i].r);
		resources_sub(&entry_get(a, b->v[i].role, NULL)->r, &r);
	}
}

bool resource_set_empty(const struct resource_set *p)
{
	for (size_t i = 0; i < p->count; i++)
		if (!resources_empty(&p->v[i].r))
			return false;
	return true;
}

void resource_set_total(const struct resource_set *p, struct resources *out)
{
	for (size_t i = 0; i < p->count; i++)
		resources_add(out, &p->v[i].r);
}

/* ---- v1 messages ---- */

mesos_v1_Resource_ReservationInfo *resource_set_reservations(struct arena *a, const mesos_v1_Resource *row, pb_size_t *out_count)
{
	*out_count = row->reservations_count;
	if (row->reservations_count > 0 || !row->role || !row->role[0] || strcmp(row->role, "*") == 0)
		return row->reservations;
	mesos_v1_Resource_ReservationInfo *one = arena_new(a, mesos_v1_Resource_ReservationInfo);
	if (row->reservation)
		*one = *row->reservation;
	one->has_type = true;
	one->type = row->reservation ? mesos_v1_Resource_ReservationInfo_Type_DYNAMIC : mesos_v1_Resource_ReservationInfo_Type_STATIC;
	one->role = row->role;
	*out_count = 1;
	return one;
}

static bool is_plain(const mesos_v1_Resource *k)
{
	return !k->disk && !k->revocable && !k->shared && !k->provider_id &&
	       (k->reservations_count == 0 || !k->reservations ||
		(k->reservations_count == 1 && k->reservations[0].type == mesos_v1_Resource_ReservationInfo_Type_STATIC));
}

/* Source: Mesos' comparison of DiskInfo looks at source and persistence id only. */
static mesos_v1_Resource_DiskInfo *disk_key(struct arena *a, const mesos_v1_Resource_DiskInfo *disk)
{
	if (!disk)
		return NULL;
	mesos_v1_Resource_DiskInfo *key = arena_new(a, mesos_v1_Resource_DiskInfo);
	key->source = disk->source;
	if (disk->persistence) {
		key->persistence = arena_new(a, mesos_v1_Resource_DiskInfo_Persistence);
		key->persistence->id = disk->persistence->id;
	}
	return key;
}

static int kind_new(const mesos_v1_Resource *full, struct arena *a, struct kind **out, struct err *e)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	mesos_v1_Resource key = *full;
	const mesos_v1_Resource_DiskInfo *disk = full->disk;
	key.disk = disk_key(a, disk);
	int rc = pb_write(mesos_v1_Resource_fields, &key, &bytes, e);
	size_t key_len = bytes.len;
	if (rc == 0)
		rc = pb_write(mesos_v1_Resource_fields, full, &bytes, e);
	if (rc != 0)
		return rc;
	struct kind *k = xcalloc(1, sizeof(*k) + bytes.len);
	*k = (struct kind){
		.hash = map_hash(bytes.data, key_len),
		.dynamic = full->reservations_count > 0 &&
			   full->reservations[full->reservations_count - 1].type == mesos_v1_Resource_ReservationInfo_Type_DYNAMIC,
		.refined = full->reservations_count > 1, .revocable = full->revocable != NULL, .shared = full->shared != NULL,
		.whole = disk && (disk->persistence || (disk->source && disk->source->type != mesos_v1_Resource_DiskInfo_Source_Type_PATH)),
		.volume = disk && disk->persistence ? xstrdup(disk->persistence->id) : NULL, .key_len = key_len, .len = bytes.len,
	};
	memcpy(k->bytes, bytes.data, bytes.len);
	*out = k;
	return 0;
}

static int put_row(struct resource_set *to, const mesos_v1_Resource *row, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct resource_entry one = { .role = (char *)"*" };
	mesos_v1_Resource kind = { .name = (char *)"", .type = mesos_v1_Value_Type_SCALAR, .disk = row->disk, .revocable = row->revocable,
				   .shared = row->shared, .provider_id = row->provider_id };
	int rc = resources_from_v1(&one.r, row, 1, e);
	kind.reservations = resource_set_reservations(&arena, row, &kind.reservations_count);
	const mesos_v1_Resource_ReservationInfo *last = kind.reservations_count > 0 ? &kind.reservations[kind.reservations_count - 1] : NULL;
	if (rc == 0 && last && (!last->role || !last->role[0]))
		rc = err_set(e, E_INVALID, "resource '%s' is reserved without a role", row->name);
	if (rc == 0 && last)
		one.role = last->role;
	if (rc == 0 && !is_plain(&kind))
		rc = kind_new(&kind, &arena, &one.kind, e);
	if (rc == 0) {
		one.kind = kind_ref(one.kind);
		one.copies = is_shared(&one);
		resource_set_put_entry(to, &one);
		kind_unref(one.kind);
	}
	resources_fini(&one.r);
	return rc;
}

int resource_set_from_v1(struct resource_set *out, const mesos_v1_Resource *rows, size_t count,
			 struct err *e)
{
	struct resource_set sum = { 0 };
	if (count > LIMIT_RESOURCE_ROWS)
		return err_set(e, E_TOOBIG, "more than %d resources in one message", LIMIT_RESOURCE_ROWS);
	for (size_t i = 0; i < count; i++) {
		int rc = put_row(&sum, &rows[i], e);
		if (rc != 0) {
			resource_set_fini(&sum);
			return rc;
		}
	}
	*out = sum;
	return 0;
}

/* Decode the entry's kind into a Resource in the arena. */
static mesos_v1_Resource kind_to_v1(struct arena *a, const struct resource_entry *p)
{
	mesos_v1_Resource k = mesos_v1_Resource_init_zero;
	struct err e = { 0 };
	if (p->kind) {
		int rc = pb_read(a, mesos_v1_Resource_fields,
				 str_n((const char *)p->kind->bytes + p->kind->key_len, p->kind->len - p->kind->key_len), &k, &e);
		assert(rc == 0);       /* encoded by us */
	} else if (strcmp(p->role, "*") != 0) {
		k.reservations = arena_new(a, mesos_v1_Resource_ReservationInfo);
		k.reservations_count = 1;
		k.reservations->has_type = true;
		k.reservations->type = mesos_v1_Resource_ReservationInfo_Type_STATIC;
		k.reservations->role = arena_strdup(a, p->role);
	}
	return k;
}

/*
 * Convert to the old format: the reservation goes into `role`, and a dynamic one also into
 * `reservation`.
 */
static void unrefine(struct arena *a, const struct resource_entry *p, mesos_v1_Resource *k)
{
	if (p->kind && p->kind->dynamic) {
		k->reservation = arena_new(a, mesos_v1_Resource_ReservationInfo);
		k->reservation->principal = k->reservations[0].principal;
		k->reservation->labels = k->reservations[0].labels;
	}
	k->reservations = NULL;
	k->reservations_count = 0;
}

struct out {
	mesos_v1_Resource *v;
	size_t count, cap;
};

static void entry_to_v1(struct arena *a, const struct resource_entry *p, const char *alloc_role,
			bool refined, struct out *out)
{
	size_t more;
	mesos_v1_Resource kind = kind_to_v1(a, p);
	if (!refined && kind.reservations_count > 1)
		return;
	if (!refined)
		unrefine(a, p, &kind);
	mesos_v1_Resource *part = resources_to_v1(a, &p->r, p->role, alloc_role, &more);
	if (out->count + more > out->cap) {
		out->cap = 2 * out->cap + more;
		mesos_v1_Resource *all = arena_array(a, mesos_v1_Resource, out->cap);
		if (out->count > 0)
			memcpy(all, out->v, out->count * sizeof(*all));
		out->v = all;
	}
	for (size_t i = 0; i < more; i++) {
		mesos_v1_Resource *row = &out->v[out->count++];
		*row = part[i];
		row->role = refined ? NULL : part[i].role;
		row->reservation = kind.reservation;
		row->reservations = kind.reservations;
		row->reservations_count = kind.reservations_count;
		row->disk = kind.disk;
		row->revocable = kind.revocable;
		row->shared = kind.shared;
		row->provider_id = kind.provider_id;
	}
}

mesos_v1_Resource *resource_set_to_v1(struct arena *a, const struct resource_set *p,
				      const char *alloc_role, bool refined, size_t *out_count)
{
	struct out out = { 0 };
	for (size_t i = 0; i < p->count; i++)
		if (!resources_empty(&p->v[i].r))
			entry_to_v1(a, &p->v[i], alloc_role, refined, &out);
	*out_count = out.count;
	return out.v;
}

mesos_v1_Resource *resource_set_to_endpoint(struct arena *a, const struct resource_set *p,
					    size_t *out_count)
{
	mesos_v1_Resource *rows = resource_set_to_v1(a, p, NULL, true, out_count);
	for (size_t i = 0; i < *out_count; i++) {
		const mesos_v1_Resource_ReservationInfo *r = rows[i].reservations;
		if (rows[i].reservations_count > 1)
			continue;
		rows[i].role = r ? r->role : "*";
		if (!r || r->type != mesos_v1_Resource_ReservationInfo_Type_DYNAMIC)
			continue;
		rows[i].reservation = arena_new(a, mesos_v1_Resource_ReservationInfo);
		rows[i].reservation->principal = r->principal;
		rows[i].reservation->labels = r->labels;
	}
	return rows;
}

/* ---- text for messages ---- */

static void value_text(struct buf *out, const mesos_v1_Resource *row)
{
	if (row->scalar) {
		buf_printf(out, "%g", row->scalar->value);
		return;
	}
	for (size_t i = 0; row->ranges && i < row->ranges->range_count; i++)
		buf_printf(out, "%s%" PRIu64 "-%" PRIu64, i > 0 ? ", " : "[", row->ranges->range[i].begin, row->ranges->range[i].end);
	for (size_t i = 0; row->set && i < row->set->item_count; i++)
		buf_printf(out, "%s%s", i > 0 ? ", " : "{", row->set->item[i]);
	buf_puts(out, row->ranges ? "]" : "}");
}

static void entry_text(struct arena *a, struct buf *out, const struct resource_entry *p)
{
	size_t count;
	const mesos_v1_Resource *rows = resources_to_v1(a, &p->r, p->role, NULL, &count);
	for (size_t i = 0; i < count; i++) {
		buf_printf(out, "%s%s", out->len > 0 ? "; " : "", rows[i].name);
		if (strcmp(p->role, "*") != 0)
			buf_printf(out, "(%s)", p->role);
		if (p->kind && p->kind->volume)
			buf_printf(out, "[%s]", p->kind->volume);
		buf_printf(out, "%s:", p->kind && p->kind->revocable ? "{REV}" : "");
		value_text(out, &rows[i]);
	}
}

const char *resource_set_text(struct arena *a, const struct resource_set *p)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (size_t i = 0; i < p->count; i++)
		entry_text(a, &out, &p->v[i]);
	return arena_str(a, buf_view(&out));
}
