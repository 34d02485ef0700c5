/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `docker cp`. For a running container it uses the root of the first process, volumes included. For
 * a stopped one it mounts the layers temporarily in a private mount namespace. Symlinks cannot lead
 * a path out of the container.
 */
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "roles/runtime/container/container.h"
#include "roles/runtime/container/copy.h"
#include "roles/runtime/container/paths.h"
#include "roles/runtime/container/tree.h"
#include "roles/runtime/cli/container_cli.h"

/* The source or destination of a copy: a path below root_fd. */
struct end {
	int root_fd;
	const char *path;
	bool in_container;
};

/* Mounts the root of a stopped container. */
static int mount_root(const dcos_ContainerSpec *s, int *out_fd, struct err *e)
{
	const struct tree t = { s->layers, s->layers_count, s->writable, false };
	AUTO_FREE char *root = xasprintf("%s/root", s->writable);
	AUTO_FD int here = open(".", O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (unshare(CLONE_NEWNS) != 0 || mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) != 0)
		return err_sys(e, "create a mount namespace");
	int rc = mkdir(s->writable, 0755) != 0 && errno != EEXIST ? err_sys(e, "create '%s'", s->writable) : tree_mount(&t, e);
	if (rc == 0 && (fchdir(here) != 0 || (*out_fd = open(root, O_PATH | O_DIRECTORY | O_CLOEXEC)) < 0))
		rc = err_sys(e, "open '%s'", root);
	return rc != 0 ? rc : mounts_volumes(s, *out_fd, e);
}

static int open_root(const struct local_container *c, int *out_fd, struct err *e)
{
	AUTO_FREE char *live = xasprintf("/proc/%d/root", c->row.pid);
	if (!c->running || !c->row.has_pid)
		return mount_root(c->row.spec, out_fd, e);
	*out_fd = open(live, O_PATH | O_DIRECTORY | O_CLOEXEC);
	return *out_fd < 0 ? err_sys(e, "open the root of container '%s'", c->row.name) : 0;
}

/* Parses "NAME:PATH" or a host path. "/a:b" and "./a:b" are host paths. */
static int open_end(const struct local_dirs *dirs, const char *given, struct end *out, struct err *e)
{
	const char *colon = strchr(given, ':');
	AUTO_FREE char *name = colon ? xasprintf("%.*s", (int)(colon - given), given) : NULL;
	struct local_container c;
	*out = (struct end){ .root_fd = AT_FDCWD, .path = given };
	if (!colon || given[0] == '/' || given[0] == '.')
		return 0;
	int rc = local_find(dirs->containers, name, &c, e);
	if (rc != 0)
		return rc;
	*out = (struct end){ .root_fd = -1, .path = colon + 1, .in_container = true };
	rc = open_root(&c, &out->root_fd, e);
	local_free(&c);
	return rc;
}

static int open_path(const struct end *at, const char *path, int flags)
{
	return at->in_container ? paths_open(at->root_fd, path, (uint64_t)flags) : open(path, flags | O_CLOEXEC);
}

static bool ends_with_dot(const char *path)
{
	size_t n = strlen(path);
	return n >= 1 && path[n - 1] == '.' && (n == 1 || path[n - 2] == '/');
}

