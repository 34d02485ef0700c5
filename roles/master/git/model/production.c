/* SPDX-License-Identifier: Apache-2.0 */
#include "roles/master/git/model/production.h"

#include "net/tls/tls.h"
#include "net/yaml_dom.h"
#include "roles/compose/load/canon.h"
#include "roles/compose/load/override.h"
#include "roles/compose/load/short_form.h"
#include "roles/compose/recipe/recipe.h"
#include "roles/compose/translate/target.h"

#define PRE_START     "pre-start"
#define VERSION_BYTES 8
#define WHOLE_HEAD                                                                                 \
	"# The Compose file of production. "                                                       \
	"DCOS_EXPOSE is the port in the Dockerfile's EXPOSE, or 80.\n"
#define OVERRIDE_HEAD "# Production's changes to the Compose files of the repository.\n"

/* ---- from the settings ---- */

/* Keeps Compose from expanding variables in the text. */
static const char *literal(struct arena *a, const char *text)
{
	AUTO_BUF struct buf out = BUF_INIT;
	for (struct str rest = str_of(text); rest.p;) {
		buf_str(&out, str_cut(&rest, '$'));
		buf_puts(&out, rest.p ? "$$" : "");
	}
	return arena_strdup(a, buf_cstr(&out));
}

static void add_build(struct dom *build, const struct dom *settings)
{
	AUTO_COMPOSE struct compose c;
	compose_init(&c, &(struct compose_disk){ 0 }, "/");
	const char *file = compose_path(&c, "/", dom_text(settings, "dockerfile", "Dockerfile"));
	const char *context = compose_path(&c, "/", dom_text(settings, "context", "."));
	dom_put_text(build, "context",
		     literal(build->arena, arena_printf(&c.arena, ".%s", context)));
	if (dom_find(settings, "recipe"))
		recipe_put_build(build, dom_text(settings, "recipe", ""));
	else
		dom_put_text(build, "dockerfile",
			     literal(build->arena, compose_relative(&c, context, file)));
	dom_put_text(build, "target", dom_text(settings, "target", NULL));
	dom_each(dom_find(settings, "buildArgs"), name)
		if (!dom_lists(dom_find(build, "args"), name->text))
			dom_put_text(dom_open(build, "args", DOM_LIST), NULL, name->text);
}

static void add_volume(struct dom *file, struct dom *service, const char *directory)
{
	const char *name = compose_volume_key(file->arena, directory);
	struct dom *mount = dom_open(dom_open(service, "volumes", DOM_LIST), NULL, DOM_MAP);
	dom_put_text(mount, "type", "volume");
	dom_put_text(mount, "source", name);
	dom_put_text(mount, "target", directory);
	dom_open(dom_open(file, "volumes", DOM_MAP), name, DOM_MAP);
}

/* `text` is [VARIABLE=]NAME. */
static void add_database(struct dom *service, const char *text)
{
	struct str name = str_of(text), variable = str_cut(&name, '=');
	dom_put_text(dom_open(dom_open(service, "x-dcos", DOM_MAP), "packages", DOM_MAP),
		     name.p ? arena_str(service->arena, variable) : "DATABASE_URL",
		     name.p ? name.p : text);
}

/* The step gets the variables, volumes and databases of `web`. */
static void add_pre_start(struct dom *services, const struct dom *web)
{
	static const char *const shared[] = { "env_file", "environment", "volumes",
					      "secrets",  "networks",    "depends_on" };
	struct dom *step = dom_open(services, PRE_START, DOM_MAP);
	for (size_t i = 0; i < ARRAY_LEN(shared); i++)
		if (dom_find(web, shared[i]))
			dom_put(step, shared[i], dom_copy(dom_find(web, shared[i])));
	if (dom_at(web, "x-dcos.packages"))
		dom_put(dom_open(step, "x-dcos", DOM_MAP), "packages",
			dom_copy(dom_at(web, "x-dcos.packages")));
	dom_put_text(step, "image", dom_text(web, "image", "${COMPOSE_PROJECT_NAME}-web"));
}

