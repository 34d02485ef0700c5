/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Random histories against a plain, slow model of the same rules. It remembers each offer and each refusal whole and derives all else
 * by walking them: what is free, who may have what, what quota allows, who comes first. After each run every offer must have been
 * allowed and have gone to the first in line, nothing may be left that somebody could have had, and the books must add up.
 */
#include "net/base/rnd.h"
#include "roles/master/mesos/allocator/allocator.h"
#include "roles/master/mesos/allocator/role_name.h"
#include "tests/lib/test.h"

#define AGENTS 6
#define FRAMEWORKS 6
#define HELD 512
#define CAN(c) (1u << mesos_v1_FrameworkInfo_Capability_Type_##c)

static const char *const role_names[] = { "*", "eng", "eng/dev", "eng/dev/a", "slave_public", "web" };
static const char *const tops[] = { "*", "eng", "slave_public", "web" };
#define TOPS ARRAY_LEN(tops)

struct held { bool used; size_t fw, agent; struct resource_set r; };
struct refusal { bool used; int64_t until_us; struct resource_set r; };
struct fw { uint32_t id, can; const char *role; bool active, suppressed; };
struct ag { uint32_t id; bool on, remote; struct resource_set total; };
struct quota { struct resources guarantee, limit; };

struct slow {
	struct allocator *a;
	struct rnd rnd;
	int64_t now_us;
	struct ag agents[AGENTS];
	struct fw frameworks[FRAMEWORKS];
	struct held held[HELD];
	struct refusal refused[FRAMEWORKS][AGENTS];
	struct quota quotas[TOPS];
	double weights[ARRAY_LEN(role_names)];
};

static uint64_t below(struct slow *s, uint64_t n) { return rnd_below(&s->rnd, n); }

/* ---- scalars ---- */

#define DIMS 4
struct amounts { int64_t v[DIMS]; };

static struct amounts amounts_of(const struct resources *r) { return (struct amounts){ { r->cpus_milli, r->mem_milli, r->disk_milli, r->gpus_milli } }; }

static void add(struct amounts *to, const struct resources *r)
{
	struct amounts a = amounts_of(r);
	for (int i = 0; i < DIMS; i++)
		to->v[i] += a.v[i];
}

static bool plain(const struct resource_entry *p)
{
	return strcmp(p->role, "*") == 0 && !(p->kind && (p->kind->revocable || p->kind->shared));
}
static bool shared(const struct resource_entry *p) { return p->kind && p->kind->shared; }

static void add_plain(struct amounts *to, const struct resource_set *p)
{
	for (size_t i = 0; i < p->count; i++)
		if (plain(&p->v[i]))
			add(to, &p->v[i].r);
}

/* ---- what the rules say ---- */

static void free_part(const struct slow *s, size_t agent, struct resource_set *out)
{
	resource_set_copy(out, &s->agents[agent].total);
	for (size_t i = 0; i < HELD; i++)
		for (size_t k = 0; s->held[i].used && s->held[i].agent == agent && k < s->held[i].r.count; k++)
			if (!shared(&s->held[i].r.v[k]))
				resource_set_sub(out,
						 &(struct resource_set){ &s->held[i].r.v[k], 1 });
}

static struct amounts consumed(const struct slow *s, const char *top)
{
	struct amounts sum = { 0 };
	for (size_t i = 0; i < HELD; i++)
		if (s->held[i].used && role_name_within(s->frameworks[s->held[i].fw].role, top))
			add_plain(&sum, &s->held[i].r);
	for (size_t i = 0; i < AGENTS; i++)
		for (size_t k = 0; k < s->agents[i].total.count; k++) {
			const struct resource_entry *p = &s->agents[i].total.v[k];
			if (strcmp(p->role, "*") != 0 && role_name_within(p->role, top) && !(p->kind && p->kind->revocable))
				add(&sum, &p->r);
		}
	return sum;
}

static struct amounts lacks(const struct slow *s, size_t top)
{
	struct amounts have = consumed(s, tops[top]), out = amounts_of(&s->quotas[top].guarantee);
	for (int i = 0; i < DIMS; i++)
		out.v[i] = MAX(out.v[i] - have.v[i], (int64_t)0);
	return out;
}

