/* SPDX-License-Identifier: Apache-2.0 */
/* Looks up members and the leader, and sends frames to members. Used by all other Raft files. */
#include "store/raft_int.h"

#include "net/base/log.h"

#define FRAME_MAX ((size_t)(64 * MIB))

/* ---- members ---- */

const struct raft_server *members_find(const struct raft_configuration *conf, uint64_t id)
{
	for (unsigned i = 0; i < conf->n; i++)
		if (conf->servers[i].id == id)
			return &conf->servers[i];
	return NULL;
}

bool members_votes(const struct raft_io *io)
{
	const struct raft_server *self = members_find(&io->raft.configuration, io->store->member_id);
	return self && self->role == RAFT_VOTER;
}

int raft_io_decode_config(struct str bytes, struct raft_configuration *out, struct err *e)
{
	struct raft_buffer raw = { (void *)(uintptr_t)bytes.p, bytes.len };
	int rc = raft_configuration_decode(&raw, out);
	return rc == 0 ? 0 : err_set(e, E_CORRUPT, "the list of members is damaged: %s", raft_strerror(rc));
}

uint64_t store_leader(const struct store *s)
{
	raft_id id = 0;
	const char *address;
	if (!s->started || s->stopped.code != 0 || s->raft->raft.state == RAFT_CANDIDATE)
		return 0;
	raft_leader(&s->raft->raft, &id, &address);
	return id;
}

uint64_t store_member_id(const struct store *s) { return s->member_id; }

bool raft_io_leads(const struct store *s)
{
	return s->raft->raft.state == RAFT_LEADER && s->fsm.meta.index >= s->raft->lead_from;
}

uint64_t raft_io_term(const struct store *s) { return raft_current_term(&s->raft->raft); }
uint64_t raft_io_written(const struct store *s) { return s->raft->written; }
bool store_went_back(const struct store *s) { return s->raft && s->raft->went_back; }
bool raft_io_installing(const struct store *s) { return s->raft->installing; }

/* ---- peers ---- */

const char *net_address(const struct raft_io *io, uint64_t id)
{
	const struct raft_server *server = members_find(&io->raft.configuration, id);
	return server ? server->address : NULL;
}

struct peer *net_peer(struct raft_io *io, uint64_t id)
{
	struct peer *oldest = &io->peers[0];
	for (size_t i = 0; i < io->peer_count; i++) {
		if (io->peers[i].id == id)
			return &io->peers[i];
		if (io->peers[i].heard_us < oldest->heard_us)
			oldest = &io->peers[i];
	}
	if (io->peer_count < ARRAY_LEN(io->peers))
		oldest = &io->peers[io->peer_count++];
	*oldest = (struct peer){ .id = id };
	return oldest;
}

void net_send_to(struct raft_io *io, raft_Frame *f, const char *address)
{
	struct store *s = io->store;
	struct buf out = { .max = FRAME_MAX };
	struct err e = { 0 };
	if (!s->net || !address || f->to == 0)
		return;
	f->from = s->member_id;
	f->cluster_id = s->fsm.meta.cluster_id[0] ? s->fsm.meta.cluster_id : NULL;
	loop_spare_take(s->loop, &out);
	if (wire_write(f, &out, &e) != 0)
		LOG(ERROR, "frame not sent", "kind=\"%s\" error=\"%s\"", wire_name(f->kind), e.text);
	else
		s->net->send(s->net->ctx, f->to, address, buf_view(&out));
	loop_spare_give(s->loop, &out);
}

void net_send(struct raft_io *io, raft_Frame *f)
{
	raft_index matched;
	if (f->has_commit)
		net_peer(io, f->to)->told = f->commit;
	if (f->kind == raft_Kind_APPEND && raft_match_index(&io->raft, f->to, &matched) == 0) {
		f->has_acknowledged = true;
		f->acknowledged = matched;
		f->has_elected_us = f->has_elected_at = f->term == raft_current_term(&io->raft);
		f->elected_us = io->elected_us;
		f->elected_at = io->lead_from;
	}
	net_send_to(io, f, net_address(io, f->to));
}

bool net_silent(struct raft_io *io, uint64_t id)
{
	return loop_now_us(io->store->loop) - net_peer(io, id)->heard_us > io->store->election_ms * MSEC;
}
