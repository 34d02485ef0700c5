/* SPDX-License-Identifier: Apache-2.0 */
/* The files of a backup store: a directory on this machine with one subdirectory for each backup. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "net/base/file.h"
#include "net/base/map.h"
#include "net/limits.h"
#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/pool.h"
#include "roles/data/volume_names.h"
#include "roles/trees/room.h"
#include "roles/agent/copier/stored.h"
#include "roles/node/node.h"
#include "roles/runtime/host/dir_tree.h"

struct put_file {
	const char *path;
	int fd;
	struct digest *sum;
	int64_t bytes;
};

static int put_on_bytes(void *file, struct str bytes, struct err *e)
{
	struct put_file *f = file;
	if (room_check(f->fd, (int64_t)bytes.len, NULL) != 0)
		return err_set(e, E_NOSPACE,
			       "its disk is full but for a reserve, after %lld MB of '%s'; "
			       "free some space there, as with `dcos backup remove`",
			       (long long)(f->bytes / MIB), f->path);
	digest_add(f->sum, bytes.p, bytes.len);
	f->bytes += (int64_t)bytes.len;
	return file_write_all(f->fd, bytes) != 0 ? err_sys(e, "write '%s'", f->path) : 0;
}

static int produce_received(void *channel, tar_write_fn *write, void *arg, struct err *e)
{
	for (struct str piece = STR("?"); piece.len > 0;)
		if (channel_read(channel, &piece, e) != 0 || write(arg, piece, e) != 0)
			return e->code;
	return 0;
}

static void remove_files(const char *dir, const char *suffix)
{
	DIR *d = opendir(dir);
	for (const struct dirent *de; d && (de = readdir(d));)
		if (str_ends(str_of(de->d_name), str_of(suffix)) &&
		    !cstr_eq(de->d_name, BACKUP_OFF_SITE_FILE) && de->d_name[0] != '.' &&
		    unlinkat(dirfd(d), de->d_name, 0) != 0) {
			AUTO_FREE char *copy = xasprintf("%s/%s", dir, de->d_name);
			(void)dir_tree_remove(copy, &(struct err){ 0 }); /* or it goes with `dir` */
		}
	if (d)
		(void)closedir(d);
}

void copier_remove_unfinished(const char *dir)
{
	if (volume_is_backup_id(strrchr(dir, '/') + 1))
		remove_files(dir, ".partial");
}

