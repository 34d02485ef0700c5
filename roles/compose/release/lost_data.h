/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Each path at which a service writes to a volume or to its server must lead to the same files after
 * a release. Anything else is a loss, whichever key of the files has caused it, unless the user has
 * visibly removed a mount that has no database. A service that is down counts as it was last released,
 * and a renamed one is compared with its successor.
 */
#pragma once

#include "roles/compose/release/plan.h"

/* Call after plan_find_upgrades, since a conversion moves a database on purpose. */
void lost_data_check(struct release_plan *p);
