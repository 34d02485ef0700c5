/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Blocking HTTP requests for the dcos command. Each call runs the event loop until its response
 * arrives; streams (streams.c) continue meanwhile. Server errors become readable messages. Failed
 * requests are retried on the next master (failover.h).
 */
#include <signal.h>
#include <stdio.h>

#include "net/tls/chain.h"
#include "roles/cli/client_int.h"
#include "roles/cli/config.h"
#include "roles/cli/failover.h"
#include "roles/cli/masters.h"
#include "roles/cli/wording.h"
#include "store/features.h"

#define PROBE_TIMEOUT_US (5 * SEC)
#define HINT_AFTER_US (3 * SEC)
#define READ_TIMEOUT_US (15 * SEC)       /* see timeout_of */

void answer_fini(struct answer *a)
{
	yyjson_doc_free(a->doc);
	free(a->body);
	free(a->deployment);
	*a = (struct answer){ 0 };
}

yyjson_val *answer_json(const struct answer *a) { return a->doc ? yyjson_doc_get_root(a->doc) : NULL; }

/* ---- error messages ---- */

/* Appends Marathon's "details": [{"path": …, "errors": a list or one string}]. */
static void explain_details(yyjson_val *details, struct buf *text)
{
	yyjson_arr_iter it, each;
	yyjson_val *detail, *error;
	if (yyjson_is_str(details))
		buf_printf(text, ": %s", yyjson_get_str(details));
	yyjson_arr_iter_init(details, &it);
	while ((detail = yyjson_arr_iter_next(&it))) {
		yyjson_val *errors = json_at(detail, "errors");
		buf_printf(text, "\n  %s: %s", json_str(detail, "path", "/"), yyjson_is_str(errors) ? yyjson_get_str(errors) : "");
		yyjson_arr_iter_init(errors, &each);
		for (bool more = false; (error = yyjson_arr_iter_next(&each)); more = true)
			buf_printf(text, "%s%s", more ? "; " : "", yyjson_is_str(error) ? yyjson_get_str(error) : "");
	}
}

/* Appends the readable explanations that our Marathon sends along with `details`. */
static void explain_plainly(yyjson_val *sentences, struct buf *text)
{
	yyjson_arr_iter it;
	yyjson_val *sentence;
	yyjson_arr_iter_init(sentences, &it);
	while ((sentence = yyjson_arr_iter_next(&it)))
		buf_printf(text, "\n  %s", yyjson_is_str(sentence) ? yyjson_get_str(sentence) : "");
}

/* Appends a Marathon message, replacing API options and paths with CLI flags and commands. */
static void add_message(struct buf *out, const char *message, yyjson_val *answer)
{
	AUTO_FREE char *watch = xasprintf("`dcos marathon deployment watch %s`", json_str(answer, "deployments.0.id", "ID"));
	const struct { const char *of_api, *here; } words[] = {
		{ "the option '?force=true'", "--force" }, { "?force=true", "--force" },
		{ "View details at '/v2/deployments/<DEPLOYMENT_ID>'", watch },
	};
	while (*message) {
		size_t i = 0;
		while (i < ARRAY_LEN(words) && !cstr_starts(message, words[i].of_api))
			i++;
		if (i < ARRAY_LEN(words))
			buf_puts(out, words[i].here);
		else
			buf_append(out, message, 1);
		message += i < ARRAY_LEN(words) ? strlen(words[i].of_api) : 1;
	}
}

bool client_is_failure(int status) { return status >= 400 || status == 307 || status == 308; }

int client_explain(int status, const char *body, struct err *e)
{
	AUTO_JSON yyjson_doc *doc = yyjson_read(body, strlen(body), 0);
	yyjson_val *root = doc ? yyjson_doc_get_root(doc) : NULL;
	/* DC/OS' IAM and certificate APIs use other members for the message. */
	const char *message = json_str(root, "message", json_str(root, "description", json_str(root, "errors.0.message", NULL)));
	AUTO_BUF struct buf text = BUF_INIT;
	if (status == 401 && getenv("DCOS_ACS_TOKEN"))
		return err_set(e, E_UNAUTHORIZED, "Authentication failed: the token in DCOS_ACS_TOKEN is wrong, expired or revoked. "
			       "Replace it, or unset it and run `dcos auth login`");
	if (status == 401)
		return err_set(e, E_UNAUTHORIZED, "Authentication failed. Please run `dcos auth login`");
	if (status == 403 && !message)
		return err_set(e, E_DENIED, "You are not authorized to perform this operation");
	if (!message)
		return err_set(e, status == 404 ? E_NOTFOUND : E_IO, "the cluster answered HTTP %d: %.300s", status,
			       body[0] ? body : http_status_text(status));
	yyjson_val *explanation = json_at(root, "explanation");
	add_message(&text, message, root);
	if (yyjson_arr_size(explanation) > 0)
		explain_plainly(explanation, &text);
	else if (!cstr_eq(json_str(root, "details.0.errors.0", ""), message))       /* Metronome repeats its message here */
		explain_details(json_at(root, "details"), &text);
	return err_set(e, status == 404 ? E_NOTFOUND : status == 403 ? E_DENIED : E_IO, "%s", buf_cstr(&text));
}

