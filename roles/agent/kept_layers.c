/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/kept_layers.h"

#include <sys/stat.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/read_whole.h"
#include "roles/agent/heritage.h"
#include "roles/agent/sandbox.h"
#include "roles/agent/volume_files.h"
#include "roles/agent/volume_report.h"
#include "roles/compose/release/data_list.h"
#include "roles/compose/translate/target.h"
#include "roles/compose/translate/trial_label.h"
#include "roles/data/kept_files.h"
#include "roles/mesos/update_labels.h"
#include "roles/node/access/permissions.h"
#include "roles/runtime/command.h"
#include "roles/runtime/container/paths.h"

#define REPORT_US     (50 * MSEC)
#define FIRST_LOOK_US (10 * SEC)

/* ---- the list ---- */

struct kept_layer *kept_layers_find(const struct agent *a, const char *id)
{
	return a->layers ? map_find_c(&a->layers->by_id, id) : NULL;
}

static void layer_free(struct kept_layer *l)
{
	if (!l)
		return;
	buf_fini(&l->findings);
	arena_fini(&l->arena);
	free(l);
}

/* Copies `about`, so that a layer that changes hands for years does not grow. */
static struct kept_layer *add_layer(struct agent *a, const char *id, volume_Layer about)
{
	struct kept_layer *l = xmalloc(sizeof(*l));
	*l = (struct kept_layer){ .arena = ARENA_INIT_LASTING,
				  .findings = BUF_INIT,
				  .rested_us = loop_now_us(a->node.loop) + FIRST_LOOK_US };
	about.id = (char *)id;
	const volume_Layer *copy = PB_DUP(&l->arena, volume_Layer, &about, NULL);
	assert(copy); /* it is part of a task that has been decoded */
	l->about = *copy;
	(void)map_put_c(&a->layers->by_id, id, l);
	volume_report_within(a, REPORT_US);
	return l;
}

void kept_layers_give_up(struct agent *a, const char *id)
{
	struct kept_layer *l = kept_layers_find(a, id);
	if (!l)
		return;
	l->about.generation = NULL;
	volume_report_within(a, REPORT_US);
}

static char *about_path(const struct agent *a, const char *id)
{
	AUTO_FREE char *writable = sandbox_writable(a, id);
	return xasprintf("%s/" LAYER_ABOUT, writable);
}

void kept_layers_forget(struct agent *a, const char *id)
{
	AUTO_FREE char *about = about_path(a, id);
	if (!kept_layers_find(a, id))
		return;
	(void)unlink(about); /* or the next agent process finds the layer again */
	layer_free(map_remove_c(&a->layers->by_id, id));
	volume_report_within(a, REPORT_US);
}

volume_Layer kept_layers_describe(const struct agent *a, struct arena *arena,
				  const struct kept_layer *l)
{
	const struct container *c = container_find(a, l->about.id);
	volume_Layer out;
	if (pb_read(arena, volume_Layer_fields, buf_view(&l->findings), &out, NULL) != 0)
		out = (volume_Layer){ 0 };
	out.id = arena_strdup(arena, l->about.id);
	out.app = arena_strdup(arena, l->about.app);
	out.generation = arena_strdup(arena, l->about.generation);
	out.task = c ? arena_strdup(arena, c->task_id) : NULL;
	out.since_us = l->about.since_us;
	return out;
}

static int by_app(const void *a, const void *b)
{
	const volume_Layer *x = a, *y = b;
	const int order = strcmp(x->app, y->app);
	return order != 0 ? order : (x->since_us > y->since_us) - (x->since_us < y->since_us);
}

void kept_layers_list(const struct agent *a, struct arena *arena, volume_Report *out)
{
	if (!a->layers)
		return;
	out->layers = arena_array(arena, volume_Layer, map_count(&a->layers->by_id) + 1);
	map_each(&a->layers->by_id, row)
		out->layers[out->layers_count++] = kept_layers_describe(a, arena, row->value);
	qsort(out->layers, out->layers_count, sizeof(*out->layers), by_app);
}

static bool read_about(struct arena *arena, const char *path, volume_Layer *out)
{
	AUTO_BUF struct buf bytes = { .max = MIB };
	AUTO_FD int fd = open(path, O_RDONLY | O_CLOEXEC);
	return read_whole(fd, &bytes) == 0 &&
	       pb_read(arena, volume_Layer_fields, buf_view(&bytes), out, NULL) == 0 && out->app;
}

/* ---- new layers ---- */

