/* SPDX-License-Identifier: Apache-2.0 */
/* Metronome's HTTP API: jobs, schedules, runs and the queue. Clients match on the error texts. */
#include "roles/master/metronome/api.h"

#include <ctype.h>

#include "gen/version.h"
#include "net/base/closest.h"
#include "net/limits.h"
#include "roles/master/iam/iam.h"
#include "roles/master/marathon/definition/differences.h"
#include "roles/master/metronome/may.h"
#include "roles/master/metronome/metronome_int.h"
#include "roles/master/quorum/leadership.h"
#include "roles/mesos/hidden.h"

#define VIA "X-VIA"
#define BATCH_BYTES_MAX (8 * MIB)      /* each run of a batch has its own copy of definition and env */
#define STOP_WAIT_US (2 * SEC)         /* how long the reply to a stop waits for the task's end */
#define STOP_LOOK_US (10 * MSEC)

/* ---- shared ---- */

static bool is_dry_run(struct http_req *r) { return http_query_bool(r, "dryRun", false); }

static struct metronome *leading(struct http_req *r)
{
	struct metronome *me = r->arg;
	if (me->leads && me->loaded)
		return me;
	http_set_header(r, "Retry-After", "1");
	http_reply_message(r, 503, "No consistent leadership");
	return NULL;
}

/* For all routes without a dry run, where ignoring the parameter would make the change. */
static struct metronome *begin(struct http_req *r)
{
	if (!is_dry_run(r))
		return leading(r);
	http_reply_message(r, 400, "this request does not support dryRun; nothing was changed");
	return NULL;
}

/* Replies {"message":…, NAME:VALUE …} with up to two extra members. */
static void reply_named(struct http_req *r, int status, const char *message, const char *name, const char *value, const char *name2,
			const char *value2)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "message", message);
	if (name)
		jw_str(&w, name, value);
	if (name2)
		jw_str(&w, name2, value2);
	jw_end(&w);
	http_reply_json(r, status, &out);
}

static struct job *job_of_path(struct http_req *r, struct metronome *me)
{
	const char *id = me ? arena_str(&r->arena, r->params[0]) : NULL;
	if (!me)
		return NULL;
	if (job_id_fault(id)) {
		http_reply_message(r, 400, "Not a valid id: %.200s", id);
		return NULL;
	}
	struct job *j = job_find(me, id);
	if (r->method == GET && job_refuses_reader(r, id))
		return NULL;
	if (!j)
		reply_named(r, 404, "Job not found", "id", id, NULL, NULL);
	return j;
}

static struct job *job_asked(struct http_req *r) { return job_of_path(r, begin(r)); }

/* Replies with one change, in the form of Marathon's dry runs. `old` may be NULL. */
static void reply_dry_run(struct http_req *r, const struct job *old, const struct job_definition *d)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	struct err e = { 0 };
	yyjson_val *before, *after;
	if (old && !job_may_see(old->me, r, old)) {
		http_reply_message(r, 403, "a dry run shows the job, so it needs the permission to read it");
		return;
	}
	jw_obj(&w, NULL);
	jw_str(&w, "id", d->id);
	jw_str(&w, "change", old ? "update" : "create");
	jw_arr(&w, "fields");
	if (old && json_parse_in(&r->arena, str_of(old->definition->json), &before, &e) == 0 &&
	    json_parse_in(&r->arena, str_of(d->json), &after, &e) == 0)
		differences_write(&w, before, after);
	jw_end(&w);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static const struct schedule *schedule_asked(struct http_req *r, struct job **out)
{
	struct job *j = *out = job_asked(r);
	const char *id = arena_str(&r->arena, r->params[1]);
	const struct schedule *s = j ? definition_schedule(j->definition, id) : NULL;
	if (j && !s)
		reply_named(r, 404, "Schedule not found", "id", id, NULL, NULL);
	return s;
}

static struct run *run_asked(struct http_req *r)
{
	struct job *j = job_asked(r);
	const char *id = arena_str(&r->arena, r->params[1]);
	struct run *run = j ? run_find(j, id) : NULL;
	if (j && !run)
		reply_named(r, 404, "Job Run not found", "jobSpec", j->definition->id, "id", id);
	return run;
}

/* Parses ?embed=. Returns false after replying with an error. */
static bool embed_asked(struct http_req *r, unsigned *out)
{
	static const struct { const char *name; unsigned embed; } names[] = {
		{ "activeRuns", EMBED_RUNS }, { "schedules", EMBED_SCHEDULES }, { "history", EMBED_HISTORY }, { "historySummary", EMBED_SUMMARY },
		{ "missedRuns", EMBED_MISSED },
	};
	struct str value;
	*out = 0;
	for (size_t n = 0; (value = http_query_n(r, "embed", n)).p; n++) {
		while (value.p) {
			struct str one = str_trim(str_cut(&value, ','));
			size_t i = 0;
			while (i < ARRAY_LEN(names) && !str_eq_c(one, names[i].name))
				i++;
			if (i == ARRAY_LEN(names)) {
				http_reply_message(r, 400, "Unknown embed options. Valid options are: "
						   "activeRuns, schedules, history, historySummary, missedRuns");
				return false;
			}
			*out |= names[i].embed;
		}
	}
	return true;
}

