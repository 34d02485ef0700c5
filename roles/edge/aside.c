/* SPDX-License-Identifier: Apache-2.0 */
/* Follows the orders of roles/discovery/edge_aside.h. */
#include "net/base/log.h"
#include "roles/discovery/edge_aside.h"
#include "roles/edge/edge_int.h"
#include "roles/edge/stall.h"

#define LOOK_US (500 * MSEC)

static void aside_on_look(struct loop_timer *t)
{
	edge_stall_note_progress();
	edge_aside_follow(container_of(t, struct edge, aside_look));
}

void edge_aside_follow(struct edge *e)
{
	const bool aside = edge_aside_is_ordered(e->master_dir, loop_now_us(e->loop));
	loop_timer_start_lazy(e->loop, &e->aside_look, LOOK_US, aside_on_look);
	edge_aside_detour(e->master_dir, loop_now_us(e->loop), e->detour);
	if (aside == e->aside)
		return;
	edge_services_set_aside(e, aside);
	if (!aside) {
		EDGE_LOG(e, INFO, "the public ports are open again", "reason=\"%s\"",
			 "this server no longer steps aside");
		return;
	}
	EDGE_LOG(e, WARN, "closed the public ports", "reason=\"%s\"",
		 "the other servers go on without this one; the agent's log has the cause");
	/* Requests end by themselves, but a WebSocket would keep its visitor here. */
	(void)edge_greetings_close(e, INT64_MAX);
	edge_relay_close_all(e);
}
