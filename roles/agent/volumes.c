/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Files of persistent volumes, in Mesos' layout: WORK_DIR/volumes/roles/ROLE/ID, or the same path
 * below the root of a PATH disk. A MOUNT disk is itself one volume. A destroyed volume goes to the
 * trash (volume_files.h) if it is an app's, and is otherwise renamed away and deleted by gc.c.
 * Containers get volumes as private mounts or, without isolation, as
 * symlinks; neither is followed when a sandbox is deleted (MESOS-8830).
 */
#include "roles/agent/operations.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <sys/stat.h>

#include "roles/runtime/command.h"
#include "roles/agent/gc.h"
#include "roles/agent/sandbox.h"
#include "roles/agent/volume_files.h"

#define REMOVED_PREFIX ".removed-"           /* on a MOUNT disk */

/* ---- paths ---- */

static const mesos_v1_Resource_DiskInfo_Source *source_of(const mesos_v1_Resource *r) { return r->disk ? r->disk->source : NULL; }

/* Returns the directory "volumes" of the resource's disk (heap). */
static char *base_of(const struct agent *a, const mesos_v1_Resource *r)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	return xstrdup(volume_files_top(a, &arena, r));
}

static bool is_of_app(const mesos_v1_Resource *volume) { return cstr_eq(volume->disk->persistence->principal, VOLUME_PRINCIPAL); }

/* The resource of a named volume only holds its space. Its files come and go by volume.Ask. */
static bool is_named(const mesos_v1_Resource *volume)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	return cstr_starts(volume_dir_of_resource(&arena, volume), VOLUME_DIR_NAMED);
}

static bool names_a_directory(const char *name)
{
	return name[0] && strcmp(name, ".") != 0 && strcmp(name, "..") != 0 && !strchr(name, '/') && strlen(name) <= 255;
}

int volumes_path(const struct agent *a, const mesos_v1_Resource *volume, char **out, struct err *e)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	pb_size_t count;
	const mesos_v1_Resource_ReservationInfo *all =
		resource_set_reservations(&arena, volume, &count);
	const char *id = volume->disk && volume->disk->persistence ? volume->disk->persistence->id : "";
	char *role = arena_strdup(&arena, count > 0 ? all[count - 1].role : "");
	for (char *p = role; *p; p++)
		*p = *p == '/' ? ' ' : *p;
	if (!names_a_directory(id) || !names_a_directory(role))
		return err_set(e, E_INVALID,
			       "volume '%s' of role '%s': the id or the role is not a valid "
			       "directory name",
			       id, role);
	if (is_named(volume))
		return err_set(e, E_DENIED, "the volumes of role '%s' are mounted by their names", role);
	AUTO_FREE char *base = base_of(a, volume);
	*out = volume_files_mount(volume) ? xstrdup(volume_files_mount(volume)) : xasprintf("%s/roles/%s/%s", base, role, id);
	return 0;
}

char *volumes_of_disk(const struct agent *a, const mesos_v1_Resource *disk)
{
	if (!source_of(disk))
		return NULL;
	if (volume_files_mount(disk))
		return xstrdup(volume_files_mount(disk));
	char *dir = base_of(a, disk);
	(void)node_mkdirs(dir, 0755, &(struct err){ 0 });      /* if it fails, so does each volume */
	return dir;
}

int volumes_make(const struct agent *a, const mesos_v1_Resource *volume, struct err *e)
{
	AUTO_FREE char *path = NULL;
	if (is_named(volume))
		return 0;
	int rc = volumes_path(a, volume, &path, e);
	return rc != 0 ? rc : node_mkdirs(path, 0755, e);
}

static int check_present(const char *path, struct err *e)
{
	if (access(path, F_OK) == 0)
		return 0;
	return err_set(e, E_NOTFOUND, "the volume '%s' is missing; mount its disk, restore it with `dcos backup restore`, "
		       "or give it up with `dcos volume remove`", path);
}

