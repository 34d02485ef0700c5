/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/api/disk_parts.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include "net/json.h"
#include "roles/agent/agent.h"
#include "roles/agent/copier/pool.h"
#include "roles/data/volume_names.h"
#include "roles/node/log_marks.h"
#include "roles/node/machine/versions.h"
#include "roles/runtime/host/dir_tree.h"

enum part_base { AT_ROOT, IN_WORK_DIR, IN_STORE_DIR, IN_STATE_DIR };

/* A part that may lie inside another comes before it, and is counted only once. */
/* clang-format off */
static const struct {
	const char *name;
	enum part_base base;
	const char *below, *remedy;
} kinds[] = {
	{ "removed volumes",  IN_WORK_DIR,  "/volumes/" VOLUME_DIR_TRASH, "deleted after a week; see `dcos volume list`" },
	{ "volumes",          IN_WORK_DIR,  "/volumes",          "your data; see `dcos volume list`" },
	{ "unpacked images",  IN_STORE_DIR, "",                  "on the node, see `dcos-node image ls`, and `rm` what you can pull again" },
	{ "build caches",     IN_WORK_DIR,  "/build-caches",     "keep less; see `cache` in `dcos compose builds settings`" },
	{ "container layers", IN_WORK_DIR,  "/provisioner",      "written outside volumes; a release or `down` replaces them" },
	{ "sandboxes",        IN_WORK_DIR,  "/slaves",           "delete them sooner; see `dcos-node help recovery-disk`" },
	{ "old task logs",    IN_WORK_DIR,  "/" OLD_LOGS_DIR,    "keep less; see `dcos-node help recovery-disk`" },
	{ "registry",         IN_STATE_DIR, "/registry",         "remove what you no longer need of `dcos image list`" },
	{ "metrics",          IN_STATE_DIR, "/metrics",          "keep less; see `dcos-node help recovery-disk`" },
	{ "backups",          AT_ROOT,      "/var/backups/dcos", "keep fewer; see `dcos backup schedule`" },
	{ "dcos-node",        AT_ROOT,      PACKAGES_DIR,        "remove inactive versions" },
	{ "state and logs",   IN_STATE_DIR, "",                  "keep fewer log files; see `dcos-node help recovery-disk`" },
};
/* clang-format on */
#define PARTS ARRAY_LEN(kinds)

struct disk_part {
	char *path; /* owned; NULL: there is no such directory */
	dev_t device;
	int64_t bytes;
};

/* There is only one, because a walk occupies a worker for long. */
static struct disk_survey {
	struct work work;
	const struct agent *agent; /* NULL: idle */
	struct http_req *r;        /* NULL: the client has left */
	struct buf answer;
} survey;

static bool contains(const struct disk_part *outer, const struct disk_part *inner)
{
	return inner->path && inner->device == outer->device &&
	       cstr_starts(inner->path, outer->path) && inner->path[strlen(outer->path)] == '/';
}

/* The trash has only links to the files of a protected volume. */
static int64_t bytes_of_trashed_pools(const struct agent *a)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	const char *volumes = arena_printf(&arena, "%s/volumes", a->config.work_dir);
	int64_t bytes = 0;
	struct stat st;
	for (char **pool = pool_list(&arena, volumes); *pool; pool++)
		if (pool_is_trash(*pool) && stat(arena_printf(&arena, "%s/disk", *pool), &st) == 0)
			bytes += st.st_blocks * 512;
	return bytes;
}

static void measure(const struct agent *a, struct disk_part *parts, size_t at)
{
	const char *const bases[] = { [AT_ROOT] = "",
				      [IN_WORK_DIR] = a->config.work_dir,
				      [IN_STORE_DIR] = a->config.store_dir,
				      [IN_STATE_DIR] = a->config.common.state_dir };
	AUTO_FREE char *named = xasprintf("%s%s", bases[kinds[at].base], kinds[at].below);
	struct disk_part *p = &parts[at];
	struct stat st;
	if (stat(named, &st) != 0 || !(p->path = realpath(named, NULL)))
		return;
	p->device = st.st_dev;
	p->bytes = dir_tree_bytes(p->path);
	if (cstr_eq(kinds[at].below, "/volumes/" VOLUME_DIR_TRASH))
		p->bytes += bytes_of_trashed_pools(a);
	for (size_t i = 0; i < at; i++)
		if (contains(p, &parts[i]))
			p->bytes -= MIN(parts[i].bytes, p->bytes);
}

static void write_part(struct jw *w, const char *name, const char *path, int64_t bytes,
		       const char *remedy)
{
	jw_obj(w, NULL);
	jw_str(w, "name", name);
	jw_str(w, "path", path);
	jw_int(w, "bytes", bytes);
	jw_str(w, "remedy", remedy);
	jw_end(w);
}

/* Writes the disk of parts[last], and frees the paths of all parts on that disk. */
static void write_disk(struct jw *w, struct disk_part *parts, size_t last)
{
	struct statvfs fs = { 0 };
	(void)statvfs(parts[last].path, &fs); /* the parts are useful without the totals */
	int64_t rest = (int64_t)((fs.f_blocks - fs.f_bfree) * fs.f_frsize);
	jw_obj(w, NULL);
	jw_str(w, "path", parts[last].path);
	jw_int(w, "usedBytes", rest);
	jw_int(w, "freeBytes", (int64_t)(fs.f_bavail * fs.f_frsize));
	jw_arr(w, "parts");
	for (size_t i = 0; i <= last; i++) {
		if (!parts[i].path || parts[i].device != parts[last].device)
			continue;
		write_part(w, kinds[i].name, parts[i].path, parts[i].bytes, kinds[i].remedy);
		rest -= MIN(parts[i].bytes, rest);
		free(MOVE(parts[i].path));
	}
	write_part(w, "everything else", NULL, rest,
		   "the system, bind mounts and other stores of backups; use du");
	jw_end(w);
	jw_end(w);
}

static void survey_run(struct work *work)
{
	struct disk_survey *s = container_of(work, struct disk_survey, work);
	struct disk_part parts[PARTS] = { 0 };
	struct jw w = jw_start(&s->answer);
	for (size_t i = 0; i < PARTS; i++)
		measure(s->agent, parts, i);
	jw_arr(&w, NULL);
	for (size_t i = PARTS; i-- > 0;)
		if (parts[i].path)
			write_disk(&w, parts, i);
	jw_end(&w);
}

static void survey_on_done(struct work *work)
{
	struct disk_survey *s = container_of(work, struct disk_survey, work);
	if (s->r) {
		s->r->gone = NULL;
		http_reply_json(s->r, 200, &s->answer);
	}
	buf_fini(&s->answer);
	s->agent = NULL;
}

static void survey_on_gone(struct http_req *r UNUSED)
{
	survey.r = NULL;
}

void disk_parts_get(struct http_req *r)
{
	if (survey.agent) {
		http_reply_message(r, 429,
				   "This node is measuring its disks for another request; try "
				   "again in a minute");
		return;
	}
	survey = (struct disk_survey){ .agent = r->arg, .r = r, .answer = BUF_INIT };
	r->gone = survey_on_gone;
	work_submit(r->loop, &survey.work, survey_run, survey_on_done);
}
