/* SPDX-License-Identifier: Apache-2.0 */
/*
 * `dcos compose leave`: writes a directory in which `docker compose up` runs the project, and changes
 * nothing in the cluster. roles/compose/release/for_docker.h has the layout.
 *
 *     the release's files --> an archive of each volume --> images --> compose.yaml
 */
#pragma once

#include "roles/cli/cli.h"

int compose_cmd_leave(struct cli *c, struct err *e);
