/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/trees/room.h"

#include <sys/stat.h>
#include <sys/statvfs.h>

#include "roles/mesos/disk_space.h"

static int64_t urgent_bytes = INT64_MAX; /* a copier is a process with one piece of work */

void room_open_reserve(int64_t bytes)
{
	urgent_bytes = bytes;
}

uint64_t room_device(int fd)
{
	struct stat st;
	return fstat(fd, &st) == 0 ? st.st_dev : 0;
}

int room_check(int fd, int64_t bytes, struct err *e)
{
	struct statvfs s;
	if (fstatvfs(fd, &s) != 0 || s.f_blocks == 0)
		return 0; /* some network file systems do not tell */
	long long free_bytes = (long long)s.f_bavail * (long long)s.f_frsize;
	long long reserve = disk_space_reserve((int64_t)(s.f_blocks * s.f_frsize));
	if (urgent_bytes <= reserve / 2)
		reserve /= 4;
	if (bytes <= free_bytes - reserve)
		return 0;
	return err_set(e, E_NOSPACE,
		       "its disk has %lld MB free, and the copy needs %lld MB and a reserve of "
		       "%lld MB; free some space there",
		       free_bytes / MIB, bytes / MIB + 1, reserve / MIB);
}

int room_check_ample(int fd, int64_t bytes, struct err *e)
{
	struct statvfs s;
	if (fstatvfs(fd, &s) != 0 || s.f_blocks == 0)
		return 0;
	const long long free_bytes = (long long)s.f_bavail * (long long)s.f_frsize;
	if (disk_space_of(free_bytes - bytes, (int64_t)(s.f_blocks * s.f_frsize)) ==
	    DISK_SPACE_AMPLE)
		return 0;
	return err_set(e, E_NOSPACE,
		       "its disk has %lld MB free, so a copy of %lld MB would leave production too "
		       "little; free some space there",
		       free_bytes / MIB, bytes / MIB + 1);
}
