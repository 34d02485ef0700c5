/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Schedules image removal (see gc.h), which a child process carries out (prune.c). The child
 * detects mounted images itself and is given the names of those that tasks are about to use, and the
 * digests that the leader has pinned. It also syncs unpacked layers to disk.
 */
#include "roles/agent/image_gc.h"

#include "net/base/log.h"
#include "net/json.h"
#include "proto/jobs.pb.h"
#include "roles/agent/containers.h"
#include "roles/runtime/command.h"
#include "roles/agent/host/job.h"

#define HEADROOM_DEFAULT 0.1
#define EVERY_DEFAULT_US (5 * MINUTE)
#define EVERY_MIN_US SEC
#define PRUNE_US HOUR
#define ASK_US (10 * SEC)
#define OUTPUT_MAX (64 * KIB)

struct image_gc {
	struct agent *agent;
	struct image_gc_config config;
	struct loop_timer timer;
	struct rpc_call ask;
	char *pins;                           /* the leader's last answer, owned; NULL: none yet */
	struct host_job *job;                 /* the periodic job; NULL: not running */
	double further_headroom;              /* for the next run, which is then due at once */
};

/* ---- the flag ---- */

static int add_excluded(struct arena *a, yyjson_val *images, struct buf *out, struct err *e)
{
	size_t i, count;
	yyjson_val *image;
	char *ref;
	yyjson_arr_foreach(images, i, count, image) {
		if (image_ref_normalize(a, str_of(json_str(image, "docker.name", "")), &ref, e) != 0)
			return err_wrap(e, "excluded_images of --image-gc-config");
		buf_printf(out, "%s\n", ref);
	}
	return 0;
}

int image_gc_config_read(struct arena *a, const char *json, struct image_gc_config *out, struct err *e)
{
	yyjson_val *root = NULL;
	AUTO_BUF struct buf excluded = BUF_INIT;
	if (json && json_parse_in(a, str_of(json), &root, e) != 0)
		return err_wrap(e, "--image-gc-config");
	out->headroom = json_num(root, "image_disk_headroom", HEADROOM_DEFAULT);
	out->every_us = json_int(root, "image_disk_watch_interval.nanoseconds", EVERY_DEFAULT_US * 1000) / 1000;
	if (!(out->headroom >= 0 && out->headroom < 1))
		return err_set(e, E_INVALID,
			       "--image-gc-config: image_disk_headroom must be a fraction of the "
			       "disk, at least 0 and below 1");
	if (out->every_us < EVERY_MIN_US)
		return err_set(e, E_INVALID,
			       "--image-gc-config: image_disk_watch_interval must be at least a "
			       "second");
	int rc = add_excluded(a, json_at(root, "excluded_images"), &excluded, e);
	out->excluded = arena_strdup(a, buf_cstr(&excluded));
	return rc;
}

/* ---- child process ---- */

static void add_name(struct buf *out, const char *name)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct err ignored = { 0 };
	char *ref;
	if (name && image_ref_normalize(&a, str_of(name), &ref, &ignored) == 0)
		buf_printf(out, "%s\n", ref);
}

static void add_images_of_tasks(struct agent *a, struct buf *out)
{
	bool docker;
	map_each(&a->by_container, entry) {
		const struct container *c = entry->value;
		if (!c->terminal)
			add_name(out, command_image(c->info, &docker));
	}
}

static struct host_job *start(struct image_gc *g, dcos_ImagePruneJob *what, struct buf *keep, void (*done)(void *arg, struct str out, const struct err *e),
			 void *arg, struct err *e)
{
	static char *const argv[] = { "dcos-node", "agent-prune", NULL };
	AUTO_BUF struct buf input = BUF_INIT;
	buf_puts(keep, g->config.excluded);
	add_images_of_tasks(g->agent, keep);
	what->store = g->agent->config.store_dir;
	what->keep = (char *)buf_cstr(keep);
	if (pb_write(dcos_ImagePruneJob_fields, what, &input, e) != 0)
		return NULL;
	struct job_spec spec = { .argv = argv, .input = buf_view(&input), .output_max = OUTPUT_MAX, .timeout_us = PRUNE_US,
				 .what = "removing images", .done = done, .arg = arg };
	return job_start(g->agent->node.loop, &spec, e);
}

