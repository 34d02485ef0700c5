/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A machine of the simulated Mesos cluster and the agent on it: what roles/agent does towards the master, with tasks that sleep. Tasks,
 * updates and what operations made are on disk at once, but for tasks that came in the last milliseconds.
 */
#include "roles/mesos/conversion.h"
#include "roles/mesos/task_digest.h"
#include "tests/sim/mesos.h"

#define SILENCE_US (75 * SEC)
#define REGISTER_TIMEOUT_US (30 * SEC)
#define RETRY_US (500 * MSEC)
#define RESEND_US (10 * SEC)             /* doubled each time */
#define RESEND_MAX_US MINUTE             /* agents wait up to ten: a run is not that long */
#define ON_DISK_US (5 * MSEC)

static void connect_soon(struct machine *a, int64_t us);

/* ---- tasks ---- */

struct chore *machine_chore(const struct machine *a, const char *framework_id, const char *id)
{
	list_each(&a->chores, it) {
		struct chore *ch = list_entry(it, struct chore, link);
		if (strcmp(ch->framework_id, framework_id) == 0 && strcmp(ch->id, id) == 0)
			return ch;
	}
	return NULL;
}

static void chore_free(struct chore *ch)
{
	list_remove(&ch->link);
	for (struct list *it; (it = list_pop(&ch->words)); )
		free(list_entry(it, struct word, link));
	blob_fini(&ch->info);
	blob_fini(&ch->framework);
	resource_set_fini(&ch->used);
	free(ch->framework_id);
	free(ch->id);
	free(ch);
}

static mesos_v1_TaskStatus *status_of(struct arena *arena, const struct machine *a, const struct chore *ch, const struct word *w)
{
	mesos_v1_TaskStatus *s = arena_new(arena, mesos_v1_TaskStatus);
	s->task_id = arena_new(arena, mesos_v1_TaskID);
	s->task_id->value = ch->id;
	s->agent_id = agents_id(arena, a->id);
	s->state = w->state;
	s->uuid = pb_bytes_put(arena, str_n((const char *)w->uuid, sizeof(w->uuid)));
	return s;
}

static void send_word(struct machine *a, struct chore *ch)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	if (!a->registered || !a->line || list_empty(&ch->words))
		return;
	dcos_TaskUpdate u = { .framework_id = ch->framework_id, .has_latest_state = true, .latest_state = (int32_t)ch->latest.state,
			      .container_id = ch->id, .status = status_of(&arena, a, ch, list_entry(ch->words.next, struct word, link)) };
	line_to_master(a->line, dcos_Method_TASK_UPDATE, dcos_TaskUpdate_fields, &u);
}

static void tell(struct machine *a, struct chore *ch, mesos_v1_TaskState state)
{
	struct word *w = xcalloc(1, sizeof(*w));
	uint64_t uuid[2] = { rnd_u64(&a->cluster->rnd), rnd_u64(&a->cluster->rnd) };
	bool idle = list_empty(&ch->words);
	if (ch->ended) {
		free(w);
		return;
	}
	memcpy(w->uuid, uuid, sizeof(w->uuid));
	w->state = state;
	list_push(&ch->words, &w->link);
	ch->latest = *w;
	ch->has_latest = true;
	ch->ended = task_state_terminal(state);
	ch->resend_us = RESEND_US;
	cluster_say(a->cluster, "machine %d: %s %s", a->n, ch->id, task_state_name(state));
	if (idle && !a->down)
		send_word(a, ch);
}

/* A happening of one task: bytes hold its key, as it may be gone by then. */
static void chore_after(struct machine *a, const struct chore *ch, int64_t us, void (*fn)(struct cluster *c, struct happening *h))
{
	struct happening *h = cluster_after(a->cluster, us, fn, a);
	buf_printf(&h->bytes, "%s/%s", ch->framework_id, ch->id);
}

static struct chore *chore_of(struct happening *h)
{
	AUTO_FREE char *framework_id = str_dup(buf_view(&h->bytes));
	char *id = strchr(framework_id, '/');
	*id++ = '\0';
	return machine_chore(h->to, framework_id, id);
}

