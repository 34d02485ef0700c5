/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each file calls only those below it:
 *
 *   storage.c     leadership, agents' reports, the clock of scheduled backups
 *   api.c         HTTP
 *   problems.c    what is wrong with volumes and backups
 *   calls.c       the calls of jobs; commit.c and choose.c serve one each
 *   operations.c  jobs: their processes, locks and progress
 *   inventory.c   joins the records with the agents' reports
 */
#pragma once

#include "roles/master/mesos/mesos.h"
#include "roles/master/storage/job/select.h"
#include "roles/master/storage/storage.h"
#include "roles/master/volume_index/volume_index.h"

struct storage {
	struct master *master;
	struct volume_index index;
	struct map operations; /* id -> struct storage_op, owned */
	struct map locks;      /* select_key of a volume -> its struct storage_op */
	struct loop_timer tick;
	struct loop_defer wake;
	int64_t backup_after_us; /* no scheduled backup starts before this loop time */
};

struct storage_op {
	struct storage *storage;
	struct arena arena;
	volume_Operation *operation;
	const char *uid; /* who began it; NULL: the schedule, or anybody in an open cluster */
	volume_Progress progress;
	pb_size_t line_cap, backup_cap;
	int64_t ended_us;

	struct child child;
	bool running;
	const struct rpc_peer *peer; /* the job's connection; NULL: not yet, or no longer */
	struct map agents;           /* ids of those that may have copiers of it */

	/* The job's current call. It has one at a time. */
	struct rpc_req *req; /* NULL: answered */
	struct arena call_arena;
	volume_Call call;
	struct rpc_call ask;
	const struct rpc_peer *asked; /* the agent that `ask` waits for, or NULL */
	struct propose proposals[2];  /* of homes and of reservations */
	int proposing;
	struct err proposal_err;
	struct http_req *client; /* waits for the job's TRANSFER */
};

/* ---- inventory.c ---- */
/* All volumes, by name. Strings may be borrowed until the end of the turn. */
struct volume_list inventory_list(struct storage *s, struct arena *a);
/* The agent whose copy of the volume counts, or NULL. */
const char *inventory_home(struct storage *s, const volume_Volume *v);
/* The volumes of removed apps that have not reached the trash yet; only their names are set. */
struct volume_list inventory_leaving(struct storage *s, struct arena *a);
volume_Overview inventory_backups(struct storage *s, struct arena *a);

/* ---- operations.c ---- */
int storage_op_start(struct storage *s, const volume_Operation *operation, const char *uid,
		     struct storage_op **out, struct err *e);
/* Answers the current call, with *e if that is an error. */
void storage_op_answer(struct storage_op *op, const volume_Answer *answer, const struct err *e);
void storage_op_say(struct storage_op *op, const char *line);
/* Exchanges data if both the job and the client are waiting. */
void storage_op_transfer(struct storage_op *op);
void storage_op_resume(struct storage_op *op);
void storage_op_unlock(struct storage_op *op);
/* error NULL: it has succeeded. The first outcome counts. */
void storage_op_end(struct storage_op *op, const char *error);
void storage_op_free(struct storage_op *op);
void storage_wake_soon(struct storage *s); /* lets apps and jobs that wait for volumes try again */

/* ---- choose.c, commit.c ---- */
int choose_agent(struct storage *s, const volume_Call *call, const char **out_id, struct err *e);
int commit_start(struct storage_op *op, struct err *e); /* on success it answers the call later */
