/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos backup restore` without a name. */
#pragma once

#include "proto/volume.pb.h"
#include "roles/cli/cli.h"

/*
 * Restores all lost volumes. The state of a restored cluster can be newer than their backups, so
 * there the leader's recovery does that, and returns each project to the release of its data.
 */
int lost_volumes_restore(struct cli *c, const volume_Operation *o, struct err *e);
/* compose/recover.c: the command's part in that recovery. */
int recover_lost_volumes(struct cli *c, const volume_Operation *o, struct err *e);
