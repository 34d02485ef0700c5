/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose protect` and `unprotect`: roles/cli/protect.h for the volumes of a project. */
#pragma once

#include "roles/cli/protect.h"

int compose_cmd_protect(struct cli *c, struct err *e);
int compose_cmd_unprotect(struct cli *c, struct err *e);
