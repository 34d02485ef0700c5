/* SPDX-License-Identifier: Apache-2.0 */
/*
 * log_upload STORE [STAGE]: for each line of its input, uploads STORE/log as an agent does each minute.
 * The line "night" begins a new day first, and "fetch" restores that log into STAGE instead.
 */
#include <stdio.h>

#include "roles/agent/copier/restic_log.h"

int main(int argc, char **argv)
{
	const volume_Ask ask = { .path = "log",
				 .tag = "history",
				 .has_tail = true,
				 .stage = argc > 2 ? argv[2] : NULL,
				 .background = true };
	struct log_round round = { 0 };
	if (argc < 2)
		return 2;
	for (char line[16]; fgets(line, sizeof(line), stdin);) {
		struct err e = { 0 }, lack = { 0 };
		round.begun_us -= cstr_eq(line, "night\n") ? DAY : 0;
		const int rc = cstr_eq(line, "fetch\n")
				       ? restic_log_fetch(&ask, &lack, &e)
				       : restic_log_upload(argv[1], &ask, &round, &e);
		(void)puts(rc != 0 ? e.text : lack.code != 0 ? lack.text : "done");
		(void)fflush(stdout);
	}
	return 0;
}
