/* SPDX-License-Identifier: Apache-2.0 */
/* Checks, starts and answers a request's change of apps. */
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/api/may.h"
#include "roles/master/marathon/change.h"
#include "roles/master/marathon/groups.h"

void api_deployed(struct change *c, const struct err *e)
{
	struct http_req *r = c->req;
	struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!r)
		return;
	if (e->code != 0) {
		http_reply_err(r, e);
		return;
	}
	jw_obj(&w, NULL);
	jw_str(&w, "version", c->version);
	jw_str(&w, "deploymentId", c->deployment_id);
	api_warnings(&w, c);
	jw_end(&w);
	http_set_header(r, "Marathon-Deployment-Id", "%s", c->deployment_id);
	http_reply_json(r, c->created ? 201 : 200, &out);
}

/* Whether the change would create a dependency cycle, which is written to *out. */
static bool has_circle(const struct change *c, struct buf *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	size_t count;
	AUTO_FREE struct app_change *all = change_graph(c, &a, &count);
	return plan_circle(all, count, out);
}

bool api_refuse_circle(struct change *c)
{
	struct http_req *r = c->req;
	AUTO_BUF struct buf circle = BUF_INIT;
	struct faults f = { .arena = r ? &r->arena : NULL };
	if (!r || !has_circle(c, &circle))
		return false;
	change_free(c);
	fault_add_plain(&f, "/", "Dependency graph has cyclic dependencies.",
			arena_printf(&r->arena, "apps depend on each other in a circle: %s", buf_cstr(&circle)));
	api_faults(r, &f);
	return true;
}

#define DEPENDENCIES_LOOKED_UP 100      /* per change: each lookup may scan all apps */

void api_warn_of_missing(struct change *c)
{
	struct map coming = { 0 };
	size_t looked_up = 0;
	for (size_t i = 0; i < c->count; i++)
		(void)map_put_c(&coming, c->rows[i].id, c);
	for (size_t i = 0; i < c->count; i++) {
		const struct spec *s = c->rows[i].after;
		struct faults f = { .arena = &c->req->arena, .id = c->rows[i].id };
		for (size_t k = 0; s && k < s->dependency_count && looked_up < DEPENDENCIES_LOOKED_UP; k++) {
			const struct app *app = app_find(c->ma, s->dependencies[k]);
			if ((app && app->spec) || map_find_c(&coming, s->dependencies[k]))
				continue;
			looked_up++;
			bool in_change = false;      /* a group that this change adds apps to */
			for (size_t m = 0; m < c->count && !in_change; m++)
				in_change = path_within(c->rows[m].id, s->dependencies[k]);
			if (!in_change && !group_exists(c->ma, s->dependencies[k]))
				fault_warn(&f, "depends on %s, which does not exist", s->dependencies[k]);
		}
		change_warn(c, &f);
	}
	map_fini(&coming);
}

void api_change(struct change *c, bool force, void (*done)(struct change *c, const struct err *e))
{
	struct http_req *r = c->req;
	struct marathon *ma = c->ma;
	AUTO_BUF struct buf deployments = BUF_INIT;
	if (r && api_is_dry_run(r)) {
		api_dry_run(c);
	} else if (r && !may_change(c)) {
		change_free(c);
	} else if (change_must_wait(c)) {
		change_free(c);
		request_park(ma, r);
	} else if (api_refuse_clash(c) || api_refuse_circle(c) || api_refuse_claims(c) || api_refuse_room(c)) {
		return;
	} else if (!force && change_conflicts(c, &deployments)) {
		change_free(c);
		api_locked(r, &deployments);
	} else {
		if (r) {
			api_warn_of_missing(c);
			api_warn_of_twice(c);
		}
		change_start(c, done);
	}
}
