/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/projects/update_rules.h"

#include "net/dom_json.h"
#include "net/limits.h"
#include "roles/compose/release/migrations.h"
#include "roles/master/metronome/cron.h"

#define HOUR_S         3600LL
#define DAY_S          (24 * HOUR_S)
#define WINDOW_S       (4 * HOUR_S) /* projects take turns, and no trial begins later */
#define RECHECK_S      (6 * HOUR_S) /* after a failure: the period of Docker Hub's limit */
#define WAIT_DEFAULT_S (3 * DAY_S)
#define WAIT_MAX_S     (365 * DAY_S)
#define CRON_DEFAULT   "0 3 * * 2"

static struct dom *state_of(const struct project_record *record)
{
	return dom_find(record->settings, "updates");
}

static int64_t int_at(const struct dom *t, const char *path)
{
	return (int64_t)dom_number(t, path, 0);
}

static void drop(struct dom *map, const char *key)
{
	dom_remove(map, dom_find(map, key));
}

struct update_step update_rules_next(const struct project_record *record)
{
	const struct dom *state = state_of(record);
	const int64_t window_s = int_at(state, "window"), checked_s = int_at(state, "checked");
	const int64_t check_s = checked_s + (dom_find(state, "error") ? RECHECK_S : DAY_S);
	const bool only_notices = record->guards.notices_images && project_record_standing(record);
	if ((!dom_find(state, "cron") && !only_notices) || project_record_first_pending(record))
		return (struct update_step){ UPDATE_NOTHING, INT64_MAX };
	if (dom_find(state, "run") && !dom_true(state, "run.ended"))
		return (struct update_step){ UPDATE_CONCLUDE, 0 };
	if (window_s > 0 && checked_s >= window_s)
		return (struct update_step){ UPDATE_OPEN, window_s };
	return (struct update_step){ UPDATE_CHECK,
				     window_s > 0 ? MIN(check_s, window_s) : check_s };
}

/* ---- settings ---- */

/* 0: the text names no further time, or several in a day. */
static int64_t next_window_s(const char *text, int64_t now_s)
{
	struct cron cron;
	if (cron_parse(str_of(text), &cron, &(struct err){ 0 }) != 0 ||
	    __builtin_popcountll(cron.minutes) != 1 || __builtin_popcount(cron.hours) != 1)
		return 0;
	return cron_next(&cron, &(struct time_zone){ 0 }, now_s);
}

static void close_window(struct dom *state, int64_t now_s)
{
	dom_put_number(state, "window", (double)next_window_s(dom_text(state, "cron", ""), now_s));
}

int update_rules_turn_on(struct project_record *record, yyjson_val *request, int64_t now_s,
			 struct err *e)
{
	struct dom *state = dom_open(record->settings, "updates", DOM_MAP);
	const char *cron = json_str(request, "cron", dom_text(state, "cron", CRON_DEFAULT));
	const double wait_s =
		json_num(request, "waitSeconds", dom_number(state, "waitSeconds", WAIT_DEFAULT_S));
	const char *token = json_str(request, "token", dom_text(state, "token", NULL));
	if (next_window_s(cron, now_s) == 0)
		return err_set(e, E_INVALID,
			       "'%s' is no schedule with at most one time a day; write one such as "
			       "'" CRON_DEFAULT "', which is Tuesday at 03:00 UTC",
			       cron);
	if (wait_s > WAIT_MAX_S)
		return err_set(e, E_INVALID,
			       "a new image can wait for a year at most; give a shorter time");
	if (!token)
		return err_set(e, E_INVALID,
			       "automatic updates need a login; send a deploy token as 'token'");
	dom_put_text(state, "cron", arena_strdup(record->arena, cron));
	dom_put_text(state, "token", arena_strdup(record->arena, token));
	dom_put_number(state, "waitSeconds", wait_s);
	if (json_at(request, "partial"))
		dom_put_bool(state, "partial", json_bool(request, "partial", false));
	drop(state, "checked");
	if (dom_true(state, "run.ended"))
		drop(state, "run");
	close_window(state, now_s);
	return 0;
}

void update_rules_turn_off(struct project_record *record)
{
	static const char *const keys[] = { "cron",    "waitSeconds", "token",
					    "partial", "window",      "run" };
	for (size_t i = 0; i < ARRAY_LEN(keys); i++)
		drop(state_of(record), keys[i]);
}

