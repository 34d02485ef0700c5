/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/quorum/at_leader.h"

#include "roles/discovery/edge_aside.h"
#include "roles/master/quorum/leadership.h"
#include "roles/node/presence.h"

#define FORWARDED "DCOS-Forwarded" /* header on requests between masters */

static void nobody_leads(struct http_req *r)
{
	http_set_header(r, "Retry-After", "1");
	http_reply_text(r, 503,
			"no master leads now, or this server is cut off from the others; try "
			"again, also on "
			"another server, or run `dcos-node master members` on a master");
}

/* A server without `lb` steps aside too, but its master still reaches the others. */
static bool has_stepped_aside(const struct master *m)
{
	return m->config.edge_dir && !m->leads &&
	       edge_aside_is_ordered(m->config.edge_dir, loop_now_us(m->node.loop)) &&
	       presence_works(m->config.common.state_dir, "lb");
}

bool at_leader_was_forwarded(const struct http_req *r)
{
	return str_eq(http_req_header(r, FORWARDED), STR("true"));
}

bool at_leader(struct master *m, struct http_req *r, void (*handler)(struct http_req *r))
{
	static const char *const headers[] = { FORWARDED ": true", NULL };
	struct leader_info leader;
	if (has_stepped_aside(m)) {
		http_reply_text(
			r, 503,
			"this server is cut off from the others, and has stepped aside; "
			"repair its network or its disk, or run the command on another server");
	} else if (!leadership_current(m->lead, &leader)) {
		leadership_wait(m->lead, r, handler, nobody_leads);
	} else if (leader.self) {
		return true;
	} else if (at_leader_was_forwarded(r)) {
		nobody_leads(r); /* each master believes that the other leads */
	} else {
		struct leader_service to = { LEADER_ADMINROUTER, arena_str(&r->arena, r->target),
					     headers, handler, nobody_leads };
		leadership_proxy(m->lead, r, &to);
	}
	return false;
}
