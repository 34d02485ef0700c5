/* SPDX-License-Identifier: Apache-2.0 */
/* The commands that have the leader change a database's password (job/password_int.h). */
#pragma once

#include "roles/cli/cli.h"

/* clang-format off */
#define FLAGS_NEW_PASSWORD \
	{ "password-env",  FLAG_STRING, FLAG_AT(password_env),  NULL, 0, 0, NULL, "variable that holds the new password (default: a random one)" }, \
	{ "password-file", FLAG_STRING, FLAG_AT(password_file), NULL, 0, 0, NULL, "file whose first line is the new password, or - for stdin" }, \
	{ "yes",           FLAG_BOOL,   FLAG_AT(yes),           "false", 0, 0, NULL, "go on although a file or variable keeps the old password" }, \
	{ "y",             FLAG_BOOL,   FLAG_AT(yes),           "false", 0, 0, NULL, NULL }
/* clang-format on */

int compose_cmd_password(struct cli *c, struct err *e);
