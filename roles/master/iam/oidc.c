/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Login by OpenID Connect (Core 1.0, authorization code flow; Discovery 1.0). This file learns who
 * has come; person.c finds that person's user.
 *
 *   GET …/auth/login?oidc-provider=ID&target=/x
 *       303 to the provider, with a signed state that a cookie binds to this browser
 *   GET …/auth/oidc/callback?code=&state=
 *       trade the code and client secret for an ID token; set cookies, 303 to the target
 *   POST …/auth/login {"token": ID TOKEN}
 *       used by the dcos CLI of open DC/OS
 *
 * The cookie holds the code verifier of PKCE (RFC 7636). URLs carry only its digest, as the challenge
 * and the nonce, so whoever learns the URL of a callback cannot finish that login.
 *
 * Each request to the provider is one call of ask(): its configuration, tokens, keys and UserInfo.
 * Nothing is cached between logins. Anybody can start a flow, so each waits in the queue of logins.
 */
#include "net/base/base64.h"
#include "net/base/rnd.h"
#include "net/http/util.h"
#include "net/protobuf/pb_util.h"
#include "net/tls/tls.h"
#include "roles/master/iam/iam_int.h"
#include "roles/master/iam/person.h"
#include "roles/node/machine/authorities.h"

#define STATE_COOKIE "dcos-oidc-state"
#define STATE_LIFE_US (10 * MINUTE)
#define ANSWER_BYTES_MAX ((size_t)(256 * KIB))
#define ASK_TIMEOUT_US (10 * SEC)
#define ERROR_PART_MAX 160
#define BODY_MAX ((size_t)(64 * KIB))

/* One login through a provider; lives in its request's arena. */
struct oidc_flow {
	struct http_req *req;
	iam_Provider provider;
	struct tls_ctx *tls;                 /* owned */
	struct http_call *call;              /* NULL: no call in progress */
	void (*next)(struct oidc_flow *f, yyjson_val *answer);
	void (*if_client_refused)(struct oidc_flow *f);      /* another try for this call, or NULL */
	const char *token, *code, *target, *nonce;      /* token: ID token; nonce: expected in it, or NULL */
	const char *verifier, *token_url, *keys_url;
	const char *userinfo_url, *access_token;        /* NULL: there is none */
	const char *authorization;           /* header line for the next call, or NULL */
	yyjson_val *claims;                  /* of the ID token, once it is verified */
	bool browser;                        /* ends with cookies and a page */
};

/* ---- the end of a flow ---- */

static struct http_req *flow_end(struct oidc_flow *f)
{
	struct http_req *r = f->req;
	http_call_cancel(MOVE(f->call));
	tls_ctx_free(MOVE(f->tls));
	r->gone = NULL;
	r->user = NULL;
	return r;
}

static void on_gone(struct http_req *r) { (void)flow_end(r->user); }

static void flow_refuse(struct oidc_flow *f, const char *uid, const char *why)
{
	login_refuse(flow_end(f), uid, "oidc-login", why);
}

/* The provider has signed the token, so its holder may learn what is wrong with it. */
static void flow_refuse_claims(struct oidc_flow *f, yyjson_val *claims, const char *why)
{
	struct http_req *r = flow_end(f);
	login_refuse_saying(r, json_str(claims, "email", ""), "oidc-login", why,
			    arena_printf(&r->arena, "The login at provider '%s' is not valid here: %s",
					 f->provider.id, why));
}

static const char *user_claim(const iam_Provider *p) { return p->user_claim ? p->user_claim : "email"; }

/* A name with dots is a URL at Auth0, and a path at Keycloak. */
static yyjson_val *claim_of(yyjson_val *claims, const char *name)
{
	yyjson_val *value = yyjson_obj_get(claims, name);
	return value || !name ? value : json_at(claims, name);
}

static bool lacks_groups(const struct oidc_flow *f)
{
	return f->provider.groups_claim && !claim_of(f->claims, f->provider.groups_claim);
}

/* ---- requests to the provider ---- */

/* Return the code of an error response (RFC 6749, 5.2), or "". */
static const char *error_code(struct arena *a, struct str body)
{
	struct err e;
	yyjson_val *answer;
	return json_parse_in(a, str_of(arena_str(a, body)), &answer, &e) == 0 ? json_str(answer, "error", "") : "";
}

