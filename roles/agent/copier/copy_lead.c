/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends instants of a group of volumes to copy_follow.c. A round has three steps:
 *
 *   1. An ask with the coming instant, whose parent is the copy's head. The answer follows any
 *      copying that needs no freeze.
 *   2. An ask with `last`. The answer is the instant as it was taken.
 *   3. The stream of `btrfs send`, or one pass of records.
 */
#include "roles/agent/copier/btrfs.h"
#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/copy_dir.h"
#include "roles/agent/copier/staging.h"
#include "roles/agent/copier/tool.h"
#include "roles/agent/copier/transfer.h"

static protect_Instant *begin_round(struct copier_channel *c, const volume_Ask *work,
				    struct arena *a, struct err *e)
{
	const struct copy_dir d = copy_dir_at(a, work->top, work->copy_id);
	if (channel_await(c, e) != 0)
		return NULL;
	const protect_Instant *asked = c->ask.instant;
	if (!asked || (asked->parent && !copy_dir_is_name(asked->parent))) {
		(void)err_set(e, E_MALFORMED, "the round names no valid instant");
		return NULL;
	}
	protect_Instant *next = PB_DUP(a, protect_Instant, asked, e);
	if (!next || copy_dir_set_serial(&d, next->serial, e) != 0)
		return NULL;
	next->name = pool_unique(a, work->copy_id);
	return next;
}

/* ---- with btrfs ---- */

static char *path_of(struct arena *a, const struct pool_place *at, const char *name)
{
	return arena_printf(a, "%s/%s", at->top, name);
}

static int take_snapshot(struct arena *a, const struct pool_place *at, protect_Instant *next,
			 struct err *e)
{
	if (next->parent && access(path_of(a, at, next->parent), F_OK) != 0)
		next->parent = NULL;
	if (next->parent && btrfs_is_unchanged(at->top, at->subvolume, next->parent)) {
		next->name = next->parent;
		return 0;
	}
	if (btrfs_snapshot(at->top, at->subvolume, next->name, false, e) != 0)
		return e->code;
	next->bytes = next->parent ? 0 : dir_tree_bytes(path_of(a, at, next->name));
	return 0;
}

static int send_snapshot(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct pool_place at;
	protect_Instant *next = begin_round(c, work, &a, e);
	if (!next)
		return e->code;
	if (!pool_find_all(&a, work, &at))
		return err_set(e, E_CONFLICT, "the volumes are not on btrfs yet");
	if (pool_prune(at.top, work->copy_id, next->parent, e) != 0 || channel_confirm(c, e) != 0 ||
	    channel_await(c, e) != 0 || take_snapshot(&a, &at, next, e) != 0)
		return e->code;
	const volume_Piece taken = { .instant = next, .warning = pool_find_nested(&a, work) };
	if (channel_answer(c, &taken, e) != 0)
		return e->code;
	const char *path = path_of(&a, &at, next->name);
	int rc = 0;
	if (!next->parent)
		rc = tool_to_channel(TOOL_WORDS("btrfs", "send", path), c, e);
	else if (!cstr_eq(next->parent, next->name))
		rc = tool_to_channel(
			TOOL_WORDS("btrfs", "send", "-p", path_of(&a, &at, next->parent), path), c,
			e);
	return rc != 0 ? rc : channel_end(c, e);
}

/* ---- without ---- */

static int send_tree(struct copier_channel *c, const volume_Ask *work, struct staging *s,
		     struct tree_scan *scan, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	protect_Instant *next = begin_round(c, work, &a, e);
	if (!next)
		return e->code;
	next->parent = NULL;
	next->bytes = s->bytes;
	if (staging_warm(s, e) != 0 || channel_confirm(c, e) != 0 || channel_await(c, e) != 0 ||
	    staging_freeze(s, &c->ask, e) != 0 ||
	    channel_answer(c, &(volume_Piece){ .instant = next }, e) != 0)
		return e->code;
	return transfer_send_pass(c, scan, e);
}

/* The receiver updates two trees in turn, so each has a scan that knows what it lacks. */
static int send_trees(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_STAGING struct staging s = { 0 };
	const struct tree_scan fresh = { .root = work->stage,
					 .emit = transfer_send_record,
					 .arg = c };
	struct tree_scan scans[] = { fresh, fresh };
	if (mkdir(work->stage, 0700) != 0)
		return err_sys(e, "create '%s'", work->stage);
	int rc = staging_open(&s, work, work->stage, e);
	for (size_t turn = 0; rc == 0; turn = !turn)
		rc = send_tree(c, work, &s, &scans[turn], e);
	tree_scan_fini(&scans[0]);
	tree_scan_fini(&scans[1]);
	return rc;
}

int copier_lead(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct copy_dir d;
	if (work->paths_count == 0)
		return err_set(e, E_MALFORMED, "no volume is named");
	if (copy_dir_open(&a, work, &d, e) != 0 || copy_dir_reset(&d, e) != 0 ||
	    channel_confirm(c, e) != 0)
		return e->code;
	if (!work->snapshots)
		return send_trees(c, work, e);
	while (send_snapshot(c, work, e) == 0)
		continue;
	return e->code;
}
