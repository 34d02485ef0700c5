/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The copy of backups off site. A snapshot holds one backup as /ID, so a restored snapshot is a store
 * with that one backup.
 */
#include "roles/agent/copier/restic.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "net/base/spawn.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "roles/data/restic_words.h"
#include "roles/data/volume_names.h"
#include "roles/node/node.h"
#include "roles/trees/room.h"

#define WORDS(...)       RESTIC_WORDS(__VA_ARGS__, "--no-cache")
#define OUTPUT_BYTES_MAX (64 * MIB)
#define ANSWER_MS        RESTIC_ANSWER_MS
#define NO_LIMIT         RESTIC_NO_LIMIT
#define LIST_ROUNDS      160 /* of ANSWER_MS, while the repository answers */
#define READING_CACHE    VOLUME_DIR_INCOMING "restic-cache"

static int explain_failure(const char *verb, int log_fd, struct err *e)
{
	AUTO_BUF struct buf said = { .max = MIB };
	(void)lseek(log_fd, 0, SEEK_SET);
	(void)read_whole(log_fd, &said); /* its beginning is enough */
	return restic_words_explain(verb, buf_cstr(&said), e);
}

static int start_restic(const char *const *argv, char *const *env, struct restic_child *out,
			struct err *e)
{
	AUTO_FD int log_fd = memfd_create("restic", MFD_CLOEXEC);
	int ends[2];
	if (log_fd < 0 || pipe2(ends, O_CLOEXEC) != 0)
		return err_sys(e, "start restic");
	AUTO_FD int out_fd = ends[0], its_end = ends[1];
	(void)fcntl(out_fd, F_SETPIPE_SZ, LIMIT_VOLUME_PIECE_BYTES); /* only for speed */
	out->pid = spawn_start(&(struct spawn_spec){
		.argv = argv, .envp = env, .fds = { SPAWN_NULL, its_end, log_fd } });
	if (out->pid < 0)
		return err_set(e, E_UNSUPPORTED, "cannot run restic: %s; install it on this node",
			       strerror(errno));
	out->verb = argv[1];
	out->out_fd = MOVE_FD(out_fd);
	out->log_fd = MOVE_FD(log_fd);
	return 0;
}

int copier_end_restic(struct restic_child *r, int rc, struct err *e)
{
	AUTO_FD int log_fd = r->log_fd;
	int status = -1;
	struct pollfd output = { r->out_fd, POLLIN, 0 };
	const bool has_ended = poll(&output, 1, 0) == 1 && (output.revents & POLLHUP);
	(void)close(r->out_fd); /* ends a restic that still writes */
	(void)waitpid(r->pid, &status, 0);
	return status == 0 || (rc != 0 && !has_ended) ? rc : explain_failure(r->verb, log_fd, e);
}

static bool says_something(const struct restic_child *r, int limit_ms)
{
	return poll(&(struct pollfd){ r->out_fd, POLLIN, 0 }, 1, limit_ms) != 0;
}

static bool repository_answers(char *const *env)
{
	struct err e = { 0 };
	struct restic_child probe;
	if (start_restic(WORDS("cat", "config", "--no-lock"), env, &probe, &e) != 0)
		return false;
	struct pollfd end = { .fd = probe.out_fd }; /* only a hang-up ends this wait */
	if (poll(&end, 1, ANSWER_MS) == 0)
		(void)kill(probe.pid, SIGKILL);
	return copier_end_restic(&probe, 0, &e) == 0;
}

/* restic is silent while it lists, which takes long where no snapshot of the WAL is ever deleted. */
static bool awaits_output(const struct restic_child *r, struct restic_call call)
{
	const bool lists = cstr_eq(r->verb, "snapshots");
	for (int round = 1; !says_something(r, call.limit_ms); round++)
		if (!lists || round == LIST_ROUNDS || !repository_answers(call.env))
			return false;
	return true;
}

