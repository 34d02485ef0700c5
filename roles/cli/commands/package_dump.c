/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/commands/package_dump.h"

#include <fcntl.h>
#include <stdio.h>

#include "roles/cli/commands/exec.h"
#include "roles/cli/marathon.h"
#include "roles/cli/progress.h"
#include "roles/cli/volumes.h"
#include "roles/data/volume_names.h"

static int run_label(struct cli *c, const char *label, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	const char *id = c->flags.app_id;
	AUTO_FREE char *path = marathon_path("/v2/apps", id, "");
	if (client_get(c, path, &a, e) != 0)
		return e->code;
	yyjson_val *app = json_at(answer_json(&a), "app");
	char *argv[] = { "/bin/sh", "-c", (char *)json_str(json_at(app, "labels"), label, "") };
	if (!argv[2][0])
		return err_set(e, E_UNSUPPORTED,
			       "this version of %s declares no dumps; `dcos volume export %s` and "
			       "`import` copy its files",
			       c->args[0], id);
	if (yyjson_arr_size(json_at(app, "tasks")) != 1 || json_int(app, "tasksRunning", 0) != 1)
		return err_set(e, E_CONFLICT,
			       "%s needs exactly one running task; see `dcos explain %s`", id, id);
	if (exec_in_task(c, json_str(app, "tasks.0.id", ""), argv, ARRAY_LEN(argv), e) != 0)
		return e->code;
	return c->exit_code != 0 ? err_set(e, E_IO, "the command in %s ended with status %d", id,
					   c->exit_code)
				 : 0;
}

static int write_to(struct cli *c, int fd, struct err *e)
{
	return dup2(fd, STDOUT_FILENO) < 0 ? err_sys(e, "redirect the output")
					   : run_label(c, VOLUME_DUMP_LABEL, e);
}

int package_dump_write(struct cli *c, struct err *e)
{
	return cli_volumes_write(c, write_to, e);
}

/* Some programs read a dump only when they start. */
static int restart(struct cli *c, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *path = marathon_path("/v2/apps", c->flags.app_id, "/restart?force=true");
	printf("Restored the dump; restarting %s\n", c->flags.app_id);
	(void)fflush(stdout);
	int rc = client_call(c, POST, path, "{}", NULL, &a, e);
	return rc != 0 ? rc
		       : cli_deployment_wait(c, json_str(answer_json(&a), "deploymentId", ""), e);
}

int package_dump_restore(struct cli *c, struct err *e)
{
	const char *file = cli_volumes_file(c);
	AUTO_FD int fd = file ? open(file, O_RDONLY | O_CLOEXEC) : dup(STDIN_FILENO);
	if (fd < 0 || dup2(fd, STDIN_FILENO) < 0)
		return err_sys(e, "open '%s'", file ? file : "-");
	if (isatty(fd))
		return err_set(e, E_USAGE,
			       "no dump is given; name a file that `dcos package dump` wrote");
	c->flags.interactive = true;
	return run_label(c, VOLUME_RESTORE_LABEL, e) != 0 ? e->code : restart(c, e);
}
