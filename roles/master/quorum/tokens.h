/* SPDX-License-Identifier: Apache-2.0 */
/*
 * Makes, checks, lists and revokes join tokens. The table "master_tokens" has their digests and
 * expiry times. The first eight digits of a key tell what it stands for, so that one kind of token
 * cannot pass for another:
 *
 *   00000000…   a token for agents that expires
 *   ffffffff…   the lasting token for agents (identity/token) is revoked
 *   others      a token for one master
 *
 * A token's id is the end of its key. Any other token is revoked by making it expire.
 */
#pragma once

#include "proto/tokens.pb.h"
#include "roles/master/quorum/quorum_int.h"

/* Whether the token would admit a new master or agent now. E_DENIED. */
int tokens_check(struct quorum *q, const char *text, bool master, struct err *e);
/* Answer a request on the leader. The reply counts once *out_change, if not empty, is replicated. */
int tokens_answer(struct quorum *q, struct arena *a, const tokens_Request *in, tokens_Reply *out,
		  struct buf *out_change, struct err *e);
