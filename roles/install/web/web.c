/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The web installer. Each step (`install --preflight` and so on) runs in a child process that
 * writes its progress to genconf/state/STEP.json; this process only starts it and serves the file.
 * One step runs at a time. Another one may wait for it: scripts go on as soon as all machines are
 * done, which is before the process ends.
 *
 * A user of the page can install machines as root, so remote clients need the code printed on the
 * terminal. A code works once: the browser gets a cookie and the next code is printed. The same
 * user and root need no code on this machine, but Host and Origin must name it, to keep other
 * sites' pages out.
 */
#include "roles/install/web/web.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>

#include "gen/version.h"
#include "net/base/rnd.h"
#include "net/http/http.h"
#include "net/http/local_user.h"
#include "net/json.h"
#include "roles/install/progress.h"
#include "roles/install/public_page.h"
#include "roles/install/settings.h"
#include "roles/install/web/config.h"
#include "roles/node/access/access.h"
#include "roles/node/node.h"

#define COOKIE "dcos-install"
#define SECRET_TEXT 33
#define ERROR_TEXT 256

extern const unsigned char install_html[];
extern const size_t install_html_len;
extern const unsigned char install_js[];
extern const size_t install_js_len;

static const char *const actions[] = { "preflight", "deploy", "postflight" };

struct web {
	struct loop *loop;
	const char *config;            /* genconf/config.yaml */
	char *state_dir;               /* genconf/state */
	char *address;                 /* this machine's, for display; may be NULL */
	uint16_t port;
	bool verbose;
	char code[SECRET_TEXT], session[SECRET_TEXT];

	struct child child;            /* the running step */
	const char *action;            /* its name; NULL if idle */
	const char *next;              /* the step that waits for it, or NULL */
	int output;
	struct loop_fd *output_watch;
	struct buf line;               /* incomplete output line */
	char last_error[ERROR_TEXT];   /* error of the last step; "" on success */
	char *login;                   /* line with the administrator's password, or NULL */
	char *kept;                    /* line that says why the cluster is not new, or NULL */
	char *warning;                 /* the last step's line about the public address, or NULL */
	char *ran_with[ARRAY_LEN(actions)];    /* each step's configuration; NULL: it has no valid result */
};

/* ---- access control ---- */

static void new_secret(char out[SECRET_TEXT])
{
	uint8_t random[(SECRET_TEXT - 1) / 2];
	rnd_bytes(random, sizeof(random));
	for (size_t i = 0; i < sizeof(random); i++)
		(void)snprintf(out + 2 * i, 3, "%02x", random[i]);
}

static bool is_secret(struct str given, const char secret[SECRET_TEXT])
{
	unsigned different = given.len != SECRET_TEXT - 1;
	for (size_t i = 0; i < given.len && i < SECRET_TEXT - 1; i++)
		different |= (unsigned)(given.p[i] ^ secret[i]);
	return different == 0;
}

static void print_address(struct web *w)
{
	new_secret(w->code);
	printf("From another machine: http://%s:%u/?code=%s   (works once)\n", w->address ? w->address : "ADDRESS", w->port, w->code);
	(void)fflush(stdout);
}

/* Accept only loopback hosts: any other name would allow DNS rebinding. */
static bool is_own_host(struct str host)
{
	struct str port = host, name = str_cut(&port, ':');
	AUTO_FREE char *text = str_dup(name);
	struct in_addr ip;
	return str_starts(host, STR("[::1]")) || str_eq_c(name, "localhost") ||
	       (inet_pton(AF_INET, text, &ip) == 1 && ntohl(ip.s_addr) >> 24 == 127);
}

static bool is_own_user(int64_t uid)
{
	return uid == 0 || uid == getuid();
}

static bool is_own_page(const struct http_req *r)
{
	struct str host = http_req_header(r, "Host"), origin = http_req_header(r, "Origin");
	if (!origin.p)
		return true;
	return str_starts(origin, STR("http://")) && str_eq(str_from(origin, 7), host);
}

static void ask_code(struct http_req *r)
{
	static const char page[] =
		"<!doctype html><html lang=\"en\"><meta charset=\"utf-8\"><meta name=\"viewport\" content=\"width=device-width\">"
		"<title>DC/OS installer</title><form><h1>DC/OS installer</h1><label>Code that the installer shows on its terminal<br>"
		"<input name=\"code\" size=\"34\" autofocus autocomplete=\"off\"></label> <button>Continue</button></form></html>\n";
	http_reply(r, 403, "text/html; charset=utf-8", STR(page));
}

