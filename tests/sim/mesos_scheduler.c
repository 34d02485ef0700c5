/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Schedulers of the simulated Mesos cluster. They write a task down before they ask for it, acknowledge what they have heard, ask again
 * after what they are not sure of, and come back under their id.
 */
#include <stdio.h>

#include "tests/sim/mesos.h"

#define LOOK_US (20 * SEC)
#define FAILOVER_SECONDS 300
#define TASKS_AT_ONCE 20
#define VOLUMES_MAX 6
#define VOLUME_MILLI 50000

struct scheduler *scheduler_find(struct cluster *c, const char *framework_id)
{
	for (size_t i = 0; i < SCHEDULERS; i++)
		if (strcmp(c->schedulers[i].id, framework_id) == 0)
			return &c->schedulers[i];
	return NULL;
}

struct job *scheduler_job(const struct scheduler *s, const char *id)
{
	const char *number = strchr(id, '-');
	size_t at = number ? strtoull(number + 1, NULL, 10) : s->job_count;
	return at < s->job_count && strcmp(s->jobs[at].id, id) == 0 ? &s->jobs[at] : NULL;
}

bool scheduler_lives(const struct job *j)
{
	return !j->ended && !task_state_terminal(j->state) && j->state != mesos_v1_TaskState_TASK_UNKNOWN;
}

static size_t living(const struct scheduler *s)
{
	size_t count = 0;
	for (size_t i = 0; i < s->job_count; i++)
		count += scheduler_lives(&s->jobs[i]);
	return count;
}

/* ---- offers ---- */

static mesos_v1_TaskInfo *new_task(struct scheduler *s, struct arena *arena, const mesos_v1_Offer *o, struct resources *rest,
				   const mesos_v1_Resource *volume)
{
	struct cluster *c = s->cluster;
	struct resources r = { .cpus_milli = 100 + (int64_t)below(c, 900), .mem_milli = 32000 };
	mesos_v1_TaskInfo *t = arena_new(arena, mesos_v1_TaskInfo);
	struct job *j = &s->jobs[s->job_count];
	size_t count;
	if (s->job_count == JOBS_MAX || rest->cpus_milli < r.cpus_milli || rest->mem_milli < r.mem_milli)
		return NULL;
	rest->cpus_milli -= r.cpus_milli;
	rest->mem_milli -= r.mem_milli;
	*j = (struct job){ .state = mesos_v1_TaskState_TASK_STAGING };
	(void)snprintf(j->id, sizeof(j->id), "s%d-%zu", s->n, s->job_count++);
	(void)str_put(j->agent_id, sizeof(j->agent_id), str_of(o->agent_id->value));
	t->name = j->id;
	t->task_id = arena_new(arena, mesos_v1_TaskID);
	t->task_id->value = j->id;
	t->agent_id = o->agent_id;
	t->command = arena_new(arena, mesos_v1_CommandInfo);
	t->command->value = arena_printf(arena, "%d", s->eager ? 5 + (int)below(c, 20) : below(c, 3) ? 1 + (int)below(c, 120) : 0);
	mesos_v1_Resource *rows = resources_to_v1(arena, &r, "*", NULL, &count);
	t->resources = arena_array(arena, mesos_v1_Resource, count + 1);
	memcpy(t->resources, rows, count * sizeof(*rows));
	if (volume)
		t->resources[count++] = *volume;
	t->resources_count = (pb_size_t)count;
	return t;
}

static mesos_v1_Resource *reserved_disk(struct scheduler *s, struct arena *arena)
{
	struct resources disk = { .disk_milli = VOLUME_MILLI };
	size_t count;
	mesos_v1_Resource *r = resources_to_v1(arena, &disk, "*", NULL, &count);
	r->role = NULL;
	r->reservations = arena_new(arena, mesos_v1_Resource_ReservationInfo);
	*r->reservations = (mesos_v1_Resource_ReservationInfo){
		.has_type = true, .type = mesos_v1_Resource_ReservationInfo_Type_DYNAMIC, .role = (char *)s->role };
	r->reservations_count = 1;
	return r;
}

