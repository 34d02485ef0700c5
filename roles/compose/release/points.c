/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/points.h"

#include "net/base/time.h"
#include "net/dom_json.h"
#include "roles/compose/release/add_step.h"
#include "roles/compose/release/data_list.h"
#include "roles/compose/release/losses.h"
#include "roles/compose/release/migrations.h"
#include "roles/compose/release/plan_int.h"
#include "roles/data/anchor_volume.h"
#include "roles/data/volume_names.h"
#include "roles/mesos/group_network.h"

#define RETRY_US HOUR /* between points that are further apart, the user must choose */

static long long number_at(const struct dom *point, const char *key)
{
	return (long long)dom_number(point, key, 0);
}

static int64_t time_of(const struct dom *point)
{
	int64_t unix_us = 1;
	(void)time_parse_iso(str_of(dom_text(point, "time", "")), &unix_us);
	return unix_us;
}

static struct dom *copy_into(struct arena *a, const struct dom *t)
{
	return dom_json_read(a, dom_json_value(a, t));
}

/* Lists its `volumes` and its `others`. */
static struct dom *all_volumes(struct arena *a, const struct dom *point)
{
	struct dom *names = dom_new(a, DOM_LIST);
	dom_each(dom_find(point, "volumes"), name)
		dom_put_text(names, NULL, name->text);
	dom_each(dom_find(point, "others"), name)
		dom_put_text(names, NULL, name->text);
	return names;
}

static const char *undo_command(struct arena *a, const struct release_input *in,
				const struct dom *point)
{
	const int parent = (int)(strrchr(in->group, '/') - in->group);
	return arena_printf(a, "dcos compose -p %s rollback%s%.*s %s %lld", in->name,
			    parent > 0 ? " --group " : "", parent, in->group, points_flag(point),
			    number_at(point, "of"));
}

/* ---- the record ---- */

void points_read(struct arena *a, const struct project_record *record, const struct release *own,
		 const char *unused_id, struct release_input *in)
{
	struct dom *points = dom_new(a, DOM_LIST), *point = copy_into(a, own ? own->point : NULL);
	const struct release *failed = migrations_unresolved(record);
	release_each(record, release) {
		if (!release->point || release == own)
			continue;
		struct dom *row = dom_put(points, NULL, copy_into(a, release->point));
		dom_put_number(row, "before", (double)release->number);
		dom_put_bool(row, "isNeeded",
			     failed && release == migrations_saved_by(record, failed));
		if (failed && !migrations_point_covers(release->point, failed))
			dom_put_text(row, "lacks", arena_strdup(a, failed->migrated));
	}
	if (!dom_find(point, "id"))
		dom_put_text(point, "id", arena_strdup(a, unused_id));
	in->points = points;
	in->point = point;
}

size_t points_list_logged(const struct project_record *record, const char *volume, int64_t unix_us,
			  int64_t out_us[POINTS_LOGGED_MAX])
{
	const struct release *failed = migrations_unresolved(record);
	const struct release *needed = failed ? migrations_saved_by(record, failed) : NULL;
	int64_t last_us = 0, previous_us = 0, code_us = 0, needed_us = 0;
	size_t count = 0;
	release_each(record, release) {
		if (!dom_lists(dom_find(release->point, "logged"), volume) ||
		    unix_us - time_of(release->point) >= WEEK)
			continue;
		previous_us = last_us;
		last_us = time_of(release->point);
		code_us = dom_true(release->point, "minor") ? code_us : last_us;
		needed_us = release == needed ? last_us : needed_us;
	}
	const int64_t all_us[POINTS_LOGGED_MAX] = { last_us, previous_us,
						    code_us < previous_us ? code_us : 0,
						    needed_us };
	for (size_t i = 0; i < ARRAY_LEN(all_us); i++)
		if (all_us[i] != 0)
			out_us[count++] = all_us[i];
	return count;
}

