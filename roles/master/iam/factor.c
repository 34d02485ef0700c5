/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/iam/factor.h"

#include <ctype.h>

#include "net/base/rnd.h"
#include "net/protobuf/pb_util.h"
#include "net/tls/tls.h"
#include "net/tls/totp.h"
#include "roles/master/iam/factor_rules.h"
#include "roles/master/iam/iam_int.h"
#include "roles/master/iam/unconfirmed.h"

#define RECOVERY_CODES 10
#define RECOVERY_BYTES 10
#define RECOVERY_CHARS 16
#define SEALED_AS      STR("totp")

/* In the request's arena. */
struct factor_request {
	iam_Change change;
	iam_Factor factor;
	char recovery[RECOVERY_CODES][RECOVERY_CHARS + 1]; /* new codes, to show once */
	size_t recovery_count;
	void (*done)(struct http_req *r, void *arg, const struct err *e);
	void *arg;
};

static struct factor_request *request_new(struct http_req *r, iam_Kind kind, struct str uid)
{
	struct factor_request *q = arena_new(&r->arena, struct factor_request);
	q->change = (iam_Change){ .has_kind = true,
				  .kind = kind,
				  .uid = arena_str(&r->arena, uid),
				  .factor = &q->factor };
	q->factor.has_step = true;
	return q;
}

static const char *member_of(struct http_req *r, const char *name)
{
	yyjson_val *body = NULL;
	(void)json_parse_in(&r->arena, r->body, &body, NULL); /* then the member is missing */
	return json_str(body, name, "");
}

/* People type codes with spaces or dashes, and in either case. */
static const char *code_of(struct http_req *r)
{
	char *code = arena_strdup(&r->arena, member_of(r, "code")), *end = code;
	for (const char *c = code; *c; c++)
		if (*c != ' ' && *c != '-')
			*end++ = (char)toupper((unsigned char)*c);
	*end = '\0';
	return code;
}

static int read_factor(struct http_req *r, const char *uid, iam_Factor *out, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	iam_User u;
	if (store_read(((struct iam *)r->arg)->master->store, &txn, e) != 0 ||
	    iam_get(txn, &iam_users, uid, iam_User_fields, &r->arena, &u, e) != 0)
		return e->code;
	*out = u.factor ? *u.factor : (iam_Factor){ 0 };
	return 0;
}

/* ---- using a code ---- */

static void request_on_used(struct http_req *r, void *arg, const struct err *e)
{
	static const struct err wrong = {
		E_UNAUTHORIZED,
		"ERR_INVALID_CODE: The code is wrong, or was used before; enter the next one"
	};
	const struct factor_request *q = arg;
	const bool is_wrong = e->code == E_UNAUTHORIZED ||
			      (e->code == 0 && q->change.kind == iam_Kind_FACTOR_FAIL);
	q->done(r, q->arg, is_wrong ? &wrong : e);
}

/* Proposes q's change if the code fits, and otherwise counts a failure. */
static void use_code(struct http_req *r, struct factor_request *q)
{
	const struct iam *iam = r->arg;
	const char *code = code_of(r);
	AUTO_BUF struct buf secret = BUF_INIT;
	uint8_t digest[FACTOR_DIGEST_BYTES];
	iam_Factor stored = { 0 };
	struct err e = { 0 };
	if (!code[0])
		(void)err_set(&e, E_UNAUTHORIZED,
			      "ERR_CODE_REQUIRED: Enter the code of your authenticator app, or a "
			      "recovery code");
	if (e.code != 0 || read_factor(r, q->change.uid, &stored, &e) != 0) {
		q->done(r, q->arg, &e);
		return;
	}
	sha256(code, strlen(code), digest);
	const struct str recovery = str_n((const char *)digest, sizeof(digest));
	q->factor.sealed = stored.sealed;
	if (factor_find_recovery(&stored, recovery))
		q->factor.recovery = pb_bytes_put(&r->arena, recovery);
	else if (stored.sealed && seal_open_by_key(iam->key, SEALED_AS,
						   pb_bytes_view(stored.sealed), &secret, &e) == 0)
		q->factor.step = totp_step_of(buf_view(&secret), code, loop_unix_us(r->loop));
	if (!q->factor.recovery && q->factor.step == 0)
		q->change.kind = iam_Kind_FACTOR_FAIL;
	iam_change(r, &q->change, q, request_on_used);
}

void factor_check(struct http_req *r, const char *uid, void *arg,
		  void (*done)(struct http_req *r, void *arg, const struct err *e))
{
	struct factor_request *q = request_new(r, iam_Kind_FACTOR_USE, str_of(uid));
	q->done = done;
	q->arg = arg;
	use_code(r, q);
}