static const char *discovery_label(const struct container *c, const char *key)
{
	return c->info->discovery ? update_label(c->info->discovery->labels, key) : NULL;
}

static volume_Layer about_of(struct arena *a, const struct container *c, struct image_strings image)
{
	const mesos_v1_ContainerInfo *info = c->info->container;
	volume_Layer about = {
		.app = (char *)permission_app_of_task(a, str_of(c->task_id)),
		.generation = (char *)discovery_label(c, KEPT_GENERATION_LABEL),
		.since_us = c->created_unix_us,
		.image = image.rows,
		.image_count = (pb_size_t)image.count,
		.mounts = arena_array(a, char *, info->volumes_count + 1u),
		.no_data = (char *)container_label(c, DATA_LIST_LABEL),
		.of_trial = container_label(c, COMPOSE_TRIAL_LABEL) != NULL,
	};
	const char *app_since = discovery_label(c, TASK_LABEL_APP_SINCE);
	(void)str_i64(str_of(app_since ? app_since : ""), &about.app_since_us); /* else 0 */
	for (size_t i = 0; i < info->volumes_count; i++)
		if (info->volumes[i].container_path)
			about.mounts[about.mounts_count++] = info->volumes[i].container_path;
	return about;
}

struct about_sync {
	struct work work;
	int fd;
};

/* That commits the journal, and with it the new directory. */
static void sync_on_worker(struct work *w)
{
	(void)fsync(container_of(w, struct about_sync, work)->fd); /* nobody could do better */
}

static void sync_on_done(struct work *w)
{
	struct about_sync *s = container_of(w, struct about_sync, work);
	(void)close(s->fd);
	free(s);
}

/* The sync runs while the container starts. */
static int create_layer(struct agent *a, const char *id, const volume_Layer *about, struct err *e)
{
	AUTO_BUF struct buf bytes = BUF_INIT;
	AUTO_FREE char *writable = sandbox_writable(a, id), *path = about_path(a, id);
	if (pb_write(volume_Layer_fields, about, &bytes, e) != 0 ||
	    node_mkdirs(writable, 0755, e) != 0)
		return e->code;
	AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	if (fd < 0 || file_write_all(fd, buf_view(&bytes)) != 0)
		return err_sys(e, "write '%s'", path);
	struct about_sync *s = xcalloc(1, sizeof(*s));
	s->fd = MOVE_FD(fd);
	work_submit(a->node.loop, &s->work, sync_on_worker, sync_on_done);
	(void)add_layer(a, id, *about);
	return 0;
}

/* ---- launches ---- */

static bool has_same_image(const volume_Layer *a, const volume_Layer *b)
{
	bool same = a->image_count == b->image_count;
	for (size_t i = 0; same && i < a->image_count; i++)
		same = cstr_eq(strrchr(a->image[i], '/'), strrchr(b->image[i], '/'));
	return same;
}

static bool is_spare(const struct agent *a, const struct kept_layer *l)
{
	const struct container *c = container_find(a, l->about.id);
	return !c || c->phase == CONTAINER_ENDED;
}

/* Of several layers, the oldest has seen the most. */
static struct kept_layer *older(struct kept_layer *best, struct kept_layer *l)
{
	return best && best->about.since_us <= l->about.since_us ? best : l;
}

/* A replica that still runs may be in the middle of a write. */
static struct kept_layer *calmer(const struct agent *a, struct kept_layer *best,
				 struct kept_layer *l)
{
	if (!best || is_spare(a, best) == is_spare(a, l))
		return older(best, l);
	return is_spare(a, l) ? l : best;
}

/* An undo of data removes an app and adds it again, which its layer has to learn. */
static int inherit(struct container *c, struct kept_layer *l, int64_t app_since_us, struct err *e)
{
	struct agent *a = c->agent;
	AUTO_FREE char *from = sandbox_writable(a, l->about.id), *to = sandbox_writable(a, c->id);
	volume_Layer about = l->about;
	int rc = 0;
	if (rename(from, to) != 0)
		return err_sys(e, "give the container its files in '%s'", from);
	about.app_since_us = app_since_us;
	if (app_since_us == l->about.app_since_us || (rc = create_layer(a, c->id, &about, e)) != 0)
		(void)add_layer(a, c->id, about);
	buf_str(&kept_layers_find(a, c->id)->findings, buf_view(&l->findings));
	layer_free(map_remove_c(&a->layers->by_id, l->about.id));
	return rc;
}

