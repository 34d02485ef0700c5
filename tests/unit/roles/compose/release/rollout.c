/* SPDX-License-Identifier: Apache-2.0 */
/* A release that a new leader resumes after its deployment has ended. */
#include "roles/compose/release/rollout.h"

#include "tests/lib/test.h"

#define SAVED                                                                                      \
	"{\"steps\":[],\"names\":{\"/shop/web\":\"web\"},\"expected\":{\"/shop/web\":\"2\"},"      \
	"\"deployed\":[],\"awaited\":{\"id\":\"d\",\"version\":\"2\",\"applies\":true}}"

static void ends(const char *outcome, const char *config, enum release_state state,
		 const char *reason)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const struct release_input in = { .name = "shop", .group = "/shop" };
	const char *const answers[] = {
		[OBSERVE_DEPLOYMENTS] = "[]",
		[OBSERVE_OUTCOME] = arena_printf(&a, "{\"outcome\":%s}", outcome),
		[OBSERVE_APPS] = arena_printf(
			&a,
			"{\"apps\":[{\"id\":\"/shop/"
			"web\",\"ended\":{},\"versionInfo\":{\"lastConfigChangeAt\":\"%s\"}}]}",
			config),
	};
	yyjson_val *saved;
	EQ_INT(json_parse_in(&a, STR(SAVED), &saved, NULL), 0);
	struct rollout *r = rollout_new(&in, saved);
	while (rollout_step(r, SEC) == ROLLOUT_CALL)
		rollout_answer(r, 200, str_of(answers[r->call.observes]));
	EQ_INT(r->outcome, state);
	EQ_STR(r->reason, reason);
	rollout_free(r);
}

TEST(release_rollout, a_finished_deployment_succeeds)
{
	ends("{\"kind\":\"finished\"}", "2", RELEASE_SUCCEEDED, "web has ended with status 0");
}

TEST(release_rollout, a_rollback_that_marathon_has_forgotten_still_counts)
{
	ends("{\"kind\":\"finished\"}", "1", RELEASE_ROLLED_BACK,
	     "the deployment was rolled back: an instance failed");
}