static void reply_faults(struct http_req *r, const struct faults *f)
{
	struct buf out = BUF_INIT;
	faults_write(f, &out);
	http_reply_json(r, 422, &out);
}

static void refuse_json(struct http_req *r, const char *why)
{
	const char *message = arena_printf(&r->arena, "Invalid Json: %s", why);
	reply_named(r, 400, message, "requestPath", arena_str(&r->arena, r->path), NULL, NULL);
}

static yyjson_mut_val *body_asked(struct http_req *r, yyjson_mut_doc *doc)
{
	yyjson_val *v = NULL;
	struct err e = { 0 };
	if (json_parse_in(&r->arena, r->body, &v, &e) != 0 || !yyjson_is_obj(v)) {
		refuse_json(r, e.code ? e.text : "an object is expected");
		return NULL;
	}
	yyjson_mut_val *out = yyjson_val_mut_copy(doc, v);
	json_keep_last(out, NULL, NULL);
	return out;
}

/* ---- changing a job's definition ---- */

struct job_edit {
	struct http_req *req;              /* NULL: the client disconnected */
	struct job_definition *definition;     /* the new one; NULL: delete the job */
	char *job_id, *schedule_id;        /* reply with that schedule; "": no body; NULL: the job */
	int status;
	int64_t since_us;                  /* when the new schedules take effect */
};

static void edit_gone(struct http_req *r) { ((struct job_edit *)r->user)->req = NULL; }

static void edit_answer(const struct job_edit *ed, struct job *j)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	const struct schedule *s = ed->schedule_id && *ed->schedule_id ? definition_schedule(j->definition, ed->schedule_id) : NULL;
	if (s)
		out_schedule(&w, NULL, j, s);
	else if (!ed->schedule_id)
		out_job(&w, NULL, j, job_embed(ed->req, j, EMBED_SCHEDULES));
	if (out.len > 0)
		http_reply_json(ed->req, ed->status, &out);
	else
		http_reply(ed->req, ed->status, "application/json", STR(""));
}

static void on_edited(struct job_change *c, const struct err *e)
{
	struct job_edit *ed = c->arg;
	struct job *j = job_find(c->me, ed->job_id);
	if (j)
		j->changing = false;
	if (ed->req)
		ed->req->gone = NULL;
	if (e->code != 0) {
		if (ed->req)
			http_reply_err(ed->req, e);
	} else if (ed->definition) {
		j = job_put(c->me, MOVE(ed->definition), ed->since_us);
		if (ed->req)
			edit_answer(ed, j);
	} else if (j) {
		if (ed->req)
			edit_answer(ed, j);
		job_kill_runs(j);
		job_remove(j);
	}
	definition_free(ed->definition);
	free(ed->job_id);
	free(ed->schedule_id);
	free(ed);
}

/* Whether an edit of this job is being stored. A new job is not in the table until then. */
static bool is_being_edited(struct metronome *me, const char *job_id)
{
	list_each(&me->changes, it) {
		const struct job_change *c = list_entry(it, struct job_change, link);
		const struct job_edit *ed = c->done == on_edited ? c->arg : NULL;
		if (ed && cstr_eq(ed->job_id, job_id))
			return true;
	}
	return false;
}

/* Stores the definition, or deletes the job if d is NULL, then replies. Takes ownership of d. */
static void edit(struct http_req *r, const char *job_id, struct job_definition *d, int status, const char *schedule_id)
{
	struct metronome *me = r->arg;
	struct job *j = job_find(me, job_id);
	if ((j && job_refuses_change(r, j->definition)) || (d && !job_may_define(r, d, j ? j->definition : NULL))) {
		definition_free(d);
		return;
	}
	if (d && is_dry_run(r)) {
		reply_dry_run(r, j, d);
		definition_free(d);
		return;
	}
	if (j ? j->changing : is_being_edited(me, job_id)) {
		definition_free(d);
		http_reply_message(r, 409, "Another change of job %s is in progress; try again", job_id);
		return;
	}
	struct job_edit *ed = xcalloc(1, sizeof(*ed));
	*ed = (struct job_edit){.req = r,
				.definition = d,
				.job_id = xstrdup(job_id),
				.schedule_id = schedule_id ? xstrdup(schedule_id) : NULL,
				.status = status};
	r->user = ed;
	r->gone = edit_gone;
	if (j)
		j->changing = true;
	/* The new schedules start now; earlier due times of the old ones are already handled. */
	ed->since_us = loop_unix_us(me->loop);
	metronome_Job row = { .id = ed->job_id, .json = d ? d->json : NULL, .has_last_due_us = true, .last_due_us = ed->since_us };
	metronome_Change change = { .jobs = &row, .jobs_count = d != NULL, .removed = &ed->job_id, .removed_count = d == NULL };
	(void)job_store_change(me, &change, on_edited, ed);
}