/* Gives the step its command, and lets `web` wait for the step. */
static void start_after(struct dom *services, const char *command)
{
	struct dom *words =
		dom_open(dom_open(services, PRE_START, DOM_MAP), "entrypoint", DOM_LIST);
	struct dom *needed = dom_open(dom_open(services, "web", DOM_MAP), "depends_on", DOM_MAP);
	dom_put_text(words, NULL, "/bin/sh");
	dom_put_text(words, NULL, "-c");
	dom_put_text(words, NULL, literal(words->arena, command));
	dom_put_text(dom_open(needed, PRE_START, DOM_MAP), "condition",
		     "service_completed_successfully");
}

/* load/source_inputs.c recognises this file by its first lines. */
static struct dom *describe_dockerfile(struct arena *a, const struct dom *settings)
{
	struct dom *file = dom_new(a, DOM_MAP), *services = dom_open(file, "services", DOM_MAP);
	struct dom *web = dom_open(services, "web", DOM_MAP);
	struct dom *env_file = dom_open(dom_open(web, "env_file", DOM_LIST), NULL, DOM_MAP);
	const char *chosen_port = "${PORT:-" PRODUCTION_EXPOSE "}";
	dom_put_text(env_file, "path", ".env"); /* which brings all stored variables along */
	dom_put_bool(env_file, "required", false);
	dom_put_text(dom_open(web, "environment", DOM_LIST), NULL,
		     arena_printf(a, "PORT=%s", chosen_port));
	dom_each(dom_find(settings, "volumes"), directory)
		add_volume(file, web, directory->text);
	dom_each(dom_find(settings, "databases"), database)
		add_database(web, database->text);
	if (dom_find(settings, "preStart")) {
		add_pre_start(services, web);
		start_after(services, dom_text(settings, "preStart", ""));
	}
	add_build(dom_open(web, "build", DOM_MAP), settings);
	if (dom_find(settings, "recipe"))
		dom_put_bool(web, "init", true);
	dom_put_text(web, "restart", "unless-stopped");
	dom_put_text(dom_open(web, "expose", DOM_LIST), NULL, chosen_port);
	return file;
}

const char *production_setting_of_dockerfile(const struct dom *settings)
{
	static const char *const keys[] = { "context",  "target",    "buildArgs",
					    "preStart", "databases", "volumes" };
	for (size_t i = 0; i < ARRAY_LEN(keys); i++)
		if (dom_text(settings, keys[i], NULL) || dom_first(dom_find(settings, keys[i])))
			return keys[i];
	return NULL;
}

static struct dom *derive(struct compose *c, const struct dom *settings, bool is_whole)
{
	struct dom *file =
		is_whole ? describe_dockerfile(&c->arena, settings) : dom_new(&c->arena, DOM_MAP);
	dom_each(dom_find(settings, "set"), change)
		override_set(c, file, is_whole, change->key, change->text);
	(void)dom_open(file, "services", DOM_MAP);
	return file;
}

static const char *as_text(struct arena *a, struct str head, const struct dom *file)
{
	AUTO_BUF struct buf text = BUF_INIT;
	buf_str(&text, head);
	yaml_dom_write_tagged(file, &text);
	return arena_str(a, buf_view(&text));
}

const char *production_text(struct arena *a, const struct dom *settings, bool is_whole)
{
	if (dom_find(settings, "production"))
		return arena_strdup(a, dom_text(settings, "production.text", ""));
	AUTO_COMPOSE struct compose c;
	compose_init(&c, &(struct compose_disk){ 0 }, "/");
	struct dom *file = derive(&c, settings, is_whole), *services = dom_find(file, "services");
	dom_each(is_whole ? services : NULL, service) /* of a --set that names no service */
		if (!dom_find(service, "build") && !dom_find(service, "image"))
			dom_remove(services, service);
	return as_text(a, str_of(is_whole ? WHOLE_HEAD : OVERRIDE_HEAD), file);
}

const char *production_version(struct arena *a, const char *text)
{
	uint8_t sum[32];
	char *hex = arena_alloc(a, 2 * VERSION_BYTES + 1);
	sha256(text, strlen(text), sum);
	hex_encode(sum, VERSION_BYTES, hex);
	return hex;
}

/* ---- for a push ---- */

/* A text that was checked before. */
static struct dom *parse(struct arena *a, const char *text)
{
	struct dom *file = dom_first(
		yaml_dom_read(a, NULL, str_of(text), &(unsigned){ 0 }, &(struct err){ 0 }));
	return dom_is(file, DOM_MAP) ? file : dom_new(a, DOM_MAP);
}

