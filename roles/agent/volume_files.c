/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/volume_files.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <linux/fs.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "net/base/array.h"
#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/read_whole.h"
#include "roles/agent/copier/copy_dir.h"
#include "roles/agent/copier/data_dir.h"
#include "roles/agent/copier/snapshots.h"
#include "roles/agent/gc.h"
#include "roles/agent/copier/server_path.h"

#define OWN_RECORDS_MAX 1000 /* one for each mount of a ./directory */
#define MARK_BYTES_MAX  (16 * MIB)

/* ---- paths ---- */

static const mesos_v1_Resource_DiskInfo_Source *source_of(const mesos_v1_Resource *r)
{
	return r && r->disk ? r->disk->source : NULL;
}

const char *volume_files_mount(const mesos_v1_Resource *r)
{
	const mesos_v1_Resource_DiskInfo_Source *s = source_of(r);
	return s && s->type == mesos_v1_Resource_DiskInfo_Source_Type_MOUNT && s->mount
		       ? s->mount->root
		       : NULL;
}

char *volume_files_top(const struct agent *a, struct arena *arena, const mesos_v1_Resource *r)
{
	const mesos_v1_Resource_DiskInfo_Source *s = source_of(r);
	const char *root = s && s->path && s->path->root ? s->path->root : "";
	if (root[0] == '/')
		return arena_printf(arena, "%s/volumes", root);
	return arena_printf(arena, "%s%s%s/volumes", a->config.work_dir, root[0] ? "/" : "", root);
}

/* Returns every directory "volumes", the work directory's first, and a final NULL. */
static char **all_tops(const struct volume_files *f)
{
	const mesos_v1_AgentInfo *info = &f->agent->info;
	char *home = volume_files_top(f->agent, f->arena, NULL);
	size_t count = 0, path_count = 0;
	char **of_paths = server_path_tops(f->arena, home, &path_count);
	char **tops = arena_array(f->arena, char *, info->resources_count + path_count + 2);
	tops[count++] = home;
	for (size_t i = 0; i < path_count + info->resources_count; i++) {
		char *top = i < path_count ? of_paths[i]
					   : volume_files_top(f->agent, f->arena,
							      &info->resources[i - path_count]);
		size_t at = 0;
		while (at < count && strcmp(tops[at], top) != 0)
			at++;
		if (at == count)
			tops[count++] = top;
	}
	return tops;
}

const mesos_v1_Resource *volume_files_resource(const struct volume_files *f, const char *dir)
{
	const char *id = strrchr(dir, '/') + 1;
	for (const mesos_v1_Resource *r = f->resources; r && r < f->resources + f->resource_count;
	     r++)
		if (r->disk && r->disk->persistence && cstr_eq(r->disk->persistence->id, id) &&
		    cstr_eq(volume_dir_of_resource(f->arena, r), dir))
			return r;
	return NULL;
}

static char *join(const struct volume_files *f, const char *dir, const char *name)
{
	return arena_printf(f->arena, "%s/%s", dir, name);
}

/* NULL unless the job means a path of the server that is no volume. */
static char *path_of_job(const struct volume_files *f, const char *source)
{
	for (size_t i = 0; f->ask && i < f->ask->server_paths_count; i++)
		if (cstr_eq(f->ask->server_paths[i].dir, source))
			return f->ask->server_paths[i].path;
	return NULL;
}

static struct server_path linked(const struct volume_files *f, const char *source)
{
	const char *home = volume_files_top(f->agent, f->arena, NULL);
	char *path = path_of_job(f, source);
	return path ? (struct server_path){ path, server_path_top(f->arena, home, source) }
		    : server_path_find(f->arena, home, source);
}

char *volume_files_top_of(const struct volume_files *f, const char *source)
{
	char *top = linked(f, source).top;
	return top ? top : volume_files_top(f->agent, f->arena, volume_files_resource(f, source));
}

