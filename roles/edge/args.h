/* SPDX-License-Identifier: Apache-2.0 */
/* Translates Marathon-LB's command line into the edge's flags. Pure. */
#pragma once

#include "net/base/arena.h"

/*
 * Whether the arguments select the edge: they contain "--edge" or begin with Marathon-LB's "sse" or
 * "poll". argv[0] is the role's name.
 */
bool edge_args_wanted(int argc, char **argv);
/*
 * Return a NULL-terminated copy in the arena, with Marathon-LB's flags renamed or dropped. Calls
 * `ignored` for each dropped flag that would have changed what is served.
 */
char **edge_args_own(struct arena *a, int argc, char **argv, int *out_argc, void (*ignored)(const char *flag));
