/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/interim.h"

#include <fcntl.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/read_whole.h"
#include "net/base/rnd.h"
#include "net/tls/seal.h"
#include "roles/agent/copier/pool.h"
#include "roles/agent/gc.h"
#include "roles/agent/network.h"
#include "roles/agent/sandbox.h"
#include "roles/agent/tasks.h"
#include "roles/agent/tenancy.h"
#include "roles/data/volume_names.h"
#include "roles/runtime/network/attach.h"
#include "roles/runtime/network/pool.h"

#define ID_PREFIX   "interim-"
#define LOOK_US     (500 * MSEC)
#define PATIENCE_US (15 * SEC) /* for a master that restarts, and between two launches */

/* A value of agent.permits, by the name of its file. The secrets are only in that file. */
struct interim_permit {
	struct agent *agent;
	struct arena arena;
	const char *name, *dir;
	char container[64]; /* the id of the last one that has run the database; may be empty */
	int64_t launch_after_us;
	struct loop_timer timer;
};

/* ---- containers ---- */

static void interim_on_describe(const struct container *c UNUSED, dcos_ContainerSpec *s,
				struct command_input *in UNUSED)
{
	s->cpus_milli += EXECUTOR_CPUS_MILLI;
	s->mem_bytes += EXECUTOR_MEM_BYTES;
}

static void interim_on_status(struct container *c, const mesos_v1_TaskStatus *s,
			      bool of_supervisor UNUSED)
{
	if (!c->terminal)
		return;
	LOG(INFO, "a database that ran without masters has ended", "task=%s message=\"%s\"",
	    c->task_id, s->message ? s->message : "");
}

static void interim_on_removed(struct container *c)
{
	gc_later(c->agent->gc, c->sandbox);
}

/* A container that was told to stop stays until its permit has seen that. */
static bool interim_on_step(struct container *c)
{
	map_each(&c->agent->permits, row) {
		const struct interim_permit *p = row->value;
		if (c->kill_wanted && cstr_eq(p->container, c->id))
			return false;
	}
	return true;
}

static const struct container_events events = { .describe = interim_on_describe,
						.name_sandbox = sandbox_link_latest,
						.status = interim_on_status,
						.step = interim_on_step,
						.removed = interim_on_removed };

bool interim_is_row(const rec_CheckpointTask *row)
{
	return !row->nested && row->container_id && cstr_starts(row->container_id, ID_PREFIX);
}

int interim_restore(struct agent *a, const rec_CheckpointTask *row, struct err *e)
{
	return container_restore(a, row, &events, NULL, e) ? 0 : e->code;
}

size_t interim_count(const struct agent *a)
{
	size_t count = 0;
	map_each(&a->by_container, row) {
		struct container *c = row->value;
		count += c->events == &events && !container_gone(c);
	}
	return count;
}

static void stop_containers(struct agent *a)
{
	map_each(&a->by_container, row) {
		struct container *c = row->value;
		if (c->events == &events && !c->kill_wanted)
			container_kill(c, NULL);
	}
}

static struct container *find_user(const struct agent *a, const char *dir)
{
	map_each(&a->by_container, row) {
		struct container *c = row->value;
		if (!c->session && volume_is_used_by(dir, c->info) && !container_gone(c))
			return c;
	}
	return NULL;
}

/* ---- the files of permits ---- */

static char *path_of(const struct agent *a, struct arena *arena, const char *name)
{
	return arena_printf(arena, "%s/permits/%s", a->config.work_dir, name);
}

static int derive_key(struct agent *a, uint8_t out[SEAL_KEY_BYTES], struct err *e)
{
	return identity_derive(&a->node, IDENTITY_NODE, "permits of databases", out, e);
}