static char *top_of(const struct volume_files *f, const char *source)
{
	const mesos_v1_Resource *r = volume_files_resource(f, source);
	for (char **top = r ? NULL : all_tops(f); top && *top; top++)
		if (access(join(f, *top, source), F_OK) == 0)
			return *top;
	return volume_files_top_of(f, source);
}

bool volume_files_is_stored(const struct volume_files *f, const char *source)
{
	return cstr_starts(source, VOLUME_DIR_TRASH) &&
	       access(join(f, join(f, top_of(f, source), source), VOLUME_STORED_COPY), F_OK) == 0;
}

char *volume_files_path(const struct volume_files *f, const char *source)
{
	const char *mount = volume_files_mount(volume_files_resource(f, source));
	char *of_server = linked(f, source).path;
	if (mount || of_server)
		return mount ? arena_strdup(f->arena, mount) : of_server;
	char *path = join(f, top_of(f, source), source);
	if (!cstr_starts(source, VOLUME_DIR_TRASH))
		return path;
	return join(f, path, volume_files_is_stored(f, source) ? VOLUME_STORED_COPY : "data");
}

/* ---- listing ---- */

/* Returns up to `max` entries of top/prefix, each with that prefix, and a final NULL. */
static char **entries_of(const struct volume_files *f, const char *top, const char *prefix,
			 size_t max)
{
	DIR *d = opendir(join(f, top, prefix));
	char **out = NULL;
	size_t count = 0, cap = 0;
	for (const struct dirent *de; d && count < max && (de = readdir(d));) {
		if (strcmp(de->d_name, ".") == 0 || strcmp(de->d_name, "..") == 0)
			continue;
		ARRAY_GROW_IN(f->arena, out, count, cap, 8);
		out[count++] = arena_printf(f->arena, "%s%s", prefix, de->d_name);
	}
	if (d)
		(void)closedir(d);
	ARRAY_GROW_IN(f->arena, out, count, cap, 1);
	out[count] = NULL;
	return out;
}

static volume_Copy describe(const struct volume_files *f, const char *dir)
{
	const mesos_v1_Resource *r = volume_files_resource(f, dir);
	struct pool_place at = { 0 };
	(void)pool_find(f->arena, volume_files_path(f, dir), dir, &at);
	return (volume_Copy){
		.dir = (char *)dir,
		.subvolume = at.subvolume,
		.size_mb = r ? MAX((int64_t)r->scalar->value, (int64_t)1) : 0,
		.empty = !entries_of(f, volume_files_path(f, dir), "", 1)[0],
		.own_disk = source_of(r) || linked(f, dir).path,
		.foreign = r && !cstr_eq(r->disk->persistence->principal, VOLUME_PRINCIPAL),
	};
}

struct copy_list {
	const struct volume_files *files;
	volume_Report *report;
	pb_size_t cap;
};

static void add_copy(struct copy_list *l, volume_Copy copy)
{
	ARRAY_GROW_IN(l->files->arena, l->report->copies, l->report->copies_count, l->cap, 8);
	l->report->copies[l->report->copies_count++] = copy;
}

static void add_volumes(struct copy_list *l, const char *top, const char *prefix)
{
	for (char **dir = entries_of(l->files, top, prefix, SIZE_MAX); *dir; dir++)
		if (access(join(l->files, top, *dir), F_OK) == 0) /* its pool may not be mounted */
			add_copy(l, describe(l->files, *dir));
}

static void add_trash(struct copy_list *l, const char *slot)
{
	const struct volume_files *f = l->files;
	AUTO_BUF struct buf bytes = { .max = MIB };
	AUTO_FD int fd = open(join(f, slot, "about"), O_RDONLY | O_CLOEXEC);
	volume_Copy copy;
	if (read_whole(fd, &bytes) != 0 ||
	    pb_read(f->arena, volume_Copy_fields, buf_view(&bytes), &copy, NULL) != 0 ||
	    !copy.dir ||
	    access(join(f, slot, copy.stored ? VOLUME_STORED_COPY : "data"), F_OK) != 0)
		return;
	copy.trash = strrchr(slot, '/') + 1;
	add_copy(l, copy);
}

