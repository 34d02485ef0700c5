/* SPDX-License-Identifier: Apache-2.0 */
/*
 * RPC methods behind `dcos-node master VERB`. They need a master's certificate, which root on a master's machine can read. Methods that
 * masters call among themselves are in link.c and join.c.
 */
#include "roles/master/quorum/quorum_int.h"

#include <stdio.h>

#include "net/base/log.h"
#include "roles/master/quorum/tokens.h"
#include "store/promote.h"

#define TRANSFER_TIMEOUT_US (5 * SEC)
#define TOKEN_TIMEOUT_US (5 * SEC)
#define ALIVE_US (5 * SEC)           /* a member heard from within this time is alive */
#define ASKS_MAX 64

/* A request whose reply waits for the store. */
struct api_op {
	struct list link;
	struct quorum *q;
	struct rpc_req *req;
	struct propose propose;
	struct buf reply;            /* of a request about tokens */
};

static void op_free(struct api_op *op)
{
	propose_cancel(&op->propose);
	list_remove(&op->link);
	op->q->ask_count--;
	buf_fini(&op->reply);
	free(op);
}

/* Returns NULL after rejecting the request if too many are pending. */
static struct api_op *op_new(struct quorum *q, struct rpc_req *req)
{
	struct err e = { 0 };
	if (q->ask_count == ASKS_MAX) {
		(void)err_set(&e, E_BUSY, "too many requests (%d) are waiting for the masters", ASKS_MAX);
		rpc_fail(req, &e);
		return NULL;
	}
	struct api_op *op = xcalloc(1, sizeof(*op));
	*op = (struct api_op){ .q = q, .req = req, .reply = BUF_INIT };
	list_push(&q->asks, &op->link);
	q->ask_count++;
	return op;
}

static void reply_message(struct rpc_req *req, const pb_msgdesc_t *desc, const void *msg)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	if (pb_write(desc, msg, &out, &e) != 0)
		rpc_fail(req, &e);
	else
		rpc_reply(req, buf_view(&out));
}

static int check_leads(const struct quorum *q, struct err *e)
{
	return store_leads(q->m->store) ? 0 : err_set(e, E_NOTLEADER, "this master does not lead");
}

/* ---- members ---- */

static void fill_member(struct quorum *q, const struct store_member *m, uint64_t last, struct arena *a, dcos_MasterMember *out)
{
	const struct master_row *row = book_find(quorum_book(q), m->address);
	struct link *l = links_find(q, m->address);
	struct master_row self;
	quorum_self(q, &self);
	const struct master_row *is = m->self ? &self : l ? &l->is : row;
	int64_t now = loop_now_us(q->m->node.loop);
	*out = (dcos_MasterMember){
		.has_id = true, .id = m->id, .fingerprint = arena_strdup(a, m->address), .name = is ? arena_strdup(a, is->name) : NULL,
		.ip = is ? arena_strdup(a, is->ip) : NULL, .version = is ? arena_strdup(a, is->version) : NULL,
		.has_rpc_port = is != NULL, .rpc_port = is ? is->rpc_port : 0, .has_voter = true, .voter = m->voter,
		.has_leads = true, .leads = m->leads, .has_self = true, .self = m->self,
		.has_connected = true, .connected = m->self || l, .trouble = m->self ? q->trouble : l ? l->trouble : NULL,
		.has_lag = store_leads(q->m->store), .lag = last > m->matched ? (int64_t)(last - m->matched) : 0,
		.has_heard_us = m->heard_us != 0, .heard_us = now - m->heard_us,
	};
}

/* Describe a master that was admitted but is not a member yet; its id is 0. */
static void fill_row(const struct master_row *row, struct quorum *q, struct arena *a, dcos_MasterMember *out)
{
	*out = (dcos_MasterMember){
		.fingerprint = arena_strdup(a, row->fingerprint), .name = arena_strdup(a, row->name), .ip = arena_strdup(a, row->ip),
		.version = arena_strdup(a, row->version), .has_connected = true, .connected = links_find(q, row->fingerprint) != NULL,
	};
}

