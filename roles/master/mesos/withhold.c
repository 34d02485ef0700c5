/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/mesos/withhold.h"

#include "roles/master/mesos/mesos_int.h"
#include "roles/master/mesos/model/publish.h"
#include "roles/master/mesos/model/tasks.h"

void mesos_task_withhold(struct mesos *ms, const char *framework_id, const char *task_id,
			 bool withholds)
{
	const struct framework *f =
		ms->model && framework_id ? frameworks_find(ms->model, framework_id) : NULL;
	struct task *t = f ? tasks_find(f, task_id) : NULL;
	if (!t || t->withheld == withholds)
		return;
	t->withheld = withholds;
	publish_task(mesos_enter(ms), t);
}
