/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/sqlite.h"

#include <fcntl.h>
#include <grp.h>
#include <sched.h>
#include <sqlite3.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "net/base/spawn.h"
#include "net/limits.h"
#include "roles/agent/copier/data_dir.h"
#include "roles/data/databases.h"
#include "roles/trees/room.h"
#include "roles/runtime/host/dir_tree.h"

#define NOBODY        65534
#define COPY_ATTEMPTS 5
#define RUN_SECONDS   3600
#define HEAP_BYTES    GIB
#define REPORT_BYTES  (4 * KIB)
#define DESCRIPTORS   (2 * LIMIT_VOLUME_DEPTH + 64) /* a walk holds some for each level */
#define TEXT_BYTES    MIB                           /* of all that one script prints */

/* SQLite's own extension, which has no header. */
int sqlite3_shathree_init(sqlite3 *db, char **out_error, const sqlite3_api_routines *api);

static const char *const suffixes[] = { "", "-wal", "-journal" };

/* A virtual table has no root page, and may need an extension. */
#define OWN_TABLES "type = 'table' AND rootpage > 0 AND name NOT GLOB 'sqlite_*'"

/* Prints a query for each table. */
static const char tables_sql[] =
	"SELECT printf('SELECT count(*) FROM (SELECT 1 FROM \"%w\" NOT INDEXED "
	"LIMIT " DATABASE_ROWS_COUNTED ");', name) "
	"FROM sqlite_master WHERE " OWN_TABLES ";";

/* Prints the statements that make the sample. */
static const char sample_sql[] =
	"SELECT 'CREATE TEMP TABLE dcos_marks(mark PRIMARY KEY);';"
	"SELECT printf('INSERT OR IGNORE INTO dcos_marks SELECT substr(hex(sha3(substr(v, 1, "
	"40))), 1, 6) "
	"FROM (SELECT \"%w\" v FROM main.\"%w\" NOT INDEXED LIMIT " DATABASE_ROWS_COUNTED ") "
	"WHERE typeof(v) = ''text'';', c.name, t.name) "
	"FROM (SELECT name FROM sqlite_master WHERE " OWN_TABLES ") t, pragma_table_info(t.name) c;"
	"SELECT 'SELECT mark FROM dcos_marks ORDER BY 1 LIMIT " DATABASE_SAMPLE_TEXT ";';";

/* ---- the copy ---- */

/* Changes with each write to one of the files. */
static uint64_t stamp_of(int volume, const char *path)
{
	uint64_t stamp = 0;
	for (size_t i = 0; i < ARRAY_LEN(suffixes); i++) {
		AUTO_FREE char *name = xasprintf("%s%s", path, suffixes[i]);
		struct stat st;
		if (fstatat(volume, name, &st, AT_SYMLINK_NOFOLLOW) == 0)
			stamp += (uint64_t)(st.st_ctim.tv_sec * SEC + st.st_ctim.tv_nsec / 1000 +
					    st.st_size);
	}
	return stamp;
}

static int copy_file(int volume, const char *path, int scratch, const char *suffix, struct err *e)
{
	AUTO_FREE char *source = xasprintf("%s%s", path, suffix),
		       *target = xasprintf("db%s", suffix);
	AUTO_FD int from = -1, to = -1;
	struct stat st;
	(void)unlinkat(scratch, target, 0); /* of the last attempt */
	if (data_dir_file(volume, source, O_RDONLY, &from, e) != 0)
		return suffix[0] && e->code == E_NOTFOUND ? 0 : e->code;
	if (fstat(from, &st) != 0)
		return err_sys(e, "read '%s'", source);
	if (room_check(scratch, st.st_size, e) != 0 ||
	    data_dir_file(scratch, target, O_WRONLY | O_CREAT, &to, e) != 0)
		return e->code;
	ssize_t n = 1;
	for (off_t at = 0; n > 0 && at < st.st_size;)
		n = sendfile(to, from, &at, (size_t)(st.st_size - at));
	return n < 0 ? err_sys(e, "copy '%s'", source) : 0;
}

