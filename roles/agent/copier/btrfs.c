/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/btrfs.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/btrfs.h>
#include <linux/fs.h>
#include <linux/loop.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>

#include "net/base/file.h"
#include "roles/data/volume_names.h"
#include "roles/trees/room.h"
#include "roles/agent/copier/tool.h"

#define STEP_BYTES        (64 * MIB)
#define UNALLOCATED_BYTES (256 * MIB) /* for a further chunk of metadata */
#define SMALLEST_BYTES    (256 * MIB) /* to which the kernel shrinks a btrfs */
#define OPTIONS           "loop,noatime,nodiscard,X-fstrim.notrim"

/* The C libraries disagree on the type of a request. */
static int control(int fd, unsigned long request, void *arg)
{
	return (int)syscall(SYS_ioctl, fd, request, arg);
}

static int open_dir(int at, const char *path)
{
	return openat(at, path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/* ---- the file system ---- */

static bool is_in_kernel(void)
{
	AUTO_FD int context = (int)syscall(SYS_fsopen, "btrfs", 0); /* loads the module */
	return context >= 0;
}

int btrfs_check(struct err *e)
{
	AUTO_FD int loops = open("/dev/loop-control", O_RDWR | O_CLOEXEC);
	AUTO_FREE char *tool = file_program("btrfs"), *mkfs = file_program("mkfs.btrfs");
	if (!is_in_kernel())
		return err_set(e, E_UNSUPPORTED, "its kernel lacks btrfs");
	if (control(loops, LOOP_CTL_GET_FREE, NULL) < 0)
		return err_set(e, E_UNSUPPORTED, "it has no loop devices for btrfs");
	if (!tool || !mkfs)
		return err_set(e, E_NOTFOUND,
			       "the program btrfs is missing; install the package btrfs-progs on "
			       "all nodes");
	return 0;
}

static int64_t in_steps(int64_t bytes)
{
	return bytes / STEP_BYTES * STEP_BYTES;
}

int64_t btrfs_size_for(int64_t bytes)
{
	return in_steps(volume_pool_bytes(bytes));
}

int btrfs_make(const char *file, int64_t size, struct err *e)
{
	AUTO_FD int fd = open(file, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		return err_sys(e, "create '%s'", file);
	(void)control(fd, FS_IOC_SETFLAGS, &(int){ FS_NOCOW_FL }); /* if the disk has btrfs too */
	if (room_check(fd, size, e) != 0)
		return e->code;
	if (fallocate(fd, 0, 0, size) != 0)
		return err_sys(e, "allocate '%s'", file);
	if (tool_run(TOOL_WORDS("mkfs.btrfs", "--quiet", "--nodiscard", "--metadata", "single",
				file),
		     e) != 0)
		return e->code;
	return fsync(fd) != 0 || file_sync_parent(file) != 0 ? err_sys(e, "write '%s'", file) : 0;
}

bool btrfs_is_mounted(const char *top)
{
	AUTO_FD int fd = open_dir(AT_FDCWD, top);
	struct stat own, above;
	return fstat(fd, &own) == 0 && fstatat(fd, "..", &above, 0) == 0 &&
	       own.st_dev != above.st_dev;
}

static int open_device(int top_fd, struct btrfs_ioctl_dev_info_args *out)
{
	*out = (struct btrfs_ioctl_dev_info_args){ .devid = 1 };
	return control(top_fd, BTRFS_IOC_DEV_INFO, out) != 0
		       ? -1
		       : open((const char *)out->path, O_RDONLY | O_CLOEXEC);
}

/* mount(8) reuses the file's loop device if it has one, so the file is never mounted twice. */
int btrfs_mount(const char *file, const char *top, struct err *e)
{
	struct btrfs_ioctl_dev_info_args device;
	if (tool_run(TOOL_WORDS("mount", "-n", "-t", "btrfs", "-o", OPTIONS, file, top), e) != 0)
		return e->code;
	AUTO_FD int top_fd = open_dir(AT_FDCWD, top), loop = open_device(top_fd, &device);
	(void)control(loop, LOOP_SET_DIRECT_IO, (void *)1); /* or else pages are cached twice */
	return 0;
}

static int64_t bytes_to_add(int file_fd, const struct statvfs *fs,
			    const struct btrfs_ioctl_dev_info_args *device, int64_t least_bytes)
{
	const int64_t size = (int64_t)device->total_bytes;
	const int64_t used = (int64_t)((fs->f_blocks - fs->f_bfree) * fs->f_frsize);
	int64_t more = in_steps(
		MAX(btrfs_size_for(used), (int64_t)(device->bytes_used + UNALLOCATED_BYTES)) -
		size);
	/* Room that no file needs yet must not fill the disk. */
	const int64_t promised = in_steps(least_bytes + UNALLOCATED_BYTES - size);
	if (promised > MAX(more, (int64_t)0) && room_check(file_fd, 2 * promised, NULL) == 0)
		return promised;
	while (more > 0 && room_check(file_fd, more, NULL) != 0)
		more = in_steps(more / 2);
	return MAX(more, (int64_t)0);
}

/* As after btrfs_shrink, or `fstrim --all`. */
static bool has_holes(const struct stat *file)
{
	return file->st_blocks * 512 < file->st_size;
}

int btrfs_grow(const char *file, const char *top, int64_t least_bytes, struct err *e)
{
	struct btrfs_ioctl_dev_info_args device;
	struct statvfs fs;
	struct stat st;
	AUTO_FD int fd = open(file, O_RDWR | O_CLOEXEC), top_fd = open_dir(AT_FDCWD, top);
	if (flock(fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
		return 0; /* it is shrinking */
	AUTO_FD int loop = open_device(top_fd, &device);
	if (loop < 0 || fstat(fd, &st) != 0 || fstatvfs(top_fd, &fs) != 0)
		return err_sys(e, "measure '%s'", top);
	const int64_t more = bytes_to_add(fd, &fs, &device, least_bytes);
	if ((more > 0 || has_holes(&st)) &&
	    (fallocate(fd, 0, 0, (int64_t)device.total_bytes + more) != 0 || fsync(fd) != 0))
		return err_sys(e, "allocate '%s'", file);
	if (more > 0 && (control(loop, LOOP_SET_CAPACITY, NULL) != 0 ||
			 control(top_fd, BTRFS_IOC_RESIZE,
				 &(struct btrfs_ioctl_vol_args){ .name = "max" }) != 0))
		return err_sys(e, "enlarge '%s'", top);
	return 0;
}

/* The file is cut last, so after a crash it is only larger than its file system. */
int btrfs_shrink(const char *file, const char *top, struct err *e)
{
	struct btrfs_ioctl_dev_info_args device;
	struct btrfs_ioctl_vol_args resize = { 0 };
	struct stat st;
	AUTO_FD int fd = open(file, O_RDWR | O_CLOEXEC), top_fd = open_dir(AT_FDCWD, top);
	AUTO_FD int loop = flock(fd, LOCK_EX) == 0 ? open_device(top_fd, &device) : -1;
	if (loop < 0 || fstat(fd, &st) != 0)
		return err_sys(e, "measure '%s'", top);
	const int64_t size =
		MAX(in_steps((int64_t)device.bytes_used) + 2 * STEP_BYTES, (int64_t)SMALLEST_BYTES);
	(void)snprintf(resize.name, sizeof(resize.name), "%lld", (long long)size);
	if (st.st_size - size >= 2 * STEP_BYTES &&
	    (control(top_fd, BTRFS_IOC_RESIZE, &resize) != 0 || syncfs(top_fd) != 0 ||
	     ftruncate(fd, size) != 0 || control(loop, LOOP_SET_CAPACITY, NULL) != 0))
		return err_sys(e, "shrink '%s'", top);
	if (fstat(fd, &st) == 0 && !has_holes(&st) &&
	    control(top_fd, FITRIM, &(struct fstrim_range){ .len = UINT64_MAX }) != 0)
		return err_sys(e, "free the unused blocks of '%s'", top);
	return 0;
}

int btrfs_sync(const char *top, struct err *e)
{
	AUTO_FD int fd = open_dir(AT_FDCWD, top);
	return fd < 0 || syncfs(fd) != 0 ? err_sys(e, "write '%s' to the disk", top) : 0;
}

void btrfs_reclaim(const char *top)
{
	AUTO_FD int fd = open_dir(AT_FDCWD, top);
	(void)control(fd, BTRFS_IOC_SYNC, NULL); /* else that begins within a minute */
}

/* ---- subvolumes ---- */

static bool change(const char *top, unsigned long request, const char *name)
{
	AUTO_FD int fd = open_dir(AT_FDCWD, top);
	struct btrfs_ioctl_vol_args args = { 0 };
	return fd >= 0 && str_put(args.name, sizeof(args.name), str_of(name)) &&
	       control(fd, request, &args) == 0;
}

int btrfs_create(const char *top, const char *name, struct err *e)
{
	return change(top, BTRFS_IOC_SUBVOL_CREATE, name) ? 0
							  : err_sys(e, "create '%s/%s'", top, name);
}

int btrfs_delete(const char *top, const char *name, struct err *e)
{
	return change(top, BTRFS_IOC_SNAP_DESTROY, name) ? 0
							 : err_sys(e, "delete '%s/%s'", top, name);
}

int btrfs_snapshot(const char *top, const char *of, const char *name, bool writable, struct err *e)
{
	AUTO_FD int fd = open_dir(AT_FDCWD, top), source = open_dir(fd, of);
	struct btrfs_ioctl_vol_args_v2 args = { .fd = source,
						.flags = writable ? 0 : BTRFS_SUBVOL_RDONLY };
	if (source < 0 || !str_put(args.name, sizeof(args.name), str_of(name)) ||
	    control(fd, BTRFS_IOC_SNAP_CREATE_V2, &args) != 0)
		return err_sys(e, "take a snapshot of '%s/%s'", top, of);
	return 0;
}

char *btrfs_find_nested(const char *dir)
{
	AUTO_FD int fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	AUTO_FREE struct btrfs_ioctl_get_subvol_rootref_args *all = xcalloc(1, sizeof(*all));
	AUTO_FREE struct btrfs_ioctl_ino_lookup_user_args *one = xcalloc(1, sizeof(*one));
	for (bool more = true; more;) {
		all->num_items = 0;
		more = control(fd, BTRFS_IOC_GET_SUBVOL_ROOTREF, all) != 0 && errno == EOVERFLOW;
		for (size_t i = 0; i < all->num_items; i++) {
			memset(one, 0, sizeof(*one));
			one->dirid = all->rootref[i].dirid;
			one->treeid = all->rootref[i].treeid;
			if (control(fd, BTRFS_IOC_INO_LOOKUP_USER, one) ==
			    0) /* else it is elsewhere */
				return xasprintf("%s%s", one->path, one->name);
		}
	}
	return NULL;
}

/* The transaction that has last changed one of its inodes; 0: unknown. */
static uint64_t last_change(int top_fd, const char *name)
{
	AUTO_FD int fd = open_dir(top_fd, name);
	struct btrfs_ioctl_get_subvol_info_args info = { 0 };
	return control(fd, BTRFS_IOC_GET_SUBVOL_INFO, &info) == 0 ? info.ctransid : 0;
}

bool btrfs_is_unchanged(const char *top, const char *name, const char *snapshot)
{
	AUTO_FD int fd = open_dir(AT_FDCWD, top);
	const uint64_t then = last_change(fd, snapshot);
	struct statvfs fs;
	if (fstatvfs(fd, &fs) != 0 || fs.f_flag & ST_RDONLY)
		return false; /* as after an error of the disk, which the snapshot then reports */
	/* A write counts only once it has left the cache. */
	return then != 0 && last_change(fd, name) == then && syncfs(fd) == 0 &&
	       last_change(fd, name) == then;
}
