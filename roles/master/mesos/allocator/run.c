/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A run of the allocator. For each changed agent it offers the free resources to the first framework in order that may have them and has
 * not refused them, and the rest to the next. Roles below their guaranteed quota come first, on all these agents.
 * Most attempts fail, so cheap tests come before exact ones, and resources are copied only when they are offered.
 * Source: Mesos' hierarchical allocator.
 */
#include "net/base/array.h"
#include "roles/master/mesos/allocator/allocator_int.h"
#include "roles/master/mesos/allocator/role_name.h"

/* The state of one visit to an agent. */
struct agent_look {
	uint32_t agent;
	bool first;                    /* first stage: only for unmet guarantees */
	bool shared_gone;              /* its shared volumes have been offered in this run */
	bool open;                     /* some free resources are unreserved */
	struct resource_set left;      /* the free resources */
	struct resource_set part;      /* what the client may have: a view in a->parts */
	bool whole;                    /* `part` is all of `left` */
	uint32_t client;               /* the framework that gets the offer; ALLOC_NONE: none */
};

/* ---- what a client may have ---- */

bool alloc_may_have(const struct alloc_framework *f, const char *role,
		    const struct resource_entry *p)
{
	if (!role_name_may_have(role, p->role) || resources_empty(&p->r))
		return false;
	return !p->kind || ((!p->kind->revocable || ALLOC_CAN(f, REVOCABLE_RESOURCES)) &&
			    (!p->kind->refined || ALLOC_CAN(f, RESERVATION_REFINEMENT)) && (!p->kind->shared || ALLOC_CAN(f, SHARED_RESOURCES)));
}

static int64_t cut_one(int64_t have, int64_t *allowed)
{
	int64_t got = MAX(MIN(have, *allowed), (int64_t)0);
	*allowed -= got;
	return got;
}

void alloc_cut(struct allocator *a, struct resource_entry *p, struct vec *allowed)
{
	struct vec v = alloc_vec(a, &p->r);
	if (entry_whole(p) && !vec_covers(allowed, &v)) {
		p->r = (struct resources){ 0 };
		return;
	}
	p->r.cpus_milli = cut_one(p->r.cpus_milli, &allowed->v[0]);
	p->r.mem_milli = cut_one(p->r.mem_milli, &allowed->v[1]);
	p->r.disk_milli = cut_one(p->r.disk_milli, &allowed->v[2]);
	p->r.gpus_milli = cut_one(p->r.gpus_milli, &allowed->v[3]);
	for (size_t i = 0; i < p->r.other_count; i++) {
		int at = p->r.others[i].milli > 0 ? alloc_name(a, p->r.others[i].name) : -1;
		if (at >= 0 && allowed->v[at] < p->r.others[i].milli)
			p->r.other_count = 0;          /* a view cannot modify them; rare, so omit all */
		else if (at >= 0)
			allowed->v[at] -= p->r.others[i].milli;
	}
}

/* Reduces the plain resources of k->part to what quota allows. False: nothing for this stage. */
static bool cut_to_quota(struct allocator *a, struct agent_look *k, uint32_t role)
{
	struct vec plain = { 0 };
	for (size_t i = 0; i < k->part.count; i++) {
		struct vec v = alloc_vec(a, &k->part.v[i].r);
		if (entry_plain(&k->part.v[i]))
			vec_add(&plain, &v, 1);
	}
	struct vec allowed;
	if (!quotas_allow(a, role, &plain, k->first, &allowed))
		return false;
	if (vec_covers(&allowed, &plain))
		return true;
	quotas_hold_back(a, k->agent);
	k->whole = false;
	for (size_t i = 0; i < k->part.count; i++)
		if (entry_plain(&k->part.v[i]))
			alloc_cut(a, &k->part.v[i], &allowed);
	return true;
}

static void view(struct allocator *a, struct agent_look *k, const struct alloc_framework *f, const char *role)
{
	size_t n = 0;
	for (size_t i = 0; i < k->left.count; i++)
		if (alloc_may_have(f, role, &k->left.v[i]) &&
		    !(k->shared_gone && entry_shared(&k->left.v[i])))
			a->parts[n++] = k->left.v[i];
	k->part = (struct resource_set){ a->parts, n };
	k->whole = n == k->left.count;
}

/* ---- choosing a framework ---- */

