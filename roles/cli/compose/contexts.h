/* SPDX-License-Identifier: Apache-2.0 */
/* Writes the directories from which Docker builds the images that only the cluster has. */
#pragma once

#include "roles/cli/compose/project_int.h"

/* `builds` is as in for_docker.h. Each service gets a directory below `parent`. */
int contexts_write(struct project *p, const struct dom *builds, const char *parent, struct err *e);
/* That of the service that unpacks the data. It has a copy of this program. */
int contexts_write_unpacker(struct project *p, const char *parent, struct err *e);
