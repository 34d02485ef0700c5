/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records what changed during a turn. The work is done at the end of the turn: publish.c writes
 * view rows, inverse.c sends inverse offers for maintenance, and agents_life.c checks for drained
 * agents.
 */
#include "roles/master/mesos/model/maintenance.h"
#include "roles/master/mesos/model/publish.h"

void publish_agent(struct model *m, struct agent *a)
{
	if (!list_linked(&a->dirty_link))
		list_push(&m->dirty_agents, &a->dirty_link);
	publish_holding(m, a);
}

void publish_inverse(struct model *m, struct agent *a)
{
	if (!list_linked(&a->held_link))
		list_push(&m->dirty_holdings, &a->held_link);
}

void publish_holding(struct model *m, struct agent *a)
{
	inverse_look(m, a);
	publish_inverse(m, a);
}

void publish_framework(struct model *m, struct framework *f)
{
	if (!list_linked(&f->dirty_link))
		list_push(&m->dirty_frameworks, &f->dirty_link);
}

void publish_task(struct model *m, struct task *t)
{
	list_remove(&t->dirty_link);           /* it may be in loaded_tasks */
	list_push(&m->dirty_tasks, &t->dirty_link);
}

void publish_task_soon(struct model *m, struct task *t)
{
	t->shown = false;
	if (!list_linked(&t->dirty_link))
		list_push(&m->loaded_tasks, &t->dirty_link);
}

static void del(struct model *m, dcos_ViewTable table, struct str key)
{
	outbox_put(&m->out, (struct act){ .kind = ACT_VIEW_DEL, .number = table, .key = key });
}

void publish_agent_gone(struct model *m, const struct agent *a)
{
	del(m, dcos_ViewTable_VIEW_AGENT, outbox_text(&m->out, a->id));
	del(m, dcos_ViewTable_VIEW_HOLDING, outbox_text(&m->out, a->id));
}

void publish_framework_gone(struct model *m, const struct framework *f)
{
	del(m, dcos_ViewTable_VIEW_FRAMEWORK, outbox_text(&m->out, f->id));
	if (f->named)
		del(m, dcos_ViewTable_VIEW_NAME, outbox_text(&m->out, f->id));
}

struct str publish_task_key(struct model *m, const struct task *t)
{
	struct buf *out = outbox_begin(&m->out);
	(void)buf_puts(out, t->framework->id);
	(void)buf_putc(out, '/');
	(void)buf_puts(out, t->id);
	return outbox_end(&m->out);
}

void publish_task_gone(struct model *m, const struct task *t)
{
	del(m, dcos_ViewTable_VIEW_TASK, publish_task_key(m, t));
}

void inverse_look(struct model *m, struct agent *a)
{
	if (a->unavailability && !list_linked(&a->inverse_look))
		list_push(&m->maintenance.looks, &a->inverse_look);
}

void agents_drain_look(struct model *m, struct agent *a)
{
	if (a->life.drain == mesos_v1_DrainState_DRAINING && !list_linked(&a->drain_look))
		list_push(&m->drain_looks, &a->drain_look);
}
