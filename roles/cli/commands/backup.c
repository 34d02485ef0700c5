/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos backup`: backups of the whole cluster, and restoring volumes from them. */
#include "roles/cli/commands/backup.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/base/parse.h"
#include "net/base/text_file.h"
#include "net/base/time.h"
#include "net/dom_json.h"
#include "roles/cli/commands/timeline.h"
#include "roles/cli/lost_volumes.h"
#include "roles/cli/verdicts.h"
#include "roles/cli/volumes.h"
#include "roles/data/anchor_volume.h"
#include "roles/data/backup_history.h"
#include "roles/data/backup_passphrase.h"
#include "roles/terminal/amounts.h"

#define SECRETS_BYTES_MAX (16 * KIB)
#define HISTORY_MAX       1000 /* of each kind, as for --keep */

/* ---- flags ---- */

static struct str cut_line(struct str *rest)
{
	struct str line = str_cut(rest, '\n');
	line.len -= str_ends(line, STR("\r"));
	return line;
}

static int read_text(struct arena *a, const char *file, struct str *out, struct err *e)
{
	AUTO_BUF struct buf text = { .max = SECRETS_BYTES_MAX };
	if (cli_read_file(file, &text, e) != 0)
		return e->code;
	if (!str_is_text(buf_view(&text)))
		return err_set(e, E_INVALID, "'%s' is not text; save it as UTF-8", file);
	*out = str_of(arena_strdup(a, buf_cstr(&text)));
	return 0;
}

/* The first line, byte for byte as `dcos-node restore` will read it. */
static int read_passphrase(struct arena *a, const char *file, volume_Operation *o, struct err *e)
{
	struct str text;
	if (read_text(a, file, &text, e) != 0)
		return e->code;
	struct str line = cut_line(&text);
	if (line.len == 0 || line.len >= KIB)
		return err_set(
			e, E_INVALID,
			"the first line of '%s' should be the passphrase, of 1 to 1023 bytes",
			file);
	o->passphrase = arena_str(a, line);
	return 0;
}

static int read_variables(struct arena *a, const char *file, volume_Operation *o, struct err *e)
{
	struct str text;
	struct assignments variables;
	if (read_text(a, file, &text, e) != 0)
		return e->code;
	if (text_file_assignments(a, text, &variables, e) != 0)
		return err_wrap(e, "'%s'", file);
	o->restic_env = variables.rows;
	o->restic_env_count = (pb_size_t)variables.count;
	return 0;
}

static int read_history(const char *text, volume_History *out, struct err *e)
{
	for (struct str rest = cstr_eq(text, "none") ? STR("") : str_of(text); rest.len > 0;) {
		struct str value = str_cut(&rest, ',');
		const struct str name = str_trim(str_cut(&value, '='));
		uint32_t *count = str_eq_c(name, "daily")     ? &out->daily
				  : str_eq_c(name, "weekly")  ? &out->weekly
				  : str_eq_c(name, "monthly") ? &out->monthly
				  : str_eq_c(name, "wal")     ? &out->wal_days
							      : NULL;
		uint64_t number;
		if (!count || !str_u64(str_trim(value), &number) || number > HISTORY_MAX ||
		    (count == &out->wal_days && number == 0)) {
			*out = (volume_History){ 0 };
			break;
		}
		*count = (uint32_t)number;
	}
	if (backup_history_is_set(out) || cstr_eq(text, "none"))
		return 0;
	return err_set(
		e, E_USAGE,
		"'%s' is not a history; write one like daily=7,weekly=4,monthly=12,wal=3 with "
		"numbers up to %d, or none",
		text, HISTORY_MAX);
}

static int put_access(struct arena *a, struct backup_access access, volume_Operation *o,
		      struct err *e)
{
	o->store = access.store;
	if (access.passphrase_file && read_passphrase(a, access.passphrase_file, o, e) != 0)
		return e->code;
	return access.restic_env ? read_variables(a, access.restic_env, o, e) : 0;
}

static int run(struct cli *c, volume_Operation o, struct answer *out, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct cli_flags *f = &c->flags;
	if (put_access(&a,
		       (struct backup_access){ f->backup_store, f->passphrase_file, f->restic_env },
		       &o, e) != 0)
		return e->code;
	return lost_volumes_run(c, &o, out, e);
}

/* ---- commands ---- */

static int cmd_cancel(struct cli *c, struct err *e)
{
	volume_Operation o = { .type = volume_Operation_Type_BACKUP_CANCEL };
	return cli_volumes_run(c, &o, -1, NULL, e);
}

static int cmd_create(struct cli *c, struct err *e)
{
	const volume_Operation o = { .type = volume_Operation_Type_BACKUP_CREATE,
				     .project = c->argc > 0 ? c->args[0] : NULL };
	return run(c, o, NULL, e);
}

static const char *kind_of(struct arena *a, yyjson_val *backup)
{
	const char *kind = json_bool(backup, "scheduled", false) ? "scheduled" : "manual";
	if (json_at(backup, "project"))
		return arena_printf(a, "%s, only %s", kind, json_str(backup, "project", ""));
	if (json_bool(backup, "base_only", false))
		return json_bool(backup, "is_first", false) ? "new volumes" : "base";
	return kind;
}

static const char *lacks_of(struct arena *a, yyjson_val *b)
{
	AUTO_BUF struct buf text = BUF_INIT;
	yyjson_val *place;
	size_t i, n;
	buf_puts(&text, json_str(b, "lacking.0", ""));
	yyjson_arr_foreach(json_at(b, "left_out"), i, n, place)
		if (!json_bool(place, "skipped", false))
			buf_printf(&text, "%s%s", text.len > 0 ? ", " : "",
				   json_str(place, "name", ""));
	return arena_strdup(a, buf_cstr(&text));
}

static void add_row(struct table *t, yyjson_val *b)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	table_add(t, (const char *[]){
			     json_str(b, "id", ""),
			     amounts_age(&a, time_unix_us() - json_int(b, "unix_us", 0)),
			     arena_printf(&a, "%s%s", kind_of(&a, b),
					  json_bool(b, "off_site", false) ? ", off site" : ""),
			     amounts_bytes(&a, json_int(b, "bytes", 0)),
			     arena_printf(&a, "%zu", yyjson_arr_size(json_at(b, "volumes"))),
			     lacks_of(&a, b),
		     });
}

/* The base backup of this volume whose member `end` has that time, or NULL. */
static yyjson_val *find_stretch(yyjson_val *backups, yyjson_val *volume, const char *end,
				int64_t unix_us)
{
	yyjson_val *b, *v;
	size_t i, n, k, m;
	yyjson_arr_foreach(backups, i, n, b)
		yyjson_arr_foreach(json_at(b, "volumes"), k, m, v)
			if (json_int(v, end, 0) == unix_us &&
			    json_int(v, "log_until_us", 0) > json_int(v, "log_us", 0) &&
			    cstr_eq(json_str(v, "id", ""), json_str(volume, "id", "")))
				return v;
	return NULL;
}

/* Stretches that touch are printed as one, by the oldest of them. */
static void print_stretch(yyjson_val *backups, yyjson_val *v)
{
	const int64_t from_us = json_int(v, "log_us", 0);
	int64_t until_us = from_us;
	char from[32], until[32];
	if (from_us == 0 || find_stretch(backups, v, "log_until_us", from_us))
		return;
	for (yyjson_val *next; (next = find_stretch(backups, v, "log_us", until_us));)
		until_us = json_int(next, "log_until_us", 0);
	time_iso(from_us + SEC, from);
	time_iso(until_us, until);
	if (from_us / SEC < until_us / SEC)
		(void)fprintf(stderr, "%s can return to any time from %.19sZ to %.19sZ\n",
			      json_str(v, "name", ""), from, until);
}

static void print_reachable_times(yyjson_val *backups)
{
	yyjson_val *b, *v;
	size_t i, n, k, m;
	yyjson_arr_foreach(backups, i, n, b)
		yyjson_arr_foreach(json_at(b, "volumes"), k, m, v)
			print_stretch(backups, v);
}

static void print_reach(yyjson_val *backups)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *b, *oldest = NULL;
	size_t i, n, count = 0;
	yyjson_arr_foreach(backups, i, n, b) {
		if (json_bool(b, "base_only", false) || json_at(b, "lacking.0"))
			continue;
		oldest = b;
		count++;
	}
	if (count > 1)
		(void)fprintf(stderr, "The complete backups reach back %s\n",
			      amounts_age(&a, time_unix_us() - json_int(oldest, "unix_us", 0)));
}

static void print_snapshots(struct cli *c)
{
	AUTO_ANSWER struct answer a = { 0 };
	yyjson_val *v;
	size_t i, n;
	if (c->flags.backup_store || cli_volumes_get(c, NULL, &a, &(struct err){ 0 }) != 0)
		return;
	yyjson_arr_foreach(json_at(answer_json(&a), "volumes"), i, n, v) {
		char from[32];
		if (json_int(v, "snapshots_us", 0) == 0 || json_at(v, "history") ||
		    !cstr_eq(json_str(v, "state", ""), "READY"))
			continue;
		time_iso(json_int(v, "snapshots_us", 0) + SEC, from);
		(void)fprintf(stderr, "%s can return to its snapshots since %.19sZ\n",
			      json_str(v, "name", ""), from);
	}
}

/* A project without backups still has its releases, restore points and trash. */
static int list_for_project(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	volume_Operation list = { .type = volume_Operation_Type_BACKUP_LIST };
	int rc = run(c, list, &a, e);
	if (rc == E_DENIED) { /* only administrators get all of each backup */
		answer_fini(&a);
		a = (struct answer){ 0 };
		list.project = c->args[0];
		rc = run(c, list, &a, e);
	}
	const bool has_backups = rc == 0;
	if (!has_backups)
		(void)fprintf(stderr, "Warning: the list lacks the backups: %s\n", e->text);
	return timeline_print(c, c->args[0],
			      has_backups ? json_at(answer_json(&a), "backups") : NULL, e);
}

static int cmd_list(struct cli *c, struct err *e)
{
	if (c->argc > 0)
		return list_for_project(c, e);
	AUTO_ANSWER struct answer a = { 0 };
	struct json_list json = JSON_LIST_INIT;
	yyjson_val *b;
	size_t i, n;
	if (run(c, (volume_Operation){ .type = volume_Operation_Type_BACKUP_LIST }, &a, e) != 0)
		return e->code;
	struct table *t = table_new("<ID|<AGE|<KIND|<SIZE|<VOLUMES|~LACKS");
	yyjson_arr_foreach(json_at(answer_json(&a), "backups"), i, n, b) {
		json_list_add(&json, b);
		add_row(t, b);
	}
	if (c->flags.json) {
		json_list_print(&json);
	} else {
		table_print(t);
		(void)fflush(stdout);
		print_reach(json_at(answer_json(&a), "backups"));
		print_reachable_times(json_at(answer_json(&a), "backups"));
		print_snapshots(c);
	}
	table_free(t);
	buf_fini(&json.out);
	return 0;
}

static int cmd_verify(struct cli *c, struct err *e)
{
	volume_Operation o = { .type = volume_Operation_Type_BACKUP_VERIFY,
			       .backup = c->argc > 0 ? c->args[0] : NULL };
	return run(c, o, NULL, e);
}

static int cmd_skip(struct cli *c, struct err *e)
{
	const volume_Operation o = { .type = volume_Operation_Type_BACKUP_SKIP,
				     .volume = c->args[0],
				     .targets = &c->args[1],
				     .targets_count = 1,
				     .force = c->flags.force };
	return cli_volumes_run(c, &o, -1, NULL, e);
}

static int cmd_remove(struct cli *c, struct err *e)
{
	volume_Operation o = { .type = volume_Operation_Type_BACKUP_REMOVE,
			       .backup = c->args[0],
			       .force = c->flags.force };
	if (cli_volumes_confirm(c, e, "Delete the backup %s for good?", o.backup) != 0)
		return e->code;
	return run(c, o, NULL, e);
}

/* Whether the leader would refuse to restore this lost volume, in favour of a takeover. */
static bool has_copy(yyjson_val *all, yyjson_val *v)
{
	yyjson_val *other;
	size_t i, n;
	yyjson_arr_foreach(all, i, n, other)
		if (cstr_eq(json_str(other, "standby_of", NULL), json_str(v, "name", "")) &&
		    cstr_eq(json_str(other, "state", NULL), "READY"))
			return true;
	return json_at(v, "copy_id") && json_at(v, "replicas.0.place");
}

static bool print_if_lost(yyjson_val *v)
{
	const char *name = json_str(v, "name", ""), *node = json_str(v, "node", "");
	if (cstr_eq(json_str(v, "state", NULL), "MISSING"))
		printf("%s is missing on %s.\n", name, node);
	else if (cstr_eq(json_str(v, "state", NULL), "UNREACHABLE"))
		printf("%s is on %s, which does not answer but may still be running.\n", name,
		       node);
	else
		return false;
	return true;
}

static void print_last_backup(const struct cli *c, yyjson_val *v)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	int64_t backup_us = json_int(v, "backup_us", 0);
	if (backup_us != 0 && !c->flags.at && !c->flags.backup && !c->flags.backup_store)
		printf("The last backup of %s is %s old.\n", json_str(v, "name", ""),
		       amounts_age(&a, time_unix_us() - backup_us));
}

static void print_choice_of_backup(const struct cli *c)
{
	if (!c->flags.backup)
		puts(c->flags.at ? "Volumes without a saved log return to the last snapshot or "
				   "backup before that time."
				 : "They return to the last backup that has them all.");
}

static bool is_used_by(yyjson_val *volume, const char *prefix)
{
	yyjson_val *user;
	size_t i, n;
	yyjson_arr_foreach(json_at(volume, "users"), i, n, user)
		if (cstr_starts(json_str(user, "", ""), prefix) &&
		    !strchr(json_str(user, "", "") + strlen(prefix), '/'))
			return true;
	return false;
}

/* A volume with a `name:` may have other users, so only its own name restores it. */
static void name_if_left_out(const struct cli *c, yyjson_val *volume, const char *word,
			     const char *prefix)
{
	const char *name = json_str(volume, "name", "");
	for (int i = 0; i < c->argc; i++)
		if (cstr_eq(c->args[i], name))
			return;
	if (!cstr_starts(name, prefix) && is_used_by(volume, prefix) &&
	    !json_at(volume, "standby_of"))
		(void)fprintf(
			stderr,
			"Warning: this restore leaves out the volume %s, which the project uses; "
			"`dcos backup restore %s %s` restores both\n",
			name, word, name);
}

/* The leader decides, as only it sees the backups. */
static void print_if_project(const struct cli *c, yyjson_val *volumes, const char *word)
{
	AUTO_FREE char *prefix = xasprintf("/%s/", word + (word[0] == '/'));
	yyjson_val *v;
	size_t i, n, listed = 0;
	yyjson_arr_foreach(volumes, i, n, v) {
		const char *name = json_str(v, "name", ""), *state = json_str(v, "state", NULL);
		name_if_left_out(c, v, word, prefix);
		if (!cstr_starts(name, prefix) || json_at(v, "standby_of") ||
		    volume_is_anchor(name))
			continue;
		const char *rest = name + strlen(prefix);
		if (rest[strcspn(rest, "/:")] != '/' &&
		    (cstr_eq(state, "READY") || print_if_lost(v))) {
			printf("The project %s has the volume %s.\n", word, name);
			print_last_backup(c, v);
			listed++;
		}
	}
	/* With none listed, it may be a removed project. */
	if (c->argc == 1 && (listed > 1 || c->flags.at))
		print_choice_of_backup(c);
	if (listed > 0)
		puts("Volumes that were removed from it since the backup return too.");
}

/* Fails if all affected volumes are left out for their copies. */
static int print_affected(struct cli *c, const char *word, bool *out_left_out, struct err *e)
{
	AUTO_ANSWER struct answer named = { 0 }, all = { 0 };
	const bool insists = word && (c->flags.backup || c->flags.at || c->flags.to);
	yyjson_val *v;
	size_t i, n, offered = 0;
	if (cli_volumes_get(c, NULL, &all, e) != 0 ||
	    (word && cli_volumes_get(c, word, &named, e) != 0))
		return e->code;
	yyjson_val *volumes = json_at(answer_json(&all), "volumes");
	yyjson_val *affected = word ? json_at(answer_json(&named), "volumes") : volumes;
	if (word && !c->flags.to && yyjson_arr_size(affected) == 0)
		print_if_project(c, volumes, word);
	yyjson_arr_foreach(affected, i, n, v) {
		const char *name = json_str(v, "name", "");
		if (json_at(v, "standby_of") || cstr_eq(json_str(v, "state", NULL), "TRASH"))
			continue;
		const bool is_lost = print_if_lost(v);
		if (is_lost && !insists && has_copy(volumes, v)) {
			printf("%s is left out; to go on with its copy, run `dcos volume takeover "
			       "%s`.\n",
			       name, name);
			*out_left_out = true;
		} else if (is_lost || word) {
			print_last_backup(c, v);
			offered++;
		}
	}
	if (offered > 0 || !*out_left_out)
		return 0;
	return err_set(e, E_CONFLICT,
		       "%s has a standby or second copy, which a restore would discard; run `dcos "
		       "volume takeover %s`, or %schoose a backup with --backup",
		       word ? word : "each lost volume", word ? word : "VOLUME",
		       word ? "" : "name the volume and ");
}

