/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/supply_watch.h"

#include "roles/agent/containers.h"
#include "roles/agent/copier/pool.h"
#include "roles/agent/host/gauges.h"
#include "roles/agent/sandbox.h"
#include "roles/mesos/supplies.h"
#include "roles/node/access/permissions.h"

#define KINDS        _protect_Supply_Kind_ARRAYSIZE
#define LOOK_US      (3 * SEC)
#define REPEAT_US    (30 * SEC) /* of a report about a shortage, whose figures change */
#define REST_FACTOR  50         /* walking the disk takes at most this part of the time */
#define NOTABLE_PART 10         /* a taker has at least this part of what is in use */

/* What one container or volume has. */
struct holding {
	const char *owner; /* an app, a volume, or the task of another framework */
	const char *paths[2];
	int64_t amounts[KINDS];
};

struct holdings {
	struct holding *rows;
	size_t count;
};

/* A walk through the files of all containers and volumes. */
struct disk_walk {
	struct arena arena;
	struct holdings found;
};

struct supply_watch {
	struct agent *agent; /* borrowed */
	void (*tell)(struct agent *a);
	struct loop_timer timer;
	struct work work;
	struct disk_walk *last, *next; /* owned, or NULL; the worker has `next` */
	int64_t begun_us, rested_us;   /* of walks */

	/* Of the last report: */
	enum disk_space levels[KINDS];
	bool is_short;
	int64_t told_us;
};

static bool is_on_disk(protect_Supply_Kind kind)
{
	return kind == protect_Supply_Kind_BYTES || kind == protect_Supply_Kind_INODES;
}

static struct holding *add_container(struct arena *a, struct holdings *all,
				     const struct container *c)
{
	const char *app = permission_app_of_task(a, str_of(c->task_id));
	all->rows[all->count] =
		(struct holding){ .owner = app ? app : arena_strdup(a, c->task_id) };
	return &all->rows[all->count++];
}

static void name_taker(struct arena *a, const struct holdings *all, protect_Supply *s)
{
	const int64_t used = s->total - s->left;
	int64_t most = used / NOTABLE_PART;
	for (size_t i = 0; i < all->count; i++) {
		int64_t sum = 0;
		for (size_t k = i; k < all->count; k++)
			if (cstr_eq(all->rows[k].owner, all->rows[i].owner))
				sum += all->rows[k].amounts[s->kind];
		if (sum <= most)
			continue;
		most = sum;
		s->taker = arena_strdup(a, all->rows[i].owner);
		s->taken = MIN(sum, used);
	}
}

/* ---- processes and memory ---- */

static struct holdings ask_cgroups(struct agent *agent, struct arena *a, protect_Supply_Kind kind)
{
	struct holdings all = { .rows = arena_array(a, struct holding,
						    map_count(&agent->by_container) + 1) };
	map_each(&agent->by_container, row) {
		const struct container *c = row->value;
		AUTO_FREE char *cgroup = container_cgroup(agent, c->id);
		if (cgroup && !c->terminal && !c->session)
			add_container(a, &all, c)->amounts[kind] =
				gauges_taken(agent, cgroup, kind);
	}
	return all;
}

/* ---- the disk ---- */

static void walk_measure(struct work *work)
{
	const struct holdings *all = &container_of(work, struct supply_watch, work)->next->found;
	for (struct holding *h = all->rows; h < all->rows + all->count; h++) {
		for (size_t i = 0; i < ARRAY_LEN(h->paths) && h->paths[i]; i++) {
			const struct dir_tree_usage u = pool_measure(h->paths[i]);
			h->amounts[protect_Supply_Kind_BYTES] += u.bytes;
			h->amounts[protect_Supply_Kind_INODES] += u.files;
		}
	}
}

static void forget_walk(struct supply_watch *w)
{
	if (w->last)
		arena_fini(&w->last->arena);
	free(MOVE(w->last));
}

