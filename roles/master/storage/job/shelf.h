/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A backup store: a directory on one agent's machine.
 *
 *   DIRECTORY/20260131T030000Z/cluster.backup     state and keys, as of `dcos-node backup`
 *                              images.copy/       stored copies; see roles/trees/block_index.h
 *                              shop-db-data.ID.copy/
 *                              backup.json        written last; without it there is no backup
 *   DIRECTORY/20260130T030000Z/off-site.json      the same list, if only the repository has the files
 *   DIRECTORY/.releases/ID/                       the state and images after the last release
 *
 * Before 0.7.0, each volume was a file NAME.ID.tar, and the images were in the state's file.
 */
#pragma once

#define SHELF_RELEASES ".releases"

#include "roles/master/storage/job/job.h"
#include "roles/master/storage/job/store_rules.h"

/* A store that is read from its copy off site. */
struct off_site {
	volume_Ask ask;              /* what restic needs for every request */
	char **backups, **snapshots; /* in pairs, as of shelf_list; a final NULL */
};

/* The backups of the schedule's store that shelf_read has found to be only off site. */
struct far_backups {
	char **ids;
	size_t count, cap;
	struct off_site *repository; /* NULL: none was read yet */
};

struct shelf {
	struct volume_job *job;
	struct job_node node;
	char *dir;
	volume_Schedule schedule;  /* all zeros if there is none */
	struct off_site *off_site; /* NULL: the files are in `dir`; else `node` runs restic */
	struct far_backups *far; /* NULL unless this is the store of a schedule with a repository */
	bool scheduled;          /* this is the schedule's store */
	const char *previous;    /* a backup whose room shelf_put may share, or NULL */
};

/* Opens the operation's store, or else the schedule's. */
int shelf_open(struct volume_job *j, struct shelf *out);
/*
 * For reading: shelf_open and shelf_list. If the schedule's store does not answer or is empty, its
 * copy off site is used.
 */
int shelf_open_listed(struct volume_job *j, struct shelf *out, char ***out_ids);
/* The repository of the schedule's store, as that store's node reads it. */
int shelf_open_far(const struct shelf *s, struct shelf *out);
/* A request of GET or SUM for a file of a backup. */
volume_Ask shelf_ask(const struct shelf *s, volume_Ask_Verb verb, const char *backup,
		     const char *file);
char *shelf_name(const struct shelf *s); /* "NODE:DIRECTORY" */
char *shelf_path(const struct shelf *s, const char *backup,
		 const char *file); /* file may be NULL */
char *shelf_file_of(struct arena *a, const volume_Volume *v, const char *suffix); /* its name */
/* The ids, newest first, and a final NULL. */
int shelf_list(const struct shelf *s, char ***out_ids);
/* Where the store's file system is mounted on its node; NULL if that runs an older release. */
int shelf_find_mount(const struct shelf *s, char **out_mount);
/* E_NOSPACE unless the store's disk can take so much more. */
int shelf_check_room(const struct shelf *s, int64_t bytes, uint64_t *out_device);
/*
 * The disk's room, and for each of these backups or "trash/ID" what deleting it and those before it
 * would free. Without `dir`, the disk is that of the node's volumes.
 */
int shelf_measure(const struct shelf *s, char *const *ids, size_t count,
		  struct store_disk *out_disk, int64_t *out_freed);
bool shelf_lacks_room(const struct shelf *s, int64_t bytes, enum shortage shortage);
/* E_NOTFOUND: it is unfinished. */
int shelf_read(const struct shelf *s, const char *id, volume_Backup *out);
/* This cluster's finished and readable backups, newest first. */
int shelf_read_own(const struct shelf *s, volume_Backup **out, size_t *out_count);
/* Reads a file back from its disk. E_CORRUPT. */
int shelf_check(const struct shelf *s, const char *backup, const char *file, const char *sha256);
/* The second half of that, for a session of SUM that the caller has opened. */
int shelf_check_sum(const struct shelf *s, struct remote_copier *summing, const char *path,
		    const char *sha256);