static void take_code(struct http_req *r)
{
	struct web *w = r->arg;
	http_set_header(r, "Set-Cookie", COOKIE "=%s; Path=/; HttpOnly; SameSite=Strict", w->session);
	http_redirect(r, 303, "/");
	print_address(w);
}

static const struct route *authorize(void *arg, const struct route *row, struct http_req *r)
{
	static const struct route ask = { .fn = ask_code, .body_max = HTTP_BODY_STREAM }, take = { .fn = take_code };
	const struct web *w = arg;
	bool local = r->peer.sa.sa_family == AF_INET && sock_addr_ip4(&r->peer) >> 24 == 127 && is_own_host(http_req_header(r, "Host")) &&
		     is_own_user(http_local_user(r));
	(void)row;
	http_set_header(r, "Cache-Control", "no-store, must-revalidate");
	http_set_header(r, "Pragma", "no-cache");
	http_set_header(r, "Expires", "0");
	if (is_secret(http_query(r, "code"), w->code))
		return &take;
	return is_own_page(r) && (local || is_secret(access_cookie(r, COOKIE), w->session)) ? NULL : &ask;
}

/* ---- the running step ---- */

static void end_of_line(struct web *w)
{
	const char *line = buf_cstr(&w->line);
	printf("%s\n", line);
	(void)fflush(stdout);
	if (cstr_starts(line, REMOTE_LOGIN_LINE)) {
		free(w->login);
		w->login = xstrdup(line);
	}
	if (cstr_starts(line, KEPT_LINE)) {
		free(w->kept);
		w->kept = xstrdup(line);
	}
	if (cstr_starts(line, PUBLIC_PAGE_WARNING)) {
		free(w->warning);
		w->warning = xstrdup(line);
	}
	if (line[0])
		(void)str_put(w->last_error, sizeof(w->last_error), str_of(line));
	buf_reset(&w->line);
}

static void on_output(struct loop_fd *watch, int events)
{
	struct web *w = loop_fd_arg(watch);
	char piece[4096];
	(void)events;
	ssize_t n = read(w->output, piece, sizeof(piece));
	for (ssize_t i = 0; i < n; i++) {
		if (piece[i] == '\n')
			end_of_line(w);
		else
			(void)buf_putc(&w->line, piece[i]);
	}
	if (n > 0 || (n < 0 && errno == EAGAIN))
		return;
	loop_fd_free(MOVE(w->output_watch));
	(void)close(w->output);
}

static int start_action(struct web *w, const char *action, struct err *e);

static void on_exit_of(struct child *c, int status)
{
	struct web *w = container_of(c, struct web, child);
	while (w->output_watch)
		on_output(w->output_watch, LOOP_READ);
	if (w->line.len > 0)
		end_of_line(w);
	if (status == 0)
		w->last_error[0] = '\0';
	w->action = NULL;
	struct err e = { 0 };
	if (w->next && start_action(w, w->next, &e) != 0)
		(void)str_put(w->last_error, sizeof(w->last_error), str_of(e.text));
	w->next = NULL;
}

static int start_action(struct web *w, const char *action, struct err *e)
{
	AUTO_FREE char *flag = xasprintf("--%s", action);
	const char *const argv[] = {
		"dcos-node", "install", "--config-yaml", w->config, "--progress", w->state_dir, flag, w->verbose ? "--verbose" : NULL, NULL,
	};
	struct child_spec spec = CHILD_SPEC_INIT;
	int fds[2];
	if (pipe2(fds, O_CLOEXEC | O_NONBLOCK) != 0)
		return err_sys(e, "make a pipe");
	(void)fcntl(fds[1], F_SETFL, 0);
	spec.argv = (char *const *)argv;
	spec.stdout_fd = spec.stderr_fd = fds[1];
	spec.pdeathsig = SIGTERM;
	int rc = child_start(w->loop, &w->child, &spec, on_exit_of, e);
	(void)close(fds[1]);
	if (rc != 0) {
		(void)close(fds[0]);
		return rc;
	}
	w->action = action;
	free(MOVE(w->warning));
	w->last_error[0] = '\0';
	w->output = fds[0];
	w->output_watch = loop_fd_new(w->loop, fds[0], LOOP_READ, on_output, w);
	return 0;
}

/* ---- routes: pages ---- */

