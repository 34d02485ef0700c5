/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Brings a volume's files into an agent's stage, from another copier or from an archive. After each
 * pass the receiver reads back what it has written; after the last, the two trees' digests must be
 * equal.
 *
 * The key for the digests (scan.h) counts only after a full circle, as the `data` of these
 * messages:
 *
 *   the sender's first answer --> RECEIVE --> the receiver's first answer --> the asks of each pass
 *
 * A receiver whose node has an earlier copy of the volume begins with those files. Before the first
 * pass it tells the sender their hashes, so only what differs travels.
 */
#include "roles/agent/copier/transfer.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <stdio.h>
#include <sys/syscall.h>

#include "net/base/file.h"
#include "net/base/rnd.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/copy_dir.h"
#include "roles/agent/copier/stored.h"
#include "roles/trees/tar.h"
#include "roles/agent/copier/tree_snapshots.h"
#include "roles/node/node.h"

int transfer_send_record(void *channel, const volume_Record *r, struct err *e)
{
	AUTO_BUF struct buf frame = BUF_INIT;
	int rc = frame_put(&frame, volume_Record_fields, r, e);
	return rc != 0 ? rc : channel_write(channel, buf_view(&frame), e);
}

int transfer_send_pass(struct copier_channel *c, struct tree_scan *scan, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (channel_await(c, e) != 0 || tree_scan_pass(scan, c->ask.last, e) != 0)
		return e->code;
	volume_Record end = { .type = volume_Record_Type_DIGEST };
	end.data = pb_bytes_put(&a, str_n((const char *)scan->digest, sizeof(scan->digest)));
	return transfer_send_record(c, &end, e) != 0 ? e->code : channel_end(c, e);
}

static bool has_key(const volume_Ask *ask)
{
	return pb_bytes_view(ask->data).len == AEAD_KEY_BYTES;
}

static int import_files(struct copier_channel *c, struct tree_scan *scan, struct err *e)
{
	AUTO_BUF struct buf list = { .max = SIZE_MAX / 2 };
	if (channel_confirm(c, e) != 0)
		return e->code;
	for (struct str piece = STR("?"); piece.len > 0; buf_str(&list, piece))
		if (channel_read(c, &piece, e) != 0)
			return e->code;
	return tree_scan_import(scan, buf_view(&list), e) != 0 || channel_confirm(c, e) != 0
		       ? e->code
		       : channel_await(c, e);
}

int copier_send(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	if (work->paths_count != 1)
		return err_set(e, E_MALFORMED, "a copier sends one volume");
	struct tree_scan scan = { .root = work->paths[0], .emit = transfer_send_record, .arg = c };
	AUTO_ARENA struct arena a = ARENA_INIT;
	uint8_t key[AEAD_KEY_BYTES];
	rnd_bytes(key, sizeof(key));
	const volume_Piece first = { .data = pb_bytes_put(&a, str_n((char *)key, sizeof(key))),
				     .bytes = pool_measure(scan.root).bytes,
				     .takes_shortcuts = true };
	int rc = channel_answer(c, &first, e) != 0 ? e->code : channel_await(c, e);
	if (rc == 0 && c->ask.input == volume_Ask_Input_RECORDS)
		rc = import_files(c, &scan, e);
	scan.key = rc == 0 && has_key(&c->ask) ? key : NULL;
	while (rc == 0)
		rc = transfer_send_pass(c, &scan, e);
	tree_scan_fini(&scan);
	return rc;
}

/* Applies the whole records in `in`, and drops them. */
static int apply_records(struct tree_writer *w, struct tree_scan *check, struct buf *in,
			 struct buf *digest, struct err *e)
{
	struct str rest = buf_view(in), frame;
	while (frame_cut(&rest, &frame)) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		volume_Record r;
		if (pb_read(&a, volume_Record_fields, frame, &r, e) != 0)
			return e->code;
		if (r.type == volume_Record_Type_DIGEST)
			buf_str(digest, pb_bytes_view(r.data));
		else if (tree_writer_apply(w, &r, e) != 0)
			return e->code;
		else if (r.path || w->file_entry)
			tree_scan_note(check, r.path ? r.path : w->file_entry->path, &r);
	}
	buf_drop(in, in->len - rest.len);
	return in->len > LIMIT_VOLUME_ENTRY_BYTES
		       ? err_set(e, E_TOOBIG, "a file has too many attributes")
		       : 0;
}