const char *production_to_load(struct arena *a, const struct dom *settings, bool is_whole,
			       bool is_preview)
{
	const char *text = dom_text(settings, "production.text", NULL);
	if (!is_whole)
		return text;
	struct dom *file = text ? parse(a, text) : describe_dockerfile(a, settings);
	dom_each(is_preview ? dom_find(file, "services") : NULL, service)
		if (dom_at(service, "x-dcos.packages")) { /* they are production's */
			dom_remove(dom_find(service, "x-dcos"), dom_at(service, "x-dcos.packages"));
			text = NULL;
		}
	return text ? text : as_text(a, STR(""), file);
}

struct dom *production_build(struct arena *a, const char *text)
{
	AUTO_COMPOSE struct compose c;
	compose_init(&c, &(struct compose_disk){ 0 }, "/");
	const struct dom *services = dom_find(parse(a, text), "services"),
			 *build = dom_at(services, "web.build");
	dom_each(services, service)
		build = build ? build : dom_find(service, "build");
	if (!build)
		return NULL;
	struct dom *found = dom_new(a, DOM_MAP);
	const char *context =
		compose_path(&c, "/", build->text ? build->text : dom_text(build, "context", "."));
	dom_put_text(found, "dockerfile",
		     arena_strdup(a, compose_path(&c, context,
						  dom_text(build, "dockerfile", "Dockerfile")) +
					     1));
	dom_put_text(found, "target", dom_text(build, "target", NULL));
	dom_put_text(found, "inline", dom_text(build, "dockerfile_inline", NULL));
	return found;
}

/* ---- edits ---- */

static int refuse_by_notes(const struct compose *c, struct err *e)
{
	dom_each(c->notes, note)
		if (cstr_eq(dom_text(note, "level", ""), "error"))
			return err_set(e, E_INVALID, "the production file%s%s: %s",
				       dom_find(note, "line") ? ", line " : "",
				       dom_text(note, "line", ""), dom_text(note, "message", ""));
	return 0;
}

/* Their values are known only at a release. */
static void drop_variables(struct dom *t)
{
	dom_each(t, child)
		if (child->text && strchr(child->text, '$'))
			dom_remove(t, child);
		else
			drop_variables(child);
}

static int check_text(struct compose *c, const char *text, bool is_whole, struct err *e)
{
	struct dom place = { .file = "/production" };
	struct err why = { 0 };
	struct dom *documents =
		yaml_dom_read(&c->arena, place.file, str_of(text), &place.line, &why);
	struct dom *file = dom_first(documents);
	if (!documents)
		compose_fail(c, &place, "%s", why.text);
	else if (documents->count > 1)
		compose_fail(c, documents->last,
			     "a second document begins; merge it into the first");
	else if (is_whole && !dom_first(dom_find(file, "services")))
		compose_fail(c, NULL, "there is no service; list them under 'services:'");
	drop_variables(file);
	if (!c->failed && file && file->kind != DOM_NULL)
		canon_read(c, file, "/");
	return refuse_by_notes(c, e);
}

static struct str leading_comments(const char *text)
{
	struct str rest = str_of(text);
	while (str_starts(rest, STR("#")) && str_find(rest, '\n') >= 0)
		(void)str_cut(&rest, '\n');
	return str_n(text, strlen(text) - rest.len);
}

static void remove_named(struct dom *map, yyjson_val *names)
{
	dom_each(map, member)
		if (!cstr_eq(member->key, "set") && yyjson_obj_get(names, member->key))
			dom_remove(map, member);
}

/* The user may have given `web` more than the settings know, such as a database. */
static void follow_pre_start(struct compose *c, struct dom *file, yyjson_val *command)
{
	struct dom *services = dom_find(file, "services"), *more = dom_new(&c->arena, DOM_MAP);
	if (yyjson_is_null(command))
		override_set(c, file, true, PRE_START, "");
	if (!yyjson_is_str(command) || !dom_find(services, "web"))
		return;
	if (!dom_find(services, PRE_START))
		add_pre_start(services, dom_find(services, "web"));
	start_after(dom_open(more, "services", DOM_MAP), yyjson_get_str(command));
	override_merge(c, file, more);
}

