/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/restic_log.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/base/rnd.h"
#include "net/base/time.h"
#include "net/tls/tls.h"
#include "roles/agent/copier/pool.h"
#include "roles/agent/copier/restic.h"
#include "roles/data/postgres.h"
#include "roles/data/restic_words.h"
#include "store/kv.h"

/* Without a cache, each upload would fetch the index and snapshot of every earlier one. */
#define CACHE_DIR          ".restic-cache"
#define TAIL_PREFIX        "wal-"
#define TAIL_SNAPSHOTS_MAX 1500 /* more than a round adds */
#define TAIL_SLOTS         4    /* uploads at a time, as each restic takes 60 MB to open its key */
#define UPLOAD_MS          (60 * 60 * 1000)
#define CLOCK_SKEW_US      (5 * MINUTE)
#define FORGET_MAX         20 /* snapshots at a time; more than are added between two times */
#define SEGMENT_DIGITS     24

/* The repository, or one of its tails. */
struct log_repository {
	struct arena *arena;
	char **env; /* NULL: not a tail */
	const char *cache;
};

#define CALL(r, limit, ...)                                                                        \
	((struct restic_call){ RESTIC_WORDS(__VA_ARGS__, (r).cache), (r).env, limit })

static struct log_repository whole_repository(struct arena *a)
{
	return (struct log_repository){ a, NULL, "--cache-dir=" CACHE_DIR };
}

/* ---- tails ---- */

static char *cache_of(struct arena *a, const struct log_tail *t)
{
	return arena_printf(a, CACHE_DIR "/%s", t->name);
}

static struct log_repository tail_repository(struct arena *a, const struct log_tail *t)
{
	size_t count = 0;
	while (environ[count])
		count++;
	char **env = arena_array(a, char *, count + 3), **next = env;
	*next++ = arena_printf(a, "RESTIC_REPOSITORY=%s",
			       restic_words_address(a, getenv("RESTIC_REPOSITORY"), t->name));
	*next++ = arena_printf(a, "RESTIC_PASSWORD=%s", t->password);
	for (char **line = environ; *line; line++)
		if (!cstr_starts(*line, "RESTIC_REPOSITORY") &&
		    !cstr_starts(*line, "RESTIC_PASSWORD") &&
		    !cstr_starts(*line, "RESTIC_KEY_HINT"))
			*next++ = *line;
	return (struct log_repository){ a, env, arena_printf(a, "--cache-dir=%s", cache_of(a, t)) };
}

static char *tail_file(struct arena *a, const char *history_dir)
{
	return arena_printf(a, "%s/" POSTGRES_TAIL_FILE, history_dir);
}

/* Without a name if the file is missing or damaged. */
static struct log_tail read_tail(const char *path)
{
	AUTO_FREE char *text = NULL;
	struct log_tail t;
	const bool is_valid = file_read(path, &text, NULL) == 0 &&
			      sscanf(text, "%31[.0-9a-z-] %32[0-9a-f] %16[0-9a-f]", t.name,
				     t.password, t.round) == 3 &&
			      cstr_starts(t.name + (t.name[0] == '.'), TAIL_PREFIX);
	return is_valid ? t : (struct log_tail){ 0 };
}

static int write_tail(const char *path, const struct log_tail *t, struct err *e)
{
	if (!t->name[0])
		return unlink(path) != 0 && errno != ENOENT ? err_sys(e, "remove '%s'", path) : 0;
	AUTO_FREE char *line = xasprintf("%s %s %s\n", t->name, t->password, t->round);
	return file_write_text(path, 0600, line, e);
}

static void fill_with_digits(char *out, size_t digits)
{
	uint8_t bytes[16];
	assert(digits <= 2 * sizeof(bytes));
	rnd_bytes(bytes, digits / 2);
	hex_encode(bytes, digits / 2, out);
}

static bool create_tail(struct arena *a, const char *prefix, struct log_tail *out)
{
	char id[17];
	fill_with_digits(id, sizeof(id) - 1);
	(void)snprintf(out->name, sizeof(out->name), "%s%s", prefix, id);
	fill_with_digits(out->password, sizeof(out->password) - 1);
	const struct log_repository r = tail_repository(a, out);
	return restic_run(CALL(r, RESTIC_ANSWER_MS, "init"), &(struct err){ 0 }) == 0;
}

static int list_all(struct log_repository r, yyjson_val **out, struct err *e)
{
	return restic_ask(r.arena, CALL(r, RESTIC_ANSWER_MS, "snapshots", "--json", "--no-lock"),
			  out, e);
}

