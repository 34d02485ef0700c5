/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/commands/newer_code.h"

#include <stdio.h>

#include "net/base/time.h"
#include "net/dom_json.h"
#include "roles/compose/release/trial_rules.h"

/* NULL unless a project with this id has several releases. */
static yyjson_val *read_project(struct cli *c, struct arena *a, struct str id)
{
	AUTO_ANSWER struct answer answer = { 0 };
	AUTO_FREE char *path = client_path("/dcos/v1/compose/projects", arena_str(a, id), "");
	if (client_get(c, path, &answer, &(struct err){ 0 }) != 0 ||
	    !json_at(answer_json(&answer), "releases.1"))
		return NULL;
	return dom_json_value(a, dom_json_read(a, answer_json(&answer)));
}

/* 0: unknown. */
static int64_t restored_us(struct cli *c, const volume_Operation *restore)
{
	AUTO_ANSWER struct answer found = { 0 };
	const volume_Operation list = { .type = volume_Operation_Type_BACKUP_LIST,
					.store = c->flags.backup_store,
					.backup = restore->backup };
	if (restore->at_us != 0)
		return MIN(restore->at_us, time_unix_us());
	(void)cli_volumes_run(c, &list, -1, &found,
			      &(struct err){ 0 }); /* the restore reports that */
	return json_int(answer_json(&found), "backups.0.unix_us", 0);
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

void newer_code_warn(struct cli *c, const volume_Operation *restore)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct str name = str_of(restore->volume);
	char when[32];
	yyjson_val *project = name.len > 0 && !restore->to ? find_project(c, &a, name) : NULL;
	if (!project)
		return;
	const int64_t unix_us = restored_us(c, restore);
	time_iso(unix_us, when);
	const struct project_record *record = project_record_read(&a, project);
	const struct release *now = project_record_find(record, json_int(project, "current", 0));
	const struct release *then = project_record_find(
		record, trial_rules_release_at(json_at(project, "releases"), when));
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
	else if (now && !then && unix_us != 0)
		(void)fprintf(
			stderr,
			"Warning: no kept release was at rest at %.19sZ, so that data may not fit "
			"release %lld; see `%s releases`\n",
			when, (long long)now->number, command);
}
