/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/build_caches.h"

#include <fcntl.h>
#include <glob.h>
#include <stdio.h>
#include <sys/statvfs.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "proto/cluster.pb.h"
#include "roles/agent/sandbox.h"
#include "roles/mesos/build_task.h"
#include "roles/runtime/host/dir_tree.h"

#define UNUSED_US   (14 * DAY)
#define AGE_US      (60 * DAY) /* buildah's search slows down as old steps pile up */
#define CACHES_PART 5          /* of the disk, for all caches together */
#define SPARED_PART 8          /* of the disk stays free: the registry needs a tenth */
#define SPARED_BYTES                                                                               \
	(6 * GIB) /* a build may go on until this is left: more than disk_guard.c spares */
#define DISCARDED ".discarded"

/* A running build, as the worker measures it. */
struct build_usage {
	const char *container_id, *cache, *sandbox, *root;
	int64_t bytes;
};

struct build_caches {
	struct agent *agent; /* borrowed */
	char *directory;
	struct loop_timer timer;
	struct view_watch watch;
	char *wanted;           /* BUILD_CACHES_KEY of the view; NULL: not known */
	int64_t due_us;         /* of the next measure */
	int64_t due_free_bytes; /* with less free space, a measure is due at once */
	int64_t wanted_bytes;   /* count as used, until no further cache goes */
	bool opened;            /* a build has begun since the measure did */
	bool measuring;
	struct work work;
	struct arena arena; /* this and the following are the worker's while it runs */
	struct build_usage *builds;
	struct build_cache *caches;
	size_t build_count, cache_count;
};

/* ---- which caches go ---- */

static int least_recent_first(const void *a, const void *b)
{
	const struct build_cache *x = a, *y = b;
	return (x->used_unix_us > y->used_unix_us) - (x->used_unix_us < y->used_unix_us);
}

void build_caches_choose(struct build_cache *caches, size_t count, struct build_disk disk,
			 int64_t now_unix_us)
{
	int64_t kept = 0, freed = 0;
	qsort(caches, count, sizeof(*caches), least_recent_first);
	for (struct build_cache *c = caches; c < caches + count; c++) {
		c->discard = !c->in_use && (c->bytes > c->limit_bytes ||
					    now_unix_us - c->used_unix_us > UNUSED_US ||
					    now_unix_us - c->created_unix_us > AGE_US);
		*(c->discard ? &freed : &kept) += c->bytes;
	}
	const int64_t lacking = disk.total_bytes / SPARED_PART - disk.free_bytes - freed;
	int64_t excess = MAX(kept - disk.total_bytes / CACHES_PART, lacking);
	for (struct build_cache *c = caches; c < caches + count && excess > 0; c++) {
		if (c->in_use || c->discard)
			continue;
		c->discard = true;
		excess -= c->bytes;
	}
}

/* ---- facts ---- */

static const char *label_of(const struct container *c, const char *key)
{
	const char *value = container_label(c, key);
	return value ? value : "";
}

int64_t build_caches_amount(const struct container *c, const char *label)
{
	return strtoll(label_of(c, label), NULL, 10);
}

static bool is_build(const struct container *c)
{
	return !c->session && !c->terminal && build_task_is(c->info);
}

static const char *cache_of(struct arena *a, const struct container *c)
{
	return arena_printf(a, "%s/%s", c->agent->build_caches->directory,
			    label_of(c, BUILD_LABEL_CACHE_ID));
}

static struct build_disk disk_of(const struct agent *a)
{
	struct statvfs fs = { 0 };
	(void)statvfs(a->config.work_dir, &fs); /* on failure no cache is kept */
	return (struct build_disk){ (int64_t)(fs.f_blocks * fs.f_frsize),
				    (int64_t)(fs.f_bavail * fs.f_frsize) };
}

/* Without its terms, a cache looks ancient. */
static struct build_cache read_terms(struct arena *a, const char *path)
{
	AUTO_FREE char *text = NULL;
	struct build_cache cache = { .path = arena_strdup(a, path) };
	int64_t *const terms[] = { &cache.limit_bytes, &cache.created_unix_us,
				   &cache.used_unix_us };
	(void)file_read(arena_printf(a, "%s/terms", path), &text, NULL);
	struct str rest = str_of(text);
	for (size_t i = 0; i < ARRAY_LEN(terms) && rest.p; i++)
		(void)str_i64(str_cut(&rest, ' '), terms[i]);
	return cache;
}

static const char *unsynced_note(struct build_caches *all, const struct build_cache *cache)
{
	return arena_printf(&all->arena, "%s/data/" BUILD_UNSYNCED, cache->path);
}