/* In one form, and with the step only if `file` has it, so that only a flag's own keys differ. */
static struct dom *derive_like(struct compose *c, const struct dom *file, const struct dom *given,
			       bool is_whole)
{
	struct dom *settings = dom_copy(given);
	dom_remove(settings, dom_find(settings, "preStart"));
	dom_put_text(settings, "preStart", dom_at(file, "services." PRE_START) ? "" : NULL);
	struct dom *derived = derive(c, settings, is_whole);
	dom_each(dom_find(derived, "services"), service) {
		struct dom *variables = dom_find(service, "environment");
		if (variables && !variables->tag)
			short_form_variables(c, variables);
	}
	return derived;
}

/* Takes out what the old settings had put in. A setting that is given again is put in again. */
static void edit(struct compose *c, struct dom *file, const struct dom *before,
		 const struct dom *after, yyjson_val *patch)
{
	const bool is_whole = dom_true(after, "production.whole");
	struct dom *settings = dom_copy(after);
	remove_named(dom_find(settings, "set"), json_at(patch, "set"));
	const struct dom *old = derive_like(c, file, before, is_whole),
			 *new = derive_like(c, file, settings, is_whole);
	remove_named(settings, patch);
	const struct dom *bare = derive_like(c, file, settings, is_whole);
	dom_replace(c->notes,
		    dom_new(&c->arena, DOM_LIST)); /* of settings that the file has replaced */
	override_subtract(file, override_difference(old, new));
	override_merge(c, file, override_difference(new, old));
	override_merge(c, file, override_difference(new, bare));
	follow_pre_start(c, file, is_whole ? json_at(patch, "preStart") : NULL);
	if (is_whole && json_str(patch, "dockerfile", NULL))
		override_set(c, file, true, "web.build.dockerfile_inline", "");
	/* The default name is in `bare` too. */
	if (is_whole && json_str(patch, "dockerfile", NULL) &&
	    dom_at(new, "services.web.build.dockerfile"))
		override_set(
			c, file, true, "web.build.dockerfile",
			dom_json_text(&c->arena, dom_at(new, "services.web.build.dockerfile")));
	dom_each(dom_json_read(&c->arena, json_at(patch, "set")), change)
		if (change->text)
			override_set(c, file, is_whole, change->key, change->text);
}

static int check_source(const struct dom *settings, const struct dom *before, struct err *e)
{
	const bool is_whole = dom_true(settings, "production.whole");
	const bool leaves_dockerfile =
		dom_first(dom_find(settings, "files")) ||
		(dom_find(before, "dockerfile") && !dom_find(settings, "dockerfile"));
	if (is_whole ? !leaves_dockerfile : !dom_find(settings, "dockerfile"))
		return 0;
	return err_set(e, E_INVALID,
		       "the production file was written for %s; save a copy of it, and run `dcos "
		       "compose production reset` before you choose %s",
		       is_whole ? "a lone Dockerfile" : "Compose files",
		       is_whole ? "Compose files" : "a Dockerfile");
}

int production_follow(struct dom *settings, const struct dom *before, yyjson_val *patch,
		      struct err *e)
{
	struct dom *stored = dom_find(settings, "production");
	if (!stored)
		return 0;
	AUTO_COMPOSE struct compose c;
	compose_init(&c, &(struct compose_disk){ 0 }, "/");
	const bool is_whole = dom_true(stored, "whole");
	const char *text = dom_text(stored, "text", NULL),
		   *base = dom_text(stored, "version", NULL);
	dom_remove(stored, dom_find(stored, "version"));
	if (!text)
		return err_set(e, E_INVALID, "'production' needs the member 'text'");
	if (base && !cstr_eq(base, production_version(&c.arena,
						      production_text(&c.arena, before, is_whole))))
		return err_set(e, E_CONFLICT,
			       "somebody has changed the production file meanwhile; read it again, "
			       "and repeat your edit");
	if (check_source(settings, before, e) != 0 || check_text(&c, text, is_whole, e) != 0)
		return e->code;
	struct dom *file = parse(&c.arena, text);
	const char *unedited = as_text(&c.arena, leading_comments(text), file);
	edit(&c, file, before, settings, patch);
	const char *edited = as_text(settings->arena, leading_comments(text), file);
	if (!cstr_eq(edited, unedited))
		dom_put_text(stored, "text", edited);
	return check_text(&c, edited, is_whole, e);
}