static void walk_on_measured(struct work *work)
{
	struct supply_watch *w = container_of(work, struct supply_watch, work);
	const int64_t now_us = loop_now_us(w->agent->node.loop);
	forget_walk(w);
	w->last = MOVE(w->next);
	w->rested_us = now_us + MAX((now_us - w->begun_us) * REST_FACTOR, (int64_t)REPEAT_US);
	w->tell(w->agent);
}

static void begin_walk(struct supply_watch *w, const struct volume_files *f,
		       const volume_Report *report)
{
	w->next = xcalloc(1, sizeof(*w->next));
	w->next->arena = (struct arena)ARENA_INIT;
	struct arena *a = &w->next->arena;
	struct holdings *all = &w->next->found;
	all->rows = arena_array(a, struct holding,
				map_count(&w->agent->by_container) + report->copies_count + 1);
	map_each(&w->agent->by_container, row) {
		const struct container *c = row->value;
		AUTO_FREE char *writable = sandbox_writable(w->agent, c->id);
		if (c->session || !c->sandbox)
			continue;
		struct holding *h = add_container(a, all, c);
		h->paths[0] = arena_strdup(a, c->sandbox);
		h->paths[1] = arena_printf(a, "%s/upper", writable);
	}
	for (size_t i = 0; i < report->copies_count; i++) {
		const volume_Copy *c = &report->copies[i];
		if (!c->trash && !c->own_disk)
			all->rows[all->count++] = (struct holding){
				.owner = arena_printf(a, "the volume %s",
						      volume_name_of_dir(a, c->dir)),
				.paths = { arena_strdup(a, volume_files_path(f, c->dir)) },
			};
	}
	w->begun_us = loop_now_us(w->agent->node.loop);
	work_submit(w->agent->node.loop, &w->work, walk_measure, walk_on_measured);
}

/* ---- reports ---- */

void supply_watch_fill(struct supply_watch *w, const struct volume_files *f, volume_Report *report)
{
	bool is_disk_low = false;
	report->shortages = arena_array(f->arena, protect_Supply, KINDS);
	w->told_us = loop_now_us(w->agent->node.loop);
	for (protect_Supply_Kind kind = 0; kind < KINDS; kind++) {
		protect_Supply s = gauges_read(w->agent, kind);
		const enum disk_space level = supply_level(&s);
		if (is_on_disk(kind) && level > w->levels[kind])
			w->rested_us = 0;
		w->levels[kind] = level;
		is_disk_low |= is_on_disk(kind) && level != DISK_SPACE_AMPLE;
		if (!supply_is_short(&s))
			continue;
		if (!is_on_disk(kind)) {
			const struct holdings all = ask_cgroups(w->agent, f->arena, kind);
			name_taker(f->arena, &all, &s);
		} else if (w->last) {
			name_taker(f->arena, &w->last->found, &s);
		}
		report->shortages[report->shortages_count++] = s;
	}
	w->is_short = report->shortages_count > 0;
	if (!is_disk_low)
		forget_walk(w);
	else if (!w->next && w->told_us >= w->rested_us)
		begin_walk(w, f, report);
}

void supply_watch_look(struct supply_watch *w)
{
	bool is_due = w->is_short && loop_now_us(w->agent->node.loop) - w->told_us >= REPEAT_US;
	for (protect_Supply_Kind kind = 0; kind < KINDS && !is_due; kind++) {
		const protect_Supply s = gauges_read(w->agent, kind);
		is_due = supply_level(&s) != w->levels[kind];
	}
	if (is_due)
		w->tell(w->agent);
}

static void supply_watch_on_time(struct loop_timer *t)
{
	loop_timer_start_lazy(t->loop, t, LOOK_US, supply_watch_on_time);
	supply_watch_look(container_of(t, struct supply_watch, timer));
}

struct supply_watch *supply_watch_start(struct agent *a, void (*tell)(struct agent *a))
{
	struct supply_watch *w = xcalloc(1, sizeof(*w));
	w->agent = a;
	w->tell = tell;
	loop_timer_start_lazy(a->node.loop, &w->timer, LOOK_US, supply_watch_on_time);
	return w;
}
