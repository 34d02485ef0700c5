/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/supervisor/lease_file.h"

#include <time.h>

int64_t lease_file_clock_us(void)
{
	struct timespec now;
	(void)clock_gettime(CLOCK_BOOTTIME, &now);
	return now.tv_sec * SEC + now.tv_nsec / 1000;
}

bool lease_file_set(int fd, int64_t until_us)
{
	return pwrite(fd, &until_us, sizeof(until_us), 0) == sizeof(until_us);
}

static int64_t read_end_us(int fd)
{
	int64_t until_us;
	return pread(fd, &until_us, sizeof(until_us), 0) == sizeof(until_us) ? until_us : 0;
}

int64_t lease_file_left_us(int fd)
{
	int64_t until_us = read_end_us(fd);
	/* A read may overlap a renewal. */
	for (int64_t again_us; (again_us = read_end_us(fd)) != until_us;)
		until_us = again_us;
	return until_us == LEASE_FILE_RELEASED ? until_us : until_us - lease_file_clock_us();
}