/* rest-server has only two levels of directories, so there a tail may have to lie beside its repository. */
static struct log_tail choose_tail(struct arena *a, struct log_tail t)
{
	yyjson_val *all;
	fill_with_digits(t.round, sizeof(t.round) - 1);
	const bool serves = t.name[0] &&
			    list_all(tail_repository(a, &t), &all, &(struct err){ 0 }) == 0 &&
			    yyjson_arr_size(all) < TAIL_SNAPSHOTS_MAX;
	if (serves || create_tail(a, TAIL_PREFIX, &t) ||
	    (cstr_starts(getenv("RESTIC_REPOSITORY"), "rest:") &&
	     create_tail(a, "." TAIL_PREFIX, &t)))
		return t;
	return (struct log_tail){ 0 };
}

static bool has_tag(yyjson_val *snapshot, const char *wanted)
{
	yyjson_val *tag;
	size_t i, n;
	yyjson_arr_foreach(json_at(snapshot, "tags"), i, n, tag)
		if (cstr_eq(json_str(tag, "", ""), wanted))
			return true;
	return false;
}

/* Appends a line for each snapshot of another round. Returns false if the tail does not answer. */
static bool list_others(struct log_repository r, const char *round, struct buf *ids)
{
	yyjson_val *all, *snapshot;
	size_t i, n;
	if (list_all(r, &all, &(struct err){ 0 }) != 0)
		return false;
	yyjson_arr_foreach(all, i, n, snapshot)
		if (!has_tag(snapshot, round))
			buf_printf(ids, "%s\n", json_str(snapshot, "id", ""));
	return true;
}

static bool forget_first(struct log_repository r, struct str ids)
{
	const char *id = arena_str(r.arena, str_cut(&ids, '\n'));
	struct err ignored = { 0 };
	return restic_run(CALL(r, RESTIC_ANSWER_MS, "unlock"), &ignored) == 0 &&
	       restic_run(CALL(r, RESTIC_ANSWER_MS, "forget", id), &ignored) == 0;
}

/*
 * Deletes all but the snapshots of `kept_round`. One goes first, because an append-only server takes long
 * to refuse them all, and not every restic then fails. A refusal is reported for the backups.
 */
static void empty_tail(struct arena *a, const struct log_tail *t, const char *kept_round)
{
	AUTO_BUF struct buf before = BUF_INIT, ids = BUF_INIT;
	struct err ignored = { 0 };
	if (!t->name[0])
		return;
	const struct log_repository r = tail_repository(a, t);
	if (list_others(r, kept_round, &before) && before.len > 0 &&
	    forget_first(r, buf_view(&before)) && list_others(r, kept_round, &ids) &&
	    ids.len < before.len &&
	    restic_run_on(a, CALL(r, UPLOAD_MS, "forget"), &ids, &ignored) == 0)
		(void)restic_run(CALL(r, UPLOAD_MS, "prune"), &ignored);
	(void)dir_tree_remove(cache_of(a, t), &ignored);
}

/* ---- uploading ---- */

/* `options` has one on each line. */
static int back_up(struct log_repository r, const char *dir, const struct buf *options,
		   struct err *e)
{
	const struct restic_call call = CALL(r, UPLOAD_MS, "backup", "--cleanup-cache", "--exclude",
					     POSTGRES_HEAD_FILE, "--exclude=*.next", dir);
	const int rc = restic_run_on(r.arena, call, options, e);
	/* A restic that was killed leaves its lock. `unlock` removes only such locks. */
	if (rc == 0 || !strstr(e->text, "already locked") ||
	    restic_run(CALL(r, RESTIC_ANSWER_MS, "unlock"), e) != 0)
		return rc;
	return restic_run_on(r.arena, call, options, e);
}

/* The keeper writes the segments in the order of their names, so all before this one are complete. */
static void find_last_segment(struct arena *a, const char *dir, char out[WAL_NAME_BYTES])
{
	out[0] = '\0';
	for (char **name = pool_names(a, dir); *name; name++)
		if (strlen(*name) == SEGMENT_DIGITS &&
		    strspn(*name, "0123456789ABCDEF") == SEGMENT_DIGITS && strcmp(*name, out) > 0)
			(void)str_put(out, WAL_NAME_BYTES, str_of(*name));
}

/* An earlier name has the same beginning as `from`, and then a lower digit. */
static void exclude_earlier(const char *from, struct buf *out)
{
	static const char any[SEGMENT_DIGITS + 1] = "????????????????????????";
	for (int i = 0; from[i]; i++)
		if (from[i] != '0')
			buf_printf(out, "--exclude=%.*s[0-%c]%s\n", i, from, from[i] - 1,
				   any + i + 1);
}

