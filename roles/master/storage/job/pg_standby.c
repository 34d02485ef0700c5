/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The standby is an app of its own on a named volume, with the primary's image and network. It
 * listens on no port. It streams over TLS as a role whose password changes with the epoch; channel
 * binding proves that the primary knows that password too, so no certificate needs to be trusted.
 */
#include <inttypes.h>

#include "net/limits.h"
#include "roles/master/problems/remedy.h"
#include "roles/master/storage/job/postgres.h"
#include "store/kv.h"

#define MOUNT_PATH    "/standby"
#define CERT_FILE     "dcos-standby.crt"
#define KEY_FILE      "dcos-standby.key"
#define CERT_DAYS     7300
#define HBA_LINE      "hostssl replication " POSTGRES_STANDBY " all scram-sha-256"
#define SLOT_LEAST_MB 64
#define SLOT_PART     4            /* of the free space, that slots may fill */
#define ORDER_LOCK    "1684238195" /* an advisory lock: "dcos" */

/* ---- what is possible ---- */

const char *pg_standby_obstacle(struct volume_job *j, const struct volume_watch *w,
				const struct pg_console *primary)
{
	const char *names = pg_setting(primary, "synchronous_standby_names");
	volume_each(&w->kin, v)
		if (v != w->primary && cstr_eq(v->group, w->primary->group) &&
		    !select_can_follow(v, w->primary))
			return arena_printf(j->arena,
					    "%s also needs the volume %s, which would stay behind; "
					    "remove that mount, or make it a named volume of this "
					    "service alone",
					    w->is.app, v->name);
	if (!json_bool(primary->setup, "hba_inside", false) &&
	    !json_bool(primary->setup, "hba_ready", false))
		return "its hba_file is not in the data directory; add the line '" HBA_LINE
		       "' to it";
	if (!cstr_eq(pg_setting(primary, "ssl"), "on") && pg_setting_is_fixed(primary, "ssl"))
		return "its command turns TLS off; remove ssl=off there";
	if (pg_setting_is_fixed(primary, "synchronous_standby_names") ||
	    (names[0] && !cstr_starts(names, POSTGRES_STANDBY "_")))
		return "it has its own synchronous_standby_names; remove that setting";
	return NULL;
}

const char *pg_sync_obstacle(const struct volume_watch *w, const struct pg_console *primary)
{
	const char *commit = pg_setting(primary, "synchronous_commit");
	if (w->is.voters < FAILOVER_VOTERS)
		return "the cluster has fewer than three voting masters";
	if (!cstr_eq(commit, "on") && !cstr_eq(commit, "remote_apply"))
		return "the database's synchronous_commit is not on";
	return NULL;
}

/* A power of two, so that it rarely changes. What the slots keep now counts as free. */
int64_t pg_slot_limit_mb(const struct volume_watch *w, const struct pg_console *primary)
{
	const uint64_t slots[] = { pg_slot_lsn(primary, POSTGRES_LOG_SLOT),
				   pg_slot_lsn(primary, POSTGRES_STANDBY) };
	uint64_t oldest = primary->end.lsn;
	for (size_t i = 0; i < ARRAY_LEN(slots); i++)
		oldest = slots[i] != 0 ? MIN(oldest, slots[i]) : oldest;
	int64_t room = w->is.primary->free_bytes;
	if (w->primary->size_mb > 0)
		room = MIN(room, w->primary->size_mb * MIB - w->primary->used_bytes);
	const int64_t most_mb =
		(room / MIB + (int64_t)((primary->end.lsn - oldest) / MIB)) / SLOT_PART;
	int64_t mb = SLOT_LEAST_MB;
	while (2 * mb <= MIN(most_mb, (int64_t)INT32_MAX))
		mb *= 2;
	return mb;
}

static int64_t present_limit_mb(const struct pg_console *primary)
{
	int64_t mb = -1;
	(void)str_i64(str_of(pg_setting(primary, "max_slot_wal_keep_size")), &mb);
	return mb;
}

static bool is_own_limit(const protect_Record *r, int64_t mb)
{
	return r->limits_slots && (!r->marks_limit || (mb != 0 && (mb & (mb + 1)) == 0));
}

