/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/projects/updates.h"

#include "net/base/log.h"
#include "roles/compose/release/migrations.h"
#include "roles/compose/release/order.h"
#include "roles/master/marathon/groups.h"
#include "roles/master/problems/news.h"
#include "roles/master/projects/guarding.h"
#include "roles/master/projects/job.h"
#include "roles/master/projects/judging.h"
#include "roles/master/projects/projects_int.h"
#include "roles/master/projects/release_claims.h"
#include "roles/master/projects/update_problems.h"
#include "roles/master/projects/update_rules.h"
#include "roles/master/quorum/own_client.h"
#include "roles/master/storage/summary.h"
#include "roles/node/access/access.h"

#define LOOK_EVERY_US (10 * SEC)
#define SETTLE_US     (20 * SEC) /* for agents to find a new leader */
#define SHORT_JOB_US  (10 * MINUTE)
#define TRIAL_US      (4 * HOUR)
#define JOBS_MAX      8
#define TRIAL_WORK    "trial"

enum update_job { JOB_CHECK, JOB_WINDOW, JOB_TRIAL, JOB_DISCARD, JOB_SCHEMAS, JOB_WAL };

/* What the leader remembers of a record, so that it reads only those with work or problems. */
struct update_watch {
	struct project_updates *updates;
	char *id;
	struct update_step next;
	bool has_problems;
	int64_t news_us;      /* see news_last_us */
	int64_t wal_s;        /* see guarding_wal_due_s */
	int64_t compare_us;   /* when the services of a cancelled release have settled; or 0 */
	int64_t lease_end_us; /* 0 unless the project is a trial's copy */
	char *original;       /* of that copy; heap */
	bool is_left;         /* the copy's removal has failed */
	struct project_job *job;
	enum update_job kind;
	struct { /* the trial that follows the check of memory */
		const char *verb;
		char *token, *input; /* heap */
	} trial;
};

struct project_updates {
	struct projects *projects;
	struct map watches; /* project id -> struct update_watch; owned */
	struct loop_timer look;
	int64_t settled_us;
};

static struct loop *loop_of(const struct project_updates *u)
{
	return u->projects->master->node.loop;
}

static int64_t unix_s(const struct project_updates *u)
{
	return loop_unix_us(loop_of(u)) / SEC;
}

static struct dom *state_in(struct project_slot *s)
{
	return dom_open(s->record->settings, "updates", DOM_MAP);
}

static bool is_doing(const struct update_watch *w, enum update_job kind)
{
	return w && w->job && w->kind == kind;
}

/* ---- the claim of a trial ---- */

static struct claim_board *board_of(const struct update_watch *w)
{
	return w->updates->projects->master->claims;
}

static void end_claim(struct update_watch *w)
{
	board_end(board_of(w), board_find(board_of(w), w->id, TRIAL_WORK));
}

/* A run without a verdict is repeated, once the other work has ended. */
static void watch_on_cancelled(const struct claim *c, const struct claim *by)
{
	struct update_watch *w = c->owner;
	struct project_slot *s;
	end_claim(w);
	if (!is_doing(w, JOB_WINDOW))
		return;
	LOG(INFO, "an automatic update gives way", "project=%s to=\"%s\"", w->id, by->title);
	project_job_cancel(MOVE(w->job));
	if (slot_open(w->updates->projects, w->id, NULL, &s, &(struct err){ 0 }) != 0 ||
	    by->kind != CLAIM_HALTS)
		return;
	struct dom *run = dom_open(state_in(s), "run", DOM_MAP);
	dom_put_text(run, "verdict", VERDICT_NOT_JUDGED);
	dom_put_text(run, "reason",
		     arena_printf(&s->arena, "the automatic update gave way to %s", by->title));
	slot_save(s);
}