static void serve_members(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct quorum *q = quorum_of(p);
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct store_member all[STORE_MEMBERS_MAX];
	(void)payload;
	if (!req)
		return;
	const struct book *b = quorum_book(q);
	size_t count = store_members(q->m->store, all);
	uint64_t last = 0;
	for (size_t i = 0; i < count; i++)
		last = MAX(last, all[i].matched);
	dcos_MasterMembers out = { .has_term = true, .term = store_term(q->m->store), .answered_by = q->m->node.name,
				   .has_leads = true, .leads = store_leads(q->m->store) };
	out.members = arena_array(&a, dcos_MasterMember, count + b->count);
	for (size_t i = 0; i < count; i++)
		fill_member(q, &all[i], last, &a, &out.members[out.members_count++]);
	for (size_t i = 0; i < b->count; i++)
		if (!quorum_member(all, count, 0, b->rows[i].fingerprint))
			fill_row(&b->rows[i], q, &a, &out.members[out.members_count++]);
	reply_message(req, dcos_MasterMembers_fields, &out);
}

/* ---- remove ---- */

/* Find the requested master by name or member id. */
static int find_target(struct quorum *q, struct str payload, struct master_row *out, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct store_member all[STORE_MEMBERS_MAX];
	dcos_MasterName in = { 0 };
	uint64_t id = 0;
	int rc = pb_read(&a, dcos_MasterName_fields, payload, &in, e);
	if (rc != 0)
		return rc;
	const struct book *b = quorum_book(q);
	const struct master_row *row = in.name ? book_find_name(b, in.name) : NULL;
	size_t count = store_members(q->m->store, all);
	if (in.name)
		(void)str_u64(str_of(in.name), &id);
	const struct store_member *m = quorum_member(all, count, row ? 0 : id, row ? row->fingerprint : NULL);
	if (!row && m)
		row = book_find(b, m->address);
	if (!row && !m)
		return err_set(e, E_NOTFOUND, "there is no master '%s'; `dcos-node master members` lists them",
			       identity_name_ok(in.name) ? in.name : "?");
	*out = row ? *row : (struct master_row){ .name = "?" };
	out->member_id = m ? m->id : 0;
	return 0;
}

/* Check that a majority of the remaining voters is alive. */
static int check_majority(struct quorum *q, uint64_t without, struct err *e)
{
	struct store_member all[STORE_MEMBERS_MAX];
	size_t count = store_members(q->m->store, all), voters = 0, alive = 0;
	int64_t now = loop_now_us(q->m->node.loop);
	for (size_t i = 0; i < count; i++) {
		if (!all[i].voter || all[i].id == without)
			continue;
		voters++;
		alive += all[i].self || (links_find(q, all[i].address) && all[i].heard_us != 0 && now - all[i].heard_us < ALIVE_US);
	}
	if (alive * 2 > voters)
		return 0;
	return err_set(e, E_INVALID,
		       "without it only %zu of %zu voters would be alive, which is not a majority; "
		       "restart or replace a dead master first",
		       alive, voters);
}

/* The client repeats its request at the new leader. */
static void on_succeeded(struct propose *p, struct str reply UNUSED, const struct err *e)
{
	struct api_op *op = container_of(p, struct api_op, propose);
	struct err moved = { 0 };
	(void)err_set(&moved, E_NOTLEADER, "another master leads now; run the command again");
	if (e->code != 0)
		(void)err_set(&moved, e->code, "%s. Both masters vote now, so the cluster needs both; run the command again", e->text);
	rpc_fail(op->req, &moved);
	op_free(op);
}

static void on_promoted(struct propose *p, struct str reply UNUSED, const struct err *e)
{
	struct api_op *op = container_of(p, struct api_op, propose);
	if (e->code == 0) {
		store_transfer(op->q->m->store, 0, TRANSFER_TIMEOUT_US, p, on_succeeded);
		return;
	}
	rpc_fail(op->req, e);
	op_free(op);
}

