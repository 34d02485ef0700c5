/* SPDX-License-Identifier: Apache-2.0 */
/* Per-container statsd listeners, see statsd.h. statsd_metrics.c parses the lines. */
#include "roles/agent/statsd.h"

#include <dirent.h>
#include <stdio.h>
#include <unistd.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/json.h"
#include "roles/agent/containers.h"
#include "roles/node/metrics/statsd_socket.h"

#define TIDY_US MINUTE                   /* for listeners of ended containers that are not removed yet */
#define LABEL_BYTES_MAX 128              /* longer values are documents, such as configurations */

struct listener {
	int fd;
	struct loop_fd *watch;
	struct statsd_metrics metrics;
};

struct statsd {
	struct agent *agent;
	struct map listeners;            /* container id -> struct listener */
	struct loop_timer tidy;
	size_t bytes;                    /* of the metrics of all listeners */
};

static char *path_of(const struct agent *a, const char *id) { return node_path(&a->node, "statsd/%s", id); }

static void listener_free(struct listener *l)
{
	loop_fd_free(l->watch);
	if (l->fd >= 0)
		(void)close(l->fd);
	statsd_fini(&l->metrics);
	free(l);
}

static void on_datagrams(struct loop_fd *w, int events UNUSED)
{
	struct listener *l = loop_fd_arg(w);
	statsd_socket_read(l->fd, &l->metrics);
}

/* Opens a listener for container `id`. port 0: any free port. */
static struct listener *listen_at(struct statsd *s, const char *id, uint16_t port, struct err *e)
{
	AUTO_FD int fd = -1;
	if (statsd_socket_open(s->agent->node.ip, port, &fd, e) != 0)
		return NULL;
	struct listener *l = xcalloc(1, sizeof(*l));
	l->metrics.node_bytes = &s->bytes;
	l->fd = MOVE_FD(fd);
	l->watch = loop_fd_new(s->agent->node.loop, l->fd, LOOP_READ, on_datagrams, l);
	(void)map_put_c(&s->listeners, id, l);
	return l;
}

static uint16_t port_of(const struct listener *l)
{
	struct sock_addr at;
	return sock_local_addr(l->fd, &at, NULL) == 0 ? sock_addr_port(&at) : 0;
}

/* ---- container start and end ---- */

static bool names_listener(const dcos_ContainerSpec *spec)
{
	for (size_t i = 0; i < spec->env_count; i++)
		if (cstr_starts(spec->env[i], "STATSD_UDP_"))
			return true;
	return false;
}

void statsd_offer(struct container *c, dcos_ContainerSpec *spec)
{
	struct statsd *s = c->agent->statsd;
	struct err e = { 0 };
	if (!s || c->session || names_listener(spec))
		return;
	struct listener *l = map_find_c(&s->listeners, c->id);
	if (!l)
		l = listen_at(s, c->id, 0, &e);
	AUTO_FREE char *path = path_of(c->agent, c->id);
	AUTO_FREE char *next = xasprintf("%s.new", path);
	AUTO_FREE char *port = l ? xasprintf("%u", port_of(l)) : NULL;
	/* No fsync: a power failure ends the container too. */
	if (!l || file_replace(next, path, 0600, str_of(port), &e) != 0) {
		LOG(WARN, "a container starts without a statsd listener", "container=%s reason=\"%s\"", c->id, e.text);
		return;
	}
	char **env = arena_array(&c->spec_arena, char *, spec->env_count + 2u);
	if (spec->env_count > 0)
		memcpy(env, spec->env, spec->env_count * sizeof(*env));
	env[spec->env_count++] = arena_printf(&c->spec_arena, "STATSD_UDP_HOST=%s", c->agent->node.ip);
	env[spec->env_count++] = arena_printf(&c->spec_arena, "STATSD_UDP_PORT=%s", port);
	spec->env = env;
}

void statsd_close(struct statsd *s, const char *id)
{
	if (!s || !map_find_c(&s->listeners, id))
		return;
	AUTO_FREE char *path = path_of(s->agent, id);
	(void)unlink(path);
	listener_free(map_remove_c(&s->listeners, id));
}

static void on_tidy(struct loop_timer *t)
{
	struct statsd *s = container_of(t, struct statsd, tidy);
	map_each(&s->listeners, entry) {
		const struct container *c = container_find(s->agent, entry->key);
		if (!c || c->terminal)
			statsd_close(s, entry->key);
	}
	loop_timer_start_lazy(t->loop, t, TIDY_US, on_tidy);
}

/* ---- restarts ---- */

