/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Metrics that have no row in metrics.h because they exist per framework, role or cause of a task's
 * end. Names follow Mesos (src/master/metrics.cpp, framework metrics, allocator metrics); for
 * Prometheus, the variable parts become labels.
 */
#include "proto/mesos_scheduler.pb.h"
#include "roles/master/mesos/model/operations.h"
#include "roles/master/mesos/model/quota.h"

/* The output callback, and the name and labels of the metric being built. */
struct teller {
	metric_fn *fn;
	void *arg;
	struct buf name, labels;
};

static void tell(struct teller *t, enum metric_type type, const char *family, const char *help, double value)
{
	t->fn(t->arg, &(struct metric_value){ .type = type, .name = buf_cstr(&t->name), .help = help, .value = value, .family = family,
					      .labels = buf_cstr(&t->labels) });
	buf_reset(&t->name);
	buf_reset(&t->labels);
}

/* ---- ended tasks ---- */

/* Appends a Mesos metric name: "REASON_AGENT_REMOVED" becomes "reason_slave_removed". */
static void put_lower(struct buf *out, const char *name)
{
	for (const char *at = name; *at; at++) {
		if (strncmp(at, "AGENT", 5) == 0) {
			buf_puts(out, "slave");
			at += 4;
		} else {
			buf_putc(out, *at >= 'A' && *at <= 'Z' ? (char)(*at - 'A' + 'a') : *at);
		}
	}
}

static void tell_end(struct teller *t, int state, int source, int reason, uint32_t count)
{
	const char *names[] = { mesos_v1_TaskState_name(state), mesos_v1_TaskStatus_Source_name(source), mesos_v1_TaskStatus_Reason_name(reason) };
	static const char *const labels[] = { "state", "source", "reason" };
	buf_puts(&t->name, "master");
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		buf_putc(&t->name, '/');
		put_lower(&t->name, names[i]);
		metric_label(&t->labels, labels[i], str_of(names[i]));
	}
	tell(t, METRIC_COUNTER, "master/task_ends", "ended tasks, by state, source and reason", count);
}

static void tell_ends(struct teller *t, const struct model *m)
{
	for (int state = 0; state < (int)_mesos_v1_TaskState_ARRAYSIZE; state++)
		for (int source = 0; source < (int)_mesos_v1_TaskStatus_Source_ARRAYSIZE; source++)
			for (int reason = 0; reason < (int)_mesos_v1_TaskStatus_Reason_ARRAYSIZE; reason++)
				if (m->ends[state][source][reason] > 0)
					tell_end(t, state, source, reason, m->ends[state][source][reason]);
}

/* ---- frameworks ---- */

/* Starts the name master/frameworks/NAME/ID/… and its labels. */
static void begin_framework(struct teller *t, const struct framework *f)
{
	buf_puts(&t->name, "master/frameworks/");
	url_encode(&t->name, str_of(f->info->name));
	buf_printf(&t->name, "/%s/", f->id);
	metric_label(&t->labels, "framework", str_of(f->info->name));
	metric_label(&t->labels, "id", str_of(f->id));
}

/* A family with a value per enum member that occurred or task state, plus their total if `sum` is set. */
struct by_kind {
	const char *family, *label, *path, *sum, *help;
	enum metric_type type;
	size_t offset, count;                /* of uint32_t in struct framework_counts */
	const char *(*name)(int kind);
};

static const char *call_name(int kind) { return mesos_v1_scheduler_Call_Type_name((mesos_v1_scheduler_Call_Type)kind); }
static const char *event_name(int kind) { return mesos_v1_scheduler_Event_Type_name((mesos_v1_scheduler_Event_Type)kind); }
static const char *state_name(int kind) { return mesos_v1_TaskState_name((mesos_v1_TaskState)kind); }