static struct amounts all_lack(const struct slow *s)
{
	struct amounts sum = { 0 };
	for (size_t t = 0; t < TOPS; t++) {
		struct amounts one = lacks(s, t);
		for (int i = 0; i < DIMS; i++)
			sum.v[i] += one.v[i];
	}
	return sum;
}

static bool any(const struct amounts *a) { return a->v[0] > 0 || a->v[1] > 0 || a->v[2] > 0 || a->v[3] > 0; }

static struct amounts headroom(const struct slow *s)
{
	struct amounts sum = { 0 };
	for (size_t i = 0; i < AGENTS; i++) {
		struct resource_set left;
		free_part(s, i, &left);
		if (s->agents[i].on)
			add_plain(&sum, &left);
		resource_set_fini(&left);
	}
	return sum;
}

static size_t top_of(const char *role)
{
	size_t t = 0;
	while (!role_name_within(role, tops[t]))
		t++;
	return t;
}

/* Of so much the role may have: what it is still guaranteed (when `first`), what nobody else is, and never more than its limit. */
static struct amounts allowed(const struct slow *s, const char *role, const struct amounts *of, bool first)
{
	size_t top = top_of(role);
	struct amounts mine = lacks(s, top), need = all_lack(s), room = headroom(s), used = consumed(s, tops[top]), out;
	struct amounts limit = amounts_of(&s->quotas[top].limit);
	for (int i = 0; i < DIMS; i++) {
		int64_t due = first ? MIN(of->v[i], mine.v[i]) : 0;
		int64_t spare = any(&need) ? MAX(room.v[i] - need.v[i], (int64_t)0) : INT64_MAX;
		int64_t more = MIN(of->v[i] - due, spare), most = limit.v[i] == INT64_MAX ? INT64_MAX : MAX(limit.v[i] - used.v[i], (int64_t)0);
		out.v[i] = MIN(due + more, most);
	}
	return out;
}

static bool may_have(const struct fw *f, const struct resource_entry *p)
{
	return role_name_may_have(f->role, p->role) && !resources_empty(&p->r) &&
	       (!p->kind || ((!p->kind->revocable || f->can & CAN(REVOCABLE_RESOURCES)) && (!p->kind->shared || f->can & CAN(SHARED_RESOURCES)) &&
			     (!p->kind->refined || f->can & CAN(RESERVATION_REFINEMENT))));
}

static void cut_plain(struct resource_set *p, struct amounts most)
{
	for (size_t i = 0; i < p->count; i++) {
		int64_t *v[DIMS] = { &p->v[i].r.cpus_milli, &p->v[i].r.mem_milli, &p->v[i].r.disk_milli, &p->v[i].r.gpus_milli };
		for (int d = 0; plain(&p->v[i]) && d < DIMS; d++)
			*v[d] = MIN(*v[d], most.v[d]);
	}
}

/* What the framework would be offered there, if anything; the caller finishes *out. */
static bool part_for(const struct slow *s, size_t fw, size_t agent, bool first,
		     struct resource_set *out)
{
	const struct fw *f = &s->frameworks[fw];
	const struct ag *g = &s->agents[agent];
	struct amounts sum = { 0 }, free_plain = { 0 }, gpus = { 0 };
	struct resource_set left;
	free_part(s, agent, &left);
	*out = (struct resource_set){ 0 };
	for (size_t i = 0; i < left.count; i++)
		if (may_have(f, &left.v[i]))
			resource_set_put_entry(out, &left.v[i]);
	resource_set_fini(&left);
	add_plain(&free_plain, out);
	cut_plain(out, allowed(s, f->role, &free_plain, first));
	for (size_t i = 0; i < out->count; i++)
		if (!shared(&out->v[i]))
			add(&sum, &out->v[i].r);
	for (size_t i = 0; i < g->total.count; i++)
		add(&gpus, &g->total.v[i].r);
	return g->on && f->active && !f->suppressed && (!g->remote || f->can & CAN(REGION_AWARE)) &&
	       (gpus.v[3] == 0 || f->can & CAN(GPU_RESOURCES)) && (sum.v[0] >= ALLOC_MIN_CPUS_MILLI || sum.v[1] >= ALLOC_MIN_MEM_MILLI);
}

