/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The copy of a trial or proof runs the databases that packages have installed in the original's
 * group. Each becomes a service of the copy, on a copy of its data, and answers to its VIP's name.
 * The copy's releases keep the packages beside their variables, as a map from a service's name to
 *
 *     app    the package's definition, with the values of its secrets
 *     host   the name of its VIP
 *
 * Pure.
 */
#pragma once

#include "roles/compose/compose.h"

/* Adds the services to the loaded files. All other services start after them. */
void packages_add_services(struct compose *c, const struct dom *packages);
/* Adds to `copies`, a map from services to a map from mount points to the original's volumes. */
void packages_add_copies(struct dom *copies, const struct dom *packages);
