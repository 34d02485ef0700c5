/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A backup store: a directory on one agent's machine.
 *
 *   DIRECTORY/20260131T030000Z/cluster.backup     state, keys and images, as of `dcos-node backup`
 *                              shop-db-data.ID.tar
 *                              backup.json        written last; without it there is no backup
 */
#pragma once

#include "roles/master/storage/job/job.h"

struct shelf {
	struct volume_job *job;
	struct job_node node;
	char *dir;
	volume_Schedule schedule; /* all zeros if there is none */
	bool scheduled;           /* this is the schedule's store */
};

/* Opens the operation's store, or else the schedule's. */
int shelf_open(struct volume_job *j, struct shelf *out);
char *shelf_name(const struct shelf *s); /* "NODE:DIRECTORY" */
char *shelf_path(const struct shelf *s, const char *backup,
		 const char *file); /* file may be NULL */
/* The ids, newest first, and a final NULL. */
int shelf_list(const struct shelf *s, char ***out_ids);
/* E_NOTFOUND: it is unfinished. */
int shelf_read(const struct shelf *s, const char *id, volume_Backup *out);
/* Reads a file back from its disk. E_CORRUPT. */
int shelf_check(const struct shelf *s, const char *backup, const char *file, const char *sha256);
int shelf_delete(const struct shelf *s, const char *backup);
/* Stores what `produce` passes to the sink, and checks the file. Adds to b->bytes. */
typedef int shelf_producer(void *arg, remote_sink *sink, void *sink_arg);
int shelf_put(const struct shelf *s, volume_Backup *b, const char *file, shelf_producer *produce,
	      void *arg, char **out_sha256);

/* ---- schedule.c ---- */
/* Read and write a VOLUME_KEY_…. A missing key leaves *out as it is. */
int schedule_load(struct volume_job *j, const char *key, const pb_msgdesc_t *fields, void *out);
int schedule_store(struct volume_job *j, const char *key, const pb_msgdesc_t *fields,
		   const void *msg);
/* The passphrase and restic's variables: the operation's, or else the schedule's. */
int schedule_secrets(struct volume_job *j, const volume_Schedule *schedule, volume_Operation *out);
