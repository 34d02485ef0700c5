/* SPDX-License-Identifier: Apache-2.0 */
/* See log_files.h. Layout of sandboxes: roles/agent/sandbox.h. */
#include "roles/log/logs/log_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "net/base/array.h"
#include "roles/log/log_int.h"
#include "roles/log/logs/scan.h"
#include "roles/node/access/permissions.h"
#include "roles/node/log_marks.h"

#define TAIL_BYTES (16 * KIB)            /* searched for a log's last timestamp */
#define FLAGS (O_RDONLY | O_NOFOLLOW | O_CLOEXEC | O_NONBLOCK)

int log_file_below(const char *top, const char *path)
{
	AUTO_FD int dir = open(top, O_PATH | O_DIRECTORY | O_CLOEXEC);
	struct str rest = str_of(path);
	struct stat st;
	while (dir >= 0 && rest.p) {
		char name[256];
		if (!str_put(name, sizeof(name), str_cut(&rest, '/')))
			return -1;
		int next = openat(dir, name, rest.p ? O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC : FLAGS);
		(void)close(dir);
		dir = next;
	}
	return dir >= 0 && fstat(dir, &st) == 0 && S_ISREG(st.st_mode) ? MOVE_FD(dir) : -1;
}

int64_t log_file_zone_shift(int fd)
{
	AUTO_FREE char *tail = xmalloc(TAIL_BYTES);
	struct stat st;
	if (fstat(fd, &st) != 0)
		return 0;
	off_t from = MAX(st.st_size - TAIL_BYTES, (off_t)0);
	ssize_t n = pread(fd, tail, (size_t)(st.st_size - from), from);
	return n > 0 ? scan_zone_shift(str_n(tail, (size_t)n), st.st_mtim.tv_sec * SEC) : 0;
}

static void add(struct log_files *fs, const struct log_source *source, int64_t since_us)
{
	if (!S_ISREG(source->st.st_mode) || source->st.st_size == 0 || source->st.st_mtim.tv_sec < since_us / SEC)
		return;
	ARRAY_GROW_IN(fs->arena, fs->rows, fs->count, fs->cap, 64);
	fs->rows[fs->count++] = *source;
}

/* Parses "stdout.3" as age 3 of the stem "stdout". False if the name does not match. */
static bool split_age(struct str name, struct str stem, unsigned *out_age)
{
	uint64_t age = 0;
	if (!str_starts(name, stem))
		return false;
	struct str rest = str_from(name, stem.len);
	if (rest.len > 0 && (*rest.p != '.' || !str_u64(str_from(rest, 1), &age)))
		return false;
	*out_age = (unsigned)age;
	return true;
}

void log_files_of_components(const char *state_dir, int64_t since_us, struct log_files *out)
{
	DIR *d = opendir(state_dir);
	for (struct dirent *e; d && (e = readdir(d));) {
		struct log_source s = { .path = NULL };
		const char *dot = strstr(e->d_name, ".log");
		if (!dot || !split_age(str_of(dot), STR(".log"), &s.age) || fstatat(dirfd(d), e->d_name, &s.st, AT_SYMLINK_NOFOLLOW) != 0)
			continue;
		s.component = arena_str(out->arena, str_n(e->d_name, (size_t)(dot - e->d_name)));
		s.file = s.path = arena_strdup(out->arena, e->d_name);
		add(out, &s, since_us);
	}
	if (d)
		(void)closedir(d);
}

void logs_each(struct logs *lg, void (*fn)(struct logs *lg, const char *name, void *arg), void *arg)
{
	DIR *d = opendir(lg->config.common.state_dir);
	for (struct dirent *entry; d && (entry = readdir(d));)
		if (str_ends(str_of(entry->d_name), STR(".log")))
			fn(lg, entry->d_name, arg);
	if (d)
		(void)closedir(d);
}

/* ---- sandboxes ---- */

/*
 * State of a walk over the sandboxes. each_below() calls fn for each entry of the directory
 * `dir_fd`/name, which may be missing. Symlinks such as "latest" are not followed.
 */
struct dir_walk {
	struct log_files *out;
	int64_t since_us;
	struct log_source source;
	const char *executor;
	int run_fd;
};
typedef void walk_fn(struct dir_walk *w, int dir_fd, const char *name, const char *path);

