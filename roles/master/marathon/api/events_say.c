/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Formats Marathon's events about instances, health, deployments and requests. events.c sends them.
 */
#include "roles/master/marathon/events.h"

#include "roles/master/marathon/api/out.h"
#include "roles/master/marathon/health.h"
#include "roles/master/marathon/model.h"
#include "roles/mesos/task.h"

#define MESSAGE_BYTES_MAX (64 * KIB)      /* larger messages would displace other events */
#define FULL_PLAN_STEPS 100

void event_status(struct marathon *ma, const struct instance *i, const mesos_v1_TaskStatus *status)
{
	struct event ev;
	if (!ma->events_wanted)
		return;
	event_begin(&ev, ma, "status_update_event");
	jw_str(&ev.w, "slaveId", i->agent_id);
	jw_str(&ev.w, "taskId", status->task_id->value);
	jw_str(&ev.w, "taskStatus", task_state_name(status->state));
	jw_str(&ev.w, "message", status->message ? status->message : "");
	jw_str(&ev.w, "appId", i->app->id);
	jw_str(&ev.w, "host", i->host);
	out_addresses(&ev.w, i);
	jw_str(&ev.w, "version", i->version);
	event_end(&ev);
}

/* ---- instances ---- */

static const char *condition(mesos_v1_TaskState s)
{
	switch (s) {
	case mesos_v1_TaskState_TASK_STAGING:
		return "Staging";
	case mesos_v1_TaskState_TASK_STARTING:
		return "Starting";
	case mesos_v1_TaskState_TASK_RUNNING:
		return "Running";
	case mesos_v1_TaskState_TASK_KILLING:
		return "Killing";
	case mesos_v1_TaskState_TASK_FINISHED:
		return "Finished";
	case mesos_v1_TaskState_TASK_FAILED:
		return "Failed";
	case mesos_v1_TaskState_TASK_KILLED:
		return "Killed";
	case mesos_v1_TaskState_TASK_ERROR:
		return "Error";
	case mesos_v1_TaskState_TASK_DROPPED:
		return "Dropped";
	case mesos_v1_TaskState_TASK_UNREACHABLE:
		return "Unreachable";
	case mesos_v1_TaskState_TASK_UNKNOWN:
		return "Unknown";
	default:
		return "Gone";
	}
}

void event_instance(const struct instance *i, mesos_v1_TaskState state)
{
	struct event ev;
	if (!i->app->ma->events_wanted)
		return;
	event_begin(&ev, i->app->ma, "instance_changed_event");
	jw_str(&ev.w, "instanceId", i->task_id);
	jw_str(&ev.w, "condition", condition(state));
	jw_str(&ev.w, "runSpecId", i->app->id);
	jw_str(&ev.w, "agentId", i->agent_id);
	jw_str(&ev.w, "host", i->host);
	jw_str(&ev.w, "runSpecVersion", i->version);
	event_end(&ev);
}

void event_stranger_ended(struct marathon *ma, const char *task_id, mesos_v1_TaskState state)
{
	struct event ev;
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (!ma->events_wanted)
		return;
	event_begin(&ev, ma, "unknown_instance_terminated_event");
	jw_str(&ev.w, "instanceId", task_id);
	jw_str(&ev.w, "runSpecId", path_of_task(&a, task_id));
	jw_str(&ev.w, "condition", condition(state));
	event_end(&ev);
}

void event_app_terminated(struct marathon *ma, const char *app_id)
{
	struct event ev;
	if (!ma->events_wanted)
		return;
	event_begin(&ev, ma, "app_terminated_event");
	jw_str(&ev.w, "appId", app_id);
	event_end(&ev);
}

/* ---- health ---- */

void event_health(const struct instance *i, bool alive)
{
	struct event ev;
	if (!i->app->ma->events_wanted)
		return;
	event_begin(&ev, i->app->ma, "health_status_changed_event");
	jw_str(&ev.w, "appId", i->app->id);
	jw_str(&ev.w, "instanceId", i->task_id);
	jw_str(&ev.w, "version", i->version);
	jw_bool(&ev.w, "alive", alive);
	event_end(&ev);
}