static void on_done(struct http_call *c, const struct http_answer *a, const struct err *e)
{
	struct oidc_flow *f = http_call_arg(c);
	struct err why = *e;
	yyjson_val *answer;
	void (*retry)(struct oidc_flow *f) = f->if_client_refused;
	f->if_client_refused = NULL;
	f->call = NULL;
	bool is_down = why.code != 0 || a->status >= 500;
	if (why.code == 0 && a->status != 200) {
		const char *code = error_code(&f->req->arena, a->body);
		/* Glewlwyd answers 403 and unauthorized_client. */
		bool client_refused = a->status == 401 || cstr_eq(code, "invalid_client") ||
				      cstr_eq(code, "unauthorized_client");
		if (retry && client_refused) {
			retry(f);
			return;
		}
		(void)err_set(&why, E_BADGATEWAY, "it answered HTTP %d%s%.64s", a->status, code[0] ? ", " : "", code);
	}
	if (why.code == 0 && json_parse_in(&f->req->arena, str_of(arena_str(&f->req->arena, a->body)), &answer, &why) == 0)
		f->next(f, answer);
	else if (claim_of(f->claims, user_claim(&f->provider)) && !(is_down && lacks_groups(f)))
		f->next(f, NULL);                /* UserInfo is optional then, and AD FS refuses it */
	else
		iam_reply_fault(flow_end(f), 502, "ERR_PROVIDER",
				"The request to provider '%s' failed: %s", f->provider.id, why.text);
}

static void ask(struct oidc_flow *f, const char *url, const char *form, void (*next)(struct oidc_flow *f, yyjson_val *answer))
{
	static const struct http_call_events events = { .done = on_done };
	const char *const headers[] = { "Accept: application/json", "Content-Type: application/x-www-form-urlencoded",
					MOVE(f->authorization), NULL };
	struct http_call_spec spec = { .method = form ? POST : GET, .url = url, .headers = headers, .body = str_of(form ? form : ""), .tls = f->tls,
				       .timeout_us = ASK_TIMEOUT_US, .body_max = ANSWER_BYTES_MAX, .proxy = http_proxy_for(url) };
	f->next = next;
	f->call = http_call_start(f->req->loop, &spec, &events, f);
}

static int make_tls(const iam_Provider *p, struct tls_ctx **out, struct err *e)
{
	AUTO_BUF struct buf ca = BUF_INIT;
	if (p->ca_certs)
		buf_puts(&ca, p->ca_certs);
	else if (!p->unverified && read_authorities(NULL, &ca, e) != 0)
		return e->code;
	struct tls_config c = { .verify = p->unverified ? TLS_VERIFY_NONE : TLS_VERIFY_REQUIRED, .ca_pem = p->unverified ? NULL : buf_cstr(&ca) };
	return tls_ctx_new(&c, out, e);
}

static const char *discovery_url(struct oidc_flow *f)
{
	struct str issuer = str_of(f->provider.issuer);
	while (issuer.len > 0 && issuer.p[issuer.len - 1] == '/')
		issuer.len--;
	return arena_printf(&f->req->arena, STR_FMT "/.well-known/openid-configuration", STR_ARG(issuer));
}

static struct oidc_flow *flow_new(struct http_req *r, const iam_Provider *p)
{
	struct oidc_flow *f = arena_new(&r->arena, struct oidc_flow);
	f->req = r;
	f->provider = *p;
	return f;
}

static void on_turn(struct http_req *r, void *arg)
{
	struct oidc_flow *f = arg;
	struct err e = { 0 };
	if (make_tls(&f->provider, &f->tls, &e) != 0) {
		iam_reply_err(r, &e);
		return;
	}
	r->user = f;
	r->gone = on_gone;
	ask(f, discovery_url(f), NULL, f->next);
}

/* Start a flow, which will reply to its request. `next` gets the provider's configuration. */
static void flow_start(struct oidc_flow *f, void (*next)(struct oidc_flow *f, yyjson_val *config))
{
	f->next = next;
	login_in_turn(f->req, f, on_turn);
}

/* ---- the ID token (Core 1.0, 3.1.3.7) ---- */

/* list: an array of strings, or one string. */
static bool lists(yyjson_val *list, const char *wanted)
{
	yyjson_val *one;
	size_t i, n;
	if (yyjson_is_str(list))
		return cstr_eq(yyjson_get_str(list), wanted);
	yyjson_arr_foreach(list, i, n, one)
		if (cstr_eq(yyjson_get_str(one), wanted))
			return true;
	return false;
}