static void each_below(struct dir_walk *w, int dir_fd, const char *name, const char *path, walk_fn *fn)
{
	int fd = openat(dir_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	DIR *d = fd >= 0 ? fdopendir(fd) : NULL;
	for (struct dirent *e; d && (e = readdir(d));) {
		AUTO_FREE char *below = xasprintf("%s/%s", path, e->d_name);
		if (e->d_name[0] != '.')
			fn(w, dirfd(d), e->d_name, below);
	}
	if (d)
		(void)closedir(d);
}

static void on_file(struct dir_walk *w, int dir_fd, const char *name, const char *path)
{
	static const char *const streams[] = { "stdout", "stderr" };
	struct log_source *s = &w->source;
	for (size_t i = 0; i < ARRAY_LEN(streams); i++)
		if (split_age(str_of(name), str_of(streams[i]), &s->age) && fstatat(dir_fd, name, &s->st, AT_SYMLINK_NOFOLLOW) == 0) {
			s->file = streams[i];
			s->path = arena_strdup(w->out->arena, path);
			add(w->out, s, w->since_us);
		}
}

static void on_container(struct dir_walk *w, int dir_fd, const char *name, const char *path)
{
	w->source.container = arena_strdup(w->out->arena, name);
	each_below(w, dir_fd, name, path, on_file);
}

/*
 * An app can create links in its sandbox, but must not pass its lines off as another app's. The
 * executors of the original Marathon's pods have a prefix.
 */
static bool may_be_task_of(const char *task, const char *executor)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *own = permission_app_of_task(&a, str_of(executor)), *named = permission_app_of_task(&a, str_of(task));
	return !own || !named || cstr_eq(own, named) || cstr_eq(own, arena_printf(&a, "/instance-%s", named + 1));
}

/* Finds a nested container's task from the sandbox link TASK -> ../containers/CONTAINER. */
static void on_link(struct dir_walk *w, int dir_fd, const char *name, const char *path UNUSED)
{
	char to[PATH_MAX];
	ssize_t n = readlinkat(dir_fd, name, to, sizeof(to));
	const char *container = w->source.container;
	if (n > 0 && str_ends(str_n(to, (size_t)n), str_of(container)) && may_be_task_of(name, w->executor))
		w->source.task = arena_strdup(w->out->arena, name);
}

static void on_inner(struct dir_walk *w, int dir_fd, const char *name, const char *path)
{
	const char *task = w->source.task;
	w->source.container = name;
	each_below(w, w->run_fd, "tasks", "", on_link);
	on_container(w, dir_fd, name, path);
	w->source.task = task;
}

/* Visits a container and its nested containers: each task of a pod has one. */
static void on_run(struct dir_walk *w, int dir_fd, const char *name, const char *path)
{
	AUTO_FD int run = openat(dir_fd, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (run < 0)
		return;
	w->run_fd = run;
	on_container(w, dir_fd, name, path);
	AUTO_FREE char *inner_path = xasprintf("%s/containers", path);
	each_below(w, run, "containers", inner_path, on_inner);
}

static void on_executor(struct dir_walk *w, int dir_fd, const char *name, const char *path)
{
	AUTO_FREE char *runs = xasprintf("%s/runs", name);
	AUTO_FREE char *runs_path = xasprintf("%s/runs", path);
	w->source.task = w->executor = arena_strdup(w->out->arena, name);
	each_below(w, dir_fd, runs, runs_path, on_run);
}

static void on_framework(struct dir_walk *w, int dir_fd, const char *name, const char *path)
{
	AUTO_FREE char *executors = xasprintf("%s/executors", name);
	AUTO_FREE char *executors_path = xasprintf("%s/executors", path);
	w->source.framework = arena_strdup(w->out->arena, name);
	each_below(w, dir_fd, executors, executors_path, on_executor);
}

static void on_agent(struct dir_walk *w, int dir_fd, const char *name, const char *path)
{
	AUTO_FREE char *frameworks = xasprintf("%s/frameworks", name);
	AUTO_FREE char *frameworks_path = xasprintf("%s/frameworks", path);
	each_below(w, dir_fd, frameworks, frameworks_path, on_framework);
}

void log_files_of_tasks(const char *work_dir, int64_t since_us, struct log_files *out)
{
	struct dir_walk w = { .out = out, .since_us = since_us };
	AUTO_FD int top = open(work_dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
	if (top < 0)
		return;
	each_below(&w, top, "slaves", "slaves", on_agent);
	each_below(&w, top, OLD_LOGS_DIR "/slaves", OLD_LOGS_DIR "/slaves", on_agent);
}
