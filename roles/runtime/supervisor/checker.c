/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Schedules a task's checks, see checker.h. probe.c runs a check and health.c interprets the
 * result. Mesos' general check has no rules: its result is reported whenever it changes.
 */
#include "roles/runtime/supervisor/checker.h"

#include "net/base/log.h"
#include "net/protobuf/pb_util.h"
#include "roles/mesos/task_cause.h"
#include "roles/mesos/update_labels.h"
#include "roles/runtime/container/freezer.h"
#include "roles/runtime/supervisor/health.h"
#include "roles/runtime/supervisor/probe.h"
#include "roles/mesos/second_check.h"

#define PORT_WAIT_MAX_US (30 * SEC)
#define DATABASE_WAIT_MAX_US MINUTE
#define LATE_PORT_LOOK_MAX_US MINUTE

struct running_check {
	struct checker *owner;
	const dcos_ContainerCheck *what;
	struct health health;
	struct probe_result seen;        /* last result of a general check */
	struct probe *probe;             /* the running probe, or NULL */
	struct loop_timer timer;
	int64_t probed_us;               /* when the last probe began; 0: never */
	uint16_t open_port;              /* of a check that only awaits ports; 0: none has opened */
};

struct checker {
	struct loop *loop;
	struct arena arena;              /* the checks */
	const struct container_place *place;
	struct checker_events ev;
	void *arg;
	bool running;
	size_t count;
	struct running_check *rows;              /* in the arena */
};

static void on_due(struct loop_timer *t);

/* ---- results ---- */

static void tell(struct checker *c, mesos_v1_TaskStatus_Reason reason, const char *message)
{
	c->ev.tell(c->arg, &reason, message);
}

static void take_health(struct running_check *k, const struct probe_result *r)
{
	struct checker *c = k->owner;
	struct health *h = &k->health;
	const char *failure = r->ok ? NULL : r->why;
	enum health_news news = health_result(h, failure, loop_now_us(c->loop), loop_unix_us(c->loop));
	AUTO_FREE char *message = failure ? xasprintf(SAYS_CHECK_FAILED "%s", failure) : NULL;
	if (news == HEALTH_FORGIVEN)
		c->ev.tell(c->arg, NULL, message);
	else if (news != HEALTH_SAME)
		tell(c, mesos_v1_TaskStatus_Reason_REASON_TASK_HEALTH_CHECK_STATUS_UPDATED, message);
	if (news != HEALTH_KILL)
		return;
	AUTO_FREE char *why = xasprintf(SAYS_CHECK_KILLED "%u times in a row: %s", h->failures, failure);
	c->ev.kill(c->arg, why);
}

static void take_general(struct running_check *k, const struct probe_result *r)
{
	struct checker *c = k->owner;
	bool changed = r->answered != k->seen.answered || r->code != k->seen.code || r->ok != k->seen.ok;
	k->seen = *r;
	k->health.phase = HEALTH_WAITING;
	int64_t now_us = loop_now_us(c->loop);
	/* Readiness checks use HTTP and hold up deployments, so they too run often at first. */
	k->health.known |= r->ok || k->what->type != mesos_v1_HealthCheck_Type_HTTP;
	k->health.due_us = now_us + (k->health.known ? k->what->interval_us : health_early_pause_us(&k->health, now_us));
	if (changed)
		tell(c, mesos_v1_TaskStatus_Reason_REASON_TASK_CHECK_STATUS_UPDATED, NULL);
}

static void wait_for(struct running_check *k)
{
	struct checker *c = k->owner;
	if (c->running && k->health.phase == HEALTH_WAITING)
		loop_timer_start(c->loop, &k->timer, k->health.due_us - loop_now_us(c->loop), on_due);
}

/* While a backup has frozen the task, a failure says nothing about it. */
static bool is_excused(struct running_check *k, const struct probe_result *r)
{
	const struct container_place *place = k->owner->place;
	if (r->ok || !place || !place->cgroup || !freezer_is_frozen(place->cgroups, place->cgroup))
		return false;
	k->health.phase = HEALTH_WAITING;
	k->health.due_us = loop_now_us(k->owner->loop) + k->what->interval_us;
	return true;
}

