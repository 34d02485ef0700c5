/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Maintains the token signing keys and a token for the local root user (LOCAL_TOKENS). The leader
 * creates a key every month. Old keys stay valid for another month, so nobody is logged out. Every
 * LOOK_US and after each policy change:
 *
 *   newest key missing or too old          -> worker creates one -> replicate it
 *   root's token missing or half expired   -> worker signs one   -> write it
 *
 * The lasting key has no creation time and is never removed. The first login that needs it
 * creates it.
 */
#include <fcntl.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/protobuf/pb_util.h"
#include "proto/records.pb.h"
#include "roles/master/iam/iam_int.h"
#include "roles/node/access/root_token.h"

#define KEY_AGE_US (30 * DAY)
#define LOCAL_LIFE_US DAY
#define LOOK_US (10 * SEC)

struct signing_keys {
	struct iam *iam;                 /* borrowed; NULL: shutting down */
	struct work work;
	bool working, again;
	bool failed;                     /* the last attempt at a key or a token */
	struct loop_timer timer;
	int64_t local_until_us;          /* expiry of root's token; 0: no token */

	/* Used by the worker. */
	char *private_pem, *public_pem, *kid;
	bool make;
	int64_t now_us;
	struct buf token;
	struct err err;
};

/* ---- on the worker ---- */

static void make_key(struct signing_keys *k)
{
	struct jwt_key *key = NULL;
	char kid[65];
	if (jwt_key_new(&k->private_pem, &k->public_pem, &k->err) == 0 && jwt_key_read_private(k->private_pem, &key, &k->err) == 0 &&
	    jwt_key_id(key, kid, &k->err) == 0)
		k->kid = xstrdup(kid);
	jwt_key_free(key);
}

static void sign_local(struct signing_keys *k)
{
	AUTO_BUF struct buf claims = BUF_INIT;
	struct jwt_key *key = NULL;
	struct jw w = jw_start(&claims);
	jw_obj(&w, NULL);
	jw_int(&w, "exp", (k->now_us + LOCAL_LIFE_US) / SEC);
	jw_str(&w, "uid", LOCAL_ROOT);
	jw_end(&w);
	if (jwt_key_read_private(k->private_pem, &key, &k->err) == 0)
		(void)jwt_sign(key, k->kid, buf_view(&claims), &k->token, &k->err);
	jwt_key_free(key);
}

static void run(struct work *w)
{
	struct signing_keys *k = container_of(w, struct signing_keys, work);
	if (k->make)
		make_key(k);
	else
		sign_local(k);
}

/* ---- root's token ---- */

static char *local_path(const struct iam *iam) { return xasprintf(LOCAL_TOKENS "/%s", store_cluster_id(iam->master->store)); }

static int write_local(const char *path, struct str token, struct err *e)
{
	int rc = node_mkdirs(LOCAL_TOKENS, 0700, e);
	return rc == 0 ? file_write(path, 0600, token, e) : rc;
}

static void forget_local(struct signing_keys *k)
{
	AUTO_FREE char *path = local_path(k->iam);
	if (k->local_until_us != 0)
		(void)unlink(path);              /* may be gone already */
	k->local_until_us = 0;
	root_token_announce(false);
}

/* ---- on the loop ---- */

static void clear(struct signing_keys *k)
{
	if (k->private_pem)
		explicit_bzero(k->private_pem, strlen(k->private_pem));
	free(MOVE(k->private_pem));
	free(MOVE(k->public_pem));
	free(MOVE(k->kid));
	buf_fini(&k->token);
	k->err.code = 0;
}

static void propose(struct iam *iam, iam_Kind kind, iam_Key *key)
{
	AUTO_BUF struct buf payload = BUF_INIT;
	struct err e = { 0 };
	if (pb_write(iam_Change_fields, &(iam_Change){ .has_kind = true, .kind = kind, .key = key }, &payload, &e) == 0)
		store_propose_forget(iam->master->store, rec_Op_OP_IAM, buf_view(&payload));
}

static enum key_use use_of(const iam_Key *key) { return key->has_created_us ? KEY_MONTHLY : KEY_LASTING; }

int iam_signing_key(struct iam *iam, enum key_use use, char **out_pem, char **out_kid, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf plain = BUF_INIT;
	const iam_Key *newest = NULL;
	iam_Key *keys;
	size_t count;
	if (iam->trouble.code != 0) {
		*e = iam->trouble;
		return e->code;
	}
	int rc = store_read(iam->master->store, &txn, e);
	if (rc == 0)
		rc = IAM_LIST(txn, &iam_keys, iam_Key, &a, &keys, &count, e);
	for (size_t i = 0; rc == 0 && i < count; i++)
		if (use_of(&keys[i]) == use && (!newest || keys[i].created_us > newest->created_us))
			newest = &keys[i];
	if (rc == 0 && !newest)
		rc = err_set(e, E_NOTFOUND, "there is no key to sign tokens with yet");
	if (rc == 0)
		rc = seal_open_by_key(iam->key, str_of(newest->kid), pb_bytes_view(newest->sealed), &plain, e);
	if (rc != 0)
		return rc;
	*out_kid = xstrdup(newest->kid);
	*out_pem = str_dup(buf_view(&plain));
	explicit_bzero(plain.data, plain.len);
	return 0;
}

