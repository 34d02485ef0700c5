/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/translate/rules.h"

#define SINCE(name, since) since,

bool compose_rule_holds(uint32_t began, enum compose_rule rule)
{
	static const uint32_t since[] = { COMPOSE_RULES(SINCE) };
	assert((size_t)rule < ARRAY_LEN(since));
	return began >= since[rule];
}

uint32_t compose_began_in(yyjson_val *record)
{
	if (json_at(record, "began") || !json_at(record, "isNew"))
		return (uint32_t)json_int(record, "began", 0);
	return json_bool(record, "isNew", false) ? COMPOSE_FIRST_RECORDS : COMPOSE_BEFORE_RECORDS;
}

bool compose_guard_holds(yyjson_val *project, enum compose_rule rule)
{
	return json_bool(project, "strict", false) ||
	       compose_rule_holds(compose_began_in(project), rule);
}

/* Masters of 0.4.0 show no version, and older ones no project. */
bool compose_rule_holds_for(yyjson_val *project, enum compose_rule rule)
{
	return json_at(project, "id") &&
	       compose_rule_holds((uint32_t)json_int(project, "began", COMPOSE_FIRST_RECORDS),
				  rule);
}
