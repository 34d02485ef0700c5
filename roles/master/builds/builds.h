/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Builds on the cluster: /dcos/v1/compose/build… (dist/docs/builds.md). The leader queues a build and
 * starts its task, as a framework of its own. The client attends that task (roles/builder/), reports
 * the log, and stores the image with its own login.
 */
#pragma once

#include "net/http/http.h"
#include "roles/master/master.h"

struct builds *builds_new(struct master *m);
void builds_free(struct builds *bs); /* NULL ok */
void builds_lead(struct builds *bs, bool leads);

extern const struct route build_routes[]; /* arg: struct builds */
