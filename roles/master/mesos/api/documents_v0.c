/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Writes /state, /state-summary, /slaves, /frameworks and /tasks in Mesos' format. Tasks and agents
 * come as cached runs of rendered rows (runs.h) and are only assembled here; the few frameworks are
 * rendered each time.
 */
#include "roles/master/mesos/api/documents_int.h"

#include "net/base/array.h"
#include "roles/master/mesos/mesos_int.h"
#include "roles/master/mesos/model/operator_rows.h"
#include "roles/master/mesos/model/port_set.h"
#include "roles/master/mesos/api/state_json.h"
#include "roles/mesos/hidden.h"
#include "roles/mesos/task.h"
#include "roles/mesos/version.h"

#define TEXT_BYTES ((size_t)MIB)                  /* flush threshold for uncached text */

/* ---- rows as text ---- */

static struct jw next_member(struct buf *lane)
{
	if (lane->len > 0)
		buf_putc(lane, ',');
	return jw_start(lane);
}

static void write_executor(struct buf *lane, const dcos_ViewTask *t)
{
	const mesos_v1_TaskInfo *info = t->info;
	AUTO_BUF struct buf text = BUF_INIT;
	AUTO_FREE char *key = NULL;
	struct jw w = jw_start(&text);
	if (!info->executor || t->completed || task_state_terminal((mesos_v1_TaskState)t->state))
		return;
	key = xasprintf("%s/%s", info->agent_id->value, info->executor->executor_id->value);
	state_json_executor(&w, info->executor, t->framework_id, info->agent_id->value);
	run_record_put(lane, str_of(key), buf_view(&text));
}

static void write_ports(struct buf *lane, const dcos_ViewTask *t)
{
	const mesos_v1_TaskInfo *info = t->info;
	if (t->completed || task_state_terminal((mesos_v1_TaskState)t->state) || operator_task_unreachable(t))
		return;
	ports_write(lane, info->resources, info->resources_count);
	if (info->executor)
		ports_write(lane, info->executor->resources, info->executor->resources_count);
}

static int write_tasks_v0(const struct run_row *rows, size_t count, struct buf lanes[RUN_LANES], struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	for (size_t i = 0; i < count; i++) {
		dcos_ViewTask t;
		arena_reset(&arena);
		if (pb_read(&arena, dcos_ViewTask_fields, rows[i].value, &t, e) != 0)
			return e->code;
		hidden_in_task(t.info);
		struct jw w = next_member(&lanes[t.completed ? LANE_COMPLETED : operator_task_unreachable(&t) ? LANE_UNREACHABLE : LANE_TASKS]);
		state_json_task(&w, &t);
		write_executor(&lanes[LANE_EXECUTORS], &t);
		write_ports(&lanes[LANE_PORTS], &t);
	}
	return 0;
}

/* A task's fields for counting and sorting; the agent ID follows it. */
struct index_entry {
	double at;                 /* of the first status; 0: none yet */
	int32_t state;
};

static int write_index(const struct run_row *rows, size_t count, struct buf lanes[RUN_LANES], struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	for (size_t i = 0; i < count; i++) {
		AUTO_BUF struct buf text = BUF_INIT;
		dcos_ViewTask t;
		arena_reset(&arena);
		if (pb_read(&arena, dcos_ViewTask_fields, rows[i].value, &t, e) != 0)
			return e->code;
		struct index_entry entry = { t.statuses_count > 0 ? t.statuses[0].timestamp : 0, t.state };
		(void)buf_append(&text, &entry, sizeof(entry));
		(void)buf_puts(&text, t.info->agent_id->value);
		run_record_put(&lanes[0], rows[i].key, buf_view(&text));
		write_ports(&lanes[LANE_PORTS], &t);
	}
	return 0;
}

/* A LANE_OPEN record, keyed by agent ID: the position of its object in LANE_AGENTS. */
struct agent_entry {
	uint32_t at, len;
	bool active;
};

static void write_offers(struct buf lanes[RUN_LANES], const char *agent_id, const dcos_ViewHolding *h)
{
	for (size_t i = 0; i < h->offers_count; i++) {
		AUTO_BUF struct buf text = BUF_INIT;
		AUTO_BUF struct buf ports = BUF_INIT;
		struct jw w = jw_start(&text);
		state_json_offer(&w, &h->offers[i], agent_id);
		ports_write(&ports, h->offers[i].resources, h->offers[i].resources_count);
		run_record_put(&lanes[LANE_OFFERS], str_of(h->offers[i].framework_id), buf_view(&text));
		run_record_put(&lanes[LANE_OFFER_PORTS], str_of(h->offers[i].framework_id), buf_view(&ports));
	}
}

