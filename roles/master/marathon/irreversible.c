/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/irreversible.h"

#include "roles/master/marathon/records.h"
#include "roles/master/marathon/scheduler/decide.h"

bool irreversible_since(const struct app *app, const struct deployment *d, const char *version)
{
	struct spec *old = NULL;
	if (!app)
		return false;
	const struct cluster_facts facts = model_facts(app->ma);
	if (!decide_keeps_version(&facts, d, app, NULL))
		return false; /* whatever the old version is, which takes long to load */
	if (version)
		(void)records_version(app->ma, app->id, version, &old, &(struct err){ 0 });
	bool keeps = decide_keeps_version(&facts, d, app, old);
	spec_free(old);
	return keeps;
}
