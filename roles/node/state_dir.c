/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/state_dir.h"

#include "net/base/base.h"
#include "net/base/str.h"

#define DEFAULT_DIR "/var/lib/dcos"

static bool holds_node(const char *dir)
{
	AUTO_FREE char *path = xasprintf("%s/identity", dir);
	return access(path, F_OK) == 0;
}

void state_dir_find(char **dir)
{
	const char *up = getenv("DCOS_UP_STATE_DIR");
	if (holds_node(*dir))
		return;
	char *local = xasprintf("%s/m1", !cstr_eq(*dir, DEFAULT_DIR) ? *dir : up ? up : DEFAULT_DIR "/up");
	if (holds_node(local)) {
		free(*dir);
		*dir = local;
	} else {
		free(local);
	}
}
