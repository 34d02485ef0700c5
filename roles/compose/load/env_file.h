/* SPDX-License-Identifier: Apache-2.0 */
/* Reads .env and the files of `env_file`. */
#pragma once

#include "roles/compose/load/variables.h"

/*
 * Adds the file's variables to the map `into`, marked as hidden. `file` is an entry of `env_file`:
 * {path, required, format}. Values are interpolated from `known`, which should end with `into`.
 */
void env_file_read(struct compose *c, const struct dom *file, const struct variables *known,
		   struct dom *into);
/* Removes the settings of the command, such as COMPOSE_FILE, which are no variables of a project. */
void env_file_drop_settings(struct dom *variables);
/* Appends a value as such a file has it, in quotes if it needs them. */
void env_file_write_value(struct buf *out, const char *text);
/*
 * Appends a file without its comments, and with the texts of the map `values` in place of its own
 * for those names. `file` is an item of c->env_files, whose tag is the file's format.
 */
void env_file_rewrite(struct compose *c, const struct dom *file, const struct dom *values,
		      struct buf *out);

/* Begins the warning about a line that a stored variable overrides. */
#define ENV_FILE_REPLACED "the project's stored value of"
