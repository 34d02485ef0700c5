/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos task download`: copies files from a task's sandbox to a local directory. */
#include <errno.h>
#include <fnmatch.h>
#include <sys/stat.h>

#include "roles/cli/tasks.h"
#include "roles/node/node.h"

#define DEPTH_MAX 32             /* of directories in a sandbox */

struct sandbox_download {
	struct cli *cli;
	const struct task_ref *task;
	const char *pattern;     /* matches entries of the first directory */
	size_t count;            /* files and directories that matched */
};

static int fetch_file(const struct sandbox_download *d, const char *from, const char *to, struct err *e)
{
	AUTO_FREE char *path = cli_files_url(d->task->agent_id, "download", from);
	int rc = client_download(d->cli, path, to, e);
	return rc == 0 ? 0 : err_wrap(e, "download '%s'", from);
}

/* Rejects names that would escape the target directory: the task controls its sandbox. */
static bool name_ok(const char *name) { return name[0] && strcmp(name, ".") != 0 && strcmp(name, "..") != 0 && !strchr(name, '/'); }

/* Downloads a sandbox directory's matching entries into the existing directory `to`. */
static int fetch_dir(struct sandbox_download *d, const char *from, const char *to, int depth, struct err *e)
{
	AUTO_ANSWER struct answer a = { 0 };
	AUTO_FREE char *url = cli_files_url(d->task->agent_id, "browse", from);
	yyjson_arr_iter it;
	yyjson_val *entry;
	int rc = depth < DEPTH_MAX ? client_get(d->cli, url, &a, e) : err_set(e, E_TOOBIG, "'%s' is more than %d directories deep", from, DEPTH_MAX);
	yyjson_arr_iter_init(rc == 0 ? answer_json(&a) : NULL, &it);
	while (rc == 0 && (entry = yyjson_arr_iter_next(&it))) {
		const char *path = json_str(entry, "path", ""), *slash = strrchr(path, '/'), *name = slash ? slash + 1 : path;
		char kind = json_str(entry, "mode", "-")[0];
		if (strcmp(path, from) == 0)
			continue;                /* `from` is a file, which lists itself */
		if (!name_ok(name) || (depth == 0 && fnmatch(d->pattern, name, 0) != 0) || (kind != '-' && kind != 'd'))
			continue;
		AUTO_FREE char *there = xasprintf("%s/%s", from, name);
		AUTO_FREE char *here = xasprintf("%s/%s", to, name);
		d->count++;
		if (kind == '-')
			rc = fetch_file(d, there, here, e);
		else if (mkdir(here, 0755) != 0 && errno != EEXIST)
			rc = err_sys(e, "create '%s'", here);
		else
			rc = fetch_dir(d, there, here, depth + 1, e);
		/* A volume needs more than the rest of the sandbox, so it fails only those who name it. */
		if (rc == E_DENIED && kind == 'd' && strcmp(d->pattern, "*") == 0) {
			(void)fprintf(stderr, "Warning: '%s' is left out: %s\n", here, e->text);
			*e = (struct err){ 0 };
			rc = 0;
		}
	}
	return rc;
}

/*
 * Downloads what `path` names. As in DC/OS' CLI, only its last part is a pattern, and the matches
 * arrive in `to` without the directories above them.
 */
static int fetch_path(struct sandbox_download *d, const char *path, const char *to, struct err *e)
{
	struct str rest = str_of(path);
	while (str_starts(rest, STR("/")) || str_starts(rest, STR("./")))
		rest = str_from(rest, 1);
	while (str_ends(rest, STR("/")))
		rest.len--;
	size_t dir_len = (size_t)(str_rfind(rest, '/') + 1);
	AUTO_FREE char *dir = str_dup(str_n(rest.p, dir_len));
	AUTO_FREE char *last = str_dup(str_from(rest, dir_len));
	AUTO_FREE char *from = cli_task_sandbox_path(d->task, dir);
	from[strlen(from) - 1] = '\0';           /* drop the trailing slash */
	d->pattern = last[0] && strcmp(last, ".") != 0 ? last : "*";
	int rc = fetch_dir(d, from, to, 0, e);
	d->pattern = NULL;
	if (d->count == 0 && (rc == 0 || (rc == E_NOTFOUND && dir_len > 0)))
		return err_set(e, E_NOTFOUND, "no file or directory matched '%s'", path);
	return rc;
}

static int cmd_download(struct cli *c, struct err *e)
{
	AUTO_TASKS struct tasks t = { 0 };
	int rc = cli_tasks_require(c, c->args[0], &t, e);
	if (rc == 0 && t.count > 1)
		rc = err_set(e, E_CONFLICT,
			     "%zu tasks match '%s'; use one of the IDs that `dcos task %s` lists",
			     t.count, c->args[0], c->args[0]);
	if (rc != 0)
		return rc;
	struct sandbox_download d = { .cli = c, .task = &t.rows[0] };
	const char *to = c->flags.target_dir && c->flags.target_dir[0] ? c->flags.target_dir : ".";
	rc = node_mkdirs(to, 0755, e);
	return rc == 0 ? fetch_path(&d, c->argc > 1 ? c->args[1] : "*", to, e) : rc;
}

static const struct flag download_flags[] = {
	FLAG_ALL,
	FLAG_COMPLETED,
	{ "target-dir", FLAG_STRING, FLAG_AT(target_dir), NULL, 0, 0, NULL, "directory to write to, created if missing (default: the current one)" },
	FLAG_END,
};
const struct command download_commands[] = {
	/* words           args                 min max  flags           fn            help */
	{ "task download", "<task> [<pattern>]", 1,  2,  download_flags, cmd_download, "Copy files of a task's sandbox to this machine" },
	CMD_END,
};