/*
 * The claim is optional (Core 1.0, 5.1): Microsoft Entra ID and Okta leave it out, and Amazon Cognito
 * may send a string. A token that we did not fetch ourselves needs it, as in DC/OS.
 */
static bool vouches_for_address(const struct oidc_flow *f, yyjson_val *verified)
{
	return verified ? yyjson_is_true(verified) || yyjson_equals_str(verified, "true") : f->code != NULL;
}

/* The audience is not enough: Keycloak adds clients to that of the access tokens of other clients. */
static bool is_for_client(yyjson_val *claims, const char *client_id)
{
	yyjson_val *holder = yyjson_obj_get(claims, "azp");
	return lists(yyjson_obj_get(claims, "aud"), client_id) && (!holder || yyjson_equals_str(holder, client_id));
}

/* Return what is wrong with the claims, or NULL. */
static const char *fault_of(const struct oidc_flow *f, yyjson_val *claims, int64_t unix_us)
{
	if (!cstr_eq(json_str(claims, "iss", NULL), f->provider.issuer))
		return "the ID token is from another issuer";
	if (!is_for_client(claims, f->provider.client_id))
		return "the ID token is for another client";
	if (json_int(claims, "exp", 0) <= unix_us / SEC || !yyjson_is_num(yyjson_obj_get(claims, "iat")) || !json_str(claims, "sub", "")[0])
		return "the ID token has expired, or lacks iat or sub";
	if (f->nonce && !cstr_eq(json_str(claims, "nonce", NULL), f->nonce))
		return "the ID token is for another login";
	return NULL;
}

/* Return the key that the token names, or the only key if it names none. */
static struct jwt_key *key_of(yyjson_val *keys, const struct jwt *t)
{
	yyjson_val *list = yyjson_obj_get(keys, "keys"), *key;
	size_t i, n;
	yyjson_arr_foreach(list, i, n, key) {
		struct jwt_key *out;
		struct err e;
		bool named = t->kid.p && str_eq_c(t->kid, json_str(key, "kid", ""));
		if ((named || (!t->kid.p && n == 1)) && cstr_eq(json_str(key, "kty", NULL), "RSA") &&
		    jwt_key_of_numbers(str_of(json_str(key, "n", "")), str_of(json_str(key, "e", "")), &out, &e) == 0)
			return out;
	}
	return NULL;
}

/* The claim from the ID token, or else from UserInfo. */
static yyjson_val *either_claim(const struct oidc_flow *f, yyjson_val *info, const char *name)
{
	yyjson_val *value = claim_of(f->claims, name);
	return value ? value : claim_of(info, name);
}

/* info: the answer of UserInfo, or NULL. */
static void log_in(struct oidc_flow *f, yyjson_val *info)
{
	const char *claim = user_claim(&f->provider);
	struct person p = {
		.provider = &f->provider,
		.subject = json_str(f->claims, "sub", NULL),
		.name = yyjson_get_str(either_claim(f, info, claim)),
		.groups = either_claim(f, info, f->provider.groups_claim),
		/* A Google account may keep the verified address of a former employer. */
		.is_private = cstr_starts(f->provider.issuer, "https://accounts.google.com") &&
			      !claim_of(f->claims, "hd"),
		.target = f->browser ? f->target : NULL,
	};
	if (p.name && cstr_eq(claim, "email") && !vouches_for_address(f, either_claim(f, info, "email_verified")))
		flow_refuse_claims(f, info ? info : f->claims, "the provider has not verified the e-mail address");
	else if (!p.groups && claim_of(claim_of(f->claims, "_claim_names"), f->provider.groups_claim))
		flow_refuse_claims(f, f->claims, "the account has more groups than fit into a token; "
				   "let the provider send only those assigned to this application");
	else
		person_log_in(flow_end(f), &p);
}

/* The answer counts only if it is about the token's user (Core 1.0, 5.3.2) and address. */
static void on_userinfo(struct oidc_flow *f, yyjson_val *info)
{
	const char *email = json_str(f->claims, "email", NULL);
	bool same = cstr_eq(json_str(info, "sub", NULL), json_str(f->claims, "sub", "")) &&
		    (!email || cstr_eq(json_str(info, "email", NULL), email));
	log_in(f, same ? info : NULL);
}

/*
 * In the code flow a claim may be only in UserInfo (Core 1.0, 5.4). Okta puts the address into the
 * ID token, but says only in UserInfo whether it is verified.
 */
