/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos-node services`: lists, starts, stops and restarts this machine's services, under systemd or
 * our supervisor.
 */
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/stat.h>

#include "net/json.h"
#include "roles/install/install.h"
#include "roles/install/supervisor.h"
#include "roles/node/machine/components.h"
#include "roles/node/node.h"
#include "roles/roles.h"
#include "roles/terminal/term.h"
#include "roles/terminal/verb.h"


static void write_json(const struct service_state *states, size_t count)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_arr(&w, NULL);
	for (size_t i = 0; i < count; i++) {
		const struct service_state *s = &states[i];
		jw_obj(&w, NULL);
		jw_str(&w, "unit", s->service->unit);
		jw_str(&w, "role", s->service->role);
		jw_int(&w, "pid", s->pid);
		jw_str(&w, "state", s->state);
		jw_bool(&w, "ready", s->ready);
		jw_int(&w, "restarts", s->restarts);
		jw_str(&w, "note", s->note);
		jw_str(&w, "trouble", s->why.text);
		jw_end(&w);
	}
	jw_end(&w);
	printf("%s\n", buf_cstr(&out));
}

static int cmd_list(const char *unit, struct err *e)
{
	struct service_state states[SERVICES_MAX];
	size_t count;
	bool all_well = true, any_stopped = false, json = cstr_eq(unit, "--json");
	int rc = services_states(states, &count, e);
	if (rc != 0)
		return rc;
	services_find_hanging(states, count);
	if (json) {
		write_json(states, count);
		return 0;
	}
	printf("%-24s %-14s %-8s %-12s %8s  %s\n", "SERVICE", "ROLE", "PID", "STATE", "RESTARTS", "NOTE");
	for (size_t i = 0; i < count; i++) {
		const struct service_state *s = &states[i];
		if (unit && strcmp(unit, s->service->unit) != 0)
			continue;
		all_well = all_well && s->ready && !s->why.text[0];
		any_stopped |= cstr_eq(s->state, "stopped") || cstr_eq(s->state, "inactive") || cstr_eq(s->state, "failed");
		printf("%-24s %-14s %-8lld %-12s %8lld  %s\n", s->service->unit, s->service->role, (long long)s->pid, s->state,
		       (long long)s->restarts, s->why.text[0] ? s->why.text : s->note);
	}
	return all_well ? 0
			: err_set(e, E_BUSY,
				  "some services do not work; see the NOTE column and " STATE_DIR
				  "/ROLE.log%s",
				  any_stopped ? "; `dcos-node services start` starts those that were stopped" : "");
}

static int check_all_meant(const char *verb, const char *unit, struct err *e)
{
	return unit ? err_set(e, E_USAGE,
			      "`%s` applies to all services, not to '%s' alone; only `restart` "
			      "takes a name",
			      verb, unit)
		    : 0;
}

static int cmd_start(const char *unit, struct err *e)
{
	enum machine_kind k;
	if (!machine_installed(&k))
		return err_set(e, E_NOTFOUND,
			       "nothing is installed on this machine; start its roles as `dcos-node help roles` shows, or run `dcos-node install`");
	int rc = check_all_meant("start", unit, e);
	if (rc == 0)
		rc = services_start(e);
	return rc == 0 ? services_wait_ready(services_patience(), e) : rc;
}

/* Edges and virtual IPs keep sending requests to these tasks. Scripts only get the warning. */
static int confirm_stop(struct err *e)
{
	AUTO_FREE char *answer = NULL;
	(void)fputs("warning: this machine's tasks keep getting requests, but have no DNS\n"
		    "until `dcos-node services start`; `dcos node drain` moves them away.\n",
		    stderr);
	if (!isatty(STDIN_FILENO) || !isatty(STDERR_FILENO))
		return 0;
	if (term_ask("Type yes to stop anyway", false, &answer, e) == 0 && cstr_eq(answer, "yes"))
		return 0;
	return err_set(e, E_BUSY, "tasks run here, so nothing was stopped; drain this node first");
}

static int cmd_stop(const char *unit, struct err *e)
{
	int rc = check_all_meant("stop", unit, e);
	if (rc == 0 && machine_runs_tasks())
		rc = confirm_stop(e);
	return rc == 0 ? services_stop(e) : rc;
}

static int cmd_shutdown(const char *unit, struct err *e)
{
	int rc = check_all_meant("shutdown", unit, e);
	if (rc == 0)
		rc = shutdown_tasks(e);
	return rc == 0 ? services_stop(e) : rc;
}

static int cmd_before_stop(const char *unit UNUSED, struct err *e)
{
	return shutdown_has_begun() ? shutdown_tasks(e) : 0;
}

static bool has_name(const struct service *s, const char *name)
{
	AUTO_FREE char *file = xasprintf("%s.service", s->unit);
	AUTO_FREE char *named = xasprintf("%s.service", name);
	return cstr_eq(name, s->unit) || cstr_eq(name, s->role) || cstr_eq(name, file) ||
	       cstr_eq(s->role, component_role(name)) || cstr_eq(s->role, component_role(named));
}

static int cmd_restart(const char *unit, struct err *e)
{
	enum machine_kind k;
	bool found = false;
	int rc = 0;
	if (!machine_installed(&k))
		return err_set(e, E_NOTFOUND, "nothing is installed on this machine; run `dcos-node install`");
	for (const struct service *s = services; s->unit && rc == 0; s++) {
		if (!service_runs_on(s, k) || (unit && !has_name(s, unit)))
			continue;
		found = true;
		rc = service_restart(s, e);
	}
	if (rc == 0 && !found)
		return err_set(e, E_NOTFOUND, "no service '%s' on this machine; `dcos-node services` lists them", unit);
	return rc == 0 ? services_wait_ready(services_patience(), e) : rc;
}

/* The last step of an upgrade, which reads the reason of a failure from standard output. */
static int cmd_update(const char *unit, struct err *e)
{
	(void)prctl(PR_SET_PDEATHSIG, SIGTERM);  /* the upgrade holds the lock */
	(void)umask(022);
	int rc = check_all_meant("update", unit, e);
	if (rc == 0)
		rc = services_update(e);
	if (rc != 0 && !isatty(STDOUT_FILENO)) {
		(void)fputs(e->text, stdout);
		exit(err_exit(rc));
	}
	return rc;
}

static int cmd_run(const char *unit, struct err *e)
{
	(void)unit;
	return supervisor_run(e);
}

static const struct verb {
	const char *name;
	int (*fn)(const char *unit, struct err *e);
	const char *help;
} verbs[] = {
	{ "list",    cmd_list,    "list this machine's services (default); --json prints JSON" },
	{ "status",  cmd_list,    "same as list; exits with 0 if all services are ready" },
	{ "start",   cmd_start,   "start all services and wait until they are ready" },
	{ "stop",    cmd_stop,    "stop all services; tasks keep running, without DNS" },
	{ "shutdown", cmd_shutdown, "stop the tasks with their grace periods, then the services" },
	{ "before-stop", cmd_before_stop, "for systemd: stop the tasks if the machine is going down" },
	{ "restart", cmd_restart, "[SERVICE]: restart one service, or all" },
	{ "update",  cmd_update,  "write this version's units, then restart the services one by one" },
	{ "run",     cmd_run,     "supervise the services in the foreground, without init system" },
};

static int help(void)
{
	printf("Usage: dcos-node services [VERB] [SERVICE]\n\nManage the services of a machine that `dcos-node install` has set up.\n\n");
	for (size_t i = 0; i < ARRAY_LEN(verbs); i++)
		printf("  %-12s %s\n", verbs[i].name, verbs[i].help);
	return 0;
}

int services_main(int argc, char **argv)
{
	bool only_flag = argc == 2 && strcmp(argv[1], "--json") == 0;
	const char *word = argc > 1 && !only_flag ? argv[1] : "list";
	struct err e = { 0 };
	const struct verb *v = verb_find(VERB_TABLE(verbs), word);
	if (verb_asks_help(argc, argv))
		return help();
	if (!v)
		(void)verb_unknown(VERB_TABLE(verbs), word, &e);
	else if (argc > 3)
		(void)err_set(&e, E_USAGE, "unexpected argument '%s'", argv[3]);
	else
		(void)v->fn(argc > 2 || only_flag ? argv[argc - 1] : NULL, &e);
	return e.code == 0 ? 0 : node_die("services", &e);
}
