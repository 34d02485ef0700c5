/* SPDX-License-Identifier: Apache-2.0 */
/* /dcos/v1/alerts. A receiver makes the masters send requests, so all of it is for administrators. */
#include "roles/master/alerts/alerts_int.h"

#include "net/limits.h"
#include "net/tls/tls.h"
#include "roles/master/quorum/at_leader.h"
#include "store/features.h"

#define BODY_MAX    ((size_t)(16 * KIB))
#define NO_RECEIVER "there is no receiver '%s'; `dcos alert list` shows them"

static const char *name_of(struct http_req *r)
{
	return arena_str(&r->arena, r->params[0]);
}

/* Whether the handler can go on with current channels. If not, r is taken care of. */
static bool loaded_at_leader(struct http_req *r, void (*handler)(struct http_req *r))
{
	struct alerts *al = r->arg;
	struct err e = { 0 };
	if (!at_leader(al->master, r, handler))
		return false;
	if (alerts_load(al, &e) == 0)
		return true;
	http_reply_err(r, &e);
	return false;
}

/* ---- listing ---- */

static void write_channel(struct jw *w, const struct alert_channel *ch)
{
	jw_obj(w, NULL);
	jw_str(w, "name", ch->name);
	receiver_write(w, &ch->receiver);
	if (ch->sent_us != 0)
		jw_time(w, "lastSent", ch->sent_us);
	if (ch->failure.code != 0)
		jw_str(w, "error", ch->failure.text);
	jw_end(w);
}

static void write_silence(struct jw *w, const struct alert_silence *s)
{
	jw_obj(w, NULL);
	jw_str(w, "object", s->object);
	jw_time(w, "until", s->until_us);
	jw_end(w);
}