static int write_agents(const struct run_row *rows, size_t count, struct buf lanes[RUN_LANES], bool full, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	for (size_t i = 0; i < count; i++) {
		dcos_ViewAgent a;
		dcos_ViewHolding h = { 0 };
		arena_reset(&arena);
		if (pb_read(&arena, dcos_ViewAgent_fields, rows[i].value, &a, e) != 0 ||
		    (rows[i].more.p && pb_read(&arena, dcos_ViewHolding_fields, rows[i].more, &h, e) != 0))
			return e->code;
		struct buf *lane = &lanes[a.recovered ? LANE_RECOVERED : LANE_AGENTS];
		struct jw w = next_member(lane);
		size_t at = lane->len;
		if (a.recovered) {
			state_json_agent_recovered(&w, &a);
			continue;
		}
		state_json_agent_open(&w, &a, &h, full);
		jw_end(&w);
		struct agent_entry entry = { (uint32_t)at, (uint32_t)(lane->len - at), a.active };
		run_record_put(&lanes[LANE_OPEN], rows[i].key, str_n((const char *)&entry, sizeof(entry)));
		write_offers(lanes, a.info->id->value, &h);
	}
	return 0;
}

static int write_agents_brief(const struct run_row *rows, size_t count, struct buf lanes[RUN_LANES], struct err *e)
{
	return write_agents(rows, count, lanes, false, e);
}

static int write_agents_full(const struct run_row *rows, size_t count, struct buf lanes[RUN_LANES], struct err *e)
{
	return write_agents(rows, count, lanes, true, e);
}

const struct run_form document_forms_v0[] = {
	[RUNS_TASKS_V0] = { dcos_ViewTable_VIEW_TASK, 0, write_tasks_v0 },
	[RUNS_TASKS_INDEX] = { dcos_ViewTable_VIEW_TASK, 0, write_index },
	[RUNS_AGENTS_V0] = { dcos_ViewTable_VIEW_AGENT, dcos_ViewTable_VIEW_HOLDING, write_agents_brief },
	[RUNS_AGENTS_V0_FULL] = { dcos_ViewTable_VIEW_AGENT, dcos_ViewTable_VIEW_HOLDING, write_agents_full },
	[RUNS] = { 0 },
};

/* ---- collecting ---- */

struct framework_doc {
	dcos_ViewFramework row;
	struct pieces tasks, unreachable, completed;
	struct map executors;            /* "agent/executor" keys already listed */
	struct buf executors_text, offers_text;
	struct port_set used, offered;   /* of all agents */
	struct state_counts counts;
	struct buf agents_text;          /* quoted IDs of the agents that have its tasks */
};

struct agent_doc {
	struct state_counts counts;
	struct buf frameworks_text;
	const struct framework_doc *last;        /* last one in frameworks_text; tasks come by framework */
	bool active;
	struct piece *text;              /* a reference; its object is at entry.at */
	struct agent_entry entry;
};

struct collection {
	struct document *d;
	struct map frameworks, agents;   /* by id, in key order: struct framework_doc, agent_doc, owned */
	struct pieces slaves, recovered;
	struct piece *comma;
	int64_t active;
};

static void add_member(struct collection *c, struct pieces *list, struct piece *text)
{
	if (text->len > 0 && list->count > 0)
		pieces_add(list, c->comma);
	pieces_add(list, text);
}

static void add_text(struct buf *list, struct str text)
{
	if (list->len > 0)
		buf_putc(list, ',');
	buf_str(list, text);
}

static bool add_framework(void *arg, struct str key, struct str value)
{
	struct collection *c = arg;
	dcos_ViewFramework row;
	if (pb_read(&c->d->arena, dcos_ViewFramework_fields, value, &row, &c->d->err) != 0)
		return false;
	if (!sight_has_framework(&c->d->sight, row.info))
		return true;
	struct framework_doc *f = xcalloc(1, sizeof(*f));
	f->row = row;
	f->executors_text = f->offers_text = f->agents_text = (struct buf)BUF_INIT;
	map_put(&c->frameworks, key, f);
	return true;
}

