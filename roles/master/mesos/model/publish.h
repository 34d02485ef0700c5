/* SPDX-License-Identifier: Apache-2.0 */
/* Publishes the model's state: as view rows, and as events for operator API subscribers. */
#pragma once

#include "roles/master/mesos/model/model.h"

/* ---- changed.c: marks rows now, to be written at the end of the turn ---- */
void publish_agent(struct model *m, struct agent *a);          /* its row is stale */
void publish_holding(struct model *m, struct agent *a);        /* its offered and used resources are stale */
void publish_inverse(struct model *m, struct agent *a);        /* its inverse offers are stale */
void publish_framework(struct model *m, struct framework *f);
void publish_task(struct model *m, struct task *t);
void publish_task_soon(struct model *m, struct task *t);       /* for bulk changes: written a batch per turn */
void publish_agent_gone(struct model *m, const struct agent *a);
void publish_framework_gone(struct model *m, const struct framework *f);
void publish_task_gone(struct model *m, const struct task *t);
/* Returns the task's view key "framework/task", in the outbox's arena. */
struct str publish_task_key(struct model *m, const struct task *t);
void inverse_look(struct model *m, struct agent *a);           /* its frameworks may need inverse offers */
void agents_drain_look(struct model *m, struct agent *a);      /* a task or operation ended: it may be drained */

/* ---- publish.c ---- */
/* Queues a loaded task for publishing in batches. shown: the view's rows are already up to date. */
void publish_loaded_task(struct model *m, struct task *t, bool shown);
bool publish_has_ports(const dcos_ViewName *row);
/* Tracks whether the task takes new connections, and waits until every node knows it. */
void publish_serving(struct model *m, struct task *t, bool serving, bool has_ports);
void publish_flush(struct model *m);                           /* encode the stale rows */
void publish_metrics(struct model *m);                         /* set the gauges */
/* Build one row. It points into the arena or the model. */
void publish_agent_row(const struct model *m, const struct agent *a, struct arena *arena, dcos_ViewAgent *out);
void publish_holding_row(const struct agent *a, struct arena *arena, dcos_ViewHolding *out);
void publish_framework_row(const struct framework *f, struct arena *arena, dcos_ViewFramework *out);
void publish_task_row(const struct task *t, struct arena *arena, dcos_ViewTask *out);

/* ---- operator_events.c: call right after the change ---- */
void operator_task_added(struct model *m, const struct task *t);
void operator_task_updated(struct model *m, const struct task *t);                /* has a new status; not for a repeated state */
void operator_agent_added(struct model *m, const struct agent *a);                /* also when it returns from unreachable */
/* also when it is unreachable or gone */
void operator_agent_removed(struct model *m, const struct agent *a);
void operator_framework_added(struct model *m, const struct framework *f);
/* re-subscribed, or its info changed */
void operator_framework_updated(struct model *m, const struct framework *f);
void operator_framework_removed(struct model *m, const struct framework *f);
