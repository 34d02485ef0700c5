/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Prepares the changes of a group's files: into a pool or out of it, and from a copy to volumes or
 * back. The agent then puts the staged entries in place, as only it knows that no task uses them.
 */
#include <fcntl.h>
#include <stdio.h>

#include "net/base/file.h"
#include "roles/agent/copier/btrfs.h"
#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/copy_dir.h"
#include "roles/trees/room.h"
#include "roles/agent/copier/staging.h"
#include "roles/agent/copier/tree_snapshots.h"
#include "roles/node/node.h"

static int check_room(const volume_Ask *work, int top, struct err *e)
{
	if (work->background)
		return room_check_ample(top, work->bytes, e);
	if (work->copy_id && !work->snapshots)
		return tree_snapshots_check_room(work, top, work->bytes, e);
	return room_check(top, work->bytes, e);
}

int copier_look(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct copy_dir d = copy_dir_at(&a, work->top, work->copy_id);
	if (node_mkdirs(work->top, 0755, e) != 0 || (work->snapshots && btrfs_check(e) != 0))
		return e->code;
	AUTO_FD int top = open(work->top, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (work->bytes > 0 && check_room(work, top, e) != 0)
		return e->code;
	const volume_Piece found = { .instant = copy_dir_head(&d),
				     .serial = copy_dir_serial(&d),
				     .bytes = pool_measure_all(work),
				     .device = room_device(top) };
	return channel_answer(c, &found, e);
}

static int link_entries(const struct copy_dir *d, const struct pool_place *at, char *const *dirs,
			size_t count, struct err *e)
{
	for (size_t i = 0; i < count; i++)
		if (pool_link(at, dirs[i],
			      copy_dir_path(d, COPY_CONVERTED, pool_entry(d->arena, dirs[i])),
			      e) != 0)
			return e->code;
	return 0;
}

/* ---- into a pool, or out of it ---- */

static int make_target(const struct copy_dir *d, const volume_Ask *work, char **out_path,
		       struct err *e)
{
	struct pool_place at;
	*out_path = copy_dir_path(d, COPY_CONVERTED, NULL);
	if (!work->snapshots)
		return 0;
	if (btrfs_check(e) != 0 ||
	    pool_create(d->arena, work->top, pool_measure_all(work),
			copy_dir_path(d, COPY_CONVERTED, "pool"), &at, e) != 0 ||
	    link_entries(d, &at, work->sources, work->sources_count, e) != 0)
		return e->code;
	(void)pool_grow(at.pool, work->limit_bytes, e); /* else the agent does, a moment later */
	*out_path = arena_printf(d->arena, "%s/%s", at.top, at.subvolume);
	return btrfs_create(at.top, at.subvolume, e);
}

/* Answers once when the users should stop, and again when the stage equals the volumes. */
static int convert(struct copier_channel *c, const struct copy_dir *d, const volume_Ask *work,
		   struct err *e)
{
	AUTO_STAGING struct staging s = { 0 };
	char *target;
	if (make_target(d, work, &target, e) != 0 || staging_open(&s, work, target, e) != 0 ||
	    staging_pass(&s, false, e) != 0 || staging_check(&s, false, e) != 0 ||
	    staging_warm(&s, e) != 0 || staging_check(&s, false, e) != 0 ||
	    channel_confirm(c, e) != 0 || channel_await(c, e) != 0 ||
	    staging_pass(&s, true, e) != 0 || staging_check(&s, true, e) != 0)
		return e->code;
	return channel_confirm(c, e);
}

int copier_convert(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct copy_dir d;
	if (copy_dir_open(&a, work, &d, e) != 0 || copy_dir_reset(&d, e) != 0)
		return e->code;
	if (convert(c, &d, work, e) != 0) {
		(void)copy_dir_reset(&d, &(struct err){ 0 }); /* or the next session does */
		return e->code;
	}
	/* The last ask follows the swap. */
	return channel_await(c, e) != 0 || copy_dir_reset(&d, e) != 0 ? e->code
								      : channel_confirm(c, e);
}

/* ---- from a copy to volumes, and back ---- */

static int promote(const struct copy_dir *d, const protect_Instant *head, struct err *e)
{
	const char *staged = copy_dir_path(d, COPY_HOLDERS, head->holder);
	struct pool_place at;
	const bool is_pooled = pool_find(d->arena, staged, NULL, &at);
	if (copy_dir_check_entries(d->arena,
				   is_pooled ? arena_printf(d->arena, "%s/%s", at.top, head->name)
					     : staged,
				   head, e) != 0)
		return e->code;
	if (is_pooled) {
		pool_name_subvolume(d->arena, &at);
		staged = copy_dir_path(d, COPY_CONVERTED, NULL);
		if (copy_dir_clear(d, COPY_CONVERTED, NULL, e) != 0 ||
		    link_entries(d, &at, head->dirs, head->dirs_count, e) != 0 ||
		    btrfs_snapshot(at.top, head->name, at.subvolume, true, e) != 0)
			return e->code;
	}
	const char *promoted = copy_dir_path(d, COPY_PROMOTED, NULL);
	return rename(staged, promoted) != 0 || file_sync_parent(promoted) != 0
		       ? err_sys(e, "create '%s'", promoted)
		       : 0;
}

int copier_promote(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct copy_dir d;
	if (copy_dir_open(&a, work, &d, e) != 0)
		return e->code;
	const protect_Instant *head = copy_dir_head(&d);
	if (!head || !work->instant || !cstr_eq(head->name, work->instant->name))
		return err_set(e, E_CONFLICT, "the copy has changed meanwhile; try again");
	if (copy_dir_set_serial(&d, work->instant->serial, e) != 0)
		return e->code;
	return !copy_dir_is_promoted(&d) && promote(&d, head, e) != 0 ? e->code
								      : channel_confirm(c, e);
}

int copier_demote(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct copy_dir d;
	struct pool_place at;
	if (!work->instant || !copy_dir_is_name(work->instant->name) ||
	    !pool_find_all(&a, work, &at))
		return err_set(e, E_CONFLICT, "the volumes have no such snapshot");
	protect_Instant head = *work->instant;
	head.holder = head.name;
	if (copy_dir_open(&a, work, &d, e) != 0 || copy_dir_reset(&d, e) != 0 ||
	    pool_link(&at, NULL, copy_dir_path(&d, COPY_HOLDERS, head.holder), e) != 0 ||
	    copy_dir_set_head(&d, &head, e) != 0)
		return e->code;
	return channel_confirm(c, e);
}
