/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The life of an operation. It stays for some minutes after its end, so that its client learns the
 * outcome.
 *
 *   process started --BEGIN--> connected --END, exit or lost connection--> done --> freed
 */
#include <signal.h>
#include <sys/wait.h>

#include "net/base/log.h"
#include "proto/cluster.pb.h"
#include "roles/data/backup_history.h"
#include "roles/data/recovery_file.h"
#include "roles/master/marathon/volumes.h"
#include "roles/master/mesos/volumes.h"
#include "roles/master/metronome/metronome.h"
#include "roles/master/storage/storage_int.h"
#include "roles/node/rehearsal.h"
#include "store/features.h"

#define ASK_US       (20 * HOUR) /* enough for an upload; a hung one ends before the next day's */
#define IN_FLIGHT_US (5 * SEC)   /* for the last request of a client that has died */
#define QUEUED_MAX   (LIMIT_VOLUME_JOBS / 4) /* for the store of backups, with the one that has it */

static void storage_on_wake(struct loop_defer *d)
{
	struct master *m = container_of(d, struct storage, wake)->master;
	marathon_volumes_wake(m->marathon);
	metronome_ask_again(m->metronome);
}

void storage_wake_soon(struct storage *s)
{
	loop_defer(s->master->node.loop, &s->wake, storage_on_wake);
}

void storage_op_answer(struct storage_op *op, const volume_Answer *answer, const struct err *e)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct err why = *e;
	rpc_call_cancel(&op->ask.call);
	rpc_call_cancel(&op->pass_on.call);
	op->ask.agent = op->pass_on.agent = NULL;
	buf_fini(&op->relay.piece);
	if (!op->req)
		return;
	if (why.code == 0 && pb_write(volume_Answer_fields, answer, &bytes, &why) == 0)
		rpc_reply(MOVE(op->req), buf_view(&bytes));
	else
		rpc_fail(MOVE(op->req), &why);
}

/* A keeper relays its own copy. Each log waits for a base backup, and that for any other backup. */
static void note_progress(const struct storage_op *op, const volume_Ask *ask)
{
	const volume_Operation *o = op->operation;
	const bool saves = o->type == volume_Operation_Type_BACKUP_CREATE;
	const bool copies = o->type == volume_Operation_Type_KEEP_STANDBY &&
			    (ask->end || op->call.verb == volume_Call_Verb_RELAY);
	if (!(saves || copies) || (!ask->end && pb_bytes_view(ask->data).len == 0))
		return;
	const int64_t unix_us = loop_unix_us(op->storage->master->node.loop);
	map_each(&op->storage->protected, row) {
		struct protected_volume *p = row->value;
		const bool is_own = copies && cstr_eq(o->volume, row->key);
		for (size_t i = 0; i < ARRAY_LEN(p->firsts); i++)
			if (i == protect_Replica_Kind_STANDBY ? is_own : saves)
				first_copy_note_piece(&p->firsts[i], &p->replicas[i], ask->end,
						      unix_us);
	}
}

int storage_op_ask(struct storage_op *op, struct storage_ask *slot, const char *agent_id,
		   volume_Ask *ask, storage_ask_fn *done, struct err *e)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	struct rpc_peer *agent = mesos_volumes_peer(op->storage->master->mesos, agent_id);
	if (!agent || !ask)
		return err_set(e, E_CLOSED, "it is not connected; see `dcos status`");
	ask->job = op->progress.id;
	ask->of_keeper = storage_op_is_keeper(op->operation);
	if (pb_write(volume_Ask_fields, ask, &bytes, e) != 0)
		return e->code;
	(void)map_put_c(&op->agents, agent_id, op);
	note_progress(op, ask);
	slot->agent = agent;
	rpc_call_start(agent, &slot->call, dcos_Method_VOLUME_ASK, buf_view(&bytes),
		       ask->patience_us > 0 ? ask->patience_us : ASK_US, done);
	return 0;
}

void storage_op_transfer(struct storage_op *op)
{
	if (!op->client || !op->req || op->call.verb != volume_Call_Verb_TRANSFER)
		return;
	struct http_req *r = MOVE(op->client);
	volume_Answer answer = { .data = pb_bytes_put(&op->call_arena, r->body) };
	r->gone = NULL;
	http_reply(r, 200, "application/octet-stream", pb_bytes_view(op->call.data));
	storage_op_answer(op, &answer, &(struct err){ 0 });
}

/* A proxy may have broken the lifeline off. Then the client goes on asking. */
static bool has_left(const struct storage_op *op)
{
	const int64_t now_us = loop_now_us(op->storage->master->node.loop);
	return op->left_us != 0 && op->followed_us < op->left_us + IN_FLIGHT_US &&
	       now_us - op->followed_us > ABANDONED_US;
}