int pg_limit_slots(const struct volume_watch *w, struct pg_console *primary)
{
	const int64_t wanted_mb = pg_slot_limit_mb(w, primary) - w->record->marks_limit;
	const int64_t mb = present_limit_mb(primary);
	if (pg_obstacle(primary) || pg_setting_is_fixed(primary, "max_slot_wal_keep_size") ||
	    (mb >= 0 && (!is_own_limit(w->record, mb) || (mb <= wanted_mb && wanted_mb / 2 <= mb))))
		return 0;
	return pg_console_run(primary, PG_QUICK_US,
			      "ALTER SYSTEM SET max_slot_wal_keep_size = %" PRId64 ";\n"
			      "SELECT pg_reload_conf();",
			      wanted_mb);
}

/* ---- waiting for the standby ---- */

char *pg_standby_name(struct arena *a, uint64_t epoch)
{
	return arena_printf(a, POSTGRES_STANDBY "_%" PRIu64, epoch);
}

uint64_t pg_waits_for(const struct pg_console *primary)
{
	const struct str name = str_of(json_str(primary->state, "waits", ""));
	const struct str prefix = STR(POSTGRES_STANDBY "_");
	uint64_t epoch;
	return str_starts(name, prefix) && str_u64(str_from(name, prefix.len), &epoch) &&
			       epoch < INT64_MAX
		       ? epoch
		       : 0;
}

/* The order of a former leader may arrive late, so the server itself compares the epochs. */
static int order_before(struct pg_console *primary, uint64_t epoch, const char *statement)
{
	return pg_console_run(primary, PG_QUICK_US,
			      "SELECT pg_advisory_lock(" ORDER_LOCK ");"
			      "SELECT $$%s$$ WHERE NOT EXISTS (SELECT FROM pg_file_settings"
			      "  WHERE name = 'synchronous_standby_names' AND"
			      "  substring(setting FROM '^" POSTGRES_STANDBY
			      "_([0-9]+)$')::numeric >= %" PRIu64 ")"
			      " \\gexec\n"
			      "SELECT pg_reload_conf(), pg_advisory_unlock(" ORDER_LOCK ");",
			      statement, epoch);
}

int pg_demand(struct pg_console *primary, uint64_t epoch)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	return order_before(primary, epoch,
			    arena_printf(&a, "ALTER SYSTEM SET synchronous_standby_names = '%s'",
					 pg_standby_name(&a, epoch)));
}

int pg_release(struct pg_console *primary, uint64_t epoch)
{
	return order_before(primary, epoch, "ALTER SYSTEM RESET synchronous_standby_names");
}

/* ---- the primary ---- */

/* E_NOTFOUND. */
static int read_conf(struct pg_console *c, const char *file, struct str *out)
{
	struct volume_job *j = c->files.job;
	if (remote_file_read(&c->files, file, 0, LIMIT_VOLUME_PIECE_BYTES, j->arena, out) != 0)
		return j->err.code;
	return out->len < LIMIT_VOLUME_PIECE_BYTES
		       ? 0
		       : err_set(&j->err, E_TOOBIG, "the database's %s is too long", file);
}

static int edit_hba(struct pg_console *primary, bool allow)
{
	AUTO_BUF struct buf next = BUF_INIT;
	struct str rest;
	if (!json_bool(primary->setup, "hba_inside", false) ||
	    json_bool(primary->setup, "hba_ready", false) == allow)
		return 0;
	if (read_conf(primary, "pg_hba.conf", &rest) != 0)
		return primary->files.job->err.code;
	buf_puts(&next, allow ? HBA_LINE "\n" : "");
	while (rest.len > 0) {
		const struct str line = str_cut(&rest, '\n');
		if (!str_eq(line, STR(HBA_LINE)))
			buf_printf(&next, STR_FMT "\n", STR_ARG(line));
	}
	const int rc = remote_file_replace(&primary->files, "pg_hba.conf", buf_view(&next));
	return rc != 0 ? rc : pg_console_run(primary, PG_QUICK_US, "SELECT pg_reload_conf();");
}