/* Refused it now, or, when that is over, before. */
static const struct refusal *refusal_of(const struct slow *s, size_t fw, size_t agent,
					const struct resource_set *part)
{
	const struct refusal *r = &s->refused[fw][agent];
	return r->used && resource_set_contains(&r->r, part) ? r : NULL;
}

/* ---- who comes first ---- */

/* Dominant share of all frameworks in the role and below, or of those in itself only, by its weight. */
static double share(const struct slow *s, const char *role, bool only, size_t fw)
{
	struct amounts held = { 0 }, total = { 0 };
	double most = 0, weight = 1;
	for (size_t i = 0; i < HELD; i++) {
		const char *in = s->frameworks[s->held[i].fw].role;
		bool counts = fw < FRAMEWORKS ? s->held[i].fw == fw : only ? strcmp(in, role) == 0 : role_name_within(in, role);
		for (size_t k = 0; s->held[i].used && counts && k < s->held[i].r.count; k++)
			if (!shared(&s->held[i].r.v[k]))
				add(&held, &s->held[i].r.v[k].r);
	}
	for (size_t i = 0; i < AGENTS; i++)
		for (size_t k = 0; k < s->agents[i].total.count; k++)
			if (!shared(&s->agents[i].total.v[k]))
				add(&total, &s->agents[i].total.v[k].r);
	for (int d = 0; d < 3; d++)            /* GPUs give no share */
		most = MAX(most, total.v[d] > 0 ? (double)held.v[d] / (double)total.v[d] : 0);
	for (size_t i = 0; fw >= FRAMEWORKS && !only && i < ARRAY_LEN(role_names); i++)
		if (strcmp(role_names[i], role) == 0)
			weight = s->weights[i];
	return most / weight;
}

/* The role next below `above` on the way to `role`: "eng/dev" from "eng" to "eng/dev/a". "": from the top. */
static const char *next_below(const char *above, const char *role)
{
	for (size_t i = 0; i < ARRAY_LEN(role_names); i++) {
		const char *slash = strrchr(role_names[i], '/');
		size_t n = slash ? (size_t)(slash - role_names[i]) : 0;
		if (role_name_within(role, role_names[i]) && strlen(above) == n && strncmp(role_names[i], above, n) == 0)
			return role_names[i];
	}
	return NULL;
}

/* x is clearly ahead of y: shares are compared where their ways part. */
static bool ahead(const struct slow *s, size_t x, size_t y)
{
	const char *at = "", *to_x, *to_y;
	for (;; at = to_x) {
		to_x = next_below(at, s->frameworks[x].role);
		to_y = next_below(at, s->frameworks[y].role);
		if (to_x != to_y || !to_x)
			break;
	}
	double mine = to_x ? share(s, to_x, false, FRAMEWORKS) : to_y ? share(s, at, true, FRAMEWORKS) : share(s, at, true, x);
	double other = to_y ? share(s, to_y, false, FRAMEWORKS) : to_x ? share(s, at, true, FRAMEWORKS) : share(s, at, true, y);
	return mine * (1 + 1.0 / 16) < other - 1e-9;
}

/* Among all who could have had it. Guarantees have an order of their own. */
static void check_first(struct slow *s, size_t fw, size_t agent)
{
	struct amounts need = all_lack(s);
	struct resource_set part;
	if (any(&need))
		return;
	TRUE(part_for(s, fw, agent, false, &part));
	const struct refusal *mine = refusal_of(s, fw, agent, &part);
	resource_set_fini(&part);
	for (size_t other = 0; other < FRAMEWORKS; other++) {
		bool could = other != fw && part_for(s, other, agent, false, &part);
		const struct refusal *theirs = could ? refusal_of(s, other, agent, &part) : NULL;
		if (other != fw)
			resource_set_fini(&part);
		if (!could || (theirs && theirs->until_us > s->now_us))
			continue;
		if (mine)
			TRUE(theirs && mine->until_us <= theirs->until_us);
		else if (!theirs)
			FALSE(ahead(s, other, fw));
	}
}

