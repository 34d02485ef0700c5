/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/cancel.h"
#include "roles/master/marathon/observe.h"

#include "roles/master/marathon/api/out.h"
#include "roles/master/marathon/groups.h"
#include "roles/master/marathon/outcomes.h"

#define EMBEDDED                                                                                   \
	(EMBED_COUNTS | EMBED_DEPLOYMENTS | EMBED_TASKS | EMBED_FAILURE | EMBED_WAITING |          \
	 EMBED_VALUES)

bool marathon_observe_apps(struct marathon *ma, const char *group, struct buf *out)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct jw w = jw_start(out);
	size_t count;
	struct app **apps = apps_within(ma, &a, group, &count);
	jw_obj(&w, NULL);
	jw_arr(&w, "apps");
	for (size_t i = 0; i < count; i++)
		if (!spec_is_pod(apps[i]->spec))
			out_app(&w, NULL, apps[i], EMBEDDED);
	jw_end(&w);
	jw_end(&w);
	return ma->loaded;
}

bool marathon_observe_deployments(struct marathon *ma, struct buf *out)
{
	struct jw w = jw_start(out);
	out_deployments(&w, ma, 0);
	return ma->loaded;
}

bool marathon_observe_outcome(struct marathon *ma, const char *deployment, struct buf *out)
{
	struct jw w = jw_start(out);
	jw_obj(&w, NULL);
	jw_bool(&w, "cancelled", cancel_is_recent(ma, deployment));
	outcomes_write(ma, NULL, deployment, &w);
	jw_end(&w);
	return ma->loaded;
}
