/* SPDX-License-Identifier: Apache-2.0 */
/* What `dcos backup` shares with its commands in other files. */
#pragma once

#include "net/base/err.h"

/* Reads the value of --at. With out_is_latest NULL, "latest" is no time. */
int backup_read_time(const char *text, int64_t *out_us, bool *out_is_latest, struct err *e);
