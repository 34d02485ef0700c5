/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What the leader knows about the places of volumes, for its schedulers:
 *
 *   homes    the agent of each named volume and of each app's Docker volume; replicated
 *   reports  the files that each agent has
 *   holds    volumes on which no task may start, because a job works on them
 *   full     likewise, because they have outgrown their size or quota
 *   unrestored  likewise, because a restore has replaced only the other volumes of their group
 *   unadmitted  likewise, because they have not been compared with their standby
 *
 * The home of an app's persistent volume is its reservation in Marathon. The functions for
 * schedulers accept a NULL index, as in simulations.
 */
#pragma once

#include "proto/volume.pb.h"
#include "roles/data/volume_names.h"
#include "roles/master/master.h"

#define VOLUME_KEYS           "dcos/volumes/"
#define VOLUME_KEY_SCHEDULE   VOLUME_KEYS "backup-schedule"
#define VOLUME_KEY_STATUS     VOLUME_KEYS "backup-status"
#define VOLUME_KEY_RELEASES   VOLUME_KEYS "backup-releases" /* a volume.SavedReleases */
#define VOLUME_KEY_SKIPPED    VOLUME_KEYS "backup-skipped"  /* a volume.Places */
/* With the id of a copy that was replaced while unreachable: a volume.Saved, of its successor. */
#define VOLUME_KEY_SUPERSEDED VOLUME_KEYS "superseded/"
#define VOLUME_KEY_PROTECTED  VOLUME_KEYS "protected/" /* with a volume's id: a protect.Record */
/* With a volume's key: the command that finishes its restore, or "". */
#define VOLUME_KEY_UNRESTORED VOLUME_KEYS "unrestored/"

struct agent_volumes {
	struct arena arena;
	volume_Report report;
	struct map by_dir; /* its copies outside the trash */
};

struct volume_index {
	struct master *master;
	bool loaded;
	bool has_gaps; /* the masters were restored, and an absent agent may have newer volumes */
	struct map homes;      /* name -> volume_Home, owned */
	struct map reports;    /* agent id -> struct agent_volumes, owned */
	struct map holds;      /* name, or id of a reservation -> its holder */
	struct map full;       /* a set with the same keys */
	struct map unrestored; /* likewise */
	/* Likewise, of protected volumes; `switchable` ones can leave a node without downtime: */
	struct map unadmitted, switchable;
	struct map copied;    /* likewise, those with a copy that a takeover could use */
	struct map automatic; /* likewise, those whose copy would take over by itself */
	struct map primaries; /* names of volumes that have a standby, or are to get one */
	struct map updates;   /* ids of apps whose update waits only for a switchover */
	struct map standbys;  /* name of a standby volume -> that of its primary, borrowed */
	struct map copies_mb; /* name -> the size of its second copies, as an intptr_t */
	struct map isolated;  /* a node's address -> until which loop time, likewise */
};

int volume_index_load(struct volume_index *x, struct err *e);
void volume_index_clear(struct volume_index *x);
/* Reads one of the VOLUME_KEY_… from the applied state. E_NOTFOUND. */
int volume_index_read(const struct volume_index *x, const char *key, struct arena *a,
		      const pb_msgdesc_t *fields, void *out, struct err *e);

int volume_index_take_report(struct volume_index *x, const char *agent_id, struct str bytes,
			     struct err *e);
/* Forgets the reports of agents that were removed. */
void volume_index_trim(struct volume_index *x);
/* NULL if the agent is not connected. */
const struct agent_volumes *volume_index_report(const struct volume_index *x, const char *agent_id);

/* Sends an ask that needs no answer, if the agent is connected. */
void volume_index_tell(const struct volume_index *x, const char *agent_id, const volume_Ask *ask);
/* Whether an agent's trash has this named volume, or a persistent one of this app. */
bool volume_index_has_trash(const struct volume_index *x, const char *owner);
/* The sum of the sizes of a group's named volumes and second copies. */
int64_t volume_index_sizes_mb(const struct volume_index *x, const char *group);

/* Appends to an encoded keyval.Change. Here and below, a home without agent_id is removed. */
int volume_index_write_home(struct buf *change, const char *name, const volume_Home *home,
			    struct err *e);
void volume_index_set_home(struct volume_index *x, const char *name, const volume_Home *home);

/* ---- for schedulers ---- */

/* Whether several nodes with a working overlay say that it does not reach this node. */
bool volume_index_is_isolated(const struct volume_index *x, const char *ip);
bool volume_index_is_full(const struct volume_index *x, const char *key);
bool volume_index_is_unadmitted(const struct volume_index *x, const char *key);
bool volume_index_is_switchable(const struct volume_index *x, const char *key);
bool volume_index_may_take_over(const struct volume_index *x, const char *key);
bool volume_index_fails_over(const struct volume_index *x, const char *key);
struct causes;
/* Appends what becomes of a volume that may be taken over. `name` is as in commands. */
void volume_index_advise_takeover(const struct volume_index *x, const char *key, const char *name,
				  struct causes *out);
bool volume_index_wants_standby(const struct volume_index *x, const char *name);
bool volume_index_is_standby(const struct volume_index *x, const char *name);
/* Whether it is held, full, unrestored or unadmitted. */
bool volume_index_holds(const struct volume_index *x, const char *key);
/* Whether a task with these volumes may start on the agent now. */
bool volume_index_admits(const struct volume_index *x, const struct volume_mounts *mounts,
			 const char *agent_id);
/* Call before an admitted launch: creates on that agent the volumes that have no home yet. */
void volume_index_settle(struct volume_index *x, const struct volume_mounts *mounts,
			 const char *agent_id);
/*
 * An app's only instance runs on this agent, so its Docker volumes there are the ones that count. It
 * may have started under an older release, or be left over from several instances.
 */
void volume_index_follow(struct volume_index *x, const struct volume_mounts *mounts,
			 const char *agent_id);
/* Whether a backup may have this volume, apart from one on its absent agent. */
bool volume_index_may_restore(const struct volume_index *x, const char *name, const char *agent_id);
/* Appends what to do about a volume without a copy, whose agent is silent or removed. */
void volume_index_advise(const struct volume_index *x, const char *name, const char *agent_id,
			 struct causes *out);
/* If the volumes keep a task from starting anywhere, says why and returns true. */
bool volume_index_explain(const struct volume_index *x, const struct volume_mounts *mounts,
			  struct causes *out);