int transfer_receive_pass(struct copier_channel *c, struct tree_writer *w, struct tree_scan *check,
			  struct err *e)
{
	AUTO_BUF struct buf in = BUF_INIT, digest = BUF_INIT;
	struct str piece;
	int rc;
	while ((rc = channel_read(c, &piece, e)) == 0 && piece.len > 0) {
		buf_str(&in, piece);
		if (apply_records(w, check, &in, &digest, e) != 0)
			return e->code;
	}
	if (rc != 0 || tree_writer_finish(w, e) != 0 || tree_writer_sync(w, e) != 0 ||
	    tree_scan_pass(check, c->ask.last, e) != 0)
		return e->code;
	if (c->ask.last &&
	    !str_eq(buf_view(&digest), str_n((const char *)check->digest, sizeof(check->digest))))
		return err_set(e, E_CORRUPT,
			       "the copy differs from the original, which stays in use; check this "
			       "node's disk");
	return 0;
}

/* The list describes whatever is in the stage, so the earlier copy may be damaged, or of no use. */
static int offer_earlier_files(struct copier_channel *c, const volume_Ask *work,
			       struct tree_writer *w, struct tree_scan *check, struct err *e)
{
	AUTO_BUF struct buf list = { .max = SIZE_MAX / 2 };
	w->limit_bytes = work->bytes + work->bytes / 8 + MIB; /* the volume may have shrunk since */
	const bool has_earlier = check->key && stored_restore_newest(work, w);
	w->limit_bytes = 0;
	if (!has_earlier)
		return 0;
	if (tree_writer_finish(w, e) != 0 || tree_writer_sync(w, e) != 0 ||
	    tree_scan_pass(check, false, e) != 0)
		return e->code;
	tree_scan_export(check, &list);
	const volume_Piece first = { .data = work->data, .takes_shortcuts = true };
	return channel_answer(c, &first, e) != 0 || channel_write(c, buf_view(&list), e) != 0 ||
			       channel_end(c, e) != 0
		       ? e->code
		       : 0;
}

static int receive_passes(struct copier_channel *c, const volume_Ask *work, const char *root,
			  const char *whole, struct err *e)
{
	struct tree_writer w;
	struct tree_scan check = { .root = root, .own = true };
	const volume_Piece ready = { .data = has_key(work) ? work->data : NULL };
	check.key = ready.data ? ready.data->bytes : NULL;
	const int64_t since_us = time_unix_us();
	int rc = tree_snapshots_open_writer(work, &w, root, work->bytes, e);
	if (rc == 0 && !whole)
		rc = offer_earlier_files(c, work, &w, &check, e);
	while (rc == 0 && channel_answer(c, &ready, e) == 0) {
		rc = transfer_receive_pass(c, &w, &check, e);
		if (rc != 0 || !whole || work->last != c->ask.last)
			continue;
		if ((syscall(SYS_renameat2, AT_FDCWD, root, AT_FDCWD, whole, RENAME_EXCHANGE) !=
			     0 &&
		     rename(root, whole) != 0) ||
		    file_sync_parent(whole) != 0)
			rc = err_sys(e, "create '%s'", whole);
		else if (!work->last)
			tree_snapshots_take(
				work->top, whole,
				(struct tree_moment){ check.digest, time_unix_us(), since_us });
	}
	tree_scan_fini(&check);
	tree_writer_close(&w);
	return e->code;
}

int copier_receive(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	return receive_passes(c, work, work->stage, NULL, e);
}

