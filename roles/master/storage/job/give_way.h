/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The budget of a disk. Backups, restore points, restores, moves and production make room on it in this order:
 *
 *   1. Unused images and build caches.
 *   2. Local copies of backups that are off site, in the order of store_rules.h. Such a copy goes only
 *      after all its files were read back from the repository and had their checksums. Its list of
 *      volumes stays, so it can still be listed and restored; see shelf.h.
 *   3. The oldest saved WAL; see pg_room.c.
 *   4. The oldest of the restore points and of the backups that are nowhere else, unless
 *      store_rules.h, a proof or a project needs them. They share blocks, so they are measured together.
 *
 * Agents bound the rest of the trash (roles/agent/layer_trash.h), and the leader the images of old
 * releases (roles/master/builds/tidy.c).
 */
#pragma once

#include "roles/master/storage/job/shelf.h"

/* Before a backup: makes room for one like the last. */
void give_way_to_backup(const struct shelf *s);
/* During the backup `id`, after these volumes have not fitted. Returns whether anything has gone. */
bool give_way_to_volumes(const struct shelf *s, const char *id, const struct volume_list *volumes);
/* Deletes the copies of a failed attempt, ended or not, since the next one saves another instant. */
int give_way_sweep(const struct shelf *s, const char *id, const struct volume_list *volumes);
/* By how much the volumes have grown since their last backups. */
int64_t give_way_growth(const struct shelf *s, const struct volume_list *volumes);
/* After a backup has lacked room: names the copies that stay, with the commands that delete them. */
void give_way_name_the_rest(const struct shelf *s);
/* The time of the oldest whole backup; 0: unknown. */
int64_t give_way_find_oldest(const struct shelf *s);
/* The last backup on which each project has passed a proof, and a final NULL. */
int give_way_list_proved(struct volume_job *j, char ***out_ids);
/* After an upload: follows the repository's thinning. With a history, only the newest stays local. */
int give_way_to_repository(const struct shelf *s);
/* After a copy has not fitted on that node. Returns whether anything has gone, and keeps the job's error. */
bool give_way_to_copy(struct volume_job *j, struct job_node node, int64_t bytes);
/* The same before files are restored or moved there, if they would not fit. Nothing goes for a proof. */
void give_way_to_files(struct volume_job *j, struct job_node node, int64_t bytes);
job_fn give_way_to_production; /* while a disk with copies is filling */
