/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/job/older_leader.h"

#include "roles/cli/compose/project_int.h"

#define ASK_EVERY_US (15 * SEC)

static void older_leader_on_answer(struct http_call *call, const struct http_answer *a UNUSED,
				   const struct err *failure UNUSED)
{
	((struct older_leader *)http_call_arg(call))->call = NULL;
}

static void older_leader_on_due(struct loop_timer *t)
{
	static const struct http_call_events events = { .done = older_leader_on_answer };
	struct older_leader *k = container_of(t, struct older_leader, timer);
	loop_timer_start(k->cli->loop, t, ASK_EVERY_US, older_leader_on_due);
	http_call_cancel(MOVE(k->call));
	client_head_fini(&k->head);
	if (client_head_fill(k->cli, k->path, NULL, 0, &k->head, &(struct err){ 0 }) != 0)
		return;
	const struct http_call_spec spec = { .method = PUT,
					     .url = k->head.url,
					     .headers = k->head.lines };
	k->call = http_call_start(k->cli->loop, &spec, &events, k);
}

void older_leader_keep_copy(struct older_leader *k, struct cli *c, const char *copy_id)
{
	*k = (struct older_leader){ .cli = c,
				    .path = client_path(COMPOSE_API "/trials", copy_id, "") };
	loop_timer_start(c->loop, &k->timer, ASK_EVERY_US, older_leader_on_due);
}

void older_leader_stop(struct older_leader *k)
{
	loop_timer_stop(&k->timer);
	http_call_cancel(k->call);
	client_head_fini(&k->head);
	free(k->path);
}
