/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/agent/trial_room.h"

#include <sys/statvfs.h>

#include "roles/agent/containers.h"
#include "roles/agent/volume_files.h"
#include "roles/compose/translate/trial_label.h"
#include "roles/mesos/disk_space.h"

#define LOOK_US (250 * MSEC)

static bool is_of_trial(const mesos_v1_TaskInfo *task)
{
	for (size_t i = 0; task && task->labels && i < task->labels->labels_count; i++)
		if (cstr_eq(task->labels->labels[i].key, COMPOSE_TRIAL_LABEL))
			return true;
	return false;
}

static void guard_disk(struct container *c, const char *path)
{
	struct statvfs s;
	if (statvfs(path, &s) != 0 || s.f_blocks == 0)
		return;
	const int64_t total = (int64_t)(s.f_blocks * s.f_frsize);
	const int64_t used = total - (int64_t)(s.f_bavail * s.f_frsize);
	const int64_t limit = total - disk_space_reserve(total);
	if (used > limit)
		container_kill_for_disk(c, used, limit);
}

static void room_on_due(struct loop_timer *t)
{
	AUTO_ARENA struct arena arena = ARENA_INIT;
	struct agent *a = container_of(t, struct agent, trial_room);
	map_each(&a->by_container, row) {
		struct container *c = row->value;
		if (c->terminal || !is_of_trial(c->info))
			continue;
		guard_disk(c, a->config.work_dir);
		guard_disk(c, volume_files_top(a, &arena, NULL));
		loop_timer_start(a->node.loop, t, LOOK_US, room_on_due);
	}
}

void trial_room_start(struct agent *a)
{
	loop_timer_start(a->node.loop, &a->trial_room, 0, room_on_due);
}

void trial_room_watch(struct agent *a, const mesos_v1_TaskInfo *task)
{
	if (is_of_trial(task))
		trial_room_start(a);
}
