/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The public interface of the replicated state: registers tables and commands, queues proposals and
 * applies committed entries. The proposals of one loop iteration are submitted together from a
 * hook.
 */
#include "store/state_int.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "net/base/log.h"
#include "net/base/time.h"
#include "net/limits.h"
#include "net/protobuf/pb_util.h"
#include "proto/records.pb.h"
#include "store/cluster_id.h"

#define STATE_RESERVE_BYTES ((uint64_t)(2 * LIMIT_OP_BYTES))   /* the largest command, in the log and in LMDB */
#define AHEAD_BYTES (32 * MIB)           /* allocated beyond the end of the LMDB file */
#define CHECKPOINT_BYTES ((uint64_t)(64 * MIB))
#define TRAILING 8192                    /* entries kept before a checkpoint */
#define ELECTION_MS 1000
#define HEARTBEAT_MS 100
#define APPLY_MAX 1024                   /* entries in one LMDB transaction */
#define REPLAY_MAX 256                   /* entries replayed per loop iteration */
#define APPLY_RETRY_US SEC
#define NAME_TIMEOUT_US (10 * SEC)
#define NAME_RETRY_US SEC

/* ---- commands ---- */

static const struct op_row *find_row(const struct store *s, uint32_t op)
{
	for (size_t i = 0; i < s->op_count; i++)
		if (s->ops[i].row->number == op)
			return s->ops[i].row;
	return NULL;
}

/*
 * Keep the last free space for commands in progress. An accepted command must be applied, and one
 * that fits into the preallocated log but not into LMDB would block itself and its proposer.
 */
static int check_room(struct store *s, struct err *e)
{
	if (s->room_us != loop_now_us(s->loop))          /* check once per loop iteration */
		s->room = s->disk->room(s->disk->ctx, s->dir);
	s->room_us = loop_now_us(s->loop);
	int64_t room = s->room;
	if (room < 0 || room >= (int64_t)STATE_RESERVE_BYTES)
		return 0;               /* if unknown, the write reports a full disk */
	return err_set(e, E_NOSPACE,
		       "less than %d MiB are free on the disk of '%s'; changes are refused until "
		       "space is freed",
		       (int)(STATE_RESERVE_BYTES / MIB), s->dir);
}

/*
 * Return the space that the LMDB file owns beyond its end, and with `refill` allocate more. No
 * other writer can take that or the log's segment, so the app that fills a disk can still be stopped.
 */
static int64_t bytes_ahead(const struct store *s, bool refill)
{
	AUTO_FREE char *path = xasprintf("%s/kv/data.mdb", s->dir);
	AUTO_FD int fd = s->disk == &disk_real ? open(path, O_WRONLY | O_CLOEXEC) : -1;
	struct stat st;
	if (fd < 0 || fstat(fd, &st) != 0)
		return 0;
	const int64_t ahead = st.st_blocks * 512 - st.st_size;
	if (refill && ahead < AHEAD_BYTES - MIB)
		(void)fallocate(fd, FALLOC_FL_KEEP_SIZE, st.st_size, AHEAD_BYTES);       /* best effort */
	return ahead;
}

static void refill_reserve(struct store *s)
{
	if (loop_now_us(s->loop) < s->refill_us)
		return;
	s->refill_us = loop_now_us(s->loop) + SEC;
	(void)bytes_ahead(s, s->disk->room(s->disk->ctx, s->dir) > 8 * AHEAD_BYTES);
}

static int check_command(struct store *s, uint32_t op, size_t payload_bytes, struct err *e)
{
	const struct op_row *row = find_row(s, op);
	assert(row);                    /* commands are registered before they are proposed */
	if (s->stopped.code != 0)
		return err_set(e, E_IO, "%s", s->stopped.text);
	if (!s->started || !raft_io_leads(s))
		return err_set(e, E_NOTLEADER, "this master does not lead");
	if (payload_bytes > LIMIT_OP_BYTES)
		return err_set(e, E_TOOBIG, "a change of %zu bytes is over the limit of %d", payload_bytes, LIMIT_OP_BYTES);
	if (row->feature_level > s->feature_level)
		return err_set(e, E_UNSUPPORTED, "%s has to wait until every master runs the newer version", row->name);
	if (s->full.code != 0)
		return err_set(e, s->full.code, "%s", s->full.text);
	if (check_room(s, &s->tight) == 0 || bytes_ahead(s, false) >= (int64_t)STATE_RESERVE_BYTES)
		return 0;
	return err_set(e, E_NOSPACE, "%s", s->tight.text);
}

