/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Archives volumes as they were at one instant, which is what a database finds after a power cut.
 * The volumes are copied into the stage while their tasks run. Then the tasks are frozen for a pass
 * that copies the changes, so they wait neither for the network nor for the backup's store.
 */
#include <signal.h>
#include <sys/wait.h>

#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/scan.h"
#include "roles/agent/copier/tar.h"
#include "roles/runtime/container/freezer.h"
#include "roles/runtime/host/dir_tree.h"

struct staged_volume {
	char *path;
	struct tree_scan scan;
	struct tree_writer writer;
};

struct volume_snapshot {
	struct staged_volume *volumes;
	size_t count;
	int64_t bytes;
};

static int snapshot_open(struct volume_snapshot *s, const volume_Ask *work, struct err *e)
{
	if (mkdir(work->stage, 0700) != 0)
		return err_sys(e, "create '%s'", work->stage);
	for (size_t i = 0; i < work->paths_count; i++) {
		struct staged_volume *v = &s->volumes[s->count++];
		v->path = xasprintf("%s/%zu", work->stage, i);
		v->scan = (struct tree_scan){ .root = work->paths[i],
					      .emit = tree_writer_apply,
					      .arg = &v->writer };
		s->bytes += dir_tree_bytes(work->paths[i]);
		if (tree_writer_open(&v->writer, v->path, s->bytes, e) != 0)
			return e->code;
	}
	return 0;
}

static int copy_all(struct volume_snapshot *s, bool last, struct err *e)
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

static int copy_frozen(struct volume_snapshot *s, const volume_Ask *ask, struct err *e)
{
	struct cgroup_host host;
	if (ask->cgroups_count == 0)
		return copy_all(s, true, e);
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
		rc = copy_all(s, true, e);
	(void)close(alive);
	(void)waitpid(thawer, NULL, 0);
	(void)alarm(0);
	return rc;
}

static int snapshot_take(struct volume_snapshot *s, struct copier_channel *c, struct err *e)
{
	for (int pass = 0; pass < 2; pass++) /* the second catches up with a long first one */
		if (copy_all(s, false, e) != 0)
			return e->code;
	if (channel_answer(c, &(volume_Piece){ .bytes = s->bytes }, e) != 0 ||
	    channel_await(c, e) != 0 || copy_frozen(s, &c->ask, e) != 0 ||
	    channel_confirm(c, e) != 0)
		return e->code;
	for (size_t i = 0; i < s->count; i++)
		if (tar_pack(s->volumes[i].path, channel_write, c, e) != 0 ||
		    dir_tree_remove(s->volumes[i].path, e) != 0 || channel_end(c, e) != 0)
			return e->code;
	return 0;
}

int copier_pack(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	struct volume_snapshot s = { .volumes =
					     xcalloc(work->paths_count + 1, sizeof(*s.volumes)) };
	int rc = snapshot_open(&s, work, e);
	if (rc == 0)
		rc = snapshot_take(&s, c, e);
	for (size_t i = 0; i < s.count; i++) {
		free(s.volumes[i].path);
		tree_scan_fini(&s.volumes[i].scan);
		tree_writer_close(&s.volumes[i].writer);
	}
	free(s.volumes);
	return rc;
}
