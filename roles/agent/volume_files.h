/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The directories of all volumes on this agent, and their trash. The work directory and each PATH
 * disk have a directory "volumes", so that a volume changes its place by a rename:
 *
 *   cluster/ named/ roles/    volumes, see roles/data/volume_names.h
 *   trash/ID/data, about      a removed or replaced volume, and its volume.Copy
 *            copy             or a stored copy, mostly a restore point
 *            ready, today     what a rollback to that point has prepared
 *            layer            with a container's files: their volume.Layer
 *   incoming/SESSION          a copier's stage
 *   pools/ copies/            of protected volumes, see copier/pool.h and copier/copy_dir.h
 *   paths/ tops/              links for volumes that are a path of the server, see server_path.h
 *   removed/                  what is being deleted
 */
#pragma once

#include "proto/volume.pb.h"
#include "roles/agent/agent.h"
#include "roles/data/volume_names.h"

#define LAYER_ABOUT    "about" /* a volume.Layer, in the layer's directory */
#define LAYER_IN_TRASH "layer" /* the same file, beside the layer's files in the trash */

/* A view of the agent's disks for one task; it lives as long as its arena. */
struct volume_files {
	struct agent *agent;
	struct arena *arena;
	const mesos_v1_Resource *resources; /* the agent's, including its persistent volumes */
	pb_size_t resource_count;
	const volume_Ask *ask; /* for its server_paths; may be NULL */
};

/* The directory "volumes" of the disk that a resource is on; r NULL: of the work directory. */
char *volume_files_top(const struct agent *a, struct arena *arena, const mesos_v1_Resource *r);
/* The root of a MOUNT disk, which is itself the volume; NULL for other resources and for NULL. */
const char *volume_files_mount(const mesos_v1_Resource *r);
/* The Mesos resource of a volume, or NULL. */
const mesos_v1_Resource *volume_files_resource(const struct volume_files *f, const char *dir);
/* Where the files of a dir, "trash/ID" or "incoming/SESSION" are or would be. */
char *volume_files_path(const struct volume_files *f, const char *source);
bool volume_files_is_stored(const struct volume_files *f,
			    const char *source); /* as in volume.Copy */
void volume_files_list(const struct volume_files *f, volume_Report *out);

/* The directory "volumes" from which a rename can replace the files of `source`. */
char *volume_files_top_of(const struct volume_files *f, const char *source);

int volume_files_create(const struct volume_files *f, const char *dir, struct err *e);
/* An empty or missing directory leaves nothing in the trash. A path of the server keeps its files. */
int volume_files_trash(const struct volume_files *f, const char *dir, struct err *e);
int volume_files_trash_even_empty(const struct volume_files *f, const char *dir, struct err *e);
/*
 * Moves the files of `layer`, a directory of kept_layers.h, to the trash, as the named volume `name`.
 * With a generation, volume_files_find_layer returns their directory there; else NULL.
 */
int volume_files_trash_layer(const struct volume_files *f, const char *name, const char *generation,
			     const char *layer, struct err *e);
char *volume_files_find_layer(const struct volume_files *f, const char *name,
			      const char *generation);
int volume_files_return_layer(const struct volume_files *f, const char *slot, const char *layer,
			      struct err *e);
/*
 * Puts each source in the place of its dir, whose files go to the trash. All old ones go first: after
 * a crash some may be missing, but no task finds a mix of old and new.
 */
int volume_files_install(const struct volume_files *f, const volume_Ask *ask, struct err *e);
/* Serves WRAP and UNWRAP. */
int volume_files_arrange(const struct volume_files *f, const volume_Ask *ask, struct err *e);
/* Serves KEEP. */
int volume_files_keep(const struct volume_files *f, const volume_Ask *ask, struct err *e);
/* Deletes "trash/ID" or "incoming/SESSION" in the background. */
int volume_files_purge(const struct volume_files *f, const char *source, struct err *e);
/* Deletes the ready files of "trash/ID" that no rollback has come for. */
void volume_files_expire_ready(const struct volume_files *f, const char *source);
/* These three serve the verbs of the same names. After a crash, ADOPT can be repeated. */
int volume_files_swap(const struct volume_files *f, const volume_Ask *ask, struct err *e);
int volume_files_adopt(const struct volume_files *f, const volume_Ask *ask, struct err *e);
int volume_files_drop(const struct volume_files *f, const volume_Ask *ask, struct err *e);
/* At startup: deletes the stages of an earlier process. */
void volume_files_sweep(const struct volume_files *f);