void storage_op_check_client(struct storage_op *op)
{
	static const struct err left = { E_CLOSED, "the client has left" };
	if (op->lifeline) /* proxies close a silent response */
		(void)http_stream_write(op->lifeline, "\n", 1);
	else if (op->req && op->call.verb == volume_Call_Verb_TRANSFER && has_left(op))
		storage_op_answer(op, NULL, &left);
}

/* Returns whether there were any. */
static bool remove_own(struct map *owners, const struct storage_op *op)
{
	size_t before = map_count(owners);
	map_each(owners, row)
		if (row->value == op)
			(void)map_remove_c(owners, row->key);
	return map_count(owners) < before;
}

void storage_op_resume(struct storage_op *op)
{
	op->takes_over_us = 0;
	if (unrestored_load(op->storage))
		storage_wake_soon(op->storage);
	if (remove_own(&op->storage->index.holds, op))
		storage_wake_soon(op->storage);
}

/* An agent that has lost its connection closes them by itself. */
static void close_copiers(struct storage_op *op)
{
	volume_Ask ask = { .verb = volume_Ask_Verb_CLOSE, .job = op->progress.id };
	/* A backup closes after each project, and changes no volume. Its agents report at its end. */
	ask.background =
		!op->progress.done && op->operation->type == volume_Operation_Type_BACKUP_CREATE;
	map_each(&op->agents, row) {
		if (row->value || !ask.background)
			volume_index_tell(&op->storage->index, row->key, &ask);
		row->value = NULL;
	}
	if (!ask.background)
		map_clear(&op->agents);
}

void storage_op_unlock(struct storage_op *op)
{
	if (op->proposing > 0)
		return; /* no task may start until it is known which copy counts; see commit.c */
	storage_op_resume(op);
	if (remove_own(&op->storage->locks, op))
		storage_wake_soon(op->storage);
	close_copiers(op);
	job_claims_unlock(op);
}

void storage_op_end(struct storage_op *op, const char *error)
{
	static const struct err ended = { E_CLOSED, "the operation has ended" };
	if (op->progress.done)
		return;
	if (error)
		LOG(WARN, "volume operation failed", "id=%s error=\"%s\"", op->progress.id, error);
	op->progress.done = true;
	op->progress.error = arena_strdup(&op->arena, error);
	op->ended_us = loop_now_us(op->storage->master->node.loop);
	op->peer = NULL;
	storage_op_answer(op, NULL, &ended);
	if (op->client) {
		op->client->gone = NULL;
		http_reply_message(MOVE(op->client), 409, "%s", error ? error : ended.text);
	}
	if (op->lifeline) {
		op->lifeline->gone = NULL;
		http_stream_end(MOVE(op->lifeline));
	}
	storage_op_unlock(op);
}

void storage_op_kill(struct storage_op *op, const char *error)
{
	storage_op_end(op, error);
	if (op->running)
		(void)kill(op->child.pid, SIGKILL);
}

void storage_op_free(struct storage_op *op)
{
	for (size_t i = 0; i < ARRAY_LEN(op->proposals); i++)
		propose_cancel(&op->proposals[i]);
	op->proposing = 0;
	storage_op_kill(op,
			"the leading master has changed; look at `dcos volume list` and try again");
	storage_op_unlock(op);
	if (op->running)
		child_forget(&op->child);
	(void)map_remove_c(&op->storage->operations, op->progress.id);
	map_fini(&op->agents);
	arena_fini(&op->call_arena);
	arena_fini(&op->arena);
	free(op);
}

static void storage_op_on_exit(struct child *c, int wait_status)
{
	struct storage_op *op = container_of(c, struct storage_op, child);
	op->running = false;
	if (WIFSIGNALED(wait_status))
		LOG(WARN, "the process of a volume operation was killed", "id=%s signal=%d",
		    op->progress.id, WTERMSIG(wait_status));
	storage_op_end(op, "its process on the master has ended early; try again");
}

static int start_process(struct storage_op *op, struct err *e)
{
	struct master *m = op->storage->master;
	char *address = arena_printf(&op->arena, "%s:%u", m->node.ip, m->config.rpc_port);
	char *argv[] = { "dcos-node", "master-job",    m->config.common.state_dir,
			 address,     op->progress.id, NULL };
	struct child_spec spec = CHILD_SPEC_INIT;
	spec.argv = argv;
	spec.stderr_fd = STDERR_FILENO;
	spec.pdeathsig = SIGKILL;
	op->running = child_start(m->node.loop, &op->child, &spec, storage_op_on_exit, e) == 0;
	return op->running ? 0 : e->code;
}

/* Any store that a rehearsal can name may be a mount of the original cluster's. */
static int check_rehearsal(const struct storage *s, const volume_Operation *o, struct err *e)
{
	const bool writes = o->type == volume_Operation_Type_BACKUP_CREATE ||
			    o->type == volume_Operation_Type_BACKUP_SCHEDULE ||
			    o->type == volume_Operation_Type_SAVE_RELEASES ||
			    o->type == volume_Operation_Type_MAKE_ROOM ||
			    o->type == volume_Operation_Type_BACKUP_REMOVE;
	return writes ? rehearsal_forbids(&s->master->node, "only reads backups", e) : 0;
}