int volumes_check(const struct agent *a, const mesos_v1_Resource *volume, struct err *e)
{
	AUTO_FREE char *path = NULL;
	if (!is_of_app(volume) || is_named(volume))
		return volumes_make(a, volume, e);
	return volumes_path(a, volume, &path, e) != 0 ? e->code : check_present(path, e);
}

/* ---- removing ---- */

static char *unique_name(const char *dir, const char *prefix)
{
	char id[37];
	rnd_uuid4(id);
	return xasprintf("%s/%s%s", dir, prefix, id);
}

/* Moves the contents of a MOUNT disk into the new directory `to` on the same disk. */
static int empty_mount(const char *root, const char *to, struct err *e)
{
	struct dirent *de;
	int rc = 0;
	if (mkdir(to, 0700) != 0)
		return err_sys(e, "create '%s'", to);
	DIR *d = opendir(root);
	if (!d)
		return err_sys(e, "read '%s'", root);
	while (rc == 0 && (de = readdir(d))) {
		const char *n = de->d_name;
		AUTO_FREE char *target = xasprintf("%s/%s", to, n);
		if (strcmp(n, ".") == 0 || strcmp(n, "..") == 0 || strcmp(n, "lost+found") == 0 ||
		    strncmp(n, REMOVED_PREFIX, strlen(REMOVED_PREFIX)) == 0)
			continue;
		if (renameat(dirfd(d), n, AT_FDCWD, target) != 0)
			rc = err_sys(e, "move '%s' out of '%s'", n, root);
	}
	(void)closedir(d);
	return rc;
}

static int move_aside(const char *base, const char *path, char **out, struct err *e)
{
	AUTO_FREE char *dir = xasprintf("%s/removed", base);
	int rc = node_mkdirs(dir, 0700, e);
	if (rc != 0)
		return rc;
	*out = unique_name(dir, "");
	return rename(path, *out) != 0 && errno != ENOENT ? err_sys(e, "move '%s' away", path) : 0;
}

/* Recreates an empty volume with its previous owner; a task may already be waiting for it. */
static int make_again(const char *path, const struct stat *before, struct err *e)
{
	int rc = node_mkdirs(path, 0755, e);
	if (rc == 0 && geteuid() == 0 && chown(path, before->st_uid, before->st_gid) != 0)
		rc = err_sys(e, "change the owner of volume '%s' to user %u", path, (unsigned)before->st_uid);
	return rc;
}

int volumes_remove(struct agent *a, const mesos_v1_Resource *volume, bool again, struct err *e)
{
	struct stat before = { 0 };
	AUTO_FREE char *path = NULL;
	AUTO_FREE char *aside = NULL;
	AUTO_FREE char *base = base_of(a, volume);
	if (is_named(volume))
		return 0;
	int rc = volumes_path(a, volume, &path, e);
	if (rc != 0)
		return rc;
	(void)stat(path, &before);      /* if missing, root owns the new one */
	if (volume_files_mount(volume)) {
		aside = unique_name(path, REMOVED_PREFIX);
		rc = empty_mount(path, aside, e);
	} else {
		AUTO_ARENA struct arena arena = ARENA_INIT;
		struct volume_files files = { a, &arena, volume, 1, NULL };
		rc = is_of_app(volume) ? volume_files_trash(&files, volume_dir_of_resource(&arena, volume), e)
				       : move_aside(base, path, &aside, e);
		if (rc == 0 && again)
			rc = make_again(path, &before, e);
	}
	if (aside)
		gc_now(a->gc, aside);
	return rc;
}

static void sweep(struct agent *a, const char *dir, const char *prefix)
{
	DIR *d = opendir(dir);
	struct dirent *de;
	while (d && (de = readdir(d))) {
		AUTO_FREE char *path = xasprintf("%s/%s", dir, de->d_name);
		if (strcmp(de->d_name, ".") != 0 && strcmp(de->d_name, "..") != 0 && strncmp(de->d_name, prefix, strlen(prefix)) == 0)
			gc_now(a->gc, path);
	}
	if (d)
		(void)closedir(d);
}

