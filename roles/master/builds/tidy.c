/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Forgets old builds (expiry.h), and removes the manifests of their images; the registries then drop
 * the blobs. Images that were pushed without `dcos compose` are never touched. An image is needed while
 *
 *   - a kept release of any project, a job, or any version of an existing app or pod has its digest;
 *   - it has a tag that its build did not give it; or
 *   - it has its build's tag, unless the project was purged and no definition names the repository.
 *
 * While room is short, releases and their apps' versions count only as far as backups and restore
 * points reach back.
 *
 * Definitions are searched as plain bytes. A false match only keeps an image longer.
 */
#include "net/base/array.h"
#include "net/base/log.h"
#include "net/base/time.h"
#include "net/protobuf/pb_util.h"
#include "roles/master/builds/builds_int.h"
#include "roles/master/builds/expiry.h"
#include "roles/master/kv/table.h"
#include "roles/master/marathon/marathon.h"
#include "roles/master/marathon/stored/version_rows.h"
#include "roles/master/metronome/metronome.h"
#include "roles/master/projects/named_images.h"
#include "roles/master/volume_index/volume_index.h"
#include "roles/mesos/disk_space.h"
#include "roles/runtime/image/names.h"

#define EVERY_US      HOUR
#define SOON_US       MINUTE
#define OPS_PER_BUILD 5

struct tidy_round {
	struct builds *builds;
	struct arena arena;
	struct kv_txn *txn;
	struct map named;    /* digests, and repositories that are named without one */
	struct map released; /* ids of the projects that have releases */
	struct str prefix;   /* of the rows that are being searched */
	int64_t since_us;    /* what was replaced before this needs no image */
	struct str earlier;  /* the version before the one that is being searched */
	struct call *removal;
	bool more;
	struct err err;
};

/* ---- what is needed ---- */

static void note_after(struct tidy_round *t, struct str text, struct str mark, const char *ends)
{
	for (const char *at; text.len > 0 && (at = memmem(text.p, text.len, mark.p, mark.len));) {
		size_t len = 0;
		text = str_from(text, (size_t)(at - text.p) + mark.len);
		while (len < MIN(text.len, (size_t)LIMIT_REGISTRY_REPO_BYTES) &&
		       !strchr(ends, text.p[len]))
			len++;
		(void)map_put(&t->named, str_head(text, len), t);
	}
}

static void note_images(struct tidy_round *t, struct str text)
{
	note_after(t, text, STR("sha256:"), "\"\\ ");
	note_after(t, text, STR(":5000/"), "\":");
}

static void note_project(void *round, const char *id, struct str releases)
{
	struct tidy_round *t = round;
	(void)map_put_c(&t->released, id, t);
	note_images(t, releases);
}

static bool note_row(void *round, struct str key, struct str value)
{
	struct tidy_round *t = round;
	if (!str_starts(key, t->prefix))
		return false;
	note_images(t, value);
	return true;
}

/* A version's key ends with its time, at which it has replaced the one before. */
static bool note_recent_version(void *round, struct str key, struct str value)
{
	struct tidy_round *t = round;
	int64_t made_us;
	if (!str_starts(key, t->prefix))
		return false;
	if (!time_parse_iso(str_from(key, t->prefix.len), &made_us) || made_us >= t->since_us)
		note_images(t, t->earlier);
	t->earlier = value;
	return true;
}

static bool note_app(void *round, struct str id, struct str value)
{
	struct tidy_round *t = round;
	const struct str group = str_head(id, (size_t)MAX(str_rfind(id, '/'), (ssize_t)0));
	note_images(t, value);
	t->prefix = version_key(&t->arena, arena_str(&t->arena, id), "");
	t->earlier = STR("");
	const int rc =
		kv_each(t->txn, &version_table, t->prefix,
			map_find(&t->released, group) ? note_recent_version : note_row, t, &t->err);
	note_images(t, t->earlier);
	return rc == 0;
}

