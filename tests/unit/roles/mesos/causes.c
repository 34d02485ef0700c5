/* SPDX-License-Identifier: Apache-2.0 */
/* Causes on their way from Marathon to both kinds of readers. */
#include "roles/mesos/causes.h"

#include "roles/mesos/words.h"
#include "tests/lib/test.h"

#define OUTPUT "see /shop/db; node redis-2 does not answer [a|b] {host}"

static yyjson_val *parsed(struct arena *a, const char *text)
{
	yyjson_val *v;
	EQ_INT(json_parse_in(a, str_of(text), &v, NULL), 0);
	return v;
}

static yyjson_val *sent(const struct causes *list)
{
	AUTO_BUF struct buf json = BUF_INIT;
	struct jw w = jw_start(&json);
	causes_write(&w, NULL, list);
	return parsed(list->arena,
		      arena_printf(list->arena, "{\"waiting\":{\"causes\":%s}}", buf_cstr(&json)));
}

static void says(const struct causes *list, const char *for_dcos, const char *for_compose)
{
	struct dom *names = dom_new(list->arena, DOM_MAP);
	dom_put_text(names, "/shop/db", "db");
	EQ_STR(causes_waiting(list->arena, sent(list), NULL), for_dcos);
	EQ_STR(causes_waiting(list->arena, sent(list), names), for_compose);
}

TEST(causes, each_reader_gets_its_own_words)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct causes list = { .arena = &a };
	causes_add(&list, DUE_SHORT, .resource = "cpus", .needed = 2, .free = 0.125, .count = 1,
		   .total = 2);
	causes_add(&list, DUE_PORT_OF_APP, .number = 80, .app = "/shop/db", .count = 2, .total = 2);
	says(&list,
	     "2 cpus needed, at most 0.125 free on 1 of 2 agents, port 80 is in use by /shop/db on "
	     "2 of 2 agents",
	     "2 cpus needed, at most 0.125 free on 1 of 2 servers, port 80 is in use by db on 2 of "
	     "2 servers");
}

TEST(causes, the_output_of_a_program_stays_as_it_is)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct causes list = { .arena = &a };
	causes_add(&list, DUE_HEALTH, .count = 1, .total = 2);
	causes_add(&list, DUE_ONLY_CHECK, .task = "shop_db.1", .output = OUTPUT);
	says(&list, "1 of 2 instances has to become healthy: shop_db.1: " OUTPUT,
	     "waiting for the health check (1 of 2 containers): " OUTPUT);
}

TEST(causes, a_reader_can_leave_out_the_failure_or_the_details)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct causes list = { .arena = &a };
	causes_add(&list, DUE_FAILED, .output = "a; b");
	causes_add(&list, DUE_UNLAUNCHED, .count = 2);
	causes_add(&list, DUE_DELAY, .delay = 3);
	EQ_STR(causes_say(&list, CAUSES_FAILURE | CAUSES_WAIT, NULL),
	       "a; b; 2 instances are waiting");
	EQ_STR(causes_since_retry(&a, sent(&list), NULL), "2 instances are waiting for 3.0 s");
}

static void does(const char *kind, const char *causes, const char *verb, const char *why)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *said,
		*action = arena_printf(
			&a, "{\"action\":\"%sApplication\",\"waiting\":{\"causes\":[%s]}}", kind,
			causes);
	EQ_STR(causes_action(&a, parsed(&a, action), dom_new(&a, DOM_MAP), &said), verb);
	EQ_STR(said ? said : "", why);
}

TEST(causes, progress_names_a_cause_only_if_the_verb_does_not_say_it)
{
#define ONE(code) "{\"code\":\"" code "\",\"count\":1,\"total\":1}"
	does("Start", ONE("launch"), "Starting", "");
	does("Scale", ONE("termination"), "Stopping", "");
	does("Restart", ONE("termination"), "Updating", "");
	does("Start", ONE("health"), "Starting", "waiting for the health check");
	does("Start", ONE("running") ",{\"code\":\"taskMessage\",\"output\":\"Pulling\"}",
	     "Starting", "the container is starting: Pulling");
	does("Stop", "{\"code\":\"termination\",\"count\":2,\"total\":3}", "Stopping",
	     "waiting for a container to stop (2 of 3 containers)");
#undef ONE
}

TEST(causes, masters_of_other_versions_are_quoted)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *newer =
		"{\"waitingFor\":\"rain\",\"waiting\":{\"causes\":[{\"code\":\"rain\"}]}}";
	EQ_STR(causes_waiting(&a, parsed(&a, newer), NULL), "rain");
	EQ_STR(causes_failing_or_waiting(&a, parsed(&a, "{\"failing\":\"old\"}"), NULL), "old");
}

TEST(causes, every_code_is_distinct_and_leaves_no_hole)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct dom *names = dom_new(&a, DOM_MAP);
	for (enum cause_code code = 0; code < DUE_COUNT; code++) {
		struct causes list = { .arena = &a };
		causes_add(&list, code);
		says(&list, causes_say(&list, CAUSES_ALL, NULL),
		     causes_say(&list, CAUSES_ALL, names));
		TRUE(!strpbrk(causes_say(&list, CAUSES_ALL, names), "{[|]}"));
	}
}

TEST(causes, brackets_without_a_choice_stay)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	EQ_STR(words_choose(&a, WORDS_OF_COMPOSE, "[::1] [[a|b]] [c|] [d|e"), "[::1] [b]  [d|e");
}