void event_instance_health(const struct instance *i)
{
	struct event ev;
	if (!i->app->ma->events_wanted)
		return;
	event_begin(&ev, i->app->ma, "instance_health_changed_event");
	jw_str(&ev.w, "instanceId", i->task_id);
	jw_str(&ev.w, "runSpecId", i->app->id);
	jw_str(&ev.w, "runSpecVersion", i->version);
	if (health_of(i) == HEALTH_UNKNOWN)
		jw_null(&ev.w, "healthy");
	else
		jw_bool(&ev.w, "healthy", health_of(i) == HEALTH_GOOD);
	event_end(&ev);
}

/* Writes the definition's kth health check. */
static void check_member(struct jw *w, yyjson_val *checks, size_t k)
{
	char *text = yyjson_val_write(yyjson_arr_get(checks, k), 0, NULL);
	if (text)
		jw_raw(w, "healthCheck", str_of(text));
	free(text);
}

void event_health_failed(const struct instance *i, size_t check)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	const struct spec *s = i->app->spec;
	struct event ev;
	if (!i->app->ma->events_wanted || !s || !instance_current(i, s) || json_parse(s->json, strlen(s->json), &doc, NULL) != 0)
		return;
	event_begin(&ev, i->app->ma, "failed_health_check_event");
	jw_str(&ev.w, "appId", i->app->id);
	jw_str(&ev.w, "taskId", i->task_id);
	check_member(&ev.w, yyjson_obj_get(yyjson_doc_get_root(doc), "healthChecks"), check);
	event_end(&ev);
}

void event_health_kill(const struct instance *i, const char *reason)
{
	struct event ev;
	if (!i->app->ma->events_wanted)
		return;
	event_begin(&ev, i->app->ma, "unhealthy_instance_kill_event");
	jw_str(&ev.w, "appId", i->app->id);
	jw_str(&ev.w, "taskId", i->task_id);
	jw_str(&ev.w, "instanceId", i->task_id);
	jw_str(&ev.w, "version", i->version);
	jw_str(&ev.w, "reason", reason);
	jw_str(&ev.w, "host", i->host);
	jw_str(&ev.w, "slaveId", i->agent_id);
	event_end(&ev);
}

static void checks_removed(struct marathon *ma, const struct spec *s)
{
	struct event ev;
	for (size_t k = 0; k < s->health_check_count; k++) {
		event_begin(&ev, ma, "remove_health_check_event");
		jw_str(&ev.w, "appId", s->id);
		event_end(&ev);
	}
}

static void checks_added(struct marathon *ma, const struct spec *s)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	struct event ev;
	if (s->health_check_count == 0 || json_parse(s->json, strlen(s->json), &doc, NULL) != 0)
		return;
	for (size_t k = 0; k < s->health_check_count; k++) {
		event_begin(&ev, ma, "add_health_check_event");
		jw_str(&ev.w, "appId", s->id);
		jw_str(&ev.w, "version", s->version);
		check_member(&ev.w, yyjson_obj_get(yyjson_doc_get_root(doc), "healthChecks"), k);
		event_end(&ev);
	}
}

void event_health_checks(struct marathon *ma, const struct spec *before, const struct spec *after)
{
	if (!ma->events_wanted || (before && after && strcmp(before->last_config_change_at, after->last_config_change_at) == 0))
		return;
	if (before)
		checks_removed(ma, before);
	if (after)
		checks_added(ma, after);
}

/* ---- deployments and requests ---- */

/*
 * Each step has two events, and each repeats the plan. So that a long plan does not cost the square
 * of its length, these events get a plan that has only the current step and its apps.
 */
