/* SPDX-License-Identifier: Apache-2.0 */
/* The volumes that a definition mounts by name. They tie its tasks to one agent. Pure. */
#pragma once

#include "net/json.h"
#include "roles/data/volume_names.h"

/* "true": each agent may have its own contents in the app's Docker volumes. */
#define MOUNTS_CACHE_LABEL "DCOS_VOLUMES_ARE_CACHES"

/* Returns the named volumes, and for an app with at most one instance its Docker volumes too. */
struct volume_mounts mounts_read(struct arena *a, const char *app_id, yyjson_val *app);
/* The first path of the host in which an app may keep data, or NULL. Nothing ties the app to it. */
const char *mounts_host_data(yyjson_val *app);
/* Drops the Docker volumes, whose names contain the app's id: each run of a job has a new one. */
void mounts_keep_named(struct volume_mounts *mounts);
bool mounts_have_docker(const struct volume_mounts *mounts);
