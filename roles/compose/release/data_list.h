/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Where a project keeps data. Pure.
 *
 * Backups, trials, proofs and restore points name the entries that they leave out. A path of the
 * server is copied as a named volume whose files stay at that path
 * (roles/agent/copier/server_path.h).
 */
#pragma once

#include "net/dom.h"

/* A label of a service. It lists paths in its container, with commas. */
#define DATA_LIST_LABEL "DCOS_NO_DATA"

enum data_place {
	DATA_OWN_VOLUME,
	DATA_NAMED_VOLUME,  /* named outside of the project */
	DATA_SHARED_VOLUME, /* used by another project */
	DATA_PACKAGE,       /* a package's database in the project's group */
	DATA_OTHER_APP,     /* the volume of any other app in that group */
	DATA_SERVER_PATH,
	DATA_EXTERNAL, /* NFS and other drivers */
	DATA_LAYER,    /* a database in a container's own files; only the container can tell */
};

struct data_entry {
	struct data_entry *next;
	enum data_place place;
	const char *name;
	const char *app; /* of a path of the server: one that mounts it */
};

/* `apps` define the services and the packages (members.h), and `volumes` is the cluster's list.
 * The result is in the arena of `apps`. */
struct data_entry *data_list(const char *group, const struct dom *apps, const struct dom *volumes);
/* Whether a row of that list, or of a backup, belongs to the project, and is no standby. */
bool data_list_is_of(const struct dom *volume, const char *project);
/* Appends an entry, unless the list has that name. Returns the entry. */
struct data_entry *data_list_add(struct arena *a, struct data_entry **list, enum data_place place,
				 const char *name);
/* Whether the labels of this app or service say that the path holds no data. */
bool data_list_excludes(const struct dom *app, const char *path);
bool data_list_label_excludes(const char *label, const char *path); /* its value, or NULL */
bool data_list_is_within(const char *path, const char *directory);  /* or is it */
/* NULL if the list has no such entry. */
const struct data_entry *data_list_find(const struct data_entry *list, const char *name);

static inline bool data_is_in_points(enum data_place place)
{
	return place == DATA_OWN_VOLUME || place == DATA_PACKAGE || place == DATA_NAMED_VOLUME;
}

static inline bool data_is_in_clones(enum data_place place)
{
	return data_is_in_points(place) || place == DATA_SHARED_VOLUME;
}

static inline bool data_is_in_backups(enum data_place place)
{
	return data_is_in_clones(place) || place == DATA_OTHER_APP || place == DATA_SERVER_PATH;
}

/* Whether the server's path is a socket, a device, or something that every server has by itself. */
bool data_list_is_of_system(const char *path);
/* Whether the path belongs to the operating system, so that no backup reads or replaces it. */
bool data_list_is_system_directory(const char *path);

/* The names of the entries that are not covered, with commas; or NULL. */
const char *data_list_left_out(struct arena *a, const struct data_entry *list,
			       bool (*covers)(enum data_place place));