static void out_short_plan(struct jw *w, const struct deployment *d)
{
	size_t first = plan_step_start(d->actions, d->action_count, d->step);
	size_t count = plan_step_start(d->actions, d->action_count, d->step + 1) - first;
	AUTO_FREE struct action *actions = xcalloc(count + 1, sizeof(*actions));
	AUTO_FREE struct original *apps = xcalloc(count + 1, sizeof(*apps));
	for (size_t i = 0; i < count; i++) {
		actions[i] = d->actions[first + i];
		actions[i].step = 0;
		apps[i].id = actions[i].app;
	}
	out_plan(w, "plan", &(struct deployment){
		.id = d->id, .version = d->version, .step_count = 1,
		.actions = actions, .action_count = count, .originals = apps, .original_count = count,
	});
}

void event_deployment(struct marathon *ma, const char *type, const struct deployment *d, bool with_step)
{
	struct event ev;
	if (!ma->events_wanted)
		return;
	event_begin(&ev, ma, type);
	if (!with_step)
		jw_str(&ev.w, "id", d->id);
	if (with_step && d->step_count > FULL_PLAN_STEPS)
		out_short_plan(&ev.w, d);
	else
		out_plan(&ev.w, "plan", d);
	if (with_step)
		plan_write_step(&ev.w, "currentStep", d->actions, d->action_count, d->step);
	if (!with_step && d->blame)
		jw_str(&ev.w, "reason", d->blame);
	event_end(&ev);
}

void event_api_post(struct marathon *ma, const struct http_req *r, const struct app *app)
{
	struct event ev;
	char host[SOCK_ADDR_TEXT];
	if (!ma->events_wanted || !app->spec)
		return;
	sock_addr_host(&r->peer, host);
	event_begin(&ev, ma, "api_post_event");
	jw_str(&ev.w, "clientIp", host);
	jw_strn(&ev.w, "uri", r->path);
	out_spec(&ev.w, "appDefinition", app->spec, EMBED_VALUES);
	event_end(&ev);
}

void event_pod(struct marathon *ma, const struct http_req *r, const char *type)
{
	struct event ev;
	char host[SOCK_ADDR_TEXT];
	if (!ma->events_wanted)
		return;
	sock_addr_host(&r->peer, host);
	event_begin(&ev, ma, type);
	jw_str(&ev.w, "clientIp", host);
	jw_strn(&ev.w, "uri", r->path);
	event_end(&ev);
}

void event_group_change(struct marathon *ma, const char *group, const char *version, const char *failed)
{
	struct event ev;
	if (!ma->events_wanted)
		return;
	event_begin(&ev, ma, failed ? "group_change_failed" : "group_change_success");
	jw_str(&ev.w, "groupId", group);
	jw_str(&ev.w, "version", version);
	if (failed)
		jw_str(&ev.w, "reason", failed);
	event_end(&ev);
}

/* ---- the session ---- */

void event_scheduler(struct marathon *ma, const char *type)
{
	struct event ev;
	if (!ma->events_wanted)
		return;
	event_begin(&ev, ma, type);
	if (strcmp(type, "scheduler_registered_event") == 0)
		jw_str(&ev.w, "frameworkId", ma->client.id);
	if (strcmp(type, "scheduler_disconnected_event") != 0)
		jw_str(&ev.w, "master", ma->master->node.ip);
	event_end(&ev);
}

/* As in Marathon, the message is an array of signed bytes. */
void event_framework_message(struct marathon *ma, const mesos_v1_scheduler_Event_Message *m)
{
	struct str data = pb_bytes_view(m->data);
	struct event ev;
	if (!ma->events_wanted || data.len > MESSAGE_BYTES_MAX)
		return;
	event_begin(&ev, ma, "framework_message_event");
	jw_str(&ev.w, "executorId", m->executor_id->value);
	jw_str(&ev.w, "slaveId", m->agent_id->value);
	jw_arr(&ev.w, "message");
	for (size_t i = 0; i < data.len; i++)
		jw_int(&ev.w, NULL, (int8_t)data.p[i]);
	jw_end(&ev.w);
	event_end(&ev);
}
