/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/sqlite.h"

#include <fcntl.h>
#include <grp.h>
#include <sched.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "net/base/file.h"
#include "net/base/read_whole.h"
#include "net/base/spawn.h"
#include "roles/agent/copier/data_dir.h"
#include "roles/trees/room.h"
#include "roles/mesos/databases.h"
#include "roles/runtime/host/dir_tree.h"

#define NOBODY        65534
#define COPY_ATTEMPTS 5
#define RUN_SECONDS   3600
#define EXIT_NOT_RUN  127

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

/* ---- the program ---- */

/* The file is a tenant's, so the program gets no network, no rights, and limited time and memory. */
static _Noreturn void become_sqlite(const char *scratch, int in_fd, int out_fd)
{
	if (dup2(in_fd, STDIN_FILENO) >= 0 && dup2(out_fd, STDOUT_FILENO) >= 0 &&
	    dup2(out_fd, STDERR_FILENO) >= 0 &&
	    unshare(CLONE_NEWNS | CLONE_NEWNET | CLONE_NEWIPC) == 0 &&
	    mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) == 0 &&
	    mount(scratch, "/tmp", NULL, MS_BIND, NULL) == 0 && chdir("/tmp") == 0 &&
	    setrlimit(RLIMIT_AS, &(struct rlimit){ GIB, GIB }) == 0 &&
	    prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) == 0 && setgroups(0, NULL) == 0 &&
	    setgid(NOBODY) == 0 && setuid(NOBODY) == 0) {
		(void)alarm(RUN_SECONDS);
		(void)execvpe("sqlite3",
			      (char *[]){ "sqlite3", "-safe", "-batch", "-bail", "db", NULL },
			      (char *[]){ NULL });
	}
	_exit(EXIT_NOT_RUN);
}

/* E_CORRUPT. A schema or an extension that this sqlite3 does not know is no damage. */
static int run(const char *scratch, const char *sql, struct buf *out, struct err *e)
{
	AUTO_FD int in_fd = memfd_create("sql", MFD_CLOEXEC),
		    out_fd = memfd_create("rows", MFD_CLOEXEC);
	const bool is_ready = in_fd >= 0 && out_fd >= 0 &&
			      file_write_all(in_fd, str_of(sql)) == 0 &&
			      lseek(in_fd, 0, SEEK_SET) == 0;
	const pid_t pid = is_ready ? fork() : -1;
	if (pid < 0)
		return err_sys(e, "start sqlite3");
	if (pid == 0)
		become_sqlite(scratch, in_fd, out_fd);
	const int status = spawn_wait(pid);
	if (WIFEXITED(status) && WEXITSTATUS(status) == EXIT_NOT_RUN)
		return err_set(e, E_UNSUPPORTED,
			       "its server cannot run sqlite3; install that package there");
	if (lseek(out_fd, 0, SEEK_SET) != 0 || read_whole(out_fd, out) != 0)
		return err_sys(e, "read the answer of sqlite3");
	const char *said = buf_cstr(out);
	if (cstr_starts(said, "*** in database") ||
	    (status != 0 && (strstr(said, "image is malformed") || strstr(said, "not a database"))))
		return err_set(e, E_CORRUPT, "it fails PRAGMA quick_check");
	return status == 0 ? 0
			   : err_set(e, E_UNSUPPORTED, "the server's sqlite3 cannot read it: %.*s",
				     (int)strcspn(said, "\n"), said);
}

static int check_and_count(const char *scratch, volume_Finding *f, struct err *e)
{
	AUTO_BUF struct buf verdict = { .max = MIB }, queries = { .max = MIB },
			    counts = { .max = MIB };
	if (run(scratch, "PRAGMA quick_check(1);", &verdict, e) != 0 ||
	    run(scratch, tables_sql, &queries, e) != 0 ||
	    run(scratch, buf_cstr(&queries), &counts, e) != 0)
		return e->code;
	for (struct str rest = buf_view(&counts); rest.len > 0;) {
		int64_t rows;
		if (!str_i64(str_cut(&rest, '\n'), &rows))
			return err_set(e, E_MALFORMED, "the answer of sqlite3 makes no sense");
		f->filled += rows > 0;
		f->rows += rows;
	}
	return 0;
}

/* Without a sample, the counts decide alone. */
static char *take_sample(struct arena *a, const char *scratch)
{
	AUTO_BUF struct buf statements = { .max = MIB }, marks = { .max = MIB };
	struct err e = { 0 };
	if (run(scratch, sample_sql, &statements, &e) != 0 ||
	    run(scratch, buf_cstr(&statements), &marks, &e) != 0 ||
	    marks.len > (size_t)DATABASE_SAMPLE_MARKS * DATABASE_MARK_BYTES)
		return NULL;
	return arena_str(a, buf_view(&marks));
}

void sqlite_examine(struct arena *a, int volume, const char *scratch, volume_Finding *f)
{
	struct err e = { 0 };
	if (copy_at_rest(volume, f->path, scratch, &e) == 0 &&
	    check_and_count(scratch, f, &e) == 0) {
		f->state = volume_Finding_State_INTACT;
		f->sample = take_sample(a, scratch);
	} else {
		f->state = e.code == E_CORRUPT ? volume_Finding_State_DAMAGED
					       : volume_Finding_State_UNCHECKED;
		f->reason = arena_strdup(a, e.text);
	}
	(void)dir_tree_remove(scratch, &e); /* or the end of the session does */
}
