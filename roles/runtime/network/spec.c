/* SPDX-License-Identifier: Apache-2.0 */
/* The CNI specification: its versions, and fields of configurations that our own plugins do not support. */
#include "roles/runtime/network/plugins.h"

static const char *const versions[] = { "0.1.0", "0.2.0", "0.3.0", "0.3.1", "0.4.0", "1.0.0", "1.1.0" };

const char *cni_version_at(int rank) { return rank >= 1 && rank <= (int)ARRAY_LEN(versions) ? versions[rank - 1] : NULL; }

int cni_version_rank(const char *version)
{
	for (int rank = 1; version && cni_version_at(rank); rank++)
		if (strcmp(cni_version_at(rank), version) == 0)
			return rank;
	return 0;
}

static bool means_something(yyjson_val *v)
{
	return v && !yyjson_is_null(v) && !yyjson_is_false(v) && !(yyjson_is_num(v) && yyjson_get_num(v) == 0) &&
	       !(yyjson_is_ctn(v) && yyjson_get_len(v) == 0) && !(yyjson_is_str(v) && yyjson_get_len(v) == 0);
}

int cni_refuse(yyjson_val *object, const char *plugin, const char *const *members, struct err *e)
{
	for (; *members; members++)
		if (means_something(yyjson_obj_get(object, *members)))
			return err_set(e, E_UNSUPPORTED,
				       "the built-in '%s' does not support '%s'; remove it, or "
				       "install the external plugin",
				       plugin, *members);
	return 0;
}
