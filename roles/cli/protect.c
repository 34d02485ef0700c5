/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/protect.h"

#include <stdio.h>

#include "net/base/time.h"
#include "roles/cli/names.h"
#include "roles/data/anchor_volume.h"
#include "roles/terminal/amounts.h"

#define UNPROTECTED_SHOWN 5

const struct flag cli_protect_flags[] = { FLAG_FAILOVER, FLAG_NO_STANDBY, FLAG_PLAN_ONLY, FLAG_YES,
					  FLAG_END };
const struct flag cli_unprotect_flags[] = { FLAG_YES, FLAG_END };

static const char *member_of(yyjson_val *volumes, const char *name, const char *member)
{
	yyjson_val *v;
	size_t i, n;
	yyjson_arr_foreach(volumes, i, n, v) /* the one in use comes first */
		if (cstr_eq(json_str(v, "name", ""), name))
			return json_str(v, member, "");
	return "";
}

/* Whether the operation on one of `others` includes this volume, as they agree in `member`. */
static bool is_covered(struct answer *all, const char *member, const char *name,
		       char *const *others, size_t count)
{
	yyjson_val *volumes = count > 0 ? json_at(answer_json(all), "volumes") : NULL;
	const char *own = member_of(volumes, name, member);
	for (size_t i = 0; own[0] && i < count; i++)
		if (cstr_eq(member_of(volumes, others[i], member), own))
			return true;
	return false;
}

int cli_protect(struct cli *c, char *const *volumes, size_t count, bool some, struct err *e)
{
	AUTO_FREE char **possible = xcalloc(count + 1, sizeof(*possible));
	volume_Operation o = { .type = volume_Operation_Type_PROTECT,
			       .no_standby = c->flags.no_standby,
			       .failover = c->flags.failover,
			       .dry_run = true };
	size_t found = 0, refused = 0;
	AUTO_ANSWER struct answer all = { 0 };
	if (count > 1 && cli_volumes_get(c, NULL, &all, e) != 0)
		return e->code;
	for (size_t i = 0; i < count; i++) {
		if (is_covered(&all, "group", volumes[i], possible, found))
			continue;
		o.volume = volumes[i];
		if (cli_volumes_run(c, &o, -1, NULL, e) == 0) {
			possible[found++] = volumes[i];
			continue;
		}
		if (!some)
			return e->code;
		printf("%s stays unprotected\n  %s\n", volumes[i], e->text);
		refused++;
	}
	if (found == 0)
		return err_set(
			e, E_UNSUPPORTED,
			"none of these volumes can be protected; see `dcos-node help protect`");
	if (c->flags.dry_run)
		return 0;
	int rc = cli_volumes_confirm(c, e, "Protect %s?",
				     count == 1 ? possible[0] : "these volumes");
	o.dry_run = false;
	for (size_t i = 0; rc == 0 && i < found; i++) {
		o.volume = possible[i];
		rc = cli_volumes_run(c, &o, -1, NULL, e);
	}
	if (rc != 0 || refused == 0)
		return rc;
	return err_set(e, E_UNSUPPORTED,
		       "only %zu of %zu volumes are protected; remove the causes above, and run "
		       "this command again",
		       found, found + refused);
}

int cli_unprotect(struct cli *c, char *const *volumes, size_t count, struct err *e)
{
	AUTO_ANSWER struct answer all = { 0 };
	if (count > 1 && cli_volumes_get(c, NULL, &all, e) != 0)
		return e->code;
	int rc = cli_volumes_confirm(
		c, e,
		"Services on btrfs restart. Leave %s with one disk and the scheduled backups?",
		count == 1 ? volumes[0] : "these volumes");
	for (size_t i = 0; rc == 0 && i < count; i++) {
		const volume_Operation o = { .type = volume_Operation_Type_UNPROTECT,
					     .volume = volumes[i] };
		if (!is_covered(&all, "copy_id", volumes[i], volumes, i))
			rc = cli_volumes_run(c, &o, -1, NULL, e);
	}
	return rc;
}

static const char *lag_of(struct arena *a, const protect_Replica *r)
{
	if (r->state == protect_Replica_State_IN_SYNC)
		return "nothing";
	if (r->state == protect_Replica_State_IDLE)
		return ""; /* the database is stopped, so the copy's age says nothing */
	return r->as_of_us != 0 ? amounts_age(a, r->behind_us) : "unknown";
}

static void add_replica(struct table *t, struct arena *a, const volume_Volume *v,
			const protect_Replica *r)
{
	static const char *const kinds[_protect_Replica_Kind_ARRAYSIZE] = { "standby", "log", "log",
									    "files" };
	static const char *const states[_protect_Replica_State_ARRAYSIZE] = {
		[protect_Replica_State_STARTING] = "starting",
		[protect_Replica_State_IN_SYNC] = "in sync",
		[protect_Replica_State_FOLLOWING] = "following",
		[protect_Replica_State_IDLE] = "idle",
		[protect_Replica_State_TROUBLED] = "failing",
		[protect_Replica_State_UNDECIDED] = "undecided",
		[protect_Replica_State_UNWANTED] = "none",
	};
	if (r->kind >= ARRAY_LEN(kinds) || r->state >= ARRAY_LEN(states))
		return; /* of a later release */
	const char *place = r->kind == protect_Replica_Kind_OFF_SITE ? "off site" : r->place;
	const char *files = v->failover ? "files, fails over" : "files";
	const bool is_files =
		v->copy_id && v->copy_id[0] && r->kind == protect_Replica_Kind_STANDBY;
	table_add(t, (const char *[]){ v->name, is_files ? files : kinds[r->kind],
				       place ? place : "", states[r->state], lag_of(a, r) });
}

