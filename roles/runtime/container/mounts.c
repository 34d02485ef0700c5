/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Builds a container's file system in its first process, before exec (see container.h). Order: the
 * image's layers, the kernel file systems (kernel.c), and last whatever others can write to:
 * sandbox and volumes. paths.c resolves paths in the image; mountfd.c creates the mounts.
 */
#include "roles/runtime/container/container.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/magic.h>
#include <stdio.h>
#include <sys/fsuid.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>

#include "net/base/buf.h"
#include "net/base/file.h"
#include "net/base/map.h"
#include "net/base/read_whole.h"
#include "net/base/str.h"
#include "net/resolv.h"
#include "roles/runtime/container/file_tree.h"
#include "roles/runtime/container/fill.h"
#include "roles/runtime/container/kernel.h"
#include "roles/runtime/container/merge.h"
#include "roles/runtime/container/paths.h"
#include "roles/runtime/container/mountfd.h"
#include "roles/runtime/container/tree.h"
#include "roles/runtime/container/users.h"
#include "roles/node/machine/versions.h"

/* Mounts over a host path in our own mount namespace. */
static int put_over(const char *path, struct mountfd *t, struct err *e)
{
	AUTO_FD int fd = open(path, O_PATH | O_CLOEXEC);
	return fd < 0 ? err_sys(e, "open '%s'", path) : mountfd_put(t, fd, path, e);
}

/* ---- the root ---- */

/* Covers dir with an idmapped mount of itself, so that its files have the container's ids. */
static int translate_ids(const char *dir, int users_fd, struct err *e)
{
	AUTO_MOUNTFD struct mountfd t = MOUNTFD_NONE;
	int rc = mountfd_copy(AT_FDCWD, dir, 0, users_fd, &t, e);
	return rc != 0 ? rc : put_over(dir, &t, e);
}

/* Idmaps each directory that contains layers, once. */
static int translate_layers(char *const *layers, size_t count, int users_fd, struct map *done, struct err *e)
{
	int rc = 0;
	for (size_t i = 0; i < count && rc == 0; i++) {
		AUTO_FREE char *copy = xstrdup(layers[i]);
		const char *dir = dirname(copy);
		if (!map_put_c(done, dir, done))
			rc = translate_ids(dir, users_fd, e);
	}
	return rc;
}

static int translate(const dcos_ContainerSpec *s, int users_fd, struct err *e)
{
	struct map done = { 0 };
	int rc = translate_ids(s->writable, users_fd, e);
	if (rc == 0)
		rc = translate_layers(s->layers, s->layers_count, users_fd, &done, e);
	for (size_t i = 0; i < s->mounts_count && rc == 0; i++)
		rc = translate_layers(s->mounts[i].layers, s->mounts[i].layers_count, users_fd, &done, e);
	map_fini(&done);
	return rc != 0 ? rc : users_own_files(s->rights->users, e);
}

/* Mounts the root image and the image volumes. */
static int mount_trees(const dcos_ContainerSpec *s, int *out_root_fd, struct err *e)
{
	int rc = 0;
	for (size_t i = 0; i < s->mounts_count && rc == 0; i++)
		if (s->mounts[i].layers_count > 0)
			rc = tree_mount(&(struct tree){ s->mounts[i].layers, s->mounts[i].layers_count, s->mounts[i].source, s->forgets }, e);
	if (rc == 0 && s->layers_count > 0)
		rc = tree_mount(&(struct tree){ s->layers, s->layers_count, s->writable, s->forgets }, e);
	if (rc != 0 || s->layers_count == 0)
		return rc;
	AUTO_FREE char *root = xasprintf("%s/root", s->writable);
	*out_root_fd = open(root, O_PATH | O_DIRECTORY | O_CLOEXEC);
	return *out_root_fd < 0 ? err_sys(e, "open '%s'", root) : 0;
}