void volumes_sweep(struct agent *a)
{
	const mesos_v1_Resource none = mesos_v1_Resource_init_zero;
	for (size_t i = 0; i <= a->info.resources_count; i++) {
		const mesos_v1_Resource *r = i < a->info.resources_count ? &a->info.resources[i] : &none;
		AUTO_FREE char *base = base_of(a, r);
		AUTO_FREE char *removed = xasprintf("%s/removed", base);
		if (volume_files_mount(r))
			sweep(a, volume_files_mount(r), REMOVED_PREFIX);
		else if (source_of(r) || r == &none)
			sweep(a, removed, "");
	}
}

/* ---- in containers ---- */

static bool used_by_others(const struct container *c, const char *id)
{
	map_each(&c->agent->by_container, row) {
		const struct container *other = row->value;
		for (size_t i = 0; other != c && !other->terminal && i < other->info->resources_count; i++) {
			const mesos_v1_Resource_DiskInfo *d = other->info->resources[i].disk;
			if (d && d->persistence && strcmp(d->persistence->id, id) == 0)
				return true;
		}
	}
	return false;
}

/*
 * Gives the volume's directory (not its files) to the sandbox's owner, as Mesos does.
 * For an image's users the container does this (give_mounts in container.c).
 */
static int give_to_user(const struct container *c, const char *path, struct err *e)
{
	struct stat st;
	bool docker;
	if (command_image(c->info, &docker))
		return 0;
	if (stat(c->sandbox, &st) != 0)
		return err_sys(e, "stat '%s'", c->sandbox);
	if (geteuid() != 0 || st.st_uid == 0)
		return 0;
	return chown(path, st.st_uid, st.st_gid) != 0
		       ? err_sys(e, "change the owner of volume '%s' to user %u", path,
				 (unsigned)st.st_uid)
		       : 0;
}

/* Symlinks the volume into the sandbox, since nothing can be mounted without isolation. */
static int link_volume(const struct container *c, const char *path, const char *inside, struct err *e)
{
	AUTO_FREE char *at = xasprintf("%s/%s", c->sandbox, inside);
	AUTO_FREE char *copy = xstrdup(at);
	if (inside[0] == '/')
		return err_set(e, E_UNSUPPORTED, "container path '%s' of a volume must be relative on an agent without isolation", inside);
	int rc = node_mkdirs(dirname(copy), 0755, e);
	if (rc == 0 && symlink(path, at) != 0)
		rc = err_sys(e, "create symlink '%s'", at);
	return rc;
}

static int mount_volume(struct container *c, const mesos_v1_Resource *volume, dcos_ContainerSpec *s, struct err *e)
{
	const mesos_v1_Volume *v = volume->disk->volume;
	const char *inside = v ? v->container_path : NULL;
	AUTO_FREE char *path = NULL;
	if (!inside || !inside[0] || strstr(inside, ".."))
		return err_set(e, E_INVALID, "container path '%s' of a volume leaves the sandbox", inside ? inside : "");
	int rc = volumes_path(c->agent, volume, &path, e);
	if (rc == 0)
		rc = volumes_check(c->agent, volume, e);
	if (rc == 0 && !(volume->shared && used_by_others(c, volume->disk->persistence->id)))
		rc = give_to_user(c, path, e);
	if (rc != 0 || !s->cgroup)
		return rc != 0 ? rc : link_volume(c, path, inside, e);
	s->mounts[s->mounts_count++] = (dcos_ContainerMount){
		.source = arena_strdup(&c->spec_arena, path), .has_read_only = true, .read_only = v->mode == mesos_v1_Volume_Mode_RO,
		.has_fill = true, .fill = s->layers_count > 0, .has_give = true, .give = s->layers_count > 0,
		.target = inside[0] == '/' ? arena_strdup(&c->spec_arena, inside) : arena_printf(&c->spec_arena, "%s/%s", s->sandbox_in, inside),
	};
	return inside[0] == '/' ? 0 : sandbox_make_dir(c, inside, e);
}

