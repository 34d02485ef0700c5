/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/metronome/job.h"

#include <ctype.h>
#include <math.h>

#include "net/base/closest.h"
#include "net/base/map.h"
#include "net/json.h"
#include "net/limits.h"
#include "roles/master/marathon/definition/app.h"
#include "roles/master/marathon/definition/schema_rows.h"
#include "roles/mesos/group_network.h"

#define ROLE "*"         /* Metronome uses unreserved resources */
#define LAUNCH_DELAY_S 3600      /* default maxLaunchDelay */
#define BACKOFF_S 1              /* default delay before the first retry */
#define BACKOFF_MAX_S 300        /* default limit for later retries */
#define SAMPLE_RUN_ID "20160711102707abc1d"      /* as long as a real one */

/* ---- tables (Metronome's jobspec.schema.json) ---- */

static const struct schema string_row[] = { TEXT(NULL, NULL) };
static const struct schema dependency_fields[] = { TEXT_NEEDED("id"), SCHEMA_END };
static const struct schema dependency_row[] = { OBJECT(NULL, dependency_fields, NULL, 0) };
static const struct schema secret_env_fields[] = { TEXT_NEEDED("secret"), SCHEMA_END };
static const struct schema secret_env_row[] = { OBJECT(NULL, secret_env_fields, NULL, 0) };
static const struct schema env_row[] = { { .kind = SCHEMA_STRING_OR, .of = secret_env_row } };
static const struct schema secret_fields[] = { TEXT_NEEDED("source"), SCHEMA_END };
static const struct schema secret_row[] = { OBJECT(NULL, secret_fields, NULL, 0) };
static const struct schema constraint_fields[] = {
	TEXT_NEEDED("attribute"), WORD("operator", NULL, "IS|EQ|LIKE|UNLIKE"), TEXT("value", NULL), SCHEMA_END,
};
static const struct schema constraint_row[] = { OBJECT(NULL, constraint_fields, NULL, 0) };
static const struct schema placement_fields[] = { LIST("constraints", constraint_row, "[]", 0), SCHEMA_END };
static const struct schema artifact_fields[] = {
	TEXT_NEEDED("uri"), BOOL("extract", "true"), BOOL("executable", "false"), BOOL("cache", "false"), SCHEMA_END,
};
static const struct schema artifact_row[] = { OBJECT(NULL, artifact_fields, NULL, 0) };
static const struct schema parameter_fields[] = { TEXT_NEEDED("key"), TEXT("value", "\"\""), SCHEMA_END };
static const struct schema parameter_row[] = { OBJECT(NULL, parameter_fields, NULL, 0) };
static const struct schema docker_fields[] = {
	TEXT_NEEDED("image"), BOOL("forcePullImage", "false"), BOOL("privileged", "false"), LIST("parameters", parameter_row, "[]", 0), SCHEMA_END,
};
static const struct schema image_fields[] = {
	TEXT_NEEDED("id"), WORD("kind", "\"docker\"", "docker"), BOOL("forcePull", "false"), SCHEMA_END,
};
static const struct schema ucr_fields[] = { OBJECT("image", image_fields, NULL, SCHEMA_REQUIRED), BOOL("privileged", "false"), SCHEMA_END };
static const struct schema volume_fields[] = {
	TEXT_NEEDED("containerPath"), TEXT("hostPath", NULL), WORD("mode", NULL, "RO|RW"), TEXT("secret", NULL),
	/* Ours: */ OBJECT("external", app_named_volume_fields, NULL, 0), SCHEMA_END,
};
static const struct schema volume_row[] = { OBJECT(NULL, volume_fields, NULL, 0) };
static const struct schema restart_fields[] = {
	WORD("policy", "\"NEVER\"", "NEVER|ON_FAILURE"), INT("activeDeadlineSeconds", NULL, 0, INFINITY),
	/* Ours: */ INT("maxRetries", NULL, 0, INFINITY), NUM("backoffSeconds", NULL, 0, INFINITY), SCHEMA_END,
};
static const struct schema network_fields[] = {
	WORD("mode", "\"container\"", "host|container/bridge|container"), TEXT("name", NULL), MAP("labels", string_row, NULL, 0), SCHEMA_END,
};
static const struct schema network_row[] = { OBJECT(NULL, network_fields, NULL, 0) };
static const struct schema run_fields[] = {
	NUM("cpus", "1", 0.01, INFINITY), NUM("mem", "128", 32, INFINITY), NUM("disk", "0", 0, INFINITY), INT("gpus", "0", 0, INFINITY),
	TEXT("cmd", NULL), LIST("args", string_row, NULL, 0), TEXT("user", NULL), MAP("env", env_row, "{}", 0),
	OBJECT("placement", placement_fields, "{\"constraints\":[]}", 0), LIST("artifacts", artifact_row, "[]", 0),
	INT("maxLaunchDelay", "3600", 1, INFINITY),
	OBJECT("docker", docker_fields, NULL, 0), OBJECT("ucr", ucr_fields, NULL, 0), LIST("volumes", volume_row, "[]", 0),
	OBJECT("restart", restart_fields, "{\"policy\":\"NEVER\"}", 0), NUM("taskKillGracePeriodSeconds", NULL, 0, INFINITY),
	MAP("secrets", secret_row, "{}", 0), LIST("networks", network_row, "[]", 0),
	/* Ours: */ INT("timeoutSeconds", NULL, 1, 1e9), WORD("unreachableStrategy", NULL, "disabled"), SCHEMA_END,
};
static const struct schema schedule_fields[] = {
	TEXT_NEEDED("id"), TEXT_NEEDED("cron"), TEXT("timezone", "\"UTC\""), INT("startingDeadlineSeconds", "900", 1, INFINITY),
	WORD("concurrencyPolicy", "\"ALLOW\"", "ALLOW|FORBID"), BOOL("enabled", "true"),
	/* Ours: */ BOOL("catchUp", NULL), SCHEMA_END,
};
static const struct schema schedule_row[] = { OBJECT(NULL, schedule_fields, NULL, 0) };
static const struct schema job_fields[] = {
	TEXT_NEEDED("id"), TEXT("description", NULL), LIST("dependencies", dependency_row, "[]", 0), MAP("labels", string_row, "{}", 0),
	LIST("schedules", schedule_row, "[]", 0), OBJECT("run", run_fields, NULL, SCHEMA_REQUIRED), SCHEMA_END,
};

