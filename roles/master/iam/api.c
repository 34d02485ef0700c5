/* SPDX-License-Identifier: Apache-2.0 */
/*
 * HTTP API for users, service accounts and the security mode, as in DC/OS' IAM (bouncer 1.13):
 * unknown objects yield 400, not 404. Reads on any master reflect all acknowledged changes.
 */
#include <stdarg.h>

#include "net/http/html.h"
#include "net/json.h"
#include "net/protobuf/pb_util.h"
#include "net/tls/sha512_crypt.h"
#include "roles/master/iam/factor.h"
#include "roles/master/iam/iam_int.h"
#include "roles/master/iam/person.h"
#include "roles/master/iam/unconfirmed.h"

#define BODY_MAX ((size_t)(64 * KIB))
#define ACS "dcos:adminrouter:acs"

/* ---- request bodies ---- */

/* Parse the JSON body. On failure, reply and return false. */
static bool read_body(struct http_req *r, yyjson_val **out)
{
	struct err e = { 0 };
	struct str type = http_req_header(r, "Content-Type");
	if (type.p && !str_starts(type, STR("application/json"))) {
		iam_reply_fault(r, 415, "ERR_INVALID_DATA", "Send JSON, with Content-Type: application/json");
		return false;
	}
	if (r->body.len == 0)
		iam_reply_fault(r, 400, "ERR_INVALID_DATA", "Request has bad Content-Type or lacks JSON data");
	else if (json_parse_in(&r->arena, r->body, out, &e) != 0)
		iam_reply_fault(r, 400, "ERR_INVALID_DATA", "%s", e.text);
	else if (!yyjson_is_obj(*out))
		iam_reply_fault(r, 400, "ERR_INVALID_DATA", "The body must be a JSON object");
	else
		return true;
	return false;
}

/* An allowed string member of the body. Unlisted members are rejected. */
struct body_member {
	const char *name;
	const char **out;                /* NULL: allowed and ignored */
};

static int read_members(yyjson_val *body, const struct body_member *members, size_t count, struct err *e)
{
	yyjson_obj_iter it;
	yyjson_obj_iter_init(body, &it);
	for (yyjson_val *key; (key = yyjson_obj_iter_next(&it));) {
		const char *name = yyjson_get_str(key);
		yyjson_val *value = yyjson_obj_iter_get_val(key);
		size_t i = 0;
		while (i < count && strcmp(members[i].name, name) != 0)
			i++;
		if (i == count)
			return err_set(e, E_INVALID,
				       "ERR_INVALID_DATA: '%s' is not a field that can be set",
				       name);
		if (!yyjson_is_str(value))
			return err_set(e, E_INVALID, "ERR_INVALID_DATA: '%s' must be a string", name);
		if (members[i].out)
			*members[i].out = yyjson_get_str(value);
	}
	return 0;
}

/* ---- users ---- */

struct user_fields {
	const char *description, *password, *public_key, *provider_type, *provider_id;
};

static int read_wish(yyjson_val *body, struct user_fields *w, struct err *e)
{
	const struct body_member members[] = {
		{ "description", &w->description }, { "password", &w->password }, { "public_key", &w->public_key }, { "provider_type", &w->provider_type },
		{ "provider_id", &w->provider_id }, { "creator_uid", NULL }, { "cluster_url", NULL },
	};
	return read_members(body, members, ARRAY_LEN(members), e);
}

static int check_password(const char *password, struct err *e)
{
	size_t len = 0;
	for (const char *p = password; *p; p++)
		len += (*p & 0xc0) != 0x80;      /* not a continuation byte of UTF-8 */
	return len >= PASSWORD_CHARS_MIN && len <= PASSWORD_CHARS_MAX
		       ? 0
		       : err_set(e, E_INVALID,
				 "ERR_INVALID_DATA: a password must have %d to %d characters",
				 PASSWORD_CHARS_MIN, PASSWORD_CHARS_MAX);
}