int mounts_root(const dcos_ContainerSpec *spec, int users_fd, int *out_root_fd, struct err *e)
{
	*out_root_fd = -1;
	/* Later host mounts and unmounts propagate to us; ours do not propagate back. */
	if (mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) != 0)
		return err_sys(e, "detach the container's mounts from the host's");
	if (spec->writable && mkdir(spec->writable, 0755) != 0 && errno != EEXIST)
		return err_sys(e, "create '%s'", spec->writable);
	int rc = spec->writable && users_fd >= 0 ? translate(spec, users_fd, e) : 0;
	return rc != 0 ? rc : mount_trees(spec, out_root_fd, e);
}

/* ---- name service ---- */

static void read_host_file(const char *path, struct buf *out)
{
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	(void)read_whole(fd, out);       /* a missing file counts as empty */
}

/* Appends a newline unless the text is empty or already ends with one. */
static void end_line(struct buf *out)
{
	if (out->len > 0 && out->data[out->len - 1] != '\n')
		buf_puts(out, "\n");
}

/* Appends a resolv.conf line. As in Docker, a single "." means none. */
static void resolv_line(const char *word, char *const *rows, size_t count, struct buf *out)
{
	if (count == 0 || (count == 1 && strcmp(rows[0], ".") == 0))
		return;
	buf_puts(out, word);
	for (size_t i = 0; i < count; i++)
		buf_printf(out, " %s", rows[i]);
	buf_puts(out, "\n");
}

/* Builds resolv.conf from the spec's or the host's, replacing the lines that the spec overrides. */
static void resolv_conf(const dcos_ContainerSpec *s, struct buf *out)
{
	AUTO_BUF struct buf given = BUF_INIT;
	if (s->resolv_conf)
		buf_puts(&given, s->resolv_conf);
	else
		read_host_file("/etc/resolv.conf", &given);
	const bool replaced[RESOLV_OTHER + 1] = {
		[RESOLV_SERVER] = !s->resolv_conf && s->nameservers_count > 0,
		[RESOLV_SEARCH] = s->search_count > 0,
		[RESOLV_OPTIONS] = s->resolv_options_count > 0,
	};
	struct resolv_entry one;
	for (struct str rest = buf_view(&given); resolv_next(&rest, &one); )
		if (!replaced[one.kind])
			buf_printf(out, STR_FMT "\n", STR_ARG(one.line));
	for (size_t i = 0; !s->resolv_conf && i < s->nameservers_count; i++)
		buf_printf(out, "nameserver %s\n", s->nameservers[i]);
	resolv_line("search", s->search, s->search_count, out);
	resolv_line("options", s->resolv_options, s->resolv_options_count, out);
}

/* As in Docker: df and Java read it. One that the image has stays. */
static void link_mtab(int root_fd)
{
	AUTO_FD int etc_fd = paths_open(root_fd, "/etc", O_PATH | O_DIRECTORY);
	(void)!symlinkat("/proc/mounts", etc_fd, "mtab");
}

static int write_etc(const dcos_ContainerSpec *s, int root_fd, struct err *e)
{
	AUTO_BUF struct buf resolv = BUF_INIT, hosts = BUF_INIT;
	char host[256] = "", name[260];
	resolv_conf(s, &resolv);
	if (s->hosts)
		buf_puts(&hosts, s->hosts);
	else
		read_host_file("/etc/hosts", &hosts);
	if (hosts.len == 0)
		buf_puts(&hosts, "127.0.0.1 localhost");
	end_line(&hosts);
	for (size_t i = 0; i < s->more_hosts_count; i++)
		buf_printf(&hosts, "%s\n", s->more_hosts[i]);
	if (gethostname(host, sizeof(host) - 1) != 0)
		return err_sys(e, "read the host name");
	(void)snprintf(name, sizeof(name), "%s\n", host);
	int rc = paths_make_file(root_fd, "/etc/resolv.conf", buf_cstr(&resolv), resolv.len, e);
	if (rc == 0)
		rc = paths_make_file(root_fd, "/etc/hosts", buf_cstr(&hosts), hosts.len, e);
	if (rc == 0)
		rc = paths_make_file(root_fd, "/etc/hostname", name, strlen(name), e);
	link_mtab(root_fd);
	/* programs detect containers by this file */
	return rc != 0 ? rc : paths_make_file(root_fd, "/.dockerenv", "", 0, e);
}