/* Read-only fields of replies. They are ignored because clients send them back. */
static const char *const answered[] = { "activeRuns", "history", "historySummary", "nextRunAt" };

/* ---- unknown members ---- */

static void refuse_unknown(const struct schema *row, yyjson_mut_val *v, const char *path, struct faults *f);

static bool is_answered(const char *name)
{
	for (size_t i = 0; i < ARRAY_LEN(answered); i++)
		if (strcmp(answered[i], name) == 0)
			return true;
	return false;
}

static void refuse_unknown_members(const struct schema *rows, yyjson_mut_val *object, const char *path, struct faults *f)
{
	yyjson_mut_obj_iter it;
	yyjson_mut_val *key;
	yyjson_mut_obj_iter_init(object, &it);
	while ((key = yyjson_mut_obj_iter_next(&it))) {
		const char *name = unsafe_yyjson_get_str(key);      /* a key is always a string */
		const char *at = arena_printf(f->arena, "%s/%s", path, name);
		const struct schema *row = rows;
		struct closest meant = { .to = str_of(name) };
		while (row->name && strcmp(row->name, name) != 0)
			closest_try(&meant, row++->name);
		if (row->name)
			refuse_unknown(row, yyjson_mut_obj_iter_get_val(key), at, f);
		else if (!is_answered(name))
			fault_add(f, at, "Additional properties are not allowed but found '%s'.%s", name,
				  meant.word ? arena_printf(f->arena, " Did you mean '%s'?", meant.word) : "");
	}
}

/* Returns the field of a schedule that `name` is or stands for, or NULL. */
static const char *schedule_field_meant(const char *name)
{
	static const struct { const char *other, *ours; } synonyms[] = {
		{ "tz", "timezone" }, { "zone", "timezone" }, { "suspend", "enabled" },
		{ "paused", "enabled" }, { "policy", "concurrencyPolicy" },
	};
	struct closest meant = { .to = str_of(name) };
	for (size_t i = 0; i < ARRAY_LEN(synonyms); i++)
		if (str_ieq(meant.to, str_of(synonyms[i].other)))
			return synonyms[i].ours;
	for (const struct schema *row = schedule_fields; row->name; row++)
		closest_try(&meant, row->name);
	return meant.word;
}

