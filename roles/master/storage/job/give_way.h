/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes room on the disk of the schedule's store. Unused images and build caches go first, then local
 * copies of backups in the order of store_rules.h. A backup goes only after all its files were read
 * back from the repository and had their checksums. Its list of volumes stays, so it can still be
 * listed and restored; see shelf.h. The oldest saved WAL goes last; see pg_room.c.
 */
#pragma once

#include "roles/master/storage/job/shelf.h"

/* Before a backup: makes room for one like the last. If that fails, names the copies that stay. */
void give_way_to_backup(const struct shelf *s);
/* After an upload: follows the repository's thinning. With a history, only the newest stays local. */
int give_way_to_repository(const struct shelf *s);
job_fn give_way_to_production; /* while the store's disk is filling */
