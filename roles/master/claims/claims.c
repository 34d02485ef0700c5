/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/claims/claims.h"

#include "net/base/log.h"
#include "net/protobuf/pb_util.h"
#include "roles/master/iam/iam.h"
#include "roles/master/kv/call.h"
#include "roles/master/kv/table.h"

#define NOTE_KEYS    "dcos/claims" /* and the project: the work's title */
#define INTERRUPTED  "interrupted" /* the `work` of such a claim */
#define SHOWN_US     DAY           /* interrupted work */
#define LONG_WAIT_US (CLAIM_PATIENCE_US + 5 * MINUTE)

/* ---- notes ---- */

static void note_on_stored(struct call *c UNUSED, const keyval_Answer *a UNUSED,
			   const struct err *e)
{
	if (e->code != 0)
		LOG(WARN, "the list of interrupted work may be wrong", "error=\"%s\"", e->text);
}

/* title NULL deletes the note. */
static void store_note(struct master *m, const char *project, const char *title)
{
	AUTO_FREE char *key = xasprintf(NOTE_KEYS "%s", project);
	struct call *call = call_new(m->keyval);
	call_add_op(call, title ? keyval_OpKind_PUT : keyval_OpKind_DELETE, key,
		    title ? str_of(title) : str_n(NULL, 0));
	call->done = note_on_stored;
	call_start(call);
}

void claims_note(struct master *m, const struct claim *c, bool is_running)
{
	board_end(m->claims, board_find(m->claims, c->project, INTERRUPTED));
	store_note(m, c->project, is_running ? c->title : NULL);
}

static bool add_interrupted(void *arg, struct str key, struct str row)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct master *m = arg;
	keyval_Item item;
	if (!str_starts(key, STR(NOTE_KEYS "/")) ||
	    table_item(&a, key, row, &item, &(struct err){ 0 }) != 0)
		return false;
	const struct claim c = { .project = arena_str(&a, str_from(key, strlen(NOTE_KEYS))),
				 .work = INTERRUPTED,
				 .kind = CLAIM_REPLACES,
				 .title = arena_str(&a, pb_bytes_view(item.value)) };
	board_put(m->claims, &c, CLAIM_INTERRUPTED, loop_now_us(m->node.loop));
	return true;
}

void claims_lead(struct master *m, bool leads)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	board_free(m->claims);
	m->claims = board_new();
	if (leads && store_read(m->store, &txn, NULL) == 0)
		(void)kv_each(txn, &keyval_rows, STR(NOTE_KEYS "/"), add_interrupted, m, NULL);
}

void claims_tick(struct master *m)
{
	claim_each(m->claims, c) {
		if (c->state == CLAIM_WAITING && c->events && c->events->may_ask)
			c->events->may_ask(c);
		if (c->state != CLAIM_INTERRUPTED ||
		    loop_now_us(m->node.loop) - c->since_us < SHOWN_US)
			continue;
		store_note(m, c->project, NULL);
		board_end(m->claims, c);
	}
}

/* ---- waits ---- */

const struct claim *claims_of_request(struct master *m, const struct http_req *r)
{
	const struct str work = http_req_header(r, CLAIMS_HEADER);
	claim_each(m->claims, c)
		if (c->family == CLAIM_OF_RELEASES && c->state == CLAIM_HELD &&
		    str_eq_c(work, c->work))
			return c;
	return NULL;
}

/* Any node may be the leader, or have the store, the source or the target of a copy. */
const char *claims_delay_reboot(struct master *m, struct arena *a)
{
	const struct claim wanted = { .kind = CLAIM_REBOOTS,
				      .since_us = loop_now_us(m->node.loop) };
	const struct claim *c = board_obstacle(m->claims, &wanted, wanted.since_us);
	return c ? arena_printf(a, "it would interrupt %s", board_describe(a, c)) : NULL;
}

static const struct claim *obstacle_of(struct master *m, const struct claim *c)
{
	return c->state == CLAIM_WAITING ? board_obstacle(m->claims, c, loop_now_us(m->node.loop))
					 : NULL;
}

void claims_find_problems(struct master *m, struct problem_list *l)
{
	claim_each(m->claims, c) {
		const int64_t waited_us = loop_now_us(m->node.loop) - c->since_us;
		const struct claim *other = waited_us > LONG_WAIT_US ? obstacle_of(m, c) : NULL;
		if (!other)
			continue;
		struct problem *p = problems_add(l, PROBLEM_WORK_WAITING,
						 c->project[0] == '/' ? c->project : "/",
						 "%s waits for %s", c->title, other->title);
		p->since_us = l->unix_us - waited_us;
		if (other->cancel && !other->has_stopped_services)
			problems_offer(l, p,
				       (struct remedy){ .summary = "if that work hangs, cancel it",
							.steps = { { .run = other->cancel } },
							.loses = "what it has done so far" });
	}
}

/* ---- the list ---- */

void claims_write_one(struct master *m, struct http_req *r, struct jw *w, const struct claim *c,
		      const char *waits_for)
{
	static const char *const states[] = { [CLAIM_WAITING] = "waiting",
					      [CLAIM_HELD] = "running",
					      [CLAIM_INTERRUPTED] = "interrupted" };
	const char *rid = c->project[0] == '/'
				  ? arena_printf(&r->arena, PERMISSION_APPS ":%s", c->project)
				  : SUPERUSER_RID;
	struct loop *l = m->node.loop;
	if (!access_sees(iam_door(m->iam, IAM_ADMINROUTER), r, rid, MAY_READ))
		return;
	jw_obj(w, NULL);
	jw_str(w, "project", c->project[0] == '/' ? c->project : NULL);
	jw_str(w, "title", c->title);
	jw_str(w, "kind", claim_kind_name(c->kind));
	jw_str(w, "state", states[c->state]);
	jw_time(w, "since", loop_unix_us(l) - (loop_now_us(l) - c->since_us));
	jw_str(w, "operation", c->is_job ? c->work : NULL);
	jw_str(w, "projectOperation", c->is_operation ? c->work : NULL);
	jw_str(w, "user", c->user);
	jw_str(w, "waitsFor", waits_for);
	jw_str(w, "cancel", c->has_stopped_services ? NULL : c->cancel);
	jw_bool(w, "stoppedServices", c->has_stopped_services);
	jw_end(w);
}

void claims_write(struct master *m, struct http_req *r, struct jw *w)
{
	claim_each(m->claims, c) {
		const struct claim *other = obstacle_of(m, c);
		claims_write_one(m, r, w, c, other ? other->title : NULL);
	}
}