int iam_key_seal(struct iam *iam, struct arena *a, enum key_use use, const char *kid,
		 const char *private_pem, char *public_pem, iam_Key *out, struct err *e)
{
	AUTO_BUF struct buf sealed = BUF_INIT;
	int rc = seal_write_by_key(iam->key, str_of(kid), str_of(private_pem), &sealed, e);
	if (rc == 0)
		*out = (iam_Key){ .kid = arena_strdup(a, kid), .public_key = arena_strdup(a, public_pem), .sealed = pb_bytes_put(a, buf_view(&sealed)),
				  .has_created_us = use == KEY_MONTHLY,
				  .created_us = loop_unix_us(iam->master->node.loop) };
	return rc;
}

static void use_result(struct signing_keys *k)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *path = local_path(k->iam);
	struct err e = k->err;
	iam_Key key;
	if (e.code == 0 && k->make &&
	    iam_key_seal(k->iam, &a, KEY_MONTHLY, k->kid, k->private_pem, k->public_pem, &key, &e) == 0)
		propose(k->iam, iam_Kind_KEY_ADD, &key);
	else if (e.code == 0 && !k->make && write_local(path, buf_view(&k->token), &e) == 0)
		k->local_until_us = k->now_us + LOCAL_LIFE_US;
	k->failed = e.code != 0;
	root_token_announce(keys_root_token_pending(k));
	if (k->failed)
		LOG(WARN, k->make ? "no key to sign tokens with" : "root of this machine has to log in", "reason=%s", e.text);
}

static void done(struct work *w)
{
	struct signing_keys *k = container_of(w, struct signing_keys, work);
	k->working = false;
	if (!k->iam) {
		clear(k);
		free(k);
		return;
	}
	use_result(k);
	clear(k);
	if (k->again)
		keys_check(k);
}

static void submit(struct signing_keys *k, bool make)
{
	k->working = true;
	k->make = make;
	buf_init(&k->token, BUF_MAX_DEFAULT);
	k->now_us = loop_unix_us(k->iam->master->node.loop);
	work_submit(k->iam->master->node.loop, &k->work, run, done);
}

/* Remove keys that were superseded long ago. newest_us is the newest key's creation time. */
static void drop_old(struct iam *iam, const iam_Key *keys, size_t count, int64_t newest_us, int64_t now_us)
{
	for (size_t i = 0; i < count; i++)
		if (use_of(&keys[i]) == KEY_MONTHLY && keys[i].created_us < newest_us &&
		    now_us - newest_us > KEY_AGE_US / 2 && now_us - keys[i].created_us > 2 * KEY_AGE_US)
			propose(iam, iam_Kind_KEY_REMOVE, &(iam_Key){ .kid = keys[i].kid });
}

static int64_t newest_us(struct iam *iam)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err e = { 0 };
	iam_Key *keys;
	size_t count;
	int64_t newest = 0;
	if (store_read(iam->master->store, &txn, &e) != 0 || IAM_LIST(txn, &iam_keys, iam_Key, &a, &keys, &count, &e) != 0)
		return INT64_MAX;
	for (size_t i = 0; i < count; i++)
		newest = MAX(newest, keys[i].created_us);
	if (store_leads(iam->master->store))
		drop_old(iam, keys, count, newest, loop_unix_us(iam->master->node.loop));
	return newest;
}

static void on_timer(struct loop_timer *t) { keys_check(container_of(t, struct signing_keys, timer)); }

void keys_check(struct signing_keys *k)
{
	struct iam *iam = k->iam;
	struct loop *loop = iam->master->node.loop;
	int64_t now_us = loop_unix_us(loop);
	struct err e = { 0 };
	k->again = k->working;
	if (k->working)
		return;
	loop_timer_start_lazy(loop, &k->timer, LOOK_US, on_timer);        /* check often: a clock jump can expire root's token */
	if (access_mode(iam->access) == iam_Mode_DISABLED) {
		forget_local(k);
		return;
	}
	root_token_announce(keys_root_token_pending(k));
	if (store_leads(iam->master->store) && iam->trouble.code == 0 && now_us - newest_us(iam) > KEY_AGE_US)
		submit(k, true);
	else if (k->local_until_us - now_us < LOCAL_LIFE_US / 2 &&
		 iam_signing_key(iam, KEY_MONTHLY, &k->private_pem, &k->kid, &e) == 0)
		submit(k, false);
}

bool keys_root_token_pending(const struct signing_keys *k)
{
	return access_mode(k->iam->access) != iam_Mode_DISABLED && k->local_until_us == 0 &&
	       !k->failed && k->iam->trouble.code == 0;
}

struct signing_keys *keys_new(struct iam *iam)
{
	struct signing_keys *k = xcalloc(1, sizeof(*k));
	k->iam = iam;
	return k;
}

void keys_free(struct signing_keys *k)
{
	if (!k)
		return;
	loop_timer_stop(&k->timer);
	forget_local(k);
	k->iam = NULL;
	if (k->working && !work_cancel(&k->work))
		return;                          /* done() frees it */
	clear(k);
	free(k);
}