/* ---- volumes and other mounts ---- */

/*
 * Refuses to mount over a directory of /proc. The container could then read what the runtime writes
 * there and forge what it reads (CVE-2025-52881).
 */
static int spare_proc(int place_fd, const char *path, struct err *e)
{
	struct stat st;
	struct statfs fs;
	if (fstat(place_fd, &st) != 0 || fstatfs(place_fd, &fs) != 0)
		return err_sys(e, "stat '%s' in the container", path);
	return fs.f_type == PROC_SUPER_MAGIC && S_ISDIR(st.st_mode)
		       ? err_set(e, E_INVALID,
				 "cannot mount on '%s', which is a directory of /proc; choose "
				 "another path",
				 path)
		       : 0;
}

/* Bind-mounts source_fd at `path`. root_fd -1: the host's root. */
static int bind(int root_fd, int users_fd, int source_fd, const char *path, bool read_only, struct err *e)
{
	struct stat st;
	AUTO_MOUNTFD struct mountfd t = MOUNTFD_NONE;
	AUTO_FD int place_fd = -1;
	if (source_fd < 0 || fstat(source_fd, &st) != 0)
		return err_sys(e, "mount on '%s'", path);
	int rc = mountfd_copy(source_fd, "", read_only ? MOUNTFD_READ_ONLY : 0, users_fd, &t, e);
	if (rc != 0)
		return err_wrap(e, "mount on '%s'", path);
	if (root_fd < 0)
		return put_over(path, &t, e);
	rc = paths_make_target(root_fd, path, S_ISDIR(st.st_mode), &place_fd, e);
	if (rc == 0)
		rc = spare_proc(place_fd, path, e);
	return rc != 0 ? rc : mountfd_put(&t, place_fd, path, e);
}

static int bind_path(int root_fd, int users_fd, const char *source, const char *path, bool read_only, struct err *e)
{
	AUTO_FD int fd = open(source, O_PATH | O_CLOEXEC);
	return fd < 0 ? err_sys(e, "mount '%s' on '%s'", source, path) : bind(root_fd, users_fd, fd, path, read_only, e);
}

/*
 * Opens a volume's source. Paths within a sandbox are resolved with the sandbox as root, since a
 * task may have left symlinks there. A missing directory is created for the sandbox's owner.
 */
static int open_source(const dcos_ContainerMount *m, int *out_fd, struct err *e)
{
	struct stat st;
	if (m->layers_count > 0) {
		AUTO_FREE char *root = xasprintf("%s/root", m->source);        /* see mount_trees */
		*out_fd = open(root, O_PATH | O_DIRECTORY | O_CLOEXEC);
		return *out_fd < 0 ? err_sys(e, "open '%s'", root) : 0;
	}
	AUTO_FD int top = open(m->within ? m->within : m->source, O_PATH | O_CLOEXEC);
	if (top < 0 && errno == ENOENT && !m->within)
		return err_set(e, E_NOTFOUND, "the host path '%s' of a volume does not exist; create it first",
			       m->source);
	if (top < 0 || fstat(top, &st) != 0)
		return err_sys(e, "mount '%s' on '%s'", m->within ? m->within : m->source, m->target);
	if (!m->within) {
		*out_fd = MOVE_FD(top);
		return 0;
	}
	*out_fd = paths_open(top, m->source, O_PATH);
	if (*out_fd >= 0)
		return 0;
	/* `top` is not idmapped, so the host's id of the container's root must not get onto it */
	uid_t root = (uid_t)setfsuid(geteuid());
	(void)setfsgid(getegid());
	int rc = paths_make_dir(top, m->source, out_fd, e);
	if (rc == 0)
		/* on failure root remains the owner */
		(void)!fchownat(*out_fd, "", st.st_uid, st.st_gid, AT_EMPTY_PATH);
	return rc == 0 && root != geteuid() ? users_own_files(root, e) : rc;
}

