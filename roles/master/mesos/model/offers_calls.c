/* SPDX-License-Identifier: Apache-2.0 */
/*
 * ACCEPT and DECLINE. Resources of launched tasks stay allocated; the rest is returned with the
 * call's filter. Source: Mesos' master (accept, validation of offers).
 */
#include "roles/master/mesos/model/offers.h"
#include "roles/master/mesos/model/operations_int.h"
#include "roles/master/mesos/model/tasks.h"

static int64_t refuse_us_of(const mesos_v1_Filters *f)
{
	if (!f || !f->has_refuse_seconds || !(f->refuse_seconds >= 0))
		return REFUSE_DEFAULT_US;
	double us = f->refuse_seconds * 1e6;
	return us >= (double)ALLOC_REFUSE_MAX_US ? ALLOC_REFUSE_MAX_US : (int64_t)us;
}

void offers_decline(struct model *m, struct framework *f, const mesos_v1_scheduler_Call_Decline *call)
{
	int64_t refuse_us = MAX(refuse_us_of(call->filters), REFUSE_FLOOR_US);
	m->metrics.messages_decline++;
	for (size_t i = 0; i < call->offer_ids_count; i++) {
		struct offer *o = map_find_c(&m->offers, call->offer_ids[i].value);
		if (o && o->framework == f)
			offers_discard(m, o, refuse_us);
	}
}

static int check_offers(struct model *m, struct framework *f, const mesos_v1_scheduler_Call_Accept *call, struct err *e)
{
	const struct offer *first = NULL;
	if (call->offer_ids_count == 0)
		return err_set(e, E_INVALID, "No offers specified");
	for (size_t i = 0; i < call->offer_ids_count; i++) {
		const char *id = call->offer_ids[i].value;
		const struct offer *o = map_find_c(&m->offers, id);
		for (size_t k = 0; k < i; k++)
			if (strcmp(id, call->offer_ids[k].value) == 0)
				return err_set(e, E_INVALID, "Duplicate offer %s in offer list", id);
		if (!o)
			return err_set(e, E_INVALID, "Offer %s is no longer valid", id);
		if (o->framework != f)
			return err_set(e, E_INVALID, "Offer %s has invalid framework %s while framework %s is expected", id,
				       o->framework->id, f->id);
		first = first ? first : o;
		if (strcmp(o->role, first->role) != 0)
			return err_set(e, E_INVALID, "Aggregated offers must be allocated to the same role. Offer %s uses role '%s' "
				       "but another is using role '%s'", id, o->role, first->role);
		if (o->agent != first->agent)
			return err_set(e, E_INVALID, "Aggregated offers must belong to one single agent. Offer %s uses agent %s and agent %s",
				       id, o->agent->id, first->agent->id);
	}
	return 0;
}

static void refuse_accept(struct model *m, struct framework *f, const mesos_v1_scheduler_Call_Accept *call, const struct err *why)
{
	struct err text;
	for (size_t i = 0; i < call->offer_ids_count; i++) {
		struct offer *o = map_find_c(&m->offers, call->offer_ids[i].value);
		if (o && o->framework == f)
			offers_discard(m, o, 0);
	}
	err_set(&text, E_INVALID, "Task launched with invalid offers: %s", why->text);
	operations_report_tasks(m, f, call->operations, call->operations_count, (struct task_report){
		tasks_state_for(f, mesos_v1_TaskState_TASK_DROPPED), mesos_v1_TaskStatus_Reason_REASON_INVALID_OFFERS, text.text });
	(void)err_set(&text, E_INVALID, "Operation attempted with invalid offers: %s", why->text);
	for (size_t i = 0; i < call->operations_count; i++)
		if (call->operations[i].type != mesos_v1_Offer_Operation_Type_LAUNCH &&
		    call->operations[i].type != mesos_v1_Offer_Operation_Type_LAUNCH_GROUP)
			operations_refuse(m, f, &call->operations[i], text.text);
}

/*
 * Returns unused resources with the call's filter. Those that the call's operations created are not
 * filtered, because the framework wants them offered. Source: Mesos' master.
 */
static void recover_rest(struct model *m, struct accepting *x, const struct resource_set *offered,
			 int64_t refuse_us)
{
	struct resource_set made, declined;
	resource_set_add(&x->left, &x->resized);
	resource_set_copy(&made, &x->left);
	resource_set_sub_part(&made, offered);
	resource_set_copy(&declined, &x->left);
	resource_set_sub_part(&declined, &made);
	allocator_recover(m->alloc, x->framework->slot, x->role, x->agent->slot, &made, 0, m->now_us);
	allocator_recover(m->alloc, x->framework->slot, x->role, x->agent->slot, &declined, refuse_us, m->now_us);
	resource_set_fini(&made);
	resource_set_fini(&declined);
}

void offers_accept(struct model *m, struct framework *f, const mesos_v1_scheduler_Call_Accept *call)
{
	struct accepting x = { .framework = f };
	struct resource_set offered = { 0 };
	struct err e = { 0 };
	m->metrics.messages_accept++;
	if (check_offers(m, f, call, &e) != 0) {
		refuse_accept(m, f, call, &e);
		return;
	}
	for (size_t i = 0; i < call->offer_ids_count; i++) {
		struct offer *o = map_find_c(&m->offers, call->offer_ids[i].value);
		x.agent = o->agent;
		if (!x.role)
			x.role = xstrdup(o->role);
		resource_set_add(&x.left, &o->r);
		offers_end(m, o);
	}
	assert(x.agent);      /* check_offers requires at least one offer */
	resource_set_copy(&offered, &x.left);
	operations_accept(m, &x, call->operations, call->operations_count);
	if (x.launched == 0)
		m->metrics.messages_decline++;
	int64_t refuse_us = refuse_us_of(call->filters);
	recover_rest(m, &x, &offered, x.launched + x.converted > 0 ? refuse_us : MAX(refuse_us, REFUSE_FLOOR_US));
	resource_set_fini(&offered);
	resource_set_fini(&x.left);
	resource_set_fini(&x.resized);
	free((char *)x.role);
}
