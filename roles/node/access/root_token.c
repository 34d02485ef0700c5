/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/access/root_token.h"

#include <glob.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "net/base/file.h"
#include "roles/node/access/access.h"
#include "roles/node/node.h"

#define ANNOUNCEMENT LOCAL_TOKENS "/.coming"
#define PATIENCE_S   30 /* a master that was killed leaves its announcement behind */
#define POLL_US      20000

char *root_token_read(struct str cluster_id)
{
	AUTO_FREE char *pattern = xasprintf(LOCAL_TOKENS "/" STR_FMT, STR_ARG(cluster_id));
	char *token = NULL;
	glob_t found = { 0 };
	if (glob(pattern, 0, NULL, &found) == 0 && found.gl_pathc == 1 &&
	    file_read(found.gl_pathv[0], &token, NULL) == 0)
		token[strcspn(token, "\n")] = 0;
	globfree(&found);
	return token;
}

static bool is_announced(void)
{
	struct stat st;
	return stat(ANNOUNCEMENT, &st) == 0 && llabs(time(NULL) - st.st_mtime) < PATIENCE_S;
}

char *root_token_await(struct str cluster_id)
{
	while (is_announced())
		(void)usleep(POLL_US);
	return root_token_read(cluster_id);
}

void root_token_announce(bool is_coming)
{
	struct err ignored = { 0 }; /* root's first command then asks for a login */
	if (!is_coming)
		(void)unlink(ANNOUNCEMENT);
	else if (access(ANNOUNCEMENT, F_OK) != 0 && node_mkdirs(LOCAL_TOKENS, 0700, &ignored) == 0)
		(void)file_write_text(ANNOUNCEMENT, 0600, "", &ignored);
}