/* After a rollback. The layer exists first, so that a crash leaves the files in it or in the trash. */
static int create_or_resume(struct container *c, volume_Layer about, struct err *e)
{
	struct agent *a = c->agent;
	struct arena *arena = &c->spec_arena;
	AUTO_ARENA struct arena scratch = ARENA_INIT;
	const struct volume_files files = { .agent = a, .arena = &scratch };
	const char *name = arena_printf(arena, "%s" KEPT_TRASH_ENDING, about.app);
	const char *slot = volume_files_find_layer(&files, name, about.generation);
	volume_Layer old;
	if (!slot || !read_about(arena, arena_printf(arena, "%s/" LAYER_IN_TRASH, slot), &old) ||
	    !has_same_image(&old, &about))
		return create_layer(a, c->id, &about, e);
	AUTO_FREE char *writable = sandbox_writable(a, c->id);
	old.app_since_us = about.app_since_us;
	if (create_layer(a, c->id, &old, e) != 0)
		return e->code;
	return volume_files_return_layer(&files, slot, writable, e);
}

int kept_layers_equip(struct container *c, struct err *e)
{
	struct agent *a = c->agent;
	dcos_ContainerSpec *s = c->spec;
	struct kept_layer *own = NULL, *predecessor = NULL;
	if (!a->layers || !discovery_label(c, KEPT_GENERATION_LABEL) || s->layers_count == 0)
		return 0;
	const volume_Layer about = about_of(&c->spec_arena, c, c->images[0].layers);
	if (!about.app)
		return 0;
	map_each(&a->layers->by_id, row) {
		struct kept_layer *l = row->value;
		if (!cstr_eq(l->about.app, about.app))
			continue;
		if (cstr_eq(l->about.generation, about.generation)) {
			if (is_spare(a, l) && has_same_image(&l->about, &about) &&
			    (!l->is_retiring || l->is_replaced))
				own = older(own, l);
		} else if (!l->is_retiring && l->about.app_since_us == about.app_since_us) {
			predecessor = calmer(a, predecessor, l);
		}
	}
	s->forgets = false;
	if (predecessor)
		heritage_offer(c, &predecessor->about);
	return own ? inherit(c, own, about.app_since_us, e) : create_or_resume(c, about, e);
}

void kept_layers_note_status(const struct container *c, const mesos_v1_TaskStatus *s)
{
	struct kept_layer *l = kept_layers_find(c->agent, c->id);
	const bool is_ready = s->state == mesos_v1_TaskState_TASK_RUNNING &&
			      (s->healthy || !c->info->health_check);
	if (l && l->ready_unix_us == 0 && is_ready)
		l->ready_unix_us = loop_unix_us(c->agent->node.loop);
}

/* ---- recovery ---- */

/* The leader of 0.6.0 has marked no task, and a power cut may have come before the sync. */
static bool adopt(struct arena *arena, const struct container *c)
{
	struct image image = { 0 };
	char *ref;
	const char *name = c && !c->session ? command_image(c->info, &(bool){ false }) : NULL;
	if (!name || !container_label(c, COMPOSE_SERVICE_LABEL) ||
	    container_label(c, COMPOSE_RUN_LABEL) || container_label(c, COMPOSE_SCHEDULE_LABEL) ||
	    data_list_label_excludes(container_label(c, DATA_LIST_LABEL), "/"))
		return false;
	if (image_ref_normalize(arena, str_of(name), &ref, &(struct err){ 0 }) == 0)
		(void)image_store_known(arena, c->agent->config.store_dir, ref, &image);
	const volume_Layer about = about_of(arena, c, image.layers);
	return about.app && create_layer(c->agent, c->id, &about, &(struct err){ 0 }) == 0;
}

bool kept_layers_recover(struct agent *a, const char *id)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	AUTO_FREE char *path = about_path(a, id);
	volume_Layer about;
	if (!a->layers)
		return false;
	if (read_about(&arena, path, &about))
		(void)add_layer(a, id, about);
	else if (!adopt(&arena, container_find(a, id)))
		return false;
	kept_layers_find(a, id)->ready_unix_us = loop_unix_us(a->node.loop);
	return true;
}

void kept_layers_start(struct agent *a)
{
	a->layers = xcalloc(1, sizeof(*a->layers));
}

void kept_layers_stop(struct agent *a)
{
	if (!a->layers)
		return;
	map_each(&a->layers->by_id, row)
		layer_free(row->value);
	map_fini(&a->layers->by_id);
	free(MOVE(a->layers));
}
