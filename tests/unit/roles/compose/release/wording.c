/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/release/wording.h"

#include "tests/lib/test.h"

#define TASK "shop_my-db.c944209b-04f3-11f2-bf02-b72753456e4c"

static void says_as(unsigned traits, const char *text, const char *expected)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct dom *names = dom_new(&a, DOM_MAP);
	dom_put_text(names, "/shop/my-db", "my_db");
	dom_put_text(names, "/shop/app", "app");
	EQ_STR(wording_sentence_as(&a, names, traits, text), expected ? expected : text);
}

static void says(const char *text, const char *expected)
{
	says_as(0, text, expected);
}

TEST(compose_wording, apps_and_tasks_are_named_as_in_the_file)
{
	says("start /shop/app; stop /shop/my-db.", "start app; stop my_db.");
	says("app '/shop/app' was removed", "'app' was removed");
	says("new instance " TASK " failed", "new instance of my_db failed");
	says("has to become healthy: " TASK ": no check", "has to become healthy: no check");
	says("for an offer: 1 of 2 agents have room", "for a server: 1 of 2 servers have room");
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

TEST(compose_wording, nouns_change_only_where_nobody_is_quoted)
{
	says("the node is draining; 1 task remains: " TASK,
	     "the server is draining; 1 container remains: my_db");
	says("its last run failed: the app needs a node", NULL);
	says("app is needed by the service node on the node-1", NULL);
	says("health check: no /shop/app for an offer; node a does not answer",
	     "health check: no /shop/app for an offer; server a does not answer");
	says("healthy: " TASK ": check 1: no /shop/app", "healthy: no /shop/app");
	says("healthy: " TASK ": check 2: refused", "healthy: the port of its domain: refused");
	says_as(WORDING_QUOTES_NOBODY, "see: `dcos node`; the node's disk",
		"see: `dcos node`; the server's disk");
	says_as(WORDING_ACROSS_PROJECTS, "see `dcos task log /shop/app`", NULL);
}

TEST(compose_wording, a_volume_keeps_the_path_that_it_shares_with_a_service)
{
	says_as(WORDING_OF_VOLUMES, "/shop/app, /shop/my-db: one restart of /shop/app, /shop/my-db",
		"/shop/app, /shop/my-db: one restart of app, my_db");
}

TEST(compose_wording, a_grant_is_for_the_project_only_if_the_right_is_within_it)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	const char *text =
		"Missing permission: dcos:service:marathon:marathon:services:/shop/db read";
	EQ_STR(wording_grant(&a, "/shop", text), "Missing permission: /shop read");
	EQ_STR(wording_grant(&a, "/sho", text), "Missing permission: /shop/db read");
}

TEST(compose_wording, fields_become_keys)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	EQ_STR(wording_key(&a, "container.docker.image"), "image");
	EQ_STR(wording_key(&a, "env.COLOUR"), "environment.COLOUR");
	EQ_STR(wording_key(&a, "secrets.env-KEY.source"), "environment.KEY");
	EQ_STR(wording_key(&a, "labels.own"), "labels.own");
}
