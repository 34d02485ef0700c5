/* SPDX-License-Identifier: Apache-2.0 */
/* Changes a project's apps in the cluster, and waits for the result. */
#include <stdio.h>

#include "roles/cli/compose/project_int.h"
#include "roles/cli/progress.h"
#include "roles/cli/tasks.h"
#include "roles/compose/load/model.h"

static int wait_for(struct cli *c, const struct answer *a, bool quiet, struct err *e)
{
	AUTO_OUTCOME struct wait_outcome outcome = { .quiet = quiet };
	const char *id = json_str(answer_json(a), "deploymentId", NULL);
	(void)fflush(stdout);
	return id ? cli_outcome_wait(c, id, &outcome, e) : 0;
}

/* ---- restarts ---- */

struct restart_round {
	struct project *project;
	struct dom *wanted, *visited; /* lists of services */
	const struct dom *updated;
};

/* Its dependencies go first. */
static int restart_in_order(struct restart_round *r, const char *service, struct err *e)
{
	struct project *p = r->project;
	yyjson_val *app = project_app(p, service);
	if (!app || dom_lists(r->visited, service) || dom_lists(r->updated, service))
		return 0;
	dom_put_text(r->visited, NULL, service);
	dom_each(dom_find(dom_find(p->services, service), "depends_on"), on) {
		if (restart_in_order(r, on->key, e) != 0)
			return e->code;
		if (dom_true(on, "restart") && !p->cli->flags.compose.no_deps &&
		    (dom_lists(r->wanted, on->key) || dom_lists(r->updated, on->key)))
			dom_put_text(r->wanted, NULL, service);
	}
	if (!dom_lists(r->wanted, service) || p->cli->interrupted)
		return 0;

	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = marathon_path("/v2/apps", json_str(app, "id", ""),
					     p->cli->flags.force || json_bool(app, "stuck", false)
						     ? "/restart?force=true"
						     : "/restart");
	printf("Restarting %s\n", service);
	return client_call(p->cli, POST, project_stopping(p, path), "{}", NULL, &a, e) != 0
		       ? e->code
		       : wait_for(p->cli, &a, false, e);
}

int project_restart(struct project *p, struct dom *services, const struct dom *updated,
		    struct err *e)
{
	struct restart_round r = { p, services, dom_new(services->arena, DOM_LIST), updated };
	yyjson_val *app;
	size_t i, n;
	yyjson_arr_foreach(p->to.apps, i, n, app)
		if (project_service_of(p, app) &&
		    restart_in_order(&r, project_service_of(p, app), e) != 0)
			return e->code;
	return 0;
}

/* ---- the request ---- */

static bool defines(const struct dom *group, const char *id)
{
	dom_each(dom_find(group, "apps"), app)
		if (cstr_eq(dom_text(app, "id", ""), id))
			return true;
	return false;
}

static bool is_of_set(struct project *p, yyjson_val *app)
{
	return cstr_eq(json_str(app, "managedBy", ""), compose_set_name(&p->compose, p->to.group));
}

/* Marathon prunes all of the set that a request omits, so those that stay are sent as they are. */
static void write_apps(struct project *p, const struct dom *group, const struct dom *removed,
		       struct buf *out)
{
	struct jw w = jw_start(out);
	yyjson_val *old;
	size_t i, n;
	jw_obj(&w, NULL);
	jw_arr(&w, "apps");
	dom_each(dom_find(group, "apps"), app)
		jw_raw(&w, NULL, str_of(project_json(app)));
	yyjson_arr_foreach(p->to.apps, i, n, old) {
		AUTO_BUF struct buf text = BUF_INIT;
		const char *id = json_str(old, "id", "");
		if (!removed->first || !is_of_set(p, old) || defines(group, id) ||
		    dom_lists(removed, id))
			continue;
		json_write(&text, old, false);
		jw_raw(&w, NULL, buf_view(&text));
	}
	jw_end(&w);
	jw_end(&w);
}

