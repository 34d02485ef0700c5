/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Steps the Raft library and carries out each update in this order: persist the vote, queue entries
 * for the log, send messages, install a snapshot, advance the commit index, set the timer.
 *
 * Space for a batch is reserved before it is submitted, because a submission cannot be undone: a
 * full disk is detected while the proposal can still be refused. A follower without space drops the
 * entries, and the leader resends them.
 *
 * We supply the library's clock. When the connection to the leader breaks, skip_ms advances it to
 * the next election, and we forget the leader so that this member grants its vote. Members start
 * their elections in order of ID to avoid split votes.
 *
 * Ownership (from the sources of raft 0.22.1):
 *   START      we keep the entries on success, and the library frees them on failure; it takes
 *              the configuration in the metadata
 *   SUBMIT     we keep the entries; the array must live until the update is handled, and
 *              `batch` must not be NULL
 *   RECEIVE    we keep the array, and the batch only if the update wants entries written
 *   CONFIGURATION, SNAPSHOT   the library takes the configuration
 *   an update  its arrays belong to the library, except `entries`: that is the event's array,
 *              or the library's barrier, whose data we must free
 */
#include "store/raft_int.h"

#include "net/base/log.h"

#define READ_APPLY_BYTES ((size_t)(4 * MIB))             /* log bytes per read when applying */
#define CANDIDATE_WAIT(heartbeat_ms) ((heartbeat_ms) * 5 / 4)    /* a candidate retries after 1 to 3 times this */
#define LOST_STEP_US (15 * MSEC)                         /* staggers elections after the leader is lost */
#define LOST_JITTER_US (5 * MSEC)

static_assert(ENTRY_COMMAND == (int)RAFT_COMMAND, "entry types are the library's");
static_assert(ENTRY_BARRIER == (int)RAFT_BARRIER, "entry types are the library's");
static_assert(ENTRY_CHANGE == (int)RAFT_CHANGE, "entry types are the library's");

int raft_io_failed(struct raft_io *io, int rc, const char *what, struct err *e)
{
	return err_set(e, rc == RAFT_NOSPACE ? E_NOSPACE : E_IO, "%s: %s", what,
		       raft_errmsg(&io->raft)[0] ? raft_errmsg(&io->raft) : raft_strerror(rc));
}

static bool alone(const struct raft_io *io)
{
	return io->raft.configuration.n == 1 && io->raft.configuration.servers[0].id == io->store->member_id;
}

/* ---- carrying out updates ---- */

static int write_vote(struct raft_io *io, struct err *e)
{
	io->vote.term = raft_current_term(&io->raft);
	io->vote.voted_for = raft_voted_for(&io->raft);
	return raft_vote_store(io->store->disk, io->store->dir, &io->vote, e);
}

raft_time raft_io_now_ms(const struct raft_io *io)
{
	return (raft_time)(loop_now_us(io->store->loop) / MSEC + io->skip_ms);
}

static void on_timeout(struct loop_timer *t)
{
	struct raft_io *io = container_of(t, struct raft_io, timeout);
	struct raft_event event = { .type = RAFT_TIMEOUT };
	raft_time due = raft_timeout(&io->raft), now = raft_io_now_ms(io);
	if (io->raft.state == RAFT_CANDIDATE && due > now)
		io->skip_ms += (int64_t)(due - now);
	(void)raft_io_step(io, &event, NULL, 0);
}

/*
 * When a candidate should retry. Votes arrive quickly, so it need not wait a full election timeout.
 */
static raft_time candidate_due(struct raft_io *io)
{
	if (io->asked_ms != io->raft.election_timer_start) {
		unsigned wait = CANDIDATE_WAIT(io->store->heartbeat_ms);
		io->asked_ms = io->raft.election_timer_start;
		io->ask_again_ms = io->asked_ms + wait + (raft_time)rnd_below(loop_rnd(io->store->loop), 2 * wait + 1);
	}
	return MIN(io->ask_again_ms, raft_timeout(&io->raft));
}

static void set_timeout(struct raft_io *io)
{
	if (alone(io) && raft_io_is_leader(io)) {
		loop_timer_stop(&io->timeout);
		return;
	}
	raft_time due = io->raft.state == RAFT_CANDIDATE ? candidate_due(io) : raft_timeout(&io->raft), now = raft_io_now_ms(io);
	loop_timer_start(io->store->loop, &io->timeout, due > now ? (int64_t)(due - now) * MSEC : MSEC, on_timeout);
}

/*
 * Drop entries from `index` on in favor of a new leader's. Their outcome is unknown to this member.
 */
static void drop_entries(struct raft_io *io, uint64_t index)
{
	struct store *s = io->store;
	while (s->window.count > 0 && window_end(&s->window) > index) {
		struct log_command *c = window_pop(&s->window);
		state_unknown(s, c, "another master became the leader");
		command_unref(c);
	}
	if (s->window.count == 0)
		s->window.first = index;
	jobs_clamp(io, index);
	io->persisted = MIN(io->persisted, index - 1);
	job_new(io, JOB_TRUNCATE)->index = index;
}