/* The client, the servers and the database's own messages may each have another time zone. */
int backup_read_time(const char *text, int64_t *out_us, bool *out_is_latest, struct err *e)
{
	AUTO_FREE char *in_utc = xasprintf("%sZ", text);
	int64_t unused;
	if (out_is_latest && (*out_is_latest = cstr_eq(text, "latest")))
		return 0;
	if (!time_parse_when(str_of(text), time_unix_us(), out_us) || *out_us <= 0)
		return err_set(e, E_USAGE,
			       "'%s' is not a time; write one like 2026-01-31T14:05:00Z%s", text,
			       out_is_latest ? ", '10m ago' or latest" : " or '10m ago'");
	if (time_parse_iso(str_of(text), &unused) && !strchr(text, ':'))
		return err_set(e, E_USAGE,
			       "'%s' is ambiguous, as it is a whole day; add a time and its zone",
			       text);
	if (time_parse_iso(str_of(in_utc), &unused))
		return err_set(e, E_USAGE,
			       "'%s' is ambiguous, as it has no time zone; add Z for UTC, or one "
			       "like +01:00",
			       text);
	return 0;
}

/* The set of projects with a volume that `word` names; without a word, with a lost volume. */
static struct dom *find_projects(struct cli *c, struct arena *a, const char *word)
{
	AUTO_ANSWER struct answer listed = { 0 };
	struct dom *projects = dom_new(a, DOM_MAP);
	if (cli_volumes_get(c, word, &listed, &(struct err){ 0 }) != 0)
		return projects;
	dom_each(dom_json_read(a, json_at(answer_json(&listed), "volumes")), v) {
		const char *state = dom_text(v, "state", "");
		if (dom_find(v, "standby_of") ||
		    !(word || cstr_eq(state, "MISSING") || cstr_eq(state, "UNREACHABLE")))
			continue;
		dom_each(dom_find(v, "projects"), project)
			dom_put_bool(projects, project->text, true);
	}
	return projects;
}

