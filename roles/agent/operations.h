/* SPDX-License-Identifier: Apache-2.0 */
/*
 * This agent's reservations and persistent volumes. The agent's checkpoint is authoritative; the
 * master only predicts it. operations.c applies the master's operations and reports their results;
 * volumes.c manages the files.
 */
#pragma once

#include "roles/agent/containers.h"
#include "roles/mesos/conversion.h"

/* ---- operations.c ---- */

/*
 * Restores reservations and volumes from the checkpoint. Call after detect_info and before
 * registering. settled(a) runs whenever operations_settled becomes true again. E_CONFLICT if
 * --resources no longer contains them.
 */
int operations_open(struct agent *a, void (*settled)(struct agent *a), struct err *e);
/* Handlers of OPERATION_APPLY and OPERATION_ACK. */
void operations_on_apply(struct rpc_peer *p, struct rpc_req *req, struct str payload);
void operations_on_ack(struct rpc_peer *p, struct rpc_req *req, struct str payload);
/* Adds converted resources and pending operations to a registration. Borrows from a and arena. */
void operations_fill(struct agent *a, struct arena *arena, dcos_AgentRegister *msg);
/* Returns the agent's current resources in the arena, with reservations in both Mesos formats. */
mesos_v1_Resource *operations_resources(const struct agent *a, struct arena *arena, pb_size_t *out_count);
void operations_resend(struct agent *a);              /* call after (re)registering */
/* Returns false while a destroyed volume's files await removal. No container starts meanwhile. */
bool operations_settled(const struct agent *a);
/* Checks that this agent has the task's reservations and volumes. E_NOTFOUND. */
int operations_check(const struct agent *a, const mesos_v1_TaskInfo *task, struct err *e);

/* ---- volumes.c ---- */

/*
 * Returns a persistent volume's directory (heap). E_INVALID: role or id is not a valid file name.
 */
int volumes_path(const struct agent *a, const mesos_v1_Resource *volume, char **out, struct err *e);
/*
 * Returns the directory with all volumes of a MOUNT or PATH disk (heap), or NULL for another
 * resource. Creates that of a PATH disk.
 */
char *volumes_of_disk(const struct agent *a, const mesos_v1_Resource *disk);
int volumes_make(const struct agent *a, const mesos_v1_Resource *volume, struct err *e);    /* idempotent */
/* E_NOTFOUND if the files of an app's volume are gone. Other frameworks get a new directory, as in Mesos. */
int volumes_check(const struct agent *a, const mesos_v1_Resource *volume, struct err *e);
/* Sets *out to the files of a named volume. E_NOTFOUND: they are not on this agent. */
int volumes_find_named(struct container *c, const dcos_ContainerSpec *s, const char *name, dcos_ContainerMount *out, struct err *e);
/*
 * Moves the files of an app's volume to the trash, and deletes others. again: the volume has been
 * recreated, so an empty directory with the same owner replaces it.
 */
int volumes_remove(struct agent *a, const mesos_v1_Resource *volume, bool again, struct err *e);
void volumes_sweep(struct agent *a);                  /* at startup: resumes interrupted deletions */
/*
 * Creates missing host directories of the task's mounts, like Docker's -v. Mesos containers fail on
 * them instead.
 */
int volumes_make_missing(struct container *c, const dcos_ContainerSpec *s, struct err *e);
/* Whether a relative path is `place` or below it. *out_rest: the remainder, or ".". Pure. */
bool volumes_leads_to(const char *path, const char *place, struct str *out_rest);
/*
 * Resolves a sandbox path that lies in another volume of the task, which is mounted only inside the
 * container: sets *out to the underlying files, or leaves it unchanged. This lets a second volume
 * with a relative host path mount a persistent volume at an absolute path. Pure.
 */
void volumes_follow(struct arena *a, const dcos_ContainerSpec *s, const char *path, dcos_ContainerMount *out);
/*
 * Appends the task's volumes to s->mounts, which must have room. E_INVALID, E_UNSUPPORTED, I/O
 * errors.
 */
int volumes_mount(struct container *c, dcos_ContainerSpec *s, struct err *e);
