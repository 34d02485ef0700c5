/* SPDX-License-Identifier: Apache-2.0 */
#include "store/cluster_id.h"

#include <stdio.h>

#include "net/base/rnd.h"
#include "store/features.h"

#define VERSION_AT     14
#define VERSION_CUSTOM '8'
#define LEVEL_AT       15
#define MARK_AT        18
#define MARK           "-8dc0-5dc0" /* one random id of level 4 in a billion has it too */

#define LEVEL_OF_RANDOM_ID 3
#define LEVEL_WITHOUT_MARK 4

static_assert(FEATURE_LEVEL <= 0xfff, "the level has three digits");

void cluster_id_make(char out[CLUSTER_ID_BYTES])
{
	char fixed[sizeof("8LLL" MARK)];
	rnd_uuid4(out);
	(void)snprintf(fixed, sizeof(fixed), "%c%03x" MARK, VERSION_CUSTOM, FEATURE_LEVEL);
	memcpy(out + VERSION_AT, fixed, sizeof(fixed) - 1);
}

uint32_t cluster_id_level(const char *id)
{
	if (!id[0])
		return 0;
	if (strlen(id) != CLUSTER_ID_BYTES - 1 || id[VERSION_AT] != VERSION_CUSTOM)
		return LEVEL_OF_RANDOM_ID;
	if (strncmp(id + MARK_AT, MARK, strlen(MARK)) != 0)
		return LEVEL_WITHOUT_MARK;
	return (uint32_t)strtoul(id + LEVEL_AT, NULL, 16);
}
