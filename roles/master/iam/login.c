/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Logins. The slow steps, password hashing and signing, run on their own thread, one login at a time.
 * After each login the queue pauses for as long as it took, so a flood of guesses costs at most half
 * a core. The clients' addresses take turns, so a flood from one delays the others by one login.
 *
 *   request -> throttle -> queue -> throttle again -> worker: check credentials, sign
 *           -> (cluster's first login: replicate the new key) -> (second factor) -> reply
 *
 * An unknown user takes as long as a known one.
 */
#include "net/base/base64.h"
#include "net/base/log.h"
#include "net/base/rnd.h"
#include "net/http/recheck.h"
#include "net/http/util.h"
#include "net/json.h"
#include "net/loop/queues.h"
#include "net/protobuf/pb_util.h"
#include "net/tls/sha512_crypt.h"
#include "roles/master/iam/factor.h"
#include "roles/master/iam/iam_int.h"
#include "roles/master/iam/throttle.h"

#define QUEUE_MAX 100                    /* a minute of passwords; as many more from other addresses */
#define TURN_REST_US (SEC / 10)          /* several times what a call to a provider costs the loop */
#define SERVICE_TOKEN_BYTES_MAX 8192
#define TOKEN_SECONDS_MAX 1000000000000  /* policy.c refuses later times */
#define PASSWORD_BYTES_MAX ((size_t)4 * PASSWORD_CHARS_MAX)      /* in UTF-8 */

struct login_job {
	struct list link;
	struct work work;
	struct logins *logins;
	struct http_req *req;            /* NULL: the client left */
	char from[SOCK_ADDR_TEXT];       /* its IP */
	int64_t began_us;
	void (*run)(struct login_job *j);      /* on the worker */
	void (*done)(struct login_job *j);     /* on the loop */

	iam_User user;                   /* the stored row, in `arena` */
	bool known;
	bool is_guess;                   /* its credentials are yet to be checked */
	const char *password, *token;    /* one of them, in `arena`; neither: already authenticated */
	const char *info;                /* Authentication-Info header, or NULL; in `arena` */
	const char *target;              /* redirect target; NULL: reply with JSON; in `arena` */
	char *key_pem, *kid;             /* signing key; NULL: create one */
	char *new_public_pem;
	bool right;                      /* out */
	char *signed_token;
	int64_t until_us, now_us;
	struct scram_keys keys;
	const char *setting;             /* if set, `password` is a crypt(3) hash with this setting; in `arena` */
	void (*hashed)(struct http_req *r, iam_User *u);
	iam_User *hash_for;
	void (*turn)(struct http_req *r, void *arg);   /* of login_in_turn and login_confirm */
	void *turn_arg;
	struct err err;
	struct arena arena;
};

struct logins {
	struct iam *iam;                 /* borrowed */
	struct throttle throttle;
	struct list queue;
	size_t waiting;
	struct login_job *running;
	struct loop_timer rest;
};

/* ---- the queue ---- */

static void job_free(struct login_job *j)
{
	if (j->key_pem)
		explicit_bzero(j->key_pem, strlen(j->key_pem));
	free(j->key_pem);
	free(j->kid);
	free(j->new_public_pem);
	free(j->signed_token);
	arena_fini(&j->arena);
	free(j);
}

static void next(struct logins *l);
static bool refuse_if_throttled(struct login_job *j);

static void on_rest(struct loop_timer *t) { next(container_of(t, struct logins, rest)); }

static void run(struct work *w)
{
	struct login_job *j = container_of(w, struct login_job, work);
	j->run(j);
}

static void done(struct work *w)
{
	struct login_job *j = container_of(w, struct login_job, work);
	struct logins *l = j->logins;
	if (!l) {                                /* shutting down */
		job_free(j);
		return;
	}
	int64_t took_us = loop_now_us(w->loop) - j->began_us;
	l->running = NULL;
	loop_timer_start(w->loop, &l->rest, MIN(MAX(took_us, j->turn ? TURN_REST_US : 0), SEC), on_rest);
	if (j->req)
		j->done(j);
	else
		job_free(j);
}

static bool has_waiting(const struct logins *l, const char *from)
{
	list_each(&l->queue, it)
		if (cstr_eq(list_entry(it, struct login_job, link)->from, from))
			return true;
	return false;
}

/* Move the jobs of this address behind all others, in their order. */
static void end_turn(struct logins *l, const char *from)
{
	struct list *link = l->queue.next;
	for (size_t i = 0; i < l->waiting; i++) {
		struct login_job *j = list_entry(link, struct login_job, link);
		link = link->next;
		if (cstr_eq(j->from, from)) {
			list_remove(&j->link);
			list_push(&l->queue, &j->link);
		}
	}
}

static void next(struct logins *l)
{
	struct loop *loop = l->iam->master->node.loop;
	if (l->running || loop_timer_active(&l->rest))
		return;
	for (struct list *link; (link = list_pop(&l->queue));) {
		struct login_job *j = list_entry(link, struct login_job, link);
		l->waiting--;
		if (!j->req) {
			job_free(j);
			continue;
		}
		if (j->is_guess && refuse_if_throttled(j))
			continue;
		end_turn(l, j->from);
		l->running = j;
		j->began_us = loop_now_us(loop);
		work_submit_to(WORK_LOGINS, loop, &j->work, run, done);
		return;
	}
}

static void on_gone(struct http_req *r)
{
	struct login_job *j = r->user;
	j->req = NULL;
}

/* Attach r to j. It is detached if the client disconnects. */
static void job_take(struct login_job *j, struct http_req *r)
{
	j->req = r;
	r->user = j;
	r->gone = on_gone;
}

static struct login_job *job_new(struct http_req *r, void (*work)(struct login_job *j), void (*after)(struct login_job *j))
{
	struct iam *iam = r->arg;
	struct login_job *j = xcalloc(1, sizeof(*j));
	arena_init(&j->arena, ARENA_MAX_DEFAULT);
	j->logins = iam->logins;
	j->run = work;
	j->done = after;
	sock_addr_host(&r->peer, j->from);
	job_take(j, r);
	return j;
}

/* Detach the request from j and return it. */
static struct http_req *job_request(struct login_job *j)
{
	struct http_req *r = j->req;
	r->gone = NULL;
	r->user = NULL;
	j->req = NULL;
	return r;
}

/* If j's address has failed too often, reply, free j and return true. */
static bool refuse_if_throttled(struct login_job *j)
{
	struct http_req *r = job_request(j);
	bool refused = login_throttled(r, j->user.uid);
	if (refused)
		job_free(j);
	else
		job_take(j, r);
	return refused;
}

static void job_start(struct login_job *j)
{
	struct logins *l = j->logins;
	if (l->waiting >= (has_waiting(l, j->from) ? QUEUE_MAX : 2 * QUEUE_MAX)) {
		struct http_req *r = job_request(j);
		job_free(j);
		http_set_header(r, "Retry-After", "5");
		iam_reply_fault(r, 503, "ERR_BUSY", "Too many logins are waiting; try again in a moment");
		return;
	}
	list_push(&l->queue, &j->link);
	l->waiting++;
	next(l);
}

static void run_nothing(struct login_job *j UNUSED) {}

static void turn_done(struct login_job *j)
{
	j->turn(job_request(j), j->turn_arg);
	job_free(j);
}

void login_in_turn(struct http_req *r, void *arg, void (*turn)(struct http_req *r, void *arg))
{
	struct login_job *j = job_new(r, run_nothing, turn_done);
	j->turn = turn;
	j->turn_arg = arg;
	job_start(j);
}

/* ---- passwords ---- */

bool login_read_keys(const iam_User *u, struct scram_keys *out)
{
	const iam_Verifier *v = u->password;
	if (!v || u->provider_type)
		return false;
	struct str salt = pb_bytes_view(v->salt), stored = pb_bytes_view(v->stored_key), server = pb_bytes_view(v->server_key);
	if (salt.len != sizeof(out->salt) || stored.len != 32 || server.len != 32)
		return false;
	out->rounds = v->rounds;
	memcpy(out->salt, salt.p, salt.len);
	memcpy(out->stored_key, stored.p, 32);
	memcpy(out->server_key, server.p, 32);
	out->crypt = v->crypt;
	return true;
}

iam_Verifier *login_verifier(struct arena *a, const struct scram_keys *keys)
{
	iam_Verifier *v = arena_new(a, iam_Verifier);
	v->has_rounds = true;
	v->rounds = keys->rounds;
	v->salt = pb_bytes_put(a, str_n((const char *)keys->salt, sizeof(keys->salt)));
	v->stored_key = pb_bytes_put(a, str_n((const char *)keys->stored_key, 32));
	v->server_key = pb_bytes_put(a, str_n((const char *)keys->server_key, 32));
	return v;
}

static void run_hash(struct login_job *j) { scram_keys_make(str_of(j->password), &j->keys); }

/* A request that has waited must not undo the new password that ended its login. */
static bool refuse_if_revoked(struct http_req *r)
{
	if (!http_is_revoked(r))
		return false;
	http_set_header(r, "WWW-Authenticate", "acsjwt");
	iam_reply_fault(r, 401, "ERR_INVALID_CREDENTIALS", "Your login or permission has ended; log in again");
	return true;
}

static void hash_done(struct login_job *j)
{
	struct http_req *r = job_request(j);
	if (refuse_if_revoked(r)) {
		job_free(j);
		return;
	}
	iam_Verifier *v = login_verifier(&r->arena, &j->keys);
	v->crypt = arena_strdup(&r->arena, j->setting);
	j->hash_for->password = v;
	void (*hashed)(struct http_req *, iam_User *) = j->hashed;
	iam_User *u = j->hash_for;
	job_free(j);
	hashed(r, u);
}

void login_hash(struct http_req *r, const char *password, iam_User *u, void (*after)(struct http_req *r, iam_User *u))
{
	struct login_job *j = job_new(r, run_hash, hash_done);
	j->password = arena_strdup(&j->arena, password);
	struct str setting;
	bool imported = sha512_crypt_is_hash(str_of(password), &setting);
	j->setting = imported ? arena_str(&j->arena, setting) : NULL;
	j->keys.rounds = imported ? SCRAM_ROUNDS_MIN : SCRAM_ROUNDS;        /* the imported hash is already slow */
	rnd_bytes(j->keys.salt, sizeof(j->keys.salt));
	j->hash_for = u;
	j->hashed = after;
	job_start(j);
}

/* ---- on the worker ---- */

static bool is_password_right(struct login_job *j)
{
	bool usable = j->known && login_read_keys(&j->user, &j->keys);
	if (!usable) {
		/* Do the same work for unknown users and users without a password. */
		j->keys.rounds = SCRAM_ROUNDS;
		memset(j->keys.stored_key, 0, sizeof(j->keys.stored_key));
	}
	return scram_keys_check(str_of(j->password), &j->keys) && usable;
}

/* A service account sends a token with its uid, signed with its own key. */
static bool is_service_token_right(struct login_job *j)
{
	struct jwt_key *key = NULL;
	struct jwt t;
	yyjson_val *claims;
	if (!j->known || !j->user.public_key || jwt_key_read_public(j->user.public_key, &key, &j->err) != 0)
		return false;
	bool right = jwt_read(&j->arena, str_of(j->token), &t, &j->err) == 0 && jwt_verify(key, &t) &&
		     json_parse_in(&j->arena, t.claims, &claims, &j->err) == 0 && cstr_eq(json_str(claims, "uid", NULL), j->user.uid);
	jwt_key_free(key);
	yyjson_val *until = right ? yyjson_obj_get(claims, "exp") : NULL;
	return right && (!until || (yyjson_is_num(until) && yyjson_get_num(until) * SEC > (double)j->now_us));
}

static int sign(struct login_job *j)
{
	AUTO_BUF struct buf claims = BUF_INIT, token = BUF_INIT;
	struct jwt_key *key = NULL;
	uint8_t random[8];
	char kid[65], id[2 * sizeof(random) + 1];
	rnd_bytes(random, sizeof(random));
	hex_encode(random, sizeof(random), id);
	int rc = j->key_pem ? 0 : jwt_key_new(&j->key_pem, &j->new_public_pem, &j->err);
	if (rc == 0)
		rc = jwt_key_read_private(j->key_pem, &key, &j->err);
	if (rc == 0 && !j->kid && (rc = jwt_key_id(key, kid, &j->err)) == 0)
		j->kid = xstrdup(kid);
	if (rc != 0) {
		jwt_key_free(key);
		return rc;
	}
	struct jw w = jw_start(&claims);
	jw_obj(&w, NULL);
	if (j->until_us != 0)
		jw_int(&w, "exp", j->until_us / SEC);
	jw_str(&w, "uid", j->user.uid);
	jw_int(&w, CLAIM_SINCE, j->user.since_us);
	jw_str(&w, "jti", id);           /* unique id, so a logout revokes only this token */
	jw_end(&w);
	rc = jwt_sign(key, j->kid, buf_view(&claims), &token, &j->err);
	jwt_key_free(key);
	if (rc == 0)
		j->signed_token = xstrdup(buf_cstr(&token));
	return rc;
}

static void run_login(struct login_job *j)
{
	j->right = j->password ? is_password_right(j) : j->token ? is_service_token_right(j) : true;
	j->err.code = 0;
	if (j->right)
		(void)sign(j);
}

/* ---- on the loop ---- */

static void set_cookie(struct http_req *r, const char *name, const char *value, int64_t seconds, bool hidden)
{
	http_set_header(r, "Set-Cookie", "%s=%s; Path=/; Max-Age=%lld; SameSite=Lax%s%s%s", name, value, (long long)seconds, hidden ? "; HttpOnly" : "",
			http_client_uses_tls(r) ? "; Secure" : "", seconds == 0 ? "; Expires=Thu, 01 Jan 1970 00:00:00 GMT" : "");
}

static void log_login(const struct http_req *r, const char *uid, const char *how, bool allowed, const char *why)
{
	AUTO_BUF struct buf name = BUF_INIT;
	char from[SOCK_ADDR_TEXT];
	sock_addr_host(&r->peer, from);
	buf_json_cstr(&name, uid);
	LOG(INFO, "audit", "result=%s uid=%s action=%s authorizer=iam srcip=%s reason=\"%s\"", allowed ? "allow" : "deny", buf_cstr(&name), how, from, why);
}

/* Show the token, for pasting into the dcos CLI. */
static void reply_token_page(struct http_req *r, const char *token)
{
	http_set_header(r, "Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'");
	http_reply(r, 200, "text/html; charset=utf-8",
		   str_of(arena_printf(&r->arena, "<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\"><title>Logged in</title></head><body>"
				       "<p>Copy this token to the command that asks for it:</p><pre>%s</pre></body></html>\n", token)));
}

static void reply_token(struct http_req *r, const iam_User *u, const char *token, int64_t seconds, const char *target)
{
	AUTO_BUF struct buf out = BUF_INIT, info = BUF_INIT, info_text = BUF_INIT;
	struct jw w = jw_start(&info);
	jw_obj(&w, NULL);
	jw_str(&w, "uid", u->uid);
	jw_str(&w, "description", u->description ? u->description : "");
	jw_bool(&w, "is_remote", u->provider_type != NULL);
	jw_end(&w);
	base64_write(&info_text, buf_view(&info));
	if (!u->delegation) {            /* its maker's browser stays logged in as the maker */
		set_cookie(r, AUTH_COOKIE, token, seconds, true);
		set_cookie(r, INFO_COOKIE, buf_cstr(&info_text), seconds, false);
	}
	if (target)                      /* otherwise iam_reply_json says it */
		http_set_header(r, "Cache-Control", "no-store");
	if (target && target[0] == '/') {
		http_redirect(r, 303, target);
		return;
	}
	if (target) {
		reply_token_page(r, token);
		return;
	}
	w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "token", token);
	jw_end(&w);
	iam_reply_json(r, 200, &out);
}

