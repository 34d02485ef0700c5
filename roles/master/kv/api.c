/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The key-value service's HTTP API. The body is the raw value; its revision is the ETag:
 *
 *   GET    /kv/v1/keys/a/b              the value; ETag: "REVISION", Kv-Created, Kv-Index. ?consistency=local
 *   PUT    /kv/v1/keys/a/b?ttl=10secs   If-Match: "REVISION", If-None-Match: *; 412 if a precondition fails
 *   DELETE /kv/v1/keys/a/b              the same
 *   GET    /kv/v1/keys/?prefix=a/       JSON list; recurse, values, limit, after
 *   GET    /kv/v1/watch?prefix=a/       server-sent events from `since` on; 410 if that is too old
 *   POST   /kv/v1/call                  a keyval.Call, JSON or protobuf: several keys at once
 *
 * With Idempotency-Key: CLIENT:SERIAL, a retried change is applied once. ETags and preconditions: RFC 9110, 8.8.3 and 13.1.
 */
#include <stdio.h>

#include "net/json.h"
#include "net/protobuf/pb_json.h"
#include "net/protobuf/pb_util.h"
#include "roles/terminal/keyval_show.h"
#include "roles/master/kv/keyval_int.h"
#include "roles/master/kv/request.h"
#include "roles/master/mesos/mesos.h"
#include "roles/node/access/access.h"

#define JSON_TYPE "application/json"
#define PROTOBUF_TYPE "application/x-protobuf"
#define EVENTS_TYPE "text/event-stream"
#define CALL_BODY_MAX (LIMIT_OP_BYTES + LIMIT_OP_BYTES / 2)      /* allows for base64-encoded values */

/* ---- JSON responses ---- */

static void reply_json(struct http_req *r, int status, const struct pb_json_type *type, const void *msg)
{
	AUTO_BUF struct buf out = BUF_INIT;
	if (pb_json_write(&out, type, msg) != 0)
		http_reply_message(r, 500, "The response is too large; request fewer keys");
	else
		http_reply_json(r, status, &out);
}

static void reply_refused(struct http_req *r, struct call *c, const keyval_Changed *changed)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "message", keyval_show_refusal(&c->arena, c->in.change, changed));
	jw_int(&w, "revision", (int64_t)changed->before[changed->refused_by]);
	jw_end(&w);
	http_reply_json(r, 412, &out);
}

/* ---- requests ---- */

static void on_gone(struct http_req *r) { call_cancel(r->user); }

struct call *call_new_for(struct keyval *kv, struct http_req *r, void (*done)(struct call *c, const keyval_Answer *a, const struct err *e))
{
	struct call *c = call_new(kv);
	c->user = r;
	c->done = done;
	r->user = c;
	r->gone = on_gone;
	return c;
}

struct http_req *call_request(struct call *c)
{
	struct http_req *r = c->user;
	r->gone = NULL;
	r->user = NULL;
	return r;
}

static void refuse(struct call *c, const struct err *e)
{
	http_reply_err(call_request(c), e);
	call_cancel(c);
}

/* Start a call. The permission for keys must not bypass those for what the cluster stores in them. */
static void start_if_permitted(struct call *c)
{
	struct http_req *r = c->user;
	const struct keyval *kv = r->arg;
	const struct access_door *door = kv->router_door;
	/* Clients without a login, as in permissive mode, can push images anyway. */
	bool guarded = request_changes(&c->in, r->uid ? request_is_cluster_key : request_is_guarded_key);
	if (!guarded || access_sees(door, r, SUPERUSER_RID, MAY_FULL)) {
		call_start(c);
		return;
	}
	(void)access_permits_because(door, call_request(c), SUPERUSER_RID, MAY_FULL,
				     "the keys below " CLUSTER_KEYS " belong to the cluster");
	call_cancel(c);
}

/* ---- one key ---- */