static bool claim_window(struct update_watch *w)
{
	static const struct claim_events events = { .cancelled = watch_on_cancelled };
	const struct claim c = { .project = w->id,
				 .work = TRIAL_WORK,
				 .kind = CLAIM_TRIES,
				 .is_automatic = true,
				 .title = "an automatic update",
				 .events = &events,
				 .owner = w };
	return !board_ask(board_of(w), &c, loop_now_us(loop_of(w->updates)));
}

/* A person's trial or proof claims the original for as long as its command keeps the copy. */
static void claim_original(struct update_watch *copy)
{
	const struct claim c = {
		.project = copy->original, .work = copy->id, .kind = CLAIM_TRIES, .title = "a trial"
	};
	if (!is_doing(map_find_c(&copy->updates->watches, copy->original), JOB_WINDOW))
		board_put(board_of(copy), &c, CLAIM_HELD, loop_now_us(loop_of(copy->updates)));
}

static void leave_original(struct update_watch *copy)
{
	board_end(board_of(copy), board_find(board_of(copy), copy->original, copy->id));
}

/* ---- jobs ---- */

static void note_verdict(struct dom *run, const struct dom *result)
{
	const char *reason = dom_text(result, "error", dom_text(result, "reason", NULL));
	const char *verdict =
		dom_find(result, "error") ? VERDICT_NOT_JUDGED : dom_text(result, "verdict", "");
	dom_put_text(run, "verdict", arena_strdup(run->arena, verdict));
	dom_put_text(run, "reason", arena_strdup(run->arena, reason));
	dom_put_text(run, "log", arena_strdup(run->arena, dom_text(result, "log", "")));
}

static void note_schemas(struct update_watch *w, struct project_record *record,
			 const struct dom *result)
{
	struct release *cancelled = migrations_uncompared(record);
	w->compare_us = 0;
	if (cancelled)
		judging_note_migration(w->updates->projects, cancelled,
				       dom_find(result, "schemas"));
}

static void watch_on_result(void *arg, const struct dom *result)
{
	struct update_watch *w = arg;
	struct project_slot *s;
	w->job = NULL;
	end_claim(w);
	if (dom_find(result, "error"))
		LOG(WARN, "a job of a project has failed", "project=%s error=\"%s\"", w->id,
		    dom_text(result, "error", ""));
	if (w->kind == JOB_DISCARD) {
		leave_original(w);
		w->is_left = dom_find(result, "error");
		w->lease_end_us = loop_now_us(loop_of(w->updates)) + SHORT_JOB_US;
		return;
	}
	if (slot_open(w->updates->projects, w->id, NULL, &s, &(struct err){ 0 }) != 0)
		return;
	if (w->kind == JOB_SCHEMAS)
		note_schemas(w, s->record, result);
	else if (w->kind == JOB_WAL)
		guarding_note_wal(s->record, result, unix_s(w->updates));
	else if (w->kind == JOB_CHECK)
		update_rules_note_check(s->record, result, unix_s(w->updates));
	else
		note_verdict(dom_open(state_in(s), w->kind == JOB_TRIAL ? "trial" : "run", DOM_MAP),
			     result);
	slot_save(s);
}

static void start_job(struct update_watch *w, enum update_job kind, struct project_job_order order)
{
	assert(!w->job);
	order.timeout_us = kind == JOB_WINDOW || kind == JOB_TRIAL || kind == JOB_WAL
				   ? TRIAL_US
				   : SHORT_JOB_US;
	order.done = order.done ? order.done : watch_on_result;
	order.arg = w;
	w->kind = kind;
	w->job = project_job_start(w->updates->projects->master, &order);
}

static void forget_trial(struct update_watch *w)
{
	free(MOVE(w->trial.token));
	free(MOVE(w->trial.input));
}

static void watch_on_memory(void *arg, const struct dom *result)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct update_watch *w = arg;
	const struct project_job_order order = { .record = projects_record(w->updates->projects,
									   w->id, &a),
						 .verb = w->trial.verb,
						 .token = w->trial.token,
						 .input = w->trial.input };
	w->job = NULL;
	if (dom_find(result, "error") || !order.record)
		watch_on_result(w, result);
	else
		start_job(w, w->kind, order);
	forget_trial(w);
}

