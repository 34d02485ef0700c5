/* SPDX-License-Identifier: Apache-2.0 */
/* The daily, weekly and monthly backups that a repository keeps. */
#pragma once

#include "net/base/base.h"
#include "proto/volume.pb.h"

/* An order with an empty history ends the schedule's. */
static inline bool backup_history_is_set(const volume_History *h)
{
	return h && (h->daily > 0 || h->weekly > 0 || h->monthly > 0);
}
