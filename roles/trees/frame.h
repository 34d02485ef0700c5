/* SPDX-License-Identifier: Apache-2.0 */
/* Messages in a stream of bytes, such as the records of a tree. */
#pragma once

#include "net/protobuf/pb_util.h"

/* Appends a frame: the message's length as a u32, then the message. */
int frame_put(struct buf *out, const pb_msgdesc_t *fields, const void *msg, struct err *e);
/* Cuts a whole frame off *rest, or returns false. */
bool frame_cut(struct str *rest, struct str *out);