/* 0.6.0 would send restic the masked address. */
static int check_password(const struct storage *s, const volume_Operation *o, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	if (!o->restic || cstr_eq(o->restic, recovery_file_masked(&a, o->restic)))
		return 0;
	return store_use_feature(s->master->store, 8, "a sealed password of the repository", e);
}

/* 0.6.0 would make none of those backups, and say nothing. */
static int check_own_schedule(const struct storage *s, const volume_Operation *o, struct err *e)
{
	return o->type == volume_Operation_Type_BACKUP_SCHEDULE && o->project
		       ? store_use_feature(s->master->store, 8, "a project's own backups", e)
		       : 0;
}

bool storage_op_is_keeper(const volume_Operation *o)
{
	return o->type == volume_Operation_Type_KEEP_STANDBY ||
	       o->type == volume_Operation_Type_KEEP_LOG ||
	       o->type == volume_Operation_Type_KEEP_FOLLOWERS;
}

bool storage_op_is_urgent(const volume_Operation *o)
{
	return storage_op_is_keeper(o) || o->type == volume_Operation_Type_TAKEOVER ||
	       o->type == volume_Operation_Type_CANCEL ||
	       o->type == volume_Operation_Type_BACKUP_CANCEL;
}

static int check_room(const struct storage *s, const volume_Operation *next, struct err *e)
{
	size_t running = 0, queued = 0;
	map_each(&s->operations, row) {
		const struct storage_op *op = row->value;
		queued += !op->progress.done && job_claims_need_store(op->operation);
		running += op->running && !storage_op_is_keeper(op->operation);
	}
	/* The leader repeats its own orders, so those do not queue. */
	const bool queues = job_claims_need_store(next) && job_claims_store_is_busy(s);
	const bool is_own =
		next->type == volume_Operation_Type_BACKUP_CREATE &&
		(next->scheduled || next->volume || (next->sources_count > 0 && !next->project));
	if (queues && is_own)
		return err_set(e, E_CONFLICT,
			       "a backup is being made or verified; try again when it is done");
	if (queues && queued >= QUEUED_MAX)
		return err_set(e, E_CONFLICT,
			       "%d backups are being made, verified or removed, or wait for that, "
			       "which is the most; try again when one has ended",
			       QUEUED_MAX);
	if (running >= LIMIT_VOLUME_JOBS && !job_claims_need_store(next) &&
	    !storage_op_is_urgent(next))
		return err_set(e, E_CONFLICT,
			       "at most %d operations on volumes run at a time; try again when one "
			       "has ended",
			       LIMIT_VOLUME_JOBS);
	return 0;
}

int storage_op_start_step(struct storage *s, const volume_Operation *operation, const char *uid,
			  const struct claim *claim, struct storage_op **out, struct err *e)
{
	if (!s->index.loaded ||
	    (storage_op_is_urgent(operation) && !s->master->marathon->client.registered))
		return err_set(e, E_BUSY,
			       "the leading master is still starting; try again in a moment");
	if (check_rehearsal(s, operation, e) != 0 || check_password(s, operation, e) != 0 ||
	    check_own_schedule(s, operation, e) != 0 ||
	    (!claim && check_room(s, operation, e) != 0))
		return e->code;
	struct storage_op *op = xcalloc(1, sizeof(*op));
	*op = (struct storage_op){ .storage = s,
				   .arena = ARENA_INIT_LASTING,
				   .call_arena = ARENA_INIT };
	op->begun_us = loop_now_us(s->master->node.loop);
	op->uid = arena_strdup(&op->arena, uid);
	op->inherited = claim ? arena_strdup(&op->arena, claim->work) : NULL;
	op->progress.id = arena_alloc(&op->arena, 37);
	rnd_uuid4(op->progress.id);
	op->operation = PB_DUP(&op->arena, volume_Operation, operation, e);
	if (!op->operation || start_process(op, e) != 0) {
		storage_op_end(op, e->text);
		storage_op_free(op);
		return e->code;
	}
	if (operation->type != volume_Operation_Type_CHECK_IMAGES)
		LOG(INFO, "volume operation begins", "id=%s type=%s", op->progress.id,
		    volume_Operation_Type_name(operation->type));
	(void)map_put_c(&s->operations, op->progress.id, op);
	job_claims_ask_store(op, &(volume_Answer){ 0 });
	*out = op;
	return 0;
}

int storage_op_start(struct storage *s, const volume_Operation *operation, const char *uid,
		     struct storage_op **out, struct err *e)
{
	return storage_op_start_step(s, operation, uid, NULL, out, e);
}