static int take_slot(struct arena *a, const char *history)
{
	const char *path = arena_printf(a, CACHE_DIR "/slot-%u",
					crc32c(0, history, strlen(history)) % TAIL_SLOTS);
	(void)mkdir(CACHE_DIR, 0700); /* usually there */
	AUTO_FD int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	return flock(fd, LOCK_EX) == 0 ? MOVE_FD(fd) : -1;
}

static bool send_tail(struct arena *a, const volume_Ask *ask, struct log_round *r)
{
	AUTO_BUF struct buf options = BUF_INIT;
	if (!r->tail.name[0])
		return false;
	AUTO_FD int slot = take_slot(a, ask->tag);
	buf_printf(&options, "--tag=%s,%u\n--exclude=" POSTGRES_TAIL_FILE "\n", r->tail.round,
		   ++r->count);
	exclude_earlier(r->from, &options);
	return back_up(tail_repository(a, &r->tail), ask->path, &options, &(struct err){ 0 }) == 0;
}

/*
 * The next pruning of the backups frees the room. An append-only repository refuses, so without a
 * limit each attempt would ask it to delete every snapshot since the first day.
 */
static int forget_oldest(struct log_repository r, const char *tag, struct err *e)
{
	AUTO_BUF struct buf future = BUF_INIT;
	yyjson_val *all, *snapshot;
	size_t i, n;
	if (restic_ask(r.arena,
		       CALL(r, RESTIC_ANSWER_MS, "snapshots", "--json", "--no-lock", "--tag", tag),
		       &all, e) != 0)
		return e->code;
	/* restic goes by dates, so a snapshot of a wrong clock would stay the latest for good. */
	yyjson_arr_foreach(all, i, n, snapshot)
		if (restic_time_of(snapshot) > time_unix_us() + CLOCK_SKEW_US)
			buf_printf(&future, "%s\n", json_str(snapshot, "id", ""));
	if (future.len > 0)
		return restic_run_on(r.arena, CALL(r, RESTIC_NO_LIMIT, "forget"), &future, e);
	const size_t count = yyjson_arr_size(all);
	const char *keep = arena_printf(r.arena, "--keep-last=%zu",
					count > FORGET_MAX ? count - FORGET_MAX : 1);
	if (count < 2)
		return 0;
	return restic_run(CALL(r, RESTIC_NO_LIMIT, "forget", "--tag", tag, "--group-by=tags", keep),
			  e);
}

static int send_whole(struct arena *a, const volume_Ask *ask, struct err *e)
{
	AUTO_BUF struct buf options = BUF_INIT;
	AUTO_FD int lock = restic_lock_store(".", LOCK_SH);
	buf_printf(&options, "--tag=%s\n", ask->tag);
	return back_up(whole_repository(a), ask->path, &options, e);
}

/* It waits for no other upload, so a later minute tries again. A refusal is reported for the backups. */
static void forget_if_due(struct arena *a, const volume_Ask *ask, struct log_round *r)
{
	AUTO_FD int lock = r->forgets ? restic_lock_store(".", LOCK_EX | LOCK_NB) : -1;
	if (lock < 0)
		return;
	r->forgets = false;
	(void)forget_oldest(whole_repository(a), ask->tag, &(struct err){ 0 });
}

/* Until the whole snapshot is there, the earlier round is what a reader gets. */
static int begin_round(struct arena *a, const volume_Ask *ask, struct log_round *out, struct err *e)
{
	const char *file = tail_file(a, ask->path);
	const struct log_tail before = read_tail(file);
	struct log_round r = { .begun_us = time_unix_us(), .forgets = true };
	/* With a missing mount, a tail would be created on the disk beneath. */
	if (restic_run(CALL(whole_repository(a), RESTIC_ANSWER_MS, "cat", "config", "--no-lock"),
		       e) != 0)
		return e->code;
	(void)str_put(r.history, sizeof(r.history), str_of(ask->tag));
	find_last_segment(a, ask->path, r.from);
	if (ask->has_tail)
		r.tail = choose_tail(a, before);
	if (!send_tail(a, ask, &r))
		r.tail = (struct log_tail){ 0 };
	if (write_tail(file, &r.tail, e) != 0)
		return e->code;
	if (send_whole(a, ask, e) != 0) {
		if (!r.tail.name[0]) /* so that the next round empties it */
			(void)write_tail(file, &before, &(struct err){ 0 });
		return e->code;
	}
	empty_tail(a, &before, r.tail.round);
	*out = r;
	return 0;
}

static int send_log(struct arena *a, const volume_Ask *ask, struct log_round *r, struct err *e)
{
	if (cstr_eq(r->history, ask->tag) && llabs(time_unix_us() - r->begun_us) < DAY) {
		if (!r->tail.name[0]) {
			r->forgets |= ask->keep > 0;
			return send_whole(a, ask, e);
		}
		if (send_tail(a, ask, r))
			return 0;
	}
	*r = (struct log_round){ 0 };
	return begin_round(a, ask, r, e);
}

