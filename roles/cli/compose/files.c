/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "roles/cli/client_int.h"
#include "roles/cli/compose/project_int.h"
#include "roles/compose/load/source_files.h"

struct file_writer {
	int top;
	size_t count;
	struct err *err; /* the first failure */
};

/* Creates the directories on the way, and follows no link. *name becomes the last part. */
static int open_parent(int top, struct arena *a, const char **name)
{
	AUTO_FD int dir = dup(top);
	for (const char *slash; dir >= 0 && (slash = strchr(*name, '/')); *name = slash + 1) {
		const char *part = arena_str(a, str_n(*name, (size_t)(slash - *name)));
		AUTO_FD int above = dir;
		(void)mkdirat(above, part, 0755); /* it may exist */
		dir = openat(above, part, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	}
	return MOVE_FD(dir);
}

static bool create(int top, const struct source_file *f)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *name = f->path;
	AUTO_FD int dir = open_parent(top, &a, &name);
	if (dir < 0)
		return false;
	if (S_ISDIR(f->mode))
		return mkdirat(dir, name, (f->mode & 0777) | 0700) == 0 || errno == EEXIST;
	if (S_ISLNK(f->mode))
		return symlinkat(f->content.p, dir, name) == 0;
	AUTO_FD int fd = openat(dir, name, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	return fd >= 0 && file_write_all(fd, f->content) == 0 && fchmod(fd, f->mode & 0777) == 0;
}

static void write_file(void *arg, const struct source_file *f)
{
	struct file_writer *w = arg;
	if (w->err->code != 0 || !f->path[0])
		return;
	if (f->path[0] == '/' || cstr_eq(f->path, "..") || cstr_starts(f->path, "../"))
		(void)fprintf(stderr, "Left out, as it lies outside the project's directory: %s\n",
			      f->path);
	else if (create(w->top, f))
		w->count += !S_ISDIR(f->mode);
	else
		(void)err_sys(w->err, "write '%s'", f->path);
}

int compose_cmd_files(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	AUTO_ANSWER struct answer a = { 0 };
	const char *dir = c->args[0], *wanted = c->flags.app_version;
	uint64_t number = 0;
	if (wanted && (!str_u64(str_of(wanted), &number) || number == 0 || number > INT32_MAX))
		return err_set(
			e, E_USAGE,
			"'%s' is not the number of a release; `dcos compose releases` lists them",
			wanted);
	if (project_open_stored(&p, c, false, e) != 0)
		return e->code;
	if (!wanted)
		number = (uint64_t)json_int(answer_json(&p.stored), "current", 0);
	AUTO_FREE char *path = client_path(
		COMPOSE_API "/releases", p.to.group,
		arena_printf(&p.facts, "?embed=source&whole=true&number=%d", (int)number));
	if (number > 0 && client_get(c, path, &a, e) != 0)
		return e->code;
	yyjson_val *source = number > 0 ? json_at(answer_json(&a), "source") : NULL;
	if (!source)
		return err_set(e, E_NOTFOUND,
			       "the cluster has no files of that release of %s; see `%s releases`",
			       p.name, project_command(&p));
	const bool is_new = mkdir(dir, 0700) == 0; /* the files may have passwords */
	if (!is_new && errno == EEXIST)
		return err_set(e, E_CONFLICT, "'%s' exists; name a new directory", dir);
	AUTO_FD int top = is_new ? open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC) : -1;
	if (top < 0)
		return err_sys(e, "create '%s'", dir);
	struct file_writer w = { .top = top, .err = &(struct err){ 0 } };
	source_files_each(source, write_file, &w);
	*e = *w.err;
	if (e->code == 0)
		printf("Wrote %zu file%s of release %d to %s\n", w.count, w.count == 1 ? "" : "s",
		       (int)number, dir);
	return e->code;
}
