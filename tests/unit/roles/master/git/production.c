/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/git/model/production.h"

#include <stdio.h>

#include "net/base/rnd.h"
#include "net/yaml_dom.h"
#include "roles/compose/load/changes.h"
#include "roles/compose/load/model.h"
#include "roles/compose/load/source.h"
#include "roles/compose/load/source_inputs.h"
#include "roles/master/git/model/settings.h"
#include "tests/lib/test.h"

#define SEEDS 400
#define STEPS 5

/* clang-format off */
static const char repository[] =
	"services:\n"
	"  web: {build: {target: dev}, command: a b, environment: [A=1], labels: {a.b: c},\n"
	"        volumes: ['.:/app', 'rows:/rows'], depends_on: [mail.box]}\n"
	"  mail.box: {image: mail}\n"
	"volumes: {rows: {name: shared}}\n";
static const char *const changes[] = {
	"set: {web.command: ''}", "set: {web.entrypoint: '[c, c]'}", "set: {web.build.target: ''}", "set: {web.build: ./app}",
	"set: {web.environment.B: $B}", "set: {web.environment: '[C=3]'}", "set: {web.environment.A: ''}", "set: {web.labels.a.b: ''}",
	"set: {web.volumes./app: ''}", "set: {web.volumes./new: /new}", "set: {web.volumes: ''}", "set: {web.restart: ''}",
	"set: {mail.box: ''}", "set: {mail.box.user: ann}", "set: {volumes.rows.name: ''}", "set: {web.env_file: more.env}",
};
static const char *const flags[] = {
	"volumes: [/a]", "volumes: [/a, /b]", "volumes: []", "preStart: migrate $URL", "preStart: other", "preStart: null",
	"databases: [db]", "databases: [URL=other]", "databases: []", "target: live", "target: null", "buildArgs: [B]",
	"dockerfile: docker/Dockerfile, context: app", "set: {web.user: ann}", "set: {web.user: null}",
};
/* clang-format on */

static int change(struct dom *settings, const char *members, struct err *e)
{
	struct arena *a = settings->arena;
	const struct dom *patch = yaml_dom_read(a, NULL, str_of(arena_printf(a, "{%s}", members)),
						&(unsigned){ 0 }, e);
	return git_settings_merge(settings, dom_json_value(a, dom_first(patch)), e);
}

static struct dom *saved_as_shown(const struct dom *settings, bool is_whole)
{
	struct dom *saved = dom_copy(settings), *file = dom_open(saved, "production", DOM_MAP);
	dom_put_text(file, "text", production_text(saved->arena, settings, is_whole));
	dom_put_bool(file, "whole", is_whole);
	return saved;
}

/* What a push with these settings loads. */
static const char *model_of(const struct dom *settings, bool is_whole)
{
	AUTO_COMPOSE struct compose c;
	AUTO_BUF struct buf lines = BUF_INIT;
	struct compose_source source;
	struct arena *a = settings->arena;
	struct dom *sent = dom_new(a, DOM_MAP), *files = dom_open(sent, "files", DOM_MAP);
	const char *name = is_whole ? "compose.yaml" : "production.yaml";
	dom_put_text(files, "compose.yaml", repository);
	dom_put_text(files, "more.env", "D=4");
	dom_put_text(files, name, production_to_load(a, settings, is_whole, false));
	compose_source_open(&c, &source, dom_json_value(a, sent));
	dom_put_text(c.stored, "B", "2");
	dom_each(dom_find(settings, "set"), line)
		buf_printf(&lines, "%s=%s\n", line->key, line->text);
	if (dom_find(settings, "production"))
		dom_put_text(c.variables, COMPOSE_PRODUCTION_VARIABLE,
			     compose_path(&c, c.cwd, name));
	else
		dom_put_text(c.variables, COMPOSE_CHANGES_VARIABLE, buf_cstr(&lines));
	if (compose_source_load(&c, &source, "shop") != 0)
		EQ_STR(dom_json_text(a, c.notes), production_text(a, settings, is_whole));
	return dom_json_text(a, compose_model_printable(&c));
}

static void check_same(uint64_t seed, const struct dom *settings, const struct dom *saved,
		       bool is_whole)
{
	if (cstr_eq(model_of(settings, is_whole), model_of(saved, is_whole)))
		return;
	printf("seed %llu: %s\n", (unsigned long long)seed, dom_json_text(saved->arena, saved));
	EQ_STR(model_of(saved, is_whole), model_of(settings, is_whole));
}

TEST(production, the_shown_file_has_the_effect_of_the_settings)
{
	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		struct dom *settings = dom_new(&a, DOM_MAP);
		const bool is_whole = seed % 2;
		struct rnd rnd;
		rnd_seed(&rnd, seed);
		for (int i = 0; i < STEPS; i++) {
			EQ_INT(change(settings, changes[rnd_below(&rnd, ARRAY_LEN(changes))],
				      &(struct err){ 0 }),
			       0);
			EQ_INT(change(settings, flags[rnd_below(&rnd, ARRAY_LEN(flags))],
				      &(struct err){ 0 }),
			       0);
		}
		check_same(seed, settings, saved_as_shown(settings, is_whole), is_whole);
	}
}

