/* SPDX-License-Identifier: Apache-2.0 */
/*
 * In a strict project, a site without a health check is judged against its predecessor. If that
 * answers GET / below 500, a new instance is ready only once it has done the same. The request's member
 * `answering` says what the running sites do; a site that it omits keeps the check that it has.
 */
#pragma once

#include "roles/compose/release/plan.h"

#define SITE_CHECK_TOOL "front-page"

/* Returns false if the app is no such site. */
bool site_check_address(const struct dom *app, const char **out_port, const char **out_host);
/* Amends the plan's apps. */
void site_check_add(struct release_plan *p);
/* Takes the check from the apps that nothing else restarts. True: the dry run must be repeated. */
bool site_check_spare(struct release_plan *p, yyjson_val *dry_run);