bool points_may_go(const struct project_record *record, const char *id)
{
	const struct release *failed = migrations_unresolved(record), *own = NULL;
	bool is_superseded = false;
	release_each(record, release) {
		if (cstr_eq(dom_text(release->point, "id", NULL), id))
			own = release;
		else if (own && release->state == RELEASE_SUCCEEDED &&
			 release->kind != RELEASE_ROLLBACK && !dom_find(release->point, "error") &&
			 !dom_true(release->point, "automatic") &&
			 (dom_true(own->point, "minor") || !dom_true(release->point, "minor")) &&
			 number_at(release->point, "of") > number_at(own->point, "of"))
			is_superseded = true;
		/* A rollback that waits, runs or has failed may be about to use it. */
		if (release->kind == RELEASE_ROLLBACK && release->state != RELEASE_SUCCEEDED &&
		    (project_record_is_pending(release) || !release->next))
			return false;
	}
	return is_superseded && !dom_find(own->point, "converts") &&
	       !(failed && own == migrations_saved_by(record, failed));
}

void points_record(struct project_record *record, struct release *release,
		   const struct release_plan *plan, const char *now)
{
	if (!plan->point || release->point)
		return;
	release->point = copy_into(record->arena, plan->point);
	dom_put_text(release->point, "time", now);
	release_each(record, earlier)
		if (earlier->number < release->number && earlier->state == RELEASE_SUCCEEDED)
			dom_put_number(release->point, "of", (double)earlier->number);
}

static void drop_unlogged(struct dom *point, const char *list)
{
	struct dom *names = dom_find(point, list);
	dom_each(names, name)
		if (!dom_lists(dom_find(point, "logged"), name->text))
			dom_remove(names, name);
}

void points_drop_copies(struct release *release, const char *error)
{
	struct dom *point = release->point;
	dom_put_text(point, "error", error);
	drop_unlogged(point, "volumes");
	drop_unlogged(point, "others");
	if (!dom_first(dom_find(point, "logged")))
		dom_remove(point, dom_find(point, "of"));
}

static bool needs_copies(const struct release_plan *plan)
{
	return plan->restored_point || (plan->point && !dom_true(plan->point, "automatic") &&
					plan->in->kind != RELEASE_ROLLBACK);
}

/* The first point of the releases that have failed since the last good release, or NULL. */
static const struct dom *point_of_failures(const struct release_input *in)
{
	dom_each(in->points, point)
		if (dom_find(point, "of") && number_at(point, "of") == in->last_good)
			return point;
	return NULL;
}

const char *points_advice(struct arena *a, const struct release_input *in,
			  const struct release *release)
{
	const struct dom *point = release->point && release->kind != RELEASE_ROLLBACK
					  ? release->point
					  : point_of_failures(in);
	const bool has_run_code = release->rollout && !in->order.restoreData;
	if (!dom_find(point, "of") || !has_run_code)
		return "";
	return arena_printf(a,
			    ". If release %lld has migrated data, either correct it and deploy "
			    "again, or return code and data with `%s`",
			    (long long)dom_number(point, "before", (double)release->number),
			    undo_command(a, in, point));
}

/* ---- volumes ---- */

static bool is_live(yyjson_val *volume)
{
	const char *state = json_str(volume, "state", "");
	return cstr_eq(state, "READY") || cstr_eq(state, "UNREACHABLE") ||
	       cstr_eq(state, "MISSING");
}

/* What the running services and the planned ones mount. */
static const struct data_entry *list_data(struct release_plan *p)
{
	struct dom *apps = dom_copy(p->apps);
	yyjson_val *app;
	size_t i, n;
	yyjson_arr_foreach(p->to.apps, i, n, app)
		if ((members_service(p->in->group, p->in->name, app) ||
		     members_is_package(p->in->group, app)) &&
		    !plan_definition(p, json_str(app, "id", "")))
			dom_put(apps, NULL, dom_json_read(apps->arena, app));
	return data_list(p->to.group, apps, dom_json_read(apps->arena, p->to.volumes));
}

static bool holds_project_data(const struct release_plan *p, yyjson_val *volume)
{
	const char *name = json_str(volume, "name", "");
	return is_live(volume) && volume_is_in(name, p->to.group) && !volume_is_anchor(name) &&
	       !json_at(volume, "standby_of");
}

