/* SPDX-License-Identifier: Apache-2.0 */
/* Relates nested containers to their parents, see parent.h. */
#include "roles/agent/nested/parent.h"

#include "roles/runtime/container/ids.h"
#include "roles/agent/operations.h"

struct container *nested_parent(const struct container *c)
{
	return map_find(&c->agent->by_container, str_n(c->id, container_id_parent(c->id)));
}

int nested_ready(const struct container *parent, const char *id, struct err *e)
{
	size_t len = container_id_parent(id);
	if (!parent)
		return err_set(e, E_NOTFOUND, "Parent container %.*s does not exist", (int)len, id);
	if (parent->terminal || parent->phase == CONTAINER_DESTROYING || parent->kill_wanted)
		return err_set(e, E_BUSY, "Parent container %.*s is ending", (int)len, id);
	if (parent->state != mesos_v1_TaskState_TASK_RUNNING || !parent->peer || parent->first_pid <= 0)
		return err_set(e, E_BUSY, "Parent container %.*s is not running yet", (int)len, id);
	return 0;
}

char *nested_sandbox(struct arena *a, const struct container *parent, const char *id)
{
	return arena_printf(a, "%s/containers/%s", parent->sandbox, container_id_own(id));
}

int nested_link(const struct container *c, struct err *e)
{
	const struct container *parent = nested_parent(c);
	if (!parent)
		return err_set(e, E_NOTFOUND, "its executor has ended");
	AUTO_FREE char *dir = xasprintf("%s/tasks", parent->sandbox);
	AUTO_FREE char *link = xasprintf("%s/%s", dir, c->task_id);
	AUTO_FREE char *to = xasprintf("../containers/%s", container_id_own(c->id));
	int rc = node_mkdirs(dir, 0755, e);
	if (rc == 0 && symlink(to, link) != 0)
		rc = err_sys(e, "create symlink '%s'", link);
	return rc;
}

int nested_args(struct container *c, char **argv, size_t count, struct err *e)
{
	const struct container *parent = nested_parent(c);
	if (c->spec->host_namespaces) {
		argv[count++] = "--host-namespaces";
		argv[count++] = arena_printf(&c->spec_arena, "%u", c->spec->host_namespaces);
	}
	if (container_id_parent(c->id) == 0)
		return 0;
	if (nested_ready(parent, c->id, e) != 0)
		return e->code;
	argv[count++] = "--join";
	argv[count++] = arena_printf(&c->spec_arena, "%d", (int)parent->first_pid);
	if (c->spec->session)
		argv[count++] = "--session";
	return 0;
}

void nested_spec(const struct container *c, dcos_ContainerSpec *s)
{
	const mesos_v1_LinuxInfo *linux_info = c->info->container ? c->info->container->linux_info : NULL;
	if (container_id_parent(c->id) == 0)
		return;
	s->has_shares_limits = true;
	s->shares_limits = !linux_info || linux_info->share_cgroups;
	s->hostname = NULL;                      /* shared with the parent */
}

void nested_stdio(struct arena *a, const mesos_v1_ContainerInfo *c, dcos_ContainerSpec *s)
{
	const mesos_v1_TTYInfo *tty = c ? c->tty_info : NULL;
	if (!tty)
		return;
	s->tty = arena_new(a, dcos_ContainerTty);
	if (tty->window_size)
		*s->tty = (dcos_ContainerTty){ true, tty->window_size->rows, true, tty->window_size->columns };
}

static bool leaves(const char *path)
{
	for (struct str rest = str_of(path); rest.p; )
		if (str_eq(str_cut(&rest, '/'), STR("..")))
			return true;
	return path[0] == '/';
}

/*
 * Returns the parent's persistent volume that contains `path`, or NULL. Its files are not in the
 * parent's sandbox, only mounted there.
 */
static const mesos_v1_Resource *volume_at(const struct container *parent, const char *path, struct str *out_rest)
{
	for (size_t i = 0; i < parent->info->resources_count; i++) {
		const mesos_v1_Resource_DiskInfo *d = parent->info->resources[i].disk;
		if (d && d->persistence && d->volume && d->volume->container_path && volumes_leads_to(path, d->volume->container_path, out_rest))
			return &parent->info->resources[i];
	}
	return NULL;
}

static int nested_persistent(struct container *c, const mesos_v1_Resource *volume, struct str rest, dcos_ContainerMount *out, struct err *e)
{
	AUTO_FREE char *files = NULL;
	if (volumes_path(c->agent, volume, &files, e) != 0)
		return e->code;
	out->within = arena_strdup(&c->spec_arena, files);
	out->source = arena_str(&c->spec_arena, rest);
	out->has_fill = out->has_give = out->fill = out->give = true;        /* filling is a no-op without an image */
	return 0;
}

int nested_volume(struct container *c, const mesos_v1_Volume *v, dcos_ContainerMount *out, struct err *e)
{
	const mesos_v1_Volume_Source_SandboxPath *path = v->source->sandbox_path;
	const struct container *parent = nested_parent(c);
	bool of_parent = path && path->type == mesos_v1_Volume_Source_SandboxPath_Type_PARENT;
	if (!path || leaves(path->path))
		return err_set(e, E_INVALID, "Path '%s' of a SANDBOX_PATH volume must be relative and stay in the sandbox", path ? path->path : "");
	if (of_parent && !parent)
		return err_set(e, E_INVALID, "SANDBOX_PATH volume type PARENT only works for nested container");
	struct str rest;
	const mesos_v1_Resource *volume = of_parent ? volume_at(parent, path->path, &rest) : NULL;
	if (volume)
		return nested_persistent(c, volume, rest, out, e);
	out->within = of_parent ? parent->sandbox : c->sandbox;
	out->source = path->path;
	/* Root creates a pod's shared volumes, but the pod's user must be able to write there. */
	out->has_give = out->give = of_parent && cstr_starts(path->path, "volumes/");
	return 0;
}