static int offer_tls(struct pg_console *primary)
{
	AUTO_FREE char *signer = NULL, *signer_key = NULL, *key = NULL, *request = NULL,
		       *cert = NULL;
	struct err *e = &primary->files.job->err;
	if (cstr_eq(pg_setting(primary, "ssl"), "on"))
		return 0;
	if (pki_ca_new("PostgreSQL", &signer, &signer_key, e) != 0 || pki_key_new(&key, e) != 0 ||
	    pki_csr_new(key, "postgres", &request, e) != 0 ||
	    pki_sign(signer, signer_key, request, "postgres", NULL, CERT_DAYS, &cert, e) != 0 ||
	    remote_file_replace(&primary->files, KEY_FILE, str_of(key)) != 0 ||
	    remote_file_replace(&primary->files, CERT_FILE, str_of(cert)) != 0)
		return e->code;
	return pg_console_run(primary, PG_QUICK_US,
			      "ALTER SYSTEM SET ssl_cert_file = '" CERT_FILE "';\n"
			      "ALTER SYSTEM SET ssl_key_file = '" KEY_FILE "';\n"
			      "ALTER SYSTEM SET ssl = on;\nSELECT pg_reload_conf();");
}

static int withdraw_tls(struct pg_console *primary)
{
	if (!cstr_eq(pg_setting(primary, "ssl_cert_file"), CERT_FILE))
		return 0;
	int rc = pg_console_run(primary, PG_QUICK_US,
				"ALTER SYSTEM RESET ssl;\nALTER SYSTEM RESET ssl_cert_file;\n"
				"ALTER SYSTEM RESET ssl_key_file;");
	if (rc == 0)
		rc = remote_file_remove(&primary->files, KEY_FILE);
	return rc != 0 ? rc : remote_file_remove(&primary->files, CERT_FILE);
}

static int prepare_primary(struct pg_console *primary)
{
	int rc = offer_tls(primary);
	if (rc == 0)
		rc = edit_hba(primary, true);
	return rc != 0 ? rc : pg_slot_renew(primary, POSTGRES_STANDBY);
}

int pg_undo_log(const struct volume_watch *w, struct pg_console *primary)
{
	if (pg_slot_drop(primary, POSTGRES_LOG_SLOT) != 0)
		return primary->files.job->err.code;
	return pg_console_run(primary, PG_QUICK_US, "%s\nSELECT pg_reload_conf();",
			      is_own_limit(w->record, present_limit_mb(primary))
				      ? "ALTER SYSTEM RESET max_slot_wal_keep_size;"
				      : "");
}

int pg_undo(const struct volume_watch *w, struct pg_console *primary)
{
	if (pg_release(primary, INT64_MAX) != 0 || edit_hba(primary, false) != 0 ||
	    pg_slot_drop(primary, POSTGRES_STANDBY) != 0 || withdraw_tls(primary) != 0 ||
	    remote_file_remove(&primary->files, POSTGRES_STANDBY_HBA) != 0 ||
	    pg_console_run(primary, PG_QUICK_US, "DROP ROLE IF EXISTS " POSTGRES_STANDBY ";") != 0)
		return primary->files.job->err.code;
	return pg_undo_log(w, primary);
}

/* ---- building ---- */

/* An app at the root may mount no named volume, so its standby gets a group. */
static int name_standby(struct volume_job *j, struct volume_watch *w)
{
	protect_Record *r = w->record;
	const bool at_root = strrchr(w->is.app, '/') == w->is.app;
	char *volume = arena_printf(j->arena, "%s-standby%s", w->is.app, at_root ? "/data" : "");
	if (cstr_eq(r->standby_volume, volume))
		return 0;
	if (volume_check_name(volume, &j->err) != 0 || leader_list(j) != 0)
		return j->err.code;
	volume_each(&j->all, v)
		if (cstr_eq(v->name, volume) && !select_is_trash(v))
			return err_set(
				&j->err, E_CONFLICT,
				"the standby needs the name of the volume %s; remove that one",
				volume);
	r->standby_volume = volume;
	r->standby_app =
		arena_printf(j->arena, "%s-standby%s", w->is.app, at_root ? "/server" : "");
	return watch_store(j, r->id, w);
}

/* A standby refuses log that was written under a higher limit than its own. The order is stored. */
static const char *const limits[] = {
	"max_connections",           "max_worker_processes",      "max_wal_senders",
	"max_prepared_transactions", "max_locks_per_transaction",
};