static mesos_v1_Resource *volume_on(struct scheduler *s, struct arena *arena, const mesos_v1_Resource *disk)
{
	mesos_v1_Resource *v = arena_new(arena, mesos_v1_Resource);
	*v = *disk;
	v->disk = arena_new(arena, mesos_v1_Resource_DiskInfo);
	v->disk->persistence = arena_new(arena, mesos_v1_Resource_DiskInfo_Persistence);
	v->disk->persistence->id = arena_printf(arena, "s%d-v%d", s->n, s->volumes++);
	v->disk->volume = arena_new(arena, mesos_v1_Volume);
	v->disk->volume->container_path = "data";
	v->disk->volume->mode = mesos_v1_Volume_Mode_RW;
	return v;
}

static const mesos_v1_Resource *offered_volume(const mesos_v1_Offer *o)
{
	for (size_t i = 0; i < o->resources_count; i++)
		if (o->resources[i].disk && o->resources[i].disk->persistence)
			return &o->resources[i];
	return NULL;
}

/* Reserve, make a volume, and launch a task on it, all in one call. */
static const mesos_v1_Resource *make_volume(struct scheduler *s, struct arena *arena, mesos_v1_scheduler_Call_Accept *accept)
{
	mesos_v1_Resource *disk = reserved_disk(s, arena), *volume = volume_on(s, arena, disk);
	mesos_v1_Offer_Operation *reserve = &accept->operations[accept->operations_count++];
	mesos_v1_Offer_Operation *create = &accept->operations[accept->operations_count++];
	*reserve = (mesos_v1_Offer_Operation){ .has_type = true, .type = mesos_v1_Offer_Operation_Type_RESERVE };
	reserve->reserve = arena_new(arena, mesos_v1_Offer_Operation_Reserve);
	reserve->reserve->resources = disk;
	reserve->reserve->resources_count = 1;
	*create = (mesos_v1_Offer_Operation){ .has_type = true, .type = mesos_v1_Offer_Operation_Type_CREATE };
	create->create = arena_new(arena, mesos_v1_Offer_Operation_Create);
	create->create->volumes = volume;
	create->create->volumes_count = 1;
	return volume;
}

static void destroy_volume(struct arena *arena, mesos_v1_scheduler_Call_Accept *accept, const mesos_v1_Resource *volume)
{
	mesos_v1_Offer_Operation *destroy = &accept->operations[accept->operations_count++];
	*destroy = (mesos_v1_Offer_Operation){ .has_type = true, .type = mesos_v1_Offer_Operation_Type_DESTROY };
	destroy->destroy = arena_new(arena, mesos_v1_Offer_Operation_Destroy);
	destroy->destroy->volumes = (mesos_v1_Resource *)volume;
	destroy->destroy->volumes_count = 1;
}

static void take_offer(struct scheduler *s, struct arena *arena, const mesos_v1_Offer *o)
{
	struct cluster *c = s->cluster;
	mesos_v1_Filters filters = { true, s->eager ? 0 : (double)below(c, 6) };
	mesos_v1_scheduler_Call_Accept accept = { 1, o->id, 0, arena_array(arena, mesos_v1_Offer_Operation, 4), &filters };
	mesos_v1_scheduler_Call call = { .type = mesos_v1_scheduler_Call_Type_ACCEPT, .accept = &accept };
	mesos_v1_Offer_Operation_Launch launch = { 0, arena_array(arena, mesos_v1_TaskInfo, TASKS_AT_ONCE) };
	struct resource_set all;
	struct resources rest = { 0 };
	struct err e = { 0 };
	CLUSTER_MUST(c, resource_set_from_v1(&all, o->resources, o->resources_count, &e) == 0);
	if (resource_set_find(&all, "*"))
		rest = (struct resources){ .cpus_milli = resource_set_find(&all, "*")->cpus_milli,
					   .mem_milli = resource_set_find(&all, "*")->mem_milli,
					   .disk_milli = resource_set_find(&all, "*")->disk_milli };
	const mesos_v1_Resource *volume = offered_volume(o);
	if (volume && below(c, 8) == 0 && !c->calm) {
		destroy_volume(arena, &accept, volume);
		volume = NULL;
	} else if (!volume && strcmp(s->role, "*") != 0 && s->volumes < VOLUMES_MAX && rest.disk_milli >= VOLUME_MILLI) {
		volume = make_volume(s, arena, &accept);
	}
	for (size_t want = s->eager ? TASKS_AT_ONCE : 1 + below(c, 3), i = 0; i < want; i++) {
		mesos_v1_TaskInfo *t = new_task(s, arena, o, &rest, i == 0 ? volume : NULL);
		if (t)
			launch.task_infos[launch.task_infos_count++] = *t;
	}
	if (launch.task_infos_count > 0)
		accept.operations[accept.operations_count++] = (mesos_v1_Offer_Operation){
			.has_type = true, .type = mesos_v1_Offer_Operation_Type_LAUNCH, .launch = &launch };
	talk_call(s, &call);
	resource_set_fini(&all);
}