static void got(struct call *c, const keyval_Answer *a, const struct err *e)
{
	struct http_req *r = call_request(c);
	if (e->code != 0) {
		http_reply_err(r, e);
		return;
	}
	http_set_header(r, "Kv-Index", "%llu", (unsigned long long)a->index);
	if (a->items_count == 0) {
		http_reply_message(r, 404, "the key '%s' does not exist", c->in.get);
		return;
	}
	const keyval_Item *item = &a->items[0];
	http_set_header(r, "ETag", "\"%llu\"", (unsigned long long)item->revision);
	http_set_header(r, "Kv-Created", "%llu", (unsigned long long)item->created);
	if (item->has_ttl_us)
		http_set_header(r, "Kv-Ttl-Ms", "%lld", (long long)(item->ttl_us / MSEC));
	http_reply(r, 200, "application/octet-stream", pb_bytes_view(item->value));
}

static void listed(struct call *c, const keyval_Answer *a, const struct err *e)
{
	struct http_req *r = call_request(c);
	if (e->code != 0) {
		http_reply_err(r, e);
		return;
	}
	for (size_t i = 0; i < a->items_count; i++)
		keyval_show_text(&c->arena, &a->items[i]);
	reply_json(r, 200, &keyval_Answer_json, a);
}

static int read_list(struct http_req *r, struct call *c, struct err *e)
{
	keyval_List *list = arena_new(&c->arena, keyval_List);
	uint64_t limit = 0;
	struct str prefix = http_query(r, "prefix"), after = http_query(r, "after");
	list->prefix = prefix.p ? arena_str(&c->arena, prefix) : NULL;
	list->after = after.p ? arena_str(&c->arena, after) : NULL;
	list->has_recurse = list->has_values = true;
	list->recurse = http_query_bool(r, "recurse", false);
	list->values = http_query_bool(r, "values", false);
	int rc = request_number(http_query(r, "limit"), "limit", &limit, e);
	if (rc == 0 && limit > LIMIT_KV_LIST)
		rc = err_set(e, E_USAGE, "?limit= must be at most %d", LIMIT_KV_LIST);
	list->has_limit = limit > 0;
	list->limit = (uint32_t)limit;
	c->in.list = list;
	return rc;
}

static void get_keys(struct http_req *r)
{
	struct str key = r->params[0];
	struct err e = { 0 };
	struct call *c = call_new_for(r->arg, r, key.len > 0 ? got : listed);
	int rc = request_consistency(http_query(r, "consistency"), &c->in, &e);
	if (rc == 0 && key.len == 0)
		rc = read_list(r, c, &e);
	if (key.len > 0)
		c->in.get = arena_str(&c->arena, key);
	if (rc != 0)
		refuse(c, &e);
	else
		call_start(c);
}

static void changed(struct call *c, const keyval_Answer *a, const struct err *e)
{
	struct http_req *r = call_request(c);
	const keyval_Op *op = c->in.change->ops;
	AUTO_BUF struct buf out = BUF_INIT;
	if (e->code != 0) {
		http_reply_err(r, e);
		return;
	}
	if (!a->changed->done) {
		reply_refused(r, c, a->changed);
		return;
	}
	bool existed = a->changed->before[0] != 0;
	if (op->kind == keyval_OpKind_DELETE && !existed) {
		http_reply_message(r, 404, "the key '%s' does not exist", op->key);
		return;
	}
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "key", op->key);
	jw_int(&w, "revision", (int64_t)a->changed->revision);
	jw_int(&w, "before", (int64_t)a->changed->before[0]);
	jw_end(&w);
	if (op->kind == keyval_OpKind_PUT)
		http_set_header(r, "ETag", "\"%llu\"", (unsigned long long)a->changed->revision);
	http_reply_json(r, op->kind == keyval_OpKind_PUT && !existed ? 201 : 200, &out);
}