bool points_await_servers(const struct release_plan *plan)
{
	yyjson_val *v;
	size_t i, n;
	yyjson_arr_foreach(needs_copies(plan) ? plan->to.volumes : NULL, i, n, v)
		if (holds_project_data(plan, v) && cstr_eq(json_str(v, "state", ""), "UNREACHABLE"))
			return true;
	return plan->in->order.restoreData && !plan->restored_point;
}

static const char *foreign_user(const struct release_plan *p, yyjson_val *volume)
{
	yyjson_val *user;
	size_t i, n;
	yyjson_arr_foreach(json_at(volume, "users"), i, n, user) {
		yyjson_val *app = compose_find_app(&p->to, json_str(user, "", ""));
		if (!members_service(p->in->group, p->in->name, app) &&
		    !members_is_package(p->in->group, app))
			return json_str(user, "", "");
	}
	return NULL;
}

static bool has_copy(const struct release_plan *p, const struct dom *point, const char *name)
{
	yyjson_val *v;
	size_t i, n;
	yyjson_arr_foreach(p->to.volumes, i, n, v)
		if (cstr_eq(json_str(v, "name", ""), name) &&
		    cstr_eq(json_str(v, "point", ""), dom_text(point, "id", NULL)))
			return true;
	return false;
}

static bool is_logged(const struct dom *point, const char *name)
{
	return dom_lists(dom_find(point, "logged"), name);
}

static bool has_all_copies(struct release_plan *p, const struct dom *point)
{
	const struct dom *needed = dom_find(point, "volumes");
	if (!dom_first(needed) || p->in->order.allData)
		needed = all_volumes(&p->compose.arena, point);
	dom_each(needed, name)
		if (!is_logged(point, name->text) && !has_copy(p, point, name->text))
			return false;
	return true;
}

static const char *list_names(struct release_plan *p, const struct dom *list)
{
	struct dom *names = dom_new(&p->compose.arena, DOM_MAP);
	dom_each(list, name)
		dom_put_bool(names, name->text, true);
	return plan_list_keys(p, names);
}

/* Returns the names of those places. */
static struct dom *warn_of_left_out(struct release_plan *p, const struct dom *point)
{
	struct dom *places = dom_new(&p->compose.arena, DOM_LIST);
	const struct dom *saved = all_volumes(places->arena, point);
	for (const struct data_entry *d = list_data(p); d; d = d->next) {
		if (!dom_lists(saved, d->name) &&
		    (d->place != DATA_NAMED_VOLUME || compose_has_volume(&p->to, d->name)))
			dom_put_text(places, NULL, d->name);
	}
	if (places->first)
		compose_warn(&p->compose, NULL, "the restore point leaves out %s",
			     list_names(p, places));
	return places;
}

/* ---- saving ---- */

/* The volume's saved WAL, or NULL if none is saved. */
static yyjson_val *saved_log(yyjson_val *volume)
{
	yyjson_val *replica;
	size_t i, n;
	yyjson_arr_foreach(json_at(volume, "replicas"), i, n, replica)
		if (cstr_eq(json_str(replica, "kind", ""), "LOG"))
			return replica;
	return NULL;
}

/* After a restore, the WAL leads nowhere until it has a new base backup. A copy serves meanwhile. */
static bool log_reaches_now(yyjson_val *volume)
{
	const char *state = json_str(saved_log(volume), "state", "STARTING");
	return json_at(volume, "history") && !json_bool(saved_log(volume), "lacks_base", false) &&
	       (cstr_eq(state, "FOLLOWING") || cstr_eq(state, "IDLE"));
}

/* A release that has passed a trial gets an automatic point of all volumes, even at the cost of a pause. */
static bool follows_trial(const struct release_plan *p)
{
	return p->in->order.stopFirst && !p->in->order.has_saveData && !p->to.clone.trial;
}