/* A script may restore a project's lost volumes one by one, so only the last has to mend its site. */
static int run_restore(struct cli *c, volume_Operation o, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct dom *projects = c->argc == 0 ? find_projects(c, &a, NULL) : dom_new(&a, DOM_MAP);
	const int rc = run(c, o, NULL, e);
	if (rc != 0 || o.to)
		return rc;
	struct dom *incomplete = find_projects(c, &a, NULL);
	for (int i = 0; i < c->argc; i++) {
		dom_each(find_projects(c, &a, c->args[i]), project)
			dom_put_bool(projects, project->key, true);
		dom_put_bool(projects, c->args[i], true); /* it may be a project itself */
		dom_remove(incomplete, dom_find(incomplete, c->args[i]));
	}
	dom_each(projects, project) {
		if (dom_find(incomplete, project->key))
			(void)fprintf(stderr, "%s has another lost volume; see `dcos status`\n",
				      project->key);
		else
			verdicts_check_restored(c, project->key);
	}
	return 0;
}

/* The projects whose code this restore will return by itself. */
static struct dom *find_recovered(struct cli *c, struct arena *a, const volume_Operation *restore)
{
	bool is_recovery;
	(void)lost_volumes_need_recovery(c, restore, &is_recovery, &(struct err){ 0 });
	return is_recovery ? find_projects(c, a, NULL) : NULL;
}