static void find_claims(struct oidc_flow *f)
{
	const iam_Provider *p = &f->provider;
	bool complete = claim_of(f->claims, user_claim(p)) && claim_of(f->claims, "email_verified") &&
			!lacks_groups(f);
	if (complete || !f->userinfo_url || !f->access_token) {
		log_in(f, NULL);
		return;
	}
	f->authorization = arena_printf(&f->req->arena, "Authorization: Bearer %s", f->access_token);
	ask(f, f->userinfo_url, NULL, on_userinfo);
}

static void on_keys(struct oidc_flow *f, yyjson_val *keys)
{
	struct jwt t;
	struct err e = { 0 };
	yyjson_val *claims;
	struct arena *a = &f->req->arena;
	if (jwt_read(a, str_of(f->token), &t, &e) != 0) {
		flow_refuse(f, "", e.text);
		return;
	}
	struct jwt_key *key = key_of(keys, &t);
	bool good = key && jwt_verify(key, &t);
	jwt_key_free(key);
	if (!good || json_parse_in(a, t.claims, &claims, &e) != 0) {
		flow_refuse(f, "", "the ID token is not signed by the provider");
		return;
	}
	const char *fault = fault_of(f, claims, loop_unix_us(f->req->loop));
	f->claims = claims;
	if (fault)
		flow_refuse_claims(f, claims, fault);
	else
		find_claims(f);
}

static void on_config_for_keys(struct oidc_flow *f, yyjson_val *config)
{
	const char *url = json_str(config, "jwks_uri", NULL);
	if (url)
		ask(f, url, NULL, on_keys);
	else
		iam_reply_fault(flow_end(f), 502, "ERR_PROVIDER", "The provider's configuration names no keys");
}

/* ---- providers as they are stored ---- */

static int find_provider(struct iam *iam, struct arena *a, const char *id, const char *issuer, iam_Provider *out, struct err *e)
{
	AUTO_TXN struct kv_txn *txn = NULL;
	iam_Provider *all;
	size_t count;
	int rc = store_read(iam->master->store, &txn, e);
	if (rc == 0)
		rc = IAM_LIST(txn, &iam_providers, iam_Provider, a, &all, &count, e);
	for (size_t i = 0; rc == 0 && i < count; i++) {
		if ((id && cstr_eq(all[i].id, id)) || (issuer && cstr_eq(all[i].issuer, issuer))) {
			*out = all[i];
			return 0;
		}
	}
	return rc != 0 ? rc : err_set(e, E_NOTFOUND, "ERR_UNKNOWN_PROVIDER_ID: no provider '%s' is set up", id ? id : issuer);
}

void oidc_login(struct http_req *r, const char *token)
{
	struct jwt t;
	struct err e = { 0 };
	yyjson_val *claims;
	iam_Provider p;
	if (jwt_read(&r->arena, str_of(token), &t, &e) != 0 || json_parse_in(&r->arena, t.claims, &claims, &e) != 0 ||
	    find_provider(r->arg, &r->arena, NULL, json_str(claims, "iss", ""), &p, &e) != 0) {
		login_refuse(r, "", "oidc-login", e.text);
		return;
	}
	struct oidc_flow *f = flow_new(r, &p);
	f->token = arena_strdup(&r->arena, token);
	flow_start(f, on_config_for_keys);
}

/* ---- in a browser ---- */

/* Encode the state as "base64url(JSON).HMAC", which only masters can produce. */
static char *state_write(const struct iam *iam, struct arena *a, const char *provider, const char *target, const char *nonce, int64_t until_us)
{
	AUTO_BUF struct buf json = BUF_INIT, out = BUF_INIT;
	uint8_t mac[32];
	struct jw w = jw_start(&json);
	jw_obj(&w, NULL);
	jw_str(&w, "provider", provider);
	jw_str(&w, "target", target);
	jw_str(&w, "nonce", nonce);
	jw_int(&w, "until", until_us);
	jw_end(&w);
	base64url_write(&out, buf_view(&json));
	hmac_sha256(str_n((const char *)iam->key, sizeof(iam->key)), buf_view(&out), mac);
	buf_putc(&out, '.');
	base64url_write(&out, str_n((const char *)mac, sizeof(mac)));
	return arena_str(a, buf_view(&out));
}

