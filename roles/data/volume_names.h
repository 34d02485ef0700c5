/* SPDX-License-Identifier: Apache-2.0 */
/*
 * How volumes are named, for masters and agents. Pure.
 *
 *   kind    name             dir, below an agent's directory "volumes"
 *   NAMED   /shop/uploads    cluster/shop+uploads
 *   APP     /shop/db:data    roles/ROLE/shop_db#data#RESERVATION
 *   DOCKER  /shop/db:rows    named/rows
 */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"
#include "proto/mesos.pb.h"

#define VOLUME_PROVIDER      "dcos"          /* of an external volume that is a named one */
#define VOLUME_PRINCIPAL     "dcos_marathon" /* of the persistent volumes of apps */
#define VOLUME_ROLE          "dcos_volumes"  /* of the persistent volumes that named ones have */
#define VOLUME_DUMP_LABEL    "DCOS_DUMP"     /* a shell command that prints the app's data */
#define VOLUME_RESTORE_LABEL "DCOS_DUMP_RESTORE" /* one that reads them */
#define IMAGE_VOLUME_ENDING                                                                        \
	".image" /* after an app's id, it names the volume for its image's VOLUMEs */
#define VOLUME_TRASH_US WEEK
#define VOLUME_LEASE_US (20 * SEC) /* see roles/master/storage/lessor.c */

/* The volume of a ./directory has the services' files below this, and its own records beside it. */
#define VOLUME_SEEDED_DIR "files"
#define VOLUME_OWN_PREFIX ".dcos-" /* of those records */
#define VOLUME_LEDGER                                                                              \
	VOLUME_OWN_PREFIX "files-" /* and a hash; see roles/runtime/container/merge.h */
/*
 * A file of an export: a dcos.FileTree with the ledgers that list shipped files. Without those, it is
 * there only if the only other entry is called VOLUME_SEEDED_DIR.
 */
#define VOLUME_UNWRAPPED ".dcos_unwrapped"

#define VOLUME_DIR_NAMED    "cluster/"
#define VOLUME_DIR_DOCKER   "named/"
#define VOLUME_DIR_ROLES    "roles/"
#define VOLUME_DIR_TRASH    "trash/"
#define VOLUME_DIR_INCOMING "incoming/"

/* The volumes that a definition mounts by name. */
struct volume_mounts {
	struct volume_mount {
		char *name, *dir;
	} * rows;
	size_t count;
};

/* Checks the name of a named volume. E_INVALID. */
int volume_check_name(const char *name, struct err *e);
/* Whether the volume is in the app's group, or in one above it other than the root. */
bool volume_is_open_to(const char *name, const char *app);
/* Whether the volume, or its app, is this group or below it. */
bool volume_is_within(const char *name, const char *group);
/* Whether the volume or app lies in this group itself, and not in one below. */
bool volume_is_in(const char *name, const char *group);
/*
 * The projects that a volume belongs to, with a final NULL: the groups of the apps that use it, and
 * then the one in which its name lies. The first one counts as its writer. The root is no project.
 */
char **volume_projects(struct arena *a, const char *name, char *const *users, size_t count);
bool volume_projects_have(char *const *projects, const char *project);
/* The app or name whose permissions apply to a volume; "/" if it has none. */
char *volume_owner(struct arena *a, const char *name);

char *volume_dir_of_name(struct arena *a, const char *name);
char *volume_dir_of_id(struct arena *a, const char *role, const char *persistence_id);
char *volume_dir_of_resource(struct arena *a, const mesos_v1_Resource *r); /* NULL: not a volume */
/* The name of the named volume that `v` mounts, or NULL. */
const char *volume_name_of_mount(const mesos_v1_Volume *v);
/* The dir of the named Docker volume in this parameter, or NULL. */
char *volume_dir_of_parameter(struct arena *a, const char *key, const char *value);
/* Whether `dir` is one of the five kinds of VOLUME_DIR_…, and stays below it. */
bool volume_dir_is_valid(const char *dir);
/* A name for a volume of which only the dir is known. */
char *volume_name_of_dir(struct arena *a, const char *dir);

struct app_volume {
	char *role, *id, *app, *path, *reservation; /* id: the persistence id */
};
/* Splits the dir of an APP volume. Returns false for any other dir. */
bool volume_dir_split(struct arena *a, const char *dir, struct app_volume *out);

const char **volume_dirs_of_task(struct arena *a,
				 const mesos_v1_TaskInfo *task); /* ends with NULL */
bool volume_is_used_by(const char *dir, const mesos_v1_TaskInfo *task);
/* The room that protected files of this size take on btrfs, with what is kept spare. */
int64_t volume_pool_bytes(int64_t bytes);

/* Whether `name` is the id of a backup, such as 20260131T030000Z. */
bool volume_is_backup_id(const char *name);
#define BACKUP_MANIFEST_FILE "backup.json"
#define BACKUP_OFF_SITE_FILE "off-site.json"
#define BACKUP_STATE_FILE    "cluster.backup"
#define BACKUP_COPY_ENDING                                                                         \
	".copy" /* of a directory with a stored copy; see roles/trees/block_index.h */
#define BACKUP_IMAGES_COPY  "images" BACKUP_COPY_ENDING
#define VOLUME_STORED_COPY  "copy"  /* the same, in a stage or in the trash */
#define VOLUME_READY_FILES  "ready" /* in the trash: that copy, restored ahead of time */
#define VOLUME_TODAY_COPY   "today" /* likewise: the volume as a stored copy; see copier/patch.c */
#define STORED_COPIES_LEVEL 8
#define STORED_COPIES_NAME  "backups and restore points that share their blocks"
