/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose down`, `stop`, `start` and `restart`. */
#include <stdio.h>

#include "roles/cli/compose/leftovers.h"
#include "roles/cli/compose/project_int.h"
#include "roles/cli/progress.h"
#include "roles/cli/volumes.h"
#include "roles/compose/translate/choices.h"
#include "roles/data/volume_names.h"

static bool is_named(const struct project *p, const char *service)
{
	return !p->named->first || dom_lists(p->named, service);
}

/* A clone's volumes stand for no directory of the user, so none has to outlast `down -v`. */
static bool takes_all_volumes(const struct project *p)
{
	return p->to.clone && p->cli->flags.compose.volumes && !p->named->first;
}

/* The volumes that go with the services: as the files say, or else as the standing release does. */
static int find_own_volumes(struct project *p, struct dom *out, struct err *e)
{
	yyjson_val *release, *name, *service, *volume;
	size_t i, n, k, m, v, count;
	bool is_known = p->services || takes_all_volumes(p);
	choices_add_mounts(&p->compose, &p->to);
	dom_each(p->services, own)
		dom_each(is_named(p, own->key) ? members_own_volumes(&p->compose, &p->to, own)
					       : NULL,
			 found)
			dom_put_text(out, NULL, found->text);
	yyjson_arr_foreach(p->services ? NULL : json_at(answer_json(&p->stored), "releases"), i, n,
			   release)
		yyjson_obj_foreach(
			json_bool(release, "current", false) ? json_at(release, "services") : NULL,
			k, m, name, service) {
			is_known |= json_at(service, "volumes") != NULL;
			yyjson_arr_foreach(json_at(service, "volumes"), v, count, volume)
				if (is_named(p, yyjson_get_str(name)))
					dom_put_text(out, NULL, yyjson_get_str(volume));
		}
	if (is_known)
		return 0;
	return err_set(
		e, E_NOTFOUND,
		"there is no compose.yaml in this directory or above, and no release names the "
		"volumes of %s; name a file with -f",
		p->name);
}

static int settle_volumes(struct project *p, const struct dom *own, struct err *e)
{
	struct cli *c = p->cli;
	yyjson_val *volume;
	size_t i, n;
	if (project_survey(p, e) != 0)
		return e->code;
	yyjson_arr_foreach(p->to.volumes, i, n, volume) {
		const char *name = json_str(volume, "name", "");
		const volume_Operation removal = { .type = volume_Operation_Type_REMOVE,
						   .volume = (char *)json_str(volume, "id", name) };
		bool is_inside = volume_is_in(name, p->to.group);
		bool goes = takes_all_volumes(p) ? is_inside : dom_lists(own, name);
		if ((!goes && !is_inside) || cstr_eq(json_str(volume, "state", ""), "TRASH") ||
		    json_at(volume, "standby_of") ||
		    (json_at(volume, "users.0") && !c->flags.dry_run))
			continue;
		if (!goes || !cstr_eq(json_str(volume, "state", ""), "READY"))
			printf("The volume %s is kept\n", name);
		else if (c->flags.dry_run)
			printf("- volume %s\n", name);
		else if (cli_volumes_run(c, &removal, -1, NULL, e) != 0)
			return e->code;
	}
	return 0;
}

/* With files, a command is about the services that they enable. */
static bool is_meant(const struct project *p, yyjson_val *app)
{
	return project_selects(p, app) &&
	       (!p->services || dom_find(p->services, project_service_of(p, app)));
}

static void plan_removal(const struct project *p, yyjson_val *app, struct dom *ids)
{
	const char *domains = json_str(app, "labels." COMPOSE_DOMAINS_LABEL, NULL);
	dom_put_text(ids, NULL, json_str(app, "id", ""));
	printf("- %s%s\n", p->prints_ids ? ids->last->text : project_service_of(p, app),
	       project_is_one_off(app) && !p->prints_ids ? " (of `run`)" : "");
	if (domains)
		(void)fprintf(stderr,
			      "Warning: a domain from a flag ends with its service; give the next "
			      "`up` --domain %s=%s\n",
			      project_service_of(p, app), domains);
}

static int delete_stored(struct project *p, const char *list, struct err *e)
{
	static const int allow[] = { 404, 0 }; /* it has none */
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = client_path(list, p->to.group, "");
	return p->is_stored && !p->cli->flags.dry_run
		       ? client_call(p->cli, DELETE, path, NULL, allow, &a, e)
		       : 0;
}

/* A release that waits for its turn would bring the services back. */
static bool has_pending_release(const struct project *p)
{
	yyjson_val *last = yyjson_arr_get_last(json_at(answer_json(&p->stored), "releases"));
	return last && !json_at(last, "ended");
}

int compose_cmd_down(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	yyjson_val *app;
	size_t i, n;
	if (c->flags.purge && c->argc > 0)
		return err_set(e, E_USAGE, "--purge is for the whole project; name no service");
	if (project_open(&p, c, NEEDS_FILES_IF_ANY, c->argc, e) != 0 ||
	    project_ask_stored(&p, false, e) != 0 ||
	    (c->flags.purge && project_require_stored(&p, e) != 0))
		return e->code;
	struct dom *own = dom_new(&p.compose.arena, DOM_LIST);
	if ((c->flags.compose.volumes &&
	     (project_survey(&p, e) != 0 || find_own_volumes(&p, own, e) != 0)) ||
	    (c->argc == 0 && has_pending_release(&p) &&
	     delete_stored(&p, COMPOSE_API "/releases", e) != 0) ||
	    project_fetch(&p, e) != 0)
		return e->code;
	struct dom *ids = dom_new(&p.compose.arena, DOM_LIST);
	yyjson_arr_foreach(p.to.apps, i, n, app) {
		bool orphan = project_is_orphan(&p, app);
		if (is_meant(&p, app) || (orphan && c->flags.compose.orphans) ||
		    (project_selects(&p, app) && project_is_one_off(app)))
			plan_removal(&p, app, ids);
		else if (project_selects(&p, app))
			(void)fprintf(stderr, "Warning: %s keeps running; remove it with %s\n",
				      project_service_of(&p, app),
				      orphan ? "--remove-orphans" : "its --profile");
	}
	if (!ids->first)
		printf("No service to remove in %s; `dcos compose ls` lists the projects\n",
		       p.to.group);
	if (c->flags.purge)
		leftovers_print(&p);
	if (!c->flags.dry_run && project_remove(&p, ids, e) != 0)
		return e->code;
	if (c->interrupted)
		return 0;
	if (ids->first && !c->flags.dry_run)
		(void)fputs("Done: the services are removed.\n", stderr);
	if (settle_volumes(&p, own, e) != 0 || !c->flags.purge)
		return e->code;
	printf("- the releases and variables of %s\n", p.to.group);
	project_print_purged_tokens(&p);
	return delete_stored(&p, COMPOSE_API "/projects", e);
}

/* The services to stop, start or restart. One-time steps count only if they are named. */
static int open_standing(struct project *p, struct cli *c, struct dom **out, struct err *e)
{
	yyjson_val *app;
	size_t i, n;
	if (project_open_running(p, c, NEEDS_FILES_IF_ANY, c->argc, e) != 0)
		return e->code;
	*out = dom_new(&p->compose.arena, DOM_LIST);
	yyjson_arr_foreach(p->to.apps, i, n, app)
		if (is_meant(p, app) && members_is_scheduled(app))
			(void)fprintf(stderr,
				      "%s keeps its schedule; `dcos compose run %s` runs it now, "
				      "and `dcos compose down %s` ends it\n",
				      project_service_of(p, app), project_service_of(p, app),
				      project_service_of(p, app));
		else if (is_meant(p, app) && !project_is_one_off(app) &&
			 (c->argc > 0 || !json_bool(app, "runOnce", false)))
			dom_put_text(*out, NULL, project_service_of(p, app));
	if (!(*out)->first)
		return err_set(e, E_NOTFOUND,
			       "the project %s has no service in the cluster; start it with `dcos "
			       "compose up`",
			       p->name);
	return 0;
}

