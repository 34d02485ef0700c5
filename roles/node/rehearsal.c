/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/rehearsal.h"

#include "net/base/file.h"

bool rehearsal_is_marked(const char *state_dir)
{
	AUTO_FREE char *path = xasprintf("%s/" REHEARSAL_FILE, state_dir);
	return access(path, F_OK) == 0;
}

int rehearsal_mark(const char *state_dir, struct err *e)
{
	AUTO_FREE char *path = xasprintf("%s/" REHEARSAL_FILE, state_dir);
	return file_write_text(path, 0644, "restored with --rehearse\n", e);
}

int rehearsal_forbids(const struct node *n, const char *deed, struct err *e)
{
	if (!n->rehearsal)
		return 0;
	return err_set(e, E_CONFLICT,
		       "this cluster is a rehearsal, and %s; for a real cluster, restore the "
		       "backup without --rehearse",
		       deed);
}
