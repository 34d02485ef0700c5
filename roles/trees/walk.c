/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/trees/walk.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/xattr.h>

#include "net/base/array.h"
#include "net/base/format.h"
#include "net/base/map.h"
#include "net/limits.h"

#define NAME_BYTES      (NAME_MAX + 1)
#define ATTRIBUTE_BYTES (64 * KIB) /* the kernel's limit of a value, and of a list of names */

struct volume_walk {
	walk_known_fn *known;
	walk_fn *fn;
	bool is_shallow;
	int descriptors; /* /proc/self/fd */
	void *arg;
	struct map linked;  /* device and inode of a file with several names -> its first path */
	struct arena arena; /* those paths */
};

static int by_text(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

static int rank_of(unsigned char c)
{
	return c == '/' ? 1 : 2 * c;
}

int walk_order(const char *a, const char *b)
{
	size_t i = 0;
	while (a[i] && a[i] == b[i])
		i++;
	return rank_of(a[i]) - rank_of(b[i]);
}

static int by_attribute_name(const void *a, const void *b)
{
	return strcmp(((const volume_Attribute *)a)->name, ((const volume_Attribute *)b)->name);
}

int walk_attributes(struct arena *a, int fd, volume_Record *out, struct err *e)
{
	static char names[ATTRIBUTE_BYTES], value[ATTRIBUTE_BYTES]; /* a copier has one thread */
	pb_size_t cap = 0;
	/* Most files have none, and the kernel would allocate and clear as much as it is offered. */
	ssize_t len = flistxattr(fd, NULL, 0) == 0 ? 0 : flistxattr(fd, names, sizeof(names));
	if (len < 0)
		return errno == ENOTSUP ? 0 : err_sys(e, "list the attributes of '%s'", out->path);
	for (const char *name = names; name < names + len; name += strlen(name) + 1) {
		ssize_t n = fgetxattr(fd, name, value, sizeof(value));
		if (n < 0 && errno != ENODATA)
			return err_sys(e, "read the attribute %s of '%s'", name, out->path);
		if (n < 0 || strcmp(name, "security.selinux") == 0)
			continue;
		ARRAY_GROW_IN(a, out->attributes, out->attributes_count, cap, 4);
		out->attributes[out->attributes_count++] =
			(volume_Attribute){ arena_strdup(a, name),
					    pb_bytes_put(a, str_n(value, (size_t)n)) };
	}
	if (out->attributes_count > 1)
		qsort(out->attributes, out->attributes_count, sizeof(*out->attributes),
		      by_attribute_name);
	return 0;
}

static char *earlier_name(struct volume_walk *w, const struct stat *st, const char *path)
{
	const uint64_t file[] = { st->st_dev, st->st_ino };
	struct str key = str_n((const char *)file, sizeof(file));
	if (S_ISDIR(st->st_mode) || st->st_nlink < 2)
		return NULL;
	char *first = map_find(&w->linked, key);
	if (!first)
		(void)map_put(&w->linked, key, arena_strdup(&w->arena, path));
	return first;
}

static volume_Record record_of(struct volume_walk *w, const struct stat *st, char *path)
{
	return (volume_Record){
		.path = path,
		.mode = st->st_mode,
		.uid = st->st_uid,
		.gid = st->st_gid,
		.size = S_ISREG(st->st_mode) ? st->st_size : 0,
		.mtime_s = st->st_mtim.tv_sec,
		.mtime_ns = st->st_mtim.tv_nsec,
		.device = S_ISCHR(st->st_mode) || S_ISBLK(st->st_mode) ? st->st_rdev : 0,
		.hardlink = earlier_name(w, st, path),
	};
}

/* Opens the file through its handle, because its name may by now be that of a pipe or a device. */
static int read_entry(const struct volume_walk *w, struct arena *a, int handle,
		      struct walk_entry *entry, struct err *e)
{
	volume_Record *r = &entry->record;
	char link[32];
	if (S_ISLNK(r->mode)) {
		r->symlink = arena_alloc(a, PATH_MAX + 1);
		return readlinkat(handle, "", r->symlink, PATH_MAX) < 0
			       ? err_sys(e, "read '%s'", r->path)
			       : 0;
	}
	if (!S_ISDIR(r->mode) && !S_ISREG(r->mode))
		return 0;
	(void)format_text(link, sizeof(link), "%u", (unsigned)handle);
	entry->fd = openat(w->descriptors, link, O_RDONLY | O_CLOEXEC | O_NOATIME);
	if (entry->fd < 0 && errno == EPERM)
		entry->fd = openat(w->descriptors, link, O_RDONLY | O_CLOEXEC);
	return entry->fd < 0 ? err_sys(e, "open '%s'", r->path)
			     : walk_attributes(a, entry->fd, r, e);
}

static int read_names(struct arena *a, const struct walk_entry *dir, char ***names, size_t *count,
		      struct err *e)
{
	DIR *d = fdopendir(dup(dir->fd));
	size_t cap = 0;
	if (!d)
		return err_sys(e, "read '%s'", dir->record.path);
	errno = 0;
	for (const struct dirent *de; (de = readdir(d)); errno = 0) {
		if (strcmp(de->d_name, ".") == 0 || strcmp(de->d_name, "..") == 0)
			continue;
		ARRAY_GROW_IN(a, *names, *count, cap, 64);
		(*names)[(*count)++] = arena_strdup(a, de->d_name);
	}
	int rc = errno != 0 && errno != ENOENT ? err_sys(e, "read '%s'", dir->record.path) : 0;
	(void)closedir(d);
	if (*count > 1)
		qsort(*names, *count, sizeof(char *), by_text);
	return rc;
}

static int visit(struct volume_walk *w, int handle, char *path, int depth, struct err *e);

static int visit_name(struct volume_walk *w, int dir, char *path, int depth, struct err *e)
{
	const char *name = strrchr(path, '/') + 1;
	struct walk_entry entry = { .fd = -1 };
	if (w->known && fstatat(dir, name, &entry.st, AT_SYMLINK_NOFOLLOW) == 0 &&
	    S_ISREG(entry.st.st_mode) && w->known(w->arg, path, &entry.st)) {
		entry.record = record_of(w, &entry.st, path);
		return w->fn(w->arg, &entry, e);
	}
	AUTO_FD int handle = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC);
	if (handle < 0)
		return errno == ENOENT ? 0 : err_sys(e, "open '%s'", path);
	return visit(w, handle, path, depth, e);
}

