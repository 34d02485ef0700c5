/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The replicated state machine: applies committed log entries through the table of commands. All
 * entries of one call, and the new applied index, share one LMDB transaction. A rejected command
 * must leave no changes, so after a rejection the batch restarts with a nested transaction per
 * command. (Each costs LMDB a 2 MiB page list, so the first attempt avoids them.) Rejection may
 * depend only on the state and the command. Local errors (disk, corruption, a newer format) are not
 * results of a command; they fail the call.
 *
 * Envelope: version u8 | op u32 | unix_us i64 | client u64 | serial u64 | payload, little-endian.
 */
#include "store/state_int.h"

#include "net/protobuf/pb_util.h"
#include "store/migrate.h"
#include "proto/records.pb.h"

#define ENVELOPE_VERSION 1
#define REPLY_MAX ((size_t)(1 * MIB))
/* Only address space. Large, because growing must wait for readers such as a long checkpoint. */
#define MAP_BYTES ((size_t)(64 * GIB))

const struct kv_table *const fsm_tables[] = { &fsm_meta_table, &once_table, &once_age_table, &feed_table, NULL };

/* ---- envelope ---- */

void envelope_write(const struct envelope *v, uint8_t out[ENVELOPE_BYTES])
{
	out[0] = ENVELOPE_VERSION;
	memcpy(out + 1, &v->op, sizeof(v->op));
	memcpy(out + 5, &v->unix_us, sizeof(v->unix_us));
	memcpy(out + 13, &v->client, sizeof(v->client));
	memcpy(out + 21, &v->serial, sizeof(v->serial));
}

/* E_MALFORMED, E_NEWER */
static int envelope_read(struct str data, struct envelope *out, struct err *e)
{
	if (data.len < ENVELOPE_BYTES)
		return err_set(e, E_MALFORMED, "a command of %zu bytes is too short", data.len);
	if ((uint8_t)data.p[0] > ENVELOPE_VERSION)
		return err_set(e, E_NEWER, "the log holds a command of version %u, this dcos-node reads up to %u; start the newer one",
			       (uint8_t)data.p[0], ENVELOPE_VERSION);
	memcpy(&out->op, data.p + 1, sizeof(out->op));
	memcpy(&out->unix_us, data.p + 5, sizeof(out->unix_us));
	memcpy(&out->client, data.p + 13, sizeof(out->client));
	memcpy(&out->serial, data.p + 21, sizeof(out->serial));
	out->payload = str_from(data, ENVELOPE_BYTES);
	return 0;
}

static int bring_up(struct kv_txn *txn, void *arg, struct err *e)
{
	const struct fsm_meta *meta = arg;
	int rc = migrate_up(txn, meta->format, e);
	return rc == 0 ? fsm_put_format(txn, STATE_FORMAT, e) : rc;
}

int fsm_reload(struct fsm *f, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	int rc = kv_begin(f->kv, false, &txn, e);
	if (rc == 0)
		rc = fsm_read_meta(txn, &f->meta, e);
	if (rc != 0 || f->meta.format == STATE_FORMAT)
		return rc;
	kv_abort(MOVE(txn));
	rc = kv_update(f->kv, bring_up, &f->meta, e);
	if (rc == 0)
		f->meta.format = STATE_FORMAT;
	return rc;
}

static int begin_empty(struct kv_txn *txn, void *arg, struct err *e)
{
	(void)arg;
	return fsm_put_format(txn, STATE_FORMAT, e);
}

int fsm_open_kv(const char *dir, const struct kv_table *const *tables, struct kv **out, struct err *e)
{
	struct kv_options o = { .durable = false, .map_bytes = MAP_BYTES, .tables = tables };
	return kv_open(dir, &o, out, e);
}

int fsm_open(struct fsm *f, const char *dir, const struct kv_table *const *tables, struct err *e)
{
	int rc = fsm_open_kv(dir, tables, &f->kv, e);
	if (rc != 0)
		return rc;
	buf_init(&f->meta.config, CONFIG_MAX);
	arena_init(&f->arena, ARENA_MAX_DEFAULT);
	buf_init(&f->reply, REPLY_MAX);
	rc = fsm_reload(f, e);
	return rc == 0 && f->meta.index == 0 ? kv_update(f->kv, begin_empty, NULL, e) : rc;
}

void fsm_close(struct fsm *f)
{
	kv_close(MOVE(f->kv));
	buf_fini(&f->meta.config);
	arena_fini(&f->arena);
	buf_fini(&f->reply);
}

/* OP_META_INIT: the first leader sets the cluster ID; later calls change nothing. */
static int meta_init(struct kv_txn *txn, struct str payload, const struct op_ctx *ctx, struct buf *reply, struct err *e)
{
	rec_MetaInit m = rec_MetaInit_init_zero;
	int rc = pb_read(ctx->arena, rec_MetaInit_fields, payload, &m, e);
	if (rc != 0)
		return rc;
	if (!m.cluster_id || !m.cluster_id[0] || strlen(m.cluster_id) >= sizeof(((struct fsm_meta *)0)->cluster_id))
		return err_set(e, E_INVALID, "a cluster id must have 1 to 63 characters");
	(void)reply;
	return fsm_put_cluster_id(txn, m.cluster_id, e);
}

static int add_feature(struct kv_txn *txn, struct str payload, const struct op_ctx *ctx, struct buf *reply, struct err *e)
{
	(void)ctx, (void)reply;
	return fsm_put_feature(txn, payload, e);
}