static void persisted(struct raft_io *io, struct log_job *job)
{
	struct raft_event event = { .type = RAFT_PERSISTED_ENTRIES, .persisted_entries = { .index = job->report } };
	if (job->report <= io->raft.last_stored)
		return;
	io->persisted = job->report;
	(void)raft_io_step(io, &event, NULL, 0);
}

static void take_entries(struct raft_io *io, const struct raft_update *u, struct log_command **cmds, uint64_t first)
{
	struct store *s = io->store;
	uint64_t index = u->entries.index, last = index + u->entries.n - 1;
	bool barrier = u->entries.batch == &io->raft.barrier;
	assert(barrier || cmds);
	if (index < window_end(&s->window))
		drop_entries(io, index);
	struct log_job *job = job_new(io, JOB_APPEND);
	job->entries = xcalloc(u->entries.n, sizeof(struct log_command *));
	job->count = u->entries.n;
	job->report = last;
	job->done = persisted;
	for (uint64_t i = index; i <= last; i++) {
		const struct raft_entry *entry = &u->entries.batch[i - index];
		struct log_command *c = barrier ? command_new(&s->commands, str_n(entry->buf.base, entry->buf.len), (uint8_t)entry->type)
					    : command_ref(cmds[i - first]);
		c->index = i;
		c->term = entry->term;
		job->entries[i - index] = command_ref(c);
		job->bytes += log_entry_bytes(c->len);
		window_push(&s->window, c);
	}
	if (barrier)
		raft_free(io->raft.barrier.batch);
	io->claimed += job->bytes;
	jobs_go(io);
}

void raft_io_ask_again(struct raft_io *io)
{
	io->round_open = false;
	for (size_t i = 0; i < io->peer_count; i++)
		io->peers[i].round = io->peers[i].told = 0;
	list_each(&io->fresh, link) {
		struct store_fresh *f = list_entry(link, struct store_fresh, link);
		if (f->round != UINT64_MAX)
			f->round = 0;            /* retry in the new term */
	}
}

static void take_state(struct raft_io *io, bool with_barrier)
{
	io->barrier_due = raft_io_is_leader(io) && !with_barrier && !alone(io);
	io->lead_from = raft_last_index(&io->raft);
	io->elected_us = loop_unix_us(io->store->loop);
	raft_io_ask_again(io);
	LOG(INFO, "raft state changed", "state=%s term=%llu last=%llu", raft_state_name(io->raft.state),
	    raft_current_term(&io->raft), (unsigned long long)io->lead_from);
}

/* The library asks us to install the snapshot that store/snap_take.c has received. */
static void take_snapshot(struct raft_io *io, const struct raft_snapshot_metadata *m)
{
	struct store *s = io->store;
	assert(io->take && !io->installing);
	io->installing = true;
	io->install_config = m->configuration;      /* ours until we hand it back to the library */
	jobs_clamp(io, 0);
	for (uint64_t i = s->window.first; i < window_end(&s->window); i++)
		state_unknown(s, window_at(&s->window, i), "another master became the leader");
	window_restart(&s->window, m->index + 1);
	s->commit = s->fsm.meta.index;
	io->persisted = m->index;
	state_come_again(s);
}

/* Apply committed entries, but only those that are persisted in our own log. */
static void apply_committed(struct raft_io *io)
{
	uint64_t commit = MIN(raft_commit_index(&io->raft), io->persisted);
	if (io->installing || commit <= io->store->commit)
		return;
	io->store->commit = commit;
	io->user->apply(io->store);
}

void raft_io_update(struct raft_io *io, const struct raft_update *u, struct log_command **cmds, uint64_t first)
{
	struct store *s = io->store;
	struct err e = { 0 };
	if ((u->flags & (RAFT_UPDATE_CURRENT_TERM | RAFT_UPDATE_VOTED_FOR)) && write_vote(io, &e) != 0) {
		state_stop(s, &e);
		return;
	}
	if (u->flags & (RAFT_UPDATE_STATE))
		take_state(io, u->flags & (RAFT_UPDATE_ENTRIES));
	if (u->flags & (RAFT_UPDATE_ENTRIES))
		take_entries(io, u, cmds, first);
	if (u->flags & (RAFT_UPDATE_MESSAGES))
		net_send_messages(io, u->messages.batch, u->messages.n);
	if (u->flags & (RAFT_UPDATE_SNAPSHOT))
		take_snapshot(io, &u->snapshot.metadata);
	apply_committed(io);
	set_timeout(io);
}

int raft_io_step(struct raft_io *io, struct raft_event *event, struct log_command **cmds, uint64_t first)
{
	struct raft_update update = { 0 };
	struct err e = { 0 };
	if (io->store->stopped.code != 0)
		return 0;
	event->time = raft_io_now_ms(io);
	int rc = raft_step(&io->raft, event, &update);
	if (rc != 0) {
		(void)raft_io_failed(io, rc, "raft", &e);
		if (rc == RAFT_SHUTDOWN)
			e.code = E_CORRUPT;      /* the leader's committed entries differ from ours */
		state_stop(io->store, &e);
		return 0;
	}
	bool entries = (update.flags & (RAFT_UPDATE_ENTRIES)) && update.entries.batch != &io->raft.barrier;
	raft_io_update(io, &update, cmds, first);
	return entries ? 1 : 0;
}