/* ---- images ---- */

/* A registry's outage does not restart the waiting period. */
static void inherit_sighting(struct dom *row, const struct dom *earlier, int64_t now_s)
{
	dom_put_number(row, "Since", (double)now_s);
	dom_each(earlier, old) {
		const char *digest = dom_text(old, "Available", NULL);
		if (digest && cstr_eq(dom_text(old, "Image", ""), dom_text(row, "Image", "")) &&
		    cstr_eq(dom_text(row, "Available", digest), digest)) {
			dom_put_text(row, "Available", digest);
			dom_put_number(row, "Since", dom_number(old, "Since", 0));
		}
	}
}

void update_rules_note_check(struct project_record *record, const struct dom *result, int64_t now_s)
{
	struct dom *state = dom_open(record->settings, "updates", DOM_MAP);
	const struct dom *own = dom_json_read(record->arena, dom_json_value(result->arena, result));
	struct dom *rows = dom_find(own, "images");
	dom_put_number(state, "checked", (double)now_s);
	drop(state, "error");
	dom_put_text(state, "error", dom_text(own, "error", NULL));
	dom_each(rows, row) {
		inherit_sighting(row, dom_find(state, "images"), now_s);
		dom_put_text(state, "error", dom_text(row, "Error", NULL));
	}
	if (rows)
		dom_put(state, "images", rows);
	dom_each(rows ? NULL : dom_find(state, "images"), row)
		dom_put_text(row, "Tag", "unknown");
}

static bool has_run_code(const struct release *release)
{
	return !release->is_blameless &&
	       (release->state == RELEASE_ROLLED_BACK || release->parts[PART_RESULT]);
}

/* An earlier release with this digest has failed, or somebody has left that digest on purpose. */
static bool is_rejected(const struct project_record *record, const char *service,
			const char *digest)
{
	release_each(record, release)
		if (has_run_code(release) &&
		    cstr_eq(dom_text(dom_find(release->services, service), "digest", ""), digest))
			return true;
	return dom_lists(dom_find(state_of(record), "rejected"), digest);
}

struct dom *update_rules_images(struct arena *a, const struct project_record *record, int64_t now_s)
{
	const struct release *standing = project_record_standing(record);
	const struct dom *state = state_of(record);
	struct dom *rows = dom_new(a, DOM_LIST);
	dom_each(standing ? dom_json_read(a, dom_json_value(a, dom_find(state, "images"))) : NULL,
		 row) {
		const struct dom *service =
			dom_find(standing->services, dom_text(row, "Service", ""));
		const char *digest = dom_text(row, "Available", ""),
			   *tag = dom_text(row, "Tag", "");
		struct str pin = str_of(dom_text(service, "name", dom_text(service, "image", "")));
		if (!service || !str_eq_c(str_cut(&pin, '@'), dom_text(row, "Image", "")))
			continue;
		dom_put(rows, NULL, row);
		if (!cstr_eq(tag, "moved") && !cstr_eq(tag, "current"))
			continue;
		const bool has_moved = !cstr_eq(dom_text(service, "digest", ""), digest);
		const bool is_young = now_s < int_at(row, "Since") + int_at(state, "waitSeconds");
		dom_put_text(row, "Tag", has_moved ? "moved" : "current");
		if (has_moved)
			dom_put_text(row, "Update",
				     pin.p                                       ? "pinned"
				     : is_rejected(record, service->key, digest) ? "rejected"
				     : is_young                                  ? "waiting"
										 : "due");
	}
	return rows;
}

/* ---- the window ---- */

static const char *find_obstacle(const struct project_record *record, int64_t now_s)
{
	if (now_s > int_at(state_of(record), "window") + WINDOW_S)
		return "the window had closed before the project's turn came";
	if (project_record_standing(record)->state != RELEASE_SUCCEEDED ||
	    migrations_unresolved(record))
		return "an earlier release has failed, and was not undone completely";
	return dom_true(record->settings, "maintenance") ? "the project is in maintenance" : NULL;
}

