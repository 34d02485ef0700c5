/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node agent-secrets`: reads a dcos.SecretsJob from stdin and rewrites secret files in
 * running containers. Each file is a read-only mount of an in-memory file (bind_secret in
 * container/mounts.c) that can be changed only from inside the container's mount namespace.
 * Prints the id of each container that now has all its values.
 */
#include <fcntl.h>
#include <linux/mount.h>
#include <sched.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/vfs.h>

#include "net/limits.h"
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/runtime/container/paths.h"
#include "roles/runtime/host/read.h"
#include "roles/agent/sandbox.h"
#include "roles/roles.h"

#define JOB_BYTES_MAX (64 * MIB)
#define CGROUP_BYTES_MAX (64 * KIB)
#define RAMFS 0x858458f6

struct inside {
	int proc;      /* the agent's /proc */
	int root;      /* the container's root */
};

/*
 * Opens the very file that was checked: the task may have changed its path meanwhile. Does not wait
 * for a lease of the task, which would hold up the other containers.
 */
static int reopen(int proc, int place, int flags)
{
	AUTO_FREE char *name = xasprintf("self/fd/%d", place);
	return openat(proc, name, flags | O_CLOEXEC | O_NONBLOCK);
}

static int set_read_only(int fd, bool read_only)
{
	struct mount_attr attr = { 0 };
	*(read_only ? &attr.attr_set : &attr.attr_clr) = MOUNT_ATTR_RDONLY;
	return (int)syscall(SYS_mount_setattr, fd, "", AT_EMPTY_PATH, &attr, sizeof(attr));
}

static bool holds(int proc, int place, const char *path, struct str value)
{
	AUTO_BUF struct buf now = BUF_INIT;
	AUTO_FD int fd = reopen(proc, place, O_RDONLY);
	struct err e = { 0 };
	bool same = fd >= 0 && read_fd(fd, path, value.len + 1, &now, &e) == 0 && str_eq(buf_view(&now), value);
	explicit_bzero(now.data, now.len);
	return same;
}

/* Writes first and truncates afterwards, so that concurrent readers never see an empty file. */
static int overwrite(int proc, int place, const char *path, struct str value, struct err *e)
{
	AUTO_FD int fd = reopen(proc, place, O_WRONLY);
	if (fd < 0 || pwrite(fd, value.p, value.len, 0) != (ssize_t)value.len || ftruncate(fd, (off_t)value.len) != 0)
		return err_sys(e, "write '%s'", path);
	return 0;
}

static int write_file(struct inside in, const char *path, struct str value, struct err *e)
{
	struct statfs fs;
	struct stat st;
	AUTO_FD int place = paths_open(in.root, path, O_PATH);
	if (place < 0 || fstatfs(place, &fs) != 0 || fs.f_type != RAMFS || fstat(place, &st) != 0 ||
	    !S_ISREG(st.st_mode))
		return err_set(e, E_NOTFOUND, "no secret file at '%s'", path);
	if (holds(in.proc, place, path, value))
		return 0;
	if (set_read_only(place, false) != 0)
		return err_sys(e, "make '%s' writable", path);
	int rc = overwrite(in.proc, place, path, value, e);
	return set_read_only(place, true) != 0 && rc == 0 ? err_sys(e, "make '%s' read-only again", path) : rc;
}

/* Relative paths are below the sandbox, which is SANDBOX_IN_IMAGE in containers with an image. */
static int write_one(struct inside in, const char *sandbox, const dcos_SecretFile *f, struct err *e)
{
	struct str value = pb_bytes_view(f->value);
	if (!f->path || f->path[0] == '/')
		return write_file(in, f->path ? f->path : "", value, e);
	AUTO_FREE char *in_image = xasprintf(SANDBOX_IN_IMAGE "/%s", f->path);
	AUTO_FREE char *on_host = xasprintf("%s/%s", sandbox, f->path);
	if (write_file(in, in_image, value, e) == 0)
		return 0;
	*e = (struct err){ 0 };
	return write_file(in, on_host, value, e);
}

/*
 * Enters the container's mount namespace. The PID may have been reused, so this pins the process
 * with a pidfd and checks its cgroup name.
 */
static int enter(int proc, const dcos_SecretsJobContainer *c, int *out_root, struct err *e)
{
	AUTO_BUF struct buf groups = BUF_INIT;
	AUTO_FREE char *group = xasprintf("%d/cgroup", c->pid), *root = xasprintf("%d/root", c->pid);
	AUTO_FD int pid_fd = (int)syscall(SYS_pidfd_open, c->pid, 0);
	AUTO_FD int fd = openat(proc, group, O_RDONLY | O_CLOEXEC);
	const char *own = strrchr(c->id, '.') ? strrchr(c->id, '.') + 1 : c->id;
	if (pid_fd < 0 || fd < 0 || read_fd(fd, "its cgroup", CGROUP_BYTES_MAX, &groups, e) != 0 || !strstr(buf_cstr(&groups), own))
		return err_set(e, E_NOTFOUND, "the container has ended");
	*out_root = openat(proc, root, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (*out_root < 0 || setns(pid_fd, CLONE_NEWNS) != 0)
		return err_sys(e, "enter the container's mount namespace");
	return 0;
}

/* Tries every file, and returns the last error. */
static int write_all(int proc, const dcos_SecretsJobContainer *c, struct err *e)
{
	AUTO_FD int root = -1;
	if (enter(proc, c, &root, e) != 0)
		return e->code;
	for (size_t i = 0; i < c->files_count; i++) {
		struct err why = { 0 };
		if (write_one((struct inside){ proc, root }, c->sandbox, &c->files[i], &why) != 0)
			*e = why;
	}
	return e->code;
}

int agent_secrets_main(int argc UNUSED, char **argv UNUSED)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf bytes = BUF_INIT;
	AUTO_FD int proc = open("/proc", O_PATH | O_DIRECTORY | O_CLOEXEC);
	dcos_SecretsJob job;
	struct err e = { 0 };
	int failed = read_fd(STDIN_FILENO, "the job", JOB_BYTES_MAX, &bytes, &e);
	if (failed == 0)
		failed = pb_read(&a, dcos_SecretsJob_fields, buf_view(&bytes), &job, &e);
	if (failed == 0 && job.containers_count == 0)
		failed = err_set(&e, E_USAGE, "internal command of the agent: expected a job on standard input");
	if (failed != 0)
		(void)fprintf(stderr, "%s\n", e.text);
	int rc = failed;
	for (size_t i = 0; failed == 0 && i < job.containers_count; i++) {
		struct err why = { 0 };
		if (write_all(proc, &job.containers[i], &why) == 0) {
			(void)dprintf(STDOUT_FILENO, "%s\n", job.containers[i].id);
			continue;
		}
		(void)fprintf(stderr, "container %s: %s\n", job.containers[i].id, why.text);
		rc = why.code;
	}
	return rc == 0 ? 0 : err_exit(rc);
}
