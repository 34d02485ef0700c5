/* SPDX-License-Identifier: Apache-2.0 */
#include "net/zip.h"

#include <time.h>
#include <zlib.h>

#include "net/base/file.h"

#define LOCAL 0x04034b50u
#define CENTRAL 0x02014b50u
#define DIRECTORY_END 0x06054b50u
#define NEEDS 20                         /* version 2.0: deflate */
#define UTF8 0x0800
#define DEFLATED 8
#define UNIX_FILE ((3u << 8) | NEEDS)

void zip_init(struct zip *z, int fd)
{
	*z = (struct zip){ .fd = fd, .mode = 0600 };
	buf_init(&z->directory, 64 * MIB);
}

void zip_fini(struct zip *z) { buf_fini(&z->directory); }

static void put16(struct buf *b, unsigned v)
{
	buf_putc(b, (char)(v & 0xff));
	buf_putc(b, (char)(v >> 8 & 0xff));
}

static void put32(struct buf *b, uint32_t v)
{
	put16(b, v & 0xffff);
	put16(b, v >> 16);
}

static int write_out(struct zip *z, const struct buf *b, struct err *e)
{
	if (file_write_all(z->fd, buf_view(b)) != 0)
		return err_sys(e, "write the archive");
	z->size += (int64_t)b->len;
	return 0;
}

static int deflate_all(struct str content, struct buf *out, struct err *e)
{
	z_stream s = { .next_in = (unsigned char *)(uintptr_t)content.p, .avail_in = (unsigned)content.len };
	if (deflateInit2(&s, Z_BEST_SPEED, Z_DEFLATED, -MAX_WBITS, 8, Z_DEFAULT_STRATEGY) != Z_OK)
		return err_set(e, E_TOOBIG, "no memory to compress a file");
	size_t bound = deflateBound(&s, content.len);
	s.next_out = buf_room(out, bound);
	s.avail_out = (unsigned)bound;
	int rc = s.next_out ? deflate(&s, Z_FINISH) : Z_MEM_ERROR;
	buf_grew(out, s.total_out);
	(void)deflateEnd(&s);
	return rc == Z_STREAM_END ? 0 : err_set(e, E_TOOBIG, "a file is too large to compress");
}

/* Write the fields shared by a file's local header and its central directory record. */
static void put_file(struct buf *b, int64_t unix_s, struct str content, size_t packed, size_t name_len)
{
	struct tm tm;
	const time_t seconds = unix_s;
	(void)gmtime_r(&seconds, &tm);
	put16(b, UTF8);
	put16(b, DEFLATED);
	put16(b, (unsigned)(tm.tm_hour << 11 | tm.tm_min << 5 | tm.tm_sec / 2));
	put16(b, (unsigned)((tm.tm_year - 80) << 9 | (tm.tm_mon + 1) << 5 | tm.tm_mday));
	put32(b, (uint32_t)crc32(0, (const unsigned char *)content.p, (unsigned)content.len));
	put32(b, (uint32_t)packed);
	put32(b, (uint32_t)content.len);
	put16(b, (unsigned)name_len);
	put16(b, 0);
}

int zip_add(struct zip *z, const char *name, int64_t unix_s, struct str content, struct err *e)
{
	AUTO_BUF struct buf packed = BUF_INIT, head = BUF_INIT;
	if ((uint64_t)z->size + content.len + z->directory.cap > UINT32_MAX || z->count == UINT16_MAX)
		return err_set(e, E_TOOBIG, "the archive is full");
	int rc = deflate_all(content, &packed, e);
	if (rc != 0)
		return rc;
	int64_t at = z->size;
	put32(&head, LOCAL);
	put16(&head, NEEDS);
	put_file(&head, unix_s, content, packed.len, strlen(name));
	buf_puts(&head, name);
	rc = write_out(z, &head, e);
	if (rc == 0)
		rc = write_out(z, &packed, e);
	put32(&z->directory, CENTRAL);
	put16(&z->directory, UNIX_FILE);
	put16(&z->directory, NEEDS);
	put_file(&z->directory, unix_s, content, packed.len, strlen(name));
	put16(&z->directory, 0);                 /* comment */
	put16(&z->directory, 0);                 /* disk */
	put16(&z->directory, 0);                 /* internal attributes; external ones follow */
	put32(&z->directory, (0100000u | z->mode) << 16);
	put32(&z->directory, (uint32_t)at);
	buf_puts(&z->directory, name);
	z->count++;
	return rc;
}

int zip_end(struct zip *z, struct err *e)
{
	AUTO_BUF struct buf end = BUF_INIT;
	int64_t at = z->size;
	int rc = write_out(z, &z->directory, e);
	put32(&end, DIRECTORY_END);
	put32(&end, 0);
	put16(&end, z->count);
	put16(&end, z->count);
	put32(&end, (uint32_t)z->directory.len);
	put32(&end, (uint32_t)at);
	put16(&end, 0);
	return rc == 0 ? write_out(z, &end, e) : rc;
}
