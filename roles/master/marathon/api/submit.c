/* SPDX-License-Identifier: Apache-2.0 */
/* Checks, starts and answers a request's change of apps. */
#include "net/http/unknown.h"
#include "roles/compose/translate/target.h"
#include "roles/master/claims/claims.h"
#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/api/may.h"
#include "roles/master/marathon/change.h"

struct change *api_change_new(struct http_req *r, const struct faults *twice)
{
	struct change *c = change_new(r->arg, r);
	change_warn(c, twice);
	return c;
}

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

static bool read_grace(struct change *c)
{
	struct str given = http_query(c->req, "gracePeriodSeconds");
	c->has_grace = given.p != NULL;
	return !given.p || (str_i64(given, &c->grace_s) && c->grace_s >= 0 && c->grace_s <= DAY / SEC);
}

static void warn_of_parameters(struct change *c)
{
	static const char *const known[] = { "dialect", "dryRun", "embed", "force", "gracePeriodSeconds", "host",
					     "allMissing", "alsoFor", "managedBy", "partialUpdate", "prune", "resumeFiles", "scale",
					     "thenCreate", "usualReach", "wipe", NULL };
	struct err e = { 0 };
	if (unknown_parameter(c->req->query, known, &e) != 0)
		change_warn(c, &(struct faults){ .warnings = { e.text }, .warning_count = 1 });
}

static bool is_one_off(struct arena *a, const struct spec *s)
{
	yyjson_val *app = NULL;
	return json_parse_in(a, str_of(s->json), &app, NULL) == 0 && json_at(app, "labels." COMPOSE_RUN_LABEL);
}

/* Every client's `stop` and `down` pass here, and cancel automatic work on their project. */
static void announce_halts(const struct change *c)
{
	struct master *m = c->ma->master;
	if (!c->req || !m->claims || claims_of_request(m, c->req))
		return;
	for (const struct change_row *row = c->rows; row < c->rows + c->count; row++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		const struct app *app = app_find(c->ma, row->id);
		if (!app || !app->spec || (row->after && (row->after->instances > 0 || app->spec->instances == 0)))
			continue;
		const bool may_finish = app->spec->may_end && app->spec->instances > 0;
		if ((!may_finish && list_empty(&m->claims->claims)) || is_one_off(&a, app->spec))
			continue;
		board_halt(m->claims, path_parent(&a, row->id), arena_printf(&a, "the stop of %s", row->id), row->id);
		if (may_finish && c->ma->on_halt)
			c->ma->on_halt(m, row->id, app_ended(app) > 0 && app->ends.exit_code == 0 && app->instance_count == 0);
	}
}

void api_change(struct change *c, bool force, void (*done)(struct change *c, const struct err *e))
{
	struct http_req *r = c->req;
	struct marathon *ma = c->ma;
	AUTO_BUF struct buf deployments = BUF_INIT;
	if (r)
		warn_of_parameters(c);
	if (r && !read_grace(c)) {
		change_free(c);
		api_message(r, 400, "gracePeriodSeconds must be a number from 0 to 86400");
	} else if (r && api_is_dry_run(r)) {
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
		if (r)
			api_warn_of_missing(c);
		announce_halts(c);
		change_start(c, done);
	}
}
