/* SPDX-License-Identifier: Apache-2.0 */
/* Where a volume's data is besides the schedule's store. Advice and restores must agree on that. */
#pragma once

#include "roles/master/storage/job/select.h"
#include "roles/master/volume_index/volume_index.h"

/* A volume.Schedule with only `store`: the last one that the schedule has left with a backup. */
#define FALLBACK_KEY_FORMER_STORE VOLUME_KEYS "backup-former-store"

/* Whether it has a standby or second copy. Under a new leader, the copy's place is not known yet. */
static inline bool fallback_has_copy(const struct volume_list *all, const volume_Volume *v)
{
	volume_each(all, other)
		if (other->state == volume_Volume_State_READY &&
		    cstr_eq(other->standby_of, v->follows ? v->follows : v->name))
			return true;
	return v->copy_id && v->replicas_count > 0 &&
	       v->replicas->kind == protect_Replica_Kind_STANDBY &&
	       (v->replicas->place || v->replicas->state == protect_Replica_State_STARTING);
}