int client_explain_answer(const struct cli *c, const struct answer *a, struct err *e)
{
	struct err told = { 0 };
	int rc = client_explain(a->status, a->body, &told);
	AUTO_JSON yyjson_doc *doc = cli_words(c) == WORDS_OF_COMPOSE ? yyjson_read(a->body, strlen(a->body), 0) : NULL;
	yyjson_val *refusal = yyjson_doc_get_root(doc);
	if (a->status == 409 && json_at(refusal, "deployments"))
		return err_set(e, rc, "The service is locked by one or more deployments. Override with --force. See `dcos compose ps`.");
	return err_set(e, rc, "%s", cli_reword(c, json_str(refusal, "messageForCompose", told.text)));
}

/* ---- requests ---- */

char *client_path(const char *above, const char *id, const char *rest)
{
	AUTO_BUF struct buf out = BUF_INIT;
	buf_puts(&out, above);
	url_encode_path(&out, str_of(id));
	buf_puts(&out, rest);
	return xstrdup(buf_cstr(&out));
}

void client_head_fini(struct client_head *h)
{
	free(h->url);
	*h = (struct client_head){ 0 };
}

/* Returns the path of a URL on one of the cluster's masters, or NULL for any other URL. */
static const char *path_in_cluster(const struct cli *c, const char *url)
{
	for (size_t i = 0; i < c->url_count; i++)
		if (cstr_starts(url, c->urls[i]) && url[strlen(c->urls[i])] == '/')
			return url + strlen(c->urls[i]);
	return NULL;
}

int client_head_fill(struct cli *c, const char *path, const char *accept, size_t at, struct client_head *h, struct err *e)
{
	size_t n = 0;
	h->lines[n++] = c->content_type ? c->content_type : "Content-Type: application/json";
	h->lines[n++] = "User-Agent: dcos-cli";
	if (accept || c->accept)
		h->lines[n++] = accept ? accept : c->accept;
	if (path[0] != '/') {
		h->url = xstrdup(path);
		return trust_prepare(c, h->url, e);
	}
	const char *base;
	int rc = cli_url(c, &base, e);
	if (rc != 0)
		return rc;
	AUTO_FREE char *moved = c->service_url && cstr_starts(path, c->service_path)
				? xasprintf("%s%s", c->service_url, path + strlen(c->service_path))
				: NULL;
	path = moved ? path_in_cluster(c, moved) : path;
	if (!path) {                             /* another server: it must not get our token */
		h->url = MOVE(moved);
		return trust_prepare(c, h->url, e);
	}
	h->url = xasprintf("%s%s", c->urls[at], path);
	h->lines[n++] = FEATURES_HEADER_LINE(FEATURE_LEVEL);
	h->lines[n++] = c->authorization;        /* last, because it may be NULL */
	return trust_prepare(c, h->url, e);
}

size_t client_masters_for(const struct cli *c, const char *path) { return path[0] == '/' ? c->url_count : 1; }

int client_unreachable(const struct cli *c, const char *path, const struct err *why, struct err *e)
{
	if (path[0] != '/' && c->url_count > 0)          /* one master, or another server */
		return err_set(e, why->code, "%s", why->text);
	if (why->code == E_DENIED)                       /* without an answer, only TLS says that */
		return err_set(e, why->code, "%s; " TRUST_ADVICE, why->text);
	if (why->code == E_TIMEOUT && cstr_starts(path, "/system/v1/agent/"))
		return err_set(e, why->code, "%s; `dcos node doctor` checks the agent", why->text);
	if (config_asks_own_master(c))
		return err_set(e, why->code, "%s; `dcos-node services` shows why this machine's master does not answer", why->text);
	if (c->url_count > 1)
		return err_set(e, why->code, "%s; is a master of the cluster at %s up? All its %zu addresses were tried",
			       why->text, c->own_url ? c->own_url : c->urls[0], c->url_count);
	return err_set(e, why->code, "%s; is the cluster at %s up?", why->text, c->url_count > 0 ? c->urls[0] : "that address");
}

