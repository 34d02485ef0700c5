/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/marathon/service_names.h"

#include "net/base/shell.h"
#include "roles/compose/release/wording.h"
#include "roles/compose/translate/target.h"
#include "roles/master/marathon/model.h"
#include "roles/master/marathon/standby.h"
#include "roles/mesos/causes.h"
#include "roles/mesos/group_network.h"

const char *service_names_find(struct marathon *ma, struct arena *a, const char *id)
{
	const struct app *app = app_find(ma, id);
	AUTO_JSON yyjson_doc *doc = NULL;
	if (!app || !app->spec ||
	    json_parse(app->spec->json, strlen(app->spec->json), &doc, NULL) != 0)
		return NULL;
	yyjson_val *labels = json_at(yyjson_doc_get_root(doc), "labels");
	const char *primary = json_str(labels, STANDBY_LABEL, NULL);
	if (primary && standby_find(ma, primary) == app)
		return service_names_find(ma, a, primary) ? arena_strdup(a, id + 1) : NULL;
	const char *service = arena_strdup(a, json_str(labels, GROUP_LABEL_SERVICE, ""));
	if (!cstr_eq(shell_quote(a, service), service) || json_at(labels, COMPOSE_RUN_LABEL))
		return NULL;
	return wording_full_name(a, id, service);
}

const struct dom *service_names_in(struct marathon *ma, const struct causes *list)
{
	struct dom *names = dom_new(list->arena, DOM_MAP);
	for (size_t i = 0; i < list->count; i++)
		if (list->rows[i].app)
			dom_put_text(names, list->rows[i].app,
				     service_names_find(ma, list->arena, list->rows[i].app));
	return names;
}