static yyjson_val *state_read(const struct iam *iam, struct arena *a, struct str state, int64_t unix_us)
{
	struct str mac_text = state, json_text = str_cut(&mac_text, '.');
	uint8_t mac[32], *given = arena_alloc(a, base64_room(mac_text.len) + 1), *json = arena_alloc(a, base64_room(json_text.len) + 1);
	size_t mac_len, json_len;
	yyjson_val *out;
	struct err e;
	if (!mac_text.p || !base64_read(mac_text, given, &mac_len) || mac_len != sizeof(mac) || !base64_read(json_text, json, &json_len))
		return NULL;
	hmac_sha256(str_n((const char *)iam->key, sizeof(iam->key)), json_text, mac);
	if (!bytes_same(mac, given, sizeof(mac)) || json_parse_in(a, str_n((const char *)json, json_len), &out, &e) != 0)
		return NULL;
	return json_int(out, "until", 0) > unix_us ? out : NULL;
}

static const char *callback_url(const iam_Provider *p, struct arena *a)
{
	struct str base = str_of(p->base_url ? p->base_url : "");
	while (base.len > 0 && base.p[base.len - 1] == '/')
		base.len--;
	return arena_printf(a, STR_FMT IAM_PREFIX "/auth/oidc/callback", STR_ARG(base));
}

static const char *challenge_of(struct arena *a, struct str verifier)
{
	AUTO_BUF struct buf out = BUF_INIT;
	uint8_t digest[32];
	sha256(verifier.p, verifier.len, digest);
	base64url_write(&out, str_n((const char *)digest, sizeof(digest)));
	return arena_str(a, buf_view(&out));
}

static void on_config_for_login(struct oidc_flow *f, yyjson_val *config)
{
	struct http_req *r = f->req;
	struct iam *iam = r->arg;
	const char *url = json_str(config, "authorization_endpoint", NULL);
	AUTO_BUF struct buf to = BUF_INIT;
	uint8_t random[32];
	char verifier[2 * sizeof(random) + 1];
	if (!url) {
		iam_reply_fault(flow_end(f), 502, "ERR_PROVIDER", "The provider's configuration has no authorization_endpoint");
		return;
	}
	/* Discovery 1.0, 4.3. Auth0's issuer ends with a slash, which is easy to leave out. */
	const char *issuer = json_str(config, "issuer", "");
	if (!cstr_eq(issuer, f->provider.issuer)) {
		iam_reply_fault(flow_end(f), 502, "ERR_PROVIDER",
				"Provider '%s' is set up with the issuer '%s', but calls itself '%s'",
				f->provider.id, f->provider.issuer, issuer);
		return;
	}
	rnd_bytes(random, sizeof(random));
	hex_encode(random, sizeof(random), verifier);
	const char *nonce = challenge_of(&r->arena, str_of(verifier));
	const char *state = state_write(iam, &r->arena, f->provider.id, f->target, nonce, loop_unix_us(r->loop) + STATE_LIFE_US);
	buf_printf(&to, "%s%cresponse_type=code&scope=openid%%20email", url, strchr(url, '?') ? '&' : '?');
	if (f->provider.scopes)
		url_encode(&to, str_of(arena_printf(&r->arena, " %s", f->provider.scopes)));
	buf_puts(&to, "&client_id=");
	url_encode(&to, str_of(f->provider.client_id));
	buf_puts(&to, "&redirect_uri=");
	url_encode(&to, str_of(callback_url(&f->provider, &r->arena)));
	buf_printf(&to, "&code_challenge_method=S256&code_challenge=%s&nonce=%s&state=%s", nonce, nonce, state);
	(void)flow_end(f);
	http_set_header(r, "Set-Cookie", STATE_COOKIE "=%s; Path=" IAM_PREFIX "/auth; Max-Age=600; HttpOnly; SameSite=Lax%s", verifier,
			http_client_uses_tls(r) ? "; Secure" : "");
	http_redirect(r, 303, buf_cstr(&to));
}

/* Restrict the redirect target to a path on this cluster. */
static const char *safe_target(struct http_req *r, struct str wanted)
{
	if (str_eq(wanted, STR(CLI_TARGET)))
		return CLI_TARGET;
	bool own = wanted.len > 0 && wanted.p[0] == '/' && !(wanted.len > 1 && (wanted.p[1] == '/' || wanted.p[1] == '\\'));
	for (size_t i = 0; own && i < wanted.len; i++)
		own = wanted.p[i] > ' ' && wanted.p[i] <= '~' && wanted.p[i] != '\\';
	return own ? arena_str(&r->arena, wanted) : "/";
}

