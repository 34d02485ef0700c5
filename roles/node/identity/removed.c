/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/identity/removed.h"

#include <unistd.h>

#include "net/base/file.h"
#include "net/base/log.h"

bool removed_note(const struct node *n, bool removed)
{
	AUTO_FREE char *path = node_path(n, REMOVED_FILE);
	bool before = access(path, F_OK) == 0;
	struct err e = { 0 };
	if (removed && !before && file_write_text(path, 0644, "the cluster removed this node\n", &e) != 0)
		LOG(WARN, "cannot record that the cluster removed this node", "reason=%s", e.text);
	if (!removed && before)
		(void)unlink(path);
	return before;
}
