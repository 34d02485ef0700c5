/* SPDX-License-Identifier: Apache-2.0 */
/* log_upload STORE [forget]: uploads STORE/log once, as an agent does each minute. */
#include <stdio.h>

#include "roles/agent/copier/copier.h"

int main(int argc, char **argv)
{
	const volume_Ask ask = { .path = "log", .tag = "history", .keep = argc > 2 };
	struct err e = { E_USAGE, "usage: log_upload STORE [forget]" };
	if (argc > 1 && copier_upload_history(argv[1], &ask, &e) == 0)
		return 0;
	(void)fprintf(stderr, "%s\n", e.text);
	return 1;
}
