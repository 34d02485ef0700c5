/* SPDX-License-Identifier: Apache-2.0 */
/*
 * GET /v2/drain?agent=ID tells what a drain of the agent would do, or still has to do. `short` lists
 * the apps that have too few serving instances. POST forces a drain that has begun.
 */
#include "roles/master/marathon/drain.h"

#include "roles/master/marathon/api/api_int.h"
#include "roles/master/marathon/waiting.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/quorum/quorum.h"

static void write_short(struct jw *w, const struct marathon *ma)
{
	jw_obj(w, "short");
	map_each(&ma->apps, entry) {
		const struct app *app = entry->value;
		if (!app->spec || drain_serving(app) >= app_wanted(app))
			continue;
		jw_obj(w, app->id);
		jw_int(w, "serving", drain_serving(app));
		out_waiting(w, app);
		jw_end(w);
	}
	jw_end(w);
}

/* A server's edge is no task, so the drain itself does not wait for the balancers in front of it. */
static bool gives_notice(const struct marathon *ma, const struct agent_standing *agent)
{
	struct quorum_master all[STORE_MEMBERS_MAX];
	if (!ma->master->config.edge_dir ||
	    loop_unix_us(ma->loop) - agent->since_us >= DEPARTURE_NOTICE_US)
		return false;
	size_t count = quorum_masters(ma->master->quorum, all);
	for (size_t i = 0; i < count; i++)
		if (cstr_eq(all[i].host, agent->ip))
			return true;
	return false;
}

void api_drain(struct http_req *r)
{
	struct marathon *ma = api_begin_action(r);
	struct str id = http_query(r, "agent");
	if (!ma)
		return;
	if (id.len == 0) {
		api_message(r, 400, "the agent is missing; add ?agent=ID");
		return;
	}
	struct drain_plan p = drain_plan_of(ma, &r->arena, arena_str(&r->arena, id));
	struct agent_standing agent;
	(void)mesos_standing(ma->master->mesos, p.agent_id, &agent);
	for (size_t i = 0; r->method == POST && agent.draining && i < p.count; i++)
		drain_force(&p.rows[i], true);

	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	drain_plan_write(&w, ma, &p);
	write_short(&w, ma);
	jw_bool(&w, "givesNotice", gives_notice(ma, &agent));
	jw_end(&w);
	http_reply_json(r, 200, &out);
}
