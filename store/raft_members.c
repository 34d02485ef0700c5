/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Membership changes (add a learner, promote it once it has caught up, remove a member) and
 * leadership transfer. Only one configuration change is in progress at a time, and it affects one
 * member. The leader advances this work once per loop iteration.
 *
 * Learners are promoted in pairs to keep the number of voters odd.
 */
#include "store/raft_int.h"

#include <stdio.h>

#include "net/base/log.h"
#include "store/promote.h"

#define PROMOTE_LAG 256                  /* maximum lag, in entries, for a promotion */
#define TRANSFER_US (1500 * MSEC)         /* longest that a leadership transfer holds back proposals */
#define HEARD_US (3 * SEC)               /* a learner silent this long is not promoted */

/* ---- the current configuration ---- */

static const struct raft_server *find_address(const struct raft_configuration *conf, const char *address)
{
	for (unsigned i = 0; i < conf->n; i++)
		if (strcmp(conf->servers[i].address, address) == 0)
			return &conf->servers[i];
	return NULL;
}

static int64_t heard(struct raft_io *io, uint64_t id)
{
	for (size_t i = 0; i < io->peer_count; i++)
		if (io->peers[i].id == id)
			return io->peers[i].heard_us;
	return 0;
}

size_t store_members(const struct store *s, struct store_member out[STORE_MEMBERS_MAX])
{
	struct raft_io *io = s->raft;
	size_t n = 0;
	if (!s->started)
		return 0;
	uint64_t leader = store_leader(s);
	for (unsigned i = 0; i < io->raft.configuration.n && n < STORE_MEMBERS_MAX; i++) {
		const struct raft_server *server = &io->raft.configuration.servers[i];
		struct store_member *m = &out[n++];
		raft_index matched = 0;
		*m = (struct store_member){ .id = server->id, .voter = server->role == RAFT_VOTER, .leads = server->id == leader,
					    .self = server->id == s->member_id };
		(void)snprintf(m->address, sizeof(m->address), "%s", server->address);
		if (m->self)
			matched = io->persisted;
		else
			(void)raft_match_index(&io->raft, server->id, &matched);
		m->matched = matched;
		m->heard_us = m->self ? loop_now_us(s->loop) : heard(io, server->id);
	}
	return n;
}

/* ---- changing it ---- */

static bool config_settled(const struct raft_io *io)
{
	return io->raft.configuration_uncommitted_index == 0 && io->store->fsm.meta.index >= io->raft.configuration_committed_index;
}

/*
 * Copy `from` with one member added or updated, or removed if address is NULL. The caller must
 * close *out even on failure.
 */
static int config_with(const struct raft_configuration *from, uint64_t id, const char *address, int role, struct raft_configuration *out)
{
	int rc = 0;
	bool found = false;
	raft_configuration_init(out);
	for (unsigned i = 0; rc == 0 && i < from->n; i++) {
		const struct raft_server *server = &from->servers[i];
		bool it = server->id == id;
		found |= it;
		if (!it)
			rc = raft_configuration_add(out, server->id, server->address, server->role);
		else if (address)
			rc = raft_configuration_add(out, id, address, role);
	}
	if (rc == 0 && !found && address)
		rc = raft_configuration_add(out, id, address, role);
	return rc;
}

/* Submit a configuration. Returns false if the log has no room yet; retry later. */
static bool submit_config(struct raft_io *io, const struct raft_configuration *conf)
{
	struct raft_buffer raw;
	if (raft_configuration_encode(conf, &raw) != 0)
		return false;
	struct log_command *c = command_new(&io->store->commands, str_n(raw.base, raw.len), ENTRY_CHANGE);
	raft_free(raw.base);
	bool room = raft_io_room(io, log_entry_bytes(c->len));
	if (room)
		raft_io_submit(io, &c, 1);
	command_unref(c);
	return room;
}

