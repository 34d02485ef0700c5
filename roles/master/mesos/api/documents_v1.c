/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes the operator API's GET_STATE and its parts in JSON or protobuf. Members of the long lists
 * come already rendered (runs.h), and the enclosing messages are assembled from pieces. That works
 * for protobuf because a message is just its fields in any order, prefixed with their total length.
 */
#include "roles/master/mesos/api/documents_int.h"

#include "roles/mesos/hidden.h"
#include "roles/mesos/v1_call.h"
#include "proto/mesos_master.pb.h"
#include "roles/master/mesos/model/operator_rows.h"
#include "roles/master/mesos/model/maintenance.h"
#include "roles/master/mesos/model/port_set.h"

#define GET(M) mesos_v1_master_Response_Get##M
#define WIRE_VARINT 0
#define WIRE_FIXED64 1
#define WIRE_BYTES 2

/* ---- one member of a list ---- */

static void put_varint(struct buf *out, uint64_t v)
{
	for (; v >= 0x80; v >>= 7)
		buf_putc(out, (char)(v | 0x80));
	buf_putc(out, (char)v);
}

static void put_bytes(struct buf *out, uint32_t field, struct str bytes)
{
	put_varint(out, field << 3 | WIRE_BYTES);
	put_varint(out, bytes.len);
	buf_str(out, bytes);
}

static void add_to_list(struct buf *list, bool json, uint32_t field, struct str member)
{
	if (!json) {
		put_bytes(list, field, member);
		return;
	}
	if (list->len > 0)
		buf_putc(list, ',');
	buf_str(list, member);
}

static void encode(struct buf *out, bool json, struct v1_message form, const void *msg, struct err *e)
{
	int rc = json ? pb_json_write(out, form.json, msg) : pb_write(form.fields, msg, out, e);
	if (rc != 0 && e->code == 0)
		err_set(e, rc, "cannot encode a row of the view");
}

static void add_message(struct buf *list, bool json, uint32_t field, struct v1_message form, const void *msg, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	encode(&text, json, form, msg, e);
	add_to_list(list, json, field, buf_view(&text));
}

/* ---- rows as text ---- */

static void write_executor(struct buf *lane, bool json, const dcos_ViewTask *t, struct err *e)
{
	AUTO_BUF struct buf text = BUF_INIT;
	AUTO_FREE char *key = NULL;
	if (!t->info->executor || t->completed || task_state_terminal((mesos_v1_TaskState)t->state))
		return;
	key = xasprintf("%s/%s", t->info->agent_id->value, t->info->executor->executor_id->value);
	GET(Executors_Executor) x = { .executor_info = t->info->executor, .agent_id = t->info->agent_id };
	encode(&text, json, V1_MESSAGE(mesos_v1_master_Response_GetExecutors_Executor), &x, e);
	run_record_put(lane, str_of(key), buf_view(&text));
}

static int write_tasks(const struct run_row *rows, size_t count, struct buf lanes[RUN_LANES], bool json, struct err *e)
{
	static const uint32_t fields[] = {
		[LANE_TASKS] = mesos_v1_master_Response_GetTasks_tasks_tag,
		[LANE_COMPLETED] = mesos_v1_master_Response_GetTasks_completed_tasks_tag,
		[LANE_UNREACHABLE] = mesos_v1_master_Response_GetTasks_unreachable_tasks_tag,
	};
	AUTO_ARENA struct arena arena = ARENA_INIT;
	for (size_t i = 0; i < count && e->code == 0; i++) {
		dcos_ViewTask t;
		mesos_v1_Task task;
		arena_reset(&arena);
		if (pb_read(&arena, dcos_ViewTask_fields, rows[i].value, &t, e) != 0)
			return e->code;
		hidden_in_task(t.info);
		int lane = t.completed ? LANE_COMPLETED : operator_task_unreachable(&t) ? LANE_UNREACHABLE : LANE_TASKS;
		operator_row_task(&arena, &t, &task);
		add_message(&lanes[lane], json, fields[lane], V1_MESSAGE(mesos_v1_Task), &task, e);
		write_executor(&lanes[LANE_EXECUTORS], json, &t, e);
	}
	return e->code;
}