int restic_log_upload(const char *store, const volume_Ask *ask, struct log_round *r, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	restic_prepare(ask);
	if (chdir(store) != 0)
		return err_sys(e, "open '%s'", store);
	if (send_log(&a, ask, r, e) != 0)
		return e->code;
	forget_if_due(&a, ask, r);
	return 0;
}

int restic_log_forget(const char *store, const volume_Ask *ask, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct log_repository r = whole_repository(&a);
	yyjson_val *all, *snapshot;
	size_t i, n;
	restic_prepare(ask);
	if (chdir(store) != 0)
		return err_sys(e, "open '%s'", store);
	AUTO_FD int lock = restic_lock_store(".", LOCK_EX);
	if (restic_ask(&a,
		       CALL(r, RESTIC_ANSWER_MS, "snapshots", "--json", "--no-lock", "--tag",
			    ask->tag),
		       &all, e) != 0)
		return e->code;
	yyjson_arr_foreach(all, i, n, snapshot)
		if (restic_run(CALL(r, RESTIC_NO_LIMIT, "forget", json_str(snapshot, "id", "")),
			       e) != 0)
			return e->code;
	const struct log_tail tail = read_tail(tail_file(&a, ask->path));
	empty_tail(&a, &tail, "");
	return 0;
}

/* ---- fetching; it takes no locks, so a repository may be read-only ---- */

/* By its number, since the clock may have jumped. */
static int find_last(struct log_repository r, const char *round, const char **out_id, struct err *e)
{
	yyjson_val *all, *snapshot, *tag;
	int64_t last = 0, number;
	size_t i, n, k, m;
	if (restic_ask(r.arena,
		       CALL(r, RESTIC_ANSWER_MS, "snapshots", "--json", "--no-lock", "--tag", round,
			    RESTIC_MANY_REQUESTS),
		       &all, e) != 0)
		return e->code;
	yyjson_arr_foreach(all, i, n, snapshot)
		yyjson_arr_foreach(json_at(snapshot, "tags"), k, m, tag) {
			const char *text = json_str(tag, "", "");
			if (cstr_eq(text, round) || !str_i64(str_of(text), &number) ||
			    number <= last)
				continue;
			last = number;
			*out_id = json_str(snapshot, "id", "");
		}
	return last > 0 ? 0 : err_set(e, E_NOTFOUND, "its snapshots are missing");
}

static int fetch_tail(struct arena *a, const char *file, const char *target, struct err *e)
{
	const struct log_tail tail = read_tail(file);
	const char *id = NULL;
	if (!tail.name[0])
		return err_set(e, E_CORRUPT, "its file " POSTGRES_TAIL_FILE " is damaged");
	struct log_repository r = tail_repository(a, &tail);
	r.cache = "--no-cache";
	if (find_last(r, tail.round, &id, e) != 0 ||
	    restic_run(CALL(r, RESTIC_NO_LIMIT, "restore", id, "--no-lock", "--target", target,
			    RESTIC_MANY_REQUESTS),
		       e) != 0)
		return err_wrap(e, "the repository's part %s", tail.name);
	return 0;
}

int restic_log_fetch(const volume_Ask *work, struct err *out_lack, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct log_repository whole = { &a, NULL, restic_cache_for(&a, work) };
	const char *dir = arena_printf(&a, "%s/%s", work->stage, work->path);
	const char *file = tail_file(&a, dir), *aside = arena_printf(&a, "%s/tail", work->stage);
	restic_prepare(work);
	if (restic_run(CALL(whole, RESTIC_NO_LIMIT, "restore", "latest", "--no-lock", "--tag",
			    work->tag, "--target", work->stage, RESTIC_MANY_REQUESTS),
		       e) != 0)
		return e->code;
	if (access(file, F_OK) != 0 || fetch_tail(&a, file, aside, out_lack) != 0)
		return 0;
	const char *newer = arena_printf(&a, "%s/%s", aside, work->path);
	if (access(arena_printf(&a, "%s/" POSTGRES_HEAD_SENT_FILE, newer), F_OK) != 0)
		return err_sys(e, "find the end of the log");
	for (char **name = pool_names(&a, newer); *name; name++)
		if (rename(arena_printf(&a, "%s/%s", newer, *name),
			   arena_printf(&a, "%s/%s", dir, *name)) != 0)
			return err_sys(e, "write '%s'", *name);
	return unlink(file) != 0 ? err_sys(e, "remove '%s'", file) : 0;
}