static bool lacks_port(const struct running_check *k)
{
	return k->what->type == mesos_v1_HealthCheck_Type_UNKNOWN && k->what->awaited_ports_count > 0 && k->open_port == 0;
}

static void on_late_port_look(struct loop_timer *t);

/* The check has passed by its timeout. The port may still open, and the next update is judged by that. */
static void await_late_port(struct running_check *k)
{
	int64_t age_us = loop_now_us(k->owner->loop) - k->probed_us;
	int64_t pause_us = MIN(MAX(age_us / 8, (int64_t)PROBE_PORT_LOOK_US), LATE_PORT_LOOK_MAX_US);
	if (k->owner->running)
		loop_timer_start(k->owner->loop, &k->timer, pause_us, on_late_port_look);
}

static void on_late_port_look(struct loop_timer *t)
{
	struct running_check *k = container_of(t, struct running_check, timer);
	k->open_port = probe_open_port(k->what, k->owner->place);
	if (k->open_port == 0)
		await_late_port(k);
	else
		tell(k->owner, mesos_v1_TaskStatus_Reason_REASON_TASK_HEALTH_CHECK_STATUS_UPDATED, NULL);
}

static void on_seen(void *arg, const struct probe_result *r)
{
	struct running_check *k = arg;
	assert(k->probe && k->owner->running);
	k->probe = NULL;
	LOG(DEBUG, "check", "type=%d ok=%d why=%s", (int)k->what->type, r->ok, r->why);
	if (lacks_port(k))
		k->open_port = probe_open_port(k->what, k->owner->place);
	if (k->what->general)
		take_general(k, r);
	else if (!is_excused(k, r))
		take_health(k, r);
	if (lacks_port(k))
		await_late_port(k);
	else
		wait_for(k);
}

/* MySQL's, PostgreSQL's. MongoDB's temporary server has a port. */
static bool awaits_database(const dcos_ContainerCheck *what)
{
	for (size_t i = 0; i < what->awaited_ports_count; i++)
		if (what->awaited_ports[i] == 3306 || what->awaited_ports[i] == 5432)
			return true;
	return false;
}

/*
 * Docker first checks after one interval. Before that, a command such as pg_isready would pass at the
 * temporary server with which a database's image sets itself up, and which has no port. Without a port,
 * checks are therefore as rare as Docker's, and those of a database wait for most of the grace period.
 */
static bool is_too_early(const struct running_check *k)
{
	int64_t wait_us = MIN(k->what->interval_us, PORT_WAIT_MAX_US);
	if (k->probed_us == 0 && awaits_database(k->what))
		wait_us = MAX(wait_us, MIN(k->what->grace_us - wait_us, DATABASE_WAIT_MAX_US));
	return k->what->type == mesos_v1_HealthCheck_Type_COMMAND && !k->health.known &&
	       loop_now_us(k->owner->loop) - MAX(k->health.since_us, k->probed_us) < wait_us &&
	       probe_awaits_port(k->what, k->owner->place);
}

static void on_due(struct loop_timer *t)
{
	struct running_check *k = container_of(t, struct running_check, timer);
	assert(!k->probe && k->owner->running);
	if (is_too_early(k)) {
		loop_timer_start(k->owner->loop, t, PROBE_PORT_LOOK_US, on_due);
		return;
	}
	health_begin(&k->health);
	k->probed_us = loop_now_us(k->owner->loop);
	k->probe = probe_start(k->owner->loop, k->what, k->owner->place, on_seen, k);
}

/* ---- lifecycle ---- */

struct checker *checker_new(struct loop *l, const dcos_ContainerSpec *spec, const struct container_place *place,
			    const struct checker_events *ev, void *arg)
{
	struct err e = { 0 };
	if (spec->checks_count == 0)
		return NULL;
	struct checker *c = xcalloc(1, sizeof(*c));
	*c = (struct checker){ .loop = l, .arena = ARENA_INIT, .place = place, .ev = *ev, .arg = arg };
	c->rows = arena_array(&c->arena, struct running_check, spec->checks_count);
	for (size_t i = 0; i < spec->checks_count; i++) {
		struct running_check *k = &c->rows[c->count];
		k->owner = c;
		k->what = PB_DUP(&c->arena, dcos_ContainerCheck, &spec->checks[i], &e);
		if (!k->what)        /* just decoded: cannot happen */
			LOG(ERROR, "check cannot be used", "reason=%s", e.text);
		else
			c->count++;
	}
	return c;
}

