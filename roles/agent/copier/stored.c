/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A copy takes three sessions. Only the second is on the volumes' node:
 *
 *   COPY_BEGIN --> COPY_SAVE --> COPY_END
 *
 * On one node, COPY_SAVE writes into the begun copy, and no byte passes the leader. Otherwise it is
 * given the basis, writes the new packs into its stage, and sends them after the tasks have thawed.
 * What is no directory, such as a base backup or the images, goes straight to COPY_END.
 */
#include "roles/agent/copier/stored.h"

#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <sys/wait.h>

#include "net/base/file.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "net/tls/tls.h"
#include "roles/data/volume_names.h"
#include "roles/runtime/image/names.h"
#include "roles/trees/block_read.h"
#include "roles/trees/block_save.h"
#include "roles/agent/copier/pool.h"
#include "roles/agent/copier/staging.h"
#include "roles/agent/copier/tree_snapshots.h"
#include "roles/node/node.h"

#define BACKUP_TRUST_US WEEK
/* A release waits for its point, so that leaves the complete reading to the nightly backups. */
#define POINT_TRUST_US  (BACKUP_TRUST_US + 2 * DAY)

bool stored_is_copy(const char *path)
{
	return path && str_ends(str_of(path), STR(BACKUP_COPY_ENDING));
}

static int make_room(const void *work, int dir, int64_t bytes, struct err *e)
{
	return tree_snapshots_make_room(work, dir, bytes, e);
}

int stored_read_piped(void *archive, struct str *out, struct err *e)
{
	const struct piped_archive *p = archive;
	const ssize_t n = read(p->fd, p->chunk, LIMIT_VOLUME_PIECE_BYTES);
	*out = str_n(p->chunk, (size_t)MAX(n, (ssize_t)0));
	return n < 0 ? err_sys(e, "read an archive") : 0;
}

static int pipe_on_write(void *fd, struct str bytes, struct err *e)
{
	return file_write_all(*(int *)fd, bytes) != 0 ? err_sys(e, "write an archive") : 0;
}

int stored_drain(tar_read_fn *fn, void *arg, struct err *e)
{
	for (struct str rest = STR("?"); rest.len > 0;)
		if (fn(arg, &rest, e) != 0)
			return e->code;
	return 0;
}

/* ---- beginning ---- */

/* The blobs of this node's registry, each named by its SHA-256. */
static char *blobs_dir(struct arena *a, const volume_Ask *work)
{
	return arena_printf(a, "%s/" NAMES_BLOBS_DIR, work->state_dir);
}

static bool is_digest(const char *name)
{
	return strlen(name) == NAMES_DIGEST - 1 &&
	       strspn(name, "0123456789abcdef") == NAMES_DIGEST - 1;
}

/* The files that need not be sent: those of the basis, and the blobs that are on this node. */
static int list_whole_files(struct copier_channel *c, const volume_Ask *work, const char *path,
			    struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BLOCK_INDEX struct block_index x = { 0 };
	AUTO_FD int dir = block_dir_open_begun(path, e);
	AUTO_FD int basis = block_pack_open_file(dir, BLOCK_BASIS_FILE);
	int64_t tables_at;
	if (dir < 0 || block_dir_read_basis(basis, &x, &tables_at, e) != 0)
		return e->code;
	for (size_t i = 0; i < x.file_count; i++)
		if (!(x.files[i]->head.flags & BLOCK_FILE_LACKING) &&
		    (channel_write(c, str_of(block_index_path(x.files[i])), e) != 0 ||
		     channel_write(c, STR("\n"), e) != 0))
			return e->code;
	for (char **blob = pool_names(&a, blobs_dir(&a, work)); *blob; blob++)
		if (is_digest(*blob) &&
		    channel_write(c, str_of(arena_printf(&a, "./%s\n", *blob)), e) != 0)
			return e->code;
	return channel_end(c, e);
}