/*
 * Schedules may have unknown members, as in Metronome. But a misspelt field is refused: its
 * default would apply, and the job would run at the wrong time.
 */
static void refuse_misspelt(yyjson_mut_val *schedule, const char *path, struct faults *f)
{
	yyjson_mut_val *key, *v;
	size_t i, n;
	yyjson_mut_obj_foreach(schedule, i, n, key, v) {
		const char *name = unsafe_yyjson_get_str(key), *meant = schedule_field_meant(name);
		if (meant && !yyjson_mut_obj_get(schedule, meant))
			fault_add(f, arena_printf(f->arena, "%s/%s", path, name),
				  "A schedule has no field '%s'. Did you mean '%s'?", name, meant);
	}
}

static void refuse_unknown(const struct schema *row, yyjson_mut_val *v, const char *path, struct faults *f)
{
	yyjson_mut_val *element;
	size_t i, n;
	if (row->of == schedule_fields)
		refuse_misspelt(v, path, f);
	else if (row->kind == SCHEMA_OBJECT && yyjson_mut_is_obj(v))
		refuse_unknown_members(row->of, v, path, f);
	else if (row->kind == SCHEMA_LIST && yyjson_mut_is_arr(v))
		yyjson_mut_arr_foreach(v, i, n, element)
			refuse_unknown(row->of, element, arena_printf(f->arena, "%s/%zu", path, i), f);
}

/* ---- rules between members ---- */

static yyjson_mut_val *get(yyjson_mut_val *v, const char *name) { return v ? yyjson_mut_obj_get(v, name) : NULL; }
static const char *text(yyjson_mut_val *v, const char *name) { return yyjson_mut_get_str(get(v, name)); }

/* Jobs and schedules have ids like "a-b.c": lowercase letters and digits, with inner hyphens. */
static const char *name_fault(const char *id)
{
	static const char wanted[] = "must consist of lowercase letters and digits, with single "
				     "dots and hyphens between them";
	bool edge = true;          /* a separator may not come here */
	for (const char *p = id; *p; p++) {
		bool plain = islower((unsigned char)*p) || isdigit((unsigned char)*p);
		bool dash = *p == '-' && (!edge || (p > id && p[-1] == '-'));
		if (!plain && !dash && (*p != '.' || edge))
			return wanted;
		edge = !plain;
	}
	return edge ? wanted : NULL;
}

const char *job_id_fault(const char *id)
{
	return strlen(id) > LIMIT_JOB_ID_BYTES ? "is too long" : name_fault(id);
}

/*
 * Quartz and Spring expressions start with seconds: there, "0 0 12 * * ?" means noon. The fields
 * mean something else here, which is detectable when "?" is outside the day fields. Only new
 * schedules are rejected; stored ones keep running. Returns the error text, or NULL.
 */
static const char *seconds_form(struct arena *a, const char *cron)
{
	struct str rest = str_of(cron), field;
	size_t n = 0, others = 0;
	for (; (field = str_cut(&rest, ' ')).p; n++)
		others += str_eq(field, STR("?")) && n != 2 && n != 4;
	if (others == 0)
		return NULL;
	return arena_printf(a, "Can not read cron expression %s: '?' may stand for a day only. The fields are minute, hour, day of month, month, "
			    "day of week%s%s", cron, n == 6 ? "; without seconds it is" : "", n == 6 ? strchr(cron, ' ') : "");
}

static void check_schedule(yyjson_mut_doc *doc, yyjson_mut_val *s, const char *path, struct faults *f)
{
	struct cron c;
	struct time_zone *z = NULL;
	struct err e = { 0 };
	const char *wrong = name_fault(text(s, "id"));
	if (wrong)
		fault_add(f, arena_printf(f->arena, "%s/id", path), "%s", wrong);
	if (cron_parse(str_of(text(s, "cron")), &c, &e) != 0)
		fault_add(f, arena_printf(f->arena, "%s/cron", path), "%s", e.text);
	else if (seconds_form(f->arena, c.text))
		fault_add(f, arena_printf(f->arena, "%s/cron", path), "%s", seconds_form(f->arena, c.text));
	else
		(void)yyjson_mut_obj_replace(s, yyjson_mut_str(doc, "cron"), yyjson_mut_strcpy(doc, c.text));
	if (zone_load(text(s, "timezone"), &z, &e) != 0) {
		const char *meant = zone_closest(text(s, "timezone"));
		fault_add(f, arena_printf(f->arena, "%s/timezone", path), "%s; %s %s%s", e.text,
			  meant ? "did you mean" : "use a name such as",
			  meant ? meant : "Europe/Berlin or UTC", meant ? "?" : "");
	}
	zone_free(z);
}

