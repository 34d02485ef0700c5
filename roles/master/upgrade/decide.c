/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/upgrade/decide.h"

/* That of a switch includes the download, and a rollback if the services do not become ready. */
static const int64_t patience_us[] = {
	[upgrade_Phase_CHECK] = 2 * MINUTE,
	[upgrade_Phase_SWITCH] = 15 * MINUTE,
	[upgrade_Phase_RECOVER] = 5 * MINUTE,
};

static const char *obstacle(const struct upgrade_facts *f)
{
	if (f->phase == upgrade_Phase_SWITCH)
		return "its services have not all restarted yet";
	if (f->agent_away)
		return "its agent is not connected";
	if (f->master.unsound)
		return "its master is not working";
	if (!f->answered)
		return "it has not answered yet";
	if (f->busy)
		return "an install, upgrade or uninstall runs on it";
	if (f->phase == upgrade_Phase_CHECK && restart_risks_majority(&f->master))
		return "another master is down, so the rest would have no majority";
	if (f->phase == upgrade_Phase_RECOVER && !f->runs_target)
		return "it still runs another version";
	return NULL;
}

struct upgrade_decision upgrade_decide(const struct upgrade_facts *f)
{
	if (f->refusal)
		return (struct upgrade_decision){ UPGRADE_STOP, f->refusal };
	const char *why = obstacle(f);
	if (why)
		return (struct upgrade_decision){
			f->phase_us > patience_us[f->phase] ? UPGRADE_STOP : UPGRADE_WAIT, why
		};
	/* A node that runs the target gets the order too, which finishes an interrupted switch. */
	bool needs_order = f->phase == upgrade_Phase_CHECK;
	return (struct upgrade_decision){ needs_order ? UPGRADE_ORDER : UPGRADE_NEXT_NODE, NULL };
}
