/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Sends the library's messages to other members. The library refers to entries only by index; their
 * data comes from the window or from a job that reads the log.
 */
#include "store/raft_int.h"

#include "net/protobuf/pb_util.h"

#define READ_BYTES ((size_t)(1 * MIB))   /* log bytes read and sent per loop iteration */
#define SEND_BYTES ((size_t)(4 * MIB))   /* larger sends are read from the log in pieces */

static void position(raft_Frame *f, uint64_t index, uint64_t term)
{
	f->has_index = f->has_index_term = true;
	f->index = index;
	f->index_term = term;
}

/* Send records as APPENDs of bounded size. f is the header of the first. */
static void send_records(struct raft_io *io, raft_Frame *f, struct str records)
{
	struct log_entry entry = { 0 };
	while (records.len > 0) {
		struct str rest = records;
		uint64_t index = f->index, term = f->index_term;
		size_t taken = 0;
		unsigned count = 0;
		while (count < WIRE_ENTRIES_MAX && log_record_next(&rest, &entry)) {
			size_t len = records.len - rest.len;
			if (count > 0 && len > WIRE_RECORDS_BYTES)
				break;
			taken = len;
			index = entry.index;
			term = entry.term;
			count++;
		}
		if (taken == 0)
			break;
		f->records = pb_bytes_put(&io->sending, str_n(records.p, taken));
		net_send(io, f);
		arena_reset(&io->sending);
		position(f, index, term);
		records = str_from(records, taken);
	}
}

static raft_Frame frame_to(const struct raft_message *m, raft_Kind kind, uint64_t term)
{
	raft_Frame f = raft_Frame_init_zero;
	f.kind = kind;
	f.to = m->server_id;
	f.term = term;
	return f;
}

static void records_read(struct raft_io *io, struct log_job *job);

static struct log_job *read_new(struct raft_io *io, const raft_Frame *f, uint64_t first, uint64_t last)
{
	struct log_job *job = job_new(io, JOB_READ);
	job->index = first;
	job->upto = last;
	job->bytes = READ_BYTES;
	job->done = records_read;
	job->frame = xmalloc(sizeof(*f));
	*job->frame = *f;
	return job;
}

/*
 * Queue the rest of a read ahead of the member's later messages, but behind appends, which clients
 * wait for.
 */
static void read_rest(struct raft_io *io, const struct log_job *done)
{
	struct log_job *job = read_new(io, done->frame, done->frame->index + 1, done->upto);
	list_remove(&job->link);
	struct list *at = io->jobs.next;
	while (at != &io->jobs && list_entry(at, struct log_job, link)->kind == JOB_APPEND)
		at = at->next;
	list_insert_before(at, &job->link);
}

static bool is_large(const struct window *w, uint64_t first, uint64_t last)
{
	size_t bytes = 0;
	for (uint64_t i = first; i <= last && bytes <= SEND_BYTES; i++)
		bytes += window_at(w, i)->len;
	return bytes > SEND_BYTES;
}

/*
 * Messages to a member must stay in order. While a read for the member is pending, an append that
 * continues it is also read from the log. Any other append (the library repeats them until the
 * member answers) is sent without entries, at the position where the oldest pending read begins.
 */
static void send_append(struct raft_io *io, const struct raft_message *m)
{
	const struct raft_append_entries *a = &m->append_entries;
	const struct log_job *reading = jobs_newest_read(io, m->server_id, a->term);
	uint64_t first = a->prev_log_index + 1, last = a->prev_log_index + a->n_entries;
	bool goes_on = !reading || reading->upto == a->prev_log_index;
	raft_Frame f = frame_to(m, raft_Kind_APPEND, a->term);
	position(&f, a->prev_log_index, a->prev_log_term);
	f.has_commit = true;
	f.commit = a->leader_commit;
	if (a->n_entries == 0 || !goes_on || net_silent(io, m->server_id)) {      /* send no entries to a member that does not answer */
		if (reading) {
			const raft_Frame *oldest = jobs_oldest_read(io, m->server_id, a->term)->frame;
			position(&f, oldest->index, oldest->index_term);
			f.commit = MIN(f.commit, oldest->index);     /* or the library would lower its commit index */
		}
		net_send(io, &f);
		return;
	}
	if (reading || !window_at(&io->store->window, first) || is_large(&io->store->window, first, last)) {
		(void)read_new(io, &f, first, last);
		jobs_go(io);
		return;
	}
	struct buf records = BUF_INIT;
	loop_spare_take(io->store->loop, &records);
	for (uint64_t i = first; i <= last; i++) {
		const struct log_command *c = window_at(&io->store->window, i);
		struct log_entry entry = { c->index, c->term, c->type, str_n((const char *)c->data, c->len) };
		log_record_put(&records, &entry, first);
	}
	send_records(io, &f, buf_view(&records));
	loop_spare_give(io->store->loop, &records);
}

