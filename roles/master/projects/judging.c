/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/projects/judging.h"

#include "net/base/time.h"
#include "roles/compose/release/migrations.h"
#include "roles/data/proofs.h"
#include "roles/master/marathon/failing.h"
#include "roles/master/marathon/model.h"
#include "roles/master/verdicts/verdicts.h"

/* A warning is not worth a long wait for a site that hangs. */
#define WAIT_US        (5 * SEC)
#define HANG_US        (4 * SEC)
#define STRICT_WAIT_US (20 * SEC)

/* After a strict release, a site that fails gets this long, as its database may still be starting. */
#define MEND_US   (30 * SEC)
#define SILENT_US GUARD_START_US /* the same if it gives no answer, or has never worked */
#define LAST_US   (STARTING_US + MINUTE)
#define STEADY_US (10 * SEC) /* of a service that a failed release has left */

#define PROBATION_US DAY /* a release that has worked for so long is not the cause of a failure */

#define UPDATE_OF_COPY 2 /* the number of that release in a trial */

/* ---- records ---- */

static void judging_on_learned(struct master *m, const char *id)
{
	const struct watched_project *p = verdicts_project(m->projects->verdicts, id);
	struct project_slot *slot;
	if (slot_open(m->projects, id, NULL, &slot, &(struct err){ 0 }) != 0)
		return;
	struct dom *all = slot->record->settings.answers = dom_new(&slot->arena, DOM_MAP);
	map_each(&p->services, entry) {
		const struct watched_service *s = entry->value;
		const char *name = arena_strdup(&slot->arena, entry->key);
		size_t count = VERDICTS_SITES_MAX;
		while (count > 0 && s->usual[count - 1] == 0)
			count--;
		for (size_t i = 0; i < count; i++)
			dom_put_number(dom_open(all, name, DOM_LIST), NULL, s->usual[i]);
	}
	slot_save(slot);
}

/* The last release that has changed something, if it has succeeded and none is changing more. */
static struct release *find_origin(const struct project_record *record)
{
	struct release *origin = project_record_standing(record);
	release_each(record, release)
		if (project_record_is_pending(release) && release->answering)
			return NULL;
	while (origin && !origin->changed && !dom_first(origin->replaced))
		origin = project_record_standing_before(record, origin->number);
	return origin && origin->state == RELEASE_SUCCEEDED ? origin : NULL;
}

/* A later release that was undone may have left data on which this one fails. */
static bool is_on_probation(const struct release *origin, int64_t unix_us)
{
	int64_t ended_us = 0;
	for (const struct release *r = origin->next; r; r = r->next)
		if (!project_record_is_pending(r) && dom_first(r->replaced))
			return false;
	return time_parse_iso(str_of(origin->ended), &ended_us) &&
	       unix_us - ended_us < PROBATION_US;
}

/* The app whose conduct contradicts the release's mark, or NULL. */
static const char *find_witness(const struct projects *ps, const struct project_record *record,
				const struct release *origin)
{
	const bool is_marked = origin->has_crashed;
	const char *witness = NULL;
	if (!is_marked && !is_on_probation(origin, loop_unix_us(ps->master->node.loop)))
		return NULL;
	dom_each(origin->replaced, id) {
		struct watched_service *s = map_find_c(&ps->verdicts->services, id->text);
		const enum service_conduct conduct = s ? conduct_of(s) : CONDUCT_UNKNOWN;
		if (conduct == CONDUCT_FAULTY)
			return is_marked ? NULL : id->text;
		if (conduct == CONDUCT_SOUND && is_marked &&
		    cstr_eq(record->settings.blamed, id->text))
			witness = id->text;
	}
	return witness;
}

/*
 * Marks the last release that has changed something, and the idle ones after it, if a service that it
 * has replaced is at fault. The mark outlasts a stop, and ends when that service works after all.
 */
