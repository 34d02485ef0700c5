/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/projects/layer_survey.h"

#include "net/base/array.h"
#include "net/base/parse.h"
#include "net/dom_json.h"
#include "net/protobuf/pb_json_volume.h"
#include "net/protobuf/pb_util.h"
#include "roles/data/volume_names.h"
#include "roles/master/marathon/groups.h"
#include "roles/master/marathon/kept_files.h"
#include "roles/master/mesos/explain.h"
#include "roles/master/mesos/volumes.h"
#include "roles/master/volume_index/volume_index.h"

#define ANSWER_US (5 * SEC) /* a server that hangs must not hold up the repair */

/* These two are in the request's arena. */
struct project_survey {
	struct master *master;
	struct http_req *req;
	const char *project;
	struct dom *answer;
	struct list calls; /* those without an answer */
	struct loop_timer deadline;
};

struct survey_call {
	struct list link;
	struct project_survey *survey;
	const char *agent_id;
	volume_Ask ask;
	pb_size_t app_cap;
	struct rpc_call call;
};

static void note_unseen(const struct survey_call *c, const char *why)
{
	for (size_t i = 0; i < c->ask.apps_count; i++)
		dom_put_text(dom_find(c->survey->answer, "unseen"), c->ask.apps[i], why);
}

static void survey_stop(struct http_req *r)
{
	struct project_survey *s = r->user;
	loop_timer_stop(&s->deadline);
	while (!list_empty(&s->calls)) {
		struct survey_call *c = list_entry(list_pop(&s->calls), struct survey_call, link);
		rpc_call_cancel(&c->call);
		note_unseen(c, "its server has not answered in time");
	}
}

static struct dom *add_layer(struct project_survey *s, const char *agent_id,
			     const volume_Layer *layer)
{
	const struct agent_volumes *has = volume_index_report(s->master->volumes, agent_id);
	struct arena *a = &s->req->arena;
	AUTO_BUF struct buf text = BUF_INIT;
	yyjson_val *json = NULL;
	(void)pb_json_write(&text, &volume_Layer_json, layer); /* far below the buffer's limit */
	if (json_parse_in(a, buf_view(&text), &json, NULL) != 0)
		return dom_new(a, DOM_MAP);
	struct dom *row = dom_put(dom_find(s->answer, "layers"), NULL, dom_json_read(a, json));
	dom_put_text(row, "agent_id", arena_strdup(a, agent_id));
	if (has && has->report.total_bytes > 0)
		dom_put_number(row, "free_bytes", (double)has->report.free_bytes);
	return row;
}

/* The last report stands in for a missing answer. */
static void survey_on_reported(void *survey, const char *agent_id, const volume_Layer *layer)
{
	struct project_survey *s = survey;
	if (!dom_find(dom_find(s->answer, "unseen"), layer->app))
		return;
	dom_each(dom_find(s->answer, "layers"), row)
		if (cstr_eq(dom_text(row, "agent_id", ""), agent_id) && !dom_true(row, "outdated"))
			return;
	dom_put_bool(add_layer(s, agent_id, layer), "outdated", true);
}

static void survey_on_deadline(struct loop_timer *t)
{
	struct project_survey *s = container_of(t, struct project_survey, deadline);
	AUTO_BUF struct buf out = BUF_INIT;
	survey_stop(s->req);
	s->req->gone = NULL;
	kept_files_each(s->master->marathon, s->project, survey_on_reported, s);
	dom_write_json(s->answer, &out);
	http_reply_json(s->req, 200, &out);
}

static void call_on_answer(struct rpc_call *call, struct str reply, const struct err *e)
{
	struct survey_call *c = container_of(call, struct survey_call, call);
	struct project_survey *s = c->survey;
	struct arena *a = &s->req->arena;
	struct err why = *e;
	volume_Report report;
	list_remove(&c->link);
	if (why.code != 0 || pb_read(a, volume_Report_fields, reply, &report, &why) != 0) {
		note_unseen(c, arena_strdup(a, why.text));
		report.layers_count = 0;
	}
	for (size_t i = 0; i < report.layers_count; i++)
		if (report.layers[i].app &&
		    !kept_files_are_left(s->master->marathon, c->agent_id, &report.layers[i]))
			(void)add_layer(s, c->agent_id, &report.layers[i]);
	if (list_empty(&s->calls))
		loop_timer_start(s->req->loop, &s->deadline, 0, survey_on_deadline);
}