/* Copies a directory into an existing directory, or creates the destination as its copy. */
static int copy_dir(const struct end *from, const struct end *to, struct err *e)
{
	AUTO_FREE char *copy = xstrdup(from->path), *below = xasprintf("%s/%s", to->path, basename(copy));
	AUTO_FREE char *copy2 = xstrdup(to->path), *copy3 = xstrdup(to->path);
	bool into = false;
	struct stat st;
	int in = open_path(from, from->path, O_RDONLY | O_DIRECTORY);
	if (in < 0 || fstat(in, &st) != 0)
		return err_sys(e, "open '%s'", from->path);
	AUTO_FD int there = open_path(to, to->path, O_RDONLY | O_DIRECTORY);
	into = there >= 0 && !ends_with_dot(from->path) && strcmp(from->path, "/") != 0;
	if (there >= 0 && !into)
		return copy_contents(in, there, e);
	const char *target = into ? below : to->path;
	AUTO_FD int parent = into ? fcntl(there, F_DUPFD_CLOEXEC, 0) : open_path(to, dirname(copy2), O_RDONLY | O_DIRECTORY);
	const char *name = basename(into ? copy : copy3);
	if (parent < 0 || (mkdirat(parent, name, st.st_mode & 07777) != 0 && errno != EEXIST)) {
		(void)close(in);
		return err_sys(e, "create '%s'", target);
	}
	AUTO_FD int made = openat(parent, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (made >= 0)
		return copy_contents(in, made, e);
	(void)close(in);
	return err_sys(e, "open '%s'", target);
}

/* Copies a file into a temporary directory next to the destination, then renames it. */
static int copy_file(const struct end *from, const struct end *to, struct err *e)
{
	AUTO_FREE char *a = xstrdup(from->path), *b = xstrdup(from->path), *c = xstrdup(to->path), *d = xstrdup(to->path);
	AUTO_FREE char *aside = xasprintf(".dcos-copy-%d", (int)getpid());
	AUTO_FD int source = open_path(from, dirname(a), O_RDONLY | O_DIRECTORY);
	AUTO_FD int there = open_path(to, to->path, O_RDONLY | O_DIRECTORY);
	const char *old = basename(b), *new = there >= 0 ? old : basename(c);
	AUTO_FD int dir = there >= 0 ? fcntl(there, F_DUPFD_CLOEXEC, 0) : open_path(to, dirname(d), O_RDONLY | O_DIRECTORY);
	size_t length = strlen(to->path);
	if (source < 0 || dir < 0 || (there < 0 && length > 0 && to->path[length - 1] == '/'))
		return err_sys(e, "open '%s'", source < 0 ? from->path : to->path);
	if (mkdirat(dir, aside, 0700) != 0)
		return err_sys(e, "write to the directory of '%s'", to->path);
	AUTO_FD int temp = openat(dir, aside, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	int rc = temp < 0 ? err_sys(e, "open a temporary directory next to '%s'", to->path)
			  : copy_one(source, old, temp, e);
	if (rc == 0 && renameat(temp, old, dir, new) != 0)
		rc = err_sys(e, "write '%s'", to->path);
	if (rc != 0 && temp >= 0)
		(void)unlinkat(temp, old, 0);
	(void)unlinkat(dir, aside, AT_REMOVEDIR);
	return rc;
}

int local_copy(const struct local_dirs *dirs, int argc, char **argv, struct err *e)
{
	static const struct word words[] = { { "archive", 'a', WORD_ON, 0, NULL }, { "quiet", 'q', WORD_ON, 0, NULL }, WORD_END };
	struct end from, to = { .root_fd = -1 };
	struct stat st;
	bool ignored;
	int at, rc = words_read(words, &ignored, argc, argv, &at, e);
	if (rc == 0 && argc - at != 2)
		rc = err_set(e, E_USAGE, "usage: dcos-node container cp NAME:PATH PATH, or PATH NAME:PATH");
	if (rc == 0 && (strcmp(argv[at], "-") == 0 || strcmp(argv[at + 1], "-") == 0))
		rc = err_set(e, E_UNSUPPORTED,
			     "copying archives from standard input or to standard output is not "
			     "supported; name a file or directory");
	if (rc == 0)
		rc = open_end(dirs, argv[at], &from, e);
	if (rc == 0)
		rc = open_end(dirs, argv[at + 1], &to, e);
	if (rc == 0 && from.in_container == to.in_container)
		rc = err_set(e, E_USAGE,
			     "exactly one of '%s' and '%s' must be a container path (NAME:PATH)",
			     argv[at], argv[at + 1]);
	if (rc != 0)
		return rc;
	AUTO_FD int fd = open_path(&from, from.path, O_PATH);
	if (fd < 0 || fstat(fd, &st) != 0)
		return err_sys(e, "open '%s'", argv[at]);
	return S_ISDIR(st.st_mode) ? copy_dir(&from, &to, e) : copy_file(&from, &to, e);
}