const struct op_row fsm_ops[2] = {
	/* number            name         level  apply */
	{ rec_Op_OP_META_INIT, "META_INIT", 1,     meta_init },
	{ rec_Op_OP_FEATURE,   "FEATURE",   4,     add_feature },
};

/* ---- applying ---- */

#define APPLY_NESTED 1                   /* a command was rejected: retry with nested transactions */

struct fsm_batch {
	struct fsm *fsm;
	struct arena *arena;         /* for the results */
	struct fsm_item *items;
	size_t count;
	bool nest;
};

static const struct op_slot *find_op(const struct fsm *f, uint32_t number)
{
	for (size_t i = 0; i < f->op_count; i++)
		if (f->ops[i].row->number == number)
			return &f->ops[i];
	return NULL;
}

/* Whether the error is local to this machine rather than a result of the command. */
static bool is_local(int code)
{
	return code == E_IO || code == E_CORRUPT || code == E_NEWER || code == E_NOSPACE;
}

/*
 * Apply a command unless it is a client's retry of an applied one. *answer is the client's result.
 */
static int apply_row(const struct op_slot *slot, struct kv_txn *txn, const struct envelope *env, const struct op_ctx *ctx,
		     struct buf *reply, struct err *answer, struct err *e)
{
	int rc = env->client != 0 ? once_find(txn, env, reply, answer, e) : E_NOTFOUND;
	if (rc != E_NOTFOUND)
		return rc;
	e->code = 0;
	kv_feed(txn, &feed_table, ctx->index);
	rc = slot->row->apply(txn, env->payload, ctx, reply, answer);
	if (kv_map_full(txn))
		return err_set(e, E_NOSPACE, "the map is full");
	if (rc == 0)
		answer->code = 0;           /* discard errors that apply has handled */
	else if (is_local(rc))
		*e = *answer;
	if (rc == 0 && env->client != 0)
		rc = once_note(txn, env, ctx->index, buf_view(reply), answer, e);
	return rc;
}

/* Returns 0 if the command was applied, or was rejected with *answer. */
static int apply_command(const struct fsm_batch *b, struct kv_txn *txn, struct fsm_item *item, struct err *answer, struct err *e)
{
	struct envelope env;
	int rc = envelope_read(item->entry.data, &env, e);
	if (rc == E_NEWER)
		return rc;
	if (rc != 0) {
		*answer = *e;           /* deterministic, so reject it rather than fail */
		return 0;
	}
	const struct op_slot *slot = find_op(b->fsm, env.op);
	if (!slot)
		return err_set(e, E_NEWER, "the log holds command %u (entry %llu), which this dcos-node does not know; start the newer one",
			       env.op, (unsigned long long)item->entry.index);
	struct kv_txn *nested = NULL;
	if (b->nest && kv_nest(txn, &nested, e) != 0)
		return e->code;
	struct op_ctx ctx = { item->entry.index, env.unix_us, slot->arg, &b->fsm->arena };
	arena_reset(ctx.arena);
	rc = apply_row(slot, nested ? nested : txn, &env, &ctx, &b->fsm->reply, answer, e);
	if (rc == 0)
		return nested ? kv_commit(nested, e) : 0;
	kv_abort(nested);
	buf_reset(&b->fsm->reply);
	if (is_local(rc)) {
		(void)err_wrap(e, "apply %s, entry %llu", slot->row->name, (unsigned long long)item->entry.index);
		return rc;
	}
	if (!b->nest)
		return APPLY_NESTED;
	return env.client != 0 && rc != ONCE_LATER ? once_note(txn, &env, item->entry.index, STR(""), answer, e) : 0;
}

static void take_answer(const struct fsm_batch *b, struct fsm_item *item, const struct err *answer)
{
	struct str reply = buf_view(&b->fsm->reply);
	struct err *err = answer->code != 0 ? arena_new(b->arena, struct err) : NULL;
	if (err)
		*err = *answer;
	item->err = err;
	item->reply = reply.len > 0 ? str_n(arena_str(b->arena, reply), reply.len) : STR("");
}

static int apply_batch(struct kv_txn *txn, void *arg, struct err *e)
{
	struct fsm_batch *b = arg;
	int rc = 0;
	for (size_t i = 0; rc == 0 && i < b->count; i++) {
		struct fsm_item *item = &b->items[i];
		struct err answer;
		answer.code = 0;
		buf_reset(&b->fsm->reply);
		if (item->entry.type == ENTRY_COMMAND)
			rc = apply_command(b, txn, item, &answer, e);
		else if (item->entry.type == ENTRY_CHANGE)
			rc = fsm_put_config(txn, &item->entry, e);
		if (rc == 0)
			rc = feed_trim(txn, item->entry.index, e);
		take_answer(b, item, &answer);
	}
	if (rc != 0)
		return rc;
	const struct log_entry *last = &b->items[b->count - 1].entry;
	return fsm_put_applied(txn, last->index, last->term, e);
}

int fsm_apply(struct fsm *f, struct arena *a, struct fsm_item *items, size_t count, struct err *e)
{
	struct fsm_batch batch = { .fsm = f, .arena = a, .items = items, .count = count };
	assert(count > 0);
	assert(items[0].entry.index == f->meta.index + 1);
	int rc = kv_update(f->kv, apply_batch, &batch, e);
	batch.nest = rc == APPLY_NESTED;
	if (batch.nest)
		rc = kv_update(f->kv, apply_batch, &batch, e);
	if (rc != 0)
		return rc;
	rc = fsm_reload(f, e);
	assert(rc != 0 || f->meta.index == items[count - 1].entry.index);
	return rc;
}