/* The only voter is to be removed, so a learner first gets a vote, and then the lead. */
static int begin_succession(struct quorum *q, struct rpc_req *req, const struct store_member *all, size_t count, struct err *e)
{
	for (size_t i = 0; i < count; i++) {
		const struct link *l = links_find(q, all[i].address);
		if (all[i].voter || !l || l->trouble[0])
			continue;
		struct api_op *op = op_new(q, req);
		if (op)
			store_member_promote(q->m->store, all[i].id, TRANSFER_TIMEOUT_US, &op->propose, on_promoted);
		return 0;
	}
	return err_set(e, E_INVALID, "no other master works, so none could take over; see `dcos-node master members`");
}

static bool is_only_voter(const struct store_member *m, const struct store_member *all, size_t count)
{
	for (size_t i = 0; i < count; i++)
		if (all[i].voter != (&all[i] == m))
			return false;
	return true;
}

/* A dead master is to be replaced, and `dcos status` warns of the two voters until then. */
static bool retires_server(struct quorum *q, const struct store_member *m)
{
	const bool is_server = q->m->config.edge_dir != NULL;
	return is_server && m && links_find(q, m->address) && loop_now_us(q->m->node.loop) - m->heard_us < ALIVE_US;
}

static int begin_removal(struct quorum *q, struct rpc_req *req, const struct master_row *t, struct err *e)
{
	struct store_member all[STORE_MEMBERS_MAX];
	size_t count = store_members(q->m->store, all);
	const struct store_member *m = quorum_member(all, count, t->member_id, NULL);
	int rc = 0;
	if (q->removal.req)
		rc = err_set(e, E_BUSY, "another master is being removed; try again in a moment");
	else if (is_only_voter(m, all, count))
		return begin_succession(q, req, all, count, e);
	else if (strcmp(t->fingerprint, q->m->node.identity.fingerprint) == 0)
		rc = err_set(e, E_INVALID,
			     "'%s' is the leader and cannot remove itself; run `dcos-node master "
			     "transfer` first",
			     t->name);
	else if (m && m->voter)
		rc = check_majority(q, m->id, e);
	if (rc != 0)
		return rc;
	q->removal = (struct removal){ .req = req, .id = t->member_id, .retires_server = retires_server(q, m) };
	(void)str_put(q->removal.fingerprint, sizeof(q->removal.fingerprint), str_of(t->fingerprint));
	quorum_step(q);
	return 0;
}

static void serve_remove(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct quorum *q = quorum_of(p);
	struct master_row target;
	struct err e = { 0 };
	if (!req)
		return;
	int rc = check_leads(q, &e);
	if (rc == 0)
		rc = find_target(q, payload, &target, &e);
	if (rc == 0)
		rc = begin_removal(q, req, &target, &e);
	if (rc != 0)
		rpc_fail(req, &e);
}

void api_removed(struct quorum *q, const struct err *e)
{
	struct rpc_req *req = q->removal.req;
	q->removal = (struct removal){ .req = NULL };
	if (req && e->code == 0)
		rpc_reply(req, STR(""));
	else if (req)
		rpc_fail(req, e);
}

/* ---- transfer ---- */

static void on_transferred(struct propose *p, struct str reply, const struct err *e)
{
	struct api_op *op = container_of(p, struct api_op, propose);
	struct master_row leader;
	struct err ignored;
	bool self;
	(void)reply;
	if (e->code != 0) {
		rpc_fail(op->req, e);
	} else {
		(void)quorum_leader(op->q, &leader, &self, &ignored);      /* if unknown yet, reply without a name */
		reply_message(op->req, dcos_MasterName_fields, &(dcos_MasterName){ .name = leader.name });
	}
	op_free(op);
}

