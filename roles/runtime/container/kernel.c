/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Kernel file systems, see kernel.h. The path lists are Docker's. /proc and /sys are fresh mounts
 * that we hold by descriptor. Paths to mask, make read-only or write are resolved from those
 * descriptors without following symlinks, so they cannot be redirected (CVE-2019-19921, 2023-27561,
 * 2025-52881). Files are masked with a null device that we created ourselves (CVE-2025-31133).
 */
#include "roles/runtime/container/kernel.h"

#include <dirent.h>
#include <errno.h>
#include <libgen.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include "net/base/str.h"
#include "roles/runtime/container/paths.h"
#include "roles/runtime/container/mountfd.h"
#include "roles/runtime/container/users.h"

#define SHM_BYTES_DEFAULT (64 * MIB)
#define TTY_GROUP 5
#define DEVICE_DEPTH_MAX 8

/* ---- the file systems ---- */

/* Mounts on a real directory of the image; a symlink could lead out of the container's root. */
static int mount_at(int root_fd, const char *path, struct mountfd *t, struct err *e)
{
	(void)mkdirat(root_fd, path, 0755);      /* usually exists already */
	AUTO_FD int place_fd = paths_open_plain(root_fd, path, O_PATH | O_DIRECTORY);
	if (place_fd < 0)
		return err_sys(e, "the image's '/%s' cannot be used, it must be a directory", path);
	return mountfd_put(t, place_fd, path, e);
}

static int mount_new(int root_fd, const char *path, const char *type, unsigned attributes, const char *options, struct mountfd *out, struct err *e)
{
	int rc = mountfd_new(type, attributes, options, out, e);
	return rc != 0 ? rc : mount_at(root_fd, path, out, e);
}

/* Mounts the container's group of one hierarchy. */
static int mount_cgroup(const dcos_ContainerSpec *s, const char *mount, int place_fd, struct err *e)
{
	AUTO_FREE char *group = xasprintf("%s%s", mount, s->cgroup);
	AUTO_MOUNTFD struct mountfd t = MOUNTFD_NONE;
	int rc = mountfd_copy(AT_FDCWD, group, MOUNTFD_QUIET | (s->privileged ? 0 : MOUNTFD_READ_ONLY), -1, &t, e);
	return rc != 0 ? rc : mountfd_put(&t, place_fd, group, e);
}

