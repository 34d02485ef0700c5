/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the log in a data directory, for a server that does not run and so cannot be asked. */
#include <fcntl.h>
#include <stdio.h>

#include "net/base/time.h"
#include "roles/agent/copier/postgres.h"
#include "roles/agent/copier/data_dir.h"
#include "roles/data/postgres.h"
#include "roles/data/wal.h"

#define SMALL_FILE_BYTES MIB

/* Without a command that fails, there is no recovery across timelines. */
static const char recovery_conf[] = "\nrestore_command = 'false'\nhot_standby = 'off'\n";

struct wal_files {
	int dir; /* pg_wal's parent, borrowed */
	struct wal_control control;
	uint32_t segment_bytes;
	struct buf names, history_text;
	struct wal_history history;
	int segment; /* the one that was read last; -1: none */
	uint64_t segment_lsn;
};

static void wal_files_close(struct wal_files *l)
{
	buf_fini(&l->names);
	buf_fini(&l->history_text);
	if (l->segment >= 0)
		(void)close(l->segment);
}
#define AUTO_WAL_FILES __attribute__((cleanup(wal_files_close)))
#define WAL_FILES_INIT                                                                             \
	{                                                                                          \
		.names = BUF_INIT, .history_text = BUF_INIT, .segment = -1                         \
	}

static char *path_of(struct str name)
{
	return xasprintf("pg_wal/" STR_FMT, STR_ARG(name));
}

static char *segment_path(const struct wal_files *l, uint32_t timeline, uint64_t lsn)
{
	char name[WAL_NAME_BYTES];
	wal_segment_name(timeline, lsn, l->segment_bytes, name);
	return path_of(str_of(name));
}

static void learn_segment_size(struct wal_files *l, struct str name)
{
	AUTO_BUF struct buf page = BUF_INIT;
	AUTO_FREE char *path = path_of(name);
	if (name.len == 24 &&
	    data_dir_read(l->dir, path, 0, WAL_PAGE_BYTES, &page, &(struct err){ 0 }) == 0)
		l->segment_bytes = wal_segment_size(buf_view(&page));
}

static int wal_files_open(struct wal_files *l, int dir, struct err *e)
{
	AUTO_BUF struct buf control = BUF_INIT;
	char name[WAL_NAME_BYTES];
	l->dir = dir;
	if (data_dir_read(dir, "global/pg_control", 0, WAL_CONTROL_BYTES, &control, e) != 0 ||
	    !wal_control_parse(buf_view(&control), &l->control))
		return err_set(e, E_CORRUPT, "the database's control file is damaged");
	l->history.timeline = l->control.timeline;
	data_dir_list(dir, "pg_wal", SIZE_MAX, &l->names);
	for (struct str rest = buf_view(&l->names); rest.len > 0;) {
		const struct str file = str_cut(&rest, '\n');
		l->history.timeline = MAX(l->history.timeline, wal_history_parse(file));
		if (l->segment_bytes == 0)
			learn_segment_size(l, file);
	}
	if (l->segment_bytes == 0)
		return err_set(e, E_CORRUPT, "the database has no log in its directory pg_wal");
	wal_history_name(l->history.timeline, name);
	AUTO_FREE char *path = path_of(str_of(name));
	/* The first timeline has no such file. */
	(void)data_dir_read(dir, path, 0, SMALL_FILE_BYTES, &l->history_text, e);
	l->history.text = buf_view(&l->history_text);
	return 0;
}

/* A standby may know of a timeline before it has the first segment of it. */
static void open_segment(struct wal_files *l, uint64_t lsn)
{
	const uint32_t timelines[] = { wal_timeline_of_segment(l->history, lsn, l->segment_bytes),
				       wal_timeline_at(l->history, lsn) };
	if (l->segment >= 0)
		(void)close(MOVE_FD(l->segment));
	l->segment_lsn = lsn - lsn % l->segment_bytes;
	for (size_t i = 0; l->segment < 0 && i < ARRAY_LEN(timelines); i++) {
		AUTO_FREE char *path = segment_path(l, timelines[i], lsn);
		(void)data_dir_file(l->dir, path, O_RDONLY, &l->segment, &(struct err){ 0 });
	}
}

static bool read_page(void *files, uint64_t lsn, uint8_t out[WAL_PAGE_BYTES])
{
	struct wal_files *l = files;
	if (l->segment < 0 || lsn - lsn % l->segment_bytes != l->segment_lsn)
		open_segment(l, lsn);
	memset(out, 0, WAL_PAGE_BYTES);
	return pread(l->segment, out, WAL_PAGE_BYTES, (off_t)(lsn % l->segment_bytes)) > 0;
}

static int scan(struct wal_files *l, struct wal_reader reader, struct wal_end *out, struct err *e)
{
	reader.segment_bytes = l->segment_bytes;
	reader.read = read_page;
	reader.arg = l;
	*out = wal_scan(&reader, l->control.checkpoint_lsn);
	if (out->lsn == l->control.checkpoint_lsn)
		return err_set(e, E_CORRUPT, "the database's log lacks its last checkpoint");
	return 0;
}