static int write_tasks_json(const struct run_row *rows, size_t count, struct buf lanes[RUN_LANES], struct err *e)
{
	return write_tasks(rows, count, lanes, true, e);
}

static int write_tasks_protobuf(const struct run_row *rows, size_t count, struct buf lanes[RUN_LANES], struct err *e)
{
	return write_tasks(rows, count, lanes, false, e);
}

static void write_offers(struct buf lanes[RUN_LANES], bool json, struct arena *arena, const dcos_ViewAgent *a, const dcos_ViewHolding *h,
			 struct err *e)
{
	for (size_t i = 0; i < h->offers_count; i++) {
		AUTO_BUF struct buf text = BUF_INIT;
		AUTO_BUF struct buf ports = BUF_INIT;
		mesos_v1_Offer offer;
		operator_row_offer(arena, a, &h->offers[i], &offer);
		encode(&text, json, V1_MESSAGE(mesos_v1_Offer), &offer, e);
		ports_write(&ports, h->offers[i].resources, h->offers[i].resources_count);
		run_record_put(&lanes[LANE_OFFERS], str_of(h->offers[i].framework_id), buf_view(&text));
		run_record_put(&lanes[LANE_OFFER_PORTS], str_of(h->offers[i].framework_id), buf_view(&ports));
	}
}

static void write_inverse(struct buf *lane, bool json, const dcos_ViewHolding *h, struct err *e)
{
	for (size_t i = 0; i < h->inverse_offers_count; i++) {
		AUTO_BUF struct buf text = BUF_INIT;
		encode(&text, json, V1_MESSAGE(mesos_v1_InverseOffer), &h->inverse_offers[i], e);
		run_record_put(lane, str_of(h->inverse_offers[i].framework_id->value), buf_view(&text));
	}
}

static int write_agents(const struct run_row *rows, size_t count, struct buf lanes[RUN_LANES], bool json, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	for (size_t i = 0; i < count && e->code == 0; i++) {
		dcos_ViewAgent a;
		dcos_ViewHolding h = { 0 };
		GET(Agents_Agent) agent;
		arena_reset(&arena);
		if (pb_read(&arena, dcos_ViewAgent_fields, rows[i].value, &a, e) != 0 ||
		    (rows[i].more.p && pb_read(&arena, dcos_ViewHolding_fields, rows[i].more, &h, e) != 0))
			return e->code;
		if (a.recovered) {
			add_message(&lanes[LANE_RECOVERED], json, mesos_v1_master_Response_GetAgents_recovered_agents_tag,
				    V1_MESSAGE(mesos_v1_AgentInfo), a.info, e);
			continue;
		}
		operator_row_agent(&arena, &a, &h, &agent);
		add_message(&lanes[LANE_AGENTS], json, mesos_v1_master_Response_GetAgents_agents_tag,
			    V1_MESSAGE(mesos_v1_master_Response_GetAgents_Agent), &agent, e);
		write_offers(lanes, json, &arena, &a, &h, e);
		write_inverse(&lanes[LANE_INVERSE], json, &h, e);
	}
	return e->code;
}

static int write_agents_json(const struct run_row *rows, size_t count, struct buf lanes[RUN_LANES], struct err *e)
{
	return write_agents(rows, count, lanes, true, e);
}

static int write_agents_protobuf(const struct run_row *rows, size_t count, struct buf lanes[RUN_LANES], struct err *e)
{
	return write_agents(rows, count, lanes, false, e);
}

const struct run_form document_forms_v1[] = {
	[RUNS_TASKS_JSON] = { dcos_ViewTable_VIEW_TASK, 0, write_tasks_json },
	[RUNS_TASKS_PROTOBUF] = { dcos_ViewTable_VIEW_TASK, 0, write_tasks_protobuf },
	[RUNS_AGENTS_JSON] = { dcos_ViewTable_VIEW_AGENT, dcos_ViewTable_VIEW_HOLDING, write_agents_json },
	[RUNS_AGENTS_PROTOBUF] = { dcos_ViewTable_VIEW_AGENT, dcos_ViewTable_VIEW_HOLDING, write_agents_protobuf },
	[RUNS] = { 0 },
};