/* Submit the current configuration with one member changed, as in config_with. */
static bool submit_member(struct raft_io *io, uint64_t id, const char *address, int role)
{
	struct raft_configuration next;
	bool done = config_with(&io->raft.configuration, id, address, role, &next) == 0 && submit_config(io, &next);
	raft_configuration_close(&next);
	return done;
}

/* ---- requested changes ---- */

static void change_free(struct member_change *ch)
{
	list_remove(&ch->link);
	command_unref(ch->command);
	free(ch);
}

static void change_answer(struct member_change *ch, int code, const char *text)
{
	struct err e = { 0 };
	if (code != 0)
		(void)err_set(&e, code, "%s", text);
	command_answer(ch->command, STR(""), &e);
	change_free(ch);
}

static const char *why_not(const struct raft_io *io, const struct member_change *ch)
{
	const struct raft_configuration *conf = &io->raft.configuration;
	const struct raft_server *server = members_find(conf, ch->id);
	if (!ch->remove && server && strcmp(server->address, ch->address) != 0)
		return "a member with this id but a different key already exists";
	if (!ch->remove && !server && conf->n >= LIMIT_QUORUM_MEMBERS)
		return "there are too many masters; remove dead ones first";
	if (ch->remove && ch->id == io->store->member_id)
		return "the leading master cannot remove itself; transfer leadership first";
	return NULL;
}

static bool ready(struct raft_io *io, const struct raft_server *server)
{
	raft_index matched = 0;
	if (server->role != RAFT_STANDBY || raft_match_index(&io->raft, server->id, &matched) != 0)
		return false;
	return matched + PROMOTE_LAG >= raft_last_index(&io->raft) && matched > 0 &&
	       loop_now_us(io->store->loop) - heard(io, server->id) < HEARD_US;
}

static void promotion_step(struct raft_io *io, struct member_change *ch)
{
	const struct raft_server *server = members_find(&io->raft.configuration, ch->id);
	if (server && server->role == RAFT_VOTER)
		change_answer(ch, 0, "");
	else if (server && ready(io, server))
		(void)submit_member(io, ch->id, server->address, RAFT_VOTER);
	else
		change_answer(ch, E_INVALID, "the other master is silent or has not caught up; try again "
					     "when `dcos-node master members` shows no lag");
}

static void demotion_step(struct raft_io *io, struct member_change *ch)
{
	const struct raft_server *server = members_find(&io->raft.configuration, ch->id);
	if (server && server->role == RAFT_VOTER)
		(void)submit_member(io, ch->id, server->address, RAFT_STANDBY);
	else
		change_answer(ch, 0, "");
}

/* Do one step of the oldest change. Called again until the change is answered. */
static void change_step(struct raft_io *io, struct member_change *ch)
{
	const struct raft_configuration *conf = &io->raft.configuration;
	const struct raft_server *server = members_find(conf, ch->id);
	const char *no = why_not(io, ch);
	if (ch->promote) {
		promotion_step(io, ch);
	} else if (ch->demote) {
		demotion_step(io, ch);
	} else if (no) {
		change_answer(ch, E_INVALID, no);
	} else if (!ch->remove == (server != NULL)) {
		change_answer(ch, 0, "");            /* the configuration is as requested */
	} else if (ch->remove) {
		(void)submit_member(io, ch->id, NULL, 0);
	} else {
		const struct raft_server *former = find_address(conf, ch->address);
		if (former && former->id == io->store->member_id)
			change_answer(ch, E_CONFLICT, "the leading master itself has this key");
		else if (former)
			(void)submit_member(io, former->id, NULL, 0);
		else
			(void)submit_member(io, ch->id, ch->address, RAFT_STANDBY);
	}
}