/* A database whose WAL is saved is copied only if this very release has asked for that. */
static struct dom *new_point(struct release_plan *p, bool copies, bool is_asked)
{
	struct dom *point = copy_into(&p->compose.arena, p->in->point);
	yyjson_val *v;
	size_t i, n;
	if (dom_find(point, "volumes"))
		return point;
	const struct data_entry *data = list_data(p);
	dom_put_bool(point, "automatic", !copies);
	if (!is_asked && (p->in->kind == RELEASE_ROLLBACK || !migrations_have_new_code(p)))
		dom_put_bool(point, "minor", true);
	dom_put_text(point, "converts", p->upgrades ? p->upgrades->first->key : NULL);
	yyjson_arr_foreach(p->to.volumes, i, n, v) {
		const char *name = json_str(v, "name", "");
		const struct data_entry *entry = data_list_find(data, name);
		if (!entry || !data_is_in_points(entry->place) || !is_live(v) || foreign_user(p, v))
			continue;
		if (!copies && !follows_trial(p) && !saved_log(v) && !json_at(v, "subvolume"))
			continue;
		struct dom *own = dom_open(point, "volumes", DOM_LIST);
		const bool is_own =
			entry->place == DATA_OWN_VOLUME ||
			(entry->place == DATA_NAMED_VOLUME && points_are_by_default(p->in));
		dom_put_text(is_own ? own : dom_open(point, "others", DOM_LIST), NULL, name);
		dom_put(dom_open(point, "users", DOM_MAP), name,
			dom_json_read(point->arena, json_at(v, "users")));
		if (!is_asked && log_reaches_now(v))
			dom_put_text(dom_open(point, "logged", DOM_LIST), NULL, name);
	}
	return dom_find(point, "volumes") ? point : NULL;
}

/* A new variable or command may start a migration too. */
static bool restarts_service(const struct release_plan *p)
{
	yyjson_val *change;
	size_t i, n;
	yyjson_arr_foreach(p->changes, i, n, change)
		if (cstr_eq(json_str(change, "change", ""), "update") &&
		    !release_plan_only_scales(change))
			return true;
	return p->in->order.recreate;
}

static void choose_saved(struct release_plan *p)
{
	const bool is_asked = p->in->order.saveData || p->upgrades;
	const bool copies = is_asked || points_are_asked_for(p->in);
	const bool brings_code = migrations_are_possible(p);
	const char *misfit = p->in->guards.misfit;
	/* Before a new password's release, the data has that password and the variables have not. */
	if (!p->in->point || p->in->order.withData || p->in->order.newPassword ||
	    !(is_asked || brings_code || (copies && restarts_service(p)) ||
	      (follows_trial(p) && yyjson_arr_size(p->changes) > 0)))
		return;
	p->point = new_point(p, copies, is_asked);
	if (misfit && !p->in->order.has_saveData && !copies && !follows_trial(p))
		compose_warn(&p->compose, NULL, "the volumes are not copied to a restore point: %s",
			     misfit);
	if (is_asked || follows_trial(p) ||
	    (copies && brings_code && json_at(p->in->standing.result, "apps.0")))
		(void)warn_of_left_out(p, p->point);
}

static bool has_copies(struct release_plan *p, const struct dom *point)
{
	dom_each(all_volumes(&p->compose.arena, point), name)
		if (!is_logged(point, name->text))
			return true;
	return false;
}

/* The good point of the newest release that has copies, or NULL. */
static const struct dom *point_to_keep(struct release_plan *p, bool before_code)
{
	const struct dom *kept = NULL;
	dom_each(p->in->points, point)
		if (has_copies(p, point) && has_all_copies(p, point) &&
		    !(before_code && dom_true(point, "minor")) &&
		    (!kept || number_at(point, "of") != number_at(kept, "of")))
			kept = point;
	return kept;
}

/* Their ids, separated by commas. An automatic point displaces none that a user has asked for. */
static const char *points_to_keep(struct release_plan *p)
{
	AUTO_BUF struct buf ids = BUF_INIT;
	const struct dom *newest = point_to_keep(p, false);
	const struct dom *of_code = point_to_keep(p, true);
	dom_each(p->in->points, point)
		if (has_all_copies(p, point) &&
		    (point == newest || point == of_code || dom_true(point, "isNeeded") ||
		     (dom_true(p->point, "automatic") && !dom_true(point, "automatic"))))
			buf_printf(&ids, "%s%s", ids.len > 0 ? "," : "", dom_text(point, "id", ""));
	return ids.len > 0 ? arena_str(&p->compose.arena, buf_view(&ids)) : NULL;
}