void volume_files_list(const struct volume_files *f, volume_Report *out)
{
	struct copy_list l = { f, out, 0 };
	struct statvfs disk = { 0 };
	(void)statvfs(f->agent->config.work_dir, &disk); /* then it has no room */
	*out = (volume_Report){ .free_bytes = (int64_t)(disk.f_bavail * disk.f_frsize),
				.total_bytes = (int64_t)(disk.f_blocks * disk.f_frsize) };
	out->copy_ids = entries_of(f, join(f, all_tops(f)[0], COPY_DIRS), "", SIZE_MAX);
	while (out->copy_ids[out->copy_ids_count])
		out->copy_ids_count++;
	for (char **top = all_tops(f); *top; top++) {
		add_volumes(&l, *top, VOLUME_DIR_NAMED);
		add_volumes(&l, *top, VOLUME_DIR_DOCKER);
		for (char **role = entries_of(f, *top, VOLUME_DIR_ROLES, SIZE_MAX); *role; role++)
			add_volumes(&l, *top, join(f, *role, ""));
		for (char **slot = entries_of(f, *top, VOLUME_DIR_TRASH, SIZE_MAX); *slot; slot++)
			add_trash(&l, join(f, *top, *slot));
	}
	for (char **dir = server_path_dirs(f->arena, all_tops(f)[0]); *dir; dir++)
		if (access(volume_files_path(f, *dir), F_OK) == 0) /* its disk may not be mounted */
			add_copy(&l, describe(f, *dir));
	for (const mesos_v1_Resource *r = f->resources; r && r < f->resources + f->resource_count;
	     r++)
		if (volume_files_mount(r) && r->disk->persistence)
			add_copy(&l, describe(f, volume_dir_of_resource(f->arena, r)));
}

/* ---- changes ---- */

static int move_durably(const struct volume_files *f, const char *from, const char *to,
			struct err *e)
{
	char *parent = dirname(arena_strdup(f->arena, to));
	if (node_mkdirs(parent, 0755, e) != 0)
		return e->code;
	if (rename(from, to) != 0 || file_sync_parent(to) != 0 || file_sync_parent(parent) != 0)
		return err_sys(e, "move '%s' to '%s'", from, to);
	return 0;
}

int volume_files_create(const struct volume_files *f, const char *dir, struct err *e)
{
	const char *path = volume_files_path(f, dir);
	if (node_mkdirs(path, 0755, e) != 0)
		return e->code;
	return file_sync_parent(path) != 0 ? err_sys(e, "create '%s'", path) : 0;
}

static volume_Copy describe_in_point(const struct volume_files *f, const char *dir, char *point)
{
	volume_Copy copy = describe(f, dir);
	copy.point = point;
	copy.real_path = path_of_job(f, dir);
	return copy;
}

static int make_slot(const struct volume_files *f, volume_Copy copy, char **out_slot, struct err *e)
{
	AUTO_BUF struct buf about = BUF_INIT;
	char id[37];
	copy.removed_us = loop_unix_us(f->agent->node.loop);
	rnd_uuid4(id);
	char *trash = join(f, top_of(f, copy.dir), VOLUME_DIR_TRASH);
	*out_slot = arena_printf(f->arena, "%s%.8s", trash, id);
	(void)mkdir(trash, 0700); /* usually there */
	if (mkdir(*out_slot, 0700) != 0)
		return err_sys(e, "create '%s'", *out_slot);
	if (pb_write(volume_Copy_fields, &copy, &about, e) != 0)
		return e->code;
	return file_write(join(f, *out_slot, "about"), 0600, buf_view(&about), e);
}