/* ---- offers ---- */

static void take_offer(struct slow *s, struct alloc_offer *o)
{
	size_t fw = 0, agent = 0, at = 0;
	struct resource_set first, rest, left;
	while (s->frameworks[fw].id != o->framework)
		fw++;
	while (s->agents[agent].id != o->agent)
		agent++;
	bool may_first = part_for(s, fw, agent, true, &first), may = part_for(s, fw, agent, false, &rest);
	free_part(s, agent, &left);
	TRUE(may_first || may);
	TRUE(resource_set_contains(&left, &o->r));
	TRUE(resource_set_contains(&o->r, &first) || resource_set_contains(&o->r, &rest));
	TRUE(resource_set_contains(&first, &o->r) || resource_set_contains(&rest, &o->r));
	const struct refusal *f = refusal_of(s, fw, agent, &o->r);
	TRUE(!f || f->until_us <= s->now_us);
	check_first(s, fw, agent);
	resource_set_fini(&first);
	resource_set_fini(&rest);
	resource_set_fini(&left);
	resource_set_fini(&s->refused[fw][agent].r);
	s->refused[fw][agent] = (struct refusal){ 0 };
	while (s->held[at].used)
		TRUE(++at < HELD);
	s->held[at] = (struct held){ true, fw, agent, o->r };
}

/* Run until nothing more is due at once. */
static void settle(struct slow *s)
{
	struct alloc_offer o;
	do {
		s->now_us = MAX(s->now_us, MIN(allocator_due_us(s->a), s->now_us + MSEC));
		allocator_run(s->a, s->now_us);
		while (allocator_next(s->a, &o))
			take_offer(s, &o);
	} while (allocator_due_us(s->a) <= s->now_us + MSEC);
}

static void give_back(struct slow *s, struct held *h, int64_t refuse_us)
{
	struct refusal *f = &s->refused[h->fw][h->agent];
	allocator_recover(s->a, s->frameworks[h->fw].id, s->frameworks[h->fw].role, s->agents[h->agent].id, &h->r, refuse_us, s->now_us);
	if (refuse_us > 0) {
		resource_set_fini(&f->r);
		*f = (struct refusal){ true, s->now_us + refuse_us, resource_set_move(&h->r) };
	}
	resource_set_fini(&h->r);
	*h = (struct held){ 0 };
}

/* ---- what must hold after a run ---- */

/* The reason given is a refusal where one is all that is in the way, and never that nothing is. */
static void check_why(struct slow *s, size_t fw, size_t agent, bool refused)
{
	const struct fw *f = &s->frameworks[fw];
	if (!f->active || f->suppressed)
		return;
	enum alloc_rule rule = allocator_why(s->a, f->id, f->role, s->agents[agent].id).rule;
	if (rule == ALLOC_FREE || (refused && rule != ALLOC_REFUSED))
		FAIL("framework %zu is kept from agent %zu by rule %d", fw, agent, (int)rule);
}

static void check_rest(struct slow *s)
{
	for (size_t agent = 0; agent < AGENTS; agent++) {
		struct resource_set left, theirs;
		free_part(s, agent, &left);
		allocator_agent_free(s->a, s->agents[agent].id, &theirs);
		TRUE(resource_set_contains(&left, &theirs) &&
		     resource_set_contains(&theirs, &left));
		resource_set_fini(&left);
		resource_set_fini(&theirs);
		for (size_t i = 0; i < 2 * FRAMEWORKS; i++) {
			struct resource_set part;
			struct amounts due = lacks(s, top_of(s->frameworks[i / 2].role));
			bool could = part_for(s, i / 2, agent, i % 2, &part) && (i % 2 == 0 || any(&due));
			const struct refusal *f = refusal_of(s, i / 2, agent, &part);
			resource_set_fini(&part);
			if (could && !(f && f->until_us > s->now_us))
				FAIL("framework %zu could have agent %zu (%s)", i / 2, agent, i % 2 ? "guaranteed" : "free");
			check_why(s, i / 2, agent, could);
		}
	}
	for (size_t t = 0; t < TOPS; t++) {
		struct resources theirs;
		struct amounts mine = consumed(s, tops[t]);
		allocator_role_consumed(s->a, tops[t], &theirs);
		struct amounts got = amounts_of(&theirs);
		EQ_MEM(&got, &mine, sizeof(mine));
		resources_fini(&theirs);
	}
}