static void on_offer(struct scheduler *s, struct arena *arena, const mesos_v1_Offer *o)
{
	mesos_v1_Filters filters = { true, s->cluster->calm ? 300 : 1 + (double)below(s->cluster, 10) };
	mesos_v1_scheduler_Call_Decline decline = { 1, o->id, &filters };
	mesos_v1_scheduler_Call call = { .type = mesos_v1_scheduler_Call_Type_DECLINE, .decline = &decline };
	if (living(s) < s->wanted)
		take_offer(s, arena, o);
	else if (s->cluster->calm || below(s->cluster, 10) > 0)
		talk_call(s, &call);      /* else it forgets the offer: that ends by itself */
}

/* ---- updates ---- */

static void acknowledge(struct scheduler *s, struct job *j, const mesos_v1_TaskStatus *st)
{
	mesos_v1_scheduler_Call_Acknowledge a = { st->agent_id, st->task_id, st->uuid };
	mesos_v1_scheduler_Call call = { .type = mesos_v1_scheduler_Call_Type_ACKNOWLEDGE, .acknowledge = &a };
	if (!s->cluster->calm && below(s->cluster, 10) == 0)
		return;                      /* dies before it is written down: it comes again */
	if (task_state_terminal(st->state)) {
		j->ended = true;
		memcpy(j->end, st->uuid->bytes, sizeof(j->end));
	}
	talk_call(s, &call);
}

static void on_update(struct scheduler *s, const mesos_v1_TaskStatus *st)
{
	struct cluster *c = s->cluster;
	struct job *j = scheduler_job(s, st->task_id->value);
	if (!j)
		cluster_fail(c, "scheduler %d is told of %s, which it never launched", s->n, st->task_id->value);
	if (j->ended && st->uuid && memcmp(j->end, st->uuid->bytes, sizeof(j->end)) != 0 && task_state_terminal(st->state))
		cluster_fail(c, "%s ends a second time: %s", j->id, task_state_name(st->state));
	if (!j->ended) {
		j->state = st->state;
		j->told = true;
	}
	if (!st->uuid)
		cluster_say(c, "scheduler %d: the master says %s %s: %s", s->n, j->id, task_state_name(st->state), st->message);
	else
		acknowledge(s, j, st);
}

/* ---- questions, now and then ---- */

/* After those it thinks live, or after all: one that was lost with its machine may be back. */
static void reconcile(struct scheduler *s)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_scheduler_Call_Reconcile all = mesos_v1_scheduler_Call_Reconcile_init_zero;
	mesos_v1_scheduler_Call call = { .type = mesos_v1_scheduler_Call_Type_RECONCILE, .reconcile = &all };
	bool with_agent = below(s->cluster, 2) > 0;
	all.tasks = arena_array(&arena, mesos_v1_scheduler_Call_Reconcile_Task, s->job_count + 1);
	for (size_t i = 0, all_of_them = below(s->cluster, 2); i < s->job_count && !all_of_them; i++) {
		struct job *j = &s->jobs[i];
		if (!scheduler_lives(j))
			continue;
		mesos_v1_scheduler_Call_Reconcile_Task *t = &all.tasks[all.tasks_count++];
		t->task_id = arena_new(&arena, mesos_v1_TaskID);
		t->task_id->value = j->id;
		t->agent_id = with_agent ? agents_id(&arena, j->agent_id) : NULL;
	}
	talk_call(s, &call);
}

