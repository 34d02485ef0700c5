/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a project's apps, as Marathon's API lists them. */
#pragma once

#include "roles/compose/translate/target.h"

#define COMPOSE_MARATHON   "/service/marathon"
#define COMPOSE_OPERATIONS "/dcos/v1/volumes/operations"

/* The app's service, or NULL if the app is not of the project `name` in `group`. */
const char *members_service(const char *group, const char *name, yyjson_val *app);
/* Whether the app is a database that a package has installed in `group`, and that runs. */
bool members_is_package(const char *group, yyjson_val *app);
bool members_is_one_off(yyjson_val *app);   /* made by `dcos compose run` */
bool members_is_scheduled(yyjson_val *app); /* it has no instances; a job runs it */
/* Whether it is a one-time step that has run with success. */
bool members_is_done(yyjson_val *app);
/* Whether Marathon has rolled the step back after a newer version ran, and so does not run it. */
bool members_is_withheld(yyjson_val *app);

/*
 * Returns the services to restart, dependencies first: `wanted`, and those that depend with
 * `restart: true` on a restarted or `updated` one. `updated` ones are left out, and may be NULL.
 * `services` is of the model, or NULL; `running` lists the services in the cluster.
 */
struct dom *members_restart_order(const struct dom *services, const struct dom *running,
				  const struct dom *wanted, const struct dom *updated,
				  bool with_dependants);
/* Lists the volumes that `down --volumes` removes with this service of the model. */
struct dom *members_own_volumes(struct compose *c, const struct compose_target *to,
				const struct dom *service);
/* Whether the app, or one of `apps` in its deployment, is stuck. That lock would never end. */
bool members_is_held_up(yyjson_val *apps, yyjson_val *app);
