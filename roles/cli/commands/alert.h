/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos alert`: who is told of the cluster's problems. */
#pragma once

#include "roles/cli/cli.h"

extern const struct command alert_commands[];
