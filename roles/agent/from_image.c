/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/from_image.h"

#include "net/limits.h"
#include "roles/data/volume_names.h"
#include "roles/mesos/second_check.h"
#include "roles/mesos/task.h"
#include "roles/mesos/update_labels.h"

#define DOCKER_DEFAULT_US (30 * SEC) /* of a check's interval and timeout */
#define DOCKER_RETRIES    3
#define FIRST_US          (3 * SEC)  /* how long a declared port is awaited, as in opening.c */
#define REPLACING_US      (30 * SEC) /* the same while an older task serves */
#define VISITED_US        (30 * SEC) /* the same if visitors would get errors until it opens */
#define EXPOSED_US        (10 * SEC) /* less, as workers often run the image of a server */
#define GLANCE_US                                                                                  \
	MSEC /* a first start does not wait for the image's ports; they are only reported */

/* ---- checks ---- */

static void set_declared_ports(struct arena *a, const mesos_v1_TaskInfo *task, size_t more,
			       dcos_ContainerCheck *c)
{
	dcos_ViewName row;
	task_view_name(a, task, "", "", NULL, false, &row);
	c->awaited_ports = arena_array(a, uint32_t, row.ports_count + more + 1);
	for (size_t i = 0; i < row.ports_count; i++) {
		const dcos_ViewPort *p = &row.ports[i];
		if (!cstr_eq(p->protocol, "udp"))
			c->awaited_ports[c->awaited_ports_count++] =
				p->has_container_port ? p->container_port : p->number;
	}
}

static void add_exposed_ports(const struct image_strings *ports, dcos_ContainerCheck *c)
{
	for (size_t i = 0; i < ports->count; i++) {
		struct str protocol = str_of(ports->rows[i]);
		uint64_t port;
		if (str_u64(str_cut(&protocol, '/'), &port) && port <= UINT16_MAX &&
		    !str_eq_c(protocol, "udp"))
			c->awaited_ports[c->awaited_ports_count++] = (uint32_t)port;
	}
}

static bool has_visitors(struct arena *a, const mesos_v1_TaskInfo *task)
{
	dcos_ViewName row;
	uint16_t port;
	task_view_name(a, task, "", "", NULL, false, &row);
	row.group_networks_count = 0; /* peers need no declared port */
	return task_published_ports(&row, true, true, &port, 1) > 0;
}

static bool predecessor_listened(const mesos_v1_TaskInfo *task, const dcos_ContainerCheck *c)
{
	uint16_t port = task->discovery
				? update_label_port(task->discovery->labels, LABEL_AWAITED_PORT)
				: 0;
	for (size_t i = 0; port != 0 && i < c->awaited_ports_count; i++)
		if (c->awaited_ports[i] == port)
			return true;
	return false;
}

/* Without a HEALTHCHECK, the best sign that the program has started is a port that listens. */
static void await_ports(struct arena *a, const mesos_v1_TaskInfo *task,
			const struct image_config *image, dcos_ContainerCheck *c)
{
	*c = (dcos_ContainerCheck){
		.has_interval_us = true,
		.interval_us = 52 * WEEK,
		.has_timeout_us = true,
		.timeout_us = task_replaces(task) ? REPLACING_US : FIRST_US,
	};
	set_declared_ports(a, task, image->ports.count, c);
	bool declares = c->awaited_ports_count > 0;
	if (!declares) {
		add_exposed_ports(&image->ports, c);
		c->timeout_us = task_replaces(task) ? EXPOSED_US : GLANCE_US;
	}
	const bool is_visited = declares && has_visitors(a, task);
	if (is_visited)
		c->timeout_us = VISITED_US;
	/* The update has failed if the port stays closed, so only the deployment gives up. */
	if ((is_visited && task_replaces(task)) || predecessor_listened(task, c))
		c->timeout_us = c->interval_us;
}

static bool take_command(struct arena *a, const struct image_strings *test, dcos_ContainerCheck *c)
{
	bool shell = test->count > 1 && cstr_eq(test->rows[0], "CMD-SHELL");
	if (!shell && (test->count < 2 || !cstr_eq(test->rows[0], "CMD")))
		return false;
	c->argv = arena_array(a, char *, test->count + 2);
	c->argv_count = 0;
	if (shell) {
		c->argv[c->argv_count++] = "/bin/sh";
		c->argv[c->argv_count++] = "-c";
	}
	for (size_t i = 1; i < test->count; i++)
		c->argv[c->argv_count++] = test->rows[i];
	return true;
}

static int64_t time_us(int64_t ns)
{
	return ns > 0 ? MAX(ns / 1000, (int64_t)LIMIT_CHECK_INTERVAL_US) : DOCKER_DEFAULT_US;
}

static uint32_t retries_of(const mesos_v1_HealthCheck *h, const struct image_config *image)
{
	const mesos_v1_Environment *env = h->command ? h->command->environment : NULL;
	int64_t retries = image && h->dcos_image_command ? image->health.retries : 0;
	for (size_t i = 0; env && i < env->variables_count; i++)
		if (cstr_eq(env->variables[i].name, CHECK_RETRIES_VARIABLE))
			(void)str_i64(str_of(env->variables[i].value), &retries);
	if (retries <= 0)
		return h->has_dcos_image_command ? DOCKER_RETRIES : 0;
	return (uint32_t)MIN(retries, (int64_t)UINT32_MAX);
}