static void schedule_read_as_meant(yyjson_mut_doc *doc, yyjson_mut_val *s)
{
	yyjson_mut_val *zone = get(s, "timeZone");
	if (zone && !get(s, "timezone"))
		(void)yyjson_mut_obj_add_val(doc, s, "timezone", yyjson_mut_val_mut_copy(doc, zone));
	if (text(s, "concurrencyPolicy") && !*text(s, "concurrencyPolicy"))
		(void)yyjson_mut_obj_remove_key(s, "concurrencyPolicy");
}

static void check_schedules(yyjson_mut_doc *doc, yyjson_mut_val *list, struct faults *f)
{
	yyjson_mut_val *s, *other;
	size_t i, n, k, m;
	yyjson_mut_arr_foreach(list, i, n, s) {
		check_schedule(doc, s, arena_printf(f->arena, "/schedules/%zu", i), f);
		yyjson_mut_arr_foreach(list, k, m, other)
			if (k < i && cstr_eq(text(s, "id"), text(other, "id")))
				fault_add(f, arena_printf(f->arena, "/schedules/%zu/id", i), "A schedule with id %s already exists", text(s, "id"));
	}
}

static void check_secrets(yyjson_mut_val *run, struct faults *f)
{
	yyjson_mut_val *secrets = get(run, "secrets"), *env = get(run, "env"), *key, *volume;
	struct map used = { 0 };
	yyjson_mut_obj_iter it;
	size_t i, n;
	yyjson_mut_obj_iter_init(env, &it);
	while ((key = yyjson_mut_obj_iter_next(&it))) {
		const char *name = text(yyjson_mut_obj_iter_get_val(key), "secret");
		if (name)
			(void)map_put_c(&used, name, run);
	}
	yyjson_mut_arr_foreach(get(run, "volumes"), i, n, volume)
		if (text(volume, "secret"))
			(void)map_put_c(&used, text(volume, "secret"), run);
	map_each(&used, entry)
		if (!get(secrets, entry->key))
			fault_add(f, "/run/secrets", "The following secrets are undefined: %s", entry->key);
	yyjson_mut_obj_iter_init(secrets, &it);
	while ((key = yyjson_mut_obj_iter_next(&it)))
		if (!map_find_c(&used, yyjson_mut_get_str(key)))
			fault_add(f, "/run/secrets", "The following secrets are unused: %s", yyjson_mut_get_str(key));
	map_fini(&used);
}

static void check_volumes(yyjson_mut_val *run, struct faults *f)
{
	yyjson_mut_val *v;
	size_t i, n;
	yyjson_mut_arr_foreach(get(run, "volumes"), i, n, v) {
		const char *path = arena_printf(f->arena, "/run/volumes/%zu", i);
		bool host = !text(v, "hostPath") != !get(v, "external") && text(v, "mode");
		if (text(v, "secret") ? text(v, "hostPath") || text(v, "mode") : !host)
			fault_add(f, path, "needs hostPath and mode, or secret alone");
		else if (text(v, "secret") && get(run, "docker"))
			fault_add(f, path, "File based secrets are only supported by UCR");
	}
}