static int check_key(const char *pem, struct err *e)
{
	struct jwt_key *key;
	struct err why;
	if (jwt_key_read_public(pem, &key, &why) != 0)
		return err_set(e, E_INVALID, "ERR_INVALID_PUBLIC_KEY: %s", why.text);
	jwt_key_free(key);
	return 0;
}

/* Validate a new user. Users of an external provider have neither password nor key. */
static int check_wish(struct user_fields *w, const char *uid, struct err *e)
{
	bool credentials = w->password || w->public_key;
	if (!w->provider_type && !credentials && strchr(uid, '@')) {
		w->provider_type = "oidc";
		w->provider_id = "https://dcos.auth0.com/";
	}
	bool internal = !w->provider_type || strcmp(w->provider_type, "internal") == 0;
	if (internal && !w->password == !w->public_key)
		return err_set(e, E_INVALID, "ERR_INVALID_DATA: One of `password` or `public_key` must be provided");
	if (internal && w->provider_id && w->provider_id[0])
		return err_set(e, E_INVALID,
			       "ERR_INVALID_DATA: provider_id is only for users of an external "
			       "provider; also set provider_type");
	if (!internal && (credentials || (!w->provider_id && strcmp(w->provider_type, "ldap") != 0)))
		return err_set(e, E_INVALID,
			       "ERR_INVALID_DATA: a user of an external provider needs a "
			       "provider_id, and neither password nor public_key");
	if (!internal && strcmp(w->provider_type, "oidc") != 0 && strcmp(w->provider_type, "ldap") != 0 && strcmp(w->provider_type, "saml") != 0)
		return err_set(e, E_INVALID,
			       "ERR_INVALID_DATA: provider_type must be internal, oidc, ldap or "
			       "saml");
	if (w->password)
		return check_password(w->password, e);
	return w->public_key ? check_key(w->public_key, e) : 0;
}

static char *param(struct http_req *r, size_t i) { return arena_str(&r->arena, r->params[i]); }

static void create_hashed(struct http_req *r, iam_User *u)
{
	iam_change(r, &(iam_Change){ .has_kind = true, .kind = iam_Kind_USER_CREATE, .user = u }, NULL, iam_done_created);
}

static void put_user(struct http_req *r)
{
	struct user_fields w = { 0 };
	struct err e = { 0 };
	yyjson_val *body;
	char *uid = param(r, 0);
	if (!read_body(r, &body))
		return;
	if (iam_check_uid(uid, &e) != 0 || read_wish(body, &w, &e) != 0 || check_wish(&w, uid, &e) != 0) {
		iam_reply_err(r, &e);
		return;
	}
	iam_User *u = arena_new(&r->arena, iam_User);
	bool internal = !w.provider_type || strcmp(w.provider_type, "internal") == 0;
	*u = (iam_User){ .uid = uid, .description = arena_strdup(&r->arena, w.description ? w.description : ""),
			 .public_key = arena_strdup(&r->arena, w.public_key),
			 .provider_type = internal ? NULL : arena_strdup(&r->arena, w.provider_type),
			 .provider_id = internal ? NULL : arena_strdup(&r->arena, w.provider_id) };
	if (w.password)
		login_hash(r, w.password, u, create_hashed);
	else
		create_hashed(r, u);
}

static void update_hashed(struct http_req *r, iam_User *u)
{
	iam_change(r, &(iam_Change){ .has_kind = true, .kind = iam_Kind_USER_UPDATE, .user = u }, NULL, iam_done_changed);
}

/* A hash sets its own cost, for which all other logins would wait. Returns false after refusing. */
static bool permits_password(struct http_req *r, const char *password)
{
	struct str setting;
	return !sha512_crypt_is_hash(str_of(password), &setting) ||
	       access_permits_because(iam_door(r->arg, IAM_ADMINROUTER), r, ACS, MAY_FULL,
				      "the password is a $6$ hash");
}

/* In the request's arena. */
struct password_change {
	iam_User *user;
	const char *password;
};

static void hash_new_password(struct http_req *r, void *arg)
{
	const struct password_change *c = arg;
	login_hash(r, c->password, c->user, update_hashed);
}

