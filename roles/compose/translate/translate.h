/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Turns the model into one Marathon group, with an app for each service. The labels of its apps are
 * all that Marathon knows of Compose; release/ plans how they are deployed.
 */
#pragma once

#include "roles/compose/translate/target.h"

#define COMPOSE_CHECK_RETRIES 3 /* Docker's default */

/* Returns the body for PUT /v2/groups?partialUpdate=true, or NULL after error notes. */
struct dom *compose_translate(struct compose *c, const struct compose_target *to);
/* What the project's files give the service at this path, as a secret, config or bind; else "". */
struct str compose_read_mounted(struct compose *c, const char *service, const char *path);
/* The content of an entry of the top-level `secrets` or `configs` that is not external. */
struct str compose_read_declared(struct compose *c, const struct dom *declared);
/* The key of a service that gives this parameter of Docker: "cap-add" is from "cap_add". */
const char *compose_key_of_parameter(const char *parameter);
