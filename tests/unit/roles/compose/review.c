/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/review/review.h"

#include "net/dom_json.h"
#include "roles/compose/load/changes.h"
#include "roles/compose/load/source.h"
#include "tests/lib/test.h"

/* clang-format off */
static const struct repository {
	const char *services, *file, *text;
	const char *advice, *changes; /* the latter settle the former */
} repositories[] = {
	{ "web: {build: ., command: npm run dev, volumes: ['.:/a', '/a/node_modules', '/a/media']}", "Dockerfile", "",
	  "remote --set 'web.volumes./a=' --set 'web.volumes./a/node_modules=' --set 'web.command='`", "web.volumes./a=" },
	{ "a.b: {build: {target: dev}}",                      "Dockerfile",        "", "--set 'a.b.build.target='`", "a.b.build.target=\na.b.build=." },
	{ "db: {image: mysql, volumes: ['/srv/db:/db']}",     "README",            "", "'db.volumes./db=/db'", "db.volumes./db=/db" },
	{ "a: {image: adminer}, b: {build: ., depends_on: [a]}", "Dockerfile",     "", "--set a=`", "a=" },
	{ "web: {image: shop}, db: {image: postgres}",        "Dockerfile",        "", "--set web.build=.`", "web.build=." },
	{ "web: {build: ., environment: {SECRET_KEY: x}}",    "Dockerfile",        "", "'web.environment.SECRET_KEY=$SECRET_KEY'", NULL },
	{ "web: {build: ., hostname: '${HOST:-localhost}'}",  "Dockerfile",        "", "env set HOST`", NULL },
	{ "db: {image: postgres}",                            "Dockerfile",        "", "--dockerfile Dockerfile`", NULL },
	{ "web: {build: ., profiles: [site]}",                "Dockerfile",        "", "--profile site`", NULL },
	{ "web: {image: '${A:?}', user: '${B:?}', build: .}", "Dockerfile",        "", "env set A B`", NULL },
	{ "web: {build: .}",                                  ".env",              "SECRET_KEY=x\nTZ=UTC", "env set SECRET_KEY`", NULL },
	{ "web: {build: .}",                                  "compose.prod.yml",  "services: {web: {init: true}}", "remote -f compose.yaml -f compose.prod.yml`", NULL },
	{ "web: {build: .}",                                  "compose.prod.yml",  "services: {web: {build: .}}", "remote -f compose.prod.yml`", NULL },
	{ NULL,                                               "Procfile",          "release: echo 'a'; b\n", "--pre-start 'echo '\\\\''a'\\\\''; b'`", NULL },
	{ NULL,                                               "fly.toml",          " destination = \"/data\"", "--volume /data`", NULL },
	{ NULL,                                               "mix.exs",           "{:postgrex}", "postgresql --app-id /shop/db", NULL },
};
/* clang-format on */

static const char *notes_about(struct arena *a, const struct repository *r, const char *changes)
{
	AUTO_COMPOSE struct compose c;
	struct compose_source source;
	struct dom *sent = dom_new(a, DOM_MAP), *files = dom_open(sent, "files", DOM_MAP);
	dom_put_text(
		files, "compose.yaml",
		arena_printf(a, "services: {%s}", r->services ? r->services : "web: {build: .}"));
	dom_put_text(files, r->file, r->text);
	compose_source_open(&c, &source, dom_json_value(a, sent));
	c.collects = true;
	dom_put_text(c.variables, COMPOSE_CHANGES_VARIABLE, changes);
	EQ_INT(compose_source_load(&c, &source, "shop"), 0);
	review_repository(&(struct review){ .compose = &c,
					    .disk = c.disk,
					    .arena = a,
					    .command = "dcos compose",
					    .group = "/shop",
					    .is_dockerfile = !r->services,
					    .is_first = true });
	return dom_json_text(a, c.notes);
}

TEST(compose_review, each_finding_has_its_command)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(repositories); i++) {
		const char *notes = notes_about(&a, &repositories[i], NULL);
		if (!strstr(notes, repositories[i].advice))
			EQ_STR(notes, repositories[i].advice);
	}
}

TEST(compose_review, a_change_settles_its_finding)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(repositories); i++)
		if (repositories[i].changes)
			EQ_STR(notes_about(&a, &repositories[i], repositories[i].changes), "[]");
}
