/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/site_check.h"

#include "net/dom_json.h"
#include "roles/compose/release/plan_int.h"
#include "roles/runtime/container/tools.h"

/* Returns that check if its removal is all that happens to the field. */
static yyjson_val *dropped_check(yyjson_val *field)
{
	yyjson_val *before = json_at(field, "before"), *check;
	yyjson_val *last = yyjson_arr_get_last(before);
	size_t i, n;
	if (!cstr_eq(json_str(field, "field", ""), "healthChecks") ||
	    !cstr_eq(json_str(last, "command.argv.0", ""), TOOLS_PROGRAM))
		return NULL;
	yyjson_arr_foreach(json_at(field, "after"), i, n, check)
		if (!yyjson_equals(check, yyjson_arr_get(before, i)))
			return NULL;
	return yyjson_arr_size(before) == n + 1 ? last : NULL;
}

static yyjson_val *only_change(yyjson_val *change)
{
	yyjson_val *found = NULL, *field;
	size_t i, n;
	yyjson_arr_foreach(json_at(change, "fields"), i, n, field) {
		if (dropped_check(field))
			found = dropped_check(field);
		else if (!cstr_eq(json_str(field, "field", ""), "instances"))
			return NULL;
	}
	return found;
}

bool site_check_spare(struct release_plan *p, yyjson_val *dry_run)
{
	bool has_spared = false;
	if (!json_bool(p->in->record, "strict", false) || plan_asks(p, "force"))
		return false;
	dom_each(p->apps, app) {
		struct dom *checks = dom_find(app, "healthChecks");
		yyjson_val *check = only_change(
			plan_change_of(json_at(dry_run, "changes"), dom_text(app, "id", "")));
		if (!checks || !check)
			continue;
		dom_put(checks, NULL, dom_json_read(app->arena, check));
		has_spared = true;
	}
	return has_spared;
}
