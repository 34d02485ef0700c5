/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Looks into the layers of kept_layers.h on a worker: now and then, for the leader's notices; at
 * once, for the plan of a release; and a last time, on their way to the trash.
 */
#pragma once

#include "proto/volume.pb.h"
#include "roles/agent/agent.h"

struct layer_watch *layer_watch_start(struct agent *a);
void layer_watch_stop(struct layer_watch *w); /* NULL ok */
/* These two serve the verbs of the same names. */
int layer_watch_survey(struct agent *a, const volume_Ask *ask, struct rpc_req *req, struct err *e);
int layer_watch_retire(struct agent *a, const volume_Ask *ask, struct err *e);