struct reply {                           /* held while a new key or a used code is replicated; in the request's arena */
	iam_User user;
	char *token, *target;
	int64_t seconds;
	bool needs_code;
};

static void code_checked(struct http_req *r, void *arg, const struct err *e)
{
	const struct reply *p = arg;
	log_login(r, p->user.uid, "second-factor", e->code == 0, e->code == 0 ? "right code" : e->text);
	if (e->code == E_UNAUTHORIZED)
		http_set_header(r, "WWW-Authenticate", "acsjwt");
	if (e->code != 0)
		iam_reply_err(r, e);
	else
		reply_token(r, &p->user, p->token, p->seconds, p->target);
}

/* Every kind of login ends here, so none can skip the second factor. */
static void conclude(struct http_req *r, struct reply *p)
{
	if (p->needs_code)
		factor_check(r, p->user.uid, p, code_checked);
	else
		reply_token(r, &p->user, p->token, p->seconds, p->target);
}

static void key_kept(struct http_req *r, void *arg, const struct err *e)
{
	if (e->code != 0)
		iam_reply_err(r, e);
	else
		conclude(r, arg);
}

static enum key_use key_for(const struct login_job *j)
{
	return j->until_us == 0 || j->until_us > j->now_us + TOKEN_LIFE_US ? KEY_LASTING : KEY_MONTHLY;
}