static void promote(struct raft_io *io)
{
	const struct raft_configuration *conf = &io->raft.configuration;
	const struct raft_server *learner = NULL;
	unsigned voters = 0, learners = 0;
	for (unsigned i = 0; i < conf->n; i++) {
		voters += conf->servers[i].role == RAFT_VOTER;
		if (ready(io, &conf->servers[i])) {
			learner = &conf->servers[i];
			learners++;
		}
	}
	if (learners == 0 || voters >= LIMIT_QUORUM_VOTERS || (voters % 2 == 1 && learners < 2))
		return;
	AUTO_FREE char *address = xstrdup(learner->address);
	LOG(INFO, "learner becomes voter", "member=%016llx voters=%u", (unsigned long long)learner->id, voters + 1);
	(void)submit_member(io, learner->id, address, RAFT_VOTER);
}

/*
 * Update this member's address: a directory from before members were identified by key has an old
 * one.
 */
static bool rename_self(struct raft_io *io)
{
	const struct store *s = io->store;
	const struct raft_server *self = members_find(&io->raft.configuration, s->member_id);
	if (!self || strcmp(self->address, s->address) == 0)
		return false;
	return submit_member(io, s->member_id, s->address, self->role);
}

/* A voter that has all our entries and may become the leader, or 0. */
static uint64_t successor(struct raft_io *io)
{
	const struct raft_configuration *conf = &io->raft.configuration;
	raft_index last = raft_last_index(&io->raft), has;
	for (unsigned i = 0; i < conf->n; i++) {
		uint64_t id = conf->servers[i].id;
		if (conf->servers[i].role == RAFT_VOTER && id != io->store->member_id && (io->transfer_to == 0 || io->transfer_to == id) &&
		    raft_match_index(&io->raft, id, &has) == 0 && has == last)
			return id;
	}
	return 0;
}

static void transfer_end(struct raft_io *io, const struct err *e)
{
	struct log_command *c = MOVE(io->transfer);
	command_answer(c, STR(""), e);
	command_unref(c);
	state_come_again(io->store);      /* resume the held proposals */
}

/*
 * The library asks the target to take over only once, at the start, and a target that lags cannot
 * win the election. So hold back proposals until the target has our last entry, and only then start
 * the transfer in the library.
 */
static void transfer_turn(struct raft_io *io)
{
	struct store *s = io->store;
	struct err e = { 0 };
	if (!io->transfer)
		return;
	if (!raft_io_is_leader(io)) {
		if (store_leader(s) != 0)
			transfer_end(io, &e);
		return;
	}
	if (raft_transferee(&io->raft) != 0)
		return;
	uint64_t to = successor(io);
	if (loop_now_us(s->loop) >= io->transfer_until_us) {
		(void)err_set(&e, E_TIMEOUT,
			      "the other master did not take over in time; this one remains the "
			      "leader");
		transfer_end(io, &e);
	} else if (to != 0) {
		struct raft_event event = { .type = RAFT_TRANSFER, .transfer = { .server_id = to } };
		(void)raft_io_step(io, &event, NULL, 0);
	}
}

void members_turn(struct raft_io *io)
{
	struct store *s = io->store;
	transfer_turn(io);
	if (!raft_io_is_leader(io)) {
		for (struct list *link; (link = list_pop(&io->changes));)
			change_answer(list_entry(link, struct member_change, link), E_TIMEOUT,
				      "this master lost leadership; the membership change may or "
				      "may not have taken effect");
	} else if (raft_io_leads(s) && config_settled(io) && !io->transfer && !rename_self(io)) {
		if (!list_empty(&io->changes))
			change_step(io, list_entry(io->changes.next, struct member_change, link));
		if (config_settled(io) && list_empty(&io->changes))
			promote(io);
	}
	uint64_t leader = store_leader(s), config = MAX(io->raft.configuration_uncommitted_index,
							 io->raft.configuration_committed_index);
	if (leader != io->told_leader || config != io->told_config) {
		io->told_leader = leader;
		io->told_config = config;
		state_tell_members(s);
	}
}

void members_close(struct raft_io *io)
{
	for (struct list *link; (link = list_pop(&io->changes));) {
		struct member_change *ch = list_entry(link, struct member_change, link);
		if (ch->command->p)
			propose_cancel(ch->command->p);
		change_free(ch);
	}
	if (io->transfer && io->transfer->p)
		propose_cancel(io->transfer->p);
	command_unref(MOVE(io->transfer));
}

