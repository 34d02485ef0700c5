/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Recovers a restored database while it is still staged, and connects to each of its databases.
 *
 * The service's own image does that in single-user mode, which needs no login and starts no
 * archiver, subscription or scheduled job. The container has no network. The user's settings are
 * hidden, as they may name files that only the service's container has.
 */
#include <fcntl.h>
#include <inttypes.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/json.h"
#include "roles/agent/copier/copier.h"
#include "roles/agent/copier/data_dir.h"
#include "roles/agent/copier/postgres.h"
#include "roles/data/postgres.h"
#include "roles/node/node.h"

#define SILENT_US     DAY /* a recovery prints nothing, and can be cancelled */
#define VERSION_BYTES 16
#define NAME_BYTES    64

/* With lower values, the end of the recovery would refuse or delete what the user's settings allow. */
static const char settings[] = "wal_level = logical\n"
			       "track_commit_timestamp = on\n"
			       "max_prepared_transactions = 1000\n"
			       "max_replication_slots = 1000\n"
			       "restore_command = 'false'\n"
			       "hot_standby = off\n"
			       "fsync = off\n" /* one syncfs follows */
			       "jit = off\n"
			       "search_path = pg_catalog\n"
			       "exit_on_error = on\n"
			       "log_min_messages = fatal\n"
			       "log_min_error_statement = panic\n"
			       "log_error_verbosity = terse\n"
			       "log_line_prefix = ''\n";
static const char settings_since_18[] = "max_active_replication_origins = 1000\n";

/* Names may have any encoding. A limit of -2 marks a database that DROP DATABASE has begun with. */
static const char facts_sql[] =
	"SELECT json_build_object('lsn', pg_last_wal_replay_lsn() - '0/0',"
	" 'timeline', (pg_control_checkpoint()).prev_timeline_id,"
	" 'names', json_agg(encode(namesend(datname), 'hex')) FILTER (WHERE datconnlimit <> -2),"
	" 'dropped', string_agg(encode(namesend(datname), 'escape'), ', ')"
	" FILTER (WHERE datconnlimit = -2)) FROM pg_database WHERE datallowconn\n";
static const char catalog_sql[] = "SELECT count(reltype) FROM pg_class\n";

struct staged_database {
	struct arena *arena;
	const volume_Ask *work;
	int dir;    /* the data directory, borrowed */
	char *path; /* of that directory in the container */
	unsigned long major;
	struct cgroup_host cgroups;
	dcos_ContainerSpec spec;
	unsigned runs;
};

/* ---- the container ---- */

static dcos_ContainerMount file_with(struct arena *a, char *path, const char *text)
{
	return (dcos_ContainerMount){ .target = path, .secret = pb_bytes_put(a, str_of(text)) };
}

static int describe_container(struct staged_database *d, const char *data_dir, struct err *e)
{
	AUTO_BUF struct buf version = BUF_INIT;
	struct arena *a = d->arena;
	dcos_ContainerSpec *s = &d->spec;
	struct stat st;
	if (fstat(d->dir, &st) != 0)
		return err_sys(e, "read the data directory");
	if (pb_read(a, dcos_ContainerSpec_fields, pb_bytes_view(d->work->spec), s, e) != 0 ||
	    data_dir_read(d->dir, "PG_VERSION", 0, VERSION_BYTES, &version, e) != 0)
		return e->code;
	assert(s->mounts_count == 1);
	d->major = strtoul(buf_cstr(&version), NULL, 10);
	d->path = arena_printf(a, "%s%s", s->mounts->target, data_dir + 1);
	s->user = arena_printf(a, "%u:%u", (unsigned)st.st_uid, (unsigned)st.st_gid);
	s->has_takes_input = s->takes_input = true;
	const dcos_ContainerMount mounts[] = {
		*s->mounts,
		/* Single-user mode refuses a user id without a name. */
		file_with(a, "/etc/passwd", arena_printf(a, "postgres:x:%s::/:\n", s->user)),
		file_with(
			a, arena_printf(a, "%s/" POSTGRES_OWN_CONF, d->path),
			arena_printf(a, "%s%s", settings, d->major >= 18 ? settings_since_18 : "")),
	};
	s->mounts = memcpy(arena_alloc(a, sizeof(mounts)), mounts, sizeof(mounts));
	s->mounts_count = ARRAY_LEN(mounts);
	return 0;
}

static int run(struct staged_database *d, char **argv, const char *input, struct buf *out,
	       struct err *e)
{
	AUTO_INSIDE struct inside_program p = { 0 };
	dcos_ContainerSpec spec = d->spec;
	spec.writable = arena_printf(d->arena, "%s/%u", d->work->stage, d->runs++);
	spec.argv = argv;
	while (argv[spec.argv_count])
		spec.argv_count++;
	if (inside_start_sealed(&p, &d->cgroups, &spec, e) != 0)
		return e->code;
	(void)file_write_all(p.input, str_of(input)); /* if it has ended, its status says why */
	(void)close(MOVE_FD(p.input));
	return inside_finish(&p, SILENT_US, out, e);
}

