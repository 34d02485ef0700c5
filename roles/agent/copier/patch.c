/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Returns a volume to its restore point in place, and writes only what differs. The volume's present
 * files reach the trash as a stored copy that shares the point's blocks.
 *
 *   while the services run    saves the volume beside the point, and reads all of the point
 *   when they have stopped    1. saves the last changes; the job has that copy put into the trash
 *                             2. renames the volume to the stage, and changes it there
 *
 * The job then installs the stage like any other. So no task ever finds a mix of old and new files.
 * After a crash the volume is missing, and the next attempt restores all of the point.
 *
 * The first answer is `absent` if the point is to be restored as a whole instead. Otherwise that of the
 * preparation has the `bytes` that will be written.
 */
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>

#include "net/base/file.h"
#include "net/base/time.h"
#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/tree_snapshots.h"
#include "roles/data/volume_names.h"
#include "roles/runtime/host/dir_tree.h"
#include "roles/trees/block_read.h"
#include "roles/trees/block_save.h"
#include "roles/trees/room.h"

/* The work while the services are down, in bytes that could be read meanwhile: about a second. */
#define DOWN_BYTES_MAX (640 * MIB)
#define WRITE_FACTOR   4
#define FILE_BYTES     (4 * KIB)

struct volume_patch {
	const volume_Ask *work;
	char *point, *volume;
	char *today; /* the volume's copy from before the stop */
	struct block_index now;
	struct block_difference expected;
};

static int make_room(const void *work, int dir, int64_t bytes, struct err *e)
{
	return tree_snapshots_make_room(work, dir, bytes, e);
}

/* Sets p->now to the index of the new copy. */
static int save(struct volume_patch *p, const char *path, char *earlier, struct block_pass pass,
		struct err *e)
{
	struct block_summary done;
	if (block_dir_continue(path, earlier, time_unix_us(), e) != 0)
		return e->code;
	AUTO_FD int dir = block_dir_open_begun(path, e);
	struct block_save *s = dir < 0 ? NULL : block_save_new(dir, make_room, p->work, e);
	bool failed = !s;
	for (int left = pass.clones ? 1 : 2; left > 0;
	     left--) { /* the second settles recent files */
		failed = failed || block_save_tree(s, pass, e) || block_save_end_pass(s, e);
		pass.skips_young = true;
	}
	failed = failed || block_save_finish(s, e) || block_dir_end(path, &done, e);
	block_save_free(s);
	return failed ? e->code : block_index_open(dir, &p->now, e);
}

/* ---- while the services run ---- */

/* Where there is room for it, a whole restore is better than a long stop. */
static bool is_better(const struct volume_patch *p, struct block_difference d)
{
	AUTO_FD int dir = open(p->volume, O_PATH | O_CLOEXEC);
	const int64_t down_bytes = d.busy_bytes + WRITE_FACTOR * d.written_bytes +
				   FILE_BYTES * (int64_t)p->now.file_count;
	return room_check(dir, d.written_bytes, NULL) == 0 &&
	       (down_bytes <= DOWN_BYTES_MAX || room_check(dir, p->work->bytes, NULL) != 0);
}

/* Both copies rely on the point's packs. After any fault, the whole restore says what is wrong. */
static bool prepare(struct volume_patch *p, struct err *e)
{
	struct block_damage damage = { 0 };
	uint8_t sum[32];
	const bool is_ready =
		dir_tree_remove(p->today, e) == 0 &&
		save(p, p->today, p->point, (struct block_pass){ .root = p->volume }, e) == 0 &&
		block_read_difference(p->point, &p->now, NULL, &p->expected, &damage, e) == 0 &&
		is_better(p, p->expected) && block_read_check(p->point, &damage, sum, e) == 0 &&
		damage.count == 0;
	buf_fini(&damage.paths);
	if (is_ready)
		return true;
	AUTO_FREE char *begun = xasprintf("%s" BLOCK_PARTIAL_ENDING, p->today);
	(void)dir_tree_remove(begun, e); /* or it goes with the point */
	return false;
}

/* ---- when they have stopped ---- */

/* With `last`, the agent names the containers that use the volume. */
static int await_stop(struct copier_channel *c, struct err *e)
{
	if (channel_await(c, e) != 0)
		return e->code;
	return c->ask.last && c->ask.cgroups_count == 0
		       ? 0
		       : err_set(e, E_BUSY, "a task uses the volume; stop it first");
}

static int save_last(struct volume_patch *p, struct err *e)
{
	const char *stage = p->work->stage;
	AUTO_FREE char *copy = xasprintf("%s/" VOLUME_STORED_COPY, stage);
	if (mkdir(stage, 0700) != 0)
		return err_sys(e, "create '%s'", stage);
	return save(p, copy, p->today, (struct block_pass){ .root = p->volume, .clones = stage },
		    e);
}

/* The rename is on the disk before the first change. It fails unless KEEP has emptied the stage. */
static int change(struct volume_patch *p, struct err *e)
{
	const char *stage = p->work->stage;
	struct block_damage damage = { 0 };
	struct block_difference d;
	struct tree_writer w;
	if (rename(p->volume, stage) != 0 || file_sync_parent(p->volume) != 0 ||
	    file_sync_parent(stage) != 0)
		return err_sys(e, "move '%s' to '%s'", p->volume, stage);
	const bool failed = tree_writer_reopen(&w, stage, e) ||
			    block_read_difference(p->point, &p->now, &w, &d, &damage, e) ||
			    block_read_explain(&damage, p->point, e) || tree_writer_sync(&w, e);
	tree_writer_close(&w);
	buf_fini(&damage.paths);
	return failed ? e->code : 0;
}

static int patch(struct copier_channel *c, struct volume_patch *p, struct err *e)
{
	room_open_reserve(0); /* a rollback must end, and the preparation has found room for it */
	if (await_stop(c, e) != 0 || save_last(p, e) != 0 || dir_tree_remove(p->today, e) != 0 ||
	    channel_answer(c, &(volume_Piece){ .bytes = block_index_bytes(&p->now) }, e) != 0)
		return e->code;
	if (await_stop(c, e) != 0 || change(p, e) != 0 || channel_confirm(c, e) != 0)
		return e->code;
	return channel_await(c, e); /* the stage lasts as long as this process */
}

int copier_copy_patch(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (work->paths_count != 2 || !work->stored)
		return err_set(e, E_MALFORMED, "a restore point and its volume must be named");
	struct volume_patch p = { .work = work, .point = work->paths[0], .volume = work->paths[1] };
	p.today = arena_printf(&a, "%s/" VOLUME_TODAY_COPY, dirname(arena_strdup(&a, p.point)));
	if (work->prepares && !prepare(&p, &(struct err){ 0 }) &&
	    dir_tree_remove(p.today, e) != 0) {
		block_index_fini(&p.now);
		return e->code;
	}
	const volume_Piece first = { .absent = access(p.today, F_OK) != 0,
				     .bytes = p.expected.written_bytes };
	int rc = channel_answer(c, &first, e);
	if (rc == 0 && !work->prepares && !first.absent)
		rc = patch(c, &p, e);
	block_index_fini(&p.now);
	return rc;
}