static int copy_at_rest(int volume, const char *path, const char *scratch, struct err *e)
{
	AUTO_FD int dir = mkdir(scratch, 0700) == 0 ? open(scratch, O_RDONLY | O_CLOEXEC) : -1;
	if (dir < 0 || fchown(dir, NOBODY, NOBODY) != 0)
		return err_sys(e, "create '%s'", scratch);
	for (int attempt = 0; attempt < COPY_ATTEMPTS; attempt++) {
		const uint64_t stamp = stamp_of(volume, path);
		for (size_t i = 0; i < ARRAY_LEN(suffixes); i++)
			if (copy_file(volume, path, dir, suffixes[i], e) != 0)
				return e->code;
		if (stamp == stamp_of(volume, path))
			return 0;
	}
	return err_set(e, E_BUSY, "its service writes all the time");
}

/* ---- the library, in a process of its own ---- */

static int collect_row(void *lines, int count UNUSED, char **values, char **names UNUSED)
{
	return !buf_puts(lines, values[0] ? values[0] : "") || !buf_putc(lines, '\n');
}

/* Appends a line for each row. E_CORRUPT; a schema that needs an extension is no damage. */
static int run(sqlite3 *db, const char *sql, struct buf *out, struct err *e)
{
	const int rc = sqlite3_exec(db, sql, collect_row, out, NULL);
	if (rc == SQLITE_CORRUPT || rc == SQLITE_NOTADB ||
	    cstr_starts(buf_cstr(out), "*** in database"))
		return err_set(e, E_CORRUPT, "it fails PRAGMA quick_check");
	return rc == SQLITE_OK ? 0
			       : err_set(e, E_UNSUPPORTED, "SQLite %s cannot read it: %s",
					 sqlite3_libversion(), sqlite3_errmsg(db));
}

static int check_and_count(sqlite3 *db, volume_Finding *f, struct err *e)
{
	AUTO_BUF struct buf verdict = { .max = TEXT_BYTES }, queries = { .max = TEXT_BYTES },
			    counts = { .max = TEXT_BYTES };
	if (run(db, "PRAGMA ignore_check_constraints = on; PRAGMA quick_check(1);", &verdict, e) !=
		    0 ||
	    run(db, tables_sql, &queries, e) != 0 || run(db, buf_cstr(&queries), &counts, e) != 0)
		return e->code;
	for (struct str rest = buf_view(&counts); rest.len > 0;) {
		int64_t rows = 0;
		(void)str_i64(str_cut(&rest, '\n'), &rows); /* it is the result of count() */
		f->filled += rows > 0;
		f->rows += rows;
	}
	return 0;
}

/* Without a sample, the counts decide alone. */
static char *take_sample(struct arena *a, sqlite3 *db)
{
	AUTO_BUF struct buf statements = { .max = TEXT_BYTES }, marks = { .max = TEXT_BYTES };
	struct err e = { 0 };
	if (run(db, sample_sql, &statements, &e) != 0 ||
	    run(db, buf_cstr(&statements), &marks, &e) != 0)
		return NULL;
	return arena_str(a, buf_view(&marks));
}

static int compare_bytes(void *arg UNUSED, int a_len, const void *a, int b_len, const void *b)
{
	const int order = memcmp(a, b, (size_t)MIN(a_len, b_len));
	return order != 0 ? order : a_len - b_len;
}

/* Programs bring their own collations. The check compares no index with its table, so any will do. */
static void supply_collation(void *arg UNUSED, sqlite3 *db, int encoding, const char *name)
{
	(void)sqlite3_create_collation(db, name, encoding, NULL, compare_bytes);
}

