/* SPDX-License-Identifier: Apache-2.0 */
/* Tells the manual which keys of Compose files are refused or ignored. */
#pragma once

#include "net/base/buf.h"

/*
 * Appends a sentence if the key is not supported in full. `path` begins at the top of the file, and
 * has "*" for each name or item. Returns false if the sentence also covers the keys below `path`.
 */
bool compose_describe_support(const char *path, struct buf *out);