static void note_faults(struct master *m, const char *id)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct project_record *record = projects_record(m->projects, id, &a);
	const struct release *origin = find_origin(record);
	const char *witness = origin ? find_witness(m->projects, record, origin) : NULL;
	struct project_slot *slot;
	if (!witness || slot_open(m->projects, id, NULL, &slot, &(struct err){ 0 }) != 0)
		return;
	const bool is_faulty = !origin->has_crashed;
	for (struct release *r = project_record_find(slot->record, origin->number); r; r = r->next)
		r->has_crashed = is_faulty && r->state == RELEASE_SUCCEEDED;
	slot->record->settings.blamed = arena_strdup(&slot->arena, witness);
	slot_save(slot);
}

struct verdicts *judging_new(struct master *m)
{
	struct verdicts *v = verdicts_new(m);
	v->on_learned = judging_on_learned;
	v->on_conduct = note_faults;
	return v;
}

/* The copy of a trial is compared with its original. */
static void recall_answers(struct watched_service *s, const char *name,
			   const release_Settings *settings)
{
	const struct watched_project *original =
		settings->clone.trial ? map_find_c(&s->project->all->projects, settings->clone.of)
				      : NULL;
	const struct watched_service *like =
		original ? map_find_c(&original->services, name) : NULL;
	size_t count = 0;
	if (like)
		memcpy(s->usual, like->usual, sizeof(s->usual));
	dom_each(dom_find(settings->answers, name), status)
		if (count < VERDICTS_SITES_MAX)
			s->usual[count++] = (int)dom_number(status, "", 0);
}

static bool is_stopped(const struct project_record *record, const struct dom *row)
{
	const release_Stopped *stopped = record->settings.stopped;
	return stopped && dom_lists(stopped->apps, dom_text(row, "app", ""));
}

static struct watched_service *
list_service(struct watched_project *p, const struct project_record *record, const struct dom *row)
{
	const bool is_new = !map_find_c(&p->services, row->key);
	struct watched_service *s = verdicts_service(p, row->key, dom_text(row, "app", ""));
	if (is_new)
		recall_answers(s, row->key, &record->settings);
	if (!s->is_listed)
		s->is_released = s->is_front = false;
	s->is_listed = true;
	s->is_stopped = is_stopped(record, row);
	return s;
}

/* A release that has failed after removing them no longer has these services. */
static void list_stopped(struct watched_project *p, const struct project_record *record)
{
	release_each(record, release)
		dom_each(release->services, row)
			if (is_stopped(record, row))
				(void)list_service(p, record, row);
}

static void list_services(struct watched_project *p, const struct project_record *record,
			  const struct release *release)
{
	dom_each(release->services, row) {
		struct watched_service *s = list_service(p, record, row);
		s->is_front |= dom_lists(release->guarded, s->app) && !release->replaces_data;
		if (release->state != RELEASE_DEPLOYING || !dom_lists(release->replaced, s->app))
			continue;
		s->is_released = true;
		s->is_guarded = dom_lists(release->guarded, s->app);
	}
}

void judging_note(struct projects *ps, const char *id, const struct project_record *record)
{
	struct watched_project *p = verdicts_project(ps->verdicts, id);
	const struct release *standing = project_record_standing(record);
	const release_Settings *settings = record ? &record->settings : &(release_Settings){ 0 };
	p->is_regular = record && record->guards.is_probed;
	p->is_quiet = settings->clone.of || settings->maintenance;
	p->is_deploying = project_record_first_pending(record);
	if (!settings->clone.trial || cstr_starts(id, PROOFS_GROUP "/"))
		p->links = LINKS_IGNORED;
	else if (!project_record_find(record, UPDATE_OF_COPY))
		p->links = LINKS_LEARNED;
	else
		p->links = p->is_deploying ? LINKS_IGNORED : LINKS_COMPARED;
	release_each(record, release)
		if (release == standing || release->state == RELEASE_DEPLOYING)
			list_services(p, record, release);
	if (settings->stopped)
		list_stopped(p, record);
	verdicts_sweep(p);
}

void judging_accept(struct projects *ps, const char *id)
{
	map_each(&verdicts_project(ps->verdicts, id)->services, entry)
		watched_service_accept(entry->value);
}

