/* SPDX-License-Identifier: Apache-2.0 */
/* Dispatches frames from other members, and works around bugs of the Raft library (0.22.1). */
#include "store/raft_int.h"

#include "net/protobuf/pb_util.h"

static void receive(struct raft_io *io, struct raft_message *m)
{
	struct raft_event event = { .type = RAFT_RECEIVE, .receive = { .message = m } };
	(void)raft_io_step(io, &event, NULL, 0);
}

/*
 * A candidate asks for our vote only if its configuration lists us as a voter, but we may not have
 * received that configuration yet. The library (0.22.1) decides by its own configuration, and a
 * learner never gives up on its leader, so a new voter would not vote in the very election that
 * brings it the rest of the log. Therefore vote as a voter. A leader that asks for votes has
 * stepped down.
 */
static void receive_vote(struct raft_io *io, struct raft_message *m)
{
	struct raft_server self = { .id = io->store->member_id, .address = io->store->address, .role = RAFT_VOTER };
	struct raft_configuration own = io->raft.configuration;
	uint64_t leader = store_leader(io->store);
	if (members_votes(io)) {
		receive(io, m);
		return;
	}
	if (io->raft.state == RAFT_FOLLOWER && leader != 0 && (leader == m->request_vote.candidate_id || net_silent(io, leader)))
		io->raft.follower_state.current_leader.id = 0;
	/* the library reads only our own role */
	io->raft.configuration = (struct raft_configuration){ .servers = &self, .n = 1 };
	receive(io, m);
	io->raft.configuration = own;
}

/*
 * Pass a run of entries to the library. Only the first may be a configuration change: the library
 * (0.22.1) attributes a later one to the run's first index.
 */
static void receive_run(struct raft_io *io, struct raft_message *m, struct log_command **cmds, unsigned count)
{
	struct raft_append_entries *a = &m->append_entries;
	a->entries = arena_array(&io->received, struct raft_entry, count + 1);
	a->n_entries = count;
	/* for the library to free; the commands own the data */
	void *batch = count > 0 ? raft_malloc(1) : NULL;
	for (unsigned i = 0; i < count; i++)
		a->entries[i] = (struct raft_entry){ cmds[i]->term, (enum raft_entry_type)cmds[i]->type,
						     { cmds[i]->data, cmds[i]->len }, batch };
	struct raft_event event = { .type = RAFT_RECEIVE, .receive = { .message = m } };
	bool kept = raft_io_step(io, &event, cmds, a->prev_log_index + 1) == 1;
	if (kept)
		raft_free(batch);                            /* otherwise the library has freed it */
}

/*
 * Skip the part of an append that our snapshot covers; it is committed, and so equal in every log.
 * A leader that missed our acknowledgements may start before the snapshot, at an entry whose term
 * the library no longer knows. The library would reject that, and the leader ignores rejections of
 * entries it counts as matched. A resent or delayed append from index 1 is worse: the library
 * (0.22.1) would append the compacted entries after its last one and fail an assertion.
 */
static void begin_at_snapshot(const struct raft_io *io, struct raft_append_entries *a)
{
	const struct raft_trail *trail = &io->raft.trail;
	if (trail->offset == 0 || a->prev_log_index > trail->offset || a->prev_log_index >= trail->snapshot.index)
		return;
	a->prev_log_index = trail->snapshot.index;
	a->prev_log_term = trail->snapshot.term;
}

/*
 * Until it has applied a configuration, a member accepts only committed entries: the library
 * (0.22.1) cannot roll back its first configuration.
 */