/* An `up` would deploy neither the variables nor the edit of a release that has failed. */
static const char *advice_without_copy(const struct release_plan *p)
{
	if (p->in->order.inherited && points_are_by_default(p->in))
		return "to go on without a copy, push with -o yes";
	if (p->in->order.inherited)
		return "after `dcos compose save-data off`, a push deploys "
		       "without a copy, as `up --no-save-data` does";
	if (p->in->is_edit && !p->in->order.saveData)
		return "after `dcos compose save-data off`, the same edit "
		       "deploys without a copy";
	if (p->in->kind == RELEASE_VARIABLES)
		return "to go on without a copy, repeat the `env` "
		       "command with --no-save-data";
	return "`up --no-save-data` deploys without a copy";
}

struct plan_step *plan_save_point(struct release_plan *p)
{
	struct dom *sources = dom_new(&p->compose.arena, DOM_LIST);
	dom_each(all_volumes(sources->arena, p->point), name)
		/* An upgrade keeps the old files anyway. */
		if (!is_logged(p->point, name->text) && !dom_find(p->upgrades, name->text))
			dom_put_text(sources, NULL, name->text);
	if (!sources->first)
		return NULL;
	struct plan_step *step =
		add_step_for_point(p, "POINT_SAVE", p->point, "the data was not saved");
	dom_put(step->body, "sources", sources);
	dom_put_text(step->body, "kept_point", points_to_keep(p));
	dom_put_bool(step->body, "no_pause", dom_true(p->point, "automatic") && !follows_trial(p));
	step->is_optional =
		dom_true(p->point, "automatic") || p->in->kind == RELEASE_ROLLBACK ||
		(points_are_by_default(p->in) && !p->upgrades && losses_are_accepted(p));
	step->advice = advice_without_copy(p);
	return step;
}

/* ---- restoring ---- */

/* Lists the volumes that the undo replaces. */
static struct dom *list_restored(struct release_plan *p, const struct dom *point)
{
	struct arena *a = &p->compose.arena;
	return p->in->order.allData ? all_volumes(a, point)
				    : copy_into(a, dom_find(point, "volumes"));
}

/* Earlier code and files must not return without their database. */
static void check_others(struct release_plan *p, const struct dom *point)
{
	const struct dom *others = dom_find(point, "others");
	bool is_needed = !dom_first(dom_find(point, "volumes"));
	if (!dom_first(others) || p->in->order.allData)
		return;
	for (const struct data_entry *d = list_data(p); d; d = d->next)
		is_needed |= d->place == DATA_PACKAGE && dom_lists(others, d->name);
	(is_needed ? compose_fail : compose_warn)(
		&p->compose, NULL,
		"--with-data does not return %s, which the restore point has too; to include that, "
		"run `%s --before %lld`",
		list_names(p, others), undo_command(&p->compose.arena, p->in, point),
		number_at(point, "before"));
}

static void check_restorable(struct release_plan *p, const struct dom *point)
{
	const struct dom *restored = list_restored(p, p->restored_point);
	yyjson_val *v;
	size_t i, n;
	check_others(p, point);
	if (dom_find(point, "lacks"))
		compose_fail(&p->compose, NULL,
			     "the restore point lacks the database %s, whose schema has changed; "
			     "deploy a correction, or see `dcos-node help backups`",
			     dom_text(point, "lacks", ""));
	yyjson_arr_foreach(p->to.volumes, i, n, v) {
		const char *name = json_str(v, "name", "");
		if (dom_lists(restored, name) && foreign_user(p, v))
			compose_fail(&p->compose, NULL,
				     "%s also uses %s, and is not of this project; remove that "
				     "service first",
				     foreign_user(p, v), name);
		if (holds_project_data(p, v) && cstr_eq(json_str(v, "kind", ""), "APP") &&
		    !dom_lists(dom_find(point, "others"), name) &&
		    !(p->in->order.allData && foreign_user(p, v)))
			compose_fail(&p->compose, NULL,
				     "%s would be removed with its service; use `dcos backup "
				     "restore` instead",
				     name);
	}
}

