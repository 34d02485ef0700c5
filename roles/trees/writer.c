/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/trees/writer.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/xattr.h>

#include "net/base/array.h"
#include "net/base/file.h"
#include "net/limits.h"
#include "roles/trees/room.h"
#include "roles/runtime/host/dir_tree.h"

#define CHECK_EVERY_BYTES MIB
#define FLUSH_BYTES       (8 * MIB)
#define INODE_BYTES       (4 * KIB)

/* ---- paths ---- */

struct tree_place {
	int dir; /* owned */
	char name[NAME_MAX + 1];
};
#define AUTO_PLACE __attribute__((cleanup(place_close)))

static void place_close(struct tree_place *p)
{
	auto_fd_(&p->dir);
}

static int descend(struct tree_place *p, bool create)
{
	const int flags = O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC;
	int below = openat(p->dir, p->name, flags);
	if (below < 0 && errno == ENOENT && create && mkdirat(p->dir, p->name, 0755) == 0)
		below = openat(p->dir, p->name, flags);
	if (below < 0)
		return -1;
	place_close(p);
	p->dir = below;
	return 0;
}

/* The root's own place is its entry ".". E_NOTFOUND: a parent is missing or not a directory. */
static int place_find(const struct tree_writer *w, const char *path, bool create,
		      struct tree_place *out, struct err *e)
{
	int depth = 0;
	*out = (struct tree_place){ dup(w->root), "." };
	for (struct str rest = str_of(path); rest.p;) {
		struct str part = str_cut(&rest, '/');
		if (part.len == 0 || str_eq_c(part, "."))
			continue;
		if (depth++ > 0 && descend(out, create) != 0)
			return errno == ENOTDIR
				       ? err_set(e, E_NOTFOUND,
						 "'%s' lies below a symlink or a file", path)
				       : err_sys(e, "find '%s'", path);
		if (str_eq_c(part, ".."))
			return err_set(e, E_INVALID, "the path '%s' leaves the volume", path);
		if (!str_put(out->name, sizeof(out->name), part) || depth > LIMIT_VOLUME_DEPTH)
			return err_set(e, E_TOOBIG, "a path is too long: '%s'", path);
	}
	return 0;
}

static int place_clear(const struct tree_place *p, struct err *e)
{
	if (strcmp(p->name, ".") == 0)
		return err_set(e, E_INVALID, "the top of a volume must be a directory");
	if (unlinkat(p->dir, p->name, 0) == 0 || errno == ENOENT)
		return 0;
	AUTO_FREE char *path = xasprintf("/proc/self/fd/%d/%s", p->dir, p->name);
	return dir_tree_remove(path, e);
}

/* ---- metadata ---- */

/* Also removes the attributes of an earlier pass, and ACLs inherited from the directory. */
static int set_attributes(int fd, const volume_Record *r, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	volume_Record old = { .path = r->path };
	if (walk_attributes(&a, fd, &old, e) != 0)
		return e->code;
	for (size_t i = 0; i < old.attributes_count; i++)
		if (fremovexattr(fd, old.attributes[i].name) != 0)
			return err_sys(e, "remove an attribute of '%s'", r->path);
	for (size_t i = 0; i < r->attributes_count; i++) {
		const char *name = r->attributes[i].name ? r->attributes[i].name : "";
		struct str value = pb_bytes_view(r->attributes[i].value);
		if (fsetxattr(fd, name, value.p, value.len, 0) != 0)
			return err_sys(e, "set the attribute %s of '%s'", name, r->path);
	}
	return 0;
}

/* In this order, because writing and chown clear the setuid bit and capabilities. */
static int set_metadata(int fd, const volume_Record *r, struct err *e)
{
	const struct timespec mtime = { r->mtime_s, r->mtime_ns }, times[] = { mtime, mtime };
	if (fchown(fd, r->uid, r->gid) != 0 && geteuid() == 0)
		return err_sys(e, "set the owner of '%s'", r->path);
	if (set_attributes(fd, r, e) != 0)
		return e->code;
	if (fchmod(fd, r->mode & 07777) != 0 || futimens(fd, times) != 0)
		return err_sys(e, "set the mode and time of '%s'", r->path);
	return 0;
}

