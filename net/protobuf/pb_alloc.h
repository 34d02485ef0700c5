/* SPDX-License-Identifier: Apache-2.0 */
/*
 * nanopb's PB_SYSTEM_HEADER. It makes decoding allocate from the arena passed to pb_read. Other
 * code includes net/protobuf/pb_util.h instead.
 */
#pragma once

#include <limits.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* The arena of this thread's current decoding, or NULL. Only pb_read sets it. */
struct arena;
extern thread_local struct arena *pb_arena;

/* Returns NULL over the arena's limit, or outside pb_read. `p` is NULL or an earlier result. */
void *arena_pb_realloc(void *p, size_t size);
void arena_pb_free(void *p);               /* no-op: the memory is freed with the arena */
#define pb_realloc(p, size) arena_pb_realloc((p), (size))
#define pb_free(p) arena_pb_free(p)

/* Rename nanopb's stream functions, which clash with those of net/protobuf/pb_util.h. */
#define pb_read nanopb_stream_read
#define pb_write nanopb_stream_write

/* Streams are always buffers, so nanopb need not call a function for each byte. */
#define PB_BUFFER_ONLY 1

/* Encode repeated numbers unpacked, as proto2 does. */
#define PB_ENCODE_ARRAYS_UNPACKED 1
