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
	  "remote --set 'web.volumes./a='`", "web.volumes./a=" },
	{ "db: {image: mysql, volumes: ['/srv/db:/db']}",     "README",            "", "'db.volumes./db=/db'", "db.volumes./db=/db" },
	{ "a: {image: a, volumes: ['/run/docker.sock:/s']}, b: {build: ., depends_on: [a]}", "Dockerfile",     "", "--set a=`", "a=" },
	{ "a: {image: a, volumes: ['/run/docker.sock:/s']}, b: {build: ., links: ['a:x']}", "Dockerfile",     "", "--set a=`", "a=" },
	{ "web: {image: shop}, db: {image: postgres}",        "Dockerfile",        "", "no image has the code", "web.build=." },
	{ "web: {build: ., hostname: '${HOST:-localhost}'}",  "Dockerfile",        "", "env set HOST`", NULL },
	{ "db: {image: postgres}",                            "Dockerfile",        "", "--dockerfile Dockerfile`", NULL },
	{ "db: {image: postgres}",                            "ci/a.Dockerfile",   "", "no image has the code", NULL },
	{ "web: {image: '${A:?}', user: '${B:?}', build: .}", "Dockerfile",        "", "env set A B`", NULL },
	{ "web: {build: .}",                                  ".env",              "SECRET_KEY=x\nTZ=UTC", "env set SECRET_KEY`", NULL },
	{ "web: {build: .}",                                  "compose.prod.yml",  "services: {web: {init: true}}", "remote -f compose.yaml -f compose.prod.yml`", NULL },
	{ "web: {build: .}",                                  "compose.prod.yml",  "services: {web: {build: .}}", "remote -f compose.prod.yml`", NULL },
	{ NULL,                                               "Procfile",          "release: echo 'a'; b\n", "--pre-start 'echo '\\\\''a'\\\\''; b'`", NULL },
	{ NULL,                                               "fly.toml",          " destination = \"/data\"", "--volume /data`", NULL },
	{ NULL,                                               "mix.exs",           "{:postgrex}", "add postgresql as a service", NULL },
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
	struct dom *candidates = dom_new(a, DOM_LIST);
	dom_put_text(candidates, NULL, r->file);
	review_repository(&(struct review){ .compose = &c,
					    .candidates = candidates,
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

static const char *facts_of(struct arena *a, const char *web, const char *dockerfile)
{
	AUTO_COMPOSE struct compose c;
	AUTO_BUF struct buf text = BUF_INIT;
	struct compose_source source;
	struct dom *sent = dom_new(a, DOM_MAP), *files = dom_open(sent, "files", DOM_MAP);
	dom_put_text(files, "compose.yaml",
		     arena_printf(a, "{services: {web: {%s}}, secrets: {key: {environment: KEY}}}",
				  web));
	dom_put_text(files, "Dockerfile", dockerfile);
	dom_put_text(files, ".env", "PASSWORD=committed");
	compose_source_open(&c, &source, dom_json_value(a, sent));
	dom_put_text(c.stored, "KEY", "hush");
	dom_put_text(c.variables, "TAG", "urgent");
	EQ_INT(compose_source_load(&c, &source, "shop"), 0);
	review_write_facts(&(struct review){ .compose = &c, .disk = c.disk, .arena = a },
			   &(struct compose_target){ .group = "/shop" }, NULL, &text);
	return arena_printf(a, "%s%s", buf_cstr(&text), dom_json_text(a, c.notes));
}

TEST(compose_review, facts_come_from_the_chosen_stage_and_show_no_value)
{
	/* clang-format off */
	static const char *const rows[][3] = {
		{ "build: {target: dev}", "FROM node AS dev\nCMD npm \\\n run dev\nFROM dev\nCMD npm start", "command    npm run dev\n" },
		{ "build: .", "FROM node AS dev\nCMD a\nFROM dev\nENTRYPOINT b", "command    b\n" },
		{ "build: .", "FROM scratch\nCOPY . .", "web has no command;" },
		{ "build: .", "FROM node\nCMD a", "copies no file of this commit" },
		{ "image: a", "", "nothing restarts web" },
		{ "image: a, command: 'serve --key=$KEY'", "", "serve --key=${KEY}\n" },
		{ "image: a, environment: [KEY, A=hush, B]", "", "variables  KEY\n    from files A\n    empty      B\n" },
		{ "image: a, environment: [A=x$KEY, B=$PASSWORD, PASSWORD, C=$TAG]", "", "variables  A, C\n    from files B, PASSWORD\n" },
		{ "image: a, ports: ['53:53', '53:53/udp']", "", "53:53, 53:53/udp\n" },
		{ "build: {args: [KEY, API=hush]}", "", "build args KEY, API from files\n" },
		{ "image: a, secrets: [key]", "", "secrets    key\n" },
	};
	/* clang-format on */
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		const char *facts = facts_of(&a, rows[i][0], rows[i][1]);
		if (!strstr(facts, rows[i][2]) || strstr(facts, "hush"))
			EQ_STR(facts, rows[i][2]);
	}
}

TEST(compose_review, a_change_settles_its_finding)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	for (size_t i = 0; i < ARRAY_LEN(repositories); i++)
		if (repositories[i].changes)
			EQ_STR(notes_about(&a, &repositories[i], repositories[i].changes), "[]");
}