static struct str lane_text(const struct piece *lane) { return str_n((const char *)lane->data, lane->len); }

static void add_executors(const struct document *d, struct framework_doc *f, const struct piece *lane)
{
	struct str rest = lane_text(lane), key, text;
	while (run_record_next(&rest, &key, &text))
		if (!map_find(&d->hidden_executors, key) && !map_put(&f->executors, key, f))
			add_text(&f->executors_text, text);
}

static void add_tasks(void *arg, struct str first_key, struct piece *const lanes[RUN_LANES])
{
	struct collection *c = arg;
	struct framework_doc *f = map_find(&c->frameworks, str_head(first_key, (size_t)MAX(str_find(first_key, '/'), (ssize_t)0)));
	if (!f)
		return;
	add_member(c, &f->tasks, lanes[LANE_TASKS]);
	add_member(c, &f->unreachable, lanes[LANE_UNREACHABLE]);
	add_member(c, &f->completed, lanes[LANE_COMPLETED]);
	add_executors(c->d, f, lanes[LANE_EXECUTORS]);
	port_set_add(&f->used, lane_text(lanes[LANE_PORTS]));
}

static void add_agents(void *arg, struct str first_key, struct piece *const lanes[RUN_LANES])
{
	struct collection *c = arg;
	struct str rest = lane_text(lanes[LANE_OPEN]), key, text;
	(void)first_key;
	add_member(c, &c->slaves, lanes[LANE_AGENTS]);
	add_member(c, &c->recovered, lanes[LANE_RECOVERED]);
	while (run_record_next(&rest, &key, &text)) {
		struct agent_doc *a = xcalloc(1, sizeof(*a));
		a->frameworks_text = (struct buf)BUF_INIT;
		a->text = piece_ref(lanes[LANE_AGENTS]);
		memcpy(&a->entry, text.p, sizeof(a->entry));
		c->active += a->entry.active;
		map_put(&c->agents, key, a);
	}
	rest = lane_text(lanes[LANE_OFFERS]);
	while (run_record_next(&rest, &key, &text)) {
		struct framework_doc *f = map_find(&c->frameworks, key);
		if (f)
			add_text(&f->offers_text, text);
	}
	rest = lane_text(lanes[LANE_OFFER_PORTS]);
	while (run_record_next(&rest, &key, &text)) {
		struct framework_doc *f = map_find(&c->frameworks, key);
		if (f)
			port_set_add(&f->offered, text);
	}
}

/* Counts tasks. They are grouped by framework, so `last` detects a new agent-framework pair. */
static void count_tasks(void *arg, struct str first_key, struct piece *const lanes[RUN_LANES])
{
	struct collection *c = arg;
	struct framework_doc *f = map_find(&c->frameworks, str_head(first_key, (size_t)MAX(str_find(first_key, '/'), (ssize_t)0)));
	struct str rest = lane_text(lanes[0]), key, text;
	if (f)
		port_set_add(&f->used, lane_text(lanes[LANE_PORTS]));
	while (f && run_record_next(&rest, &key, &text)) {
		struct index_entry entry;
		memcpy(&entry, text.p, sizeof(entry));
		struct str agent_id = str_from(text, sizeof(entry));
		struct agent_doc *a = map_find(&c->agents, agent_id);
		state_counts_add(&f->counts, entry.state);
		if (!a)
			continue;
		state_counts_add(&a->counts, entry.state);
		if (a->last == f)
			continue;
		a->last = f;
		add_text(&a->frameworks_text, STR(""));
		buf_json_cstr(&a->frameworks_text, f->row.info->id->value);
		add_text(&f->agents_text, STR(""));
		buf_json_str(&f->agents_text, agent_id);
	}
}

static void collection_init(struct collection *c, struct document *d)
{
	struct buf comma = BUF_INIT;
	buf_putc(&comma, ',');
	*c = (struct collection){ .d = d, .comma = piece_take(&comma) };
	(void)view_each(d->txn, dcos_ViewTable_VIEW_FRAMEWORK, add_framework, c, &d->err);
}

static void collect(struct collection *c, int runs, void (*fn)(void *arg, struct str first_key, struct piece *const lanes[RUN_LANES]))
{
	if (c->d->err.code == 0)
		(void)document_rows(c->d, runs, fn, c);
}

