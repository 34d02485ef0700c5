/* SPDX-License-Identifier: Apache-2.0 */
/* A clone's own variables may name other domains than the original's, so the files cannot tell them. */
#pragma once

#include "net/base/arena.h"

struct master;

/* The hosts of the sites that run in the project, sorted and with commas, in the arena; NULL: none. */
const char *original_hosts_of(const struct master *m, const char *project, struct arena *a);