/* A deploy token cannot see the servers' memory, so root looks first. */
static void start_trial(struct update_watch *w, enum update_job kind,
			struct project_job_order order)
{
	AUTO_FREE char *token = own_client_root_token(w->updates->projects->master);
	forget_trial(w);
	w->trial.verb = order.verb;
	w->trial.token = order.token ? xstrdup(order.token) : NULL;
	w->trial.input = xstrdup(order.input);
	start_job(w, kind,
		  (struct project_job_order){ .record = order.record,
					      .verb = "memory",
					      .token = token,
					      .done = watch_on_memory });
}

static void start_check(struct update_watch *w, const struct project_record *record,
			const char *token)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *variables = NULL;
	(void)stored_read_json(
		w->updates->projects, record, project_record_standing(record), PART_VARIABLES, &a,
		&variables,
		&(struct err){ 0 }); /* a registry then says that the login is missing */
	const char *logins = dom_json_text(&a, dom_json_read(&a, json_at(variables, "logins")));
	start_job(w, JOB_CHECK,
		  (struct project_job_order){
			  .record = record, .verb = "check", .token = token, .input = logins });
}

static void discard_copy(struct update_watch *w)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct project_job_order order = { .record =
						   projects_record(w->updates->projects, w->id, &a),
					   .verb = "discard" };
	if (!order.record)
		return;
	order.token = dom_text(order.record->settings, "trialToken", NULL);
	start_job(w, JOB_DISCARD, order);
}

/* The release's login has gone with its request. The job only reads. */
static void compare_schemas(struct update_watch *w)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *token = own_client_root_token(w->updates->projects->master);
	const struct project_job_order order = { .record = projects_record(w->updates->projects,
									   w->id, &a),
						 .verb = "schemas",
						 .token = token };
	if (order.record)
		start_job(w, JOB_SCHEMAS, order);
}

static void look_for_databases(struct update_watch *w)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *token = own_client_root_token(w->updates->projects->master);
	struct project_job_order order = { .record =
						   projects_record(w->updates->projects, w->id, &a),
					   .verb = "wal",
					   .token = token };
	w->wal_s = INT64_MAX; /* until the record has the result */
	if (!order.record)
		return;
	order.input = dom_json_text(&a, dom_find(order.record->settings, "wal"));
	start_job(w, JOB_WAL, order);
}

static void take_step(struct update_watch *w)
{
	const int64_t now_s = unix_s(w->updates);
	struct project_slot *s;
	if (slot_open(w->updates->projects, w->id, NULL, &s, &(struct err){ 0 }) != 0)
		return;
	struct project_job_order order = { .record = s->record,
					   .verb = "update",
					   .token = dom_text(state_in(s), "token", NULL) };
	w->next = update_rules_next(s->record);
	if (w->next.due_s > now_s)
		return;
	if (w->next.action == UPDATE_CHECK) {
		AUTO_FREE char *root = own_client_root_token(w->updates->projects->master);
		start_check(w, s->record, order.token ? order.token : root); /* it only reads */
		return;
	}
	if (w->next.action == UPDATE_CONCLUDE)
		update_rules_conclude(s->record, now_s);
	else
		order.input = dom_json_text(&s->arena, update_rules_open(s->record, now_s));
	slot_save(s);
	if (order.input)
		start_trial(w, JOB_WINDOW, order);
}

static size_t count_jobs(struct project_updates *u, enum update_job kind)
{
	size_t count = 0;
	map_each(&u->watches, entry)
		count += is_doing(entry->value, kind);
	return count;
}