/* ---- assembling messages from pieces ---- */

static void begin_member(struct document *d, struct pieces *message, const char *name)
{
	AUTO_BUF struct buf text = BUF_INIT;
	buf_printf(&text, "%s\"%s\":", message->count > 0 ? "," : "", name);
	if (d->kind->json)
		pieces_str(message, buf_view(&text));
}

/* Adds a list whose `members` are already encoded, and empties `members`. */
static void put_list(struct document *d, struct pieces *message, const char *name, struct pieces *members)
{
	if (members->count == 0)
		return;
	begin_member(d, message, name);
	if (d->kind->json)
		pieces_str(message, STR("["));
	pieces_move(message, members);
	if (d->kind->json)
		pieces_str(message, STR("]"));
}

static void put_message(struct document *d, struct pieces *message, const char *name, uint32_t field, struct pieces *inner)
{
	AUTO_BUF struct buf head = BUF_INIT;
	begin_member(d, message, name);
	if (d->kind->json)
		buf_putc(&head, '{');
	else {
		put_varint(&head, field << 3 | WIRE_BYTES);
		put_varint(&head, inner->bytes);
	}
	pieces_str(message, buf_view(&head));
	pieces_move(message, inner);
	if (d->kind->json)
		pieces_str(message, STR("}"));
}

static void put_enum(struct document *d, struct pieces *message, const char *name, uint32_t field, int value, const char *value_name)
{
	AUTO_BUF struct buf text = BUF_INIT;
	begin_member(d, message, name);
	if (d->kind->json) {
		buf_printf(&text, "\"%s\"", value_name);
	} else {
		put_varint(&text, field << 3 | WIRE_VARINT);
		put_varint(&text, (uint64_t)value);
	}
	pieces_str(message, buf_view(&text));
}

static void put_double(struct document *d, struct pieces *message, const char *name, uint32_t field, double value)
{
	AUTO_BUF struct buf text = BUF_INIT;
	begin_member(d, message, name);
	if (d->kind->json) {
		buf_json_num(&text, value);
	} else {
		put_varint(&text, field << 3 | WIRE_FIXED64);
		buf_append(&text, &value, sizeof(value));        /* little-endian, like this machine */
	}
	pieces_str(message, buf_view(&text));
}

/* Writes `message` as the top-level reply. */
static void finish(struct document *d, struct pieces *message)
{
	if (d->kind->json)
		pieces_str(&d->out, STR("{"));
	pieces_move(&d->out, message);
	if (d->kind->json)
		pieces_str(&d->out, STR("}"));
}

/* ---- tasks and executors ---- */

struct tasks_doc {
	struct document *d;
	struct piece *comma;
	struct pieces tasks, completed, unreachable;
	struct buf executors;
	struct map seen;                 /* "agent/executor" keys of the current framework */
	char *framework;                 /* its id, owned */
};

static void add_lane(struct document *d, struct pieces *list, struct piece *comma, struct piece *lane)
{
	if (d->kind->json && lane->len > 0 && list->count > 0)
		pieces_add(list, comma);
	pieces_add(list, lane);
}

static struct piece *comma_new(void)
{
	struct buf comma = BUF_INIT;
	buf_putc(&comma, ',');
	return piece_take(&comma);
}

static void add_executors(struct tasks_doc *c, struct str first_key, const struct piece *lane)
{
	struct str rest = str_n((const char *)lane->data, lane->len), key, text;
	struct str framework = str_head(first_key, (size_t)MAX(str_find(first_key, '/'), (ssize_t)0));
	if (lane->len > 0 && (!c->framework || !str_eq_c(framework, c->framework))) {
		free(c->framework);
		c->framework = str_dup(framework);
		map_clear(&c->seen);
	}
	while (run_record_next(&rest, &key, &text))
		if (!map_find(&c->d->hidden_executors, key) && !map_put(&c->seen, key, c))
			add_to_list(&c->executors, c->d->kind->json, mesos_v1_master_Response_GetExecutors_executors_tag, text);
}

