/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The leader's part of roles/mesos/standing.h: answers agents that are cut off, and keeps their
 * reports. An answer follows from the records and the jobs' holds, so a new leader gives the same.
 */
#include "net/base/log.h"
#include "net/protobuf/pb_util.h"
#include "roles/discovery/edge_aside.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/sides.h"
#include "roles/master/mesos/volumes.h"
#include "roles/master/quorum/at_leader.h"
#include "roles/master/quorum/quorum.h"
#include "roles/master/storage/storage_int.h"
#include "roles/node/access/login_token.h"
#include "roles/node/identity/cert_name.h"
#include "roles/node/presence.h"

#define CONFIRM_US (2 * SEC) /* for a majority to confirm this leader */
#define SILENT_US  (2 * SEC)
#define DETOUR_US  (4 * SEC)    /* a server asks every second */
#define START_US   (5 * MINUTE) /* that an instance may take from its launch until it is ready */
#define VIA_SERVER STANDING_PATH "?edge=true" /* the master that was asked has an edge that works */

struct fence_request {
	struct store_fresh fresh;
	struct http_req *req;
	struct proof_signer signer;
	standing_Question question;
	bool asked_has_edge; /* the server that was asked, which may have forwarded the question */
};

/* ---- reports ---- */

static void report_free(struct fence_report *report)
{
	if (report)
		arena_fini(&report->arena);
	free(report);
}

static void keep_report(struct storage *s, const char *agent_id, struct str question)
{
	struct fence_report *report = xcalloc(1, sizeof(*report));
	report->arena = (struct arena)ARENA_INIT;
	report->heard_us = loop_now_us(s->master->node.loop);
	report->was_connected = mesos_volumes_peer(s->master->mesos, agent_id) != NULL;
	(void)pb_read(&report->arena, standing_Question_fields, question, &report->said, NULL);
	report_free(map_put_c(&s->cut_off, agent_id, report));
}

static bool is_fresh(const struct storage *s, const struct fence_report *report)
{
	return report && loop_now_us(s->master->node.loop) - report->heard_us < STANDING_LEASE_US;
}

const struct fence_report *fence_report(struct storage *s, const char *agent_id)
{
	const struct fence_report *report = map_find_c(&s->cut_off, agent_id);
	const bool counts = is_fresh(s, report) && !report->was_connected &&
			    !mesos_volumes_peer(s->master->mesos, agent_id);
	return counts ? report : NULL;
}

/* A node whose own overlay carries nothing is no witness. */
static size_t count_witnesses(const struct storage *s, const char *ip)
{
	size_t count = 0;
	map_each(&s->cut_off, row) {
		const struct fence_report *report = row->value;
		if (!is_fresh(s, report) || !report->said.reaches_a_peer)
			continue;
		for (size_t i = 0; i < report->said.unreached_count; i++)
			count += cstr_eq(report->said.unreached[i], ip);
	}
	return count;
}

/* New tasks then prefer other nodes. One broken link has only one witness at each end. */
static void note_isolated(struct storage *s, const standing_Question *q)
{
	const intptr_t until_us = loop_now_us(s->master->node.loop) + STANDING_LEASE_US;
	for (size_t i = 0; q->reaches_a_peer && i < q->unreached_count; i++)
		if (count_witnesses(s, q->unreached[i]) > 1)
			(void)map_put_c(&s->index.isolated, q->unreached[i], (void *)until_us);
}

void fence_trim(struct storage *s)
{
	map_each(&s->index.isolated, row)
		if (!volume_index_is_isolated(&s->index, row->key))
			(void)map_remove_c(&s->index.isolated, row->key);
	map_each(&s->cut_off, row)
		if (!is_fresh(s, row->value))
			report_free(map_remove_c(&s->cut_off, row->key));
}

void fence_clear(struct storage *s)
{
	map_each(&s->cut_off, row)
		report_free(row->value);
	map_fini(&s->cut_off);
	node_tokens_fini(&s->tokens);
}

volume_Answer_Writers fence_writers(const struct storage_op *op, const volume_Volume *v)
{
	const struct fence_report *report = fence_report(op->storage, v->agent_id);
	if (!report)
		return volume_Answer_Writers_UNHEARD;
	/* An earlier report may be from before the agent was connected for a moment. */
	if (report->heard_us <= op->takes_over_us)
		return volume_Answer_Writers_STOPPING;
	for (size_t i = 0; i < report->said.dirs_count; i++)
		if (cstr_eq(report->said.dirs[i], v->dir))
			return volume_Answer_Writers_STOPPING;
	return volume_Answer_Writers_STOPPED;
}

/* ---- answers ---- */

