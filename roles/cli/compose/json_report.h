/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `up --json` and `rollback --json`. While the command runs, its output and that of its builders go
 * to stderr. Stdout then gets one object, also after a failure; dist/docs/compose-ci.md has its form.
 */
#pragma once

#include "roles/cli/compose/project_int.h"

/* Without --json, this only calls the command. */
int json_report_run(compose_command_fn *command, struct cli *c, struct err *e);

/*
 * These functions copy their arguments into the report, and do nothing without --json. A new plan
 * clears the report.
 */
void json_report_plan(const struct project *p, yyjson_val *plan);
void json_report_release(yyjson_val *release); /* may be NULL */