static int query(struct staged_database *d, char *database, const char *sql, struct buf *out,
		 struct err *e)
{
	char *argv[] = { "postgres", "--single", "-D", d->path, "--config_file=/dev/null",
			 "--",       database,   NULL };
	return run(d, argv, sql, out, e);
}

/* ---- the checks ---- */

static int check_version(struct staged_database *d, struct err *e)
{
	AUTO_BUF struct buf said = BUF_INIT;
	if (run(d, (char *[]){ "postgres", "--version", NULL }, "", &said, e) != 0)
		return err_wrap(e, "the service's image does not run `postgres`");
	const char *text = buf_cstr(&said);
	const unsigned long major = strtoul(text + strcspn(text, "0123456789"), NULL, 10);
	if (major != d->major)
		return err_set(
			e, E_UNSUPPORTED,
			"the backup is of PostgreSQL %lu, and the service's image has version %lu",
			d->major, major);
	return 0;
}

/* Single-user mode prints prompts and types around a value. */
static int parse_facts(struct arena *a, const char *said, yyjson_val **out, struct err *e)
{
	const char *first = strchr(said, '{'), *last = first ? strrchr(first, '}') : NULL;
	if (!last)
		return err_set(e, E_MALFORMED, "PostgreSQL's answer makes no sense");
	return json_parse_in(a, str_n(first, (size_t)(last - first) + 1), out, e);
}

/* Without recovery.signal, PostgreSQL itself insists on the end of the base backup. */
static int recover(struct staged_database *d, yyjson_val **out_facts, struct err *e)
{
	AUTO_BUF struct buf said = BUF_INIT;
	const bool replays = faccessat(d->dir, "recovery.signal", F_OK, 0) == 0;
	protect_Position end = { 0 };
	if ((replays && postgres_log_end(d->dir, &end, e) != 0) ||
	    query(d, "template1", facts_sql, &said, e) != 0 ||
	    parse_facts(d->arena, buf_cstr(&said), out_facts, e) != 0)
		return err_wrap(e, "PostgreSQL does not start");
	const uint64_t lsn = (uint64_t)json_int(*out_facts, "lsn", 0);
	const uint32_t timeline = (uint32_t)json_int(*out_facts, "timeline", 0);
	if (replays && (lsn != end.lsn || timeline != end.timeline))
		return err_set(e, E_CORRUPT,
			       "the recovery ended at byte %" PRIu64 " of timeline %" PRIu32
			       ", instead of byte %" PRIu64 " of timeline %" PRIu32,
			       lsn, timeline, end.lsn, end.timeline);
	return 0;
}

static int connect_to_each(struct staged_database *d, yyjson_val *names, struct err *e)
{
	yyjson_val *hex;
	size_t i, n;
	yyjson_arr_foreach(names, i, n, hex) {
		AUTO_BUF struct buf said = BUF_INIT;
		char name[NAME_BYTES] = "";
		const size_t len = yyjson_get_len(hex) / 2;
		if (!yyjson_is_str(hex) || len >= sizeof(name) ||
		    !hex_decode(yyjson_get_str(hex), (uint8_t *)name, len))
			return err_set(e, E_MALFORMED, "PostgreSQL's answer makes no sense");
		if (query(d, name, catalog_sql, &said, e) != 0)
			return err_wrap(e, "the database '%s' does not answer", name);
	}
	return 0;
}

int copier_recover(struct copier_channel *c, const volume_Ask *work, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *path = NULL;
	AUTO_FD int dir = -1;
	yyjson_val *facts = NULL;
	if (data_dir_open(work, &path, &dir, e) != 0)
		return e->code;
	struct staged_database d = { .arena = &a, .work = work, .dir = dir };
	if (describe_container(&d, path, e) != 0 || node_mkdirs(work->stage, 0700, e) != 0 ||
	    inside_seal(&d.spec, &d.cgroups, e) != 0 || check_version(&d, e) != 0 ||
	    channel_confirm(c, e) != 0 || channel_await(c, e) != 0)
		return e->code;

	const int rc = recover(&d, &facts, e);
	/* The service, which preloads the extension, resumes the recovery as after a crash. */
	const bool needs_extension = rc != 0 && strstr(e->text, "FATAL:  resource manager with ID");
	if (!needs_extension && (rc != 0 || connect_to_each(&d, json_at(facts, "names"), e) != 0))
		return e->code;
	if (syncfs(dir) != 0)
		return err_sys(e, "write the recovered database");
	if (needs_extension)
		return err_set(e, E_UNSUPPORTED,
			       "its WAL has records of an extension that only the service loads");
	const volume_Piece done = { .warning = (char *)json_str(facts, "dropped", NULL) };
	return channel_answer(c, &done, e);
}
