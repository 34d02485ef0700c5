/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Proves that a container has left its volumes unchanged, so that an older version may run on them.
 * The proof is each file's change time, which no program can set. In doubt the answer is "changed":
 * on a file system with another machine's clock, after an error, and for too many files.
 */
#pragma once

#include "net/base/arena.h"
#include "proto/mesos.pb.h"

struct data_watch;

/* Call before the program starts. Copies the paths. Returns NULL if there are none. */
struct data_watch *data_watch_new(char *const *paths, size_t count);
void data_watch_free(struct data_watch *w); /* NULL ok */
/* Call when the container is empty. Blocks for a few seconds at most. False for NULL. */
bool data_watch_is_unchanged(const struct data_watch *w);
/* Adds LABEL_DATA_UNCHANGED to a terminal status if that holds. NULL ok. */
void data_watch_fill(const struct data_watch *w, struct arena *a, mesos_v1_TaskStatus *s);
