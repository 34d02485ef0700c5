/* SPDX-License-Identifier: Apache-2.0 */
/* The routes' work on a project's production file (model/production.h), apart from changing it. */
#include "roles/master/git/git_int.h"
#include "roles/master/git/model/production.h"
#include "roles/master/projects/inputs.h"
#include "roles/node/access/access.h"

static void put_list(struct dom *out, const char *key, const struct dom *list)
{
	struct dom *copy = dom_put(out, key, dom_new(out->arena, DOM_LIST));
	dom_each(list, item)
		dom_put_text(copy, NULL, item->text);
}

/* Until a push has noted its source, the last release tells which files the project uses. */
static const struct dom *last_source(const struct git_project *p, struct arena *a)
{
	if (dom_at(p->record, "state.source"))
		return dom_at(p->record, "state.source");
	yyjson_val *inputs = projects_inputs(p->git->master->projects, p->id, a);
	if (!inputs && !dom_find(git_agenda_row(p->record, p->id), "deployed"))
		return NULL;
	struct dom *source = dom_new(a, DOM_MAP);
	dom_put_bool(source, "whole", json_bool(inputs, "dockerfile", false));
	put_list(source, "files", dom_json_read(a, json_at(inputs, "composeFiles")));
	put_list(source, "profiles", dom_json_read(a, json_at(inputs, "activeProfiles")));
	return source;
}

struct dom *git_production_describe(const struct git_project *p, struct arena *a)
{
	const struct dom *settings = dom_find(p->record, "settings"), *last = last_source(p, a);
	const struct dom *edited = dom_find(settings, "production"),
			 *files = dom_find(settings, "files");
	const bool is_lone = dom_find(settings, "dockerfile") || dom_find(settings, "recipe");
	const bool is_named = edited || dom_first(files) || is_lone;
	const bool is_whole = is_named ? dom_true(edited, "whole") || (!edited && is_lone)
			      : last   ? dom_true(last, "whole")
				       : production_setting_of_dockerfile(settings) != NULL;
	const char *text = production_text(a, settings, is_whole);
	struct dom *out = dom_new(a, DOM_MAP);
	dom_put_text(out, "text", text);
	dom_put_text(out, "version", production_version(a, text));
	dom_put_bool(out, "whole", is_whole);
	dom_put_bool(out, "edited", edited);
	dom_put_bool(out, "chosen", is_named || last || is_whole);
	put_list(out, "editors", dom_find(p->record, "editors"));
	put_list(out, "files",
		 is_whole           ? NULL
		 : dom_first(files) ? files
				    : dom_find(last, "files"));
	put_list(out, "profiles",
		 dom_find(dom_find(settings, "profiles") ? settings : last, "profiles"));
	return out;
}

/* The look settles the row of a job that died. */
static void apply_on_ended(void *arg, const struct err *outcome, bool again UNUSED)
{
	struct git_project *p = arg;
	p->pushes--;
	p->is_applying = false;
	p->apply_trouble = *outcome;
	if (outcome->code != 0)
		git_look_soon(p);
}

int git_production_apply(struct git_project *p, struct http_req *r, struct err *e)
{
	const struct str token = access_token(r, &(bool){ false });
	const struct git_order order = {
		.project = p,
		.verb = http_query_bool(r, "force", false) ? "force"
			: http_query_bool(r, "yes", false) ? "accept"
							   : "apply",
		.token = token.p ? arena_str(&r->arena, token) : NULL,
		.io_fd = -1,
		.ended = apply_on_ended,
		.arg = p,
	};
	if (p->is_applying)
		return err_set(e, E_CONFLICT,
			       "another deployment is in progress; try again when it has ended");
	if (git_jobs_admit_push(p, e) != 0 || git_jobs_start(&order, e) != 0)
		return e->code;
	p->pushes++;
	p->is_applying = true;
	p->apply_trouble.code = 0;
	return 0;
}