/* ---- events ---- */

static void revived(struct slow *s, size_t fw)
{
	for (size_t i = 0; i < AGENTS; i++) {
		resource_set_fini(&s->refused[fw][i].r);
		s->refused[fw][i] = (struct refusal){ 0 };
	}
}

static void random_quota(struct slow *s)
{
	size_t t = below(s, TOPS);
	struct quota *q = &s->quotas[t];
	q->guarantee = (struct resources){ .cpus_milli = below(s, 2) ? (int64_t)below(s, 4000) : 0, .mem_milli = below(s, 2) ? (int64_t)below(s, 90000) : 0 };
	q->limit = (struct resources){ INT64_MAX, INT64_MAX, INT64_MAX, INT64_MAX, NULL, 0, NULL, 0 };
	if (below(s, 2))
		q->limit.cpus_milli = q->guarantee.cpus_milli + (int64_t)below(s, 3000);
	allocator_quota_set(s->a, tops[t], &q->guarantee, &q->limit);
}

static void event(struct slow *s)
{
	size_t at = below(s, FRAMEWORKS), role = below(s, ARRAY_LEN(role_names));
	struct fw *f = &s->frameworks[at];
	struct ag *g = &s->agents[below(s, AGENTS)];
	struct held *h = &s->held[below(s, HELD)];
	switch (below(s, 16)) {
	case 0:
		f->active = !f->active;
		allocator_framework_activate(s->a, f->id, f->active);
		if (!f->active)
			revived(s, at);
		return;
	case 1:
		f->suppressed = true;
		allocator_suppress(s->a, f->id, f->role);
		return;
	case 2:
		f->suppressed = false;
		allocator_revive(s->a, f->id, NULL);
		revived(s, at);
		return;
	case 3:
		g->on = !g->on;
		allocator_agent_activate(s->a, g->id, g->on);
		return;
	case 4:
		random_quota(s);
		return;
	case 5:
		s->weights[role] = (double)(1 + below(s, 3));
		allocator_weight_set(s->a, role_names[role], s->weights[role]);
		return;
	case 6:
	case 7:
		s->now_us += (int64_t)below(s, SEC);
		return;
	default:
		for (size_t i = 0; i < HELD && !h->used; i++)
			h = &s->held[i];
		if (h->used)
			give_back(s, h, (int64_t)below(s, 3) * SEC);
		return;
	}
}

/* ---- beginning and end ---- */

static mesos_v1_Resource row(const char *name, mesos_v1_Value_Scalar *value, const char *role)
{
	return (mesos_v1_Resource){ .name = (char *)name, .type = mesos_v1_Value_Type_SCALAR, .scalar = value, .role = (char *)role };
}

