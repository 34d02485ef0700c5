/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Determines the state of this machine's services and its cause, from systemd or our supervisor,
 * each role's own status, and its log.
 */
#include "roles/install/install.h"

#include <stdio.h>

#include "net/base/time.h"
#include "net/json.h"
#include "roles/install/settings.h"
#include "roles/install/supervisor.h"
#include "roles/node/node.h"
#include "roles/node/presence.h"
#include "roles/node/identity/clone.h"
#include "roles/node/identity/removed.h"

#define LOOK_US (100 * MSEC)
#define SEE_LOG "; its log is " STATE_DIR "/"

/* Takes the next paragraph of `systemctl show`. */
static void state_of_unit(struct service_state *st, struct str *lines)
{
	for (struct str value; lines->p && (value = str_cut(lines, '\n')).len > 0;) {
		struct str name = str_cut(&value, '=');
		uint64_t n = 0;
		if (str_eq_c(name, "ActiveState"))
			(void)str_put(st->state, sizeof(st->state), value);
		else if (str_eq_c(name, "StatusText"))
			(void)str_put(st->note, sizeof(st->note), value);
		else if (str_u64(value, &n) && str_eq_c(name, "MainPID"))
			st->pid = (int64_t)n;
		else if (str_eq_c(name, "NRestarts"))
			st->restarts = (int64_t)n;
	}
	st->ready = strcmp(st->state, "active") == 0;
}

static int ask_systemd(enum machine_kind k, char **out_text, struct err *e)
{
	const char *argv[SERVICES_MAX + 5] = { "systemctl", "show", "-p", "ActiveState,StatusText,MainPID,NRestarts" };
	AUTO_BUF struct buf out = BUF_INIT;
	size_t n = 4;
	for (const struct service *s = services; s->unit; s++)
		if (service_runs_on(s, k))
			argv[n++] = s->unit;
	int status = program_run(argv, STR(""), &out, e);
	if (status == 0)
		*out_text = xstrdup(buf_cstr(&out));
	return status <= 0 ? status : err_set(e, E_IO, "`systemctl show` failed (%d)", status);
}

static void state_of_row(struct service_state *st, yyjson_val *rows)
{
	yyjson_val *row;
	size_t i, max;
	yyjson_arr_foreach(rows, i, max, row) {
		if (strcmp(json_str(row, "unit", ""), st->service->unit) != 0)
			continue;
		(void)str_put(st->state, sizeof(st->state), str_of(json_str(row, "state", "")));
		(void)str_put(st->note, sizeof(st->note), str_of(json_str(row, "note", "")));
		st->pid = yyjson_get_sint(yyjson_obj_get(row, "pid"));
		st->restarts = yyjson_get_sint(yyjson_obj_get(row, "restarts"));
		st->ready = strcmp(st->state, "ready") == 0;
	}
}

/* ---- causes ---- */

bool machine_agent_removed(void) { return access(STATE_DIR "/" REMOVED_FILE, F_OK) == 0; }

bool machine_removed(void)
{
	return access(STATE_DIR "/" MASTER_EXCLUDED_FILE, F_OK) == 0 ||
	       (machine_agent_removed() && access(STATE_DIR "/identity/ca.key", F_OK) != 0);
}

int machine_forget_removed(struct err *e)
{
	int rc = file_remove_tree(STATE_DIR "/master", e);
	return rc == 0 ? file_remove_tree(STATE_DIR "/" REMOVED_FILE, e) : rc;
}

/*
 * Add a remedy to known log messages. hopeless: the role retries for ever, but only an operator can
 * fix it.
 */
