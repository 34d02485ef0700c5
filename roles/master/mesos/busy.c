/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/mesos/busy.h"

#include "roles/master/mesos/mesos_int.h"
#include "roles/master/mesos/model/tasks.h"

void mesos_task_busy(struct mesos *ms, struct str key, bool busy)
{
	AUTO_FREE char *framework_id = str_dup(str_cut(&key, '/'));
	AUTO_FREE char *task_id = str_dup(key.p ? key : STR(""));
	const struct framework *f = ms->model ? frameworks_find(ms->model, framework_id) : NULL;
	struct task *t = f ? tasks_find(f, task_id) : NULL;
	if (t && busy)
		t->busy_edges++;
	else if (t && t->busy_edges > 0) /* an earlier leader may have counted it */
		t->busy_edges--;
}