/* ---- public interface ---- */

static struct log_command *waiting(struct store *s, int64_t timeout_us, struct propose *p,
			       void (*done)(struct propose *p, struct str reply, const struct err *e))
{
	struct log_command *c = command_new(&s->commands, STR(""), ENTRY_CHANGE);
	state_await(s, c, timeout_us, p, done);
	return c;
}

static void change(struct store *s, struct member_change *ch)
{
	struct err e = { 0 };
	if (!s->started || s->stopped.code != 0 || !raft_io_is_leader(s->raft)) {
		(void)err_set(&e, E_NOTLEADER, "this master does not lead");
		state_refuse(s, command_ref(ch->command), &e);
		list_init(&ch->link);
		change_free(ch);
		return;
	}
	list_push(&s->raft->changes, &ch->link);
	state_come_again(s);
}

void store_member_add(struct store *s, uint64_t id, const char *address, int64_t timeout_us, struct propose *p,
		      void (*done)(struct propose *p, struct str reply, const struct err *e))
{
	struct member_change *ch = xcalloc(1, sizeof(*ch));
	ch->id = id;
	(void)snprintf(ch->address, sizeof(ch->address), "%s", address);
	ch->command = waiting(s, timeout_us, p, done);
	change(s, ch);
}

void store_member_remove(struct store *s, uint64_t id, int64_t timeout_us, struct propose *p,
			 void (*done)(struct propose *p, struct str reply, const struct err *e))
{
	struct member_change *ch = xcalloc(1, sizeof(*ch));
	ch->remove = true;
	ch->id = id;
	ch->command = waiting(s, timeout_us, p, done);
	change(s, ch);
}

void store_member_promote(struct store *s, uint64_t id, int64_t timeout_us, struct propose *p,
			  void (*done)(struct propose *p, struct str reply, const struct err *e))
{
	struct member_change *ch = xcalloc(1, sizeof(*ch));
	ch->promote = true;
	ch->id = id;
	ch->command = waiting(s, timeout_us, p, done);
	change(s, ch);
}

void store_member_demote(struct store *s, uint64_t id, int64_t timeout_us, struct propose *p,
			 void (*done)(struct propose *p, struct str reply, const struct err *e))
{
	assert(id != s->member_id);
	struct member_change *ch = xcalloc(1, sizeof(*ch));
	ch->demote = true;
	ch->id = id;
	ch->command = waiting(s, timeout_us, p, done);
	change(s, ch);
}

static int begin_transfer(struct store *s, uint64_t id, struct err *e)
{
	struct raft_io *io = s->raft;
	if (!s->started || s->stopped.code != 0 || !raft_io_is_leader(io))
		return err_set(e, E_NOTLEADER, "this master does not lead");
	if (io->transfer)
		return err_set(e, E_BUSY, "a leadership transfer is already in progress");
	const struct raft_server *server = members_find(&io->raft.configuration, id);
	bool any = false;
	for (unsigned i = 0; i < io->raft.configuration.n; i++)
		any |= io->raft.configuration.servers[i].role == RAFT_VOTER && io->raft.configuration.servers[i].id != s->member_id;
	if (id == 0 ? !any : (!server || server->role != RAFT_VOTER || id == s->member_id))
		return err_set(e, E_NOTFOUND, "there is no such other voter to transfer leadership to");
	return 0;
}

void store_transfer(struct store *s, uint64_t id, int64_t timeout_us, struct propose *p,
		    void (*done)(struct propose *p, struct str reply, const struct err *e))
{
	struct err e = { 0 };
	struct log_command *c = waiting(s, timeout_us, p, done);
	if (begin_transfer(s, id, &e) != 0) {
		state_refuse(s, c, &e);
		return;
	}
	s->raft->transfer = c;
	s->raft->transfer_to = id;
	s->raft->transfer_until_us = loop_now_us(s->loop) + TRANSFER_US;
	state_come_again(s);
}