/* Makes `path` a hard link to `earlier`, if that has the contents of `fd`. */
static bool link_if_equal(int fd, const char *earlier, const char *path)
{
	AUTO_FD int other = open(earlier, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	AUTO_FREE char *chunks = xmalloc(2 * MIB);
	const off_t size = lseek(fd, 0, SEEK_END);
	if (lseek(other, 0, SEEK_END) != size)
		return false;
	/* A damaged file must not pass for an equal one because its cached pages are intact. */
	(void)posix_fadvise(other, 0, 0, POSIX_FADV_DONTNEED);
	for (off_t at = 0, n; at < size; at += n)
		if ((n = pread(fd, chunks, MIB, at)) <= 0 ||
		    pread(other, chunks + MIB, (size_t)n, at) != n ||
		    memcmp(chunks, chunks + MIB, (size_t)n) != 0)
			return false;
	return link(earlier, path) == 0;
}

int copier_put_produced(struct copier_channel *c, const volume_Ask *work, stored_producer *produce,
			void *arg, struct err *e)
{
	AUTO_FREE char *partial = xasprintf("%s.partial", work->path);
	AUTO_FREE char *copy = xstrdup(work->path);
	const char *dir = dirname(copy);
	if (node_mkdirs(dir, 0700, e) != 0)
		return e->code;
	if (access(work->path, F_OK) == 0)
		return err_set(e, E_IO, "'%s' exists; give each cluster a store of its own",
			       work->path);
	if (!str_ends(str_of(work->path),
		      STR("/" BACKUP_STATE_FILE))) /* the images are begun by then */
		copier_remove_unfinished(dir);
	AUTO_FD int fd = open(partial, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return err_sys(e, "create '%s'", partial);
	struct put_file f = { work->path, fd, digest_new(), 0 };
	uint8_t sum[32];
	char hex[2 * sizeof(sum) + 1];
	const bool failed = channel_confirm(c, e) || produce(arg, put_on_bytes, &f, e) ||
			    (fsync(fd) != 0 && err_sys(e, "write '%s'", work->path));
	digest_end(f.sum, sum);
	hex_encode(sum, sizeof(sum), hex);
	if (failed) {
		(void)unlink(partial);
		return e->code;
	}
	const bool linked = work->earlier && link_if_equal(fd, work->earlier, work->path);
	if ((linked ? unlink(partial) : rename(partial, work->path)) != 0 ||
	    file_sync_parent(work->path) != 0 || file_sync_parent(dir) != 0)
		return err_sys(e, "write '%s'", work->path);
	return channel_answer(c, &(volume_Piece){ .sha256 = hex, .bytes = f.bytes }, e);
}

int copier_put(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	return copier_put_produced(c, work, produce_received, c, e);
}

static int read_stored(struct copier_channel *c, const volume_Ask *work, copier_sink *take,
		       void *arg, struct err *e)
{
	const char *path = work->path;
	if (work->snapshot)
		return channel_confirm(c, e) != 0 ? e->code
						  : copier_read_off_site(work, take, arg, e);
	AUTO_FREE char *chunk = xmalloc(LIMIT_VOLUME_PIECE_BYTES);
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return err_sys(e, "open '%s'", path);
	(void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); /* what counts is on the disk */
	int rc = channel_confirm(c, e);
	for (ssize_t n; rc == 0 && (n = read(fd, chunk, LIMIT_VOLUME_PIECE_BYTES)) != 0;)
		rc = n < 0 ? err_sys(e, "read '%s'", path) : take(arg, str_n(chunk, (size_t)n), e);
	return rc;
}

int copier_get(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	if (stored_is_copy(work->path) && !work->snapshot)
		return channel_confirm(c, e) != 0 ? e->code : stored_send(c, work, work->path, e);
	return read_stored(c, work, channel_write, c, e) != 0 ? e->code : channel_end(c, e);
}

static int add_to_sum(void *digest, struct str bytes, struct err *e UNUSED)
{
	digest_add(digest, bytes.p, bytes.len);
	return 0;
}

static int sum_file(struct copier_channel *c, const volume_Ask *work, uint8_t out[32],
		    struct err *e)
{
	struct digest *d = digest_new();
	const int rc = read_stored(c, work, add_to_sum, d, e);
	digest_end(d, out);
	return rc;
}

int copier_sum(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	uint8_t sum[32];
	char hex[2 * sizeof(sum) + 1];
	if (stored_is_copy(work->path) ? channel_confirm(c, e) || stored_check(work, sum, e)
				       : sum_file(c, work, sum, e))
		return e->code;
	hex_encode(sum, sizeof(sum), hex);
	return channel_write(c, str_of(hex), e) != 0 ? e->code : channel_end(c, e);
}

/* The top directory of the file system that has `path`, or would get it. The caller frees it. */
static char *find_mount_point(const char *path)
{
	AUTO_FREE char *existing = xstrdup(path);
	char *top = NULL;
	struct stat own, above;
	for (char *dir = existing; !(top = realpath(dir, NULL)) && strlen(dir) > 1;)
		dir = dirname(dir);
	while (top && !cstr_eq(top, "/") && stat(top, &own) == 0) {
		char *parent = str_dup(str_n(top, (size_t)MAX(strrchr(top, '/') - top, 1)));
		const bool same = stat(parent, &above) == 0 && above.st_dev == own.st_dev;
		free(same ? top : parent);
		if (!same)
			break;
		top = parent;
	}
	return top;
}

struct freed_room {
	struct map links; /* inode -> the number of its names so far, as a pointer */
	int64_t bytes;
};

/* A file is freed with its last name. Paths that are too long end the recursion. */
static void count_freed(struct freed_room *f, const char *path)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct stat st;
	if (lstat(path, &st) != 0)
		return;
	for (char **name = S_ISDIR(st.st_mode) ? pool_names(&a, path) : NULL; name && *name; name++)
		count_freed(f, arena_printf(&a, "%s/%s", path, *name));
	const struct str inode = str_n((const char *)&st.st_ino, sizeof(st.st_ino));
	const uintptr_t names = (uintptr_t)map_find(&f->links, inode) + 1;
	(void)map_put(&f->links, inode, (void *)names); /* NOLINT(performance-no-int-to-ptr) */
	f->bytes += names == st.st_nlink ? st.st_blocks * 512 : 0;
}

static void list_freed(const volume_Ask *work, struct buf *lines)
{
	struct freed_room f = { 0 };
	for (size_t i = 0; i < work->copies_count; i++) {
		const char *copy = work->copies[i];
		AUTO_FREE char *point = copy[0] == '/' ? NULL : xasprintf("%s/%s", work->top, copy);
		count_freed(&f, point ? point : copy);
		buf_printf(lines, "%lld\n", (long long)f.bytes);
	}
	map_fini(&f.links);
}

int copier_list(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_BUF struct buf lines = BUF_INIT;
	struct dirent **all = NULL;
	const char *dir = work->path ? work->path : work->top;
	int count = scandir(dir, &all, NULL, alphasort);
	if (count < 0 && errno != ENOENT)
		return err_sys(e, "read '%s'", dir);
	while (count-- > 0) { /* the newest first */
		if (work->copies_count == 0 && volume_is_backup_id(all[count]->d_name))
			buf_printf(&lines, "%s\n", all[count]->d_name);
		free(all[count]);
	}
	free(all);
	list_freed(work, &lines);
	AUTO_FREE char *mount_point = find_mount_point(dir);
	AUTO_FD int disk = mount_point ? open(mount_point, O_PATH | O_CLOEXEC) : -1;
	if (work->bytes > 0 &&
	    (work->background ? room_check_ample : room_check)(disk, work->bytes, e) != 0)
		return e->code;
	struct statvfs fs = { 0 };
	(void)fstatvfs(disk, &fs); /* some network file systems do not tell */
	const volume_Piece first = { .mount_point = mount_point,
				     .device = room_device(disk),
				     .free_bytes = (int64_t)(fs.f_bavail * fs.f_frsize),
				     .total_bytes = (int64_t)(fs.f_blocks * fs.f_frsize) };
	if (channel_answer(c, &first, e) != 0 || channel_write(c, buf_view(&lines), e) != 0)
		return e->code;
	return channel_end(c, e);
}

/* The rename comes first, so that no rest passes for a local backup. */
static int keep_only_list(const char *dir, const char *manifest, struct err *e)
{
	AUTO_FREE char *list = xasprintf("%s/" BACKUP_OFF_SITE_FILE, dir);
	if (rename(manifest, list) != 0 || file_sync_parent(list) != 0)
		return err_sys(e, "create '%s'", list);
	remove_files(dir, "");
	return 0;
}

static int sweep(const volume_Ask *work, struct err *e)
{
	copier_remove_unfinished(work->path);
	for (size_t i = 0; i < work->copies_count; i++) {
		AUTO_FREE char *path = xasprintf("%s/%s", work->path, work->copies[i]);
		if (!stored_is_copy(work->copies[i]) || strchr(work->copies[i], '/'))
			return err_set(e, E_INVALID, "'%s' is not a copy", path);
		if (dir_tree_remove(path, e) != 0)
			return e->code;
	}
	return 0;
}

int copier_delete(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_FREE char *manifest = xasprintf("%s/" BACKUP_MANIFEST_FILE, work->path);
	if (!volume_is_backup_id(strrchr(work->path, '/') + 1))
		return err_set(e, E_INVALID, "'%s' is not a backup", work->path);
	if (work->sweeps)
		return sweep(work, e) != 0 ? e->code : channel_confirm(c, e);
	if (work->keeps_list)
		return keep_only_list(work->path, manifest, e) != 0 ? e->code
								    : channel_confirm(c, e);
	if (unlink(manifest) != 0 &&
	    errno != ENOENT) /* first, so that no rest passes for a backup */
		return err_sys(e, "remove '%s'", manifest);
	return dir_tree_remove(work->path, e) != 0 ? e->code : channel_confirm(c, e);
}