static void add_tasks(void *arg, struct str first_key, struct piece *const lanes[RUN_LANES])
{
	struct tasks_doc *c = arg;
	add_lane(c->d, &c->tasks, c->comma, lanes[LANE_TASKS]);
	add_lane(c->d, &c->completed, c->comma, lanes[LANE_COMPLETED]);
	add_lane(c->d, &c->unreachable, c->comma, lanes[LANE_UNREACHABLE]);
	add_executors(c, first_key, lanes[LANE_EXECUTORS]);
}

/* Fills the GetTasks and GetExecutors messages; either may be NULL. */
static void read_tasks(struct document *d, struct pieces *get_tasks, struct pieces *get_executors)
{
	struct tasks_doc c = { .d = d, .comma = comma_new(), .executors = BUF_INIT };
	struct pieces executors = { 0 };
	if (d->err.code == 0)
		(void)document_rows(d, d->kind->json ? RUNS_TASKS_JSON : RUNS_TASKS_PROTOBUF, add_tasks, &c);
	if (get_tasks) {
		put_list(d, get_tasks, "tasks", &c.tasks);
		put_list(d, get_tasks, "completed_tasks", &c.completed);
		put_list(d, get_tasks, "unreachable_tasks", &c.unreachable);
	}
	pieces_str(&executors, buf_view(&c.executors));
	if (get_executors)
		put_list(d, get_executors, "executors", &executors);
	pieces_fini(&executors);
	pieces_fini(&c.tasks);
	pieces_fini(&c.completed);
	pieces_fini(&c.unreachable);
	buf_fini(&c.executors);
	map_fini(&c.seen);
	free(c.framework);
	piece_unref(c.comma);
}

/* ---- agents and frameworks ---- */

struct framework_ports {                 /* over all agents; the view has only scalar sums */
	struct port_set used, offered;
};

struct agents_doc {
	struct document *d;
	struct piece *comma;
	struct pieces agents, recovered;
	struct map offers, inverse;      /* framework ID -> struct buf, owned: its encoded list */
	struct map ports;                /* framework's id -> struct framework_ports, owned */
	struct buf frameworks, completed;
};

static struct str lane_text(const struct piece *lane) { return str_n((const char *)lane->data, lane->len); }

/* Distributes a lane's records to the lists of their frameworks. */
static void sort_out(struct map *lists, bool json, uint32_t field, const struct piece *lane)
{
	struct str rest = lane_text(lane), key, text;
	while (run_record_next(&rest, &key, &text)) {
		struct buf *list = map_find(lists, key);
		if (!list) {
			list = xmalloc(sizeof(*list));
			*list = (struct buf)BUF_INIT;
			map_put(lists, key, list);
		}
		add_to_list(list, json, field, text);
	}
}

static void lists_fini(struct map *lists)
{
	map_each(lists, entry) {
		buf_fini(entry->value);
		free(entry->value);
	}
	map_fini(lists);
}

static struct framework_ports *ports_of(struct agents_doc *c, struct str framework_id)
{
	struct framework_ports *p = map_find(&c->ports, framework_id);
	if (!p)
		map_put(&c->ports, framework_id, p = xcalloc(1, sizeof(*p)));
	return p;
}

static void add_used_ports(void *arg, struct str first_key, struct piece *const lanes[RUN_LANES])
{
	struct str id = str_head(first_key, (size_t)MAX(str_find(first_key, '/'), (ssize_t)0));
	port_set_add(&ports_of(arg, id)->used, lane_text(lanes[LANE_PORTS]));
}