void login_get(struct http_req *r)
{
	struct str id = http_query(r, "oidc-provider");
	struct err e = { 0 };
	iam_Provider p;
	if (!id.p) {
		iam_reply_fault(r, 400, "ERR_MISSING_QUERY_PARAMETERS", "Name the provider with ?oidc-provider=");
		return;
	}
	if (find_provider(r->arg, &r->arena, arena_str(&r->arena, id), NULL, &p, &e) != 0) {
		iam_reply_err(r, &e);
		return;
	}
	struct oidc_flow *f = flow_new(r, &p);
	f->target = safe_target(r, http_query(r, "target"));
	flow_start(f, on_config_for_login);
}

static void on_tokens(struct oidc_flow *f, yyjson_val *answer)
{
	const char *access_token = json_str(answer, "access_token", NULL);
	f->access_token = access_token && !strpbrk(access_token, "\r\n") ? access_token : NULL;
	f->token = json_str(answer, "id_token", NULL);
	if (f->token)
		ask(f, f->keys_url, NULL, on_keys);
	else
		iam_reply_fault(flow_end(f), 502, "ERR_PROVIDER", "The provider gave no ID token");
}

/* RFC 6749, 2.3.1: both parts are form-encoded first. */
static const char *basic_header(struct arena *a, const char *client_id, struct str secret)
{
	AUTO_BUF struct buf pair = BUF_INIT, header = BUF_INIT;
	url_encode(&pair, str_of(client_id));
	buf_putc(&pair, ':');
	url_encode(&pair, secret);
	buf_puts(&header, "Authorization: Basic ");
	base64_write(&header, buf_view(&pair));
	return arena_str(a, buf_view(&header));
}

static void trade_code(struct oidc_flow *f, bool secret_in_form)
{
	struct iam *iam = f->req->arg;
	AUTO_BUF struct buf form = BUF_INIT, secret = BUF_INIT;
	struct err e = { 0 };
	if (seal_open_by_key(iam->key, str_of(f->provider.id), pb_bytes_view(f->provider.client_secret), &secret, &e) != 0) {
		iam_reply_err(flow_end(f), &e);
		return;
	}
	/* The header replaces the last two fields: Okta refuses even a client_id beside it. */
	const char *const fields[] = { "code", f->code, "redirect_uri", callback_url(&f->provider, &f->req->arena), "code_verifier", f->verifier,
				       "client_id", f->provider.client_id, "client_secret", buf_cstr(&secret) };
	if (!secret_in_form)
		f->authorization = basic_header(&f->req->arena, f->provider.client_id, buf_view(&secret));
	buf_puts(&form, "grant_type=authorization_code");
	for (size_t i = 0; i < ARRAY_LEN(fields) - (secret_in_form ? 0 : 4); i += 2) {
		buf_printf(&form, "&%s=", fields[i]);
		url_encode(&form, str_of(fields[i + 1]));
	}
	ask(f, f->token_url, buf_cstr(&form), on_tokens);
}

static void trade_code_by_header(struct oidc_flow *f) { trade_code(f, false); }

/*
 * The configuration lists the methods of the provider, but a client may be registered for only one
 * of them, by default the header (Core 1.0, 9). So the header follows if the form is refused.
 */
static void on_config_for_code(struct oidc_flow *f, yyjson_val *config)
{
	f->token_url = json_str(config, "token_endpoint", NULL);
	f->keys_url = json_str(config, "jwks_uri", NULL);
	f->userinfo_url = json_str(config, "userinfo_endpoint", NULL);
	if (!f->token_url || !f->keys_url) {
		iam_reply_fault(flow_end(f), 502, "ERR_PROVIDER", "The provider's configuration lacks token_endpoint or jwks_uri");
		return;
	}
	bool in_form = lists(yyjson_obj_get(config, "token_endpoint_auth_methods_supported"), "client_secret_post");
	f->if_client_refused = in_form ? trade_code_by_header : NULL;
	trade_code(f, in_form);
}

/* Return a parameter of an error response, which is ASCII (RFC 6749, 4.1.2.1), cut to fit a message. */
static struct str error_part(struct http_req *r, const char *name)
{
	struct str text = http_query(r, name);
	size_t len = 0;
	while (len < MIN(text.len, (size_t)ERROR_PART_MAX) && text.p[len] >= ' ' && text.p[len] <= '~')
		len++;
	return len > 0 ? str_n(text.p, len) : STR("");
}