/* Stores the job's definition with a new list of schedules. */
static void edit_schedules(struct http_req *r, const struct job *j, yyjson_mut_doc *doc, yyjson_mut_val *schedules, int status, const char *answer)
{
	AUTO_JSON yyjson_doc *parsed = NULL;
	struct job_definition *d = NULL;
	struct err e = { 0 };
	(void)json_parse(j->definition->json, strlen(j->definition->json), &parsed, NULL);
	yyjson_mut_val *job = yyjson_val_mut_copy(doc, yyjson_doc_get_root(parsed));
	(void)yyjson_mut_obj_put(job, yyjson_mut_str(doc, "schedules"), schedules);
	AUTO_FREE char *json = yyjson_mut_val_write(job, 0, NULL);
	if (j->definition->dependency_count > 0 && yyjson_mut_arr_size(schedules) > 0)
		http_reply_message(r, 422, "Jobs may not have both dependencies and schedules");
	else if (definition_new(json, &d, &e) != 0)
		http_reply_err(r, &e);
	else
		edit(r, j->definition->id, d, status, answer);
}

/* Returns the job's schedules without `but`. `with` replaces it, or is appended. */
static yyjson_mut_val *schedules_with(const struct job *j, yyjson_mut_doc *doc, const char *but, yyjson_mut_val *with)
{
	AUTO_JSON yyjson_doc *parsed = NULL;
	yyjson_mut_val *out = yyjson_mut_arr(doc);
	yyjson_val *s;
	size_t i, n;
	(void)json_parse(j->definition->json, strlen(j->definition->json), &parsed, NULL);
	yyjson_arr_foreach(json_at(yyjson_doc_get_root(parsed), "schedules"), i, n, s) {
		bool this = cstr_eq(json_str(s, "id", ""), but);
		if (!this)
			yyjson_mut_arr_append(out, yyjson_val_mut_copy(doc, s));
		else if (with)
			yyjson_mut_arr_append(out, MOVE(with));
	}
	if (with)
		yyjson_mut_arr_append(out, with);
	return out;
}

/* ---- jobs ---- */

static void jobs_list(struct http_req *r)
{
	struct metronome *me = begin(r);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	unsigned embed;
	if (!me || !embed_asked(r, &embed))
		return;
	jw_arr(&w, NULL);
	map_each(&me->jobs, entry) {
		struct job *j = entry->value;
		if (!job_may_see(me, r, j))
			continue;
		/* DC/OS clients treat a job with any list of runs, even empty, as running. */
		out_job(&w, NULL, j, job_embed(r, j, j->run_count > 0 ? embed : embed & ~(unsigned)EMBED_RUNS));
	}
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void job_get(struct http_req *r)
{
	struct job *j = job_asked(r);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	unsigned embed;
	if (!j || !embed_asked(r, &embed))
		return;
	out_job(&w, NULL, j, job_embed(r, j, embed));
	http_reply_json(r, 200, &out);
}

/*
 * Reports the error in `message`, the only field that Metronome's clients show, and in `details`.
 */
static void refuse_dependencies(struct http_req *r, const char *text)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "message", text);
	jw_arr(&w, "details");
	jw_obj(&w, NULL);
	jw_str(&w, "path", "/dependencies");
	jw_arr(&w, "errors");
	jw_str(&w, NULL, text);
	jw_end(&w);
	jw_end(&w);
	jw_end(&w);
	jw_end(&w);
	http_reply_json(r, 422, &out);
}

/* A dependency reveals when a job succeeds and prevents its removal, so a new one needs `read`. */
static bool may_depend(struct http_req *r, const char *id, const char *on)
{
	const struct job *before = job_find(r->arg, id), *other = job_find(r->arg, on);
	for (size_t i = 0; before && i < before->definition->dependency_count; i++)
		if (strcmp(before->definition->dependencies[i], on) == 0)
			return other != NULL;
	return other && job_may_see(r->arg, r, other);
}

static bool dependencies_ok(struct http_req *r, const struct job_definition *d)
{
	const struct metronome *me = r->arg;
	AUTO_BUF struct buf unknown = BUF_INIT;
	for (size_t i = 0; i < d->dependency_count; i++)
		if (!may_depend(r, d->id, d->dependencies[i]) && strcmp(d->dependencies[i], d->id) != 0)
			buf_printf(&unknown, "%s%s", unknown.len ? "," : "", d->dependencies[i]);
	if (unknown.len > 0)
		refuse_dependencies(r, arena_printf(&r->arena, "Dependencies contain unknown jobs. unknown=[%s]", buf_cstr(&unknown)));
	else if (d->dependency_count > 0 && jobs_cycle(me, d))
		refuse_dependencies(r, "Dependencies have a cycle.");
	else
		return true;
	return false;
}