static void add_agents(void *arg, struct str first_key, struct piece *const lanes[RUN_LANES])
{
	struct agents_doc *c = arg;
	struct str rest = lane_text(lanes[LANE_OFFER_PORTS]), id, ports;
	bool json = c->d->kind->json;
	(void)first_key;
	add_lane(c->d, &c->agents, c->comma, lanes[LANE_AGENTS]);
	add_lane(c->d, &c->recovered, c->comma, lanes[LANE_RECOVERED]);
	sort_out(&c->offers, json, mesos_v1_master_Response_GetFrameworks_Framework_offers_tag, lanes[LANE_OFFERS]);
	sort_out(&c->inverse, json, mesos_v1_master_Response_GetFrameworks_Framework_inverse_offers_tag, lanes[LANE_INVERSE]);
	while (run_record_next(&rest, &id, &ports))
		port_set_add(&ports_of(c, id)->offered, ports);
}

/* Appends a list field to an encoded framework message. */
static void add_offers(struct buf *framework, bool json, const char *name, const struct buf *offers)
{
	if (!offers)
		return;
	if (json) {
		framework->len--;
		buf_printf(framework, ",\"%s\":[", name);
	}
	buf_str(framework, buf_view(offers));
	if (json)
		buf_puts(framework, "]}");
}

static bool add_framework(void *arg, struct str key, struct str value)
{
	struct agents_doc *c = arg;
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_BUF struct buf text = BUF_INIT;
	bool json = c->d->kind->json;
	dcos_ViewFramework row;
	GET(Frameworks_Framework) f;
	if (pb_read(&arena, dcos_ViewFramework_fields, value, &row, &c->d->err) != 0)
		return false;
	if (!sight_has_framework(&c->d->sight, row.info))
		return true;
	struct framework_ports *p = ports_of(c, key);
	row.used = port_set_append(&p->used, &arena, row.used, &row.used_count);
	row.offered = port_set_append(&p->offered, &arena, row.offered, &row.offered_count);
	operator_row_framework(&arena, &row, &f);
	encode(&text, json, V1_MESSAGE(mesos_v1_master_Response_GetFrameworks_Framework), &f, &c->d->err);
	add_offers(&text, json, "offers", map_find(&c->offers, key));
	add_offers(&text, json, "inverse_offers", map_find(&c->inverse, key));
	if (row.has_unregistered_us)
		add_to_list(&c->completed, json, mesos_v1_master_Response_GetFrameworks_completed_frameworks_tag, buf_view(&text));
	else
		add_to_list(&c->frameworks, json, mesos_v1_master_Response_GetFrameworks_frameworks_tag, buf_view(&text));
	return true;
}

static void put_text(struct document *d, struct pieces *message, const char *name, const struct buf *members)
{
	struct pieces list = { 0 };
	pieces_str(&list, buf_view(members));
	put_list(d, message, name, &list);
}

/* Fills the GetAgents and GetFrameworks messages; either may be NULL. */
static void read_agents(struct document *d, struct pieces *get_agents, struct pieces *get_frameworks)
{
	struct agents_doc c = { .d = d, .comma = comma_new(), .frameworks = BUF_INIT, .completed = BUF_INIT };
	if (d->err.code == 0)
		(void)runs_each(d->runs[d->kind->json ? RUNS_AGENTS_JSON : RUNS_AGENTS_PROTOBUF], d->txn, add_agents, &c, &d->err);
	if (get_agents) {
		put_list(d, get_agents, "agents", &c.agents);
		put_list(d, get_agents, "recovered_agents", &c.recovered);
	}
	if (get_frameworks && d->err.code == 0 && document_rows(d, RUNS_TASKS_INDEX, add_used_ports, &c) == 0) {
		(void)view_each(d->txn, dcos_ViewTable_VIEW_FRAMEWORK, add_framework, &c, &d->err);
		put_text(d, get_frameworks, "frameworks", &c.frameworks);
		put_text(d, get_frameworks, "completed_frameworks", &c.completed);
	}
	lists_fini(&c.offers);
	lists_fini(&c.inverse);
	map_each(&c.ports, entry)
		free(entry->value);
	map_fini(&c.ports);
	pieces_fini(&c.agents);
	pieces_fini(&c.recovered);
	buf_fini(&c.frameworks);
	buf_fini(&c.completed);
	piece_unref(c.comma);
}