/* 0 unless room is short: on an agent's disk, or lately for backups. */
static int64_t find_horizon(struct tidy_round *t)
{
	const struct master *m = t->builds->master;
	const int64_t unix_us = loop_unix_us(m->node.loop);
	volume_Status status = { 0 };
	struct err absent = { 0 };
	(void)volume_index_read(m->volumes, VOLUME_KEY_STATUS, &t->arena, volume_Status_fields,
				&status, &absent);
	bool is_short = status.gave_way_us != 0 && unix_us - status.gave_way_us < WEEK;
	map_each(&m->volumes->reports, row) {
		const volume_Report *r = &((const struct agent_volumes *)row->value)->report;
		is_short |= disk_space_of(r->free_bytes, r->total_bytes) != DISK_SPACE_AMPLE;
	}
	const bool has_backups =
		status.good_us != 0; /* those of 0.6.0 have not said how old they are */
	const int64_t oldest_us = has_backups ? status.oldest_us : unix_us;
	return is_short ? MAX(MIN(oldest_us, unix_us - VOLUME_TRASH_US) - DAY, (int64_t)0) : 0;
}

static const struct kv_table *table_named(const struct kv_table *const *tables, const char *name)
{
	while (*tables && !cstr_eq((*tables)->name, name))
		tables++;
	assert(*tables);
	return *tables;
}

static bool gather(struct tidy_round *t)
{
	const struct master *m = t->builds->master;
	struct err *e = &t->err;
	t->prefix = STR("");
	t->since_us = find_horizon(t);
	return projects_name_images(m->projects, t->since_us, note_project, t, e) == 0 &&
	       store_read(m->store, &t->txn, e) == 0 &&
	       kv_each(t->txn, table_named(metronome_tables, "metronome.jobs"), t->prefix, note_row,
		       t, e) == 0 &&
	       kv_each(t->txn, table_named(metronome_tables, "metronome.runs"), t->prefix, note_row,
		       t, e) == 0 &&
	       kv_each(t->txn, table_named(marathon_tables, "marathon_apps"), t->prefix, note_app,
		       t, e) == 0 &&
	       e->code == 0;
}

static const char *digest_of(const struct cluster_build *b)
{
	return strrchr(build_text(b, "image"), ':') + 1;
}

/* Lists the keys of the build's repository. `next` is set if the list may be incomplete. */
static keyval_Answer list_keys(struct tidy_round *t, struct arena *a, const char *prefix,
			       const struct cluster_build *b, bool values)
{
	const keyval_List list = { .prefix = arena_printf(a, "%s%s/", prefix,
							  build_text(b, "repository")),
				   .has_values = true,
				   .values = values };
	keyval_Answer answer = { 0 };
	if (table_list(t->txn, a, &list, &answer, &t->err) != 0)
		answer.next = list.prefix;
	return answer;
}

static bool is_needed(struct tidy_round *t, const struct cluster_build *b)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (map_find_c(&t->named, digest_of(b)))
		return true;
	const keyval_Answer tags = list_keys(t, &a, META_TAGS, b, true);
	const bool is_abandoned =
		build_text(b, "purged") && !map_find_c(&t->named, build_text(b, "repository"));
	for (const keyval_Item *tag = tags.items; tag && tag < tags.items + tags.items_count; tag++)
		if (str_eq_c(pb_bytes_view(tag->value), digest_of(b)) &&
		    !(is_abandoned && cstr_eq(strrchr(tag->key, '/') + 1, build_text(b, "tag"))))
			return true;
	return tags.next != NULL;
}

/* ---- removing ---- */

/* The change fails as a whole if somebody has pushed meanwhile. */
static void remove_key(struct tidy_round *t, const keyval_Item *item)
{
	keyval_Op *op = call_add_op(t->removal, keyval_OpKind_DELETE, item->key, str_n(NULL, 0));
	op->has_if_revision = true;
	op->if_revision = item->revision;
}

static bool is_being_removed(const struct tidy_round *t, const char *key)
{
	const keyval_Change *c = t->removal->in.change;
	for (size_t i = 0; i < c->ops_count; i++)
		if (cstr_eq(c->ops[i].key, key))
			return true;
	return false;
}