static int put_apps(struct project *p, const struct dom *group, const struct dom *removed,
		    const char *query, struct answer *out, struct err *e)
{
	AUTO_BUF struct buf path = BUF_INIT, body = BUF_INIT;
	buf_printf(&path, MARATHON "/v2/groups?partialUpdate=true%s%s&managedBy=", query,
		   removed->first ? "&prune=true" : "");
	url_encode(&path, str_of(compose_set_name(&p->compose, p->to.group)));
	write_apps(p, group, removed, &body);
	return client_call(p->cli, PUT, project_stopping(p, buf_cstr(&path)), buf_cstr(&body), NULL,
			   out, e);
}

static int remove_together(struct project *p, const struct dom *ids, struct err *e)
{
	AUTO_ANSWER struct answer all = { 0 };
	bool any_of_set = false;
	dom_each(ids, id) {
		AUTO_ANSWER struct answer one = { 0 };
		AUTO_FREE char *path = marathon_path("/v2/apps", id->text, "?force=true");
		if (is_of_set(p, compose_find_app(&p->to, id->text)))
			any_of_set = true;
		else if (client_call(p->cli, DELETE, project_stopping(p, path), NULL, NULL, &one,
				     e) != 0 ||
			 wait_for(p->cli, &one, true, e) != 0)
			return e->code;
	}
	if (any_of_set && put_apps(p, NULL, ids, "&force=true", &all, e) != 0)
		return e->code;
	return wait_for(p->cli, &all, true, e);
}

int project_remove(struct project *p, const struct dom *ids, struct err *e)
{
	for (struct dom *left = dom_copy(ids); left->first && !p->cli->interrupted;)
		if (remove_together(p, project_take_dependants(p, left), e) != 0 ||
		    project_fetch(p, e) != 0)
			return e->code;
	return 0;
}

/* ---- `up` ---- */

static struct dom *orphans_to_remove(struct project *p)
{
	struct dom *ids = dom_new(&p->compose.arena, DOM_LIST);
	yyjson_val *app;
	size_t i, n;
	yyjson_arr_foreach(p->to.apps, i, n, app) {
		if (!project_is_orphan(p, app))
			continue;
		if (p->cli->flags.compose.orphans)
			dom_put_text(ids, NULL, arena_strdup(ids->arena, json_str(app, "id", "")));
		else
			(void)fprintf(stderr,
				      "Warning: %s is no longer in the files, and keeps running; "
				      "remove it with --remove-orphans\n",
				      project_service_of(p, app));
	}
	return ids;
}

/* A correction replaces a deployment that has failed, but not one that is on its way. */
static bool may_force(const struct project *p)
{
	bool failed = false, migrates = false;
	yyjson_val *app;
	size_t i, n;
	yyjson_arr_foreach(p->to.apps, i, n, app) {
		if (!project_service_of(p, app) || !json_at(app, "deployments.0"))
			continue;
		failed |= json_bool(app, "stuck", false) || json_at(app, "failing");
		migrates |=
			json_bool(app, "runOnce", false) && json_int(app, "tasksRunning", 0) > 0;
	}
	return p->cli->flags.force || (failed && !migrates);
}

/* Whether the plan creates the service, or changes a field of it that begins so. */
static bool touches(struct project *p, yyjson_val *changes, const char *service, const char *field)
{
	const char *id = compose_id(&p->compose, p->to.group, service);
	yyjson_val *change, *row;
	size_t i, n, k, m;
	yyjson_arr_foreach(changes, i, n, change) {
		if (!cstr_eq(json_str(change, "id", ""), id))
			continue;
		yyjson_arr_foreach(json_at(change, "fields"), k, m, row)
			if (cstr_starts(json_str(row, "field", ""), field))
				return true;
		return cstr_eq(json_str(change, "change", ""), "create");
	}
	return false;
}

