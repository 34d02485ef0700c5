/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos task` and other clients look up tasks in Mesos' /state, which DC/OS filters by the user's
 * permissions: those for apps and jobs, and dcos:mesos:master:{framework:role,task:app_id}. View
 * rows are keyed by task id, which names the app, so other apps' rows are skipped without decoding.
 */
#include "roles/master/mesos/api/apps_state.h"

#include "proto/cluster.pb.h"
#include "roles/master/iam/iam.h"
#include "roles/master/mesos/api/operator_int.h"
#include "roles/master/mesos/api/sight.h"
#include "roles/master/mesos/api/state_json.h"
#include "roles/master/mesos/mesos_int.h"
#include "roles/mesos/conversion.h"
#include "roles/mesos/hidden.h"
#include "roles/mesos/secrets.h"
#include "roles/mesos/v1_shapes.h"

#define FRAMEWORKS MASTER_RID("framework:role")
#define TASKS MASTER_RID("task:app_id")
#define EXECUTORS MASTER_RID("executor:app_id")

struct framework_tasks {
	dcos_ViewFramework row;
	bool listed;                     /* the user may see it, or one of its tasks */
	struct buf lists[3];             /* JSON elements for each of list_names */
};
static const char *const list_names[] = { "tasks", "unreachable_tasks", "completed_tasks" };

struct apps_state {
	struct http_req *req;
	const struct access_door *door;
	struct kv_txn *txn;
	struct mesos_sight sight;
	bool by_space;                   /* the user has grants that may cover the tasks of other frameworks */
	struct map frameworks, agents;   /* by id: struct framework_tasks in the arena; true */
	struct map apps;                 /* cache of sees_app: &yes or &no */
	struct err err;
};

static char yes, no;

static bool sees_app(struct apps_state *s, const char *app)
{
	void *known = map_find_c(&s->apps, app);
	if (!known) {
		bool sees = access_sees_object(s->door, s->req, PERMISSION_APPS, app, MAY_READ) ||
			    access_sees_object(s->door, s->req, TASKS, app, MAY_READ) ||
			    access_sees_object(s->door, s->req, EXECUTORS, app, MAY_READ) ||
			    (permission_app_is_run(app) &&
			     access_sees_object(s->door, s->req, PERMISSION_JOBS, app, MAY_READ));
		known = sees ? &yes : &no;
		(void)map_put_c(&s->apps, app, known);
	}
	return known == &yes;
}

static bool sees_role(struct apps_state *s, const mesos_v1_FrameworkInfo *f)
{
	for (size_t i = 0; i < f->roles_count; i++)
		if (access_sees_object(s->door, s->req, FRAMEWORKS, f->roles[i], MAY_READ))
			return true;
	return f->roles_count == 0 &&
	       access_sees_object(s->door, s->req, FRAMEWORKS, f->role ? f->role : "*", MAY_READ);
}

static bool on_framework(void *arg, struct str key, struct str value)
{
	struct apps_state *s = arg;
	struct framework_tasks *f = arena_new(&s->req->arena, struct framework_tasks);
	*f = (struct framework_tasks){ .lists = { BUF_INIT, BUF_INIT, BUF_INIT } };
	if (pb_read(&s->req->arena, dcos_ViewFramework_fields, value, &f->row, &s->err) != 0)
		return false;
	f->row.pid = NULL;               /* with it, a task on the same machine could pose as the scheduler */
	f->listed = sees_role(s, f->row.info);
	if (sight_has_framework(&s->sight, f->row.info))
		(void)map_put(&s->frameworks, key, f);
	return true;
}

static void add_task(struct apps_state *s, struct framework_tasks *f, const dcos_ViewTask *t)
{
	f->listed = true;
	struct buf *list = &f->lists[t->completed ? 2 : t->state == mesos_v1_TaskState_TASK_UNREACHABLE ? 1 : 0];
	struct jw w = jw_start(list);
	if (list->len > 0)
		buf_putc(list, ',');
	state_json_task(&w, t);
	if (t->info->agent_id)
		(void)map_put_c(&s->agents, t->info->agent_id->value, &yes);
}

static bool on_task(void *arg, struct str key, struct str value)
{
	struct apps_state *s = arg;
	AUTO_ARENA struct arena a = ARENA_INIT;
	dcos_ViewTask t;
	struct framework_tasks *f = map_find(&s->frameworks, str_cut(&key, '/'));
	const char *app = key.p ? permission_app_of_task(&a, key) : NULL;
	if (!f || (app ? !sees_app(s, app) : !s->by_space))
		return true;
	if (pb_read(&a, dcos_ViewTask_fields, value, &t, &s->err) != 0)
		return false;
	hidden_in_task(t.info);
	if (t.info && (app || sees_app(s, secrets_app(&a, f->row.info, t.info))) &&
	    sight_has_task(&s->sight, f->row.info, t.info))
		add_task(s, f, &t);
	return true;
}

static void write_frameworks(struct apps_state *s, struct jw *w, bool completed)
{
	map_each(&s->frameworks, it) {
		const struct framework_tasks *f = it->value;
		if (!f->listed || f->row.has_unregistered_us != completed)
			continue;
		state_json_framework_open(w, &f->row);
		state_json_framework_full(w, &f->row);
		for (size_t i = 0; i < ARRAY_LEN(f->lists); i++) {
			jw_arr(w, list_names[i]);
			buf_str(w->out, buf_view(&f->lists[i]));
			jw_end(w);
		}
		jw_arr(w, "offers");
		jw_end(w);
		jw_arr(w, "executors");
		jw_end(w);
		jw_end(w);
	}
}

static bool read_agent(const struct apps_state *s, struct arena *a, const char *id, dcos_ViewAgent *out)
{
	struct str value;
	struct err gone;
	return view_get(s->txn, dcos_ViewTable_VIEW_AGENT, str_of(id), &value, &gone) == 0 &&
	       pb_read(a, dcos_ViewAgent_fields, value, out, &gone) == 0 && out->info && !out->recovered;
}

static void write_agents(struct apps_state *s, struct jw *w)
{
	map_each(&s->agents, it) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		dcos_ViewAgent row;
		if (!read_agent(s, &a, it->key, &row))
			continue;
		state_json_agent_open(w, &row, &(dcos_ViewHolding){ 0 }, false);
		jw_end(w);
	}
}

static void apps_state_fini(struct apps_state *s)
{
	map_each(&s->frameworks, it)
		for (size_t i = 0; i < ARRAY_LEN(list_names); i++)
			buf_fini(&((struct framework_tasks *)it->value)->lists[i]);
	map_fini(&s->frameworks);
	map_fini(&s->agents);
	map_fini(&s->apps);
	kv_abort(s->txn);
}

/* Finds what r's user may see. Replies and returns false if that fails, or the user has no app at all. */
static bool apps_state_read(struct apps_state *s, struct mesos *ms, struct http_req *r)
{
	*s = (struct apps_state){ .req = r, .door = iam_door(ms->master->iam, IAM_MARATHON),
				  .sight = sight_of(ms, r, &r->arena) };
	s->by_space = access_sees_some(s->door, r, TASKS, MAY_READ) || access_sees_some(s->door, r, EXECUTORS, MAY_READ);
	if (!s->by_space && !access_sees_some(s->door, r, PERMISSION_APPS, MAY_READ) &&
	    !access_sees_some(s->door, r, PERMISSION_JOBS, MAY_READ) &&
	    !access_sees_some(s->door, r, FRAMEWORKS, MAY_READ)) {
		/* replies with the refusal */
		(void)access_permits(s->door, r, PERMISSION_APPS, MAY_READ);
		return false;
	}
	int rc = view_begin(ms->master->node.view, &s->txn, &s->err);
	if (rc == 0)
		rc = view_each(s->txn, dcos_ViewTable_VIEW_FRAMEWORK, on_framework, s, &s->err);
	if (rc == 0)
		rc = view_each(s->txn, dcos_ViewTable_VIEW_TASK, on_task, s, &s->err);
	if (rc == 0 && s->err.code == 0)
		return true;
	apps_state_fini(s);
	http_reply_err(r, &s->err);
	return false;
}

/* Reservations and volumes are named after the apps that made them. */
static void hide_reservations(mesos_v1_AgentInfo *info)
{
	pb_size_t kept = 0;
	for (size_t i = 0; i < info->resources_count; i++)
		if (!conversion_made(&info->resources[i]))
			info->resources[kept++] = info->resources[i];
	info->resources_count = kept;
}

static void list_agents(const struct apps_state *s, mesos_v1_master_Response_GetAgents *out)
{
	struct arena *a = &s->req->arena;
	dcos_ViewAgent row;
	out->agents = arena_array(a, mesos_v1_master_Response_GetAgents_Agent, map_count(&s->agents));
	map_each(&s->agents, it)
		if (read_agent(s, a, it->key, &row)) {
			mesos_v1_master_Response_GetAgents_Agent *to = &out->agents[out->agents_count++];
			hide_reservations(row.info);
			to->agent_info = row.info;
			to->active = row.active;
			to->version = MESOS_VERSION;
		}
}

static void list_frameworks(const struct apps_state *s, mesos_v1_master_Response_GetFrameworks *out)
{
	out->frameworks = arena_array(&s->req->arena, mesos_v1_master_Response_GetFrameworks_Framework,
				      map_count(&s->frameworks));
	map_each(&s->frameworks, it) {
		const struct framework_tasks *f = it->value;
		if (!f->listed || f->row.has_unregistered_us)
			continue;
		mesos_v1_master_Response_GetFrameworks_Framework *to = &out->frameworks[out->frameworks_count++];
		to->framework_info = f->row.info;
		to->active = f->row.active;
		to->connected = f->row.connected;
	}
}

bool apps_state_call(struct operator_call *c)
{
	mesos_v1_master_Response_GetAgents agents = { 0 };
	mesos_v1_master_Response_GetFrameworks frameworks = { 0 };
	mesos_v1_master_Response response = { 0 };
	bool of_agents = c->call->type == mesos_v1_master_Call_Type_GET_AGENTS;
	struct apps_state s;
	if ((!of_agents && c->call->type != mesos_v1_master_Call_Type_GET_FRAMEWORKS) ||
	    access_sees_task(mesos_door(c->ms), c->r, "mesos:read", NULL))
		return false;
	if (!apps_state_read(&s, c->ms, c->r))
		return true;
	if (of_agents)
		list_agents(&s, response.get_agents = &agents);
	else
		list_frameworks(&s, response.get_frameworks = &frameworks);
	apps_state_fini(&s);
	operator_reply(c, of_agents ? mesos_v1_master_Response_Type_GET_AGENTS : mesos_v1_master_Response_Type_GET_FRAMEWORKS,
		       &response);
	return true;
}

/* r->arg: struct mesos */
static void get_state(struct http_req *r)
{
	struct mesos *ms = r->arg;
	struct master *m = ms->master;
	struct apps_state s;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (!mesos_leads_or_redirect(ms, r) || !apps_state_read(&s, ms, r))
		return;
	jw_obj(&w, NULL);
	jw_str(&w, "id", m->id);
	jw_str(&w, "hostname", m->node.hostname);
	jw_str(&w, "cluster", m->node.config->cluster);
	jw_str(&w, "leader", arena_printf(&r->arena, "master@%s:%u", m->node.ip, m->config.mesos_port));
	jw_arr(&w, "slaves");
	write_agents(&s, &w);
	jw_end(&w);
	jw_arr(&w, "frameworks");
	write_frameworks(&s, &w, false);
	jw_end(&w);
	jw_arr(&w, "completed_frameworks");
	write_frameworks(&s, &w, true);
	jw_end(&w);
	jw_arr(&w, "orphan_tasks");
	jw_end(&w);
	jw_end(&w);
	apps_state_fini(&s);
	jsonp_reply(r, &out);
}

static const struct route state_row = { GET, "/state", get_state, "mesos:read", 0, "Tasks of the user's apps" };

const struct route *apps_state_route(const struct route *row, const struct http_req *r)
{
	static const char *const paths[] = { "/state", "/state.json", "/master/state", "/master/state.json" };
	for (size_t i = 0; i < ARRAY_LEN(paths); i++)
		if (r->method == GET && row->path && strcmp(row->path, paths[i]) == 0)
			return &state_row;
	return NULL;
}
