/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/compose/proof_turn.h"

#include <stdio.h>

#include "roles/data/proofs.h"

#define CALL_PATH "/kv/v1/call"
#define RENEW_US  (10 * SEC)
#define LOOK_US   (2 * SEC)

static char *change_of(const char *members, long long revision)
{
	return xasprintf("{\"change\":{\"ops\":[{\"key\":\"" PROOFS_KEY_TURN
			 "\",%s,\"if_revision\":%lld}]}}",
			 members, revision);
}

static void turn_on_renewed(struct http_call *call, const struct http_answer *a,
			    const struct err *failure)
{
	struct proof_turn *t = http_call_arg(call);
	t->renewal = NULL;
	if ((failure->code != 0 || client_is_failure(a->status)) &&
	    ++t->master >= client_masters_for(t->cli, CALL_PATH))
		t->master = 0;
}

static void turn_on_due(struct loop_timer *timer)
{
	static const struct http_call_events events = { .done = turn_on_renewed };
	struct proof_turn *t = container_of(timer, struct proof_turn, timer);
	loop_timer_start(t->cli->loop, timer, RENEW_US, turn_on_due);
	http_call_cancel(MOVE(t->renewal));
	client_head_fini(&t->head);
	if (client_head_fill(t->cli, CALL_PATH, NULL, t->master, &t->head, &(struct err){ 0 }) != 0)
		return;
	const struct http_call_spec spec = { .method = POST,
					     .url = t->head.url,
					     .headers = t->head.lines,
					     .body = str_of(t->body),
					     .timeout_us = RENEW_US / 2 };
	t->renewal = http_call_start(t->cli->loop, &spec, &events, t);
}

int proof_turn_take(struct proof_turn *t, struct cli *c, struct err *e)
{
	AUTO_FREE char *put = change_of("\"text\":\"taken\",\"ttl_us\":60000000", 0);
	for (bool has_waited = false;; has_waited = true) {
		AUTO_ANSWER struct answer a = { 0 };
		if (client_call(c, POST, CALL_PATH, put, (const int[]){ 412, 0 }, &a, e) != 0)
			return e->code;
		t->revision = json_int(answer_json(&a), "changed.revision", 0);
		if (json_bool(answer_json(&a), "changed.done", false))
			break;
		if (!has_waited)
			(void)fputs("Waiting for another proof to end\n", stderr);
		client_pause(c, LOOK_US);
	}
	t->cli = c;
	t->body = change_of("\"kind\":\"RENEW\"", t->revision);
	loop_timer_start(c->loop, &t->timer, RENEW_US, turn_on_due);
	return 0;
}

void proof_turn_end(struct proof_turn *t)
{
	AUTO_ANSWER struct answer a = { 0 };
	if (!t->cli)
		return;
	AUTO_FREE char *removal = change_of("\"kind\":\"DELETE\"", t->revision);
	loop_timer_stop(&t->timer);
	http_call_cancel(t->renewal);
	client_head_fini(&t->head);
	free(t->body);
	/* If that fails, the key expires. */
	(void)client_call(t->cli, POST, CALL_PATH, removal, NULL, &a, &(struct err){ 0 });
}