static bool print_replicas(yyjson_val *volumes, const char *before)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct table *t = table_new("<PROTECTED|<COPY|<ON|<STATE|<BEHIND");
	bool any = false;
	yyjson_val *json;
	size_t i, n;
	yyjson_arr_foreach(volumes, i, n, json) {
		volume_Volume v;
		if ((cstr_eq(json_str(json, "protection", "NONE"), "NONE") &&
		     !json_at(json, "follows")) ||
		    pb_json_read(&a, &volume_Volume_json, json, &v, &(struct err){ 0 }) != 0)
			continue;
		for (size_t k = 0; k < v.replicas_count; k++)
			add_replica(t, &a, &v, &v.replicas[k]);
		if (v.replicas_count == 0)
			table_add(t, (const char *[]){ v.name, "none", "", "only backups", "" });
		any = true;
	}
	if (any) {
		(void)fputs(before, stdout);
		table_print(t);
	}
	table_free(t);
	return any;
}

void cli_protect_print(yyjson_val *volumes)
{
	(void)print_replicas(volumes, "\n");
}

static void add_takeover(struct table *t, yyjson_val *takeover)
{
	char when[32], as_of[32] = "";
	time_iso(json_int(takeover, "unix_us", 0), when);
	if (json_int(takeover, "as_of_us", 0) != 0)
		time_iso(json_int(takeover, "as_of_us", 0), as_of);
	const char *lsn = json_str(takeover, "lsn", "");
	table_add(t, (const char *[]){ when, json_str(takeover, "reason", ""),
				       json_str(takeover, "from", ""), json_str(takeover, "to", ""),
				       lsn[0] ? lsn : as_of });
}

void cli_protect_print_takeovers(yyjson_val *volume)
{
	yyjson_val *all = json_at(volume, "takeovers"), *takeover;
	size_t i, n;
	if (yyjson_arr_size(all) == 0)
		return;
	struct table *t = table_new("<TAKEOVER|<REASON|<FROM|<TO|<DATA UP TO");
	yyjson_arr_foreach(all, i, n, takeover)
		add_takeover(t, takeover);
	puts("");
	table_print(t);
	table_free(t);
}

static bool lacks_protection(yyjson_val *v)
{
	const char *kind = json_str(v, "kind", "NAMED");
	return (cstr_eq(kind, "NAMED") || cstr_eq(kind, "APP")) && json_at(v, "users.0") &&
	       cstr_eq(json_str(v, "state", ""), "READY") &&
	       cstr_eq(json_str(v, "protection", "NONE"), "NONE") && !json_at(v, "follows") &&
	       !json_str(v, "standby_of", "")[0] && !volume_is_anchor(json_str(v, "name", ""));
}

/* Trials, previews and other clones have copies of data. */
static bool is_of_clone(yyjson_val *v, yyjson_val *projects)
{
	yyjson_val *project;
	size_t i, n;
	yyjson_arr_foreach(projects, i, n, project)
		if (json_at(project, "cloneOf") &&
		    cstr_eq(json_str(project, "id", ""), json_str(v, "projects.0", NULL)))
			return true;
	return false;
}

/* A single server has no place for a second copy. What cannot be asked hides no volume. */
static void print_unprotected(struct cli *c, yyjson_val *volumes)
{
	AUTO_ANSWER struct answer agents = { 0 }, projects = { 0 };
	struct err unknown = { 0 };
	yyjson_val *v;
	size_t i, n, count = 0;
	if (yyjson_arr_size(volumes) == 0 ||
	    (client_get(c, "/mesos/slaves", &agents, &unknown) == 0 &&
	     yyjson_arr_size(json_at(answer_json(&agents), "slaves")) == 1))
		return;
	(void)client_get(c, "/dcos/v1/compose/projects?brief=true", &projects, &unknown);
	yyjson_arr_foreach(volumes, i, n, v)
		if (lacks_protection(v) &&
		    !is_of_clone(v, json_at(answer_json(&projects), "projects")) &&
		    count++ < UNPROTECTED_SHOWN)
			printf("%s%s", count == 1 ? "Unprotected volumes: " : ", ",
			       json_str(v, "name", ""));
	if (count > UNPROTECTED_SHOWN)
		printf(" and %zu more", count - UNPROTECTED_SHOWN);
	if (count > 0)
		puts("\n`dcos compose protect` keeps a copy of a project's volumes on a second "
		     "server."
		     "\nFor other volumes, run `dcos volume protect VOLUME`.\n");
}

void cli_protect_print_all(struct cli *c)
{
	AUTO_ANSWER struct answer a = { 0 };
	if (cli_volumes_get(c, NULL, &a, &(struct err){ 0 }) != 0)
		return;
	if (print_replicas(json_at(answer_json(&a), "volumes"), ""))
		puts("");
	if (!names_are_ids())
		print_unprotected(c, json_at(answer_json(&a), "volumes"));
}
