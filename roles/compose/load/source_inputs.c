/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/compose/load/source_inputs.h"

#include <sys/stat.h>

#include "net/dom_json.h"
#include "net/tls/tls.h"
#include "roles/compose/load/changes.h"
#include "roles/compose/load/source.h"

static const char *relative(struct compose *c, const char *path)
{
	return path ? compose_relative(c, c->cwd, compose_path(c, c->cwd, path)) : NULL;
}

/* The values of a flag, or else of its variable. */
static struct dom *list_of(struct compose *c, yyjson_val *flagged, const char *variable)
{
	const char *lines = compose_source_lines(c, flagged);
	struct dom *list = dom_new(&c->arena, DOM_LIST);
	for (struct str rest = str_of(lines ? lines : dom_text(c->variables, variable, ""));
	     rest.len > 0;)
		dom_put_text(list, NULL, arena_str(&c->arena, str_cut(&rest, lines ? '\n' : ',')));
	return list;
}

static struct dom *all_relative(struct compose *c, struct dom *paths)
{
	dom_each(paths, path)
		path->text = relative(c, path->text);
	return paths;
}

static void add_others(struct compose *c, yyjson_val *source, struct dom *inputs)
{
	const char *dot_env = relative(c, compose_path(c, c->directory, ".env"));
	struct dom *others = dom_open(inputs, "others", DOM_MAP);
	yyjson_val *key, *value;
	size_t i, n;
	yyjson_obj_foreach(json_at(source, "files"), i, n, key, value) {
		const char *path = relative(c, yyjson_get_str(key));
		if (!json_at(value, "error") && !cstr_eq(path, dot_env) &&
		    !dom_lists(dom_find(inputs, "composeFiles"), path))
			dom_put_text(others, path, yyjson_is_null(value) ? "directory" : "file");
	}
	yyjson_obj_foreach(json_at(source, "trees"), i, n, key, value)
		if (yyjson_arr_size(value) > 1 || S_ISREG(json_int(value, "0.mode", 0)))
			dom_put_text(others, relative(c, yyjson_get_str(key)),
				     yyjson_arr_size(value) > 1 ? "directory" : "file");
}

static void add_env_sums(struct compose *c, struct dom *sums)
{
	dom_each(c->env_files, path) {
		struct str text = STR("");
		uint8_t sum[32];
		char *hex = arena_alloc(&c->arena, 2 * sizeof(sum) + 1);
		(void)c->disk.read(c->disk.arg, &c->arena, path->text, &text,
				   &(struct err){ 0 }); /* it was read before */
		sha256(text.p, text.len, sum);
		hex_encode(sum, sizeof(sum), hex);
		dom_put_text(sums, relative(c, path->text), hex);
	}
}

/* Until a user edits it, only its text shows that a push has written the file. */
static bool is_of_dockerfile(struct compose *c)
{
	static const char *const beginnings[] = {
		"services:\n  web:\n    env_file:\n      - path: \".env\"\n        required: "
		"false\n"
		"    environment:\n      - \"PORT=${PORT:-",
		"services:\n  web:\n    build: .\n    restart: unless-stopped\n"
		"    env_file: [{path: .env, required: false}]\n    environment: [\"PORT=${PORT:-",
	};
	const char *path = compose_path(c, c->cwd, "compose.yaml");
	struct str text = STR("");
	(void)c->disk.read(c->disk.arg, &c->arena, path, &text,
			   &(struct err){ 0 }); /* it may lack one */
	for (size_t i = 0; i < ARRAY_LEN(beginnings); i++)
		if (str_starts(text, str_of(beginnings[i])))
			return true;
	return cstr_eq(dom_text(c->variables, COMPOSE_PRODUCTION_VARIABLE, ""), path);
}

static void add_services(struct compose *c, const struct compose_source *source, struct dom *inputs)
{
	c->collects = true;
	if (compose_source_load(c, source, "project") != 0)
		return;
	struct dom *names = dom_open(inputs, "services", DOM_LIST);
	dom_each(dom_find(c->model, "services"), service)
		dom_put_text(names, NULL, service->key);
	dom_each(c->inactive, service)
		dom_put_text(names, NULL, service->key);
}

void source_inputs_write(yyjson_val *source, yyjson_val *shell, struct jw *w, const char *key)
{
	AUTO_COMPOSE struct compose c;
	struct compose_source opened;
	compose_source_open(&c, &opened, source);
	c.variables = dom_json_read(&c.arena, shell);
	struct dom *inputs = dom_new(&c.arena, DOM_MAP);
	dom_put_text(inputs, "directory", c.cwd);
	dom_put_text(inputs, "subdirectory", json_str(source, "subdirectory", NULL));
	dom_put_text(inputs, "projectDirectory",
		     relative(&c, json_str(source, "projectDirectory", NULL)));
	dom_put_bool(inputs, "named", json_at(source, "composeFiles"));
	dom_put(inputs, "envFiles",
		all_relative(&c, list_of(&c, json_at(source, "envFiles"), "COMPOSE_ENV_FILES")));
	dom_put(inputs, "profiles", list_of(&c, json_at(source, "profiles"), "COMPOSE_PROFILES"));
	dom_put(inputs, "composeFiles", all_relative(&c, compose_source_find(&c, &opened)));
	dom_put(inputs, "activeProfiles",
		list_of(&c, json_at(source, "profiles"), "COMPOSE_PROFILES"));
	dom_put_bool(inputs, "searched",
		     !dom_true(inputs, "named") && !dom_find(c.variables, "COMPOSE_FILE"));
	add_env_sums(&c, dom_open(inputs, "envSums", DOM_MAP));
	dom_put_bool(inputs, "dockerfile", is_of_dockerfile(&c));
	add_others(&c, source, inputs);
	if (dom_first(dom_find(inputs, "activeProfiles")))
		add_services(&c, &opened, inputs);
	jw_raw(w, key, str_of(dom_json_text(&c.arena, inputs)));
}