static void listen_again(struct statsd *s, const char *id)
{
	AUTO_FREE char *path = path_of(s->agent, id);
	AUTO_FREE char *text = NULL;
	struct err e = { 0 };
	uint64_t port = 0;
	const struct container *c = container_find(s->agent, id);
	if (!c || c->terminal) {
		(void)unlink(path);
		return;
	}
	if (file_read(path, &text, &e) == 0 && str_u64(str_of(text), &port) && port > 0 && port <= UINT16_MAX && listen_at(s, id, (uint16_t)port, &e))
		return;
	LOG(WARN, "metrics of a container are lost: its statsd listener cannot be opened again", "container=%s reason=\"%s\"", id, e.text);
}

struct statsd *statsd_start(struct agent *a)
{
	struct statsd *s = xcalloc(1, sizeof(*s));
	AUTO_FREE char *dir = path_of(a, "");
	struct err e = { 0 };
	s->agent = a;
	if (node_mkdirs(dir, 0700, &e) != 0)
		LOG(WARN, "tasks get no statsd listeners", "reason=\"%s\"", e.text);
	DIR *d = opendir(dir);
	for (struct dirent *entry; d && (entry = readdir(d));)
		if (entry->d_name[0] != '.')
			listen_again(s, entry->d_name);
	if (d)
		(void)closedir(d);
	loop_timer_start_lazy(a->node.loop, &s->tidy, TIDY_US, on_tidy);
	return s;
}

void statsd_stop(struct statsd *s)
{
	if (!s)
		return;
	loop_timer_stop(&s->tidy);
	map_each(&s->listeners, entry)
		listener_free(entry->value);
	map_fini(&s->listeners);
	free(s);
}

/* ---- HTTP ---- */

/* Package options contain passwords, which readers of metrics must not get. */
static bool is_for_metrics(const mesos_v1_Label *l)
{
	return !cstr_eq(l->key, "DCOS_PACKAGE_OPTIONS") && str_of(l->value).len <= LABEL_BYTES_MAX;
}

static void write_labels(struct jw *w, const mesos_v1_Labels *labels)
{
	jw_obj(w, "labels");
	for (size_t i = 0; labels && i < labels->labels_count; i++)
		if (is_for_metrics(&labels->labels[i]))
			jw_str(w, labels->labels[i].key, labels->labels[i].value);
	jw_end(w);
}

void statsd_write_names(struct jw *w, const struct container *c, bool is_task)
{
	const mesos_v1_FrameworkInfo *f = c->framework;
	if (is_task)
		jw_str(w, "task_name", c->info->name);
	if (f) {
		jw_str(w, "framework_name", f->name);
		jw_str(w, "framework_role", f->roles_count > 0 ? f->roles[0] : f->role);
		jw_str(w, "framework_principal", f->principal);
	}
	write_labels(w, c->info->labels);
}

/* `wanted` is a container's ID, or CHILD for the nested container "PARENT.CHILD". */
static bool is_wanted(struct str id, struct str wanted)
{
	return !wanted.p || str_eq(id, wanted) ||
	       str_eq(str_from(id, (size_t)(str_rfind(id, '.') + 1)), wanted);
}

static void write_container(struct jw *w, const struct container *c, struct str wanted)
{
	const struct listener *l = map_find_c(&c->agent->statsd->listeners, c->id);
	bool silent = !l || (map_count(&l->metrics.rows) == 0 && l->metrics.refused == 0);
	/* /containers lacks the tasks of pods, whose own endpoints the log role has to find. */
	if (silent && (!wanted.p || c->terminal || !strchr(c->id, '.')))
		return;
	jw_obj(w, NULL);
	jw_str(w, "container_id", c->id);
	jw_str(w, "executor_id", c->executor_id);
	jw_str(w, "framework_id", c->framework_id);
	jw_str(w, "task_id", c->task_id);
	jw_bool(w, "silent", silent);
	statsd_write_names(w, c, true);
	jw_arr(w, "metrics");
	if (l && is_wanted(str_of(c->id), wanted))
		statsd_write(&l->metrics, w);
	jw_end(w);
	jw_end(w);
}

static void get_metrics(struct http_req *r)
{
	struct agent *a = r->arg;
	struct str wanted = http_query(r, "values_of");
	AUTO_BUF struct buf out = BUF_INIT;
	struct jw w = jw_start(&out);
	jw_arr(&w, NULL);
	map_each(&a->by_container, entry)
		write_container(&w, entry->value, wanted);
	jw_end(&w);
	http_reply_json(r, 200, &out);
}

const struct route statsd_routes[] = {
	/* method path               handler      permission    body help */
	{ GET, "/monitor/statsd",    get_metrics, "agent:read", 0,   "Metrics that containers sent as statsd. ?values_of=CONTAINER omits the values of the others, and adds nested containers that sent none" },
	ROUTE_END,
};
