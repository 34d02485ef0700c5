/* SPDX-License-Identifier: Apache-2.0 */
/* Shows what the masters expect of a drain, for `dcos node drain` and `dcos node reboot`. */
#pragma once

#include "roles/cli/cli.h"

void cli_drain_print(const char *node, yyjson_val *plan);
/* Writes what a running drain waits for. */
void cli_drain_progress(yyjson_val *plan, struct buf *out);
