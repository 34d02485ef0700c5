/* SPDX-License-Identifier: Apache-2.0 */
/* The files of a backup store: a directory on this machine with one subdirectory for each backup. */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/limits.h"
#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/room.h"
#include "roles/agent/copier/same_file.h"
#include "roles/mesos/volume_names.h"
#include "roles/node/node.h"
#include "roles/runtime/host/dir_tree.h"

static int receive_file(struct copier_channel *c, int fd, const char *path, struct err *e)
{
	struct str piece;
	if (channel_confirm(c, e) != 0)
		return e->code;
	do {
		if (channel_read(c, &piece, e) != 0)
			return e->code;
		if (room_check(fd, (int64_t)piece.len, NULL) != 0)
			return err_set(e, E_NOSPACE,
				       "its disk is full but for a reserve, after %lld MB of '%s'; "
				       "free some space there, as with `dcos backup remove`",
				       (long long)(lseek(fd, 0, SEEK_CUR) / MIB), path);
		if (file_write_all(fd, piece) != 0)
			return err_sys(e, "write '%s'", path);
	} while (piece.len > 0);
	return fsync(fd) != 0 ? err_sys(e, "write '%s'", path) : 0;
}

static void remove_files(const char *dir, const char *suffix)
{
	DIR *d = opendir(dir);
	for (const struct dirent *de; d && (de = readdir(d));)
		if (str_ends(str_of(de->d_name), str_of(suffix)) &&
		    !cstr_eq(de->d_name, BACKUP_OFF_SITE_FILE))
			(void)unlinkat(dirfd(d), de->d_name, 0);
	if (d)
		(void)closedir(d);
}

int copier_put(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_FREE char *partial = xasprintf("%s.partial", work->path);
	AUTO_FREE char *copy = xstrdup(work->path);
	const char *dir = dirname(copy);
	if (node_mkdirs(dir, 0700, e) != 0)
		return e->code;
	if (access(work->path, F_OK) == 0)
		return err_set(e, E_IO, "'%s' exists; give each cluster a store of its own",
			       work->path);
	if (volume_is_backup_id(strrchr(dir, '/') + 1))
		remove_files(dir, ".partial"); /* a backup writes one file at a time */
	AUTO_FD int fd = open(partial, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return err_sys(e, "create '%s'", partial);
	if (receive_file(c, fd, work->path, e) != 0) {
		(void)unlink(partial);
		return e->code;
	}
	const bool linked = work->earlier && same_file_share(fd, work->earlier, work->path);
	if ((linked ? unlink(partial) : rename(partial, work->path)) != 0 ||
	    file_sync_parent(work->path) != 0 || file_sync_parent(dir) != 0)
		return err_sys(e, "write '%s'", work->path);
	return channel_confirm(c, e);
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
	return read_stored(c, work, channel_write, c, e) != 0 ? e->code : channel_end(c, e);
}

static int add_to_sum(void *digest, struct str bytes, struct err *e UNUSED)
{
	digest_add(digest, bytes.p, bytes.len);
	return 0;
}

int copier_sum(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	struct digest *d = digest_new();
	uint8_t sum[32];
	char hex[2 * sizeof(sum) + 1];
	int rc = read_stored(c, work, add_to_sum, d, e);
	digest_end(d, sum);
	hex_encode(sum, sizeof(sum), hex);
	return rc != 0 || channel_write(c, str_of(hex), e) != 0 ? e->code : channel_end(c, e);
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

int copier_list(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_BUF struct buf lines = BUF_INIT;
	struct dirent **all = NULL;
	int count = scandir(work->path, &all, NULL, alphasort);
	if (count < 0 && errno != ENOENT)
		return err_sys(e, "read '%s'", work->path);
	while (count-- > 0) { /* the newest first */
		if (volume_is_backup_id(all[count]->d_name))
			buf_printf(&lines, "%s\n", all[count]->d_name);
		free(all[count]);
	}
	free(all);
	AUTO_FREE char *mount_point = find_mount_point(work->path);
	AUTO_FD int disk = mount_point ? open(mount_point, O_PATH | O_CLOEXEC) : -1;
	if (work->bytes > 0 &&
	    (work->background ? room_check_ample : room_check)(disk, work->bytes, e) != 0)
		return e->code;
	const volume_Piece first = { .mount_point = mount_point, .device = room_device(disk) };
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

int copier_delete(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_FREE char *manifest = xasprintf("%s/" BACKUP_MANIFEST_FILE, work->path);
	if (!volume_is_backup_id(strrchr(work->path, '/') + 1))
		return err_set(e, E_INVALID, "'%s' is not a backup", work->path);
	if (work->keeps_list)
		return keep_only_list(work->path, manifest, e) != 0 ? e->code
								    : channel_confirm(c, e);
	if (unlink(manifest) != 0 &&
	    errno != ENOENT) /* first, so that no rest passes for a backup */
		return err_sys(e, "remove '%s'", manifest);
	return dir_tree_remove(work->path, e) != 0 ? e->code : channel_confirm(c, e);
}