/* Passes restic's output to `sink`, if there is one. */
static int run_into(struct restic_call call, copier_sink *sink, void *arg, struct err *e)
{
	AUTO_FREE char *chunk = xmalloc(LIMIT_VOLUME_PIECE_BYTES);
	struct restic_child r;
	int rc = 0;
	if (start_restic(call.argv, call.env, &r, e) != 0)
		return e->code;
	if (!awaits_output(&r, call)) {
		(void)dprintf(r.log_fd, "the repository does not answer; check its address, and "
					"that its bucket exists\n");
		(void)kill(r.pid, SIGKILL);
	}
	for (ssize_t n; rc == 0 && (n = read(r.out_fd, chunk, LIMIT_VOLUME_PIECE_BYTES)) != 0;)
		if (n < 0)
			rc = err_sys(e, "read from restic");
		else if (sink)
			rc = sink(arg, str_n(chunk, (size_t)n), e);
	return copier_end_restic(&r, rc, e);
}

int restic_run(struct restic_call call, struct err *e)
{
	return run_into(call, NULL, NULL, e);
}

static struct restic_call within(int limit_ms, const char *const *argv)
{
	return (struct restic_call){ .argv = argv, .limit_ms = limit_ms };
}

static int run_restic(const char *const *argv, struct err *e)
{
	return restic_run(within(NO_LIMIT, argv), e);
}

static int collect(void *buf, struct str bytes, struct err *e)
{
	return buf_str(buf, bytes) ? 0 : err_set(e, E_TOOBIG, "restic's answer is too long");
}

int restic_ask(struct arena *a, struct restic_call call, yyjson_val **out, struct err *e)
{
	AUTO_BUF struct buf json = { .max = OUTPUT_BYTES_MAX };
	if (run_into(call, collect, &json, e) != 0)
		return e->code;
	return json_parse_in(a, buf_view(&json), out, e);
}

void restic_prepare(const volume_Ask *work)
{
	AUTO_FD int score = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);
	(void)file_write_all(score, STR("500")); /* short of memory, restic dies before any task */
	for (size_t i = 0; i < work->env_count; i++)
		(void)putenv(work->env[i]);
}

int copier_find_restic(struct copier_channel *c, const volume_Ask *work UNUSED, struct err *e)
{
	return run_restic(WORDS("version"), e) != 0 ? e->code : channel_confirm(c, e);
}

/* ---- writing ---- */

/*
 * A repository is created only if the cluster knows none. Otherwise a missing mount would silently
 * get a new, empty one on the disk beneath.
 */
static int open_repository(struct arena *a, const char *known_id, const char **out_id,
			   struct err *e)
{
	const char *const *read_config = WORDS("cat", "config", "--no-lock");
	struct err creation = { 0 };
	yyjson_val *config;
	if (!known_id) /* first, because it creates a missing bucket */
		(void)restic_run(within(ANSWER_MS, WORDS("init")), &creation);
	if (restic_ask(a, within(ANSWER_MS, read_config), &config, e) != 0) {
		/* `init` also fails for a repository that is "already" there. */
		if (creation.code != 0 && !strstr(creation.text, " already "))
			*e = creation;
		return e->code;
	}
	*out_id = json_str(config, "id", "");
	if (known_id && !cstr_eq(known_id, *out_id))
		return err_set(e, E_CONFLICT, "the repository is another one than before");
	return run_restic(WORDS("unlock"), e); /* only the locks of dead processes */
}