#define COUNTS(field) offsetof(struct framework_counts, field), ARRAY_LEN(((struct framework_counts *)0)->field)
static const struct by_kind kinds[] = {
	{ "master/framework_calls",        "call",  "calls",          "calls",  "calls of the framework",       METRIC_COUNTER, COUNTS(calls),  call_name },
	{ "master/framework_events",       "event", "events",         "events", "events sent to the framework",           METRIC_COUNTER, COUNTS(events), event_name },
	{ "master/framework_tasks_active", "state", "tasks/active",   NULL,     "active tasks of the framework, by state",          METRIC_GAUGE,   COUNTS(active), state_name },
	{ "master/framework_tasks_ended",  "state", "tasks/terminal", NULL,     "ended tasks of the framework, by state", METRIC_COUNTER, COUNTS(ended), state_name },
};

/* Mesos writes the member in lower case. */
static void tell_member(struct teller *t, const struct framework *f, const struct by_kind *k,
			const char *member, uint32_t n)
{
	begin_framework(t, f);
	buf_printf(&t->name, "%s/", k->path);
	put_lower(&t->name, member);
	metric_label(&t->labels, k->label, str_of(member));
	tell(t, k->type, k->family, k->help, n);
}

/* An alert on the increase of a counter misses the first failure unless the counter starts at 0. */
static bool is_told_at_zero(const struct by_kind *k, int kind)
{
	return k->name == state_name &&
	       task_state_terminal((mesos_v1_TaskState)kind) == (k->type == METRIC_COUNTER);
}

static void tell_kind(struct teller *t, const struct framework *f, const struct by_kind *k)
{
	uint64_t sum = 0;
	for (size_t i = 0; i < k->count; i++) {
		uint32_t n;
		memcpy(&n, (const char *)&f->counts + k->offset + i * sizeof(n), sizeof(n));
		sum += n;
		if (n > 0 || is_told_at_zero(k, (int)i))
			tell_member(t, f, k, k->name((int)i), n);
	}
	if (!k->sum)
		return;
	begin_framework(t, f);
	buf_puts(&t->name, k->sum);
	metric_label(&t->labels, k->label, STR("all"));
	tell(t, k->type, k->family, k->help, (double)sum);
}

static const struct { const char *path, *family, *help; size_t at; } offer_counts[] = {
	{ "sent",      "master/framework_offers_sent",      "offers sent to the framework",         offsetof(struct framework_counts, offers_sent) },
	{ "accepted",  "master/framework_offers_accepted",  "offers that the framework accepted",         offsetof(struct framework_counts, offers_accepted) },
	{ "declined",  "master/framework_offers_declined",  "offers that the framework declined",         offsetof(struct framework_counts, offers_declined) },
	{ "rescinded", "master/framework_offers_rescinded", "offers rescinded from the framework", offsetof(struct framework_counts, offers_rescinded) },
};

static void tell_suppressed(struct teller *t, const struct model *m, const struct framework *f)
{
	for (size_t i = 0; i < f->role_count && f->slot != ALLOC_NONE; i++) {
		begin_framework(t, f);
		buf_printf(&t->name, "roles/%s/suppressed", f->roles[i]);
		metric_label(&t->labels, "role", str_of(f->roles[i]));
		tell(t, METRIC_GAUGE, "master/framework_suppressed",
		     "1 while the framework suppresses offers in the role",
		     allocator_suppressed(m->alloc, f->slot, f->roles[i]));
	}
}

static void tell_frameworks(struct teller *t, const struct model *m)
{
	for (size_t i = 0; i < ARRAY_LEN(kinds); i++)
		list_each(&m->framework_list, it)
			tell_kind(t, list_entry(it, struct framework, link), &kinds[i]);
	list_each(&m->framework_list, it) {
		const struct framework *f = list_entry(it, struct framework, link);
		begin_framework(t, f);
		buf_puts(&t->name, "subscribed");
		tell(t, METRIC_GAUGE, "master/framework_subscribed",
		     "1 while the framework is connected", f->session != NULL);
	}
	for (size_t i = 0; i < ARRAY_LEN(offer_counts); i++)
		list_each(&m->framework_list, it) {
			const struct framework *f = list_entry(it, struct framework, link);
			uint32_t n;
			memcpy(&n, (const char *)&f->counts + offer_counts[i].at, sizeof(n));
			begin_framework(t, f);
			buf_printf(&t->name, "offers/%s", offer_counts[i].path);
			tell(t, METRIC_COUNTER, offer_counts[i].family, offer_counts[i].help, n);
		}
	list_each(&m->framework_list, it)
		tell_suppressed(t, m, list_entry(it, struct framework, link));
}

