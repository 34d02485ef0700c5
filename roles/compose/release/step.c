/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/step.h"

struct plan_step *step_append(struct arena *a, struct plan_step **list, struct plan_step step)
{
	while (*list)
		list = &(*list)->next;
	*list = arena_new(a, struct plan_step);
	**list = step;
	return *list;
}

struct dom *step_write_all(struct arena *a, const struct plan_step *list)
{
	struct dom *stored = dom_new(a, DOM_LIST);
	for (const struct plan_step *step = list; step; step = step->next) {
		assert(step->kind == STEP_REQUEST && !step->body);
		struct dom *row = dom_open(stored, NULL, DOM_MAP);
		dom_put_text(row, "method", arena_strdup(a, step->method));
		dom_put_text(row, "path", arena_strdup(a, step->path));
		dom_put_text(row, "restarts", arena_strdup(a, step->restarts));
		dom_put_text(row, "outdates", arena_strdup(a, step->outdates));
		if (step->is_optional)
			dom_put_bool(row, "optional", true);
	}
	return stored;
}

struct plan_step *step_read_all(const struct dom *stored)
{
	struct plan_step *list = NULL;
	dom_each(stored, row)
		step_append(row->arena, &list,
			    (struct plan_step){ .method = dom_text(row, "method", ""),
						.path = dom_text(row, "path", NULL),
						.restarts = dom_text(row, "restarts", NULL),
						.outdates = dom_text(row, "outdates", NULL),
						.is_optional = dom_true(row, "optional") });
	return list;
}