/* Send the records that were read from the log for a message. */
static void records_read(struct raft_io *io, struct log_job *job)
{
	uint64_t before = job->frame->index;
	if (!raft_io_is_leader(io) || raft_current_term(&io->raft) != job->frame->term)
		return;
	send_records(io, job->frame, buf_view(&job->out));
	if (job->frame->index > before && job->frame->index < job->upto)
		read_rest(io, job);
}

/*
 * Send the commit index at once. The library would wait for the next entries or heartbeat, which
 * delays writes and notifications for the clients of followers.
 */
void net_send_commit(struct raft_io *io)
{
	const struct raft_configuration *conf = &io->raft.configuration;
	uint64_t commit = raft_commit_index(&io->raft);
	const struct log_command *c = window_at(&io->store->window, commit);
	for (unsigned i = 0; c && i < conf->n; i++) {
		uint64_t id = conf->servers[i].id;
		raft_index matched;
		if (id == io->store->member_id || net_peer(io, id)->told >= commit || raft_match_index(&io->raft, id, &matched) != 0 ||
		    matched < commit)
			continue;
		raft_Frame f = raft_Frame_init_zero;
		f.kind = raft_Kind_APPEND;
		f.to = id;
		f.term = raft_current_term(&io->raft);
		position(&f, commit, c->term);
		f.has_commit = true;
		f.commit = commit;
		net_send(io, &f);
	}
}

static void send_result(struct raft_io *io, const struct raft_message *m)
{
	const struct raft_append_entries_result *r = &m->append_entries_result;
	raft_Frame f = frame_to(m, raft_Kind_APPEND_RESULT, r->term);
	f.has_index = f.has_rejected = f.has_features = true;
	f.index = r->last_log_index;
	f.rejected = r->rejected;
	f.features = r->features;
	io->refused = r->rejected;
	if (f.rejected > 0 && f.index >= f.rejected)
		f.index = f.rejected - 1;
	net_send_to(io, &f, m->server_address);
}

static void send_vote(struct raft_io *io, const struct raft_message *m)
{
	const struct raft_request_vote *v = &m->request_vote;
	raft_Frame f = frame_to(m, raft_Kind_VOTE, v->term);
	position(&f, v->last_log_index, v->last_log_term);
	f.has_pre = f.has_disrupt = true;
	f.pre = v->pre_vote;
	f.disrupt = v->disrupt_leader;
	net_send_to(io, &f, m->server_address);
}

/*
 * Reject a pre-vote with our own term. The library (0.22.1) echoes the candidate's term, so the
 * candidate never learns that it is behind. With two members left, one with a longer log and one
 * with a later term, no election would ever succeed.
 */
static void send_vote_result(struct raft_io *io, const struct raft_message *m)
{
	const struct raft_request_vote_result *v = &m->request_vote_result;
	bool refused = v->pre_vote && !v->vote_granted;
	raft_Frame f = frame_to(m, raft_Kind_VOTE_RESULT, refused ? MAX(v->term, raft_current_term(&io->raft)) : v->term);
	f.has_pre = f.has_granted = f.has_features = true;
	f.pre = v->pre_vote;
	f.granted = v->vote_granted;
	f.features = v->features;
	if (f.term > 0)
		net_send_to(io, &f, m->server_address);
}

static void send_timeout_now(struct raft_io *io, const struct raft_message *m)
{
	raft_Frame f = frame_to(m, raft_Kind_TIMEOUT_NOW, m->timeout_now.term);
	position(&f, m->timeout_now.last_log_index, m->timeout_now.last_log_term);
	net_send_to(io, &f, m->server_address);
}

void net_send_messages(struct raft_io *io, const struct raft_message *messages, unsigned count)
{
	for (unsigned i = 0; i < count; i++) {
		const struct raft_message *m = &messages[i];
		switch (m->type) {
		case RAFT_APPEND_ENTRIES:        send_append(io, m); break;
		case RAFT_APPEND_ENTRIES_RESULT: send_result(io, m); break;
		case RAFT_REQUEST_VOTE:          send_vote(io, m); break;
		case RAFT_REQUEST_VOTE_RESULT:   send_vote_result(io, m); break;
		case RAFT_INSTALL_SNAPSHOT:      snap_send_start(io, m->server_id, m->install_snapshot.last_index); break;
		case RAFT_TIMEOUT_NOW:           send_timeout_now(io, m); break;
		}
	}
}