/* If the dry run begins and then fails, the restore itself reports the cause. */
static void print_warnings(struct cli *c, volume_Operation restore)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct err e = { 0 };
	yyjson_val *warning;
	size_t i, n;
	if (restore.to || (!restore.volume && restore.sources_count == 0))
		return;
	const struct dom *recovered = find_recovered(c, &arena, &restore);
	restore.dry_run = true;
	if (run(c, restore, &a, &e) != 0 && e.code == E_INVALID)
		(void)fprintf(stderr,
			      "Warning: the project's code may not fit that data; the leading "
			      "master does not say (%s)\n",
			      e.text);
	yyjson_arr_foreach(json_at(answer_json(&a), "warnings"), i, n, warning) {
		const char *kind = json_str(warning, "kind", "");
		if (cstr_starts(kind, "newer-") &&
		    dom_find(recovered, json_str(warning, "subject", "")))
			continue;
		if (cstr_starts(json_str(answer_json(&a), "error", ""),
				json_str(warning, "text", "")))
			continue; /* the restore itself will fail with it */
		(void)fprintf(stderr, "%s%s%s%s\n",
			      cstr_eq(kind, "newer-settings") ? "" : "Warning: ",
			      json_str(warning, "text", ""), json_at(warning, "remedy") ? "; " : "",
			      json_str(warning, "remedy", ""));
	}
}