static void reply_changed(struct http_req *r, void *arg)
{
	iam_done_changed(r, arg, &(struct err){ 0 });
}

static void on_password_reset(struct http_req *r, void *arg, const struct err *e)
{
	if (e->code != 0)
		iam_reply_err(r, e);
	else
		unconfirmed_set(r, false, arg, reply_changed);
}

static void reset_hashed(struct http_req *r, iam_User *u)
{
	iam_change(r, &(iam_Change){ .has_kind = true, .kind = iam_Kind_USER_UPDATE, .user = u }, NULL, on_password_reset);
}

/* The note of unconfirmed.h is stored before the password, and only an administrator's reset ends it. */
static void change_password(struct http_req *r, iam_User *u, const char *password, const char *current)
{
	struct password_change *c = arena_new(&r->arena, struct password_change);
	*c = (struct password_change){ u, arena_strdup(&r->arena, password) };
	if (current)
		login_confirm(r, u->uid, current, c, hash_new_password);
	else if (cstr_eq(r->uid, u->uid))
		unconfirmed_set(r, true, c, hash_new_password);
	else
		login_hash(r, password, u, reset_hashed);
}

static void patch_user(struct http_req *r)
{
	struct user_fields w = { 0 };
	struct err e = { 0 };
	yyjson_val *body;
	const char *current = NULL;
	const struct body_member members[] = { { "description", &w.description }, { "password", &w.password },
					       { "current_password", &current } };
	if (!read_body(r, &body))
		return;
	int rc = read_members(body, members, ARRAY_LEN(members), &e);
	if (rc == 0 && !w.description && !w.password)
		rc = err_set(&e, E_INVALID, "ERR_INVALID_DATA: One of `description` or `password` must be provided");
	if (rc == 0 && w.password)
		rc = check_password(w.password, &e);
	if (rc != 0) {
		iam_reply_err(r, &e);
		return;
	}
	if (w.password && !permits_password(r, w.password))
		return;
	iam_User *u = arena_new(&r->arena, iam_User);
	*u = (iam_User){ .uid = param(r, 0), .description = arena_strdup(&r->arena, w.description) };
	if (w.password)
		change_password(r, u, w.password, current);
	else
		update_hashed(r, u);
}

static void unbind_deleted(struct http_req *r, void *arg UNUSED) { person_unbind(r); }

/* A new user of that name must not belong to the same person. */
static void on_user_deleted(struct http_req *r, void *arg UNUSED, const struct err *e)
{
	if (e->code != 0)
		iam_reply_err(r, e);
	else
		unconfirmed_set(r, false, NULL, unbind_deleted);
}

static void delete_user(struct http_req *r)
{
	iam_change(r, &(iam_Change){ .has_kind = true, .kind = iam_Kind_USER_DELETE, .uid = param(r, 0) }, NULL, on_user_deleted);
}

void iam_write_user(struct jw *w, const char *key, const iam_User *u)
{
	AUTO_BUF struct buf url = BUF_INIT;
	buf_puts(&url, IAM_PREFIX "/users/");
	url_encode(&url, str_of(u->uid));
	jw_obj(w, key);
	jw_str(w, "uid", u->uid);
	jw_str(w, "url", buf_cstr(&url));
	jw_str(w, "description", u->description ? u->description : "");
	jw_bool(w, "is_remote", u->provider_type != NULL);
	jw_bool(w, "is_service", u->public_key != NULL);
	jw_str(w, "provider_type", u->provider_type ? u->provider_type : "internal");
	jw_str(w, "provider_id", u->provider_id ? u->provider_id : "");
	if (u->public_key)
		jw_str(w, "public_key", u->public_key);
	if (u->factor) {
		jw_obj(w, "totp");
		jw_bool(w, "enabled", u->factor->sealed != NULL);
		jw_bool(w, "required", u->factor->is_required);
		jw_end(w);
	}
	jw_end(w);
}

