/* SPDX-License-Identifier: Apache-2.0 */
/* Generates `dcos help` and the manual page from the command tables. */
#pragma once

#include "roles/cli/cli.h"

/* Options before the command. */
struct global_option {
	const char *word;        /* "-v" */
	int level;               /* enum log_level; -1: not a log level */
	const char *help;        /* NULL: not listed */
};
extern const struct global_option global_options[];    /* ends with a NULL word */

/* Writes the top-level help: command groups and global options. */
void help_top(struct buf *out, size_t columns);
/* Writes the help of a command or group. Returns false if there is no such command. */
bool help_words(char *const *words, int count, struct buf *out, size_t columns);
/* Writes all commands with their flags, for the manual. */
void help_markdown(struct buf *out);
/* Writes the manual page dcos(1). */
void help_man(struct buf *out);
