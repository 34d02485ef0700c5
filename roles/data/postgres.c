/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/data/postgres.h"

static bool ties(struct str line)
{
	return (str_starts(line, STR("synchronous_standby_names")) ||
		str_starts(line, STR("primary_conninfo"))) &&
	       memmem(line.p, line.len, POSTGRES_STANDBY, strlen(POSTGRES_STANDBY));
}

void postgres_conf_detached(struct str conf, struct buf *out)
{
	while (conf.len > 0) {
		const struct str line = str_cut(&conf, '\n');
		if (ties(line))
			continue;
		buf_str(out, line);
		buf_putc(out, '\n');
	}
}

uint64_t postgres_conf_epoch(struct str conf)
{
	const struct str prefix = STR("synchronous_standby_names = '" POSTGRES_STANDBY "_");
	while (conf.len > 0) {
		struct str line = str_cut(&conf, '\n');
		uint64_t epoch;
		if (!str_starts(line, prefix))
			continue;
		line = str_from(line, prefix.len);
		if (str_u64(str_cut(&line, '\''), &epoch) && epoch < INT64_MAX)
			return epoch;
	}
	return 0;
}
