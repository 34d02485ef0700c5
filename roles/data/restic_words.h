/* SPDX-License-Identifier: Apache-2.0 */
/* restic's arguments and messages. Pure. */
#pragma once

#include "net/base/arena.h"
#include "net/base/err.h"

/*
 * For commands that only read. They fetch each index and snapshot by itself, five at a time by default,
 * and an append-only repository may have one of each for every minute.
 */
#define RESTIC_MANY_REQUESTS                                                                       \
	"--option=azure.connections=32", "--option=b2.connections=32",                             \
		"--option=gs.connections=32", "--option=rclone.connections=32",                    \
		"--option=rest.connections=32", "--option=s3.connections=32",                      \
		"--option=swift.connections=32"

/*
 * The address of the repository `name` inside `repository`. If the name begins with a dot, it is
 * appended to the last part of that address instead.
 */
char *restic_words_address(struct arena *a, const char *repository, const char *name);

/* Sets E_IO. restic's own verdict on an SFTP server is only "EOF", so ssh's last line comes too. */
int restic_words_explain(const char *verb, const char *said, struct err *e);
