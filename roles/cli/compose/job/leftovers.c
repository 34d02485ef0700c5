/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/job/leftovers.h"

#include "net/dom_json.h"
#include "roles/compose/release/survey.h"

/* An empty map if the cluster refuses the question. */
static struct dom *ask(struct project *p, const char *path)
{
	AUTO_ANSWER struct answer a = { 0 };
	const int rc = client_get(p->cli, path, &a, &(struct err){ 0 });
	return dom_json_read(&p->facts, rc == 0 ? answer_json(&a) : NULL);
}

static void tell_git(struct project_work *w, struct project *p)
{
	AUTO_FREE char *path = client_path("/dcos/v1/git/projects", p->to.group, "");
	const struct dom *git = ask(p, path);
	if (dom_find(git, "repository"))
		work_tell(w, "deleted", "repository", "- the following of %s",
			  dom_text(git, "repository.url", ""));
	dom_each(dom_find(git, "standIns"), file)
		work_tell(w, "deleted", file->key, "- the stored file %s", file->key);
	dom_each(dom_find(git, "deployments"), row)
		if (dom_find(row, "host"))
			work_tell(w, "deleted", dom_text(row, "branch", ""),
				  "- the preview of %s, with its volumes",
				  dom_text(row, "branch", ""));
}

/* A map from the name of each network of the project to one of its services there. */
static struct dom *own_networks(struct project *p)
{
	struct dom *networks = dom_new(&p->facts, DOM_MAP);
	yyjson_val *app, *network;
	size_t i, n, k, m;
	yyjson_arr_foreach(p->to.apps, i, n, app)
		yyjson_arr_foreach(json_at(app, "networks"), k, m, network)
			if (json_str(network, "name", "")[0] == '/')
				dom_put_text(networks, json_str(network, "name", ""),
					     project_service_of(p, app));
	return networks;
}

static void tell_neighbour(struct project_work *w, struct project *p, const struct dom *app,
			   const struct dom *networks)
{
	const char *id = dom_text(app, "id", ""),
		   *package = dom_text(app, "labels.DCOS_PACKAGE_NAME", NULL);
	const bool is_inside = cstr_eq(compose_path(&p->compose, id, ".."), p->to.group);
	if (is_inside && package)
		work_tell(
			w, "left-running", id,
			"The package %s stays, with its data and secrets; `dcos package uninstall "
			"%s --app-id %s` removes it",
			id, package, id);
	dom_each(is_inside ? NULL : dom_find(app, "networks"), network) {
		const struct dom *shared = dom_find(networks, dom_text(network, "name", ""));
		if (shared)
			work_warn(
				w, "cut-off", id,
				arena_printf(w->arena,
					     "%s stays, and no longer reaches %s in the network %s",
					     id, shared->text, shared->key),
				NULL);
	}
}

void leftovers_tell(struct project_work *w, struct project *p)
{
	const char *parent =
		compose_survey_quote(&p->facts, compose_path(&p->compose, p->to.group, ".."));
	const struct dom *networks = own_networks(p);
	tell_git(w, p);
	dom_each(dom_find(ask(p, arena_printf(&p->facts, MARATHON "/v2/apps?id=%s", parent)),
			  "apps"),
		 app)
		tell_neighbour(w, p, app, networks);
}

void leftovers_tell_tokens(struct project_work *w, struct project *p)
{
	AUTO_FREE char *path = client_path(COMPOSE_API "/tokens", p->to.group, "");
	dom_each(dom_find(ask(p, path), "tokens"), token)
		work_tell(w, "deleted", dom_text(token, "name", ""), "- the deploy token %s",
			  dom_text(token, "name", ""));
}
