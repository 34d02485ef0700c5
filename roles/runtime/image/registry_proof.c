/* SPDX-License-Identifier: Apache-2.0 */
/* Shared by all registry requests: URLs, error responses and authentication. See registry.h. */
#include "net/http/redirect.h"
#include "net/limits.h"
#include "roles/runtime/image/registry.h"

#define LOGINS_MAX 3                     /* a token may expire during a large transfer */
#define TOKEN_TRIES_MAX 4                /* retries and redirects for one token */
#define TOKEN_PAUSE_US (200 * MSEC)

char *registry_url(const struct registry *r, const char *path)
{
	return arena_printf(r->arena, "%s://%s%s/v2/%s/%s", r->plain ? "http" : "https", r->host,
			    r->prefix ? r->prefix : "", r->ref.repo, path);
}

static bool same_origin(const char *url, const char *other)
{
	struct url at, home;
	return url_parse(url, &at) && url_parse(other, &home) && at.tls == home.tls && at.port == home.port &&
	       str_ieq(at.host, home.host);
}

bool registry_is_at(const struct registry *r, const char *url) { return same_origin(url, registry_url(r, "")); }

bool registry_is_redirect(int status) { return status == 301 || status == 302 || status == 303 || status == 307 || status == 308; }

bool registry_follow_to_tls(struct registry *r, const char *from, const char *to)
{
	if (!to || !cstr_starts(from, "http:") || !cstr_starts(to, "https:") ||
	    strcmp(from + strlen("http"), to + strlen("https")) != 0)
		return false;
	if (registry_is_at(r, from))
		r->plain = false;
	return registry_is_at(r, to);
}

int registry_refusal(const struct registry *r, int status, struct str body, struct err *e)
{
	yyjson_val *root = NULL;
	struct err ignored = { 0 };
	(void)json_parse_in(r->arena, body, &root, &ignored);
	const char *message = json_str(root, "errors.0.message", json_str(root, "message", ""));
	int code = status == 404 ? E_NOTFOUND : status == 403 ? E_DENIED : E_BADGATEWAY;
	return err_set(e, code, "it answers %d %s%s%.300s", status, http_status_text(status),
		       message[0] ? ": " : "", message);
}

/* ---- challenges ---- */

void registry_proof_read(struct registry_proof *a, struct registry *r, const struct http_headers *headers)
{
	struct registry_challenge one;
	a->challenge = (struct registry_challenge){ .realm = "", .service = "", .scope = "" };
	for (size_t i = 0; i < headers->count; i++) {        /* pick the strongest of all headers */
		if (!str_ieq(headers->rows[i].name, STR("WWW-Authenticate")))
			continue;
		registry_challenge_read(r->arena, headers->rows[i].value, &one);
		if (one.auth > a->challenge.auth)
			a->challenge = one;
	}
}

void registry_proof_cancel(struct registry_proof *a)
{
	http_call_cancel(MOVE(a->call));
	loop_timer_stop(&a->timer);
}

static void on_decided(struct loop_timer *t)
{
	struct registry_proof *a = container_of(t, struct registry_proof, timer);
	a->done(a);
}

static void ask_token(struct registry_proof *a);

static void on_pause(struct loop_timer *t) { ask_token(container_of(t, struct registry_proof, timer)); }

/* Follows a redirect, or waits out a failure of the token server. */
static bool ask_again(struct registry_proof *a, const struct http_answer *answer, int code)
{
	struct registry *r = a->registry;
	bool moved = code == 0 && registry_is_redirect(answer->status);
	bool passing = code == 0 ? answer->status >= 500 : code == E_CLOSED;
	if (moved)
		a->url = redirect_resolve(r->arena, a->url, http_header_get(&answer->headers, "Location"));
	if (!a->url || !(moved || passing) || a->tries == TOKEN_TRIES_MAX)
		return false;
	loop_timer_start(r->loop, &a->timer, moved ? 0 : TOKEN_PAUSE_US << a->tries, on_pause);
	a->tries++;
	return true;
}

