/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/trees/block_pack.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

#include "net/tls/tls.h"

static_assert(sizeof(struct block_row) == 18, "a stored row");

struct block_pack_name block_pack_name(const char *prefix, uint64_t id)
{
	struct block_pack_name name;
	(void)snprintf(name.text, sizeof(name.text), "%s%016" PRIx64, prefix, id);
	return name;
}

bool block_pack_parse_name(const char *prefix, const char *name, uint64_t *out_id)
{
	if (!cstr_starts(name, prefix))
		return false;
	*out_id = strtoull(name + strlen(prefix), NULL, 16);
	return cstr_eq(block_pack_name(prefix, *out_id).text, name);
}

bool block_pack_is_plausible(const struct block_pack *p)
{
	return p->data_bytes <= BLOCK_PACK_BYTES_MAX && p->row_count <= BLOCK_PACK_ROWS_MAX &&
	       p->row_count > 0;
}

static size_t table_bytes(const struct block_pack *p)
{
	return p->row_count * sizeof(struct block_row);
}

int64_t block_pack_file_bytes(const struct block_pack *p)
{
	return BLOCK_PACK_DATA_AT + (int64_t)p->data_bytes + (int64_t)table_bytes(p);
}

struct block_row block_pack_row(struct str block)
{
	struct block_row row = { .bytes = (uint16_t)block.len };
	uint8_t sum[32];
	assert(block.len <= BLOCK_BYTES);
	sha256(block.p, block.len, sum);
	memcpy(row.hash, sum, sizeof(row.hash));
	return row;
}

/* ---- reading ---- */

int block_pack_open_file(int dir, const char *name)
{
	AUTO_FD int fd = openat(dir, name, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	struct stat st;
	if (fd < 0 || fstat(fd, &st) != 0)
		return -1;
	errno = EINVAL;
	return S_ISREG(st.st_mode) ? MOVE_FD(fd) : -1;
}

bool block_pack_read_at(int fd, void *out, size_t len, int64_t at)
{
	for (size_t got = 0; got < len;) {
		const ssize_t n = pread(fd, (char *)out + got, len - got, at + (off_t)got);
		if (n <= 0)
			return false;
		got += (size_t)n;
	}
	return true;
}

void block_pack_read_or_zero(int fd, uint8_t *out, size_t len, int64_t at)
{
	const bool is_whole = block_pack_read_at(fd, out, len, at);
	for (size_t i = 0, n; !is_whole && i < len; i += n) {
		n = MIN(len - i, BLOCK_BYTES - ((size_t)at + i) % BLOCK_BYTES);
		memset(out + i, 0, n);
		(void)block_pack_read_at(fd, out + i, n, at + (int64_t)i); /* hashes will tell */
	}
}

static void read_into(int fd, size_t len, int64_t at, struct buf *out)
{
	buf_reset(out);
	block_pack_read_or_zero(fd, buf_room(out, len), len, at);
	buf_grew(out, len);
}

bool block_pack_has_table(const struct block_pack *p, struct str table)
{
	uint8_t sum[32];
	sha256(table.p, table.len, sum);
	return table.len == table_bytes(p) && memcmp(sum, p->table_sum, sizeof(p->table_sum)) == 0;
}

bool block_pack_read_table(int fd, const struct block_pack *p, struct buf *out)
{
	read_into(fd, table_bytes(p), BLOCK_PACK_DATA_AT + (int64_t)p->data_bytes, out);
	return block_pack_has_table(p, buf_view(out));
}

void block_pack_read(int fd, const struct block_pack *p, struct buf *out)
{
	(void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); /* what counts is on the disk */
	read_into(fd, (size_t)block_pack_file_bytes(p), 0, out);
	(void)posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); /* and the cache is for the tasks */
}

bool block_pack_is_intact(const struct block_pack *p, struct str file)
{
	if ((int64_t)file.len != block_pack_file_bytes(p) ||
	    memcmp(file.p, &p->id, sizeof(p->id)) != 0)
		return false;
	struct str data = str_n(file.p + BLOCK_PACK_DATA_AT, p->data_bytes);
	const struct str table = str_from(file, BLOCK_PACK_DATA_AT + data.len);
	for (size_t at = 0; at < table.len; at += sizeof(struct block_row)) {
		struct block_row row;
		memcpy(&row, table.p + at, sizeof(row));
		if (row.bytes > MIN(data.len, (size_t)BLOCK_BYTES))
			return false;
		const struct block_row found = block_pack_row(str_head(data, row.bytes));
		if (memcmp(&found, &row, sizeof(row)) != 0)
			return false;
		data = str_from(data, row.bytes);
	}
	return data.len == 0 && block_pack_has_table(p, table);
}

/* ---- trust; where the time cannot be set, nothing is shared ---- */

bool block_pack_is_trusted(int fd, const struct block_pack *p)
{
	struct stat st;
	return fstat(fd, &st) == 0 && st.st_size == block_pack_file_bytes(p) &&
	       st.st_mtim.tv_sec == p->made_s && st.st_mtim.tv_nsec == 0;
}

void block_pack_trust(int fd, const struct block_pack *p)
{
	(void)futimens(fd, (const struct timespec[]){ { 0, UTIME_OMIT }, { p->made_s, 0 } });
}

void block_pack_distrust(int fd)
{
	(void)futimens(fd, NULL); /* now, which is later than any made_s */
	(void)fsync(fd);
}
