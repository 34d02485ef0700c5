/* SPDX-License-Identifier: Apache-2.0 */
/* Resolves the Location of a redirect (RFC 3986, 5.2), for clients that follow it. */
#pragma once

#include "net/base/arena.h"
#include "net/base/str.h"

/* Resolves `location` against `url`, in the arena. NULL if it is invalid, or from https to http. */
char *redirect_resolve(struct arena *a, const char *url, struct str location);
