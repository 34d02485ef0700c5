/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Records which agent's copies of some volumes count. The schedulers learn it only once it is
 * stored, and the job's holds last until then even if the job dies. A leader that never learns the
 * outcome has lost its leadership, and the next one reads it from the state.
 *
 * Homes and reservations take one command each. If only one of the two gets through, each volume
 * still has exactly one copy that counts, and another move brings them together.
 */
#include "roles/master/marathon/volumes.h"
#include "roles/master/storage/storage_int.h"

enum { OF_HOMES, OF_RESERVATIONS };

static bool reservation_of(struct storage_op *op, const volume_Volume *v, rec_Reservation *out)
{
	struct app_volume parts;
	if (!volume_dir_split(&op->call_arena, v->dir, &parts))
		return false;
	*out = (rec_Reservation){
		.id = parts.reservation,
		.app_id = volume_owner(&op->call_arena, v->name),
		.agent_id = op->call.agent_id,
		.role = parts.role,
		.has_proven = true,
		.proven = true,
	};
	return true;
}

static void commit_step(struct storage_op *op, int which, const struct err *e)
{
	for (size_t i = 0; e->code == 0 && i < op->call.volumes_count; i++) {
		const volume_Volume *v = &op->call.volumes[i];
		rec_Reservation row;
		bool reserved = reservation_of(op, v, &row);
		protection_moves(op->storage, v, op->call.agent_id);
		if (reserved && which == OF_RESERVATIONS)
			marathon_volumes_set(op->storage->master->marathon, &row);
		else if (!reserved && which == OF_HOMES)
			volume_index_set_home(
				&op->storage->index, v->name,
				&(volume_Home){ v->dir, op->call.agent_id, v->size_mb });
	}
	if (e->code != 0)
		op->proposal_err = *e;
	if (e->code == E_TIMEOUT) {
		/* It may still be applied, so the holds stay under this leader. */
		storage_op_end(op, e->text);
		return;
	}
	if (--op->proposing > 0)
		return;
	storage_op_answer(op, &(volume_Answer){ 0 }, &op->proposal_err);
	if (op->progress.done)
		storage_op_unlock(op);
}

static void commit_on_homes(struct propose *p, struct str reply UNUSED, const struct err *e)
{
	commit_step(container_of(p, struct storage_op, proposals[OF_HOMES]), OF_HOMES, e);
}

static void commit_on_reservations(struct propose *p, struct str reply UNUSED, const struct err *e)
{
	commit_step(container_of(p, struct storage_op, proposals[OF_RESERVATIONS]), OF_RESERVATIONS,
		    e);
}

/* Encodings of one message, joined, are the message with all their rows. */
static int encode(struct storage_op *op, const volume_Volume *v, struct buf *homes,
		  struct buf *reservations, struct err *e)
{
	char *to = op->call.agent_id;
	rec_Reservation row;
	if (!reservation_of(op, v, &row))
		return volume_index_write_home(homes, v->name,
					       &(volume_Home){ v->dir, to, v->size_mb }, e);
	rec_Reservations change = {
		.put = &row, .put_count = to != NULL, .removed = &row.id, .removed_count = !to
	};
	return pb_write(rec_Reservations_fields, &change, reservations, e);
}

int commit_start(struct storage_op *op, struct err *e)
{
	AUTO_BUF struct buf homes = BUF_INIT, reservations = BUF_INIT;
	struct store *store = op->storage->master->store;
	for (size_t i = 0; i < op->call.volumes_count; i++) {
		const volume_Volume *v = &op->call.volumes[i];
		if (map_find_c(&op->storage->index.holds, select_key(v)) != op)
			return err_set(e, E_CONFLICT, "the users of %s are not stopped", v->name);
		if (encode(op, v, &homes, &reservations, e) != 0)
			return e->code;
	}
	op->proposal_err.code = 0;
	op->proposing = (homes.len > 0) + (reservations.len > 0);
	if (homes.len > 0)
		store_propose(store, rec_Op_OP_KV, buf_view(&homes), STORE_TIMEOUT_US,
			      &op->proposals[OF_HOMES], commit_on_homes);
	if (reservations.len > 0)
		store_propose(store, rec_Op_OP_HOMES, buf_view(&reservations), STORE_TIMEOUT_US,
			      &op->proposals[OF_RESERVATIONS], commit_on_reservations);
	return 0;
}
