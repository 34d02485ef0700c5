/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Dry runs: reports what a change would do. Marathon's reply has only the steps; ours is
 * {"steps":[…],"changes":[{"id","change":"create|update|remove",
 *  "fields":[{"field":"env.A","before":…,"after":…}]}],"groupChanges":[the same for groups]}
 * A removal that destroys persistent volumes also has "removesVolumes":true.
 */
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/api/may.h"
#include "roles/master/marathon/api/out.h"
#include "roles/master/marathon/change.h"
#include "roles/master/marathon/definition/differences.h"
#include "roles/master/marathon/groups.h"

/* Returns the definition as GET shows it. */
static yyjson_doc *definition(const struct spec *s)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct jw w = jw_start(&text);
	yyjson_doc *doc = NULL;
	if (spec_is_pod(s))
		out_pod(&w, NULL, s, EMBED_VALUES);
	else
		out_spec(&w, NULL, s, EMBED_VALUES);
	(void)json_parse((const char *)text.data, text.len, &doc, NULL);
	return doc;
}

static void write_change(struct jw *w, const struct app_change *c)
{
	jw_obj(w, NULL);
	jw_str(w, "id", c->id);
	jw_str(w, "change", !c->before ? "create" : !c->after ? "remove" : "update");
	if (c->before && !c->after && c->before->volume_count > 0)
		jw_bool(w, "removesVolumes", true);
	jw_arr(w, "fields");
	if (c->before && c->after) {
		AUTO_JSON yyjson_doc *before = definition(c->before);
		AUTO_JSON yyjson_doc *after = definition(c->after);
		differences_write(w, yyjson_doc_get_root(before), yyjson_doc_get_root(after));
	}
	jw_end(w);
	jw_end(w);
}

/* Returns the group's own settings. g NULL: it has no record, so it has the defaults. */
static yyjson_doc *group_settings(const struct group *g)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct jw w = jw_start(&text);
	yyjson_doc *doc = NULL;
	jw_obj(&w, NULL);
	jw_bool(&w, "enforceRole", g && g->enforce_role);
	jw_arr(&w, "dependencies");
	for (size_t i = 0; g && i < g->dependency_count; i++)
		jw_str(&w, NULL, g->dependencies[i]);
	jw_end(&w);
	jw_end(&w);
	(void)json_parse((const char *)text.data, text.len, &doc, NULL);
	return doc;
}

/* Lists a group that is new or whose settings change. */
static void write_group_change(struct jw *w, const struct marathon *ma, const struct group *g)
{
	const struct group *old = group_find(ma, g->id);
	AUTO_JSON yyjson_doc *before = group_settings(old);
	AUTO_JSON yyjson_doc *after = group_settings(g);
	bool exists = group_exists(ma, g->id);
	if (exists && yyjson_equals(yyjson_doc_get_root(before), yyjson_doc_get_root(after)))
		return;
	jw_obj(w, NULL);
	jw_str(w, "id", g->id);
	jw_str(w, "change", exists ? "update" : "create");
	jw_arr(w, "fields");
	if (exists)
		differences_write(w, yyjson_doc_get_root(before), yyjson_doc_get_root(after));
	jw_end(w);
	jw_end(w);
}

void api_dry_run(struct change *c)
{
	struct http_req *r = c->req;
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!may_change(c)) {
		change_free(c);
		return;
	}
	if (api_refuse_clash(c) || api_refuse_circle(c) || api_refuse_claims(c) || api_refuse_room(c))
		return;
	AUTO_ARENA struct arena a = ARENA_INIT;
	size_t count;
	AUTO_FREE struct app_change *changes = change_graph(c, &a, &count);
	struct action *actions = arena_array(&r->arena, struct action, 2 * c->count + 1);
	uint32_t steps;
	size_t n = plan_make(changes, count, actions, &steps);
	jw_obj(&w, NULL);
	jw_arr(&w, "steps");
	for (uint32_t s = 0; s < steps; s++)
		plan_write_step(&w, NULL, actions, n, s);
	jw_end(&w);
	jw_arr(&w, "changes");
	for (size_t i = 0; i < c->count; i++)
		write_change(&w, &changes[i]);
	jw_end(&w);
	jw_arr(&w, "groupChanges");
	for (size_t i = 0; i < c->group_count; i++)
		if (!c->groups[i].removed)
			write_group_change(&w, c->ma, c->groups[i].group);
	jw_end(&w);
	api_warn_of_missing(c);
	api_warnings(&w, c);
	jw_end(&w);
	change_free(c);
	http_reply_json(r, 200, &out);
}