static void add_remedy(struct service_state *st)
{
	static const struct { const char *said, *remedy; bool hopeless; } rows[] = {
		{ "the join token is not this cluster's", "on a master, `dcos-node install token agent` prints one", true },
		{ "the join token was used by another master already", "on a master, `dcos-node install token master` prints another one", true },
		{ "a master named ", "if it is gone for good, run `dcos-node master remove NAME` on a master and repeat; else give this one another name with --node", true },
		{ "signed by the trusted CA", "--masters may name another cluster", false },
		{ "in use by another process", "`ss -ltnp` shows which", false },
	};
	struct log_reason *why = &st->why;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		char *at = strstr(why->text, rows[i].said);
		if (!at)
			continue;
		size_t len = str_ends(str_of(rows[i].said), STR(" ")) ? strcspn(at, ";") : strlen(rows[i].said);
		AUTO_FREE char *said = rows[i].hopeless ? str_dup(str_n(at, len)) : str_dup(str_n(why->text, (size_t)(at - why->text) + len));
		(void)snprintf(why->text, sizeof(why->text), "%s; %s", said, rows[i].remedy);
		st->hopeless = rows[i].hopeless;
		return;
	}
}

static bool is_master(const struct service_state *st) { return strcmp(st->service->role, "master") == 0; }
static bool is_agent(const struct service_state *st) { return strcmp(st->service->role, "agent") == 0; }
static bool is_removed(const struct service_state *st) { return (is_master(st) || is_agent(st)) && machine_removed(); }

static void find_reason(struct service_state *st)
{
	struct log_reason *why = &st->why;
	struct err clone = { 0 };
	if ((is_master(st) || is_agent(st)) && clone_check(STATE_DIR, &clone) != 0) {
		(void)snprintf(why->text, sizeof(why->text), "%.230s", clone.text);
		st->hopeless = true;
	} else if (is_removed(st)) {
		(void)snprintf(why->text, sizeof(why->text),
			       "this machine was removed from the cluster; to rejoin, run the "
			       "command that `dcos-node install token %s` prints on %s master",
			       st->service->role, is_master(st) ? "another" : "a");
		st->hopeless = true;
	} else if (is_agent(st) && machine_agent_removed()) {
		(void)snprintf(why->text, sizeof(why->text),
			       "this machine's agent was decommissioned; `dcos-node uninstall` also retires "
			       "its master, and `dcos-node install agent` starts a new agent");
		st->hopeless = true;
	} else if (!log_reason_read(STATE_DIR, st->service->role, why)) {
		(void)snprintf(why->text, sizeof(why->text), "%s" SEE_LOG "%s.log", st->state, st->service->role);
	} else {
		add_remedy(st);
	}
}

static void mark_hung(struct service_state *st)
{
	st->ready = false;
	(void)str_put(st->state, sizeof(st->state), STR("hung"));
	(void)snprintf(st->why.text, sizeof(st->why.text),
		       PRESENCE_HANGS "; `dcos-node services restart %s`", st->service->unit);
}

/* A ready role may still report a problem. */
static void take_trouble(struct service_state *st)
{
	struct presence p = presence_of(STATE_DIR, st->service->role);
	if (p.hangs)
		mark_hung(st);
	else if (p.alive)
		(void)str_put(st->why.text, sizeof(st->why.text), str_of(p.trouble));
}

/* Peers use the installed address, so check it whatever the role reports. */
static void check_address(struct service_state *st)
{
	if ((is_master(st) || is_agent(st)) && !st->hopeless)
		(void)settings_address_trouble(st->service->role, st->why.text, sizeof(st->why.text));
}

/* ---- all services ---- */

static void ask_edge(struct service_state *st)
{
	st->ready = edge_is_healthy();
	(void)str_put(st->state, sizeof(st->state), str_of(!st->ready ? "starting" : machine_uses_systemd() ? "active" : "ready"));
}

static void find_state(struct service_state *st, yyjson_doc *doc, struct str *units)
{
	if (doc)
		state_of_row(st, yyjson_doc_get_root(doc));
	else
		state_of_unit(st, units);
	if (service_is_edge(st->service) && st->pid > 0)
		ask_edge(st);
	if (is_master(st) && is_removed(st))     /* it was ready until it learned of its removal */
		st->ready = false;
	if (st->ready)
		take_trouble(st);
	else
		find_reason(st);
	check_address(st);
}