/* It is bound to the node's address, so a clone of the disk starts no second database. */
static int write_permit(struct agent *a, const char *name, const volume_Permit *permit,
			struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_BUF struct buf plain = BUF_INIT, sealed = BUF_INIT;
	uint8_t key[SEAL_KEY_BYTES];
	if (derive_key(a, key, e) != 0 || pb_write(volume_Permit_fields, permit, &plain, e) != 0 ||
	    seal_write_by_key(key, str_of(a->node.ip), buf_view(&plain), &sealed, e) != 0 ||
	    node_mkdirs(path_of(a, &arena, ""), 0700, e) != 0)
		return e->code;
	return file_write(path_of(a, &arena, name), 0600, buf_view(&sealed), e);
}

static int read_permit(struct agent *a, struct arena *arena, const char *name, volume_Permit *out,
		       struct err *e)
{
	AUTO_BUF struct buf plain = BUF_INIT, sealed = BUF_INIT;
	const char *path = path_of(a, arena, name);
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	uint8_t key[SEAL_KEY_BYTES];
	if (fd < 0 || read_whole(fd, &sealed) != 0)
		return err_sys(e, "read '%s'", path);
	if (derive_key(a, key, e) != 0 ||
	    seal_open_by_key(key, str_of(a->node.ip), buf_view(&sealed), &plain, e) != 0)
		return e->code;
	return pb_read(arena, volume_Permit_fields, buf_view(&plain), out, e);
}

static void end_permit(struct agent *a, const char *name)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	const char *path = path_of(a, &arena, name);
	struct interim_permit *p = map_remove_c(&a->permits, name);
	if (unlink(path) == 0)
		(void)file_sync_parent(path); /* or the next registration ends it again */
	if (!p)
		return;
	struct container *user = container_find(a, p->container);
	if (user)
		container_step_later(user);
	loop_timer_stop(&p->timer);
	arena_fini(&p->arena);
	free(p);
}

/* ---- using a permit ---- */

static char *address_pools(const struct agent *a, struct arena *arena)
{
	return arena_printf(arena, "%s/" NETWORK_POOLS, a->config.run_dir);
}

/* Without masters the service's name keeps leading to the old address. */
static int launch(struct interim_permit *p, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct agent *a = p->agent;
	volume_Permit permit = { 0 };
	dcos_TaskLaunch msg;
	char uuid[37];
	if (read_permit(a, &arena, p->name, &permit, e) != 0 ||
	    pb_read(&arena, dcos_TaskLaunch_fields, pb_bytes_view(permit.launch), &msg, e) != 0 ||
	    (permit.network &&
	     pool_offer(address_pools(a, &arena), permit.network, permit.address, e) != 0))
		return e->code;
	if (!msg.framework || !msg.task)
		return err_set(e, E_MALFORMED, "the permit names no task");
	tenancy_choose_user(a, msg.framework, msg.task);
	if (!task_is_allowed(a, msg.framework, msg.task))
		return err_set(e, E_DENIED, "the agent's --acls do not allow its user");
	rnd_uuid4(uuid);
	const char *id = arena_printf(&arena, ID_PREFIX "%s", uuid);
	struct container *c = container_new(a, msg.framework, msg.task, id, NULL, &events, NULL, e);
	if (!c)
		return e->code;
	LOG(WARN, "no master answers, starting a protected database without them",
	    "task=%s container=%s", c->task_id, c->id);
	(void)str_put(p->container, sizeof(p->container), str_of(id));
	container_launch(c);
	return 0;
}

/* Containers that are being attached at once could get each other's addresses. */
static bool may_launch(const struct agent *a)
{
	map_each(&a->by_container, row) {
		const struct container *c = row->value;
		if (c->events == &events && c->phase == CONTAINER_PREPARING)
			return false;
	}
	return a->info.id && a->orphans_ending == 0;
}

/* Whether a leader has stopped the database, or has learnt of its end and so decides what follows. */
static bool is_void(const struct interim_permit *p)
{
	const struct container *c = container_find(p->agent, p->container);
	return c ? c->kill_wanted : p->container[0] && !cstr_starts(p->container, ID_PREFIX);
}

