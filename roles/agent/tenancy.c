/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/tenancy.h"

#include "roles/agent/operations.h"
#include "roles/node/access/access.h"
#include "roles/node/access/host_needs.h"
#include "roles/node/machine/versions.h"

/* Symlinks are resolved now, since they may be in a directory that is hidden first. */
static void hide(struct arena *arena, const char *dir, struct runtime_tenancy *t)
{
	AUTO_FREE char *real = dir ? realpath(dir, NULL) : NULL;
	if (real)
		t->hidden[t->hidden_count++].path = arena_strdup(arena, real);
}

/* Other tenants' volumes, images and logs may also be outside the work directory. */
static void hide_node(const struct agent *a, struct arena *arena, struct runtime_tenancy *t)
{
	const char *state = a->config.common.state_dir;
	/* The nodes of `up` share one machine, and have their directories side by side. */
	bool local = access(arena_printf(arena, "%s/../up.conf", state), F_OK) == 0;
	t->hidden = arena_array(arena, dcos_ContainerTmpfs, a->info.resources_count + 5u);
	for (size_t i = 0; i < a->info.resources_count; i++) {
		AUTO_FREE char *volumes = volumes_of_disk(a, &a->info.resources[i]);
		hide(arena, volumes, t);
	}
	hide(arena, a->config.store_dir, t);
	if (t->beside_master) {
		hide(arena, CONF_DIR, t);
		hide(arena, RUN_DIR, t);
		hide(arena, EDGE_DIR, t);
	}
	hide(arena, local ? arena_printf(arena, "%s/..", state) : state, t);
}

void tenancy_choose_user(const struct agent *a, const mesos_v1_FrameworkInfo *framework,
			 mesos_v1_TaskInfo *task)
{
	const mesos_v1_ExecutorInfo *executor = task->command ? NULL : task->executor;
	mesos_v1_CommandInfo *command = executor ? executor->command : task->command;
	const mesos_v1_TaskInfo program = { .container = executor ? executor->container
								  : task->container };
	const bool inherits_root =
		str_of(framework->user).len == 0 || cstr_eq(framework->user, "root");
	/* Only a task that names root itself gets the whole machine; see tenancy_of. */
	if (a->config.protect_host && command && str_of(command->user).len == 0 && inherits_root &&
	    !host_has_image(&program) && !cstr_eq(a->config.default_user, "root"))
		command->user = a->config.default_user;
}

struct runtime_tenancy tenancy_of(const struct agent *a, struct arena *arena,
				  const mesos_v1_TaskInfo *task, bool has_image)
{
	struct runtime_tenancy t = { 0 };
	t.confined = access_is_closed(a->door) &&
		     permission_app_of_task(arena, str_of(task->task_id->value));
	t.separated = t.confined && access_mode(a->door->access) != iam_Mode_PERMISSIVE;
	/* Only administrators may name root for a task on the host's files; they get all of it. */
	t.beside_master =
		a->config.protect_host && !(task->command && cstr_eq(task->command->user, "root"));
	t.no_swap = a->config.limit_swap;
	if ((t.confined || t.beside_master) && !has_image)
		hide_node(a, arena, &t);
	return t;
}
