/* SPDX-License-Identifier: Apache-2.0 */
/* What a trial asks, and what passes. */
#include "roles/compose/release/trial_rules.h"

#include "net/dom_json.h"
#include "tests/lib/test.h"

static yyjson_val *parsed(struct arena *a, const char *quoted)
{
	char *text = arena_strdup(a, quoted);
	yyjson_val *json = NULL;
	for (char *p = text; (p = strchr(p, '\''));)
		*p = '"';
	EQ_INT(json_parse_in(a, str_of(text), &json, NULL), 0);
	return json;
}

TEST(trial_rules, a_name_must_have_exactly_one_digest)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct dom *pins = dom_new(&a, DOM_MAP);
	yyjson_val *release =
		parsed(&a, "{'services':{'web':{'name':'a','image':'a','digest':'1'},'worker':{'"
			   "name':'a','image':'a@2'},'db':{'name':'b','image':'b'}}}");
	EQ_INT(trial_rules_pin(release, dom_json_read(&a, parsed(&a, "['web']")), pins) == NULL,
	       true);
	EQ_STR(dom_json_text(&a, pins), "{\"a\":\"a@1\"}");
	EQ_STR(trial_rules_pin(release, NULL, pins), "a");
	EQ_STR(trial_rules_pin(release, dom_json_read(&a, parsed(&a, "['db']")), pins), "b");
}

TEST(trial_rules, a_backup_belongs_to_the_release_that_ran)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	yyjson_val *releases =
		parsed(&a, "[{'number':1,'created':'10','ended':'20','restorable':true},"
			   "{'number':2,'created':'30','ended':'40'},{'number':3,'created':'50','"
			   "ended':'60','restorable':true}]");
	EQ_INT(trial_rules_release_at(releases, "05"), 0);
	EQ_INT(trial_rules_release_at(releases, "45"), 1);
	EQ_INT(trial_rules_release_at(releases, "55"), 0);
	EQ_INT(trial_rules_release_at(releases, "65"), 3);

	/* A backup's own word outranks a clock that has jumped. */
	yyjson_val *volumes =
		parsed(&a, "[{},{'writer':{'project':'/shop','release':1,'created':'10'}},"
			   "{'writer':{'project':'/anew','release':1,'created':'07'}}]");
	EQ_INT(trial_rules_release_of("/shop", releases, volumes, "65"), 1);
	EQ_INT(trial_rules_release_of("/anew", releases, volumes, "65"), 0);
	EQ_INT(trial_rules_writer("/anew", volumes), 1);
	EQ_INT(trial_rules_release_of("/other", releases, volumes, "65"), 3);
}
