/* SPDX-License-Identifier: Apache-2.0 */
/*
 * What a release does to the files that the replaced containers have written outside of volumes. A
 * new volume takes over those at its path, and the others go to the trash; agents do both. The plan
 * says so beforehand, and counts a SQL database that would go as a loss.
 */
#pragma once

#include "roles/compose/release/plan.h"

#define WRITTEN_PATH "/dcos/v1/compose/written"

/* The request for p->written, or NULL if the release replaces no container. */
const char *written_ask(struct release_plan *p, yyjson_val *dry_run);
void written_check(struct release_plan *p);
/* For a rollback: the restored apps keep the volumes that have taken over their files since. */
void written_keep_mounts(struct release_plan *p);
/* Whether the service gets new containers on request, although its definition is the same. */
bool written_is_recreated(struct release_plan *p, const char *service);
/* Whether the definition has the volume of a stored choice, and the running service lacks it. */
bool written_awaits_volume(struct release_plan *p, const struct dom *app);
/* Whether a stored choice gives the service a volume at that path. */
bool written_is_kept(const struct release_plan *p, const char *service, const char *target);
/* Whether the project has files of its own for the app's mount at that path. */
bool written_brings_files(const struct dom *app, const char *target);
/* The cluster's row of the volume, unless that is in the trash; or NULL. */
yyjson_val *written_find_volume(const struct release_plan *p, const char *name);
