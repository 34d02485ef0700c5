/* SPDX-License-Identifier: Apache-2.0 */
/*
 * /files: serves sandbox files and the agent's log file for `dcos task log`, `dcos task ls` and the
 * web pages. Formats and messages follow Mesos. See files_open.c for paths and files_follow.c for
 * growing files.
 */
#include "roles/agent/api/files.h"
#include "roles/runtime/container/ids.h"
#include "roles/agent/nested/nested.h"
#include "roles/agent/rights.h"
#include "roles/agent/tasks.h"
#include "roles/node/access/access.h"

#include <dirent.h>
#include <fcntl.h>

#include "net/limits.h"
#include "roles/agent/api/http_int.h"

/* ---- browse ---- */

/* A directory's entries. Reading them blocks on the disk. */
struct dir_listing {
	struct arena arena;
	char **names;                      /* sorted */
	struct stat *stats;                /* parallel to names */
	size_t count;
};

static int by_name(const void *a, const void *b) { return strcmp(*(char *const *)a, *(char *const *)b); }

static size_t read_names(DIR *d, struct arena *arena, char **names)
{
	struct dirent *de;
	size_t n = 0;
	while (n < LIMIT_FILES_BROWSE && (de = readdir(d)))
		if (strcmp(de->d_name, ".") != 0 && strcmp(de->d_name, "..") != 0)
			names[n++] = arena_strdup(arena, de->d_name);
	qsort(names, n, sizeof(*names), by_name);
	return n;
}

static void listing_read(struct dir_listing *l, int fd)
{
	int listed = fcntl(fd, F_DUPFD_CLOEXEC, 0);          /* closed with d */
	DIR *d = listed >= 0 ? fdopendir(listed) : NULL;
	if (!d)
		return;
	l->names = arena_array(&l->arena, char *, LIMIT_FILES_BROWSE);
	size_t n = read_names(d, &l->arena, l->names);
	l->stats = arena_array(&l->arena, struct stat, n + 1);
	for (size_t i = 0; i < n; i++) {
		l->names[l->count] = l->names[i];
		l->count += fstatat(fd, l->names[i], &l->stats[l->count], AT_SYMLINK_NOFOLLOW) == 0;
	}
	(void)closedir(d);
}

static size_t listing_infos(const struct dir_listing *l, struct arena *a, struct str path, mesos_v1_FileInfo **out)
{
	struct file_owner owner = { 0 };
	*out = arena_array(a, mesos_v1_FileInfo, l->count + 1);
	for (size_t i = 0; i < l->count; i++)
		(*out)[i] = file_info_like(a, arena_printf(a, STR_FMT "/%s", STR_ARG(path), l->names[i]), &l->stats[i], &owner);
	return l->count;
}

static struct str without_slash(struct str path)
{
	while (path.len > 1 && path.p[path.len - 1] == '/')
		path.len--;
	return path;
}

size_t files_entries(struct arena *a, int fd, struct str path, const struct stat *st, mesos_v1_FileInfo **out)
{
	struct dir_listing l = { .arena = ARENA_INIT };
	path = without_slash(path);
	if (!S_ISDIR(st->st_mode)) {
		*out = arena_new(a, mesos_v1_FileInfo);
		**out = file_info(a, arena_str(a, path), st);
		return 1;
	}
	listing_read(&l, fd);
	size_t count = listing_infos(&l, a, path, out);
	arena_fini(&l.arena);
	return count;
}

struct browse {
	struct work work;
	struct http_req *r;
	struct str path;                   /* in the request's arena */
	int fd;
	struct dir_listing listing;
};

static void browse_reply(struct http_req *r, const mesos_v1_FileInfo *rows, size_t count)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_arr(&w, NULL);
	for (size_t i = 0; i < count; i++)
		file_info_write(&w, &rows[i]);
	jw_end(&w);
	jsonp_reply(r, &out);
}

static void browse_on_worker(struct work *w)
{
	struct browse *b = container_of(w, struct browse, work);
	listing_read(&b->listing, b->fd);
}

static void browse_done(struct work *w)
{
	struct browse *b = container_of(w, struct browse, work);
	mesos_v1_FileInfo *rows;
	size_t count = listing_infos(&b->listing, &b->r->arena, b->path, &rows);
	browse_reply(b->r, rows, count);
	(void)close(b->fd);
	arena_fini(&b->listing.arena);
	free(b);
}