/*
 * A pass writes the spare tree, and then exchanges it with the whole one, which ADOPT takes. So two
 * sessions must take the passes in turn, unless one is opened with `last`, and exchanges only then.
 */
int copier_mirror(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (!copy_dir_is_name(work->copy_id) || work->dirs_count != 1)
		return err_set(e, E_MALFORMED, "a mirror needs the id of a copy, and one volume");
	const struct copy_dir d = copy_dir_at(&a, work->top, work->copy_id);
	const char *entry = pool_entry(&a, work->dirs[0]);
	const char *spare = copy_dir_path(&d, COPY_HOLDERS, entry);
	if (node_mkdirs(copy_dir_path(&d, COPY_PROMOTED, NULL), 0700, e) != 0 ||
	    node_mkdirs(copy_dir_path(&d, COPY_HOLDERS, NULL), 0700, e) != 0 ||
	    dir_tree_remove(spare, e) != 0)
		return e->code;
	return receive_passes(c, work, spare, copy_dir_path(&d, COPY_PROMOTED, entry), e);
}

static int unpack(struct copier_channel *c, struct tree_writer *w, bool own, struct err *e)
{
	struct str padding;
	if (channel_confirm(c, e) != 0 || tar_unpack(w, own, channel_read, c, e) != 0)
		return e->code;
	do {
		if (channel_read(c, &padding, e) != 0)
			return e->code;
	} while (padding.len > 0);
	return tree_writer_sync(w, e) != 0 ? e->code : channel_confirm(c, e);
}

struct stored_archive {
	const char *path;
	int fd;
	char *chunk;
};

static int stored_on_read(void *archive, struct str *out, struct err *e)
{
	const struct stored_archive *s = archive;
	const ssize_t n = read(s->fd, s->chunk, LIMIT_VOLUME_PIECE_BYTES);
	if (n < 0)
		return err_sys(e, "read '%s'", s->path);
	*out = str_n(s->chunk, (size_t)n);
	return 0;
}

/* `end` tells the job to send nothing. */
static int unpack_from(struct copier_channel *c, struct tree_writer *w, const volume_Ask *work,
		       int fd, struct err *e)
{
	AUTO_FREE char *chunk = xmalloc(LIMIT_VOLUME_PIECE_BYTES);
	struct stored_archive archive = { work->archive ? work->archive : work->path, fd, chunk };
	struct str padding;
	if (channel_end(c, e) != 0 || channel_await(c, e) != 0 ||
	    tar_unpack(w, work->own_archive, stored_on_read, &archive, e) != 0)
		return e->code;
	do {
		if (stored_on_read(&archive, &padding, e) != 0)
			return e->code;
	} while (padding.len > 0);
	return tree_writer_sync(w, e);
}

static int unpack_stored(struct copier_channel *c, struct tree_writer *w, const volume_Ask *work,
			 struct err *e)
{
	AUTO_FD int fd = open(work->path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return err_sys(e, "open '%s'", work->path);
	return unpack_from(c, w, work, fd, e) != 0 ? e->code : channel_confirm(c, e);
}

static int unpack_off_site(struct copier_channel *c, struct tree_writer *w, const volume_Ask *work,
			   struct err *e)
{
	struct restic_child restic;
	if (copier_open_archive(work, &restic, e) != 0)
		return e->code;
	const int rc = unpack_from(c, w, work, restic.out_fd, e);
	return copier_end_restic(&restic, rc, e) != 0 ? e->code : channel_confirm(c, e);
}

int copier_unpack(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	struct tree_writer w;
	int rc = tree_snapshots_open_writer(work, &w, work->stage, work->bytes, e);
	w.limit_bytes = work->limit_bytes;
	if (rc == 0 && work->archive && work->snapshot)
		rc = unpack_off_site(c, &w, work, e);
	else if (rc == 0)
		rc = work->path ? unpack_stored(c, &w, work, e)
				: unpack(c, &w, work->own_archive, e);
	tree_writer_close(&w);
	return rc != 0 ? rc : channel_await(c, e); /* the stage lasts as long as this process */
}