/*
 * Whether the job lists schedules. An empty list does not count: replies to POST and PUT contain
 * one, and clients send those replies back with one value changed.
 */
static bool names_schedules(yyjson_mut_val *job)
{
	yyjson_mut_val *list = yyjson_mut_obj_get(job, "schedules");
	return list && !yyjson_mut_is_null(list) && !(yyjson_mut_is_arr(list) && yyjson_mut_arr_size(list) == 0);
}

/*
 * Parses the body as a definition. A non-NULL `id` overrides the body's. If the body has no
 * schedules, those of `keep` are used. Returns NULL after replying with an error.
 */
static struct job_definition *definition_asked(struct http_req *r, const char *id, const struct job *keep)
{
	struct faults f = { .arena = &r->arena };
	yyjson_mut_doc *doc = json_new_in(&r->arena);
	yyjson_mut_val *in = body_asked(r, doc);
	struct job_definition *d = NULL;
	struct err e = { 0 };
	if (!in)
		return NULL;
	if (id)
		(void)yyjson_mut_obj_put(in, yyjson_mut_str(doc, "id"), yyjson_mut_strcpy(doc, id));
	if (keep && !names_schedules(in))
		(void)yyjson_mut_obj_put(in, yyjson_mut_str(doc, "schedules"), schedules_with(keep, doc, NULL, NULL));
	const struct job *before = id ? job_find(r->arg, id) : NULL;
	job_set_user(r, doc, in, before ? before->definition : NULL);
	const char *hidden = hidden_refusal(in, NULL);
	if (hidden)
		fault_add(&f, "/", "%s", hidden);
	yyjson_mut_val *job = hidden ? NULL : job_read(doc, in, &f);
	if (!job) {
		reply_faults(r, &f);
		return NULL;
	}
	AUTO_FREE char *json = yyjson_mut_val_write(job, 0, NULL);
	if (definition_new(json, &d, &e) != 0) {
		http_reply_err(r, &e);
		return NULL;
	}
	if (is_dry_run(r) || dependencies_ok(r, d))      /* the jobs that a dry run depends on may be about to be created */
		return d;
	definition_free(d);
	return NULL;
}

static void job_create(struct http_req *r)
{
	struct metronome *me = leading(r);
	struct job_definition *d = me ? definition_asked(r, NULL, NULL) : NULL;
	if (!d)
		return;
	const char *rid = permission_of_job(&r->arena, str_of(d->id));
	if (!access_permits(iam_door(me->master->iam, IAM_METRONOME), r, rid, MAY_CREATE)) {
		definition_free(d);
		return;
	}
	if (job_find(me, d->id)) {
		definition_free(d);
		http_reply_message(r, 409, "Job with this id already exists");
		return;
	}
	const char *id = arena_strdup(&r->arena, d->id);
	edit(r, id, d, 201, NULL);
}

static void no_route(struct http_req *r) { http_reply_message(r, 404, "Unknown route."); }

static void job_put_route(struct http_req *r)
{
	const struct job *j = job_of_path(r, leading(r));
	const struct job *keep = http_query_bool(r, "keepSchedules", true) ? j : NULL;
	struct job_definition *d = j ? definition_asked(r, j->definition->id, keep) : NULL;
	if (d)
		edit(r, arena_strdup(&r->arena, d->id), d, 200, NULL);
}

/* Counts the runs that were stopped and whose task has not ended yet. */
static size_t count_stopped(const struct job *j)
{
	size_t count = 0;
	list_each(&j->runs, it)
		count += list_entry(it, struct run, link)->stopped;
	return count;
}

static void job_delete(struct http_req *r)
{
	const struct job *j = job_asked(r);
	AUTO_BUF struct buf children = BUF_INIT;
	if (!j)
		return;
	map_each(&j->me->jobs, entry) {
		const struct job_definition *d = ((const struct job *)entry->value)->definition;
		for (size_t i = 0; i < d->dependency_count; i++)
			if (strcmp(d->dependencies[i], j->definition->id) == 0)
				buf_printf(&children, "%s%s", children.len ? "," : "",
					   job_may_see(j->me, r, entry->value) ? d->id : "a job that you may not read");
	}
	if (children.len > 0)
		http_reply_message(r, 409, "There are jobs with a dependency on %s. children=[%s]", j->definition->id, buf_cstr(&children));
	else if (j->run_count > count_stopped(j) && !http_query_bool(r, "stopCurrentJobRuns", false))
		http_reply_message(r, 409, "There are active job runs. Override with stopCurrentJobRuns=true");
	else
		edit(r, arena_strdup(&r->arena, j->definition->id), NULL, 200, NULL);
}

/* ---- schedules ---- */

