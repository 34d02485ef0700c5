/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/projects/loaded.h"

#include "net/base/time.h"
#include "net/dom.h"
#include "net/protobuf/pb_util.h"
#include "proto/volume.pb.h"
#include "roles/master/kv/table.h"
#include "roles/master/marathon/data_image.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/mesos/volumes.h"
#include "roles/runtime/image/names.h"

#define ANSWER_US (5 * SEC)

/* These two are in the request's arena. */
struct loaded_search {
	struct master *master;
	struct http_req *req;
	struct str question;
	struct dom *answer;
	struct list calls; /* those without an answer */
	struct loop_timer deadline;
};

struct loaded_call {
	struct list link;
	struct loaded_search *search;
	const char *host;
	struct rpc_call call;
};

static void search_stop(struct http_req *r)
{
	struct loaded_search *s = r->user;
	loop_timer_stop(&s->deadline);
	while (!list_empty(&s->calls)) {
		struct loaded_call *c = list_entry(list_pop(&s->calls), struct loaded_call, link);
		rpc_call_cancel(&c->call);
		dom_put_text(dom_find(s->answer, "silent"), NULL, c->host);
	}
}

static void search_on_deadline(struct loop_timer *t)
{
	struct loaded_search *s = container_of(t, struct loaded_search, deadline);
	struct buf out = BUF_INIT;
	search_stop(s->req);
	s->req->gone = NULL;
	dom_write_json(s->answer, &out);
	http_reply_json(s->req, 200, &out);
}

static void take_line(struct dom *loaded, struct str line)
{
	const char *name = arena_str(loaded->arena, str_cut(&line, ' '));
	const struct str digest = str_cut(&line, ' ');
	char hex[NAMES_DIGEST], time[32];
	int64_t unix_us;
	if (!names_digest(digest, hex) || !str_i64(line, &unix_us))
		return;
	time_iso(unix_us, time);
	struct dom *row = dom_open(loaded, name, DOM_MAP);
	if (strcmp(time, dom_text(row, "time", "")) <= 0)
		return;
	dom_put_text(row, "digest", arena_str(row->arena, digest));
	dom_put_text(row, "time", arena_strdup(row->arena, time));
}

static void call_on_answer(struct rpc_call *call, struct str reply, const struct err *e)
{
	struct loaded_call *c = container_of(call, struct loaded_call, call);
	struct loaded_search *s = c->search;
	list_remove(&c->link);
	if (e->code != 0)
		dom_put_text(dom_find(s->answer, "silent"), NULL, c->host);
	while (e->code == 0 && reply.len > 0)
		take_line(dom_find(s->answer, "loaded"), str_cut(&reply, '\n'));
	if (list_empty(&s->calls))
		loop_timer_start(s->req->loop, &s->deadline, 0, search_on_deadline);
}

static bool ask_agent(void *arg, const mesos_v1_AgentInfo *info,
		      const struct resources *total UNUSED, const struct resources *free UNUSED)
{
	struct loaded_search *s = arg;
	struct rpc_peer *agent = mesos_volumes_peer(s->master->mesos, info->id->value);
	if (!agent)
		return true;
	struct loaded_call *c = arena_new(&s->req->arena, struct loaded_call);
	c->search = s;
	c->host = arena_strdup(&s->req->arena, info->hostname);
	list_push(&s->calls, &c->link);
	rpc_call_start(agent, &c->call, dcos_Method_VOLUME_ASK, s->question, 0, call_on_answer);
	return true;
}

/* False if the project has pinned no name. */
static bool write_question(struct master *m, const char *project, struct buf *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf names = BUF_INIT;
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	keyval_Item item;
	if (store_read(m->store, &txn, &e) != 0 ||
	    table_get(txn, &a, arena_printf(&a, PROJECT_IMAGE_KEYS "%s", project), &item, &e) != 0)
		return false;
	for (struct str rest = pb_bytes_view(item.value); rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		buf_str(&names, str_cut(&line, '@'));
		buf_putc(&names, '\n');
	}
	const volume_Ask ask = { .verb = volume_Ask_Verb_LOADED,
				 .data = pb_bytes_put(&a, buf_view(&names)) };
	return names.len > 0 && pb_write(volume_Ask_fields, &ask, out, NULL) == 0;
}

void loaded_reply(struct master *m, struct http_req *r, const char *project)
{
	AUTO_BUF struct buf question = BUF_INIT;
	struct loaded_search *s = r->user = arena_new(&r->arena, struct loaded_search);
	*s = (struct loaded_search){ .master = m, .req = r, .answer = dom_new(&r->arena, DOM_MAP) };
	dom_open(s->answer, "loaded", DOM_MAP);
	dom_open(s->answer, "silent", DOM_LIST);
	list_init(&s->calls);
	if (write_question(m, project, &question)) {
		s->question = str_n(arena_str(&r->arena, buf_view(&question)), question.len);
		mesos_each_agent(m->mesos, ask_agent, s);
	}
	r->gone = search_stop;
	loop_timer_start(r->loop, &s->deadline, list_empty(&s->calls) ? 0 : ANSWER_US,
			 search_on_deadline);
}
