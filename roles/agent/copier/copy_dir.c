/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/copy_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "net/protobuf/pb_util.h"
#include "roles/node/node.h"

static const char *const parts[] = { COPY_HOLDERS, COPY_CONVERTED, COPY_PROMOTED };

bool copy_dir_is_name(const char *name)
{
	return name && name[0] && !name[strspn(name, "0123456789abcdef-")];
}

struct copy_dir copy_dir_at(struct arena *a, const char *volumes, const char *id)
{
	return (struct copy_dir){ a, arena_printf(a, "%s/" COPY_DIRS "/%s", volumes, id) };
}

char *copy_dir_path(const struct copy_dir *d, const char *part, const char *name)
{
	return arena_printf(d->arena, "%s/%s%s%s", d->path, part, name ? "/" : "",
			    name ? name : "");
}

int copy_dir_open(struct arena *a, const volume_Ask *work, struct copy_dir *out, struct err *e)
{
	const struct copy_dir d = copy_dir_at(a, work->top, work->copy_id);
	if (node_mkdirs(work->top, 0755, e) != 0 || node_mkdirs(d.path, 0700, e) != 0)
		return e->code;
	const int lock = open(d.path, O_RDONLY | O_DIRECTORY);
	if (lock < 0 || flock(lock, LOCK_EX) != 0 || file_sync_parent(d.path) != 0)
		return err_sys(e, "lock '%s'", d.path);
	if (node_mkdirs(copy_dir_path(&d, COPY_HOLDERS, NULL), 0700, e) != 0 ||
	    node_mkdirs(copy_dir_path(&d, COPY_CONVERTED, NULL), 0700, e) != 0)
		return e->code;
	*out = d;
	return 0;
}

bool copy_dir_is_promoted(const struct copy_dir *d)
{
	return access(copy_dir_path(d, COPY_PROMOTED, NULL), F_OK) == 0;
}

static bool has_files(const struct copy_dir *d, const protect_Instant *head)
{
	const char *path = copy_dir_path(d, COPY_HOLDERS, head->holder);
	struct pool_place at;
	if (pool_find(d->arena, path, NULL, &at))
		path = arena_printf(d->arena, "%s/%s", at.top, head->name);
	return access(path, F_OK) == 0 || copy_dir_is_promoted(d);
}

protect_Instant *copy_dir_last_head(const struct copy_dir *d)
{
	AUTO_BUF struct buf bytes = { .max = MIB };
	AUTO_FD int fd = open(copy_dir_path(d, "head", NULL), O_RDONLY | O_CLOEXEC);
	protect_Instant *head = arena_new(d->arena, protect_Instant);
	const bool is_valid =
		read_whole(fd, &bytes) == 0 &&
		pb_read(d->arena, protect_Instant_fields, buf_view(&bytes), head, NULL) == 0 &&
		copy_dir_is_name(head->name) && copy_dir_is_name(head->holder);
	return is_valid ? head : NULL;
}

protect_Instant *copy_dir_head(const struct copy_dir *d)
{
	protect_Instant *head = copy_dir_last_head(d);
	return head && has_files(d, head) ? head : NULL;
}

int copy_dir_set_head(const struct copy_dir *d, const protect_Instant *head, struct err *e)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	if (pb_write(protect_Instant_fields, head, &bytes, e) != 0)
		return e->code;
	return file_write(copy_dir_path(d, "head", NULL), 0600, buf_view(&bytes), e);
}

uint64_t copy_dir_serial(const struct copy_dir *d)
{
	AUTO_FD int fd = open(copy_dir_path(d, "serial", NULL), O_RDONLY | O_CLOEXEC);
	uint64_t serial;
	return read(fd, &serial, sizeof(serial)) == sizeof(serial) ? serial : 0;
}

/* In place, so that a node with a full disk goes on sending. */
int copy_dir_set_serial(const struct copy_dir *d, uint64_t serial, struct err *e)
{
	const char *path = copy_dir_path(d, "serial", NULL);
	const struct str bytes = str_n((const char *)&serial, sizeof(serial));
	AUTO_FD int fd = open(path, O_WRONLY | O_DSYNC | O_CLOEXEC);
	if (fd < 0)
		return file_write(path, 0600, bytes, e);
	return file_write_all(fd, bytes) != 0 ? err_sys(e, "write '%s'", path) : 0;
}

int copy_dir_check_entries(struct arena *a, const char *tree, const protect_Instant *head,
			   struct err *e)
{
	struct stat st;
	for (size_t i = 0; i < head->dirs_count; i++)
		if (lstat(arena_printf(a, "%s/%s", tree, pool_entry(a, head->dirs[i])), &st) != 0 ||
		    !S_ISDIR(st.st_mode))
			return err_set(e, E_CORRUPT,
				       "the copy lacks '%s'; run `dcos backup restore`",
				       head->dirs[i]);
	return 0;
}

int copy_dir_clear(const struct copy_dir *d, const char *part, const char *kept, struct err *e)
{
	for (char **name = pool_names(d->arena, copy_dir_path(d, part, NULL)); *name; name++) {
		const char *path = copy_dir_path(d, part, *name);
		if (cstr_eq(*name, kept))
			continue;
		pool_unlink(path);
		if (unlink(path) != 0 && dir_tree_remove(path, e) != 0)
			return e->code;
	}
	return 0;
}

int copy_dir_reset(const struct copy_dir *d, struct err *e)
{
	const char *head = copy_dir_path(d, "head", NULL);
	if (unlink(head) == 0 ? file_sync_parent(head) != 0 : errno != ENOENT)
		return err_sys(e, "remove '%s'", head);
	for (size_t i = 0; i < ARRAY_LEN(parts); i++)
		if (copy_dir_clear(d, parts[i], NULL, e) != 0)
			return e->code;
	return dir_tree_remove(copy_dir_path(d, COPY_PROMOTED, NULL), e);
}

void copy_dir_unlink_pools(const struct copy_dir *d)
{
	(void)unlink(copy_dir_path(d, "head", NULL)); /* only the copy's node has one */
	for (size_t i = 0; i < ARRAY_LEN(parts); i++)
		for (char **name = pool_names(d->arena, copy_dir_path(d, parts[i], NULL)); *name;
		     name++)
			pool_unlink(copy_dir_path(d, parts[i], *name));
}
