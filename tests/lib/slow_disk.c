/* SPDX-License-Identifier: Apache-2.0 */
/* See slow_disk.h. */
#include "tests/lib/slow_disk.h"

#include "tests/lib/test.h"

static struct work *disk_work[16];
static size_t disk_work_count;
static struct loop_virtual clocks;

static void take_work(struct loop_virtual *v UNUSED, struct work *w)
{
	TRUE(disk_work_count < ARRAY_LEN(disk_work));
	disk_work[disk_work_count++] = w;
}

struct loop *slow_disk_loop(void)
{
	clocks = (struct loop_virtual){ .now_us = SEC, .unix_us = HOUR, .work = take_work };
	disk_work_count = 0;
	return loop_new_virtual(&clocks, 1);
}

void slow_disk_pass(struct loop *l, int64_t us, bool disk_works)
{
	for (; us > 0; us -= 100 * MSEC) {
		clocks.now_us += 100 * MSEC;
		clocks.unix_us += 100 * MSEC;
		loop_virtual_turn(l);
		while (disk_works && disk_work_count > 0) {
			struct work *w = disk_work[--disk_work_count];
			loop_virtual_work_run(w);
			loop_virtual_work_done(w);
		}
	}
}