void judging_find_problems(struct master *m, struct problem_list *l)
{
	if (m->projects)
		verdicts_find_problems(m->projects->verdicts, l);
}

void judging_write_verdict(struct master *m, const char *app, struct jw *w)
{
	struct watched_service *s =
		m->projects ? map_find_c(&m->projects->verdicts->services, app) : NULL;
	if (s)
		report_for_page(s, w);
}

/* ---- releases ---- */

static struct watched_service *watch_of(const struct projects *ps, const struct dom *row)
{
	return map_find_c(&ps->verdicts->services, dom_text(row, "app", ""));
}

/* Asks all the project's sites at the first call. Returns the time since then. */
static int64_t ask_once(struct project_slot *slot, const struct release *release, int64_t *since_us)
{
	const int64_t now_us = loop_now_us(slot->projects->master->node.loop);
	if (*since_us != 0)
		return now_us - *since_us;
	*since_us = now_us;
	judging_note(slot->projects, slot->id, slot->record);
	dom_each(release->services, row)
		if (watch_of(slot->projects, row))
			watched_service_ask(watch_of(slot->projects, row), 0);
	return 0;
}

/* The release's own steps judge the instances. */
static struct verdict_facts facts_of_sites(struct watched_service *s, struct arena *a)
{
	struct verdict_facts f = watched_service_facts(s, a);
	f.instances = (struct app_condition){ .wanted = 1, .ready = 1 };
	return f;
}

static void add_warning(struct project_slot *slot, struct release *release, const char *text)
{
	if (!release->warnings)
		release->warnings = dom_new(&slot->arena, DOM_LIST);
	dom_put_text(release->warnings, NULL, arena_strdup(&slot->arena, text));
}

/* Lists the service if its sites work, so that a later failure is the release's. */
static void note_before(struct project_slot *slot, struct release *release, const struct dom *row,
			const release_Order *order, bool is_strict)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct watched_service *s = watch_of(slot->projects, row);
	const struct verdict_facts f = facts_of_sites(s, &a);
	const struct service_verdict v = verdict_of(&f);
	const struct dom *told = dom_find(order->answering, row->key);
	const bool works = told ? dom_true(told, "")
				: f.site_count > 0 && v.state != SERVICE_FAILING && !v.is_pending;
	if (works && (told || !watched_service_is_asking(s)))
		dom_put_text(release->answering, NULL, dom_text(row, "app", ""));
	if (!is_strict)
		return;
	if (works)
		dom_put_text(release->guarded, NULL, dom_text(row, "app", ""));
	if (v.state != SERVICE_WORKING && s->is_released && !told)
		add_warning(slot, release,
			    arena_printf(&a,
					 "a new version of %s cannot be compared with the old: %s",
					 row->key, verdict_say(&a, &f, v)));
}

bool judging_before(struct project_slot *slot, struct release *release, const release_Order *order,
		    int64_t *since_us)
{
	const bool is_urgent = release->kind == RELEASE_ROLLBACK || order->force;
	const bool is_strict = slot->record->guards.is_strict && !is_urgent;
	if (release->answering || !dom_first(release->replaced))
		return true;
	const int64_t waited_us = ask_once(slot, release, since_us);
	dom_each(is_urgent ? NULL : release->services, row) {
		const struct watched_service *s = watch_of(slot->projects, row);
		if (s && watched_service_is_asking(s) &&
		    waited_us < (is_strict && s->is_released ? STRICT_WAIT_US : WAIT_US))
			return false;
	}
	note_faults(slot->projects->master, slot->id);
	release->answering = dom_new(&slot->arena, DOM_LIST);
	release->guarded = dom_new(&slot->arena, DOM_LIST);
	dom_each(is_urgent ? NULL : release->services, row)
		if (watch_of(slot->projects, row))
			note_before(slot, release, row, order, is_strict);
	judging_note(slot->projects, slot->id, slot->record);
	*since_us = 0;
	return true;
}

