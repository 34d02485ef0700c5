/* SPDX-License-Identifier: Apache-2.0 */
/* Reads a file, pipe or socket to its end. The caller opens it and words the error. */
#pragma once

#include "net/base/buf.h"

/*
 * Append all that is left in `fd` to `out`. Blocks. Returns 0, or -1 with errno set; `out` keeps
 * what was read. EFBIG: out->max was reached before the end was seen.
 * A negative `fd` fails with errno unchanged, so the result of open() needs no check of its own.
 */
int read_whole(int fd, struct buf *out);
