/* SPDX-License-Identifier: Apache-2.0 */
/* `dcos compose files`: writes the files of a release into a new directory. */
#pragma once

#include "roles/cli/cli.h"

int compose_cmd_files(struct cli *c, struct err *e);
