/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Version 0.5.0 gave the sites of strict projects a health check of their front page. A site loses
 * that check with its next change, but is not restarted only for that.
 */
#pragma once

#include "roles/compose/release/plan.h"

/* Returns the check to the apps that nothing else restarts. True: the dry run must be repeated. */
bool site_check_spare(struct release_plan *p, yyjson_val *dry_run);