TEST(production, flags_mean_the_same_after_an_edit)
{
	for (uint64_t seed = 0; seed < SEEDS; seed++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		const bool is_whole = seed % 2;
		struct dom *settings = dom_new(&a, DOM_MAP),
			   *saved = saved_as_shown(settings, is_whole);
		struct rnd rnd;
		rnd_seed(&rnd, seed);
		const uint64_t first = rnd_below(&rnd, ARRAY_LEN(changes)),
			       stride = rnd_below(&rnd, ARRAY_LEN(changes)) | 1;
		for (size_t i = 0; i < STEPS; i++) {
			const char *flag =
				is_whole ? flags[rnd_below(&rnd, ARRAY_LEN(flags))]
					 : changes[(first + i * stride) % ARRAY_LEN(changes)];
			EQ_INT(change(settings, flag, &(struct err){ 0 }), 0);
			EQ_INT(change(saved, flag, &(struct err){ 0 }), 0);
		}
		check_same(seed, settings, saved, is_whole);
	}
}

TEST(production, a_dockerfile_gets_its_build_its_step_and_its_package)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct dom *settings = dom_new(&a, DOM_MAP);
	EQ_INT(change(settings,
		      "dockerfile: docker/Dockerfile, context: app, preStart: migrate $URL, "
		      "databases: [URL=db]",
		      &(struct err){ 0 }),
	       0);
	const char *text = production_to_load(&a, settings, true, false);
	TRUE(strstr(text, "context: \"./app\"\n      dockerfile: \"../docker/Dockerfile\""));
	TRUE(strstr(text, "migrate $$URL"));
	TRUE(strstr(strstr(text, "\n  pre-start:"), "URL: db"));
	TRUE(!strstr(production_to_load(&a, settings, true, true), "URL: db"));
	EQ_STR(dom_text(production_build(&a, text), "dockerfile", ""), "docker/Dockerfile");
}

TEST(production, a_flag_leaves_the_other_edits_alone)
{
	static const char *const steps[] = {
		("production: {whole: true, text: 'services: {web: {build: ., image: app, "
		 "environment: [PORT=9]}}'}"),
		"set: {web.environment.A: a}",
		"set: {web.environment.A: b}",
		"preStart: one",
		"preStart: two",
	};
	AUTO_ARENA struct arena a = ARENA_INIT;
	struct dom *settings = dom_new(&a, DOM_MAP);
	for (size_t i = 0; i < ARRAY_LEN(steps); i++)
		EQ_INT(change(settings, steps[i], &(struct err){ 0 }), 0);
	const struct dom *file =
		dom_first(yaml_dom_read(&a, NULL, str_of(production_text(&a, settings, true)),
					&(unsigned){ 0 }, &(struct err){ 0 }));
	EQ_STR(dom_text(file, "services.web.environment.PORT", ""), "9");
	EQ_STR(dom_json_text(&a, dom_at(file, "services.pre-start")),
	       "{\"environment\":{\"PORT\":\"9\",\"A\":\"b\"},\"image\":\"app\",\"entrypoint\":[\"/"
	       "bin/sh\",\"-c\",\"two\"]}");
}

TEST(production, a_release_shows_that_it_came_from_a_dockerfile)
{
	AUTO_ARENA struct arena a = ARENA_INIT;
	AUTO_BUF struct buf inputs = BUF_INIT;
	struct jw w = jw_start(&inputs);
	struct dom *sent = dom_new(&a, DOM_MAP);
	dom_put_text(dom_open(sent, "files", DOM_MAP), "compose.yaml",
		     production_to_load(&a, NULL, true, false));
	source_inputs_write(dom_json_value(&a, sent), NULL, &w, NULL);
	TRUE(strstr(buf_cstr(&inputs), "\"dockerfile\":true"));
}

TEST(production, a_faulty_or_outdated_edit_is_refused)
{
	static const char *const rows[][2] = {
		{ "production: {text: \"services:\\n  web: {comand: a}\"}", "line 2: 'comand'" },
		{ "production: {text: '[a]'}", "must be a map" },
		{ "production: {text: '{}', whole: true}", "there is no service" },
		{ "production: {text: '{}', version: abc}",
		  "changed the production file meanwhile" },
		{ "production: {text: '{}'}, dockerfile: Dockerfile", "written for Compose files" },
	};
	for (size_t i = 0; i < ARRAY_LEN(rows); i++) {
		AUTO_ARENA struct arena a = ARENA_INIT;
		struct err e = { 0 };
		TRUE(change(dom_new(&a, DOM_MAP), rows[i][0], &e) != 0);
		if (!strstr(e.text, rows[i][1]))
			EQ_STR(e.text, rows[i][1]);
	}
}
