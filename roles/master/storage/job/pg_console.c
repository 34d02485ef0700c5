/* SPDX-License-Identifier: Apache-2.0 */
#include "net/base/format.h"
#include "net/base/time.h"
#include "roles/data/wal.h"
#include "roles/master/storage/job/postgres.h"

#define OLDEST_VERSION 130000
#define SCRIPT_BYTES   4096
#define READ_END_US    (10 * MINUTE)
#define EAGER_US       (20 * SEC) /* for so long, a keeper tries again at once */
#define RETRY_US       (2 * SEC)

/* Our own changes must not wait for a standby, nor show a password in the server's log. */
#define SESSION_SQL                                                                                \
	"SET search_path = pg_catalog; SET synchronous_commit = local; SET statement_timeout = 0;" \
	"SET lock_timeout = 0; SET default_transaction_isolation = 'read committed';"              \
	"SET default_transaction_read_only = off; SET client_min_messages = error;"                \
	"SET log_statement = none; SET log_min_duration_statement = -1; SET log_duration = off;"   \
	"SET log_min_error_statement = panic; SET password_encryption = 'scram-sha-256';"          \
	"SELECT set_config(name, '0', false) FROM pg_settings"                                     \
	" WHERE name IN ('idle_session_timeout', 'transaction_timeout');\n"

#define US_OF(time) "(extract(epoch FROM " time ") * 1000000)::bigint"

/*
 * `now` is read before `lsn`, so the log up to `lsn` has every commit that was acknowledged by then.
 * The replay of a segment switch jumps to the segment's end, while the primary may still be writing the
 * padding. The standby would seem to be ahead of its primary, so its `lsn` is then what it has received.
 * A primary whose network drops full packets must count as silent, before its standby is out of sync.
 */
/* clang-format off */
#define STATE_SQL \
	"PREPARE state AS SELECT json_build_object(" \
	"'now', " US_OF("clock_timestamp()") ", 'recovery', r," \
	"'lsn', CASE WHEN NOT r THEN pg_current_wal_flush_lsn()" \
	"       WHEN mod(replayed - '0/0', segment) = 0 AND replayed - received < segment THEN received" \
	"       ELSE greatest(received, replayed) END - '0/0'," \
	"'timeline', CASE WHEN r THEN (pg_control_checkpoint()).timeline_id" \
	"            ELSE ('x' || left(pg_walfile_name(pg_current_wal_insert_lsn()), 8))::bit(32)::int END," \
	"'replayed', replayed - '0/0'," \
	"'commit', " US_OF("pg_last_xact_replay_timestamp()") "," \
	"'loaded', " US_OF("pg_conf_load_time()") "," \
	"'padding', CASE WHEN NOT r THEN repeat(' ', 1500) END," \
	"'here', current_database()," \
	"'free', (SELECT min(datname::text) FROM pg_database WHERE datname IN ('postgres', 'template1')" \
	"         AND datallowconn AND datconnlimit <> -2 AND oid NOT IN (SELECT objid FROM pg_locks" \
	"             WHERE classid = 'pg_database'::regclass AND locktype = 'object'" \
	"             AND mode IN ('ShareLock', 'AccessExclusiveLock')))," \
	"'waits', current_setting('synchronous_standby_names')," \
	"'slots', (SELECT json_object_agg(slot_name, CASE WHEN wal_status = 'lost' THEN 0" \
	"                                            ELSE coalesce(restart_lsn - '0/0', 0) END)" \
	"          FROM pg_replication_slots)," \
	"'senders', (SELECT json_object_agg(application_name, json_build_object(" \
	"                'streams', state = 'streaming', 'confirms', sync_state = 'sync'," \
	"                'flushed', flush_lsn - '0/0', 'replayed', replay_lsn - '0/0'))" \
	"            FROM pg_stat_replication WHERE usename = '" POSTGRES_STANDBY "'))" \
	"FROM pg_is_in_recovery() r, pg_last_wal_replay_lsn() replayed, pg_last_wal_receive_lsn() received," \
	"     pg_size_bytes(current_setting('wal_segment_size')) segment;\n"

#define SETUP_SQL \
	"SELECT json_build_object('user', session_user," \
	"'system', (pg_control_system()).system_identifier," \
	"'segment', (pg_control_init()).bytes_per_wal_segment," \
	"'tablespaces', (SELECT count(*) - 2 FROM pg_tablespace)," \
	"'hba_inside', current_setting('hba_file') = current_setting('data_directory') || '/pg_hba.conf'" \
	"              AND strpos(coalesce(pg_read_file('/proc/self/mountinfo', 0, 1000000, true), '')," \
	"                         ' ' || current_setting('hba_file') || ' ') = 0," \
	"'hba_ready', EXISTS (SELECT FROM pg_hba_file_rules WHERE '" POSTGRES_STANDBY "' = ANY (user_name))," \
	"'settings', (SELECT json_object_agg(name, json_build_object('value', reset_val, 'source', source))" \
	"             FROM pg_settings WHERE name NOT LIKE '%.%' AND name <> 'primary_conninfo'));"
/* clang-format on */