static int write_users(struct http_req *r, struct kv_txn *txn, struct jw *w, struct err *e)
{
	bool services = str_eq(http_query(r, "type"), STR("service"));
	iam_User *users;
	size_t count;
	int rc = IAM_LIST(txn, &iam_users, iam_User, &r->arena, &users, &count, e);
	if (rc != 0)
		return rc;
	jw_obj(w, NULL);
	jw_arr(w, "array");
	for (size_t i = 0; i < count; i++)
		if ((users[i].public_key != NULL) == services && !users[i].delegation)
			iam_write_user(w, NULL, &users[i]);
	jw_end(w);
	jw_end(w);
	return 0;
}

static int write_one_user(struct http_req *r, struct kv_txn *txn, struct jw *w, struct err *e)
{
	iam_User u;
	char *uid = param(r, 0);
	int rc = iam_get(txn, &iam_users, uid, iam_User_fields, &r->arena, &u, e);
	if (rc == E_NOTFOUND)
		return err_set(e, rc, "ERR_UNKNOWN_USER_ID: there is no user '%s'", uid);
	if (rc == 0)
		iam_write_user(w, NULL, &u);
	return rc;
}

static void get_users(struct http_req *r) { iam_reply_read(r, write_users); }
static void get_user(struct http_req *r) { iam_reply_read(r, write_one_user); }

/* ---- keys and providers ---- */

static int newest_first(const void *a, const void *b)
{
	const iam_Key *x = a, *y = b;
	return (x->created_us < y->created_us) - (x->created_us > y->created_us);
}

/* Some clients take only the first key, so it is the one that signs now. */
static int write_keys(struct http_req *r, struct kv_txn *txn, struct jw *w, struct err *e)
{
	iam_Key *keys;
	size_t count;
	int rc = IAM_LIST(txn, &iam_keys, iam_Key, &r->arena, &keys, &count, e);
	if (rc == 0 && count > 0)
		qsort(keys, count, sizeof(*keys), newest_first);
	jw_obj(w, NULL);
	jw_arr(w, "keys");
	for (size_t i = 0; rc == 0 && i < count; i++) {
		AUTO_BUF struct buf n = BUF_INIT, exponent = BUF_INIT;
		struct jwt_key *key;
		rc = jwt_key_read_public(keys[i].public_key, &key, e);
		if (rc != 0)
			break;
		rc = jwt_key_numbers(key, &n, &exponent, e);
		jwt_key_free(key);
		jw_obj(w, NULL);
		jw_str(w, "kid", keys[i].kid);
		jw_str(w, "kty", "RSA");
		jw_str(w, "alg", "RS256");
		jw_str(w, "use", "sig");
		jw_strn(w, "n", buf_view(&n));
		jw_strn(w, "e", buf_view(&exponent));
		jw_end(w);
	}
	jw_end(w);
	jw_end(w);
	return rc;
}

static void get_keys(struct http_req *r) { iam_reply_read(r, write_keys); }

static const struct { const char *id, *type, *method, *description; } own_providers[] = {
	{ "dcos-users", "dcos-uid-password", "dcos-usercredential-post-receive-authtoken", "Users of this cluster, by password" },
	{ "dcos-services", "dcos-uid-servicekey", "dcos-servicecredential-post-receive-authtoken", "Service accounts of this cluster, by key" },
};

static void write_provider(struct jw *w, const char *id, const char *type, const char *method, const char *description, const char *url)
{
	jw_obj(w, id);
	jw_str(w, "authentication-type", type);
	jw_str(w, "client-method", method);
	jw_str(w, "description", description);
	jw_obj(w, "config");
	jw_str(w, "start_flow_url", url);
	jw_end(w);
	jw_end(w);
}

