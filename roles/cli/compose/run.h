/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose run`, for other commands. */
#pragma once

#include "roles/cli/compose/project_int.h"

/* Where the service comes from, which decides about missing dependencies. */
enum run_source {
	RUN_FROM_FILES,   /* they are deployed first */
	RUN_FROM_RELEASE, /* they are an error */
	RUN_ALONE,        /* of a release too, but they do not matter */
};
/* Runs the project's one named service. Its status becomes cli.exit_code. */
int project_run(struct project *p, enum run_source source, struct err *e);
