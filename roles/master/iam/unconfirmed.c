/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/iam/unconfirmed.h"

#include "net/protobuf/pb_util.h"
#include "roles/master/iam/iam_int.h"
#include "roles/master/kv/call.h"
#include "roles/master/kv/table.h"

/* The new password has ended the owner's logins, so the owner has this long to notice. */
#define UNCONFIRMED_DAYS 7

/* In the request's arena. */
struct unconfirmed_write {
	struct http_req *req;
	void (*next)(struct http_req *r, void *arg);
	void *arg;
};

static char *key_of(struct arena *a, const struct http_req *r)
{
	return arena_printf(a, "dcos/logins/unconfirmed/" STR_FMT, STR_ARG(r->params[0]));
}

static void write_on_gone(struct http_req *r)
{
	call_cancel(r->user);
}

static void write_on_done(struct call *c, const keyval_Answer *a UNUSED, const struct err *e)
{
	const struct unconfirmed_write *w = c->user;
	w->req->gone = NULL;
	if (e->code != 0)
		iam_reply_err(w->req, e);
	else
		w->next(w->req, w->arg);
}

void unconfirmed_set(struct http_req *r, bool is_unconfirmed, void *arg,
		     void (*next)(struct http_req *r, void *arg))
{
	const struct iam *iam = r->arg;
	struct unconfirmed_write *w = arena_new(&r->arena, struct unconfirmed_write);
	struct call *c = call_new(iam->master->keyval);
	const char *now = arena_printf(&c->arena, "%lld", (long long)loop_unix_us(r->loop));
	*w = (struct unconfirmed_write){ r, next, arg };
	call_add_op(c, is_unconfirmed ? keyval_OpKind_PUT : keyval_OpKind_DELETE,
		    key_of(&c->arena, r), str_of(is_unconfirmed ? now : NULL));
	c->done = write_on_done;
	c->user = w;
	r->user = c;
	r->gone = write_on_gone;
	call_start(c);
}

int unconfirmed_check(struct http_req *r, struct err *e)
{
	const struct iam *iam = r->arg;
	AUTO_TXN struct kv_txn *txn = NULL;
	keyval_Item item;
	int64_t set_us = 0;
	int rc = store_read(iam->master->store, &txn, e);
	if (rc == 0)
		rc = table_get(txn, &r->arena, key_of(&r->arena, r), &item, e);
	if (rc != 0)
		return rc == E_NOTFOUND ? 0 : rc;
	if (str_i64(pb_bytes_view(item.value), &set_us) &&
	    set_us <= loop_unix_us(r->loop) - UNCONFIRMED_DAYS * DAY)
		return 0;
	return err_set(
		e, E_CONFLICT,
		"ERR_UNCONFIRMED_PASSWORD: the password was changed without the old one in the "
		"last %d days; wait, or let root on a master or another administrator run "
		"`dcos security org users update " STR_FMT "`",
		UNCONFIRMED_DAYS, STR_ARG(r->params[0]));
}
