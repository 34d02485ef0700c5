/* SPDX-License-Identifier: Apache-2.0 */
/* See gzip.h. */
#include "net/http/gzip.h"

#include <endian.h>
#include <zlib.h>

#define PIECE_BYTES 16384
#define GZIP_ONLY 16                     /* added to windowBits: gzip format only */
#define MEMORY_LEVEL 8                   /* zlib's default */

static int inflate_all(z_stream *z, struct buf *out, struct err *e)
{
	AUTO_FREE uint8_t *piece = xmalloc(PIECE_BYTES);
	int rc = Z_OK;
	while (rc == Z_OK) {
		z->next_out = piece;
		z->avail_out = PIECE_BYTES;
		rc = inflate(z, Z_NO_FLUSH);
		if (!buf_append(out, piece, PIECE_BYTES - z->avail_out))
			return err_set(e, E_TOOBIG, "the body is larger than %zu bytes when it is decompressed", out->max);
		if (rc == Z_STREAM_END && z->avail_in > 0)
			rc = inflateReset(z);            /* members may follow each other */
	}
	return rc == Z_STREAM_END ? 0 : err_set(e, E_MALFORMED, "the body is not gzip, though its Content-Encoding says so, or it is cut off");
}

int gzip_read(struct str bytes, struct buf *out, struct err *e)
{
	z_stream z = { .next_in = (uint8_t *)bytes.p, .avail_in = (uInt)bytes.len };
	if (bytes.len > UINT32_MAX || inflateInit2(&z, MAX_WBITS + GZIP_ONLY) != Z_OK)
		return err_set(e, E_TOOBIG, "the body cannot be decompressed");
	int rc = inflate_all(&z, out, e);
	(void)inflateEnd(&z);
	return rc;
}

void gzip_flow_write(struct gzip_flow *f, struct str piece, bool last, struct buf *out)
{
	static const uint8_t head[10] = { 0x1f, 0x8b, Z_DEFLATED, [9] = 0xff };
	static z_stream z;
	if ((z.state ? deflateReset(&z) : deflateInit2(&z, Z_BEST_SPEED, Z_DEFLATED, -MAX_WBITS, MEMORY_LEVEL, Z_DEFAULT_STRATEGY)) != Z_OK)
		abort();                         /* out of memory, as in xmalloc */
	if (!f->began)
		f->began = buf_append(out, head, sizeof(head));
	z.next_in = (uint8_t *)piece.p;
	z.avail_in = (uInt)piece.len;
	f->crc = piece.len > 0 ? (uint32_t)crc32(f->crc, z.next_in, z.avail_in) : f->crc;
	f->len += z.avail_in;
	for (z.avail_out = 0; z.avail_out == 0 && (z.next_out = buf_room(out, PIECE_BYTES)); ) {
		z.avail_out = PIECE_BYTES;
		(void)deflate(&z, last ? Z_FINISH : Z_SYNC_FLUSH);       /* it only reports a lack of progress */
		buf_grew(out, PIECE_BYTES - z.avail_out);
	}
	const uint32_t tail[] = { htole32(f->crc), htole32(f->len) };
	if (last)
		(void)buf_append(out, tail, sizeof(tail));
}

int gzip_write(struct str bytes, struct buf *out, struct err *e)
{
	z_stream z = { .next_in = (uint8_t *)bytes.p, .avail_in = (uInt)bytes.len };
	if (bytes.len > UINT32_MAX || deflateInit2(&z, Z_BEST_SPEED, Z_DEFLATED, MAX_WBITS + GZIP_ONLY, MEMORY_LEVEL, Z_DEFAULT_STRATEGY) != Z_OK)
		return err_set(e, E_TOOBIG, "%zu bytes cannot be compressed", bytes.len);
	size_t room = deflateBound(&z, bytes.len);
	z.next_out = buf_room(out, room);
	z.avail_out = (uInt)room;
	int rc = z.next_out ? deflate(&z, Z_FINISH) : Z_BUF_ERROR;
	if (rc == Z_STREAM_END)
		buf_grew(out, room - z.avail_out);
	(void)deflateEnd(&z);
	return rc == Z_STREAM_END
		       ? 0
		       : err_set(e, E_TOOBIG, "%zu bytes compress to more than %zu bytes",
				 bytes.len, out->max);
}