static int scale(struct project *p, const struct dom *ids, bool on, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	struct dom *changes = dom_new(&p->compose.arena, DOM_LIST);
	const char *path =
		on ? MARATHON "/v2/apps" : project_stopping(p, MARATHON "/v2/apps?force=true");
	dom_each(ids, id) {
		const char *name = project_service_of(p, compose_find_app(&p->to, id->text));
		const struct dom *service = dom_find(p->services, name);
		double released =
			service ? 1 : MAX(json_num(project_released(p, name), "instances", 1), 1.0);
		double instances = dom_number(service, "scale",
					      dom_number(service, "deploy.replicas", released));
		struct dom *change = dom_open(changes, NULL, DOM_MAP);
		if (on && members_is_held_up(p->to.apps, compose_find_app(&p->to, id->text)))
			path = MARATHON "/v2/apps?force=true";
		dom_put_text(change, "id", id->text);
		dom_put_number(change, "instances", on ? instances : 0);
	}
	if (client_call(p->cli, PATCH, path, project_json(changes), NULL, &a, e) != 0)
		return e->code;
	return cli_deployment_wait(p->cli, json_str(answer_json(&a), "deploymentId", NULL), e);
}

/* Stops or starts those that need it, and takes them off the list. */
static int switch_services(struct project *p, struct dom *services, bool on, struct err *e)
{
	struct dom *ids = dom_new(&p->compose.arena, DOM_LIST);
	dom_each(services, name) {
		yyjson_val *app = project_app(p, name->text);
		if ((json_int(app, "instances", 0) > 0) == on)
			continue;
		dom_put_text(ids, NULL, json_str(app, "id", ""));
		dom_remove(services, name);
	}
	if (on && ids->first)
		return scale(p, ids, true, e);
	while (ids->first && !p->cli->interrupted)
		if (scale(p, project_take_dependants(p, ids), false, e) != 0)
			return e->code;
	return 0;
}

int project_stop(struct project *p, struct dom *services, struct err *e)
{
	return switch_services(p, services, false, e);
}

int compose_cmd_stop(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	struct dom *services = NULL;
	return open_standing(&p, c, &services, e) != 0 ? e->code
						       : switch_services(&p, services, false, e);
}

static int start(struct cli *c, bool also_running, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	struct dom *services = NULL;
	if (open_standing(&p, c, &services, e) != 0 || project_ask_stored(&p, false, e) != 0 ||
	    switch_services(&p, services, true, e) != 0)
		return e->code;
	dom_each(services, name)
		if (!also_running && !json_at(project_app(&p, name->text), "ended"))
			dom_remove(services, name);
		else if (json_at(project_app(&p, name->text), "files.0"))
			(void)fprintf(stderr,
				      "%s keeps the mounted files of the last `up`; run `dcos "
				      "compose up` to send changes\n",
				      name->text);
	return project_restart(&p, services, e);
}

int compose_cmd_start(struct cli *c, struct err *e)
{
	return start(c, false, e);
}

int compose_cmd_restart(struct cli *c, struct err *e)
{
	return start(c, true, e);
}