/* ---- principals: sums over their frameworks ---- */

struct principal {
	const char *name;
	uint64_t received, processed;
};

static struct principal *principal_of(struct principal *v, size_t *count, const char *name)
{
	for (size_t i = 0; i < *count; i++)
		if (strcmp(v[i].name, name) == 0)
			return &v[i];
	v[*count] = (struct principal){ .name = name };
	return &v[(*count)++];
}

static void tell_principal(struct teller *t, const struct principal *p, const char *what, const char *family, const char *help, uint64_t value)
{
	buf_puts(&t->name, "frameworks/");
	url_encode(&t->name, str_of(p->name));
	buf_printf(&t->name, "/%s", what);
	metric_label(&t->labels, "principal", str_of(p->name));
	tell(t, METRIC_COUNTER, family, help, (double)value);
}

static void tell_principals(struct teller *t, const struct model *m)
{
	size_t count = 0;
	AUTO_FREE struct principal *v = xcalloc(map_count(&m->frameworks) + 1, sizeof(*v));
	list_each(&m->framework_list, it) {
		const struct framework *f = list_entry(it, struct framework, link);
		if (!f->info->principal)
			continue;
		struct principal *p = principal_of(v, &count, f->info->principal);
		p->received += f->counts.received;
		for (size_t i = 0; i < ARRAY_LEN(f->counts.calls); i++)
			p->processed += f->counts.calls[i];
	}
	for (size_t i = 0; i < count; i++)
		tell_principal(t, &v[i], "messages_received", "frameworks/messages_received",
			       "calls received from a principal's frameworks", v[i].received);
	for (size_t i = 0; i < count; i++)
		tell_principal(t, &v[i], "messages_processed", "frameworks/messages_processed",
			       "calls processed for a principal's frameworks", v[i].processed);
}

/* ---- operations ---- */

/* Reports the pending and unacknowledged operations of one type, or of all if `type` is "". */
static void tell_operations_of(struct teller *t, const char *type, const uint32_t *by_state)
{
	uint32_t total = 0;
	for (int state = 0; state < (int)_mesos_v1_OperationState_ARRAYSIZE; state++) {
		const char *name = mesos_v1_OperationState_name((mesos_v1_OperationState)state);
		total += by_state[state];
		if (state == mesos_v1_OperationState_OPERATION_UNSUPPORTED || state == mesos_v1_OperationState_OPERATION_UNKNOWN ||
		    !cstr_starts(name, "OPERATION_"))
			continue;
		buf_puts(&t->name, "master/operations/");
		put_lower(&t->name, type);
		buf_puts(&t->name, type[0] ? "/" : "");
		put_lower(&t->name, name + strlen("OPERATION_"));
		metric_label(&t->labels, "type", str_of(type[0] ? type : "all"));
		metric_label(&t->labels, "state", str_of(name));
		tell(t, METRIC_GAUGE, "master/operation_states", "operations by type and state", by_state[state]);
	}
	buf_puts(&t->name, "master/operations/");
	put_lower(&t->name, type);
	buf_puts(&t->name, type[0] ? "/total" : "total");
	metric_label(&t->labels, "type", str_of(type[0] ? type : "all"));
	metric_label(&t->labels, "state", STR("all"));
	tell(t, METRIC_GAUGE, "master/operation_states", "operations by type and state", total);
}

