/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose auto-update`: sets and shows the window in which the cluster takes moved tags. */
#pragma once

#include "roles/cli/cli.h"

int compose_cmd_auto_update(struct cli *c, struct err *e);
