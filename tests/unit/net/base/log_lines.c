/* SPDX-License-Identifier: Apache-2.0 */
/* Many lines that are logged at once. */
#include <fcntl.h>

#include "net/base/buf.h"
#include "net/base/file.h"
#include "net/base/log.h"
#include "tests/lib/test.h"

TEST(log_lines, each_gets_its_head_and_a_long_one_is_cut)
{
	AUTO_FREE char *path = xasprintf("%s/log", test_dir());
	AUTO_FREE char *text = NULL;
	AUTO_BUF struct buf lines = BUF_INIT;
	AUTO_FD int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	for (int i = 0; i < 100; i++)
		buf_printf(&lines, "n=%d %0*d\n", i, i == 50 ? 5000 : i, 0);
	log_set_level(LOG_INFO);
	log_copy_to(fd);
	log_write_many("many", (const char *)lines.data, lines.len);
	log_copy_to(-1);
	EQ_INT(file_read(path, &text, NULL), 0);
	struct str rest = str_of(text);
	for (int i = 0; i < 100; i++) {
		AUTO_FREE char *line = str_dup(str_cut(&rest, '\n'));
		AUTO_FREE char *wanted = xasprintf(": many n=%d 0", i);
		HAS(line, "Z INFO  ");
		HAS(line, wanted);
		TRUE(strlen(line) < 2048);
	}
	EQ_INT(rest.len, 0);
}