/* So the limits of a standby never fall, even if the primary's do. */
static int raise_limits(struct volume_job *j, struct volume_watch *w,
			const struct pg_console *primary)
{
	protect_Record *r = w->record;
	bool raised = false;
	if (r->standby_limits_count < ARRAY_LEN(limits)) {
		r->standby_limits = arena_array(j->arena, uint32_t, ARRAY_LEN(limits));
		r->standby_limits_count = ARRAY_LEN(limits);
	}
	for (size_t i = 0; i < ARRAY_LEN(limits); i++) {
		uint64_t value;
		if (str_u64(str_of(pg_setting(primary, limits[i])), &value) &&
		    value > r->standby_limits[i]) {
			r->standby_limits[i] = (uint32_t)value;
			raised = true;
		}
	}
	return raised ? watch_store(j, r->id, w) : 0;
}

static int standby_fill(struct volume_job *j, struct replacement *r)
{
	volume_Volume *primary = r->arg;
	const volume_Ask unpack = { .verb = volume_Ask_Verb_UNPACK,
				    .dirs = &r->volumes.rows->dir,
				    .dirs_count = 1,
				    .bytes = primary->used_bytes,
				    .limit_bytes = r->limit_bytes,
				    .own_archive = true };
	struct pg_base base = { 0 };
	struct remote_copier stage;
	int rc = remote_open(j, r->to, unpack, &stage);
	if (rc == 0)
		rc = pg_base_open(j, primary, &base);
	if (rc == 0)
		rc = remote_relay(&base.archive, &stage);
	if (rc == 0)
		r->sources[0] = remote_stage(&stage);
	pg_console_close(&base.console);
	return rc;
}

int pg_standby_build(struct volume_job *j, struct volume_watch *w, struct pg_console *primary,
		     struct job_node node)
{
	const struct volume_list primaries = watch_only(w->primary);
	w->record->standby_limits_count = 0;
	if (name_standby(j, w) != 0 || raise_limits(j, w, primary) != 0 ||
	    leader_await_images(j, &primaries, node) != 0 || prepare_primary(primary) != 0)
		return j->err.code;
	pg_console_close(primary); /* during the copy it could not give way to an administrator */
	volume_Volume standby = { .name = w->record->standby_volume,
				  .dir = volume_dir_of_name(j->arena, w->record->standby_volume) };
	struct replacement r = {
		.volumes = watch_only(&standby), .to = node, .fill = standby_fill, .arg = w->primary
	};
	return replace_run(j, &r);
}

/* ---- running ---- */

/* The primary's own files of settings may name others that only its container has. */
static char *standby_command(struct arena *a, const protect_Record *r,
			     const struct pg_console *primary)
{
	static const char *const inherited[] = {
		"max_replication_slots", "track_commit_timestamp", "shared_preload_libraries",
		"shared_buffers",        "max_wal_size",           "wal_level",
		"wal_log_hints",
	};
	AUTO_BUF struct buf out = BUF_INIT;
	buf_puts(
		&out,
		"touch \"$PGDATA/standby.signal\" && "
		"echo 'local all all trust' >\"$PGDATA/" POSTGRES_STANDBY_HBA "\" && "
		"exec postgres -c config_file=/dev/null -c hba_file=\"$PGDATA/" POSTGRES_STANDBY_HBA
		"\" -c listen_addresses= -c unix_socket_directories=/tmp -c ssl=off -c fsync=on "
		"-c hot_standby=on -c archive_mode=off -c logging_collector=off -c "
		"restore_command= "
		"-c recovery_min_apply_delay=0 -c wal_retrieve_retry_interval=1s "
		"-c primary_slot_name=" POSTGRES_STANDBY);
	for (size_t i = 0; i < ARRAY_LEN(limits); i++)
		buf_printf(&out, " -c %s=%" PRIu32, limits[i], r->standby_limits[i]);
	for (size_t i = 0; i < ARRAY_LEN(inherited); i++)
		buf_printf(&out, " -c %s=%s", inherited[i],
			   remedy_word(a, pg_setting(primary, inherited[i])));
	return arena_strdup(a, buf_cstr(&out));
}

static int serve(struct volume_job *j, const struct volume_watch *w, protect_StandbyApp *app,
		 volume_Answer *out)
{
	const volume_Call call = { .verb = volume_Call_Verb_SERVE_STANDBY,
				   .standby_app = app,
				   .agent_id = w->standby ? w->standby->agent_id : NULL };
	app->id = w->record->standby_app;
	return leader_call(j, &call, j->arena, out);
}

