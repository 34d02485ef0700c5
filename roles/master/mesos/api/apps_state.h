/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Mesos' /state for users with access to only some apps: their tasks, with frameworks and agents.
 */
#pragma once

#include "roles/node/access/access.h"

/* The apps_only callback of the access door for Mesos' routes. */
const struct route *apps_state_route(const struct route *row, const struct http_req *r);