int client_refuse_old_cluster(struct err *e)
{
	return err_set(e, E_UNSUPPORTED, "the cluster is more than one release older than this `dcos`; use the `dcos` of its "
		       "version, or " FEATURES_SKIP_ADVICE);
}

struct call_state {
	struct cli *cli;
	struct answer *out;
	struct err err;
	bool sent;                   /* the server may have received it */
	unsigned tls_port;           /* of a redirect to HTTPS; 0: none */
	bool done;
};

static void call_on_done(struct http_call *call, const struct http_answer *a, const struct err *failure)
{
	struct call_state *s = http_call_arg(call);
	loop_stop(s->cli->loop);
	s->done = true;
	s->sent = a->sent && !str_eq(http_header_get(&a->headers, HTTP_NOT_SENT), STR("true"));
	if (failure->code != 0) {
		s->err = *failure;
		return;
	}
	AUTO_FREE char *location = a->status == 307 ? str_dup(http_header_get(&a->headers, "Location")) : NULL;
	struct url to;
	s->tls_port = location && url_parse(location, &to) && to.tls ? to.port : 0;
	struct str deployment = http_header_get(&a->headers, "Marathon-Deployment-Id");
	*s->out = (struct answer){
		.status = a->status, .body = str_dup(a->body), .len = a->body.len, .deployment = deployment.p ? str_dup(deployment) : NULL,
	};
	s->out->doc = yyjson_read(s->out->body, s->out->len, 0);
}

static bool allowed(int status, const int *allow)
{
	for (; allow && *allow; allow++)
		if (*allow == status || *allow == ANY_STATUS)
			return true;
	return !client_is_failure(status);
}

/* Reads give up early if another master may answer, or if they ask a node for its metrics. */
static int64_t timeout_of(const struct cli *c, enum http_method method, const char *path)
{
	bool brief = method == GET && (client_masters_for(c, path) > 1 || strstr(path, "/metrics/v0/"));
	return c->timeout_us ? c->timeout_us : brief ? READ_TIMEOUT_US : CALL_TIMEOUT_US;
}

/* Makes one attempt at one master. Fails only if interrupted or no cluster is attached. */
static int call_once(struct call_state *s, enum http_method method, const char *path, const char *body, size_t at, struct err *e)
{
	static const struct http_call_events events = { .done = call_on_done };
	AUTO_HEAD struct client_head head = { 0 };
	struct cli *c = s->cli;
	int rc = client_head_fill(c, path, NULL, at, &head, e);
	if (rc != 0)
		return rc;
	bool others = client_masters_for(c, path) > 1;
	struct http_call_spec spec = {
		.method = method, .url = head.url, .headers = head.lines, .body = c->body_len > 0 ? str_n(body, c->body_len) : str_of(body ? body : ""),
		.timeout_us = timeout_of(c, method, path),
		.connect_timeout_us = others ? CONNECT_TIMEOUT_US : 0,
		.body_max = GIB,         /* the state of 150,000 tasks has a fifth of that */
	};
	struct http_call *call = http_call_start(c->loop, &spec, &events, s);
	while (!s->done && !c->interrupted)
		loop_run(c->loop);
	if (s->done)
		return 0;
	http_call_cancel(call);
	return err_set(e, E_TIMEOUT, "interrupted");
}

/* Makes a plain request, without the headers and the body length of the caller's own one. */
static void refresh_masters(struct cli *c)
{
	const char *content_type = MOVE(c->content_type), *accept = MOVE(c->accept);
	size_t body_len = c->body_len;
	struct err e = { 0 };
	c->body_len = 0;
	(void)client_learn_masters(c, &e);       /* on failure, keep the cached list */
	c->content_type = content_type;
	c->accept = accept;
	c->body_len = body_len;
}

/* Prefers the master that answered, and refreshes the list of masters if needed. */
static void settle_on(struct cli *c, size_t at)
{
	bool learn = at > 0 || c->urls_old;
	if (at > 0)
		cli_prefer_url(c, at);
	c->urls_old = false;
	if (learn)
		refresh_masters(c);
}

/* ---- moving to HTTPS ---- */