void raft_io_applied(struct store *s, uint64_t index, uint8_t type)
{
	struct err e = { 0 };
	struct raft_event event = { .type = RAFT_CONFIGURATION, .configuration = { .index = index } };
	if (type != ENTRY_CHANGE)
		return;
	if (raft_io_decode_config(buf_view(&s->fsm.meta.config), &event.configuration.conf, &e) != 0)
		state_stop(s, &e);
	else
		(void)raft_io_step(s->raft, &event, NULL, 0);
}

void raft_io_checkpointed(struct store *s, const struct snap_head *head)
{
	struct raft_io *io = s->raft;
	struct err e = { 0 };
	struct raft_event event = { .type = RAFT_SNAPSHOT };
	uint64_t cut = head->index > s->trailing ? head->index - s->trailing : 0;
	if (head->index <= io->snapshot_index)      /* the library ignores a repeat and still needs the entries */
		return;
	if (io->installing)                          /* the library already uses the incoming snapshot */
		return;
	event.snapshot.metadata.index = head->index;
	event.snapshot.metadata.term = head->term;
	event.snapshot.metadata.configuration_index = head->config_index;
	event.snapshot.trailing = s->trailing;
	if (raft_io_decode_config(buf_view(&head->config), &event.snapshot.metadata.configuration, &e) != 0) {
		state_stop(s, &e);
		return;
	}
	io->cut = cut;
	io->snapshot_index = head->index;
	(void)raft_io_step(io, &event, NULL, 0);
}

/* ---- local events ---- */

bool raft_io_room(struct raft_io *io, size_t bytes)
{
	if (io->claimed + bytes <= io->room)
		return true;
	if (!io->run && list_empty(&io->jobs) && loop_now_us(io->store->loop) >= io->full_until_us) {
		(void)job_new(io, JOB_PREPARE);
		jobs_go(io);
	}
	return false;
}

void raft_io_submit(struct raft_io *io, struct log_command **cmds, unsigned n)
{
	struct raft_entry *entries = xcalloc(n, sizeof(*entries));
	uint64_t first = raft_last_index(&io->raft) + 1;
	for (unsigned i = 0; i < n; i++)
		entries[i] = (struct raft_entry){ raft_current_term(&io->raft), (enum raft_entry_type)cmds[i]->type,
						  { cmds[i]->data, cmds[i]->len }, cmds[i] };
	struct raft_event event = { .type = RAFT_SUBMIT, .submit = { .entries = entries, .n = n } };
	(void)raft_io_step(io, &event, cmds, first);
	free(entries);
}

static void read_done(struct raft_io *io, struct log_job *job)
{
	io->user->replay(io->store, &job->out);
}

void raft_io_read(struct store *s, uint64_t from, uint64_t upto)
{
	struct raft_io *io = s->raft;
	if (io->reading)
		return;
	io->reading = true;
	struct log_job *job = job_new(io, JOB_READ);
	job->index = from;
	job->upto = upto;
	job->bytes = READ_APPLY_BYTES;
	job->done = read_done;
	jobs_go(io);
}

void raft_io_read_done(struct store *s) { s->raft->reading = false; }

/* ---- the leader's connection broke ---- */

static void on_lost(struct loop_timer *t)
{
	struct raft_io *io = container_of(t, struct raft_io, lost);
	if (io->store->stopped.code != 0 || io->raft.state != RAFT_FOLLOWER || store_leader(io->store) != 0)
		return;                  /* there is a leader, or an election has begun */
	raft_time due = raft_timeout(&io->raft), now = raft_io_now_ms(io);
	if (due > now)
		io->skip_ms += (int64_t)(due - now);
	on_timeout(&io->timeout);
}

void store_peer_lost(struct store *s, const char *address)
{
	struct raft_io *io = s->raft;
	const struct raft_configuration *conf = s->started ? &io->raft.configuration : NULL;
	if (!conf || io->raft.state != RAFT_FOLLOWER)
		return;
	uint64_t leader = store_leader(s);
	const char *leads = net_address(io, leader);
	if (!leads || strcmp(leads, address) != 0 || loop_timer_active(&io->lost))
		return;
	int rank = 0;
	for (unsigned i = 0; i < conf->n; i++)
		rank += conf->servers[i].role == RAFT_VOTER && conf->servers[i].id < s->member_id && conf->servers[i].id != leader;
	io->raft.follower_state.current_leader.id = 0;       /* grant votes again; a live leader's heartbeat undoes this */
	loop_timer_start(s->loop, &io->lost, rank * LOST_STEP_US + (int64_t)rnd_below(loop_rnd(s->loop), LOST_JITTER_US), on_lost);
}
