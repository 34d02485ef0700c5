/* SPDX-License-Identifier: Apache-2.0 */
/*
 * The executable as it is, but its time of day is off by as many seconds as /run/clock-offset says, from one moment to the next. The machine's own
 * clock stays as it is. While /run/clock-hurry exists, hourly timers fire after a second. See tests/e2e/masters/clock.sh.
 */
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#include "net/base/time.h"
#include "net/loop/loop.h"

static int64_t offset_s(void)
{
	char text[32];
	int fd = open("/run/clock-offset", O_RDONLY | O_CLOEXEC);
	ssize_t n = fd >= 0 ? read(fd, text, sizeof(text) - 1) : 0;
	if (fd >= 0)
		(void)close(fd);
	text[n > 0 ? n : 0] = '\0';
	return strtoll(text, NULL, 10);
}

/* The linker leads calls to us (--wrap): our own code asks the first, libraries the second. */
int64_t __real_time_unix_us(void);
time_t __real_time(time_t *out);
int64_t __wrap_time_unix_us(void);
time_t __wrap_time(time_t *out);

int64_t __wrap_time_unix_us(void) { return __real_time_unix_us() + offset_s() * 1000000; }

time_t __wrap_time(time_t *out)
{
	time_t now = __real_time(NULL) + (time_t)offset_s();
	if (out)
		*out = now;
	return now;
}

typedef void timer_fn(struct loop_timer *t);
typedef void start_fn(struct loop *l, struct loop_timer *t, int64_t delay_us, timer_fn *fn);
start_fn __real_loop_timer_start, __real_loop_timer_start_lazy;
start_fn __wrap_loop_timer_start, __wrap_loop_timer_start_lazy;

static int64_t hurried(int64_t delay_us)
{
	return delay_us == HOUR && access("/run/clock-hurry", F_OK) == 0 ? SEC : delay_us;
}

void __wrap_loop_timer_start(struct loop *l, struct loop_timer *t, int64_t delay_us, timer_fn *fn)
{
	__real_loop_timer_start(l, t, hurried(delay_us), fn);
}

void __wrap_loop_timer_start_lazy(struct loop *l, struct loop_timer *t, int64_t delay_us, timer_fn *fn)
{
	__real_loop_timer_start_lazy(l, t, hurried(delay_us), fn);
}