static void get_page(struct http_req *r)
{
	http_set_header(r, "Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'unsafe-inline'; connect-src 'self'; "
						     "img-src data:; base-uri 'none'; form-action 'self'; frame-ancestors 'none'");
	http_reply(r, 200, "text/html; charset=utf-8", str_n((const char *)install_html, install_html_len));
}

static void get_script(struct http_req *r)
{
	http_reply(r, 200, "text/javascript; charset=utf-8", str_n((const char *)install_js, install_js_len));
}

static void get_root(struct http_req *r) { http_redirect(r, 302, "/"); }

static void reply_pair(struct http_req *r, int status, const char *key, const char *value)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, key, value);
	jw_end(&w);
	http_reply_json(r, status, &out);
}

static void get_version(struct http_req *r) { reply_pair(r, 200, "version", DCOS_NODE_VERSION); }

/* ---- routes: configuration ---- */

/* Reply with `out` on success or validation errors, otherwise with the error text. */
static void reply_config(struct http_req *r, int rc, struct buf *out, const struct err *e)
{
	if (rc == 0 || (rc == E_INVALID && out->len > 0))
		http_reply_json(r, rc == 0 ? 200 : 400, out);
	else
		reply_pair(r, 400, "errors", e->text);
}

static void get_configure(struct http_req *r)
{
	const struct web *w = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	int rc = web_config_show(w->config, &out, &e);
	reply_config(r, rc, &out, &e);
}

static void post_configure(struct http_req *r)
{
	const struct web *w = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	int rc = web_config_change(w->config, r->body, &out, &e);
	reply_config(r, rc, &out, &e);
}

static void get_configure_status(struct http_req *r)
{
	const struct web *w = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	int rc = web_config_check(w->config, &out, &e);
	reply_config(r, rc, &out, &e);
}

static void get_configure_type(struct http_req *r)
{
	static const char message[] = "Advanced configuration detected in %s. This page keeps it, but does not show all of it.";
	const struct web *w = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	bool advanced;
	int rc = web_config_is_advanced(w->config, &advanced, &e);
	if (rc == 0) {
		struct jw j = jw_start(&out);
		jw_obj(&j, NULL);
		jw_str(&j, "type", advanced ? "advanced" : "minimal");
		jw_str(&j, "message", advanced ? arena_printf(&r->arena, message, w->config) : "");
		jw_end(&j);
	}
	reply_config(r, rc, &out, &e);
}

static void get_success(struct http_req *r)
{
	const struct web *w = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	bool complete = false;
	int rc = web_config_success(w->config, &out, &complete, &e);
	if (rc == 0)
		http_reply_json(r, complete ? 200 : 400, &out);
	else
		reply_config(r, rc, &out, &e);
}

/* ---- routes: steps ---- */

static const char *known_action(struct str name)
{
	for (size_t i = 0; i < ARRAY_LEN(actions); i++)
		if (str_eq_c(name, actions[i]))
			return actions[i];
	return NULL;
}

static char *read_state(const struct web *w, const char *action)
{
	AUTO_FREE char *path = xasprintf("%s/%s.json", w->state_dir, action);
	char *text = NULL;
	(void)file_read(path, &text, NULL);
	return text;
}

/* Return config.yaml, the key and the ip-detect script as one string on the heap. */
static char *read_config(const struct web *w)
{
	AUTO_BUF struct buf text = BUF_INIT;
	struct err e = { 0 };
	(void)web_config_show(w->config, &text, &e);
	return xstrdup(buf_cstr(&text));
}

/* Like read_state, but NULL if the configuration has changed or an earlier step has run since. */
static char *read_valid_state(const struct web *w, const char *action)
{
	AUTO_FREE char *config = read_config(w);
	bool valid = action == w->action || action == w->next;
	for (size_t i = 0; i < ARRAY_LEN(actions); i++)
		valid |= actions[i] == action && cstr_eq(w->ran_with[i], config);
	return valid ? read_state(w, action) : NULL;
}

static void note_start(struct web *w, const char *action)
{
	for (size_t i = ARRAY_LEN(actions); i-- > 0;) {
		free(MOVE(w->ran_with[i]));
		if (actions[i] != action)
			continue;
		w->ran_with[i] = read_config(w);
		break;
	}
}

static void get_action(struct http_req *r)
{
	const struct web *w = r->arg;
	const char *action = known_action(r->params[0]);
	AUTO_FREE char *text = action ? read_valid_state(w, action) : NULL;
	if (!action)
		http_reply_message(r, 404, "unknown action (expected preflight, deploy or postflight)");
	else
		http_reply(r, 200, "application/json", str_of(text ? text : "{}"));
}