/* After a rollback every site should work. After another release, those that did before. */
static struct watched_service *expected_to_work(const struct project_slot *slot,
						const struct release *release,
						const struct dom *row)
{
	struct watched_service *s = watch_of(slot->projects, row);
	if (!s || s->usual[0] == 0 || slot->record->settings.clone.trial)
		return NULL;
	return release->kind == RELEASE_ROLLBACK || dom_lists(release->answering, s->app) ? s
											  : NULL;
}

static void warn_if_worse(struct project_slot *slot, struct release *release, const char *name,
			  struct watched_service *s)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct verdict_facts f = facts_of_sites(s, &a);
	const struct service_verdict v = verdict_of(&f);
	if (v.site && watched_service_is_asking(s) && f.now_us - v.site->asked_us >= HANG_US) {
		add_warning(slot, release,
			    arena_printf(&a,
					 "%s has not answered GET %s within %d s, and may "
					 "still be starting; `%s probe` asks again",
					 name, sites_path(v.site->site->url), (int)(HANG_US / SEC),
					 project_record_command(&a, slot->record)));
		return;
	}
	const bool is_unavailable =
		v.site && v.evidence == EVIDENCE_STARTING && v.site->answer.status != 0;
	if (!v.site ||
	    (v.evidence != EVIDENCE_DOUBTFUL && v.evidence != EVIDENCE_PROBE && !is_unavailable))
		return;
	const char *text =
		release->kind == RELEASE_ROLLBACK
			? arena_printf(&a, "%s fails after this rollback: %s; see `%s logs %s`",
				       name, verdict_say(&a, &f, v),
				       project_record_command(&a, slot->record), name)
			: arena_printf(&a,
				       "%s answers GET %s with %s, and answered %d before this "
				       "release%s; to undo the release, run `%s rollback`",
				       name, sites_path(v.site->site->url),
				       verdict_say_answer(&a, v.site), v.site->usual,
				       is_unavailable || v.site->answer.status == 404
					       ? ", but may still be starting"
					       : "",
				       project_record_command(&a, slot->record));
	add_warning(slot, release, text);
}

/* A service that the release has started, and that was killed before it came up. */
static const char *find_interrupted(const struct projects *ps, const struct release *release,
				    enum start_state start)
{
	int64_t created_us = 0;
	(void)time_parse_iso(str_of(release->created), &created_us);
	dom_each(release->services, row) {
		const struct app *app = app_find(ps->master->marathon, dom_text(row, "app", ""));
		if (!app || dom_find(release->schemas, row->key))
			continue;
		if ((start == START_UNKNOWN ? app->cut_young_us : app->cut_short_us) > created_us)
			return row->key;
	}
	return NULL;
}

void judging_warn_of_interruption(struct project_slot *slot, struct release *release)
{
	const struct release *earlier = project_record_find(slot->record, release->number - 1);
	const bool undoes_earlier =
		earlier &&
		(earlier->state == RELEASE_CANCELLED ||
		 (earlier->state == RELEASE_SUCCEEDED && release->kind == RELEASE_ROLLBACK));
	const struct release *undone = undoes_earlier ? earlier : release;
	if (release->migrated || (!undoes_earlier && release->state == RELEASE_SUCCEEDED))
		return;
	const char *starting = find_interrupted(slot->projects, undone, START_UNDER_WAY);
	const char *young = find_interrupted(slot->projects, undone, START_UNKNOWN);
	if (!starting && !young)
		return;
	AUTO_FREE char *text =
		xasprintf("%s was stopped %s. If it migrates a database at its start, that may be "
			  "half migrated; see `dcos-node help updates`",
			  starting ? starting : young,
			  starting ? "before it had come up"
				   : "soon after its start, and has no port or healthcheck "
				     "that shows whether it had come up");
	add_warning(slot, release, text);
}

/* Returns false while it waits for answers. */
static bool warn_of_sites(struct project_slot *slot, struct release *release, int64_t waited_us)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	dom_each(waited_us < WAIT_US ? release->services : NULL, row) {
		struct watched_service *s = expected_to_work(slot, release, row);
		if (!s)
			continue;
		const struct verdict_facts f = facts_of_sites(s, &a);
		if (watched_service_is_asking(s) || verdict_of(&f).is_pending) {
			watched_service_ask(s, SEC);
			return false;
		}
	}
	dom_each(release->services, row)
		if (expected_to_work(slot, release, row))
			warn_if_worse(slot, release, row->key, watch_of(slot->projects, row));
	return true;
}

