/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/status/finders.h"

#include "roles/master/claims/claims.h"
#include "roles/master/cosmos/cosmos.h"
#include "roles/master/domains/domains.h"
#include "roles/master/git/git.h"
#include "roles/master/iam/problems.h"
#include "roles/master/marathon/api/rebalance.h"
#include "roles/master/marathon/problems.h"
#include "roles/master/mesos/problems.h"
#include "roles/master/metronome/problems.h"
#include "roles/master/overlay/overlay.h"
#include "roles/master/projects/defaults.h"
#include "roles/master/projects/written.h"
#include "roles/master/projects/expiry.h"
#include "roles/master/projects/judging.h"
#include "roles/master/projects/maintenance.h"
#include "roles/master/projects/site_errors.h"
#include "roles/master/projects/updates.h"
#include "roles/master/quorum/problems.h"
#include "roles/master/reboot/reboot.h"
#include "roles/master/status/if_lost.h"
#include "roles/master/storage/proofs.h"
#include "roles/master/storage/storage.h"
#include "roles/master/tenants/tenants.h"
#include "roles/master/upgrade/upgrade.h"

/* Each runs on the leader every few seconds. It must be quick and change nothing. */
static void (*const finders[])(struct master *m, struct problem_list *l) = {
	quorum_find_problems,   iam_find_problems,       mesos_find_problems,
	marathon_find_problems, metronome_find_problems, storage_find_problems,
	reboot_find_problems,   domains_find_problems,   judging_find_problems,
	tenants_find_problems,  overlay_find_problems,   cosmos_find_problems,
	upgrade_find_problems,  rebalance_find_problems, git_find_problems,
	if_lost_find_problems,  proofs_find_problems,    maintenance_find_problems,
	expiry_find_problems,   updates_find_problems,   claims_find_problems,
	defaults_find_problems, written_find_problems,   site_errors_name_releases,
};

void finders_run(struct master *m, struct problem_list *l)
{
	for (size_t i = 0; i < ARRAY_LEN(finders); i++)
		finders[i](m, l);
}
