/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The changes of `dcos compose remote --set`, which adapt services without a commit. They travel in
 * a variable, so that a release keeps them as it keeps COMPOSE_PROFILES. Each line is KEY=VALUE:
 *
 *     web.env_file=.env       a value is YAML, and is merged as from a further Compose file
 *     web.volumes./data=/data a mount is named by its target
 *     web.command=            an empty value removes a key,
 *     volumes.data.name=      also one of a top-level volume or network,
 *     proxy=                  or a service, and the dependencies on it
 */
#pragma once

#include "roles/compose/compose.h"

#define COMPOSE_CHANGES_VARIABLE "COMPOSE_DCOS_SET"

/* c->model is merged, and not yet finished. */
void compose_changes_apply(struct compose *c);
