/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Opens the paths of /files: the agent's log, or a sandbox in one of these forms, followed by a
 * path inside it:
 *   <work dir>/slaves/AGENT/frameworks/…
 *   /var/lib/mesos/slave/slaves/AGENT/frameworks/…   (scripts for DC/OS assume this work dir)
 *   /slaves/AGENT/frameworks/…
 *   /frameworks/FRAMEWORK/executors/EXECUTOR/runs/RUN
 * The task controls the sandbox's contents, so the inner path is confined to it (openat2).
 */
#include "roles/agent/api/files.h"

#include <fcntl.h>

#include "net/linux/confined.h"
#include "roles/agent/rights.h"

static int open_beneath(int dir_fd, const char *path, uint64_t flags)
{
	uint64_t reading = flags & O_PATH ? 0 : O_NONBLOCK | O_NOCTTY;    /* openat2 refuses these with O_PATH */
	struct open_how how = { .flags = flags | reading | O_CLOEXEC, .resolve = RESOLVE_BENEATH | RESOLVE_NO_MAGICLINKS };
	return confined_open(dir_fd, path, &how);
}

static struct str without_work_dir(struct str path, struct str work)
{
	bool below = str_starts(path, work) && str_starts(str_from(path, work.len), STR("/slaves/"));
	return below ? str_from(path, work.len) : path;
}

/*
 * Translate `path` to a path below <work dir>/slaves; .p is NULL if it has none of the known forms.
 */
static struct str below_slaves(const struct agent *a, struct arena *arena, struct str path)
{
	while (path.len > 1 && path.p[path.len - 1] == '/')
		path.len--;
	path = without_work_dir(path, str_of(a->config.work_dir));
	path = without_work_dir(path, STR("/var/lib/mesos/slave"));
	if (str_starts(path, STR("/slaves/")))
		return str_from(path, strlen("/slaves/"));
	if (str_starts(path, STR("/frameworks/")) && a->info.id)
		return str_of(arena_printf(arena, "%s" STR_FMT, a->info.id->value, STR_ARG(path)));
	return str_n(NULL, 0);
}

/*
 * Split path into AGENT/frameworks/FRAMEWORK/executors/EXECUTOR/runs/RUN and the task-controlled
 * rest.
 */
static int split(struct arena *arena, struct str path, char **out_run, char **out_inside)
{
	static const char *const fixed[] = { NULL, "frameworks", NULL, "executors", NULL, "runs", NULL };
	struct str rest = path;
	for (size_t i = 0; i < ARRAY_LEN(fixed); i++) {
		struct str part = rest.p ? str_cut(&rest, '/') : str_n(NULL, 0);
		if (part.len == 0 || str_eq_c(part, ".") || str_eq_c(part, "..") || (fixed[i] && !str_eq_c(part, fixed[i])))
			return E_NOTFOUND;
	}
	*out_run = arena_str(arena, str_head(path, rest.p ? (size_t)(rest.p - path.p) - 1 : path.len));
	*out_inside = rest.p && rest.len > 0 ? arena_str(arena, rest) : ".";
	return 0;
}

static int open_path(const struct agent *a, struct arena *arena, struct str path, struct stat *st, bool *out_in_volume)
{
	char *run, *inside;
	if (str_eq_c(path, FILES_LOG))
		return file_own_log(st);
	struct str below = below_slaves(a, arena, path);
	AUTO_FREE char *slaves = xasprintf("%s/slaves", a->config.work_dir);
	AUTO_FD int root = open(slaves, O_PATH | O_DIRECTORY | O_CLOEXEC);
	AUTO_FD int sandbox = -1;
	AUTO_FD int fd = -1;
	if (below.p && !memchr(below.p, '\0', below.len) && root >= 0 && split(arena, below, &run, &inside) == 0)
		sandbox = open_beneath(root, run, O_PATH | O_DIRECTORY);
	struct str rest;
	AUTO_FD int volume = sandbox >= 0 ? files_open_volume(a, sandbox, inside, &rest) : -1;
	*out_in_volume = volume >= 0;
	if (sandbox >= 0)
		fd = volume >= 0 ? open_beneath(volume, arena_str(arena, rest), O_RDONLY) : open_beneath(sandbox, inside, O_RDONLY);
	return fd >= 0 && fstat(fd, st) == 0 ? MOVE_FD(fd) : -1;
}

int files_open(struct http_req *r, struct arena *arena, struct str path, struct stat *st)
{
	bool in_volume = false;
	AUTO_FD int fd = open_path(r->arg, arena, path, st, &in_volume);
	return !in_volume || rights_see_volumes(r, path) ? MOVE_FD(fd) : -1;
}

int files_open_or_reply(struct http_req *r, struct str path, struct stat *st)
{
	bool in_volume = false;
	AUTO_FD int fd = open_path(r->arg, &r->arena, path, st, &in_volume);
	if (in_volume && !rights_permit_volumes(r, path))    /* first: a 404 would tell which files exist */
		return -1;
	if (fd < 0)
		http_reply(r, 404, "text/plain", STR(""));
	return MOVE_FD(fd);
}

int files_open_named(struct http_req *r, struct str *out_path, struct stat *st)
{
	*out_path = http_query(r, "path");
	if (!out_path->p || out_path->len == 0) {
		http_reply_text(r, 400, "Expecting 'path=value' in query.\n");
		return -1;
	}
	if (!rights_permit_path(r, *out_path))
		return -1;
	AUTO_FD int fd = files_open_or_reply(r, *out_path, st);
	if (fd < 0)
		return -1;
	if (!S_ISREG(st->st_mode) && !S_ISDIR(st->st_mode)) {
		http_reply_text(r, 400, "'" STR_FMT "' is inaccessible.\n", STR_ARG(*out_path));
		return -1;
	}
	return MOVE_FD(fd);
}

int files_open_asked(struct http_req *r, struct str *out_path, struct stat *st)
{
	int fd = files_open_named(r, out_path, st);
	if (fd < 0 || S_ISREG(st->st_mode))
		return fd;
	(void)close(fd);
	http_reply_text(r, 400, "Cannot read a directory.\n");
	return -1;
}
