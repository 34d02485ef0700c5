/* SPDX-License-Identifier: Apache-2.0 */
#include <limits.h>
#include <stdio.h>

#include "net/base/format.h"
#include "tests/lib/test.h"

static PRINTF(1, 2) void as_libc(const char *fmt, ...)
{
	for (size_t size = 0; size < 40; size++) {
		char ours[48], libcs[48];
		va_list ap, again;
		memset(ours, '#', sizeof(ours));
		memset(libcs, '#', sizeof(libcs));
		va_start(ap, fmt);
		va_copy(again, ap);
		int got = format_list(ours, size, fmt, ap), want = vsnprintf(libcs, size, fmt, again);
		va_end(again);
		va_end(ap);
		if (got != want || memcmp(ours, libcs, sizeof(ours)) != 0)
			FAIL("'%s' in %zu bytes: '%.48s', not '%.48s'", fmt, size, ours, libcs);
	}
}

TEST(format, gives_what_libc_gives_in_each_size)
{
	as_libc("plain");
	as_libc("%s: %s", "name", "");
	as_libc("%u.%u %u", 0U, 10U, UINT_MAX);
	as_libc("%.*s|%.*s|%.*s|%.*s", 2, "long", 9, "short", 0, "none", -1, "all");
	as_libc("%s %d %% %5s %.2s %s", "then libc", -3, "a", "bcd", "end");
}