int pg_standby_stop(struct volume_job *j, const struct volume_watch *w)
{
	volume_Answer answer;
	return w->record->standby_app ? serve(j, w, &(protect_StandbyApp){ 0 }, &answer) : 0;
}

static int serve_standby(struct volume_job *j, const struct volume_watch *w,
			 const struct pg_console *primary, volume_Answer *out)
{
	const volume_Piece *found = &primary->files.first;
	uint64_t port = 0;
	(void)str_u64(str_of(pg_setting(primary, "port")), &port); /* the leader refuses 0 */
	char *env[] = {
		arena_printf(j->arena, "PGDATA=" MOUNT_PATH "%s", found->data_dir + 1),
		arena_printf(j->arena, "POSTGRES_USER=%s", json_str(primary->setup, "user", "")),
		"HOME=/tmp", /* libpq looks there for certificates */
	};
	protect_StandbyApp app = { .of_app = w->is.app,
				   .volume = w->record->standby_volume,
				   .path = MOUNT_PATH,
				   .user = found->owner,
				   .command = standby_command(j->arena, w->record, primary),
				   .env = env,
				   .env_count = ARRAY_LEN(env),
				   .port = (uint32_t)port };
	return serve(j, w, &app, out);
}

static int password_of(struct volume_job *j, const protect_Record *r, char out[65])
{
	uint8_t key[32], sum[32];
	if (identity_derive(j->client.node, IDENTITY_CLUSTER, "postgres standby", key, &j->err) !=
	    0)
		return j->err.code;
	hmac_sha256(str_n((const char *)key, sizeof(key)),
		    str_of(arena_printf(j->arena, "%s %" PRIu64, r->id, r->epoch)), sum);
	hex_encode(sum, sizeof(sum), out);
	return 0;
}

static int admit_standby(struct volume_job *j, const protect_Record *r, struct pg_console *primary)
{
	char password[65];
	if (primary->told == r->epoch)
		return edit_hba(primary, true); /* the user may have replaced the file */
	if (password_of(j, r, password) != 0 || prepare_primary(primary) != 0 ||
	    pg_console_run(primary, PG_QUICK_US,
			   "SELECT 'CREATE ROLE " POSTGRES_STANDBY "' WHERE NOT EXISTS"
			   " (SELECT FROM pg_roles WHERE rolname = '" POSTGRES_STANDBY
			   "') \\gexec\n"
			   "ALTER ROLE " POSTGRES_STANDBY " LOGIN REPLICATION PASSWORD '%s';\n"
			   "SELECT pg_terminate_backend(pid) FROM pg_stat_replication"
			   " WHERE usename = '" POSTGRES_STANDBY "' AND application_name <> '%s';",
			   password, pg_standby_name(j->arena, r->epoch)) != 0)
		return j->err.code;
	primary->told = r->epoch;
	return 0;
}

static int list_user_files(struct pg_console *c, struct str *out_lines)
{
	struct volume_job *j = c->files.job;
	const volume_Ask list = { .step = volume_Ask_Step_USER_FILES };
	volume_Piece answer;
	*out_lines = STR("postgresql.conf\npg_hba.conf\npg_ident.conf\n" CERT_FILE "\n" KEY_FILE
			 "\n" POSTGRES_OWN_CONF "\n");
	if (!c->files.first.lists_user_files)
		return 0;
	if (remote_step(&c->files, list, j->arena, &answer) != 0)
		return j->err.code;
	*out_lines = pb_bytes_view(answer.data);
	return 0;
}

/* An include_dir must exist even if it is empty, and only a new file creates its directory. */
static int make_directory(struct remote_copier *files, const char *path)
{
	AUTO_FREE char *inside = xasprintf("%s.dcos", path);
	const int rc = remote_file_write(files, inside, 0, STR(""), false);
	return rc != 0 ? rc : remote_file_remove(files, inside);
}

