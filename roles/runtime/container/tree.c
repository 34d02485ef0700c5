/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/container/tree.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "net/base/buf.h"
#include "net/base/str.h"
#include "roles/runtime/container/copy.h"
#include "roles/runtime/container/mountfd.h"

#define OPTIONS_MAX 4095     /* mount(2) takes one page, including the NUL */
#define BELOW "below"        /* mount point for the lowest layers of a very long list */

/*
 * Writes the lowerdir option, which must fit one page however long the store's path is. So layers
 * are named relative to their common directory; image/prune.c relies on these names to find layers
 * in use. `below`: the lowest layers are already mounted in t->dir.
 */
static int write_options(const struct tree *t, bool below, int dir_fd, struct buf *out, struct err *e)
{
	AUTO_FREE char *parent = xstrdup(t->layers[0]);
	const char *dir = dirname(parent);
	size_t len = strlen(dir);
	if (chdir(dir) != 0)
		return err_sys(e, "enter '%s'", dir);
	buf_puts(out, "lowerdir=");
	for (size_t i = t->count; i-- > 0; ) {
		const char *layer = t->layers[i];
		bool near = strncmp(layer, dir, len) == 0 && layer[len] == '/';
		buf_printf(out, "%s%s", near ? layer + len + 1 : layer, i ? ":" : "");
	}
	if (below)
		buf_printf(out, ":/proc/self/fd/%d/" BELOW, dir_fd);
	return 0;
}

/* Mounts the lowest layers as one read-only overlay. */
static int mount_below(const struct tree *t, int dir_fd, struct err *e)
{
	AUTO_BUF struct buf options = BUF_INIT;
	AUTO_FREE char *place = xasprintf("%s/" BELOW, t->dir);
	int rc = write_options(t, false, dir_fd, &options, e);
	if (rc == 0 && options.len > OPTIONS_MAX)
		rc = err_set(e, E_TOOBIG, "the image has too many layers to mount; squash it");
	if (rc == 0 && ((mkdir(place, 0755) != 0 && errno != EEXIST) || mount("overlay", place, "overlay", MS_RDONLY, buf_cstr(&options)) != 0))
		rc = err_sys(e, "mount the lowest layers of the image on '%s' (overlayfs)", place);
	return rc;
}

/* Fallback without overlayfs: copies the layers on top of each other. */
static int copy_layers(const struct tree *t, const char *root, struct err *e)
{
	AUTO_MOUNTFD struct mountfd copy = MOUNTFD_NONE;
	AUTO_FD int fd = open(root, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int rc = fd < 0 ? err_sys(e, "open '%s'", root) : 0;
	for (size_t i = 0; i < t->count && rc == 0; i++)
		rc = copy_layer(t->layers[i], fd, e);
	if (rc == 0)
		rc = mountfd_copy(AT_FDCWD, root, 0, -1, &copy, e);        /* pivot_root needs a mount */
	return rc != 0 ? rc : mountfd_put(&copy, fd, root, e);
}

static int make_dirs(const char *dir, struct err *e)
{
	static const char *const names[] = { "", "/upper", "/work", "/root" };
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		AUTO_FREE char *path = xasprintf("%s%s", dir, names[i]);
		if (mkdir(path, 0755) != 0 && errno != EEXIST)
			return err_sys(e, "create '%s'", path);
	}
	return 0;
}

/* Builds the options. If the list is too long, mounts its lower half first. */
static int fit(struct tree *t, int dir_fd, struct buf *options, struct err *e)
{
	const size_t low = t->count / 2;
	const struct tree lower = { t->layers, low, t->dir, false };
	int rc = write_options(t, false, dir_fd, options, e);
	if (rc != 0 || options->len + strlen("upperdir=/proc/self/fd/000/upper,workdir=/proc/self/fd/000/work,volatile,") < OPTIONS_MAX)
		return rc;
	buf_reset(options);
	t->layers += low;
	t->count -= low;
	rc = mount_below(&lower, dir_fd, e);
	return rc != 0 ? rc : write_options(t, true, dir_fd, options, e);
}

static bool mount_as(const char *root, int dir_fd, const struct buf *lower, bool forgets)
{
	AUTO_FREE char *options = xasprintf("%s,upperdir=/proc/self/fd/%d/upper,workdir=/proc/self/fd/%d/work%s", (const char *)lower->data, dir_fd, dir_fd,
					    forgets ? ",volatile" : "");
	/* volatile needs Linux 5.10 */
	return mount("overlay", root, "overlay", 0, options) == 0 || (forgets && mount_as(root, dir_fd, lower, false));
}

/* A volatile mount leaves a mark that forbids the next one, as after a restart of the container. */
static void unmark_volatile(int dir_fd)
{
	if (unlinkat(dir_fd, "work/work/incompat/volatile/dirty", 0) == 0)
		(void)unlinkat(dir_fd, "work/work/incompat/volatile", AT_REMOVEDIR);
}

int tree_mount(const struct tree *t, struct err *e)
{
	struct tree top = *t;
	AUTO_BUF struct buf options = BUF_INIT;
	AUTO_FREE char *root = xasprintf("%s/root", t->dir);
	int rc = make_dirs(t->dir, e);
	if (rc != 0)
		return rc;
	AUTO_FD int dir_fd = open(t->dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	rc = dir_fd < 0 ? err_sys(e, "open '%s'", t->dir) : fit(&top, dir_fd, &options, e);
	if (rc == 0 && t->forgets)
		unmark_volatile(dir_fd);
	if (rc != 0 || mount_as(root, dir_fd, &options, t->forgets))
		return rc;
	bool absent = errno == ENODEV || errno == EINVAL || errno == EPERM || errno == EOPNOTSUPP;
	return absent ? copy_layers(t, root, e) : err_sys(e, "mount the image's layers on '%s' (overlayfs)", root);
}

/* ---- idmapped layers ---- */

static bool mount_trial(const char *dir)
{
	return chdir(dir) == 0 && mount("overlay", "root", "overlay", 0, "lowerdir=lower,upperdir=upper,workdir=work") == 0;
}

/* Whether overlayfs works in dir, but not on an idmapped mount of it. */
static bool refuses_users(const char *dir, int users_fd)
{
	struct mountfd t = MOUNTFD_NONE;
	struct err ignored = { 0 };
	if (unshare(CLONE_NEWNS) != 0 || mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0 || !mount_trial(dir) || umount("root") != 0)
		return false;
	int place = open(dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	return place >= 0 && mountfd_copy(AT_FDCWD, dir, 0, users_fd, &t, &ignored) == 0 && mountfd_put(&t, place, dir, &ignored) == 0 &&
	       !mount_trial(dir) && errno == EINVAL;
}

bool tree_takes_users(const char *dir, int users_fd)
{
	static const char *const names[] = { "/work/work", "/work", "/upper", "/root", "/lower", "" };
	AUTO_FREE char *trial = xasprintf("%s/overlay-trial", dir);
	AUTO_FREE char *lower = xasprintf("%s/lower", trial);
	struct err ignored = { 0 };
	int status = 0;
	bool made = make_dirs(trial, &ignored) == 0 && (mkdir(lower, 0755) == 0 || errno == EEXIST);
	pid_t pid = made ? fork() : -1;
	if (pid == 0)
		_exit(refuses_users(trial, users_fd));
	if (pid > 0)
		while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
			;
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		AUTO_FREE char *path = xasprintf("%s%s", trial, names[i]);
		(void)rmdir(path);               /* some may not exist */
	}
	return !WIFEXITED(status) || WEXITSTATUS(status) == 0;
}
