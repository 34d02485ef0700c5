/* SPDX-License-Identifier: Apache-2.0 */
/* A job's view of one protected volume, whatever the method, and changes of its record. */
#pragma once

#include "roles/master/storage/job/failover.h"
#include "roles/master/storage/job/job.h"

/* Everything is in the job's arena. */
struct volume_watch {
	protect_Watch is;
	protect_Record *record;           /* NULL: the volume is not protected */
	volume_Volume *primary, *standby; /* NULL: there is no such volume */
	struct volume_list kin;   /* those two, their unknown copies, and the primary's group */
	struct volume_list group; /* the live volumes of that group */
};

/* `id` is of a volume or a record. `report` may be NULL; it has what a keeper tells the leader. */
int watch_take(struct volume_job *j, const char *id, const volume_Call *report,
	       struct volume_watch *out);
/* Stores w->record, or with NULL deletes it. E_CONFLICT: it has changed since it was taken. */
int watch_store(struct volume_job *j, const char *id, struct volume_watch *w);
/* Changes the present record, if there is one. Repeats after a conflict. */
int watch_change(struct volume_job *j, const char *id,
		 void (*change)(protect_Record *r, const void *arg), const void *arg);
/*
 * Repeats the whole command if a keeper has changed the record before the command could store it.
 * A takeover must not be repeated, as the user has confirmed a plan for the earlier record.
 */
int watch_repeat(struct volume_job *j, job_fn *command);
/* The user's `unprotect` is noted until the volume is removed, as a new one gets the same id. */
int watch_note_unprotected(struct volume_job *j, const volume_Volume *v, bool is);
int watch_was_unprotected(struct volume_job *j, const volume_Volume *v, bool *out);
int watch_end_trial(struct volume_job *j, const char *id); /* `protect` has succeeded */
void watch_set_members(struct arena *a, protect_Record *r, const struct volume_list *group);
struct failover_record watch_roles(const protect_Record *r);
/* The only way in which the roles of a database's copies change. The caller stores the record. */
void watch_apply(struct arena *a, protect_Record *r, enum failover_step step,
		 const struct failover_facts *f);
/* Adds a takeover of this moment and epoch to the record, which forgets the oldest. */
void watch_add_takeover(struct arena *a, protect_Record *r, protect_Takeover t);
/* Call while a volume is stopped for new files: its standby and its log no longer belong to it. */
int watch_begin_anew(struct volume_job *j, const volume_Volume *v);

/*
 * Runs `round` with a fresh arena until it returns 0; any other result is the pause before the next.
 * Fails when the leader has gone.
 */
int watch_keep(struct volume_job *j, int64_t (*round)(void *arg), void *arg);

static inline enum takeover_reason watch_loss(const protect_Site *lost)
{
	return lost->disk_failed ? BECAUSE_DISK_FAILED : BECAUSE_NODE_LOST;
}

static inline struct volume_list watch_only(volume_Volume *v)
{
	return (struct volume_list){ .rows = v, .count = 1 };
}