static int finish_file(struct tree_writer *w, struct err *e)
{
	AUTO_FD int fd = MOVE_FD(w->file);
	return fd < 0 ? 0 : set_metadata(fd, w->file_entry, e);
}

/* ---- entries ---- */

static int make_dir(struct tree_writer *w, const struct tree_place *p, const volume_Record *r,
		    struct err *e)
{
	(void)unlinkat(p->dir, p->name, 0); /* fails for a directory, which stays */
	if (mkdirat(p->dir, p->name, 0700) != 0 && errno != EEXIST)
		return err_sys(e, "create '%s'", r->path);
	volume_Record *copy = PB_DUP(&w->dir_arena, volume_Record, r, e);
	if (!copy)
		return e->code;
	ARRAY_GROW(w->dirs, w->dir_count, w->dir_cap, 64);
	w->dirs[w->dir_count++] = copy;
	return 0;
}

static int make_file(struct tree_writer *w, const struct tree_place *p, const volume_Record *r,
		     struct err *e)
{
	struct stat st;
	if (r->patch &&
	    (fstatat(p->dir, p->name, &st, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISREG(st.st_mode)))
		return err_set(e, E_MALFORMED, "'%s' is not a file of an earlier pass", r->path);
	arena_reset(&w->file_arena);
	w->file_entry = PB_DUP(&w->file_arena, volume_Record, r, e);
	if (!w->file_entry)
		return e->code;
	w->file = openat(p->dir, p->name, O_WRONLY | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600);
	return w->file < 0 || ftruncate(w->file, r->size) != 0 ? err_sys(e, "create '%s'", r->path)
							       : 0;
}

static int make_hardlink(struct tree_writer *w, const struct tree_place *p, const volume_Record *r,
			 struct err *e)
{
	AUTO_PLACE struct tree_place first = { .dir = -1 };
	if (place_find(w, r->hardlink, false, &first, e) != 0)
		return e->code;
	return linkat(first.dir, first.name, p->dir, p->name, 0) != 0
		       ? err_sys(e, "link '%s'", r->path)
		       : 0;
}

/* Symlinks, pipes and devices are never opened. */
static int make_special(const struct tree_place *p, const volume_Record *r, struct err *e)
{
	const struct timespec mtime = { r->mtime_s, r->mtime_ns }, times[] = { mtime, mtime };
	bool link = S_ISLNK(r->mode);
	int rc = link ? symlinkat(r->symlink ? r->symlink : "", p->dir, p->name)
		      : mknodat(p->dir, p->name, r->mode, r->device);
	if (rc == 0 && geteuid() == 0)
		rc = fchownat(p->dir, p->name, r->uid, r->gid, AT_SYMLINK_NOFOLLOW);
	if (rc == 0 && !link)
		rc = fchmodat(p->dir, p->name, r->mode & 07777, 0);
	if (rc == 0)
		rc = utimensat(p->dir, p->name, times, AT_SYMLINK_NOFOLLOW);
	return rc != 0 ? err_sys(e, "create '%s'", r->path) : 0;
}

static int make_entry(struct tree_writer *w, const volume_Record *r, struct err *e)
{
	AUTO_PLACE struct tree_place p = { .dir = -1 };
	if (finish_file(w, e) != 0 || place_find(w, r->path, true, &p, e) != 0)
		return e->code;
	if (S_ISDIR(r->mode))
		return make_dir(w, &p, r, e);
	if (!r->patch && place_clear(&p, e) != 0)
		return e->code;
	if (r->hardlink)
		return make_hardlink(w, &p, r, e);
	return S_ISREG(r->mode) ? make_file(w, &p, r, e) : make_special(&p, r, e);
}

static int remove_entry(struct tree_writer *w, const char *path, struct err *e)
{
	AUTO_PLACE struct tree_place p = { .dir = -1 };
	int rc = place_find(w, path, false, &p, e);
	if (rc == E_NOTFOUND)
		return 0; /* it went with its directory */
	return rc != 0 ? rc : place_clear(&p, e);
}

/* ---- data ---- */

static int write_data(struct tree_writer *w, int64_t offset, struct str data, struct err *e)
{
	if (w->file < 0)
		return err_set(e, E_MALFORMED, "data without a file");
	if (lseek(w->file, offset, SEEK_SET) < 0 || file_write_all(w->file, data) != 0)
		return err_sys(e, "write '%s'", w->file_entry->path);
	/* Lets the disk work during the copy, and not only in the sync after it. */
	if (offset > 0 && offset % FLUSH_BYTES == 0)
		(void)sync_file_range(w->file, offset - FLUSH_BYTES, FLUSH_BYTES,
				      SYNC_FILE_RANGE_WRITE);
	return 0;
}

static int write_hole(struct tree_writer *w, const volume_Record *r, struct err *e)
{
	if (r->size <= 0 || r->size > LIMIT_VOLUME_ENTRY_BYTES)
		return err_set(e, E_MALFORMED, "a hole of %lld bytes", (long long)r->size);
	if (fallocate(w->file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, r->offset, r->size) == 0)
		return 0;
	AUTO_FREE char *zeros = xcalloc(1, (size_t)r->size);
	return write_data(w, r->offset, str_n(zeros, (size_t)r->size), e);
}

/* ---- the writer ---- */

static const struct tree_writer closed_writer = {
	.root = -1, .file = -1, .file_arena = ARENA_INIT, .dir_arena = ARENA_INIT
};

int tree_writer_reopen(struct tree_writer *w, const char *root, struct err *e)
{
	*w = closed_writer;
	w->root = open(root, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	return w->root < 0 ? err_sys(e, "open '%s'", root) : 0;
}

int tree_writer_open(struct tree_writer *w, const char *root, int64_t bytes, struct err *e)
{
	*w = closed_writer;
	if (mkdir(root, 0755) == 0)
		w->root = open(root, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return w->root < 0 ? err_sys(e, "create '%s'", root) : room_check(w->root, bytes, e);
}

int tree_writer_apply(void *writer, const volume_Record *r, struct err *e)
{
	struct tree_writer *w = writer;
	w->unchecked_bytes += r->data ? r->data->size : INODE_BYTES;
	w->bytes += r->data ? r->data->size : 0;
	if (w->limit_bytes > 0 && w->bytes > w->limit_bytes)
		return err_set(e, E_NOSPACE,
			       "the files exceed the %lld MB that the volume's size or quota "
			       "allows; see `dcos-node help volumes-sizes`",
			       (long long)(w->limit_bytes / MIB));
	if (w->unchecked_bytes >= CHECK_EVERY_BYTES) {
		w->unchecked_bytes = 0;
		if (room_check(w->root, CHECK_EVERY_BYTES, e) != 0)
			return e->code;
	}
	if (r->type == volume_Record_Type_DATA)
		return write_data(w, r->offset, pb_bytes_view(r->data), e);
	if (r->type == volume_Record_Type_HOLE)
		return write_hole(w, r, e);
	if (r->type == volume_Record_Type_ENTRY && r->path)
		return make_entry(w, r, e);
	if (r->type == volume_Record_Type_REMOVE && r->path)
		return remove_entry(w, r->path, e);
	return err_set(e, E_MALFORMED, "an unknown record; do all nodes run the same version?");
}

int tree_writer_finish(struct tree_writer *w, struct err *e)
{
	if (finish_file(w, e) != 0)
		return e->code;
	while (w->dir_count > 0) {
		const volume_Record *r = w->dirs[--w->dir_count];
		AUTO_PLACE struct tree_place p = { .dir = -1 };
		if (place_find(w, r->path, false, &p, e) != 0)
			return e->code;
		AUTO_FD int fd =
			openat(p.dir, p.name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
		if (fd < 0)
			return err_sys(e, "open '%s'", r->path);
		if (set_metadata(fd, r, e) != 0)
			return e->code;
	}
	arena_reset(&w->dir_arena);
	return 0;
}

int tree_writer_sync(struct tree_writer *w, struct err *e)
{
	return syncfs(w->root) != 0 ? err_sys(e, "write the copy to the disk") : 0;
}

void tree_writer_close(struct tree_writer *w)
{
	auto_fd_(&w->root);
	auto_fd_(&w->file);
	free(w->dirs);
	arena_fini(&w->file_arena);
	arena_fini(&w->dir_arena);
}