/*
 * Mounts a secret as an unlinked file on a ramfs, which never reaches disk or swap. The ramfs is
 * briefly mounted on /dev/shm, which exists on every host. give_mounts later sets the file's owner
 * and makes it read-only.
 */
static int bind_secret(const dcos_ContainerMount *m, int root_fd, struct err *e)
{
	static const char *const place = "/dev/shm", *const name = "/dev/shm/secret";
	if (mount("ramfs", place, "ramfs", MS_NOSUID | MS_NODEV | MS_NOEXEC, "mode=700") != 0)
		return err_sys(e, "mount a ramfs for the secret at '%s'", m->target);
	AUTO_FD int fd = open(name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0400);
	bool written = fd >= 0 && write(fd, m->secret->bytes, m->secret->size) == (ssize_t)m->secret->size &&
		       (!m->has_mode || fchmod(fd, m->mode & 0777) == 0);
	int rc = written ? bind(root_fd, -1, fd, m->target, false, e)
			 : err_sys(e, "write the secret at '%s'", m->target);
	(void)unlink(name);
	(void)umount2(place, MNT_DETACH);
	return rc;
}

static uint32_t root_of(const dcos_ContainerSpec *s) { return s->rights ? s->rights->users : 0; }

/* Likewise on a tmpfs. It stays writable until give_mounts, so that mount points can be made in it. */
static int bind_files(const dcos_ContainerMount *m, uint32_t root, int root_fd, struct err *e)
{
	static const char *const place = "/dev/shm";
	if (mount("tmpfs", place, "tmpfs", MS_NOSUID | MS_NODEV, "mode=700") != 0)
		return err_sys(e, "mount a tmpfs for the files at '%s'", m->target);
	AUTO_FD int top = open(place, O_PATH | O_DIRECTORY | O_CLOEXEC);
	int rc = file_tree_write(top, "files", m->files, root, e);
	AUTO_FD int fd = paths_open(top, "files", O_PATH);
	if (rc == 0)
		rc = bind(root_fd, -1, fd, m->target, false, e);
	(void)umount2(place, MNT_DETACH);
	return rc;
}

static int merge_into_source(const dcos_ContainerMount *m, uint32_t root, int users_fd, struct err *e)
{
	AUTO_MOUNTFD struct mountfd volume = MOUNTFD_NONE;
	if (mountfd_copy(AT_FDCWD, m->within ? m->within : m->source, MOUNTFD_NO_DEV, users_fd, &volume, e) != 0 ||
	    merge_files(volume.fd, m, root, e) != 0)
		return err_wrap(e, "put the app's files into the volume at '%s'", m->target);
	return 0;
}

static int bind_volume(const dcos_ContainerMount *m, uint32_t root, int root_fd, int users_fd, struct err *e)
{
	AUTO_FD int fd = -1;
	if (root_fd < 0 && access(m->target, F_OK) != 0 && errno == ENOENT)
		return err_set(e, E_NOTFOUND, "without an image, the containerPath '%s' must exist on the agent; "
			       "create it there, or use a relative path", m->target);
	if (m->secret)
		return bind_secret(m, root_fd, e);
	if (m->files && !m->source)
		return bind_files(m, root, root_fd, e);
	if (m->files && merge_into_source(m, root, users_fd, e) != 0)
		return e->code;
	int rc = open_source(m, &fd, e);
	return rc != 0 ? rc : bind(root_fd, m->layers_count > 0 ? -1 : users_fd, fd, m->target, m->read_only, e);
}

/*
 * With hidden_dir, a target in the sandbox is resolved with the sandbox as root. Otherwise a
 * symlink from a fetched archive could put a volume over /etc, where the task's user is looked up.
 * Returns the path within the sandbox; NULL: the target is resolved as usual.
 */