static int restore_several(struct cli *c, volume_Operation o, struct err *e)
{
	AUTO_BUF struct buf names = BUF_INIT;
	if (o.to)
		return err_set(e, E_USAGE, "--to takes one volume; restore them one by one");
	for (o.sources = c->args; o.sources_count < (size_t)c->argc; o.sources_count++) {
		const char *word = o.sources[o.sources_count];
		if (print_affected(c, word, &(bool){ false }, e) != 0)
			return e->code;
		buf_printf(&names, "%s%s", names.len > 0 ? ", " : "", word);
	}
	print_warnings(c, o);
	print_choice_of_backup(c);
	if (cli_volumes_confirm(c, e, "Restore %s? Their apps will not see what was written since.",
				buf_cstr(&names)) != 0)
		return e->code;
	return run_restore(c, o, e);
}

/* If that is unknown, the question is asked. */
static bool is_new_volume(struct cli *c, const char *word)
{
	AUTO_ANSWER struct answer a = { 0 };
	yyjson_val *v;
	size_t i, n, live = 0;
	if (cli_volumes_get(c, word, &a, &(struct err){ 0 }) != 0)
		return false;
	yyjson_arr_foreach(json_at(answer_json(&a), "volumes"), i, n, v)
		live += !cstr_eq(json_str(v, "state", ""), "TRASH");
	return live == 0;
}