/* Agents with GPUs need GPU_RESOURCES, as GPUs are scarce. Remote agents need REGION_AWARE. */
bool alloc_fits(const struct alloc_framework *f, const struct alloc_agent *ag)
{
	return (!ag->has_gpus || ALLOC_CAN(f, GPU_RESOURCES)) && (!ag->remote || ALLOC_CAN(f, REGION_AWARE));
}

/* Applies every rule except refusals, and leaves the possible offer in k->part. */
static bool eligible(struct allocator *a, struct agent_look *k, const struct alloc_node *x)
{
	const struct alloc_framework *f = &a->frameworks[x->fw];
	const char *role = a->roles[x->role].name;
	if (!alloc_fits(f, &a->agents[k->agent]))
		return false;
	if (a->asks && !a->asks(a->asks_arg, x->fw, k->agent, role))
		return false;
	view(a, k, f, role);
	return (a->quotas == 0 || cut_to_quota(a, k, x->role)) && alloc_worth_offering(a, f, role, &k->part);
}

/* Whether the refusal, active or expired, covers the possible offer. */
static bool known(struct allocator *a, const struct agent_look *k, const struct refusal *f)
{
	struct alloc_agent *ag = &a->agents[k->agent];
	return refusals_cover(a, ag, f, &k->left) ||
	       resource_set_contains(&ag->refused[f->what].r, &k->part);
}

static bool try_client(struct allocator *a, struct agent_look *k, uint32_t client)
{
	struct alloc_agent *ag = &a->agents[k->agent];
	const struct refusal *f = refusals_find(a, ag, client);
	if (f && refusals_cover(a, ag, f, &k->left))
		return false;
	if (!eligible(a, k, &a->nodes[client]) || (f && known(a, k, f)))
		return false;
	k->client = client;
	return true;
}

/* Whether the role may use any of the agent's free resources. */
static bool usable(struct allocator *a, const struct agent_look *k, uint32_t role)
{
	struct alloc_role *r = &a->roles[role];
	if (k->open || r->visit == a->visit)
		return k->open || r->usable;
	r->visit = a->visit;
	r->usable = false;
	for (size_t i = 0; i < k->left.count; i++)
		r->usable |= role_name_may_have(r->name, k->left.v[i].role) && !resources_empty(&k->left.v[i].r);
	return r->usable;
}

/* Finds the first client in line that can take an offer. Names limit the recursion to 128 roles. */
static bool walk(struct allocator *a, struct agent_look *k, uint32_t node)
{
	uint32_t role = a->nodes[node].role;
	bool clients = role != ALLOC_NONE && a->roles[role].own == node;
	if (clients && (!usable(a, k, role) || (k->first && !quotas_short(a, role))))
		return false;
	for (uint32_t i = 0; i < a->nodes[node].count; i++)
		if (clients ? try_client(a, k, a->nodes[node].order[i]) : walk(a, k, a->nodes[node].order[i]))
			return true;
	return false;
}

/* ---- frameworks that refused before ---- */

static int late_cmp(const void *x, const void *y)
{
	const struct refusal *f = x, *g = y;
	return f->until_us != g->until_us ? (f->until_us < g->until_us ? -1 : 1) : f->client < g->client ? -1 : 1;
}

static bool try_late(struct allocator *a, struct agent_look *k, const struct refusal *f)
{
	const struct alloc_node *x = &a->nodes[f->client];
	if ((k->first && !quotas_short(a, x->role)) || !eligible(a, k, x))
		return false;
	k->client = f->client;
	return true;
}

/* The framework whose refusal is oldest comes first. It nearly always gets the offer, so sort the others only if it does not. */
static bool pick_late(struct allocator *a, struct agent_look *k)
{
	const struct alloc_agent *ag = &a->agents[k->agent];
	size_t n = 0, oldest = 0;
	for (uint32_t i = 0; i < ag->refusal_count; i++) {
		const struct refusal *f = &ag->refusals[i];
		if (!f->over || !a->nodes[f->client].on)
			continue;
		ARRAY_GROW(a->late, n, a->late_cap, 64);
		a->late[n] = *f;
		if (n > 0 && late_cmp(f, &a->late[oldest]) < 0)
			oldest = n;
		n++;
	}
	if (n == 0)
		return false;
	if (try_late(a, k, &a->late[oldest]))
		return true;
	qsort(a->late, n, sizeof(*a->late), late_cmp);
	for (size_t i = 1; i < n; i++)
		if (try_late(a, k, &a->late[i]))
			return true;
	return false;
}

/* ---- making an offer ---- */