/* The file is a tenant's, so its reader gets no other file, no network, no rights, and limited time. */
static int confine(const char *scratch, struct err *e)
{
	(void)alarm(RUN_SECONDS);
	if (unshare(CLONE_NEWNET | CLONE_NEWIPC) != 0 || chroot(scratch) != 0 || chdir("/") != 0 ||
	    prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) != 0 || setgroups(0, NULL) != 0 ||
	    setgid(NOBODY) != 0 || setuid(NOBODY) != 0)
		return err_sys(e, "confine the process that reads it");
	return 0;
}

static int open_copy(sqlite3 **out, struct err *e)
{
	(void)sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 1); /* which the limit needs */
	(void)sqlite3_hard_heap_limit64(HEAP_BYTES);
	if (sqlite3_open_v2("/db", out, SQLITE_OPEN_READWRITE, NULL) != SQLITE_OK ||
	    sqlite3_db_config(*out, SQLITE_DBCONFIG_DEFENSIVE, 1, NULL) != SQLITE_OK ||
	    sqlite3_collation_needed(*out, NULL, supply_collation) != SQLITE_OK ||
	    sqlite3_shathree_init(*out, NULL, NULL) != SQLITE_OK)
		return err_set(e, E_IO, "SQLite cannot open it: %s", sqlite3_errmsg(*out));
	return 0;
}

static void note_failure(struct arena *a, volume_Finding *f, const struct err *e)
{
	f->state = e->code == E_CORRUPT ? volume_Finding_State_DAMAGED
					: volume_Finding_State_UNCHECKED;
	f->reason = arena_strdup(a, e->text);
}

/* Writes a volume.Finding to `report`, which is the only descriptor that it keeps. */
[[noreturn]] static void read_confined(const char *scratch, int report)
{
	struct arena a = ARENA_INIT;
	struct buf bytes = BUF_INIT;
	volume_Finding f = { .state = volume_Finding_State_INTACT };
	struct err e = { 0 };
	sqlite3 *db = NULL;
	for (int fd = 0; fd < DESCRIPTORS; fd++)
		if (fd != report)
			(void)close(fd);
	for (int fd = 0; fd <= STDERR_FILENO; fd++) /* SQLite refuses these numbers */
		(void)open("/dev/null", O_RDWR | O_CLOEXEC);
	if (confine(scratch, &e) != 0 || open_copy(&db, &e) != 0 ||
	    check_and_count(db, &f, &e) != 0)
		note_failure(&a, &f, &e);
	else
		f.sample = take_sample(&a, db);
	_exit(pb_write(volume_Finding_fields, &f, &bytes, &e) != 0 ||
	      file_write_all(report, buf_view(&bytes)) != 0);
}

static int read_copy(struct arena *a, const char *scratch, volume_Finding *out, struct err *e)
{
	AUTO_BUF struct buf bytes = { .max = REPORT_BYTES };
	AUTO_FD int report = memfd_create("finding", MFD_CLOEXEC);
	const pid_t pid = report >= 0 ? fork() : -1;
	if (pid < 0)
		return err_sys(e, "start a process");
	if (pid == 0)
		read_confined(scratch, report);
	if (spawn_wait(pid) != 0 || lseek(report, 0, SEEK_SET) != 0 ||
	    read_whole(report, &bytes) != 0)
		return err_set(e, E_IO, "the process that reads it has ended early");
	return pb_read(a, volume_Finding_fields, buf_view(&bytes), out, e);
}

void sqlite_examine(struct arena *a, int volume, const char *scratch, volume_Finding *f)
{
	volume_Finding found = { 0 };
	struct err e = { 0 };
	if (copy_at_rest(volume, f->path, scratch, &e) != 0 ||
	    read_copy(a, scratch, &found, &e) != 0)
		note_failure(a, &found, &e);
	found.kind = f->kind;
	found.path = f->path;
	*f = found;
	(void)dir_tree_remove(scratch, &e); /* or the end of the session does */
}