/* ---- periodic removal ---- */

static void on_timer(struct loop_timer *t);

static void told(struct str names)
{
	while (names.p && names.len > 0) {
		struct str name = str_cut(&names, '\n');
		LOG(INFO, "image removed", "image=" STR_FMT, STR_ARG(name));
	}
}

/* If the store was busy, the next run tries again. */
static void on_done(void *arg, struct str out, const struct err *e)
{
	struct image_gc *g = arg;
	g->job = NULL;
	if (e->code != 0)
		LOG(DEBUG, "image garbage collection failed", "reason=%s", e->text);
	told(out);
	loop_timer_start_lazy(g->agent->node.loop, &g->timer, g->further_headroom > 0 ? 0 : g->config.every_us, on_timer);
}

static void start_periodic(struct image_gc *g)
{
	dcos_ImagePruneJob what = { .has_headroom = true, .headroom = g->config.headroom + g->further_headroom, .pins = g->pins };
	AUTO_BUF struct buf keep = BUF_INIT;
	struct err e = { 0 };
	g->further_headroom = 0;
	g->job = start(g, &what, &keep, on_done, g, &e);
	if (!g->job)
		on_done(g, STR(""), &e);
}

static void on_pins(struct rpc_call *c, struct str reply, const struct err *e)
{
	struct image_gc *g = container_of(c, struct image_gc, ask);
	if (e->code == 0) {
		free(g->pins);
		g->pins = xasprintf(STR_FMT, STR_ARG(reply));
	}
	start_periodic(g);
}

static void on_timer(struct loop_timer *t)
{
	struct image_gc *g = container_of(t, struct image_gc, timer);
	struct rpc_peer *leader = g->agent->registered ? leader_peer(g->agent->leader) : NULL;
	if (leader)
		rpc_call_start(leader, &g->ask, dcos_Method_PINNED_IMAGES, STR(""), ASK_US, on_pins);
	else
		start_periodic(g);
}

struct image_gc *image_gc_start(struct agent *a)
{
	struct image_gc *g = xcalloc(1, sizeof(*g));
	struct err e = { 0 };
	g->agent = a;
	if (image_gc_config_read(&a->arena, a->config.image_gc, &g->config, &e) != 0)
		exit(node_die("agent", &e));
	if (a->config.isolate)           /* otherwise there are only built-in images */
		loop_timer_start_lazy(a->node.loop, &g->timer, g->config.every_us, on_timer);
	return g;
}

void image_gc_reclaim(struct image_gc *g, double share)
{
	if (!g->agent->config.isolate || g->config.headroom == 0)
		return;
	g->further_headroom = share;
	if (loop_timer_active(&g->timer))
		loop_timer_start(g->agent->node.loop, &g->timer, 0, on_timer);
}

bool image_gc_is_busy(const struct image_gc *g)
{
	return g->further_headroom > 0 || g->job;
}

void image_gc_stop(struct image_gc *g)
{
	if (!g)
		return;
	loop_timer_stop(&g->timer);
	rpc_call_cancel(&g->ask);
	job_cancel(g->job);
	free(g->pins);
	free(g);
}

/* ---- removal on request ---- */

static void on_gone(struct http_req *r) { job_cancel(r->user); }

static void on_pruned(void *arg, struct str out, const struct err *e)
{
	struct http_req *r = arg;
	told(out);
	if (e->code != 0)
		http_reply_text(r, 500, "Failed to prune images: %s", e->text);
	else
		http_reply(r, 200, NULL, STR(""));
}

void image_gc_prune(struct image_gc *g, struct http_req *r, const mesos_v1_Image *excluded, size_t count)
{
	dcos_ImagePruneJob what = { .has_all = true, .all = true };
	AUTO_BUF struct buf keep = BUF_INIT;
	struct err e = { 0 };
	for (size_t i = 0; i < count; i++)
		add_name(&keep, excluded[i].docker ? excluded[i].docker->name : NULL);
	r->gone = on_gone;
	r->user = start(g, &what, &keep, on_pruned, r, &e);
	if (!r->user)
		on_pruned(r, STR(""), &e);
}
