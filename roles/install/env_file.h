/* SPDX-License-Identifier: Apache-2.0 */
/* Reads the operator's NAME=VALUE files as systemd's EnvironmentFile does. */
#pragma once

#include "net/base/arena.h"
#include "net/base/str.h"

/* Take the next assignment from *rest and return it as "NAME=VALUE". NULL at the end. */
char *env_file_next(struct arena *a, struct str *rest);
