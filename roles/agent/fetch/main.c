/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node agent-fetch`: the blocking process that fetches a task's URIs, with a dcos.FetchJob on
 * stdin. It opens the sandbox and the cache files, switches to the task's user and then works
 * through descriptors, so it can read, write and unpack only what that user can. It prints "ITEM
 * BYTES TOTAL" lines on stdout and an error on stderr. Like Mesos' fetcher, it logs one line per
 * URI to the sandbox's stderr.
 */
#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <locale.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/limits.h"
#include "net/linux/confined.h"
#include "net/protobuf/pb_util.h"
#include "proto/jobs.pb.h"
#include "roles/agent/fetch/download.h"
#include "roles/agent/fetch/hadoop.h"
#include "roles/agent/fetch/plan.h"
#include "roles/runtime/supervisor/host_user.h"
#include "roles/runtime/host/read.h"
#include "roles/runtime/image/unpack.h"
#include "roles/roles.h"

#define BLOCK_BYTES (64 * 1024)
#define JOB_BYTES_MAX (4 * MIB)

struct fetcher {
	const dcos_FetchJob *job;
	int sandbox, log;
	int *cache;                      /* one descriptor per item, or -1 */
	size_t item;
	struct buf authorities;          /* PEM; len 0: none */
};

/* ---- setup before switching users ---- */

static int open_places(struct fetcher *f, struct err *e)
{
	const dcos_FetchJob *job = f->job;
	f->sandbox = open(job->sandbox, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (f->sandbox < 0 || fchdir(f->sandbox) != 0)
		return err_sys(e, "enter sandbox '%s'", job->sandbox);
	f->log = openat(f->sandbox, "stderr", O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644);
	f->cache = xcalloc(job->items_count + 1u, sizeof(*f->cache));
	for (size_t i = 0; i < job->items_count; i++) {
		const dcos_FetchItem *item = &job->items[i];
		f->cache[i] = item->cache ? open(item->cache, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0600) : -1;
		if (item->cache && f->cache[i] < 0)
			return err_sys(e, "open cache file '%s'", item->cache);
	}
	return 0;
}

static void load_authorities(struct fetcher *f)
{
	struct err e = { 0 };
	if (read_authorities(f->job->ca_bundle, &f->authorities, &e) != 0)
		buf_fini(&f->authorities);           /* https fetches report an error */
}

static int become(const struct fetcher *f, const char *user, struct err *e)
{
	struct who who;
	struct err ignored = { 0 };
	bool asked;
	if (!user || !user[0] || strcmp(user, "root") == 0 || geteuid() != 0)
		return 0;
	AUTO_FREE char *name = str_dup(str_head(str_of(user), strcspn(user, ":")));
	if (host_user_find(name, &who, &asked, &ignored) != 0)
		return err_set(e, E_INVALID,
			       "cannot fetch as user '%s': no such user on this host; "
			       "for a user of the image, set `user` to its number", name);
	if (asked && (fchown(f->sandbox, who.uid, who.gid) != 0 || (f->log >= 0 && fchown(f->log, who.uid, who.gid) != 0)))
		return err_sys(e, "change the owner of the sandbox to user '%s'", name);         /* the agent knows only users in /etc/passwd */
	if (setgroups(who.group_count, who.groups) != 0 || setgid(who.gid) != 0 || setuid(who.uid) != 0)
		return err_sys(e, "switch to user '%s'", name);
	(void)prctl(PR_SET_PDEATHSIG, SIGKILL);      /* setuid has cleared it */
	return 0;
}

/* ---- one item ---- */

static void PRINTF(2, 3) note(struct fetcher *f, const char *fmt, ...)
{
	char line[LIMIT_FETCH_URI_BYTES + 1024];
	va_list ap;
	va_start(ap, fmt);
	(void)vsnprintf(line, sizeof(line), fmt, ap);
	va_end(ap);
	if (f->log >= 0)
		(void)!write(f->log, line, strlen(line));    /* a full disk also fails the download */
}

static void on_progress(void *arg, int64_t bytes, int64_t total)
{
	const struct fetcher *f = arg;
	printf("%zu %lld %lld\n", f->item, (long long)bytes, (long long)total);
	(void)fflush(stdout);
}

static void on_said(void *arg, struct str text)
{
	const struct fetcher *f = arg;
	if (f->log >= 0)
		(void)!write(f->log, text.p, text.len);
}

static int copy(int from, int to, struct err *e)
{
	AUTO_FREE char *block = xmalloc(BLOCK_BYTES);
	int64_t bytes = 0;
	ssize_t n;
	while ((n = read(from, block, BLOCK_BYTES)) > 0) {
		bytes += n;
		if (bytes > LIMIT_FETCH_BYTES)
			return err_set(e, E_TOOBIG, "the file is larger than %lld bytes", LIMIT_FETCH_BYTES);
		if (file_write_all(to, str_n(block, (size_t)n)) != 0)
			return err_sys(e, "write the fetched file");
	}
	return n < 0 ? err_sys(e, "read") : 0;
}

/*
 * Creates the parent directories of `name` below the sandbox. Refuses symlinks: an earlier archive
 * could lead the next one outside, where the fetcher may be root.
 */
static int make_directories(const struct fetcher *f, const char *name, struct err *e)
{
	AUTO_FREE char *dir = xstrdup(name);
	for (char *slash = dir; (slash = strchr(slash, '/')); slash++) {
		struct stat st;
		*slash = '\0';
		if (mkdirat(f->sandbox, dir, 0755) != 0 && errno != EEXIST)
			return err_sys(e, "create directory '%s' in the sandbox", dir);
		if (fstatat(f->sandbox, dir, &st, AT_SYMLINK_NOFOLLOW) != 0 || !S_ISDIR(st.st_mode))
			return err_set(e, E_INVALID, "'%s' in the sandbox is not a directory", dir);
		*slash = '/';
	}
	return 0;
}

/* Creates a file below the sandbox, refusing symlinks in the path. */
static int open_output(const struct fetcher *f, const char *name, mode_t mode, struct err *e)
{
	struct open_how how = { .flags = O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, .mode = mode,
				.resolve = RESOLVE_BENEATH | RESOLVE_NO_SYMLINKS };
	if (make_directories(f, name, e) != 0)
		return -1;
	int fd = confined_open(f->sandbox, name, &how);
	if (fd < 0)
		(void)err_sys(e, "write '%s' in the sandbox", name);
	return fd;
}

/* Fetches an item into fd, with the method that its scheme requires. */
static int get(struct fetcher *f, const dcos_FetchItem *item, int fd, struct err *e)
{
	const struct fetch_request spec = {
		.url = item->uri, .fd = fd, .ca_pem = f->authorities.len > 0 ? buf_cstr(&f->authorities) : NULL,
		.own_registry = f->job->own_registry, .own_login = f->job->own_login, .progress = on_progress, .arg = f,
		.closed_ranges = f->job->closed_ranges,
	};
	if (download_knows(item->uri))
		return download_run(&spec, e);
	if (item->uri[0] != '/')
		return fetch_hadoop(item->uri, f->job->hadoop_home, f->job->sandbox, fd, on_said, f, e);
	AUTO_FD int from = open(item->uri, O_RDONLY | O_NOCTTY | O_CLOEXEC);
	struct stat st;
	if (from < 0 || fstat(from, &st) != 0)
		return err_sys(e, "open '%s'", item->uri);
	if (!S_ISREG(st.st_mode))
		return err_set(e, E_INVALID, "'%s' is not a regular file", item->uri);
	return copy(from, fd, e);
}

static int gunzip(struct fetcher *f, const dcos_FetchItem *item, int fd, struct err *e)
{
	AUTO_FREE char *name = str_dup(str_head(str_of(item->output), strlen(item->output) - strlen(".gz")));
	AUTO_FD int to = open_output(f, name, 0644, e);
	return to < 0 ? e->code : unpack_gzip(fd, item->output, to, e);
}

static int finish(struct fetcher *f, const dcos_FetchItem *item, int fd, struct err *e)
{
	if (lseek(fd, 0, SEEK_SET) != 0)
		return err_sys(e, "read '%s' again", item->output);
	if (fetch_is_gzip(item->output))
		return gunzip(f, item, fd, e);
	AUTO_FREE char *dir = xstrdup(item->output);
	char *slash = strrchr(dir, '/');
	*(slash ? slash : dir) = '\0';
	int rc = make_directories(f, item->output, e);
	return rc != 0 ? rc : unpack_fetched(fd, item->output, dir[0] ? dir : ".", e);
}

/* A program on the agent stays executable, as with Mesos' `cp`. */
static bool is_program(const dcos_FetchItem *item)
{
	struct stat st;
	bool local = item->uri[0] == '/' && stat(item->uri, &st) == 0;
	return item->executable || (local && (st.st_mode & S_IXUSR));
}

/* Whether another task or an earlier item of this job has already cached the item. */
static bool in_cache(const struct fetcher *f, size_t at)
{
	const dcos_FetchItem *item = &f->job->items[at];
	bool there = item->cached;
	for (size_t i = 0; i < at; i++)
		there |= cstr_eq(f->job->items[i].cache, item->cache);
	return there;
}

/* Fetches through the cache. An extracted archive is not itself copied into the sandbox. */
static int fetch_cached(struct fetcher *f, const dcos_FetchItem *item, struct err *e)
{
	int cache = f->cache[f->item];
	bool there = in_cache(f, f->item);
	if (!there && ftruncate(cache, 0) != 0)
		return err_sys(e, "truncate a cache file");
	int rc = there ? 0 : get(f, item, cache, e);
	if (rc != 0 || item->extract)
		return rc != 0 ? rc : finish(f, item, cache, e);
	AUTO_FD int to = open_output(f, item->output, is_program(item) ? 0755 : 0644, e);
	if (to < 0)
		return e->code;
	if (lseek(cache, 0, SEEK_SET) != 0)
		return err_sys(e, "read the cache");
	return copy(cache, to, e);
}

static int fetch_item(struct fetcher *f, const dcos_FetchItem *item, struct err *e)
{
	if (item->cache)
		return fetch_cached(f, item, e);
	AUTO_FD int to = open_output(f, item->output, 0644, e);
	if (to < 0)
		return e->code;
	int rc = get(f, item, to, e);
	if (rc == 0 && is_program(item) && fchmod(to, 0755) != 0)
		rc = err_sys(e, "make '%s' executable", item->output);
	return rc != 0 || !item->extract ? rc : finish(f, item, to, e);
}

static int fetch_all(struct fetcher *f, struct err *e)
{
	for (f->item = 0; f->item < f->job->items_count; f->item++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		const dcos_FetchItem *item = &f->job->items[f->item];
		const char *uri = fetch_shown(&a, item->uri);
		if (fetch_item(f, item, e) != 0) {
			note(f, "Failed to fetch '%s': %s\n", uri, e->text);
			return err_wrap(e, "fetch '%s'", uri);
		}
		note(f, "Fetched '%s' to '%s/%s'\n", uri, f->job->sandbox, item->output);
	}
	return 0;
}

int agent_fetch_main(int argc UNUSED, char **argv UNUSED)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf bytes = BUF_INIT;
	dcos_FetchJob job;
	struct fetcher f = { .job = &job, .sandbox = -1, .log = -1, .authorities = BUF_INIT };
	struct err e = { 0 };
	(void)prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
	(void)umask(022);
	(void)signal(SIGPIPE, SIG_IGN);
	(void)setlocale(LC_CTYPE, "C.UTF-8");        /* for file names in archives */
	int rc = read_fd(STDIN_FILENO, "the job", JOB_BYTES_MAX, &bytes, &e);
	if (rc == 0)
		rc = pb_read(&a, dcos_FetchJob_fields, buf_view(&bytes), &job, &e);
	if (rc == 0 && !job.sandbox)
		rc = err_set(&e, E_USAGE, "internal command of the agent: expected a job on standard input");
	if (rc == 0)
		rc = open_places(&f, &e);
	if (rc == 0)
		load_authorities(&f);
	if (rc == 0)
		rc = become(&f, job.user, &e);
	if (rc == 0)
		rc = fetch_all(&f, &e);
	if (rc != 0)
		(void)fprintf(stderr, "%s\n", e.text);
	return rc != 0 ? err_exit(rc) : 0;
}
