/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose exec` runs a command in a service's container, `run` in a new one beside it. */
#include "roles/cli/compose/run.h"

#include <stdio.h>

#include "net/base/rnd.h"
#include "roles/cli/commands/exec.h"
#include "roles/cli/compose/deployed.h"
#include "roles/cli/progress.h"
#include "roles/cli/wording.h"
#include "roles/compose/load/canon.h"
#include "roles/compose/load/model.h"
#include "roles/mesos/resume.h"

#define LOOK_EVERY_US (50 * MSEC)
#define QUIET_LOOKS   20 /* before it says what it waits for */

static bool wants_terminal(const struct cli *c)
{
	return !c->flags.compose.no_tty && !c->flags.compose.detach && isatty(STDIN_FILENO) &&
	       isatty(STDOUT_FILENO);
}

static void add_lines(struct dom *list, const char *lines)
{
	for (struct str rest = str_of(lines); rest.p;)
		dom_put_text(list, NULL, arena_str(list->arena, str_cut(&rest, '\n')));
}

/* Appends NAME=VALUE for each -e. A name alone has the shell's value. */
static void add_variables(const struct project *p, struct dom *list)
{
	struct dom *given = dom_new(list->arena, DOM_LIST);
	add_lines(given, p->cli->flags.env);
	dom_each(given, one) {
		const struct dom *value = dom_find(p->compose.variables, one->text);
		if (value || strchr(one->text, '='))
			dom_put_text(
				list, NULL,
				value ? arena_printf(list->arena, "%s=%s", one->text, value->text)
				      : one->text)
				->marks = COMPOSE_HIDDEN;
	}
}

static void add_command(const struct cli *c, struct dom *list)
{
	for (int i = 1 + (c->argc > 2 && cstr_eq(c->args[1], "--")); i < c->argc; i++)
		dom_put_text(list, NULL, c->args[i]);
}

/* The running task with this number, from 1; or NULL. */
static const char *running_task(yyjson_val *app, int64_t number)
{
	yyjson_val *task;
	size_t i, n;
	yyjson_arr_foreach(json_at(app, "tasks"), i, n, task)
		if (cstr_eq(json_str(task, "state", ""), "TASK_RUNNING") && --number == 0)
			return json_str(task, "id", NULL);
	return NULL;
}

int compose_cmd_exec(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	if (project_open_running(&p, c, NEEDS_NAME, 1, e) != 0)
		return e->code;
	const char *task = running_task(project_app(&p, c->args[0]), c->flags.compose.index);
	if (!task)
		return err_set(e, E_NOTFOUND,
			       "instance %lld of %s is not running; see `dcos compose ps -a`",
			       (long long)c->flags.compose.index, c->args[0]);

	struct dom *words = dom_new(&p.compose.arena, DOM_LIST);
	add_lines(words, c->flags.compose.workdir ? "/bin/sh\n-c\ncd \"$0\" && exec \"$@\"" : NULL);
	dom_put_text(words, NULL, c->flags.compose.workdir);
	dom_put_text(words, NULL, c->flags.env ? "env" : NULL);
	add_variables(&p, words);
	add_command(c, words);
	char **argv = arena_array(words->arena, char *, words->count + 1), **next = argv;
	dom_each(words, word)
		*next++ = (char *)word->text;
	c->flags.tty = wants_terminal(c);
	return exec_in_task(c, task, argv, words->count, e);
}

/* ---- run ---- */

/* The flags are laid over the service like one more file. */
static void apply_flags(struct project *p, struct dom *service)
{
	const struct cli_flags *f = &p->cli->flags;
	struct dom *file = dom_new(service->arena, DOM_MAP);
	struct dom *over = dom_open(dom_open(file, "services", DOM_MAP), service->key, DOM_MAP);
	if (p->cli->argc > 1 || f->compose.entrypoint)
		add_command(p->cli, dom_open(over, "command", DOM_LIST));
	dom_put_text(over, "entrypoint", f->compose.entrypoint);
	dom_put_text(over, "user", f->user);
	dom_put_text(over, "working_dir", f->compose.workdir);
	dom_put_bool(over, "tty", f->tty);
	dom_put_bool(over, "stdin_open", !f->compose.detach);
	add_variables(p, dom_open(over, "environment", DOM_LIST));
	add_lines(dom_open(over, "volumes", DOM_LIST), f->compose.mounts);
	add_lines(dom_open(over, "ports", DOM_LIST), f->compose.ports);
	canon_read(&p->compose, file, p->compose.cwd);
	dom_each(dom_find(over, "volumes"), mount) {
		const char *name = dom_text(mount, "source", NULL);
		if (dom_find(mount, "bind") && !dom_true(mount, "read_only"))
			compose_fail(
				&p->compose, NULL,
				"what the command writes to %s would not reach this machine; add "
				":ro, or use `dcos compose exec … >FILE` or `dcos volume export`",
				dom_text(mount, "target", ""));
		if (name && dom_find(mount, "volume") &&
		    !dom_find(dom_find(p->compose.model, "volumes"), name))
			compose_fail(&p->compose, NULL,
				     "no service of the project has the volume '%s'; see `dcos "
				     "compose config --volumes`",
				     name);
	}
	if (p->compose.failed)
		return;
	if (!f->compose.service_ports)
		dom_remove(service, dom_find(service, "ports"));
	canon_merge(service, over);
	canon_finish(&p->compose, p->compose.model);
}

