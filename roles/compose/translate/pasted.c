/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/translate/pasted.h"

#include "roles/compose/load/source.h"
#include "roles/compose/translate/translate.h"

static void translate(struct compose *c, const struct compose_source *source, struct dom *answer)
{
	yyjson_val *in = source->json;
	const char *group =
		compose_id(c, json_str(in, "group", "/"), dom_text(c->model, "name", ""));
	const struct compose_target to = {
		.group = group,
		.domains = json_str(in, "domains", NULL),
		.apps = json_at(in, "apps"),
		.volumes = json_at(in, "volumes"),
		.tenant = compose_is_of_tenant(group, json_at(in, "quotas")),
		.several_nodes = json_int(in, "agents", 0) != 1,
		.pasted = compose_source_is_pasted(source),
	};
	struct dom *definition = compose_translate(c, &to);
	if (!definition)
		return;
	dom_put_text(answer, "group", group);
	dom_put_text(answer, "managedBy", compose_set_name(c, group));
	dom_put(answer, "definition", definition);
}

void compose_pasted(yyjson_val *in, struct buf *out)
{
	AUTO_COMPOSE struct compose c;
	struct compose_source source;
	compose_source_open(&c, &source, in);
	struct dom *answer = dom_new(&c.arena, DOM_MAP);
	if (compose_source_load(&c, &source, json_str(in, "name", NULL)) == 0)
		translate(&c, &source, answer);
	dom_put(answer, "read", source.read);
	dom_put(answer, "listed", source.listed);
	dom_put(answer, "notes", c.notes);
	dom_write_json(answer, out);
}
