/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/staging.h"

#include <linux/fs.h>
#include <linux/magic.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/statfs.h>
#include <sys/wait.h>

#include "net/base/rnd.h"
#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/pool.h"
#include "roles/agent/copier/tree_snapshots.h"
#include "roles/runtime/container/freezer.h"

/* Apps that share a Docker volume name the same source. */
static bool repeats(const volume_Ask *work, size_t index)
{
	for (size_t i = 0; i < index; i++)
		if (cstr_eq(work->sources[i], work->sources[index]))
			return true;
	return false;
}

static int apply(void *volume, const volume_Record *r, struct err *e)
{
	struct staged_volume *v = volume;
	if (tree_writer_apply(&v->writer, r, e) != 0)
		return e->code;
	tree_scan_note(&v->check, r->path ? r->path : v->writer.file_entry->path, r);
	return 0;
}

int staging_open(struct staging *s, const volume_Ask *work, const char *into, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	*s = (struct staging){ .volumes = xcalloc(work->paths_count + 1, sizeof(*s->volumes)) };
	rnd_bytes(s->key, sizeof(s->key));
	for (size_t i = 0; i < work->paths_count; i++) {
		struct staged_volume *v = &s->volumes[s->count++];
		v->path = repeats(work, i)
				  ? xasprintf("%s/%zu", into, i)
				  : xasprintf("%s/%s", into, pool_entry(&a, work->sources[i]));
		v->scan = (struct tree_scan){
			.root = work->paths[i], .emit = apply, .arg = v, .key = s->key
		};
		v->check = (struct tree_scan){ .root = v->path, .own = true, .key = s->key };
		s->bytes += pool_measure(work->paths[i]).bytes;
		if (tree_snapshots_open_writer(work, &v->writer, v->path, s->bytes, e) != 0)
			return e->code;
	}
	return 0;
}

int staging_pass(struct staging *s, bool last, struct err *e)
{
	for (struct staged_volume *v = s->volumes; v < s->volumes + s->count; v++)
		if (tree_scan_pass(&v->scan, last, e) != 0 ||
		    tree_writer_finish(&v->writer, e) != 0)
			return e->code;
	return 0;
}

/* Starts a process that thaws the tasks once *out_fd is closed, however this one ends. */
static pid_t start_thawer(const struct cgroup_host *host, const volume_Ask *ask, int *out_fd)
{
	int ends[2];
	char nothing;
	if (pipe(ends) != 0)
		return -1;
	pid_t pid = fork();
	if (pid != 0) {
		(void)close(ends[0]);
		*out_fd = ends[1];
		return pid;
	}
	(void)close(ends[1]);
	ssize_t got = read(ends[0], &nothing, 1);
	for (size_t i = 0; i < ask->cgroups_count; i++)
		freezer_thaw(host, ask->cgroups[i]);
	_exit(got != 0);
}

int staging_while_frozen(const volume_Ask *ask, int (*fn)(void *arg, struct err *e), void *arg,
			 struct err *e)
{
	struct cgroup_host host;
	if (ask->cgroups_count == 0)
		return fn(arg, e);
	if (cgroup_detect("/proc/self/mountinfo", &host, e) != 0)
		return e->code;
	int rc = 0, alive = -1;
	(void)signal(SIGTERM, SIG_IGN); /* when the agent is stopped, nobody else would thaw them */
	pid_t thawer = start_thawer(&host, ask, &alive);
	if (thawer < 0)
		return err_sys(e, "start a process");
	(void)alarm(COPIER_FREEZE_MAX_S);
	for (size_t i = 0; rc == 0 && i < ask->cgroups_count; i++)
		rc = freezer_freeze(&host, ask->cgroups[i], e);
	if (rc == 0)
		rc = fn(arg, e);
	(void)close(alive);
	(void)waitpid(thawer, NULL, 0);
	(void)alarm(0);
	(void)signal(SIGTERM, SIG_DFL);
	return rc;
}

static int last_pass(void *staging, struct err *e)
{
	return staging_pass(staging, true, e);
}

int staging_freeze(struct staging *s, const volume_Ask *ask, struct err *e)
{
	return staging_while_frozen(ask, last_pass, s, e);
}

int staging_warm(struct staging *s, struct err *e)
{
	int rc = staging_pass(s, false, e);
	/* The second catches up with a long first one. */
	for (struct staged_volume *v = s->volumes; rc == 0 && v < s->volumes + s->count; v++) {
		v->scan.skips_young = true;
		rc = tree_scan_pass(&v->scan, false, e) != 0 ? e->code
							     : tree_writer_finish(&v->writer, e);
		v->scan.skips_young = false;
	}
	return rc;
}

static bool reflink(void *volume, int fd)
{
	const struct staged_volume *v = volume;
	return ioctl(v->writer.file, (int)FICLONE, fd) == 0;
}

/* A reflink first writes the copy's pages to the disk, which must not happen during the freeze. */
int staging_use_reflinks(struct staging *s, struct err *e)
{
	for (struct staged_volume *v = s->volumes; v < s->volumes + s->count; v++) {
		struct statfs fs;
		if (fstatfs(v->writer.root, &fs) != 0 ||
		    (fs.f_type != XFS_SUPER_MAGIC && fs.f_type != BTRFS_SUPER_MAGIC))
			continue;
		if (tree_writer_sync(&v->writer, e) != 0)
			return e->code;
		v->scan.share = reflink;
	}
	return 0;
}

int staging_check(struct staging *s, bool last, struct err *e)
{
	for (struct staged_volume *v = s->volumes; v < s->volumes + s->count; v++) {
		if (tree_writer_sync(&v->writer, e) != 0 || tree_scan_pass(&v->check, last, e) != 0)
			return e->code;
		if (last && memcmp(v->scan.digest, v->check.digest, sizeof(v->scan.digest)) != 0)
			return err_set(e, E_CORRUPT,
				       "the copy differs from the original, which stays in use; "
				       "check this node's disk");
	}
	return 0;
}

void staging_close(struct staging *s)
{
	for (size_t i = 0; i < s->count; i++) {
		free(s->volumes[i].path);
		tree_scan_fini(&s->volumes[i].scan);
		tree_scan_fini(&s->volumes[i].check);
		tree_writer_close(&s->volumes[i].writer);
	}
	free(s->volumes);
}