/*
 * Replicate the key that the first login created. Its token is valid only once the masters have the
 * key.
 */
static void keep_key(struct http_req *r, struct login_job *j, struct reply *p)
{
	struct err e = { 0 };
	iam_Key key;
	if (iam_key_seal(r->arg, &r->arena, key_for(j), j->kid, j->key_pem, j->new_public_pem,
			 &key, &e) != 0)
		iam_reply_err(r, &e);
	else
		iam_change(r, &(iam_Change){ .has_kind = true, .kind = iam_Kind_KEY_ADD, .key = &key }, p, key_kept);
}

bool login_throttled(struct http_req *r, const char *uid)
{
	struct iam *iam = r->arg;
	char from[SOCK_ADDR_TEXT];
	sock_addr_host(&r->peer, from);
	int64_t wait_us = throttle_wait_us(&iam->logins->throttle, from, uid, loop_now_us(r->loop));
	if (wait_us <= 0)
		return false;
	log_login(r, uid, "login", false, "too many failed logins from this address");
	http_set_header(r, "Retry-After", "%lld", (long long)(wait_us / SEC + 1));
	iam_reply_fault(r, 429, "ERR_TOO_MANY_LOGINS", "Too many failed logins from your address; try again in %lld seconds",
			(long long)(wait_us / SEC + 1));
	return true;
}

