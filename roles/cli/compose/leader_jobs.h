/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos __project VERB GROUP NAME`, which the leader runs (roles/master/projects/job.h). It reads JSON from
 * stdin, prints its result as JSON, and reports to stderr.
 */
#pragma once

#include "roles/cli/cli.h"

int leader_jobs_cmd(struct cli *c, struct err *e);
