/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/commands/timeline.h"

#include <stdio.h>

#include "net/base/array.h"
#include "net/base/shell.h"
#include "net/base/time.h"
#include "net/dom_json.h"
#include "roles/cli/volumes.h"
#include "roles/compose/release/data_list.h"
#include "roles/compose/release/record.h"
#include "roles/compose/release/trial_rules.h"
#include "roles/data/volume_names.h"

#define LOG_LAG_US (10 * SEC) /* by which the listed end of an idle WAL may be early */

struct timeline_work {
	struct arena *arena;
	const struct timeline_facts *facts;
	struct timeline_entries out;
};

static int64_t time_in(yyjson_val *v, const char *member)
{
	int64_t unix_us;
	return time_parse_iso(str_of(json_str(v, member, "")), &unix_us) ? unix_us : 0;
}

/* With release 0, it is the one that ran at that time. */
static void add(struct timeline_work *w, struct timeline_entry entry)
{
	char when[32];
	time_iso(entry.unix_us, when);
	if (entry.release == 0)
		entry.release = trial_rules_release_at(w->facts->releases, when);
	ARRAY_GROW_IN(w->arena, w->out.rows, w->out.count, w->out.cap, 16);
	w->out.rows[w->out.count++] = entry;
}

static bool is_own(const struct timeline_work *w, yyjson_val *volume)
{
	return data_list_is_of(dom_json_read(w->arena, volume), w->facts->id);
}

static const char *name_of(struct timeline_work *w, yyjson_val *volume)
{
	return shell_quote(w->arena, json_str(volume, "name", ""));
}

/* Stretches of the WAL that touch become one. The backups come newest first. */
static void add_log(struct timeline_work *w, yyjson_val *base)
{
	const int64_t from_us = json_int(base, "log_us", 0);
	const int64_t until_us = json_int(base, "log_until_us", 0);
	const char *command = arena_printf(w->arena, "dcos backup restore %s --at TIME%s",
					   name_of(w, base), w->facts->store);
	struct timeline_entry entry = { "WAL", from_us, until_us, 0, command };
	if (from_us == 0 || until_us <= from_us)
		return;
	for (size_t i = w->out.count; i-- > 0;)
		if (w->out.rows[i].unix_us == until_us &&
		    cstr_eq(w->out.rows[i].command, command)) {
			entry.until_us = w->out.rows[i].until_us;
			w->out.rows[i] = w->out.rows[--w->out.count];
		}
	add(w, entry);
}

static void add_backup(struct timeline_work *w, yyjson_val *b)
{
	const struct timeline_facts *f = w->facts;
	bool has_any = false;
	yyjson_val *v;
	size_t i, n;
	yyjson_arr_foreach(json_at(b, "volumes"), i, n, v) {
		if (!is_own(w, v))
			continue;
		has_any |= volume_is_in(json_str(v, "name", ""),
					f->id); /* the command restores those */
		add_log(w, v);
	}
	if (!has_any || (json_bool(b, "base_only", false) && !json_at(b, "project")))
		return;
	const char *kind = json_at(b, "lacking.0")           ? "incomplete backup"
			   : json_bool(b, "off_site", false) ? "backup off site"
							     : "backup";
	add(w, (struct timeline_entry){
		       .kind = kind,
		       .unix_us = json_int(b, "unix_us", 0),
		       .release = trial_rules_writer(f->id, json_at(b, "volumes")),
		       .command = arena_printf(w->arena, "dcos backup restore %s --backup %s%s",
					       f->id, json_str(b, "id", ""), f->store) });
}

static void add_volume(struct timeline_work *w, yyjson_val *v)
{
	const char *state = json_str(v, "state", "");
	if (cstr_eq(state, "TRASH") && !json_at(v, "point"))
		add(w,
		    (struct timeline_entry){
			    .kind = arena_printf(w->arena, "trash of %s", json_str(v, "name", "")),
			    .unix_us = json_int(v, "removed_us", 0),
			    .command = arena_printf(w->arena, "dcos volume restore %s",
						    json_str(v, "id", "")) });
	if (cstr_eq(state, "READY") && json_int(v, "snapshots_us", 0) != 0 &&
	    !json_at(v, "history"))
		add(w, (struct timeline_entry){
			       .kind = "snapshots",
			       .unix_us = json_int(v, "snapshots_us", 0),
			       .until_us = w->facts->now_us,
			       .command = arena_printf(w->arena, "dcos backup restore %s --at TIME",
						       name_of(w, v)) });
}

/* Whether the listed WAL goes on only after that time. Of a store that is away, none is listed. */
static bool has_lost_log(const struct timeline_facts *f, const char *name, int64_t unix_us)
{
	bool has_later = false;
	yyjson_val *b, *v;
	size_t i, n, k, m;
	yyjson_arr_foreach(f->backups, i, n, b)
		yyjson_arr_foreach(json_at(b, "volumes"), k, m, v) {
			if (!cstr_eq(json_str(v, "name", ""), name) ||
			    json_int(v, "log_until_us", 0) == 0)
				continue;
			if (json_int(v, "log_us", 0) > unix_us + SEC)
				has_later = true;
			else if (json_int(v, "log_until_us", 0) + LOG_LAG_US >= unix_us)
				return false;
		}
	return has_later;
}

static bool has_copy(const struct timeline_facts *f, yyjson_val *point, const char *name)
{
	yyjson_val *v;
	size_t i, n;
	yyjson_arr_foreach(json_at(point, "logged"), i, n, v)
		if (cstr_eq(yyjson_get_str(v), name))
			return !has_lost_log(f, name, time_in(point, "time"));
	yyjson_arr_foreach(f->volumes, i, n, v)
		if (cstr_eq(json_str(v, "point", NULL), json_str(point, "id", "")) &&
		    cstr_eq(json_str(v, "name", ""), name))
			return true;
	return false;
}