static void part_copy(struct agent_look *k, struct resource_set *out)
{
	*out = (struct resource_set){ 0 };
	if (k->whole) {
		*out = resource_set_move(&k->left);
		return;
	}
	for (size_t i = 0; i < k->part.count; i++)
		if (!resources_empty(&k->part.v[i].r))
			resource_set_put_entry(out, &k->part.v[i]);
}

static void give(struct allocator *a, struct agent_look *k)
{
	struct alloc_node *x = &a->nodes[k->client];
	struct resource_set r;
	part_copy(k, &r);
	for (size_t i = 0; i < r.count; i++)
		k->shared_gone |= entry_shared(&r.v[i]);
	refusals_offered(a, k->agent, k->client);
	alloc_hold(a, k->client, k->agent, &r, true);
	ARRAY_GROW(a->out, a->out_count, a->out_cap, 16);
	a->out[a->out_count++] = (struct alloc_offer){ x->fw, k->agent, a->roles[x->role].name, r };
}

/* ---- the run ---- */

/* A cheap test of whether the agent has nothing to offer. */
static bool nothing_left(const struct allocator *a, const struct alloc_agent *ag)
{
	return !ag->used || !ag->active || ag->unlisted || (a->own_minimums == 0 && !alloc_minimum_met(a->minimum, a->minimum_count, &ag->left, UINT64_MAX));
}

static bool look_once(struct allocator *a, struct agent_look *k, int64_t now_us)
{
	refusals_mark(a, k->agent, now_us);
	resource_set_less(&k->left, &a->agents[k->agent].total, &a->agents[k->agent].allocated);
	k->open = false;
	for (size_t i = 0; i < k->left.count; i++)
		k->open |= strcmp(k->left.v[i].role, "*") == 0 && !resources_empty(&k->left.v[i].r);
	while (k->left.count > a->part_cap)
		ARRAY_GROW(a->parts, a->part_cap, a->part_cap, 8);
	bool found = walk(a, k, 0) || pick_late(a, k);
	if (found)
		give(a, k);
	resource_set_fini(&k->left);
	return found;
}

static void look(struct allocator *a, uint32_t agent, bool first, int64_t now_us)
{
	struct agent_look k = { .agent = agent, .first = first };
	while (!nothing_left(a, &a->agents[agent]) && look_once(a, &k, now_us))
		;
}

/* Shuffles the agents from `first` on, so that none is favoured: many schedulers take the first suitable offer. */
static void shuffle(struct allocator *a, size_t first)
{
	for (size_t i = a->dirty_count; i > first + 1; i--) {
		size_t k = first + rnd_below(&a->chance, i - first);
		uint32_t other = a->dirty[k];
		a->dirty[k] = a->dirty[i - 1];
		a->dirty[i - 1] = other;
	}
}

/*
 * If one run cannot offer all agents, it gets a random sample. So a scheduler that needs only the
 * first offers still sees the zones, in whatever order their agents joined. Agents that an earlier
 * run left over stay in front.
 */
static void mark_all(struct allocator *a)
{
	size_t left_over = a->unfinished ? a->dirty_count : 0;
	for (uint32_t i = 0; i < a->agent_count; i++)
		alloc_mark(a, i);
	if (a->batch > 0 && a->dirty_count > a->batch)
		shuffle(a, left_over);
}

void allocator_run(struct allocator *a, int64_t now_us)
{
	refusals_expire(a, now_us);
	quotas_release(a, now_us);
	line_refresh(a);
	if (a->all_dirty)
		mark_all(a);
	a->all_dirty = false;
	if (a->shuffles && !a->unfinished)       /* else some agents might wait for many batches */
		shuffle(a, 0);
	for (size_t i = 0; i < a->dirty_count && vec_positive(&a->required); i++)
		look(a, a->dirty[i], true, now_us);
	size_t done = 0, before = a->out_count;
	for (; done < a->dirty_count && (a->batch == 0 || a->out_count - before < a->batch); done++) {
		look(a, a->dirty[done], false, now_us);
		a->agents[a->dirty[done]].dirty = false;
	}
	a->dirty_count -= done;
	a->unfinished = a->dirty_count > 0;
	if (a->unfinished)
		memmove(a->dirty, a->dirty + done, a->dirty_count * sizeof(*a->dirty));
}

void allocator_batch(struct allocator *a, size_t offers) { a->batch = offers; }

bool allocator_next(struct allocator *a, struct alloc_offer *out)
{
	if (a->out_at == a->out_count) {
		a->out_at = a->out_count = 0;
		return false;
	}
	*out = a->out[a->out_at++];
	return true;
}