static int cmd_restore(struct cli *c, struct err *e)
{
	volume_Operation o = { .type = volume_Operation_Type_BACKUP_RESTORE,
			       .volume = c->argc > 0 ? c->args[0] : NULL,
			       .to = c->flags.to,
			       .node = c->flags.node,
			       .force = c->flags.force,
			       .without_log = c->flags.without_log,
			       .backup = c->flags.backup };
	bool left_out = false;
	if (c->flags.at && backup_read_time(c->flags.at, &o.at_us, &o.latest, e) != 0)
		return e->code;
	if (c->argc > 1)
		return restore_several(c, o, e);
	if (print_affected(c, o.volume, &left_out, e) != 0)
		return e->code;
	print_warnings(c, o);
	if (o.to && is_new_volume(c, o.to)) /* nothing is replaced */
		return run_restore(c, o, e);
	const char *lost = left_out ? "the lost volumes that have no copy"
				    : "every volume that is unreachable or missing";
	const char *what = o.volume ? o.volume : lost;
	if (cli_volumes_confirm(
		    c, e, "Restore %s from a backup? %s apps will not see what was written since.",
		    o.to ? o.to : what, left_out && !o.volume ? "Their" : "Its") != 0)
		return e->code;
	return run_restore(c, o, e);
}

static void print_schedule(yyjson_val *v)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	int64_t now_us = time_unix_us(), good_us = json_int(v, "status.good_us", 0);
	const long long wal_days = json_int(v, "schedule.history.wal_days", 0);
	printf("store     %s, the last %lld\n", json_str(v, "schedule.store", ""),
	       (long long)json_int(v, "schedule.keep", 0));
	printf("off site  %s\n", json_str(v, "schedule.restic", "no copy; see --restic"));
	if (json_at(v, "schedule.history") && json_at(v, "schedule.restic"))
		printf("history   %lld daily, %lld weekly, %lld monthly, %lld days of WAL; older "
		       "backups are only off site\n",
		       (long long)json_int(v, "schedule.history.daily", 0),
		       (long long)json_int(v, "schedule.history.weekly", 0),
		       (long long)json_int(v, "schedule.history.monthly", 0),
		       wal_days > 0 ? wal_days : BACKUP_WAL_DAYS);
	if (json_bool(v, "schedule.paused", false))
		puts("next      paused; `dcos backup schedule --resume` continues");
	else
		printf("next      in %s (%s, UTC)\n",
		       amounts_age(&a, json_int(v, "next_us", 0) - now_us),
		       json_str(v, "schedule.cron", ""));
	if (good_us != 0)
		printf("last      %s ago\n", amounts_age(&a, now_us - good_us));
	else
		puts("last      none yet; `dcos backup create` makes one now");
	if (json_at(v, "status.error"))
		printf("failed    %s\n", json_str(v, "status.error", ""));
	dom_each(dom_json_read(&a, json_at(v, "projects")), own)
		printf("also      %s alone (%s, UTC), the last %s%s\n",
		       dom_text(own, "project", ""), dom_text(own, "cron", ""),
		       dom_text(own, "keep", ""), dom_true(own, "paused") ? "; paused" : "");
}

static void print_project_schedule(yyjson_val *v)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *project = json_str(v, "project", "");
	const int64_t now_us = time_unix_us(), good_us = json_int(v, "good_us", 0);
	if (!json_at(v, "cron")) {
		printf("%s is only in the cluster's backups. For hourly ones, run `dcos backup "
		       "schedule %s --cron '0 * * * *'`.\n",
		       project, project);
		return;
	}
	printf("project   %s, the last %lld\n", project, (long long)json_int(v, "keep", 0));
	if (json_bool(v, "paused", false))
		printf("next      paused; `dcos backup schedule %s --resume` continues\n", project);
	else if (json_int(v, "next_us", 0) == 0)
		puts("next      paused with the cluster's backups; see `dcos backup schedule`");
	else
		printf("next      in %s (%s, UTC)\n",
		       amounts_age(&a, MAX(json_int(v, "next_us", 0) - now_us, (int64_t)0)),
		       json_str(v, "cron", ""));
	if (good_us != 0)
		printf("last      %s ago\n", amounts_age(&a, now_us - good_us));
	else
		printf("last      none yet; `dcos backup create %s` makes one now\n", project);
	if (json_at(v, "error"))
		printf("failed    %s\n", json_str(v, "error", ""));
}