static void print_plan(struct project *p, yyjson_val *plan)
{
	static const char *const explained[] = { "container.volumes", "container.portMappings",
						 "container.docker.parameters", "files",
						 "networks" };
	yyjson_val *changes = json_at(plan, "changes");
	bool changed = yyjson_arr_size(changes) > 0;
	dom_each(p->services, service) {
		bool news = p->cli->flags.dry_run;
		for (size_t i = 0; i < ARRAY_LEN(explained); i++)
			news |= touches(p, changes, service->key, explained[i]);
		if (news)
			project_print_infos(p, service->key);
	}
	(void)print_changes(changes);
	if (changed)
		print_ignored_fields(plan);
	else if (!p->cli->flags.compose.recreate)
		puts("Nothing to change");
	(void)fflush(stdout);
}

/* The services that get new instances from the plan. */
static struct dom *updated_by(struct project *p, yyjson_val *changes)
{
	struct dom *services = dom_new(&p->compose.arena, DOM_LIST);
	yyjson_val *change;
	size_t i, n;
	dom_each(p->services, service) {
		const char *id = compose_id(&p->compose, p->to.group, service->key);
		yyjson_arr_foreach(changes, i, n, change) {
			bool scaled = !json_at(change, "fields.1") &&
				      cstr_eq(json_str(change, "fields.0.field", ""), "instances");
			if (!scaled && cstr_eq(json_str(change, "id", ""), id))
				dom_put_text(services, NULL, service->key);
		}
	}
	return services;
}

/* Whether `up` starts it again although its definition is the same. */
static bool needs_restart(const struct project *p, yyjson_val *app)
{
	bool done = json_bool(app, "runOnce", false) && json_int(app, "ended.exitCode", 0) == 0;
	return (json_at(app, "ended") && !done) ||
	       (project_selects(p, app) && p->cli->flags.compose.recreate);
}

/* Whether it is a finished step whose database is created again, perhaps with other data. */
static bool is_outdated_step(struct project *p, const char *service, const struct dom *updated)
{
	dom_each(dom_find(dom_find(p->services, service), "depends_on"), on)
		if (dom_lists(updated, on->key) && !project_app(p, on->key))
			return json_bool(project_app(p, service), "runOnce", false) &&
			       !json_at(project_app(p, service), "tasks.0");
	return false;
}

/* Shows why other services than the reported one have failed. */
static void report_others(struct project *p, const struct dom *group, const char *reported_task)
{
	AUTO_FREE char *reported = reported_task ? cli_task_app_id(reported_task) : NULL;
	if (!reported || project_fetch(p, &(struct err){ 0 }) != 0)
		return;
	dom_each(dom_find(group, "apps"), defined) {
		const char *id = dom_text(defined, "id", "");
		yyjson_val *app = compose_find_app(&p->to, id);
		if (cstr_eq(id, reported) ||
		    (!json_at(app, "failing") && json_int(app, "ended.exitCode", 0) == 0))
			continue;
		(void)fprintf(stderr, "%s fails too: %s\n", id,
			      json_str(app, "failing",
				       json_str(app, "lastTaskFailure.message", "it has ended")));
		cli_task_last_words(p->cli, json_str(app, "lastTaskFailure.taskId", ""));
	}
}

static int check_shared_files(struct project *p, const struct dom *group, const struct dom *removed,
			      yyjson_val *changes, struct err *e)
{
	yyjson_val *other;
	size_t i, n;
	yyjson_arr_foreach(p->to.apps, i, n, other) {
		const char *id = json_str(other, "id", "");
		if (!project_service_of(p, other) || project_is_one_off(other) ||
		    defines(group, id) || dom_lists(removed, id))
			continue;
		dom_each(dom_find(group, "apps"), app)
			if (touches(p, changes, dom_text(app, "labels." COMPOSE_SERVICE_LABEL, ""),
				    "files") &&
			    project_check_seeds(p, app, other, e) != 0)
				return e->code;
	}
	return 0;
}