static void check_run(yyjson_mut_doc *doc, yyjson_mut_val *run, struct faults *f)
{
	yyjson_mut_val *c;
	size_t i, n;
	if (!text(run, "cmd") && !get(run, "docker") && !get(run, "ucr"))
		fault_add(f, "/run", "Cmd, Docker or UCR image must be specified");
	if (get(run, "docker") && get(run, "ucr"))
		fault_add(f, "/run", "Either Docker or UCR should be provided, but not both");
	if (get(run, "docker") && yyjson_mut_get_sint(get(run, "gpus")) > 0)
		fault_add(f, "/run/gpus", "GPUs are not supported with Docker");
	yyjson_mut_arr_foreach(get(get(run, "placement"), "constraints"), i, n, c) {
		if (!text(c, "operator"))
			fault_add(f, arena_printf(f->arena, "/run/placement/constraints/%zu/operator", i), "error.path.missing");
		else if (strcmp(text(c, "operator"), "EQ") == 0)
			(void)yyjson_mut_obj_replace(c, yyjson_mut_str(doc, "operator"), yyjson_mut_str(doc, "IS"));
	}
	check_volumes(run, f);
	check_secrets(run, f);
}

static void check_dependencies(yyjson_mut_val *job, struct faults *f)
{
	if (yyjson_mut_arr_size(get(job, "dependencies")) > 0 && yyjson_mut_arr_size(get(job, "schedules")) > 0)
		fault_add(f, "/dependencies", "Jobs may not have both dependencies and schedules");
}

/* The dcos CLI sends unset values as "", and the time zone as "timeZone". */
static void read_as_meant(yyjson_mut_doc *doc, yyjson_mut_val *in)
{
	yyjson_mut_val *run = get(in, "run"), *list = get(in, "schedules"), *s;
	size_t i, n;
	if (text(run, "cmd") && !*text(run, "cmd"))
		(void)yyjson_mut_obj_remove_key(run, "cmd");
	yyjson_mut_val *restart = get(run, "restart");      /* maxRetries alone asks for retries */
	if (yyjson_mut_is_num(get(restart, "maxRetries")) && !get(restart, "policy"))
		(void)yyjson_mut_obj_add_str(doc, restart, "policy", "ON_FAILURE");
	yyjson_mut_arr_foreach(list, i, n, s)
		schedule_read_as_meant(doc, s);
}

char *job_run_path(struct arena *a, const char *job_id, const char *run_id)
{
	char *path = arena_printf(a, "/%s", job_id);
	for (char *p = path; *p; p++)
		if (*p == '.')
			*p = '/';
	return arena_printf(a, "%s/%s", path, run_id);
}

/* Translates a path in the app that a job runs as to the path in the job: "/networks(0)" is "/run/networks/0". */
static const char *place_in_job(struct arena *a, const char *path)
{
	static const struct { const char *app, *job; } places[] = {
		{ "/fetch", "/run/artifacts" }, { "/constraints", "/run/placement/constraints" }, { "/container", "/run" }, { "/labels", "/labels" },
	};
	const char *above = "/run";
	for (size_t i = 0; i < ARRAY_LEN(places); i++)
		if (cstr_starts(path, places[i].app)) {
			above = places[i].job;
			path += strlen(places[i].app);
			break;
		}
	char *out = arena_printf(a, "%s%s", above, strcmp(path, "/") == 0 ? "" : path);
	size_t n = 0;
	for (const char *p = out; *p; p++)
		if (*p != ')')
			out[n++] = *p == '(' ? '/' : *p;
	out[n] = '\0';
	return out;
}

/* Applies the validation rules of apps to the job. */
static void check_as_app(yyjson_mut_doc *doc, yyjson_mut_val *job, struct faults *f)
{
	AUTO_FREE char *json = yyjson_mut_val_write(job, 0, NULL);
	(void)job_app(doc, json, job_run_path(f->arena, text(job, "id"), SAMPLE_RUN_ID), NULL, f);
	for (size_t i = 0; i < f->count; i++)
		f->rows[i].path = place_in_job(f->arena, f->rows[i].path);
	f->id = text(job, "id");
}

yyjson_mut_val *job_read(yyjson_mut_doc *doc, yyjson_mut_val *in, struct faults *f)
{
	const struct schema_pass p = { .rows = job_fields, .doc = doc, .faults = f, .canonical = true };
	read_as_meant(doc, in);
	yyjson_mut_val *job = schema_read(&p, in);
	if (!job || f->types)
		return NULL;
	refuse_unknown_members(job_fields, in, "", f);
	const char *wrong = job_id_fault(text(job, "id"));
	if (wrong)
		fault_add(f, "/id", "%s", wrong);
	check_schedules(doc, get(job, "schedules"), f);
	check_dependencies(job, f);
	check_run(doc, get(job, "run"), f);
	if (f->count == 0)
		check_as_app(doc, job, f);
	return f->count == 0 ? job : NULL;
}

