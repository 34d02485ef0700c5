/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose up`. */
#include <stdio.h>

#include "net/base/parse.h"
#include "roles/cli/compose/prepare.h"
#include "roles/compose/load/model.h"

static int apply_scale(struct project *p, struct err *e)
{
	for (struct str rest = str_of(p->cli->flags.compose.scale), item;
	     parse_item(&rest, &item);) {
		struct str count = item;
		struct dom *service =
			dom_find(p->services, arena_str(&p->compose.arena, str_cut(&count, '=')));
		uint64_t instances;
		if (!service || !str_u64(count, &instances))
			return err_set(e, E_USAGE,
				       "--scale takes one of the project's services and a number, "
				       "as in web=3, not '" STR_FMT "'",
				       STR_ARG(item));
		dom_put_number(service, "scale", (double)instances);
	}
	return 0;
}

static void drop_running(struct project *p, struct dom *apps)
{
	dom_each(apps, app)
		if (json_int(compose_find_app(&p->to, dom_text(app, "id", "")), "instances", 0) > 0)
			dom_remove(apps, app);
}

/* The sites that these apps ask of the edge: a map from HOST[/PATH] to an id. */
static struct dom *sites_of(const struct dom *apps)
{
	struct dom *sites = dom_new(apps->arena, DOM_MAP);
	dom_each(apps, app)
		dom_each(dom_find(app, "labels"), label) {
			if (!cstr_starts(label->key, "HAPROXY_") ||
			    !str_ends(str_of(label->key), STR("_VHOST")))
				continue;
			AUTO_FREE char *path =
				xasprintf("labels.%.*sPATH",
					  (int)(strlen(label->key) - strlen("VHOST")), label->key);
			for (struct str rest = str_of(label->text), host; parse_item(&rest, &host);)
				dom_put_text(sites,
					     arena_printf(sites->arena, STR_FMT "%s", STR_ARG(host),
							  dom_text(app, path, "")),
					     dom_text(app, "id", ""));
		}
	return sites;
}

static void add_labels_of(struct dom *apps, yyjson_val *app)
{
	struct dom *copy = dom_open(apps, NULL, DOM_MAP),
		   *labels = dom_open(copy, "labels", DOM_MAP);
	yyjson_val *key, *value;
	size_t i, n;
	dom_put_text(copy, "id", json_str(app, "id", ""));
	yyjson_obj_foreach(json_at(app, "labels"), i, n, key, value)
		dom_put_text(labels, yyjson_get_str(key), yyjson_get_str(value));
}

/* An administrator may give two apps one name, but the edge serves only one of them. */
static int check_sites_are_free(struct project *p, const struct dom *sites, struct err *e)
{
	AUTO_ANSWER struct answer exposed = { 0 };
	struct dom *others = dom_new(sites->arena, DOM_LIST);
	yyjson_val *app;
	size_t i, n;
	if (!sites->first || p->cli->flags.force)
		return 0;
	if (client_get(p->cli, MARATHON "/v2/apps?label=HAPROXY_0_VHOST", &exposed, e) != 0)
		return e->code;
	yyjson_arr_foreach(json_at(answer_json(&exposed), "apps"), i, n, app)
		if (!project_service_of(p, app) && !json_at(app, "labels.HAPROXY_0_CANARY"))
			add_labels_of(others, app);
	dom_each(sites_of(others), taken)
		if (dom_find(sites, taken->key))
			return err_set(e, E_CONFLICT,
				       "the app %s has the name %s already; take it from that app, "
				       "or add --force",
				       taken->text, taken->key);
	return 0;
}

int project_up(struct project *p, struct err *e)
{
	if (project_find_images(p, e) != 0)
		return e->code;
	/* A refusal should come before a long build. */
	struct dom *group = compose_translate(&p->compose, &p->to);
	if (project_report(p, e) != 0)
		return e->code;
	if (p->to.images->first) {
		if (project_build_images(p, e) != 0 || project_fetch(p, e) != 0)
			return e->code;
		group = compose_translate(&p->compose, &p->to);
	}
	if (p->cli->flags.compose.no_recreate)
		drop_running(p, dom_find(group, "apps"));
	if (project_report(p, e) != 0)
		return e->code;

	const struct dom *sites = sites_of(dom_find(group, "apps"));
	if (check_sites_are_free(p, sites, e) != 0 || project_deploy(p, group, e) != 0)
		return e->code;
	dom_each(p->cli->interrupted || p->cli->flags.dry_run ? NULL : sites, site)
		printf("%s is at %s; `dcos domain list` shows its certificate\n", site->text,
		       site->key);
	return 0;
}

static int attach(struct project *p, struct err *e)
{
	struct cli *c = p->cli;
	bool all = !p->named->first;
	dom_each(p->services, service)
		if (all && !cstr_eq(dom_text(service, "attach", ""), "false"))
			dom_put_text(p->named, NULL, service->key);
	if (!p->named->first)
		return 0;
	(void)fflush(stdout);
	(void)fputs("Following the logs. Ctrl-C leaves the services running; -d skips this.\n",
		    stderr);
	c->flags.follow = true;
	return project_fetch(p, e) != 0 ? e->code : project_print_logs(p, e);
}

int compose_cmd_up(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	const struct cli_flags *f = &c->flags;
	if (f->compose.recreate && f->compose.no_recreate)
		return err_set(e, E_USAGE, "give either --force-recreate or --no-recreate");
	if (project_open(&p, c, NEEDS_FILES, c->argc, e) != 0 || apply_scale(&p, e) != 0)
		return e->code;
	struct dom *wanted = dom_copy(p.named);
	if (!f->compose.no_deps)
		compose_model_add_needed(&p.compose, wanted);
	p.to.services = wanted->first ? wanted : NULL;
	if (project_survey(&p, e) != 0 || prepare_and_up(&p, e) != 0)
		return e->code;
	return f->compose.detach || f->wait || f->dry_run || c->interrupted ? 0 : attach(&p, e);
}