static int put_and_wait(struct project *p, const struct dom *group, const struct dom *removed,
			bool changed, struct err *e)
{
	AUTO_ANSWER struct answer started = { 0 };
	AUTO_OUTCOME struct wait_outcome outcome = {
		.remedy = "correct the files and run `up` again",
		.retries = true,
	};
	if (p->cli->interrupted)
		return 0;
	if (changed &&
	    put_apps(p, group, removed, may_force(p) ? "&force=true" : "", &started, e) != 0)
		return e->code;
	dom_each(dom_find(group, "apps"), app) {
		const char *id = dom_text(app, "id", "");
		if (!needs_restart(p, compose_find_app(&p->to, id)))
			outcome_name(&outcome, id);
		if (changed)
			print_edge_warnings(p->cli, id, project_json(dom_find(app, "labels")));
	}
	int rc = cli_outcome_wait(p->cli, json_str(answer_json(&started), "deploymentId", NULL),
				  &outcome, e);
	if (rc == E_CONFLICT)
		report_others(p, group, outcome.failed_task);
	return rc;
}

/* A service that is not restarted lets its deployment finish even if it fails. */
static int check_none_failed(struct project *p, const struct dom *group, struct err *e)
{
	if (project_fetch(p, e) != 0)
		return e->code;
	dom_each(dom_find(group, "apps"), defined) {
		yyjson_val *app = compose_find_app(&p->to, dom_text(defined, "id", ""));
		long long status = json_int(app, "ended.exitCode", 0);
		if (status == 0)
			continue;
		cli_task_last_words(p->cli, json_str(app, "ended.taskId", ""));
		return err_set(e, E_CONFLICT,
			       "%s has ended with status %lld; see `dcos compose logs`",
			       dom_text(defined, "id", ""), status);
	}
	return 0;
}

/* Names the files that were not updated because a container has changed them. */
static void relay_notices(struct project *p, yyjson_val *changes)
{
	dom_each(p->services, service) {
		yyjson_val *app = project_app(p, service->key);
		if (json_at(app, "tasks.0") && json_at(app, "files") &&
		    json_at(app, "container.volumes.0") &&
		    touches(p, changes, service->key, "files"))
			project_relay_notices(p, json_str(app, "tasks.0.id", ""));
	}
}

int project_deploy(struct project *p, const struct dom *group, struct err *e)
{
	AUTO_ANSWER struct answer plan = { 0 };
	const struct dom *removed = orphans_to_remove(p);
	if (put_apps(p, group, removed, "&dryRun=true", &plan, e) != 0)
		return e->code == E_DENIED && !p->to.tenant
			       ? err_wrap(e,
					  "the project would be %s (for a tenant's group, add "
					  "--group)",
					  p->to.group)
			       : e->code;
	yyjson_val *changes = json_at(answer_json(&plan), "changes");
	if (check_shared_files(p, group, removed, changes, e) != 0)
		return e->code;
	print_plan(p, answer_json(&plan));
	if (p->cli->flags.dry_run)
		return 0;

	/* Of the restarts, those that a changed service needs come before the deployment. */
	struct dom *updated = updated_by(p, changes), *needed = dom_copy(updated);
	struct dom *before = dom_new(group->arena, DOM_LIST), *after = dom_copy(before);
	struct dom *outdated =
		dom_copy(before); /* created again, so that the others wait for them */
	compose_model_add_needed(&p->compose, needed);
	dom_each(dom_find(group, "apps"), app) {
		const char *service = dom_text(app, "labels." COMPOSE_SERVICE_LABEL, "");
		if (is_outdated_step(p, service, updated))
			dom_put_text(outdated, NULL, dom_text(app, "id", ""));
		else if (!dom_lists(updated, service) && needs_restart(p, project_app(p, service)))
			dom_put_text(dom_lists(needed, service) ? before : after, NULL, service);
	}
	if (project_remove(p, outdated, e) != 0 || project_restart(p, before, NULL, e) != 0 ||
	    put_and_wait(p, group, removed, yyjson_arr_size(changes) > 0, e) != 0 ||
	    project_restart(p, after, updated, e) != 0)
		return e->code;
	if (p->cli->interrupted)
		return 0;
	int rc = check_none_failed(p, group, e);
	relay_notices(p, changes);
	return rc;
}
