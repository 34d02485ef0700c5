/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/storage/job/unfinished.h"

#include "roles/master/volume_index/volume_index.h"

static char *key_of(struct volume_job *j, const volume_Volume *v)
{
	return arena_printf(j->arena, VOLUME_KEY_UNRESTORED "%s", v->name + 1);
}

static int change(struct volume_job *j, keyval_Op op, keyval_Answer *out)
{
	keyval_Change one = { .ops = &op, .ops_count = 1 };
	struct err e = { 0 };
	if (master_client_kv(&j->client, &(keyval_Call){ .change = &one }, j->arena, out, &e) == 0)
		return 0;
	j->err = e;
	return e.code;
}

static int mark(struct volume_job *j, const struct replacement *r, const volume_Volume *v,
		bool *out_is_new)
{
	const keyval_Op unless_marked = {
		.key = key_of(j, v),
		.value = pb_bytes_put(j->arena, str_of(r->again ? r->again : "")),
		.has_if_revision = true,
	};
	keyval_Answer answer;
	if (change(j, unless_marked, &answer) != 0)
		return j->err.code;
	*out_is_new = answer.changed && answer.changed->done;
	return 0;
}

static struct str group_of(const volume_Volume *v)
{
	return v->kind == volume_Volume_Kind_NAMED
		       ? str_n(v->name, (size_t)(strrchr(v->name, '/') - v->name))
		       : STR("");
}

static bool shares_group(const struct replacement *r, const volume_Volume *v)
{
	volume_each(&r->volumes, other)
		if (group_of(v).len > 0 && str_eq(group_of(v), group_of(other)))
			return true;
	return false;
}

static bool spans_parts(const struct replacement *later, size_t count, const volume_Volume *v)
{
	for (size_t i = 0; i < count; i++)
		if (shares_group(&later[i], v))
			return true;
	return false;
}

int unfinished_mark(struct volume_job *j, const struct replacement *all, size_t count, size_t next,
		    struct volume_list *out_marked)
{
	for (const struct replacement *r = all + next; r < all + count; r++)
		volume_each(&r->volumes, v) {
			bool is_new;
			if (!shares_group(&all[next], v) ||
			    !spans_parts(all + next + 1, count - next - 1, v))
				continue;
			if (mark(j, r, v, &is_new) != 0)
				return j->err.code;
			if (is_new)
				(void)select_add(j->arena, out_marked, v);
		}
	return 0;
}

int unfinished_mark_change(struct volume_job *j, struct replacement *r, size_t index)
{
	const volume_Volume *v = &r->volumes.rows[index];
	r->is_half_done = true;
	return group_of(v).len > 0 ? mark(j, r, v, &(bool){ false }) : 0;
}

int unfinished_clear(struct volume_job *j, const struct volume_list *volumes)
{
	volume_each(volumes, v) {
		const keyval_Op removal = { .has_kind = true,
					    .kind = keyval_OpKind_DELETE,
					    .key = key_of(j, v) };
		if (group_of(v).len > 0 && change(j, removal, &(keyval_Answer){ 0 }) != 0)
			return j->err.code;
	}
	return 0;
}
