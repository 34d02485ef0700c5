/* SPDX-License-Identifier: Apache-2.0 */
/* Responses that take long to write. Other clients are served between their parts. */
#pragma once

#include "net/base/buf.h"
#include "net/http/http.h"

/* Appends the next part of the body. Returns false if that was the last. */
typedef bool http_part_fn(void *arg, struct buf *out);

/*
 * Replies 200 with what `next` writes: in one piece if it is short, else chunked. `arg` must live
 * as long as the request, e.g. in its arena. Takes over r->user, r->gone and r->drained.
 */
void http_reply_parts(struct http_req *r, const char *content_type, http_part_fn *next, void *arg);
