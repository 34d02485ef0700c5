/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Grants the leases of volumes that fail over by themselves:
 *
 *   the agent tells its clock --> a majority confirms this leader --> the lease runs from that reading
 *
 * So a lease has begun before this leader heard the reading, and before any later leader was elected.
 * A delayed message only shortens it, and no two clocks are compared. The leader does this itself,
 * because a keeper may be copying for hours.
 */
#include "net/protobuf/pb_util.h"
#include "proto/cluster.pb.h"
#include "roles/master/mesos/volumes.h"
#include "roles/master/storage/storage_int.h"

#define RENEW_US   SEC
#define HURRY_US   (100 * MSEC) /* while an app waits for its first lease */
#define CONFIRM_US (5 * SEC)

void lessor_forget(struct protected_volume *p)
{
	rpc_call_cancel(&p->lease.call);
	p->lease = (struct volume_lease){ .begun_us = p->lease.begun_us };
}

static void lease_on_answer(struct rpc_call *c, struct str bytes, const struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct volume_lease *l = container_of(c, struct volume_lease, call);
	struct storage *s = MOVE(l->asker);
	volume_Piece piece;
	if (e->code != 0 || pb_read(&a, volume_Piece_fields, bytes, &piece, NULL) != 0)
		return;
	l->heard = (struct lease_reading){ piece.clock_us, loop_now_us(s->master->node.loop) };
	l->is_held |= l->grants;
}

/* NULL unless all volumes are on one connected agent. */
static struct rpc_peer *find_holder(struct storage *s, const protect_Record *r)
{
	const char *home = NULL;
	for (size_t i = 0; i < r->members_count; i++) {
		const volume_Volume v = select_member(&r->members[i]);
		const char *own = inventory_home(s, &v);
		if (own && home && !cstr_eq(own, home))
			return NULL;
		home = own ? own : home;
	}
	return home ? mesos_volumes_peer(s->master->mesos, home) : NULL;
}

static void renew(struct storage *s, struct protected_volume *p)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf bytes = BUF_INIT;
	const protect_Record *r = p->record;
	struct volume_lease *l = &p->lease;
	struct rpc_peer *agent = r->failover && !r->successor ? find_holder(s, r) : NULL;
	if (agent != l->agent)
		lessor_forget(p);
	l->agent = agent;
	volume_Ask ask = { .verb = volume_Ask_Verb_LEASE,
			   .clock_us = l->confirmed.clock_us,
			   .dirs = arena_array(&a, char *, r->members_count + 1) };
	for (; ask.dirs_count < r->members_count; ask.dirs_count++)
		ask.dirs[ask.dirs_count] = r->members[ask.dirs_count].dir;
	if (!agent || l->asker || pb_write(volume_Ask_fields, &ask, &bytes, NULL) != 0)
		return;
	l->asker = s;
	l->grants = ask.clock_us != 0;
	l->begun_us = MAX(l->begun_us, l->confirmed.heard_us);
	rpc_call_start(agent, &l->call, dcos_Method_VOLUME_ASK, buf_view(&bytes), VOLUME_LEASE_US,
		       lease_on_answer);
}

static void lessor_on_due(struct loop_timer *t);

static void lessor_on_confirmed(struct store_fresh *fresh, const struct err *e)
{
	struct storage *s = container_of(fresh, struct storage, lease_check);
	int64_t pause_us = RENEW_US;
	map_each(&s->protected, row) {
		struct protected_volume *p = row->value;
		if (e->code == 0 && s->master->leads)
			renew(s, p);
		if (p->lease.agent && !p->lease.is_held)
			pause_us = HURRY_US;
	}
	loop_timer_start(s->master->node.loop, &s->lease_timer, pause_us, lessor_on_due);
}

static void lessor_on_due(struct loop_timer *t)
{
	struct storage *s = container_of(t, struct storage, lease_timer);
	s->has_leases = false;
	map_each(&s->protected, row) {
		struct protected_volume *p = row->value;
		p->lease.confirmed = p->lease.heard; /* used only if the check below succeeds */
		s->has_leases |= p->record->failover;
	}
	if (s->has_leases)
		store_freshen(s->master->store, CONFIRM_US, &s->lease_check, lessor_on_confirmed);
}

void lessor_start(struct storage *s)
{
	if (!s->has_leases || loop_timer_active(&s->lease_timer))
		loop_timer_start(s->master->node.loop, &s->lease_timer, 0, lessor_on_due);
	s->has_leases = true;
}

void lessor_stop(struct storage *s)
{
	loop_timer_stop(&s->lease_timer);
	store_fresh_cancel(&s->lease_check);
	s->has_leases = false;
}
