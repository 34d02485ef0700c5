/* SPDX-License-Identifier: Apache-2.0 */
#include "tests/lib/test.h"

#include "net/base/file.h"
#include "net/base/time.h"
#include "roles/log/logs/log_times.h"

TEST(log_times, lines_of_a_pods_task_have_the_time_of_their_note)
{
	AUTO_FREE char *nested = xasprintf("%s/containers", test_dir());
	AUTO_FREE char *task = xasprintf("%s/inner", nested), *log = xasprintf("%s/stdout", task);
	const int64_t then_us = time_unix_us() - HOUR;
	struct err e = { 0 };
	struct log_times times;
	struct stat st;
	TRUE(mkdir(nested, 0700) == 0 && mkdir(task, 0700) == 0);
	EQ_INT(file_write_text(log, 0600, "one\n", &e), 0);
	TRUE(log_times_note(test_dir(), test_dir(), 0, then_us));
	FALSE(log_times_note(test_dir(), test_dir(), then_us + 2 * HOUR, then_us + 3 * HOUR));
	log_times_load(test_dir(), &times);
	EQ_INT(stat(log, &st), 0);
	EQ_INT(log_times_of(&times, &st, 4), then_us);
	TRUE(log_times_of(&times, &st, 5) > then_us);
	log_times_fini(&times);
}