yyjson_mut_val *schedule_read(yyjson_mut_doc *doc, yyjson_mut_val *in, struct faults *f)
{
	const struct schema_pass p = { .rows = schedule_fields, .doc = doc, .faults = f, .canonical = true };
	schedule_read_as_meant(doc, in);
	yyjson_mut_val *s = schema_read(&p, in);
	if (!s || f->types)
		return NULL;
	refuse_misspelt(in, "", f);
	check_schedule(doc, s, "", f);
	return f->count == 0 ? s : NULL;
}

/* ---- as structs ---- */

static int read_schedule(struct job_definition *d, yyjson_val *s, struct schedule *out, struct err *e)
{
	int rc = cron_parse(str_of(json_str(s, "cron", "")), &out->cron, e);
	out->id = arena_strdup(&d->arena, json_str(s, "id", ""));
	out->timezone = arena_strdup(&d->arena, json_str(s, "timezone", "UTC"));
	int64_t deadline_s = json_int(s, "startingDeadlineSeconds", 900);
	out->starting_deadline_us = MIN(deadline_s, (int64_t)1e12) * SEC;
	out->forbid = cstr_eq(json_str(s, "concurrencyPolicy", ""), "FORBID");
	out->enabled = json_bool(s, "enabled", true);
	out->catch_up = json_bool(s, "catchUp", false);
	return rc != 0 ? rc : zone_load(out->timezone, &out->zone, e);
}

static int read_members(struct job_definition *d, yyjson_val *job, struct err *e)
{
	yyjson_val *schedules = json_at(job, "schedules"), *dependencies = json_at(job, "dependencies"), *row;
	yyjson_val *restart = json_at(job, "run.restart");
	size_t i, n;
	int rc = 0;
	d->id = arena_strdup(&d->arena, json_str(job, "id", NULL));
	if (!d->id)
		return err_set(e, E_CORRUPT, "the stored job definition has no id");
	d->app = arena_strdup(&d->arena, json_str(job, "run.app", NULL));
	d->schedules = arena_array(&d->arena, struct schedule, yyjson_arr_size(schedules) + 1);
	yyjson_arr_foreach(schedules, i, n, row)
		if (rc == 0)
			rc = read_schedule(d, row, &d->schedules[d->schedule_count++], e);
	d->dependencies = arena_array(&d->arena, char *, yyjson_arr_size(dependencies) + 1);
	yyjson_arr_foreach(dependencies, i, n, row)
		d->dependencies[d->dependency_count++] = arena_strdup(&d->arena, json_str(row, "id", ""));
	d->cpus_milli = llround(MIN(json_num(job, "run.cpus", 0), 1e9) * 1000);
	d->mem_milli = llround(MIN(json_num(job, "run.mem", 0), 1e9) * 1000);
	d->disk_milli = llround(MIN(json_num(job, "run.disk", 0), 1e9) * 1000);
	d->timeout_us = json_int(job, "run.timeoutSeconds", 0) * SEC;
	d->awaits_agent = cstr_eq(json_str(job, "run.unreachableStrategy", ""), "disabled");
	d->retry = cstr_eq(json_str(restart, "policy", ""), "ON_FAILURE");
	int64_t seconds = json_int(restart, "activeDeadlineSeconds", -1);
	/* 0 seconds: expires at once */
	d->active_deadline_us = seconds < 0 ? 0 : MAX(MIN(seconds, (int64_t)1e9) * SEC, 1);
	d->max_retries = json_int(restart, "maxRetries", -1);
	d->backoff_us = (int64_t)(MIN(json_num(restart, "backoffSeconds", BACKOFF_S), 1e9) * SEC);
	int64_t delay_s = MIN(json_int(job, "run.maxLaunchDelay", LAUNCH_DELAY_S), (int64_t)1e9);
	d->max_launch_delay_us = delay_s * SEC;
	if (!json_at(restart, "backoffSeconds"))
		d->max_launch_delay_us = MIN(d->max_launch_delay_us, BACKOFF_MAX_S * SEC);
	return rc;
}

