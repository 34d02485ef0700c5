/* SPDX-License-Identifier: Apache-2.0 */
/* Reads whole files into memory, with a size limit. For blocking helper processes. */
#pragma once

#include "net/base/buf.h"
#include "net/base/err.h"
#include "roles/node/machine/authorities.h"

/* Reads fd to EOF. name: for error messages. E_TOOBIG, E_IO. */
int read_fd(int fd, const char *name, size_t max, struct buf *out, struct err *e);
/* Reads a file, which must not be a symlink. E_NOTFOUND, … */
int read_path(const char *path, size_t max, struct buf *out, struct err *e);
/* Reads a file below an untrusted directory, refusing symlinks anywhere in `name`. */
int read_below(const char *dir, const char *name, size_t max, struct buf *out, struct err *e);