static void on_resend(struct cluster *c, struct happening *h)
{
	struct machine *a = h->to;
	struct chore *ch = chore_of(h);
	(void)c;
	if (!ch)
		return;
	if (!a->down)
		send_word(a, ch);
	ch->resend_us = MIN(2 * ch->resend_us, RESEND_MAX_US);
	chore_after(a, ch, ch->resend_us, on_resend);
}

static void on_finished(struct cluster *c, struct happening *h)
{
	struct chore *ch = chore_of(h);
	(void)c;
	if (ch)
		tell(h->to, ch, mesos_v1_TaskState_TASK_FINISHED);
}

static void on_running(struct cluster *c, struct happening *h)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct chore *ch = chore_of(h);
	mesos_v1_TaskInfo info;
	(void)c;
	if (!ch || ch->ended)
		return;
	tell(h->to, ch, mesos_v1_TaskState_TASK_RUNNING);
	blob_unpack(&ch->info, &arena, mesos_v1_TaskInfo_fields, &info);
	long long seconds = strtoll(info.command->value, NULL, 10);
	if (seconds > 0)
		chore_after(h->to, ch, seconds * SEC, on_finished);
}

static void on_killed(struct cluster *c, struct happening *h)
{
	struct chore *ch = chore_of(h);
	(void)c;
	if (ch)
		tell(h->to, ch, mesos_v1_TaskState_TASK_KILLED);
}

/* Somebody must have wanted that: its scheduler, or nobody is there to want it any more. */
static void chore_kill(struct machine *a, struct chore *ch, const char *why)
{
	const struct scheduler *s = scheduler_find(a->cluster, ch->framework_id);
	const struct job *j = s ? scheduler_job(s, ch->id) : NULL;
	if (ch->ended)
		return;
	if (s && !s->gone && j && !j->kill && !a->drained)
		cluster_fail(a->cluster, "machine %d has to end %s (%s), but nobody wanted that", a->n, ch->id, why);
	chore_after(a, ch, (int64_t)below(a->cluster, 3 * SEC), on_killed);
}

/* ---- launches ---- */

/* What runs there, and what the master thinks of it. */
static void say_all(struct machine *a)
{
	list_each(&a->chores, it) {
		AUTO_ARENA struct arena arena = ARENA_INIT;
		const struct chore *ch = list_entry(it, struct chore, link);
		const struct framework *f = frameworks_find(a->cluster->m, ch->framework_id);
		const struct task *t = f ? tasks_find(f, ch->id) : NULL;
		cluster_say(a->cluster, "  %s %s %s: master %s%s", ch->id, ch->has_latest ? task_state_name(ch->latest.state) : "new",
			    resource_set_text(&arena, &ch->used), t ? task_state_name(t->state) : "does not know it", t && !t->holds ? ", holds nothing" : "");
	}
}

/* As in Mesos, the resources of a framework that is removed are free at once, while its tasks are still to end. */
static bool counts(const struct machine *a, const struct chore *ch)
{
	const struct scheduler *s = scheduler_find(a->cluster, ch->framework_id);
	return !ch->ended && s && !s->gone;
}

/* With what runs there it must fit what there is: reservations and volumes too. */
static void check_fits(struct machine *a, const struct chore *ch)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct resource_set sum;
	resource_set_copy(&sum, &ch->used);
	list_each(&a->chores, it)
		if (counts(a, list_entry(it, struct chore, link)))
			resource_set_add(&sum, &list_entry(it, struct chore, link)->used);
	if (!resource_set_contains(&a->total, &sum)) {
		say_all(a);
		cluster_fail(a->cluster, "machine %d is over-committed by %s: %s of %s", a->n,
			     ch->id, resource_set_text(&arena, &sum),
			     resource_set_text(&arena, &a->total));
	}
	resource_set_fini(&sum);
}

