/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/status/missing_programs.h"

#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/master/mesos/maintenance.h"
#include "roles/master/mesos/volumes.h"
#include "roles/master/volume_index/volume_index.h"

#define ANSWER_US   (2 * SEC)
#define NAMED_HOSTS 3

/* ---- asking ---- */

/* In the request's arena, like its asks. */
struct report_round {
	struct master *master;
	struct http_req *req;
	void (*then)(struct http_req *r);
	struct report_ask *asks;
	size_t awaited;
	struct loop_timer deadline; /* the calls on a connection that we close never end */
};

struct report_ask {
	struct report_ask *next;
	struct report_round *round;
	struct rpc_call call;
};

static void round_stop(struct http_req *r)
{
	struct report_round *round = MOVE(r->user);
	r->gone = NULL;
	loop_timer_stop(&round->deadline);
	for (struct report_ask *ask = round->asks; ask; ask = ask->next)
		rpc_call_cancel(&ask->call);
}

static void round_finish(struct report_round *round)
{
	round_stop(round->req);
	round->then(round->req);
}

static void round_on_deadline(struct loop_timer *t)
{
	round_finish(container_of(t, struct report_round, deadline));
}

/* The report has come before this answer. */
static void round_on_answer(struct rpc_call *c, struct str reply UNUSED, const struct err *e UNUSED)
{
	struct report_round *round = container_of(c, struct report_ask, call)->round;
	if (--round->awaited == 0)
		round_finish(round);
}

static void ask_server(void *arg, const struct agent_standing *agent)
{
	struct report_round *round = arg;
	struct rpc_peer *peer = mesos_volumes_peer(round->master->mesos, agent->id);
	const volume_Ask report = { .verb = volume_Ask_Verb_REPORT };
	AUTO_BUF struct buf bytes = BUF_INIT;
	if (!peer || !volume_index_report(round->master->volumes, agent->id) ||
	    pb_write(volume_Ask_fields, &report, &bytes, NULL) != 0)
		return;
	struct report_ask *ask = arena_new(&round->req->arena, struct report_ask);
	*ask = (struct report_ask){ .next = round->asks, .round = round };
	round->asks = ask;
	round->awaited++;
	rpc_call_start(peer, &ask->call, dcos_Method_VOLUME_ASK, buf_view(&bytes), 0,
		       round_on_answer);
}

void missing_programs_ask(struct master *m, struct http_req *r, void (*then)(struct http_req *r))
{
	struct report_round *round = arena_new(&r->arena, struct report_round);
	*round = (struct report_round){ .master = m, .req = r, .then = then };
	r->user = round;
	r->gone = http_client_left(r) ? NULL : round_stop;
	mesos_each_standing(m->mesos, ask_server, round);
	loop_timer_start(r->loop, &round->deadline, round->awaited > 0 ? ANSWER_US : 0,
			 round_on_deadline);
}

/* ---- telling ---- */

static const char *const consequences[] = {
	[PROGRAM_FOR_OFF_SITE] = "no backup can be uploaded",
	[PROGRAM_FOR_SNAPSHOTS] = "files are copied without btrfs snapshots",
};

struct program_search {
	struct master *master;
	enum program_use use;
	const char *agent_id;
	const struct needed_program *missing;
	struct buf *hosts;
	size_t count;
};

static const struct needed_program *find_missing(const volume_Report *report, enum program_use use)
{
	for (size_t i = 0; i < ARRAY_LEN(needed_programs); i++)
		for (size_t k = 0; k < report->missing_programs_count; k++)
			if (needed_programs[i].use == use &&
			    cstr_eq(needed_programs[i].name, report->missing_programs[k]))
				return &needed_programs[i];
	return NULL;
}

static void search_server(void *arg, const struct agent_standing *agent)
{
	struct program_search *s = arg;
	const struct agent_volumes *has = volume_index_report(s->master->volumes, agent->id);
	const struct needed_program *missing = has ? find_missing(&has->report, s->use) : NULL;
	if (!missing || (s->agent_id && !cstr_eq(s->agent_id, agent->id)))
		return;
	s->missing = missing;
	if (s->count++ < NAMED_HOSTS)
		buf_printf(s->hosts, "%s%s", s->count > 1 ? ", " : "", agent->host);
}

const char *missing_programs_say(struct master *m, struct arena *a, enum program_use use,
				 const char *agent_id)
{
	AUTO_BUF struct buf hosts = BUF_INIT;
	struct program_search s = {
		.master = m, .use = use, .agent_id = agent_id, .hosts = &hosts
	};
	mesos_each_standing(m->mesos, search_server, &s);
	if (!s.missing)
		return NULL;
	if (s.count > NAMED_HOSTS)
		buf_printf(&hosts, " and %zu more", s.count - NAMED_HOSTS);
	return arena_printf(
		a, "Missing on %s: the program %s, so %s. Install the package %s there.",
		buf_cstr(&hosts), s.missing->name, consequences[use], s.missing->package);
}