static int copy_user_file(struct remote_copier *from, struct remote_copier *to, const char *path)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf detached = BUF_INIT;
	const volume_Ask read = { .path = (char *)path, .bytes = LIMIT_VOLUME_PIECE_BYTES };
	volume_Piece file, old;
	if (remote_step(from, read, &a, &file) != 0)
		return from->job->err.code;
	if (file.absent) /* an include_dir would still read a file that the user has deleted */
		return remote_file_remove(to, path);
	struct str text = pb_bytes_view(file.data);
	if (text.len == LIMIT_VOLUME_PIECE_BYTES)
		return err_set(&from->job->err, E_TOOBIG, "the database's %s is too long", path);
	if (cstr_eq(path, POSTGRES_OWN_CONF)) {
		postgres_conf_detached(text, &detached);
		text = buf_view(&detached);
	}
	if (remote_step(to, read, &a, &old) != 0)
		return to->job->err.code;
	/* An older agent reports no x bit, so a missing one is no difference. */
	if (!old.absent && str_eq(pb_bytes_view(old.data), text) &&
	    (old.executable || !file.executable))
		return 0;
	const volume_Ask replace = { .step = volume_Ask_Step_REPLACE,
				     .path = read.path,
				     .data = pb_bytes_put(&a, text),
				     .executable = file.executable };
	return remote_step(to, replace, &a, &old);
}

int pg_copy_settings(struct pg_console *primary, struct pg_console *standby)
{
	struct volume_job *j = primary->files.job;
	struct str wanted, present;
	if (list_user_files(primary, &wanted) != 0 || list_user_files(standby, &present) != 0)
		return j->err.code;
	int rc = 0;
	while (rc == 0 && wanted.len > 0) {
		const struct str line = str_cut(&wanted, '\n');
		const char *path = arena_str(j->arena, line);
		rc = str_ends(line, STR("/"))
			     ? make_directory(&standby->files, path)
			     : copy_user_file(&primary->files, &standby->files, path);
	}
	while (rc == 0 && present.len > 0) {
		const struct str line = str_cut(&present, '\n');
		if (str_ends(line, STR(".conf")))
			rc = copy_user_file(&primary->files, &standby->files,
					    arena_str(j->arena, line));
	}
	return rc;
}

static int point_standby(struct volume_job *j, const protect_Record *r, struct pg_console *primary,
			 struct pg_console *standby, const volume_Answer *address)
{
	char password[65];
	const char *what = arena_printf(j->arena, "%" PRIu64 " %s %u %" PRId64, r->epoch,
					address->ip, (unsigned)address->port, primary->setup_us);
	const uint64_t sum = (uint64_t)1 << 32 | crc32c(0, what, strlen(what));
	if (standby->told == sum)
		return 0;
	if (password_of(j, r, password) != 0 || pg_copy_settings(primary, standby) != 0 ||
	    pg_slot_drop(standby, POSTGRES_STANDBY) != 0 || /* of its time as the primary */
	    pg_console_run(
		    standby, PG_QUICK_US,
		    "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots"
		    " WHERE slot_type = 'logical' AND NOT active;\n"
		    "ALTER SYSTEM SET primary_conninfo = 'host=%s port=%u user=" POSTGRES_STANDBY
		    " password=%s application_name=%s sslmode=require channel_binding=require"
		    " connect_timeout=5';\nSELECT pg_reload_conf();",
		    address->ip, (unsigned)address->port, password,
		    pg_standby_name(j->arena, r->epoch)) != 0)
		return j->err.code;
	standby->told = sum;
	return 0;
}

/* After a failover, the store must get the rest of the log from the standby. */
static int mirror_log_slot(const struct pg_console *primary, struct pg_console *standby)
{
	const uint64_t lsn = pg_slot_lsn(primary, POSTGRES_LOG_SLOT);
	if (lsn == 0)
		return pg_slot_drop(standby, POSTGRES_LOG_SLOT);
	const uint64_t replayed = (uint64_t)json_int(standby->state, "replayed", 0);
	const int rc = pg_slot_renew(standby, POSTGRES_LOG_SLOT);
	return rc != 0 ? rc : pg_slot_advance(standby, POSTGRES_LOG_SLOT, MIN(lsn, replayed));
}

int pg_standby_connect(struct volume_job *j, struct volume_watch *w, struct pg_console *primary,
		       struct pg_console *standby)
{
	volume_Answer address;
	if (raise_limits(j, w, primary) != 0 || admit_standby(j, w->record, primary) != 0 ||
	    serve_standby(j, w, primary, &address) != 0)
		return j->err.code;
	if (!standby)
		return 0;
	if (point_standby(j, w->record, primary, standby, &address) != 0)
		return j->err.code;
	return mirror_log_slot(primary, standby);
}
