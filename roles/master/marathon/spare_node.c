/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/spare_node.h"

#include "roles/master/marathon/pull_ahead.h"
#include "roles/master/mesos/maintenance.h"

#define SPARE_NODES_ASKED 3
#define SETTLED_US        MINUTE
#define GOOD_US           DAY
#define BAD_US            MINUTE

struct spare_check {
	char *config, *agent_id; /* of the app when the check began */
	size_t refusals;         /* in this round */
	unsigned failed_rounds;  /* in a row */
	int64_t due_us;          /* loop time */
	char *cause;             /* the last round found no spare node, for this reason; or NULL */
};

struct spare_search {
	struct mesos *mesos;
	const char *own_agent;
	struct agent_standing found[SPARE_NODES_ASKED];
	size_t count;
};

static void check_free(struct spare_check *c)
{
	if (!c)
		return;
	free(c->config);
	free(c->agent_id);
	free(c->cause);
	free(c);
}

/* The agent of all instances, or NULL if the app needs no check now. */
static const char *only_agent(const struct app *app)
{
	const struct spec *s = app ? app->spec : NULL;
	if (!s || (!s->image && !spec_is_pod(s)) || s->run_once || app->deployment ||
	    app->instance_count == 0)
		return NULL;
	const char *agent_id = app->instances[0]->agent_id;
	for (size_t k = 0; k < app->instance_count; k++)
		if (!instance_running(app->instances[k]) ||
		    !cstr_eq(app->instances[k]->agent_id, agent_id))
			return NULL;
	return agent_id;
}

static void follow_apps(struct spare_nodes *s, struct marathon *ma)
{
	map_each(&s->checks, entry) {
		const struct spare_check *c = entry->value;
		const struct app *app = app_find(ma, entry->key);
		const char *agent_id = only_agent(app);
		if (!agent_id || !cstr_eq(agent_id, c->agent_id) ||
		    !cstr_eq(app->spec->last_config_change_at, c->config))
			check_free(map_remove_c(&s->checks, entry->key));
	}
	map_each(&ma->apps, entry) {
		const struct app *app = entry->value;
		const char *agent_id = only_agent(app);
		if (!agent_id || map_find_c(&s->checks, app->id))
			continue;
		struct spare_check *c = xcalloc(1, sizeof(*c));
		c->config = xstrdup(app->spec->last_config_change_at);
		c->agent_id = xstrdup(agent_id);
		c->due_us = loop_now_us(ma->loop) + SETTLED_US;
		(void)map_put_c(&s->checks, app->id, c);
	}
}

/* A node that is full today still counts, as does one that lacks the app's volumes. */
static void consider(void *arg, const mesos_v1_AgentInfo *info,
		     const struct resources *free_ UNUSED, unsigned why)
{
	const unsigned never =
		1u << REJECT_ROLE | 1u << REJECT_CONSTRAINT | 1u << REJECT_MAINTENANCE;
	struct spare_search *s = arg;
	const char *id = info->id ? info->id->value : NULL;
	if (s->count < SPARE_NODES_ASKED && id && !(why & never) && !cstr_eq(id, s->own_agent) &&
	    mesos_standing(s->mesos, id, &s->found[s->count]) && s->found[s->count].connected)
		s->count++;
}

static void end_round(struct spare_check *c, int64_t due_us, char *cause)
{
	free(c->cause);
	c->cause = cause;
	c->refusals = c->failed_rounds = 0;
	c->due_us = due_us;
}

/* One failed round may be a passing fault of the registry. The pause grows, to spare the registry. */
static void fail_round(struct spare_check *c, int64_t now_us, const char *host, const struct err *e)
{
	const unsigned failed = c->failed_rounds + 1;
	end_round(c, now_us + MIN(failed * BAD_US, HOUR),
		  failed < 2 ? NULL
			     : xasprintf("only the server that runs it can get its image, so it "
					 "would not survive that server; on %s: %s",
					 host, e->text));
	c->failed_rounds = failed;
}

static void check_step(struct spare_check *c, struct app *app)
{
	const int64_t now_us = loop_now_us(app->ma->loop);
	struct spare_search spare = { .mesos = app->ma->master->mesos, .own_agent = c->agent_id };
	struct err e = { 0 };
	(void)survey_each(app, consider, &spare);
	if (c->refusals >=
	    spare.count) { /* the node that would be next has gone, or none is there */
		end_round(c, now_us + BAD_US, NULL);
		return;
	}
	const struct agent_standing *asked = &spare.found[c->refusals];
	int rc = pull_ahead_look(app, asked->id, &e);
	if (rc == 0)
		end_round(c, now_us + GOOD_US, NULL);
	else if (rc != PULL_GOES_ON && ++c->refusals == spare.count)
		fail_round(c, now_us, asked->host, &e);
}

void spare_nodes_step(struct spare_nodes *s, struct master *m)
{
	struct spare_check *next = NULL;
	const char *app_id = NULL;
	follow_apps(s, m->marathon);
	map_each(&s->checks, entry) {
		struct spare_check *c = entry->value;
		if (c->due_us <= loop_now_us(m->node.loop) && (!next || c->due_us < next->due_us)) {
			next = c;
			app_id = entry->key;
		}
	}
	if (next)
		check_step(next, app_find(m->marathon, app_id));
}

void spare_nodes_find_problems(const struct spare_nodes *s, struct problem_list *l)
{
	map_each(&s->checks, entry) {
		const struct spare_check *c = entry->value;
		if (c->cause)
			(void)problems_add(l, PROBLEM_IMAGE_ONE_NODE, entry->key, "%s", c->cause);
	}
}

void spare_nodes_fini(struct spare_nodes *s)
{
	map_each(&s->checks, entry)
		check_free(entry->value);
	map_fini(&s->checks);
}
