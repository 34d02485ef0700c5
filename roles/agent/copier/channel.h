/* SPDX-License-Identifier: Apache-2.0 */
/*
 * A copier's conversation with its agent, on the socket that is its standard input. The agent sends
 * a volume.Ask and the copier answers with a volume.Piece, strictly in turn. While a piece travels,
 * the copier already works on the next.
 */
#pragma once

#include "net/protobuf/pb_util.h"
#include "proto/volume.pb.h"
#include "roles/trees/frame.h"

struct copier_channel {
	volume_Ask ask; /* the last one, in the arena */
	bool asked;     /* it is not answered yet */
	struct arena arena;
	struct buf in, out;
	unsigned small_answers; /* since the last large ask or answer */
};

/* Blocks until there is an unanswered ask. E_CLOSED: the agent has ended the session. */
int channel_await(struct copier_channel *c, struct err *e);
int channel_answer(struct copier_channel *c, const volume_Piece *piece, struct err *e);
int channel_confirm(struct copier_channel *c, struct err *e); /* answers with an empty piece */

int channel_write(void *channel, struct str bytes, struct err *e);
int channel_end(struct copier_channel *c, struct err *e);
/* *out is valid until the next call. At the end it is empty, and the caller confirms that. */
int channel_read(void *channel, struct str *out, struct err *e);