/* ---- on the worker ---- */

static void measure_cache(struct build_caches *all, struct build_cache *cache)
{
	cache->bytes = dir_tree_bytes(cache->path);
	for (struct build_usage *b = all->builds; b < all->builds + all->build_count; b++) {
		if (!cstr_eq(b->cache, cache->path))
			continue;
		cache->in_use = true;
		b->bytes = cache->bytes + dir_tree_bytes(b->sandbox) + dir_tree_bytes(b->root);
	}
	if (cache->in_use || access(unsynced_note(all, cache), F_OK) != 0)
		return;
	AUTO_FD int fd = open(cache->path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (syncfs(fd) != 0)
		cache->limit_bytes = 0; /* its contents are in doubt */
}

static void caches_measure(struct work *w)
{
	struct build_caches *all = container_of(w, struct build_caches, work);
	glob_t found = { 0 };
	(void)glob(arena_printf(&all->arena, "%s/*", all->directory), 0, NULL, &found);
	all->caches = arena_array(&all->arena, struct build_cache, found.gl_pathc + 1);
	all->cache_count = 0;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		if (str_ends(str_of(found.gl_pathv[i]), STR(DISCARDED))) {
			(void)dir_tree_remove(found.gl_pathv[i],
					      &(struct err){ 0 }); /* or next time */
			continue;
		}
		all->caches[all->cache_count] = read_terms(&all->arena, found.gl_pathv[i]);
		measure_cache(all, &all->caches[all->cache_count++]);
	}
	globfree(&found);
}

/* ---- acting ---- */

/* The cache of a purged project still has its .env. */
static bool is_unwanted(struct build_caches *all, const struct build_cache *c)
{
	const char *id = arena_printf(&all->arena, ",%s,", strrchr(c->path, '/') + 1);
	return all->wanted && !c->in_use && !strstr(all->wanted, id);
}

/* Returns whether the worker has something to remove. */
static bool discard_caches(struct build_caches *all, struct build_disk disk)
{
	bool any = false;
	disk.free_bytes -= all->wanted_bytes;
	build_caches_choose(all->caches, all->cache_count, disk,
			    loop_unix_us(all->agent->node.loop));
	for (const struct build_cache *c = all->caches; c < all->caches + all->cache_count; c++) {
		if ((c->discard || is_unwanted(all, c)) &&
		    rename(c->path, arena_printf(&all->arena, "%s" DISCARDED, c->path)) == 0) {
			LOG(INFO, "cache of builds discarded", "path=%s bytes=%lld", c->path,
			    (long long)c->bytes);
			any = true;
		} else if (!c->in_use && !c->discard) {
			(void)unlink(unsynced_note(all, c)); /* there may be none */
		}
	}
	return any;
}

/* room_bytes: what the disk can still spare. Returns how much more the builds may write. */
static int64_t limit_builds(struct build_caches *all, int64_t room_bytes)
{
	int64_t least = room_bytes;
	for (const struct build_usage *b = all->builds; b < all->builds + all->build_count; b++) {
		struct container *c = container_find(all->agent, b->container_id);
		if (!c)
			continue;
		int64_t limit =
			MIN(build_caches_amount(c, BUILD_LABEL_DISK), b->bytes + room_bytes);
		limit = MAX(limit, (int64_t)MIB);
		if (b->bytes > limit)
			container_kill_for_disk(c, b->bytes, limit);
		least = MIN(least, limit - b->bytes);
	}
	return least;
}

static void caches_on_look(struct loop_timer *t);

static void caches_on_measured(struct work *w)
{
	struct build_caches *all = container_of(w, struct build_caches, work);
	struct agent *a = all->agent;
	const struct build_disk disk = disk_of(a);
	const int64_t spared = MIN(SPARED_BYTES, disk.total_bytes / SPARED_PART);
	all->measuring = false;
	all->due_us = 0;
	if (!all->opened && !discard_caches(all, disk)) {
		all->wanted_bytes = 0;
		all->due_us = loop_now_us(a->node.loop) +
			      (all->build_count > 0 ? a->config.disk_usage_us : HOUR);
		all->due_free_bytes =
			all->build_count > 0
				? disk.free_bytes - limit_builds(all, disk.free_bytes - spared)
				: disk.total_bytes / SPARED_PART;
	}
	arena_fini(&all->arena);
	if (all->due_us == 0 || all->build_count + all->cache_count > 0)
		loop_timer_start(a->node.loop, &all->timer, SEC, caches_on_look);
}

