/* SPDX-License-Identifier: Apache-2.0 */
/* Sends one file or directory of a backup or a restore point; see roles/trees/part.h. */
#include <fcntl.h>

#include "net/base/file.h"
#include "net/limits.h"
#include "roles/agent/copier/stored.h"
#include "roles/node/node.h"
#include "roles/trees/block_read.h"
#include "roles/trees/part.h"
#include "roles/trees/room.h"

/* ---- a stored copy off site ---- */

static int fetched_on_bytes(void *fd, struct str bytes, struct err *e)
{
	if (room_check(*(int *)fd, (int64_t)bytes.len, e) != 0)
		return e->code;
	return file_write_all(*(int *)fd, bytes) != 0 ? err_sys(e, "write a temporary file") : 0;
}

/* Only the index and the packs with the part's blocks are fetched. */
static int fetch_off_site(void *ask, const char *name, int *out_fd, struct err *e)
{
	volume_Ask get = *(const volume_Ask *)ask;
	AUTO_FREE char *path = get.path = xasprintf("%s/%s", get.path, name);
	if (node_mkdirs(get.top, 0755, e) != 0)
		return e->code;
	AUTO_FD int fd = open(get.top, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
	if (fd < 0)
		return err_sys(e, "create a temporary file in '%s'", get.top);
	if (copier_read_off_site(&get, fetched_on_bytes, &fd, e) != 0)
		return e->code;
	*out_fd = MOVE_FD(fd);
	return 0;
}

/* ---- an archive of 0.6.0, which has no index ---- */

static int read_archive(const volume_Ask *work, record_fn *emit, void *arg, struct err *e)
{
	AUTO_FREE char *chunk = xmalloc(LIMIT_VOLUME_PIECE_BYTES);
	volume_Ask dump = *work;
	struct restic_child restic;
	if (!work->snapshot) {
		AUTO_FD int fd = open(work->path, O_RDONLY | O_CLOEXEC);
		return fd < 0 ? err_sys(e, "open '%s'", work->path)
			      : part_read_archive(stored_read_piped,
						  &(struct piped_archive){ fd, chunk }, work->part,
						  emit, arg, e);
	}
	dump.archive = work->path;
	if (copier_open_archive(&dump, &restic, e) != 0)
		return e->code;
	struct piped_archive in = { restic.out_fd, chunk };
	const int rc = part_read_archive(stored_read_piped, &in, work->part, emit, arg, e);
	return copier_end_restic(&restic, rc != 0 ? rc : stored_drain(stored_read_piped, &in, e),
				 e);
}

/* ---- the verb ---- */

static int read_part(const volume_Ask *work, record_fn *emit, void *arg, struct err *e)
{
	const struct block_source off_site = { fetch_off_site, (void *)work };
	if (work->paths_count > 0)
		return work->stored
			       ? block_read_part(work->paths[0], NULL, work->part, emit, arg, e)
			       : part_read_tree(work->paths[0], work->part, emit, arg, e);
	if (!stored_is_copy(work->path))
		return read_archive(work, emit, arg, e);
	return block_read_part(work->path, work->snapshot ? &off_site : NULL, work->part, emit, arg,
			       e);
}

/* The first answer waits until the part is found. */
static int browse_on_record(void *writer, const volume_Record *r, struct err *e)
{
	const struct part_writer *w = writer;
	return !w->has_top && channel_confirm(w->arg, e) != 0 ? e->code
							      : part_writer_apply(writer, r, e);
}

int copier_copy_part(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	struct part_writer w = { .part = work->part, .write = channel_write, .arg = c };
	if (!work->part || !work->part->path || !work->part->name)
		return err_set(e, E_MALFORMED, "no file is named");
	if (part_writer_end(&w, read_part(work, browse_on_record, &w, e), e) != 0)
		return e->code;
	return w.has_top ? channel_end(c, e)
			 : channel_answer(c, &(volume_Piece){ .absent = true }, e);
}
