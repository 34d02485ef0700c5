/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `doctor --deploy`: runs a small project through `dcos compose` on the attached cluster, as a user
 * would, and removes it. The project has a random name, and neither a port, a site nor a volume.
 */
#pragma once

#include "roles/node/machine/check.h"

typedef void deploy_reporter(void *arg, const struct check *c, struct finding *f);
/* Reports each step as it ends. A signal skips to the removal. */
void deploy_check(const char *outside_name, deploy_reporter *report, void *arg);
