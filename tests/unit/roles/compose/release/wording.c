/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/wording.h"

#include "tests/lib/test.h"

#define TASK "shop_my-db.c944209b-04f3-11f2-bf02-b72753456e4c"

static void says(const char *text, const char *expected)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct dom *names = dom_new(&a, DOM_MAP);
	dom_put_text(names, "/shop/my-db", "my_db");
	dom_put_text(names, "/shop/app", "app");
	EQ_STR(wording_sentence(&a, names, text), expected ? expected : text);
}

TEST(compose_wording, apps_and_tasks_are_named_as_in_the_file)
{
	says("start /shop/app; stop /shop/my-db.", "start app; stop my_db.");
	says("app '/shop/app' was removed", "'app' was removed");
	says("new instance " TASK " failed", "new instance of my_db failed");
	says("has to become healthy: " TASK ": no check", "has to become healthy: no check");
	says("for an offer: 1 of 2 agents have room", "for a node: 1 of 2 nodes have room");
	says("and remove the app and that volume first",
	     "and run `dcos compose rm -fsv SERVICE` first");
	says("see `dcos task log --completed " TASK "`", "see `dcos compose logs`");
}

TEST(compose_wording, commands_volumes_images_and_the_words_of_programs_stay)
{
	says("see `dcos explain /shop/app`", NULL);
	says("grant ci dcos:service:marathon:marathon:services:/shop/app full", NULL);
	says("its volume /shop/my-db is lost", NULL);
	says("master.mesos:5000/shop/app /shop/apple /shop/app.data /blog/app", NULL);
	says("health check: the app has no task for its agents `", NULL);
}

TEST(compose_wording, fields_become_keys)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	EQ_STR(wording_key(&a, "container.docker.image"), "image");
	EQ_STR(wording_key(&a, "env.COLOUR"), "environment.COLOUR");
	EQ_STR(wording_key(&a, "secrets.env-KEY.source"), "environment.KEY");
	EQ_STR(wording_key(&a, "labels.own"), "labels.own");
}