/* Projects take turns, for the sake of the servers' memory and the registries' limits. */
static bool is_due(const struct update_watch *w)
{
	struct project_updates *u = w->updates;
	if (w->next.due_s > unix_s(u) || loop_now_us(loop_of(u)) < u->settled_us ||
	    u->projects->master->node.rehearsal)
		return false;
	return w->next.action == UPDATE_CONCLUDE ||
	       count_jobs(u, w->next.action == UPDATE_CHECK ? JOB_CHECK : JOB_WINDOW) == 0;
}

/* The WAL goes to the store of the backups. */
static bool wal_is_due(const struct update_watch *w)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct project_updates *u = w->updates;
	return w->wal_s <= unix_s(u) && loop_now_us(loop_of(u)) >= u->settled_us &&
	       !u->projects->master->node.rehearsal && count_jobs(u, JOB_WAL) == 0 &&
	       summary_backups(u->projects->master, &a).schedule;
}

static void take_turn(struct update_watch *w)
{
	if (w->next.action == UPDATE_OPEN && !claim_window(w))
		return;
	take_step(w);
	if (!is_doing(w, JOB_WINDOW))
		end_claim(w);
}

static bool awaits_time(const struct update_watch *w)
{
	return w->lease_end_us != 0 || w->compare_us != 0 || w->wal_s != INT64_MAX ||
	       w->next.action != UPDATE_NOTHING;
}

static void updates_on_look(struct loop_timer *t)
{
	struct project_updates *u = container_of(t, struct project_updates, look);
	bool any_awaits = false;
	map_each(&u->watches, entry) {
		struct update_watch *w = entry->value;
		any_awaits |= awaits_time(w);
		if (!w->job && w->lease_end_us != 0 && w->lease_end_us <= loop_now_us(loop_of(u)))
			discard_copy(w);
		else if (!w->job && w->compare_us != 0 && w->compare_us <= loop_now_us(loop_of(u)))
			compare_schemas(w);
		else if (!w->job && wal_is_due(w))
			look_for_databases(w);
		else if (!w->job && is_due(w))
			take_turn(w);
	}
	if (any_awaits)
		loop_timer_start(loop_of(u), t, LOOK_EVERY_US, updates_on_look);
}

/* ---- records ---- */

static struct update_watch *watch_open(struct project_updates *u, const char *id)
{
	struct update_watch *w = map_find_c(&u->watches, id);
	if (w)
		return w;
	w = xmalloc(sizeof(*w));
	*w = (struct update_watch){
		.updates = u, .id = xstrdup(id), .next.due_s = INT64_MAX, .wal_s = INT64_MAX
	};
	(void)map_put_c(&u->watches, id, w);
	return w;
}

static void watch_free(struct update_watch *w)
{
	(void)map_remove_c(&w->updates->watches, w->id);
	project_job_cancel(w->job);
	end_claim(w);
	forget_trial(w);
	leave_original(w);
	free(w->original);
	free(w->id);
	free(w);
}

void updates_note(struct project_updates *u, const char *id, const struct project_record *record)
{
	struct update_watch *w = watch_open(u, id);
	if (!record) {
		watch_free(w);
		return;
	}
	w->next = update_rules_next(record);
	w->news_us = news_last_us(record);
	w->wal_s = guarding_wal_due_s(record);
	w->compare_us = migrations_uncompared(record) ? loop_now_us(loop_of(u)) + LOOK_EVERY_US : 0;
	w->has_problems = update_problems_exist(record, unix_s(u)) ||
			  guarding_has_declined_any(record) || release_claims_have_stopped(record);
	if (!is_doing(w, JOB_WINDOW) && w->next.action != UPDATE_OPEN)
		end_claim(w);
	if (!dom_true(record->settings, "clone.trial")) {
		w->lease_end_us = 0;
		leave_original(w);
	} else if (w->lease_end_us == 0) {
		w->lease_end_us = loop_now_us(loop_of(u)) + TRIAL_LEASE_US;
		free(w->original);
		w->original = xstrdup(dom_text(record->settings, "clone.of", ""));
		if (map_find_c(&u->projects->slots,
			       id)) /* else its command may have died long ago */
			claim_original(w);
	}
	if (awaits_time(w))
		loop_timer_start(loop_of(u), &u->look, 0, updates_on_look);
}