int shelf_check_files(const struct shelf *s, const volume_Backup *b); /* all of them */
/*
 * After damage off site, which may have come from the schedule's store: reads the newest copy of that
 * name there, so that no further backup shares its damaged packs. Keeps the job's error.
 */
void shelf_suspect(struct volume_job *j, const char *file);
int shelf_delete(const struct shelf *s, const char *backup);
int shelf_remove(const struct shelf *s, const char *backup, const char *file);
int shelf_keep_only_list(const struct shelf *s, const char *backup);
#define SHELF_EARLIER_MAX                                                                          \
	300 /* base backups of single databases may lie between two whole backups */
/* Makes `ask` build on the copies called `file` in these backups, which end with NULL. */
void shelf_add_earlier(const struct shelf *s, char *const *ids, const char *file, volume_Ask *ask);
struct shelf shelf_of_releases(const struct shelf *s);
/* Stores what `produce` passes to the sink, and checks the file. Adds to b->bytes. */
typedef int shelf_producer(void *arg, remote_sink *sink, void *sink_arg);
int shelf_put(const struct shelf *s, volume_Backup *b, const char *file, shelf_producer *produce,
	      void *arg, char **out_sha256);
/* The same for the output of a copier on the store's node, which writes the file by itself. */
int shelf_put_near(const struct shelf *s, volume_Backup *b, const char *file, volume_Ask ask,
		   char **out_sha256);

/* ---- off_site.c ---- */
/* Copies a backup there. `ask` has path, tag and keep. An old agent gives no repository's id. */
int off_site_upload(const struct shelf *s, const volume_Operation *secrets, volume_Ask ask,
		    volume_Piece *out);
/* Gives an ask the variables with which restic reaches the schedule's repository. */
int off_site_environment(const struct shelf *s, volume_Ask *ask);
/*
 * Tests a new repository or new secrets, and tells the user. A failure is only a warning, unless they
 * would replace a repository that has backups.
 */
int off_site_introduce(const struct shelf *s);
/* Once the servers from before a recovery are gone: removes their locks. Cannot fail. */
void off_site_succeed(const struct shelf *s);
/* Lets an empty store list the backups of its repository, as after a recovery. Cannot fail. */
void off_site_copy_lists(const struct shelf *s);
/* Lets the next upload create a repository. */
int off_site_forget_repository(struct volume_job *j);
/* Makes the shelf read from the schedule's repository, through a node that has restic. */
int off_site_open(struct shelf *s, char ***out_ids); /* and shelf_list */
/* Takes the lines of LIST_OFF_SITE, and turns them into the backups' ids, newest first. */
void off_site_take_list(struct off_site *o, struct arena *a, char **lines, size_t count);
char *off_site_snapshot(const struct off_site *o, const char *backup);

/* ---- schedule.c ---- */
int schedule_put(struct volume_job *j, const char *key, struct str value);
/* Read and write a VOLUME_KEY_…. A missing key leaves *out as it is. */
int schedule_load(struct volume_job *j, const char *key, const pb_msgdesc_t *fields, void *out);
int schedule_store(struct volume_job *j, const char *key, const pb_msgdesc_t *fields,
		   const void *msg);
/*
 * Before a backup to the schedule's store. E_NOTFOUND if the store's disk is no longer mounted.
 * Otherwise the schedule learns the store's present node, address and mount point.
 */
int schedule_follow_store(struct shelf *s);
int schedule_check_store(struct shelf *s); /* the same, but the schedule stays as it is */
int schedule_check_cron(const char *text, struct err *e);
bool schedule_keep_is_asked(const volume_Schedule *s);
/* Not while a restore may read an old backup, and not in a restored cluster that is still paused. */
bool schedule_may_delete(const struct shelf *s);
/* The passphrase and restic's variables: the operation's, or else the schedule's. */
int schedule_secrets(struct volume_job *j, const volume_Schedule *schedule, volume_Operation *out);
