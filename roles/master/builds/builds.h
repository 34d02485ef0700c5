/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Builds on the cluster: /dcos/v1/compose/build… (dist/docs/builds.md). The leader queues a build and
 * starts its task, as a framework of its own. The client attends that task (roles/builder/), reports
 * the log, and stores the image with its own login.
 *
 *   dcos --queues, reports the log--> leader --launches--> task: builder --> buildah
 *     `--attends: changed files, secrets, bases of the cluster-----'
 *
 * A Dockerfile runs the user's code, so the task has limits and no token. The agent mounts our
 * executable into an image that has buildah, which pushes to a small registry on the task's
 * loopback. The leader copies the new layers from the sandbox with the client's login.
 *
 * Caches belong to agents (roles/agent/build_caches.h), so they bind no project to a node. The
 * record of a build owns its image; both go once nothing names the image (tidy.c).
 */
#pragma once

#include "net/http/http.h"
#include "roles/master/master.h"

struct builds *builds_new(struct master *m);
void builds_free(struct builds *bs); /* NULL ok */
void builds_lead(struct builds *bs, bool leads);

extern const struct route build_routes[]; /* arg: struct builds */
