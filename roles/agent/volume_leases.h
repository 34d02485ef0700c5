/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The leases of volumes that fail over by themselves; roles/master/storage/lessor.c grants them. Each
 * is a file in RUN_DIR/leases: a lease_file, followed by the volume's dir. The supervisors of the
 * volume's users read it, so they need no agent to stop in time.
 */
#pragma once

#include "roles/agent/volume_files.h"
#include "roles/runtime/supervisor/lease_file.h"

/* Sets *out_is_new if a volume had no lease. */
int volume_leases_renew(const struct agent *a, const volume_Ask *ask, bool *out_is_new,
			struct err *e);
int volume_leases_release(const struct agent *a, const volume_Ask *ask, struct err *e);
char **volume_leases_list(const struct agent *a, struct arena *arena,
			  pb_size_t *out_count); /* dirs */
/* The file for a task's supervisor, or NULL. The volumes of one task are renewed together. */
char *volume_leases_find(const struct agent *a, struct arena *arena, const mesos_v1_TaskInfo *task);