static void receive_append(struct raft_io *io, const raft_Frame *f, struct raft_message *m)
{
	struct raft_append_entries *a = &m->append_entries;
	struct str records = pb_bytes_view(f->records), rest = records;
	struct log_entry entry;
	struct log_command **cmds = arena_array(&io->received, struct log_command *, records.len / log_entry_bytes(0));
	unsigned count = 0, done = 0;
	*a = (struct raft_append_entries){ .term = f->term, .prev_log_index = f->index, .prev_log_term = f->index_term,
					   .leader_commit = f->commit };
	begin_at_snapshot(io, a);
	while (count < WIRE_ENTRIES_MAX && log_record_next(&rest, &entry) && raft_io_room(io, records.len - rest.len)) {
		if (io->raft.configuration_committed_index == 0 && entry.index > f->commit)
			break;
		if (entry.index <= a->prev_log_index)
			continue;
		cmds[count] = command_new(&io->store->commands, entry.data, entry.type);
		cmds[count]->index = entry.index;
		cmds[count++]->term = entry.term;
	}
	do {
		unsigned n = 0;
		while (done + n < count && (n == 0 || cmds[done + n]->type != ENTRY_CHANGE))
			n++;
		receive_run(io, m, cmds + done, n);
		done += n;
		if (done < count) {
			a->prev_log_index = cmds[done - 1]->index;
			a->prev_log_term = cmds[done - 1]->term;
		}
	} while (done < count && io->store->stopped.code == 0);
	for (unsigned i = 0; i < count; i++)
		command_unref(cmds[i]);
}

/*
 * Whether this rejection is older than the member's latest acknowledgement. The library (0.22.1)
 * handles that while pipelining, but fails an assertion while probing.
 */
static bool stale_refusal(const struct raft_io *io, const raft_Frame *f)
{
	raft_index matched = 0;
	if (f->rejected == 0 || raft_match_index(&io->raft, f->from, &matched) != 0)
		return false;
	return f->rejected <= matched || f->index < matched;
}

/*
 * Raft assumes that a disk keeps what it has synced, but a provider can put a snapshot back. Each
 * append says what this member has acknowledged in the leader's term. Only a leader of a later
 * term may replace those entries, so a log without them has gone back in time. Votes may have been
 * forgotten too. The member therefore stops, and may only return under a new id.
 */
static void check_acknowledged(struct raft_io *io, const raft_Frame *f)
{
	struct err e = { 0 };
	bool ends_early = raft_last_index(&io->raft) < f->acknowledged;
	bool differs = io->refused != 0 && io->refused <= f->acknowledged;
	if (f->term != raft_current_term(&io->raft) || io->installing || !(ends_early || differs))
		return;
	io->went_back = true;
	(void)err_set(&e, E_CORRUPT,
		      "the disk has gone back in time: the log lacks entry %llu, which this master "
		      "had acknowledged", (unsigned long long)f->acknowledged);
	state_stop(io->store, &e);
}

/* The term of an entry according to this append; 0 if the append does not say. */
static uint64_t term_in(const raft_Frame *f, uint64_t index)
{
	struct str rest = pb_bytes_view(f->records);
	struct log_entry entry = { .index = f->index, .term = f->index_term };
	while (entry.index < index && log_record_next(&rest, &entry))
		continue;
	return entry.index == index ? entry.term : 0;
}

/*
 * A leader has every committed entry, unless the disks of a majority were put back. With two members
 * that is the disk of the only voter. It may even lead a second time in one term.
 */
static bool leader_went_back(struct raft_io *io, const raft_Frame *f)
{
	const struct fsm_meta *applied = &io->store->fsm.meta;
	if (!f->has_elected_us || f->term < raft_current_term(&io->raft) || io->installing || applied->index == 0)
		return false;
	const bool leads_again = f->term == io->followed.term && f->elected_us != io->followed.elected_us;
	const bool ended_early = applied->term < f->term && applied->index > f->elected_at;
	const uint64_t term = term_in(f, applied->index);
	io->followed.term = f->term;
	io->followed.elected_us = f->elected_us;
	return leads_again || ended_early || (term != 0 && term != applied->term);
}

/* The leader has gone on from its older state, so the two cannot be merged. The leader's counts. */
static void give_up_newer_state(struct raft_io *io)
{
	struct err e = { 0 };
	io->went_back = true;
	(void)err_set(&e, E_CORRUPT,
		      "the leader's disk has gone back in time: its log lacks entry %llu, which this master "
		      "has applied", (unsigned long long)io->store->fsm.meta.index);
	state_stop(io->store, &e);
}

