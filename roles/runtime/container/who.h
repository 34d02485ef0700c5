/* SPDX-License-Identifier: Apache-2.0 */
/* Resolves a container's user from its /etc/passwd and /etc/group, by Docker's rules. Pure. */
#pragma once

#include <sys/types.h>

#include "net/base/err.h"
#include "net/base/str.h"

#define WHO_GROUPS_MAX 64

struct who {
	uid_t uid;
	gid_t gid;
	gid_t groups[WHO_GROUPS_MAX];        /* supplementary groups */
	size_t group_count;
	char home[256];                      /* "/" if the files give none */
};

/*
 * Resolves text: "name" or "id", optionally followed by ":group" or ":id"; NULL or "" means root. A
 * number is always an id, never a name. Without an explicit group the user gets the groups that the
 * files list. passwd, group: the untrusted contents of /etc/passwd and /etc/group.
 * E_INVALID: unknown user or group, or id out of range.
 */
int who_find(struct str passwd, struct str group, const char *text, struct who *out, struct err *e);
/* Adds a supplementary group by name or id. E_INVALID, E_TOOBIG (WHO_GROUPS_MAX). */
int who_add_group(struct str group, const char *text, struct who *w, struct err *e);