static void schedules_list(struct http_req *r)
{
	const struct job *j = job_asked(r);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!j)
		return;
	jw_arr(&w, NULL);
	for (size_t i = 0; i < j->definition->schedule_count; i++)
		out_schedule(&w, NULL, j, &j->definition->schedules[i]);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void schedule_get(struct http_req *r)
{
	struct job *j;
	const struct schedule *s = schedule_asked(r, &j);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!s)
		return;
	out_schedule(&w, NULL, j, s);
	http_reply_json(r, 200, &out);
}

static void schedule_create(struct http_req *r)
{
	const struct job *j = job_asked(r);
	struct faults f = { .arena = &r->arena };
	yyjson_mut_doc *doc = json_new_in(&r->arena);
	yyjson_mut_val *in = j ? body_asked(r, doc) : NULL, *s = in ? schedule_read(doc, in, &f) : NULL;
	const char *id = s ? yyjson_mut_get_str(yyjson_mut_obj_get(s, "id")) : NULL;
	if (!in)
		return;
	if (!s)
		reply_faults(r, &f);
	else if (definition_schedule(j->definition, id))
		http_reply_message(r, 409, "requirement failed: A schedule with id %s already exists", id);
	else
		edit_schedules(r, j, doc, schedules_with(j, doc, NULL, s), 201, id);
}

static void schedule_put(struct http_req *r)
{
	struct job *j;
	const struct schedule *old = schedule_asked(r, &j);
	struct faults f = { .arena = &r->arena };
	yyjson_mut_doc *doc = json_new_in(&r->arena);
	yyjson_mut_val *in = old ? body_asked(r, doc) : NULL;
	if (!in)
		return;
	(void)yyjson_mut_obj_put(in, yyjson_mut_str(doc, "id"), yyjson_mut_strcpy(doc, old->id));
	yyjson_mut_val *s = schedule_read(doc, in, &f);
	if (!s)
		reply_faults(r, &f);
	else
		edit_schedules(r, j, doc, schedules_with(j, doc, old->id, s), 200, old->id);
}

static void schedule_delete(struct http_req *r)
{
	struct job *j;
	const struct schedule *s = schedule_asked(r, &j);
	yyjson_mut_doc *doc = json_new_in(&r->arena);
	if (s)
		edit_schedules(r, j, doc, schedules_with(j, doc, s->id, NULL), 200, "");
}

/* ---- runs ---- */

static void runs_list(struct http_req *r)
{
	const struct job *j = job_asked(r);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!j)
		return;
	jw_arr(&w, NULL);
	list_each(&j->runs, it)
		out_run(&w, NULL, list_entry(it, struct run, link));
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

static void reply_run(struct http_req *r, int status, const struct run *run)
{
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	out_run(&w, NULL, run);
	http_reply_json(r, status, &out);
}

/* A reply that waits until the request's change is stored. Lives in the request's arena. */
struct held_reply {
	struct job_change *change;
	struct http_req *req;
	int status;
	struct str body;
};

static void held_reply_gone(struct http_req *r)
{
	((struct held_reply *)r->user)->change->arg = NULL;
}

static void on_held_stored(struct job_change *c, const struct err *e)
{
	const struct held_reply *h = c->arg;
	if (!h)
		return;
	h->req->gone = NULL;
	if (e->code != 0)
		http_reply_err(h->req, e);
	else
		http_reply(h->req, h->status, "application/json", h->body);
}

/* The log is ordered: once an empty command is stored, so are all commands before it. */
static void reply_when_stored(struct http_req *r, int status, struct str body)
{
	struct held_reply *h = arena_new(&r->arena, struct held_reply);
	h->req = r;
	h->status = status;
	h->body = str_of(arena_str(&r->arena, body));
	h->change = job_store_change(r->arg, &(metronome_Change){ .runs_count = 0 }, on_held_stored, h);
	r->user = h;
	r->gone = held_reply_gone;
}

static bool is_text(yyjson_val *v)
{
	return yyjson_is_str(v) && strlen(yyjson_get_str(v)) == yyjson_get_len(v);
}

/* Validates the parameters of a run. Returns the error text, or NULL. */
static const char *parameters_fault(struct arena *a, yyjson_val *env, yyjson_val *items)
{
	yyjson_val *key, *v;
	size_t i, n;
	if (env && !yyjson_is_obj(env))
		return "env must be an object, such as {\"DAY\": \"monday\"}";
	if (items && !yyjson_is_arr(items))
		return "items must be a list of strings, such as [\"a\", \"b\"]";
	yyjson_obj_foreach(env, i, n, key, v)
		if (!is_text(v))
			return arena_printf(a, "env.%.200s must be a string", yyjson_get_str(key));
	yyjson_arr_foreach(items, i, n, v)
		if (!is_text(v))
			return arena_printf(a, "items[%zu] must be a string; put it in quotes", i);
	return NULL;
}

