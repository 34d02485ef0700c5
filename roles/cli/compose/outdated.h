/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose outdated`: compares the current release's images with their registries. */
#pragma once

#include "roles/cli/compose/project_int.h"

compose_command_fn compose_cmd_outdated;
/*
 * Asks the registries about the current release, and returns a list of {Service, Image, Running,
 * Available, Tag, SameMajor, Highest, Error}. `logins` maps services to a config.json; with NULL,
 * this machine's logins count.
 */
struct dom *outdated_rows(struct project *p, const struct dom *logins);