static void get_browse(struct http_req *r)
{
	struct str path;
	struct stat st;
	mesos_v1_FileInfo *rows;
	int fd = files_open_named(r, &path, &st);
	if (fd < 0)
		return;
	if (!S_ISDIR(st.st_mode)) {
		size_t count = files_entries(&r->arena, fd, path, &st, &rows);
		browse_reply(r, rows, count);
		(void)close(fd);
		return;
	}
	struct browse *b = xcalloc(1, sizeof(*b));
	*b = (struct browse){ .r = r, .path = without_slash(path), .fd = fd, .listing.arena = ARENA_INIT };
	work_submit(r->loop, &b->work, browse_on_worker, browse_done);
}

/* ---- read ---- */

static void get_read(struct http_req *r)
{
	struct str path;
	struct stat st;
	int64_t offset, length;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (http_query(r, "follow").p) {
		files_get_read_follow(r);
		return;
	}
	if (!file_query_number(r, "offset", -1, &offset) || !file_query_number(r, "length", -1, &length))
		return;
	AUTO_FD int fd = files_open_asked(r, &path, &st);
	if (fd < 0)
		return;
	struct str data;
	if (!file_piece(r, fd, path, st.st_size, offset, length, &data))
		return;
	jw_obj(&w, NULL);
	jw_strn(&w, "data", data);
	jw_int(&w, "offset", offset < 0 ? st.st_size : offset);
	jw_end(&w);
	jsonp_reply(r, &out);
}

/* ---- debug ---- */

struct debug {
	struct http_req *r;
	bool all;                          /* else only the sandboxes that the client may read */
	struct jw w;
	struct map latest;                 /* executors whose "latest" path has been written */
};

/*
 * Write the paths of one run. Call with each executor's newest run first, which is also "latest".
 * The virtual path with the container id is omitted because `dcos task ls` would list each one.
 */
static void write_run(struct debug *d, const char *framework, const char *executor, const char *sandbox)
{
	const struct agent *a = d->r->arg;
	if (!d->all && !access_sees_task(a->door, d->r, "task:files", executor))
		return;
	AUTO_FREE char *latest = xasprintf("/frameworks/%s/executors/%s/runs/latest", framework, executor);
	jw_str(&d->w, sandbox, sandbox);
	if (!map_put_c(&d->latest, latest, d))
		jw_str(&d->w, latest, sandbox);
}

static void get_debug(struct http_req *r)
{
	struct agent *a = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	AUTO_FREE char *log = file_own_log_path();
	struct debug d = { .r = r, .w = jw_start(&out) };
	d.all = access_sees_task(a->door, r, "agent:files", NULL) || access_sees_task(a->door, r, "agent:read", NULL);
	if (!rights_permit_action(r, ACTION_GET_ENDPOINT, "/files/debug"))
		return;
	jw_obj(&d.w, NULL);
	if (log && d.all)
		jw_str(&d.w, FILES_LOG, log);
	map_each(&a->by_container, row) {
		const struct container *c = row->value;
		if (!nested_of(c) && container_id_parent(c->id) == 0)    /* skip nested containers, which have no path here */
			write_run(&d, c->framework_id, c->executor_id, c->sandbox);
	}
	for (const struct list *it = a->completed.prev; it != &a->completed; it = it->prev) {
		const struct done_task *t = list_entry(it, struct done_task, link);
		if (t->of_executor || !t->info->executor)
			write_run(&d, t->framework_id, t->executor_id, t->sandbox);
	}
	jw_end(&d.w);
	map_fini(&d.latest);
	jsonp_reply(r, &out);
}

#define FILES(name, fn, permission, help) \
	{ GET | HEAD, "/files/" name,           fn, permission, 0, help }, \
	{ GET | HEAD, "/files/" name ".json",   fn, permission, 0, "the same, by its old name" }
const struct route files_routes[] = {
	FILES("browse",   get_browse,         "task:files", "List a directory of a sandbox. ?path="),
	FILES("debug",    get_debug,          "agent:sandboxes", "List the attached paths"),
	FILES("download", files_get_download, "task:files", "A whole file. ?path="),
	FILES("follow",   files_get_follow,   "task:files", "Stream a file from an offset, across rotations. ?path= ?offset="),
	FILES("read",     get_read,           "task:files", "A piece of a file, or its size. ?path= ?offset= ?length= ?follow=SECONDS to wait ?file= from last reply"),
	ROUTE_END,
};
