/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/host/disk_guard.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include "net/base/log.h"
#include "roles/agent/containers.h"
#include "roles/agent/kept_layers.h"
#include "roles/agent/layer_scan.h"
#include "roles/agent/sandbox.h"
#include "roles/agent/usage.h"
#include "roles/runtime/host/dir_tree.h"

#define SPARED_BYTES (5 * GIB) /* as much as is not offered */
#define SPARED_PART  10        /* of a smaller disk */
#define STEP_PART    16        /* of that: a further loss of so much ends a pause */
#define LOG_BYTES    (16 * MIB)
#define LOOK_US      SEC

struct disk_user {
	const char *container_id, *sandbox, *root;
	bool keeps_files; /* they count as little as a volume's, apart from the waste */
	const char *no_data;
	int64_t bytes, allowed_bytes;
};

struct disk_guard {
	struct agent *agent; /* borrowed */
	struct loop_timer timer;
	struct work work;
	struct arena arena; /* users; the worker's while it runs */
	struct disk_user *users;
	size_t count;
	int64_t spared_bytes;
	int64_t paused_until_us, most_free_bytes; /* the latter since the last measuring */
	int64_t kills_from_us;
	bool may_kill;
};

static void guard_on_look(struct loop_timer *t);

/* NULL if no task is worth a kill: something else fills the disk. */
static const struct disk_user *find_worst(const struct disk_guard *g)
{
	const struct disk_user *worst = NULL;
	int64_t excess = g->spared_bytes / 4;
	for (const struct disk_user *u = g->users; g->may_kill && u < g->users + g->count; u++) {
		if (u->bytes - u->allowed_bytes <= excess)
			continue;
		excess = u->bytes - u->allowed_bytes;
		worst = u;
	}
	return worst;
}

static int64_t waste_of(const struct disk_user *u, bool deletes)
{
	return layer_scan_waste(u->root, (struct layer_sweep){ u->no_data, LOG_BYTES, deletes });
}

/* A kill does not free a kept layer, so its waste is deleted first. */
static void guard_measure(struct work *w)
{
	struct disk_guard *g = container_of(w, struct disk_guard, work);
	for (struct disk_user *u = g->users; u < g->users + g->count; u++)
		u->bytes = dir_tree_bytes(u->sandbox) +
			   (u->keeps_files ? waste_of(u, false) : dir_tree_bytes(u->root));
	const struct disk_user *worst = find_worst(g);
	if (worst && worst->keeps_files)
		(void)waste_of(worst, true);
}

static void guard_on_measured(struct work *w)
{
	struct disk_guard *g = container_of(w, struct disk_guard, work);
	const struct disk_user *worst = find_worst(g);
	g->paused_until_us = loop_now_us(g->agent->node.loop) + 2 * g->agent->config.disk_watch_us;
	struct container *c = worst ? container_find(g->agent, worst->container_id) : NULL;
	if (c) {
		LOG(WARN, "task fills the master's disk", "task=%s bytes=%lld", c->task_id,
		    (long long)worst->bytes);
		if (!worst->keeps_files) /* a trial's layer is to end with its container */
			kept_layers_forget(g->agent, c->id);
		container_kill_for_disk(c, worst->bytes, worst->allowed_bytes);
		/* Its files have to be collected first, or the next one would be killed for them. */
		g->kills_from_us = g->paused_until_us;
	}
	arena_fini(&g->arena);
	guard_on_look(&g->timer);
}

static void list_users(struct disk_guard *g)
{
	arena_init(&g->arena, ARENA_MAX_DEFAULT);
	g->users = arena_array(&g->arena, struct disk_user, map_count(&g->agent->by_container) + 1);
	g->count = 0;
	map_each(&g->agent->by_container, row) {
		const struct container *c = row->value;
		AUTO_FREE char *writable = sandbox_writable(g->agent, c->id);
		const struct kept_layer *layer = kept_layers_find(g->agent, c->id);
		if (!c->peer || c->terminal || c->session)
			continue;
		g->users[g->count++] = (struct disk_user){
			.container_id = arena_strdup(&g->arena, c->id),
			.sandbox = arena_strdup(&g->arena, c->sandbox),
			.root = arena_printf(&g->arena, "%s/upper", writable),
			.keeps_files = layer && !layer->about.of_trial,
			.no_data = arena_strdup(&g->arena, layer ? layer->about.no_data : NULL),
			.allowed_bytes = MAX(usage_disk_limit(c), (int64_t)MIB),
		};
	}
}

static void guard_on_look(struct loop_timer *t)
{
	struct disk_guard *g = container_of(t, struct disk_guard, timer);
	struct statvfs fs = { 0 };
	(void)statvfs(g->agent->config.work_dir, &fs); /* on failure nothing is spared */
	g->spared_bytes = MIN(SPARED_BYTES, (int64_t)(fs.f_blocks * fs.f_frsize) / SPARED_PART);
	const int64_t free_bytes = (int64_t)(fs.f_bavail * fs.f_frsize);
	g->most_free_bytes = MAX(g->most_free_bytes, free_bytes);
	if (free_bytes >= g->spared_bytes ||
	    (loop_now_us(g->agent->node.loop) < g->paused_until_us &&
	     g->most_free_bytes - free_bytes < g->spared_bytes / STEP_PART)) {
		loop_timer_start_lazy(g->agent->node.loop, t, LOOK_US, guard_on_look);
		return;
	}
	g->most_free_bytes = free_bytes;
	g->may_kill = loop_now_us(g->agent->node.loop) >= g->kills_from_us;
	list_users(g);
	work_submit(g->agent->node.loop, &g->work, guard_measure, guard_on_measured);
}

void disk_guard_start(struct agent *a)
{
	struct stat state, work;
	if (!a->config.protect_host || stat(a->config.common.state_dir, &state) != 0 ||
	    stat(a->config.work_dir, &work) != 0 || state.st_dev != work.st_dev)
		return;
	struct disk_guard *g = xcalloc(1, sizeof(*g));
	g->agent = a;
	guard_on_look(&g->timer);
}
