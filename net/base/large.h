/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Caches a few large blocks for a busy thread. musl maps each one anew, and faulting its pages in
 * costs more than copying the message that it holds. All blocks come from malloc.
 */
#pragma once

#include "net/base/base.h"

/* As xrealloc, but it keeps only the first `used` bytes. */
void *large_resize(void *block, size_t used, size_t size);
void large_free(void *block, size_t size);
/* For this thread. Switching it off frees the cache. */
void large_keep_spares(bool on);
/* Caches smaller blocks too, for a thread that holds only a few at a time. */
void large_keep_above(size_t bytes);