/* ---- routes ---- */

/* Clients take 401 for the end of their login. */
static void request_on_disabled(struct http_req *r, void *arg, const struct err *e)
{
	struct err shown = *e;
	shown.code = e->code == E_UNAUTHORIZED ? E_INVALID : e->code;
	iam_done_changed(r, arg, &shown);
}

void factor_disable(struct http_req *r)
{
	struct factor_request *q = request_new(r, iam_Kind_FACTOR_DISABLE, r->params[0]);
	q->done = request_on_disabled;
	use_code(r, q);
}

void factor_reset(struct http_req *r)
{
	iam_change(r, &request_new(r, iam_Kind_FACTOR_RESET, r->params[0])->change, NULL,
		   iam_done_changed);
}

/* A user who has an app keeps the earlier recovery codes, so the answer then has none. */
static void request_on_stored(struct http_req *r, void *arg, const struct err *failure)
{
	const struct factor_request *q = arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	iam_Factor stored = { 0 };
	struct err e = *failure;
	if (e.code != 0 || read_factor(r, q->change.uid, &stored, &e) != 0) {
		iam_reply_err(r, &e);
		return;
	}
	const bool are_stored =
		str_eq(pb_bytes_view(stored.recovery), pb_bytes_view(q->factor.recovery));
	jw_obj(&w, NULL);
	jw_arr(&w, "recovery_codes");
	for (size_t i = 0; are_stored && i < q->recovery_count; i++) {
		const char *code = q->recovery[i];
		jw_str(&w, NULL,
		       arena_printf(&r->arena, "%.4s-%.4s-%.4s-%.4s", code, code + 4, code + 8,
				    code + 12));
	}
	jw_end(&w);
	jw_end(&w);
	iam_reply_json(r, 200, &out);
}

static void store_with_recovery(struct http_req *r, struct factor_request *q, size_t count)
{
	uint8_t random[RECOVERY_BYTES], digests[RECOVERY_CODES][FACTOR_DIGEST_BYTES];
	assert(count <= RECOVERY_CODES);
	for (size_t i = 0; i < count; i++) {
		rnd_bytes(random, sizeof(random));
		totp_base32(random, sizeof(random), q->recovery[i]);
		sha256(q->recovery[i], RECOVERY_CHARS, digests[i]);
	}
	q->recovery_count = count;
	q->factor.recovery =
		pb_bytes_put(&r->arena, str_n((const char *)digests, count * FACTOR_DIGEST_BYTES));
	iam_change(r, &q->change, q, request_on_stored);
}

void factor_require(struct http_req *r)
{
	store_with_recovery(r, request_new(r, iam_Kind_FACTOR_REQUIRE, r->params[0]), 1);
}

static int read_secret(struct http_req *r, iam_Factor *out, struct err *e)
{
	const struct iam *iam = r->arg;
	const char *hex = member_of(r, "secret");
	AUTO_BUF struct buf sealed = BUF_INIT;
	uint8_t bytes[TOTP_SECRET_BYTES] = { 0 };
	const struct str secret = str_n((const char *)bytes, sizeof(bytes));
	if (strlen(hex) != 2 * sizeof(bytes) || !hex_decode(hex, bytes, sizeof(bytes)))
		return err_set(e, E_INVALID,
			       "ERR_INVALID_DATA: \"secret\" must be %d random bytes in hex",
			       TOTP_SECRET_BYTES);
	out->step = totp_step_of(secret, code_of(r), loop_unix_us(r->loop));
	if (out->step == 0)
		return err_set(e, E_INVALID,
			       "ERR_INVALID_CODE: the code does not fit the key; check the clocks "
			       "of the phone and the server, and start again");
	*e = iam->trouble;
	if (e->code != 0 || seal_write_by_key(iam->key, SEALED_AS, secret, &sealed, e) != 0)
		return e->code;
	out->sealed = pb_bytes_put(&r->arena, buf_view(&sealed));
	return 0;
}

static void request_on_confirmed(struct http_req *r, void *arg)
{
	struct factor_request *q = arg;
	struct err e = { 0 };
	if (unconfirmed_check(r, &e) != 0)
		iam_reply_err(r, &e);
	else
		store_with_recovery(r, q, RECOVERY_CODES);
}

void factor_enable(struct http_req *r)
{
	struct factor_request *q = request_new(r, iam_Kind_FACTOR_ENABLE, r->params[0]);
	struct err e = { 0 };
	if (read_secret(r, &q->factor, &e) != 0)
		iam_reply_err(r, &e);
	else
		login_confirm(r, q->change.uid, member_of(r, "password"), q, request_on_confirmed);
}