struct dom *update_rules_open(struct project_record *record, int64_t now_s)
{
	struct arena *a = record->arena;
	struct dom *state = state_of(record), *order = dom_new(a, DOM_MAP);
	struct dom *images = dom_open(order, "images", DOM_MAP);
	bool has_suspect = false;
	assert(update_rules_next(record).action == UPDATE_OPEN);
	dom_each(update_rules_images(a, record, now_s), row) {
		const char *name = dom_text(row, "Image", "");
		if (!cstr_eq(dom_text(row, "Update", ""), "due"))
			continue;
		const bool is_suspect =
			dom_lists(dom_find(state, "suspects"), dom_text(row, "Available", ""));
		if (images->first && !dom_find(images, name) && (is_suspect || has_suspect))
			continue;
		has_suspect |= is_suspect;
		dom_put_text(images, name,
			     arena_printf(a, "%s@%s", name, dom_text(row, "Available", "")));
		dom_put_text(dom_open(order, "services", DOM_LIST), NULL,
			     dom_text(row, "Service", ""));
	}
	if (!images->first) {
		drop(state, "run");
		close_window(state, now_s);
		return NULL;
	}
	struct dom *run = dom_put(state, "run", dom_new(a, DOM_MAP));
	dom_put_number(run, "time", (double)now_s);
	dom_put_number(run, "after", (double)record->last);
	dom_put(run, "images", dom_copy(images));
	if (dom_put_text(run, "reason", find_obstacle(record, now_s))) {
		dom_put_text(run, "verdict", VERDICT_NOT_JUDGED);
		return NULL;
	}
	dom_open(order, "edit", DOM_MAP);
	dom_put_bool(order, "onlyImages", true);
	dom_put_bool(order, "saveData", true);
	if (dom_true(state, "partial"))
		dom_put_bool(order, "partial", true);
	return order;
}

static void reject(struct dom *state, const struct dom *run)
{
	const struct dom *images = dom_find(run, "images");
	const bool is_unclear =
		images->count > 1 && cstr_eq(dom_text(run, "verdict", ""), VERDICT_FAILED);
	struct dom *rejected = dom_open(state, is_unclear ? "suspects" : "rejected", DOM_LIST);
	dom_each(images, image)
		dom_put_text(rejected, NULL, image->text + strlen(image->key) + strlen("@"));
	while (rejected->count > LIMIT_COMPOSE_SERVICES)
		dom_remove(rejected, rejected->first);
}

static void take_outcome(struct dom *run, const struct release *release)
{
	dom_put_text(run, "verdict",
		     release->state == RELEASE_SUCCEEDED ? VERDICT_DEPLOYED
		     : has_run_code(release)             ? VERDICT_FAILED
							 : VERDICT_NOT_JUDGED);
	dom_put_text(run, "reason",
		     arena_printf(run->arena, "release %lld: %s", (long long)release->number,
				  release->reason ? release->reason : ""));
}

bool update_rules_has_made(const struct project_record *record, const struct release *release)
{
	const struct dom *run = dom_find(state_of(record), "run");
	return run && !dom_true(run, "ended") && release->number > int_at(run, "after") &&
	       cstr_eq(release->via, "images");
}

void update_rules_conclude(struct project_record *record, int64_t now_s)
{
	struct dom *state = state_of(record), *run = dom_find(state, "run");
	assert(update_rules_next(record).action == UPDATE_CONCLUDE);
	release_each(record, release)
		if (update_rules_has_made(record, release))
			take_outcome(run, release);
	if (!dom_find(run, "verdict")) {
		drop(state, "run");
		return;
	}
	if (!cstr_eq(dom_text(run, "verdict", ""), VERDICT_NOT_JUDGED))
		reject(state, run);
	dom_put_number(run, "after", (double)record->last);
	dom_put_bool(run, "ended", true);
	close_window(state, now_s);
}

const struct dom *update_rules_news(const struct project_record *record, int64_t now_s)
{
	const struct dom *run = dom_find(state_of(record), "run");
	const bool is_good = cstr_eq(dom_text(run, "verdict", ""), VERDICT_DEPLOYED);
	release_each(record, release)
		if (release->number > int_at(run, "after") && release->state == RELEASE_SUCCEEDED)
			return NULL;
	return dom_true(run, "ended") && (!is_good || now_s < int_at(run, "time") + DAY_S) ? run
											   : NULL;
}