void login_refuse_saying(struct http_req *r, const char *uid, const char *how, const char *why,
			 const char *message)
{
	struct iam *iam = r->arg;
	char from[SOCK_ADDR_TEXT];
	sock_addr_host(&r->peer, from);
	log_login(r, uid, how, false, why);
	throttle_failed(&iam->logins->throttle, from, uid, loop_now_us(r->loop));
	http_set_header(r, "WWW-Authenticate", "acsjwt");
	iam_reply_fault(r, 401, "ERR_INVALID_CREDENTIALS", "%s", message);
}

void login_refuse(struct http_req *r, const char *uid, const char *how, const char *why)
{
	login_refuse_saying(r, uid, how, why, "The uid or its credentials are wrong");
}

static void login_done(struct login_job *j)
{
	struct logins *l = j->logins;
	struct http_req *r = job_request(j);
	const char *how = j->password ? "password-login" : j->token ? "service-login" : "other-login";
	if (!j->right || j->err.code != 0) {
		if (j->right)
			iam_reply_err(r, &j->err);
		else
			login_refuse(r, j->user.uid, how, j->known ? "wrong credentials" : "unknown user");
		job_free(j);
		return;
	}
	throttle_succeeded(&l->throttle, j->from, j->user.uid);
	if (j->info)
		http_set_header(r, "Authentication-Info", "%s", j->info);
	log_login(r, j->user.uid, how, true, j->user.factor ? "right credentials; a code must follow" : "right credentials");
	struct reply *p = arena_new(&r->arena, struct reply);
	p->user = (iam_User){ .uid = arena_strdup(&r->arena, j->user.uid), .description = arena_strdup(&r->arena, j->user.description),
			      .provider_type = arena_strdup(&r->arena, j->user.provider_type) };
	p->user.delegation = j->user.delegation ? arena_new(&r->arena, iam_Delegation) : NULL;
	p->token = arena_strdup(&r->arena, j->signed_token);
	p->target = arena_strdup(&r->arena, j->target);
	p->seconds = j->until_us == 0 ? TOKEN_LIFE_US / SEC : (j->until_us - j->now_us) / SEC;
	p->needs_code = j->user.factor != NULL;
	if (j->new_public_pem)
		keep_key(r, j, p);
	else
		conclude(r, p);
	job_free(j);
}