static yyjson_val *parameter(yyjson_val *body, const char *name)
{
	yyjson_val *v = yyjson_obj_get(body, name);
	return yyjson_is_null(v) ? NULL : v;
}

/*
 * Metronome ignores the body, and its clients send all sorts. So only a broken object or a misspelt
 * member is refused: the job would run without its parameters. Returns false after an error reply.
 */
static bool parameters_asked(struct http_req *r, yyjson_val **out)
{
	static const char *const names[] = { "env", "items", NULL };
	struct err e = { 0 };
	yyjson_val *key, *v;
	size_t i, n;
	if (!str_starts(str_trim(r->body), STR("{")))
		return true;
	if (json_parse_in(&r->arena, r->body, out, &e) != 0) {
		refuse_json(r, e.text);
		return false;
	}
	yyjson_obj_foreach(*out, i, n, key, v) {
		const char *name = yyjson_get_str(key), *meant = closest_word(str_of(name), names);
		if (meant && !yyjson_obj_get(*out, meant)) {
			http_reply_message(r, 422, "A run has no field '%s'. Did you mean '%s'?",
					   name, meant);
			return false;
		}
	}
	return true;
}

static const char *env_of_item(struct arena *a, yyjson_val *env, const char *item, size_t index)
{
	yyjson_mut_doc *doc = json_new_in(a);
	yyjson_mut_val *out = env ? yyjson_val_mut_copy(doc, env) : yyjson_mut_obj(doc);
	if (item) {
		(void)yyjson_mut_obj_put(out, yyjson_mut_str(doc, "JOB_ITEM"), yyjson_mut_strcpy(doc, item));
		(void)yyjson_mut_obj_put(out, yyjson_mut_str(doc, "JOB_ITEM_INDEX"), yyjson_mut_strcpy(doc, arena_printf(a, "%zu", index)));
	}
	AUTO_FREE char *json = yyjson_mut_val_write(out, 0, NULL);
	return arena_strdup(a, json);
}

/*
 * The body may be {"env": {…}, "items": ["a", "b"]}: env adds variables to this run, and items
 * starts one parallel run per item, with the item in JOB_ITEM. With items, the reply is a list.
 */
static void run_create(struct http_req *r)
{
	struct job *j = job_asked(r);
	yyjson_val *body = NULL;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!j || !parameters_asked(r, &body))
		return;
	yyjson_val *env = parameter(body, "env"), *items = parameter(body, "items");
	const char *fault = parameters_fault(&r->arena, env, items);
	size_t count = items ? yyjson_arr_size(items) : 1;
	if (count > LIMIT_JOB_ITEMS) {
		http_reply_message(r, 413, "a job runs for at most %d items at once; send them in parts", LIMIT_JOB_ITEMS);
		return;
	}
	if (j->run_count + count > LIMIT_JOB_RUNS) {
		http_reply_message(r, 429, "the job has %zu runs that have not ended, and the limit is %d; wait for them, "
				   "or see `dcos explain %s`", j->run_count, LIMIT_JOB_RUNS, j->definition->id);
		return;
	}
	if (fault) {
		http_reply_message(r, 422, "%s", fault);
		return;
	}
	/* Variables such as BASH_ENV decide what runs, as a new definition does. */
	if ((yyjson_obj_size(env) > 0 || items) &&
	    (job_refuses_change(r, j->definition) || !job_may_define(r, j->definition, NULL)))
		return;
	if (count * (strlen(j->definition->json) + strlen(env_of_item(&r->arena, env, NULL, 0))) >
	    BATCH_BYTES_MAX) {
		http_reply_message(r, 413, "the job and its env are too large for %zu items at once; "
				   "send them in parts", count);
		return;
	}
	if (items)
		jw_arr(&w, NULL);
	for (size_t i = 0; i < count; i++) {
		const char *item = yyjson_get_str(yyjson_arr_get(items, i));
		const char *own = env || item ? env_of_item(&r->arena, env, item, i) : NULL;
		const struct run *run = run_start(j, NULL, 0, own);
		if (!run) {
			http_reply_message(r, 500, "the job's definition cannot be read; store it again");
			return;
		}
		out_run(&w, NULL, run);
	}
	if (items)
		jw_end(&w);
	reply_when_stored(r, 201, buf_view(&out));
}

static void run_get(struct http_req *r)
{
	const struct run *run = run_asked(r);
	if (run)
		reply_run(r, 200, run);
}

/* A reply that waits for the end of a stopped run. Lives in the request's arena. */
struct stop_wait {
	struct loop_timer timer;
	struct http_req *req;
	const char *job_id, *run_id, *body;
	int64_t until_us;
};

static void stop_wait_gone(struct http_req *r)
{
	loop_timer_stop(&((struct stop_wait *)r->user)->timer);
}

