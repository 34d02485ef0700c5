/* SPDX-License-Identifier: Apache-2.0 */
/* Creates sandboxes, see sandbox.h. */
#include "roles/agent/sandbox.h"

#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/base/file.h"
#include "roles/runtime/container/paths.h"
#include "roles/runtime/container/who.h"
#include "roles/agent/containers.h"
#include "roles/node/access/access.h"

char *sandbox_path(const struct agent *a, const char *framework_id, const char *executor_id, const char *container_id)
{
	return xasprintf("%s/slaves/%s/frameworks/%s/executors/%s/runs/%s", a->config.work_dir,
			 a->info.id ? a->info.id->value : "unregistered", framework_id, executor_id, container_id);
}

char *sandbox_writable(const struct agent *a, const char *container_id)
{
	return xasprintf("%s/provisioner/containers/%s", a->config.work_dir, container_id);
}

/* Whether an id is valid as a directory name. */
static bool usable_name(const char *id)
{
	return id[0] && strcmp(id, ".") != 0 && strcmp(id, "..") != 0 && !strchr(id, '/') && strlen(id) < 255;
}

/*
 * Makes the task's user own the sandbox, whether it is given by name or by number. Skips names that
 * exist only in the image; a container that runs as root can write anyway.
 */
static void give_to_user(struct container *c, int dir_fd, int file_fd)
{
	const mesos_v1_CommandInfo *command = c->info->command;
	const char *text = command && command->user ? command->user : c->framework->user;
	if (!text || !text[0] || geteuid() != 0)
		return;
	AUTO_FREE char *user = str_dup(str_head(str_of(text), strcspn(text, ":")));
	const struct passwd *pw = getpwnam(user);
	struct err ignored = { 0 };
	struct who who;
	if (pw)
		who = (struct who){ .uid = pw->pw_uid, .gid = pw->pw_gid };
	else if (who_find(STR(""), STR(""), user, &who, &ignored) != 0)
		return;
	(void)!fchown(dir_fd, who.uid, who.gid);
	(void)!fchown(file_fd, who.uid, who.gid);
}

/* Writes the cluster's CA and the one for services where tasks of DC/OS Enterprise look for them. */
static int write_authorities(struct container *c, int sandbox_fd, struct err *e)
{
	const struct node *n = &c->agent->node;
	AUTO_TXN struct kv_txn *txn = NULL;
	struct str services;
	struct err ignored = { 0 };
	if (view_begin(n->view, &txn, &ignored) != 0 ||
	    view_get(txn, dcos_ViewTable_VIEW_ACCESS, STR("authority"), &services, &ignored) != 0)
		services = STR("");          /* older masters publish none */
	(void)mkdirat(sandbox_fd, ".ssl", 0755);
	AUTO_FD int dir = openat(sandbox_fd, ".ssl", O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	AUTO_FD int fd = dir < 0 ? -1 : openat(dir, "ca-bundle.crt", O_WRONLY | O_CREAT | O_TRUNC | O_NOFOLLOW | O_CLOEXEC, 0644);
	if (fd < 0 || file_write_all(fd, str_of(n->identity.ca_pem)) != 0 || file_write_all(fd, services) != 0)
		return err_sys(e, "write .ssl/ca-bundle.crt in '%s'", c->sandbox);
	give_to_user(c, dir, fd);
	return 0;
}

int sandbox_make(struct container *c, struct err *e)
{
	static const char *const logs[] = { "stdout", "stderr" };
	if (!usable_name(c->task_id) || !usable_name(c->framework_id))
		return err_set(e, E_INVALID, "task id '%s' is not a valid directory name", c->task_id);
	int rc = node_mkdirs(c->sandbox, 0755, e);
	if (rc != 0)
		return rc;
	AUTO_FD int dir = open(c->sandbox, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (dir < 0)
		return err_sys(e, "open sandbox '%s'", c->sandbox);
	for (size_t i = 0; i < ARRAY_LEN(logs); i++) {
		AUTO_FD int fd = openat(dir, logs[i], O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC, 0644);
		if (fd < 0)
			return err_sys(e, "create '%s' in '%s'", logs[i], c->sandbox);
		give_to_user(c, dir, fd);
	}
	if (access_is_closed(c->agent->door) && write_authorities(c, dir, e) != 0)
		return e->code;
	return c->events->name_sandbox ? c->events->name_sandbox(c, e) : 0;
}

int sandbox_make_dir(const struct container *c, const char *path, struct err *e)
{
	AUTO_FD int sandbox = open(c->sandbox, O_PATH | O_DIRECTORY | O_CLOEXEC);
	AUTO_FD int dir = -1;
	if (sandbox < 0)
		return err_sys(e, "open sandbox '%s'", c->sandbox);
	dir = paths_open(sandbox, path, O_PATH);
	if (dir < 0 && paths_make_dir(sandbox, path, &dir, e) != 0)
		return err_set(e, E_INVALID, "cannot create the mount point '%s' in the sandbox", path);
	return 0;
}

int sandbox_link_latest(const struct container *c, struct err *e)
{
	AUTO_FREE char *latest = xasprintf("%s/../latest", c->sandbox);
	(void)unlink(latest);
	return symlink(c->id, latest) != 0 ? err_sys(e, "create symlink '%s'", latest) : 0;
}