static int visit(struct volume_walk *w, int handle, char *path, int depth, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct walk_entry entry = { .fd = -1 };
	char **names = NULL;
	size_t count = 0;
	if (depth > LIMIT_VOLUME_DEPTH)
		return err_set(e, E_TOOBIG, "directories are nested more than %d deep in '%s'",
			       LIMIT_VOLUME_DEPTH, path);
	if (fstat(handle, &entry.st) != 0)
		return err_sys(e, "stat '%s'", path);
	if (S_ISSOCK(entry.st.st_mode))
		return 0;
	entry.record = record_of(w, &entry.st, path);
	int rc = entry.record.hardlink ? 0 : read_entry(w, &a, handle, &entry, e);
	if (rc == 0)
		rc = w->fn(w->arg, &entry, e);
	if (rc == 0 && S_ISDIR(entry.st.st_mode) && !(w->is_shallow && depth > 0))
		rc = read_names(&a, &entry, &names, &count, e);
	if (entry.fd >= 0)
		(void)close(entry.fd);

	char *below = count > 0 ? arena_printf(&a, "%s/%*s", path, NAME_BYTES, "") : NULL;
	for (size_t i = 0; rc == 0 && i < count; i++)
		rc = str_put(below + strlen(path) + 1, NAME_BYTES, str_of(names[i]))
			     ? visit_name(w, handle, below, depth + 1, e)
			     : err_set(e, E_TOOBIG, "a name in '%s' is too long", path);
	return rc;
}

static int walk_below(struct volume_walk w, const char *root, const char *part, struct err *e)
{
	AUTO_FD int descriptors = open("/proc/self/fd", O_PATH | O_DIRECTORY | O_CLOEXEC);
	AUTO_FD int handle = open(root, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (handle < 0)
		return err_sys(e, "open '%s'", root);
	for (struct str rest = str_of(part); rest.p;) {
		AUTO_FREE char *name = str_dup(str_cut(&rest, '/'));
		AUTO_FD int dir = MOVE_FD(handle);
		if (cstr_eq(name, ".."))
			return 0;
		if ((handle = openat(dir, name, O_PATH | O_NOFOLLOW | O_CLOEXEC)) < 0)
			return errno == ENOENT || errno == ENOTDIR ? 0
								   : err_sys(e, "open '%s'", part);
	}
	w.descriptors = descriptors;
	w.arena = (struct arena)ARENA_INIT;
	const int rc = visit(&w, handle, ".", 0, e);
	map_fini(&w.linked);
	arena_fini(&w.arena);
	return rc;
}

int walk_tree(const char *root, walk_known_fn *known, walk_fn *fn, void *arg, struct err *e)
{
	return walk_below((struct volume_walk){ .known = known, .fn = fn, .arg = arg }, root, NULL,
			  e);
}

int walk_part(const char *root, const char *part, bool is_shallow, walk_fn *fn, void *arg,
	      struct err *e)
{
	return walk_below((struct volume_walk){ .is_shallow = is_shallow, .fn = fn, .arg = arg },
			  root, part, e);
}
