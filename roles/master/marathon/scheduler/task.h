/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Builds an instance's TaskInfo: command, container, environment and discovery. Pure. Follows
 * Marathon's TaskBuilder and EnvironmentHelper.
 */
#pragma once

#include "net/json.h"
#include "roles/master/marathon/scheduler/match.h"

/* Returns a reference to the stored secret that `secrets` calls `name`. */
mesos_v1_Secret *task_secret(struct arena *a, yyjson_val *secrets, const char *name);
/* Makes v provide that secret as a file at v->container_path. */
mesos_v1_Volume_Source *task_external_source(struct arena *a, yyjson_val *external);
void task_secret_volume(struct arena *a, yyjson_val *secrets, const char *name, mesos_v1_Volume *v);

mesos_v1_LinuxInfo *task_linux_info(struct arena *a, yyjson_val *info);      /* NULL if info is NULL */

/*
 * The result is in the arena or borrowed from the arguments. `in` must have its id, agent, host and
 * ports. Fails with E_CORRUPT if the stored definition cannot be parsed.
 */
int task_build(struct arena *a, const struct spec *s, const struct instance *in, const struct taken *taken, mesos_v1_TaskInfo *out,
	       struct err *e);
/*
 * Moves the command and container of a built task to the executor at `path`. This is a step of its
 * own because the permission checks (host_use.c) read them from the task.
 */
void task_use_executor(struct arena *a, const char *path, mesos_v1_TaskInfo *task);
