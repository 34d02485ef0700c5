/* SPDX-License-Identifier: Apache-2.0 */
/* Events for subscribers of /v2/events. api/events.c sends them; api/events_say.c formats them. */
#pragma once

#include "roles/master/marathon/model.h"

void events_subscribe(struct http_req *r);
void events_stop(struct marathon *ma);
/* An event under construction. Write its fields to w; event_end sends and frees it. */
struct event { struct marathon *ma; const char *type; struct buf text; struct jw w; };
void event_begin(struct event *ev, struct marathon *ma, const char *type);
void event_end(struct event *ev);
void event_status(struct marathon *ma, const struct instance *i, const mesos_v1_TaskStatus *status);
void event_deployment(struct marathon *ma, const char *type, const struct deployment *d, bool with_step);
/* the instance entered `state` */
void event_instance(const struct instance *i, mesos_v1_TaskState state);
void event_stranger_ended(struct marathon *ma, const char *task_id, mesos_v1_TaskState state);
void event_health(const struct instance *i, bool alive);
void event_instance_health(const struct instance *i);
void event_health_failed(const struct instance *i, size_t check);
void event_health_kill(const struct instance *i, const char *reason);
/* Sends events for the health checks that a change removed, then for those it added. */
void event_health_checks(struct marathon *ma, const struct spec *before, const struct spec *after);
void event_group_change(struct marathon *ma, const char *group, const char *version, const char *failed);   /* failed NULL: it succeeded */
void event_app_terminated(struct marathon *ma, const char *app_id);
void event_scheduler(struct marathon *ma, const char *type);
void event_framework_message(struct marathon *ma, const mesos_v1_scheduler_Event_Message *m);
void event_api_post(struct marathon *ma, const struct http_req *r, const struct app *app);
void event_pod(struct marathon *ma, const struct http_req *r, const char *type);
