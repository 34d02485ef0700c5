/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/explain/explain.h"

#include "net/json.h"
#include "roles/master/iam/iam.h"
#include "roles/master/quorum/at_leader.h"
#include "roles/master/marathon/marathon.h"
#include "roles/master/mesos/mesos.h"
#include "roles/master/metronome/metronome.h"

#define MESOS "dcos:adminrouter:ops:mesos"

/* Whether the client may see `id` as an app or as one of an app's tasks. */
static bool sees_app(const struct master *m, struct http_req *r, const char *id, const char *app)
{
	return marathon_shows(m->marathon, r, app) ||
	       (strchr(id, '.') && marathon_shows(m->marathon, r, id));
}

/* Whether `id` is a task of a job that the client may see. */
static bool sees_run(const struct master *m, struct http_req *r, const char *id)
{
	const char *run = permission_app_of_task(&r->arena, str_of(id));
	return run && permission_app_is_run(run) &&
	       access_sees(iam_door(m->iam, IAM_METRONOME), r,
			   arena_printf(&r->arena, PERMISSION_JOBS ":%s", run), MAY_READ);
}

/* Unlike the other subjects, a group needs Marathon's permission, because it lists its apps. */
static bool explain_group(struct master *m, struct http_req *r, struct str path, struct jw *w)
{
	path.len -= path.len > 1 && str_ends(path, STR("/"));
	const char *group = arena_str(&r->arena, path);
	return marathon_shows(m->marathon, r, group) &&
	       marathon_explain_group(m->marathon, group, &r->arena, w);
}

/*
 * As everywhere in `dcos`, an app's leading slash is optional. Task IDs contain a dot. Apps and
 * jobs need their own permissions; anything else needs full access to Mesos.
 */
static void answer(struct master *m, struct http_req *r, const char *id)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	const struct access_door *door = iam_door(m->iam, IAM_ADMINROUTER);
	const char *app = arena_printf(&r->arena, "/%s", id + (id[0] == '/'));
	bool job = metronome_shows(m->metronome, r, id), run = sees_run(m, r, id);
	bool own = sees_app(m, r, id, app);
	if (!job && !run && !own && !access_permits(door, r, MESOS, MAY_FULL))
		return;
	bool shown = (own || access_sees(door, r, MESOS, MAY_FULL)) &&
		     !marathon_hides(m->marathon, r, id);
	if (((shown || run) && mesos_explain(m->mesos, id, &r->arena, &w)) ||
	    (shown && marathon_explain(m->marathon, app, r, &w)) ||
	    (job && metronome_explain(m->metronome, id, &r->arena, &w)) ||
	    (shown && explain_group(m, r, str_of(app), &w)))
		http_reply_json(r, 200, &out);
	else
		http_reply_text(r, 404,
				"'%s' is not a known app, task, framework or job; `dcos task "
				"--all`, `dcos marathon app list` and `dcos job list` list them",
				id);
}

static void get_explain(struct http_req *r)
{
	struct master *m = r->arg;
	struct str id = http_query(r, "id");
	if (!id.p || id.len == 0)
		http_reply_text(r, 400, "missing ?id=: specify an app, task, framework or job");
	else if (at_leader(m, r, get_explain))
		answer(m, r, arena_str(&r->arena, id));
}

const struct route explain_routes[] = {
	/* method  path                handler      permission                    body  help */
	{ GET,     "/dcos/v1/explain", get_explain, "login",                     0,    "Explain the state of an app, task, framework or job. ?id=" },
	ROUTE_END,
};