static void change_key(struct http_req *r, keyval_OpKind kind)
{
	struct err e = { 0 };
	struct call *c = call_new_for(r->arg, r, changed);
	keyval_Op *op = arena_new(&c->arena, keyval_Op);
	c->in.change = arena_new(&c->arena, keyval_Change);
	c->in.change->ops = op;
	c->in.change->ops_count = 1;
	op->has_kind = true;
	op->kind = kind;
	op->key = arena_str(&c->arena, r->params[0]);
	if (kind == keyval_OpKind_PUT)
		op->value = pb_bytes_put(&c->arena, r->body);
	int rc = request_preconditions(http_req_header(r, "If-Match"), http_req_header(r, "If-None-Match"), op, &e);
	if (rc == 0)
		rc = request_idempotency(http_req_header(r, "Idempotency-Key"), &c->in, &e);
	if (rc == 0)
		rc = request_duration(http_query(r, "ttl"), "ttl", &op->has_ttl_us, &op->ttl_us, &e);
	if (rc == 0)
		rc = request_duration(http_query(r, "timeout"), "timeout", &c->in.has_timeout_us, &c->in.timeout_us, &e);
	if (rc != 0)
		refuse(c, &e);
	else
		start_if_permitted(c);
}

static void put_key(struct http_req *r) { change_key(r, keyval_OpKind_PUT); }
static void delete_key(struct http_req *r) { change_key(r, keyval_OpKind_DELETE); }

/* ---- generic calls ---- */

static void called(struct call *c, const keyval_Answer *a, const struct err *e)
{
	struct http_req *r = call_request(c);
	AUTO_BUF struct buf out = BUF_INIT;
	struct err failure = *e;
	if (failure.code == 0 && !http_accepts(r, JSON_TYPE) && pb_write(keyval_Answer_fields, a, &out, &failure) == 0) {
		http_reply(r, 200, PROTOBUF_TYPE, buf_view(&out));
		return;
	}
	if (failure.code != 0) {
		http_reply_err(r, &failure);
		return;
	}
	for (size_t i = 0; i < a->items_count; i++)
		keyval_show_text(&c->arena, &a->items[i]);
	reply_json(r, 200, &keyval_Answer_json, a);
}

static void post_call(struct http_req *r)
{
	struct err e = { 0 };
	struct call *c = call_new_for(r->arg, r, called);
	struct str type = http_req_header(r, "Content-Type");
	int rc = request_body(&c->arena, r->body, str_ieq(type, STR(PROTOBUF_TYPE)), &c->in, &e);
	if (rc != 0)
		refuse(c, &e);
	else
		start_if_permitted(c);
}

/* ---- watching ---- */

struct http_watch {
	struct http_req *req;
	struct key_watch *watch;
	bool records;                    /* protobuf in RecordIO instead of server-sent events */
};

static bool send_records(struct http_req *r, const keyval_Events *ev)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	return pb_write(keyval_Events_fields, ev, &out, &e) != 0 || http_record_send(r, buf_view(&out));
}

static bool send_sse(struct http_req *r, const keyval_Events *ev)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf out = BUF_INIT;
	char id[24];
	keyval_Events shown = *ev;
	shown.changes = arena_array(&a, keyval_Event, ev->changes_count);
	for (size_t i = 0; i < ev->changes_count; i++) {
		keyval_Item *item = arena_new(&a, keyval_Item);
		*item = *ev->changes[i].item;
		keyval_show_text(&a, item);
		shown.changes[i] = ev->changes[i];
		shown.changes[i].item = item;
	}
	(void)snprintf(id, sizeof(id), "%llu", (unsigned long long)ev->revision);
	if (pb_json_write(&out, &keyval_Events_json, &shown) != 0)
		return true;                     /* unreachable: no command nears the buffer's 256 MiB */
	return http_sse_send(r, ev->changes_count > 0 ? "change" : "alive", buf_view(&out), id);
}

static bool watch_send(void *arg, const keyval_Events *ev)
{
	struct http_watch *hw = arg;
	return hw->records ? send_records(hw->req, ev) : send_sse(hw->req, ev);
}

static void watch_ended(void *arg, const struct err *e)
{
	struct http_watch *hw = arg;
	char text[sizeof(e->text)];
	(void)str_put(text, sizeof(text), str_of(e->text));
	keyval_Events ev = { .error = text };
	hw->req->gone = NULL;
	hw->req->drained = NULL;
	if (hw->records)
		(void)send_records(hw->req, &ev);
	else
		(void)http_sse_send(hw->req, "error", str_of(text), NULL);
	http_stream_end(hw->req);
	free(hw);
}