static void collection_fini(struct collection *c)
{
	map_each(&c->frameworks, entry) {
		struct framework_doc *f = entry->value;
		struct pieces *lists[] = { &f->tasks, &f->unreachable, &f->completed };
		struct buf *texts[] = { &f->executors_text, &f->offers_text, &f->agents_text };
		for (size_t i = 0; i < ARRAY_LEN(lists); i++)
			pieces_fini(lists[i]);
		for (size_t i = 0; i < ARRAY_LEN(texts); i++)
			buf_fini(texts[i]);
		map_fini(&f->executors);
		free(f);
	}
	map_each(&c->agents, entry) {
		struct agent_doc *a = entry->value;
		buf_fini(&a->frameworks_text);
		piece_unref(a->text);
		free(a);
	}
	map_fini(&c->frameworks);
	map_fini(&c->agents);
	pieces_fini(&c->slaves);
	pieces_fini(&c->recovered);
	piece_unref(c->comma);
}

/* ---- writing ---- */

static void write_pieces(struct document *d, struct jw *w, const char *key, struct pieces *members)
{
	jw_arr(w, key);
	document_flush(d, w->out);
	pieces_move(&d->out, members);
	jw_end(w);
}

static void write_texts(struct jw *w, const char *key, const struct buf *members)
{
	jw_arr(w, key);
	buf_str(w->out, buf_view(members));
	jw_end(w);
}

static void write_empty_array(struct jw *w, const char *key)
{
	jw_arr(w, key);
	jw_end(w);
}

/* Adds the ports here: the view stores only scalar sums, as ranges would grow with the tasks. */
static void open_framework(struct document *d, struct jw *w, struct framework_doc *f)
{
	f->row.used = port_set_append(&f->used, &d->arena, f->row.used, &f->row.used_count);
	f->row.offered = port_set_append(&f->offered, &d->arena, f->row.offered, &f->row.offered_count);
	state_json_framework_open(w, &f->row);
}

static void write_frameworks(struct collection *c, struct jw *w, const char *key, bool completed)
{
	const char *only = c->d->query.framework_id;
	jw_arr(w, key);
	map_each(&c->frameworks, entry) {
		struct framework_doc *f = entry->value;
		if (f->row.has_unregistered_us != completed || (only && strcmp(only, entry->key) != 0))
			continue;
		open_framework(c->d, w, f);
		state_json_framework_full(w, &f->row);
		write_pieces(c->d, w, "tasks", &f->tasks);
		write_pieces(c->d, w, "unreachable_tasks", &f->unreachable);
		write_pieces(c->d, w, "completed_tasks", &f->completed);
		write_texts(w, "offers", &f->offers_text);
		write_texts(w, "executors", &f->executors_text);
		jw_end(w);
	}
	jw_end(w);
}

static void write_leader(const struct document_facts *m, struct jw *w, const char *pid)
{
	jw_str(w, "leader", pid);
	jw_obj(w, "leader_info");
	jw_str(w, "id", m->id);
	jw_str(w, "pid", pid);
	jw_int(w, "port", m->port);
	jw_str(w, "hostname", m->hostname);
	jw_end(w);
}

static void write_master(struct collection *c, struct jw *w)
{
	static const char *const capabilities[] = { "AGENT_UPDATE", "AGENT_DRAINING", "QUOTA_V2" };
	const struct document_facts *m = &c->d->facts;
	AUTO_FREE char *pid = xasprintf("master@%s:%u", m->ip, m->port);
	version_write(w);
	jw_num(w, "start_time", (double)m->start_us / 1e6);
	jw_num(w, "elected_time", (double)m->elected_us / 1e6);
	jw_str(w, "id", m->id);
	jw_str(w, "pid", pid);
	jw_str(w, "hostname", m->hostname);
	jw_arr(w, "capabilities");
	for (size_t i = 0; i < ARRAY_LEN(capabilities); i++)
		jw_str(w, NULL, capabilities[i]);
	jw_end(w);
	jw_int(w, "activated_slaves", c->active);
	jw_int(w, "deactivated_slaves", (int64_t)map_count(&c->agents) - c->active);
	jw_int(w, "unreachable_slaves", m->unreachable);
	if (m->domain)
		jw_raw(w, "domain", str_of(m->domain));
	jw_str(w, "cluster", m->cluster);
	if (m->log)
		jw_str(w, "external_log_file", m->log);
	write_leader(m, w, pid);
	if (!c->d->sight.hides_flags)
		jw_raw(w, "flags", str_of(m->flags));
}

