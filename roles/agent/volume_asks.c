/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/volume_asks.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include "net/base/log.h"
#include "roles/agent/build_caches.h"
#include "roles/agent/containers.h"
#include "roles/agent/copiers.h"
#include "roles/agent/copier/copy_dir.h"
#include "roles/agent/copier/data_dir.h"
#include "roles/agent/image_gc.h"
#include "roles/agent/interim.h"
#include "roles/agent/layer_watch.h"
#include "roles/agent/operations.h"
#include "roles/agent/pulls.h"
#include "roles/agent/copier/server_path.h"
#include "roles/agent/volume_leases.h"
#include "roles/agent/volume_report.h"

static int check_valid(char *const *dirs, size_t count, struct err *e)
{
	for (size_t i = 0; i < count; i++)
		if (!volume_dir_is_valid(dirs[i]))
			return err_set(e, E_INVALID, "'%s' is not the directory of a volume",
				       dirs[i]);
	return 0;
}

static int check_paths(const volume_Ask *ask, struct err *e)
{
	for (size_t i = 0; i < ask->server_paths_count; i++) {
		const volume_ServerPath *p = &ask->server_paths[i];
		if (!volume_dir_is_valid(p->dir) || !cstr_starts(p->dir, VOLUME_DIR_NAMED) ||
		    !p->path || p->path[0] != '/' || !p->mounted_as || p->mounted_as[0] != '/')
			return err_set(e, E_INVALID, "a path of the server must be absolute");
	}
	return 0;
}

static int check_unused(const struct agent *a, char *const *dirs, size_t count, struct err *e)
{
	map_each(&a->by_container, row) {
		const struct container *c = row->value;
		for (size_t i = 0; !c->terminal && i < count; i++)
			if (volume_is_used_by(dirs[i], c->info))
				return err_set(e, E_BUSY, "task %s uses the volume; stop it first",
					       c->task_id);
	}
	return 0;
}

/* The container's mount of the path, or of a part of it; or NULL. */
static const char *find_mount(const struct container *c, const volume_ServerPath *p)
{
	const mesos_v1_ContainerInfo *info = c->terminal ? NULL : c->info->container;
	for (size_t i = 0; info && i < info->volumes_count; i++) {
		const char *source = info->volumes[i].host_path;
		if (source && (volumes_leads_to(source, p->path, &(struct str){ 0 }) ||
			       volumes_leads_to(source, p->mounted_as, &(struct str){ 0 })))
			return source;
	}
	return NULL;
}

/* A container would go on writing to the former files, in the trash. */
static int check_unmounted(const struct agent *a, const volume_Ask *ask, struct err *e)
{
	const bool is_ahead = ask->verb == volume_Ask_Verb_CHECK_PATH;
	for (size_t i = 0; i < ask->server_paths_count; i++) {
		const volume_ServerPath *p = &ask->server_paths[i];
		map_each(&a->by_container, row) {
			const struct container *c = row->value;
			const char *source = find_mount(c, p);
			if (source && !(is_ahead && p->anchor_dir &&
					volume_is_used_by(p->anchor_dir, c->info)))
				return err_set(e, E_DENIED,
					       "task %s mounts '%s' too; stop it first", c->task_id,
					       source);
		}
	}
	return 0;
}

static int for_each(const struct volume_files *f, char *const *dirs, size_t count,
		    int (*fn)(const struct volume_files *f, const char *dir, struct err *e),
		    struct err *e)
{
	for (size_t i = 0; i < count; i++)
		if (fn(f, dirs[i], e) != 0)
			return e->code;
	return 0;
}

static int install(const struct volume_files *f, const volume_Ask *ask, struct err *e)
{
	if (ask->sources_count != ask->dirs_count)
		return err_set(e, E_MALFORMED, "each volume needs one source");
	if (check_unused(f->agent, ask->dirs, ask->dirs_count, e) != 0 ||
	    check_unused(f->agent, ask->sources, ask->sources_count, e) != 0 ||
	    check_unmounted(f->agent, ask, e) != 0)
		return e->code;
	for (size_t i = 0; ask->detach && i < ask->sources_count; i++)
		if (data_dir_detach(volume_files_path(f, ask->sources[i]), e) != 0)
			return e->code;
	return volume_files_install(f, ask, e);
}

