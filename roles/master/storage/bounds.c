/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Keeps volumes within their sizes and their groups' quotas. A volume counts with its size, or with
 * its files if they take more. Agents only measure, so a volume can pass its limit; if it is seen
 * growing there, its tasks are killed and wait. As in Mesos, an app's persistent volume may exceed
 * its size, unless a quota forbids that. A second copy counts as much as its volume.
 */
#include "net/base/log.h"
#include "roles/master/iam/quota.h"
#include "roles/master/marathon/api/group_quota.h"
#include "roles/master/mesos/volumes.h"
#include "roles/master/storage/storage_int.h"
#include "roles/terminal/amounts.h"

#define NEARLY_PERCENT 90
#define GRACE_PERCENT                                                                              \
	10 /* so that a slow database outlives a neighbour that has used up the quota */

struct disk_account {
	const char *group; /* NULL: there is no quota */
	int64_t left_bytes;
};

struct disk_accounts {
	struct store *store;
	const struct volume_list *all;
	struct arena *arena;
	struct map by_group;
};

/* A copy counts before it exists, or a second node could make its volume full. */
static int copies_of(const volume_Volume *v)
{
	return v->counts_twice ? 2 : 1;
}

/* A second copy has the size of its volume. A standby has no size, only files. */
static int sizes_of(const volume_Volume *v)
{
	return v->copy_id ? copies_of(v) : 1;
}

static int64_t charge_of(const volume_Volume *v)
{
	const int64_t own = MAX(v->size_mb * MIB, v->used_bytes);
	const int64_t copy = v->copy_id ? own : v->used_bytes;
	return select_is_live(v) ? own + (copies_of(v) - 1) * copy : 0;
}

static struct disk_account account_of(struct disk_accounts *d, const char *group)
{
	AUTO_TXN struct kv_txn *state = NULL;
	struct disk_account *account = map_find_c(&d->by_group, group);
	struct group_quota q;
	if (account)
		return *account;
	account = arena_new(d->arena, struct disk_account);
	(void)map_put_c(&d->by_group, group, account);
	if (store_read(d->store, &state, NULL) != 0 ||
	    group_quota_get(state, group, &q, NULL) != 0 || q.disk_mb == INT64_MAX)
		return *account;
	*account = (struct disk_account){ group, q.disk_mb * MIB };
	volume_each(d->all, v)
		if (volume_is_within(v->name, group))
			account->left_bytes -= charge_of(v);
	return *account;
}

static struct disk_account tightest_account(struct disk_accounts *d, const char *name)
{
	struct disk_account least = { 0 };
	for (struct str at = str_of(volume_owner(d->arena, name)); at.len > 1;
	     at.len = (size_t)str_rfind(at, '/')) {
		struct disk_account account = account_of(d, arena_str(d->arena, at));
		if (account.group && (!least.group || account.left_bytes < least.left_bytes))
			least = account;
	}
	return least;
}

static bool has_own_limit(const volume_Volume *v)
{
	return v->kind == volume_Volume_Kind_NAMED && v->size_mb > 0;
}

/* `charge` is what the account has counted for it. A MiB leaves room for an empty directory. */
static int64_t limit_of(const volume_Volume *v, struct disk_account account, int64_t charge)
{
	if (has_own_limit(v))
		return v->size_mb * MIB;
	int64_t least = MAX(v->size_mb, (int64_t)1) * MIB;
	return account.group ? MAX(least, (account.left_bytes + charge) / copies_of(v)) : INT64_MAX;
}

int bounds_admit(struct storage *s, const volume_Volume *v, int64_t *out_bytes, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct volume_list all = inventory_list(s, &a);
	struct disk_accounts d = { .store = s->master->store, .all = &all, .arena = &a };
	struct disk_account account = tightest_account(&d, v->name);
	int64_t charge = 0, size_mb = 0;
	map_fini(&d.by_group);
	volume_each(&all, now) {
		if (select_is_live(now) && cstr_eq(now->id, v->id)) {
			charge = charge_of(now);
			size_mb = now->size_mb;
		}
	}
	bool takes_more = v->state == volume_Volume_State_NEW || v->size_mb > size_mb;
	const int64_t most = (account.left_bytes + charge) / sizes_of(v);
	if (account.group && takes_more && v->size_mb * MIB > most)
		return err_set(e, E_NOSPACE,
			       "the quota of group %s leaves %s for %s; choose a smaller size, or "
			       "remove a volume",
			       account.group, amounts_bytes(&a, MAX(most, (int64_t)0)), v->name);
	*out_bytes = limit_of(v, account, charge);
	return 0;
}

