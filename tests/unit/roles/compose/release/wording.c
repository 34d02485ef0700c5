/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/wording.h"

#include "tests/lib/test.h"

#define GRANT "dcos security org users grant eve "
#define TASK  "shop_my-db.c944209b-04f3-11f2-bf02-b72753456e4c"

static void says(const char *text, const char *expected)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct dom *names = dom_new(&a, DOM_MAP);
	dom_put_text(names, "/shop/my-db", "my_db");
	dom_put_text(names, "/shop/app", "app");
	EQ_STR(wording_names(&a, names, text), expected ? expected : text);
}

TEST(compose_wording, apps_and_tasks_are_named_as_in_the_file)
{
	says("start /shop/app; stop /shop/my-db.", "start app; stop my_db.");
	says("Waiting for task " TASK " to end", "Waiting for my_db to end");
}

TEST(compose_wording, commands_images_and_all_other_words_stay)
{
	says("see `dcos explain /shop/app`", NULL);
	says("grant ci dcos:service:marathon:marathon:services:/shop/app full", NULL);
	says("master.mesos:5000/shop/app /shop/apple /shop/app.data /blog/app", NULL);
	says("health check: the app has no task for its agents `", NULL);
}

TEST(compose_wording, a_grant_is_for_the_project_only_if_the_right_is_within_it)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *text = GRANT "dcos:service:marathon:marathon:services:/shop/db read";
	EQ_STR(wording_grant(&a, "/shop", text), GRANT "/shop read");
	EQ_STR(wording_grant(&a, "/sho", text), GRANT "/shop/db read");
}

TEST(compose_wording, fields_become_keys)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	EQ_STR(wording_key(&a, "container.docker.image"), "image");
	EQ_STR(wording_key(&a, "env.COLOUR"), "environment.COLOUR");
	EQ_STR(wording_key(&a, "secrets.env-KEY.source"), "environment.KEY");
	EQ_STR(wording_key(&a, "labels.own"), "labels.own");
}