static void kill(struct scheduler *s, struct job *j)
{
	mesos_v1_TaskID id = { j->id };
	mesos_v1_scheduler_Call_Kill k = { &id, NULL, NULL };
	mesos_v1_scheduler_Call call = { .type = mesos_v1_scheduler_Call_Type_KILL, .kill = &k };
	if (!j->kill)
		cluster_say(s->cluster, "scheduler %d kills %s", s->n, j->id);
	j->kill = true;
	talk_call(s, &call);
}

static void on_look(struct cluster *c, struct happening *h)
{
	struct scheduler *s = h->to;
	mesos_v1_scheduler_Call revive = { .type = mesos_v1_scheduler_Call_Type_REVIVE };
	if (s->gone)
		return;
	(void)cluster_after(c, LOOK_US / 2 + (int64_t)below(c, LOOK_US), on_look, s);
	if (!s->subscribed)
		return;
	if (c->calm || below(c, 3) == 0)
		reconcile(s);
	for (size_t i = 0; i < s->job_count; i++)
		if (scheduler_lives(&s->jobs[i]) && (s->jobs[i].kill || (!c->calm && below(c, 15) == 0)))
			kill(s, &s->jobs[i]);
	if (!c->calm)
		s->wanted = below(c, 12);
	if (living(s) < s->wanted)
		talk_call(s, &revive);
}

/* ---- sessions ---- */

static void on_subscribe(struct cluster *c, struct happening *h)
{
	struct scheduler *s = h->to;
	mesos_v1_FrameworkInfo_Capability can[] = {
		{ true, mesos_v1_FrameworkInfo_Capability_Type_RESERVATION_REFINEMENT },
		{ true, mesos_v1_FrameworkInfo_Capability_Type_PARTITION_AWARE },
	};
	mesos_v1_FrameworkID id = { s->id };
	mesos_v1_FrameworkInfo info = {
		.user = "root", .name = "f", .role = (char *)s->role, .id = s->id[0] ? &id : NULL, .capabilities = can,
		.capabilities_count = s->aware ? 2 : 1, .has_failover_timeout = true, .failover_timeout = FAILOVER_SECONDS,
	};
	if (s->gone || s->talk)
		return;
	talk_open(s, &info);
	if (!s->talk)
		(void)cluster_after(c, SEC, on_subscribe, s);
}

void scheduler_start(struct scheduler *s)
{
	if (!s->jobs) {
		s->jobs = xcalloc(JOBS_MAX, sizeof(*s->jobs));
		(void)cluster_after(s->cluster, LOOK_US, on_look, s);
	}
	(void)cluster_after(s->cluster, (int64_t)below(s->cluster, 3 * SEC), on_subscribe, s);
}

void scheduler_session_ended(struct scheduler *s)
{
	s->subscribed = false;
	scheduler_start(s);
}

void scheduler_leave(struct scheduler *s)
{
	mesos_v1_scheduler_Call teardown = { .type = mesos_v1_scheduler_Call_Type_TEARDOWN };
	cluster_say(s->cluster, "scheduler %d leaves for ever", s->n);
	if (below(s->cluster, 2))
		talk_call(s, &teardown);
	s->gone = true;
	s->subscribed = false;
	talk_close(s);
}

void scheduler_event(struct scheduler *s, struct str payload)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_scheduler_Event ev;
	struct err e = { 0 };
	CLUSTER_MUST(s->cluster, pb_read(&arena, mesos_v1_scheduler_Event_fields, payload, &ev, &e) == 0);
	if (ev.subscribed) {
		CLUSTER_MUST(s->cluster, !s->id[0] || strcmp(s->id, ev.subscribed->framework_id->value) == 0);
		(void)str_put(s->id, sizeof(s->id), str_of(ev.subscribed->framework_id->value));
		s->subscribed = true;
		cluster_say(s->cluster, "scheduler %d subscribed as %s", s->n, s->id);
		reconcile(s);
	}
	for (size_t i = 0; ev.offers && i < ev.offers->offers_count; i++)
		on_offer(s, &arena, &ev.offers->offers[i]);
	if (ev.update)
		on_update(s, ev.update->status);
}