/* ---- the evidence for a strict release ---- */

/* A release that began beside earlier ones could not judge their services. */
static bool vouches_for(const struct release *release, const char *id)
{
	return release->state == RELEASE_SUCCEEDED &&
	       (!release->began || dom_lists(release->replaced, id));
}

/*
 * Whether this release keeps a version of the service that only a failed release has run. A rollback
 * returns to all services of a good release, so it does not matter which of them the user has named.
 */
static bool is_unproven(const struct project_slot *slot, const struct release *release,
			const struct dom *row)
{
	const char *id = dom_text(row, "app", "");
	const struct app *app = app_find(slot->projects->master->marathon, id);
	bool has_failed = false;
	for (const struct release *r = slot->record->oldest; r != release; r = r->next)
		if (r->state == RELEASE_SUCCEEDED)
			has_failed &= !vouches_for(r, id);
		else if (r->parts[PART_RESULT] && !project_record_is_pending(r))
			has_failed |= dom_lists(r->replaced, id);
	return has_failed && !dom_lists(release->replaced, id) && app && app->spec &&
	       !app->spec->run_once;
}

/* The cause of earlier crashes may have been mended, so only those from now on count. */
static struct verdict_facts facts_of_unproven(struct watched_service *s, struct arena *a,
					      int64_t waited_us)
{
	const struct master *m = s->project->all->master;
	struct verdict_facts f = watched_service_facts(s, a);
	const bool has_crashed =
		loop_unix_us(m->node.loop) - app_find(m->marathon, s->app)->failure.unix_us <
		waited_us;
	f.instances = (struct app_condition){ .wanted = f.instances.wanted,
					      .ready = has_crashed ? 0 : f.instances.ready,
					      .fails = has_crashed,
					      .deploying = !has_crashed && waited_us < SILENT_US };
	f.watched_us = STEADY_US;
	return f;
}

/* The probe has nothing to compare such a site with. A release that has succeeded with it accepts it. */
static bool has_never_worked(const struct project_slot *slot, const struct release *release,
			     const struct dom *row, struct service_verdict v)
{
	release_each(slot->record, earlier)
		if (dom_find(earlier->services, row->key) &&
		    vouches_for(earlier, dom_text(row, "app", "")))
			return false;
	return v.evidence == EVIDENCE_INCOMPARABLE && v.site->answer.status >= 500 &&
	       release->kind != RELEASE_ROLLBACK;
}

static int64_t patience_with(const struct watched_service *s, struct service_verdict v)
{
	if (v.is_pending)
		return LAST_US;
	if (!v.site)
		return 0;
	const bool may_start = v.site->answer.status >= 500 && guard_has_blind_start(s->project);
	return verdict_grade(v.site) == GRADE_WRONG && !may_start ? MEND_US : SILENT_US;
}

static const char *say_failure(struct arena *a, const struct project_slot *slot,
			       const struct release *release, const char *name,
			       const struct verdict_facts *f)
{
	const char *command = project_record_command(a, slot->record);
	const struct service_verdict v = verdict_of(f);
	const char *way = "";
	if (v.site && v.site->answer.status / 100 == 4)
		way = arena_printf(a, ". If that answer is meant, run `%s probe accept`", command);
	else if (v.evidence == EVIDENCE_INCOMPARABLE)
		way = ". Remove the cause and deploy again, or run `dcos compose up --force` if "
		      "that answer is meant";
	else if (release->kind != RELEASE_ROLLBACK && project_record_previous(slot->record))
		way = arena_printf(a, ". Deploy a correction, or run `%s rollback`", command);
	return arena_printf(a, "%s fails after this %s: %s; see `%s logs %s`%s", name,
			    release->kind == RELEASE_ROLLBACK ? "rollback" : "release",
			    verdict_say(a, f, v), command, name, way);
}