/* Makes one GET request to the first master, without the token and the caller's own headers. */
static int ask_first(const struct cli *c, const char *path, struct answer *out, unsigned *out_tls_port, struct err *e)
{
	struct cli bare = { .loop = c->loop, .urls = { c->urls[0] }, .url_count = 1, .timeout_us = PROBE_TIMEOUT_US,
			    .verify_chosen = c->verify_chosen };
	struct call_state s = { .cli = &bare, .out = out };
	answer_fini(out);
	int rc = call_once(&s, GET, path, NULL, 0, e);
	if (out_tls_port)
		*out_tls_port = s.tls_port;
	return rc == 0 && s.err.code != 0 ? err_set(e, s.err.code, "%s", s.err.text) : rc;
}

/* The CA comes over HTTP, which the user trusted so far with the token. */
static int learn_authority(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	char print[FINGERPRINT_TEXT];
	int rc = ask_first(c, CA_PATH, &a, NULL, e);
	chain_keep_first(a.body);
	if (rc == 0)
		rc = config_fingerprint(a.body, print, e);
	if (rc == 0)
		rc = http_client_trust(c->loop, a.body, e);
	if (rc != 0)
		return rc;
	(void)fprintf(stderr, "The cluster requires HTTPS. SHA256 fingerprint of its certificate authority:\n%s\n", print);
	c->authority = MOVE(a.body);
	c->verify_chosen = true;
	return 0;
}

/* Asks Admin Router itself, because a service behind it could redirect anywhere. */
static unsigned tls_port_of(const struct cli *c)
{
	AUTO_ANSWER struct answer a = { 0 };
	unsigned port = 0;
	if (cstr_starts(c->urls[0], "http://"))
		(void)ask_first(c, "/metadata", &a, &port, &(struct err){ 0 });
	return port;
}

bool client_follow_to_tls(struct cli *c)
{
	unsigned port = tls_port_of(c);
	if (port != 0)
		cli_use_tls_port(c, port);
	return port != 0;
}

int client_use_tls(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	unsigned port = tls_port_of(c);
	if (port == 0)
		return 0;
	int rc = c->verify_chosen ? 0 : learn_authority(c, e);
	cli_use_tls_port(c, port);
	if (rc == 0)
		rc = ask_first(c, CA_PATH, &a, NULL, e);
	if (rc != 0)
		return err_wrap(e, "the cluster requires HTTPS; run `dcos cluster setup %s`", c->urls[0]);
	AUTO_FREE char *toml = c->dir ? xasprintf("%s/dcos.toml", c->dir) : NULL;
	struct err unsaved = { 0 };              /* the next command tries again */
	if (toml && config_save_tls(c, toml, &unsaved) == 0)
		(void)config_save_masters(c->dir, (const char *const *)c->urls, c->url_count, &unsaved);
	return 1;
}

/* ---- retrying ---- */

/* A master that reported no leader, which is more informative than a connection error. */
struct leaderless {
	const char *url;             /* NULL: none so far */
	int64_t since_us;
	bool told;
};

static void note_leaderless(struct leaderless *l, const struct cli *c, size_t at)
{
	int64_t now_us = loop_now_us(c->loop);
	l->since_us = l->url ? l->since_us : now_us;
	l->url = c->urls[at];
	if (l->told || now_us - l->since_us < HINT_AFTER_US || !isatty(STDERR_FILENO))
		return;
	(void)fprintf(stderr, "The cluster has no leading master at the moment; waiting up to 30 seconds …\n");
	l->told = true;
}

/* Switches to HTTPS or to another login. Returns 1 if the request is worth repeating. */
static int adapt(struct cli *c, const struct call_state *s, size_t at, const int *allow, struct err *e)
{
	if (s->tls_port != 0 && !cstr_starts(c->urls[at], "https://")) {
		cli_prefer_url(c, at);
		return client_use_tls(c, e);
	}
	if (s->out->status != 401 || allowed(401, allow))
		return 0;
	return config_log_in_locally(c) ? 1 : login_by_variables(c, e);
}

/* Whether to count on the masters' return. An agent behind them may be gone for good. */
static bool expects_return(const struct call_state *s, const char *path)
{
	return loop_now_us(s->cli->loop) < s->cli->wait_end_us && s->err.code != E_TIMEOUT &&
	       path[0] == '/' && !cstr_starts(path, "/slave/");
}