static void launch(struct machine *a, struct str payload)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct cluster *c = a->cluster;
	dcos_TaskLaunch l;
	struct err e = { 0 };
	CLUSTER_MUST(c, pb_read(&arena, dcos_TaskLaunch_fields, payload, &l, &e) == 0);
	const char *framework_id = l.framework->id->value, *id = l.task->task_id->value;
	AUTO_FREE char *key = xasprintf("%s/%s", framework_id, id);
	struct scheduler *s = scheduler_find(c, framework_id);
	struct job *j = s ? scheduler_job(s, id) : NULL;
	if (map_put_c(&c->launched, key, a))
		cluster_fail(c, "machine %d: %s is launched for the second time", a->n, id);
	if (!j || j->written_off)
		cluster_fail(c, "machine %d: %s is launched, but %s", a->n, id, j ? "its scheduler was told that it is not" : "nobody knows it");
	j->started = true;
	c->figures.operations++;
	struct chore *ch = xcalloc(1, sizeof(*ch));
	*ch = (struct chore){ .framework_id = xstrdup(framework_id), .id = xstrdup(id), .since_us = c->now_us, .resend_us = RESEND_US };
	list_init(&ch->words);
	CLUSTER_MUST(c, blob_pack(&ch->info, mesos_v1_TaskInfo_fields, l.task, &e) == 0);
	CLUSTER_MUST(c, blob_pack(&ch->framework, mesos_v1_FrameworkInfo_fields, l.framework, &e) == 0);
	CLUSTER_MUST(c, resource_set_from_v1(&ch->used, l.task->resources, l.task->resources_count,
					     &e) == 0);
	check_fits(a, ch);
	list_push(&a->chores, &ch->link);
	cluster_say(c, "machine %d: launches %s", a->n, id);
	chore_after(a, ch, ON_DISK_US + (int64_t)below(c, SEC), on_running);
	chore_after(a, ch, RESEND_US, on_resend);
}

/* ---- operations ---- */

static void send_operation(struct machine *a, const struct blob *b)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	mesos_v1_Operation op;
	if (b->len == 0 || !a->line || !a->registered)
		return;
	blob_unpack(b, &arena, mesos_v1_Operation_fields, &op);
	line_to_master(a->line, dcos_Method_OPERATION_UPDATE, mesos_v1_Operation_fields, &op);
}

static void operate(struct machine *a, struct str payload)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct cluster *c = a->cluster;
	mesos_v1_Operation op;
	struct conversion conv;
	struct err e = { 0 };
	size_t at = 0;
	CLUSTER_MUST(c, pb_read(&arena, mesos_v1_Operation_fields, payload, &op, &e) == 0);
	CLUSTER_MUST(c, conversion_of(&conv, op.info, &e) == 0);
	if (!resource_set_replace(&a->total, &conv.from, &conv.to))
		cluster_fail(c, "machine %d has not %s", a->n,
			     resource_set_text(&arena, &conv.from));
	conversion_fini(&conv);
	while (at + 1 < ARRAY_LEN(a->operations) && a->operations[at].len > 0)
		at++;
	CLUSTER_MUST(c, a->operations[at].len == 0);
	op.latest_status->state = mesos_v1_OperationState_OPERATION_FINISHED;
	op.latest_status->uuid = op.uuid;
	CLUSTER_MUST(c, blob_pack(&a->operations[at], mesos_v1_Operation_fields, &op, &e) == 0);
	cluster_say(c, "machine %d: operation %d", a->n, (int)op.info->type);
	send_operation(a, &a->operations[at]);
}

static void operation_acknowledged(struct machine *a, struct str payload)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_OperationAck ack;
	struct err e = { 0 };
	CLUSTER_MUST(a->cluster, pb_read(&arena, dcos_OperationAck_fields, payload, &ack, &e) == 0);
	for (size_t i = 0; i < ARRAY_LEN(a->operations); i++) {
		mesos_v1_Operation op;
		if (a->operations[i].len == 0)
			continue;
		blob_unpack(&a->operations[i], &arena, mesos_v1_Operation_fields, &op);
		if (str_eq(pb_bytes_view(op.uuid->value), pb_bytes_view(ack.uuid)))
			blob_fini(&a->operations[i]);
	}
}

/* ---- messages ---- */

