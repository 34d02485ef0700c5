/* SPDX-License-Identifier: Apache-2.0 */
/* Marathon's part in moving and restoring volumes: their users, and the reservations of apps. */
#pragma once

#include "roles/master/marathon/model.h"
#include "roles/master/volume_index/volume_index.h"

/* Evicts the instances that use the volume. With `forget`, their end is not waited for. */
void marathon_volumes_stop(struct marathon *ma, const volume_Volume *v, bool forget);
/* Asks for new offers for the apps that wait for volumes. */
void marathon_volumes_wake(struct marathon *ma);
/* Checks that the users of these volumes could run on an agent that has `free_`. E_CONFLICT. */
int marathon_volumes_fit(struct marathon *ma, const volume_Volume *volumes, size_t count,
			 const mesos_v1_AgentInfo *info, const struct resources *free_,
			 struct err *e);
/* Gives a home to the Docker volumes of tasks that an older release has launched. */
void marathon_volumes_settle(struct marathon *ma);

/* Creates an app's volume on the agent, unless it is there. The next launch reserves the rest. */
int marathon_volumes_reserve(struct marathon *ma, const volume_Volume *v, const char *agent_id,
			     struct err *e);
/* Destroys an app's volume on its agent, if it is there, and unreserves the instance's resources. */
int marathon_volumes_release(struct marathon *ma, const volume_Volume *v, struct err *e);
/*
 * Records the agent's volumes of apps that do not exist, as after a restore from an older backup.
 * If such an app is added again, it gets its data and not a new volume.
 */
void marathon_volumes_adopt(struct marathon *ma, const char *agent_id,
			    const struct agent_volumes *has);
/* Updates the model after the row was stored. A row without an agent removes the reservation. */
void marathon_volumes_set(struct marathon *ma, const rec_Reservation *row);
