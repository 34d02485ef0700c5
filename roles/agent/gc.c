/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sandbox garbage collection. A path expires gc_delay after it was released, or sooner as bytes or
 * inodes run out (Mesos' rule: the delay is multiplied by the free fraction beyond the headroom).
 * The number of sandboxes per framework is also limited, in case its tasks keep failing. A worker
 * thread removes expired paths one at a time, oldest first. It saves a sandbox's logs before that
 * (old_logs.h), and trims the saved logs each hour and when they exceed their budget.
 *
 * The agent needs some disk space to start and to delete anything, so it keeps reserve files next
 * to the checkpoint and deletes them first when the disk is full.
 */
#include "roles/agent/gc.h"

#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/log.h"
#include "roles/agent/agent.h"
#include "roles/agent/old_logs.h"
#include "roles/runtime/host/dir_tree.h"

#define RESERVE_FILES 64                 /* inodes for sockets, locks, a sandbox */
#define RESERVE_FILE_BYTES (256 * 1024)  /* 16 MB in total for the checkpoint and the view until GC frees space */
#define TRIM_EVERY_US HOUR

struct gc_path {
	struct list link;
	char *path;
	struct str framework;            /* framework id within path; p NULL: not a sandbox */
	int64_t since_unix_us;
	bool at_once;
};

struct gc {
	struct agent *agent;
	struct list paths;
	size_t count;                    /* of paths */
	struct loop_timer timer;
	struct work work;
	struct gc_path *removing;        /* being removed by the worker */
	struct err err;
	bool trimming;                   /* the worker trims the old logs */
	int64_t logs_bytes, logs_budget; /* of the old logs; the worker owns both while it runs */
	int64_t logs_before_unix_us;     /* older logs expire */
	bool logs_measured;
	int64_t next_trim_us;
};

static void look(struct gc *g);

static void path_free(struct gc_path *p)
{
	free(p->path);
	free(p);
}

static void remove_on_worker(struct work *w)
{
	struct gc *g = container_of(w, struct gc, work);
	assert(g->removing);
	const struct gc_path *p = g->removing;
	g->err = (struct err){ 0 };
	if (p->framework.p && p->since_unix_us > g->logs_before_unix_us && g->logs_budget > 0)
		g->logs_bytes += old_logs_save(g->agent->config.work_dir, p->path, p->since_unix_us);
	(void)dir_tree_remove(p->path, &g->err);
}

/* Leaves a tenth of the budget free, so that not every new log causes a trim. */
static void trim_on_worker(struct work *w)
{
	struct gc *g = container_of(w, struct gc, work);
	/* The budget depends on the logs' size, which the first trim only measures. */
	int64_t budget = g->logs_measured ? g->logs_budget - g->logs_budget / 10 : INT64_MAX;
	g->logs_bytes = old_logs_trim(g->agent->config.work_dir, g->logs_before_unix_us, budget);
	g->logs_measured = true;
}

static void on_trimmed(struct work *w)
{
	struct gc *g = container_of(w, struct gc, work);
	g->trimming = false;
	look(g);
}

/* Removes a deleted sandbox's empty parent directories, up to the agent's directory. */
static void remove_empty_parents(char *path)
{
	for (int i = 0; i < 5; i++) {
		char *slash = strrchr(path, '/');
		if (!slash || slash == path)
			return;
		*slash = '\0';
		AUTO_FREE char *latest = xasprintf("%s/latest", path);
		struct stat st;
		if (stat(latest, &st) != 0)
			(void)unlink(latest);        /* dangling symlink to a deleted run */
		if (rmdir(path) != 0)
			return;
	}
}

static void on_removed(struct work *w)
{
	struct gc *g = container_of(w, struct gc, work);
	struct gc_path *p = MOVE(g->removing);
	assert(p && !list_linked(&p->link));
	if (g->err.code != 0) {
		g->agent->metrics.gc_failed++;
		LOG(WARN, "old directory cannot be removed", "path=%s reason=%s", p->path, g->err.text);
	} else {
		g->agent->metrics.gc_succeeded++;
		if (!p->at_once)
			remove_empty_parents(p->path);
	}
	path_free(p);
	look(g);
}

static double share(uint64_t left, uint64_t all) { return all == 0 ? 0 : 1.0 - (double)left / (double)all; }

int64_t gc_age(const struct statvfs *disk, int64_t delay_us, double headroom)
{
	double used = MAX(share(disk->f_bavail, disk->f_blocks), share(disk->f_favail, disk->f_files));
	return (int64_t)((double)delay_us * MAX(0.0, 1.0 - headroom - used));
}

/* The old logs give way when they take a part of the headroom. */
static void set_log_limits(struct gc *g, const struct statvfs *disk)
{
	const struct agent_config *c = &g->agent->config;
	double spare = ((double)disk->f_bavail - c->gc_headroom * (double)disk->f_blocks) * (double)disk->f_frsize;
	bool lacks_inodes = share(disk->f_favail, disk->f_files) > 1.0 - c->gc_headroom;
	double most = lacks_inodes ? 0 : MIN((double)c->old_logs_bytes, (double)g->logs_bytes + spare);
	g->logs_budget = (int64_t)MAX(most, 0.0);
	g->logs_before_unix_us = loop_unix_us(g->agent->node.loop) - c->old_logs_us;
}

static void on_timer(struct loop_timer *t) { look(container_of(t, struct gc, timer)); }

/* Returns the next path to delete, or NULL if none has expired. */
static struct gc_path *oldest_due(struct gc *g, int64_t born_before_us)
{
	struct gc_path *oldest = NULL;
	list_each(&g->paths, it) {
		struct gc_path *p = list_entry(it, struct gc_path, link);
		if (p->at_once)
			return p;
		if (p->since_unix_us <= born_before_us && (!oldest || p->since_unix_us < oldest->since_unix_us))
			oldest = p;
	}
	return oldest;
}

static void look(struct gc *g)
{
	struct agent *a = g->agent;
	struct loop *l = a->node.loop;
	struct statvfs disk;
	assert(list_empty(&g->paths) == (g->count == 0));
	if (statvfs(a->config.work_dir, &disk) != 0)
		disk = (struct statvfs){ 0 };
	int64_t delay = gc_age(&disk, a->config.gc_delay_us, a->config.gc_headroom);
	a->metrics.max_age_secs = (double)delay / (double)SEC;
	assert(!g->removing || !list_linked(&g->removing->link));
	if (g->removing || g->trimming)
		return;
	set_log_limits(g, &disk);
	g->trimming = g->logs_bytes > g->logs_budget || loop_now_us(l) >= g->next_trim_us;
	g->removing = g->trimming ? NULL : oldest_due(g, loop_unix_us(l) - delay);
	if (g->trimming) {
		g->next_trim_us = loop_now_us(l) + TRIM_EVERY_US;
		work_submit(l, &g->work, trim_on_worker, on_trimmed);
	} else if (g->removing) {
		assert(g->count > 0);
		list_remove(&g->removing->link);
		g->count--;
		work_submit(l, &g->work, remove_on_worker, on_removed);
	} else if (g->count > 0 || g->logs_bytes > 0) {
		loop_timer_start_lazy(l, &g->timer, a->config.disk_watch_us, on_timer);
	}
	a->metrics.gc_pending = (double)g->count;
}

/* ---- scheduling paths ---- */

/* "…/frameworks/ID/…" */
static struct str framework_of(const char *path)
{
	const char *at = strstr(path, "/frameworks/");
	struct str rest = str_of(at ? at + strlen("/frameworks/") : "");
	return at ? str_cut(&rest, '/') : str_n(NULL, 0);
}

/* Expires the framework's oldest sandbox if it has more than --gc-framework-sandboxes. */
static void bound_framework(struct gc *g, struct str framework)
{
	struct gc_path *oldest = NULL;
	int64_t count = 0;
	list_each(&g->paths, it) {
		struct gc_path *p = list_entry(it, struct gc_path, link);
		if (!p->framework.p || p->at_once || !str_eq(p->framework, framework))
			continue;
		count++;
		if (!oldest || p->since_unix_us < oldest->since_unix_us)
			oldest = p;
	}
	if (oldest && count > g->agent->config.gc_sandboxes)
		oldest->at_once = true;
}

static void add(struct gc *g, const char *path, bool at_once, int64_t since_unix_us)
{
	struct gc_path *p = xcalloc(1, sizeof(*p));
	*p = (struct gc_path){ .path = xstrdup(path), .since_unix_us = since_unix_us, .at_once = at_once };
	p->framework = framework_of(p->path);
	list_push(&g->paths, &p->link);
	g->count++;
	if (p->framework.p && !at_once && g->agent->config.gc_sandboxes > 0)
		bound_framework(g, p->framework);
	look(g);
}

void gc_later(struct gc *g, const char *path)
{
	struct stat st;
	if (lstat(path, &st) == 0)
		add(g, path, false, loop_unix_us(g->agent->node.loop));
}

void gc_old(struct gc *g, const char *path)
{
	struct stat st;
	if (lstat(path, &st) == 0)
		add(g, path, false, st.st_mtime * SEC);
}

void gc_now(struct gc *g, const char *path)
{
	struct stat st;
	if (lstat(path, &st) == 0)
		add(g, path, true, 0);
}

/* ---- the reserve ---- */

static bool reserve_file_make(int dir, const char *name)
{
	AUTO_FD int fd = openat(dir, name, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	return fd >= 0 && posix_fallocate(fd, 0, RESERVE_FILE_BYTES) == 0;
}

void gc_reserve(const char *state_dir)
{
	AUTO_FREE char *path = xasprintf("%s/reserve", state_dir);
	const uint64_t bytes = RESERVE_FILES * RESERVE_FILE_BYTES;
	struct statvfs s;
	char name[16];
	(void)mkdir(path, 0700);                     /* may exist already, or the disk is full */
	AUTO_FD int dir = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (dir < 0 || fstatvfs(dir, &s) != 0)
		return;
	uint64_t left = (uint64_t)s.f_bavail * s.f_frsize;
	bool scarce = left < bytes || (s.f_files > 0 && s.f_favail < RESERVE_FILES), plenty = left > 8 * bytes;
	if (scarce)
		LOG(WARN, "the disk is full, deleting the reserve files", "path=%s", path);
	for (int i = 0; (scarce || plenty) && i < RESERVE_FILES; i++) {
		(void)snprintf(name, sizeof(name), "%d", i);
		if (scarce)
			(void)unlinkat(dir, name, 0);
		else if (faccessat(dir, name, F_OK, 0) != 0 && !reserve_file_make(dir, name))
			return;
	}
}

struct gc *gc_start(struct agent *a)
{
	struct gc *g = xcalloc(1, sizeof(*g));
	g->agent = a;
	list_init(&g->paths);
	loop_timer_start_lazy(a->node.loop, &g->timer, a->config.disk_watch_us, on_timer);      /* for the old logs */
	return g;
}

void gc_stop(struct gc *g)
{
	if (!g)
		return;
	loop_timer_stop(&g->timer);
	while (!list_empty(&g->paths))
		path_free(list_entry(list_pop(&g->paths), struct gc_path, link));
	free(g);
}
