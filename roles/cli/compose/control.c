/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose down`, `stop`, `start` and `restart`. */
#include <stdio.h>

#include "roles/cli/compose/project_int.h"
#include "roles/cli/progress.h"
#include "roles/cli/volumes.h"

/* As in Docker, that includes neither external volumes nor relative directories. */
static bool is_own_volume(struct project *p, const struct dom *service, const char *name)
{
	struct compose *c = &p->compose;
	const char *id = compose_id(c, p->to.group, service->key);
	dom_each(dom_find(service, "volumes"), mount) {
		const struct dom *declared =
			dom_find(dom_find(c->model, "volumes"), dom_text(mount, "source", NULL));
		const char *target = compose_path(c, "/", dom_text(mount, "target", ""));
		if (cstr_eq(name, declared ? compose_volume_name(c, &p->to, declared)
					   : compose_volume_for(c, id, target + 1)))
			return !dom_true(declared, "external");
	}
	return cstr_starts(name, id) && cstr_eq(name + strlen(id), COMPOSE_IMAGE_VOLUME);
}

static bool goes_with_services(struct project *p, const char *volume)
{
	dom_each(p->cli->flags.compose.volumes ? p->services : NULL, service)
		if ((!p->named->first || dom_lists(p->named, service->key)) &&
		    is_own_volume(p, service, volume))
			return true;
	return false;
}

static int settle_volumes(struct project *p, struct err *e)
{
	struct cli *c = p->cli;
	yyjson_val *volume;
	size_t i, n;
	if (project_survey(p, e) != 0)
		return e->code;
	yyjson_arr_foreach(p->to.volumes, i, n, volume) {
		const char *name = json_str(volume, "name", "");
		const volume_Operation removal = { .type = volume_Operation_Type_REMOVE,
						   .volume = (char *)name };
		bool goes = goes_with_services(p, name);
		if ((!goes && !cstr_eq(compose_path(&p->compose, name, ".."), p->to.group)) ||
		    cstr_eq(json_str(volume, "state", ""), "TRASH") ||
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
	printf("- %s\n", dom_put_text(ids, NULL, json_str(app, "id", ""))->text);
	if (domains)
		(void)fprintf(stderr,
			      "Warning: a domain from a flag ends with its service; give the next "
			      "`up` --domain %s=%s\n",
			      project_service_of(p, app), domains);
}

int compose_cmd_down(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	yyjson_val *app;
	size_t i, n;
	if (project_open(&p, c, c->flags.compose.volumes ? NEEDS_FILES : NEEDS_FILES_IF_ANY,
			 c->argc, e) != 0 ||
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
	if (!c->flags.dry_run && project_remove(&p, ids, e) != 0)
		return e->code;
	if (c->interrupted)
		return 0;
	if (ids->first && !c->flags.dry_run)
		(void)fputs("Done: the services are removed.\n", stderr);
	return settle_volumes(&p, e);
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
		if (is_meant(p, app) && !project_is_one_off(app) &&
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
		const struct dom *service = dom_find(
			p->services, project_service_of(p, compose_find_app(&p->to, id->text)));
		double instances =
			dom_number(service, "scale", dom_number(service, "deploy.replicas", 1));
		struct dom *change = dom_open(changes, NULL, DOM_MAP);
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
	if (open_standing(&p, c, &services, e) != 0 || switch_services(&p, services, true, e) != 0)
		return e->code;
	dom_each(services, name)
		if (!also_running && !json_at(project_app(&p, name->text), "ended"))
			dom_remove(services, name);
		else if (json_at(project_app(&p, name->text), "files.0"))
			(void)fprintf(stderr,
				      "%s keeps the mounted files of the last `up`; run `dcos "
				      "compose up` to send changes\n",
				      name->text);
	return project_restart(&p, services, NULL, e);
}

int compose_cmd_start(struct cli *c, struct err *e)
{
	return start(c, false, e);
}

int compose_cmd_restart(struct cli *c, struct err *e)
{
	return start(c, true, e);
}