/* "message" (why the last step failed), "warning", "kept" and "login" (for the new cluster) are our extensions. */
static void get_current(struct http_req *r)
{
	const struct web *w = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw j = jw_start(&out);
	jw_obj(&j, NULL);
	jw_str(&j, "current_action", w->next ? w->next : w->action ? w->action : "");
	jw_str(&j, "message", w->action ? "" : w->last_error);
	jw_str(&j, "login", w->login);
	if (w->kept)
		jw_str(&j, "kept", w->kept);
	if (w->warning)
		jw_str(&j, "warning", w->warning);
	jw_end(&j);
	http_reply_json(r, 200, &out);
}

/* Write {"status": "retried", "details": […]} with the failed machines; return their number. */
static size_t write_retried(struct http_req *r, const char *state, struct buf *out)
{
	yyjson_val *root = NULL, *name, *host;
	size_t i, max, count = 0;
	(void)json_parse_in(&r->arena, str_of(state), &root, NULL);
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	jw_str(&w, "status", "retried");
	jw_arr(&w, "details");
	yyjson_obj_foreach(yyjson_obj_get(root, "hosts"), i, max, name, host) {
		if (strcmp(json_str(host, "host_status", ""), "success") == 0)
			continue;
		jw_str(&w, NULL, yyjson_get_str(name));
		count++;
	}
	jw_end(&w);
	jw_end(&w);
	return count;
}

static bool is_retry(const struct http_req *r)
{
	AUTO_FREE char *body = str_dup(r->body);
	return strstr(body, "retry") != NULL;
}

/* Reset the step's progress file before the reply says that the step has started. */
static int announce(const struct web *w, const char *action, struct err *e)
{
	struct site s;
	struct site_problems problems;
	int rc = site_read(&s, w->config, &problems, e);
	if (rc == 0)
		site_progress_announce(&s, action, w->state_dir);
	site_fini(&s);
	return rc;
}

static void post_action(struct http_req *r)
{
	struct web *w = r->arg;
	const char *action = known_action(r->params[0]);
	AUTO_BUF struct buf problems = BUF_INIT;
	AUTO_BUF struct buf retried = BUF_INIT;
	struct err e = { 0 };
	if (!action) {
		http_reply_message(r, 404, "unknown action (expected preflight, deploy or postflight)");
		return;
	}
	if (w->action == action || w->next) {
		reply_pair(r, 200, "status", arena_printf(&r->arena, "%s is running, skipping", w->action));
		return;
	}
	AUTO_FREE char *before = strcmp(action, "deploy") == 0 ? read_valid_state(w, action) : NULL;
	bool again = before && is_retry(r) && write_retried(r, before, &retried) > 0;
	if (before && !again) {
		reply_pair(r, 200, "status", "deploy was already executed, skipping");
		return;
	}
	int rc = web_config_check(w->config, &problems, &e);
	if (rc == 0)
		rc = announce(w, action, &e);
	if (rc == 0)
		note_start(w, action);
	if (rc == 0 && w->action)
		w->next = action;
	else if (rc == 0)
		rc = start_action(w, action, &e);
	if (rc != 0)
		reply_pair(r, 400, "errors", arena_printf(&r->arena, "Configuration generation failed: %s %s", e.text, buf_cstr(&problems)));
	else if (again)
		http_reply_json(r, 200, &retried);
	else
		reply_pair(r, 200, "status", arena_printf(&r->arena, "%s started", action));
}

/* ---- routes: logs ---- */

static void get_logs(struct http_req *r) { http_redirect(r, 302, "/download/log/complete.log"); }

/* Serve the state of one step, or a list with that of every step that has run. */
static void get_log(struct http_req *r)
{
	const struct web *w = r->arg;
	AUTO_BUF struct buf out = BUF_INIT;
	struct str name = r->params[0];
	bool all = str_eq_c(name, "complete.log");
	const char *one = str_ends(name, STR(".json")) ? known_action(str_head(name, name.len - 5)) : NULL;
	AUTO_FREE char *state = one ? read_state(w, one) : NULL;
	if (!all && !state) {
		http_reply_message(r, 404, "no such log");
		return;
	}
	struct jw j = jw_start(&out);
	if (all)
		jw_arr(&j, NULL);
	for (size_t i = 0; i < ARRAY_LEN(actions) && all; i++) {
		AUTO_FREE char *text = read_state(w, actions[i]);
		if (text)
			jw_raw(&j, NULL, str_of(text));
	}
	if (all)
		jw_end(&j);
	http_set_header(r, "Content-Disposition", "attachment; filename=\"dcos-install.log\"");
	http_reply(r, 200, "application/json", all ? buf_view(&out) : str_of(state));
}