static int move_to_trash(const struct volume_files *f, const char *dir, bool even_empty,
			 char *point, struct err *e)
{
	struct stat st;
	char *path = volume_files_path(f, dir), *slot;
	if (volume_files_mount(volume_files_resource(f, dir)))
		return err_set(e, E_UNSUPPORTED, "'%s' is a whole disk, which has no trash", path);
	if ((!even_empty && rmdir(path) == 0) || (lstat(path, &st) != 0 && errno == ENOENT))
		return 0;
	if (make_slot(f, describe_in_point(f, dir, point), &slot, e) != 0 ||
	    move_durably(f, path, join(f, slot, "data"), e) != 0)
		return e->code;
	LOG(INFO, "volume moved to the trash", "volume=\"%s\" path=\"%s\"", dir, slot);
	return 0;
}

static int give_up(const struct volume_files *f, const char *dir, bool even_empty, struct err *e)
{
	return linked(f, dir).path ? server_path_forget(f->arena, all_tops(f)[0], dir, e)
				   : move_to_trash(f, dir, even_empty, NULL, e);
}

int volume_files_trash(const struct volume_files *f, const char *dir, struct err *e)
{
	return give_up(f, dir, false, e);
}

int volume_files_trash_even_empty(const struct volume_files *f, const char *dir, struct err *e)
{
	return give_up(f, dir, true, e);
}

int volume_files_trash_layer(const struct volume_files *f, const char *name, const char *generation,
			     const char *layer, struct err *e)
{
	const volume_Copy copy = { .dir = volume_dir_of_name(f->arena, name),
				   .of_layer = true,
				   .generation = (char *)generation };
	char *upper = join(f, layer, "upper"), *slot;
	if (node_mkdirs(top_of(f, copy.dir), 0755, e) != 0 || make_slot(f, copy, &slot, e) != 0)
		return e->code;
	if (move_durably(f, upper, join(f, slot, "data"), e) != 0) {
		if (access(upper, F_OK) == 0)
			gc_now(f->agent->gc, slot);
		return e->code;
	}
	/* Without it, the files only stay in the trash. */
	(void)rename(join(f, layer, LAYER_ABOUT), join(f, slot, LAYER_IN_TRASH));
	return 0;
}

char *volume_files_find_layer(const struct volume_files *f, const char *name,
			      const char *generation)
{
	volume_Report found = { 0 };
	struct copy_list l = { f, &found, 0 };
	const char *dir = volume_dir_of_name(f->arena, name);
	const char *top = volume_files_top(f->agent, f->arena, NULL);
	for (char **slot = entries_of(f, top, VOLUME_DIR_TRASH, SIZE_MAX); *slot; slot++)
		if (access(join(f, join(f, top, *slot), LAYER_IN_TRASH), F_OK) == 0)
			add_trash(&l, join(f, top, *slot));
	for (size_t i = 0; i < found.copies_count; i++)
		if (cstr_eq(found.copies[i].dir, dir) &&
		    cstr_eq(found.copies[i].generation, generation))
			return arena_printf(f->arena, "%s/" VOLUME_DIR_TRASH "%s", top,
					    found.copies[i].trash);
	return NULL;
}

int volume_files_return_layer(const struct volume_files *f, const char *slot, const char *layer,
			      struct err *e)
{
	if (move_durably(f, join(f, slot, "data"), join(f, layer, "upper"), e) != 0)
		return e->code;
	gc_now(f->agent->gc, slot);
	return 0;
}

/* Returns false if the files are still in their place, as on a full disk. */
static bool set_aside(const struct volume_files *f, const char *source)
{
	char id[37];
	rnd_uuid4(id);
	char *top = top_of(f, source), *removed = join(f, top, "removed");
	(void)mkdir(removed, 0700);
	if (rename(join(f, top, source), join(f, removed, id)) != 0)
		return false;
	gc_now(f->agent->gc, join(f, removed, id));
	return true;
}