static struct log_command *enqueue(struct store *s, const struct envelope *v)
{
	struct log_command *c = command_with_room(&s->commands, ENVELOPE_BYTES + v->payload.len, ENTRY_COMMAND);
	envelope_write(v, c->data);
	if (v->payload.len > 0)
		memcpy(c->data + ENVELOPE_BYTES, v->payload.p, v->payload.len);
	list_push(&s->queue, &c->link);
	state_come_again(s);
	return c;
}

bool store_has_feature(struct store *s, uint32_t level, const char *name)
{
	AUTO_FREE char *line = xasprintf("%u %s", level, name);
	AUTO_TXN struct kv_txn *txn = NULL;
	struct err e = { 0 };
	struct str list;
	return store_read(s, &txn, &e) == 0 && fsm_get_features(txn, &list, &e) == 0 && features_have(list, str_of(line));
}

int store_use_feature(struct store *s, uint32_t level, const char *name, struct err *e)
{
	AUTO_FREE char *line = xasprintf("%u %s", level, name);
	AUTO_TXN struct kv_txn *txn = NULL;
	struct str list;
	if (level > s->feature_level)
		return err_set(e, E_UNSUPPORTED, "a master runs an older version, which lacks %s; upgrade all masters first", name);
	int rc = store_read(s, &txn, e);
	if (rc == 0)
		rc = fsm_get_features(txn, &list, e);
	if (rc != 0 || features_have(list, str_of(line)))
		return rc;
	struct envelope v = { .op = rec_Op_OP_FEATURE, .unix_us = loop_unix_us(s->loop), .payload = str_of(line) };
	rc = check_command(s, v.op, v.payload.len, e);
	if (rc == 0)
		enqueue(s, &v)->forget = true;
	return rc;
}

static struct log_command *propose(struct store *s, const struct envelope *v)
{
	const struct op_row *row = find_row(s, v->op);
	struct err e = { 0 };
	int rc = check_command(s, v->op, v->payload.len, &e);
	if (rc == 0 && row->feature_level > FEATURE_LEVEL_PREVIOUS)
		rc = store_use_feature(s, row->feature_level, row->name, &e);
	if (rc == 0)
		return enqueue(s, v);
	struct log_command *refused = command_new(&s->commands, STR(""), ENTRY_COMMAND);
	state_refuse(s, refused, &e);
	return refused;
}

void store_propose(struct store *s, uint32_t op, struct str payload, int64_t timeout_us, struct propose *p,
		   void (*done)(struct propose *p, struct str reply, const struct err *e))
{
	store_propose_once(s, op, payload, 0, 0, timeout_us, p, done);
}

void store_propose_once(struct store *s, uint32_t op, struct str payload, uint64_t client, uint64_t serial, int64_t timeout_us,
			struct propose *p, void (*done)(struct propose *p, struct str reply, const struct err *e))
{
	struct envelope v = { op, loop_unix_us(s->loop), client, serial, payload };
	state_await(s, propose(s, &v), timeout_us, p, done);
}

void store_propose_forget(struct store *s, uint32_t op, struct str payload)
{
	struct envelope v = { .op = op, .unix_us = loop_unix_us(s->loop), .payload = payload };
	propose(s, &v)->forget = true;
}

/* ---- applying ---- */

static void tell_applied(struct store *s)
{
	state_tell_applied(s);
	raft_io_told(s);
}

static void apply(struct store *s);

static void retry_apply(struct loop_timer *t)
{
	apply(container_of(t, struct store, retry));
}