void checker_start(struct checker *c)
{
	if (!c)
		return;
	c->running = true;
	for (size_t i = 0; i < c->count; i++) {
		struct running_check *k = &c->rows[i];
		struct health_rules rules = { .delay_us = k->what->delay_us, .interval_us = k->what->interval_us,
					      .grace_us = k->what->grace_us, .failures_max = k->what->failures_max,
					      .retries = k->what->retries };
		health_start(&k->health, &rules, loop_now_us(c->loop));
		wait_for(k);
	}
}

void checker_stop(struct checker *c)
{
	if (!c)
		return;
	c->running = false;
	for (size_t i = 0; i < c->count; i++) {
		loop_timer_stop(&c->rows[i].timer);
		probe_cancel(MOVE(c->rows[i].probe));
	}
}

/* ---- reports ---- */

static void fill_result(const struct health *h, struct arena *a, mesos_v1_CheckResult *out)
{
	*out = (mesos_v1_CheckResult){
		.has_healthy = h->known, .healthy = h->healthy, .has_consecutive_failures = true, .consecutive_failures = h->failures,
		.has_first_success_us = h->first_success_us != 0, .first_success_us = h->first_success_us,
		.has_last_success_us = h->last_success_us != 0, .last_success_us = h->last_success_us,
		.has_last_failure_us = h->last_failure_us != 0, .last_failure_us = h->last_failure_us,
		.cause = h->cause[0] ? arena_strdup(a, h->cause) : NULL,
	};
}

static void fill_general(const struct running_check *k, struct arena *a, mesos_v1_TaskStatus *s)
{
	const struct probe_result *r = &k->seen;
	mesos_v1_CheckStatusInfo *i = arena_new(a, mesos_v1_CheckStatusInfo);
	i->has_type = true;
	i->type = (mesos_v1_CheckInfo_Type)k->what->type;
	switch (i->type) {
	case mesos_v1_CheckInfo_Type_COMMAND:
		i->command = arena_new(a, mesos_v1_CheckStatusInfo_Command);
		*i->command = (mesos_v1_CheckStatusInfo_Command){ .has_exit_code = r->answered, .exit_code = r->code };
		break;
	case mesos_v1_CheckInfo_Type_HTTP:
		i->http = arena_new(a, mesos_v1_CheckStatusInfo_Http);
		*i->http = (mesos_v1_CheckStatusInfo_Http){ .has_status_code = r->answered, .status_code = (uint32_t)r->code };
		break;
	default:
		i->tcp = arena_new(a, mesos_v1_CheckStatusInfo_Tcp);
		*i->tcp = (mesos_v1_CheckStatusInfo_Tcp){ .has_succeeded = r->answered, .succeeded = r->ok };
		break;
	}
	if (!s->check_status) {
		s->check_status = i;
		return;
	}
	s->labels = arena_new(a, mesos_v1_Labels);
	s->labels->labels = arena_new(a, mesos_v1_Label);
	second_check_put(a, s->labels, &mesos_v1_CheckStatusInfo_json, i);
}

/* The task is unhealthy if any check is, and healthy once all checks are. */
void checker_fill(const struct checker *c, struct arena *a, mesos_v1_TaskStatus *s)
{
	size_t known = 0, healthy = 0;
	if (!c)
		return;
	s->dcos_check_results = arena_array(a, mesos_v1_CheckResult, c->count);
	for (size_t i = 0; i < c->count; i++) {
		const struct running_check *k = &c->rows[i];
		if (k->what->general) {
			fill_general(k, a, s);
			continue;
		}
		known += k->health.known;
		healthy += k->health.known && k->health.healthy;
		fill_result(&k->health, a, &s->dcos_check_results[s->dcos_check_results_count++]);
	}
	for (size_t i = 0; i < c->count; i++)
		if (c->rows[i].open_port != 0)
			update_label_add(a, s, LABEL_OPEN_PORT, arena_printf(a, "%u", c->rows[i].open_port));
	s->has_healthy = healthy < known || (known > 0 && known == s->dcos_check_results_count);
	s->healthy = s->has_healthy && healthy == known;
}