static int delete_soon(const struct volume_files *f, const char *source, struct err *e)
{
	char *path = join(f, top_of(f, source), source);
	if (access(path, F_OK) != 0 || set_aside(f, source))
		return 0;
	if (unlink(join(f, path, "about")) != 0 && cstr_starts(source, VOLUME_DIR_TRASH))
		return err_sys(e, "remove '%s'", path);
	gc_now(f->agent->gc, path);
	return 0;
}

int volume_files_purge(const struct volume_files *f, const char *source, struct err *e)
{
	if (cstr_starts(source, VOLUME_DIR_TRASH))
		pool_unlink(volume_files_path(f, source));
	else if (!cstr_starts(source, VOLUME_DIR_INCOMING))
		return err_set(e, E_INVALID, "'%s' is not in the trash", source);
	return delete_soon(f, source, e);
}

void volume_files_expire_ready(const struct volume_files *f, const char *source)
{
	static const char *const names[] = { VOLUME_READY_FILES, VOLUME_TODAY_COPY };
	for (size_t i = 0; i < ARRAY_LEN(names); i++) {
		const char *ready = join(f, source, names[i]);
		struct stat st;
		if (stat(join(f, top_of(f, source), ready), &st) == 0 &&
		    llabs(loop_unix_us(f->agent->node.loop) - st.st_ctime * SEC) > HOUR)
			(void)set_aside(f, ready); /* or the next time */
	}
}

static int check_install(const struct volume_files *f, const volume_Ask *ask, size_t index,
			 struct err *e)
{
	const char *source = ask->sources[index], *dir = ask->dirs[index];
	const char *from = volume_files_path(f, source);
	if (access(from, F_OK) != 0)
		return err_sys(e, "find '%s'", from);
	if (volume_files_is_stored(f, source))
		return err_set(e, E_MALFORMED, "'%s' must be restored first", from);
	if (linked(f, dir).path && server_path_check(f->arena, linked(f, dir).path, e) != 0)
		return e->code;
	if (cstr_starts(dir, VOLUME_DIR_ROLES) && !ask->reserve_later &&
	    !volume_files_resource(f, dir))
		return err_set(e, E_CONFLICT,
			       "no disk space is reserved for the volume; try again");
	if (strcmp(top_of(f, source), top_of(f, dir)) != 0)
		return err_set(e, E_UNSUPPORTED, "'%s' is on another disk; export and import it",
			       from);
	return 0;
}

int volume_files_install(const struct volume_files *f, const volume_Ask *ask, struct err *e)
{
	char **sources = ask->sources, **dirs = ask->dirs;
	for (size_t i = 0; i < ask->dirs_count; i++)
		if (check_install(f, ask, i, e) != 0)
			return e->code;
	for (size_t i = 0; i < ask->dirs_count; i++)
		if (!cstr_eq(sources[i], dirs[i]) &&
		    move_to_trash(f, dirs[i], false, ask->point, e) != 0)
			return e->code;
	for (size_t i = 0; i < ask->dirs_count; i++) {
		if (!cstr_eq(sources[i], dirs[i]) &&
		    move_durably(f, volume_files_path(f, sources[i]), volume_files_path(f, dirs[i]),
				 e) != 0)
			return e->code;
		if (cstr_starts(sources[i], VOLUME_DIR_TRASH)) /* its slot is empty now */
			(void)volume_files_purge(f, sources[i], &(struct err){ 0 });
	}
	return 0;
}

/*
 * Whether the stage has VOLUME_SEEDED_DIR, and nothing else but the records that belong beside it.
 * In the volume of a single ./file, that is a file, which cannot be unwrapped.
 */
static bool is_wrapped(const struct volume_files *f, const char *stage, bool may_be_file)
{
	struct stat st;
	if (lstat(join(f, stage, VOLUME_SEEDED_DIR), &st) != 0 ||
	    !(S_ISDIR(st.st_mode) || (may_be_file && S_ISREG(st.st_mode))))
		return false;
	for (char **name = entries_of(f, stage, "", OWN_RECORDS_MAX); *name; name++)
		if (!cstr_eq(*name, VOLUME_SEEDED_DIR) && !cstr_starts(*name, VOLUME_OWN_PREFIX))
			return false;
	return true;
}

