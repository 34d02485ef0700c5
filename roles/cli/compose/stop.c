/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose kill`, `rm` and `scale`. */
#include <signal.h>

#include "roles/cli/compose/anonymous.h"
#include "roles/cli/compose/instances.h"
#include "roles/mesos/docker_run.h"

static void add_once(struct dom *list, const char *text)
{
	if (!dom_lists(list, text))
		dom_put_text(list, NULL, arena_strdup(list->arena, text));
}

/* With files, a command is about the services that they enable. */
static bool is_meant(const struct project *p, yyjson_val *app)
{
	return !p->services || dom_find(p->services, project_service_of(p, app)) ||
	       (p->cli->flags.compose.orphans && project_is_orphan(p, app));
}

/* As in Docker, a named service of the files need not be in the cluster. */
static int open_project(struct project *p, struct cli *c, struct err *e)
{
	if (project_open(p, c, c->flags.compose.volumes ? NEEDS_FILES : NEEDS_FILES_IF_ANY, c->argc,
			 e) != 0 ||
	    project_fetch(p, e) != 0)
		return e->code;
	dom_each(p->named, name)
		if (!project_app(p, name->text) && !dom_find(p->services, name->text))
			return err_set(
				e, E_NOTFOUND,
				"the project %s has no service '%s'; see `dcos compose ps -a`",
				p->name, name->text);
	return 0;
}

/* ---- kill ---- */

static int stop_signal_of(yyjson_val *app)
{
	yyjson_val *row;
	size_t i, n;
	yyjson_arr_foreach(json_at(app, "container.docker.parameters"), i, n, row)
		if (cstr_eq(json_str(row, "key", ""), "stop-signal"))
			return docker_run_signal(json_str(row, "value", NULL));
	return SIGTERM;
}

/* As in Docker, a service that is killed or gets its stop signal is not restarted. */
int compose_cmd_kill(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	const char *name = c->flags.compose.signal ? c->flags.compose.signal : "SIGKILL";
	const int signo = docker_run_signal(name);
	bool any = false;
	if (signo == 0 || signo == SIGSTOP)
		return err_set(e, E_USAGE,
			       "--signal takes a name such as SIGHUP or a number, but not '%s'",
			       name);
	if (open_project(&p, c, e) != 0)
		return e->code;
	struct dom *stopped = dom_new(&p.compose.arena, DOM_LIST);
	const struct tool_call call = { .words = { "signal",
						   arena_printf(stopped->arena, "%d", signo) } };
	for (const struct service_instance *one = instances_running(&p); one; one = one->next) {
		if (!is_meant(&p, one->app))
			continue;
		any = true;
		(void)fprintf(stderr, "%s %s to %s\n", c->flags.dry_run ? "Would send" : "Sending",
			      name, instances_name(&p, one));
		if (c->flags.dry_run)
			continue;
		if (signo == SIGKILL || signo == stop_signal_of(one->app))
			add_once(stopped, one->service);
		else if (instances_run_tool(&p, one, &call, NULL, e) != 0)
			return e->code;
	}
	if (!any)
		(void)fputs("No container to kill\n", stderr);
	p.grace = signo == SIGKILL ? "0" : NULL;
	return project_stop(&p, stopped, e);
}

/* ---- rm ---- */

static bool has_stopped(yyjson_val *app)
{
	return !json_at(app, "tasks.0") && !members_is_scheduled(app) &&
	       json_int(app, "tasksWanted", json_int(app, "instances", 0)) == 0;
}

static int confirm_removal(struct project *p, const struct dom *ids, struct err *e)
{
	AUTO_BUF struct buf question = BUF_INIT;
	buf_puts(&question, "Going to remove");
	dom_each(ids, id)
		buf_printf(&question, " %s%s", cli_reword(p->cli, id->text),
			   id->next ? "," : ". Are you sure?");
	p->cli->flags.yes = p->cli->flags.force || p->cli->flags.dry_run;
	int yes = cli_confirm(p->cli, buf_cstr(&question), e);
	return yes < 0 ? err_set(e, yes, "no answer on standard input; add -f to remove them")
		       : yes;
}

int compose_cmd_rm(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	const struct cli_flags *f = &c->flags;
	yyjson_val *app;
	size_t i, n;
	if (open_project(&p, c, e) != 0)
		return e->code;
	struct dom *ids = dom_new(&p.compose.arena, DOM_LIST), *services = dom_copy(ids);
	yyjson_arr_foreach(p.to.apps, i, n, app) {
		if (!project_selects(&p, app) || !is_meant(&p, app) ||
		    (!f->compose.stop && !has_stopped(app)))
			continue;
		add_once(ids, json_str(app, "id", ""));
		if (!project_is_one_off(app))
			add_once(services, project_service_of(&p, app));
	}
	if (!ids->first) {
		(void)fputs("No stopped containers\n", stderr);
		return 0;
	}
	int yes = confirm_removal(&p, ids, e);
	if (yes <= 0)
		return yes;
	dom_each(ids, id)
		printf("- %s\n", cli_reword(c, id->text));
	if (f->dry_run)
		return 0;
	if (project_remove(&p, ids, e) != 0)
		return e->code;
	return f->compose.volumes && !c->interrupted ? anonymous_remove(&p, services, e) : 0;
}

/* ---- scale ---- */

/* As in Docker, this is `up --scale` of the named services. */
int compose_cmd_scale(struct cli *c, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf counts = BUF_INIT;
	struct dom *services = dom_new(&a, DOM_LIST);
	for (int i = 0; i < c->argc; i++) {
		struct str count = str_of(c->args[i]), service = str_cut(&count, '=');
		if (service.len == 0 || !str_u64(count, &(uint64_t){ 0 }))
			return err_set(e, E_USAGE,
				       "expected a service and a number, as in web=3, not '%s'",
				       c->args[i]);
		add_once(services, arena_str(&a, service));
		buf_printf(&counts, "%s%s", i > 0 ? "\n" : "", c->args[i]);
	}
	c->argc = 0;
	dom_each(services, name)
		c->args[c->argc++] = (char *)name->text;
	c->flags.compose.scale = arena_strdup(&a, buf_cstr(&counts));
	c->flags.compose.detach = true;
	return compose_cmd_up(c, e);
}
