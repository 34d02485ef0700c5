/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/own_registry.h"

#define DIGEST_DIGITS 64

bool registry_is_own(const char *host)
{
	static const char *const names[] = {
		"registry.component.thisdcos.directory", "registry.component.thisdcos.directory:5000", "master.mesos:5000", "leader.mesos:5000",
	};
	for (size_t i = 0; i < ARRAY_LEN(names); i++)
		if (str_ieq(str_of(host), str_of(names[i])))
			return true;
	return false;
}

static bool has_only(struct str s, const char *letters)
{
	for (size_t i = 0; i < s.len; i++)
		if (!s.p[i] || !strchr(letters, s.p[i]))
			return false;
	return true;
}

bool registry_path_is_blob(struct str path_query)
{
	struct str digest = str_cut(&path_query, '?'), above = str_cut(&digest, ':');
	return digest.len == DIGEST_DIGITS && has_only(digest, "0123456789abcdef") &&
	       str_starts(above, STR("/v2/")) && str_ends(above, STR("/blobs/sha256")) &&
	       has_only(above, "abcdefghijklmnopqrstuvwxyz0123456789._-/");
}