static int include_path(const struct volume_files *f, const volume_Ask *ask, struct err *e)
{
	const struct agent_config *config = &f->agent->config;
	if (ask->dirs_count != 1 || !cstr_starts(ask->dirs[0], VOLUME_DIR_NAMED))
		return err_set(e, E_MALFORMED, "one named volume must be given");
	const struct server_path_wish wish = { .home = volume_files_top(f->agent, f->arena, NULL),
					       .state_dir = config->common.state_dir,
					       .dir = ask->dirs[0],
					       .path = ask->path };
	return server_path_include(f->arena, &wish, e);
}

static int expect(const struct volume_files *f, const char *dir, struct err *e UNUSED)
{
	(void)map_put_c(&f->agent->expected_volumes, dir, f->agent);
	return 0;
}

static int give_up(const struct volume_files *f, const char *dir, struct err *e)
{
	(void)map_remove_c(&f->agent->expected_volumes, dir);
	return volume_files_trash(f, dir, e);
}

static int evict(struct agent *a, const volume_Ask *ask, struct err *e)
{
	if (ask->dirs_count != 1 || ask->limit_bytes <= 0 || ask->bytes <= ask->limit_bytes)
		return err_set(e, E_MALFORMED, "no volume is beyond its limit");
	map_each(&a->by_container, row) {
		struct container *c = row->value;
		if (volume_is_used_by(ask->dirs[0], c->info))
			container_kill_for_disk(c, ask->bytes, ask->limit_bytes);
	}
	return 0;
}

static int kill_users(const struct volume_files *f, const char *dir, struct err *e UNUSED)
{
	static const int64_t no_grace_us = 0;
	map_each(&f->agent->by_container, row) {
		struct container *c = row->value;
		if (!c->terminal && volume_is_used_by(dir, c->info))
			container_kill(c, &no_grace_us);
	}
	return 0;
}

static int change(const struct volume_files *f, const volume_Ask *ask, struct err *e)
{
	switch (ask->verb) {
	case volume_Ask_Verb_REPORT:
		return 0;
	case volume_Ask_Verb_CREATE:
		return ask->path ? include_path(f, ask, e)
				 : for_each(f, ask->dirs, ask->dirs_count, volume_files_create, e);
	case volume_Ask_Verb_EXPECT:
		return for_each(f, ask->dirs, ask->dirs_count, expect, e);
	case volume_Ask_Verb_TRASH:
		if (check_unused(f->agent, ask->dirs, ask->dirs_count, e) != 0)
			return e->code;
		return for_each(f, ask->dirs, ask->dirs_count,
				ask->keeps_empty ? volume_files_trash_even_empty : give_up, e);
	case volume_Ask_Verb_SWAP:
	case volume_Ask_Verb_ADOPT:
		if (check_unused(f->agent, ask->dirs, ask->dirs_count, e) != 0)
			return e->code;
		copiers_end_mirrors(f->agent, ask);
		return ask->verb == volume_Ask_Verb_SWAP ? volume_files_swap(f, ask, e)
							 : volume_files_adopt(f, ask, e);
	case volume_Ask_Verb_DROP:
		return volume_files_drop(f, ask, e);
	case volume_Ask_Verb_RELEASE:
		return volume_leases_release(f->agent, ask, e);
	case volume_Ask_Verb_PERMIT:
		return interim_permit(f->agent, ask, e);
	case volume_Ask_Verb_PURGE:
		return for_each(f, ask->sources, ask->sources_count, volume_files_purge, e);
	case volume_Ask_Verb_INSTALL:
		return install(f, ask, e);
	case volume_Ask_Verb_KEEP:
		return volume_files_keep(f, ask, e);
	case volume_Ask_Verb_WRAP:
	case volume_Ask_Verb_UNWRAP:
		return volume_files_arrange(f, ask, e);
	case volume_Ask_Verb_KILL:
		return for_each(f, ask->dirs, ask->dirs_count, kill_users, e);
	case volume_Ask_Verb_EVICT:
		return evict(f->agent, ask, e);
	case volume_Ask_Verb_CLOSE:
		copiers_close(f->agent, ask->job, ask->session);
		return 0;
	default:
		return err_set(e, E_UNSUPPORTED, "this agent is older than the master; upgrade it");
	}
}