void updates_renew_lease(struct project_updates *u, const char *id)
{
	struct update_watch *w = map_find_c(&u->watches, id);
	if (!w || w->lease_end_us == 0)
		return;
	w->lease_end_us = loop_now_us(loop_of(u)) + TRIAL_LEASE_US;
	claim_original(w);
}

struct project_updates *updates_new(struct projects *ps)
{
	struct project_updates *u = xmalloc(sizeof(*u));
	*u = (struct project_updates){ .projects = ps };
	return u;
}

void updates_load(struct project_updates *u)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct dom *ids = dom_new(&a, DOM_LIST);
	struct err e = { 0 };
	if (stored_list(u->projects, false, ids, &e) != 0)
		LOG(ERROR, "no project is updated automatically", "error=\"%s\"", e.text);
	u->settled_us = loop_now_us(loop_of(u)) + SETTLE_US;
	dom_each(ids, id) {
		AUTO_ARENA struct arena of_record = ARENA_INIT;
		const struct project_record *record =
			projects_record(u->projects, id->text, &of_record);
		updates_note(u, id->text, record);
		judging_note(u->projects, id->text, record);
	}
}

void updates_stop(struct project_updates *u)
{
	loop_timer_stop(&u->look);
	map_each(&u->watches, entry)
		watch_free(entry->value);
}

void updates_free(struct project_updates *u)
{
	map_fini(&u->watches);
	free(u);
}

void updates_find_problems(struct master *m, struct problem_list *l)
{
	if (!m->projects)
		return;
	guarding_find_problems(m, l);
	map_each(&m->projects->updates->watches, entry) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		const struct update_watch *w = entry->value;
		const struct project_record *record =
			w->has_problems || w->is_left ? projects_record(m->projects, w->id, &a)
						      : NULL;
		size_t app_count = 0;
		if (!record)
			continue;
		(void)apps_within(m->marathon, &a, w->id, &app_count);
		release_claims_add_problem(m, record, l);
		if (app_count > 0)
			guarding_add_notice(m, l, record);
		if (w->is_left)
			update_problems_add_left_copy(l, record);
		else if (app_count > 0)
			update_problems_add(l, record);
	}
}

void updates_find_news(struct master *m, struct problem_list *l)
{
	if (!m->projects)
		return;
	map_each(&m->projects->updates->watches, entry) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		const struct update_watch *w = entry->value;
		const struct project_record *record =
			w->news_us >= l->unix_us - NEWS_LAST_US
				? projects_record(m->projects, w->id, &a)
				: NULL;
		if (record)
			news_add(l, record);
	}
}

/* ---- requests ---- */

void updates_reply(struct project_updates *u, struct http_req *r,
		   const struct project_record *record)
{
	struct arena *a = &r->arena;
	record = record ? record : project_record_new(a, "", "");
	const struct update_watch *w = map_find_c(&u->watches, record->id);
	struct dom *shown =
		dom_json_read(a, dom_json_value(a, dom_find(record->settings, "updates")));
	struct dom *trial = dom_find(shown, "trial"), *run = dom_find(shown, "run");
	const int64_t window_s = (int64_t)dom_number(shown, "window", 0);
	dom_remove(shown, dom_find(shown, "token"));
	dom_put(shown, "images", update_rules_images(a, record, unix_s(u)));
	dom_put_bool(shown, "busy",
		     (w && w->job) || (window_s > 0 && window_s <= unix_s(u)) ||
			     update_rules_next(record).due_s <= unix_s(u));
	if (run && is_doing(w, JOB_WINDOW))
		dom_put_text(run, "log", project_job_log(w->job, a));
	if (trial && is_doing(w, JOB_TRIAL)) {
		dom_put_text(trial, "log", project_job_log(w->job, a));
	} else if (trial && !dom_find(trial, "verdict")) {
		dom_put_text(trial, "verdict", VERDICT_NOT_JUDGED);
		dom_put_text(trial, "reason",
			     "the trial was stopped, or the leading master has changed");
	}
	http_reply(r, 200, "application/json", str_of(dom_json_text(a, shown)));
}