int definition_new(const char *json, struct job_definition **out, struct err *e)
{
	struct job_definition *d = xcalloc(1, sizeof(*d));
	AUTO_JSON yyjson_doc *doc = NULL;
	d->arena = (struct arena)ARENA_INIT_LASTING;
	d->json = arena_strdup(&d->arena, json);
	int rc = json_parse(json, strlen(json), &doc, e);
	if (rc == 0)
		rc = read_members(d, yyjson_doc_get_root(doc), e);
	if (rc != 0)
		definition_free(MOVE(d));
	*out = d;
	return rc;
}

void definition_free(struct job_definition *d)
{
	if (!d)
		return;
	for (size_t i = 0; i < d->schedule_count; i++)
		zone_free(d->schedules[i].zone);
	arena_fini(&d->arena);
	free(d);
}

const struct schedule *definition_schedule(const struct job_definition *d, const char *id)
{
	for (size_t i = 0; i < d->schedule_count; i++)
		if (strcmp(d->schedules[i].id, id) == 0)
			return &d->schedules[i];
	return NULL;
}

/* ---- as an app ---- */

/* Inserts a copy, because a yyjson value can have only one parent. */
static void put(yyjson_mut_doc *doc, yyjson_mut_val *o, const char *name, yyjson_mut_val *v)
{
	if (v)
		(void)yyjson_mut_obj_put(o, yyjson_mut_str(doc, name), yyjson_mut_val_mut_copy(doc, v));
}

/* Constraints without a value are ignored, as in Metronome. */
static yyjson_mut_val *app_constraints(yyjson_mut_doc *doc, yyjson_mut_val *list)
{
	yyjson_mut_val *out = yyjson_mut_arr(doc), *c;
	size_t i, n;
	yyjson_mut_arr_foreach(list, i, n, c) {
		if (!text(c, "value") || !*text(c, "value"))
			continue;
		yyjson_mut_val *row = yyjson_mut_arr_add_arr(doc, out);
		yyjson_mut_arr_add_strcpy(doc, row, text(c, "attribute"));
		yyjson_mut_arr_add_strcpy(doc, row, text(c, "operator"));
		yyjson_mut_arr_add_strcpy(doc, row, text(c, "value"));
	}
	return out;
}

static yyjson_mut_val *app_container(yyjson_mut_doc *doc, yyjson_mut_val *run)
{
	yyjson_mut_val *docker = get(run, "docker"), *ucr = get(run, "ucr"), *volumes = get(run, "volumes");
	yyjson_mut_val *c = yyjson_mut_obj(doc), *image = yyjson_mut_obj(doc);
	bool privileged = yyjson_mut_get_bool(get(ucr, "privileged"));
	const char *mode = text(yyjson_mut_arr_get_first(get(run, "networks")), "mode");
	bool own_network = mode && strcmp(mode, "host") != 0;
	if (!docker && !ucr && !own_network && yyjson_mut_arr_size(volumes) == 0)
		return NULL;
	if (own_network)                 /* an app gets one port by default; a job has none */
		(void)yyjson_mut_obj_add_arr(doc, c, "portMappings");
	yyjson_mut_obj_add_str(doc, c, "type", docker || privileged ? "DOCKER" : "MESOS");
	if (ucr) {
		put(doc, image, "image", get(get(ucr, "image"), "id"));
		put(doc, image, "forcePullImage", get(get(ucr, "image"), "forcePull"));
		if (privileged)
			yyjson_mut_obj_add_bool(doc, image, "privileged", true);
	}
	if (docker || ucr)
		put(doc, c, "docker", docker ? docker : image);
	put(doc, c, "volumes", volumes);
	return c;
}

static void add_env(yyjson_mut_doc *doc, yyjson_mut_val *env, const char *json)
{
	AUTO_JSON yyjson_doc *more = NULL;
	yyjson_obj_iter it;
	yyjson_val *key;
	if (!json || json_parse(json, strlen(json), &more, NULL) != 0)
		return;
	yyjson_obj_iter_init(yyjson_doc_get_root(more), &it);
	while ((key = yyjson_obj_iter_next(&it)))
		(void)yyjson_mut_obj_put(env, yyjson_mut_strcpy(doc, yyjson_get_str(key)), yyjson_val_mut_copy(doc, yyjson_obj_iter_get_val(key)));
}

