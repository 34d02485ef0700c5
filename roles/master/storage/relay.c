/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Passes one file or pass from a copier to another. Both directions work at once, with one piece
 * waiting between them:
 *
 *   sender --ask--> relay.piece --pass_on--> receiver
 */
#include "net/protobuf/pb_util.h"
#include "roles/master/storage/storage_int.h"

static void relay_step(struct storage_op *op);

static int read_piece(struct arena *a, struct str bytes, volume_Piece *out, struct err *e)
{
	if (pb_read(a, volume_Piece_fields, bytes, out, e) != 0)
		return e->code;
	return out->error ? err_set(e, out->code < 0 ? out->code : E_IO, "%s", out->error) : 0;
}

static int blame(struct storage_op *op, const char *agent_id, struct err *e)
{
	const char *host = agent_id, *ip;
	(void)mesos_agent_address(op->storage->master->mesos, agent_id, &host, &ip);
	return err_wrap(e, "server %s", host);
}

static void relay_go_on(struct storage_op *op, const char *agent_id, struct err e)
{
	if (e.code == 0) {
		relay_step(op);
		return;
	}
	(void)blame(op, agent_id, &e);
	storage_op_answer(op, NULL, &e);
}

static void relay_on_taken(struct rpc_call *c, struct str piece, const struct err *e)
{
	struct storage_op *op = container_of(c, struct storage_op, ask.call);
	op->ask.agent = NULL;
	buf_str(&op->relay.piece, piece);
	relay_go_on(op, op->call.agent_id, *e);
}

static void relay_on_passed(struct rpc_call *c, struct str bytes, const struct err *failure)
{
	struct storage_op *op = container_of(c, struct storage_op, pass_on.call);
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = *failure;
	volume_Piece piece;
	op->pass_on.agent = NULL;
	if (e.code == 0)
		(void)read_piece(&a, bytes, &piece, &e);
	relay_go_on(op, op->call.to_agent_id, e);
}

static int pass_on(struct storage_op *op, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	volume_Piece piece;
	if (read_piece(&a, buf_view(&op->relay.piece), &piece, e) != 0)
		return blame(op, op->call.agent_id, e);
	volume_Ask ask = { .session = op->call.to_session, .data = piece.data };
	buf_reset(&op->relay.piece);
	op->relay.ended = piece.end;
	op->relay.bytes += (int64_t)pb_bytes_view(piece.data).len;
	if (storage_op_ask(op, &op->pass_on, op->call.to_agent_id, &ask, relay_on_passed, e) != 0)
		return blame(op, op->call.to_agent_id, e);
	return 0;
}

static void relay_step(struct storage_op *op)
{
	const struct storage_relay *r = &op->relay;
	struct err e = { 0 };
	int rc = r->piece.len > 0 && !op->pass_on.agent ? pass_on(op, &e) : 0;
	if (rc == 0 && r->piece.len == 0 && !r->ended && !op->ask.agent &&
	    storage_op_ask(op, &op->ask, op->call.agent_id, op->call.ask, relay_on_taken, &e) != 0)
		rc = blame(op, op->call.agent_id, &e);
	if (rc != 0 || (r->ended && !op->pass_on.agent))
		storage_op_answer(op, &(volume_Answer){ .bytes = r->bytes }, &e);
}

void relay_start(struct storage_op *op)
{
	op->relay = (struct storage_relay){ .piece = BUF_INIT };
	relay_step(op);
}