/* The original dcos CLI chooses its login flow by client-method. */
static int write_providers(struct http_req *r, struct kv_txn *txn, struct jw *w, struct err *e)
{
	iam_Provider *more;
	size_t count;
	int rc = IAM_LIST(txn, &iam_providers, iam_Provider, &r->arena, &more, &count, e);
	jw_obj(w, NULL);
	for (size_t i = 0; i < ARRAY_LEN(own_providers); i++)
		write_provider(w, own_providers[i].id, own_providers[i].type, own_providers[i].method, own_providers[i].description, IAM_PREFIX "/auth/login");
	for (size_t i = 0; rc == 0 && i < count; i++)
		write_provider(w, more[i].id, "oidc-authorization-code-flow", "browser-prompt-authtoken", more[i].description ? more[i].description : "",
			       arena_printf(&r->arena, IAM_PREFIX "/auth/login?oidc-provider=%s&target=" CLI_TARGET,
					    more[i].id));
	jw_end(w);
	return rc;
}

static void get_providers(struct http_req *r) { iam_reply_read(r, write_providers); }

/* ---- pages ---- */

static void get_login_page(struct http_req *r)
{
	const struct iam *iam = r->arg;
	html_reply(r, login_page(), iam->login_policy);
}

static int write_ui_config(struct http_req *r, struct kv_txn *txn, struct jw *w, struct err *e UNUSED)
{
	struct iam *iam = r->arg;
	jw_obj(w, NULL);
	jw_obj(w, "uiConfiguration");
	jw_obj(w, "plugins");
	jw_obj(w, "mesos");
	jw_str(w, "logging-strategy", "logrotate");      /* tasks write to their sandboxes */
	jw_end(w);
	jw_end(w);
	jw_end(w);
	jw_obj(w, "clusterConfiguration");
	jw_bool(w, "firstUser", kv_count(txn, &iam_users) == 0);
	jw_str(w, "id", store_cluster_id(iam->master->store));
	jw_end(w);
	jw_end(w);
	return 0;
}

static void get_ui_config(struct http_req *r) { iam_reply_read(r, write_ui_config); }

/* ---- the mode ---- */

static void get_security(struct http_req *r)
{
	struct iam *iam = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "mode", access_mode_name(access_mode(iam->access)));
	jw_end(&w);
	iam_reply_json(r, 200, &out);
}

/* Root's next command needs the token that a master writes when the cluster closes. */
static void done_mode_set(struct http_req *r, void *arg UNUSED, const struct err *e)
{
	if (e->code != 0)
		iam_reply_err(r, e);
	else
		iam_await_root_token(r, iam_done_changed);
}

static void put_security(struct http_req *r)
{
	yyjson_val *body;
	iam_Mode mode;
	if (!read_body(r, &body))
		return;
	if (!access_mode_of(str_of(json_str(body, "mode", "")), &mode))
		iam_reply_fault(r, 400, "ERR_INVALID_DATA", "\"mode\" must be disabled, permissive or strict");
	else
		iam_change(r, &(iam_Change){ .has_kind = true, .kind = iam_Kind_MODE_SET, .has_mode = true,
					     .mode = mode }, NULL, done_mode_set);
}

/* DC/OS Enterprise clients read the mode here; open DC/OS has no such file. */
static void get_bootstrap_config(struct http_req *r)
{
	struct iam *iam = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	if (access_mode(iam->access) == iam_Mode_DISABLED) {
		http_reply_message(r, 404, "Access control is disabled");
		return;
	}
	jw_obj(&w, NULL);
	jw_str(&w, "security", access_mode_name(access_mode(iam->access)));
	jw_end(&w);
	iam_reply_json(r, 200, &out);
}

/* Clients probe this path; a 401 tells them to log in. */
static void get_nothing(struct http_req *r) { iam_reply_fault(r, 404, "ERR_UNKNOWN_PATH", "There is nothing here; users are below " IAM_PREFIX "/users"); }

/* ---- the table ---- */