static void apply_failed(struct store *s, const struct err *e)
{
	if (e->code != E_NOSPACE && e->code != E_BUSY) {
		state_stop(s, e);
		return;
	}
	if (s->full.code == 0)
		LOG(WARN, "state waits", "dir=%s error=\"%s\"", s->dir, e->text);
	s->full = *e;
	loop_timer_start(s->loop, &s->retry, APPLY_RETRY_US, retry_apply);
}

/*
 * Apply entries and answer their proposers. cmds is NULL if the entries were read from the log and
 * so have no proposers.
 */
static int apply_items(struct store *s, struct arena *a, struct fsm_item *items, struct log_command *const *cmds, size_t n)
{
	static const struct err fine;
	struct err e = { 0 };
	int rc = fsm_apply(&s->fsm, a, items, n, &e);
	if (rc != 0) {
		apply_failed(s, &e);
		return rc;
	}
	s->full.code = 0;
	refill_reserve(s);
	if (s->fsm.meta.index == s->sum_at)
		snap_sum(s);
	for (size_t i = 0; i < n; i++) {
		raft_io_applied(s, items[i].entry.index, items[i].entry.type);
		if (cmds)
			command_answer(cmds[i], items[i].reply, items[i].err ? items[i].err : &fine);
	}
	return 0;
}

/*
 * Apply the next committed entries in the window. Returns false if there are none or applying
 * failed.
 */
static bool apply_window(struct store *s)
{
	uint64_t first = s->fsm.meta.index + 1;
	size_t n = 0, max = (size_t)MIN(sums_limit(s) - s->fsm.meta.index, (uint64_t)APPLY_MAX);
	struct fsm_item *items = arena_array(&s->batch, struct fsm_item, max);
	struct log_command **cmds = arena_array(&s->batch, struct log_command *, max);
	for (; n < max && window_at(&s->window, first + n); n++) {
		struct log_command *c = cmds[n] = command_ref(window_at(&s->window, first + n));
		items[n].entry = (struct log_entry){ c->index, c->term, c->type, str_n((const char *)c->data, c->len) };
	}
	bool done = n > 0 && apply_items(s, &s->batch, items, cmds, n) == 0;
	for (size_t i = 0; i < n; i++)
		command_unref(cmds[i]);
	arena_reset(&s->batch);
	return done;
}

static bool may_apply(const struct store *s)
{
	return s->stopped.code == 0 && s->fsm.meta.index < s->commit && !raft_io_installing(s);
}

/* Apply committed entries from the window, or start reading them from the log. */
static void apply(struct store *s)
{
	bool any = false;
	if (s->applying)                /* reentered from a callback; the outer loop continues */
		return;
	s->applying = true;
	while (may_apply(s) && apply_window(s))
		any = true;
	s->applying = false;
	if (may_apply(s) && !window_at(&s->window, s->fsm.meta.index + 1))
		raft_io_read(s, s->fsm.meta.index + 1, s->commit);
	if (any)
		tell_applied(s);
}

static void replay_end(struct store *s)
{
	buf_fini(&s->replayed);
	raft_io_read_done(s);
	if (s->full.code == 0)
		apply(s);
}

/*
 * Apply one piece per loop iteration, so that a member far behind still votes and receives frames.
 */
static void replay_piece(struct loop_timer *t)
{
	struct store *s = container_of(t, struct store, replay);
	struct str rest = str_from(buf_view(&s->replayed), s->replayed_at);
	struct fsm_item *items = arena_array(&s->batch, struct fsm_item, REPLAY_MAX);
	struct log_entry entry;
	size_t n = 0;
	for (struct str next = rest; may_apply(s) && n < REPLAY_MAX && log_record_next(&next, &entry) && entry.index <= sums_limit(s); rest = next)
		if (entry.index == s->fsm.meta.index + 1 + n)
			items[n++].entry = entry;
	s->replayed_at = s->replayed.len - rest.len;
	bool done = n > 0 && apply_items(s, &s->batch, items, NULL, n) == 0;
	arena_reset(&s->batch);
	if (!done) {
		replay_end(s);
		return;
	}
	tell_applied(s);
	loop_timer_start(s->loop, t, 0, replay_piece);
}

/* Apply records from the log. */
static void replay(struct store *s, struct buf *records)
{
	s->replayed = *records;
	*records = (struct buf)BUF_INIT;
	s->replayed_at = 0;
	replay_piece(&s->replay);
}