/* Of each kind something now and then. */
static struct resource_set random_total(struct slow *s)
{
	struct err e = { 0 };
	struct resource_set out;
	mesos_v1_Value_Scalar v[6];
	mesos_v1_Resource rows[6];
	mesos_v1_Resource_RevocableInfo revocable = mesos_v1_Resource_RevocableInfo_init_zero;
	mesos_v1_Resource_ReservationInfo refined[] = {
		{ .has_type = true, .type = mesos_v1_Resource_ReservationInfo_Type_STATIC, .role = (char *)"eng" },
		{ .has_type = true, .type = mesos_v1_Resource_ReservationInfo_Type_DYNAMIC, .role = (char *)"eng/dev" },
	};
	size_t n = 0;
	for (size_t i = 0; i < ARRAY_LEN(v); i++)
		v[i].value = (double)(1 + below(s, 4));
	rows[n] = row("cpus", &v[n], "*"), n++;
	v[n].value *= 40;
	rows[n] = row("mem", &v[n], "*"), n++;
	if (below(s, 2))
		rows[n] = row("cpus", &v[n], role_names[1 + below(s, 5)]), n++;
	if (below(s, 3) == 0) {
		rows[n] = row("cpus", &v[n], "*");
		rows[n++].revocable = &revocable;
	}
	if (below(s, 3) == 0) {
		rows[n] = row("cpus", &v[n], NULL);
		rows[n].reservations = refined;
		rows[n++].reservations_count = 2;
	}
	if (below(s, 4) == 0)
		rows[n] = row("gpus", &v[n], "*"), n++;
	EQ_INT(resource_set_from_v1(&out, rows, n, &e), 0);
	return out;
}

static void slow_init(struct slow *s, uint64_t seed)
{
	*s = (struct slow){ .a = allocator_new() };
	rnd_seed(&s->rnd, seed);
	for (size_t t = 0; t < TOPS; t++)
		s->quotas[t].limit = (struct resources){ INT64_MAX, INT64_MAX, INT64_MAX, INT64_MAX, NULL, 0, NULL, 0 };
	for (size_t i = 0; i < ARRAY_LEN(role_names); i++)
		s->weights[i] = 1;
	for (size_t i = 0; i < AGENTS; i++) {
		struct ag *g = &s->agents[i];
		*g = (struct ag){ .on = true, .remote = below(s, 5) == 0, .total = random_total(s) };
		g->id = allocator_agent_add(s->a, &g->total);
		allocator_agent_remote(s->a, g->id, g->remote);
	}
	for (size_t i = 0; i < FRAMEWORKS; i++) {
		struct fw *f = &s->frameworks[i];
		char name[] = { (char)('a' + i), '\0' };
		*f = (struct fw){ .can = (uint32_t)rnd_u64(&s->rnd), .role = role_names[below(s, ARRAY_LEN(role_names))], .active = true };
		f->id = allocator_framework_add(s->a, name, f->can);
		allocator_framework_roles(s->a, f->id, &f->role, 1);
		allocator_framework_activate(s->a, f->id, true);
	}
}

/* All comes back, and nobody holds anything. */
static void slow_fini(struct slow *s)
{
	for (size_t i = 0; i < HELD; i++)
		if (s->held[i].used)
			give_back(s, &s->held[i], 0);
	for (size_t i = 0; i < ARRAY_LEN(role_names); i++)
		TRUE(allocator_role_share(s->a, role_names[i]) == 0);
	for (size_t i = 0; i < FRAMEWORKS; i++) {
		revived(s, i);
		allocator_framework_remove(s->a, s->frameworks[i].id);
	}
	EQ_INT(allocator_filter_count(s->a), 0);
	for (size_t i = 0; i < AGENTS; i++) {
		allocator_agent_remove(s->a, s->agents[i].id);
		resource_set_fini(&s->agents[i].total);
	}
	allocator_free(s->a);
}

/* Under sanitizers on a busy machine, all rounds together would outlast a test's time limit. */
static void run_quarter(size_t quarter)
{
	uint64_t seed = test_seed();
	for (size_t round = quarter; round < test_rounds(20); round += 4) {
		struct slow *s = xcalloc(1, sizeof(*s));
		slow_init(s, seed + round);
		for (int i = 0; i < 300; i++) {
			event(s);
			settle(s);
			check_rest(s);
		}
		slow_fini(s);
		free(s);
	}
}

TEST(allocator_random, offers_follow_the_rules_and_nothing_is_left_1_of_4) { run_quarter(0); }
TEST(allocator_random, offers_follow_the_rules_and_nothing_is_left_2_of_4) { run_quarter(1); }
TEST(allocator_random, offers_follow_the_rules_and_nothing_is_left_3_of_4) { run_quarter(2); }
TEST(allocator_random, offers_follow_the_rules_and_nothing_is_left_4_of_4) { run_quarter(3); }