/* Starts what the service needs and the cluster lacks. It updates nothing. */
static int start_dependencies(struct project *p, bool has_files, struct err *e)
{
	struct dom *missing = dom_copy(p->named);
	compose_model_add_needed(&p->compose, missing);
	dom_remove(missing, missing->first);
	dom_each(missing, name)
		if (json_int(project_app(p, name->text), "instances", 0) > 0)
			dom_remove(missing, name);
	p->to.services = missing;
	if (!missing->first || p->cli->flags.compose.no_deps)
		return 0;
	if (has_files)
		return project_up(p, e);
	const char *name = missing->first->text;
	if (!project_app(p, name))
		return err_set(e, E_CONFLICT,
			       "%s is needed, and is not deployed; deploy it, or add --no-deps",
			       name);
	return err_set(e, E_CONFLICT,
		       "%s is needed, and is stopped; run `%s start %s`, or add --no-deps", name,
		       project_command(p), name);
}

static int find_images(struct project *p, bool has_files, struct err *e)
{
	const int rc = project_find_images(p, e);
	if (rc == E_NOTFOUND && !has_files &&
	    dom_find(dom_find(p->services, p->named->first->text), "build"))
		return err_set(e, rc,
			       "%s has not been built; run this command in the project's directory",
			       p->named->first->text);
	return rc;
}

static int create(struct project *p, enum run_source source, const char *id, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	const bool has_files = source == RUN_FROM_FILES;
	if (project_survey(p, e) != 0 ||
	    (source != RUN_ALONE && start_dependencies(p, has_files, e) != 0))
		return e->code;
	if (p->cli->interrupted)
		return err_set(e, E_CLOSED, "the command was not started");
	apply_flags(p, dom_find(p->services, p->named->first->text));
	p->to.services = p->named;
	p->to.one_off = true;
	if (find_images(p, has_files, e) != 0 || project_report(p, e) != 0 ||
	    project_build_images(p, e) != 0)
		return e->code;
	struct dom *app = dom_first(dom_find(compose_translate(&p->compose, &p->to), "apps"));
	if (project_report(p, e) != 0)
		return e->code;
	project_print_infos(p, p->named->first->text);
	if (!p->cli->flags.compose.detach)
		dom_put_text(dom_find(app, "labels"), RESUME_TASK_LABEL, "true");
	dom_put_text(app, "id", id);
	client_catch_interrupt(p->cli);
	return client_call(p->cli, POST, MARATHON "/v2/apps", project_json(app), NULL, &a, e);
}

