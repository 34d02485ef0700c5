/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/container/mountfd.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/mount.h>
#include <stdio.h>
#include <sys/syscall.h>

#include "net/base/str.h"

void mountfd_close(struct mountfd *t)
{
	if (t->fd >= 0)
		(void)close(MOVE_FD(t->fd));
}

/* "name=value" or "name" */
static int set_option(int context, struct str option)
{
	char name[32], value[64];
	struct str rest = option;
	if (!str_put(name, sizeof(name), str_cut(&rest, '=')) || !str_put(value, sizeof(value), rest.p ? rest : STR("")))
		return -1;
	return (int)syscall(SYS_fsconfig, context, rest.p ? FSCONFIG_SET_STRING : FSCONFIG_SET_FLAG, name, rest.p ? value : NULL, 0);
}

int mountfd_new(const char *type, unsigned attributes, const char *options, struct mountfd *out, struct err *e)
{
	struct str rest = str_of(options);
	AUTO_FD int context = (int)syscall(SYS_fsopen, type, FSOPEN_CLOEXEC);
	int rc = context < 0 ? -1 : (int)syscall(SYS_fsconfig, context, FSCONFIG_SET_STRING, "source", type, 0);
	while (rest.p && rc == 0)
		rc = set_option(context, str_cut(&rest, ','));
	if (rc == 0)
		rc = (int)syscall(SYS_fsconfig, context, FSCONFIG_CMD_CREATE, NULL, NULL, 0);
	int fd = rc == 0 ? (int)syscall(SYS_fsmount, context, FSMOUNT_CLOEXEC, attributes) : -1;
	if (fd < 0)
		return err_sys(e, "create a file system of type %s (%s)", type, options ? options : "no options");
	*out = (struct mountfd){ .fd = fd };
	return 0;
}

int mountfd_options(const char *path, const char *options, struct err *e)
{
	struct str rest = str_of(options);
	AUTO_FD int context = (int)syscall(SYS_fspick, AT_FDCWD, path, FSPICK_CLOEXEC);
	int rc = context < 0 ? -1 : 0;
	while (rest.p && rc == 0)
		rc = set_option(context, str_cut(&rest, ','));
	if (rc == 0)
		rc = (int)syscall(SYS_fsconfig, context, FSCONFIG_CMD_RECONFIGURE, NULL, NULL, 0);
	return rc == 0 ? 0 : err_sys(e, "mount '%s' with the options %s", path, options);
}

static int set_attributes(int fd, unsigned attributes, int users_fd, bool below)
{
	struct mount_attr attr = { .attr_set = attributes };
	if (users_fd >= 0) {
		attr.attr_set |= MOUNT_ATTR_IDMAP;
		attr.userns_fd = (uint64_t)users_fd;
	}
	if (attr.attr_set == 0)
		return 0;
	return (int)syscall(SYS_mount_setattr, fd, "", AT_EMPTY_PATH | (below ? AT_RECURSIVE : 0), &attr, sizeof(attr));
}

int mountfd_copy(int at, const char *path, unsigned attributes, int users_fd, struct mountfd *out, struct err *e)
{
	AUTO_MOUNTFD struct mountfd t = { .fd = (int)syscall(SYS_open_tree, at, path, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_EMPTY_PATH | AT_RECURSIVE) };
	if (t.fd < 0)
		return err_sys(e, "clone '%s' for a bind mount", path);
	if (set_attributes(t.fd, attributes, users_fd, true) != 0) {
		if (errno != ENOSYS || users_fd >= 0)
			return err_sys(e, "set the attributes of a mount of '%s'", path);
		t.late = attributes;
	}
	*out = (struct mountfd){ .fd = MOVE_FD(t.fd), .late = t.late };
	return 0;
}

bool mountfd_takes_users(const char *path, int users_fd)
{
	AUTO_FD int fd = (int)syscall(SYS_open_tree, AT_FDCWD, path, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC);
	return fd >= 0 && set_attributes(fd, 0, users_fd, false) == 0;
}

/* Fallback for old kernels: remounts with mount(2) through /proc/self/fd. */
static int change_by_name(int fd, unsigned attributes)
{
	char name[32];
	(void)snprintf(name, sizeof(name), "/proc/self/fd/%d", fd);
	return (int)syscall(SYS_mount, NULL, name, NULL, MS_BIND | MS_REMOUNT | (unsigned long)attributes, NULL);
}

int mountfd_put(struct mountfd *t, int place_fd, const char *what, struct err *e)
{
	if (syscall(SYS_move_mount, t->fd, "", place_fd, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH) != 0)
		return err_sys(e, "mount %s", what);
	if (t->late && change_by_name(t->fd, t->late) != 0)
		return err_sys(e, "set the attributes of the mount of %s", what);
	t->late = 0;
	return 0;
}

int mountfd_change(int fd, unsigned attributes, struct err *e)
{
	if (set_attributes(fd, attributes, -1, false) == 0 || (errno == ENOSYS && change_by_name(fd, attributes) == 0))
		return 0;
	return err_sys(e, "set the attributes of a mount");
}