void pg_console_close(struct pg_console *c)
{
	if (c->files.session)
		remote_close(&c->files);
	if (c->arena)
		arena_fini(c->arena);
	free(c->arena);
	*c = (struct pg_console){ .failure = c->failure,
				  .retry_us = c->retry_us,
				  .failing_since_us = c->failing_since_us };
}

static int ask(struct pg_console *c, struct arena *a, int64_t patience_us, const char *script,
	       volume_Piece *out)
{
	const volume_Ask query = { .step = volume_Ask_Step_QUERY,
				   .data = pb_bytes_put(a, str_of(script)),
				   .patience_us = patience_us };
	return remote_step(&c->files, query, a, out);
}

int pg_console_ask(struct pg_console *c, struct arena *a, const char *script, yyjson_val **out)
{
	struct volume_job *j = c->files.job;
	volume_Piece answer;
	if (ask(c, a, PG_QUICK_US, script, &answer) != 0)
		return j->err.code;
	return json_parse_in(a, pb_bytes_view(answer.data), out, &j->err);
}

int pg_console_run(struct pg_console *c, int64_t patience_us, const char *fmt, ...)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	char *script = arena_alloc(&a, SCRIPT_BYTES);
	volume_Piece answer;
	va_list ap;
	va_start(ap, fmt);
	(void)format_list(script, SCRIPT_BYTES, fmt, ap);
	va_end(ap);
	return ask(c, &a, patience_us, script, &answer);
}

static int open_console(struct volume_job *j, struct pg_console *c, const volume_Volume *v,
			const char *task)
{
	char *dir = v->dir;
	const volume_Ask open = { .verb = volume_Ask_Verb_CONSOLE,
				  .sources = &dir,
				  .sources_count = 1,
				  .task = (char *)task,
				  .patience_us = PG_QUICK_US };
	uint8_t sum[32];
	c->arena = xmalloc(sizeof(*c->arena));
	*c->arena = (struct arena)ARENA_INIT;
	c->task = arena_strdup(c->arena, task);
	sha256(task, strlen(task), sum);
	memcpy(&c->run, sum, sizeof(c->run));
	if (remote_open_lasting(j, c->arena, job_node_of(v), open, &c->files) != 0)
		return j->err.code;
	return pg_console_run(c, PG_QUICK_US, "%s", SESSION_SQL STATE_SQL);
}

/* To drop, rename or copy a database, PostgreSQL locks it and waits 5 s for its sessions to end. */
static int give_way(struct volume_job *j, struct pg_console *c)
{
	const char *unlocked = json_str(c->state, "free", NULL);
	if (cstr_eq(unlocked, json_str(c->state, "here", "")))
		return 0;
	if (!unlocked)
		return err_set(&j->err, E_CLOSED,
			       "the databases postgres and template1 are locked");
	return pg_console_run(c, PG_QUICK_US, "\\connect %s\n%s",
			      cstr_eq(unlocked, "postgres") ? "postgres" : "template1",
			      SESSION_SQL STATE_SQL);
}

static int poll_state(struct volume_job *j, struct pg_console *c)
{
	if (pg_console_ask(c, j->arena, "EXECUTE state;", &c->state) != 0 || give_way(j, c) != 0)
		return j->err.code;
	const int64_t loaded_us = json_int(c->state, "loaded", 0);
	if ((!c->setup || loaded_us != c->setup_us) &&
	    pg_console_ask(c, c->arena, SETUP_SQL, &c->setup) != 0)
		return j->err.code;
	c->setup_us = loaded_us;
	c->end = (protect_Position){ .system = (uint64_t)json_int(c->setup, "system", 0),
				     .timeline = (uint32_t)json_int(c->state, "timeline", 0),
				     .lsn = (uint64_t)json_int(c->state, "lsn", 0),
				     .segment_bytes = (uint32_t)json_int(c->setup, "segment", 0) };
	if (c->end.timeline == 0 || c->end.lsn == 0 || !wal_is_segment_size(c->end.segment_bytes))
		return err_set(&j->err, E_MALFORMED, "PostgreSQL's answer makes no sense");
	return 0;
}

int pg_console_poll(struct volume_job *j, struct pg_console *c, const volume_Volume *v,
		    const char *task)
{
	if (c->arena && !cstr_eq(c->task, task))
		pg_console_close(c);
	task = arena_strdup(j->arena, task); /* it may be the console's own */
	int rc = task ? 0 : err_set(&j->err, E_NOTFOUND, "no container runs on %s", v->name);
	if (rc == 0 && !c->arena)
		rc = open_console(j, c, v, task);
	if (rc == 0)
		rc = poll_state(j, c);
	if (rc == E_DENIED)
		(void)err_set(
			&j->err, rc,
			"%s; give the service the variables DCOS_POSTGRES_USER and "
			"DCOS_POSTGRES_PASSWORD of a superuser whom pg_hba.conf admits as 'local'",
			arena_strdup(j->arena, j->err.text));
	c->failure = rc == 0 ? (struct err){ 0 } : j->err;
	if (rc != 0)
		pg_console_close(c);
	return rc;
}