/* Returns a shell command that runs `program` with the arguments after the first. */
static yyjson_mut_val *exec_command(yyjson_mut_doc *doc, const char *program, yyjson_mut_val *args)
{
	AUTO_BUF struct buf out = BUF_INIT;
	yyjson_mut_val *word;
	size_t i, n;
	buf_puts(&out, "exec");
	yyjson_mut_arr_foreach(args, i, n, word) {
		buf_puts(&out, " '");
		for (const char *s = i == 0 ? program : yyjson_mut_get_str(word); *s; s++)
			*s == '\'' ? buf_puts(&out, "'\\''") : buf_putc(&out, *s);
		buf_putc(&out, '\'');
	}
	return yyjson_mut_strcpy(doc, buf_cstr(&out));
}

/*
 * A job may have both cmd and args; an app may not. In Metronome (Marathon's TaskBuilder), cmd is
 * then no shell command: it is Docker's entrypoint, or the program that UCR runs with args as its
 * argv. Without an image it is ignored.
 */
static void add_args(yyjson_mut_doc *doc, yyjson_mut_val *run, yyjson_mut_val *app)
{
	yyjson_mut_val *args = get(run, "args");
	const char *cmd = text(run, "cmd");
	if (yyjson_mut_arr_size(args) == 0)
		return;
	if (cmd && get(run, "ucr")) {
		put(doc, app, "cmd", exec_command(doc, cmd, args));
		return;
	}
	if (cmd && get(run, "docker")) {
		yyjson_mut_val *parameters = get(get(get(app, "container"), "docker"), "parameters");
		yyjson_mut_val *row = yyjson_mut_arr_add_obj(doc, parameters);
		yyjson_mut_obj_add_str(doc, row, "key", "entrypoint");
		yyjson_mut_obj_add_strcpy(doc, row, "value", cmd);
	}
	(void)yyjson_mut_obj_remove_key(app, "cmd");
	put(doc, app, "args", args);
}

static yyjson_mut_val *as_app(yyjson_mut_doc *doc, yyjson_mut_val *job, const char *path, const char *env)
{
	static const char *const same[] = { "cpus", "mem", "disk", "gpus", "cmd", "user", "secrets", "taskKillGracePeriodSeconds" };
	yyjson_mut_val *run = get(job, "run"), *app = yyjson_mut_obj(doc), *roles = yyjson_mut_arr(doc);
	yyjson_mut_obj_add_strcpy(doc, app, "id", path);
	for (size_t i = 0; i < ARRAY_LEN(same); i++)
		put(doc, app, same[i], get(run, same[i]));
	add_env(doc, get(run, "env"), env);
	put(doc, app, "env", get(run, "env"));
	put(doc, app, "labels", get(job, "labels"));
	put(doc, app, "constraints", app_constraints(doc, get(get(run, "placement"), "constraints")));
	put(doc, app, "fetch", get(run, "artifacts"));
	put(doc, app, "container", app_container(doc, run));
	add_args(doc, run, app);
	put(doc, app, "portDefinitions", yyjson_mut_arr(doc));
	if (yyjson_mut_arr_size(get(run, "networks")) > 0)
		put(doc, app, "networks", get(run, "networks"));
	yyjson_mut_obj_add_int(doc, app, "instances", 1);
	yyjson_mut_arr_add_str(doc, roles, ROLE);
	put(doc, app, "acceptedResourceRoles", roles);
	return app;
}

yyjson_mut_val *job_app(yyjson_mut_doc *doc, const char *job_json, const char *path, const char *env, struct faults *f)
{
	static const struct app_roles roles = { .usual = ROLE, .valid = { ROLE } };
	AUTO_JSON yyjson_doc *parsed = NULL;
	if (json_parse(job_json, strlen(job_json), &parsed, NULL) != 0) {
		fault_add(f, "/", "cannot parse the stored job definition");
		return NULL;
	}
	yyjson_mut_val *app = as_app(doc, yyjson_val_mut_copy(doc, yyjson_doc_get_root(parsed)), path, env);
	app = app_read(doc, app, "/", f);
	if (app && !f->types)
		app = app_complete(doc, app, &roles, f);
	if (app && !f->types)
		app_check(app, &roles, f);
	return f->count == 0 ? app : NULL;
}
