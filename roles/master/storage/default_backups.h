/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The schedule of backups that a cluster gets without a command. It covers the cluster's state, the
 * volumes of Compose projects and those of packages. A backup pauses a volume's users, so it leaves
 * plain Marathon apps alone until somebody names its store.
 */
#pragma once

#include "roles/master/master.h"
#include "roles/master/storage/job/select.h"

struct storage;

/* Sets that schedule if it is due. The store is on the leader's server, or beside the first data. */
void default_backups_begin(struct storage *s);
/* Whether only plain Marathon apps use the volume. */
bool default_backups_leave_out(const struct master *m, const volume_Volume *v);
/* Puts the ids of those volumes into o->spared. */
void default_backups_list_left_out(struct storage *s, struct arena *a, volume_Operation *o);
