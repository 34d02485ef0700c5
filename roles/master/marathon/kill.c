/* SPDX-License-Identifier: Apache-2.0 */
/* Kills tasks. step.c repeats each kill until the task has ended. */
#include "roles/master/marathon/kill.h"

#include "net/base/log.h"
#include "roles/master/marathon/failing.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/records.h"

void send_kill(const struct instance *i)
{
	const struct deployment *d = i->app->deployment;
	int64_t grace_us = d && d->has_grace ? d->grace_s * SEC : -1;
	if (i->member_count == 0)
		sched_client_kill_within(&i->app->ma->client, i->task_id, i->agent_id, grace_us);
	for (size_t k = 0; k < i->member_count; k++)
		if (!task_ended(i->members[k].state))
			sched_client_kill_within(&i->app->ma->client, i->members[k].task_id, i->agent_id, grace_us);
}

void kill_instance(struct instance *i)
{
	struct marathon *ma = i->app->ma;
	if (!i->killing) {
		LOG(INFO, "killing task", "task=%s agent=%s", i->task_id, i->agent_id);
		enum start_state start = instance_start_state(i);
		if (start == START_UNDER_WAY)
			i->app->cut_short_us = MAX(i->app->cut_short_us, i->started_us);
		else if (start == START_UNKNOWN)
			i->app->cut_young_us = MAX(i->app->cut_young_us, i->started_us);
		i->killing = true;
		records_put_instance(ma, i);
		app_touch(i->app);
	}
	i->kill_sent_us = loop_now_us(ma->loop);
	send_kill(i);
}