static const struct route routes[] = {
	{ GET,  "/",                        get_page,             "public", 0,       "the page" },
	{ GET,  "/assets/install.js",       get_script,           "public", 0,       "its script" },
	{ GET,  "/download/log/{name}",     get_log,              "public", 0,       "complete.log, or STEP.json" },
	{ GET,  "/api/v1",                  get_root,             "public", 0,       "" },
	{ GET,  "/api/v1/version",          get_version,          "public", 0,       "version of this installer" },
	{ GET,  "/api/v1/configure",        get_configure,        "public", 0,       "config.yaml as JSON" },
	{ POST, "/api/v1/configure",        post_configure,       "public", 1 * MIB, "change keys of config.yaml" },
	{ GET,  "/api/v1/configure/status", get_configure_status, "public", 0,       "problems of config.yaml" },
	{ GET,  "/api/v1/configure/type",   get_configure_type,   "public", 0,       "whether it has settings that the page does not show" },
	{ GET,  "/api/v1/action/current",   get_current,          "public", 0,       "the running step" },
	{ GET,  "/api/v1/action/{name}",    get_action,           "public", 0,       "progress of a step" },
	{ POST, "/api/v1/action/{name}",    post_action,          "public", 64 * KIB, "start preflight, deploy or postflight; retry=true: deploy again" },
	{ GET,  "/api/v1/success",          get_success,          "public", 0,       "where to log in" },
	{ GET,  "/api/v1/logs",             get_logs,             "public", 0,       "output of all steps" },
	ROUTE_END,
};

/* ---- start ---- */

static void on_signal(struct loop *l, int signo, void *arg)
{
	(void)signo;
	(void)arg;
	loop_stop(l);
}

/* Create the state directory and remove the progress files of an earlier run. */
static int lay_out(struct web *w, struct err *e)
{
	struct str path = str_of(w->config);
	AUTO_FREE char *dir = str_dup(str_head(path, (size_t)(str_rfind(path, '/') + 1)));
	w->state_dir = xasprintf("%sstate", dir);
	int rc = node_mkdirs(w->state_dir, 0700, e);
	for (size_t i = 0; i < ARRAY_LEN(actions) && rc == 0; i++) {
		AUTO_FREE char *file = xasprintf("%s/%s.json", w->state_dir, actions[i]);
		(void)unlink(file);
	}
	return rc == 0 ? web_config_create(w->config, e) : rc;
}

static void find_address(struct web *w)
{
	struct settings s = { 0 };
	if (settings_find_address(&s, NULL) == 0)
		w->address = MOVE(s.address);
	free(s.address);
}

int web_run(const char *config, uint16_t port, bool verbose, struct err *e)
{
	struct web w = { .config = config, .port = port, .verbose = verbose, .line = { .max = 64 * KIB } };
	struct http_routes rs = { .authorize = authorize, .authorize_arg = &w };
	struct http_server *server = NULL;
	struct sock_addr all;
	int rc = lay_out(&w, e);
	w.loop = loop_new();
	http_routes_add(&rs, routes, &w);
	if (rc == 0)
		rc = sock_addr_parse(&all, "0.0.0.0", port, e);
	if (rc == 0)
		rc = http_listen(w.loop, &all, NULL, &rs, &server, e);
	if (rc == 0) {
		loop_signal(w.loop, SIGINT, on_signal, NULL);
		loop_signal(w.loop, SIGTERM, on_signal, NULL);
		new_secret(w.session);
		find_address(&w);
		printf("The installer serves its page until you press Ctrl+C.\nFrom this machine:    http://localhost:%u/\n", port);
		print_address(&w);
		loop_run(w.loop);
		http_server_free(server);
	}
	if (w.output_watch)
		loop_fd_free(w.output_watch);
	child_forget(&w.child);
	loop_free(w.loop);
	buf_fini(&w.line);
	free(w.state_dir);
	free(w.address);
	free(w.login);
	free(w.kept);
	free(w.warning);
	for (size_t i = 0; i < ARRAY_LEN(actions); i++)
		free(w.ran_with[i]);
	return rc;
}