int copier_copy_begin(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	char *path =
		work->path ? work->path : arena_printf(&a, "%s/" VOLUME_STORED_COPY, work->stage);
	const char *parent = dirname(arena_strdup(&a, path));
	char **earlier = arena_array(&a, char *, work->copies_count + work->paths_count + 1);
	size_t count = 0;
	bool found_damage;
	for (size_t i = 0; i < work->copies_count; i++)
		earlier[count++] = work->copies[i];
	for (size_t i = 0; i < work->paths_count; i++)
		earlier[count++] = work->paths[i];
	if (node_mkdirs(parent, 0700, e) != 0)
		return e->code;
	if (access(path, F_OK) == 0)
		return err_set(e, E_IO, "'%s' exists; give each cluster a store of its own", path);
	if (work->sweeps)
		copier_remove_unfinished(parent);
	const struct block_trust trust = { work->path ? BACKUP_TRUST_US : POINT_TRUST_US,
					   work->checks_packs };
	if (block_dir_begin(path, earlier, count, time_unix_us(), trust, &found_damage, e) != 0)
		return e->code;
	const volume_Piece first = { .path = path,
				     .damage = found_damage ? "earlier copies are damaged" : NULL };
	if (channel_answer(c, &first, e) != 0)
		return e->code;
	if (work->input == volume_Ask_Input_RECORDS)
		return list_whole_files(c, work, path, e);
	return work->path ? 0 : channel_await(c, e); /* a stage lasts as long as this process */
}

/* ---- saving ---- */

struct volume_saves {
	const volume_Ask *work;
	struct arena arena;
	struct volume_save {
		const char *path; /* of the directory that it writes to */
		int dir;
		struct block_save *save;
	} * rows;
	size_t count;
};

static void saves_close(struct volume_saves *all)
{
	for (size_t i = 0; i < all->count; i++) {
		block_save_free(all->rows[i].save);
		auto_fd_(&all->rows[i].dir);
	}
	arena_fini(&all->arena);
}