static bool watch_full(void *arg)
{
	struct http_watch *hw = arg;
	return http_stream_backlog(hw->req) > LIMIT_STREAM_LOW_BYTES;
}

static void watch_gone(struct http_req *r)
{
	struct http_watch *hw = r->user;
	watch_free(hw->watch);
	free(hw);
}

static void watch_drained(struct http_req *r)
{
	struct http_watch *hw = r->user;
	watch_go_on(hw->watch);
}

static void get_watch(struct http_req *r)
{
	struct keyval *kv = r->arg;
	struct str prefix = http_query(r, "prefix"), last = http_req_header(r, "Last-Event-ID");
	bool since_given = http_query(r, "since").p || last.p;
	uint64_t since = 0;
	struct err e = { 0 };
	if (last.p && !str_u64(last, &since)) {
		http_reply_message(r, 400, "Last-Event-ID must be the numeric id of an event");
		return;
	}
	if (!last.p && request_number(http_query(r, "since"), "since", &since, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	struct http_watch *hw = xcalloc(1, sizeof(*hw));
	hw->req = r;
	hw->records = str_eq(http_req_header(r, "Accept"), STR(PROTOBUF_TYPE));
	int rc = watch_new(kv, prefix.p ? prefix : STR(""), since_given ? &since : NULL,
			   (struct watch_sink){ watch_send, watch_ended, watch_full, hw }, &hw->watch, &e);
	if (rc != 0) {
		free(hw);
		http_reply_message(r, rc == E_NOTFOUND ? 410 : err_http(rc), "%s", e.text);
		return;
	}
	r->user = hw;
	r->gone = watch_gone;
	r->drained = watch_drained;
	http_set_header(r, "Cache-Control", "no-store");
	http_stream_start(r, 200, hw->records ? PROTOBUF_TYPE : EVENTS_TYPE, -1);
	watch_send(hw, &(keyval_Events){ .has_revision = true, .revision = watch_index(hw->watch) });
}

#define KV_PERMISSION "dcos:adminrouter:ops:kv"
const struct route keyval_routes[] = {
	/* method  path                  handler     permission       body max                                   help */
	{ GET,     "/kv/v1/keys/{*key}", get_keys,   KV_PERMISSION, 0,                                         "Get a value, or list keys: ?prefix= ?recurse= ?values= ?limit= ?after=. ?consistency=local" },
	{ PUT,     "/kv/v1/keys/{*key}", put_key,    KV_PERMISSION, LIMIT_KV_VALUE_BYTES,                      "Set a value; If-Match, If-None-Match: *, Idempotency-Key; ?ttl=" },
	{ DELETE,  "/kv/v1/keys/{*key}", delete_key, KV_PERMISSION, 0,                                         "Delete a key; If-Match, Idempotency-Key" },
	{ GET,     "/kv/v1/watch",       get_watch,  KV_PERMISSION, 0,                                         "Changes as server-sent events; ?prefix= ?since= or Last-Event-ID" },
	{ POST,    "/kv/v1/call",        post_call,  KV_PERMISSION, CALL_BODY_MAX,                             "Several keys in one atomic change (keyval.Call)" },
	ROUTE_END,
};

bool keyval_needs_superuser(const struct route *row, struct http_req *r)
{
	return (row->fn == put_key || row->fn == delete_key) &&
	       request_is_cluster_key(arena_str(&r->arena, r->params[0]));
}

/* In an open cluster Admin Router serves the same keys to everybody, so there is nothing to guard. */
static const struct route *guard_mesos_port(void *arg, struct http_req *r)
{
	const struct keyval *kv = arg;
	return r->uid || !access_is_closed(kv->mesos_door) ? NULL : http_auth_guard(kv->master->mesos, r);
}

void keyval_set_doors(struct keyval *kv, const struct access_door *router,
		      const struct access_door *mesos)
{
	kv->router_door = router;
	kv->mesos_door = mesos;
}

void keyval_mesos_routes_add(struct http_routes *rs, struct keyval *kv)
{
	http_routes_add(rs, keyval_routes, kv);
	rs->rows[rs->count - 1].guard = guard_mesos_port;
}
