/* SPDX-License-Identifier: Apache-2.0 */
/* Keeps copies and backups from filling a disk that running tasks need. */
#pragma once

#include "net/base/err.h"

/* E_NOSPACE unless `bytes` fit and leave a twentieth of the disk, or 1 GB if that is less. */
int room_check(int fd, int64_t bytes, struct err *e);
/*
 * From now on, this copier may use three quarters of that reserve, if the `bytes` of its whole work
 * are at most half of it. That is for the WAL and for restores, which a full disk must not stop.
 */
void room_open_reserve(int64_t bytes);
/* For copies that can wait: E_NOSPACE if the disk would then count as filling. */
int room_check_ample(int fd, int64_t bytes, struct err *e);
/* Tells the disks of one machine apart; 0: unknown. */
uint64_t room_device(int fd);