/* Load the stored user into the job. An unknown user is not an error. */
static int load_user(struct iam *iam, struct login_job *j, const char *uid, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	int rc = store_read(iam->master->store, &txn, e);
	if (rc == 0)
		rc = iam_get(txn, &iam_users, uid, iam_User_fields, &j->arena, &j->user, e);
	j->known = rc == 0;
	if (rc != E_NOTFOUND)
		return rc;
	j->user = (iam_User){ .uid = arena_strdup(&j->arena, uid) };
	e->code = 0;
	return 0;
}

/*
 * Read the token's expiry. A service account may set "exp" (0: never); the default is
 * TOKEN_LIFE_US. As in DC/OS, a login by password ignores it.
 */
static int read_until(struct login_job *j, yyjson_val *body, struct err *e)
{
	yyjson_val *until = yyjson_obj_get(body, "exp");
	j->until_us = j->now_us + TOKEN_LIFE_US;
	if (!until || !j->token)
		return 0;
	double seconds = yyjson_get_num(until);          /* Python's time.time() has a fraction */
	if (!yyjson_is_num(until) || (seconds != 0 && seconds < 1) || seconds >= (double)TOKEN_SECONDS_MAX)
		return err_set(e, E_MALFORMED,
			       "ERR_INVALID_DATA: \"exp\" must be a time in seconds since 1970, "
			       "or 0 for a token that does not expire");
	j->until_us = (int64_t)seconds * SEC;
	return 0;
}