/* A dir without any record, such as another framework's, is never given away. */
static bool is_given_away(struct storage *s, const struct volume_list *all, const char *agent_id,
			  const char *dir)
{
	bool recorded = false;
	volume_each(all, v) {
		if (!select_is_live(v) || !cstr_eq(v->dir, dir))
			continue;
		const struct storage_op *holder = map_find_c(&s->index.holds, select_key(v));
		if (cstr_eq(v->agent_id, agent_id) && !(holder && holder->takes_over_us != 0))
			return false;
		recorded = true;
	}
	return recorded;
}

/* After a reboot a server's agent is lost until it registers, but its master is back before. */
static bool master_answers(struct master *m, const char *ip)
{
	const struct rpc_peer *peer = quorum_peer(m->quorum, ip);
	return cstr_eq(ip, m->node.ip) || (peer && rpc_peer_silence_us(peer) < SILENT_US);
}

static standing_Answer answer_for(struct storage *s, struct http_req *r, const standing_Question *q,
				  const struct agent_absence *agent)
{
	struct master *m = s->master;
	const struct volume_list all = inventory_list(s, &r->arena);
	standing_Answer a = { .stop = arena_array(&r->arena, char *, q->dirs_count + 1) };
	a.out = agent->gone || (agent->lost && (q->disk_failed || !master_answers(m, agent->ip)));
	a.yield = a.out && str_eq(r->target, STR(VIA_SERVER)) &&
		  marathon_sides_favour_others(m->marathon, q->agent_id, q->apps, q->apps_count);
	for (size_t i = 0; i < q->dirs_count; i++)
		if (is_given_away(s, &all, q->agent_id, q->dirs[i]))
			a.stop[a.stop_count++] = q->dirs[i];
	return a;
}

/* A link is broken if either end says so. The caller frees the set of addresses. */
static struct map list_unreached(struct storage *s, const char *server_ip)
{
	struct map unreached = { 0 };
	map_each(&s->cut_off, row) {
		struct fence_report *report = row->value;
		const char *host, *ip;
		if (!is_fresh(s, report) ||
		    !mesos_agent_address(s->master->mesos, row->key, &host, &ip))
			continue;
		for (size_t i = 0; i < report->said.unreached_count; i++) {
			if (cstr_eq(ip, server_ip))
				(void)map_put_c(&unreached, report->said.unreached[i], report);
			else if (cstr_eq(report->said.unreached[i], server_ip))
				(void)map_put_c(&unreached, ip, report);
		}
	}
	return unreached;
}

size_t fence_count_unreached(struct storage *s, const char *agent_id)
{
	const char *host, *ip;
	if (!mesos_agent_address(s->master->mesos, agent_id, &host, &ip))
		return 0;
	struct map unreached = list_unreached(s, ip);
	const size_t count = map_count(&unreached);
	map_fini(&unreached);
	return count;
}

bool fence_reaches_a_peer(struct storage *s, const char *agent_id)
{
	const struct fence_report *report = map_find_c(&s->cut_off, agent_id);
	return is_fresh(s, report) && report->said.reaches_a_peer;
}

static unsigned score_of(struct storage *s, const char *server_ip)
{
	struct map unreached = list_unreached(s, server_ip);
	const unsigned score = marathon_sides_score(s->master->marathon, &unreached);
	map_fini(&unreached);
	return score;
}

/* Edges notice another node's fault at different times, so only their own may set them apart. */
unsigned storage_score_missed(struct storage *s, const char *ip)
{
	map_each(&s->cut_off, row) {
		const struct fence_report *report = row->value;
		const char *host, *reporter_ip;
		if (is_fresh(s, report) && !report->said.reaches_a_peer &&
		    mesos_agent_address(s->master->mesos, row->key, &host, &reporter_ip) &&
		    cstr_eq(reporter_ip, ip))
			return marathon_sides_score(s->master->marathon, &(struct map){ 0 }) -
			       score_of(s, ip);
	}
	return 0;
}

/* A removed agent must learn that it is out, so its revoked key still counts here. */
static bool speaks_for(const struct proof_signer *signer, const struct agent_absence *agent)
{
	char key[RPC_FINGERPRINT];
	hex_encode(signer->key_sha256, sizeof(signer->key_sha256), key);
	return agent->gone || cert_name_is_master(signer->name) || cstr_eq(agent->key, key);
}

