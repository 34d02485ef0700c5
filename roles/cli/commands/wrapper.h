/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos wrapper`: a script for machines that cannot run this executable. */
#pragma once

#include "roles/cli/cli.h"

int wrapper_cmd(struct cli *c, struct err *e);