static void reply_no_code(struct http_req *r, const char *provider)
{
	struct str error = error_part(r, "error"), detail = error_part(r, "error_description");
	if (error.len == 0)
		error = STR("it sent no code");
	iam_reply_fault(r, 401, "ERR_INVALID_CREDENTIALS",
			"Provider '%s' refused the login: " STR_FMT "%s" STR_FMT, provider,
			STR_ARG(error), detail.len > 0 ? ", " : "", STR_ARG(detail));
}

void oidc_callback(struct http_req *r)
{
	struct iam *iam = r->arg;
	yyjson_val *state = state_read(iam, &r->arena, http_query(r, "state"), loop_unix_us(r->loop));
	struct str code = http_query(r, "code"), bound = access_cookie(r, STATE_COOKIE);
	const char *nonce = json_str(state, "nonce", NULL);
	struct err e = { 0 };
	iam_Provider p;
	if (!nonce || !bound.p || !cstr_eq(challenge_of(&r->arena, bound), nonce)) {
		iam_reply_fault(r, 401, "ERR_INVALID_CREDENTIALS", "This login did not begin in this browser, or took too long; begin again");
		return;
	}
	if (code.len == 0) {
		reply_no_code(r, json_str(state, "provider", ""));
		return;
	}
	if (find_provider(iam, &r->arena, json_str(state, "provider", ""), NULL, &p, &e) != 0) {
		iam_reply_err(r, &e);
		return;
	}
	/* RFC 9207: the code of one provider must not go to another. */
	struct str sender = http_query(r, "iss");
	if (sender.p && !str_eq_c(sender, p.issuer)) {
		iam_reply_fault(r, 401, "ERR_INVALID_CREDENTIALS",
				"This login began at provider '%s', but another one answered; begin again", p.id);
		return;
	}
	struct oidc_flow *f = flow_new(r, &p);
	f->browser = true;
	f->nonce = nonce;
	f->verifier = arena_str(&r->arena, bound);
	f->code = arena_str(&r->arena, code);
	f->target = json_str(state, "target", "/");
	flow_start(f, on_config_for_code);
}

/* ---- managing providers ---- */

/* Settings that DC/OS does not have. */
static const struct { const char *name; size_t at; } extras[] = {
	{ "user_claim",   offsetof(iam_Provider, user_claim) },
	{ "groups_claim", offsetof(iam_Provider, groups_claim) },
	{ "create_users", offsetof(iam_Provider, create_users) },
	{ "scopes",       offsetof(iam_Provider, scopes) },
};

static char **extra_of(iam_Provider *p, size_t i) { return (char **)((char *)p + extras[i].at); }

/* An empty member removes the setting. */
static void read_extras(yyjson_val *body, iam_Provider *p)
{
	for (size_t i = 0; i < ARRAY_LEN(extras); i++) {
		const char *text = json_str(body, extras[i].name, NULL);
		if (text)
			*extra_of(p, i) = text[0] ? (char *)text : NULL;
	}
}

static int write_providers(struct http_req *r, struct kv_txn *txn, struct jw *w, struct err *e)
{
	iam_Provider *all;
	size_t count;
	int rc = IAM_LIST(txn, &iam_providers, iam_Provider, &r->arena, &all, &count, e);
	jw_obj(w, NULL);
	for (size_t i = 0; rc == 0 && i < count; i++)
		jw_str(w, all[i].id, all[i].description ? all[i].description : "");
	jw_end(w);
	return rc;
}

/* Write a provider, without its secret. */
static int write_provider(struct http_req *r, struct kv_txn *txn, struct jw *w, struct err *e)
{
	char *id = arena_str(&r->arena, r->params[0]);
	iam_Provider p;
	int rc = iam_get(txn, &iam_providers, id, iam_Provider_fields, &r->arena, &p, e);
	if (rc != 0)
		return rc == E_NOTFOUND ? err_set(e, rc, "ERR_UNKNOWN_PROVIDER_ID: no provider '%s' is set up", id) : rc;
	jw_obj(w, NULL);
	jw_str(w, "description", p.description ? p.description : "");
	jw_str(w, "issuer", p.issuer);
	jw_str(w, "base_url", p.base_url);
	jw_str(w, "client_id", p.client_id);
	jw_bool(w, "verify_server_certificate", !p.unverified);
	if (p.ca_certs)
		jw_str(w, "ca_certs", p.ca_certs);
	for (size_t i = 0; i < ARRAY_LEN(extras); i++)
		if (*extra_of(&p, i))
			jw_str(w, extras[i].name, *extra_of(&p, i));
	jw_end(w);
	return 0;
}