static void remove_image(struct tidy_round *t, const struct cluster_build *b)
{
	struct arena *a = &t->arena;
	const char *repository = build_text(b, "repository");
	struct err absent = { 0 };
	keyval_Item item;
	if (table_get(t->txn, a, arena_printf(a, META_MANIFESTS "%s/%s", repository, digest_of(b)),
		      &item, &absent) != 0)
		return;
	remove_key(t, &item);
	if (table_get(t->txn, a,
		      arena_printf(a, META_TAGS "%s/%s", repository, build_text(b, "tag")), &item,
		      &absent) == 0 &&
	    str_eq_c(pb_bytes_view(item.value), digest_of(b)))
		remove_key(t, &item);
	const keyval_Answer all = list_keys(t, a, META_MANIFESTS, b, false);
	bool is_last = !all.next;
	for (size_t i = 0; i < all.items_count && is_last; i++)
		is_last = is_being_removed(t, all.items[i].key);
	if (is_last &&
	    table_get(t->txn, a, arena_printf(a, META_REPOS "%s", repository), &item, &absent) == 0)
		remove_key(t, &item);
}

static void forget(struct tidy_round *t, struct cluster_build *b, bool with_image)
{
	t->more = t->removal && t->removal->in.change->ops_count + OPS_PER_BUILD > LIMIT_KV_OPS;
	if (t->more)
		return;
	if (!t->removal)
		t->removal = call_new(t->builds->master->keyval);
	build_add_removal(b, t->removal);
	if (with_image)
		remove_image(t, b);
	b->forgotten = true;
}

/* A running build counts on the blobs of the last image, so its project waits for the next round. */
static void tidy_project(struct tidy_round *t, const char *project, int64_t keep_us)
{
	AUTO_FREE struct cluster_build **own = NULL;
	const bool is_released = map_find_c(&t->released, project) != NULL;
	bool is_building = false;
	size_t count = 0;
	builds_each(t->builds, b) {
		if (!cstr_eq(b->project, project))
			continue;
		is_building |= !build_text(b, "ended") || build_text(b, "task");
		ARRAY_GROW_ONE(own, count);
		own[count++] = b;
	}
	if (is_building || count == 0)
		return;
	AUTO_FREE struct build_expiry *facts = xcalloc(count, sizeof(*facts));
	for (size_t i = 0; i < count; i++) {
		facts[i].image = build_text(own[i], "image");
		facts[i].age_us = build_age_us(t->builds, own[i], "ended");
		facts[i].needed = facts[i].image && is_needed(t, own[i]);
	}
	if (is_released) /* the next build takes its number from the newest */
		facts[count - 1].age_us = 0;
	build_expiry_decide(facts, count, keep_us);
	for (size_t i = 0; i < count; i++)
		if (facts[i].forget)
			forget(t, own[i], facts[i].remove_image);
}

static void tidy_on_removed(struct call *c, const keyval_Answer *a, const struct err *e)
{
	struct builds *bs = c->user;
	const bool done = e->code == 0 && a->changed && a->changed->done;
	bs->removing = NULL;
	builds_each(bs, b) {
		if (b->forgotten && done)
			build_free(b);
		else
			b->forgotten = false;
	}
}

static void tidy_on_due(struct loop_timer *timer)
{
	struct builds *bs = container_of(timer, struct builds, tidy);
	struct tidy_round t = { .builds = bs, .arena = ARENA_INIT };
	struct map seen = { .borrows = true };
	bs->tidies_soon = false;
	if (list_empty(&bs->all))
		return;
	const int64_t keep_us = builds_settings(bs, &t.arena).keep_us;
	if (!bs->removing && gather(&t))
		builds_each(bs, b)
			if (!map_put_c(&seen, b->project, b))
				tidy_project(&t, b->project, keep_us);
	if (t.err.code != 0)
		LOG(WARN, "old builds stay for now", "error=\"%s\"", t.err.text);
	kv_abort(t.txn);
	map_fini(&seen);
	map_fini(&t.named);
	map_fini(&t.released);
	arena_fini(&t.arena);
	loop_timer_start_lazy(timer->loop, timer, t.more ? SEC : MIN(keep_us, EVERY_US),
			      tidy_on_due);
	if (!t.removal)
		return;
	bs->removing = t.removal;
	t.removal->done = tidy_on_removed;
	t.removal->user = bs;
	call_start(t.removal);
}

void builds_tidy_soon(struct builds *bs)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const int64_t delay_us = MIN(builds_settings(bs, &a).keep_us, SOON_US);
	if (bs->tidies_soon && delay_us == SOON_US && loop_timer_active(&bs->tidy))
		return;
	bs->tidies_soon = true;
	loop_timer_start_lazy(bs->master->node.loop, &bs->tidy, delay_us, tidy_on_due);
}
