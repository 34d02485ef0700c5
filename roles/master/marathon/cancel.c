/* SPDX-License-Identifier: Apache-2.0 */
/*
 * reconcile.c replaces old instances with or without a deployment. To halt a rollout, the old
 * instances are therefore stored as if they had the current configuration. They keep their version.
 */
#include "roles/master/marathon/cancel.h"

#include "roles/master/marathon/records.h"

bool cancel_is_recent(const struct marathon *ma, const char *deployment_id)
{
	for (size_t i = 0; i < MIN(ma->cancelled_count, ARRAY_LEN(ma->cancelled)); i++)
		if (strcmp(ma->cancelled[i], deployment_id) == 0)
			return true;
	return false;
}

static void keep_old_instances(struct app *app)
{
	for (size_t k = 0; k < app->instance_count; k++) {
		struct instance *i = app->instances[k];
		if (!instance_running(i) || i->killing || instance_current(i, app->spec))
			continue;
		i->config = arena_strdup(&i->arena, app->spec->last_config_change_at);
		records_put_instance(app->ma, i);
	}
}

void cancel_halt(struct marathon *ma, const struct deployment *d)
{
	for (size_t i = 0; i < d->action_count; i++) {
		struct app *app = app_find(ma, d->actions[i].app);
		if (app && app->spec && app->deployment == d)
			keep_old_instances(app);
	}
}