static bool is_mounted(const struct release_plan *p, const char *name)
{
	dom_each(p->apps, app)
		dom_each(dom_at(app, "container.volumes"), mount)
			if (cstr_eq(dom_text(mount, "external.name",
					     dom_text(mount, "hostPath", "")),
				    name))
				return true;
	return false;
}

static void state_loss(struct release_plan *p, const struct dom *point, const struct dom *latest)
{
	const long long before = number_at(point, "before");
	compose_warn(&p->compose, NULL,
		     "all services stop, and everything written to %s since %.19sZ, when release "
		     "%lld began, is lost. Today's files stay in the trash for 7 days",
		     list_names(p, list_restored(p, p->restored_point)),
		     dom_text(point, "time", ""), before);
	if (has_copies(p, point))
		compose_warn(&p->compose, NULL,
			     "the restore point also lacks earlier writes that a service had only "
			     "in memory or in unlogged tables");
	if (before > number_at(point, "of") + 1)
		compose_warn(&p->compose, NULL,
			     "release %lld had failed by then, and may have changed that data",
			     before - 1);
	if (latest != point)
		compose_warn(&p->compose, NULL,
			     "if release %lld has migrated nothing, `--before %lld` keeps the "
			     "writes until %.19sZ",
			     before, number_at(latest, "before"), dom_text(latest, "time", ""));
	p->left_out = warn_of_left_out(p, point);
	dom_each(p->left_out, place)
		if (!is_mounted(p, place->text)) /* only a later release has brought it */
			dom_remove(p->left_out, place);
}

static bool share_network(yyjson_val *app, yyjson_val *other)
{
	yyjson_val *ours, *theirs;
	size_t i, n, k, m;
	yyjson_arr_foreach(json_at(app, "networks"), i, n, ours) {
		const char *name = json_str(ours, "name", NULL);
		yyjson_arr_foreach(json_at(other, "networks"), k, m, theirs)
			if (group_network_is(name) && cstr_eq(name, json_str(theirs, "name", NULL)))
				return true;
	}
	return false;
}

static bool loses_data(struct release_plan *p, const struct dom *point, const char *app)
{
	dom_each(point ? list_restored(p, point) : NULL, name)
		if (dom_lists(dom_find(dom_find(point, "users"), name->text), app))
			return true;
	return false;
}

/* A package is reached at its virtual IP, whose name is its id without slashes. */
static bool names_address(struct arena *a, yyjson_val *client, yyjson_val *package)
{
	AUTO_BUF struct buf host = BUF_INIT;
	for (struct str rest = str_of(json_str(package, "id", "")); rest.len > 0;)
		buf_str(&host, str_cut(&rest, '/'));
	buf_puts(&host, ".marathon.l4lb.");
	return strstr(dom_json_text(a, dom_json_read(a, client)), buf_cstr(&host));
}

void plan_warn_of_clients(struct release_plan *p, yyjson_val *all)
{
	yyjson_val *app, *other;
	size_t i, n, k, m;
	yyjson_arr_foreach(p->to.apps, i, n, app) {
		const char *service = plan_service_of(p, app);
		if (!loses_data(p, p->restored_point, json_str(app, "id", "")))
			continue;
		struct dom *clients = dom_new(&p->compose.arena, DOM_MAP);
		yyjson_arr_foreach(json_at(all, "apps"), k, m, other)
			if (!volume_is_in(json_str(other, "id", ""), p->to.group) &&
			    (service ? share_network(app, other)
				     : names_address(clients->arena, other, app)))
				dom_put_bool(clients, json_str(other, "id", ""), true);
		if (clients->first)
			compose_warn(&p->compose, NULL,
				     "other projects %s %s, and lose what they have stored there "
				     "since: %s",
				     service ? "share a network with" : "use",
				     service ? service : json_str(app, "id", ""),
				     plan_list_keys(p, clients));
	}
}