int restic_lock_store(const char *store, int how)
{
	AUTO_FD int dir = open(store, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	return flock(dir, how) == 0 ? MOVE_FD(dir) : -1;
}

static const char *backup_in(yyjson_val *snapshot)
{
	const char *slash = strrchr(json_str(snapshot, "paths.0", ""), '/');
	return slash ? slash + 1 : "";
}

int restic_run_on(struct arena *a, struct restic_call call, const struct buf *ids, struct err *e)
{
	size_t count = 0;
	while (call.argv[count])
		count++;
	const char **argv = arena_array(a, const char *, count + ids->len / 2 + 1);
	memcpy(argv, call.argv, count * sizeof(*argv));
	for (struct str rest = buf_view(ids); rest.len > 0;)
		argv[count++] = arena_str(a, str_cut(&rest, '\n'));
	call.argv = argv;
	return ids->len > 0 ? restic_run(call, e) : 0;
}

int64_t restic_time_of(yyjson_val *snapshot)
{
	int64_t unix_us;
	return time_parse_iso(str_of(json_str(snapshot, "time", "")), &unix_us) ? unix_us : 0;
}

/* `restic restore latest` goes by dates, so older backups with later dates lose the tags for it. */
static int make_latest(struct arena *a, const char *backup, struct err *e)
{
	AUTO_BUF struct buf ids = BUF_INIT;
	yyjson_val *all, *snapshot;
	int64_t own_us = INT64_MAX;
	size_t i, n;
	if (restic_ask(
		    a,
		    within(NO_LIMIT, WORDS("snapshots", "--json", "--tag=complete", "--tag=base")),
		    &all, e) != 0)
		return e->code;
	yyjson_arr_foreach(all, i, n, snapshot)
		if (cstr_eq(backup_in(snapshot), backup) && restic_time_of(snapshot) != 0)
			own_us = restic_time_of(snapshot);
	yyjson_arr_foreach(all, i, n, snapshot)
		if (restic_time_of(snapshot) > own_us)
			buf_printf(&ids, "%s\n", json_str(snapshot, "id", ""));
	return restic_run_on(a, within(NO_LIMIT, WORDS("tag", "--remove=complete,base")), &ids, e);
}

static bool is_spared(const volume_Ask *work, const char *backup)
{
	for (size_t i = 0; i < work->spared_count; i++)
		if (cstr_eq(work->spared[i], backup))
			return true;
	return cstr_eq(strrchr(work->path, '/') + 1, backup);
}

/* restic's policy chooses, but cannot be told to spare a snapshot. */
static int thin(struct arena *a, const volume_Ask *work, struct err *e)
{
	AUTO_BUF struct buf ids = BUF_INIT;
	const volume_History h = work->history ? *work->history : (volume_History){ 0 };
	const char *const *choose =
		WORDS("forget", "--dry-run", "--json", "--tag", work->tag, "--group-by=tags",
		      arena_printf(a, "--keep-last=%u", MAX(work->keep, work->keep_recent)),
		      arena_printf(a, "--keep-daily=%u", h.daily),
		      arena_printf(a, "--keep-weekly=%u", h.weekly),
		      arena_printf(a, "--keep-monthly=%u", h.monthly));
	yyjson_val *groups, *group, *snapshot;
	size_t i, n, k, m;
	if (restic_ask(a, within(NO_LIMIT, choose), &groups, e) != 0)
		return e->code;
	yyjson_arr_foreach(groups, i, n, group)
		yyjson_arr_foreach(json_at(group, "remove"), k, m, snapshot)
			if (!is_spared(work, backup_in(snapshot)))
				buf_printf(&ids, "%s\n", json_str(snapshot, "id", ""));
	/* After a release, the next backup frees the room. */
	const char *const *forget = work->store ? WORDS("forget") : WORDS("forget", "--prune");
	return restic_run_on(a, within(NO_LIMIT, forget), &ids, e);
}

int copier_upload(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *backup = strrchr(work->path, '/') + 1, *id = NULL;
	struct err pruning = { 0 };
	restic_prepare(work);
	if (chdir(work->path) != 0 || chdir("..") != 0)
		return err_sys(e, "open '%s'", work->path);
	AUTO_FD int shared = restic_lock_store(work->store ? work->store : ".", LOCK_SH);
	if (open_repository(&a, work->repository_id, &id, e) != 0 ||
	    run_restic(WORDS("backup", "--tag", work->tag, backup), e) != 0)
		return e->code;
	/* Without locks, pruning may fail and says so. A release waits for no other upload. */
	const bool is_alone = flock(shared, work->store ? LOCK_EX | LOCK_NB : LOCK_EX) == 0;
	if (work->is_ahead && strstr(work->tag, ",complete"))
		(void)make_latest(&a, backup, &pruning);
	if ((work->keep > 0 || work->keep_recent > 0) && (is_alone || !work->store))
		(void)thin(&a, work, &pruning);
	struct err check = { 0 };
	const bool is_damaged =
		pruning.code != 0 && !work->store && copier_check_repository(work, &check) != 0;
	const volume_Piece done = { .repository_id = (char *)id,
				    .damage = is_damaged ? check.text : NULL,
				    .warning = pruning.code != 0 ? pruning.text : NULL };
	return channel_answer(c, &done, e);
}

/* ---- reading; it takes no locks, so a repository may be read-only ---- */

/*
 * Each file that a recovery reads would fetch all indexes again. What checks the repository must not
 * trust a cache. An agent deletes it when it starts, so it never has the rests of a power cut.
 */
const char *restic_cache_for(struct arena *a, const volume_Ask *work)
{
	if (work->verb == volume_Ask_Verb_SUM || work->background ||
	    node_mkdirs(work->top, 0755, &(struct err){ 0 }) != 0)
		return "--no-cache";
	AUTO_FD int top = open(work->top, O_PATH | O_CLOEXEC);
	return room_check_ample(top, 0, NULL) == 0
		       ? arena_printf(a, "--cache-dir=%s/" READING_CACHE, work->top)
		       : "--no-cache";
}

int copier_list_off_site(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf lines = BUF_INIT;
	yyjson_val *all, *snapshot;
	size_t i, n;
	restic_prepare(work);
	const char *const *list =
		RESTIC_WORDS("snapshots", "--json", "--no-lock", "--tag", work->tag,
			     restic_cache_for(&a, work), RESTIC_MANY_REQUESTS);
	if (restic_ask(&a, within(ANSWER_MS, list), &all, e) != 0)
		return e->code;
	yyjson_arr_foreach(all, i, n, snapshot) {
		const char *backup = strrchr(json_str(snapshot, "paths.0", ""), '/');
		if (backup && volume_is_backup_id(backup + 1))
			buf_printf(&lines, "%s %s\n", backup + 1, json_str(snapshot, "id", ""));
	}
	if (channel_confirm(c, e) != 0 || channel_write(c, buf_view(&lines), e) != 0)
		return e->code;
	return channel_end(c, e);
}

#define DUMP_WORDS(a, work, path)                                                                  \
	((const char *[]){ "restic", "dump", "--quiet", "--no-lock", restic_cache_for(a, work),    \
			   RESTIC_MANY_REQUESTS, "--", (work)->snapshot, path, NULL })

int copier_read_off_site(const volume_Ask *work, copier_sink *sink, void *arg, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	restic_prepare(work);
	return run_into(within(NO_LIMIT, DUMP_WORDS(&a, work, work->path)), sink, arg, e);
}

int copier_open_archive(const volume_Ask *work, struct restic_child *out, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	restic_prepare(work);
	return start_restic(DUMP_WORDS(&a, work, work->archive), NULL, out, e);
}

/* ---- testing ---- */

static bool has_host(yyjson_val *snapshots, const char *host)
{
	yyjson_val *snapshot;
	size_t i, n;
	yyjson_arr_foreach(snapshots, i, n, snapshot)
		if (cstr_eq(json_str(snapshot, "hostname", ""), host))
			return true;
	return false;
}

/*
 * The hosts that have made the snapshots with this tag are gone, but restic honours their locks for
 * half an hour. It can only remove all locks, so one of any other host keeps them in place.
 */
static int remove_locks_of_dead(struct arena *a, const char *tag, struct err *e)
{
	AUTO_BUF struct buf ids = { .max = OUTPUT_BYTES_MAX };
	yyjson_val *snapshots, *lock;
	if (run_into(within(ANSWER_MS, WORDS("list", "locks", "--no-lock")), collect, &ids, e) != 0)
		return e->code;
	if (ids.len == 0)
		return 0;
	if (restic_ask(a,
		       within(ANSWER_MS, WORDS("snapshots", "--json", "--no-lock", "--tag", tag,
					       RESTIC_MANY_REQUESTS)),
		       &snapshots, e) != 0)
		return e->code;
	for (struct str rest = buf_view(&ids); rest.len > 0;) {
		const char *id = arena_str(a, str_cut(&rest, '\n'));
		if (restic_ask(a, within(ANSWER_MS, WORDS("cat", "lock", id, "--no-lock")), &lock,
			       e) != 0)
			return e->code;
		if (!has_host(snapshots, json_str(lock, "hostname", NULL)))
			return 0;
	}
	return run_restic(WORDS("unlock", "--remove-all"), e);
}

/* With a tag, a recovery has replaced the cluster that made those snapshots. */
int copier_open_off_site(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *id;
	restic_prepare(work);
	const int rc = work->tag ? remove_locks_of_dead(&a, work->tag, e)
				 : open_repository(&a, work->repository_id, &id, e);
	return rc != 0 ? rc : channel_confirm(c, e);
}

/* A lock would stop the uploads of logs. Without one, a snapshot may be forgotten meanwhile. */
int copier_check_repository(const volume_Ask *work, struct err *e)
{
	restic_prepare(work);
	for (int tries = 3; tries > 0; tries--)
		if (run_restic(WORDS("check", "--no-lock", RESTIC_MANY_REQUESTS), e) == 0)
			return 0;
	return e->code;
}