/* Only for a user's first passphrase: later, a mistyped name must not replace the passphrase. */
static int make_passphrase(struct cli *c, const char *file, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	if (!file || cstr_eq(file, "-") || lstat(file, &(struct stat){ 0 }) == 0 || errno != ENOENT)
		return 0;
	if (client_get(c, "/dcos/v1/backups", &a, e) != 0)
		return e->code;
	if (json_at(answer_json(&a), "schedule") &&
	    !json_at(answer_json(&a), "schedule.passphrase_place"))
		return 0;
	if (backup_passphrase_make(file, e) != 0)
		return e->code;
	(void)fprintf(stderr, "Wrote a new passphrase to '%s'. Keep a copy outside the cluster.\n",
		      file);
	if (file[0] != '/' && !cstr_starts(file, "../") &&
	    (access(".git", F_OK) == 0 || access("Dockerfile", F_OK) == 0 ||
	     access("compose.yaml", F_OK) == 0))
		(void)fputs("Move it out of this project, or it may get into git or an image.\n",
			    stderr);
	return 0;
}

int backup_schedule_now(struct cli *c, struct backup_access access, char *restic, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_ANSWER struct answer overview = { 0 };
	volume_Operation set = { .type = volume_Operation_Type_BACKUP_SCHEDULE, .restic = restic };
	const volume_Operation create = { .type = volume_Operation_Type_BACKUP_CREATE };
	if (make_passphrase(c, access.passphrase_file, e) != 0 ||
	    put_access(&a, access, &set, e) != 0 || cli_volumes_run_aloud(c, &set, NULL, e) != 0 ||
	    cli_volumes_run_aloud(c, &create, NULL, e) != 0 ||
	    client_get(c, "/dcos/v1/backups", &overview, e) != 0)
		return e->code;
	print_schedule(answer_json(&overview));
	return 0;
}

static int cmd_schedule(struct cli *c, struct err *e)
{
	const struct cli_flags *f = &c->flags;
	AUTO_ANSWER struct answer a = { 0 };
	volume_Operation set = { .type = volume_Operation_Type_BACKUP_SCHEDULE,
				 .project = c->argc > 0 ? c->args[0] : NULL,
				 .cron = f->cron,
				 .keep = (uint32_t)f->keep,
				 .history = f->history ? &(volume_History){ 0 } : NULL,
				 .restic = f->restic };
	bool changes = f->backup_store || f->passphrase_file || f->cron || f->keep > 0 ||
		       f->restic || f->restic_env || f->history || f->resume;
	if (f->history && read_history(f->history, set.history, e) != 0)
		return e->code;
	if (changes && f->pause)
		return err_set(e, E_USAGE, "--pause takes no other settings");
	if (f->pause)
		set.type = volume_Operation_Type_BACKUP_PAUSE;
	if ((!set.project && make_passphrase(c, f->passphrase_file, e) != 0) ||
	    ((changes || f->pause) && run(c, set, NULL, e) != 0))
		return e->code;
	const volume_Operation create = { .type = volume_Operation_Type_BACKUP_CREATE,
					  .project = set.project };
	AUTO_FREE char *path = set.project
				       ? client_path("/dcos/v1/backups/projects", set.project, "")
				       : xstrdup("/dcos/v1/backups");
	if ((f->try_now && cli_volumes_run(c, &create, -1, NULL, e) != 0) ||
	    client_get(c, path, &a, e) != 0)
		return e->code;
	if (f->json)
		print_json(answer_json(&a));
	else if (set.project)
		print_project_schedule(answer_json(&a));
	else if (json_at(answer_json(&a), "schedule"))
		print_schedule(answer_json(&a));
	else
		puts("No backups are scheduled. Give --store NODE:DIRECTORY and --passphrase-file "
		     "FILE.");
	return 0;
}

