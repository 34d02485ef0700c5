/* SPDX-License-Identifier: Apache-2.0 */
/* Replies shared by several endpoints: redirects to the leader, and operator API responses. */
#include "roles/master/mesos/api/operator_int.h"
#include "roles/master/quorum/leadership.h"
#include "roles/mesos/v1_shapes.h"

/* The URL is scheme-relative, so clients behind a TLS-terminating proxy keep their scheme. */
void redirect_to_leader(struct http_req *r, const struct leader_info *leader, struct str target)
{
	http_redirect(r, 307, arena_printf(&r->arena, "//%s:%u" STR_FMT, leader->hostname, leader->mesos_port, STR_ARG(target)));
}

bool mesos_leads_or_redirect(struct mesos *ms, struct http_req *r)
{
	struct leader_info f;
	if (ms->model)
		return true;
	if (leadership_current(ms->master->lead, &f) && !f.self)
		/* the target may be an absolute URL */
		redirect_to_leader(r, &f, r->target.p[0] == '/' ? r->target : r->path);
	else
		http_reply_text(r, 503, "No leader elected");
	return false;
}

void operator_reply(struct operator_call *c, mesos_v1_master_Response_Type type, mesos_v1_master_Response *response)
{
	response->has_type = true;
	response->type = type;
	v1_reply(c->r, V1_MESSAGE(mesos_v1_master_Response), response);
}