/* Removes the mark of an export from the stage, and returns its ledgers. */
static dcos_FileTree take_ledgers(const struct volume_files *f, const char *stage)
{
	AUTO_BUF struct buf text = { .max = MARK_BYTES_MAX };
	AUTO_FD int dir = open(stage, O_RDONLY | O_DIRECTORY | O_CLOEXEC), fd = -1;
	dcos_FileTree ledgers;
	if (data_dir_file(dir, VOLUME_UNWRAPPED, O_RDONLY, &fd, &(struct err){ 0 }) != 0 ||
	    read_whole(fd, &text) != 0 ||
	    pb_read(f->arena, dcos_FileTree_fields, buf_view(&text), &ledgers, NULL) != 0 ||
	    ledgers.entries_count > OWN_RECORDS_MAX)
		ledgers = (dcos_FileTree){ 0 };
	(void)unlinkat(dir, VOLUME_UNWRAPPED, 0); /* most archives have none */
	return ledgers;
}

static int put_ledgers(const struct volume_files *f, const char *stage,
		       const dcos_FileTree *ledgers, struct err *e)
{
	for (size_t i = 0; i < ledgers->entries_count; i++) {
		const dcos_FileEntry *one = &ledgers->entries[i];
		if (one->path && cstr_starts(one->path, VOLUME_LEDGER) && !strchr(one->path, '/') &&
		    file_write(join(f, stage, one->path), 0600, pb_bytes_view(one->data), e) != 0)
			return e->code;
	}
	return 0;
}

int volume_files_arrange(const struct volume_files *f, const volume_Ask *ask, struct err *e)
{
	if (ask->sources_count != 1 || !cstr_starts(ask->sources[0], VOLUME_DIR_INCOMING))
		return err_set(e, E_MALFORMED, "one stage must be named");
	const char *stage = volume_files_path(f, ask->sources[0]);
	const char *source = arena_printf(f->arena, "%s.aside", ask->sources[0]);
	const char *aside = arena_printf(f->arena, "%s.aside", stage);
	const bool wraps = ask->verb == volume_Ask_Verb_WRAP;
	const bool is_done = wraps == (!ask->force && is_wrapped(f, stage, wraps));
	const dcos_FileTree ledgers = take_ledgers(f, stage);
	if (is_done)
		return 0;
	if (move_durably(f, stage, aside, e) != 0)
		return e->code;
	if (wraps)
		return move_durably(f, aside, join(f, stage, VOLUME_SEEDED_DIR), e) != 0
			       ? e->code
			       : put_ledgers(f, stage, &ledgers, e);
	return move_durably(f, join(f, aside, VOLUME_SEEDED_DIR), stage, e) != 0
		       ? e->code
		       : delete_soon(f, source, e);
}

/* The links come first, as the pool deletes the entries of a subvolume that have none. */
static int keep_snapshot(const struct volume_files *f, const volume_Ask *ask, struct err *e)
{
	const char *name = ask->instant->name;
	struct pool_place at;
	if (!name || strchr(name, '/') || ask->dirs_count == 0 ||
	    !pool_find(f->arena, volume_files_path(f, ask->dirs[0]), ask->dirs[0], &at))
		return err_set(e, E_MALFORMED, "the volumes have no such snapshot");
	pool_name_subvolume(f->arena, &at);
	char **slots = arena_array(f->arena, char *, ask->dirs_count + 1);
	int rc = 0;
	for (size_t i = 0; rc == 0 && i < ask->dirs_count; i++) {
		rc = make_slot(f, describe_in_point(f, ask->dirs[i], ask->point), &slots[i], e);
		if (rc == 0)
			rc = pool_link(&at, ask->dirs[i], join(f, slots[i], "data"), e);
	}
	if (rc == 0 && (file_sync_parent(slots[0]) != 0 ||
			rename(join(f, at.top, name), join(f, at.top, at.subvolume)) != 0))
		rc = err_sys(e, "keep the snapshot '%s'", name);
	for (; rc != 0 && *slots; slots++)
		pool_unlink(join(f, *slots, "data"));
	return rc;
}

