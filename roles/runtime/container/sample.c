/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/runtime/container/sample.h"

static bool has_settled(const struct container_sample *s, int64_t now_us)
{
	return s->pulse.cpu_time > 0 && s->read_us - s->changed_us >= SAMPLE_SETTLED_US &&
	       now_us - s->read_us < SAMPLE_AGE_MAX_US;
}

void sample_refresh(struct container_sample *s, const struct cgroup_host *h, const char *cgroup,
		    int64_t now_us)
{
	struct cgroup_pulse pulse = cgroup_read_pulse(h, cgroup);
	struct pressure before = s->pressure;
	bool moved = memcmp(&pulse, &s->pulse, sizeof(pulse)) != 0;
	if (!moved && has_settled(s, now_us))
		return;

	s->pulse = pulse;
	s->read_us = now_us;
	cgroup_read_rest(h, cgroup, &pulse, &s->usage);
	const int64_t kills = cgroup_oom_kills(h, cgroup);
	if (kills > s->oom_kills)
		s->oom_us = now_us;
	s->oom_kills = kills;
	pressure_read(h, cgroup, &s->pressure);
	if (moved || s->pressure.cpu_secs > before.cpu_secs ||
	    s->pressure.memory_secs > before.memory_secs || s->pressure.io_secs > before.io_secs)
		s->changed_us = now_us;
}