static void acknowledged(struct machine *a, struct str payload)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_TaskUpdateAck ack;
	struct err e = { 0 };
	CLUSTER_MUST(a->cluster, pb_read(&arena, dcos_TaskUpdateAck_fields, payload, &ack, &e) == 0);
	struct chore *ch = machine_chore(a, ack.framework_id, ack.task_id);
	if (!ch || list_empty(&ch->words))
		return;
	struct word *w = list_entry(ch->words.next, struct word, link);
	if (!str_eq(pb_bytes_view(ack.uuid), str_n((const char *)w->uuid, sizeof(w->uuid))))
		return;
	list_remove(&w->link);
	free(w);
	ch->resend_us = RESEND_US;
	if (ch->ended && list_empty(&ch->words))
		chore_free(ch);
	else
		send_word(a, ch);
}

static void kill_one(struct machine *a, const char *framework_id, const char *id, const char *why)
{
	struct chore *ch = machine_chore(a, framework_id, id);
	if (ch)
		chore_kill(a, ch, why);
}

static void kill_framework(struct machine *a, const char *framework_id, const char *why)
{
	list_each(&a->chores, it) {
		struct chore *ch = list_entry(it, struct chore, link);
		if (strcmp(ch->framework_id, framework_id) == 0)
			chore_kill(a, ch, why);
	}
}

void machine_message(struct machine *a, dcos_Method method, struct str payload)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct cluster *c = a->cluster;
	dcos_TaskKill kill;
	dcos_FrameworkShutdown shutdown;
	struct err e = { 0 };
	a->heard_us = method == dcos_Method_AGENT_PING ? c->now_us : a->heard_us;
	switch (method) {
	case dcos_Method_AGENT_PING:
		line_to_master(a->line, method, NULL, NULL);
		return;
	case dcos_Method_TASK_LAUNCH:
		CLUSTER_MUST(c, a->registered);      /* else the agent ignores it */
		launch(a, payload);
		return;
	case dcos_Method_TASK_UPDATE_ACK:
		acknowledged(a, payload);
		return;
	case dcos_Method_TASK_KILL:
		CLUSTER_MUST(c, pb_read(&arena, dcos_TaskKill_fields, payload, &kill, &e) == 0);
		kill_one(a, kill.framework_id, kill.task_id, "killed");
		return;
	case dcos_Method_FRAMEWORK_SHUTDOWN:
		CLUSTER_MUST(c, pb_read(&arena, dcos_FrameworkShutdown_fields, payload, &shutdown, &e) == 0);
		kill_framework(a, shutdown.framework_id, "its framework is shut down");
		return;
	case dcos_Method_OPERATION_APPLY:
		operate(a, payload);
		return;
	case dcos_Method_OPERATION_ACK:
		operation_acknowledged(a, payload);
		return;
	case dcos_Method_AGENT_SHUTDOWN:
		CLUSTER_MUST(c, a->unwanted);
		machine_replace(a);
		return;
	default:
		return;
	}
}

/* ---- registration ---- */

static void fill_tasks(struct machine *a, struct arena *arena, dcos_AgentRegister *reg)
{
	size_t count = 0;
	list_each(&a->chores, it)
		count++;
	reg->tasks = arena_array(arena, dcos_AgentTask, count + 1);
	reg->frameworks = arena_array(arena, mesos_v1_FrameworkInfo, count + 1);
	list_each(&a->chores, it) {
		struct chore *ch = list_entry(it, struct chore, link);
		dcos_AgentTask *t = &reg->tasks[reg->tasks_count++];
		t->task = arena_new(arena, mesos_v1_TaskInfo);
		blob_unpack(&ch->info, arena, mesos_v1_TaskInfo_fields, t->task);
		t->framework_id = ch->framework_id;
		t->container_id = ch->id;
		t->status = ch->has_latest ? status_of(arena, a, ch, &ch->latest) : NULL;
		blob_unpack(&ch->framework, arena, mesos_v1_FrameworkInfo_fields, &reg->frameworks[reg->frameworks_count++]);
	}
}

static void fill_digest(struct machine *a, struct arena *arena, dcos_AgentRegister *reg)
{
	struct task_digest d = { .count = 0 };
	list_each(&a->chores, it) {
		struct chore *ch = list_entry(it, struct chore, link);
		task_digest_add(&d, ch->framework_id, ch->id, ch->id, ch->has_latest ? status_of(arena, a, ch, &ch->latest) : NULL);
	}
	reg->digest = pb_bytes_put(arena, str_n((const char *)d.sum, sizeof(d.sum)));
	reg->has_task_count = true;
	reg->task_count = d.count;
}