int volumes_find_named(struct container *c, const dcos_ContainerSpec *s, const char *name, dcos_ContainerMount *out, struct err *e)
{
	struct volume_files files = { .agent = c->agent, .arena = &c->spec_arena };
	struct stat st;
	if (volume_check_name(name, e) != 0)
		return e->code;
	if (!s->cgroup)
		return err_set(e, E_UNSUPPORTED, "the volume %s needs an agent that runs as root", name);
	out->source = volume_files_path(&files, volume_dir_of_name(files.arena, name));
	out->has_fill = out->has_give = out->fill = out->give = s->layers_count > 0;
	if (stat(out->source, &st) != 0)
		return check_present(out->source, e);
	return st.st_uid == 0 ? give_to_user(c, out->source, e) : 0;
}

/* For a host path, dcos_no_copy says that nothing is to be put in its place. */
static int check_host_paths(const struct container *c, struct err *e)
{
	const mesos_v1_ContainerInfo *info = c->info->container;
	for (size_t i = 0; i < info->volumes_count; i++) {
		const mesos_v1_Volume *v = &info->volumes[i];
		if (v->host_path && v->dcos_no_copy && access(v->host_path, F_OK) != 0)
			return err_set(e, E_NOTFOUND, "the node %s has no %s; create it there, or name the node that "
				       "has it in a constraint", c->agent->node.hostname, v->host_path);
	}
	return 0;
}

int volumes_make_missing(struct container *c, const dcos_ContainerSpec *s, struct err *e)
{
	struct volume_files files = { .agent = c->agent, .arena = &c->spec_arena };
	/* External volumes are there, and a look at one whose server is dead would hang the agent. */
	const char *external = arena_printf(files.arena, "%s/external/", c->agent->config.work_dir);
	int rc = check_host_paths(c, e);
	map_each(&c->agent->expected_volumes, row)
		if (rc == 0 && volume_is_used_by(row->key, c->info))
			rc = check_present(volume_files_path(&files, row->key), e);
	for (size_t i = 0; i < s->mounts_count && rc == 0; i++) {
		const dcos_ContainerMount *m = &s->mounts[i];
		if (m->source && !m->within && m->layers_count == 0 && !cstr_starts(m->source, external) &&
		    access(m->source, F_OK) != 0 && errno == ENOENT)
			rc = node_mkdirs(m->source, 0755, e);
	}
	return rc;
}

bool volumes_leads_to(const char *path, const char *place, struct str *out_rest)
{
	struct str rest = str_of(path), way = str_of(place);
	while (way.p) {
		struct str step = str_cut(&way, '/');
		if (step.len == 0 || str_eq_c(step, "."))
			continue;
		struct str part = STR("");
		while (rest.p && (part.len == 0 || str_eq_c(part, ".")))
			part = str_cut(&rest, '/');
		if (!str_eq(part, step))
			return false;
	}
	while (rest.p && rest.len > 0 && rest.p[0] == '/')
		rest = str_from(rest, 1);
	*out_rest = rest.len > 0 ? rest : STR(".");
	return true;
}

void volumes_follow(struct arena *a, const dcos_ContainerSpec *s, const char *path, dcos_ContainerMount *out)
{
	size_t length = strlen(s->sandbox_in), longest = 0;
	for (size_t i = 0; i < s->mounts_count; i++) {
		const dcos_ContainerMount *m = &s->mounts[i];
		const char *place = cstr_starts(m->target, s->sandbox_in) && m->target[length] == '/' ? m->target + length : NULL;
		struct str rest;
		if (!place || !m->source || m->layers_count > 0 || strlen(place) < longest || !volumes_leads_to(path, place, &rest))
			continue;
		longest = strlen(place);
		*out = *m;
		out->within = m->within ? m->within : m->source;
		out->source = m->within ? arena_printf(a, "%s/" STR_FMT, m->source, STR_ARG(rest)) : arena_str(a, rest);
	}
}

int volumes_mount(struct container *c, dcos_ContainerSpec *s, struct err *e)
{
	int rc = 0;
	for (size_t i = 0; i < c->info->resources_count && rc == 0; i++) {
		const mesos_v1_Resource *r = &c->info->resources[i];
		if (r->disk && r->disk->persistence)
			rc = mount_volume(c, r, s, e);
	}
	return rc;
}