static void ask_to_choose(struct release_plan *p, const struct dom *first, const struct dom *latest)
{
	compose_fail(&p->compose, NULL,
		     "there are restore points of %.19sZ and of %.19sZ; if release %lld has "
		     "migrated data, add `--before %lld`, and otherwise `--before %lld`",
		     dom_text(first, "time", ""), dom_text(latest, "time", ""),
		     number_at(first, "before"), number_at(first, "before"),
		     number_at(latest, "before"));
}

static bool is_asked_for(const struct release_plan *p, const struct dom *point)
{
	const long long before = number_at(point, "before");
	return number_at(point, "of") == json_int(p->in->restored.head, "number", 0) &&
	       PB_GET(&p->in->order, before, before) == before;
}

bool plan_undo_spares_databases(struct release_plan *p)
{
	const struct dom *point = dom_first(p->in->points);
	bool has_database = false;
	while (point && !(is_asked_for(p, point) && has_all_copies(p, point)))
		point = point->next;
	dom_each(point ? p->apps : NULL, app) {
		if (migrations_database_of(app) == DATABASE_NONE)
			continue;
		if (loses_data(p, point, dom_text(app, "id", "")))
			return false;
		has_database = true;
	}
	return has_database;
}

static void choose_restored(struct release_plan *p)
{
	const long long of = (long long)json_int(p->in->restored.head, "number", 0);
	const struct dom *latest = NULL, *other = NULL;
	dom_each(p->in->points, point) {
		if (!dom_find(point, "of") || !has_all_copies(p, point))
			continue;
		other = point;
		if (!is_asked_for(p, point))
			continue;
		latest = point;
		if (!p->restored_point)
			p->restored_point = point;
	}
	if (latest && (time_of(latest) - time_of(p->restored_point) > RETRY_US ||
		       dom_true(latest, "automatic") != dom_true(p->restored_point, "automatic"))) {
		ask_to_choose(p, p->restored_point, latest);
	} else if (latest) {
		check_restorable(p, p->restored_point);
		state_loss(p, p->restored_point, latest);
	} else if (other) {
		compose_fail(&p->compose, NULL,
			     "release %lld has no such restore point; older data is in the backups "
			     "and the saved WAL (`dcos-node help get-data-back`). For the newest "
			     "point, run "
			     "`%s --before %lld`",
			     of, undo_command(&p->compose.arena, p->in, other),
			     number_at(other, "before"));
	} else {
		compose_fail(
			&p->compose, NULL,
			"the project has no restore point on a connected server; `up --save-data` "
			"keeps one for 7 days. For older data, see `dcos-node help backups`");
	}
}

void plan_check_unconverted(struct release_plan *p, const char *volume, bool runs_newer)
{
	dom_each(p->in->points, point)
		if (cstr_eq(dom_text(point, "converts", ""), volume) && !p->compose.failed &&
		    number_at(point, "before") > json_int(p->in->restored.head, "number", 0) &&
		    (runs_newer || has_copy(p, point, volume)))
			compose_fail(&p->compose, NULL,
				     "%s was converted to a newer PostgreSQL since that release; "
				     "keep the new tag and run `up`, or run `%s`",
				     volume, undo_command(&p->compose.arena, p->in, point));
}

static void mention_point(struct release_plan *p)
{
	dom_each(p->in->points, point)
		if (number_at(point, "of") == json_int(p->in->restored.head, "number", -1) &&
		    !dom_find(point, "lacks") && has_all_copies(p, point)) {
			compose_warn(&p->compose, NULL,
				     "if release %lld has migrated data, the earlier code may not "
				     "start; `%s` returns the data too",
				     number_at(point, "before"),
				     undo_command(&p->compose.arena, p->in, point));
			return;
		}
}