int postgres_log_end(int dir, protect_Position *out, struct err *e)
{
	AUTO_WAL_FILES struct wal_files l = WAL_FILES_INIT;
	struct wal_end end;
	if (wal_files_open(&l, dir, e) != 0 ||
	    scan(&l, (struct wal_reader){ .until_unix_us = INT64_MAX }, &end, e) != 0)
		return e->code;
	*out = (protect_Position){ .system = l.control.system,
				   .timeline = wal_timeline_at(l.history, end.lsn - 1),
				   .lsn = end.lsn,
				   .segment_bytes = l.segment_bytes };
	return 0;
}

/* ---- cutting ---- */

/* The last segment gets the name of the timeline on which the log now ends, and its full size. */
static int cut_segment(const struct wal_files *l, uint64_t end_lsn, struct err *e)
{
	const uint64_t last = end_lsn - 1;
	AUTO_FREE char *from =
		segment_path(l, wal_timeline_of_segment(l->history, last, l->segment_bytes), last);
	AUTO_FREE char *to = segment_path(l, wal_timeline_at(l->history, last), last);
	AUTO_FD int fd = -1;
	if (data_dir_file(l->dir, from, O_WRONLY, &fd, e) != 0)
		return e->code;
	if (ftruncate(fd, (off_t)(last % l->segment_bytes + 1)) != 0 ||
	    ftruncate(fd, l->segment_bytes) != 0 || renameat(l->dir, from, l->dir, to) != 0)
		return err_sys(e, "shorten '%s'", from);
	return 0;
}

static int remove_later(const struct wal_files *l, uint64_t end_lsn, struct err *e)
{
	for (struct str rest = buf_view(&l->names); rest.len > 0;) {
		const struct str name = str_cut(&rest, '\n');
		AUTO_FREE char *path = path_of(name);
		uint32_t timeline;
		uint64_t lsn;
		const bool later = wal_segment_parse(name, l->segment_bytes, &timeline, &lsn)
					   ? lsn >= end_lsn
					   : wal_history_parse(name) >
						     wal_timeline_at(l->history, end_lsn - 1);
		if (later && data_dir_remove(l->dir, path, e) != 0)
			return e->code;
	}
	return 0;
}

static int order_recovery(int dir, struct err *e)
{
	AUTO_BUF struct buf conf = BUF_INIT;
	if (data_dir_read(dir, POSTGRES_OWN_CONF, 0, SMALL_FILE_BYTES, &conf, e) != 0 &&
	    e->code != E_NOTFOUND)
		return e->code;
	buf_puts(&conf, recovery_conf);
	if (data_dir_replace(dir, POSTGRES_OWN_CONF, buf_view(&conf), e) != 0 ||
	    data_dir_replace(dir, "recovery.signal", STR(""), e) != 0)
		return e->code;
	return syncfs(dir) != 0 ? err_sys(e, "write the database's log") : 0;
}

/* A store that was copied while its log grew has such a log too: its head was copied last. */
static int refuse_short_log(const struct wal_files *l, const struct wal_end *end, uint64_t base_lsn,
			    struct err *e)
{
	const bool is_missing = l->segment < 0;
	const uint64_t lsn = is_missing ? l->segment_lsn : end->lsn;
	const char *fault = is_missing ? "the store no longer has the segment"
				       : "the saved log is damaged or cut short in the segment";
	char name[WAL_NAME_BYTES], when[32];
	wal_segment_name(wal_timeline_of_segment(l->history, lsn, l->segment_bytes), lsn,
			 l->segment_bytes, name);
	if (end->commit_us == 0 || end->settled_lsn <= base_lsn)
		return err_set(e, E_CORRUPT,
			       "%s %s; give a time that `dcos backup list` offers, or restore a "
			       "backup without its log by --backup ID",
			       fault, name);
	time_iso(end->commit_us, when);
	return err_set(e, E_CORRUPT,
		       "%s %s; to restore all commits before that place, name the volume and add "
		       "`--at %.19s.%06dZ`",
		       fault, name, when, (int)(end->commit_us % SEC));
}

int postgres_log_cut(int dir, const volume_Ask *ask, int64_t *out_commit_us, struct err *e)
{
	AUTO_WAL_FILES struct wal_files l = WAL_FILES_INIT;
	const struct wal_reader until = { .until_unix_us = ask->until_us,
					  .until_from_lsn = ask->base_lsn };
	struct wal_end end;
	if (wal_files_open(&l, dir, e) != 0 || scan(&l, until, &end, e) != 0)
		return e->code;
	const bool is_reached = end.stopped || end.commit_us == ask->until_us;
	if (!is_reached && end.wants_lsn < ask->head_lsn)
		return refuse_short_log(&l, &end, ask->base_lsn, e);
	*out_commit_us = end.commit_us;
	const uint64_t lsn = ask->until_us == INT64_MAX ? end.lsn : end.settled_lsn;
	if (cut_segment(&l, lsn, e) != 0 || remove_later(&l, lsn, e) != 0)
		return e->code;
	return order_recovery(dir, e);
}
