/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/cli/lost_volumes.h"

#include "roles/cli/volumes.h"
#include "roles/data/recovery_file.h"

int lost_volumes_restore(struct cli *c, const volume_Operation *o, struct err *e)
{
	static const int declined[] = { 403, 404, 0 }; /* no administrator; an older leader */
	AUTO_ANSWER struct answer progress = { 0 };
	if (client_call(c, GET, RECOVERY_PATH, NULL, declined, &progress, e) != 0)
		return e->code;
	return json_bool(answer_json(&progress), "pending", false)
		       ? recover_lost_volumes(c, o, e)
		       : cli_volumes_run(c, o, -1, NULL, e);
}