static char *confined_target(const dcos_ContainerSpec *s, const dcos_ContainerMount *m)
{
	if (!s->hidden_dir || !cstr_starts(m->target, s->sandbox))
		return NULL;
	char *rest = m->target + strlen(s->sandbox);
	return rest[0] == '/' ? rest : NULL;
}

int mounts_open_target(const dcos_ContainerSpec *s, const dcos_ContainerMount *m)
{
	if (!confined_target(s, m))
		return open(m->target, O_PATH | O_CLOEXEC);
	AUTO_FD int sandbox = open(s->sandbox, O_PATH | O_DIRECTORY | O_CLOEXEC);
	return paths_open(sandbox, confined_target(s, m), O_PATH);
}

static int bind_confined(const dcos_ContainerSpec *s, const dcos_ContainerMount *m, struct err *e)
{
	dcos_ContainerMount inside = *m;
	inside.target = confined_target(s, m);
	if (!inside.target)
		return bind_volume(m, 0, -1, -1, e);
	AUTO_FD int sandbox = open(s->sandbox, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (sandbox < 0)
		return err_sys(e, "open '%s'", s->sandbox);
	return bind_volume(&inside, 0, sandbox, -1, e);
}

static int mount_tmpfs(const dcos_ContainerTmpfs *row, uint32_t root, int root_fd, struct err *e)
{
	AUTO_MOUNTFD struct mountfd t = MOUNTFD_NONE;
	AUTO_FD int place_fd = -1;
	char options[128];
	int n = snprintf(options, sizeof(options), "mode=%o,uid=%u,gid=%u", row->has_mode ? row->mode : 01777, users_outside(root, row->uid),
			 users_outside(root, row->gid));
	if (row->has_size_bytes)
		(void)snprintf(options + n, sizeof(options) - (size_t)n, ",size=%lld", (long long)row->size_bytes);
	unsigned attributes = MOUNTFD_NO_SUID | MOUNTFD_NO_DEV | (row->exec ? 0 : MOUNTFD_NO_EXEC) | (row->read_only ? MOUNTFD_READ_ONLY : 0);
	int rc = mountfd_new("tmpfs", attributes, options, &t, e);
	if (rc == 0)
		rc = paths_make_dir(root_fd, row->path, &place_fd, e);
	if (rc == 0)
		rc = spare_proc(place_fd, row->path, e);
	return rc != 0 ? rc : mountfd_put(&t, place_fd, row->path, e);
}

/* Counts path components: 2 for "/a/b/". */
static int depth_of(const char *path)
{
	int depth = 0;
	for (struct str rest = str_of(path); rest.p; )
		depth += str_cut(&rest, '/').len > 0;
	return depth;
}

/* Mounts volumes by depth, so that /a never hides /a/b, whatever their order in the spec. */
static int bind_volumes(const dcos_ContainerSpec *s, int root_fd, int users_fd, struct err *e)
{
	int rc = 0, deepest = 0;
	for (size_t i = 0; i < s->mounts_count; i++)
		deepest = MAX(deepest, depth_of(s->mounts[i].target));
	for (size_t i = 0; i < s->tmpfs_count; i++)
		deepest = MAX(deepest, depth_of(s->tmpfs[i].path));
	for (int depth = 0; depth <= deepest; depth++) {
		for (size_t i = 0; i < s->tmpfs_count && rc == 0; i++)
			if (s->tmpfs[i].nested && depth_of(s->tmpfs[i].path) == depth)
				rc = mount_tmpfs(&s->tmpfs[i], root_of(s), root_fd, e);
		for (size_t i = 0; i < s->mounts_count && rc == 0; i++)
			if (depth_of(s->mounts[i].target) == depth)
				rc = s->hidden_dir ? bind_confined(s, &s->mounts[i], e)
						   : bind_volume(&s->mounts[i], root_of(s), root_fd, users_fd, e);
	}
	return rc;
}

static int fill_volumes(const dcos_ContainerSpec *s, int root_fd, int users_fd, struct err *e)
{
	int rc = 0;
	for (size_t i = 0; i < s->mounts_count && rc == 0; i++) {
		AUTO_FD int fd = -1;
		if (!s->mounts[i].fill && !s->mounts[i].heritage)
			continue;
		rc = open_source(&s->mounts[i], &fd, e);
		if (rc == 0)
			rc = fill_volume(fd, users_fd, root_fd, &s->mounts[i], e);
		if (rc == 0 && s->writable)
			rc = fill_link(root_fd, s->writable, &s->mounts[i], e);
	}
	return rc;
}

int mounts_volumes(const dcos_ContainerSpec *spec, int root_fd, struct err *e)
{
	int rc = fill_volumes(spec, root_fd, -1, e);
	return rc != 0 ? rc : bind_volumes(spec, root_fd, -1, e);
}

/*
 * Keeps the image's VOLUME directories writable even if the root is read-only. Creates missing
 * ones, as Docker does.
 */
static int keep_writable(const dcos_ContainerSpec *s, int root_fd, struct err *e)
{
	int rc = 0;
	for (size_t i = 0; i < s->writable_dirs_count && rc == 0; i++) {
		AUTO_MOUNTFD struct mountfd t = MOUNTFD_NONE;
		AUTO_FD int fd = -1;
		rc = paths_make_dir(root_fd, s->writable_dirs[i], &fd, e);
		if (rc == 0 && s->read_only)
			rc = mountfd_copy(fd, "", 0, -1, &t, e);
		if (rc == 0 && s->read_only)
			rc = mountfd_put(&t, fd, s->writable_dirs[i], e);
	}
	return rc;
}

static int change_root(int root_fd, struct err *e)
{
	if (fchdir(root_fd) != 0 || syscall(SYS_pivot_root, ".", ".") != 0)
		return err_sys(e, "change the root to the image");
	if (umount2(".", MNT_DETACH) != 0 || chdir("/") != 0)
		return err_sys(e, "unmount the host's root");
	return 0;
}

static int copy_program(int root_fd, const char *path, struct err *e)
{
	char block[4096];
	ssize_t n;
	AUTO_FD int from = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
	int rc = paths_make_file(root_fd, path, "", 0, e);
	if (rc != 0)
		return rc;
	AUTO_FD int to = paths_open(root_fd, path, O_WRONLY);
	while (from >= 0 && to >= 0 && (n = read(from, block, sizeof(block))) > 0)
		if (file_write_all(to, str_n(block, (size_t)n)) != 0)
			return err_sys(e, "copy this executable to '%s' in the image", path);
	return from < 0 || to < 0 || fchmod(to, 0755) != 0
		       ? err_sys(e, "copy this executable to '%s' in the image", path)
		       : 0;
}

/*
 * Puts our executable into the image. Bind-mounts it by path, since /proc/self/exe points into the
 * previous mount namespace. Copies it if an upgrade has replaced the file at that path.
 */
static int place_program(const dcos_ContainerSpec *s, int root_fd, struct err *e)
{
	struct stat running, named;
	if (s->self && stat("/proc/self/exe", &running) == 0 && stat(s->self, &named) == 0 && running.st_dev == named.st_dev &&
	    running.st_ino == named.st_ino)
		return bind_path(root_fd, -1, s->self, s->program, true, e);
	return copy_program(root_fd, s->program, e);
}

/* Shows the installed versions, read-only, to the edge, which follows the active one. */
static int place_versions(const dcos_ContainerSpec *s, int root_fd, struct err *e)
{
	if (!cstr_eq(s->program, "/usr/bin/marathon-lb") || !s->self || !cstr_starts(s->self, PACKAGES_DIR "/"))
		return 0;
	int rc = bind_path(root_fd, -1, PACKAGES_DIR, PACKAGES_DIR, true, e);
	return rc != 0 ? rc : bind_path(root_fd, -1, ACTIVE_DIR, ACTIVE_DIR, true, e);
}

/* Creates the working directory if it is missing, as Docker does. */
static int make_workdir(const dcos_ContainerSpec *s, int root_fd, struct err *e)
{
	AUTO_FD int fd = paths_open(root_fd, s->workdir, O_PATH | O_DIRECTORY);
	return fd >= 0 ? 0 : paths_make_dir(root_fd, s->workdir, &fd, e);
}

int mounts_image(const dcos_ContainerSpec *spec, const struct cgroup_host *h, int root_fd, int users_fd, struct err *e)
{
	int rc = fill_volumes(spec, root_fd, users_fd, e);
	if (rc == 0)
		rc = keep_writable(spec, root_fd, e);
	if (rc == 0)
		rc = kernel_mounts(spec, h, root_fd, users_fd, e);
	if (rc == 0)
		rc = write_etc(spec, root_fd, e);
	if (rc == 0 && spec->program)
		rc = place_program(spec, root_fd, e);
	if (rc == 0 && spec->program)
		rc = place_versions(spec, root_fd, e);
	for (size_t i = 0; i < spec->tmpfs_count && rc == 0; i++)
		rc = spec->tmpfs[i].nested ? 0 : mount_tmpfs(&spec->tmpfs[i], root_of(spec), root_fd, e);
	if (rc == 0 && spec->sandbox)
		rc = bind_path(root_fd, users_fd, spec->sandbox, spec->sandbox_in, false, e);
	if (rc == 0)
		rc = bind_volumes(spec, root_fd, users_fd, e);
	if (rc == 0)
		rc = make_workdir(spec, root_fd, e);
	if (rc == 0 && spec->read_only)
		rc = mountfd_change(root_fd, MOUNTFD_READ_ONLY, e);
	return rc != 0 ? rc : change_root(root_fd, e);
}

const char *const mounts_covered[MOUNTS_COVERS] = { "/etc/resolv.conf", "/etc/hosts", "/etc/hostname" };

void mounts_cover_texts(const dcos_ContainerSpec *s, char *out[MOUNTS_COVERS])
{
	AUTO_BUF struct buf resolv = BUF_INIT;
	resolv_conf(s, &resolv);
	out[0] = s->nameservers_count > 0 || s->resolv_conf ? xstrdup(buf_cstr(&resolv)) : NULL;
	out[1] = s->hosts ? xstrdup(s->hosts) : NULL;
	out[2] = s->hosts && s->hostname ? xasprintf("%s\n", s->hostname) : NULL;
}

int mounts_cover(const char *path, const char *text, struct err *e)
{
	if (access(path, F_OK) != 0)
		return 0;
	/* the containers of a pod share /dev/shm */
	AUTO_FREE char *temp = xasprintf("/dev/shm/.etc.%d", (int)getpid());
	AUTO_FD int fd = open(temp, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
	if (fd < 0)
		return err_sys(e, "create the container's '%s'", path);
	int rc = file_write_all(fd, str_of(text)) == 0 ? bind(-1, -1, fd, path, false, e)
						       : err_sys(e, "write the container's '%s'", path);
	(void)unlink(temp);
	return rc;
}

static int cover_etc(const dcos_ContainerSpec *s, struct err *e)
{
	char *texts[MOUNTS_COVERS];
	int rc = 0;
	mounts_cover_texts(s, texts);
	for (size_t i = 0; i < MOUNTS_COVERS; i++) {
		if (rc == 0 && texts[i])
			rc = mounts_cover(mounts_covered[i], texts[i], e);
		free(texts[i]);
	}
	return rc;
}

/* A directory that is missing was below one that is hidden already. */
static int put_empty_over(const char *dir, struct err *e)
{
	AUTO_MOUNTFD struct mountfd empty = MOUNTFD_NONE;
	if (access(dir, F_OK) != 0 && errno == ENOENT)
		return 0;
	int rc = mountfd_new("tmpfs", MOUNTFD_QUIET, "mode=755,size=64k", &empty, e);
	return rc != 0 ? rc : put_over(dir, &empty, e);
}

/* Whether the definition puts a volume at or below this directory of the host. */
static bool has_volume_in(const dcos_ContainerSpec *s, const char *dir)
{
	for (size_t i = 0; i < s->mounts_count; i++) {
		const char *target = s->mounts[i].target;
		if (!confined_target(s, &s->mounts[i]) && cstr_starts(target, dir) && strchr("/", target[strlen(dir)]))
			return true;
	}
	return false;
}

/* Replaces the directories that all users may write to by ones in the writable layer. */
static int own_temporary_dirs(const dcos_ContainerSpec *s, struct err *e)
{
	static const char *const dirs[] = { "/tmp", "/var/tmp", "/run/lock" };
	AUTO_FD int writable_fd = open(s->writable, O_PATH | O_DIRECTORY | O_CLOEXEC);
	int rc = writable_fd < 0 ? err_sys(e, "open '%s'", s->writable) : 0;
	for (size_t i = 0; i < ARRAY_LEN(dirs) && rc == 0; i++) {
		AUTO_FREE char *own = xasprintf("upper%s", dirs[i]);
		AUTO_FD int fd = -1;
		if (access(dirs[i], F_OK) != 0 || has_volume_in(s, dirs[i]))
			continue;
		rc = paths_make_dir(writable_fd, own, &fd, e);
		if (rc == 0 && fchmodat(fd, ".", 01777, 0) != 0)
			rc = err_sys(e, "make the container's '%s' writable", dirs[i]);
		if (rc == 0)
			rc = bind(-1, -1, fd, dirs[i], false, e);
	}
	return rc;
}

/* Empties hidden_dir and the paths of `tmpfs`, and puts the sandbox with its volumes back. */
static int hide_dir(const dcos_ContainerSpec *s, struct err *e)
{
	AUTO_MOUNTFD struct mountfd sandbox = MOUNTFD_NONE;
	AUTO_FD int root_fd = open("/", O_PATH | O_DIRECTORY | O_CLOEXEC);
	AUTO_FD int place_fd = -1, target_fd = -1;
	AUTO_FREE char *target = realpath(s->sandbox, NULL);
	int rc = mountfd_copy(AT_FDCWD, s->sandbox, 0, -1, &sandbox, e);
	if (rc == 0 && s->writable)
		rc = own_temporary_dirs(s, e);
	if (rc == 0)
		rc = put_empty_over(s->hidden_dir, e);
	for (size_t i = 0; i < s->tmpfs_count && rc == 0; i++)
		rc = put_empty_over(s->tmpfs[i].path, e);
	if (rc == 0 && target)           /* a symlink on the way to the sandbox must not dangle */
		rc = paths_make_dir(root_fd, target, &target_fd, e);
	if (rc == 0)
		rc = paths_make_dir(root_fd, s->sandbox, &place_fd, e);
	return rc != 0 ? rc : mountfd_put(&sandbox, place_fd, s->sandbox, e);
}

int mounts_host(const dcos_ContainerSpec *spec, struct err *e)
{
	AUTO_MOUNTFD struct mountfd proc = MOUNTFD_NONE, shm = MOUNTFD_NONE;
	char shm_options[64];
	kernel_shm_options(spec, shm_options);
	int rc = mountfd_new("proc", MOUNTFD_QUIET, NULL, &proc, e);
	if (rc == 0)
		rc = put_over("/proc", &proc, e);
	if (rc == 0)
		rc = mountfd_new("tmpfs", MOUNTFD_NO_SUID | MOUNTFD_NO_DEV, shm_options, &shm, e);
	if (rc == 0)
		rc = put_over("/dev/shm", &shm, e);
	if (rc == 0)
		rc = cover_etc(spec, e);
	if (rc == 0)
		rc = bind_volumes(spec, -1, -1, e);
	return rc != 0 || !spec->hidden_dir ? rc : hide_dir(spec, e);
}
