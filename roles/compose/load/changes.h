/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The changes of `dcos compose remote --set`, which adapt services without a commit. They travel in
 * a variable, so that a release keeps them as it keeps COMPOSE_PROFILES. Each line is KEY=VALUE:
 *
 *     web.env_file=.env       a value is YAML, and is merged as from a further Compose file
 *     web.volumes./data=/data a mount is named by its target
 *     app={build: .}          a map adds a service
 *     volumes.data={}         declares a top-level volume or network
 *     web.command=            an empty value removes a key,
 *     volumes.data.name=      also one of a top-level volume or network,
 *     proxy=                  or a service, and the dependencies on it
 *
 * Once a user has edited the project's production file, that file has these changes instead.
 */
#pragma once

#include "roles/compose/compose.h"

#define COMPOSE_CHANGES_VARIABLE    "COMPOSE_DCOS_SET"
/* The path of an edited production file, which is merged onto the other Compose files. */
#define COMPOSE_PRODUCTION_VARIABLE "COMPOSE_DCOS_PRODUCTION"

/* Removes what a path such as "volumes./app" names. */
void compose_changes_remove(struct dom *parent, const char *path);
/*
 * Call before a canonical file is merged onto the model. Carries out its x-dcos.remove. A production
 * file also ends the dependencies on services that it resets, and may name services that are gone.
 */
void compose_changes_prepare(struct compose *c, struct dom *model, struct dom *file,
			     bool is_production);
/* c->model is merged, and not yet finished. */
void compose_changes_apply(struct compose *c);