int bounds_admit_copy(struct storage_op *op, volume_Answer *out UNUSED, struct err *e)
{
	struct arena *a = &op->call_arena;
	const struct volume_list all = inventory_list(op->storage, a);
	const struct volume_list copied = { .rows = op->call.volumes,
					    .count = op->call.volumes_count };
	struct disk_accounts d = { .store = op->storage->master->store, .all = &all, .arena = a };
	int rc = 0;
	volume_each(&copied, v) {
		const struct disk_account account = tightest_account(&d, v->name);
		int64_t bytes = 0;
		volume_each(&copied, other)
			if (account.group && volume_is_within(other->name, account.group) &&
			    copies_of(other) == 1)
				bytes += charge_of(other);
		if (account.group && bytes > MAX(account.left_bytes, (int64_t)0))
			rc = err_set(e, E_NOSPACE,
				     "the quota of group %s leaves %s, and the copy needs %s; "
				     "raise the quota, or remove a volume",
				     account.group,
				     amounts_bytes(a, MAX(account.left_bytes, (int64_t)0)),
				     amounts_bytes(a, bytes));
	}
	map_fini(&d.by_group);
	if (rc == 0 && op->call.standby_app)
		rc = quota_admit_standby(op->storage->master->marathon,
					 op->call.standby_app->of_app, e);
	return rc;
}

void bounds_publish_copies(struct volume_index *x, const struct volume_list *all)
{
	map_clear(&x->copies_mb);
	volume_each(all, v) {
		const intptr_t others_mb = (intptr_t)map_find_c(&x->copies_mb, v->name);
		if (sizes_of(v) > 1 && v->size_mb > 0)
			(void)map_put_c(&x->copies_mb, v->name,
					(void *)(intptr_t)(others_mb + v->size_mb));
	}
}

static void evict(struct storage *s, volume_Volume *v, int64_t limit)
{
	volume_Ask ask = { .verb = volume_Ask_Verb_EVICT,
			   .dirs = &v->dir,
			   .dirs_count = 1,
			   .bytes = v->used_bytes,
			   .limit_bytes = limit };
	LOG(WARN, "volume is full; stopping its tasks", "volume=%s bytes=%lld limit=%lld", v->name,
	    (long long)v->used_bytes, (long long)limit);
	volume_index_tell(&s->index, v->agent_id, &ask);
}

void bounds_enforce(struct storage *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct volume_list all = inventory_list(s, &a);
	struct disk_accounts d = { .store = s->master->store, .all = &all, .arena = &a };
	struct map used = { 0 }, full = { 0 };
	bounds_publish_copies(&s->index, &all);
	volume_each(&all, v) {
		if (v->state != volume_Volume_State_READY)
			continue;
		int64_t before = (intptr_t)map_find_c(&s->used, v->id);
		int64_t limit = limit_of(v, tightest_account(&d, v->name), charge_of(v));
		if (before == 0 || v->used_bytes <= limit)
			before = v->used_bytes;
		(void)map_put_c(&used, v->id, (void *)(intptr_t)before);
		if (v->used_bytes - before <= before / 100 * GRACE_PERCENT)
			continue;
		if (mesos_volumes_user(s->master->mesos, v->agent_id, v->dir, false, NULL))
			evict(s, v, limit);
		(void)map_put_c(&full, select_key(v), s);
	}
	map_each(&s->index.full, row)
		if (!map_find_c(&full, row->key))
			storage_wake_soon(s);
	map_fini(&d.by_group);
	map_fini(&s->used);
	map_fini(&s->index.full);
	s->used = used;
	s->index.full = full;
}

void bounds_find_problems(struct storage *s, const struct volume_list *all, struct problem_list *l)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct disk_accounts d = { .store = s->master->store, .all = all, .arena = &a };
	volume_each(all, v) {
		struct disk_account account = tightest_account(&d, v->name);
		int64_t limit = limit_of(v, account, charge_of(v));
		if (!select_is_live(v) || v->used_bytes < limit / 100 * NEARLY_PERCENT)
			continue;
		problems_add(
			l, v->full ? PROBLEM_VOLUME_FULL : PROBLEM_VOLUME_FILLING, v->name,
			"the volume holds %s, and %s allows %s%s", amounts_bytes(&a, v->used_bytes),
			has_own_limit(v) ? "its size"
					 : arena_printf(&a, "the quota of %s", account.group),
			amounts_bytes(&a, limit), v->full ? ", so its containers are stopped" : "");
	}
	map_fini(&d.by_group);
}
