/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The talk between a client and its builder, over the standard input and output of the build's task.
 * The client sends the order. Then the builder asks, with one line of JSON each time:
 *
 *   {"files": [INDEX…]}    the client sends these files of the order's list, one after the other
 *   {"get": PATH}          it sends {"status": 200} and what the cluster's registry has at /v2/PATH,
 *                          or {"status", "message"}
 *   {"manifest": TEXT}     the image is complete, and its new blobs are in BUILD_OUTBOX
 *   {"error": TEXT}        the build has failed
 *
 * After the last two, the builder waits for the end of its input. The order has these members:
 *
 *   files       see context.h            context     the top directory of the main context
 *   contexts    name -> top directory    dockerfile  its text
 *   flags       of `buildah build`       secrets     id -> value in base64
 *   logins      a config.json            hosts       the registries of the bases
 *   known       digest -> size, of the blobs that the cluster has
 *
 * Everything from the client is a series of frames, and ends with an empty frame. A frame is a
 * length (4 bytes, big-endian) and that many bytes of gzip.
 */
#pragma once

#include "net/json.h"

#define CHANNEL_PIECE_BYTES ((size_t)(256 * KIB)) /* in one frame, unpacked */

/* Appends the frames for `bytes`, without the empty one. */
int channel_pack(struct str bytes, struct buf *out, struct err *e);
void channel_pack_end(struct buf *out);

/* The builder's side. These block. E_CLOSED: the client has left. */
int channel_read_json(int fd, struct arena *a, yyjson_val **out, struct err *e);
int channel_read_file(int fd, const char *path, struct err *e);
/* Prints {"KEY": JSON} and {"KEY": "TEXT"}. */
int channel_ask(int fd, const char *key, struct str json, struct err *e);
int channel_ask_text(int fd, const char *key, struct str text, struct err *e);