/* ---- turns ---- */

static void name_cluster_again(struct loop_timer *t)
{
	container_of(container_of(t, struct propose, timer), struct store, init)->init_proposed = false;
}

static void cluster_named(struct propose *p, struct str reply, const struct err *e)
{
	struct store *s = container_of(p, struct store, init);
	(void)reply;
	if (e->code == 0)
		return;
	LOG(WARN, "cluster not named yet", "error=\"%s\"", e->text);
	loop_timer_start(s->loop, &p->timer, NAME_RETRY_US, name_cluster_again);
}

/* The first leader sets the cluster ID with an ordinary command. */
static void name_cluster(struct store *s)
{
	AUTO_BUF struct buf b = BUF_INIT;
	char id[37];
	struct err e = { 0 };
	cluster_id_make(id);
	rec_MetaInit m = rec_MetaInit_init_zero;
	m.cluster_id = id;
	m.has_unix_us = true;
	m.unix_us = loop_unix_us(s->loop);
	(void)pb_write(rec_MetaInit_fields, &m, &b, &e);      /* cannot fail: a few bytes, no limit */
	s->init_proposed = true;
	store_propose(s, rec_Op_OP_META_INIT, buf_view(&b), NAME_TIMEOUT_US, &s->init, cluster_named);
}

/* `dcos-node upgrade` reads the copy, also while the master is down. */
static void copy_features(struct store *s)
{
	AUTO_FREE char *path = xasprintf("%s/" FEATURES_FILE, s->dir);
	AUTO_TXN struct kv_txn *txn = NULL;
	struct str list;
	struct err e = { 0 };
	s->features_copied = s->fsm.meta.features_bytes;
	if (store_read(s, &txn, &e) != 0 || fsm_get_features(txn, &list, &e) != 0 ||
	    disk_write_file(s->disk, s->dir, path, list.p, list.len, &e) != 0)
		LOG(WARN, "list of features not written, the next start tries again", "error=\"%s\"", e.text);
}

static void state_turn(struct loop_hook *h)
{
	struct store *s = container_of(h, struct store, hook);
	bool elected = s->stopped.code == 0 && raft_io_leads(s);
	if (elected && !s->fsm.meta.cluster_id[0] && !s->init_proposed)
		name_cluster(s);
	s->leads = elected && s->fsm.meta.cluster_id[0];
	if (s->features_copied != s->fsm.meta.features_bytes && !raft_io_installing(s))
		copy_features(s);
	state_tell_role(s);
	raft_io_turn(s);
	snap_turn(s);
}

bool store_leads(const struct store *s) { return s->leads; }
uint64_t store_term(const struct store *s) { return s->started ? raft_io_term(s) : 0; }
uint64_t store_applied(const struct store *s) { return s->fsm.meta.index; }
uint64_t store_replaced(const struct store *s) { return s->snap_installed; }
const char *store_cluster_id(struct store *s) { return s->fsm.meta.cluster_id; }

const struct err *store_trouble(struct store *s)
{
	if (s->stopped.code != 0)
		return &s->stopped;
	if (s->full.code != 0)
		return &s->full;
	if (check_room(s, &s->tight) == 0)
		return NULL;
	if (bytes_ahead(s, false) >= (int64_t)STATE_RESERVE_BYTES)
		(void)err_set(&s->tight, E_NOSPACE, "the disk of '%s' is full, and changes use up a small reserve; free some space", s->dir);
	return &s->tight;
}

size_t store_bytes(const struct store *s) { return kv_bytes(s->fsm.kv); }

int store_read(struct store *s, struct kv_txn **out, struct err *e)
{
	return kv_begin(s->fsm.kv, false, out, e);
}

void store_feature_level(struct store *s, uint32_t lowest) { s->feature_level = lowest; }
bool store_has_level(const struct store *s, uint32_t level) { return s->feature_level >= level; }

/* ---- opening ---- */