int login_user(struct iam *iam, struct arena *a, const char *uid, iam_User *out, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	int rc = store_read(iam->master->store, &txn, e);
	return rc == 0 ? iam_get(txn, &iam_users, uid, iam_User_fields, a, out, e) : rc;
}

static void proved(struct http_req *r, const char *uid, const char *info, const char *target)
{
	struct iam *iam = r->arg;
	struct err e = { 0 };
	struct login_job *j = job_new(r, run_login, login_done);
	j->now_us = loop_unix_us(r->loop);
	j->until_us = j->now_us + TOKEN_LIFE_US;
	j->info = arena_strdup(&j->arena, info);
	j->target = arena_strdup(&j->arena, target);
	int rc = load_user(iam, j, uid, &e);
	if (rc == 0 && !j->known)
		rc = err_set(&e, E_NOTFOUND, "ERR_UNKNOWN_USER_ID: the user was deleted meanwhile");
	if (rc == 0 && j->user.delegation)
		j->until_us = j->user.delegation->until_us;
	if (rc == 0)
		rc = iam_signing_key(iam, key_for(j), &j->key_pem, &j->kid, &e);
	if (rc == 0 || (rc == E_NOTFOUND && j->known)) {
		job_start(j);
		return;
	}
	(void)job_request(j);
	job_free(j);
	iam_reply_err(r, &e);
}

void login_proved(struct http_req *r, const char *uid, const char *info) { proved(r, uid, info, NULL); }
void login_proved_to(struct http_req *r, const char *uid, const char *target) { proved(r, uid, NULL, target); }

static int read_login(struct iam *iam, struct login_job *j, yyjson_val *body, struct err *e)
{
	const char *uid = json_str(body, "uid", NULL), *password = json_str(body, "password", NULL), *token = json_str(body, "token", NULL);
	if (!yyjson_is_obj(body) || !uid || !password == !token)
		return err_set(e, E_MALFORMED, "ERR_INVALID_DATA: send \"uid\" and one of \"password\" and \"token\"");
	if (!uid[0])
		return err_set(e, E_MALFORMED, "ERR_INVALID_DATA: enter your name");
	if (strlen(uid) > UID_BYTES_MAX || (password && strlen(password) > PASSWORD_BYTES_MAX) || (token && strlen(token) > SERVICE_TOKEN_BYTES_MAX))
		return err_set(e, E_MALFORMED, "ERR_INVALID_DATA: the uid, password or token is too long");
	j->password = arena_strdup(&j->arena, password);
	j->token = arena_strdup(&j->arena, token);
	int rc = read_until(j, body, e);
	if (rc == 0)
		rc = load_user(iam, j, uid, e);
	if (rc == 0)
		rc = iam_signing_key(iam, key_for(j), &j->key_pem, &j->kid, e);
	if (rc == E_NOTFOUND)
		rc = e->code = 0;
	return rc;
}