static void receive_library(struct raft_io *io, const raft_Frame *f, const char *address)
{
	struct raft_message m = { .server_id = f->from, .server_address = address };
	switch (f->kind) {
	case raft_Kind_APPEND:
		m.type = RAFT_APPEND_ENTRIES;
		if (raft_io_is_leader(io) && f->term == raft_current_term(&io->raft))
			return;                 /* a term has only one leader: us */
		if (leader_went_back(io, f)) {
			give_up_newer_state(io);
			return;
		}
		io->refused = 0;
		receive_append(io, f, &m);
		check_acknowledged(io, f);
		return;
	case raft_Kind_APPEND_RESULT:
		if (stale_refusal(io, f) && f->term == raft_current_term(&io->raft))
			return;
		m.type = RAFT_APPEND_ENTRIES_RESULT;
		m.append_entries_result = (struct raft_append_entries_result){ .version = 1, .term = f->term,
			.rejected = f->rejected, .last_log_index = f->index, .features = (unsigned short)f->features };
		break;
	case raft_Kind_VOTE:
		m.type = RAFT_REQUEST_VOTE;
		m.request_vote = (struct raft_request_vote){ .version = 2, .term = f->term, .candidate_id = f->from,
			.last_log_index = f->index, .last_log_term = f->index_term, .disrupt_leader = f->disrupt,
			.pre_vote = f->pre };
		receive_vote(io, &m);
		return;
	case raft_Kind_VOTE_RESULT:
		m.type = RAFT_REQUEST_VOTE_RESULT;
		m.request_vote_result = (struct raft_request_vote_result){ .version = 2, .term = f->term,
			.vote_granted = f->granted, .pre_vote = f->pre, .features = (unsigned short)f->features };
		break;
	default:
		m.type = RAFT_TIMEOUT_NOW;
		m.timeout_now = (struct raft_timeout_now){ .version = 1, .term = f->term, .last_log_index = f->index,
							   .last_log_term = f->index_term };
		break;
	}
	receive(io, &m);
}

static int check_sender(const struct raft_io *io, const raft_Frame *f, const char *address, struct err *e)
{
	const struct store *s = io->store;
	const char *known = net_address(io, f->from), *ours = s->fsm.meta.cluster_id;
	if (f->to != s->member_id)
		return err_set(e, E_DENIED,
			       "received a frame for member %016llx, but this is member %016llx",
			       (unsigned long long)f->to, (unsigned long long)s->member_id);
	if (f->cluster_id && ours[0] && strcmp(f->cluster_id, ours) != 0)
		return err_set(e, E_DENIED,
			       "received a frame from cluster %.64s, but this is cluster %s",
			       f->cluster_id, ours);
	if (known && strcmp(known, address) != 0)
		return err_set(e, E_DENIED,
			       "member %016llx connected with key %.64s, but its key is %s",
			       (unsigned long long)f->from, address, known);
	return 0;
}

int store_receive(struct store *s, const char *address, struct str bytes, struct err *e)
{
	struct raft_io *io = s->raft;
	raft_Frame f;
	if (!s->started || s->stopped.code != 0)
		return 0;
	arena_reset(&io->received);
	int rc = wire_read(&io->received, bytes, &f, e);
	if (rc == 0)
		rc = check_sender(io, &f, address, e);
	if (rc != 0)
		return rc;
	net_peer(io, f.from)->heard_us = loop_now_us(s->loop);
	switch (f.kind) {
	case raft_Kind_SNAPSHOT_CHUNK:
		snap_take_chunk(io, &f, address);
		break;
	case raft_Kind_SNAPSHOT_GOT:
		snap_send_got(io, &f);
		break;
	case raft_Kind_ROUND:
	case raft_Kind_ROUND_RESULT:
	case raft_Kind_FRESH:
	case raft_Kind_FRESH_RESULT:
		fresh_receive(io, &f);
		break;
	default:
		receive_library(io, &f, address);
		break;
	}
	return 0;
}