void oidc_list(struct http_req *r) { iam_reply_read(r, write_providers); }
void oidc_get(struct http_req *r) { iam_reply_read(r, write_provider); }

void oidc_put(struct http_req *r)
{
	struct iam *iam = r->arg;
	AUTO_BUF struct buf sealed = BUF_INIT;
	struct err e = { 0 };
	yyjson_val *body;
	struct arena *a = &r->arena;
	char *id = arena_str(a, r->params[0]);
	static const char *const needed[] = { "description", "issuer", "base_url", "client_id", "client_secret" };
	if (iam_check_uid(id, &e) != 0 || json_parse_in(a, r->body, &body, &e) != 0) {
		iam_reply_fault(r, 400, "ERR_INVALID_DATA", "%s", e.text);
		return;
	}
	for (size_t i = 0; i < ARRAY_LEN(needed); i++) {
		if (json_str(body, needed[i], NULL))
			continue;
		iam_reply_fault(r, 400, "ERR_INVALID_DATA", "A provider needs \"%s\"", needed[i]);
		return;
	}
	if (seal_write_by_key(iam->key, str_of(id), str_of(json_str(body, "client_secret", "")), &sealed, &e) != 0) {
		iam_reply_err(r, &e);
		return;
	}
	iam_Provider p = {
		.id = id, .description = (char *)json_str(body, "description", ""), .issuer = (char *)json_str(body, "issuer", ""),
		.base_url = (char *)json_str(body, "base_url", ""), .client_id = (char *)json_str(body, "client_id", ""),
		.client_secret = pb_bytes_put(a, buf_view(&sealed)), .ca_certs = (char *)json_str(body, "ca_certs", NULL),
		.has_unverified = true, .unverified = !json_bool(body, "verify_server_certificate", true),
	};
	read_extras(body, &p);
	iam_change(r, &(iam_Change){ .has_kind = true, .kind = iam_Kind_PROVIDER_PUT, .provider = &p }, NULL, iam_done_created);
}

/* An empty member keeps the old value too: DC/OS' Go client sends "" for what it does not change. */
static void patch_text(yyjson_val *body, const char *name, char **value)
{
	const char *text = json_str(body, name, "");
	if (text[0])
		*value = (char *)text;
}

static void patch_fresh(struct http_req *r, void *arg, const struct err *failure)
{
	struct iam *iam = r->arg;
	yyjson_val *body = arg;
	AUTO_BUF struct buf sealed = BUF_INIT;
	struct err e = *failure;
	const char *id = arena_str(&r->arena, r->params[0]), *secret = json_str(body, "client_secret", "");
	iam_Provider p = { 0 };
	if (e.code != 0 || find_provider(iam, &r->arena, id, NULL, &p, &e) != 0 ||
	    (secret[0] && seal_write_by_key(iam->key, str_of(id), str_of(secret), &sealed, &e) != 0)) {
		iam_reply_err(r, &e);
		return;
	}
	if (secret[0])
		p.client_secret = pb_bytes_put(&r->arena, buf_view(&sealed));
	patch_text(body, "description", &p.description);
	patch_text(body, "issuer", &p.issuer);
	patch_text(body, "base_url", &p.base_url);
	patch_text(body, "client_id", &p.client_id);
	patch_text(body, "ca_certs", &p.ca_certs);
	read_extras(body, &p);
	p.has_unverified = true;
	p.unverified = !json_bool(body, "verify_server_certificate", !p.unverified);
	iam_change(r, &(iam_Change){ .has_kind = true, .kind = iam_Kind_PROVIDER_PUT, .provider = &p }, NULL, iam_done_changed);
}

void oidc_patch(struct http_req *r)
{
	struct err e = { 0 };
	yyjson_val *body;
	if (json_parse_in(&r->arena, r->body, &body, &e) != 0 || !yyjson_is_obj(body))
		iam_reply_fault(r, 400, "ERR_INVALID_DATA", "The body must be a JSON object");
	else
		iam_freshen(r, body, patch_fresh);
}

void oidc_delete(struct http_req *r)
{
	iam_Provider p = { .id = arena_str(&r->arena, r->params[0]) };
	iam_change(r, &(iam_Change){ .has_kind = true, .kind = iam_Kind_PROVIDER_REMOVE, .provider = &p }, NULL, iam_done_changed);
}
