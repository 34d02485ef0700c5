/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Runs psql and pg_basebackup of the user's own image, over the server's Unix socket. The shell
 * replaces itself by them: PostgreSQL as PID 1 would take the death of an orphan for a crash.
 */
#include "roles/agent/copier/postgres.h"

#include <signal.h>

#include "net/base/file.h"
#include "net/limits.h"
#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/pool.h"
#include "roles/agent/copier/stored.h"
#include "roles/agent/copier/data_dir.h"
#include "roles/data/postgres.h"
#include "roles/data/postgres_login.h"

#define PID_FILE_BYTES 4096
#define SILENT_US      HOUR /* jobs have less patience, where they need to */
#define END_OF_ANSWER  "dcos: end of answer\n"

/* The lines of postmaster.pid. */
enum { LINE_PID = 0, LINE_PORT = 3, LINE_SOCKET = 4, LINE_STATUS = 7, LINE_COUNT };

static int read_pid_file(struct arena *a, int dir, char *out[LINE_COUNT], struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	(void)data_dir_read(dir, "postmaster.pid", 0, PID_FILE_BYTES, &text,
			    e); /* then it is empty */
	struct str rest = str_of(buf_cstr(&text));
	for (size_t i = 0; i < LINE_COUNT; i++)
		out[i] = rest.p ? arena_str(a, str_trim(str_cut(&rest, '\n'))) : "";
	if (!cstr_eq(out[LINE_STATUS], "ready") && !cstr_eq(out[LINE_STATUS], "standby"))
		return err_set(e, E_BUSY, "PostgreSQL does not accept connections yet");
	if (!out[LINE_SOCKET][0])
		return err_set(e, E_UNSUPPORTED,
			       "PostgreSQL has no Unix socket; set unix_socket_directories");
	return 0;
}

static int start_program(struct inside_program *p, const volume_Ask *work, int dir,
			 const char *const *words, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ContainerSpec spec;
	char *lines[LINE_COUNT];
	if (inside_spec(&a, work, &spec, e) != 0 || read_pid_file(&a, dir, lines, e) != 0)
		return e->code;
	const char *argv[24] = { "/bin/sh",       "-c", POSTGRES_LOGIN, "sh", lines[LINE_SOCKET],
				 lines[LINE_PORT] };
	for (spec.argv_count = 6; *words; words++)
		argv[spec.argv_count++] = *words;
	spec.argv = (char **)argv;
	spec.has_takes_input = spec.takes_input = true;
	return inside_start(p, work, &spec, e);
}

/* ---- the console ---- */

/*
 * While commits wait for a lost standby, clients may take all connections, and only the console can
 * end that wait. A replication connection runs SQL too, and does not count against max_connections.
 */
static const char console[] =
	"database=postgres\n"
	"case $(psql -Xw --command= postgres 2>&1 </dev/null) in\n"
	"*'too many clients'*) database='dbname=postgres replication=database' ;;\n"
	"*'database \"postgres\" '*) database=template1 ;;\n"
	"esac\n"
	"exec psql -XqAtw --set=ON_ERROR_STOP=1 --set=VERBOSITY=terse \"$database\"\n";

int postgres_console_start(struct inside_program *psql, const volume_Ask *work, int dir,
			   struct err *e)
{
	static const char *const words[] = { "/bin/sh", "-c", console, NULL };
	if (start_program(psql, work, dir, words, e) != 0)
		return e->code;
	(void)signal(SIGCHLD, SIG_IGN); /* a container cannot end while it has a zombie */
	return 0;
}

/* psql has the same exit status for a refused login as for a server that is down. */
static bool is_refusal(const char *said)
{
	static const char *const words[] = {
		"authentication failed",   "no password supplied", "pg_hba.conf",
		"not permitted to log in", "permission denied",    "must be superuser",
		"FATAL:  role ",           "FATAL:  database \"",
	};
	for (size_t i = 0; i < ARRAY_LEN(words); i++)
		if (strstr(said, words[i]))
			return true;
	return false;
}

