/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/commands/newer_code.h"

#include <stdio.h>

#include "net/base/time.h"
#include "net/dom_json.h"
#include "roles/compose/release/trial_rules.h"
#include "roles/mesos/volume_names.h"

/* NULL unless a project with this id has a release. */
static yyjson_val *read_project(struct cli *c, struct arena *a, struct str id)
{
	AUTO_ANSWER struct answer answer = { 0 };
	AUTO_FREE char *path = client_path("/dcos/v1/compose/projects", arena_str(a, id), "");
	if (client_get(c, path, &answer, &(struct err){ 0 }) != 0 ||
	    !json_at(answer_json(&answer), "releases.0"))
		return NULL;
	return dom_json_value(a, dom_json_read(a, answer_json(&answer)));
}

/* A lost volume comes back with all of its log, unless the user has chosen a backup. */
static bool replays_log(struct cli *c, const volume_Operation *restore)
{
	AUTO_ANSWER struct answer listed = { 0 };
	yyjson_val *v;
	size_t i, n;
	if (restore->at_us != 0 || restore->latest)
		return true;
	if (!restore->backup && !restore->without_log)
		(void)cli_volumes_get(c, restore->volume, &listed, &(struct err){ 0 });
	yyjson_arr_foreach(json_at(answer_json(&listed), "volumes"), i, n, v)
		if (json_at(v, "history") && (cstr_eq(json_str(v, "state", ""), "UNREACHABLE") ||
					      cstr_eq(json_str(v, "state", ""), "MISSING")))
			return true;
	return false;
}

/* The end of the saved log of that volume, app or project; 0 if it has none. */
static int64_t log_end_us(yyjson_val *backups, const char *word)
{
	int64_t end_us = 0;
	yyjson_val *backup, *v;
	size_t i, n, k, m;
	yyjson_arr_foreach(backups, i, n, backup)
		yyjson_arr_foreach(json_at(backup, "volumes"), k, m, v)
			if (volume_is_within(json_str(v, "name", ""), word) ||
			    cstr_eq(json_str(v, "id", ""), word) ||
			    cstr_eq(json_str(v, "users.0", ""), word))
				end_us = MAX(end_us, json_int(v, "log_until_us", 0));
	return end_us;
}

/*
 * 0: unknown. `found` gets the list of backups, and *out_volumes those of the restored backup. A log
 * goes on after its backup, so the release that this has recorded says nothing then.
 */
static int64_t restored_us(struct cli *c, const volume_Operation *restore, struct answer *found,
			   yyjson_val **out_volumes)
{
	const volume_Operation list = { .type = volume_Operation_Type_BACKUP_LIST,
					.store = c->flags.backup_store,
					.backup = restore->backup };
	(void)cli_volumes_run(c, &list, -1, found,
			      &(struct err){ 0 }); /* the restore reports that */
	yyjson_val *backups = json_at(answer_json(found), "backups");
	if (!replays_log(c, restore)) {
		*out_volumes = json_at(backups, "0.volumes");
		return json_int(backups, "0.unix_us", 0);
	}
	const int64_t end_us = log_end_us(backups, restore->volume);
	if (restore->at_us == 0)
		return end_us;
	return MIN(restore->at_us, end_us != 0 ? end_us : time_unix_us());
}

const char *newer_code_service(const struct release *now, const struct release *then)
{
	if (!now || !then)
		return NULL;
	dom_each(now->services, service)
		if (!cstr_eq(dom_text(service, "digest", ""),
			     dom_text(dom_find(then->services, service->key), "digest", "")))
			return service->key;
	return NULL;
}

/* A volume with a `name:` belongs to the project of its first user. */
static yyjson_val *find_project(struct cli *c, struct arena *a, struct str name)
{
	AUTO_ANSWER struct answer volumes = { 0 };
	yyjson_val *project = read_project(c, a, name);
	if (!project && str_rfind(name, '/') <= 0 &&
	    cli_volumes_get(c, arena_str(a, name), &volumes, &(struct err){ 0 }) == 0)
		name = str_of(json_str(answer_json(&volumes), "volumes.0.users.0", ""));
	if (!project && str_rfind(name, '/') > 0)
		project = read_project(c, a, str_head(name, (size_t)str_rfind(name, '/')));
	return project;
}

/* `told` lists the projects that need no further warning. */
static void warn_of_volume(struct cli *c, const volume_Operation *restore, struct dom *told)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_ANSWER struct answer found = { 0 };
	const struct str name = str_of(restore->volume);
	char when[32];
	yyjson_val *project = name.len > 0 && !restore->to ? find_project(c, &a, name) : NULL;
	if (!project || dom_lists(told, json_str(project, "id", "")))
		return;
	dom_put_text(told, NULL, arena_strdup(told->arena, json_str(project, "id", "")));
	yyjson_val *volumes = NULL;
	const int64_t unix_us = restored_us(c, restore, &found, &volumes);
	time_iso(unix_us, when);
	const struct project_record *record = project_record_read(&a, project);
	const struct release *now = project_record_find(record, json_int(project, "current", 0));
	const struct release *then = project_record_find(
		record,
		trial_rules_release_of(record->id, json_at(project, "releases"), volumes, when));
	const long long written = trial_rules_writer(record->id, volumes);
	const char *command = project_record_command(&a, record);
	const char *service = newer_code_service(now, then);
	if (service)
		(void)fprintf(stderr,
			      "Warning: that data is of release %lld, and %s has got another image "
			      "since, which may need a newer schema. To return the code too, run "
			      "`%s stop` before the restore, and `%s rollback %lld` after it\n",
			      (long long)then->number, service, command, command,
			      (long long)then->number);
	else if (now && then && now != then)
		(void)fprintf(
			stderr,
			"That data is of release %lld. Release %lld runs, with the same images; "
			"to return its files and settings too, run `%s rollback %lld`\n",
			(long long)then->number, (long long)now->number, command,
			(long long)then->number);
	else if (now && !then && written != 0)
		(void)fprintf(
			stderr,
			"Warning: that data is of an earlier release %lld, which is no longer "
			"kept, and may not fit release %lld. If the project fails, deploy "
			"the files of that time\n",
			written, (long long)now->number);
	else if (now && !then && unix_us != 0 && json_at(project, "releases.1"))
		(void)fprintf(
			stderr,
			"Warning: no kept release was at rest at %.19sZ, so that data may not fit "
			"release %lld; see `%s releases`\n",
			when, (long long)now->number, command);
}

void newer_code_warn(struct cli *c, const volume_Operation *restore)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct dom *told = dom_new(&a, DOM_LIST);
	volume_Operation one = *restore;
	if (restore->sources_count == 0)
		warn_of_volume(c, restore, told);
	for (size_t i = 0; i < restore->sources_count; i++) {
		one.volume = restore->sources[i];
		warn_of_volume(c, &one, told);
	}
}
