/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/pools.h"

#include "net/base/log.h"
#include "net/base/time.h"
#include "roles/agent/copier/pool.h"
#include "roles/agent/copier/snapshots.h"
#include "roles/agent/copier/tree_snapshots.h"
#include "roles/agent/volume_report.h"

#define TEND_US  SEC
#define MOUNT_US (10 * SEC)

struct pool_tender;
typedef int pool_chore(const struct pool_tender *t, const char *pool, struct err *e);

struct sized_volume {
	const char *path;
	int64_t bytes;
};

struct pool_tender {
	pool_chore *chore;
	struct agent *agent;
	const char *top;
	struct loop_timer timer;
	struct work work;
	bool awake, woken;
	int logged;
	/* For the worker, as of its start: */
	struct arena arena;
	struct sized_volume *sized;
	size_t sized_count;
	/* Set by the worker: */
	bool has_work;
	struct err failure;
};

/* Some programs look at the free space first, so they would never make the pool grow. */
static int grow(const struct pool_tender *t, const char *pool, struct err *e)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct pool_place at;
	int64_t bytes = 0;
	for (size_t i = 0; i < t->sized_count; i++)
		if (pool_find(&a, t->sized[i].path, NULL, &at) &&
		    cstr_eq(strrchr(at.pool, '/'), strrchr(pool, '/')))
			bytes += t->sized[i].bytes;
	return pool_grow(pool, bytes > 0 ? bytes + snapshots_bytes(pool) : 0, e);
}

static int tidy(const struct pool_tender *t UNUSED, const char *pool, struct err *e)
{
	const int rc = snapshots_thin(pool, e);
	return pool_tidy(pool, e) != 0 ? e->code : rc;
}

/* Each has a tender of its own, so that a long deletion keeps no pool from growing. */
static pool_chore *const chores[] = { grow, tidy };

static void list_sized_volumes(struct pool_tender *t)
{
	arena_reset(&t->arena);
	const struct volume_files f = volume_report_files(t->agent, &t->arena);
	t->sized = arena_array(&t->arena, struct sized_volume, f.resource_count + 1);
	t->sized_count = 0;
	for (size_t i = 0; i < f.resource_count; i++) {
		const mesos_v1_Resource *r = &f.resources[i];
		const char *dir = volume_dir_of_resource(&t->arena, r);
		if (dir)
			t->sized[t->sized_count++] =
				(struct sized_volume){ arena_printf(&t->arena, "%s/%s", t->top,
								    dir),
						       (int64_t)r->scalar->value * MIB };
	}
}

static void tender_on_due(struct loop_timer *timer);

static void tender_work(struct work *w)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct pool_tender *t = container_of(w, struct pool_tender, work);
	char **pool = pool_list(&a, t->top);
	t->has_work = *pool != NULL;
	t->failure.code = 0;
	for (; *pool; pool++)
		(void)t->chore(t, *pool, &t->failure);
	if (t->chore == tidy)
		t->has_work |= tree_snapshots_thin(t->top, time_unix_us(), &t->failure);
}

static void tender_on_done(struct work *w)
{
	struct pool_tender *t = container_of(w, struct pool_tender, work);
	if (t->failure.code != 0 && t->failure.code != t->logged)
		LOG(WARN, "cannot resize or clean a pool of volumes; trying again", "error=\"%s\"",
		    t->failure.text);
	t->logged = t->failure.code;
	t->awake = t->has_work || t->woken;
	if (t->awake)
		loop_timer_start_lazy(t->agent->node.loop, &t->timer, TEND_US, tender_on_due);
}

static void tender_on_due(struct loop_timer *timer)
{
	struct pool_tender *t = container_of(timer, struct pool_tender, timer);
	t->woken = map_count(&t->agent->copiers) > 0;
	if (t->chore == grow)
		list_sized_volumes(t);
	work_submit(t->agent->node.loop, &t->work, tender_work, tender_on_done);
}

void pools_wake(struct agent *a)
{
	for (struct pool_tender *t = a->pools; t < a->pools + ARRAY_LEN(chores); t++) {
		if (!t->awake)
			loop_timer_start(a->node.loop, &t->timer, TEND_US, tender_on_due);
		t->awake = t->woken = true;
	}
}

/* A pool whose mount has failed, for example for lack of a loop device. */
struct pool_retry {
	struct agent *agent;
	const char *pool;
	struct loop_timer timer;
	struct work work;
	bool is_over;
};

static void retry_on_due(struct loop_timer *timer);

static void retry_work(struct work *w)
{
	struct pool_retry *r = container_of(w, struct pool_retry, work);
	r->is_over = access(r->pool, F_OK) != 0 || pool_mount(r->pool, &(struct err){ 0 }) == 0;
}

static void retry_on_done(struct work *w)
{
	struct pool_retry *r = container_of(w, struct pool_retry, work);
	if (!r->is_over) {
		loop_timer_start_lazy(r->agent->node.loop, &r->timer, MOUNT_US, retry_on_due);
		return;
	}
	LOG(INFO, "a pool is no longer missing", "pool=\"%s\"", r->pool);
	volume_report_send(r->agent);
}

static void retry_on_due(struct loop_timer *timer)
{
	struct pool_retry *r = container_of(timer, struct pool_retry, timer);
	work_submit(r->agent->node.loop, &r->work, retry_work, retry_on_done);
}

static void mount_pool(struct agent *a, const char *pool)
{
	struct err e = { 0 };
	if (pool_mount(pool, &e) == 0)
		return;
	LOG(ERROR, "cannot mount a pool, so its volumes are missing; trying again",
	    "pool=\"%s\" error=\"%s\"", pool, e.text);
	struct pool_retry *r = arena_new(&a->arena, struct pool_retry);
	*r = (struct pool_retry){ .agent = a, .pool = arena_strdup(&a->arena, pool) };
	loop_timer_start(a->node.loop, &r->timer, TEND_US, retry_on_due);
}

void pools_start(struct agent *a)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	a->pools = arena_array(&a->arena, struct pool_tender, ARRAY_LEN(chores));
	for (size_t i = 0; i < ARRAY_LEN(chores); i++)
		a->pools[i] = (struct pool_tender){ .chore = chores[i],
						    .arena = ARENA_INIT,
						    .agent = a,
						    .top = volume_files_top(a, &a->arena, NULL) };
	for (char **pool = pool_list(&arena, a->pools->top); *pool; pool++) {
		mount_pool(a, *pool);
		pools_wake(a);
	}
	if (access(snapshots_of_trees(&arena, a->pools->top, ""), F_OK) == 0)
		pools_wake(a);
}
