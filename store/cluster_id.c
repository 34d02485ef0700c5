/* SPDX-License-Identifier: Apache-2.0 */
#include "store/cluster_id.h"

#include "net/base/rnd.h"

#define VERSION_AT    14
#define SAFE_DEFAULTS '8'

void cluster_id_make(char out[CLUSTER_ID_BYTES])
{
	rnd_uuid4(out);
	out[VERSION_AT] = SAFE_DEFAULTS;
}

bool cluster_id_has_safe_defaults(const char *id)
{
	return strlen(id) == CLUSTER_ID_BYTES - 1 && id[VERSION_AT] == SAFE_DEFAULTS;
}