/* Mounts /sys/fs/cgroup. Multiple hierarchies become subdirectories named as on the host. */
static int mount_cgroups(const dcos_ContainerSpec *s, const struct cgroup_host *h, int sys_fd, struct err *e)
{
	AUTO_MOUNTFD struct mountfd top = MOUNTFD_NONE;
	const char *mounts[CGROUP_HIERARCHIES_MAX];
	size_t n = cgroup_hierarchies(h, mounts);
	AUTO_FD int place_fd = paths_open_plain(sys_fd, "fs/cgroup", O_PATH | O_DIRECTORY);
	if (place_fd < 0)
		return 0;                        /* kernel without cgroups */
	if (n == 1 && mounts[0] == h->v2)
		return mount_cgroup(s, mounts[0], place_fd, e);
	int rc = mountfd_new("tmpfs", MOUNTFD_QUIET, "mode=755,size=64k", &top, e);
	if (rc == 0)
		rc = mountfd_put(&top, place_fd, "/sys/fs/cgroup", e);
	for (size_t i = 0; i < n && rc == 0; i++) {
		AUTO_FREE char *copy = xstrdup(mounts[i]);
		const char *name = basename(copy);
		(void)mkdirat(top.fd, name, 0755);       /* the open below reports a failure */
		AUTO_FD int fd = openat(top.fd, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
		rc = fd < 0 ? err_sys(e, "create a directory for cgroups") : mount_cgroup(s, mounts[i], fd, e);
	}
	return rc != 0 ? rc : mountfd_change(top.fd, MOUNTFD_READ_ONLY | MOUNTFD_QUIET, e);
}

/* ---- /proc and /sys ---- */

/* Remounts sensitive parts of /proc read-only. Missing ones are skipped. */
static int protect(int proc_fd, struct err *e)
{
	static const char *const names[] = { "bus", "fs", "irq", "sys", "sysrq-trigger" };
	int rc = 0;
	for (size_t i = 0; i < ARRAY_LEN(names) && rc == 0; i++) {
		AUTO_MOUNTFD struct mountfd t = MOUNTFD_NONE;
		AUTO_FD int fd = paths_open_plain(proc_fd, names[i], O_PATH);
		if (fd < 0)
			continue;
		rc = mountfd_copy(fd, "", MOUNTFD_READ_ONLY | MOUNTFD_QUIET, -1, &t, e);
		if (rc == 0)
			rc = mountfd_put(&t, fd, names[i], e);
	}
	return rc;
}

/* The masks: /dev/null for files, an empty tmpfs for directories. */
struct cover {
	int null_fd;
	struct mountfd empty;
	bool used;                       /* `empty` is attached, so it can be cloned */
};

static int mask_one(struct cover *c, int dir_fd, const char *name, struct err *e)
{
	struct stat st;
	AUTO_MOUNTFD struct mountfd t = MOUNTFD_NONE;
	AUTO_FD int fd = paths_open_plain(dir_fd, name, O_PATH);
	if (fd < 0 || fstat(fd, &st) != 0)
		return 0;
	if (S_ISDIR(st.st_mode) && !c->used) {
		c->used = true;
		return mountfd_put(&c->empty, fd, name, e);
	}
	int rc = mountfd_copy(S_ISDIR(st.st_mode) ? c->empty.fd : c->null_fd, "", MOUNTFD_READ_ONLY | MOUNTFD_NO_SUID | MOUNTFD_NO_EXEC, -1, &t, e);
	return rc != 0 ? rc : mountfd_put(&t, fd, name, e);
}

static int open_cover(int dev_fd, struct cover *c, struct err *e)
{
	struct stat st;
	c->null_fd = openat(dev_fd, "null", O_PATH | O_NOFOLLOW | O_CLOEXEC);
	if (c->null_fd < 0 || fstat(c->null_fd, &st) != 0 || !S_ISCHR(st.st_mode) || st.st_rdev != makedev(1, 3))
		return err_set(e, E_IO, "/dev/null is not the null device");
	return mountfd_new("tmpfs", MOUNTFD_READ_ONLY | MOUNTFD_QUIET, "size=4k", &c->empty, e);
}

/* Masks each core's thermal throttle counters, a side channel to other containers. */
static int mask_cores(struct cover *c, int sys_fd, struct err *e)
{
	int rc = 0;
	for (int core = 0; rc == 0; core++) {
		char name[64];
		(void)snprintf(name, sizeof(name), "devices/system/cpu/cpu%d", core);
		AUTO_FD int fd = paths_open_plain(sys_fd, name, O_PATH);
		if (fd < 0)
			break;
		rc = mask_one(c, fd, "thermal_throttle", e);
	}
	return rc;
}

static int mask(int proc_fd, int sys_fd, int dev_fd, struct err *e)
{
	static const char *const of_proc[] = { "acpi", "asound", "interrupts", "kcore", "keys", "key-users", "latency_stats", "sched_debug", "scsi",
					       "timer_list", "timer_stats" };
	static const char *const of_sys[] = { "firmware", "devices/virtual/powercap" };
	struct cover c = { .null_fd = -1, .empty = MOUNTFD_NONE };
	int rc = open_cover(dev_fd, &c, e);
	for (size_t i = 0; i < ARRAY_LEN(of_proc) && rc == 0; i++)
		rc = mask_one(&c, proc_fd, of_proc[i], e);
	for (size_t i = 0; i < ARRAY_LEN(of_sys) && rc == 0; i++)
		rc = mask_one(&c, sys_fd, of_sys[i], e);
	if (rc == 0)
		rc = mask_cores(&c, sys_fd, e);
	if (c.null_fd >= 0)
		(void)close(c.null_fd);
	mountfd_close(&c.empty);
	return rc;
}

/*
 * Sets a sysctl such as "net.core.somaxconn=1024". Refuses net.* on the host's network, where it
 * would change the whole machine permanently.
 */
static int set_sysctl(const dcos_ContainerSpec *s, int proc_fd, int users_fd, const char *text, struct err *e)
{
	if (cstr_starts(text, "net.") && !s->netns)
		return err_set(e, E_INVALID,
			       "sysctl '%s' would change the whole machine because the container "
			       "uses the host's network; use a container network, or set the "
			       "sysctl on the machine",
			       text);
	AUTO_FREE char *path = xasprintf("sys/%s", text);
	char *value = strchr(path, '=');
	*value++ = '\0';
	for (char *at = path; *at; at++)
		*at = *at == '.' ? '/' : *at;
	AUTO_FD int fd = paths_open_plain(proc_fd, path, O_WRONLY);
	bool names_groups = users_fd >= 0 && cstr_eq(path, "sys/net/ipv4/ping_group_range");
	if (fd < 0 || (names_groups ? users_write(users_fd, fd, value) : write(fd, value, strlen(value))) < 0)
		return err_sys(e, "set sysctl '%s'", text);
	return 0;
}

/* ---- /dev ---- */

static int make_node(int dev_fd, const char *name, mode_t mode, dev_t number, struct err *e)
{
	return mknodat(dev_fd, name, mode, number) != 0 && errno != EEXIST ? err_sys(e, "create device '%s'", name) : 0;
}

/* Copies the host's device nodes for a privileged container. Skips other mounts like /dev/pts. */
static int copy_nodes(int from, int to, dev_t device, int depth, struct err *e)
{
	DIR *d = fdopendir(from);
	struct dirent *de;
	int rc = d ? 0 : err_sys(e, "list the host's devices");
	while (rc == 0 && (de = readdir(d))) {
		struct stat st;
		if (de->d_name[0] == '.' || fstatat(from, de->d_name, &st, AT_SYMLINK_NOFOLLOW) != 0 || st.st_dev != device)
			continue;
		if (S_ISCHR(st.st_mode) || S_ISBLK(st.st_mode))
			rc = make_node(to, de->d_name, st.st_mode, st.st_rdev, e);
		if (!S_ISDIR(st.st_mode) || depth == DEVICE_DEPTH_MAX)
			continue;
		(void)mkdirat(to, de->d_name, 0755);     /* the open below reports a failure */
		int below = openat(from, de->d_name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
		AUTO_FD int in = openat(to, de->d_name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
		if (below >= 0 && in >= 0)
			rc = copy_nodes(below, in, device, depth + 1, e);
		else if (below >= 0)
			(void)close(below);
	}
	if (d)
		(void)closedir(d);
	return rc;
}

static int copy_all_nodes(int dev_fd, struct err *e)
{
	struct stat st;
	int from = open("/dev", O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (from < 0 || fstat(from, &st) != 0)
		return err_sys(e, "open the host's /dev");
	return copy_nodes(from, dev_fd, st.st_dev, 0, e);
}

static int add_devices(const dcos_ContainerSpec *s, int root_fd, int dev_fd, struct err *e)
{
	int rc = 0;
	for (size_t i = 0; i < s->devices_count && rc == 0; i++) {
		const dcos_ContainerDevice *d = &s->devices[i];
		const char *below = cstr_starts(d->path, "/dev/") ? d->path + strlen("/dev") : NULL;
		AUTO_FREE char *path = xstrdup(below ? below : d->path);
		AUTO_FREE char *name = xstrdup(path);
		AUTO_FD int dir_fd = -1;
		rc = paths_make_dir(below ? dev_fd : root_fd, dirname(path), &dir_fd, e);
		if (rc == 0)
			rc = make_node(dir_fd, basename(name), d->mode, (dev_t)d->number, e);
	}
	return rc;
}

static int fill_dev(const dcos_ContainerSpec *s, int dev_fd, struct err *e)
{
	static const struct { const char *name; unsigned major, minor; } nodes[] = {
		{ "full", 1, 7 }, { "null", 1, 3 }, { "random", 1, 8 }, { "tty", 5, 0 }, { "urandom", 1, 9 }, { "zero", 1, 5 },
	};
	static const struct { const char *name, *to; } links[] = {
		{ "core", "/proc/kcore" }, { "fd", "/proc/self/fd" }, { "ptmx", "pts/ptmx" }, { "stderr", "/proc/self/fd/2" },
		{ "stdin", "/proc/self/fd/0" }, { "stdout", "/proc/self/fd/1" },
	};
	static const char *const dirs[] = { "mqueue", "pts", "shm" };
	int rc = 0;
	for (size_t i = 0; i < ARRAY_LEN(nodes) && rc == 0; i++)
		rc = make_node(dev_fd, nodes[i].name, S_IFCHR | 0666, makedev(nodes[i].major, nodes[i].minor), e);
	for (size_t i = 0; i < ARRAY_LEN(links) && rc == 0; i++)
		/* not every kernel has kcore */
		if ((i > 0 || access(links[i].to, F_OK) == 0) && symlinkat(links[i].to, dev_fd, links[i].name) != 0)
			rc = err_sys(e, "create symlink '/dev/%s'", links[i].name);
	for (size_t i = 0; i < ARRAY_LEN(dirs) && rc == 0; i++)
		if (mkdirat(dev_fd, dirs[i], 0755) != 0)
			rc = err_sys(e, "create '/dev/%s'", dirs[i]);
	return rc != 0 || !s->privileged ? rc : copy_all_nodes(dev_fd, e);
}

void kernel_shm_options(const dcos_ContainerSpec *s, char out[64])
{
	long long bytes = s->has_shm_bytes && s->shm_bytes >= 0 ? s->shm_bytes : SHM_BYTES_DEFAULT;
	(void)snprintf(out, 64, "mode=1777,size=%lld", bytes);
}

/* Mounts /dev/pts, /dev/shm and, if the kernel has POSIX message queues, /dev/mqueue. */
static int mount_in_dev(const dcos_ContainerSpec *s, int dev_fd, struct err *e)
{
	AUTO_MOUNTFD struct mountfd pts = MOUNTFD_NONE, shm = MOUNTFD_NONE, mqueue = MOUNTFD_NONE;
	char pts_options[80], shm_options[64];
	struct err ignored = { 0 };
	(void)snprintf(pts_options, sizeof(pts_options), "newinstance,ptmxmode=0666,mode=0620,gid=%u",
		       users_outside(s->rights ? s->rights->users : 0, TTY_GROUP));
	kernel_shm_options(s, shm_options);
	int rc = mount_new(dev_fd, "pts", "devpts", MOUNTFD_NO_SUID | MOUNTFD_NO_EXEC, pts_options, &pts, e);
	if (rc == 0)
		rc = mount_new(dev_fd, "shm", "tmpfs", MOUNTFD_QUIET, shm_options, &shm, e);
	if (rc == 0 && mount_new(dev_fd, "mqueue", "mqueue", MOUNTFD_QUIET, NULL, &mqueue, &ignored) != 0)
		(void)unlinkat(dev_fd, "mqueue", AT_REMOVEDIR);
	return rc;
}

int kernel_mounts(const dcos_ContainerSpec *s, const struct cgroup_host *h, int root_fd, int users_fd, struct err *e)
{
	AUTO_MOUNTFD struct mountfd proc = MOUNTFD_NONE, sys = MOUNTFD_NONE, dev = MOUNTFD_NONE;
	mode_t mask_before = umask(0);
	int rc = mount_new(root_fd, "proc", "proc", MOUNTFD_QUIET, NULL, &proc, e);
	if (rc == 0)
		rc = mount_new(root_fd, "sys", "sysfs", MOUNTFD_QUIET | (s->privileged ? 0 : MOUNTFD_READ_ONLY), NULL, &sys, e);
	if (rc == 0)
		rc = mount_cgroups(s, h, sys.fd, e);
	if (rc == 0)
		rc = mountfd_new("tmpfs", MOUNTFD_NO_SUID | MOUNTFD_NO_EXEC, s->privileged ? "mode=755,size=1m" : "mode=755,size=64k", &dev, e);
	if (rc == 0)
		rc = fill_dev(s, dev.fd, e);
	if (rc == 0)
		rc = mount_at(root_fd, "dev", &dev, e);
	if (rc == 0)
		rc = add_devices(s, root_fd, dev.fd, e);
	if (rc == 0)
		rc = mount_in_dev(s, dev.fd, e);
	for (size_t i = 0; i < s->sysctls_count && rc == 0; i++)
		rc = set_sysctl(s, proc.fd, users_fd, s->sysctls[i], e);
	if (rc == 0 && !s->privileged)
		rc = mask(proc.fd, sys.fd, dev.fd, e);
	if (rc == 0 && !s->privileged)
		rc = protect(proc.fd, e);
	(void)umask(mask_before);
	return rc;
}