/* Standard output is the command's alone. */
static int create_quietly(struct project *p, enum run_source source, const char *id, struct err *e)
{
	AUTO_FD int output = dup(STDOUT_FILENO);
	if (output < 0 || dup2(STDERR_FILENO, STDOUT_FILENO) < 0)
		return err_sys(e, "redirect the output");
	int rc = create(p, source, id, e);
	(void)fflush(stdout);
	return dup2(output, STDOUT_FILENO) < 0 ? err_sys(e, "restore the output") : rc;
}

/* The task keeps its output and its status until we have taken them. */
static int attend(struct cli *c, const char *id, struct err *e)
{
	AUTO_FREE char *path = marathon_path("/v2/apps", id, "?embed=waiting");
	AUTO_PROGRESS struct progress progress;
	progress_init(&progress);
	for (int looks = 0; !c->interrupted; looks++) {
		AUTO_ANSWER struct answer a = { 0 };
		if (client_get(c, path, &a, e) != 0)
			return e->code;
		yyjson_val *app = json_at(answer_json(&a), "app");
		AUTO_ARENA struct arena words = ARENA_INIT;
		const char *why = cli_cause(c, &words, app, "");
		if (running_task(app, 1)) {
			progress_clear(&progress);
			return exec_attend(c, running_task(app, 1), e);
		}
		if (json_at(app, "lastTaskFailure") || json_at(app, "ended") ||
		    json_bool(app, "stuck", false))
			return err_set(e, E_CONFLICT, "the command does not start: %s",
				       json_str(app, "lastTaskFailure.message", why));
		if (why[0] && looks > QUIET_LOOKS)
			progress_say(&progress, why);
		client_pause(c, looks > QUIET_LOOKS ? SEC / 2 : LOOK_EVERY_US);
	}
	return err_set(e, E_CLOSED, "interrupted");
}

/* Where there are no files, -p means the project's current release. */
static int open_project(struct project *p, struct cli *c, bool *out_has_files, struct err *e)
{
	const struct cli_flags *f = &c->flags;
	const int rc = project_open(p, c, NEEDS_FILES, 1, e);
	*out_has_files = rc == 0;
	if (rc != E_NOTFOUND || !f->compose.project || f->compose.files || f->compose.env_files ||
	    f->compose.directory || f->compose.build)
		return rc;
	project_close(p);
	*p = (struct project){ 0 };
	*e = (struct err){ 0 };
	return deployed_open(p, c, e);
}

int project_run(struct project *p, enum run_source source, struct err *e)
{
	const char *service = p->named->first->text;
	struct cli *c = p->cli;
	AUTO_ANSWER struct answer removal = { 0 };
	struct err left = { 0 };
	char uuid[37];
	c->flags.tty = wants_terminal(c);
	rnd_uuid4(uuid);
	AUTO_FREE char *id =
		xasprintf("%s-run-%.8s", compose_id(&p->compose, p->to.group, service), uuid);
	if (create_quietly(p, source, id, e) != 0)
		return cli_wait_result(c, e->code);
	if (c->flags.compose.detach) {
		puts(id);
		return 0;
	}
	int rc = cli_wait_result(c, attend(c, id, e));
	AUTO_FREE char *path = marathon_path("/v2/apps", id, "?force=true");
	c->interrupted = false;
	if (client_call(c, DELETE, path, NULL, NULL, &removal, &left) != 0)
		(void)fprintf(stderr,
			      "Warning: %s; `dcos compose rm %s` removes the container once it has "
			      "ended\n",
			      left.text, service);
	return rc;
}

int compose_cmd_run(struct cli *c, struct err *e)
{
	AUTO_PROJECT struct project p = { 0 };
	bool has_files;
	if (open_project(&p, c, &has_files, e) != 0)
		return e->code;
	return project_run(&p, has_files ? RUN_FROM_FILES : RUN_FROM_RELEASE, e);
}