static int serve_lease(struct agent *a, const volume_Ask *ask, struct rpc_req *req, struct err *e)
{
	AUTO_BUF struct buf answer = BUF_INIT;
	const volume_Piece now = { .clock_us = lease_file_clock_us() };
	bool is_new = false;
	if ((ask->clock_us != 0 && volume_leases_renew(a, ask, &is_new, e) != 0) ||
	    pb_write(volume_Piece_fields, &now, &answer, e) != 0)
		return e->code;
	if (is_new)
		volume_report_send(a);
	if (req)
		rpc_reply(req, buf_view(&answer));
	return 0;
}

/* 0 unless the directory is on that disk. */
static int64_t size_if_on(const char *dir, uint64_t device)
{
	struct statvfs fs;
	struct stat st;
	if (stat(dir, &st) != 0 || st.st_dev != device || statvfs(dir, &fs) != 0)
		return 0;
	return (int64_t)(fs.f_blocks * fs.f_frsize);
}

static int serve_reclaim(struct agent *a, const volume_Ask *ask, struct rpc_req *req, struct err *e)
{
	AUTO_BUF struct buf answer = BUF_INIT;
	const int64_t images_disk_bytes = size_if_on(a->config.store_dir, ask->device);
	if (ask->bytes > 0 && images_disk_bytes > 0)
		image_gc_reclaim(a->image_gc, (double)ask->bytes / (double)images_disk_bytes);
	if (ask->bytes > 0 && size_if_on(a->config.work_dir, ask->device) > 0)
		build_caches_reclaim(a, ask->bytes);
	const volume_Piece state = { .end = !image_gc_is_busy(a->image_gc) &&
					    !build_caches_are_reclaiming(a) };
	if (pb_write(volume_Piece_fields, &state, &answer, e) != 0)
		return e->code;
	if (req)
		rpc_reply(req, buf_view(&answer));
	return 0;
}

static int serve(struct agent *a, struct rpc_req *req, struct str payload, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	volume_Ask ask;
	if (pb_read(&arena, volume_Ask_fields, payload, &ask, e) != 0 ||
	    check_valid(ask.dirs, ask.dirs_count, e) != 0 ||
	    check_valid(ask.sources, ask.sources_count, e) != 0 || check_paths(&ask, e) != 0)
		return e->code;
	if (ask.verb == volume_Ask_Verb_EXCHANGE)
		return copiers_exchange(a, &ask, req, e);
	if (ask.verb == volume_Ask_Verb_LEASE)
		return serve_lease(a, &ask, req, e);
	if (ask.verb == volume_Ask_Verb_RECLAIM)
		return serve_reclaim(a, &ask, req, e);
	if (ask.verb >= volume_Ask_Verb_LOOK && ask.verb <= volume_Ask_Verb_DROP &&
	    !copy_dir_is_name(ask.copy_id))
		return err_set(e, E_MALFORMED, "the copy's id is invalid");
	if (ask.verb == volume_Ask_Verb_PULL)
		return pulls_serve(a, &ask, req, e);
	if (ask.verb == volume_Ask_Verb_SURVEY)
		return layer_watch_survey(a, &ask, req, e);
	if (ask.verb == volume_Ask_Verb_RETIRE && !req)
		return layer_watch_retire(a, &ask, e);
	if (ask.verb == volume_Ask_Verb_LOADED)
		return pulls_serve_loaded(a, &ask, req, e);
	if (ask.verb == volume_Ask_Verb_CHECK_PATH && ask.last && check_unmounted(a, &ask, e) != 0)
		return e->code;
	struct volume_files f = volume_report_files(a, &arena);
	f.ask = &ask;
	if ((ask.verb >= volume_Ask_Verb_SEND && ask.verb < volume_Ask_Verb_SWAP) ||
	    (ask.verb >= volume_Ask_Verb_COPY_BEGIN && ask.verb <= volume_Ask_Verb_COPY_PART))
		return copiers_open(&f, &ask, req, e);
	int rc = change(&f, &ask, e);
	/* Before the answer, so that the job's next list shows the change. */
	if (ask.verb != volume_Ask_Verb_CLOSE || !(ask.session || ask.background))
		volume_report_send(a);
	if (rc == 0 && req)
		rpc_reply(req, STR(""));
	return rc;
}

void volume_asks_serve(struct rpc_peer *p, struct rpc_req *req, struct str payload)
{
	struct err e = { 0 };
	if (serve(leader_arg(p), req, payload, &e) == 0)
		return;
	if (req)
		rpc_fail(req, &e);
	else
		LOG(ERROR, "cannot change a volume", "error=\"%s\"", e.text);
}
