/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/copier/same_file.h"

#include <fcntl.h>
#include <sys/stat.h>

#define CHUNK_BYTES ((size_t)MIB)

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

bool same_file_share(int fd, const char *earlier, const char *path)
{
	AUTO_FD int earlier_fd = open(earlier, O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
	if (earlier_fd < 0)
		return false;
	/* A damaged file must not pass for an equal one because its cached pages are intact. */
	(void)posix_fadvise(earlier_fd, 0, 0, POSIX_FADV_DONTNEED);
	return are_equal(fd, earlier_fd) && link(earlier, path) == 0;
}
