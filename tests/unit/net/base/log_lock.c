/* SPDX-License-Identifier: Apache-2.0 */
/* The lock between the writers of a log and its rotation. */
#include <fcntl.h>

#include "net/base/file.h"
#include "net/base/log.h"
#include "net/base/log_lock.h"
#include "net/base/time.h"
#include "tests/lib/test.h"

TEST(log_lock, a_line_waits_for_rotation_but_not_for_ever)
{
	AUTO_FREE char *path = xasprintf("%s/a.log", test_dir());
	AUTO_FREE char *text = NULL;
	AUTO_FD int writer = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
	AUTO_FD int rotation = open(path, O_RDWR | O_CLOEXEC);
	log_set_level(LOG_WARN);
	log_copy_to(writer);
	LOG(WARN, "first", NULL);
	EQ_INT(log_lock_all(rotation), true);
	int64_t start_us = time_now_us();
	LOG(WARN, "second", NULL);
	log_copy_to(-1);
	EQ_INT(time_now_us() - start_us >= LOG_LOCK_WAIT_US, true);
	EQ_INT(file_read(path, &text, NULL), 0);
	EQ_INT(strstr(text, "second") != NULL, true);
}