static void reply(struct storage *s, struct fence_request *f)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct http_req *r = f->req;
	const standing_Question *q = &f->question;
	struct agent_absence agent;
	standing_Answer answer = { 0 };
	if (!mesos_volumes_absence(s->master->mesos, q->agent_id, &agent) ||
	    !speaks_for(&f->signer, &agent)) {
		http_reply_message(r, 403, "No agent has registered with this id and key");
		return;
	}
	const bool is_connected = mesos_volumes_peer(s->master->mesos, q->agent_id) != NULL;
	if (!agent.gone && (!is_connected || q->unreached_count > 0))
		keep_report(s, q->agent_id, r->body);
	if (!agent.gone)
		note_isolated(s, q);
	if (!is_connected) {
		answer = answer_for(s, r, q, &agent);
	} else if (q->blind_us > 0) {
		/* A failed disk may have caused an election, after which only launches are known. */
		const int64_t unseen_us = q->blind_us + (q->disk_failed ? START_US : 0);
		answer.out = true;
		answer.yield = str_eq(r->target, STR(VIA_SERVER)) &&
			       marathon_sides_site_is_newer(s->master->marathon, unseen_us);
	}
	if (!answer.out && q->unreached_count > 0 && q->asked) {
		answer.out = true;
		answer.yield = f->asked_has_edge && score_of(s, agent.ip) < score_of(s, q->asked);
	}
	(void)pb_write(standing_Answer_fields, &answer, &out, NULL); /* smaller than the question */
	http_reply(r, 200, "application/x-protobuf", buf_view(&out));
}

static void fence_on_confirmed(struct store_fresh *fresh, const struct err *e)
{
	struct fence_request *f = container_of(fresh, struct fence_request, fresh);
	struct storage *s = f->req->arg;
	if (e->code != 0 || !s->master->leads || !s->master->marathon->loaded)
		http_reply_message(f->req, 503, "No master leads now; ask again");
	else
		reply(s, f);
}

static void fence_on_gone(struct http_req *r)
{
	store_fresh_cancel(&((struct fence_request *)r->user)->fresh);
}

static const struct proof_signer *signer_of(struct storage *s, struct http_req *r)
{
	const struct str token = login_token_in(&r->arena, http_req_header(r, "Authorization"));
	if (!token.p || !str_starts(token, STR(NODE_TOKEN)))
		return NULL;
	return node_tokens_check(&s->tokens, &s->master->node, token, loop_unix_us(r->loop));
}

static bool is_member(const struct master *m, const struct proof_signer *signer)
{
	struct store_member all[STORE_MEMBERS_MAX];
	char key[RPC_FINGERPRINT];
	const size_t count = store_members(m->store, all);
	hex_encode(signer->key_sha256, sizeof(signer->key_sha256), key);
	for (size_t i = 0; i < count; i++)
		if (cstr_eq(all[i].address, key))
			return !all[i].self;
	return false;
}

/* Only a server that asks by itself shows at which address it can be reached. */
static void offer_detour(const struct master *m, const struct http_req *r,
			 const struct fence_request *f)
{
	const standing_Question *q = &f->question;
	struct err e = { 0 };
	if (!m->config.edge_dir || !is_member(m, &f->signer) || at_leader_was_forwarded(r) ||
	    q->aside || q->blind_us > 0 || q->apps_count == 0)
		return;
	const int64_t until_us = loop_now_us(m->node.loop) + DETOUR_US;
	if (edge_aside_offer_detour(m->config.edge_dir, until_us, &r->peer, &e) != 0 ||
	    edge_aside_note_apps(m->config.edge_dir, until_us, &r->peer, q->apps, q->apps_count,
				 &e) != 0)
		LOG(ERROR, "cannot tell the edge about a cut-off server", "reason=\"%s\"", e.text);
}

void fence_serve(struct http_req *r)
{
	struct storage *s = r->arg;
	struct fence_request *f = arena_new(&r->arena, struct fence_request);
	const struct proof_signer *signer = signer_of(s, r);
	if (!signer || http_client_left(r)) {
		http_reply_message(r, 401, "Only the cluster's nodes may ask this");
		return;
	}
	f->signer = *signer;
	if (pb_read(&r->arena, standing_Question_fields, r->body, &f->question, NULL) != 0 ||
	    !f->question.agent_id) {
		http_reply_message(r, 400, "The body is no standing.Question with an agent's id");
		return;
	}
	offer_detour(s->master, r, f);
	const bool has_edge = s->master->config.edge_dir &&
			      presence_works(s->master->config.common.state_dir, "lb");
	f->asked_has_edge =
		at_leader_was_forwarded(r) ? str_eq(r->target, STR(VIA_SERVER)) : has_edge;
	if (has_edge)
		r->target = STR(VIA_SERVER);
	if (!at_leader(s->master, r, fence_serve))
		return;
	f->req = r;
	r->user = f;
	r->gone = fence_on_gone;
	store_freshen(s->master->store, CONFIRM_US, &f->fresh, fence_on_confirmed);
}
