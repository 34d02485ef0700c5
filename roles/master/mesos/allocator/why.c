/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Explains why a framework is not offered an agent, by applying the rules of a run (run.c) in order
 * for one framework and role. tests/unit/roles/master/mesos/allocator_random.c checks that both agree.
 */
#include "roles/master/mesos/allocator/allocator_int.h"
#include "roles/master/mesos/allocator/role_name.h"

/* Applies the rules that do not depend on free resources. ALLOC_FREE: none prevents an offer. */
static enum alloc_rule rule_of_agent(const struct allocator *a, uint32_t fw, const char *role, uint32_t agent)
{
	const struct alloc_framework *f = alloc_framework(a, fw);
	const struct alloc_agent *ag = &a->agents[agent];
	if (!ag->active)
		return ALLOC_OFF;
	if (ag->unlisted)
		return ALLOC_UNLISTED;
	if (!alloc_fits(f, ag))
		return ag->has_gpus && !ALLOC_CAN(f, GPU_RESOURCES) ? ALLOC_GPUS : ALLOC_REGION;
	return a->asks && !a->asks(a->asks_arg, fw, agent, role) ? ALLOC_CONSTRAINT : ALLOC_FREE;
}

/* Returns why the framework may have none of the free resources. */
static enum alloc_rule rule_of_resource_set(const struct resource_set *left, const char *role)
{
	for (size_t i = 0; i < left->count; i++)
		if (role_name_may_have(role, left->v[i].role) && !resources_empty(&left->v[i].r))
			return ALLOC_CAPABILITY;
	return resource_set_empty(left) ? ALLOC_TAKEN : ALLOC_RESERVED;
}

/* Cuts the part to what quota allows. */
static enum alloc_rule rule_of_quota(struct allocator *a, const struct alloc_framework *f,
				     const char *role, struct resource_set *part)
{
	struct vec plain = { 0 }, allowed;
	uint32_t at = alloc_role_find(a, role);
	for (size_t i = 0; i < part->count; i++) {
		struct vec v = alloc_vec(a, &part->v[i].r);
		if (entry_plain(&part->v[i]))
			vec_add(&plain, &v, 1);
	}
	if (!quotas_allow(a, at, &plain, quotas_short(a, at), &allowed))
		(void)quotas_allow(a, at, &plain, false, &allowed);
	for (size_t i = 0; i < part->count; i++)
		if (entry_plain(&part->v[i]))
			alloc_cut(a, &part->v[i], &allowed);
	if (alloc_worth_offering(a, f, role, part))
		return ALLOC_FREE;
	return quotas_limited(a, at, &plain) ? ALLOC_LIMIT : ALLOC_GUARANTEE;
}

static struct alloc_why rule_of_part(struct allocator *a, uint32_t fw, const char *role,
				     uint32_t agent, struct resource_set *part)
{
	const struct alloc_framework *f = alloc_framework(a, fw);
	uint32_t client = alloc_client(a, fw, role);
	struct alloc_why why = { ALLOC_FREE, 0 };
	if (!alloc_worth_offering(a, f, role, part))
		why.rule = ALLOC_SMALL;
	else if (a->quotas > 0)
		why.rule = rule_of_quota(a, f, role, part);
	if (why.rule == ALLOC_FREE && client != ALLOC_NONE)
		why.until_us = refusals_until(a, agent, client, part);
	if (why.until_us > 0)
		why.rule = ALLOC_REFUSED;
	return why;
}

struct alloc_why allocator_why(struct allocator *a, uint32_t fw, const char *role, uint32_t agent)
{
	const struct alloc_agent *ag = &a->agents[agent];
	struct alloc_why why = { rule_of_agent(a, fw, role, agent), 0 };
	struct resource_set left, part = { 0 };
	if (why.rule != ALLOC_FREE)
		return why;
	resource_set_less(&left, &ag->total, &ag->allocated);
	part.v = xcalloc(left.count + 1, sizeof(*part.v));         /* a view of what is left */
	for (size_t i = 0; i < left.count; i++)
		if (alloc_may_have(alloc_framework(a, fw), role, &left.v[i]))
			part.v[part.count++] = left.v[i];
	if (part.count == 0)
		why.rule = rule_of_resource_set(&left, role);
	else
		why = rule_of_part(a, fw, role, agent, &part);
	free(part.v);
	resource_set_fini(&left);
	return why;
}
