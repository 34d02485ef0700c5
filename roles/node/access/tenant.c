/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/node/access/tenant.h"

struct str tenant_of(const struct access_door *door, const char *path)
{
	if (!door || !path || !access_policy(door->access))
		return STR("");
	AUTO_FREE char *key = xasprintf(TENANT_FACT "%s", path);
	for (ssize_t len = (ssize_t)strlen(path); len > 0;
	     len = str_rfind(str_n(path, (size_t)len), '/'))
		if (facts_find(access_facts(door->access),
			       str_n(key, strlen(TENANT_FACT) + (size_t)len)))
			return str_n(path, (size_t)len);
	return STR("");
}
