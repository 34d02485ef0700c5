/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Receives the instants of copy_lead.c: in each round an ask with the instant, then its stream. The
 * files of the head are never written to, so the copy is whole whenever the sender is lost.
 * Without btrfs, an ask with `until_us` also orders snapshots of the instant, under that time.
 */
#include "roles/agent/copier/btrfs.h"
#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/copy_dir.h"
#include "roles/agent/copier/tool.h"
#include "roles/agent/copier/transfer.h"
#include "roles/agent/copier/tree_snapshots.h"

/* Without btrfs, two of these take the instants in turn. */
struct copy_tree {
	char *path; /* owned; NULL: not created yet */
	struct tree_writer writer;
	struct tree_scan check;
};

/* Deletes all that the head does not need. */
static int tidy(const struct copy_dir *d, const volume_Ask *work, struct err *e)
{
	const protect_Instant *head = copy_dir_last_head(d);
	struct pool_place at;
	if (head && pool_find(d->arena, copy_dir_path(d, COPY_HOLDERS, head->holder), NULL, &at) &&
	    pool_prune(at.top, work->copy_id, head->name, e) != 0)
		return e->code;
	return copy_dir_clear(d, COPY_HOLDERS, head ? head->holder : NULL, e);
}

/* A whole stream gets a new pool, as a pool never shrinks. */
static int find_pool(const struct copy_dir *d, const volume_Ask *work, protect_Instant *next,
		     struct pool_place *out, struct err *e)
{
	const protect_Instant *head = copy_dir_head(d);
	next->holder = next->parent && head ? head->holder : next->name;
	const char *link = copy_dir_path(d, COPY_HOLDERS, next->holder);
	if (!next->parent)
		return pool_create(d->arena, work->top, next->bytes, link, out, e);
	if (!head || !cstr_eq(head->name, next->parent) || !pool_find(d->arena, link, NULL, out))
		return err_set(e, E_CONFLICT, "the copy lacks the previous snapshot");
	return 0;
}

static int receive_snapshot(struct copier_channel *c, const struct copy_dir *d,
			    const volume_Ask *work, protect_Instant *next, struct err *e)
{
	struct pool_place at = { 0 };
	struct str nothing;
	if (find_pool(d, work, next, &at, e) != 0 || channel_confirm(c, e) != 0)
		return e->code;
	if (cstr_eq(next->name, next->parent))
		return channel_read(c, &nothing, e);
	/* `btrfs receive` follows any path that the stream names. */
	if (tool_from_channel(TOOL_WORDS("btrfs", "receive", "--chroot", at.top), c, e) != 0)
		return e->code;
	return btrfs_sync(at.top, e);
}

static int receive_tree(struct copier_channel *c, const struct copy_dir *d, const volume_Ask *work,
			struct copy_tree *t, protect_Instant *next, struct err *e)
{
	if (!t->path) {
		if (tidy(d, work, e) != 0)
			return e->code;
		t->path = xstrdup(copy_dir_path(d, COPY_HOLDERS, next->name));
		t->check = (struct tree_scan){ .root = t->path, .own = true };
		if (tree_snapshots_open_writer(work, &t->writer, t->path, next->bytes, e) != 0)
			return e->code;
	}
	next->holder = strrchr(t->path, '/') + 1;
	return channel_confirm(c, e) != 0 ? e->code
					  : transfer_receive_pass(c, &t->writer, &t->check, e);
}

static int keep_snapshots(const struct copy_dir *d, const volume_Ask *work,
			  const protect_Instant *head, struct tree_moment moment, struct err *e)
{
	const char *tree = copy_dir_path(d, COPY_HOLDERS, head->holder);
	if (copy_dir_check_entries(d->arena, tree, head, e) != 0)
		return e->code;
	for (size_t i = 0; i < head->dirs_count; i++) {
		const char *entry = pool_entry(d->arena, head->dirs[i]);
		tree_snapshots_take(work->top, arena_printf(d->arena, "%s/%s", tree, entry),
				    moment);
	}
	return 0;
}

/* *since_us is the time of this session's first snapshots, or 0. */
static int receive(struct copier_channel *c, const volume_Ask *work, struct copy_tree *t,
		   int64_t *since_us, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct copy_dir d = copy_dir_at(&a, work->top, work->copy_id);
	if (channel_await(c, e) != 0)
		return e->code;
	if (!c->ask.instant || !copy_dir_is_name(c->ask.instant->name))
		return err_set(e, E_MALFORMED, "the round names no valid instant");
	protect_Instant *next = PB_DUP(&a, protect_Instant, c->ask.instant, e);
	if (!next)
		return e->code;
	*since_us = *since_us != 0 ? *since_us : c->ask.until_us;
	const struct tree_moment moment = { t->check.digest, c->ask.until_us, *since_us };
	const int rc = work->snapshots ? receive_snapshot(c, &d, work, next, e)
				       : receive_tree(c, &d, work, t, next, e);
	if (rc != 0 || copy_dir_set_head(&d, next, e) != 0 ||
	    (work->snapshots && tidy(&d, work, e) != 0) || channel_confirm(c, e) != 0)
		return e->code;
	if (work->snapshots || moment.unix_us == 0)
		return 0;
	/* After the answer, as a keeper that waits cannot begin a takeover. */
	return keep_snapshots(&d, work, next, moment, e);
}

int copier_follow(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct copy_tree trees[2] = { 0 };
	struct copy_dir d;
	int64_t since_us = 0;
	if (copy_dir_open(&a, work, &d, e) != 0 ||
	    (copy_dir_is_promoted(&d) ? copy_dir_reset(&d, e) : tidy(&d, work, e)) != 0)
		return e->code;
	int rc = channel_confirm(c, e);
	for (size_t turn = 0; rc == 0; turn = !turn)
		rc = receive(c, work, &trees[turn], &since_us, e);
	for (struct copy_tree *t = trees; t < trees + ARRAY_LEN(trees) && t->path; t++) {
		tree_scan_fini(&t->check);
		tree_writer_close(&t->writer);
		free(t->path);
	}
	return rc;
}
