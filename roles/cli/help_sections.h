/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Orders the long lists of `dcos help` by task. Help shows a list's sections in the order of the
 * table. A command or flag that no section names is shown under a heading of its own.
 */
#pragma once

struct help_section {
	const char *of; /* the command or group whose help has the section; "" for `dcos help` */
	const char *title;
	const char *names; /* of subcommands or of flags, separated by spaces */
	bool is_brief;     /* only the names are shown, as one paragraph */
};

/* Both tables end with a row whose `of` is NULL. */
extern const struct help_section help_command_sections[];
extern const struct help_section help_flag_sections[];
