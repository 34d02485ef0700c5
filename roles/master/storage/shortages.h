/* SPDX-License-Identifier: Apache-2.0 */
/* Names what a node is running out of (roles/mesos/supplies.h), and its largest user. */
#pragma once

#include "proto/volume.pb.h"
#include "roles/master/problems/problems.h"

void shortages_find_problems(struct problem_list *l, const char *host, const volume_Report *report);