/* ---- responses ---- */

#define RESPONSE(d, NAME, name, message) response(d, mesos_v1_master_Response_Type_##NAME, #NAME, #name, \
						  mesos_v1_master_Response_##name##_tag, message)

static void response(struct document *d, int type, const char *type_name, const char *name, uint32_t field, struct pieces *message)
{
	struct pieces all = { 0 };
	put_enum(d, &all, "type", mesos_v1_master_Response_type_tag, type, type_name);
	put_message(d, &all, name, field, message);
	finish(d, &all);
}

static void write_get_tasks(struct document *d)
{
	struct pieces message = { 0 };
	read_tasks(d, &message, NULL);
	RESPONSE(d, GET_TASKS, get_tasks, &message);
}

static void write_get_executors(struct document *d)
{
	struct pieces message = { 0 };
	read_tasks(d, NULL, &message);
	RESPONSE(d, GET_EXECUTORS, get_executors, &message);
}

static void write_get_agents(struct document *d)
{
	struct pieces message = { 0 };
	read_agents(d, &message, NULL);
	RESPONSE(d, GET_AGENTS, get_agents, &message);
}

static void write_get_frameworks(struct document *d)
{
	struct pieces message = { 0 };
	read_agents(d, NULL, &message);
	RESPONSE(d, GET_FRAMEWORKS, get_frameworks, &message);
}

static void read_state(struct document *d, struct pieces *get_state)
{
	struct pieces tasks = { 0 }, executors = { 0 }, frameworks = { 0 }, agents = { 0 };
	read_tasks(d, &tasks, &executors);
	read_agents(d, &agents, &frameworks);
	put_message(d, get_state, "get_tasks", mesos_v1_master_Response_GetState_get_tasks_tag, &tasks);
	put_message(d, get_state, "get_executors", mesos_v1_master_Response_GetState_get_executors_tag, &executors);
	put_message(d, get_state, "get_frameworks", mesos_v1_master_Response_GetState_get_frameworks_tag, &frameworks);
	put_message(d, get_state, "get_agents", mesos_v1_master_Response_GetState_get_agents_tag, &agents);
}

static void write_get_state(struct document *d)
{
	struct pieces message = { 0 };
	read_state(d, &message);
	RESPONSE(d, GET_STATE, get_state, &message);
}

static void write_subscribed(struct document *d)
{
	struct pieces state = { 0 }, subscribed = { 0 }, event = { 0 };
	read_state(d, &state);
	put_message(d, &subscribed, "get_state", mesos_v1_master_Event_Subscribed_get_state_tag, &state);
	put_double(d, &subscribed, "heartbeat_interval_seconds", mesos_v1_master_Event_Subscribed_heartbeat_interval_seconds_tag,
		   (double)HEARTBEAT_US / 1e6);
	put_enum(d, &event, "type", mesos_v1_master_Event_type_tag, mesos_v1_master_Event_Type_SUBSCRIBED, "SUBSCRIBED");
	put_message(d, &event, "subscribed", mesos_v1_master_Event_subscribed_tag, &subscribed);
	finish(d, &event);
}

#define KIND(name, write) { { name, false, write }, { name, true, write } }
const struct document_kind document_get_state[2] = KIND("GET_STATE", write_get_state);
const struct document_kind document_get_agents[2] = KIND("GET_AGENTS", write_get_agents);
const struct document_kind document_get_frameworks[2] = KIND("GET_FRAMEWORKS", write_get_frameworks);
const struct document_kind document_get_executors[2] = KIND("GET_EXECUTORS", write_get_executors);
const struct document_kind document_get_tasks[2] = KIND("GET_TASKS", write_get_tasks);
const struct document_kind document_subscribed[2] = KIND("SUBSCRIBED", write_subscribed);