int client_call(struct cli *c, enum http_method method, const char *path, const char *body, const int *allow, struct answer *out,
		struct err *e)
{
	struct tries t = { 0 };
	struct call_state s;
	struct leaderless none = { .url = NULL };
	for (;;) {
		s = (struct call_state){ .cli = c, .out = out };
		*out = (struct answer){ 0 };
		int rc = call_once(&s, method, path, body, t.at, e);
		if (rc != 0)
			return rc;
		size_t masters = client_masters_for(c, path);
		bool failed = s.err.code != 0 || out->status == 502 || out->status == 503 || out->status == 504;
		bool patient = expects_return(&s, path);
		if (!failed || (masters < 2 && !patient) || c->interrupted ||
		    !tries_safe(method, out->status, s.sent))
			break;
		if (out->status == 503 || out->status == 504)
			note_leaderless(&none, c, t.at);
		int64_t wait_us =
			tries_next(&t, masters, patient || out->status == 503, loop_now_us(c->loop));
		if (wait_us < 0)
			break;
		answer_fini(out);
		if (wait_us > 0)
			client_pause(c, wait_us);
	}
	int again = s.err.code == 0 && path[0] == '/' ? adapt(c, &s, t.at, allow, e) : 0;
	if (again != 0) {
		answer_fini(out);
		return again < 0 ? again : client_call(c, method, path, body, allow, out, e);
	}
	if (s.err.code != 0 && none.url)
		return err_set(e, E_IO,
			       "the cluster has no leading master; run `dcos-node master members` "
			       "on the machine of %s to see why",
			       none.url);
	if (s.err.code != 0)
		return client_unreachable(c, path, &s.err, e);
	if (allowed(out->status, allow)) {
		if (path[0] == '/')
			settle_on(c, t.at);
		return 0;
	}
	int rc = client_explain_answer(c, out, e);
	answer_fini(out);
	return rc;
}

int client_get(struct cli *c, const char *path, struct answer *out, struct err *e)
{
	return client_call(c, GET, path, NULL, NULL, out, e);
}

/* ---- waiting ---- */

static void on_interrupt(struct loop *l, int signo, void *arg)
{
	struct cli *c = arg;
	(void)signo;
	c->interrupted = true;
	loop_stop(l);
}

void client_catch_interrupt(struct cli *c) { loop_signal(c->loop, SIGINT, on_interrupt, c); }

void client_begin_wait(struct cli *c, int64_t end_us)
{
	client_catch_interrupt(c);
	c->wait_end_us = end_us;
}

static void pause_on_timer(struct loop_timer *t) { loop_stop(t->loop); }

void client_pause(struct cli *c, int64_t delay_us)
{
	struct loop_timer timer = { 0 };
	loop_timer_start(c->loop, &timer, delay_us, pause_on_timer);
	while (!c->interrupted && loop_timer_active(&timer))
		loop_run(c->loop);
	loop_timer_stop(&timer);
}

/* ---- discovering masters ---- */

/* Returns u's URL with another host: all masters use the same scheme and port. */
static char *url_of_host(const struct url *u, const char *host)
{
	const char *scheme = u->tls ? "https" : "http";
	bool usual = u->port == (u->tls ? 443 : 80);
	return usual ? xasprintf("%s://%s", scheme, host) : xasprintf("%s://%s:%u", scheme, host, u->port);
}

int client_learn_masters(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_ARENA struct arena arena = ARENA_INIT;
	char hosts[2 * MASTERS_MAX][64];
	const char *urls[CLI_URLS_MAX];
	const char *base;
	struct url u;
	size_t count = 0;
	int rc = cli_url(c, &base, e);
	if (rc == 0)
		rc = client_get(c, MASTERS_STATUS_PATH, &a, e);
	if (rc != 0)
		return rc;
	/* Read c->urls[0] again: the request may have failed over. */
	urls[count++] = arena_strdup(&arena, c->urls[0]);
	if (!url_parse(urls[0], &u))
		return err_set(e, E_INVALID, "'%s' is not a valid cluster URL", urls[0]);
	size_t n = masters_public_hosts(answer_json(&a), hosts);
	n += masters_hosts(answer_json(&a), hosts + n);
	for (size_t i = 0; i < n && count < CLI_URLS_MAX - 1; i++) {
		AUTO_FREE char *url = url_of_host(&u, hosts[i]);
		struct url check;
		if (url_parse(url, &check) && str_eq_c(check.host, hosts[i]) && strcmp(url, urls[0]) != 0)
			urls[count++] = arena_strdup(&arena, url);
	}
	return cli_set_urls(c, urls, count, e);
}