static void stop_wait_look(struct loop_timer *t)
{
	struct stop_wait *s = container_of(t, struct stop_wait, timer);
	struct metronome *me = s->req->arg;
	const struct job *j = job_find(me, s->job_id);
	if (j && run_find(j, s->run_id) && loop_now_us(me->loop) < s->until_us) {
		loop_timer_start(me->loop, t, STOP_LOOK_US, stop_wait_look);
		return;
	}
	s->req->gone = NULL;
	if (begin(s->req))
		reply_when_stored(s->req, 200, str_of(s->body));
}

/*
 * Clients expect the run to be gone after the reply. Here it lasts as long as its task, so the reply
 * waits, unless the job's tasks are slow to end: clients stop many runs one after the other.
 */
static void run_stop_route(struct http_req *r)
{
	struct run *run = run_asked(r);
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!run)
		return;
	out_stopped_run(&w, run);          /* run_stop may free the run */
	bool slow = count_stopped(run->job) > 0;
	struct stop_wait *s = arena_new(&r->arena, struct stop_wait);
	*s = (struct stop_wait){
		.req = r,
		.job_id = arena_str(&r->arena, r->params[0]),
		.run_id = arena_str(&r->arena, r->params[1]),
		.body = arena_str(&r->arena, buf_view(&out)),
		.until_us = slow ? 0 : loop_now_us(run->job->me->loop) + STOP_WAIT_US,
	};
	r->user = s;
	r->gone = stop_wait_gone;
	run_stop(run);
	stop_wait_look(&s->timer);
}

static void queue_list(struct http_req *r)
{
	struct metronome *me = begin(r);
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!me)
		return;
	jw_arr(&w, NULL);
	map_each(&me->jobs, entry) {
		const struct job *j = entry->value;
		bool any = false;
		if (!job_may_see(me, r, j))
			continue;
		list_each(&j->runs, it) {
			const struct run *run = list_entry(it, struct run, link);
			if (!list_linked(&run->queued))
				continue;
			if (!any) {
				jw_obj(&w, NULL);
				jw_str(&w, "jobId", j->definition->id);
				jw_arr(&w, "runs");
				any = true;
			}
			jw_obj(&w, NULL);
			jw_str(&w, "runId", run->id);
			jw_end(&w);
		}
		if (any) {
			jw_end(&w);
			jw_end(&w);
		}
	}
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

/* ---- /v0: jobs together with their schedules ---- */

static void scheduled_job_put(struct http_req *r)
{
	const struct job *j = job_asked(r);
	struct job_definition *d = j ? definition_asked(r, j->definition->id, NULL) : NULL;
	if (d)
		edit(r, arena_strdup(&r->arena, d->id), d, 200, NULL);
}

/* ---- other routes ---- */

static void info_get(struct http_req *r)
{
	http_reply(r, 200, "application/json", STR("{\"version\":\"0.6.48\",\"libVersion\":\"" DCOS_NODE_VERSION "\",\"config\":{}}"));
}

static void leader_get(struct http_req *r)
{
	const struct metronome *me = r->arg;
	struct leader_info f;
	if (!leadership_current(me->master->lead, &f))
		http_reply_message(r, 404, "There is no leader");
	else
		http_reply(r, 200, "application/json", str_of(arena_printf(&r->arena, "{\"leader\":\"%s:%u\"}", f.ip, me->master->config.metronome_port)));
}

static void ping(struct http_req *r) { http_reply(r, 200, "text/plain", STR("pong")); }

static void metrics_get(struct http_req *r)
{
	const struct metronome *me = r->arg;
	struct buf out = BUF_INIT;
	metrics_json(&me->master->node.metrics, &out);
	http_reply_json(r, 200, &out);
}

#define BODY_MAX (1 * MIB)