static int receive_basis(struct copier_channel *c, const char *path, struct err *e)
{
	AUTO_FREE char *file = xasprintf("%s/" BLOCK_BASIS_FILE, path);
	if (node_mkdirs(path, 0700, e) != 0)
		return e->code;
	AUTO_FD int fd = open(file, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	for (struct str piece = STR("?"); piece.len > 0;) {
		if (channel_read(c, &piece, e) != 0)
			return e->code;
		if (fd < 0 || file_write_all(fd, piece) != 0)
			return err_sys(e, "write '%s'", file);
	}
	return channel_confirm(c, e);
}

static int open_saves(struct copier_channel *c, struct volume_saves *all, struct err *e)
{
	const volume_Ask *work = all->work;
	const bool is_local = work->copies_count > 0;
	int64_t first_bytes = 0;
	all->rows = arena_array(&all->arena, struct volume_save, work->paths_count);
	for (size_t i = 0; i < work->paths_count; i++) {
		struct volume_save *v = &all->rows[all->count++];
		v->dir = -1;
		v->path = is_local ? arena_printf(&all->arena, "%s" BLOCK_PARTIAL_ENDING,
						  work->copies[i])
				   : arena_printf(&all->arena, "%s/%zu", work->stage, i);
		if (!is_local && receive_basis(c, v->path, e) != 0)
			return e->code;
		v->dir = open(v->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		if (v->dir < 0)
			return err_sys(e, "open '%s'", v->path);
		if (!(v->save = block_save_new(v->dir, make_room, work, e)))
			return e->code;
	}
	/* A first copy that cannot fit fails before it has filled the disk. */
	for (size_t i = 0; i < all->count; i++) {
		if (!block_save_is_first(all->rows[i].save))
			continue;
		first_bytes += pool_measure(work->paths[i]).bytes;
		if (make_room(work, all->rows[i].dir, first_bytes, e) != 0)
			return e->code;
	}
	return 0;
}

/* The second pass catches up with a long first one. It is of use only if it can skip files. */
static int warm(struct volume_saves *all, struct err *e)
{
	for (int pass = 0; pass < 2; pass++) {
		for (size_t i = 0; i < all->count; i++) {
			const struct block_pass live = { .root = all->work->paths[i],
							 .skips_young = pass > 0 };
			if ((pass == 0 || scan_has_reliable_ctime(live.root)) &&
			    (block_save_tree(all->rows[i].save, live, e) != 0 ||
			     block_save_end_pass(all->rows[i].save, e) != 0))
				return e->code;
		}
	}
	return 0;
}

static int save_frozen(void *saves, struct err *e)
{
	const struct volume_saves *all = saves;
	AUTO_FREE char *stage = xstrdup(all->work->stage);
	const char *incoming = dirname(stage);
	for (size_t i = 0; i < all->count; i++) {
		const struct block_pass last = { .root = all->work->paths[i], .clones = incoming };
		if (block_save_tree(all->rows[i].save, last, e) != 0)
			return e->code;
	}
	return 0;
}

/* Both answer the job twice: when the tasks may be frozen, and when they run again. */
static int save_live(struct copier_channel *c, struct volume_saves *all, struct err *e)
{
	if (warm(all, e) != 0 || channel_confirm(c, e) != 0 || channel_await(c, e) != 0 ||
	    staging_while_frozen(&c->ask, save_frozen, all, e) != 0)
		return e->code;
	return channel_confirm(c, e);
}

static int save_snapshot(struct copier_channel *c, struct volume_saves *all,
			 const struct pool_place *at, struct err *e)
{
	struct arena *a = &all->arena;
	struct block_pass pass = { .as_of_us = time_unix_us() };
	AUTO_FD int borrowed = -1;
	char *snapshot;
	if (pool_borrow(a, at, &snapshot, &borrowed, e) != 0 ||
	    channel_answer(c, &(volume_Piece){ 0 }, e) != 0 ||
	    channel_confirm(c, e) != 0) /* the order to freeze */
		return e->code;
	for (size_t i = 0; i < all->count; i++) {
		pass.root =
			arena_printf(a, "%s/%s", snapshot, pool_entry(a, all->work->sources[i]));
		if (block_save_tree(all->rows[i].save, pass, e) != 0)
			return e->code;
	}
	return 0;
}

int copier_copy_save(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	__attribute__((cleanup(saves_close))) struct volume_saves all = { work, ARENA_INIT, NULL,
									  0 };
	struct pool_place at;
	if (work->paths_count == 0 ||
	    (work->copies_count > 0 && work->copies_count != work->paths_count))
		return err_set(e, E_MALFORMED, "each volume needs one begun copy");
	if (channel_confirm(c, e) != 0 || open_saves(c, &all, e) != 0)
		return e->code;
	const bool has_snapshot =
		pool_find_all(&all.arena, work, &at) && !pool_find_nested(&all.arena, work);
	if ((has_snapshot ? save_snapshot(c, &all, &at, e) : save_live(c, &all, e)) != 0)
		return e->code;
	for (const struct volume_save *v = all.rows; v < all.rows + all.count; v++) {
		if (block_save_end_pass(v->save, e) != 0 || block_save_finish(v->save, e) != 0)
			return e->code;
		if (work->copies_count == 0 && (tar_pack(v->path, channel_write, c, e) != 0 ||
						dir_tree_remove(v->path, e) != 0))
			return e->code;
		if (channel_end(c, e) != 0)
			return e->code;
	}
	return 0;
}

/* ---- streams ---- */

static int save_blob_data(int fd, struct block_save *s, int64_t bytes, struct digest *sum,
			  struct err *e)
{
	AUTO_FREE pb_bytes_array_t *chunk =
		xmalloc(PB_BYTES_ARRAY_T_ALLOCSIZE(LIMIT_VOLUME_PIECE_BYTES));
	volume_Record data = { .type = volume_Record_Type_DATA, .data = chunk };
	for (; data.offset < bytes; data.offset += chunk->size) {
		chunk->size =
			(pb_size_t)MIN(bytes - data.offset, (int64_t)LIMIT_VOLUME_PIECE_BYTES);
		block_pack_read_or_zero(fd, chunk->bytes, chunk->size, data.offset);
		digest_add(sum, chunk->bytes, chunk->size);
		if (block_save_record(s, &data, e) != 0)
			return e->code;
	}
	return 0;
}

static int save_blob(const volume_Ask *work, struct block_save *s, volume_Record entry,
		     struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *name = cstr_starts(entry.path, "./") ? entry.path + strlen("./") : "";
	uint8_t got[32];
	char hex[NAMES_DIGEST];
	if (!is_digest(name))
		return err_set(e, E_MALFORMED, "the earlier copy lacks '%s'", entry.path);
	AUTO_FD int fd = block_pack_open_file(AT_FDCWD,
					      arena_printf(&a, "%s/%s", blobs_dir(&a, work), name));
	if (fd < 0)
		return err_sys(e, "read the layer sha256:%s", name);
	entry.patch = false;
	struct digest *sum = digest_new();
	const bool failed =
		block_save_record(s, &entry, e) || save_blob_data(fd, s, entry.size, sum, e);
	digest_end(sum, got);
	hex_encode(got, sizeof(got), hex);
	if (!failed && !cstr_eq(hex, name))
		return err_set(e, E_CORRUPT, "the layer sha256:%s is damaged; delete its image",
			       name);
	return failed ? e->code : 0;
}

static int save_record(const volume_Ask *work, struct block_save *s, const volume_Record *r,
		       struct err *e)
{
	return r->patch && r->path && !block_save_has_whole(s, r->path)
		       ? save_blob(work, s, *r, e)
		       : block_save_record(s, r, e);
}

static int read_records(struct copier_channel *c, const volume_Ask *work, struct block_save *s,
			struct err *e)
{
	AUTO_BUF struct buf in = { .max = LIMIT_VOLUME_ENTRY_BYTES + LIMIT_VOLUME_PIECE_BYTES };
	for (struct str piece = STR("?"); piece.len > 0;) {
		if (channel_read(c, &piece, e) != 0)
			return e->code;
		if (!buf_str(&in, piece))
			return err_set(e, E_TOOBIG, "a record is too long");
		struct str rest = buf_view(&in), frame;
		while (frame_cut(&rest, &frame)) {
			AUTO_ARENA struct arena a = ARENA_INIT;
			volume_Record r;
			if (pb_read(&a, volume_Record_fields, frame, &r, e) != 0 ||
			    save_record(work, s, &r, e) != 0)
				return e->code;
		}
		buf_drop(&in, in.len - rest.len);
	}
	return in.len > 0 ? err_set(e, E_MALFORMED, "the last record is cut short") : 0;
}

/* With fn NULL, `arg` is a channel that brings records. */
static int save_stream(const volume_Ask *work, const char *path, tar_read_fn *fn, void *arg,
		       struct err *e)
{
	AUTO_FD int dir = block_dir_open_begun(path, e);
	struct block_save *s = dir < 0 ? NULL : block_save_new(dir, make_room, work, e);
	const bool failed = !s ||
			    (fn ? tar_read_records(true, fn, arg, block_save_record, s, e) ||
					     stored_drain(fn, arg, e)
				: read_records(arg, work, s, e)) ||
			    block_save_end_pass(s, e) || block_save_finish(s, e);
	block_save_free(s);
	return failed ? e->code : 0;
}

typedef int archive_fn(const volume_Ask *work, struct piped_archive *in, struct err *e);

/* Both ends block, so the saver is a process of its own. It reports a struct err. */
static int pipe_into(archive_fn *save, const volume_Ask *work, stored_producer *produce, void *arg,
		     struct err *e)
{
	struct err outcome = { 0 };
	int data[2], report[2];
	if (pipe2(data, O_CLOEXEC) != 0 || pipe2(report, O_CLOEXEC) != 0)
		return err_sys(e, "start a process");
	(void)fcntl(data[1], F_SETPIPE_SZ, LIMIT_VOLUME_PIECE_BYTES); /* only for speed */
	const pid_t saver = fork();
	if (saver == 0) {
		struct piped_archive in = { data[0], xmalloc(LIMIT_VOLUME_PIECE_BYTES) };
		(void)close(data[1]);
		(void)close(STDIN_FILENO);
		outcome.code = save(work, &in, &outcome);
		_exit(file_write_all(report[1], str_n((const char *)&outcome, sizeof(outcome))) !=
		      0);
	}
	(void)close(data[0]);
	(void)close(report[1]);
	AUTO_FD int from_saver = report[0];
	const int rc = saver < 0 ? err_sys(e, "start a process")
				 : produce(arg, pipe_on_write, &data[1], e);
	(void)close(data[1]);
	if (read(from_saver, &outcome, sizeof(outcome)) != sizeof(outcome))
		(void)err_set(&outcome, E_IO, "the process that stores the copy has ended early");
	if (saver > 0)
		(void)waitpid(saver, NULL, 0);
	/* If the producer has failed first, the saver has only found the archive cut short. */
	if (outcome.code == 0 || (rc != 0 && outcome.code == E_MALFORMED))
		return rc;
	*e = outcome;
	return e->code;
}

static int save_piped(const volume_Ask *work, struct piped_archive *in, struct err *e)
{
	return save_stream(work, work->copies[0], stored_read_piped, in, e);
}

int stored_fill(const volume_Ask *work, stored_producer *produce, void *arg, struct err *e)
{
	return pipe_into(save_piped, work, produce, arg, e);
}

static int unpack_piped(const volume_Ask *work, struct piped_archive *in, struct err *e)
{
	struct tree_writer w;
	const bool failed = tree_snapshots_open_writer(work, &w, work->stage, work->bytes, e) ||
			    tar_unpack(&w, true, stored_read_piped, in, e) ||
			    stored_drain(stored_read_piped, in, e);
	tree_writer_close(&w);
	return failed ? e->code : 0;
}

int stored_extract(const volume_Ask *work, int64_t bytes, stored_producer *produce, void *arg,
		   struct err *e)
{
	volume_Ask sized = *work;
	sized.bytes = bytes;
	return pipe_into(unpack_piped, &sized, produce, arg, e);
}

/* ---- ending ---- */

struct received_packs {
	const volume_Ask *work;
	int dir;
};

static int packs_on_member(void *packs, const char *name, struct str bytes, struct err *e)
{
	const struct received_packs *to = packs;
	return make_room(to->work, to->dir, (int64_t)bytes.len, e) != 0
		       ? e->code
		       : block_dir_receive(to->dir, name, bytes, e);
}

static int take_input(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	if (work->input == volume_Ask_Input_TAR)
		return save_stream(work, work->path, channel_read, c, e);
	if (work->input == volume_Ask_Input_RECORDS)
		return save_stream(work, work->path, NULL, c, e);
	AUTO_FD int dir = block_dir_open_begun(work->path, e);
	if (dir < 0 || (work->input == volume_Ask_Input_PACKS &&
			tar_read_members(channel_read, c, packs_on_member,
					 &(struct received_packs){ work, dir }, e) != 0))
		return e->code;
	return stored_drain(channel_read, c, e);
}

int copier_copy_end(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	struct block_summary done;
	char hex[2 * sizeof(done.sum) + 1];
	if (channel_confirm(c, e) != 0 || take_input(c, work, e) != 0 ||
	    block_dir_end(work->path, &done, e) != 0 || channel_confirm(c, e) != 0)
		return e->code;
	hex_encode(done.sum, sizeof(done.sum), hex);
	return channel_answer(
		c,
		&(volume_Piece){ .sha256 = hex, .bytes = done.bytes, .new_bytes = done.new_bytes },
		e);
}

/* ---- reading ---- */

/* `rc` is the outcome of reading all of the copy. */
static int judge(const volume_Ask *work, const char *name, struct block_damage *d, int rc,
		 struct err *e)
{
	if (rc == 0 && !work->force)
		rc = block_read_explain(d, name, e);
	buf_fini(&d->paths);
	return rc;
}

int stored_send(struct copier_channel *c, const volume_Ask *work, const char *path, struct err *e)
{
	struct block_damage d = { 0 };
	return judge(work, path, &d, block_read_tar(path, channel_write, c, &d, e), e) != 0
		       ? e->code
		       : channel_end(c, e);
}

static int read_stream(const volume_Ask *work, const char *name, tar_read_fn *fn, void *arg,
		       struct tree_writer *w, uint8_t out_sum[32], struct err *e)
{
	struct block_damage d = { 0 };
	const int rc = block_read_stream(fn, arg, w, &d, out_sum, e);
	if (rc == E_CORRUPT)
		(void)err_wrap(e, "'%s'", name);
	return judge(work, name, &d, rc != 0 ? rc : stored_drain(fn, arg, e), e);
}

static int read_off_site(const volume_Ask *work, char *path, struct tree_writer *w,
			 uint8_t out_sum[32], struct err *e)
{
	AUTO_FREE char *chunk = xmalloc(LIMIT_VOLUME_PIECE_BYTES);
	volume_Ask dump = *work;
	struct restic_child restic;
	dump.archive = path;
	if (copier_open_archive(&dump, &restic, e) != 0)
		return e->code;
	struct piped_archive in = { restic.out_fd, chunk };
	return copier_end_restic(&restic,
				 read_stream(work, path, stored_read_piped, &in, w, out_sum, e), e);
}

int stored_check(const volume_Ask *work, uint8_t out_sum[32], struct err *e)
{
	struct block_damage d = { 0 };
	if (work->snapshot)
		return read_off_site(work, work->path, NULL, out_sum, e);
	return judge(work, work->path, &d, block_read_check(work->path, &d, out_sum, e), e);
}

static int copy_tree(const char *root, struct tree_writer *w, struct err *e)
{
	static const uint8_t key[AEAD_KEY_BYTES]; /* a single pass compares nothing */
	struct tree_scan scan = { .root = root, .emit = tree_writer_apply, .arg = w, .key = key };
	const int rc = tree_scan_pass(&scan, true, e);
	tree_scan_fini(&scan);
	return rc != 0 ? rc : tree_writer_finish(w, e);
}

bool stored_restore_newest(const volume_Ask *work, struct tree_writer *w)
{
	struct block_damage d = { 0 };
	struct err ignored = { 0 };
	const char *newest = NULL, *tree = NULL;
	int64_t newest_us = 0;
	for (size_t i = 0; i < work->copies_count + work->paths_count; i++) {
		const bool is_source = i >= work->copies_count;
		const char *path =
			is_source ? work->paths[i - work->copies_count] : work->copies[i];
		if (is_source && !str_ends(str_of(path), STR("/" VOLUME_STORED_COPY))) {
			tree = tree ? tree : path;
			continue;
		}
		AUTO_FD int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		const int64_t saved_us = block_index_peek_us(dir);
		newest = saved_us > newest_us ? path : newest;
		newest_us = MAX(newest_us, saved_us);
	}
	if (newest)
		(void)block_read_tree(newest, w, &d, &ignored);
	else if (tree)
		(void)copy_tree(tree, w, &ignored);
	buf_fini(&d.paths);
	return newest || tree;
}

static int restore_into(struct copier_channel *c, const volume_Ask *work, struct tree_writer *w,
			struct err *e)
{
	const char *path = work->paths_count > 0 ? work->paths[0] : work->path;
	struct block_damage d = { 0 };
	uint8_t sum[32];
	if (work->archive && work->snapshot)
		return read_off_site(work, work->archive, w, sum, e);
	if (!path)
		return read_stream(work, "the copy off site", channel_read, c, w, sum, e);
	if (!work->stored && !stored_is_copy(work->path))
		return copy_tree(path, w, e);
	return judge(work, path, &d, block_read_tree(path, w, &d, e), e);
}

static int restore_anew(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	struct tree_writer w;
	const bool failed = tree_snapshots_open_writer(work, &w, work->stage, work->bytes, e) ||
			    channel_confirm(c, e) || restore_into(c, work, &w, e) ||
			    tree_writer_sync(&w, e);
	tree_writer_close(&w);
	return failed ? e->code : 0;
}

static int keep_taken(struct copier_channel *c, const volume_Ask *work, bool syncs, struct err *e)
{
	AUTO_FD int dir = open(work->stage, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (syncs && syncfs(dir) != 0)
		return err_sys(e, "write the copy to the disk");
	return channel_confirm(c, e);
}

/*
 * Takes a tree by a rename where it can: one that PACK has handed out, or the files of a copy in the
 * trash, which wait beside it if they were restored ahead of time.
 */
int copier_copy_restore(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_FREE char *slot = work->paths_count > 0 ? xstrdup(work->paths[0]) : NULL;
	AUTO_FREE char *ready = slot ? xasprintf("%s/" VOLUME_READY_FILES, dirname(slot)) : NULL;
	if (slot && !cstr_starts(work->sources[0], VOLUME_DIR_TRASH))
		return err_set(e, E_MALFORMED, "'%s' is not in the trash", work->sources[0]);
	const char *tree = work->path && !stored_is_copy(work->path) ? work->path : ready;
	const bool is_taken = tree && rename(tree, work->stage) == 0;
	if ((is_taken ? keep_taken(c, work, tree != ready, e) : restore_anew(c, work, e)) != 0)
		return e->code;
	if (ready && work->prepares)
		(void)rename(work->stage, ready); /* on another disk, they are restored again */
	/* The stage lasts as long as this process. */
	return channel_confirm(c, e) != 0 ? e->code : channel_await(c, e);
}
