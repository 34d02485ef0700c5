/* SPDX-License-Identifier: Apache-2.0 */
/* gzip (RFC 1952) of whole bodies, and of bodies that pass in pieces. */
#pragma once

#include "net/base/buf.h"
#include "net/base/err.h"

/* Decompress into `out`. E_TOOBIG: over out's limit. E_MALFORMED: not gzip, or truncated. */
int gzip_read(struct str bytes, struct buf *out, struct err *e);
/* Compress into `out`, favouring speed. E_TOOBIG: over out's limit, or too large for zlib. */
int gzip_write(struct str bytes, struct buf *out, struct err *e);

/*
 * A body that is compressed as it passes. Each piece is compressed by itself and can be read at
 * once, so between pieces it needs only this, not zlib's 256 KB. Begin with zeros.
 */
struct gzip_flow {
	uint32_t crc, len;
	bool began;
};
/* Append the next piece, of less than 4 GiB. Only for one thread of a process. */
void gzip_flow_write(struct gzip_flow *f, struct str piece, bool last, struct buf *out);