void from_image_checks(struct arena *a, const mesos_v1_TaskInfo *task,
		       const struct image_config *image, dcos_ContainerSpec *s)
{
	for (size_t i = 0;
	     task->health_check && i < s->checks_count && i <= task->dcos_health_checks_count;
	     i++) {
		const mesos_v1_HealthCheck *h =
			i == 0 ? task->health_check : &task->dcos_health_checks[i - 1];
		dcos_ContainerCheck *c = &s->checks[i];
		c->retries = retries_of(h, image);
		c->has_retries = c->retries > 0;
		if (!image || !h->has_dcos_image_command)
			continue;
		if (h->dcos_image_command && !take_command(a, &image->health.test, c)) {
			await_ports(a, task, image, c);
			continue;
		}
		set_declared_ports(a, task, image->ports.count, c);
		add_exposed_ports(&image->ports, c);
		if (h->dcos_image_times) {
			c->interval_us = time_us(image->health.interval_ns);
			c->timeout_us = time_us(image->health.timeout_ns);
			c->grace_us = MAX(c->grace_us, image->health.start_ns / 1000);
		}
	}
}

/* ---- volumes ---- */

char *from_image_flat_name(struct arena *a, const char *path)
{
	AUTO_BUF struct buf name = BUF_INIT;
	for (struct str rest = str_of(path); rest.p;) {
		struct str part = str_cut(&rest, '/');
		if (part.len > 0)
			buf_printf(&name, "%s" STR_FMT, name.len > 0 ? "+" : "", STR_ARG(part));
	}
	return arena_strdup(a, buf_cstr(&name));
}

/* /tmp and /run are declared so that a read-only root works. They are no reason to bind an app to a node. */
static bool holds_data(struct arena *a, const dcos_ContainerSpec *s, const char *path)
{
	const char *name = from_image_flat_name(a, path);
	for (size_t i = 0; i < s->tmpfs_count; i++)
		if (cstr_eq(from_image_flat_name(a, s->tmpfs[i].path), name))
			return false;
	return !cstr_eq(name, "tmp") && !cstr_eq(name, "run");
}

/* Removes the mount of the image volume as a whole, and returns its source; NULL: there is none. */
static char *take_volume(const mesos_v1_ContainerInfo *c, dcos_ContainerSpec *s)
{
	const char *target = NULL;
	for (size_t i = 0; c && i < c->volumes_count; i++)
		if (c->volumes[i].dcos_of_image && volume_name_of_mount(&c->volumes[i]))
			target = c->volumes[i].container_path;
	for (size_t i = 0; target && i < s->mounts_count; i++) {
		char *source = s->mounts[i].source;
		if (!cstr_eq(s->mounts[i].target, target) || s->mounts[i].within)
			continue;
		memmove(&s->mounts[i], &s->mounts[i + 1],
			(--s->mounts_count - i) * sizeof(*s->mounts));
		return source;
	}
	return NULL;
}

/* Whether there is one, and none at `path` itself. */
static bool mount_above(struct arena *a, const dcos_ContainerSpec *s, const char *path)
{
	bool found = false;
	const char *name = from_image_flat_name(a, path);
	for (const dcos_ContainerMount *m = s->mounts; m && m < s->mounts + s->mounts_count; m++) {
		const char *outer = from_image_flat_name(a, m->target);
		if (cstr_eq(name, outer))
			return false;
		found |= cstr_starts(name, outer) && name[strlen(outer)] == '+';
	}
	return found;
}

static void add_filled(struct arena *a, dcos_ContainerSpec *s, char *within, char *source,
		       char *target)
{
	dcos_ContainerMount *all = arena_array(a, dcos_ContainerMount, s->mounts_count + 1u);
	s->mounts = memcpy(all, s->mounts, s->mounts_count * sizeof(*all));
	all[s->mounts_count++] = (dcos_ContainerMount){
		.within = within, .source = source, .target = target, .has_fill = true, .fill = true
	};
}

/* As in Docker, no mount hides what is mounted below it. Older apps may have data there. */
static void nest(struct arena *a, dcos_ContainerSpec *s)
{
	for (size_t i = 0; i < s->writable_dirs_count; i++)
		if (mount_above(a, s, s->writable_dirs[i]))
			add_filled(a, s, s->sandbox,
				   arena_printf(a, ".volume+%s",
						from_image_flat_name(a, s->writable_dirs[i])),
				   s->writable_dirs[i]);
	for (size_t i = 0; i < s->tmpfs_count; i++)
		s->tmpfs[i].has_nested = s->tmpfs[i].nested = mount_above(a, s, s->tmpfs[i].path);
}

/* What is mounted from the sandbox ends with the task, so it is no data. */
static void watch_data(struct arena *a, dcos_ContainerSpec *s)
{
	s->watched_paths = arena_array(a, char *, s->mounts_count + 1u);
	s->watched_paths_count = 0;
	for (const dcos_ContainerMount *m = s->mounts; m && m < s->mounts + s->mounts_count; m++) {
		char *path = m->within ? m->within : m->source;
		if (path && !m->read_only && !cstr_starts(path, s->sandbox))
			s->watched_paths[s->watched_paths_count++] = path;
	}
}

bool from_image_volumes(struct arena *a, const mesos_v1_TaskInfo *task, dcos_ContainerSpec *s)
{
	char *volume = take_volume(task->container, s);
	for (size_t i = 0; task->dcos_keeps_image_volumes && i < s->writable_dirs_count; i++) {
		if (!holds_data(a, s, s->writable_dirs[i]))
			continue;
		if (!volume)
			return false;
		add_filled(a, s, volume, from_image_flat_name(a, s->writable_dirs[i]),
			   s->writable_dirs[i]);
	}
	if (s->layers_count > 0 && (task->has_dcos_keeps_image_volumes || task->dcos_files))
		nest(a, s);
	if (s->layers_count > 0 && task->discovery &&
	    update_label(task->discovery->labels, LABEL_WATCH_DATA))
		watch_data(a, s);
	return true;
}
