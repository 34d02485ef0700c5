/* SPDX-License-Identifier: Apache-2.0 */
/* See quota.h. Routes /dcos/v1/quotas. */
#include "roles/master/iam/quota.h"

#include <math.h>

#include "net/protobuf/pb_util.h"
#include "roles/master/iam/iam_int.h"
#include "roles/master/kv/call.h"
#include "roles/master/kv/image_quota.h"
#include "roles/master/kv/table.h"
#include "roles/master/quorum/at_leader.h"

#define KEYS QUOTA_KEYS "/"
#define MOST 1e12                        /* largest limit; its thousandths fit in 64 bits */

static const struct { const char *name; size_t at; double unit; } members[] = {
	{ "cpus", offsetof(struct group_quota, cpus_milli), 1000 },
	{ "mem", offsetof(struct group_quota, mem_milli), 1000 },
	{ "instances", offsetof(struct group_quota, instances), 1 },
	{ "disk", offsetof(struct group_quota, disk_mb), 1 },
	{ "images", offsetof(struct group_quota, images_mb), 1 },
};

static bool is_member(const char *name)
{
	for (size_t i = 0; i < ARRAY_LEN(members); i++)
		if (strcmp(members[i].name, name) == 0)
			return true;
	return false;
}

int group_quota_read(yyjson_val *json, struct group_quota *out, struct err *e)
{
	size_t given = 0, at, count;
	yyjson_val *key, *value;
	yyjson_obj_foreach(json, at, count, key, value)
		if (!is_member(yyjson_get_str(key)))
			return err_set(e, E_INVALID, "a quota has \"cpus\", \"mem\" (MB), \"disk\" (MB), \"images\" (MB) and \"instances\", not \"%s\"",
				       yyjson_get_str(key));
	for (size_t i = 0; i < ARRAY_LEN(members); i++) {
		yyjson_val *v = yyjson_obj_get(json, members[i].name);
		int64_t *to = (int64_t *)((char *)out + members[i].at);
		double n = yyjson_get_num(v);
		*to = INT64_MAX;
		if (!v || yyjson_is_null(v))
			continue;
		if (!yyjson_is_num(v) || !(n >= 0) || n > MOST)
			return err_set(e, E_INVALID,
				       "a quota's \"%s\" must be a number from 0 to %.0f",
				       members[i].name, MOST);
		*to = llround(n * members[i].unit);
		given++;
	}
	return given > 0 ? 0 : err_set(e, E_INVALID, "a quota limits \"cpus\", \"mem\" (MB), \"disk\" (MB), \"images\" (MB) or \"instances\"");
}

static char *key_of(struct arena *a, struct str group)
{
	while (str_starts(group, STR("/")))
		group = str_from(group, 1);
	while (str_ends(group, STR("/")))
		group = str_head(group, group.len - 1);
	return arena_printf(a, KEYS STR_FMT, STR_ARG(group));
}

int group_quota_get(struct kv_txn *state, const char *group, struct group_quota *out, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_JSON yyjson_doc *doc = NULL;
	keyval_Item item;
	int rc = table_get(state, &a, key_of(&a, str_of(group)), &item, e);
	if (rc == 0)
		rc = json_parse((const char *)item.value->bytes, item.value->size, &doc, e);
	return rc == 0 ? group_quota_read(yyjson_doc_get_root(doc), out, e) : rc;
}

struct quota_walk {
	group_quota_fn *fn;
	void *arg;
	struct kv_txn *state;
};

static bool on_key(void *arg, struct str key, struct str row UNUSED)
{
	const struct quota_walk *walk = arg;
	if (!str_starts(key, STR(KEYS)))
		return false;
	AUTO_FREE char *group = str_dup(str_from(key, strlen(KEYS) - 1));
	struct group_quota q;
	if (group_quota_get(walk->state, group, &q, NULL) == 0)
		walk->fn(walk->arg, group, &q);
	return true;
}

int group_quotas_each(struct store *s, group_quota_fn *fn, void *arg, struct err *e)
{
	AUTO_TXN struct kv_txn *state = NULL;
	int rc = store_read(s, &state, e);
	return rc == 0 ? kv_each(state, &keyval_rows, STR(KEYS), on_key, &(struct quota_walk){ fn, arg, state }, e) : rc;
}

void group_quota_write(struct jw *w, const struct group_quota *q)
{
	for (size_t i = 0; i < ARRAY_LEN(members); i++) {
		const int64_t n = *(const int64_t *)((const char *)q + members[i].at);
		if (n != INT64_MAX)
			jw_num(w, members[i].name, (double)n / members[i].unit);
	}
}

/* ---- the API ---- */

static struct keyval *keyval_of(const struct http_req *r) { return ((struct iam *)r->arg)->master->keyval; }

static void changed(struct call *c, const keyval_Answer *a, const struct err *e)
{
	struct http_req *r = call_request(c);
	if (e->code != 0)
		iam_reply_err(r, e);
	else if (r->method == DELETE && a->changed->before[0] == 0)
		iam_reply_fault(r, 404, "ERR_UNKNOWN_QUOTA", "Group /" STR_FMT " has no quota", STR_ARG(r->params[0]));
	else
		http_reply(r, 204, NULL, STR(""));
}

static void change(struct http_req *r, keyval_OpKind kind, struct str value)
{
	struct call *c = call_new_for(keyval_of(r), r, changed);
	call_add_op(c, kind, key_of(&c->arena, r->params[0]), value);
	call_start(c);
}

void quota_put(struct http_req *r)
{
	AUTO_JSON yyjson_doc *doc = NULL;
	struct group_quota q;
	struct err e;
	if (!at_leader(((struct iam *)r->arg)->master, r, quota_put))
		return;
	int rc = json_parse(r->body.p, r->body.len, &doc, &e);
	if (rc == 0)
		rc = group_quota_read(yyjson_doc_get_root(doc), &q, &e);
	if (rc != 0)
		iam_reply_err(r, &e);
	else
		change(r, keyval_OpKind_PUT, r->body);
}

void quota_delete(struct http_req *r) { change(r, keyval_OpKind_DELETE, str_of(NULL)); }