static void write_state(struct document *d)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct jw w = jw_start(&text);
	struct collection c;
	collection_init(&c, d);
	collect(&c, RUNS_AGENTS_V0, add_agents);
	collect(&c, RUNS_TASKS_V0, add_tasks);
	jw_obj(&w, NULL);
	write_master(&c, &w);
	write_pieces(d, &w, "slaves", &c.slaves);
	write_pieces(d, &w, "recovered_slaves", &c.recovered);
	write_frameworks(&c, &w, "frameworks", false);
	write_frameworks(&c, &w, "completed_frameworks", true);
	write_empty_array(&w, "orphan_tasks");
	write_empty_array(&w, "unregistered_frameworks");
	jw_end(&w);
	document_flush(d, &text);
	collection_fini(&c);
}

static void write_frameworks_document(struct document *d)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct jw w = jw_start(&text);
	struct collection c;
	collection_init(&c, d);
	collect(&c, RUNS_AGENTS_V0, add_agents);
	collect(&c, RUNS_TASKS_V0, add_tasks);
	jw_obj(&w, NULL);
	write_frameworks(&c, &w, "frameworks", false);
	write_frameworks(&c, &w, "completed_frameworks", true);
	write_empty_array(&w, "unregistered_frameworks");
	jw_end(&w);
	document_flush(d, &text);
	collection_fini(&c);
}

/* ---- /state-summary ---- */

/* Writes the agent's cached object with the task counts and framework IDs appended. */
static void write_counted_agent(struct document *d, struct buf *text, const struct agent_doc *a)
{
	AUTO_BUF struct buf more = BUF_INIT;
	struct jw w = jw_start(&more);
	jw_obj(&w, NULL);
	state_counts_write(&w, &a->counts);
	write_texts(&w, "framework_ids", &a->frameworks_text);
	jw_end(&w);
	buf_append(text, a->text->data + a->entry.at, a->entry.len - 1);
	buf_putc(text, ',');
	buf_str(text, str_from(buf_view(&more), 1));
	if (text->len > TEXT_BYTES)
		document_flush(d, text);
}

static void write_counted_framework(struct document *d, struct jw *w, struct framework_doc *f)
{
	open_framework(d, w, f);
	state_counts_write(w, &f->counts);
	write_texts(w, "slave_ids", &f->agents_text);
	jw_end(w);
}

static void write_summary(struct document *d)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct jw w = jw_start(&text);
	struct collection c;
	bool first = true;
	collection_init(&c, d);
	collect(&c, RUNS_AGENTS_V0, add_agents);
	collect(&c, RUNS_TASKS_INDEX, count_tasks);
	jw_obj(&w, NULL);
	jw_str(&w, "hostname", d->facts.hostname);
	jw_str(&w, "cluster", d->facts.cluster);
	jw_arr(&w, "slaves");
	map_each(&c.agents, entry) {
		if (!first)
			buf_putc(&text, ',');
		first = false;
		write_counted_agent(d, &text, entry->value);
	}
	jw_end(&w);
	jw_arr(&w, "frameworks");
	map_each(&c.frameworks, entry)
		if (!((const struct framework_doc *)entry->value)->row.has_unregistered_us)
			write_counted_framework(d, &w, entry->value);
	jw_end(&w);
	jw_end(&w);
	document_flush(d, &text);
	collection_fini(&c);
}

/* ---- /slaves ---- */

static bool read_one(struct document *d, int table, const pb_msgdesc_t *fields, void *out)
{
	struct str value;
	struct err absent;
	return view_get(d->txn, table, str_of(d->query.slave_id), &value, &absent) == 0 && pb_read(&d->arena, fields, value, out, &d->err) == 0;
}