int volume_files_keep(const struct volume_files *f, const volume_Ask *ask, struct err *e)
{
	if (ask->instant)
		return keep_snapshot(f, ask, e);
	for (size_t i = 0; i < ask->dirs_count; i++) {
		char *slot;
		if (i >= ask->sources_count || !cstr_starts(ask->sources[i], VOLUME_DIR_INCOMING))
			return err_set(e, E_MALFORMED, "each volume needs one staged copy");
		const char *stage = volume_files_path(f, ask->sources[i]);
		volume_Copy copy = describe_in_point(f, ask->dirs[i], ask->point);
		copy.stored = ask->stored;
		copy.used_bytes = ask->bytes;
		if (make_slot(f, copy, &slot, e) != 0 ||
		    move_durably(f, copy.stored ? join(f, stage, VOLUME_STORED_COPY) : stage,
				 join(f, slot, copy.stored ? VOLUME_STORED_COPY : "data"), e) != 0)
			return e->code;
	}
	return 0;
}

void volume_files_sweep(const struct volume_files *f)
{
	for (char **top = all_tops(f); *top; top++)
		for (char **stage = entries_of(f, *top, VOLUME_DIR_INCOMING, SIZE_MAX); *stage;
		     stage++)
			if (!cstr_eq(*stage, SNAPSHOTS_OF_TREES))
				gc_now(f->agent->gc, join(f, *top, *stage));
}

/* ---- second copies ---- */

static char *staged_path(const struct volume_files *f, const volume_Ask *ask, const char *stage,
			 const char *dir)
{
	const struct copy_dir d = copy_dir_at(f->arena, all_tops(f)[0], ask->copy_id);
	return copy_dir_path(&d, stage, pool_entry(f->arena, dir));
}

int volume_files_swap(const struct volume_files *f, const volume_Ask *ask, struct err *e)
{
	for (size_t i = 0; i < ask->dirs_count; i++) {
		const char *staged = staged_path(f, ask, COPY_CONVERTED, ask->dirs[i]);
		const char *path = volume_files_path(f, ask->dirs[i]);
		if (syscall(SYS_renameat2, AT_FDCWD, staged, AT_FDCWD, path, RENAME_EXCHANGE) !=
			    0 ||
		    file_sync_parent(path) != 0 || file_sync_parent(staged) != 0)
			return err_sys(e, "exchange '%s' and '%s'", staged, path);
	}
	return 0;
}

int volume_files_adopt(const struct volume_files *f, const volume_Ask *ask, struct err *e)
{
	for (size_t i = 0; i < ask->dirs_count; i++) {
		const char *staged = staged_path(f, ask, COPY_PROMOTED, ask->dirs[i]);
		const char *path = volume_files_path(f, ask->dirs[i]);
		struct stat st;
		const bool is_adopted = lstat(staged, &st) != 0 && errno == ENOENT;
		if (!is_adopted && (volume_files_trash(f, ask->dirs[i], e) != 0 ||
				    move_durably(f, staged, path, e) != 0))
			return e->code;
		if (access(path, F_OK) != 0)
			return err_sys(e, "find '%s'", path);
	}
	return 0;
}

int volume_files_drop(const struct volume_files *f, const volume_Ask *ask, struct err *e)
{
	const struct copy_dir d = copy_dir_at(f->arena, all_tops(f)[0], ask->copy_id);
	copy_dir_unlink_pools(&d);
	return delete_soon(f, join(f, COPY_DIRS, ask->copy_id), e);
}
