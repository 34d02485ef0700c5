/* SPDX-License-Identifier: Apache-2.0 */
/* Marathon's enforcement of group quotas (roles/master/iam/quota.h). */
#pragma once

#include "roles/master/iam/quota.h"
#include "roles/master/marathon/change.h"
#include "roles/master/marathon/model.h"

/*
 * If the change would increase a group's usage beyond its quota, replies with an error that names
 * the quota and returns true.
 */
bool quota_refuses(const struct change *c);
/* E_NOSPACE unless the quotas have room for the app's standby, or count it already. */
int quota_admit_standby(struct marathon *ma, const char *app_id, struct err *e);
/*
 * Appends "; of its quota, group /shop has taken 3 of 4 cpus" for each of the app's groups that has
 * a quota.
 */
void quotas_say(struct buf *out, struct marathon *ma, const char *app_id);
/* What the group's apps, volumes and runs of jobs take. */
struct group_quota group_quota_used(struct marathon *ma, const char *group);
