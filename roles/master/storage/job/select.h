/* SPDX-License-Identifier: Apache-2.0 */
/* Lists of volumes: which ones a user means, and which belong together. Pure. */
#pragma once

#include "proto/volume.pb.h"
#include "roles/data/volume_names.h"

/* In an arena. Copies of a volume share its strings. */
struct volume_list {
	volume_Volume *rows;
	pb_size_t count, cap;
};
#define volume_each(list, v)                                                                       \
	for (volume_Volume *v = (list)->rows; v && v < (list)->rows + (list)->count; v++)

typedef bool volume_filter(const volume_Volume *v);
volume_filter select_is_live;  /* a record points to it */
volume_filter select_is_spare; /* an unused copy, in the trash or not */
volume_filter select_is_trash;
volume_filter select_is_valid;
volume_filter select_is_server_path; /* a named volume at a path that an administrator chose */
volume_filter select_is_named_for_directory; /* as Compose names the volume of ./data or ~/data */
volume_filter select_is_database; /* protected as one, or its log is saved beside a copy of files */

volume_Volume *select_add(struct arena *a, struct volume_list *l, const volume_Volume *v);
volume_Volume_Kind select_kind(const char *dir);
volume_Volume select_member(const protect_Member *m); /* enough of it to find its key and home */
bool select_copies_files(const protect_Record *r);    /* its method does */
/* What its record is stored under: the id of its reservation, or its name. */
const char *select_key(const volume_Volume *v);
/* The id of a volume. `owner` is its name or, for a copy that no record points to, its agent's id. */
char *select_id(struct arena *a, const char *owner, const char *dir);
/* Where its agent finds its files. */
char *select_source(struct arena *a, const volume_Volume *v);
/* The row with the project and the name of `like`, or NULL. */
volume_Place *select_place(volume_Places list, const volume_Place *like);
char *select_name(struct arena *a, const char *word); /* adds the leading slash */

/* Sorts by name, with the volume in use before its other copies, newest first; sets `group`. */
void select_arrange(struct arena *a, struct volume_list *l);
/* Whether `v` is a further named volume that only the users of the database mount. */
bool select_can_follow(const volume_Volume *v, const volume_Volume *database);
struct volume_list select_followers(struct arena *a, const struct volume_list *l,
				    const volume_Volume *database);
/* The volumes with this id or name, or else those of the app with this id. `is` may be NULL. */
struct volume_list select_matching(struct arena *a, const struct volume_list *l, const char *word,
				   volume_filter *is);
char **select_projects(struct arena *a, const volume_Volume *v); /* see volume_projects */
/* The live volumes directly in the group `word`, without standbys and those that stand for host paths. */
struct volume_list select_project(struct arena *a, const struct volume_list *l, const char *word);
/* Like select_matching, but E_NOTFOUND for none, and E_CONFLICT for those of several instances. */
int select_one(struct arena *a, const struct volume_list *l, const char *word, volume_filter *is,
	       struct volume_list *out, struct err *e);
/* The most recently removed copies that match, or the unknown ones; empty ones come last. */
int select_newest_spare(struct arena *a, const struct volume_list *l, const char *word,
			struct volume_list *out, struct err *e);

/* The live volume that `word` means, or a new named one. */
int select_or_new(struct arena *a, const struct volume_list *l, const char *word,
		  volume_Volume *out, struct err *e);
/*
 * The volumes that these copies are restored into, in the same order: the live ones that they are
 * copies of, or else those of the same names, or else new ones. `reservation` is an unused id.
 */
int select_targets(struct arena *a, const struct volume_list *l, const struct volume_list *copies,
		   const char *reservation, struct volume_list *out, struct err *e);
/* Checks that `some` has every volume of the instances that it has any of. */
int select_check_whole(const struct volume_list *l, const struct volume_list *some, struct err *e);
