/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/closed.h"

#include "net/base/file.h"
#include "roles/node/keeper.h"

bool closed_recall(const struct node *n)
{
	AUTO_FREE char *path = node_path(n, ACCESS_MODE_FILE);
	AUTO_FREE char *text = NULL;
	return keeper_read(path, &text, NULL) == 0 && cstr_starts(text, "closed");
}

/* All roles of the node may call this at once; file_write_text gives each its own temporary file. */
int closed_remember(struct node *n, bool closed, struct err *e)
{
	AUTO_FREE char *path = node_path(n, ACCESS_MODE_FILE);
	if (keeper_runs())
		return 0;                /* the roles that are root rely on this file, so only they write it */
	return file_write_text(path, 0600, closed ? "closed\n" : "open\n", e);
}