#define P IAM_PREFIX
const struct route iam_routes[] = {
	/* method      path                          handler               permission        body max  help */
	{ GET,         P,                            get_nothing,          "login",          0,        "Login probe: 401 if a login is needed, otherwise 404" },
	{ POST,        P "/auth/login",              login_post,           "public",         BODY_MAX, "Log in: {\"uid\", \"password\"}, or a service account's {\"uid\", \"token\"}; gives a token and cookies" },
	{ GET,         P "/auth/login",              login_get,            "public",         0,        "Log in through a provider: ?oidc-provider= ?target=" },
	{ GET,         P "/auth/oidc/callback",      oidc_callback,        "public",         0,        "OpenID Connect redirect URI" },
	{ GET,         P "/auth/oidc/providers",     oidc_list,            ACS,              0,        "OpenID Connect providers" },
	{ GET,         P "/auth/oidc/providers/{id}", oidc_get,            ACS,              0,        "A provider, without its secret" },
	{ PUT,         P "/auth/oidc/providers/{id}", oidc_put,            "dcos:superuser", BODY_MAX, "Set a provider up: {description, issuer, base_url, client_id, client_secret}" },
	{ PATCH,       P "/auth/oidc/providers/{id}", oidc_patch,          "dcos:superuser", BODY_MAX, "Change a provider; absent and empty fields keep their values" },
	{ DELETE,      P "/auth/oidc/providers/{id}", oidc_delete,         "dcos:superuser", 0,        "Remove a provider; its users cannot log in any more" },
	{ GET,         P "/auth/logout",             logout_get,           "public",         0,        "Revoke the token that is sent" },
	{ GET,         P "/auth/jwks",               get_keys,             "public",         0,        "Keys that tokens are signed with" },
	{ GET,         P "/auth/providers",          get_providers,        "public",         0,        "Login methods" },
	{ GET,         P "/users",                   get_users,            ACS,              0,        "Users; ?type=service: service accounts" },
	{ GET,         P "/users/{uid}",             get_user,             ACS " or self",   0,        "A user" },
	{ PUT,         P "/users/{uid}",             put_user,             ACS,              BODY_MAX, "Create a user with a password, or a service account with a public_key" },
	{ PATCH,       P "/users/{uid}",             patch_user,           ACS " or self",   BODY_MAX, "Change description or password; a new password ends the user's logins" },
	{ DELETE,      P "/users/{uid}",             delete_user,          ACS,              0,        "Delete a user and their grants" },
	{ DELETE,      P "/users/{uid}/subject",     person_unbind,        ACS,              0,        "Forget which account of its provider the user is" },
	{ PUT,         P "/users/{uid}/totp",        factor_enable,        ACS " or self",   BODY_MAX, "Turn the second factor on: {password, secret, code}; gives recovery_codes" },
	{ DELETE,      P "/users/{uid}/totp",        factor_reset,         ACS,              0,        "Remove the second factor, even a required one" },
	{ POST,        P "/users/{uid}/totp/disable", factor_disable,      ACS " or self",   BODY_MAX, "Turn the second factor off: {code}" },
	{ POST,        P "/users/{uid}/totp/require", factor_require,      ACS,              BODY_MAX, "Require a second factor; gives recovery_codes for a user who has none" },
	{ GET,         "/login",                     get_login_page,       "public",         0,        "A page to log in; ?redirect=" },
	{ GET,         P "/uiconfig",                get_ui_config,        "public",         0,        "Configuration that DC/OS' UI reads before a login" },
	{ GET,         "/dcos-metadata/ui-config.json", get_ui_config,     "public",         0,        "The same" },
	{ GET,         "/dcos/v1/security",          get_security,         "public",         0,        "The security mode: {\"mode\"}" },
	{ PUT,         "/dcos/v1/security",          put_security,         "dcos:superuser", BODY_MAX, "Set the security mode" },
	{ PUT,         "/dcos/v1/quotas/{*group}",   quota_put,            "dcos:superuser", BODY_MAX, "Limit a group: {\"cpus\", \"mem\", \"instances\"}" },
	{ DELETE,      "/dcos/v1/quotas/{*group}",   quota_delete,         "dcos:superuser", 0,        "Remove its limits" },
	{ GET,         "/dcos-metadata/bootstrap-config.json", get_bootstrap_config, "public", 0,      "The mode, for clients of DC/OS Enterprise" },
	ROUTE_END,
};