static void write_one_slave(struct document *d, struct jw *w)
{
	dcos_ViewAgent a;
	dcos_ViewHolding h;
	bool known = read_one(d, dcos_ViewTable_VIEW_AGENT, dcos_ViewAgent_fields, &a);
	bool held = known && read_one(d, dcos_ViewTable_VIEW_HOLDING, dcos_ViewHolding_fields, &h);
	jw_arr(w, "slaves");
	if (known && !a.recovered) {
		state_json_agent_open(w, &a, held ? &h : &(dcos_ViewHolding){ 0 }, true);
		jw_end(w);
	}
	jw_end(w);
	jw_arr(w, "recovered_slaves");
	if (known && a.recovered)
		state_json_agent_recovered(w, &a);
	jw_end(w);
}

static void write_all_slaves(struct document *d, struct jw *w)
{
	struct collection c;
	collection_init(&c, d);
	collect(&c, RUNS_AGENTS_V0_FULL, add_agents);
	write_pieces(d, w, "slaves", &c.slaves);
	write_pieces(d, w, "recovered_slaves", &c.recovered);
	collection_fini(&c);
}

static void write_slaves(struct document *d)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct jw w = jw_start(&text);
	jw_obj(&w, NULL);
	if (d->query.slave_id)
		write_one_slave(d, &w);
	else
		write_all_slaves(d, &w);
	jw_end(&w);
	document_flush(d, &text);
}

/* ---- /tasks: one page, sorted by the time of the first status ---- */

struct v0_task_ref {
	double at;
	struct str key;                  /* the task's view key, in the document's arena */
};

struct task_page {
	struct document *d;
	struct v0_task_ref *v;              /* owned */
	size_t count, cap;
};

static bool wanted(const struct document_query *q, struct str key)
{
	size_t slash = (size_t)MAX(str_find(key, '/'), (ssize_t)0);
	return (!q->framework_id || str_eq_c(str_head(key, slash), q->framework_id)) &&
	       (!q->task_id || str_eq_c(str_from(key, slash + 1), q->task_id));
}

static void add_refs(void *arg, struct str first_key, struct piece *const lanes[RUN_LANES])
{
	struct task_page *p = arg;
	struct str rest = lane_text(lanes[0]), key, text;
	(void)first_key;
	while (run_record_next(&rest, &key, &text)) {
		struct index_entry entry;
		memcpy(&entry, text.p, sizeof(entry));
		if (!wanted(&p->d->query, key))
			continue;
		ARRAY_GROW(p->v, p->count, p->cap, 64);
		p->v[p->count++] = (struct v0_task_ref){ entry.at, str_of(arena_str(&p->d->arena, key)) };
	}
}

static int ref_cmp(const void *a, const void *b)
{
	const struct v0_task_ref *x = a, *y = b;
	if (x->at < y->at || x->at > y->at)
		return x->at < y->at ? -1 : 1;
	return strcmp(x->key.p, y->key.p);
}

static void write_ref(struct document *d, struct jw *w, const struct v0_task_ref *ref)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	dcos_ViewTask t;
	struct str value;
	if (d->err.code == 0 && view_get(d->txn, dcos_ViewTable_VIEW_TASK, ref->key, &value, &d->err) == 0 &&
	    pb_read(&arena, dcos_ViewTask_fields, value, &t, &d->err) == 0)
		state_json_task(w, &t);
}

static void write_tasks(struct document *d)
{
	AUTO_BUF struct buf text = BUF_INIT;
	const struct document_query *q = &d->query;
	struct task_page p = { .d = d };
	struct jw w = jw_start(&text);
	if (document_rows(d, RUNS_TASKS_INDEX, add_refs, &p) == 0 && p.count > 0)
		qsort(p.v, p.count, sizeof(*p.v), ref_cmp);
	jw_obj(&w, NULL);
	jw_arr(&w, "tasks");
	for (uint64_t i = q->offset; i < p.count && i - q->offset < q->limit; i++) {
		write_ref(d, &w, &p.v[q->ascending ? i : p.count - 1 - i]);
		if (text.len > TEXT_BYTES)
			document_flush(d, &text);
	}
	jw_end(&w);
	jw_end(&w);
	document_flush(d, &text);
	free(p.v);
}

const struct document_kind document_state = { "state", true, write_state };
const struct document_kind document_summary = { "state-summary", true, write_summary };
const struct document_kind document_slaves = { "slaves", true, write_slaves };
const struct document_kind document_frameworks = { "frameworks", true, write_frameworks_document };
const struct document_kind document_tasks = { "tasks", true, write_tasks };
