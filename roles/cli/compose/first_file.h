/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The compose.yaml that `up` writes for a folder that has none, from its Dockerfile or a recipe.
 * `up` never reads the production file of pushes, in which other users could name this machine's files.
 */
#pragma once

#include "roles/cli/compose/project_int.h"

/* Whether the current directory has a Dockerfile, or is of a kind that has recipes. */
bool first_file_is_possible(void);
/* Call before project_open, which then finds the text. *out is NULL if the project needs none. */
int first_file_draft(struct project *p, struct cli *c, struct arena *a, const char **out,
		     struct err *e);
/* Prints the draft, and writes it unless this is a dry run. It refuses to replace what runs. */
int first_file_keep(struct project *p, const char *text, struct err *e);
