/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Converts the projects that an earlier release has stored. Each record that this release writes has
 * the key converted/ID beside it (stored.c), so a new leader converts those that lack the key, and
 * those that a leader of 0.6.0 has written since.
 *
 * The member `began` of a record is only for a leader of 0.6.0 after a revert, which chooses its rules
 * by it. A converted record keeps its value, and a new one gets PROJECT_BEGAN. The API shows that
 * constant, for the `dcos` of 0.6.0.
 */
#pragma once

#include "roles/master/projects/projects_int.h"

#define PROJECT_BEGAN 7

/* Call before the leader serves a request. */
void older_projects_convert(struct projects *ps);
