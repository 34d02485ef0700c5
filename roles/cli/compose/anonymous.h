/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The anonymous volumes of services: mounts without a source, and the VOLUMEs of their images. Here
 * they outlast `down`, so `up -V` and `rm -v` are the ways to be rid of them. The old files go to the
 * trash. Both functions need the project's files, and take a list of services.
 */
#pragma once

#include "roles/cli/compose/project_int.h"

/* The services must have been removed. */
int anonymous_remove(struct project *p, const struct dom *services, struct err *e);
/* Stops the services that have such volumes, and empties these. NULL: all services. */
int anonymous_renew(struct project *p, const struct dom *services, struct err *e);