static void start_measure(struct build_caches *all, size_t build_count)
{
	struct arena *a = &all->arena;
	arena_init(a, ARENA_MAX_DEFAULT);
	all->builds = arena_array(a, struct build_usage, build_count + 1);
	all->build_count = 0;
	map_each(&all->agent->by_container, row) {
		const struct container *c = row->value;
		if (!is_build(c))
			continue;
		AUTO_FREE char *writable = sandbox_writable(all->agent, c->id);
		all->builds[all->build_count++] = (struct build_usage){
			.container_id = arena_strdup(a, c->id),
			.cache = cache_of(a, c),
			.sandbox = arena_strdup(a, c->sandbox),
			.root = arena_printf(a, "%s/upper", writable),
		};
	}
	all->opened = false;
	all->measuring = true;
	work_submit(all->agent->node.loop, &all->work, caches_measure, caches_on_measured);
}

static void caches_on_look(struct loop_timer *t)
{
	struct build_caches *all = container_of(t, struct build_caches, timer);
	struct agent *a = all->agent;
	size_t build_count = 0;
	map_each(&a->by_container, row)
		build_count += is_build(row->value);
	if (all->opened || loop_now_us(a->node.loop) >= all->due_us ||
	    disk_of(a).free_bytes < all->due_free_bytes)
		start_measure(all, build_count);
	else
		loop_timer_start_lazy(a->node.loop, t,
				      all->build_count > 0 ? SEC : a->config.disk_watch_us,
				      caches_on_look);
}

void build_caches_reclaim(struct agent *a, int64_t bytes)
{
	struct build_caches *all = a->build_caches;
	all->wanted_bytes = bytes;
	all->due_us = 0;
	if (!all->measuring)
		loop_timer_start(a->node.loop, &all->timer, 0, caches_on_look);
}

bool build_caches_are_reclaiming(const struct agent *a)
{
	return a->build_caches->wanted_bytes > 0;
}

int build_caches_open(struct container *c, char **out_path, struct err *e)
{
	struct build_caches *all = c->agent->build_caches;
	struct arena *a = &c->spec_arena;
	const char *id = label_of(c, BUILD_LABEL_CACHE_ID);
	const int64_t now_us = loop_unix_us(c->agent->node.loop);
	if (!id[0] || id[strspn(id, "0123456789abcdef-")])
		return err_set(e, E_INVALID, "the label " BUILD_LABEL_CACHE_ID " is not a UUID");
	const struct build_cache cache = read_terms(a, cache_of(a, c));
	const char *terms = arena_printf(
		a, "%lld %lld %lld", (long long)build_caches_amount(c, BUILD_LABEL_CACHE),
		(long long)(cache.created_unix_us ? cache.created_unix_us : now_us),
		(long long)now_us);
	char *data = arena_printf(a, "%s/data", cache.path);
	/* Layers have programs with the set-user-ID bit. */
	if (node_mkdirs(all->directory, 0700, e) != 0 || node_mkdirs(data, 0755, e) != 0 ||
	    file_replace(arena_printf(a, "%s/next", cache.path),
			 arena_printf(a, "%s/terms", cache.path), 0600, str_of(terms), e) != 0)
		return e->code;
	all->opened = true;
	if (!all->measuring)
		loop_timer_start(c->agent->node.loop, &all->timer, SEC, caches_on_look);
	*out_path = data;
	return 0;
}

static void caches_on_view(struct view_watch *w)
{
	struct build_caches *all = container_of(w, struct build_caches, watch);
	AUTO_TXN struct kv_txn *txn = NULL;
	struct str wanted;
	if (view_begin(all->agent->node.view, &txn, NULL) != 0 ||
	    view_get(txn, dcos_ViewTable_VIEW_ACCESS, STR(BUILD_CACHES_KEY), &wanted, NULL) != 0 ||
	    str_eq(wanted, str_of(all->wanted)))
		return;
	free(all->wanted);
	all->wanted = str_dup(wanted);
	if (access(all->directory, F_OK) == 0)
		build_caches_reclaim(all->agent, all->wanted_bytes);
}

void build_caches_start(struct agent *a)
{
	struct build_caches *all = a->build_caches = xcalloc(1, sizeof(*all));
	all->agent = a;
	all->directory = xasprintf("%s/build-caches", a->config.work_dir);
	view_watch(a->node.view, &all->watch, caches_on_view);
	if (access(all->directory, F_OK) == 0)
		loop_timer_start(a->node.loop, &all->timer, SEC, caches_on_look);
}