static void fill_made(struct machine *a, struct arena *arena, dcos_AgentRegister *reg)
{
	struct resource_set made = { arena_array(arena, struct resource_entry, a->total.count + 1),
				     0 };
	size_t rows;
	for (size_t i = 0; i < a->total.count; i++)
		if (a->total.v[i].kind && (a->total.v[i].kind->dynamic || a->total.v[i].kind->volume))
			made.v[made.count++] = a->total.v[i];
	reg->converted = resource_set_to_v1(arena, &made, NULL, true, &rows);
	reg->converted_count = (pb_size_t)rows;
	reg->operations = arena_array(arena, mesos_v1_Operation, ARRAY_LEN(a->operations));
	for (size_t i = 0; i < ARRAY_LEN(a->operations); i++)
		if (a->operations[i].len > 0)
			blob_unpack(&a->operations[i], arena, mesos_v1_Operation_fields, &reg->operations[reg->operations_count++]);
}

static void on_register_timeout(struct cluster *c, struct happening *h);

static void send_register(struct machine *a)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct cluster *c = a->cluster;
	struct resources own = { .cpus_milli = 4000, .mem_milli = 4096000, .disk_milli = 1000000 };
	mesos_v1_AgentID id = { a->id };
	mesos_v1_AgentInfo info = mesos_v1_AgentInfo_init_zero;
	dcos_AgentRegister reg = { .info = &info, .has_port = true, .port = 5051 };
	struct err e = { 0 };
	size_t rows;
	info.hostname = reg.ip = arena_printf(&arena, "192.0.2.%d", 10 + a->n);
	info.resources = resources_to_v1(&arena, &own, "*", NULL, &rows);
	info.resources_count = (pb_size_t)rows;
	info.id = a->id[0] ? &id : NULL;
	if (a->total.count == 0)
		CLUSTER_MUST(c, resource_set_from_v1(&a->total, info.resources, rows, &e) == 0);
	fill_made(a, &arena, &reg);
	if (a->by_list)
		fill_tasks(a, &arena, &reg);
	else
		fill_digest(a, &arena, &reg);
	a->calls = ++c->happened;
	line_to_master(a->line, dcos_Method_AGENT_REGISTER, dcos_AgentRegister_fields, &reg);
	cluster_after(c, REGISTER_TIMEOUT_US, on_register_timeout, a)->n = (int64_t)a->calls;
}

/* n: the registration that this one comes after; it is over when something else has begun. */
static void on_again(struct cluster *c, struct happening *h)
{
	struct machine *a = h->to;
	(void)c;
	if (a->line && !a->registered && a->calls == (uint64_t)h->n)
		send_register(a);
}

static void again_after(struct machine *a, int64_t us) { cluster_after(a->cluster, us, on_again, a)->n = (int64_t)a->calls; }

static void on_register_timeout(struct cluster *c, struct happening *h)
{
	struct machine *a = h->to;
	if (a->line && !a->registered && a->calls == (uint64_t)h->n)
		cluster_say(c, "machine %d: no answer", a->n);
	on_again(c, h);
}

