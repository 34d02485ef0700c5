/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The file has the format of DC/OS' installer:
 *
 *   {"chain_name": "deploy", "total_hosts": 4, "total_masters": 1, "total_agents": 3, "hosts": {"10.0.0.1:22": {
 *     "host_status": "unstarted|running|success|failed|terminated", "tags": {"role": "master", "dcos_install_param": "master"},
 *     "commands": [{"cmd": [], "stdout": [], "stderr": [], "returncode": 0, "pid": 1, "stage": "Deploying", "date": "2026-01-01T…"}]}}}
 */
#include "roles/install/progress.h"

#include <stdio.h>

#include "net/base/log.h"
#include "net/base/time.h"

struct progress_host {
	const char *status;
	char *command;                     /* NULL: not started */
	char *output;                      /* NULL: not finished */
	char *remedy;                      /* cause and remedy if not in the output, or NULL */
	int code;
	pid_t pid;
	int64_t started_unix_us;
};

static const char *stage_name(const char *action)
{
	return strcmp(action, "preflight") == 0 ? "Checking"
	       : strcmp(action, "deploy") == 0  ? "Installing"
						: "Checking the services";
}

/*
 * Write text as an array of lines. Omit the administrator's password, which must not reach a file.
 */
static void write_lines(struct jw *w, const char *name, const char *text)
{
	jw_arr(w, name);
	for (struct str rest = str_of(text ? text : ""); rest.p && rest.len > 0;) {
		struct str line = str_cut(&rest, '\n');
		if (line.len > 0 && line.p[line.len - 1] == '\r')
			line.len--;
		if (!str_starts(line, STR(REMOTE_LOGIN_LINE)))
			jw_strn(w, NULL, line);
	}
	jw_end(w);
}

static void write_command(struct jw *w, const struct site_progress *p, const struct progress_host *h)
{
	jw_obj(w, NULL);
	jw_arr(w, "cmd");
	jw_str(w, NULL, h->command);
	jw_end(w);
	write_lines(w, "stdout", h->output);
	write_lines(w, "stderr", h->remedy);        /* the real stderr is merged into stdout */
	if (h->output)
		jw_int(w, "returncode", h->code);
	else
		jw_null(w, "returncode");
	jw_int(w, "pid", h->pid);
	jw_str(w, "stage", stage_name(p->action));
	jw_time(w, "date", h->started_unix_us);
	jw_end(w);
}

static void write_host(struct jw *w, const struct site_progress *p, size_t i)
{
	static const struct { enum machine_kind kind; const char *role; } roles_of[] = {
		{ MACHINE_MASTER, "master" }, { MACHINE_AGENT, "agent" }, { MACHINE_PUBLIC_AGENT, "public_agent" },
		{ MACHINE_SERVER, "server" },
	};
	const struct site_host *host = &p->site->hosts[i];
	const struct progress_host *h = &p->hosts[i];
	char name[64];
	(void)snprintf(name, sizeof(name), "%s:%lld", host->ip, (long long)host->port);
	jw_obj(w, name);
	jw_str(w, "host_status", h->status);
	jw_obj(w, "tags");
	for (size_t r = 0; r < ARRAY_LEN(roles_of); r++)
		if (roles_of[r].kind == host->kind)
			jw_str(w, "role", roles_of[r].role);
	jw_str(w, "dcos_install_param", machine_kind_marker(host->kind));
	jw_end(w);
	jw_arr(w, "commands");
	if (h->command)
		write_command(w, p, h);
	jw_end(w);
	jw_end(w);
}

static void write_file(const struct site_progress *p)
{
	AUTO_BUF struct buf out = BUF_INIT;
	struct err e = { 0 };
	if (!p->dir)
		return;
	AUTO_FREE char *path = xasprintf("%s/%s.json", p->dir, p->action);
	struct jw w = jw_start(&out);
	jw_obj(&w, NULL);
	jw_str(&w, "chain_name", p->action);
	jw_int(&w, "total_hosts", (int64_t)p->site->count);
	jw_int(&w, "total_masters", (int64_t)p->site->master_count);
	jw_int(&w, "total_agents", (int64_t)(p->site->count - p->site->master_count));
	jw_obj(&w, "hosts");
	for (size_t i = 0; i < p->site->count; i++)
		write_host(&w, p, i);
	jw_end(&w);
	jw_end(&w);
	if (file_write(path, 0600, buf_view(&out), &e) != 0)
		LOG(WARN, "progress cannot be written", "%s", e.text);
}

/* ---- job events ---- */

static struct progress_host *host_of(const struct site_progress *p, const struct remote_job *j) { return &p->hosts[j->host - p->site->hosts]; }

static void on_started(struct remote_watch *w, const struct remote_job *j)
{
	const struct site_progress *p = container_of(w, struct site_progress, watch);
	struct progress_host *h = host_of(p, j);
	*h = (struct progress_host){ .status = "running", .command = xstrdup(j->command), .pid = j->pid, .started_unix_us = time_unix_us() };
	write_file(p);
}

static void on_ended(struct remote_watch *w, const struct remote_job *j)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct site_progress *p = container_of(w, struct site_progress, watch);
	struct progress_host *h = host_of(p, j);
	const char *reason = j->status == 0 ? "" : remote_reason(&a, j);
	if (j->status == 0)
		printf("  %-15s  %-14s  done after %.1f s\n", j->host->ip, machine_kind_name(j->host->kind), j->seconds);
	else
		printf("  %-15s  %-14s  FAILED: %s\n", j->host->ip, machine_kind_name(j->host->kind), reason);
	(void)fflush(stdout);
	h->status = j->status == 0 ? "success" : "failed";
	h->code = j->status;
	h->output = str_dup(buf_view(&j->output));
	h->remedy = strstr(h->output, reason) ? NULL : xstrdup(reason);
	write_file(p);
}

void site_progress_begin(struct site_progress *p, const struct site *s, const char *action, const char *dir)
{
	*p = (struct site_progress){
		.watch = { .started = on_started, .ended = on_ended }, .site = s, .action = action, .dir = dir,
		.hosts = xcalloc(s->count, sizeof(*p->hosts)),
	};
	for (size_t i = 0; i < s->count; i++)
		p->hosts[i].status = "unstarted";
	write_file(p);
}

static void forget(struct site_progress *p)
{
	for (size_t i = 0; i < p->site->count; i++) {
		free(p->hosts[i].command);
		free(p->hosts[i].output);
		free(p->hosts[i].remedy);
	}
	free(MOVE(p->hosts));
}

void site_progress_end(struct site_progress *p)
{
	for (size_t i = 0; i < p->site->count; i++)
		if (!p->hosts[i].output)
			p->hosts[i].status = "terminated";
	write_file(p);
	forget(p);
}

void site_progress_announce(const struct site *s, const char *action, const char *dir)
{
	struct site_progress p;
	site_progress_begin(&p, s, action, dir);
	forget(&p);
}