int postgres_console_query(struct inside_program *psql, struct str script, struct buf *out,
			   struct err *e)
{
	/* If psql has ended, its last words say more than the error of a write. */
	if (file_write_all(psql->input, script) == 0)
		(void)file_write_all(psql->input, STR("\n\\echo " END_OF_ANSWER));
	for (struct str piece; !str_ends(buf_view(out), STR(END_OF_ANSWER));) {
		if (inside_read(psql, SILENT_US, &piece, e) != 0)
			return e->code;
		if (piece.len == 0) {
			struct str said = str_of(buf_cstr(&psql->errors));
			said.len -= str_ends(said, STR("\n"));
			return err_set(e, is_refusal(said.p) ? E_DENIED : E_IO,
				       "psql has ended: " STR_FMT, STR_ARG(said));
		}
		if (out->len + piece.len > LIMIT_VOLUME_PIECE_BYTES || !buf_str(out, piece))
			return err_set(e, E_TOOBIG, "the answer of psql is too long");
	}
	out->len -= strlen(END_OF_ANSWER);
	return 0;
}

/* The shell starts first: a changed file without its signal would look like a finished release. */
int copier_unblock(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_INSIDE struct inside_program shell = { 0 };
	AUTO_FREE char *path = NULL;
	AUTO_FD int dir = -1;
	char *lines[LINE_COUNT];
	if (data_dir_open(work, &path, &dir, e) != 0 || read_pid_file(&a, dir, lines, e) != 0)
		return e->code;
	const char *const words[] = { "/bin/sh", "-c", "echo; read -r _; kill -HUP \"$0\"",
				      lines[LINE_PID], NULL };
	struct str started;
	if (start_program(&shell, work, dir, words, e) != 0 ||
	    inside_read(&shell, SILENT_US, &started, e) != 0 ||
	    (started.len > 0 && data_dir_release(dir, work->epoch, e) != 0))
		return e->code;
	(void)close(MOVE_FD(shell.input));
	return inside_wait(&shell, e) != 0 ? e->code : channel_confirm(c, e);
}

/* ---- base backups ---- */

static int base_on_read(void *program, struct str *out, struct err *e)
{
	return inside_read(program, SILENT_US, out, e);
}

static int base_on_end(void *program, struct err *e)
{
	for (struct str rest = STR("?"); rest.len > 0;)
		if (inside_read(program, SILENT_US, &rest, e) != 0)
			return e->code;
	return inside_wait(program, e) != 0 ? err_wrap(e, "pg_basebackup") : 0;
}

struct base_archive {
	const char *root;
	const struct tar_graft *graft;
};

static int write_base(void *archive, tar_write_fn *write, void *arg, struct err *e)
{
	const struct base_archive *b = archive;
	return tar_pack_grafted(b->root, b->graft, write, arg, e);
}

/* The result is an ordinary archive of the volume, with the log that makes it consistent. */
int copier_base(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	static const char *const words[] = { "pg_basebackup",      "--no-password",
					     "--pgdata=-",         "--format=tar",
					     "--no-manifest",      "--checkpoint=fast",
					     "--wal-method=fetch", NULL };
	AUTO_INSIDE struct inside_program program = { 0 };
	AUTO_FREE char *path = NULL;
	AUTO_FD int dir = -1;
	if (data_dir_open(work, &path, &dir, e) != 0 ||
	    start_program(&program, work, dir, words, e) != 0 ||
	    channel_answer(c, &(volume_Piece){ .path = work->stage }, e) != 0 ||
	    channel_await(c, e) != 0)
		return e->code;
	const struct tar_graft graft = { .path = path,
					 .read = base_on_read,
					 .end = base_on_end,
					 .arg = &program,
					 .edited = POSTGRES_OWN_CONF,
					 .edit = postgres_conf_detached };
	struct base_archive archive = { work->paths[0], &graft };
	if (c->ask.prepares) /* hands out a tree, as PACK does; it lasts as long as this process */
		return stored_extract(work, pool_measure(work->paths[0]).bytes, write_base,
				      &archive, e) != 0 ||
				       channel_answer(c, &(volume_Piece){ .path = work->stage },
						      e) != 0
			       ? e->code
			       : channel_await(c, e);
	const int rc = work->copies_count > 0 ? stored_fill(work, write_base, &archive, e)
					      : write_base(&archive, channel_write, c, e);
	return rc != 0 ? rc : channel_end(c, e);
}