/* Its record outlives its copies in the trash. */
static bool is_intact(const struct timeline_facts *f, yyjson_val *point, const char *list)
{
	yyjson_val *name;
	size_t i, n;
	yyjson_arr_foreach(json_at(point, list), i, n, name)
		if (!has_copy(f, point, yyjson_get_str(name)))
			return false;
	return n > 0 && json_int(point, "of", 0) > 0;
}

static void add_release(struct timeline_work *w, yyjson_val *release)
{
	const struct timeline_facts *f = w->facts;
	const long long number = json_int(release, "number", 0);
	yyjson_val *point = json_at(release, "point");
	if (json_bool(release, "restorable", false) &&
	    cstr_eq(json_str(release, "state", ""), "succeeded"))
		add(w,
		    (struct timeline_entry){ .kind = "code",
					     .unix_us = time_in(release, "ended"),
					     .release = number,
					     .command = arena_printf(w->arena, "%s rollback %lld",
								     f->command, number) });
	const bool has_own = is_intact(f, point, "volumes");
	const bool has_all =
		(has_own || !json_at(point, "volumes.0")) && is_intact(f, point, "others");
	if (has_own || has_all)
		add(w, (struct timeline_entry){
			       .kind = "restore point",
			       .unix_us = time_in(point, "time"),
			       .release = json_int(point, "of", 0),
			       .command = arena_printf(
				       w->arena, "%s rollback %s --before %lld", f->command,
				       has_all ? "--all-data" : "--with-data", number) });
}

static int newest_entry_first(const void *left, const void *right)
{
	const struct timeline_entry *a = left, *b = right;
	return a->unix_us == b->unix_us ? strcmp(a->command, b->command)
					: (a->unix_us < b->unix_us) - (a->unix_us > b->unix_us);
}

struct timeline_entries timeline_of(struct arena *a, const struct timeline_facts *f)
{
	struct timeline_work w = { .arena = a, .facts = f };
	yyjson_val *v;
	size_t i, n;
	yyjson_arr_foreach(f->backups, i, n, v)
		add_backup(&w, v);
	yyjson_arr_foreach(f->volumes, i, n, v)
		if (is_own(&w, v))
			add_volume(&w, v);
	yyjson_arr_foreach(f->releases, i, n, v)
		add_release(&w, v);
	if (w.out.count > 0)
		qsort(w.out.rows, w.out.count, sizeof(*w.out.rows), newest_entry_first);
	return w.out;
}

/* ---- printing ---- */

static const char *second_of(struct arena *a, int64_t unix_us)
{
	char text[32];
	time_iso(unix_us, text);
	return arena_printf(a, "%.19sZ", text);
}

/* Both ends of a stretch are times that --at takes. */
static const char *start_of(struct arena *a, const struct timeline_entry *x)
{
	return second_of(a, x->until_us != 0 ? MIN(x->unix_us + SEC, x->until_us) : x->unix_us);
}

static void print_table(struct arena *a, const struct timeline_entries *all)
{
	struct table *t = table_new("<TIME|<WHAT|<RELEASE|<COMMAND");
	for (size_t i = 0; i < all->count; i++) {
		const struct timeline_entry *x = &all->rows[i];
		table_add(t, (const char *[]){
				     start_of(a, x),
				     x->until_us != 0 ? arena_printf(a, "%s until %s", x->kind,
								     second_of(a, x->until_us))
						      : x->kind,
				     x->release > 0 ? arena_printf(a, "%lld", (long long)x->release)
						    : "",
				     x->command });
	}
	table_print(t);
	table_free(t);
}

static void print_as_json(struct arena *a, const struct timeline_entries *all)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	yyjson_val *json;
	jw_arr(&w, NULL);
	for (size_t i = 0; i < all->count; i++) {
		const struct timeline_entry *x = &all->rows[i];
		jw_obj(&w, NULL);
		jw_str(&w, "kind", x->kind);
		jw_str(&w, "time", start_of(a, x));
		if (x->until_us != 0)
			jw_str(&w, "until", second_of(a, x->until_us));
		if (x->release > 0)
			jw_int(&w, "release", x->release);
		jw_str(&w, "command", x->command);
		jw_end(&w);
	}
	jw_end(&w);
	if (json_parse_in(a, buf_view(&out), &json, NULL) == 0)
		print_json(json);
}

int timeline_print(struct cli *c, const char *project, yyjson_val *backups, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_ANSWER struct answer record = { 0 }, volumes = { 0 };
	const char *store = c->flags.backup_store;
	struct timeline_facts f = {
		.id = arena_printf(&a, "/%s", project + (project[0] == '/')),
		.store = store ? arena_printf(&a, " --store %s", shell_quote(&a, store)) : "",
		.backups = backups,
		.now_us = time_unix_us(),
	};
	AUTO_FREE char *path = client_path("/dcos/v1/compose/projects", f.id, "");
	const int rc = client_get(c, path, &record, e);
	if ((rc != 0 && rc != E_NOTFOUND) || cli_volumes_get(c, NULL, &volumes, e) != 0)
		return e->code;
	if (rc == 0) { /* a removed project has only its data */
		f.releases = json_at(answer_json(&record), "releases");
		f.command =
			project_record_command(&a, project_record_read(&a, answer_json(&record)));
	}
	f.volumes = json_at(answer_json(&volumes), "volumes");
	const struct timeline_entries all = timeline_of(&a, &f);
	if (all.count == 0)
		return err_set(e, E_NOTFOUND,
			       "%s has nothing to return to; `dcos compose ls` lists the projects",
			       f.id);
	(c->flags.json ? print_as_json : print_table)(&a, &all);
	return 0;
}
