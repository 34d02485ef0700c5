/* SPDX-License-Identifier: Apache-2.0 */
/* Checks and counts a SQLite database in a confined process, on a private copy of its files. */
#pragma once

#include "roles/agent/copier/channel.h"

/* Completes the finding, whose path is below `volume`. `scratch` is created and deleted. */
void sqlite_examine(struct arena *a, int volume, const char *scratch, volume_Finding *f);
