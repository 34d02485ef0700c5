/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The agent's side of its copiers (copier/copier.h): starts one for each session, and passes the
 * leader's asks on to it. When a copier ends, however that happens, the agent thaws what it may have
 * frozen and deletes its stage.
 */
#pragma once

#include "roles/agent/volume_files.h"

/* On success these two answer `req` later. */
int copiers_open(const struct volume_files *f, volume_Ask *ask, struct rpc_req *req, struct err *e);
int copiers_exchange(struct agent *a, volume_Ask *ask, struct rpc_req *req, struct err *e);
void copiers_close(struct agent *a, const char *job, const char *session); /* NULL: any */
/* After the loop: ends all copiers, and waits until the reapers of their programs have ended. */
void copiers_stop(struct agent *a);
/* At shutdown: whether a second copy lacks writes from before the first call, and may yet get them. */
bool copiers_owe_round(struct agent *a);
/* Cleans up after the copiers of an earlier agent process. Call once the containers are known. */
void copiers_recover(struct agent *a);
/* Ends other jobs' mirrors of ask->copy_id, whose files are about to be replaced or used. */
void copiers_end_mirrors(struct agent *a, const volume_Ask *ask);