static void get_alerts(struct http_req *r)
{
	const struct alerts *al = r->arg;
	if (!loaded_at_leader(r, get_alerts))
		return;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_arr(&w, "receivers");
	map_each(&al->channels, entry) {
		write_channel(&w, entry->value);
	}
	jw_end(&w);
	jw_arr(&w, "silences");
	for (const struct alert_silence *s = al->silences; s; s = s->next)
		write_silence(&w, s);
	jw_end(&w);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

/* ---- receivers ---- */

static void api_on_added(struct call *c, const keyval_Answer *a, const struct err *e)
{
	struct http_req *r = call_request(c);
	const char *name = c->in.change->ops[0].key + strlen(RECEIVER_KEYS);
	if (e->code != 0)
		http_reply_err(r, e);
	else if (!a->changed->done)
		http_reply_message(
			r, 409,
			"there is a receiver '%s' already; choose another name, or remove that one",
			name);
	else
		http_reply(r, 201, "application/json",
			   str_of(arena_printf(&c->arena, "{\"name\":\"%s\"}", name)));
}

static int seal_receiver(struct http_req *r, const char **out_name, struct buf *sealed,
			 struct err *e)
{
	struct alert_receiver receiver;
	uint8_t key[SEAL_KEY_BYTES];
	struct str asked = http_query(r, "name");
	if (receiver_read(&r->arena, r->body, &receiver, e) != 0 || alerts_key(r->arg, key, e) != 0)
		return e->code;
	const char *name =
		asked.len > 0 ? arena_str(&r->arena, asked) : alert_format_names[receiver.format];
	if (!identity_name_ok(name) || name[0] == '.')
		return err_set(e, E_INVALID,
			       "the name is not valid; use up to 63 letters, digits, '-' and '_'");
	if ((receiver.format == ALERT_TELEGRAM || receiver.wants_releases) &&
	    store_use_feature(((struct alerts *)r->arg)->master->store, 8,
			      "receivers for Telegram or for all releases", e) != 0)
		return e->code;
	*out_name = name;
	return seal_write_by_key(key, str_of(name), r->body, sealed, e);
}

static void post_receiver(struct http_req *r)
{
	const struct alerts *al = r->arg;
	AUTO_BUF struct buf sealed = BUF_INIT;
	struct err e = { 0 };
	const char *name = "";
	if (seal_receiver(r, &name, &sealed, &e) != 0) {
		http_reply_err(r, &e);
		return;
	}
	struct call *c = call_new_for(al->master->keyval, r, api_on_added);
	keyval_Op *op =
		call_add_op(c, keyval_OpKind_PUT, arena_printf(&c->arena, RECEIVER_KEYS "%s", name),
			    buf_view(&sealed));
	op->has_if_revision = true; /* 0: only if there is none */
	call_start(c);
}

static void api_on_removed(struct call *c, const keyval_Answer *a, const struct err *e)
{
	struct http_req *r = call_request(c);
	if (e->code != 0)
		http_reply_err(r, e);
	else if (a->changed->before[0] == 0)
		http_reply_message(r, 404, NO_RECEIVER, name_of(r));
	else
		http_reply(r, 204, NULL, STR(""));
}

static void delete_receiver(struct http_req *r)
{
	const struct alerts *al = r->arg;
	struct call *c = call_new_for(al->master->keyval, r, api_on_removed);
	call_add_op(c, keyval_OpKind_DELETE,
		    arena_printf(&c->arena, RECEIVER_KEYS "%s", name_of(r)), str_of(NULL));
	call_add_op(c, keyval_OpKind_DELETE, arena_printf(&c->arena, LEDGER_KEYS "%s", name_of(r)),
		    str_of(NULL));
	call_start(c);
}

/* ---- tests ---- */

/* In its request's arena. */
struct alert_test {
	struct alert_delivery delivery;
	struct http_req *req;
};

static void test_on_gone(struct http_req *r)
{
	delivery_cancel(r->user);
}

/* Not 502, after which clients would try the next master. */
static void test_on_delivery(struct alert_delivery *d, const struct err *e)
{
	struct http_req *r = container_of(d, struct alert_test, delivery)->req;
	r->gone = NULL;
	if (e->code != 0)
		http_reply_message(r, 422, "receiver '%s' did not take the test: %s", name_of(r),
				   e->text);
	else
		http_reply(r, 204, NULL, STR(""));
}

static void post_test(struct http_req *r)
{
	const struct alerts *al = r->arg;
	if (!loaded_at_leader(r, post_test))
		return;
	struct alert_channel *ch = map_find(&al->channels, r->params[0]);
	if (!ch) {
		http_reply_message(r, 404, NO_RECEIVER, name_of(r));
		return;
	}
	struct alert_test *t = arena_new(&r->arena, struct alert_test);
	struct err e = { 0 };
	t->req = r;
	r->user = &t->delivery;
	r->gone = test_on_gone;
	if (alerts_send(ch, NULL, &t->delivery, test_on_delivery, &e) != 0)
		test_on_delivery(&t->delivery, &e);
}

/* ---- silences ---- */

static void api_on_silenced(struct call *c, const keyval_Answer *a, const struct err *e)
{
	struct http_req *r = call_request(c);
	if (e->code != 0)
		http_reply_err(r, e);
	else if (c->in.change->ops[0].kind == keyval_OpKind_DELETE && a->changed->before[0] == 0)
		http_reply_message(r, 404,
				   "there is no such silence; `dcos alert list` shows them");
	else
		http_reply(r, 204, NULL, STR(""));
}

static const char *silence_key(struct arena *a, const char *object)
{
	uint8_t digest[32];
	char hex[2 * sizeof(digest) + 1];
	sha256(object, strlen(object), digest);
	hex_encode(digest, sizeof(digest), hex);
	return arena_printf(a, SILENCE_KEYS "%s", hex);
}

static void post_silence(struct http_req *r)
{
	const struct alerts *al = r->arg;
	yyjson_val *body = NULL;
	(void)json_parse_in(&r->arena, r->body, &body, NULL); /* then it lacks its members */
	const char *object = json_str(body, "object", NULL);
	int64_t seconds = json_int(body, "seconds", -1);
	if (!object || seconds < 0 || seconds > LIMIT_KV_TTL_MAX_US / SEC) {
		http_reply_message(r, 422,
				   "the silence is not valid; send {\"object\", \"seconds\"}, for "
				   "at most 7 days");
		return;
	}
	AUTO_BUF struct buf json = BUF_INIT;
	struct jw w = jw_start(&json);
	write_silence(
		&w, &(struct alert_silence){ object, loop_unix_us(r->loop) + seconds * SEC, NULL });
	struct call *c = call_new_for(al->master->keyval, r, api_on_silenced);
	const char *key = silence_key(&r->arena, object);
	if (seconds == 0) {
		call_add_op(c, keyval_OpKind_DELETE, key, str_of(NULL));
	} else {
		keyval_Op *op = call_add_op(c, keyval_OpKind_PUT, key, buf_view(&json));
		op->has_ttl_us = true;
		op->ttl_us = seconds * SEC;
	}
	call_start(c);
}

/* clang-format off */
const struct route alert_routes[] = {
	/* method  path                                     handler          permission        body      help */
	{ GET,     "/dcos/v1/alerts",                       get_alerts,      "dcos:superuser", 0,        "Receivers, without their addresses, and silences" },
	{ POST,    "/dcos/v1/alerts/receivers",             post_receiver,   "dcos:superuser", BODY_MAX, "Add a receiver. ?name=" },
	{ DELETE,  "/dcos/v1/alerts/receivers/{name}",      delete_receiver, "dcos:superuser", 0,        "Remove a receiver" },
	{ POST,    "/dcos/v1/alerts/receivers/{name}/test", post_test,       "dcos:superuser", 0,        "Send it a test; 422 if it does not take that" },
	{ POST,    "/dcos/v1/alerts/silences",              post_silence,    "dcos:superuser", BODY_MAX, "Hold alerts back: {\"object\", \"seconds\"}; 0 ends that" },
	ROUTE_END,
};
/* clang-format on */