static const char *token_in(struct http_req *r)
{
	bool by_cookie;
	return r->uid ? arena_str(&r->arena, access_token(r, &by_cookie)) : NULL;
}

static int check_idle(const struct update_watch *w, struct err *e)
{
	if (w->job)
		return err_set(e, E_CONFLICT,
			       "a check or a trial of %s is running; wait for its end", w->id);
	if (count_jobs(w->updates, JOB_CHECK) + count_jobs(w->updates, JOB_TRIAL) >= JOBS_MAX)
		return err_set(
			e, E_CONFLICT,
			"%d checks and trials of other projects are running; try again later",
			JOBS_MAX);
	return 0;
}

static int change(struct project_slot *s, struct http_req *r, yyjson_val *body, struct err *e)
{
	struct update_watch *w = watch_open(s->projects->updates, s->id);
	const char *action = json_str(body, "action", "");
	struct dom *state = state_in(s);
	if (cstr_eq(action, "on"))
		return update_rules_turn_on(s->record, body, unix_s(w->updates), e);
	if (cstr_eq(action, "off")) {
		if (is_doing(w, JOB_WINDOW))
			project_job_cancel(MOVE(w->job));
		update_rules_turn_off(s->record);
	} else if (cstr_eq(action, "stop")) {
		if (is_doing(w, JOB_TRIAL))
			project_job_cancel(MOVE(w->job));
	} else if (cstr_eq(action, "now")) {
		if (!dom_find(state, "cron"))
			return err_set(e, E_CONFLICT,
				       "automatic updates are off; run `%s auto-update on`",
				       project_record_command(&r->arena, s->record));
		dom_put_number(state, "window", (double)unix_s(w->updates));
		dom_remove(state, dom_find(state, "checked"));
	} else if (!cstr_eq(action, "check")) {
		return err_set(e, E_INVALID, "'%s' is no action; write on, off, now or check",
			       action);
	} else if (check_idle(w, e) == 0) {
		start_check(w, s->record, dom_text(state, "token", token_in(r)));
	}
	return e->code;
}

void updates_change(struct project_slot *s, struct http_req *r, yyjson_val *body)
{
	struct err e = { 0 };
	if (release_order_check_updates(body, &e) != 0 || change(s, r, body, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	slot_save(s);
	slot_reply(s, r, 200, STR("{}"));
}

void updates_try(struct project_slot *s, struct http_req *r, yyjson_val *body)
{
	struct update_watch *w = watch_open(s->projects->updates, s->id);
	enum release_kind kind;
	struct err e = { 0 };
	if (release_order_check(body, &kind, &e) == 0 &&
	    (kind != RELEASE_FILES || json_at(body, "cloneOf")))
		(void)err_set(&e, E_INVALID,
			      "a trial is of the project's own files; send 'source' or 'edit'");
	if (e.code != 0 || check_idle(w, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	AUTO_FREE char *input = str_dup(r->body);
	const char *verb = http_query_bool(r, "deploy", false) ? "update" : "try";
	dom_put_number(dom_put(state_in(s), "trial", dom_new(&s->arena, DOM_MAP)), "time",
		       (double)unix_s(w->updates));
	slot_save(s);
	start_trial(
		w, JOB_TRIAL,
		(struct project_job_order){
			.record = s->record, .verb = verb, .token = token_in(r), .input = input });
	slot_reply(s, r, 202, STR("{}"));
}
