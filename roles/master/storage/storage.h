/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Volumes and backups, as `dcos volume` and `dcos backup` see them.
 *
 * The leader runs each operation in a child process (job/), whose blocking code is a sequence of
 * small calls back to it. A job's locks, its holds on apps and its copiers end with its connection,
 * and one replicated command decides which copy of a volume counts. So whichever process dies, the
 * apps start again on a whole copy, and nothing needs to be resumed.
 *
 * When the server of a protected volume stops working, this happens after so many seconds:
 *
 *   2      its kernel is silent: the node is suspect                   SILENT_US, agents_lost.c
 *   3      it has the standby: commits stop waiting for that           FAILOVER_SILENT_US
 *   3.5    its kernel is silent: it is lost, a standby is promoted     LOST_US, agents_lost.c
 *   6-9    its disk refuses writes: the node is lost                   REFUSED_BEATS, disk_pulse.c
 *   6-11   the primary ignores its keeper: the standby probes it       PROBE_AFTER_US, pg_stall.c
 *   10-20  a supply has run out, and probes fail: a switchover         FAILOVER_STARVED_US
 *   15     its edge is blocked, as by a hung disk: the web ports close STALL_LOOKS, edge/stall.c
 *   15-20  its agent hangs: the agent is disconnected                  SILENT_BEATS, net/rpc.c
 *   20     no lease arrives: the writers of files are killed           VOLUME_LEASE_US
 *   25     no lease was granted: the copy of the files takes over      COPY_OUTWAIT_US
 *   25-40  the primary has completed no write: the standby is          FAILOVER_STALLED_US
 *          promoted, and the primary is killed but not awaited
 *   30-33  its disk hangs, but not its agent: the node is lost         HUNG_BEATS, disk_pulse.c
 *   300    it has the standby, or the second copy: another node        FAILOVER_REBUILD_US,
 *          gets a new one                                              COPY_AWAY_US
 */
#pragma once

#include "net/http/http.h"
#include "proto/volume.pb.h"
#include "roles/master/master.h"
#include "roles/master/problems/problems.h"
#include "roles/master/storage/job/select.h"

/* Tells a backup which release of a project has written its data; see projects_running_release. */
typedef int64_t storage_release_fn(struct master *m, const char *project, struct arena *a,
				   char **out_created);
/* Tells which base backups a project's restore points need; see projects_add_logged_points. */
typedef void storage_point_fn(struct master *m, const char *project, volume_Volume *v,
			      struct arena *a);
/* Why the project's code may not fit the volume `saved` as of that time. Without `text` if it fits. */
typedef volume_Warning storage_warning_fn(struct master *m, const char *project,
					  const volume_Volume *saved, int64_t unix_us,
					  struct arena *a);
/* The places in which the projects keep data. */
typedef volume_Places storage_places_fn(struct master *m, const struct volume_list *volumes,
					struct arena *a);
/* Told when a restore or an import has ended, which may have replaced the project's data. */
typedef void storage_restored_fn(struct master *m, const char *project);

/* Sets m->volumes. */
struct storage *storage_new(struct master *m, storage_release_fn *running_release,
			    storage_point_fn *add_points, storage_warning_fn *warn_of_code,
			    storage_places_fn *list_places, storage_restored_fn *on_restored);
void storage_free(struct storage *s);
/* Call after marathon_lead when the leadership begins, and before it when it ends. */
void storage_lead(struct storage *s, bool leads);
void storage_serve_report(struct rpc_peer *p, struct rpc_req *req, struct str payload);
void storage_serve_call(struct rpc_peer *p, struct rpc_req *req, struct str payload);
void storage_peer_gone(struct storage *s, const struct rpc_peer *p);
/* Cancels the jobs that have inherited the claim of this work. */
void storage_cancel_steps(struct storage *s, const char *work);
void storage_find_problems(struct master *m, struct problem_list *l);
/*
 * By how much the node at this address serves the sites worse than it could (standing_score), because
 * its overlay reaches no peer. 0 while the overlay reaches any.
 */
unsigned storage_score_missed(struct storage *s, const char *ip);
/* Whether the request's user may know of the volume with this name. */
bool storage_shows(const struct storage *s, struct http_req *r, const char *volume);

extern const struct route storage_routes[]; /* arg: struct storage */