bool pg_console_keep(struct volume_job *j, struct pg_console *c, const volume_Volume *v,
		     const char *task)
{
	const int64_t now_us = time_now_us();
	if (task && !c->arena && now_us < c->retry_us)
		return false;
	const bool was_open = c->arena != NULL;
	int rc = pg_console_poll(j, c, v, task);
	if (rc == E_CLOSED && was_open) /* as by leader_unlock */
		rc = pg_console_poll(j, c, v, task);
	const bool answers = rc == 0;
	if (answers || !task)
		c->failing_since_us = 0;
	else if (c->failing_since_us == 0)
		c->failing_since_us = now_us;
	const bool rests = c->failing_since_us != 0 && now_us - c->failing_since_us > EAGER_US;
	c->retry_us = rests ? now_us + RETRY_US : 0;
	return answers;
}

/* ---- settings ---- */

static yyjson_val *setting_of(const struct pg_console *c, const char *name)
{
	return yyjson_obj_get(json_at(c->setup, "settings"), name);
}

const char *pg_setting(const struct pg_console *c, const char *name)
{
	return json_str(setting_of(c, name), "value", "");
}

bool pg_setting_is_fixed(const struct pg_console *c, const char *name)
{
	return cstr_eq(json_str(setting_of(c, name), "source", NULL), "command line");
}

static bool is_below(const struct pg_console *c, const char *name, int64_t least)
{
	int64_t n;
	return !str_i64(str_of(pg_setting(c, name)), &n) || n < least;
}

const char *pg_obstacle(const struct pg_console *c)
{
	if (is_below(c, "server_version_num", OLDEST_VERSION))
		return "its PostgreSQL is older than version 13; upgrade it";
	if (json_bool(c->state, "recovery", true))
		return "the database is itself a standby; protect its primary";
	if (json_int(c->setup, "tablespaces", 0) > 0)
		return "the database has tablespaces; move their tables to pg_default, and drop "
		       "them";
	if (cstr_eq(pg_setting(c, "wal_level"), "minimal"))
		return "wal_level is minimal; set it to replica";
	if (is_below(c, "max_wal_senders", 3) || is_below(c, "max_replication_slots", 4))
		return "max_wal_senders or max_replication_slots is too low; leave them at 10";
	if (is_below(c, "max_slot_wal_keep_size", 0) &&
	    pg_setting_is_fixed(c, "max_slot_wal_keep_size"))
		return "its command lets slots fill the disk; remove max_slot_wal_keep_size there";
	return NULL;
}

/* ---- slots ---- */

bool pg_has_slot(const struct pg_console *c, const char *slot)
{
	return yyjson_obj_get(json_at(c->state, "slots"), slot) != NULL;
}

uint64_t pg_slot_lsn(const struct pg_console *c, const char *slot)
{
	return (uint64_t)json_int(json_at(c->state, "slots"), slot, 0);
}

int pg_slot_drop(struct pg_console *c, const char *slot)
{
	if (!pg_has_slot(c, slot))
		return 0;
	/* A slot cannot be dropped while it is in use, and its user takes a moment to end. */
	return pg_console_run(c, PG_QUICK_US,
			      "SELECT pg_terminate_backend(active_pid), pg_sleep(0.5) "
			      "FROM pg_replication_slots WHERE slot_name = '%s' AND active;"
			      "SELECT pg_drop_replication_slot(slot_name) "
			      "FROM pg_replication_slots WHERE slot_name = '%s';",
			      slot, slot);
}

int pg_slot_renew(struct pg_console *c, const char *slot)
{
	if (pg_slot_lsn(c, slot) != 0)
		return 0;
	const int rc = pg_slot_drop(c, slot);
	return rc != 0 ? rc
		       : pg_console_run(
				 c, PG_QUICK_US,
				 "SELECT pg_create_physical_replication_slot('%s', true) WHERE "
				 "NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = "
				 "'%s');",
				 slot, slot);
}

int pg_slot_advance(struct pg_console *c, const char *slot, uint64_t lsn)
{
	const uint64_t now = pg_slot_lsn(c, slot);
	if (now == 0 || now / c->end.segment_bytes >= lsn / c->end.segment_bytes)
		return 0; /* the log is deleted by whole segments */
	return pg_console_run(c, PG_QUICK_US, "SELECT pg_replication_slot_advance('%s', '%X/%X');",
			      slot, (unsigned)(lsn >> 32), (unsigned)lsn);
}

int pg_read_end(struct volume_job *j, struct job_node node, char *source, protect_Position *out)
{
	const volume_Ask open = { .verb = volume_Ask_Verb_FILES,
				  .sources = &source,
				  .sources_count = 1,
				  .patience_us = PG_QUICK_US };
	const volume_Ask read = { .step = volume_Ask_Step_POSITION, .patience_us = READ_END_US };
	struct remote_copier files;
	volume_Piece answer;
	if (remote_open(j, node, open, &files) != 0)
		return j->err.code;
	const int rc = remote_step(&files, read, j->arena, &answer);
	remote_close(&files);
	if (rc == 0)
		*out = answer.position ? *answer.position : (protect_Position){ 0 };
	return rc;
}