const struct route metronome_routes[] = {
	/* method  path                                  handler            permission           body max  help */
	{ GET,     "/v1/jobs",                           jobs_list,         "metronome:list",    0,        "List jobs. ?embed=activeRuns,schedules,history,historySummary,missedRuns" },
	{ POST,    "/v1/jobs",                           job_create,        "metronome:create",  BODY_MAX, "Create a job; 409 if the id is taken. ?dryRun=" },
	{ GET,     "/v1/jobs/{id}",                      job_get,           "metronome:read",    0,        "A job. ?embed=" },
	{ POST,    "/v1/jobs/{id}",                      no_route,          "metronome:update",  BODY_MAX, "Always 404, as in Metronome" },
	{ PUT,     "/v1/jobs/{id}",                      job_put_route,     "metronome:update",  BODY_MAX, "Update a job and keep its schedules. ?dryRun= ?keepSchedules=" },
	{ DELETE,  "/v1/jobs/{id}",                      job_delete,        "metronome:delete",  0,        "Remove a job. ?stopCurrentJobRuns=" },
	{ GET,     "/v1/jobs/{id}/schedules",            schedules_list,    "metronome:read",    0,        "Schedules of a job" },
	{ POST,    "/v1/jobs/{id}/schedules",            schedule_create,   "metronome:update",  BODY_MAX, "Add a schedule" },
	{ GET,     "/v1/jobs/{id}/schedules/{schedule}", schedule_get,      "metronome:read",    0,        "A schedule" },
	{ PUT,     "/v1/jobs/{id}/schedules/{schedule}", schedule_put,      "metronome:update",  BODY_MAX, "Change a schedule" },
	{ DELETE,  "/v1/jobs/{id}/schedules/{schedule}", schedule_delete,   "metronome:update",  0,        "Remove a schedule" },
	{ GET,     "/v1/jobs/{id}/runs",                 runs_list,         "metronome:read",    0,        "List active runs" },
	{ POST,    "/v1/jobs/{id}/runs",                 run_create,        "metronome:update",  BODY_MAX, "Run the job now; {\"env\": {…}, \"items\": […]}" },
	{ GET,     "/v1/jobs/{id}/runs/{run}",           run_get,           "metronome:read",    0,        "An active run" },
	{ POST,    "/v1/jobs/{id}/runs/{run}/actions/stop", run_stop_route, "metronome:update",  BODY_MAX, "Stop a run" },
	{ GET,     "/v1/queue",                          queue_list,        "metronome:list",    0,        "Runs that wait for resources" },
	{ POST,    "/v0/scheduled-jobs",                 job_create,        "metronome:create",  BODY_MAX, "Create a job with its schedules" },
	{ PUT,     "/v0/scheduled-jobs/{id}",            scheduled_job_put, "metronome:update",  BODY_MAX, "Replace a job with its schedules" },
	{ GET,     "/v1/metrics",                        metrics_get,       "metronome:read",    0,        "Metrics as JSON" },
	{ GET,     "/v1/info",                           info_get,          "metronome:list",    0,        "Version" },
	{ GET,     "/info",                              info_get,          "metronome:list",    0,        "Version" },
	{ GET,     "/leader",                            leader_get,        "metronome:read",    0,        "Address of the leading master's Metronome" },
	{ GET,     "/ping",                              ping,              "public",            0,        "pong" },
	ROUTE_END,
};

/* ---- on a non-leading master: proxy to the leader ---- */

static void nobody_leads(struct http_req *r)
{
	http_set_header(r, "Retry-After", "1");
	http_reply_message(r, 503, "No consistent leadership");
}

/*
 * Only the port of the leader's Admin Router is known. But in a closed cluster that asks for more
 * than Metronome's own port, so clients of that go to the same port of the leader.
 */
static bool skips_router(const struct master *m, const struct http_req *r)
{
	return access_is_closed(iam_door(m->iam, IAM_METRONOME)) && !str_starts(r->target, STR("/service/"));
}

static void pass_on(struct http_req *r)
{
	struct metronome *me = r->arg;
	const struct master *m = me->master;
	struct http_routes own = { 0 };
	struct leader_info f;
	if (!leadership_current(m->lead, &f)) {
		leadership_wait(m->lead, r, pass_on, nobody_leads);
	} else if (f.self) {                 /* this master became the leader */
		http_routes_add(&own, metronome_routes, me);
		access_guard(&own, iam_door(m->iam, IAM_METRONOME));     /* pass_row admits everybody */
		http_routes_serve(&own, r);
	} else if (http_req_header(r, VIA).p) {      /* the leader changed while another master passed the request on */
		nobody_leads(r);
	} else {
		AUTO_BUF struct buf path = BUF_INIT;
		const char **headers = arena_array(&r->arena, const char *, 2);     /* ends with NULL */
		headers[0] = arena_printf(&r->arena, VIA ": %s:%u", m->node.ip, m->config.metronome_port);
		bool direct = skips_router(m, r);
		buf_puts(&path, direct ? "" : "/service/metronome");
		url_encode_path(&path, r->path);
		buf_printf(&path, "%s" STR_FMT, r->query.len > 0 ? "?" : "", STR_ARG(r->query));
		struct leader_service to = { direct ? LEADER_METRONOME : LEADER_ADMINROUTER,
					     arena_str(&r->arena, buf_view(&path)), headers, pass_on, nobody_leads };
		http_set_header(r, "X-LEADER", "%s:%u", f.ip, m->config.metronome_port);
		leadership_proxy(m->lead, r, &to);
	}
}

static const struct route pass_row = { GET, "", pass_on, "leader", HTTP_BODY_STREAM, "To the leader" };

static const struct route *gate(void *arg, const struct http_req *r)
{
	const struct metronome *me = arg;
	return me->leads || str_eq(r->path, STR("/ping")) || str_eq(r->path, STR("/v1/metrics")) ? NULL : &pass_row;
}

void metronome_routes_add(struct http_routes *rs, struct metronome *me)
{
	http_routes_add(rs, metronome_routes, me);
	rs->gate = gate;
	rs->gate_arg = me;
}
