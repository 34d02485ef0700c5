/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/log/metrics/shortage.h"

#include "net/base/log.h"

#define SAMPLES 3

static const struct {
	const char *begins, *ends;       /* log messages; events.c matches them */
	double from, below;              /* percent: starts at `from`, ends under `below` */
} kinds[] = {
	[SHORT_OF_DISK]        = { "disk is nearly full",                "disk has room again",             90, 85 },
	[SHORT_OF_MEMORY]      = { "memory is nearly used up",           "memory is free again",            95, 90 },
	/*
	 * The percentage of throttled periods: Linux grants a limited cgroup CPU time in periods of
	 * 100 ms, and throttles it once it has used a period's quota.
	 */
	[TASK_SHORT_OF_CPU]    = { "task is slowed down by its CPU limit", "task has enough CPU again",     50, 25 },
	[TASK_SHORT_OF_MEMORY] = { "task has nearly used up its memory", "task has enough memory again",    95, 90 },
};

bool shortage_sample(struct shortage *s, enum shortage_of what, const char *subject, double percent, const char *by)
{
	bool turns = s->reported ? percent < kinds[what].below : percent >= kinds[what].from;
	s->samples = turns ? s->samples + 1 : 0;
	if (s->samples < SAMPLES)
		return false;
	s->samples = 0;
	s->reported = !s->reported;
	if (s->reported)
		LOG(WARN, kinds[what].begins, "of=%s percent=%.0f%s%s", subject, percent, by ? " by=" : "", by ? by : "");
	else
		LOG(INFO, kinds[what].ends, "of=%s percent=%.0f", subject, percent);
	return true;
}
