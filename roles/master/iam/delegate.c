/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/iam/delegate.h"

#include "net/protobuf/pb_util.h"
#include "roles/master/iam/iam_int.h"

int delegate_list(struct iam *iam, struct arena *a, iam_User **out, size_t *out_count,
		  struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	iam_User *users;
	size_t count, kept = 0;
	if (store_read(iam->master->store, &txn, e) != 0 ||
	    IAM_LIST(txn, &iam_users, iam_User, a, &users, &count, e) != 0)
		return e->code;
	for (size_t i = 0; i < count; i++)
		if (users[i].delegation)
			users[kept++] = users[i];
	*out = users;
	*out_count = kept;
	return 0;
}

static void delegate_on_created(struct http_req *r, void *uid, const struct err *e)
{
	if (e->code != 0)
		http_reply_err(r, e);
	else
		login_proved(r, uid, NULL);
}

void delegate_create(struct iam *iam, struct http_req *r, iam_User *user)
{
	const iam_Change change = { .has_kind = true, .kind = iam_Kind_USER_CREATE, .user = user };
	assert(user->delegation);
	r->arg = iam;
	iam_change(r, &change, user->uid, delegate_on_created);
}

void delegate_renew(struct iam *iam, struct http_req *r, char *uid)
{
	r->arg = iam;
	login_proved(r, uid, NULL);
}

static void delegate_on_deleted(struct http_req *r, void *arg UNUSED, const struct err *e)
{
	if (e->code != 0)
		http_reply_err(r, e);
	else
		http_reply(r, 200, "application/json", STR("{}"));
}

void delegate_delete(struct iam *iam, struct http_req *r, char *uid)
{
	const iam_Change change = { .has_kind = true, .kind = iam_Kind_USER_DELETE, .uid = uid };
	r->arg = iam;
	iam_change(r, &change, NULL, delegate_on_deleted);
}

void delegate_drop(struct iam *iam, const char *uid)
{
	AUTO_BUF struct buf encoded = BUF_INIT;
	const iam_Change change = { .has_kind = true,
				    .kind = iam_Kind_USER_DELETE,
				    .uid = (char *)uid };
	if (pb_write(iam_Change_fields, &change, &encoded, NULL) == 0)
		iam_change_encoded(iam, buf_view(&encoded), NULL);
}