void machine_registered(struct machine *a, uint64_t call, struct str reply, const struct err *failure)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct cluster *c = a->cluster;
	dcos_AgentRegistered msg;
	struct err e = { 0 };
	if (a->calls != call || a->registered)
		return;
	if (failure->code != 0) {
		cluster_say(c, "machine %d is not registered: %s", a->n, failure->text);
		again_after(a, RETRY_US);
		return;
	}
	CLUSTER_MUST(c, pb_read(&arena, dcos_AgentRegistered_fields, reply, &msg, &e) == 0);
	if (a->id[0] && strcmp(a->id, msg.agent_id) != 0)
		cluster_fail(c, "machine %d is %s, but the master says %s", a->n, a->id, msg.agent_id);
	(void)str_put(a->id, sizeof(a->id), str_of(msg.agent_id));
	if (msg.want_tasks || msg.come_in_us > 0) {
		a->by_list |= msg.want_tasks;
		again_after(a, msg.come_in_us);
		return;
	}
	cluster_say(c, "machine %d registered by %s as %s", a->n, a->by_list ? "list" : "digest", a->id);
	a->registered = true;
	a->heard_us = c->now_us;
	for (size_t i = 0; i < msg.unknown_tasks_count; i++)
		kill_one(a, msg.unknown_tasks[i].framework_id, msg.unknown_tasks[i].task_id, msg.unknown_tasks[i].reason);
	for (size_t i = 0; i < msg.gone_frameworks_count; i++)
		kill_framework(a, msg.gone_frameworks[i], "its framework is gone");
	list_each(&a->chores, it) {
		list_entry(it, struct chore, link)->resend_us = RESEND_US;
		send_word(a, list_entry(it, struct chore, link));
	}
	for (size_t i = 0; i < ARRAY_LEN(a->operations); i++)
		send_operation(a, &a->operations[i]);
}

/* ---- connections ---- */

static void on_connect(struct cluster *c, struct happening *h)
{
	struct machine *a = h->to;
	(void)c;
	if (a->down || a->line)
		return;
	line_open(a);
	if (!a->line) {
		connect_soon(a, RETRY_US);
		return;
	}
	a->registered = false;
	a->by_list = !a->id[0];
	a->heard_us = a->cluster->now_us;
	send_register(a);
}

static void connect_soon(struct machine *a, int64_t us)
{
	(void)cluster_after(a->cluster, us + (int64_t)below(a->cluster, SEC), on_connect, a);
}

void machine_line_ended(struct machine *a)
{
	a->registered = false;
	if (!a->down)
		connect_soon(a, 0);
}

static void on_look(struct cluster *c, struct happening *h)
{
	struct machine *a = h->to;
	if (a->line && a->registered && c->now_us - a->heard_us > SILENCE_US) {
		cluster_say(c, "machine %d: the master fell silent", a->n);
		line_close(a);
		machine_line_ended(a);
	}
	(void)cluster_after(c, 5 * SEC, on_look, a);
}

static void on_repeat_operations(struct cluster *c, struct happening *h)
{
	struct machine *a = h->to;
	for (size_t i = 0; i < ARRAY_LEN(a->operations); i++)
		send_operation(a, &a->operations[i]);
	(void)cluster_after(c, 20 * SEC, on_repeat_operations, a);
}

void sim_machine_start(struct machine *a)
{
	if (!a->chores.next) {
		list_init(&a->chores);
		(void)cluster_after(a->cluster, 5 * SEC, on_look, a);
		(void)cluster_after(a->cluster, 20 * SEC, on_repeat_operations, a);
	}
	a->down = a->off = false;
	connect_soon(a, 0);
}

void sim_machine_stop(struct machine *a, bool reboot)
{
	struct cluster *c = a->cluster;
	line_close(a);
	a->down = true;
	a->off = reboot;
	a->registered = false;
	c->figures.crashes++;
	cluster_say(c, "machine %d: %s", a->n, reboot ? "reboots" : "its agent restarts");
	list_each_safe(&a->chores, it) {
		struct chore *ch = list_entry(it, struct chore, link);
		if (c->now_us - ch->since_us < ON_DISK_US)
			chore_free(ch);
		else if (reboot)
			tell(a, ch, mesos_v1_TaskState_TASK_FAILED);
	}
}

static void on_replaced(struct cluster *c, struct happening *h)
{
	(void)c;
	sim_machine_start(h->to);
}

void machine_replace(struct machine *a)
{
	sim_machine_stop(a, true);
	cluster_say(a->cluster, "machine %d: another takes its place", a->n);
	list_each_safe(&a->chores, it)
		chore_free(list_entry(it, struct chore, link));
	for (size_t i = 0; i < ARRAY_LEN(a->operations); i++)
		blob_fini(&a->operations[i]);
	resource_set_fini(&a->total);
	a->id[0] = '\0';
	a->unwanted = a->drained = false;
	(void)cluster_after(a->cluster, (int64_t)below(a->cluster, 30 * SEC), on_replaced, a);
}
