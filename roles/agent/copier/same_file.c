/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/same_file.h"

#include <archive.h>
#include <archive_entry.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include "net/base/arena.h"
#include "net/base/map.h"
#include "roles/agent/copier/tar.h"

#define CHUNK_BYTES   ((size_t)MIB)
#define RUN_BYTES_MIN (4 * TAR_BLOCK_BYTES) /* shorter ones would only fragment the file */

/* ---- whole files ---- */

static bool are_equal(int fd, int other_fd)
{
	AUTO_FREE char *chunk = xmalloc(CHUNK_BYTES);
	AUTO_FREE char *other = xmalloc(CHUNK_BYTES);
	struct stat a, b;
	if (fstat(fd, &a) != 0 || fstat(other_fd, &b) != 0 || a.st_size != b.st_size)
		return false;
	for (off_t at = 0; at < a.st_size;) {
		const ssize_t n = pread(fd, chunk, CHUNK_BYTES, at);
		if (n <= 0 || pread(other_fd, other, (size_t)n, at) != n ||
		    memcmp(chunk, other, (size_t)n) != 0)
			return false;
		at += n;
	}
	return true;
}

/* ---- blocks ---- */

struct file_pair {
	int fd, earlier_fd;
	char *chunk, *earlier_chunk; /* of CHUNK_BYTES */
};

/* The kernel compares the ranges once more. Returns false if the file system cannot share blocks. */
static bool share_range(const struct file_pair *p, off_t at, off_t earlier_at, size_t bytes)
{
	AUTO_FREE struct file_dedupe_range *range =
		xcalloc(1, sizeof(*range) + sizeof(range->info[0]));
	range->src_offset = (uint64_t)earlier_at;
	range->src_length = bytes;
	range->dest_count = 1;
	range->info[0].dest_fd = p->fd;
	range->info[0].dest_offset = (uint64_t)at;
	return ioctl(p->earlier_fd, (int)FIDEDUPERANGE, range) == 0 && range->info[0].status >= 0;
}

static size_t count_equal_bytes(const struct file_pair *p, size_t from, size_t end)
{
	size_t at = from;
	while (at + TAR_BLOCK_BYTES <= end &&
	       memcmp(p->chunk + at, p->earlier_chunk + at, TAR_BLOCK_BYTES) == 0)
		at += TAR_BLOCK_BYTES;
	return at - from;
}

/* Both offsets are at the start of a block. */
static void share_equal_blocks(const struct file_pair *p, off_t at, off_t earlier_at, int64_t bytes)
{
	for (off_t done = 0; done < bytes; done += (off_t)CHUNK_BYTES) {
		const size_t wanted = (size_t)MIN(bytes - done, (int64_t)CHUNK_BYTES);
		const ssize_t n = pread(p->fd, p->chunk, wanted, at + done);
		const ssize_t earlier_n =
			pread(p->earlier_fd, p->earlier_chunk, wanted, earlier_at + done);
		if (n <= 0 || earlier_n <= 0)
			return;
		const size_t end = (size_t)MIN(n, earlier_n);
		for (size_t i = 0, run; i < end; i += run + TAR_BLOCK_BYTES)
			if ((run = count_equal_bytes(p, i, end)) >= RUN_BYTES_MIN)
				(void)share_range(p, at + done + (off_t)i,
						  earlier_at + done + (off_t)i, run);
	}
}

struct tar_member {
	off_t at; /* the start of the block in which its data begins */
	int64_t bytes;
};

/* Maps the names of an archive's large files to struct tar_member. Another file has none. */
static void find_members(int fd, struct arena *a, struct map *out)
{
	struct archive *in = archive_read_new();
	struct archive_entry *entry;
	(void)archive_read_support_format_tar(in);
	int status = lseek(fd, 0, SEEK_SET) == 0 ? archive_read_open_fd(in, fd, TAR_BLOCK_BYTES)
						 : ARCHIVE_FATAL;
	while (status == ARCHIVE_OK || status == ARCHIVE_WARN) {
		status = archive_read_next_header(in, &entry);
		if ((status != ARCHIVE_OK && status != ARCHIVE_WARN) ||
		    archive_entry_size(entry) < TAR_ALIGNED_BYTES || !archive_entry_pathname(entry))
			continue;
		struct tar_member *m = arena_new(a, struct tar_member);
		const off_t begin = archive_filter_bytes(in, 0);
		m->at = begin - begin % (off_t)TAR_BLOCK_BYTES;
		status = archive_read_data_skip(in);
		m->bytes =
			archive_filter_bytes(in, 0) - m->at; /* a sparse file's holes take none */
		(void)map_put_c(out, archive_entry_pathname(entry), m);
	}
	(void)archive_read_free(in);
}

/* Files move within an archive as others grow, so each is compared with the one of its name. */
static void share_blocks(int fd, int earlier_fd)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_FREE char *chunk = xmalloc(CHUNK_BYTES);
	AUTO_FREE char *earlier_chunk = xmalloc(CHUNK_BYTES);
	const struct file_pair p = { fd, earlier_fd, chunk, earlier_chunk };
	struct map members = { 0 }, earlier_members = { 0 };
	if (!share_range(&p, 0, 0, TAR_BLOCK_BYTES))
		return;
	find_members(fd, &a, &members);
	find_members(earlier_fd, &a, &earlier_members);
	map_each(&members, row) {
		const struct tar_member *m = row->value;
		const struct tar_member *earlier = map_find_c(&earlier_members, row->key);
		if (earlier)
			share_equal_blocks(&p, m->at, earlier->at, MIN(m->bytes, earlier->bytes));
	}
	if (map_count(&members) == 0) /* a dump, or the cluster's state */
		share_equal_blocks(&p, 0, 0, lseek(fd, 0, SEEK_END));
	map_fini(&members);
	map_fini(&earlier_members);
}

bool same_file_share(int fd, const char *earlier, const char *path)
{
	AUTO_FD int earlier_fd = open(earlier, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (earlier_fd < 0)
		return false;
	/* A damaged file must not pass for an equal one because its cached pages are intact. */
	(void)posix_fadvise(earlier_fd, 0, 0, POSIX_FADV_DONTNEED);
	if (are_equal(fd, earlier_fd) && link(earlier, path) == 0)
		return true;
	share_blocks(fd, earlier_fd);
	return false;
}