/* clang-format off */
#define FLAG_STORE      { "store",           FLAG_STRING, FLAG_AT(backup_store),    NULL, 0, 0, NULL, "[NODE:]DIRECTORY of backups (default: as scheduled)" }
#define FLAG_PASSPHRASE { "passphrase-file", FLAG_STRING, FLAG_AT(passphrase_file), NULL, 0, 0, NULL, "file whose first line encrypts the cluster's keys" }
static const struct flag create_flags[] = { FLAG_STORE, FLAG_PASSPHRASE, FLAG_END };
static const struct flag list_flags[] = { FLAG_STORE, FLAG_JSON, FLAG_END };
static const struct flag verify_flags[] = { FLAG_STORE, FLAG_END };
static const struct flag remove_flags[] = {
	{ "force", FLAG_BOOL, FLAG_AT(force), "false", 0, 0, NULL, "also delete a database's log that needs this backup" },
	FLAG_STORE, FLAG_YES, FLAG_END,
};
static const struct flag skip_flags[] = {
	{ "undo", FLAG_BOOL, FLAG_AT(force), "false", 0, 0, NULL, "the place needs its backups again" },
	FLAG_END,
};
static const struct flag restore_flags[] = {
	{ "backup", FLAG_STRING, FLAG_AT(backup), NULL, 0, 0, NULL, "id of the backup (default: the newest that has the volume)" },
	{ "at",     FLAG_STRING, FLAG_AT(at),     NULL, 0, 0, NULL, "for a saved WAL or protected volume: a time with its zone, or latest" },
	{ "force",  FLAG_BOOL,   FLAG_AT(force),  "false", 0, 0, NULL, "deliver the files even if the backup is damaged" },
	{ "restic-env",  FLAG_STRING, FLAG_AT(restic_env),  NULL, 0, 0, NULL, "file with a newer key for the repository" },
	{ "without-log", FLAG_BOOL,   FLAG_AT(without_log), NULL, 0, 0, NULL, "a lost database does without its commits since the backup" },
	{ "steady", FLAG_DURATION, FLAG_AT(steady_us), "10s", 0, 5 * MINUTE, "DCOS_STEADY", "uptime required of a project's services afterwards (default 10s)" },
	FLAG_STORE, FLAG_VOLUME_NODE, FLAG_VOLUME_TO, FLAG_YES, FLAG_END,
};
static const struct flag schedule_flags[] = {
	FLAG_STORE,
	FLAG_PASSPHRASE,
	{ "cron",       FLAG_STRING, FLAG_AT(cron),       NULL,    0, 0,    NULL, "when, in UTC (at first: \"0 3 * * *\"; a project's: hourly)" },
	{ "keep",       FLAG_INT,    FLAG_AT(keep),       NULL,    1, 1000, NULL, "how many backups to keep (at first: 7; a project's: 24)" },
	{ "restic",     FLAG_STRING, FLAG_AT(restic),     NULL,    0, 0,    NULL, "restic repository that gets a copy; \"\": none" },
	{ "restic-env", FLAG_STRING, FLAG_AT(restic_env), NULL,    0, 0,    NULL, "file of NAME=VALUE lines with its credentials" },
	{ "history",    FLAG_STRING, FLAG_AT(history),    NULL,    0, 0,    NULL, "to keep there: daily=7,weekly=4,monthly=12,wal=7, or none" },
	{ "now",        FLAG_BOOL,   FLAG_AT(try_now),    "false", 0, 0,    NULL, "also make a backup now" },
	{ "pause",      FLAG_BOOL,   FLAG_AT(pause),      "false", 0, 0,    NULL, "stop making and deleting backups" },
	{ "resume",     FLAG_BOOL,   FLAG_AT(resume),     "false", 0, 0,    NULL, "continue after a pause or a restore of the cluster" },
	FLAG_JSON,
	FLAG_END,
};
const struct command backup_commands[] = {
	/* words             args          min max flags           fn            help */
	{ "backup",          "",           0,  0,  NULL,           NULL,         "Back up the cluster with its volumes and images" },
	{ "backup cancel",   "",           0,  0,  NULL,           cmd_cancel,   "Stop a backup or restore that is in progress" },
	{ "backup create",   "[<project>]", 0, 1,  create_flags,   cmd_create,   "Make a backup now, of the cluster or one project" },
	{ "backup list",     "[<project>]", 0, 1,  list_flags,     cmd_list,     "List the backups, or all that a project can return to" },
	{ "backup remove",   "<backup>",   1,  1,  remove_flags,   cmd_remove,   "Delete a backup from its store" },
	{ "backup restore",  "[<volume>...]", 0, 64, restore_flags, cmd_restore, "Restore volumes, a project's, or all that are lost" },
	{ "backup schedule", "[<project>]", 0, 1,  schedule_flags, cmd_schedule, "Show or set when and where backups are made" },
	{ "backup skip",     "<project> <place>", 2, 2, skip_flags, cmd_skip,   "Say that a place of a project's data needs no backup" },
	{ "backup verify",   "[<backup>]", 0,  1,  verify_flags,   cmd_verify,   "Check the files of a backup, by default the newest" },
	CMD_END,
};
/* clang-format on */