int store_open(struct loop *l, const struct store_config *c, struct store **out, struct err *e)
{
	struct store *s = xcalloc(1, sizeof(*s));
	s->loop = l;
	s->disk = c->disk ? c->disk : &disk_real;
	s->dir = xstrdup(c->dir);
	s->address = xstrdup(c->address);
	s->member_id = c->member_id;
	s->join = c->join;
	s->net = c->net;
	s->trace = c->trace;
	s->trace_ctx = c->trace_ctx;
	s->trailing = c->trailing ? c->trailing : TRAILING;
	s->election_ms = c->election_ms ? c->election_ms : ELECTION_MS;
	s->heartbeat_ms = c->heartbeat_ms ? c->heartbeat_ms : HEARTBEAT_MS;
	s->feature_level = FEATURE_LEVEL;
	s->window.first = 1;
	s->segment_bytes = c->segment_bytes;
	s->checkpoint_bytes = c->checkpoint_bytes ? c->checkpoint_bytes : CHECKPOINT_BYTES;
	s->lock_fd = -1;
	list_init(&s->queue);
	list_init(&s->refused);
	arena_init(&s->batch, ARENA_MAX_DEFAULT);
	command_pool_init(&s->commands);
	store_register(s, fsm_tables, fsm_ops, ARRAY_LEN(fsm_ops), NULL);
	int rc = state_dir_open(s, e);
	if (rc != 0) {
		store_close(s);
		return rc;
	}
	*out = s;
	return 0;
}

void store_register(struct store *s, const struct kv_table *const *tables, const struct op_row *ops, size_t op_count, void *arg)
{
	assert(!s->started);
	for (; tables && *tables; tables++) {
		s->tables = xrealloc(s->tables, (s->table_count + 2) * sizeof(*s->tables));
		s->tables[s->table_count++] = *tables;
		s->tables[s->table_count] = NULL;
	}
	s->ops = xrealloc(s->ops, (s->op_count + op_count) * sizeof(*s->ops));
	for (size_t i = 0; i < op_count; i++) {
		assert(!find_row(s, ops[i].number));
		s->ops[s->op_count++] = (struct op_slot){ &ops[i], arg };
	}
}

int store_start(struct store *s, struct err *e)
{
	static const struct raft_user user = { apply, replay };
	struct err ignored;
	if (!e)
		e = &ignored;
	s->fsm.ops = s->ops;
	s->fsm.op_count = s->op_count;
	int rc = snap_boot(s, e);
	if (rc == 0)
		rc = raft_io_start(s, &user, e);
	if (rc != 0)
		return rc;
	s->started = true;
	s->snap_due = s->checkpoint_bytes;
	loop_hook_add(s->loop, &s->hook, state_turn);
	return 0;
}

static void free_commands(struct list *head)
{
	for (struct list *link; (link = list_pop(head));) {
		struct log_command *c = list_entry(link, struct log_command, link);
		if (c->p)
			propose_cancel(c->p);
		command_unref(c);
	}
}

static void free_window(struct window *w)
{
	for (uint64_t i = w->first; i < window_end(w); i++)
		if (window_at(w, i)->p)
			propose_cancel(window_at(w, i)->p);
	window_fini(w);
}

void store_close(struct store *s)
{
	if (!s)
		return;
	struct err e = { 0 };
	if (s->started)
		loop_hook_remove(&s->hook);
	loop_timer_stop(&s->retry);
	loop_timer_stop(&s->replay);
	buf_fini(&s->replayed);
	propose_cancel(&s->init);
	loop_defer_cancel(&s->refuse);
	loop_defer_cancel(&s->again);
	snap_close(s);
	raft_io_close(s);
	if (s->started && s->stopped.code == 0 && snap_mark_clean(s, &e) != 0)
		LOG(WARN, "state not marked clean, the next start replays", "dir=%s error=\"%s\"", s->dir, e.text);
	free_commands(&s->queue);
	free_window(&s->window);
	free_commands(&s->refused);
	fsm_close(&s->fsm);
	arena_fini(&s->batch);
	command_pool_fini(&s->commands);
	if (s->lock_fd >= 0)
		(void)close(s->lock_fd);
	free(s->watches);
	free(s->tables);
	free(s->ops);
	free(s->address);
	free(s->dir);
	free(s);
}