void login_by_secret(struct http_req *r, yyjson_val *body)
{
	struct iam *iam = r->arg;
	struct err e = { 0 };
	struct login_job *j = job_new(r, run_login, login_done);
	j->now_us = loop_unix_us(r->loop);
	int rc = read_login(iam, j, body, &e);
	if (rc != 0) {
		(void)job_request(j);
		job_free(j);
		iam_reply_err(r, &e);
		return;
	}
	j->is_guess = true;
	if (!refuse_if_throttled(j))
		job_start(j);
}

/* ---- asking for the password again ---- */

static void run_confirm(struct login_job *j) { j->right = is_password_right(j); }

/* A wrong password is no 401, which clients take for the end of their login. */
static void confirm_done(struct login_job *j)
{
	struct http_req *r = job_request(j);
	log_login(r, j->user.uid, "password-check", j->right, j->right ? "right credentials" : "wrong credentials");
	if (!j->right) {
		throttle_failed(&j->logins->throttle, j->from, j->user.uid, loop_now_us(r->loop));
		iam_reply_fault(r, 400, "ERR_INVALID_PASSWORD", "The password is wrong; enter the user's current password");
	} else if (!refuse_if_revoked(r)) {
		j->turn(r, j->turn_arg);
	}
	job_free(j);
}

void login_confirm(struct http_req *r, const char *uid, const char *password, void *arg,
		   void (*confirmed)(struct http_req *r, void *arg))
{
	struct err e = { 0 };
	struct login_job *j = job_new(r, run_confirm, confirm_done);
	if (!password[0] || strlen(password) > PASSWORD_BYTES_MAX)
		(void)err_set(&e, E_MALFORMED, "ERR_INVALID_DATA: \"password\" must be the user's current password");
	if (e.code != 0 || login_user(r->arg, &j->arena, uid, &j->user, &e) != 0) {
		iam_reply_err(job_request(j), &e);
		job_free(j);
		return;
	}
	j->password = arena_strdup(&j->arena, password);
	j->known = j->is_guess = true;
	j->turn = confirmed;
	j->turn_arg = arg;
	if (!refuse_if_throttled(j))
		job_start(j);
}

/* ---- logging out ---- */

static void logged_out(struct http_req *r, void *arg UNUSED, const struct err *e)
{
	if (e->code != 0) {
		iam_reply_err(r, e);
		return;
	}
	set_cookie(r, AUTH_COOKIE, "", 0, true);
	set_cookie(r, INFO_COOKIE, "", 0, false);
	http_reply(r, 200, NULL, STR(""));
}

static int64_t token_until_us(struct http_req *r, struct str token)
{
	struct jwt t;
	yyjson_val *claims;
	struct err e;
	int64_t seconds = jwt_read(&r->arena, token, &t, &e) == 0 && json_parse_in(&r->arena, t.claims, &claims, &e) == 0 ? json_int(claims, "exp", 0) : 0;
	return seconds > 0 && seconds < INT64_MAX / SEC ? seconds * SEC : INT64_MAX;
}

/* Revoke the token on all nodes and delete its cookies. */
void logout_get(struct http_req *r)
{
	uint8_t digest[32];
	bool by_cookie;
	struct str token = access_token(r, &by_cookie);
	struct err e = { 0 };
	if (!r->uid || !token.p) {
		logged_out(r, NULL, &e);
		return;
	}
	sha256(token.p, token.len, digest);
	iam_Revoked row = { .digest = pb_bytes_put(&r->arena, str_n((const char *)digest, sizeof(digest))), .has_until_us = true,
			    .until_us = token_until_us(r, token), .uid = (char *)r->uid };
	iam_change(r, &(iam_Change){ .has_kind = true, .kind = iam_Kind_TOKEN_REVOKE, .revoked = &row }, NULL, logged_out);
}

/* ---- lifecycle ---- */

struct logins *logins_new(struct iam *iam)
{
	struct logins *l = xcalloc(1, sizeof(*l));
	l->iam = iam;
	list_init(&l->queue);
	return l;
}

void logins_free(struct logins *l)
{
	if (!l)
		return;
	loop_timer_stop(&l->rest);
	for (struct list *link; (link = list_pop(&l->queue));)
		job_free(list_entry(link, struct login_job, link));
	if (l->running) {
		l->running->logins = NULL;
		l->running->req = NULL;
		if (work_cancel(&l->running->work))
			job_free(l->running);
	}
	throttle_fini(&l->throttle);
	free(l);
}