int services_states(struct service_state out[SERVICES_MAX], size_t *out_count, struct err *e)
{
	enum machine_kind kind;
	AUTO_FREE char *body = NULL;
	*out_count = 0;
	if (!machine_installed(&kind))
		return err_set(e, E_NOTFOUND, "nothing is installed on this machine; run `dcos-node install`");
	int rc = machine_uses_systemd() ? ask_systemd(kind, &body, e) : supervisor_ask(GET, "/services", &body, e);
	if (rc != 0)
		return rc;
	AUTO_JSON yyjson_doc *doc = machine_uses_systemd() ? NULL : yyjson_read(body, strlen(body), 0);
	struct str units = str_of(body);
	for (const struct service *s = services; s->unit; s++) {
		if (!service_runs_on(s, kind))
			continue;
		struct service_state *st = &out[(*out_count)++];
		*st = (struct service_state){ .service = s, .state = "stopped" };
		find_state(st, doc, &units);
	}
	return 0;
}

void services_find_hanging(struct service_state *states, size_t count)
{
	for (size_t i = 0; i < count; i++) {
		struct service_state *st = &states[i];
		char ip[INET_ADDRSTRLEN];
		if ((is_master(st) || is_agent(st)) && st->ready && !st->why.text[0] && installed_address(st->service->role, ip) &&
		    role_hangs(ip, is_master(st) ? 5050 : 5051))
			mark_hung(st);
	}
}

int64_t services_patience(void)
{
	const char *text = getenv("DCOS_READY_SECONDS");
	uint64_t seconds;
	return text && str_u64(str_of(text), &seconds) && seconds <= 3600 ? (int64_t)seconds * SEC : MINUTE;
}

/* ---- waiting ---- */

#define ENDS_MAX 4                       /* give up on a service after this many failed starts */
#define HINT_AFTER_US (5 * SEC)
#define SETTLE_US (3 * SEC)              /* the last logged error may predate the new settings or token */

struct startup_wait {
	struct service_state states[SERVICES_MAX];
	int64_t restarts[SERVICES_MAX];  /* before */
	size_t count, missing;
	bool begun, hopeless;
};

static int look(struct startup_wait *w, struct err *e)
{
	int rc = services_states(w->states, &w->count, e);
	w->missing = 0;
	for (size_t i = 0; i < w->count && rc == 0; i++) {
		const struct service_state *s = &w->states[i];
		if (!w->begun)
			w->restarts[i] = s->restarts;
		if (s->ready)
			continue;
		w->missing++;
		w->hopeless = w->hopeless || s->hopeless || (s->why.fatal && s->restarts - w->restarts[i] >= ENDS_MAX);
	}
	w->begun = true;
	return rc;
}

/* List the unready services with or without a known cause, grouped by reason. */
static void describe(const struct startup_wait *w, bool with_cause, struct buf *out)
{
	bool told[SERVICES_MAX] = { false };
	for (size_t i = 0; i < w->count; i++) {
		if (w->states[i].ready || told[i] || with_cause == !!strstr(w->states[i].why.text, SEE_LOG))
			continue;
		buf_printf(out, "\n  %s", w->states[i].service->unit);
		for (size_t k = i + 1; k < w->count; k++) {
			if (w->states[k].ready || strcmp(w->states[i].why.text, w->states[k].why.text) != 0)
				continue;
			buf_printf(out, ", %s", w->states[k].service->unit);
			told[k] = true;
		}
		buf_printf(out, ": %s", w->states[i].why.text);
	}
}

int services_wait_ready(int64_t timeout_us, struct err *e)
{
	struct startup_wait w = { .begun = false };
	int64_t begin = time_now_us();
	for (bool told = false;; (void)usleep((useconds_t)LOOK_US)) {
		int rc = look(&w, e);
		if (rc != 0 || w.missing == 0)
			return rc;
		int64_t waited = time_now_us() - begin;
		AUTO_BUF struct buf text = BUF_INIT;
		describe(&w, false, &text);
		describe(&w, true, &text);       /* last: an installation over SSH shows only the last line */
		if (waited >= timeout_us || (w.hopeless && waited >= SETTLE_US))
			return err_set(e, E_TIMEOUT, "not ready after %lld s:%s", (long long)(waited / SEC), buf_cstr(&text));
		if (!told && waited >= HINT_AFTER_US) {
			(void)fprintf(stderr, "Still waiting for:%s\n", buf_cstr(&text));
			told = true;
		}
	}
}
