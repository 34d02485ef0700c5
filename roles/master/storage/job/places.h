/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The projects' lists of data, as backups and restores use them. Each place is saved, or gets a reason.
 *
 * A job treats a path of a server as a volume with `server_path`, under the name that `dcos volume
 * create --path` would give it. The leader has no record of that volume. So it always goes with its
 * anchor, whose lock pauses and stops the services, and whose home is the path's node.
 *
 * A project that is down has no list. Its paths are "resting": earlier backups name them, and they
 * are saved and kept for as long as their anchor exists.
 */
#pragma once

#include "roles/master/storage/job/shelf.h"

struct saved_backups;

int places_list(struct volume_job *j, volume_Places *out);
job_fn places_skip;

/* ---- backups ---- */

bool places_have_paths(volume_Places list); /* that are not skipped */
/* The paths that the store can take, and a backup in the format of 0.6.0 never. The others get a reason. */
struct volume_list places_find_paths(const struct shelf *store, volume_Places list, bool is_plain);
/* Adds the resting paths that were in the last backup. One that cannot be read is no fault. */
void places_add_resting(const struct shelf *store, volume_Places list, struct volume_list *paths);
/* These paths could not be saved, for the job's error. */
void places_give_up(struct volume_job *j, volume_Places list, const struct volume_list *paths);
/* Says what the saved volumes leave out, and notes that in the backup. */
void places_note_left_out(struct volume_job *j, volume_Places list, const struct volume_list *saved,
			  volume_Backup *b);
/* Adds the paths that are not among the saved volumes, so that their last copies stay. */
int places_add_unsaved(const struct shelf *store, volume_Places list,
		       const struct volume_list *saved, struct volume_list *out);
/* Fails if the backup leaves out a place that the user has not skipped. */
int places_complain(struct volume_job *j, const volume_Backup *b);

/* ---- restores ---- */

enum places_verdict {
	PLACES_REPLACE,
	PLACES_UNUSED, /* no service mounts the path any more */
	PLACES_LEAVE_OUT,
};

/* What a project's restore does with the saved path. It warns unless that is replaced. */
int places_judge(struct volume_job *j, const volume_Backup *b, const volume_Volume *path,
		 enum places_verdict *out);
/* Names each path of the anchor that `b` has left out, and an older backup of it. */
void places_say_lacking(struct volume_job *j, const struct saved_backups *all,
			const volume_Backup *b, const char *anchor);
/* Warns of each place that `b` has left out and the project still needs. Returns one of them, or NULL. */
const char *places_warn_lacking(struct volume_job *j, const struct saved_backups *all,
				const volume_Backup *b, const char *project);
/* Warns if the new volume has the name of a path that services still mount. */
void places_say_replaced(struct volume_job *j, const volume_Volume *v);
/* Whether the anchor has paths that its project writes to, and each is in the backup or skipped. */
bool places_are_whole(const volume_Backup *b, const char *anchor,
		      const struct volume_list *unreadable);
/*
 * The volumes of the backup that must return with `part`: the anchors of its paths. With `unreadable`,
 * all that is lost returns, so these are also the lost anchors of its group, and their paths.
 */
struct volume_list places_companions(struct volume_job *j, const volume_Backup *b,
				     const struct volume_list *part,
				     const struct volume_list *unreadable);
/* Warns that the saved volume replaces a path, if it does. */
void places_announce(struct volume_job *j, const volume_Volume *saved);
/* Sets r->to, if the part has a path whose server is still there and no other is asked for. */
bool places_stay(struct volume_job *j, const struct volume_list *saved, struct replacement *r);
/* Before the target's files are staged. Its path must lead where it did, or have no symlink. */
int places_prepare(struct volume_job *j, struct job_node node, volume_Volume *target);
/* If the copy in the trash has been a path, `r` puts it there again, and gets the anchor as well. */
int places_take_back(struct volume_job *j, const volume_Volume *copy, struct replacement *r);
