/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Starts the Raft library from the vote, log and state on disk, which must be consistent, and
 * closes it.
 *
 * A sole voter elects itself inside the START event without starting a new term. We therefore
 * increment the term first (any member may do so at any time), so that every leadership has its own
 * term.
 */
#include "store/raft_int.h"

#define SNAPSHOT_TIMEOUT_MS 2000                         /* then the library retries; a running transfer continues */
#define INFLIGHT_FIRST 4096              /* initial limit of in-flight entries; see raft_turn.c */

static void on_trace(struct raft_tracer *t, int type, const void *info)
{
	const struct raft_io *io = container_of(t, struct raft_io, tracer);
	const struct raft_tracer_info *i = info;
	if (type == RAFT_TRACER_DIAGNOSTIC)
		io->store->trace(io->store->trace_ctx, i->diagnostic.message);
}

int raft_io_one_voter(uint64_t id, const char *address, struct buf *out, struct err *e)
{
	struct raft_configuration conf;
	struct raft_buffer raw = { NULL, 0 };
	raft_configuration_init(&conf);
	int rc = raft_configuration_add(&conf, id, address, RAFT_VOTER);
	if (rc == 0)
		rc = raft_configuration_encode(&conf, &raw);
	raft_configuration_close(&conf);
	if (rc != 0)
		return err_set(e, E_INVALID, "create a cluster of member %llu at '%s': %s",
			       (unsigned long long)id, address, raft_strerror(rc));
	(void)buf_append(out, raw.base, raw.len);
	raft_free(raw.base);
	return 0;
}

static int bootstrap(struct raft_io *io, struct err *e)
{
	struct store *s = io->store;
	AUTO_BUF struct buf conf = BUF_INIT;
	int rc = raft_io_one_voter(s->member_id, s->address, &conf, e);
	if (rc != 0)
		return rc;
	struct log_entry first = { 1, 1, ENTRY_CHANGE, buf_view(&conf) };
	io->vote.term = 1;
	io->vote.voted_for = s->member_id;
	rc = raft_log_prepare(io->log, e);
	if (rc == 0)
		rc = raft_log_append(io->log, &first, 1, e);
	/* Last, as a member with a vote but no log waits for others. next_term makes up for a crash. */
	if (rc == 0)
		rc = raft_vote_store(s->disk, s->dir, &io->vote, e);
	io->bootstrapped = rc == 0;
	return rc;
}

/* Check that the log matches the state. After an installed snapshot, a mismatched log is reset. */
static int check_bounds(struct raft_io *io, struct err *e)
{
	const struct store *s = io->store;
	unsigned long long applied = s->fsm.meta.index, first = raft_log_first(io->log), last = raft_log_last(io->log);
	uint64_t term = 0;
	if (last > 0 && applied >= first && applied <= last && raft_log_term(io->log, applied, &term, e) != 0)
		return e->code;
	bool fits = applied == 0 ? first == 1 : applied + 1 == first || term == s->fsm.meta.term;
	if (fits && last + 1 >= first && first <= applied + 1 && last >= applied)
		return 0;
	if (s->snap_installed == applied && applied > 0)
		return raft_log_reset(io->log, applied + 1, e);
	if (first > applied + 1)
		return err_set(e, E_CORRUPT, "the log in '%s' begins at entry %llu, but the state ends at %llu; restore the state "
			       "directory from a backup", s->dir, first, applied);
	return err_set(e, E_CORRUPT, "the log in '%s' ends at entry %llu, but the state has applied %llu; restore the state "
		       "directory from a backup", s->dir, last, applied);
}

/* The log for START: the terms of all entries, and the data of configuration changes only. */
struct start_entries {
	struct raft_entry *entries;      /* raft_malloc */
	uint64_t first;
	size_t count;
	struct buf changes;
	size_t latest_at, latest_len;    /* of the last change in `changes` */
};

static int collect_start(void *arg, const struct log_entry *entry, struct err *e)
{
	struct start_entries *st = arg;
	struct raft_entry *r = &st->entries[entry->index - st->first];
	(void)e;
	r->term = entry->term;
	r->type = (enum raft_entry_type)entry->type;
	st->count++;
	if (entry->type != ENTRY_CHANGE)
		return 0;
	st->latest_at = st->changes.len;
	st->latest_len = entry->data.len;
	r->buf.base = (void *)st->changes.len;       /* an offset until the buffer is complete */
	r->buf.len = entry->data.len;
	(void)buf_str(&st->changes, entry->data);
	return 0;
}