/* A later release may be the correction, so it is not kept waiting for long. */
static struct judging_result weigh_evidence(struct project_slot *slot, struct release *release,
					    struct arena *a, int64_t waited_us)
{
	struct judging_result j = { .is_done = true };
	const bool is_in_way =
		release->next && release->next->state == RELEASE_WAITING && waited_us > MEND_US;
	dom_each(release->services, row) {
		struct watched_service *s = watch_of(slot->projects, row);
		const bool is_old = s && is_unproven(slot, release, row);
		const bool is_new = s && dom_lists(release->replaced, s->app);
		if (!is_old && !is_new && !expected_to_work(slot, release, row))
			continue;
		const struct verdict_facts f =
			is_old ? facts_of_unproven(s, a, waited_us) : facts_of_sites(s, a);
		const struct service_verdict v = verdict_of(&f);
		if (!v.is_pending && v.state != SERVICE_FAILING &&
		    !has_never_worked(slot, release, row, v)) {
			j.is_done &= !watched_service_is_asking(s) ||
				     waited_us > (s->usual[0] != 0 ? STRICT_WAIT_US : WAIT_US);
			continue;
		}
		if (is_in_way || waited_us >= patience_with(s, v))
			return (struct judging_result){
				true, NULL, say_failure(a, slot, release, row->key, &f)
			};
		watched_service_ask(s, SEC);
		j.is_done = false;
		j.awaits = arena_printf(a, "checking %s: %s", row->key, verdict_say(a, &f, v));
	}
	return j;
}

struct judging_result judging_after(struct project_slot *slot, struct release *release,
				    const release_Order *order, struct arena *a, int64_t *since_us)
{
	const bool is_strict = slot->record->guards.is_strict && !order->force;
	const struct release *last = project_record_standing_before(slot->record, release->number);
	bool has_work = dom_first(release->replaced);
	release->has_crashed = last && last->has_crashed && !has_work && !release->changed;
	dom_each(is_strict ? release->services : NULL, row)
		has_work |= is_unproven(slot, release, row);
	if (!has_work)
		return (struct judging_result){ .is_done = true };
	const int64_t waited_us = ask_once(slot, release, since_us);
	const struct judging_result j =
		is_strict ? weigh_evidence(slot, release, a, waited_us)
			  : (struct judging_result){ .is_done = warn_of_sites(slot, release,
									      waited_us) };
	if (j.is_done)
		*since_us = 0;
	return j;
}

const char *judging_progress(const struct projects *ps, const struct release *release,
			     struct arena *a)
{
	dom_each(dom_first(release->guarded) ? release->services : NULL, row) {
		const char *wait = watch_of(ps, row) ? guard_say_wait(watch_of(ps, row), a) : NULL;
		if (wait)
			return arena_printf(a, "probing %s: %s", row->key, wait);
	}
	return NULL;
}

bool judging_yields(const struct projects *ps, const struct release *release)
{
	const struct release *next = release->next;
	bool hangs = false;
	while (next && (next->kind != RELEASE_ROLLBACK || next->state != RELEASE_WAITING))
		next = next->next;
	if (!next || release->replaces_data || release->withdrawn)
		return false;
	dom_each(release->replaced, id) {
		const struct app *app = app_find(ps->master->marathon, id->text);
		if (app && app->spec && app->spec->run_once && app->instance_count > 0)
			return false;
		hangs |= app && app_update_hangs(app);
	}
	return hangs;
}

/* A migration that is cut off may have changed only rows, which no comparison of schemas shows. */
void judging_note_migration(const struct projects *ps, struct release *release,
			    const struct dom *schemas)
{
	assert(dom_first(release->schemas));
	release->migrated = migrations_find_changed(release->schemas, schemas);
	release->interrupted =
		release->migrated ? NULL : find_interrupted(ps, release, START_UNDER_WAY);
	if (release->interrupted)
		release->migrated = release->schemas->first->key;
	release->schemas = NULL;
}