/* Earlier code may damage newer data too. But a rollback is urgent, and waits for no other work. */
static void choose_for_rollback(struct release_plan *p)
{
	const char *reader = p->in->guards.reader;
	if (migrations_are_possible(p))
		mention_point(p);
	if (p->in->point && points_are_asked_for(p->in) && restarts_service(p))
		p->point = new_point(p, true, false);
	if (p->point && reader && has_copies(p, p->point)) {
		compose_warn(
			&p->compose, NULL,
			"this rollback saves no restore point, as it would have to wait for %s",
			reader);
		p->point = NULL;
	}
}

void plan_choose_point(struct release_plan *p)
{
	if (p->in->order.restoreData)
		choose_restored(p);
	else if (p->in->kind != RELEASE_ROLLBACK)
		choose_saved(p);
	else
		choose_for_rollback(p);
}

/* Returns the step's operation. */
static struct dom *add_preparation(struct release_plan *p, const char *type)
{
	struct plan_step *step =
		add_step_for_point(p, type, p->restored_point, "the restore point cannot be used");
	step->advice = "No data was replaced";
	return step->body;
}

static void add_replay(struct release_plan *p, const char *volume)
{
	struct dom *replay = add_preparation(p, "BACKUP_RESTORE");
	const int64_t unix_us = time_of(p->restored_point);
	dom_put_text(replay, "volume", volume);
	dom_put_text(replay, "at_us", arena_printf(replay->arena, "%lld", (long long)unix_us));
}

static void check_stops(struct release_plan *p)
{
	yyjson_val *app;
	size_t i, n;
	yyjson_arr_foreach(p->to.apps, i, n, app) {
		const char *id = json_str(app, "id", "");
		if (members_service(p->in->group, p->in->name, app))
			add_step_to_check_stop(
				p, app, plan_definition(p, id) && !plan_change_of(p->changes, id));
	}
}

static bool starts_after(yyjson_val *app, const char *id)
{
	yyjson_val *rows = json_at(app, "startAfter"), *row;
	size_t i, n;
	yyjson_arr_foreach(rows, i, n, row)
		if (yyjson_equals_str(json_at(row, "app"), id))
			return true;
	return false;
}

/* A service stops before those that it depends on. With an id, only that app's clients stop. */
static void stop_services(struct release_plan *p, const char *of, struct dom *seen,
			  const char *remedy)
{
	yyjson_val *app;
	size_t i, n;
	yyjson_arr_foreach(p->to.apps, i, n, app) {
		const char *id = json_str(app, "id", "");
		if ((of && !starts_after(app, of)) || dom_find(seen, id) ||
		    !members_service(p->in->group, p->in->name, app))
			continue;
		dom_put_bool(seen, id, true);
		stop_services(p, id, seen, remedy);
		add_step_to_stop(p, app, remedy);
	}
}

/* The services are removed, so that no interruption lets the newer code start on the older data. */
void plan_restore_point(struct release_plan *p)
{
	struct arena *a = &p->compose.arena;
	const struct dom *point = p->restored_point, *volumes = list_restored(p, p->restored_point);
	dom_each(volumes, name)
		if (!has_copy(p, point, name->text))
			add_replay(p, name->text);
	struct dom *check = add_preparation(p, "POINT_RESTORE");
	dom_put(check, "sources", copy_into(a, volumes));
	dom_put_bool(check, "dry_run", true);

	struct dom *asked = copy_into(a, point);
	if (!p->in->order.allData)
		dom_remove(asked, dom_find(asked, "others"));
	const char *again = arena_printf(a, "%s --before %lld", undo_command(a, p->in, asked),
					 number_at(point, "before"));
	const char *remedy = arena_printf(a, "%s --yes", again);
	check_stops(p);
	stop_services(p, NULL, dom_new(a, DOM_MAP), remedy);
	dom_each(p->apps, app)
		dom_put_text(p->restarts, NULL, plan_service_in(app));

	struct plan_step *step =
		add_step_for_point(p, "POINT_RESTORE", point, "the data was not restored");
	dom_put(step->body, "sources", copy_into(a, volumes));
	step->leaves = "The volumes have the data of the restore point";
	step->advice = arena_printf(a, "The project is down; to finish, run `%s`", again);
}
