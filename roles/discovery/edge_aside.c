/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/discovery/edge_aside.h"

#include <errno.h>
#include <unistd.h>

#include "net/base/file.h"

#define ASIDE_FILE "%s/aside"
#define AHEAD_US   MINUTE /* a later time is from another boot */

int edge_aside_order(const char *dir, int64_t until_us, struct err *e)
{
	AUTO_FREE char *path = xasprintf(ASIDE_FILE, dir);
	AUTO_FREE char *next = xasprintf(ASIDE_FILE ".next", dir);
	AUTO_FREE char *text = xasprintf("%lld", (long long)until_us);
	if (until_us != 0)
		return file_replace(next, path, 0644, str_of(text), e);
	return unlink(path) == 0 || errno == ENOENT ? 0 : err_sys(e, "remove '%s'", path);
}

bool edge_aside_is_ordered(const char *dir, int64_t now_us)
{
	AUTO_FREE char *path = xasprintf(ASIDE_FILE, dir);
	AUTO_FREE char *text = NULL;
	int64_t until_us;
	return file_read(path, &text, NULL) == 0 && str_i64(str_of(text), &until_us) &&
	       until_us > now_us && until_us < now_us + AHEAD_US;
}