static void permit_on_look(struct loop_timer *t)
{
	struct interim_permit *p = container_of(t, struct interim_permit, timer);
	struct agent *a = p->agent;
	const int64_t now_us = loop_now_us(a->node.loop);
	struct err e = { 0 };
	if (a->leaving) {
		stop_containers(a);
		return;
	}
	if (is_void(p)) {
		end_permit(a, p->name);
		return;
	}
	loop_timer_start_lazy(a->node.loop, t, LOOK_US, permit_on_look);
	if (leader_peer(a->leader))
		p->launch_after_us = now_us + PATIENCE_US;
	if (now_us < p->launch_after_us || find_user(a, p->dir) || !may_launch(a))
		return;
	p->launch_after_us = now_us + PATIENCE_US;
	if (launch(p, &e) != 0)
		LOG(ERROR, "cannot start a protected database without masters",
		    "volume=\"%s\" error=\"%s\"", p->dir, e.text);
}

/* ---- getting and losing permits ---- */

static void watch_permit(struct agent *a, const char *name, const char *dir,
			 const struct container *user)
{
	struct interim_permit *p = xcalloc(1, sizeof(*p));
	*p = (struct interim_permit){ .agent = a,
				      .arena = ARENA_INIT_LASTING,
				      .launch_after_us = loop_now_us(a->node.loop) + PATIENCE_US };
	p->name = arena_strdup(&p->arena, name);
	p->dir = arena_strdup(&p->arena, dir);
	if (user && !user->kill_wanted)
		(void)str_put(p->container, sizeof(p->container), str_of(user->id));
	(void)map_put_c(&a->permits, name, p);
	loop_timer_start(a->node.loop, &p->timer, LOOK_US, permit_on_look);
}

static const struct container *find_task(const struct agent *a, const char *task_id)
{
	list_each(&a->tasks, it) {
		const struct task *t = list_entry(it, struct task, link);
		if (cstr_eq(t->task_id, task_id) && !t->info->executor)
			return t->container;
	}
	return NULL;
}

int interim_permit(struct agent *a, const volume_Ask *ask, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	if (ask->dirs_count != 1)
		return err_set(e, E_MALFORMED, "a permit is for one volume");
	const char *name = pool_entry(&arena, ask->dirs[0]), *pools = address_pools(a, &arena);
	const struct container *c = find_task(a, ask->task);
	end_permit(a, name);
	if (!c || c->kill_wanted)
		return 0;
	volume_Permit permit = { .dir = ask->dirs[0],
				 .launch = ask->data,
				 .address = (char *)network_ip(c) };
	for (char **network = pool_names(&arena, pools); *network; network++)
		if (access(arena_printf(&arena, "%s/%s/%s", pools, *network, permit.address),
			   F_OK) == 0)
			permit.network = *network;
	if (write_permit(a, name, &permit, e) != 0)
		return e->code;
	watch_permit(a, name, permit.dir, c);
	return 0;
}

bool interim_may_start(const struct agent *a, const char *dir)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	return map_find_c(&a->permits, pool_entry(&arena, dir)) != NULL;
}

void interim_revoke(struct agent *a, const char *dir)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	if (interim_may_start(a, dir))
		end_permit(a, pool_entry(&arena, dir));
}

bool interim_yield(struct agent *a)
{
	map_each(&a->permits, row)
		end_permit(a, ((const struct interim_permit *)row->value)->name);
	stop_containers(a);
	return interim_count(a) == 0;
}

void interim_start(struct agent *a)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	for (char **name = pool_names(&arena, path_of(a, &arena, "")); *name; name++) {
		volume_Permit permit = { 0 };
		if (read_permit(a, &arena, *name, &permit, &(struct err){ 0 }) == 0 && permit.dir &&
		    cstr_eq(*name, pool_entry(&arena, permit.dir)))
			watch_permit(a, *name, permit.dir, find_user(a, permit.dir));
		else
			end_permit(a, *name);
	}
}