static void tell_operations(struct teller *t, const struct model *m)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	uint32_t all[_mesos_v1_OperationState_ARRAYSIZE] = { 0 }, by[_mesos_v1_Offer_Operation_Type_ARRAYSIZE][_mesos_v1_OperationState_ARRAYSIZE] = { { 0 } };
	size_t count;
	const mesos_v1_Operation *ops = operations_all(m, &arena, &count);
	for (size_t i = 0; i < count; i++) {
		size_t type = (size_t)ops[i].info->type, state = (size_t)ops[i].latest_status->state;
		if (type < ARRAY_LEN(by) && state < ARRAY_LEN(all)) {
			all[state]++;
			by[type][state]++;
		}
	}
	tell_operations_of(t, "", all);
	for (int type = mesos_v1_Offer_Operation_Type_RESERVE; type < (int)ARRAY_LEN(by); type++) {
		const char *name = mesos_v1_Offer_Operation_Type_name((mesos_v1_Offer_Operation_Type)type);
		bool unused = cstr_eq(name, "unknown");          /* the numbers have gaps */
		if (!unused && type != mesos_v1_Offer_Operation_Type_LAUNCH_GROUP)
			tell_operations_of(t, name, by[type]);
	}
}

/* ---- roles ---- */

struct role_teller {
	struct teller *t;
	const struct allocator *alloc;
};

static void tell_share(void *arg, const char *role)
{
	struct role_teller *r = arg;
	buf_printf(&r->t->name, "allocator/mesos/roles/%s/shares/dominant", role);
	metric_label(&r->t->labels, "role", str_of(role));
	tell(r->t, METRIC_GAUGE, "allocator/role_share", "dominant share of the role's frameworks",
	     allocator_role_share(r->alloc, role));
}

static void tell_filters(void *arg, const char *role)
{
	struct role_teller *r = arg;
	buf_printf(&r->t->name, "allocator/mesos/offer_filters/roles/%s/active", role);
	metric_label(&r->t->labels, "role", str_of(role));
	tell(r->t, METRIC_GAUGE, "allocator/role_offer_filters", "active offer filters of the role",
	     (double)allocator_role_filter_count(r->alloc, role));
}

/* ---- quota ---- */

static void tell_quota_row(struct teller *t, const char *role, const char *resource, const char *what, double value)
{
	buf_printf(&t->name, "allocator/mesos/quota/roles/%s/resources/%s/%s", role, resource, what);
	metric_label(&t->labels, "role", str_of(role));
	metric_label(&t->labels, "resource", str_of(resource));
	metric_label(&t->labels, "what", str_of(what));
	tell(t, METRIC_GAUGE, "allocator/quota", "a role's guarantee, limit and consumption", value);
}

struct quota_teller {
	struct teller *t;
	const struct model *m;
};

static void tell_quota(void *arg, const mesos_v1_quota_QuotaConfig *c)
{
	const struct quota_teller *q = arg;
	struct resources held;
	allocator_role_consumed(q->m->alloc, c->role, &held);
	const struct { const char *name; int64_t milli; } rows[] = {
		{ "cpus", held.cpus_milli }, { "mem", held.mem_milli }, { "disk", held.disk_milli }, { "gpus", held.gpus_milli },
	};
	for (size_t i = 0; i < c->guarantees_count; i++)
		tell_quota_row(q->t, c->role, c->guarantees[i].key, "guarantee", c->guarantees[i].value->value);
	for (size_t i = 0; i < c->limits_count; i++)
		tell_quota_row(q->t, c->role, c->limits[i].key, "limit", c->limits[i].value->value);
	for (size_t i = 0; i < ARRAY_LEN(rows); i++)
		tell_quota_row(q->t, c->role, rows[i].name, "offered_or_allocated", (double)rows[i].milli / 1000.0);
	resources_fini(&held);
}

void counts_each(const struct model *m, metric_fn *fn, void *arg)
{
	struct teller t = { .fn = fn, .arg = arg, .name = BUF_INIT, .labels = BUF_INIT };
	struct role_teller roles = { &t, m->alloc };
	tell_ends(&t, m);
	tell_frameworks(&t, m);
	tell_principals(&t, m);
	tell_operations(&t, m);
	quota_each(m, tell_quota, &(struct quota_teller){ &t, m });
	allocator_role_each(m->alloc, tell_share, &roles);
	allocator_role_each(m->alloc, tell_filters, &roles);
	buf_fini(&t.name);
	buf_fini(&t.labels);
}
