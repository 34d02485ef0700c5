/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/reboot/decide.h"

/* The drain's includes the time that jobs get. */
static const int64_t patience_us[] = {
	[reboot_Phase_CHECK] = 30 * SEC,
	[reboot_Phase_DRAIN] = 30 * MINUTE,
	[reboot_Phase_BOOT] = 15 * MINUTE,
	[reboot_Phase_RECOVER] = 10 * MINUTE,
};

static bool must_hand_over(const struct reboot_facts *f)
{
	return f->phase < reboot_Phase_BOOT && f->master.leads &&
	       reboot_keeps_majority(f->master.voters);
}

static const char *before_boot(const struct reboot_facts *f, struct arena *a)
{
	if (restart_risks_majority(&f->master))
		return "another master is down, so the rest would have no majority";
	if (f->agent_away || !f->boot_known)
		return "it has not answered yet";
	if (f->inhibited)
		return "a program such as apt forbids its shutdown; see `systemd-inhibit --list`";
	if (must_hand_over(f))
		return "it still leads the masters";
	if (f->harmed_app)
		return arena_printf(a, "%s would be interrupted, which was not in the plan",
				    f->harmed_app);
	if (f->phase == reboot_Phase_CHECK)
		return NULL;
	if (f->agent_occupied)
		return f->moving_app ? arena_printf(a, "%s has not left it", f->moving_app)
				     : "its jobs or tasks have not ended";
	return NULL;
}

static const char *after_boot(const struct reboot_facts *f)
{
	if (f->phase == reboot_Phase_BOOT && !f->rebooted)
		return "it has not come back yet";
	if (f->agent_away)
		return "its agent is not connected";
	if (f->master.unsound)
		return "its master is not working";
	if (f->phase == reboot_Phase_BOOT)
		return NULL;
	if (f->agent_deactivated)
		return "it is deactivated";
	return f->boot_known ? f->trouble : "it has not answered yet";
}

static const char *obstacle(const struct reboot_facts *f, struct arena *a)
{
	const char *why = f->phase < reboot_Phase_BOOT ? before_boot(f, a) : after_boot(f);
	if (why || f->phase == reboot_Phase_CHECK || f->phase == reboot_Phase_BOOT)
		return why;
	/* Apps may fail for want of a database that waits for this very reboot. */
	if (f->short_app && !(f->phase == reboot_Phase_DRAIN && f->awaited))
		return arena_printf(a, "%s has too few serving instances", f->short_app);
	return f->phase_us - f->troubled_us < MAX(f->notice_us, REBOOT_NOTICE_US)
		       ? "load balancers get time to notice"
		       : NULL;
}

struct reboot_decision reboot_decide(const struct reboot_facts *f, struct arena *a)
{
	if (f->refusal)
		return (struct reboot_decision){ REBOOT_STOP, f->refusal };
	const char *why = obstacle(f, a);
	if (!why)
		return (struct reboot_decision){ REBOOT_ADVANCE, NULL };
	bool down_in_vain =
		f->phase == reboot_Phase_DRAIN && f->inhibited && f->awaited && !f->agent_occupied;
	if (f->phase_us > patience_us[f->phase] || down_in_vain)
		return (struct reboot_decision){ REBOOT_STOP, why };
	bool hand_over = must_hand_over(f) && f->boot_known && !restart_risks_majority(&f->master);
	return (struct reboot_decision){ hand_over ? REBOOT_HAND_OVER : REBOOT_WAIT, why };
}