static bool is_asked_for(const struct project_survey *s, const char *app_id)
{
	struct str rest = http_query(s->req, "apps"), item;
	bool found = !rest.p;
	while (!found && parse_item(&rest, &item))
		found = str_eq_c(item, app_id);
	return found && volume_is_in(app_id, s->project);
}

static struct survey_call *call_for(struct project_survey *s, const char *agent_id)
{
	list_each(&s->calls, it)
		if (cstr_eq(list_entry(it, struct survey_call, link)->agent_id, agent_id))
			return list_entry(it, struct survey_call, link);
	struct survey_call *c = arena_new(&s->req->arena, struct survey_call);
	*c = (struct survey_call){ .survey = s,
				   .agent_id = arena_strdup(&s->req->arena, agent_id),
				   .ask.verb = volume_Ask_Verb_SURVEY };
	list_push(&s->calls, &c->link);
	return c;
}

static void add_question(struct project_survey *s, const char *agent_id, const char *app_id)
{
	struct arena *a = &s->req->arena;
	if (!is_asked_for(s, app_id))
		return;
	if (!mesos_volumes_peer(s->master->mesos, agent_id) ||
	    mesos_agent_is_silent(s->master->mesos, agent_id)) {
		dom_put_text(dom_find(s->answer, "unseen"), arena_strdup(a, app_id),
			     "its server does not answer");
		return;
	}
	struct survey_call *c = call_for(s, agent_id);
	for (size_t i = 0; i < c->ask.apps_count; i++)
		if (cstr_eq(c->ask.apps[i], app_id))
			return;
	ARRAY_GROW_IN(a, c->ask.apps, c->ask.apps_count, c->app_cap, 4);
	c->ask.apps[c->ask.apps_count++] = arena_strdup(a, app_id);
}

static void survey_on_layer(void *survey, const char *agent_id, const volume_Layer *layer)
{
	add_question(survey, agent_id, layer->app);
}

void layer_survey_reply(struct master *m, struct http_req *r, const char *project)
{
	struct project_survey *s = r->user = arena_new(&r->arena, struct project_survey);
	*s = (struct project_survey){
		.master = m, .req = r, .project = project, .answer = dom_new(&r->arena, DOM_MAP)
	};
	dom_open(s->answer, "layers", DOM_LIST);
	dom_open(s->answer, "unseen", DOM_MAP);
	list_init(&s->calls);
	kept_files_each(m->marathon, project, survey_on_layer, s);
	/* The newest layers are in no report yet, and an agent of 0.6.0 reports none. */
	size_t count;
	struct app **apps = apps_within(m->marathon, &r->arena, project, &count);
	for (size_t i = 0; i < count; i++)
		for (size_t k = 0; apps[i]->spec->keeps_files && k < apps[i]->instance_count; k++)
			add_question(s, apps[i]->instances[k]->agent_id, apps[i]->id);
	list_each(&s->calls, it) {
		struct survey_call *c = list_entry(it, struct survey_call, link);
		AUTO_BUF struct buf question = BUF_INIT;
		(void)pb_write(volume_Ask_fields, &c->ask, &question, NULL); /* a few ids */
		rpc_call_start(mesos_volumes_peer(m->mesos, c->agent_id), &c->call,
			       dcos_Method_VOLUME_ASK, buf_view(&question), 0, call_on_answer);
	}
	r->gone = survey_stop;
	loop_timer_start(r->loop, &s->deadline, list_empty(&s->calls) ? 0 : ANSWER_US,
			 survey_on_deadline);
}