static void serve_transfer(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct quorum *q = quorum_of(p);
	struct master_row target = { .member_id = 0 };
	struct err e = { 0 };
	if (!req)
		return;
	int rc = check_leads(q, &e);
	if (rc == 0 && payload.len > 0)
		rc = find_target(q, payload, &target, &e);
	if (rc == 0 && payload.len > 0 && target.member_id == store_member_id(q->m->store))
		rc = err_set(&e, E_CONFLICT, "'%s' leads already", target.name);
	struct api_op *op = rc == 0 ? op_new(q, req) : NULL;
	if (rc != 0)
		rpc_fail(req, &e);
	else if (op)
		store_transfer(q->m->store, target.member_id, TRANSFER_TIMEOUT_US, &op->propose, on_transferred);
}

/* ---- token ---- */

static void on_token(struct propose *p, struct str reply, const struct err *e)
{
	struct api_op *op = container_of(p, struct api_op, propose);
	(void)reply;
	if (e->code != 0)
		rpc_fail(op->req, e);
	else
		rpc_reply(op->req, buf_view(&op->reply));
	op_free(op);
}

static int begin_token(struct api_op *op, struct str payload, struct err *e)
{
	struct quorum *q = op->q;
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf b = BUF_INIT;
	tokens_Request in;
	tokens_Reply out = { 0 };
	if (pb_read(&a, tokens_Request_fields, payload, &in, e) != 0 || tokens_answer(q, &a, &in, &out, &b, e) != 0 ||
	    pb_write(tokens_Reply_fields, &out, &op->reply, e) != 0)
		return e->code;
	if (b.len > 0)
		store_propose(q->m->store, rec_Op_OP_MASTERS, buf_view(&b), TOKEN_TIMEOUT_US, &op->propose, on_token);
	else
		on_token(&op->propose, STR(""), e);
	return 0;
}

static void serve_token(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct quorum *q = quorum_of(p);
	struct err e = { 0 };
	if (!req)
		return;
	if (check_leads(q, &e) != 0) {
		rpc_fail(req, &e);
		return;
	}
	struct api_op *op = op_new(q, req);
	if (op && begin_token(op, payload, &e) != 0) {
		rpc_fail(req, &e);
		op_free(op);
	}
}

void api_fini(struct quorum *q)
{
	list_each_safe(&q->asks, it)
		op_free(list_entry(it, struct api_op, link));
}

const struct rpc_method quorum_rpc_methods[] = {
	{ dcos_Method_JOIN,            "join",            join_serve,         "rpc:join" },
	{ dcos_Method_MASTER_HELLO,    "master-hello",    links_serve_hello,  "rpc:quorum-write" },
	{ dcos_Method_MASTER_FRAME,    "master-frame",    links_serve_frame,  "rpc:state-write" },
	{ dcos_Method_MASTER_SECRETS,  "master-secrets",  join_serve_secrets, "rpc:state-read" },
	{ dcos_Method_MASTER_SUM_AT,   "master-sum-at",   sums_serve_at,      "rpc:state-read" },
	{ dcos_Method_MASTER_SUMS,     "master-sums",     sums_serve_report,  "rpc:state-write" },
	{ dcos_Method_MASTER_DIFFERS,  "master-differs",  sums_serve_differs, "rpc:state-write" },
	{ dcos_Method_MASTER_TROUBLE,  "master-trouble",  trouble_serve,      "rpc:quorum-write" },
	{ dcos_Method_MASTER_EXCLUDED, "master-excluded", excluded_serve,     "rpc:quorum-write" },
	{ dcos_Method_MASTER_MEMBERS,  "master-members",  serve_members,      "rpc:quorum-read" },
	{ dcos_Method_MASTER_REMOVE,   "master-remove",   serve_remove,       "rpc:quorum-write" },
	{ dcos_Method_MASTER_TRANSFER, "master-transfer", serve_transfer,     "rpc:quorum-write" },
	{ dcos_Method_MASTER_TOKEN,    "master-token",    serve_token,        "rpc:quorum-write" },
};
const size_t quorum_rpc_method_count = ARRAY_LEN(quorum_rpc_methods);
