/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/heritage.h"

#include <dirent.h>
#include <libgen.h>

#include "roles/agent/from_image.h"
#include "roles/agent/operations.h"
#include "roles/agent/sandbox.h"
#include "roles/agent/volume_files.h"
#include "roles/data/kept_files.h"
#include "roles/runtime/container/merge.h"
#include "roles/runtime/container/paths.h"

static char *volume_of(const dcos_ContainerMount *m)
{
	char *top = m->within ? m->within : m->source;
	return top && strstr(top, "/volumes/" VOLUME_DIR_NAMED) ? top : NULL;
}

/* The files of ./data could be a developer's database, or new code, so nothing is mixed with them. */
static bool may_inherit(const dcos_ContainerMount *m, const volume_Layer *predecessor)
{
	for (size_t i = 0; i < predecessor->mounts_count; i++)
		if (cstr_eq(predecessor->mounts[i], m->target))
			return false;
	return volume_of(m) && !m->read_only && (!m->files || merge_is_bare(m->files));
}

static bool has_entries(const char *top, const char *path)
{
	AUTO_FD int top_fd = open(top, O_PATH | O_DIRECTORY | O_CLOEXEC);
	AUTO_FD int fd = paths_open(top_fd, path, O_RDONLY | O_DIRECTORY);
	DIR *d = fd >= 0 ? fdopendir(MOVE_FD(fd)) : NULL;
	int count = 0;
	while (d && count <= 2 && readdir(d))
		count++;
	if (d)
		(void)closedir(d);
	return count > 2; /* beside . and .. */
}

static bool offer(dcos_ContainerMount *m, char *top, char *path)
{
	if (!has_entries(top, path))
		return false;
	m->heritage = top;
	m->heritage_path = path;
	return true;
}

/* The innermost volume that the directory lies in, and the way from its mount point. */
static const dcos_ContainerMount *find_outer(const dcos_ContainerSpec *s,
					     const dcos_ContainerMount *m, const char *directory,
					     struct str *out_rest)
{
	const dcos_ContainerMount *outer = NULL;
	for (const dcos_ContainerMount *o = s->mounts; o < s->mounts + s->mounts_count; o++) {
		struct str rest;
		if (o != m && (!outer || strlen(o->target) > strlen(outer->target)) &&
		    volumes_leads_to(directory, o->target, &rest)) {
			outer = o;
			*out_rest = rest;
		}
	}
	return outer && outer->fill && volume_of(outer) ? outer : NULL;
}

/* A volume has all the files, so those that were deleted must not return from the image. */
static void offer_from_volumes(struct container *c, const char *app, dcos_ContainerMount *m,
			       const char *directory)
{
	struct arena *a = &c->spec_arena;
	const struct volume_files files = { .agent = c->agent, .arena = a };
	char *of_image = volume_files_path(
		&files, volume_dir_of_name(a, arena_printf(a, "%s" IMAGE_VOLUME_ENDING, app)));
	struct str rest;
	const dcos_ContainerMount *outer = find_outer(c->spec, m, directory, &rest);
	if (cstr_eq(volume_of(m), of_image))
		return;
	if (offer(m, of_image, from_image_flat_name(a, directory)) ||
	    (outer && offer(m, volume_of(outer),
			    arena_printf(a, "%s/" STR_FMT, outer->within ? outer->source : ".",
					 STR_ARG(rest)))))
		m->fill &= !cstr_eq(directory, m->target);
}

void heritage_offer(struct container *c, const volume_Layer *predecessor)
{
	struct arena *a = &c->spec_arena;
	AUTO_FREE char *writable = sandbox_writable(c->agent, predecessor->id);
	char *upper = arena_printf(a, "%s/upper", writable);
	for (size_t i = 0; i < c->spec->mounts_count; i++) {
		dcos_ContainerMount *m = &c->spec->mounts[i];
		char *directory = arena_strdup(a, m->target);
		if (str_ends(str_of(directory), STR(KEPT_SQLITE_ENDING)))
			directory = dirname(directory);
		if (may_inherit(m, predecessor) && !offer(m, upper, directory))
			offer_from_volumes(c, predecessor->app, m, directory);
	}
}
