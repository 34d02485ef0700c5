/* SPDX-License-Identifier: Apache-2.0 */
/* A backup in the making. save.c writes it; saving.c says what it is for, and which others it replaces. */
#pragma once

#include "roles/master/storage/job/shelf.h"

struct saving {
	struct volume_job *job;
	struct shelf shelf;
	volume_Operation secrets;
	volume_Backup backup;
	struct volume_list saved;
	volume_Places places;
	struct volume_list paths; /* of the servers, among those places */
	struct map faults;        /* id of a volume that was not saved -> why, in the arena */
	struct map dumped;        /* the ids of the volumes whose dumps have had their turn */
	struct map dump_bytes;    /* id of a volume -> the size of its dump */
	pb_size_t lacking_cap;
	struct err shortfall;  /* the first missing dump or base backup; the files are saved */
	volume_Piece uploaded; /* the answer of the node that has copied it off site */
	struct map frozen;     /* id of a saved volume -> how long it was frozen, in the arena */
	char **spared;         /* the backups that the repository must keep, whatever their age */
	pb_size_t spared_count, spared_cap;
	char **earlier;        /* the ids in the store, newest first; NULL: unknown */
	char **earlier_owners; /* for each of those, its `project`; set on first use */
	int64_t lacking_bytes; /* of the volumes that have found no room */
	int relisted;
	bool is_plain; /* 0.6.0 must be able to read it, so volumes become tar archives */
	bool has_files, written, off_site;
	bool has_yielded; /* a base backup to other work or a stop; no failure of the schedule */
	bool has_enough;  /* the store has as many whole backups as were asked for */
	bool may_thin;    /* so `spared` is complete */
};

/* With a volume in the operation, this is only the base backup that its log needs. */
bool saving_is_base_only(const struct saving *s);
/* With projects in the operation, it has only those: for their new volumes, or on request. */
bool saving_is_first(const struct saving *s);
bool saving_is_partial(const struct saving *s); /* either of those */
bool saving_has_project(const struct saving *s, const char *project);
bool saving_is_wanted(const struct saving *s, const volume_Volume *v);
bool saving_is_ahead_of_clock(const struct saving *s);

/* The ids in the store whose copies of the volume it may build on; NULL: unknown. */
char **saving_list_earlier(struct saving *s, const volume_Volume *v);

uint32_t saving_count_to_keep(const struct saving *s); /* 0: all */
int saving_prune(struct saving *s);  /* deletes the older backups that it replaces */
int saving_upload(struct saving *s); /* after saving_prune; does the same off site */
