/* SPDX-License-Identifier: Apache-2.0 */
/* The daily, weekly and monthly backups that a repository keeps. */
#pragma once

#include "net/base/base.h"
#include "proto/volume.pb.h"

#define BACKUP_WAL_DAYS 7 /* as long as a restore point stays, which may be a time in the WAL */

/* An order with an empty history ends the schedule's. */
static inline bool backup_history_is_set(const volume_History *h)
{
	return h && (h->daily > 0 || h->weekly > 0 || h->monthly > 0);
}

/* 0: the schedule has no history, so its WAL reaches back to its oldest backup. */
static inline uint32_t backup_history_wal_days(const volume_Schedule *s)
{
	if (!s->history || !s->restic)
		return 0;
	return s->history->wal_days > 0 ? s->history->wal_days : BACKUP_WAL_DAYS;
}