static void on_token(struct http_call *c, const struct http_answer *answer, const struct err *e)
{
	struct registry_proof *a = http_call_arg(c);
	struct registry *r = a->registry;
	yyjson_val *root = NULL;
	struct err ignored = { 0 };
	const char *token = "";
	a->call = NULL;
	if (ask_again(a, answer, e->code))
		return;
	if (e->code == 0 && answer->status == 200) {
		(void)json_parse_in(r->arena, answer->body, &root, &ignored);
		token = json_str(root, "token", json_str(root, "access_token", ""));
	}
	if (e->code != 0)
		a->err = *e;
	else if (answer->status >= 500 || answer->status == 429 || registry_is_redirect(answer->status))
		(void)err_set(&a->err, E_BADGATEWAY, "its token server '%s' answers %d %s; try again later",
			      a->challenge.realm, answer->status, http_status_text(answer->status));
	else if (answer->status != 200)
		(void)err_set(&a->err, E_UNAUTHORIZED, "'%s' issued no token: %d %s%s",
			      a->challenge.realm, answer->status, http_status_text(answer->status),
			      r->login.basic || r->login.identity_token
				      ? "; the credentials may be wrong"
				      : "; no credentials are configured for it");
	else if (!token[0] || strpbrk(token, "\r\n"))
		(void)err_set(&a->err, E_BADGATEWAY, "its token server's response has no token");
	else
		r->authorization = arena_printf(r->arena, "Authorization: Bearer %s", token);
	a->done(a);
}

static void add_parameter(struct buf *out, const char *name, const char *value)
{
	buf_printf(out, "%s%s=", out->len ? "&" : "", name);
	url_encode(out, str_of(value));
}

/*
 * Adds the scopes. There may be several: the target repository and one that a layer is mounted
 * from.
 */
static void add_scopes(struct buf *form, const struct registry_proof *a)
{
	const struct registry *r = a->registry;
	struct str rest = str_of(a->challenge.scope[0] ? a->challenge.scope : arena_printf(r->arena, "repository:%s:%s", r->ref.repo, a->actions));
	while (rest.p)
		add_parameter(form, "scope", arena_str(r->arena, str_cut(&rest, ' ')));
}

static void ask_token(struct registry_proof *a)
{
	static const struct http_call_events events = { .done = on_token };
	struct registry *r = a->registry;
	const struct registry_challenge *c = &a->challenge;
	AUTO_BUF struct buf form = BUF_INIT;
	if (c->service[0])
		add_parameter(&form, "service", c->service);
	add_scopes(&form, a);
	const char *headers[3] = { "Accept: application/json", NULL, NULL };
	struct http_call_spec spec = { .method = GET, .headers = headers, .tls = r->tls, .body_max = LIMIT_REGISTRY_TOKEN_BYTES };
	bool trusted = !a->url || same_origin(a->url, c->realm);        /* others get no credentials */
	if (r->login.identity_token && trusted) {
		add_parameter(&form, "grant_type", "refresh_token");
		add_parameter(&form, "client_id", "dcos-node");
		add_parameter(&form, "refresh_token", r->login.identity_token);
		headers[1] = "Content-Type: application/x-www-form-urlencoded";
		spec.method = POST;
		spec.url = c->realm;
		spec.body = buf_view(&form);
	} else {
		if (r->login.basic && trusted)
			headers[1] = arena_printf(r->arena, "Authorization: Basic %s", r->login.basic);
		spec.url = arena_printf(r->arena, "%s%c%s", c->realm, strchr(c->realm, '?') ? '&' : '?', buf_cstr(&form));
	}
	spec.url = a->url = a->url ? a->url : spec.url;
	spec.proxy = http_proxy_for(spec.url);
	a->call = http_call_start(r->loop, &spec, &events, a);
}

void registry_proof_start(struct registry_proof *a, struct registry *r, const char *actions, void (*done)(struct registry_proof *a))
{
	struct url realm;
	bool known = r->login.basic || r->login.identity_token, again = a->logins++ > 0;
	a->registry = r;
	a->actions = actions;
	a->done = done;
	a->url = NULL;
	a->tries = 0;
	if (a->challenge.auth == REGISTRY_BEARER && a->logins <= LOGINS_MAX) {
		if (url_parse(a->challenge.realm, &realm) && (realm.tls || r->plain)) {
			ask_token(a);
			return;
		}
		(void)err_set(&a->err, E_DENIED,
			      "its token server is not an https URL, so credentials would be sent "
			      "unencrypted");
	} else if (a->challenge.auth == REGISTRY_BASIC && r->login.basic && !again) {
		r->authorization = arena_printf(r->arena, "Authorization: Basic %s", r->login.basic);
	} else if (a->challenge.out_of_scope) {
		(void)err_set(&a->err, E_UNAUTHORIZED, "the repository '%s' does not exist, or %s", r->ref.repo,
			      known ? "the configured login has no access to it: check the name and the login's rights"
				    : "it is private: check the name, or run `docker login`");
	} else {
		(void)err_set(&a->err, E_UNAUTHORIZED,
			      known ? "it rejected the configured credentials"
				    : "it requires credentials, but none are configured: run "
				      "`docker login` or `dcos auth login` first");
	}
	loop_timer_start(r->loop, &a->timer, 0, on_decided);
}