static int step_start(struct raft_io *io, struct start_entries *st, struct err *e)
{
	struct store *s = io->store;
	struct raft_snapshot_metadata metadata = { .index = s->fsm.meta.index, .term = s->fsm.meta.term,
		.configuration_index = s->fsm.meta.config_index };
	void *data = raft_malloc(st->changes.len + 1);       /* the entries' batch; never empty */
	if (st->changes.len > 0)
		memcpy(data, st->changes.data, st->changes.len);
	for (size_t i = 0; i < st->count; i++) {
		st->entries[i].batch = data;
		if (st->entries[i].type == RAFT_CHANGE)
			st->entries[i].buf.base = (char *)data + (size_t)st->entries[i].buf.base;
	}
	if (s->fsm.meta.index > 0 && raft_io_decode_config(buf_view(&s->fsm.meta.config), &metadata.configuration, e) != 0)
		return e->code;
	struct raft_event event = { .type = RAFT_START, .time = raft_io_now_ms(io) };
	event.start.term = io->vote.term;
	event.start.voted_for = io->vote.voted_for;
	event.start.metadata = s->fsm.meta.index > 0 ? &metadata : NULL;
	event.start.start_index = st->first;
	event.start.entries = st->entries;
	event.start.n_entries = (unsigned)st->count;
	struct raft_update update = { 0 };
	io->persisted = raft_log_last(io->log);
	io->snapshot_index = s->fsm.meta.index;
	int rc = raft_step(&io->raft, &event, &update);
	if (rc != 0)
		return raft_io_failed(io, rc, "start raft", e);
	raft_free(st->entries);
	raft_free(data);
	s->commit = s->fsm.meta.index;
	window_restart(&s->window, io->persisted + 1);
	io->room = raft_log_room(io->log);
	io->written = raft_log_bytes(io->log);
	raft_io_update(io, &update, NULL, 0);
	*e = s->stopped;
	return s->stopped.code;
}

/* A sole voter leads without an election, so start a new term as an election would. */
static int next_term(struct raft_io *io, const struct start_entries *st, struct err *e)
{
	struct store *s = io->store;
	struct str latest = st->latest_len > 0 ? str_n((const char *)st->changes.data + st->latest_at, st->latest_len)
					       : buf_view(&s->fsm.meta.config);
	struct raft_configuration conf;
	if (latest.len == 0)                /* a new member has no configuration yet */
		return 0;
	int rc = raft_io_decode_config(latest, &conf, e);
	if (rc != 0)
		return rc;
	unsigned voters = 0;
	bool voter = false;
	for (unsigned i = 0; i < conf.n; i++) {
		voters += conf.servers[i].role == RAFT_VOTER;
		voter |= conf.servers[i].role == RAFT_VOTER && conf.servers[i].id == s->member_id;
	}
	raft_configuration_close(&conf);
	if (!voter || voters > 1)
		return 0;
	io->vote.term++;
	io->vote.voted_for = s->member_id;
	return raft_vote_store(s->disk, s->dir, &io->vote, e);
}

static int start_library(struct raft_io *io, struct err *e)
{
	struct store *s = io->store;
	struct start_entries st = { .first = raft_log_first(io->log), .changes = BUF_INIT };
	size_t count = (size_t)(raft_log_last(io->log) + 1 - st.first);
	st.entries = raft_calloc(count + 1, sizeof(*st.entries));
	int rc = raft_log_read(io->log, st.first, collect_start, &st, e);
	if (rc == 0 && !io->bootstrapped)
		rc = next_term(io, &st, e);
	if (rc != 0) {
		raft_free(st.entries);
		buf_fini(&st.changes);
		return rc;
	}
	rc = raft_init(&io->raft, NULL, NULL, s->member_id, s->address);
	if (rc != 0)
		return err_set(e, E_IO, "start raft: %s", raft_strerror(rc));
	io->initialised = true;
	raft_seed(&io->raft, (unsigned)rnd_u64(loop_rnd(s->loop)));
	raft_set_election_timeout(&io->raft, s->election_ms);
	raft_set_heartbeat_timeout(&io->raft, s->heartbeat_ms);
	raft_set_install_snapshot_timeout(&io->raft, SNAPSHOT_TIMEOUT_MS);
	raft_set_max_inflight_entries(&io->raft, INFLIGHT_FIRST);
	raft_set_pre_vote(&io->raft, true);
	io->tracer = (struct raft_tracer){ .version = 2, .emit = on_trace };
	io->raft.tracer = s->trace ? &io->tracer : NULL;
	rc = step_start(io, &st, e);
	buf_fini(&st.changes);
	return rc;
}

int raft_io_start(struct store *s, const struct raft_user *user, struct err *e)
{
	struct raft_io *io = xcalloc(1, sizeof(*io));
	AUTO_FREE char *dir = xasprintf("%s/log", s->dir);
	io->store = s;
	io->user = user;
	s->raft = io;
	list_init(&io->jobs);
	list_init(&io->changes);
	list_init(&io->fresh);
	list_init(&io->asks);
	list_init(&io->sends);
	arena_init(&io->received, ARENA_MAX_DEFAULT);
	arena_init(&io->sending, ARENA_MAX_DEFAULT);
	io->round = rnd_u64(loop_rnd(s->loop)) / 2;          /* ignore replies to requests sent before the restart */
	int rc = raft_vote_load(s->disk, s->dir, &io->vote, e);
	if (rc == 0)
		rc = raft_log_open(s->disk, dir, s->segment_bytes, &io->log, e);
	if (rc == 0 && raft_log_last(io->log) == 0 && s->fsm.meta.index == 0 && io->vote.term == 0 && !s->join)
		rc = bootstrap(io, e);
	if (rc == 0)
		rc = check_bounds(io, e);
	return rc == 0 ? start_library(io, e) : rc;
}

void raft_io_close(struct store *s)
{
	struct raft_io *io = s->raft;
	if (!io)
		return;
	loop_timer_stop(&io->timeout);
	loop_timer_stop(&io->lost);
	jobs_close(io);
	members_close(io);
	fresh_close(io);
	snap_send_close(io);
	snap_take_close(io);
	if (io->initialised)
		raft_close(&io->raft, NULL);
	raft_log_close(io->log);
	arena_fini(&io->received);
	arena_fini(&io->sending);
	s->raft = NULL;
	free(io);
}
